//! The test binary is its own guest.
//!
//! | module | tests |
//! |---|---|
//! | `sequences` | each prints the same on Linux and in the simulation |
//! | `guests` | what only the simulation does: it repeats, it has limits, and it keeps guests from the host |
//! | `network` | the same for sockets, several machines and jobs |
//! | `choices` | the choices on connections, and what stays after a kill |
//! | `switches` | thread switches at atomic instructions, and in loops |
//! | `jobs` | signals for jobs, tests in a folder of the host, host names, and the device for rules |
//! | `copies` | snapshots of machines, new seeds, and the edits of a turn |
//! | `trace` | the log of calls, and the reports on threads |

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // guests use the threads and clocks that are simulated

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod choices;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod copies;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod guests;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod harness;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod jobs;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod net;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod network;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[allow(unsafe_code)]
mod probe;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod sequences;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod switches;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod trace;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod world;

fn main() -> std::process::ExitCode {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    return harness::main();
    #[allow(unreachable_code)]
    std::process::ExitCode::SUCCESS
}

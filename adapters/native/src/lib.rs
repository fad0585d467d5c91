//! Runs unchanged Linux executables in virtual time. Their threads, clocks, random numbers and files are simulated.
//!
//! A *guest* is a real process under `ptrace`. A seccomp filter stops it at each system call, and this crate answers
//! the call in the place of the kernel. Only one thread runs at a time, from one call to the next, and the seed chooses
//! it. So a run depends only on the seed and on the input.
//!
//! | module | its job |
//! |---|---|
//! | `real` | the real processes: their start, their registers and their memory. `real/sys.rs` has all unsafe code |
//! | `kernel` | the state of the simulated kernel, and its scheduler |
//! | `calls` | the system calls, with one file for each group |

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod calls;
mod kernel;
mod real;

use kernel::Kernel;
use sim_core::files::FileSystem;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::PathBuf;

pub use kernel::Unwritten;

/// The directory in which a program starts. It is on the simulated disk.
pub const HOME: &str = "/data";

/// The maximum memory of all processes of a machine, in bytes.
pub const MOST_MEMORY: u64 = 1 << 30;
/// The maximum number of bytes that one turn writes to standard output.
pub const MOST_OUTPUT: usize = 64 << 20;

/// What a machine runs.
#[derive(Clone, Debug)]
pub struct Command {
    /// The absolute path of an executable, or of a script with an interpreter in its first line.
    pub path: PathBuf,
    /// The arguments, without the name of the program.
    pub args: Vec<String>,
    /// All variables of the environment, as `NAME=VALUE`.
    pub env: Vec<OsString>,
}

/// A simulated computer with one program, and the processes that this program starts. They end when it is dropped.
pub struct Machine(Kernel);

impl Machine {
    /// Loads the program on a machine with this host name. Its first instruction runs in the first turn.
    ///
    /// # Errors
    ///
    /// Why it cannot start, as a sentence.
    pub fn start(command: &Command, name: &str, seed: u64) -> Result<Machine, String> {
        Kernel::start(command, name, seed).map(Machine)
    }

    /// Adds bytes to its standard input.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.0.feed(bytes);
    }

    /// Reports the end of a [sync](FileSystem::sync).
    pub fn synced(&mut self, sync: u64) {
        self.0.synced(sync);
    }

    /// Runs the machine until all threads wait, or until its own clock is a little ahead of `clocks`.
    pub fn turn(&mut self, clocks: Clocks, files: &mut FileSystem) -> Turn {
        self.0.turn(clocks, files)
    }

    /// What the program has written to mapped files, and the file system may not have yet. It survives if only the
    /// program is killed.
    pub fn unwritten(&self) -> Unwritten {
        self.0.unwritten()
    }

    /// The files of the host that the program has executed or opened so far.
    pub fn host_files(&self) -> &BTreeSet<String> {
        &self.0.host_files
    }
}

/// Checks that this process may run guests.
///
/// # Errors
///
/// What is forbidden and how to allow it, as a sentence.
pub fn check() -> Result<(), String> {
    let itself = Command { path: "/proc/self/exe".into(), args: Vec::new(), env: Vec::new() };
    Machine::start(&itself, "", 0).map(drop)
}

/// The clocks of a machine, in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub struct Clocks {
    /// The monotonic clock. It can be 0.
    pub now: u64,
    /// The time since 1970. It can jump.
    pub wall: u64,
}

/// What a machine did in one turn.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Turn {
    /// The bytes that it wrote to standard output.
    pub stdout: Vec<u8>,
    /// The bytes that it wrote to standard error. Of several MiB, only the last ones are kept.
    pub stderr: Vec<u8>,
    /// What it was refused for the first time, although Linux would allow it. Each continues a sentence about the
    /// machine, such as "called `bpf`, which is not simulated, and got ENOSYS".
    pub refusals: Vec<String>,
    /// When it needs the next turn even without input, on its monotonic clock.
    pub wake: Option<u64>,
    /// Why it gets no further turn.
    pub end: Option<End>,
}

/// How a program ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// It exited with this code.
    Exited(i32),
    /// It was stopped, for a reason such as "it got the signal SIGSEGV".
    Crashed(String),
    /// It reached the limit of work without waiting.
    NeverWaits,
    /// It needed more than [`MOST_MEMORY`].
    OutOfMemory,
    /// It wrote more than [`MOST_OUTPUT`].
    TooMuchOutput,
}

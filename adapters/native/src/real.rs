//! The real side: the processes that carry the guests. Nothing here knows what a system call means.
//!
//! | module | its job |
//! |---|---|
//! | `sys` | all unsafe code |
//! | `launch` `filter` | starts a program behind the seccomp filter, and replaces what the kernel has told it |
//! | `refusal` | explains why a program did not start |
//! | `addresses` | moves a new program to fixed addresses |
//! | `tracee` `memory` `stack` | a traced thread; the memory of its process; the first stack of a program |
//! | `shared` `vdso` | the memory that guests share with us; the code in it, with the clock functions |
//! | `spin` | proves that a loop without calls only waits |
//! | `code` | finds the atomic instructions of a file, and sets breakpoints |
//! | `copy` `regions` | copies of processes; copies of the memory that they share |
//! | `core` | keeps us and our guests on one core |

mod addresses;
mod code;
mod copy;
mod core;
mod filter;
mod launch;
mod memory;
mod refusal;
mod regions;
mod shared;
mod spin;
mod stack;
#[allow(unsafe_code)]
mod sys;
mod tracee;
mod vdso;

pub use code::{Atomics, Site, atomic_sites};
pub use copy::{Caller, Image};
pub use core::Core;
#[cfg(test)]
pub use filter::OWN_MEMORY;
pub use launch::{TICK, USER, launch, prepare, start_ticks};
pub use memory::{Mapping, Memory, bytes_of, text_of, words};
pub use shared::{SCRATCH, SHARED_FD, Shared};
pub use spin::{Spin, find_spin, head_of_loop, step_over};
pub use stack::padded;
pub use sys::WithoutInterrupts;
pub use tracee::{Registers, SignalInfo, Stop, Tracee};

//! A running program. It has one operation, a *turn*: it gets its clocks and at most one line, and runs until it must
//! wait.
//!
//! | module | how a program takes its turns |
//! |---|---|
//! | `native` | as it is; splitbrain answers its system calls |
//! | `wasi_host` | as WebAssembly, with simulated files |
//! | `lock_step` | in its own interpreter, with a launcher that replaces clocks, timers and random numbers |
//! | `real_time` | as it is; the simulation waits for the real clock |
//! | `child` | the process under the last two |
//! | `stuck` | turns that reach a limit |

#[cfg_attr(not(unix), path = "guest/no_child.rs")]
mod child;
mod lock_step;
pub(crate) mod native;
mod real_time;
mod stuck;

pub(crate) use child::{Child, allow_many_pipes, output_of};
pub(crate) use lock_step::{Interpreter, Language, LockStep};
pub(crate) use real_time::{Pace, RealTime, Tapes};
pub use stuck::is_stuck;
pub(crate) use stuck::{LongTurns, Watched};

use sim_core::files::FileSystem;
use wasi_host::{Clocks, End, Input, Instance, MAX_MEMORY, MAX_OUTPUT, Turn};

/// Gives the files what a killed program has written to their mappings.
pub(crate) type DirtyPages = Box<dyn FnOnce(&mut FileSystem)>;

pub(crate) trait Guest {
    fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn;

    /// Stops it until its next turn.
    fn pause(&mut self) {}

    /// Whether it asks for turns to look for output, and not for a timer of the program.
    fn is_polled(&self) -> bool {
        false
    }

    /// What it was refused since the last call. Each continues a sentence about its node.
    fn take_refusals(&mut self) -> Vec<String> {
        Vec::new()
    }

    /// Lines about what its threads do, if the engine knows it.
    fn threads(&self) -> Vec<String> {
        Vec::new()
    }

    /// A line about the stack with which it has crashed, if the engine knows it.
    fn crash(&self) -> Option<String> {
        None
    }

    fn machine(&mut self) -> Option<&mut ::native::Machine> {
        None
    }

    fn dirty_pages(&self) -> Option<DirtyPages> {
        None
    }
}

impl Guest for Instance {
    fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn {
        Instance::turn(self, clocks, input, files)
    }
}

/// How a program ended, as the rest of a sentence about its node.
pub(crate) fn describe(end: &End, when: &str) -> String {
    match end {
        End::Exited(lock_step::UNSUPPORTED) => {
            let native = if native::availability().is_ok() { "`--engine native` or " } else { "" };
            format!(
                "used something that cannot run in virtual time{when}. Test it with {native}`--real-time`"
            )
        }
        End::Exited(0) => format!("exited{when}. A node must read its input until it is killed"),
        End::Exited(code) => format!("exited with code {code}{when}"),
        End::Crashed(why) => format!("crashed{when}: {why}"),
        End::NeverWaits => format!(
            "never waits{when}. Time passes only while a program sleeps, or waits for input or for a timer. Look \
             for an endless loop, or for a loop that polls without a sleep"
        ),
        End::OutOfMemory => format!("needs more than {} MiB of memory{when}", MAX_MEMORY >> 20),
        End::TooMuchOutput => {
            format!("wrote more than {} MiB without waiting{when}", MAX_OUTPUT >> 20)
        }
    }
}

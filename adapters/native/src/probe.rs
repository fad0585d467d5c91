//! What a debugger sees of a machine. It may only read, so that the run stays the same.

use crate::ThreadReport;
use crate::kernel::{Id, Kernel};
use std::sync::OnceLock;

pub use crate::abi::Address;
pub use crate::real::{Memory, Registers, Stop, Tracee, WithoutInterrupts};

/// Names the functions on the stack of a thread. Without it, reports have no stacks.
pub static STACKS: OnceLock<fn(Inside<'_>, Id) -> String> = OnceLock::new();

/// Follows one machine.
pub trait Probe {
    /// In place of [`Tracee::run`], for the current thread. It must return only stops that also occur without it.
    fn run(&self, machine: Inside<'_>, thread: Tracee) -> Stop;

    /// The process still exists.
    fn observe(&self, machine: Inside<'_>, process: Id, event: Event<'_>);
}

/// What happens to a process.
#[derive(Clone, Copy)]
pub enum Event<'a> {
    /// The current thread has got this signal, which would leave a core file.
    Crashes(i32),
    /// The current thread is in the call that writes this line of rules.
    States(&'a [u8]),
    /// The current thread exits with this code, which is not 0.
    Fails(i32),
    /// It ends, for any reason.
    Ends,
}

/// A machine in which no thread runs.
#[derive(Clone, Copy)]
pub struct Inside<'a>(pub(crate) &'a Kernel);

impl<'a> Inside<'a> {
    /// The thread that runs, or that ran last.
    pub fn current(self) -> Id {
        self.0.current
    }

    /// Those of all processes.
    pub fn threads(self) -> Vec<ThreadReport> {
        self.0.thread_reports()
    }

    /// The process of a thread, its real thread, and its registers at the end of its last slice.
    pub fn thread(self, id: Id) -> (Id, Tracee, Registers) {
        let thread = &self.0.threads[&id];
        (thread.pid, thread.real, thread.registers)
    }

    /// The path of the program of a process, as it sees it.
    pub fn executable(self, process: Id) -> &'a str {
        &self.0.processes[&process].executable
    }

    /// The addresses of the arguments of a process.
    pub fn arguments(self, process: Id) -> std::ops::Range<u64> {
        let [start, end, _] = self.0.processes[&process].texts;
        start..end
    }

    /// The address of the auxiliary vector of a process; see getauxval(3).
    pub fn vector(self, process: Id) -> Address {
        Address(self.0.processes[&process].vector)
    }

    /// Its clocks, which can be a little ahead of those of its last turn.
    pub fn clocks(self) -> crate::Clocks {
        let clock = self.0.clock;
        crate::Clocks { now: clock.in_world(clock.now).unwrap_or(0), wall: clock.wall() }
    }
}

impl Kernel {
    pub(crate) fn tell_probe(&self, process: Id, event: Event<'_>) {
        if let Some(probe) = &self.probe {
            probe.observe(Inside(self), process, event);
        }
    }

    pub(crate) fn stack(&self, thread: Id) -> String {
        STACKS.get().map_or(String::new(), |describe| describe(Inside(self), thread))
    }
}

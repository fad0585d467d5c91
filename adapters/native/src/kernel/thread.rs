//! A thread, and what it waits for.
//!
//! A call that must wait is not suspended. It returns, and is tried again from its start when its thread wakes up.

use super::clock::Deadline;
use super::instructions::CounterReads;
use super::spins::Effort;
use super::{Id, Kernel, Result};
use crate::ThreadReport;
use crate::abi::*;
use crate::real::{Registers, Spin, Tracee};

#[derive(Clone)]
pub struct Thread {
    pub real: Tracee,
    pub pid: Id,
    /// The registers with which it continues.
    pub registers: Registers,
    pub state: State,
    /// The end of the current wait. It counts from the first attempt of a call.
    pub deadline: Option<Deadline>,
    /// The bytes that earlier attempts of the current call have written.
    pub progress: u64,
    /// The blocked signals.
    pub mask: u64,
    /// The mask that returns after a call with its own mask, such as `ppoll`.
    pub saved_mask: Option<u64>,
    /// The futex that is cleared at its end.
    pub clear_tid: Address,
    /// The list of the robust mutexes that it holds.
    pub robust_list: Address,
    pub name: [u8; 16],
    /// The virtual time in which it has run.
    pub work: u64,
    /// The end of its last slice.
    pub ran_until: u64,
    /// How often it has looked for something to do, since it has waited or worked.
    pub polls: u32,
    /// The number, the first argument and the result of its last call that did no work, and how often they repeated.
    pub last_call: [u64; 3],
    pub repeats: u32,
    pub counter_reads: CounterReads,
    /// How often it has passed the breakpoint of a loop since its last call.
    pub rounds: u32,
    /// Whether it has stayed in a loop that was found in another thread.
    pub has_looped: bool,
    /// Its very short sleeps since it has written something.
    pub naps: u64,
    /// The loop without calls in which it was last seen.
    pub spin: Option<Spin>,
    /// Its share of the work that the scheduler has counted since all threads waited.
    pub busy_slices: u64,
    pub effort: Effort,
    /// The arguments of the current call, if the log has shown that it waits.
    pub logged_arguments: Option<Vec<String>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State {
    /// Its call must be tried, or tried again.
    Calls,
    /// Its call has this result.
    Returns(i64),
    /// It can run.
    Ready,
    Waits(Wait),
    /// It was the first thread of a process that still has others. Its real thread must stay.
    Ended,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wait {
    /// For a change of a descriptor, a lock or a child, or for a blocked signal.
    Change,
    /// Only for its deadline or a signal.
    Time,
    Futex(Futex),
    /// For these syncs. The call then has this result.
    Syncs(Vec<u64>, i64),
    /// Until this child executes a program or ends.
    Vfork(Id),
    /// Between two calls, until its deadline: because it polls, or because the seed has set it aside.
    Rest,
    Processor,
    /// In a loop without calls, until another thread has run. It holds the number of slices before it.
    Spin(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Futex {
    pub address: Address,
    pub bits: u32,
    /// Its place in the queue.
    pub stamp: u64,
}

impl Thread {
    pub fn new(real: Tracee, pid: Id, registers: Registers) -> Thread {
        Thread {
            real,
            pid,
            registers,
            state: State::Ready,
            deadline: None,
            progress: 0,
            mask: 0,
            saved_mask: None,
            clear_tid: Address::NULL,
            robust_list: Address::NULL,
            name: [0; 16],
            work: 0,
            ran_until: 0,
            polls: 0,
            last_call: [0; 3],
            repeats: 0,
            counter_reads: CounterReads::default(),
            rounds: 0,
            has_looped: false,
            naps: 0,
            spin: None,
            busy_slices: 0,
            effort: Effort::default(),
            logged_arguments: None,
        }
    }

    pub fn printable_name(&self) -> String {
        self.name.split(|byte| *byte == 0).next().unwrap_or_default().escape_ascii().to_string()
    }

    pub fn report(&self, id: Id, activity: String) -> ThreadReport {
        ThreadReport {
            name: self.printable_name(),
            process: self.pid,
            id,
            activity,
            waits_since: None,
        }
    }
}

impl Kernel {
    /// Lets the current call wait. It returns `late` at its deadline, and the error `interrupted` after a signal.
    pub fn wait<T>(
        &mut self,
        wait: Wait,
        deadline: Deadline,
        late: Result<T>,
        interrupted: Error,
    ) -> Result<T> {
        let deadline = *self.thread().deadline.get_or_insert(deadline);
        if self.clock.until(deadline) == 0 {
            return late;
        }
        if self.next_signal(self.current).is_some() {
            return Err(interrupted);
        }
        self.block(wait)
    }

    /// Lets the current call wait, whatever signals arrive.
    pub fn block<T>(&mut self, wait: Wait) -> Result<T> {
        let thread = self.thread();
        (thread.state, thread.polls) = (State::Waits(wait), 0);
        Err(Error::Blocked)
    }

    /// The time that is left of the current call's timeout, if it has waited.
    pub fn time_left(&mut self) -> Option<u64> {
        let deadline = self.thread().deadline?;
        Some(self.clock.until(deadline))
    }
}

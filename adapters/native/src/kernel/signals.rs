//! The way of a signal. It waits here until its thread is between two calls, and only then becomes a real signal.

use super::thread::State;
use super::{Id, Kernel};
use crate::abi::*;
use crate::real::{SignalInfo, USER, words};

/// The signals that cannot be blocked or handled.
pub const UNBLOCKABLE: u64 = bit(SIGKILL) | bit(SIGSTOP);
/// By default, their delivery has no effect. `SIGSTOP` and `SIGCONT` act when they are sent.
const HARMLESS: [c_int; 8] =
    [SIGCHLD, SIGURG, SIGWINCH, SIGCONT, SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU];
/// From this number on, equal signals do not merge.
const FIRST_QUEUED: c_int = 32;
const MAX_PENDING: usize = 1_024;

const IGNORED_STOP: &str = "ignored the signal to stop, because its process 1 had no handler for it, so Docker would \
                            kill it after the grace period. Add a handler, start the program with `exec` if a shell \
                            runs it, or write `init: true`";
/// The place of the signal mask in a `ucontext_t`.
pub const MASK_IN_CONTEXT: u64 = std::mem::offset_of!(ucontext_t, uc_sigmask) as u64;

pub const fn bit(signal: c_int) -> u64 {
    1 << (signal - 1)
}

pub fn signal_name(signal: c_int) -> String {
    nix::sys::signal::Signal::try_from(signal)
        .map_or(signal.to_string(), |known| known.as_str().into())
}

/// The parts of a `struct sigaction` that decide the way of a signal.
#[derive(Clone, Copy, Default)]
pub struct Action {
    pub handler: u64,
    pub flags: u64,
    pub mask: u64,
}

impl Action {
    pub fn has(&self, flag: c_int) -> bool {
        self.flags as c_int & flag != 0
    }

    pub fn has_handler(&self) -> bool {
        self.handler > SIG_IGN as u64
    }

    pub fn ignores(&self, signal: c_int) -> bool {
        self.handler == SIG_IGN as u64 || !self.has_handler() && HARMLESS.contains(&signal)
    }
}

#[derive(Clone, Copy)]
pub struct Signal {
    pub number: c_int,
    pub code: c_int,
    /// The sender, or the timer.
    pub source: Id,
    /// The status of a child, or the value that came with the signal.
    pub value: u64,
}

impl Signal {
    pub fn of_child(child: Id, status: c_int) -> Signal {
        let (code, value) = match WIFEXITED(status) {
            true => (CLD_EXITED, WEXITSTATUS(status)),
            false if WIFCONTINUED(status) => (CLD_CONTINUED, SIGCONT),
            false if WIFSTOPPED(status) => (CLD_STOPPED, WSTOPSIG(status)),
            false => (CLD_KILLED, status),
        };
        Signal { number: SIGCHLD, code, source: child, value: value as u64 }
    }

    pub fn user(&self) -> u32 {
        if [SI_KERNEL, SI_TIMER].contains(&self.code) { 0 } else { USER }
    }

    pub fn info(&self) -> SignalInfo {
        let fields = encode!(SignalHead {
            number: self.number,
            code: self.code,
            source: self.source,
            user: self.user(),
            value: self.value
        });
        std::array::from_fn(|at| fields.get(at).copied().unwrap_or(0))
    }
}

#[derive(Clone, Copy)]
pub struct Pending {
    pub signal: Signal,
    /// None: any thread of the process may take it.
    pub thread: Option<Id>,
}

impl Kernel {
    /// Sends a signal to a process, or to one of its threads. It stays pending until a thread can take it.
    pub fn send_signal(&mut self, pid: Id, thread: Option<Id>, signal: Signal) {
        // Stopping and continuing take effect at once.
        let number = signal.number;
        if number == SIGSTOP || number == SIGCONT {
            self.set_stopped(pid, number == SIGSTOP);
        }
        let Some(process) = self.processes.get(&pid) else { return };
        let has_ended = process.status.is_some();
        if has_ended {
            return;
        }
        if number == SIGKILL {
            return self.end_process(pid, SIGKILL);
        }

        // The first process of a container ignores signals without a handler; see pid_namespaces(7). `abort` would
        // end the process in another way.
        let action = process.actions[number as usize];
        let is_ignored_by_init = pid == 1 && !action.has_handler() && number != SIGABRT;
        let is_ignored = action.ignores(number) || is_ignored_by_init;

        // Drop an ignored signal. Keep it if it is blocked, because the action can change before its delivery.
        let target = self.threads.get(&thread.unwrap_or(pid));
        let is_blocked = target.is_some_and(|target| target.mask & bit(number) != 0);
        if is_ignored && !is_blocked {
            if is_ignored_by_init && signal.source == 0 && self.service == Some((pid, number)) {
                self.turn.notes.push(IGNORED_STOP.into());
            }
            return;
        }

        // Drop a duplicate: a standard signal is pending at most once, and so is the signal of one timer.
        let is_duplicate = process.pending.iter().any(|pending| {
            let is_same_signal = pending.signal.number == number && pending.thread == thread;
            let is_same_timer = signal.code == SI_TIMER && pending.signal.source == signal.source;
            is_same_signal && (number < FIRST_QUEUED || is_same_timer)
        });
        if is_duplicate || process.pending.len() >= MAX_PENDING {
            return;
        }

        let stamp = self.wake_waiters();
        if let Some(process) = self.processes.get_mut(&pid) {
            process.pending.push(Pending { signal, thread });
            process.signalled = stamp;
        }
    }

    /// The pending signals that a thread could take, with their indices.
    fn pending_for(&self, id: Id) -> impl Iterator<Item = (usize, &Pending)> {
        let pending = &self.processes[&self.threads[&id].pid].pending;
        pending
            .iter()
            .enumerate()
            .filter(move |(_, pending)| pending.thread.is_none_or(|thread| thread == id))
    }

    /// The pending signals that the current thread could take, as a set.
    pub fn pending_set(&self) -> u64 {
        self.pending_for(self.current).fold(0, |set, (_, pending)| set | bit(pending.signal.number))
    }

    /// Takes a pending signal of this set for the current thread, without its handler.
    pub fn take_signal(&mut self, set: u64) -> Option<Signal> {
        let wanted = self
            .pending_for(self.current)
            .filter(|(_, pending)| bit(pending.signal.number) & set != 0);
        let (index, _) =
            wanted.min_by_key(|(_, pending)| (pending.thread.is_none(), pending.signal.number))?;
        Some(self.process().pending.remove(index).signal)
    }

    /// The index of the signal that interrupts this thread next. One for the process goes to the first thread that
    /// does not block it.
    pub fn next_signal(&self, id: Id) -> Option<usize> {
        let pid = self.threads[&id].pid;
        let actions = &self.processes.get(&pid).filter(|process| !process.is_stopped)?.actions;
        let is_due = |(_, pending): &(usize, &Pending)| {
            let number = pending.signal.number;
            let is_open = |id: &Id| self.threads[id].mask & bit(number) == 0;
            is_open(&id)
                && !actions[number as usize].ignores(number)
                && (pending.thread.is_some() || self.threads_of(pid).find(is_open) == Some(id))
        };
        let due = self.pending_for(id).filter(is_due);
        due.min_by_key(|(_, pending)| (pending.thread.is_none(), pending.signal.number))
            .map(|(index, _)| index)
    }

    /// Whether the handler of the next signal lets an interrupted call start again.
    pub(super) fn restarts(&mut self) -> bool {
        self.next_signal(self.current).is_none_or(|index| {
            let process = self.process();
            process.actions[process.pending[index].signal.number as usize].has(SA_RESTART)
        })
    }

    /// Lets the current thread enter the handlers of its signals. Returns false if one of them has ended it.
    pub(super) fn deliver_signals(&mut self) -> bool {
        if self.process().pending.is_empty() {
            return true;
        }

        while let Some(index) = self.next_signal(self.current) {
            let pid = self.pid();
            let process = self.process();
            let signal = process.pending.remove(index).signal;
            let first_thread = process.real;
            self.log_signal(signal.number);

            // Without a handler, the signal ends the process.
            if !self.process().actions[signal.number as usize].has_handler() {
                self.end_process(pid, signal.number);
                return false;
            }

            // Send the real signal, so that Linux builds the frame of the handler.
            let thread = self.thread();
            thread.real.set_registers(&thread.registers);
            if thread.real.raise(first_thread, signal.number, &signal.info()).is_none() {
                self.lose();
                return false;
            }
            if !self.enter_handler(signal.number) {
                return false;
            }
        }

        // Drop the ignored signals that this thread could take. An ignored signal stays only while it is blocked.
        let id = self.current;
        let mask = self.thread().mask;
        let process = self.process();
        process.pending.retain(|Pending { signal, thread }| {
            let is_blocked = mask & bit(signal.number) != 0;
            let is_for_other_thread = thread.is_some_and(|target| target != id);
            let is_ignored = process.actions[signal.number as usize].ignores(signal.number);
            is_blocked || is_for_other_thread || !is_ignored
        });
        true
    }

    /// Passes on the real signal at which the current thread is stopped. Returns false if this has ended it.
    pub(super) fn enter_handler(&mut self, signal: c_int) -> bool {
        let pid = self.pid();
        let memory = self.memory();
        let action = self.process().actions[signal as usize];
        if action.has(SA_RESETHAND) {
            self.process().actions[signal as usize].handler = SIG_DFL as u64;
        }

        let thread = self.thread();
        let Some(registers) = thread.real.enter_handler(signal) else {
            self.end_process(pid, SIGSEGV);
            return false;
        };

        // The real kernel has saved the real mask, which is empty.
        let saved = thread.saved_mask.take().unwrap_or(thread.mask);
        let _ = memory.write(Address(registers.rdx) + MASK_IN_CONTEXT, &words(&[saved]));
        let own = if action.has(SA_NODEFER) { 0 } else { bit(signal) };
        thread.mask |= (action.mask | own) & !UNBLOCKABLE;
        thread.registers = registers;
        thread.state = State::Ready;
        thread.spin = None;
        true
    }
}

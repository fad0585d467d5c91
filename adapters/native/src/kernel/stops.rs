//! `SIGSTOP` and `SIGCONT`. The scheduler skips the threads of a stopped process, and its signals stay pending.

use super::signals::Signal;
use super::thread::{State, Wait};
use super::{Id, Kernel};
use crate::abi::*;

/// The status of `wait4` for a child that has stopped, and for one that has continued.
const STOPPED: c_int = W_STOPCODE(SIGSTOP);
const CONTINUED: c_int = 0xffff;
/// After a stop, these calls fail with `EINTR` even without a handler; see signal(7).
const INTERRUPTED: [c_long; 4] =
    [SYS_epoll_wait, SYS_epoll_pwait, SYS_epoll_pwait2, SYS_rt_sigtimedwait];

impl Kernel {
    /// Stops or continues a process. Nothing happens if it has ended, or is in this state already.
    pub(super) fn set_stopped(&mut self, pid: Id, is_stopped: bool) {
        let Some(process) = self.processes.get_mut(&pid) else { return };
        let has_ended = process.status.is_some();
        if has_ended || process.is_stopped == is_stopped {
            return;
        }

        let status = if is_stopped { STOPPED } else { CONTINUED };
        process.is_stopped = is_stopped;
        process.stop_status = Some(status);
        let parent = process.parent;

        if is_stopped {
            self.end_waits_for_stop(pid);
        }

        // Notify the parent, unless it has asked not to be.
        self.wake_waiters();
        if let Some(parent) = parent
            && !self.processes[&parent].actions[SIGCHLD as usize].has(SA_NOCLDSTOP)
        {
            self.send_signal(parent, None, Signal::of_child(pid, status));
        }
    }

    /// Ends those waits of a process's threads that a stop interrupts.
    fn end_waits_for_stop(&mut self, pid: Id) {
        for thread in self.threads.values_mut().filter(|thread| thread.pid == pid) {
            let is_interrupted = INTERRUPTED.contains(&(thread.registers.orig_rax as c_long));
            thread.state = match thread.state {
                State::Waits(Wait::Change) if is_interrupted => {
                    State::Returns((-libc::EINTR).into())
                }
                // The thread leaves the queue, so that it takes no wake-up from a running process.
                State::Waits(Wait::Futex(_)) => State::Calls,
                // A thread that is set aside would keep the machine from counting as idle.
                State::Waits(Wait::Processor) => State::Ready,
                _ => continue,
            };
        }
    }

    /// Whether this process is stopped. None: whether all processes are.
    pub fn is_stopped(&self, pid: Option<Id>) -> bool {
        match pid {
            Some(pid) => self.processes.get(&pid).is_some_and(|process| process.is_stopped),
            None => self
                .processes
                .values()
                .all(|process| process.is_stopped || process.status.is_some()),
        }
    }
}

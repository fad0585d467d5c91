//! The calls that send, block and wait for signals.

use super::time::Unit;
use crate::kernel::clock::Deadline;
use crate::kernel::signals::{Action, MASK_IN_CONTEXT, Signal, UNBLOCKABLE, bit};
use crate::kernel::thread::{State, Wait};
use crate::kernel::{Id, Kernel, LATER, REAL, Result, require};
use crate::real::words;
use libc::*;

/// The size of a set of signals in the kernel.
const SET: u64 = 8;

impl Kernel {
    pub(super) fn signal_set(&self, [at, size]: [u64; 2]) -> Result<u64> {
        require(size == SET, EINVAL)?;
        self.memory().words(at).map(|[set]| set & !UNBLOCKABLE)
    }

    /// Gives the current call its own mask, unless the pointer is null.
    pub(super) fn use_mask(&mut self, set: [u64; 2]) -> Result<()> {
        if set[0] != 0 {
            let (mask, thread) = (self.signal_set(set)?, self.thread());
            thread.saved_mask.get_or_insert(std::mem::replace(&mut thread.mask, mask));
        }
        Ok(())
    }

    /// The real kernel needs the handler too. It also returns the old action, or the error.
    pub(super) fn sigaction(&mut self, signal: c_int, new: u64, size: u64) -> Result {
        if (1..=64).contains(&signal)
            && bit(signal) & UNBLOCKABLE == 0
            && size == SET
            && let Ok([handler, flags, _, mask]) = self.memory().words(new)
        {
            let (action, process) = (Action { handler, flags, mask }, self.process());
            process.actions[signal as usize] = action;
            process.pending.retain(|it| it.signal.number != signal || !action.ignores(signal));
        }
        Err(REAL)
    }

    pub(super) fn sigprocmask(&mut self, how: c_int, new: u64, old: u64, size: u64) -> Result {
        require(size == SET, EINVAL)?;
        let before = self.thread().mask;
        if new != 0 {
            let set = self.signal_set([new, size])?;
            self.thread().mask = match how {
                SIG_BLOCK => before | set,
                SIG_UNBLOCK => before & !set,
                SIG_SETMASK => set,
                _ => return Err(EINVAL),
            };
        }
        self.memory().write_if_asked(old, &words(&[before])).map(|()| 0)
    }

    pub(super) fn sigpending(&mut self, at: u64, size: u64) -> Result {
        require(size <= SET, EINVAL)?;
        let set = self.pending_set() & self.thread().mask;
        self.memory().write(at, &set.to_le_bytes()[..size as usize]).map(|()| 0)
    }

    pub(super) fn pause(&mut self) -> Result {
        self.wait(Wait::Time, Deadline::Never, Ok(0), EINTR)
    }

    pub(super) fn sigsuspend(&mut self, at: u64, size: u64) -> Result {
        self.signal_set([at, size])?;
        self.use_mask([at, size])?;
        self.pause()
    }

    pub(super) fn sigtimedwait(&mut self, set: [u64; 2], info: u64, timeout: u64) -> Result {
        let (set, timeout) = (self.signal_set(set)?, self.timeout(timeout, Unit::Nano)?);
        match self.take_signal(set) {
            Some(signal) => {
                self.memory().write_if_asked(info, &signal.info()).map(|()| signal.number.into())
            }
            None => self.wait(Wait::Change, self.clock.after(timeout), Err(EAGAIN), EINTR),
        }
    }

    pub(super) fn sigreturn(&mut self) -> Result {
        let (memory, thread) = (self.memory(), self.thread());
        let mask = memory.words(thread.registers.rsp.wrapping_add(MASK_IN_CONTEXT));
        let Some(registers) = thread.real.leave_handler() else { return Err(self.lose()) };
        thread.mask = mask.map_or(thread.mask, |[mask]| mask & !UNBLOCKABLE);
        (thread.registers, thread.state) = (registers, State::Ready);
        Err(LATER)
    }

    fn signal_all(&mut self, targets: &[(Id, Option<Id>)], signal: Signal) -> Result {
        require(!targets.is_empty(), ESRCH)?;
        require((0..=64).contains(&signal.number), EINVAL)?;
        let stops = |pid: &Id| !self.processes[pid].actions[signal.number as usize].has_handler();
        if [SIGSTOP, SIGTSTP].contains(&signal.number) && targets.iter().any(|(pid, _)| stops(pid))
        {
            return Err(self.not_simulated("kill(SIGSTOP)"));
        }
        for (pid, thread) in targets.iter().filter(|_| signal.number != 0) {
            self.send_signal(*pid, *thread, signal);
        }
        // It may have killed itself.
        if self.threads.contains_key(&self.current) { Ok(0) } else { Err(LATER) }
    }

    /// kill(2). It reaches only the processes of this machine.
    pub(super) fn signal_processes(&mut self, which: Id, number: c_int) -> Result {
        let (source, group) = (self.pid(), self.process().group);
        let meant = self.processes.iter().filter(|(pid, process)| match which {
            0 => process.group == group,
            -1 => **pid != source,
            _ => **pid == which || process.group == which.wrapping_neg(),
        });
        let targets = Vec::from_iter(meant.map(|(pid, _)| (*pid, None)));
        self.signal_all(&targets, Signal { number, code: SI_USER, source, value: 0 })
    }

    pub(super) fn signal_thread(&mut self, pid: Option<Id>, id: Id, number: c_int) -> Result {
        require(id > 0 && pid.is_none_or(|pid| pid > 0), EINVAL)?;
        let thread = self.threads.get(&id).filter(|thread| pid.is_none_or(|pid| pid == thread.pid));
        let targets = Vec::from_iter(thread.map(|thread| (thread.pid, Some(id))));
        self.signal_all(&targets, Signal { number, code: SI_TKILL, source: self.pid(), value: 0 })
    }

    pub(super) fn sigqueue(&mut self, pid: Id, number: c_int, info: u64) -> Result {
        let [_, code, source, value] = self.memory().words(info)?;
        let targets = Vec::from_iter(self.processes.contains_key(&pid).then_some((pid, None)));
        self.signal_all(
            &targets,
            Signal { number, code: code as c_int, source: source as Id, value },
        )
    }
}

//! The calls that send, block and wait for signals.

use super::time::Unit;
use crate::abi::*;
use crate::kernel::clock::Deadline;
use crate::kernel::signals::{Action, MASK_IN_CONTEXT, Signal, UNBLOCKABLE, bit};
use crate::kernel::thread::{State, Wait};
use crate::kernel::{Id, Kernel, Result, require};
use crate::real::words;

/// The size of a set of signals in the kernel.
const SET: u64 = 8;

impl Kernel {
    pub(super) fn signal_set(&self, Buffer { at, length }: Buffer) -> Result<u64> {
        require(length == SET, EINVAL)?;
        self.memory().words(at).map(|[set]| set & !UNBLOCKABLE)
    }

    /// Gives the current call its own mask, unless the pointer is null.
    pub(super) fn use_mask(&mut self, set: Buffer) -> Result<()> {
        if !set.at.is_null() {
            let mask = self.signal_set(set)?;
            let thread = self.thread();
            thread.saved_mask.get_or_insert(std::mem::replace(&mut thread.mask, mask));
        }
        Ok(())
    }

    /// The real kernel needs the handler too. It also returns the old action, or the error.
    pub(super) fn sigaction(&mut self, signal: c_int, new: Address, size: u64) -> Result {
        if (1..=64).contains(&signal)
            && bit(signal) & UNBLOCKABLE == 0
            && size == SET
            && let Ok(new) = self.memory().read_struct::<KernelSigaction>(new)
        {
            let action = Action {
                handler: field!(new, KernelSigaction.handler),
                flags: field!(new, KernelSigaction.flags),
                mask: field!(new, KernelSigaction.mask),
            };
            let process = self.process();
            process.actions[signal as usize] = action;
            process
                .pending
                .retain(|pending| pending.signal.number != signal || !action.ignores(signal));
        }
        Err(Error::PassToLinux)
    }

    pub(super) fn sigprocmask(
        &mut self,
        how: c_int,
        new: Address,
        old: Address,
        size: u64,
    ) -> Result {
        require(size == SET, EINVAL)?;
        let before = self.thread().mask;
        if !new.is_null() {
            let set = self.signal_set(Buffer { at: new, length: size })?;
            self.thread().mask = match how {
                SIG_BLOCK => before | set,
                SIG_UNBLOCK => before & !set,
                SIG_SETMASK => set,
                _ => return Err(EINVAL),
            };
        }
        self.memory().write_if_asked(old, &words(&[before])).map(|()| 0)
    }

    pub(super) fn sigpending(&mut self, at: Address, size: u64) -> Result {
        require(size <= SET, EINVAL)?;
        let set = self.pending_set() & self.thread().mask;
        self.memory().write(at, &set.to_le_bytes()[..size as usize]).map(|()| 0)
    }

    pub(super) fn pause(&mut self) -> Result {
        self.wait(Wait::Time, Deadline::Never, Ok(0), EINTR)
    }

    pub(super) fn sigsuspend(&mut self, mask: Buffer) -> Result {
        self.signal_set(mask)?;
        self.use_mask(mask)?;
        self.pause()
    }

    pub(super) fn sigtimedwait(&mut self, set: Buffer, info: Address, timeout: Address) -> Result {
        let set = self.signal_set(set)?;
        let timeout = self.timeout(timeout, Unit::Nano)?;
        match self.take_signal(set) {
            Some(signal) => {
                self.memory().write_if_asked(info, &signal.info()).map(|()| signal.number.into())
            }
            None => self.wait(Wait::Change, self.clock.after(timeout), Err(EAGAIN), EINTR),
        }
    }

    pub(super) fn sigreturn(&mut self) -> Result {
        let memory = self.memory();
        let thread = self.thread();
        let mask = memory.words(Address(thread.registers.rsp) + MASK_IN_CONTEXT);
        let Some(registers) = thread.real.leave_handler() else { return Err(self.lose()) };
        thread.mask = mask.map_or(thread.mask, |[mask]| mask & !UNBLOCKABLE);
        (thread.registers, thread.state) = (registers, State::Ready);
        Err(Error::NoReturn)
    }

    fn signal_all(&mut self, targets: &[(Id, Option<Id>)], signal: Signal) -> Result {
        require(!targets.is_empty(), ESRCH)?;
        require((0..=64).contains(&signal.number), EINVAL)?;
        let stops = |pid: &Id| !self.processes[pid].actions[signal.number as usize].has_handler();
        if signal.number == SIGTSTP && targets.iter().any(|(pid, _)| stops(pid)) {
            return Err(self.not_simulated("kill(SIGTSTP)"));
        }
        for (pid, thread) in targets.iter().filter(|_| signal.number != 0) {
            self.send_signal(*pid, *thread, signal);
        }
        // It may have killed itself.
        if self.threads.contains_key(&self.current) { Ok(0) } else { Err(Error::NoReturn) }
    }

    /// kill(2). It reaches only the processes of this machine.
    pub(super) fn signal_processes(&mut self, which: Id, number: c_int) -> Result {
        let source = self.pid();
        let group = self.process().group;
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

    pub(super) fn sigqueue(&mut self, pid: Id, number: c_int, info: Address) -> Result {
        let info = self.memory().read_struct::<SignalHead>(info)?;
        let code = field!(info, SignalHead.code);
        let source = field!(info, SignalHead.source);
        let value = field!(info, SignalHead.value);
        let targets = Vec::from_iter(self.processes.contains_key(&pid).then_some((pid, None)));
        self.signal_all(&targets, Signal { number, code, source, value })
    }
}

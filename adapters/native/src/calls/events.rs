//! Descriptors that count events: `eventfd`, `timerfd` and `signalfd`.

use super::transfer::Parts;
use crate::abi::*;
use crate::kernel::descriptor::{Counter, Object, OpenFile};
use crate::kernel::timers::TimerKey;
use crate::kernel::{Kernel, Result, require};
use crate::real::words;
use std::cell::Cell;

const SIGNAL_RECORD: usize = size_of::<signalfd_siginfo>();

impl Kernel {
    pub(super) fn eventfd(&mut self, value: u32, flags: c_int) -> Result<Fd> {
        require(flags & !(EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE) == 0, EINVAL)?;
        let is_semaphore = flags & EFD_SEMAPHORE != 0;
        let counter =
            Counter { value: Cell::new(value.into()), is_semaphore, ..Counter::default() };
        self.open(Object::Counter(counter), O_RDWR | flags & !EFD_SEMAPHORE)
    }

    pub(super) fn read_eventfd(
        &mut self,
        open_file: &OpenFile,
        counter: &Counter,
        parts: &Parts,
    ) -> Result {
        require(parts.length() >= 8, EINVAL)?;
        let value = match counter.value.get() {
            0 => return self.wait_for(open_file, 0),
            _ if counter.is_semaphore => 1,
            value => value,
        };
        counter.value.set(counter.value.get() - value);
        counter.stamps.set([counter.stamps.get()[0], self.wake_waiters()]);
        parts.fill(&words(&[value]))
    }

    pub(super) fn write_eventfd(
        &mut self,
        open_file: &OpenFile,
        counter: &Counter,
        parts: &Parts,
    ) -> Result {
        require(parts.length() >= 8, EINVAL)?;
        let added = u64::from_le_bytes(parts.gather(0, 8)?.try_into().or(Err(EFAULT))?);
        require(added != u64::MAX, EINVAL)?;
        let Some(sum) = counter.value.get().checked_add(added).filter(|sum| *sum != u64::MAX)
        else {
            return self.wait_for(open_file, 0);
        };
        counter.value.set(sum);
        counter.stamps.set([self.wake_waiters(), counter.stamps.get()[1]]);
        Ok(8)
    }

    pub(super) fn read_timer(&mut self, open_file: &OpenFile, parts: &Parts) -> Result {
        require(parts.length() >= 8, EINVAL)?;
        let timer = self.timers.get_mut(&TimerKey::Descriptor(open_file.id));
        match timer.map_or(0, |timer| std::mem::take(&mut timer.expirations)) {
            0 => self.wait_for(open_file, 0),
            count => parts.fill(&words(&[count])),
        }
    }

    pub(super) fn signalfd(&mut self, fd: Fd, set: Buffer, flags: c_int) -> Result<Fd> {
        let set = self.signal_set(set)?;
        require(flags & !(SFD_CLOEXEC | SFD_NONBLOCK) == 0, EINVAL)?;
        if fd == Fd(-1) {
            return self.open(Object::Signals(Cell::new(set)), O_RDWR | flags);
        }
        let Object::Signals(old) = &self.open_file(fd)?.object else { return Err(EINVAL) };
        old.set(set);
        self.wake_waiters();
        Ok(fd)
    }

    pub(super) fn read_signals(&mut self, open_file: &OpenFile, set: u64, parts: &Parts) -> Result {
        require(parts.length() >= SIGNAL_RECORD, EINVAL)?;

        let mut bytes = Vec::new();
        while bytes.len() + SIGNAL_RECORD <= parts.length()
            && let Some(signal) = self.take_signal(set)
        {
            let (status, value) =
                if signal.number == SIGCHLD { (signal.value, 0) } else { (0, signal.value) };
            bytes.extend(encode!(signalfd_siginfo {
                ssi_signo: signal.number,
                ssi_code: signal.code,
                ssi_pid: signal.source,
                ssi_uid: signal.user(),
                ssi_status: status,
                ssi_int: value | status >> 32,
                ssi_ptr: value
            }));
        }

        if bytes.is_empty() { self.wait_for(open_file, 0) } else { parts.fill(&bytes) }
    }
}

//! Descriptors that count events: `eventfd`, `timerfd` and `signalfd`.

use super::transfer::Parts;
use crate::kernel::descriptor::{Counter, Description, Object};
use crate::kernel::timers::TimerKey;
use crate::kernel::{Kernel, Result, require};
use crate::real::{pair, words};
use libc::*;
use std::cell::Cell;

const SIGNAL_RECORD: usize = size_of::<signalfd_siginfo>();

impl Kernel {
    pub(super) fn eventfd(&mut self, value: u32, flags: c_int) -> Result {
        require(flags & !(EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE) == 0, EINVAL)?;
        let is_semaphore = flags & EFD_SEMAPHORE != 0;
        let counter =
            Counter { value: Cell::new(value.into()), is_semaphore, ..Counter::default() };
        self.open(Object::Counter(counter), O_RDWR | flags & !EFD_SEMAPHORE)
    }

    pub(super) fn read_eventfd(
        &mut self,
        description: &Description,
        counter: &Counter,
        parts: &Parts,
    ) -> Result {
        require(parts.length() >= 8, EINVAL)?;
        let value = match counter.value.get() {
            0 => return self.wait_for(description, 0),
            _ if counter.is_semaphore => 1,
            value => value,
        };
        counter.value.set(counter.value.get() - value);
        counter.stamps.set([counter.stamps.get()[0], self.stir()]);
        parts.fill(&words(&[value]))
    }

    pub(super) fn write_eventfd(
        &mut self,
        description: &Description,
        counter: &Counter,
        parts: &Parts,
    ) -> Result {
        require(parts.length() >= 8, EINVAL)?;
        let added = u64::from_le_bytes(parts.gather(0, 8)?.try_into().or(Err(EFAULT))?);
        require(added != u64::MAX, EINVAL)?;
        let Some(sum) = counter.value.get().checked_add(added).filter(|sum| *sum != u64::MAX)
        else {
            return self.wait_for(description, 0);
        };
        counter.value.set(sum);
        counter.stamps.set([self.stir(), counter.stamps.get()[1]]);
        Ok(8)
    }

    pub(super) fn read_timer(&mut self, description: &Description, parts: &Parts) -> Result {
        require(parts.length() >= 8, EINVAL)?;
        let timer = self.timers.get_mut(&TimerKey::Descriptor(description.id));
        match timer.map_or(0, |timer| std::mem::take(&mut timer.expirations)) {
            0 => self.wait_for(description, 0),
            count => parts.fill(&words(&[count])),
        }
    }

    pub(super) fn signalfd(&mut self, fd: u64, set: u64, size: u64, flags: c_int) -> Result {
        let set = self.signal_set([set, size])?;
        require(flags & !(SFD_CLOEXEC | SFD_NONBLOCK) == 0, EINVAL)?;
        if fd as c_int == -1 {
            return self.open(Object::Signals(Cell::new(set)), O_RDWR | flags);
        }
        let Object::Signals(old) = &self.description(fd)?.object else { return Err(EINVAL) };
        old.set(set);
        self.stir();
        Ok((fd as c_int).into())
    }

    pub(super) fn read_signals(
        &mut self,
        description: &Description,
        set: u64,
        parts: &Parts,
    ) -> Result {
        require(parts.length() >= SIGNAL_RECORD, EINVAL)?;
        let mut bytes = Vec::new();
        while bytes.len() + SIGNAL_RECORD <= parts.length()
            && let Some(signal) = self.take_signal(set)
        {
            let (value, sender) = (signal.value, pair(signal.code as u32, signal.source as u32));
            let (status, value) =
                if signal.number == SIGCHLD { (value, 0) } else { (value << 32, value) };
            bytes.extend(words(&[
                signal.number as u64,
                sender,
                signal.user().into(),
                0,
                0,
                status,
                value,
            ]));
            bytes.resize(bytes.len().next_multiple_of(SIGNAL_RECORD), 0);
        }
        if bytes.is_empty() { self.wait_for(description, 0) } else { parts.fill(&bytes) }
    }
}

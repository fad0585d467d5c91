//! `poll` and `select`.

use super::time::Unit;
use crate::abi::*;
use crate::kernel::thread::Wait;
use crate::kernel::{Kernel, Result, require};
use crate::real::words;

/// The events that count for the three sets of `select`.
const SELECTED: [c_short; 3] = [POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI];

impl Kernel {
    /// The result of a call that has found this many descriptors.
    pub(super) fn found_or_wait(&mut self, count: usize, timeout: Option<u64>) -> Result {
        match count {
            0 => self.wait(Wait::Change, self.clock.after(timeout), Ok(0), EINTR),
            _ => Ok(count as i64),
        }
    }

    pub(super) fn poll(&mut self, at: Address, count: u32, timeout: Option<u64>) -> Result {
        require(u64::from(count) <= self.descriptor_limit(), EINVAL)?;

        let mut list = self.memory().read(at, count as usize * size_of::<pollfd>())?;
        let mut found = 0;
        for entry in list.as_chunks_mut::<{ size_of::<pollfd>() }>().0 {
            let fd = field!(entry, pollfd.fd);
            let wanted = field!(entry, pollfd.events);
            let events = match self.open_file(Fd(fd)) {
                _ if fd < 0 => 0,
                Ok(open_file) => self.events(&open_file) & (wanted | POLLERR | POLLHUP),
                Err(_) => POLLNVAL,
            };
            *entry = encode!(pollfd { fd: fd, events: wanted, revents: events });
            found += usize::from(events != 0);
        }

        let result = self.found_or_wait(found, timeout);
        if result != Err(Error::Blocked) {
            self.memory().write(at, &list)?;
        }
        result
    }

    pub(super) fn ppoll(
        &mut self,
        at: Address,
        count: u32,
        timeout_at: Address,
        mask: Buffer,
    ) -> Result {
        let timeout = self.timeout(timeout_at, Unit::Nano)?;
        self.use_mask(mask)?;
        let result = self.poll(at, count, timeout);
        self.with_time_left(result, (timeout_at, Unit::Nano))
    }

    /// Linux changes the timeout of these calls.
    fn with_time_left(&mut self, result: Result, (at, unit): (Address, Unit)) -> Result {
        if let Some(left) =
            self.time_left().filter(|_| result != Err(Error::Blocked) && !at.is_null())
        {
            self.memory().write_some(at, &unit.bytes(left));
        }
        result
    }

    /// Waits until a descriptor of the three sets is ready, and leaves only the ready ones in them; see select(2).
    pub(super) fn select(
        &mut self,
        count: c_int,
        sets: [Address; 3],
        time: (Address, Unit),
        mask_at: Address,
    ) -> Result {
        let timeout = self.select_timeout(time)?;

        // `pselect` has a signal mask of its own.
        if !mask_at.is_null() {
            let mask = self.memory().read_struct::<SelectMask>(mask_at)?;
            self.use_mask(Buffer {
                at: field!(mask, SelectMask.set),
                length: field!(mask, SelectMask.size),
            })?;
        }

        // Limit the count to Linux's table of descriptors, which has at least 64 entries and doubles as it grows.
        let highest = self.process().descriptors.keys().next_back().map_or(0, |fd| fd.0) as usize;
        let table_size = (highest + 1).next_power_of_two().max(64);
        let count = usize::try_from(count).or(Err(EINVAL))?.min(table_size);

        // Test each descriptor whose bit is set.
        let mut results = Vec::new();
        let mut found = 0;
        for (at, wanted) in sets.into_iter().zip(SELECTED) {
            if at.is_null() {
                continue;
            }
            let asked = self.memory().word_list(at, count.div_ceil(64))?;
            let mut ready = vec![0; asked.len()];
            for fd in 0..count {
                let word = fd / 64;
                let bit = 1 << (fd % 64);
                let is_asked = asked[word] & bit != 0;
                if is_asked && self.events(&*self.open_file(Fd(fd as c_int))?) & wanted != 0 {
                    ready[word] |= bit;
                    found += 1;
                }
            }
            results.push((at, ready));
        }

        // Write the sets only on success. A call that must wait is tried again, and needs them unchanged.
        let result = self.found_or_wait(found, timeout);
        if result.is_ok() {
            for (at, ready) in &results {
                self.memory().write(*at, &words(ready))?;
            }
        }
        self.with_time_left(result, time)
    }

    /// Reads the timeout of `select`. Only this call accepts more microseconds than a second has.
    fn select_timeout(&mut self, time: (Address, Unit)) -> Result<Option<u64>> {
        match time {
            (at, Unit::Micro) if !at.is_null() => {
                let time = self.memory().read_struct::<timeval>(at)?;
                let micros = field!(time, timeval.tv_usec);
                let seconds = field!(time, timeval.tv_sec).saturating_add(micros / 1_000_000);
                Ok(Some(Unit::Micro.nanoseconds(seconds, micros % 1_000_000)?))
            }
            (at, unit) => self.timeout(at, unit),
        }
    }
}

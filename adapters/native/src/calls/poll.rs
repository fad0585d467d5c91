//! `poll` and `select`.

use super::time::Unit;
use crate::kernel::thread::Wait;
use crate::kernel::{Kernel, LATER, Result, require};
use crate::real::words;
use libc::*;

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

    pub(super) fn poll(&mut self, at: u64, count: u32, timeout: Option<u64>) -> Result {
        require(u64::from(count) <= self.descriptor_limit(), EINVAL)?;
        // Each word is a `pollfd`: the descriptor, the wanted events, and those that it has.
        let mut list = self.memory().word_list(at, count as usize)?;
        for entry in &mut list {
            let wanted = (*entry >> 32) as c_short | POLLERR | POLLHUP;
            let events = match self.description(*entry) {
                _ if (*entry as c_int) < 0 => 0,
                Ok(description) => self.events(&description) & wanted,
                Err(_) => POLLNVAL,
            };
            *entry = *entry << 16 >> 16 | (events as u64) << 48;
        }
        let result =
            self.found_or_wait(list.iter().filter(|entry| **entry >> 48 != 0).count(), timeout);
        if result != Err(LATER) {
            self.memory().write(at, &words(&list))?;
        }
        result
    }

    pub(super) fn ppoll(&mut self, at: u64, count: u32, timeout_at: u64, mask: [u64; 2]) -> Result {
        let timeout = self.timeout(timeout_at, Unit::Nano)?;
        self.use_mask(mask)?;
        let result = self.poll(at, count, timeout);
        self.with_time_left(result, (timeout_at, Unit::Nano))
    }

    /// Linux changes the timeout of these calls.
    fn with_time_left(&mut self, result: Result, (at, unit): (u64, Unit)) -> Result {
        if let Some(left) = self.time_left().filter(|_| result != Err(LATER) && at != 0) {
            self.memory().write_some(at, &unit.bytes(left));
        }
        result
    }

    pub(super) fn select(
        &mut self,
        count: c_int,
        sets: [u64; 3],
        time: (u64, Unit),
        mask_at: u64,
    ) -> Result {
        let timeout = match time {
            // Only this call accepts more microseconds than a second has.
            (at @ 1.., Unit::Micro) => {
                let [seconds, micros] = self.memory().words(at)?.map(|field| field as i64);
                let seconds = seconds.saturating_add(micros / 1_000_000);
                Some(Unit::Micro.read([seconds as u64, (micros % 1_000_000) as u64])?)
            }
            (at, unit) => self.timeout(at, unit)?,
        };
        if mask_at != 0 {
            self.use_mask(self.memory().words(mask_at)?)?;
        }
        // Linux looks only at its table of descriptors, which grows in steps.
        let highest = self.process().descriptors.keys().last().copied().unwrap_or(0) as usize;
        let count =
            usize::try_from(count).or(Err(EINVAL))?.min((highest + 1).next_power_of_two().max(64));
        let (mut results, mut found) = (Vec::new(), 0);
        for (at, wanted) in sets.into_iter().zip(SELECTED).filter(|(at, _)| *at != 0) {
            let asked = self.memory().word_list(at, count.div_ceil(64))?;
            let mut ready = vec![0; asked.len()];
            for fd in (0..count).filter(|fd| asked[fd / 64] >> (fd % 64) & 1 != 0) {
                if self.events(&*self.description(fd as u64)?) & wanted != 0 {
                    ready[fd / 64] |= 1 << (fd % 64);
                    found += 1;
                }
            }
            results.push((at, ready));
        }
        let result = self.found_or_wait(found, timeout);
        for (at, ready) in results.iter().filter(|_| result.is_ok()) {
            self.memory().write(*at, &words(ready))?;
        }
        self.with_time_left(result, time)
    }
}

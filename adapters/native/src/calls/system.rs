//! What a guest learns about its machine. All of it is simulated.

use super::transfer::{Buffers, LARGEST_TRANSFER};
use crate::MAX_MEMORY;
use crate::abi::*;
use crate::kernel::clock::SECOND;
use crate::kernel::user::{BOUNDING_SET, LAST_CAPABILITY};
use crate::kernel::{Id, Kernel, Result, require};
use crate::real::words;
use std::mem::offset_of;

/// Linux's `nr_open`. Start scripts ask for far more descriptors than their servers need.
const HIGHEST_LIMIT: u64 = 1 << 20;
/// The unit of `times`, in nanoseconds.
const CLOCK_TICK: u64 = 10_000_000;

impl Kernel {
    pub(super) fn random_bytes(&mut self, count: usize) -> Vec<u8> {
        let mut bytes = words(&Vec::from_iter((0..count.div_ceil(8)).map(|_| self.entropy.bits())));
        bytes.truncate(count);
        bytes
    }

    pub(super) fn getrandom(&mut self, at: Address, length: u64, flags: u32) -> Result {
        let sources = GRND_RANDOM | GRND_INSECURE;
        require(flags & !(GRND_NONBLOCK | sources) == 0 && flags & sources != sources, EINVAL)?;
        let parts = Buffers::One(at, length.min(LARGEST_TRANSFER)).parts(self.memory())?;
        parts.scatter(&self.random_bytes(parts.length())).map(|count| count as i64)
    }

    pub(super) fn uname(&mut self, at: Address) -> Result {
        let mut bytes = [0; size_of::<utsname>()];
        for (offset, text) in [
            (offset_of!(utsname, sysname), "Linux"),
            (offset_of!(utsname, nodename), &self.name),
            (offset_of!(utsname, release), "6.1.0"),
            (offset_of!(utsname, version), "#1"),
            (offset_of!(utsname, machine), "x86_64"),
            (offset_of!(utsname, domainname), "(none)"),
        ] {
            let length = text.len().min(64);
            bytes[offset..][..length].copy_from_slice(&text.as_bytes()[..length]);
        }
        self.memory().write(at, &bytes).map(|()| 0)
    }

    pub(super) fn sysinfo(&mut self, at: Address) -> Result {
        let bytes = encode!(sysinfo {
            uptime: self.clock.now / SECOND,
            totalram: MAX_MEMORY,
            freeram: MAX_MEMORY,
            procs: self.threads.len(),
            mem_unit: 1
        });
        self.memory().write(at, &bytes).map(|()| 0)
    }

    pub(super) fn getrusage(&mut self, who: c_int, at: Address) -> Result {
        let work = match who {
            RUSAGE_SELF => self.process().work,
            RUSAGE_THREAD => self.thread().work,
            RUSAGE_CHILDREN => 0,
            _ => return Err(EINVAL),
        };
        let usage = encode!(rusage {
            ru_utime.tv_sec: work / SECOND,
            ru_utime.tv_usec: work % SECOND / 1_000,
        });
        self.memory().write(at, &usage).map(|()| 0)
    }

    pub(super) fn times(&mut self, at: Address) -> Result {
        let work = self.process().work / CLOCK_TICK;
        self.memory().write_if_asked(at, &encode!(tms { tms_utime: work }))?;
        Ok((self.clock.now / CLOCK_TICK) as i64)
    }

    pub(super) fn prlimit(
        &mut self,
        pid: Id,
        resource: u32,
        new: Option<Address>,
        old: Option<Address>,
    ) -> Result {
        let memory = self.memory();
        let new = new.map(|at| memory.read_struct::<rlimit>(at)).transpose()?;

        let limit = self.process_named(pid)?.limits.get_mut(resource as usize).ok_or(EINVAL)?;
        let [soft, hard] = *limit;
        let before = encode!(rlimit { rlim_cur: soft, rlim_max: hard });
        if let Some(new) = new {
            let soft = field!(new, rlimit.rlim_cur);
            let hard = field!(new, rlimit.rlim_max);
            require(soft <= hard, EINVAL)?;
            require(resource != RLIMIT_NOFILE || hard <= HIGHEST_LIMIT, EPERM)?;
            *limit = [soft, hard];
        }
        old.map_or(Ok(()), |at| memory.write(at, &before)).map(|()| 0)
    }

    /// Reads or changes a setting of the thread or its process; see prctl(2).
    pub(super) fn prctl(&mut self, option: c_int, argument: u64) -> Result {
        let memory = self.memory();
        match option {
            // The name of a thread has at most 15 bytes, and zeros behind them.
            PR_SET_NAME => {
                let mut name = [0; 16];
                require(memory.read_some(Address(argument), &mut name[..15]) > 0, EFAULT)?;
                let end = name.iter().position(|byte| *byte == 0).unwrap_or(15);
                name[end..].fill(0);
                self.thread().name = name;
                Ok(0)
            }
            PR_GET_NAME => memory.write(Address(argument), &self.thread().name).map(|()| 0),

            // These settings belong to the process.
            PR_SET_PDEATHSIG => {
                require(argument <= 64, EINVAL)?;
                self.process().orphan_signal = argument as c_int;
                Ok(0)
            }
            PR_SET_CHILD_SUBREAPER => {
                self.process().is_reaper = argument != 0;
                Ok(0)
            }
            PR_SET_KEEPCAPS => {
                self.process().user.keeps_capabilities = argument != 0;
                Ok(0)
            }
            PR_SET_NO_NEW_PRIVS => {
                self.process().user.gains_nothing = argument != 0;
                Ok(0)
            }
            PR_GET_CHILD_SUBREAPER | PR_GET_PDEATHSIG => {
                let process = self.process();
                let value = if option == PR_GET_PDEATHSIG {
                    process.orphan_signal
                } else {
                    process.is_reaper.into()
                };
                self.fill(&[Address(argument)], value as u32)
            }
            PR_GET_KEEPCAPS => Ok(self.process().user.keeps_capabilities.into()),
            PR_GET_NO_NEW_PRIVS => Ok(self.process().user.gains_nothing.into()),
            PR_CAPBSET_READ if argument <= LAST_CAPABILITY => {
                Ok(i64::from(BOUNDING_SET) >> argument & 1)
            }

            // These options succeed without an effect.
            PR_CAPBSET_DROP | PR_CAP_AMBIENT | PR_GET_SECUREBITS | PR_SET_SECUREBITS => Ok(0),
            PR_GET_DUMPABLE => Ok(1),
            PR_SET_DUMPABLE | PR_SET_THP_DISABLE | PR_SET_TIMERSLACK | PR_SET_VMA => Ok(0),

            // Programs take this for a kernel that lacks the option.
            _ => Err(EINVAL),
        }
    }

    pub(super) fn sched_getaffinity(&mut self, id: Id, size: u32, at: Address) -> Result {
        require(size > 0 && size.is_multiple_of(8), EINVAL)?;
        require(id == 0 || self.threads.contains_key(&id), ESRCH)?;
        self.memory().write(at, &words(&[(1 << self.processors()) - 1])).map(|()| 8)
    }

    /// Writes the same number to several places.
    pub(super) fn fill(&mut self, places: &[Address], value: u32) -> Result {
        places
            .iter()
            .try_for_each(|at| self.memory().write_if_asked(*at, &value.to_le_bytes()))
            .map(|()| 0)
    }
}

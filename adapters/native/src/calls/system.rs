//! What a guest learns about its machine. All of it is invented.

use super::time::Unit;
use super::transfer::{Buffers, LARGEST_TRANSFER};
use crate::MOST_MEMORY;
use crate::kernel::clock::SECOND;
use crate::kernel::process::MOST_DESCRIPTORS;
use crate::kernel::{Id, Kernel, Result, require};
use crate::real::{USER, words};
use libc::*;

/// The unit of `times`, in nanoseconds.
const CLOCK_TICK: u64 = 10_000_000;

/// The result of a call that sets these ids of users or groups.
pub fn keep_user(ids: &[u64]) -> Result {
    require(ids.iter().all(|id| [USER, u32::MAX].contains(&(*id as u32))), EPERM).map(|()| 0)
}

impl Kernel {
    pub(super) fn random_bytes(&mut self, count: usize) -> Vec<u8> {
        let mut bytes = words(&Vec::from_iter((0..count.div_ceil(8)).map(|_| self.entropy.bits())));
        bytes.truncate(count);
        bytes
    }

    pub(super) fn getrandom(&mut self, at: u64, length: u64, flags: u32) -> Result {
        let sources = GRND_RANDOM | GRND_INSECURE;
        require(flags & !(GRND_NONBLOCK | sources) == 0 && flags & sources != sources, EINVAL)?;
        let parts = Buffers::One(at, length.min(LARGEST_TRANSFER)).parts(self.memory())?;
        parts.scatter(&self.random_bytes(parts.length())).map(|count| count as i64)
    }

    pub(super) fn uname(&mut self, at: u64) -> Result {
        let fields = ["Linux", &self.name, "6.1.0", "#1", "x86_64", "(none)"];
        let bytes = fields.iter().flat_map(|field| field.bytes().take(64).chain([0; 65]).take(65));
        self.memory().write(at, &Vec::from_iter(bytes)).map(|()| 0)
    }

    pub(super) fn sysinfo(&mut self, at: u64) -> Result {
        let (uptime, threads) = (self.clock.now / SECOND, self.threads.len() as u64);
        let fields = [uptime, 0, 0, 0, MOST_MEMORY, MOST_MEMORY, 0, 0, 0, 0, threads, 0, 0, 1];
        self.memory().write(at, &words(&fields)).map(|()| 0)
    }

    pub(super) fn getrusage(&mut self, who: c_int, at: u64) -> Result {
        let mut usage = Unit::Micro.bytes(match who {
            RUSAGE_SELF => self.process().work,
            RUSAGE_THREAD => self.thread().work,
            RUSAGE_CHILDREN => 0,
            _ => return Err(EINVAL),
        });
        usage.resize(size_of::<rusage>(), 0);
        self.memory().write(at, &usage).map(|()| 0)
    }

    pub(super) fn times(&mut self, at: u64) -> Result {
        let work = self.process().work / CLOCK_TICK;
        self.memory().write_if_asked(at, &words(&[work, 0, 0, 0]))?;
        Ok((self.clock.now / CLOCK_TICK) as i64)
    }

    pub(super) fn prlimit(
        &mut self,
        pid: Id,
        resource: u32,
        new: Option<u64>,
        old: Option<u64>,
    ) -> Result {
        let memory = self.memory();
        let new = new.map(|at| memory.words(at)).transpose()?;
        let limit = self.process_named(pid)?.limits.get_mut(resource as usize).ok_or(EINVAL)?;
        let before = *limit;
        if let Some([soft, hard]) = new {
            require(soft <= hard, EINVAL)?;
            require(resource != RLIMIT_NOFILE || hard <= MOST_DESCRIPTORS, EPERM)?;
            *limit = [soft, hard];
        }
        old.map_or(Ok(()), |at| memory.write(at, &words(&before))).map(|()| 0)
    }

    pub(super) fn prctl(&mut self, option: c_int, argument: u64) -> Result {
        let memory = self.memory();
        match option {
            PR_SET_NAME => {
                let mut name = [0; 16];
                require(memory.read_some(argument, &mut name[..15]) > 0, EFAULT)?;
                let end = name.iter().position(|byte| *byte == 0).unwrap_or(15);
                name[end..].fill(0);
                self.thread().name = name;
                Ok(0)
            }
            PR_GET_NAME => memory.write(argument, &self.thread().name).map(|()| 0),
            PR_SET_PDEATHSIG => {
                require(argument <= 64, EINVAL)?;
                self.process().orphan_signal = argument as c_int;
                Ok(0)
            }
            PR_GET_DUMPABLE => Ok(1),
            PR_SET_DUMPABLE | PR_SET_THP_DISABLE | PR_SET_TIMERSLACK | PR_SET_VMA => Ok(0),
            // Programs take this for a kernel that lacks the option.
            _ => Err(EINVAL),
        }
    }

    pub(super) fn sched_getaffinity(&mut self, id: Id, size: u32, at: u64) -> Result {
        require(size > 0 && size.is_multiple_of(8), EINVAL)?;
        require(id == 0 || self.threads.contains_key(&id), ESRCH)?;
        self.memory().write(at, &words(&[(1 << self.processors()) - 1])).map(|()| 8)
    }

    /// Writes the same number to several places.
    pub(super) fn fill(&mut self, places: &[u64], value: u32) -> Result {
        places
            .iter()
            .try_for_each(|at| self.memory().write_if_asked(*at, &value.to_le_bytes()))
            .map(|()| 0)
    }
}

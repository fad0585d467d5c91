//! `alarm`, interval timers, POSIX timers and `timerfd`.

use super::has;
use super::time::{Unit, absolute, is_wall};
use crate::abi::*;
use crate::kernel::clock::{Deadline, SECOND};
use crate::kernel::descriptor::Object;
use crate::kernel::signals::Signal;
use crate::kernel::timers::{Base, Timer, TimerKey};
use crate::kernel::{Kernel, Result, require};
use std::mem::offset_of;

const MAX_TIMERS: i32 = 1_024;
/// The bytes of a `sigevent` up to the first word of its union.
const EVENT_HEAD: usize = offset_of!(sigevent, sigev_notify_thread_id) + 8;

/// The times of a timer, in nanoseconds. 0 means never.
#[derive(Clone, Copy, Default)]
struct Setting {
    interval: u64,
    /// When it expires next.
    first: u64,
}

impl Kernel {
    fn setting(&self, key: TimerKey) -> Setting {
        match self.timers.get(&key).filter(|timer| timer.deadline != Deadline::Never) {
            Some(timer) => Setting {
                interval: timer.interval,
                first: self.clock_of(timer.base).until(timer.deadline).max(1_000),
            },
            None => Setting::default(),
        }
    }

    fn read_setting(&self, at: Address, unit: Unit) -> Result<Setting> {
        let bytes = self.memory().read_struct::<itimerspec>(at)?;
        let (interval, first) = bytes.split_at(offset_of!(itimerspec, it_value));
        Ok(Setting { interval: unit.decode(interval)?, first: unit.decode(first)? })
    }

    fn write_setting(&self, at: Address, setting: Setting, unit: Unit) -> Result {
        self.memory()
            .write(at, [unit.bytes(setting.interval), unit.bytes(setting.first)].as_flattened())
            .map(|()| 0)
    }

    /// Returns the earlier setting.
    fn set_timer(
        &mut self,
        key: TimerKey,
        Setting { interval, first }: Setting,
        is_absolute: bool,
    ) -> Setting {
        let before = self.setting(key);
        let clock = self.clock_of(self.timers[&key].base);
        self.timers.entry(key).and_modify(|timer| {
            (timer.interval, timer.expirations) = (interval, 0);
            timer.deadline = match first {
                0 => Deadline::Never,
                _ if is_absolute => absolute(timer.base == Base::Wall, first),
                _ => clock.after(Some(first)),
            };
        });
        before
    }

    fn settime(&mut self, key: TimerKey, flags: c_int, new: Setting, old: Address) -> Result {
        let before = self.set_timer(key, new, has(flags, TIMER_ABSTIME));
        if old.is_null() { Ok(0) } else { self.write_setting(old, before, Unit::Nano) }
    }

    fn set_interval_timer(&mut self, which: c_int, setting: Setting) -> Setting {
        let (base, number) = match which {
            ITIMER_REAL => (Base::Monotonic, SIGALRM),
            ITIMER_VIRTUAL => (Base::Process(self.pid()), SIGVTALRM),
            _ => (Base::Process(self.pid()), SIGPROF),
        };
        let signal = Signal { number, code: SI_KERNEL, source: 0, value: 0 };
        let key = TimerKey::Interval(self.pid(), which);
        self.timers.entry(key).or_insert(Timer::new(base, Some((signal, None))));
        self.set_timer(key, setting, false)
    }

    pub(super) fn alarm(&mut self, seconds: u32) -> Result {
        let left = self
            .set_interval_timer(
                ITIMER_REAL,
                Setting { interval: 0, first: u64::from(seconds) * SECOND },
            )
            .first;
        Ok(((left + SECOND / 2) / SECOND).max((left > 0).into()) as i64)
    }

    /// Without `new`, this is `getitimer`.
    pub(super) fn setitimer(&mut self, which: c_int, new: Option<Address>, old: Address) -> Result {
        let read = |at: Address| {
            if at.is_null() { Ok(Setting::default()) } else { self.read_setting(at, Unit::Micro) }
        };
        let new = new.map(read).transpose()?;
        require((ITIMER_REAL..=ITIMER_PROF).contains(&which), EINVAL)?;
        let before = match new {
            Some(new) => self.set_interval_timer(which, new),
            None => self.setting(TimerKey::Interval(self.pid(), which)),
        };
        if old.is_null() && new.is_some() {
            Ok(0)
        } else {
            self.write_setting(old, before, Unit::Micro)
        }
    }

    pub(super) fn timer_create(&mut self, clock: c_int, event: Address, id_at: Address) -> Result {
        let pid = self.pid();
        let is_free = |id: &i32| !self.timers.contains_key(&TimerKey::Posix(pid, *id));
        let id = (0..MAX_TIMERS).find(is_free).ok_or(EAGAIN)?;

        let event = match event {
            Address::NULL => encode!(sigevent { sigev_value: id, sigev_signo: SIGALRM }).to_vec(),
            _ => self.memory().read(event, EVENT_HEAD)?,
        };
        let Address(value) = field!(event, sigevent.sigev_value.sival_ptr);
        let number = field!(event, sigevent.sigev_signo);
        let thread = field!(event, sigevent.sigev_notify_thread_id);
        let signal = Signal { number, code: SI_TIMER, source: id, value };
        let signal = match field!(event, sigevent.sigev_notify) {
            SIGEV_NONE => None,
            _ if !(1..=64).contains(&signal.number) => return Err(EINVAL),
            SIGEV_SIGNAL | SIGEV_THREAD => Some((signal, None)),
            SIGEV_THREAD_ID if self.threads_of(pid).any(|id| id == thread) => {
                Some((signal, Some(thread)))
            }
            _ => return Err(EINVAL),
        };

        let timer = Timer::new(self.base_of(clock)?, signal);
        self.memory().write(id_at, &id.to_le_bytes())?;
        self.timers.insert(TimerKey::Posix(pid, id), timer);
        Ok(0)
    }

    pub(super) fn posix_timer(&self, id: i32) -> Result<TimerKey> {
        Some(TimerKey::Posix(self.pid(), id))
            .filter(|key| self.timers.contains_key(key))
            .ok_or(EINVAL)
    }

    pub(super) fn timer_settime(
        &mut self,
        id: i32,
        flags: c_int,
        new: Address,
        old: Address,
    ) -> Result {
        require(!new.is_null(), EINVAL)?;
        let new = self.read_setting(new, Unit::Nano)?;
        self.settime(self.posix_timer(id)?, flags, new, old)
    }

    pub(super) fn timer_gettime(&mut self, id: i32, at: Address) -> Result {
        self.write_setting(at, self.setting(self.posix_timer(id)?), Unit::Nano)
    }

    pub(super) fn timer_delete(&mut self, id: i32) -> Result {
        self.timers.remove(&self.posix_timer(id)?);
        Ok(0)
    }

    pub(super) fn timerfd_create(&mut self, clock: c_int, flags: c_int) -> Result<Fd> {
        require(flags & !(TFD_CLOEXEC | TFD_NONBLOCK) == 0, EINVAL)?;
        require(is_wall(clock).is_ok(), EINVAL)?;
        let timer = Timer::new(self.base_of(clock)?, None);
        let fd = self.open(Object::Timer, O_RDWR | flags)?;
        self.timers.insert(self.timer_of(fd)?, timer);
        Ok(fd)
    }

    fn timer_of(&self, fd: Fd) -> Result<TimerKey> {
        let open_file = self.open_file(fd)?;
        matches!(open_file.object, Object::Timer)
            .then(|| TimerKey::Descriptor(open_file.id))
            .ok_or(EINVAL)
    }

    pub(super) fn timerfd_settime(
        &mut self,
        fd: Fd,
        flags: c_int,
        new: Address,
        old: Address,
    ) -> Result {
        let new = self.read_setting(new, Unit::Nano)?;
        require(!has(flags, !(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)), EINVAL)?;
        self.settime(self.timer_of(fd)?, flags, new, old)
    }

    pub(super) fn timerfd_gettime(&mut self, fd: Fd, at: Address) -> Result {
        self.write_setting(at, self.setting(self.timer_of(fd)?), Unit::Nano)
    }
}

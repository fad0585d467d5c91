//! `alarm`, interval timers, POSIX timers and `timerfd`.

use super::has;
use super::time::{Unit, absolute, is_wall};
use crate::kernel::clock::{Deadline, SECOND};
use crate::kernel::descriptor::Object;
use crate::kernel::signals::Signal;
use crate::kernel::timers::{Timer, TimerKey};
use crate::kernel::{Kernel, Result, require};
use crate::real::words;
use libc::*;

const MOST_TIMERS: i32 = 1_024;

/// The interval of a timer, and the time until it expires. 0 means never.
type Setting = [u64; 2];

impl Kernel {
    fn setting(&self, key: TimerKey) -> Setting {
        match self.timers.get(&key).filter(|timer| timer.deadline != Deadline::Never) {
            Some(timer) => [timer.interval, self.clock.until(timer.deadline).max(1_000)],
            None => [0; 2],
        }
    }

    fn read_setting(&self, at: u64, unit: Unit) -> Result<Setting> {
        let [a, b, c, d] = self.memory().words(at)?;
        Ok([unit.read([a, b])?, unit.read([c, d])?])
    }

    fn write_setting(&self, at: u64, setting: Setting, unit: Unit) -> Result {
        self.memory()
            .write(at, &words(setting.map(|time| unit.fields(time)).as_flattened()))
            .map(|()| 0)
    }

    /// Returns the earlier setting.
    fn set_timer(
        &mut self,
        key: TimerKey,
        [interval, first]: Setting,
        is_absolute: bool,
    ) -> Setting {
        let (before, clock) = (self.setting(key), self.clock);
        self.timers.entry(key).and_modify(|timer| {
            (timer.interval, timer.expirations) = (interval, 0);
            timer.deadline = match first {
                0 => Deadline::Never,
                _ if is_absolute => absolute(timer.is_wall, first),
                _ => clock.after(Some(first)),
            };
        });
        before
    }

    fn settime(&mut self, key: TimerKey, flags: u64, new: Setting, old: u64) -> Result {
        let before = self.set_timer(key, new, has(flags, TIMER_ABSTIME));
        if old == 0 { Ok(0) } else { self.write_setting(old, before, Unit::Nano) }
    }

    fn set_alarm(&mut self, setting: Setting) -> Setting {
        let signal = Signal { number: SIGALRM, code: SI_KERNEL, source: 0, value: 0 };
        let key = TimerKey::Alarm(self.pid());
        self.timers.entry(key).or_insert(Timer::new(false, Some((signal, None))));
        self.set_timer(key, setting, false)
    }

    pub(super) fn alarm(&mut self, seconds: u32) -> Result {
        let [_, left] = self.set_alarm([0, u64::from(seconds) * SECOND]);
        Ok(((left + SECOND / 2) / SECOND).max((left > 0).into()) as i64)
    }

    /// Without `new`, this is `getitimer`.
    pub(super) fn setitimer(&mut self, which: c_int, new: Option<u64>, old: u64) -> Result {
        let read = |at| if at == 0 { Ok([0; 2]) } else { self.read_setting(at, Unit::Micro) };
        let new = new.map(read).transpose()?;
        let before = match (which, new) {
            (ITIMER_REAL, Some(new)) => self.set_alarm(new),
            (ITIMER_REAL, None) => self.setting(TimerKey::Alarm(self.pid())),
            (ITIMER_VIRTUAL | ITIMER_PROF, None | Some([_, 0])) => [0; 2],
            (ITIMER_VIRTUAL | ITIMER_PROF, _) => {
                return Err(self.not_simulated("setitimer(ITIMER_PROF)"));
            }
            _ => return Err(EINVAL),
        };
        if old == 0 && new.is_some() { Ok(0) } else { self.write_setting(old, before, Unit::Micro) }
    }

    pub(super) fn timer_create(&mut self, clock: c_int, event: u64, id_at: u64) -> Result {
        if matches!(clock, ..0 | CLOCK_PROCESS_CPUTIME_ID | CLOCK_THREAD_CPUTIME_ID) {
            return Err(self.not_simulated("timer_create(CLOCK_PROCESS_CPUTIME_ID)"));
        }
        let pid = self.pid();
        let is_free = |id: &i32| !self.timers.contains_key(&TimerKey::Posix(pid, *id));
        let id = (0..MOST_TIMERS).find(is_free).ok_or(EAGAIN)?;
        let [value, way, thread] = match event {
            0 => [id as u64, SIGALRM as u64, 0],
            _ => self.memory().words(event)?,
        };
        let signal = Signal { number: way as c_int, code: SI_TIMER, source: id, value };
        let signal = match (way >> 32) as c_int {
            SIGEV_NONE => None,
            _ if !(1..=64).contains(&signal.number) => return Err(EINVAL),
            SIGEV_SIGNAL | SIGEV_THREAD => Some((signal, None)),
            SIGEV_THREAD_ID if self.threads_of(pid).any(|id| id == thread as i32) => {
                Some((signal, Some(thread as i32)))
            }
            _ => return Err(EINVAL),
        };
        let timer = Timer::new(is_wall(clock)?, signal);
        self.memory().write(id_at, &id.to_le_bytes())?;
        self.timers.insert(TimerKey::Posix(pid, id), timer);
        Ok(0)
    }

    pub(super) fn posix_timer(&self, id: i32) -> Result<TimerKey> {
        Some(TimerKey::Posix(self.pid(), id))
            .filter(|key| self.timers.contains_key(key))
            .ok_or(EINVAL)
    }

    pub(super) fn timer_settime(&mut self, id: i32, flags: u64, new: u64, old: u64) -> Result {
        require(new != 0, EINVAL)?;
        let new = self.read_setting(new, Unit::Nano)?;
        self.settime(self.posix_timer(id)?, flags, new, old)
    }

    pub(super) fn timer_gettime(&mut self, id: i32, at: u64) -> Result {
        self.write_setting(at, self.setting(self.posix_timer(id)?), Unit::Nano)
    }

    pub(super) fn timer_delete(&mut self, id: i32) -> Result {
        self.timers.remove(&self.posix_timer(id)?);
        Ok(0)
    }

    pub(super) fn timerfd_create(&mut self, clock: c_int, flags: c_int) -> Result {
        require(flags & !(TFD_CLOEXEC | TFD_NONBLOCK) == 0, EINVAL)?;
        let timer = Timer::new(is_wall(clock).or(Err(EINVAL))?, None);
        let fd = self.open(Object::Timer, O_RDWR | flags)?;
        self.timers.insert(self.timer_of(fd as u64)?, timer);
        Ok(fd)
    }

    fn timer_of(&self, fd: u64) -> Result<TimerKey> {
        let description = self.description(fd)?;
        matches!(description.object, Object::Timer)
            .then(|| TimerKey::Descriptor(description.id))
            .ok_or(EINVAL)
    }

    pub(super) fn timerfd_settime(&mut self, fd: u64, flags: u64, new: u64, old: u64) -> Result {
        let new = self.read_setting(new, Unit::Nano)?;
        require(!has(flags, !(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)), EINVAL)?;
        self.settime(self.timer_of(fd)?, flags, new, old)
    }

    pub(super) fn timerfd_gettime(&mut self, fd: u64, at: u64) -> Result {
        self.write_setting(at, self.setting(self.timer_of(fd)?), Unit::Nano)
    }
}

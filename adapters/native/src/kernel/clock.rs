//! The clocks of a machine. During a turn, they run a little ahead of those of the world.

use crate::{Clocks, UPTIME};

pub const SECOND: u64 = 1_000_000_000;
/// Longer times mean "never", so that sums cannot overflow.
pub const FOR_EVER: u64 = 1 << 62;

#[derive(Clone, Copy, Debug, Default)]
pub struct Clock {
    /// The monotonic time, in nanoseconds.
    pub now: u64,
    pub wall_offset: i64,
    /// A time of the world, and the monotonic time then. None: [`UPTIME`] at the time 0.
    pub origin: Option<(u64, u64)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deadline {
    Never,
    Monotonic(u64),
    /// It moves if the wall clock jumps.
    Wall(u64),
}

impl Clock {
    /// Catches up with the world, and returns the monotonic time of the world.
    pub fn follow(&mut self, Clocks { now, wall }: Clocks) -> u64 {
        let (start, uptime) = self.origin.unwrap_or((0, UPTIME));
        let world = uptime + now.min(FOR_EVER).saturating_sub(start);
        self.now = self.now.max(world);
        self.wall_offset = wall.min(FOR_EVER) as i64 - world as i64;
        world
    }

    /// A monotonic time on the clock of the world.
    pub fn in_world(&self, time: u64) -> Option<u64> {
        let (start, uptime) = self.origin.unwrap_or((0, UPTIME));
        (time < FOR_EVER).then(|| start + time.saturating_sub(uptime))
    }

    pub fn wall(&self) -> u64 {
        self.now.saturating_add_signed(self.wall_offset)
    }

    /// None: without a timeout.
    pub fn after(&self, span: Option<u64>) -> Deadline {
        span.map_or(Deadline::Never, |span| Deadline::Monotonic(self.now + span.min(FOR_EVER)))
    }

    /// A deadline on the monotonic clock.
    pub fn due(&self, deadline: Deadline) -> u64 {
        match deadline {
            Deadline::Never => u64::MAX,
            Deadline::Wall(time) if time < FOR_EVER => {
                time.saturating_add_signed(-self.wall_offset)
            }
            Deadline::Monotonic(time) | Deadline::Wall(time) => time,
        }
    }

    pub fn until(&self, deadline: Deadline) -> u64 {
        self.due(deadline).saturating_sub(self.now)
    }
}

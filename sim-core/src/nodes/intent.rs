//! What a node has requested in the step that an observer sees, before the world has carried it out.

use super::Nodes;
use crate::context::{Context, Effect};
use crate::disk::Disk;
use crate::observe::{Cause, Machine, Step};
use crate::process::Process;
use crate::random::Rng;
use crate::time::Time;

#[doc(hidden)]
impl<P: Process> Nodes<P> {
    /// The effects of this step that wait for a sync.
    #[inline]
    pub fn held_back(&self, step: &Step<'_, P>) -> &[Effect<P>] {
        let extras = self.list[step.machine as usize].extras.as_ref();
        match extras.filter(|_| !matches!(step.cause, Cause::Synced)) {
            Some(extras) if !extras.barriers.is_empty() => &extras.held[extras.newly_held..],
            _ => &[],
        }
    }

    /// Whether a timer runs after this step.
    pub fn has_timer(&self, step: &Step<'_, P>, wanted: P::Timer) -> bool {
        for effect in step.effects.iter().rev() {
            match effect {
                Effect::SetTimer { timer, .. } if *timer == wanted => return true,
                Effect::CancelTimer { timer } if *timer == wanted => return false,
                _ => {}
            }
        }
        let mut timers = self.list[step.machine as usize].timers.iter();
        timers
            .any(|alarm| alarm.timer == wanted && (alarm.deadline != Time::NEVER || alarm.expired))
    }

    /// The number of records of a machine, synced or not.
    pub fn count_records(&self, machine: Machine) -> usize {
        self.list[machine as usize].extras.as_ref().map_or(0, |extras| extras.disk.count())
    }

    /// The process that would start after this step, from a disk that has kept every write. The run does not change.
    pub fn restarted(&self, step: &Step<'_, P>) -> P {
        let extras = self.list[step.machine as usize].extras.as_ref();
        let mut disk = extras.map_or_else(Disk::default, |extras| extras.disk.clone());
        for effect in step.effects {
            match effect {
                Effect::Append { file, record } => disk.append(*file, record.clone()),
                Effect::Rewrite { file, records } => disk.rewrite(*file, records.clone()),
                _ => {}
            }
        }
        let rng = Rng::named(step.number, step.at.0);
        self.boot_from(step.machine, &disk.into_all(), step.at, rng)
    }

    /// The process that a machine would have if it restarted now, perhaps with an empty disk.
    pub(crate) fn boot_copy(&self, machine: u32, is_wiped: bool, at: Time) -> P {
        let extras = self.list[machine as usize].extras.as_ref().filter(|_| !is_wiped);
        let records = extras.map_or(Vec::new(), |extras| extras.disk.read());
        self.boot_from(machine, &records, at, Rng::named(machine.into(), at.0))
    }

    /// Starts a process outside of the world, so that its effects are dropped.
    fn boot_from(&self, machine: u32, records: &[P::Record], at: Time, rng: Rng) -> P {
        let mut ctx = Context::new(self.len() as u32);
        (ctx.id, ctx.rng) = (self.identity(machine), rng);
        ctx.now = self.clock(machine, at);
        ctx.wall = self.wall_clock(machine, at);
        P::boot(&self.config, records, &mut ctx)
    }
}

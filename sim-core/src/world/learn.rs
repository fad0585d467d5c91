//! Records the moments of a run, at which the faults of later runs can aim.

use super::World;
use crate::context::Effect;
use crate::environment::Environment;
use crate::injection::{Pattern, SENDS_UNSYNCED, STORES};
use crate::moments::{MomentKind, Seen, SeenMoment};
use crate::observe::{Cause, Machine};
use crate::process::Process;
use crate::sorted::{VecMap, VecSet};
use crate::time::Time;
use crate::{Fact, trace};

#[derive(Clone, Debug, Default)]
pub(crate) struct Learner {
    /// The name of an event has two parts, so that a step need not join them.
    times: VecMap<(MomentKind, &'static str, &'static str), Vec<Time>>,
    pub rare_choices: VecSet<&'static str>,
}

impl Learner {
    #[inline(never)]
    pub(crate) fn see(
        &mut self,
        kind: MomentKind,
        verb: &'static str,
        name: &'static str,
        at: Time,
    ) {
        self.times.entry((kind, verb, name)).or_default().push(at);
    }
}

impl Environment {
    /// The moments of the run. Empty without [`World::learn_moments`].
    #[doc(hidden)]
    pub fn seen(&self) -> Seen {
        let mut seen = Seen::default();
        let Some(learner) = &self.learner else { return seen };
        for (&(kind, verb, name), times) in &learner.times {
            seen.moments.push(SeenMoment {
                kind,
                event: [verb, name].concat(),
                times: times.clone(),
            });
        }
        seen.rare_choices.extend(learner.rare_choices.iter().map(|name| (*name).to_owned()));
        seen
    }
}

impl<P: Process> World<P> {
    /// Starts to record the moments of the run. Call it before [`World::start`].
    #[doc(hidden)]
    pub fn learn_moments(&mut self) {
        self.env.learner = Some(Box::default());
    }

    /// Records the moments of a step.
    #[cold]
    #[inline(never)]
    pub(super) fn learn(&mut self, machine: Machine, cause: &Cause<'_, P>, effects: &[Effect<P>]) {
        let is_unsynced = self.sends_unsynced(machine, cause, effects);
        let now = self.env.now;
        let Some(learner) = &mut self.env.learner else { return };
        let mut see = |kind, verb, name| learner.see(kind, verb, name, now);

        match cause {
            Cause::Message { message, .. } => {
                see(MomentKind::Receives, "receives ", trace::kind::<P>(message))
            }
            Cause::Boot => see(MomentKind::Boots, "boots", ""),
            _ => {}
        }
        for effect in effects {
            match effect {
                Effect::Send { message, .. } => {
                    see(MomentKind::Sends, "sends ", trace::kind::<P>(message))
                }
                Effect::Claim(claim) => see(MomentKind::Fact, Fact::EVENTS[claim.fact.event()], ""),
                _ => {}
            }
        }

        for (pattern, event) in [(Pattern::Stores, STORES), (Pattern::Syncs, "syncs")] {
            if pattern.count(cause, effects) > 0 {
                see(MomentKind::Stores, event, "");
            }
        }
        if is_unsynced {
            see(MomentKind::SendsUnsynced, SENDS_UNSYNCED, "");
        }
    }

    /// Whether a message or a response leaves a node whose disk lacks some of its writes, also those of this step.
    #[inline(never)]
    pub(super) fn sends_unsynced(
        &self,
        machine: Machine,
        cause: &Cause<'_, P>,
        effects: &[Effect<P>],
    ) -> bool {
        // What has waited for a sync does not depend on the writes that came later.
        if matches!(cause, Cause::Synced) {
            return false;
        }

        let extras = self.nodes.list[machine as usize].extras.as_ref();
        let mut has_unsynced = extras.is_some_and(|it| it.disk.written() > it.disk.acknowledged());
        let mut sends = false;
        for effect in effects {
            sends |= matches!(effect, Effect::Send { .. } | Effect::Reply { .. });
            has_unsynced |= matches!(effect, Effect::Append { .. } | Effect::Rewrite { .. });
        }
        sends && has_unsynced
    }
}

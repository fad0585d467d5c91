//! Learns the types of a program's messages from a short run, and [aims](crate::nemesis::aimed) faults at them.

use super::{Case, Extras, Runner};
use crate::nemesis::{
    aimed::{self, Pattern},
    bursts, spare,
};
use crate::plan::first_random;
use sim_core::trace::TraceEffect;
use sim_core::{Span, Time};
use std::collections::BTreeSet;

/// The run without faults lasts a quarter of the duration, but at least this long.
const LEAST: Span = Span::secs(3);

impl Runner<'_> {
    /// Replaces the random faults of some seeds.
    pub(super) fn aim(&self, case: &mut Case<'_>) {
        let (scenario, seed) = (case.scenario.as_ref(), case.seed);
        let is_wanted = aimed::is_wanted(scenario, self.entry) && !self.is_real_time();
        let Some(nemesis) = scenario.nemesis.as_ref().filter(|_| is_wanted) else { return };
        let (cluster, first) = (self.cluster(case), first_random(scenario));
        let kinds = aimed::kinds(nemesis, &cluster);
        let mut faults = match aimed::pattern(seed, &kinds) {
            Some(Pattern::Aimed) if !self.message_types().is_empty() => {
                aimed::draw(&kinds, self.message_types(), scenario.duration, seed, first)
            }
            Some(Pattern::Bursts) => bursts::draw(&kinds, &cluster, seed, first),
            _ => return,
        };
        spare::apply(&mut faults, &scenario.keys.spared, &cluster, seed);
        // Kinds such as a slow disk cannot aim, and keep their times.
        case.plan
            .strikes
            .retain(|one| one.id.fault < first || !aimed::KINDS.contains(&one.fault.kind()));
        for other in case.plan.strikes.iter_mut().filter(|one| one.id.fault >= first) {
            other.id.fault += faults.last().map_or(0, |last| last.id.fault + 1 - first);
        }
        case.plan.strikes.append(&mut faults);
    }

    fn message_types(&self) -> &[String] {
        self.message_types.get_or_init(|| {
            let mut case = self.drawn(0);
            case.plan.strikes.clear();
            let end = Time::ZERO + LEAST.max(Span(case.plan.heal.0 / 4));
            let output = self
                .entry
                .run_while(&case.job(Extras { trace: true, ..Extras::default() }), &|at| at < end);
            let mut types = BTreeSet::new();
            for step in output.trace.iter().flat_map(|trace| &trace.steps) {
                for effect in &step.effects {
                    if let TraceEffect::Send { to: Some(to), kind, .. } = effect
                        && to.0 < case.nodes
                        && Some(*to) != step.node
                    {
                        types.insert((*kind).to_owned());
                    }
                }
            }
            Vec::from_iter(types)
        })
    }
}

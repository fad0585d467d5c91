//! The patterns of a seed. Some aim at the types of a program's messages, which a short run shows.

use super::{Case, Extras, Runner, TraceDetail};
use scenarios::plan;
use sim_core::fault::Plan;
use sim_core::trace::TraceEffect;
use sim_core::{Span, Time};
use std::collections::BTreeSet;

/// The run without faults lasts a quarter of the duration, but at least this long.
const MIN: Span = Span::secs(3);

impl Runner<'_> {
    /// The name and the description of each pattern that a swarm has drawn. There are none if the faults of this case
    /// are not those of its seed.
    #[doc(hidden)]
    pub fn patterns(&self, case: &Case<'_>) -> Vec<(&'static str, &'static str)> {
        let (plan, patterns) = self.aimed(case);
        let mut own_case = Case { plan, ..case.clone() };
        self.replace_leader(&mut own_case);
        self.avoid_fatal_crashes(&mut own_case);
        let plan = own_case.plan;

        // A slow start has changed the times.
        let [drawn, own] = [&plan, &case.plan].map(|plan| {
            plan.faults.iter().map(|planned| (&planned.fault, &planned.on, planned.lasts))
        });
        let has_choice = patterns.len() > 1
            || case.scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.swarm);
        if has_choice && drawn.eq(own) { patterns } else { Vec::new() }
    }

    /// Replaces the random faults of some seeds.
    pub(super) fn aim(&self, case: &mut Case<'_>) {
        if self.can_aim() {
            case.plan = self.aimed(case).0;
        }
    }

    fn can_aim(&self) -> bool {
        self.protocol.info().adapter.has_unknown_messages() && !self.is_real_time()
    }

    fn aimed(&self, case: &Case<'_>) -> (Plan, Vec<(&'static str, &'static str)>) {
        let types: &dyn Fn() -> Vec<String> = &|| self.message_types().to_vec();
        plan::with_patterns(
            &case.scenario,
            self.cluster(case),
            &case.options,
            case.seed,
            self.can_aim().then_some(types),
        )
    }

    /// The types of the messages that nodes send to each other in a short run without faults.
    fn message_types(&self) -> &[String] {
        self.message_types.get_or_init(|| {
            let mut case = self.sample_case(0);
            case.plan.faults.clear();
            let end = Time::ZERO + MIN.max(Span(case.plan.heal.0 / 4));
            let output =
                self.protocol.run(&case.job(Extras::traced(TraceDetail::Steps)), &|now| now >= end);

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

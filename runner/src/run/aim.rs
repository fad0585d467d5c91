//! Draws the faults of a seed. Those that aim need a probe: a run that shows the moments of the system.

use super::{Case, Extras, Runner};
use harness::{Confirm, Monitor, RunMode};
use scenarios::nemesis::{Moments, Probe};
use scenarios::plan::{self, Drawn};
use sim_core::NodeId;
use sim_core::outcome::Outcome;
use sim_core::words::join;

/// The number of probes of a model whose seeds draw their settings. One setting may lack whole mechanisms.
const PROBES_OF_SWARM: u64 = 2;

/// Lets the nemesis run the system. The monitor can cancel these runs.
struct Prober<'a> {
    runner: &'a Runner<'a>,
    monitor: &'a dyn Monitor,
}

impl Probe for Prober<'_> {
    fn moments(&self) -> &Moments {
        self.runner.moments.get_or_init(|| self.runner.learn_moments(self.monitor))
    }

    fn programs(&self) -> &[(NodeId, String)] {
        &self.runner.start(self.monitor).programs
    }
}

impl Runner<'_> {
    /// The name and the description of each pattern that a swarm has drawn. There are none if the faults of this case
    /// are not those of its seed.
    #[doc(hidden)]
    pub fn patterns(&self, case: &Case<'_>) -> Vec<(&'static str, &'static str)> {
        let is_of_case = |drawn: &Drawn| {
            let mut own_case = Case { plan: drawn.plan.clone(), ..case.clone() };
            self.replace_leader(&mut own_case);
            self.avoid_fatal_crashes(&mut own_case);

            // A slow start has changed the times.
            let [drawn, own] = [&own_case.plan, &case.plan].map(|plan| {
                plan.faults.iter().map(|planned| (&planned.fault, &planned.on, planned.lasts))
            });
            drawn.eq(own)
        };

        // A dry run of real servers has the faults without a probe, and must not start them.
        let unaimed = self.waits_for_start().then(|| self.draw(case, None)).filter(is_of_case);
        let drawn = unaimed.or_else(|| Some(self.draw(case, Some(&()))).filter(is_of_case));

        let patterns = drawn.map(|drawn| drawn.patterns).unwrap_or_default();
        let is_swarm = case.scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.swarm);
        if is_swarm || patterns.len() > 1 { patterns } else { Vec::new() }
    }

    /// Draws the faults of a case. With a monitor, the system may run for this, unless it runs in real time.
    pub(super) fn draw(&self, case: &Case<'_>, monitor: Option<&dyn Monitor>) -> Drawn {
        let prober = monitor
            .filter(|_| !self.is_real_time())
            .map(|monitor| Prober { runner: self, monitor });
        let probe = prober.as_ref().map(|prober| prober as &dyn Probe);
        plan::with_patterns(&case.scenario, self.cluster(case), &case.options, case.seed, probe)
    }

    /// What the probe has shown instead of a written event. None if the probe or the protocol has the event.
    pub(crate) fn seen_instead_of(&self, event: &String) -> Option<String> {
        let info = self.protocol.info();
        if !info.has_marks() || info.events.contains(event) {
            return None;
        }

        let prober = Prober { runner: self, monitor: &() };
        let seen = prober.moments().like(event);
        if seen.contains(&event.as_str()) {
            return None;
        }
        if seen.is_empty() {
            return Some("the probe has shown none of its kind".to_owned());
        }
        let others = Vec::from_iter(seen.iter().map(|seen| format!("`{seen}`")));
        Some(format!("the probe has shown only {}", join(&others)))
    }

    /// A note for each event that a written fault waits for although the probe has not shown it.
    pub(crate) fn unseen_events(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for event in self.scenario.faults.iter().filter_map(|line| Some(&line.on.as_ref()?.event)) {
            if let Some(why) = self.seen_instead_of(event) {
                notes.push(format!("check the event `{event}`, because {why}"));
            }
        }
        notes
    }

    /// Runs the probes. They have the planted bugs, as they would have real ones.
    fn learn_moments(&self, monitor: &dyn Monitor) -> Moments {
        let start =
            if self.waits_for_start() { self.start(monitor).time } else { Default::default() };
        let has_variety = !self.scenario.swarm.draws.is_empty() && self.external.is_none();

        let mut moments = Moments::default();
        for seed in 0..if has_variety { PROBES_OF_SWARM } else { 1 } {
            let mut case = self.case_with_nodes(seed);
            case.plan = plan::of_probe(&case.scenario, self.cluster(&case), &case.options);
            case.mode = RunMode::Brief;
            self.move_behind_start(&mut case, start);

            let extras = Extras { moments: true, confirm: Confirm::Nothing, ..Extras::attempt() };
            let outcome = self.protocol.run(&case.job(extras), monitor).outcome;
            moments.learn(outcome.faults.seen, start, case.scenario.duration);
        }
        moments
    }
}

/// Adds the pairs of a moment and a fault that a run has tried.
pub(super) fn add_pairs(case: &Case<'_>, outcome: &mut Outcome) {
    // A run that has ended early does not know which of its faults were still to come.
    let is_whole = outcome.duration.0 >= case.plan.heal.0;
    let mut aims = case.aims.clone();
    aims.retain(&|id| is_whole && case.plan.faults.iter().any(|planned| planned.id == id));
    outcome.faults.pairs = aims.tried(&outcome.faults.no_effect);

    let named = case.scenario.nemesis.as_ref().map_or(&[][..], |nemesis| &nemesis.moments);
    for planned in case.plan.faults.iter().filter(|_| is_whole) {
        let has_occurred = || outcome.faults.no_effect.iter().all(|it| it.id != planned.id);
        if let Some(on) =
            planned.on.as_ref().filter(|on| named.contains(&on.event) && has_occurred())
        {
            outcome.faults.pairs.met_events.insert(on.event.clone());
        }
    }
}

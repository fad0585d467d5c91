//! Whether a cluster reaches its goals in a run that continues an exact order of events. This run has no faults, and
//! no limit on timeouts and retries.

use super::ALL_END;
use super::findings::Findings;
use super::simulation::{RunRules, Simulation};
use checkers::properties::{CATCH_UP, LEADERS_AGREE, LIVE_AGAIN};
use sim_core::drive::order::Order;
use sim_core::drive::timed::Stopped;
use sim_core::fault::FaultKind;
use sim_core::outcome::Verdict;
use sim_core::{NodeId, Span, Time};

/// The time between two looks at the goals, and between two requests of a client.
const ROUND: Span = Span::millis(25);
/// The maximum number of events.
const MAX_EVENTS: u64 = 50_000;

#[derive(Default)]
pub(super) struct Goals {
    /// Each property, with a sentence about what is still open.
    all: Vec<(&'static str, Option<String>)>,
    at_limit: bool,
    /// The time until none was open.
    pub took: Span,
}

impl Goals {
    /// Runs until no goal is open, at most for the recovery time.
    pub(crate) fn pursue(
        sim: &mut dyn Simulation,
        rules: &RunRules,
        order: &Order,
        recovery_time: Span,
    ) -> Goals {
        let start = sim.environment().now();
        let mut goals = Goals::default();

        // Runs until this time after the start. Returns whether the limit of events was reached first.
        let run_for = |sim: &mut dyn Simulation, time: Span| {
            let events_left = MAX_EVENTS.saturating_sub(sim.environment().steps());
            sim.advance(start + time, events_left) == Stopped::AtLimit
        };

        for round in 0.. {
            // Repeat the clients' requests, and list the goals. If there are requests, their answers are a goal too.
            let waiting = sim.ask_again(order, Some(round));
            goals.all = open(sim, rules, start);
            if !order.requests.is_empty() {
                let unanswered =
                    waiting.map(|client| format!("{}#1 got no answer", NodeId::client(client)));
                goals.all.push((LIVE_AGAIN.name, unanswered));
            }

            // Run for another round, unless all goals are reached or a limit is.
            let are_reached = goals.all.iter().all(|(_, open)| open.is_none());
            if are_reached || goals.at_limit || goals.took >= recovery_time {
                break;
            }
            goals.took += ROUND;
            goals.at_limit = run_for(sim, goals.took);
        }

        // Give `leaders-agree` its full time, because this invariant waits for the end of an election itself.
        if rules.safety.contains(&LEADERS_AGREE.name) {
            goals.at_limit |= run_for(sim, goals.took.max(rules.time_after_recovery));
            sim.ask_again(order, None);
        }
        goals
    }
}

/// Each goal that applies, with a sentence about it if it is still open.
fn open(
    sim: &dyn Simulation,
    rules: &RunRules,
    start: Time,
) -> Vec<(&'static str, Option<String>)> {
    let observers = sim.observers();
    let live = sim.live(false);
    let unfinished = sim.unfinished(start);
    let mut all = Vec::new();
    if let Some(end) = &observers.all_end {
        all.push((ALL_END, end.open_at(&|node| live.all.contains(&node))));
    }
    for property in &rules.liveness {
        let unmet = unfinished.iter().find(|(name, _)| name == property);
        all.push((property, unmet.map(|(_, why)| why.clone())));
    }
    if observers.catch_up.has_goal() {
        all.push((CATCH_UP.name, observers.catch_up.lagging_among(&live.members())));
    }
    all.retain(|(property, _)| sim.applies(property));
    all
}

impl Findings<'_> {
    /// Adds a verdict for each goal. None is promised if too few nodes are up.
    pub(super) fn goals(&mut self, goals: Goals, recovery_time: Span) {
        let now = self.sim.environment().now();
        let first = self.list.len();
        for (property, open) in goals.all {
            let (verdict, why, at) = match open {
                None => (Verdict::Holds, String::new(), None),
                Some(_) if goals.at_limit => (
                    Verdict::Unknown,
                    format!("a run towards {property} was stopped after {MAX_EVENTS} events"),
                    None,
                ),
                Some(unmet) => (
                    Verdict::Broken,
                    format!("{unmet} within {} after the last event", recovery_time.short()),
                    Some(now),
                ),
            };
            self.add(property, verdict, why, at, None);
        }

        if !self.sim.live(false).can_make_progress {
            for finding in &mut self.list[first..] {
                (finding.promised, finding.uncovered_faults) = (false, vec![FaultKind::Crash]);
            }
        }
    }
}

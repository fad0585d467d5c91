//! How long a run goes on after the last fault has healed.

use super::observers::General;
use super::simulation::{Rules, Simulation};
use super::{Job, clients};
use sim_core::drive::timed::Stopped;
use sim_core::{Span, Time};

/// How often a run checks whether the cluster has recovered, and whether its caller still wants it.
const POLL_INTERVAL: Span = Span::millis(50);

/// How a run ended.
#[derive(Debug, Default)]
pub(super) struct Ended {
    /// It reached the maximum number of steps.
    pub at_limit: bool,
    /// The cluster had recovered. This may have changed since then: after a membership change, the newest member
    /// may still have to catch up.
    pub recovered: bool,
    /// A membership change that was open at every check.
    pub open_change: Option<String>,
}

/// Runs the world until the cluster has recovered after the faults, or until the limit of time or steps is reached.
/// If the scenario sets no recovery time, nodes that lack many slots get more time to catch up.
pub(super) fn until_recovered(
    sim: &mut dyn Simulation,
    (job, rules): (&Job<'_>, &Rules),
    go_on: &dyn Fn(Time) -> bool,
    settle: &mut Span,
) -> Ended {
    let advance = |sim: &mut dyn Simulation, until: Time| {
        let left = job.limit.saturating_sub(sim.environment().steps());
        go_on(sim.environment().now()) && sim.advance(until, left) != Stopped::AtLimit
    };
    let asked = clients::asked(job, rules.is_op).filter(|_| job.brief);
    let mut at = Time::ZERO;
    loop {
        at = (at + POLL_INTERVAL).min(job.plan.heal);
        if !advance(sim, at) {
            return Ended { at_limit: true, ..Ended::default() };
        }
        if at == job.plan.heal {
            break;
        }
    }
    if job.settle.is_none() {
        let slots = sim.observers().catch_up.backlog_among(&sim.live(false).members());
        *settle += sim.bring_up(slots);
    }
    let end = at + *settle;
    // New membership changes may start all the time, but each of them must end.
    let mut open_change = sim.open_change();
    let every = rules.check_every.unwrap_or(POLL_INTERVAL).clamp(Span::millis(1), POLL_INTERVAL);
    while at < end {
        at = (at + every).min(end);
        if !advance(sim, at) {
            return Ended { at_limit: true, recovered: false, open_change };
        }
        let General { measures, catch_up, all_end, .. } = sim.observers();
        let over = asked.is_some_and(|asked| measures.all_over(asked));
        let served = !job.has_clients() || measures.recovered() || over;
        let caught_up =
            || !catch_up.has_goal() || catch_up.lagging_among(&sim.live(false).members()).is_none();
        open_change = open_change.and_then(|_| sim.open_change());
        let lingers = || !sim.unfinished(job.plan.heal).is_empty();
        let all_ended = || all_end.as_ref().is_none_or(|end| end.open().is_none());
        if served && caught_up() && open_change.is_none() && all_ended() && !lingers() {
            let at_limit = !advance(sim, (at + rules.afterglow).min(end));
            return Ended { at_limit, recovered: true, open_change };
        }
    }
    Ended { open_change, ..Ended::default() }
}

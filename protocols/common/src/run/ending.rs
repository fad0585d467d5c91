//! How long a run goes on after the last fault has healed.

use super::watch::Watch;
use super::{Job, clients};
use crate::protocol::Protocol;
use sim_core::drive::timed::{self, Stopped};
use sim_core::{Span, Time, World};

/// How often a run checks whether the cluster has recovered, and whether its caller still wants it.
const GLANCE: Span = Span::millis(50);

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
pub(super) fn until_recovered<P: Protocol>(
    world: &mut World<P>,
    watch: &mut Watch<P>,
    (job, config, go_on): (&Job<'_>, &P::Config, &dyn Fn(Time) -> bool),
    settle: &mut Span,
    has_clients: bool,
) -> Ended {
    let advance = |world: &mut World<P>, watch: &mut Watch<P>, until: Time| {
        let left = job.limit.saturating_sub(world.steps());
        go_on(world.now()) && timed::run(world, until, left, watch) != Stopped::AtLimit
    };
    let asked = clients::asked::<P>(job).filter(|_| job.brief);
    let mut at = Time::ZERO;
    loop {
        at = (at + GLANCE).min(job.plan.heal);
        if !advance(world, watch, at) {
            return Ended { at_limit: true, ..Ended::default() };
        }
        if at == job.plan.heal {
            break;
        }
    }
    if job.settle.is_none() {
        let slots = watch.catch_up.backlog(world.nodes(), P::members(world.nodes()));
        *settle += P::bring_up(config, &job.settings, slots);
    }
    let end = at + *settle;
    // New membership changes may start all the time, but each of them must end.
    let mut open_change = P::open_change(world.nodes());
    let every = P::check_every(config).unwrap_or(GLANCE).clamp(Span::millis(1), GLANCE);
    while at < end {
        at = (at + every).min(end);
        if !advance(world, watch, at) {
            return Ended { at_limit: true, recovered: false, open_change };
        }
        let over = asked.is_some_and(|asked| watch.measures.all_over(asked));
        let served = !has_clients || watch.measures.recovered() || over;
        let nodes = world.nodes();
        let caught_up =
            || !watch.catch_up.has_goal() || watch.catch_up.is_caught_up(nodes, P::members(nodes));
        open_change = open_change.and_then(|_| P::open_change(nodes));
        let lingers = || !P::unfinished(&watch.safety.checks, nodes, job.plan.heal).is_empty();
        let all_ended = || watch.all_end.as_ref().is_none_or(|end| end.open().is_none());
        if served && caught_up() && open_change.is_none() && all_ended() && !lingers() {
            let afterglow = P::afterglow(config, &job.settings);
            let at_limit = !advance(world, watch, (at + afterglow).min(end));
            return Ended { at_limit, recovered: true, open_change };
        }
    }
    Ended { open_change, ..Ended::default() }
}

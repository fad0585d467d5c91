//! How long a run goes on after the last fault has healed.

use super::liveness::stays_apart;
use super::observers::General;
use super::simulation::{Rules, Simulation};
use super::{Job, clients, flood};
use sim_core::drive::timed::Stopped;
use sim_core::fault::FaultKind;
use sim_core::outcome::Outcome;
use sim_core::{Span, Time};

/// How often a run checks whether the cluster has recovered, and whether its caller still wants it.
const POLL_INTERVAL: Span = Span::millis(50);
/// A large cluster has millions of events in this time, so the caller is also asked after this many.
const POLL_EVENTS: u64 = 2_000;

/// How a run ended.
#[derive(Debug, Default)]
pub(super) struct Ended {
    /// It reached the maximum number of steps, or was flooded.
    pub at_limit: bool,
    /// The cluster had recovered. This may have changed since then: after a membership change, the newest member
    /// may still have to catch up.
    pub recovered: bool,
    /// `read` or `write`, if clients waited in vain for this kind of operation while the other kind was answered.
    pub lacking: Option<&'static str>,
    /// A membership change that was open at every check.
    pub open_change: Option<String>,
    /// The code of the protocol panicked.
    pub panicked: bool,
    /// What the protocol had not finished in its time. None if the run ended before.
    pub unfinished: Option<Vec<(&'static str, String)>>,
    /// What the clients owed at every check. None if the run ended before their time was over.
    pub owed: Option<Vec<(&'static str, String)>>,
}

/// Runs the world until the cluster has recovered after the faults, or until the limit of time or steps is reached.
/// If the scenario sets no recovery time, nodes that lack many slots get more time to catch up. `totals` gets the
/// values at the end of the faults.
pub(super) fn until_recovered(
    sim: &mut dyn Simulation,
    (job, rules): (&Job<'_>, &Rules),
    go_on: &dyn Fn(Time) -> bool,
    (settle, totals): (&mut Span, &mut Vec<(&'static str, u64)>),
) -> Ended {
    let advance = |sim: &mut dyn Simulation, until: Time| {
        let mut left = job.limit.saturating_sub(sim.environment().steps());
        while left > 0 && go_on(sim.environment().now()) {
            let events = left.min(POLL_EVENTS);
            if sim.advance(until, events) != Stopped::AtLimit {
                return true;
            }
            left = if flood::is_flooded(sim, job, rules) { 0 } else { left - events };
        }
        false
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
    *totals = totals_at(at, sim, rules);
    if job.settle.is_none() {
        let slots = sim.observers().catch_up.backlog_among(&sim.live(false).members());
        *settle += sim.catch_up_time(slots);
    }
    let end = at + *settle;
    // New membership changes may start all the time, but each of them must end.
    let mut open_change = sim.open_change();
    let mut at_half_time = None;
    let every = rules.check_every.unwrap_or(POLL_INTERVAL).clamp(Span::millis(1), POLL_INTERVAL);
    let mut recovered = false;
    let mut goes_on = true;
    while at < end {
        at = (at + every).min(end);
        if !advance(sim, at) {
            return Ended { at_limit: true, open_change, ..Ended::default() };
        }
        let General { measures, catch_up, all_end, .. } = sim.observers();
        let over = asked.is_some_and(|asked| measures.all_over(asked));
        let served = !job.has_clients() || measures.recovered() || over;
        let caught_up =
            || !catch_up.has_goal() || catch_up.lagging_among(&sim.live(false).members()).is_none();
        open_change = open_change.and_then(|_| sim.open_change());
        // With many clients, one change can follow the other without a gap.
        if open_change.is_some() && (end - at) * 2 <= *settle {
            let done = measures.claimed("reconfigures");
            let (old, before) = at_half_time.get_or_insert((open_change.clone(), done));
            if *old != open_change && *before < done {
                open_change = None;
            }
        }
        let lingers = || !sim.unfinished(job.plan.heal).is_empty();
        let all_ended = || all_end.as_ref().is_none_or(|end| end.open().is_none());
        if served && caught_up() && open_change.is_none() && all_ended() && !lingers() {
            // The nodes may not have noticed a permanent fault yet, and would have more to finish then.
            let apart = [FaultKind::Cut, FaultKind::OneWayCut, FaultKind::Pause];
            let stays = !rules.liveness.is_empty() && stays_apart(sim, job, &apart);
            at = if stays { end } else { (at + rules.time_after_recovery).min(end) };
            (recovered, goes_on) = (true, advance(sim, at));
            break;
        }
    }
    // An early recovery must not cut off a written operation.
    if let Some(last) = clients::last_due(job, end).filter(|last| *last >= at) {
        while goes_on && at < end && (at <= last || !sim.observers().measures.all_over(0)) {
            at = (at + every).min(end);
            goes_on = advance(sim, at);
        }
    }
    // A deadline can become unmet again after the recovery. It has failed only when its time is over.
    while goes_on && at < end && !sim.unfinished(job.plan.heal).is_empty() {
        at = (at + every).min(end);
        goes_on = advance(sim, at);
    }
    // The applications get their additional time only if it cannot hide that the cluster was late.
    let General { measures, catch_up, .. } = sim.observers();
    let is_idle = measures.wanting(at) == Span::ZERO
        && catch_up.lagging_among(&sim.live(false).members()).is_none();
    let deadline = end;
    let end = end + rules.extra_time;
    let mut owed = sim.unfinished_by_clients(job.plan.heal);
    let unfinished = sim.unfinished(job.plan.heal);
    let is_due = (recovered || is_idle) && !owed.is_empty() && sim.live(false).can_make_progress;
    while is_due && goes_on && !owed.is_empty() && at < end {
        at = (at + every).min(end);
        goes_on = advance(sim, at);
        let mut still = sim.unfinished_by_clients(job.plan.heal);
        still.retain(|(property, _)| owed.iter().any(|(before, _)| before == property));
        owed = still;
    }
    let owed = (at >= end || owed.is_empty()).then_some(owed);
    // An answered read does not show that writes work, nor the other way round.
    let lacking = |sim: &dyn Simulation, at: Time, waited: Span| {
        let measures = &sim.observers().measures;
        measures.lacking(at, waited).filter(|_| measures.recovered())
    };
    while goes_on && at < deadline && lacking(sim, at, Span::ZERO).is_some() {
        at = (at + every).min(deadline);
        goes_on = advance(sim, at);
    }
    Ended {
        lacking: lacking(sim, at, Span(settle.0 / 2)),
        at_limit: !goes_on,
        recovered,
        open_change,
        panicked: false,
        unfinished: Some(unfinished),
        owed,
    }
}

/// The measures that depend on the length of a run.
fn totals_at(now: Time, sim: &dyn Simulation, rules: &Rules) -> Vec<(&'static str, u64)> {
    let mut all = sim.observers().measures.totals(now);
    let own = || rules.measures.iter().filter(|one| one.is_total).map(|one| one.measure.name);
    if own().next().is_some() {
        let mut so_far = Outcome::default();
        sim.add_own_measures(&mut so_far);
        all.extend(own().filter_map(|name| Some((name, so_far.counts.remove(name)?))));
    }
    all
}

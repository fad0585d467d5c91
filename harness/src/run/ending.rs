//! How long a run goes on after the last fault has healed.

use super::liveness::stays_apart;
use super::observers::General;
use super::simulation::{RunRules, Simulation};
use super::{Execution, clients, flood};
use crate::{Job, Monitor, RunMode};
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
/// If the scenario sets no recovery time, nodes that lack many slots get more time to catch up. `execution` gets that
/// time, and the totals at the end of the faults.
pub(super) fn until_recovered(
    sim: &mut dyn Simulation,
    job: &Job<'_>,
    rules: &RunRules,
    monitor: &dyn Monitor,
    execution: &mut Execution,
) -> Ended {
    let mut driver = Driver { sim, job, rules, monitor, at: Time::ZERO, goes_on: true };

    // Run while the faults occur.
    driver.run_until_healed();
    if !driver.goes_on {
        return Ended { at_limit: true, ..Ended::default() };
    }
    execution.within_duration = totals_at(driver.at, driver.sim, rules);

    // Start the recovery time. Unless the scenario sets it, add time for nodes that lack many slots.
    if job.recovery_time.is_none() {
        let sim = &*driver.sim;
        let slots = sim.observers().catch_up.backlog_among(&sim.live(false).members());
        execution.recovery_time += (sim.contract().catch_up_time)(&job.settings, slots);
    }
    let recovery_time = execution.recovery_time;
    let end = driver.at + recovery_time;

    // Wait for the recovery. New membership changes may start all the time, but each of them must end.
    let mut open_change = driver.sim.open_change();
    let recovered = driver.await_recovery(end, recovery_time, &mut open_change);
    if !recovered && !driver.goes_on {
        return Ended { at_limit: true, open_change, ..Ended::default() };
    }

    // Give work that is still open the rest of its time before it is judged.
    driver.await_written_operations(end);
    let unfinished = driver.await_deadlines(end);
    let owed = driver.await_clients(end + rules.extra_time, recovered);
    driver.await_reads_and_writes(end);

    Ended {
        lacking: driver.lacking(Span(recovery_time.0 / 2)),
        at_limit: !driver.goes_on,
        recovered,
        open_change,
        panicked: false,
        unfinished: Some(unfinished),
        owed,
    }
}

/// Advances a world in short stretches of time, and looks at it between them.
struct Driver<'a> {
    sim: &'a mut dyn Simulation,
    job: &'a Job<'a>,
    rules: &'a RunRules,
    monitor: &'a dyn Monitor,
    /// The end of the last stretch.
    at: Time,
    /// False once the run has reached its limit of steps, is flooded, or was stopped by its caller.
    goes_on: bool,
}

impl Driver<'_> {
    /// Runs the world until this time, unless the run must stop before.
    fn advance(&mut self, until: Time) {
        self.at = until;
        let mut left = self.job.limits.steps.saturating_sub(self.sim.environment().steps());
        while left > 0 && !self.monitor.is_cancelled(self.sim.environment().now()) {
            let events = left.min(POLL_EVENTS);
            if self.sim.advance(until, events) != Stopped::AtLimit {
                return;
            }
            left =
                if flood::is_flooded(self.sim, self.job, self.rules) { 0 } else { left - events };
        }
        self.goes_on = false;
    }

    /// Runs the world until the next check is due, at most until `end`.
    fn advance_to_next_check(&mut self, end: Time) {
        let every = self
            .sim
            .contract()
            .check_every
            .unwrap_or(POLL_INTERVAL)
            .clamp(Span::millis(1), POLL_INTERVAL);
        self.advance((self.at + every).min(end));
    }

    /// Whether the run goes on, and has not reached `end` yet.
    fn has_time(&self, end: Time) -> bool {
        self.goes_on && self.at < end
    }

    fn run_until_healed(&mut self) {
        let heal = self.job.plan.heal;
        loop {
            self.advance((self.at + POLL_INTERVAL).min(heal));
            if !self.goes_on || self.at == heal {
                return;
            }
        }
    }

    /// Runs until the cluster has recovered, at most until `end`, and returns whether it has. `open_change` is cleared
    /// once the membership change that it describes has ended.
    fn await_recovery(
        &mut self,
        end: Time,
        recovery_time: Span,
        open_change: &mut Option<String>,
    ) -> bool {
        let asked =
            clients::asked(self.job, self.rules.is_op).filter(|_| self.job.mode == RunMode::Brief);

        // The change that was open when half of the time had passed, and the number of committed changes then.
        let mut at_half_time = None;
        while self.at < end {
            self.advance_to_next_check(end);
            if !self.goes_on {
                return false;
            }

            // Check whether the membership change has ended.
            if open_change.is_some() {
                *open_change = self.sim.open_change();
            }

            // In the second half of the time, count the change as ended if one was committed and another one is open.
            // With many clients, one change can follow the other without a gap.
            if open_change.is_some() && (end - self.at) * 2 <= recovery_time {
                let committed = self.sim.observers().measures.claimed("reconfigures");
                let (earlier_change, committed_earlier) =
                    at_half_time.get_or_insert((open_change.clone(), committed));
                let has_moved_on =
                    *earlier_change != *open_change && *committed_earlier < committed;
                if has_moved_on {
                    *open_change = None;
                }
            }

            if open_change.is_none() && self.has_recovered(asked) {
                self.run_after_recovery(end);
                return true;
            }
        }
        false
    }

    /// Whether clients are served, the nodes have caught up, and no transaction or deadline is open. A brief run
    /// counts its clients as served once the `asked` operations are over.
    fn has_recovered(&self, asked: Option<u64>) -> bool {
        let sim = &*self.sim;
        let General { measures, catch_up, all_end, .. } = sim.observers();
        let is_over = asked.is_some_and(|asked| measures.all_over(asked));
        let served = !self.job.has_clients() || measures.recovered() || is_over;
        let caught_up =
            || !catch_up.has_goal() || catch_up.lagging_among(&sim.live(false).members()).is_none();
        let all_ended = || all_end.as_ref().is_none_or(|end| end.open().is_none());
        served && caught_up() && all_ended() && sim.unfinished(self.job.plan.heal).is_empty()
    }

    /// Watches the recovered cluster for as long as the protocol asks, at most until `end`.
    fn run_after_recovery(&mut self, end: Time) {
        // The nodes may not have noticed a permanent fault yet, and would have more to finish then.
        let apart = [FaultKind::Cut, FaultKind::OneWayCut, FaultKind::Pause];
        let stays = !self.rules.liveness.is_empty() && stays_apart(self.sim, self.job, &apart);
        self.advance(if stays { end } else { (self.at + self.rules.time_after_recovery).min(end) });
    }

    /// An early recovery must not cut off a written operation.
    fn await_written_operations(&mut self, end: Time) {
        let Some(last) = clients::last_due(self.job, end).filter(|last| *last >= self.at) else {
            return;
        };
        while self.has_time(end) && (self.at <= last || !self.sim.observers().measures.all_over(0))
        {
            self.advance_to_next_check(end);
        }
    }

    /// A deadline can become unmet again after the recovery. It has failed only when its time is over. Returns the
    /// deadlines that are still unmet.
    fn await_deadlines(&mut self, end: Time) -> Vec<(&'static str, String)> {
        let heal = self.job.plan.heal;
        while self.has_time(end) && !self.sim.unfinished(heal).is_empty() {
            self.advance_to_next_check(end);
        }
        self.sim.unfinished(heal)
    }

    /// Runs until the clients have finished what they owe, at most until `end`. Returns what they owed at every check,
    /// or none if the run ends before their time is over.
    fn await_clients(&mut self, end: Time, recovered: bool) -> Option<Vec<(&'static str, String)>> {
        // The applications get their additional time only if it cannot hide that the cluster was late.
        let heal = self.job.plan.heal;
        let General { measures, catch_up, .. } = self.sim.observers();
        let is_idle = measures.wanting(self.at) == Span::ZERO
            && catch_up.lagging_among(&self.sim.live(false).members()).is_none();
        let mut owed = self.sim.unfinished_by_clients(heal);
        let is_due =
            (recovered || is_idle) && !owed.is_empty() && self.sim.live(false).can_make_progress;

        // A property that was met at one check stays met.
        while is_due && !owed.is_empty() && self.has_time(end) {
            self.advance_to_next_check(end);
            let mut still = self.sim.unfinished_by_clients(heal);
            still.retain(|(property, _)| owed.iter().any(|(before, _)| before == property));
            owed = still;
        }
        (self.at >= end || owed.is_empty()).then_some(owed)
    }

    /// An answered read does not show that writes work, nor the other way round.
    fn await_reads_and_writes(&mut self, end: Time) {
        while self.has_time(end) && self.lacking(Span::ZERO).is_some() {
            self.advance_to_next_check(end);
        }
    }

    /// `read` or `write`, if clients have `waited` in vain for this kind of operation while the other was answered.
    fn lacking(&self, waited: Span) -> Option<&'static str> {
        let measures = &self.sim.observers().measures;
        measures.lacking(self.at, waited).filter(|_| measures.recovered())
    }
}

/// The measures that depend on the length of a run.
fn totals_at(now: Time, sim: &dyn Simulation, rules: &RunRules) -> Vec<(&'static str, u64)> {
    let mut all = sim.observers().measures.totals(now);
    let own = || {
        rules
            .info
            .measures
            .iter()
            .filter(|declared| declared.is_total)
            .map(|declared| declared.measure.name)
    };
    if own().next().is_some() {
        let mut so_far = Outcome::default();
        sim.add_own_measures(&mut so_far);
        all.extend(own().filter_map(|name| Some((name, so_far.counts.remove(name)?))));
    }
    all
}

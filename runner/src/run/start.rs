//! The start of real servers: whether seeds may share it, and how random faults move behind it, so that a slow start
//! does not use up `duration`.

use super::{Case, Extras, Runner};
use harness::{Monitor, Options, RunMode};
use scenarios::format::Expect;
use scenarios::nemesis::late::MINUTE;
use scenarios::plan::{self, first_random};
use sim_core::foreign::DURING_START;
use sim_core::{NodeId, Span, Time};
use std::sync::atomic::Ordering;

/// What the start of real servers has shown.
pub(super) struct Start {
    /// How long it takes, rounded up to a tenth of a second. It is zero if they do not start.
    pub time: Span,
    /// The programs of each server that has several.
    pub programs: Vec<(NodeId, String)>,
}

impl Runner<'_> {
    /// Gives each seed a start of its own if a result rests on metrics.
    ///
    /// A server can draw its timeouts while it starts, as etcd does. Seeds that share a start then have nearly the same
    /// failover time, so a limit would be checked against one sample, and the sign test would count it many times.
    pub(super) fn with_own_starts(&self, options: Options) -> Options {
        if !self.expects_metrics() && !self.is_compared.load(Ordering::Relaxed) {
            return options;
        }
        self.protocol.info().adapter.with_own_starts(&options).unwrap_or(options)
    }

    /// The `--set` that `replay` needs to repeat a run of `compare`. None if the scenario alone gives the same run.
    #[doc(hidden)]
    pub fn setting_of_comparison(&self) -> Option<&'static str> {
        let is_changed = self.is_compared.load(Ordering::Relaxed)
            && !self.expects_metrics()
            && self.protocol.info().adapter.with_own_starts(&self.subject.options).is_some();
        is_changed.then_some("server.seeds-per-start=1")
    }

    fn expects_metrics(&self) -> bool {
        let Expect { each, all, between, .. } = &self.scenario.expect;
        !each.is_empty() || !all.is_empty() || !between.is_empty()
    }

    /// Whether all faults may heal later than `duration` says.
    #[doc(hidden)]
    pub fn waits_for_start(&self) -> bool {
        self.protocol.info().adapter.runs_servers() && self.scenario.nemesis.is_some()
    }

    /// The time for which the random faults of a case must wait. The monitor can cancel the run that measures it.
    pub(super) fn start_of(&self, case: &Case<'_>, monitor: &dyn Monitor) -> Span {
        if !self.waits_for_start()
            || plan::is_first_look(&case.scenario, &self.cluster(case), case.seed)
        {
            return Span::ZERO;
        }
        self.start(monitor).time
    }

    /// Postpones the random faults of a case by the time of the start. Written faults keep their times.
    pub(super) fn move_behind_start(&self, case: &mut Case<'_>, start: Span) {
        if start == Span::ZERO {
            return;
        }

        // Periodic jobs follow the clock, so their faults move only by whole minutes. But a job that counts from the
        // start of its service is later by that start.
        let (shift, longer) = match case.foreign.warm_up {
            Some(warm_up) => {
                (Span(start.0.saturating_sub(warm_up.0).next_multiple_of(MINUTE.0)), start)
            }
            None => (start, Span::ZERO),
        };

        // The one fault that is meant for the start comes after the same share of it as it would of the duration.
        let first = first_random(&case.scenario);
        let percent = (case.scenario.duration.0 / 100).max(1);
        for fault in case.plan.faults.iter_mut().filter(|planned| planned.id.fault >= first) {
            fault.at = match fault.name.as_deref() {
                Some(DURING_START) => Time(start.0 / 100 * (fault.at.0 / percent).min(100)),
                _ => fault.at + shift,
            };
        }
        case.plan.heal = case.plan.heal + shift + longer.min(MINUTE);
    }

    /// Lets the drivers and clients of a case wait, if its faults are for periodic jobs. A stored plan may be older
    /// than that pattern.
    pub(super) fn with_warm_up<'a>(&self, mut case: Case<'a>) -> Case<'a> {
        if self.waits_for_start()
            && let Some(span) = plan::warm_up(&case.scenario, self.cluster(&case), case.seed)
            && case.plan.heal >= Time::ZERO + span + case.scenario.duration
        {
            case.foreign.warm_up = Some(span);
        }
        case
    }

    /// Starts the servers once, to see how they do. The monitor can cancel that.
    pub(super) fn start(&self, monitor: &dyn Monitor) -> &Start {
        self.start.get_or_init(|| {
            let mut case = self.sample_case(0);
            case.mode = RunMode::UntilStarted;
            let run = self.protocol.run(&case.job(Extras::default()), monitor).outcome.program;
            let time =
                Span(run.started_at.unwrap_or_default().0.next_multiple_of(Span::millis(100).0));
            Start { time, programs: run.programs }
        })
    }
}

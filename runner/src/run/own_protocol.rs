//! What only a user's own `Process` needs. Our own protocols and foreign code are checked in other ways.
//!
//! Such a protocol may not be deterministic, so its failures are repeated before they are reported. And the random
//! faults, which know nothing about the protocol, may stop it for ever, so most seeds leave out those crashes. In a
//! comparison, it may also lack the leader that the faults of the other protocols hit.
//!
//! Those crashes are found in a run of their own and removed from the plan, so failure files and shrinking see an
//! ordinary plan.

use super::{Case, Extras, Runner};
use harness::run::repeat;
use harness::{Monitor, TraceDetail};
use scenarios::plan;
use sim_core::fault::{DiskLoss, Fault, FaultId, Lasts, PlannedFault, Role, Target};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::TraceEffect;
use sim_core::{Fact, Span, Time};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// A thorough check repeats a run for about this many steps in all. One repetition is not enough, because a set of two
/// elements has the same order in half of all runs.
const THOROUGH_STEPS: u64 = 300_000;
const FEWEST_REPETITIONS: u64 = 2;
const MAX_REPETITIONS: u64 = 200;

/// One of this many seeds is repeated although it has passed.
const REPEATS_EVERY: u64 = 32;

/// One of this many seeds keeps all its crashes, because safety must hold after any of them.
const KEEPS_CRASHES: u64 = 4;

/// What a runner has learnt about its protocol.
#[derive(Default)]
pub(super) struct Known {
    /// Whether a failure has passed a thorough check. Further ones are repeated only once.
    has_repeated_failure: AtomicBool,
    /// Whether the cluster can make progress after all nodes have restarted at once.
    survives_restarts: OnceLock<bool>,
    /// Whether a node claims to lead in a run without faults.
    has_leader: OnceLock<bool>,
}

impl Runner<'_> {
    fn is_own_process(&self) -> bool {
        !self.protocol.info().is_built_in && !self.protocol.info().is_foreign
    }

    /// Repeats a run of a user's own protocol many times. If a repetition differs, the outcome gets a violation of
    /// `deterministic`, and this returns false.
    #[doc(hidden)]
    pub fn check_determinism(&self, case: &Case<'_>, outcome: &mut Outcome) -> bool {
        self.repeat(case, outcome, repetitions(outcome), &())
    }

    /// Whether a case passes [`check_determinism`](Self::check_determinism).
    #[doc(hidden)]
    pub fn is_repeatable(&self, case: &Case<'_>) -> bool {
        !self.is_own_process()
            || self
                .check_determinism(case, &mut self.run_case(case, Extras::default(), &()).outcome)
    }

    /// Like [`check_determinism`](Self::check_determinism), with this many repetitions.
    fn repeat(
        &self,
        case: &Case<'_>,
        outcome: &mut Outcome,
        times: u64,
        monitor: &dyn Monitor,
    ) -> bool {
        // An exact order of events has its own check.
        let has_order = case.mode.order().is_some();
        if !self.is_own_process() || has_order {
            return true;
        }
        repeat(self.protocol, &case.job(Extras::default()), outcome, times, monitor)
    }

    /// Repeats a run of a search if it has failed, and some runs that have not. A search that passes would otherwise
    /// hide that its seeds prove nothing about the next execution.
    pub(super) fn confirm(&self, case: &Case<'_>, outcome: &mut Outcome, monitor: &dyn Monitor) {
        if !self.is_own_process() {
            return;
        }
        if self.failures(outcome).iter().all(|finding| finding.verdict != Verdict::Broken) {
            if case.seed.is_multiple_of(REPEATS_EVERY) {
                self.repeat(case, outcome, 1, monitor);
            }
            return;
        }

        // The number of repetitions changes no result of a deterministic protocol, so threads may race here.
        let has_repeated = &self.own_protocol.has_repeated_failure;
        let times = if has_repeated.load(Ordering::Relaxed) { 1 } else { repetitions(outcome) };
        if self.repeat(case, outcome, times, monitor) {
            has_repeated.store(true, Ordering::Relaxed);
        }
    }

    /// Removes the random crashes after which the protocol could never recover, in most seeds. They leave the plan
    /// itself, so that replays and shrinking need not know about this.
    pub(super) fn avoid_fatal_crashes(&self, case: &mut Case<'_>) {
        let stays_within_promises = case.scenario.nemesis.as_ref().is_some_and(|it| !it.beyond);
        if !stays_within_promises
            || case.seed % KEEPS_CRASHES == KEEPS_CRASHES - 1
            || !self.is_own_process()
            || !self.protocol.info().has_progress_condition
        {
            return;
        }

        // Finding them costs a run, so first look whether this plan can have any.
        let first_random = plan::first_random(&case.scenario);
        let may_be_fatal = |planned: &PlannedFault| {
            let is_final =
                planned.lasts == Lasts::Forever || planned.fault.kind().loses_synced_data();
            planned.id.fault >= first_random
                && planned.fault.kind().is_crash()
                && (is_final || !self.survives_restarts())
        };
        if case.plan.faults.iter().any(may_be_fatal) {
            let fatal = self.protocol.fatal_crashes(&case.job(Extras::default()), first_random);
            case.plan.faults.retain(|planned| !fatal.contains(&planned.id));
        }
    }

    /// Whether the written faults of a comparison hit a random node in the place of the leader. Otherwise a protocol
    /// without a leader would get fewer faults than the others.
    pub(super) fn replaces_leader(&self, case: &Case<'_>) -> bool {
        let is_compared = case.scenario.subjects.len() > 1;
        is_compared
            && self.is_own_process()
            && !self.protocol.info().claims_roles
            && !self.has_leader()
    }

    pub(super) fn replace_leader(&self, case: &mut Case<'_>) {
        if !self.replaces_leader(case) {
            return;
        }
        for planned in &mut case.plan.faults {
            planned.fault.each_targets(&mut |targets| {
                for target in
                    targets.iter_mut().filter(|target| **target == Target::The(Role::Leader))
                {
                    *target = Target::Random;
                }
            });
        }
    }

    fn has_leader(&self) -> bool {
        *self.own_protocol.has_leader.get_or_init(|| {
            let mut case = self.sample_case(0);
            case.plan.faults.clear();
            let trace =
                self.protocol.run(&case.job(Extras::traced(TraceDetail::Outline)), &()).trace;

            let mut effects =
                trace.iter().flat_map(|trace| &trace.steps).flat_map(|step| &step.effects);
            effects.any(|effect| matches!(effect, TraceEffect::Claim { fact: Fact::Leads { .. } }))
        })
    }

    fn survives_restarts(&self) -> bool {
        *self.own_protocol.survives_restarts.get_or_init(|| {
            let mut case = self.sample_case(0);
            let at = Time::ZERO + Span::secs(1);
            case.plan.heal = at + Span::millis(1);
            case.plan.faults = vec![PlannedFault {
                id: FaultId { fault: 1, nth: 1 },
                at,
                on: None,
                fault: Fault::Crash { nodes: vec![Target::All], disk: DiskLoss::Kept },
                lasts: Lasts::UntilHealed,
                name: None,
            }];
            self.protocol.fatal_crashes(&case.job(Extras::default()), 1).is_empty()
        })
    }
}

/// How often a thorough check repeats a run.
fn repetitions(outcome: &Outcome) -> u64 {
    (THOROUGH_STEPS / outcome.steps.max(1)).clamp(FEWEST_REPETITIONS, MAX_REPETITIONS)
}

//! Crashes that wait for a crash point: a moment before or after a call with which a real server changes a file or uses
//! a connection. The run itself chooses the points, because only it knows them.

use super::draft::{Draft, fault_of, moment};
use schemars::JsonSchema;
use serde::Deserialize;
use sim_core::fault::{FaultKind, Lasts, Moment, PlannedFault, Target};
use sim_core::foreign::{CRASH_POINT, requests};
use sim_core::outcome::Outcome;
use sim_core::{Rng, Span, Time};

/// Torn crashes have the most results, so they get half of the tries.
pub const KINDS: [FaultKind; 4] =
    [FaultKind::TornCrash, FaultKind::TornCrash, FaultKind::Crash, FaultKind::Kill];
/// The most of these crashes in a run.
const MAX: u64 = 1_000;

/// The value of `nemesis.crash-points`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs, reason = "a comment here would change the schema")]
pub enum CrashPoints {
    None,
    Some,
    All,
}

impl Draft<'_> {
    pub(super) fn all_crash_points(&mut self, rng: &mut Rng) {
        // A program needs some data first, and some of its points need a long life.
        let every = Span::millis([10, 30, 100][rng.index(3)]);
        let start = self.time(0, 50, rng);
        self.at_points(&self.allowed_of(&KINDS), start, every, &[], rng);
    }

    pub(super) fn some_crash_points(&mut self, rng: &mut Rng) {
        let usual = self.nemesis.every.from.0.midpoint(self.nemesis.every.to.0);
        let every = Span(usual / [6, 12, 18][rng.index(3)]);
        // If they all hit one node, the others keep what they believe about it.
        let by = if rng.below(2) == 0 { self.victim() } else { Vec::new() };
        let mut kinds = self.allowed_of(&KINDS);
        // A disk can also fail at a point. Later crashes show the result.
        if rng.below(3) > 0 {
            kinds.extend(self.allowed_of(&[FaultKind::IoError, FaultKind::FullDisk]));
        }
        self.at_points(&kinds, Time::ZERO, every, &by, rng);
    }

    pub(super) fn few_crash_points(&mut self, rng: &mut Rng) {
        self.at_points(
            &self.allowed_of(&KINDS),
            Time::ZERO + self.part(10),
            self.part(6),
            &[],
            rng,
        );
    }

    pub(super) fn failed_syncs(&mut self, rng: &mut Rng) {
        for start in (5..65).step_by(3) {
            let at = self.time(start, start + 6, rng);
            let lasts = Lasts::For(Span::millis(3));
            self.add(
                at,
                Some(moment(CRASH_POINT)),
                fault_of(FaultKind::IoError, vec![Target::Doer]),
                lasts,
            );
        }
        let nodes = if self.nemesis.at_once < 2 { Target::Random } else { Target::All };
        let crash = fault_of(FaultKind::Crash, vec![nodes]);
        self.add(Time::ZERO + self.part(95), None, crash, Lasts::For(Span::millis(20)));
    }

    fn at_points(
        &mut self,
        kinds: &[FaultKind],
        mut at: Time,
        every: Span,
        by: &[Target],
        rng: &mut Rng,
    ) {
        let every = every.0.max(self.cluster.duration.0 / MAX).max(2);
        while at.0 < self.cluster.duration.0 {
            let fault = fault_of(kinds[rng.index(kinds.len())], vec![Target::Doer]);
            let down = rng.within(Span::millis(1), Span(every / 4).max(Span::millis(2)));
            self.add(
                at,
                Some(Moment { by: by.to_vec(), ..moment(CRASH_POINT) }),
                fault,
                Lasts::For(down),
            );
            at = at + Span(every / 2 + rng.below(every));
        }
    }
}

/// Lets each of them name the point that it has got in a run, so that it keeps this point when others are removed.
pub fn name(faults: &mut Vec<PlannedFault>, outcome: &Outcome) {
    let is_chosen = |event: &str| event == CRASH_POINT || requests::read(event).is_some();
    faults.retain_mut(|fault| {
        let Some(on) = fault.on.as_mut().filter(|on| is_chosen(&on.event)) else { return true };
        let Some((_, at, node, name)) =
            outcome.faults.crash_points.iter().find(|point| point.0 == fault.id)
        else {
            // Without any of them, machines would not stop at their points, which changes the run.
            return outcome.faults.crash_points.is_empty();
        };

        on.event = format!("{CRASH_POINT} {name}");
        on.by = vec![Target::Node(*node)];
        on.nth = 1;
        fault.at = Time(at.0.saturating_sub(1));
        true
    });
}

//! Patterns that try an action at one kind of request after the other. Only the run knows these kinds, so the plan has
//! about as many faults as fit into the run, and each of them waits until the run gives it a request.

use super::draft::{Draft, Setup, fault_of, moment};
use sim_core::fault::FaultKind::{self, Crash, Freeze, HoldConnection, Kill, Reset, Stop};
use sim_core::fault::{Fault, Lasts, Target};
use sim_core::foreign::requests::Stage::{self, *};
use sim_core::foreign::requests::{Pick, event};
use sim_core::{Rng, Span, SpanRange, Time};

/// A fault, which hits the node that passes this stage.
pub(super) type Action = (FaultKind, Stage);

pub(super) const SENDERS: &[Action] =
    &[(Kill, BeforeRequest), (Stop, RequestSent), (Crash, RequestSent), (Kill, AnswerRead)];
pub(super) const PEERS: &[Action] = &[
    (Kill, RequestRead),
    (Crash, AnswerSent),
    (Kill, BeforeAnswer),
    (Crash, BeforeAnswer),
    (Stop, RequestRead),
    (Kill, BeforeAnswer),
];
pub(super) const STALLS: &[Action] = &[(Freeze, BeforeRequest)];
const ALL_STALLS: &[Action] = &[(Freeze, RequestRead), (Freeze, BeforeRequest)];
pub(super) const RESETS: &[Action] = &[(Reset, BeforeRequest), (Reset, BeforeAnswer)];
pub(super) const HOLDS: &[Action] =
    &[(HoldConnection, BeforeRequest), (HoldConnection, BeforeAnswer)];
pub(super) const ANSWERS: &[Action] = &[(Reset, BeforeAnswer), (HoldConnection, BeforeAnswer)];
/// A request fails while its sender lives.
pub(super) const FAILURES: &[Action] =
    &[(Reset, BeforeRequest), (Reset, BeforeAnswer), (Kill, RequestRead)];
/// The second fault, at a request that the first one has caused.
const SECOND: &[Action] = &[
    (Kill, BeforeRequest),
    (Kill, RequestRead),
    (Crash, RequestSent),
    (Reset, BeforeAnswer),
    (Reset, BeforeRequest),
];

/// In percent of the duration. Until then, the run learns the usual kinds.
const START: u64 = 10;
/// Limits of attempts and sizes of pools are often 3, 5 or 10.
const REPETITIONS: [u32; 4] = [4, 6, 4, 11];

impl Setup<'_> {
    pub(super) fn actions(&self, all: &[Action]) -> Vec<Action> {
        all.iter().copied().filter(|(kind, _)| self.allows(&[*kind])).collect()
    }
}

impl Draft<'_> {
    pub(super) fn at_each_request(&mut self, all: &[Action], rng: &mut Rng) {
        self.two_series(all, self.turn, rng);
        let second = self.actions(SECOND);
        if !second.is_empty() && self.nemesis.at_once > 1 {
            let action = second[rng.index(second.len())];
            for start in [START, 25, 40, 55] {
                self.at_request(Time::ZERO + self.part(start), action, Pick::InRecovery, rng);
            }
        }
        // Without a load, services may send requests only when they start.
        if self.callers().is_empty() && self.allows(&[Kill]) {
            let fault = fault_of(Kill, vec![Target::Random]);
            self.add(self.time(START, 20, rng), None, fault, Lasts::For(self.nemesis.lasts.from));
        }
    }

    /// A second fault would lead to further kinds, for which the few stalls of a run are not enough.
    pub(super) fn stalls(&mut self, rng: &mut Rng) {
        self.series(STALLS, self.turn, 1, 1, rng);
    }

    pub(super) fn stalls_of_both_ends(&mut self, rng: &mut Rng) {
        self.series(ALL_STALLS, self.turn, 1, 1, rng);
    }

    /// Two of these actions share a run. The seeds take turns at them.
    pub(super) fn two_series(&mut self, all: &[Action], turn: u64, rng: &mut Rng) {
        let count = self.actions(all).len().min(2) as u64;
        for index in 0..count {
            self.series(all, turn * count + index, count, 1, rng);
        }
    }

    /// Only a few, so that the other faults of the run meet a server at work.
    pub(super) fn failed_answers(&mut self, rng: &mut Rng) {
        for (index, action) in (1..9).zip(self.actions(ANSWERS).into_iter().cycle()) {
            let pick = Pick::InTurn { round: self.turn as u32, times: 1 };
            self.at_request(Time::ZERO + self.part(START * index), action, pick, rng);
        }
        self.lost_requests_of_clients(rng);
    }

    pub(super) fn resets(&mut self, rng: &mut Rng) {
        self.at_each_request(RESETS, rng);
        self.lost_requests_of_clients(rng);
    }

    /// A reset after an answer takes the next request.
    fn lost_requests_of_clients(&mut self, rng: &mut Rng) {
        if !self.allows(&[Reset]) {
            return;
        }
        for start in [35, 65, 85] {
            let pick = Pick::InTurn { round: self.turn as u32, times: 1 };
            self.at_request(Time::ZERO + self.part(start), (Reset, AnswerSent), pick, rng);
        }
    }

    pub(super) fn repeated_failures(&mut self, rng: &mut Rng) {
        self.series(FAILURES, self.turn, 1, REPETITIONS[(self.turn % 4) as usize], rng);
    }

    /// It has only one restart, because another one would repeat a recovery that has failed.
    pub(super) fn failed_recovery(&mut self, rng: &mut Rng) {
        let at = self.time(35, 45, rng);
        self.at_request(
            at,
            (Kill, BeforeRequest),
            Pick::InTurn { round: self.turn as u32, times: 1 },
            rng,
        );
        for _ in 0..10 {
            self.at_request(at, (Kill, RequestRead), Pick::InRecovery, rng);
        }
    }

    /// The faults of the action with this turn. `count` actions share the time.
    fn series(&mut self, all: &[Action], turn: u64, count: u64, times: u32, rng: &mut Rng) {
        let actions = self.actions(all);
        let round = turn / actions.len() as u64;
        let index = turn % actions.len() as u64;
        let action = actions[index as usize];
        let pick = Pick::InTurn { round: round as u32, times };

        let mut at = Time::ZERO + self.part(START);
        while at < Time::ZERO + self.part(90) {
            for _ in 0..times {
                self.at_request(at, action, pick, rng);
            }
            // Several services can have faults of their connections at once.
            let each = match action.0 {
                Reset => self.part(1),
                HoldConnection => self.part(3),
                Freeze => self.nemesis.lasts.to + self.part(2),
                _ => self.nemesis.lasts.from + self.part(2),
            };
            at = at + each * count * times.into();
        }
    }

    /// Adds a fault that waits until the run gives it a request at this stage, and then hits the node of that request.
    pub(super) fn at_request(
        &mut self,
        at: Time,
        (kind, stage): Action,
        pick: Pick,
        rng: &mut Rng,
    ) {
        let mut fault = fault_of(kind, vec![Target::Doer]);
        let mut on = moment(event(stage, pick));

        // Draw the length. Freezes and holds must outlast leases and timeouts, and a few holds take 60 % of the run.
        // Most other faults are as short as allowed, which leaves time for more kinds of request.
        let range = self.nemesis.lasts;
        let lasts = if kind == HoldConnection {
            let is_very_long = rng.below(6) == 0 && self.has_default_times();
            if is_very_long { self.part(60).max(range.to) } else { range.to }
        } else if kind == Freeze {
            range.to
        } else if rng.below(16) == 0 {
            range.draw(rng)
        } else {
            range.from
        };

        // Two of three faults come a little later, or last a little longer.
        let is_late = rng.below(3) > 0;
        match &mut fault {
            Fault::HoldConnection { longer, .. } if is_late => {
                *longer = Some(SpanRange::exactly(Span::millis(50 + rng.below(550))));
            }
            // Give the service a moment to begin its work.
            Fault::Stop { .. } if is_late => on.after = Span::millis(1 + rng.below(20)),
            // Let it die in the middle of its work, for example during a sync.
            Fault::Kill { .. } if is_late && stage == RequestRead && pick != Pick::InRecovery => {
                on.after = Span::micros(100 + rng.below(900))
            }
            _ => {}
        }
        self.add(at, Some(on), fault, Lasts::For(lasts));
    }
}

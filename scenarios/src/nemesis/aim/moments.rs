//! Learns the moments of a system from a *probe*: one run that is calm at first, then loses its leader, and then
//! restarts a node. The part in which a moment occurs shows what causes it.

use crate::nemesis::draft::{Draft, Setup, fault_of};
use sim_core::fault::FaultKind::{self, Crash, Cut, Freeze, Kill, Pause};
use sim_core::fault::{Lasts, PlannedFault, Target};
use sim_core::foreign::{CRASH_POINT, SENDS_DATA};
use sim_core::moments::{MomentKind, Seen, SeenMoment};
use sim_core::{Span, Time};

// The parts of a probe begin at these percentages of the duration.
pub(super) const CALM: u64 = 12;
const ABSENCE: u64 = 25;
const RETURN: u64 = 55;
const CRASH: u64 = 70;
const RESTART: u64 = 85;

/// The faults that take a node away, the mildest first.
pub(super) const ABSENCES: [FaultKind; 5] = [Cut, Crash, Kill, Pause, Freeze];
pub(super) const CRASHES: [FaultKind; 2] = [Crash, Kill];

/// A system with more moments has names that we cannot recognise as random.
const MAX_MOMENTS: usize = 200;

/// What the probes of a search have shown.
#[derive(Clone, Debug, Default)]
pub struct Moments {
    pub(super) all: Vec<KnownMoment>,
    /// How long the system takes to react to the absence of a node, such as its election timeout.
    pub(super) reaction: Option<Span>,
    pub(crate) rare_choices: Vec<String>,
}

#[derive(Clone, Debug)]
pub(super) struct KnownMoment {
    pub kind: MomentKind,
    pub event: String,
    pub occurs: Occurs,
    /// How often it occurs in a row, such as once for each receiver of a broadcast.
    pub times: u32,
    /// If it occurs in the absence of a node: how soon.
    pub after: Span,
}

/// When a moment occurs, and so what a run must do to reach it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Occurs {
    /// Without any fault, with at most this time in between.
    Steadily {
        every: Span,
    },
    InAbsence,
    /// After an absent node has returned.
    OnReturn,
    OnRestart,
    /// Only once, as in an algorithm that decides one value.
    AtStart,
    /// Only while real servers start, when faults must still wait.
    BeforeFaults,
}

impl Draft<'_> {
    /// The faults of a probe.
    pub(crate) fn probe(setup: &Setup<'_>, first: u32) -> Vec<PlannedFault> {
        let mut draft = Draft::new(setup, 0, 0, first);
        let parts = [
            (&ABSENCES[..], draft.leader(), ABSENCE, RETURN),
            (&CRASHES[..], Target::Random, CRASH, RESTART),
        ];
        for (kinds, node, from, to) in parts {
            if let Some(kind) = setup.first_to_aim(kinds) {
                let lasts = Lasts::For(setup.part(to - from));
                draft.add(Time::ZERO + setup.part(from), None, fault_of(kind, vec![node]), lasts);
            }
        }
        draft.faults
    }
}

impl Moments {
    /// The events of the probes that have the same first word as this one.
    pub fn like(&self, event: &str) -> Vec<&str> {
        let mut all = Vec::from_iter(self.all.iter().map(|moment| moment.event.as_str()));
        all.retain(|seen| seen.split(' ').next() == event.split(' ').next());
        all.dedup();
        all
    }

    /// Whether the system works only at its start, and when a node restarts.
    pub(super) fn occur_once(&self) -> bool {
        let mut all = self.all.iter().map(|moment| moment.occurs);
        all.clone().any(|occurs| occurs == Occurs::AtStart)
            && all.all(|occurs| matches!(occurs, Occurs::AtStart | Occurs::OnRestart))
    }

    /// Adds the new moments of a probe with this duration. Its faults have waited until `start`.
    pub fn learn(&mut self, seen: Seen, start: Span, duration: Span) {
        let probe = Probe { start: Time::ZERO + start, duration };
        let mut reactions = Vec::new();
        let known = self.all.len();

        // The crash points of real servers name their requests, but only over TCP, and only after the start.
        let has_requests =
            |it: &SeenMoment| it.kind == MomentKind::Sends && it.event.starts_with(CRASH_POINT);
        let has_requests = seen.moments.iter().any(has_requests);

        for moment in &seen.moments {
            if self.all[..known].iter().any(|known| known.event == moment.event) {
                continue;
            }
            for (occurs, times) in probe.classify(moment) {
                if has_requests && moment.event == SENDS_DATA && occurs != Occurs::BeforeFaults {
                    continue;
                }
                let mut after = Span::ZERO;
                if occurs == Occurs::InAbsence {
                    after = probe.between(moment, ABSENCE, RETURN)[0].since(probe.time(ABSENCE));
                    reactions.push(after);
                }
                let SeenMoment { kind, event, .. } = moment;
                self.all.push(KnownMoment {
                    kind: *kind,
                    event: event.clone(),
                    occurs,
                    times: times as u32,
                    after,
                });
            }
        }
        self.all.truncate(MAX_MOMENTS);

        // Take the median, because some moments follow the fault at once, and others only after a retry.
        reactions.sort_unstable();
        self.reaction = self.reaction.or(reactions.get(reactions.len() / 2).copied());

        for name in seen.rare_choices {
            if !self.rare_choices.contains(&name) {
                self.rare_choices.push(name);
            }
        }
    }
}

/// The times of a probe.
struct Probe {
    start: Time,
    duration: Span,
}

impl Probe {
    fn time(&self, percent: u64) -> Time {
        self.start + Span(self.duration.0 / 100) * percent
    }

    /// The occurrences of a moment between two percentages of the duration.
    fn between<'a>(&self, moment: &'a SeenMoment, from: u64, to: u64) -> &'a [Time] {
        let index = |percent| moment.times.partition_point(|at| *at < self.time(percent));
        &moment.times[index(from)..index(to)]
    }

    /// When a moment occurs, and how often in a row. Work at the start can also come again after a restart.
    fn classify(&self, moment: &SeenMoment) -> Vec<(Occurs, usize)> {
        let count = |from, to| self.between(moment, from, to).len();

        let calm = self.between(moment, CALM, ABSENCE);
        if !calm.is_empty() && count(ABSENCE, 100) > 0 {
            let mut every = Span::ZERO;
            let mut last = self.time(CALM);
            for &at in calm.iter().chain([&self.time(ABSENCE)]) {
                every = every.max(at.since(last));
                last = at;
            }
            let rounds = self.time(ABSENCE).since(self.time(CALM)).0 / every.0.max(1);
            return vec![(Occurs::Steadily { every }, calm.len().div_ceil(rounds.max(1) as usize))];
        }

        if count(ABSENCE, RETURN) > 0 {
            return vec![(Occurs::InAbsence, count(ABSENCE, RETURN))];
        }
        if count(RETURN, CRASH) > 0 {
            return vec![(Occurs::OnReturn, count(RETURN, CRASH))];
        }

        let mut all = Vec::new();
        let is_early = moment.times.first().is_some_and(|at| *at < self.start);
        if count(0, ABSENCE) > 0 && moment.kind != MomentKind::Boots {
            all.push((Occurs::AtStart, count(0, ABSENCE)));
        } else if is_early && matches!(moment.kind, MomentKind::Fact | MomentKind::Sends) {
            all.push((Occurs::BeforeFaults, 1));
        }
        if count(CRASH, 100) > 0 {
            all.push((Occurs::OnRestart, count(CRASH, 100)));
        }
        all
    }
}

//! Faults that hit a program as it sends or receives a message of a drawn `type`. The time between a vote
//! and its decision lasts milliseconds, so a fault that comes by the clock rarely meets it.

use super::draft::{Draft, Setup, cut};
use super::{MAX, allowed, numbered};
use sim_core::drive::replay::text_hash;
use sim_core::fault::{DiskLoss, Fault, FaultKind, Lasts, Links, Moment, PlannedFault, Target};
use sim_core::random::Rng;
use sim_core::{Span, Time};

const KINDS: [FaultKind; 5] =
    [FaultKind::Cut, FaultKind::Crash, FaultKind::Delay, FaultKind::Pause, FaultKind::OneWayCut];

/// Which of each ten seeds aim. The others have each rhythm of [`partitions`](super::partitions).
pub(super) const SEEDS: &[u64] = &[5, 6, 7, 8, 9];

impl Setup<'_> {
    /// The kinds of fault that can aim. There are none unless the scenario wants these patterns.
    pub(super) fn aimed_kinds(&self) -> Vec<FaultKind> {
        let Setup { nemesis, cluster, .. } = self;
        let is_wanted = nemesis.aim.unwrap_or(nemesis.swarm && nemesis.moments.is_empty());
        if !is_wanted || self.message_types.is_none() || cluster.nodes < 2 {
            return Vec::new();
        }
        let allowed = allowed(nemesis, cluster);
        KINDS.into_iter().filter(|kind| allowed.contains(kind)).collect()
    }

    pub(super) fn types(&self) -> Vec<String> {
        self.message_types.map_or_else(Vec::new, |learn| learn())
    }
}

impl Draft<'_> {
    /// The faults have one kind, so that the cluster goes on working.
    pub(super) fn at_messages(&mut self, rng: &mut Rng) {
        // The seeds that aim take turns at the allowed kinds.
        let turn = self.seed / 10 * SEEDS.len() as u64 + self.seed % 10 - SEEDS[0];
        let kinds = self.aimed_kinds();
        let kind = kinds[(turn % kinds.len() as u64) as usize];
        self.replace_timed(draw(kind, &self.types(), self.cluster.duration, self.first, rng));
    }

    /// The new faults have the first ids. Kinds such as a slow disk cannot aim, and keep their times.
    pub(super) fn replace_timed(&mut self, mut faults: Vec<PlannedFault>) {
        self.faults.retain(|planned| !KINDS.contains(&planned.fault.kind()));
        for planned in &mut self.faults {
            planned.id.fault += faults.len() as u32;
        }
        self.faults.append(&mut faults);
    }
}

/// Draws a series of faults of one kind, numbered from `next`. Each waits for a message of one of these types.
fn draw(
    kind: FaultKind,
    types: &[String],
    duration: Span,
    mut next: u32,
    rng: &mut Rng,
) -> Vec<PlannedFault> {
    let mut faults = Vec::new();
    let mut at = Time::ZERO + rng.within(Span::ZERO, Span::millis(200));
    while at.0 < duration.0 && faults.len() < MAX {
        // A quick restart meets the messages that are still on their way. A long fault outlasts the timeouts.
        // None lasts longer than a fifth of the duration or 0.6 s, whichever is more. `every` and `for` do not apply.
        let lasts = match (kind, rng.below(8)) {
            (FaultKind::Crash, 0..6) => rng.within(Span::millis(1), Span::millis(30)),
            (_, 0) => rng.within(Span::millis(20), Span::millis(600)),
            _ => rng.within(Span(duration.0 / 8), Span(duration.0 / 5)),
        };

        // The fault hits the node that handles the message.
        let fault = match kind {
            FaultKind::Crash => Fault::Crash { nodes: vec![Target::Doer], disk: DiskLoss::Synced },
            FaultKind::Pause => Fault::Pause { nodes: vec![Target::Doer] },
            FaultKind::Delay => Fault::Hold { links: Links::Of(vec![Target::Doer]) },
            _ => cut(vec![Target::Doer], kind == FaultKind::OneWayCut),
        };

        let drawn = numbered((at, fault, Lasts::For(lasts)), &mut next);
        faults.push(PlannedFault { on: moment(types, rng), ..drawn });
        at = at + lasts + rng.within(Span::millis(100), Span::millis(500));
    }
    faults
}

fn moment(types: &[String], rng: &mut Rng) -> Option<Moment> {
    // If a fix adds a type of message, most faults keep theirs.
    let salt = rng.bits();
    let name = types.iter().max_by_key(|name| Rng::named(salt, text_hash(name)).bits())?;
    let verb = ["sends", "receives"][rng.index(2)];
    // With a delay, the message arrives, and its answer meets the fault. Without one, the message itself does.
    let after = [Span::ZERO, rng.within(Span::micros(100), Span::millis(3))][rng.index(2)];
    Some(Moment {
        event: format!("{verb} {name}"),
        by: Vec::new(),
        nth: 1 + rng.below(3) as u32,
        after,
        before: after == Span::ZERO && verb == "sends",
    })
}

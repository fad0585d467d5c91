//! Faults that hit a program as it sends or receives a message of a drawn `type`. The time between a vote
//! and its decision lasts milliseconds, so a fault that comes by the clock rarely meets it.

use super::patterns::cut;
use super::{ClusterInfo, MOST, allowed, numbered};
use crate::format::{Nemesis, Scenario};
use common::Entry;
use sim_core::drive::replay::text_hash;
use sim_core::fault::{DiskLoss, Fault, FaultKind, Lasts, Links, Moment, PlannedFault, Target};
use sim_core::random::{Rng, Stream, key};
use sim_core::{Span, Time};

pub(crate) const KINDS: [FaultKind; 5] =
    [FaultKind::Cut, FaultKind::Crash, FaultKind::Delay, FaultKind::Pause, FaultKind::OneWayCut];

/// Of each ten seeds, those from this one on aim. The others have each rhythm of [`partitions`](super::partitions).
const FIRST: u64 = 5;

/// What a seed has in place of the faults that come by the clock.
pub(crate) enum Pattern {
    Aimed,
    Bursts,
}

pub(crate) fn pattern(seed: u64, kinds: &[FaultKind]) -> Option<Pattern> {
    match seed % 10 {
        FIRST.. if !kinds.is_empty() => Some(Pattern::Aimed),
        1 | 3 | 4 if kinds.contains(&FaultKind::Delay) => Some(Pattern::Bursts),
        _ => None,
    }
}

/// Whether a scenario has these patterns.
pub(crate) fn is_wanted(scenario: &Scenario, entry: &dyn Entry) -> bool {
    let aims = |it: &Nemesis| scenario.keys.aim.unwrap_or(it.swarm && it.moments.is_empty());
    entry.adapter().has_unknown_messages && scenario.nemesis.as_ref().is_some_and(aims)
}

/// The kinds of fault that can aim.
pub(crate) fn kinds(nemesis: &Nemesis, cluster: &ClusterInfo<'_>) -> Vec<FaultKind> {
    let allowed = allowed(nemesis, cluster);
    KINDS.into_iter().filter(|kind| cluster.nodes > 1 && allowed.contains(kind)).collect()
}

/// The faults of a seed, numbered from `next`. They have one kind, so that the cluster goes on working.
pub(crate) fn draw(
    kinds: &[FaultKind],
    types: &[String],
    duration: Span,
    seed: u64,
    mut next: u32,
) -> Vec<PlannedFault> {
    let rng = &mut Rng::named(key(seed, Stream::Nemesis), u64::MAX - 40);
    let turn = seed / 10 * (10 - FIRST) + seed % 10 - FIRST;
    let kind = kinds[(turn % kinds.len() as u64) as usize];
    let (mut faults, mut at) = (Vec::new(), Time::ZERO + rng.within(Span::ZERO, Span::millis(200)));
    while at.0 < duration.0 && faults.len() < MOST {
        // A quick restart meets the messages that are still on their way. A long fault outlasts the timeouts.
        let lasts = match (kind, rng.below(8)) {
            (FaultKind::Crash, 0..6) => rng.within(Span::millis(1), Span::millis(30)),
            (_, 0) => rng.within(Span::millis(20), Span::millis(600)),
            _ => rng.within(Span(duration.0 / 8), Span(duration.0 / 5)),
        };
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

//! Draws the arguments of a random fault.

use super::byzantine_nodes::ByzantineNodes;
use super::{Hunt, between, percent};
use sim_core::fault::{ArgumentValue, DiskLoss, Disturbs, Fault, FaultKind, Targets};
use sim_core::random::Rng;
use sim_core::{Chance, Span, SpanRange};
use std::ops::RangeInclusive;

/// What limits the arguments of one fault.
struct Bounds {
    kind: FaultKind,
    /// How many nodes it may hit.
    room: u32,
    /// Whether it may exceed what the protocol tolerates.
    beyond: bool,
    /// The Byzantine nodes or clients, if it makes them so.
    byzantine: Option<Targets>,
}

impl Hunt<'_> {
    /// A fault of this kind. If it stops nodes, it hits at most `room` of them. None if only a Byzantine node could
    /// cause it, and there is none.
    pub(super) fn fault(
        &self,
        kind: FaultKind,
        room: u32,
        beyond: bool,
        byzantine_nodes: &ByzantineNodes,
        rng: &mut Rng,
    ) -> Option<Fault> {
        let byzantine = match kind.disturbs() {
            Disturbs::Honesty | Disturbs::Identity => Some(vec![byzantine_nodes.node(rng)?]),
            Disturbs::Requests => Some(byzantine_nodes.clients(rng)),
            Disturbs::Process
            | Disturbs::Links
            | Disturbs::Messages
            | Disturbs::Disk
            | Disturbs::SyncedData
            | Disturbs::Clock => None,
        };

        let room = if kind.takes_down() { room } else { self.nodes };
        let bounds = Bounds { kind, room, beyond, byzantine };
        let mut fault = kind.fault();
        for argument in fault.arguments() {
            self.draw(argument.value, &bounds, rng);
        }
        Some(fault)
    }

    /// Draws the value of one argument of a fault.
    fn draw(&self, value: ArgumentValue<'_>, bounds: &Bounds, rng: &mut Rng) {
        let Bounds { kind, room, beyond, byzantine } = bounds;
        match (value, byzantine) {
            // Faults that only a Byzantine node can cause always hit such a node.
            (ArgumentValue::One(nodes) | ArgumentValue::Some(nodes), Some(byzantine)) => {
                nodes.clone_from(byzantine);
            }
            (ArgumentValue::One(nodes), None) => *nodes = vec![self.one(rng)],
            (ArgumentValue::Some(nodes), None) => *nodes = self.some(*room, rng),
            (ArgumentValue::Sides(sides), _) if sides.one_way => *sides = self.one_way(rng),
            (ArgumentValue::Sides(sides), _) => *sides = self.cut(rng),
            (ArgumentValue::Links(links), _) => *links = self.links(rng),

            // Only Byzantine nodes choose the receivers and the kinds of message.
            (ArgumentValue::Others(nodes), _) => {
                if kind.is_byzantine() && rng.below(2) == 0 {
                    let count = between(1, self.nodes.saturating_sub(1).max(1), rng);
                    *nodes = self.nodes_of(count, rng);
                }
            }
            (ArgumentValue::Kinds(kinds), _) => {
                if kind.is_byzantine() && rng.below(3) == 0 {
                    let chosen = rng.choose(self.kinds_of_message(), 1);
                    *kinds = chosen.into_iter().map(str::to_owned).collect();
                }
            }

            // Numbers and times come from the range that the kind of fault declares.
            (ArgumentValue::Rate(rate, range), _) => *rate = percent(range, rng),
            (ArgumentValue::Share(rate, range), _) => {
                *rate = if rng.below(2) == 0 { Chance::ALWAYS } else { percent(range, rng) };
            }
            (ArgumentValue::Time(by, range), _) => *by = millis(range, rng),
            (ArgumentValue::Factor(factor, range), _) => {
                *factor = between(*range.start(), *range.end(), rng);
            }

            // Half of the plain crashes keep the writes that were not synced.
            (ArgumentValue::Disk(disk), _) => {
                if *kind == FaultKind::Crash && rng.below(2) != 0 {
                    *disk = DiskLoss::Kept;
                }
            }

            (ArgumentValue::Jump(by, back), _) => (*by, *back) = (leap(rng), rng.below(2) == 0),
            (ArgumentValue::Drift(ppm), _) => *ppm = self.drift(*beyond, rng),
            (ArgumentValue::Lie(name), _) => *name = self.own_lie(rng),

            // These keep their defaults.
            (
                ArgumentValue::Later(_)
                | ArgumentValue::Version(_)
                | ArgumentValue::Action(_)
                | ArgumentValue::Text(..),
                _,
            ) => {}
        }
    }

    /// A clock drift that the protocol tolerates, or ten times as much and at least 1 % more.
    fn drift(&self, beyond: bool, rng: &mut Rng) -> i32 {
        let bound = self.words.contract(self.options).max_drift();
        let max = if beyond { bound.saturating_mul(10).max(10_000) } else { bound };
        let ppm = between(1, max.clamp(1, 500_000), rng) as i32;
        if rng.below(2) == 0 { ppm } else { -ppm }
    }
}

/// A range of whole milliseconds within this range.
fn millis(range: RangeInclusive<u32>, rng: &mut Rng) -> SpanRange {
    let from = between(*range.start(), *range.end(), rng);
    let to = between(from, *range.end(), rng);
    SpanRange::millis(u64::from(from), u64::from(to))
}

/// From 10 ms to 5 s. Small and large jumps are equally likely, because they cause different failures.
fn leap(rng: &mut Rng) -> Span {
    let (min, max) = [(10, 100), (100, 1_000), (1_000, 5_000)][rng.index(3)];
    rng.within(Span::millis(min), Span::millis(max))
}

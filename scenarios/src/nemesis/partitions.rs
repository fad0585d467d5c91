//! Partitions that come and go as in Jepsen's nemesis, for `partitions` in `[nemesis]`.
//!
//! Jepsen starts the first partition at once. It draws the length of each partition, and of each calm period, evenly
//! from zero to twice an interval. Its shapes are one node, less than a third of the nodes, halves, and a ring. Here
//! the seeds take turns at several rhythms and first shapes, so that a few seeds are sure to have each of them.

use super::{ClusterInfo, NAMED, numbered};
use sim_core::fault::{Fault, FaultKind, Lasts, PlannedFault, Sides, Target, Targets};
use sim_core::random::{Rng, Stream, key};
use sim_core::{NodeId, Span, SpanRange, Time};

/// Nodes greet each other before this.
const AT_ONCE: SpanRange = SpanRange { from: Span::millis(20), to: Span::millis(100) };

/// When the first partition starts and how long it lasts; how long the later ones and the calm periods last.
struct Rhythm {
    start: SpanRange,
    first: SpanRange,
    lasts: SpanRange,
    calm: SpanRange,
}

impl Rhythm {
    fn of(seed: u64, interval: Span, duration: Span) -> Rhythm {
        let range = |from, to| SpanRange { from, to };
        let any = range(Span::ZERO, interval * 2);
        let long = range(interval, interval * 2);
        // Even a short run has several short partitions, and a late one.
        let tenth = Span(interval.min(Span(duration.0 / 2)).0 / 10);
        let start = range(AT_ONCE.from.min(tenth), AT_ONCE.to.min(tenth));
        let jepsen = Rhythm { start, first: any, lasts: any, calm: any };
        match seed % 5 {
            // The first partition starts at once, and lasts 10 to 20 s with the default interval of `test`.
            0 => Rhythm { first: long, ..jepsen },
            // The nodes have a leader and data when they are divided.
            1 => Rhythm { start: range(tenth * 2, tenth * 5), first: long, ..jepsen },
            // Many short partitions: up to 4 s each with that interval, and up to 2 s between them.
            2 => {
                let lasts = range(Span::ZERO, tenth * 4);
                Rhythm { start, first: lasts, lasts, calm: range(Span::ZERO, tenth * 2) }
            }
            // The first partition is the longest that Jepsen can draw.
            3 => Rhythm { first: SpanRange::exactly(interval * 2), ..jepsen },
            _ => jepsen,
        }
    }
}

#[derive(Clone, Copy)]
enum Shape {
    Halves,
    One,
    /// Each node reaches a majority, and no two nodes reach the same one.
    Ring,
    Third,
    /// Halves, and one node that reaches both.
    Bridge,
}

const SHAPES: [Shape; 5] = [Shape::Halves, Shape::One, Shape::Ring, Shape::Third, Shape::Bridge];

/// The partitions of a seed, numbered from `next`. `interval` is their mean length in Jepsen.
pub(super) fn draw(
    interval: Span,
    cluster: &ClusterInfo<'_>,
    seed: u64,
    mut next: u32,
) -> Vec<PlannedFault> {
    let rng = &mut Rng::named(key(seed, Stream::Nemesis), u64::MAX - 19);
    let rhythm = Rhythm::of(seed, interval, cluster.duration);
    let mut at = Time::ZERO + rhythm.start.draw(rng);
    let mut lasts = rhythm.first.draw(rng);
    // The last two shapes share a turn.
    let mut shape = SHAPES[seed as usize % 4 + if seed % 4 == 3 { rng.index(2) } else { 0 }];

    let mut faults = Vec::new();
    while at.0 < cluster.duration.0 && faults.len() < super::MAX {
        lasts = lasts.max(Span(1));
        for sides in cuts(shape, cluster, rng) {
            faults.push(numbered((at, Fault::Cut { sides }, Lasts::For(lasts)), &mut next));
        }

        at = at + lasts + rhythm.calm.draw(rng);
        lasts = rhythm.lasts.draw(rng);
        shape = SHAPES[rng.index(SHAPES.len())];
    }
    faults
}

/// Draws the cuts that together have this shape.
fn cuts(shape: Shape, cluster: &ClusterInfo<'_>, rng: &mut Rng) -> Vec<Sides> {
    let both_ways = |groups| vec![Sides { groups, one_way: false }];
    // In a large cluster, the run chooses the nodes, and there are only two sides.
    if cluster.nodes > NAMED {
        let some = if matches!(shape, Shape::One) { Target::Random } else { Target::Minority };
        return both_ways(vec![vec![some], vec![Target::Rest]]);
    }

    // Put the nodes into a random order. A shape is then a rule about their places.
    let count = cluster.nodes as usize;
    let order = rng.choose(&Vec::from_iter(0..cluster.nodes), count);

    // `group` returns the nodes at the places that pass a test. `split` cuts the first places off from the others.
    let group = |is_in: &dyn Fn(usize) -> bool| -> Targets {
        let mut nodes = Vec::from_iter((0..count).filter(|at| is_in(*at)).map(|at| order[at]));
        nodes.sort_unstable();
        nodes.into_iter().map(|node| Target::Node(NodeId(node))).collect()
    };
    let split = |size: usize| both_ways(vec![group(&|at| at < size), group(&|at| at >= size)]);

    // A shape that needs more nodes falls back to a simpler one.
    let takes_one_way =
        cluster.words.contract(cluster.options).tolerated_faults().contains(&FaultKind::OneWayCut);
    match shape {
        Shape::One => split(1),
        Shape::Third => split(((count - 1) / 3).max(1)),
        // Divide the ring into up to five arcs. Each group has two neighbouring arcs, which reach each other.
        Shape::Ring if count > 3 => {
            let arcs = count.min(5);
            let arc_of = |at: usize| at * arcs / count;
            let mut groups = Vec::new();
            for arc in 0..arcs {
                groups.push(group(&|at| arc_of(at) == arc || arc_of(at) == (arc + 1) % arcs));
            }
            both_ways(groups)
        }
        // Each of three nodes hears only one other, so messages go round in one direction.
        Shape::Ring if count == 3 && takes_one_way => {
            let groups = |from| vec![group(&|at| at == from), group(&|at| at == (from + 1) % 3)];
            (0..3).map(|from| Sides { groups: groups(from), one_way: true }).collect()
        }
        // The node in the middle reaches both halves.
        Shape::Ring | Shape::Bridge if count > 2 => {
            both_ways(vec![group(&|at| at <= count / 2), group(&|at| at >= count / 2)])
        }
        Shape::Halves | Shape::Ring | Shape::Bridge => split(count / 2),
    }
}

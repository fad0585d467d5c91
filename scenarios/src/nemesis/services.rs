//! Patterns of a swarm for applications. They wait for the requests between services, because the moments that matter
//! last only milliseconds.
//!
//! - **Lost answers**: a service dies when it has done the work for a request, and again a few requests later. Its
//!   callers live on, and repeat them.
//! - **Interruptions**: a service stalls or must stop just after it has got an answer, such as a lock or a job.
//! - **Late messages**: a link fails just as a request or an answer leaves. TCP waits ever longer before it sends that
//!   again, so newer connections overtake it.
//! - **An unsteady network**: some messages of one service after another are late, but within usual timeouts. So
//!   requests that run at the same time change their order, and most of them succeed.
//! - **A start in the wrong order**: all services die while one is at work, and that one is back first.
//! - **A cascade**: a service restarts, and others die while it recovers its work. The writes of that recovery are
//!   usually the first ones of their kind.
//!
//! The last two remove later faults, because another restart would repeat a recovery that has failed.

use super::patterns::cut;
use super::{ClusterInfo, allowed, between, numbered, outages};
use crate::format::Nemesis;
use sim_core::fault::FaultKind::{self, Cut, Freeze, Kill, Reorder, Stop};
use sim_core::fault::{Fault, Lasts, Links, Moment, PlannedFault, Sides, Target};
use sim_core::foreign::{CRASH_POINT, WRITES};
use sim_core::random::{Rng, Stream, key};
use sim_core::{Chance, NodeId, Span, SpanRange, Time};

const PERIOD: u64 = 8;
/// The maximum number of parts of a run with an unsteady network. Further services share a part.
const MOST_TURNS: usize = 4;

/// Changes the random faults of a seed, whose ids start at `first`.
pub(crate) fn add(
    faults: &mut Vec<PlannedFault>,
    (nemesis, spared): (&Nemesis, &[NodeId]),
    cluster: &ClusterInfo<'_>,
    (seed, first): (u64, u32),
) {
    if !nemesis.swarm || cluster.nodes < 2 || !cluster.services().is_application() {
        return;
    }
    let nodes = (0..cluster.nodes).rev().map(NodeId).filter(|it| !spared.contains(it));
    let nodes = Vec::from_iter(nodes.map(Target::Node));
    let allowed = allowed(nemesis, cluster);
    let can_kill_two = nodes.len() > 1 && allowed.contains(&Kill);
    let mut patterns = Patterns {
        nemesis,
        tenth: Span((cluster.duration.0 / 10).max(2)),
        next: faults.iter().map(|it| it.id.fault + 1).fold(first, u32::max),
        rng: Rng::named(key(seed, Stream::Nemesis), u64::MAX - 36),
        faults,
    };
    if let Some(victim) = outages::victim(cluster, seed)
        && nodes.contains(&victim)
        && allowed.contains(&Kill)
    {
        patterns.lost_answers(&[victim]);
    }
    match seed % PERIOD {
        0 if seed % (2 * PERIOD) == 8 && allowed.contains(&Reorder) && !nodes.is_empty() => {
            patterns.unsteady_network(nodes)
        }
        3 if allowed.contains(&Freeze) => patterns.interruptions(Freeze),
        4 if seed % (2 * PERIOD) == 4 && allowed.contains(&Cut) => patterns.late_messages(),
        5 if can_kill_two => patterns.cascade(nodes, seed / PERIOD),
        7 => {
            if allowed.contains(&Stop) {
                patterns.interruptions(Stop);
            }
            if can_kill_two && nemesis.at_once > 1 {
                patterns.wrong_order(nodes);
            }
        }
        _ => {}
    }
}

struct Patterns<'a> {
    nemesis: &'a Nemesis,
    /// Of the duration.
    tenth: Span,
    next: u32,
    rng: Rng,
    faults: &'a mut Vec<PlannedFault>,
}

fn at_point(name: &str, by: &[Target], nth: u32) -> Option<Moment> {
    let event = format!("{CRASH_POINT} {name}");
    Some(Moment { event, by: by.to_vec(), nth, after: Span::ZERO, before: false })
}

impl Patterns<'_> {
    fn add(&mut self, at: Time, on: Option<Moment>, kind: FaultKind, hit: &[Target], lasts: Span) {
        let mut fault = kind.fault();
        fault.each_targets(&mut |targets| targets.extend_from_slice(hit));
        let planned = numbered((at, fault, Lasts::For(lasts)), &mut self.next);
        self.faults.push(PlannedFault { on, ..planned });
    }

    fn lost_answers(&mut self, victim: &[Target]) {
        // They come late, so that the first outages meet a service that runs.
        let at = Time::ZERO + self.rng.within(self.tenth * 4, self.tenth * 6);
        let mut nth = 0;
        for _ in 0..3 {
            nth += between(1, 4, &mut self.rng);
            let on = at_point("before answer at port", victim, nth);
            self.add(at, on, Kill, victim, self.nemesis.lasts.from);
        }
    }

    fn interruptions(&mut self, kind: FaultKind) {
        // A stall must outlast a lease.
        let lasts = if kind == Freeze { self.nemesis.lasts.to } else { self.nemesis.lasts.from };
        let mut at = Time::ZERO + self.tenth;
        while at < Time::ZERO + self.tenth * 9 {
            let on = at_point("after answer from port", &[], between(1, 4, &mut self.rng));
            // The service needs a moment to begin its work.
            let after = if kind == Stop {
                self.rng.within(Span::ZERO, Span::millis(20))
            } else {
                Span::ZERO
            };
            self.add(at, on.map(|on| Moment { after, ..on }), kind, &[Target::Doer], lasts);
            at = at + lasts + self.rng.within(Span(self.tenth.0 / 2), self.tenth);
        }
    }

    fn late_messages(&mut self) {
        // A crash would break the connection on which a message waits.
        self.faults.clear();
        let mut at = Time::ZERO + self.tenth;
        while at < Time::ZERO + self.tenth * 9 {
            let nth = between(1, 3, &mut self.rng);
            let on = match self.rng.below(3) {
                0 => at_point("before answer at port", &[], nth),
                // The points before and after a request take turns.
                _ => at_point("to port", &[], 2 * nth - 1),
            };
            let lasts = self.nemesis.lasts.draw(&mut self.rng);
            let fault = cut(vec![Target::Doer], false);
            let planned = numbered((at, fault, Lasts::For(lasts)), &mut self.next);
            self.faults.push(PlannedFault { on, ..planned });
            at = at + lasts + self.rng.within(Span(self.tenth.0 / 2), self.tenth);
        }
    }

    fn unsteady_network(&mut self, mut nodes: Vec<Target>) {
        // A race needs load and a long life.
        self.faults.clear();
        let first = self.rng.index(nodes.len());
        nodes.rotate_left(first);
        let turns = nodes.chunks(nodes.len().div_ceil(MOST_TURNS));
        let (mut at, lasts) =
            (Time::ZERO + self.tenth, Span(self.tenth.0 * 9 / turns.len() as u64));
        for senders in turns {
            let sides = Sides { groups: vec![senders.to_vec(), vec![Target::Rest]], one_way: true };
            let (of, rate) = (Links::Between(sides).into(), Chance::percent(25));
            let by = SpanRange { from: Span::millis(20), to: Span::millis(500) };
            let timed = (at, Fault::Reorder { of, rate, by }, Lasts::For(lasts));
            self.faults.push(numbered(timed, &mut self.next));
            at = at + lasts;
        }
    }

    fn wrong_order(&mut self, nodes: Vec<Target>) {
        let at = Time::ZERO + self.rng.within(self.tenth * 7, self.tenth * 8);
        self.faults.retain(|it| it.at + self.tenth < at);
        let on = at_point("to port", &nodes, between(1, 8, &mut self.rng));
        let SpanRange { from: short, to: long } = self.nemesis.lasts;
        self.add(at, on.clone(), Kill, &[Target::Doer], short);
        // If all faults last about equally long, the others must die later to come back later.
        let after = Span((short.0 + short.0 / 2).saturating_sub(long.0));
        self.add(at, on.map(|on| Moment { after, ..on }), Kill, &nodes, long);
    }

    fn cascade(&mut self, mut nodes: Vec<Target>, turn: u64) {
        let first = [nodes.remove((turn % nodes.len() as u64) as usize)];
        while nodes.len() > self.nemesis.at_once as usize {
            nodes.remove(self.rng.index(nodes.len()));
        }
        // The outages are short, so that the service can start several times.
        let (rng, lasts) = (&mut self.rng, self.nemesis.lasts.from);
        let at = Time::ZERO + rng.within(self.tenth * 4, self.tenth * 5);
        // Other protocols do not show which requests are writes.
        let any =
            (!turn.is_multiple_of(3)).then(|| ("request", between(1, 1 << rng.below(6), rng)));
        self.faults.clear();
        self.add(at, None, Kill, &first, lasts);
        for (word, nth) in WRITES.iter().map(|word| (*word, 1)).chain(any) {
            let on = at_point(&format!("before {word} to port"), &first, nth);
            self.add(at + Span(1), on, Kill, &nodes, lasts);
        }
    }
}

//! The style of a nemesis with `swarm = true`, which each seed draws: how often faults occur, at which nodes, and for
//! which events they wait.
//!
//! - **Stability windows**: periods with many faults and calm periods between them, in which the cluster makes
//!   progress.
//! - **Targets**: any node, the leader, or the same node again and again.
//! - **Aim**: faults right after an important event, or right before its messages and writes leave the node. Such
//!   events are votes, commits, elections and syncs. Each seed has a few of them.
//! - **Flapping**: a fault that comes and goes faster than the cluster recovers.
//! - **Swizzles**: nodes are cut off one by one and come back in another order, as FoundationDB clogs networks (Zhou et
//!   al., "FoundationDB: A Distributed Unbundled Transactional Key Value Store", SIGMOD 2021, section 4).
//! - **Partial partitions**: two sides do not reach each other, but all other nodes reach both; or a leader is cut off
//!   together with a few followers (Alfatafta, Alkhatib, Alquraan and Al-Kiswany, "Toward a Generic Fault Tolerance
//!   Technique for Partial Network Partitioning", OSDI 2020).
//! - **Stale messages**: a few messages are held back for seconds and arrive when they are out of date.
//! - **Single kinds of message**: all votes are lost, or every reply arrives again seconds later, without other faults.

use super::ClusterInfo;
use crate::format::Nemesis;
use harness::DynProtocol;
use sim_core::fault::{
    ArgumentValue, Fault, FaultId, FaultKind, Lasts, Links, Moment, PlannedFault, Random, Role,
    Sides, Target,
};
use sim_core::random::Rng;
use sim_core::{Chance, NodeId, Span, SpanRange, Time};

/// The style of a nemesis.
pub(super) struct NemesisStyle {
    pub(super) every: SpanRange,
    pub(super) lasts: SpanRange,
    pub(super) at_once: u32,
    /// The length of the periods with faults, and of the calm period after each.
    calm: Option<(Span, Span)>,
    target_choice: TargetChoice,
    /// How many cuts of one node leave it a few others on its side.
    pub(super) company: Chance,
    /// How many cuts are partial: all other nodes still reach both sides.
    pub(super) partial: Chance,
    /// The events that faults wait for, and how many faults wait.
    moments: Vec<String>,
    aimed: Chance,
    flapping: Chance,
    swizzled: Chance,
    /// How many delays affect only a few messages, but for a long time.
    stale: Chance,
    /// How many message faults affect only some kinds of message, and which kinds.
    particular: Chance,
    kinds: Vec<String>,
}

/// The targets of faults that affect one node.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TargetChoice {
    /// Any node.
    Anybody,
    /// Most of the time the leader.
    Leader,
    /// Most of the time this node.
    One(NodeId),
}

impl NemesisStyle {
    /// Exactly as the file says.
    pub(super) fn steady(nemesis: &Nemesis) -> NemesisStyle {
        NemesisStyle {
            every: nemesis.every,
            lasts: nemesis.lasts,
            at_once: nemesis.at_once,
            calm: None,
            target_choice: TargetChoice::Anybody,
            company: Chance::NEVER,
            partial: Chance::NEVER,
            moments: Vec::new(),
            aimed: Chance::NEVER,
            flapping: Chance::NEVER,
            swizzled: Chance::NEVER,
            stale: Chance::NEVER,
            particular: Chance::NEVER,
            kinds: Vec::new(),
        }
    }

    /// Draws a style, based on the settings of the file.
    pub(super) fn draw(
        nemesis: &Nemesis,
        cluster: &ClusterInfo<'_>,
        rng: &mut Rng,
    ) -> NemesisStyle {
        // In half of the seeds, periods with faults and calm periods take turns.
        let mut calm = None;
        if rng.below(2) == 0 {
            let with_faults = cluster.duration.0 / (2 + rng.below(7));
            let without_faults = cluster.duration.0 / (2 + rng.below(5));
            calm = Some((Span(with_faults.max(1)), Span(without_faults.max(1))));
        }

        let target_choice = match rng.below(3) {
            0 => TargetChoice::Anybody,
            1 => TargetChoice::Leader,
            _ => TargetChoice::One(NodeId(rng.below(u64::from(cluster.nodes)) as u32)),
        };

        // The fields below are drawn in the order in which they are written.
        let moment_count = 1 + rng.index(3);
        let moments = super::moments(nemesis, cluster.words);
        NemesisStyle {
            // The pace is that of the file, scaled by a percentage.
            every: scaled(nemesis.every, [25, 50, 100, 100, 200][rng.index(5)]),
            lasts: scaled(nemesis.lasts, [10, 30, 100, 100, 200][rng.index(5)]),
            at_once: 1 + rng.below(u64::from(nemesis.at_once)) as u32,
            calm,

            // Which nodes the faults hit, and for which events they wait.
            target_choice,
            company: Chance::percent([0, 50, 100][rng.index(3)]),
            partial: Chance::percent([0, 50, 100][rng.index(3)]),
            moments: Self::choose_moments(&moments, moment_count, rng),
            aimed: Chance::percent([0, 25, 50, 75][rng.index(4)]),

            // How often a fault takes a special form. Many seeds switch each form off.
            flapping: Chance::percent([0, 0, 20, 50][rng.index(4)]),
            swizzled: Chance::percent([0, 0, 50][rng.index(3)]),
            stale: Chance::percent([0, 50, 80][rng.index(3)]),
            particular: Chance::percent([0, 50, 90][rng.index(3)]),
            kinds: Self::choose_kinds(cluster, rng),
        }
    }

    /// Chooses some of the events for which faults can wait.
    fn choose_moments(moments: &[String], count: usize, rng: &mut Rng) -> Vec<String> {
        let indices = rng.choose(&Vec::from_iter(0..moments.len()), count);
        indices.into_iter().map(|index| moments[index].clone()).collect()
    }

    /// Chooses one or two kinds of message.
    fn choose_kinds(cluster: &ClusterInfo<'_>, rng: &mut Rng) -> Vec<String> {
        let count = 1 + rng.index(2);
        rng.choose(cluster.kinds_of_message(), count).into_iter().map(str::to_owned).collect()
    }

    /// This time, or the end of the calm period that it falls into.
    pub(super) fn out_of_calm(&self, at: Time) -> Time {
        let Some((storm, calm)) = self.calm else { return at };
        let round = storm.0 + calm.0;
        let into = at.0 % round;
        if into < storm.0 { at } else { Time(at.0 - into + round) }
    }

    /// The preferred target, if this fault uses it.
    pub(super) fn target_choice(&self, is_led: bool, rng: &mut Rng) -> Option<Target> {
        match self.target_choice {
            TargetChoice::Anybody => None,
            TargetChoice::Leader => {
                (is_led && rng.below(3) > 0).then_some(Target::The(Role::Leader))
            }
            TargetChoice::One(node) => (rng.below(3) > 0).then_some(Target::Node(node)),
        }
    }

    /// The repetitions of a fault, and the event that they wait for. Only a fault that comes and goes has more than
    /// one.
    pub(super) fn faults(
        &self,
        mut planned: PlannedFault,
        cluster: &ClusterInfo<'_>,
        rng: &mut Rng,
    ) -> Vec<PlannedFault> {
        if self.swizzled != Chance::NEVER
            && planned.fault.kind() == FaultKind::Cut
            && cluster.nodes > 2
            && rng.chance(self.swizzled)
        {
            return swizzle(&planned, cluster, rng);
        }
        if rng.chance(self.flapping) && planned.fault.kind().random() == Random::Repeated {
            return flap(&planned, rng);
        }

        if rng.chance(self.aimed) && !self.moments.is_empty() {
            self.aim(&mut planned, cluster.words, rng);
        }
        self.hold_back(&mut planned, rng);
        self.be_particular(&mut planned, cluster, rng);
        vec![planned]
    }

    /// In one of eight seeds, the last crash of a single node lasts forever, if the other nodes are enough to continue.
    /// A node that is needed then is missing for the rest of the run. In half of these seeds, the crash hits the node
    /// of an important event.
    pub(super) fn lose_one_for_good(
        &self,
        faults: &mut [PlannedFault],
        cluster: &ClusterInfo<'_>,
        rng: &mut Rng,
    ) {
        if rng.below(8) > 0 || cluster.nodes < 3 {
            return;
        }

        let single = |fault: &&mut PlannedFault| {
            let Fault::Crash { nodes, .. } = &fault.fault else { return false };
            let kind = fault.fault.kind();
            kind == FaultKind::Crash && nodes.len() == 1 && nodes[0] != Target::Minority
        };
        let Some(last) = faults.iter_mut().rev().find(single) else { return };
        last.lasts = Lasts::Forever;
        // The repetitions of a fault that comes and goes follow the other faults.
        if last.id.nth == 1 && rng.below(2) == 0 && !self.moments.is_empty() {
            self.aim(last, cluster.words, rng);
        }
    }

    /// Sometimes makes a few messages take much longer, so that old messages arrive.
    fn hold_back(&self, planned: &mut PlannedFault, rng: &mut Rng) {
        if let Fault::Delay { by, .. } = &mut planned.fault
            && rng.chance(self.stale)
        {
            let min = 300 + rng.below(700);
            *by = SpanRange::millis(min, min + rng.below(3_000));
            planned.lasts = Lasts::For(rng.within(Span::millis(1), Span::millis(50)));
        }
    }

    /// Sometimes restricts a fault to messages of one kind, and affects many of them. They are late only if the
    /// protocol tolerates that.
    fn be_particular(&self, planned: &mut PlannedFault, cluster: &ClusterInfo<'_>, rng: &mut Rng) {
        let kind = planned.fault.kind();
        let Some(messages) = planned.fault.messages().filter(|_| !self.kinds.is_empty()) else {
            return;
        };
        if !rng.chance(self.particular) {
            return;
        }

        messages.kinds = vec![self.kinds[rng.index(self.kinds.len())].clone()];
        let many = Chance::percent([30, 60, 100][rng.index(3)]);
        let late = [SpanRange::millis(20, 200), SpanRange::millis(200, 3_000)][rng.index(2)];
        let is_patient =
            cluster.words.contract(cluster.options).tolerated_faults().contains(&FaultKind::Delay);

        for argument in planned.fault.arguments() {
            match argument.value {
                ArgumentValue::Rate(rate, _) => *rate = many,
                ArgumentValue::Later(by) => *by = is_patient.then_some(late),
                ArgumentValue::Time(by, _) if is_patient || kind == FaultKind::Delay => *by = late,
                _ => {}
            }
        }
    }

    /// Sometimes makes a fault wait for an event, and sometimes affect the node of this event.
    fn aim(&self, planned: &mut PlannedFault, words: &dyn DynProtocol, rng: &mut Rng) {
        let event = self.moments[rng.index(self.moments.len())].clone();
        let before = rng.below(3) == 0;
        let after = match (before, rng.below(2)) {
            (false, 0) => rng.within(Span::micros(10), Span::millis(20)),
            _ => Span::ZERO,
        };
        let nth = 1 + rng.below(4) as u32 * rng.below(2) as u32;
        planned.on = Some(Moment { event, by: Vec::new(), nth, after, before });
        if rng.below(3) > 0 {
            aim_at_doer(&mut planned.fault, words);
        }
    }
}

/// Changes a fault of one node to affect the node of the event that it waits for, and a fault of links to affect all
/// links of that node. Byzantine nodes stay the same, and clock errors do not depend on events.
pub fn aim_at_doer(fault: &mut Fault, words: &dyn DynProtocol) {
    let kind = fault.kind();
    if kind.is_lie() || words.info().is_byzantine(kind) || kind == FaultKind::ClockDrift {
        return;
    }
    if let Some(messages) = fault.messages() {
        messages.links = Links::Of(vec![Target::Doer]);
        return;
    }

    // For a cut with two sides: the node of the event is on one side, other nodes are on the other.
    let mut is_aimed = false;
    fault.each_targets(&mut |targets| {
        if let [first, company @ ..] = &mut targets[..]
            && !is_aimed
            && matches!(first, Target::Random | Target::The(_) | Target::A(_) | Target::Node(_))
            && company.iter().all(|other| *other == Target::Random)
        {
            (*first, is_aimed) = (Target::Doer, true);
        }
    });
}

/// A fault that comes and goes for as long as it would have lasted.
fn flap(planned: &PlannedFault, rng: &mut Rng) -> Vec<PlannedFault> {
    let Lasts::For(all) = planned.lasts else { return vec![planned.clone()] };
    let times = 2 + rng.below(7) as u32;
    let round = Span((all.0 / u64::from(times)).max(2));
    let on = Span((round.0 * (1 + rng.below(3)) / 4).max(1));
    let fault = |nth: u32| PlannedFault {
        id: FaultId { nth, ..planned.id },
        at: planned.at + round * u64::from(nth - 1),
        lasts: Lasts::For(on),
        ..planned.clone()
    };
    (1..=times).map(fault).collect()
}

/// Nodes that are cut off one by one, and come back in another order.
fn swizzle(planned: &PlannedFault, cluster: &ClusterInfo<'_>, rng: &mut Rng) -> Vec<PlannedFault> {
    let Lasts::For(all) = planned.lasts else { return vec![planned.clone()] };
    let max = cluster.nodes.min(16);
    let count = 2 + rng.below(u64::from(max - 1)) as usize;
    let nodes: Vec<u32> = (0..cluster.nodes).collect();
    let nodes = rng.choose(&nodes, count);

    let half = Span((all.0 / 2).max(1));
    let occurrence = |(nth, node): (u32, u32), rng: &mut Rng| {
        let begins = rng.within(Span::ZERO, half);
        let ends = all + rng.within(Span::ZERO, half);
        let groups = vec![vec![Target::Node(NodeId(node))], vec![Target::Rest]];
        PlannedFault {
            id: FaultId { nth, ..planned.id },
            at: planned.at + begins,
            lasts: Lasts::For(Span((ends.0 - begins.0).max(1))),
            fault: Fault::Cut { sides: Sides { groups, one_way: false } },
            ..planned.clone()
        }
    };
    (1..).zip(nodes).map(|numbered| occurrence(numbered, rng)).collect()
}

/// A range in percent.
fn scaled(range: SpanRange, percent: u64) -> SpanRange {
    let of = |span: Span| Span((span.0 / 100).saturating_mul(percent).max(1));
    SpanRange { from: of(range.from), to: of(range.to) }
}

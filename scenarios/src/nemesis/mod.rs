//! Random faults, which a seed draws in addition to the faults that a scenario names.
//!
//! Each seed uses only a *subset* of the allowed kinds, as in swarm testing (Groce, Zhang, Eide, Chen and Regehr,
//! "Swarm Testing", ISSTA 2012). With every kind at once, the faults get in each other's way, and a run rarely reaches
//! the states that one kind alone can cause. With `swarm = true`, up to eight such nemeses work at once.
//!
//! The times of the faults are drawn from one sequence. Each fault itself comes from its own random generator, which
//! its number selects. So the faults of the file do not influence them.
//!
//! | module | its job |
//! |---|---|
//! | `table` `conditions` | all patterns of faults; when each of them applies |
//! | `profile` `draft` | the patterns of one seed; what their generators work on |
//! | this file, `style` `arguments` `sides` `liars` | the nemeses, whose faults are independent of each other |
//! | `patterns` `holds` `partitions` | the generators for all protocols |
//! | `aim` | the faults that wait for a moment of the system |
//! | `bursts` | the generator for programs that exchange JSON |
//! | `servers` `outages` `crash_points` `requests` `late` `facts` `hard_cases` `actions` | those for real servers |
//! | `long` `spare` `no_disk` | the times for slow protocols; the nodes without faults; those without restarts |

mod actions;
mod aim;
mod arguments;
mod bursts;
mod byzantine_nodes;
mod conditions;
pub mod crash_points;
mod draft;
mod facts;
mod hard_cases;
mod holds;
pub mod late;
pub(crate) mod long;
pub(crate) mod no_disk;
mod outages;
mod partitions;
mod patterns;
mod profile;
mod requests;
mod servers;
mod sides;
pub mod spare;
mod style;
mod table;

pub use self::aim::{Aims, Moments, Probe};
use self::byzantine_nodes::ByzantineNodes;
pub(crate) use self::draft::{Draft, Setup};
pub use self::long::duration as default_duration;
pub(crate) use self::profile::Profile;
use self::style::NemesisStyle;
pub use self::style::aim_at_doer;
pub use self::table::AIMED_SERVERS;
use crate::format::{FaultKinds, Nemesis, Scenario, limits};
pub use crash_points::CrashPoints;
use harness::{DynProtocol, Options, Services};
use sim_core::fault::{
    Disturbs, Fault, FaultId, FaultKind, Lasts, PlannedFault, Random, Role, Target, Targets,
};
use sim_core::random::{Rng, Stream, key};
use sim_core::{Chance, NodeId, Span, SpanRange, Time};
use std::ops::RangeInclusive;

/// The maximum number of faults of a nemesis.
const MAX: usize = limits::STRIKES as usize;

/// Up to this number of nodes, a cut lists each node. In larger clusters it names majorities and roles.
const NAMED: u32 = 100;

/// The cluster that a nemesis works on.
#[derive(Clone, Copy)]
pub struct ClusterInfo<'a> {
    /// The protocol.
    pub words: &'a dyn DynProtocol,
    /// Its options.
    pub options: &'a Options,
    /// The number of nodes.
    pub nodes: u32,
    /// How long faults may occur.
    pub duration: Span,
    /// The number of clients.
    pub clients: u32,
    /// How fast or slow clocks run without any fault, in millionths.
    pub drift_ppm: u32,
}

impl<'a> ClusterInfo<'a> {
    /// A protocol with these options on this number of nodes, in a scenario.
    pub fn of(
        scenario: &Scenario,
        protocol: &'a dyn DynProtocol,
        options: &'a Options,
        nodes: u32,
    ) -> ClusterInfo<'a> {
        let Scenario { duration, clocks, clients, .. } = scenario;
        let duration = *duration;
        let clients = clients.count;
        let drift_ppm = clocks.drift_ppm;
        ClusterInfo { words: protocol, options, nodes, duration, clients, drift_ppm }
    }

    pub(crate) fn services(&self) -> Services {
        Services::of(self.words, self.options)
    }

    /// The roles that nodes can have.
    fn roles(&self) -> Vec<(&'static str, Target)> {
        let has_roles =
            self.words.info().claims_roles && self.words.info().adapter.has_roles(self.options);
        if has_roles { self.words.info().roles.clone() } else { Vec::new() }
    }

    /// The kinds of message that nodes send each other, without those of optional mechanisms.
    fn kinds_of_message(&self) -> &'static [&'static str] {
        let all = self.words.info().kinds;
        &all[..all.len() - self.words.info().optional_kinds.len()]
    }

    /// The maximum number of clients that may be faulty to the end: all except one.
    pub fn lying_clients(&self) -> u32 {
        self.clients.saturating_sub(1).max(1)
    }

    /// Removes clock drift beyond the amount that the protocol tolerates. All faults at one time count together if they
    /// may affect the same node. Only `beyond` allows more.
    pub fn bound_drift(&self, faults: &mut Vec<PlannedFault>) {
        let bound = self.words.contract(self.options).max_drift();
        if bound >= UNBOUNDED {
            return;
        }

        let max = bound.saturating_sub(self.drift_ppm) as i32;
        let mut drifts: Vec<(Time, Time, i32, Targets)> = Vec::new();
        faults.retain_mut(|fault| {
            let from = fault.at;
            let until = self.ends(fault);
            let Fault::ClockDrift { ppm, nodes } = &mut fault.fault else { return true };

            let meanwhile = drifts.iter().filter(|(began, ends, _, others)| {
                *began < until && from < *ends && may_meet(nodes, others)
            });
            let left = max.saturating_sub(meanwhile.map(|drift| drift.2).sum());
            *ppm = (*ppm).clamp(-left.max(0), left.max(0));
            drifts.push((from, until, ppm.abs(), nodes.clone()));
            *ppm != 0
        });
    }

    /// The latest end of a fault.
    fn ends(&self, fault: &PlannedFault) -> Time {
        match fault.lasts {
            Lasts::For(lasts) if fault.on.is_none() => fault.at + lasts,
            _ => Time::NEVER,
        }
    }
}

/// Whether two faults may affect the same node.
fn may_meet(some: &Targets, others: &Targets) -> bool {
    let are_named = some.iter().chain(others).all(|target| matches!(target, Target::Node(_)));
    !are_named || some.iter().any(|target| others.contains(target))
}

/// A clock error that has no effect on any protocol.
const UNBOUNDED: u32 = 1_000_000;

/// The maximum number of nemeses in one run of a swarm, each with its own kinds of fault, times and targets. Most
/// planted bugs that are hard to detect need several faults at almost the same time. Eight nemeses find them in a
/// fraction of the runs that one needs. Bugs that prevent recovery show best if little else fails.
const SEVERAL: [u32; 4] = [1, 2, 4, 8];

/// Real servers recover slowly, and serve little under many nemeses.
fn draw_count_of_nemeses(setup: &Setup<'_>, rng: &mut Rng) -> u32 {
    let counts: &[u32] = match setup.cluster.nodes {
        _ if !setup.nemesis.swarm => return 1,
        _ if !setup.has_servers() => &SEVERAL,
        nodes if nodes < 3 || setup.is_application => &[1, 1, 2, 4],
        _ => &[1, 2, 2, 4, 8],
    };
    counts[rng.index(counts.len())]
}

/// The random faults of a seed, numbered from `first`.
pub fn draw(
    nemesis: &Nemesis,
    cluster: &ClusterInfo<'_>,
    seed: u64,
    first: u32,
) -> Vec<PlannedFault> {
    Profile::of(&Setup::new(nemesis, *cluster, None), seed).faults(first).0
}

// The numbers of a nemesis's random generators. Those of its single faults count from 1.
const RNG_TIMES: u64 = 0;
const RNG_BYZANTINE: u64 = u64::MAX;
const RNG_STYLE: u64 = u64::MAX - 1;
const RNG_LOST_NODE: u64 = u64::MAX - 2;
const RNG_ALWAYS_LYING: u64 = u64::MAX - 3;
const RNG_GHOSTS: u64 = u64::MAX - 4;
const RNG_COUNT: u64 = u64::MAX - 5;
const RNG_CONSPIRACY: u64 = u64::MAX - 6;
/// Each further nemesis subtracts its own number.
const RNG_FURTHER_NEMESES: u64 = u64::MAX - 8;

impl Draft<'_> {
    /// Adds the faults of all nemeses, which choose among these kinds.
    fn nemeses(&mut self, allowed: &[FaultKind]) {
        let Setup { nemesis, cluster, .. } = self.setup;
        let stream = key(self.seed, Stream::Nemesis);

        // Partitions with a rhythm of their own come first.
        if let Some(interval) = self.partitions {
            self.faults = partitions::draw(interval, cluster, self.seed, self.first);
            self.next += self.faults.len() as u32;
        }

        // Draw the Byzantine nodes once for all nemeses, so that there are never too many.
        let byzantine_nodes =
            ByzantineNodes::draw(cluster, nemesis.beyond, &mut Rng::named(stream, RNG_BYZANTINE));
        if nemesis.swarm && allowed.contains(&FaultKind::Forge) {
            for drawn in
                byzantine_nodes.conspiracy(cluster, &mut Rng::named(stream, RNG_CONSPIRACY))
            {
                self.faults.push(numbered(drawn, &mut self.next));
            }
        }

        // Give each nemesis its own stream of random numbers, its own style, and its own subset of the kinds.
        let count = draw_count_of_nemeses(self, &mut Rng::named(stream, RNG_COUNT));
        for which in 0..count {
            let stream = match which {
                0 => stream,
                _ => Rng::named(stream, RNG_FURTHER_NEMESES - u64::from(which)).below(u64::MAX),
            };
            let style = if nemesis.swarm {
                NemesisStyle::draw(nemesis, cluster, &mut Rng::named(stream, RNG_STYLE))
            } else {
                NemesisStyle::steady(nemesis)
            };
            let mut clock = Rng::named(stream, RNG_TIMES);
            let kinds = subset(allowed, &mut clock);

            // Draw its faults. The first nemesis of a swarm may also take a node away for ever.
            let hunt = Hunt {
                cluster,
                style: &style,
                nemesis,
                kinds: &kinds,
                byzantine_nodes: &byzantine_nodes,
                stream,
            };
            let room = MAX.saturating_sub(self.faults.len());
            let mut drawn = hunt.faults(clock, &mut self.next, room);
            if nemesis.swarm && which == 0 && !cluster.services().is_application() {
                style.lose_one_for_good(
                    &mut drawn,
                    cluster,
                    &mut Rng::named(stream, RNG_LOST_NODE),
                );
            }
            self.faults.append(&mut drawn);
        }
    }

    /// One fault of this kind by the clock, with drawn targets and arguments.
    fn add_drawn(&mut self, kind: FaultKind, at: Time, lasts: Span, rng: &mut Rng) {
        let Setup { nemesis, cluster, .. } = self.setup;
        let style = &NemesisStyle::steady(nemesis);
        let byzantine_nodes = &ByzantineNodes::draw(cluster, nemesis.beyond, rng);
        let hunt = Hunt { cluster, style, nemesis, kinds: &[], byzantine_nodes, stream: 0 };
        if let Some(fault) = hunt.draw_fault(&[kind], 1, nemesis.beyond, byzantine_nodes, rng) {
            self.add(at, None, fault, Lasts::For(lasts));
        }
    }
}

/// Returns the kinds that a nemesis may use, in the order of their numbers. `restart` is not among them: a crashed node
/// restarts when its crash has lasted as long as was drawn.
pub fn allowed(nemesis: &Nemesis, cluster: &ClusterInfo<'_>) -> Vec<FaultKind> {
    let survives = cluster.words.contract(cluster.options).tolerated_faults();
    let mut kinds = FaultKind::ALL.to_vec();
    kinds.retain(|kind| is_asked_for(*kind, nemesis, &survives));
    retain_possible(&mut kinds, cluster);

    // Without `beyond`, stay within what the protocol promises to survive.
    if !nemesis.beyond {
        let has_byzantine_nodes =
            || cluster.words.contract(cluster.options).max_byzantine(cluster.nodes) > 0;
        kinds.retain(|kind| {
            survives.contains(kind)
                && (!cluster.words.info().is_byzantine(*kind) || has_byzantine_nodes())
        });
    }
    kinds
}

/// Whether `kinds` and `except` ask for a kind of fault that can be drawn.
pub fn is_asked_for(kind: FaultKind, nemesis: &Nemesis, promised: &[FaultKind]) -> bool {
    if kind.random() == Random::Never || nemesis.except.contains(&kind) {
        return false;
    }

    // A server that cannot survive a crash must not get its other forms by default.
    let is_form_of_excepted = nemesis.except.contains(&kind.counts_as());
    match &nemesis.kinds {
        FaultKinds::These(these) => these.contains(&kind),
        FaultKinds::Promised => promised.contains(&kind) && !is_form_of_excepted,
        FaultKinds::All => !is_form_of_excepted,
    }
}

/// Removes the kinds of fault that cannot occur in this cluster.
fn retain_possible(kinds: &mut Vec<FaultKind>, cluster: &ClusterInfo<'_>) {
    let adapter = cluster.words.info().adapter;
    if !adapter.runs_servers() && !adapter.takes_io_errors() {
        kinds.retain(|kind| !kind.is_for_servers());
    }
    kinds.retain(|kind| cluster.words.info().refuses(*kind).is_none());
    kinds.retain(|kind| *kind != FaultKind::Forge || !cluster.words.info().lacks_lies(*kind));

    let services = cluster.services();
    if services.has_no_disk {
        kinds.retain(|kind| !no_disk::restarts(*kind));
    }

    // A single server has no links, but still has connections to its clients and tests.
    if cluster.nodes <= 1 {
        let has_callers = cluster.clients > 0 || services.has_tests;
        kinds.retain(|kind| {
            kind.disturbs() != Disturbs::Links || (kind.is_of_connection() && has_callers)
        });
    }
}

/// The events that faults may wait for: those of the file, or messages, syncs and restarts.
pub fn moments(nemesis: &Nemesis, words: &dyn DynProtocol) -> Vec<String> {
    let known = |event: &String| match nemesis.moments.is_empty() {
        true => match event.split_once(' ') {
            Some((_, kind)) => !words.info().optional_kinds.contains(&kind),
            None => ["syncs", "boots"].contains(&event.as_str()),
        },
        false => nemesis.moments.iter().any(|moment| moment == event),
    };
    let mut events: Vec<String> = words.info().events.clone().into_iter().filter(known).collect();
    // Foreign code has kinds of message that only the file names.
    for moment in nemesis.moments.iter().filter(|_| words.info().is_foreign) {
        if !events.contains(moment) {
            events.push(moment.clone());
        }
    }
    events
}

/// The kinds that a seed uses: a single one in one of four seeds, otherwise each with a probability of one half.
fn subset(kinds: &[FaultKind], rng: &mut Rng) -> Vec<FaultKind> {
    let one = rng.choose(kinds, 1);
    if rng.below(4) == 0 {
        return one;
    }
    let chosen: Vec<FaultKind> = kinds.iter().copied().filter(|_| rng.below(2) == 0).collect();
    if chosen.is_empty() { one } else { chosen }
}

/// How many nodes are down, and until when.
#[derive(Default)]
struct Down(Vec<(Time, u32)>);

impl Down {
    fn room(&mut self, max: u32, now: Time) -> u32 {
        self.0.retain(|(until, _)| *until > now);
        self.0.iter().fold(max, |room, (_, nodes)| room.saturating_sub(*nodes))
    }

    fn add(&mut self, nodes: u32, until: Time) {
        if nodes > 0 {
            self.0.push((until, nodes));
        }
    }
}

/// When a fault starts, what it does, and how long it lasts.
type Drawn = (Time, Fault, Lasts);

/// A fault with the next number.
fn numbered((at, fault, lasts): Drawn, next: &mut u32) -> PlannedFault {
    let id = FaultId { fault: *next, nth: 1 };
    *next = next.saturating_add(1);
    PlannedFault { id, at, on: None, fault, lasts, name: None }
}

/// One nemesis of a run.
struct Hunt<'a> {
    cluster: &'a ClusterInfo<'a>,
    style: &'a NemesisStyle,
    nemesis: &'a Nemesis,
    /// The kinds of fault that it uses.
    kinds: &'a [FaultKind],
    byzantine_nodes: &'a ByzantineNodes,
    /// Its random generator.
    stream: u64,
}

impl<'a> std::ops::Deref for Hunt<'a> {
    type Target = ClusterInfo<'a>;
    fn deref(&self) -> &ClusterInfo<'a> {
        self.cluster
    }
}

impl Hunt<'_> {
    /// Draws all its faults, up to a maximum, with ids from `next`. `clock` draws the times.
    fn faults(&self, mut clock: Rng, next: &mut u32, max: usize) -> Vec<PlannedFault> {
        let Hunt { style, nemesis, kinds, byzantine_nodes, stream, .. } = *self;
        let mut faults = Vec::new();
        if kinds.is_empty() {
            return faults;
        }

        // Draw one fault after the other. `down` limits how many nodes are out of service at once.
        let mut down = Down::default();
        let mut drawn_so_far: u64 = 0;
        let mut at = style.out_of_calm(Time::ZERO + style.every.draw(&mut clock));
        while at.0 < self.duration.0 && faults.len() < max {
            let mut rng = Rng::named(stream, drawn_so_far + 1);
            let length = style.lasts.draw(&mut rng);
            let room = down.room(style.at_once, at);
            let fault = self.draw_fault(kinds, room, nemesis.beyond, byzantine_nodes, &mut rng);
            if let Some(mut fault) = fault {
                down.add(self.nodes_taken_down(&mut fault), at + length);
                drawn_so_far += 1;

                // Plan the fault. The style of a swarm may aim it, or turn it into several.
                let lasts = Self::draw_end(fault.kind(), length, &mut rng);
                let planned = numbered((at, fault, lasts), next);
                if nemesis.swarm {
                    faults.extend(style.faults(planned, self.cluster, &mut rng));
                } else {
                    faults.push(planned);
                }
            }
            at = style.out_of_calm(at + style.every.draw(&mut clock).max(Span(1)));
        }

        // For a swarm, add nodes that always lie, and ghosts: old messages that arrive very late.
        if nemesis.swarm {
            let mut more = self.always_lying(
                kinds,
                byzantine_nodes,
                &mut Rng::named(stream, RNG_ALWAYS_LYING),
            );
            if kinds.contains(&FaultKind::Delay) {
                more.extend(self.ghosts(&mut Rng::named(stream, RNG_GHOSTS)));
            }
            faults.extend(more.into_iter().map(|drawn| numbered(drawn, next)));
        }
        faults
    }

    /// Draws when a fault ends. A third of the Byzantine behaviour lasts for ever, also after all other faults heal.
    fn draw_end(kind: FaultKind, length: Span, rng: &mut Rng) -> Lasts {
        if kind.is_lie() && rng.below(3) == 0 {
            Lasts::Forever
        } else if kind.lasts() {
            Lasts::For(length)
        } else {
            Lasts::UntilHealed
        }
    }

    /// A fault of one of the kinds, which does not take down more nodes than allowed; none if every kind would.
    fn draw_fault(
        &self,
        kinds: &[FaultKind],
        room: u32,
        beyond: bool,
        byzantine_nodes: &ByzantineNodes,
        rng: &mut Rng,
    ) -> Option<Fault> {
        let fits: Vec<FaultKind> =
            kinds.iter().copied().filter(|kind| room > 0 || !kind.takes_down()).collect();
        let kind = *fits.get(rng.index(fits.len()))?;
        let mut fault = self.fault(kind, room, beyond, byzantine_nodes, rng)?;
        if self.words.info().is_byzantine(kind) && !kind.is_lie() {
            // Only the disks of Byzantine nodes may be damaged: the other nodes need theirs to continue.
            let byzantine = byzantine_nodes.node(rng)?;
            fault.each_targets(&mut |targets| *targets = vec![byzantine.clone()]);
        }
        Some(fault)
    }

    /// In one of four nemeses, the messages of some short moments arrive only seconds later, during the whole run. By
    /// then, the receiver often has another role.
    fn ghosts(&self, rng: &mut Rng) -> Vec<Drawn> {
        if rng.below(4) > 0 {
            return Vec::new();
        }
        let every = [60, 150, 400][rng.index(3)];
        let longest = [400, 1_500, 5_000][rng.index(3)];
        let mut faults = Vec::new();
        let mut at = Time::ZERO;
        loop {
            at = at + rng.within(Span::millis(every / 2), Span::millis(every * 2));
            if at.0 >= self.duration.0 {
                return faults;
            }
            let by = SpanRange::millis(150, longest);
            let fault = Fault::Delay { of: self.links(rng).into(), by };
            let lasts = Lasts::For(rng.within(Span::millis(1), Span::millis(30)));
            faults.push((at, fault, lasts));
        }
    }

    /// How many nodes a fault may make unavailable. A cut counts as one, whatever its sides are, because each side
    /// continues on its own.
    fn nodes_taken_down(&self, fault: &mut Fault) -> u32 {
        let kind = fault.kind();
        match fault.nodes() {
            _ if !kind.takes_down() => 0,
            None => 1,
            Some(nodes) => nodes.iter().map(|target| self.size(target)).sum(),
        }
    }

    fn size(&self, target: &Target) -> u32 {
        match target {
            Target::Minority => self.minority(),
            _ => 1,
        }
    }

    fn minority(&self) -> u32 {
        self.nodes.saturating_sub(1) / 2
    }

    /// One node: any, the leader, or a follower if the protocol has them.
    fn one(&self, rng: &mut Rng) -> Target {
        let roles = self.cluster.roles();
        let told = |role: &Target| roles.iter().any(|(_, target)| target == role);
        if let Some(target_choice) = self.style.target_choice(told(&Target::The(Role::Leader)), rng)
        {
            return target_choice;
        }
        let all = [Target::Random, Target::The(Role::Leader), Target::A(Role::Follower)];
        let mut known: Vec<Target> =
            all.into_iter().filter(|target| *target == Target::Random || told(target)).collect();
        known.swap_remove(rng.index(known.len()))
    }

    /// One node, or sometimes a minority of them if this many may be affected.
    fn some(&self, room: u32, rng: &mut Rng) -> Targets {
        let minority = self.minority();
        let one = self.one(rng);
        if minority > 1 && minority <= room && rng.below(4) == 0 {
            return vec![Target::Minority];
        }
        vec![one]
    }

    /// This many nodes by name, in any order.
    fn nodes_of(&self, count: u32, rng: &mut Rng) -> Targets {
        let all: Vec<u32> = (0..self.nodes).collect();
        let chosen = rng.choose(&all, count as usize);
        chosen.into_iter().map(|node| Target::Node(NodeId(node))).collect()
    }
}

/// A number from `min` to `max`.
fn between(min: u32, max: u32, rng: &mut Rng) -> u32 {
    min + rng.below(u64::from(max.saturating_sub(min)) + 1) as u32
}

fn percent(range: RangeInclusive<u32>, rng: &mut Rng) -> Chance {
    Chance::percent(between(*range.start(), *range.end(), rng))
}

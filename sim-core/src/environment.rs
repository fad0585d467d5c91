//! The part of a world that does not depend on the protocol. It has no type parameter, so it is compiled only once.

use crate::clock::Clock;
use crate::fault::{Disturbance, Fault, FaultCounts, FaultKind, Plan};
use crate::foreign::KindNames;
pub use crate::holdup::Holdup;
use crate::holdup::Longest;
use crate::injection::{ByzantineNodes, Schedule};
use crate::marks::Marks;
use crate::network::Network;
use crate::process::NodeId;
use crate::random::{Rng, Stream, key};
use crate::settings::Settings;
use crate::time::{Span, Time};
use crate::world::learn::Learner;

/// The time, the network, the faults and the random numbers of a world.
#[derive(Clone, Debug)]
pub struct Environment {
    pub(crate) settings: Settings,
    /// The protocol's kinds of message.
    pub(crate) kinds: KindNames,
    pub(crate) network: Network,
    pub(crate) faults: Schedule,
    pub(crate) fault_counts: FaultCounts,
    pub(crate) byzantine_nodes: ByzantineNodes,
    pub(crate) marks: Marks,
    /// Only a run that records its moments has one.
    pub(crate) learner: Option<Box<Learner>>,
    pub(crate) drift: u64,
    pub(crate) now: Time,
    /// What a correct wall clock shows at the start.
    pub(crate) epoch: Span,
    pub(crate) steps: u64,
    backlog: Option<Backlog>,
    slowest_sync: Longest,
    /// The number of the event that was created last.
    pub(crate) event_id: u64,
    pub(crate) node_streams: Vec<Rng>,
    pub(crate) client_streams: Vec<Rng>,
    pub(crate) disk_streams: Vec<Rng>,
    pub(crate) clients: Vec<ClientMachine>,
    pub(crate) client_drift: u64,
    /// When a fault raised the worst drift, and its value until then.
    pub(crate) earlier_drifts: Vec<(Time, u64)>,
    pub(crate) panicked: Option<(NodeId, String)>,
    /// See [`WritesSentOnce`](crate::service::WritesSentOnce).
    pub(crate) are_writes_sent_once: bool,
}

/// The machine that a client runs on.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientMachine {
    pub clock: Clock,
    pub can_crash: bool,
    pub is_down: bool,
    /// The number of its crashes and restarts.
    pub incarnation: u32,
}

/// The queue of a node that is too busy for its messages, requests and timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backlog {
    /// The node.
    pub node: NodeId,
    /// When the queue had this length.
    pub at: Time,
    /// The number of events in it.
    pub events: u64,
    /// The time that the node needs for them.
    pub work: Span,
}

/// A time cannot be negative. So all wall clocks start late enough that the one which is furthest behind still runs.
fn epoch(settings: &Settings, plan: &Plan) -> Span {
    let mut jumps = Vec::new();
    let mut drifts = settings.clocks.drift_ppm > 0;
    for planned in &plan.faults {
        match planned.fault {
            Fault::ClockJump { by, back: true, .. } => jumps.push((planned.at.0, by.0)),
            Fault::ClockDrift { .. } => drifts = true,
            _ => {}
        }
    }

    // Find the furthest that a clock can be behind: the skew plus all jumps back, minus the time that has passed.
    jumps.sort_unstable();
    let mut behind = settings.clocks.skew.0;
    let mut sum = settings.clocks.skew.0;
    for (at, by) in jumps {
        sum = sum.saturating_add(by);
        // The slowest clock has a tenth of the correct speed.
        behind = behind.max(sum.saturating_sub(if drifts { at / 10 } else { at }));
    }

    // Whole seconds keep the rounding of timestamps as it is.
    Span(behind.min(u64::MAX / 4).next_multiple_of(Span::secs(1).0))
}

impl Environment {
    /// Creates the environment at time zero. All of its random numbers follow from `seed`.
    pub(crate) fn new(settings: Settings, mut plan: Plan, seed: u64, kinds: KindNames) -> Self {
        // The network takes over the recorded disturbances of single messages, and the schedule the rest of the plan.
        let messages = std::mem::take(&mut plan.messages);
        let epoch = epoch(&settings, &plan);
        let faults = Schedule::new(plan, seed, kinds, &settings);
        let network = Network::new(&settings, seed)
            .with_kinds(&settings.network.delay, kinds)
            .disturbed_by(&messages)
            .healing_at(faults.heal());

        // Each node, client and disk has its own stream of random numbers.
        let streams = |stream, count: u32| {
            let key = key(seed, stream);
            (0..u64::from(count)).map(|i| Rng::named(key, i)).collect()
        };

        Environment {
            network,
            node_streams: streams(Stream::Node, settings.nodes),
            client_streams: streams(Stream::Client, settings.clients),
            disk_streams: streams(Stream::Disk, settings.nodes),
            clients: vec![ClientMachine::default(); settings.clients as usize],
            epoch,
            faults,
            kinds,
            settings,

            // Nothing has happened yet.
            now: Time::ZERO,
            steps: 0,
            event_id: 0,
            drift: 0,
            client_drift: 0,
            earlier_drifts: Vec::new(),
            fault_counts: FaultCounts::default(),
            byzantine_nodes: ByzantineNodes::default(),
            marks: Marks::default(),
            learner: None,
            backlog: None,
            slowest_sync: Longest::default(),
            panicked: None,
            are_writes_sent_once: false,
        }
    }

    /// Lets links and disks draw from another seed.
    pub(crate) fn reseed(&mut self, seed: u64) {
        self.network.key = key(seed, Stream::Link);
        for (machine, stream) in (0..).zip(&mut self.disk_streams) {
            *stream = Rng::named(key(seed, Stream::Disk), machine);
        }
    }

    /// Draws the first clock of each node, unless all clocks are exact.
    pub(crate) fn draw_clocks(&mut self, seed: u64, set: &mut dyn FnMut(usize, Clock)) {
        let clocks = self.settings.clocks;
        if clocks == Default::default() {
            return;
        }
        let key = key(seed, Stream::Clock);
        let drift = i64::from(clocks.drift_ppm);
        for node in 0..self.settings.nodes as usize {
            let mut rng = Rng::named(key, node as u64);
            let mut clock = Clock::default();
            clock.set_rate(Time::ZERO, rng.below(2 * drift as u64 + 1) as i64 - drift);
            self.drift = self.drift.max(clock.rate().unsigned_abs());
            clock.jump(rng.below(2 * clocks.skew.0 + 1) as i64 - clocks.skew.0 as i64);
            set(node, clock);
        }
    }

    /// Records that an event joined the queue of a busy node, which is `slow` times slower than usual.
    pub(crate) fn queues(&mut self, node: NodeId, events: usize, slow: u32) {
        let work = self.settings.costs.message * (events as u64 * u64::from(slow.max(1)));
        if self.backlog.is_none_or(|worst| worst.work < work) {
            self.backlog = Some(Backlog { node, at: self.now, events: events as u64, work });
        }
    }

    /// Draws the time of a sync on a disk that is `slow` times slower than usual.
    pub(crate) fn time_sync(&mut self, machine: u32, node: NodeId, slow: u32) -> Span {
        let cost = self.settings.costs.sync.draw(&mut self.disk_streams[machine as usize]);
        let takes = cost * u64::from(slow);
        self.slowest_sync.note(Holdup { node, to: None, at: self.now, takes }, self.faults.heal());
        takes
    }

    /// The slowest sync and the longest wait for bandwidth: of the whole run, or after all faults had healed.
    pub fn holdups(&self, after_faults: bool) -> Vec<Holdup> {
        [self.slowest_sync, self.network.slowest]
            .iter()
            .filter_map(|longest| longest.get(after_faults))
            .collect()
    }
    /// The kinds of message that have their own delay and were never sent.
    pub fn unused_delays(&self) -> Vec<&str> {
        self.network.unused_delays()
    }
    /// The queue with the most work that any running node has had.
    pub fn worst_backlog(&self) -> Option<Backlog> {
        self.backlog
    }
    /// The current time, in true time.
    pub fn now(&self) -> Time {
        self.now
    }
    /// The number of steps taken.
    pub fn steps(&self) -> u64 {
        self.steps
    }
    /// How often each kind of fault has occurred.
    pub fn fault_counts(&self) -> &FaultCounts {
        &self.fault_counts
    }
    /// The largest drift that any node's clock has had, in parts per million. That of a client is added, because
    /// the two can drift in opposite directions.
    pub fn worst_drift(&self) -> u64 {
        self.drift + self.client_drift
    }

    /// Like `worst_drift`, but only until this time.
    pub fn worst_drift_by(&self, at: Time) -> u64 {
        let next = self.earlier_drifts.iter().find(|(raised, _)| *raised > at);
        next.map_or(self.worst_drift(), |(_, before)| *before)
    }
    /// What happened to single messages, in the order of sending, if this was recorded.
    pub fn disturbances(&self) -> &[Disturbance] {
        self.network.written()
    }
    /// For each node that was Byzantine by this time, the kind of fault that caused it.
    pub fn became_byzantine(&self, by: Time) -> impl Iterator<Item = FaultKind> {
        let known = self.byzantine_nodes.since.iter();
        known.filter(move |(_, since, _)| *since <= by).map(|(.., kind)| *kind)
    }
}

//! A store without a leader, after DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", SOSP 2007.
//!
//! | section | file | contents |
//! |---|---|---|
//! | 4.2, 4.3 | `ring` | which nodes store a key |
//! | 4.4 | `version`, `replica` | versions, siblings and their storage |
//! | 4.5 | `coordinator`, `quorum` | the steps of a request; one round of reads or writes |
//! | 4.6 | `handoff` | substitutes return what they accepted for a replica |
//! | 4.7 | `merkle`, `anti_entropy` | replicas find and repair their differences |
//! | 4.8, 4.9 | `membership` | nodes join and leave the ring |
//! | | `hints`, `tombstones` | from Cassandra and Riak: hints at the coordinator, and the removal of tombstones |
//!
//! Each node decides from its own timeouts which others are down.

mod anti_entropy;
mod bugs;
mod config;
mod coordinator;
mod handoff;
mod hints;
mod invariants;
mod membership;
mod merkle;
mod message;
pub(crate) mod products;
pub(crate) mod properties;
mod protocol;
mod quorum;
mod replica;
mod ring;
mod tombstones;
mod version;
mod view;

use crate::store::{Key, Store};
use bugs::{Bug, Bugs};
use config::Config;
use hints::Hint;
use merkle::MerkleTree;
use message::{Message, RoundId};
use quorum::Round;
pub(crate) use replica::Record;
use replica::Stored;
use ring::Ring;
use serde::Serialize;
use sim_core::{Context, NodeId, NodeSet, Process, Reporting, Request, Span, Time, VecMap, VecSet};
use version::Siblings;

const MAX_NODES: u32 = 64;

type Ctx = Context<Dynamo>;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Dynamo {
    me: NodeId,
    config: Config,
    bugs: Bugs,
    ring: Ring,
    /// The first members of the ring, and then the earliest time and the result of each change.
    rings: Vec<(Span, NodeSet)>,
    /// This and the next three fields are on disk.
    data: VecMap<Key, Stored>,
    hints: VecMap<(NodeId, Key), Hint>,
    /// The stage of the changes of the ring.
    stage: u32,
    /// The highest own counter that was removed with a tombstone. New dots are higher, or that tombstone would
    /// replace them at another replica.
    counter: u64,
    /// The number of records on disk.
    records: usize,
    /// For each peer, a tree over the keys of which both nodes are replicas.
    trees: VecMap<NodeId, MerkleTree>,
    last_partner: NodeId,
    rounds: VecMap<RoundId, Round>,
    /// Since when each node owes an answer.
    silent: VecMap<NodeId, Time>,
    /// The last stage that each peer has finished.
    progress: VecMap<NodeId, u32>,
    /// The keys that this node gives up, and that their new replica has not acknowledged.
    unstreamed: VecSet<Key>,
    /// When to remove the tombstones with this key and digest.
    reaps: VecMap<(Key, u64), Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) enum Timer {
    /// The earliest timeout of all rounds.
    Timeout,
    Repair,
    /// The earliest time at which a tombstone is reaped.
    Reap,
}

impl Dynamo {
    /// Sends a message that needs an answer.
    fn ask(&mut self, node: NodeId, message: Message, ctx: &mut Ctx) {
        self.silent.entry(node).or_insert(ctx.now());
        ctx.send(node, message);
    }

    fn suspects(&self, node: NodeId, now: Time) -> bool {
        self.silent.get(&node).is_some_and(|since| *since + self.config.timeout <= now)
    }

    fn on_repair_timer(&mut self, ctx: &mut Ctx) {
        let now = ctx.now();
        for node in ctx.peers().filter(|node| self.suspects(*node, now)) {
            ctx.send(node, Message::Probe);
        }
        self.gossip(ctx);
        self.expire_tombstones(ctx);
        self.replay_hints(ctx);
        self.compact(ctx);
        self.hand_off(ctx);
        self.start_anti_entropy(ctx);
        ctx.set_timer(Timer::Repair, self.config.repair_interval);
    }
}

impl Process for Dynamo {
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Service = Store;
    type Config = Config;

    const KINDS: &'static [&'static str] = Message::KINDS;
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT.status(|node| Some(node.view()));

    fn boot(config: &Config, disk: &[Record], ctx: &mut Ctx) -> Dynamo {
        let mut node = Dynamo {
            me: ctx.id(),
            config: config.within(ctx.nodes()),
            bugs: Bugs::of(&config.bugs),
            ring: Ring::new(ctx.nodes(), config.virtual_nodes),
            rings: config.rings(ctx.nodes()),
            data: VecMap::new(),
            hints: VecMap::new(),
            stage: 0,
            counter: 0,
            records: disk.len(),
            trees: VecMap::new(),
            last_partner: ctx.id(),
            rounds: VecMap::new(),
            silent: VecMap::new(),
            progress: VecMap::new(),
            unstreamed: VecSet::default(),
            reaps: VecMap::new(),
        };

        disk.iter().for_each(|record| node.apply(record.clone()));
        let first = ctx.rng().within(Span::ZERO, config.repair_interval);
        ctx.set_timer(Timer::Repair, first);
        node
    }

    fn on_request(&mut self, request: &Request<Store>, ctx: &mut Ctx) {
        self.route(request, ctx);
    }

    /// Handles a message from another node.
    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Ctx) {
        // Each message shows that its sender is up.
        self.silent.remove(&from);

        match message {
            // Requests, and the rounds of reads and writes (section 4.5).
            Message::Forward(request) => {
                ctx.send(from, Message::Alive);
                self.on_forward(request, ctx);
            }
            &Message::Read { round, key } => {
                ctx.send(from, Message::ReadReply { round, key, siblings: self.siblings(key) });
            }
            Message::ReadReply { round, siblings, .. } => {
                self.on_answer(*round, from, siblings, ctx);
            }
            Message::Write { round, key, siblings, hint } => {
                self.store(*key, siblings, *hint, ctx);
                ctx.send(from, Message::WriteAck { round: *round });
            }
            Message::WriteAck { round } => self.on_answer(*round, from, &Siblings::default(), ctx),

            // Repairs, handoffs (section 4.6) and anti-entropy (section 4.7).
            Message::Repair(copies) => {
                for (key, siblings) in copies {
                    self.repair(*key, siblings, Bug::RepairOverwrites, ctx);
                }
            }
            Message::Handoff { key, siblings } => self.on_handoff(from, *key, siblings, ctx),
            &Message::HandoffAck { key, digest } if self.config.has_hints() => {
                self.on_hint_ack(from, key, digest, ctx)
            }
            Message::HandoffAck { key, digest } => self.on_handoff_ack(from, *key, *digest, ctx),
            Message::Hashes(hashes) => self.on_hashes(from, hashes, ctx),
            Message::Leaves { leaves, copies } => self.on_leaves(from, leaves, copies, ctx),

            // Probes of silent nodes, and the removal of tombstones.
            Message::Probe => ctx.send(from, Message::Alive),
            Message::Alive => {}
            &Message::Reap { key, digest } => self.on_reap(key, digest, ctx),

            // Changes of the ring.
            Message::Finished(stage) => self.on_finished(from, *stage, ctx),
            &Message::Stream { stage, key, ref siblings } => {
                self.store(key, siblings, None, ctx);
                ctx.send(from, Message::StreamAck { stage, key });
            }
            Message::StreamAck { stage, key } => {
                if *stage == self.stage {
                    self.unstreamed.remove(key);
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx) {
        match timer {
            Timer::Timeout => self.on_timeout(ctx),
            Timer::Repair => self.on_repair_timer(ctx),
            Timer::Reap => self.on_reap_timer(ctx),
        }
    }

    fn kind(message: &Message) -> usize {
        message.kind()
    }

    fn size(message: &Message) -> u32 {
        message.bytes()
    }

    /// The first keys. A trace with all keys in every step would be too large.
    fn state_summary(&self) -> String {
        message::show(self.data.iter().take(16).map(|(key, stored)| (key, &stored.siblings)))
    }
}

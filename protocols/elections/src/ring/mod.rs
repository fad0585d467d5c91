//! Elections on a ring: a node sends its message to its successor, and the message comes back after it has
//! passed all live nodes.
//!
//! **The idea.** The nodes form a ring, and each has a number. A node that misses the leader starts an election. The
//! first round around the ring finds the highest live node, and the second round tells all nodes the result. The two
//! algorithms differ in what the message of the first round carries.
//!
//! **With a list** (`list`; Tanenbaum and van Steen, "Distributed Systems", on election algorithms). The
//! ELECTION message goes around the ring and collects the live nodes. When it is back at its start, it
//! becomes a COORDINATOR message, which names the highest node on the list and goes around once more. This
//! takes 2n messages for each node that starts an election.
//!
//! **Chang and Roberts** (`names`; "An improved algorithm for decentralized extrema-finding in circular
//! configurations of processes", CACM 22(5), 1979). The ELECTION message carries one name. A node forwards a
//! name that is higher than its own. It replaces a lower name by its own, or drops it if its own name is
//! already on the way. The node whose name comes back is the highest, and announces itself with an ELECTED
//! message. If one node starts, this takes 2n to 3n - 1 messages. If all nodes start, the first round takes
//! 2n - 1 to n(n + 1)/2 messages, and n times the n-th harmonic number on average.
//!
//! **Dead nodes** (`passing`). Both papers assume that no node fails during an election. This
//! implementation adds three rules. A neighbour that does not acknowledge a message in time is skipped. A
//! name that has gone all the way around without reaching its owner is dropped. A node that takes part in an
//! election waits for its end for the time of three rounds, and then starts its own. Elections are numbered
//! by their start time, on clocks that agree. If two leaders are announced, all nodes therefore keep the
//! later one.
//!
//! **Assumptions.** Messages arrive within a known time, no message is lost, and a node that does not
//! acknowledge in time is dead. In a network partition, each part closes into a ring of its own and elects a
//! leader.
//!
//! **Limits.** All nodes know the order of the ring in advance, and their numbers are their names. Rings of
//! nodes that do not know each other, or that have no names, need other algorithms (Itai and Rodeh, 1990). A
//! client may receive the name of a leader that has died since. With lists, the leader may even have died
//! before it learned of its election. An epoch is not a lease and does not fence an old leader.
//!
//! **Roles.** The highest node leads, a node in an election is a candidate, and all others are followers.
//! Nothing is written to disk.
//!
//! **Reading order.** This file has the state of a node, and starts and ends elections. Then read `message.rs`, one
//! of `list.rs` and `names.rs`, and `passing.rs`. `invariants.rs` and `duties.rs` have the checks that run after each
//! step.

mod bugs;
mod config;
mod duties;
mod invariants;
pub(crate) mod list;
mod message;
pub(crate) mod names;
pub(crate) mod passing;
mod protocol;
mod words;

pub use bugs::{Bug, Bugs};
pub use config::{Algorithm, Config};
#[doc(hidden)]
pub use message::{Message, Says, Token};

use checkers::model::election::Election;
use passing::Outbox;
use serde::Serialize;
use sim_core::trace::Label;
use sim_core::{
    Abilities, Context, Fact, NodeId, Process, Reporting, Request, Service, VecMap, VecSet, narrate,
};

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[doc(hidden)]
pub enum Timer {
    /// The leader has been silent for too long.
    Silence,
    /// An election has not ended in time.
    Election,
    /// The leader's next heartbeat is due.
    Heartbeat,
    /// A neighbour has not acknowledged the message in this slot of the outbox.
    Ack(u32),
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[doc(hidden)]
pub enum Standing {
    /// It knows no leader.
    Alone,
    /// It takes part in an election.
    TakesPart,
    /// It leads.
    Leads,
    /// It follows this node.
    Follows(NodeId),
}

/// A node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Ring {
    config: Config,
    bugs: Bugs,
    id: NodeId,
    nodes: u32,
    /// All nodes in ring order from the successor on; this node is last.
    successors: Vec<NodeId>,
    standing: Standing,
    /// The election in which its leader was elected.
    epoch: u64,
    /// The highest election number that it knows.
    newest: u64,
    outbox: Outbox,
    /// The numbers of received messages, by sender, to detect duplicates.
    received: VecMap<NodeId, VecSet<u64>>,
}

impl Process for Ring {
    type Message = Message;
    type Timer = Timer;
    type Record = ();
    type Service = Election;
    type Config = Config;
    const KINDS: &'static [&'static str] = Message::KINDS;
    /// The papers count only the messages that go around the ring. Acknowledgements belong to the links.
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .election_messages(|message| matches!(message, Message::Pass { .. }))
        .label(label)
        .phrases(words::PHRASES)
        .successor(|ring| ring.successors.first().copied());
    const ABILITIES: Abilities<Self> = Abilities::<Self>::DEFAULT.election_timer(|ring| {
        ring.leads_or_follows().map(|_| (Timer::Silence, ring.config.circulation(ring.nodes)))
    });

    fn boot(config: &Config, _: &[()], ctx: &mut Context<Self>) -> Self {
        let mut ring = Ring {
            config: config.clone(),
            bugs: Bugs::of(&config.bugs),
            id: ctx.id(),
            nodes: ctx.nodes(),
            successors: config.successors(ctx.id(), ctx.nodes()),
            standing: Standing::Alone,
            epoch: 0,
            newest: 0,
            outbox: Outbox::new(ctx),
            received: VecMap::new(),
        };

        // A node that starts runs an election, because it may be higher than the current leader.
        let stays_silent = ring.bugs.on(Bug::RingRecoverSilently) && ctx.now().0 > 0;
        if stays_silent {
            ctx.claim(Fact::Follows { epoch: 0 });
            return ring;
        }
        ring.begin(ctx);
        ring
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match message {
            Message::Pass { token, number } => {
                ctx.send(from, Message::Ack { number: *number });
                if self.is_known(from, *number) {
                    narrate!(ctx, Refusal, "discards it, because it is a duplicate");
                    return;
                }
                self.on_token(token, ctx);
            }
            Message::Ack { number } => self.on_ack(*number, ctx),
            Message::Heartbeat { epoch } => self.on_heartbeat(from, *epoch, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Silence | Timer::Election => self.begin(ctx),
            Timer::Heartbeat => {
                narrate!(ctx, Routine, "sends heartbeats");
                ctx.broadcast(Message::Heartbeat { epoch: self.epoch });
                ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
            }
            Timer::Ack(index) => self.try_next(index, ctx),
        }
    }

    fn on_request(&mut self, request: &Request<Election>, ctx: &mut Context<Self>) {
        let leader = self.leads_or_follows().map(|node| (node, self.epoch));
        if let Some(belief) = Election::belief(&request.op, leader) {
            ctx.reply(request.id, belief);
        }
    }

    fn kind(message: &Message) -> usize {
        message.kind()
    }

    fn size(message: &Message) -> u32 {
        message.size()
    }

    fn state_summary(&self) -> String {
        match self.standing {
            Standing::Alone => "knows no leader".to_owned(),
            Standing::TakesPart => "takes part in an election".to_owned(),
            Standing::Leads => format!("leads in epoch {}", self.epoch),
            Standing::Follows(leader) => format!("follows {leader} in epoch {}", self.epoch),
        }
    }
}

/// What a node does, in a few words.
fn label(node: &Ring) -> Label {
    match node.standing {
        Standing::Alone => Label::plain(format_args!("knows no leader")),
        Standing::TakesPart => Label::plain(format_args!("in the election")),
        Standing::Leads => Label::default(),
        Standing::Follows(leader) => Label::plain(format_args!("follows {leader}")),
    }
}

impl Ring {
    /// The node that it considers the leader.
    pub fn leads_or_follows(&self) -> Option<NodeId> {
        match self.standing {
            Standing::Leads => Some(self.id),
            Standing::Follows(leader) => Some(leader),
            Standing::Alone | Standing::TakesPart => None,
        }
    }

    /// Its role.
    pub fn standing(&self) -> Standing {
        self.standing
    }

    /// The options.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Number of nodes on the ring, including dead ones.
    pub fn nodes(&self) -> u32 {
        self.nodes
    }

    /// Starts an election.
    fn begin(&mut self, ctx: &mut Context<Self>) {
        // The number is higher than all that the node knows. The clock makes it higher than those that the
        // node missed while it was down.
        self.newest = (self.newest + 1).max(ctx.now().0 / 1_000_000);
        self.take_part(ctx);

        let says = match self.config.algorithm {
            Algorithm::List => Says::Up([self.id].into()),
            Algorithm::ChangRoberts => Says::Name(self.id),
        };
        self.pass(Token { epoch: self.newest, hops: 0, says }, ctx);
    }

    /// Joins an election. The node then has no leader, and waits for the end of the election.
    fn take_part(&mut self, ctx: &mut Context<Self>) {
        if self.standing != Standing::TakesPart {
            self.standing = Standing::TakesPart;
            ctx.claim(Fact::Campaigns { epoch: self.newest });
            ctx.cancel_timer(Timer::Silence);
            ctx.cancel_timer(Timer::Heartbeat);
        }

        // The message may die with a node that holds it, so the wait has a limit.
        if !self.bugs.on(Bug::RingLostMessageNotMissed) {
            ctx.set_timer(Timer::Election, self.config.patience(self.nodes));
        }
    }

    /// Handles a message that goes around the ring.
    fn on_token(&mut self, token: &Token, ctx: &mut Context<Self>) {
        self.newest = self.newest.max(token.epoch);
        match &token.says {
            Says::Up(list) => self.on_list(token, list, ctx),
            Says::Leads { leader, list } => self.on_coordinator(token, *leader, list.len(), ctx),
            Says::Name(name) => self.on_name(token, *name, ctx),
            Says::Elected(leader) => self.on_elected(token, *leader, ctx),
        }
    }

    /// Handles the announcement of the leader of an election. The latest election counts.
    fn accept_leader(&mut self, leader: NodeId, epoch: u64, ctx: &mut Context<Self>) {
        // Start a new election if this node is higher than the leader, because it was left out.
        if leader < self.id {
            narrate!(ctx, Refusal, "refuses {leader} as leader, because {leader} is lower");
            if self.standing != Standing::TakesPart {
                self.begin(ctx);
            }
            return;
        }

        // Ignore an outdated result. The later election wins, and within one election the higher leader.
        let known = (self.epoch, self.leads_or_follows().unwrap_or_default());
        if (epoch, leader) < known && !self.bugs.on(Bug::RingConcurrentNotDiscarded) {
            narrate!(ctx, Refusal, "ignores that {leader} leads, because it knows a later result");
            return;
        }

        // Take the result, which ends the election for this node.
        let standing = if leader == self.id { Standing::Leads } else { Standing::Follows(leader) };
        let is_news = self.standing != standing || self.epoch != epoch;
        self.standing = standing;
        self.epoch = epoch;
        ctx.cancel_timer(Timer::Election);

        // A leader sends heartbeats.
        if standing == Standing::Leads {
            ctx.cancel_timer(Timer::Silence);
            if is_news {
                ctx.claim(Fact::Leads { epoch });
                ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
            }
            return;
        }

        // A follower expects them. The leader may have died during the election, so even the first wait has a limit.
        ctx.cancel_timer(Timer::Heartbeat);
        if is_news {
            narrate!(ctx, Routine, "follows {leader} (election {epoch})");
            ctx.claim(Fact::Follows { epoch });
        }
        if !self.bugs.on(Bug::RingCoordinatorFromStaleList) {
            ctx.set_timer(Timer::Silence, self.config.first_silence(self.nodes));
        }
    }

    /// Handles a heartbeat. If this node follows another leader, it changes to the sender if the sender was
    /// elected later. If the sender is lower, this node starts an election.
    fn on_heartbeat(&mut self, from: NodeId, epoch: u64, ctx: &mut Context<Self>) {
        // A heartbeat of the node's own leader restarts the wait for the next one.
        if self.leads_or_follows() == Some(from) {
            self.epoch = self.epoch.max(epoch);
            self.newest = self.newest.max(epoch);
            return ctx.set_timer(Timer::Silence, self.config.silence);
        }

        let takes_part = self.standing == Standing::TakesPart;
        if from < self.id {
            if !takes_part && self.standing != Standing::Alone {
                self.begin(ctx);
            }
        } else if !takes_part && epoch >= self.epoch {
            self.newest = self.newest.max(epoch);
            self.accept_leader(from, epoch, ctx);
            // A lower leader of the same election must not hide the silence of this node's own.
            if self.leads_or_follows() == Some(from) {
                ctx.set_timer(Timer::Silence, self.config.silence);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::drive::handlers::alone;

    #[test]
    fn the_heartbeat_of_another_leader_does_not_keep_a_dead_one() {
        let [n1, n2, n3] = [0, 1, 2].map(NodeId);
        let (mut ring, _) = alone(n1, 3, |ctx| Ring::boot(&Config::default(), &[], ctx));
        alone(n1, 3, |ctx| ring.accept_leader(n3, 1, ctx));
        let ((), effects) = alone(n1, 3, |ctx| ring.on_heartbeat(n2, 1, ctx));
        assert!(ring.leads_or_follows() == Some(n3) && effects.is_empty());
    }
}

//! The node that all protocols of this crate share. It spreads any data in the three ways of Demers et al.,
//! "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987, alone or combined.
//!
//! | module | contents |
//! |---|---|
//! | this file | rounds, the journal, clients, and direct mail |
//! | `anti_entropy` | comparing digests |
//! | `rumours` | rumour mongering |
//! | `replica`, `rules`, `message` | the data, the options and the messages |

mod anti_entropy;
mod message;
mod replica;
mod rules;
mod rumours;

pub(crate) use rules::options;
pub use rules::{Exchange, LosesInterest};
#[doc(hidden)]
pub use {message::Message, message::Record, replica::Replica, replica::Site, rules::Rules};

use rumours::Rumour;
use serde::Serialize;
use sim_core::{Context, NodeId, Process, Request, Rng, Span};

/// A node that calls random peers in rounds.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Gossip<R: Replica> {
    pub(crate) rules: Rules,
    pub(crate) policy: R::Policy,
    pub(crate) replica: R,
    /// Only in lockstep: what the node may pass on in this round.
    at_round_start: Option<R>,
    hot: Vec<Rumour<R>>,
    /// Rounds since the last anti-entropy call.
    waited: u8,
    /// A node without a reason to call sets no timer.
    is_asleep: bool,
}

/// The only timer.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Round;

impl<R: Replica> Process for Gossip<R> {
    type Message = Message<R>;
    type Timer = Round;
    type Record = Record<R>;
    type Service = R::Service;
    type Config = R::Config;

    const KINDS: &'static [&'static str] = Message::<R>::KINDS;

    fn boot(config: &R::Config, disk: &[Record<R>], ctx: &mut Context<Self>) -> Self {
        let (rules, policy) = R::rules(config);
        let rules = rules.without_idle_options();
        let mut node = Gossip {
            rules,
            policy,
            replica: R::default(),
            at_round_start: rules.lockstep.then(R::default),
            hot: Vec::new(),
            waited: 0,
            is_asleep: true,
        };

        for Record::Own(updates) | Record::Learned(updates) in disk {
            node.replica.merge(updates, &node.site(ctx));
        }
        if let Some(update) = R::initial(ctx.id()) {
            node.originate(update, ctx);
        }
        node.wake(ctx);
        node
    }

    fn on_message(&mut self, from: NodeId, message: &Message<R>, ctx: &mut Context<Self>) {
        match message {
            Message::Mail(updates) | Message::Repair(updates) => _ = self.learn(updates, ctx),
            Message::Digest(digest, direction) => self.on_digest(from, digest, *direction, ctx),
            Message::AnyRumours => self.send_rumours(from, ctx),
            Message::Rumour(update) => self.on_rumour(from, update, ctx),
            Message::Known(digest) => self.on_known(digest, ctx),
            Message::Needed(digest) => self.note_feedback(digest, true),
            Message::Stored => {}
        }
        self.wake(ctx);
    }

    fn on_timer(&mut self, Round: Round, ctx: &mut Context<Self>) {
        // Start the round. In lockstep, peers see the data as it is now.
        self.replica.expire(&self.site(ctx));
        self.at_round_start = self.rules.lockstep.then(|| self.replica.clone());
        if self.rules.reset_counter {
            self.count_round();
        }

        if self.needs_rumour_round() {
            self.rumour_round(ctx);
        }
        if self.needs_anti_entropy() {
            self.anti_entropy_round(ctx);
        }

        // A node without a reason to call sleeps, and sets no timer.
        self.is_asleep = !self.has_calls();
        if !self.is_asleep {
            let now = ctx.now().0;
            let round = self.rules.round.0;
            let after = match self.rules.lockstep {
                // A timer can be a little early or late.
                true => (now + round / 2).next_multiple_of(round) - now,
                false => round,
            };
            ctx.set_timer(Round, Span(after));
        }
    }

    fn on_request(&mut self, request: &Request<R::Service>, ctx: &mut Context<Self>) {
        let (reply, update) = self.replica.execute(&request.op, &self.site(ctx));
        if let Some(update) = update {
            self.originate(update, ctx);
        }
        ctx.reply(request.id, reply);
        self.wake(ctx);
    }

    fn kind(message: &Message<R>) -> usize {
        message.kind()
    }

    fn size(message: &Message<R>) -> u32 {
        message.size() as u32
    }

    fn state_summary(&self) -> String {
        match self.hot.len() {
            0 => format!("{:?}", self.replica),
            hot => format!("{:?}; hot rumours: {hot}", self.replica),
        }
    }
}

impl<R: Replica> Gossip<R> {
    fn originate(&mut self, update: R, ctx: &mut Context<Self>) {
        self.replica.merge(&update, &self.site(ctx));
        self.store(Record::Own(update.clone()), ctx);
        if self.rules.direct_mail {
            ctx.broadcast(Message::Mail(update.clone()));
        }
        self.start_rumour(update);
    }

    /// Merges updates of another node, and returns what was new.
    fn learn(&mut self, updates: &R, ctx: &mut Context<Self>) -> Option<R> {
        let news = self.replica.merge(updates, &self.site(ctx))?;
        if news.compacts_log() {
            let compacted = if self.rules.compacts_to_news { &news } else { &self.replica };
            ctx.rewrite(vec![Record::Learned(compacted.clone())]);
        }
        self.store(Record::Learned(news.clone()), ctx);
        if R::DURABLE {
            ctx.send(ctx.id(), Message::Stored);
        }
        Some(news)
    }

    fn store(&self, record: Record<R>, ctx: &mut Context<Self>) {
        if R::DURABLE {
            ctx.append(record);
            if !self.rules.skips_sync {
                ctx.sync();
            }
        }
    }

    fn has_calls(&self) -> bool {
        self.needs_anti_entropy() || self.needs_rumour_round()
    }

    /// Starts the rounds when the node has a reason to call.
    fn wake(&mut self, ctx: &mut Context<Self>) {
        if self.is_asleep && self.has_calls() {
            self.is_asleep = false;
            let now = ctx.now().0;
            let round = self.rules.round.0;
            let after = match self.rules.lockstep {
                true => now.next_multiple_of(round) - now,
                false => ctx.rng().below(round),
            };
            ctx.set_timer(Round, Span(after));
        }
    }

    /// A random other node.
    fn peer(&self, ctx: &mut Context<Self>) -> NodeId {
        let me = ctx.id().0;
        let others = u64::from(ctx.nodes() - 1);
        let peer = match self.rules.same_peer {
            true => Rng::named(1, me.into()).below(others),
            false => ctx.rng().below(others),
        } as u32;
        NodeId(peer + u32::from(peer >= me))
    }

    fn site(&self, ctx: &Context<Self>) -> Site<R::Policy> {
        Site { id: ctx.id(), nodes: ctx.nodes(), wall: ctx.wall(), policy: self.policy }
    }
}

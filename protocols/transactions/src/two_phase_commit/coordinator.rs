//! The coordinator: it distributes the work, collects the votes, decides, and sends the decision to all
//! participants.

use super::bugs::Bug;
use super::config::Variant;
use super::message::{Answered, Message, Record, Tx, Vote};
use super::show::outcome;
use super::{Alarm, Ctx, Options, Timer, words};
use checkers::model::bank::{Bank, BankReply, Found, Step};
use common::session::{Known, Sessions};
use serde::Serialize;
use sim_core::{Fact, NodeId, NodeSet, Request, Time, VecMap, narrate};

/// The stage of a transaction at a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Stage {
    /// The participant was sent its part of the work.
    Asked,
    /// It has done its part, after the start with this number.
    Worked { life: u32 },
    /// It has voted.
    Voted(Vote),
    /// It has acknowledged the decision.
    Acked,
}

/// A participant's part of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Site {
    pub steps: Vec<Step>,
    pub stage: Stage,
    pub found: Vec<Found>,
}

impl Site {
    /// A participant that must receive the decision. After a restart, nothing else is known about it.
    pub(crate) fn uninformed() -> Site {
        Site { steps: Vec::new(), stage: Stage::Voted(Vote::Yes), found: Vec::new() }
    }

    fn writes(&self) -> bool {
        self.steps.iter().any(Step::writes)
    }
}

/// The phase of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Phase {
    /// The participants do their parts.
    Working,
    /// They vote.
    Preparing,
    /// They receive the decision.
    Decided { commits: bool },
}

/// A transaction that has not ended.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Open {
    /// The client's request; `None` after a crash.
    pub request: Option<Request<Bank>>,
    pub sites: VecMap<NodeId, Site>,
    pub phase: Phase,
    /// When unanswered messages are sent again.
    pub due: Time,
    /// When the transaction is aborted, unless it is decided.
    pub give_up: Time,
    /// Number of yes votes received. Only a planted bug uses it.
    pub yes_messages: u32,
}

impl Open {
    pub(crate) fn all(&self, holds: impl Fn(&Site) -> bool) -> bool {
        self.sites.values().all(holds)
    }

    /// The participants that need to know the decision.
    pub(crate) fn to_inform(&self) -> Vec<NodeId> {
        self.nodes(|site| site.stage != Stage::Voted(Vote::ReadOnly))
    }

    pub(crate) fn nodes(&self, holds: impl Fn(&Site) -> bool) -> Vec<NodeId> {
        self.sites.iter().filter(|(_, site)| holds(site)).map(|(node, _)| *node).collect()
    }
}

/// The coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Coordinator {
    pub(super) options: Options,
    pub(super) life: u32,
    /// The number of the last transaction since the start.
    pub(super) last: u32,
    pub(super) open: VecMap<Tx, Open>,
    pub(super) sessions: Sessions<BankReply>,
    /// Number of answered requests. It shows which sessions were used last.
    pub(super) answered: u64,
    /// Number of records in the log.
    pub(super) logged: u32,
    alarm: Alarm,
}

impl Coordinator {
    pub(super) fn new(options: Options, life: u32) -> Coordinator {
        Coordinator {
            options,
            life,
            last: 0,
            open: VecMap::new(),
            sessions: Sessions::default(),
            answered: 0,
            logged: 0,
            alarm: Alarm::default(),
        }
    }

    /// The presumed outcome.
    pub fn variant(&self) -> Variant {
        self.options.config.variant
    }

    /// The oldest transaction that has not ended.
    fn floor(&self) -> Tx {
        let next = Tx::new(self.life, self.last + 1);
        self.open.keys().next().copied().unwrap_or(next)
    }

    /// Starts a transaction for a client's request. A repeated request gets the same answer, or joins its open
    /// transaction.
    pub(super) fn on_request(&mut self, request: &Request<Bank>, ctx: &mut Ctx) {
        match self.sessions.find(request.id) {
            Known::Done(reply) => {
                let client = request.id.client.index() as u32;
                let number = request.id.number;
                ctx.claim(Fact::Deduplicates { client, number });
                ctx.reply(request.id, reply.clone());
            }
            Known::Forgotten => {}
            Known::Expired => ctx.expire(request.id),
            Known::New => {
                let serves_request =
                    |open: &Open| open.request.as_ref().is_some_and(|other| other.id == request.id);
                if !self.open.values().any(serves_request) {
                    self.begin(request, ctx);
                }
            }
        }

        self.arm(ctx);
    }

    /// Splits a request into a part for each participant, and sends out the work.
    fn begin(&mut self, request: &Request<Bank>, ctx: &mut Ctx) {
        self.last += 1;
        let tx = Tx::new(self.life, self.last);

        // The participants are the nodes after the coordinator.
        let is_order = request.op.order().is_some();
        let parts = if is_order { Default::default() } else { request.op.parts(ctx.nodes() - 1) };
        let sites = parts.into_iter().map(|(site, steps)| {
            (NodeId(site + 1), Site { steps, stage: Stage::Asked, found: Vec::new() })
        });

        let now = ctx.now();
        let config = &self.options.config;
        let open = Open {
            request: Some(request.clone()),
            sites: sites.collect(),
            phase: Phase::Working,
            due: now + config.retry,
            give_up: now + config.give_up,
            yes_messages: 0,
        };

        self.open.insert(tx, open);
        if is_order {
            self.hand_out(tx, ctx);
        }
        narrate!(
            ctx,
            Routine,
            "starts transaction {tx:?} at {}",
            NodeSet::from_iter(self.open[&tx].sites.keys().copied()).in_words()
        );
        ctx.claim(Fact::Begins { transaction: tx.0 });
        self.ask(tx, ctx);
    }

    pub(super) fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Ctx) {
        match *message {
            Message::Done { tx, life, ref found } => self.on_done(from, tx, life, found, ctx),
            Message::Failed { tx } => self.on_failed(tx, ctx),
            Message::Vote { tx, vote } => self.on_vote(from, tx, vote, ctx),
            Message::Ack { tx } => self.on_ack(from, tx, ctx),
            Message::Inquiry { tx } => self.on_inquiry(from, tx, ctx),
            _ => {}
        }

        self.checkpoint(ctx);
        self.arm(ctx);
    }

    /// Sends unanswered messages again, and aborts transactions that take too long.
    pub(super) fn on_retry(&mut self, ctx: &mut Ctx) {
        let now = self.alarm.rung(ctx);
        let due = self.open.iter().filter(|(_, open)| open.due <= now).map(|(tx, _)| *tx);

        for tx in due.collect::<Vec<Tx>>() {
            let Some(open) = self.open.get_mut(&tx) else { continue };
            open.due = ctx.now() + self.options.config.retry;
            let is_late = open.give_up <= now;
            if is_late && !matches!(open.phase, Phase::Decided { .. }) {
                narrate!(ctx, Refusal, "gives up, because a participant has not responded in time");
            }

            // A late transaction may abort only while it is undecided. A decision is repeated until all know it.
            match open.phase {
                Phase::Working if is_late => self.roll_back(tx, BankReply::Aborted, ctx),
                Phase::Preparing if is_late => self.abort(tx, BankReply::Aborted, true, ctx),
                Phase::Working | Phase::Preparing => self.ask(tx, ctx),
                Phase::Decided { commits } => self.send_decision(tx, commits, |_| true, ctx),
            }
        }

        self.checkpoint(ctx);
        self.arm(ctx);
    }

    pub(super) fn arm(&mut self, ctx: &mut Ctx) {
        let due = self.open.values().map(|open| open.due).min();
        self.alarm.set(Timer::Retry, due, ctx);
    }

    /// Sends the message of the current phase to all participants that have not answered it.
    fn ask(&self, tx: Tx, ctx: &mut Ctx) {
        let Some(open) = self.open.get(&tx) else { return };
        let Some(request) = open.request.as_ref().map(|request| request.id) else { return };
        let floor = self.floor();
        let peers = self.voters(open);
        if open.phase == Phase::Preparing {
            let is_asked = |site: &Site| matches!(site.stage, Stage::Worked { .. });
            narrate!(
                ctx,
                Routine,
                "asks {} to vote on {tx:?}",
                NodeSet::from_iter(open.nodes(is_asked)).in_words()
            );
        }

        for (node, site) in &open.sites {
            match (open.phase, site.stage) {
                (Phase::Working, Stage::Asked) => {
                    let steps = site.steps.clone();
                    ctx.send(*node, Message::Work { tx, floor, request, steps });
                }
                (Phase::Preparing, Stage::Worked { life }) => {
                    let peers = peers.clone();
                    ctx.send(*node, Message::Prepare { tx, floor, life, peers });
                }
                _ => {}
            }
        }
    }

    /// The participants that will be in doubt after a yes vote.
    pub(super) fn voters(&self, open: &Open) -> Vec<NodeId> {
        open.nodes(|site| site.writes() || !self.options.config.read_only)
    }

    /// A participant has done its part of the work. When all have, the vote starts.
    fn on_done(&mut self, from: NodeId, tx: Tx, life: u32, found: &[Found], ctx: &mut Ctx) {
        // The transaction has ended, so the participant must release its locks.
        let Some(open) = self.open.get_mut(&tx) else {
            return ctx.send(from, Message::Rollback { tx });
        };

        let Some(site) = open.sites.get_mut(&from) else { return };
        match site.stage {
            // This answer is about earlier steps of an order.
            Stage::Asked
                if matches!(found, [Found::Task { .. }, ..]) && found.len() < site.steps.len() =>
            {
                return;
            }
            Stage::Asked if found.contains(&Found::Task { is_refused: true }) => {
                narrate!(ctx, Refusal, "gives up, because {from} has refused its step");
                return self.roll_back(tx, BankReply::Declined, ctx);
            }
            Stage::Asked => {
                site.stage = Stage::Worked { life };
                site.found = found.to_vec();
            }
            // The participant has crashed and repeated its work. The data that it read first is no longer
            // locked.
            Stage::Worked { life: known } if known != life && open.phase == Phase::Working => {
                narrate!(ctx, Refusal, "gives up, because {from} has restarted and lost its locks");
                return self.roll_back(tx, BankReply::Aborted, ctx);
            }
            _ => return,
        }

        if open.phase == Phase::Working && open.all(|site| site.stage != Stage::Asked) {
            if self.hand_out(tx, ctx) { self.ask(tx, ctx) } else { self.prepare(tx, ctx) }
        }
    }

    /// Phase one: asks for votes.
    fn prepare(&mut self, tx: Tx, ctx: &mut Ctx) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        open.phase = Phase::Preparing;
        open.due = ctx.now() + self.options.config.retry;
        open.give_up = ctx.now() + self.options.config.give_up;

        // The planted bug treats the last participant as if it had already voted.
        if self.options.on(Bug::ParticipantLeftOut)
            && open.sites.len() > 1
            && let Some(last) = open.sites.values_mut().next_back()
        {
            last.stage = Stage::Voted(Vote::ReadOnly);
        }

        // Under presumed commit, the log must name the participants first. Otherwise, a crash would make the undecided
        // transaction look committed.
        let sites = self.open.get(&tx).map(|open| self.voters(open)).unwrap_or_default();
        if self.initiates() && !sites.is_empty() {
            self.log(Record::Initiation { tx, sites }, ctx);
            ctx.sync();
            narrate!(ctx, Routine, "logs the participants");
        }

        self.ask(tx, ctx);
    }

    /// Whether the participants are logged before the vote.
    pub(super) fn initiates(&self) -> bool {
        self.variant() == Variant::PresumedCommit
            && !self.options.on(Bug::PresumeCommitWithoutInitiation)
    }

    /// Aborts a transaction whose work has failed. After PREPARE was sent, the message is ignored: it may be
    /// from before the participant's restart, and the participant may have repeated its work and voted yes.
    /// If the work has failed since the restart, the participant answers PREPARE with no.
    fn on_failed(&mut self, tx: Tx, ctx: &mut Ctx) {
        if self.open.get(&tx).is_some_and(|open| open.phase == Phase::Working) {
            self.roll_back(tx, BankReply::Aborted, ctx);
        }
    }

    /// Records a participant's vote.
    fn on_vote(&mut self, from: NodeId, tx: Tx, vote: Vote, ctx: &mut Ctx) {
        let Some(open) = self.open.get_mut(&tx) else {
            // The transaction has ended. A participant that votes yes now is in doubt, and gets the same
            // answer as to an inquiry.
            if vote == Vote::Yes {
                self.on_inquiry(from, tx, ctx);
            }
            return;
        };

        // Count the vote, but let only the first one of a participant set its stage.
        let Some(site) = open.sites.get_mut(&from) else { return };
        open.yes_messages += u32::from(vote == Vote::Yes);
        if matches!(site.stage, Stage::Worked { .. }) {
            site.stage = Stage::Voted(vote);
        }

        match open.phase {
            Phase::Working => {}
            Phase::Preparing => self.count(tx, vote, ctx),
            Phase::Decided { commits: true } => {}
            Phase::Decided { commits: false } => {
                // Answer a late yes with the abort. Under presumed nothing, all participants have received it already.
                if vote == Vote::Yes && self.variant() != Variant::PresumedNothing {
                    ctx.send(from, Message::Decision { tx, commits: false });
                }
                self.end_when_all_know(tx, ctx);
            }
        }
    }

    /// Handles a vote on a transaction that is not decided.
    fn count(&mut self, tx: Tx, vote: Vote, ctx: &mut Ctx) {
        // One no is enough to abort.
        if let Vote::No { declined } = vote {
            let reply = if declined { BankReply::Declined } else { BankReply::Aborted };
            return self.abort(tx, reply, false, ctx);
        }

        // The transaction commits when all have voted, because no vote was no.
        let Some(open) = self.open.get(&tx) else { return };
        let miscounts = self.options.on(Bug::VoteCountNotSet)
            && open.yes_messages as usize >= self.voters(open).len();
        let ignores_readers = self.options.on(Bug::ReadOnlyVoteNotCounted);
        let consents = |site: &Site| match site.stage {
            Stage::Voted(Vote::ReadOnly) => !ignores_readers,
            stage => matches!(stage, Stage::Voted(_)),
        };
        narrate!(ctx, Routine, "counts the votes ({})", words::votes(open));
        if open.all(consents) || miscounts {
            self.commit(tx, ctx);
        }
    }

    /// Aborts a transaction before PREPARE was sent. No participant is in doubt, so no log record is needed.
    fn roll_back(&mut self, tx: Tx, reply: BankReply, ctx: &mut Ctx) {
        let Some(open) = self.open.remove(&tx) else { return };
        ctx.claim(Fact::Concludes { transaction: tx.0, commits: false });
        ctx.claim(Fact::Ends { transaction: tx.0 });
        open.sites.keys().for_each(|node| ctx.send(*node, Message::Rollback { tx }));

        if let Some(request) = open.request {
            let answer = self.answer(&request, reply);
            self.reply_durably(answer, ctx);
        }
    }

    /// Stores the answer to a client, which is final.
    pub(super) fn answer(&mut self, request: &Request<Bank>, reply: BankReply) -> Answered {
        self.answered += 1;
        let id = request.id;
        let oldest = request.oldest;
        let max = self.options.config.sessions;
        self.sessions.record(id, oldest, reply.clone(), self.answered, max);
        Answered { id, oldest, reply }
    }

    /// Sends an answer after it is on disk. A client that was told that its transaction aborted must never
    /// see it committed, even if a copy of its request arrives after a crash of the coordinator. Only the
    /// client waits for the disk.
    pub(super) fn reply_durably(&mut self, answer: Answered, ctx: &mut Ctx) {
        let id = answer.id;
        let reply = answer.reply.clone();
        self.log(Record::Answered(answer), ctx);
        ctx.sync();
        ctx.reply(id, reply);
    }

    pub(super) fn log(&mut self, record: Record, ctx: &mut Ctx) {
        self.logged += 1;
        ctx.append(record);
    }

    /// Whether the transaction is open and not decided.
    pub fn is_undecided(&self, tx: Tx) -> bool {
        let phase = self.open.get(&tx).map(|open| open.phase);
        matches!(phase, Some(Phase::Working | Phase::Preparing))
    }

    /// The transactions that have not ended.
    pub fn open(&self) -> impl Iterator<Item = Tx> + '_ {
        self.open.keys().copied()
    }

    pub(super) fn state_summary(&self) -> String {
        let open = self.open.iter().map(|(tx, open)| {
            let phase = match open.phase {
                Phase::Working => "working".to_owned(),
                Phase::Preparing => "preparing".to_owned(),
                Phase::Decided { commits } => format!("sending {}", outcome(commits)),
            };
            format!("{tx:?} {phase}")
        });
        let open: Vec<String> = open.collect();
        format!(
            "start {}: {}",
            self.life,
            if open.is_empty() { "idle".into() } else { open.join(", ") }
        )
    }
}

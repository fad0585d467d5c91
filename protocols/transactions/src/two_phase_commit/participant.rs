//! A participant: it runs its part of a transaction under locks, votes, and follows the decision.

use super::bugs::Bug;
use super::config::Variant;
use super::locks::{Locks, Mode, Verdict, wants};
use super::message::{Message, Record, Tx, Vote, Write};
use super::show;
use super::{Alarm, COORDINATOR, Ctx, Options, Timer};
use checkers::model::bank::{Bank, Declined, Found, Item, Step};
use serde::Serialize;
use sim_core::{CompactSort, Fact, NodeId, Time, VecMap, narrate};
use std::collections::BTreeMap;

/// The stage of a transaction at this participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Stage {
    /// It waits for locks.
    Waiting,
    /// It runs steps of an order, which take time.
    Working,
    /// The work is done in a workspace, and can still be discarded.
    Worked { found: Vec<Found>, writes: Vec<Write>, declined: bool },
    /// The participant has voted yes and is in doubt.
    Prepared { peers: Vec<NodeId>, writes: Vec<Write>, in_doubt_too: Vec<NodeId> },
}

/// A transaction's part at this participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Branch {
    pub steps: Vec<Step>,
    /// How many of them are done. The steps of an order arrive one after another.
    pub done: usize,
    pub stage: Stage,
    /// When its current time limit ends.
    pub due: Time,
}

impl Branch {
    /// Whether the participant has voted yes, and so must wait for the decision.
    fn is_in_doubt(&self) -> bool {
        matches!(self.stage, Stage::Prepared { .. })
    }

    fn timer(&self) -> Timer {
        match self.stage {
            Stage::Waiting => Timer::Lock,
            Stage::Working => Timer::Work,
            Stage::Worked { .. } => Timer::Idle,
            Stage::Prepared { .. } => Timer::Doubt,
        }
    }
}

/// How a transaction has ended at this participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Over {
    /// It was aborted before a yes vote, and will never get one.
    Refused,
    /// It only read data.
    ReadOnly,
    /// It ended with this decision.
    Concluded { commits: bool },
}

/// A participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Participant {
    pub(super) options: Options,
    pub(super) life: u32,
    /// All transactions before this one have ended at the coordinator.
    pub(super) floor: Tx,
    /// The committed data.
    pub(super) bank: Bank,
    pub(super) branches: VecMap<Tx, Branch>,
    pub(super) locks: Locks,
    /// Transactions that have ended at this participant: all that have not ended at the coordinator, and the
    /// last ones that have.
    pub(super) over: BTreeMap<Tx, Over>,
    /// Number of records in the log.
    pub(super) logged: u32,
    alarms: [Alarm; 4],
}

/// Number of transactions that are remembered after they have also ended at the coordinator. Another
/// participant that is in doubt and cut off from the coordinator may still ask about them.
const REMEMBERED: usize = 256;

const TIMERS: [Timer; 4] = [Timer::Lock, Timer::Idle, Timer::Doubt, Timer::Work];

impl Participant {
    pub(super) fn new(options: Options, life: u32) -> Participant {
        Participant {
            options,
            life,
            floor: Tx::default(),
            bank: Bank::default(),
            branches: VecMap::new(),
            locks: Locks::default(),
            over: BTreeMap::new(),
            logged: 0,
            alarms: [Alarm::default(); 4],
        }
    }

    pub(super) fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Ctx) {
        match *message {
            Message::Work { tx, floor, ref steps, .. } => {
                self.pass(floor, ctx);
                self.on_work(tx, steps, ctx);
            }
            Message::Rollback { tx } => self.on_rollback(tx, ctx),
            Message::Prepare { tx, floor, life, ref peers } => {
                self.pass(floor, ctx);
                self.on_prepare(tx, life, peers, ctx);
            }
            Message::Decision { tx, commits } => self.on_decision(tx, commits, ctx),
            Message::PeerInquiry { tx } => self.on_peer_inquiry(from, tx, ctx),
            Message::PeerAnswer { tx, commits } => self.on_peer_answer(from, tx, commits, ctx),
            _ => {}
        }

        self.checkpoint(ctx);
        self.arm(ctx);
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx) {
        let Some(index) = TIMERS.iter().position(|other| *other == timer) else { return };
        let now = self.alarms[index].rung(ctx);
        let is_due = |branch: &Branch| branch.timer() == timer && branch.due <= now;
        let due: Vec<Tx> =
            self.branches.iter().filter(|(_, branch)| is_due(branch)).map(|(tx, _)| *tx).collect();

        for tx in due {
            match timer {
                // A participant in doubt may only ask. Before its yes vote, it may abort.
                Timer::Doubt => self.inquire(tx, ctx),
                Timer::Work => self.work(tx, ctx),
                _ => {
                    narrate!(ctx, Refusal, "gives up, which it may do because it has not voted");
                    self.give_up(tx, ctx);
                }
            }
        }

        self.arm(ctx);
    }

    pub(super) fn arm(&mut self, ctx: &mut Ctx) {
        for (index, timer) in TIMERS.into_iter().enumerate() {
            let timed = self.branches.values().filter(|branch| branch.timer() == timer);
            let due = timed.map(|branch| branch.due).min();
            self.alarms[index].set(timer, due, ctx);
        }
    }

    /// The coordinator has ended all transactions before this one. Aborts those of them that have no yes
    /// vote, because they will never be prepared, and forgets the oldest ones that have ended.
    fn pass(&mut self, floor: Tx, ctx: &mut Ctx) {
        if floor <= self.floor {
            return;
        }
        self.floor = floor;

        let passed = self.branches.range(..floor);
        let unprepared = passed.filter(|(_, branch)| !branch.is_in_doubt());
        let unprepared: Vec<Tx> = unprepared.map(|(tx, _)| *tx).collect();
        let frees = !unprepared.is_empty();
        unprepared.into_iter().for_each(|tx| self.refuse(tx, ctx));

        while self.over.len() > REMEMBERED
            && self.over.first_key_value().is_some_and(|(tx, _)| *tx < floor)
        {
            self.over.pop_first();
        }

        if frees {
            self.grant(ctx);
        }
    }

    /// Starts this participant's part of a transaction, which first needs its locks.
    fn on_work(&mut self, tx: Tx, steps: &[Step], ctx: &mut Ctx) {
        if tx < self.floor {
            return;
        }

        // The coordinator repeats its request until it has an answer, so the work may already be known.
        match (self.branches.get(&tx), self.over.get(&tx)) {
            (Some(Branch { stage: Stage::Worked { .. }, done, .. }), _) if steps.len() > *done => {
                // It asks again below, for the rows of all its steps. No other order wants them.
                self.locks.release(tx);
            }
            (Some(_), _) => return self.send_done(tx, ctx),
            (None, Some(Over::Refused)) => {
                return ctx.send(COORDINATOR, Message::Failed { tx });
            }
            (None, Some(_)) => return,
            (None, None) => {}
        }

        let due = ctx.now() + self.options.config.lock_wait;
        let done = self.branches.get(&tx).map_or(0, |branch| branch.done);
        let branch = Branch { steps: steps.to_vec(), done, stage: Stage::Waiting, due };
        self.branches.insert(tx, branch);

        // The work runs as soon as the transaction has all its locks.
        self.locks.ask(tx, wants(steps));
        self.grant(ctx);
        if self.locks.waiting().contains(&tx) {
            ctx.claim(Fact::Waits { transaction: tx.0 });
        }
    }

    /// Grants locks, starting with the oldest transaction, until nothing changes.
    pub(super) fn grant(&mut self, ctx: &mut Ctx) {
        let rule = self.options.config.deadlock;
        loop {
            let mut changed = false;
            for tx in self.locks.waiting() {
                let branches = &self.branches;
                let in_doubt = |holder: Tx| branches.get(&holder).is_some_and(Branch::is_in_doubt);
                let verdict = self.locks.judge(tx, rule, in_doubt);
                changed |= verdict != Verdict::Waits;
                match verdict {
                    Verdict::Waits => {}
                    Verdict::Granted => {
                        ctx.claim(Fact::Acquires { transaction: tx.0 });
                        if !self.begin_tasks(tx, ctx) {
                            self.work(tx, ctx);
                        }
                    }
                    Verdict::Dies => {
                        narrate!(
                            ctx,
                            Refusal,
                            "refuses {tx:?}, because an older transaction holds its lock"
                        );
                        self.fail(tx, ctx);
                    }
                    Verdict::Wounds(younger) => {
                        narrate!(
                            ctx,
                            Refusal,
                            "takes locks back, because the older {tx:?} needs them"
                        );
                        younger.into_iter().for_each(|tx| self.fail(tx, ctx));
                    }
                }
            }

            if !changed {
                return;
            }
        }
    }

    /// Runs the work in a workspace. If an account holds too little money, the participant reports this only
    /// with its vote, like a constraint that is checked at the end.
    fn work(&mut self, tx: Tx, ctx: &mut Ctx) {
        let Some(branch) = self.branches.get(&tx) else { return };
        narrate!(ctx, Routine, "does its part of {tx:?} ({})", Step::describe_all(&branch.steps));

        // Run the steps on a copy of the items that they touch.
        let before = self.view(branch.steps.iter().map(Step::item), ctx);
        let mut space = before.clone();
        let mut found = Vec::new();
        let mut declined = false;
        for step in &branch.steps {
            match space.run(step) {
                Ok(seen) => found.extend(seen),
                Err(Declined) => declined = true,
            }
        }

        // Keep the changes until the vote. The locks stay held, so that no other transaction changes what this one
        // read.
        let changed = branch.steps.iter().filter(|step| step.writes()).map(Step::item);
        let writes = writes(changed.collect(), &before, &space);
        let only_reads = writes.is_empty();
        let due = ctx.now() + self.options.config.patience();
        if let Some(branch) = self.branches.get_mut(&tx) {
            branch.done = branch.steps.len();
            branch.stage = Stage::Worked { found, writes, declined };
            branch.due = due;
        }

        self.send_done(tx, ctx);
        if only_reads && self.options.on(Bug::ReadersReleaseEarly) {
            self.locks.release(tx);
        }
    }

    fn send_done(&self, tx: Tx, ctx: &mut Ctx) {
        if let Some(Branch { stage: Stage::Worked { found, .. }, .. }) = self.branches.get(&tx) {
            let life = self.life;
            let found = found.clone();
            ctx.send(COORDINATOR, Message::Done { tx, life, found });
        }
    }

    /// Aborts its part of the transaction and informs the coordinator.
    fn fail(&mut self, tx: Tx, ctx: &mut Ctx) {
        self.refuse(tx, ctx);
        ctx.send(COORDINATOR, Message::Failed { tx });
    }

    /// Aborts its part after a time limit has passed.
    fn give_up(&mut self, tx: Tx, ctx: &mut Ctx) {
        self.fail(tx, ctx);
        self.grant(ctx);
    }

    fn on_rollback(&mut self, tx: Tx, ctx: &mut Ctx) {
        let is_prepared = self.branches.get(&tx).is_some_and(Branch::is_in_doubt);
        if !is_prepared && tx >= self.floor {
            self.refuse(tx, ctx);
            self.grant(ctx);
        }
    }

    /// Aborts a transaction that has no yes vote yet. Every participant may do this on its own.
    pub(super) fn refuse(&mut self, tx: Tx, ctx: &mut Ctx) {
        if self.branches.remove(&tx).is_some() {
            self.locks.release(tx);
            ctx.claim(Fact::Votes { transaction: tx.0, yes: false });
        }
        self.over.entry(tx).or_insert(Over::Refused);
    }

    /// Phase one: votes on a transaction. A repeated PREPARE gets the same vote.
    fn on_prepare(&mut self, tx: Tx, life: u32, peers: &[NodeId], ctx: &mut Ctx) {
        let vote = match self.branches.get(&tx).map(|branch| &branch.stage) {
            Some(Stage::Prepared { .. }) => Vote::Yes,

            // Let the work decide the vote, if the coordinator asks about this start of the node (`life`).
            Some(Stage::Worked { writes, declined, .. }) if life == self.life => {
                if *declined {
                    Vote::No { declined: true }
                } else if writes.is_empty() && self.options.config.read_only {
                    return self.vote_read_only(tx, ctx);
                } else {
                    let writes = writes.clone();
                    return self.vote_yes(tx, peers, writes, ctx);
                }
            }

            // Vote no if the coordinator knows only the work from before a restart, whose locks were lost.
            Some(_) => Vote::No { declined: false },

            // The transaction has ended here, or a crash has lost it. Send no vote if it is decided, or so old that it
            // is below the `floor`.
            None => match self.over.get(&tx) {
                Some(Over::ReadOnly) => Vote::ReadOnly,
                Some(Over::Concluded { .. }) => return,
                Some(Over::Refused) => Vote::No { declined: false },
                None if tx < self.floor => return,
                None => Vote::No { declined: false },
            },
        };

        // After a no, the transaction cannot commit, so the participant aborts without waiting for the decision.
        if let Vote::No { declined } = vote {
            let why = if declined {
                "an account has too little money"
            } else {
                "it no longer has the work"
            };
            narrate!(ctx, Refusal, "votes no on {tx:?}, because {why}");
            self.refuse(tx, ctx);
            self.grant(ctx);
        }
        ctx.send(COORDINATOR, Message::Vote { tx, vote });
    }

    /// Votes yes. All that the commit needs is on disk before the vote is sent.
    fn vote_yes(&mut self, tx: Tx, peers: &[NodeId], writes: Vec<Write>, ctx: &mut Ctx) {
        let due = ctx.now() + self.options.config.inquire;
        let Some(branch) = self.branches.get_mut(&tx) else { return };
        let in_doubt_too = Vec::new();
        branch.due = due;
        branch.stage =
            Stage::Prepared { peers: peers.to_vec(), writes: writes.clone(), in_doubt_too };

        // A yes vote is a promise that must survive a crash.
        self.log(Record::Prepared { tx, peers: peers.to_vec(), writes }, ctx);
        if !self.options.on(Bug::VoteBeforeForce) {
            ctx.sync();
        }

        ctx.claim(Fact::Votes { transaction: tx.0, yes: true });
        ctx.send(COORDINATOR, Message::Vote { tx, vote: Vote::Yes });

        if self.options.on(Bug::ShownWhenPrepared) {
            self.locks.release(tx);
            self.grant(ctx);
        }
    }

    /// The data that the work starts with. It contains only committed data, except with a planted bug, which
    /// also shows data of transactions in doubt.
    fn view(&self, items: impl Iterator<Item = Item> + Clone, ctx: &mut Ctx) -> Bank {
        let mut space = self.bank.excerpt(items.clone());
        for (tx, branch) in &self.branches {
            let Stage::Prepared { writes, .. } = &branch.stage else { continue };
            let concerned = locked_by(writes);
            let is_seen = items.clone().any(|item| concerned.contains_key(&item));
            if is_seen && self.options.on(Bug::ShownWhenPrepared) {
                apply(&mut space, writes);
                ctx.claim(Fact::Shows { transaction: tx.0 });
            }
        }
        space
    }

    /// Votes read-only. The transaction now holds all its locks at all participants, so this one may release
    /// its own.
    fn vote_read_only(&mut self, tx: Tx, ctx: &mut Ctx) {
        narrate!(ctx, Routine, "votes read-only on {tx:?}, which releases its locks");
        self.branches.remove(&tx);
        self.locks.release(tx);
        self.over.insert(tx, Over::ReadOnly);
        ctx.claim(Fact::Ends { transaction: tx.0 });
        ctx.send(COORDINATOR, Message::Vote { tx, vote: Vote::ReadOnly });
        self.grant(ctx);
    }

    /// Handles a decision of the coordinator, which may also be the answer to an inquiry.
    fn on_decision(&mut self, tx: Tx, commits: bool, ctx: &mut Ctx) {
        if self.branches.get(&tx).is_some_and(Branch::is_in_doubt) {
            self.conclude(tx, commits, ctx);
        } else if !commits && tx >= self.floor {
            // This participant has not voted yes, and must never do so now.
            self.refuse(tx, ctx);
            self.grant(ctx);
        }

        // The coordinator waits for an acknowledgement only if it would presume the wrong outcome.
        if !self.is_presumed(commits) {
            ctx.send(COORDINATOR, Message::Ack { tx });
        }
    }

    /// Whether the variant presumes this outcome, which then needs no acknowledgement.
    fn is_presumed(&self, commits: bool) -> bool {
        match self.options.config.variant {
            Variant::PresumedNothing => false,
            Variant::PresumedAbort => !commits,
            Variant::PresumedCommit => commits,
        }
    }

    /// Applies a decision. The record needs no sync if the coordinator does not wait for an acknowledgement.
    pub(super) fn conclude(&mut self, tx: Tx, commits: bool, ctx: &mut Ctx) {
        let Some(branch) = self.branches.remove(&tx) else { return };
        if let Stage::Prepared { writes, .. } = branch.stage
            && commits
        {
            apply(&mut self.bank, &writes);
        }

        // After an acknowledgement, the coordinator may forget the outcome, so it must be on disk here first.
        self.log(Record::Outcome { tx, commits }, ctx);
        if !self.is_presumed(commits) && !self.options.on(Bug::AckBeforeForce) {
            ctx.sync();
        }

        // The doubt is over, and other transactions may get the locks.
        self.over.insert(tx, Over::Concluded { commits });
        self.locks.release(tx);
        ctx.claim(Fact::Concludes { transaction: tx.0, commits });
        self.grant(ctx);
    }

    pub(super) fn log(&mut self, record: Record, ctx: &mut Ctx) {
        self.logged += 1;
        ctx.append(record);
    }

    /// The transactions that are in doubt here.
    pub fn in_doubt(&self) -> impl Iterator<Item = Tx> + '_ {
        let doubts = self.branches.iter().filter(|(_, branch)| branch.is_in_doubt());
        doubts.map(|(tx, _)| *tx)
    }

    /// The locks of a transaction at this participant.
    pub fn locked(&self, tx: Tx) -> Option<&BTreeMap<Item, Mode>> {
        self.locks.held(tx)
    }

    /// The committed data.
    pub fn bank(&self) -> &Bank {
        &self.bank
    }

    /// Whether no transaction is open here.
    pub fn is_idle(&self) -> bool {
        self.branches.is_empty()
    }

    pub(super) fn state_summary(&self) -> String {
        let branches = self.branches.iter().map(|(tx, branch)| match &branch.stage {
            Stage::Waiting => format!("{tx:?} waits for locks"),
            Stage::Working => format!("{tx:?} works"),
            Stage::Worked { writes, .. } => format!("{tx:?} has done {}", show::writes(writes)),
            Stage::Prepared { writes, .. } => {
                format!("{tx:?} is in doubt: {}", show::writes(writes))
            }
        });
        let branches: Vec<String> = branches.collect();
        let idle = if branches.is_empty() { "idle".to_owned() } else { branches.join(", ") };
        format!("start {}: {idle}, {:?}", self.life, self.bank)
    }
}

/// The new values of these items, for the log.
fn writes(changed: Vec<Item>, before: &Bank, after: &Bank) -> Vec<Write> {
    let mut items = changed;
    items.compact_sort_by(Ord::cmp);
    items.dedup();
    let write = |item: &Item| match *item {
        Item::Account(account) => Write::Balance { account, balance: after.balance(account) },
        Item::List(key) => {
            let known = before.list(key).len();
            Write::Append { key, values: after.list(key)[known..].to_vec() }
        }
        Item::Row { service, order } => Write::Row { service, order },
    };
    items.iter().map(write).collect()
}

/// Applies the changes of a transaction.
pub(super) fn apply(bank: &mut Bank, writes: &[Write]) {
    for write in writes {
        match write {
            Write::Balance { account, balance } => bank.set_balance(*account, *balance),
            Write::Append { key, values } => {
                values.iter().for_each(|value| {
                    // Appending always succeeds.
                    let _ = bank.run(&Step::Append { key: *key, value: *value });
                });
            }
            // No request reads the row of an order, so its log record is all that it needs.
            Write::Row { .. } => {}
        }
    }
}

/// The locks that these changes need.
pub(super) fn locked_by(writes: &[Write]) -> BTreeMap<Item, Mode> {
    let item = |write: &Write| match write {
        Write::Balance { account, .. } => Item::Account(*account),
        Write::Append { key, .. } => Item::List(*key),
        Write::Row { service, order } => Item::Row { service: *service, order: *order },
    };
    writes.iter().map(|write| (item(write), Mode::Exclusive)).collect()
}

//! Phase two: the decision, and which participants must know it before the coordinator may forget it.

use super::Ctx;
use super::bugs::Bug;
use super::config::Variant;
use super::coordinator::{Coordinator, Phase, Site, Stage};
use super::message::{Message, Record, Tx, Vote};
use super::show::outcome;
use checkers::model::bank::{BankReply, Found};
use sim_core::{Fact, NodeId, narrate};
use std::collections::BTreeMap;

impl Coordinator {
    /// Commits a transaction after all have voted yes. It is committed once the COMMIT record is on disk.
    pub(super) fn commit(&mut self, tx: Tx, ctx: &mut Ctx) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        let commits = true;
        open.phase = Phase::Decided { commits };
        open.due = ctx.now() + self.options.config.retry;

        // Build the client's answer from what the participants have found. Node 0 is the coordinator, so node 1 is
        // participant 0.
        let Some(request) = open.request.clone() else { return };
        let found: BTreeMap<u32, Vec<Found>> =
            open.sites.iter().map(|(node, site)| (node.0 - 1, site.found.clone())).collect();
        let reply = request.op.reply(ctx.nodes() - 1, &found);
        let sites = open.nodes(|site| site.stage == Stage::Voted(Vote::Yes));

        // These planted bugs reveal the decision before it is on disk.
        if self.options.on(Bug::ReplyBeforeDecision) {
            ctx.reply(request.id, reply.clone());
        }
        if self.options.on(Bug::DecideBeforeForce) {
            self.send_decision(tx, commits, |_| true, ctx);
        }

        // Sync the decision: this is the commit point. If no participant has voted yes, none needs the record.
        let answer = self.answer(&request, reply.clone());
        if !sites.is_empty() {
            self.log(Record::Decision { tx, commits, sites, answer }, ctx);
            ctx.sync();
        }
        ctx.claim(Fact::Concludes { transaction: tx.0, commits });

        // Only now may the client and all participants learn the decision.
        ctx.reply(request.id, reply);
        self.send_decision(tx, commits, |_| true, ctx);

        // Under presumed commit, a forgotten transaction counts as committed, so no acknowledgements are needed.
        match self.variant() {
            Variant::PresumedCommit => self.forget(tx, ctx),
            _ => self.end_when_all_know(tx, ctx),
        }
    }

    /// Aborts a transaction after PREPARE was sent. Participants that have voted yes receive the decision.
    /// The others receive it when they vote yes or, if the time limit has passed, at once.
    pub(super) fn abort(&mut self, tx: Tx, reply: BankReply, is_late: bool, ctx: &mut Ctx) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        let commits = false;
        open.phase = Phase::Decided { commits };
        open.due = ctx.now() + self.options.config.retry;

        let Some(request) = open.request.clone() else { return };
        let sites = open.to_inform();
        let answer = self.answer(&request, reply.clone());
        let in_doubt = |site: &Site| is_late || site.stage == Stage::Voted(Vote::Yes);

        match self.variant() {
            // The abort is on disk first, and is remembered until all have acknowledged it.
            Variant::PresumedNothing => {
                self.log(Record::Decision { tx, commits, sites, answer }, ctx);
                ctx.sync();
                ctx.claim(Fact::Concludes { transaction: tx.0, commits });
                self.send_decision(tx, commits, |_| true, ctx);
                ctx.reply(request.id, reply);
                self.end_when_all_know(tx, ctx);
            }

            // A forgotten transaction counts as aborted, so the coordinator forgets it at once.
            Variant::PresumedAbort => {
                ctx.claim(Fact::Concludes { transaction: tx.0, commits });
                self.send_decision(tx, commits, in_doubt, ctx);
                self.forget(tx, ctx);
                self.reply_durably(answer, ctx);
            }

            // A forgotten transaction would count as committed, so the coordinator waits until all know.
            Variant::PresumedCommit => {
                ctx.claim(Fact::Concludes { transaction: tx.0, commits });
                self.send_decision(tx, commits, in_doubt, ctx);
                self.end_when_all_know(tx, ctx);
                self.reply_durably(answer, ctx);
            }
        }
    }

    /// Sends the decision to those of the selected participants that do not know it.
    pub(super) fn send_decision(
        &self,
        tx: Tx,
        commits: bool,
        is_selected: impl Fn(&Site) -> bool,
        ctx: &mut Ctx,
    ) {
        let Some(open) = self.open.get(&tx) else { return };
        for (node, site) in &open.sites {
            let is_due = match site.stage {
                Stage::Voted(Vote::No { .. } | Vote::ReadOnly) | Stage::Acked => false,
                Stage::Asked | Stage::Worked { .. } | Stage::Voted(Vote::Yes) => true,
            };
            if is_due && is_selected(site) {
                ctx.send(*node, Message::Decision { tx, commits });
            }
        }
    }

    /// A participant has acknowledged the decision.
    pub(super) fn on_ack(&mut self, from: NodeId, tx: Tx, ctx: &mut Ctx) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        if !matches!(open.phase, Phase::Decided { .. }) {
            return;
        }

        let Some(site) = open.sites.get_mut(&from) else { return };
        site.stage = Stage::Acked;
        match self.options.on(Bug::ForgetBeforeAllAcks) {
            true => self.end(tx, true, ctx),
            false => self.end_when_all_know(tx, ctx),
        }
    }

    /// Writes END when no participant can ask for the outcome and get a wrong answer.
    pub(super) fn end_when_all_know(&mut self, tx: Tx, ctx: &mut Ctx) {
        let knows = |site: &Site| match site.stage {
            Stage::Acked | Stage::Voted(Vote::No { .. } | Vote::ReadOnly) => true,
            Stage::Asked | Stage::Worked { .. } | Stage::Voted(Vote::Yes) => false,
        };
        let Some(open) = self.open.get(&tx) else { return };
        if !open.all(knows) {
            return;
        }

        // An END record is needed only if the log has a record from which a restart would reopen the transaction.
        let is_logged = open.sites.values().any(|site| site.stage == Stage::Acked)
            || self.variant() == Variant::PresumedNothing
                && open.phase == Phase::Decided { commits: false }
            || self.variant() == Variant::PresumedCommit && !self.voters(open).is_empty();
        self.end(tx, is_logged, ctx);
    }

    /// Ends a transaction without an END record.
    fn forget(&mut self, tx: Tx, ctx: &mut Ctx) {
        self.end(tx, false, ctx);
    }

    /// Ends a transaction, and writes an END record if it `is_logged`.
    pub(super) fn end(&mut self, tx: Tx, is_logged: bool, ctx: &mut Ctx) {
        narrate!(ctx, Routine, "forgets {tx:?}");
        self.open.remove(&tx);
        if is_logged {
            self.log(Record::End { tx }, ctx);
        }
        ctx.claim(Fact::Ends { transaction: tx.0 });
    }

    /// Answers a participant that is in doubt. If the transaction is not decided, there is no answer. If the
    /// log does not contain it, the answer is the presumed outcome.
    pub(super) fn on_inquiry(&mut self, from: NodeId, tx: Tx, ctx: &mut Ctx) {
        let presumed = self.variant() == Variant::PresumedCommit;
        let commits = match self.open.get(&tx).map(|open| open.phase) {
            Some(Phase::Decided { commits }) => commits,
            Some(_) if self.options.on(Bug::PresumeAbortWhilePreparing) => false,
            Some(_) => return,
            None => {
                narrate!(ctx, Routine, "has no record of {tx:?}");
                presumed
            }
        };
        narrate!(ctx, Routine, "replies: {} {tx:?}", outcome(commits));
        ctx.send(from, Message::Decision { tx, commits });
    }
}

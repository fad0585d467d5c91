//! Termination: what a participant in doubt does when no decision arrives. It asks the coordinator and, with
//! cooperative termination, the other participants (Bernstein, Hadzilacos and Goodman, 1987, section 7.4). It
//! never decides on its own.

use super::bugs::Bug;
use super::message::{Message, Tx};
use super::participant::{Over, Participant, Stage};
use super::show::outcome;
use super::{COORDINATOR, Ctx};
use sim_core::{NodeId, Time, narrate};

impl Participant {
    /// Asks for the outcome of a transaction in doubt, and plans the next inquiry.
    pub(super) fn inquire(&mut self, tx: Tx, ctx: &mut Ctx) {
        if self.options.on(Bug::TimeoutAbortWhenPrepared) {
            return self.conclude(tx, false, ctx);
        }

        let Some(branch) = self.branches.get_mut(&tx) else { return };
        branch.due = ctx.now() + self.options.config.inquire;
        narrate!(ctx, Routine, "asks for the outcome of {tx:?}");
        ctx.send(COORDINATOR, Message::Inquiry { tx });

        if let Stage::Prepared { peers, .. } = &branch.stage
            && self.options.config.cooperative
        {
            let others = peers.iter().filter(|peer| **peer != ctx.id());
            let others: Vec<NodeId> = others.copied().collect();
            others.into_iter().for_each(|peer| ctx.send(peer, Message::PeerInquiry { tx }));
        }
    }

    /// Answers another participant that is in doubt. If this one has not voted yes, it aborts for good, so
    /// that both know the outcome.
    pub(super) fn on_peer_inquiry(&mut self, from: NodeId, tx: Tx, ctx: &mut Ctx) {
        let is_prepared = matches!(
            self.branches.get(&tx).map(|branch| &branch.stage),
            Some(Stage::Prepared { .. })
        );

        let commits = match self.over.get(&tx) {
            _ if is_prepared => None,
            Some(Over::Concluded { commits }) => Some(*commits),
            Some(Over::ReadOnly) => None,
            Some(Over::Refused) => Some(false),
            // It may have known the outcome and forgotten it.
            None if tx < self.floor => None,
            None => {
                if !self.options.on(Bug::CoopInitAnswersLaterYes) {
                    self.refuse(tx, ctx);
                    self.grant(ctx);
                }
                Some(false)
            }
        };
        narrate!(
            ctx,
            Routine,
            "replies: {} {tx:?}",
            commits.map_or("no outcome is known for", outcome)
        );
        ctx.send(from, Message::PeerAnswer { tx, commits });
    }

    /// Follows the outcome that another participant knows. If that one is in doubt too, nothing changes.
    pub(super) fn on_peer_answer(
        &mut self,
        from: NodeId,
        tx: Tx,
        commits: Option<bool>,
        ctx: &mut Ctx,
    ) {
        let confused = self.options.on(Bug::CoopPreparedMeansCommit);
        let Some(branch) = self.branches.get_mut(&tx) else { return };
        let Stage::Prepared { peers, in_doubt_too, .. } = &mut branch.stage else { return };

        // The planted bug commits when all others are in doubt too. But the coordinator may have aborted.
        if commits.is_none() && confused && !in_doubt_too.contains(&from) {
            in_doubt_too.push(from);
            if in_doubt_too.len() + 1 >= peers.len() {
                return self.conclude(tx, true, ctx);
            }
        }

        if let Some(commits) = commits {
            self.conclude(tx, commits, ctx);
        }
    }

    /// Asks about all transactions in doubt at once, after a restart.
    pub(super) fn inquire_about_all(&mut self, ctx: &mut Ctx) {
        self.branches.values_mut().for_each(|branch| branch.due = Time::ZERO);
        for tx in self.in_doubt().collect::<Vec<Tx>>() {
            self.inquire(tx, ctx);
        }
    }
}

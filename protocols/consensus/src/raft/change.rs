//! Membership changes: joint consensus (section 6; thesis, section 4.3), and one server at a time (thesis, section
//! 4.1).
//!
//! A client asks for a set of voters. New servers first catch up as learners, which receive entries but count nowhere
//! (thesis, section 4.2.1). With joint consensus, the leader then appends C_old,new, and C_new once that is committed.
//! With single-server changes, it appends a configuration that differs by one voter, and the next one once that is
//! committed. The client gets its answer when the last configuration is committed.

use super::bugs::Bug;
use super::config::{Changes, Learners};
use super::log::{Index, Payload, Reconfiguration};
use super::members::Membership;
use super::replication::Progress;
use super::{Raft, Role};
use serde::Serialize;
use sim_core::{Context, NodeId, NodeSet, Request, RequestId, Service, Time, narrate};
use std::sync::Arc;

/// A change in progress, as its leader knows it. What the log already contains is not repeated here, because another
/// leader can finish the change from the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Change<S: Service> {
    /// The client's request, if it is known.
    asked: Option<RequestId>,
    /// The request itself, until the entry that will answer it is appended.
    request: Option<Request<S>>,
    /// The requested voters.
    wanted: NodeSet,
    /// The servers that catch up for this change.
    learners: NodeSet,
    /// Number of the current catch-up round, from 1; 0 before the first.
    round: u32,
    /// The last index of this round: the end of the log when the round started.
    goal: Index,
    began: Time,
    /// Whether the learners have caught up.
    is_ready: bool,
}

/// The number of rounds that new servers get to catch up (thesis, section 4.2.1).
const ROUNDS: u32 = 10;
/// Number of election timeouts after which a round is given up, because the learner may be down.
const PATIENCE: u64 = 10;

impl<S: Service> Change<S> {
    fn new(asked: Option<RequestId>, request: Option<Request<S>>, wanted: NodeSet) -> Self {
        Change {
            asked,
            request,
            wanted,
            learners: NodeSet::default(),
            round: 0,
            goal: 0,
            began: Time::ZERO,
            is_ready: false,
        }
    }
}

impl<S: Service> Raft<S> {
    /// Handles a client's request for other voters. Only one change runs at a time; other requests are refused.
    pub(super) fn on_change(
        &mut self,
        request: &Request<S>,
        wanted: NodeSet,
        ctx: &mut Context<Self>,
    ) {
        let cluster = NodeSet::first(ctx.nodes());
        let is_nonsense = wanted.is_empty() || !wanted.without(cluster).is_empty();
        match &self.change {
            Some(change) if change.asked == Some(request.id) => {}
            Some(_) => ctx.refuse(request.id, None),
            None if is_nonsense => ctx.refuse(request.id, None),
            None => {
                self.change = Some(Change::new(Some(request.id), Some(request.clone()), wanted));
                self.continue_change(ctx);
            }
        }
    }

    /// Takes over an unfinished change that a new leader finds in its log.
    pub(super) fn take_over_change(&mut self) {
        let (index, newest) = self.members.newest();
        let is_over = index <= self.commit_index && !newest.is_joint();
        if is_over && newest.voters.contains(self.id) {
            return;
        }
        let asked = self.request_of(index).map(|request| request.id);
        self.change = Some(Change::new(asked, None, newest.voters));
    }

    /// The request that is answered when this configuration is committed.
    fn request_of(&self, index: Index) -> Option<Request<S>> {
        match &self.log.get(index)?.payload {
            Payload::Members(change) => change.request.clone(),
            _ => None,
        }
    }

    /// Continues the change as far as the committed entries allow.
    pub(super) fn continue_change(&mut self, ctx: &mut Context<Self>) {
        if self.role != Role::Leader || self.change.is_none() {
            return;
        }

        // Each configuration must be committed before the next step.
        let (index, newest) = self.members.newest();
        let leaves_early = newest.is_joint() && self.bugs.on(Bug::JointLeaveEarly);
        if index > self.commit_index && !leaves_early {
            return;
        }

        // C_old,new is committed, so the old voters cannot decide alone, and C_new may follow (section 6).
        if newest.is_joint() {
            let request = self.request_of(index);
            return self.append_members(Membership::of(newest.voters), request, ctx);
        }

        // Drop the removed servers. This may include the leader, which becomes a follower because its removal is
        // committed (section 6).
        self.renew_peers(ctx);
        if !newest.voters.contains(self.id) {
            narrate!(ctx, Refusal, "steps down, because it is no longer a voter");
            return self.follow(None, ctx);
        }

        // Go on if the request has not reached the log yet. Otherwise the change is finished.
        match &self.change {
            Some(change) if change.request.is_some() => self.prepare_change(newest.voters, ctx),
            _ => self.change = None,
        }
    }

    /// Starts a change once the learners have caught up and the leader has committed an entry of its own term. Without
    /// such an entry, it cannot know whether an earlier change is finished (Ongaro, raft-dev, July 2015).
    fn prepare_change(&mut self, voters: NodeSet, ctx: &mut Context<Self>) {
        let has_committed_in_term = self.log.term_at(self.commit_index) == Some(self.term)
            || self.bugs.on(Bug::SingleServerNoTermCommit);
        let Some(change) = &self.change else { return };
        if !has_committed_in_term {
            return;
        }

        // If the voters are already the requested ones, an ordinary entry answers the client.
        let newcomers = change.wanted.without(voters);
        if change.wanted == voters {
            let request = self.change.take().and_then(|change| change.request);
            return self.propose(request.into(), ctx);
        }

        // A new voter with an empty log could stall commits, so it first catches up as a learner.
        if self.config.learners == Learners::No || newcomers.is_empty() || self.has_caught_up(ctx) {
            self.begin_change(voters, ctx);
        }
    }

    /// Continues the catch-up of the new servers (the learners), and returns whether they are ready to become voters.
    ///
    /// A round ends when the learners have everything that was in the log when it began. They are ready if that took
    /// less than an election timeout, because they then lag so little that they will not delay commits (thesis,
    /// section 4.2.1).
    fn has_caught_up(&mut self, ctx: &mut Context<Self>) -> bool {
        let now = ctx.now();
        let last = self.log.last_index();
        let voters = self.membership().voters;
        let Some(change) = &mut self.change else { return false };

        // The first round starts when the new servers become learners.
        if change.round == 0 {
            change.learners = change.wanted.without(voters);
            change.round = 1;
            change.goal = last;
            change.began = now;
            self.renew_peers(ctx);
            self.replicate(ctx);
            return false;
        }

        if change.is_ready {
            return true;
        }

        // Wait until every learner has reached the goal of the round: the end of the log when the round began.
        let has_reached_goal = |learner: NodeId| {
            let progress = &self.progress[learner.index()];
            learner == self.id || progress.match_index >= change.goal
        };
        if !change.learners.iter().all(has_reached_goal) {
            return false;
        }

        // Start the next round. After a short one, the learners are close enough. After too many long ones, give up.
        let was_short = now - change.began < self.config.election_timeout.from;
        change.goal = last;
        change.began = now;
        change.round += 1;
        change.is_ready = was_short;
        if !was_short && change.round > ROUNDS {
            narrate!(ctx, Refusal, "gives up the change, because the new servers do not catch up");
            self.give_up_change(ctx);
        }
        was_short
    }

    /// Gives up a change whose learners are down, because it would block all other changes.
    pub(super) fn look_after_learners(&mut self, ctx: &mut Context<Self>) {
        let patience = self.config.election_timeout.to * PATIENCE;
        let is_late = |change: &Change<S>| {
            let waits = change.round > 0 && !change.is_ready && change.request.is_some();
            waits && ctx.now() - change.began > patience
        };
        if self.change.as_ref().is_some_and(is_late) {
            narrate!(ctx, Refusal, "gives up the change, because the new servers do not catch up");
            self.give_up_change(ctx);
        }
    }

    /// Appends the first configuration of a change, or the next one.
    fn begin_change(&mut self, voters: NodeSet, ctx: &mut Context<Self>) {
        let Some(change) = &mut self.change else { return };
        let wanted = change.wanted;
        let next = match self.config.changes {
            Changes::Joint => Membership::joint(voters, wanted),
            Changes::Single => Membership::of(one_step(voters, wanted, self.id)),
        };
        let is_last = next.voters == wanted;
        let request = if is_last { change.request.take() } else { None };
        self.append_members(next, request, ctx);
    }

    fn append_members(
        &mut self,
        members: Membership,
        request: Option<Request<S>>,
        ctx: &mut Context<Self>,
    ) {
        let change = Reconfiguration { members, request };
        self.propose(Payload::Members(Arc::new(change)), ctx);
    }

    /// Gives up the change. The client may ask another leader.
    pub(super) fn give_up_change(&mut self, ctx: &mut Context<Self>) {
        let Some(change) = self.change.take() else { return };
        if let Some(request) = change.request {
            ctx.refuse(request.id, None);
        }
        if self.role == Role::Leader {
            self.renew_peers(ctx);
        }
    }

    /// The servers to which a leader sends its log: all voters, and learners.
    pub(super) fn all_peers(&self) -> NodeSet {
        if self.config.learners == Learners::Always {
            return NodeSet::first(self.progress.len() as u32);
        }
        let learners = self.change.as_ref().map_or(NodeSet::default(), |change| change.learners);
        let newest = self.members.newest().1;
        newest.everybody().or(self.membership().everybody()).or(learners)
    }

    /// Adds new servers and drops removed ones. A removed server gets a last heartbeat. The commit index in it may show
    /// the server that it was removed, so that it does not disturb the others with elections.
    pub(super) fn renew_peers(&mut self, ctx: &mut Context<Self>) {
        let me = self.id;
        let before = self.peers;
        let after = self.all_peers();
        if before == after {
            return;
        }

        for removed in before.without(after).iter().filter(|removed| *removed != me) {
            self.send_heartbeat(removed, ctx);
        }
        self.peers = after;

        let next = self.log.last_index().max(1);
        for added in after.without(before).iter().filter(|added| *added != me) {
            self.progress[added.index()] = Progress::new(next, ctx.now());
        }
    }
}

/// Adds or removes one voter on the way to the requested voters. The leader is removed last.
fn one_step(voters: NodeSet, wanted: NodeSet, leader: NodeId) -> NodeSet {
    let joins = wanted.without(voters);
    let leaves = voters.without(wanted);
    let grows = leaves.is_empty() || voters.len() <= wanted.len();
    match joins.iter().next().filter(|_| grows) {
        Some(joins) => voters.or(NodeSet::of(joins)),
        None => {
            let others = leaves.without(NodeSet::of(leader));
            let leaves = others.iter().next().unwrap_or(leader);
            voters.without(NodeSet::of(leaves))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_change_one_voter_and_end_where_they_should() {
        let set = |ids: &[u32]| ids.iter().copied().map(NodeId).collect::<NodeSet>();
        for (from, to) in [(&[0, 1, 2], &[3, 4, 5]), (&[0, 1, 2], &[0, 1, 4])] {
            let mut voters = set(from);
            let wanted = set(to);
            let leader = NodeId(0);
            for _ in 0..6 {
                let next = one_step(voters, wanted, leader);
                assert_eq!(next.without(voters).len() + voters.without(next).len(), 1);
                assert!((3..=4).contains(&next.len()));
                voters = next;
                if voters == wanted {
                    break;
                }
                let others_leave = !voters.without(wanted).without(NodeSet::of(leader)).is_empty();
                assert!(voters.contains(leader) || !others_leave, "the leader is removed last");
            }
            assert_eq!(voters, wanted);
        }
        assert_eq!(one_step(set(&[0, 1]), set(&[1]), NodeId(0)), set(&[1]));
        assert_eq!(one_step(set(&[0]), set(&[0, 1]), NodeId(0)), set(&[0, 1]));
    }
}

//! Phase 0, leader election: ZooKeeper's FastLeaderElection.
//!
//! Every server that looks for a leader sends its vote to all others, and changes it when it hears of a better one. The
//! best vote names the server with the newest history. A server that sees a quorum for its own vote waits a short time
//! for better ones, and then leads or follows. Elections only propose a leader: discovery and synchronisation decide
//! whether it may broadcast. A wrong choice here therefore costs time, but does no harm.

use super::log::{Epoch, Zxid};
use super::message::{Message, Timer};
use super::{Phase, Role, Zab};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, NodeSet, Service, Span};

/// A vote. Votes are ordered as in ZooKeeper's `totalOrderPredicate`: by epoch, by last transaction, and by server.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Vote {
    /// `peerEpoch`: the proposed leader's current epoch.
    pub peer_epoch: Epoch,
    /// The last transaction in the proposed leader's history.
    pub zxid: Zxid,
    /// The proposed leader.
    pub leader: NodeId,
}

/// What a server says about its vote.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub struct Notification {
    /// The vote.
    pub vote: Vote,
    /// `electionEpoch`: the sender's round of elections.
    pub round: u64,
    /// What the sender currently does.
    pub state: Role,
}

/// A server's part in elections.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Election {
    /// `logicalclock`: the number of the current or last round.
    pub(super) round: u64,
    /// The own vote. When the leader's epoch has started, it names this epoch (`updateElectionVote`).
    pub(super) vote: Vote,
    /// The last notification of each server in this round.
    heard: Vec<Option<Notification>>,
    /// How long the server waits before it sends its vote again. The time doubles.
    patience: Span,
}

impl Election {
    pub(super) fn new(me: NodeId, servers: u32) -> Self {
        let vote = Vote { peer_epoch: 0, zxid: Zxid::default(), leader: me };
        Election { round: 0, vote, heard: vec![None; servers as usize], patience: Span::ZERO }
    }

    /// The servers whose last notification fits.
    fn supporters(&self, fits: impl Fn(&Notification) -> bool) -> NodeSet {
        let servers = (0..).map(NodeId).zip(&self.heard);
        let fitting = servers.filter(|(_, heard)| heard.as_ref().is_some_and(&fits));
        fitting.map(|(server, _)| server).collect()
    }
}

impl<S: Service> Zab<S> {
    /// Gives up the current role and looks for a leader (`lookForLeader`).
    pub(super) fn look_for_leader(&mut self, ctx: &mut Context<Self>) {
        if self.role == Role::Leading {
            ctx.claim(Fact::Follows { epoch: self.accepted_epoch });
        }
        self.close_all(ctx);
        if self.phase == Phase::Synchronisation {
            // The vote names the last transaction of the history, and a part of it may not be on disk yet.
            ctx.sync();
        }

        // Start a new round of the election, with a vote for this server.
        self.role = Role::Looking;
        self.phase = Phase::Election;
        self.leader = None;
        self.election.round += 1;
        self.election.vote = self.own_vote();
        self.election.heard.fill(None);
        self.election.patience = match self.config.notification_interval {
            Span::ZERO => self.config.tick,
            interval => interval,
        };
        ctx.cancel_timer(Timer::Tick);
        self.notify_all(ctx);
    }

    /// The vote for this server itself.
    fn own_vote(&self) -> Vote {
        let (peer_epoch, zxid) = self.bugs.voted_history(self.current_epoch, self.log.last_zxid());
        Vote { peer_epoch, zxid, leader: self.id }
    }

    /// Sends the own vote to all others.
    fn notify_all(&mut self, ctx: &mut Context<Self>) {
        let notification = self.notification();
        self.election.heard[self.id.index()] = Some(notification);
        ctx.broadcast(Message::Notification(notification));
        let has_quorum = self.is_supported();
        let wait = if has_quorum { self.config.finalize_wait } else { self.election.patience };
        ctx.set_timer(Timer::Election, wait);
    }

    /// What this server says about its vote. When it has a leader, this is the vote that elected the leader.
    fn notification(&self) -> Notification {
        Notification { vote: self.election.vote, round: self.election.round, state: self.role }
    }

    /// Whether a quorum has the same vote as this server (`termPredicate`).
    fn is_supported(&self) -> bool {
        let vote = self.election.vote;
        let supporters = self.election.supporters(|heard| heard.vote == vote);
        !self.is_observer() && self.is_quorum(supporters)
    }

    /// Handles the vote of another server.
    pub(super) fn on_notification(
        &mut self,
        from: NodeId,
        heard: Notification,
        ctx: &mut Context<Self>,
    ) {
        // A server that has a leader tells those that still look for one.
        if self.role != Role::Looking {
            if heard.state == Role::Looking {
                ctx.send(from, Message::Notification(self.notification()));
            }
            return;
        }

        if !self.voters.contains(from) {
            return;
        }
        match heard.state {
            Role::Looking if !self.is_observer() => self.on_vote(from, heard, ctx),
            Role::Looking => {}
            Role::Following | Role::Leading => self.on_settled_vote(from, heard, ctx),
            Role::Observing => {}
        }
    }

    /// Handles the vote of a server that also looks for a leader.
    fn on_vote(&mut self, from: NodeId, heard: Notification, ctx: &mut Context<Self>) {
        // A server in an old round gets this server's vote. A newer round starts the count afresh.
        if heard.round < self.election.round {
            return ctx.send(from, Message::Notification(self.notification()));
        }
        let is_new_round = heard.round > self.election.round;
        if is_new_round {
            self.election.round = heard.round;
            self.election.vote = self.own_vote();
            self.election.heard.fill(None);
        }

        let election = &mut self.election;
        let known = &mut election.heard[from.index()];
        if known.is_some_and(|known| known.state == Role::Looking && known.vote > heard.vote) {
            // Votes only get better in a round, so a newer notification has overtaken this one.
            return;
        }
        *known = Some(heard);

        // Adopt and spread a better vote. If a quorum agrees, wait a short time for a better one before it is final.
        if heard.vote > election.vote {
            election.vote = heard.vote;
            self.notify_all(ctx);
        } else if is_new_round {
            self.notify_all(ctx);
        } else if heard.vote == election.vote && self.is_supported() {
            ctx.set_timer(Timer::Election, self.config.finalize_wait);
        }
    }

    /// Handles the vote of a server that already has a leader. If a quorum follows that leader, and the leader itself
    /// says that it leads, this server joins them (`checkLeader`).
    fn on_settled_vote(&mut self, from: NodeId, heard: Notification, ctx: &mut Context<Self>) {
        self.election.heard[from.index()] = Some(heard);
        let leader = heard.vote.leader;
        let epoch = heard.vote.peer_epoch;
        let supporters = self.election.supporters(|notification| {
            notification.state != Role::Looking
                && (notification.vote.leader, notification.vote.peer_epoch) == (leader, epoch)
        });
        let leads = match self.election.heard.get(leader.index()) {
            _ if leader == self.id => heard.round == self.election.round && !self.is_observer(),
            Some(Some(of_leader)) => of_leader.state == Role::Leading,
            _ => false,
        };

        if leads && self.is_quorum(supporters) {
            self.election.round = heard.round;
            self.settle_on(heard.vote, ctx);
        } else if heard.vote == self.election.vote && self.is_supported() {
            // The sender took part in this election, and has already finished it.
            ctx.set_timer(Timer::Election, self.config.finalize_wait);
        }
    }

    /// No better vote has arrived in time, or no quorum was found yet.
    pub(super) fn on_election_timeout(&mut self, ctx: &mut Context<Self>) {
        if self.is_supported() {
            return self.settle_on(self.election.vote, ctx);
        }
        let longest = self.config.start_up();
        self.election.patience = (self.election.patience * 2).min(longest);
        self.notify_all(ctx);
    }

    fn settle_on(&mut self, vote: Vote, ctx: &mut Context<Self>) {
        ctx.cancel_timer(Timer::Election);
        self.election.vote = vote;
        match vote.leader == self.id {
            true => self.lead(ctx),
            false => self.follow(vote.leader, ctx),
        }
    }
}

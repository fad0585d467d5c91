//! What a server must do, in each of its three roles, when a message or a timer arrives.

use super::super::config::Reads;
use super::super::log::Slot;
use super::super::message::{Message, Timer};
use super::super::proposer::BATCHES_IN_FLIGHT;
use super::super::{MultiPaxos, Role};
use common::ballot::Ballot;
use harness::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, NodeSet, Service, Time, VecMap};

type Turn<'a, S> = conduct::Turn<'a, MultiPaxos<S>>;

/// A server before its step.
#[derive(Default)]
pub(crate) struct Duties {
    role: Option<Role>,
    promised: Ballot,
    ballot: Ballot,
    /// The highest ballot that an acceptor has named in a refusal.
    rival: Ballot,
    executed: Slot,
    queued: usize,
    started: Time,
    heard_leader: Option<Time>,
    /// When it last heard from a leader other than the proposer of its promise.
    heard_other: Option<Time>,
    /// What the last heartbeat has reported as chosen.
    chosen: Slot,
    promises: NodeSet,
    answered: VecMap<NodeId, Time>,
    /// The open proposals that the last heartbeat did not send again.
    unrepeated: Vec<Slot>,
}

impl<S: Service> conduct::Duties<MultiPaxos<S>> for Duties {
    fn check(&mut self, turn: &Turn<'_, S>) -> Due {
        let due = self.follow_rules(turn);

        let server = turn.node;
        self.role = Some(server.role);
        self.promised = server.promised;
        self.ballot = server.ballot;
        self.executed = server.executed;
        self.queued = server.queue.len();
        due
    }
}

impl Duties {
    /// Checks one step of a server, in all three roles.
    fn follow_rules<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let server = turn.node;
        let was_leader = self.role == Some(Role::Leader);
        let leads = server.role == Role::Leader;

        // Check the reaction to the cause of the step.
        match *turn.cause {
            Cause::Boot => self.started = turn.now(),
            Cause::Message { from, message } => {
                self.as_acceptor(from, message, turn)?;
                self.as_proposer(from, message, turn)?;
                self.as_learner(from, message, turn)?;
            }
            Cause::Timer(Timer::Election) => self.run_ballot(turn)?,
            Cause::Timer(Timer::Heartbeat) => self.heartbeat(turn)?,
            Cause::Request(request)
                if server.role == Role::Follower && !S::is_read(&request.op) =>
            {
                must("refuse a write", turn.replies(request.id))?;
            }
            Cause::Request(_) if server.queue.len() > self.queued => propose(turn)?,
            _ => {}
        }

        if was_leader != leads || turn.touches_timers() {
            timers(turn)?;
        }

        // These duties hold after every step.
        must("sync before it answered", turn.forces(&|_| true))?;
        must("execute a chosen value", server.log.chosen(server.executed + 1).is_none())?;
        let has_executed = server.executed != self.executed;
        if leads && has_executed {
            must("answer the clients", turn.replies_to_executed())?;
        }
        if server.role == Role::Follower {
            must("drop its proposals", server.open.is_empty() && server.queue.is_empty())?;
        }
        Ok(())
    }

    /// Checks the acceptor's answer to a Prepare, an Accept, a heartbeat or a reader's query.
    fn as_acceptor<S: Service>(
        &mut self,
        from: NodeId,
        message: &Message<S>,
        turn: &Turn<'_, S>,
    ) -> Due {
        let server = turn.node;

        // Find the ballot of the message. A reader's query has none, and always gets an answer.
        let asked = match *message {
            Message::Prepare { ballot, .. }
            | Message::Accept { ballot, .. }
            | Message::AcceptBatch { ballot, .. }
            | Message::Heartbeat { ballot, .. } => ballot,
            Message::Query { ticket } => {
                let answer =
                    Message::Voted { ticket, slot: server.log.last_voted().max(server.executed) };
                return must("report its last vote", turn.sends(from, &|sent| *sent == answer));
            }
            _ => return Ok(()),
        };

        // A ballot below the promise is refused, and must not postpone an election.
        if asked < self.promised {
            let refusal = Message::Nack { ballot: asked, promised: self.promised };
            let refuses = turn.sends(from, &|sent| *sent == refusal);
            return must("only refuse a lower ballot", refuses && !turn.touches_timers());
        }

        // An acceptor that may be part of a lease ignores other proposers.
        let is_prepare = matches!(message, Message::Prepare { .. });
        if is_prepare && self.may_hold_lease(from, turn) {
            let sends_anything = turn.sends(from, &|_| true);
            return must("wait for the end of a lease", !sends_anything);
        }

        // Otherwise it adopts the ballot and answers.
        let is_answer = |sent: &Message<S>| answers(sent, message, asked, server);
        must(
            "accept the ballot and answer",
            server.promised == asked && turn.sends(from, &is_answer),
        )?;

        // Only a leader sends an Accept or a heartbeat. Remember the contact, because a lease may count from it.
        if !is_prepare {
            if asked.proposer != self.promised.proposer {
                self.heard_other = self.heard_leader.or(Some(self.started));
            }
            self.heard_leader = Some(turn.now());
            must("note the leader", server.leader == Some(from))?;
        }

        // The server's own proposer gives way, unless the message only repeats a Prepare.
        let yields = server.role == Role::Follower && turn.sets(Timer::Election).is_some();
        let is_repeated = is_prepare && asked == self.promised;
        must("follow, and restart its election timer", yields || is_repeated)
    }

    /// Whether a lease that the acceptor has granted may keep it from answering a proposer ("Paxos Made Live", 5.2).
    fn may_hold_lease<S: Service>(&self, proposer: NodeId, turn: &Turn<'_, S>) -> bool {
        let config = &turn.node.config;
        let last = self.heard_leader.unwrap_or(self.started);
        let is_holder = !self.promised.is_none() && self.promised.proposer == proposer;
        let is_recent = |at: Time| turn.now() < at + config.election_timeout.from;
        config.reads == Reads::Lease
            && match is_holder {
                true => self.heard_other.is_some_and(is_recent),
                false => self.role == Some(Role::Leader) || is_recent(last),
            }
    }

    /// After its election timeout, a server starts phase 1 with a ballot that can win.
    fn run_ballot<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let ballot = turn.node.ballot;
        let first = turn.node.executed + 1;
        if ballot != self.ballot {
            self.promises = NodeSet::default();
        }
        must("choose a ballot above all that it knows", ballot >= self.rival.max(self.promised))?;
        let asks = turn.broadcasts(&|sent| *sent == Message::Prepare { ballot, first });
        must("ask all for a promise", asks || self.may_hold_lease(turn.me, turn))
    }

    /// Checks what the proposer does with the answer of an acceptor.
    fn as_proposer<S: Service>(
        &mut self,
        from: NodeId,
        message: &Message<S>,
        turn: &Turn<'_, S>,
    ) -> Due {
        let server = turn.node;
        let is_running =
            |ballot: Ballot| ballot == self.ballot && self.role != Some(Role::Follower);
        match *message {
            // A refusal ends the current ballot, but no later one.
            Message::Nack { ballot, promised } => {
                let role = if is_running(ballot) { Some(Role::Follower) } else { self.role };
                self.rival = self.rival.max(promised);
                must("end exactly the ballot that was refused", Some(server.role) == role)
            }

            // Promises for the current ballot make a candidate the leader, and may let a leader propose in more slots.
            Message::Promise { ballot, .. } => {
                let is_current = is_running(ballot);
                if is_current {
                    self.promises.insert(from);
                }
                if server.role != Role::Follower {
                    let has_counted = server.promises.from == self.promises;
                    must("count exactly the promises for its ballot", has_counted)?;
                }
                if !is_current {
                    return Ok(());
                }
                if self.role == Some(Role::Candidate) {
                    self.lead(turn)?;
                }
                propose(turn)
            }

            // A proposal stays open only while it lacks a majority. An executed slot makes room in the window.
            Message::Accepted { ballot, .. } | Message::AcceptedBatch { ballot, .. }
                if is_running(ballot) =>
            {
                for slot in message.voted_slots() {
                    let Some(votes) = server.votes_counted(slot) else { continue };
                    must(
                        "count the vote, and choose at a majority",
                        votes.contains(from)
                            && !server
                                .config
                                .quorums()
                                .commit()
                                .is_met(*server.memberships.of(slot), votes),
                    )?;
                }
                if server.executed > self.executed { propose(turn) } else { Ok(()) }
            }

            // A reader may wait for a slot with an old vote, so the leader must decide that slot.
            Message::Alive { ballot, voted, .. } if is_running(ballot) => {
                self.answered.insert(from, turn.now());
                must(
                    "fill the slots that have old votes",
                    voted < server.next_slot || voted <= server.promises.last,
                )
            }
            _ => Ok(()),
        }
    }

    /// A candidate leads once a majority has promised. It then catches up and announces itself.
    fn lead<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let server = turn.node;
        let leads = server
            .config
            .quorums()
            .election()
            .is_met(*server.memberships.of(server.executed + 1), self.promises);
        must("lead exactly at a majority of promises", leads == (server.role == Role::Leader))?;
        if !leads {
            return Ok(());
        }

        self.answered = turn.peers().map(|peer| (peer, turn.now())).collect();
        self.unrepeated = Vec::new();

        let ahead = server.promises.ahead.filter(|(_, slot)| *slot > server.executed);
        must(
            "ask for the values that it lacks",
            ahead.is_none_or(|(peer, _)| catches_up(peer, turn)),
        )?;
        must("send heartbeats", turn.broadcasts(&|sent| matches!(sent, Message::Heartbeat { .. })))
    }

    /// Checks a leader when its heartbeat is due.
    fn heartbeat<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let server = turn.node;

        // The leader stays only if a majority of the acceptors has answered within an election timeout.
        let now = turn.now();
        let patience = server.config.election_timeout.to;
        let recent = self.answered.iter().filter(|(_, at)| now <= **at + patience);
        let heard: NodeSet = recent.map(|(peer, _)| *peer).chain([turn.me]).collect();
        let stays = server
            .config
            .quorums()
            .commit()
            .is_met(*server.memberships.of(server.executed + 1), heard);
        let leads = server.role == Role::Leader;
        must("step down exactly when no majority has answered in time", stays == leads)?;

        // Its heartbeats report what is chosen.
        if stays {
            let is_heartbeat = |sent: &_| match sent {
                Message::Heartbeat { chosen, .. } => *chosen == server.executed,
                _ => false,
            };
            must("send heartbeats", turn.broadcasts(&is_heartbeat))?;
        }

        self.check_repeats(turn)?;
        propose(turn)
    }

    /// Checks that a leader sends an open proposal again at one of two heartbeats in a row.
    fn check_repeats<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let server = turn.node;
        let is_repeated = |open: Slot| {
            let is_accept = |sent: &Message<S>| {
                let (first, values) = sent.proposals();
                (first..first + values.len() as u64).contains(&open)
            };
            server.memberships.of(open).iter().all(|to| to == turn.me || turn.sends(to, &is_accept))
        };

        // Look only at the oldest and the newest proposal, which stand for all.
        let ends = [server.open.keys().next(), server.open.keys().next_back()];
        let unrepeated =
            ends.into_iter().flatten().copied().filter(|slot| !is_repeated(*slot)).collect();
        let before = std::mem::replace(&mut self.unrepeated, unrepeated);
        let is_skipped_twice = before.iter().any(|slot| self.unrepeated.contains(slot));
        must("send a lost proposal again", !is_skipped_twice)
    }

    /// Checks how a server learns chosen values, and helps other servers to learn them.
    fn as_learner<S: Service>(
        &mut self,
        from: NodeId,
        message: &Message<S>,
        turn: &Turn<'_, S>,
    ) -> Due {
        let server = turn.node;
        let executed = turn.node.executed;
        match *message {
            // The leader reports what is chosen. The server knows a value from its own vote in that ballot, and asks
            // for the values that it still lacks one heartbeat later.
            Message::Accept { ballot, chosen, .. }
            | Message::AcceptBatch { ballot, chosen, .. }
            | Message::Heartbeat { ballot, chosen, .. }
                if ballot >= self.promised =>
            {
                let knows_next =
                    server.log.vote(executed + 1).is_some_and(|vote| vote.ballot == ballot);
                must("learn a chosen value from its own vote", executed >= chosen || !knows_next)?;
                if !matches!(message, Message::Heartbeat { .. }) {
                    return Ok(());
                }
                let chosen_before = std::mem::replace(&mut self.chosen, chosen);
                let is_behind = executed < chosen_before;
                must("ask for the values that it lacks", !is_behind || catches_up(from, turn))
            }

            // A server that has the values sends them, or its snapshot if it has compacted them.
            Message::CatchUp { from: first } if first <= executed => {
                let count = (executed - first + 1).min(server.config.batch) as usize;
                let has_values = |sent: &Message<S>| match sent {
                    Message::Learn { values, .. } => values.len() >= count,
                    Message::Install { .. } => first <= server.log.base(),
                    _ => false,
                };
                must("send the chosen values", turn.sends(from, &has_values))
            }

            // A snapshot travels piece by piece, and the receiver asks for each one.
            Message::Next { .. } if server.snapshot.is_some() => {
                let is_piece = |sent: &_| matches!(sent, Message::Install { .. });
                must("send the next piece", turn.sends(from, &is_piece))
            }
            Message::Install { slot, .. }
                if slot > executed
                    && server.incoming.as_ref().is_none_or(|incoming| incoming.slot == slot) =>
            {
                let is_request = |sent: &_| matches!(sent, Message::Next { .. });
                must("ask for the next piece", turn.sends(from, &is_request))
            }

            // Received values are executed at once. A server that is still behind asks for more.
            Message::Learn { first, ref values }
                if (first..first + values.len() as u64).contains(&(executed + 1)) =>
            {
                Err("learn the values")
            }
            Message::Learn { .. } | Message::Install { .. } if executed > self.executed => {
                let is_behind = executed < self.chosen;
                must("ask for the values that it lacks", !is_behind || catches_up(from, turn))?;
                propose(turn)
            }
            _ => Ok(()),
        }
    }
}

/// A leader runs the heartbeat timer, and every other server the election timer.
#[inline]
fn timers<S: Service>(turn: &Turn<'_, S>) -> Due {
    let config = &turn.node.config;
    let leads = turn.node.role == Role::Leader;
    must("time its heartbeats", turn.keeps(Timer::Heartbeat, leads, config.heartbeat))?;
    must(
        "run its election timer exactly while it does not lead",
        turn.awaits(Timer::Election) != leads,
    )?;

    // Only the back-off after a refusal may be shorter than the election timeout.
    let backs_off = matches!(turn.cause, Cause::Message { message: Message::Nack { .. }, .. });
    let fits = |after| {
        (backs_off || config.election_timeout.from <= after) && after <= config.election_timeout.to
    };
    must("wait for `election-timeout`", turn.sets(Timer::Election).is_none_or(fits))
}

/// Whether `sent` is the right answer of an acceptor that has accepted a `request` of the ballot `asked`.
#[inline]
fn answers<S: Service>(
    sent: &Message<S>,
    request: &Message<S>,
    asked: Ballot,
    server: &MultiPaxos<S>,
) -> bool {
    match (request, sent) {
        (Message::Prepare { .. }, Message::Promise { ballot, base, executed, .. }) => {
            (*ballot, *base, *executed) == (asked, server.log.base(), server.executed)
        }
        (
            Message::Accept { .. } | Message::AcceptBatch { .. },
            Message::Accepted { ballot, .. } | Message::AcceptedBatch { ballot, .. },
        ) => {
            let (first, values) = request.proposals();
            let has_votes = (first..).zip(values).all(|(slot, value)| {
                let vote = server.log.vote(slot).map(|vote| (vote.ballot, vote.value.checksum));
                vote == Some((asked, value.checksum)) || slot <= server.log.base()
            });
            *ballot == asked
                && sent.voted_slots() == (first..first + values.len() as u64)
                && has_votes
        }
        (Message::Heartbeat { round, .. }, Message::Alive { round: answered, .. }) => {
            round == answered
        }
        _ => false,
    }
}

/// Whether the server asks this peer for the values after its last executed slot.
fn catches_up<S: Service>(with: NodeId, turn: &Turn<'_, S>) -> bool {
    turn.sends(with, &|sent| *sent == Message::CatchUp { from: turn.node.executed + 1 })
}

/// A leader leaves no slot free for which it has a value, room in the window and a majority of promises. Only new
/// requests may wait, while they do not fill a batch and enough batches are in flight.
fn propose<S: Service>(turn: &Turn<'_, S>) -> Due {
    let server = turn.node;
    let promises = &turn.node.promises;
    let slot = server.next_slot.max(server.executed + 1);
    let may_wait = || {
        let in_flight = server.open.values().filter(|open| open.starts_batch).count();
        in_flight >= BATCHES_IN_FLIGHT && (server.queue.len() as u64) < server.config.batch
    };
    let is_due = server.role == Role::Leader
        && (slot <= promises.last || !server.queue.is_empty() && !may_wait())
        && (promises.base + 1..=server.executed + server.config.window).contains(&slot)
        && server.config.quorums().election().is_met(*server.memberships.of(slot), promises.from);
    must("propose until the window is full", !is_due)
}

//! What a replica must do in the normal case (the paper, sections 4.1 to 4.3) and for replicas that are stuck.

mod views;

use super::super::Pbft;
use super::super::message::{Digest, Message, PrePrepare, Record, Seq, Status, Timer, View, Vote};
use super::super::normal::Votes;
use common::session::Known;
use harness::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, Service};

type Turn<'a, S> = conduct::Turn<'a, Pbft<S>>;

/// A replica before its step.
#[derive(Clone, Copy, Default)]
pub(crate) struct Duties {
    view: View,
    active: bool,
    executed: Seq,
    stable: Seq,
    waiting: usize,
    oldest: Option<u64>,
    /// Its progress at the last status check, if it waited for something.
    checked: Option<(View, bool, Seq)>,
}

impl<S: Service> conduct::Duties<Pbft<S>> for Duties {
    fn check(&mut self, turn: &Turn<'_, S>) -> Due {
        let due = self.follow_rules(turn);
        let replica = turn.node;
        (self.view, self.active, self.executed, self.stable) =
            (replica.view, replica.active, replica.executed, replica.stable());
        (self.waiting, self.oldest) = (replica.waiting.queue.len(), replica.waiting.first());
        due
    }
}

/// The fewest replicas among which one is honest.
fn weak<S: Service>(turn: &Turn<'_, S>) -> usize {
    turn.nodes.len().div_ceil(3)
}

/// The fewest replicas that share an honest one with every other such set.
fn quorum<S: Service>(turn: &Turn<'_, S>) -> usize {
    (turn.nodes.len() + weak(turn)).div_ceil(2)
}

fn primary<S: Service>(view: View, turn: &Turn<'_, S>) -> NodeId {
    NodeId((view % turn.nodes.len() as u64) as u32)
}

impl Duties {
    /// Checks one step of a replica against the rules of the normal case, and then those of view changes.
    fn follow_rules<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let replica = turn.node;
        let leader = primary(replica.view, turn);
        let leads = leader == turn.me;
        let installs_state =
            matches!(turn.cause, Cause::Message { message: Message::State(_), .. });

        // The replica must react to the event that caused the step.
        let has_new_request = replica.waiting.queue.len() > self.waiting;
        match *turn.cause {
            Cause::Boot => return must("time its status checks", turn.awaits(Timer::Status)),
            Cause::Message { from, message } => self.receive(from, message, turn)?,
            Cause::Timer(Timer::Status) => self.check_status(turn)?,
            Cause::Request(_) if replica.active && !leads && has_new_request => {
                let forwards = turn.sends(leader, &|sent| matches!(sent, Message::Request(_)));
                must("forward the request", forwards)?;
            }
            _ => {}
        }

        // What it writes must be on disk first, and must then reach the others.
        must("sync before it sent a message", turn.forces(&|_| true))?;
        announce_records(leads, installs_state, turn)?;

        // A primary whose state has changed may have room for more batches.
        if leads && replica.active && !installs_state && self.differs_from(replica) {
            propose(turn)?;
        }

        // Execution answers the clients, and goes on as far as it can.
        if replica.executed > self.executed {
            must("answer the clients", replica.config.tentative || turn.replies_to_executed())?;
            execute(turn)?;
        }

        views::check(self, turn)
    }

    /// Whether the step has changed the replica's view, its progress or its number of waiting requests.
    fn differs_from<S: Service>(&self, replica: &Pbft<S>) -> bool {
        (replica.view, replica.active) != (self.view, self.active)
            || (replica.executed, replica.stable()) != (self.executed, self.stable)
            || replica.waiting.queue.len() != self.waiting
    }

    /// Checks how a replica reacts to a message of the normal case.
    fn receive<S: Service>(&self, from: NodeId, message: &Message<S>, turn: &Turn<'_, S>) -> Due {
        let replica = turn.node;
        let is_in_window =
            |seq: Seq| seq > replica.stable() && seq <= self.stable + replica.config.log_size;

        match *message {
            Message::PrePrepare(ref proposal) => {
                pre_prepare(from, proposal, is_in_window(proposal.seq), turn)
            }

            // A vote must be kept, unless the sender has one of a later view. Only a primary's PREPARE may be ignored.
            Message::Prepare(vote) | Message::Commit(vote) if is_in_window(vote.seq) => {
                let is_commit = matches!(message, Message::Commit(_));
                let is_kept = replica.log.get(&vote.seq).is_some_and(|slot| {
                    let votes = if is_commit { &slot.commits } else { &slot.prepares };
                    votes.get(&from).is_some_and(|(view, _)| *view >= vote.view)
                });
                let may_ignore = || !is_commit && from == primary(vote.view, turn);
                must("keep the vote", is_kept || may_ignore())?;
                count_votes(vote, turn)
            }

            // These messages may complete something for which the replica has waited.
            Message::Committed(vote) => count_votes(vote, turn),
            Message::Batch(_) => execute(turn),
            Message::Checkpoint { seq, .. } => stabilise(seq, turn),

            // A replica gives the others what they ask for, if it has it.
            Message::FetchBatch(digest) if replica.batches.contains_key(&digest) => {
                must("send the batch", turn.sends(from, &|sent| matches!(sent, Message::Batch(_))))
            }
            Message::FetchState(seq) if replica.state_after(seq).is_some() => {
                must("send the state", turn.sends(from, &|sent| matches!(sent, Message::State(_))))
            }

            // A fetched state replaces the execution of the requests in it.
            Message::State(ref state) if replica.executed > self.executed => {
                let mut waiting =
                    replica.waiting.queue.values().map(|awaited| awaited.sealed.request.id);
                must(
                    "stop waiting for the requests in the state",
                    waiting.all(|id| state.sessions.find(id) == Known::New),
                )
            }

            Message::Status(status) => help(from, status, turn),
            _ => Ok(()),
        }
    }

    /// A replica that waits for something, and has not moved since its last status check, must ask for help.
    fn check_status<S: Service>(&mut self, turn: &Turn<'_, S>) -> Due {
        let replica = turn.node;
        must("time its status checks", turn.keeps(Timer::Status, true, replica.config.status))?;

        let waits = !self.active
            || self.waiting > 0
            || replica.logged().is_some_and(|(_, last)| last > self.executed);
        let now = waits.then_some((self.view, self.active, self.executed));
        if std::mem::replace(&mut self.checked, now) != now || !waits {
            return Ok(());
        }

        must(
            "report that it is stuck",
            turn.broadcasts(&|sent| matches!(sent, Message::Status(_))),
        )?;

        // In a view change, it also repeats its own part.
        if self.active {
            return Ok(());
        }
        must(
            "send VIEW-CHANGE again",
            turn.broadcasts(&|sent| matches!(sent, Message::ViewChange(_))),
        )?;
        views::acknowledge(turn)
    }
}

/// Each vote or checkpoint that a replica writes to disk must be sent to the others, and be counted by itself.
fn announce_records<S: Service>(leads: bool, installs: bool, turn: &Turn<'_, S>) -> Due {
    for record in turn.records() {
        match *record {
            Record::PrePrepared { vote, .. } => {
                let is_prepare = |sent: &Message<S>| *sent == Message::Prepare(vote);
                must("send PREPARE", leads || turn.broadcasts(&is_prepare))?;
                count_votes(vote, turn)?;
            }

            Record::Prepared(vote) => {
                must("send COMMIT", turn.broadcasts(&|sent| *sent == Message::Commit(vote)))?
            }

            // A fetched state needs no report.
            Record::Checkpoint(ref snapshot) if !installs => {
                let reports = turn.broadcasts(&|sent| matches!(sent, Message::Checkpoint { .. }));
                must("send CHECKPOINT", reports)?;
                stabilise(snapshot.seq, turn)?;
            }

            _ => {}
        }
    }
    Ok(())
}

/// A primary must propose all waiting requests, unless it has no sequence number left that it may use.
fn propose<S: Service>(turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;
    let limit = replica.high_water_mark().min(replica.executed + replica.config.in_flight);
    let has_room = replica.next <= limit;

    let mut waiting = replica.waiting.queue.values().map(|awaited| awaited.sealed.request.id);
    must(
        "propose a request that waits",
        !has_room || waiting.all(|id| replica.waiting.proposed.contains(&id)),
    )
}

/// A backup must keep a valid proposal of its primary, and ignore any other.
fn pre_prepare<S: Service>(
    from: NodeId,
    proposal: &PrePrepare<S>,
    is_in_window: bool,
    turn: &Turn<'_, S>,
) -> Due {
    let replica = turn.node;
    let PrePrepare { view, seq, digest, .. } = proposal;

    let fits_view = replica.began.as_ref().is_none_or(|new| {
        *seq > new.start.0 + new.chosen.len() as u64 || new.chosen.contains(&(*seq, *digest))
    });
    if !(replica.active && *view == replica.view && from == primary(*view, turn) && fits_view) {
        return must(
            "ignore a proposal that does not belong to its view",
            turn.records().next().is_none(),
        );
    }

    let is_kept =
        replica.log.get(seq).is_some_and(|slot| slot.accepted.is_some() || slot.unproven.is_some());
    must("accept the proposal", is_kept || !is_in_window || Digest::of(&proposal.batch) != *digest)
}

/// Checks that a replica prepares and commits a batch exactly when it has enough votes for it.
fn count_votes<S: Service>(Vote { view, seq, digest }: Vote, turn: &Turn<'_, S>) -> Due {
    let Some(slot) = turn.node.log.get(&seq) else { return Ok(()) };
    let matching = |votes: &Votes| votes.values().filter(|vote| **vote == (view, digest)).count();

    // An accepted batch is prepared when the backups form a quorum with the primary.
    if view == turn.node.view && slot.accepted == Some(digest) {
        let needed = quorum(turn) - 1;
        let has = matching(&slot.prepares);
        let is_agreed = has >= needed;
        must("prepare a batch to which a quorum has agreed", slot.prepared || !is_agreed)?;

        let has_just_prepared = turn
            .records()
            .any(|record| matches!(record, Record::Prepared(vote) if vote.seq == seq));
        turn.expects(
            "wait for the PREPARE messages of a quorum",
            is_agreed || !has_just_prepared,
            format_args!("{needed} PREPARE messages for {seq}; it has {has}"),
        )?;
    }

    // A batch is committed with the COMMIT messages of a quorum, or when `f + 1` replicas (`weak`) vouch for it.
    match slot.committed {
        None => {
            let has_enough =
                matching(&slot.commits) >= quorum(turn) || matching(&slot.vouched) >= weak(turn);
            must("commit the batch", !has_enough)
        }
        Some(committed) if committed == (view, digest) => {
            // Count the votes of later views too, because each may have replaced a matching one.
            let later = |votes: &Votes| votes.values().filter(|(other, _)| *other > view).count();
            let needed = quorum(turn);
            let has = matching(&slot.commits) + later(&slot.commits);
            turn.expects(
                "wait for enough votes to commit",
                has >= needed || matching(&slot.vouched) + later(&slot.vouched) >= weak(turn),
                format_args!("{needed} COMMIT messages for {seq}; it has {has}"),
            )?;
            execute(turn)
        }
        Some(_) => Ok(()),
    }
}

fn execute<S: Service>(turn: &Turn<'_, S>) -> Due {
    let next = turn.node.log.get(&(turn.node.executed + 1)).and_then(|slot| slot.committed);
    must(
        "execute a committed batch",
        next.is_none_or(|(_, digest)| turn.node.batch(digest).is_none()),
    )
}

fn stabilise<S: Service>(seq: Seq, turn: &Turn<'_, S>) -> Due {
    let Some(own) = turn.node.state_after(seq).filter(|_| seq > turn.node.stable()) else {
        return Ok(());
    };
    let same = turn
        .node
        .checkpoints
        .said
        .values()
        .filter(|reports| reports.get(&seq) == Some(&own))
        .count();
    must("make a checkpoint stable that a quorum has reported", same < quorum(turn))
}

/// Checks that a replica sends another one what that one lacks according to its status (TOCS, on retransmission).
fn help<S: Service>(to: NodeId, status: Status, turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;
    let sends = |is_wanted: fn(&Message<S>) -> bool| turn.sends(to, &is_wanted);

    // The other replica may lack a checkpoint.
    if replica.checkpoints.own.keys().any(|seq| *seq > status.stable) {
        must("report its checkpoints", sends(|sent| matches!(sent, Message::Checkpoint { .. })))?;
    }

    // It may be in an earlier view, or still wait for the start of this one.
    let awaits_this_view = status.view == replica.view && !status.active;
    if status.view < replica.view || awaits_this_view {
        if replica.change.is_some() {
            must("send VIEW-CHANGE again", sends(|sent| matches!(sent, Message::ViewChange(_))))?;
        }
        let has_started_view =
            replica.active && replica.began.is_some() && primary(replica.view, turn) == turn.me;
        if has_started_view {
            must("send NEW-VIEW again", sends(|sent| matches!(sent, Message::NewView(_))))?;
        }
    }

    // It may lack the votes for the first sequence number that it has not finished.
    let next = status.executed.min(status.prepared) + 1;
    let Some(slot) = replica.log.get(&next).filter(|slot| slot.accepted.is_some()) else {
        return Ok(());
    };
    let repeats_vote = sends(|sent| matches!(sent, Message::PrePrepare(_) | Message::Prepare(_)));
    must("repeat its vote", repeats_vote)?;
    must("repeat COMMIT", !slot.prepared || sends(|sent| matches!(sent, Message::Commit(_))))
}

//! What a replica must do in a view change (TOCS), and its timers (the paper, section 4.5.2).

use super::{Duties, Turn, primary, quorum, weak};
use crate::pbft::message::{Entry, Message, NewView, Timer, ViewChange};
use harness::conduct::{Due, must};
use sim_core::{Authentication, Cause, NodeId, NodeSet, Service, VecSet};

/// Checks one step of a replica against the rules of view changes.
pub(crate) fn check<S: Service>(before: &Duties, turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;

    // A timeout, a VIEW-CHANGE message and a NEW-VIEW message each require a reaction.
    match *turn.cause {
        // Only one timer counts: that of a request in an active view, and that of the view change otherwise.
        Cause::Timer(timer @ (Timer::Request | Timer::ViewChange)) => {
            let running = if before.active { Timer::Request } else { Timer::ViewChange };
            if timer == running {
                must("move to the next view", replica.view == before.view + 1)?;
            }
        }
        Cause::Message { from, message: Message::ViewChange(change) } => {
            view_change(from, &change.content, before, turn)?
        }
        Cause::Message { from, message: Message::NewView(new) } => {
            let is_awaited = new.view == before.view && !before.active;
            if is_awaited || new.view > before.view {
                let is_taken =
                    replica.began.as_ref() == Some(new) || replica.proposed.as_ref() == Some(new);
                must("accept a correct NEW-VIEW", is_taken || turn.nodes.is_byzantine(from.0))?;
            }
        }
        _ => {}
    }

    // Entering and leaving a view have duties of their own.
    let has_moved = replica.view != before.view || replica.active != before.active;
    if has_moved {
        if !replica.active {
            leave(turn)?;
        } else if let Some(new) = &replica.began {
            enter(new, turn)?;
        }
    }

    // During a view change, only the timer for the start of the new view matters.
    if !replica.active {
        let changes = replica.changes.values();
        let leavers = changes.filter(|change| change.content.view >= replica.view).count();
        let has_quorum = leavers >= quorum(turn);
        let is_right = turn.awaits(Timer::ViewChange) == has_quorum || turn.nodes.len() == 1;
        return must("time the view change exactly when a quorum has joined it", is_right);
    }
    time_requests(before, has_moved, turn)
}

/// Checks that in a view that has started, the timer runs for the request that has waited longest.
fn time_requests<S: Service>(before: &Duties, has_moved: bool, turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;
    let oldest = replica.waiting.first();

    // Within a view, the timer starts again only for another request. Otherwise, a primary could ignore one client.
    if !has_moved && let Some(after) = turn.sets(Timer::Request) {
        let is_same_request = oldest.is_some() && oldest == before.oldest;
        must("let the timer of its oldest request run on", !is_same_request)?;
        let shortest = replica.config.timeout.min(replica.config.longest_timeout);
        must("wait for `timeout`", after >= shortest)?;
    }
    if oldest.is_none() {
        must("stop the timer when no request waits", !turn.awaits(Timer::Request))?;
    }

    // An execution shows that the view works. A fetched state does not.
    let installs_state = matches!(turn.cause, Cause::Message { message: Message::State(_), .. });
    if replica.executed > before.executed && !installs_state {
        must("return to the shortest timeout", replica.attempts == 0)?;
    }

    // A waiting request needs a running timer. Another oldest request, or another view, gets the full time.
    if oldest.is_none() {
        return Ok(());
    }
    let is_other_request = oldest != before.oldest && !installs_state;
    let needs_restart = is_other_request || has_moved;
    let has_its_time = !needs_restart || turn.sets(Timer::Request).is_some();
    must("time its oldest request", turn.awaits(Timer::Request) && has_its_time)
}

fn is_well_formed(change: &ViewChange, log_size: u64) -> bool {
    let mut numbers = VecSet::new();
    let is_wrong = |entry: &Entry| entry.view >= change.view || entry.seq <= change.stable;
    change.prepared.iter().all(|entry| numbers.insert(entry.seq) && !is_wrong(entry))
        && !change.pre_prepared.iter().any(is_wrong)
        && change.checkpoints.iter().all(|(seq, _)| {
            seq.checked_sub(change.stable).is_some_and(|distance| distance <= log_size)
        })
}

/// Checks how a replica reacts to another one's VIEW-CHANGE message.
fn view_change<S: Service>(
    from: NodeId,
    change: &ViewChange,
    before: &Duties,
    turn: &Turn<'_, S>,
) -> Due {
    let replica = turn.node;

    // It must not store a malformed message, or one in the name of another replica.
    if change.replica != from || !is_well_formed(change, replica.config.log_size) {
        let is_stored = replica.changes.values().any(|known| std::ptr::eq(&known.content, change));
        return must("ignore a malformed VIEW-CHANGE", !is_stored);
    }

    // It keeps the newest message of an honest sender, unless that is about an old view.
    if change.view >= before.view && !turn.nodes.is_byzantine(from.0) {
        let stored = replica.changes.get(&from);
        must(
            "keep the VIEW-CHANGE",
            stored.is_some_and(|known| known.content.view >= change.view),
        )?;
    }

    // It joins a later view exactly when `f + 1` others (`weak`) have, because one of them is honest.
    let count_beyond = |view| {
        let others = replica.changes.iter().filter(|(author, _)| **author != turn.me);
        others.filter(|(_, known)| known.content.view > view).count()
    };
    must("join f + 1 replicas in a later view", count_beyond(replica.view) < weak(turn))?;
    let has_joined = replica.view > before.view && !replica.active;
    if has_joined {
        let joined_before = count_beyond(replica.view - 1);
        must("wait for f + 1 replicas in a later view", joined_before >= weak(turn))?;
    }
    Ok(())
}

/// A replica that leaves its view must report its checkpoints and its complete sets P and Q.
fn leave<S: Service>(turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;
    let is_complete = |change: &ViewChange| {
        (change.view, change.stable, change.checkpoints.len())
            == (replica.view, replica.stable(), replica.checkpoints.own.len())
            && change
                .prepared
                .iter()
                .map(|vote| (vote.seq, vote.view, vote.digest))
                .eq(replica.prepared().map(|vote| (vote.seq, vote.view, vote.digest)))
            && change.pre_prepared.len() == replica.pre_prepared.len()
    };

    must("stay within its water marks", replica.executed <= replica.high_water_mark())?;
    must(
        "send all that it knows in VIEW-CHANGE",
        turn.broadcasts(
            &|sent| matches!(sent, Message::ViewChange(change) if is_complete(&change.content)),
        ),
    )?;
    acknowledge(turn)
}

/// Without signatures, a backup must tell the next primary which VIEW-CHANGE messages it has received.
pub(crate) fn acknowledge<S: Service>(turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;
    let next = primary(replica.view, turn);
    let needs_none = replica.config.authentication == Authentication::Signatures || next == turn.me;

    let mut others = replica.changes.iter().filter(|(author, change)| {
        change.content.view == replica.view && ![turn.me, next].contains(author)
    });
    let acknowledges = |author: NodeId| {
        turn.sends(
            next,
            &|sent| matches!(sent, Message::ViewChangeAck(ack) if ack.replica == author),
        )
    };
    must(
        "acknowledge the VIEW-CHANGE messages",
        needs_none || others.all(|(author, _)| acknowledges(*author)),
    )
}

/// Returns whether a NEW-VIEW message has well-formed messages of different replicas, and a batch for each sequence
/// number.
fn is_sound(new: &NewView, replicas: usize, log_size: u64) -> bool {
    let mut authors = NodeSet::default();
    for change in new.changes.iter().map(|change| &change.content) {
        if change.view != new.view || change.replica.index() >= replicas {
            return false;
        }
        let is_new_author = authors.insert(change.replica);
        if !is_new_author || !is_well_formed(change, log_size) {
            return false;
        }
    }

    let (start, _) = new.start;
    new.chosen.iter().zip(start + 1..).all(|((seq, _), expected)| *seq == expected)
}

/// Checks what a replica does when it enters a view.
fn enter<S: Service>(new: &NewView, turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;
    must("ignore a malformed NEW-VIEW", is_sound(new, turn.nodes.len(), replica.config.log_size))?;

    // The replica takes over the chosen batches between its water marks, and the state below them.
    let window = replica.stable() + 1..=replica.high_water_mark();
    for (seq, digest) in new.chosen.iter().filter(|(seq, _)| window.contains(seq)) {
        let is_accepted = replica.log.get(seq).is_some_and(|slot| slot.accepted == Some(*digest));
        must(
            "accept or fetch the batches of the new view",
            is_accepted || turn.broadcasts(&|sent| *sent == Message::FetchBatch(*digest)),
        )?;
    }
    let (start, _) = new.start;
    must(
        "fetch the state of the new view",
        start <= replica.executed || replica.transfer.is_some(),
    )?;

    // The primary announces the view. A backup gives it the requests that still wait.
    let leader = primary(new.view, turn);
    if leader == turn.me {
        return must("send NEW-VIEW", turn.broadcasts(&|sent| matches!(sent, Message::NewView(_))));
    }
    let is_request = |sent: &_| matches!(sent, Message::Request(_));
    let has_none = replica.waiting.first().is_none();
    must("forward the requests that wait", has_none || turn.sends(leader, &is_request))
}

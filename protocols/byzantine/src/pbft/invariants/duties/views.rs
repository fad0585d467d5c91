//! What a replica must do in a view change (TOCS, section 4.4), and its timers (the paper, section 4.5.2).

use super::{Duties, Turn, primary, quorum, weak};
use crate::pbft::message::{Entry, Message, NewView, Timer, ViewChange};
use common::conduct::{Due, must};
use sim_core::{Authentication, Cause, NodeId, NodeSet, Service, VecSet};

/// Checks one step of a replica against the rules of view changes.
pub fn check<S: Service>(before: &Duties, turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;

    // A timeout, a VIEW-CHANGE message and a NEW-VIEW message each require a reaction.
    match *turn.cause {
        Cause::Timer(timer @ (Timer::Request | Timer::ViewChange)) => {
            let is_due = before.active == (timer == Timer::Request);
            must("move to the next view", !is_due || replica.view == before.view + 1)?;
        }
        Cause::Message { from, message: Message::ViewChange(change) } => {
            view_change(from, &change.content, before, turn)?
        }
        Cause::Message { from, message: Message::NewView(new) }
            if (new.view, true) > (before.view, before.active) =>
        {
            let is_taken = [&replica.began, &replica.proposed].contains(&&Some(new.clone()));
            must("accept a correct NEW-VIEW", is_taken || turn.nodes.is_liar(from.0))?;
        }
        _ => {}
    }

    // Entering and leaving a view have duties of their own.
    let has_moved = (replica.view, replica.active) != (before.view, before.active);
    match (&replica.began, replica.active) {
        (Some(new), true) if has_moved => enter(new, turn)?,
        (_, false) if has_moved => leave(turn)?,
        _ => {}
    }

    // During a view change, only the timer for the start of the new view matters.
    if !replica.active {
        let changes = replica.changes.values();
        let left = changes.filter(|change| change.content.view >= replica.view).count();
        let is_right =
            turn.awaits(Timer::ViewChange) == (left >= quorum(turn)) || turn.nodes.len() == 1;
        return must("time the view change exactly when a quorum has joined it", is_right);
    }
    time_requests(before, has_moved, turn)
}

/// In a view that has started, the timer runs for the request that has waited longest.
fn time_requests<S: Service>(before: &Duties, has_moved: bool, turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;
    let oldest = replica.waiting.first();

    // Within a view, the timer starts again only for another request. Otherwise, a primary could ignore one client.
    if let Some(after) = turn.sets(Timer::Request).filter(|_| !has_moved) {
        must(
            "let the timer of its oldest request run on",
            oldest.is_none() || oldest != before.oldest,
        )?;
        must(
            "wait for `timeout`",
            after >= replica.config.timeout.min(replica.config.longest_timeout),
        )?;
    }
    must("stop the timer when no request waits", oldest.is_some() || !turn.awaits(Timer::Request))?;

    // An execution shows that the view works. A fetched state does not.
    let executes = replica.executed > before.executed;
    let installs = matches!(turn.cause, Cause::Message { message: Message::State(_), .. });
    must("return to the shortest timeout", !executes || installs || replica.attempts == 0)?;

    // Another oldest request, or another view, gets the full time.
    let is_new = oldest != before.oldest && !installs || has_moved;
    must(
        "time its oldest request",
        oldest.is_none()
            || turn.awaits(Timer::Request) && (!is_new || turn.sets(Timer::Request).is_some()),
    )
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
    let stored = replica.changes.get(&from).map(|known| &known.content);
    if change.replica != from || !is_well_formed(change, replica.config.log_size) {
        return must(
            "ignore a malformed VIEW-CHANGE",
            replica.changes.values().all(|known| !std::ptr::eq(&known.content, change)),
        );
    }

    let is_due = change.view >= before.view && !turn.nodes.is_liar(from.0);
    must("keep the VIEW-CHANGE", !is_due || stored.is_some_and(|known| known.view >= change.view))?;

    // It joins a later view exactly when `f + 1` others have, because one of them is honest.
    let ahead_of = |view| {
        replica
            .changes
            .iter()
            .filter(|(of, known)| **of != turn.me && known.content.view > view)
            .count()
    };
    must("join f + 1 replicas in a later view", ahead_of(replica.view) < weak(turn))?;
    let joins = replica.view > before.view && !replica.active;
    must(
        "wait for f + 1 replicas in a later view",
        !joins || ahead_of(replica.view - 1) >= weak(turn),
    )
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
pub fn acknowledge<S: Service>(turn: &Turn<'_, S>) -> Due {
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

/// Checks what a replica does when it enters a view.
fn enter<S: Service>(new: &NewView, turn: &Turn<'_, S>) -> Due {
    let replica = turn.node;

    // The NEW-VIEW message needs well-formed messages of different replicas, and a batch for each sequence number.
    let mut authors = NodeSet::default();
    let is_sound = new.changes.iter().map(|change| &change.content).all(|change| {
        change.view == new.view
            && change.replica.index() < turn.nodes.len()
            && authors.insert(change.replica)
            && is_well_formed(change, replica.config.log_size)
    });
    let has_no_gaps = new.chosen.iter().zip(new.start.0 + 1..).all(|((seq, _), next)| *seq == next);
    must("ignore a malformed NEW-VIEW", is_sound && has_no_gaps)?;

    // The replica takes over the chosen batches between its water marks, and the state below them.
    let window = replica.stable() + 1..=replica.high_water_mark();
    for (seq, digest) in new.chosen.iter().filter(|(seq, _)| window.contains(seq)) {
        let is_accepted = replica.log.get(seq).is_some_and(|slot| slot.accepted == Some(*digest));
        must(
            "accept or fetch the batches of the new view",
            is_accepted || turn.broadcasts(&|sent| *sent == Message::FetchBatch(*digest)),
        )?;
    }
    must(
        "fetch the state of the new view",
        new.start.0 <= replica.executed || replica.transfer.is_some(),
    )?;

    // The primary announces the view. A backup gives it the requests that still wait.
    let leader = primary(new.view, turn);
    if leader == turn.me {
        return must("send NEW-VIEW", turn.broadcasts(&|sent| matches!(sent, Message::NewView(_))));
    }
    must(
        "forward the requests that wait",
        replica.waiting.first().is_none()
            || turn.sends(leader, &|sent| matches!(sent, Message::Request(_))),
    )
}

//! How messages, records and states appear in scripts and reports: on one line each. A
//! batch is shown as the identifier of its first request, and a vote as `v0 3 c1#2`: view, sequence number,
//! batch. `c1#2+3~4711` has three further requests, and ends with four digits of its hash, as a forged digest does.

use super::Pbft;
use super::checkpoint::Snapshot;
use super::message::{
    Ack, Batch, Digest, Entry, Message, NewView, PrePrepare, Record, SealedRequest,
    SealedViewChange, Status, ViewChange, Vote,
};
use sim_core::Service;
use sim_core::trace::{Label, LogEntry, Tone};
use std::fmt::{Debug, Formatter, Result};

impl Debug for Digest {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self.name {
            Some(name) => write!(f, "{name}")?,
            None => f.write_str("null")?,
        }

        // Only digits may follow, because the fingerprints of failures ignore them.
        if self.further > 0 {
            write!(f, "+{}", self.further)?;
        }
        if self.further > 0 || self.true_bits != self.hash as u16 {
            write!(f, "~{:04}", self.hash % 10_000)?;
        }
        Ok(())
    }
}

impl<S: Service> Debug for SealedRequest<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{}({})", self.request.id, S::show_op(&self.request.op))
    }
}

impl Debug for Vote {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "v{} {} {:?}", self.view, self.seq, self.digest)
    }
}

impl Debug for Entry {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{} {:?} of v{}", self.seq, self.digest, self.view)
    }
}

impl<S: Service> Debug for PrePrepare<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let PrePrepare { view, seq, batch, .. } = self;
        write!(f, "v{view} {seq} {}", Shown(batch))
    }
}

/// Shows a batch.
struct Shown<'a, S: Service>(&'a Batch<S>);

impl<S: Service> std::fmt::Display for Shown<'_, S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match &self.0[..] {
            [] => f.write_str("null"),
            [one] => write!(f, "{one:?}"),
            many => write!(f, "{many:?}"),
        }
    }
}

impl Debug for ViewChange {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let ViewChange { view, replica, stable, checkpoints, prepared, pre_prepared } = self;
        let own: Vec<u64> = checkpoints.iter().map(|(seq, _)| *seq).collect();
        write!(
            f,
            "to v{view} by {replica}, h {stable}, C {own:?}, P {prepared:?}, Q {pre_prepared:?}"
        )
    }
}

impl Debug for SealedViewChange {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{:?}", self.content)
    }
}

impl Debug for Ack {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "to v{} by {}", self.view, self.replica)
    }
}

impl Debug for NewView {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let by: Vec<_> = self.changes.iter().map(|change| change.content.replica).collect();
        write!(f, "v{} by {by:?}, from {}, X {:?}", self.view, self.start.0, self.chosen)
    }
}

impl Debug for Status {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let Status { view, active, stable, executed, prepared } = self;
        let way = if *active { "in" } else { "moving to" };
        write!(f, "{way} v{view}, h {stable}, executed {executed}")?;
        if prepared < executed { write!(f, ", prepared {prepared}") } else { Ok(()) }
    }
}

impl<S: Service> Debug for Snapshot<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let Snapshot { seq, state, sessions } = self;
        write!(f, "state after {seq}: {}, {} sessions", state.show_contents(), sessions.len())
    }
}

impl<S: Service> Debug for Message<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{}: ", Self::KINDS[self.kind()])?;
        match self {
            Message::Request(sealed) => write!(f, "{sealed:?}"),
            Message::PrePrepare(pre_prepare) => write!(f, "{pre_prepare:?}"),
            Message::Prepare(vote) | Message::Commit(vote) | Message::Committed(vote) => {
                write!(f, "{vote:?}")
            }
            Message::Checkpoint { seq, .. } => write!(f, "after {seq}"),
            Message::ViewChange(change) => write!(f, "{change:?}"),
            Message::ViewChangeAck(ack) | Message::AckQuery(ack) => write!(f, "{ack:?}"),
            Message::NewView(new) => write!(f, "{new:?}"),
            Message::Status(status) => write!(f, "{status:?}"),
            Message::FetchBatch(digest) => write!(f, "{digest:?}"),
            Message::Batch(batch) => write!(f, "{}", Shown(batch)),
            Message::FetchState(seq) => write!(f, "after {seq}"),
            Message::State(snapshot) => write!(f, "{snapshot:?}"),
        }
    }
}

impl<S: Service> Debug for Record<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Record::PrePrepared { vote, .. } => write!(f, "pre-prepared {vote:?}"),
            Record::Vouched(vote) => write!(f, "vouched {vote:?}"),
            Record::Prepared(vote) => write!(f, "prepared {vote:?}"),
            Record::ViewChange(change) => write!(f, "view-change {change:?}"),
            Record::NewView(new) => write!(f, "new-view {new:?}"),
            Record::Executed(seq) => write!(f, "executed {seq}"),
            Record::Checkpoint(snapshot) => write!(f, "{snapshot:?}"),
            Record::Stable(seq) => write!(f, "stable {seq}"),
        }
    }
}

/// The last batches that a replica has accepted or committed.
pub(super) fn log_end<S: Service>(replica: &Pbft<S>) -> Vec<LogEntry> {
    let mut entries = Vec::new();
    for (seq, slot) in replica.log.iter().skip(replica.log.len().saturating_sub(LogEntry::KEPT)) {
        let committed = slot.committed.map(|(_, digest)| digest);
        if let Some(digest) = committed.or(slot.accepted) {
            entries.push(LogEntry::new(*seq, &format_args!("{digest}"), committed.is_some()));
        }
    }
    entries
}

/// What a replica has done with its newest batch, in a few words.
pub(super) fn label<S: Service>(replica: &Pbft<S>) -> Label {
    for slot in replica.log.values().rev().filter(|_| replica.active) {
        let committed = slot.committed.map(|(_, digest)| digest);
        if let Some(digest) = committed.or(slot.accepted) {
            return batch_label(digest, slot.prepared, committed.is_some());
        }
    }
    Label::default()
}

#[inline(never)]
fn batch_label(digest: Digest, is_prepared: bool, is_committed: bool) -> Label {
    let (tone, stage) = match (is_prepared, is_committed) {
        (_, true) => (Tone::Done, "committed"),
        (true, false) => (Tone::Plain, "prepared"),
        (false, false) => (Tone::Plain, "accepted"),
    };
    Label::new(tone, format_args!("{stage} {digest}"))
}

/// A replica's state on one line.
pub(super) fn state_summary<S: Service>(replica: &Pbft<S>) -> String {
    let Pbft { view, executed, service, .. } = replica;
    let role = match (replica.active, replica.leads()) {
        (false, _) => "is moving to",
        (true, true) => "leads",
        (true, false) => "follows in",
    };
    let joined = replica.changes.values().filter(|change| change.content.view == *view).count();
    let joined = if replica.active { String::new() } else { format!(" (view-changes: {joined})") };
    let slots: Vec<String> =
        replica.log.iter().map(|(seq, slot)| slot_in_words(*seq, slot)).collect();
    let service = service.show_contents();
    format!(
        "{role} v{view}{joined}, h {}, log [{}], executed {executed}, {} waiting, {service}",
        replica.low(),
        slots.join(", "),
        replica.waiting.queue.len()
    )
}

fn slot_in_words<S: Service>(seq: u64, slot: &super::normal::Slot<S>) -> String {
    match (slot.committed, slot.accepted) {
        (Some((_, digest)), _) => format!("{seq} {digest:?} committed"),
        (None, Some(digest)) if slot.prepared => format!("{seq} {digest:?} prepared"),
        (None, Some(digest)) => format!("{seq} {digest:?}"),
        (None, None) => format!("{seq}"),
    }
}

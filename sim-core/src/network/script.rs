//! Disturbances of single messages: those that still have to happen, and those that have happened. Link and time of
//! sending identify a message.

use crate::fault::{Disturbance, FaultCounts, FaultKind, Trouble};
use crate::process::NodeId;
use crate::time::{Span, Time};
use rustc_hash::FxHashMap;

/// Disturbances that still have to happen, by link.
#[derive(Clone, Debug, Default)]
pub(super) struct Script(FxHashMap<(u32, u32), Vec<Due>>);

/// A disturbance that waits for its message.
#[derive(Clone, Copy, Debug)]
struct Due {
    /// Only messages that are sent at this time or later count.
    at: Time,
    /// Number of such messages until the right one, which is included.
    left: u32,
    what: Trouble,
}

impl Script {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, link: (u32, u32), message: &Disturbance) {
        let Disturbance { at, nth, what, .. } = *message;
        let due = self.0.entry(link).or_default();
        // If several disturbances affect one message, they happen in the order of the list.
        let index = due.partition_point(|other| other.at <= at);
        due.insert(index, Due { at, left: nth.max(1), what });
    }

    /// What happens to the message that a link carries now. Call it for each message of the link, in the order of
    /// time.
    pub(super) fn due(&mut self, link: (u32, u32), now: Time) -> Vec<Trouble> {
        let Some(all) = self.0.get_mut(&link) else { return Vec::new() };
        let mut found = Vec::new();
        for due in all.iter_mut().take_while(|due| due.at <= now) {
            due.left -= 1;
            if due.left == 0 {
                found.push(due.what);
            }
        }
        if !found.is_empty() {
            all.retain(|due| due.left > 0);
        }
        found
    }
}

/// The disturbances that have happened.
#[derive(Clone, Debug, Default)]
pub(super) struct Journal {
    written: Vec<Disturbance>,
    /// By link: the time of the last message, and the number of messages at this time.
    counts: FxHashMap<(usize, usize), (Time, u32)>,
    /// The number of the current message among those that its link carries at the same time.
    nth: u32,
}

impl Journal {
    /// Counts a message on a link.
    pub(super) fn count(&mut self, link: (usize, usize), now: Time) {
        let (at, count) = self.counts.entry(link).or_insert((now, 0));
        if *at != now {
            (*at, *count) = (now, 0);
        }
        *count += 1;
        self.nth = *count;
    }

    /// Records what happens to the message that was counted last.
    pub(super) fn note(&mut self, from: NodeId, to: NodeId, at: Time, what: Trouble) {
        self.written.push(Disturbance { from, to, at, nth: self.nth, what });
    }

    /// The recorded disturbances, in the order of sending.
    pub(super) fn written(&self) -> &[Disturbance] {
        &self.written
    }
}

/// Whether a disturbance of this kind is recorded for a message. It counts as a fault of this kind.
pub(super) fn is_recorded(
    kind: FaultKind,
    known: &[Trouble],
    at: Time,
    fired: &mut FaultCounts,
) -> bool {
    let occurs = known.iter().any(|trouble| trouble.kind() == kind);
    if occurs {
        fired.count(kind, at);
    }
    occurs
}

/// The sum of all recorded delays of this kind for a message; none if there is none.
pub(super) fn known_span(
    kind: FaultKind,
    known: &[Trouble],
    at: Time,
    fired: &mut FaultCounts,
) -> Option<Span> {
    is_recorded(kind, known, at, fired).then(|| {
        let of_kind = known.iter().filter(|trouble| trouble.kind() == kind);
        of_kind.fold(Span::ZERO, |all, trouble| all + trouble.span())
    })
}

/// The recorded copy of a message. If there are several, their delays add up.
pub(super) fn known_copy(known: &[Trouble], at: Time, fired: &mut FaultCounts) -> Option<Trouble> {
    let span = known_span(FaultKind::Duplicate, known, at, fired)?;
    let is_stale = known.iter().any(|trouble| matches!(trouble, Trouble::Stale(_)));
    Some(if is_stale { Trouble::Stale(span) } else { Trouble::Again(span) })
}

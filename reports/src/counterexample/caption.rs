//! The caption of a step: what made a node act, and what it did.
//!
//! A built-in protocol says what its nodes do in the words of its paper. For any other protocol, the same sentence is
//! made of its facts, writes, messages and changes of state, so a protocol needs no code for this. The full contents of
//! messages and records are in the details of a step.

mod actions;
mod messages;

use super::causal_past::{Part, Row, facts};
use crate::steps::acts::Acts;
use crate::steps::debug_text::plain;
use crate::steps::disks::Disk;
use crate::steps::node_states::Incarnations;
use crate::steps::phrases::{self, id_of, is_narrated};
use crate::steps::sentences::{Explainer, client_act};
use crate::steps::variables;
use crate::words::{brief, counted, cut, join};
use results::fault::FaultPhase;
use results::trace::{TraceCause, TraceEffect};
use results::{Fact, NodeId, Span};

/// The maximum length of a quoted timer or line of a log, and of a change of the state.
const QUOTED: usize = 120;
/// A caption shows at most this many changes of the state.
const MAX_CHANGES: usize = 3;
/// A wait for the disk is worth a clause from this length on.
const SLOW_SYNC: Span = Span::millis(100);

/// Writes the captions of one counterexample.
pub(crate) struct Captions<'a> {
    acts: &'a Acts<'a>,
    rows: &'a [Row],
    explainer: Explainer<'a>,
}

impl<'a> Captions<'a> {
    pub(crate) fn new(acts: &'a Acts<'a>, rows: &'a [Row]) -> Self {
        Captions { acts, rows, explainer: Explainer::new(acts.trace) }
    }

    /// Returns the caption of the row with this index. `incarnations` is the state of the nodes before it.
    pub(crate) fn of(&self, index: usize, incarnations: &Incarnations) -> String {
        let row = &self.rows[index];
        let Some(node) = row.whole.node else { return self.fault(row, incarnations) };
        match row.part {
            Part::Whole => {}
            Part::Restart => return format!("{node} restarts"),
            Part::DisturbedMessages => {
                let sends = format!("{node} {}", join(&self.sends(node, row, true)));
                return [vec![sends], self.troubles(node, row)].concat().join("; ");
            }
            Part::EndOfSync => return self.end_of_sync(node, row),
        }

        // A write is left to the details of the step, unless nothing else says what the node did, or a crash undoes it.
        let actions = self.actions(row);
        let mut clauses = Vec::new();
        let unsynced = self.unsynced(node, row);
        if actions.is_empty() || row.is_undone && unsynced.is_none() {
            clauses.extend(self.writes(row));
        }
        let has_actions = !actions.is_empty();
        let has_result = has_actions || !clauses.is_empty();
        clauses.splice(..0, actions);
        clauses.extend(self.slow_sync(row));

        // The words of a protocol imply its messages, and the diagram draws them. A fact alone does not say enough
        // about the last step, in which any message may be the violation.
        let has_words = self.acts.trace.details.narration.actions_of(row.origin).count() > 0;
        let is_last = row.step == self.acts.end;
        let implies_messages =
            has_actions && is_narrated(self.acts.trace, node) && (has_words || !is_last);
        let sends = self.sends(node, row, !implies_messages);
        let position = if answers_first(row) { 0 } else { clauses.len() };
        clauses.splice(position..position, sends);
        clauses.extend(self.operations(row));

        let changes = self.changes(node, row, has_result, !clauses.is_empty());
        if clauses.is_empty() && changes.is_empty() {
            clauses.extend(self.inaction(row));
        }
        let cause = self.cause(node, index, incarnations, &clauses.join(", "));
        clauses.splice(..0, cause);

        let mut text = format!("{node} {}", sentence(&clauses));
        if row.repeats > 1 {
            text += &format!(" ({} so far)", counted(row.repeats as u64 + 1, "time"));
        }
        for note in changes.into_iter().chain(self.troubles(node, row)).chain(unsynced) {
            text += &format!("; {note}");
        }
        text
    }

    /// A fault, and the writes that a crash has lost.
    fn fault(&self, row: &Row, incarnations: &Incarnations) -> String {
        // The diagram shows who leads, unless the leader is down from here on.
        let ends_role =
            matches!(row.whole.cause, TraceCause::Fault { kind, .. } if kind.is_crash());
        let no_roles = Incarnations::default();
        let incarnations = if ends_role { incarnations } else { &no_roles };

        // The number of a fault only helps to match its end with its start.
        let ends = |row: &&Row| {
            matches!(row.whole.cause, TraceCause::Fault { phase: FaultPhase::Heals, .. })
        };
        let mut text = if self.rows.iter().filter(ends).count() > 1 {
            self.explainer.fault(row.step, incarnations)
        } else {
            self.explainer.fault_without_number(row.step, incarnations)
        };

        let TraceCause::Fault { kind, phase: FaultPhase::Starts, hit, .. } = &row.whole.cause
        else {
            return text;
        };

        // If a crash has left the disk as it was, the node has lost its unsynced records. Only the first such node is
        // named.
        for node in hit.iter().filter(|_| kind.is_crash()) {
            if let Some(before) = Disk::before(self.acts, *node, row.step)
                && let Some(after) = Disk::after(self.acts, *node, row.step)
                && (before.records, &before.newest) == (after.records, &after.newest)
                && !before.unsynced.is_empty()
            {
                text += &format!(
                    "; {node} loses what it had not synced: {}",
                    records(&before.unsynced)
                );
                break;
            }
        }
        text
    }

    /// The caption for the end of an fsync. It has a row if the effects that it releases cause the violation.
    fn end_of_sync(&self, node: NodeId, row: &Row) -> String {
        let mut written = Vec::new();
        for act in self.acts.senders.origins(row.step) {
            for record in self.written(*act) {
                if !written.contains(&record) {
                    written.push(record);
                }
            }
        }
        let what = if written.is_empty() { "its disk".to_owned() } else { records(&written) };
        format!("{node} finishes the fsync of {what}, for which its last step has waited")
    }

    /// What has made the node act. None if the `rest` of the caption says enough.
    fn cause(
        &self,
        node: NodeId,
        index: usize,
        incarnations: &Incarnations,
        rest: &str,
    ) -> Option<String> {
        let row = &self.rows[index];
        let has_operation = row.whole.effects.iter().any(|effect| client_act(effect).is_some());
        Some(match &row.whole.cause {
            TraceCause::Boot if incarnations.knows(node) && row.whole.at.0 > 0 => {
                "restarts".to_owned()
            }
            TraceCause::Boot if !rest.is_empty() => return None,
            TraceCause::Boot => "starts".to_owned(),
            _ if node.is_client() && has_operation => return None,
            _ if self.acts.is_wake_up(row.origin) => "wakes up".to_owned(),
            TraceCause::Timer { text } => return phrases::timeout(self.acts.trace, text),
            TraceCause::Synced => "finishes an fsync".to_owned(),
            TraceCause::Killed => "is killed".to_owned(),
            _ => return self.receipt(node, index, rest),
        })
    }

    /// The requests that a client starts, and the results that it gets.
    fn operations(&self, row: &Row) -> Vec<String> {
        let trace = self.acts.trace;
        let asked = row.whole.effects.iter().find_map(|effect| match effect {
            TraceEffect::Ask { to, .. } => Some(to),
            _ => None,
        });

        let mut clauses = Vec::new();
        for effect in &row.whole.effects {
            clauses.extend(match effect {
                TraceEffect::Invoke { text } => match (phrases::wish(trace, text), asked) {
                    (Some(wish), Some(to)) => {
                        Some(format!("asks {to} to {wish} (request {})", id_of(text)))
                    }
                    (_, Some(to)) => client_act(effect).map(|starts| format!("{starts} at {to}")),
                    (_, None) => client_act(effect),
                },
                TraceEffect::Return { text, .. } => Some(format!(
                    "gets the result of {}: {}",
                    id_of(text),
                    phrases::result(trace, text)
                )),
                _ => None,
            });
        }
        clauses
    }

    /// The records that the step at this index writes.
    fn written(&self, index: usize) -> Vec<String> {
        let trace = self.acts.trace;
        let mut all = Vec::new();
        for effect in &trace.steps[index].effects {
            if let TraceEffect::Write { text } = effect {
                all.push(phrases::record(trace, text));
            }
        }
        all
    }

    fn writes(&self, row: &Row) -> Option<String> {
        let written = self.written(row.origin);
        if written.is_empty() {
            return row.is_undone.then(|| "writes nothing to its disk".to_owned());
        }
        let syncs = self.acts.trace.steps[row.origin].effects.contains(&TraceEffect::Sync);
        Some(format!(
            "writes {}{}",
            records(&written),
            if syncs { "" } else { " without an fsync" }
        ))
    }

    /// The writes that a crash could still lose when something of this row leaves its node. What waits for a sync
    /// leaves in a later step, after all earlier writes are safe.
    fn unsynced(&self, node: NodeId, row: &Row) -> Option<String> {
        let sent = self.acts.sent_in_step(row.origin);
        let early = sent.iter().rfind(|message| message.to != node)?;
        let disk = Disk::after(self.acts, node, row.origin)?;
        (!disk.unsynced.is_empty()).then(|| {
            format!("its {} leaves before the fsync of {}", early.name(), records(&disk.unsynced))
        })
    }

    /// A long wait between the start of an act and its effects.
    fn slow_sync(&self, row: &Row) -> Option<String> {
        let steps = &self.acts.trace.steps;
        let wait = steps[*row.indices.last()?].at.since(steps[row.origin].at);
        (wait >= SLOW_SYNC).then(|| format!("waits {} for its disk", brief(wait)))
    }

    /// Returns the changes of the state that the rest of the caption does not explain.
    fn changes(&self, node: NodeId, row: &Row, has_result: bool, has_clauses: bool) -> Vec<String> {
        let is_restart = row.whole.cause == TraceCause::Boot;
        let writes = !self.written(row.origin).is_empty();

        // A restart must not change persistent state, and no other step may do so without a write. Without the words of
        // its protocol, it is not known which state is persistent, or what the actions of a step are.
        let is_news = |change: &variables::Change| match is_narrated(self.acts.trace, node) {
            true if is_restart => change.is_persistent,
            true => !has_result || change.is_persistent && !writes,
            false if is_restart => true,
            // A changed structure is mostly the record of a request or of the messages that the caption has named.
            false => !(has_result || has_clauses && change.words.contains('(')),
        };
        let changes = variables::changes(self.acts, node, row.origin).into_iter().filter(is_news);
        changes.take(MAX_CHANGES).map(|change| cut(&change.words, QUOTED)).collect()
    }

    /// Says what a node does in an act without a result.
    fn inaction(&self, row: &Row) -> Option<String> {
        // Quote the last log line, because foreign code may show its work only there.
        for effect in row.whole.effects.iter().rev() {
            if let TraceEffect::Log { text } = effect {
                return Some(format!("logs `{}`", cut(text, QUOTED)));
            }
        }
        match row.whole.cause {
            TraceCause::Boot | TraceCause::Killed => return None,
            TraceCause::Client | TraceCause::Answer { .. } => return Some("waits".to_owned()),
            _ => {}
        }

        // Name the last timer that the node sets. A timer without a length is a cancelled one.
        let details = &self.acts.trace.details;
        let timers = details.timers_of(row.origin);
        for (_, name, length) in timers.iter().rev() {
            if let Some(length) = *length {
                return Some(format!(
                    "only sets its {} timer to {}",
                    cut(&plain(name), QUOTED),
                    brief(length)
                ));
            }
        }

        // Say nothing if the node has other effects, or if they may wait for a sync that does not end in time.
        let may_wait =
            details.causes.as_ref().is_some_and(|causes| causes.held.contains_key(&row.origin));
        let has_other_effects = row.whole.effects.len() > timers.len();
        (!may_wait && !has_other_effects).then(|| "sends nothing".to_owned())
    }
}

/// Whether a client gets its response before the node decides a transaction. This order may be the violation.
fn answers_first(row: &Row) -> bool {
    let mut effects = row.whole.effects.iter();
    effects.any(|effect| matches!(effect, TraceEffect::Reply { .. }))
        && effects
            .any(|effect| matches!(effect, TraceEffect::Claim { fact: Fact::Concludes { .. } }))
        && facts(&row.whole).all(|fact| !matches!(fact, Fact::Deduplicates { .. }))
}

/// Names two records, or the last of more.
pub(crate) fn records(all: &[String]) -> String {
    match all {
        [first, last] if first != last => format!("{first} and {last}"),
        [earlier @ .., last] if !earlier.is_empty() => {
            format!("{last} and {}", counted(earlier.len() as u64, "earlier record"))
        }
        _ => all.concat(),
    }
}

/// Joins clauses. A comma precedes the last one, because a clause can have an "and" of its own.
pub(super) fn sentence(clauses: &[String]) -> String {
    match clauses {
        [] => "acts".to_owned(),
        [only] => only.clone(),
        [max @ .., last] => format!("{}, and {last}", max.join(", ")),
    }
}

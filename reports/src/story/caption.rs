//! The caption of a step: who did what, and the values that it depended on, in about 15 words.
//!
//! A caption is a list of clauses. The cause and the main result are always there. Other clauses follow in the order
//! of their importance, while there is room. All of them come from the trace, so a protocol needs no code for this.

mod messages;

pub(crate) use messages::{Arrow, Fate};

use super::causal_past::{Part, Row, facts};
use crate::steps::acts::Acts;
use crate::steps::debug_text::plain;
use crate::steps::disks::Disk;
use crate::steps::node_states::{Lives, is_crash};
use crate::steps::sentences::{Explainer, Length, client_act, lost_files};
use crate::steps::state_fields::{self, Field, share_a_word};
use crate::words::{counted, cut, join, width};
use results::trace::{TraceCause, TraceEffect};
use results::{CompactSort, Fact, NodeId, Span};

/// A caption gets no further clause that would make it longer than this.
const WORDS: usize = 16;
/// The limit for the violation, and for a restart. Their details are the most likely to show the mistake.
const WORDS_OF_KEY_STEP: usize = 22;
/// The name of the node and the last "and" are words, too.
const FRAME: usize = 2;
/// No ordinary word or name of a message has this length.
const LONG_WORD: usize = 18;
/// The maximum length of a quoted record, timer or change.
const QUOTED: usize = 60;
/// A wait for the disk is worth a clause from this length on.
const SLOW_SYNC: Span = Span::millis(100);

/// Writes the captions of one story, in the order of its rows.
pub(crate) struct Captions<'a> {
    acts: &'a Acts<'a>,
    explainer: Explainer<'a>,
    /// The property and the sentence of the violation. What shares a word with them is preferred.
    why: &'a str,
    /// The sender, the kind and the content of each message that a caption has quoted.
    quoted: Vec<(NodeId, &'static str, String)>,
}

/// How much a caption needs a clause.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Need {
    Always,
    High,
    Low,
}

struct Clause {
    need: Need,
    text: String,
    /// A change of the state stands behind the sentence.
    is_change: bool,
}

impl Clause {
    /// A long value without blanks counts as several words.
    fn words(&self) -> usize {
        self.text.split(' ').map(|word| 1 + width(word) / LONG_WORD).sum()
    }
}

impl Need {
    fn clause(self, text: String) -> Clause {
        Clause { need: self, text, is_change: false }
    }
}

impl<'a> Captions<'a> {
    pub fn new(acts: &'a Acts<'a>, why: &'a str) -> Self {
        Captions { acts, explainer: Explainer::new(acts.trace), why, quoted: Vec::new() }
    }

    /// Returns the caption of the next row, and its arrows. `lives` is the state of the nodes before it.
    pub fn next(&mut self, row: &Row, lives: &Lives) -> (String, Vec<Arrow>) {
        let Some(node) = row.whole.node else { return (self.fault(row, lives), Vec::new()) };

        // A row that shows only a part of its act has a caption of its own.
        match row.part {
            Part::Whole => {}
            Part::Restart => return (format!("{node} restarts"), Vec::new()),
            Part::DisturbedMessages => return self.disturbed(node, row),
            Part::EndOfSync => {
                return (
                    format!("{node} finishes an fsync, and its last steps take effect"),
                    Vec::new(),
                );
            }
        }

        // The last step and a restart get more words.
        let is_last = row.step == self.acts.end;
        let is_key = is_last || row.whole.cause == TraceCause::Boot;
        let most = if is_key { WORDS_OF_KEY_STEP } else { WORDS };

        // Collect the clauses in the order of the sentence.
        let cause = self.cause(node, row, lives).map(|text| Need::Always.clause(text));
        let mut results = Vec::from_iter(self.write(row, is_last));
        let first_claim = results.len();
        results.extend(self.claims(row));
        results.extend(self.slow_sync(row));

        // Compute how many words are left for the messages. If they are the only result, they have no limit.
        let has_result = results.iter().any(|clause| clause.need == Need::Always);
        let needed = cause.iter().chain(&results).filter(|clause| clause.need == Need::Always);
        let used = FRAME + needed.map(Clause::words).sum::<usize>();
        let room = if has_result { most.saturating_sub(used) } else { usize::MAX };
        let (sends, arrows) = self.sends(node, row, room);

        // Add the messages after the claims. In the last step, an answer that leaves before its transaction is decided
        // goes before them.
        let place = if is_last && answers_first(row) { first_claim } else { results.len() };
        results.splice(place..place, sends);

        if is_last && !results.is_empty() {
            results.extend(self.timers(row));
        }
        results.extend(self.changes(node, row));

        // Make sure that the caption keeps its most needed result, or says that there is none.
        match results.iter_mut().min_by_key(|clause| clause.need) {
            Some(main) => main.need = Need::Always,
            None => results.extend(self.inaction(row).map(|text| Need::Always.clause(text))),
        }

        let mut text = sentence(node, cause.into_iter().chain(results).collect(), most);
        if row.repeats > 1 {
            text += &format!(" ({} so far)", counted(row.repeats as u64 + 1, "time"));
        }
        (text, arrows)
    }

    /// A fault, and the writes that a crash has lost.
    fn fault(&self, row: &Row, lives: &Lives) -> String {
        // The diagram shows who leads, unless the leader is down from here on.
        let ends_role = matches!(row.whole.cause, TraceCause::Fault { kind, .. } if is_crash(kind));
        let no_roles = Lives::default();
        let mut text = self.explainer.fault(row.step, if ends_role { lives } else { &no_roles });

        let TraceCause::Fault { kind, phase: "strikes", hit, .. } = &row.whole.cause else {
            return text;
        };

        // If a crash has left the disk as it was, the node has lost its unsynced records. Only the first such node is
        // named.
        for node in hit.iter().filter(|_| is_crash(kind)) {
            if let Some(before) = Disk::before(self.acts, *node, row.step)
                && let Some(after) = Disk::after(self.acts, *node, row.step)
                && (before.records, &before.newest) == (after.records, &after.newest)
                && let Some(last) = before.unsynced.last()
            {
                text += &format!(
                    "; {node} loses the unsynced {}",
                    records(last, before.unsynced.len())
                );
                break;
            }
        }
        text
    }

    /// What has made the node act.
    fn cause(&mut self, node: NodeId, row: &Row, lives: &Lives) -> Option<String> {
        let has_operation = row.whole.effects.iter().any(|effect| client_act(effect).is_some());
        Some(match &row.whole.cause {
            TraceCause::Boot if lives.knows(node) && row.whole.at.0 > 0 => "restarts".to_owned(),
            TraceCause::Boot
                if facts(&row.whole).any(|fact| matches!(fact, Fact::Campaigns { .. })) =>
            {
                return None;
            }
            TraceCause::Boot => "starts".to_owned(),
            _ if node.is_client() && has_operation => return None,
            _ if self.acts.is_wake_up(row.origin) => "wakes up".to_owned(),
            TraceCause::Timer { text } if text == "()" => "times out".to_owned(),
            TraceCause::Timer { text } => format!("times out ({})", cut(&plain(text), QUOTED)),
            TraceCause::Synced => "finishes an fsync".to_owned(),
            TraceCause::Killed => "is killed".to_owned(),
            _ => return self.receipt(node, row),
        })
    }

    /// Returns the clauses for the protocol's own reason, the facts, and the operations of a client.
    fn claims(&self, row: &Row) -> Vec<Clause> {
        let mut clauses =
            Vec::from_iter(lost_files(&row.whole).map(|text| Need::Always.clause(text)));
        if let Some(reason) = crate::small::rows::reason(self.acts.trace, row.origin) {
            clauses.push(Need::Always.clause(reason.clone()));
        }

        // A routine fact is shown only if the step has nothing else to say.
        let is_boot = row.whole.cause == TraceCause::Boot;
        let executes = facts(&row.whole).any(|fact| matches!(fact, Fact::Executes { .. }));
        let is_routine = |fact: &Fact| match fact {
            Fact::Begins { .. }
            | Fact::Ends { .. }
            | Fact::Acquires { .. }
            | Fact::Follows { .. } => true,
            // The name of a request says more than its hash.
            Fact::Decides { .. } => executes || is_boot,
            Fact::Campaigns { .. } => {
                facts(&row.whole).any(|fact| matches!(fact, Fact::Leads { .. }))
            }
            Fact::Leads { .. } => false,
            _ => is_boot,
        };

        // Add the other facts. Always show the last one that the violation mentions, or else the first.
        let main = self.explainer.claims(row, Length::Short, &|fact| !is_routine(fact));
        let first = main.iter().rposition(|text| share_a_word(text, self.why)).unwrap_or(0);
        for (place, text) in main.into_iter().enumerate() {
            let need = if place == first { Need::Always } else { Need::High };
            clauses.push(need.clause(text));
        }

        // Fall back on the routine facts, unless a change of the state says more.
        if clauses.is_empty() && row.whole.state.is_none() {
            let routine = self.explainer.claims(row, Length::Short, &is_routine);
            clauses.extend(routine.into_iter().map(|text| Need::Low.clause(text)));
        }

        let operations = row.whole.effects.iter().filter_map(client_act);
        clauses.extend(operations.map(|text| Need::Always.clause(text)));
        clauses
    }

    /// The main write. It matters most if something leaves the node before the write is safe.
    fn write(&self, row: &Row, is_last: bool) -> Option<Clause> {
        let effects = &self.acts.trace.steps[row.origin].effects;
        // Prefer the write that the violation mentions, or else take the last.
        let all = Vec::from_iter(effects.iter().filter_map(|effect| match effect {
            TraceEffect::Write { text } => Some(text),
            _ => None,
        }));
        let main = all.iter().find(|text| share_a_word(text, self.why)).or(all.last())?;
        let text = format!("writes {}", records(&plain(main), all.len()));

        let sends_at_once = effects
            .iter()
            .any(|effect| matches!(effect, TraceEffect::Send { .. } | TraceEffect::Reply { .. }));
        let is_about_disk = share_a_word("disk sync", self.why) || self.is_lost(row);
        let need = if is_about_disk && sends_at_once { Need::Always } else { Need::High };

        // Say whether the write is safe yet, where that can matter.
        Some(match effects.contains(&TraceEffect::Sync) {
            false => need.clause(text + " without an fsync"),
            true if is_about_disk && sends_at_once && row.places.len() == 1 => {
                need.clause(text + " (not yet synced)")
            }
            true if is_last || row.places.len() == 1 => Need::High.clause(text),
            true => Need::Low.clause(text),
        })
    }

    /// Whether the node crashes before a sync has ended after this row.
    fn is_lost(&self, row: &Row) -> bool {
        let trace = self.acts.trace;
        let later = trace
            .details
            .disks
            .iter()
            .filter(|disk| (row.origin..=self.acts.end).contains(&disk.place));
        let mut own = later.filter(|disk| Some(disk.node) == row.whole.node);
        own.find(|disk| disk.is_sync || disk.unsynced == 0).is_some_and(|disk| !disk.is_sync)
    }

    /// The last timer that an act sets or cancels, if the violation is about waiting.
    fn timers(&self, row: &Row) -> Option<Clause> {
        let (_, name, length) = self.acts.trace.details.timers_of(row.origin).last()?;
        let name = cut(&plain(name), QUOTED);
        let text = match length {
            Some(length) => format!("sets a timer ({name}, {})", crate::words::brief(*length)),
            None => format!("cancels a timer ({name})"),
        };
        share_a_word("wait", self.why).then(|| Need::High.clause(text))
    }

    /// A long wait between the start of an act and its effects.
    fn slow_sync(&self, row: &Row) -> Option<Clause> {
        let steps = &self.acts.trace.steps;
        let wait = steps[*row.places.last()?].at.since(steps[row.origin].at);
        (wait >= SLOW_SYNC).then(|| {
            Need::Always.clause(format!("waits {} for its disk", crate::words::brief(wait)))
        })
    }

    /// Returns clauses for the parts of the state that have changed. Those that the violation mentions come first.
    fn changes(&self, node: NodeId, row: &Row) -> Vec<Clause> {
        let step = &row.whole;
        let Some(before) = self.acts.state_before(node, row.origin) else { return Vec::new() };
        let Some(after) = &step.state else { return Vec::new() };

        // Describe each changed field. Sort the mentioned ones first, then the short ones.
        let changed = state_fields::compare(before, after).into_iter().filter(Field::has_changed);
        let mut changes = Vec::from_iter(changed.map(|field| field.change()));
        changes.compact_sort_by_key(|text| (!share_a_word(text, self.why), width(text) > QUOTED));

        // The changes are the news of the step after a restart, or if it neither claims nor writes anything notable.
        let is_boot = step.cause == TraceCause::Boot;
        let is_routine = |fact: &Fact| matches!(fact, Fact::Follows { .. } | Fact::Ends { .. });
        let writes = step.effects.iter().any(|effect| matches!(effect, TraceEffect::Write { .. }));
        let has_other_result = writes || !facts(step).all(is_routine);
        let are_news = is_boot || !has_other_result;
        let has_facts = facts(step).next().is_some();

        let mut clauses = Vec::new();
        for text in changes {
            // Only the first clause may be long.
            let is_first = clauses.is_empty();
            let is_long = width(&text) > QUOTED;
            if is_long && !is_first {
                continue;
            }

            // Skip a change that is no news, unless the violation mentions it and the step has no fact to show.
            let is_violated =
                row.step == self.acts.end && !is_long && share_a_word(&text, self.why);
            let is_only_clue = is_violated && !has_facts;
            if !are_news && !is_only_clue {
                continue;
            }

            let is_main = is_first && are_news && (is_boot || is_violated);
            let need = if is_main { Need::Always } else { Need::High };
            clauses.push(Clause { need, text: cut(&text, 2 * QUOTED), is_change: true });
        }
        clauses
    }

    /// Says what a node does in an act without a result.
    fn inaction(&self, row: &Row) -> Option<String> {
        // Quote the last log line, because foreign code may show its work only there.
        for effect in row.whole.effects.iter().rev() {
            if let TraceEffect::Log { text } = effect {
                return Some(format!("logs `{}`", cut(text, 2 * QUOTED)));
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
                let name = cut(&plain(name), QUOTED);
                let length = crate::words::brief(length);
                return Some(format!("only sets a timer ({name}, {length})"));
            }
        }

        // Say nothing if the node has other effects, or if they may wait for a sync that does not end in time.
        let may_wait =
            details.causes.as_ref().is_some_and(|causes| causes.held.contains_key(&row.origin));
        let has_other_effects = row.whole.effects.len() > timers.len();
        if may_wait || has_other_effects {
            return None;
        }
        Some("sends nothing".to_owned())
    }
}

/// Whether a client gets its answer before the node decides a transaction. This order may be the violation.
fn answers_first(row: &Row) -> bool {
    let mut effects = row.whole.effects.iter();
    effects.any(|effect| matches!(effect, TraceEffect::Reply { .. }))
        && effects
            .any(|effect| matches!(effect, TraceEffect::Claim { fact: Fact::Concludes { .. } }))
}

/// One of this many records.
fn records(record: &str, count: usize) -> String {
    match count {
        1 => format!("`{}`", cut(record, QUOTED)),
        _ => format!("`{}` and {} more", cut(record, QUOTED), count - 1),
    }
}

/// Joins the clauses that fit into this many words.
fn sentence(node: NodeId, clauses: Vec<Clause>, most: usize) -> String {
    let mut order = Vec::from_iter(0..clauses.len());
    order.compact_sort_by_key(|place| clauses[*place].need);

    // Take the clauses by their importance while they fit. The needed ones are taken in any case.
    let mut words = FRAME;
    order.retain(|place| {
        let clause = &clauses[*place];
        let fits = clause.need == Need::Always || words + clause.words() <= most;
        words += if fits { clause.words() } else { 0 };
        fits
    });

    // Write them in their original order: "n1 gets n2's vote and becomes leader: term 3 → 4".
    let mut deeds = Vec::new();
    let mut changes = Vec::new();
    for (place, clause) in clauses.into_iter().enumerate() {
        if order.contains(&place) {
            if clause.is_change { &mut changes } else { &mut deeds }.push(clause.text);
        }
    }

    match changes.is_empty() {
        true => format!("{node} {}", join(&deeds)),
        false => format!("{node} {}: {}", join(&deeds), changes.join("; ")),
    }
}

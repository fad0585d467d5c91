//! Steps in sentences that fit every protocol: from the facts of a step, in the words of its protocol.

mod complete;
mod transactions;

pub(crate) use transactions::transaction;

use crate::counterexample::causal_past::{Row, facts};
use crate::steps::debug_text::{content_within, plain, plain_within};
use crate::steps::node_states::Incarnations;
use crate::steps::{fault_sentences, json_body};
use crate::words::{cut, join};
use results::fact::Number;
use results::fault::{FaultPhase, Role};
use results::trace::{ActionKind, Trace, TraceCause, TraceEffect, TraceStep, Wording};
use results::{CompactSort, Fact, NodeId, ReadPath};

/// The maximum length of a quoted message.
const QUOTED: usize = 100;
/// The states around restarts are shown if there are at most this many.
const RESTARTS: usize = 3;
/// Voters are named if there are at most this many.
const NAMED: usize = 8;

/// Whether words are for a caption or for a full sentence.
#[derive(Clone, Copy)]
pub(crate) enum Length {
    Short,
    Full,
}

/// Describes the steps of one trace.
pub(crate) struct Explainer<'a> {
    trace: &'a Trace,
    wording: Wording,
}

impl<'a> Explainer<'a> {
    pub(crate) fn new(trace: &'a Trace) -> Self {
        Explainer { trace, wording: trace.details.wording }
    }

    /// Returns all that happened in a row of a counterexample. `incarnations` is the state of the nodes before it.
    pub(crate) fn row(&self, row: &Row, incarnations: &Incarnations) -> String {
        let step = &row.whole;
        let Some(node) = step.node else { return self.fault(row.step, incarnations) };
        if row.event.is_some() {
            return self.complete(node, row, incarnations);
        }

        // The sentence starts with the cause of the step, and with what the node writes.
        let mut says: Vec<String> = Vec::new();
        match step.cause {
            TraceCause::Boot if incarnations.knows(node) => says.push("restarts".to_owned()),
            _ if node.is_client() => {}
            _ => says.push(cause(&step.cause)),
        }
        says.extend(lost_files(step));
        says.extend(crate::small::rows::reason(self.trace, row.origin).cloned());
        let actions = self.trace.details.narration.actions_of(row.origin);
        says.extend(
            actions
                .filter(|action| action.kind != ActionKind::Routine)
                .map(|action| action.words.clone()),
        );
        says.extend(writes(step, row.indices.len() > 1));

        // Name only the first three claims, unless just one more would follow.
        let mut claims = self.claims(row);
        let more = claims.len().saturating_sub(3);
        if more >= 2 {
            claims.truncate(3);
            claims.push(format!("does {more} other things"));
        }
        says.extend(claims);

        // The messages come last. If the node does nothing at all, the cause is the whole sentence.
        says.extend(step.effects.iter().filter_map(client_act));
        match &row.arrow {
            Some((to, kind)) if node.is_client() || to.is_client() => {
                says.push(sends(step, *to, kind))
            }
            arrow => {
                says.extend(all_sent(step, arrow.as_ref().map(|(to, kind)| (*to, kind.as_str()))))
            }
        }
        if says.is_empty() {
            says.push(cause(&step.cause));
        }

        // Say if a receiver is down: "n1 sends vote to n2; n2 is down".
        let down = step.effects.iter().find_map(|effect| match effect {
            TraceEffect::Send { to: Some(to), .. } if incarnations.of(*to).is_down => Some(to),
            _ => None,
        });
        let down = down.map_or(String::new(), |to| format!("; {to} is down"));
        format!("{node} {}{down}{}", join(&says), self.evidence(row))
    }

    /// The facts of a row, in words.
    fn claims(&self, row: &Row) -> Vec<String> {
        // A node that restarts claims its old work again. If that is much, keep only its role and its snapshot.
        let is_old = row.whole.cause == TraceCause::Boot && facts(&row.whole).count() > 4;
        let is_news = |fact: &Fact| match fact {
            Fact::Campaigns { .. } | Fact::Leads { .. } | Fact::Follows { .. } => true,
            Fact::Recovers { .. } => true,
            _ => !is_old,
        };

        let news = facts(&row.whole).filter(|fact| is_news(fact));
        let mut claims =
            Vec::from_iter(news.filter_map(|fact| self.claim(row, fact, Length::Full)));
        claims.dedup();
        claims
    }

    /// One fact of a row, in words.
    pub(crate) fn claim(&self, row: &Row, fact: &Fact, length: Length) -> Option<String> {
        // A row can have several steps. The one that names the voters explains a new leader.
        let with_voters =
            row.indices.iter().find(|place| self.trace.details.voters.contains_key(place));
        let place = *with_voters.unwrap_or(&row.step);

        match length {
            Length::Short => self.short_fact(fact, place),
            Length::Full => self.fact(fact, place),
        }
    }

    /// In a reduced run, says which messages of a row are lost or forged, and what a restart has changed.
    fn evidence(&self, row: &Row) -> String {
        if !self.trace.details.is_shrunk {
            return String::new();
        }
        let parts =
            [self.describe_losses(row), self.describe_forgery(row), self.describe_restart(row)];
        parts.into_iter().flatten().collect()
    }

    /// Names the nodes that have missed a message of the row, unless a crash has lost it.
    fn describe_losses(&self, row: &Row) -> Option<String> {
        let mut missed = Vec::new();
        for loss in self.trace.lost.iter().filter(|loss| loss.why != "crash") {
            if self.trace.maker(loss.event).is_some_and(|sender| row.indices.contains(&sender)) {
                missed.push(loss.to);
            }
        }
        missed.compact_sort_by(Ord::cmp);
        missed.dedup();
        (!missed.is_empty())
            .then(|| format!("; some of these messages never reach {}", names(&missed)))
    }

    /// Quotes the first message that has arrived in another form than the node of the row has sent it.
    fn describe_forgery(&self, row: &Row) -> Option<String> {
        let trace = self.trace;
        let is_changed = |later: &&TraceStep| {
            let TraceCause::Message { from, .. } = later.cause else { return false };
            let Some(sender) = trace.maker(later.event) else { return false };
            let is_from_row = Some(from) == row.whole.node && row.indices.contains(&sender);
            is_from_row && !crate::counterexample::causal_past::sends(&trace.steps[sender], later)
        };
        let receipt = trace.steps[row.step..].iter().find(is_changed)?;
        Some(format!("; forged on the way: {} {}", receipt.node?, cause(&receipt.cause)))
    }

    /// Shows the state before and after a restart, unless the run has too many restarts.
    fn describe_restart(&self, row: &Row) -> Option<String> {
        let steps = &self.trace.steps;
        let step = &row.whole;
        let is_restart = |step: &&TraceStep| step.cause == TraceCause::Boot && step.at.0 > 0;
        if step.cause != TraceCause::Boot || steps.iter().filter(is_restart).count() > RESTARTS {
            return None;
        }

        let mut earlier =
            steps[..row.origin].iter().rev().filter(|earlier| earlier.node == step.node);
        let before = earlier.find_map(|earlier| earlier.state.as_ref())?;
        let now = step.state.as_ref()?;
        let [before, now] = [before, now].map(|state| cut(&plain(state), 2 * QUOTED));
        Some(format!("\nbefore the crash: {before}\nnow: {now}"))
    }

    /// The fault in the step at this index, with its number.
    pub(crate) fn fault(&self, index: usize, incarnations: &Incarnations) -> String {
        let words = self.fault_without_number(index, incarnations);
        match &self.trace.steps[index].cause {
            TraceCause::Fault { id, .. } if id != "0" => format!("fault {id}: {words}"),
            _ => words,
        }
    }

    pub(crate) fn fault_without_number(&self, index: usize, incarnations: &Incarnations) -> String {
        let TraceCause::Fault { kind, phase, hit, text, .. } = &self.trace.steps[index].cause
        else {
            return String::new();
        };
        let mut words = match *phase {
            FaultPhase::Starts => fault_sentences::occurs(self.trace, index),
            FaultPhase::Heals => fault_sentences::heals(self.trace, index),
            _ => text.clone(),
        };
        let leaders = hit.iter().filter(|node| incarnations.of(**node).role == Role::Leader);
        for leader in leaders.filter(|_| *phase == FaultPhase::Starts) {
            let was = if kind.is_crash() { "was" } else { "is" };
            words +=
                &format!("; {leader} {was} the {}", self.leader_of(incarnations.of(*leader).epoch));
        }
        words
    }

    /// A fact in fewer words.
    fn short_fact(&self, fact: &Fact, step: usize) -> Option<String> {
        let Wording { transaction: noun, votes, .. } = self.wording;
        Some(match (*fact, self.trace.details.voters.get(&step)) {
            (Fact::Leads { epoch }, Some(voters)) if (1..=NAMED).contains(&voters.len()) => {
                format!("becomes {} with {votes} from {}", self.leader_of(epoch), names(voters))
            }
            (Fact::Decides { slot, value, .. }, _) => self.decides(slot, value),
            (Fact::Votes { transaction, yes: true }, _) => {
                format!("votes yes on {noun} {}", Number(transaction))
            }
            (Fact::Shows { transaction }, _) => {
                format!("shows data of {noun} {}", Number(transaction))
            }
            (Fact::Leases { .. }, _) => "holds a lease".to_owned(),
            _ => return self.fact(fact, step),
        })
    }

    /// Returns what a node claims in the step at this place.
    pub(crate) fn fact(&self, fact: &Fact, step: usize) -> Option<String> {
        let Wording { slot: place, follower, .. } = self.wording;
        Some(match fact {
            // These facts are about roles.
            Fact::Campaigns { epoch } => self.campaigns(*epoch),
            Fact::Leads { epoch } => self.leads(*epoch, step),
            Fact::Follows { epoch } => format!("is a {follower}{}", self.epoch("in", *epoch)),

            // These facts are about the log.
            Fact::Decides { slot, epoch, value, .. } => {
                self.decides(*slot, *value) + &self.epoch("of", *epoch)
            }
            Fact::Installs { slot, .. } => format!("installs a snapshot up to {place} {slot}"),
            Fact::Recovers { slot, .. } => format!("loads its snapshot up to {place} {slot}"),
            Fact::Truncates { slot } => format!("removes its log from {place} {slot} on"),
            Fact::Compacts { slot } => {
                format!("replaces its log up to {place} {slot} with a snapshot")
            }

            // These facts are about requests.
            Fact::Reads { by } => format!("serves a read {}", read_path(*by)),
            Fact::Leases { .. } => "has a lease to serve reads locally".to_owned(),
            Fact::Deduplicates { client, number } => {
                format!("repeats its earlier response to {}", request(*client, *number))
            }
            Fact::Executes { slot, client, number } => {
                format!("executes {} at {place} {slot}", request(*client, *number))
            }

            // The rest are rare, or about transactions and locks.
            Fact::Transfers { epoch, to } => {
                format!("transfers its leadership to {}{}", NodeId(*to), self.epoch("in", *epoch))
            }
            Fact::Overtakes { slot } => {
                format!("knows that slot {slot} is decided, but not all slots before it")
            }
            Fact::Reconfigures { slot, members } => {
                format!("has {members} members from {place} {slot} on")
            }
            fact => return transaction(fact, &self.wording),
        })
    }

    /// That a node decides a slot. A hash is named only if it matters, because the slot also has another value.
    fn decides(&self, slot: u64, value: u64) -> String {
        let place = self.wording.slot;
        if u32::try_from(value).is_err() && decided_values(self.trace, slot).len() == 1 {
            return format!("commits {place} {slot}");
        }
        format!("decides value {} for {place} {slot}", value_name(self.trace, slot, value))
    }

    /// ` of term 4`; nothing if the protocol has no word for an epoch.
    fn epoch(&self, preposition: &str, epoch: u64) -> String {
        let is_none = self.wording.has_ballots && epoch == 0;
        self.wording
            .of_epoch(epoch)
            .filter(|_| !is_none)
            .map_or(String::new(), |epoch| format!(" {preposition} {epoch}"))
    }

    /// `primary of view 4`.
    fn leader_of(&self, epoch: u64) -> String {
        format!("{}{}", self.wording.leader, self.epoch("of", epoch))
    }

    /// That a node starts an election.
    pub(crate) fn campaigns(&self, epoch: u64) -> String {
        let epoch = self.wording.of_epoch(epoch);
        epoch.map_or("starts an election".to_owned(), |epoch| {
            format!("{} {epoch}", self.wording.campaign)
        })
    }

    /// That a node becomes the leader in the step at this index, and with whose votes if its protocol says that.
    pub(crate) fn leads(&self, epoch: u64, index: usize) -> String {
        let votes = self.wording.votes;
        let votes = match self.trace.details.voters.get(&index).map(Vec::as_slice) {
            None => String::new(),
            Some([]) => format!(", without {votes} from others"),
            Some(many) if many.len() > NAMED => format!(", with {votes} from {} nodes", many.len()),
            Some(few) => format!(", with {votes} from {}", names(few)),
        };
        format!("becomes the {}{votes}", self.leader_of(epoch))
    }
}

/// What the last crash has undone in the files of foreign code.
pub(crate) fn lost_files(step: &TraceStep) -> impl Iterator<Item = String> {
    step.effects.iter().filter_map(|effect| match effect {
        TraceEffect::File { text, lost: true } => Some(text.clone()),
        _ => None,
    })
}

pub(crate) fn names(nodes: &[NodeId]) -> String {
    join(&Vec::from_iter(nodes.iter().map(NodeId::to_string)))
}

/// What a step writes to its disk, and whether it syncs.
fn writes(step: &TraceStep, has_synced: bool) -> Option<String> {
    let mut all = step.effects.iter().filter_map(|effect| match effect {
        TraceEffect::Write { text } => Some(text),
        _ => None,
    });
    let first = plain_within(all.next()?, QUOTED);
    let more = Some(all.count())
        .filter(|more| *more > 0)
        .map_or(String::new(), |more| format!(" and {more} more"));
    let sync = match step.effects.contains(&TraceEffect::Sync) {
        true if has_synced => "with an fsync",
        true => "(its fsync finishes later)",
        false => "without an fsync",
    };
    Some(format!("writes `{first}`{more} {sync}"))
}

/// Describes the first few different messages and answers of a step, and the one with the `wanted` receiver and kind.
fn all_sent(step: &TraceStep, wanted: Option<(NodeId, &str)>) -> Vec<String> {
    // Each entry has the kind, the text and the receivers of a message.
    let mut all: Vec<(&str, &str, Vec<NodeId>)> = Vec::new();
    let mut more = 0;
    for effect in &step.effects {
        let (kind, text, to) = match effect {
            TraceEffect::Send { to, kind, text } => (*kind, text, *to),
            TraceEffect::Reply { client, text } => ("a response", text, Some(*client)),
            _ => continue,
        };

        // Add the receiver to the entry of an equal message, if there is one.
        let equal = all.iter_mut().find(|(k, t, _)| *k == kind && t == text);
        if let Some((.., receivers)) = equal {
            receivers.extend(to.filter(|to| !receivers.contains(to)));
            continue;
        }

        // List two messages, and up to four if they are the wanted one. Only count the rest.
        let is_wanted = wanted.is_some_and(|(wanted_to, wanted_kind)| {
            wanted_kind == kind && to.is_none_or(|to| to == wanted_to)
        });
        let limit = if is_wanted { 4 } else { 2 };
        if all.len() < limit {
            all.push((kind, text, Vec::from_iter(to)));
        } else {
            more += 1;
        }
    }

    // Each entry becomes "sends vote to n2 and n3 (term 4)".
    let mut clauses = Vec::new();
    for (kind, text, receivers) in all {
        let to = match receivers.len() {
            0 => "all".to_owned(),
            1..=NAMED => names(&receivers),
            many => format!("{many} nodes"),
        };
        clauses.push(format!("sends {kind} to {to}{}", in_brackets(&quote(kind, text))));
    }
    if more > 0 {
        clauses.push(format!("sends {more} more"));
    }
    clauses
}

pub(crate) fn in_brackets(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!(" ({text})") }
}

/// The name of a request. Protocols identify a client by its index from 0 or by its whole address.
pub(crate) fn request(client: u32, number: u32) -> String {
    let client = NodeId(client);
    let client = if client.is_client() { client } else { NodeId::client(client.0) };
    format!("{client}#{number}")
}

fn read_path(by: ReadPath) -> &'static str {
    match by {
        ReadPath::Log => "through the log",
        ReadPath::ReadIndex => "as the leader, at its read index",
        ReadPath::FollowerReadIndex => "at a read index that it has asked for",
        ReadPath::Lease => "because it has a lease",
        ReadPath::Local => "from its local state",
    }
}

pub(crate) fn client_act(effect: &TraceEffect) -> Option<String> {
    match effect {
        TraceEffect::Invoke { text } => {
            let (request, op) = text.split_once(' ').unwrap_or((text, ""));
            Some(format!("starts {} ({request})", cut(op, QUOTED)))
        }
        TraceEffect::Return { text, .. } => {
            let (request, how) = text.split_once(' ').unwrap_or((text, ""));
            Some(format!("gets the result of {request}: {}", json_body::result(how, QUOTED)))
        }
        _ => None,
    }
}

/// That a message was sent, and its content.
fn sends(step: &TraceStep, to: NodeId, kind: &str) -> String {
    let text = step.effects.iter().find_map(|effect| match effect {
        TraceEffect::Send { to: receiver, kind: sent_kind, text } if *sent_kind == kind => {
            receiver.is_none_or(|receiver| receiver == to).then_some(text)
        }
        TraceEffect::Reply { client, text } if kind == "answer" && *client == to => Some(text),
        TraceEffect::Ask { to: receiver, text } if kind == "request" && *receiver == to => {
            Some(text)
        }
        _ => None,
    });

    let text = match (text, kind) {
        (Some(text), "answer" | "request") => quote_with_id(text),
        (text, _) => text.map(|text| quote(kind, text)).unwrap_or_default(),
    };

    let (request, says) = text.split_once(' ').unwrap_or((&text, ""));
    let begins = step.effects.iter().any(|effect| matches!(effect, TraceEffect::Invoke { .. }));
    match kind {
        "answer" if to.is_client() => format!("responds to {request}: {says}"),
        // The same line says what it asks for, because the operation starts there.
        "request" if begins || text.is_empty() => format!("asks {to}"),
        "request" => format!("asks {to}: {text}"),
        _ if text.is_empty() => format!("sends {kind} to {to}"),
        _ => format!("sends {kind} to {to}: {text}"),
    }
}

/// The content of a message in a few words.
pub(crate) fn quote(kind: &str, text: &str) -> String {
    json_body::fields(text).unwrap_or_else(|| content_within(kind, text, QUOTED))
}

/// Like [`quote`], for a text that starts with the name of a request.
pub(crate) fn quote_with_id(text: &str) -> String {
    let fields = |(request, says)| Some(format!("{request} {}", json_body::with_type(says)?));
    text.split_once(' ').and_then(fields).unwrap_or_else(|| cut(&plain(text), QUOTED))
}

fn cause(cause: &TraceCause) -> String {
    match cause {
        TraceCause::Boot => "starts".to_owned(),
        TraceCause::Message { from, kind, text } => {
            format!("receives {kind} from {from}{}", in_brackets(&quote(kind, text)))
        }
        TraceCause::Request { text, .. } => format!("receives {}", quote_with_id(text)),
        TraceCause::Answer { from, text } => {
            format!("receives a response from {from}: {}", cut(text, QUOTED))
        }
        TraceCause::Timer { text } => format!("has a timeout ({})", cut(&plain(text), QUOTED)),
        TraceCause::Synced => "finishes an fsync".to_owned(),
        TraceCause::Killed => "is killed".to_owned(),
        TraceCause::Client => "acts".to_owned(),
        TraceCause::Fault { text, .. } => cut(text, QUOTED),
    }
}

/// The different values that nodes decide for a slot, in the order of their first decisions.
fn decided_values(trace: &Trace, wanted: u64) -> Vec<u64> {
    let mut values = Vec::new();
    for fact in trace.steps.iter().flat_map(facts) {
        if let Fact::Decides { slot, value, .. } = *fact
            && slot == wanted
            && !values.contains(&value)
        {
            values.push(value);
        }
    }
    values
}

/// The name of a decided value. A small number stands for itself. A large one is a hash, which means nothing to a
/// reader, so the first value of a slot is called A, the second B, and so on.
pub(crate) fn value_name(trace: &Trace, slot: u64, value: u64) -> String {
    if let Ok(number) = u32::try_from(value) {
        return number.to_string();
    }
    let rank = decided_values(trace, slot).iter().position(|known| *known == value).unwrap_or(0);
    ('A'..='Z').nth(rank).map_or(format!("number {}", rank + 1), String::from)
}

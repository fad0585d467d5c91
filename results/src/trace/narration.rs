//! A run in the words of its protocol: what each node did, and its messages, timers, records and state.
//!
//! The texts of a trace are in a short notation, which users' scripts contain and which therefore cannot change.
//! Counterexamples use the words here instead, and fall back on that notation for a protocol that has none.

use crate::id::NodeId;
use std::collections::BTreeMap;
use std::fmt::{Arguments, Display};

/// What a protocol has said about a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Narration {
    /// What the nodes did, in order, each with the index of its step.
    pub actions: Vec<(usize, Action)>,
    /// By the index of a node: its variables after each step that has changed one.
    pub variables: Vec<Vec<(usize, Vec<Variable>)>>,
    /// By topic: the words for each text of the trace.
    phrases: [BTreeMap<String, String>; 5],
}

/// Something that a node did in a step, such as `votes for n2`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Action {
    /// Which reports show it.
    pub kind: ActionKind,
    /// A clause in the present tense, without its subject.
    pub words: String,
    /// How many facts the node had claimed in the same step before, so that a caption has both in their true order.
    pub facts_before: usize,
}

/// How much an action explains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ActionKind {
    /// The normal reaction to an event. Only the caption of a step that is shown anyway has it.
    Routine,
    /// A decision, with the evidence on which it rests. The diagram of a small run shows it too.
    Choice,
    /// The node gives up, discards or refuses something, and says why. Such a step often sends and stores nothing,
    /// so only its action can get it a row.
    Refusal,
}

/// A part of a node's state, by its name in the protocol's paper.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Variable {
    /// Such as `term` or `transaction 1.4`.
    pub name: String,
    /// The value in words.
    pub value: String,
    /// Whether the protocol requires that it survives a crash.
    pub is_persistent: bool,
}

/// What a text of the trace describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Topic {
    /// The words are what a message says beside its kind: `yes`. They can be empty.
    Message,
    /// The words say what the expiry of a timer means: `hears from no leader`. They can be empty.
    Timer,
    /// The words name a record on disk: `the vote for n2 in term 3`.
    Record,
    /// The words are an infinitive: `set x to 1`.
    Request,
    /// The words are the result of a request.
    Response,
}

impl Narration {
    /// The actions of the step at this index.
    pub fn actions_of(&self, index: usize) -> impl Iterator<Item = &Action> {
        let from = |index| self.actions.partition_point(|(step, _)| *step < index);
        self.actions[from(index)..from(index + 1)].iter().map(|(_, action)| action)
    }

    /// The words for a text of the trace. None if the protocol has none.
    pub fn phrase(&self, topic: Topic, text: &str) -> Option<&str> {
        self.phrases[topic as usize].get(text).map(String::as_str)
    }

    /// Records the words for a text, unless they are known.
    #[inline(never)]
    pub fn add_phrase(&mut self, topic: Topic, text: &str, words: &dyn Fn() -> Option<String>) {
        let known = &mut self.phrases[topic as usize];
        if !known.contains_key(text)
            && let Some(words) = words()
        {
            known.insert(text.to_owned(), words);
        }
    }

    /// The changes of a node's variables, each with the index of its step.
    pub fn changes(&self, node: NodeId) -> &[(usize, Vec<Variable>)] {
        let known = self.variables.get(node.index()).filter(|_| !node.is_client());
        known.map_or(&[], Vec::as_slice)
    }

    /// A node's variables before the step at this index.
    pub fn variables_before(&self, node: NodeId, index: usize) -> &[Variable] {
        let changes = self.changes(node);
        let earlier = &changes[..changes.partition_point(|(step, _)| *step < index)];
        earlier.last().map_or(&[], |(_, variables)| variables)
    }

    /// Records a node's variables after the step at this index, if they have changed.
    #[inline(never)]
    pub fn add_variables(&mut self, node: NodeId, index: usize, variables: Vec<Variable>) {
        if self.variables.len() <= node.index() {
            self.variables.resize(node.index() + 1, Vec::new());
        }
        let changes = &mut self.variables[node.index()];
        if changes.last().is_none_or(|(_, before)| *before != variables) {
            changes.push((index, variables));
        }
    }
}

impl Action {
    /// An action with these words.
    #[inline(never)]
    pub fn new(kind: ActionKind, words: Arguments<'_>) -> Action {
        Action { kind, words: words.to_string(), facts_before: 0 }
    }
}

impl Variable {
    /// A variable that must survive a crash.
    #[inline(never)]
    pub fn persistent(name: &dyn Display, value: &dyn Display) -> Variable {
        Variable { name: name.to_string(), value: value.to_string(), is_persistent: true }
    }

    /// A variable that a crash may reset.
    #[inline(never)]
    pub fn volatile(name: &dyn Display, value: &dyn Display) -> Variable {
        Variable { name: name.to_string(), value: value.to_string(), is_persistent: false }
    }
}

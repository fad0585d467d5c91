//! The written operations of a run: their calls, their answers, and the message delays between the two.

use super::links::{Message, REQUEST};
use super::{add_once, split_id};
use sim_core::fact::Number;
use sim_core::small::Operation;
use sim_core::trace::{Trace, TraceCause, TraceEffect};
use sim_core::words::join;
use sim_core::{Fact, NodeId, ScriptedOperation, Wording};
use std::collections::BTreeMap;

const UNPREPARED: &str = "not prepared, and so without effect,";
const IN_DOUBT: &str = "still in doubt (blocked)";

/// An operation, and what its messages have shown so far.
#[derive(Default)]
struct Call {
    row: Operation,
    /// Its kinds of message in the order of their first use. They stand for the phases of the protocol.
    phases: Vec<&'static str>,
    /// The most delays after which each node has received a message of each phase.
    reached: BTreeMap<(NodeId, usize), u64>,
    /// The answers that its client has received. None is a refusal.
    answers: Vec<(NodeId, Option<String>)>,
    has_messages: bool,
    has_steps: bool,
    /// What each node has made of its transactions.
    outcomes: BTreeMap<u64, BTreeMap<NodeId, &'static str>>,
}

#[derive(Default)]
pub(super) struct Operations {
    calls: Vec<Call>,
    /// The written operations that no client has called yet.
    waiting: Vec<ScriptedOperation>,
    transactions: BTreeMap<u64, usize>,
    /// The steps of sagas. A node that restarts claims them again.
    claimed: Vec<(NodeId, Fact)>,
}

impl Operations {
    pub(crate) fn new(written: &[ScriptedOperation]) -> Operations {
        let mut waiting = written.to_vec();
        waiting.sort_by_key(|operation| operation.at);
        Operations { waiting, ..Operations::default() }
    }

    pub(crate) fn named(&self, id: &str) -> Option<usize> {
        self.calls.iter().position(|call| call.row.id == id)
    }

    pub(crate) fn of_transaction(&self, number: u64) -> Option<usize> {
        self.transactions.get(&number).copied()
    }

    /// Whether its client still waits for the answer.
    pub(crate) fn is_open(&self, operation: usize) -> bool {
        self.calls[operation].row.ended.is_none()
    }

    /// These operations, and an open one for which a client has asked this node. None if it was asked for one of these.
    pub(crate) fn with_own(&self, node: NodeId, served: &[usize]) -> Option<Vec<usize>> {
        let is_own = |index: &usize| self.calls[*index].row.asked.contains(&node.to_string());
        let own = (0..self.calls.len()).find(|index| is_own(index) && self.is_open(*index))?;
        let mut all = [served, &[own]].concat();
        all.sort_unstable();
        (!served.iter().any(is_own)).then_some(all)
    }

    /// Whether a node has sent a message for it to another node.
    pub(crate) fn has_messages(&self, operation: usize) -> bool {
        self.calls[operation].has_messages
    }

    /// Notes a step of a client, which comes after this many delays. Returns the operation that it starts or ends.
    pub(crate) fn on_client(&mut self, trace: &Trace, index: usize, delays: u64) -> Option<usize> {
        let step = &trace.steps[index];
        let mut seen = None;
        let client = step.node?.index() as u32;

        // Note each answer that reaches an open operation.
        if let TraceCause::Answer { from, text } = &step.cause
            && let Some(operation) = self.named(text).filter(|index| self.is_open(*index))
            && let Some(answer) = trace.details.causes.as_ref()?.answers.get(&index)
        {
            self.calls[operation].answers.push((*from, answer.clone()));
        }

        for effect in &step.effects {
            match effect {
                // A call belongs to the next written operation of this client.
                TraceEffect::Invoke { text } => {
                    seen = self.start_call(client, step.at, text).or(seen);
                }

                // The delays count only if an answer has ended the operation.
                TraceEffect::Return { text, .. } => {
                    let (id, _) = split_id(text);
                    let Some(operation) = self.named(id) else { continue };
                    let is_answered = matches!(step.cause, TraceCause::Answer { .. });
                    self.calls[operation].row.ended = Some(step.at);
                    self.calls[operation].conclude(is_answered.then_some(delays));
                    seen = Some(operation);
                }
                _ => {}
            }
        }
        seen
    }

    /// Starts the next written operation of a client, and returns its index. None if the client has none left.
    fn start_call(&mut self, client: u32, at: sim_core::Time, text: &str) -> Option<usize> {
        let next = self.waiting.iter().position(|written| written.client == client)?;
        self.waiting.remove(next);

        let (id, request) = split_id(text);
        let mut call = Call::default();
        call.row.id = id.into();
        call.row.request = request.into();
        call.row.at = Some(at);
        self.calls.push(call);
        Some(self.calls.len() - 1)
    }

    /// Notes what a node claims while it works for these operations.
    pub(crate) fn on_fact(
        &mut self,
        node: NodeId,
        fact: &Fact,
        served: &[usize],
        wording: &Wording,
    ) {
        // The facts of a saga name a step. Those of a commit protocol give the state of the node in the transaction.
        let (transaction, step, verb) = match *fact {
            Fact::Begins { transaction } => (transaction, 0, ""),
            Fact::Does { transaction, step, .. } => (transaction, step, "executes"),
            Fact::Undoes { transaction, step, .. } => (transaction, step, "compensates"),
            Fact::Declines { transaction, step, .. } => (transaction, step, "refuses"),
            Fact::Acquires { transaction } => {
                return self.on_outcome(node, transaction, UNPREPARED);
            }
            Fact::Votes { transaction, yes } => {
                return self.on_outcome(node, transaction, if yes { IN_DOUBT } else { "aborted" });
            }
            Fact::Concludes { transaction, commits } => {
                let state = if commits { "committed" } else { "aborted" };
                return self.on_outcome(node, transaction, state);
            }
            _ => return,
        };

        // A new transaction belongs to the operation that the node serves. If that had one before, note the attempt.
        let is_begin = step == 0;
        if let [only] = served
            && !self.transactions.contains_key(&transaction)
        {
            self.transactions.insert(transaction, *only);
            let attempt = self.transactions.values().filter(|served| *served == only).count();
            if attempt > 1 && is_begin {
                let text =
                    format!("attempt {attempt}: {node} starts it again, as a new transaction");
                self.calls[*only].row.steps.push(text);
            }
        }
        if is_begin {
            return;
        }

        // List each step once, even if the node claims it again.
        let Some(operation) = self.of_transaction(transaction) else { return };
        self.calls[operation].has_steps = true;
        if !self.claimed.contains(&(node, *fact)) {
            self.claimed.push((node, *fact));
            let name = wording.steps.get(step as usize - 1).map(|name| format!(" ({name})"));
            let text = format!("{node} {verb} step {step}{}", name.unwrap_or_default());
            self.calls[operation].row.steps.push(text);
        }
    }

    fn on_outcome(&mut self, node: NodeId, transaction: u64, outcome: &'static str) {
        if let Some(operation) = self.of_transaction(transaction) {
            self.calls[operation].outcomes.entry(transaction).or_default().insert(node, outcome);
        }
    }

    /// Notes a message of an operation. Returns the most delays of the messages that its sender has received for it.
    /// With `by_phase`, only earlier phases count: a commit does not wait for the commits of others.
    pub(crate) fn send(&mut self, operation: usize, message: &Message<'_>, by_phase: bool) -> u64 {
        let call = &mut self.calls[operation];
        call.has_messages |= !message.is_with_client() && message.from != message.to;
        if message.kind == REQUEST && message.from.is_client() {
            add_once(&mut call.row.asked, message.to.to_string());
        }
        let own = call.phase(message.kind);
        let phases = (message.from, 0)..(message.from, if by_phase { own } else { usize::MAX });
        call.reached.range(phases).map(|(_, delays)| *delays).max().unwrap_or(0)
    }

    pub(crate) fn receive(&mut self, operation: usize, message: &Message<'_>, delays: u64) {
        let call = &mut self.calls[operation];
        let phase = call.phase(message.kind);
        let max = call.reached.entry((message.to, phase)).or_default();
        *max = delays.max(*max);
    }

    /// A row for each written operation, without its messages and syncs.
    pub(crate) fn rows(&self) -> Vec<Operation> {
        let mut rows = Vec::from_iter(self.calls.iter().map(|call| call.row.clone()));
        for (row, call) in rows.iter_mut().zip(&self.calls) {
            if !call.has_steps {
                row.steps.extend(call.outcomes.iter().map(|(number, all)| outcomes(*number, all)));
            } else if call
                .outcomes
                .values()
                .flat_map(BTreeMap::values)
                .all(|state| *state == UNPREPARED)
                && row.delays.is_none()
            {
                row.steps.push("still open at the end: neither completed nor undone".into());
            }
        }

        // The operations that no client has called come last.
        for written in &self.waiting {
            let mut row = Operation::default();
            row.id = NodeId::client(written.client).to_string();
            row.request = written.op.clone();
            rows.push(row);
        }
        rows
    }
}

/// `transaction 1.1 is committed at n1 and n2; still in doubt (blocked) at n3`.
fn outcomes(transaction: u64, all: &BTreeMap<NodeId, &'static str>) -> String {
    let mut nodes = BTreeMap::<&str, Vec<String>>::new();
    all.iter().for_each(|(node, outcome)| nodes.entry(outcome).or_default().push(node.to_string()));
    let parts = Vec::from_iter(
        nodes.iter().map(|(outcome, nodes)| format!("{outcome} at {}", join(nodes))),
    );
    format!("transaction {} is {}", Number(transaction), parts.join("; "))
}

impl Call {
    fn phase(&mut self, kind: &'static str) -> usize {
        self.phases.iter().position(|known| *known == kind).unwrap_or_else(|| {
            self.phases.push(kind);
            self.phases.len() - 1
        })
    }

    /// Takes the last answer. Without `delays`, the client has given up.
    fn conclude(&mut self, delays: Option<u64>) {
        let last =
            self.answers.last().and_then(|(_, answer)| answer.clone()).filter(|_| delays.is_some());
        for (node, _) in self.answers.iter().filter(|(_, answer)| *answer == last) {
            add_once(&mut self.row.answered_by, node.to_string());
        }
        // If a node has not answered, it may still have executed the request.
        if last.is_some() || self.row.asked.iter().all(|node| self.row.answered_by.contains(node)) {
            self.row.delays = delays;
            self.row.answer = Some(last.unwrap_or_else(|| "refused".into()));
        } else {
            self.row.answered_by.clear();
        }
    }
}

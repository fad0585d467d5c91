//! What a trace knows beside the texts of its steps, so that reports need not parse these texts.

use super::Wording;
use super::causes::{Causes, Sequence};
use super::label::Label;
use super::narration::Narration;
use super::premises::Argument;
use super::programs::Programs;
use super::stores::{DiskState, LogEntry};
use crate::fault::Trouble;
use crate::id::{NodeId, RequestId};
use crate::time::{Span, Time};
use std::collections::{BTreeMap, BTreeSet};

/// The keys of the tables are places of steps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Details {
    /// The words of the protocol.
    pub wording: Wording,
    /// The other nodes whose votes made a leader, if the protocol says it.
    pub voters: BTreeMap<usize, Vec<NodeId>>,
    /// The events of messages that have waited at a cut stream, in order, each with the number of its sending step.
    pub late_sends: Vec<(u64, u64)>,
    /// The sides of each cut.
    pub sides: BTreeMap<usize, Vec<Vec<NodeId>>>,
    /// The ids of the crashes in which disks keep all writes.
    pub kills: BTreeSet<String>,
    /// By the id of a freeze that hits only some processes: the name of their program.
    pub frozen_programs: BTreeMap<String, String>,
    /// The properties that the scenario expects to fail.
    pub breaks: Vec<String>,
    /// The steps before this time follow an exact order of events.
    pub ordered_until: Option<Time>,
    /// The steps that refuse a request.
    pub refusals: BTreeSet<usize>,
    /// The steps in which a write reaches a node, for protocols that do not describe their steps themselves.
    pub write_arrivals: BTreeMap<usize, RequestId>,
    /// The safety properties that have failed, but hold in the same run if clients send each write once.
    pub needs_repeated_write: Vec<String>,
    /// The changes of timers, in order: the step, the name, and the length unless the timer is cancelled.
    pub timers: Vec<(usize, String, Option<Span>)>,
    /// When the server of each node first started. Earlier log lines are those of its setup.
    pub started: BTreeMap<NodeId, Time>,
    /// The node that runs the tests of an application. It follows the nodes of the scenario.
    pub tester: Option<NodeId>,
    /// By violated property: sentences on what the machines of the run did, although they need not.
    pub needs: Vec<(String, String)>,
    /// By the message of a violated rule: the values in its details, each with its key.
    pub values: BTreeMap<String, Vec<(String, String)>>,
    /// The operations as Jepsen writes them, if their service knows that form.
    pub recorded: BTreeMap<RequestId, Recorded>,
    /// What the nodes are called after their jobs, such as `payment`.
    pub names: BTreeMap<NodeId, String>,
    /// Each site with its nodes and clients.
    pub sites: Vec<(String, Vec<NodeId>)>,
    /// The steps that sync only to keep the answer to a client.
    pub answer_syncs: BTreeSet<usize>,
    /// The next node of each node on a ring.
    pub successors: BTreeMap<NodeId, NodeId>,
    /// None for foreign code, whose timers and syncs do not show what they are for.
    pub causes: Option<Causes>,
    /// Whether shrinking has made this run. Its counterexample then has every fault.
    pub is_shrunk: bool,
    /// The number of operations that shrinking has kept.
    pub kept_operations: usize,
    /// The violated properties that need no fault, although the search had some.
    pub needs_no_fault: Vec<String>,
    /// The connections of real servers on which one end has waited in vain.
    pub silences: Vec<crate::cause::Silence>,
    /// By violated property: the requests that carried its value, in words.
    pub requests: Vec<(String, Time, String)>,
    /// After a test has failed at the end of the run: where the threads of the services wait.
    pub threads: Vec<(NodeId, String)>,
    /// What the violations of unmodified programs are about, and what these programs sent.
    pub programs: Programs,
    /// Only a small run has one.
    pub sequence: Option<Sequence>,
    /// The changes of the disks, in order. Only a trace with states has them.
    pub disks: Vec<DiskState>,
    /// The end of each node's log, after each step that has changed it. Only a trace with states has them.
    pub logs: BTreeMap<NodeId, Vec<(usize, Vec<LogEntry>)>>,
    /// What the labels of their entries are, such as `term`.
    pub log_label: &'static str,
    /// By the index of a node: its label after each step that has changed it. Only a trace with states has them.
    pub labels: Vec<Vec<(usize, Label)>>,
    /// The run in the words of its protocol.
    pub narration: Narration,
    /// What the network did to single messages, by the event of the arrival. A copy has the event before it.
    pub troubles: BTreeMap<u64, Vec<Trouble>>,
    /// The events and the receivers of the messages that the scenario disturbs one by one.
    pub listed_troubles: Vec<(u64, NodeId)>,
    /// The property that all outputs show first, because the run was stored or reduced for it.
    pub lead: Option<String>,
    /// If a well-known property leads in the place of an invariant: the number of the step that violated the invariant.
    pub first_violation: Option<u64>,
    /// The first violation of each invariant, with the facts that its check has named.
    pub arguments: Vec<Argument>,
    /// The operations that are no reads.
    pub writes: BTreeSet<RequestId>,
    /// The id and the description of each planted bug.
    pub bugs: Vec<(String, String)>,
    /// The index of the first step that the run without these bugs does not have.
    pub first_difference: Option<usize>,
}

/// An operation in a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Recorded {
    /// Its name.
    pub name: &'static str,
    /// Its value at its call, and after its success.
    pub values: [serde_json::Value; 2],
    /// Whether it is a final read.
    pub is_final: bool,
    /// Whether it is a swap that found another value.
    pub is_mismatch: bool,
}

impl Details {
    /// The changes of timers in one step.
    pub fn timers_of(&self, step: usize) -> &[(usize, String, Option<Span>)] {
        let from = |step| self.timers.partition_point(|timer| timer.0 < step);
        &self.timers[from(step)..from(step + 1)]
    }
}

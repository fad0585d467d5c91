//! A small run, whole: its written operations, its elections, and all messages and syncs by their cause.
//!
//! `docs/guides/exercises.md` has the rules. Nodes and clients are given by their names.

use crate::time::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A run with more steps is not small.
#[doc(hidden)]
pub const MAX_STEPS: usize = 200_000;

/// One small run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct SmallRun {
    /// Its seed.
    pub seed: u64,
    /// The scripted requests, in the order of their calls.
    pub operations: Vec<Operation>,
    /// The elections, in the order of time.
    pub elections: Vec<Election>,
    /// Each message between nodes and each fsync is in one of these parts.
    pub costs: Vec<Cost>,
    /// The responses and election winners of the first 1,000 seeds, the most frequent first.
    pub endings: Vec<Ending>,
    /// With operations: the same for the winner of the last election, if it came after the start-up.
    pub winners: Vec<Ending>,
    /// The states of the nodes at the end of the run. Before them are those at the end of the last fault, if they
    /// differ.
    pub states: Vec<States>,
}

/// The states of all nodes at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct States {
    /// The time.
    pub at: Time,
    /// The state of each node in the words of its protocol, from n1 on.
    pub nodes: Vec<String>,
}

/// A scripted request, from `operations` in the scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Operation {
    /// The client and its number of the operation, such as `c1#1`.
    pub id: String,
    /// What the client asked.
    pub request: String,
    /// When it called the operation. None if it never did.
    pub at: Option<Time>,
    /// The nodes that it asked, each once.
    pub asked: Vec<String>,
    /// The response, which can be a refusal or an abort.
    pub answer: Option<String>,
    /// The nodes that sent this response until the client accepted it.
    pub answered_by: Vec<String>,
    /// When the client accepted the response, or gave up.
    pub ended: Option<Time>,
    /// The steps and compensations of its saga, or the outcome of its transaction at each node.
    pub steps: Vec<String>,
    /// The metric `request-messages`.
    pub messages: u64,
    /// The metric `request-syncs`.
    pub syncs: u64,
    /// The metric `request-delays`.
    pub delays: Option<u64>,
}

/// An election, with all its attempts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Election {
    /// When it started.
    pub at: Time,
    /// Whether the cluster had no leader before.
    pub is_start_up: bool,
    /// The nodes that started it after a timeout or a start.
    pub started_by: Vec<String>,
    /// The nodes that became the leader, in order.
    pub winners: Vec<String>,
    /// When the last of them did.
    pub won: Option<Time>,
    /// When its last message arrived.
    pub ended: Option<Time>,
    /// The metric `election-messages`.
    pub messages: u64,
    /// The metric `election-syncs`.
    pub syncs: u64,
    /// The metric `election-delays`.
    pub delays: u64,
}

/// The work of one cause.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Cost {
    /// The cause.
    pub cause: Cause,
    /// The messages between nodes by kind, in the order of their first use.
    pub messages: Vec<(String, u64)>,
    /// Those of them that did not arrive.
    pub lost: Vec<(String, u64)>,
    /// The messages from and to clients by kind, and the fsyncs for responses. `messages` and `syncs` omit them.
    pub with_clients: Vec<(String, u64)>,
    /// The syncs by node.
    pub syncs: Vec<(String, u64)>,
}

/// Why nodes did some work. The numbers are indices into the lists of the run, from 0.
#[derive(
    Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Cause {
    /// One operation, or several that share the work.
    Operations(Vec<usize>),
    /// An election.
    Election(usize),
    /// The side effects of an election: work that it causes besides its own messages.
    BesideElection(usize),
    /// Restarts, and late work for operations that have ended.
    Repair,
    /// Operations of the random workload.
    RandomOperations,
    /// Messages that a Byzantine node did not send.
    Withheld,
    /// The first start of the nodes.
    StartUp,
    /// Heartbeats, and other work that happens anyway.
    #[default]
    Idle,
}

/// The runs that ended in the same way.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Ending {
    /// The response to each operation; without operations, the last winner of an election.
    pub results: Vec<String>,
    /// The number of these runs.
    pub runs: u64,
    /// The first of them.
    pub seed: u64,
}

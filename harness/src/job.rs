//! The input and the output of one run. The same [`Job`] always gives the same [`RunOutput`].

use crate::catalogue::Options;
use serde::{Deserialize, Serialize};
use sim_core::drive::order::Order;
use sim_core::drive::replay::Recording;
use sim_core::fault::{Disturbance, Plan};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::{Period, Trace};
use sim_core::{ClientSettings, ScriptedOperation, Settings, Span};
use std::sync::Arc;

/// All inputs of one run.
#[derive(Clone, Debug)]
pub struct Job<'a> {
    /// The seed.
    pub seed: u64,
    /// The network, the costs, the clocks and the numbers of nodes and clients.
    pub settings: Settings,
    /// The protocol's options.
    pub options: &'a Options,
    /// The settings of the clients, including the options of their load. None: there are no clients.
    pub clients: Option<ClientSettings<Options>>,
    /// The faults.
    pub plan: Plan,
    /// How long the cluster may take to recover after all faults have healed. None: the protocol's own limit.
    pub recovery_time: Option<Span>,
    /// The properties that the scenario names. A check of [`conduct`](crate::conduct) among them stays on while a bug
    /// is planted.
    pub expected: Vec<String>,
    /// Where the run ends.
    pub mode: RunMode,
    /// What only unmodified programs need.
    pub foreign: ForeignInputs,
    /// How much work the run may take.
    pub limits: RunLimits,
    /// What to record or repeat.
    pub extras: Extras,
}

impl<'a> Job<'a> {
    /// A full run without clients and faults.
    pub fn new(options: &'a Options, settings: Settings, seed: u64) -> Self {
        Job {
            seed,
            settings,
            options,
            clients: None,
            plan: Plan::default(),
            recovery_time: None,
            expected: Vec::new(),
            mode: RunMode::Full,
            foreign: ForeignInputs::default(),
            limits: RunLimits::DEFAULT,
            extras: Extras::default(),
        }
    }

    pub(crate) fn has_clients(&self) -> bool {
        self.clients.is_some() && self.settings.clients > 0
    }
}

/// Where a run ends.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum RunMode {
    /// After an operation has succeeded that started after all faults had healed.
    #[default]
    Full,
    /// As soon as the cluster has recovered and all written operations have ended. This can miss later violations, but
    /// none about recovery, because every run continues while such a property is not met.
    Brief,
    /// When real servers have started.
    UntilStarted,
    /// After this exact order of events, which replaces the plan and the network.
    Follow(Order),
}

impl RunMode {
    /// The exact order of events, if there is one.
    pub fn order(&self) -> Option<&Order> {
        match self {
            RunMode::Follow(order) => Some(order),
            _ => None,
        }
    }
}

/// How much work a run may take. Beyond a limit, its verdict is "unknown".
#[derive(Clone, Copy, Debug)]
pub struct RunLimits {
    /// The maximum number of steps.
    pub steps: u64,
    /// The maximum number of states that the linearizability checker examines for each key.
    pub checker_states: u64,
}

impl RunLimits {
    /// The limits of an ordinary run.
    pub const DEFAULT: RunLimits = RunLimits { steps: 200_000_000, checker_states: 500_000 };
}

/// What a run records in addition to its outcome, and whether it is repeated. None of this changes the run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Extras {
    /// How much of a trace to record.
    pub trace: TraceDetail,
    /// The part of the run that has this detail. The rest of the trace is an outline.
    pub period: Period,
    /// Which digests to keep.
    pub digest: DigestDetail,
    /// Whether to record the coarse states that the run reaches.
    pub coverage: bool,
    /// Whether to record what happens to single messages, and which operations clients call.
    pub random_events: bool,
    /// Whether to record the moments at which faults can aim. This is the one exception that changes a run, because
    /// unmodified programs must stop at their crash points for it.
    pub moments: bool,
    /// Whether to record what a comparison needs about each period between two faults.
    pub course: bool,
    /// The step before which a debugger can stop. It needs [`DigestDetail::EachStep`].
    pub breakpoint: Option<u64>,
    /// Which results further executions must confirm.
    pub confirm: Confirm,
    /// Whether to repeat a small run with a trace, which gives the costs of its operations.
    pub costs: bool,
}

impl Extras {
    /// A trace with this detail, and nothing else.
    pub fn traced(trace: TraceDetail) -> Extras {
        Extras { trace, ..Extras::default() }
    }

    /// For a run whose result goes into a summary.
    pub fn confirmed() -> Extras {
        Extras { confirm: Confirm::All, ..Extras::default() }
    }

    /// For an attempt that is never reported, so that it needs no digest.
    pub fn attempt() -> Extras {
        Extras { digest: DigestDetail::Off, ..Extras::default() }
    }

    /// For a single execution with the digest of each step, which takes nothing from earlier ones.
    pub fn single() -> Extras {
        Extras { digest: DigestDetail::EachStep, confirm: Confirm::Nothing, ..Extras::default() }
    }
}

/// How much of a trace a run records. Each level includes the earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum TraceDetail {
    /// No trace.
    #[default]
    Off,
    /// The faults and the reported events; see [`Trace::outline`].
    Outline,
    /// Each step with its effects.
    Steps,
    /// Also the operations of the clients.
    Operations,
    /// Also the states of the nodes.
    States,
}

impl TraceDetail {
    /// The steps, and the states too if they are wanted.
    pub fn states_if(has_states: bool) -> TraceDetail {
        if has_states { TraceDetail::States } else { TraceDetail::Steps }
    }

    pub(crate) fn empty_trace(self, period: Period) -> Option<Trace> {
        match self {
            TraceDetail::Off => None,
            TraceDetail::Outline => Some(Trace::outline()),
            TraceDetail::Steps | TraceDetail::Operations => Some(Trace::default().during(period)),
            TraceDetail::States => Some(Trace::showing().during(period)),
        }
    }
}

/// Which digests a run keeps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DigestDetail {
    /// None, which is faster.
    Off,
    /// The digest of all steps, which identifies the run.
    #[default]
    Final,
    /// Also the digest after every step. Real servers then use nothing of an earlier run.
    EachStep,
}

/// Which results further executions of the same job must confirm. A user's code can read what the seed does not
/// decide, so its failure counts only if it repeats.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Confirm {
    /// There is only one execution.
    Nothing,
    /// Those of foreign code, as its adapter asks.
    #[default]
    ForeignCode,
    /// Also those of a user's own protocol.
    All,
}

/// The inputs of a run that only unmodified programs need.
#[derive(Clone, Debug, Default)]
pub struct ForeignInputs {
    /// The faults with this id or a higher one are random, and wait until the servers have started.
    pub first_random_fault: Option<u32>,
    /// The start of the servers lasts until this time in this seed. It shares all else with the other seeds.
    pub warm_up: Option<Span>,
    /// The first seeds of the command. A log pattern that never matches in a run may be mistyped, and these seeds can
    /// prove that it is not. They are the same for each run of the command, also in a shard.
    pub other_seeds: Arc<[OtherSeed]>,
    /// The stored failure that this job replays. If the run has its digest, one execution is enough.
    pub recorded: Option<Recorded>,
}

/// Another seed of the same command.
#[derive(Clone, Debug, Hash)]
pub struct OtherSeed {
    /// The seed.
    pub seed: u64,
    /// Its number of nodes.
    pub nodes: u32,
    /// Its faults.
    pub plan: Plan,
}

/// What a stored failure knows about its run.
#[derive(Clone, Debug)]
pub struct Recorded {
    /// The digest of the stored run.
    pub digest: u64,
    /// What other runs had found out then.
    pub other_runs: OtherRuns,
}

/// What further runs have shown about a failure of real programs. Its replay need not repeat them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct OtherRuns {
    /// The questions of rehearsals, with their answers.
    #[serde(rename = "rehearsals")]
    pub fault_free_runs: Vec<(String, bool)>,
}

/// The result of a run, and the records that its job has asked for.
#[derive(Clone, Debug, Default)]
pub struct RunOutput {
    /// The result.
    pub outcome: Outcome,
    /// The trace.
    pub trace: Option<Trace>,
    /// The digests after every step.
    pub recording: Option<Recording>,
    /// What happened to single messages, and which operations clients called.
    pub random_events: Option<RandomEvents>,
}

impl RunOutput {
    /// Gives each failure of a traced run the nodes, requests and transactions that its text names.
    pub fn add_involved(&mut self) {
        let Some(trace) = &self.trace else { return };
        for finding in &mut self.outcome.findings {
            if finding.verdict >= Verdict::Unknown {
                let why = finding.why();
                finding.reason.involved.add_named(&why, finding.at, trace);
            }
        }
    }

    /// None if the run was cancelled before its result was known.
    pub fn if_complete(self) -> Option<RunOutput> {
        (!self.outcome.is_cut_short).then_some(self)
    }
}

/// The random events of a run, written out. A run with these lists needs no probabilities.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RandomEvents {
    /// What happened to single messages, in the order of sending.
    pub messages: Vec<Disturbance>,
    /// The operations that clients called, in order.
    pub operations: Vec<ScriptedOperation>,
}

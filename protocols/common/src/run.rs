//! Runs one seed and decides which properties hold.
//!
//! | module | contents |
//! |---|---|
//! | `clients` | the clients, and what they ask |
//! | `watch` | everything that observes the run |
//! | `ending` | how long the run goes on after the last fault has healed |
//! | `judged` | the check of the clients' history |
//! | `liveness` | the checks of the time after the faults |
//! | `findings` | which properties hold, and which of them are promised under the faults that occurred |

mod clients;
mod ending;
mod findings;
mod judged;
mod liveness;
mod watch;

use crate::protocol::Protocol;
use checkers::model::{Judged, Model};
use ending::{Ended, until_recovered};
use findings::Findings;
use liveness::{Due, NO_CLIENTS};
use sim_core::drive::replay::{Digest, Recording};
use sim_core::fault::{Disturbance, Plan};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::reach::Reach;
use sim_core::trace::Trace;
use sim_core::{ClientSettings, Safety, Settings, Span, Time, World, Written};
use std::any::Any;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use watch::Watch;

/// Options in the protocol's own type. Only the protocol's entry in the catalogue knows this type.
pub type Options = Arc<dyn Any + Send + Sync>;

/// Everything that determines one run.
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
    /// The recovery time: how long the cluster may take to recover after all faults have healed. None: the
    /// protocol's own limit.
    pub settle: Option<Span>,
    /// Maximum number of states that the linearizability checker examines for each key.
    pub budget: u64,
    /// Maximum number of steps. A longer run ends with the result "unknown".
    pub limit: u64,
    /// Whether to record a trace.
    pub trace: bool,
    /// Whether the trace also contains the states of nodes and the operations of clients.
    pub show: bool,
    /// Whether to compute a digest of all steps, which identifies the run.
    pub digest: bool,
    /// Whether to keep the digest after every step.
    pub record: bool,
    /// Whether to record the coarse states that the run reaches.
    pub reach: bool,
    /// Whether to record what happens to single messages and which operations clients call.
    pub write_out: bool,
    /// Whether the run ends as soon as the cluster has recovered and all written operations have ended. Otherwise
    /// the run continues until an operation has succeeded that started after all faults had healed. A brief run can
    /// miss violations that occur later. Properties about recovery are not affected: while one is not met, every
    /// run continues.
    pub brief: bool,
}

/// The result of a run and its records.
#[derive(Clone, Debug)]
pub struct RunOutput {
    /// The result.
    pub outcome: Outcome,
    /// The trace, if it was requested.
    pub trace: Option<Trace>,
    /// The digests after every step, if they were requested.
    pub recording: Option<Recording>,
    /// What happened to single messages and which operations clients called, if this was requested.
    pub written: Option<WrittenOut>,
}

#[doc(hidden)]
pub use RunOutput as Ran;

/// The random events of a run, written out. A run with these lists needs no probabilities.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WrittenOut {
    /// What happened to single messages, in the order of sending.
    pub messages: Vec<Disturbance>,
    /// The operations that clients called, in order.
    pub operations: Vec<Written>,
}

/// The properties that are checked for all protocols.
pub const GENERAL: [&str; 3] = ["live-again", "catch-up", "no-panic"];

/// The property that membership changes end. It exists for protocols that support them.
pub const CHANGE_OVER: &str = "change-over";

/// The property that transactions end. It exists for protocols with transactions.
pub const ALL_END: &str = "all-end";

/// The names of the safety properties. Several checks may share one.
pub(crate) fn safety<P: Protocol>() -> Vec<&'static str> {
    let mut seen = BTreeSet::new();
    let mut properties = P::Safety::properties();
    properties.extend(P::Service::promises().iter().map(|promise| promise.property));
    properties.retain(|property| seen.insert(*property));
    properties
}

/// Whether the operations of the clients are transactions.
pub(crate) fn does_transactions<P: Protocol>() -> bool {
    matches!(P::Service::judged(), Judged::Transactions(_))
}

/// Runs a protocol with one seed and checks the run.
///
/// # Panics
///
/// If the options of the job do not have the protocol's own type. The catalogue ensures that they do.
pub fn run<P: Protocol>(job: &Job<'_>) -> RunOutput {
    run_while::<P>(job, &|_| true)
}

/// The same, but the run stops as soon as `go_on` returns false. It is called with the virtual time every 50 ms of this
/// time. A run that was stopped ends with the result "unknown".
///
/// # Panics
///
/// See [`run`].
pub fn run_while<P: Protocol>(job: &Job<'_>, go_on: &dyn Fn(Time) -> bool) -> RunOutput {
    let config = job.options.downcast_ref::<P::Config>().expect("the protocol's own options");
    let mut settle =
        job.settle.unwrap_or_else(|| P::settle(config, &job.settings) + clients::search::<P>(job));
    let clients = clients::all::<P>(job, config);
    let has_clients = !clients.is_empty();
    let mut watch = Watch::<P>::new(job);
    let mut world =
        World::<P>::new(job.settings.clone(), config.clone(), clients, job.plan.clone(), job.seed)
            .with_guests(clients::guests(job));
    if job.write_out {
        world.write_out();
    }
    let mut ended = Ended::default();
    let panicked = catch_unwind(AssertUnwindSafe(|| {
        world.start(&mut watch);
        let inputs = (job, config, go_on);
        ended = until_recovered::<P>(&mut world, &mut watch, inputs, &mut settle, has_clients);
    }));
    let mut findings = Findings::<P> { config, world: &world, list: Vec::new() };
    findings.safety(&watch.safety, &watch.by_clients.found());
    findings.list.retain(|finding| !watch.by_clients.is_unused(&finding.property));
    findings.panic(panicked.err());
    let judged = judged::judge::<P::Service>(&watch.history, &watch.order.requests, job.budget);
    if let Some(property) = judged.property {
        let (verdict, why) = match judged.verdict {
            Verdict::Holds if !has_clients => (Verdict::NotJudged, NO_CLIENTS.to_owned()),
            Verdict::Holds if judged.operations == 0 => {
                (Verdict::NotJudged, "clients sent nothing that this check covers".to_owned())
            }
            verdict => (verdict, judged.why),
        };
        findings.add(property, verdict, why, judged.at, None);
    }
    let due = Due::of(config, &job.plan, &world);
    findings.liveness(&due, ended, has_clients, &watch, settle);
    let no_effect = world.without_effect();
    let mut outcome = Outcome {
        seed: job.seed,
        nodes: job.settings.nodes,
        clients: job.settings.clients,
        digest: watch.digest.as_ref().map_or(0, Digest::value),
        waypoints: watch
            .digest
            .as_ref()
            .map_or_else(Vec::new, |digest| digest.waypoints().to_vec()),
        steps: world.steps(),
        lasted: world.now() - Time::ZERO,
        findings: findings.list,
        fired: world.fired().clone(),
        idle: no_effect.iter().map(|fault| fault.id.to_string()).collect(),
        no_effect,
        operations: judged.operations,
        keys: judged.keys,
        reached: watch.reach.as_ref().map(Reach::reached),
        settle,
        ..Outcome::default()
    };
    watch.measures.finish(world.now(), &mut outcome);
    watch.by_clients.add_measures(&mut outcome);
    watch.safety.checks.add_measures(world.nodes(), world.now(), &mut outcome);
    let Watch { mut trace, recording, history, .. } = watch;
    if let Some(trace) = trace.as_mut().filter(|_| job.show) {
        trace.operations = judged::shown(&history);
        trace.blame = judged.blame;
    }
    let written = job.write_out.then(|| WrittenOut {
        messages: world.disturbances().to_vec(),
        operations: world.invoked().to_vec(),
    });
    RunOutput { outcome, trace, recording, written }
}

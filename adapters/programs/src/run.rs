//! What the nodes and clients of one run share. A run is one thread, so this is a variable of the thread.

use crate::guest::Stage;
use crate::options::Options;
use crate::protocol::RECOVERY;
use crate::services::Services;
use crate::workload::{Clients, Load, Requests, Topology, Workload};
use checkers::client::Backoff;
use common::catalogue::{added_options, base_options};
use common::{Job, RunOutput};
use sim_core::drive::replay::text_hash;
use sim_core::foreign::Delays;
use sim_core::outcome::Verdict;
use sim_core::settings::NetworkSettings;
use sim_core::{Service as _, Span};
use std::cell::RefCell;

thread_local!(static RUN: RefCell<Option<Run>> = const { RefCell::new(None) });

pub struct Run {
    pub workload: Workload,
    pub topology: Topology,
    /// The time without updates before the final reads.
    pub quiet: Span,
    pub clients: Clients,
    pub services: Services,
    /// The delays between a node and a service.
    pub delays: Delays,
    pub stage: Stage,
    /// The last output of the node that ended the run. It may contain real paths, so it is not part of the digest.
    pub last_output: Option<String>,
}

impl Default for Run {
    fn default() -> Self {
        Run {
            workload: Workload::default(),
            topology: Topology::default(),
            quiet: Span::ZERO,
            clients: Clients::default(),
            services: Services::default(),
            delays: Delays::of(&NetworkSettings::default()),
            stage: Stage::default(),
            last_output: None,
        }
    }
}

/// Gives access to the current run. Outside of runs, clients still draw examples of their operations.
pub fn with<T>(work: impl FnOnce(&mut Run) -> T) -> T {
    RUN.with_borrow_mut(|run| work(run.get_or_insert_default()))
}

pub fn options<'a>(job: &Job<'a>) -> &'a Options {
    job.options.downcast_ref().expect("the protocol's own options")
}

/// Calls `simulate` with a new run.
pub fn around(job: &Job<'_>, simulate: impl FnOnce() -> RunOutput) -> RunOutput {
    sim_core::id::name_nodes_from(0);
    let of_clients = job.clients.as_ref().map(|clients| &clients.load);
    let load = of_clients.map(base_options::<Load>).cloned().unwrap_or_default();
    let backoff = of_clients.and_then(|load| added_options(load).find::<Backoff>().copied());
    // In the job, the options and the load print only as "Any".
    let inputs =
        (job.seed, &job.settings, &job.plan, &job.clients, job.settle, options(job), &load);
    let inputs = format!("{inputs:?}{backoff:?}");
    RUN.set(Some(Run {
        workload: load.workload,
        topology: load.topology,
        quiet: Span(job.settle.unwrap_or(RECOVERY).0 / 3),
        delays: Delays::of(&job.settings.network),
        stage: Stage::new(options(job), text_hash(&inputs)),
        ..Run::default()
    }));
    let mut output = simulate();
    let run = RUN.take().unwrap_or_default();
    let mut findings = output.outcome.findings.iter_mut();
    if let Some(finding) = findings.find(|one| one.property == "no-panic") {
        finding.why += &run.last_output.unwrap_or_default();
    }
    if let Some(written) = &mut output.written {
        // Clients add the final reads by themselves, wherever a shorter run ends.
        written.operations.retain(|one| Requests::read_op(&one.op).is_some());
    }
    output.outcome.is_real_time = run.stage.is_real_time();
    run.stage.close(output.outcome.verdict() == Verdict::Broken);
    output
}

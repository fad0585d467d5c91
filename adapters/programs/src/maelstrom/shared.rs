//! What the nodes of one run share. A run is one thread, so this is a variable of the thread.

use super::journal::Journal;
use super::local::Local;
use super::services::Services;
use crate::launch::options::{Engine, Options};
use crate::launch::stage::Stage;
use crate::workload::{Cluster, Requests, run};
use harness::{Job, RunOutput, TraceDetail};
use sim_core::drive::replay::text_hash;
use sim_core::fault::FaultKind;
use sim_core::history::Operation;
use sim_core::judge::{Check, Source};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::{NodeId, RequestId};
use std::cell::RefCell;

const REAL_FILES: &str = "the program used real files, so no crash lost a write; a missing fsync can be found only \
                          with the engines `native` and `wasi`";

thread_local!(static SHARED: RefCell<Shared> = RefCell::default());

#[derive(Default)]
pub(crate) struct Shared {
    pub services: Services,
    pub local: Local,
    pub journal: Journal,
    pub stage: Stage,
}

pub(crate) fn with<T>(work: impl FnOnce(&mut Shared) -> T) -> T {
    SHARED.with_borrow_mut(work)
}

/// Calls `simulate` with all that the nodes and clients of this job share.
pub(crate) fn around(job: &Job<'_>, simulate: impl FnOnce() -> RunOutput) -> RunOutput {
    sim_core::id::name_nodes_from(0);
    SHARED.set(Shared {
        services: Services::default(),
        local: Local::new(job.seed, &job.settings.network, run::load(job).delay),
        journal: Journal::new(job.extras.trace >= TraceDetail::Steps),
        stage: Stage::new(job.options.get::<Options>(), hash_inputs(job)),
    });

    // Simulate, and then complete the result with what only the programs have shown.
    let mut output = run::around(job, &Nodes, simulate);
    let Shared { journal, stage, .. } = SHARED.take();
    let outcome = &mut output.outcome;
    if let Some(trace) = &mut output.trace {
        journal.complete(trace);
    }
    outcome.program.files = crate::launch::opened::take();
    outcome.program.is_real_time = stage.is_real_time();
    if let Some(note) = stage.fallback() {
        outcome.notes.add(&note, None);
    }
    if stage.has_real_files() && outcome.faults.counts.of(FaultKind::Crash) > 0 {
        note_real_files(job, outcome);
    }

    stage.close(outcome.verdict() == Verdict::Broken);
    output
}

/// Hashes all inputs of a job, which together name its run.
fn hash_inputs(job: &Job<'_>) -> u64 {
    // List the options and the load separately, because in the job they print only as "Any".
    let inputs = (
        job.seed,
        &job.settings,
        &job.plan,
        &job.clients,
        job.recovery_time,
        job.options.get::<Options>(),
        run::load(job),
    );
    text_hash(&format!("{inputs:?}"))
}

/// Notes that real files lose nothing in a crash. Unless the user has chosen them, the check about crashes stays open.
fn note_real_files(job: &Job<'_>, outcome: &mut Outcome) {
    outcome.notes.add(REAL_FILES, None);
    let options = job.options.get::<Options>();
    if !options.real_time && options.engine != Engine::LockStep {
        let why = crate::launch::program::why_not_native()
            .unwrap_or("no engine can simulate this program's disk");
        outcome.untested.push(Check::open(Source::Runs, "a crash loses unsynced writes", why));
    }
}

struct Nodes;

impl Cluster for Nodes {
    fn on_call(&self, id: RequestId, node: NodeId) {
        with(|state| state.journal.asks(id, node));
    }
    fn on_blame(&self, cited: &[RequestId], is_lost: bool, all: &[Operation<Requests>]) {
        with(|state| state.journal.blame(cited, is_lost, all));
    }
    fn service_calls(&self) -> u64 {
        with(|state| state.services.calls)
    }
}

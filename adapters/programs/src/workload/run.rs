//! What the nodes and clients of one run share. A run is one thread, so this is a variable of the thread.

use crate::journal::Journal;
use crate::local::Local;
use crate::operations::{Clients, FINAL_READS, Load, Op, Topology, Workload};
use crate::options::{Machine, Options};
use crate::server::Progress;
use crate::services::Services;
use crate::stage::Stage;
use checkers::client::Backoff;
use checkers::model::TimedViolation;
use common::catalogue::{added_options, base_options};
use common::{Job, RunOutput};
use sim_core::Span;
use sim_core::drive::replay::text_hash;
use sim_core::outcome::{Finding, Notes, Verdict};
use std::cell::RefCell;

/// The recovery time, unless the scenario sets another one.
pub const RECOVERY: Span = Span::secs(30);

thread_local!(static RUN: RefCell<Option<Run>> = const { RefCell::new(None) });

#[derive(Default)]
pub struct Run {
    pub seed: u64,
    pub workload: Workload,
    pub topology: Topology,
    /// The time without updates before the final reads.
    pub quiet: Span,
    pub clients: Clients,
    pub services: Services,
    pub local: Local,
    pub journal: Journal,
    pub stage: Stage,
    /// Only in the protocol `server`.
    pub servers: Option<Progress>,
    /// The last output of the node that ended the run. It may contain real paths, so it is not part of the digest.
    pub last_output: Option<String>,
    pub notes: Notes,
}

/// Gives access to the current run. Outside of runs, clients still draw examples of their operations.
pub fn with<T>(work: impl FnOnce(&mut Run) -> T) -> T {
    RUN.with_borrow_mut(|run| work(run.get_or_insert_default()))
}

pub fn options<'a>(job: &Job<'a>) -> (&'a Options, Machine) {
    (base_options(job.options), added_options(job.options).get())
}

fn load(job: &Job<'_>) -> Load {
    job.clients
        .as_ref()
        .map(|clients| base_options::<Load>(&clients.load))
        .cloned()
        .unwrap_or_default()
}

impl Run {
    pub fn new(job: &Job<'_>) -> Run {
        let Load { workload, topology, .. } = load(job);
        let quiet = Span(job.settle.unwrap_or(RECOVERY).0 / 3);
        Run {
            seed: job.seed,
            workload,
            topology,
            quiet,
            clients: Clients::new(job.seed),
            ..Run::default()
        }
    }

    pub fn of_program(job: &Job<'_>, is_traced: bool) -> Run {
        sim_core::id::name_nodes_from(0);
        let backoff =
            job.clients.as_ref().and_then(|it| added_options(&it.load).find::<Backoff>().copied());
        // In the job, the options and the load print only as "Any".
        let inputs =
            (job.seed, &job.settings, &job.plan, &job.clients, job.settle, options(job), load(job));
        Run {
            local: Local::new(job.seed, &job.settings.network, load(job).delay),
            journal: Journal::new(is_traced),
            stage: Stage::new(options(job), text_hash(&format!("{inputs:?}{backoff:?}"))),
            ..Run::new(job)
        }
    }
}

/// Calls `simulate` with this run.
pub fn around(run: Run, simulate: impl FnOnce() -> RunOutput) -> RunOutput {
    RUN.set(Some(run));
    let mut output = simulate();
    let run = RUN.take().unwrap_or_default();
    explain(&mut output.outcome.findings, &run);
    output
        .trace
        .iter_mut()
        .filter(|_| run.servers.is_none())
        .for_each(|trace| run.journal.complete(trace));
    if let Some(written) = &mut output.written {
        // Clients add the final reads by themselves, wherever a shorter run ends.
        written.operations.retain(|one| Op::read(&one.op).is_some());
    }
    output.outcome.is_real_time = run.stage.is_real_time();
    output.outcome.notes = run.notes;
    run.stage.fallback().into_iter().for_each(|note| output.outcome.notes.add(&note, None));
    run.servers.into_iter().for_each(|servers| servers.conclude(&mut output));
    run.stage.close(output.outcome.verdict() == Verdict::Broken);
    output
}

/// Adds what only the nodes and clients of a program know.
fn explain(findings: &mut Vec<Finding>, run: &Run) {
    for finding in findings.iter_mut().filter(|one| one.verdict == Verdict::Broken) {
        match (finding.property.as_str(), &run.last_output, &run.clients.last_error) {
            ("no-panic", Some(output), _) => finding.why += output,
            ("live-again" | FINAL_READS, _, Some(error)) => {
                let has_cause = finding.why.contains(sim_core::outcome::LIKELY_CAUSE);
                finding.why += if has_cause { "; " } else { sim_core::outcome::LIKELY_CAUSE };
                finding.why += error;
            }
            _ => {}
        }
    }
    if let Some(TimedViolation { violation, at, step }) = run.clients.malformed.clone() {
        findings.push(Finding {
            property: violation.property.to_owned(),
            verdict: Verdict::Broken,
            promised: false,
            why: violation.why,
            at: Some(at),
            step: Some(step),
            beyond: Vec::new(),
        });
    }
}

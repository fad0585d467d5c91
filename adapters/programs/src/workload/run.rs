//! What the clients of one run share. A run is one thread, so this is a variable of the thread.

use super::Cluster;
use super::operations::{Clients, FINAL_READS, Load, Op, Topology, Workload};
use checkers::model::TimedViolation;
use common::catalogue::base_options;
use common::{Job, RunOutput};
use sim_core::Span;
use sim_core::outcome::{Finding, Notes, Verdict};
use std::cell::RefCell;

/// The recovery time, unless the scenario sets another one.
pub const RECOVERY: Span = Span::secs(30);

thread_local!(static RUN: RefCell<Run> = RefCell::default());

#[derive(Default)]
pub struct Run {
    pub seed: u64,
    pub workload: Workload,
    pub topology: Topology,
    /// The time without updates before the final reads.
    pub quiet: Span,
    pub clients: Clients,
    cluster: Option<&'static dyn Cluster>,
    /// The last output of the node that ended the run. It may contain real paths, so it is not part of the digest.
    pub last_output: Option<String>,
    pub notes: Notes,
}

pub fn with<T>(work: impl FnOnce(&mut Run) -> T) -> T {
    RUN.with_borrow_mut(work)
}

pub fn cluster() -> &'static dyn Cluster {
    with(|run| run.cluster).unwrap_or(&())
}

pub fn load(job: &Job<'_>) -> Load {
    job.clients
        .as_ref()
        .map(|clients| base_options::<Load>(&clients.load))
        .cloned()
        .unwrap_or_default()
}

/// Calls `simulate` with the clients of this job.
pub fn around(
    job: &Job<'_>,
    cluster: &'static dyn Cluster,
    simulate: impl FnOnce() -> RunOutput,
) -> RunOutput {
    let Load { workload, topology, .. } = load(job);
    RUN.set(Run {
        seed: job.seed,
        workload,
        topology,
        quiet: Span(job.settle.unwrap_or(RECOVERY).0 / 3),
        clients: Clients::new(job.seed),
        cluster: Some(cluster),
        ..Run::default()
    });
    let mut output = simulate();
    let run = RUN.take();
    explain(&mut output.outcome.findings, &run);
    if let Some(written) = &mut output.written {
        // Clients add the final reads by themselves, wherever a shorter run ends.
        written.operations.retain(|one| Op::read(&one.op).is_some());
    }
    output.outcome.notes = run.notes;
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

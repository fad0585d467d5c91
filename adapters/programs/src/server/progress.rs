//! How far the cluster of a run has started. A run that cannot follow its scenario has no verdict.

use super::installed::{self, Installed};
use super::roles::Roles;
use crate::workload::{Cluster, run};
use common::catalogue::base_options;
use common::{Job, RunOutput};
use native::Unwritten;
use sim_core::fault::{Disturbs, FaultId};
use sim_core::observe::FaultPhase;
use sim_core::outcome::{Finding, Verdict};
use sim_core::{FaultStep, Highlight, NodeId, Time};
use std::cell::RefCell;
use std::sync::Arc;

/// The property that the servers, the commands and the clients ran. A run lists it only if they did not.
const STARTED: &str = "started";

#[derive(Default)]
pub struct Progress {
    pub(super) installed: Arc<Installed>,
    pub(super) roles: Roles,
    pub(super) nodes: Vec<Past>,
    pub(super) healed: Time,
    pub(super) has_faults: bool,
    /// When the first client asked, and whether any operation has succeeded.
    pub(super) first_call: Option<Time>,
    pub(super) has_served: bool,
    /// The faults that last, and whether one has occurred or lasted after an operation had succeeded.
    active: Vec<FaultId>,
    is_tested: bool,
    /// The highest epoch of a leader.
    pub(super) epoch: Option<u64>,
    pub(super) highlights: Vec<Highlight>,
    /// Why the run was given up, and what a node that is up had not done at the last look.
    pub(super) given_up: Option<String>,
    pub(super) owed: Option<String>,
}

/// What is known of a node across its crashes.
#[derive(Default)]
pub(super) struct Past {
    pub is_set_up: bool,
    pub starts: u32,
    pub was_ready: bool,
    /// Whether its server has exited for good.
    pub stays_down: bool,
    /// The number of its commands that have succeeded.
    pub commands: usize,
    /// Whether a fault may have taken synced data from its disk.
    pub is_damaged: bool,
    pub unwritten: Option<Unwritten>,
}

thread_local!(static PROGRESS: RefCell<Progress> = RefCell::default());

pub(super) fn with<T>(work: impl FnOnce(&mut Progress) -> T) -> T {
    PROGRESS.with_borrow_mut(work)
}

/// Calls `simulate` with all that the machines and clients of this job share.
pub(super) fn around(job: &Job<'_>, simulate: impl FnOnce() -> RunOutput) -> RunOutput {
    sim_core::id::name_nodes_from(1);
    PROGRESS.set(Progress::new(job));
    let mut output = run::around(job, &Servers, simulate);
    PROGRESS.take().conclude(&mut output);
    output
}

struct Servers;

impl Cluster for Servers {
    fn asked(&self, _: u32) -> Vec<NodeId> {
        with(|it| it.roles.asked.clone())
    }
    fn is_open(&self) -> bool {
        with(|it| it.is_open())
    }
    fn has_libraries(&self) -> bool {
        true
    }
    fn see_fault(&self, step: &FaultStep<'_>) {
        with(|it| it.see_fault(step));
    }
}

impl Progress {
    pub(super) fn new(job: &Job<'_>) -> Progress {
        let (options, clients) =
            (base_options(job.options), job.clients.as_ref().map_or(0, |_| job.settings.clients));
        let prepared = installed::load(options).and_then(|installed| {
            if clients > 0 && options.client.is_none() {
                return Err(
                    "`client` is missing; name its program, or write clients.count = 0".into()
                );
            }
            let roles = Roles::new(options, job.settings.nodes, clients)?;
            let nodes = roles.nodes.iter().map(|_| Past::default()).collect();
            Ok(Progress { installed, roles, nodes, healed: job.plan.heal, ..Progress::default() })
        });
        prepared.unwrap_or_else(|why| Progress {
            given_up: Some(format!("[server]: {why}")),
            ..Progress::default()
        })
    }

    /// The nodes that clients ask.
    pub fn asked(&self) -> &[NodeId] {
        &self.roles.asked
    }

    /// Whether clients may start. They do not wait for a server that a fault may hold up.
    pub fn is_open(&self) -> bool {
        self.roles.nodes.iter().zip(&self.nodes).all(|(role, past)| {
            (past.was_ready || role.at > Time::ZERO || self.has_faults)
                && role.commands.get(past.commands).is_none_or(|(at, _)| at.is_some())
        })
    }

    pub(super) fn see_success(&mut self, at: Time) {
        self.has_served = true;
        self.is_tested |= !self.active.is_empty() && at <= self.healed;
    }

    pub fn see_fault(&mut self, step: &FaultStep<'_>) {
        self.active.retain(|id| *id != step.id);
        if step.phase == FaultPhase::Strikes {
            self.active.extend(step.kind.lasts().then_some(step.id));
            self.is_tested |= self.has_served;
            self.has_faults = true;
            for node in step
                .hit
                .iter()
                .filter(|node| !node.is_client() && step.kind.disturbs() == Disturbs::SyncedData)
            {
                self.nodes[node.index()].is_damaged = true;
            }
        }
    }

    /// Adds to the result what only the machines know.
    pub fn conclude(self, RunOutput { outcome, trace, .. }: &mut RunOutput) {
        if let Some(trace) = trace {
            trace.is_of_servers = true;
            for one in &self.highlights {
                trace
                    .highlights
                    .insert(trace.highlights.partition_point(|it| it.at <= one.at), one.clone());
            }
        }
        if self.has_faults && !self.is_tested && self.has_served {
            let is_vacuous =
                |one: &&mut Finding| one.verdict == Verdict::Holds && one.property != "no-panic";
            for finding in outcome.findings.iter_mut().filter(is_vacuous) {
                (finding.verdict, finding.why) = (
                    Verdict::NotJudged,
                    "the faults were over before an operation succeeded".into(),
                );
            }
        }
        let Some(why) = self.given_up.clone().or(self.owed.clone()) else {
            return self.notes().into_iter().for_each(|note| outcome.notes.add(note, None));
        };
        for finding in &mut outcome.findings {
            let is_consequence = if finding.property == "no-panic" {
                self.given_up.is_some()
            } else {
                !self.has_served
            };
            if finding.verdict != Verdict::Broken || is_consequence {
                (finding.verdict, finding.why) =
                    (Verdict::NotJudged, "the scenario did not run as written".into());
                (finding.at, finding.step) = (None, None);
            }
        }
        let (property, verdict) = (STARTED.into(), Verdict::Unknown);
        outcome.findings.push(Finding {
            property,
            verdict,
            promised: true,
            why,
            at: None,
            step: None,
            beyond: Vec::new(),
        });
    }

    /// What made the run gentler than its scenario looks.
    fn notes(&self) -> Vec<&'static str> {
        let Roles { nodes, clients, asked } = &self.roles;
        let all = [
            (
                self.epoch.is_none() && nodes.iter().any(|role| role.leads.is_some()),
                "in a run, no log line matched `leads`",
            ),
            (
                self.first_call.is_some_and(|at| at.0 > self.healed.0 / 2),
                "in a run, the first operation started after half of `duration`",
            ),
            (
                (1..asked.len()).contains(&clients.len()),
                "each client keeps to one node, and some nodes had no client",
            ),
        ];
        all.into_iter().filter_map(|(applies, note)| applies.then_some(note)).collect()
    }
}

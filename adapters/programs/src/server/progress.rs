//! How far the cluster of a run has started. A run that cannot follow its scenario has no verdict.

use super::installed::{self, Installed};
use super::roles::Roles;
use crate::workload::{Cluster, FINAL_READS, NODES_RECOVER, run};
use common::catalogue::{added_options, base_options};
use common::{FirstRandom, Job, RunOutput};
use native::Unwritten;
use sim_core::fault::{Disturbs, FaultId, FaultKind, PlannedFault};
use sim_core::observe::FaultPhase;
use sim_core::outcome::{Finding, LIKELY_CAUSE, Verdict};
use sim_core::{FaultStep, Highlight, NodeId, Time};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The property that the servers, the commands and the clients ran. A run lists it only if they did not.
const STARTED: &str = "started";

#[derive(Default)]
pub struct Progress {
    pub(super) installed: Arc<Installed>,
    pub(super) roles: Roles,
    pub(super) nodes: Vec<Past>,
    /// What the threads of each node did last.
    pub(super) threads: BTreeMap<NodeId, String>,
    pub(super) healed: Time,
    pub(super) has_faults: bool,
    /// The faults from this id on occur only after the start.
    first_random: Option<FirstRandom>,
    /// Without clients, nothing shows that the programs have finished. So they get all of a written recovery time.
    pub(super) runs_to_the_end: bool,
    /// The fault that had damaged the disk of the server whose exit has ended the run.
    pub(super) fatal_damage: Option<FaultKind>,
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
    pub first_start: Option<Time>,
    pub was_ready: bool,
    /// Whether its server has exited for good.
    pub stays_down: bool,
    /// The number of its commands that have succeeded.
    pub commands: usize,
    /// The last fault that may have taken synced data from its disk, and whether its server has yet to notice it.
    pub damage: Option<FaultKind>,
    pub is_disturbed: bool,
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
    fn must_recover(&self) -> bool {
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
            Ok(Progress {
                installed,
                roles,
                nodes,
                healed: job.plan.heal,
                first_random: added_options(job.options)
                    .find()
                    .copied()
                    .filter(|_| !options.faults_at_start),
                runs_to_the_end: clients == 0 && job.settle.is_some(),
                ..Progress::default()
            })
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

    /// Whether a random fault would hit the start. A drift keeps no cluster from forming, and often lasts a whole run.
    pub(super) fn is_too_early(&self, planned: &PlannedFault) -> bool {
        let has_started = self.has_served || self.roles.clients.is_empty() && self.is_open();
        let is_random = self.first_random.is_some_and(|first| planned.id.fault >= first.0);
        is_random && !has_started && planned.fault.kind() != FaultKind::ClockDrift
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
            self.has_faults |= step.kind != FaultKind::ClockDrift;
            for node in step
                .hit
                .iter()
                .filter(|node| !node.is_client() && step.kind.disturbs() == Disturbs::SyncedData)
            {
                self.nodes[node.index()].damage = Some(step.kind);
            }
        }
        // After any other fault, the cluster may need the damaged data for the first time.
        for past in self.nodes.iter_mut().filter(|_| step.phase != FaultPhase::Idle) {
            past.is_disturbed = past.damage.is_some();
        }
    }

    /// Adds to the result what only the machines know.
    pub fn conclude(self, RunOutput { outcome, trace, .. }: &mut RunOutput) {
        if let Some(trace) = trace {
            trace.is_of_servers = true;
            let starts = (0..).map(NodeId).zip(&self.nodes);
            trace.details.started =
                starts.filter_map(|(node, past)| Some((node, past.first_start?))).collect();
            for one in &self.highlights {
                trace
                    .highlights
                    .insert(trace.highlights.partition_point(|it| it.at <= one.at), one.clone());
            }
        }
        let is_hang = |one: &&mut Finding| {
            one.verdict == Verdict::Broken
                && [NODES_RECOVER.name, FINAL_READS].contains(&&*one.property)
        };
        for finding in outcome.findings.iter_mut().filter(is_hang) {
            finding.why += self.threads_of_first(&finding.why);
        }
        if let Some(kind) = self.fatal_damage {
            for finding in outcome.findings.iter_mut().filter(|one| one.property == "no-panic") {
                (finding.promised, finding.beyond) = (false, vec![kind]);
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
            why: format!("{why}{}", self.threads_of_first(&why)),
            at: None,
            step: None,
            beyond: Vec::new(),
        });
    }

    /// The threads of the first node that a sentence names outside of quotes and of its likely cause.
    fn threads_of_first(&self, why: &str) -> &str {
        let sentence = why.split(LIKELY_CAUSE).next().unwrap_or_default();
        let mut words = sentence.split('`').step_by(2).flat_map(str::split_whitespace);
        let found =
            words.find_map(|word| self.threads.iter().find(|(node, _)| node.to_string() == word));
        found.filter(|_| !sentence.contains("exited with code")).map_or("", |(_, threads)| threads)
    }

    /// What made the run gentler than its scenario looks.
    fn notes(&self) -> Vec<&'static str> {
        let Roles { nodes, clients, asked } = &self.roles;
        let all = [
            (
                self.has_faults && !self.is_tested && self.has_served,
                "a run was not judged, because its faults came too early; move them to a later time",
            ),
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

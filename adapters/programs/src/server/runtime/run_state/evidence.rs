//! What a run collects for its verdict and its counterexample.

use super::RunState;
use super::connection_log::ConnectionLog;
use super::signs::Signs;
use super::{Complaint, Suspect};
use crate::server::runtime::coverage::Coverage;
use crate::server::runtime::rules::Rules;
use native::Choice;
use sim_core::cause::Hit;
use sim_core::fault::{FaultId, FaultKind};
use sim_core::files::DiskRules;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::sorted::{VecMap, VecSet};
use sim_core::trace::Trace;
use sim_core::{FaultStep, Time};
use sim_core::{Highlight, NodeId};
use sockets::Packet;

/// A report names the last changes of addresses. Its timeline has all of them.
const SHOWN_MOVES: usize = 4;

#[derive(Default)]
pub(crate) struct Evidence {
    pub statements: super::statements::Statements,
    pub names: super::names::Names,
    pub connections: ConnectionLog,
    pub transcript: Option<super::transcript::Transcript>,
    pub hits: Vec<Hit>,
    pub signs: Signs,
    /// What machines have refused their programs, although Linux would allow it.
    pub refusals: Vec<(NodeId, String)>,
    /// What the threads of each node did last.
    pub threads: VecMap<NodeId, Vec<String>>,
    /// The property of a test that got no answer, and what the threads of each service did at the end of that life.
    pub unanswered: Option<(&'static str, VecMap<NodeId, Vec<String>>)>,
    /// The machines that have lost their power.
    pub lost_power: VecSet<NodeId>,
    /// Whether a power cut has undone a change.
    pub has_lost_changes: bool,
    /// The faults of disks that no call has met so far, with their nodes.
    pub no_effect: Vec<(FaultId, FaultKind, Vec<NodeId>)>,
    pub rules: Rules,
    pub coverage: Coverage,
    /// Whether a driver never passes without faults.
    pub has_unfit_test: bool,
    /// The fault that had damaged the disk of the server whose exit has ended the run.
    pub fatal_damage: Option<FaultKind>,
    /// Whether a fault has occurred or lasted after an operation had succeeded.
    pub is_tested: bool,
    pub highlights: Vec<Highlight>,
    /// Why the run was given up, and what a node that is up had not done at the last look.
    pub given_up: Option<Complaint>,
    pub owed: Option<Complaint>,
    /// What was overdue at the last look.
    pub suspects: Vec<Suspect>,
    /// Whether a promise about facts was long overdue then, so that a counterexample may need the threads of all nodes.
    pub has_overdue_facts: bool,
}

impl RunState {
    /// None after a violation, because later errors can be its consequences.
    pub(crate) fn signs(&mut self) -> Option<&mut Signs> {
        (!self.evidence.rules.has_violation()).then_some(&mut self.evidence.signs)
    }

    /// For each fault that occurs.
    pub(super) fn note_fault(&mut self, step: &FaultStep<'_>) {
        let is_of_process = step.kind.takes_down();
        let hit = self
            .crash_points
            .hit(step.id)
            .or_else(|| self.evidence.connections.hit_of_process(step).filter(|_| is_of_process));
        self.evidence.hits.extend(hit);
        if step.kind.is_crash() {
            self.evidence.connections.on_crash(step);
            for node in step.hit {
                if step.kind != FaultKind::Kill {
                    self.evidence.lost_power.insert(*node);
                }
                self.ports.free(*node);
                self.evidence.names.on_stop(*node);
            }
        }
    }

    /// For the packet that a reset or a hold has taken.
    pub(crate) fn note_packet(&mut self, fault: (FaultId, FaultKind), packet: &Packet) {
        if self.crash_points.hit(fault.0).is_none() {
            self.evidence.hits.extend(self.evidence.connections.hit_of_packet(fault, packet));
        }
    }

    /// What the machines did in this run, but would not do in each one.
    fn circumstances(&self) -> String {
        let mut text = String::new();
        if self.evidence.has_lost_changes && self.settings.attacks_first_start {
            text += "In this seed, a power loss can also destroy unsynced files from a node's first start (the \
                     fault schedule `first-start`). To prevent that, write first-start = \"safe\" in [server].\n";
        }
        if self.evidence.has_lost_changes && self.settings.disk_rules == DiskRules::Posix {
            text += "In this run, the disks gave only the guarantees of POSIX, which are weaker than those of \
                     ext4.\n";
        }

        text += &self.describe_power_loss();
        text += &self.describe_docker_choices();

        let of_linux = Vec::from_iter(self.choices.taken.iter().filter(|it| !it.is_of_docker()));
        match &of_linux[..] {
            [] => {}
            [only] => {
                let (name, about) = (only.name(), only.about());
                text +=
                    &format!("This run simulated a legal behaviour of Linux, `{name}`: {about}.");
            }
            all => {
                text += "This run simulated these legal behaviours of Linux:";
                for choice in all {
                    text += &format!("\n- `{}`: {}.", choice.name(), choice.about());
                }
            }
        }
        text.trim_end().to_owned()
    }

    /// The containers of a compose file usually run on one host, where none can lose its power alone.
    fn describe_power_loss(&self) -> String {
        let is_service = |node: &NodeId| self.addresses.leases.iter().any(|it| it.service == *node);
        let mut links = self.ports.links.iter().filter(|ends| ends.iter().all(is_service));
        let lost_power = |ends: &[NodeId; 2]| {
            ends.iter().copied().find(|it| self.evidence.lost_power.contains(it))
        };
        let Some(node) = links.find_map(lost_power) else { return String::new() };
        format!(
            "When {node} lost its power, its peers were not told that their connections had ended. That needs \
             separate hosts. On one host, the fault `kill` is the realistic one.\n"
        )
    }

    /// Says which of Docker's rules for names and addresses have mattered, and how to switch them off.
    fn describe_docker_choices(&self) -> String {
        let mut text = String::new();
        let mut names = Vec::new();
        for choice in self.choices.taken.iter().filter(|choice| choice.is_of_docker()) {
            names.push(format!("{:?}", choice.name()));
            text += &format!("As in Docker, {}", choice.about());
            if *choice == Choice::MovingAddresses {
                let moves = &self.addresses.moves;
                let last = &moves[moves.len().saturating_sub(SHOWN_MOVES)..];
                for (index, (node, [old, new])) in last.iter().enumerate() {
                    let start = if index == 0 { ":" } else { "," };
                    text += &format!("{start} {node} moved from {old} to {new}");
                }
            }
            text += ".\n";
        }

        if !names.is_empty() {
            text += &format!(
                "A Service of Kubernetes keeps its name and its address. To simulate that, write never = [{}] in \
                 [server].\n",
                names.join(", ")
            );
        }
        text
    }

    /// Adds what the machines have observed to the outcome, and the details for a counterexample to the trace.
    pub(super) fn report_observations(&mut self, outcome: &mut Outcome, trace: Option<&mut Trace>) {
        let circumstances = self.circumstances();
        let evidence = &mut self.evidence;

        // Collect the signs, which are the last errors of the services, at the first violation or else at the end.
        let violations =
            || outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);
        let times = || violations().filter_map(|finding| finding.at);
        let end = times().fold(Time::ZERO + outcome.duration, Time::max);
        let first_violation = times().fold(end, Time::min);
        let silences = evidence.connections.take_silences(end);
        let signs =
            std::mem::take(&mut evidence.signs).finish(&self.settings, &silences, first_violation);

        if let Some(trace) = trace {
            // Give each violation its circumstances, and the requests that contain its values.
            for finding in violations() {
                if !circumstances.is_empty() {
                    trace.details.needs.push((finding.property.clone(), circumstances.clone()));
                }
                let values = &finding.reason.values;
                let until = finding.at.unwrap_or(end);
                for (at, text) in evidence.connections.requests_with(values, until) {
                    trace.details.requests.push((finding.property.clone(), at, text));
                }
            }

            // Add the threads only for a violation after the faults, because they show the end of the run.
            if first_violation >= self.settings.deadlines.healed {
                for (node, lines) in evidence.threads.iter() {
                    trace.details.threads.extend(lines.iter().map(|line| (*node, line.clone())));
                }
            }
            trace.details.silences = silences;
        }

        outcome.program.signs = Some(signs);
        outcome.faults.hits = std::mem::take(&mut evidence.hits);
    }
}

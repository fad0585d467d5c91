//! How far the cluster of a run has started. A run that cannot follow its scenario has no verdict.

mod crash_points;
pub mod kinder;
mod verdict;

pub(super) use verdict::{Complaint, STARTED, Suspect};

use super::choices::Choices;
use super::connections::Connections;
use super::coverage::Coverage;
use super::deadlines::Deadlines;
use super::life_cycle::{self, Action, Event, State};
use super::lost_files::Loss;
use super::operator::Operator;
use super::rehearsal::{Question, Rehearsal};
use super::requests::End;
use super::rules::Rules;
use super::start::{Phase, SharedStart};
use crate::launch::{capture, tape};
use crate::server::spec::groups;
use crate::server::spec::installed::{self, Installed};
use crate::server::spec::roles::Roles;
use crate::workload::{Cluster, run};
use common::catalogue::{added_options, base_options};
use common::{FirstRandom, Job, RunOutput, Services};
use crash_points::{CrashPoints, Place};
use kinder::Harshness;
use native::{Point, Unwritten, Volumes};
use regex_lite::Regex;
use sim_core::fault::{Disturbs, Fault, FaultId, FaultKind, PlannedFault};
use sim_core::files::DiskRules;
use sim_core::observe::FaultPhase;
use sim_core::sorted::VecMap;
use sim_core::{FaultStep, Highlight, NodeId, Span, Time};
use std::cell::RefCell;
use std::sync::Arc;
use std::time::Duration;

/// The real time for each machine after which a copy saves more than it costs.
const WORTH_A_COPY: Duration = Duration::from_millis(75);
/// A service needs some time after a fault, for example to connect again.
const AFTERMATH: Span = Span::secs(3);

#[derive(Default)]
pub struct Progress {
    pub(super) installed: Arc<Installed>,
    pub(super) roles: Roles,
    pub(super) nodes: Vec<Past>,
    /// The wall clock at the time 0.
    pub(super) date: u64,
    pub(super) volumes: Volumes,
    /// What machines have refused their programs, although Linux would allow it.
    pub(super) refusals: Vec<(NodeId, String)>,
    /// What the threads of each node did last.
    threads: VecMap<NodeId, String>,
    /// The property of a test that got no answer, and what the threads of each service did at the end of that life.
    pub(super) unanswered: Option<(&'static str, VecMap<NodeId, String>)>,
    /// The further names of machines.
    pub(super) hosts: Vec<(String, NodeId)>,
    /// The nodes of each service.
    pub(super) groups: Vec<Vec<NodeId>>,
    pub(super) group_names: Vec<String>,
    pub(super) start: SharedStart,
    /// Whether it is an attempt to shrink a failure. No report shows it, and the next one is almost the same.
    pub(super) is_attempt: bool,
    /// The real time that programs have taken since the last copy.
    pub(super) uncopied: Duration,
    pub(super) choices: Choices,
    pub(super) crash_points: CrashPoints,
    pub(super) connections: Connections,
    pub(super) disk_rules: DiskRules,
    /// Whether a fault has occurred whose effect depends on them.
    has_tested_disk: bool,
    /// The faults of disks that no call has met so far, with their nodes.
    unfelt: Vec<(FaultId, FaultKind, Vec<NodeId>)>,
    pub(super) rules: Rules,
    pub(super) rehearsal: Rehearsal,
    pub(super) coverage: Coverage,
    pub(super) losses: Vec<Loss>,
    /// From when random faults can occur.
    started_at: Option<Time>,
    /// Whether a driver never passes without faults.
    pub(super) has_unfit_test: bool,
    pub(super) operator: Operator,
    is_application: bool,
    must_all_serve: bool,
    /// The node of the tests, and whether it has run their `first`.
    pub(super) tester: Option<NodeId>,
    is_prepared: bool,
    faults: VecMap<FaultId, Fault>,
    /// The log lines that faults wait for, by their places in the plan.
    pub(super) awaited: VecMap<u32, Regex>,
    /// The faults that can make a service unreachable, each with its end and in words.
    disturbances: Vec<(FaultId, FaultKind, Time, String)>,
    pub(super) deadlines: Deadlines,
    /// The last time at which a server has started.
    pub(super) last_start: Time,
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
    pub(super) given_up: Option<Complaint>,
    pub(super) owed: Option<Complaint>,
    /// What was overdue at the last look.
    pub(super) suspects: Vec<Suspect>,
}

/// What is known of a node across its crashes.
#[derive(Default)]
pub(super) struct Past {
    /// Whether its server has failed twice in a row, last near the end, and has not lived long since.
    pub keeps_failing: bool,
    state: State,
    pub is_set_up: bool,
    pub starts: u32,
    pub first_start: Option<Time>,
    /// The last of these starts after which its server has opened a port.
    pub listened_in: Option<u32>,
    pub first_port: Option<Time>,
    pub was_ready: bool,
    pub last_ready: Time,
    /// The name of the version that its next start runs.
    pub version: Option<String>,
    /// The number of its commands that have succeeded.
    pub commands: usize,
    /// The last fault that may have taken synced data from its disk, and whether its server has yet to notice it.
    pub damage: Option<FaultKind>,
    pub is_disturbed: bool,
    pub unwritten: Option<Unwritten>,
}

impl Past {
    pub fn state(&self) -> State {
        self.state
    }

    pub fn is_ready(&self) -> bool {
        self.state == State::Ready
    }

    pub fn has_ended(&self) -> bool {
        self.state == State::Ended
    }

    /// Whether its server has opened a port since its last start.
    pub fn listens(&self) -> bool {
        self.listened_in == Some(self.starts)
    }
}

thread_local!(static PROGRESS: RefCell<Progress> = RefCell::default());

/// Only for the places where the engine calls in.
pub(super) fn with<T>(work: impl FnOnce(&mut Progress) -> T) -> T {
    PROGRESS.with_borrow_mut(work)
}

/// Calls `simulate` with all that the machines and clients of this job share.
pub fn around(
    progress: Progress,
    job: &Job<'_>,
    simulate: &dyn Fn() -> RunOutput,
) -> (RunOutput, Progress) {
    PROGRESS.set(progress);
    let output = run::around(job, &Servers, simulate);
    (output, PROGRESS.take())
}

fn awaited_lines(plan: &[PlannedFault]) -> Result<VecMap<u32, Regex>, String> {
    let mut all = VecMap::new();
    for (place, fault) in (0..).zip(plan) {
        if let Some(text) = fault.on.as_ref().and_then(|on| on.event.strip_prefix("logs ")) {
            let wrong =
                |why| format!("in fault {}, {text:?} is no regular expression: {why}", fault.id);
            all.insert(place, Regex::new(text).map_err(wrong)?);
        }
    }
    Ok(all)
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
    fn is_application(&self) -> bool {
        with(|it| it.is_application)
    }
    fn must_all_serve(&self) -> bool {
        with(|it| it.must_all_serve)
    }
    fn must_recover(&self) -> bool {
        true
    }
}

impl Progress {
    pub fn new(job: &Job<'_>, without: &Harshness) -> Progress {
        let (options, clients) =
            (base_options(job.options), job.clients.as_ref().map_or(0, |_| job.settings.clients));
        let prepared = installed::load(options).and_then(|installed| {
            if clients > 0 && options.client.is_none() {
                return Err(
                    "`client` is missing; name its program, or write clients.count = 0".into()
                );
            }
            let (written, options) = (options, &*crate::server::spec::compose::expand(options)?);
            let mut roles = Roles::new(options, job.settings.nodes, clients)?;
            roles.complete(&installed.containers, options, written);
            let nodes = roles.nodes.iter().map(|_| Past::default()).collect();
            let services = groups::services(options);
            services.label_nodes(job.settings.nodes);
            Ok(Progress {
                start: SharedStart::new(job, options, &roles),
                choices: Choices::new(job.seed, options, &without.choices),
                rules: Rules::without(&options.ignore_rules),
                is_attempt: !job.digest,
                date: options.epoch()?,
                groups: services.groups.iter().map(|(_, nodes)| nodes.clone()).collect(),
                group_names: services.groups.iter().map(|(name, _)| name.clone()).collect(),
                crash_points: CrashPoints::new(job),
                connections: Connections::new(&job.plan, job.seed),
                disk_rules: if without.disk {
                    DiskRules::Ext4
                } else {
                    options.disk_rules(job.seed)
                },
                hosts: groups::hosts(&services, options, job.settings.nodes),
                must_all_serve: options.all_serve,
                is_application: services.is_application(),
                tester: services.tester(job.settings.nodes),
                faults: job.plan.strikes.iter().map(|it| (it.id, it.fault.clone())).collect(),
                awaited: awaited_lines(&job.plan.strikes)?,
                deadlines: Deadlines::new(job.plan.heal, job.settle.unwrap_or(run::RECOVERY)),
                installed,
                roles,
                nodes,
                first_random: added_options(job.options)
                    .find()
                    .copied()
                    .filter(|_| !options.faults_at_start),
                runs_to_the_end: clients == 0
                    && (job.settle.is_some()
                        || options.compose.is_some() && options.test.is_none()),
                ..Progress::default()
            })
        });
        prepared.unwrap_or_else(|why| Progress {
            given_up: Some(format!("[server]: {why}").into()),
            ..Progress::default()
        })
    }

    /// Prepares the run that measures the start of this job. Its first seed can go on from a copy.
    pub(super) fn only_start(&mut self, job: &Job<'_>) {
        self.deadlines.setup_complete = Deadlines::new(job.plan.heal, Span::ZERO).setup_complete;
        self.start.is_worth_a_copy = true;
    }

    /// A shared start must be the same with and without them.
    pub(super) fn wants_crash_points(&self) -> bool {
        self.crash_points.is_awaited()
            && (self.start.phase == Phase::Own || self.first_random.is_none())
    }

    pub(super) fn group_of(&self, node: NodeId) -> Option<usize> {
        self.groups.iter().position(|nodes| nodes.contains(&node))
    }

    /// After each step of a node.
    pub(super) fn reach(&mut self, node: NodeId, state: State, point: Option<Point>, at: Time) {
        if matches!(state, State::Ready | State::Ended) {
            self.crash_points.aim.see_ready(node, at);
        }
        let Some(point) = point else { return };
        let other = point.transfer.as_ref().map_or(node, |transfer| transfer.other);
        let (group, other_group) = (self.group_of(node), self.group_of(other));
        let end = |node: NodeId, group: Option<usize>| {
            let (service, is_under_test) = match group {
                Some(group) => (&*self.group_names[group], true),
                None if node.is_client() => ("client", false),
                None if self.tester == Some(node) => (Services::TESTER, false),
                None => ("node", true),
            };
            End { node, service, is_under_test }
        };
        let place = Place { group, state, ends: [end(node, group), end(other, other_group)] };
        self.crash_points.reach(place, at, point);
    }

    /// The only way in which the state of a service changes.
    pub(super) fn apply(&mut self, node: NodeId, event: Event) -> Action {
        let (policy, past) =
            (&self.roles.nodes[node.index()].policy, &mut self.nodes[node.index()]);
        let (state, action) = life_cycle::next(policy, past.state, event);
        past.state = state;
        action
    }

    /// Whether clients may start. They do not wait for a server that a fault may hold up.
    pub fn is_open(&self) -> bool {
        self.start.phase == Phase::Own && self.is_ready()
    }

    /// After each step: ends the shared start, and makes the copies that later runs can use.
    pub(super) fn see_step(&mut self, now: Time) {
        if self.start.phase != Phase::Own {
            self.uncopied = Duration::ZERO;
            if self.is_ready() {
                self.start.see_ready(now);
            }
        } else if self.is_attempt
            && now < self.deadlines.healed
            && self.uncopied > WORTH_A_COPY * (self.nodes.len() as u32 + 1)
        {
            self.uncopied = Duration::ZERO;
            tape::copy(tape::Purpose::Later);
        }
        if self.started_at.is_none() && (self.has_started() || self.first_random.is_none()) {
            self.started_at = Some(now);
            self.rehearsal.answer(&Question::Starts, true);
        } else if self.first_call.is_some_and(|first| now > first + run::RECOVERY) {
            self.rehearsal.answer(&Question::Starts, false);
        }
    }

    /// The name of the phase in reports.
    pub(super) fn phase(&self, now: Time) -> &'static str {
        match self.start.phase {
            Phase::Setup => "setup",
            Phase::Start => "start",
            Phase::Own if now < self.deadlines.healed => "faults",
            Phase::Own => "recovery",
        }
    }

    fn is_ready(&self) -> bool {
        let mut all = self.roles.nodes.iter().zip(&self.nodes);
        all.all(|(role, past)| past.was_ready || role.at > Time::ZERO || self.has_faults)
            && self.have_commands_run()
            && (self.is_prepared || self.tester.is_none())
    }

    /// Whether the commands without a time have succeeded.
    pub(super) fn have_commands_run(&self) -> bool {
        let mut all = self.roles.nodes.iter().zip(&self.nodes);
        all.all(|(role, past)| role.commands.get(past.commands).is_none_or(|(at, _)| at.is_some()))
    }

    /// Whether the nodes that start by this time are ready now.
    pub(super) fn are_all_ready(&self, by: Time) -> bool {
        let mut all = self.roles.nodes.iter().zip(&self.nodes);
        all.all(|(role, past)| past.is_ready() || past.has_ended() || role.at > by)
            && !self.operator.is_upgrading()
    }

    pub(super) fn see_preparation(&mut self, at: Time) {
        self.is_prepared = true;
        if self.roles.clients.is_empty() {
            self.see_success(at);
        }
    }

    /// Our own lines stand in brackets.
    pub(super) fn is_awaited(&self, fault: u32, line: &str) -> bool {
        !(line.starts_with('(') && line.ends_with(')'))
            && self.awaited.get(&fault).is_some_and(|it| it.is_match(line))
    }

    /// The fault that has most likely kept a service from answering since this time.
    pub(super) fn disturbance_since(&self, start: Time) -> Option<String> {
        let is_down = !self.are_all_ready(start);
        let recent = self
            .disturbances
            .iter()
            .filter(|(_, _, end, _)| is_down || start.since(*end) <= AFTERMATH);
        let (id, .., words) =
            recent.max_by_key(|(_, kind, end, _)| (*end >= start, kind.takes_down()))?;
        Some(format!("fault {id} ({words})"))
    }

    fn has_started(&self) -> bool {
        self.has_served || self.roles.clients.is_empty() && self.is_open()
    }

    /// Whether a random fault would hit the start.
    pub(super) fn is_too_early(&self, planned: &PlannedFault) -> bool {
        let is_random = self.first_random.is_some_and(|first| planned.id.fault >= first.0);
        is_random && !self.has_started()
    }

    /// Returns whether it is the first one of its fault.
    pub(super) fn see_disk_error(&mut self, node: NodeId) -> bool {
        let before = self.unfelt.len();
        self.unfelt.retain(|(id, _, nodes)| !(self.active.contains(id) && nodes.contains(&node)));
        self.unfelt.len() < before
    }

    pub(super) fn see_success(&mut self, at: Time) {
        self.has_served = true;
        self.is_tested |= !self.active.is_empty() && at <= self.deadlines.healed;
    }

    /// A reset ends later than the engine knows, and a hold earlier.
    pub(super) fn see_end_of_connection_fault(&mut self, id: FaultId, at: Time) {
        self.see_end(id, at);
        self.active.retain(|other| *other != id);
        self.coverage.see_faults(at.min(self.deadlines.healed), !self.active.is_empty());
        self.crash_points.see_effect(id, at);
    }

    fn see_end(&mut self, id: FaultId, at: Time) {
        if let Some((_, _, end, _)) = self.disturbances.iter_mut().rfind(|it| it.0 == id) {
            *end = at;
        }
    }

    pub fn see_fault(&mut self, step: &FaultStep<'_>) {
        capture::see_fault(self.date + step.at.0);
        if step.phase != FaultPhase::Idle {
            self.start.enter(Phase::Own);
            // The others reach a machine only through its inputs.
            if matches!(
                step.kind.disturbs(),
                Disturbs::Process | Disturbs::Disk | Disturbs::SyncedData
            ) {
                tape::mark(&(step.id, step.at, step.words, self.disk_rules));
            }
        }
        self.active.retain(|id| *id != step.id);
        self.faults.get(&step.id).into_iter().for_each(|fault| self.operator.see(step, fault));
        if step.phase == FaultPhase::Heals {
            self.see_end(step.id, step.at);
        }
        self.highlights.extend(self.crash_points.see_fault(step));
        self.connections.see_fault(step, &|node| self.crash_points.awaited(step.id, node));
        if step.phase == FaultPhase::Strikes {
            if [FaultKind::FullDisk, FaultKind::IoError].contains(&step.kind) {
                self.unfelt.push((step.id, step.kind, step.hit.to_vec()));
            }
            self.has_tested_disk |= step.hit.iter().any(|node| !node.is_client())
                && [FaultKind::Crash, FaultKind::TornCrash, FaultKind::FullDisk]
                    .contains(&step.kind);
            if step.kind.disturbs() != Disturbs::Clock {
                let end = if step.kind.lasts() { Time::NEVER } else { step.at };
                self.disturbances.push((step.id, step.kind, end, step.words.to_owned()));
            }
            for node in step.hit.iter().filter(|node| !node.is_client() && step.kind.is_crash()) {
                let past = &mut self.nodes[node.index()];
                if past.is_ready() {
                    past.last_ready = step.at;
                }
                self.apply(*node, Event::MachineLost);
                self.volumes.leave(*node);
            }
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
        self.coverage.see_faults(step.at.min(self.deadlines.healed), !self.active.is_empty());
        // After any other fault, the cluster may need the damaged data for the first time.
        for past in self.nodes.iter_mut().filter(|_| step.phase != FaultPhase::Idle) {
            past.is_disturbed = past.damage.is_some();
        }
    }
}

//! What the machines of a run share: its settings, the state of its cluster, and the evidence for its verdict.

mod connection_log;
mod crash_points;
mod evidence;
mod guesses;
mod missing_evidence;
mod model;
mod names;
mod order;
pub(crate) mod ports;
mod proofs;
mod set_up;
mod settings;
mod signs;
pub(crate) mod statements;
mod transcript;
mod verdict;

pub(crate) use missing_evidence::is_first_look;
pub(crate) use proofs::add_proofs;
pub(super) use verdict::{Complaint, Suspect};

use super::addresses::Addresses;
use super::connection_faults::Connections;
use super::deadlines::Deadlines;
use super::fault_free_run::{FaultFreeRun, Question};
use super::kernel_choices::{Choices, Machines};
use super::life_cycle::{self, Action, Event, State};
use super::operator::{Membership, Operator};
use super::requests::Traffic;
use super::rules::Rules;
use super::shared_start::{Phase, SharedStart};
use crate::launch::{capture, tape};
use crate::server::spec::compose;
use crate::server::spec::http_store::VALUE_OFFSET;
use crate::server::spec::patterns::Statement;
use crate::workload::facts::{Election, Presence};
use crate::workload::{Cluster, Requests, run};
use connection_log::ConnectionLog;
use crash_points::{CrashPoints, Place};
use evidence::Evidence;
use harness::{Job, RunOutput};
use native::{Point, Unwritten, Volumes};
pub(super) use settings::Settings;
use sim_core::fault::{Disturbs, FaultId, FaultKind, PlannedFault};
use sim_core::history::Operation;
use sim_core::observe::FaultPhase;
use sim_core::{FaultStep, NodeId, RequestId, Span, Time};
use std::cell::RefCell;
use std::time::Duration;

/// The real time for each machine after which a copy saves more than it costs.
const WORTH_A_COPY: Duration = Duration::from_millis(75);
/// A service needs some time after a fault, for example to connect again.
const AFTERMATH: Span = Span::secs(3);

#[derive(Default)]
pub(crate) struct RunState {
    pub(super) settings: Settings,
    pub(super) evidence: Evidence,
    pub(super) nodes: Vec<Past>,
    pub(super) volumes: Volumes,
    pub(super) start: SharedStart,
    /// The real time that programs have taken since the last copy.
    pub(super) uncopied: Duration,
    pub(super) choices: Choices,
    pub(super) addresses: Addresses,
    pub(super) crash_points: CrashPoints,
    pub(super) connections: Connections,
    pub(super) fault_free_run: FaultFreeRun,
    pub(super) set_up: set_up::SetUp,
    /// What the clients and the checks of facts knew at the end. It is empty before.
    run: run::Run,
    /// From when random faults can occur.
    started_at: Option<Time>,
    pub(super) operator: Operator,
    pub(super) listing: super::listing::Listing,
    pub(super) ports: ports::Ports,
    /// The number of lines that were typed.
    pub(super) typed: u64,
    /// Whether the last tests are about to start.
    pub(super) has_typing_ended: bool,
    /// Whether the tests have passed their `first`.
    is_prepared: bool,
    /// The faults that can make a service unreachable, each with its end and in words.
    disturbances: Vec<(FaultId, FaultKind, Time, String)>,
    /// The last time at which a server has started.
    pub(super) last_start: Time,
    pub(super) has_faults: bool,
    first_fault: Option<Time>,
    /// When the first client asked, and whether any operation has succeeded.
    pub(super) first_call: Option<Time>,
    pub(super) has_served: bool,
    /// The end of a time without faults that the world has yet to begin.
    pub(super) quiet_period: Option<Time>,
    /// The faults that last.
    active: Vec<FaultId>,
    /// The highest epoch of a leader.
    pub(super) epoch: Option<u64>,
}

/// What is known of a node across its crashes.
#[derive(Default)]
pub(super) struct Past {
    /// Whether its server has failed in the second half of the recovery time, and has not lived long since.
    pub keeps_failing: bool,
    state: State,
    /// Whether its program had done its work when it last exited.
    pub has_finished: bool,
    pub membership: Membership,
    pub is_set_up: bool,
    /// Whether the first start on its disk has yet to end.
    pub has_new_disk: bool,
    pub starts: u32,
    /// The names of the programs that the processes of its server run.
    pub programs: sim_core::sorted::VecSet<String>,
    /// When each of its lines was last typed.
    pub typed: sim_core::sorted::VecMap<usize, Time>,
    /// What it has called itself as a leader.
    pub name: Option<String>,
    pub first_start: Option<Time>,
    /// The last of these starts after which its server has opened a port.
    pub listened_in: Option<u32>,
    pub first_port: Option<Time>,
    pub was_ready: bool,
    /// Whether a fault has interrupted its first start, which ends in good time without faults.
    pub owes_first_start: bool,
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
    pub(crate) fn state(&self) -> State {
        self.state
    }

    pub(crate) fn is_ready(&self) -> bool {
        self.state == State::Ready
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.state == State::Ended
    }

    pub(crate) fn is_member(&self) -> bool {
        self.membership == Membership::Member
    }

    /// Whether its server has opened a port since its last start.
    pub(crate) fn listens(&self) -> bool {
        self.listened_in == Some(self.starts)
    }
}

thread_local!(static STATE: RefCell<RunState> = RefCell::default());

/// Only for the places where the engine calls in.
pub(super) fn with<T>(work: impl FnOnce(&mut RunState) -> T) -> T {
    STATE.with_borrow_mut(work)
}

/// Calls `simulate` with all that the machines and clients of this job share.
pub(crate) fn around(
    shared: RunState,
    job: &Job<'_>,
    simulate: &dyn Fn() -> RunOutput,
) -> (RunOutput, RunState) {
    STATE.set(shared);
    let output = run::around(job, &Servers, simulate);
    (output, STATE.take())
}

pub(super) struct Servers;

impl Cluster for Servers {
    fn asked(&self, _: u32) -> Vec<NodeId> {
        with(|shared| shared.settings.roles.asked.clone())
    }
    fn presence(&self, node: NodeId) -> Option<Presence> {
        with(|shared| {
            let past = shared.nodes.get(node.index())?;
            Some(match past.membership {
                Membership::Retired => Presence::Retired,
                Membership::Leaving(_) => Presence::Leaving,
                Membership::Member if past.has_ended() && past.has_finished => Presence::Finished,
                Membership::Member if past.has_ended() => Presence::Stopped,
                Membership::Member if shared.operator.stop(node).is_some() => Presence::Stopped,
                Membership::Member => Presence::Running,
            })
        })
    }
    fn is_open(&self) -> bool {
        with(|shared| shared.is_open())
    }
    fn is_ready(&self, node: NodeId) -> bool {
        with(|shared| shared.nodes[node.index()].is_ready())
    }
    fn has_libraries(&self) -> bool {
        true
    }
    fn election(&self) -> Election {
        with(|shared| {
            let Settings { roles, has_terminals, tester, .. } = &shared.settings;
            let any = |statement| roles.nodes.iter().any(|role| role.pattern(statement).is_some());
            match (any(Statement::Follows), *has_terminals) {
                (_, false) if tester.is_some() || !roles.clients.is_empty() => Election::Beside,
                (false, false) if shared.settings.is_application => Election::Beside,
                (false, false) => Election::Watched,
                (false, true) => Election::OnlyLeaders,
                (true, _) if any(Statement::Leads) => Election::Complete,
                (true, _) => Election::OnlyFollowers,
            }
        })
    }
    fn has_counterexample(&self) -> bool {
        with(|shared| shared.evidence.transcript.is_some())
    }
    fn value_offset(&self) -> i64 {
        with(|shared| if shared.settings.has_http_client { VALUE_OFFSET } else { 0 })
    }
    fn on_call(&self, id: RequestId, node: NodeId) {
        with(|shared| {
            if let Some(transcript) = &mut shared.evidence.transcript {
                transcript.programs.asked.insert(id, node);
            }
        });
    }
    fn on_blame(&self, cited: &[RequestId], _: bool, all: &[Operation<Requests>]) {
        with(|shared| {
            if let Some(transcript) = &mut shared.evidence.transcript
                && shared.settings.has_http_client
            {
                transcript.on_blame(cited, all);
            }
        });
    }
    fn must_all_serve(&self) -> bool {
        with(|shared| shared.settings.must_all_serve)
    }
    fn on_end(&self, run: run::Run) {
        with(|shared| shared.run = run);
    }
    fn must_recover(&self) -> bool {
        true
    }
}

impl RunState {
    pub(crate) fn new(job: &Job<'_>, machines: Machines) -> RunState {
        RunState::prepare(job, machines).unwrap_or_else(|why| {
            let given_up = Some(format!("[server]: {why}").into());
            RunState {
                evidence: Evidence { given_up, ..Evidence::default() },
                ..RunState::default()
            }
        })
    }

    fn prepare(job: &Job<'_>, machines: Machines) -> Result<RunState, String> {
        let settings = Settings::new(job, machines)?;
        let options = &*compose::expand(job.options.get())?;
        Ok(RunState {
            nodes: settings.roles.nodes.iter().map(|_| Past::default()).collect(),
            start: SharedStart::new(job, options, &settings.roles),
            choices: Choices::new(job.seed, options, machines),
            addresses: Addresses::new(&settings.networks.pools),
            crash_points: CrashPoints::new(job, Traffic::new(&settings.installed.secrets)),
            connections: Connections::new(&job.plan, job.seed),
            evidence: Evidence {
                connections: ConnectionLog::new(Traffic::new(&settings.installed.secrets)),
                rules: Rules::without(&options.ignore_rules),
                ..Evidence::default()
            },
            settings,
            ..RunState::default()
        })
    }

    /// Prepares the run that measures the start of this job. Its first seed can go on from a copy.
    pub(super) fn only_start(&mut self, job: &Job<'_>) {
        self.settings.deadlines.setup_complete =
            Deadlines::new(job.plan.heal, Span::ZERO).setup_complete;
        self.start.is_worth_a_copy = true;
    }

    /// Before a run stops for a rehearsal. Both can go on from here.
    pub(super) fn on_question(&self) {
        if self.start.phase != Phase::Own {
            tape::copy(tape::Purpose::Later);
        }
    }

    /// A shared start must be the same with and without them.
    pub(super) fn wants_crash_points(&self) -> bool {
        self.crash_points.is_awaited()
            && (self.start.phase == Phase::Own || self.settings.first_random.is_none())
    }

    /// After each step of a node.
    pub(super) fn reach(&mut self, node: NodeId, state: State, point: Option<Point>, at: Time) {
        if matches!(state, State::Ready | State::Ended) {
            self.crash_points.aim.on_ready(node, at);
        }
        let Some(point) = point else { return };
        let other = point.transfer.as_ref().map_or(node, |transfer| transfer.other);
        let settings = &self.settings;
        let ends = [node, other];
        let place = Place {
            group: settings.group_of(node),
            state,
            ends: ends.map(|end| settings.end(end)),
        };
        self.crash_points.reach(place, at, point);
    }

    /// The only way in which the state of a service changes.
    pub(super) fn apply(&mut self, node: NodeId, event: Event) -> Action {
        let policy = &self.settings.roles.nodes[node.index()].policy;
        let past = &mut self.nodes[node.index()];
        let (state, action) = life_cycle::next(policy, past.state, event);
        if past.state != State::Ended {
            past.has_finished = action == Action::Complete;
        }
        past.state = state;
        if !state.runs() {
            self.addresses.stop(node);
        }
        action
    }

    /// A server that has exited with the code 0, although it does not without faults. All may end together.
    pub(super) fn early_exit(&self) -> Option<String> {
        let stated = &self.evidence.statements;
        let have_all_finished = stated.has_met_fault && self.nodes.iter().all(Past::has_ended);
        let node = stated.unexpected_end.filter(|node| self.nodes[node.index()].has_ended())?;
        let why =
            format!("{node} exited with the code 0, unlike without faults, and did not run again");
        (!have_all_finished).then_some(why)
    }

    /// Whether clients may start. They do not wait for a server that a fault may hold up.
    pub(crate) fn is_open(&self) -> bool {
        self.start.phase == Phase::Own && self.is_ready()
    }

    /// After each step: ends the shared start, and makes the copies that later runs can use.
    pub(super) fn on_step(&mut self, now: Time) {
        if let Some(transcript) = &mut self.evidence.transcript {
            transcript.now = now;
        }

        if self.start.phase != Phase::Own {
            self.uncopied = Duration::ZERO;
            if self.is_ready() {
                self.start.on_ready(now);
            }
        } else if self.settings.is_attempt
            && now < self.settings.deadlines.healed
            && self.uncopied > WORTH_A_COPY * (self.nodes.len() as u32 + 1)
        {
            self.uncopied = Duration::ZERO;
            tape::copy(tape::Purpose::Later);
        }

        if self.started_at.is_none() && (self.has_started() || self.settings.first_random.is_none())
        {
            self.started_at = Some(now);
            self.evidence.connections.healed = Some(self.settings.deadlines.healed);
            self.fault_free_run.answer(&Question::Starts, true);
        } else if self.first_call.is_some_and(|first| now > first + run::RECOVERY) {
            self.fault_free_run.answer(&Question::Starts, false);
        }
    }

    /// The name of the phase in reports.
    pub(super) fn phase(&self, now: Time) -> &'static str {
        match self.start.phase {
            Phase::Setup => "setup",
            Phase::Start => "start",
            Phase::Own if now < self.settings.deadlines.healed => "faults",
            Phase::Own => "recovery",
        }
    }

    fn is_ready(&self) -> bool {
        let mut all = self.settings.roles.nodes.iter().zip(&self.nodes);
        all.all(|(role, past)| past.was_ready || role.at > Time::ZERO || self.has_faults)
            && self.have_commands_run()
            && (self.is_prepared || self.settings.tester.is_none())
    }

    /// Whether the commands without a time have succeeded.
    pub(super) fn have_commands_run(&self) -> bool {
        let mut all = self.settings.roles.nodes.iter().zip(&self.nodes);
        all.all(|(role, past)| role.commands.get(past.commands).is_none_or(|(at, _)| at.is_some()))
    }

    /// Whether the nodes that start by this time are ready now.
    pub(super) fn are_all_ready(&self, by: Time) -> bool {
        let mut all = self.settings.roles.nodes.iter().zip(&self.nodes);
        all.all(|(role, past)| {
            past.is_ready() || past.has_ended() || !past.is_member() || role.at > by
        }) && !self.operator.is_upgrading()
    }

    pub(super) fn on_preparation(&mut self, at: Time) {
        self.is_prepared = true;
        if self.settings.roles.clients.is_empty() {
            self.on_success(at);
        }
    }

    /// Our own lines stand in brackets.
    pub(super) fn is_awaited(&self, fault: u32, line: &str) -> bool {
        !(line.starts_with('(') && line.ends_with(')'))
            && self
                .settings
                .awaited
                .get(&fault)
                .is_some_and(|all| all.iter().any(|pattern| pattern.is_match(line)))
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

    pub(super) fn has_started(&self) -> bool {
        // `first` counts as a served request, but comes before the warm-up.
        !self.start.is_warming_up
            && (self.has_served || self.settings.roles.clients.is_empty() && self.is_open())
    }

    /// Whether a random fault would hit the start.
    pub(super) fn is_too_early(&self, planned: &PlannedFault) -> bool {
        let is_random = self.settings.first_random.is_some_and(|first| planned.id.fault >= first);
        if is_random && planned.name.as_deref() == Some(sim_core::foreign::DURING_START) {
            return self.is_operator_setting_up();
        }
        is_random && !self.has_started()
    }

    /// Whether a command without a time is due. It is not under test, and often cannot continue after an interruption.
    fn is_operator_setting_up(&self) -> bool {
        let mut all = self.settings.roles.nodes.iter().zip(&self.nodes);
        all.any(|(role, past)| {
            past.was_ready && role.commands.get(past.commands).is_some_and(|(at, _)| at.is_none())
        })
    }

    /// Returns whether it is the first one of its fault.
    pub(super) fn on_disk_error(&mut self, node: NodeId) -> bool {
        let before = self.evidence.no_effect.len();
        self.evidence
            .no_effect
            .retain(|(id, _, nodes)| !(self.active.contains(id) && nodes.contains(&node)));
        self.evidence.no_effect.len() < before
    }

    pub(super) fn on_success(&mut self, at: Time) {
        self.has_served = true;
        self.evidence.is_tested |= !self.active.is_empty() && at <= self.settings.deadlines.healed;
    }

    /// A reset ends later than the engine knows, and a hold earlier.
    pub(super) fn on_end_of_connection_fault(&mut self, id: FaultId, at: Time) {
        self.on_end(id, at);
        self.active.retain(|other| *other != id);
        self.evidence
            .coverage
            .on_faults(at.min(self.settings.deadlines.healed), !self.active.is_empty());
        self.crash_points.on_effect(id, at);
    }

    fn on_end(&mut self, id: FaultId, at: Time) {
        if let Some((_, _, end, _)) =
            self.disturbances.iter_mut().rfind(|disturbance| disturbance.0 == id)
        {
            *end = at;
        }
    }

    /// Informs all parts of the run that a fault has occurred, has healed, or has had no effect.
    pub(crate) fn on_fault(&mut self, step: &FaultStep<'_>) {
        capture::on_fault(self.settings.date + step.at.0);

        // A fault ends the shared start.
        if step.phase != FaultPhase::NoEffect {
            self.start.enter(Phase::Own);
            // Put the faults of processes and disks on the tape. The others reach a machine only through its inputs.
            let bypasses_inputs = matches!(
                step.kind.disturbs(),
                Disturbs::Process | Disturbs::Disk | Disturbs::SyncedData
            );
            if bypasses_inputs {
                let disk = (self.settings.disk_rules, self.settings.has_safe_start);
                tape::mark(&(step.id, step.at, step.words, disk));
            }
        }

        // Pass the step on to those that carry out faults or wait for them.
        self.active.retain(|id| *id != step.id);
        if let Some(fault) = self.settings.faults.get(&step.id) {
            self.operator.observe(step, fault);
        }
        if step.phase == FaultPhase::Heals {
            self.on_end(step.id, step.at);
        }
        self.evidence.highlights.extend(self.crash_points.on_fault(step));
        self.connections.on_fault(step, &|node| self.crash_points.awaited(step.id, node));
        if step.phase == FaultPhase::Starts {
            self.on_fault_start(step);
        }

        let at = step.at.min(self.settings.deadlines.healed);
        self.evidence.coverage.on_faults(at, !self.active.is_empty());

        // Mark each node with a damaged disk as disturbed: after this fault, the cluster may need the damaged data for
        // the first time.
        if step.phase != FaultPhase::NoEffect {
            for past in &mut self.nodes {
                past.is_disturbed = past.damage.is_some();
            }
        }
    }

    /// Records a fault that has just occurred.
    fn on_fault_start(&mut self, step: &FaultStep<'_>) {
        let hit_nodes = || step.hit.iter().filter(|node| !node.is_client());
        self.note_fault(step);

        // A fault of the disk has no effect until a call meets it.
        if [FaultKind::FullDisk, FaultKind::IoError].contains(&step.kind) {
            self.evidence.no_effect.push((step.id, step.kind, step.hit.to_vec()));
        }

        // Any fault but one of a clock can explain why a service does not answer.
        if step.kind.disturbs() != Disturbs::Clock {
            let end = if step.kind.lasts() { Time::NEVER } else { step.at };
            self.disturbances.push((step.id, step.kind, end, step.words.to_owned()));
        }

        // A crash takes the machine away from its service and from the shared volumes.
        if step.kind.is_crash() {
            for node in hit_nodes() {
                let past = &mut self.nodes[node.index()];
                if past.is_ready() {
                    past.last_ready = step.at;
                }
                self.apply(*node, Event::MachineLost);
                self.volumes.leave(*node);
            }
        }

        // Record that the run has met a fault. A drifting clock does not count as its first one.
        if step.kind.lasts() {
            self.active.push(step.id);
        }
        self.evidence.is_tested |= self.has_served;
        self.has_faults |= step.kind != FaultKind::ClockDrift;
        if self.has_faults {
            self.first_fault.get_or_insert(step.at);
        }

        // Remember which disks may have lost synced data, because that can excuse an exit.
        if step.kind.disturbs() == Disturbs::SyncedData {
            for node in hit_nodes() {
                self.nodes[node.index()].damage = Some(step.kind);
            }
        }
    }
}

//! `progress`: after all faults have healed, clients that have turns left complete work again.

use super::report::Report;
use super::sessions::{Purpose, SessionOps, Sessions, Status};
use crate::properties::PROGRESS;
use checkers::model::{ClientAct, ClientCheck, ClientsOf, TimedViolation};
use sim_core::{
    ClientEffect, ClientPolicy, ClientSettings, Ending, Evidence, FaultStep, Highlight, NodeId,
    RequestId, Settings, Span, Time, VecSet,
};

/// If a client loses this many sessions without faults, the network is too slow for the expiry.
const SETBACKS: u32 = 4;

#[derive(Default)]
pub(crate) struct Progress {
    pub sessions: Sessions,
    /// The most turns of a client; 0 if there is no limit.
    pub operations: u32,
    workers: Vec<Worker>,
    completed: u64,
    /// The longest time of one turn with its handover to the next client.
    pub turn: Span,
    /// The time that clients get after the cluster has recovered.
    pub deadline: Span,
}

#[derive(Clone, Default)]
struct Worker {
    turns: u32,
    /// What it has done since all faults healed.
    has_tried: bool,
    has_completed: bool,
    setbacks: u32,
}

/// The number of clients that run the load. Guests only have written operations.
pub(crate) fn participants<L>(clients: &ClientSettings<L>, settings: &Settings) -> u32 {
    let guests = clients.written.iter().flatten().filter(|client| client.is_guest()).count();
    settings.clients.saturating_sub(guests as u32)
}

impl Progress {
    pub(crate) fn new<L>(
        clients: &ClientSettings<L>,
        settings: &Settings,
        workers: u32,
        expiry: Span,
        work: Span,
    ) -> Self {
        let Settings { network, costs, nodes, .. } = settings;
        let retries = u64::from(network.loss.0 + network.corrupt.0)
            .div_ceil(u64::from(sim_core::Chance::percent(5).0));
        let call = (network.longest_delay() + costs.sync.to + costs.message * 64) * 4
            + clients.timeout * retries;

        // A watch can try each replica that is down, for a second.
        let turn = work + call * 6 + Span::secs(u64::from(nodes / 2) + retries);
        let attempt = expiry + clients.think.to + turn * u64::from(workers);
        let deadline = attempt * u64::from(SETBACKS) + clients.timeout * u64::from(*nodes);

        let mut sessions = Sessions::default();
        sessions.expiry = expiry;
        sessions.healed = clients.persists_from;
        let operations = clients.operations;
        let workers = vec![Worker::default(); workers as usize];
        Progress { sessions, operations, workers, completed: 0, turn, deadline }
    }

    /// Each attempt may start with a pause of this length.
    pub(crate) fn allow_pauses(&mut self, backoff: Span) {
        self.deadline += backoff * u64::from(SETBACKS);
    }

    pub(crate) fn has_healed(&self) -> bool {
        self.sessions.report.now() >= self.sessions.healed
    }

    pub(crate) fn end_turn(&mut self, client: NodeId) {
        self.workers[client.index()].turns += 1;
    }

    /// The client works or waits for another one.
    pub(crate) fn attempt(&mut self, client: NodeId) {
        self.workers[client.index()].has_tried |= self.has_healed();
    }

    pub(crate) fn complete(&mut self, client: NodeId) {
        self.completed += 1;
        self.workers[client.index()].has_completed |= self.has_healed();
        self.attempt(client);
    }

    /// The network was too slow for this client, for example because an answer came too late to be of use.
    pub(crate) fn setback(&mut self, client: NodeId) {
        self.workers[client.index()].setbacks += u32::from(self.has_healed());
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.workers.len() as u32).map(NodeId::client)
    }

    pub(crate) fn runs(&self, client: NodeId) -> bool {
        !self.sessions.faults.is_paused(client)
    }

    /// Whether the client runs and certainly has a turn left. A lost session can cost one.
    pub(crate) fn owes(&self, client: NodeId) -> bool {
        let losses = self.sessions.clients.get(&client).map_or(0, |own| own.losses);
        self.runs(client)
            && (self.operations == 0
                || self.workers[client.index()].turns + losses < self.operations)
    }

    pub(crate) fn has_tried(&self, client: NodeId) -> bool {
        self.workers[client.index()].has_tried
    }

    pub(crate) fn has_completed(&self, client: NodeId) -> bool {
        self.workers[client.index()].has_completed
    }

    /// What is missing if each client must do this.
    pub(crate) fn each(&self, verb: &str) -> Option<String> {
        let late = self.all().find(|client| self.owes(*client) && !self.has_completed(*client))?;
        Some(format!("{late} did not {verb}"))
    }

    /// What is missing if each client must try this, and one must succeed.
    pub(crate) fn any(&self, verb: &str) -> Option<String> {
        if self.all().any(|client| self.owes(client))
            && !self.all().any(|client| self.has_completed(client))
        {
            return Some(format!("no client could {verb}"));
        }
        let idle = self.all().find(|client| self.owes(*client) && !self.has_tried(*client))?;
        Some(format!("{idle} did not try to {verb}"))
    }

    /// Whether the network is too slow, a fault never heals, or the outside system stays paused.
    fn is_hindered(&self) -> bool {
        self.sessions.clients.values().any(|own| own.late_losses >= SETBACKS)
            || self.workers.iter().any(|worker| worker.setbacks >= SETBACKS)
            || self.sessions.faults.disturb_others()
            || !self.runs(NodeId::client(self.workers.len() as u32))
    }

    pub(crate) fn unfinished(&self, missing: Option<String>) -> Vec<(&'static str, String)> {
        Vec::from_iter(missing.filter(|_| !self.is_hindered()).map(|why| (PROGRESS.name, why)))
    }

    pub(crate) fn not_judged() -> Evidence {
        Evidence::new(0, "conditions in which the clients could be expected to make progress")
    }

    /// If work is missing with an excuse, the promise is not judged.
    pub(crate) fn evidence(&self, is_missing: bool) -> Evidence {
        match is_missing && self.is_hindered() || !self.all().any(|client| self.runs(client)) {
            true => Progress::not_judged(),
            false => Evidence::new(self.completed, "completed units of work"),
        }
    }
}

/// What the clients of etcd or ZooKeeper must achieve.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Goal {
    /// Each one gets an answer. They treat their sessions at random.
    #[default]
    Answers,
    /// One of them pays, because the lock is not fair.
    AnyPays,
    EachPays,
    /// The leader pays, and the others ask for its place. They have no sessions.
    LeaderPays,
}

/// Returns the goal of a load, its expiry and its longest work.
type Reader<S> = fn(&ClientsOf<S>) -> (Goal, Span, Span);

/// Checks `progress` and `sessions-kept` for these clients.
pub(crate) struct Workers<S: SessionOps> {
    read: Reader<S>,
    goal: Goal,
    /// The open requests whose end is the end of a turn.
    last_calls: VecSet<RequestId>,
    progress: Progress,
    /// The longest pause between two attempts.
    backoff: Span,
}

impl<S: SessionOps> Workers<S> {
    pub(crate) fn new(read: Reader<S>) -> Self {
        Workers {
            read,
            goal: Goal::Answers,
            last_calls: VecSet::new(),
            progress: Progress::default(),
            backoff: Span::ZERO,
        }
    }

    fn missing(&self) -> Option<String> {
        match self.goal {
            Goal::Answers => self.progress.each("complete a request"),
            Goal::AnyPays | Goal::LeaderPays => self.progress.any("pay under the lock"),
            Goal::EachPays => self.progress.each("pay under the lock"),
        }
    }

    fn report(&self) -> &Report {
        &self.progress.sessions.report
    }
}

impl<S: SessionOps> ClientCheck<S> for Workers<S> {
    fn configure(&mut self, policy: &ClientPolicy) {
        self.progress.sessions.configure(policy);
        self.backoff = policy.backoff.backoff.map_or(Span::ZERO, |range| range.to);
    }
    fn start(&mut self, clients: &ClientsOf<S>, settings: &Settings) {
        let habits = self.progress.sessions.habits;
        let (goal, expiry, work) = (self.read)(clients);
        let workers =
            participants(clients, settings).saturating_sub(u32::from(goal != Goal::Answers));
        self.goal = goal;
        self.progress = Progress::new(clients, settings, workers, expiry, work);
        self.progress.allow_pauses(self.backoff);
        self.progress.sessions.habits = habits;
        self.progress.sessions.may_finish = clients.operations > 0;
    }

    /// Counts the attempts, the turns and the completed work of a worker.
    fn observe(&mut self, act: &ClientAct<'_, S>) {
        let progress = &mut self.progress;
        let is_worker = act.client.index() < progress.workers.len();
        if !is_worker {
            return;
        }
        let is_random = self.goal == Goal::Answers;

        // Each step of a candidate counts as an attempt. Workers with a lock must also keep their sessions.
        progress.sessions.report.set_time(act.at);
        if self.goal == Goal::LeaderPays {
            progress.attempt(act.client);
        } else if !is_random {
            progress.sessions.observe(act);
        }

        for effect in act.effects {
            match effect {
                // A turn ends with the payment. With a random load, each operation is a turn.
                ClientEffect::Invoke { id, op }
                    if is_random || S::purpose(op) == Purpose::Outside =>
                {
                    self.last_calls.insert(*id);
                }
                ClientEffect::Ask { request, .. } if S::is_watch(&request.op) => {
                    progress.attempt(act.client)
                }

                // End the turn with its last call. The work is complete if this call has succeeded.
                ClientEffect::Return { id, ending } => {
                    let ends_turn = self.last_calls.remove(id);
                    if !ends_turn {
                        continue;
                    }
                    progress.end_turn(act.client);
                    if matches!(ending, Ending::Ok(reply) if S::status(reply) != Status::Outdated) {
                        progress.complete(act.client);
                    }
                }
                _ => {}
            }
        }
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.progress.sessions.fault(step);
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.report().found()
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        match property {
            _ if property == PROGRESS.name => {
                Some(self.progress.evidence(self.missing().is_some()))
            }
            _ => self.report().evidence(property),
        }
    }
    fn highlights(&self) -> Vec<Highlight> {
        self.report().highlights()
    }
    fn unfinished(&self, _: Time) -> Vec<(&'static str, String)> {
        self.progress.unfinished(self.missing())
    }
    fn extra_time(&self) -> Span {
        self.progress.deadline
    }
}

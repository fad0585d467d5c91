//! The checks of the recipes. They see what programs report, what they call and what they are answered, in true time.

mod backlog;
mod barrier;
mod config;
mod duties;
mod group;
mod health;
mod holding;
mod limits;
mod once;
mod promises;
mod rate;
mod registry;
mod rollout;
mod waiting;

pub(super) use holding::Holding;
pub(super) use promises::{PROMISES, applies};

use super::coordinator::{Call, CallResult, Coordinator, Entry, Until, Watch};
use super::load::{Load, Recipe};
use super::note::Note;
use super::service::{Op, Recipes, Reply};
use crate::properties::progress::{Progress, participants};
use crate::properties::report::Report;
use crate::properties::*;
use crate::resources::payments::Paid;
use crate::resources::tasks::Task;
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use common::front::FIRST_RENEWAL;
use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::{
    Answer, ClientCause, ClientEffect, ClientSettings, Ending, Evidence, Fact, FaultStep,
    Highlight, NodeId, Request, RequestId, Settings, Span, Time, VecMap,
};

/// What the checks see of a client.
#[derive(Clone, Copy)]
enum Observation<'a> {
    /// It reports what it does.
    Note(&'a Note),
    /// It sends a message to another worker, or receives one.
    Sent(NodeId, &'a Note),
    Heard(NodeId, &'a Note),
    Claim(&'a Fact),
    Call(&'a Call),
    /// A call that started at this time has a result.
    Result(&'a Call, Time, &'a CallResult),
    /// It opens a watch, or opens it again.
    Watch(&'a Until),
    /// It receives the notification that it waits for.
    Woken(&'a Until),
    /// The outside system has executed this task, for this request.
    Task(u64, RequestId),
    /// Its request to the outside system has ended. True: a payment was made.
    Outside(bool),
    /// A pause starts or ends.
    Paused(bool),
    /// It has crashed, and holds nothing any more.
    Crashed,
}

/// The check of one recipe.
trait Check {
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    );

    /// What `progress` still requires.
    fn missing(&self, _run: &Run) -> Option<String> {
        None
    }

    /// The waits that have not ended: their measures and their starts.
    fn open_waits(&self, _run: &Run) -> Vec<(&'static str, Time)> {
        Vec::new()
    }
}

/// What all checks know about the run.
#[derive(Default)]
struct Run {
    load: Load,
    workers: u32,
    progress: Progress,
    reads: VecMap<NodeId, Vec<Entry>>,
}

impl Run {
    /// The session of a client after its latest step.
    fn session(&self, client: NodeId) -> Option<u64> {
        Some(self.progress.sessions.clients.get(&client)?.session?.0)
    }

    /// The last keys that a client received while it had a session.
    fn last_read(&self, client: NodeId) -> &[Entry] {
        self.reads.get(&client).map_or(&[], Vec::as_slice)
    }
}

/// All checks.
#[derive(Default)]
pub(super) struct Checks {
    run: Run,
    checks: Vec<Box<dyn Check>>,
    open: VecMap<RequestId, (Call, Time)>,
    /// By client: the watch that it waits for, and the number of its first request.
    watches: VecMap<NodeId, (Watch, u32)>,
    report: Report,
    /// The longest pause between two attempts.
    backoff: Span,
}

fn checks_of(recipe: Recipe) -> Vec<Box<dyn Check>> {
    fn new<T: Check + Default + 'static>() -> Box<dyn Check> {
        Box::<T>::default()
    }
    match recipe {
        Recipe::Lock | Recipe::SharedLock | Recipe::ReentrantLock | Recipe::Semaphore => {
            vec![new::<waiting::Waiting>(), new::<limits::Limits>()]
        }
        Recipe::Election | Recipe::Orders => vec![new::<waiting::Waiting>(), new::<once::Once>()],
        Recipe::RateLimit => vec![new::<rate::Rate>()],
        Recipe::Barrier => vec![new::<barrier::Barrier>()],
        Recipe::Queue => vec![new::<once::Once>(), new::<backlog::Backlog>()],
        Recipe::Config => vec![new::<config::Config>(), new::<rollout::Rollout>()],
        Recipe::Registry => vec![new::<registry::Registry>(), new::<health::Health>()],
        Recipe::Group => vec![new::<group::Group>()],
    }
}

impl Checks {
    fn new(clients: &ClientSettings<Load>, settings: &Settings) -> Checks {
        let load = clients.load.clone();
        let workers = participants(clients, settings).saturating_sub(1);
        let work = load.work.to * if load.recipe == Recipe::ReentrantLock { 2 } else { 1 };

        let mut progress = Progress::new(clients, settings, workers, load.expiry, work);
        progress.deadline += match load.recipe {
            Recipe::Queue => progress.turn * backlog::CAPACITY as u64,
            // Drafts can be invalid, and calls can be lost, many times in a row.
            Recipe::Config | Recipe::Registry => {
                (clients.think.to + clients.timeout) * 20 + load.period * 8
            }
            Recipe::RateLimit => load.period * 4,
            // A member may have to deliver all messages of the run.
            Recipe::Group => (clients.persists_from - Time::ZERO) * (2 * u64::from(workers)),
            _ => Span::ZERO,
        };

        let mut all = Checks { checks: checks_of(load.recipe), ..Checks::default() };
        all.run = Run { load, workers, progress, reads: VecMap::new() };
        all.report.complete(false);
        all
    }

    fn show(&mut self, client: NodeId, seen: Observation<'_>) {
        duties::observe(client, seen, &mut self.run);
        self.checks
            .iter_mut()
            .for_each(|check| check.observe(client, seen, &mut self.run, &mut self.report));
    }

    fn send(&mut self, RequestId { client, number }: RequestId, to: NodeId, op: &Op) {
        match op {
            Op::Note(note) if to == NodeId::client(self.run.workers) => {
                self.show(client, Observation::Note(note))
            }
            Op::Note(note) => self.show(client, Observation::Sent(to, note)),
            Op::Watch(Some(watch)) => {
                if self.watches.get(&client).is_none_or(|(open, _)| open != watch) {
                    self.watches.insert(client, (watch.clone(), number));
                }
                self.show(client, Observation::Watch(&watch.until));
            }
            _ => {}
        }
    }

    fn notify(
        &mut self,
        RequestId { client, number }: RequestId,
        result: &CallResult,
        reads: bool,
    ) {
        let is_old = self.watches.get(&client).is_some_and(|(_, first)| number < *first);
        if is_old && reads && *result == CallResult::Changed {
            let why = format!("{client} was woken by a watch that it had closed");
            self.report.judge(TRUE_EVENTS, Some(why));
        }

        if self.watches.get(&client).is_some_and(|(_, first)| number >= *first)
            && let Some((watch, _)) = self.watches.remove(&client)
            && *result == CallResult::Changed
            && self.run.session(client) == Some(watch.session)
        {
            self.show(client, Observation::Woken(&watch.until));
        }
    }

    fn end(&mut self, id: RequestId, ending: &Ending<Reply>) {
        let Some((call, since)) = self.open.remove(&id) else {
            let is_paid = matches!(ending, Ending::Ok(Reply::Paid(Paid::Made(_))));
            return self.show(id.client, Observation::Outside(is_paid));
        };
        let Ending::Ok(Reply::Call(result)) = ending else { return };
        if let (CallResult::Found(_, keys), Some(_)) = (result, self.run.session(id.client)) {
            self.run.reads.insert(id.client, keys.clone());
        }
        self.show(id.client, Observation::Result(&call, since, result));
    }

    fn missing(&self) -> Option<String> {
        duties::missing(&self.run)
            .or_else(|| self.checks.iter().find_map(|check| check.missing(&self.run)))
    }
}

impl<C: Coordinator> ClientCheck<Recipes<C>> for Checks {
    fn configure(&mut self, policy: &sim_core::ClientPolicy) {
        self.run.progress.sessions.configure(policy);
        self.backoff = policy.backoff.backoff.map_or(Span::ZERO, |range| range.to);
    }
    fn start(&mut self, clients: &ClientSettings<Load>, settings: &Settings) {
        let sessions = std::mem::take(&mut self.run.progress.sessions);
        *self = Checks { backoff: self.backoff, ..Checks::new(clients, settings) };
        self.run.progress.allow_pauses(self.backoff);
        self.run.progress.sessions.habits = sessions.habits;
    }
    /// Translates a step of a client into observations, and shows them to the checks of its recipe.
    fn observe(&mut self, act: &ClientAct<'_, Recipes<C>>) {
        self.report.advance(act.at, act.number);
        self.run.progress.sessions.observe(act);

        // The client may have received the notification of a watch, or a message of another worker.
        match (act.cause, act.answered) {
            (ClientCause::Answer(Answer::Done(Reply::Call(result))), Some((_, id)))
                if id.number < FIRST_RENEWAL =>
            {
                let reads_again = act.effects.iter().any(|effect| {
                    matches!(
                        effect,
                        ClientEffect::Invoke { op: Op::Call(Call::List(..) | Call::Get(..)), .. }
                    )
                });
                self.notify(id, result, reads_again)
            }
            (ClientCause::Request(Request { id, op: Op::Note(note), .. }), _) => {
                self.show(act.client, Observation::Heard(id.client, note))
            }
            _ => {}
        }

        // Show what the client does in this step.
        for effect in act.effects {
            match effect {
                ClientEffect::Claim(fact) => self.show(act.client, Observation::Claim(fact)),
                ClientEffect::Ask { to, request } => self.send(request.id, *to, &request.op),
                ClientEffect::Invoke { id, op: Op::Call(call) } => {
                    self.open.insert(*id, (call.clone(), act.at));
                    self.show(act.client, Observation::Call(call));
                }
                ClientEffect::Return { id, ending } => self.end(*id, ending),

                // The outside system has executed a task for the client that sent the request.
                ClientEffect::Reply { id, reply: Reply::Task(Some(_)) } => {
                    if let ClientCause::Request(request) = act.cause
                        && let Op::Task(Task { number: Some(number), .. }) = request.op
                    {
                        self.show(id.client, Observation::Task(number, *id));
                    }
                }
                _ => {}
            }
        }
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.report.set_time(step.at);
        self.run.progress.sessions.fault(step);
        if step.kind.is_crash() && step.phase == FaultPhase::Starts {
            for &client in step.hit.iter().filter(|node| node.is_client()) {
                self.watches.remove(&client);
                self.show(client, Observation::Crashed);
            }
        }
        if step.kind == FaultKind::Pause && step.phase != FaultPhase::NoEffect {
            for client in step.hit {
                self.show(*client, Observation::Paused(!self.run.progress.runs(*client)));
            }
        }
    }
    fn found(&self) -> Vec<TimedViolation> {
        [self.report.found(), self.run.progress.sessions.report.found()].concat()
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        match property {
            _ if property == PROGRESS.name && duties::is_stopped(&self.run) => {
                Some(Progress::not_judged())
            }
            _ if property == PROGRESS.name => {
                Some(self.run.progress.evidence(self.missing().is_some()))
            }
            _ if property == SESSIONS_KEPT.name => {
                self.run.progress.sessions.report.evidence(property)
            }
            _ => self.report.evidence(property),
        }
    }
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        // These recipes rely on no timer of a session.
        let is_timeless = matches!(self.run.load.recipe, Recipe::RateLimit | Recipe::Queue)
            && is_one_of(property, &[WITHIN_LIMIT, FIRST_COME]);
        !(is_timeless && kind == FaultKind::Pause)
            && self.run.progress.sessions.excuses(&self.report, property, kind)
    }
    fn highlights(&self) -> Vec<Highlight> {
        [self.report.highlights(), self.run.progress.sessions.report.highlights()].concat()
    }
    fn unfinished(&self, _: Time) -> Vec<(&'static str, String)> {
        self.run.progress.unfinished(self.missing())
    }
    fn extra_time(&self) -> Span {
        self.run.progress.deadline
    }
    fn counts(&self) -> Vec<(&'static str, u64)> {
        self.report.counts.clone().into_iter().collect()
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        self.report.samples.clone().into_iter().collect()
    }
    fn add_measures(&self, end: Time, outcome: &mut Outcome) {
        for check in &self.checks {
            for (measure, since) in check.open_waits(&self.run) {
                outcome.add_open_wait(measure, end - since);
            }
        }
    }
}

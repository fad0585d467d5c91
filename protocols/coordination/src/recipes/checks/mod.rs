//! The checks of the recipes. They see what programs report, what they call and what they are answered, in true time.

mod barrier;
mod config;
mod group;
mod limits;
mod once;
mod registry;
mod waiting;

use super::coordinator::{Call, CallResult, Coordinator};
use super::note::Note;
use super::service::{Op, Recipes, Reply};
use crate::properties::queue::QueueCheck;
use crate::properties::report::Report;
use crate::properties::{FENCED, MUTUAL_EXCLUSION, always, in_time};
use crate::resources::payments::Paid;
use crate::resources::tasks::Task;
use checkers::model::{ClientAct, ClientCheck, ServicePromise, TimedViolation};
use checkers::safety::Locks;
use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::{
    ClientCause, ClientEffect, CompactSort, Ending, Fact, FaultStep, NodeId, RequestId, Time,
    VecMap,
};

pub(super) const PROMISES: &[ServicePromise] = &[
    MUTUAL_EXCLUSION,
    FENCED,
    in_time(
        "first-come",
        "writers and leaders take turns in the order of the queue, unless one was paused",
    ),
    in_time(
        "no-herd",
        "a release wakes at most one client that needs exclusive access, unless one was paused",
    ),
    always("no-orphans", "no session has two places in the queue of a lock"),
    in_time("within-limit", "clients never use more permits than there are, unless one was paused"),
    always("each-once", "each task, order or item is completed once, and none is lost"),
    in_time(
        "all-together",
        "members start a round when all have arrived, and leave when all have finished or failed",
    ),
    always(
        "whole-config",
        "a client uses the last configuration that it has read, which is complete and valid",
    ),
    always("no-dead-entries", "the registry lists no instance whose session has ended"),
    always(
        "same-messages",
        "all members deliver the same messages and views, in the same order and once each",
    ),
];

/// What the checks see of a client.
#[derive(Clone, Copy)]
enum Observation<'a> {
    Note(&'a Note),
    Claim(&'a Fact),
    Call(&'a Call),
    /// A call that started at this time has a result.
    Result(&'a Call, Time, &'a CallResult),
    /// The outside system has executed this task, for this request.
    Task(u64, RequestId),
    /// Its payment was made.
    Paid,
    /// A pause starts or ends.
    Paused(bool),
}

/// The check of one recipe.
trait Check {
    fn see(&mut self, client: NodeId, seen: Observation<'_>, report: &mut Report);
}

/// All checks.
pub(super) struct Checks {
    locks: Locks,
    others: [Box<dyn Check>; 7],
    open: VecMap<RequestId, (Call, Time)>,
    report: Report,
}

impl Default for Checks {
    fn default() -> Self {
        let others: [Box<dyn Check>; 7] = [
            Box::new(QueueCheck::for_recipes()),
            Box::<limits::Limits>::default(),
            Box::<once::Once>::default(),
            Box::<barrier::Barrier>::default(),
            Box::<config::Config>::default(),
            Box::<registry::Registry>::default(),
            Box::<group::Group>::default(),
        ];
        let report = Report { counts: [("completed", 0)].into(), ..Report::default() };
        Checks { locks: Locks::default(), others, open: VecMap::new(), report }
    }
}

impl Checks {
    fn show(&mut self, client: NodeId, seen: Observation<'_>) {
        self.others.iter_mut().for_each(|check| check.see(client, seen, &mut self.report));
    }
}

impl<C: Coordinator> ClientCheck<Recipes<C>> for Checks {
    fn see(&mut self, act: &ClientAct<'_, Recipes<C>>) {
        (self.report.now, self.report.step) = (act.at, act.number);
        self.locks.see(act);
        for effect in act.effects {
            match effect {
                ClientEffect::Claim(fact) => self.show(act.client, Observation::Claim(fact)),
                ClientEffect::Ask { request, .. } => {
                    if let Op::Note(note) = &request.op {
                        self.show(act.client, Observation::Note(note));
                    }
                }
                ClientEffect::Invoke { id, op: Op::Call(call) } => {
                    self.open.insert(*id, (call.clone(), act.at));
                    self.show(act.client, Observation::Call(call));
                }
                ClientEffect::Return { ending: Ending::Ok(Reply::Paid(Paid::Made(_))), .. } => {
                    self.show(act.client, Observation::Paid)
                }
                ClientEffect::Return { id, ending } => {
                    if let (Some((call, since)), Ending::Ok(Reply::Call(outcome))) =
                        (self.open.remove(id), ending)
                    {
                        self.show(act.client, Observation::Result(&call, since, outcome));
                    }
                }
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
        self.report.now = step.at;
        if step.kind == FaultKind::Pause && step.phase != FaultPhase::Idle {
            let seen = Observation::Paused(step.phase == FaultPhase::Strikes);
            step.hit.iter().for_each(|client| self.show(*client, seen));
        }
    }
    fn found(&self) -> Vec<TimedViolation> {
        let mut found = ClientCheck::<Recipes<C>>::found(&self.locks);
        found.extend(self.report.found());
        found.compact_sort_by_key(|one| one.step);
        found
    }
    fn concerns(&self, property: &str) -> bool {
        self.report.verdicts.contains_key(property)
    }
    fn counts(&self) -> Vec<(&'static str, u64)> {
        self.report.counts.clone().into_iter().collect()
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        self.report.samples.clone().into_iter().collect()
    }
}

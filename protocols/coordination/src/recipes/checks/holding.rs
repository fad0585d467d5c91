//! Shows readers and tasks to the check of `mutual-exclusion` and `fenced`, which sees writers and payments itself.

use crate::locks::checks::LockCheck;
use crate::properties::MUTUAL_EXCLUSION;
use crate::recipes::coordinator::Coordinator;
use crate::recipes::load::{Load, Recipe};
use crate::recipes::note::Note;
use crate::recipes::service::{Op, Recipes, Reply};
use crate::resources::tasks::Task;
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::fault::FaultKind;
use sim_core::{
    ClientCause, ClientEffect, ClientSettings, Evidence, Fact, FaultStep, Highlight, NodeId,
    RequestId, Settings, VecMap,
};
use std::collections::BTreeSet;

pub(crate) struct Holding<C: Coordinator> {
    lock: LockCheck<Recipes<C>>,
    recipe: Option<Recipe>,
    /// By holder: whether it only reads.
    holders: VecMap<NodeId, bool>,
    reads: u64,
    tasks: BTreeSet<RequestId>,
}

impl<C: Coordinator> Default for Holding<C> {
    fn default() -> Self {
        // `progress` judges the turns of recipes.
        let lock = LockCheck::<Recipes<C>>::new(
            |_| None,
            |reply| if let Reply::Paid(paid) = reply { Some(paid) } else { None },
        );
        Holding { lock, recipe: None, holders: VecMap::new(), reads: 0, tasks: BTreeSet::new() }
    }
}

impl<C: Coordinator> Holding<C> {
    /// Follows a reader, which reports its access in notes.
    fn on_note(&mut self, client: NodeId, note: &Note) {
        // The load decides whether access is exclusive, whatever the client calls it.
        let is_shared = self.recipe == Some(Recipe::SharedLock);
        let is_exclusive = matches!(self.recipe, Some(Recipe::Lock | Recipe::ReentrantLock));
        match note {
            Note::Shares(_) if is_shared => self.enter(client, true),
            Note::Releases if is_shared => _ = self.holders.remove(&client),
            Note::Shares(_) if is_exclusive => self.lock.holders.enter(client, 0, None),
            Note::Releases if is_exclusive => self.lock.holders.leave(client),
            _ => {}
        }
    }

    fn enter(&mut self, client: NodeId, reads: bool) {
        self.holders.insert(client, reads);
        self.reads += u64::from(reads);
        for (&other, _) in self.holders.iter().filter(|(_, other)| **other != reads) {
            let [writer, reader] = if reads { [other, client] } else { [client, other] };
            let why = format!("{writer} held the lock to write while {reader} held it to read");
            self.lock.holders.overlap([writer, reader], why);
        }
    }
}

impl<C: Coordinator> ClientCheck<Recipes<C>> for Holding<C> {
    fn configure(&mut self, policy: &sim_core::ClientPolicy) {
        self.lock.configure(policy);
    }
    fn start(&mut self, clients: &ClientSettings<Load>, _: &Settings) {
        self.recipe = Some(clients.load.recipe);
    }
    /// Follows the writers and readers of the lock, and the tasks that they execute.
    fn observe(&mut self, act: &ClientAct<'_, Recipes<C>>) {
        self.lock.observe(act);
        for effect in act.effects {
            match effect {
                ClientEffect::Claim(Fact::Enters { .. }) => self.enter(act.client, false),
                ClientEffect::Claim(Fact::Leaves { .. }) => _ = self.holders.remove(&act.client),
                ClientEffect::Ask { request, .. } => {
                    if let Op::Note(note) = &request.op {
                        self.on_note(act.client, note);
                    }
                }

                // A task is a write with a fencing token. A repeated answer is no new write.
                ClientEffect::Reply { id, reply: Reply::Task(next) } => {
                    let ClientCause::Request(request) = act.cause else { continue };
                    let Op::Task(Task { number: Some(_), token: Some(token) }) = request.op else {
                        continue;
                    };
                    let is_new = self.tasks.insert(*id);
                    if is_new {
                        self.lock.holders.write(id.client, token, next.is_some());
                    }
                }
                _ => {}
            }
        }
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.lock.fault(step);
        self.holders.retain(|holder, _| !self.lock.holders.outages().is_down(*holder));
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.lock.holders.found()
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        let mut evidence = self.lock.holders.evidence(property)?;
        evidence.count += if property == MUTUAL_EXCLUSION.name { self.reads } else { 0 };
        Some(evidence)
    }
    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        self.lock.excuses(property, kind)
    }
    fn highlights(&self) -> Vec<Highlight> {
        self.lock.highlights()
    }
}

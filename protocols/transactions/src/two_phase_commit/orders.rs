//! Transactions that run the steps of a user's saga, so that both protocols can be compared on the same work.
//!
//! The coordinator hands out the steps in their order, as an orchestrator does, but a step takes no effect before the
//! commit. So a refused order needs no compensation, and each participant holds its locks until the end.

use super::Ctx;
use super::config::Config;
use super::coordinator::{Coordinator, Phase, Site, Stage as SiteStage};
use super::message::Tx;
use super::participant::{Participant, Stage};
use crate::saga::design::{Compensation, Outline, OwnStep};
use checkers::model::bank::{Step, Task};
use sim_core::{Chance, NodeId, Span, narrate};

/// Refuses a key that only a saga needs, because a run without its effect would seem to have tested it.
pub(super) fn complaint(step: &OwnStep) -> Option<String> {
    let keys = [
        ("idempotent", !step.idempotent),
        ("compensation", step.compensation.is_weak()),
        ("retries", step.retries.is_some()),
        ("accepts-late", step.accepts_late),
        ("outbox", !step.outbox),
    ];
    let (key, _) = keys.iter().find(|(_, is_set)| *is_set)?;
    Some(format!(
        "a step of two-phase commit takes effect only at the commit, so `{key}` has no meaning; remove it from \"{}\"",
        step.name
    ))
}

impl Config {
    /// The steps as the clients send them, each with the probability of its refusal.
    pub(super) fn tasks(&self) -> Vec<(Task, Chance)> {
        let mut tasks = Vec::new();
        for (own, step) in self.steps.iter().zip(Outline::of(&self.steps).steps) {
            let task = Task {
                step: tasks.len() as u8 + 1,
                service: step.service as u8 + 1,
                only_reads: own.compensation == Compensation::NotNeeded,
                ..Task::default()
            };
            tasks.push((task, own.refusal));
        }
        tasks
    }

    /// Each service with its participant, in a cluster of this many nodes.
    pub(super) fn hosts(&self, nodes: u32) -> Vec<(String, NodeId)> {
        let services = (0..).zip(Outline::of(&self.steps).services);
        services.map(|(index, name)| (name, NodeId(1 + index % (nodes.max(2) - 1)))).collect()
    }

    /// How long a participant waits for PREPARE. In an order, each of the other steps may take its time first.
    pub(super) fn patience(&self) -> Span {
        self.idle + self.give_up * self.steps.len() as u64
    }

    /// The step with which the group of this one starts. The steps of a group run side by side.
    fn first_of_group(&self, step: usize) -> usize {
        (1..=step).rev().find(|step| !self.steps[step - 1].parallel).unwrap_or(1)
    }
}

impl Coordinator {
    /// Adds the next steps of an order to the work of their participants. Returns whether there were any.
    pub(super) fn hand_out(&mut self, tx: Tx, ctx: &mut Ctx) -> bool {
        let config = &self.options.config;
        let Some(open) = self.open.get_mut(&tx).filter(|open| open.phase == Phase::Working) else {
            return false;
        };
        let Some(steps) = open.request.as_ref().and_then(|request| request.op.order()) else {
            return false;
        };

        let done: usize = open.sites.values().map(|site| site.steps.len()).sum();
        let group =
            (done + 1..=steps.len()).take_while(|step| config.first_of_group(*step) == done + 1);
        for step in group.map(|step| steps[step - 1]) {
            let node = NodeId(1 + step.item().site(ctx.nodes() - 1));
            let site = open.sites.entry(node).or_insert_with(Site::uninformed);
            site.steps.push(step);
            site.stage = SiteStage::Asked;
        }

        // Like a step of a saga, each group has its own time limit.
        open.due = ctx.now() + config.retry;
        open.give_up = ctx.now() + config.give_up;
        done < steps.len()
    }
}

impl Participant {
    /// Starts the steps that the participant has not done yet. Returns whether they take time.
    pub(super) fn begin_tasks(&mut self, tx: Tx, ctx: &mut Ctx) -> bool {
        let config = &self.options.config;
        let Some(branch) = self.branches.get_mut(&tx) else { return false };

        // After a restart, these can be the steps of several groups.
        let mut takes = Span::ZERO;
        let mut group = (0, Span::ZERO);
        for step in &branch.steps[branch.done..] {
            let Step::Task(Task { step, .. }) = *step else { continue };
            let own = &config.steps[usize::from(step) - 1];
            narrate!(ctx, Routine, "starts to work on \"{}\"", own.name);

            let first = config.first_of_group(step.into());
            if group.0 != first {
                group = (first, takes);
            }
            takes = takes.max(group.1 + own.duration.draw(ctx.rng()));
        }

        if takes > Span::ZERO {
            branch.stage = Stage::Working;
            branch.due = ctx.now() + takes;
        }
        takes > Span::ZERO
    }
}

//! Steps that run side by side. They form a *group*, and the saga stays in the stage of the group's first step until
//! each of them has an answer. A saga is still undone one step after another, from the last step of the group.

use super::bugs::Bug;
use super::orchestrator::{Progress, Stage};
use super::record::{Cause, Entry};
use super::steps::{Sagas, Why};
use super::{Bugs, Design};
use serde::Serialize;

/// A set of steps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct StepSet(u32);

impl StepSet {
    pub fn contains(self, step: u32) -> bool {
        self.0 >> step & 1 == 1
    }

    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    pub fn iter(self) -> impl Iterator<Item = u32> {
        (1..u32::BITS).filter(move |step| self.contains(*step))
    }

    fn insert(&mut self, step: u32) {
        self.0 |= 1 << step;
    }

    fn remove(&mut self, step: u32) {
        self.0 &= !(1 << step);
    }
}

impl<S: Sagas> Progress<S> {
    /// Notes the steps of the group that the saga has just reached, if it has several.
    pub(super) fn enter_group(&mut self, design: &Design) {
        if let Stage::Doing(step) = self.stage
            && self.running.is_empty()
            && design.step(step + 1).is_some_and(|next| next.parallel)
        {
            design.group(step).for_each(|step| self.running.insert(step));
        }
    }

    /// Updates a saga that is in a group with a log entry. With `waits`, a refusal lets the other steps end first.
    pub(super) fn take_in_group(
        &mut self,
        entry: &Entry<S>,
        design: &Design,
        waits: bool,
        bugs: Bugs,
    ) {
        let Stage::Doing(first) = self.stage else { return };
        let last = *design.group(first).end();
        self.entries += 1;

        let mut gives_up = false;
        match *entry {
            Entry::Done { step } => self.running.remove(step),
            Entry::Failed(cause) => {
                self.running.remove(cause.step);
                self.left_out.insert(cause.step);
                self.cause.get_or_insert(cause);
                gives_up = !waits || bugs.on(Bug::RunningStepForgotten);
            }
            Entry::Aborting { step } => {
                self.cause.get_or_insert(Cause { step, why: Why::Late });
                gives_up = true;
            }
            _ => {}
        }

        // A step without an answer may still be done, so it needs its compensation too.
        if gives_up && bugs.on(Bug::RunningStepForgotten) {
            self.left_out.0 |= self.running.0;
        }
        if gives_up || self.running.is_empty() {
            self.stage =
                if self.cause.is_some() { Stage::Undoing(last) } else { Stage::Doing(last + 1) };
        }
    }
}

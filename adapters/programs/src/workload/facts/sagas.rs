//! The steps of sagas, and their compensations.

use super::progress::Standing;
use super::{Facts, Numbers};
use crate::json::quoted;
use sim_core::{NodeId, Property, Time};

pub(crate) const SAGA_ATOMICITY: Property = Property::safety(
    "saga-atomicity",
    "a saga that completes has all its steps, and none is undone",
);
pub(crate) const STEPS_ONCE: Property =
    Property::safety("steps-once", "each step and each compensation takes effect at most once");
pub(crate) const UNDO_WHAT_WAS_DONE: Property = Property::safety(
    "undo-what-was-done",
    "only completed steps are undone, and they are not done again",
);
pub(crate) const REVERSE_ORDER: Property =
    Property::safety("reverse-order", "steps are undone in reverse order");
pub(crate) const SAGAS_END: Property = Property::liveness(
    "sagas-end",
    "every saga that starts also ends, and each step of a failed one is undone",
);

#[derive(Default)]
pub(crate) struct Sagas {
    numbers: Numbers,
    all: Vec<Saga>,
    pub steps: u64,
    pub compensations: u64,
    /// The node of each compensation whose step has no line.
    unfounded: Vec<NodeId>,
    /// Each step that any saga has done.
    pub step_names: Vec<String>,
}

struct Saga {
    name: String,
    /// The node that named it first.
    starter: NodeId,
    begun: Time,
    /// In their order.
    steps: Vec<Step>,
    /// Whether it has completed or failed.
    commits: Option<bool>,
}

struct Step {
    /// As in a sentence.
    name: String,
    node: NodeId,
    /// None if only its compensation has a line.
    done: Option<Time>,
    /// Whether the compensation of others had begun before it. Its own can then only come late.
    is_late: bool,
    is_undone: bool,
}

impl Sagas {
    pub(crate) fn begins(&mut self, node: NodeId, name: &str, now: Time) -> usize {
        let number = self.numbers.of(name) as usize;
        if number > self.all.len() {
            let name = quoted(name);
            self.all.push(Saga {
                name,
                starter: node,
                begun: now,
                steps: Vec::new(),
                commits: None,
            });
        }
        number - 1
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.numbers.names()
    }

    pub(super) fn fewest_steps(&self) -> usize {
        let completed = self.all.iter().filter(|saga| saga.commits == Some(true));
        completed.map(|saga| saga.steps.len()).min().unwrap_or(0)
    }
}

/// Without `{step}`, each node has one step.
fn step_name(node: NodeId, step: Option<&str>) -> String {
    step.map_or_else(|| format!("the step of {node}"), |step| format!("the step {}", quoted(step)))
}

impl Facts {
    pub(crate) fn does(&mut self, node: NodeId, saga: &str, step: Option<&str>) {
        self.transactions.takes_part(node, saga);
        self.sagas.steps += 1;
        let index = self.sagas.begins(node, saga, self.incarnations.now);
        let saga = &mut self.sagas.all[index];
        let name = step_name(node, step);
        if !self.sagas.step_names.contains(&name) {
            self.sagas.step_names.push(name.clone());
        }

        let (property, how) = match saga.steps.iter().find(|step| step.name == name) {
            Some(step) if step.is_undone => (UNDO_WHAT_WAS_DONE, "after its compensation"),
            Some(_) => (STEPS_ONCE, "twice"),
            None => {
                let done = Some(self.incarnations.now);
                let is_late = saga.steps.iter().any(|step| step.is_undone);
                return saga.steps.push(Step { name, node, done, is_late, is_undone: false });
            }
        };
        let why = format!("in saga {}, {name} was done {how}", saga.name);
        self.report(Some(property.violation(why)));
    }

    /// Records the compensation of a step. Each step that was done is undone at most once, in reverse order.
    pub(crate) fn undoes(&mut self, node: NodeId, saga: &str, step: Option<&str>) {
        let Facts { sagas, incarnations, .. } = self;
        sagas.compensations += 1;
        let index = sagas.begins(node, saga, incarnations.now);
        let saga = &mut sagas.all[index];
        let name = step_name(node, step);

        let mut mistake = None;
        if let Some(own) = saga.steps.iter().position(|step| step.name == name) {
            // The step is known. No earlier one may be undone before it, and it must not be undone twice.
            let has_undone_earlier = |step: &&Step| step.is_undone && step.done.is_some();
            let earlier = saga.steps[..own].iter().find(has_undone_earlier);
            if saga.steps[own].is_undone {
                mistake = Some((STEPS_ONCE, "twice".into()));
            } else if let Some(earlier) = earlier
                && !saga.steps[own].is_late
            {
                mistake = Some((REVERSE_ORDER, format!("only after {}", earlier.name)));
            }
            saga.steps[own].is_undone = true;
        } else {
            // No line has shown the step. Each stop of the node excuses one such line.
            saga.steps.push(Step {
                name: name.clone(),
                node,
                done: None,
                is_late: false,
                is_undone: true,
            });
            sagas.unfounded.push(node);
            let missing_lines = sagas.unfounded.iter().filter(|other| **other == node).count();
            if missing_lines > incarnations.stops(node) {
                mistake = Some((UNDO_WHAT_WAS_DONE, "although it was not done".into()));
            }
        }

        let event = format!("in saga {}, {name} was undone", saga.name);
        self.report(mistake.map(|(property, how)| property.violation(format!("{event} {how}"))));
        self.check_atomicity(index);
    }

    /// Describes a compensation of this saga whose step no line has ever shown, neither here nor without faults.
    pub(crate) fn unknown_step(&self, saga: &str) -> Option<String> {
        let mut known = self.terms.baseline.step_names.clone();
        known.extend(
            self.sagas
                .step_names
                .iter()
                .filter(|name| !self.terms.baseline.step_names.contains(name))
                .cloned(),
        );

        let saga = &self.sagas.all[self.sagas.numbers.index(saga)?];
        let step =
            saga.steps.iter().find(|step| !known.is_empty() && !known.contains(&step.name))?;
        Some(format!(
            "`undoes` shows {}, and `does` only {}",
            step.name,
            sim_core::words::join(&known)
        ))
    }

    pub(crate) fn ends_saga(&mut self, node: NodeId, saga: &str, commits: bool) {
        let index = self.sagas.begins(node, saga, self.incarnations.now);
        self.sagas.all[index].commits = Some(commits);
        self.check_atomicity(index);
    }

    fn check_atomicity(&mut self, index: usize) {
        let saga = &self.sagas.all[index];
        if saga.commits == Some(true)
            && let Some(step) = saga.steps.iter().find(|step| step.is_undone)
        {
            let why = format!("saga {} completed, but {} was undone", saga.name, step.name);
            self.report(Some(SAGA_ATOMICITY.violation(why)));
        }
    }

    /// For the sagas from the time of the faults.
    pub(super) fn sagas_end(&self) -> Option<Standing> {
        self.sagas.all.first()?;
        Some(self.judge_sagas().0)
    }

    /// The name of the saga that violates `sagas-end`.
    pub(super) fn unended_saga(&self) -> Option<&str> {
        Some(self.sagas.numbers.name(self.judge_sagas().1?))
    }

    /// Returns their standing, and the number of the first one that is late.
    fn judge_sagas(&self) -> (Standing, Option<u64>) {
        let mut standing = Standing::Met;
        let mut silent = Vec::new();
        let all = (1..).zip(&self.sagas.all);
        for (number, saga) in all.take_while(|(_, saga)| saga.begun <= self.terms.healed) {
            let own = match saga.commits {
                Some(true) => continue,
                Some(false) => self.compensation_of(saga, &mut silent),
                None => self.end_of(saga),
            };
            match own {
                Standing::Late(_) => return (own, Some(number)),
                Standing::Untested(_) if standing == Standing::Met => standing = own,
                Standing::Unclear(_) => standing = own,
                _ => {}
            }
        }
        (standing, None)
    }

    /// `silent` has the node of each missing line so far.
    fn compensation_of(&self, saga: &Saga, silent: &mut Vec<NodeId>) -> Standing {
        let mut standing = Standing::Met;
        for Step { name, node, done, .. } in saga.steps.iter().filter(|step| !step.is_undone) {
            silent.push(*node);
            let lines = silent.iter().filter(|other| *other == node).count();
            let may_know = self.incarnations.stops_after_input(*node, done.unwrap_or_default()) > 0;
            if !may_know || lines > self.incarnations.stops(*node) {
                return Standing::Late(format!(
                    "saga {} failed, but {name} was not undone",
                    saga.name
                ));
            }
            standing = Standing::Untested(
                "a node may have stopped just before it could log its step or outcome",
            );
        }
        standing
    }

    /// For a saga without an outcome.
    fn end_of(&self, saga: &Saga) -> Standing {
        let mut enders = self.deciders.iter().chain([&saga.starter]);
        let stopped = enders.find(|node| self.incarnations.stops_since(**node, saga.begun) > 0);
        let in_effect = saga.steps.iter().filter(|step| !step.is_undone).count();
        let is_half_done = (1..self.terms.baseline.steps).contains(&in_effect);

        match stopped {
            Some(node) if saga.steps.is_empty() => Standing::Unclear(format!(
                "saga {} has no outcome, and {node} has restarted. After a restart, print each stored outcome again",
                saga.name
            )),
            Some(_) if !is_half_done => Standing::Untested(
                "a node may have stopped just before it could log its step or outcome",
            ),
            _ => Standing::Late(format!(
                "saga {} began at {}, but did not end",
                saga.name, saga.starter
            )),
        }
    }
}

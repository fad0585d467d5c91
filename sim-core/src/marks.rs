//! How the code of a node speaks to the search: with rules, named points and rare choices.
//!
//! These are free functions, so that code without a [`Context`](crate::Context) can call them, such as a tokio
//! service or a library. A step leaves its marks in a variable of its thread, and the world collects them afterwards.
//! Outside a step of a node, only a false [`always`] has an effect.

use crate::environment::Environment;
use crate::moments::MomentKind;
use crate::outcome::RuleKind;
use crate::process::NodeId;
use crate::random::Rng;
use crate::sorted::VecMap;
use crate::time::{Chance, Time};
use crate::trace::{Action, ActionKind};
use std::cell::{Cell, RefCell};
use std::panic::Location;

/// States a rule that must be true each time. If it is false, the node panics, and the run fails with a property of
/// this name.
#[track_caller]
pub fn always(is_true: bool, name: &'static str) {
    add(Mark::Rule { name, kind: RuleKind::Always, is_true, place: Location::caller() });

    // The panic also reaches `explore` and scripted tests, which collect no marks.
    assert!(is_true, "the rule `{name}` is false");
}

/// States a condition that must be true in at least one run, or else the verdict is NOT JUDGED. Where it is true, it is
/// also a [`point`].
#[track_caller]
pub fn sometimes(is_true: bool, name: &'static str) {
    add(Mark::Rule { name, kind: RuleKind::Sometimes, is_true, place: Location::caller() });
    if is_true {
        point(name);
    }
}

/// Names this step as a moment at which the swarm aims faults. A written fault waits for it with `on = "point NAME"`.
pub fn point(name: &'static str) {
    add(Mark::Point(name));
}

/// Whether to take a path that is correct but unusual, such as a batch of one. This is false unless the fault
/// `rare-choice` is active, which the swarm injects in some seeds.
#[inline]
pub fn rarely(name: &'static str) -> bool {
    STATE.get() == State::InUse && STEP.with_borrow_mut(|step| step.choose(name))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// No node is in a step.
    Closed,
    /// [`STEP`] is empty, so a step without marks need not look at it.
    Open,
    InUse,
}

thread_local! {
    static STATE: Cell<State> = const { Cell::new(State::Closed) };
    static STEP: RefCell<Step> = RefCell::default();
}

fn add(mark: Mark) {
    if STATE.get() != State::Closed {
        STATE.set(State::InUse);
        STEP.with_borrow_mut(|step| step.marks.push(mark));
    }
}

enum Mark {
    Rule { name: &'static str, kind: RuleKind, is_true: bool, place: &'static Location<'static> },
    Point(&'static str),
    Choice { name: &'static str, is_taken: bool },
}

/// What the current step has marked, and the choices that it may take.
#[derive(Default)]
struct Step {
    marks: Vec<Mark>,
    node: Option<NodeId>,
    choices: Vec<ActiveChoice>,
}

impl Step {
    #[inline(never)]
    fn choose(&mut self, name: &'static str) -> bool {
        let mut is_taken = false;
        for choice in &mut self.choices {
            let applies = self.node.is_some_and(|node| choice.nodes.contains(&node))
                && choice.name.as_ref().is_none_or(|own| own == name);
            if applies && choice.rng.chance(choice.rate) {
                choice.was_taken = true;
                is_taken = true;
            }
        }
        self.marks.push(Mark::Choice { name, is_taken });
        is_taken
    }
}

/// A fault `rare-choice` that has not healed yet.
#[derive(Clone, Debug)]
pub(crate) struct ActiveChoice {
    /// The number of the fault among the active ones.
    pub number: u64,
    pub nodes: Vec<NodeId>,
    pub name: Option<String>,
    pub rate: Chance,
    /// It has its own random numbers, so that those of the nodes stay the same without it.
    pub rng: Rng,
    pub was_taken: bool,
}

/// What a run knows about a rule of its nodes.
#[derive(Clone, Copy, Debug)]
#[doc(hidden)]
pub struct RuleState {
    pub kind: RuleKind,
    pub place: &'static Location<'static>,
    pub was_true: bool,
    /// The node at which an `always` was false, with the time and the number of that step.
    pub violation: Option<(NodeId, Time, u64)>,
}

/// The marks of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Marks {
    rules: VecMap<&'static str, RuleState>,
    pub choices: Vec<ActiveChoice>,
}

impl Marks {
    /// Whether the fault with this number is a rare choice that no node has taken.
    pub(crate) fn has_no_effect(&self, number: u64) -> bool {
        self.choices.iter().any(|choice| choice.number == number && !choice.was_taken)
    }
}

/// Ends a step of a node. Returns whether the world must collect its marks.
#[inline(always)]
pub(crate) fn close() -> bool {
    STATE.replace(State::Closed) == State::InUse
}

impl Environment {
    /// The rules that the nodes have evaluated, by name.
    #[doc(hidden)]
    pub fn rules(&self) -> Vec<(&'static str, RuleState)> {
        self.marks.rules.iter().map(|(name, state)| (*name, *state)).collect()
    }

    /// Begins a step of a node, in which marks count.
    #[inline(always)]
    pub(crate) fn open_marks(&mut self, node: NodeId) {
        if self.marks.choices.is_empty() && self.learner.is_none() {
            return STATE.set(State::Open);
        }
        self.lend_choices(node);
    }

    #[inline(never)]
    fn lend_choices(&mut self, node: NodeId) {
        STATE.set(State::InUse);
        STEP.with_borrow_mut(|step| {
            step.node = Some(node);
            step.choices = std::mem::take(&mut self.marks.choices);
        });
    }

    /// Takes the marks of the step that has just ended. `actions` are those of its caption, if a trace records them.
    #[inline(never)]
    pub(crate) fn collect_marks(&mut self, node: NodeId, actions: &mut Option<Vec<Action>>) {
        STEP.with_borrow_mut(|step| {
            self.marks.choices.append(&mut step.choices);
            for mark in step.marks.drain(..) {
                self.take_mark(mark, node, actions);
            }
        });
    }

    fn take_mark(&mut self, mark: Mark, node: NodeId, actions: &mut Option<Vec<Action>>) {
        match mark {
            Mark::Rule { name, kind, is_true, place } => {
                let new = RuleState { kind, place, was_true: false, violation: None };
                let rule = self.marks.rules.entry(name).or_insert(new);
                rule.was_true |= is_true;
                if !is_true && kind == RuleKind::Always && rule.violation.is_none() {
                    *rule = RuleState { violation: Some((node, self.now, self.steps + 1)), ..new };
                }
            }

            Mark::Point(name) => {
                self.faults.pass_point(name);
                if let Some(learner) = &mut self.learner {
                    learner.see(MomentKind::Point, "point ", name, self.now);
                }
            }

            Mark::Choice { name, is_taken } => {
                if let Some(learner) = &mut self.learner {
                    learner.rare_choices.insert(name);
                }
                if is_taken && let Some(actions) = actions {
                    let words = format_args!("takes the rare choice `{name}`");
                    actions.insert(0, Action::new(ActionKind::Choice, words));
                }
            }
        }
    }
}

//! The steps that a scenario lists, with the weaknesses of their design.

use super::Config;
use super::steps::{Kind, Step, Steps, point_of_no_return};
use harness::{Extension, KeyGroup, Keys};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, Span, SpanRange};
use std::hash::{Hash, Hasher};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, PoisonError};

const MAX_STEPS: usize = 20;
const LONGEST_NAME: usize = 60;
const LONGEST_STEP: Span = Span::secs(600);

pub(crate) const EXTENSION: Extension<Config> =
    Extension { keys: &[KeyGroup::of::<Listed>()], ..Extension::NONE };

/// The steps that a scenario lists.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Listed {
    /// The steps of your saga, in order. Each is a table such as
    /// `{ name = "book hotel", service = "hotels", refusal = "10%" }`.
    pub(crate) steps: Vec<OwnStep>,
    /// What the orchestrator does if a step is refused while a `parallel` one still runs. If true, it waits for that
    /// step before it undoes the saga. If false, it sends the compensation at once, which can overtake its step.
    pub(crate) waits_for_steps: bool,
}

common::with_defaults! {
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct OwnStep {
    /// The name of the step in reports. Required.
    pub name: String = String::new(),
    /// The service that runs the step. Default: a separate service for this step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<String> = None,
    /// How long the service works before the step takes effect.
    pub duration: SpanRange = SpanRange::millis(10, 10),
    /// The probability that the service refuses the step, which undoes the saga. Default: `"0%"`.
    #[serde(skip_serializing_if = "is_default")]
    pub refusal: Chance = Chance::NEVER,
    /// If true, the step runs side by side with the step before it. Default: `false`.
    #[serde(skip_serializing_if = "is_default")]
    pub parallel: bool = false,
    /// The kind of step. `compensatable`: it can be undone. `pivot`: after it, the saga must complete. `retriable`:
    /// it is repeated until it succeeds. Default: retriable after the pivot, and otherwise compensatable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<StepKind> = None,
    /// If false, a retried or duplicated request runs the step again. Default: `true`.
    #[serde(skip_serializing_if = "bool::clone")]
    pub idempotent: bool = true,
    /// How the action that undoes the step behaves: `idempotent`, `not-idempotent`, `missing`, or `not-needed` for a
    /// step that only reads. Default: `"idempotent"`.
    #[serde(skip_serializing_if = "is_default")]
    pub compensation: Compensation = Compensation::Idempotent,
    /// Maximum number of retries of the step, or of its compensation. Default: no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retries: Option<u32> = None,
    /// If true, the service runs the step even if its request arrives after its compensation. Default: `false`.
    #[serde(skip_serializing_if = "is_default")]
    pub accepts_late: bool = false,
    /// If false, the service has no transactional outbox and sends its event from memory, so a crash can lose it.
    /// Default: `true`.
    #[serde(skip_serializing_if = "bool::clone")]
    pub outbox: bool = true,
}
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StepKind {
    Compensatable,
    Pivot,
    Retriable,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Compensation {
    #[default]
    Idempotent,
    NotIdempotent,
    Missing,
    NotNeeded,
}

impl Compensation {
    pub(crate) fn is_weak(self) -> bool {
        matches!(self, Compensation::NotIdempotent | Compensation::Missing)
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Default for Listed {
    fn default() -> Listed {
        let step = |name: &str| OwnStep {
            name: name.into(),
            refusal: Chance::percent(10),
            ..OwnStep::default()
        };
        Listed {
            steps: ["book hotel", "book car", "book flight"].map(step).into(),
            waits_for_steps: true,
        }
    }
}

impl Keys<Config> for Listed {
    fn of(config: &Config) -> Self {
        config.listed.clone()
    }
    fn set(self, config: &mut Config) {
        config.listed = self;
    }
    /// Returns the first mistake in the list of steps and how to correct it, if there is one.
    fn complaint(&self) -> Option<String> {
        if !(1..=MAX_STEPS).contains(&self.steps.len()) {
            return Some(format!(
                "`steps` has {} entries; list 1 to {MAX_STEPS}",
                self.steps.len()
            ));
        }

        let plan = Outline::of(&self.steps);
        let mut previous = Kind::Compensatable;
        for (index, (step, Step { kind, .. })) in self.steps.iter().zip(&plan.steps).enumerate() {
            let number = index as u32 + 1;
            let is_name_taken = plan.named(&step.name) != Some(number);
            let mistake = step_mistake(step, is_name_taken, *kind, previous);
            if let Some(mistake) = mistake.or_else(|| plan.parallel_mistake(number)) {
                return Some(format!("in `steps`, step {number} ({:?}) {mistake}", step.name));
            }
            previous = *kind;
        }
        None
    }
}

/// Returns the first mistake in one step. The kinds must be in order: compensatable, the pivot, retriable.
fn step_mistake(step: &OwnStep, is_name_taken: bool, kind: Kind, previous: Kind) -> Option<String> {
    let has_valid_names = is_name(&step.name) && step.service.as_deref().is_none_or(is_name);
    common::first_complaint(&[
        (
            !has_valid_names,
            "has no valid `name` or `service`; write 1 to 60 characters, without `@`",
        ),
        (is_name_taken, "has the name of an earlier step; rename one of them"),
        (
            kind == Kind::Pivot && previous > Kind::Compensatable,
            "is a second pivot, or follows a retriable step; make only the first step that cannot \
             be undone the pivot",
        ),
        (
            kind < previous,
            "follows a step that cannot be undone; move it up, or write kind = \"retriable\"",
        ),
        (
            kind == Kind::Retriable && step.refusal > Chance::NEVER,
            "is retriable, so it cannot be refused; remove `refusal`, or move it before the pivot",
        ),
        (step.duration.to > LONGEST_STEP, "takes too long; write a `duration` of at most 10m"),
    ])
}

/// Whether a text can name a step or a service.
fn is_name(name: &str) -> bool {
    (1..=LONGEST_NAME).contains(&name.trim().chars().count())
        && !name.contains(|c: char| c.is_control() || c == '@')
}

/// The listed steps, with what follows from them.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Outline {
    pub listed: Vec<OwnStep>,
    pub steps: Steps,
    pub services: Vec<String>,
}

impl Outline {
    pub(crate) fn of(listed: &[OwnStep]) -> Outline {
        let mut steps = Steps::new();
        let mut services = Vec::new();
        for step in listed {
            let name = step.service.as_ref().unwrap_or(&step.name);
            services.extend((!services.contains(name)).then(|| name.clone()));

            let kind = match step.kind {
                None if steps.last().is_some_and(|last| last.kind >= Kind::Pivot) => {
                    Kind::Retriable
                }
                None | Some(StepKind::Compensatable) => Kind::Compensatable,
                Some(StepKind::Pivot) => Kind::Pivot,
                Some(StepKind::Retriable) => Kind::Retriable,
            };

            steps.push(Step {
                service: services.iter().take_while(|service| *service != name).count() as u32,
                kind,
            });
        }
        Outline { listed: listed.to_vec(), steps, services }
    }

    /// The steps that run side by side with this one, including itself. They are counted from 1.
    pub(crate) fn group(&self, step: u32) -> RangeInclusive<u32> {
        let is_parallel =
            |step: u32| self.listed.get(step as usize - 1).is_some_and(|own| own.parallel);
        let (mut first, mut last) = (step, step);
        while first > 1 && is_parallel(first) {
            first -= 1;
        }
        while is_parallel(last + 1) {
            last += 1;
        }
        first..=last
    }

    /// Why a step cannot run beside the one before it. The point of no return must be a single step.
    fn parallel_mistake(&self, step: u32) -> Option<String> {
        if !self.listed[step as usize - 1].parallel {
            return None;
        }
        if step == 1 {
            return Some(
                "has no step before it; write `parallel = true` at the second of two steps".into(),
            );
        }
        let can_be_undone = self.steps[step as usize - 1].kind == Kind::Compensatable;
        let follows_pivot = step - 1 > point_of_no_return(&self.steps);
        (!can_be_undone && !follows_pivot).then(|| {
            "or the step before it is the point of no return, which must run alone; remove `parallel`".into()
        })
    }

    /// What a request costs and risks, whichever protocol runs the steps.
    pub(crate) fn work(&self) -> String {
        let describe = |(own, step): (&OwnStep, &Step)| {
            let beside = if own.parallel { " in parallel" } else { "" };
            format!(
                "{} at service {}{beside}, {} refused",
                own.duration,
                step.service + 1,
                own.refusal
            )
        };
        Vec::from_iter(self.listed.iter().zip(&self.steps).map(describe)).join("; ")
    }

    /// The number of a step, from 1.
    pub(crate) fn named(&self, name: &str) -> Option<u32> {
        let has_name =
            |step: &OwnStep| step.name.trim().to_lowercase() == name.trim().to_lowercase();
        self.listed.iter().position(has_name).map(|index| index as u32 + 1)
    }

    pub(crate) fn is_weak(&self) -> bool {
        self.listed.iter().any(|step| {
            !step.idempotent
                || step.compensation.is_weak()
                || step.retries.is_some()
                || step.accepts_late
                || !step.outbox
        })
    }

    /// The wording of a trace borrows its words for ever, so each list of names is kept once.
    pub(crate) fn names(&self) -> &'static [&'static str] {
        static ALL: Mutex<Vec<&'static [&'static str]>> = Mutex::new(Vec::new());
        let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
        let names = || self.listed.iter().map(|step| &*step.name);
        all.iter().copied().find(|known| known.iter().copied().eq(names())).unwrap_or_else(|| {
            all.push(Vec::from_iter(names().map(|name| &*name.to_owned().leak())).leak());
            all[all.len() - 1]
        })
    }
}

/// A plan that the nodes and the requests of a run share. It never changes, so it is no part of their hashes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Design(pub Option<Arc<Outline>>);

impl Hash for Design {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Design {
    pub(crate) fn of(config: &Config) -> Design {
        Design(Some(Arc::new(Outline::of(&config.listed.steps))))
    }

    /// Counted from 1.
    #[inline]
    pub(crate) fn step(&self, step: u32) -> Option<&OwnStep> {
        self.0.as_ref()?.listed.get(step.checked_sub(1)? as usize)
    }

    /// The steps that run side by side with this one, including itself.
    #[inline]
    pub(crate) fn group(&self, step: u32) -> RangeInclusive<u32> {
        self.0.as_ref().map_or(step..=step, |plan| plan.group(step))
    }

    /// Whether a step leaves nothing to undo.
    pub(crate) fn only_reads(&self, step: u32) -> bool {
        self.step(step).is_some_and(|own| own.compensation == Compensation::NotNeeded)
    }

    /// Whether a request that was sent this often is given up.
    pub(crate) fn is_exhausted(&self, step: u32, sent: u64) -> bool {
        self.step(step)
            .and_then(|step| step.retries)
            .is_some_and(|retries| sent > u64::from(retries))
    }

    pub(crate) fn is_weak(&self) -> bool {
        self.0.as_ref().is_some_and(|plan| plan.is_weak())
    }
}

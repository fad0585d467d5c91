//! The service of a saga whose steps a scenario lists. Its data is how often each step has taken effect.

use super::design::{Design, Outline, OwnStep};
use super::steps::{Kind, Sagas, Steps, Why};
use super::{Bug, Config, Saga, Style};
use checkers::client::{Paced, Sends, Workload};
use checkers::model::{Judged, Model};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::context::Kinds;
use sim_core::judge::{Check, Source};
use sim_core::outcome::Outcome;
use sim_core::{ClientContext, Invariant, Nodes, Service, Span, Step, Time, VecMap, Violation};
use smallvec::SmallVec;

/// By step: its executions minus its compensations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Effects(VecMap<u32, i64>);

/// One saga.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Start {
    /// The name of the step that its service refuses.
    refused: Option<String>,
    /// Distinguishes it from all others.
    item: u64,
    #[serde(skip)]
    design: Design,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Reply {
    Completed,
    Undone(String, Why),
}

/// Steps of real services take longer than those of the shop.
pub(crate) fn defaults(config: &mut Config) {
    (config.resend, config.redelivery) = (Span::millis(200), Span::millis(200));
    (config.step_timeout, config.watchdog) = (Span::secs(1), Span::secs(2));
}

/// What is wrong with a written operation.
pub(super) fn validate_operation(design: &Design, text: &str) -> Option<String> {
    let plan = design.0.as_ref()?;
    let name = Effects::read_op(text)?.refused?;
    let refusable = plan.steps.iter().take_while(|step| step.kind < Kind::Retriable).count();
    let names = Vec::from_iter(
        plan.listed[..refusable]
            .iter()
            .map(|step| format!("`refuse {}`", step.name))
            .chain(["`start`".into()]),
    );
    let is_wrong = plan.named(&name).is_none_or(|step| step as usize > refusable);
    is_wrong.then(|| {
        format!(
            "this is not a step of the saga that can be refused; write {}",
            sim_core::words::either(&names)
        )
    })
}

impl Service for Effects {
    type Op = Start;
    type Reply = Reply;
    type Client = Paced<Starter>;

    fn apply(&mut self, op: &Start) -> Reply {
        if let Some(name) = &op.refused {
            return Reply::Undone(name.clone(), Why::Refused);
        }
        (1..=Self::steps(op, 0).len() as u32).for_each(|step| self.execute(op, step));
        Reply::Completed
    }

    fn is_declined(reply: &Reply) -> bool {
        *reply != Reply::Completed
    }

    fn is_refused(reply: &Reply) -> bool {
        matches!(reply, Reply::Undone(_, Why::Refused))
    }

    fn show_op(op: &Start) -> String {
        op.refused.as_ref().map_or("start".into(), |name| format!("refuse {name}"))
    }

    fn describe_op(op: &Start) -> Option<String> {
        let refused = op.refused.as_ref().map(|name| format!(" in which \"{name}\" is refused"));
        Some(format!("run a saga{}", refused.unwrap_or_default()))
    }

    fn show_reply(reply: &Reply) -> String {
        match reply {
            Reply::Completed => "completed".into(),
            Reply::Undone(step, Why::Late) => format!("undone, because \"{step}\" took too long"),
            Reply::Undone(step, _) => format!("undone, because \"{step}\" was refused"),
        }
    }

    fn read_op(text: &str) -> Option<Start> {
        let refused = text
            .trim()
            .strip_prefix("refuse ")
            .filter(|name| !name.contains('@'))
            .map(str::to_owned);
        (refused.is_some() || text.trim() == "start").then(|| Start { refused, ..Start::default() })
    }
}

impl Model for Effects {
    const JUDGED: Judged<Effects> = Judged::Beliefs;
}

impl Sagas for Effects {
    const SERVICES: Option<u32> = None;
    const IS_LISTED: bool = true;
    type Views = Advice;

    fn steps(op: &Start, _: u32) -> Steps {
        op.design.0.as_ref().map(|plan| plan.steps.clone()).unwrap_or_default()
    }
    fn inform_clients(config: &Config, load: &mut Load) {
        load.design = Design::of(config);
    }
    fn shows(bug: Bug) -> bool {
        bug == Bug::RunningStepForgotten
    }
    fn allows(&self, op: &Start, step: u32) -> bool {
        op.design.0.as_ref().zip(op.refused.as_ref()).and_then(|(plan, name)| plan.named(name))
            != Some(step)
    }
    fn execute(&mut self, op: &Start, step: u32) {
        if !op.design.only_reads(step) {
            *self.0.entry(step).or_default() += 1;
        }
    }
    fn compensate(&mut self, _: &Start, step: u32) {
        *self.0.entry(step).or_default() -= 1;
    }
    fn touches(_: &Start, _: u32) -> Option<u64> {
        None
    }
    fn aggregate(op: &Start, _: u32) -> u64 {
        op.item
    }
    // Each operation is a saga, so there are no questions.
    fn asks(_: &Start, _: u32) -> SmallVec<[u32; 1]> {
        SmallVec::new()
    }
    fn look(&self, op: &Start, _: u32, _: u32) -> Reply {
        self.clone().apply(op)
    }
    fn looks_at(_: &Start, _: u32, _: u32) -> Vec<u64> {
        Vec::new()
    }
    fn gather(_: &Start, _: u32, _: Vec<Reply>) -> Option<Reply> {
        None
    }
    fn completed(_: &Start) -> Reply {
        Reply::Completed
    }
    fn rejected(op: &Start, step: u32, why: Why) -> Reply {
        Reply::Undone(op.design.step(step).map(|step| step.name.clone()).unwrap_or_default(), why)
    }
    fn tells(reply: &Reply) -> Option<bool> {
        Some(*reply == Reply::Completed)
    }
    fn can_run_short() -> bool {
        false
    }
    fn shortage(&self) -> Option<String> {
        None
    }
    /// Each saga has done all steps or none.
    fn imbalance(services: &[&Effects]) -> Option<String> {
        let all = || services.iter().flat_map(|service| service.0.iter());
        let min = all().min_by_key(|(_, effects)| *effects)?;
        let max = all().max_by_key(|(_, effects)| *effects)?;
        (min.1 != max.1).then(|| {
            format!("step {} has {} effects, and step {} has {}", max.0, max.1, min.0, min.1)
        })
    }
}

/// A client that draws which step is refused.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Starter {
    item: u64,
    #[serde(skip)]
    design: Design,
}

/// The clients have no options. They get the steps from the options of the protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Load {
    #[serde(skip)]
    design: Design,
}

impl Workload for Starter {
    type Service = Effects;
    type Load = Load;

    fn loads() -> Vec<(&'static str, Load)> {
        vec![("sagas", Load::default())]
    }
    fn new(load: &Load, index: u32, _: u32) -> Starter {
        Starter { item: u64::from(index) << 32, design: load.design.clone() }
    }
    fn next(&mut self, ctx: &mut ClientContext<Effects>) -> Start {
        let design = &self.design;
        let refused = design
            .0
            .iter()
            .flat_map(|plan| &plan.listed)
            .find(|step| ctx.rng().chance(step.refusal));
        Start { refused: refused.map(|step| step.name.clone()), ..Start::default() }
    }
    fn sends(&self, _: &Start) -> Sends {
        Sends::ToLeader
    }
    fn prepare(&mut self, op: &mut Start, _: &ClientContext<Effects>) {
        self.item += 1;
        (op.item, op.design) = (self.item, self.design.clone());
    }
}

/// Explains why these steps, which lead up to the pivot, never finish within their time limit. All promises would then
/// hold only because each saga is undone.
fn never_in_time(config: &Config, steps: &[OwnStep], has_completed: bool) -> Option<String> {
    // Nodes check a limit only once in a period. So allow two more periods if a saga has completed.
    let is_late = |takes: Span, limit: Span, period: Span| {
        if has_completed { takes > limit + period * 2 } else { takes >= limit }
    };

    if config.style == Style::Choreographed {
        // Add up the steps after the first one, because the watchdog starts only then.
        let takes = Span(steps.iter().skip(1).map(|step| step.duration.from.0).sum());
        let limit = config.watchdog;
        if !is_late(takes, limit, config.watch_every()) {
            return None;
        }
        let last = &steps.last()?.name;
        return Some(format!(
            "\"{last}\" never finishes in time: it ends at least {takes} after the first step, but `watchdog` \
             is {limit}; raise it"
        ));
    }

    // An orchestrator gives each step the time of `step-timeout`, or of its `retries` if that is shorter.
    for OwnStep { name, duration, retries, .. } in steps {
        let takes = duration.from;
        let mut limit = config.step_timeout;
        let mut option = "step-timeout";
        if let Some(retries) = retries {
            let patience = Span(config.resend.0.saturating_mul(u64::from(*retries) + 1));
            if patience < limit {
                (limit, option) = (patience, "retries");
            }
        }

        if is_late(takes, limit, config.resend) {
            return Some(format!(
                "\"{name}\" never finishes in time: it takes at least {takes}, but `{option}` allows {limit}; raise it"
            ));
        }
    }
    None
}

/// Notes on settings with which the runs show less than their user may think.
#[derive(Clone, Debug, Default)]
pub(crate) struct Advice;

impl Invariant<Saga<Effects>> for Advice {
    const PROPERTIES: &'static [&'static str] = &[];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(
        &mut self,
        _: &Nodes<Saga<Effects>>,
        _: &Step<'_, Saga<Effects>>,
    ) -> Result<(), Violation> {
        Ok(())
    }

    /// Adds notes to the outcome about parts of the design that the run did not test, or that cannot work as written.
    fn add_measures(&self, nodes: &Nodes<Saga<Effects>>, _: Time, outcome: &mut Outcome) {
        let Some((_, Saga { config, design: Design(Some(plan)), .. })) = nodes.live().next() else {
            return;
        };

        // If no saga can complete, the promises hold for the wrong reason, and no other note matters.
        let up_to_pivot = &plan.listed[..super::steps::point_of_no_return(&plan.steps) as usize];
        let has_completed = outcome.counts.get("committed") > Some(&0);
        if let Some(why) = never_in_time(config, up_to_pivot, has_completed) {
            outcome.untested.push(Check::open(Source::Evidence, "sagas can complete", &why));
            return;
        }

        claim_untested(config, plan, outcome);
        note_options(config, plan, up_to_pivot, outcome);
    }
}

/// Leaves a check open for each weakness of a design that the run did not test.
fn claim_untested(config: &Config, plan: &Outline, outcome: &mut Outcome) {
    let holds = outcome.verdict() == sim_core::outcome::Verdict::Holds;
    let has_undone = outcome.counts.get("aborted") != Some(&0);
    let mut open = |source, name, why, advice| {
        outcome.untested.push(Check::open(source, name, why).advising(advice));
    };

    // A weak compensation is tested only if a later step is refused, or if a saga is undone for another reason.
    let mut steps = plan.listed.iter().zip(&plan.steps);
    if steps.any(|(listed, step)| step.kind >= Kind::Pivot && listed.compensation.is_weak()) {
        let why = "steps from the pivot on are never undone";
        open(Source::Setting, "compensation", why, "remove it from the pivot and later steps");
    } else if plan.listed.iter().any(|step| step.compensation.is_weak()) && !has_undone {
        open(
            Source::Evidence,
            "compensation",
            "no saga was undone",
            "give a later step a `refusal`",
        );
    }

    if holds && plan.listed.iter().any(|step| !step.idempotent) {
        open(Source::Evidence, "idempotent = false", "no step was repeated", "add `network.loss`");
    }
    if !config.listed.waits_for_steps && plan.listed.iter().all(|step| !step.parallel) {
        open(Source::Setting, "waits-for-steps", "no step is `parallel`", "remove it");
    }
    if config.style == Style::Orchestrated && plan.listed.iter().any(|step| !step.outbox) {
        open(
            Source::Setting,
            "outbox = false",
            "only choreographed sagas have events",
            "remove it",
        );
    }
}

/// Notes the options that undo sagas.
fn note_options(config: &Config, plan: &Outline, up_to_pivot: &[OwnStep], outcome: &mut Outcome) {
    let mut note = |text| outcome.notes.add(text, None);

    let mut longest_times = up_to_pivot.iter().map(|step| step.duration.to.0);
    if config.style == Style::Orchestrated {
        if longest_times.any(|time| time >= config.step_timeout.0) {
            note("a step can take longer than `step-timeout`, which undoes its saga");
        }
    } else {
        if !plan.listed[0].outbox {
            note("the `watchdog` of the first service undoes a saga whose first event is lost");
        }
        if longest_times.skip(1).sum::<u64>() >= config.watchdog.0 {
            note("the steps can take longer than `watchdog`, which undoes their saga");
        }
    }
}

//! A counterexample as data. The text and the page both show this, so they have the same steps and the same words.

use super::arrows::{self, Arrow};
use super::caption::Captions;
use super::causal_past::{RelevantSteps, Row, end_of, facts, is_own_step, relevant_acts};
use super::chain::{self, Link};
use crate::steps::acts::Acts;
use crate::steps::node_states::Incarnations;
use crate::steps::sentences::Explainer;
use results::fault::{FaultKind, FaultPhase, Role};
use results::summary::SeedViolation;
use results::trace::{Trace, TraceCause, TraceStep};
use results::{Fact, NodeId};
use serde::Serialize;

/// The mark of the step at which a planted bug first changes the run.
const DIFFERS: &str = "the planted bug first changes the run";

/// The steps that explain a violation.
pub(crate) struct Outline<'a> {
    pub acts: Acts<'a>,
    /// Nodes by number, then clients.
    pub columns: Vec<NodeId>,
    pub steps: Vec<Step>,
    /// The facts from which the violation follows. Each has its step.
    pub chain: Vec<Link>,
    pub arrows: Vec<Arrow<'a>>,
    /// The index of the step that violates the property. None if a deadline has passed, or a history is wrong.
    pub violation: Option<usize>,
    pub difference: Option<Difference>,
}

/// One step of a counterexample.
pub(crate) struct Step {
    pub row: Row,
    pub sign: Sign,
    pub caption: String,
    /// The full sentence.
    pub detail: String,
    /// The nodes after it.
    pub incarnations: Incarnations,
}

/// What a diagram draws for a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Sign {
    Step,
    Crash,
    Restart,
    Pause,
    Fault,
    Heal,
    Candidate,
    Leader,
}

/// Where a run first differs from the run without its planted bugs.
#[derive(Clone, Serialize)]
pub(crate) struct Difference {
    /// The index of that step. If the counterexample does not have it, the text describes it.
    pub index: Option<usize>,
    pub text: String,
}

impl<'a> Outline<'a> {
    /// None if the trace has no step up to the violation.
    pub(crate) fn of(violation: &SeedViolation, trace: &'a Trace) -> Option<Outline<'a>> {
        let end = end_of(trace, violation)?;

        // An exact order of events is shown whole.
        let is_ordered = trace.details.ordered_until.is_some();
        let acts = Acts::until(trace, if is_ordered { trace.steps.len() - 1 } else { end });
        let reasons = chain::reasons(&acts, violation);
        let RelevantSteps { rows, columns } = relevant_acts(&acts, violation, &reasons);
        let steps = describe(&acts, &rows);
        let chain = chain::links(&acts, &reasons, &steps);
        let arrows = arrows::between(&acts, &rows, &columns);

        // The steps are chosen by now, so the planted bug has no influence on them.
        let difference = difference(&acts, &steps);

        // Mark the last step only if it causes the violation itself, as a missed deadline does not.
        let has_violating_step =
            is_own_step(violation, &trace.steps[end]) || is_ordered && violation.step.is_some();
        let marked = steps.iter().position(|step| has_violating_step && step.row.step == end);
        Some(Outline { acts, columns, steps, chain, arrows, violation: marked, difference })
    }

    /// The role of a column: the name of its job, or else the highest role that it has in the counterexample. Empty for
    /// a client, and in a protocol without roles.
    pub(crate) fn role(&self, node: NodeId) -> &str {
        let trace = self.acts.trace;
        let wording = &trace.details.wording;
        if let Some(name) = trace.details.names.get(&node) {
            return name;
        }

        let is_byzantine = |step: &TraceStep| match &step.cause {
            TraceCause::Fault { kind, hit, .. } => hit.contains(&node) && kind.is_byzantine(),
            _ => false,
        };
        let past = &trace.steps[..=self.acts.end];
        let has_role =
            |node, role| self.steps.iter().any(|step| step.incarnations.of(node).role == role);
        let has_leader = self.columns.iter().any(|node| has_role(*node, Role::Leader));
        let has_roles = past
            .iter()
            .flat_map(facts)
            .any(|fact| matches!(fact, Fact::Leads { .. } | Fact::Campaigns { .. }));

        if past.iter().any(is_byzantine) {
            "Byzantine"
        } else if node.is_client() || !has_roles {
            ""
        } else if has_role(node, Role::Leader) {
            wording.leader
        } else if has_role(node, Role::Candidate) && !has_leader {
            wording.candidate
        } else {
            wording.follower
        }
    }
}

impl Step {
    /// The nodes that its fault hits.
    pub(crate) fn hit(&self) -> &[NodeId] {
        match &self.row.whole.cause {
            TraceCause::Fault { hit, .. } => hit,
            _ => &[],
        }
    }
}

fn describe(acts: &Acts<'_>, rows: &[Row]) -> Vec<Step> {
    let explainer = Explainer::new(acts.trace);
    let captions = Captions::new(acts, rows);
    let mut incarnations = Incarnations::default();
    let mut next = 0;

    let mut steps = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        for step in &acts.trace.steps[next..row.step] {
            incarnations.advance(step);
        }
        next = row.step + 1;

        let caption = captions.of(index, &incarnations);
        let detail = explainer.row(row, &incarnations);

        // A row shows its new role at once, also if the claim waits for a sync.
        incarnations.advance(&row.whole);
        let incarnations = incarnations.clone();
        steps.push(Step {
            sign: sign(&row.whole),
            row: row.clone(),
            caption,
            detail,
            incarnations,
        });
    }
    steps
}

fn sign(step: &TraceStep) -> Sign {
    match step.cause {
        TraceCause::Fault { phase: FaultPhase::Starts, kind, .. } if kind.is_crash() => Sign::Crash,
        TraceCause::Fault { phase: FaultPhase::Starts, kind: FaultKind::Pause, .. } => Sign::Pause,
        TraceCause::Fault { phase: FaultPhase::Heals, .. } => Sign::Heal,
        TraceCause::Fault { .. } => Sign::Fault,
        TraceCause::Boot if step.at.0 > 0 => Sign::Restart,
        _ if facts(step).any(|fact| matches!(fact, Fact::Leads { .. })) => Sign::Leader,
        _ if facts(step).any(|fact| matches!(fact, Fact::Campaigns { .. })) => Sign::Candidate,
        _ => Sign::Step,
    }
}

fn difference(acts: &Acts<'_>, steps: &[Step]) -> Option<Difference> {
    let position = acts.trace.details.first_difference.filter(|position| *position <= acts.end)?;
    let index = steps.iter().position(|step| step.row.indices.contains(&position));
    if index.is_some() {
        return Some(Difference { index, text: format!("{DIFFERS} here") });
    }

    let step = describe(acts, &[Row::of(acts, acts.of_step(position))]).pop()?;
    let text = format!("At {}, {DIFFERS}: {}", step.row.whole.at.short(), step.caption);
    Some(Difference { index, text })
}

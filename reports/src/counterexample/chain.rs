//! The chain of reasons: the few facts from which a violation follows, in the order of time.
//!
//! A check names its facts itself (`sim_core::because`). For a wrong history they follow from the operations that the
//! checker blames. The diagram always has the steps of these facts, and weights only choose among the others.

mod operations;
mod text;

pub(crate) use text::{Link, links, text};

use crate::steps::acts::Acts;
use crate::steps::fault_sentences::is_major;
use crate::steps::phrases::is_narrated;
use crate::steps::variables;
use crate::text::fame;
use results::CompactSort;
use results::fault::FaultPhase;
use results::summary::SeedViolation;
use results::trace::{Argument, TraceCause};

/// The chain has at most this many faults. The diagram has the others.
const MAX_FAULTS: usize = 2;
/// If a check names no facts: the last changes of this many nodes are shown, and this many for each.
const MAX_NODES: usize = 3;
const MAX_CHANGES: usize = 2;

/// A fact, and the act that made it.
pub(crate) struct Reason {
    pub act: usize,
    /// What the node does, without the subject. Empty if the caption of the act says it.
    pub words: String,
    /// The internal invariant that this act violates, if another property leads.
    pub breaks: Option<&'static str>,
}

impl Reason {
    fn new(act: usize, words: String) -> Reason {
        Reason { act, words, breaks: None }
    }
}

/// Returns the facts behind a violation, sorted by their acts. It is empty if the violation follows from one step, or
/// from steps that are missing.
pub(crate) fn reasons(acts: &Acts<'_>, violation: &SeedViolation) -> Vec<Reason> {
    let details = &acts.trace.details;
    if details.ordered_until.is_some() {
        return Vec::new();
    }

    let mut arguments = details.arguments.iter();
    let own =
        arguments.find(|it| it.property == violation.property && Some(it.step) == violation.step);
    let mut all = match own {
        Some(argument) if !argument.premises.is_empty() => cited(acts, argument),
        _ if violation.involved.is_of_history || violation.property == "linearizable" => {
            operations::reasons(acts, violation)
        }
        _ => last_changes(acts, violation),
    };
    if all.is_empty() {
        return all;
    }

    // An internal invariant that fails among the facts of a well-known property is usually the mistake behind it. One
    // that has failed before them is about other data.
    let start = all.iter().map(|reason| reason.act).min();
    if let Some(first) = details.arguments.first()
        && fame(&violation.property).is_some()
        && fame(first.property).is_none()
        && let Some(act) = act_of(acts, first.step, None).filter(|act| Some(*act) >= start)
    {
        let mut further = cited(acts, first);
        further.retain(|new| all.iter().all(|known| known.act != new.act));
        all.append(&mut further);
        all.push(Reason { act, words: String::new(), breaks: Some(first.property) });
    }

    // The sort must keep the order of the clauses about one act.
    let mut numbered = Vec::from_iter(all.into_iter().enumerate());
    numbered.compact_sort_by_key(|(position, reason)| (reason.act, *position));
    let mut all = Vec::from_iter(numbered.into_iter().map(|(_, reason)| reason));

    for fault in faults(acts, &all) {
        let position = all.partition_point(|reason| reason.act < fault);
        all.insert(position, Reason::new(fault, String::new()));
    }
    all
}

/// The facts that a check has named.
fn cited(acts: &Acts<'_>, argument: &Argument) -> Vec<Reason> {
    let mut all = Vec::new();
    for premise in &argument.premises {
        let act = act_of(acts, premise.step, premise.effect);
        all.extend(act.map(|act| Reason::new(act, premise.words.clone())));
    }
    all
}

/// The act behind an effect of the step with this number. None if the counterexample cannot show that step.
fn act_of(acts: &Acts<'_>, number: u64, effect: Option<usize>) -> Option<usize> {
    let steps = &acts.trace.steps[..=acts.end];
    let index = steps.partition_point(|step| step.number <= number).checked_sub(1)?;
    let is_shown = steps[index].number == number && acts.trace.detailed().contains(&index);
    is_shown.then(|| acts.of_effect(index, effect))
}

/// For a user's check that names no facts, and for an `always`: it has read the states of the nodes that it names, so
/// the steps that made these states are its facts.
fn last_changes(acts: &Acts<'_>, violation: &SeedViolation) -> Vec<Reason> {
    let last = acts.of_step(acts.end);
    let Some(own) = acts.trace.steps[last].node else { return Vec::new() };
    if violation.step.is_none() || is_narrated(acts.trace, own) {
        return Vec::new();
    }

    let mut nodes = vec![own];
    nodes.extend(violation.involved.nodes.iter().filter(|node| **node != own));

    let mut all = Vec::new();
    for node in nodes.into_iter().take(MAX_NODES) {
        let earlier = acts.senders.before(node, last);
        let changes = earlier.filter(|index| acts.trace.steps[*index].state.is_some());
        let changes = changes.filter(|index| !variables::changes(acts, node, *index).is_empty());
        all.extend(changes.take(MAX_CHANGES));
    }
    if all.is_empty() {
        return Vec::new();
    }

    all.extend(acts.received(last).map(|message| message.act));
    all.push(last);
    all.into_iter().map(|act| Reason::new(act, String::new())).collect()
}

/// The last crashes, cuts and similar faults that hit the nodes of these facts between the first and the last one.
fn faults(acts: &Acts<'_>, reasons: &[Reason]) -> Vec<usize> {
    let steps = &acts.trace.steps;
    let [first, .., last] = reasons else { return Vec::new() };
    let has_fact = |node| reasons.iter().any(|reason| steps[reason.act].node == Some(node));

    let is_wanted = |index: &usize| match &steps[*index].cause {
        TraceCause::Fault { kind, phase: FaultPhase::Starts, hit, .. } => {
            is_major(*kind) && (hit.is_empty() || hit.iter().copied().any(has_fact))
        }
        _ => false,
    };
    (first.act..last.act).rev().filter(is_wanted).take(MAX_FAULTS).collect()
}

//! How a step changes the state of its node: the variables that its protocol names, or else the parts of its summary.

use crate::counterexample::causal_past::facts;
use crate::steps::acts::Acts;
use crate::steps::phrases::is_narrated;
use crate::steps::state_fields::{self, Field};
use crate::words::width;
use results::trace::{TraceCause, Variable};
use results::{CompactSort, Fact, NodeId};

/// The value of a variable that a state does not have.
pub(crate) const NONE: &str = "nothing";
/// Longer changes of a summary come last, because they are lists that few readers compare.
const LONG: usize = 60;

/// A part of a state that a step has changed.
pub(crate) struct Change {
    /// The name of the part, and its values before and after the step.
    pub name: String,
    pub before: String,
    pub after: String,
    /// `vote: n1 → none`.
    pub words: String,
    /// Whether the protocol says that the part must survive a crash.
    pub is_persistent: bool,
}

/// Returns the changes in the step at this index. A node's first start has none.
pub(crate) fn changes(acts: &Acts<'_>, node: NodeId, index: usize) -> Vec<Change> {
    let trace = acts.trace;
    if acts.senders.before(node, index).next().is_none() {
        return Vec::new();
    }
    if !is_narrated(trace, node) {
        return changes_of_summary(acts, node, index);
    }

    let old = trace.details.narration.variables_before(node, index);
    let new = trace.details.narration.variables_before(node, index + 1);
    let find =
        |all: &'_ [Variable], name: &str| all.iter().position(|variable| variable.name == name);

    // A state shows only its newest slots or transactions. So one that appears can push another out, and a restart that
    // loses one can bring an older one back. Neither is a change of the other one.
    let is_restart = trace.steps[index].cause == TraceCause::Boot;
    let has_new = new.iter().any(|variable| find(old, &variable.name).is_none());

    let mut all = Vec::new();
    for variable in old {
        match find(new, &variable.name).map(|found| &new[found].value) {
            Some(value) if *value != variable.value => {
                all.push(change(variable, &variable.value, value))
            }
            None if is_restart || !has_new => {
                let Variable { name, value, .. } = variable;
                let words = format!("it no longer has {name} ({value})");
                all.push(Change { words, ..change(variable, value, NONE) });
            }
            _ => {}
        }
    }
    for variable in new.iter().filter(|variable| !is_restart && find(old, &variable.name).is_none())
    {
        all.push(change(variable, "", &variable.value));
    }
    all
}

fn change(Variable { name, is_persistent, .. }: &Variable, before: &str, after: &str) -> Change {
    let words = if before.is_empty() {
        format!("{name}: {after}")
    } else {
        format!("{name}: {before} → {after}")
    };
    Change {
        name: name.clone(),
        before: before.to_owned(),
        after: after.to_owned(),
        words,
        is_persistent: *is_persistent,
    }
}

fn changes_of_summary(acts: &Acts<'_>, node: NodeId, index: usize) -> Vec<Change> {
    let (Some(before), Some(after)) =
        (acts.state_before(node, index), &acts.trace.steps[index].state)
    else {
        return Vec::new();
    };

    let mut all = Vec::new();
    for field in state_fields::compare(before, after).into_iter().filter(Field::has_changed) {
        let words = field.change();
        let Field { name, before, after } = field;
        all.push(Change { name, before, after, words, is_persistent: false });
    }
    all.compact_sort_by_key(|change| width(&change.words) > LONG);
    all
}

/// Returns all parts of a node's state, before the step at the index `from` and before that at `to`.
pub(crate) fn compare(acts: &Acts<'_>, node: NodeId, from: usize, to: Option<usize>) -> Vec<Field> {
    if !is_narrated(acts.trace, node) {
        let after = to.and_then(|to| acts.state_before(node, to));
        return state_fields::compare(
            acts.state_before(node, from).unwrap_or_default(),
            after.unwrap_or_default(),
        );
    }

    let narration = &acts.trace.details.narration;
    let mut fields = Vec::new();
    for Variable { name, value, .. } in narration.variables_before(node, from) {
        fields.push(Field { name: name.clone(), before: value.clone(), after: String::new() });
    }
    for Variable { name, value, .. } in
        to.map_or(&[][..], |to| narration.variables_before(node, to))
    {
        match fields.iter_mut().find(|field| field.name == *name) {
            Some(field) => field.after.clone_from(value),
            None => fields.push(Field {
                name: name.clone(),
                before: String::new(),
                after: value.clone(),
            }),
        }
    }

    // The label of a node is its whole state in a protocol without variables, such as a ring election.
    let labels = acts.trace.details.labels.get(node.index()).filter(|_| fields.is_empty());
    if let Some(labels) = labels {
        let before = |index: usize| {
            let last = labels.iter().rfind(|(step, _)| *step < index);
            let Some((step, label)) = last else { return String::new() };
            let leads =
                facts(&acts.trace.steps[*step]).any(|fact| matches!(fact, Fact::Leads { .. }));
            let is_role = leads && label.words.is_empty();
            if is_role { acts.trace.details.wording.leader } else { &label.words }.to_owned()
        };
        let after = to.map(before).unwrap_or_default();
        fields.push(Field { name: "state".to_owned(), before: before(from), after });
    }
    fields
}

//! The sentences of a chain of reasons.

use super::Reason;
use crate::colour::{BAD, NAME, WARN};
use crate::counterexample::caption;
use crate::counterexample::outline::{Outline, Step};
use crate::layout::Layout;
use crate::steps::acts::Acts;
use crate::steps::node_states::Incarnations;
use crate::steps::sentences::Explainer;
use crate::steps::variables;
use crate::words::{join, width, wrap};
use results::NodeId;
use results::trace::TraceCause;
use serde::Serialize;

/// A sentence has at most this many changes of the state, in at most this width. The diagram has the others.
const MAX_CHANGES: usize = 2;
const CHANGES_WIDTH: usize = 56;
/// The width of the time before a sentence, as in the diagram.
const TIME: usize = 9;

/// A sentence of the chain.
#[derive(Serialize)]
pub(crate) struct Link {
    /// The indices of its rows in the diagram. There are several if several nodes do the same.
    pub rows: Vec<usize>,
    pub text: String,
    /// The internal invariant that its step violates, before the property that leads.
    pub breaks: Option<&'static str>,
}

/// The facts of one act.
struct Clause {
    row: usize,
    node: Option<NodeId>,
    words: String,
    changes: String,
    breaks: Option<&'static str>,
}

/// Returns the sentences for these reasons. There are none for a single step, because the diagram marks it.
pub(crate) fn links(acts: &Acts<'_>, reasons: &[Reason], steps: &[Step]) -> Vec<Link> {
    let mut clauses = Vec::new();
    for of_act in reasons.chunk_by(|a, b| a.act == b.act) {
        let row = steps.iter().position(|step| step.row.indices[0] == of_act[0].act);
        let Some(mut clause) = row.map(|row| clause(acts, of_act, row)) else { continue };
        let is_repeat =
            |earlier: &Clause| (earlier.node, &earlier.words) == (clause.node, &clause.words);
        if !clause.words.is_empty() && clauses.iter().any(is_repeat) {
            clause.words += " again";
        }
        clauses.push(clause);
    }
    if clauses.len() < 2 {
        return Vec::new();
    }

    // Nodes that do the same share a sentence. It stands where the last of them does it, which completes a quorum.
    let is_same = |a: &Clause, b: &Clause| {
        let is_equal = !a.words.is_empty() && (&a.words, a.breaks) == (&b.words, b.breaks);
        is_equal && a.node != b.node && clauses.len() > 2
    };
    let mut links = Vec::new();
    for (position, last) in clauses.iter().enumerate() {
        if clauses[position + 1..].iter().any(|later| is_same(last, later)) {
            continue;
        }
        let mut group = Vec::from_iter(clauses[..position].iter().filter(|it| is_same(it, last)));
        group.push(last);

        let rows = group.iter().map(|clause| clause.row).collect();
        links.push(Link {
            rows,
            text: sentence(acts, &group, &steps[last.row]),
            breaks: last.breaks,
        });
    }
    links
}

fn clause(acts: &Acts<'_>, reasons: &[Reason], row: usize) -> Clause {
    let act = reasons[0].act;
    let node = acts.trace.steps[act].node;

    let mut parts: Vec<String> = Vec::new();
    for reason in reasons {
        if !reason.words.is_empty() && !parts.contains(&reason.words) {
            parts.push(reason.words.clone());
        }
    }
    let words = if parts.is_empty() { String::new() } else { caption::sentence(&parts) };

    // A state shows only its newest slots or transactions, so one that is gone says nothing, except after a restart.
    let is_restart = acts.trace.steps[act].cause == TraceCause::Boot;
    let mut changes = Vec::new();
    for change in node.iter().flat_map(|node| variables::changes(acts, *node, act)) {
        let length = width(&changes.join("; ")) + width(&change.words);
        if (is_restart || change.after != variables::NONE)
            && changes.len() < MAX_CHANGES
            && length <= CHANGES_WIDTH
        {
            changes.push(change.words);
        }
    }
    let breaks = reasons.iter().find_map(|reason| reason.breaks);
    Clause { row, node, words, changes: changes.join("; "), breaks }
}

/// The sentence for nodes that do the same. `step` is that of the last one.
fn sentence(acts: &Acts<'_>, group: &[&Clause], step: &Step) -> String {
    let [earlier @ .., Clause { node, words, changes, .. }] = group else { return String::new() };
    let Some(node) = node.filter(|_| !words.is_empty()) else {
        if matches!(step.row.whole.cause, TraceCause::Fault { .. }) {
            return Explainer::new(acts.trace)
                .fault_without_number(step.row.step, &Incarnations::default());
        }
        return step.caption.clone();
    };

    let mut text = format!("{node} {words}");
    if !changes.is_empty() {
        text += &format!(" [{changes}]");
    }

    let others = Vec::from_iter(earlier.iter().filter_map(|it| Some(it.node?.to_string())));
    if !others.is_empty() {
        text += &format!(", like {} before it", join(&others));
    }
    text
}

/// The chain under its heading. Empty if the counterexample has none.
pub(crate) fn text(outline: &Outline<'_>, layout: Layout) -> String {
    if outline.chain.is_empty() {
        return String::new();
    }

    let mut out = format!("\n{}\n", layout.colour.paint(NAME, "Why"));
    for link in &outline.chain {
        let Some(&row) = link.rows.last() else { continue };
        let mut when = outline.acts.trace.steps[outline.steps[row].row.step].at.short();

        let (text, style) = match link.breaks {
            Some(rule) => (format!("{} (the first rule that fails: {rule})", link.text), WARN),
            None if outline.violation == Some(row) => (link.text.clone(), BAD),
            None => (link.text.clone(), anstyle::Style::new()),
        };
        for line in wrap(&text, layout.width - TIME - 2) {
            out += &format!(
                "{:>TIME$}  {}\n",
                std::mem::take(&mut when),
                layout.colour.paint(style, &line)
            );
        }
    }
    out
}

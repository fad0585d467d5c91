//! Chooses the rows and the columns of a counterexample from the acts that have a weight.

use super::{MAX_ROWS, Part, Past, RelevantSteps, Row, Weight, facts};
use crate::counterexample::chain::Reason;
use results::trace::{TraceCause, TraceEffect, TraceStep};
use results::{CompactSort, Fact, NodeId};
use std::cmp::Reverse;

/// The maximum number of nodes and clients in a diagram, unless its chain of reasons has more.
const MAX_COLUMNS: usize = 7;
/// All nodes of a cluster of this size have a column.
const SMALL_CLUSTER: usize = 4;
/// Besides its faults, a counterexample has room for at least this many acts.
const MIN_ACTS: usize = 9;
/// Changes without a known part in the violation fill a counterexample up to this many rows.
const FILLED_ROWS: usize = 10;
/// A chain of reasons takes the room of this many rows.
const CHAIN_ROWS: usize = 3;
/// Further starts of elections need another reason to be shown.
const MAX_ELECTIONS: usize = 4;
/// With more disturbed messages or restarts, only the important ones get a whole caption.
const FEW_DISTURBED: usize = 3;

impl Past<'_> {
    /// The most important acts of the nodes that have a column. Of equally important acts, the latest are kept.
    pub(super) fn pick(mut self, named: &[NodeId], reasons: &[Reason]) -> RelevantSteps {
        for reason in reasons {
            let weight = self.weights.entry(reason.act).or_insert(Weight::Reason);
            *weight = Weight::Reason.min(*weight);
        }

        let mut ranked = Vec::from_iter(self.weights.iter().map(|(act, weight)| (*weight, *act)));
        ranked.compact_sort_by_key(|(weight, act)| (*weight, Reverse(*act)));

        let mut columns = self.columns(named, &ranked);
        ranked.retain(|(_, act)| self.step(*act).node.is_none_or(|node| columns.contains(&node)));

        let mut rows =
            Vec::from_iter(self.choose(&ranked).into_iter().map(|act| self.row(act, &columns)));
        self.count_repeats(&mut rows);
        self.shorten_disturbances(&mut rows);
        self.end_with_violation(&mut rows);

        // A client needs a column only if a row shows it.
        columns.retain(|node| {
            let shows = |row: &Row| {
                row.whole.node == Some(*node)
                    || row.arrow.as_ref().is_some_and(|(to, _)| to == node)
            };
            !node.is_client() || rows.iter().any(shows)
        });
        RelevantSteps { rows, columns }
    }

    /// Takes acts in the order of their rank while there is room, and returns them in the order of time.
    fn choose(&self, ranked: &[(Weight, usize)]) -> Vec<usize> {
        let mut chosen = self.needed();
        let max = MAX_ROWS.max(chosen.len() + MIN_ACTS);

        // The steps of the chain of reasons need no room. Its sentences take the place of the least important rows.
        let essential = ranked.iter().filter(|(weight, _)| *weight <= Weight::Reason);
        let essential = Vec::from_iter(essential.map(|(_, act)| *act));
        let taken = if essential.len() > 1 { CHAIN_ROWS } else { 0 };
        chosen.extend(essential);
        chosen.compact_sort_by(Ord::cmp);
        chosen.dedup();

        for &(weight, act) in ranked {
            // Skip the act if the rows for its weight are used up. A smaller weight is more important.
            let room = match weight {
                Weight::Besides => 0,
                Weight::Receipt | Weight::Change => FILLED_ROWS - taken,
                Weight::Loss | Weight::Subject | Weight::Chain => max,
                _ => max - taken,
            };
            if chosen.len() >= room || chosen.contains(&act) {
                continue;
            }

            // Limit the elections, because many would leave no room for what they have led to.
            let is_election = weight >= Weight::Role && self.is_campaign(act);
            if is_election {
                let elections = chosen.iter().filter(|known| self.is_campaign(**known)).count();
                if elections >= MAX_ELECTIONS {
                    continue;
                }
            }

            let is_essential = weight <= Weight::Subject;
            if is_essential || self.adds_to_counterexample(act, &chosen) {
                chosen.push(act);
            }
        }

        // Add the end of each chosen fault. Without it, a cut would seem to last until the violation.
        let ends = Vec::from_iter(chosen.iter().filter_map(|index| self.end_of_fault(*index)));
        chosen.extend(ends);

        chosen.compact_sort_by(Ord::cmp);
        chosen.dedup();
        chosen
    }

    /// Whether a node starts an election in this act.
    fn is_campaign(&self, act: usize) -> bool {
        facts(&self.acts.whole(act)).any(|fact| matches!(fact, Fact::Campaigns { .. }))
    }

    /// Whether an act is no routine, and shows something that the chosen ones do not.
    fn adds_to_counterexample(&self, act: usize, chosen: &[usize]) -> bool {
        let is_repeat = chosen.iter().any(|&known| known != self.end && self.is_repeat(known, act));
        !is_repeat && !self.is_shown_by(act, chosen) && !self.is_routine(act)
    }

    /// Whether a client only sends a request, which the row of its receiver quotes.
    fn is_shown_by(&self, act: usize, chosen: &[usize]) -> bool {
        let returns = self
            .step(act)
            .effects
            .iter()
            .any(|effect| matches!(effect, TraceEffect::Return { .. }));
        let receives = |other: &usize| {
            matches!(self.step(*other).cause, TraceCause::Request { .. })
                && self.trace.sender(*other) == Some(act)
        };
        !returns && chosen.iter().any(receives)
    }

    fn row(&self, act: usize, columns: &[NodeId]) -> Row {
        let arrow = self.arrows.get(&act).filter(|(to, _)| columns.contains(to)).cloned();
        Row { arrow, is_undone: self.undone.contains(&act), ..Row::of(self.acts, act) }
    }

    /// A silent first start, or a redirection of a client. The latter matters only where progress is missing.
    fn is_routine(&self, act: usize) -> bool {
        let step = self.step(act);
        let is_start =
            step.cause == TraceCause::Boot && step.at.0 == 0 && self.acts.sent(act).is_empty();
        let is_redirection = self.trace.details.refusals.contains(&act) && !self.is_change(act);
        act != self.end && (is_start || is_redirection && self.has_violation())
    }

    /// Whether the last step is the violation itself.
    fn has_violation(&self) -> bool {
        self.weights.get(&self.acts.of_step(self.end)) == Some(&Weight::Violation)
    }

    fn shorten_disturbances(&self, rows: &mut [Row]) {
        let listed = self.acts.listed();
        let restarts = rows
            .iter()
            .filter(|row| row.whole.cause == TraceCause::Boot && row.whole.at.0 > 0)
            .count();

        for row in rows {
            let is_important =
                self.weights.get(&row.step).is_some_and(|weight| *weight <= Weight::Role);
            if is_important || listed.iter().any(|sent| sent.receipts.contains(&row.step)) {
                continue;
            }

            let is_restart = row.whole.cause == TraceCause::Boot && row.whole.at.0 > 0;
            row.part = match (is_restart, listed.iter().any(|sent| sent.act == row.step)) {
                (true, false) if restarts > FEW_DISTURBED => Part::Restart,
                (false, true) if listed.len() > FEW_DISTURBED => Part::DisturbedMessages,
                _ => Part::Whole,
            };
        }
    }

    /// A check can fail at the end of a sync. If only the last row has waited for it, that row is the violation.
    /// Otherwise the trace does not say which act is wrong, so the sync gets a row of its own.
    fn end_with_violation(&self, rows: &mut Vec<Row>) {
        let waiting = self.acts.senders.origins(self.end);
        let Some(last) = rows.last_mut().filter(|_| self.has_violation() && !waiting.is_empty())
        else {
            return;
        };

        if waiting.iter().all(|act| *act == last.step) {
            last.step = self.end;
        } else {
            let whole = TraceStep { effects: Vec::new(), ..self.step(self.end).clone() };
            rows.push(Row {
                origin: self.end,
                whole,
                part: Part::EndOfSync,
                ..Row::of(self.acts, self.end)
            });
        }
    }

    /// Counts how often a node has done the same since its last change, without a row of its own.
    fn count_repeats(&self, rows: &mut [Row]) {
        let shown = Vec::from_iter(rows.iter().map(|row| row.indices[0]));
        for row in rows {
            let Some(node) = row.whole.node else { continue };
            let act = row.indices[0];

            // A node can also go through the same states again and again.
            let is_cycle = self.is_change(act);
            let since_start = self
                .before(node, act)
                .take_while(|other| self.step(*other).cause != TraceCause::Boot);
            let unchanged = since_start.take_while(|other| is_cycle || !self.is_change(*other));
            let same = unchanged.filter(|other| self.is_repeat(act, *other));
            row.repeats = same.take_while(|other| !shown.contains(other)).count();
        }
    }

    fn columns(&self, named: &[NodeId], ranked: &[(Weight, usize)]) -> Vec<NodeId> {
        let senders = &self.acts.senders;

        let mut wanted = Vec::from_iter(self.step(self.end).node);
        let reasons = ranked.iter().filter(|(weight, _)| *weight == Weight::Reason);
        wanted.extend(reasons.filter_map(|(_, act)| self.step(*act).node));
        let needed = wanted.len();
        wanted.extend(named.iter().filter(|node| senders.has_acted(**node)));
        wanted.extend(&self.about);
        for (_, act) in
            ranked.iter().take(MAX_ROWS).filter(|(weight, _)| *weight < Weight::OtherRole)
        {
            wanted.extend(self.step(*act).node);
            wanted.extend(self.arrows.get(act).map(|(to, _)| *to));
        }
        if self.trace.details.is_shrunk && senders.nodes().count() <= SMALL_CLUSTER {
            wanted.extend(senders.nodes());
        }

        let mut columns = Vec::new();
        for (position, node) in wanted.into_iter().enumerate() {
            if (position < needed || columns.len() < MAX_COLUMNS) && !columns.contains(&node) {
                columns.push(node);
            }
        }
        columns.compact_sort_by(Ord::cmp);
        columns
    }
}

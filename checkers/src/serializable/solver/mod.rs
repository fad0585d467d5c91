//! Orders the events of an acyclic graph so that no two spans of a group overlap.
//!
//! This is NP-complete. Cobra and PolySI give one variable for each pair of spans to a SAT solver, which is quadratic.
//! Here the search starts from the order that real time suggests, which is nearly right for a real database. A pair
//! gets a variable only when it overlaps in the current order. A choice that closes a cycle becomes a clause, and the
//! search learns from it as a SAT solver does (Marques-Silva and Sakallah, 1999).

mod order;
mod overlaps;

pub(crate) use order::{Hint, Order};

use crate::serializable::meter::Meter;
use order::Path;
use overlaps::Overlaps;
use rustc_hash::{FxHashMap, FxHashSet};

/// A span comes before another if each of its two ends comes before the matching start of the other.
pub(crate) struct Span {
    pub group: u32,
    pub starts: [u32; 2],
    pub ends: [u32; 2],
}

impl Span {
    fn edges_to(&self, later: &Span) -> impl Iterator<Item = (u32, u32)> + use<> {
        let [first, second] = [0, 1].map(|side| (self.ends[side], later.starts[side]));
        [first].into_iter().chain((second != first).then_some(second))
    }
}

pub(crate) enum Solution {
    /// All events, in order.
    Order(Vec<u32>),
    /// What the proof uses that there is no order.
    Conflict { events: Vec<u32>, spans: Vec<u32> },
}

/// Twice the index of a variable if its first span comes first, and one more if its second does.
type Literal = u32;

struct Variable {
    spans: [u32; 2],
    /// The literal that is true, or was last.
    literal: Literal,
    /// The number of decisions when it was set. None while it is open.
    depth: Option<usize>,
    /// The clause that forced it. None for a decision.
    reason: Option<usize>,
    clauses: Vec<usize>,
}

/// At least one of the literals is true.
struct Clause {
    literals: Vec<Literal>,
    /// The cycle that it forbids, or else the clauses from which it was learnt.
    events: Vec<u32>,
    parents: Vec<usize>,
}

struct Solver<'s> {
    spans: &'s [Span],
    order: Order,
    overlaps: Overlaps<'s>,
    /// The first position of each span. The earlier span of a pair is tried first.
    ranks: Vec<u32>,
    variables: Vec<Variable>,
    pairs: FxHashMap<[u32; 2], u32>,
    clauses: Vec<Clause>,
    /// The true literals, and how many of them have their edges in the order.
    trail: Vec<Literal>,
    applied: usize,
    /// The length of the trail and the number of added edges before each decision.
    decisions: Vec<(usize, usize)>,
}

/// The search prunes again after this many conflicts, and then after twice as many.
const PATIENCE: usize = 200;
/// Pruning compares each span with this many successors, and visits this many events for a pair.
const NEIGHBOURS: usize = 3;
const REACH: usize = 200;

/// Finds an order without overlaps, or a proof that there is none. None if the meter ended the search.
pub(crate) fn solve(order: Order, spans: &[Span], meter: &Meter<'_>) -> Option<Solution> {
    if spans.is_empty() {
        return Some(Solution::Order(order.sorted()));
    }

    let mut solver = Solver {
        spans,
        overlaps: Overlaps::new(spans, &order),
        ranks: spans.iter().map(|span| order.index(span.starts[1])).collect(),
        order,
        variables: Vec::new(),
        pairs: FxHashMap::default(),
        clauses: Vec::new(),
        trail: Vec::new(),
        applied: 0,
        decisions: Vec::new(),
    };

    let mut conflicts = 0;
    let mut patience = PATIENCE;
    loop {
        meter.spend(std::mem::take(&mut solver.order.work))?;
        // Draw the consequences of the last choice. After many conflicts, also look for an easy one elsewhere.
        let mut conflict = solver.propagate();
        if conflict.is_none() && conflicts >= patience {
            patience *= 2;
            conflict = solver.prune(meter)?;
        }

        // Learn a clause from a conflict. A conflict without any decision proves that no order exists. Without a
        // conflict, order the next two spans that overlap, or finish if there are none.
        match conflict {
            Some(clause) if solver.decisions.is_empty() => return Some(solver.proof(clause)),
            Some(clause) => {
                conflicts += usize::from(solver.clauses[clause].literals.len() > 1);
                solver.learn(clause);
            }
            None => match solver.overlaps.next(&solver.order) {
                Some(pair) => solver.decide(pair),
                None => return Some(Solution::Order(solver.order.sorted())),
            },
        }
    }
}

/// The opposite literal of the same variable.
#[inline]
fn negated(literal: Literal) -> Literal {
    literal ^ 1
}

impl Solver<'_> {
    fn variable(&self, literal: Literal) -> &Variable {
        &self.variables[literal as usize / 2]
    }

    /// The literal that puts the first of these spans before the second.
    fn literal(&mut self, pair: [u32; 2]) -> Literal {
        let mut spans = pair;
        spans.sort_by_key(|span| self.ranks[*span as usize]);
        let literal = *self.pairs.entry(spans).or_insert_with(|| {
            let literal = 2 * self.variables.len() as u32;
            self.variables.push(Variable {
                spans,
                literal,
                depth: None,
                reason: None,
                clauses: Vec::new(),
            });
            literal
        });
        literal + u32::from(spans != pair)
    }

    fn is_true(&self, literal: Literal) -> bool {
        let variable = self.variable(literal);
        variable.depth.is_some() && variable.literal == literal
    }

    fn set(&mut self, literal: Literal, reason: Option<usize>) {
        let variable = &mut self.variables[literal as usize / 2];
        (variable.literal, variable.depth, variable.reason) =
            (literal, Some(self.decisions.len()), reason);
        self.trail.push(literal);
    }

    fn decide(&mut self, pair: [u32; 2]) {
        let literal = self.literal(pair);
        self.decisions.push((self.trail.len(), self.order.added()));
        self.set(self.variable(literal).literal, None);
    }

    /// The clause that forbids the cycle of a path and an edge of this literal.
    fn forbid(&mut self, literal: Literal, path: Path) -> usize {
        let mut literals: Vec<Literal> =
            path.labels.iter().chain([&literal]).map(|literal| literal ^ 1).collect();
        literals.sort_unstable();
        literals.dedup();
        self.clauses.push(Clause { literals, events: path.nodes, parents: Vec::new() });
        self.clauses.len() - 1
    }

    /// Adds the edges of the new literals, and sets what the clauses then force. Returns a clause that is false.
    fn propagate(&mut self) -> Option<usize> {
        while let Some(&literal) = self.trail.get(self.applied) {
            self.applied += 1;

            // Put the two spans into the order that the literal chooses. A cycle becomes a new clause.
            let pair = self.variable(literal).spans.map(|span| &self.spans[span as usize]);
            let first = literal as usize % 2;
            for (from, to) in pair[first].edges_to(pair[1 - first]) {
                match self.order.add(from, to, literal) {
                    Ok(moved) => self.overlaps.moved(&moved, &self.order),
                    Err(path) => return Some(self.forbid(literal, path)),
                }
            }

            if let Some(clause) = self.check_clauses(literal) {
                return Some(clause);
            }
        }
        None
    }

    /// Checks the clauses that contain the variable of a literal. Returns one whose literals are all false.
    #[inline]
    fn check_clauses(&mut self, literal: Literal) -> Option<usize> {
        for at in 0..self.variable(literal).clauses.len() {
            let clause = self.variable(literal).clauses[at];
            self.order.work += 1;

            // If only one literal is not false, it must be true.
            let literals = &self.clauses[clause].literals;
            let mut open = literals.iter().filter(|member| !self.is_true(negated(**member)));
            match (open.next().copied(), open.next()) {
                (None, _) => return Some(clause),
                (Some(only), None) if !self.is_true(only) => self.set(only, Some(clause)),
                _ => {}
            }
        }
        None
    }

    /// Resolves a false clause until only one of its literals depends on the last decision. The search then returns to
    /// the decision at which the new clause forces this literal.
    fn learn(&mut self, conflict: usize) {
        // `recent` counts the literals of the last decision that are still to be resolved. `literals` has the older
        // ones, and `met` the variables of both.
        let mut literals = Vec::new();
        let mut parents = vec![conflict];
        let mut met = FxHashSet::default();
        let mut recent = 0;
        let mut index = self.trail.len();
        let mut resolving = conflict;
        let forced = loop {
            // Sort the new literals of the clause into recent and older ones. Skip those that need no decision.
            for literal in &self.clauses[resolving].literals {
                let depth = self.variable(*literal).depth;
                if depth == Some(0) {
                    continue;
                }
                let is_new = met.insert(literal / 2);
                if is_new && depth == Some(self.decisions.len()) {
                    recent += 1;
                } else if is_new {
                    literals.push(*literal);
                }
            }

            // Replace the newest of the recent literals by the clause that forced it, unless it is the only one left.
            let newest =
                self.trail[..index].iter().rposition(|literal| met.contains(&(literal / 2)));
            index = newest.expect("the last decision caused the conflict");
            recent -= 1;
            match self.variable(self.trail[index]).reason {
                Some(reason) if recent > 0 => resolving = reason,
                _ => break negated(self.trail[index]),
            }
            parents.push(resolving);
        };

        // Go back to the newest decision that the older literals depend on.
        let depth = literals.iter().filter_map(|literal| self.variable(*literal).depth).max();
        self.undo(depth.unwrap_or(0));

        // Add the clause. It forces the remaining literal.
        literals.push(forced);
        let clause = self.clauses.len();
        for literal in &literals {
            self.variables[*literal as usize / 2].clauses.push(clause);
        }
        self.clauses.push(Clause { literals, events: Vec::new(), parents });
        self.set(forced, Some(clause));
    }

    /// Keeps only this many decisions. The order stays as it is, so most of the others need not be made again.
    fn undo(&mut self, decisions: usize) {
        let Some(&(kept, added)) = self.decisions.get(decisions) else { return };
        self.decisions.truncate(decisions);
        self.order.truncate(added);
        self.trail
            .drain(kept..)
            .for_each(|literal| self.variables[literal as usize / 2].depth = None);
        self.applied = kept;
    }

    /// Fixes the order of neighbouring spans if the other order would close a short cycle. This finds an easy conflict
    /// behind a part of the history on which the search is slow.
    fn prune(&mut self, meter: &Meter<'_>) -> Option<Option<usize>> {
        self.undo(0);
        for span in 0..self.spans.len() as u32 {
            meter.spend(std::mem::take(&mut self.order.work))?;
            for next in Vec::from_iter(self.overlaps.successors(span).take(NEIGHBOURS)) {
                for pair in [[span, next], [next, span]] {
                    let literal = self.literal(pair);
                    if self.variable(literal).depth.is_some() {
                        break;
                    }
                    let mut edges =
                        self.spans[pair[0] as usize].edges_to(&self.spans[pair[1] as usize]);
                    let Some(path) = edges.find_map(|(from, to)| self.order.path(to, from, REACH))
                    else {
                        continue;
                    };
                    let reason = self.forbid(literal, path);
                    self.set(literal ^ 1, Some(reason));
                    if let Some(conflict) = self.propagate() {
                        return Some(Some(conflict));
                    }
                }
            }
        }
        Some(None)
    }

    /// Collects what a clause depends on that is false without any decision.
    fn proof(&self, conflict: usize) -> Solution {
        let mut events = Vec::new();
        let mut spans = Vec::new();
        let mut open = vec![conflict];
        let mut met = FxHashSet::from_iter([conflict]);
        while let Some(clause) = open.pop() {
            let Clause { literals, events: cycle, parents } = &self.clauses[clause];
            events.extend(cycle);
            let variables = literals.iter().map(|literal| self.variable(*literal));
            spans.extend(variables.clone().flat_map(|variable| variable.spans));
            let reasons = variables
                .filter(|variable| variable.depth.is_some())
                .filter_map(|variable| variable.reason);
            open.extend(
                parents.iter().copied().chain(reasons).filter(|clause| met.insert(*clause)),
            );
        }
        spans.sort_unstable();
        spans.dedup();
        Solution::Conflict { events, spans }
    }
}

//! Finds cycles: strongly connected components show whether there are any, and a breadth-first search inside a
//! component finds a small one.

use crate::serializable::anomaly::{Shape, Stage};
use crate::serializable::graph::{Edge, Graph, Kind};
use crate::serializable::meter::Meter;
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, EdgeIndex, NodeIndex};
use petgraph::visit::EdgeRef;
use sim_core::CompactSort;
use std::collections::VecDeque;

/// A dependency between two transactions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    pub from: u32,
    pub to: u32,
    pub edge: Edge,
}

/// A cycle of transactions: each came before the next, and the last before the first.
#[derive(Clone, Debug)]
pub(crate) struct Cycle {
    pub stage: Stage,
    pub shape: Shape,
    pub steps: Vec<Step>,
}

/// The dependencies that a search follows, from the fewest to all.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Class {
    Writes,
    Flow,
    /// All dependencies, but no two adjacent anti-dependencies.
    Apart,
    All,
}

/// How many edges the searches in one component may follow after a cycle was found. Smaller cycles are easier to
/// read, but a search from every node would take quadratic time.
const BUDGET: usize = 1_000_000;

/// How many components of a class are reported.
const MAX_REPORTED: usize = 8;

/// The worst small cycle of each strongly connected component, class by class. Once a component has a cycle, no
/// cycles of less severe classes are reported for it. The graph must contain the edges of all stages up to `last`.
///
/// The components decide exactly whether there is a cycle of any kind, and whether there is one without adjacent
/// anti-dependencies. The levels only forbid these. Which cycle of a component is shown depends on the search.
pub(crate) fn search(graph: &Graph, last: Stage, meter: &Meter<'_>) -> Vec<Cycle> {
    // Only the nodes of components with several nodes can be on a cycle.
    let mut knotted = vec![false; graph.edges.node_count()];
    for component in kosaraju_scc(&graph.edges).iter().filter(|component| component.len() > 1) {
        component.iter().for_each(|node| knotted[node.index()] = true);
    }
    if !knotted.contains(&true) {
        return Vec::new();
    }

    // Search the most severe class first. `known` has the transactions of cycles that are at least as severe.
    let mut found: Vec<(Class, Cycle)> = Vec::new();
    for stage in Stage::ALL.into_iter().filter(|stage| *stage <= last) {
        for class in [Class::Writes, Class::Flow, Class::Apart, Class::All] {
            if meter.spend(graph.edges.edge_count()).is_none() {
                break;
            }
            let view = View::new(graph, stage, class, &knotted);
            let known: Vec<u32> = (found.iter())
                .filter(|(worse, cycle)| cycle.stage <= stage && *worse <= class)
                .flat_map(|(_, cycle)| cycle.steps.iter().map(|step| step.from))
                .collect();
            found.extend(view.cycles(graph, &known).into_iter().map(|cycle| (class, cycle)));
        }
    }
    found.into_iter().map(|(_, cycle)| cycle).collect()
}

/// The part of a graph that matters for one class of one stage. Where it matters whether an anti-dependency led to a
/// node, the view contains the node twice.
struct View {
    edges: DiGraph<(), EdgeIndex>,
    /// The original node of each node of the view.
    of: Vec<u32>,
    carries: Vec<bool>,
}

impl View {
    /// Copies the part of the graph in which the cycles of this stage and class lie, limited to the nodes `within`.
    fn new(graph: &Graph, stage: Stage, class: Class, within: &[bool]) -> View {
        // Copy the nodes. For cycles without adjacent anti-dependencies (read-write edges), each gets two layers. Layer
        // 1 means that the last dependency was an anti-dependency, so the next must not be one.
        const LEFT_OUT: u32 = u32::MAX;
        let layers = if class == Class::Apart { 2 } else { 1 };
        let mut view = View { edges: DiGraph::new(), of: Vec::new(), carries: Vec::new() };
        let mut indices = vec![LEFT_OUT; within.len()];
        for node in (0..within.len()).filter(|node| within[*node]) {
            indices[node] = view.of.len() as u32;
            for _ in 0..layers {
                view.edges.add_node(());
                view.of.push(node as u32);
                view.carries.push(node >= graph.transactions);
            }
        }

        // Copy each edge that the class may follow, once for each layer.
        for edge in graph.edges.edge_references() {
            let from = indices[edge.source().index()];
            let to = indices[edge.target().index()];
            let kind = edge.weight().kind;
            if from == LEFT_OUT || to == LEFT_OUT || !follows(class, stage, kind) {
                continue;
            }

            for layer in 0..layers {
                let Some(next_layer) = layer_after(kind, class, layer) else { continue };
                let source = NodeIndex::new((from + layer) as usize);
                let target = NodeIndex::new((to + next_layer) as usize);
                view.edges.add_edge(source, target, edge.id());
            }
        }
        view
    }

    /// The components that contain a cycle, each sorted. No edge leads from a node to itself.
    fn components(&self) -> Vec<Vec<u32>> {
        let mut components: Vec<Vec<u32>> = kosaraju_scc(&self.edges)
            .into_iter()
            .filter(|component| component.len() > 1)
            .map(|component| component.into_iter().map(|node| node.index() as u32).collect())
            .collect();
        components
            .iter_mut()
            .for_each(|component: &mut Vec<u32>| component.compact_sort_by(Ord::cmp));
        components.compact_sort_by(Ord::cmp);
        components
    }

    /// A small cycle of each component, except for components with a node that is already known.
    fn cycles(&self, graph: &Graph, known: &[u32]) -> Vec<Cycle> {
        let mut is_known = vec![false; graph.edges.node_count()];
        known.iter().for_each(|node| is_known[*node as usize] = true);
        let mut component_of = vec![u32::MAX; self.of.len()];
        let mut cycles = Vec::new();
        for (number, component) in (0..).zip(self.components()) {
            if component.iter().any(|index| is_known[self.of[*index as usize] as usize]) {
                continue;
            }
            component.iter().for_each(|index| component_of[*index as usize] = number);
            cycles.extend(self.smallest(graph, &component, &component_of));
            if cycles.len() == MAX_REPORTED {
                break;
            }
        }
        cycles
    }

    fn smallest(&self, graph: &Graph, component: &[u32], component_of: &[u32]) -> Option<Cycle> {
        let mut search = Search::new(self, component_of);
        let mut best: Option<(u32, Vec<EdgeIndex>)> = None;
        for start in component.iter().filter(|index| !self.carries[**index as usize]) {
            let limit = best.as_ref().map_or(u32::MAX, |(length, _)| *length);
            best = search.from(*start, graph, limit).or(best);
            let shortest = best.as_ref().is_some_and(|(length, _)| *length == 2);
            if shortest || (best.is_some() && search.followed > BUDGET) {
                break;
            }
        }
        best.map(|(_, path)| name(graph, &path))
    }
}

fn follows(class: Class, stage: Stage, kind: Kind) -> bool {
    kind.stage() <= stage
        && match kind {
            Kind::WriteRead => class >= Class::Flow,
            Kind::ReadWrite => class >= Class::Apart,
            _ => true,
        }
}

/// The layer to which an edge leads from `layer`. None if it would be the second anti-dependency in a row.
fn layer_after(kind: Kind, class: Class, layer: u32) -> Option<u32> {
    match (kind, class) {
        (Kind::Through, _) => Some(layer),
        (Kind::ReadWrite, Class::Apart) if layer == 1 => None,
        (Kind::ReadWrite, Class::Apart) => Some(1),
        _ => Some(0),
    }
}

/// Breadth-first searches in one component. A step through a carrier costs nothing, so each dependency costs one.
struct Search<'v> {
    view: &'v View,
    component_of: &'v [u32],
    /// For each node: the last search that reached it, its distance then, and the edge that led to it.
    reached: Vec<(u32, u32, EdgeIndex)>,
    searches: u32,
    followed: usize,
}

impl<'v> Search<'v> {
    fn new(view: &'v View, component_of: &'v [u32]) -> Self {
        let reached = vec![(0, 0, EdgeIndex::end()); view.of.len()];
        Search { view, component_of, reached, searches: 0, followed: 0 }
    }

    /// Finds the shortest path from a node back to itself, and its length, if it is shorter than the limit.
    fn from(&mut self, start: u32, graph: &Graph, limit: u32) -> Option<(u32, Vec<EdgeIndex>)> {
        self.searches += 1;

        // Search breadth-first. An edge out of a carrier (a node that only bundles edges) has the length 0, so its
        // target goes to the front of the queue.
        let mut queue = VecDeque::from([(start, 0)]);
        let mut shortest = limit;
        let mut closing_edge = None;
        while let Some((index, distance)) = queue.pop_front() {
            if distance >= shortest {
                break;
            }
            // Skip an entry whose node has been reached by a shorter path since.
            let (search, nearest, _) = self.reached[index as usize];
            if index != start && search == self.searches && nearest < distance {
                continue;
            }

            for edge in self.view.edges.edges(NodeIndex::new(index as usize)) {
                self.followed += 1;
                let next = edge.target().index();
                if self.component_of[next] != self.component_of[start as usize] {
                    continue;
                }

                // Keep an edge back to the start if it closes the shortest cycle so far.
                let is_free = graph.edges[*edge.weight()].kind == Kind::Through;
                let further = distance + u32::from(!is_free);
                if next == start as usize {
                    if further < shortest {
                        shortest = further;
                        closing_edge = Some(edge.id());
                    }
                    continue;
                }

                // Otherwise continue at its target, if this is the shortest path to it so far.
                let (search, nearest, _) = self.reached[next];
                if search == self.searches && nearest <= further {
                    continue;
                }
                self.reached[next] = (self.searches, further, edge.id());
                if is_free {
                    queue.push_front((next as u32, further));
                } else {
                    queue.push_back((next as u32, further));
                }
            }
        }

        Some((shortest, self.path(start, closing_edge?)))
    }

    fn path(&self, start: u32, last: EdgeIndex) -> Vec<EdgeIndex> {
        let mut path = Vec::new();
        let mut edge = last;
        while let Some((from, _)) = self.view.edges.edge_endpoints(edge) {
            path.push(self.view.edges[edge]);
            if from.index() == start as usize {
                break;
            }
            edge = self.reached[from.index()].2;
        }
        path.reverse();
        path
    }
}

/// Turns a cycle into dependencies between transactions, and names it.
fn name(graph: &Graph, path: &[EdgeIndex]) -> Cycle {
    // Make a step of each edge. An edge out of a carrier (a node that only bundles edges) extends the last step
    // instead.
    let mut steps: Vec<Step> = Vec::new();
    for edge in path {
        let Some((from, to)) = graph.edges.edge_endpoints(*edge) else { continue };
        let from = from.index() as u32;
        let to = to.index() as u32;
        let edge = graph.edges[*edge];
        match steps.last_mut() {
            Some(step) if edge.kind == Kind::Through => {
                step.to = to;
                step.edge.after = step.edge.after.min(edge.after);
            }
            _ => steps.push(Step { from, to, edge }),
        }
    }

    // Name the shape by the number of anti-dependencies (read-write edges), and by whether two follow each other.
    let kinds: Vec<Kind> = steps.iter().map(|step| step.edge.kind).collect();
    let is_anti = |at: usize| kinds[at % kinds.len()] == Kind::ReadWrite;
    let count = (0..kinds.len()).filter(|at| is_anti(*at)).count();
    let adjacent = (0..kinds.len()).any(|at| is_anti(at) && is_anti(at + 1));
    let shape = match count {
        0 if kinds.contains(&Kind::WriteRead) => Shape::Flow,
        0 => Shape::Writes,
        1 => Shape::Single,
        _ if adjacent => Shape::Skew,
        _ => Shape::Apart,
    };

    let stage = kinds.iter().map(|kind| kind.stage()).max().unwrap_or(Stage::Data);
    Cycle { stage, shape, steps }
}

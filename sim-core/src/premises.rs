//! How a check names the facts from which it concludes, so that the counterexample can start with them.
//!
//! A check remembers as little as it can, because it runs in every step of every run. So it does not keep the steps
//! that made its facts. It describes them when it finds a violation, and only the one run with a trace looks them up.
//!
//! Users write a [`Violation`](crate::Violation) as a literal with two fields. The descriptions therefore wait in a
//! variable of the thread until the violation is reported.

use crate::context::{Effect, Target};
use crate::fact::{Claim, Fact};
use crate::foreign::is_foreign;
use crate::observe::{Cause, Step};
use crate::process::{NodeId, Process};
use crate::service::RequestId;
use results::trace::{Argument, Premise};
use std::any::Any;
use std::cell::RefCell;

/// A fact that many nodes have made, such as a vote, is cited for at most this many of them.
const MAX_NODES: usize = 4;

/// Names the facts behind the violation that the check returns next. The counterexample lists them first, in the order
/// of time, and its diagram has their steps.
///
/// ```
/// # use sim_core::{Fact, NodeId, Property, because};
/// # const ONE_LEADER: Property = Property::safety("one-leader", "a term has one leader");
/// # let (other, term) = (NodeId(0), 3);
/// because(move |past| {
///     let elections = past.claimed(|fact| *fact == Fact::Leads { epoch: term });
///     elections.by(other).first(format!("wins term {term}"));
///     past.now("wins the same term");
/// });
/// let violation = ONE_LEADER.violation(format!("term {term} has two leaders"));
/// ```
pub fn because(cite: impl FnOnce(&Past) + 'static) {
    keep(Box::new(cite));
}

type Citations = Box<dyn FnOnce(&Past)>;

/// The citations of the current step. Where there are several, the first counts, as the first violation does.
#[derive(Default)]
struct Waiting {
    /// Those whose violation does not exist yet.
    next: Option<Citations>,
    by_property: Vec<(&'static str, Option<Citations>)>,
}

thread_local! {
    static WAITING: RefCell<Waiting> = RefCell::default();
}

#[cold]
fn keep(citations: Citations) {
    WAITING.with_borrow_mut(|waiting| {
        waiting.next.get_or_insert(citations);
    });
}

/// Gives the last citations to a violation of this property.
#[cold]
pub(crate) fn assign(property: &'static str) {
    WAITING.with_borrow_mut(|waiting| {
        let citations = waiting.next.take();
        if waiting.by_property.iter().all(|(known, _)| *known != property) {
            waiting.by_property.push((property, citations));
        }
    });
}

/// What the nodes have done so far. Of foreign code, such as a tokio service, it has only the starts and the facts.
#[derive(Default)]
pub struct Past {
    events: Vec<Event>,
    /// The number and the node of the violating step, and the facts that its check has cited.
    now: u64,
    node: NodeId,
    cited: RefCell<Vec<Premise>>,
}

struct Event {
    kind: Kind,
    step: u64,
    effect: Option<usize>,
    node: NodeId,
    /// The other end of a message. None for a message to all.
    peer: Option<NodeId>,
    content: Box<dyn Any>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Start,
    Receipt,
    Request,
    Send,
    Reply,
    Write,
    Claim,
}

impl Past {
    /// The steps in which nodes have sent such a message. Name its type: `|message: &Message| …`.
    pub fn sent<M: 'static>(&self, is: impl Fn(&M) -> bool) -> Steps<'_> {
        self.find(Kind::Send, &|content| content.downcast_ref().is_some_and(&is))
    }

    /// The steps in which nodes have received such a message.
    pub fn received<M: 'static>(&self, is: impl Fn(&M) -> bool) -> Steps<'_> {
        self.find(Kind::Receipt, &|content| content.downcast_ref().is_some_and(&is))
    }

    /// The steps in which nodes have appended such a record.
    pub fn written<R: 'static>(&self, is: impl Fn(&R) -> bool) -> Steps<'_> {
        self.find(Kind::Write, &|content| content.downcast_ref().is_some_and(&is))
    }

    /// The steps in which nodes have claimed such a fact.
    pub fn claimed(&self, is: impl Fn(&Fact) -> bool) -> Steps<'_> {
        self.claims(&is)
    }

    /// The steps in which nodes have received this request of a client.
    pub fn requested(&self, id: RequestId) -> Steps<'_> {
        self.find(Kind::Request, &|content| content.downcast_ref() == Some(&id))
    }

    /// The steps in which nodes have answered this request.
    pub fn answered(&self, id: RequestId) -> Steps<'_> {
        self.find(Kind::Reply, &|content| content.downcast_ref() == Some(&id))
    }

    /// The steps in which nodes have started or restarted.
    pub fn started(&self) -> Steps<'_> {
        self.find(Kind::Start, &|_| true)
    }

    /// Cites the step with this [`number`](Step::number). The words say what its node does: `takes the token`.
    pub fn step(&self, number: u64, words: impl Into<String>) {
        self.cite(number, None, words.into());
    }

    /// Cites the violating step.
    pub fn now(&self, words: impl Into<String>) {
        self.step(self.now, words);
    }

    /// The node of the violating step.
    pub fn node(&self) -> NodeId {
        self.node
    }

    #[inline(never)]
    fn claims(&self, is: &dyn Fn(&Fact) -> bool) -> Steps<'_> {
        self.find(Kind::Claim, &|content| content.downcast_ref().is_some_and(is))
    }

    #[inline(never)]
    fn find(&self, kind: Kind, is: &dyn Fn(&dyn Any) -> bool) -> Steps<'_> {
        let found = self.events.iter().filter(|event| event.kind == kind && is(&*event.content));
        Steps { past: self, found: found.collect() }
    }

    #[inline(never)]
    fn cite(&self, step: u64, effect: Option<usize>, words: String) {
        self.cited.borrow_mut().push(Premise { step, effect, words });
    }
}

/// Some steps of the [`Past`], in the order of time. Citing them does nothing if there are none.
#[must_use = "cite them with `first`, `last` or `each_node`"]
pub struct Steps<'a> {
    past: &'a Past,
    found: Vec<&'a Event>,
}

impl Steps<'_> {
    /// Only those of this node.
    pub fn by(mut self, node: NodeId) -> Self {
        self.found.retain(|event| event.node == node);
        self
    }

    /// Only those whose message goes to this node, or comes from it.
    pub fn with(mut self, peer: NodeId) -> Self {
        self.found.retain(|event| event.peer.is_none_or(|other| other == peer));
        self
    }

    /// Only those before the violating step.
    pub fn earlier(mut self) -> Self {
        self.found.retain(|event| event.step < self.past.now);
        self
    }

    /// Only the first step of each of a few nodes.
    pub fn once_per_node(mut self) -> Self {
        let mut nodes = Vec::new();
        self.found.retain(|event| {
            let is_new = nodes.len() < MAX_NODES && !nodes.contains(&event.node);
            nodes.extend(is_new.then_some(event.node));
            is_new
        });
        self
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.found.is_empty()
    }

    /// Cites the first one. The words say what its node does: `votes for n2`.
    pub fn first(self, words: impl Into<String>) {
        self.cite(0..1, words.into());
    }

    /// Cites the last one.
    pub fn last(self, words: impl Into<String>) {
        let count = self.found.len();
        self.cite(count.saturating_sub(1)..count, words.into());
    }

    /// Cites the first step of each node, for up to four nodes.
    pub fn each_node(self, words: impl Into<String>) {
        self.once_per_node().cite(0..MAX_NODES, words.into());
    }

    #[inline(never)]
    fn cite(self, positions: std::ops::Range<usize>, words: String) {
        for event in positions.filter_map(|position| self.found.get(position)) {
            self.past.cite(event.step, event.effect, words.clone());
        }
    }
}

/// Records the past of a run with a trace, and looks up the facts behind its violations.
#[doc(hidden)]
#[derive(Default)]
pub struct Arguments {
    past: Past,
    pub found: Vec<Argument>,
}

impl Arguments {
    /// Forgets the citations of earlier steps, whose violations were not the first of their property.
    pub fn begin_step(&mut self, node: NodeId) {
        self.past.node = node;
        WAITING.take();
    }

    /// Records a step, before the checks see it.
    #[inline(never)]
    pub fn observe<P: Process>(&mut self, step: &Step<'_, P>) {
        let place = (step.number, step.node);
        match step.cause {
            Cause::Boot => self.add(place, Kind::Start, None, None, Box::new(())),
            _ if const { is_foreign::<P>() } => {}
            Cause::Message { from, message } => {
                self.add(place, Kind::Receipt, None, Some(from), boxed(message))
            }
            Cause::Request(request) => {
                self.add(place, Kind::Request, None, None, boxed(&request.id))
            }
            _ => {}
        }

        for (position, effect) in step.effects.iter().enumerate() {
            let (kind, peer, content) = match effect {
                Effect::Claim(Claim { group: 0, fact }) => (Kind::Claim, None, boxed(fact)),
                _ if const { is_foreign::<P>() } => continue,
                Effect::Send { to: Target::One(to), message } => {
                    (Kind::Send, Some(*to), boxed(message))
                }
                Effect::Send { message, .. } => (Kind::Send, None, boxed(message)),
                Effect::Append { record, .. } => (Kind::Write, None, boxed(record)),
                Effect::Reply { id, answer: crate::Answer::Done(_) } => {
                    (Kind::Reply, None, boxed(id))
                }
                _ => continue,
            };
            self.add(place, kind, Some(position), peer, content);
        }
    }

    #[inline(never)]
    fn add(
        &mut self,
        (step, node): (u64, NodeId),
        kind: Kind,
        effect: Option<usize>,
        peer: Option<NodeId>,
        content: Box<dyn Any>,
    ) {
        self.past.events.push(Event { kind, step, effect, node, peer, content });
    }

    /// Looks up what the check has cited for the violation of a property in the step with this number.
    pub fn conclude(&mut self, property: &'static str, step: u64) {
        // A violation that is written as a literal has not taken its citations yet.
        assign(property);
        let citations = WAITING.with_borrow_mut(|waiting| {
            let own = waiting.by_property.iter_mut().find(|(known, _)| *known == property);
            own.and_then(|(_, citations)| citations.take())
        });

        self.past.now = step;
        if let Some(cite) = citations {
            cite(&self.past);
        }
        self.found.push(Argument { property, step, premises: self.past.cited.take() });
    }
}

#[inline(never)]
fn boxed<T: Clone + 'static>(content: &T) -> Box<dyn Any> {
    Box::new(content.clone())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Property;

    const FIRST: Property = Property::safety("first", "");
    const SECOND: Property = Property::safety("second", "");

    /// Six nodes send their number twice, in the steps 1 to 12.
    fn after_sends() -> Arguments {
        let mut arguments = Arguments::default();
        for step in 1..=12 {
            let node = NodeId((step as u32 - 1) % 6);
            arguments.add((step, node), Kind::Send, Some(0), None, boxed(&node.0));
        }
        arguments.begin_step(NodeId(0));
        arguments
    }

    fn steps(argument: &Argument) -> Vec<u64> {
        argument.premises.iter().map(|premise| premise.step).collect()
    }

    #[test]
    fn a_citation_finds_its_steps() {
        let mut arguments = after_sends();
        because(|past| {
            past.sent(|number: &u32| *number == 1).first("");
            past.sent(|_: &u32| true).by(NodeId(2)).last("");
            past.sent(|number: &u32| *number > 0).each_node("");
            past.sent(|_: &u64| true).last("another type");
            past.received(|_: &u32| true).first("another kind");
            past.now("");
        });
        arguments.conclude(FIRST.name, 13);
        assert_eq!(steps(&arguments.found[0]), [2, 9, 2, 3, 4, 5, 13]);
    }

    #[test]
    fn each_violation_gets_its_own_citations() {
        let mut arguments = after_sends();
        for (property, step) in [(FIRST, 1), (SECOND, 2), (FIRST, 3)] {
            because(move |past| past.step(step, ""));
            property.violation("");
        }
        arguments.conclude(SECOND.name, 13);
        arguments.conclude(FIRST.name, 13);
        assert_eq!(Vec::from_iter(arguments.found.iter().map(steps)), [[2], [1]]);

        because(|past| past.now(""));
        arguments.begin_step(NodeId(0));
        arguments.conclude(FIRST.name, 14);
        assert_eq!(steps(&arguments.found[2]), [0; 0], "the citation belongs to an earlier step");
    }
}

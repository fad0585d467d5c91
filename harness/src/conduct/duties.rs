//! Steps that are due. A node that omits one often loses only time, because a retry or another node makes up for it.

use super::{Check, excerpt};
use sim_core::context::{Kinds, Target};
use sim_core::outcome::EXPECTED;
use sim_core::{
    Cause, Effect, Evidence, Fact, NodeId, Nodes, Process, Property, RequestId, Span, Step, Time,
};
use std::cell::Cell;
use std::fmt::{Arguments, Debug};

/// Checked for the protocols that declare their [`Duties`].
pub const DUTIES: Property =
    Property::safety("duties", "a node takes each step of the algorithm exactly when it is due");

/// The error completes the sentence "the node did not …".
pub type Due = Result<(), &'static str>;

/// A duty, and whether the node has met it.
#[inline]
pub fn must(duty: &'static str, is_met: bool) -> Due {
    if is_met { Ok(()) } else { Err(duty) }
}

/// The duties of one node. The value remembers what the node has received since its start.
pub trait Duties<P: Process>: Default + 'static {
    /// Checks one call of the node's code.
    fn check(&mut self, turn: &Turn<'_, P>) -> Due;
}

/// One call of a node's code with all of its effects, whether or not they wait for a sync.
#[non_exhaustive]
pub struct Turn<'a, P: Process> {
    /// The node after the call.
    pub node: &'a P,
    /// Its identity.
    pub me: NodeId,
    /// Why it was called.
    pub cause: &'a Cause<'a, P>,
    /// The whole cluster.
    pub nodes: &'a Nodes<P>,
    step: &'a Step<'a, P>,
    held: &'a [Effect<P>],
    /// The value that a failed duty has expected.
    expected: &'a Cell<Option<String>>,
}

impl<P: Process> Turn<'_, P> {
    /// Like [`must`], with the value that the duty expects.
    #[inline]
    pub fn expects(&self, duty: &'static str, is_met: bool, value: Arguments<'_>) -> Due {
        if !is_met {
            note(self.expected, value);
        }
        must(duty, is_met)
    }

    /// The duty to send exactly this message.
    pub fn must_send(&self, duty: &'static str, to: NodeId, message: &P::Message) -> Due
    where
        P::Message: PartialEq,
    {
        self.expects(
            duty,
            self.sends(to, &|sent| sent == message),
            format_args!("`{message:?}` to {to}"),
        )
    }

    /// The time of the node's clock.
    pub fn now(&self) -> Time {
        self.nodes.clock(self.step.machine, self.step.at)
    }

    /// The other nodes.
    pub fn peers(&self) -> impl Iterator<Item = NodeId> {
        (0..self.nodes.len() as u32).map(NodeId).filter(|node| *node != self.me)
    }

    /// Whether it sends such a message to this node.
    pub fn sends(&self, receiver: NodeId, is_wanted: &dyn Fn(&P::Message) -> bool) -> bool {
        self.has(|effect| match effect {
            Effect::Send { to: Target::One(to), message } => *to == receiver && is_wanted(message),
            Effect::Send { to: Target::Peers, message } => {
                receiver != self.me && is_wanted(message)
            }
            _ => false,
        })
    }

    /// Whether it sends such a message to every other node.
    pub fn broadcasts(&self, is_wanted: &dyn Fn(&P::Message) -> bool) -> bool {
        let is_broadcast = |effect: &Effect<P>| match effect {
            Effect::Send { to: Target::Peers, message } => is_wanted(message),
            _ => false,
        };
        self.has(is_broadcast) || self.peers().all(|node| self.sends(node, is_wanted))
    }

    /// Whether it answers or refuses this request.
    pub fn replies(&self, request: RequestId) -> bool {
        self.has(|effect| matches!(effect, Effect::Reply { id, .. } if *id == request))
    }

    /// Whether it answers each request of a client that it executes.
    pub fn replies_to_executed(&self) -> bool {
        !self.has(|effect| {
            let Effect::Claim(claim) = effect else { return false };
            let Fact::Executes { client, number, .. } = claim.fact else { return false };
            let client = NodeId::client(client);
            !client.names_a_leader() && !self.replies(RequestId { client, number })
        })
    }

    /// The time to which it sets a timer, if it does.
    pub fn sets(&self, wanted: P::Timer) -> Option<Span> {
        self.step.effects.iter().rev().find_map(|effect| match effect {
            Effect::SetTimer { timer, after } if *timer == wanted => Some(*after),
            _ => None,
        })
    }

    /// All timers that it sets.
    pub fn timers(&self) -> impl Iterator<Item = (P::Timer, Span)> {
        self.step.effects.iter().filter_map(|effect| match effect {
            Effect::SetTimer { timer, after } => Some((*timer, *after)),
            _ => None,
        })
    }

    /// Whether a timer runs after the call.
    pub fn awaits(&self, timer: P::Timer) -> bool {
        self.nodes.has_timer(self.step, timer)
    }

    /// Whether a timer runs if and only if it is needed, and is set to no other time than this one.
    pub fn keeps(&self, timer: P::Timer, is_needed: bool, time: Span) -> bool {
        let keeps =
            self.awaits(timer) == is_needed && self.sets(timer).is_none_or(|after| after == time);
        if !keeps {
            note_timer(self.expected, &timer, is_needed.then_some(time));
        }
        keeps
    }

    /// Whether the call has any effect on a timer.
    #[inline]
    pub fn touches_timers(&self) -> bool {
        matches!(self.cause, Cause::Boot | Cause::Timer(_))
            || self.step.effects.iter().any(|effect| {
                matches!(effect, Effect::SetTimer { .. } | Effect::CancelTimer { .. })
            })
    }

    /// The records that it appends.
    pub fn records(&self) -> impl Iterator<Item = &P::Record> {
        self.step.effects.iter().filter_map(|effect| match effect {
            Effect::Append { record, .. } => Some(record),
            _ => None,
        })
    }

    /// Whether it syncs such records before it sends anything else.
    #[inline]
    pub fn forces(&self, is_wanted: &dyn Fn(&P::Record) -> bool) -> bool {
        if !self.step.kinds.any_of(Kinds::WRITES) {
            return true;
        }
        let mut is_open = false;
        for effect in self.step.effects {
            match effect {
                Effect::Append { record, .. } => is_open |= is_wanted(record),
                Effect::Sync => is_open = false,
                Effect::Send { .. } | Effect::Reply { .. } if is_open => return false,
                _ => {}
            }
        }
        !is_open
    }

    #[inline]
    fn has(&self, is_wanted: impl Fn(&Effect<P>) -> bool) -> bool {
        self.step.effects.iter().any(&is_wanted) || self.held.iter().any(&is_wanted)
    }
}

/// The duties of all nodes.
#[derive(Default)]
pub(crate) struct Dutiful<D> {
    nodes: Vec<D>,
    turns: u64,
    expected: Cell<Option<String>>,
}

impl<P: Process, D: Duties<P>> Check<P> for Dutiful<D> {
    /// Checks the duties of the node that took the step, and describes the first that it has missed.
    fn step(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Option<String> {
        // Skip steps in which the node's code does not run. At a start, forget what the node had received.
        let index = step.machine as usize;
        match step.cause {
            Cause::Synced | Cause::Killed => return None,
            Cause::Boot => {
                self.nodes.resize_with(nodes.len(), D::default);
                *self.nodes.get_mut(index)? = D::default();
            }
            _ => self.turns += 1,
        }

        // Show the step to the node's duties, with the effects that still wait for the disk.
        let node = nodes.process(step.machine)?;
        let held = nodes.held_back(step);
        let turn = Turn {
            node,
            me: step.node,
            cause: &step.cause,
            nodes,
            step,
            held,
            expected: &self.expected,
        };
        let duties = self.nodes.get_mut(index)?;
        let Err(duty) = duties.check(&turn) else { return None };

        // Report the missed duty: what was expected, and what the node did instead.
        let expected = self.expected.take().unwrap_or_else(|| format!("it must {duty}"));
        let occasion = occasion(&step.cause);
        let actual = actual(&turn);
        Some(format!(
            "{} did not {duty}, after {occasion}{EXPECTED}{expected}\nActual: {actual}",
            step.node
        ))
    }

    fn evidence(&self) -> Evidence {
        Evidence::new(self.turns, "steps")
    }
}

#[cold]
fn note(expected: &Cell<Option<String>>, value: Arguments<'_>) {
    expected.set(Some(value.to_string()));
}

#[cold]
fn note_timer(expected: &Cell<Option<String>>, timer: &dyn Debug, time: Option<Span>) {
    match time {
        Some(time) => note(expected, format_args!("the timer `{timer:?}` runs for {time}")),
        None => note(expected, format_args!("the timer `{timer:?}` does not run")),
    }
}

/// What the node has received and done, and its state.
#[cold]
fn actual<P: Process>(turn: &Turn<'_, P>) -> String {
    let mut acts = Acts::default();
    if let Cause::Message { message, .. } = turn.cause {
        acts.add(format_args!("received `{message:?}`"));
    }

    for effect in turn.step.effects.iter().chain(turn.held) {
        match effect {
            Effect::Send { to, message } => acts.sends(message, *to),
            Effect::Reply { id, .. } => acts.add(format_args!("answered {id}")),
            Effect::Append { record, .. } => acts.add(format_args!("wrote `{record:?}`")),
            Effect::Sync => acts.add(format_args!("synced")),
            Effect::SetTimer { timer, after } => {
                acts.add(format_args!("set `{timer:?}` to {after}"))
            }
            Effect::CancelTimer { timer } => acts.add(format_args!("stopped `{timer:?}`")),
            _ => {}
        }
    }
    acts.with_state(&turn.node.state_summary())
}

#[derive(Default)]
struct Acts {
    all: Vec<String>,
    has_sent: bool,
}

impl Acts {
    fn add(&mut self, act: Arguments<'_>) {
        self.all.push(excerpt(&act.to_string(), 0));
    }

    fn sends(&mut self, message: &dyn Debug, to: Target) {
        self.has_sent = true;
        match to {
            Target::One(node) => self.add(format_args!("sent `{message:?}` to {node}")),
            Target::Peers => self.add(format_args!("sent `{message:?}` to all")),
        }
    }

    fn with_state(mut self, state: &str) -> String {
        const MAX: usize = 10;
        if let more @ 2.. = self.all.len().saturating_sub(MAX) {
            self.all.truncate(MAX);
            self.all.push(format!("did {more} other things"));
        }
        if !self.has_sent {
            self.all.push("sent no message to a node".to_owned());
        }
        format!("it {}. Its state: {}", sim_core::words::join(&self.all), excerpt(state, 0))
    }
}

#[cold]
fn occasion<P: Process>(cause: &Cause<'_, P>) -> String {
    match cause {
        Cause::Message { from, message } => format!("`{}` from {from}", P::KINDS[P::kind(message)]),
        Cause::Request(request) => format!("the request {}", request.id),
        Cause::Timer(timer) => format!("its timer `{timer:?}`"),
        _ => "its start".to_owned(),
    }
}

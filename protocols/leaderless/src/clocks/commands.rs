//! Each command and each message causes exactly its event, and clients get true answers.

use super::properties::EVENTS_COUNTED;
use super::service::{Command, Reading};
use super::{Clocks, Event};
use crate::checks::{appended, sent};
use checkers::kit::Highlights;
use sim_core::{
    Answer, Cause, Effect, Evidence, Highlight, Invariant, Machine, NodeId, Nodes, RequestId, Step,
    VecMap, Violation,
};
use std::collections::VecDeque;

/// The last event of a node, and what it must still send.
struct Owed {
    last: Event,
    replies: VecDeque<(RequestId, Answer<bool>)>,
    messages: VecDeque<(NodeId, Event)>,
}

#[derive(Default)]
pub struct Commands {
    owed: VecMap<Machine, Owed>,
    count: u64,
    /// The receiver, the sender and the event of each receipt.
    receipts: Highlights<(NodeId, NodeId, Event)>,
}

impl Invariant<Clocks> for Commands {
    const PROPERTIES: &'static [&'static str] = &[EVENTS_COUNTED.name];

    fn check(&mut self, nodes: &Nodes<Clocks>, step: &Step<'_, Clocks>) -> Result<(), Violation> {
        let Some(Clocks { last, .. }) = nodes.process(step.machine) else { return Ok(()) };
        if matches!(step.cause, Cause::Boot) {
            let (replies, messages) = Default::default();
            self.owed.insert(step.machine, Owed { last: last.clone(), replies, messages });
        }
        let Some(owed) = self.owed.get_mut(&step.machine) else { return Ok(()) };
        let me = step.node;
        let (is_event, is_update) = match step.cause {
            Cause::Message { from, .. } => {
                self.receipts.push(step.at, (me, from, last.clone()));
                (true, false)
            }
            Cause::Request(request) => {
                self.count += 1;
                let (node, command) = &request.op;
                let succeeds = match command {
                    _ if *node != me => false,
                    Command::Update => true,
                    Command::Send(to) => to.index() < nodes.len(),
                    Command::Expect(Reading::Lamport(time)) => *time == last.lamport,
                    Command::Expect(Reading::Vector(clock)) => *clock == last.vector,
                    Command::Expect(Reading::Version(clock)) => *clock == last.version,
                };
                owed.replies.push_back((request.id, Answer::Done(succeeds)));
                if let (true, Command::Send(to)) = (succeeds, command) {
                    owed.messages.push_back((*to, last.clone()));
                }
                (
                    succeeds && !matches!(command, Command::Expect(_)),
                    succeeds && *command == Command::Update,
                )
            }
            _ => (false, false),
        };
        let before = std::mem::replace(&mut owed.last, last.clone());
        let is_counted = last.vector.get(me) == before.vector.get(me) + u64::from(is_event)
            && last.version.get(me) == before.version.get(me) + u64::from(is_update);
        EVENTS_COUNTED.require(is_counted, || {
            format!("{me} miscounts its own events: ({last:?}) follows ({before:?})")
        })?;
        EVENTS_COUNTED.require(appended(step).eq(is_event.then_some(last)), || {
            format!("{me} does not store each event once")
        })?;
        for (to, message) in sent(step) {
            let due = owed.messages.pop_front();
            let is_due = due.is_some_and(|due| (due.0, &due.1) == (to, message));
            EVENTS_COUNTED.require(is_due, || {
                format!("{me} sent {to} another message than the client asked for")
            })?;
        }
        for effect in step.effects {
            if let Effect::Reply { id, answer } = effect {
                let is_right = owed.replies.pop_front() == Some((*id, answer.clone()));
                EVENTS_COUNTED.require(is_right, || format!("{me} gave a wrong answer to {id}"))?;
            }
        }
        let is_done = owed.messages.is_empty() && owed.replies.is_empty();
        EVENTS_COUNTED.require(is_done || nodes.waits_for_disk(step.machine), || {
            format!("{me} did not complete a command")
        })
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == EVENTS_COUNTED.name).then(|| Evidence::new(self.count, "commands"))
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.receipts.show(|(node, from, event)| {
            let text = format!("{node} receives a message from {from}, and now has {event:?}");
            ("received messages", text)
        })
    }
}

//! S6: a reply, an event or an acknowledgement reports only transactions that are on disk. In the other
//! direction, every event of a committed transaction is acknowledged or becomes a dead letter.

use super::history::{SagaHistories, SagaHistory};
use crate::saga::promises::MESSAGE_IFF_STATE;
use crate::saga::{Event, Message, Saga, Sagas, Style, Verdict, What, number};
use sim_core::context::Target;
use sim_core::{
    Cause, Claim, Effect, Fact, Invariant, NodeId, Nodes, Step, Time, VecMap, Violation,
};
use std::collections::BTreeMap;

/// An event, identified by its sender and its number there.
type Place = (NodeId, u64);

/// Compares messages with the transactions on disk.
#[derive(Clone, Debug, Default)]
pub struct MessageIffState<S: Sagas> {
    histories: SagaHistories<S>,
    /// Received events.
    events: BTreeMap<Place, Event<S>>,
    /// Events of committed transactions that are not acknowledged yet, each with the true time of its
    /// transaction.
    open: VecMap<Place, Time>,
}

impl<S: Sagas> MessageIffState<S> {
    /// Describes an event that has been open since before this time, if there is one.
    pub fn open(&self, before: Time) -> Option<String> {
        let (place, _) = self.open.iter().find(|(_, since)| **since < before)?;
        Some(format!("the event of transaction {} of {} was not acknowledged", place.1, place.0))
    }

    fn claim(&mut self, nodes: &Nodes<Saga<S>>, step: &Step<'_, Saga<S>>, fact: &Fact) {
        let is_new = self.histories.see::<()>(nodes, step, fact, |_| Ok(())).unwrap_or(false);
        let process = nodes.process(step.machine);
        let tells = process.is_some_and(|p| p.config().style == Style::Choreographed);
        match *fact {
            Fact::Does { local, .. }
            | Fact::Undoes { local, .. }
            | Fact::Declines { local, .. }
                if is_new && tells =>
            {
                self.open.insert((step.node, local), step.at);
            }
            Fact::DeadLetters { local, .. } => {
                self.open.remove(&(step.node, local));
            }
            _ => {}
        }
    }

    /// Whether the content of a message is true.
    fn is_true(&self, to: NodeId, message: &Message<S>) -> bool {
        let history = |saga| self.histories.get(number(saga));
        let is = |saga, holds: &dyn Fn(&SagaHistory) -> bool| history(saga).is_some_and(holds);
        match message {
            Message::Reply { saga, step, verdict }
            | Message::Compensated { saga, step, verdict } => is(*saga, &|history| match verdict {
                Verdict::Done | Verdict::TooLate => history.was_done(*step),
                Verdict::Declined(_) | Verdict::Undone => {
                    history.was_declined(*step) || history.was_undone(*step)
                }
                Verdict::NotNow => true,
            }),
            Message::Event(event) => is(event.saga, &|history| match event.what {
                What::Done => history.was_done(event.step),
                What::Failed(_) => history.was_declined(event.step),
                What::Undone(_) => history.was_undone(event.step),
            }),
            Message::Ack { number } => match self.events.get(&(to, *number)) {
                Some(event) => is(event.saga, &|history| is_handled(event, history)),
                // No event has this number.
                None => false,
            },
            // Questions and orders claim nothing. Other checks examine semantic locks and the log in the
            // store.
            _ => true,
        }
    }
}

/// Whether the service has done what an event asks for.
fn is_handled<S: Sagas>(event: &Event<S>, history: &SagaHistory) -> bool {
    let settled =
        |step| history.was_done(step) || history.was_declined(step) || history.was_undone(step);
    match event.what {
        What::Done if event.step == history.steps => history.ended.is_some(),
        What::Done => settled(event.step + 1),
        What::Failed(_) | What::Undone(_) if event.step == 1 => history.ended.is_some(),
        What::Failed(_) | What::Undone(_) => {
            history.was_undone(event.step - 1) || history.was_declined(event.step - 1)
        }
    }
}

impl<S: Sagas> Invariant<Saga<S>> for MessageIffState<S> {
    const PROPERTIES: &'static [&'static str] = &[MESSAGE_IFF_STATE.name];

    fn check(&mut self, nodes: &Nodes<Saga<S>>, step: &Step<'_, Saga<S>>) -> Result<(), Violation> {
        self.histories.hear(step);
        match &step.cause {
            Cause::Message { from, message: Message::Event(event) } => {
                self.events.insert((*from, event.number), event.clone());
            }
            Cause::Message { message: Message::Ack { number }, .. } => {
                self.open.remove(&(step.node, *number));
            }
            _ => {}
        }
        let mut result = Ok(());
        for effect in step.effects {
            match effect {
                Effect::Claim(Claim { fact, .. }) => self.claim(nodes, step, fact),
                Effect::Send { to: Target::One(to), message } if !self.is_true(*to, message) => {
                    let node = step.node;
                    let why = format!(
                        "{node} sent {to} the message \"{message:?}\", but the transaction that it \
                         reports is not on disk"
                    );
                    result = Err(MESSAGE_IFF_STATE.violation(why));
                }
                _ => {}
            }
        }
        result
    }
}

//! Reads that wait for a transaction of the leader.

use super::super::channel::Connection;
use super::super::log::{Epoch, Index};
use super::super::message::{Message, Packet};
use super::super::{Role, Zab};
use super::PerMachine;
use crate::zab::promises::READ_CONFIRMATION;
use sim_core::context::Target;
use sim_core::{
    Answer, Cause, Effect, Fact, Invariant, NodeId, Nodes, ReadPath, RequestId, Service, Step,
    VecMap, Violation,
};

/// A leader answers a read only after it has committed a transaction that it proposed after the read had arrived. The
/// rule is checked directly, because most reads that violate it still return the right value: most leaders were not
/// replaced.
#[derive(Clone, Debug, Default)]
pub struct ReadConfirmation(PerMachine<Leading>);

/// What is known of a server while it leads.
#[derive(Clone, Debug, Default)]
struct Leading {
    epoch: Epoch,
    /// The last position of its history after its last step.
    last: Index,
    /// The waiting readers, each with the last position when the read arrived.
    waiting: Vec<(Reader, Index)>,
    /// For each learner, its last read that was answered. Connections repeat packets that seem lost.
    answered: VecMap<NodeId, Ticket>,
}

/// A connection and the number of a read on it. Both only grow.
type Ticket = (Connection, u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reader {
    Client(RequestId),
    Learner(NodeId, Ticket),
}

impl Leading {
    /// Records a new read.
    fn note_read<S: Service>(&mut self, cause: &Cause<'_, Zab<S>>) {
        let reader = match cause {
            Cause::Request(request) if S::is_read(&request.op) => Reader::Client(request.id),
            Cause::Message { from, message: Message::Packet(frame) } => match frame.packet {
                Packet::Sync { ticket } if !self.is_answered(*from, (frame.connection, ticket)) => {
                    Reader::Learner(*from, (frame.connection, ticket))
                }
                _ => return,
            },
            _ => return,
        };
        // A client gets an answer for each time that it sends a request. A learner gets one for each number.
        let is_repeated = |(waiting, _): &(Reader, Index)| *waiting == reader;
        if matches!(reader, Reader::Client(_)) || !self.waiting.iter().any(is_repeated) {
            self.waiting.push((reader, self.last));
        }
    }

    fn is_answered(&self, learner: NodeId, ticket: Ticket) -> bool {
        self.answered.get(&learner).is_some_and(|last| ticket <= *last)
    }

    /// Ends the read of a learner, like [`Self::end`]. An answer counts once, although its connection may repeat it.
    fn answer_learner(&mut self, learner: NodeId, ticket: Ticket) -> Option<Index> {
        if self.is_answered(learner, ticket) {
            return None;
        }
        self.answered.insert(learner, ticket);
        self.end(Reader::Learner(learner, ticket))
    }

    /// Ends the reads that these effects answer. Each needs a commit beyond the end of the history at its arrival.
    /// Returns that end for the first read that was answered too early.
    #[inline]
    fn find_early_answer<'a, S: Service>(
        &mut self,
        effects: impl Iterator<Item = &'a Effect<Zab<S>>>,
        committed: Index,
    ) -> Option<Index> {
        let mut first_early = None;
        // Whether a reply depends on the leader. The claim before it says how the read was served.
        let mut asks_the_leader = false;

        for effect in effects {
            let mut last_at_arrival = None;
            match effect {
                Effect::Claim(claim) => {
                    asks_the_leader = claim.fact == (Fact::Reads { by: ReadPath::ReadIndex });
                }
                Effect::Send { to: Target::One(to), message: Message::Packet(frame) } => {
                    let Packet::Synced { ticket } = frame.packet else { continue };
                    last_at_arrival = self.answer_learner(*to, (frame.connection, ticket));
                }
                Effect::Reply { id, answer } => {
                    let last = self.end(Reader::Client(*id));
                    if asks_the_leader && matches!(answer, Answer::Done(_)) {
                        last_at_arrival = last;
                    }
                }
                _ => {}
            }
            first_early = first_early.or(last_at_arrival.filter(|last| committed <= *last));
        }
        first_early
    }

    /// The last position when this read arrived, for the first time if it is repeated. It no longer waits.
    fn end(&mut self, reader: Reader) -> Option<Index> {
        let index = self.waiting.iter().position(|(waiting, _)| *waiting == reader)?;
        Some(self.waiting.remove(index).1)
    }
}

impl<S: Service> Invariant<Zab<S>> for ReadConfirmation {
    const PROPERTIES: &'static [&'static str] = &[READ_CONFIRMATION.name];

    /// Follows the reads of a leader through one step.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Zab<S>>, step: &Step<'_, Zab<S>>) -> Result<(), Violation> {
        let Some(zab) = nodes.process(step.machine) else { return Ok(()) };

        // Skip `leader-sync`, which does not promise this. Also skip answers that the disk releases: they were checked
        // when the leader gave them, and a slow disk can hold them back until another epoch.
        let is_unconfirmed = zab.config.reads == crate::zab::config::Reads::LeaderSync;
        if is_unconfirmed || matches!(step.cause, Cause::Synced) {
            return Ok(());
        }

        // Reads wait only within one epoch of a leader.
        let leading = self.0.of(nodes, step.machine);
        if zab.role() != Role::Leading || leading.epoch != zab.current_epoch() {
            *leading = Leading { epoch: zab.current_epoch(), ..Leading::default() };
        }
        leading.note_read(&step.cause);

        let effects = step.effects.iter().chain(nodes.held_back(step));
        let too_early = leading.find_early_answer(effects, zab.committed());
        leading.last = zab.log().last_index();
        let Some(last) = too_early else { return Ok(()) };
        let why = format!(
            "{} answered a read that arrived when its history ended at transaction {last}, but it has committed \
             only {}",
            step.node,
            zab.committed()
        );
        Err(READ_CONFIRMATION.violation(why))
    }
}

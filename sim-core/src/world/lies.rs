//! Byzantine nodes: how the world changes the messages that they send.
//!
//! Each lie draws random numbers from the stream of its fault. An equivocation sends the same wrong message to
//! several receivers. It therefore draws from a stream that is named by the original message.

use super::{Event, World, copy};
use crate::drive::replay::stable_hash;
use crate::fault::{FaultKind, Lie};
use crate::injection::Behaviour;
use crate::observe::{Machine, Observer};
use crate::process::{Data, NodeId, Process, Reply};
use crate::random::Rng;
use crate::seal::ByzantineNode;
use crate::service::{Answer, RequestId, Service};
use crate::time::{Chance, Time};
use std::mem::discriminant;

/// Number of old messages that the world keeps, for all Byzantine nodes together, to send them again.
const MEMORY: usize = 64;
/// Number of old messages of each kind, and of old answers, that the world keeps to combine them with new ones.
const PARTS: usize = 8;

/// True messages and answers of the Byzantine nodes. Later false messages repeat them, or contain parts of them.
#[derive(Clone, Debug)]
pub(super) struct Memory<P: Process> {
    senders: Vec<Machine>,
    /// A message of each of these senders.
    sent: Vec<P::Message>,
    by_kind: Vec<Vec<P::Message>>,
    replies: Vec<Reply<P>>,
}

impl<P: Process> Memory<P> {
    pub(crate) fn new() -> Self {
        Memory { senders: Vec::new(), sent: Vec::new(), by_kind: Vec::new(), replies: Vec::new() }
    }

    /// Applies one lie to a message. Returns the messages to send instead, or none if it stays unchanged.
    fn alter(
        &mut self,
        behaviour: &mut Behaviour,
        sender: Option<&P>,
        message: &P::Message,
        (id, to, nodes): (NodeId, NodeId, u32),
    ) -> Option<Vec<P::Message>> {
        let Behaviour { lie, rng, rate, key, machine, .. } = behaviour;
        match lie {
            // Let the message name the random stream, so that the draws are the same for all of its receivers.
            Lie::Equivocate => {
                let mut byzantine =
                    ByzantineNode { id, nodes, rng: &mut Rng::named(*key, stable_hash(message)) };
                equivocate(sender, message, to, *rate, &mut byzantine)
            }

            // The other lies draw for each message and receiver whether they apply.
            _ if !rng.chance(*rate) => None,
            Lie::Silence => Some(Vec::new()),
            Lie::Replay => {
                let old = self.recall(*machine, message, rng)?;
                Some(vec![copy(message), old])
            }
            Lie::Forge(None) => any_lie::<P>(message, to, &mut ByzantineNode { id, nodes, rng }),
            Lie::Forge(Some(name)) => {
                self.forge(name, message, to, &mut ByzantineNode { id, nodes, rng })
            }

            // The callers handle delays and false replies.
            Lie::Dawdle(_) | Lie::FalseReply => None,
        }
    }

    /// Applies the protocol's lie with this name to a message.
    #[inline(always)]
    fn forge(
        &mut self,
        name: &str,
        message: &P::Message,
        to: NodeId,
        byzantine: &mut ByzantineNode<'_>,
    ) -> Option<Vec<P::Message>> {
        let forged = (P::BYZANTINE.lie)(name, message, to, byzantine);

        // Some lies combine the message with an earlier one of the same kind.
        if const { P::BYZANTINE.mixed_lies > 0 } && forged.is_none() && mixes::<P>(name) {
            let kind = P::kind(message);
            self.by_kind.resize_with(self.by_kind.len().max(kind + 1), Vec::new);
            let earlier = another(&mut self.by_kind[kind], message)?;
            return (P::BYZANTINE.mixed_lie)(name, message, &earlier, to, byzantine);
        }
        forged
    }

    /// Returns a random old message of a machine, and remembers the new one.
    fn recall(
        &mut self,
        machine: Machine,
        message: &P::Message,
        rng: &mut Rng,
    ) -> Option<P::Message> {
        let old = random_index(&self.senders, machine, rng).map(|index| copy(&self.sent[index]));
        self.senders.push(machine);
        self.sent.push(copy(message));
        if self.sent.len() > MEMORY {
            self.senders.remove(0);
            self.sent.remove(0);
        }
        old
    }
}

/// Sends different receivers different messages. Returns what `to` gets instead, or none if it gets the true one.
#[inline(always)]
fn equivocate<P: Process>(
    sender: Option<&P>,
    message: &P::Message,
    to: NodeId,
    rate: Chance,
    byzantine: &mut ByzantineNode<'_>,
) -> Option<Vec<P::Message>> {
    // If the protocol can build a rival of the message, one side of the cluster gets the rival.
    if const { P::BYZANTINE.rival.is_some() }
        && let (Some(rival_of), Some(sender)) = (P::BYZANTINE.rival, sender)
        && let Some(rival) = rival_of(sender, message)
    {
        let is_deceived = byzantine.rng.chance(rate)
            && gets_rival(byzantine.id, to, byzantine.nodes, byzantine.rng);
        return if is_deceived { Some(vec![rival]) } else { None };
    }

    // Otherwise one random bit for each receiver decides whether it gets a wrong message.
    let is_deceived =
        byzantine.rng.chance(rate) && byzantine.rng.bits() >> (to.index() % 64) & 1 == 1;
    if is_deceived { Some(any_lie::<P>(message, to, byzantine).unwrap_or_default()) } else { None }
}

/// Divides the other nodes into two random sides, neither of them empty.
fn gets_rival(sender: NodeId, receiver: NodeId, nodes: u32, rng: &mut Rng) -> bool {
    let others = Vec::from_iter((0..nodes).map(NodeId).filter(|node| *node != sender));
    let count = 1 + rng.index(others.len().max(2) - 1);
    rng.choose(&others, count).contains(&receiver)
}

fn random_index(senders: &[Machine], sender: Machine, rng: &mut Rng) -> Option<usize> {
    let mut indices = (0..senders.len()).filter(|index| senders[*index] == sender);
    indices.nth(rng.index(indices.clone().count()))
}

/// An earlier value that differs from the new one. Remembers the new one. All receivers of a message get the same one.
fn another<T: Data>(earlier: &mut Vec<T>, value: &T) -> Option<T> {
    if !earlier.contains(value) {
        earlier.push(value.clone());
    }
    if earlier.len() > PARTS {
        earlier.remove(0);
    }
    let mut others = earlier.iter().filter(|old| *old != value);
    let count = others.clone().count() as u64;
    others.nth((stable_hash(value) >> 32).checked_rem(count)? as usize).cloned()
}

impl<P: Process> World<P> {
    /// The number of nodes that were Byzantine by this time, whether or not they had sent a wrong message. Checkers
    /// ignore a node from the start of the fault on.
    pub fn byzantine_nodes(&self, by: Time) -> u32 {
        self.became_byzantine(by).count() as u32
    }

    /// The kinds of fault that had made these nodes Byzantine.
    pub fn became_byzantine(&self, by: Time) -> impl Iterator<Item = FaultKind> {
        self.env.became_byzantine(by)
    }

    /// Whether a fault of this kind makes a node Byzantine.
    pub fn is_byzantine(kind: FaultKind) -> bool {
        kind.is_byzantine() || P::BYZANTINE.disk_loss_is_byzantine && kind.loses_synced_data()
    }

    /// Sends a message if its sender may be Byzantine or any node has a copy. Lies apply one after the other, each to
    /// the first message that the previous one left.
    #[cold]
    pub(super) fn send_among_byzantine(
        &mut self,
        machine: Machine,
        to: NodeId,
        message: P::Message,
        mut leaves: Time,
        observer: &mut dyn Observer<P>,
    ) {
        let me = self.nodes.identity(machine);
        let kind = crate::foreign::kind_of::<P>(&message);
        let mut messages = vec![message];
        let mut targets = [Some(machine), None];

        // Messages of a node to itself are never changed, and stay on the same machine.
        if to != me {
            // A machine with a twin (a second machine with its identity) reaches only some of the nodes.
            if !self.env.is_in_touch(machine, me, to) {
                return;
            }
            targets = self.env.machines_of(to, me);

            // Apply each Byzantine behaviour of the sender. The closure returns whether it had an effect.
            let link = (me, to, self.env.settings.nodes);
            self.env.misbehave(machine, to, &mut |behaviour| {
                if messages.is_empty() || !behaviour.concerns(kind) {
                    return false;
                }
                if let Lie::Dawdle(_) = behaviour.lie {
                    return behaviour.delay(&mut leaves);
                }

                // The forged messages take the place of the first one.
                let has_rivals = const { P::BYZANTINE.rival.is_some() };
                let sender = if has_rivals { self.nodes.process(machine) } else { None };
                let Some(mut forged) = self.memory.alter(behaviour, sender, &messages[0], link)
                else {
                    return false;
                };
                messages.remove(0);
                forged.append(&mut messages);
                messages = forged;
                true
            });
        }

        // Each machine of the receiver gets each message.
        for message in &messages {
            for target in &targets {
                let Some(target) = *target else { continue };
                let event = Event::Message { from: me, to: target, message: copy(message) };
                self.transmit(me, to, event, P::size(message), leaves, observer);
            }
        }
    }

    /// Lets a Byzantine sender change or delay an answer to a client. Returns false if the answer is not sent.
    #[cold]
    pub(super) fn alter_answer(
        &mut self,
        machine: Machine,
        id: RequestId,
        answer: &mut Answer<Reply<P>>,
        leaves: &mut Time,
    ) -> bool {
        // A machine with a twin (a second machine with its identity) reaches only some of the clients.
        if !self.env.is_in_touch(machine, self.nodes.identity(machine), id.client) {
            return false;
        }

        // Apply each Byzantine behaviour of the sender. The closure returns whether it had an effect.
        let mut is_sent = true;
        self.env.misbehave(machine, id.client, &mut |behaviour| {
            let Behaviour { lie, kinds, rng, rate, .. } = behaviour;
            match (lie, &mut *answer) {
                // Falsify the reply.
                (Lie::FalseReply, Answer::Done(reply)) if rng.chance(*rate) => {
                    *reply = P::Service::falsify(reply, rng);
                }

                // Leave the answer alone if the behaviour is limited to some kinds of message.
                _ if !kinds.is_empty() => return false,

                // Replace the reply with an earlier one of the same variant, for a lie that mixes messages.
                (Lie::Forge(Some(name)), Answer::Done(reply))
                    if const { P::BYZANTINE.mixed_lies > 0 } && mixes::<P>(name) =>
                {
                    let Some(old) = another(&mut self.memory.replies, reply) else { return false };
                    if discriminant(&old) != discriminant(reply) || !rng.chance(*rate) {
                        return false;
                    }
                    *reply = old;
                }

                // Drop the answer, or delay it if the behaviour is a delay.
                (Lie::Silence, _) if rng.chance(*rate) => is_sent = false,
                _ => return behaviour.delay(leaves),
            }
            true
        });
        is_sent
    }
}

/// Whether a Byzantine behaviour of the protocol combines messages with earlier ones.
fn mixes<P: Process>(lie: &str) -> bool {
    P::BYZANTINE.lies[P::BYZANTINE.lies.len() - P::BYZANTINE.mixed_lies..]
        .iter()
        .any(|(name, _)| *name == lie)
}

/// A random Byzantine behaviour of the protocol among those that apply to this message.
fn any_lie<P: Process>(
    message: &P::Message,
    to: NodeId,
    byzantine: &mut ByzantineNode<'_>,
) -> Option<Vec<P::Message>> {
    if const { P::BYZANTINE.lies.is_empty() } {
        return None;
    }
    let lies = &P::BYZANTINE.lies[..P::BYZANTINE.lies.len() - P::BYZANTINE.mixed_lies];
    let lies = byzantine.rng.choose(lies, lies.len());
    lies.into_iter().find_map(|(name, _)| (P::BYZANTINE.lie)(name, message, to, byzantine))
}

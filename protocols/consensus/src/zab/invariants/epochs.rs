//! Epochs: they never decrease, and a server enters one only with its history.

use super::super::log::{Epoch, Index};
use super::super::message::{Message, Packet};
use super::super::{Role, Zab};
use super::PerMachine;
use crate::zab::promises::{EPOCH_MONOTONICITY, SYNCHRONISATION};
use sim_core::{Cause, Effect, Invariant, NodeId, Nodes, Service, Step, VecMap, Violation};

/// The accepted and the current epoch of a server never decrease, and the accepted one is never the lower one. This
/// also holds across restarts, as far as others have received messages that depend on these epochs. A leader proposes
/// no epoch that is lower than the one that a learner has accepted.
#[derive(Clone, Debug, Default)]
pub struct EpochMonotonicity(PerMachine<Known>);

/// The accepted and the current epoch of a server.
type Pair = (Epoch, Epoch);

/// A server after its last step, and what it has sent.
#[derive(Clone, Copy, Debug, Default)]
struct Known {
    epochs: Pair,
    sent: Pair,
}

impl Known {
    /// Records the epochs that the server must remember because of a message that it has sent.
    fn note_sent(&mut self, (accepted, current): Pair) {
        let (sent_accepted, sent_current) = self.sent;
        self.sent = (sent_accepted.max(accepted), sent_current.max(current));
    }
}

/// Explains why the epochs of a server are wrong: one has decreased, or the current one exceeds the accepted one.
fn compare_epochs(me: NodeId, before: Pair, now: Pair, is_restart: bool) -> Option<String> {
    let (old_accepted, old_current) = before;
    let (accepted, current) = now;
    let after = if is_restart { " after a restart" } else { "" };

    if accepted < old_accepted {
        Some(format!("{me} went back from accepted epoch {old_accepted} to {accepted}{after}"))
    } else if current < old_current {
        Some(format!("{me} went back from current epoch {old_current} to {current}{after}"))
    } else if current > accepted {
        Some(format!("{me} is in epoch {current}, but has accepted only {accepted}"))
    } else {
        None
    }
}

/// The epochs that the sender of a message must remember.
fn binding_epochs<S: Service>(message: &Message<S>) -> Pair {
    let Message::Packet(frame) = message else { return (0, 0) };
    match &frame.packet {
        Packet::LeaderInfo { epoch } | Packet::AckEpoch { epoch, .. } => (*epoch, 0),
        Packet::NewLeader { epoch } => (*epoch, *epoch),
        Packet::Ack { zxid } if zxid.counter() == 0 => (zxid.epoch(), zxid.epoch()),
        _ => (0, 0),
    }
}

fn packet<S: Service>(message: &Message<S>) -> Option<&Packet<S>> {
    match message {
        Message::Packet(frame) => Some(&frame.packet),
        _ => None,
    }
}

/// The epoch that a leader proposes to a learner that has already accepted a later one.
fn too_low<S: Service>(step: &Step<'_, Zab<S>>) -> Option<(Epoch, Epoch)> {
    let Cause::Message { message, .. } = step.cause else { return None };
    let Some(Packet::FollowerInfo { accepted_epoch }) = packet(message) else { return None };
    step.effects.iter().find_map(|effect| match effect {
        Effect::Send { message, .. } => match packet(message) {
            Some(Packet::LeaderInfo { epoch }) if epoch < accepted_epoch => {
                Some((*epoch, *accepted_epoch))
            }
            _ => None,
        },
        _ => None,
    })
}

impl<S: Service> Invariant<Zab<S>> for EpochMonotonicity {
    const PROPERTIES: &'static [&'static str] = &[EPOCH_MONOTONICITY.name];

    /// Compares the accepted and the current epoch of a server with those before the step.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Zab<S>>, step: &Step<'_, Zab<S>>) -> Result<(), Violation> {
        let Some(zab) = nodes.process(step.machine) else { return Ok(()) };
        let known = self.0.of(nodes, step.machine);

        // A restart may lose epochs that the server has not sent to any other.
        let now = (zab.accepted_epoch(), zab.current_epoch());
        let is_restart = matches!(step.cause, Cause::Boot);
        let before = if is_restart { known.sent } else { known.epochs };
        known.epochs = now;
        for effect in step.effects {
            if let Effect::Send { message, .. } = effect {
                known.note_sent(binding_epochs(message));
            }
        }

        let me = step.node;
        if let Some(why) = compare_epochs(me, before, now, is_restart) {
            return Err(EPOCH_MONOTONICITY.violation(why));
        }

        // A leader may not propose less than a learner has accepted.
        let Some((epoch, accepted)) = too_low(step) else { return Ok(()) };
        let why = format!("{me} proposed epoch {epoch} to a server that had accepted {accepted}");
        Err(EPOCH_MONOTONICITY.violation(why))
    }
}

/// A server enters an epoch only when it has the history with which this epoch starts. Otherwise its old history would
/// look newer than those of others in the next election.
#[derive(Clone, Debug, Default)]
pub struct Synchronisation {
    current: PerMachine<Epoch>,
    /// The last position and the hash of the history with which each epoch started.
    initial: VecMap<Epoch, (Index, u64)>,
}

/// Number of epochs that are remembered.
const EPOCHS: usize = 256;

impl<S: Service> Invariant<Zab<S>> for Synchronisation {
    const PROPERTIES: &'static [&'static str] = &[SYNCHRONISATION.name];

    /// Checks that a server which enters an epoch has the history with which the leader has started it.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Zab<S>>, step: &Step<'_, Zab<S>>) -> Result<(), Violation> {
        let Some(zab) = nodes.process(step.machine) else { return Ok(()) };
        let epoch = zab.current_epoch();
        let before = std::mem::replace(self.current.of(nodes, step.machine), epoch);
        if epoch == before || matches!(step.cause, Cause::Boot) {
            return Ok(());
        }

        // Record the leader's history as the start of the epoch: its last position, and the hash chain up to there.
        let log = zab.log();
        if zab.role() == Role::Leading {
            let last = log.last_index();
            self.initial.insert(epoch, (last, log.chain_at(last).unwrap_or(0)));
            if self.initial.len() > EPOCHS {
                self.initial.pop_first();
            }
            return Ok(());
        }

        // Any other server must have the same history up to there, unless a snapshot covers it.
        let Some((index, chain)) = self.initial.get(&epoch).copied() else { return Ok(()) };
        if index < log.base() || log.chain_at(index) == Some(chain) {
            return Ok(());
        }

        let me = step.node;
        let last = log.last_index();
        let has = if last < index { format!("only {last}") } else { "other ones".to_owned() };
        let why = format!(
            "{me} entered epoch {epoch} without its history: this goes up to transaction {index}, and {me} has {has}"
        );
        Err(SYNCHRONISATION.violation(why))
    }
}

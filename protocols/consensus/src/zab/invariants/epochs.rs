//! Epochs: they never decrease, and a server enters one only with its history.

use super::super::log::{Epoch, Index};
use super::super::message::{Message, Packet};
use super::super::{Role, Zab};
use super::PerMachine;
use crate::zab::promises::{EPOCH_MONOTONICITY, SYNCHRONISATION};
use sim_core::{Cause, Effect, Invariant, Nodes, Service, Step, VecMap, Violation};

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
                let (accepted, current) = binding_epochs(message);
                known.sent = (known.sent.0.max(accepted), known.sent.1.max(current));
            }
        }

        // Neither epoch may decrease, the current one may not exceed the accepted one, and a leader may not propose
        // less than a learner has accepted.
        let lower = |name: &str, before: Epoch, now: Epoch| {
            let after = if is_restart { " after a restart" } else { "" };
            (now < before).then(|| {
                format!("{} went back from {name} epoch {before} to {now}{after}", step.node)
            })
        };
        let is_ahead = || {
            (now.1 > now.0).then(|| {
                format!("{} is in epoch {}, but has accepted only {}", step.node, now.1, now.0)
            })
        };
        let proposes_less = || {
            let (epoch, accepted) = too_low(step)?;
            let me = step.node;
            Some(format!("{me} proposed epoch {epoch} to a server that had accepted {accepted}"))
        };

        let wrong = lower("accepted", before.0, now.0)
            .or_else(|| lower("current", before.1, now.1))
            .or_else(is_ahead)
            .or_else(proposes_less);
        match wrong {
            Some(why) => Err(EPOCH_MONOTONICITY.violation(why)),
            None => Ok(()),
        }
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

        // The leader's history defines the start of the epoch.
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

        let why = format!(
            "{} entered epoch {epoch} without its history: this goes up to transaction {index}, and {} has {}",
            step.node,
            step.node,
            match log.last_index() {
                last if last < index => format!("only {last}"),
                _ => "other ones".to_owned(),
            }
        );
        Err(SYNCHRONISATION.violation(why))
    }
}

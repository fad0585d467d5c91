//! Durability: servers acknowledge only what is on their disk, and later leaders have what a quorum acknowledged.

use super::super::log::{Epoch, Index, Zxid};
use super::super::message::{Message, Packet, Record};
use super::super::{Role, Zab};
use super::PerMachine;
use crate::zab::promises::DURABILITY;
use sim_core::context::Kinds;
use sim_core::{
    Cause, Effect, Fact, Invariant, NodeId, NodeSet, Nodes, Service, Step, VecMap, Violation,
};

/// A transaction that a quorum has acknowledged is in the history of every later leader, even if no server has noticed
/// that it is committed. Servers acknowledge only transactions that are on their disk, and execute only those that a
/// leader has committed.
///
/// For each epoch, the check remembers only the newest committed transaction and a hash of the history up to it.
#[derive(Clone, Debug, Default)]
pub struct Durability {
    committed: VecMap<Epoch, (Index, u64)>,
    /// The last position that a leader has committed.
    last: Index,
    /// What each server has acknowledged in the newest epoch.
    acknowledged: (Epoch, Vec<Index>),
    /// The first position that each machine has written since its last sync.
    unsynced: PerMachine<Option<Index>>,
}

/// Number of epochs that are remembered.
const EPOCHS: usize = 256;

/// The transaction that a message acknowledges.
#[inline]
fn acknowledged<S: Service>(message: &Message<S>) -> Option<Zxid> {
    match message {
        Message::Logged { zxid } => Some(*zxid),
        Message::Packet(frame) => match &frame.packet {
            Packet::Ack { zxid } => Some(*zxid),
            _ => None,
        },
        _ => None,
    }
}

impl Durability {
    fn commit(&mut self, epoch: Epoch, index: Index, chain: u64) {
        let known = self.committed.entry(epoch).or_default();
        if index > known.0 {
            *known = (index, chain);
        }
        if self.committed.len() > EPOCHS {
            self.committed.pop_first();
        }
    }

    /// Records that a server has its history in this epoch up to `index` on disk.
    fn acknowledge<S: Service>(&mut self, zab: &Zab<S>, epoch: Epoch, index: Index, me: NodeId) {
        let (newest, by) = &mut self.acknowledged;
        // A server that has entered a later epoch may have another transaction there by now.
        if epoch < *newest || zab.current_epoch() != epoch {
            return;
        }

        if epoch > *newest {
            *newest = epoch;
            by.clear();
        }
        if by.len() <= me.index() {
            by.resize(me.index() + 1, 0);
        }
        by[me.index()] = index.max(by[me.index()]);

        // A quorum of acknowledgements commits the transaction, even if no server notices.
        let servers = (0..).map(NodeId).zip(by.iter());
        let holders = servers.filter(|(_, held)| **held >= index).map(|(server, _)| server);
        if index > 0
            && zab.voters().has_majority_in(holders.collect::<NodeSet>())
            && let Some(chain) = zab.log().chain_at(index)
        {
            self.commit(epoch, index, chain);
        }
    }

    /// Checks that a newly established leader has everything that earlier epochs have committed.
    fn establish<S: Service>(&self, zab: &Zab<S>, me: NodeId) -> Result<(), Violation> {
        let epoch = zab.current_epoch();
        let earlier = self.committed.range(..epoch);
        let Some((of, (index, chain))) = earlier.max_by_key(|(_, (index, _))| *index) else {
            return Ok(());
        };
        let log = zab.log();
        if *index < log.base() || log.chain_at(*index) == Some(*chain) {
            return Ok(());
        }

        let lacks = match log.last_index() {
            last if last < *index => format!("ends at transaction {last}"),
            _ => "has other transactions".to_owned(),
        };
        let why = format!(
            "{me} leads epoch {epoch}, but its history {lacks}; in epoch {of}, a quorum had acknowledged transaction \
             {index}"
        );
        Err(DURABILITY.violation(why))
    }
}

impl Durability {
    /// Checks that a server executes only what a leader has committed, and that a new leader has all of it.
    #[inline]
    fn check_fact<S: Service>(
        &mut self,
        zab: &Zab<S>,
        fact: &Fact,
        me: NodeId,
    ) -> Result<(), Violation> {
        match *fact {
            Fact::Decides { slot, .. } if slot > self.last => {
                let why =
                    format!("{me} executed transaction {slot}, but no leader has committed it");
                return Err(DURABILITY.violation(why));
            }
            Fact::Decides { slot, .. } => {
                if let Some(chain) = zab.log().chain_at(slot) {
                    self.commit(zab.current_epoch(), slot, chain);
                }
            }
            Fact::Leads { epoch }
                if zab.role() == Role::Leading && zab.current_epoch() == epoch =>
            {
                self.establish(zab, me)?;
            }
            _ => {}
        }
        Ok(())
    }
}

impl<S: Service> Invariant<Zab<S>> for Durability {
    const PROPERTIES: &'static [&'static str] = &[DURABILITY.name];

    /// Follows the acknowledgements, commits and elections of one step.
    #[inline]
    fn check(&mut self, nodes: &Nodes<Zab<S>>, step: &Step<'_, Zab<S>>) -> Result<(), Violation> {
        let is_restart = matches!(step.cause, Cause::Boot);
        if !is_restart && step.kinds == Kinds::NONE {
            return Ok(());
        }
        let Some(zab) = nodes.process(step.machine) else { return Ok(()) };

        // Find the first transaction that the server has written without a sync. A restart leaves none.
        let mut unsynced = *self.unsynced.of(nodes, step.machine);
        if is_restart {
            unsynced = None;
        }

        // Record how far a leader has committed. Recognise it by its epoch, because it may have given up its role later
        // in the same step.
        if zab.proposed_epoch() == zab.current_epoch() {
            self.last = self.last.max(zab.committed());
        }

        for effect in step.effects {
            match effect {
                // Track which transactions are not on the disk yet.
                Effect::Append { record: Record::Txn { index, .. }, .. } => {
                    unsynced = Some(unsynced.map_or(*index, |first| first.min(*index)));
                }
                Effect::Sync => unsynced = None,

                // A server may acknowledge only transactions that are on its disk.
                Effect::Send { message, .. } => {
                    let Some(zxid) = acknowledged(message) else { continue };
                    let Some(index) = zab.log().position(zxid) else { continue };
                    if let Some(first) = unsynced
                        && first <= index
                    {
                        let why = format!(
                            "{} acknowledged its history up to transaction {index}, but transaction {first} is not on \
                             its disk yet",
                            step.node
                        );
                        return Err(DURABILITY.violation(why));
                    }
                    self.acknowledge(zab, zxid.epoch(), index, step.node);
                }

                // Check what it executes, and what it has when it becomes the leader.
                Effect::Claim(claim) => self.check_fact(zab, &claim.fact, step.node)?,
                _ => {}
            }
        }

        *self.unsynced.of(nodes, step.machine) = unsynced;
        Ok(())
    }
}

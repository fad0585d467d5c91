//! Histories: they contain only what leaders have broadcast, in the order in which they did.

use super::super::log::{Index, Zxid};
use super::super::message::Record;
use super::super::{Role, Zab};
use crate::zab::promises::{INTEGRITY, PRIMARY_ORDER};
use sim_core::context::Kinds;
use sim_core::{Effect, Invariant, NodeId, Nodes, Service, Step, Violation};
use std::collections::BTreeMap;

/// Integrity: a server logs only transactions that a leader has broadcast, and its history before them is the leader's.
///
/// Primary order: transactions of one epoch follow each other in the order of their counters, without gaps. Those of an
/// earlier epoch come first. A leader broadcasts only in its own epoch.
#[derive(Clone, Debug, Default)]
pub struct Histories {
    /// What leaders have broadcast: the position, and a hash of the history up to there.
    broadcast: BTreeMap<Zxid, (Index, u64)>,
}

/// Number of transactions that are remembered. Older ones are not checked.
const TXNS: usize = 1 << 14;

fn integrity(why: String) -> Result<(), Violation> {
    Err(INTEGRITY.violation(why))
}

impl Histories {
    /// Checks a transaction that a server has logged against the one that its leader has broadcast.
    fn observe<S: Service>(
        &mut self,
        zab: &Zab<S>,
        index: Index,
        zxid: Zxid,
        me: NodeId,
    ) -> Result<(), Violation> {
        let log = zab.log();

        // Skip a transaction that the server has dropped again in the same step.
        if log.zxid_at(index) != Some(zxid) {
            return Ok(());
        }
        let Some(chain) = log.chain_at(index) else { return Ok(()) };

        // A leader broadcasts only transactions of its own epoch.
        if zab.role() == Role::Leading && zxid.epoch() != zab.current_epoch() {
            let why = format!("{me} leads epoch {}, but broadcast {zxid:?}", zab.current_epoch());
            return Err(PRIMARY_ORDER.violation(why));
        }

        // A known transaction must have the leader's position and hash chain, which covers the whole history before it.
        if let Some(known) = self.broadcast.get(&zxid) {
            if *known == (index, chain) {
                return Ok(());
            }
            return integrity(format!(
                "{me} has {zxid:?} at position {index}, but its history up to there differs from the one of the \
                 leader that broadcast it"
            ));
        }

        // Record a new transaction of its leader. Recognise the leader by its epoch, because it may have given up its
        // role later in the same step.
        if zxid.epoch() == zab.proposed_epoch() {
            self.broadcast.insert(zxid, (index, chain));
            if self.broadcast.len() > TXNS {
                self.broadcast.pop_first();
            }
            return Ok(());
        }

        // Any other transaction is invented, unless it is so old that this check has forgotten it.
        let is_forgotten =
            self.broadcast.first_key_value().is_some_and(|(oldest, _)| zxid < *oldest);
        if is_forgotten {
            return Ok(());
        }
        integrity(format!("{me} logged {zxid:?}, which no leader has broadcast"))
    }
}

/// Why a transaction must not follow the one before it in a history.
fn disorder(before: Zxid, zxid: Zxid) -> Option<&'static str> {
    let expected = if before.epoch() == zxid.epoch() { before.counter() + 1 } else { 1 };
    match zxid {
        _ if zxid <= before => Some("older"),
        _ if zxid.counter() != expected => Some("not the next one"),
        _ => None,
    }
}

impl<S: Service> Invariant<Zab<S>> for Histories {
    const PROPERTIES: &'static [&'static str] = &[INTEGRITY.name, PRIMARY_ORDER.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::WRITES);

    #[inline]
    fn check(&mut self, nodes: &Nodes<Zab<S>>, step: &Step<'_, Zab<S>>) -> Result<(), Violation> {
        let Some(zab) = nodes.process(step.machine) else { return Ok(()) };
        for effect in step.effects {
            let Effect::Append { record: Record::Txn { index, txn }, .. } = effect else {
                continue;
            };
            let before = zab.log().zxid_at(index - 1);
            if let Some(before) = before
                && zab.log().zxid_at(*index) == Some(txn.zxid)
                && let Some(how) = disorder(before, txn.zxid)
            {
                let me = step.node;
                let zxid = txn.zxid;
                let why = format!("{me} logged {zxid:?} after {before:?}, and it is {how}");
                return Err(PRIMARY_ORDER.violation(why));
            }
            self.observe(zab, *index, txn.zxid, step.node)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counters_have_no_gaps_and_start_again_in_each_epoch() {
        let zxid = Zxid::new;
        assert_eq!(disorder(Zxid::default(), zxid(1, 1)), None);
        assert_eq!(disorder(zxid(1, 4), zxid(1, 5)), None);
        assert_eq!(disorder(zxid(1, 4), zxid(3, 1)), None);
        assert!(disorder(zxid(1, 4), zxid(1, 6)).is_some());
        assert!(disorder(zxid(1, 4), zxid(2, 2)).is_some());
        assert!(disorder(zxid(2, 1), zxid(1, 5)).is_some());
    }
}

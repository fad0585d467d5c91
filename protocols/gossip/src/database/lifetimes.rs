//! Follows entries through time: a write gets the time of its node, and a death certificate lasts as the options say.

use super::entries::{Entries, Entry};
use super::service::{Key, Op};
use crate::checks::{brought, check_stored, own_update};
use crate::node::Gossip;
use crate::properties::{CERTIFICATES_EXPIRE, MONOTONICITY, VALIDITY};
use sim_core::fault::FaultKind;
use sim_core::{Cause, Evidence, FaultStep, Invariant, Machine, NodeId, Time, VecMap, Violation};

type Nodes = sim_core::Nodes<Gossip<Entries>>;
type Step<'a> = sim_core::Step<'a, Gossip<Entries>>;

#[derive(Default)]
struct Followed {
    /// The entries before the step.
    entries: Entries,
    /// The wall clock minus the monotonic clock, as a write since the last jump has shown it.
    offset: Option<u64>,
}

#[derive(Default)]
pub struct Lifetimes {
    followed: VecMap<Machine, Followed>,
    expired: u64,
    /// A jump can occur between the code of a step and its effects. Steps at that time show no offset.
    jumped: Option<Time>,
}

impl Followed {
    /// Whether an update has the key and value of its request, and a timestamp that replaces the node's entry.
    fn is_requested(&mut self, op: Op, update: &Entries, me: NodeId, clock: u64) -> bool {
        let Op::Set(key, value) = op else { return false };
        let Some(new) = update.0.get(&key) else { return false };
        let earliest = self.entries.0.get(&key).map_or(0, |old| old.version.written + 1);
        let written = new.version.written;
        if written > earliest || earliest == 0 {
            self.offset.get_or_insert(written.wrapping_sub(clock));
        }
        let due = self.offset.map_or(0, |offset| clock.wrapping_add(offset)).max(earliest);
        (new.value, new.stamp(), new.version.activated) == (value, (due, me), due)
    }

    /// Checks what a round has removed. Returns the number of certificates that expired.
    fn check_round(
        &self,
        node: &Gossip<Entries>,
        nodes: &Nodes,
        step: &Step<'_>,
    ) -> Result<u64, Violation> {
        let wall =
            self.offset.map(|offset| nodes.clock(step.machine, step.at).0.wrapping_add(offset));
        let node_count = nodes.len() as u32;

        let mut expired = 0;
        for (key, old) in &self.entries.0 {
            let has = node.replica.0.get(key);

            // A value must stay, and so must a death certificate (an entry without a value) that never expires.
            let lifetime = if old.value.is_none() { node.policy.keep } else { None };
            let Some(lifetime) = lifetime else {
                if has == Some(old) {
                    continue;
                }
                let why = format!("{} dropped {key:?} = {old}", step.node);
                return Err(MONOTONICITY.violation(why));
            };

            // Find the certificate's age, which is unknown until a write has shown the node's wall clock.
            let Some(wall) = wall else { continue };
            let is_old = wall.saturating_sub(old.version.activated) >= lifetime.0;
            if is_old && !old.is_dormant {
                expired += 1;
            }

            // It is active until it is old. Then only its keepers hold a dormant copy: its author and the next nodes.
            let keeper_count = node.policy.dormant.min(node_count);
            let mut keepers = (0..keeper_count).map(|nth| (old.version.by.0 + nth) % node_count);
            let (is_right, state) = if !is_old {
                (has.is_some_and(|entry| !entry.is_dormant), "active")
            } else if keepers.any(|keeper| keeper == step.node.0) {
                (has.is_some_and(|entry| entry.is_dormant), "dormant")
            } else {
                (has.is_none(), "gone")
            };
            if !is_right {
                let why = format!(
                    "the certificate of {key:?} at {} should be {state} at its age",
                    step.node
                );
                return Err(CERTIFICATES_EXPIRE.violation(why));
            }
        }
        Ok(expired)
    }

    /// Records what a node `has` after a `new` entry has arrived, and checks how certificates and values have met.
    fn on_arrival(
        &mut self,
        key: Key,
        new: &Entry,
        has: Option<&Entry>,
        me: NodeId,
    ) -> Result<(), Violation> {
        let old = match has {
            Some(has) => self.entries.0.insert(key, *has),
            None => self.entries.0.remove(&key),
        };

        // A certificate of any age must delete an older value.
        if new.value.is_none()
            && let Some(has) = has
            && has.value.is_some()
            && has.stamp() < new.stamp()
        {
            let why = format!("{me} keeps {key:?} = {has} when its certificate arrives");
            return Err(CERTIFICATES_EXPIRE.violation(why));
        }

        // A dormant certificate must become active when the value that it has deleted arrives.
        let Some(old) = old else { return Ok(()) };
        let must_wake = old.is_dormant && new.value.is_some() && new.stamp() < old.stamp();
        let is_active = has.is_some_and(|has| !has.is_dormant && has.stamp() == old.stamp());
        if must_wake && !is_active {
            let why = format!(
                "{me} received the deleted {key:?} = {new}, but did not activate its certificate"
            );
            return Err(CERTIFICATES_EXPIRE.violation(why));
        }
        Ok(())
    }
}

impl Invariant<Gossip<Entries>> for Lifetimes {
    const PROPERTIES: &'static [&'static str] = &[CERTIFICATES_EXPIRE.name];

    /// Checks what a round removes, what a write stores, and what an arriving entry changes.
    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        let Some(node) = nodes.process(step.machine) else { return Ok(()) };
        let me = step.node;
        let own = self.followed.entry(step.machine).or_default();

        // Go on after a violation, so that the check keeps following the node's entries.
        let mut verdict = Ok(());
        match (&step.cause, own_update(step)) {
            (Cause::Boot, _) => *own = Followed { entries: node.replica.clone(), offset: None },
            // A round may remove only expired certificates.
            (Cause::Timer(_), _) if node.policy.keep.is_some() || own.entries != node.replica => {
                match own.check_round(node, nodes, step) {
                    Ok(expired) => self.expired += expired,
                    Err(violation) => verdict = Err(violation),
                }
                own.entries.clone_from(&node.replica);
            }

            // A write must store what its request says, with the node's time.
            (Cause::Request(request), Some(update)) => {
                let clock = nodes.clock(step.machine, step.at).0;
                if !own.is_requested(request.op, update, me, clock) {
                    let why = format!(
                        "{me} wrote {update:?}, which does not match {} and its time",
                        request.id
                    );
                    verdict = Err(VALIDITY.violation(why));
                }

                // Discard the clock's offset if the clock has just jumped, because the write may show the old one.
                if self.jumped == Some(step.at) {
                    own.offset = None;
                }
            }
            _ => {}
        }

        // An arriving entry that changes the node's data must be stored, and a certificate must take effect.
        for (key, new) in brought(step).iter().flat_map(|entries| &entries.0) {
            let has = node.replica.0.get(key);
            if own.entries.0.get(key) != has {
                verdict = verdict.and(check_stored(step));
            }
            verdict = verdict.and(own.on_arrival(*key, new, has, me));
        }
        verdict
    }

    fn fault(&mut self, _: &Nodes, step: &FaultStep<'_>) {
        for node in step.hit.iter().filter(|_| step.kind == FaultKind::ClockJump) {
            self.followed.entry(node.0).or_default().offset = None;
            self.jumped = Some(step.at);
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == CERTIFICATES_EXPIRE.name)
            .then(|| Evidence::new(self.expired, "expired certificates"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::entries::Version;

    #[test]
    fn a_dormant_certificate_must_wake() {
        let entry = |value, written, is_dormant| Entry {
            value,
            version: Version { written, by: NodeId(0), activated: written },
            is_dormant,
        };
        for stays_dormant in [false, true] {
            let entries = Entries([(Key(1), entry(None, 2, true))].into());
            let deleted = entry(Some(7), 1, false);
            let has = entry(None, 2, stays_dormant);
            let verdict = Followed { entries, offset: None }.on_arrival(
                Key(1),
                &deleted,
                Some(&has),
                NodeId(0),
            );
            assert_eq!(verdict.is_err(), stays_dormant);
        }
    }
}

//! Locks, as the clients and the protected system see them.
//!
//! `mutual-exclusion`: two clients never believe at the same time that they hold the same lock. Every lock with an
//! expiry violates this if its holder pauses for longer than the expiry.
//!
//! `fenced`: the protected system accepts no write with an old token after one with a newer token. This must hold even
//! then.

mod holders;

#[doc(hidden)]
pub use holders::Holders;

use crate::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::{ClientEffect, Evidence, Fact, FaultStep, NodeId, Property, Service, Time, VecMap};

/// Checked by [`Locks`].
pub const MUTUAL_EXCLUSION: Property = Property::safety(
    "mutual-exclusion",
    "two clients never believe they hold the same lock, unless one was paused",
);
/// Checked by [`Locks`].
pub const FENCED: Property = Property::safety(
    "fenced",
    "the database rejects a write once it has accepted a newer fencing token",
);

/// What clients and protected systems have claimed about locks.
#[derive(Clone, Debug, Default)]
pub struct Locks {
    locks: VecMap<u64, Holders>,
    /// Each new lock starts as a copy of this one, which has seen all faults.
    unused: Holders,
    /// By lock and token: the client that got it.
    takers: VecMap<(u64, u64), NodeId>,
    /// The violated properties in the order of their discovery, each with its first lock.
    violated: Vec<(&'static str, u64)>,
}

impl Locks {
    /// Records a claim of a client.
    pub fn claim(&mut self, client: NodeId, at: Time, step: u64, fact: &Fact) {
        let (Fact::Enters { lock, token }
        | Fact::Leaves { lock, token }
        | Fact::Writes { lock, token }
        | Fact::Rejects { lock, token }) = *fact
        else {
            return;
        };

        // Bring the record of this lock up to the time of the claim.
        let holders = self.locks.entry(lock).or_insert_with(|| self.unused.clone());
        holders.lock = lock;
        holders.checks_late_grants = true;
        holders.advance(at, step);

        // Apply the claim. A write names only its token, so the client that got the token counts as the writer.
        match fact {
            Fact::Enters { .. } => {
                holders.enter(client, token, None);
                self.takers.insert((lock, token), client);
            }
            Fact::Leaves { .. } => holders.leave(client),
            _ => {
                let writer =
                    self.takers.get(&(lock, token)).map_or("a client".into(), NodeId::to_string);
                let is_accepted = matches!(fact, Fact::Writes { .. });
                holders.write_token(&writer, token, is_accepted);
            }
        }

        // Remember the first lock at which each property fails.
        for TimedViolation { violation, .. } in holders.found() {
            if self.violated.iter().all(|(known, _)| *known != violation.property) {
                self.violated.push((violation.property, lock));
            }
        }
    }

    /// Looks at a fault that starts or heals. A client that crashes stops holding its locks.
    pub fn on_fault(&mut self, step: &FaultStep<'_>) {
        self.locks.values_mut().chain([&mut self.unused]).for_each(|lock| lock.fault(step));
    }

    /// Whether pauses lift the promise of `mutual-exclusion`: a holder was paused, and no client took a lock from a
    /// holder that was running.
    pub fn has_excusing_pause(&self) -> bool {
        self.locks.values().any(|lock| lock.has_holder_paused)
            && !self.locks.values().any(Holders::has_unexcused_overlap)
    }

    fn violations(&self) -> Vec<TimedViolation> {
        let find = |(property, lock): &(&str, u64)| {
            self.locks
                .get(lock)?
                .found()
                .into_iter()
                .find(|found| found.violation.property == *property)
        };
        self.violated.iter().filter_map(find).collect()
    }
}

impl<S: Service> ClientCheck<S> for Locks {
    fn observe(&mut self, act: &ClientAct<'_, S>) {
        for effect in act.effects {
            if let ClientEffect::Claim(fact) = effect {
                self.claim(act.client, act.at, act.number, fact);
            }
        }
    }

    fn found(&self) -> Vec<TimedViolation> {
        self.violations()
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let of_locks = self.locks.values().filter_map(|lock| lock.evidence(property));
        Some(Evidence {
            count: of_locks.map(|evidence| evidence.count).sum(),
            ..self.unused.evidence(property)?
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::fault::{FaultId, FaultKind};
    use sim_core::observe::FaultPhase;

    const C1: NodeId = NodeId::client(0);
    const C2: NodeId = NodeId::client(1);
    const DATABASE: NodeId = NodeId::client(2);

    fn found(claims: &[(NodeId, Fact)]) -> Vec<(&'static str, String)> {
        let mut locks = Locks::default();
        for (second, (client, fact)) in (1..).zip(claims) {
            locks.claim(*client, Time(second * 1_000_000_000), second, fact);
        }
        locks
            .violations()
            .into_iter()
            .map(|one| (one.violation.property, one.violation.why))
            .collect()
    }

    fn enters(token: u64) -> Fact {
        Fact::Enters { lock: 1, token }
    }

    #[test]
    fn one_holder_after_the_other_is_right() {
        let leaves = Fact::Leaves { lock: 1, token: 5 };
        let writes = |token| (DATABASE, Fact::Writes { lock: 1, token });
        let other_lock = (C1, Fact::Enters { lock: 2, token: 6 });
        let claims =
            [(C1, enters(5)), writes(5), (C1, leaves), (C2, enters(7)), writes(7), other_lock];
        assert!(found(&claims).is_empty());
    }

    #[test]
    fn a_pause_of_the_holder_explains_an_overlap_and_its_crash_prevents_one() {
        let observe = |locks: &mut Locks, kind, client| {
            let at = Time(2);
            let id = FaultId { fault: 1, nth: 1 };
            let phase = FaultPhase::Starts;
            locks.on_fault(&FaultStep {
                at,
                number: 0,
                next_event: 0,
                id,
                kind,
                phase,
                hit: &[client],
                words: "",
            });
        };
        for (kind, hit, overlaps, is_explained) in [
            (FaultKind::Pause, C1, true, true),
            (FaultKind::Pause, DATABASE, true, false),
            (FaultKind::Crash, C1, false, false),
        ] {
            let mut locks = Locks::default();
            locks.claim(C1, Time(1), 1, &enters(5));
            observe(&mut locks, kind, hit);
            locks.claim(C2, Time(3), 3, &enters(7));
            assert_eq!(locks.violations().len(), usize::from(overlaps));
            assert_eq!(locks.has_excusing_pause(), is_explained);
        }
    }

    #[test]
    fn a_late_write_is_part_of_the_story_and_only_wrong_if_it_is_accepted() {
        let begin =
            [(C1, enters(5)), (C2, enters(7)), (DATABASE, Fact::Writes { lock: 1, token: 7 })];
        let with = |fact| found(&[&begin[..], &[(DATABASE, fact)]].concat());
        let why = "c2 took lock 1 at 2.000s with token 7, but c1 still believed that it held the lock, with token 5 \
                     since 1.000s; c1 wrote at 4.000s with its old token, and the write was";
        let refused = with(Fact::Rejects { lock: 1, token: 5 });
        assert_eq!(refused, [("mutual-exclusion", format!("{why} refused"))]);
        let accepted = with(Fact::Writes { lock: 1, token: 5 });
        let late = "a write of c1 with token 5 was accepted after one with token 7".to_owned();
        let both = [("mutual-exclusion", format!("{why} accepted")), ("fenced", late)];
        assert_eq!(accepted, both);
    }
}

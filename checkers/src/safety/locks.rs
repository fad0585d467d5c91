//! Locks, as the clients and the protected system see them.
//!
//! `mutual-exclusion`: two clients never believe at the same time that they hold the same lock. Every lock with an
//! expiry violates this if its holder pauses for longer than the expiry.
//!
//! `fenced`: the protected system accepts no write with an old token after one with a newer token. This must hold even
//! then.

use crate::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::{ClientEffect, Evidence, Fact, NodeId, Service, Time, VecMap, Violation};

/// What clients and protected systems have claimed about locks.
#[derive(Clone, Debug, Default)]
pub struct Locks {
    /// By lock and client: its token and since when it believes that it holds the lock.
    holders: VecMap<(u64, NodeId), (u64, Time)>,
    /// By lock and token: the client that got it.
    takers: VecMap<(u64, u64), NodeId>,
    /// By lock: the newest token of an accepted write.
    newest: VecMap<u64, u64>,
    /// The lock and the older token of the first violation of `mutual-exclusion`, until the older holder writes.
    overlap: Option<(u64, u64)>,
    found: Vec<TimedViolation>,
    grants: u64,
    writes: u64,
}

impl Locks {
    /// Records a claim of a client.
    pub fn claim(&mut self, client: NodeId, at: Time, step: u64, fact: &Fact) {
        match *fact {
            Fact::Enters { lock, token } => self.enter(client, lock, token, at, step),
            Fact::Leaves { lock, .. } => drop(self.holders.remove(&(lock, client))),
            Fact::Writes { lock, token } => self.write(lock, token, true, at, step),
            Fact::Rejects { lock, token } => self.write(lock, token, false, at, step),
            _ => {}
        }
    }

    fn enter(&mut self, client: NodeId, lock: u64, token: u64, at: Time, step: u64) {
        self.grants += 1;
        let all = (lock, NodeId(0))..=(lock, NodeId(u32::MAX));
        let mut others = self.holders.range(all).map(|((_, other), taken)| (*other, *taken));
        if let Some((other, (old, since))) = others.find(|(other, _)| *other != client) {
            let (now, at, since) = (at, at.short(), since.short());
            let why = format!(
                "{client} took lock {lock} at {at} with token {token}, but {other} still believed that it held the \
                 lock, with token {old} since {since}"
            );
            let is_first = self.find("mutual-exclusion", why, now, step);
            self.overlap = self.overlap.or(is_first.then_some((lock, old)));
        }
        self.holders.insert((lock, client), (token, at));
        self.takers.insert((lock, token), client);
    }

    fn write(&mut self, lock: u64, token: u64, accepted: bool, at: Time, step: u64) {
        self.writes += 1;
        let writer = self.takers.get(&(lock, token)).map_or("a client".into(), NodeId::to_string);
        let newest = self.newest.get(&lock).copied().unwrap_or(0);
        if token < newest && self.overlap == Some((lock, token)) {
            let result = if accepted { "accepted" } else { "refused" };
            let at = at.short();
            let more =
                format!("; {writer} wrote at {at} with its old token, and the write was {result}");
            let overlap = self.found.iter_mut();
            let overlap = overlap.filter(|one| one.violation.property == "mutual-exclusion");
            overlap.for_each(|one| one.violation.why.push_str(&more));
            self.overlap = None;
        }
        if !accepted {
            return;
        }
        if token < newest {
            let why = format!(
                "a write of {writer} with token {token} was accepted after one with token {newest}"
            );
            self.find("fenced", why, at, step);
        }
        self.newest.insert(lock, newest.max(token));
    }

    /// Records a violation. Returns false if the property was violated before.
    fn find(&mut self, property: &'static str, why: String, at: Time, step: u64) -> bool {
        let is_first = self.found.iter().all(|one| one.violation.property != property);
        if is_first {
            self.found.push(TimedViolation { violation: Violation { property, why }, at, step });
        }
        is_first
    }
}

impl<S: Service> ClientCheck<S> for Locks {
    fn see(&mut self, act: &ClientAct<'_, S>) {
        for effect in act.effects {
            if let ClientEffect::Claim(fact) = effect {
                self.claim(act.client, act.at, act.number, fact);
            }
        }
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.found.clone()
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        match property {
            "mutual-exclusion" => Some(Evidence::new(self.grants, "grants of the lock")),
            "fenced" => Some(Evidence::new(self.writes, "writes under the lock")),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const C1: NodeId = NodeId::client(0);
    const C2: NodeId = NodeId::client(1);
    const DATABASE: NodeId = NodeId::client(2);

    fn found(claims: &[(NodeId, Fact)]) -> Vec<(&'static str, String)> {
        let mut locks = Locks::default();
        for (second, (client, fact)) in (1..).zip(claims) {
            locks.claim(*client, Time(second * 1_000_000_000), second, fact);
        }
        locks.found.into_iter().map(|one| (one.violation.property, one.violation.why)).collect()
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
    fn a_late_write_is_part_of_the_story_and_only_wrong_if_it_is_accepted() {
        let begin =
            [(C1, enters(5)), (C2, enters(7)), (DATABASE, Fact::Writes { lock: 1, token: 7 })];
        let with = |fact| found(&[&begin[..], &[(DATABASE, fact)]].concat());
        let story = "c2 took lock 1 at 2.000s with token 7, but c1 still believed that it held the lock, with token 5 \
                     since 1.000s; c1 wrote at 4.000s with its old token, and the write was";
        let refused = with(Fact::Rejects { lock: 1, token: 5 });
        assert_eq!(refused, [("mutual-exclusion", format!("{story} refused"))]);
        let accepted = with(Fact::Writes { lock: 1, token: 5 });
        let late = "a write of c1 with token 5 was accepted after one with token 7".to_owned();
        let both = [("mutual-exclusion", format!("{story} accepted")), ("fenced", late)];
        assert_eq!(accepted, both);
    }
}

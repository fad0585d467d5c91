//! `mutual-exclusion` and `fenced` for one lock: who holds it, and whose writes the protected system accepts.

use super::{FENCED, MUTUAL_EXCLUSION};
use crate::kit::{Highlights, Ledger, Outages};
use crate::model::TimedViolation;
use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::{CompactSort, Evidence, FaultStep, Highlight, NodeId, Time, VecMap};
use std::collections::BTreeMap;
use std::fmt::Display;

/// The lock belonged to this holder at some step between these two.
#[derive(Clone, Copy, Debug, Default)]
struct Grant {
    holder: NodeId,
    earliest: u64,
    latest: u64,
}

/// The holders of a lock. Call [`advance`](Holders::advance) before the events of each step.
#[derive(Clone, Debug, Default)]
pub struct Holders {
    /// The number of the lock, for the descriptions of violations.
    pub lock: u64,
    /// Whether a late answer can hide from a holder that its lock has expired. The pause of a server then counts.
    pub trusts_servers: bool,
    /// Whether a client must notice that its grant has expired during its pause. Then only the pause of the earlier
    /// holder explains an overlap.
    pub(super) checks_late_grants: bool,
    ledger: Ledger,
    outages: Outages,
    has_server_crashed: bool,
    has_server_paused: bool,
    pub(super) has_holder_paused: bool,
    /// Those that believe that they hold the lock: with which token, and since when.
    holders: VecMap<NodeId, (u64, Time)>,
    /// By holder and token.
    grants: BTreeMap<(NodeId, u64), Grant>,
    /// The highest token of an accepted write.
    newest: u64,
    /// The latest grant of an accepted write.
    last: Grant,
    /// The first overlap that no pause explains, or else the first one.
    overlap: Option<TimedViolation>,
    is_excused: bool,
    /// The earlier holder of this overlap and its token, until it writes.
    overtaken: Option<(NodeId, u64)>,
    /// The writes that were late or refused, and whether they were accepted.
    shown: Highlights<(NodeId, bool), 1_000>,
}

impl Holders {
    /// Sets the time and the number of the step.
    pub fn advance(&mut self, at: Time, step: u64) {
        self.ledger.advance(at, step);
    }

    /// Looks at a fault that starts or heals.
    pub fn fault(&mut self, step: &FaultStep<'_>) {
        self.outages.observe(step);
        for &hit in step.hit.iter().filter(|_| step.phase == FaultPhase::Starts) {
            if step.kind == FaultKind::Pause {
                self.has_server_paused |= self.trusts_servers && !hit.is_client();
            } else if step.kind.is_crash() {
                // A process that has crashed believes nothing.
                self.leave(hit);
                self.has_server_crashed |= !hit.is_client();
            }
        }
        self.has_holder_paused |=
            self.holders.keys().any(|holder| self.outages.is_stopped(*holder));
    }

    /// The processes that are down or paused.
    pub fn outages(&self) -> &Outages {
        &self.outages
    }

    /// The number of processes that believe that they hold the lock.
    pub fn count(&self) -> usize {
        self.holders.len()
    }

    /// Whether a process believes that it holds the lock.
    pub fn holds(&self, who: NodeId) -> bool {
        self.holders.contains_key(&who)
    }

    /// Whether a pause can keep it from knowing that its lock has expired. A client handles all overdue timers at the
    /// instant when it continues. A node needs time for this.
    pub fn is_stalled(&self, who: NodeId) -> bool {
        let held = self.holders.get(&who).filter(|_| !who.is_client());
        self.outages.was_stopped_since(who, held.map_or(self.ledger.now(), |(_, since)| *since))
    }

    /// A process takes the lock. `asked` is the step of the request whose answer gave it the lock, if this is known.
    pub fn enter(&mut self, holder: NodeId, token: u64, asked: Option<u64>) {
        let now = self.ledger.now();
        let step = self.ledger.step();

        // Each other holder is an overlap. A pause excuses it if it kept a holder from noticing that its lock had
        // expired.
        for (other, (old, since)) in self.holders.clone() {
            if other == holder {
                continue;
            }
            let is_excused =
                self.is_stalled(other) || !self.checks_late_grants && self.is_stalled(holder);
            let lock = self.lock;
            let at = now.short();
            let since = since.short();
            let why = format!(
                "{holder} took lock {lock} at {at} with token {token}, but {other} still believed that it held the \
                 lock, with token {old} since {since}"
            );
            self.note_overlap(why, is_excused, Some((other, old)));
        }

        // Record when the grant can have happened. A stalled holder may have got it at any earlier step.
        let earliest = asked.unwrap_or(if self.is_stalled(holder) { 0 } else { step });
        self.grants.insert((holder, token), Grant { holder, earliest, latest: step });
        self.holders.insert(holder, (token, now));
        self.has_holder_paused |= self.outages.is_stopped(holder);
        self.ledger.count(MUTUAL_EXCLUSION);
    }

    /// A process stops using the lock.
    pub fn leave(&mut self, holder: NodeId) {
        self.holders.remove(&holder);
    }

    /// Records that these two use the lock together in another way, such as a reader and a writer.
    pub fn overlap(&mut self, both: [NodeId; 2], why: String) {
        self.note_overlap(why, both.iter().any(|process| self.is_stalled(*process)), None);
    }

    fn note_overlap(&mut self, why: String, is_excused: bool, overtaken: Option<(NodeId, u64)>) {
        if self.overlap.is_none() || self.is_excused && !is_excused {
            let violation = MUTUAL_EXCLUSION.violation(why);
            let at = self.ledger.now();
            let step = self.ledger.step();
            self.overlap = Some(TimedViolation { violation, at, step });
            (self.is_excused, self.overtaken) = (is_excused, overtaken);
        }
    }

    /// The protected system has answered a new request with this token.
    pub fn write(&mut self, writer: NodeId, token: u64, accepted: bool) {
        // A write is late if the system has accepted one with a higher token, or one of a later grant.
        let grant = self.grants.get(&(writer, token)).copied();
        let last = self.last;
        let is_late =
            token < self.newest || grant.is_some_and(|grant| grant.latest < last.earliest);
        if is_late || !accepted {
            self.shown.push(self.ledger.now(), (writer, accepted));
        }

        let was_overtaken = is_late && self.overtaken == Some((writer, token));
        self.judge_token(&writer, token, accepted, was_overtaken);
        if !accepted {
            return;
        }

        // The tokens alone can look right, so also check an accepted write against the grants.
        if is_late || grant.is_none() {
            let when = match grant {
                Some(_) => format!("after one of {}, which got the lock later", last.holder),
                None => format!("although {writer} never held the lock with this token"),
            };
            self.ledger.fail(
                FENCED,
                format!("a write of {writer} with token {token} was accepted {when}"),
            );
        }
        self.last = grant.filter(|grant| grant.earliest > last.earliest).unwrap_or(last);
    }

    /// Like [`write`](Self::write), if only the token is known. `writer` is a guess for the description.
    pub(super) fn write_token(&mut self, writer: &dyn Display, token: u64, accepted: bool) {
        let was_overtaken =
            token < self.newest && self.overtaken.is_some_and(|(_, old)| old == token);
        self.judge_token(writer, token, accepted, was_overtaken);
    }

    /// Checks that no accepted write has a lower token than an earlier one.
    fn judge_token(
        &mut self,
        writer: &dyn Display,
        token: u64,
        accepted: bool,
        was_overtaken: bool,
    ) {
        // The description of an overlap also says what became of the write of the overtaken holder.
        if let Some(overlap) = self.overlap.as_mut().filter(|_| was_overtaken) {
            let at = self.ledger.now().short();
            let result = if accepted { "accepted" } else { "refused" };
            let more =
                format!("; {writer} wrote at {at} with its old token, and the write was {result}");
            overlap.violation.why.push_str(&more);
            self.overtaken = None;
        }

        let newest = self.newest;
        self.ledger.require(FENCED, !accepted || token >= newest, || {
            format!(
                "a write of {writer} with token {token} was accepted after one with token {newest}"
            )
        });
        if accepted {
            self.newest = newest.max(token);
        }
    }

    /// At most one violation of each property, the earliest first.
    pub fn found(&self) -> Vec<TimedViolation> {
        let mut found: Vec<_> = self.overlap.iter().cloned().chain(self.ledger.found()).collect();
        found.compact_sort_by_key(|violation| violation.step);
        found
    }

    /// The number of grants or writes.
    pub fn evidence(&self, property: &str) -> Option<Evidence> {
        let cases = [(MUTUAL_EXCLUSION, "grants of the lock"), (FENCED, "writes under the lock")];
        self.ledger.evidence(property, &cases)
    }

    /// Whether the faults of this kind can have caused the violation of a property.
    pub fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        match kind {
            _ if property != MUTUAL_EXCLUSION.name => true,
            FaultKind::Pause => self.is_excused || self.has_server_paused,
            _ if kind.is_crash() || kind == FaultKind::Restart => self.has_server_crashed,
            _ => true,
        }
    }

    /// Whether two processes have held the lock together, and no pause explains it.
    pub(super) fn has_unexcused_overlap(&self) -> bool {
        self.overlap.is_some() && !self.is_excused
    }

    /// The writes that were late or refused.
    pub fn highlights(&self) -> Vec<Highlight> {
        self.shown.show(|&(writer, accepted)| {
            let (result, kind) = match accepted {
                true => ("accepted, although a later holder has written", "late writes"),
                false => ("refused because of its fencing token", "refused writes"),
            };
            (kind, format!("a write of {writer} is {result}"))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::fault::FaultId;

    const C1: NodeId = NodeId::client(0);
    const C2: NodeId = NodeId::client(1);

    fn enter(holders: &mut Holders, client: NodeId, token: u64) {
        holders.advance(Time(holders.ledger.step() + 1), holders.ledger.step() + 1);
        holders.enter(client, token, None);
    }

    fn pause(holders: &mut Holders, who: NodeId, phase: FaultPhase) {
        let at = holders.ledger.now();
        let id = FaultId { fault: 1, nth: 1 };
        let kind = FaultKind::Pause;
        holders.fault(&FaultStep {
            at,
            number: 0,
            next_event: 0,
            id,
            kind,
            phase,
            hit: &[who],
            words: "",
        });
    }

    #[test]
    fn only_a_current_pause_of_a_holder_excuses_an_overlap() {
        for (paused, excuses) in [(C1, true), (NodeId(0), false), (NodeId::client(2), false)] {
            let mut holders = Holders::default();
            enter(&mut holders, C1, 1);
            pause(&mut holders, paused, FaultPhase::Starts);
            enter(&mut holders, C2, 2);
            assert_eq!(holders.excuses("mutual-exclusion", FaultKind::Pause), excuses);
            pause(&mut holders, paused, FaultPhase::Heals);
            enter(&mut holders, C2, 3);
            assert!(!holders.excuses("mutual-exclusion", FaultKind::Pause));
            assert_eq!(holders.found()[0].step, if excuses { 3 } else { 2 });
        }
    }

    #[test]
    fn the_pause_of_the_later_holder_excuses_nothing_if_it_must_check_its_grant() {
        for checks_late_grants in [false, true] {
            let mut holders = Holders { checks_late_grants, ..Holders::default() };
            enter(&mut holders, C1, 1);
            pause(&mut holders, C2, FaultPhase::Starts);
            pause(&mut holders, C2, FaultPhase::Heals);
            holders.enter(C2, 2, None);
            assert_eq!(holders.has_unexcused_overlap(), checks_late_grants);
        }
    }

    #[test]
    fn a_late_write_is_found_whatever_the_tokens_say() {
        for token in [4, 5, 6] {
            let mut holders = Holders::default();
            enter(&mut holders, C1, 5);
            holders.leave(C1);
            enter(&mut holders, C2, token);
            holders.write(C2, token, true);
            holders.write(C1, 5, false);
            assert!(holders.found().is_empty());
            holders.write(C1, 5, true);
            assert_eq!(holders.found()[0].violation.property, "fenced");
        }
    }
}

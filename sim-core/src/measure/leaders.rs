//! Who leads, and how long the cluster needs to replace a leader: `election-time`, `failover` and `step-down`.
//!
//! A crash shows at once that the leader is lost. After other faults, this becomes clear only when the leader steps
//! down or another node is elected. The loss then counts from when the fault stopped its work.

use super::faults::{Changes, Cut, Faults, is_cut_off};
use super::outages::Outages;
use crate::VecMap;
use crate::outcome::{Outcome, Samples};
use crate::process::NodeId;
use crate::time::{Span, Time};

#[derive(Clone, Debug, Default)]
pub(super) struct Leaders {
    /// All running nodes that believe that they lead.
    believers: VecMap<NodeId, Term>,
    /// The one that the cluster relies on.
    leader: Option<Leader>,
    /// Since when the cluster has had no leader.
    vacant_since: Option<Time>,
    /// The loss of a leader after which no other has committed.
    lost_since: Option<Time>,
    first_elected: Option<Time>,
    /// From the loss of each leader to the election of the next.
    vacancies: Vec<(Time, Time)>,
    failovers: Vec<u64>,
    step_downs: Vec<u64>,
    /// When the number of believers last changed, and for how long there were none and several.
    changed: Time,
    leaderless: Span,
    overlap: Span,
}

#[derive(Clone, Copy, Debug)]
struct Term {
    epoch: u64,
    elected: Time,
    /// The highest slot that any node had decided by then.
    inherited: u64,
    /// Since when cuts that started in this term have separated it from the majority.
    cut_off_since: Option<Time>,
}

#[derive(Clone, Copy, Debug)]
struct Leader {
    node: NodeId,
    term: Term,
    absence: Option<Absence>,
    paused_since: Option<Time>,
    /// Whether it is Byzantine and has given up the lead. This alone is no loss, because its claims prove nothing.
    has_resigned: bool,
    /// When another node last received a message from it, and when it last committed.
    heard: Time,
    committed: Time,
    /// When the cluster began to rely on it, and for how long in all clients had waited by then.
    start: (Time, Span),
}

/// What the leaders depend on.
pub(super) struct Cluster<'a> {
    pub faults: &'a Faults,
    pub outages: &'a Outages,
    /// The highest slot that any node has decided.
    pub decided: u64,
}

/// A time in which the leader was paused, cut off, or a candidate again.
#[derive(Clone, Copy, Debug)]
struct Absence {
    since: Time,
    back: Option<Time>,
    /// Whether an election has started since.
    is_contested: bool,
    /// Whether it only joined an election, while it still worked.
    is_voluntary: bool,
}

impl Leader {
    /// Since when it counts as lost, if `successor` replaces it: since it was absent, cut off from the successor, or
    /// stalled. An absence in which it only handed over does not count.
    fn lost_since(&self, successor: NodeId, now: Time, cluster: &Cluster<'_>) -> Option<Time> {
        let hands_over = self.absence.is_some_and(|absence| absence.is_voluntary);
        let absent_since = if hands_over { None } else { self.absent_since(now) };

        let is_between =
            |cut: &&Cut| cut.since >= self.term.elected && cut.separates(self.node, successor);
        let apart_since = cluster.faults.cuts().iter().find(is_between).map(|cut| cut.since);
        absent_since.or(apart_since).or(self.stalled_since(cluster))
    }

    fn new(node: NodeId, term: Term, now: Time, outages: &Outages) -> Leader {
        let start = (now, outages.waited(now).unwrap_or_default());
        Leader {
            node,
            term,
            absence: None,
            paused_since: None,
            has_resigned: false,
            heard: now,
            committed: now,
            start,
        }
    }

    /// For how long no client has wanted anything from it. Some protocols commit nothing in this time.
    fn idle(&self, now: Time, outages: &Outages) -> Span {
        let (start, before) = self.start;
        outages
            .waited(now)
            .map_or(Span::ZERO, |waited| Span((now - start).0 - (waited.0 - before.0)))
    }

    /// Since when it has been silent or has left clients waiting, under any fault that can explain this.
    fn stalled_since(&self, cluster: &Cluster<'_>) -> Option<Time> {
        // Without a log, clients do not depend on the leader. A Byzantine leader can prevent even the first decision,
        // and it is still heard during the election that replaces it.
        let outage = cluster.outages.since().filter(|_| cluster.decided > 0 || self.has_resigned);
        let stalled = outage.map_or(self.heard, |outage| outage.min(self.heard));
        cluster.faults.first_hindrance(stalled.max(self.committed))
    }

    fn is_absent(&self) -> bool {
        self.absence.is_some_and(|absence| absence.back.is_none())
    }

    /// The start of the absence that explains a replacement at this time. An election can end after the leader is
    /// back. When it has been back for as long as it was away, new elections have other causes.
    fn absent_since(&self, now: Time) -> Option<Time> {
        let Absence { since, back, .. } = self.absence?;
        back.is_none_or(|back| now - back <= back - since).then_some(since)
    }

    fn set_absent(&mut self, is_absent: bool, now: Time) {
        match (self.is_absent(), &mut self.absence) {
            (true, Some(absence)) if !is_absent => absence.back = Some(now),
            (false, absence) if is_absent => {
                *absence = Some(Absence {
                    since: now,
                    back: None,
                    is_contested: false,
                    is_voluntary: false,
                });
            }
            _ => {}
        }
    }
}

impl Leaders {
    /// The node that the cluster relies on.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leader.map(|leader| leader.node)
    }

    pub(crate) fn was_vacant(&self, at: Time) -> bool {
        self.first_elected > Some(at)
            || self.vacant_since.is_some_and(|since| since <= at)
            || self.vacancies.iter().any(|(from, to)| (*from..*to).contains(&at))
    }

    /// Whether a node leads while another one leads a higher epoch.
    pub(crate) fn is_deposed(&self, node: NodeId) -> bool {
        let own = self.believers.get(&node);
        own.is_some_and(|own| self.believers.values().any(|other| other.epoch > own.epoch))
    }

    /// Another node receives a message from this one.
    #[inline]
    pub(crate) fn hears(&mut self, from: NodeId, at: Time) {
        if let Some(leader) = self.leader.as_mut().filter(|leader| leader.node == from) {
            leader.heard = at;
        }
    }

    pub(crate) fn campaigns(&mut self, node: NodeId, at: Time, cluster: &Cluster<'_>) {
        self.forget(node, at);
        let Some(leader) = &mut self.leader else { return };
        if leader.node == node && !leader.is_absent() {
            // In some protocols, a leader that has failed joins the election that replaces it.
            let failed = leader.absent_since(at).or(leader.stalled_since(cluster));
            let since = failed.unwrap_or(at);
            let is_voluntary = failed.is_none();
            leader.absence = Some(Absence { since, back: None, is_contested: true, is_voluntary });
        }
        leader.absence.iter_mut().for_each(|absence| absence.is_contested = true);
    }

    /// Records that a node has been elected, and whether it replaces a leader that was lost.
    pub(crate) fn leads(
        &mut self,
        (node, epoch): (NodeId, u64),
        at: Time,
        (cluster, servers): (&Cluster<'_>, &[NodeId]),
    ) {
        // Add the node to those that believe that they lead.
        let term = Term { epoch, elected: at, inherited: cluster.decided, cut_off_since: None };
        self.count_until(at);
        self.believers.insert(node, term);

        if let Some(old) = self.leader.filter(|old| old.node != node) {
            // Keep a working leader if old votes arrive late, or if a minority elects another one.
            let is_minority = || is_cut_off(node, servers, cluster.faults.cuts().iter());
            if !old.is_absent() && (epoch <= old.term.epoch || is_minority()) {
                return;
            }
            if let Some(since) = old.lost_since(node, at, cluster) {
                self.lose(since);
            }
        }

        // End the time without a leader.
        self.first_elected.get_or_insert(at);
        if let Some(since) = self.vacant_since.take() {
            self.vacancies.push((since, at));
        }
        self.leader = Some(Leader::new(node, term, at, cluster.outages));
    }

    pub(crate) fn follows(&mut self, node: NodeId, epoch: u64, at: Time, cluster: &Cluster<'_>) {
        let cut_off_since = self.forget(node, at).and_then(|term| term.cut_off_since);
        self.step_downs.extend(cut_off_since.map(|since| (at - since).0));
        let Some(old) = self.leader.filter(|old| old.node == node) else { return };
        // After a partition, one of two leaders can give way to the other without an election.
        match self.believers.iter().find(|(_, term)| term.epoch == epoch) {
            Some((other, term)) => {
                self.leader = Some(Leader::new(*other, *term, at, cluster.outages))
            }
            None => self.lose(old.absent_since(at).or(old.stalled_since(cluster)).unwrap_or(at)),
        }
    }

    /// A node has decided a slot whose value was proposed in this epoch.
    pub(crate) fn decides(
        &mut self,
        node: NodeId,
        slot: u64,
        epoch: u64,
        at: Time,
        outages: &Outages,
    ) {
        let Some(leader) = self.leader.as_mut().filter(|leader| leader.node == node) else {
            return;
        };
        // A new leader first learns old decisions. If the log was lost, its own can have low slots.
        if slot <= leader.term.inherited && epoch != leader.term.epoch {
            return;
        }
        leader.committed = at;
        leader.absence.take_if(|absence| absence.back.is_some() && !absence.is_contested);
        if let Some(since) = self.lost_since.take() {
            // A leader that commits while no client waits has not waited for a request.
            let idle = outages.since().map_or(Span::ZERO, |_| leader.idle(at, outages));
            self.failovers.push(at.since(since + idle).0);
        }
    }

    /// The cluster has started without a fault. Rivals for its first election have not replaced a working leader.
    pub(crate) fn forget_losses(&mut self) {
        self.vacancies.clear();
        self.failovers.clear();
        (self.vacant_since, self.lost_since) = (None, None);
    }

    /// A Byzantine node no longer believes that it leads.
    pub(crate) fn resigns(&mut self, node: NodeId, at: Time) {
        self.forget(node, at);
        if let Some(leader) = self.leader.as_mut().filter(|leader| leader.node == node) {
            leader.has_resigned = true;
        }
    }

    pub(crate) fn crashes(&mut self, node: NodeId, at: Time) {
        self.forget(node, at);
        if let Some(old) = self.leader.filter(|old| old.node == node) {
            self.lose(old.paused_since.unwrap_or(at));
        }
    }

    /// A fault has started or ended.
    pub(crate) fn on_faults(
        &mut self,
        (faults, changes): (&Faults, &Changes),
        servers: &[NodeId],
        at: Time,
    ) {
        for (node, term) in &mut self.believers {
            // A node that was elected during a cut does not need the other side.
            let cuts = faults.cuts().iter().filter(|cut| cut.since >= term.elected);
            let is_cut_off = is_cut_off(*node, servers, cuts);
            term.cut_off_since = is_cut_off.then(|| term.cut_off_since.unwrap_or(at));
        }

        let Some(leader) = &mut self.leader else { return };
        // It was not silent if no other node could listen.
        let has_run = |node: &NodeId| {
            changes.stopped.contains(node)
                || faults.is_running(*node) && !changes.resumed.contains(node)
        };
        if !servers.iter().any(|node| *node != leader.node && has_run(node)) {
            leader.heard = at;
        }

        let is_paused = faults.is_paused(leader.node);
        leader.paused_since = is_paused.then(|| leader.paused_since.unwrap_or(at));
        let is_candidate = !leader.has_resigned && self.believers.get(&leader.node).is_none();
        let cuts = faults.cuts().iter().filter(|cut| cut.since >= leader.term.elected);
        let works = !is_candidate && !is_cut_off(leader.node, servers, cuts);
        leader.set_absent(is_paused || !works, at);
    }

    fn lose(&mut self, since: Time) {
        self.leader = None;
        self.vacant_since = Some(since);
        self.lost_since.get_or_insert(since);
    }

    fn forget(&mut self, node: NodeId, at: Time) -> Option<Term> {
        self.count_until(at);
        self.believers.remove(&node)
    }

    fn count_until(&mut self, now: Time) {
        let passed = now - std::mem::replace(&mut self.changed, now);
        match self.believers.len() {
            0 => self.leaderless += passed,
            1 => {}
            _ => self.overlap += passed,
        }
    }

    /// The times so far with several leaders, and with none.
    pub(crate) fn totals(&self, now: Time) -> [(&'static str, u64); 2] {
        let passed = |counts: bool| now.since(self.changed).0 * u64::from(counts);
        [
            ("leaders-overlap", self.overlap.0 + passed(self.believers.len() > 1)),
            ("leaderless", self.leaderless.0 + passed(self.believers.is_empty())),
        ]
    }

    /// Writes the samples into an outcome, with the waits that have not ended. A protocol that has leaders but decides
    /// nothing has no failover.
    pub(crate) fn finish(
        mut self,
        end: Time,
        outages: &Outages,
        has_decided: bool,
        outcome: &mut Outcome,
    ) {
        // A step-down is still open if a replaced leader is cut off and believes that it leads.
        let leader = self.leader();
        let replaced =
            self.believers.iter().filter(|(node, _)| leader.is_some_and(|leader| leader != **node));
        let deposed_since = replaced.filter_map(|(_, term)| term.cut_off_since).min();

        // A failover is still open if the leader is lost or paused. Time without requests does not count.
        if let Some(since) = self.leader.and_then(|leader| leader.paused_since) {
            self.lose(since);
        }
        let idle = self.leader.map_or(Span::ZERO, |leader| leader.idle(end, outages));
        let lost_since = if has_decided { self.lost_since.map(|since| since + idle) } else { None };

        // Write the samples of each measure, and the wait that is still open.
        let elections = self.vacancies.iter().map(|(from, to)| (*to - *from).0).collect();
        for (name, samples, open_since) in [
            ("election-time", elections, self.vacant_since),
            ("failover", self.failovers, lost_since),
            ("step-down", self.step_downs, deposed_since),
        ] {
            outcome.samples.insert(name.to_owned(), Samples(samples));
            if let Some(since) = open_since {
                outcome.add_open_wait(name, end - since);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_that_is_replaced_soon_after_its_return_was_lost_since_it_left() {
        let term = Term { epoch: 7, elected: Time::ZERO, inherited: 0, cut_off_since: None };
        let mut leader = Leader::new(NodeId(1), term, Time::ZERO, &Outages::default());
        assert_eq!(leader.absent_since(Time(90)), None);
        leader.set_absent(true, Time(100));
        leader.set_absent(false, Time(150));
        assert_eq!(leader.absent_since(Time(160)), Some(Time(100)), "the election had started");
        assert_eq!(leader.absent_since(Time(201)), None, "it continued to lead");
    }
}

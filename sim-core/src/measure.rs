//! The measures of every run, whatever the protocol. They are computed from facts, faults and the history of the
//! clients.

mod away;
mod clients;
mod handled;
mod histogram;
mod locks;
mod payments;
mod rhythm;
mod slots;
mod transactions;

pub use histogram::Histogram;
pub use results::measure::{Better, Headline, MEASURES, Measure, OwnMeasure, Unit, with_own};

use crate::context::{Effect, Target};
use crate::fact::{Claim, Fact, ReadPath};
use crate::fault::{FaultKind, Role};
use crate::files::Change;
use crate::foreign::{ForeignEffect, is_foreign};
use crate::nodes::{Nodes, Roster};
use crate::observe::{Cause, ClientStep, FaultPhase, FaultStep, Observer, Step};
use crate::outcome::{Outcome, Samples};
use crate::process::{NodeId, Process};
use crate::service::{ClientEffect, Ending, RequestId, Service};
use crate::time::{Span, Time};
use crate::{VecMap, VecSet};
use away::Away;
use clients::ClientSide;
use handled::Handled;
use locks::Locks;
use payments::Payments;
use rhythm::Beats;
use slots::Slots;
use transactions::Transactions;

/// Computes all measures of one run.
#[derive(Clone, Debug)]
pub struct Measures {
    counts: Counts,
    samples: Times,
    healed: Time,
    /// The highest epoch that had a leader, and this leader.
    leader: Option<(u64, NodeId)>,
    /// When a leader was lost, and its epoch. None once a new leader has committed.
    lost: Option<(Time, u64)>,
    campaigns_since: u64,
    last_campaign: u64,
    decided: u64,
    leading: VecMap<NodeId, u64>,
    overlap_since: Option<Time>,
    /// Since when no live node believes that it leads.
    leaderless_since: Option<Time>,
    /// When a leader was lost, and its epoch. None once a new leader has been elected.
    vacant: Option<(Time, u64)>,
    /// A leader that a cut has hit.
    cut_off: Option<Away>,
    /// A leader that is paused, or was until recently.
    stilled: Option<Away>,
    clients: ClientSide,
    payments: Payments,
    slots: Slots,
    transactions: Transactions,
    locks: Locks,
    beats: Beats,
}

#[derive(Clone, Debug, Default)]
struct Counts {
    struck: u64,
    conflicts: u64,
    elections: u64,
    campaigns: u64,
    commits_after_heal: u64,
    commits_by_deposed: u64,
    truncated: u64,
    installed: u64,
    compactions: u64,
    transfers: u64,
    reconfigured: VecSet<u64>,
    overtakes: u64,
    reads: [u64; 5],
    deduplicated: u64,
    messages: u64,
    election_messages: u64,
    handled: Handled,
    bytes: u64,
    syncs: u64,
    /// By [`Fact::event`].
    facts: [u64; Fact::EVENTS.len()],
    overlap: Span,
    leaderless: Span,
}

#[derive(Clone, Debug, Default)]
struct Times {
    failover: Vec<u64>,
    election: Vec<u64>,
    rounds: Vec<u64>,
    step_down: Vec<u64>,
    catch_up: Vec<u64>,
}

impl Measures {
    /// Measures for a run in which all faults heal at `healed`.
    pub fn new(healed: Time) -> Self {
        Measures {
            counts: Counts::default(),
            samples: Times::default(),
            healed,
            leader: None,
            lost: None,
            vacant: None,
            leaderless_since: Some(Time::ZERO),
            campaigns_since: 0,
            last_campaign: 0,
            decided: 0,
            leading: VecMap::new(),
            overlap_since: None,
            cut_off: None,
            stilled: None,
            clients: ClientSide { healed, ..ClientSide::default() },
            payments: Payments::default(),
            slots: Slots::default(),
            transactions: Transactions::default(),
            locks: Locks::default(),
            beats: Beats::new(healed),
        }
    }

    /// Whether an operation has succeeded that started after all faults had healed.
    pub fn recovered(&self) -> bool {
        !self.clients.recovery.is_empty()
    }

    /// How long clients have waited for answers since all faults healed. The time starts with the first operation
    /// that is called after that, or at once if an earlier one is still open and does not succeed. It ends now if an
    /// operation is open, and otherwise when the last one ended.
    pub fn wanting(&self, now: Time) -> Span {
        let ClientSide { open, paused, asked_since, answered_last, .. } = &self.clients;
        let waiting = open.iter().filter(|(id, _)| !paused.contains(&id.client));
        let oldest = waiting.map(|(_, (at, ..))| (*at).max(self.healed)).min();
        let until = if oldest.is_some() { now } else { *answered_last };
        asked_since.iter().copied().chain(oldest).min().map_or(Span::ZERO, |from| until.since(from))
    }

    /// `read` or `write`, if clients have waited at least this long for one, and got none since all faults healed.
    pub fn lacking(&self, now: Time, at_least: Span) -> Option<&'static str> {
        let lacks = |reads| self.clients.wanting(reads, now).is_some_and(|span| span >= at_least);
        [("write", false), ("read", true)].into_iter().find(|kind| lacks(kind.1)).map(|kind| kind.0)
    }

    /// Answers to reads alone, or to writes alone, are no recovery.
    pub fn deny_recovery(&mut self) {
        self.clients.recovery.clear();
    }

    /// Whether clients have called this many operations and all of them have ended.
    pub fn all_over(&self, operations: u64) -> bool {
        self.clients.invoked >= operations && self.clients.open.is_empty()
    }

    /// How often nodes have claimed the fact with this name from [`Fact::EVENTS`].
    pub fn claimed(&self, event: &str) -> Option<u64> {
        Some(self.counts.facts[Fact::EVENTS.iter().position(|name| *name == event)?])
    }

    /// How often clients have sent a request again.
    pub fn retries(&self) -> u64 {
        self.clients.retries
    }

    /// For a cluster that lacks nodes: a few answers are no recovery if clients then waited for most of the time.
    pub fn doubt_recovery(&mut self, now: Time) {
        let waited = self.clients.waiting_since.map_or(Span::ZERO, |since| now - since);
        if waited > Span(now.since(self.healed).0 / 4 * 3) {
            self.clients.recovery.clear();
        }
    }

    /// Only these nodes must still catch up: the others are down, or are no members.
    pub fn expect_to_catch_up(&mut self, nodes: &[NodeId]) {
        self.slots.keep_only(nodes);
    }

    fn note(&mut self, me: NodeId, at: Time, fact: &Fact) {
        self.counts.facts[fact.event()] += 1;
        match fact {
            Fact::Campaigns { epoch } => {
                self.counts.campaigns += 1;
                if *epoch > self.last_campaign {
                    self.last_campaign = *epoch;
                    self.campaigns_since += 1;
                }
                // A candidate does not lead, but its leadership was not lost through a fault.
                self.forget(me, at);
            }
            Fact::Leads { epoch } => self.leads(me, at, *epoch),
            Fact::Follows { .. } => self.follows(me, at),
            Fact::Decides { slot, value, .. } => {
                self.counts.conflicts += u64::from(self.slots.conflicts(*slot, *value));
                self.decides(me, at, *slot);
                self.reaches(me, at, *slot);
            }
            Fact::Installs { slot, .. } => {
                self.counts.installed += 1;
                self.reaches(me, at, *slot);
            }
            Fact::Truncates { .. } => self.counts.truncated += 1,
            Fact::Compacts { .. } => self.counts.compactions += 1,
            Fact::Transfers { .. } => self.counts.transfers += 1,
            Fact::Overtakes { .. } => self.counts.overtakes += 1,
            Fact::Reconfigures { slot, .. } => {
                self.counts.reconfigured.insert(*slot);
            }
            Fact::Reads { by } => self.counts.reads[*by as usize] += 1,
            Fact::Deduplicates { .. } => self.counts.deduplicated += 1,
            Fact::Leases { .. } | Fact::Executes { .. } | Fact::Pays { .. } => {}
            _ => {
                self.transactions.note(me, at, fact);
                self.locks.note(me, at, fact);
            }
        }
    }

    fn boots(&mut self, node: NodeId, at: Time) {
        self.forget(node, at);
        *self.slots.reached_by(node) = 0;
        self.slots.returns(node, at, self.decided);
    }

    fn note_fault(&mut self, nodes: &dyn Roster, step: &FaultStep<'_>) {
        self.locks.fault(step, self.healed);
        self.clients.fault(step);
        match step.phase {
            FaultPhase::Strikes => {
                self.counts.struck += 1;
                self.beats.strikes(step.id, step.kind, step.at);
            }
            FaultPhase::Idle => return,
            FaultPhase::Heals => {
                self.beats.heals(step.id, step.at);
                return self.heals(step);
            }
        }
        let crashes = step.kind.is_crash();
        if crashes {
            self.leading.retain(|node, _| !step.hit.contains(node));
            self.overlap(step.at);
            self.transactions.crash(step.hit, step.at);
        }
        let Some((epoch, leader)) = self.leader else { return };
        let leads = crashes || nodes.role(leader.0).is_some_and(|(role, _)| role == Role::Leader);
        if !leads || !step.hit.contains(&leader) {
            return;
        }
        let away = Away::new(leader, epoch, step.at);
        match step.kind {
            FaultKind::Pause => self.stilled = Some(away),
            FaultKind::Cut | FaultKind::OneWayCut => self.cut_off = Some(away),
            _ if crashes => {
                // A leader that was paused until it crashed has been lost since the pause.
                let stood_still = self.stilled.filter(|away| away.lasts() && away.node == leader);
                self.lose(stood_still.map_or(step.at, |away| away.since), epoch);
            }
            _ => {}
        }
    }

    fn leads(&mut self, me: NodeId, at: Time, epoch: u64) {
        self.leading.insert(me, epoch);
        self.overlap(at);
        let is_new = self.leader.is_none_or(|(highest, _)| highest < epoch);
        if is_new {
            self.lose_away(at, |_| true);
        }
        if let Some((since, old)) = self.vacant
            && epoch >= old
        {
            self.samples.election.push((at - since).0);
            self.vacant = None;
        }
        if !is_new {
            return;
        }
        self.leader = Some((epoch, me));
        self.counts.elections += 1;
        self.samples.rounds.push(self.campaigns_since.max(1));
        self.campaigns_since = 0;
    }

    fn follows(&mut self, me: NodeId, at: Time) {
        if self.leading.remove(&me).is_none() {
            return;
        }
        self.overlap(at);
        if let Some(cut_off) = self.cut_off.filter(|cut_off| cut_off.node == me) {
            self.samples.step_down.push((at - cut_off.since).0);
        }
        self.lose_away(at, |away| away.node == me);
        self.cut_off = self.cut_off.filter(|away| away.node != me);
        if let Some((epoch, leader)) = self.leader
            && leader == me
        {
            self.lose(at, epoch);
        }
    }

    /// Other nodes have replaced leaders that were cut off or paused. These leaders count as lost since the fault.
    fn lose_away(&mut self, now: Time, is_lost: impl Fn(&Away) -> bool) {
        for away in [&mut self.cut_off, &mut self.stilled] {
            let away = away.as_mut().filter(|away| is_lost(away));
            if let Some((since, epoch)) = away.and_then(|away| away.lose(now)) {
                self.lost.get_or_insert((since, epoch));
                self.vacant.get_or_insert((since, epoch));
            }
        }
    }

    /// Records that a node does not lead any more, if it did.
    fn forget(&mut self, node: NodeId, at: Time) {
        if self.leading.remove(&node).is_some() {
            self.overlap(at);
        }
    }

    fn decides(&mut self, me: NodeId, at: Time, slot: u64) {
        if slot <= self.decided {
            return;
        }
        self.decided = slot;
        self.counts.commits_after_heal += u64::from(at > self.healed);
        let led = self.leading.get(&me).copied();
        let highest = self.leader.map(|(epoch, _)| epoch);
        let Some(epoch) = led else { return };
        let another_leads = self.leading.values().any(|other| *other > epoch);
        self.counts.commits_by_deposed += u64::from(Some(epoch) < highest && another_leads);
        if let Some((since, old)) = self.lost
            && epoch > old
        {
            self.samples.failover.push((at - since).0);
            self.lost = None;
        }
    }

    /// Nodes that were cut off or paused are back. A crashed node is back when it restarts.
    fn heals(&mut self, step: &FaultStep<'_>) {
        match step.kind {
            FaultKind::Cut | FaultKind::OneWayCut => self.cut_off = None,
            FaultKind::Pause => {
                let woken = self.stilled.as_mut().filter(|away| step.hit.contains(&away.node));
                woken.into_iter().for_each(|away| away.wakes(step.at));
            }
            _ => {}
        }
        if matches!(step.kind, FaultKind::Pause | FaultKind::Cut | FaultKind::OneWayCut) {
            for node in step.hit.iter().filter(|node| !node.is_client()) {
                self.slots.returns(*node, step.at, self.decided);
            }
        }
    }

    fn reaches(&mut self, me: NodeId, at: Time, slot: u64) {
        let took = self.slots.reach(me, slot, at);
        self.samples.catch_up.extend(took.map(|took| took.0));
    }

    fn lose(&mut self, at: Time, epoch: u64) {
        self.lost.get_or_insert((at, epoch));
        self.vacant.get_or_insert((at, epoch));
    }

    /// The waits that have not ended: the measure of each, and its start.
    fn open_waits(&mut self, end: Time) -> Vec<(&'static str, Time)> {
        let paused = self.stilled.filter(Away::lasts).map(|away| away.node);
        self.lose_away(end, |away| Some(away.node) == paused);
        let is_replaced = |away: &Away| self.leader.is_some_and(|(_, leader)| leader != away.node);
        let deposed =
            self.cut_off.filter(is_replaced).filter(|away| self.leading.contains_key(&away.node));
        // A short wait proves nothing: the last written operation may be a transaction that aborts.
        let is_unserved =
            !self.recovered() && self.wanting(end) > Span(end.since(self.healed).0 / 2);
        let single = [
            ("election-time", self.vacant.map(|(since, _)| since)),
            // Some protocols have leaders and decide nothing.
            ("failover", self.lost.filter(|_| self.decided > 0).map(|(since, _)| since)),
            ("step-down", deposed.map(|away| away.since)),
            ("recovery", is_unserved.then_some(self.healed)),
        ];
        let mut open: Vec<_> =
            single.into_iter().filter_map(|(name, since)| Some((name, since?))).collect();
        open.extend(self.slots.lagging_since().into_iter().map(|since| ("catch-up", since)));
        open
    }

    /// Adds up the times during which two nodes lead or none does.
    fn overlap(&mut self, at: Time) {
        match (self.leading.len() > 1, self.overlap_since) {
            (true, None) => self.overlap_since = Some(at),
            (false, Some(since)) => {
                self.counts.overlap += at - since;
                self.overlap_since = None;
            }
            _ => {}
        }
        match (self.leading.is_empty(), self.leaderless_since) {
            (true, None) => self.leaderless_since = Some(at),
            (false, Some(since)) => {
                self.counts.leaderless += at - since;
                self.leaderless_since = None;
            }
            _ => {}
        }
    }

    /// Writes the measures into an outcome. `end` is the end of the run.
    pub fn finish(mut self, end: Time, outcome: &mut Outcome) {
        let open = self.open_waits(end);
        let unanswered = self.clients.unanswered(end);
        let last_wait = self.clients.last_wait(end);
        self.clients.longest_idle = self.clients.longest_idle.max(end - self.clients.last_ok);
        if let Some(since) = self.leaderless_since {
            self.counts.leaderless += end - since;
        }
        self.leading.clear();
        self.overlap(end);
        let most = self.counts.handled.most();
        let (counts, clients) = (&self.counts, &self.clients);
        let per_election =
            (counts.election_messages * 1_000).checked_div(counts.elections).unwrap_or(0);
        let per_op = |n: u64| (n * 1_000).checked_div(clients.ok).unwrap_or(0);
        let busiest = (most * 1_000).checked_div(counts.messages).unwrap_or(0);
        let numbers = [
            ("leaders-overlap", counts.overlap.0),
            ("leaderless", counts.leaderless.0),
            ("elections", counts.elections),
            ("campaigns", counts.campaigns),
            ("commits", self.decided),
            ("commits-after-heal", counts.commits_after_heal),
            ("commits-by-deposed", counts.commits_by_deposed),
            ("conflicts", counts.conflicts),
            ("truncated", counts.truncated),
            ("snapshots-installed", counts.installed),
            ("compactions", counts.compactions),
            ("transfers", counts.transfers),
            ("reconfigurations", counts.reconfigured.len() as u64),
            ("overtakes", counts.overtakes),
            ("log-reads", counts.reads[ReadPath::Log as usize]),
            ("read-index-reads", counts.reads[ReadPath::ReadIndex as usize]),
            ("follower-reads", counts.reads[ReadPath::FollowerReadIndex as usize]),
            ("lease-reads", counts.reads[ReadPath::Lease as usize]),
            ("local-reads", counts.reads[ReadPath::Local as usize]),
            ("deduplicated", counts.deduplicated),
            ("operations", clients.invoked),
            ("ok", clients.ok),
            ("reads", clients.reads),
            ("writes", clients.ok - clients.reads),
            ("failed", clients.failed),
            ("unknown", clients.unknown),
            ("retries", clients.retries),
            ("refused", clients.refused),
            ("longest-idle", clients.longest_idle.0),
            ("messages", counts.messages),
            ("bytes", counts.bytes),
            ("syncs", counts.syncs),
            ("messages-per-election", per_election),
            ("messages-per-op", per_op(counts.messages)),
            ("bytes-per-op", per_op(counts.bytes)),
            ("syncs-per-op", per_op(counts.syncs)),
            ("throughput", rate(clients.ok, end)),
            ("faults-struck", counts.struck),
            ("busiest-share", busiest),
        ];
        outcome.counts.extend(numbers.map(|(name, n)| (name.to_owned(), n)));
        let times = self.samples;
        let samples = [
            ("latency", self.clients.latency),
            ("failover", times.failover),
            ("election-time", times.election),
            ("rounds", times.rounds),
            (
                "unavailable",
                if last_wait.is_some() { Vec::new() } else { vec![self.clients.longest_wait.0] },
            ),
            ("step-down", times.step_down),
            ("recovery", self.clients.recovery),
            ("catch-up", times.catch_up),
        ];
        outcome.samples.extend(samples.map(|(name, list)| (name.to_owned(), Samples(list))));
        for (name, since) in open {
            outcome.add_open_wait(name, end - since);
        }
        last_wait.into_iter().for_each(|waited| outcome.add_open_wait("unavailable", waited));
        outcome.add_overdue_waits("latency", &unanswered);
        self.transactions.finish(end, outcome);
        self.payments.finish(outcome);
        self.locks.finish(end, outcome);
        outcome.rhythm = self.beats.finish(end);
    }
}

fn asks_a_client<S: Service>(effects: &[ClientEffect<S>], id: RequestId) -> bool {
    effects.iter().any(|one| matches!(one, ClientEffect::Ask { to, request } if to.is_client() && request.id == id))
}

/// Events per second, in thousandths.
fn rate(things: u64, time: Time) -> u64 {
    (u128::from(things) * 1_000_000_000_000 / u128::from(time.0.max(1))) as u64
}

impl<P: Process> Observer<P> for Measures {
    #[inline]
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        if let Cause::Boot = step.cause {
            self.boots(step.node, step.at);
        }
        for effect in step.effects {
            match effect {
                // As for other protocols, what clients get does not count as a message.
                Effect::Send { to: Target::One(to), .. }
                    if const { is_foreign::<P>() } && to.is_client() => {}
                Effect::Foreign(effect) if const { is_foreign::<P>() } => {
                    let syncs = matches!(**effect, ForeignEffect::File(Change::Sync { .. }));
                    self.counts.syncs += u64::from(syncs);
                }
                Effect::Send { to, message } => {
                    let copies = match to {
                        Target::One(to) => u64::from(*to != step.node),
                        Target::Peers => nodes.len() as u64 - 1,
                    };
                    self.counts.messages += copies;
                    self.counts.election_messages += copies * u64::from(P::elects(message));
                    self.counts.handled.carry(step.node, *to, nodes.len());
                    self.counts.bytes += copies * u64::from(P::size(message));
                }
                Effect::Sync => self.counts.syncs += 1,
                // Claims of Byzantine nodes do not count.
                Effect::Claim(Claim { fact, .. }) if !nodes.is_liar(step.machine) => {
                    self.note(step.node, step.at, fact);
                }
                Effect::Reply { answer: crate::service::Answer::Refused(_), .. } => {
                    self.clients.refused += 1;
                }
                _ => {}
            }
        }
    }

    fn client(&mut self, step: &ClientStep<'_, P>) {
        for effect in step.effects {
            match effect {
                // A request to a system outside the cluster, such as a database, is no service of the cluster.
                ClientEffect::Invoke { id, .. } if asks_a_client(step.effects, *id) => {}
                ClientEffect::Invoke { id, op } => {
                    self.clients.invokes(*id, step.at, P::Service::is_read(op))
                }
                ClientEffect::Ask { request, .. } => self.clients.asks(request.id),
                ClientEffect::Return { id, ending } => {
                    let ending = match ending {
                        Ending::Ok(_) => Ending::Ok(()),
                        Ending::Fail => Ending::Fail,
                        Ending::Unknown => Ending::Unknown,
                    };
                    self.clients.returns(*id, step.at, ending, &mut self.beats);
                }
                ClientEffect::Claim(fact) => {
                    self.payments.note(fact);
                    self.locks.note(step.client, step.at, fact);
                }
                _ => {}
            }
        }
    }

    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        self.note_fault(nodes, step);
    }
}

//! The measures of every run, whatever the protocol. They are computed from facts, faults and the history of the
//! clients.
//!
//! Only this module computes the metrics of time, such as that of a failover, so they mean the same for every protocol.
//! As a check, `runner/tests/it/stopwatch/` computes them again from the trace.

mod by_site;
mod catch_up;
mod causes;
mod clients;
mod course;
mod disks;
mod elections;
mod faults;
mod handled;
mod histogram;
mod leaders;
mod locks;
mod outages;
mod payments;
mod slots;
mod time_series;
mod transactions;

pub use histogram::Histogram;
pub use results::measure::{
    Better, Headline, MEASURES, Measure, OwnMeasure, SHARES, Stake, Unit, with_own,
};

use crate::VecSet;
use crate::context::{Effect, Kinds, Target};
use crate::fact::{Claim, Fact, ReadPath};
use crate::files::Change;
use crate::foreign::{ForeignEffect, is_foreign};
use crate::nodes::Nodes;
use crate::observe::{
    Cause, ClientCause, ClientStep, FaultPhase, FaultStep, Lost, LostTo, Observer, Partition, Step,
};
use crate::outcome::Outcome;
use crate::process::{NodeId, Process};
use crate::requests::{Fate, Spent};
use crate::service::{Answer, ClientEffect, Ending, RequestId, Service};
use crate::time::{Span, Time};
use crate::trace::Highlight;
use catch_up::CatchUp;
use clients::ClientSide;
use disks::UnusedDisks;
use elections::Elections;
use faults::{Faults, is_cut_off};
use handled::Handled;
use leaders::{Cluster, Leaders};
use locks::Locks;
use outages::Outages;
use payments::Payments;
use slots::Slots;
use time_series::Beats;
use transactions::Transactions;

/// Computes all measures of one run.
#[derive(Clone, Debug)]
pub struct Measures {
    counts: Counts,
    healed: Time,
    /// The number of nodes.
    nodes: usize,
    elections: Elections,
    faults: Faults,
    disks: UnusedDisks,
    leaders: Leaders,
    catch_up: CatchUp,
    outages: Outages,
    /// The same stopwatch, for writes alone.
    write_outages: Outages,
    clients: ClientSide,
    payments: Payments,
    slots: Slots,
    transactions: Transactions,
    locks: Locks,
    beats: Beats,
    course: Option<Box<course::Recorder>>,
}

#[derive(Clone, Debug, Default)]
struct Counts {
    struck: u64,
    conflicts: u64,
    campaigns_after_heal: u64,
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
    handled: Handled,
    bytes: u64,
    syncs: u64,
    /// By [`Fact::event`].
    facts: [u64; Fact::EVENTS.len()],
}

impl Measures {
    /// Measures for a run in which all faults heal at `healed`.
    pub fn new(healed: Time) -> Self {
        Measures {
            counts: Counts::default(),
            healed,
            nodes: 0,
            elections: Elections::default(),
            faults: Faults::default(),
            disks: UnusedDisks::default(),
            leaders: Leaders::default(),
            catch_up: CatchUp::default(),
            outages: Outages::default(),
            write_outages: Outages::default(),
            clients: ClientSide::new(healed),
            payments: Payments::default(),
            slots: Slots::default(),
            transactions: Transactions::default(),
            locks: Locks::default(),
            beats: Beats::new(healed),
            course: None,
        }
    }

    /// Also measures the latency at each of these sites.
    pub fn with_sites(mut self, sites: Option<crate::sites::Sites>) -> Self {
        self.clients.by_site = sites.map(by_site::BySite::new);
        self
    }

    /// Also records the [`Course`](crate::requests::Course) of the run.
    pub fn record_course(&mut self, network: &crate::settings::NetworkSettings) {
        self.course = Some(Box::new(course::Recorder::new(network.bandwidth.is_some())));
        self.outages.keep_each_period();
        self.write_outages.keep_each_period();
    }

    fn spent(&self) -> Spent {
        let Counts { messages, bytes, syncs, .. } = self.counts;
        Spent { successes: self.clients.ok, messages, bytes, syncs }
    }

    /// A link has lost a message.
    pub fn note_loss(&mut self, lost: &Lost) {
        if let Some(course) = &mut self.course
            && matches!(lost.why, LostTo::Chance | LostTo::Corruption)
        {
            course.losses.push((lost.at, lost.from.is_client() || lost.to.is_client()));
        }
    }

    /// Whether an operation has succeeded that started after all faults had healed.
    pub fn recovered(&self) -> bool {
        self.clients.is_served_again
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
        self.clients.is_served_again = false;
    }

    /// Whether clients have called this many operations and all of them have ended.
    pub fn all_over(&self, operations: u64) -> bool {
        self.clients.invoked >= operations && self.clients.open.is_empty()
    }

    /// The number of operations that clients have called.
    pub fn calls(&self) -> u64 {
        self.clients.invoked
    }

    /// How often nodes have claimed the fact with this name from [`Fact::EVENTS`].
    pub fn claimed(&self, event: &str) -> Option<u64> {
        Some(self.counts.facts[Fact::EVENTS.iter().position(|name| *name == event)?])
    }

    /// How often a node has become a candidate after all faults had healed.
    pub fn campaigns_after_heal(&self) -> u64 {
        self.counts.campaigns_after_heal
    }

    /// How many faults of this kind have hit only disks that no node used.
    pub fn no_effect(&self, kind: crate::fault::FaultKind) -> u64 {
        self.disks.count(kind)
    }

    /// How often clients have sent a request again.
    pub fn retries(&self) -> u64 {
        self.clients.retries
    }

    /// For a cluster that lacks nodes: a few answers are no recovery if clients then waited for most of the time.
    pub fn doubt_recovery(&mut self, now: Time) {
        let waited = self.clients.waiting_since.map_or(Span::ZERO, |since| now - since);
        if waited > Span(now.since(self.healed).0 / 4 * 3) {
            self.clients.is_served_again = false;
        }
    }

    /// Only these nodes must still catch up: the others are down, or are no members.
    pub fn expect_to_catch_up(&mut self, nodes: &[NodeId]) {
        self.catch_up.keep_only(nodes);
    }

    /// The oldest transaction that has been in doubt since before all faults had healed, with its votes.
    pub fn in_doubt(&self) -> Option<String> {
        self.transactions.in_doubt_since(self.healed)
    }

    /// The events for the timeline of a run that ends at `end`.
    pub fn highlights(&self, end: Time) -> Vec<Highlight> {
        Vec::from_iter(self.transactions.long_doubt(end))
    }

    /// Passes a fact that a node has claimed to the measures that use it.
    fn note(&mut self, me: NodeId, at: Time, fact: &Fact) {
        self.counts.facts[fact.event()] += 1;
        match fact {
            // Changes of role.
            Fact::Campaigns { epoch } => {
                self.elections.campaigns(*epoch);
                self.course.iter_mut().for_each(|course| course.attempts.push(at));
                self.counts.campaigns_after_heal += u64::from(at > self.healed);
                let cluster = &Cluster {
                    faults: &self.faults,
                    outages: &self.outages,
                    decided: self.catch_up.decided,
                };
                self.leaders.campaigns(me, at, cluster);
            }
            Fact::Leads { epoch } => self.leads(me, at, *epoch),
            Fact::Follows { epoch } => {
                self.elections.follows(me);
                let cluster = &Cluster {
                    faults: &self.faults,
                    outages: &self.outages,
                    decided: self.catch_up.decided,
                };
                self.leaders.follows(me, *epoch, at, cluster);
            }

            // Progress of the log.
            Fact::Decides { slot, epoch, value, .. } => {
                self.counts.conflicts += u64::from(self.slots.conflicts(me, *slot, *value));
                self.decides(me, at, *slot);
                self.leaders.decides(me, *slot, *epoch, at, &self.outages);
            }
            Fact::Installs { slot, .. } => {
                self.counts.installed += 1;
                self.catch_up.reach(me, *slot, at);
            }
            Fact::Recovers { slot, .. } => self.catch_up.reach(me, *slot, at),

            // These facts are only counted.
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

            // The rest concerns transactions and locks.
            _ => {
                self.transactions.note(me, at, fact);
                self.locks.note(me, at, fact);
            }
        }
    }

    /// Measures a claim of a Byzantine node. Its log does not count, but it can be elected and serve as the leader.
    fn note_of_byzantine(&mut self, me: NodeId, at: Time, fact: &Fact) {
        match *fact {
            Fact::Leads { epoch } => self.leads(me, at, epoch),
            Fact::Decides { slot, epoch, .. } => {
                self.leaders.decides(me, slot, epoch, at, &self.outages);
            }
            Fact::Follows { .. } | Fact::Campaigns { .. } => {
                self.elections.follows(me);
                self.leaders.resigns(me, at);
            }
            _ => {}
        }
    }

    /// Passes the start or the end of a fault to the measures that use it.
    fn note_fault(&mut self, step: &FaultStep<'_>) {
        let at = step.at;
        let starts = step.phase == FaultPhase::Starts;

        // Show the fault to the measures that need each start and end.
        self.clients.fault(step);
        match step.phase {
            FaultPhase::Starts => self.beats.on_fault(step.id, step.kind, at),
            FaultPhase::Heals => self.beats.heals(step.id, at),
            FaultPhase::NoEffect => {}
        }
        self.counts.struck += u64::from(starts);

        // Find out which nodes have stopped or resumed. The rest needs only these changes.
        let changes = self.faults.note(step);
        let spent = self.spent();
        self.course.iter_mut().for_each(|course| course.fault(step, &self.faults, spent));
        let Some(changes) = changes else { return };
        if starts && step.kind.is_crash() {
            self.transactions.crash(step.hit, at);
            for node in step.hit.iter().filter(|node| !node.is_client()) {
                self.leaders.crashes(*node, at);
                self.catch_up.crashes(*node);
            }
        }

        self.clients.on_stops(&changes, at);
        self.locks.fault(step, &changes, self.healed);
        self.outages.on_faults(&self.faults, &changes, at);
        self.write_outages.on_faults(&self.faults, &changes, at);
        self.elections.on_fault();

        // Update the measures of leaders and of the log, unless the cluster has neither, as large ones do.
        if self.elections.has_any() || self.catch_up.decided > 0 {
            let servers = &self.slots.servers(self.nodes);
            self.leaders.on_faults((&self.faults, &changes), servers, at);
            let leader = self.leaders.leader();
            self.catch_up.on_faults((&self.faults, &changes), (servers, leader), (step.hit, at));
        }
    }

    fn leads(&mut self, me: NodeId, at: Time, epoch: u64) {
        let servers = &self.slots.servers(self.nodes);
        let cluster = &Cluster {
            faults: &self.faults,
            outages: &self.outages,
            decided: self.catch_up.decided,
        };
        self.leaders.leads((me, epoch), at, (cluster, servers));
        self.outages.elects(&self.faults);
        self.elections.leads(me, epoch);
    }

    fn decides(&mut self, me: NodeId, at: Time, slot: u64) {
        self.catch_up.reach(me, slot, at);
        if slot > self.catch_up.decided {
            if self.catch_up.decided == 0 && self.faults.first_start.is_none() {
                self.leaders.forget_losses();
            }
            self.catch_up.decided = slot;
            self.counts.commits_after_heal += u64::from(at > self.healed);
            self.counts.commits_by_deposed += u64::from(self.leaders.is_deposed(me));
        }
    }

    fn invokes(&mut self, id: RequestId, at: Time, is_read: bool) {
        self.clients.invokes(id, at, is_read);
        self.outages.invokes(id, at);
        if !is_read {
            self.write_outages.invokes(id, at);
        }
    }

    fn asks(
        &mut self,
        id: RequestId,
        to: NodeId,
        at: Time,
        has_session: bool,
        is_redirected: bool,
    ) {
        self.clients.asks(id);
        self.course.iter_mut().for_each(|course| course.asks(id));
        self.outages.asks(id, to, has_session, is_redirected, at);
        self.write_outages.asks(id, to, false, is_redirected, at);
    }

    fn fate<S: Service>(&self, reply: &S::Reply) -> Fate {
        let names_dead_leader =
            S::named_leader(reply).is_some_and(|node| !self.faults.is_running(node));
        if S::is_refused(reply) {
            Fate::Refused
        } else if S::is_declined(reply) || names_dead_leader {
            Fate::Aborted
        } else {
            Fate::Succeeded
        }
    }

    fn returns(&mut self, id: RequestId, at: Time, ending: Ending<()>, fate: Fate) {
        if fate == Fate::GivenUp {
            self.clients.abandons(id, at);
        }
        let Some(is_read) = self.clients.returns(id, at, &ending, fate) else { return };

        let all = [&mut self.outages, &mut self.write_outages];
        if fate != Fate::Succeeded {
            return all.into_iter().for_each(|outages| outages.fails(id, at));
        }
        self.beats.success(at);
        for outages in all {
            outages.succeeds(id, is_read, at, &self.faults, self.healed);
        }
        let spent = self.spent();
        self.course.iter_mut().for_each(|course| course.succeeds(id, at, spent));
    }

    /// A node has answered a request, and has not refused it.
    fn answers(&mut self, from: NodeId, id: RequestId, at: Time) {
        if self.outages.is_renewal(id) {
            let servers = &self.slots.servers(self.nodes);
            let is_cut_off = |node| is_cut_off(node, servers, self.faults.cuts().iter());
            self.outages
                .renews(at, &self.faults, &|client| is_cut_off(client) && !is_cut_off(from));
        }
    }

    /// The measures that depend on the length of a run, with their values so far.
    pub fn totals(&self, now: Time) -> Vec<(&'static str, u64)> {
        let counts = &self.counts;
        let clients = &self.clients;
        let per_op = |n: u64| (n * 1_000).checked_div(clients.ok).unwrap_or(0);

        let own = [
            // The log.
            ("commits", self.catch_up.decided),
            ("compactions", counts.compactions),
            ("overtakes", counts.overtakes),
            // The paths that reads took, and repeated requests.
            ("log-reads", counts.reads[ReadPath::Log as usize]),
            ("read-index-reads", counts.reads[ReadPath::ReadIndex as usize]),
            ("follower-reads", counts.reads[ReadPath::FollowerReadIndex as usize]),
            ("lease-reads", counts.reads[ReadPath::Lease as usize]),
            ("local-reads", counts.reads[ReadPath::Local as usize]),
            ("deduplicated", counts.deduplicated),
            // What the clients saw.
            ("operations", clients.invoked),
            ("ok", clients.ok),
            ("reads", clients.reads),
            ("writes", clients.ok - clients.reads),
            ("failed", clients.failed),
            ("unknown", clients.unknown),
            ("retries", clients.retries),
            ("refused", clients.refused),
            // The costs, in total and for 1000 successful operations.
            ("messages", counts.messages),
            ("bytes", counts.bytes),
            ("syncs", counts.syncs),
            ("messages-per-op", per_op(counts.messages)),
            ("bytes-per-op", per_op(counts.bytes)),
            ("syncs-per-op", per_op(counts.syncs)),
            ("throughput", rate(clients.ok, now)),
        ];

        [&own[..], &self.leaders.totals(now), &self.transactions.totals()].concat()
    }

    fn add_outages(&self, end: Time, outcome: &mut Outcome) {
        let any = self.outages.longest(end, &self.faults);
        // While clients wait for reads, they send no write.
        let writes = self.write_outages.longest(end, &self.faults);
        let own = writes.as_ref().map_or(Span::ZERO, |wait| wait.length);
        let writes =
            writes.map(|own| any.clone().filter(|any| any.length > own.length).unwrap_or(own));

        for (name, wait) in [("unavailable", any), ("write-outage", writes)] {
            if let Some(wait) = &wait {
                let mut outage = self.explain(name, wait);
                outage.is_behind_reads = name == "write-outage" && own * 2 < wait.length;
                outcome.details.outages.push(outage);
            }
            outages::add_wait(
                name,
                wait.map(|wait| (wait.length, wait.has_ended.then_some(wait.until))),
                outcome,
            );
        }
    }

    fn add_course(&mut self, end: Time, outcome: &mut Outcome) {
        let mut waits = Vec::new();
        for outages in [&self.outages, &self.write_outages] {
            for wait in outages.of_each_period(end, &self.faults) {
                waits.push(self.explain("unavailable", &wait));
            }
        }
        if let Some(recorder) = self.course.take() {
            outcome.details.requests.course = recorder.finish(end, self.spent());
            outcome.details.requests.course.waits = waits;
        }
    }

    /// Writes the measures into an outcome. `end` is the end of the run.
    pub fn finish(mut self, end: Time, outcome: &mut Outcome) {
        // Count the clients as unserved only if they have waited for more than half of the time since all faults
        // healed. A short wait proves nothing: the last written operation may be a transaction that aborts.
        let long_wait = Span(end.since(self.healed).0 / 2);
        let is_unserved = !self.recovered() && self.wanting(end) > long_wait;
        self.clients.longest_idle = self.clients.longest_idle.max(end - self.clients.last_ok);

        // Add the plain counts. The share of the busiest node is in thousandths.
        let max_handled = self.counts.handled.max();
        let counts = &self.counts;
        let clients = &self.clients;
        let busiest = (max_handled * 1_000).checked_div(counts.messages).unwrap_or(0);
        let numbers = [
            ("commits-after-heal", counts.commits_after_heal),
            ("commits-by-deposed", counts.commits_by_deposed),
            ("conflicts", counts.conflicts),
            ("truncated", counts.truncated),
            ("snapshots-installed", counts.installed),
            ("transfers", counts.transfers),
            ("reconfigurations", counts.reconfigured.len() as u64),
            ("longest-idle", clients.longest_idle.0),
            ("faults-struck", counts.struck),
            ("busiest-share", busiest),
        ];
        outcome.counts.extend(
            numbers.into_iter().chain(self.totals(end)).map(|(name, n)| (name.to_owned(), n)),
        );

        // Add what the clients saw, and then the measures of each topic.
        self.clients.add_latencies(end, outcome);
        outcome.details.requests = self.clients.take_requests(end);
        self.add_outages(end, outcome);
        self.add_course(end, outcome);
        let has_decided = self.catch_up.decided > 0;
        self.leaders.finish(end, &self.outages, has_decided, outcome);
        self.elections.finish(end, outcome);
        self.outages.finish(end, is_unserved, &self.faults, self.healed, outcome);
        self.catch_up.finish(end, outcome);
        self.transactions.finish(end, outcome);
        self.disks.finish(outcome);
        self.payments.finish(outcome);
        self.locks.finish(end, outcome);
        outcome.details.time_series = self.beats.finish(end);
    }
}

fn asks_a_client<S: Service>(effects: &[ClientEffect<S>], id: RequestId) -> bool {
    effects.iter().any(|effect| match effect {
        ClientEffect::Ask { to, request } => to.is_client() && request.id == id,
        _ => false,
    })
}

/// Events per second, in thousandths.
fn rate(things: u64, time: Time) -> u64 {
    (u128::from(things) * 1_000_000_000_000 / u128::from(time.0.max(1))) as u64
}

impl<P: Process> Observer<P> for Measures {
    /// Measures one step of a node.
    #[inline]
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        // Note the size of the cluster, and that the sender of a message is alive.
        match step.cause {
            Cause::Boot => self.nodes = nodes.len(),
            Cause::Message { from, .. } if from != step.node => self.leaders.hears(from, step.at),
            _ => {}
        }

        // Note that the node uses its disk, because only then does a fault of the disk have an effect.
        if self.disks.has_any() {
            let writes_or_syncs = step.kinds.any_of(Kinds::WRITES.and(Kinds::SYNCS));
            if writes_or_syncs || matches!(step.cause, Cause::Synced) {
                self.disks.uses(step.node);
            }
        }

        if let Some(course) = &mut self.course {
            let has_synced = matches!(step.cause, Cause::Synced);
            course.step(step.node, step.at, has_synced, step.kinds.any_of(Kinds::SYNCS));
        }

        for effect in step.effects {
            match effect {
                // Foreign code answers clients with messages. Like the answers of other protocols, they do not count.
                Effect::Send { to: Target::One(to), .. }
                    if const { is_foreign::<P>() } && to.is_client() => {}
                Effect::Foreign(effect) if const { is_foreign::<P>() } => {
                    let syncs = matches!(**effect, ForeignEffect::File(Change::Sync { .. }));
                    self.counts.syncs += u64::from(syncs);
                }

                // A broadcast counts once for each receiver. A message of a node to itself does not count.
                Effect::Send { to, message } => {
                    let copies = match to {
                        Target::One(to) => u64::from(*to != step.node),
                        Target::Peers => nodes.len() as u64 - 1,
                    };
                    self.counts.messages += copies;
                    let elects = (P::REPORTING.elects)(message);
                    if elects {
                        let is_timeout = matches!(step.cause, Cause::Timer(_));
                        self.elections.sends(step.node, copies, is_timeout);
                    }
                    self.counts.handled.carry(step.node, *to, nodes.len());
                    let size = P::size(message);
                    self.counts.bytes += copies * u64::from(size);
                    if let Some(course) = &mut self.course {
                        let starts_election = elects && matches!(step.cause, Cause::Timer(_));
                        course.sends(step.node, *to, size, starts_election.then_some(step.at));
                    }
                }

                Effect::Sync => self.counts.syncs += 1,

                Effect::Claim(Claim { fact, .. }) if nodes.is_byzantine(step.machine) => {
                    self.note_of_byzantine(step.node, step.at, fact);
                }
                Effect::Claim(Claim { fact, .. }) => self.note(step.node, step.at, fact),

                Effect::Reply { answer: Answer::Refused(_), .. } => {
                    self.clients.refused += 1;
                }
                _ => {}
            }
        }
    }

    /// Measures one step of a client.
    fn client(&mut self, step: &ClientStep<'_, P>) {
        // Note which node has answered. A refusal does not count as an answer.
        if let Some((from, id)) = step.answered
            && matches!(step.cause, ClientCause::Answer(Answer::Done(_) | Answer::Expired))
        {
            self.answers(from, id, step.at);
        }

        for effect in step.effects {
            match effect {
                // Start to measure an operation, unless it asks a system outside the cluster, such as a database.
                ClientEffect::Invoke { id, .. } if asks_a_client(step.effects, *id) => {}
                ClientEffect::Invoke { id, op } => {
                    self.invokes(*id, step.at, P::Service::is_read(op))
                }

                // Count each request that the client sends for an operation.
                ClientEffect::Ask { request, to } => {
                    let has_session = P::Service::session(&request.op).is_some();
                    let follows_answer = step.answered.is_some();
                    self.asks(request.id, *to, step.at, has_session, follows_answer);
                }

                // Record how an operation ended. A failure without an answer is a read that the client has given up.
                ClientEffect::Return { id, ending } => {
                    let is_silent = step.answered.is_none() && !is_foreign::<P>();
                    let (ending, fate) = match ending {
                        Ending::Ok(reply) => (Ending::Ok(()), self.fate::<P::Service>(reply)),
                        Ending::Fail if is_silent => (Ending::Fail, Fate::GivenUp),
                        Ending::Fail => (Ending::Fail, Fate::Aborted),
                        Ending::Unknown => (Ending::Unknown, Fate::GivenUp),
                    };
                    self.returns(*id, step.at, ending, fate);
                }

                ClientEffect::Claim(fact) => {
                    self.payments.note(fact);
                    self.locks.note(step.client, step.at, fact);
                }
                _ => {}
            }
        }
    }

    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        // A write of foreign code that fails leaves no effect.
        if const { !is_foreign::<P>() } {
            self.disks.fault(step);
        }
        self.note_fault(step);
    }

    fn partition(&mut self, cut: &Partition<'_>) {
        self.faults.add_cut(cut);
    }
}

//! The events of one run that explain what happened.

use crate::collect_btree::tree;
use crate::counterexample::causal_past::facts;
use crate::steps::fault_sentences;
use crate::steps::node_states::{Incarnation, Incarnations};
use crate::steps::sentences::{Explainer, transaction};
use crate::words::{brief, join};
use results::fault::{FaultKind, FaultPhase, Role};
use results::outcome::{Outcome, Verdict};
use results::sorted::{VecMap, VecSet};
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use results::{CompactSort, Fact, NodeId, Span, Time};

/// Something that a reader wants to know of.
#[derive(Clone, Debug)]
pub(super) struct Event {
    pub(super) at: Time,
    /// How important it is: the smallest number is the most important.
    pub(super) weight: u8,
    /// Its index among all events, for events of the same time.
    pub(super) index: usize,
    pub(super) words: String,
    /// For an event about the subject of the protocol, such as a lock: its kind, in the plural.
    pub(super) subject: Option<&'static str>,
    /// Whether it is the fault with which the longest outage starts.
    is_cause: bool,
}

impl Event {
    /// Whether it is a fault or a violation.
    pub(super) fn is_trouble(&self) -> bool {
        matches!(self.weight, VIOLATION | FAULT)
    }

    /// The group of an event when there are too many events. A group with a smaller number is shown first.
    pub(super) fn rank(&self) -> u8 {
        match self.weight {
            VIOLATION | OUTAGE => 0,
            _ if self.is_cause => 0,
            DETAIL => 2,
            _ => 1,
        }
    }
}

const VIOLATION: u8 = 0;
const OUTAGE: u8 = 1;
const LEADER: u8 = 2;
const FAULT: u8 = 3;
const CONSEQUENCE: u8 = 4;
const DETAIL: u8 = 5;

/// Grants and releases are one kind of event, so that a timeline shows them without gaps.
const LOCK: &str = "grants and releases of the lock";

/// Decisions are events only where there are at most this many: in a protocol that decides once.
const FEW_DECISIONS: usize = 7;
/// A node that campaigns for this long is an event.
const LONG_CAMPAIGN: Span = Span::secs(1);
/// The shortest outage that is an event.
const OUTAGE_FROM: Span = Span::millis(100);
/// An outage is also this many times as long as the median latency.
const OUTAGE_FACTOR: u64 = 5;

/// Returns all events of a run, in the order of time. With `details`, attempts to become the leader and what happens to
/// transactions are events, too.
pub(super) fn events(trace: &Trace, outcome: &Outcome, details: bool) -> Vec<Event> {
    let mut collector = Collector {
        trace,
        explainer: Explainer::new(trace),
        announced: None,
        candidates: VecMap::new(),
        incarnations: Incarnations::default(),
        events: Vec::new(),
        changed: VecSet::new(),
        reported: tree(
            crate::steps::fault_sentences::other_highlights(trace).map(|event| event.kind),
        ),
        details,
        faults_of_nodes: Vec::new(),
        heard: VecMap::new(),
        holders: VecMap::new(),
        told: VecSet::new(),
    };

    for index in 0..trace.steps.len() {
        collector.step(index);
    }

    // A candidacy that has not ended yet ends with the run.
    let end = trace.steps.last().map_or(Time::ZERO, |step| step.at);
    let running = collector
        .candidates
        .keys()
        .copied()
        .filter(|node| !collector.incarnations.of(*node).is_down);
    for node in Vec::from_iter(running) {
        collector.end_candidacy(node, end);
    }

    // These events need the whole run, and not a single step.
    for event in crate::steps::fault_sentences::other_highlights(trace) {
        collector.add_subject(event.at, event.kind, event.text.clone());
    }
    collector.add_outages(outcome);
    collector.add_decisions();
    collector.add_no_leader(outcome);
    collector.add_violations(outcome);

    let mut events = collector.events;
    events.compact_sort_by_key(|event| (event.at, event.index));
    events
}

struct Collector<'a> {
    trace: &'a Trace,
    explainer: Explainer<'a>,
    /// The last node that became the leader, until it steps down or a fault occurs.
    announced: Option<NodeId>,
    /// The candidates, each with the start and the epoch of its first attempt.
    candidates: VecMap<NodeId, (Time, u64)>,
    incarnations: Incarnations,
    events: Vec<Event>,
    /// Slots from which on the members changed.
    changed: VecSet<u64>,
    /// The kinds of event that the checks report themselves, with more details than facts have.
    reported: VecSet<&'static str>,
    details: bool,
    /// The indices of the events in which a fault starts that does not hit clients alone.
    faults_of_nodes: Vec<usize>,
    /// When each node last received a message from a leader.
    heard: VecMap<NodeId, Time>,
    /// The clients that believe that they hold a lock: since when, and with which token.
    holders: VecMap<NodeId, (Time, u64)>,
    /// What each node has reported about transactions so far.
    told: VecSet<(NodeId, Fact)>,
}

impl Collector<'_> {
    fn add(&mut self, at: Time, weight: u8, words: String) {
        let index = self.events.len();
        self.events.push(Event { at, weight, index, words, subject: None, is_cause: false });
    }

    fn add_subject(&mut self, at: Time, kind: &'static str, words: String) {
        let index = self.events.len();
        self.events.push(Event {
            at,
            weight: DETAIL,
            index,
            words,
            subject: Some(kind),
            is_cause: false,
        });
    }

    fn step(&mut self, index: usize) {
        let trace = self.trace;
        let step = &trace.steps[index];
        if let TraceCause::Fault { .. } = &step.cause {
            self.announced = None;
            self.fault(index, step);
        }
        if let Some(node) = step.node {
            if !node.is_client() {
                self.node(node, index, step);
            }
            self.subjects(node, step);
        }
        self.incarnations.advance(step);
    }

    /// Adds the start or the end of a fault.
    fn fault(&mut self, index: usize, step: &TraceStep) {
        let TraceCause::Fault { id, kind, phase, hit, .. } = &step.cause else { return };
        match *phase {
            FaultPhase::Starts => {
                let occurs = fault_sentences::occurs(self.trace, index);
                let words = format!("fault {id}: {occurs}{}", self.describe_victims(*kind, hit));

                // A crash ends the hold on a lock.
                if kind.is_crash() {
                    self.holders.retain(|holder, _| !hit.contains(holder));
                }

                // Remember the fault as a possible cause of an outage, unless it hits only clients.
                if hit.is_empty() || hit.iter().any(|node| !node.is_client()) {
                    self.faults_of_nodes.push(self.events.len());
                }
                self.add(step.at, FAULT, words);
            }

            // Skip the end of a crash: the restart is already reported.
            FaultPhase::Heals if !kind.is_crash() => {
                let words =
                    format!("fault {id} ends: {}", fault_sentences::heals(self.trace, index));
                self.add(step.at, CONSEQUENCE, words);
            }
            _ => {}
        }
    }

    /// Says if a fault hits a leader or the holder of the lock, as in "; n1 was the leader".
    fn describe_victims(&self, kind: FaultKind, hit: &[NodeId]) -> String {
        let leads = |node: &&NodeId| self.incarnations.of(**node).role == Role::Leader;
        let leaders: Vec<String> = hit.iter().filter(leads).map(NodeId::to_string).collect();
        let mut words = match leaders.as_slice() {
            [] => String::new(),
            [leader] => {
                let verb = if kind.is_crash() { "was" } else { "is" };
                format!("; {leader} {verb} the {}", self.trace.details.wording.leader)
            }
            _ if leaders.len() == hit.len() => String::new(),
            _ => format!("; {} lead", join(&leaders)),
        };

        if let [client] = hit
            && let Some((since, token)) = self.holders.get(client)
        {
            words += &format!("; it holds the lock with token {token} since {}", since.short());
        }
        words
    }

    /// Who takes and loses a lock, and what is undone.
    fn subjects(&mut self, who: NodeId, step: &TraceStep) {
        for fact in facts(step) {
            let (kind, words) = match *fact {
                Fact::Enters { token, .. } => {
                    self.holders.insert(who, (step.at, token));
                    (LOCK, format!("takes the lock with token {token}"))
                }
                Fact::Leaves { .. } => {
                    let since = self.holders.remove(&who).map(|(since, _)| brief(step.at - since));
                    let after = since.map_or(String::new(), |held| format!(", after {held}"));
                    (LOCK, format!("no longer holds the lock{after}"))
                }
                Fact::Rejects { token, .. } => {
                    ("refused writes", format!("refuses a write with the old token {token}"))
                }
                Fact::Undoes { .. } if self.is_news(who, fact, step) => (
                    "undone steps",
                    transaction(fact, &self.trace.details.wording).unwrap_or_default(),
                ),
                _ => continue,
            };
            if !self.reported.contains(kind) {
                self.add_subject(step.at, kind, format!("{who} {words}"));
            }
        }
    }

    /// Adds one event for all that a node does in a step, such as "n2 restarts and …".
    fn node(&mut self, node: NodeId, index: usize, step: &TraceStep) {
        let before = self.incarnations.of(node);
        self.candidacy(node, step);
        if let TraceCause::Message { from, .. } = &step.cause
            && self.incarnations.of(*from).role == Role::Leader
        {
            self.heard.insert(node, step.at);
        }

        let mut says: Vec<(u8, String)> = Vec::new();
        if step.cause == TraceCause::Boot && before.is_down {
            says.push((CONSEQUENCE, "restarts".to_owned()));
        }
        for fact in facts(step) {
            says.extend(self.clause(fact, node, index, before));
        }

        // The event is as important as its most important clause.
        if let Some(weight) = says.iter().map(|(weight, _)| *weight).min() {
            let mut says: Vec<String> = says.into_iter().map(|(_, words)| words).collect();
            says.dedup();
            self.add(step.at, weight, format!("{node} {}", join(&says)));
        }
    }

    /// Returns the weight and the words of a fact that a node claims at this index. None if the fact is no news.
    /// `before` is the state of the node before the step.
    fn clause(
        &mut self,
        fact: &Fact,
        node: NodeId,
        index: usize,
        before: Incarnation,
    ) -> Option<(u8, String)> {
        let wording = self.trace.details.wording;
        match fact {
            // Report a change of the leader. Without epochs, the same node as the leader again is no news.
            Fact::Leads { epoch } if (before.role, before.epoch) != (Role::Leader, *epoch) => {
                let previous = self.announced.replace(node);
                if previous == Some(node) && wording.epoch.is_none() {
                    return None;
                }
                Some((LEADER, self.explainer.leads(*epoch, index)))
            }
            Fact::Follows { .. } if before.role == Role::Leader => {
                if self.announced == Some(node) {
                    self.announced = None;
                }
                let is_known = !self.trace.details.programs.guesses_step_downs;
                is_known.then(|| (CONSEQUENCE, format!("is no longer the {}", wording.leader)))
            }
            Fact::Transfers { to, .. } => {
                Some((CONSEQUENCE, format!("transfers its leadership to {}", NodeId(*to))))
            }

            // Report campaigns and transactions only with `details`, because they are too many for a short report.
            Fact::Campaigns { epoch } if self.details => {
                Some((DETAIL, self.campaign(node, *epoch, &self.trace.steps[index])))
            }
            Fact::Begins { .. }
            | Fact::Votes { .. }
            | Fact::Concludes { .. }
            | Fact::Does { .. }
            | Fact::Declines { .. }
            | Fact::Ends { .. }
                if self.details =>
            {
                let is_news = self.is_news(node, fact, &self.trace.steps[index]);
                transaction(fact, &wording).filter(|_| is_news).map(|words| (DETAIL, words))
            }

            Fact::Truncates { slot } => {
                let log = format!(
                    "truncates its log from {} {slot} on, because it differs from the leader's",
                    wording.slot
                );
                Some((CONSEQUENCE, log))
            }
            // Skip the snapshots of a candidate. While it stays out of the epoch of the others, it installs many.
            Fact::Installs { slot, .. } if before.role != Role::Candidate => {
                Some((DETAIL, format!("installs a snapshot up to {} {slot}", wording.slot)))
            }

            // Report a configuration at the first node that knows it, unless a check reports such changes itself.
            Fact::Reconfigures { slot, members }
                if !self.reported.contains("changes of the members") =>
            {
                let is_first = self.changed.insert(*slot);
                let words = format!("knows a new configuration with {members} members");
                is_first.then_some((CONSEQUENCE, words))
            }
            _ => None,
        }
    }

    /// Whether a fact about a transaction is new. A node that restarts reports again what it finds on its disk, because
    /// it may have crashed before its first report. That does not mean that it repeats the work.
    fn is_news(&mut self, node: NodeId, fact: &Fact, step: &TraceStep) -> bool {
        self.told.insert((node, *fact)) || step.cause != TraceCause::Boot
    }

    /// Follows for how long a node campaigns while another one leads.
    fn candidacy(&mut self, node: NodeId, step: &TraceStep) {
        if step.cause == TraceCause::Boot {
            self.candidates.remove(&node);
        }
        for fact in facts(step) {
            match *fact {
                Fact::Campaigns { epoch } if self.incarnations.has_leader() && !self.details => {
                    self.candidates.entry(node).or_insert((step.at, epoch));
                }
                Fact::Leads { .. } | Fact::Follows { .. } => self.end_candidacy(node, step.at),
                _ => {}
            }
        }
    }

    fn end_candidacy(&mut self, node: NodeId, at: Time) {
        if let Some((since, epoch)) =
            self.candidates.remove(&node).filter(|(since, _)| at - *since >= LONG_CAMPAIGN)
        {
            let campaigns = self.explainer.campaigns(epoch);
            let leader = self.trace.details.wording.leader;
            self.add(
                since,
                LEADER,
                format!("{node} {campaigns}, and follows no {leader} for {}", brief(at - since)),
            );
        }
    }

    /// Why a node wants to be the leader.
    fn campaign(&self, node: NodeId, epoch: u64, step: &TraceStep) -> String {
        let words = self.explainer.campaigns(epoch);
        let is_asked = self.trace.details.wording.epoch.is_none()
            && matches!(step.cause, TraceCause::Message { .. });
        match self.heard.get(&node) {
            // It joins the election of another node.
            _ if is_asked => words,
            // The leader asked for it.
            Some(last) if *last == step.at => words,
            // The silence need not be the cause: a node can also give up on a leader that sends, but makes no progress.
            Some(last) => {
                format!("{words}, {} after its last message from a leader", brief(step.at - *last))
            }
            // A proposer needs no leader.
            None if self.trace.details.wording.has_ballots => words,
            None => format!("{words}: it knows no leader"),
        }
    }

    /// Adds the start of the cluster and its longest outage, if they took unusually long. The times are measured ones.
    fn add_outages(&mut self, outcome: &Outcome) {
        let end = self.trace.steps.last().map_or(Time::ZERO, |step| step.at);

        // Report a slow start. It matters less if the run also has an outage.
        let outage = Self::unusual_wait(outcome, "unavailable");
        if let Some((waited, Some(at))) = Self::unusual_wait(outcome, "start-up") {
            let waited = brief(waited);
            let weight = if outage.is_some() { DETAIL } else { OUTAGE };
            self.add(
                at,
                weight,
                format!("clients get their first response, after waiting for {waited}"),
            );
        }

        // Report an outage of writes alone, if a fault has hit a node and it is over twice as long as any other.
        if let Some((waited, ended)) = Self::unusual_wait(outcome, "write-outage")
            && outage.is_none_or(|(of_all, _)| of_all * 2 < waited)
            && !self.faults_of_nodes.is_empty()
        {
            let words = match ended {
                Some(_) => format!("writes succeed again, after an outage of {}", brief(waited)),
                None => format!("the run ends; no write has succeeded for {}", brief(waited)),
            };
            self.add(ended.unwrap_or(end), OUTAGE, words);
        }

        if let Some((waited, ended)) = outage {
            self.add_longest_outage(outcome, waited, ended, end);
        }
    }

    /// Returns the length and the end of a wait, if it is long both in itself and in relation to the median latency.
    fn unusual_wait(outcome: &Outcome, measure: &str) -> Option<(Span, Option<Time>)> {
        let waited = Span(*outcome.samples.get(measure)?.0.first()?);

        let mut latencies = outcome.samples.get("latency").map_or(Vec::new(), |all| all.0.clone());
        latencies.compact_sort_by(Ord::cmp);
        let median = latencies.get(latencies.len() / 2).copied().unwrap_or(0);
        let usual = if answers(outcome) > 0 { median } else { 0 };

        let is_unusual = waited >= OUTAGE_FROM && waited.0 / OUTAGE_FACTOR >= usual;
        is_unusual.then(|| (waited, outcome.details.waits_ended.get(measure).copied()))
    }

    /// Adds the end of the longest outage. If it never `ended`, the event is at the `end` of the run.
    fn add_longest_outage(
        &mut self,
        outcome: &Outcome,
        waited: Span,
        ended: Option<Time>,
        end: Time,
    ) {
        // The fault that is nearest to the start of the outage counts as its cause.
        let start = ended.unwrap_or(end).0.saturating_sub(waited.0);
        let distance = |index: &&usize| self.events[**index].at.0.abs_diff(start);
        if let Some(&cause) = self.faults_of_nodes.iter().min_by_key(distance) {
            self.events[cause].is_cause = true;
        }

        let waited = brief(waited);
        let words = match ended {
            None if outcome.counts.get("aborted") > Some(&0) => {
                format!("the run ends; no request has succeeded for {waited}")
            }
            None => format!("the run ends; no request has got a response for {waited}"),
            Some(_) if ended == outcome.details.waits_ended.get("start-up").copied() => {
                format!("this ends an outage of {waited}, counted from the first fault")
            }
            Some(at) => {
                let mut words = format!("clients get responses again, after an outage of {waited}");
                if let Some(node) = self.awaited_follower(Time(start.midpoint(at.0)), outcome) {
                    words +=
                        &format!("; all had asked {node}, which was down (see clients.timeout)");
                }
                words
            }
        };
        self.add(ended.unwrap_or(end), OUTAGE, words);
    }

    /// The only crashed node, if all clients wait for it at this time, and the run keeps its leader.
    fn awaited_follower(&self, at: Time, outcome: &Outcome) -> Option<NodeId> {
        if outcome.samples.get("election-time").is_some_and(|losses| !losses.0.is_empty()) {
            return None;
        }

        let mut incarnations = Incarnations::default();
        let mut asked = VecMap::new();
        // The clients go on waiting if the node restarts after the last request.
        let mut was_down = None;
        for step in self.trace.steps.iter().take_while(|step| step.at <= at) {
            incarnations.advance(step);
            for effect in &step.effects {
                if let (Some(client), TraceEffect::Ask { to, .. }) = (step.node, effect) {
                    // A request to several nodes waits for no single one.
                    let is_several = asked.get(&client).is_some_and(|(at, _)| *at == step.at);
                    asked.insert(client, (step.at, (!is_several).then_some(*to)));
                    was_down = if incarnations.of(*to).is_down {
                        incarnations.only_one_down()
                    } else {
                        None
                    };
                }
            }
        }

        let node = was_down.or(incarnations.only_one_down())?;
        let is_awaited = !asked.is_empty() && asked.values().all(|(_, to)| *to == Some(node));
        (is_awaited && incarnations.has_leader()).then_some(node)
    }

    /// The first election of a run in which no election succeeds.
    fn add_no_leader(&mut self, outcome: &Outcome) {
        let has = |step: &&TraceStep, event: fn(&Fact) -> bool| facts(step).any(event);
        let mut steps = self.trace.steps.iter();
        let is_led = steps.any(|step| has(&step, |fact| matches!(fact, Fact::Leads { .. })));
        // Some protocols serve clients without a leader.
        if is_led || answers(outcome) > 0 {
            return;
        }
        let mut steps = self.trace.steps.iter();
        let first = steps.find(|step| has(step, |fact| matches!(fact, Fact::Campaigns { .. })));
        if let Some((at, node)) = first.and_then(|step| Some((step.at, step.node?))) {
            let words = format!("{node} starts an election; no election of this run has a winner");
            self.add(at, LEADER, words);
        }
    }

    /// Adds the first decision of each node, if the run has a single slot and few deciding nodes.
    fn add_decisions(&mut self) {
        // Collect the time and the value of each first decision.
        let mut first: VecMap<NodeId, (Time, u64)> = VecMap::new();
        let mut slots = VecSet::new();
        for step in &self.trace.steps {
            for fact in facts(step) {
                if let (Fact::Decides { slot, value, .. }, Some(node)) = (fact, step.node) {
                    slots.insert(*slot);
                    first.entry(node).or_insert((step.at, *value));
                }
            }
            if slots.len() > 1 {
                return;
            }
        }
        if first.len() > FEW_DECISIONS {
            return;
        }

        let details = &self.trace.details;
        let slot = details.wording.slot;
        let is_small = details.sequence.is_some();
        let values = VecSet::from_iter(first.values().map(|(_, value)| *value));
        for (node, (at, value)) in first {
            // Leave out a hash on which all agree in a small run, because its tables show the request.
            let is_hash = u32::try_from(value).is_err();
            let words = if is_small && values.len() == 1 && is_hash {
                format!("{node} commits its first {slot}")
            } else {
                let only_slot = slots.iter().next().copied().unwrap_or_default();
                format!(
                    "{node} decides value {}",
                    crate::steps::sentences::value_name(self.trace, only_slot, value)
                )
            };
            self.add(at, CONSEQUENCE, words);
        }
    }

    /// What failed: in a run that passed, this was expected or is not promised.
    fn add_violations(&mut self, outcome: &Outcome) {
        let end = self.trace.steps.last().map_or(Time::ZERO, |step| step.at);
        let broken = outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);
        for finding in broken {
            let why = finding.headline();
            let promised = if finding.promised { "" } else { " (not promised)" };
            let words = format!(
                "violation of {}{promised}: {}",
                crate::verdict::named(&finding.property),
                why
            );
            self.add(finding.at.unwrap_or(end), VIOLATION, words);
        }
    }
}

fn answers(outcome: &Outcome) -> u64 {
    outcome.counts.get("ok").copied().unwrap_or_default()
}

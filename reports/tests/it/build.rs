//! Traces and summaries that were written by hand.

use results::fault::{FaultKind, FaultPhase};
use results::summary::{
    Expectation, FaultSummary, MeasureSummary, PropertyCounts, RunCounts, SeedViolation, Summary,
};
use results::trace::{Trace, TraceCause, TraceEffect, TraceLost, TraceStep};
use results::{Fact, NodeId, Span, Time};

pub const N1: NodeId = NodeId(0);
pub const N2: NodeId = NodeId(1);
pub const N3: NodeId = NodeId(2);
pub const C1: NodeId = NodeId::client(0);
pub const C2: NodeId = NodeId::client(1);

/// A trace that grows step by step. Messages have numbers like the events of a world.
#[derive(Default)]
pub struct TraceBuilder {
    pub trace: Trace,
    made: u64,
}

pub fn ms(ms: u64) -> Time {
    Time(ms * 1_000_000)
}

/// A message to one node.
pub fn send(to: NodeId, kind: &'static str, text: &str) -> TraceEffect {
    TraceEffect::Send { to: Some(to), kind, text: text.into() }
}

pub fn claim(fact: Fact) -> TraceEffect {
    TraceEffect::Claim { fact }
}

impl TraceBuilder {
    /// Adds a step. Returns the number of the first event that it creates.
    pub fn step(
        &mut self,
        at: Time,
        node: impl Into<Option<NodeId>>,
        event: u64,
        cause: TraceCause,
        effects: Vec<TraceEffect>,
    ) -> u64 {
        let next_event = self.made + 1;
        let makes = |effect: &TraceEffect| match effect {
            TraceEffect::Send { to: None, .. } => 2,
            TraceEffect::Send { .. } | TraceEffect::Ask { .. } | TraceEffect::Reply { .. } => 1,
            _ => 0,
        };
        self.made += effects.iter().map(makes).sum::<u64>();
        let number = self.trace.steps.len() as u64 + 1;
        let node = node.into();
        self.trace.steps.push(TraceStep {
            at,
            number,
            event,
            next_event,
            node,
            cause,
            effects,
            state: None,
        });
        next_event
    }

    pub fn timer(&mut self, at: Time, node: NodeId, effects: Vec<TraceEffect>) -> u64 {
        self.step(at, node, 0, TraceCause::Timer { text: "Election".into() }, effects)
    }

    pub fn boot(&mut self, at: Time, node: NodeId) {
        self.step(at, node, 0, TraceCause::Boot, vec![claim(Fact::Follows { epoch: 3 })]);
    }

    /// Adds the arrival of the message with this event number.
    pub fn gets(
        &mut self,
        at: Time,
        node: NodeId,
        (event, from, kind, text): (u64, NodeId, &'static str, &str),
        effects: Vec<TraceEffect>,
    ) -> u64 {
        let cause = TraceCause::Message { from, kind, text: text.into() };
        self.step(at, node, event, cause, effects)
    }

    pub fn fault(
        &mut self,
        at: Time,
        id: &str,
        kind: FaultKind,
        phase: FaultPhase,
        hit: &[NodeId],
        text: &str,
    ) {
        let cause =
            TraceCause::Fault { id: id.into(), kind, phase, hit: hit.to_vec(), text: text.into() };
        self.step(at, None, 0, cause, Vec::new());
    }

    /// `rounds` heartbeats of a leader to a follower, a millisecond apart, and their acknowledgements.
    pub fn heartbeats(&mut self, from: Time, rounds: u64, leader: NodeId, follower: NodeId) {
        for round in 0..rounds {
            let at = from + Span::millis(round);
            let text = "Append { term: 3, entries: [] }";
            let beat = self.timer(at, leader, vec![send(follower, "append", text)]);
            let ack = send(leader, "append-ack", "Ack { term: 3 }");
            let at = at + Span::micros(300);
            let ack = self.gets(at, follower, (beat, leader, "append", text), vec![ack]);
            let at = at + Span::micros(300);
            self.gets(at, leader, (ack, follower, "append-ack", "Ack { term: 3 }"), vec![]);
        }
    }
}

/// Two leaders in one term: a vote was not on disk when its voter crashed.
pub fn forgotten_vote() -> (Trace, SeedViolation) {
    let mut run = TraceBuilder::default();
    for node in [N1, N2, N3] {
        run.boot(Time::ZERO, node);
    }
    run.timer(ms(160), N1, vec![claim(Fact::Campaigns { epoch: 3 })]);
    run.timer(ms(161), N1, vec![claim(Fact::Leads { epoch: 3 })]);
    run.heartbeats(ms(200), 40, N1, N2);
    run.heartbeats(ms(300), 40, N1, N3);
    run.fault(ms(5_000), "1", FaultKind::Crash, FaultPhase::Starts, &[N1], "crash n1");
    run.trace.details.wording = results::trace::Wording::DEFAULT.epoch("term");
    run.trace.details.sides.insert(run.trace.steps.len(), vec![vec![N1], vec![N2]]);
    run.fault(ms(5_000), "2", FaultKind::Cut, FaultPhase::Starts, &[N1, N2], "cut n1 | n2");
    let ask = "Ask { term: 4 }";
    let vote = "Vote { term: 4, granted: true }";
    let asks = TraceEffect::Send { to: None, kind: "ask", text: ask.into() };
    let campaigns = || vec![claim(Fact::Campaigns { epoch: 4 }), asks.clone()];
    let asked = run.timer(ms(5_187), N2, campaigns());
    let voted = run.gets(
        ms(5_190),
        N3,
        (asked + 1, N2, "ask", ask),
        vec![TraceEffect::Timer { text: "Election in 200ms".into() }, send(N2, "vote", vote)],
    );
    run.fault(
        ms(5_190) + Span::micros(400),
        "3",
        FaultKind::Crash,
        FaultPhase::Starts,
        &[N3],
        "crash n3",
    );
    let leads = || vec![claim(Fact::Leads { epoch: 4 })];
    run.trace.details.voters.insert(run.trace.steps.len(), vec![N3]);
    run.gets(ms(5_193), N2, (voted, N3, "vote", vote), leads());
    run.fault(ms(5_200), "1", FaultKind::Crash, FaultPhase::Heals, &[N1], "crash n1 is over");
    run.boot(ms(5_200), N1);
    let asked = run.timer(ms(5_388), N1, campaigns());
    run.fault(ms(5_390), "3", FaultKind::Crash, FaultPhase::Heals, &[N3], "crash n3 is over");
    run.boot(ms(5_390), N3);
    let voted = run.gets(ms(5_391), N3, (asked + 1, N1, "ask", ask), vec![send(N1, "vote", vote)]);
    run.trace.details.voters.insert(run.trace.steps.len(), vec![N3]);
    run.gets(ms(5_393), N1, (voted, N3, "vote", vote), leads());
    let step = run.trace.steps.len() as u64;
    run.trace.lost.push(TraceLost { at: ms(5_188), event: asked, from: N2, to: N1, why: "crash" });
    run.heartbeats(ms(5_400), 5, N1, N3);
    let mut violation = SeedViolation {
        seed: 17,
        property: "election-safety".into(),
        why:
            "n2 and n1 both lead term 4: n3 voted for both, because its first vote was not on disk."
                .into(),
        at: Some(ms(5_393)),
        step: Some(step),
        promised: true,
        digest: 0x4be1_c077_09c2_11aa,
        fingerprint: "9c41e7".into(),
        replay: "splitbrain replay failures/raft-election-safety-9c41e7.json".into(),
        ..SeedViolation::default()
    };
    violation.involved.add_named(&violation.why, violation.at, &run.trace);
    (run.trace, violation)
}

/// A read that missed a write. The checker names the operations, but no step.
pub fn stale_read() -> (Trace, SeedViolation) {
    let mut run = TraceBuilder::default();
    for node in [N1, N2, N3] {
        run.boot(Time::ZERO, node);
    }
    run.timer(ms(160), N1, vec![claim(Fact::Leads { epoch: 1 })]);
    run.heartbeats(ms(200), 20, N1, N2);
    let operation = |run: &mut TraceBuilder,
                     at: Time,
                     client: NodeId,
                     node: NodeId,
                     id: &str,
                     what: (&str, &str)| {
        let (op, reply) = what;
        let asked = format!("{id} {op}");
        let effects = vec![
            TraceEffect::Invoke { text: asked.clone() },
            TraceEffect::Ask { to: node, text: asked.clone() },
        ];
        let request = run.step(at, client, 0, TraceCause::Client, effects);
        let cause = TraceCause::Request { client, text: asked };
        let effects = vec![TraceEffect::Reply { client, text: format!("{id} Done({reply})") }];
        let answer = run.step(at + Span::millis(2), node, request, cause, effects);
        let cause = TraceCause::Answer { from: node, text: id.into() };
        let effects = vec![TraceEffect::Return { text: format!("{id} {reply}"), ok: true }];
        run.step(at + Span::millis(4), client, answer, cause, effects);
    };
    run.fault(ms(400), "1", FaultKind::Pause, FaultPhase::Starts, &[N1], "pause n1");
    run.timer(ms(600), N2, vec![claim(Fact::Campaigns { epoch: 2 })]);
    run.timer(ms(604), N2, vec![claim(Fact::Leads { epoch: 2 })]);
    operation(&mut run, ms(700), C1, N2, "c1#5", ("put x 2", "ok"));
    run.fault(ms(705), "1", FaultKind::Pause, FaultPhase::Heals, &[N1], "pause n1 is over");
    operation(&mut run, ms(710), C2, N1, "c2#3", ("get x", "1"));
    let mut violation = SeedViolation {
        seed: 4,
        property: "linearizable".into(),
        why:
            "x: c2#3 read 1, which c1#5 had overwritten\n  c1#5 put x 2 had ended before c2#3 began"
                .into(),
        at: Some(ms(714)),
        promised: true,
        fingerprint: "77aa01".into(),
        replay: "splitbrain replay raft/lease --seed 4".into(),
        ..SeedViolation::default()
    };
    violation.involved.is_of_history = true;
    violation.involved.add_named(&violation.why, violation.at, &run.trace);
    (run.trace, violation)
}

pub fn counts(property: &str, held: u64, broken: u64) -> PropertyCounts {
    PropertyCounts { property: property.into(), promised: true, held, broken, ..Default::default() }
}

pub fn times(name: &str, [p50, p90, p99, max]: [u64; 4]) -> MeasureSummary {
    let unit = "time".into();
    let (samples, min, p999) = (100, p50 / 2, max);
    let total = p50 * samples;
    MeasureSummary {
        never_ended: None,
        name: name.into(),
        unit,
        samples,
        total,
        min,
        p50,
        p90,
        p99,
        p999,
        max,
        quantiles: Vec::new(),
    }
}

pub fn number(name: &str, unit: &str, total: u64) -> MeasureSummary {
    let each = total / 100;
    MeasureSummary { unit: unit.into(), total, min: each, ..times(name, [each; 4]) }
}

pub fn expected(scope: &str, text: &str, measured: &str, met: Option<bool>) -> Expectation {
    Expectation {
        needs: None,
        scope: scope.into(),
        text: text.into(),
        measured: measured.into(),
        met,
        seeds: if met == Some(true) { 100 } else { 99 },
        missed_by: (met == Some(false)).then_some(3),
    }
}

/// The runs that a new user sees first.
pub fn minority_leader() -> Summary {
    let sound = [
        "election-safety",
        "log-matching",
        "leader-completeness",
        "state-machine-safety",
        "leader-append-only",
        "no-double-vote",
        "monotonic-terms",
        "durable-commits",
        "sessions",
        "no-lost-writes",
    ];
    let mut properties: Vec<PropertyCounts> =
        sound.iter().map(|name| counts(name, 100, 0)).collect();
    properties.push(counts("linearizable", 100, 0));
    let detail = "again at most 3.1s after healing, bound 10s".into();
    properties.push(PropertyCounts { detail, ..counts("live", 100, 0) });
    let ns = |ms: [u64; 4]| ms.map(|ms| ms * 1_000_000);
    let fault_counts = |kind, times| FaultSummary { kind, times, seeds: 100 };
    Summary {
        scenario: "raft/minority-leader".into(),
        title: "A leader cut off with one follower keeps nothing that it could not commit".into(),
        protocol: "raft".into(),
        nodes: vec![5],
        duration: Span::secs(20),
        recovery_time: Span::secs(10),
        clients: vec![4],
        load: "kv".into(),
        seeds: RunCounts { run: 100, held: 100, broken: 0, unknown: 0 },
        properties,
        expectations: vec![
            expected("each", "elections >= 2", "2 to 5", Some(true)),
            expected("each", "commits-by-deposed = 0", "0", Some(true)),
            expected("all", "failover.p99 < 2s", "612ms", Some(true)),
        ],
        measures: vec![
            times("failover", ns([341, 488, 612, 803])),
            times("latency", [6_123_456, 11_400_000, 1_130_000_000, 1_940_000_000]),
            times("unavailable", ns([412, 560, 689, 911])),
            times("recovery", ns([12, 31, 120, 3_100])),
            number("ok", "count", 98_000),
            number("messages", "count", 961_200),
            number("syncs", "count", 294_700),
            number("bytes", "count", 140_500_000),
            number("elections", "count", 300),
        ],
        fault_counts: vec![
            fault_counts(FaultKind::Crash, 100),
            fault_counts(FaultKind::Pause, 1_612),
            fault_counts(FaultKind::Cut, 100),
        ],
        operations: 98_214,
        keys: 412,
        virtual_time: Span::secs(3_000),
        digest: 0x4be1_c077_09c2_11aa,
        ..Summary::default()
    }
}

/// Runs in which a planted bug was found.
pub fn flaky_voter() -> Summary {
    let mut summary = minority_leader();
    let (_, violation) = forgotten_vote();
    summary.scenario = "raft/flaky-voter".into();
    summary.title.clear();
    summary.planted = vec!["vote-not-persisted".into()];
    summary.seeds = RunCounts { run: 100, held: 97, broken: 3, unknown: 0 };
    summary.properties[0] = counts("election-safety", 97, 3);
    summary.properties[10] = counts("linearizable", 97, 3);
    for seed in [17, 41, 88] {
        summary.broken.push(SeedViolation { seed, ..violation.clone() });
        let (property, fingerprint) = ("linearizable".into(), "07bb3c".into());
        let why = "x: c2#3 read 1, which c1#5 had overwritten".into();
        summary.broken.push(SeedViolation {
            seed,
            property,
            fingerprint,
            why,
            ..violation.clone()
        });
    }
    summary
}

/// The text of `--trace`.
pub fn trace_lines(trace: &Trace) -> String {
    let mut bytes = Vec::new();
    reports::trace::write(trace, &mut bytes).expect("a list takes all bytes");
    String::from_utf8(bytes).expect("UTF-8")
}

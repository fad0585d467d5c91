//! Runs of the three protocols: rounds against a plain loop, examples of each data type, and planted bugs.

use crate::setup::{calm, clients_of, crash, entry, planned, section};
use protocols::{DynProtocol, Extras, Job, Options, TraceDetail};
use sim_core::fault::{Fault, Lasts, Moment, Plan, Sides, Target};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::{ClientSettings, NodeId, Rng, ScriptedOperation, Settings, Span, SpanRange, Time};

fn at(millis: u64) -> Time {
    Time::ZERO + Span::millis(millis)
}

/// A run without clients and faults.
fn cluster(options: &Options, nodes: u32, seed: u64) -> Job<'_> {
    let mut job = calm(options, Settings { nodes, clients: 0, ..Settings::default() }, seed);
    job.limits.checker_states = 0;
    job
}

/// Five nodes and two clients. From 1 s to 5 s, n1 and c1 are cut off. At 4 s, n1 crashes for a moment.
fn partitioned<'a>(
    protocol: &dyn DynProtocol,
    options: &'a Options,
    seed: u64,
    written: Option<Vec<ScriptedOperation>>,
) -> Job<'a> {
    let [n1, c1, c2] = [NodeId(0), NodeId::client(0), NodeId::client(1)].map(Target::Node);
    let crash = crash(n1.clone());
    let sides = Sides { groups: vec![vec![n1, c1], vec![Target::Rest, c2]], one_way: false };
    let faults = [(1, 1_000, 4_000, Fault::Cut { sides }), (2, 4_000, 100, crash)];
    let planned_faults = faults.map(|(number, from, lasts, fault)| {
        planned(number, at(from), fault, Lasts::For(Span::millis(lasts)))
    });
    let mut job = cluster(options, 5, seed);
    job.plan = Plan { faults: planned_faults.into(), heal: at(10_000), ..Plan::default() };
    job.settings.clients = 2;
    // Random writes after the cut would replace those that failed to spread.
    let until = if written.is_some() { Time::NEVER } else { at(4_500) };
    let load = protocol
        .format()
        .read_load(protocol.info().loads[0], section(""))
        .expect("the default load");
    job.clients = Some(ClientSettings {
        written,
        timeout: Span::millis(50),
        patience: Span::secs(5),
        persists_from: job.plan.heal,
        until,
        ..clients_of(SpanRange::millis(20, 200), load)
    });
    job
}

/// The reply to the last of four operations: one before the cut, one on each of its sides, and one long after it.
fn merged(protocol: &str, options: &str, operations: [&str; 4]) -> String {
    let entry = entry(protocol);
    let options = entry.format().read_options(section(options)).expect("valid options");
    let written = [(100, 0), (1_200, 0), (2_000, 1), (9_000, 1)].into_iter().zip(operations);
    let written = written.map(|((time, client), op)| ScriptedOperation {
        at: at(time),
        client,
        op: op.into(),
        draws: None,
    });
    let job = partitioned(entry, &options, 1, Some(written.collect()));
    let ran = entry.run(&Job { extras: Extras::traced(TraceDetail::States), ..job }, &());
    assert_eq!(ran.outcome.verdict(), Verdict::Holds, "{:?}", ran.outcome.findings);
    ran.trace.expect("it was asked for").operations[3].reply.clone()
}

#[test]
fn each_data_type_keeps_the_updates_of_both_sides() {
    for (operations, value) in [
        (["count +10", "count +5", "count -2", "read counter"], "13"),
        (["add 7", "add 7", "remove 7", "read set"], "{7}"),
        (["add 7", "add 8", "remove 7", "read set"], "{8}"),
        (["write 1", "write 2", "write 3", "read register"], "2 | 3"),
        (["write 1", "write 2", "write 3", "write 4"], "4"),
        (["insert 1 at 0", "insert 2 at 1", "insert 3 at 1", "read list"], "(1 3 2)"),
        (["insert 1 at 0", "insert 2 at 1", "delete at 0", "read list"], "(2)"),
    ] {
        assert_eq!(merged("crdt", "", operations), value, "{operations:?}");
    }
    assert_eq!(merged("gossip", "", ["put k1 1", "put k1 2", "put k1 3", "get k1"]), "3");
}

#[test]
fn a_delete_lasts_only_with_a_certificate() {
    let after =
        |options: &str| merged("gossip", options, ["put k1 7", "get k1", "delete k1", "get k1"]);
    assert_eq!(after(""), "nil");
    assert_eq!(after("keep-certificates = '2s'"), "7");
    for direction in ["push", "pull", "push-pull"] {
        let options =
            format!("keep-certificates = '2s'\ndormant = 2\nanti-entropy = '{direction}'");
        assert_eq!(after(&options), "nil", "{direction}");
    }
}

#[test]
fn each_planted_bug_is_caught_where_the_correct_protocol_passes() {
    for protocol in protocols::gossip::all().iter() {
        for bug in protocol.bugs() {
            let run = |options: &Options, seed| {
                let mut job = partitioned(protocol, options, seed, None);
                // A log is compacted after many updates, while its node hears from others.
                if bug.id == "compaction-keeps-only-news" {
                    job.plan.faults.remove(0);
                    job.clients.as_mut().unwrap().think = SpanRange::millis(10, 60);
                }
                protocol.run(&job, &()).outcome
            };
            // With push alone, a node that is never called stays behind.
            let options = protocol.format().read_options(section(match bug.id {
                "counter-not-reset" | "known-at-once" => {
                    "rumours = 'push'\nk = 3\nlockstep = true\nreset-counter = true\nknown-at-round-start = true"
                }
                _ => "anti-entropy = 'push'\nrumours = 'push'",
            }));
            let sound = options.expect("valid options");
            let planted = protocol.plant(&sound, bug.id).expect("a known bug");
            let fails = |outcome: Outcome| {
                outcome.finding(bug.breaks[0]).expect("it is checked").verdict == Verdict::Broken
            };
            let seed = (0..100).find(|seed| fails(run(&planted, *seed))).expect(bug.id);
            assert_eq!(run(&sound, seed).verdict(), Verdict::Holds, "{}", bug.id);
        }
    }
}

/// The rounds until all nodes know, in the model of the papers: without messages and time.
fn rounds_of_a_plain_loop(nodes: usize, direction: &str, rng: &mut Rng) -> u64 {
    let (pushes, pulls) = (direction.contains("push"), direction.contains("pull"));
    let mut knows: Vec<bool> = (0..nodes).map(|node| node == 0).collect();
    let mut rounds = 0;
    while knows.contains(&false) {
        let knew = knows.clone();
        for node in 0..nodes {
            let peer = (node + 1 + rng.index(nodes - 1)) % nodes;
            knows[peer] |= pushes && knew[node];
            knows[node] |= pulls && knew[peer];
        }
        rounds += 1;
    }
    rounds
}

/// The mean of a measure of `epidemic` over 400 seeds, and its prediction.
fn measured(options: &str, nodes: u32, measure: &str) -> (f64, f64) {
    let options = entry("epidemic").format().read_options(section(options)).expect("valid options");
    let run = |seed| entry("epidemic").run(&cluster(&options, nodes, seed), &()).outcome;
    let predicted = run(0).details.predictions.into_iter().find(|one| one.measure == measure);
    let sum: u64 = (0..400).map(|seed| run(seed).counts[measure]).sum();
    (sum as f64 / 400e3, predicted.expect("there is a formula").millionths as f64 / 1e6)
}

/// The formulas leave a constant open, but the loop does not. The bound is about three standard errors.
#[test]
fn rounds_are_those_of_a_plain_loop_and_close_to_the_formulas() {
    for direction in ["push", "pull", "push-pull"] {
        let options = format!("lockstep = true\nanti-entropy = '{direction}'");
        let (mean, formula) = measured(&options, 100, "spread-rounds");
        let rng = &mut Rng::named(1, 1);
        let plain: u64 = (0..4_000).map(|_| rounds_of_a_plain_loop(100, direction, rng)).sum();
        assert!((mean - plain as f64 / 4e3).abs() < 0.2, "{direction}: {mean}, {plain}");
        assert!((0.0..1.3).contains(&(mean - formula)), "{direction}: {mean}, {formula}");
    }
}

#[test]
fn residues_are_the_fixed_points_of_the_formulas() {
    for (options, fixed_point) in
        [("k = 1", 0.2032), ("stop = 'coin'", 0.0595), ("feedback = false\nk = 4", 0.0198)]
    {
        let options = format!("anti-entropy = 'off'\nrumours = 'push'\n{options}");
        let (mean, formula) = measured(&options, 300, "residue");
        assert!((formula - fixed_point).abs() < 1e-4, "{options}: {formula}");
        assert!((mean / formula - 1.0).abs() < 0.08, "{options}: {mean}");
    }
}

#[test]
fn pulled_rumours_spread_and_die_out() {
    let options =
        entry("epidemic").format().read_options(section("anti-entropy = 'off'\nrumours = 'pull'"));
    let counts = entry("epidemic")
        .run(&cluster(&options.expect("valid options"), 5_000, 1), &())
        .outcome
        .counts;
    assert!(counts["residue"] < 100 && counts["traffic"] < 4_000, "{counts:?}");
}

#[test]
fn impossible_options_are_refused_by_name() {
    let zeros = ["round = '0s'", "fanout = 0", "k = 0", "anti-entropy-every = 0"];
    for text in zeros.into_iter().chain(["anti-entropy = 'off'", "dormant = 1"]) {
        let error = entry("gossip").format().read_options(section(text)).expect_err(text);
        assert!(error.message().contains(text.split(' ').next().expect("a key")), "{error}");
    }
}

#[test]
fn news_that_misses_a_node_is_an_open_wait_and_unused_options_are_named() {
    let options =
        entry("epidemic").format().read_options(section("anti-entropy = 'off'\nrumours = 'push'"));
    let outcome =
        entry("epidemic").run(&cluster(&options.expect("valid options"), 300, 1), &()).outcome;
    assert!(outcome.details.open_waits.contains_key("spread-time"));
    assert!(outcome.warnings.iter().any(|one| one.key == "anti-entropy-every"));
    assert!(outcome.finding("live-again").is_none() && outcome.finding("catch-up").is_none());
}

#[test]
fn a_clock_jump_between_a_write_and_its_effects_causes_no_false_alarm() {
    let options = entry("gossip").format().default_options();
    for nth in 1..10 {
        let mut job = partitioned(entry("gossip"), &options, 1, None);
        let by = vec![Target::Node(NodeId(0))];
        let jump = Fault::ClockJump { nodes: by.clone(), by: Span::secs(3), back: false };
        let mut fault = planned(3, at(1_100), jump, Lasts::Forever);
        fault.on = Some(Moment { event: "syncs".into(), by, nth, after: Span::ZERO, before: true });
        job.plan.faults.push(fault);
        assert_eq!(entry("gossip").run(&job, &()).outcome.verdict(), Verdict::Holds, "{nth}");
    }
}

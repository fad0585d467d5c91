//! Runs the protocols with and without their planted bugs, and with invalid options.

use crate::setup::{calm, clients_of, crash, entry, isolate, planned, section};
use protocols::{DynProtocol, Job, Options};
use sim_core::fault::{Fault, Lasts, Plan, Target};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::settings::Delay;
use sim_core::{ClientSettings, NodeId, ScriptedOperation, Settings, Span, SpanRange, Time};

const NODES: u32 = 5;
const SECONDS: u32 = 4;

/// A node is cut off in each second. In the last one, it crashes instead if the protocol tolerates that.
fn plan(protocol: &dyn DynProtocol, seed: u64) -> Plan {
    let occurrence = |second: u32| {
        let node = Target::Node(NodeId(seed as u32 % NODES));
        let mut fault = crash(node.clone());
        if second + 1 < SECONDS
            || !protocol
                .contract(&protocol.format().default_options())
                .tolerated_faults()
                .contains(&fault.kind())
        {
            fault = isolate(node);
        }
        let at = Time::ZERO + Span::secs(second.into()) + Span::millis(300);
        planned(second + 1, at, fault, Lasts::For(Span::millis(600)))
    };
    let heal = Time::ZERO + Span::secs(SECONDS.into());
    Plan { faults: (0..SECONDS).map(occurrence).collect(), heal, ..Plan::default() }
}

/// The options of the protocol and of its load, the number of clients, and the operations of each (0: no limit).
type Setup = (&'static str, &'static str, u32, u32);

fn run(
    protocol: &dyn DynProtocol,
    options: &Options,
    (_, load, clients, operations): Setup,
    seed: u64,
) -> Outcome {
    let plan = plan(protocol, seed);
    let mut settings = Settings { nodes: NODES, clients, ..Settings::default() };
    settings.network.delay = Delay::Uniform(SpanRange::millis(1, 15));
    let load =
        protocol.info().loads.first().map(|name| protocol.format().read_load(name, section(load)));
    let clients = load.map(|load| ClientSettings {
        operations,
        timeout: Span::millis(150),
        patience: Span::secs(1),
        persists_from: plan.heal,
        ..clients_of(SpanRange::millis(1, 10), load.expect("a valid load"))
    });
    let job = Job {
        clients,
        plan,
        limits: protocols::RunLimits { steps: 1_000_000, checker_states: 1_000 },
        ..calm(options, settings, seed)
    };
    protocol.run(&job, &()).outcome
}

/// Each bug violates a promise that it names, in a run in which the correct protocol keeps all promises.
fn assert_all_bugs_are_caught(name: &str, setups: &[Setup]) {
    let protocol = entry(name);
    let mut missed = protocol.bugs();
    // This one needs lost messages. The swarm has them, and `caught.txt` has its seed.
    missed.retain(|bug| bug.id != "stream-not-awaited");
    missed.retain(|bug| {
        !(0..100).zip(setups.iter().cycle()).any(|(seed, setup)| {
            let options = protocol.format().read_options(section(setup.0)).expect("valid options");
            let run = |options: Option<Options>| run(protocol, &options.unwrap(), *setup, seed);
            let outcome = run(protocol.plant(&options, bug.id));
            let mut named = bug.breaks.iter().filter_map(|property| outcome.finding(property));
            let is_caught = named.any(|one| one.promised && one.verdict == Verdict::Broken);
            if is_caught {
                let correct = run(protocol.unmask(&options, bug.id));
                assert_eq!(correct.verdict(), Verdict::Holds, "{:?}", correct.findings);
            }
            is_caught
        })
    });
    assert_eq!(missed, []);
}

#[test]
fn the_bugs_of_dynamo_are_caught() {
    let setups = [
        ("timeout = '40ms'", "keys = 10 \n deletes = '30%'", 4, 60),
        ("n = 1 \n r = 1 \n w = 1 \n timeout = '40ms' \n repair-interval = '90ms'", "", 4, 0),
        ("r = 1 \n w = 1", "keys = 8 \n writes = 1", 40, 1),
        ("r = 1 \n w = 1 \n fan-out = 'quorum'", "", 4, 60),
        ("n = 5 \n r = 1 \n w = 5", "keys = 1", 4, 40),
        ("n = 2 \n r = 1 \n timeout = '40ms'", "", 4, 60),
    ];
    assert_all_bugs_are_caught("dynamo", &setups);
}

#[test]
fn the_bugs_of_logical_clocks_are_caught() {
    assert_all_bugs_are_caught("logical-clocks", &[("", "", 3, 0)]);
}

#[test]
fn the_bugs_of_snapshots_are_caught() {
    let setups =
        [("initiators = 3", "", 0, 0), ("application = 'locks' \n interval = '5ms'", "", 0, 0)];
    assert_all_bugs_are_caught("snapshots", &setups);
}

#[test]
fn invalid_options_are_refused_with_advice() {
    for (name, keys, advice) in [
        ("dynamo", "r = 4", "r is 4; write a number from 1 to 3, or raise n"),
        ("dynamo", "w = 0", "w is 0"),
        ("dynamo", "merkle-depth = 64", "from 1 to 10"),
        ("dynamo", "timeout = '0s'", "from 1ms to 1h"),
        ("dynamo", "sessions = true \n conflicts = 'last-write-wins'", "need version vectors"),
        ("snapshots", "think = '0s'", "at least 1ms"),
        ("snapshots", "initiators = 0", "at least 1"),
    ] {
        let error = entry(name).format().read_options(section(keys)).expect_err(keys).to_string();
        assert!(error.contains(advice), "{error}");
    }
}

/// With R = 1, an add reads and writes in one step. A substitute can finish an add after the replicas have returned.
#[test]
fn adds_cause_no_false_alarm() {
    for options in ["r = 1 \n w = 1", "sloppy = true \n n = 2 \n timeout = '30ms'"] {
        let read = entry("dynamo").format().read_options(section(options)).expect("valid options");
        for seed in 0..5 {
            let outcome = run(
                entry("dynamo"),
                &read,
                (options, "business = 'carts' \n keys = 20", 4, 100),
                seed,
            );
            assert_eq!(outcome.verdict(), Verdict::Holds, "{:?}", outcome.findings);
        }
    }
}

fn at(millis: u64) -> Time {
    Time::ZERO + Span::millis(millis)
}

/// Runs Dynamo with one operation in each second, each with the index of its client. A fault never heals.
fn scripted(
    options: &str,
    nodes: u32,
    operations: &[(u32, &str)],
    fault: Option<(u64, Fault)>,
) -> Outcome {
    let protocol = entry("dynamo");
    let options = protocol.format().read_options(section(options)).expect("valid options");
    let written = (1..).zip(operations).map(|(second, &(client, op))| ScriptedOperation {
        at: at(1_000 * second),
        client,
        op: op.into(),
        draws: None,
    });
    let load =
        protocol.format().read_load("objects", section("sticky = true")).expect("a valid load");
    let mut job = calm(&options, Settings { nodes, clients: 2, ..Settings::default() }, 1);
    job.clients = Some(ClientSettings {
        written: Some(written.collect()),
        ..clients_of(SpanRange::millis(1, 1), load)
    });
    job.plan.heal = at(5_000);
    job.plan.faults.extend(fault.map(|(time, fault)| planned(1, at(time), fault, Lasts::Forever)));
    protocol.run(&job, &()).outcome
}

fn verdict(outcome: &Outcome, property: &str) -> Option<Verdict> {
    outcome.finding(property).map(|finding| finding.verdict)
}

#[test]
fn last_write_wins_loses_only_writes_that_the_winner_has_not_seen() {
    let run = |second_client, jump: Option<u64>| {
        let back = Fault::ClockJump {
            nodes: vec![Target::Node(NodeId(0))],
            by: Span::secs(60),
            back: true,
        };
        let operations = [(0, "put x 1"), (second_client, "put x 2"), (0, "get x")];
        let outcome =
            scripted("conflicts = 'last-write-wins'", 3, &operations, jump.zip(Some(back)));
        let holds = |property| verdict(&outcome, property) == Some(Verdict::Holds);
        (holds("no-lost-write"), holds("read-your-writes"), outcome.counts["lost-writes"])
    };
    assert_eq!(run(0, None), (true, true, 0));
    assert_eq!(run(0, Some(0)), (true, true, 0), "a clock that is behind still runs");
    assert_eq!(run(0, Some(1_500)), (false, false, 1));
    assert_eq!(run(1, None), (false, true, 1));
}

#[test]
fn lowered_and_ignored_options_are_named() {
    let warnings = scripted("", 1, &[(0, "get x")], None).warnings;
    let used = |key| warnings.iter().find(|one| one.key == key).map(|one| one.used.as_deref());
    assert_eq!(["n", "r", "w"].map(used), [Some(Some("1")); 3]);
    assert_eq!(["sloppy", "clients.keys", "conflicts"].map(used), [Some(None), Some(None), None]);
}

#[test]
fn promises_need_evidence() {
    let outcome = scripted("sloppy = true", 5, &[(0, "get x")], None);
    for property in ["hints-delivered", "no-lost-write", "fresh-reads", "replicas-converge"] {
        assert_eq!(verdict(&outcome, property), Some(Verdict::NotJudged), "{property}");
    }
    let strict = scripted("", 5, &[(0, "put x 1")], None);
    assert_eq!(["hints-delivered", "catch-up"].map(|one| verdict(&strict, one)), [None; 2]);
}

#[test]
fn a_damaged_disk_excuses_nothing_without_a_restart() {
    let lies = Fault::LyingSync { nodes: vec![Target::Node(NodeId(0))] };
    let outcome = scripted("", 3, &[(0, "put x 1")], Some((0, lies)));
    assert!(outcome.finding("no-lost-write").expect("it is checked").promised);
}

#[test]
fn repairs_and_snapshots_that_never_end_are_open_waits() {
    for (name, setup, measure) in [
        ("dynamo", ("anti-entropy = false", "keys = 1000", 4, 60), "repair-time"),
        ("snapshots", ("bugs = ['no-marker-back']", "", 0, 0), "snapshot-time"),
    ] {
        let options = entry(name).format().read_options(section(setup.0)).expect("valid options");
        assert!(
            run(entry(name), &options, setup, 0).details.open_waits.contains_key(measure),
            "{name}"
        );
    }
}

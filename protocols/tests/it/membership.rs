//! Each planted bug violates its property in a run that the correct protocol passes, and bad options are refused.

use crate::setup::{calm, client_settings, crash, entry, isolate, planned, section};
use protocols::{Entry, Job, Options};
use sim_core::fault::{Fault, Lasts, Plan, Target};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::{Chance, ClientSettings, NodeId, Settings, Span, SpanRange, Time};

const SWIM: &str = r#"
period = "200ms"
timeout = "100ms"
push-pull = "1s"
lifeguard = false
"#;

const CONSUL: &str = r#"
datacenters = 2
check = "synthetic"
check-interval = "500ms"
anti-entropy = "2s"
session-ttl = "400ms"
lock-delay = "800ms"
holder-timeout = "700ms"
renew = "150ms"
rules = [
    { at = "2s", client = 3, resource = "service", access = "deny" },
    { at = "15s", client = 4, resource = "key", access = "read" },
]
"#;

fn plan() -> Plan {
    let node = |index| Target::Node(NodeId(index));
    let (second, brief) = (|n| Time::ZERO + Span::secs(n), Lasts::For(Span::secs(5)));
    let faults = [
        (1, isolate(node(0)), brief),
        (3, Fault::Pause { nodes: vec![Target::Node(NodeId::client(1))] }, brief),
        (10, crash(node(0)), brief),
        (17, isolate(node(1)), Lasts::For(Span::secs(3))),
        (25, crash(node(9)), Lasts::Forever),
    ];
    let strikes = (1..)
        .zip(faults)
        .map(|(number, (at, fault, lasts))| planned(number, second(at), fault, lasts));
    Plan { strikes: strikes.collect(), heal: second(26), ..Plan::default() }
}

/// Ten nodes on a network that loses messages, with five clients if the protocol serves any.
fn run(entry: &dyn Entry, options: &Options, loss: u32, seed: u64) -> Outcome {
    let mut plan = plan();
    let load = entry.read_load("lookups", section("locks = true\nremote = 0.3\nwork = '1s..4s'"));
    let clients = load.ok().map(|load| ClientSettings {
        timeout: Span::millis(200),
        patience: Span::secs(2),
        persists_from: plan.heal,
        ..client_settings(SpanRange::millis(100, 500), load)
    });
    plan.strikes.retain(|one| clients.is_some() || !matches!(one.fault, Fault::Pause { .. }));
    let mut settings = Settings {
        nodes: 10,
        clients: if clients.is_some() { 5 } else { 0 },
        ..Settings::default()
    };
    settings.network.loss = Chance::percent(loss);
    entry.run(&Job { clients, plan, ..calm(options, settings, seed) }).outcome
}

/// The bugs that no run finds. Seeds take the setups in turn: options, and the loss in per cent.
fn missed(entry: &dyn Entry, setups: &[(&str, u32)]) -> Vec<&'static str> {
    let mut left = entry.bugs();
    for (seed, (text, loss)) in (0..40).zip(setups.iter().cycle()) {
        let options = entry.read_options(section(text)).expect("valid options");
        let sound = run(entry, &options, *loss, seed);
        assert_eq!(sound.verdict(), Verdict::Holds, "seed {seed}: {:?}", sound.findings);
        left.retain(|bug| {
            let planted = entry.plant(&options, bug.id).expect("a known bug");
            let verdict =
                |outcome: &Outcome| outcome.finding(bug.breaks[0]).expect("it is checked").verdict;
            verdict(&sound) != Verdict::Holds
                || verdict(&run(entry, &planted, *loss, seed)) != Verdict::Broken
        });
    }
    left.iter().map(|bug| bug.id).collect()
}

#[test]
fn each_bug_of_swim_is_caught() {
    assert_eq!(missed(entry("swim"), &[(SWIM, 0), (SWIM, 25)]), [""; 0]);
}

#[test]
fn each_bug_of_consul_is_caught() {
    let with = |checks| format!("session-checks = '{checks}'{CONSUL}[swim]{SWIM}");
    let setups = [(&*with("node"), 0), (&with("none"), 0), (&with("service"), 5)];
    assert_eq!(missed(entry("consul"), &setups), [""; 0]);
}

#[test]
fn impossible_options_are_refused_with_their_name() {
    for (protocol, text, start) in [
        ("swim", "period = '0s'", "period must"),
        ("swim", "period = '400ms'", "timeout must be shorter than period"),
        ("swim", "piggyback = 0", "piggyback must"),
        ("consul", "datacenters = 0", "datacenters must"),
        ("consul", "servers = 0", "servers must"),
        ("consul", "session-ttl = '0s'", "session-ttl must"),
        ("consul", "swim.push-pull = '0s'", "swim.push-pull must"),
        (
            "consul",
            "rules = [{ at = '1s', client = 0, resource = 'key', access = 'deny' }]",
            "write 2 for c2",
        ),
    ] {
        let error = entry(protocol).read_options(section(text)).expect_err(text).to_string();
        assert!(error.contains(start), "{error}");
    }
}

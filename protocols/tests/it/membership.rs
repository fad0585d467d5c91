//! Each planted bug violates its property in a run that the correct protocol passes, and bad options are refused.

use crate::setup::{calm, clients_of, crash, entry, isolate, planned, section};
use protocols::{DynProtocol, Extras, Job, Options, TraceDetail};
use sim_core::fault::{Fault, FaultKind, Lasts, Plan, Target};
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

/// Seeds use the key-value store of Consul in these ways, in turn.
const STORE: [&str; 4] =
    ["", "edits = 'cas'\nwatch = 'key'", "edits = 'random'", "watch = 'service'"];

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
    let planned_faults = (1..)
        .zip(faults)
        .map(|(number, (at, fault, lasts))| planned(number, second(at), fault, lasts));
    Plan { faults: planned_faults.collect(), heal: second(26), ..Plan::default() }
}

/// Ten nodes on a network that loses messages, with five clients if the protocol serves any.
fn run(protocol: &dyn DynProtocol, options: &Options, loss: u32, seed: u64) -> Outcome {
    run_plan(protocol, options, loss, seed, plan())
}

fn run_plan(
    protocol: &dyn DynProtocol,
    options: &Options,
    loss: u32,
    seed: u64,
    mut plan: Plan,
) -> Outcome {
    let load = format!("locks = true\nremote = 0.3\nwork = '1s..4s'\n{}", STORE[seed as usize % 4]);
    let load = protocol.format().read_load("lookups", section(&load));
    let clients = load.ok().map(|load| ClientSettings {
        timeout: Span::millis(200),
        patience: Span::secs(2),
        persists_from: plan.heal,
        ..clients_of(SpanRange::millis(100, 500), load)
    });
    plan.faults.retain(|one| clients.is_some() || !matches!(one.fault, Fault::Pause { .. }));
    let mut settings = Settings {
        nodes: 10,
        clients: if clients.is_some() { 5 } else { 0 },
        ..Settings::default()
    };
    settings.network.loss = Chance::percent(loss);
    protocol.run(&Job { clients, plan, ..calm(options, settings, seed) }, &()).outcome
}

/// The bugs that no run finds. Seeds take the setups in turn: options, and the loss in per cent.
fn missed(protocol: &dyn DynProtocol, setups: &[(&str, u32)]) -> Vec<&'static str> {
    let mut left = protocol.bugs();
    for (seed, (text, loss)) in (0..40).zip(setups.iter().cycle()) {
        let options = protocol.format().read_options(section(text)).expect("valid options");
        let sound = run(protocol, &options, *loss, seed);
        assert_eq!(sound.verdict(), Verdict::Holds, "seed {seed}: {:?}", sound.findings);
        left.retain(|bug| {
            let planted = protocol.plant(&options, bug.id).expect("a known bug");
            let verdict = |outcome: &Outcome| outcome.finding(bug.breaks[0]).map(|one| one.verdict);
            verdict(&sound) != Some(Verdict::Holds)
                || verdict(&run(protocol, &planted, *loss, seed)) != Some(Verdict::Broken)
        });
    }
    left.iter().map(|bug| bug.id).collect()
}

#[test]
fn each_bug_of_swim_is_caught() {
    let changes = "{ at = '2s', join = 'n5' }, { at = '18s', leave = 'n6' }, \
        { at = '7s', leave = 'n7' }, { at = '9s', join = 'n7' }";
    let more = format!("{SWIM}tcp-pings = true\nretry-join = '1s'\nchanges = [{changes}]");
    assert_eq!(missed(entry("swim"), &[(SWIM, 0), (SWIM, 25), (&more, 0), (&more, 25)]), [""; 0]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_each_bug_of_consul_is_caught() {
    let with = |checks| format!("session-checks = '{checks}'{CONSUL}[swim]{SWIM}");
    let services = format!("services = 2\n{}", with("node"));
    let setups = [
        (&*with("node"), 0),
        (&with("none"), 0),
        (&with("service"), 5),
        (&services, 0),
        (&with("none"), 0),
    ];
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
        let error =
            entry(protocol).format().read_options(section(text)).expect_err(text).to_string();
        assert!(error.contains(start), "{error}");
    }
}

fn options(protocol: &str) -> Options {
    let text = if protocol == "swim" { SWIM.to_owned() } else { format!("{CONSUL}[swim]{SWIM}") };
    entry(protocol).format().read_options(section(&text)).expect("valid options")
}

/// One fault at 5 s, in a run of 10 s.
fn only(fault: Fault, lasts: Lasts) -> Plan {
    let faults = vec![planned(1, Time::ZERO + Span::secs(5), fault, lasts)];
    Plan { faults, heal: Time::ZERO + Span::secs(10), ..Plan::default() }
}

#[test]
fn the_rule_of_each_mechanism_can_fail() {
    for (protocol, bug, property) in [
        ("swim", "suspect-is-dead", "timely-verdicts"),
        ("swim", "relay-always-acks", "probes-answered"),
        ("swim", "dead-never-contacted", "lists-exchanged"),
        ("consul", "reports-once", "checks-reported"),
        ("consul", "forwards-with-own-token", "requests-routed"),
        ("consul", "node-stays-failed", "timely-updates"),
        ("consul", "synthetic-skips-database", "application-rules"),
        ("consul", "holder-never-stops", "lock-recipe"),
    ] {
        let planted = entry(protocol).plant(&options(protocol), bug).expect("a known bug");
        let fails = |seed| {
            let outcome = run(entry(protocol), &planted, 0, seed);
            outcome
                .finding(property)
                .is_some_and(|one| one.promised && one.verdict == Verdict::Broken)
        };
        assert!((0..10).any(fails), "{bug}");
    }
}

#[test]
fn a_fault_excuses_two_holders_only_if_it_can_cause_them() {
    let beyond = |target| {
        let plan = only(Fault::Pause { nodes: vec![target] }, Lasts::For(Span::secs(3)));
        let outcome = run_plan(entry("consul"), &options("consul"), 0, 0, plan);
        outcome.finding("mutual-exclusion").expect("it is checked").uncovered_faults.clone()
    };
    assert!(beyond(Target::All).is_empty());
    assert!(beyond(Target::Node(NodeId::client(4))).is_empty(), "the database holds no lock");
    assert_eq!(beyond(Target::Clients), [FaultKind::Pause]);
}

#[test]
fn agents_and_applications_do_not_make_dead_servers_live() {
    let mut plan = only(crash(Target::Node(NodeId(4))), Lasts::Forever);
    let at = plan.faults[0].at;
    plan.faults
        .extend((5..10).map(|n| planned(n, at, crash(Target::Node(NodeId(n))), Lasts::Forever)));
    let outcome = run_plan(entry("consul"), &options("consul"), 0, 0, plan);
    for property in
        ["live-again", "calls-answered", "lock-progress", "catalog-converges", "rules-replicate"]
    {
        assert_eq!(
            outcome.finding(property).expect(property).verdict,
            Verdict::NotJudged,
            "{property}"
        );
    }
}

#[test]
fn a_crash_that_no_member_detects_is_an_open_wait() {
    let planted = entry("swim").plant(&options("swim"), "relay-always-acks").expect("a known bug");
    let plan = only(crash(Target::Node(NodeId(0))), Lasts::Forever);
    let waits = |options| run_plan(entry("swim"), options, 0, 0, plan.clone()).details.open_waits;
    assert!(waits(&planted)["full-detection"].0[0] > Span::secs(5).0);
    assert!(!waits(&options("swim")).contains_key("full-detection"));
}

#[test]
fn the_story_says_who_was_declared_dead_and_whether_it_was_up() {
    let (options, settings) = (options("swim"), Settings { nodes: 5, ..Settings::default() });
    let first = || Target::Node(NodeId(0));
    for (fault, kind, end) in [
        (isolate(first()), "false deaths", "although n1 is up"),
        (Fault::Pause { nodes: vec![first()] }, "false deaths", "although n1 is only paused"),
        (crash(first()), "detected crashes", "after its crash"),
    ] {
        let plan = only(fault, Lasts::For(Span::secs(4)));
        let job = Job {
            plan,
            extras: Extras::traced(TraceDetail::Steps),
            ..calm(&options, settings.clone(), 0)
        };
        let story = entry("swim").run(&job, &()).trace.expect("a trace").highlights;
        let death = story.iter().find(|one| one.text.contains("declares n1 dead")).expect(end);
        assert!(death.kind == kind && death.text.ends_with(end), "{death:?}");
        assert!(story.iter().any(|one| one.text.ends_with("lists n1 as alive again")));
    }
}

#[test]
fn lowered_and_ignored_settings_are_named() {
    let (options, settings) = (options("consul"), Settings { nodes: 4, ..Settings::default() });
    let outcome = entry("consul").run(&calm(&options, settings, 0), &()).outcome;
    let used =
        |key| outcome.warnings.iter().find(|one| one.key == key).map(|one| one.used.as_deref());
    assert_eq!(used("consul.servers"), Some(Some("2")));
    assert_eq!(used("consul.swim.relays"), Some(Some("0")));
    assert_eq!(used("consul.lock-delay"), Some(None));
    assert!(outcome.finding("mutual-exclusion").is_none());
}

#[test]
fn the_lock_of_a_holder_that_hangs_forever_must_pass_to_another_worker() {
    let sound = options("consul");
    let planted = entry("consul").plant(&sound, "lock-outlives-session").expect("a known bug");
    let plan = only(Fault::Pause { nodes: vec![Target::Node(NodeId::client(0))] }, Lasts::Forever);
    let verdict = |options, seed| {
        let outcome = run_plan(entry("consul"), options, 0, seed, plan.clone());
        outcome.finding("lock-progress").expect("it is checked").verdict
    };
    let seed = (0..10)
        .find(|seed| verdict(&planted, *seed) == Verdict::Broken)
        .expect("c1 holds the lock");
    assert_eq!(verdict(&sound, seed), Verdict::Holds);
}

//! Runs of the store of etcd on Raft: a lock whose holder pauses, and copies of keys.

use crate::setup::{calm, clients_of, entry, isolate, planned, section};
use protocols::{DynProtocol, Job, Options};
use sim_core::fault::{DiskLoss, Fault, Lasts, Moment, Plan, PlannedFault, Target};
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::settings::{Delay, NetworkSettings};
use sim_core::{ClientSettings, NodeId, Settings, Span, SpanRange, Time};

fn etcd() -> &'static dyn DynProtocol {
    entry("etcd")
}

/// The default options with a planted bug.
fn with_bug(bug: &str) -> Options {
    etcd().plant(&etcd().format().default_options(), bug).expect("a known bug")
}

/// One run with three nodes and three clients.
fn run(options: &Options, load: &str, seconds: u64, fault: PlannedFault) -> Outcome {
    let load = etcd().format().read_load(load, section("")).expect("the default options");
    let delay = Delay::Uniform(SpanRange::millis(1, 5));
    let settings = Settings {
        nodes: 3,
        clients: 3,
        network: NetworkSettings { delay, ..NetworkSettings::default() },
        ..Settings::default()
    };
    let heal = Time(seconds * 1_000_000_000);
    let clients = ClientSettings {
        timeout: Span::millis(500),
        patience: Span::secs(5),
        persists_from: heal,
        ..clients_of(SpanRange::millis(20, 200), load)
    };
    let plan = Plan { faults: vec![fault], heal, ..Plan::default() };
    etcd().run(&Job { clients: Some(clients), plan, ..calm(options, settings, 1) }, &()).outcome
}

fn finding<'a>(outcome: &'a Outcome, property: &str) -> &'a Finding {
    outcome.finding(property).expect("it is checked")
}

/// A worker pauses for 35 s as soon as it has the lock, which expires after 30 s.
fn pause() -> PlannedFault {
    let on =
        Moment { event: "enters".into(), by: Vec::new(), nth: 1, after: Span::ZERO, before: false };
    let fault = Fault::Pause { nodes: vec![Target::Doer] };
    let lasts = Lasts::For(Span::secs(35));
    PlannedFault { on: Some(on), ..planned(1, Time(5_000_000_000), fault, lasts) }
}

/// A client loses its connection to all nodes for a while.
fn cut() -> PlannedFault {
    let fault = isolate(Target::Node(NodeId::client(0)));
    planned(1, Time(2_000_000_000), fault, Lasts::For(Span::secs(2)))
}

#[test]
fn a_paused_holder_breaks_mutual_exclusion_and_its_token_is_refused() {
    let outcome = run(&etcd().format().default_options(), "lock", 50, pause());
    let overlap = finding(&outcome, "mutual-exclusion");
    assert_eq!((overlap.verdict, overlap.promised), (Verdict::Broken, false));
    assert!(overlap.why().ends_with("and the write was refused"), "{}", overlap.why());
    for property in ["fenced", "linearizable", "live-again", "catch-up"] {
        assert_eq!(finding(&outcome, property).verdict, Verdict::Holds, "{property}");
    }
    let outcome = run(&with_bug("token-not-checked"), "lock", 50, pause());
    let fenced = finding(&outcome, "fenced");
    assert_eq!((fenced.verdict, fenced.promised), (Verdict::Broken, true));
}

#[test]
fn watches_report_every_change_after_they_were_interrupted() {
    let outcome = run(&etcd().format().default_options(), "copies", 8, cut());
    assert_eq!(outcome.verdict(), Verdict::Holds);
    assert!(outcome.operations > 50, "{} operations", outcome.operations);
    for bug in ["watch-skips-revision", "watch-splits-transaction", "resumes-without-reading"] {
        let outcome = run(&with_bug(bug), "copies", 8, cut());
        assert_eq!(finding(&outcome, "gapless-watches").verdict, Verdict::Broken, "{bug}");
    }
}

#[test]
fn a_dead_cluster_makes_no_progress() {
    let fault = Fault::Crash { nodes: vec![Target::All], disk: DiskLoss::Synced };
    let crash = planned(1, Time(2_000_000_000), fault, Lasts::Forever);
    let outcome = run(&etcd().format().default_options(), "lock", 4, crash);
    for property in ["live-again", "lock-again", "progress"] {
        assert_eq!(finding(&outcome, property).verdict, Verdict::NotJudged, "{property}");
    }
}

#[test]
fn a_run_goes_on_until_the_lease_of_a_stopped_holder_has_expired() {
    let stop = PlannedFault { lasts: Lasts::Forever, ..pause() };
    let outcome = run(&etcd().format().default_options(), "lock", 8, stop);
    assert!(outcome.duration > Span::secs(30), "{}", outcome.duration);
    for property in ["lock-again", "progress", "timely-expiry"] {
        assert_eq!(finding(&outcome, property).verdict, Verdict::Holds, "{property}");
    }
}

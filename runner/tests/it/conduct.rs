//! `duties`, `durable-state` and `one-leader` fail for planted bugs, but only where a scenario asks for them.

use runner::run::{Extras, Runner};
use scenarios::{format, library};
use sim_core::outcome::{Outcome, Verdict};

/// Why the property fails in the first seeds of the protocol's swarm test.
fn violation(protocol: &str, bug: &str, property: &str, is_required: bool) -> Option<String> {
    let (catalogue, swarm) = (protocols::all(), library::swarms(protocol).next().unwrap().text);
    let expect =
        if is_required { format!("[expect]\nholds = ['{property}']") } else { String::new() };
    let text = format!("{}\n{expect}", swarm.split("\n[expect").next().unwrap());
    let scenario = format::read(text.as_bytes(), protocol, &catalogue).unwrap();
    let runner =
        Runner::new(catalogue, protocol, &scenario, &scenario.subjects[0], &[bug.to_owned()])
            .unwrap();
    (0..30).find_map(|seed| {
        let outcome = runner.run(seed, Extras::default()).outcome;
        outcome
            .finding(property)
            .filter(|it| it.verdict == Verdict::Broken)
            .map(|it| it.why().clone())
    })
}

fn assert_found(property: &str, rows: &[(&str, &str, &str)]) {
    let found = rows
        .iter()
        .map(|(protocol, bug, words)| (bug, words, violation(protocol, bug, property, true)));
    let wrong = Vec::from_iter(
        found.filter(|(_, words, why)| !why.as_ref().is_some_and(|why| why.contains(**words))),
    );
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_step_that_is_omitted_or_early_violates_duties() {
    assert_found(
        "duties",
        &[
            ("raft", "check-quorum-needs-all", "step down"),
            ("raft", "reply-before-fsync", "sync before"),
            ("multi-paxos", "nack-counts-as-promise", "the ballot that was refused"),
            ("multi-paxos", "master-lease-no-wait", "the end of a lease"),
            ("paxos", "acceptor-forgets-vote", "sync before"),
            ("pbft", "vc-drops-prepared", "all that it knows"),
            ("pbft", "timer-starts-on-vc-sent", "time the view change"),
            ("bully", "bully-no-wait-timer", "wait for `coordinator`"),
            ("bully", "bully-halt-skipped", "next round"),
            ("ring", "ring-dead-successor-not-skipped", "next successor"),
            ("two-phase-commit", "read-only-vote-not-counted", "decide after the last one"),
            ("saga", "choreo-missed-event-no-timeout", "watch its open sagas"),
        ],
    );
}

#[test]
fn what_a_restart_would_lose_violates_durable_state() {
    assert_found(
        "durable-state",
        &[
            ("raft", "vote-not-persisted", "its term and its vote"),
            ("raft", "snapshot-journal-loses-tail", "its log"),
            ("multi-paxos", "snapshot-journal-loses-votes", "its votes"),
            ("two-phase-commit", "checkpoint-leaves-doubt-out", "in doubt"),
            ("two-phase-commit", "answers-forgotten", "its answers"),
            ("saga", "mark-forgotten-at-boot", "its rows and locks"),
            ("saga", "dual-write", "its outbox"),
            ("lease-leader", "token-not-stored", "its last grant"),
        ],
    );
}

#[test]
fn a_violation_gives_the_expected_and_the_actual_value() {
    let timer = "\nExpected: the timer `Coordinator` runs for ";
    assert_found(
        "duties",
        &[
            ("bully", "bully-no-wait-timer", timer),
            ("bully", "bully-no-wait-timer", "\nActual: it "),
        ],
    );
    assert_found("durable-state", &[("raft", "vote-not-persisted", ", no vote (after a restart)")]);
}

#[test]
fn two_leaders_without_a_restart_violate_one_leader() {
    assert_found("one-leader", &[("bully", "bully-ok-suppressed", "lead at the same time")]);
}

#[test]
fn a_stored_scenario_with_a_planted_bug_gets_no_new_failure() {
    assert_eq!(violation("raft", "vote-not-persisted", "durable-state", false), None);
}

fn outcomes(keys: &str, seeds: u64) -> Vec<Outcome> {
    let (catalogue, text) = (protocols::all(), format!("title = 't'\nduration = '3s'\n{keys}"));
    let scenario = format::read(text.as_bytes(), "t", &catalogue).unwrap();
    let runner = Runner::new(catalogue, "t", &scenario, &scenario.subjects[0], &[]).unwrap();
    (0..seeds).map(|seed| runner.run(seed, Extras::default()).outcome).collect()
}

#[test]
fn one_leader_is_not_promised_with_slow_processors() {
    let is_promised = |cost| {
        let keys = format!("protocol = 'bully'\nnodes = 4\ncosts.message = '{cost}'");
        outcomes(&keys, 1)[0].finding("one-leader").unwrap().promised
    };
    assert_eq!(["50us", "30ms"].map(is_promised), [true, false]);
}

#[test]
fn sized_pbft_passes_with_the_smallest_window() {
    let keys = "protocol = 'pbft'\nnodes = 4\nnemesis = { swarm = true, kinds = 'promised' }\n\
                pbft = { checkpoint-every = 1, log-size = 2 }";
    let mut all = outcomes(keys, support::sized(20, 150)).into_iter().flat_map(|it| it.findings);
    assert_eq!(all.find(|it| it.promised && it.verdict == Verdict::Broken), None);
}

#[test]
fn a_storm_of_retries_is_a_flood() {
    let text = "protocol = 'raft'\nnodes = 3\ncosts.message = '1ms'";
    let outcome = &outcomes(&format!("{text}\nclients = {{ count = 20, rate = 1000 }}"), 1)[0];
    let finding = outcome.finding("no-panic").unwrap();
    assert!(
        finding.verdict == Verdict::Unknown && finding.why().contains("retries"),
        "{finding:?}"
    );
    assert!(outcome.steps < 1_000_000);
}

#[test]
fn a_timeout_of_clients_below_the_round_trip_is_named() {
    let notes = |timeout| {
        let text = "protocol = 'raft'\nnodes = 3\nnetwork.delay = '30ms'\nclients.timeout";
        outcomes(&format!("{text} = '{timeout}'"), 1)[0].notes.sentences().concat()
    };
    assert!(notes("10ms").contains("(10ms) is shorter than a round trip of about 60ms"));
    assert_eq!(notes("70ms"), "");
}

#[test]
fn a_flood_is_undecided_and_names_its_cause() {
    let outcome = &outcomes("protocol = 'ring'\nnodes = 5\nnetwork.delay = '30ms'", 1)[0];
    let finding = outcome.finding("no-panic").unwrap();
    assert!(finding.promised && finding.verdict == Verdict::Unknown);
    assert!(
        finding.why().ends_with("`answer` is too short for a round trip of 60ms"),
        "{}",
        finding.why()
    );
    assert!(outcome.steps < 1_000_000);
}

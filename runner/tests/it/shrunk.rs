//! Shrinking: the result has the same violation, everything in it is needed, and it is the same each time.

use runner::run::{Extras, Runner};
use runner::shrink::{BUDGET, Breaks, End, Shrunk, Task, shrink, shrink_within};
use scenarios::format::{Scenario, read, write};
use scenarios::library;
use sim_core::fault::FaultKind;
use sim_core::outcome::Verdict;
use std::sync::atomic::AtomicBool;

fn built_in(name: &str) -> Scenario {
    let built_in = library::named(name).expect("it ships");
    read(built_in.text.as_bytes(), name, &protocols::all()).expect("it is sound")
}

/// Shrinks the first seed of a built-in scenario on which a planted bug violates a property.
fn shrinks(name: &str, bug: &str, property: &str, budget: u64) -> Shrunk {
    shrinks_first(&built_in(name), &[bug.to_owned()], property, budget)
}

/// Shrinks the first seed of a scenario that violates a property.
fn shrinks_first(scenario: &Scenario, bugs: &[String], property: &str, budget: u64) -> Shrunk {
    let subject = &scenario.subjects[0];
    let runner = Runner::new(protocols::all(), "here", scenario, subject, bugs).unwrap();
    let breaks =
        |seed: &u64| Breaks::of(&runner.run(*seed, Extras::default()).outcome, property).is_some();
    let seed = (0..200).find(breaks).expect("a seed on which it breaks");
    let case = runner.case(seed);
    let (catalogue, runner) = (protocols::all(), &runner);
    let task = Task { catalogue, course: runner, case: &case, property, budget };
    shrink(&task, &AtomicBool::new(false), &|_, _| ()).expect("it breaks again")
}

fn breaks(scenario: &Scenario, property: &str) -> Option<Breaks> {
    let subject = &scenario.subjects[0];
    let runner = Runner::new(protocols::all(), "", scenario, subject, &[]).unwrap();
    let seed = scenario.own_seeds().start;
    Breaks::of(&runner.run(seed, Extras::default()).outcome, property)
}

fn text(scenario: &Scenario) -> String {
    write(scenario, &protocols::all(), &[]).expect("there are words for it")
}

/// Checks that no single item of a list can be removed.
fn each_is_needed<T: Clone>(
    shrunk: &Shrunk,
    list: &[T],
    set: impl Fn(&mut Scenario, Vec<T>),
    what: &str,
) {
    for out in 0..list.len() {
        let mut fewer = list.to_vec();
        fewer.remove(out);
        let mut scenario = shrunk.scenario.clone();
        set(&mut scenario, fewer);
        let again = breaks(&scenario, &shrunk.breaks.property);
        assert_ne!(again.as_ref(), Some(&shrunk.breaks), "{what} {out} is not needed");
    }
}

#[test]
fn sized_the_result_has_the_same_violation_and_needs_every_part() {
    let failures = [
        ("raft/soak", "vote-not-persisted", "monotonicity"),
        ("raft/minority-leader", "follower-read-own-commit", "linearizable"),
        ("two-phase-commit/soak-presumed-abort", "timeout-abort-when-prepared", "never-alone"),
        ("paxos/soak", "acceptor-forgets-promise", "promise-integrity"),
    ];
    for (name, bug, property) in support::one_in(3, failures) {
        let shrunk = shrinks(name, bug, property, BUDGET);
        assert!(shrunk.end == End::Minimal, "{name}: {} runs", shrunk.runs);
        let text = text(&shrunk.scenario);
        let again = read(text.as_bytes(), name, &protocols::all());
        let again = again.unwrap_or_else(|problems| panic!("{}", problems.render(false)));
        assert_eq!(breaks(&again, property).as_ref(), Some(&shrunk.breaks), "{name}\n{text}");
        let Scenario { faults, messages, operations, .. } = &shrunk.scenario;
        each_is_needed(&shrunk, faults, |s, fewer| s.faults = fewer, "fault");
        each_is_needed(&shrunk, messages, |s, fewer| s.messages = fewer, "message");
        let operations = operations.clone().unwrap_or_default();
        each_is_needed(&shrunk, &operations, |s, fewer| s.operations = Some(fewer), "operation");
        assert!(shrunk.after.elements() <= 6, "{name}: {text}");
    }
}

/// Shrinks one failure of a swarm scenario within the work that `fuzz` allows.
fn shrinks_after_fuzz(protocol: &str, bug: &str, seed: u64, property: &str) -> Shrunk {
    let catalogue = protocols::all();
    let scenario = built_in(&format!("{protocol}/swarm"));
    let bugs = [bug.to_owned()];
    let runner = Runner::new(catalogue, "here", &scenario, &scenario.subjects[0], &bugs).unwrap();

    let case = runner.case(seed);
    let task = Task { catalogue, course: &runner, case: &case, property, budget: BUDGET };
    let shrunk =
        shrink_within(&task, Some(5_000_000), &AtomicBool::new(false), &|_, _| ()).unwrap();

    let original = Breaks::of(&runner.run(seed, Extras::default()).outcome, property);
    assert_eq!(breaks(&shrunk.scenario, property), original);
    assert!(shrunk.outcome.faults.no_effect.is_empty(), "{}", text(&shrunk.scenario));
    shrunk
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_late_failure_is_found_again_early_and_in_a_small_cluster() {
    let failures = [
        ("pbft", "prepare-no-digest-match", 13, "certificates", 4),
        ("raft", "vote-ignores-log", 10, "leader-completeness", 3),
    ];
    for (protocol, bug, seed, property, nodes) in support::one_in(2, failures) {
        let shrunk = shrinks_after_fuzz(protocol, bug, seed, property);
        let text = text(&shrunk.scenario);
        let step = shrunk.outcome.finding(property).and_then(|finding| finding.step).unwrap();

        assert_eq!(shrunk.after.nodes, nodes, "{text}");
        assert!(shrunk.after.elements() <= 4 && step <= 120, "step {step} of {text}");
        assert!(!text.contains("members") && !text.contains("transfer"), "{text}");
    }
}

#[test]
fn no_fault_stays_for_the_end_of_a_sentence() {
    let shrunk = shrinks_after_fuzz("ring", "ring-dead-successor-not-skipped", 10, "leaders-agree");
    assert_eq!(shrunk.after.elements(), 1, "{}", text(&shrunk.scenario));
}

/// For each protocol, a bug that its swarm scenario detects. Together they violate properties of every kind.
#[test]
#[ignore = "`.ci/run` runs it"]
fn long_failures_of_swarm_scenarios_become_small() {
    let failures = [
        ("raft/swarm", "quorum-half", "commitment"),
        ("raft/swarm", "follower-read-own-commit", "linearizable"),
        ("raft/swarm", "ack-client-before-commit", "linearizable"),
        ("multi-paxos/swarm", "acceptor-forgets-promise", "promise-integrity"),
        ("multi-paxos/swarm", "accept-strictly-greater", "live-again"),
        ("paxos/swarm", "gaps-not-asked-for", "catch-up"),
        ("fast-paxos/swarm", "fast-vote-twice", "ballot-uniqueness"),
        ("pbft/swarm", "prepare-before-sync", "one-vote"),
        ("generals/swarm", "sm-choice-by-arrival", "ic1"),
        ("bully/swarm", "bully-check-skipped", "leaders-agree"),
        ("ring/swarm", "ring-recover-silently", "highest-leads"),
        ("saga/swarm", "empty-compensation-runs", "undo-what-was-done"),
        ("two-phase-commit/swarm", "numbers-used-again", "outcome-stands"),
    ];
    let (mut faults, mut operations, mut runs) = (Vec::new(), Vec::new(), Vec::new());
    for (name, bug, property) in failures {
        let shrunk = shrinks(name, bug, property, BUDGET);
        let (before, after) = (shrunk.before, shrunk.after);
        let is_fifth = |before: usize, after: usize| after * 5 <= before || after <= 6;
        assert!(is_fifth(before.elements(), after.elements()), "{name}, {bug}: {after:?}");
        assert!(shrunk.end == End::Minimal, "{bug}: {} runs", shrunk.runs);
        faults.push(after.faults);
        operations.push(after.operations);
        runs.push(shrunk.runs as usize);
    }
    for sizes in [&mut faults, &mut operations, &mut runs] {
        sizes.sort_unstable();
    }
    let middle = failures.len() / 2;
    assert!(faults[middle] <= 3, "{faults:?}");
    assert!(operations[middle] <= 4, "{operations:?}");
    assert!(runs[middle] < 1_000, "{runs:?}");
}

/// If thousands of lost messages each matter a little, a list of them explains nothing, so the random loss stays.
#[test]
#[ignore = "`.ci/run` runs it"]
fn long_constant_loss_of_messages_stays_random() {
    let written = "title = \"Timers that never grow\"\nprotocol = \"pbft\"\nnodes = 7\nduration = \"1s\"\n\
                settle = \"5s\"\npbft = { timeout = \"50ms\" }\nclients = { count = 2 }\n\
                network = { delay = { median = \"4ms\", p99 = \"40ms\" }, loss = \"18%\" }\n\
                faults = [{ at = \"0s\", silence = \"n1 n5\" }]\n";
    let lossy = read(written.as_bytes(), "here", &protocols::all());
    let lossy = lossy.unwrap_or_else(|problems| panic!("{}", problems.render(false)));
    let shrunk = shrinks_first(&lossy, &["timer-not-doubled".to_owned()], "live-again", 2_000);
    let (before, after) = (shrunk.before, shrunk.after);
    assert!(before.messages > 500, "{before:?}");
    assert!(shrunk.end == End::Minimal, "{:?} after {} runs", shrunk.end, shrunk.runs);
    assert_eq!(
        (after.faults, after.messages, after.chances),
        (1, 0, 1),
        "{}",
        text(&shrunk.scenario)
    );
    assert!(after.operations <= 2, "{after:?}");
    assert_eq!(breaks(&shrunk.scenario, "live-again"), Some(shrunk.breaks));
}

/// Faults beyond the promises violate properties too. The shrunk scenario must not violate a promise instead.
#[test]
fn violations_without_a_promise_stay_without_one() {
    let text = "title = \"Disks that forget\"\nprotocol = \"raft\"\nnodes = 3\nduration = \"4s\"\n\
                clients = { count = 2 }\n[nemesis]\nkinds = [\"wiped-crash\", \"cut\", \"loss\"]\n\
                beyond = true\nevery = \"100ms..400ms\"\nfor = \"100ms..600ms\"\n";
    let words = protocols::all();
    let forgetful = read(text.as_bytes(), "here", &words);
    let forgetful = forgetful.unwrap_or_else(|problems| panic!("{}", problems.render(false)));
    let shrunk = shrinks_first(&forgetful, &[], "monotonicity", BUDGET);
    assert!(!shrunk.breaks.promised && shrunk.end == End::Minimal, "{:?}", shrunk.breaks);
    let Scenario { faults, .. } = &shrunk.scenario;
    let kinds: Vec<FaultKind> = faults.iter().map(|line| line.what.kind()).collect();
    assert_eq!(kinds, [FaultKind::WipedCrash]);
    assert_eq!(breaks(&shrunk.scenario, "monotonicity"), Some(shrunk.breaks));
}

/// Clients that have waited long enough decide whether a cluster has recovered.
#[test]
fn requests_in_the_last_moment_do_not_count() {
    let verdict = |bugs: &str, at: &str| {
        let text = format!(
            "title = \"One operation\"\nprotocol = \"multi-paxos\"\nnodes = 3\nduration = \"1s\"\n\
             settle = \"6s\"\nseed = 0\n\
             operations = [{{ at = \"{at}\", client = \"c1\", do = \"put x 1\" }}]\n\
             [multi-paxos]\nbugs = [{bugs}]\n"
        );
        let read = read(text.as_bytes(), "here", &protocols::all());
        let scenario = read.unwrap_or_else(|problems| panic!("{}", problems.render(false)));
        let runner =
            Runner::new(protocols::all(), "", &scenario, &scenario.subjects[0], &[]).unwrap();
        let outcome = runner.run(0, Extras::default()).outcome;
        outcome.finding("live-again").expect("it is checked").verdict
    };
    // In the last millisecond no client can get an answer, but with enough time every client does.
    assert_eq!(verdict("", "6.9999s"), Verdict::NotJudged);
    assert_eq!(verdict("", "1.5s"), Verdict::Holds);
    // A cluster that has really failed answers no client at any time.
    assert_eq!(verdict("\"accept-strictly-greater\"", "1.5s"), Verdict::Broken);
}

#[test]
fn the_same_failure_shrinks_to_the_same_scenario() {
    let once = || shrinks("raft/minority-leader", "follower-read-own-commit", "linearizable", 60);
    let (first, second) = (once(), once());
    assert!(first.runs <= 60 + 64 && first.end == End::Spent, "{} runs", first.runs);
    // If the runs are used up, the result is still an ordinary file.
    let again = read(text(&first.scenario).as_bytes(), "", &protocols::all());
    let again = again.unwrap_or_else(|problems| panic!("{}", problems.render(false)));
    assert_eq!(breaks(&again, "linearizable"), Some(first.breaks.clone()));
    assert_eq!(text(&first.scenario), text(&second.scenario));
    assert_eq!(first.outcome, second.outcome);
    assert_eq!(breaks(&first.scenario, "linearizable"), Some(first.breaks));
}

#[test]
fn a_run_without_the_violation_is_refused() {
    let scenario = built_in("raft/minority-leader");
    let runner =
        Runner::new(protocols::all(), "here", &scenario, &scenario.subjects[0], &[]).unwrap();
    let case = runner.case(0);
    let task = Task {
        catalogue: protocols::all(),
        course: &runner,
        case: &case,
        property: "linearizable",
        budget: 5,
    };
    let why = shrink(&task, &AtomicBool::new(false), &|_, _| ()).unwrap_err();
    assert_eq!(why, "seed 0 of here does not violate linearizable");
}

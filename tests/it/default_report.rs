//! The report without `--verbose`: what its first line says, what it names, and what it leaves out.

use crate::sandbox::{Room, SMALL};
use crate::verdicts::flat;
use serde_json::Value;

const WIPED_DISKS: &str = r#"title    = "All disks are wiped"
protocol = "raft"
nodes    = 3
duration = "4s"
seeds    = 3
faults   = [{ at = "2s", crash = { nodes = "all", disk = "wiped" }, for = "500ms" }]
"#;

const BULLY_IN_A_PARTITION: &str = r#"title    = "Bully in a partition"
protocol = "bully"
nodes    = 5
duration = "5s"
seeds    = 3
faults   = [{ at = "1s", cut = "n1 n2 | rest", for = "2s" }]
"#;

const TWO_BYZANTINE_NODES: &str = r#"title    = "Two of four PBFT replicas equivocate"
protocol = "pbft"
nodes    = 4
duration = "3s"
seeds    = 8
faults   = [{ at = "1s", equivocate = "n1 n2" }]
"#;

fn room_with(scenario: &str) -> Room {
    let room = Room::new();
    room.write("s.toml", scenario);
    room
}

/// Checks that the first line of a report names a property that has failed, with or without a promise.
#[track_caller]
fn starts_with_a_failure(report: &str, summary: &Value, is_promised: bool) {
    let first_line = report.lines().next().expect("a line");
    let words = Vec::from_iter(first_line.split([' ', ',', '(', ')']));
    let is_named = |violation: &Value| {
        let property = violation["property"].as_str().expect("a name");
        violation["promised"] == is_promised && words.contains(&property)
    };
    assert!(summary["broken"].as_array().expect("a list").iter().any(is_named), "{report}");
}

/// Checks a scenario in which only properties without a promise fail. Returns its report, without line breaks.
#[track_caller]
fn fails_without_a_promise(scenario: &str, verdict: &str) -> String {
    let room = room_with(scenario);
    let code = if verdict == "holds" { 0 } else { 3 };
    let summary = room.run("run s.toml --format json").ended(code).json();
    assert_eq!(summary["verdict"], verdict);

    let report = room.run("run s.toml").ended(code).out;
    starts_with_a_failure(&report, &summary, false);

    // With `--quiet`, a run that holds has only a warning. Any other verdict keeps its report.
    let headline = summary["headline"].as_str().expect("a sentence");
    assert!(headline.contains("not promised"), "{headline}");
    let quiet = room.run("run s.toml --quiet").ended(code);
    if verdict == "holds" {
        assert_eq!(quiet.out, "");
        assert!(quiet.err.contains(&format!("warning: s.toml: {headline}")), "{}", quiet.err);
    } else {
        assert!(flat(&quiet.out).contains(headline), "{}", quiet.out);
    }

    // The line that the report suggests makes the failure count.
    let report = flat(&report);
    let (_, advice) = report.split_once("to make this a failure, write ").expect(&report);
    let (line, _) = advice.split_once(" in the scenario").expect(&report);
    assert!(line.starts_with("expect.holds = "), "{line}");
    room.write("s.toml", format!("{scenario}{line}\n"));
    let broken = room.run("run s.toml").ended(1).out;
    assert!(broken.starts_with("BROKEN"), "{broken}");
    starts_with_a_failure(&broken, &summary, false);

    report
}

#[test]
fn raft_with_wiped_disks_is_not_judged_and_its_failure_comes_first() {
    let report = fails_without_a_promise(WIPED_DISKS, "not-judged");
    assert!(report.contains("does not include `wiped-crash`"), "{report}");
}

#[test]
fn bully_in_a_partition_holds_but_its_failure_comes_first() {
    let report = fails_without_a_promise(BULLY_IN_A_PARTITION, "holds");
    assert!(report.contains("does not include `cut`"), "{report}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_pbft_with_too_many_byzantine_nodes_is_not_judged_and_its_failure_comes_first() {
    let report = fails_without_a_promise(TWO_BYZANTINE_NODES, "not-judged");
    let reason = "more nodes were Byzantine than pbft tolerates (at most 1 of 4)";
    assert!(report.contains(reason), "{report}");
}

#[test]
fn a_broken_headline_names_a_failed_property() {
    let room = Room::new();
    let command = "run raft/minority-leader --seed 0 --bug follower-read-own-commit";
    let summary = room.run(&format!("{command} --format json")).ended(1).json();
    let report = room.run(command).ended(1).out;
    assert!(report.starts_with("BROKEN"), "{report}");
    starts_with_a_failure(&report, &summary, true);
}

/// Whether a report has a row that says that this property held.
fn lists_as_held(report: &str, property: &str) -> bool {
    let start = format!("  {property}  ");
    report.lines().any(|line| line.starts_with(&start) && line.ends_with("  held"))
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_report_of_raft_fits_a_screen_and_names_its_safety_properties() {
    // With fewer seeds, the report has a further note about an expectation that needs all of them.
    let said = Room::new().run("run raft/minority-leader").ended(0);

    // On a busy machine, lines of progress come before the last note.
    let report = said.out + said.err.lines().last().unwrap_or_default();
    assert!(report.lines().count() <= 40, "{report}");

    for property in [
        "election-safety",
        "leader-append-only",
        "log-matching",
        "leader-completeness",
        "state-machine-safety",
    ] {
        assert!(lists_as_held(&report, property), "{property}: {report}");
    }
    assert_eq!(flat(&report).matches("p50 p90 p99 max").count(), 1, "{report}");
}

#[test]
fn paxos_and_sagas_name_their_main_property() {
    for (protocol, property) in [("paxos", "agreement"), ("saga", "saga-atomicity")] {
        let report = Room::new().run(&format!("run {protocol} --seeds 2")).ended(0).out;
        assert!(lists_as_held(&report, property), "{property}: {report}");
    }
}

#[test]
fn with_sites_the_set_up_says_which_node_the_clients_ask() {
    let set_up = |lines: &str| {
        let scenario = format!(
            "title = 'T'\nprotocol = 'raft'\nnodes = 3\nduration = '3s'\nseeds = 2\n{lines}"
        );
        let report = flat(&room_with(&scenario).run("run s.toml").ended(0).out);
        report.split_once("Set-up: ").expect(&report).1.to_owned()
    };
    let sites = "network.sites = ['east', 'west']\nnetwork.round-trips = { east.west = '20ms' }";

    for (reads, wanted) in [
        ("", "Clients ask a random node for reads, the leader for writes."),
        (
            "clients.reads = 'nearest'",
            "Clients ask the nearest node for reads, the leader for writes.",
        ),
    ] {
        let text = set_up(&format!("{sites}\n{reads}"));
        assert!(text.contains(wanted), "{text}");
    }
    assert!(!set_up("").contains("Clients ask"));
}

#[test]
fn only_a_verbose_report_says_how_often_each_check_was_exercised() {
    let room = room_with(SMALL);
    let plain = flat(&room.run("run s.toml").ended(0).out);
    let verbose = flat(&room.run("run s.toml --verbose").ended(0).out);
    for counter in ["operations on ", "(leaders: ", "crash (2 times)"] {
        assert!(verbose.contains(counter), "{counter}: {verbose}");
        assert!(!plain.contains(counter), "{counter}: {plain}");
    }
}

#[test]
fn a_replay_blames_the_number_of_byzantine_nodes_and_not_their_kind() {
    let replayed = room_with(TWO_BYZANTINE_NODES).run("replay s.toml --seed 1").ended(3).out;
    assert!(flat(&replayed).contains("because more nodes were Byzantine"), "{replayed}");
}

#[test]
fn a_pass_without_any_successful_request_says_so() {
    let scenario = |faults: &str| {
        format!(
            "title = 't'\nprotocol = '2pc'\nnodes = 4\nduration = '2s'\nseeds = 2\nfaults = [{faults}]"
        )
    };
    let blocked = scenario("{ on = 'votes', crash = 'coordinator', for = 'forever' }");
    for (scenario, has_success) in [(blocked, false), (scenario(""), true)] {
        let room = room_with(&scenario);
        let summary = room.run("run s.toml --format json").ended(0).json();
        assert_eq!(summary["measures"]["ok"]["total"] != 0, has_success, "{summary}");

        let report = room.run("run s.toml").ended(0).out;
        assert_eq!(!report.contains("- no request succeeded in any run"), has_success, "{report}");
    }
}

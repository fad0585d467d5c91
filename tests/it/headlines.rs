//! The first lines of a failure say what happened and to what, in the terminal and on the page alike.

use crate::counterexamples::page;
use crate::sandbox::Room;

const SEARCH: &str = "fuzz two-phase-commit --bug timeout-abort-when-prepared --seeds 1..21";

/// The property of the first counterexample in a report.
fn lead(text: &str) -> &str {
    let first = text.lines().skip_while(|line| !line.is_empty()).nth(1);
    first.and_then(|line| line.split_once(" failed")).expect(text).0
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_search_and_its_replay_lead_with_the_well_known_property_and_name_one_seed() {
    let room = Room::new();
    let said = room.run(&format!("{SEARCH} --report found.html")).ended(1);
    let found = &said.out;
    assert!(found.contains("failed (1 bug: never-alone, and later outcomes-agree)"), "{found}");
    assert!(found.contains("Two-phase commit · the run below is shrunk to 2 nodes"), "{found}");
    assert!(!found.contains("Note: with the planted bug"), "{found}");
    assert_eq!(format!("{found}{}", said.err).matches("seed ").count(), 1, "{found}");

    // The file keeps the name of the property for which it was shrunk.
    let replayed = room.run("replay last --report replayed.html").ended(1).out;
    assert!(replayed.starts_with("failures") && replayed.contains("-never-alone-"), "{replayed}");
    assert!(!replayed.contains("seed ") && !replayed.contains("inquire"), "{replayed}");
    for text in [found, &replayed] {
        assert_eq!(lead(text), "outcomes-agree");
        assert!(text.contains("^ this violates outcomes-agree"), "{text}");
        assert!(text.contains("never-alone failed first: "), "{text}");
    }

    // Only the search knows how many runs have failed.
    for (file, search) in [("found.html", "all 20 runs failed"), ("replayed.html", "")] {
        let page = page(&room, file);
        assert_eq!(page["findings"][0]["property"], "outcomes-agree");
        assert_eq!(page["origin"]["algorithm"], "Two-phase commit");
        assert_eq!(page["origin"]["firstInvariant"], "never-alone");
        assert_eq!(page["origin"]["search"], search);
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_run_that_is_not_shrunk_leads_like_its_replay_and_keeps_its_json() {
    let room = Room::new();
    let command = "run two-phase-commit/swarm --bug timeout-abort-when-prepared --seeds 1..2";
    let json = room.run(&format!("{command} --format json")).ended(1).json();
    assert_eq!(json["broken"][0]["property"], "never-alone");

    let ran = room.run(&format!("{command} --report run.html")).ended(1).out;
    assert!(ran.contains("(violation of outcomes-agree and"), "{ran}");
    assert!(ran.contains("^ this violates outcomes-agree"), "{ran}");
    assert_eq!(lead(&ran), "outcomes-agree");
    assert_eq!(lead(&room.run("replay last").ended(1).out), "outcomes-agree");
    assert_eq!(page(&room, "run.html")["findings"][0]["property"], "outcomes-agree");
}

#[test]
fn a_failure_without_a_promise_has_the_same_lead_in_the_verdict_and_in_the_replay() {
    let room = Room::new();
    room.write(
        "wiped.toml",
        r#"
title    = "All disks are lost"
protocol = "raft"
nodes    = 3
duration = "3s"
clients  = { count = 2, load = "register" }
faults   = [{ at = "1s", crash = { nodes = "all", disk = "wiped" }, for = "100ms" }]
"#,
    );

    let ran = room.run("run wiped.toml --seed 0").ended(3).out;
    assert!(ran.contains("wiped.toml: linearizable and"), "{ran}");
    assert_eq!(lead(&room.run("replay wiped.toml --seed 0").ended(3).out), "linearizable");
}

#[test]
fn the_page_of_a_search_that_holds_says_that_it_shows_one_run() {
    let room = Room::new();
    room.run("fuzz bully --seeds 3 --report held.html").ended(0);
    assert_eq!(page(&room, "held.html")["origin"]["search"], "one of 3 runs");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_byzantine_protocol_shrinks_to_the_size_that_tolerates_one_fault() {
    let room = Room::new();
    let found = room.run("fuzz pbft --seeds 6 --bug checkpoint-f-plus-one").ended(1).out;
    assert!(found.contains("PBFT · the run below is shrunk to 4 nodes"), "{found}");
}

#[test]
fn a_counterexample_says_which_responses_may_be_false() {
    let room = Room::new();
    room.write(
        "s.toml",
        "title = 'T'\nprotocol = 'pbft'\nnodes = 4\nduration = '1s'\nclients.count = 2\n\
         faults = [{ at = '500ms', false-reply = 'n2 n3', for = '1s' }]\nexpect.holds = ['linearizable']",
    );
    room.run("run s.toml --seed 0 --report run.html").ended(1);
    let page = page(&room, "run.html").to_string();
    assert!(page.contains("but may falsify its result"), "{page}");
}

//! What the verdict of a search says, and what its counterexamples show.

use crate::conclusions::{has, says};
use crate::sandbox::Room;

#[test]
fn expectations_count_as_in_a_run() {
    let small = "explore explore-breaks.toml --nodes 2";
    says(small, 0, &["^HOLDS", "as expected, linearizable fails after", "all events, numbered"]);
    says(
        &format!("{small} --set raft.reads=log"),
        1,
        &["Not met: `linearizable`, which `expect.breaks` asks for"],
    );
    says(&format!("{small} --set expect={{}}"), 0, &["linearizable fails after", "(not promised)"]);
    says(&format!("{small} --set expect={{holds=['linearizable']}}"), 1, &["^BROKEN"]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_what_had_no_effect_is_in_the_verdict() {
    let words = "explore raft --nodes 4 --timeouts 1 --crashes 0 --duplicates 1 --bug duplicate-vote-counted";
    says(words, 3, &["but the bound on duplicates had no effect", "never changed anything"]);
    says(
        &format!("{words} --set explore.ordered=false"),
        1,
        &["after 4 events", "!never changed anything"],
    );
}

#[test]
fn a_requirement_is_checked_or_named() {
    says("explore explore-all-end.toml", 0, &["^HOLDS", "No dead end for live-again and all-end"]);
    says(
        "explore explore-all-end.toml --set explore.dead-ends=false",
        3,
        &["^NOT JUDGED", "not check all-end"],
    );
    says("explore explore-wiped.toml --timeouts 0", 3, &["^NOT JUDGED", "did not try wiped-crash"]);
    let audits = "--set clients.load=transfers --set expect.holds=['audits-add-up']";
    says(&format!("run explore-all-end.toml --seeds 1 {audits}"), 3, &["never checked"]);
}

#[test]
fn a_counterexample_has_every_event() {
    says(
        "explore paxos --bug own-value-despite-promises",
        1,
        &["propose 1 1", "propose 1 2", "sends accept", "state:"],
    );
    let room = Room::new();
    let result = room
        .run("explore 2pc --bug decide-before-force --format json --export mermaid=m")
        .ended(1)
        .json();
    let (events, diagram) = (result["witnesses"][0]["events"].as_u64().unwrap(), room.read("m"));
    assert!(
        (1..=events + 1)
            .all(|number| diagram.contains(&format!(": {number}  ")) == (number <= events)),
        "{diagram}"
    );
    assert!(
        diagram.contains("n1->>n2: prepare") && diagram.contains("sends decision"),
        "{diagram}"
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_an_election_needs_answers_that_beat_timeouts() {
    for protocol in ["bully", "ring"] {
        says(&format!("explore {protocol} --nodes 2"), 0, &["^HOLDS", "before the next timeout"]);
        says(
            &format!("explore {protocol} --nodes 2 --set explore.timely=false"),
            1,
            &["one-leader fails"],
        );
    }
}

#[test]
fn two_phase_commit_blocks_only_without_its_coordinator() {
    let blocks = "explore two-phase-commit/explore-blocks";
    says(
        blocks,
        0,
        &["as expected, all-end fails: the cluster is stuck", "votes yes", "n1 crashes"],
    );
    says(&format!("{blocks} --set explore.restarts=true"), 1, &["never fails", "further timeouts"]);
}

#[test]
fn a_dead_end_replays() {
    let room = Room::new();
    has(
        room.run("explore paxos --bug accept-strictly-greater --operations 1").ended(1),
        &["stuck", "nack"],
    );
    has(room.run("replay last").ended(1), &["live-again failed"]);
}

#[test]
fn a_fact_has_a_shortest_order() {
    let small = "explore paxos --operations 1 --crashes 0 --reach";
    // The request, a prepare, two promises, an accept and two votes.
    says(&format!("{small} commits"), 0, &["`commits` can happen after 7 events"]);
    says(&format!("{small} campaigns@n3"), 1, &["happens in none"]);
    says(&format!("{small} comits"), 2, &["`commits`"]);
}

#[test]
fn each_random_timer_can_be_the_first_of_a_timely_search() {
    let small = "explore raft --timeouts 1 --crashes 0 --set explore.timely=true";
    says(&format!("{small} --reach leads@n1 --reach leads@n2 --reach leads@n3"), 0, &[]);
}

#[test]
fn junit_agrees_with_the_exit_code() {
    let room = Room::new();
    for (words, code) in
        [("2pc --timeouts 0", 0), ("raft --bug vote-not-persisted", 1), ("paxos --max-time 1ms", 3)]
    {
        room.run(&format!("explore {words} --junit j.xml")).ended(code);
        let text = room.read("j.xml");
        roxmltree::Document::parse(&text).unwrap();
        assert_eq!(
            (text.contains("<failure"), text.contains("<error")),
            (code == 1, code == 3),
            "{text}"
        );
    }
}

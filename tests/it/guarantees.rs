//! A comparison of algorithms: guarantees come before costs, and the set-up is stated.

use crate::room::Room;
use crate::verdicts::flat;

#[test]
fn the_answer_starts_with_a_fault_that_only_one_survives_and_a_command_shows_it() {
    let room = Room::new();
    let text = room.run("compare bully raft --seeds 6 -o a.md").ended(0).out;
    let start = "Only raft-election promises safety under a network partition (Bully fails";
    assert!(flat(&text).starts_with(start), "{text}");
    for part in
        ["faults tried crash not tried partitions", "silence 100ms", "5 nodes", "median = 500us"]
    {
        assert!(flat(&text).contains(part), "{part}: {text}");
    }
    let command = text.lines().find_map(|line| line.split_once(" replay ")).expect(&text).1;
    assert!(room.run(&format!("replay {command}")).out.contains("leaders-agree failed"));
    assert!(room.read("a.md").contains("| a network partition | bully | no promise | fails"));
}

#[test]
fn a_scenario_of_the_user_gets_the_promises_and_a_time_gets_its_timeouts() {
    let room = Room::new();
    room.write(
        "s.toml",
        "title = 'a'\nprotocols = ['raft', 'pbft']\nnodes = 4\nduration = '3s'\nseeds = 6\n\
         pbft.timeout = '900ms'\nfaults = [{ at = '1s', crash = 'leader' }]",
    );
    let text = flat(&room.run("compare s.toml").ended(0).out);
    assert!(
        text.starts_with(
            "Only PBFT promises safety under a Byzantine node (declared, not measured)"
        ),
        "{text}"
    );
    assert!(text.contains("raft.election-timeout = 150ms..300ms, pbft.timeout = 900ms"), "{text}");
}

#[test]
fn the_matrix_takes_names() {
    let room = Room::new();
    let matrix =
        room.run("compare --matrix Bully unreplicated --seeds 1 --format json").ended(0).json();
    let rows = matrix["rows"].as_array().expect("a list");
    assert_eq!(Vec::from_iter(rows.iter().map(|row| &row["protocol"])), ["bully", "unreplicated"]);
    assert!(room.run("compare --matrix bully rnig").refused().err.contains("ring"));
}

#[test]
fn options_that_give_up_a_promise_are_not_called_safe() {
    let text = Room::new().run("compare raft paxos --seeds 1 --set raft.reads=local").ended(0).out;
    assert!(
        flat(&text)
            .contains("a network partition raft no promise not run multi-paxos safe not run"),
        "{text}"
    );
}

#[test]
fn leases_are_not_called_safe_beyond_their_bound_of_drift() {
    let text = Room::new().run("compare raft paxos --seeds 1 --set raft.reads=lease").ended(0).out;
    assert!(flat(&text).contains("clock drift raft no promise not run multi-paxos safe"), "{text}");
}

#[test]
fn blocking_is_named_although_a_saga_has_no_such_measure() {
    let text = Room::new().run("compare two-phase-commit saga --seeds 6").ended(0).out;
    assert!(flat(&text).contains("Only two-phase-commit blocks transactions after"), "{text}");
}

#[test]
fn blocking_in_few_runs_is_in_the_answer_and_the_set_up_has_the_users_keys() {
    let room = Room::new();
    room.write(
        "s.toml",
        "title = 'a'\nprotocols = ['two-phase-commit', 'saga-transfer']\nnodes = 4\nduration = '8s'\n\
         seeds = 10\nnetwork.delay = '10ms'\ncosts.sync = '2ms'\n\
         clients = { load = 'bank', accounts = 100, think = '50ms' }\n\
         faults = [{ at = '5s', crash = 'n1', for = '2s' }]",
    );
    let text = flat(&room.run("compare s.toml").ended(0).out);
    for part in [
        "Only two-phase-commit blocks transactions after their votes in",
        "at = 5s, crash = n1, for = 2s",
        "accounts = 100",
        "sync = 2ms",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

//! Raft and Paxos, started from a state that the scenario gives.

use crate::sandbox::Room;
use runner::run::{Extras, Runner};
use scenarios::format::read;
use sim_core::outcome::Verdict;

fn given(protocol: &str, states: &[&str], rest: &str) -> String {
    let lines = (1..)
        .zip(states)
        .map(|(node, state)| format!("{protocol}.start.n{node} = {{ {state} }}\n"));
    let (nodes, lines) = (states.len(), String::from_iter(lines));
    format!(
        "title = 'a'\nprotocol = '{protocol}'\nnodes = {nodes}\nduration = '1s'\nseeds = 3\n{lines}{rest}"
    )
}

fn room(protocol: &str, states: &[&str], rest: &str) -> Room {
    let room = Room::new();
    room.write("s.toml", given(protocol, states, rest));
    room
}

/// Tries each way to give three nodes these states, with each node away at first.
fn all_hold_or_are_refused(protocol: &str, states: &[&str]) {
    let (all, count, mut ran) = (splitbrain::all(), states.len(), 0);
    for seed in support::one_in(7, 0..count.pow(3)) {
        let three = [0, 1, 2].map(|node| states[seed / count.pow(node) % count]);
        let rest = "clients.count = 1\nfaults = [{ at = '0s', crash = 'n1', for = '600ms' }]";
        let text = given(protocol, &three, rest);
        let Ok(scenario) = read(text.as_bytes(), "s", &all) else { continue };
        let runner = Runner::new(all, "s", &scenario, &scenario.subjects[0], &[]).unwrap();
        let outcome = runner.run(seed as u64, Extras::default()).outcome;
        assert_eq!(outcome.verdict(), Verdict::Holds, "seed {seed}\n{text}");
        ran += 1;
    }
    assert!(ran > 10, "{ran}");
}

#[test]
fn sized_no_accepted_state_causes_an_alarm() {
    all_hold_or_are_refused(
        "raft",
        &[
            "term = 0",
            "",
            "log = [1]",
            "log = [1, 1], term = 1",
            "log = [1, 1]",
            "log = [1, 2]",
            "log = [2]",
            "log = [1, 3]",
            "log = [1, 2, 4]",
            "log = [1, 2], term = 5, voted-for = 'n2'",
            "log = [1, 1, 3]",
        ],
    );
    all_hold_or_are_refused(
        "paxos",
        &[
            "",
            "promised = 2",
            "promised = 9",
            "accepted = 1, value = 7",
            "accepted = 1, value = 7, promised = 3",
            "accepted = 2, value = 8",
            "accepted = 2, value = 7",
            "accepted = 3, value = 9",
        ],
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_checkers_know_the_given_state() {
    let chosen = "accepted = 2, value = 7";
    let asks = "operations = [{ at = '10ms', do = 'propose 1 9 @ n3' }]";
    let campaigns =
        "clients.count = 0\nraft.pre-vote = false\nfaults = [{ at = '10ms', timeout = 'n3' }]";
    for (room, bug) in [
        (room("paxos", &[chosen, chosen, ""], asks), "own-value-despite-promises"),
        (
            room("raft", &["log = [1, 1]", "log = [1, 1]", "log = [1]"], campaigns),
            "vote-ignores-log",
        ),
    ] {
        room.run("run s.toml --report run.html").ended(0);
        room.run(&format!("run s.toml --bug {bug}")).ended(1);
        room.run("shrink last --runs 30 -o small.toml").ended(0);
        room.run("replay small.toml").ended(1);
    }
}

#[test]
fn an_impossible_state_is_refused_with_its_rule() {
    let all = [
        ("raft", ["log = [2, 1]", "", ""]),
        ("raft", ["log = [1, 3]", "log = [2, 3]", ""]),
        ("raft", ["log = [1, 1]", "log = [1, 1]", "log = [1, 2]"]),
        ("raft", ["log = [2]", "term = 1", "term = 1"]),
        ("paxos", ["accepted = 2, value = 7", "accepted = 2, value = 8", ""]),
        ("paxos", ["accepted = 2, value = 7, promised = 1", "", ""]),
    ];
    insta::assert_snapshot!(
        all.map(|(protocol, states)| room(protocol, &states, "").run("run s.toml").refused().err)
            .concat()
    );
}

#[test]
fn a_given_log_is_shown_whole_with_the_entries_that_it_loses() {
    let logs = ["log = [1, 1, 2, 2, 2, 2, 4]", "log = [1, 1, 3, 3, 3, 3, 3]", "log = [1, 1, 2, 2]"];
    let room = room("raft", &logs, "clients.count = 0\nfaults = [{ at = '10ms', timeout = 'n2' }]");
    let report = room.run("run s.toml").ended(0).out;
    assert!(report.contains("log [1@1 2@1 3@3 4@3"), "{report}");
    assert!(report.contains("it drops 3@2, 4@2, 5@2, 6@2"), "{report}");
}

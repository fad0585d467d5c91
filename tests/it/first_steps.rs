//! The commands of a newcomer that the journeys leave out, for each main algorithm.

use crate::conclusions::{has, says};
use crate::sandbox::Room;

/// Each protocol with a bug.
const MAIN: [(&str, &str); 7] = [
    ("two-phase-commit", "decide-before-force"),
    ("bully", "bully-no-wait-timer"),
    ("raft", "vote-ignores-log"),
    ("paxos", "own-value-despite-promises"),
    ("pbft", "commit-quorum-f-plus-one"),
    ("ring", "ring-list-duplicate"),
    ("saga", "compensate-forward-order"),
];

#[test]
fn sized_each_main_algorithm_works_in_each_command() {
    for (name, bug) in MAIN.into_iter().take(if support::is_full() { 7 } else { 2 }) {
        let room = Room::new();
        let run = |words: String, code| room.run(&words).ended(code);
        for command in ["run", "fuzz"] {
            has(
                run(format!("{command} {name} --seeds 1"), 0),
                &["^HOLDS", &format!("Using {name}/")],
            );
        }

        run(format!("new {name}"), 0);
        has(run(format!("explore {name}.toml"), 0), &["^HOLDS", "!had no effect"]);

        run(format!("fuzz {name}.toml --seeds 3 --bug {bug} --no-shrink"), 1);
        run("shrink last --runs 100 --nearby 2 -o small.toml".into(), 0);
        run("replay small.toml".into(), 1);
    }
}

#[test]
fn a_name_that_may_mean_something_else_is_pointed_out() {
    says("new pbtf", 0, &["Wrote pbtf", "did you mean `pbft`"]);
    let room = Room::new();
    room.run("new raft").ended(0);
    room.run("new paxos").ended(0);
    let parts = ["the files raft.toml and paxos.toml", "compare raft,paxos"];
    has(room.run("compare raft paxos --seeds 1").ended(0), &parts);
    says("explore raft/soak --nodes 5 --max-time 1ms", 3, &["--nodes 3"]);
}

#[test]
fn a_setting_wins_over_the_swarm_and_is_stored_with_a_failure() {
    let room = Room::new();
    let search = "fuzz ring --seeds 4 --bug ring-list-duplicate --set nodes=2 --set ring.algorithm";
    room.run(&format!("{search}=chang-roberts")).ended(0);
    room.run(&format!("{search}=list")).ended(1);
    assert_eq!(room.run("replay last --format json").ended(1).json()["nodes"], 2);
    has(room.run("replay last --set nodes=3").refused(), &["cannot change a failure file"]);
    says("run votes.toml --seeds 1 --set nodes=3", 0, &["votes.toml --set nodes=3 --seed 0"]);
    says("run votes.toml --set node=3", 2, &["with --set node=3", "`nodes`"]);
}

//! No regression is skipped, and the stored failures are part of the one verdict of a command.

use super::untested::{raft, split};
use crate::sandbox::Room;
use serde_json::Value;

const BUG: &str = "--bug ack-client-before-commit";

/// A room with the scenario `s.toml`, and the shrunk failure of the bug as `shrunk.toml`.
fn after_a_failure() -> Room {
    let room = Room::new();
    room.write("s.toml", split());
    room.run(&format!("run s.toml {BUG}")).ended(1);
    room.run("shrink last --nearby 8 -o shrunk.toml").ended(0);
    room
}

/// Checks the exit code and the verdict of a command, and returns the results of its stored failures.
#[track_caller]
fn fates(room: &Room, words: &str, code: i32) -> Vec<Value> {
    let mut lines = room.run(&format!("{words} --format json")).ended(code).json_lines();
    let verdict = ["holds", "broken", "", "not-judged"][code as usize];
    assert_eq!(lines.pop().expect("a report")["verdict"], verdict);
    lines.iter().map(|line| line["fate"].clone()).collect()
}

fn fixed(regression: &str) -> String {
    regression
        .lines()
        .filter(|line| !line.starts_with("bugs"))
        .map(|line| format!("{line}\n"))
        .collect()
}

#[test]
fn a_regression_that_is_not_judged_gives_3() {
    let room = Room::new();
    room.write("s.toml", split());
    room.write("regressions/idle.toml", raft("faults = [{ on = 'installs', crash = 'doer' }]"));
    assert_eq!(fates(&room, "run s.toml", 3), ["not-judged"]);
    assert_eq!(fates(&room, "fuzz s.toml --json 1.json", 3), ["not-judged"]);
    assert_eq!(fates(&room, "merge 1.json", 3), ["not-judged"]);
    assert_eq!(fates(&room, "run s.toml --set protocol=multi-paxos", 0), [""; 0]);
}

#[test]
fn files_in_subfolders_and_failure_files_run_too() {
    let room = after_a_failure();
    let failure = room.files("failures").into_iter().find(|name| name.ends_with(".json"));
    let failure = room.read(&format!("failures/{}", failure.expect("a failure file")));
    room.write("regressions/old/a.TOML", fixed(&room.read("shrunk.toml")));
    room.write("regressions/b.json", failure);

    assert_eq!(fates(&room, "run s.toml", 0), ["expected", "holds"]);
    assert_eq!(fates(&room, &format!("run s.toml {BUG}"), 1), ["broken", "broken"]);
}

#[test]
fn a_regression_that_plants_a_bug_must_go_on_failing() {
    let room = after_a_failure();
    room.write("regressions/a.toml", room.read("shrunk.toml"));
    assert_eq!(fates(&room, "run s.toml", 0), ["expected"]);
    assert!(room.run("run s.toml").out.contains("0 of 1 pass, and 1 fails as expected"));

    let other = room.read("shrunk.toml").replace("ack-client-before-commit", "snapshot-chunk-mix");
    room.write("regressions/a.toml", other);
    assert_eq!(fates(&room, "run s.toml", 3), ["not-judged"]);
}

#[test]
fn a_fixed_regression_is_judged_although_its_run_ends_before_a_request() {
    let room = Room::new();
    room.write("s.toml", split());
    let keys = "seed = 0\nregression = { property = 'linearizable', nearby = 4 }\n\
        faults = [{ at = '1s', crash = 'n1', for = '1s' }, { on = 'installs', crash = 'doer' }]\n\
        operations = [{ at = '1s', do = 'put x 1' }, { at = '30s', do = 'get x' }]";
    let regression = raft(keys).replace("seeds = 3\n", "");
    room.write("regressions/a.toml", &regression);
    assert_eq!(fates(&room, "run s.toml", 0), ["holds"]);

    // Without any fault that acts, it shows nothing.
    room.write(
        "regressions/a.toml",
        regression.replace("{ at = '1s', crash = 'n1', for = '1s' }, ", ""),
    );
    assert_eq!(fates(&room, "run s.toml", 3), ["not-judged"]);
}

#[test]
fn a_failure_in_the_corpus_decides_the_verdict() {
    let room = Room::new();
    room.write("s.toml", split());
    room.run(&format!("fuzz s.toml --corpus corpus --no-shrink {BUG}")).ended(1);

    assert!(fates(&room, "fuzz s.toml --corpus corpus", 1).iter().all(|fate| fate == "broken"));
    assert!(!room.run("fuzz s.toml --corpus corpus").ended(1).out.contains("HOLDS"));
}

//! A known failure accepts only itself, and what was not judged does not pass `--strict`.

use crate::sandbox::Room;
use crate::{CHECKED, Test, has, tests};
use serde_json::Value;

pub fn all() -> Vec<Test> {
    tests![
        Native a_known_failure_excuses_only_the_command_that_it_names,
        Native long_a_known_command_hides_no_later_one,
        Native a_line_that_the_program_outlived_is_no_part_of_its_crash,
        Native long_go_packages_without_tests_are_not_judged,
        Native long_a_regression_may_end_in_a_known_failure,
        Native long_shards_of_different_programs_are_not_merged,
    ]
}

const SCENARIO: &str = r#"
title    = "A test"
protocol = "server"
duration = "2s"
settle   = "6s"
seeds    = 1
server.terminals = ["sh node.sh"]
"#;

fn entry(keys: &str) -> String {
    format!("known-failures.old = {{ {keys}, message = 'old bug', reason = 'open' }}\n")
}

fn of_test(index: usize) -> String {
    entry(&format!("property = 'finally', command = 'sh {index}.sh'"))
}

/// A room whose node runs this script, and whose tests are these scripts.
fn room_with(node: &str, tests: &[&str], keys: &str) -> Room {
    let room = Room::new();
    let mut commands = Vec::new();
    for (index, test) in tests.iter().enumerate() {
        room.write(&format!("{index}.sh"), format!("{CHECKED}{test}"));
        commands.push(format!("sh {index}.sh"));
    }
    room.write("node.sh", format!("{node}\nsleep 1000"));
    room.write("s.toml", format!("{SCENARIO}server.test.finally = {commands:?}\n{keys}"));
    room
}

fn result(room: &Room) -> Value {
    room.run("--allow sh run s.toml --format json").json()
}

fn a_known_failure_excuses_only_the_command_that_it_names() {
    let suite = "echo FAILED test_a: old bug; echo 1 failed in 1s; exit 1";

    // Without a command, the entry matches nothing, and the report says what to add.
    for keys in ["property = 'finally'", "property = 'finally', cases = 2"] {
        let said = room_with("", &[suite], &entry(keys)).run("--allow sh run s.toml").ended(1);
        has(&said.out, &["command = \"sh 0.sh\""]);
    }

    for (tests, verdict) in [
        ([suite, "true"], "holds"),
        ([suite, suite], "broken"),
        (["true", suite], "broken"),
        (["echo new bug; exit 1", "true"], "broken"),
    ] {
        assert_eq!(result(&room_with("", &tests, &of_test(0)))["verdict"], verdict, "{tests:?}");
    }

    let counted = entry("property = 'finally', command = 'sh 0.sh', cases = 1");
    has(
        &room_with("", &[suite], &counted).run("--allow sh run s.toml").refused().err,
        &["`cases`"],
    );
}

fn long_a_known_command_hides_no_later_one() {
    let (old, new) = ("echo error: old bug; exit 1", "echo error: new bug; exit 2");
    for (index, tests) in [[old, new], [new, old]].iter().enumerate() {
        let result = result(&room_with("", tests, &of_test(index)));
        assert_eq!(result["verdict"], "broken");
        assert_eq!(result["known-failures"][0]["runs"], 1);
        has(result["broken"][0]["why"].as_str().expect("a text"), &["new bug"]);
    }
}

fn a_line_that_the_program_outlived_is_no_part_of_its_crash() {
    for (end, verdict) in [
        ("exit 1", "holds"),
        ("sleep 0.3; exit 1", "holds"),
        ("sleep 0.3; kill -ABRT $$", "broken"),
        ("sleep 1; echo the log has a gap; exit 1", "broken"),
    ] {
        let node = format!("sleep 2; echo error: old bug; {end}");
        let room = room_with(&node, &["true"], &entry("property = 'no-panic'"));
        let result = room.run("--allow sh run s.toml --set duration=5s --format json").json();
        assert_eq!(result["verdict"], verdict, "{end}");
    }
}

fn long_go_packages_without_tests_are_not_judged() {
    let empty = r"printf 'ok  \tshop\t0.007s [no tests to run]\n?   \tshop/cmd\t[no test files]\n'";
    assert_eq!(result(&room_with("", &[empty], ""))["verdict"], "not-judged");

    let other = format!(r"{empty}; printf 'ok  \tshop/db\t0.012s\n'");
    assert_eq!(result(&room_with("", &[&other], ""))["verdict"], "holds");
}

fn long_a_regression_may_end_in_a_known_failure() {
    // Only the regression runs the test that has the known failure.
    let room = room_with("", &["echo error: new bug; exit 1"], &of_test(0));
    room.run("--allow sh run s.toml").ended(1);
    room.run("--allow sh shrink last -o regressions/r.toml --nearby 0").ended(0);
    assert!(!room.read("regressions/r.toml").contains("known-failures"));
    room.write("0.sh", "echo error: old bug; exit 1");
    room.write("checked", CHECKED);
    let passing = format!("{SCENARIO}server.test.finally = 'sh checked'\n");
    room.write("s.toml", passing.clone() + &of_test(0));

    room.run("--allow sh fuzz s.toml --seeds 1 --json 1.json").ended(0);
    for command in ["run s.toml", "fuzz s.toml --seeds 1", "merge 1.json"] {
        let said = room.run(&format!("--allow sh {command}")).ended(0);
        has(&said.out, &["AS EXPECTED regressions/r.toml", "known failure old"]);
    }

    room.write("s.toml", passing);
    has(&room.run("--allow sh run s.toml").ended(1).out, &["FAILS AGAIN regressions/r.toml"]);
}

fn long_shards_of_different_programs_are_not_merged() {
    let room = room_with("", &["true"], "");
    let shard = |number: u32| {
        let command =
            format!("--allow sh fuzz s.toml --seeds 2 --shard {number}/2 --json {number}.json");
        room.run(&command).ended(0);
    };
    shard(1);
    shard(2);
    room.run("--allow sh merge 1.json 2.json").ended(0);

    room.write("node.sh", "sleep 999");
    shard(2);
    has(&room.run("--allow sh merge 1.json 2.json").refused().err, &["`node.sh`"]);
}

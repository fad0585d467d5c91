//! What keeps the CI of a real server useful: known failures, changes of members, and the first start.

use crate::applications::write;
use crate::sandbox::Room;
use crate::{Test, has, servers, tests};
use serde_json::Value;

pub fn all() -> Vec<Test> {
    tests![
        Native a_known_exit_must_match_its_message_and_its_log,
        Native long_a_known_failure_hides_no_other_in_the_same_output,
        Native a_node_that_is_behind_has_lost_no_write,
        Native an_excused_exit_shows_its_last_line,
        Native long_a_departure_survives_a_kill_at_any_time,
        Native long_a_departure_excuses_no_other_failure,
        Native long_a_departure_that_hangs_in_some_runs_names_its_seed,
        Native long_a_swarm_draws_actions_and_restarts_the_cluster,
        Native long_only_one_pattern_attacks_the_first_start,
        Native no_random_fault_interrupts_a_command_that_sets_up_the_cluster,
    ]
}

fn result(room: &Room, more: &str) -> Value {
    room.run(&format!("--allow sh run s.toml --format json {more}")).json()
}

fn a_known_exit_must_match_its_message_and_its_log() {
    let room = Room::new();
    let service = "echo the disk is slow; seq 20; sleep 2; echo gap in the log; exit 1";
    for (keys, verdict) in [
        ("message = 'gap in'", "holds"),
        ("message = 'gap in'\nlog = 'disk is slow'", "holds"),
        ("message = 'gap in'\nlog = 'disk is full'", "broken"),
        ("message = 'wrong term'", "broken"),
    ] {
        write(
            &room,
            service,
            &["[known-failures.gap]\nproperty = 'no-panic'\nreason = 'old'", keys],
        );
        assert_eq!(result(&room, "")["verdict"], verdict, "{keys}");
    }
}

/// For each set of two errors, and each set of entries.
fn long_a_known_failure_hides_no_other_in_the_same_output() {
    const ERRORS: [&[&str]; 4] = [&["gap"], &["crc"], &["gap", "crc"], &["crc", "gap"]];

    let room = Room::new();
    let is_accepted = |service: &str, listed: &[&str]| {
        let entry = |name| {
            format!(
                "[known-failures.{name}]\nproperty = 'no-panic'\nmessage = '{name}'\nreason = 'old'\n"
            )
        };
        write(&room, service, &[&String::from_iter(listed.iter().map(entry))]);
        result(&room, "")["verdict"] == "holds"
    };

    for errors in ERRORS {
        let lines = String::from_iter(errors.iter().map(|name| format!("echo error: {name}; ")));
        let server = format!("sleep 2; {lines} exit 1");

        for listed in [ERRORS[0], ERRORS[2]] {
            let has_last = listed.contains(&errors[errors.len() - 1]);
            assert_eq!(is_accepted(&server, listed), has_last, "{errors:?}");
        }
    }
}

fn a_node_that_is_behind_has_lost_no_write() {
    let changes = ["clients.load = 'g-set'\nclients.interval = '500ms'"];
    let report = servers::run(&servers::room(), "follower-behind", &changes).ended(1).out;
    has(&report, &["n2 never caught up", "but n1 has it"]);
    assert!(!report.contains(" lost"), "{report}");
}

fn an_excused_exit_shows_its_last_line() {
    let room = Room::new();
    let service = "sleep 2; seq 9999 > log || { echo assertion 17 failed; exit 1; }";
    write(&room, service, &["faults = [{ at = '1s', full-disk = 'db', for = '2s' }]"]);
    has(&room.run("--allow sh run s.toml").ended(0).out, &["Last line: `assertion * failed`"]);
}

/// It refuses to start after it has left.
const MEMBER: &str = "if [ -e left ]; then echo removed; exit 1; fi";
const LEAVE: &str = "{ at = '1500ms', command = { nodes = 'web-2', run = 'leave' } }";

fn action(run: &str, then: &str) -> String {
    format!("server.actions.leave = {{ run = '{run}', then = '{then}' }}")
}

fn long_a_departure_survives_a_kill_at_any_time() {
    let room = Room::new();
    let faults =
        format!("faults = [{LEAVE}, {{ at = '1200ms..3s', kill = 'web-2', for = '300ms' }}]");
    for (then, setups) in [("retire", 1), ("replace-disk", 2)] {
        let leave = action(": > left; sleep 1", then);
        write(&room, MEMBER, &[&faults, &leave, "server.setup = 'echo setup of {name}'"]);

        let result = result(&room, "--seeds 8 --strict");
        assert_eq!(result["verdict"], "holds", "{result}");
        has(&result["notes"].to_string(), &["while leaving", "removed"]);

        room.run("--allow sh run s.toml --seed 0 --trace t.jsonl").ended(0);
        assert_eq!(room.read("t.jsonl").matches("setup of web-2").count(), setups);
    }
}

fn long_a_departure_excuses_no_other_failure() {
    let room = Room::new();
    let faults = format!("faults = [{LEAVE}]");
    let exit_of = |node| format!("sleep 3; [ $1 != {node} ] || exit 1");
    for (service, leave, verdict) in [
        (exit_of("web-2"), action("true", "retire"), "holds"),
        (exit_of("web-1"), action("true", "retire"), "broken"),
        (exit_of("web-2"), action("true", "replace-disk"), "broken"),
        (exit_of("web-2"), action("false", "retire"), "not-judged"),
        (String::new(), action("sleep 1000", "replace-disk"), "not-judged"),
    ] {
        write(&room, &service, &[&faults, &leave]);
        assert_eq!(result(&room, "")["verdict"], verdict, "{service}; {leave}");
    }
}

/// The action succeeds only if it comes before the service has marked itself as stuck.
fn long_a_departure_that_hangs_in_some_runs_names_its_seed() {
    let room = Room::new();
    let faults = "faults = [{ at = '1s..3s', command = { nodes = 'web-2', run = 'leave' } }]";
    write(&room, "sleep 2; : > stuck", &[faults, &action("test ! -e stuck", "replace-disk")]);

    let result = result(&room, "--seeds 6");
    let mut claims = result["claims"].as_array().expect("a list").iter();
    let claim = claims.find(|claim| claim["name"] == "changes of members end").expect("a claim");
    assert_eq!(result["verdict"], "not-judged");
    has(&claim["why"].to_string(), &[&format!("in seed {}", claim["seed"])]);
    assert_ne!(room.run("--allow sh run s.toml --seeds 6 --strict").code, Some(0));
}

const CLUSTER: &str = r#"
title    = "A test"
protocol = "server"
nodes    = 2
duration = "4s"
settle   = "3s"
clients  = { count = 0 }
nemesis  = { swarm = true }

[server]
bin   = "sh"
args  = ["{here}/service.sh"]
ready = "^up"
"#;

fn long_a_swarm_draws_actions_and_restarts_the_cluster() {
    let room = Room::new();
    for (action, kinds, is_drawn) in [
        ("'true'", "'promised'", false),
        ("'true'", "['kill','command']", true),
        ("{ run = 'true', random = 'n2' }", "'promised'", true),
        ("{ run = 'true', random = 'n2' }", "['kill']", false),
    ] {
        room.write("s.toml", format!("{CLUSTER}actions.a = {action}"));
        let command = format!("--allow sh run s.toml --dry-run --set nemesis.kinds={kinds}");

        let profile = |seed| room.run(&format!("{command} --seed {seed}")).ended(0).out;
        let profiles = String::from_iter((0..16).map(profile));
        has(&profiles, &["cluster-restarts"]);
        assert_eq!(profiles.contains("actions"), is_drawn, "{action} {kinds}");
    }
}

fn long_only_one_pattern_attacks_the_first_start() {
    let room = Room::new();
    let failing_seeds = |service: &str, key: &str| {
        let faults = "faults = [{ at = '3s', crash = 'n1', for = '1ms' }]";
        room.write(
            "service.sh",
            format!("[ -s id ] || [ ! -e old ] || exit 1\n{service}\nsleep 1000"),
        );
        room.write("s.toml", format!("{faults}{CLUSTER}{key}"));

        let result = result(&room, "--seeds 6 --set nemesis.kinds=['clock-drift']");
        let broken = result["broken"].as_array().expect("a list");
        Vec::from_iter(broken.iter().filter_map(|one| one["seed"].as_u64()))
    };

    let unsynced = ": > old; sync; echo 7 > id";
    let at_start = format!("{unsynced}; echo up");
    assert_eq!(failing_seeds(&at_start, ""), [3]);
    has(
        &room.run("--allow sh replay last").ended(1).out,
        &["unsynced files from a node's first start"],
    );

    assert_eq!(failing_seeds(&at_start, "first-start = 'safe'").len(), 0);
    assert_eq!(failing_seeds(&at_start, "first-start = 'exposed'").len(), 6);
    assert_eq!(failing_seeds(&format!("echo up; sleep 1; {unsynced}"), "").len(), 6);
}

fn no_random_fault_interrupts_a_command_that_sets_up_the_cluster() {
    let room = Room::new();
    let verdict = |service: &str, key: &str| {
        room.write("service.sh", format!("{service}; echo up; sleep 1000"));
        room.write("s.toml", [CLUSTER, key].concat());
        result(&room, "--seed 7 --set nemesis.kinds=['kill']")["verdict"].clone()
    };

    // This step fails for ever once it was interrupted, and the seed kills a server during the start.
    let once = "[ -e done ] || { mkdir begun || exit 1; sleep 3; : > done; }";
    assert_eq!(verdict(once, ""), "broken");
    assert_eq!(verdict("true", &format!("commands = [{{ run = '{once}' }}]")), "holds");
}

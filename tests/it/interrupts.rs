//! Signals and `--max-time` end a seed that would run for minutes, and keep the seeds that have ended.

use crate::sandbox::{ENDLESS, Room};

/// The first variant fails at once, and the second one takes minutes.
const LONG: &str = "title = 'T'\nprotocol = 'raft'\nnodes = 9\nduration = '1s'\nseeds = 1
[variants.short]
protocol = 'unreplicated'\nexpect.holds = ['linearizable']
[variants.long]
duration = '100h'\nclients.count = 0\n";

#[test]
fn max_time_ends_a_running_seed() {
    let room = Room::new();
    room.write("s.toml", LONG);
    let said = room.run("fuzz s.toml@long --max-time 200ms").ended(3);
    assert_eq!(
        said.out,
        "NOT JUDGED s.toml@long: no run was completed\n       T\nStopped before seed 0.\n"
    );
    assert!(said.took < ENDLESS);
}

#[cfg(unix)]
#[test]
fn a_signal_ends_a_running_seed_and_keeps_the_others() {
    use crate::sandbox::{SPLITBRAIN, Said};
    use std::process::{Command, Stdio};
    for signal in ["INT", "TERM"] {
        let room = Room::new();
        room.write("s.toml", LONG);
        let mut command = Command::new(SPLITBRAIN);
        command.args(["fuzz", "s.toml", "--format", "json"]).current_dir(room.path(""));
        let mut child = command.stdout(Stdio::piped()).spawn().expect("it starts");
        while room.files("failures").is_empty() && child.try_wait().is_ok_and(|end| end.is_none()) {
            std::thread::yield_now();
        }
        let kill = format!("sleep 0.3; kill -{signal} {0}; kill -{signal} {0} || true", child.id());
        assert!(
            Command::new("sh").args(["-c", &kill]).status().is_ok_and(|status| status.success())
        );
        let lines = Said::of(child.wait_with_output().expect("it ends")).ended(1).json_lines();
        assert_eq!(
            (&lines[0]["seeds"]["broken"], &lines[1]["seeds"]["run"]),
            (&1.into(), &0.into())
        );
    }
}

#[test]
fn max_time_ends_the_search_in_a_large_cluster() {
    let said = Room::new().run("fuzz gossip/million@nodes-100000 -j1 --max-time 200ms").ended(3);
    assert!(said.took < ENDLESS);
}

/// Runs a command, and interrupts it after a second.
#[cfg(unix)]
fn interrupted(room: &Room, words: &str) -> crate::sandbox::Said {
    use std::process::{Command, Stdio};
    let mut command = Command::new(crate::sandbox::SPLITBRAIN);
    command.args(words.split(' ')).current_dir(room.path(""));
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
    let kill = format!("sleep 1; kill -INT {}", child.id());
    assert!(Command::new("sh").args(["-c", &kill]).status().is_ok_and(|status| status.success()));
    crate::sandbox::Said::of(child.wait_with_output().expect("it ends")).ended(130)
}

#[cfg(unix)]
#[test]
#[ignore = "`.ci/run` runs it"]
fn long_an_interrupted_command_reports_only_what_ran() {
    let room = Room::new();
    room.write("s.toml", LONG);
    let said = interrupted(&room, "compare s.toml@long s.toml@long -j1").out;
    assert!(said == "NOT JUDGED Interrupted after 0 of 1 seed.\n", "{said}");
    let said = interrupted(&room, "mutants s.toml@long --protocol raft -j1");
    assert!(said.out.is_empty() && said.err.contains("Interrupted"), "{}", said.out);
    let said = interrupted(&room, "compare --matrix --seeds 1000000 -j1");
    assert!(said.out.is_empty() && said.err.contains("Interrupted after 0 of"), "{}", said.out);
    room.write("t.toml", "title = 'T'\nprotocols = ['raft', 'zab']\nnodes = 3\nduration = '100ms'");
    let all = interrupted(&room, "compare t.toml --seeds 100000000 -j1 --format json").json();
    assert!(all["contenders"][1]["held"].as_u64() > Some(0), "the protocols take turns");
}

//! Signals and `--max-time` end a seed that would run for minutes, and keep the seeds that have ended.

use crate::room::{ENDLESS, Room};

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
    let said = room.run("fuzz s.toml@long --max-time 200ms --strict").ended(3);
    assert_eq!(
        said.out,
        "NOT JUDGED s.toml@long: no run was completed\n       T\nStopped before seed 0.\n"
    );
    assert!(said.took < ENDLESS);
}

#[cfg(unix)]
#[test]
fn a_signal_ends_a_running_seed_and_keeps_the_others() {
    use crate::room::{SPLITBRAIN, Said};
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
    let said = Room::new().run("fuzz gossip/million@nodes-100000 -j1 --max-time 200ms").ended(0);
    assert!(said.took < ENDLESS);
}

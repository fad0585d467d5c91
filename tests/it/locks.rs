//! Locks: what the scenarios show.

use crate::sandbox::Room;

/// The outcomes of all seeds of a run.
fn lines(room: &Room, words: &str) -> String {
    room.run(words).ended(0).out
}

#[test]
fn a_paused_holder_writes_late_and_only_the_token_stops_it() {
    let room = Room::new();
    let out = lines(&room, "run locks/expiry-pause --seeds 3");
    for part in ["mutual-exclusion", "still believed that it held the lock", "was refused"] {
        assert!(out.contains(part), "{part}\n{out}");
    }
    let out = lines(&room, "run locks/expiry-pause-no-token --seeds 3");
    assert!(out.contains("was accepted"), "{out}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_bugs_of_the_service_are_listed_and_caught() {
    let room = Room::new();
    let out = lines(&room, "list bugs --protocol etcd");
    assert!(out.contains("token-not-checked"), "{out}");
    assert!(!out.contains("vote-not-persisted"), "the bugs of Raft belong to raft\n{out}");
    let said = room.run("run etcd/swarm --seeds 20 --bug lock-overwrites --quiet").ended(1);
    assert!(said.out.contains("mutual-exclusion"), "{}", said.out);
}

/// Each line of `caught.txt` has a protocol, a bug, and the first seed of the swarm that shows it. After a change of
/// the swarm, `splitbrain mutants PROTOCOL/swarm --protocol PROTOCOL` prints the new seeds.
#[test]
#[ignore = "takes long"]
fn slow_each_planted_bug_fails_a_seed_that_the_right_code_passes() {
    let room = Room::new();
    for line in include_str!("caught.txt").lines() {
        let [protocol, bug, seed] = line.split(' ').collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        let run = format!("run {protocol}/swarm --seed {seed} --format json");
        room.run(&run).ended(0);
        room.run(&format!("{run} --bug {bug}")).ended(1);
    }
}

#[test]
fn the_report_names_the_paused_holder_and_only_the_promises_of_its_recipe() {
    let out = lines(&Room::new(), "run recipes/leader-takeover@fenced --seeds 3 --verbose");
    for part in
        ["it holds the lock with token", "is refused because of its fencing token", "first-come"]
    {
        assert!(out.contains(part), "{part}\n{out}");
    }
    assert!(!out.contains("all-together"), "{out}");
}

#[test]
fn impossible_options_of_clients_are_refused() {
    let room = Room::new();
    for (protocol, option, help) in [
        ("etcd", "expiry = \"0s\"", "write \"10ms\" or more"),
        ("zookeeper-recipes", "permits = 0", "at least 1"),
        ("redlock", "fenced = true", "no fencing tokens"),
    ] {
        let head =
            format!("title = \"t\"\nprotocol = \"{protocol}\"\nnodes = 3\nduration = \"1s\"");
        room.write("wrong.toml", format!("{head}\n[clients]\n{option}\n"));
        let said = room.run("run wrong.toml").ended(2);
        assert!(said.err.contains(help), "{}", said.err);
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_scenarios_are_listed_under_their_questions() {
    let out = lines(&Room::new(), "list scenarios --by-topic");
    let section =
        out.split("\n\n").find(|part| part.starts_with("Which distributed lock is safe?"));
    assert!(
        section.is_some_and(|part| part.contains("redlock/faults") && !part.contains("raft/")),
        "{out}"
    );
}

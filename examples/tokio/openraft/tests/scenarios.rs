//! Runs the scenario files: the correct store passes, and each planted mistake fails.

use serde_json::Value;
use std::process::Command;

/// Runs seeds of a scenario with further arguments, and returns the result.
fn run(scenario: &str, seeds: u32, arguments: &[&str]) -> Value {
    let output = Command::new(env!("CARGO_BIN_EXE_simulate-openraft"))
        .args(["run", &format!("scenarios/{scenario}"), "--seeds", &seeds.to_string()])
        .args(["--format", "json", "--jobs", "1", "--failures", env!("CARGO_TARGET_TMPDIR")])
        .args(arguments)
        .output()
        .expect("the program starts");
    let first = output.stdout.split(|byte| *byte == b'\n').next().unwrap_or_default();
    serde_json::from_slice(first)
        .unwrap_or_else(|_| panic!("no result: {}", String::from_utf8_lossy(&output.stderr)))
}

/// Asserts that all seeds pass, and that each of the safety checks had something to judge.
fn passes(scenario: &str, seeds: u32, arguments: &[&str]) -> Value {
    let result = run(scenario, seeds, arguments);
    assert_eq!(result["seeds"]["held"], seeds, "{scenario}: {}", result["broken"]);
    for name in ["single-leader", "agreement", "on-majority", "linearizable"] {
        assert_eq!(property(&result, name)["held"], seeds, "{scenario}: {name}");
    }
    result
}

fn property<'a>(result: &'a Value, name: &str) -> &'a Value {
    let all = result["properties"].as_array().expect("a list");
    all.iter().find(|one| one["property"] == name).expect("the property is checked")
}

/// The sum of a measure over all seeds.
fn total(result: &Value, measure: &str) -> u64 {
    result["measures"][measure]["total"].as_u64().expect("a measure")
}

#[test]
fn the_store_survives_random_faults_and_installs_snapshots() {
    let result = passes("soak.toml", 40, &[]);
    assert!(total(&result, "snapshots-installed") >= 10);
    assert_eq!(property(&result, "live-again")["held"], 40);
    assert_eq!(property(&result, "catch-up")["held"], 40);
}

/// A few seeds in a thousand fail because of the problems of openraft that the README lists. These do not.
#[test]
fn the_members_change_under_random_faults() {
    let result = passes("members.toml", 40, &[]);
    assert!(total(&result, "reconfigurations") >= 100);
    assert!(total(&result, "snapshots-installed") >= 40);
}

#[test]
fn the_scenarios_of_the_known_bugs_pass() {
    passes("power.toml", 40, &[]);
    passes("paused.toml", 10, &[]);
    passes("quorum.toml", 5, &[]);
    let result = passes("purged.toml", 10, &[]);
    assert!(total(&result, "snapshots-installed") >= 10);
}

#[test]
fn the_same_seed_gives_the_same_run() {
    let digest = |arguments| run("swarm.toml", 10, arguments)["digest"].clone();
    assert!(digest(&[]).is_string());
    assert_eq!(digest(&[]), digest(&["--twice"]));
}

#[test]
fn a_vote_without_a_sync_is_found() {
    let result = run("power.toml", 100, &["--bug", "vote-not-synced"]);
    assert_ne!(property(&result, "agreement")["broken"], 0);
}

#[test]
fn entries_without_a_sync_are_found() {
    let result = run("power.toml", 5, &["--bug", "log-not-synced"]);
    assert_ne!(property(&result, "on-majority")["broken"], 0);
}

#[test]
fn a_purge_before_the_snapshot_is_stored_is_found() {
    passes("install.toml@waits", 40, &[]);
    let result = run("install.toml@at-once", 40, &[]);
    assert!(result["broken"].to_string().contains("Failed to get log entries"), "{result}");
}

/// If this test fails after an update of openraft, its issue 2091 may be fixed.
#[test]
fn a_cluster_without_a_leader_is_found() {
    let result = run("removed.toml", 5, &[]);
    assert_ne!(property(&result, "live-again")["broken"], 0);
}

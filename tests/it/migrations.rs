//! Each rule that migrates a stored file, tested with an old file.

use crate::released::released;
use crate::sandbox::Room;
use runner::campaign::share::Share;
use runner::failure::Failure;
use runner::fingerprint::fingerprint;
use scenarios::format::{self, Problems, Scenario};
use serde_json::{Value, json};
use std::fs;

fn stored(name: &str) -> String {
    fs::read_to_string(released().join(name)).expect(name)
}

fn read(text: &str) -> Result<Scenario, Problems> {
    format::read(text.as_bytes(), "old.toml", &splitbrain::all())
}

#[test]
fn the_old_title_of_shrink_names_the_property_of_a_regression() {
    let old = stored("2059e44e/failures/raft-swarm-monotonicity-65edc3.toml");
    let scenario = read(&old).unwrap();

    assert_eq!(runner::nearby::property_of(&scenario), Some("monotonicity"));
    assert!(scenario.title.starts_with("monotonicity fails: reduced from"), "{}", scenario.title);
}

#[test]
fn the_old_kinds_of_a_step_mean_the_new_ones() {
    let old = include_str!("migrations/step-kinds.toml");
    let new = old.replace("compensable", "compensatable").replace("retryable", "retriable");

    let room = Room::new();
    let results = [old, &new].map(|text| {
        room.write("s.toml", text);
        room.run("run s.toml --format json").ended(0).json_lines()
    });
    assert_eq!(results[0], results[1]);

    // An error behind an old spelling keeps its place.
    room.write("s.toml", old.replacen("\"compensable\"", "\"compensable\", retris = 1", 1));
    let error = room.run("run s.toml").refused().err;
    assert!(error.contains("s.toml:9:50"), "{error}");
}

#[test]
fn the_cases_of_a_known_failure_are_ignored_unless_it_has_a_command() {
    let old = stored("317a4b36/known.toml");
    let room = Room::new();
    let results = [old.clone(), format!("{old}cases = 2\n")].map(|text| {
        room.write("s.toml", text);
        room.run("run s.toml --format json").ended(0).json()["known-failures"].clone()
    });
    assert_eq!(results[0], results[1]);

    let error = read(&format!("{old}cases = 2\ncommand = 'a'\n")).unwrap_err().to_string();
    assert!(error.contains("remove `cases`"), "{error}");
}

#[test]
fn an_old_fingerprint_loses_the_circumstances_of_its_violation() {
    let old = stored("6966a68e/failures/etcd-swarm-mutual-exclusion-53419c.json");
    let failure = Failure::read(old.as_bytes()).unwrap();
    let (overlap, _) = failure.verdict.why.split_once("; c4 wrote").unwrap();

    assert_ne!(failure.verdict.fingerprint, "53419c");
    assert_eq!(failure.verdict.fingerprint, fingerprint("mutual-exclusion", overlap));
    assert!(failure.is_as_written());
}

/// Gives a stored shard an old entry among its results, and returns what the reader keeps of that.
fn in_shard(key: &str, old: Value) -> Value {
    let mut shard: Value = serde_json::from_str(&stored("d222d660/shard-1.json")).unwrap();
    shard["targets"][0]["collected"][key] = old;

    let shard = Share::read(shard.to_string().as_bytes()).unwrap();
    serde_json::to_value(&shard.targets[0].collected).unwrap()[key].take()
}

#[test]
fn a_shard_loses_its_weak_signs() {
    let signs = json!([
        { "id": 1, "is_strong": false, "text": "weak" },
        { "id": 2, "is_strong": true, "text": "strong" },
    ]);
    let kept = in_shard("signs", json!({ "passed": {}, "failed": { "7": signs } }));
    assert_eq!(kept["failed"]["7"], json!([{ "id": 2, "text": "strong" }]));
}

#[test]
fn a_shard_loses_its_doubted_patterns() {
    let kept = in_shard("notes", json!({ " doubted patterns": ["leads"], "is slow": ["n1"] }));
    assert_eq!(kept, json!({ "is slow": ["n1"] }));
}

//! Files that users stored with a released version still open, and mean the same.
//!
//! `tests/released` has one of each kind, written by the first version. Its folders with the name of a commit are
//! those of later versions. A replay may report a changed run, because a corrected protocol can change what a seed
//! does; the failure must still be recognised. `.ci/released` checks the programs.

use crate::cli;
use crate::sandbox::{Room, missing};
use results::json::check::Checked;
use results::json::compared::Compared;
use results::json::{Output, Run};
use runner::failure::Failure;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

pub fn released() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released")
}

/// Collects all files below a folder.
fn gather(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        let path = entry.path();
        if path.is_dir() { gather(&path, found) } else { found.push(path) }
    }
}

/// A folder with a copy of these files or folders.
fn room_with(names: &[&str]) -> Room {
    fn copy(room: &Room, from: &Path, name: &str) {
        if from.is_dir() {
            for entry in fs::read_dir(from).expect("a folder").flatten() {
                let inner = format!("{name}/{}", entry.file_name().to_string_lossy());
                copy(room, &entry.path(), &inner);
            }
        } else {
            room.write(name, fs::read(from).expect("a file"));
        }
    }
    let room = Room::new();
    for name in names {
        copy(&room, &released().join(name), name);
    }
    room
}

#[test]
fn failures_break_again_with_the_same_fingerprint() {
    let room = room_with(&["failures"]);
    for name in room.files("failures") {
        let stored: Value =
            serde_json::from_str(&room.read(&format!("failures/{name}"))).expect("JSON");
        let verdict = &stored["verdict"];
        let said = room.run("run --seeds 20 --bug vote-not-persisted raft/soak --format json");
        let run = said.ended(1).json();
        let broken = run["broken"].as_array().expect("a list");
        let same = |one: &&Value| {
            one["property"] == verdict["property"] && one["fingerprint"] == verdict["fingerprint"]
        };
        assert!(broken.iter().any(|one| same(&one)), "{name}: {}", verdict["fingerprint"]);
        let replayed = room.run(&format!("replay failures/{name}"));
        assert!(matches!(replayed.code, Some(1 | 4)), "{name}: {}", replayed.err);
        assert!(replayed.out.contains("monotonicity"), "{}", replayed.out);
    }
}

#[test]
fn no_failure_looks_edited() {
    let mut files = Vec::new();
    gather(&released(), &mut files);
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));

    let mut count = 0;
    for file in files {
        let text = fs::read_to_string(&file).expect("a file");
        let Ok(stored) = serde_json::from_str::<Value>(&text) else { continue };
        if stored["schema"] != runner::failure::SCHEMA {
            continue;
        }
        let failure = Failure::read(text.as_bytes()).expect("a failure");
        assert!(failure.is_as_written(), "{}: {}", file.display(), failure.why_it_departs());
        count += 1;

        // Only this fingerprint included the circumstances of its violation.
        let fingerprint = &stored["verdict"]["fingerprint"];
        let is_kept = *fingerprint == failure.verdict.fingerprint;
        assert_eq!(is_kept, fingerprint != "53419c", "{}", file.display());
    }
    assert!(count >= 24, "{count}");
}

#[test]
fn failures_of_the_second_version_replay_with_their_stories() {
    let room = room_with(&["764ff8a/failures"]);
    let files = room.files("764ff8a/failures");
    let names: Vec<_> = files.iter().filter_map(|name| name.strip_suffix(".json")).collect();
    assert_eq!(names.len(), 4);
    for name in names {
        let counterexample = room.read(&format!("764ff8a/failures/{name}.txt"));
        let headline =
            counterexample.lines().find(|line| line.contains(" failed in seed ")).expect(name);
        let replayed = room.run(&format!("replay 764ff8a/failures/{name}.json")).ended(1);

        let (start, _) = headline.split_once(" at ").expect(headline);
        assert!(replayed.out.contains(start), "{headline}: {}", replayed.out);
    }
}

#[test]
fn failures_of_the_third_version_fail_again() {
    let room = room_with(&["6966a68e/failures"]);
    for (property, fingerprint) in [("fenced", "0365ec"), ("mutual-exclusion", "53419c")] {
        let file = format!("6966a68e/failures/etcd-swarm-{property}-{fingerprint}.json");
        let replayed = room.run(&format!("replay {file}"));
        assert!(matches!(replayed.code, Some(1 | 4)), "{file}: {}", replayed.err);
        assert!(replayed.out.contains(&format!("{property} failed")), "{}", replayed.out);
    }
}

#[test]
fn a_failure_of_the_sixth_version_and_its_reduced_scenario_fail_again() {
    let room = room_with(&["2059e44e/failures"]);
    let name = "2059e44e/failures/raft-swarm-monotonicity-65edc3";
    let replayed = room.run(&format!("replay {name}.json"));
    assert!(matches!(replayed.code, Some(1 | 4)), "{}", replayed.err);
    assert!(replayed.out.contains("monotonicity"), "{}", replayed.out);
    let run = room.run(&format!("run {name}.toml --format json")).ended(1).json();
    assert_eq!(run["broken"][0]["fingerprint"], "65edc3");
}

#[test]
fn a_failure_of_the_ninth_version_and_its_shrunk_scenario_fail_again() {
    // The corpus has the same file as the folder of failures had.
    let room = room_with(&["d222d660/corpus", "d222d660/failures"]);
    let name = "raft-nightly-7963-monotonicity-65edc3";
    let replayed = room.run(&format!("replay d222d660/corpus/{name}.json"));
    assert!(matches!(replayed.code, Some(1 | 4)), "{}", replayed.err);
    assert!(replayed.out.contains("monotonicity"), "{}", replayed.out);

    let run = room.run(&format!("run d222d660/failures/{name}.toml --format json")).ended(1).json();
    assert_eq!(run["broken"][0]["fingerprint"], "65edc3");
}

#[test]
fn failures_of_an_own_saga_and_their_reduced_scenarios_fail_again() {
    let room = room_with(&["d34c86ab/failures"]);
    for (property, fingerprint) in [("steps-once", "f76045"), ("saga-atomicity", "d03982")] {
        let name = format!("d34c86ab/failures/own-saga-trip-8555-{property}-{fingerprint}");

        // The seed now gives other sagas. The shrunk scenario lists its own, so it still fails.
        let replayed = room.run(&format!("replay {name}.json"));
        assert!(replayed.err.contains("whose runs are different"), "{}", replayed.err);
        assert!(matches!(replayed.code, Some(0 | 1 | 4)), "{}", replayed.err);

        let run = room.run(&format!("run {name}.toml --format json")).ended(1).json();
        let broken = run["broken"].as_array().expect("a list");
        assert!(broken.iter().any(|found| found["fingerprint"] == fingerprint), "{broken:?}");
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_failures_of_two_phase_commit_and_their_shrunk_scenarios_fail_again() {
    let room = room_with(&["317a4b36/failures"]);
    for (property, fingerprint) in [("write-ahead", "87dfed"), ("outcomes-agree", "4ced25")] {
        let name = format!("317a4b36/failures/two-phase-commit-swarm-{property}-{fingerprint}");
        let replayed = room.run(&format!("replay {name}.json"));
        assert!(matches!(replayed.code, Some(1 | 4)), "{}", replayed.err);
        assert!(replayed.out.contains(property), "{}", replayed.out);

        let run = room.run(&format!("run {name}.toml --format json")).ended(1).json();
        let broken = run["broken"].as_array().expect("a list");
        assert!(broken.iter().any(|found| found["fingerprint"] == fingerprint), "{broken:?}");
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_scenario_with_the_old_title_of_shrink_is_replaced_like_one_with_the_new_title() {
    let room = crate::overwriting::project();
    for (title, code) in [
        ("linearizable fails: shrunk from fails.toml", 0),
        ("linearizable fails: reduced from fails.toml", 0),
        ("A scenario of the user", 2),
    ] {
        let stored = format!("title = \"{title}\"\nprotocol = \"unreplicated\"\n");
        room.write("small.toml", &stored);
        room.run("shrink failure.json --runs 5 -o small.toml").ended(code);
        assert_eq!(room.read("small.toml") == stored, code == 2, "{title}");
    }
}

#[test]
fn a_known_failure_is_still_accepted() {
    let room = room_with(&["317a4b36/known.toml"]);
    let run = room.run("run 317a4b36/known.toml --format json").ended(0).json();
    assert_eq!(run["verdict"], "holds");

    let known = &run["known-failures"][0];
    assert_eq!(known["name"], "vote");
    assert_eq!(known["property"], "monotonicity");
    assert!(known["runs"].as_u64().is_some_and(|runs| runs > 0), "{known}");
}

#[test]
fn reads_from_the_nearest_node_still_meet_their_expectation() {
    let room = room_with(&["317a4b36/nearest.toml"]);
    let runs = room.run("run 317a4b36/nearest.toml --format json").ended(0).json_lines();
    assert_eq!(runs.len(), 2);
    for run in runs {
        assert_eq!(run["verdict"], "holds");
        assert_eq!(run["expectations"][0]["text"], "response-time.p99 < 2s");
        assert_eq!(run["expectations"][0]["met"], true);
    }
}

#[test]
fn own_sites_own_sagas_and_starting_states_still_run() {
    let room = room_with(&["d34c86ab/scenarios"]);
    for name in ["given-figure-7", "given-figure-8", "matrix", "own-saga", "regions"] {
        room.run(&format!("run d34c86ab/scenarios/{name}.toml --seeds 1")).ended(0);
    }
}

#[test]
fn the_table_of_a_comparison_keeps_its_columns() {
    let room = room_with(&["d34c86ab/scenarios", "d34c86ab/compare.table.csv"]);
    room.run("compare d34c86ab/scenarios/regions.toml --seeds 1 -o new.table.csv").ended(0);

    let old = room.read("d34c86ab/compare.table.csv");
    assert!(room.read("new.table.csv").starts_with(old.lines().next().expect("a header")));
}

#[test]
fn a_stored_order_of_events_fails_again() {
    let file = "432139ae/failures/raft-explore-monotonicity-65edc3.json";
    let replayed = room_with(&[file]).run(&format!("replay {file}")).ended(1);
    assert!(replayed.out.contains("lost its vote for n1"), "{}", replayed.out);
}

#[test]
fn regressions_keep_their_verdict() {
    for (folder, property) in [
        ("regressions", "monotonicity"),
        ("764ff8a/regressions", "monotonicity"),
        ("6966a68e/regressions", "fenced"),
        ("d222d660/regressions", "monotonicity"),
    ] {
        let room = room_with(&[folder]);
        for name in room.files(folder) {
            let said = room.run(&format!("run {folder}/{name}")).ended(1);
            assert!(said.out.contains(&format!("{property} failed")), "{name}: {}", said.out);
        }
    }
}

#[test]
fn shares_of_later_versions_can_be_merged() {
    for (version, result) in
        [("764ff8a", "swim/swarm: all 4 runs"), ("6966a68e", "all 8 runs kept")]
    {
        let [first, second] = [1, 2].map(|share| format!("{version}/share-{share}.json"));
        let merged = room_with(&[&first, &second]).run(&format!("merge {first} {second}")).ended(0);
        assert!(merged.out.contains(result), "{}", merged.out);
    }
}

#[test]
fn shards_of_the_ninth_version_can_be_merged() {
    let room = room_with(&["d222d660/shard-1.json", "d222d660/shard-2.json"]);
    let merged = room.run("merge d222d660/shard-1.json d222d660/shard-2.json --format json");
    assert_eq!(merged.ended(0).json()["seeds"]["held"], 8);
}

#[test]
fn corpora_of_the_ninth_version_go_on() {
    let room = room_with(&["d222d660"]);
    room.write("nightly.toml", room.read("d222d660/nightly.toml"));

    // Only the corpus knows of the planted bug.
    let said = room.run("fuzz nightly.toml --seeds 1 --no-shrink --corpus d222d660/corpus");
    let said = said.ended(1);
    assert!(said.out.contains("1 old bug: monotonicity"), "{}", said.out);

    // A shard names the digest of the inputs that its search started with.
    let words = "fuzz nightly.toml --seeds 2 --search guided --corpus d222d660/guided-corpus";
    room.run(&format!("{words} --json shard.json")).ended(0);
    let shard: Value = serde_json::from_str(&room.read("shard.json")).expect("JSON");
    assert_eq!(shard["targets"][0]["corpus"].as_str().map(str::len), Some(16));
}

#[test]
fn shares_can_be_merged_and_a_corpus_goes_on() {
    let room = room_with(&["share-1.json", "share-2.json", "corpus"]);
    let merged = room.run("merge share-1.json share-2.json").ended(0);
    assert!(merged.out.contains("two-phase-commit/swarm"), "{}", merged.out);
    let said = room.run("fuzz --protocol raft --seeds 1 --corpus corpus");
    assert!(said.out.contains("65edc3") || said.out.contains("monotonicity"), "{}", said.out);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_every_scenario_that_shipped_is_still_valid() {
    let mut files = Vec::new();
    gather(&released().join("scenarios"), &mut files);
    gather(&released().join("764ff8a/scenarios"), &mut files);
    gather(&released().join("6966a68e/scenarios"), &mut files);
    gather(&released().join("432139ae/scenarios"), &mut files);
    gather(&released().join("cb6a3f98/scenarios"), &mut files);
    gather(&released().join("2059e44e/scenarios"), &mut files);
    gather(&released().join("317a4b36/scenarios"), &mut files);
    assert!(files.len() > 300, "{}", files.len());
    let room = Room::new();
    files.sort();
    for file in support::one_in(15, files) {
        let file = file.to_string_lossy();
        let said = room.run_words(&["run", &file, "--dry-run"]);
        assert_eq!(said.code, Some(0), "{file}: {}", said.err);
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_results_in_json_have_all_fields_that_they_had() {
    let room = room_with(&["764ff8a/stale.jsonl", "2059e44e/scenarios", "d34c86ab", "317a4b36"]);
    room.write("nightly.toml", fs::read(released().join("d222d660/nightly.toml")).expect("a file"));
    for (file, command, code) in [
        ("minority-leader-20.json", "run raft/minority-leader --seeds 20", 0),
        ("764ff8a/expiry-pause-3.json", "run locks/expiry-pause --seeds 3", 0),
        ("764ff8a/stale.check.json", "check 764ff8a/stale.jsonl", 1),
        ("6966a68e/minority-leader-3.json", "run raft/minority-leader --seeds 3", 0),
        ("6966a68e/compare.json", "compare raft pbft --seeds 0..6", 0),
        ("432139ae/minority-leader-3.json", "run raft/minority-leader --seeds 3", 0),
        ("432139ae/explore.json", "explore raft --bug vote-not-persisted", 1),
        ("cb6a3f98/compare.json", "compare bully ring --seeds 0..3", 0),
        ("2059e44e/run.json", "run 2059e44e/scenarios/rivals.toml", 0),
        ("2059e44e/fuzz.json", "fuzz raft/swarm --bug vote-not-persisted --seeds 10..20", 1),
        ("2059e44e/compare.json", "compare bully raft --seeds 0..3", 0),
        ("d34c86ab/run.json", "run d34c86ab/scenarios/matrix.toml --seeds 2", 0),
        ("d34c86ab/fuzz.json", "fuzz d34c86ab/trip.toml --seeds 20", 1),
        ("d34c86ab/compare.json", "compare d34c86ab/scenarios/regions.toml --seeds 0..20", 0),
        ("317a4b36/known.json", "run 317a4b36/known.toml", 0),
        ("317a4b36/fuzz.json", "fuzz two-phase-commit --bug decide-before-force --seeds 120", 1),
        ("317a4b36/compare.json", "compare 317a4b36/nearest.toml --seeds 0..3", 0),
        ("d222d660/run.json", "run multi-paxos/soak --seeds 3", 0),
        ("d222d660/fuzz.json", "fuzz nightly.toml --bug vote-not-persisted --seeds 12", 1),
        ("d222d660/compare.json", "compare raft multi-paxos --seeds 0..3", 0),
    ] {
        let old = fs::read_to_string(released().join(file)).expect("a file");
        let old = old.lines().next().expect("a line");
        match command.split(' ').next() {
            Some("run" | "fuzz") => drop(serde_json::from_str::<Run>(old).expect(file)),
            Some("compare") => drop(serde_json::from_str::<Compared>(old).expect(file)),
            Some("explore") => drop(serde_json::from_str::<Output>(old).expect(file)),
            _ => drop(serde_json::from_str::<Checked>(old).expect(file)),
        }
        let old: Value = serde_json::from_str(old).expect("JSON");
        let new = room.run(&format!("{command} --format json")).ended(code).json();
        assert_eq!(old["verdict"], new["verdict"], "{file}");
        if let Some(verdict) = old["overview"].get("verdict") {
            assert_eq!(*verdict, new["overview"]["verdict"], "{file}");
        }
        let mut found = Vec::new();
        missing(&old, &new, "", &mut found);
        missing_measures(&old, &new, "", &mut found);
        assert!(found.is_empty(), "{file}: {found:?}");
    }
}

/// Collects the measures that a list of older JSON has, and the same list of the new one lacks. Scripts find an entry
/// by its measure.
fn missing_measures(old: &Value, new: &Value, at: &str, found: &mut Vec<String>) {
    fn measure<'a>(entry: &'a Value, at: &str) -> Option<&'a str> {
        let name = entry["name"].as_str().filter(|_| at.ends_with(".measures"));
        entry["measure"].as_str().or(name)
    }

    for (key, value) in old.as_object().into_iter().flatten() {
        missing_measures(value, &new[key], &format!("{at}.{key}"), found);
    }
    for (index, entry) in old.as_array().into_iter().flatten().enumerate() {
        let Some(name) = measure(entry, at) else {
            missing_measures(entry, &new[index], &format!("{at}[{index}]"), found);
            continue;
        };
        let mut entries = new.as_array().into_iter().flatten();
        if !entries.any(|now| measure(now, at) == Some(name)) {
            found.push(format!("{at}: {name}"));
        }
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_released_json_is_valid_under_the_schema_of_today() {
    let mut files = Vec::new();
    gather(&released(), &mut files);
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));

    let room = Room::new();
    let mut validators = BTreeMap::new();
    for file in files {
        let text = fs::read_to_string(&file).expect("a file");
        for value in serde_json::Deserializer::from_str(&text).into_iter::<Value>() {
            let value = value.expect("JSON");
            let name = value["schema"].as_str().or(value["format"].as_str()).expect("a format");
            let name = name.trim_start_matches("splitbrain.").trim_end_matches("/1").to_owned();

            // Only `merge` reads shares, so they have no schema.
            if name != "campaign" {
                let validator = validators.entry(name);
                validator.or_insert_with_key(|name| cli::validator(&room, name)).accepts(&value);
            }
        }
    }
    for name in ["check", "compared", "explore", "failure", "run"] {
        assert!(validators.contains_key(name), "{name}");
    }
}

#[test]
fn a_scenario_with_the_metric_of_another_protocol_opens() {
    let room = Room::new();
    let start = "title = 'Old'\nprotocol = 'raft'\nnodes = 3\nduration = '1s'\n";
    room.write("old.toml", format!("{start}expect.each.stale-gets = 0"));
    let run = room.run("run old.toml --seeds 1 --format json").ended(3).json();
    assert_eq!(run["expectations"][0]["met"], Value::Null);
    assert_eq!(run["verdict"], "not-judged");
}

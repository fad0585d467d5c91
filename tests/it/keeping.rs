//! No failure and no regression is lost, and `last` is the failure that was shown last.

use crate::sandbox::Room;
use serde_json::Value;
use sim_core::Rng;
use std::collections::BTreeSet;

/// They fail with the same property and the same fingerprint.
const BUGS: [&str; 2] = ["ack-client-before-commit", "follower-read-own-commit"];

const SPLIT: &str = "title = 'T'\nprotocol = 'raft'\nnodes = 3\nduration = '3s'\nseeds = 3
clients = { count = 2, load = 'register' }
faults = [{ at = '1s', cut = 'leader | rest', for = '1s' }]\n";

fn room() -> Room {
    let room = Room::new();
    room.write("s.toml", SPLIT);
    room
}

/// The paths of the files with this ending.
fn files(room: &Room, folder: &str, ending: &str) -> Vec<String> {
    let names = room.files(folder).into_iter().filter(|name| name.ends_with(ending));
    names.map(|name| format!("{folder}/{name}")).collect()
}

/// The planted bugs of the files in a folder that still fail.
fn failing_bugs(room: &Room, folder: &str, ending: &str) -> BTreeSet<&'static str> {
    let mut bugs = BTreeSet::new();
    for file in files(room, folder, ending) {
        room.run(&format!("replay {file} --failures scratch")).ended(1);
        bugs.extend(BUGS.into_iter().filter(|bug| room.read(&file).contains(bug)));
    }
    bugs
}

fn bug_of_last(room: &Room, options: &str) -> &'static str {
    let said = room.run(&format!("replay last {options}")).ended(1).out;
    BUGS.into_iter().find(|bug| said.contains(bug)).expect("a planted bug")
}

#[test]
fn two_bugs_with_one_symptom_keep_their_files_and_repetitions_add_none() {
    let room = room();
    let folders = [("failures", ".json"), ("corpus", ".json"), ("regressions", ".toml")];
    let night = || {
        for bug in BUGS {
            let search = "fuzz s.toml --corpus corpus --no-shrink --nearby 0";
            room.run(&format!("{search} --bug {bug}")).ended(1);
            room.run("shrink last --runs 20 --nearby 0 -o regressions/").ended(0);
        }
        folders.map(|(folder, _)| room.files(folder))
    };

    let first = night();
    assert_eq!(night(), first);
    let stems = Vec::from_iter(first[2].iter().map(|name| name.trim_end_matches(".toml")));
    assert!(stems[0].starts_with(stems[1]), "the bugs do not share a name: {stems:?}");
    for (folder, ending) in folders {
        assert_eq!(failing_bugs(&room, folder, ending), BUGS.into(), "{folder}");
    }
}

#[test]
fn an_edited_regression_is_never_replaced() {
    let room = room();
    room.run(&format!("run s.toml --bug {}", BUGS[0])).ended(1);
    for output in ["regressions/", "regressions/named.toml"] {
        let shrink = format!("shrink last --runs 20 --nearby 0 -o {output}");
        let before = files(&room, "regressions", ".toml");
        room.run(&shrink).ended(0);
        let mut new = files(&room, "regressions", ".toml").into_iter();
        let file = new.find(|file| !before.contains(file)).expect("a new file");
        let edited = room.read(&file) + "# See the ticket.\n";
        room.write(&file, &edited);

        room.run(&shrink).ended(0);
        room.run(&shrink).ended(0);
        assert_eq!(room.read(&file), edited);
        assert_eq!(room.files("regressions").len(), before.len() + 2);
    }
}

#[test]
fn a_file_that_cannot_be_read_is_not_replaced() {
    let room = room();
    let run = format!("run s.toml --bug {}", BUGS[0]);
    room.run(&run).ended(1);
    let file = &files(&room, "failures", ".json")[0];
    room.write(file, r#"{ "schema": "splitbrain.failure/99" }"#);

    room.run(&run).ended(1);
    assert!(room.read(file).contains("failure/99"));
    assert_eq!(bug_of_last(&room, ""), BUGS[0]);
}

#[test]
fn last_is_the_failure_that_was_shown_last_or_an_error() {
    let room = room();
    let [first, second] = BUGS;
    room.run(&format!("run s.toml --bug {first}")).ended(1);
    let file = &files(&room, "failures", ".json")[0];

    for shows in ["replay s.toml --seed 0", "run s.toml --failures other", "run s.toml"] {
        room.run(&format!("{shows} --bug {second}")).ended(1);
        assert_eq!([bug_of_last(&room, ""), bug_of_last(&room, "")], [second; 2], "{shows}");

        room.run(&format!("replay {file}")).ended(1);
        assert_eq!(bug_of_last(&room, ""), first, "{shows}");
    }
    assert_eq!(bug_of_last(&room, "--failures other"), second);

    let shrink = "--runs 5 --nearby 0";
    room.run(&format!("shrink s.toml --seed 0 --bug {second} {shrink}")).ended(0);
    assert_eq!(bug_of_last(&room, ""), second);
    room.run(&format!("shrink {file} {shrink}")).ended(0);
    assert_eq!(bug_of_last(&room, ""), first);

    // A comparison saves no failure.
    room.run(&format!("compare s.toml s.toml --bug {second}")).ended(1);
    for command in ["replay last", "shrink last"] {
        assert!(room.run(command).ended(2).err.contains("shown last has no file"));
    }
    room.run(&format!("run s.toml --bug {first}")).ended(1);
    room.run("run s.toml").ended(0);
    assert_eq!(bug_of_last(&room, ""), first);
}

#[test]
fn an_output_that_cannot_be_written_is_refused_before_the_first_run() {
    let room = room();
    room.write("plain", "x");
    room.write("c/raft-s-toml.inputs/file", "x");
    for line in [
        "fuzz s.toml --junit plain/r.xml",
        "fuzz s.toml --report plain/deep/r.html",
        "fuzz s.toml --json plain/r.json",
        "fuzz s.toml --json c",
        "fuzz s.toml --failures plain/f",
        "fuzz s.toml --corpus plain",
        "fuzz s.toml --search guided --corpus c",
        "run s.toml --measures plain/m.csv",
        "compare s.toml -o plain/c.md",
        "explore raft --junit plain/r.xml",
        "shrink s.toml --seed 0 -o plain/s.toml",
    ] {
        let said = room.run(line).ended(2);
        assert!(said.out.is_empty() && said.err.contains("directory"), "{line}: {}", said.err);
    }

    // The check itself leaves nothing behind.
    room.run("run s.toml --failures new/f").ended(0);
    assert_eq!(room.files(""), ["c", "plain", "s.toml"]);
}

#[test]
fn a_story_that_cannot_be_written_is_reported() {
    let room = room();
    let run = format!("run s.toml --bug {}", BUGS[0]);
    room.run(&run).ended(1);
    let counterexample = &files(&room, "failures", ".txt")[0];

    let other = self::room();
    other.write(&format!("{counterexample}/file"), "x");
    assert!(other.run(&run).ended(1).err.contains(&format!("cannot write {counterexample}")));
}

#[test]
fn sized_each_bug_that_was_ever_saved_still_replays() {
    for number in 0..support::sized(1, 6) {
        let (room, mut rng) = (room(), Rng::at(number));
        let mut saved = BTreeSet::new();
        let mut shrunk = BTreeSet::new();

        for _ in 0..support::sized(4, 8) {
            let bug = BUGS[rng.below(2) as usize];
            let options = format!("s.toml --seeds {}..+3 --nearby 0 --bug {bug}", rng.below(20));
            let line = match rng.below(3) {
                0 => format!("run {options}"),
                1 => format!("fuzz {options} --corpus corpus"),
                _ => {
                    room.run(&format!("fuzz {options} --json share.json --failures shard"));
                    "merge share.json".to_owned()
                }
            };

            let report: Vec<Value> = room.run(&format!("{line} --format json")).json_lines();
            if report.iter().all(|line| line["broken"][0].is_null()) {
                continue;
            }
            saved.insert(bug);
            if rng.below(2) == 0 {
                room.run("shrink last --runs 10 --nearby 0 -o regressions/").ended(0);
                shrunk.insert(bug);
            }
        }

        assert!(!saved.is_empty(), "sequence {number} has found nothing");
        assert_eq!(failing_bugs(&room, "failures", ".json"), saved, "sequence {number}");
        assert_eq!(failing_bugs(&room, "regressions", ".toml"), shrunk, "sequence {number}");
    }
}

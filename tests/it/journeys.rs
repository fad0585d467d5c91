//! The whole way of a user, for each main algorithm: `new`, `run`, `fuzz` with a bug, `replay last` and `compare`.
//!
//! Each journey is one golden file with the whole output, so a change shows as users will read it. `.ci/update`
//! rewrites these files.

use crate::sandbox::Room;
use std::collections::BTreeMap;

/// The most lines of a search that fails, and of its replay.
const FUZZ_LINES: usize = 90;
const REPLAY_LINES: usize = 80;

struct Journey {
    room: Room,
    /// The commands with their output.
    text: String,
    /// The commands that the outputs offer, each with the exit code that it must have.
    offered: BTreeMap<String, i32>,
}

impl Journey {
    /// Runs a command, and returns its output.
    fn run(&mut self, words: &str, code: i32) -> String {
        let out = self.room.run(words).ended(code).out;

        // The journey follows some offers itself, with fewer seeds.
        self.offered.retain(|offer, _| !words.starts_with(&format!("{offer} --seeds")));
        for line in out.lines() {
            if let Some((_, offer)) = line.split_once("  splitbrain ") {
                self.offered.insert(offer.to_owned(), code);
            }
        }

        self.text += &format!("$ splitbrain {words}\n");
        self.text.extend(out.split_inclusive('\n').map(as_on_unix));
        self.text.push('\n');
        out
    }
}

/// On Windows, the two kinds of quotes change places in a command, and a list such as `bully,ring` needs quotes.
fn as_on_unix(line: &str) -> String {
    if !cfg!(windows) || !line.contains("  splitbrain ") {
        return line.to_owned();
    }

    let mut text = String::new();
    for (index, part) in line.split('"').enumerate() {
        let is_quoted = index % 2 == 1;
        let is_list = part.chars().all(|c| c.is_ascii_alphanumeric() || "-,".contains(c));
        let quote = if is_quoted && !is_list { "'" } else { "" };
        text += &format!("{quote}{}{quote}", part.replace('\'', "\""));
    }
    text
}

/// The line with the violation, which must be one of the first six.
fn violation(out: &str) -> &str {
    out.lines().take(6).find(|line| line.contains(" failed at ")).expect(out)
}

fn journey(name: &str, bug: &str, rival: &str) {
    let mut journey = Journey { room: Room::new(), text: String::new(), offered: BTreeMap::new() };
    journey.run(&format!("new {name}"), 0);
    journey.run(&format!("run {name}.toml --seeds 3"), 0);
    let found = journey.run(&format!("fuzz {name}.toml --bug {bug} --seeds 3"), 1);
    let replayed = journey.run("replay last", 1);
    journey.run(&format!("compare {name},{rival} --seeds 2"), 0);

    // Rewriting a golden file must not hide a violation of these rules.
    assert_eq!(violation(&found), violation(&replayed));
    assert!(found.lines().count() <= FUZZ_LINES, "{found}");
    assert!(replayed.lines().count() <= REPLAY_LINES, "{replayed}");

    assert!(journey.offered.len() >= 4, "{:?}", journey.offered);
    for (offer, code) in &journey.offered {
        journey.room.paste(&format!("splitbrain {offer}")).ended(*code);
    }

    insta::assert_snapshot!(name, journey.text);
}

#[test]
fn raft() {
    journey("raft", "vote-ignores-log", "paxos");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_paxos() {
    journey("paxos", "own-value-despite-promises", "fast-paxos");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_pbft() {
    journey("pbft", "commit-quorum-f-plus-one", "raft");
}

#[test]
fn bully() {
    journey("bully", "bully-no-wait-timer", "ring");
}

#[test]
fn ring() {
    journey("ring", "ring-list-duplicate", "raft");
}

#[test]
fn two_phase_commit() {
    journey("two-phase-commit", "decide-before-force", "saga");
}

#[test]
fn saga() {
    journey("saga", "compensate-forward-order", "saga-choreographed");
}

//! A scenario accepts exactly the failures that it lists.

use super::generate::{self, Code, Faults};
use super::{demand, for_all, run};
use crate::sandbox::Room;
use reports::junit;
use serde_json::{Value, json};
use sim_core::judge::Source;
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;
use std::collections::BTreeSet;

/// The property, the fingerprint and the seed of each failure.
fn failures(summary: &Summary) -> BTreeSet<(String, String, u64)> {
    summary
        .failures()
        .map(|one| (one.property.clone(), one.fingerprint.clone(), one.seed))
        .collect()
}

#[test]
fn sized_a_known_failure_hides_no_other_and_is_no_evidence() {
    for_all(31, 12, |rng| {
        let mut made = generate::scenario(rng, Code::WithBug, Faults::Covered);
        let Some(before) = run(&made).filter(|it| it.seeds.broken > 0) else { return Ok(false) };
        let mut left = failures(&before);

        let accepts_all = generate::percent(rng, 50);
        let mut known_seeds = BTreeSet::new();
        for (property, print, _) in left.clone() {
            if accepts_all || known_seeds.is_empty() {
                made["known-failures"][format!("f{print}")] =
                    json!({ "property": property, "fingerprint": print, "reason": "planted" });
                known_seeds.extend(left.iter().filter(|it| it.1 == print).map(|it| it.2));
                left.retain(|it| it.1 != print);
            }
        }

        let made = &made;
        let after = run(made).ok_or("the entries are refused")?;
        let found = failures(&after);
        demand(found.is_superset(&left), "all other failures count", made)?;
        demand((after.verdict() == Verdict::Broken) != found.is_empty(), "only they do", made)?;

        // A run with only known failures gets the controls for its excuses.
        let was_excused = |property: &String| before.excuses.iter().any(|it| it.0 == *property);
        demand(found.difference(&left).all(|it| was_excused(&it.0)), "none is new", made)?;

        let counted: u64 = after.known_failures.iter().map(|known| known.runs).sum();
        demand(counted as usize + left.len() == failures(&before).len(), "each is counted", made)?;

        let other_runs = after.seeds.run - known_seeds.len() as u64;
        let is_evidence = after.properties.iter().any(|counts| counts.held > other_runs);
        demand(!is_evidence && after.seeds.held == before.seeds.held, "it is no evidence", made)?;
        let is_written = |source| matches!(source, Source::Fault | Source::Setting | Source::Bug);
        let checks = after.judgement().checks;
        let is_green = checks.iter().all(|check| !check.withholds() || is_written(check.source));
        demand(other_runs > 0 || !found.is_empty() || is_green, "it keeps the build green", made)?;

        let report = junit::report(&[], &[(&after, Vec::new())]);
        let cases = report.matches("name=\"known failure ").count();
        demand(cases == after.known_failures.len(), "JUnit shows each", made)?;
        demand(report.contains("<failure ") != found.is_empty(), "JUnit agrees", made)?;
        Ok(true)
    });
}

/// Only the seeds with a cut have two leaders.
const SCENARIO: &str = r#"
title    = "Two leaders"
protocol = "bully"
nodes    = 3
duration = "3s"
seeds    = 8
faults   = [{ at = "1s", cut = "n3 | rest", for = "1ms..1s" }]
expect   = { holds = ["one-leader"] }
"#;

fn entry(name: &str, keys: &str) -> String {
    format!("[known-failures.{name}]\nproperty = 'one-leader'\nreason = 'no quorum'\n{keys}\n")
}

#[test]
fn each_command_accepts_a_known_failure_except_compare() {
    let room = Room::new();
    room.write("s.toml", SCENARIO);
    let found = room.run("fuzz s.toml --corpus c --no-shrink --format json").ended(1).json();

    let first = &found["broken"][0];
    let split = entry("split", &format!("fingerprint = {}", first["fingerprint"]));
    room.write("s.toml", [SCENARIO, &split, &entry("old", "message = 'fixed'")].concat());

    for share in [1, 2] {
        room.run(&format!("fuzz s.toml --shard {share}/2 --json {share}.json")).ended(0);
    }
    for command in ["run s.toml --strict", "fuzz s.toml --corpus c", "merge 1.json 2.json"] {
        let result = room
            .run(&format!("{command} --format json"))
            .ended(0)
            .json_lines()
            .pop()
            .expect("a report");
        let known = &result["known-failures"];
        assert_eq!(result["verdict"], "holds", "{command}");
        assert_eq!(known[0]["first-seed"], Value::Null, "{command}");
        assert_eq!(known[1]["runs"], found["seeds"]["broken"], "{command}");
    }

    // A limit on all runs is still due.
    room.run("run s.toml --set expect.all.elections=>=99999").ended(1);

    let report = room.run("run s.toml").ended(0).out;
    let replay = room.run(&format!("replay s.toml --seed {}", first["seed"])).ended(0).out;
    let heads = [report.split("\n\n").next(), replay.split("\nHow it happened").next()];
    insta::assert_snapshot!(heads.map(Option::unwrap).join("\n\n"));

    let compared = room.run("compare s.toml ring --format json").out;
    assert!(compared.contains(first["why"].as_str().expect("a text")), "{compared}");
}

#[test]
fn an_entry_that_would_accept_too_much_is_refused() {
    let room = Room::new();
    let mut errors = String::new();
    for section in [
        entry("a", ""),
        entry("a", "message = ' '"),
        entry("a", "fingerprint = 'abc'"),
        entry("a", "message = 'leads'").replace("one-leader", "one-leeder"),
        entry("a", "message = 'leads'").replace("reason = 'no quorum'\n", ""),
        "[[known-failures]]\nproperty = 'one-leader'".to_owned(),
    ] {
        room.write("s.toml", [SCENARIO, &section].concat());
        errors += &room.run("run s.toml").refused().err;
    }
    insta::assert_snapshot!(errors);
}

/// Both of these bugs show as stale reads with the same wording.
const STALE: &str = "title = 'T'\nprotocol = 'raft'\nnodes = 3\nduration = '3s'\nseeds = 30
clients = { count = 3, load = 'register', reads = 'any', think = '20ms..60ms' }
raft = { reads = 'read-index' }
nemesis = { kinds = ['crash', 'cut'], every = '200ms..600ms', for = '200ms..900ms' }\n";
const EARLY: &str = "ack-client-before-commit";
const LOCAL: &str = "follower-read-own-commit";

fn accept(room: &Room, keys: &str) {
    let entry = format!("[known-failures.a]\nproperty = 'linearizable'\nreason = 'open'\n{keys}");
    room.write("s.toml", [STALE, &entry].concat());
}

fn search(room: &Room, bugs: &[&str], exit: i32) {
    let bugs = bugs.join(",");
    room.run(&format!("fuzz s.toml --no-shrink --seeds 100..+30 --bug {bugs}")).ended(exit);
}

/// Saves a shrunk failure of a bug as `w.toml`.
fn witness(room: &Room, bug: &str) {
    room.write("s.toml", STALE);
    let found = room.run(&format!("fuzz s.toml --bug {bug} --format json")).ended(1).json();
    room.write("w.toml", room.read(found["bugs"][0]["witnesses"][0].as_str().expect("a file")));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_witness_with_a_planted_bug_accepts_only_this_bug() {
    let room = Room::new();
    witness(&room, EARLY);
    accept(&room, "witness = 'w.toml'");
    search(&room, &[EARLY], 0);
    search(&room, &[LOCAL], 1);
    search(&room, &[EARLY, LOCAL], 1);

    accept(&room, "witness = 'missing.toml'");
    room.run("run s.toml --seeds 2").ended(3);
    assert!(room.run(&format!("run s.toml --bug {EARLY}")).ended(1).out.contains("missing.toml"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_witness_accepts_each_wording_but_only_while_it_fails() {
    // Both bugs violate write-ahead first, the second in each run.
    let room = Room::new();
    let (rare, frequent) = ("checkpoint-leaves-doubt-out", "decide-before-force");
    let search =
        |bugs: &str| room.run(&format!("fuzz s.toml --no-shrink --seeds 1080..+40 --bug {bugs}"));

    accept_like_a_real_bug(&room, rare);
    search(rare).ended(0);
    search(frequent).ended(1);
    search(&format!("{rare},{frequent}")).ended(1);

    // The witness alone leaves no run in which another bug could show.
    accept_like_a_real_bug(&room, frequent);
    search(frequent).ended(3);
}

/// Accepts a bug of two-phase commit with witnesses that do not say which bug was planted.
fn accept_like_a_real_bug(room: &Room, planted: &str) {
    let swarm = scenarios::library::named("two-phase-commit/swarm").expect("a scenario").text;
    room.write("s.toml", swarm);

    // A bug can violate several properties first, and each needs its entry. So search the seeds of the test.
    let search = format!("fuzz s.toml --seeds 1080..+40 --bug {planted} --format json");
    let found = room.run(&search).ended(1).json();

    let mut scenario = swarm.to_owned();
    for (number, bug) in found["bugs"].as_array().expect("bugs").iter().enumerate() {
        let witness = room.read(bug["witnesses"][0].as_str().expect("a file"));
        room.write(&format!("{number}.toml"), witness.replace(&format!("[\"{planted}\"]"), "[]"));
        let keys = format!("property = {}\nwitness = '{number}.toml'", bug["property"]);
        scenario += &format!("\n[known-failures.k{number}]\n{keys}\nreason = 'open'\n");
    }
    room.write("s.toml", scenario);
}

#[test]
fn options_that_avoid_a_bug_expose_another_one_with_its_symptom() {
    let room = Room::new();
    accept(&room, "avoid.raft.reads = 'log'");
    search(&room, &[LOCAL], 0);
    search(&room, &[LOCAL, EARLY], 1);

    for (keys, place) in [("raft.raeds", "avoid.raft"), ("rafd.reads", "avoid.rafd")] {
        accept(&room, &format!("avoid.{keys} = 'log'"));
        let error = room.run("run s.toml").refused().err;
        assert!(error.contains(place), "{error}");
    }
}

#[test]
fn a_symptom_alone_cannot_show_that_no_other_bug_has_it() {
    let room = Room::new();
    accept(&room, "message = 'returned'");
    search(&room, &[LOCAL], 3);
    room.run(&format!("run s.toml --seeds 2 --bug {LOCAL}")).ended(3);

    // The same holds if the scenario itself plants both bugs.
    let both = format!("raft = {{ bugs = ['{LOCAL}', '{EARLY}'],");
    room.write("s.toml", room.read("s.toml").replace("raft = {", &both));
    room.run("run s.toml --seeds 2").ended(3);
}

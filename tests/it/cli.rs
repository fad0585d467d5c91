//! Every command: its text and JSON output, and its exit codes.

use crate::sandbox::{Room, SMALL, read_back, reads};
use insta::assert_snapshot;
use results::json::trace::Line;
use results::json::{Output, Run};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use support::Peer;

#[test]
fn help_is_a_table_of_contents() {
    let room = Room::new();
    assert_snapshot!("help", room.run("--help").ended(0).out);
    assert_snapshot!("help_of_run", room.run("run -h").ended(0).out);
    assert_eq!(room.run("-h").ended(0).out, room.run("--help").out);
    let version = room.run("--version").ended(0).out;
    assert_eq!(version.trim_end(), concat!("splitbrain ", env!("CARGO_PKG_VERSION")));
}

/// The JSON keys of each entry, for every kind of list.
const KINDS: [(&str, &[&str]); 11] = [
    ("protocols", &["name", "summary", "promises"]),
    ("scenarios", &["name", "title", "protocols", "claim", "path"]),
    ("bugs", &["id", "protocol", "summary", "breaks", "needs", "origin"]),
    ("properties", &["name", "protocol", "promised", "summary"]),
    ("faults", &["name", "summary"]),
    ("targets", &["name", "summary"]),
    ("events", &["name", "protocol"]),
    ("measures", &["name", "unit", "distribution", "summary"]),
    ("workloads", &["name", "protocol"]),
    ("topologies", &["name", "summary", "sites"]),
    ("exports", &["name", "summary"]),
];

fn list(room: &Room, what: &str) -> Vec<Value> {
    let listed = room.run(&format!("list {what} --format json")).ended(0).json();
    listed.as_array().expect("an array").clone()
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_lists_are_one_array_of_objects_with_the_keys_that_were_agreed_on() {
    let room = Room::new();
    for (kind, keys) in KINDS {
        let rows = list(&room, kind);
        assert!(!rows.is_empty(), "no {kind}");
        for row in &rows {
            for key in keys {
                assert!(row.get(key).is_some(), "{kind}: no {key} in {row}");
            }
        }
        let text = room.run(&format!("list {kind}")).ended(0).out;
        assert_eq!(text.lines().count(), rows.len(), "one line for each of {kind}");
        for row in &rows {
            let name = row["name"].as_str().or(row["id"].as_str()).expect("a name");
            assert!(text.contains(name), "{kind}: no {name} in the table");
        }
    }
}

#[test]
fn what_is_common_to_all_protocols_is_listed() {
    let room = Room::new();
    for kind in ["faults", "topologies"] {
        assert_snapshot!(format!("list_{kind}"), room.run(&format!("list {kind}")).out);
    }
}

#[test]
fn a_list_can_be_of_one_protocol_only() {
    let room = Room::new();
    let rows = room.run("list bugs --protocol raft --format json").ended(0).json();
    let rows = rows.as_array().expect("an array").clone();
    assert!(!rows.is_empty() && rows.iter().all(|row| row["protocol"] == "raft"));
    let said = room.run("list bugs --protocol rafd").refused();
    assert_snapshot!(said.err, @"error: there is no protocol `rafd`; did you mean `raft`?");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn sized_everything_that_is_listed_can_be_explained() {
    let room = Room::new();
    let explained = |what: &str| {
        let text = room.run_words(&["explain", what]).ended(0).out;
        assert!(text.trim().lines().count() >= 2, "{what} is hardly explained: {text}");
        text
    };
    for kind in ["protocols", "scenarios", "faults", "measures", "topologies"] {
        // Every name must be found.
        for row in support::one_in(15, list(&room, kind)) {
            let name = row["name"].as_str().expect("a name");
            assert!(explained(name).contains(name));
        }
    }
    for kind in ["bugs", "properties"] {
        for row in list(&room, kind).iter().step_by(support::sized(70, 7)) {
            let name = row["id"].as_str().or(row["name"].as_str()).expect("a name");
            let protocol = row["protocol"].as_str().expect("a protocol");
            let text = explained(&format!("{protocol}/{name}"));
            assert!(text.starts_with(&format!("{protocol}/{name}: ")), "{text}");
        }
    }
    assert_snapshot!("explain_variant", explained("survival/matrix@one-liar"));
    assert_snapshot!("explain_bug", explained("raft/vote-not-persisted"));
    assert_snapshot!("explain_property", explained("raft/linearizable"));
    assert_snapshot!("explain_measure", explained("failover"));
    assert_eq!(explained("vote-not-persisted"), explained("raft/vote-not-persisted"));
    for (what, part) in [
        ("crash", "crash = "),
        ("network", "topology: "),
        ("operations", "put x 1 @ n2"),
        ("faults", "  on: "),
        ("server.test", "  eventually: "),
        ("paxos", "`propose "),
        ("clients.reads", "\"nearest\""),
        ("faults.1.at", "faults.at: "),
        ("known-failures.stale.log", "known-failures.log: "),
        ("expect.each.failover.max", "failover: "),
    ] {
        assert!(explained(what).contains(part), "{what}: {}", explained(what));
    }
    room.run("explain clients.misspelt.count").refused();
    let said = room.run("explain nothing-at-all").refused();
    assert_snapshot!(said.err, @"error: nothing is called `nothing-at-all`; `splitbrain list` shows what exists");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn sized_explain_finds_each_key() {
    fn gather<'a>(schema: &'a Value, keys: &mut BTreeMap<&'a str, Vec<&'a str>>) {
        for (name, key) in schema["properties"].as_object().into_iter().flatten() {
            if let Some(about) = key["description"].as_str() {
                keys.entry(name).or_default().push(about);
            }
        }
        let fields = schema.as_object().into_iter().flat_map(|fields| fields.values());
        for inner in fields.chain(schema.as_array().into_iter().flatten()) {
            gather(inner, keys);
        }
    }

    let room = Room::new();
    let schema = room.run("schema scenario").ended(0).json();
    let mut keys = BTreeMap::new();
    gather(&schema, &mut keys);
    assert!(keys.len() > 300, "{}", keys.len());

    for name in support::one_in(40, keys.keys()) {
        let said = room.run_words(&["explain", name]).ended(0);
        assert!(!said.out.contains("]("), "{name} has a raw link: {}", said.out);
    }
    for name in ["terminals", "warm-up", "finally", "timeout", "tolerate", "voted-for"] {
        let said = room.run_words(&["explain", name]).ended(0).out;
        let shown = Vec::from_iter(said.split_whitespace());
        let is_shown = |about: &&str| {
            let words = Vec::from_iter(about.split_whitespace());
            shown.windows(words.len()).any(|part| part == words)
        };
        assert!(keys[name].iter().any(is_shown), "{name}: {said}");
    }
    assert!(room.run("explain terminls").refused().err.contains("`terminals`"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_what_new_writes_runs_and_is_never_written_over() {
    let seeds = support::sized(1, 2);
    let room = Room::new();
    for row in list(&room, "protocols") {
        let name = row["name"].as_str().expect("a name");
        // They need Python, so `tests/programs` runs them.
        if ["program", "server"].contains(&name) {
            continue;
        }
        let file = format!("{name}.toml");
        let said = room.run(&format!("new {file} --protocol {name}")).ended(0);
        let wrote =
            format!("Wrote {file}, a scenario for {name}\nRun it:  splitbrain run {file}\n");
        assert_eq!(said.out, wrote);
        assert_eq!(room.run(&format!("new --protocol {name}")).ended(0).out, room.read(&file));
        let said = room.run(&format!("run {file} --seeds {seeds} --format json")).ended(0);
        // These two can be silent for as long as the cut lasts.
        let max = usize::from(["snapshots", "zookeeper-recipes"].contains(&name));
        let is_random = room.read(&file).contains("\n[nemesis]");
        assert!(
            is_random || said.json()["idle"].as_array().expect("a list").len() <= max,
            "{name}"
        );
    }
    room.run("new raft.toml").refused();
    assert_snapshot!("new", room.run("new --protocol raft").out);
    let said = room.run("new --protocol spanner").refused();
    assert!(said.err.starts_with("error: there is no protocol `spanner`; the protocols are raft"));
}

pub fn validator(room: &Room, what: &str) -> Peer {
    Peer::schema(&room.run(&format!("schema {what}")).ended(0).json())
}

fn json_of(toml: &str) -> Value {
    serde_json::to_value(toml::from_str::<toml::Table>(toml).expect("TOML")).expect("JSON")
}

#[test]
fn sized_the_scenario_schema_takes_what_the_command_takes() {
    let room = Room::new();
    let mut schema = validator(&room, "scenario");
    assert_eq!(room.run("schema").out, room.run("schema scenario").out);
    for built_in in support::one_in(30, scenarios::library::LIBRARY) {
        schema.accepts(&json_of(built_in.text));
        let text = room.run_words(&["explain", built_in.name]).ended(0).out;
        assert!(text.contains(built_in.text.trim_end()), "{}: {text}", built_in.name);
    }
    schema.accepts(&json_of(&room.run("new").out));
    schema.accepts(&json_of(SMALL));
    for (right, wrong) in [
        ("nodes    = 3", "nodes    = \"three\""),
        ("nodes    = 3", "nodez    = 3"),
        ("crash = \"leader\"", "crush = \"leader\""),
        ("think = \"20ms..60ms\"", "think = true"),
    ] {
        assert!(SMALL.contains(right));
        schema.refuses(&json_of(&SMALL.replace(right, wrong)));
    }
    // These keys refer to shared parts of the schema.
    for (key, right, wrong) in [
        ("swarm.nodes", "[3, 5]", "['three']"),
        ("swarm.network.loss", "['1%']", "[true]"),
        ("sweep.clients.count", "[1, 2]", "[true]"),
        ("variants.v.expect.each.latency", "{ p99 = '< 1s' }", "{ p98 = '< 1s' }"),
        ("variants.v.expect.holds", "['linearizable']", "['linear']"),
    ] {
        schema.accepts(&json_of(&format!("{key} = {right}\n{SMALL}")));
        schema.refuses(&json_of(&format!("{key} = {wrong}\n{SMALL}")));
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_what_is_printed_for_machines_fits_its_schema() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let run = room.run("run small.toml raft/minority-leader --seeds 2 --format json").ended(0);
    let runs = run.json_lines();
    assert_eq!(runs.len(), 2);
    for (line, scenario) in runs.iter().zip(["small.toml", "raft/minority-leader"]) {
        validator(&room, "run").accepts(line);
        assert_eq!(line["schema"], "splitbrain.run/1");
        assert_eq!(line["scenario"], scenario);
        assert_eq!(line["seeds"]["run"], 2);
        assert_eq!(line["seeds"]["held"], 2);
    }
    let replay = room.run("replay small.toml --seed 1 --format json --trace t.jsonl").ended(0);
    assert_eq!(replay.json()["schema"], "splitbrain.outcome/1");
    validator(&room, "outcome").accepts(&replay.json());
    let mutants = "mutants --bug follower-read-own-commit --seeds 20 --format json";
    let mutants = room.run(mutants).ended(0).json();
    assert_eq!(mutants["bugs"][0]["caught"], true);
    validator(&room, "mutants").accepts(&mutants);
    let mut trace = validator(&room, "trace");
    let lines = room.read("t.jsonl");
    reads::<Line>(&lines);
    assert!(lines.lines().count() > 100);
    for line in lines.lines() {
        trace.accepts(&serde_json::from_str(line).expect("a line of JSON"));
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_every_line_for_machines_fits_the_schema_that_it_names() {
    let room = Room::new();
    let mut both = SMALL.replace("protocol = \"raft\"", "protocols = [\"raft\", \"multi-paxos\"]");
    both += "\n[expect.between]\nmessages-per-op = \"multi-paxos > 9 x raft\"\n";
    room.write("both.toml", both);
    let mut schemas: BTreeMap<String, Peer> = BTreeMap::new();
    for (words, named) in [
        ("run both.toml", vec!["run", "run", "between"]),
        ("compare both.toml --seeds 6", vec!["compared", "between"]),
        ("fuzz --protocol raft --seeds 20 --bug vote-not-persisted", vec!["run"]),
        ("replay last", vec!["outcome"]),
        ("mutants --swarm --bug vote-not-persisted --seeds 40", vec!["mutants"]),
    ] {
        let said = room.run(&format!("{words} --format json"));
        reads::<Output>(&said.out);
        let mut found = Vec::new();
        for line in said.json_lines() {
            let name = line["schema"].as_str().and_then(|name| name.strip_prefix("splitbrain."));
            let name = name.and_then(|name| name.strip_suffix("/1")).expect("a schema's name");
            found.push(name.to_owned());
            schemas.entry(name.into()).or_insert_with(|| validator(&room, name)).accepts(&line);
        }
        assert_eq!(found, named, "{words}: {}", said.err);
    }
}

#[test]
fn programs_can_read_a_run_without_the_engine() {
    let run = "run raft/soak --seeds 5 --bug vote-not-persisted --format json";
    let said = Room::new().run(run).ended(1);
    reads::<Run>(&said.out);
    // The output of an earlier version lacks some fields.
    read_back::<Run>(include_str!("../../results/examples/run.json"));
    // A new field that the type does not have is noticed.
    let new = said.out.trim_end().replacen("{\"run\":", "{\"new\":1,\"run\":", 1);
    assert_ne!(read_back::<Run>(&new), new);
}

#[test]
fn a_trace_of_a_seed_is_the_same_whoever_writes_it() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    room.run("run small.toml --seed 1 --trace run.jsonl").ended(0);
    room.run("replay small.toml --seed 1 --trace replay.jsonl").ended(0);
    assert_eq!(room.read("run.jsonl"), room.read("replay.jsonl"));

    let seed =
        typical_seed(&room.run("run small.toml --seeds 1..3 --trace run.jsonl").ended(0).out);
    room.run(&format!("replay small.toml --seed {seed} --trace replay.jsonl")).ended(0);
    assert_eq!(room.read("run.jsonl"), room.read("replay.jsonl"));
}

/// The seed of the run that a report describes.
fn typical_seed(report: &str) -> String {
    let (_, rest) = report.split_once("a typical run (seed ").expect(report);
    rest.chars().take_while(char::is_ascii_digit).collect()
}

#[test]
fn the_page_of_a_run_is_the_same_whoever_writes_it() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let said = room.run("run small.toml --seeds 1..4 --report run.html").ended(0);
    let seed = typical_seed(&said.out);
    assert!(said.err.contains(&format!("report of seed {seed} to run.html")), "{}", said.err);
    room.run(&format!("replay small.toml --seed {seed} --report replay.html")).ended(0);
    let page = room.read("run.html");
    assert!(page.starts_with("<!doctype html>") && page.len() < 1_000_000, "{}", page.len());

    // Only `run` knows of the other runs.
    let mut data = crate::counterexamples::page(&room, "run.html");
    assert_eq!(data["origin"]["search"], "one of 3 runs");
    data["origin"]["search"] = "".into();
    assert_eq!(data, crate::counterexamples::page(&room, "replay.html"));
    room.run("run small.toml --dry-run --report dry.html").refused();
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_page_of_many_runs_is_about_the_first_that_broke() {
    let room = Room::new();
    let run = "run raft/soak --seeds 10 --bug vote-not-persisted --report r.html";
    let said = room.run(run).ended(1);
    let first = said.out.lines().find_map(|line| line.split_once(" failed in seed "));
    let first = first.and_then(|(_, seed)| seed.split(' ').next()).expect("a seed");
    assert!(
        said.err.contains(&format!("wrote the HTML report of seed {first} to r.html")),
        "{}",
        said.err
    );
}

/// A store on one node whose disk needs this long.
fn store(sync: &str) -> String {
    format!(
        "title = \"A store\"\nprotocol = \"unreplicated\"\nnodes = 1\nduration = \"2s\"\nseeds = 12\n\
         [network]\ndelay = \"1ms\"\n[costs]\nsync = \"{sync}\"\n\
         [clients]\ncount = 1\nload = \"kv\"\nthink = \"10ms\"\n"
    )
}

#[test]
fn sized_what_differs_in_one_cost_shows_just_that_and_the_same_shows_nothing() {
    let room = Room::new();
    room.write("fast.toml", store("1ms"));
    room.write("slow.toml", store("3ms"));
    let mut validator = validator(&room, "compared");
    let mut differences = |scenarios: &str| {
        let said = room.run(&format!("compare {scenarios} --format json")).ended(0);
        let compared = said.json_lines().remove(0);
        validator.accepts(&compared);
        compared["differences"].as_array().expect("differences").clone()
    };
    for one in differences("fast.toml fast.toml") {
        assert_eq!((&one["less"], &one["greater"]), (&0.into(), &0.into()), "{one}");
    }
    let named = |all: &[Value], name: &str| {
        all.iter().find(|one| one["measure"] == name).unwrap_or_else(|| panic!("{name}")).clone()
    };
    let all = differences("fast.toml slow.toml");
    assert_eq!(named(&all, "latency.p99")["more"], json!([2_000_000, 2_000_000, 2_000_000]));
    let syncs = &named(&all, "syncs-per-op")["more"];
    assert!(syncs[1].as_i64() <= Some(0) && syncs[2].as_i64() >= Some(0), "by chance: {syncs}");
    let said = room.run("compare fast.toml slow.toml -v -o both.md").ended(0);
    assert!(said.out.contains("latency.p50"), "{}", said.out);
    assert!(
        room.read("both.md").contains("| write latency | 3ms | 5ms "),
        "{}",
        room.read("both.md")
    );
    for wrong in
        ["fast.toml", "fast.toml slow.toml -o both.pdf", "fast.toml slow.toml --protocol raft"]
    {
        room.run(&format!("compare {wrong}")).refused();
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_protocols_of_one_scenario_are_compared_and_what_is_expected_between_them_decides() {
    let room = Room::new();
    let run = "compare consensus/crash-vs-byzantine-price --seeds 12 -v";
    let once = room.run(&format!("{run} -j 1")).ended(0).out;
    assert!(once.contains("messages per operation"), "{once}");
    assert_eq!(once, room.run(&format!("{run} -j 2")).ended(0).out);
    let mut wrong = SMALL.replace("protocol = \"raft\"", "protocols = [\"raft\", \"multi-paxos\"]");
    wrong += "\n[expect.between]\nmessages-per-op = \"multi-paxos > 9 x raft\"\n";
    room.write("wrong.toml", wrong);
    let said = room.run("compare wrong.toml").ended(1);
    assert!(said.out.contains("multi-paxos > 9 x raft"), "{}", said.out);
    assert!(said.out.contains("an expectation in [expect.between] was not met"), "{}", said.out);
}

#[test]
fn runs_are_written_in_the_forms_that_are_listed() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let listed = room.run("list exports --format json").ended(0).json();
    let names: Vec<&str> = listed
        .as_array()
        .expect("a list")
        .iter()
        .filter_map(|form| form["name"].as_str())
        // Only real servers have packets.
        .filter(|name| *name != "pcap")
        .collect();
    let wanted: Vec<String> =
        names.iter().map(|name| format!("--export {name}=run.{name}")).collect();
    room.run(&format!("run small.toml --seed 1 {}", wanted.join(" "))).ended(0);
    for name in &names {
        assert!(room.read(&format!("run.{name}")).len() > 20, "{name} says something");
    }
    room.run("replay small.toml --seed 1 --export shiviz=again").ended(0);
    assert_eq!(room.read("run.shiviz"), room.read("again"));
    for wrong in ["shiviz", "shivis=run.log", "shiviz="] {
        let said = room.run(&format!("run small.toml --seed 1 --export {wrong}")).refused();
        assert!(said.err.contains("shiviz"), "{wrong}: {}", said.err);
    }
}

#[test]
fn shells_and_manual_readers_are_served() {
    let room = Room::new();
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = room.run(&format!("completions {shell}")).ended(0).out;
        assert!(script.contains("minority-leader") || script.contains("mutants"), "{shell}");
    }
    let page = room.run("man fuzz").ended(0).out;
    assert!(page.contains(".TH splitbrain-fuzz 1") && page.contains("shard"), "{page}");
    assert!(room.run("man fuz").refused().err.contains("compare, fuzz"));
    let page = room.run("man").ended(0).out;
    for word in [".TH splitbrain 1", "mutants", "Exit codes"] {
        assert!(page.contains(word), "no {word} in the manual page");
    }
}

#[test]
fn quiet_says_only_what_failed() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let quiet = room.run("-q run small.toml").ended(0);
    assert_eq!((quiet.out.as_str(), quiet.err.as_str()), ("", ""));
    let broken = room.run("run small.toml --bug ack-client-before-commit --seeds 40 -q");
    let broken = match broken.code {
        Some(0) => room.run("run raft/minority-leader --bug follower-read-own-commit --seed 0 -q"),
        _ => broken,
    };
    assert!(broken.ended(1).out.starts_with("BROKEN"));
}

#[test]
fn verbose_says_more() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let usual = room.run("run small.toml").ended(0).out;
    let verbose = room.run("run small.toml -v").ended(0).out;
    assert!(verbose.lines().count() > usual.lines().count());
    for property in ["election-safety", "log-matching", "catch-up", "live-again"] {
        assert!(verbose.contains(property), "no {property} in\n{verbose}");
    }
}

#[test]
fn colours_are_there_when_they_are_wanted_and_only_then() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    room.write("bad.toml", "nodez = 3\n");
    let plain = room.run("run small.toml").ended(0).out;
    assert!(!plain.contains('\u{1b}'), "no terminal, no colours");
    let always = room.run("run small.toml --color always").ended(0).out;
    assert!(always.contains('\u{1b}'));
    assert_eq!(room.run("run small.toml --color never").out, plain);
    assert!(room.run("run bad.toml --color always").refused_in_colour().contains('\u{1b}'));
    assert!(!room.run("run bad.toml").refused().err.contains('\u{1b}'));
    let program = std::path::Path::new(crate::sandbox::SPLITBRAIN);
    let words = ["run", "small.toml"];
    let forced = room.run_with(program, &words, &[("CLICOLOR_FORCE", "1")]);
    assert!(forced.out.contains('\u{1b}'));
    let refused = room.run_with(program, &words, &[("CLICOLOR_FORCE", "1"), ("NO_COLOR", "1")]);
    assert_eq!(refused.out, plain);
}

#[test]
fn a_dry_run_says_what_would_strike_and_runs_nothing() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let said = room.run("run small.toml --dry-run").ended(0);
    assert_snapshot!("dry_run", said.out);
    let plan = room.run("run small.toml --dry-run --format json").ended(0).json();
    assert_eq!(plan["strikes"][0]["at"], "1s");
    assert_eq!(plan["heal"], "3s");
    assert_eq!(room.files("failures"), [""; 0]);
}

#[test]
fn the_environment_speaks_as_options_do() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    let program = std::path::Path::new(crate::sandbox::SPLITBRAIN);
    let run = |env: &[(&str, &str)]| {
        let said = room.run_with(program, &["run", "small.toml", "--format", "json"], env);
        said.ended(0).json()
    };
    assert_eq!(run(&[("SPLITBRAIN_SEED", "7")])["first-seed"], 7);
    let seeds = run(&[("SPLITBRAIN_SEEDS", "5..+3"), ("SPLITBRAIN_JOBS", "1")]);
    assert_eq!((&seeds["first-seed"], &seeds["seeds"]["run"]), (&5.into(), &3.into()));
    let said = room.run_with(program, &["run", "small.toml"], &[("SPLITBRAIN_SEEDS", "many")]);
    assert_eq!(said.code, Some(2));
}

#[test]
fn exit_codes_tell_what_happened() {
    let room = Room::new();
    room.write("small.toml", SMALL);
    room.run("run small.toml").ended(0);
    room.run("run raft/minority-leader --bug follower-read-own-commit --seed 0").ended(1);
    let missed = format!("{SMALL}\n[expect.each]\nelections = \">= 50\"\n");
    room.write("missed.toml", missed);
    let said = room.run("run missed.toml").ended(1);
    assert!(said.out.starts_with("BROKEN"), "{}", said.out);
    // A scenario can expect a violation. With fewer seeds than it sets, this expectation is not checked.
    let teaching = format!("{SMALL}\n[expect]\nbreaks = [\"linearizable\"]\n");
    room.write("teaching.toml", teaching);
    room.run("run teaching.toml").ended(1);
    room.run("run teaching.toml --seeds 1").ended(0);
    // The worst result decides.
    room.run("run small.toml missed.toml").ended(1);
    room.run("run missed.toml nothing.toml").ended(2);
    // Exit code 4 is tested with edited failure files.
}

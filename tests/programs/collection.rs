//! Servers with one mistake that people really make. The default swarm must find the mistakes, and the right forms
//! must hold. So these tests measure the simulated machine and the random faults.
//!
//! Each variant of `collection/pairs.toml` is such a server, and that file shows how to run one. The servers of
//! `collection/correct.toml` have no wrong form: each relies on one behaviour of Linux.

use crate::sandbox::{Room, Said};
use crate::{Needs, Test, has, room_with, root, tests};
use std::path::Path;

const FOLDER: &str = "tests/programs/collection";

/// The pairs that `.ci/run` takes, each with a seed that shows its mistake. `.ci/thorough` searches for all mistakes.
const QUICK: [(&str, u64); 8] = [
    ("crash-in-recovery", 0),
    ("eof-is-ok", 1),
    ("log-in-shm", 0),
    ("one-recv", 1),
    ("race", 2),
    ("rename-no-fsync", 1),
    ("unlink-then-rename", 0),
    ("unsorted-listing", 0),
];

/// The first 20 seeds. They run in batches, because each command executes its first seed twice.
const BATCHES: [&str; 6] = ["0..2", "2..4", "4..8", "8..12", "12..16", "16..20"];

pub fn all() -> Vec<Test> {
    let mut all: Vec<Test> = tests![
        Collection long_a_story_names_the_choice_of_its_run,
        Collection long_a_store_of_equal_bytes_makes_a_failed_page_dirty_again,
        Collection slow_collection_nine_of_ten_mistakes_are_found,
    ];
    for (name, seed) in QUICK {
        all.push(named("long", name, move |server| only_the_wrong_form_fails(server, seed)));
    }
    for name in variants("correct.toml") {
        all.push(named("long", &name, the_correct_server_holds));
    }
    for name in variants("pairs.toml") {
        all.push(named("slow", &name, |server| the_right_form_holds(&room(), server, "50")));
    }
    all
}

fn named(prefix: &str, server: &str, check: impl Fn(&str) + Send + 'static) -> Test {
    let name = format!("{prefix}_collection_{server}").replace('-', "_");
    let server = server.to_owned();
    (name, Needs::Collection, Box::new(move || check(&server)))
}

fn variants(file: &str) -> Vec<String> {
    let text = std::fs::read_to_string(root().join(FOLDER).join(file)).expect("a scenario");
    let names = text.lines().filter_map(|line| line.strip_prefix("[variants.")?.strip_suffix(']'));
    let names = Vec::from_iter(names.map(str::to_owned));
    assert!(!names.is_empty(), "{file} has no variants");
    names
}

/// A directory with the collection and its compiled programs.
fn room() -> Room {
    let room = room_with(FOLDER);
    room.run_with(Path::new("sh"), &["build"], &[]).ended(0);
    room
}

fn run(room: &Room, words: &str) -> Said {
    let compiled = room.files("bin").join(" --allow bin/");
    room.run(&format!("--allow /usr/bin/python3 --allow bin/{compiled} run {words}"))
}

fn run_form(room: &Room, server: &str, form: &str, seeds: &str) -> Said {
    run(room, &format!("pairs.toml@{server} --set server.values.form={form} --seeds {seeds}"))
}

fn is_found(room: &Room, server: &str) -> bool {
    BATCHES.iter().any(|seeds| {
        let said = run_form(room, server, "wrong", seeds);
        assert!(matches!(said.code, Some(0 | 1 | 3)), "{server}: {}", said.err);
        said.code == Some(1) && said.out.contains("BROKEN")
    })
}

fn the_right_form_holds(room: &Room, server: &str, seeds: &str) {
    has(&run_form(room, server, "right", seeds).ended(0).out, &["HOLDS"]);
}

fn only_the_wrong_form_fails(server: &str, seed: u64) {
    let (room, seed) = (room(), format!("{seed}..+1"));
    // A run depends on the libraries of the system. With others, the mistake may need another seed.
    let fails = run_form(&room, server, "wrong", &format!("{seed} --format json")).code == Some(1);
    assert!(fails || is_found(&room, server), "20 seeds did not find the mistake of {server}");
    the_right_form_holds(&room, server, &seed);
}

fn long_a_story_names_the_choice_of_its_run() {
    let (room, words) = (room(), "pairs.toml@no-reuseaddr --seeds 2");
    has(&run(&room, words).ended(1).out, &["`time-wait`"]);
    run(&room, &format!("{words} --set server.never=[\"time-wait\"]")).ended(0);
}

fn long_a_store_of_equal_bytes_makes_a_failed_page_dirty_again() {
    the_right_form_holds(&room(), "mapped-file", "28..29");
}

fn the_correct_server_holds(server: &str) {
    // The point of this server is that a full disk has no effect on it, and such a fault counts as not tested.
    let (code, verdict) = match server {
        "reserved-space" => (3, "no run tested fault 1 (full-disk)"),
        _ => (0, "HOLDS"),
    };
    has(&run(&room(), &format!("correct.toml@{server}")).ended(code).out, &[verdict]);
}

fn slow_collection_nine_of_ten_mistakes_are_found() {
    let (room, servers) = (room(), variants("pairs.toml"));
    let missed = Vec::from_iter(servers.iter().filter(|server| !is_found(&room, server)));
    let (found, total) = (servers.len() - missed.len(), servers.len());
    let score = format!("{found} of {total} mistakes were found in 20 seeds; missed: {missed:?}");
    println!("{score}");
    assert!(found * 10 >= total * 9, "{score}");
}

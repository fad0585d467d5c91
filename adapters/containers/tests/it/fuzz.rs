//! Mutated and large compose files and files of variables: no panic, bounded time, and errors with a place.
//!
//! For a long run, set `SPLITBRAIN_FUZZ_SEEDS=FIRST..END`. Each seed is one input.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // these tests measure time

use std::time::{Duration, Instant};

use crate::compose::SHOP;
use crate::fixtures::*;

const MAIN: &str = r#"name: ${NAME:-shop}
include: [{path: sub.yaml, env_file: vars, project_directory: .}]
services:
  a:
    extends: {file: sub.yaml, service: b}
    env_file:
      - vars
      - {path: raw, format: raw, required: false}
    entrypoint: >-
      a "$B"
      `c d` 2>e
    restart: on-failure:3
    profiles: ["${NO:-}"]
  c: {extends: b, scale: 0x2}
---
services:
  a:
    ports: !override ["1:2/tcp"]
    user: !reset null
"#;
const SUB: &str = r#"services:
  b:
    image: "b:${A?no}"
    command: [
  a, -, 'b
  c']
    volumes: ['C:\d:/d:ro', {source: v, target: /v, read_only: yes, volume: {subpath: s}}]
    extra_hosts: {h: [10.0.0.1]}
volumes: {v: {driver_opts: {o: bind, device: ./v}}}
"#;
const VARIABLES: &str = "# é\nexport A = 1 # c\nB=\"$A\\n\\$A\\0101\" # c\nC='$A\nz'\nD: ${A:+${B}}#d\nSET\n\
                         COMPOSE_FILE=compose.yaml\nCOMPOSE_PATH_SEPARATOR=:\nCOMPOSE_PROFILES=p,\n";
const FILES: [(&str, &str); 6] = [
    ("compose.yaml", SHOP),
    ("compose.yaml", MAIN),
    ("sub.yaml", SUB),
    (".env", VARIABLES),
    ("vars", VARIABLES),
    ("raw", "A:b='$c'\n# d\nSET\n"),
];
/// What is inserted, separated by `¦`.
const WORDS: &str = "\n¦\r¦\t¦ ¦\0¦é¦\u{A0}¦\u{85}¦\u{2028}¦\u{FEFF}¦😀¦\
                     '¦\"¦\\¦\\0¦\"a\\nb\"¦$¦${¦${A:-¦${A:?¦$B¦}¦{¦[¦]¦,¦:¦: ¦- ¦? ¦#¦=¦|¦>+9¦&a ¦\
                     *a¦*base¦<<: ¦!reset ¦!override ¦!!str ¦!x ¦\n---\n¦\n...\n¦%YAML 1.2\n¦\
                     ~¦null¦\
                     []¦{}¦''¦-1¦1e999¦4294967296¦1-65535¦extends¦include¦services¦compose.yaml¦sub.yaml";

fn mutate(random: &mut Random, text: &str) -> Vec<u8> {
    let (mut bytes, words) = (text.as_bytes().to_vec(), Vec::from_iter(WORDS.split('¦')));
    let max = 1 << random.below(4);
    for _ in 0..=random.below(max) {
        let at = random.below(bytes.len() + 1);
        let word = words[random.below(words.len())].as_bytes();
        let lines = Vec::from_iter(FILES[random.below(FILES.len())].1.split_inclusive('\n'));
        let around = |ends: &[u8]| {
            let start = bytes[..at].iter().rposition(|it| ends.contains(it)).map_or(0, |it| it + 1);
            start..at + bytes[at..].iter().take_while(|it| !ends.contains(it)).count()
        };
        let line = around(b"\n");
        let (range, new) = match random.below(16) {
            0 => (at..bytes.len(), Vec::new()),
            1 => (at..at, vec![random.below(256) as u8]),
            2 => (at..at, word.repeat(1 << random.below(11))),
            3 => (line, Vec::new()),
            4 | 5 => (at..bytes.len().min(at + random.below(8)), Vec::new()),
            6 | 7 => (line.start..line.start, lines[random.below(lines.len())].into()),
            8..=11 => (around(b" \n,:=[]{}"), word.to_vec()),
            _ => (at..at, word.to_vec()),
        };
        bytes.splice(range, new);
    }
    bytes
}

/// Whether a line of an error starts with `FILE:LINE: `, or is about a whole file.
fn has_place(line: &str) -> bool {
    let place = line.split_once(": ").and_then(|it| it.0.rsplit_once(':'));
    place.is_some_and(|it| it.1.parse::<u32>().is_ok_and(|it| it > 0))
        || line.starts_with("cannot read ") && line.contains("My Shop")
        || line.starts_with("and ") && line.ends_with(" more")
}

#[test]
fn mutated_files_are_read_or_refused_with_a_place() {
    let seeds = std::env::var("SPLITBRAIN_FUZZ_SEEDS").unwrap_or("0..300".into());
    let (first, end) = seeds.split_once("..").expect("write SPLITBRAIN_FUZZ_SEEDS=FIRST..END");
    let folder = Folder::new();
    FILES.iter().for_each(|it| _ = folder.write(it.0, it.1));
    folder.project(SHOP).and(folder.project(MAIN)).unwrap();
    for seed in first.parse::<u64>().unwrap()..end.parse().unwrap() {
        let mut random = Random(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15));
        let (name, text) = FILES[random.below(FILES.len())];
        let bytes = mutate(&mut random, text);
        let input = format!("seed {seed}, {name}: {:?}", String::from_utf8_lossy(&bytes));
        folder.write(name, &bytes);
        let main = if name == "compose.yaml" { &bytes } else { MAIN.as_bytes() };
        let start = Instant::now();
        let result = std::panic::catch_unwind(|| folder.project(main)).expect(&input);
        assert!(start.elapsed() < Duration::from_secs(60), "too slow: {input}");
        if let Err(error) = result {
            assert!(!error.is_empty() && error.lines().all(has_place), "{error}\n{input}");
        }
        folder.write(name, text);
    }
}

#[test]
fn an_error_stays_on_one_line() {
    for text in ["services: {\"a\\nb\": {image: x}}", "name: \"${NO?a\\nb}\""] {
        fails(Folder::new().project(text), "a\\nb");
    }
}

#[test]
fn variables_and_wrong_names_add_little_time_to_many_services() {
    let folder = Folder::new();
    let time = |keys: &str| {
        let services = (0..1000).map(|it| format!(" service{it}: {{image: x, {keys}}}\n"));
        let (text, start) = (format!("services:\n{}", String::from_iter(services)), Instant::now());
        _ = folder.project(text);
        start.elapsed()
    };
    for (keys, variables) in [("depends_on: [service-x]", 0), ("user: a", 3000)] {
        // Other work on the host can disturb a measurement.
        let is_fast = (0..3).any(|_| {
            folder.write(".env", "");
            let plain = time("user: a");
            folder.write(".env", String::from_iter((0..variables).map(|it| format!("V{it}=1\n"))));
            let took = time(keys);
            println!("{keys}: {took:?}, plain: {plain:?}");
            took < plain * 5
        });
        assert!(is_fast, "{keys}");
    }
}

//! Replays the answers of a real Redis server on the key of the simulations. `tests/real/record_redis.py` records them.

use protocols::coordination::locks::key::{Command, TimedKey};
use protocols::coordination::locks::{Reply, redis, redlock};
use serde_json::{Value, json};
use sim_core::{NodeId, Span, Time};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The operations of each recording, without its first line.
fn recordings() -> Vec<(PathBuf, Vec<Value>)> {
    let committed = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/real/recorded");
    let folder = std::env::var_os("SPLITBRAIN_RECORDINGS").map_or(committed, PathBuf::from);
    let mut all = Vec::new();
    for path in folder.read_dir().unwrap().map(|entry| entry.unwrap().path()) {
        let name = path.file_name().unwrap().to_string_lossy();
        if name.starts_with("redis-") && name.ends_with(".jsonl") {
            let text = std::fs::read_to_string(&path).unwrap();
            let mut lines = text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
            assert_eq!(lines.next().unwrap()["product"], "redis", "{name}");
            all.push((path, lines.collect()));
        }
    }
    assert!(!all.is_empty(), "{} has no file redis-*.jsonl", folder.display());
    all
}

/// The option `owner-retakes` of a protocol with `like = "redis-8"`.
fn like_redis(protocol: &str) -> bool {
    let format = crate::setup::entry(protocol).format();
    let options = format.read_options(crate::setup::section("like = 'redis-8'")).unwrap();
    match protocol {
        "redis" => options.get::<redis::Config>().owner_retakes,
        _ => options.get::<redlock::Config>().owner_retakes,
    }
}

/// The model's answer, in the form in which Redis gives it.
fn answer(key: &mut TimedKey, operation: &Value, owner_retakes: bool) -> Value {
    let number = |field: &str| operation[field].as_u64().unwrap();
    let owner = || (NodeId::client(number("client") as u32), number("attempt") as u32);
    let wall = Time::ZERO + Span::micros(number("us"));
    let before = key.owner(wall);
    let mut agrees = |command| key.execute(&command, wall, owner_retakes) != Reply::No;
    match operation["op"].as_str().unwrap() {
        "set" => json!(agrees(Command::Take(owner(), Span::millis(number("px")))).then_some("OK")),
        "extend" => json!(u8::from(agrees(Command::Extend(owner())))),
        "release" => json!(u8::from(agrees(Command::Release(owner())))),
        "del" => json!(u8::from(agrees(Command::Delete) && before.is_some())),
        "get" => json!(before.map(|(client, attempt)| format!("{}.{attempt}", client.index()))),
        other => panic!("unknown operation {other}"),
    }
}

fn first_difference(operations: &[Value], owner_retakes: bool) -> Option<String> {
    let mut key = TimedKey::default();
    operations.iter().zip(2..).find_map(|(operation, line)| {
        let model = answer(&mut key, operation, owner_retakes);
        (model != operation["answer"])
            .then(|| format!("line {line}: the model answers {model} to {operation}"))
    })
}

#[test]
fn the_key_answers_like_redis() {
    for (path, operations) in recordings() {
        for protocol in ["redis", "redlock"] {
            let difference = first_difference(&operations, like_redis(protocol));
            assert_eq!(difference, None, "{protocol}, {}", path.display());
        }
    }
}

#[test]
fn the_key_differs_without_like() {
    for (path, operations) in recordings() {
        assert!(
            first_difference(&operations, redis::Config::default().owner_retakes).is_some(),
            "{}",
            path.display()
        );
    }
}

#[test]
fn each_operation_succeeds_and_fails() {
    for (path, operations) in recordings() {
        let succeeds = |one: &Value| !one["answer"].is_null() && one["answer"] != 0;
        let kinds: BTreeSet<_> =
            operations.iter().map(|one| (one["op"].as_str(), succeeds(one))).collect();
        assert_eq!(kinds.len(), 10, "{}: {kinds:?}", path.display());
    }
}

#[test]
fn the_answers_depend_on_expiries_and_extensions() {
    let options = like_redis("redis");
    for (path, operations) in recordings() {
        let mut frozen = operations.clone();
        frozen.iter_mut().for_each(|one| one["us"] = json!(0));
        let mut unextended = operations;
        unextended.retain(|one| one["op"] != "extend");
        for changed in [frozen, unextended] {
            assert!(first_difference(&changed, options).is_some(), "{}", path.display());
        }
    }
}

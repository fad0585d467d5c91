//! Linearizability and sequential consistency: some order of the operations must explain their results.

use super::Case;
use histories::{Level, Model};
use sim_core::Rng;

#[derive(Clone)]
struct Op {
    client: usize,
    name: &'static str,
    key: usize,
    /// Its argument, and a second number for `cas` and `txn`.
    numbers: [i64; 2],
    /// What it returned.
    seen: Vec<i64>,
    status: &'static str,
    start: u64,
    end: u64,
}

type State = [Vec<i64>; 2];

/// Executes an operation, and returns its result. None if its condition is not met.
fn apply(model: Model, state: &mut State, op: &Op) -> Option<Vec<i64>> {
    let [number, other] = op.numbers;
    let seen = if op.name == "txn" { state[other as usize % 2].clone() } else { Vec::new() };
    let list = &mut state[op.key];
    match (op.name, model) {
        ("read", Model::Counter) => return Some(vec![list.iter().sum()]),
        ("read", _) => return Some(list.clone()),
        ("dequeue", _) => return Some(list.drain(..list.len().min(1)).collect()),
        ("cas", _) if *list != [other] => return None,
        ("write" | "cas", _) | ("txn", Model::RwRegister) => *list = vec![number],
        ("remove", _) => list.retain(|one| *one != number),
        ("acquire", _) if !list.is_empty() => return None,
        ("release", _) => _ = list.pop()?,
        _ => list.push(number),
    }
    if model == Model::Set {
        list.sort_unstable();
        list.dedup();
    }
    Some(seen)
}

fn has_order(model: Model, level: Level, state: &State, left: &[&Op]) -> bool {
    let is_required = |op: &Op| matches!(op.status, "ok" | "mismatch");
    let precedes = |one: &Op, other: &Op| match level {
        Level::Serializable => false,
        Level::Sequential => one.client == other.client && one.start < other.start,
        _ => one.end < other.start,
    };
    let can_be_next = |(at, op): (usize, &&Op)| {
        let mut state = state.clone();
        let fits = match (op.status, apply(model, &mut state, op)) {
            ("ok", Some(seen)) => seen == op.seen,
            ("unknown", Some(_)) | ("mismatch", None) => true,
            _ => false,
        };
        fits && !left.iter().any(|other| is_required(other) && precedes(other, op))
            && has_order(model, level, &state, &[&left[..at], &left[at + 1..]].concat())
    };
    !left.iter().any(|op| is_required(op)) || left.iter().enumerate().any(can_be_next)
}

/// The history of a system that sometimes returns to an earlier state, or executes an operation at the wrong time.
fn draw(rng: &mut Rng, model: Model, names: &[&'static str]) -> Vec<Op> {
    let (keys, is_unique) = (1 + rng.index(2), model == Model::ListAppend || rng.below(3) > 0);
    let (mut free, mut ops) = ([0; 3], Vec::new());
    for unique in 1..=4 + rng.below(6) as i64 {
        let client = rng.index(3);
        let start = free[client] + rng.below(6);
        free[client] = start + 1 + rng.below(9);
        let number = if is_unique { unique } else { rng.below(3) as i64 - 1 };
        let (name, key) = (names[rng.index(names.len())], rng.index(keys));
        let (numbers, end) = ([number, rng.below(3) as i64], free[client]);
        ops.push(Op { client, name, key, numbers, seen: Vec::new(), status: "ok", start, end });
    }
    ops.sort_by_cached_key(|op| {
        if rng.below(6) == 0 { rng.below(30) } else { op.start + rng.below(op.end - op.start) }
    });
    let mut states = vec![State::default()];
    for op in &mut ops {
        let from = if rng.below(5) == 0 { rng.index(states.len()) } else { states.len() - 1 };
        let mut state = states[from].clone();
        match (rng.below(20), apply(model, &mut state, op)) {
            (0..4, _) => op.status = "unknown",
            (_, None) if op.name == "cas" => op.status = "mismatch",
            (4, _) | (_, None) => op.status = "fail",
            (_, Some(seen)) => op.seen = seen,
        }
        states.push(state);
    }
    ops
}

fn line(model: Model, as_text: bool, op: &Op) -> String {
    let Op { client, name, key, numbers: [number, other], status, start, end, .. } = op;
    let text = |list: &[i64]| {
        format!("{:?}", list.iter().map(|one| format!("{one};")).collect::<String>())
    };
    let one = |number: &i64| if as_text { text(&[*number]) } else { number.to_string() };
    let seen = match model {
        _ if as_text => text(&op.seen),
        Model::Kv | Model::Set | Model::ListAppend => format!("{:?}", op.seen),
        _ => op.seen.first().map_or("null".into(), one),
    };
    let write = if model == Model::ListAppend { "append" } else { "w" };
    let (key, value) = match *name {
        "read" | "dequeue" => (*key, seen),
        "cas" => (*key, format!("[{},{}]", one(other), one(number))),
        "txn" => (0, format!(r#"[["r",{},{seen}],["{write}",{key},{number}]]"#, other % 2)),
        _ => (*key, one(number)),
    };
    let when = format!(r#""start":{start},"end":{end},"status":"{status}""#);
    format!(r#"{{"client":{client},"op":"{name}","key":{key},"value":{value},{when}}}"#) + "\n"
}

fn compare(model: Model, names: &[&'static str]) {
    for &level in model.levels().iter().take(3).filter(|level| **level != Level::Eventual) {
        super::compare(&|set| (set.model, set.level) = (Some(model), Some(level)), &mut |rng| {
            let ops = draw(rng, model, names);
            let as_text = model == Model::Kv && rng.below(2) == 0;
            let text = ops.iter().map(|op| line(model, as_text, op)).collect();
            Case {
                text,
                holds: has_order(model, level, &State::default(), &Vec::from_iter(&ops)),
                may_be_undecided: false,
            }
        });
    }
}

#[test]
fn registers() {
    compare(Model::Register, &["read", "write"]);
    compare(Model::CasRegister, &["read", "write", "cas"]);
    compare(Model::Kv, &["read", "read", "write", "cas", "append", "append"]);
}

#[test]
fn counters() {
    compare(Model::Counter, &["read", "add"]);
}

#[test]
fn sets() {
    compare(Model::Set, &["read", "add"]);
    compare(Model::Set, &["read", "add", "remove"]);
}

#[test]
fn queues() {
    compare(Model::Queue, &["enqueue", "dequeue"]);
}

#[test]
fn mutexes() {
    compare(Model::Mutex, &["acquire", "release"]);
}

#[test]
fn transactions() {
    compare(Model::RwRegister, &["txn"]);
    compare(Model::ListAppend, &["txn"]);
}

//! Random small scenarios of the main algorithms. The same numbers always give the same scenario.

use serde_json::{Value, json};
use sim_core::Rng;

const PROTOCOLS: &str = "raft multi-paxos paxos pbft bully ring two-phase-commit saga";
const EVERYWHERE: &str = "crash crash crash duplicate slow-disk full-disk clock-jump";
const TIMING: &str = "cut cut pause slow-node loss delay hold reorder corrupt clock-drift";
const DISKS: &str = "lying-sync bit-rot";
const LIES: &str = "silence equivocate forge replay false-reply twins";

#[derive(Clone, Copy, PartialEq)]
pub enum Code {
    Correct,
    WithBug,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Faults {
    Covered,
    Any,
}

pub fn word<'a>(rng: &mut Rng, words: &'a str) -> &'a str {
    let all = Vec::from_iter(words.split_whitespace());
    all[rng.index(all.len())]
}

pub fn percent(rng: &mut Rng, share: u64) -> bool {
    rng.below(100) < share
}

fn pick(rng: &mut Rng, list: &Value) -> Value {
    list[rng.index(list.as_array().expect("a list").len())].clone()
}

/// Adds a value for this share of the keys.
fn some(rng: &mut Rng, table: &mut Value, choices: &Value, share: u64) {
    for (key, values) in choices.as_object().expect("a table") {
        if percent(rng, share) {
            table[key] = pick(rng, values);
        }
    }
}

pub fn protocol(made: &Value) -> &str {
    made["protocol"].as_str().expect("a name")
}

pub fn is_election(made: &Value) -> bool {
    ["bully", "ring"].contains(&protocol(made))
}

/// The kinds of fault that the promises do not cover.
pub fn uncovered(made: &Value) -> &'static str {
    if is_election(made) { TIMING } else { DISKS }
}

fn options(name: &str) -> Value {
    match name {
        "raft" => json!({
            "heartbeat": ["20ms", "70ms"], "batch": [1, 3], "window": [1, 2], "snapshot-after": [3, 20],
            "reads": ["log", "lease", "follower-read-index"], "pre-vote": [false], "check-quorum": [false],
            "transfer-every": ["400ms"], "voters": [1, 2], "sessions": [1, 2], "lease-drift": [0, 200000],
        }),
        "multi-paxos" => json!({
            "heartbeat": ["20ms", "70ms"], "batch": [1, 3], "window": [1, 2], "snapshot-after": [3, 20],
            "reads": ["log", "lease"], "acceptors": [1, 2], "replace-every": ["500ms"], "back-off": ["5ms"],
        }),
        "paxos" => {
            json!({ "retry": ["30ms", "400ms"], "pause": ["5ms", "80ms"], "learning": ["distinguished"] })
        }
        "pbft" => json!({
            "timeout": ["120ms", "500ms"], "batch": [4], "in-flight": [1], "checkpoint-every": [2, 8],
            "authentication": ["macs"], "read-only": [true], "tentative": [true], "status": ["40ms"],
        }),
        "bully" => {
            json!({ "heartbeat": ["20ms", "80ms"], "silence": ["150ms", "400ms"], "variant": ["original"] })
        }
        "ring" => {
            json!({ "heartbeat": ["20ms", "80ms"], "silence": ["150ms"], "algorithm": ["chang-roberts"] })
        }
        "two-phase-commit" => json!({
            "variant": ["presumed-nothing", "presumed-commit"], "cooperative": [false], "checkpoint": [2, 9],
            "deadlock": ["wound-wait", "time-out"], "give-up": ["200ms"], "read-only": [false], "sessions": [1],
        }),
        _ => json!({
            "style": ["choreographed"], "locks": ["refuse", "wait"], "step-timeout": ["120ms"], "deliveries": [0, 2],
            "watchdog": ["200ms"], "hiccups": ["20%"],
        }),
    }
}

/// The keys that all protocols have, by section.
pub fn sections() -> Value {
    json!({
        "network": { "delay": ["5ms", "100us..2ms"], "duplicate": ["5%"], "transport": ["stream", "ordered"] },
        "costs": { "sync": ["0s", "5ms..10ms"], "message": ["100us"] },
        "clocks": { "skew": ["20ms", "2s"], "drift-ppm": [100] },
        "clients": {
            "think": ["40ms..200ms"], "interval": ["60ms"], "timeout": ["150ms", "2s"], "patience": ["300ms"],
            "operations": [5], "backoff": ["10ms..200ms"], "jitter": [true],
        },
    })
}

pub fn fault(rng: &mut Rng, kind: &str, made: &Value) -> Value {
    let nodes = made["nodes"].as_u64().expect("a number");
    let node = format!("n{}", 1 + rng.below(nodes));
    let roles = &splitbrain::all().get(protocol(made)).expect("a protocol").info().roles;
    let role = roles.first().map_or("random", |(name, _)| name);
    let targets = format!("{node} {node} n{nodes} {role} random minority majority");
    let who = if LIES.split(' ').any(|lie| lie == kind) { "n1" } else { word(rng, &targets) };
    let links = if percent(rng, 50) { "all" } else { &node };
    let rate = word(rng, "5% 40% 100%");
    let argument = match kind {
        "crash" => json!({ "nodes": who, "disk": word(rng, "kept synced torn") }),
        "cut" => pick(rng, &json!([format!("{who} | rest"), format!("{who} > rest"), "n1 | n2"])),
        "hold" => json!(format!("{node} > rest")),
        "loss" | "duplicate" | "corrupt" => json!({ "links": links, "rate": rate }),
        "reorder" => json!({ "links": links, "rate": rate, "by": "40ms" }),
        "delay" => json!({ "links": links, "by": "5ms..200ms" }),
        "slow-node" | "slow-disk" => json!({ "nodes": who, "factor": 20 }),
        "clock-jump" => json!({ "nodes": who, "by": "-2s..2s" }),
        "clock-drift" => json!({ "nodes": who, "ppm": pick(rng, &json!([-900, 5000])) }),
        _ => json!(who),
    };
    let mut fault = json!({ "at": format!("{}ms", 20 + rng.below(1_280)), kind: argument });
    if !["bit-rot", "clock-jump"].contains(&kind) {
        fault["for"] =
            word(rng, "3ms 40ms 40ms 150ms 150ms 300ms 300ms 650ms 650ms forever").into();
    }
    if fault["for"] != "forever" && percent(rng, 25) {
        fault["every"] = word(rng, "110ms 200ms..500ms").into();
        fault["until"] = "1350ms".into();
    } else if percent(rng, 15) {
        fault["on"] = json!({ "event": word(rng, "syncs boots"), "before": percent(rng, 50) });
    }
    fault
}

pub fn with_fault(made: &Value, fault: Value) -> Value {
    let mut made = made.clone();
    made["faults"].as_array_mut().expect("a list").push(fault);
    made
}

pub fn scenario(rng: &mut Rng, code: Code, faults: Faults) -> Value {
    let name = word(rng, PROTOCOLS);
    let nodes = if name == "pbft" { 4 + rng.below(2) } else { 3 + rng.below(3) };
    let mut made = json!({
        "title": "generated", "protocol": name, "nodes": nodes, "duration": "2s", "seeds": 2, "faults": [],
    });
    let mut kinds = format!("{EVERYWHERE} {}", if is_election(&made) { DISKS } else { TIMING });
    if name == "pbft" {
        kinds = format!("{kinds} {LIES}");
    }
    if faults == Faults::Any {
        kinds = format!("{kinds} {0} {0}", uncovered(&made));
    }
    add_settings(rng, &mut made, kinds.contains("loss"));
    let mut chosen = Vec::from_iter((0..rng.below(4)).map(|_| word(rng, &kinds)));
    if code == Code::WithBug {
        let bugs = splitbrain::all().get(name).expect("a protocol").bugs();
        let bug = &bugs[rng.index(bugs.len())];
        made[name]["bugs"] = json!([bug.id]);
        let needs = bug.needs.iter().map(|kind| kind.name());
        chosen.extend(needs.filter(|kind| kinds.split(' ').any(|one| one == *kind)));
    }
    for kind in chosen {
        made = with_fault(&made, fault(rng, kind, &made));
    }
    if percent(rng, if is_election(&made) { 40 } else { 5 }) {
        made["duration"] = "8s".into();
        made = with_fault(&made, json!({ "at": "1s", "crash": format!("n{nodes}"), "for": "6s" }));
    } else if percent(rng, 25) {
        made["nemesis"] =
            json!({ "every": "100ms..500ms", "for": "20ms..600ms", "swarm": percent(rng, 50) });
    }
    made
}

fn add_settings(rng: &mut Rng, made: &mut Value, may_be_late: bool) {
    let name = &protocol(made).to_owned();
    for (section, choices) in sections().as_object().expect("a table") {
        some(rng, &mut made[section], choices, 12);
    }
    some(rng, &mut made[name], &options(name), 20);
    made["clients"]["count"] = pick(rng, &json!([0, 1, 1, 2, 2, 2, 2, 3]));
    let (loads, request) = match name.as_str() {
        "paxos" => ("rivals alone", "propose 1 7"),
        "bully" | "ring" => ("who-leads", "leader"),
        "two-phase-commit" => ("bank transfers list-append", "transfer 1 2 5"),
        "saga" => ("good-orders unshippable-orders", "place 1 by 3 for 1 of 4 to 5"),
        _ => ("register reads appends debits", "put x 1"),
    };
    if percent(rng, 30) {
        made["clients"]["load"] = word(rng, loads).into();
    }
    if percent(rng, 8) && made["clients"]["count"] != 0 {
        made["operations"] = json!([{ "at": format!("{}ms", rng.below(1_900)), "do": request }]);
    }
    if may_be_late {
        let network = json!({
            "loss": ["2%"], "reorder": ["5%"], "corrupt": ["1%"], "topology": ["three-zones", "two-sites"],
        });
        some(rng, &mut made["network"], &network, 8);
    }
}

/// A scenario of any kind.
pub fn any(rng: &mut Rng) -> Value {
    let code = if percent(rng, 50) { Code::WithBug } else { Code::Correct };
    let faults = if percent(rng, 40) { Faults::Any } else { Faults::Covered };
    scenario(rng, code, faults)
}

/// Two expectations that cannot both be true. A comparison adds variants or a sweep to the scenario.
pub fn opposites(rng: &mut Rng, made: &mut Value) -> [Value; 2] {
    let times = "latency.max latency.p50 unavailable.max recovery.max election-time.max failover.max leaderless";
    let (measure, bound) = match percent(rng, 60) {
        true => (word(rng, times), word(rng, "20ms 300ms 1s 30s")),
        false => (word(rng, "ok unknown elections retries messages"), word(rng, "1 3 100")),
    };
    match word(rng, "holds each all between") {
        "holds" => {
            let entry = splitbrain::all().get(protocol(made)).expect("a protocol");
            let promises = entry.contract(&entry.format().default_options()).promises();
            let property = promises[rng.index(promises.len())].property;
            ["holds", "breaks"].map(|scope| json!({ scope: [property] }))
        }
        "between" => {
            let (mut left, mut right) = ("a", "b");
            if percent(rng, 50) {
                made["sweep"] = json!({ "nodes": [5, 6] });
                (left, right) = ("nodes-5", "nodes-6");
            } else {
                made["variants"] = json!({ "a": {}, "b": { "network": { "delay": "3ms" } } });
            }
            ["<", ">="]
                .map(|sign| json!({ "between": { measure: format!("{left} {sign} {right}") } }))
        }
        scope => ["<", ">="].map(|sign| json!({ scope: { measure: format!("{sign} {bound}") } })),
    }
}

/// A scenario of any kind with an expectation, and sometimes with its own seed.
pub fn expecting(rng: &mut Rng) -> Value {
    let mut made = any(rng);
    made["expect"] = opposites(rng, &mut made)[rng.index(2)].clone();
    if percent(rng, 20) {
        (made["seeds"], made["seed"]) = (Value::Null, (1 + rng.below(500)).into());
    }
    made
}

pub fn toml(made: &Value) -> String {
    keys(made).join("\n") + "\n"
}

fn keys(table: &Value) -> Vec<String> {
    let set = table.as_object().expect("a table").iter().filter(|(_, value)| !value.is_null());
    set.map(|(key, value)| format!("{key} = {}", inline(value))).collect()
}

fn inline(value: &Value) -> String {
    match value {
        Value::Object(_) => format!("{{ {} }}", keys(value).join(", ")),
        Value::Array(all) => format!("[{}]", Vec::from_iter(all.iter().map(inline)).join(", ")),
        other => other.to_string(),
    }
}

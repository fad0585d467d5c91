//! Loads, delays and partitions are at least as hard as those of Maelstrom, and a run says how hard it was.

use crate::sandbox::Room;
use crate::{Test, has, room_with, tests};
use serde_json::Value;
use sim_core::Span;
use std::collections::BTreeMap;

pub fn all() -> Vec<Test> {
    tests![
        NativePython long_partitions_come_early_last_long_and_have_all_shapes,
        NativePython long_the_shares_of_overlap_and_of_faults_agree_with_the_trace,
        NativePython long_messages_take_a_short_time_unless_the_scenario_says_otherwise,
        NativePython a_message_to_the_node_itself_takes_the_latency,
        NativePython long_a_named_fault_that_cannot_occur_is_refused,
        NativePython long_a_partition_for_the_whole_run_excuses_failed_requests,
    ]
}

fn nodes() -> Room {
    room_with("tests/programs/nodes")
}

fn long_partitions_come_early_last_long_and_have_all_shapes() {
    const LIMIT: f64 = 20.0;
    let room = nodes();
    let test = "test -w broadcast --bin broadcast.py --time-limit 20 --nemesis partition --dry-run";
    let aimed = room.run(&format!("{test} --seed 5 --format json")).ended(0).json();
    assert!(aimed["strikes"][0]["on"]["event"].is_string(), "{aimed}");
    let test = format!("{test} --set nemesis.aim=false");
    let seconds = |span: &Value| span.as_str().unwrap().parse::<Span>().unwrap().0 as f64 / 1e9;
    let (mut covered, mut long, mut early, mut shapes) = (0.0, 0, 0, Vec::new());
    for seed in 0..10 {
        let plan = room.run(&format!("{test} --seed {seed} --format json")).ended(0).json();
        let cuts = plan["strikes"].as_array().expect("a list");
        let length = |cut: &Value| seconds(&cut["lasts"]["for"]).min(LIMIT - seconds(&cut["at"]));
        covered += cuts.iter().map(length).sum::<f64>() / LIMIT / 10.0;
        long += usize::from(cuts.iter().any(|cut| length(cut) > 10.0));
        early += usize::from(seconds(&cuts[0]["at"]) <= 0.1);
        for cut in cuts {
            let groups = cut["fault"]["cut"]["sides"]["groups"].as_array().expect("a list");
            shapes.push(Vec::from_iter(groups.iter().map(|one| one.as_array().unwrap().len())));
        }
    }
    assert!(covered >= 0.6 && long >= 6 && early == 8, "{covered} {long} {early}");
    for shape in [vec![1, 4], vec![2, 3], vec![2; 5], vec![3, 3]] {
        assert!(shapes.contains(&shape), "{shape:?}");
    }
    let ring = room.run(&format!("{test} --node-count 3 --seed 6")).ended(0).out;
    assert_eq!(ring.lines().take(4).filter(|line| line.contains(" > ")).count(), 3, "{ring}");
}

/// Both shares of a trace in thousandths, by comparing all operations and looking at each millisecond.
fn shares(trace: &str, limit: u64) -> [u64; 2] {
    let (mut operations, mut faults) = (BTreeMap::new(), BTreeMap::new());
    for (index, line) in trace.lines().enumerate() {
        let step: Value = serde_json::from_str(line).expect("a step");
        let (at, cause) = (step["at-ns"].as_u64().unwrap_or(0), &step["cause"]);
        match cause["phase"].as_str() {
            Some("strikes") => _ = faults.insert(cause["id"].to_string(), at..limit),
            Some("heals") => {
                faults.get_mut(&cause["id"].to_string()).into_iter().for_each(|one| one.end = at)
            }
            _ => {}
        }
        for effect in step["effects"].as_array().into_iter().flatten() {
            let id =
                effect["text"].as_str().unwrap_or("").split(' ').next().unwrap_or("").to_owned();
            match effect["is"].as_str() {
                Some("invoke") => _ = operations.insert(id, (at, index..usize::MAX)),
                Some("return") => operations.get_mut(&id).expect("it has started").1.end = index,
                _ => {}
            }
        }
    }
    let in_time = Vec::from_iter(operations.values().filter(|(at, _)| *at <= limit));
    let overlapped = in_time.iter().filter(|(_, one)| {
        let mut others = operations.values().filter(|(_, other)| other != one);
        others.any(|(_, other)| other.start < one.end && one.start < other.end)
    });
    let moments = (0..limit).step_by(1_000_000);
    let faulty = moments.clone().filter(|at| faults.values().any(|fault| fault.contains(at)));
    [1_000 * overlapped.count() / in_time.len(), 1_000 * faulty.count() / moments.count()]
        .map(|share| share as u64)
}

fn long_the_shares_of_overlap_and_of_faults_agree_with_the_trace() {
    let room = nodes();
    let test = "test --bin lin_kv.py --node-count 3 --time-limit 6 --rate 50";
    room.run(&format!(
        "{test} --nemesis partition,pause,kill --nemesis-interval 1 --save s.toml --dry-run"
    ))
    .ended(0);
    for seed in 0..3 {
        let run = format!("--allow lin_kv.py run s.toml --seed {seed} --trace steps --format json");
        let result = room.run(&run).ended(0).json();
        let measured = ["overlap", "under-fault"]
            .map(|name| result["measures"][name]["max"].as_u64().unwrap());
        let [overlap, faulty] = shares(&room.read("steps"), 6_000_000_000);
        assert_eq!(measured[0], overlap);
        assert!(
            measured[1].abs_diff(faulty) <= 2 && (1..1_000).contains(&faulty),
            "{measured:?} {faulty}"
        );
    }
    let failed = room.run(&format!("{test} --seeds 1 wrong")).ended(1).out;
    has(
        &failed,
        &["% of the operations overlapped another, and a fault was active for 0% of the time"],
    );
}

fn long_messages_take_a_short_time_unless_the_scenario_says_otherwise() {
    let room = nodes();
    let test = "test --bin lin_kv.py --node-count 3 --time-limit 2 --rate 100 --seeds 1";
    let measure = |command: &str, name: &str, figure: &str| {
        let result = room.run(&format!("{command} --format json")).ended(0).json();
        result["measures"][name][figure].as_u64().expect("a measure")
    };
    let latency = measure(&format!("{test} --save s.toml"), "latency", "p50");
    assert!((200_000..2_500_000).contains(&latency), "{latency}");
    assert!(measure(test, "overlap", "max") > 400);
    assert!(measure(&format!("{test} --availability 0.5"), "overlap", "max") < 300);
    let at_once = "title = 't'\nprotocol = 'program'\nnodes = 3\nduration = '2s'\nseeds = 1\n\
                   program.bin = 'lin_kv.py'\nnetwork.delay = '0s'";
    room.write("s.toml", at_once);
    assert!(measure("--allow lin_kv.py run s.toml", "latency", "p50") < 50_000);
}

fn a_message_to_the_node_itself_takes_the_latency() {
    let room = nodes();
    let node = "import node
for request, body in node.requests():
    if body['type'] == 'ping':
        node.reply(request)
    else:
        node.ask(node.name, {'type': 'ping'}, lambda _, r=request: node.reply(r, echo=r['body']['echo']))
";
    room.write("twice.py", node);
    let test = "test -w echo --bin twice.py --node-count 1 --time-limit 2 --latency 100 --seeds 1";
    let result = room.run(&format!("{test} --format json")).ended(0).json();
    let latency = result["measures"]["latency"]["max"].as_u64().expect("a measure");
    assert!((200_000_000..202_000_000).contains(&latency), "{latency}");
}

fn long_a_named_fault_that_cannot_occur_is_refused() {
    let room = nodes();
    let test = "test -w echo --bin echo.py --node-count 1 --time-limit 2 --seeds 1 --nemesis partition,pause";
    has(&room.run(test).ended(2).err, &["--nemesis partition has no effect", "only one node"]);
}

fn long_a_partition_for_the_whole_run_excuses_failed_requests() {
    let room = nodes();
    // A counter that adds only while it reaches the other node.
    let node = "import node
total = 0
for request, body in node.requests():
    if body['type'] == 'read':
        node.reply(request, value=total)
    elif node.WRONG:
        node.reply(request, type='error', code=10)
    else:
        if body['type'] == 'add':
            node.ask(node.peers[0], {'type': 'copy', 'delta': body['delta']}, lambda _, r=request: done(r))
        else:
            done(request)
";
    let done = "def done(request):\n    global total\n    total += request['body']['delta']\n    node.reply(request)\n";
    room.write("both.py", format!("{done}{node}"));
    let test = "test -w g-counter --bin both.py --node-count 2 --time-limit 10 --nemesis partition --seed 8 \
                --set nemesis.aim=false";
    let report = room.run(test).ended(0).out;
    has(&report, &["not judged: each-kind-served"]);
    // The quiet time before the final reads is no outage.
    assert!(!report.contains("20.000s  clients get responses again"), "{report}");
    has(&room.run(&format!("{test} wrong")).ended(1).out, &["no add succeeded"]);
}

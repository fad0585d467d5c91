//! The work of a run grows in proportion to its duration and its clients. Steps and allocated bytes count as work,
//! because they do not depend on the machine. `scripts/growth` measures time, which also shows scans that copy nothing.

use runner::run::{Extras, Runner, TraceDetail};
use scenarios::format;

/// One set has all likes, and each reply contains it.
const EVER_LARGER: [&str; 2] = ["likes", "shop"];

/// The steps of one run, and the bytes that it allocates for each.
fn work(protocol: &str, load: Option<&str>, seconds: u32, clients: u32) -> (u64, u64) {
    work_with(Extras::default(), protocol, load, seconds, clients)
}

fn work_with(
    extras: Extras,
    protocol: &str,
    load: Option<&str>,
    seconds: u32,
    clients: u32,
) -> (u64, u64) {
    // The clients of a bank move to new lists only every 64 s.
    let pace = if protocol == "two-phase-commit" { 16 } else { 1 };
    let nodes = if protocol == "db-locks" { 1 } else { 5 };
    let mut text = format!(
        "title = 't'\nprotocol = '{protocol}'\nnodes = {nodes}\nduration = '{}s'",
        seconds * pace
    );
    if let Some(load) = load {
        text += &format!(
            "\nclients = {{ count = {clients}, load = '{load}', think = '{}ms' }}",
            10 * pace
        );
    }
    let catalogue = protocols::all();
    let scenario = format::read(text.as_bytes(), protocol, &catalogue).expect(&text);
    let runner = Runner::new(catalogue, protocol, &scenario, &scenario.subjects[0], &[]).unwrap();
    let mut steps = 0;
    let used = allocation_counter::measure(|| steps = runner.run(0, extras).outcome.steps);
    (steps, used.bytes_total / steps)
}

/// A vector that doubles can allocate up to twice as much for each element.
fn grows_faster(protocol: &str, load: Option<&str>) -> Option<String> {
    let [short, long] = [4, 40].map(|seconds| work(protocol, load, seconds, 4));
    (long.0 > 12 * short.0 || long.1 > 2 * short.1)
        .then(|| format!("{protocol} {load:?}: {short:?}, then {long:?}"))
}

#[test]
fn sized_a_step_costs_the_same_in_a_longer_run() {
    let mut faster = Vec::new();
    for protocol in support::one_in(12, protocols::all().0) {
        let loads = &protocol.info().loads;
        let bounded =
            loads.iter().filter(|load| !EVER_LARGER.contains(load)).map(|load| Some(*load));
        let all = bounded.chain(loads.is_empty().then_some(None));
        faster.extend(all.filter_map(|load| grows_faster(protocol.name(), load)));
    }
    assert!(faster.is_empty(), "{faster:#?}");
}

#[test]
fn a_traced_step_costs_the_same_in_a_longer_run() {
    let traced = Extras::traced(TraceDetail::States);
    for protocol in ["paxos", "fast-paxos", "read-one-write-all", "two-phase-commit", "crdt"] {
        let load = protocols::all().get(protocol).unwrap().info().loads.first().copied();
        let [short, long] = [1, 10].map(|seconds| work_with(traced, protocol, load, seconds, 2));
        assert!(long.1 < short.1 * 3 / 2, "{protocol}: {short:?}, then {long:?}");
    }
}

#[test]
fn sized_the_work_follows_the_number_of_clients() {
    let mut faster = Vec::new();
    for protocol in support::one_in(8, protocols::all().0) {
        let Some(&load) = protocol.info().loads.first() else { continue };
        let [few, many] = [4, 40].map(|clients| work(protocol.name(), Some(load), 3, clients));
        let factor = match protocol.name() {
            // Each step looks at all open transactions, and the wait-for graph has their square.
            "db-locks" => 7,
            // Each client can add a sibling to each message.
            "dynamo" => 3,
            // Each client reads the whole queue of the lock.
            "etcd-recipes" | "zookeeper-recipes" => 4,
            _ => 2,
        };
        // Clients that wait for a lock take few steps.
        let allowed = factor * few.1 * many.0.max(10 * few.0);
        faster.extend(
            (many.0 * many.1 > allowed)
                .then(|| format!("{}: {few:?}, then {many:?}", protocol.name())),
        );
    }
    assert!(faster.is_empty(), "{faster:#?}");
}

#[test]
fn a_value_that_grows_without_end_is_noticed() {
    assert!(grows_faster("raft-store", Some("likes")).is_some());
}

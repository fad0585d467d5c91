//! `compare` gives all columns the same work, and has figures for each situation.

use crate::compared::overview;
use crate::sandbox::Room;
use results::compared::table::{Cell, Overview};
use serde_json::Value;
use std::collections::BTreeMap;

const CALM: &str = "Without faults";
const MILLISECOND: u64 = 1_000_000;

/// The leader has a near follower, which is down for a while.
const NEAR_AND_FAR: &str = "protocol = 'raft'\nnodes = 3\nduration = '7s'\nseeds = 6
    clients = { count = 1, load = 'register', gets = 0, interval = '50ms' }
    network = { sites = { near = 'n1 n2 c1', far = 'n3' }, round-trips = { near.far = 80 } }
    raft = { at.far.election-timeout = '900ms..1s', at.n2.election-timeout = '600ms..700ms' }";

const ORDER: &str = "protocol = 'own-saga'\nnodes = 4\nduration = '5s'\nseeds = 6
    own-saga.steps = [
        { name = 'reserve', duration = '50ms' },
        { name = 'charge', duration = '150ms', refusal = '20%' },
        { name = 'ship', duration = '50ms', kind = 'pivot' },
    ]";

fn room(lines: &str) -> Room {
    let room = Room::new();
    room.write("s.toml", format!("title = 'T'\n{lines}"));
    room
}

#[track_caller]
fn compare(lines: &str, arguments: &str) -> Overview {
    overview(
        &room(lines)
            .run(&format!("compare s.toml {arguments} --format json"))
            .ended(0)
            .json_lines()[0],
    )
}

/// The cells of the row with this label or measure in a group.
#[track_caller]
fn cells<'a>(overview: &'a Overview, group: &str, name: &str) -> &'a [Cell] {
    let mut rows = overview.tables[0].rows.iter().filter(|row| row.group == group);
    &rows.find(|row| row.label == name || row.measure == name).expect(name).cells
}

#[track_caller]
fn medians(overview: &Overview, group: &str, name: &str) -> Vec<u64> {
    cells(overview, group, name).iter().map(|cell| cell.values.expect(name)[0]).collect()
}

/// One request, as the trace has it.
#[derive(Debug, Default)]
struct Request {
    client: String,
    operation: String,
    called: u64,
    ended: Option<(u64, String)>,
}

/// The requests of seed 0, in the order of their starts.
fn requests(room: &Room, scenario: &str) -> Vec<Request> {
    room.run(&format!("replay {scenario} --seed 0 --trace t.jsonl --quiet")).ended(0);
    let mut all: Vec<Request> = Vec::new();
    let mut open = BTreeMap::new();
    for step in
        room.read("t.jsonl").lines().map(|line| serde_json::from_str::<Value>(line).unwrap())
    {
        for effect in step["effects"].as_array().into_iter().flatten() {
            let Some((id, text)) = effect["text"].as_str().and_then(|text| text.split_once(' '))
            else {
                continue;
            };
            let at = step["at-ns"].as_u64().unwrap();
            if effect["is"] == "invoke" {
                open.insert(id.to_owned(), all.len());
                let client = step["node"].as_str().unwrap().to_owned();
                all.push(Request { client, operation: text.to_owned(), called: at, ended: None });
            } else if effect["is"] == "return" {
                all[open[id]].ended = Some((at, text.to_owned()));
            }
        }
    }
    all
}

#[test]
fn a_longer_fault_changes_no_latency_within_a_situation() {
    let lines = format!(
        "{NEAR_AND_FAR}
        variants.short.faults = [{{ at = '2s', crash = 'n2', for = '1500ms' }}]
        variants.long.faults = [{{ at = '2s', crash = 'n2', for = '4s' }}]"
    );
    let overview = compare(&lines, "");
    for (group, millis) in [(CALM, 2..4), ("During crash (n2)", 81..84), ("After a fault", 2..4)] {
        let medians = medians(&overview, group, "write latency");
        assert!(
            medians.iter().all(|median| millis.contains(&(median / MILLISECOND))),
            "{group}: {medians:?}"
        );
    }
    assert_eq!(cells(&overview, "During crash (n2)", "write latency")[1].ratio, "~");

    // The loss of a site is a situation too.
    assert_eq!(cells(&overview, "Guarantees", "sites whose loss can stop it")[0].text, "near");
    assert_eq!(medians(&overview, "While near is down", "clients served"), [0, 0]);
    assert_eq!(medians(&overview, "While far is down", "clients served"), [1_000, 1_000]);
    let outage = &cells(&overview, "While near is down", "longest outage")[0];
    assert_eq!(outage.notes, ["cause: no quorum", "until the run ended"]);
}

#[test]
fn a_protocol_does_not_differ_from_itself_in_any_situation() {
    let lines = "protocol = 'raft'\nnodes = 3\nduration = '4s'\nseeds = 6
        faults = [{ at = '1s', crash = 'leader', for = '1s' }, { at = '1500ms', cut = 'c1 | all', for = '1s' }]";
    let overview = compare(lines, "s.toml");
    let rows = Vec::from_iter(overview.tables[0].rows.iter().filter(|row| row.situation));
    assert_eq!(rows.chunk_by(|row, next| row.group == next.group).count(), 5);
    for row in rows {
        assert_eq!(row.cells[0].values, row.cells[1].values, "{row:?}");
        assert!(["~", ""].contains(&&*row.cells[1].ratio), "{row:?}");
    }
    assert_eq!(medians(&overview, "During cut (c1 | all)", "clients served"), [750, 750]);
}

#[test]
fn the_figures_of_each_situation_follow_from_the_trace() {
    let lines = "protocols = ['raft', 'multi-paxos']\nnodes = 3\nduration = '6s'\nseeds = 1
        clients = { count = 2, load = 'register', gets = 0, timeout = '100ms' }
        faults = [{ at = '2s', crash = 'leader', for = '2s' }]";
    let overview = compare(lines, "");
    let requests = requests(&room(lines), "s.toml --protocol raft");

    for (group, from, until) in
        [("During crash (leader)", 2_000, 4_000), ("After a fault", 4_000, 6_000)]
    {
        let (from, until) = (from * MILLISECOND, until * MILLISECOND);
        let mut latencies = Vec::new();
        let mut rate = 0.0;
        for client in ["c1", "c2"] {
            let mut times = Vec::new();
            for request in requests.iter().filter(|it| it.client == client && it.called >= from) {
                times.extend(
                    request
                        .ended
                        .iter()
                        .filter(|(at, _)| *at <= until)
                        .map(|(at, _)| (request.called, *at)),
                );
            }
            latencies.extend(times[1..].iter().map(|(called, ended)| ended - called));
            rate += (times.len() - 1) as f64 * 1e12 / (until - times[0].1) as f64;
        }
        latencies.sort_unstable();

        let figure = |name| medians(&overview, group, name)[0];
        assert_eq!(figure("write latency"), latencies[(latencies.len() - 1) / 2], "{group}");
        assert_eq!(
            figure("p99 latency"),
            latencies[(latencies.len() * 99).div_ceil(100) - 1],
            "{group}"
        );
        assert!((figure("goodput") as f64 - rate).abs() < 3.0, "{group}: {rate}");
    }

    // The outage is the longest gap between two responses, apart from the think time at its start.
    let mut ends =
        Vec::from_iter(requests.iter().filter_map(|request| Some(request.ended.as_ref()?.0)));
    ends.sort_unstable();
    let gap = ends.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap();
    let outage = medians(&overview, "During crash (leader)", "longest outage")[0];
    assert!(outage <= gap && gap - outage <= 15 * MILLISECOND, "{outage} and {gap}");
}

#[test]
fn each_outage_has_its_cause() {
    let lines = "protocol = 'raft'\nnodes = 3\nduration = '6s'\nseeds = 3
        clients = { count = 2, load = 'register', gets = 0, timeout = '100ms' }
        raft.election-timeout = '1200ms..2s'
        [variants]
        brief.faults = [{ at = '3s', crash = 'leader', for = '1s' }]
        lost.faults = [{ at = '3s', loss = { links = 'clients | all', rate = '100%' }, for = '2s' }]
        disk.faults = [{ at = '3s', slow-disk = { nodes = 'all', factor = 300 }, for = '2s' }]
        most.faults = [{ at = '3s', crash = 'n1 n2', for = '2s' }]";
    let overview = compare(lines, "");
    let notes = Vec::from_iter(
        cells(&overview, "Availability", "longest outage").iter().map(|it| it.notes.join(", ")),
    );
    let expected = [
        "cause: election timeout, fault: crash",
        "cause: lost messages, until the fault ended, fault: loss",
        "cause: slow fsync, fault: slow-disk",
        "cause: no quorum, until the fault ended, fault: crash",
    ];
    assert_eq!(notes, expected);
}

#[test]
fn two_phase_commit_runs_the_steps_of_a_saga() {
    let overview = compare(ORDER, "2pc");
    let [saga, commit] = medians(&overview, "Speed", "latency")[..] else { panic!() };
    assert!(
        saga > 250 * MILLISECOND && commit.abs_diff(saga) < 30 * MILLISECOND,
        "{saga} and {commit}"
    );
    assert!(cells(&overview, "Cost", "messages per operation")[1].times > Some(1.5));

    // The same requests of each client are refused.
    let room = room(ORDER);
    let refusals = |scenario, word| {
        let own =
            requests(&room, scenario).into_iter().filter(|request| request.client == "c1").take(12);
        Vec::from_iter(own.map(|request| request.ended.unwrap().1.contains(word)))
    };
    let of_saga = refusals("s.toml", "refused");
    assert!(of_saga.contains(&true));
    assert_eq!(of_saga, refusals("s.toml+two-phase-commit", "declined"));
}

#[test]
fn a_site_of_two_phase_commit_may_have_the_name_of_a_role_of_sagas() {
    let room = room(
        "protocol = 'two-phase-commit'\nnodes = 3\nduration = '2s'\nclients.count = 1
        network.sites = { orchestrator = 'n1 c1', far = 'n2 n3' }
        network.round-trips.orchestrator.far = 10",
    );
    assert!(!requests(&room, "s.toml").is_empty());
}

#[test]
fn each_column_is_offered_the_same_requests() {
    for pace in ["interval = '20ms'", "think = '1ms..20ms'"] {
        let room = room(&format!(
            "protocols = ['raft', 'multi-paxos', 'pbft']\nnodes = 4\nduration = '4s'
            clients = {{ count = 2, load = 'reads', {pace}, timeout = '100ms' }}
            faults = [{{ at = '500ms', crash = 'leader', for = '500ms' }}]"
        ));
        let offered = ["raft", "multi-paxos", "pbft"].map(|protocol| {
            let all = requests(&room, &format!("s.toml --protocol {protocol}"));
            let own = all.into_iter().filter(|request| request.client == "c2").take(100);
            let time = |request: &Request| pace.starts_with("interval").then_some(request.called);
            Vec::from_iter(own.map(|request| (time(&request), request.operation)))
        });
        assert_eq!(offered[0].len(), 100);
        assert_eq!([&offered[1], &offered[2]], [&offered[0]; 2], "{pace}");
    }
}

#[test]
fn a_leader_works_during_its_own_fsync() {
    // With one entry on its way, each write takes a round trip of 1 ms and a follower's fsync: 1 s / 17 ms.
    let lines =
        "nodes = 3\nduration = '4s'\nseeds = 6\ncosts.sync = '16ms'\nnetwork.delay = '500us'
        clients = { count = 8, load = 'register', gets = 0, timeout = '2s' }
        raft = { batch = 1, window = 1 }";
    let lines = format!("protocols = ['raft', 'multi-paxos']\n{lines}\nmulti-paxos.window = 1");
    for rate in medians(&compare(&lines, ""), "Speed", "goodput") {
        assert!((55_000..60_000).contains(&rate), "{rate}");
    }
    let blocked = medians(&compare(&lines, "--set raft.blocking-fsync=true"), "Speed", "goodput");
    assert!(blocked[0] < 50_000, "{blocked:?}");
}

#[test]
fn the_extra_runs_keep_the_first_leader() {
    let lines = "protocol = 'raft'\nnodes = 5\nduration = '2s'\nseeds = 6
        clients = { count = 1, reads = 'leader' }\nfaults = [{ at = '10ms', timeout = 'n1' }]
        network = { sites = { near = 'n1 n2 c1', far = 'n3 n4 n5' }, round-trips.near.far = 24 }
        variants = { majority = {}, flexible.raft.commit-quorum = 2 }";
    let overview = compare(lines, "");
    let served = cells(&overview, "While near is down", "clients served");
    assert_eq!([served[0].values, served[1].values], [Some([1_000; 3]), Some([0; 3])]);
    assert_eq!(cells(&overview, "Settings", "raft.commit-quorum")[1].text, "2");
}

#[test]
fn a_fault_that_spares_the_medians_shows_its_p99() {
    let lines = "protocols = ['raft', 'multi-paxos']\nnodes = 3\nduration = '5s'\nseeds = 6
        faults = [{ at = '2s', slow-disk = { nodes = 'a-follower', factor = 40 }, for = '3s' }]";
    let p99 = |group| medians(&compare(lines, ""), group, "p99 latency")[0];
    assert!(p99("During slow-disk (a-follower)") > 100 * MILLISECOND);
}

#[test]
fn a_slow_start_changes_no_costs_and_a_full_pipeline_is_the_limit() {
    let lines = "protocol = 'raft'\nnodes = 3\nduration = '5s'\nseeds = 6";
    let slow_start = "clients = { count = 2, rate = 50, reads = 'leader', timeout = '100ms' }
        faults = [{ at = '4s', crash = 'leader', for = '1s' }]
        sweep.raft.election-timeout = ['150ms..300ms', '1s..2s']";
    let costs = medians(&compare(&format!("{lines}\n{slow_start}"), ""), CALM, "syncs-per-op");
    assert!(costs[0].abs_diff(costs[1]) * 10 < costs[0], "{costs:?}");

    let full = "costs.sync = '10ms'\nclients = { count = 16, gets = 0, timeout = '5s' }
        raft = { batch = 1, window = 1 }\nvariants = { a = {}, b = {} }";
    let overview = compare(&format!("{lines}\n{full}"), "");
    assert_eq!(cells(&overview, "Speed", "capacity per second")[0].notes, ["limit: raft.batch"]);
}

#[test]
fn a_fault_at_the_orchestrator_hits_the_coordinator() {
    let fault = "faults = [{ at = '2s', cut = 'orchestrator | rest', for = '2s' }]";
    let overview = compare(&format!("{ORDER}\n{fault}"), "2pc");
    assert_eq!(medians(&overview, CALM, "latency").len(), 2);
    assert_eq!(medians(&overview, "During cut (leader | rest)", "clients served"), [0, 0]);
}

#[test]
fn two_phase_commit_refuses_the_keys_that_only_a_saga_has() {
    for key in ["idempotent = false", "retries = 2", "compensation = 'missing'"] {
        let steps = format!("two-phase-commit.steps = [{{ name = 'pay', {key} }}]");
        let room = room(&format!("protocol = 'two-phase-commit'\nnodes = 3\n{steps}"));
        assert!(room.run("run s.toml").ended(2).err.contains("has no meaning"), "{key}");
    }
}

#[test]
fn a_request_that_a_fault_delays_does_not_count_before_the_fault() {
    let lines = "protocols = ['raft', 'multi-paxos']\nnodes = 3\nduration = '4s'\nseeds = 6
        clients = { load = 'reads', think = '50ms..100ms' }
        faults = [{ at = '1s', crash = 'all', for = '2s' }]";
    for cell in cells(&compare(lines, ""), CALM, "clients served") {
        assert_eq!(cell.values, Some([1_000; 3]));
    }
}

#[test]
fn clients_that_wait_for_reads_at_a_slow_follower_are_the_cause() {
    let lines = "protocols = ['raft', 'multi-paxos']\nnodes = 3\nduration = '4s'\nseeds = 6\ncosts.sync = '1ms'
        faults = [{ at = '2s', slow-disk = { nodes = 'a-follower', factor = 1500 }, for = '2s' }]";
    let overview = compare(lines, "");
    let outage = &cells(&overview, "During slow-disk (a-follower)", "longest outage")[0];
    assert_eq!(outage.notes[0], "cause: clients wait for reads");
}

#[test]
fn different_work_has_no_ratios() {
    let head = "protocols = ['paxos', 'multi-paxos']\nnodes = 3\nduration = '1s'\nseeds = 6";
    let unlike = compare(head, "");
    assert!(
        unlike.sentences[0]
            .starts_with("Different work has no ratios: paxos gets requests about values")
    );
    assert!(unlike.tables[0].rows.iter().all(|row| row.cells[1].ratio.is_empty()));

    // If the user names only the protocols, each write has a new value.
    let same = crate::compared::compare("paxos multi-paxos --seeds 6 --set duration=7s");
    let times = cells(&same, CALM, "messages per operation")[1].times.unwrap();
    assert!((0.2..0.35).contains(&times), "{times}");
}

#[test]
fn capacity_is_what_the_limiting_resource_allows() {
    // A single node handles one request for each operation, and a timer now and then.
    let lines = "protocol = 'raft'\nnodes = 1\nduration = '1s'\nseeds = 6
        clients = { count = 2, load = 'register', gets = 0, keys = 64 }
        variants.slow.costs.message = '2ms'\nvariants.slower.costs.message = '4ms'";
    let overview = compare(lines, "");
    let capacities = cells(&overview, "Speed", "capacity per second");
    for (cell, most) in capacities.iter().zip([500_000, 250_000]) {
        assert_eq!(cell.notes, ["limit: CPU of n1"]);
        assert!((most * 4 / 10..=most).contains(&cell.values.unwrap()[0]), "{cell:?}");
    }
    assert!((0.4..0.6).contains(&capacities[1].times.unwrap()));
    assert!(room(lines).run("compare s.toml").ended(0).out.contains("clients' pace per second"));
}

#[test]
fn a_law_of_growth_comes_from_the_time_without_faults() {
    let lines = "protocol = 'raft'\nduration = '4s'\nseeds = 6\nsweep.nodes = [3, 5, 7]
        clients = { count = 2, load = 'register', reads = 'leader', timeout = '100ms' }
        faults = [{ at = '1500ms', crash = 'n1 n2', for = '2s' }]";
    let overview = compare(lines, "--show goodput");
    let law = |label: &str| {
        overview.plots.iter().find(|plot| plot.y.0 == label).expect(label).curves[0].law.clone()
    };
    assert_eq!(law("messages per operation without faults").as_deref(), Some("linear in nodes"));
    assert_eq!(law("requests that succeed"), None);
}

#[test]
fn flexible_quorums_cost_what_their_closed_forms_say() {
    // The followers are 10, 20, 30 and 40 ms away, so a write waits for the round trip to the last one that it needs.
    for protocol in ["raft", "multi-paxos"] {
        let lines = format!(
            "protocol = '{protocol}'\nnodes = 5\nduration = '3s'\nseeds = 1\ncosts.sync = '1ms'
            clients = {{ count = 1, load = 'register', gets = 0 }}
            sweep.{protocol}.commit-quorum = [2, 3, 4]
            {protocol} = {{ election-timeout = '2s..3s', at.a.election-timeout = '300ms..400ms' }}
            network.sites = {{ a = 'n1 c1', b = 'n2', c = 'n3', d = 'n4', e = 'n5' }}
            [network.round-trips]
            a = {{ b = 10, c = 20, d = 30, e = 40 }}
            b = {{ c = 40, d = 40, e = 40 }}\nc = {{ d = 40, e = 40 }}\nd.e = 40"
        );
        let overview = compare(&lines, "");
        for (latency, trip) in
            medians(&overview, CALM, "write latency").into_iter().zip([10, 20, 30])
        {
            assert!(
                (trip + 1..trip + 4).contains(&(latency / MILLISECOND)),
                "{protocol}: {latency} for {trip}"
            );
        }

        // n minus the larger quorum. Raft elects with at least a majority, which is no larger here.
        assert_eq!(medians(&overview, "Guarantees", "crashes tolerated"), [1, 2, 1]);
    }
}

#[test]
fn quorums_that_need_not_intersect_run_without_the_promise() {
    for protocol in ["raft", "paxos", "multi-paxos"] {
        let room = room(&format!(
            "protocol = '{protocol}'\nnodes = 4\nduration = '3s'\nseeds = 4\nclients.timeout = '100ms'
            faults = [{{ at = '1s', cut = 'n1 n2 | n3 n4', for = '2s' }}]
            {protocol} = {{ election-quorum = 2, commit-quorum = 2 }}"
        ));
        let run = |more: &str| room.run(&format!("run s.toml --format json {more}"));
        assert_eq!(run("").ended(3).json()["verdict"], "not-judged", "{protocol}");
        run("--set expect.holds=[\"linearizable\"]").ended(1);
        run(&format!("--set {protocol}.election-quorum=3")).ended(0);
    }
}

#[test]
fn options_for_a_place_without_nodes_are_not_judged() {
    let run = |place: &str| {
        room(&format!("protocol = 'raft'\nnodes = 3\nduration = '1s'\nseeds = 1\nraft.at.{place}.heartbeat = '20ms'"))
            .run("run s.toml")
    };
    run("N2").ended(0);
    assert!(run("n4").ended(3).out.contains("no run tested raft.at.n4"));
}

#[test]
fn parallel_steps_take_as_long_as_the_slowest() {
    let lines = ORDER.replace("refusal = '20%'", "parallel = true");
    for latency in medians(&compare(&lines, "2pc"), "Speed", "latency") {
        assert!((200..275).contains(&(latency / MILLISECOND)), "{latency}");
    }

    let refused = |from, to| room(&lines.replace(from, to)).run("run s.toml").ended(2).err;
    assert!(
        refused("name = 'reserve'", "name = 'reserve', parallel = true")
            .contains("has no step before it")
    );
    assert!(
        refused("name = 'ship'", "name = 'ship', parallel = true").contains("point of no return")
    );
    assert!(
        refused("nodes = 4", "nodes = 4\nown-saga.style = 'choreographed'")
            .contains("need an orchestrator")
    );
}

#[test]
fn a_metric_with_one_value_in_a_run_needs_no_statistic() {
    let run = |bound: &str| {
        let lines = "protocol = 'raft'\nnodes = 3\nduration = '2s'\nseeds = 2
            faults = [{ at = '1s', crash = 'leader', for = '1s' }]";
        room(&format!("{lines}\nexpect.each.unavailable = '{bound}'")).run("run s.toml")
    };
    run("< 2s").ended(0);
    run("< 50ms").ended(1);
}

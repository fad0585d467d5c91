//! Laws of speed and availability, over generated comparisons.

use super::table;
use crate::compared::row;
use crate::sandbox::Room;
use sim_core::Rng;

/// The protocols whose clients have a load.
const PROTOCOLS: [&str; 7] = ["raft", "2pc", "multi-paxos", "paxos", "pbft", "own-saga", "dynamo"];
const SECOND: u64 = 1_000_000_000;

fn pick<'a>(rng: &mut Rng, all: &[&'a str]) -> &'a str {
    all[rng.below(all.len() as u64) as usize]
}

fn pace(rng: &mut Rng) -> &'static str {
    pick(rng, &["think = '20ms'", "think = '10ms..90ms'", "rate = 8"])
}

/// Each protocol with its random numbers, several times.
fn cases(stream: u64) -> impl Iterator<Item = (&'static str, Rng)> {
    let all = (0..21)
        .map(move |case| (PROTOCOLS[case % PROTOCOLS.len()], Rng::named(stream, case as u64)));
    support::one_in(8, all)
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_site_that_loses_its_service_shows_in_the_table() {
    for (protocol, mut rng) in cases(1) {
        let site = pick(&mut rng, &["b", "c"]);
        let start = pick(&mut rng, &["0s", "100ms", "2s"]);
        let lasts = pick(&mut rng, &["3s", "forever"]);
        let patience = pick(&mut rng, &["400ms", "2s"]);
        let lines = format!(
            "protocol = '{protocol}'\nnodes = 4\nduration = '6s'\nsettle = '3s'
            clients = {{ count = 3, timeout = '200ms', patience = '{patience}', {} }}
            network.sites = {{ a = 'n1 n2 n3 n4 c1', b = 'c2', c = 'c3' }}
            network.round-trips = {{ a = {{ b = '10ms', c = '30ms' }}, b.c = '30ms' }}
            variants.healthy = {{}}
            variants.lost.faults = [{{ at = '{start}', cut = '{site} | rest', for = '{lasts}' }}]",
            pace(&mut rng)
        );
        let table = table(&lines, "");
        let medians = |name| [0, 1].map(|column| row(&table, name)[column].values.expect(name)[0]);

        let [healthy, lost] = medians("client-outage.p50");
        // A fault from the time 0 does not end the warm-up.
        let min = if start == "0s" { 2 * SECOND } else { 28 * SECOND / 10 };
        assert!(healthy == 0 && lost > min, "{healthy}, {lost}: {lines}");
        let notes = &row(&table, "client-outage.p50")[1].notes;
        assert!(notes.concat().split([' ', ',']).any(|word| word == site), "{notes:?}: {lines}");

        let [healthy, lost] = medians("success-rate");
        assert!(lost < healthy, "{healthy}, {lost}: {lines}");
        let [_, lost] = medians("response-time.p99");
        assert!(lost > 2 * SECOND, "{lost}: {lines}");
    }
}

#[test]
fn sized_a_longer_run_changes_no_latency_beyond_its_spread() {
    for (protocol, mut rng) in cases(2) {
        let delay = pick(&mut rng, &["3ms", "1ms..9ms", "15ms..20ms"]);
        let lines = format!(
            "protocol = '{protocol}'\nnodes = 4\nnetwork.delay = '{delay}'\nsweep.duration = ['3s', '12s']
            clients = {{ count = 2, {} }}",
            pace(&mut rng)
        );
        let table = table(&lines, " --seeds 6");

        let rows =
            table.tables[0].rows.iter().filter(|row| row.group == "Speed" && row.unit == "time");
        assert!(rows.clone().count() >= 2);
        for row in rows {
            let [short, long] = [0, 1].map(|column| row.cells[column].values.expect("a latency"));
            assert!(short[1] <= long[2] && long[1] <= short[2], "{row:?}: {lines}");
        }
    }
}

/// Clients with a rate send each due request, so their plain latencies are an oracle for clients that block.
#[test]
fn sized_blocked_clients_give_the_latencies_of_clients_with_a_rate() {
    for (protocol, mut rng) in cases(3) {
        let lasts = pick(&mut rng, &["2s", "4s"]);
        let lines = format!(
            "protocol = '{protocol}'\nnodes = 4\nduration = '10s'\nnetwork.delay = '1ms'
            clients = {{ count = 1, timeout = '50ms' }}
            faults = [{{ at = '2s', cut = 'c1 | all', for = '{lasts}' }}]
            variants = {{ closed.clients.think = '30ms', open.clients.rate = 20 }}"
        );
        // Transactions that arrive together abort each other, and then have no plain latency.
        let lines = lines.replace("'2pc'", "'zab'");
        let table = table(&lines, " --show response-time.p90,latency.p90");

        let corrected = row(&table, "response-time.p90")[0].values.expect("a latency")[0];
        let [omitted, oracle] =
            [0, 1].map(|column| row(&table, "latency.p90")[column].values.expect("a latency")[0]);
        assert!(corrected.abs_diff(oracle) < SECOND / 4, "{corrected}, {oracle}: {lines}");
        assert!(omitted < oracle / 5, "the released measure keeps its meaning: {lines}");
    }
}

/// In each way, a third of the due requests gets no answer for seconds.
#[test]
fn sized_no_pace_or_patience_meets_a_limit_without_service() {
    let ways = [
        "faults = [{ at = '1s', crash = 'n1 n2', for = '4s' }]",
        "network = { sites = { a = 'n1 n2 n3 c1 c2', b = 'c3' }, round-trips.a.b = '3s' }",
        "raft.election-timeout = '4s..4500ms'",
    ];
    let room = Room::new();
    let mut rng = Rng::at(4);

    for case in 0..support::sized(3, 18) {
        let way = ways[case % ways.len()];
        let mut text = format!(
            "title = 'T'\nprotocol = 'raft'\nnodes = 3\nduration = '6s'\n{way}
            clients = {{ count = 3, timeout = '60ms', patience = '{}', {} }}
            [expect.each]\nsuccess-rate = '> 75%'\nclient-outage.max = '< 1s'\n",
            pick(&mut rng, &["80ms", "300ms", "1s"]),
            pace(&mut rng),
        );
        // Speed leaves out the start-up.
        if way != ways[2] {
            text += "response-time.p99 = '< 500ms'";
        }
        room.write("s.toml", &text);

        let json = room.run("run s.toml --seeds 1 --format json").ended(1).json();
        let limits = json["expectations"].as_array().expect("a list");
        assert!(
            limits.len() >= 2 && limits.iter().all(|limit| limit["met"] == false),
            "{limits:?}: {text}"
        );
    }
}

#[test]
fn sized_a_stop_of_a_client_is_no_outage_and_hides_none() {
    let mut rng = Rng::at(5);
    for case in 0..support::sized(2, 8) {
        let stop = ["pause", "crash"][case % 2];
        let lost = "{ at = '1s', crash = 'n1 n2', for = '4s' }";
        let lines = format!(
            "protocol = 'raft'\nnodes = 3\nduration = '7s'
            clients = {{ count = 1, timeout = '100ms', patience = '2s', {} }}
            variants.lost.faults = [{lost}]
            variants.both.faults = [{lost}, {{ at = '2s', {stop} = 'c1', for = '1ms', every = '{}' }}]
            variants.stopped.faults = [{{ at = '2s', {stop} = 'c1', for = '3s' }}]",
            pace(&mut rng),
            pick(&mut rng, &["700ms", "2s"]),
        );
        let table = table(&lines, "");
        let medians =
            |name| [0, 1, 2].map(|column| row(&table, name)[column].values.expect(name)[0]);

        let [lost, both, stopped] = medians("client-outage.p50");
        assert!(
            both.abs_diff(lost) < lost / 10 && stopped == 0,
            "{lost}, {both}, {stopped}: {lines}"
        );
        let [lost, both, stopped] = medians("success-rate");
        assert!(both < lost + 50 && stopped == 1_000, "{lost}, {both}, {stopped}: {lines}");
    }
}

#[test]
fn no_client_has_a_shorter_outage_than_the_whole_cluster() {
    for pace in ["think = '2s'", "interval = '3s'", "think = '30ms'"] {
        let lines = format!(
            "protocol = 'raft'\nsweep.nodes = [3, 4]\nduration = '14s'
            clients = {{ count = 1, patience = '1s', {pace} }}
            faults = [{{ at = '4s', crash = 'n1 n2', for = '6s' }}]\nraft.reads = 'log'"
        );
        let table = table(&lines, "");

        for (client, cluster) in
            row(&table, "client-outage.p50").iter().zip(row(&table, "unavailable.p50"))
        {
            let [client, cluster] =
                [client, cluster].map(|cell| cell.values.expect("an outage")[0]);
            assert!(client >= cluster && cluster > SECOND, "{client}, {cluster}: {pace}");
        }
    }
}

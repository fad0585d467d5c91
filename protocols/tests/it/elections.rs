//! Bully and ring elections: the exact message counts of the papers.

use crate::setup::{calm, client_settings, crash, entry, planned};
use protocols::bully::Config;
use protocols::{Job, Options};
use sim_core::fault::{Lasts, Plan, Target};
use sim_core::outcome::Verdict;
use sim_core::process::NoOptions;
use sim_core::{ClientSettings, NodeId, Settings, Span, SpanRange, Time};
use std::fmt::Write as _;

/// Number of messages of this kind that a script's output shows.
fn sent(happened: &str, kind: &str) -> u64 {
    let is_sent = |line: &&str| line.starts_with("      n") && line.contains(" -> ");
    let said = |line: &str| line.split("  ").nth(4).is_some_and(|said| said.starts_with(kind));
    happened.lines().filter(is_sent).filter(|line| said(line)).count() as u64
}

fn run(name: &str, script: &str) -> String {
    entry(name).script(script).unwrap_or_else(|why| panic!("{why}\n{script}"))
}

/// Message counts of an election after the highest of `n` nodes has died and node `initiator` has noticed it.
fn bully(n: u64, initiator: u64) -> [u64; 3] {
    let highest_live = n - 1;
    let script = format!(
        "cluster {n}\nquietly deliver all\nquietly crash n{n}\nfire n{initiator} silence\n\
         deliver all\nfire n{highest_live} answer\ndeliver all\n"
    );
    let happened = run("bully", &script);
    let election = &happened[happened.find("> fire").expect("the output contains no election")..];
    ["election", "ok", "coordinator"].map(|kind| sent(election, kind))
}

#[test]
fn sized_bully_takes_m_squared_plus_n_minus_2_messages_for_each_initiator() {
    bully_takes_m_squared_plus_n_minus_2_messages(3..=support::sized(10, 20));
}

#[test]
#[ignore = "takes minutes"]
fn slow_bully_takes_m_squared_plus_n_minus_2_messages_in_large_clusters() {
    bully_takes_m_squared_plus_n_minus_2_messages(21..=50);
}

fn bully_takes_m_squared_plus_n_minus_2_messages(sizes: std::ops::RangeInclusive<u64>) {
    for n in sizes {
        for initiator in 1..n {
            let m = n - initiator;
            let [election, ok, coordinator] = bully(n, initiator);
            assert_eq!(election, m * (m + 1) / 2, "n = {n}, n{initiator} starts");
            assert_eq!(ok, m * (m - 1) / 2, "n = {n}, n{initiator} starts");
            assert_eq!(coordinator, n - 2, "n = {n}, n{initiator} starts");
            assert_eq!(election + ok + coordinator, m * m + n - 2);
        }
    }
}

#[test]
fn the_highest_node_sends_one_message_to_each_other_node_after_a_restart() {
    for n in [3, 5, 10, 50] {
        let script = format!(
            "cluster {n}\nquietly deliver all\nquietly crash n{n}\nquietly deliver all\nboot n{n}\n"
        );
        let happened = run("bully", &script);
        let back = &happened[happened.find("> boot").expect("the output contains no restart")..];
        assert_eq!(["election", "ok", "coordinator"].map(|kind| sent(back, kind)), [0, 0, n - 1]);
    }
}

/// Message counts of the two rounds of an election on a ring with this order. Without initiators, all nodes
/// start an election at the same time when they start. Otherwise only the initiators do, and all others
/// follow the highest node.
fn ring(algorithm: &str, order: &[u64], initiators: &[u64]) -> (u64, u64) {
    let (n, shown) = (order.len() as u64, format!("{order:?}").replace(' ', ""));
    let mut script = format!("cluster {n} algorithm=\"{algorithm}\" order={shown}\n");
    if !initiators.is_empty() {
        script += "quietly deliver all\nstate n1\n";
    }
    for initiator in initiators {
        let _ = match *initiator == n {
            true => writeln!(script, "quietly crash n{n}\nboot n{n}"),
            false => writeln!(script, "fire n{initiator} silence"),
        };
    }
    script += "deliver all\n";
    let happened = run("ring", &script);
    let election = &happened[happened.find("> state").unwrap_or(0)..];
    let second = if algorithm == "list" { "coordinator" } else { "elected" };
    (sent(election, "election"), sent(election, second))
}

fn ascending(n: u64) -> Vec<u64> {
    (1..=n).collect()
}

#[test]
fn sized_a_list_takes_2n_messages_for_each_initiator() {
    for n in support::one_in(3, [2, 3, 5, 10, 25, 40]) {
        for initiator in [1, n / 2 + 1, n] {
            assert_eq!(ring("list", &ascending(n), &[initiator]), (n, n), "n{initiator} of {n}");
        }
        let two = [1, n.div_ceil(2)];
        let begin = if two[0] == two[1] { 1 } else { 2 };
        assert_eq!(ring("list", &ascending(n), &two[..begin]).0, begin as u64 * n);
        assert_eq!(ring("list", &ascending(n), &[]), (n * n, n * n), "all of {n}");
    }
}

#[test]
fn each_round_waits_once_for_a_dead_neighbour() {
    let script = "cluster 5\nquietly deliver all\nquietly crash n5\nfire n1 silence\ndeliver all\n\
                  fire n4 ack\ndeliver all\nfire n4 ack\ndeliver all\nstate\n";
    let happened = run("ring", script);
    let election = &happened[happened.find("> fire").expect("the output contains no election")..];
    // Four live nodes need eight messages, and each round sends one more to the dead node.
    assert_eq!((sent(election, "election"), sent(election, "coordinator")), (5, 5));
    assert!(election.contains("n1 follows n4") && election.contains("n4 leads"));
}

#[test]
fn chang_and_roberts_take_2n_to_3n_minus_1_messages_for_one_initiator() {
    for n in [2, 3, 5, 10, 25, 50] {
        assert_eq!(ring("chang-roberts", &ascending(n), &[n]), (n, n), "the highest node starts");
        assert_eq!(
            ring("chang-roberts", &ascending(n), &[1]),
            (2 * n - 1, n),
            "its neighbour starts"
        );
    }
}

#[test]
fn chang_and_roberts_take_the_published_counts_when_all_nodes_start() {
    for n in [2, 3, 5, 10, 25, 50] {
        let descending: Vec<u64> = (1..=n).rev().collect();
        assert_eq!(ring("chang-roberts", &ascending(n), &[]), (2 * n - 1, n));
        assert_eq!(ring("chang-roberts", &descending, &[]), (n * (n + 1) / 2, n));
    }
}

#[test]
#[ignore = "needs thousands of rings"]
fn slow_names_take_n_times_the_harmonic_number_of_hops_on_average() {
    const RINGS: u64 = 3_000;
    let mut bits = 0x9e37_79b9_7f4a_7c15_u64;
    let mut below = |n: u64| {
        bits ^= bits << 13;
        bits ^= bits >> 7;
        bits ^= bits << 17;
        bits % n
    };
    for n in [10, 16] {
        let mut messages = 0;
        for _ in 0..RINGS {
            let mut order = ascending(n);
            for last in (1..n as usize).rev() {
                order.swap(last, below(last as u64 + 1) as usize);
            }
            messages += ring("chang-roberts", &order, &[]).0;
        }
        // In parts per million: n (1 + 1/2 + ... + 1/n).
        let harmonic: u64 = (1..=n).map(|k| 1_000_000 / k).sum::<u64>() * n;
        let mean = messages * 1_000_000 / RINGS;
        assert!(mean.abs_diff(harmonic) < harmonic / 100, "{mean} for {harmonic}, n = {n}");
    }
}

/// Crashes the highest of three nodes forever and checks whether the others serve their clients again.
fn serves_without_the_highest(config: Config) -> Verdict {
    let (options, load): (Options, Options) = (Options::new(config), Options::new(NoOptions {}));
    let fault = planned(1, Time(1_000_000_000), crash(Target::Node(NodeId(2))), Lasts::Forever);
    let job = Job {
        clients: Some(ClientSettings {
            timeout: Span::millis(300),
            patience: Span::secs(4),
            ..client_settings(SpanRange::millis(20, 80), load)
        }),
        plan: Plan { faults: vec![fault], heal: Time(6_000_000_000), ..Plan::default() },
        recovery_time: Some(Span::secs(4)),
        limits: protocols::RunLimits { steps: 1_000_000, checker_states: 1_000 },
        ..calm(&options, Settings { nodes: 3, clients: 1, ..Settings::default() }, 1)
    };
    let findings = entry("bully").run(&job, &()).outcome.findings;
    let live = findings.iter().find(|finding| finding.property == "live-again");
    live.expect("live-again was not checked").verdict
}

#[test]
fn a_cluster_without_a_leader_violates_live_again() {
    assert_eq!(serves_without_the_highest(Config::default()), Verdict::Holds);
    // The others notice the crash after about 4 s. Then n2 waits 8 s for an answer, which is longer than the
    // run.
    let waits = Config {
        answer: Span::secs(8),
        coordinator: Span::secs(12),
        silence: Span::millis(4_100),
        ..Config::default()
    };
    assert_eq!(serves_without_the_highest(waits), Verdict::Broken);
}

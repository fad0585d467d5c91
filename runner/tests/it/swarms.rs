//! The built-in swarm tests, which `fuzz --protocol` runs.

use runner::run::{Extras, Runner};
use scenarios::format;
use scenarios::library::{LIBRARY, swarms};
use sim_core::outcome::Verdict;
use std::collections::BTreeSet;

/// Options that no swarm test changes, by protocol.
const FIXED: &[(&str, &str)] = &[
    // tests/it/starting_states.rs varies these two.
    ("raft", "election-quorum start"),
    ("multi-paxos", "election-quorum"),
    ("paxos", "election-quorum start"),
    ("two-phase-commit", "steps"),
    ("own-saga", "deliveries heartbeat locks redelivery resend style takeover watchdog"),
    ("zab", "notification-interval reconnect-delay"),
    (
        "etcd",
        "at blocking-fsync changes check-times commit-quorum deadline election-quorum learners",
    ),
    (
        "zookeeper",
        "deadline max-session-ticks min-session-ticks notification-interval reads reconnect-delay",
    ),
    ("keeper", "at blocking-fsync changes commit-quorum election-quorum learners lease-drift"),
    (
        "etcd-recipes",
        "at blocking-fsync changes check-times commit-quorum deadline election-quorum learners lease-drift",
    ),
    (
        "zookeeper-recipes",
        "deadline max-session-ticks min-session-ticks notification-interval reads reconnect-delay",
    ),
    ("redis", "repl-diskless-sync-delay sentinels wait-timeout"),
    (
        "lock-service",
        "at blocking-fsync changes commit-quorum election-quorum learners lease-drift",
    ),
    ("swim", "leave-delay reconnect"),
    (
        "consul",
        "gossip-interval gossip-to-the-dead raft-multiplier reconnect scale-push-pull \
         session-ttl-min wan wan-gossip-interval wan-gossip-to-the-dead",
    ),
    ("dynamo", "auto-bootstrap"),
    ("raft-store", "at blocking-fsync changes commit-quorum election-quorum learners"),
];

#[test]
fn fuzz_runs_every_swarm_test() {
    let run = BTreeSet::from_iter(
        protocols::all().iter().flat_map(|entry| swarms(entry.name())).map(|one| one.name),
    );
    let all = LIBRARY.iter().map(|one| one.name).filter(|name| name.contains("swarm"));
    assert_eq!(run, all.collect());
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_each_option_is_changed_by_a_swarm_test() {
    let (catalogue, mut never) = (protocols::all(), Vec::new());
    for protocol in catalogue.iter().filter(|protocol| swarms(protocol.name()).next().is_some()) {
        let mut left =
            BTreeSet::from_iter(protocol.format().defaults().into_iter().map(|(key, _)| key));
        left.retain(|key| !key.ends_with("bugs"));
        for built_in in swarms(protocol.name()) {
            let scenario =
                format::read(built_in.text.as_bytes(), built_in.name, &catalogue).unwrap();
            let runner =
                Runner::new(catalogue, built_in.name, &scenario, &scenario.subjects[0], &[])
                    .unwrap();
            for seed in 0..200 {
                let options = runner.case(seed).options;
                protocol
                    .format()
                    .write_options(&options)
                    .keys()
                    .for_each(|key| _ = left.remove(key));
                let of_product = options.product.map_or("", |product| product.options);
                of_product
                    .parse::<toml::Table>()
                    .unwrap()
                    .keys()
                    .for_each(|key| _ = left.remove(key));
            }
        }
        if !left.is_empty() {
            never.push((protocol.name(), Vec::from_iter(left).join(" ")));
        }
    }
    assert_eq!(Vec::from_iter(never.iter().map(|(name, keys)| (*name, keys.as_str()))), FIXED);
}

fn assert_holds(name: &str, property: &str, seeds: &[u64]) {
    let (catalogue, built_in) =
        (protocols::all(), LIBRARY.iter().find(|it| it.name == name).unwrap());
    let scenario = format::read(built_in.text.as_bytes(), built_in.name, &catalogue).unwrap();
    let runner =
        Runner::new(catalogue, built_in.name, &scenario, &scenario.subjects[0], &[]).unwrap();
    for seed in seeds {
        let outcome = runner.run(*seed, Extras::default()).outcome;
        assert_eq!(outcome.finding(property).unwrap().verdict, Verdict::Holds, "seed {seed}");
    }
}

#[test]
fn many_proposers_back_off_far_enough() {
    assert_holds("fast-paxos/swarm", "live-again", &[647, 3_301]);
}

#[test]
fn a_read_that_waits_for_the_disk_until_the_next_epoch_is_confirmed() {
    assert_holds("zab/swarm", "read-confirmation", &[2_835, 5_285]);
}

#[test]
fn changes_of_the_members_may_follow_each_other_without_a_gap() {
    assert_holds("raft/swarm", "change-over", &[5_904, 7_947]);
}

#[test]
fn a_run_with_many_changes_of_one_list_ends() {
    assert_holds("generals/swarm", "no-panic", &[2_192]);
}

#[test]
fn a_server_that_restarts_from_its_snapshot_in_an_idle_cluster_has_caught_up() {
    assert_holds("keeper/swarm", "catch-up", &[5_118]);
}

#[test]
fn an_old_primary_executes_a_committed_batch_that_it_has_just_proposed() {
    assert_holds("pbft/power-cuts", "duties", &[139]);
}

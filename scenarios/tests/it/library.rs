//! The built-in scenarios: each is valid and shows what its title says, and together they cover what the library must
//! show.

use rayon::prelude::*;
use runner::run::{Extras, Runner};
use scenarios::format::{Scenario, listing, read};
use scenarios::library::{BuiltIn, LIBRARY, named, topic};
use sim_core::Span;
use sim_core::outcome::Verdict;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;

/// The claims that the library must cover.
const CLAIMS: [&str; 82] = [
    "bank-overdraft",
    "barrier-rendezvous",
    "bully-highest-wins",
    "bully-split-brain",
    "byzantine-generals",
    "cap-ap",
    "cap-choices",
    "cap-cp",
    "cluster-size-cost",
    "config-management",
    "consensus-latency",
    "consensus-properties",
    "consul-catalog",
    "crash-vs-byzantine-price",
    "deadlock",
    "dynamo-siblings",
    "election-compared",
    "etcd-lock-once",
    "etcd-watch-lease-mvcc",
    "even-adds-nothing",
    "even-no-split-brain",
    "fenced-lock-service",
    "fencing-and-stonith",
    "flp",
    "gossip-failure-detection",
    "gossip-log-n",
    "group-communication",
    "leader-duties",
    "lease-duration",
    "lease-leadership",
    "lock-expiry-pause",
    "lock-granularity",
    "lock-kinds",
    "no-quorum-reads",
    "optimistic-vs-pessimistic",
    "paxos-any-proposer",
    "paxos-fast",
    "paxos-reconfiguration",
    "pbft-beyond-f",
    "pbft-message-cost",
    "pbft-one-of-four",
    "pbft-state-transfer",
    "pbft-view-change",
    "quorum-arithmetic",
    "quorum-not-linearizable",
    "quorum-rw",
    "quorums-intersect",
    "raft-clock-and-leases",
    "raft-election-timeline",
    "raft-equal-timeouts-livelock",
    "raft-failover-time",
    "raft-heartbeat-interval",
    "raft-leader-lease",
    "raft-membership",
    "raft-one-round",
    "raft-order-vs-paxos-order",
    "raft-partition-3-2",
    "raft-slow-leader",
    "raft-slow-minority",
    "raft-three-subproblems",
    "raft-two-leaders-two-terms",
    "raft-two-of-five-down",
    "raft-uncommitted-lost",
    "redis-single-failover",
    "redlock",
    "ring-linear",
    "saga-choreography-vs-orchestration",
    "saga-no-locks-no-isolation",
    "saga-order",
    "saga-vs-2pc",
    "service-registry",
    "split-brain-without-quorum",
    "two-phase-commit-atomic",
    "two-phase-commit-blocks",
    "two-phase-commit-wal",
    "vector-clock-example",
    "wait-for-all-blocks",
    "zab-broadcast",
    "zookeeper-election",
    "zookeeper-guarantees",
    "zookeeper-lock",
    "zookeeper-znodes",
];

fn scenario(built_in: &BuiltIn) -> Scenario {
    let words = crate::all();
    read(built_in.text.as_bytes(), built_in.name, &words)
        .unwrap_or_else(|problems| panic!("{problems}"))
}

/// All scenario files in a folder.
fn files(folder: &Path, found: &mut Vec<PathBuf>) {
    let entries = std::fs::read_dir(folder).expect("the library is beside the tests");
    for entry in entries {
        let path = entry.expect("a readable entry").path();
        if path.is_dir() {
            files(&path, found);
        } else if path.extension().is_some_and(|ending| ending == "toml") {
            found.push(path);
        }
    }
}

#[test]
fn every_file_of_the_library_is_carried_under_its_name() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("library");
    let mut paths = Vec::new();
    files(&root, &mut paths);
    for path in paths {
        let name = path.strip_prefix(&root).expect("it is below").with_extension("");
        let name = name.to_string_lossy().replace('\\', "/");
        assert!(topic(&name).is_some(), "{name} has no topic");
        let text = std::fs::read_to_string(&path).expect("it is text");
        assert_eq!(named(&name).map(|built_in| built_in.text), Some(text.as_str()), "{name}");
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_every_claim_is_shown() {
    let shown: BTreeSet<String> =
        LIBRARY.iter().filter_map(|built_in| scenario(built_in).claim).collect();
    let missing: Vec<&str> = CLAIMS.into_iter().filter(|claim| !shown.contains(*claim)).collect();
    assert!(missing.is_empty(), "nothing shows {missing:?}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_no_two_scenarios_have_one_title_and_each_expects_something() {
    let mut titles = BTreeSet::new();
    for built_in in LIBRARY {
        let scenario = scenario(built_in);
        for one in scenario.each() {
            let bounds = one.expect.each.len() + one.expect.all.len();
            assert!(bounds > 0, "{} expects nothing that is measured", built_in.name);
        }
        assert!(titles.insert(scenario.title.clone()), "{}: {}", built_in.name, scenario.title);
        let first = built_in.text.lines().next();
        assert_eq!(first, Some("#:schema ../../scenario.schema.json"), "{}", built_in.name);
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_every_scenario_holds_on_its_first_seed() {
    hold_and_repeat(1, 5);
}

#[test]
#[ignore = "takes a minute"]
fn slow_every_scenario_holds_on_its_first_seeds_and_runs_alike_twice() {
    hold_and_repeat(2, 1);
}

/// Runs the first seeds of all scenarios, and repeats seed 0 of one in `repeat_every` scenarios. Expectations that need
/// all seeds of a scenario are left to `splitbrain run`.
fn hold_and_repeat(seeds: u64, repeat_every: usize) {
    LIBRARY.par_iter().enumerate().for_each(|(index, built_in)| {
        let scenario = scenario(built_in);
        // The table has 200 cells, so one seed of each is enough.
        let seeds = if scenario.members().count() > 50 { 1 } else { seeds };
        for (scenario, subject) in scenario.members() {
            let runner = Runner::new(crate::all(), built_in.name, scenario, subject, &[])
                .unwrap_or_else(|problem| panic!("{}: {problem}", built_in.name));
            // `.ci/thorough` runs the largest clusters.
            if runner.case(0).nodes > 10_000 {
                continue;
            }
            let first = OnceLock::new();
            let summary = runner.run_all(0..seeds, &AtomicBool::new(false), &|_, outcome| {
                if outcome.seed == 0 {
                    first.get_or_init(|| outcome.digest);
                }
            });
            assert_eq!(summary.seeds.held, seeds, "{}: {:?}", built_in.name, summary.broken);
            for expectation in summary.expectations {
                assert_ne!(expectation.met, Some(false), "{}: {expectation:?}", built_in.name);
            }
            if index % repeat_every == 0 {
                let again = runner.run(0, Extras::default()).outcome.digest;
                assert_eq!(first.get(), Some(&again), "{}", built_in.name);
            }
        }
    });
}

/// Multi-Paxos tolerates no Byzantine node, so its checks still see the votes of one.
#[test]
fn no_promise_holds_with_too_many_byzantine_nodes() {
    let scenario = scenario(named("survival/matrix").expect("it ships"));
    let (_, many_byzantine_nodes) = scenario.called("survival/matrix@many-liars");
    let subject = many_byzantine_nodes.subjects.iter().find(|one| one.protocol == "multi-paxos");
    let runner =
        Runner::new(crate::all(), "", &many_byzantine_nodes, subject.expect("it runs"), &[]);
    let outcome = runner.expect("no bugs").run(2, Extras::default()).outcome;
    let finding = outcome.finding("learner-consistency").expect("it is checked");
    assert_eq!((finding.verdict, finding.promised), (Verdict::Holds, false), "{finding:?}");
}

/// If replicas change the leader for seconds after all faults have healed, clients must continue to wait for their
/// answers.
#[test]
fn requests_after_the_last_fault_get_an_answer() {
    let built_in = named("pbft/swarm").expect("it ships");
    let text = "title = 't'\nprotocol = 'pbft'\nnodes = 4\nduration = '1s'
                pbft = { timeout = '12s', longest-timeout = '12s' }
                faults = [{ at = '900ms', crash = 'n1', for = 'forever' }]";
    let scenario = scenario(&BuiltIn { text, ..*built_in });
    let runner = Runner::new(crate::all(), "", &scenario, &scenario.subjects[0], &[]);
    let outcome = runner.expect("no bugs").run(0, Extras::default()).outcome;
    assert_eq!(outcome.finding("live-again").expect("it is checked").verdict, Verdict::Holds);
    let recovery = outcome.samples["recovery"].0[0];
    assert!(recovery > Span::secs(10).0, "{recovery} ns");
}

/// The only client asks before all faults have healed, and its request fails long after that.
#[test]
fn a_client_that_waits_in_vain_after_the_healing_is_not_served() {
    let scenario = scenario(named("raft/equal-timeouts").expect("it ships"));
    let runner = Runner::new(crate::all(), "", &scenario, &scenario.subjects[0], &[]);
    let outcome = runner.expect("no bugs").run(0, Extras::default()).outcome;
    let served = outcome.finding("live-again").expect("it is checked");
    assert_eq!(served.verdict, Verdict::Broken);
}

#[test]
fn a_listing_agrees_with_the_whole_scenario() {
    for built_in in LIBRARY {
        let scenario =
            read(built_in.text.as_bytes(), built_in.name, &protocols::all()).expect("valid");
        let listing = listing(built_in.text, &protocols::all()).expect(built_in.name);

        let mut protocols = Vec::new();
        for (_, subject) in scenario.members() {
            if !protocols.contains(&subject.protocol.as_str()) {
                protocols.push(subject.protocol.as_str());
            }
        }
        let variants = scenario.variants.iter().filter_map(|one| Some(one.variant.clone()?.name));
        assert_eq!(listing.protocols, protocols, "{}", built_in.name);
        assert_eq!(listing.variants, Vec::from_iter(variants), "{}", built_in.name);
        assert_eq!((&listing.title, &listing.claim), (&scenario.title, &scenario.claim));
    }
}

//! An oracle for the measures of time. It reads the trace of a finished run, and takes each time as the manual defines
//! it: by searching for the first and the last moment. It shares no code with the simulator's measures.

mod clients;
mod leaders;
mod log;
mod matrix;
mod waits;

use log::Log;
use rayon::prelude::*;
use runner::run::{Extras, Runner, TraceDetail};
use scenarios::format::{Scenario, read};
use scenarios::library::LIBRARY;
use sim_core::outcome::Outcome;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The samples of a measure in nanoseconds: waits that ended, and waits that did not.
#[derive(Debug, Default, PartialEq)]
struct Times {
    ended: Vec<u64>,
    open: Vec<u64>,
}

impl Times {
    fn sorted(mut self) -> Times {
        self.ended.sort_unstable();
        self.open.sort_unstable();
        self
    }

    fn of(outcome: &Outcome, measure: &str) -> Times {
        let [mut ended, open] = [&outcome.samples, &outcome.details.open_waits]
            .map(|all| all.get(measure).map_or(Vec::new(), |samples| samples.0.clone()));
        ended.truncate(ended.len() - open.len());
        Times { ended, open }.sorted()
    }
}

/// What the oracle finds for each measure.
fn expected(log: &Log, outcome: &Outcome) -> [(&'static str, Times); 8] {
    let (unavailable, start_up) = clients::outages(log);
    let (mut election_time, mut failover) = leaders::replacements(log);
    // The log does not say which messages belong to elections, so only the length of this wait is checked.
    if leaders::reigns(log).is_empty() && outcome.details.open_waits.contains_key("election-time") {
        election_time.open.push(log.end);
    }
    if failover.open.is_empty()
        && outcome.details.open_waits.contains_key("failover")
        && log.decided(log.events.len()) == 0
    {
        failover.open.clone_from(&election_time.open);
    }
    [
        ("unavailable", unavailable),
        ("start-up", start_up),
        ("recovery", clients::recovery(log, outcome)),
        ("election-time", election_time),
        ("failover", failover),
        ("catch-up", waits::catch_up(log, &Times::of(outcome, "catch-up").open)),
        ("takeover-time", waits::takeovers(log)),
        ("in-doubt", waits::doubts(log)),
    ]
}

/// Compares the measures of these seeds with the oracle. Returns the differences, and the measures that had samples.
fn compare(name: &str, scenario: &Scenario, seeds: Range<u64>) -> (Vec<String>, Vec<&'static str>) {
    let (mut wrong, mut seen) = (Vec::new(), Vec::new());
    for subject in &scenario.subjects {
        let runner = Runner::new(crate::all(), name, scenario, subject, &[]).expect(name);
        for seed in seeds.clone() {
            let case = runner.case(seed);
            let run = runner.run_case(&case, Extras::traced(TraceDetail::Steps), &());
            let trace = run.trace.expect("a trace");
            let log = Log::of(&trace, &run.outcome, case.plan.heal, runner.protocol());
            let mut all = Vec::from(expected(&log, &run.outcome));
            if ["raft", "multi-paxos", "pbft", "saga"].contains(&runner.protocol().name()) {
                all.push(("write-outage", clients::write_outage(log)));
            }
            for (measure, times) in all {
                let (times, found) = (times.sorted(), Times::of(&run.outcome, measure));
                seen.extend(times.ended.iter().any(|time| *time > 0).then_some(measure));
                if times != found {
                    wrong.push(format!(
                        "{name}, seed {seed}: {measure} is {found:?}, not {times:?}"
                    ));
                }
            }
        }
    }
    (wrong, seen)
}

fn swarms_agree(seeds: Range<u64>) {
    let swarms: Vec<_> = LIBRARY.iter().filter(|one| one.name.ends_with("swarm")).collect();
    let found: Vec<_> = swarms
        .par_iter()
        .map(|built_in| {
            let scenario = read(built_in.text.as_bytes(), built_in.name, &crate::all());
            compare(built_in.name, &scenario.expect("a shipped scenario"), seeds.clone())
        })
        .collect();
    let mut counts = BTreeMap::<&str, usize>::new();
    let wrong: Vec<&str> = found.iter().flat_map(|one| &one.0).map(String::as_str).collect();
    let measures = wrong.iter().filter_map(|line| line.split(": ").nth(1)?.split(' ').next());
    measures.for_each(|measure| *counts.entry(measure).or_default() += 1);
    let first: Vec<String> = wrong.iter().take(40).map(|line| format!("{line:.400}")).collect();
    assert!(wrong.is_empty(), "in {} swarms: {counts:?}\n{}", swarms.len(), first.join("\n"));
    let seen: BTreeSet<_> = found.iter().flat_map(|one| &one.1).collect();
    assert_eq!(seen.len(), 9, "only {seen:?} had samples");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_oracle_agrees_on_the_first_seeds_of_each_swarm() {
    swarms_agree(0..support::sized(1, 2));
}

/// Swarms draw neither the settings of products nor long pauses between requests.
#[test]
fn the_oracle_agrees_on_products_and_on_slow_clients() {
    let faults = "nodes = 3\nduration = '30s'\n[nemesis]\nevery = '2s..6s'\nfor = '1s..12s'\n\
                  kinds = ['crash', 'pause', 'cut', 'one-way-cut']\n";
    for (own, clients) in [
        ("protocol = 'zookeeper'\nlike = 'zookeeper-3.8'", "expiry = '6s'\nwork = '8s'"),
        ("protocol = 'etcd'\nlike = 'etcd-3.4'", "expiry = '6s'\nwork = '8s'"),
        ("protocol = 'raft'", "count = 2\nthink = '3s'\npatience = '1s'"),
    ] {
        let text = format!("title = 'T'\n{own}\n{faults}[clients]\n{clients}");
        let scenario = read(text.as_bytes(), own, &crate::all());
        let (wrong, seen) = compare(own, &scenario.unwrap_or_else(|it| panic!("{it}")), 0..6);
        assert!(wrong.is_empty() && seen.contains(&"unavailable"), "{}", wrong.join("\n"));
    }
}

/// The primary joins the view change that replaces it. Neither its messages nor a later fault move its loss.
#[test]
fn a_primary_that_lies_from_the_start_is_lost_since_clients_wait() {
    let text = "title = 'T'\nprotocol = 'pbft'\nnodes = 4\nduration = '2s'\nclients.count = 2\n\
                faults = [{ at = '0s', equivocate = 'n1', for = 'forever' }, \
                { at = '100ms', every = '10ms', pause = 'c2', for = '1ms' }]";
    let scenario = read(text.as_bytes(), "lies", &crate::all()).unwrap_or_else(|it| panic!("{it}"));
    let (wrong, _) = compare("lies", &scenario, 0..10);
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));

    let runner = Runner::new(crate::all(), "lies", &scenario, &scenario.subjects[0], &[]).unwrap();
    let mut longest = 0;
    for seed in 0..10 {
        let outcome = runner.run(seed, Extras::default()).outcome;
        let elections = Times::of(&outcome, "election-time").ended;
        longest = longest.max(elections[0]);
    }

    // The backups change the view after 250 ms. The stall is shorter in seeds in which a request still succeeds.
    assert!(longest >= 250_000_000, "{longest} ns");
}

#[test]
#[ignore = "takes minutes"]
fn slow_the_oracle_agrees_on_50_seeds_of_each_swarm() {
    swarms_agree(0..50);
}

/// A node that only deceives clients takes part in a view change like a correct one, so the change must count.
#[test]
fn a_byzantine_node_that_becomes_the_primary_ends_a_failover() {
    for (nodes, loss) in [(4, "pause = 'n1'"), (7, "crash = 'n1'"), (7, "equivocate = 'n1'")] {
        let text = format!(
            "title = 'T'\nprotocol = 'pbft'\nnodes = {nodes}\nduration = '2s'\nclients.count = 2\n\
             faults = [{{ at = '200ms', false-reply = 'n2', for = '1.5s' }}, {{ at = '500ms', {loss}, for = '1s' }}]"
        );
        let scenario = read(text.as_bytes(), loss, &crate::all()).expect("a scenario");
        let (wrong, seen) = compare(loss, &scenario, 0..3);
        assert!(wrong.is_empty() && seen.contains(&"failover"), "{loss}: {}", wrong.join("\n"));

        let runner =
            Runner::new(crate::all(), loss, &scenario, &scenario.subjects[0], &[]).expect(loss);
        for seed in 0..3 {
            let run = runner.run_case(&runner.case(seed), Extras::traced(TraceDetail::Steps), &());
            let log = Log::of(
                &run.trace.expect("a trace"),
                &run.outcome,
                sim_core::Time::ZERO,
                runner.protocol(),
            );
            let views = log.claims(0).filter_map(|(.., fact)| match fact {
                sim_core::Fact::Leads { epoch } => Some(epoch),
                _ => None,
            });
            let elections = BTreeSet::from_iter(views).len() as u64;
            assert!(elections > 1, "{loss}, seed {seed}");
            assert_eq!(run.outcome.counts["elections"], elections, "{loss}, seed {seed}");
        }
    }
}

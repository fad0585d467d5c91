//! `explore`: its reductions lose nothing, its failures replay, and its limits are reported.

mod oracles;
mod verdicts;

use crate::sandbox::Room;
use runner::explore::explorer::{Reduction, Search, Watch};
use runner::explore::{Setup, Stage};
use runner::run::Runner;
use serde::Serialize;
use sim_core::drive::order::Order;
use splitbrain::prelude::*;
use std::collections::BTreeSet;

/// Collects the combinations of node states, and counts the different histories.
struct Collector<F>(F, usize);

impl<F: FnMut(Vec<u64>)> Watch for Collector<F> {
    fn judge(&mut self, orders: &[Order]) -> Option<usize> {
        self.1 += orders.len();
        None
    }
    fn stops(&mut self, stage: &Stage) -> Option<String> {
        assert!(stage.states < 3_000_000, "too large for a test");
        None
    }
    fn visitor(&mut self) -> Option<&mut dyn FnMut(Vec<u64>)> {
        Some(&mut self.0)
    }
}

fn reached(keys: &str, without: Vec<Reduction>) -> (BTreeSet<Vec<u64>>, usize, u64) {
    let (catalogue, text) = (protocols::all(), format!("title = 't'\nduration = '1s'\n{keys}"));
    let scenario =
        scenarios::format::read(text.as_bytes(), "t", &catalogue).unwrap_or_else(|e| panic!("{e}"));
    let runner = Runner::new(catalogue, "t", &scenario, &scenario.subjects[0], &[]).unwrap();
    let mut setup = Setup::new(&runner, &scenario.explore, None).unwrap();
    (setup.model.without, setup.model.samples) = (without, 0);
    let mut all = BTreeSet::new();
    let mut collector = Collector(|nodes| _ = all.insert(nodes), 0);
    let (stage, _) = Search::new(setup.model, setup.handlers).stage(setup.bounds, &mut collector);
    let histories = collector.1;
    (all, histories, stage.states)
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_each_reduction_reaches_all_that_the_plain_search_reaches() {
    let all = [Reduction::IdleEvents, Reduction::UnusedParts, Reduction::EqualCrashes];
    let mut saves = [false; 4];
    for (protocol, nodes, transport, bounds) in [
        (
            "paxos",
            2,
            "datagram",
            "requests = ['propose 1 1 @ n1', 'propose 1 2 @ n2'], timeouts = 0",
        ),
        ("paxos", 2, "datagram", "requests = ['propose 1 1 @ n1'], crashes = 0, duplicates = 1"),
        ("raft", 2, "stream", "requests = [], timeouts = 2"),
        ("two-phase-commit", 3, "datagram", "requests = ['transfer 1 2 5 @ n1']"),
        ("two-phase-commit", 2, "stream", "requests = ['transfer 1 2 5 @ n1'], crashes = 2"),
    ] {
        let keys = format!(
            "protocol = '{protocol}'\nnodes = {nodes}\nnetwork.transport = '{transport}'\nexplore = {{ {bounds} }}"
        );
        let plain = reached(&keys, all.to_vec());
        // Each one alone, and then all together.
        for (index, saves) in saves.iter_mut().enumerate() {
            let others =
                all.into_iter().filter(|one| all.get(index).is_some_and(|used| used != one));
            let shrunk = reached(&keys, others.collect());
            assert!(shrunk.0.len() > 10 && shrunk.0 == plain.0, "{index}: {keys}");
            assert_eq!(shrunk.1, plain.1, "{index}: {keys}");
            *saves |= shrunk.2 < plain.2;
        }
    }
    assert_eq!(saves, [true; 4]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_shipped_scenarios_hold() {
    let room = Room::new();
    for protocol in ["paxos", "raft", "pbft", "bully", "ring", "raft-election", "saga"] {
        assert!(room.run(&format!("explore {protocol}")).ended(0).out.starts_with("HOLDS"));
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_threads_change_nothing() {
    let room = Room::new();
    for (words, code) in [("2pc", 0), ("paxos --bug acceptor-forgets-vote", 1)] {
        let [one, three] = [1, 3].map(|jobs| {
            room.run(&format!("explore {words} --format json -j {jobs}")).ended(code).out
        });
        assert_eq!(one, three);
    }
}

#[test]
fn a_failure_has_the_smallest_bounds_and_replays() {
    for (words, bounds) in [
        ("raft --bug vote-not-persisted", [0, 1, 1, 0, 0]),
        ("paxos --bug own-value-despite-promises", [2, 0, 0, 0, 0]),
        ("pbft --bug prepare-no-digest-match", [1, 0, 0, 0, 1]),
        ("2pc --bug answers-forgotten --duplicates 1", [1, 0, 1, 1, 0]),
    ] {
        let room = Room::new();
        let out = room.run(&format!("explore {words} --format json")).ended(1).out;
        let result: runner::explore::Exploration = serde_json::from_str(&out).unwrap();
        assert_eq!(result.stages.last().unwrap().bounds.all(), bounds, "{words}");
        let counterexample = room.run("replay last").ended(1).out;
        assert!(
            counterexample.contains(&format!("{} failed", result.violation.unwrap().0)),
            "{counterexample}"
        );
    }
}

#[test]
fn sized_a_limit_gives_no_verdict() {
    let out = Room::new().run("explore raft --timeouts 9 --max-time 200ms").ended(3).out;
    assert!(out.starts_with("UNDECIDED") && out.contains("Incomplete: with"), "{out}");
    if cfg!(target_os = "linux") && support::is_full() {
        assert!(
            Room::new()
                .run("explore paxos --nodes 7 --max-memory 80MB")
                .ended(3)
                .out
                .contains("--max-memory")
        );
    }
}

#[test]
fn what_cannot_be_explored_is_refused_with_the_reason() {
    for (words, why) in [
        ("redlock", "does not model elapsed time"),
        ("paxos --lies 1", "no Byzantine messages"),
        ("paxos --crashes 16", "at most 15"),
        ("paxos --nodes 1", "no node `n2`"),
        ("paxos --request put", "does not know the request"),
    ] {
        let err = Room::new().run(&format!("explore {words}")).refused().err;
        assert!(err.contains(why), "{err}");
    }
}

/// Counts its timeouts.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Counter(u8);

impl Process for Counter {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = NoService;
    type Config = NoOptions;
    fn boot(_: &NoOptions, _: &[()], ctx: &mut Context<Self>) -> Self {
        ctx.set_timer((), Span::secs(1));
        Counter(0)
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.0 += 1;
        ctx.set_timer((), Span::secs(1));
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
}

const LOCKED: Property = Property::safety("locked", "the counters never show 3, 2 and 4");

#[derive(Default)]
struct Locked;

impl Invariant<Counter> for Locked {
    const PROPERTIES: &[&str] = &[LOCKED.name];
    fn check(&mut self, nodes: &Nodes<Counter>, _: &Step<'_, Counter>) -> Result<(), Violation> {
        LOCKED.require(nodes.live().map(|(_, node)| node.0).ne([3, 2, 4]), || "they do".to_owned())
    }
}

impl Protocol for Counter {
    type Safety = (Locked,);
    fn about() -> &'static str {
        "counters"
    }
    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::<Self>::new().promise(&[FaultKind::Delay], &[LOCKED])
    }
}

#[test]
fn an_own_invariant_sees_every_combination_of_node_states() {
    explore::<Counter>().samples(1).timeouts(8).check();
    let counterexample = explore::<Counter>().samples(1).timeouts(9).find().expect("a failure");
    assert!(counterexample.contains("locked fails after 9 events"), "{counterexample}");
}

/// Panics if its die shows the face of its bet, and its random timer then overtakes a fixed one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Gambler(u64);

impl Process for Gambler {
    type Message = ();
    type Timer = bool;
    type Record = ();
    type Service = NoService;
    type Config = Bet;
    fn boot(bet: &Bet, _: &[()], ctx: &mut Context<Self>) -> Self {
        let random = Span::millis(150 + ctx.rng().below(150));
        ctx.set_timer(false, Span::millis(bet.fixed));
        ctx.set_timer(true, random);
        Gambler(ctx.rng().below(30) ^ bet.face)
    }
    fn on_timer(&mut self, is_random: bool, _: &mut Context<Self>) {
        assert!(!(self.0 == 0 && is_random));
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
}

#[derive(
    Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, serde::Deserialize, schemars::JsonSchema,
)]
#[serde(default)]
struct Bet {
    face: u64,
    fixed: u64,
}

impl Protocol for Gambler {
    type Safety = ();
    fn about() -> &'static str {
        "a gambler"
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_each_face_of_a_die_and_each_possible_order_of_random_timers_is_tried() {
    let fails =
        |face, fixed| explore::<Gambler>().nodes(1).config(Bet { face, fixed }).find().is_some();
    assert!((0..30).all(|face| fails(face, 290)));
    assert!(!fails(30, 200) && !fails(0, 150));
}

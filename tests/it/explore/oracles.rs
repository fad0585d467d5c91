//! The search against simpler ones: random orders, a search without reductions, and a protocol with known dead ends.

use runner::explore::explorer::{Reduction, Search};
use runner::explore::{Exploration, Setup};
use runner::run::{Case, Extras, Runner};
use scenarios::format::Explore;
use serde::Serialize;
use sim_core::Rng;
use sim_core::outcome::Verdict;
use splitbrain::prelude::*;
use std::collections::BTreeSet;

const ALL: [Reduction; 4] = [
    Reduction::IdleEvents,
    Reduction::UnusedParts,
    Reduction::EqualCrashes,
    Reduction::EqualContinuations,
];
const GOALS: [&str; 8] = [
    "live-again",
    "catch-up",
    "all-end",
    "sagas-end",
    "outbox-drains",
    "locks-released",
    "leaders-agree",
    "highest-leads",
];

/// Each protocol with small bounds, and a bug that fails within them.
const SMALL: [(&str, &str, &str); 7] = [
    ("raft", "nodes = 2, ordered = true, requests = ['put x 1 @ n1']", "vote-not-persisted"),
    (
        "paxos",
        "nodes = 2, requests = ['propose 1 1 @ n1'], timeouts = 0",
        "accept-strictly-greater",
    ),
    (
        "pbft",
        "nodes = 4, ordered = true, requests = ['put x 1 @ n1'], timeouts = 0, crashes = 0",
        "commit-quorum-f-plus-one",
    ),
    ("bully", "nodes = 2, requests = [], timeouts = 3", "bully-skip-dead-highest-forever"),
    ("ring", "nodes = 2, ordered = true, requests = [], timeouts = 2", "ring-recover-silently"),
    ("two-phase-commit", "nodes = 2, requests = ['transfer 1 2 5 @ n1']", "decide-before-force"),
    (
        "saga",
        "nodes = 2, requests = ['place 1 by 1 for 1 of 1 to 0 @ n1'], timeouts = 0",
        "dual-write",
    ),
];

fn with_runner<T>(
    (protocol, keys, bug): (&str, &str, &str),
    test: impl Fn(&Runner<'_>, &Explore) -> T,
) -> T {
    let text = format!(
        "title = 't'\nduration = '1s'\nnodes = 4\nprotocol = '{protocol}'\nexplore = {{ {keys} }}"
    );
    let (catalogue, bugs) =
        (protocols::all(), Vec::from_iter(bug.split_whitespace().map(str::to_owned)));
    let scenario =
        scenarios::format::read(text.as_bytes(), "t", &catalogue).unwrap_or_else(|e| panic!("{e}"));
    test(
        &Runner::new(catalogue, "t", &scenario, &scenario.subjects[0], &bugs).unwrap(),
        &scenario.explore,
    )
}

/// A search that no failure ends.
fn whole(runner: &Runner<'_>, keys: &Explore, without: &[Reduction]) -> Exploration {
    let mut keys = keys.clone();
    keys.breaks =
        Some(runner.protocol().info().properties.iter().map(ToString::to_string).collect());
    let mut setup = Setup::new(runner, &keys, None).unwrap();
    setup.model.without = without.to_vec();
    let result = runner::explore::explore(runner, setup, "", &mut |_| None).0;
    assert_eq!(result.stopped, None);
    result
}

/// Returns whether a random order fails.
fn reports_what_random_orders_violate(runner: &Runner<'_>, keys: &Explore) -> bool {
    let mut setup = Setup::new(runner, keys, None).unwrap();
    setup.model.without = ALL.to_vec();
    let (mut search, mut violated) =
        (Search::within(setup.scope, setup.model, setup.handlers), BTreeSet::new());
    for seed in 0..200 {
        let order =
            search.random_order(setup.bounds, 4 + seed % 40, &mut Rng::named(seed.into(), 0));
        let end = order.continuation().map(|_| order.end(setup.case.nodes));
        let case = Case { mode: protocols::RunMode::Follow(order), ..setup.case.clone() };
        for one in runner.run_case(&case, Extras::default(), &()).outcome.findings {
            assert_ne!(one.property, "deterministic");
            let is_within = end.is_none() || one.at < end || GOALS.contains(&&*one.property);
            violated.extend((one.verdict == Verdict::Broken && is_within).then_some(one.property));
        }
    }
    if !violated.is_empty() {
        let reported =
            BTreeSet::from_iter(whole(runner, keys, &[]).witnesses.into_iter().map(|one| one.name));
        assert!(
            violated.is_subset(&reported),
            "{:?}: {violated:?}, but only {reported:?}",
            runner.bugs()
        );
    }
    !violated.is_empty()
}

#[test]
fn sized_whatever_random_orders_violate_is_reported() {
    for small in SMALL.into_iter().filter(|small| small.0 != "pbft" || support::is_full()) {
        assert!(with_runner(small, reports_what_random_orders_violate), "{small:?}");
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_step_of_a_saga_counts_before_the_beginning_is_on_disk() {
    let (protocol, keys, _) = SMALL.into_iter().find(|small| small.0 == "saga").unwrap();
    assert!(with_runner(
        (protocol, keys, "send-before-commit"),
        reports_what_random_orders_violate
    ));
}

#[test]
#[ignore = "takes a minute"]
fn slow_whatever_random_orders_violate_is_reported_with_each_bug() {
    for (protocol, keys, _) in SMALL {
        let bugs = protocols::all().get(protocol).unwrap().plantable_bugs();
        let test = |runner: &Runner<'_>, keys: &Explore| {
            // A bug of leases cannot be explored, and a message that circles for ever has no last state.
            Setup::new(runner, keys, None).is_ok()
                && !["ring-initiator-dead-loop", "bully-restart-storm"]
                    .contains(&&*runner.bugs()[0])
                && reports_what_random_orders_violate(runner, keys)
        };
        let failing = bugs.iter().filter(|bug| with_runner((protocol, keys, bug.id), test)).count();
        println!("{protocol}: {failing} of {} bugs fail in a random order", bugs.len());
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_search_without_reductions_has_the_same_dead_ends() {
    let blocks = (
        "two-phase-commit",
        "nodes = 3, requests = ['transfer 1 2 5 @ n1'], timeouts = 0, restarts = false",
        "",
    );
    let (small, mut stuck) = (SMALL.into_iter().filter(|small| small.0 != "pbft"), 0);
    for small in small.flat_map(|small| [small, (small.0, small.1, "")]).chain([blocks]) {
        let [shrunk, plain] = [&[][..], &ALL]
            .map(|without| with_runner(small, |runner, keys| whole(runner, keys, without)));
        let ends = |result: &Exploration| {
            let ends = result.witnesses.iter().filter(|one| one.is_dead_end);
            BTreeSet::from_iter(ends.map(|one| (one.name.clone(), one.events, one.bounds.all())))
        };
        assert_eq!((ends(&shrunk), &shrunk.goals), (ends(&plain), &plain.goals), "{small:?}");
        assert!(shrunk.continued < plain.continued, "{small:?}");
        stuck += usize::from(!ends(&plain).is_empty());
    }
    assert!(stuck >= 5, "{stuck}");
}

/// n1 greets n2 at its start, and again after each of its first three timeouts.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Greeter {
    sent: u8,
    knows: bool,
}

impl Process for Greeter {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = NoService;
    type Config = NoOptions;
    fn boot(_: &NoOptions, _: &[()], ctx: &mut Context<Self>) -> Self {
        let mut node = Greeter { sent: 0, knows: ctx.id() == NodeId(0) };
        if node.knows {
            node.on_timer((), ctx);
        }
        node
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.broadcast(());
        self.sent += 1;
        if self.sent <= 3 {
            ctx.set_timer((), Span::secs(1));
        }
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {
        self.knows = true;
    }
}

const GREETED: Property = Property::liveness("greeted", "each node gets the greeting");

impl Protocol for Greeter {
    type Safety = ();
    fn about() -> &'static str {
        "a greeting"
    }
    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::<Self>::new()
            .promise(&[FaultKind::Delay, FaultKind::Loss], &[GREETED])
            .deadline(GREETED, |(), nodes, _| {
                nodes.live().any(|(_, it)| !it.knows).then(|| "n2 got nothing".into())
            })
    }
}

#[test]
fn a_bound_that_runs_out_is_no_dead_end() {
    let search = |timeouts| explore::<Greeter>().nodes(2).dead_ends(true).timeouts(timeouts);
    search(2).check();
    search(3).ordered_links().check();
    let counterexample = search(3).find().expect("all four greetings can be lost");
    assert!(counterexample.contains("stuck after 3 events"), "{counterexample}");
}

//! Laws of comparisons. They test the conclusion, whatever the measures are.

use crate::answers::answer;
use crate::room::Room;
use splitbrain::prelude::*;
use splitbrain::testing::{Runner, read};
use std::collections::BTreeSet;

/// The main algorithms, and one protocol of each other family.
const PROTOCOLS: [&str; 12] = [
    "raft",
    "multi-paxos",
    "paxos",
    "pbft",
    "bully",
    "ring",
    "two-phase-commit",
    "saga",
    "etcd",
    "swim",
    "gossip",
    "dynamo",
];

/// The answer for these variants of a protocol, each with its name and its lines.
fn compared(protocol: &str, common: &str, variants: &[(&str, &str)]) -> String {
    answer(&with_options("", protocol, common, variants))
}

fn with_options(
    options: &str,
    protocol: &str,
    common: &str,
    variants: &[(&str, &str)],
) -> serde_json::Value {
    let mut text = format!(
        "title = 'T'\nprotocol = '{protocol}'\nnodes = 5\nduration = '4s'\nseeds = 6\n{common}\n"
    );
    text.extend(variants.iter().map(|(name, lines)| format!("[variants.{name}]\n{lines}\n")));
    let room = Room::new();
    room.write("s.toml", text);
    let said = room.run(&format!("compare s.toml --format json{options}"));
    assert_ne!(said.code, Some(2), "{}", said.err);
    said.json()
}

#[test]
fn sized_a_contender_ties_with_its_copy_whatever_its_recovery_time() {
    let variants = [("a", "settle = '30s'"), ("b", "settle = '30s'"), ("c", "settle = '60s'")];
    for protocol in support::one_in(5, PROTOCOLS) {
        let said =
            compared(protocol, "faults = [{ at = '1s', crash = 'n2', for = '300ms' }]", &variants);
        assert!(said.starts_with("a, b and c do not differ clearly"), "{protocol}: {said}");
    }
    // A short recovery time ends these runs sooner.
    for protocol in ["raft", "bully", "ring"] {
        let said = compared(protocol, "", &[("a", "settle = '200ms'"), ("b", "settle = '30s'")]);
        assert!(said.starts_with("a and b do not differ clearly"), "{protocol}: {said}");
    }
}

#[test]
fn a_longer_duration_is_no_advantage() {
    let said = compared("raft", "", &[("a", ""), ("b", "duration = '8s'")]);
    assert!(said.starts_with("a and b do not differ clearly"), "{said}");
}

#[test]
fn sized_the_order_of_the_contenders_does_not_matter() {
    let [a, b, c] = [
        ("a", "network.delay = '3ms'"),
        ("b", "network.delay = '3200us'"),
        ("c", "network.delay = '9ms'"),
    ];
    let words = |said: &str| {
        Vec::from_iter(said.split(". ").map(|one| {
            BTreeSet::from_iter(
                one.split([' ', ',', ';']).map(|word| word.trim_end_matches('.').to_owned()),
            )
        }))
    };
    for protocol in support::one_in(12, PROTOCOLS) {
        let [one, other] = [[a, b, c], [b, c, a]].map(|order| compared(protocol, "", &order));
        assert_eq!(words(&one), words(&other), "{protocol}:\n{one}\n{other}");
    }
}

const SLOW_DISK: &str = "costs.sync = '30ms'";
const DEAD_MAJORITY: &str = "faults = [{ at = '1s', crash = 'n1 n2 n3', for = '2500ms' }]";
const LOST_LEADER: &str = "faults = [{ at = '1s', crash = 'leader', for = 'forever' }]";

/// The protocol, the lines of both contenders, those of the bad one, and the start of the answer … its reason.
const CRIPPLED: [[&str; 4]; 22] = [
    ["raft", "", SLOW_DISK, "bad takes … as long to answer"],
    ["raft", "", DEAD_MAJORITY, "bad has an outage"],
    ["raft", "", "raft.reads = 'local'", "bad fails linearizable"],
    [
        "raft",
        "network.delay = '5ms..20ms'",
        "raft = { election-timeout = '15ms..25ms', heartbeat = '10ms' }",
        "good completes … to elect a leader",
    ],
    ["multi-paxos", "", SLOW_DISK, "bad takes … as long to answer"],
    ["multi-paxos", "", "multi-paxos.reads = 'local'", "bad fails linearizable"],
    ["paxos", "", DEAD_MAJORITY, "bad has an outage"],
    ["pbft", "", SLOW_DISK, "bad takes … as long to answer"],
    ["pbft", "", DEAD_MAJORITY, "bad has an outage"],
    ["bully", LOST_LEADER, "bully.silence = '2s'", "bad has an outage"],
    ["bully", "", "bully.answer = '3ms'", "bad … leader"],
    ["ring", LOST_LEADER, "ring.silence = '2s'", "bad has an outage"],
    [
        "ring",
        "",
        "faults = [{ at = '1s', cut = 'leader | rest', for = '2s' }]",
        "bad fails highest-leads, leaders-agree and one-leader; … bad has two leaders",
    ],
    ["two-phase-commit", "", SLOW_DISK, "bad takes … as long to answer"],
    ["two-phase-commit", "", DEAD_MAJORITY, "bad has an outage"],
    ["saga", "", SLOW_DISK, "bad takes … as long to answer"],
    ["saga", "network.delay = '50ms..60ms'", "saga.step-timeout = '55ms'", "good commits"],
    ["saga", "", DEAD_MAJORITY, "bad has an outage"],
    ["etcd", "", DEAD_MAJORITY, "bad has an outage"],
    ["swim", "", "network.loss = '40%'", "messages-per-probe … 2.0 for good and"],
    ["gossip", "", "network.loss = '60%'", "bad has an outage"],
    ["dynamo", "", "dynamo = { r = 1, w = 1 }", "bad fails fresh-reads"],
];

#[test]
fn sized_a_crippled_contender_is_worse_for_its_reason() {
    let mut wrong = Vec::new();
    for [protocol, common, bad, wanted] in support::one_in(8, CRIPPLED) {
        let said = compared(protocol, common, &[("bad", bad), ("good", "")]);
        let (start, reason) = wanted.split_once('…').unwrap_or((wanted, ""));
        if !(said.starts_with(start) && said.contains(reason.trim())) {
            wrong.push(format!("{protocol}, {bad}: {said}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn each_shipped_measure_says_what_it_means() {
    for one in splitbrain::all().iter().flat_map(|entry| entry.own_measures()) {
        assert!(one.stake.is_some(), "{}", one.measure.name);
    }
}

/// The places of the best and of the worst contenders in a measure.
fn ranks(compared: &serde_json::Value, measure: &str) -> String {
    let mut all = compared["rankings"].as_array().expect("a list").iter();
    let one = all.find(|one| one["measure"] == measure).expect(measure);
    format!("{} {}", one["best"], one["worst"])
}

#[test]
fn a_wait_that_never_ended_is_the_worst_value() {
    let common =
        format!("{LOST_LEADER}\nclients.count = 0\nnetwork.delay = '8ms'\nraft.pre-vote = false");
    let both = with_options(
        "",
        "raft",
        &common,
        &[("bad", "raft.election-timeout = '150ms..150ms'"), ("good", "")],
    );
    assert_eq!(
        ["election-time.p50", "failover.p50"].map(|measure| ranks(&both, measure)),
        ["[1] [0]"; 2]
    );
    assert!(answer(&both).starts_with("bad takes"), "{}", answer(&both));
}

#[test]
fn a_client_that_waits_for_a_read_hides_no_outage_of_writes() {
    let common = "clients = { count = 1, gets = 40, think = '10ms' }";
    let short = "faults = [{ at = '1s', crash = 'n1 n2 n3', for = '200ms' }]";
    let both = with_options("", "raft", common, &[("bad", DEAD_MAJORITY), ("good", short)]);
    assert_eq!(ranks(&both, "write-outage.p50"), "[1] [0]");
}

#[test]
fn blocking_is_judged_by_the_longest_wait_of_a_run() {
    let common = "operations = [{ at = '100ms', do = 'transfer 1 2 50' }]";
    let crash =
        |event| format!("faults = [{{ on = {{ event = {event} }}, crash = 'n2', for = '2s' }}]");
    let (bad, good) = (crash("'sends vote', by = 'n2'"), crash("'sends prepare'"));
    let said = compared("2pc", common, &[("bad", &bad), ("good", &good)]);
    assert!(
        said.contains("bad leaves transactions in doubt 2 times as long as good (2s vs 1s)"),
        "{said}"
    );
}

#[test]
fn seeds_with_a_tie_hide_no_difference_in_the_others() {
    // One node of five leads, so most seeds have no election.
    let common = "faults = [{ at = '1s', crash = 'random', for = 'forever' }]\nclients.count = 0";
    let variants = [("bad", "bully.silence = '1s'"), ("good", "")];
    let both = with_options(" --seeds 60 --show leaderless", "bully", common, &variants);
    assert_eq!(ranks(&both, "leaderless"), "[1] [0]");
    assert!(answer(&both).contains("seeds in which they differ"), "{}", answer(&both));
}

/// It elects itself at each start. Its epochs grow by `STEP` each nanosecond.
#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize)]
struct Lone<const STEP: u64>;

impl<const STEP: u64> Process for Lone<STEP> {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = NoService;
    type Config = NoOptions;
    fn boot(_: &NoOptions, _: &[()], ctx: &mut Context<Self>) -> Self {
        let epoch = (ctx.now().0 + 1) * STEP;
        ctx.claim(Fact::Campaigns { epoch });
        ctx.claim(Fact::Leads { epoch });
        Lone
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
}

impl<const STEP: u64> Protocol for Lone<STEP> {
    type Safety = ();
    fn about() -> &'static str {
        "leads alone"
    }
    fn promises(_: &NoOptions) -> Vec<Promise> {
        Vec::new()
    }
}

#[test]
fn elections_count_with_and_without_epochs() {
    let all = splitbrain::catalogue! { "with" => Lone<1>, "without" => Lone<0> };
    let text = "title = 'a'\nprotocols = ['with', 'without']\nnodes = 1\nduration = '3500ms'\n\
                faults = [{ at = '1s', crash = 'n1', for = '100ms', every = '1s' }]";
    let scenario = read(text.as_bytes(), "own", &all).unwrap_or_else(|why| panic!("{why}"));
    for subject in &scenario.subjects {
        let runner = Runner::new(all, "own", &scenario, subject, &[]).expect("known");
        assert_eq!(
            runner.run(0, Default::default()).outcome.counts["elections"],
            4,
            "{}",
            subject.protocol
        );
    }
}

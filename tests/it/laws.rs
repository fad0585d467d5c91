//! Laws of comparisons, over generated scenarios.

use crate::compared::{overview, row};
use crate::sandbox::Room;
use results::compared::table::{Cell, Overview, Tone};
use sim_core::Rng;
use splitbrain::prelude::*;
use splitbrain::testing::{Runner, read};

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

/// The comparison of these variants of a protocol, each with its name and its lines.
fn compared(protocol: &str, common: &str, variants: &[(&str, &str)]) -> Overview {
    overview(&with_options("", protocol, common, variants))
}

fn scenario(protocol: &str, common: &str, variants: &[(&str, &str)]) -> String {
    let mut text = format!(
        "title = 'T'\nprotocol = '{protocol}'\nnodes = 5\nduration = '4s'\nseeds = 6\n{common}\n"
    );
    text.extend(variants.iter().map(|(name, lines)| format!("[variants.{name}]\n{lines}\n")));
    text
}

fn with_options(
    options: &str,
    protocol: &str,
    common: &str,
    variants: &[(&str, &str)],
) -> serde_json::Value {
    let room = Room::new();
    room.write("s.toml", scenario(protocol, common, variants));
    let said = room.run(&format!("compare s.toml --format json{options}"));
    assert_ne!(said.code, Some(2), "{}", said.err);
    said.json()
}

/// For each protocol, the lines of three variants.
fn generated(stream: u64) -> Vec<(&'static str, [String; 3])> {
    let mut rng = Rng::at(stream);
    let mut pick = |all: &[&'static str]| all[rng.below(all.len() as u64) as usize];
    let mut variant = |()| {
        let fault =
            pick(&["crash = 'n1'", "crash = 'majority'", "pause = 'n2'", "cut = 'n1 n2 | rest'"]);
        format!(
            "duration = '{}'\nnetwork.delay = '{}'\nfaults = [{{ at = '500ms', {fault}, for = '{}' }}]",
            pick(&["2s", "2s", "3s"]),
            pick(&["4ms", "1ms..9ms"]),
            pick(&["200ms", "1s"]),
        )
    };
    support::one_in(7, PROTOCOLS).map(|name| (name, [(); 3].map(&mut variant))).collect()
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_copy_ties_and_a_further_contender_changes_no_other_cell() {
    for (protocol, [a, b, c]) in generated(1) {
        let two = compared(protocol, "", &[("a", &a), ("b", &b)]);
        let four = compared(protocol, "", &[("a", &a), ("c", &c), ("copy", &a), ("b", &b)]);
        for before in &two.tables[0].rows {
            let mut rows = four.tables[0].rows.iter();
            let after = &rows
                .find(|row| (&row.group, &row.label) == (&before.group, &before.label))
                .expect("a row")
                .cells;
            assert_eq!([&before.cells[0], &before.cells[1]], [&after[0], &after[3]], "{protocol}");
            assert_eq!((&after[0].text, after[0].values), (&after[2].text, after[2].values));
            // A capacity has a ratio only if its limit was found.
            let has_limit = after[0].notes.iter().any(|note| note.starts_with("limit"));
            let is_measured =
                (!before.measure.is_empty() || has_limit) && after[0].values.is_some();
            assert_eq!(
                after[2].ratio,
                if is_measured { "~" } else { "" },
                "{protocol}: {}",
                before.label
            );
        }
    }
}

/// Totals and rates are those that the run has at the end of `duration`. A short wait may count as no outage.
#[test]
fn sized_each_cell_has_the_values_of_its_runs() {
    for (protocol, [a, b, _]) in generated(2) {
        let variants = [("a", &*a), ("b", &*b)];
        let table = compared(protocol, "", &variants).tables.remove(0);
        let file = read(scenario(protocol, "", &variants).as_bytes(), "s", &splitbrain::all())
            .expect("valid");
        for (column, (one, subject)) in file.members().enumerate() {
            let runner = Runner::new(splitbrain::all(), "s", one, subject, &[]).expect("known");
            runner.measure("response-time");
            let summary = std::sync::Mutex::new(Vec::new());
            runner.run_all(0..6, &Default::default(), &|_, run| {
                summary.lock().expect("a lock").push(run.clone())
            });
            let runs = summary.into_inner().expect("a lock");
            for row in table.rows.iter().filter(|row| !row.measure.is_empty() && !row.situation) {
                let mut values = Vec::from_iter(runs.iter().filter_map(|run| {
                    let total = run
                        .details
                        .within_duration
                        .iter()
                        .find(|one| one.0 == row.measure)
                        .map(|one| one.1);
                    let all = runner::measured::of_run(run);
                    total.or(all.iter().find(|one| one.name() == row.measure).map(|one| one.value))
                }));
                values.sort_unstable();
                let Some(shown) = row.cells[column].values else {
                    assert!(values.iter().all(|value| *value == 0), "{protocol}: {row:?}");
                    continue;
                };
                let wanted = [values[(values.len() - 1) / 2], values[0], values[values.len() - 1]];
                for (shown, wanted) in shown.into_iter().zip(wanted) {
                    let is_gap =
                        row.label.contains("outage") && shown < wanted && wanted < 1_000_000_000;
                    assert!(shown == wanted || is_gap, "{protocol}: {wanted} in {row:?}");
                }
            }
        }
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_no_ratio_crosses_two_axes() {
    for set in support::one_in(4, (1..16).rev()) {
        let axes = [
            "protocols = ['bully', 'ring']",
            "variants = { a = {}, b.costs.message = '1ms' }",
            "sweep.nodes = [3, 5]",
            "sweep.network.delay = ['1ms', '4ms']",
        ];
        let fixed = ["protocol = 'ring'", "", "nodes = 3", ""];
        let lines =
            [0, 1, 2, 3].map(|axis| if set >> axis & 1 == 1 { axes[axis] } else { fixed[axis] });
        let room = Room::new();
        room.write(
            "s.toml",
            format!(
                "title = 'T'\nduration = '1s'\nseeds = 1\nexpect.holds = ['no-panic']\n{}",
                lines.join("\n")
            ),
        );
        let json = room.run("compare s.toml --format json").ended(0).json();
        let index = |at: usize| {
            let (one, laid) = (&json["contenders"][at], json["contenders"][at]["laid"].to_string());
            [
                one["protocol"] == "ring",
                laid.contains("costs"),
                one["nodes"][0] == 3,
                laid.contains("4ms"),
            ]
        };
        let tables = overview(&json).tables;
        assert_eq!(tables.len(), 1 << (u32::count_ones(set) - 1));
        for table in tables {
            let [one, other] = table.contenders[..] else { panic!("{table:?}") };
            assert_eq!(index(one).iter().zip(index(other)).filter(|(a, b)| *a != b).count(), 1);
            for row in table.rows.iter().filter(|row| row.cells[1].times.is_some()) {
                let median = |cell: &Cell| cell.values.expect("values")[0] as f64;
                let times = row.cells[1].times.expect("a ratio");
                assert!((times - median(&row.cells[1]) / median(&row.cells[0])).abs() < 1e-9);
            }
        }
    }
}

#[test]
fn a_longer_run_is_no_advantage() {
    let all =
        compared("2pc", "", &[("a", ""), ("b", "settle = '300ms'"), ("c", "duration = '6s'")]);
    assert_eq!([1, 2].map(|column| &*row(&all, "aborted")[column].ratio), ["~", ""]);
}

const SLOW_DISK: &str = "costs.sync = '30ms'";
const DEAD_MAJORITY: &str = "faults = [{ at = '1s', crash = 'n1 n2 n3', for = '2500ms' }]";
const LOST_LEADER: &str = "faults = [{ at = '1s', crash = 'leader', for = 'forever' }]";

const NO_QUORUM: &str = "unavailable.p50: no quorum, until the fault ended";

/// The protocol, the lines of both contenders, those of the bad one, and its worse row with the start of its notes.
const CRIPPLED: [[&str; 4]; 21] = [
    ["raft", "", DEAD_MAJORITY, NO_QUORUM],
    ["raft", "", SLOW_DISK, "write latency"],
    ["raft", "", "raft.reads = 'local'", "linearizable in a partition"],
    [
        "raft",
        "raft.reads = 'log'\nclients.timeout = '50ms'",
        LOST_LEADER,
        "unavailable.p50: election timeout",
    ],
    [
        "raft",
        "raft.reads = 'log'\nclients.timeout = '2s'",
        LOST_LEADER,
        "unavailable.p50: clients at a dead node",
    ],
    [
        "raft",
        "network.delay = '20ms'",
        "raft = { election-timeout = '15ms..25ms', heartbeat = '10ms' }",
        "unavailable.p50: never had a leader",
    ],
    [
        "multi-paxos",
        "",
        "faults = [{ at = '1s', cut = 'n1 n2 | n3 n4 | n5', for = '2s' }]",
        NO_QUORUM,
    ],
    ["multi-paxos", "", "multi-paxos.reads = 'local'", "linearizable in a partition"],
    ["paxos", "", DEAD_MAJORITY, NO_QUORUM],
    ["pbft", "", SLOW_DISK, "write latency"],
    ["pbft", "", "faults = [{ at = '1s', crash = 'n2 n3', for = '2500ms' }]", NO_QUORUM],
    ["bully", LOST_LEADER, "bully.silence = '2s'", "time without a leader"],
    ["ring", LOST_LEADER, "ring.silence = '2s'", "time without a leader"],
    [
        "ring",
        "",
        "faults = [{ at = '1s', cut = 'leader | rest', for = '2s' }]",
        "time with two leaders",
    ],
    ["2pc", "", SLOW_DISK, "latency"],
    [
        "2pc",
        "",
        "faults = [{ at = '1s', on = { event = 'sends prepare', after = '1ms' }, crash = 'n1', for = '2s' }]",
        "unavailable.p50: a blocked transaction",
    ],
    ["saga", "", SLOW_DISK, "latency"],
    ["saga", "network.delay = '50ms..60ms'", "saga.step-timeout = '55ms'", "throughput"],
    ["etcd", "", DEAD_MAJORITY, NO_QUORUM],
    ["swim", "", "network.loss = '40%'", "messages-per-probe"],
    ["dynamo", "", "dynamo = { r = 1, w = 1 }", "fresh reads in a partition"],
];

#[test]
fn sized_a_crippled_contender_is_worse_for_its_reason() {
    let mut wrong = Vec::new();
    for [protocol, common, bad, wanted] in support::one_in(8, CRIPPLED) {
        let all = compared(protocol, common, &[("good", ""), ("bad", bad)]);
        let (name, notes) = wanted.split_once(": ").unwrap_or((wanted, ""));
        let [good, cell] = row(&all, name) else { panic!("two columns") };
        if cell.tone != Tone::Bad
            || !cell.notes.join(", ").trim_start_matches("cause: ").starts_with(notes)
            || !good.notes.is_empty()
        {
            wrong.push(format!("{protocol}, {bad}: {good:?} {cell:?}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn each_shipped_measure_says_what_it_means() {
    for one in splitbrain::all().iter().flat_map(|protocol| protocol.info().measures.clone()) {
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
    assert!(row(&overview(&both), "longest re-election")[0].text.starts_with('≥'));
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
    assert_eq!([0, 1].map(|column| &*row(&said, "in-doubt.max")[column].text), ["2s", "1s"]);
}

#[test]
fn seeds_with_a_tie_hide_no_difference_in_the_others() {
    // One node of five leads, so most seeds have no election.
    let common = "faults = [{ at = '1s', crash = 'random', for = 'forever' }]\nclients.count = 0";
    let variants = [("bad", "bully.silence = '1s'"), ("good", "")];
    let both = with_options(" --seeds 60 --show leaderless", "bully", common, &variants);
    assert_eq!(ranks(&both, "leaderless"), "[1] [0]");
    assert_eq!(row(&overview(&both), "leaderless")[1].ratio, "less");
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

#[test]
fn a_protocol_after_the_file_runs_as_if_the_file_named_it() {
    let room = Room::new();
    for (rival, lines) in [
        ("pbft", "operations = [{ at = '1s', do = 'put x 1' }]"),
        ("pbft", "expect.each.messages-per-op = '< 15'"),
        ("multi-paxos", "clients = { count = 2, keys = 1, gets = 30 }\nraft.pre-vote = false"),
    ] {
        let rest = format!("title = 'T'\nnodes = 4\nduration = '2s'\nseeds = 2\n{lines}");
        room.write("one.toml", format!("protocol = 'raft'\n{rest}"));
        room.write("both.toml", format!("protocols = ['raft', '{rival}']\n{rest}"));
        let [added, named] = [format!("one.toml+{rival}"), format!("both.toml --protocol {rival}")]
            .map(|what| room.run(&format!("run {what} --format json")).json());
        for key in ["digest", "verdict", "expectations"] {
            assert!(!added[key].is_null() && added[key] == named[key], "{key} with {lines}");
        }
    }
    let names = room.run("compare one.toml pbft --seeds 1 --format json").json();
    assert_eq!(
        [&names["contenders"][0]["name"], &names["contenders"][1]["name"]],
        ["raft", "pbft"]
    );
    assert_eq!(overview(&names).tables[0].heads, ["raft", "pbft"]);
}

#[test]
fn a_family_after_the_file_is_its_comparison_even_if_a_protocol_has_that_name() {
    let room = Room::new();
    room.write("one.toml", "title = 'T'\nprotocol = 'gossip'\nnodes = 3\nduration = '2s'");
    let [short, long] = ["gossip", "gossip/compared"]
        .map(|what| room.run(&format!("compare one.toml {what} --seeds 1 --format json")).out);
    let first = |out: String| {
        serde_json::from_str::<serde_json::Value>(out.lines().next().unwrap()).unwrap()
    };
    let (short, long) = (first(short), first(long));
    assert!(long["contenders"].is_array() && short["contenders"] == long["contenders"]);
}

#[test]
fn only_the_costs_of_an_unanswered_operation_get_a_note() {
    let room = Room::new();
    room.write(
        "s.toml",
        "title = 'T'\nprotocol = 'raft'\nsweep.nodes = [3, 5]\nduration = '2s'\n\
         faults = [{ at = '10ms', crash = 'n2 n3', for = 'forever' }]\noperations = [{ at = '1s', do = 'put x 1' }]",
    );
    let out = room.run("compare s.toml --seeds 1").out;
    let notes = Vec::from_iter(out.lines().filter(|line| line.contains("got no response")));
    assert!(notes.len() == 1 && notes[0].contains("nodes-3"), "{out}");
}

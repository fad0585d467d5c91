//! Small runs: their printed costs are the closed forms of the papers, and their reports show all that happened.

use crate::sandbox::Room;
use serde_json::Value;

/// Each main algorithm that serves requests, with a size and a request.
const REQUESTS: [(&str, u64, &str); 5] = [
    ("raft", 5, "put x 1"),
    ("paxos", 5, "propose 1 7"),
    ("pbft", 4, "put x 1"),
    ("2pc", 3, "transfer 1 2 50"),
    ("saga", 5, "place 1 by 3 for 1 of 4 to 5"),
];

fn posed(protocol: &str, nodes: u64, rest: &str) -> Room {
    let room = Room::new();
    let start = format!(
        "title = 'a'\nprotocol = '{protocol}'\nnodes = {nodes}\nduration = '3s'\nseeds = 3"
    );
    room.write("s.toml", format!("{start}\nnetwork.delay = '5ms'\n{rest}"));
    room
}

fn asks(request: &str) -> String {
    format!("operations = [{{ at = '1s', do = '{request}' }}]\n")
}

fn notices(node: u64, dead: u64) -> String {
    format!(
        "faults = [{{ at = '1s', crash = 'n{dead}', for = 'forever' }}, {{ at = '1s', timeout = 'n{node}' }}]\n"
    )
}

/// The messages, syncs and delays in the row of a cause.
fn row(report: &str, cause: &str) -> [u64; 3] {
    let (_, table) = report.split_once("Cost by cause").expect(report);
    let row = table.lines().map(str::trim).find(|line| line.starts_with(cause)).expect(report);
    let mut cells = row.split("  ").skip(1).filter_map(|cell| cell.trim().parse().ok());
    [(); 3].map(|()| cells.next().expect(report))
}

fn cost(protocol: &str, nodes: u64, rest: &str, cause: &str) -> [u64; 3] {
    row(&posed(protocol, nodes, rest).run("run s.toml").ended(0).out, cause)
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_raft_needs_one_round_for_a_write_and_one_for_an_election() {
    for n in [3, 5, 7] {
        assert_eq!(cost("raft", n, &asks("put x 1"), "c1#1"), [2 * (n - 1), n, 4]);
        for (pre_vote, rounds) in [(false, 1), (true, 2)] {
            let rest =
                format!("faults = [{{ at = '10ms', timeout = 'n2' }}]\nraft.pre-vote = {pre_vote}");
            assert_eq!(cost("raft", n, &rest, "election 1"), [rounds * 2 * (n - 1), n, rounds * 2]);
        }
    }
}

#[test]
fn paxos_needs_two_rounds_and_tells_all_learners() {
    for n in [3, 5, 7] {
        assert_eq!(
            cost("paxos", n, &asks("propose 1 7"), "c1#1"),
            [3 * (n - 1) + n * (n - 1), 2 * n, 6]
        );
    }
}

#[test]
fn pbft_needs_three_phases() {
    for n in [4, 7, 10] {
        assert_eq!(cost("pbft", n, &asks("put x 1"), "c1#1"), [2 * n * (n - 1), 2 * n, 5]);
    }
}

#[test]
fn bully_is_quadratic_in_the_nodes_above_the_one_that_notices() {
    for n in [4, 6, 9] {
        for higher in [1, 2, n - 1] {
            assert_eq!(
                cost("bully", n, &notices(n - higher, n), "election 2")[0],
                higher * higher + n - 2
            );
        }
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_ring_needs_two_rounds_and_chang_and_roberts_up_to_three() {
    for n in [4, 6, 9] {
        assert_eq!(
            cost("ring", n, &notices(1, n), "election 2"),
            [2 * (n - 1) + 2, 0, 2 * (n - 1)]
        );
        for first in [1, n - 1] {
            let rest = format!(
                "faults = [{{ at = '1s', timeout = 'n{first}' }}]\nring.algorithm = 'chang-roberts'"
            );
            assert_eq!(cost("ring", n, &rest, "election 2")[0], 3 * n - first);
        }
    }
}

#[test]
fn presumed_commit_saves_the_acknowledgements_and_their_syncs() {
    for n in [2, 3, 4] {
        let request =
            asks(&Vec::from_iter((1..=n).map(|list| format!("append {list} 5"))).join(", "));
        for (presumed, messages, syncs) in
            [("nothing", 4 * n, 2 * n + 1), ("abort", 4 * n, 2 * n + 1), ("commit", 3 * n, n + 2)]
        {
            let rest = format!("{request}two-phase-commit.variant = 'presumed-{presumed}'");
            assert_eq!(cost("2pc", n + 1, &rest, "c1#1"), [2 * n + messages, syncs, 6]);
        }
    }
}

/// The table in docs/systems/transactions.md.
#[test]
#[ignore = "`.ci/run` runs it"]
fn long_aborts_and_reads_cost_what_each_form_of_two_phase_commit_needs() {
    for n in [2, 3, 4] {
        let each = |verb: &str, value: &str| {
            asks(&Vec::from_iter((1..=n).map(|list| format!("{verb} {list}{value}"))).join(", "))
        };
        let one_no =
            "faults = [{ on = { event = 'sends done', by = 'n2' }, crash = 'n2', for = '1ms' }]\n";
        let (abort, reads, yes) = (each("append", " 5") + one_no, each("read", ""), n - 1);
        for (request, presumed, messages, syncs) in [
            (&abort, "nothing", 2 * n + 2 * yes, 2 * yes + 1),
            (&abort, "abort", 2 * n + yes, yes),
            (&abort, "commit", 2 * n + 2 * yes, 2 * yes + 1),
            (&reads, "nothing", 4 * n, 2 * n + 1),
            (&reads, "abort", 2 * n, 0),
            (&reads, "commit", 2 * n, 0),
        ] {
            let options =
                format!("variant = 'presumed-{presumed}', read-only = {}", presumed != "nothing");
            let rest = format!("{request}two-phase-commit = {{ {options} }}");
            assert_eq!(cost("2pc", n + 1, &rest, "c1#1")[..2], [2 * n + messages, syncs], "{rest}");
        }
    }
}

#[test]
fn a_saga_compensates_each_step_before_the_refused_one() {
    assert_eq!(cost("saga", 5, &asks("place 1 by 3 for 1 of 4 to 5"), "c1#1")[0], 2 * 5);
    for (step, order) in
        [(2, "by 0 for 1 of 4 to 5"), (3, "by 3 for 1 of 0 to 5"), (4, "by 3 for 1 of 4 to 0")]
    {
        let report =
            posed("saga", 5, &asks(&format!("place 1 {order}"))).run("run s.toml").ended(0).out;
        assert_eq!(row(&report, "c1#1")[0], 2 * step + 2 * (step - 1));
        assert!(report.contains("n2 compensates step 1 (create the order)"), "{report}");
    }
}

#[test]
fn a_protocol_that_declares_nothing_has_costs_too() {
    let example = crate::library_example::example();
    for n in [2, 3, 5] {
        let said = posed("mine", n, &asks("put x 1")).run_with(&example, &["run", "s.toml"], &[]);
        // A write alone does not test its only promise.
        assert_eq!(row(&said.ended(3).out, "c1#1"), [n - 1, n, n + 1]);
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_idle_time_changes_no_cost_and_all_commands_give_the_same() {
    for (protocol, nodes, request) in REQUESTS {
        let room = posed(protocol, nodes, &asks(request));
        room.write(
            "long.toml",
            room.read("s.toml").replace("'3s'", "'30s'").replace("'1s'", "'9s'"),
        );
        let short = row(&room.run("run s.toml").ended(0).out, "c1#1");
        for line in ["run long.toml", "replay s.toml --seed 1", "compare long.toml s.toml -v"] {
            assert_eq!(row(&room.run(line).ended(0).out, "c1#1"), short, "{protocol}: {line}");
        }
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_parts_add_up_to_what_the_world_counted() {
    let faults = "expect.holds = ['no-panic']
        faults = [{ at = '0s', loss = { links = 'all', rate = '10%' } },
        { at = '1012ms', crash = 'n1', for = '1s' }, { at = '1020ms', crash = 'n3', for = '300ms' }]";
    for (protocol, nodes, request) in
        REQUESTS.into_iter().chain([("bully", 3, "leader"), ("ring", 3, "leader")])
    {
        let both = ["c1", "c2"]
            .map(|client| format!("{{ at = '1s', client = '{client}', do = '{request}' }}"));
        let second = both[1].replace("place 1", "place 2");
        let room =
            posed(protocol, nodes, &format!("{faults}\noperations = [{}, {second}]", both[0]));
        for seed in 0..5 {
            let run = room.run(&format!("run s.toml --seed {seed} --format json")).ended(0).json();
            for what in ["messages", "syncs"] {
                let costs = run["small-run"]["costs"].as_array().unwrap();
                let parts = costs.iter().flat_map(|cost| cost[what].as_array().unwrap());
                let apart = costs.iter().flat_map(|cost| cost["with-clients"].as_array().unwrap());
                let answers = apart.filter(|part| what == "syncs" && part[0] == "sync");
                let sum: u64 = parts.chain(answers).filter_map(|part| part[1].as_u64()).sum();
                assert_eq!(
                    Value::from(sum),
                    run["measures"][what]["total"],
                    "{protocol}, seed {seed}: {what}"
                );
            }
        }
    }
}

#[test]
fn a_request_goes_to_the_named_node_and_all_formats_draw_it() {
    let room = posed("paxos", 3, &asks("propose 1 7 @ n3"));
    let report =
        room.run("replay s.toml --seed 0 --export mermaid=a.mmd --export svg=a.svg").ended(0).out;
    assert!(report.contains("7 (from n3 at"), "{report}");
    for text in [report, room.read("a.mmd"), room.read("a.svg")] {
        for part in
            ["prepare: ballot 1.n3", "promise: ballot 1.n3", "accepted: value 7", "decides value 7"]
        {
            assert!(text.contains(part), "{part}: {text}");
        }
    }
    assert!(
        posed("paxos", 3, &asks("propose 1 7 @ n4")).run("run s.toml").refused().err.contains("n4")
    );
}

#[test]
fn a_sweep_of_one_request_is_not_compared_with_the_formula_for_a_load() {
    let room = posed("pbft", 4, &asks("put x 1"));
    room.write("s.toml", room.read("s.toml").replace("nodes = 4", "sweep.nodes = [4, 7, 10]"));
    let report = room.run("compare s.toml --seeds 6").ended(0).out;
    assert!(
        report.contains("4: 24, 7: 84, 10: 180") && !report.contains("messages-per-op"),
        "{report}"
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_passed_run_of_an_algorithm_fits_a_screen() {
    for name in ["raft", "paxos", "pbft", "bully", "ring", "2pc", "saga"] {
        let report = Room::new().run(&format!("run {name} --seeds 5")).ended(0).out;
        assert!(report.lines().count() <= 42, "{report}");
    }
}

#[test]
fn a_second_attempt_is_named_and_an_abort_without_a_vote_is_no_vote() {
    let rest =
        asks("transfer 1 2 50 @ n1") + "faults = [{ at = '1012ms', crash = 'n1', for = '500ms' }]";
    let report = posed("2pc", 3, &rest).run("run s.toml").ended(0).out;
    assert!(
        report.contains("aborts its part of transaction 1.1") && report.contains("attempt 2: n1"),
        "{report}"
    );
}

#[test]
fn a_vote_against_a_forgotten_promise_can_choose_a_second_value() {
    let rest = "faults = [{ at = '0s', cut = 'n1 | n3' },
        { at = '0s', delay = { links = 'n1 n3 > n2', kinds = ['accept'], by = '50ms' } },
        { at = '150ms', crash = { nodes = 'n2', disk = 'wiped' }, for = '5ms' }]
        operations = [{ at = '100ms', do = 'propose 1 7 @ n1' },
        { at = '120ms', client = 'c2', do = 'propose 1 9 @ n3' }]";
    let report = posed("paxos", 3, rest).run("replay s.toml --seed 0").ended(3).out;
    assert!(
        report.contains("violation of agreement") && !report.contains("no value was chosen"),
        "{report}"
    );
}

#[test]
fn a_saga_that_cannot_compensate_is_still_open() {
    let rest = asks("place 1 by 0 for 1 of 4 to 5 @ n1")
        + "faults = [{ at = '1020ms', crash = 'n2', for = 'forever' }]";
    let report = posed("saga", 5, &rest).run("run s.toml").ended(3).out;
    assert!(report.contains("still open at the end"), "{report}");
}

#[test]
fn the_report_says_how_each_node_ends_and_why() {
    let dies = "faults = [{ on = { event = 'sends prepare' }, crash = 'n1', for = 'forever' }]";
    let split = "faults = [{ at = '1s', cut = 'n3 | rest', for = 'forever' }]";
    let stale = "raft = { pre-vote = false, check-quorum = false }\nfaults = [{ at = '10ms', timeout = 'n1' }, \
                 { at = '900ms', crash = 'n3', for = '500ms' }, { at = '1300ms', crash = 'n1' }, \
                 { at = '1401ms', timeout = 'n3' }]";
    let rows = [
        ("2pc", asks("transfer 1 2 50") + dies, "is still in doubt (blocked) at n2 and n3"),
        ("2pc", asks("transfer 1 2 50") + dies, "is down; on its disk: the record of its start"),
        (
            "paxos",
            asks("propose 1 7 @ n1") + split,
            "value 7 is chosen for decision 1: accepted by n1 and n2",
        ),
        ("paxos", asks("propose 1 7 @ n1") + split, "decided nothing"),
        (
            "raft",
            asks("put x 1 @ n1") + stale,
            "n2 refuses n3, because its own log ends with entry 2 of term 1, which is more up to date",
        ),
        ("bully", split.to_owned(), "while n3 still believes that it leads"),
    ];
    for (protocol, rest, wanted) in rows {
        // Bully promises nothing that a partition without an end could test.
        let code = if protocol == "bully" { 3 } else { 0 };
        let text = posed(protocol, 3, &rest).run("run s.toml").ended(code).out;
        assert!(
            crate::verdicts::flat(&text.replace(['│', '·'], "")).contains(wanted),
            "{wanted}: {text}"
        );
    }
}

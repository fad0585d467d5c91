//! Clusters that start as in a README: a few commands, localhost, and printed decisions.

use crate::sandbox::Room;
use crate::{Test, tests};
use serde_json::Value;
use sim_core::Span;

pub fn all() -> Vec<Test> {
    tests![
        Collection long_right_algorithms_hold_and_wrong_ones_fail,
        Collection slow_right_algorithms_hold_in_a_hundred_seeds,
        Collection long_nothing_holds_without_evidence,
        Collection long_work_that_ends_before_the_faults_is_not_judged,
        Collection long_a_participant_that_forgets_its_vote_does_not_hold,
        Collection long_no_limit_holds_for_a_doubt_without_a_known_end,
        Collection long_a_mistyped_pattern_neither_holds_nor_fails,
        Collection an_election_is_judged_by_its_last_lines_however_its_nodes_end,
        Collection long_a_bully_is_judged_and_compared,
        Collection long_a_store_needs_only_put_and_get,
        Collection long_sockets_behave_as_on_one_computer,
        Collection a_program_in_c_needs_no_flush,
        Collection a_terminal_can_be_put_into_raw_mode,
        Native a_crash_of_go_is_quoted_by_its_fatal_error,
        Collection long_each_program_needs_its_permission,
    ]
}

const ALLOW: &str = "--allow ./node --allow python3 --allow sh";
const SWARM: &str = "nemesis = { swarm = true }";
const RING: &str = "follows = 'leader: {leader}'\nlog = '.log'";
const PAXOS: &str =
    "decides = 'chosen: {slot} {value}'\ntyping = [{ on = 'all', line = '{n}', every = '1s' }]";
const COMMIT: &str = "begins = 'transaction {transaction}'\nvotes = 'yes'\nrefuses = 'voting no'\n\
                      commits = 'committed'\naborts = 'aborted'\ntyping = [{ line = '{n}', every = '1s' }]";

fn with_program(name: &str) -> Room {
    let room = Room::new();
    let source = format!("{}/tests/programs/terminals/{name}.c", env!("CARGO_MANIFEST_DIR"));
    room.run_with("cc".as_ref(), &["-w", "-o", "node", &source], &[]).ended(0);
    room
}

/// `#` stands for the number of a node.
fn three(command: &str) -> String {
    format!("terminals = {:?}\n", ["1", "2", "3"].map(|number| command.replace('#', number)))
}

fn run(room: &Room, seeds: u32, top: &str, server: &str) -> Value {
    room.write(
        "s.toml",
        format!("title = 'A'\nprotocol = 'server'\nduration = '20s'\n{top}\n[server]\n{server}"),
    );
    room.run(&format!("{ALLOW} run s.toml --seeds {seeds} --format json")).json()
}

#[track_caller]
fn claim<'a>(run: &'a Value, verdict: &str, name: &str, state: &str) -> &'a Value {
    let found = run["claims"]
        .as_array()
        .unwrap()
        .iter()
        .find(|one| one["name"] == name && one["state"] == state);
    found
        .filter(|_| run["verdict"] == verdict)
        .unwrap_or_else(|| panic!("{name} is not {state}: {}", run["claims"]))
}

fn long_right_algorithms_hold_and_wrong_ones_fail() {
    // The first 16 seeds have each pattern of the swarm that applies, except `late-work`.
    judge_algorithms(support::sized(4, 16));
}

fn slow_right_algorithms_hold_in_a_hundred_seeds() {
    judge_algorithms(100);
}

fn judge_algorithms(seeds: u32) {
    // The wrong commit shows only if a participant is cut off for 15 s, from a transaction that then commits.
    for (name, patterns, property, seeds_to_find) in [
        ("ring", RING, "leader-again", 8),
        ("paxos", PAXOS, "agreement", 8),
        ("commit", COMMIT, "outcomes-agree", 32),
    ] {
        let room = with_program(name);
        claim(&run(&room, seeds, SWARM, &(three("./node #") + patterns)), "holds", property, "met");
        claim(
            &run(&room, seeds_to_find, SWARM, &(three("./node # wrong") + patterns)),
            "broken",
            property,
            "failed",
        );
    }
}

fn long_a_participant_that_forgets_its_vote_does_not_hold() {
    let room = with_program("commit");
    let crash = "faults = [{ on = { event = 'votes', by = 'n2' }, crash = 'n2', for = '1s' }]";
    let limited = format!("{crash}\nexpect.each.in-doubt.max = '< 5s'");
    let [stores, forgets] = ["./node #", ": > state-1000; ./node #"].map(|it| three(it) + COMMIT);
    claim(&run(&room, 1, &limited, &stores), "holds", "all-end", "met");
    claim(&run(&room, 1, crash, &forgets), "broken", "all-end", "failed");
    assert_eq!(run(&room, 1, &limited, &forgets)["verdict"], "broken");
    // Four of these seeds have outages, and the other eight have the other patterns.
    claim(&run(&room, 12, SWARM, &forgets), "broken", "all-end", "failed");
    // On a fast network, only a crash right at the vote comes before the commit.
    let mut delays = Vec::new();
    for seed in 0..16 {
        let plan =
            room.run(&format!("{ALLOW} run s.toml --seed {seed} --dry-run --format json")).json();
        for one in plan["strikes"].as_array().unwrap() {
            if one["on"]["event"] == "logs {votes}" && one["fault"].get("kill").is_some() {
                delays.push(serde_json::from_value::<Span>(one["on"]["after"].clone()).unwrap());
            }
        }
    }
    let early = delays.iter().filter(|delay| **delay < Span::millis(1)).count();
    assert!((delays.len() / 2..delays.len()).contains(&early), "{delays:?}");
}

/// n2 cannot hear the commit, and crashes before or after it.
fn long_no_limit_holds_for_a_doubt_without_a_known_end() {
    let room = with_program("commit");
    let verdict = |crash: &str, after: &str, limit: &str, command: &str| {
        let top = format!(
            "faults = [\n\
             {{ on = {{ event = 'votes', by = 'n2' }}, cut = 'n1 > n2', for = '1s' }},\n\
             {{ on = {{ event = 'votes', by = 'n2', after = '{after}' }}, crash = {crash}, for = '1s' }},\n\
             ]\n{limit}"
        );
        run(&room, 1, &top, &(three(command) + COMMIT))
    };
    for after in ["0ms", "1ms", "100ms"] {
        let forgets = verdict("'n2'", after, "", ": > state-1000; ./node #");
        claim(&forgets, "broken", "all-end", "failed");
        for scope in ["each", "all"] {
            let limit = format!("seeds = 1\nexpect.{scope}.in-doubt.max = '< 5s'");
            let state = |command| {
                let run = verdict("'n2'", after, &limit, command);
                let mut claims = run["claims"].as_array().unwrap().iter();
                claims.find(|it| it["name"].to_string().contains("in-doubt")).unwrap()["state"]
                    .clone()
            };
            assert_eq!(state("./node #"), "met", "{after} {scope}");
            assert_ne!(state(": > state-1000; ./node #"), "met", "{after} {scope}");
        }
    }
    // No program can keep its vote without its disk.
    let wiped = verdict("{ nodes = 'n2', disk = 'wiped' }", "0ms", "", "./node #");
    assert!(!wiped["claims"].to_string().contains("votes survive"), "{wiped}");
}

fn long_work_that_ends_before_the_faults_is_not_judged() {
    const WORK: &str = "faults during the work";
    let room = with_program("paxos");
    let once = three("./node #")
        + "decides = 'chosen: {slot} {value}'\ntyping = [{ on = 'n3', line = '7' }]";
    claim(&run(&room, 32, &format!("{SWARM}\nseeds = 32"), &once), "not-judged", WORK, "open");

    let early = run(&room, 16, SWARM, &format!("{once}\nfaults-at-start = true"));
    assert!(
        early["claims"].as_array().unwrap().iter().all(|claim| claim["name"] != WORK),
        "{early}"
    );
    assert!(early["aimed"]["tried"].as_u64() > Some(0), "{early}");
}

fn long_nothing_holds_without_evidence() {
    let (ring, paxos) = (with_program("ring"), with_program("paxos"));
    let nodes = three("./node #");
    let once = "decides = 'chosen: 1 {value}'\ntyping = [{ line = '7', at = '1s' }]";
    let apart = "bin = './node'\nargs = ['{number}']\nready = 'at-once'".to_owned();
    for (room, top, server, name, seen) in [
        (&ring, "", format!("{nodes}log = '.log'"), "the algorithm", "n2 opened TCP port 5002"),
        (
            &ring,
            "",
            nodes.clone() + &RING.replace("leader:", "Leader:"),
            "the pattern `follows`",
            "| leader: 500",
        ),
        (&ring, "", nodes.clone() + &RING.replace(": ", ": 5"), "one leader remains", ""),
        (
            &ring,
            "",
            format!("{nodes}leads = '500{{number}}'\nlog = '.log'"),
            "one leader remains",
            "",
        ),
        (
            &ring,
            "",
            format!("terminals = ['./node 1 & ./node 2 & ./node 3']\n{RING}"),
            "faults between the nodes",
            "",
        ),
        (&ring, "nodes = 3\nclients.count = 0", apart, "the nodes reach each other", ""),
        (
            &paxos,
            "",
            format!("terminals = ['./node 1', './node 2 > a', './node 3 > a']\n{PAXOS}"),
            "the nodes agree",
            "",
        ),
        (&ring, "", format!("{nodes}{RING}\nleads = 'mistyped'"), "the pattern `leads`", ""),
        (
            &paxos,
            "",
            nodes.clone() + &PAXOS.replace("chosen: {slot} {value}", "{value}: {slot}"),
            "the nodes agree",
            "",
        ),
        (
            &paxos,
            "faults = [{ at = '500ms', kill = 'n2 n3', for = '5s' }]",
            nodes.clone() + once,
            "decides-again",
            "",
        ),
        (&paxos, "", three("./node 1#") + PAXOS, "the nodes reach each other", ""),
        (
            &paxos,
            "faults = [{ at = '5s', kill = 'n1', for = '1s' }]",
            nodes.clone() + once,
            "decisions under faults",
            "",
        ),
        (&paxos, "", nodes.clone() + &PAXOS.replace("{slot}", "(?P<slot>1)"), "decides-again", ""),
    ] {
        let result = run(room, 1, top, &server);
        let open = claim(&result, "not-judged", name, "open");
        assert!(open["seen"].to_string().contains(seen), "{open}");
    }
}

fn long_a_bully_is_judged_and_compared() {
    let (room, code) = (Room::new(), include_str!("../../examples/servers/bully/node.py"));
    let server = three("python3 node.py #") + "leads = 'I am'\nfollows = 'my leader is {leader}'";
    room.write("node.py", code);
    claim(&run(&room, 8, SWARM, &server), "holds", "leader-again", "met");
    room.write("mine.toml", include_str!("../../examples/servers/bully/bully.toml"));
    let compared = room
        .run(&format!("{ALLOW} compare mine.toml bully --seeds 2 --format json"))
        .ended(0)
        .json();
    assert_eq!(compared["contenders"][1]["name"], "mine.toml+bully");
    assert!(!compared.to_string().contains("about 0 times"), "the program logs no campaigns");
    room.run("replay mine.toml+bully --seed 0").ended(0);
    let stubborn = ("sender >= self.leader", "self.leader != self.me");
    let blind = (
        "self.accept(sender)\n            self.wait(TIMEOUT)",
        "self.accept(sender); self.wait(1000)",
    );
    for (right, wrong) in [stubborn, blind] {
        room.write("node.py", code.replace(right, wrong));
        for algorithm in ["", "\nalgorithm = 'bully'"] {
            let result = run(&room, 4, SWARM, &format!("{server}{algorithm}"));
            claim(&result, "broken", "leader-again", "failed");
        }
    }
}

fn long_a_store_needs_only_put_and_get() {
    let room = Room::new();
    room.write("store.py", include_str!("terminals/store.py"));
    let top = "clients = { count = 2, interval = '200ms' }";
    let requests = "put = 'PUT http://localhost:{port}/{key} {\"value\": {value}}'\n\
                    get = 'GET http://localhost:800{index}/{key}'";
    let with = |argument| {
        run(&room, 1, top, &format!("terminals = ['python3 store.py {argument}']\n{requests}"))
    };
    claim(&with(""), "holds", "linearizable", "met");
    claim(&with("wrong"), "broken", "linearizable", "failed");

    let two = format!("terminals = ['python3 -m http.server 8001 & python3 store.py']\n{requests}");
    assert!(run(&room, 1, top, &two).to_string().contains("{port} is ambiguous"));

    let client = "import splitbrain\nclass Own(dict):\n read = dict.get\n write = dict.__setitem__\n\
                  splitbrain.run(lambda node: Own())";
    let server = format!(
        "terminals = ['python3 store.py']\nclient = 'python3'\nclient-args = ['-c', {client:?}]"
    );
    claim(&run(&room, 1, &top.replace("2,", "1,"), &server), "holds", "each-kind-served", "met");
}

fn long_sockets_behave_as_on_one_computer() {
    let room = Room::new();
    room.write("node.py", include_str!("terminals/sockets.py"));
    let crash = "faults = [{ at = '1500ms', crash = 'n3', for = 'forever' }]";
    for (case, nodes, top) in [
        ("hand-over", 2, ""),
        ("crash", 3, crash),
        ("spin", 2, ""),
        ("missing-file", 2, ""),
        ("option", 2, ""),
        ("twice", 2, ""),
    ] {
        room.write("checked", crate::CHECKED);
        let commands =
            Vec::from_iter((1..=nodes).map(|it| format!("python3 -S node.py {case} {it}")));
        let result = run(
            &room,
            1,
            top,
            &format!("terminals = {commands:?}\nready = 'at-once'\ntest.finally = 'sh checked'"),
        );

        claim(&result, "holds", "no-panic", "met");
        assert_eq!(result.to_string().contains("IP_RECVTOS"), case == "option");
        assert_eq!(result.to_string().contains("EADDRINUSE"), case == "twice");
    }
}

fn a_crash_of_go_is_quoted_by_its_fatal_error() {
    let room = Room::new();
    let error = "fatal error: sync: unlock of unlocked mutex";
    let stack = "goroutine 1 [running]:\ninternal/sync.fatal({0x493d22?, 0x486460?})\n\
                 \t/go/src/runtime/panic.go:1191 +0x18\nmain.main()\n\t/app/main.go:3 +0x2d";
    room.write("crash", format!("{error}\n\n{stack}\n"));

    let result = run(&room, 1, "", "terminals = ['sleep 9; cat crash; exit 2']\nready = 'at-once'");
    let why = claim(&result, "broken", "no-panic", "failed")["why"].as_str().unwrap();
    assert_eq!(results::stored_text::exit_in(why).unwrap().1[0], error);
}

fn long_each_program_needs_its_permission() {
    let room = with_program("ring");
    room.run_words(&["new", "--terminals", "./node 1", "./node 2; true"]).ended(0);
    for allowed in ["./node", "sh"] {
        room.run(&format!("--allow {allowed} run cluster.toml --seeds 1")).ended(2);
    }
    room.run(&format!("{ALLOW} run cluster.toml --seeds 1")).ended(3);
    assert!(!room.path("ring.log").exists());
}

/// The ring only supplies traffic. A fault lets each node print its line, which a rehearsal therefore never sees.
fn an_election_is_judged_by_its_last_lines_however_its_nodes_end() {
    let room = with_program("ring");
    let top = "settle = '5s'\nfaults = [{ at = '3s', kill = 'all', for = '1s' }]";
    for (last, verdict, name, state) in [
        ("echo leader: 5003", "holds", "leader-again", "met"),
        ("echo leader: 500#", "broken", "leader-again", "failed"),
        ("echo leader: 5003; [ # = 3 ] || ./node #", "broken", "nodes-recover", "failed"),
        ("./node #", "not-judged", "work gets done", "open"),
    ] {
        let nodes = three(&format!("[ -e ring.log ] || exec ./node #; {last}"));
        claim(&run(&room, 1, top, &(nodes + "follows = 'leader: {leader}'")), verdict, name, state);
    }
}

fn long_a_mistyped_pattern_neither_holds_nor_fails() {
    for (name, patterns) in [("ring", RING), ("paxos", PAXOS), ("commit", COMMIT)] {
        let room = with_program(name);
        for line in patterns.lines().filter(|line| !line.starts_with("typing")) {
            let mistyped = patterns.replace(line, &line.replace("= '", "= 'x"));
            let result = run(&room, 4, SWARM, &(three("./node #") + &mistyped));
            let verdict = result["verdict"].as_str().unwrap();
            assert!(["not-judged", "unknown"].contains(&verdict), "{line}: {}", result["claims"]);
        }
    }
}

/// As a server and in a terminal, the C library writes each line at once. It shows a prompt before it reads a terminal.
fn a_program_in_c_needs_no_flush() {
    let room = Room::new();
    let code = r#"int main(int count, char **words) {
        int number = 1;
        if (count > 1) { printf("Number? "); scanf("%d", &number); }
        printf("I lead term %d\n", number);
        pause();
    }"#;
    room.write("node.c", format!("#include <stdio.h>\n#include <unistd.h>\n{code}"));
    room.run_with("cc".as_ref(), &["-w", "-o", "node", "node.c"], &[]).ended(0);

    let typing = "typing = [{ on = 'all', after = 'Number', line = '7' }]";
    let terminals = format!("terminals = ['./node ask', './node ask']\n{typing}");
    for (top, server) in
        [("nodes = 2\nclients.count = 0", "bin = './node'\nready = 'lead'"), ("", &terminals)]
    {
        let server = format!("{server}\nleads = 'I lead term {{epoch}}'\nshard = 'all'");
        claim(&run(&room, 1, top, &server), "broken", "single-leader", "failed");
    }
}

/// The line editor of Node.js does this before its prompt, and redraws its line with a carriage return.
fn a_terminal_can_be_put_into_raw_mode() {
    let room = Room::new();
    let code = "import tty\ntty.setraw(0)\nprint('> ', '\\r\\x1b[KI lead term 1')\ninput()";
    room.write("node.py", code);
    let server = three("python3 node.py #") + "leads = '^I lead term {epoch}'";
    claim(&run(&room, 1, "", &server), "broken", "single-leader", "failed");
}

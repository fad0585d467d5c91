//! The patterns of a swarm for real servers, and the faults at requests.

use crate::applications::write;
use crate::sandbox::{Room, Said};
use crate::{Test, has, root, tests};
use std::collections::BTreeSet;

pub fn all() -> Vec<Test> {
    tests![
        Native long_the_first_seeds_have_each_pattern_of_the_manual,
        Native long_each_pattern_meets_each_choice_of_the_machines,
        Native long_idle_services_have_a_fault_in_each_seed_and_pass_strict,
        Collection long_the_database_dies_while_a_service_recovers,
        Collection long_a_service_starts_before_its_database,
        Collection long_a_rare_request_gets_each_action,
        Collection long_a_request_fails_repeatedly_and_shrink_names_it,
        Collection long_answers_change_their_order_without_a_timeout,
        Collection long_a_single_server_loses_requests_and_answers_of_its_tests,
        Collection long_a_reset_takes_one_message_of_one_connection,
        Collection long_a_held_request_arrives_after_its_timeout_or_its_retry,
        Collection long_short_names_of_points_match_as_they_were_released,
        Collection long_a_wrong_name_of_a_request_gets_a_hint,
    ]
}

/// These seeds have the first 16 shares of the main patterns, and the outages among them.
const FIRST_BLOCK: u64 = 22;

/// `db` answers a request with the number of times that it has seen it. The code of `web-1` follows.
const PROGRAM: &str = r#"
import os, select, signal, socket, sys, time
from splitbrain import always
if sys.argv[1] == 'db':
    listener, peers, seen = socket.create_server(('', 80)), [], []
    while True:
        for peer in select.select([listener, *peers], [], [])[0]:
            if peer is listener: peers.append(listener.accept()[0]); continue
            try:
                seen.append(peer.recv(99))
                if seen[-1]: peer.send(b'%d' % seen.count(seen[-1])); continue
            except OSError: pass
            peers.remove(peer), peer.close()
def connect(): return socket.create_connection(('db', 80), 0.3)
def ask(request, db=None):
    try: db = db or connect(); db.sendmsg([request[:2], request[2:]]); return int(db.recv(9))
    except (OSError, ValueError): time.sleep(0.05)
restarts = os.path.exists('job')
open('job', 'w')
while not restarts and not ask(b'hello'): pass
"#;

fn room(code: &str, keys: &str) -> Room {
    let room = Room::new();
    room.write("job.py", format!("{PROGRAM}{code}\ntime.sleep(99)"));
    let service = "test $1 = web-2 || exec /usr/bin/python3 -S ${0%/*}/job.py $1";
    write(&room, service, &[keys, "server.never = ['all']"]);
    room
}

/// The patterns of a seed, and the choices of its machines.
fn profile(room: &Room, seed: u64) -> (Vec<String>, Vec<String>) {
    let out = room.run(&format!("--allow sh run s.toml --seed {seed} --dry-run")).ended(0).out;
    let line = out.lines().find_map(|line| line.strip_prefix("Profile: ")).expect("a profile");
    let (patterns, choices) = line.split_once("; machines with ").expect("choices");
    (
        patterns.split(" + ").map(str::to_owned).collect(),
        choices.split(", ").map(str::to_owned).collect(),
    )
}

/// Runs the first seed with this pattern.
fn run(room: &Room, pattern: &str) -> Said {
    let seed = (0..FIRST_BLOCK)
        .find(|seed| profile(room, *seed).0.iter().any(|it| it == pattern))
        .expect(pattern);
    room.run(&format!("--allow sh run s.toml --seed {seed}"))
}

fn swarm(kind: &str) -> String {
    format!("nemesis = {{ swarm = true, kinds = ['{kind}'], for = '100ms..500ms' }}")
}

fn idle_room() -> Room {
    let room = Room::new();
    write(&room, "", &["nemesis.swarm = true", "server.test.finally = '. ./checked'"]);
    room
}

fn long_the_first_seeds_have_each_pattern_of_the_manual() {
    let room = idle_room();
    let seen = Vec::from_iter((0..FIRST_BLOCK).flat_map(|seed| profile(&room, seed).0));
    let manual = std::fs::read_to_string(root().join("docs/catalogue/swarm.md")).unwrap();
    let mut seeds = 0;
    for row in manual.lines().filter(|line| line.starts_with("| `")) {
        let cells = Vec::from_iter(row.split('|').map(|cell| cell.trim_matches([' ', '`'])));
        if let Ok(share) = cells[2].parse::<usize>()
            && cells[1] != "outages"
        {
            assert_eq!(seen.iter().filter(|it| *it == cells[1]).count(), share, "{row}");
            seeds += share;
        }
    }
    assert_eq!((seeds, seen.iter().filter(|it| *it == "outages").count()), (16, 6));
    let additions = [
        "outcast",
        "power-failures",
        "lost-clients",
        "restless-clocks",
        "slow-disks",
        "wrong-order",
        "stalls",
    ];
    has(&seen.join(" "), &additions);
}

fn long_each_pattern_meets_each_choice_of_the_machines() {
    let room = idle_room();
    let all = Vec::from_iter((0..512).map(|seed| profile(&room, seed)));
    let choices = BTreeSet::from_iter(all.iter().flat_map(|it| &it.1));
    assert_eq!(choices.len(), 9);
    for pattern in BTreeSet::from_iter(all.iter().map(|it| &it.0[0])) {
        let both = |seeds: usize, choice: &str| {
            let own = all[..seeds].iter().filter(|it| it.0[0] == *pattern);
            BTreeSet::from_iter(own.map(|it| it.0.iter().chain(&it.1).any(|it| it == choice))).len()
                == 2
        };
        // These seeds have two blocks, and those with late work and outages among them. Outages have no additions.
        assert!(both(60, "ext4") && (both(512, "slow-disks") || pattern == "outages"), "{pattern}");
        for choice in &choices {
            assert!(both(512, choice), "{pattern} and {choice}");
        }
    }
}

fn long_idle_services_have_a_fault_in_each_seed_and_pass_strict() {
    let room = idle_room();
    // A run without any fault fails `--strict`.
    for seed in 0..16 {
        room.run(&format!("--allow sh run s.toml --strict --seed {seed}")).ended(0);
    }
    write(&room, "", &["nemesis = { swarm = true, kinds = ['kill', 'reset'] }"]);
    has(
        &room.run("--allow sh run s.toml --seeds 16").ended(3).out,
        &["no run tested the fault reset"],
    );
}

fn long_the_database_dies_while_a_service_recovers() {
    let with = |attempts| {
        let code = format!(
            "while not ask(b'SELECT'): pass
for table in b'jobs', b'locks', b'carts', b'users':
    always(not restarts or any(ask(b'UPDATE ' + table) for _ in range({attempts})), 'it recovers')
while True: ask(b'SELECT'); time.sleep(0.1)"
        );
        run(&room(&code, &swarm("kill")), "failed-recovery")
    };
    has(&with(1).ended(1).out, &["after request [UPDATE"]);
    with(99).ended(0);
}

fn long_a_service_starts_before_its_database() {
    let code =
        "always(not restarts or ask(b'a'), 'db is there')\nwhile True: ask(b'a'); time.sleep(0.05)";
    for keys in ["for = '100ms..500ms'", "for = '400ms'", "crash-points = 'some'"] {
        let room = room(code, &format!("nemesis = {{ swarm = true, kinds = ['kill'], {keys} }}"));
        has(&run(&room, "wrong-order").ended(1).out, &["\"db is there\" failed", "db and web"]);
    }
}

fn long_a_rare_request_gets_each_action() {
    let code = "
always(not os.path.exists('refund'), 'it refunds')
while True:
    last = time.time()
    while int(time.time() * 2) == int(last * 2): ask(b'poll %d' % os.getpid()); time.sleep(0.01)
    start, _ = time.time(), open('refund', 'w')
    always(ask(b'refund order 7') and time.time() < start + 0.45, 'it refunds')
    os.remove('refund')";
    for (kind, pattern) in [
        ("kill", "senders-end"),
        ("freeze", "senders-stall"),
        ("reset", "resets"),
        ("hold-connection", "late-messages"),
    ] {
        let report = run(&room(code, &swarm(kind)), pattern).ended(1).out;
        has(&report, &["\"it refunds\" failed", "[refund]", "kinds of request"]);
    }
}

fn long_a_request_fails_repeatedly_and_shrink_names_it() {
    let code = "while True: ask(b'poll'); always(any(ask(b'pay 1') for _ in range(3)), 'it pays'); time.sleep(0.1)";
    let room = room(code, &swarm("reset"));
    // Two kinds have 13 actions each. Both got resets of their requests, and repeatedly.
    has(
        &run(&room, "repeated-failures").ended(1).out,
        &["of 39 possible faults", "the runs tried 4 (10%)"],
    );
    let failure = room.files("failures").into_iter().find(|it| it.ends_with(".json")).unwrap();
    has(
        &room.run(&format!("--allow sh replay failures/{failure}")).ended(1).out,
        &["Profile: repeated-failures"],
    );
    room.run(&format!("--allow sh shrink failures/{failure} --nearby 1 -o r.toml")).ended(0);
    assert_eq!(room.read("r.toml").matches("crash-point before request [pay]").count(), 3);
}

fn long_answers_change_their_order_without_a_timeout() {
    let code = "
while True:
    first = socket.create_connection(('db', 80)); first.send(b'a'); time.sleep(0.05)
    second = socket.create_connection(('db', 80)); second.send(b'b')
    always(first in select.select([first, second], [], [])[0], 'answers keep their order')
    first.recv(9), second.recv(9), first.close(), second.close()";
    let room = room(code, &format!("duration = '20s'\n{}", swarm("reorder")));
    has(&run(&room, "unsteady-network").ended(1).out, &["\"answers keep their order\" failed"]);
}

fn long_a_single_server_loses_requests_and_answers_of_its_tests() {
    let code = "
for id in range(30): always((ask(b'pay %d' % id) or ask(b'pay %d' % id)) != 2, 'once'); time.sleep(0.1)
sys.exit()";
    let room = room(code, "");
    let scenario = "title = 'One server'\nprotocol = 'server'\nnodes = 1\nduration = '2s'
nemesis = { swarm = true, kinds = ['reset', 'freeze'], for = '10ms' }
server.groups.db = { bin = 'sh', args = ['{here}/service.sh', 'db'] }
server.test.drivers = 'test -e job || /usr/bin/python3 -S job.py test'";
    room.write("s.toml", scenario);
    has(&run(&room, "failed-answers").ended(1).out, &["once failed", "before answer [pay]"]);
    // This server never sees the reset of an answer, because it closes the connection at once.
    let fragile = room.read("job.py").replace(
        ")); continue\n            except OSError: pass",
        "))\n            except OSError: sys.exit(9)",
    );
    room.write("job.py", fragile.replace("!= 2", "!= -1"));
    has(&run(&room, "failed-answers").ended(1).out, &["exited with code 9", "after answer ["]);
}

/// Whether this code, with one written fault, leaves this value in `seen`.
fn check(fault: &str, code: &str, expected: &str) {
    let code = format!("{code}\nalways(seen == {expected}, 'as expected', {{'seen': seen}})");
    let room = room(&code, &format!("faults = [{{ {fault} }}]\nexpect.holds = ['as expected']"));
    room.run("--allow sh run s.toml --strict").ended(0);
}

fn long_a_reset_takes_one_message_of_one_connection() {
    let code = "
one, other = connect(), connect()
try: one.send(b'pay 1'); one.recv(9)
except ConnectionResetError: seen = ask(b'pay 1', other)";
    check("on = 'crash-point before request [pay]', reset = 'doer'", code, "1");
    check("on = 'crash-point before answer [pay]', reset = 'doer'", code, "2");
    check("on = 'crash-point before request [pay]', reset = 'db'", code, "2");
    check("at = '1s', reset = 'web-1'", &format!("time.sleep(1){code}"), "1");
}

fn long_a_held_request_arrives_after_its_timeout_or_its_retry() {
    let code = "seen = [ask(b'pay 1'), ask(b'pay 1'), time.sleep(0.5) or ask(b'pay 1')]";
    let on = "on = 'crash-point before request [pay]', hold-connection";
    check(&format!("{on} = 'doer'"), code, "[None, 2, 3]");
    check(&format!("{on} = {{ nodes = 'doer', longer = '300ms' }}"), code, "[None, 1, 3]");
    check(&format!("{on} = 'doer', for = '100ms'"), code, "[1, 2, 3]");
    // On the same connection, the next request gets the late answer.
    let code = "db = connect(); ask(b'a'); seen = [ask(b'pay 1', db), ask(b'a', db)]";
    check("on = 'crash-point before answer [pay]', hold-connection = 'doer'", code, "[None, 1]");
}

fn long_short_names_of_points_match_as_they_were_released() {
    let code = "db = connect(); db.send(b'COMMIT'); time.sleep(0.1); seen = [ask(b'a', db)]";
    check("on = 'crash-point before COMMIT to port 80 in web', reset = 'doer'", code, "[None]");
    let room = room("ask(b'rename it')", "faults = [{ on = 'crash-point rename', kill = 'doer' }]");
    has(&room.run("--allow sh run s.toml").ended(3).out, &["its event did not happen"]);
}

fn long_a_wrong_name_of_a_request_gets_a_hint() {
    let room = room(
        "ask(b'pay now')",
        "faults = [{ on = 'crash-point before answer [pay nw]', reset = 'doer' }]",
    );
    has(
        &room.run("--allow sh run s.toml").ended(3).out,
        &["the most similar one that was reached is `before answer [pay]"],
    );
    // Stored scenarios have the longer name.
    room.write("s.toml", room.read("s.toml").replace("pay nw", "pay now"));
    has(&room.run("--allow sh run s.toml").ended(0).out, &["injected 1 fault"]);
}

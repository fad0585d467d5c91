//! The patterns of a swarm that aim at the requests between services.

use crate::applications::write;
use crate::room::Room;
use crate::{Test, has, tests};

pub fn all() -> Vec<Test> {
    tests![
        Collection long_the_database_dies_while_a_service_recovers,
        Collection long_a_service_starts_before_its_database,
        Collection long_a_service_stalls_and_stops_after_an_answer,
        Collection long_a_service_dies_just_before_its_answer,
        Collection long_a_newer_request_overtakes_one_that_has_timed_out,
        Collection long_answers_change_their_order_without_a_timeout,
    ]
}

/// `db` echoes requests. The code of the other services follows.
const PROGRAM: &str = r#"
import os, signal, socket, sys, time
from splitbrain import always
if sys.argv[1] == 'db':
    listener = socket.create_server(('', 80))
    while True:
        try:
            with listener.accept()[0] as peer: peer.send(peer.recv(9))
        except OSError: pass
def ask(request):
    try:
        with socket.create_connection(('db', 80), 1) as db: return db.send(request) and db.recv(9)
    except OSError: time.sleep(0.05)
restarts = os.path.exists('job')
open('job', 'w')
"#;

/// Runs a seed with one kind of fault. Apart from the patterns, the nemesis is idle.
fn report(code: &str, kind: &str, seed: u32, exit_code: i32) -> String {
    report_with("for = '100ms..500ms'", code, kind, seed, exit_code)
}

fn report_with(keys: &str, code: &str, kind: &str, seed: u32, exit_code: i32) -> String {
    let room = Room::new();
    room.write("job.py", format!("{PROGRAM}{code}"));
    let nemesis = format!("nemesis = {{ swarm = true, kinds = ['{kind}'], every = '1m', {keys} }}");
    write(&room, "exec /usr/bin/python3 ${0%/*}/job.py $1", &[&nemesis]);
    room.run(&format!("--allow sh run s.toml --seed {seed}")).ended(exit_code).out
}

fn long_the_database_dies_while_a_service_recovers() {
    let with = |attempts| {
        let recovery = format!("any(ask(b'UPDATE') for _ in range({attempts}))");
        format!(
            "while not ask(b'SELECT'): pass\nalways(not restarts or {recovery}, 'it recovers')\ntime.sleep(99)"
        )
    };
    has(&report(&with(1), "kill", 5, 1), &["before UPDATE to port 80 in web"]);
    // The service itself did not crash at that point.
    has(&report(&with(99), "kill", 5, 0), &["crashes were tried at 0 of"]);
}

fn long_a_service_starts_before_its_database() {
    let code =
        "always(not restarts or ask(b'a'), 'db is there')\nwhile True: ask(b'a'); time.sleep(0.05)";
    for keys in ["for = '100ms..500ms'", "for = '400ms'", "crash-points = 'some'"] {
        let report = report_with(keys, code, "kill", 7, 1);
        has(&report, &["\"db is there\" failed", "db and web"]);
        assert!(!report.contains("db restarts"), "{report}");
    }
}

fn long_a_service_stalls_and_stops_after_an_answer() {
    let code = "signal.signal(signal.SIGTERM, lambda *_: always(False, 'it works on'))
while True: now = time.time(); ask(b'a'); always(time.time() < now + 0.45, 'it works on'); time.sleep(0.1)";
    for (kind, seed, when) in [("freeze", 3, "at"), ("stop", 7, "ms after")] {
        let point = format!("{when} the crash point `after answer from port 80 in web");
        has(&report(code, kind, seed, 1), &[&point]);
    }
}

fn long_a_service_dies_just_before_its_answer() {
    let code = "while True: always(ask(b'a') != b'', 'what is read is answered'); time.sleep(0.05)";
    has(&report(code, "kill", 2, 1), &["before answer at port 80 in db"]);
}

fn long_a_newer_request_overtakes_one_that_has_timed_out() {
    let room = Room::new();
    let program = "
import itertools, socket, sys, threading, time
from splitbrain import always
if sys.argv[1] == 'db':
    listener, seen = socket.create_server(('', 80)), [0]
    def serve(peer):
        seen.append(int(peer.recv(9)))
        always(seen[-1] > seen[-2], 'requests keep their order')
        peer.close()
    while True: threading.Thread(target=serve, args=[listener.accept()[0]]).start()
for number in itertools.count(1) if sys.argv[1] == 'web-1' else []:
    try:
        with socket.create_connection(('db', 80), 0.2) as db: db.send(b'%d' % number); db.recv(1)
    except OSError: pass
    time.sleep(0.1)
";
    room.write("job.py", program);
    let nemesis = "nemesis = { swarm = true, kinds = ['cut'], every = '1m' }";
    write(&room, "/usr/bin/python3 ${0%/*}/job.py $1", &[nemesis]);
    let report = room.run("--allow sh run s.toml --seed 4").ended(1).out;
    has(&report, &["\"requests keep their order\" failed", "before request to port 80 in web"]);
    assert!(!report.contains("crashes were tried"), "{report}");
}

fn long_answers_change_their_order_without_a_timeout() {
    let code = "
import select
while sys.argv[1] == 'web-1':
    first = socket.create_connection(('db', 80)); first.send(b'a'); time.sleep(0.05)
    second = socket.create_connection(('db', 80)); second.send(b'b')
    always(first in select.select([first, second], [], [])[0], 'answers keep their order')
    first.recv(9), second.recv(9), first.close(), second.close()
time.sleep(99)";
    let room = Room::new();
    room.write("job.py", format!("{PROGRAM}{code}"));
    let keys =
        ["duration = '20s'", "nemesis = { swarm = true, kinds = ['reorder'], every = '9m' }"];
    write(&room, "exec /usr/bin/python3 ${0%/*}/job.py $1", &keys);
    let report = room.run("--allow sh run s.toml --seed 8").ended(1).out;
    has(&report, &["\"answers keep their order\" failed"]);
    room.run("--allow sh run s.toml --seed 0").ended(0);
}

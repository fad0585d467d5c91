//! A mistake in the set-up of servers gets its cause and its cure, and no verdict on the program.

use crate::sandbox::{Room, SPLITBRAIN, signal};
use crate::{Test, has, tests};
use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Command, Stdio};

pub fn all() -> Vec<Test> {
    tests![
        NativePython long_the_http_client_sends_what_the_user_wrote,
        NativePython long_a_client_with_a_wrong_address_shows_no_violation,
        Nothing a_node_that_does_not_exist_is_an_error_of_the_file,
        Native a_start_that_outlasts_the_duration_asks_for_more,
        Native long_a_listing_ends_at_a_limit_if_a_program_spins,
        NativePython long_a_spinning_program_is_named_and_an_interrupt_shows_its_lines,
    ]
}

const ALLOW: &str = "--allow python3 --allow sh --allow sleep";

fn write(room: &Room, duration: &str, rest: &str) {
    room.write(
        "s.toml",
        format!("title = 'A'\nprotocol = 'server'\nduration = '{duration}'\nseeds = 1\n{rest}"),
    );
}

/// It serves only requests whose head and body have each line of the file `wanted`.
const STORE: &str = r#"
import re, socket
data, wanted = {}, open("wanted", "rb").read().splitlines()
listener = socket.create_server(("127.0.0.1", 7000))
while True:
    with listener.accept()[0] as connection, connection.makefile("rb") as stream:
        head = b"".join(iter(stream.readline, b"\r\n"))
        length = re.search(rb"Length: (\d+)", head)
        body = stream.read(int(length[1]) if length else 0)
        key = re.search(rb"key=(\w+)", head)[1]
        if body and all(part in head + body for part in wanted):
            data[key] = body.split()[0]
        text = b"ok" if body else data.get(key, b"missing")
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(text), text))
"#;

fn store_with(put: &str, get: &str) -> Room {
    let room = Room::new();
    room.write("store.py", STORE);
    room.write("wanted", "");
    let server = format!("terminals = ['python3 store.py']\nput = '{put}'\nget = '{get}'");
    write(
        &room,
        "300ms",
        &format!("settle = '2s'\nclients = {{ count = 1, think = '20ms' }}\n[server]\n{server}"),
    );
    room
}

fn long_the_http_client_sends_what_the_user_wrote() {
    let cases = [
        (
            "http://admin:p%40ss@localhost:7000?city=Zürich&a=%20&key={key}#top {value} €",
            "PUT /?city=Z%C3%BCrich&a=%20&key=k\nBasic YWRtaW46cEBzcw==\nHost: localhost:7000\n €\n",
        ),
        ("http://localhost:7000/ä?key={key} {value} ü", "PUT /%C3%A4?key=\ncharset=utf-8\n ü\n"),
    ];
    for (put, wanted) in &cases[..support::sized(1, 2)] {
        let room = store_with(&format!("PUT {put}"), "GET http://localhost:7000?key={key}");
        room.write("wanted", wanted);
        let result = room.run(&format!("{ALLOW} run s.toml --format json")).json();
        assert_eq!(result["verdict"], "holds", "{put}: {}", result["claims"]);
    }

    let room =
        store_with("PUT http://localhost:7000/{key} {value}", "GET http://localhost:7000/#{key}");
    has(&room.run(&format!("{ALLOW} run s.toml")).refused().err, &["s.toml:", "%23"]);
}

fn long_a_client_with_a_wrong_address_shows_no_violation() {
    let room =
        store_with("PUT http://localhost:7001/{key} {value}", "GET http://localhost:7001/{key}");
    let result = room.run(&format!("{ALLOW} run s.toml --format json")).ended(3).json();
    has(&result["undecided"].to_string(), &["check the host and the port", "7000", "refused"]);
}

fn a_node_that_does_not_exist_is_an_error_of_the_file() {
    let room = Room::new();
    for cluster in
        ["[server]\n\nterminals = ['sleep 9', 'sleep 9']", "nodes = 2\n[server]\nbin = 'sleep'"]
    {
        for key in [
            "actions.leave = { run = 'true', then = 'retire', random = 'n3' }",
            "participants = 'n2 n3'",
            "participants = 'nobody'",
            "client-nodes = 'n3'",
            "commands = [{ run = 'true', on = 'n3' }]",
            "env.PEERS = '{each n3:{ip}}'",
            "ids = ['a']",
        ] {
            let patterns = "votes = 'yes'\ncommits = 'commit'\naborts = 'abort'";
            write(&room, "9s", &format!("clients.count = 0\n{cluster}\n{key}\n{patterns}"));
            has(&room.run(&format!("{ALLOW} run s.toml --dry-run")).refused().err, &["s.toml:9:"]);
        }
    }
}

fn a_start_that_outlasts_the_duration_asks_for_more() {
    let room = Room::new();
    for server in [
        "server.terminals = ['sleep 99', 'sleep 99', 'sleep 99']",
        "nodes = 1\nserver = { bin = 'sh', args = ['-c', 'sleep 3; echo up; sleep 99'], ready = '^up' }",
        "nodes = 1\nserver = { bin = 'sleep', args = ['99'], setup = 'sleep 3' }",
    ] {
        write(&room, "2s", &format!("clients.count = 0\n{server}"));
        let result = room.run(&format!("{ALLOW} run s.toml --format json")).ended(3).json();
        let why = result["undecided"].to_string();
        has(&why, &["raise `duration`"]);
        assert!(!why.contains("`terminals` instead"), "{why}");
    }
}

fn long_a_listing_ends_at_a_limit_if_a_program_spins() {
    let room = Room::new();
    write(
        &room,
        "20s",
        "[server]\nterminals = ['while :; do echo nothing to retry; done']\nready = 'retry'",
    );
    let result = room.run(&format!("{ALLOW} run s.toml --format json")).ended(3).json();
    has(&result["claims"].to_string(), &["n1 | nothing to retry"]);
    has(&result["notes"].to_string(), &["n1 never waits", "prints line after line"]);
}

fn long_a_spinning_program_is_named_and_an_interrupt_shows_its_lines() {
    let room = Room::new();
    for (body, activity) in [
        ("print('again')", "prints line after line"),
        ("time.time()", "polls the clock"),
        ("count += 1", "computes"),
    ] {
        let start = "import time\nprint('hello')\ntime.sleep(3)\ncount = 0";
        room.write("spin.py", format!("{start}\nwhile True: {body}"));
        write(&room, "60m", "[server]\nterminals = ['python3 spin.py']\nleads = 'I lead'");
        let mut command = Command::new(SPLITBRAIN);
        command.args(ALLOW.split(' ')).args(["run", "s.toml"]).current_dir(room.path(""));
        command.env("SPLITBRAIN_CACHE", room.path("cache"));
        let mut child =
            command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("it starts");

        let mut errors = BufReader::new(child.stderr.take().expect("a pipe"));
        let hint =
            (&mut errors).lines().map_while(Result::ok).find(|line| line.contains("never waits"));
        signal(&child, "INT");
        let mut rest = String::new();
        errors.read_to_string(&mut rest).expect("text");
        child.wait().expect("it ends");

        has(&hint.unwrap_or_default(), &["n1", "python3", activity, "sleep"]);
        has(&rest, &["n1 | hello"]);
    }
}

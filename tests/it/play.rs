//! `play`: who may use its server, and that it runs scenarios as the command does.

#![allow(clippy::disallowed_methods)] // a test may use threads

use crate::sandbox::{Room, SMALL, SPLITBRAIN};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

/// The running command. It ends with the test.
struct Playing {
    child: Child,
    host: String,
    /// The path of the page, with slashes around the key.
    path: String,
}

impl Drop for Playing {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Playing {
    fn start(room: &Room, scenario: &str) -> Playing {
        room.write("s.toml", scenario);
        Playing::open(room, "s.toml")
    }

    fn open(room: &Room, what: &str) -> Playing {
        let mut command = Command::new(SPLITBRAIN);
        command.args(["play", what, "--no-open"]).current_dir(room.path(""));
        let mut child =
            command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("it starts");
        let mut line = String::new();
        let out = child.stdout.take().expect("a pipe");
        BufReader::new(out).read_line(&mut line).expect("text");
        let (_, address) = line.trim().split_once("http://").expect("an address");
        let (host, path) = address.split_once('/').expect("a path");
        Playing { host: host.to_owned(), path: format!("/{path}"), child }
    }

    /// Sends bytes, and returns the status and the body. The status is 0 if there is no answer.
    fn send(&self, request: &[u8]) -> (u16, String) {
        let mut stream = TcpStream::connect(&self.host).expect("a connection");
        // The server may close the connection before it has read everything.
        let _ = stream.write_all(request);
        let mut answer = Vec::new();
        let _ = stream.read_to_end(&mut answer);
        let answer = String::from_utf8(answer).expect("text");
        let status = answer.split(' ').nth(1).and_then(|status| status.parse().ok());
        let body = answer.split_once("\r\n\r\n").map(|(_, body)| body.to_owned());
        (status.unwrap_or(0), body.unwrap_or_default())
    }

    fn ask(&self, method: &str, path: &str, headers: &str, body: &str) -> (u16, String) {
        let length = body.len();
        let head = format!("{method} {path} HTTP/1.1\r\nContent-Length: {length}\r\n{headers}\r\n");
        self.send(format!("{head}{body}").as_bytes())
    }

    /// Sends a request as the page does.
    fn post(&self, body: &str) -> (u16, String) {
        let headers = format!("Host: {0}\r\nOrigin: http://{0}\r\n", self.host);
        self.ask("POST", &format!("{}run", self.path), &headers, body)
    }

    /// Runs a scenario.
    fn run(&self, scenario: &str) -> (u16, String) {
        self.post(&json!({ "scenario": scenario }).to_string())
    }
}

#[test]
fn the_name_of_a_protocol_opens_its_first_lesson() {
    let room = Room::new();
    let page = |what| {
        let playing = Playing::open(&room, what);
        playing.ask("GET", &playing.path, &format!("Host: {}\r\n", playing.host), "").1
    };
    assert!(page("raft") == page("elect") && page("raft") != page("ring"));
}

#[test]
fn only_its_own_page_may_use_the_server() {
    let room = Room::new();
    let playing = Playing::start(&room, SMALL);
    let (host, path) = (format!("Host: {}\r\n", playing.host), playing.path.as_str());
    let (status, page) = playing.ask("GET", path, &host, "");
    assert!(status == 200 && page.contains("<main id=\"page\""), "{status}");
    let run = format!("{path}run");
    let foreign = format!("{host}Origin: http://example.com\r\n");
    let large = format!("{host}Content-Length: 99999999999999\r\n");
    let cases: [(u16, &str, &str, &str); 9] = [
        (421, "GET", path, "Host: example.com\r\n"),
        (421, "GET", path, ""),
        (403, "POST", &run, &foreign),
        (404, "POST", "/run", &host),
        (404, "GET", "/", &host),
        (404, "GET", &format!("{path}../../etc/passwd"), &host),
        (405, "DELETE", path, &host),
        (411, "POST", &run, &format!("{host}Transfer-Encoding: chunked\r\n")),
        (400, "POST", &run, &large),
    ];
    for (expected, method, path, headers) in cases {
        let (status, why) = playing.ask(method, path, headers, "");
        assert_eq!(status, expected, "{method} {path} {headers}: {why}");
    }
    assert_eq!(playing.run(&"x".repeat(2 << 20)).0, 413);
    assert_eq!(playing.send(b"\x16\x03\x01\x02\x00 nonsense\r\n\r\n").0, 400);
    assert_eq!(playing.send(&[b'x'; 40_000]).0, 431);
    assert_eq!(playing.post("nonsense").0, 422);
    assert_eq!(playing.run("nonsense").0, 422);
    assert_eq!(playing.run(SMALL).0, 200);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_many_requests_at_once_are_answered_or_refused() {
    let room = Room::new();
    let playing = Playing::start(&room, SMALL);
    let headers = format!("Host: {}\r\n", playing.host);
    let (playing, headers) = (&playing, &headers);
    std::thread::scope(|scope| {
        let ask = |_| scope.spawn(move || playing.ask("GET", &playing.path, headers, "").0);
        let asked: Vec<_> = (0..1000).map(ask).collect();
        let statuses: Vec<u16> =
            asked.into_iter().map(|answer| answer.join().expect("an end")).collect();
        assert!(statuses.iter().all(|status| [0, 200].contains(status)), "{statuses:?}");
        assert!(statuses.contains(&200));
    });
    assert_eq!(playing.run(SMALL).0, 200);
}

/// A scenario with one seed and more faults.
fn with_seed(faults: &str) -> String {
    format!("seed = 3\n{SMALL}{faults}").replace("seeds    =", "# ")
}

/// Posts a request, and checks that the command gives the same run for the scenario in the answer.
fn saved(room: &Room, playing: &Playing, asked: &Value) -> Value {
    let (status, answer) = playing.post(&asked.to_string());
    assert_eq!(status, 200, "{asked}: {answer}");
    let answer: Value = serde_json::from_str(&answer).expect("JSON");
    room.write("saved.toml", answer["beside"]["scenario"].as_str().expect("a scenario"));
    let summary = room.run("run saved.toml --format json").json_lines().swap_remove(0);
    // The page shows only the start of the digest.
    let shown = answer["run"]["head"]["digest"].as_str().expect("a digest");
    let digest = summary["digest"].as_str().expect("a digest");
    assert!(shown.len() >= 12 && digest.starts_with(shown), "{shown}, {digest}: {asked}");
    answer
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_saved_scenario_gives_the_run_that_the_page_showed() {
    let room = Room::new();
    let playing = Playing::start(&room, SMALL);
    let fault = "\n[[faults]]\nid = 9\nat = \"1s\"\ncut = \"leader | rest\"\nfor = \"700ms\"\n";
    let (at, until) = (1_500_000_000, Value::Null);
    let acts = [
        json!({ "verb": "crash", "nodes": [0] }),
        json!({ "verb": "wipe", "nodes": [1] }),
        json!({ "verb": "restart", "nodes": [0] }),
        json!({ "verb": "pause", "nodes": [2] }),
        json!({ "verb": "cut", "sides": [[0], [1, 2]] }),
        json!({ "verb": "slow", "sides": [[0], [1]], "by": "100ms" }),
        json!({ "verb": "lose", "from": 0, "to": 1, "nth": 1 }),
        json!({ "verb": "delay", "from": 0, "to": 1, "nth": 2, "by": "50ms" }),
        json!({ "verb": "repeat", "from": 1, "to": 0, "nth": 1, "by": "50ms" }),
        json!({ "verb": "ask", "request": "put x 1000" }),
    ];
    let mut digests = Vec::new();
    for count in 0..=acts.len() {
        let acts: Vec<Value> = (1..)
            .zip(&acts[..count])
            .map(|(id, act)| {
                let mut act = act.clone();
                let times = [
                    ("id", json!(id)),
                    ("at", json!(at + id * 10_000_000)),
                    ("until", until.clone()),
                ];
                for (key, value) in times {
                    act[key] = value;
                }
                act
            })
            .collect();
        let asked = json!({ "scenario": with_seed(fault), "acts": acts });
        let answer = saved(&room, &playing, &asked);
        assert_eq!(answer["beside"]["last_id"], 9);
        digests.push(answer["run"]["head"]["digest"].clone());
    }
    // Two of them may have no effect: a restart of a node that is up, or a delay of a lost message.
    digests.dedup();
    assert!(digests.len() >= acts.len() - 2, "{digests:?}");
}

#[test]
fn a_run_without_a_fault_or_with_a_bug_is_saved_as_well() {
    let room = Room::new();
    let playing = Playing::start(&room, SMALL);
    let scenario = with_seed("\n[[faults]]\nat = \"1500ms\"\npause = \"n2\"\n");
    let all = saved(&room, &playing, &json!({ "scenario": scenario }));
    let one = saved(&room, &playing, &json!({ "scenario": scenario, "without": ["1"] }));
    let kinds = |answer: &Value| -> Vec<String> {
        let faults = answer["run"]["faults"].as_array().expect("a list").iter();
        faults.map(|fault| format!("{} {}", fault["id"], fault["kind"])).collect()
    };
    assert_eq!(kinds(&all), [r#""1" "crash""#, r#""2" "pause""#]);
    assert_eq!(kinds(&one), [r#""2" "pause""#]);
    let bug = saved(
        &room,
        &playing,
        &json!({ "scenario": scenario, "bugs": ["vote-not-persisted"], "seed": 4 }),
    );
    assert_eq!(bug["run"]["head"]["planted"], json!(["vote-not-persisted"]));
    assert_eq!(bug["run"]["head"]["seed"], "4");
}

#[test]
fn the_near_future_is_the_start_of_the_whole_run() {
    let room = Room::new();
    let playing = Playing::start(&room, SMALL);
    let scenario = with_seed("");
    let [part, whole] = [Some(1_000_000_000_u64), None].map(|until| {
        let (status, answer) =
            playing.post(&json!({ "scenario": scenario, "until": until }).to_string());
        assert_eq!(status, 200, "{answer}");
        serde_json::from_str::<Value>(&answer).expect("JSON")
    });
    let steps = |answer: &Value| answer["run"]["steps"]["at"].as_array().expect("a list").clone();
    let (part, whole) = (steps(&part), steps(&whole));
    assert!(!part.is_empty() && part.len() < whole.len() && whole.starts_with(&part));
}

/// Numbers that look random, and are the same each time.
fn drawn(mut state: u64) -> impl FnMut(u64) -> u64 {
    move |below| {
        state =
            state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % below
    }
}

/// Something that a user can do to a cluster of four nodes.
fn any_act(draw: &mut impl FnMut(u64) -> u64, request: &str) -> Value {
    let node = draw(4);
    let other = (node + 1 + draw(3)) % 4;
    let rest: Vec<u64> = (0..4).filter(|one| *one != node).collect();
    match draw(10) {
        0 => json!({ "verb": "crash", "nodes": [node] }),
        1 => json!({ "verb": "wipe", "nodes": [node] }),
        2 => json!({ "verb": "restart", "nodes": [node] }),
        3 => json!({ "verb": "pause", "nodes": [node] }),
        4 => json!({ "verb": "cut", "sides": [[node], rest] }),
        5 => json!({ "verb": "slow", "sides": [[node], [other]], "by": "100ms" }),
        6 => json!({ "verb": "lose", "from": node, "to": other, "nth": 1 + draw(2) }),
        7 => json!({ "verb": "delay", "from": node, "to": other, "nth": 1, "by": "50ms" }),
        8 => json!({ "verb": "repeat", "from": node, "to": other, "nth": 1, "by": "50ms" }),
        _ => json!({ "verb": "ask", "request": request }),
    }
}

/// The lane of the user's own client, after four nodes and two clients.
const GUEST: i64 = 6;

/// The steps before a time, without those of the user's own client, which is not there from the start.
fn past(answer: &Value, until: u64) -> Vec<(u64, i64, Value)> {
    let steps = &answer["run"]["steps"];
    let column = |name: &str| steps[name].as_array().expect("a column").clone();
    let mut now = 0;
    let times = column("at").into_iter().map(move |after| {
        now += after.as_u64().expect("a time");
        now
    });
    let others = column("lane").into_iter().zip(column("cause"));
    let steps =
        times.zip(others).map(|(at, (lane, cause))| (at, lane.as_i64().expect("a lane"), cause));
    steps.take_while(|(at, ..)| *at < until).filter(|(_, lane, _)| *lane != GUEST).collect()
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_hundred_sessions_are_saved_as_they_were_shown_and_never_change_the_past() {
    let room = Room::new();
    let protocols = [
        ("raft", "put x 1"),
        ("pbft", "get x"),
        ("multi-paxos", "append x 2"),
        ("two-phase-commit", "audit 8"),
    ];
    let answer = |asked: &Value| -> Value {
        let answer =
            live::answer(protocols::all(), "splitbrain", asked.to_string().as_bytes(), &());
        serde_json::from_slice(&answer.unwrap_or_else(|why| panic!("{asked}: {why}")))
            .expect("JSON")
    };
    for session in 0..100 {
        let mut draw = drawn(session);
        let (protocol, request) = protocols[session as usize % protocols.len()];
        let scenario = format!(
            "title = \"A session\"\nprotocol = \"{protocol}\"\nnodes = 4\nduration = \"2s\"\nseed = {session}\n\
             [clients]\ncount = 2\nthink = \"20ms..60ms\"\n"
        );
        let (mut acts, mut at) = (Vec::new(), 100_000_000);
        for id in 1..=10 {
            // The page shows microseconds.
            at += 1_000 * draw(150_000);
            let mut act = any_act(&mut draw, request);
            let until =
                if draw(2) == 0 { Value::Null } else { json!(at + 1_000 * (1 + draw(300_000))) };
            (act["id"], act["at"], act["until"]) = (json!(id), json!(at), until);
            acts.push(act);
        }
        let [before, after] = [&acts[..9], &acts[..]]
            .map(|acts| answer(&json!({ "scenario": scenario, "acts": acts })));
        assert!(past(&before, at) == past(&after, at), "session {session}: {}", acts[9]);
        room.write("saved.toml", after["beside"]["scenario"].as_str().expect("a scenario"));
        let summary = room.run("run saved.toml --format json").json_lines().swap_remove(0);
        let shown = after["run"]["head"]["digest"].as_str().expect("a digest");
        let digest = summary["digest"].as_str().expect("a digest");
        assert!(digest.starts_with(shown), "session {session}: {digest}, {shown}: {acts:?}");
    }
}

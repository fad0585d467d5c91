//! The metrics of servers agree with those of a model.

use crate::sandbox::Room;
use crate::{Test, tests};
use serde_json::Value;

pub fn all() -> Vec<Test> {
    tests![NativePython long_an_outage_costs_a_server_and_a_model_the_same_share_of_requests]
}

const OUTAGE: &str = r#"
title    = "An outage"
settle   = "5s"
seeds    = 1
network  = { delay = "100us..1ms" }
expect.each.success-rate = "> 90%"
"#;

const SERVER: &str = r#"
protocol         = "server"
server.terminals = ["python3 -S store.py"]
server.put       = "PUT http://localhost:{port}/{key} {value}"
server.get       = "GET http://localhost:{port}/{key}"
"#;

const STORE: &str = r#"
import os, socket
server = socket.create_server(("127.0.0.1", 8001))
while True:
    try:
        with server.accept()[0] as client:
            client.settimeout(1)
            lines, length = client.makefile("rb"), 0
            method, path, _ = lines.readline().decode().split()
            while header := lines.readline().strip().lower():
                if header.startswith(b"content-length"):
                    length = int(header[15:])
            value, name, status, body = lines.read(length), "key-" + path[1:], 200, "ok"
            if method == "GET":
                status, body = (200, open(name).read()) if os.path.exists(name) else (404, "not found")
            elif len(value) < max(length, 1):
                continue
            else:
                with open("new", "wb", buffering=0) as file:
                    file.write(value)
                    os.fsync(file.fileno())
                os.rename("new", name)
                os.fsync(os.open(".", os.O_RDONLY))
            client.sendall(f"HTTP/1.0 {status} X\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    except (OSError, ValueError):
        pass
"#;

/// Runs the outage with these keys, and returns its success rate. That must miss the limit, and nothing else may fail.
fn success_rate(room: &Room, keys: &str) -> f64 {
    room.write("s.toml", [OUTAGE, keys].concat());
    let result: Value = room.run("--allow python3 run s.toml --format json").ended(1).json();
    assert_eq!(result["seeds"]["broken"], 0, "{keys}");

    let measured = result["expectations"][0]["measured"].as_str().expect("a text");
    let percent: f64 = measured.trim_end_matches('%').parse().expect("a percentage");
    percent / 100.0
}

fn long_an_outage_costs_a_server_and_a_model_the_same_share_of_requests() {
    let room = Room::new();
    room.write("store.py", STORE);

    // The only node is down for 30% of the time. A slow pace needs a longer run, or two requests make three points.
    let paces = [("rate = 20", 10), ("think = '50ms'", 10), ("interval = '300ms'", 30)];
    for (pace, seconds) in paces.iter().take(support::sized(1, 3) as usize) {
        let down = seconds * 3 / 10;
        let shared = format!(
            "duration = '{seconds}s'
             faults = [{{ at = '{down}s', crash = 'n1', for = '{down}s' }}]
             clients.count = 2
             clients.{pace}\n"
        );
        let model = "protocol = 'raft'\nnodes = 1\nclients.patience = '500ms'";
        let of_model = success_rate(&room, &[&shared, model].concat());
        let of_server = success_rate(&room, &[&shared, SERVER].concat());
        assert!((of_model - of_server).abs() <= 0.05, "{pace}: {of_model} and {of_server}");
    }
}

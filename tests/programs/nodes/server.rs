//! A server and its client that need only `rustc`. The first argument says which one runs.
//!
//! n1 has registers, a set and a lock with an expiry. The other nodes forward to it, and greet it over UDP.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write as _, stdin};
use std::net::{Shutdown, TcpListener, TcpStream, UdpSocket};
use std::time::{Duration, Instant};

fn field<'a>(line: &'a str, key: &str) -> &'a str {
    let rest = line.split_once(&format!("\"{key}\":")).map_or("", |(_, rest)| rest);
    rest.trim_start_matches('"').split(['"', ',', '}']).next().unwrap_or_default()
}

fn ask(host: &str, request: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect((host, 7000))?;
    stream.write_all(request.as_bytes())?;
    stream.shutdown(Shutdown::Write)?;
    Some(io::read_to_string(stream)?)
        .filter(|reply| !reply.trim().is_empty())
        .ok_or(io::ErrorKind::UnexpectedEof.into())
}

fn client(request: &str) {
    let reply =
        ask(field(request, "node"), request).unwrap_or(r#""type":"error","code":13"#.into());
    println!(r#"{{{reply},"in_reply_to":{}}}"#, field(request, "msg_id"));
}

#[derive(Default)]
struct State {
    registers: BTreeMap<String, String>,
    set: Vec<String>,
    /// The address of the holder, and when it got the lock.
    holder: Option<(String, Instant)>,
    token: u64,
    /// When it came back after a crash.
    restarted: Option<Instant>,
}

impl State {
    fn apply(&mut self, request: &str, from: String, mistake: &str) -> String {
        let [kind, key, value, old, new] =
            ["type", "key", "value", "from", "to"].map(|name| field(request, name));
        let (current, mut result) =
            (self.registers.get(key).map_or("null", String::as_str), String::new());
        let is_held =
            self.holder.as_ref().is_some_and(|(_, since)| since.elapsed() < Duration::from_secs(1));
        let is_refused = match mistake {
            "read-only" => kind != "read",
            "unreadable" => kind == "read" && ["", "0"].contains(&key),
            _ => false,
        };
        let is_late =
            mistake == "late" && self.restarted.is_some_and(|at| at.elapsed().as_secs() < 15);
        match kind {
            _ if is_refused && self.restarted.is_some() => {
                return r#""type":"error","code":11"#.into();
            }
            "read" if is_late => result = r#","value":[]"#.into(),
            "read" if key.is_empty() => result = format!(r#","value":[{}]"#, self.set.join(",")),
            "read" => result = format!(r#","value":{current}"#),
            "cas" if current != old => return r#""type":"error","code":22"#.into(),
            "cas" if mistake == "never-swaps" => return r#""type":"error","code":11"#.into(),
            "cas" | "write" => drop(self.registers.insert(key.into(), [value, new].concat())),
            "add" => self.set.push(field(request, "element").into()),
            "acquire" if is_held && mistake != "two-holders" => {
                return r#""type":"error","code":11"#.into();
            }
            "acquire" => {
                self.token += u64::from(mistake != "same-token");
                (self.holder, result) =
                    (Some((from, Instant::now())), format!(r#","token":{}"#, self.token));
            }
            _ => drop(self.holder.take_if(|(holder, _)| *holder == from)),
        }
        format!(r#""type":"{kind}_ok"{result}"#)
    }
}

fn primary(listener: &TcpListener, mistake: &str) -> io::Result<()> {
    let (mut log, mut state) =
        (File::options().create(true).append(true).open("log")?, State::default());
    // A torn crash can leave a part of the last line.
    log.write_all(b"\n")?;
    // After a failed sync, pages that can be read may not be on the disk.
    File::options().write(true).open("log")?.write_all(&fs::read("log")?)?;
    log.sync_all()?;
    if mistake != "no-directory-sync" {
        File::open(".")?.sync_all()?;
    }
    for line in fs::read_to_string("log")?
        .lines()
        .filter(|line| line.ends_with('}') && !line.contains('\0'))
    {
        state.apply(line, String::new(), mistake);
    }
    state.registers.retain(|key, _| key != "0" || mistake != "forgets-first-key");
    state.restarted = (log.metadata()?.len() > 1).then(Instant::now);
    let greetings = UdpSocket::bind("0.0.0.0:7000")?;
    std::thread::spawn(move || {
        while let Ok((_, from)) = greetings.recv_from(&mut [0]) {
            println!("greeted by {}", from.ip());
        }
    });
    println!("\x1b[1mleads\x1b[0m in term 7");
    loop {
        let (mut stream, from) = listener.accept()?;
        stream.set_read_timeout(Some(Duration::from_millis(100)))?;
        let Some(request) = io::read_to_string(&stream).ok().filter(|it| !it.is_empty()) else {
            continue;
        };
        assert!(mistake != "panics" || field(&request, "msg_id") != "9", "the ninth request");
        if mistake == "no-sync" && request.contains("element") {
            println!(
                r#"{{"level":"info","ts":"2025","msg":"stored {}"}}"#,
                field(&request, "element")
            );
        }
        log.write_all(format!("{request}\n").as_bytes())?;
        if mistake != "no-sync" {
            log.sync_data()?;
        }
        let _ = stream.write_all(state.apply(&request, from.ip().to_string(), mistake).as_bytes());
    }
}

fn main() -> io::Result<()> {
    let [name, mistake] = [1, 2].map(|index| std::env::args().nth(index).unwrap_or_default());
    if name == "client" {
        return stdin()
            .lines()
            .try_for_each(|line| line.map(|line| drop(std::thread::spawn(move || client(&line)))));
    }
    let listener = TcpListener::bind(fs::read_to_string("conf/listen.txt")?)?;
    if name == "n1" {
        return primary(&listener, &mistake);
    }
    UdpSocket::bind("0.0.0.0:0")?.send_to(b"!", "n1:7000")?;
    let is_behind = mistake == "follower-behind";
    let stalls = mistake == "follower-stalls";
    let (start, refuses) = (Instant::now(), mistake == "follower-refuses");
    loop {
        let (mut stream, _) = listener.accept()?;
        let is_late = start.elapsed().as_secs() >= 1;
        if is_late && mistake == "follower-hangs" {
            std::thread::park();
        }
        std::thread::spawn(move || {
            let request = io::read_to_string(&stream)?;
            if is_late && stalls {
                stream.write_all(b" ")?;
                std::thread::sleep(Duration::from_millis(200));
                return Ok(());
            }
            let reply = if is_late && refuses {
                r#""type":"error","code":11"#.into()
            } else if is_behind && field(&request, "type") == "read" {
                r#""type":"read_ok","value":[]"#.into()
            } else {
                ask("n1", &request)?
            };
            stream.write_all(reply.as_bytes())
        });
    }
}

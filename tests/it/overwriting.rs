//! No output destroys an input, and each replaces an earlier one of its kind.

use crate::sandbox::{Room, SMALL};

const HISTORY: &str = r#"{"client":0,"op":"write","value":1,"start":10,"end":20}
{"client":0,"op":"read","value":1,"start":30,"end":40}
"#;
pub const FAILS: &str =
    "title = 'T'\nprotocol = 'unreplicated'\nnodes = 3\nduration = '300ms'\nseeds = 2
clients.count = 3\nexpect.holds = ['linearizable']\n";

/// A folder with an input for each command.
pub fn project() -> Room {
    let room = Room::new();
    room.write("s.toml", SMALL);
    room.write("fails.toml", FAILS);
    room.write("history.jsonl", HISTORY);
    room.write("node", "#!/bin/sh\n");
    room.run("fuzz fails.toml --seeds 1 --json share.json").ended(1);
    room.write("failure.json", room.read(&format!("failures/{}", room.files("failures")[0])));
    room
}

/// The options of a command that take a file or a folder, from its help. Each is ready for its path.
fn options_with_paths(room: &Room, command: &str) -> Vec<String> {
    let mut options = Vec::new();
    for line in room.run(&format!("{command} --help")).ended(0).out.lines() {
        let mut words = line.split_whitespace().skip_while(|word| word.ends_with(','));
        match (words.next(), words.next()) {
            // These only read.
            (Some("--regressions" | "--from" | "--gdb-script"), _) => {}
            (Some(option), Some("<FORMAT=FILE>")) => {
                options.extend(
                    ["svg", "jepsen-edn", "jepsen-json"].map(|form| format!("{option} {form}=")),
                );
            }
            (Some(option), Some(value))
                if option.starts_with("--")
                    && (value.contains("FILE") || value.contains("DIR")) =>
            {
                options.push(format!("{option} "));
            }
            _ => {}
        }
    }
    options
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_no_option_of_any_command_replaces_an_input() {
    let room = project();
    let utf16 =
        format!("\u{feff}{SMALL}").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>();
    // Their names do not show what they are.
    room.write("scenario.json", utf16);
    room.write("compose.json", "services:\n  db:\n    image: redis\n");
    room.write("program.json", b"\x7fELF\x02");
    room.write("history.json", "[{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}]");
    let help = room.run("--help").out;
    let lines = help
        .lines()
        .skip_while(|line| *line != "Commands:")
        .skip(1)
        .take_while(|line| !line.is_empty());
    let mut tried = 0;
    for command in lines
        .filter_map(|line| line[2..].split(' ').next())
        .filter(|name| !["", "help"].contains(name))
    {
        let (before, input) = match command {
            "test" => ("--bin", "node"),
            "replay" | "shrink" => ("", "failure.json"),
            "merge" => ("", "share.json"),
            "check" => ("", "history.jsonl"),
            _ => ("", "s.toml"),
        };
        for option in options_with_paths(&room, command) {
            tried += 1;
            for file in [input, "scenario.json", "compose.json", "program.json", "history.json"] {
                let old = std::fs::read(room.path(file)).unwrap();
                let line = format!("{command} {before} {input} {option}{file}");
                let error = room.run(&line).refused().err;
                assert!(error.contains(&format!("{file}, which ")), "{line}: {error}");
                assert_eq!(std::fs::read(room.path(file)).unwrap(), old, "{line}");
            }
        }
    }
    assert!(tried >= 60, "{tried} options");
}

#[test]
fn other_names_of_an_input_are_recognised() {
    let room = project();
    room.write("out-s.toml.toml", SMALL);
    room.write("night-1.json", room.read("share.json"));
    room.write("night-2.json", room.read("share.json"));
    room.write("data/users.csv", "id,name\n");
    room.write("stack.yaml", "services:\n  db:\n    volumes: [./data:/data]\n");
    room.write("app.toml", "protocol = 'server'\nserver.compose = 'stack.yaml'\n");
    for (line, reason) in [
        ("run --junit fails.toml s.toml", "which is a scenario"),
        ("run s --junit new/../s.toml", "which this command reads"),
        ("run s.toml fails.toml --export svg=out.toml", "out-s.toml.toml, which is a scenario"),
        ("run app.toml --measures data/users.csv", "which the scenario or its program uses"),
        ("merge --junit share.json other.json", "which is a result of"),
        ("merge -o night-1.json night-2.json", "which is named like the other shards"),
        ("replay --report failure.json last", "which is a failure file"),
        ("run s.toml --junit out --report ./out", "both write"),
        ("run --junit s.toml", "required arguments"),
    ] {
        let error = room.run(line).refused().err;
        assert!(error.contains(reason), "{line}: {error}");
    }
    assert_eq!(room.read("s.toml"), SMALL);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_an_earlier_output_of_the_same_kind_is_replaced() {
    let room = project();
    // Unknown files in a folder that the scenario names are kept, so each of these outputs must be recognised.
    let folder = "linearizable";
    let forms = room.run("list exports --format json").json();
    let forms = forms.as_array().unwrap().iter().map(|form| form["name"].as_str().unwrap());
    let exports = String::from_iter(
        forms.filter(|form| *form != "pcap").map(|form| format!(" --export {form}=@/{form}")),
    );
    for (line, code) in [
        (
            &*format!(
                "run fails.toml --junit @/j --report @/r --trace @/t --measures @/m.csv{exports}"
            ),
            1,
        ),
        ("run fails.toml --measures @/m.md", 1),
        ("run fails.toml --measures @/m.json", 1),
        ("compare fails.toml fails.toml -o @/c.md --report @/c.html", 1),
        ("compare fails.toml fails.toml -o @/c.csv", 1),
        ("fuzz fails.toml --json share.json", 1),
        ("merge share.json -o all.json", 1),
        ("shrink failure.json --runs 5 -o small.toml", 0),
    ] {
        for _ in 0..2 {
            room.run(&line.replace('@', folder)).ended(code);
        }
    }
}

//! Right programs for the seven algorithms, and the textbook mistakes in `algorithms/mistakes.toml`.

mod counterexamples;
mod laws;
mod lines;
mod set_up;
mod styles;

use crate::sandbox::Room;
use crate::{Needs, Test, room_with};
use serde_json::Value;
use toml::Table;

/// Each program with its algorithm, its number of nodes, and a promise of progress that it must meet.
const PROGRAMS: [(&str, &str, u32, &str); 8] = [
    ("raft", "raft", 3, "decides-again"),
    ("paxos", "paxos", 3, "catch-up"),
    ("pbft", "pbft", 4, "decides-again"),
    ("elect", "bully", 3, "leader-again"),
    ("bully", "bully", 3, "highest-leads"),
    ("ring", "ring", 3, "highest-leads"),
    ("commit", "2pc", 3, "commits-again"),
    ("saga", "saga", 3, "sagas-end"),
];

const ALLOW: &str = "--allow python3 --allow sh";

pub fn all() -> Vec<Test> {
    let mut all = styles::all();
    all.extend(set_up::all());
    all.extend(laws::all());
    all.extend(lines::all());
    all.extend(counterexamples::all());
    for (program, _, _, promise) in PROGRAMS {
        let mut add = |name: String, test: Box<dyn FnOnce() + Send>| {
            all.push((name, Needs::NativePython, test));
        };
        add(
            format!("long_each_mistake_of_{program}_fails_in_its_replay"),
            Box::new(|| replay(program)),
        );
        add(format!("long_a_right_{program}_holds"), Box::new(|| holds(program, promise, 2)));
        add(
            format!("slow_the_swarm_finds_each_mistake_of_{program}"),
            Box::new(|| search(program)),
        );
        add(
            format!("slow_a_right_{program}_holds_in_100_seeds"),
            Box::new(|| holds(program, promise, 100)),
        );
    }
    all
}

/// One program in the scenario of `new`.
struct Cluster {
    room: Room,
    scenario: Table,
}

impl Cluster {
    /// The programs print the lines that `new` suggests, so its keys only lose their `#`.
    fn new(program: &str, mistake: &str) -> Cluster {
        let (_, algorithm, nodes, _) = PROGRAMS.into_iter().find(|it| it.0 == program).unwrap();
        let commands = Vec::from_iter(
            (1..=nodes).map(|node| format!("python3 -SB {program}.py {node} {mistake}")),
        );
        let mut words = vec!["new", "-", "--algorithm", algorithm, "--terminals"];
        words.extend(commands.iter().map(String::as_str));

        let room = room_with("tests/programs/algorithms");
        let text = room.run_words(&words).ended(0).out;
        let (usual, _) = text.split_once("# Only if").unwrap();
        let scenario = usual.replace("# The", "## The").replace("\n# ", "\n").parse().unwrap();

        let cluster = Cluster { room, scenario };
        match program {
            "pbft" => cluster.without("decides").with("applies = 'executed {value}'"),
            _ => cluster,
        }
    }

    /// Sets keys of `[server]`.
    fn with(mut self, keys: &str) -> Cluster {
        self.scenario["server"].as_table_mut().unwrap().extend(keys.parse::<Table>().unwrap());
        self
    }

    fn without(mut self, key: &str) -> Cluster {
        self.scenario["server"].as_table_mut().unwrap().remove(key).unwrap();
        self
    }

    /// One short run with these faults instead of the swarm.
    fn under(mut self, faults: &str) -> Cluster {
        let keys = format!("duration = '10s'\nsettle = '18s'\nseeds = 1\nfaults = {faults}");
        self.scenario.extend(keys.parse::<Table>().unwrap());
        self.scenario.remove("nemesis");
        self
    }

    /// Replaces a text in one of the programs.
    fn edited(self, file: &str, old: &str, new: &str) -> Cluster {
        let code = self.room.read(file);
        assert!(code.contains(old), "{file} lacks {old}");
        self.room.write(file, code.replace(old, new));
        self
    }

    fn command(&self, words: &str) -> crate::sandbox::Said {
        self.room.write("cluster.toml", self.scenario.to_string());
        self.room.run(&format!("{ALLOW} {words}"))
    }

    fn run(&self, options: &str) -> Value {
        self.command(format!("run cluster.toml --format json {options}").trim()).json()
    }
}

fn has_claim(result: &Value, name: &str, state: &str) -> bool {
    let mut claims = result["claims"].as_array().unwrap().iter();
    claims.any(|claim| claim["name"] == name && claim["state"] == state)
}

fn mistakes_of(program: &str) -> Table {
    let room = room_with("tests/programs/algorithms");
    let all: Table = room.read("mistakes.toml").parse().unwrap();
    let mistakes = all[program].as_table().unwrap().clone();

    let code = room.read(&format!("{program}.py")).replace(" not in ", " in ");
    for (end, _) in code.match_indices("\" in MISTAKES") {
        let name = code[..end].rsplit('"').next().unwrap();
        assert!(mistakes.contains_key(name), "mistakes.toml lacks {name} of {program}");
    }
    mistakes
}

fn replay(program: &str) {
    let mut missed = Vec::new();
    for (mistake, case) in mistakes_of(program) {
        let Some(faults) = case.get("faults") else { continue };
        let result = Cluster::new(program, &mistake).under(&faults.to_string()).run("");
        if !has_claim(&result, case["fails"].as_str().unwrap(), "failed") {
            missed.push(format!("{mistake}: {}", result["claims"]));
        }
    }
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

fn search(program: &str) {
    let mut missed = Vec::new();
    for (mistake, case) in mistakes_of(program) {
        let cluster = Cluster::new(program, &mistake);
        let seeds = case.get("seeds").unwrap_or(&cluster.scenario["seeds"]).as_integer().unwrap();
        let fails = |first| cluster.run(&format!("--seeds {first}..+4"))["verdict"] == "broken";
        if !(0..seeds).step_by(4).any(fails) {
            missed.push(mistake.clone());
        }

        // The replay must fail because of the mistake.
        if let Some(faults) = case.get("faults") {
            let control = Cluster::new(program, "right").under(&faults.to_string()).run("");
            assert_eq!(control["verdict"], "holds", "{mistake}: {}", control["claims"]);
        }
    }
    assert!(missed.is_empty(), "{missed:?}");
}

fn holds(program: &str, promise: &str, seeds: u32) {
    let result = Cluster::new(program, "right").run(&format!("--seeds {seeds} --strict"));
    assert_eq!(result["verdict"], "holds", "{}", result["claims"]);
    assert!(has_claim(&result, promise, "met"), "{}", result["claims"]);
}

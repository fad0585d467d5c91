//! The commands of `terminals`, and the lines that are typed into them.

use super::groups::nodes_named;
use super::options::{Options, SHELL};
use super::placeholders::Placeholders;
use super::roles::{in_key, pattern};
use crate::workload::MAX_NODES;
use crate::workload::facts::Algorithm;
use regex_lite::Regex;
use sim_core::{Span, Time};

const SHORTEST_PERIOD: Span = Span::millis(10);
const CAN_BE_STORES: [Algorithm; 4] =
    [Algorithm::Raft, Algorithm::Paxos, Algorithm::MultiPaxos, Algorithm::Pbft];

pub(crate) struct Typed {
    /// It can have `{n}`.
    pub line: String,
    pub when: When,
}

impl Typed {
    /// Whether it is typed after this output.
    pub(crate) fn answers(&self, output: &str) -> bool {
        matches!(&self.when, When::After(pattern) if pattern.is_match(output))
    }
}

pub(crate) enum When {
    AtEachStart,
    Once(Time),
    Every(Span, Time),
    After(Regex),
}

/// The program of a command, and its arguments. Only a shell can run more than plain words.
pub(crate) fn split(command: &str) -> (&str, Vec<&str>) {
    let words = Vec::from_iter(command.split_whitespace());
    if command.contains(|letter| "&|;<>$`\"'*()\\~#\n".contains(letter))
        || words.first().is_some_and(|first| first.contains('='))
    {
        return (SHELL, vec!["-c", command]);
    }

    // A compiler runs once, outside of the simulation.
    let (program, args): (_, &[&str]) = match words[..] {
        ["go", "run", first, second, ..] if second.ends_with(".go") => {
            let files = words[2..].iter().take_while(|word| word.ends_with(".go")).count();
            (first.rsplit_once('/').map_or(".", |(folder, _)| folder), &words[2 + files..])
        }
        ["go", "run", package, ..] if !package.starts_with('-') => (package, &words[3..]),
        ["cargo", "run"] | ["cargo", "run", "--", ..] => (".", words.get(3..).unwrap_or_default()),
        [program, ..] => (program, &words[1..]),
        [] => ("", &[]),
    };
    (program, args.to_vec())
}

/// Checks the keys `terminals` and `typing`.
pub(crate) fn check(options: &Options) -> Result<(), String> {
    let Options { terminals, typing, groups, .. } = options;

    // Terminals exclude all other ways to name a program.
    let has_programs = options.bin.is_some()
        || !options.args.is_empty()
        || options.root.is_some()
        || options.compose.is_some()
        || groups.values().any(|group| {
            group.nodes.is_none()
                || group.bin.is_some()
                || group.args.is_some()
                || options.is_contained(group)
        });

    if terminals.is_empty() && !typing.is_empty() {
        return Err("`typing` needs `terminals`; write the command of each node there".into());
    } else if !terminals.is_empty() && has_programs {
        return Err("`terminals` already names all programs; remove `bin`, `args`, `root` and `compose`, and give \
                    each group its `nodes`"
            .into());
    } else if terminals.len() > MAX_NODES as usize
        || terminals.iter().any(|command| command.trim().is_empty())
    {
        return Err(format!("`terminals` needs 1 to {MAX_NODES} commands, and none may be empty"));
    }

    // Reject a command that would run a compiler. `split` replaces only a plain `go run` or `cargo run` with its
    // package.
    for command in terminals {
        let (program, _) = split(command);
        if matches!(program, "go" | "cargo") || command.contains("&& go run ") {
            return Err(format!(
                "{command:?} would compile in each run; build it first, and name the executable"
            ));
        }
    }
    Ok(())
}

/// Returns the lines that are typed into the terminal of one node, each with its time.
pub(crate) fn typed(names: Placeholders<'_>) -> Result<Vec<Typed>, String> {
    let mut all = Vec::new();
    for typing in &names.options.typing {
        // The keys `at`, `every` and `after` say when the line is typed.
        let start = Time::ZERO + typing.at.unwrap_or_default();
        let when = match (typing.at, typing.every, &typing.after) {
            (None, None, None) => When::AtEachStart,
            (None, None, Some(text)) => When::After(in_key("typing.after", pattern(text, names))?),
            (.., Some(_)) => {
                return Err("in `typing`, `after` excludes `at` and `every`; keep one".into());
            }
            (_, Some(period), _) if period >= SHORTEST_PERIOD => When::Every(period, start),
            (_, Some(_), _) => {
                return Err(format!("in `typing`, `every` must be at least {SHORTEST_PERIOD}"));
            }
            (Some(_), ..) => When::Once(start),
        };

        // Keep the line if it is for this node. `{n}` stays, because it is filled in each time that the line is typed.
        let terminals = names.options.terminals.len() as u32;
        let nodes = nodes_named(typing.on.as_deref().unwrap_or("n1"), names.options, terminals);
        if in_key("typing.on", nodes)?.contains(&names.own) {
            let line = in_key("typing.line", names.fill(&typing.line.replace("{n}", "{{n}}")))?;
            all.push(Typed { line, when });
        }
    }
    Ok(all)
}

/// The scenario that `new --terminals` writes, and the programs that the command line must allow.
pub fn scenario_for_terminals(commands: &[String]) -> Result<(String, Vec<String>), String> {
    scenario_for_algorithm(commands, None)
}

/// Writes a first scenario for these commands, with the patterns of an algorithm. Also returns the programs that it
/// starts.
pub fn scenario_for_algorithm(
    commands: &[String],
    algorithm: Option<&str>,
) -> Result<(String, Vec<String>), String> {
    let algorithm = algorithm.map(Algorithm::named).transpose()?;
    let options = Options { terminals: commands.to_vec(), ..Options::default() };
    options.check()?;

    // The scenario starts with the algorithm and the commands.
    let mut text = include_str!("../../../templates/terminals/start.toml").to_owned();
    if algorithm.is_none_or(|algorithm| CAN_BE_STORES.contains(&algorithm)) {
        text += "clients  = { interval = \"300ms\" }    # the time between requests, if you use `put` and `get`\n";
    }
    text += "\n[server]\n";
    if let Some(algorithm) = algorithm {
        text += &format!("algorithm = \"{}\"\n", algorithm.name());
    }
    text += "terminals = [\n";
    for command in commands {
        text += &format!("    {},\n", serde_json::Value::from(&**command));
    }

    // The patterns that suit the algorithm follow as comments.
    text += "]\n\n# The first run lists the lines that your nodes print. Adapt these log patterns to them, and \
             uncomment them.\n";
    text += match algorithm {
        None => include_str!("../../../templates/terminals/any.toml"),
        Some(Algorithm::Bully | Algorithm::Ring) => {
            include_str!("../../../templates/terminals/election.toml")
        }
        Some(Algorithm::Raft) => concat!(
            "# leads   = \"leader of term {epoch}\"\n",
            include_str!("../../../templates/terminals/consensus.toml")
        ),
        Some(Algorithm::Paxos | Algorithm::MultiPaxos | Algorithm::Pbft) => {
            include_str!("../../../templates/terminals/consensus.toml")
        }
        Some(Algorithm::TwoPhaseCommit) => include_str!("../../../templates/terminals/commit.toml"),
        Some(Algorithm::Saga) => include_str!("../../../templates/terminals/saga.toml"),
    };
    Ok((text, options.programs().into_iter().map(String::from).collect()))
}

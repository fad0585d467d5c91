//! `docs/reference/scenarios.md` against the schema, the reader and the catalogue: its defaults, lists and
//! examples. The generated tables in `docs/catalogue` count as parts of the page.
//!
//! A table of the page is known by the head of its first column, and belongs to the section that the heading above it
//! names: below `` ## `[network]` `` every row of a table with the head `Key` is a key of `[network]`.

use runner::run::Runner;
use scenarios::format::{Scenario, Statistic, read, schema, write};
use serde_json::Value;
use sim_core::measure::MEASURES;
use sim_core::topology::TOPOLOGIES;
use std::collections::BTreeSet;
use std::fs;
use std::sync::LazyLock;
use std::sync::atomic::AtomicBool;
use support::Peer;

static PAGE: LazyLock<String> = LazyLock::new(|| {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/scenarios.md");
    fs::read_to_string(path).expect("the page is there")
});

/// The keys of the sections, and the options of the protocols that the page describes.
static OPTIONS: LazyLock<String> = LazyLock::new(|| {
    let page = |name: &str| {
        let path = format!("{}/../docs/catalogue/{name}.md", env!("CARGO_MANIFEST_DIR"));
        fs::read_to_string(path).expect("the page is there")
    };
    ["keys", "options", "faults"].map(page).join("\n")
});

/// A row of a table.
struct Row {
    /// The sections that the headings above it name: `raft`, `faults.on`, or nothing for the scenario itself.
    sections: Vec<String>,
    /// The head of the table's first column.
    table: String,
    cells: Vec<String>,
}

impl Row {
    /// What the first cell names.
    fn name(&self) -> &str {
        codes(&self.cells[0])[0]
    }

    /// The sections that have this key: `` `back-off` (`paxos`) `` is one of `[paxos]` alone.
    fn owners(&self) -> Vec<&str> {
        let at = self.cells[0].find(" (`").filter(|_| self.table == "Key");
        let only = at.map(|at| codes(&self.cells[0][at..]));
        let sections = self.sections.iter().map(String::as_str);
        sections.filter(|section| only.as_ref().is_none_or(|only| only.contains(section))).collect()
    }

    /// The default, where the page states a value.
    fn default(&self) -> Option<&str> {
        self.cells[2].starts_with('`').then(|| codes(&self.cells[2])[0])
    }
}

/// The parts of a text between backticks.
fn codes(text: &str) -> Vec<&str> {
    text.split('`').skip(1).step_by(2).collect()
}

/// The protocols that the page describes. `options.rs` alone checks the keys of the other families.
fn all() -> protocols::Catalogue {
    use protocols::{coordination, gossip, leaderless, membership};
    let others =
        coordination::all().and(membership::all()).and(gossip::all()).and(leaderless::all());
    let described = protocols::all().iter().filter(|entry| others.get(entry.name()).is_none());
    protocols::Catalogue(Vec::leak(described.collect()))
}

/// Every row that names something. One whose first cell is empty goes on with the row above it.
fn rows() -> Vec<Row> {
    let (mut rows, mut table) = (Vec::<Row>::new(), None::<String>);
    let (mut above, mut sections) = (String::new(), vec![String::new()]);
    let mut fenced = false;
    for line in PAGE.lines().chain(OPTIONS.lines()) {
        fenced ^= line.starts_with("```");
        let Some(line) = line.strip_prefix("| ").filter(|_| !fenced) else {
            table = table.filter(|_| line.starts_with("|-"));
            let Some((level, title)) = line.split_once(' ').filter(|_| line.starts_with("##"))
            else {
                continue;
            };
            let names = codes(title);
            let plain = |name: &&str| name.trim_matches(['[', ']']).to_owned();
            match (level, names.first()) {
                ("##", _) => {
                    above = names.first().map(plain).unwrap_or_default();
                    sections = vec![above.clone()];
                }
                ("###", Some(name)) if !name.starts_with('[') => {
                    sections = vec![format!("{above}.{name}")];
                }
                ("###", Some(_)) => sections = names.iter().map(plain).collect(),
                ("###", None) => sections = vec![above.clone()],
                _ => {}
            }
            continue;
        };
        let line = line.trim_end_matches('|').replace("\\|", "\0");
        let cells: Vec<String> =
            line.split('|').map(|cell| cell.trim().replace('\0', "|")).collect();
        let Some(table) = &table else {
            table = Some(cells[0].clone());
            continue;
        };
        match rows.last_mut().filter(|_| cells[0].is_empty()) {
            Some(row) => row.cells.iter_mut().zip(cells).for_each(|(all, more)| {
                *all = format!("{all} {more}").trim().to_owned();
            }),
            None if cells[0].contains('`') => {
                rows.push(Row { sections: sections.clone(), table: table.clone(), cells });
            }
            None => {}
        }
    }
    // Only the command has these protocols.
    rows.retain(|row| !row.sections.iter().any(|it| it == "program" || it.starts_with("server")));
    rows
}

fn of<'a>(rows: &'a [Row], table: &'a str) -> impl Iterator<Item = &'a Row> {
    rows.iter().filter(move |row| row.table == table)
}

#[test]
fn swarms_and_variants_vary_what_the_page_says() {
    let (schema, rows, words) = (schema(&all()), rows(), all());
    let keys = |at: &Value| {
        let keys = at.as_object().expect("a section").keys().cloned();
        keys.filter(|key| words.get(key).is_none()).collect::<BTreeSet<String>>()
    };
    let listed = |section: &str| -> BTreeSet<String> {
        let rows = of(&rows, "Varies").filter(|row| row.sections == [section]);
        let codes = rows.flat_map(|row| codes(&row.cells[0]));
        codes.filter(|code| !code.starts_with('[')).map(str::to_owned).collect()
    };
    let drawn = keys(&schema["properties"]["swarm"]["properties"]);
    assert_eq!(listed("swarm"), drawn);
    let variants = schema["properties"]["variants"]["patternProperties"].as_object();
    let variant = variants.and_then(|names| names.values().next()).expect("what a variant has");
    let more: BTreeSet<String> = keys(&variant["properties"]).difference(&drawn).cloned().collect();
    assert_eq!(listed("variants"), more);
}

/// A scenario with these lines in a section, and around them what it needs.
fn around(section: &str, load: Option<&str>, lines: &str) -> String {
    let words = all();
    let is_it = |name: &str| match load {
        Some(load) => words.get(name).is_some_and(|one| one.info().loads.contains(&load)),
        None => Some(name) == section.split('.').next(),
    };
    let names = words.iter().map(|one| one.name());
    let protocol = names.into_iter().find(|name| is_it(name)).unwrap_or("raft");
    let key = lines.split([' ', '=']).next().unwrap_or_default();
    let protocol = format!("\"{protocol}\"");
    let head = [("title", "\"\""), ("protocol", &protocol), ("nodes", "4"), ("duration", "\"9s\"")];
    // A key of the scenario itself takes the place of the one here, and `protocols` that of `protocol`.
    let head = head.into_iter().filter(|(name, _)| !section.is_empty() || !key.starts_with(name));
    let head: String = head.map(|(name, value)| format!("{name} = {value}\n")).collect();
    let inner = |own: &[(&str, &str)]| {
        let own = own.iter().filter(|(name, _)| *name != key);
        let mut all: Vec<String> = own.map(|(name, value)| format!("{name} = {value}")).collect();
        all.extend((!lines.is_empty()).then(|| lines.to_owned()));
        all.join(", ")
    };
    match section {
        "" => format!("{lines}\n{head}"),
        "faults" => {
            let at = if key == "at" { "" } else { "at = \"1s\"" };
            format!("{head}[[faults]]\n{at}\ncrash = \"n1\"\n{lines}")
        }
        "known-failures" => {
            let keys = inner(&[("property", "'no-panic'"), ("message", "'a'"), ("reason", "'b'")]);
            format!("{head}known-failures.a = {{ {keys} }}")
        }
        "a fault" => format!("{head}[[faults]]\nat = \"1s\"\n{lines}"),
        "faults.on" => {
            let on = inner(&[("event", "\"leads\"")]);
            format!("{head}[[faults]]\ncrash = \"n1\"\non = {{ {on} }}")
        }
        "messages" => {
            let what = ["", "link", "at", "nth"].contains(&key).then_some(("lose", "true"));
            let own = [("link", "\"n1 > n2\""), ("at", "\"1s\"")].into_iter().chain(what);
            format!("{head}messages = [{{ {} }}]", inner(&own.collect::<Vec<_>>()))
        }
        "own-saga.steps" | "two-phase-commit.steps" => {
            format!("{head}{section} = [{{ {} }}]", inner(&[("name", "\"a\"")]))
        }
        "operations" => {
            let own = [("at", "\"1s\""), ("client", "\"c1\""), ("do", "\"get x\"")];
            format!("{head}operations = [{{ {} }}]", inner(&own))
        }
        section => {
            let load = load.map(|load| format!("load = \"{load}\"\n")).unwrap_or_default();
            format!("{head}[{section}]\n{load}{lines}")
        }
    }
}

fn reads(text: &str) -> Scenario {
    let scenario = read(text.as_bytes(), "docs/reference/scenarios.md", &all());
    scenario.unwrap_or_else(|problems| panic!("{}\n{text}", problems.render(false)))
}

/// What a scenario says, written anew: the same for two files that mean the same.
fn meaning(text: &str) -> String {
    write(&reads(text), &all(), &[]).expect("it was read")
}

/// A key with its default says the same as no key.
#[test]
fn the_defaults_of_the_page_are_those_of_the_reader() {
    let rows = rows();
    let mut checked = 0;
    let mut check = |section: &str, load: Option<&str>, without: &str, with: &str| {
        let [without, with] = [without, with].map(|lines| around(section, load, lines));
        assert_eq!(meaning(&without), meaning(&with), "{with}");
        checked += 1;
    };
    for row in of(&rows, "Key") {
        let Some(default) = row.default() else { continue };
        for section in row.owners() {
            check(section, None, "", &format!("{} = {default}", row.name()));
        }
    }
    for row in of(&rows, "Workload").filter(|row| row.sections == ["clients"]) {
        check("clients", Some(row.name()), "", &codes(&row.cells[2]).join("\n"));
    }
    assert!(checked > 150, "only {checked} defaults were found");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_examples_of_the_tables_fit_the_schema() {
    let (schema, rows) = (schema(&all()), rows());
    let mut schema = Peer::schema(&schema);
    let tables = ["Forms of", "Fault", "Varies"];
    for row in rows.iter().filter(|row| tables.contains(&row.table.as_str())) {
        for example in codes(row.cells.last().expect("an example")) {
            for section in row.owners() {
                let section = match (row.table.as_str(), section) {
                    ("Fault", _) => "a fault",
                    (_, "variants") => "variants.one",
                    (_, section) => section,
                };
                let text = around(section, None, example);
                let file: Value =
                    toml::from_str(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
                schema.accepts(&file);
            }
        }
    }
}

#[test]
fn the_page_lists_what_protocols_and_runs_have() {
    let (rows, words) = (rows(), all());
    let names = |table| of(&rows, table).flat_map(|row| codes(&row.cells[0])).collect::<Vec<_>>();
    let topologies: Vec<&str> = TOPOLOGIES.iter().map(|topology| topology.name).collect();
    assert_eq!(names("Topology"), topologies);
    let statistics: BTreeSet<&str> = Statistic::ALL.into_iter().map(Statistic::name).collect();
    assert_eq!(names("Statistic").into_iter().collect::<BTreeSet<&str>>(), statistics);

    let distinct: BTreeSet<&str> = MEASURES.iter().map(|measure| measure.name).collect();
    assert_eq!(distinct.len(), MEASURES.len(), "two measures have the same name");

    let events =
        words.iter().flat_map(|one| one.info().events.clone()).filter(|event| !event.contains(' '));
    let listed = names("Event").into_iter().filter(|event| !event.contains(' '));
    // Only real servers have it.
    let events = events.chain([sim_core::foreign::CRASH_POINT.to_owned()]);
    assert_eq!(listed.map(str::to_owned).collect::<BTreeSet<_>>(), events.collect());
}

#[test]
fn clients_can_send_the_requests_of_the_page() {
    let (rows, words) = (rows(), all());
    for row in of(&rows, "Workload").filter(|row| row.sections == ["operations"]) {
        let serves = |load| words.iter().filter(move |it| it.info().loads.contains(&load));
        for request in codes(&row.cells[1]) {
            for protocol in serves(row.name()) {
                assert!(
                    protocol.format().read_op(request).is_some(),
                    "{}: {request}",
                    protocol.name()
                );
            }
        }
    }
}

/// Each example is a whole scenario, and its first seed shows nothing wrong.
#[test]
fn the_examples_of_the_page_run() {
    let examples = PAGE.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next());
    let mut ran = 0;
    for text in examples {
        let scenario = reads(text);
        for (scenario, subject) in scenario.members() {
            let runner =
                Runner::new(protocols::all(), "", scenario, subject, &[]).expect("no bugs");
            let seed = scenario.own_seeds().start;
            let summary = runner.run_all(seed..seed + 1, &AtomicBool::new(false), &|_, _| {});
            assert_eq!(summary.seeds.held, 1, "{:?}\n{text}", summary.broken);
            for expectation in summary.expectations {
                assert_ne!(expectation.met, Some(false), "{expectation:?}\n{text}");
            }
        }
        ran += 1;
    }
    assert!(ran > 10, "only {ran} examples were found");
}

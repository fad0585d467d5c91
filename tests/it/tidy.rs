//! The dependency rules between the crates, and the conventions of the code.

mod own_text;
mod programs;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// What every family of protocols may use.
const FAMILY: &[&str] = &["sim-core", "checkers", "harness", "common"];

/// The same for families whose services run on a replicated log.
const ON_CONSENSUS: &[&str] = &["sim-core", "checkers", "harness", "common", "consensus"];

/// The folder of each crate, with the crates of the workspace on which it may depend.
const MAY_USE: [(&str, &[&str]); 39] = [
    ("results", &[]),
    ("sim-core", &["results"]),
    ("checkers", &["sim-core"]),
    ("checkers/histories", &["results", "sim-core", "checkers"]),
    ("harness", &["sim-core", "checkers"]),
    ("protocols/common", &["sim-core"]),
    ("protocols/consensus", FAMILY),
    ("protocols/byzantine", FAMILY),
    ("protocols/elections", FAMILY),
    ("protocols/transactions", FAMILY),
    ("protocols/gossip", FAMILY),
    ("protocols/coordination", ON_CONSENSUS),
    ("protocols/membership", ON_CONSENSUS),
    ("protocols/leaderless", ON_CONSENSUS),
    (
        "protocols",
        &[
            "sim-core",
            "checkers",
            "harness",
            "common",
            "consensus",
            "byzantine",
            "elections",
            "transactions",
            "gossip",
            "coordination",
            "membership",
            "leaderless",
        ],
    ),
    (
        "adapters/programs",
        &[
            "sim-core",
            "checkers",
            "histories",
            "harness",
            "containers",
            "native",
            "redaction",
            "sockets",
            "wasi-host",
        ],
    ),
    ("adapters/native", &["sim-core", "sockets"]),
    ("adapters/sockets", &["sim-core"]),
    ("adapters/inspect", &["sim-core", "native", "programs"]),
    ("adapters/shims", &[]),
    ("adapters/containers", &["results"]),
    ("adapters/redaction", &["results"]),
    ("adapters/wasi", &["sim-core"]),
    ("adapters/tokio", &["sim-core", "checkers", "harness", "linked", "shims", "sockets"]),
    ("adapters/sans-io", &["sim-core", "checkers", "harness", "linked", "shims"]),
    ("adapters/linked", &["sim-core", "checkers", "harness", "shims"]),
    (
        "library",
        &[
            "sim-core",
            "checkers",
            "protocols",
            "recorded",
            "scenarios",
            "runner",
            "reports",
            "sans-io",
            "tokio-adapter",
        ],
    ),
    ("library/recorded", &["sim-core", "histories", "reports"]),
    ("scenarios", &["results", "sim-core", "checkers", "harness"]),
    ("runner/explorer", &["results", "sim-core", "harness"]),
    ("runner", &["results", "sim-core", "checkers", "harness", "scenarios", "explorer"]),
    ("reports", &["results"]),
    ("live", &["sim-core", "harness", "scenarios", "runner", "reports"]),
    ("live/in-page", &["splitbrain", "live"]),
    (
        "",
        &[
            "results",
            "sim-core",
            "checkers",
            "histories",
            "protocols",
            "scenarios",
            "runner",
            "reports",
            "live",
            "inspect",
            "programs",
            "recorded",
            "splitbrain-lib",
            "wasi-host",
        ],
    ),
    ("examples/failover", &["splitbrain"]),
    ("examples/tikv-raft", &["splitbrain"]),
    ("tests/peers", &["sim-core", "checkers", "protocols", "scenarios", "runner"]),
    ("tests/support", &[]),
];

/// Dependencies that only tests may have, so that a change to a protocol does not rebuild these crates.
const TESTS_MAY_USE: [(&str, &str); 8] = [
    ("sans-io", "scenarios"),
    ("sans-io", "runner"),
    ("tokio-adapter", "runner"),
    ("scenarios", "runner"),
    ("runner", "protocols"),
    ("scenarios", "protocols"),
    ("live", "protocols"),
    ("tokio-adapter", "scenarios"),
];

/// The name of the crate in a folder.
fn crate_in(folder: &str) -> &str {
    match folder {
        "" => "splitbrain",
        "library" => "splitbrain-lib",
        "adapters/tokio" => "tokio-adapter",
        "adapters/wasi" => "wasi-host",
        _ => folder.rsplit('/').next().unwrap_or(folder),
    }
}

/// Folders whose code runs inside a simulation. It may depend only on the scenario and the seed.
const PURE: [&str; 7] = [
    "results",
    "sim-core",
    "checkers/src",
    "harness",
    "protocols",
    "examples/failover",
    "examples/tikv-raft",
];

/// Maximum number of lines of code in a source file.
const LONGEST: usize = 600;

/// Maximum number of columns of a line.
const WIDEST: usize = 120;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Every source file and manifest of the workspace, in order.
pub fn files() -> Vec<PathBuf> {
    let mut found = vec![root().join("Cargo.toml"), root().join("Cargo.lock")];
    for folder in
        ["results", "sim-core", "checkers", "harness", "protocols", "adapters", "scenarios"]
    {
        gather(&root().join(folder), &mut found);
    }
    for folder in [
        "runner",
        "reports",
        "library",
        "live",
        "src",
        "tests/it",
        "tests/check",
        "tests/peers",
        "tests/support",
        "examples",
    ] {
        gather(&root().join(folder), &mut found);
    }
    gather(&root().join("tests/programs"), &mut found);
    found.sort();
    found
}

fn gather(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        let is_hidden = entry.file_name().to_string_lossy().starts_with('.');
        let is_made = ["target", "node_modules"].iter().any(|made| entry.file_name() == *made)
            || entry.file_name() == "failures" && path.starts_with(root().join("examples"));
        if path.is_dir() && !is_hidden && !is_made {
            gather(&path, found);
        } else if path.is_file() && !is_hidden {
            found.push(path);
        }
    }
}

/// A source file, with its path relative to the root.
struct Source {
    name: String,
    text: String,
}

impl Source {
    /// Whether users get this file, as opposed to tests and benchmarks.
    fn is_shipped(&self) -> bool {
        self.name.starts_with("src/") || self.name.contains("/src/")
    }

    /// The lines of code with their numbers, without comments and `#[cfg(test)]` items. It relies on the layout of
    /// `rustfmt`: an item ends at the indentation at which it starts.
    fn code(&self) -> impl Iterator<Item = (usize, &str)> {
        let mut test_indent = None;
        (1..).zip(self.text.lines()).filter(move |(_, line)| {
            let code = line.split("//").next().unwrap_or(line).trim();
            let indent = line.len() - line.trim_start().len();
            match test_indent {
                None if code == "#[cfg(test)]" => test_indent = Some(indent),
                None => return !code.is_empty(),
                Some(start) if indent <= start && code.ends_with([';', '}', ',']) => {
                    test_indent = None
                }
                Some(_) => {}
            }
            false
        })
    }

    /// Whether the file checks runs, and implements no node.
    fn is_invariant(&self) -> bool {
        let has = |text| self.code().any(|(_, line)| line.contains(text));
        let is_part = ["/invariants/", "/checks/", "/properties/"]
            .iter()
            .any(|folder| self.name.contains(folder));
        (is_part || has(" Invariant<") || has(" ClientCheck<") || has(" Check<"))
            && !has(" Process for ")
    }
}

#[test]
fn only_comments_and_test_items_are_skipped() {
    let text = "
        #[cfg(test)]
        mod tests; // in another file
        struct Read {
            #[cfg(test)]
            skipped: u8,
        }
        #[cfg(test)]
        /// A comment,
        #[inline]
        fn skipped(
            argument: u8,
        ) {
            #[cfg(test)]
            loop {}
        }
        // #[cfg(test)]
        fn read() {}";
    let source = Source { name: String::new(), text: text.to_owned() };
    let code: Vec<_> = source.code().map(|(at, line)| (at, line.trim())).collect();
    assert_eq!(code, [(4, "struct Read {"), (7, "}"), (18, "fn read() {}")]);
}

fn sources() -> Vec<Source> {
    let files = files().into_iter();
    let files = files.filter(|path| path.extension().is_some_and(|ending| ending == "rs"));
    let sources: Vec<Source> = files
        .map(|path| Source {
            name: path.strip_prefix(root()).expect("inside").to_string_lossy().replace('\\', "/"),
            text: fs::read_to_string(&path).expect("readable"),
        })
        .collect();
    assert!(sources.len() > 100, "only {} sources were found", sources.len());
    sources
}

#[track_caller]
fn none(what: &str, found: &[String]) {
    assert!(found.is_empty(), "{what}:\n  {}", found.join("\n  "));
}

#[test]
fn dependencies_run_one_way() {
    let crates: BTreeSet<&str> = MAY_USE.iter().map(|(folder, _)| crate_in(folder)).collect();
    let mut seen = BTreeSet::new();
    for (folder, allowed) in MAY_USE {
        let name = crate_in(folder);
        let manifest = root().join(folder).join("Cargo.toml");
        let text = fs::read_to_string(manifest).expect("a manifest");
        let manifest: toml::Table = text.parse().expect("TOML");
        assert_eq!(manifest["package"]["name"].as_str(), Some(name));
        for section in ["dependencies", "dev-dependencies", "build-dependencies"] {
            let table = manifest.get(section).and_then(toml::Value::as_table);
            for dependency in table.into_iter().flat_map(toml::Table::keys) {
                let is_for_tests = section == "dev-dependencies"
                    && (dependency == "support"
                        || TESTS_MAY_USE.contains(&(name, dependency.as_str())));
                let wrong = crates.contains(dependency.as_str())
                    && !allowed.contains(&dependency.as_str())
                    && !is_for_tests
                    && dependency != name;
                assert!(!wrong, "{name} must not depend on {dependency}");
            }
        }
        let is_for_linux = ["native", "inspect"].contains(&name);
        // Only the command line does without a terminal and signals in a web page.
        let is_for_page = |target: &toml::Value| {
            let mut names = target.as_table().into_iter().flat_map(toml::Table::keys);
            folder.is_empty() && names.all(|name| name == "cfg(not(target_family = \"wasm\"))")
        };
        assert!(
            is_for_linux || manifest.get("target").is_none_or(is_for_page),
            "{name} must be the same on every platform"
        );
        seen.insert(folder);
    }
    let text = fs::read_to_string(root().join("Cargo.toml")).expect("a manifest");
    let manifest: toml::Table = text.parse().expect("TOML");
    let members = manifest["workspace"]["members"].as_array().expect("a list");
    let members = members.iter().filter_map(toml::Value::as_str).chain([""]);
    // It has only the sources of other crates.
    seen.insert("tests/units");
    assert_eq!(members.collect::<BTreeSet<_>>(), seen, "every crate has a dependency rule");
    for tested in manifest["workspace"]["default-members"].as_array().expect("a list") {
        seen.remove(tested.as_str().expect("a folder").trim_matches('.'));
    }
    assert_eq!(
        Vec::from_iter(seen),
        ["examples/tikv-raft", "live/in-page", "tests/peers"],
        "`cargo test` leaves out only these"
    );
}

/// `dist` inherits the levels of single packages from `release`, where most of them only shorten the build.
#[test]
fn dist_optimises_each_package_that_users_get() {
    let text = fs::read_to_string(root().join("Cargo.toml")).expect("a manifest");
    let (for_users, _) = text.split_once("# Only tests use these").expect("a list for tests");
    let (manifest, for_users): (toml::Table, toml::Table) =
        (text.parse().expect("TOML"), for_users.parse().expect("TOML"));

    let dist = &manifest["profile"]["dist"]["package"];
    for (name, release) in for_users["profile"]["release"]["package"].as_table().expect("a table") {
        let level = &dist.get(name).unwrap_or(release)["opt-level"];
        assert_eq!(level.as_integer(), Some(3), "add {name} to [profile.dist.package]");
    }
}

/// Paths that give code access to the outside world.
const OUTSIDE: [&str; 15] = [
    "std::fs",
    "std::env",
    "std::net",
    "std::process",
    "std::thread",
    "std::io::stdin",
    "std::io::stdout",
    "std::io::stderr",
    "Instant",
    "SystemTime",
    "HashMap",
    "HashSet",
    "RandomState",
    "thread_rng",
    "static mut",
];

/// Exceptions to [`OUTSIDE`], each with the reason.
const INSIDE: [(&str, &str, &str); 4] = [
    ("harness/src/run/again.rs", "HashMap", "a message names it as a cause"),
    ("harness/src/run/again.rs", "HashSet", "a message names it as a cause"),
    ("examples/failover/src/main.rs", "std::process", "the command returns an exit code"),
    ("examples/tikv-raft/src/main.rs", "std::process", "the command returns an exit code"),
];

#[test]
fn simulated_code_has_no_access_to_the_outside_world() {
    let mut found = Vec::new();
    for source in sources() {
        let is_pure = PURE.iter().any(|folder| source.name.starts_with(&format!("{folder}/")));
        if !source.is_shipped() || !is_pure {
            continue;
        }
        for (at, line) in source.code() {
            for word in OUTSIDE.iter().filter(|word| has_word(line, word)) {
                let is_allowed =
                    |(name, what, _): &&(&str, &str, &str)| *name == source.name && what == word;
                if INSIDE.iter().find(is_allowed).is_none() {
                    found.push(format!("{}:{at}: {word}", source.name));
                }
            }
        }
    }
    none("not allowed in simulated code", &found);
}

#[test]
fn only_the_command_uses_files_clocks_terminals_and_the_environment() {
    let outside = ["std::fs", "std::env", "std::net", "Instant::now", "SystemTime", "println!"];
    let mut found = Vec::new();
    for source in sources() {
        let is_inner = ["checkers/histories/src/", "scenarios/src/", "runner/src/", "reports/src/"]
            .iter()
            .any(|c| source.name.starts_with(c));
        for (at, line) in source.code().filter(|_| is_inner) {
            // The compiler macro `env!` does not read the environment of a run.
            let line = line.replace("env!(", "");
            let words = outside.iter().filter(|word| has_word(&line, word));
            found.extend(words.map(|word| format!("{}:{at}: {word}", source.name)));
        }
    }
    none("only src/ may do this", &found);
}

/// Whether a line contains a text as a whole word.
fn has_word(line: &str, word: &str) -> bool {
    let is_part = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(word).any(|(at, _)| {
        let before = line[..at].chars().next_back().is_some_and(is_part);
        let behind = line[at + word.len()..].chars().next().is_some_and(is_part);
        !before && !behind
    })
}

/// Names of protocols and services.
const NAMES: [&str; 14] = [
    "raft",
    "paxos",
    "pbft",
    "zab",
    "bully",
    "chang",
    "saga",
    "kv",
    "swim",
    "gossip",
    "dynamo",
    "viewstamped",
    "etcd",
    "zookeeper",
];

#[test]
fn the_engine_names_no_protocol_and_no_service() {
    let mut found = Vec::new();
    for source in sources() {
        let is_engine =
            ["results/src/", "sim-core/src/"].iter().any(|c| source.name.starts_with(c));
        for (at, line) in source.code().filter(|_| is_engine) {
            let line = line.to_lowercase().replace('_', " ");
            let names = NAMES.iter().filter(|name| has_word(&line, name));
            found.extend(names.map(|name| format!("{}:{at}: {name}", source.name)));
        }
    }
    none("the engine names", &found);
}

#[test]
fn protocols_know_faults_only_from_their_promises() {
    let mut found = Vec::new();
    for source in sources() {
        let is_protocol = source.is_shipped() && source.name.starts_with("protocols/");
        // Promises name kinds of faults and roles, but not faults that occur in a run.
        let mut words = vec!["Fault", "PlannedFault", "Plan", "FaultCounts", "Moment"];
        if !source.is_invariant() {
            words.push("FaultStep");
        }
        for (at, line) in source.code().filter(|_| is_protocol) {
            let words = words.iter().filter(|word| has_word(line, word));
            found.extend(words.map(|word| format!("{}:{at}: {word}", source.name)));
        }
    }
    none("a protocol must not know which faults occur", &found);
}

/// Traces of unfinished work. The words are assembled here, so that this file does not contain them.
fn traces_of_work() -> Vec<String> {
    let mut words: Vec<String> =
        ["TO DO", "FIX ME", "X XX", "HA CK", "dbg !("].map(|word| word.replace(' ', "")).into();
    words.extend(["todo", "unimplemented"].map(|word| format!("{word}!(")));
    // An ignored test must give a reason.
    words.push(format!("#[{}]", "ignore"));
    words.push(format!("/{}/", "work"));
    words.push(format!("/{}/", "tmp"));
    words
}

#[test]
fn no_unfinished_work_is_left() {
    let words = traces_of_work();
    let mut found = Vec::new();
    for path in files() {
        let Ok(text) = fs::read_to_string(&path) else { continue };
        let words = Vec::from_iter(words.iter().filter(|word| text.contains(word.as_str())));
        for (at, line) in text.lines().enumerate() {
            // The simulated machines of programs have a directory with this name.
            let is_simulated = |word: &str| {
                word.contains("tmp")
                    && [
                        "adapters/wasi",
                        "adapters/native",
                        "examples/servers",
                        "tests/programs/collection",
                    ]
                    .iter()
                    .any(|it| path.starts_with(root().join(it)))
            };
            let words =
                words.iter().filter(|word| line.contains(word.as_str()) && !is_simulated(word));
            found.extend(words.map(|word| format!("{}:{}: {word}", path.display(), at + 1)));
        }
    }
    none("unfinished work", &found);
}

#[test]
fn only_the_shims_and_the_tracer_may_have_unsafe_code() {
    let forbids = |folder: &&str| {
        let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml"));
        manifest.expect("a manifest").contains("[lints]\nworkspace = true")
    };
    let others = MAY_USE.iter().map(|(folder, _)| *folder).filter(|folder| !forbids(folder));
    // The engine inside a page must name the functions that it exports, which counts as unsafe.
    assert_eq!(others.collect::<Vec<_>>(), ["adapters/native", "adapters/shims", "live/in-page"]);
    let sources =
        files().into_iter().filter(|path| path.starts_with(root().join("adapters/native/src")));
    let is_unsafe =
        |path: &PathBuf| fs::read_to_string(path).is_ok_and(|text| text.contains("unsafe {"));
    assert_eq!(
        Vec::from_iter(sources.filter(is_unsafe)),
        [root().join("adapters/native/src/real/sys.rs")]
    );
}

#[test]
fn the_guide_for_tokio_shows_a_test_that_runs() {
    let read = |path: &str| fs::read_to_string(root().join(path)).expect("readable");
    let test = read("examples/tokio/kv/tests/short.rs");
    let (_, code) = test.split_once("\n\n").expect("a comment, and the code");
    assert!(read("docs/guides/tokio.md").contains(code));
}

#[test]
fn the_guides_for_own_protocols_show_parts_of_examples_that_run() {
    let read = |path: &str| fs::read_to_string(root().join(path)).expect("readable");
    let words = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");
    for (guide, example) in [("own-protocol", "abd"), ("own-checks", "election")] {
        let guide = read(&format!("docs/guides/{guide}.md"));
        let guide = guide.split("\n## Options of a search").next().expect("the worked example");
        let example = words(&read(&format!("examples/{example}.rs")));

        // A block with a name is a first attempt, which `.ci/thorough tutorial` runs.
        let blocks = guide.split("```rust\n").skip(1).filter_map(|rest| rest.split("```").next());
        assert!(blocks.clone().count() > 5);
        blocks.for_each(|block| assert!(example.contains(&words(block)), "{block}"));
    }
}

#[test]
fn the_example_of_style_is_a_function_of_ours() {
    let read = |path: &str| fs::read_to_string(root().join(path)).expect("readable");
    let words = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");

    let page = read("CONTRIBUTING.md");
    let (_, rest) = page.split_once("```rust").expect("an example");
    let (example, _) = rest.split_once("```").expect("its end");
    assert!(words(&read("protocols/consensus/src/raft/election.rs")).contains(&words(example)));
}

#[test]
fn every_file_starts_with_its_purpose() {
    let sources = sources();
    let opens = |source: &&Source| !source.text.trim_start().starts_with("//!");
    let found: Vec<String> = sources.iter().filter(opens).map(|s| s.name.clone()).collect();
    none("files without a `//!` comment at the start", &found);
}

/// Blank lines and comments do not count.
fn lines_of_code(text: &str) -> usize {
    text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("//")).count()
}

#[test]
fn files_are_short() {
    assert_eq!(lines_of_code("//! Purpose.\n\nfn f() { // why\n    // why\n}\n"), 2);

    let mut found = Vec::new();
    for source in sources() {
        let lines = lines_of_code(&source.text);
        if lines > LONGEST {
            found.push(format!("{}: {lines} lines", source.name));
        }
    }
    none(&format!("more than {LONGEST} lines of code"), &found);
}

#[test]
fn lines_fit_a_screen() {
    let mut found = Vec::new();
    for source in sources() {
        // A row of a table must be a single line.
        let lines = source.text.lines().enumerate();
        let lines = lines.filter(|(_, line)| !line.trim_start().starts_with("//! |"));
        let wide = lines.filter(|(_, line)| line.chars().count() > WIDEST);
        found.extend(wide.map(|(at, line)| {
            format!("{}:{}: {} columns", source.name, at + 1, line.chars().count())
        }));
    }
    none(&format!("wider than {WIDEST} columns"), &found);
}

#[test]
fn shipped_scenarios_have_different_short_titles() {
    let mut titles = BTreeMap::new();
    for shipped in scenarios::library::LIBRARY {
        let table: toml::Table = shipped.text.parse().expect("TOML");
        let title = table["title"].as_str().expect("a title").to_owned();
        assert!(title.chars().count() <= 80, "{}: the title is too long", shipped.name);
        if let Some(other) = titles.insert(title, shipped.name) {
            panic!("{} and {other} have the same title", shipped.name);
        }
    }
}

//! Runs the recipes of `examples/ci` in a user's repository. Each service is imitated as far as a recipe uses it:
//! jobs, conditions, caches and artifacts. A step that is not known fails the test.
//!
//! These things differ from a real build: there are fewer seeds and less time, `apt-get` installs nothing, and
//! [`cargo`] puts the program under test in the place of the compiled one.

mod cargo;
mod github;
mod gitlab;

use crate::page::Page;
use crate::shell::{SPLITBRAIN, Shell, lacks, lacks_servers};
use crate::{root, trial};
use libtest_mimic::Trial;
use serde_json::Value;
use std::fs;

const SWARM: &str = r#"title    = "A small swarm"
protocol = "raft"
nodes    = 3
duration = "2s"
clients  = { count = 2, think = "20ms..60ms" }
nemesis  = { kinds = ["crash", "cut"], every = "100ms..300ms", for = "100ms..500ms" }
"#;

/// All recipes have the same manifest. The real Cargo resolves it in the first build of this one.
const WITH_CARGO: &str = "fuzz.sh";

/// Runs the recipe for a build. Returns whether it passed.
type Service = fn(&mut Build<'_>, &str) -> bool;

pub fn all() -> Vec<Trial> {
    let recipes: [(&str, Service); 6] = [
        ("fuzz.yml", github::run),
        ("test.yml", github::run),
        ("server.yml", github::run),
        ("gitlab-ci.yml", gitlab::run),
        ("Jenkinsfile", jenkins),
        ("fuzz.sh", script),
    ];
    let trials = recipes.map(|(file, service)| {
        let is_skipped = match file {
            "test.yml" => !support::is_full() || lacks(&["python3"]),
            "server.yml" => lacks_servers(),
            "fuzz.yml" | "gitlab-ci.yml" => !support::is_full() || lacks(&[]),
            _ => lacks(&[]),
        };
        let mark = if file == WITH_CARGO { "sized_" } else { "" };
        trial(format!("recipes::{mark}{file}"), move || check(file, service))
            .with_ignored_flag(is_skipped)
    });
    let action = [
        trial("recipes::action::junit".into(), github::the_action_writes_one_junit_report),
        trial("recipes::action::open".into(), github::the_action_says_held_only_with_evidence),
        trial("recipes::action::errors".into(), github::the_action_reports_errors_and_crashes),
    ];
    trials.into_iter().chain(action.map(|one| one.with_ignored_flag(lacks(&[])))).collect()
}

fn check(file: &str, service: Service) {
    let recipe = fs::read_to_string(root().join("examples/ci").join(file)).expect("a recipe");
    let recipe = recipe.replace("..+1000000", "..+2").replace("..+100", "..+2");
    let is_continued = recipe.contains("--corpus");
    let recipe =
        if is_continued { recipe.replace("--max-time 10m", "--max-time 2s") } else { recipe };
    let server = Shell::new();
    let mut seeds = Vec::new();
    for (number, has_bug) in [(1, false), (2, true), (3, true)] {
        let mut build = Build::new(&server, number, has_bug);
        build.has_cargo = file == WITH_CARGO && number == 1 && support::is_full();
        assert_eq!(service(&mut build, &recipe), !has_bug, "build {number}:\n{}", build.log);
        let report = build.kept.expect(0, "cat $(find . -name splitbrain.xml)");
        assert!(report.contains("<testcase"), "{report}");
        assert_eq!(report.contains("<failure"), has_bug, "{report}");
        assert_eq!(report.contains("STILL FAILS"), number == 3 && is_continued, "{report}");
        if has_bug {
            seeds.push(seed_of_a_failure_that_replays(&build));
        }
    }
    assert!(seeds[1] > seeds[0], "both builds tried the same seeds: {seeds:?}");
}

/// The lowest seed of the failures that a build has found. It checks that one of them replays.
fn seed_of_a_failure_that_replays(build: &Build<'_>) -> u64 {
    let failures =
        build.kept.expect(0, "find \"$PWD\" -path '*/failures/*.json' ! -path '*/replayed/*'");
    let file = failures.lines().next().expect("an artifact with a failure");
    build.checkout().expect(
        1,
        &format!("splitbrain --allow={{node.py,redis-server,client.py}} replay '{file}'"),
    );
    let seed = |file| {
        let failure: Value =
            serde_json::from_slice(&fs::read(file).expect("a file")).expect("JSON");
        failure["seed"].as_u64().expect("a seed")
    };
    failures.lines().map(seed).min().expect("a failure")
}

/// One build of a user's repository.
struct Build<'a> {
    number: u32,
    has_bug: bool,
    has_cargo: bool,
    /// What outlasts a build: the caches.
    server: &'a Shell,
    /// The artifacts.
    kept: Shell,
    /// The output of all steps.
    log: String,
}

impl Build<'_> {
    fn new(server: &Shell, number: u32, has_bug: bool) -> Build<'_> {
        Build { number, has_bug, has_cargo: false, server, kept: Shell::new(), log: String::new() }
    }

    /// A new copy of the repository.
    fn checkout(&self) -> Shell {
        let mut shell = Shell::new();
        let bug = if self.has_bug { "raft.bugs = [\"reply-before-fsync\"]" } else { "" };
        shell.write("swarm.toml", format!("{SWARM}{bug}"));
        let example =
            |name| fs::read_to_string(root().join("examples/programs/broadcast").join(name));
        let node = example(if self.has_bug { "lossy.py" } else { "fixed.py" }).expect("an example");
        shell.write("node.py", node.replace("from node import", "from library import"));
        shell.write("library.py", example("node.py").expect("an example"));
        let guide = Page::read("docs/guides/servers.md");
        let sync = if self.has_bug { r#""yes"]"# } else { r#""yes", "--appendfsync", "always"]"# };
        shell.write("redis.toml", guide.file("redis.toml").replace(r#""yes"]"#, sync));
        shell.write("client.py", guide.file("client.py"));
        shell.env.push(("BASH_FUNC_apt-get%%".into(), "() { :; }".into()));
        cargo::add_project(&mut shell, self.has_cargo);
        let archive = format!(
            "mkdir -p tools top/bin && ln -s '{SPLITBRAIN}' top/bin && tar -czf tools/splitbrain-0.tar.gz top"
        );
        shell.expect(0, &archive);
        shell
    }

    /// Runs a step, and returns whether it passed.
    fn step(&mut self, shell: &Shell, script: &str) -> bool {
        let ended = shell.run(&format!("set -eo pipefail\n{script}"));
        self.log += &format!("$ {script}\n{}", ended.text);
        ended.code == Some(0)
    }
}

/// Copies the files that match the patterns, with their paths. A pattern may match nothing.
fn copy(from: &Shell, folder: &str, patterns: &str, to: &Shell, into: &str) {
    let into = to.path(into).display().to_string();
    let each = format!(
        "for path in {patterns}; do [ ! -e \"$path\" ] || cp -a --parents \"$path\" '{into}'; done"
    );
    from.expect(0, &format!("mkdir -p '{folder}' '{into}' && cd '{folder}' && {each}"));
}

/// Jenkins keeps the workspace, and ends a stage at the first step that fails.
fn jenkins(build: &mut Build<'_>, recipe: &str) -> bool {
    let quoted = |text: &str, before: &str| {
        let parts = text.split(before).skip(1);
        Vec::from_iter(parts.map(|rest| rest.split('\'').next().unwrap_or(rest).to_owned()))
    };
    let (steps, always) = recipe.split_once("always {").expect("a `post` section");
    let mut shell = build.checkout();
    copy(build.server, ".", "*", &shell, ".");
    shell.env.push(("BUILD_NUMBER".into(), build.number.to_string()));
    let passed = quoted(steps, " sh '").iter().all(|script| build.step(&shell, script));
    let kept = [quoted(always, "junit '"), quoted(always, "artifacts: '")].concat().join(" ");
    copy(&shell, ".", &kept, &build.kept, ".");
    copy(&shell, ".", "corpus failures", build.server, ".");
    passed
}

fn script(build: &mut Build<'_>, recipe: &str) -> bool {
    let mut shell = build.checkout();
    shell.env.push(("CACHE".into(), build.server.path("").display().to_string()));
    shell.env.push(("ARTIFACTS".into(), build.kept.path("").display().to_string()));
    build.step(&shell, recipe)
}

//! Runs a workflow of GitHub, with the real action of this repository.

use super::{Build, copy};
use crate::root;
use crate::shell::Shell;
use std::fs;
use yaml_rust2::{Yaml, YamlLoader};

pub fn run(build: &mut Build<'_>, recipe: &str) -> bool {
    let number = build.number.to_string();
    let recipe = recipe.replace("${{ github.run_number }}", &number);
    // For the caches, each build is another attempt of one run.
    let recipe = recipe.replace("${{ github.run_id }}", "1");
    let recipe = recipe.replace("${{ github.run_attempt }}", &number);
    let mut passed = true;
    for (name, job) in parse(&recipe)["jobs"].as_hash().expect("jobs") {
        if !passed && !job["needs"].is_badvalue() && !is_always(job) {
            continue;
        }
        let shards = job["strategy"]["matrix"]["shard"].as_vec().cloned();
        for shard in shards.unwrap_or(vec![Yaml::Integer(1)]) {
            let shard = shard.as_i64().expect("a number").to_string();
            let recipe = recipe.replace("${{ matrix.shard }}", &shard);
            assert!(!recipe.contains("${{"), "an unknown expression:\n{recipe}");
            passed &= steps(build, &parse(&recipe)["jobs"][text(name)]["steps"]);
        }
    }
    passed
}

fn parse(yaml: &str) -> Yaml {
    YamlLoader::load_from_str(yaml).expect("YAML").remove(0)
}

fn text(value: &Yaml) -> &str {
    value.as_str().unwrap_or_default()
}

fn is_always(job_or_step: &Yaml) -> bool {
    text(&job_or_step["if"]) == "always()"
}

fn steps(build: &mut Build<'_>, steps: &Yaml) -> bool {
    let (mut shell, mut passed) = (Shell::new(), true);
    for step in steps.as_vec().expect("steps") {
        if !passed && !is_always(step) {
            continue;
        }
        let with = |key| text(&step["with"][key]);
        let paths = with("path").replace('\n', " ");
        match text(&step["uses"]).split('@').next().unwrap_or_default() {
            "" => passed &= build.step(&shell, text(&step["run"])),
            "actions/checkout" => shell = build.checkout(),
            "./.github/actions/splitbrain" => passed &= action(build, &mut shell, &step["with"]),
            "Swatinem/rust-cache" => {}
            // A cache cannot change.
            "actions/cache/save" if build.server.path(with("key")).exists() => {}
            "actions/cache/save" => copy(&shell, ".", &paths, build.server, with("key")),
            "actions/cache/restore" => {
                let all =
                    build.server.run(&format!("ls -d {}* 2> /dev/null", with("restore-keys")));
                if let Some(newest) = all.text.lines().last() {
                    copy(build.server, newest, &paths, &shell, ".");
                }
            }
            // A single file loses its folder and its permissions.
            "actions/upload-artifact" if shell.path(&paths).is_file() => {
                let name = paths.rsplit('/').next().unwrap_or_default();
                let bytes = fs::read(shell.path(&paths)).expect("a file");
                build.kept.write(&format!("{}/{name}", with("name")), bytes);
            }
            "actions/upload-artifact" => copy(&shell, ".", &paths, &build.kept, with("name")),
            "actions/download-artifact" if with("pattern").is_empty() => {
                copy(&build.kept, with("name"), "*", &shell, &paths)
            }
            "actions/download-artifact" => {
                assert_eq!(step["with"]["merge-multiple"], Yaml::Boolean(true));
                for name in build.kept.expect(0, &format!("ls -d {}", with("pattern"))).lines() {
                    copy(&build.kept, name, "*", &shell, ".");
                }
            }
            other => panic!("this test does not know the action {other}"),
        }
    }
    passed
}

/// Runs the step of the action that starts a program which is already built.
fn action(build: &mut Build<'_>, shell: &mut Shell, with: &Yaml) -> bool {
    let file = root().join(".github/actions/splitbrain/action.yml");
    let action = parse(&fs::read_to_string(file).expect("the action"));
    let steps = action["runs"]["steps"].as_vec().expect("steps");
    let step = steps.iter().find(|step| text(&step["id"]) == "run").expect("a step");
    for (variable, value) in step["env"].as_hash().expect("variables") {
        let input = text(value).split(['.', ' ']).nth(2).expect("${{ inputs.NAME }}");
        let value = with[input].as_str().unwrap_or(text(&action["inputs"][input]["default"]));
        shell.env.push((text(variable).into(), value.into()));
    }
    for variable in ["GITHUB_OUTPUT", "GITHUB_STEP_SUMMARY"] {
        shell.env.push((variable.into(), variable.into()));
    }
    build.step(shell, text(&step["run"]))
}

pub fn the_action_writes_one_junit_report() {
    let server = Shell::new();
    for (command, arguments, report) in [
        ("run", "swarm.toml --seeds 2", "splitbrain.xml"),
        ("run", "swarm.toml --seeds 2 --junit own.xml", "own.xml"),
        ("run", r#"swarm.toml --seeds 2, argument-lines: "--junit\nmy own.xml\n""#, "my own.xml"),
        ("fuzz", "--junit=own.xml swarm.toml --seeds 2 --color never", "own.xml"),
    ] {
        for (has_bug, verdict) in [(false, "held"), (true, "broken")] {
            let mut build = Build::new(&server, 1, has_bug);
            let mut shell = build.checkout();
            let with =
                format!("{{ program: splitbrain, command: {command}, arguments: {arguments} }}");
            assert_eq!(action(&mut build, &mut shell, &parse(&with)), !has_bug, "{}", build.log);
            let written = shell.expect(0, "ls *.xml; cat GITHUB_OUTPUT");
            assert_eq!(written, format!("{report}\nverdict={verdict}\n"));
            assert_eq!(shell.expect(0, "cat *.xml").contains("<failure"), has_bug);
        }
    }
}

pub fn the_action_says_held_only_with_evidence() {
    let server = Shell::new();
    let scenario = "title = 'NOT JUDGED'\nprotocol = 'raft'\nnodes = 3\nduration = '1s'\nseeds = 1";

    for (command, arguments, verdict) in [
        ("run", "s.toml", "held"),
        ("run", "s.toml --set protocol=unreplicated --set clients.count=0", "not-judged"),
        ("check", "open.edn", "not-judged"),
    ] {
        for format in ["", "--quiet", "--color always", "--format json", "--junit -"] {
            let mut build = Build::new(&server, 1, false);
            let mut shell = Shell::new();
            shell.write("s.toml", scenario);
            shell.write("open.edn", "{:process 0, :type :invoke, :f :write, :value 1}");

            let inputs = format!("command: {command}, arguments: {arguments} {format}");
            let with = parse(&format!("{{ program: splitbrain, {inputs} }}"));
            assert_eq!(action(&mut build, &mut shell, &with), verdict == "held", "{}", build.log);
            let output = shell.expect(0, "cat GITHUB_OUTPUT");
            assert_eq!(output, format!("verdict={verdict}\n"), "{}", build.log);
        }
    }
}

pub fn the_action_reports_errors_and_crashes() {
    let server = Shell::new();
    for (with, verdict, summary) in [
        ("{ program: splitbrain, arguments: missing.toml }", "misused", "\n    error: "),
        ("{ program: bash, command: killed.sh }", "crashed", "exit code 137"),
        ("{ program: bash, command: killed.sh }", "crashed", "    ```\n    # text\n"),
    ] {
        let (mut build, mut shell) = (Build::new(&server, 1, false), Shell::new());
        shell.write("killed.sh", "echo '```'; echo '# text'; exit 137");
        assert!(!action(&mut build, &mut shell, &parse(with)));
        assert_eq!(shell.expect(0, "cat GITHUB_OUTPUT"), format!("verdict={verdict}\n"));
        let written = shell.expect(0, "cat GITHUB_STEP_SUMMARY");
        assert!(written.contains(summary), "{written}");
    }
}

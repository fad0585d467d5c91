//! Commands share their options, name the right one for a wrong guess, and ignore none.

use crate::overwriting::project;
use crate::sandbox::{Room, SMALL};

#[test]
fn each_command_takes_the_options_that_the_manual_lists_for_it() {
    let manual = include_str!("../../docs/reference/commands.md");
    let section = manual.split("\n## ").find(|part| part.starts_with("Shared options")).unwrap();
    for row in section.lines().filter(|line| line.starts_with("| `")) {
        let cells = Vec::from_iter(row.split('|'));
        for option in cells[1].split('`').skip(1).step_by(2) {
            let option = option.replace("KEY", "key").replace("FORMAT", "svg").replace(" T", " 1s");
            let option = option.replace(" N", " 3").replace("SEEDS", "3");
            for command in cells[3].split('`').skip(1).step_by(2) {
                Room::new().run(&format!("{command} {option} --help")).ended(0);
            }
        }
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_other_words_for_the_same_runs_give_the_same_result() {
    let room = project();
    for (one, other) in [
        ("fuzz s.toml --seed 3", "fuzz s.toml --seeds 3..4"),
        ("run s.toml --nodes 5", "run s.toml --set nodes=5"),
        ("run s.toml --max-time 1h", "run s.toml"),
        ("run --protocol bully --seed 0", "run bully --seed 0"),
        (
            "compare --protocol bully,ring --nodes 4 --seed 0",
            "compare bully ring --set nodes=4 --seeds 1",
        ),
        ("shrink fails.toml --seed 0 --runs 20", "shrink failure.json --runs 20"),
    ] {
        assert_eq!(room.run(one).ended(0).out, room.run(other).ended(0).out, "{one}");
    }
    let chosen = room.run("run elections/compared --protocol ring --seed 0 --format json");
    assert_eq!(chosen.ended(0).json()["protocol"], "ring");
    room.run("compare raft pbft --seeds 1 --set network.topology=three-continents").ended(0);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_siblings_write_the_page_of_the_failure() {
    let room = project();
    for command in ["fuzz s.toml fails.toml", "merge share.json", "shrink last --runs 5"] {
        room.write("p.html", "");
        room.write("story.txt", "");
        room.run(&format!("{command} --report p.html --export story=story.txt"));
        assert!(room.read("p.html").contains("</html>"), "{command}");
        assert!(room.read("story.txt").contains("linearizable failed"), "{command}");
    }
}

#[test]
fn replay_takes_several_files() {
    let room = project();
    room.write("passes.toml", SMALL.replace("seeds   ", "seed"));
    let said =
        room.run("replay failure.json missing.json passes.toml --report pages/p.html").ended(1);
    assert!(said.out.contains("linearizable failed") && said.out.contains("all checks passed"));
    assert_eq!(room.files("pages"), ["p-failure.html", "p-passes.html"]);
}

#[test]
fn an_error_names_what_does_the_job() {
    for (line, advice) in [
        ("run raft -o x.html", "`--report FILE`"),
        ("run raft --json=x.json", "`--format json`"),
        ("fuzz raft --json", "`--format json`"),
        ("compare raft pbft --max-time 1s", "`--seeds N`"),
        ("replay last -j2", "one thread"),
        ("check x --bug y", "it is an option of `run`"),
        ("--seeds 3 run raft", "must come after `run`"),
    ] {
        let error = Room::new().run(line).refused().err;
        assert!(error.contains(advice), "{line}: {error}");
    }
}

#[test]
fn an_option_without_an_effect_gets_a_warning() {
    let room = project();

    // It is an error if the command would test less than the option asks for.
    for line in [
        "compare s.toml s.toml --protocol raft,pbft",
        "fuzz s.toml --protocol raft,pbft",
        "replay failure.json --protocol raft",
        "mutants s.toml --protocol raft,pbft --seeds 0",
    ] {
        assert!(room.run(line).refused().err.contains("--protocol"), "{line}");
    }

    for (line, option, code) in [
        ("run s.toml --dry-run --twice", "--twice", 0),
        ("run s.toml --set nodes=5 --nodes 3", "--set nodes=5", 0),
        ("list faults --protocol raft", "--protocol", 0),
        ("list faults raft", "the protocol", 0),
        ("explain raft --format json", "--format json", 0),
    ] {
        let warning = room.run(line).ended(code).err;
        assert!(warning.contains(&format!("warning: {option} has no effect")), "{line}: {warning}");
    }
}

#[test]
fn all_permissions_count_wherever_they_stand() {
    let said = project().run("--allow a --allow b run s.toml --allow c").ended(0);
    assert!(said.out.contains("splitbrain --allow a --allow b --allow c replay"), "{}", said.out);
}

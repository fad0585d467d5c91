//! `fuzz --shard` and `merge`: the shares of a search give the result of one machine, and hide nothing.

use crate::fuzz::{BUGGY, REGRESSION, SWARM, contents, with_swarm};
use crate::sandbox::Room;
use serde_json::Value;

fn share(room: &Room, file: &str) -> Value {
    serde_json::from_str(&room.read(file)).expect("JSON")
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_few_seeds_spread_evenly_and_merge_into_the_result_of_one_machine() {
    for (words, code) in support::one_in(2, [("fuzz swarm.toml --seeds 7..+60", 0), (BUGGY, 1)]) {
        let (alone, room) = (with_swarm(), with_swarm());
        let whole = alone.run(&format!("{words} --junit report.xml")).ended(code);
        for at in 1..=4 {
            let options =
                format!("--shard {at}/4 --json s{at}.json --failures f{at} --format json");
            assert_eq!(room.run(&format!("{words} {options}")).json()["seeds"]["run"], 15);
        }
        let merged = room.run("merge s3.json s1.json s4.json s2.json --junit report.xml");
        assert_eq!(merged.ended(code).out, whole.out);
        assert_eq!(room.read("report.xml"), alone.read("report.xml"));
        assert_eq!(contents(&room, "failures"), contents(&alone, "failures"));
    }
}

/// Together they would leave out some seeds, and count others twice.
#[test]
fn a_share_of_ranges_does_not_merge_with_a_share_of_single_seeds() {
    let room = with_swarm();
    for at in 1..=2 {
        room.run(&format!("fuzz swarm.toml --seeds 8 --shard {at}/2 --json s{at}.json")).ended(0);
    }
    let mut stored = share(&room, "s2.json");
    stored["targets"][0].as_object_mut().expect("a target").remove("division");
    room.write("s2.json", stored.to_string());
    let said = room.run("merge s1.json s2.json").refused();
    assert!(said.err.contains("different searches"), "{}", said.err);
}

#[test]
fn a_regression_that_fails_in_the_shares_fails_the_merge() {
    let room = with_swarm();
    let required = format!("{REGRESSION}\n[expect.each]\nelections = \">= 1000\"\n");
    room.write("regressions/once-lost.toml", required);
    let words = "fuzz swarm.toml --seeds 8";
    let whole = room.run(&format!("{words} --junit whole.xml")).ended(1);
    assert!(whole.out.contains("FAILS AGAIN") && !whole.out.contains("HOLDS"), "{}", whole.out);
    for at in 1..=2 {
        room.run(&format!("{words} --shard {at}/2 --json s{at}.json")).ended(1);
    }
    let merged = room.run("merge s1.json s2.json --junit merged.xml -o all.json").ended(1);
    assert_eq!(merged.out, whole.out);
    assert_eq!(room.read("merged.xml"), room.read("whole.xml"));
    assert_eq!(room.run("merge all.json").ended(1).out, whole.out);
}

#[test]
fn the_merge_counts_the_runs_of_shares_that_went_further_than_the_first_cut() {
    let room = with_swarm();
    let words = "fuzz swarm.toml --seeds 100..120";
    room.run(&format!("{words} --shard 1/2 --json s1.json")).ended(0);
    room.run(&format!("{words} --shard 2/2 --json s2.json --max-time 0s")).ended(3);
    let hunt = &room.run("merge s1.json s2.json --format json").ended(0).json()["hunt"];
    assert_eq!((&hunt["cut"], &hunt["after-cut"]), (&101.into(), &9.into()), "{hunt}");
}

#[cfg(unix)]
#[test]
fn a_share_that_a_signal_ended_says_so_and_its_merge_does_not_pass() {
    use std::process::Stdio;
    let room = with_swarm();
    let words = "fuzz swarm.toml --bug ack-client-before-commit --max-time 1h --json s.json";
    let mut child = crate::fuzz::that_has_found(&room, words, Stdio::null());
    crate::sandbox::signal(&child, "TERM");
    child.wait().expect("over");
    // `splitbrain-slurm` looks for this text.
    assert!(room.read("s.json").contains("\"interrupted\":true"));

    room.run("fuzz swarm.toml --seeds 2 --json s.json").ended(0);
    room.run("merge s.json").ended(0);
    room.write(
        "s.json",
        room.read("s.json").replace("\"interrupted\":false", "\"interrupted\":true"),
    );
    let said = room.run("merge s.json").ended(130);
    assert!(said.err.contains("s.json: this shard was interrupted"), "{}", said.err);
}

#[cfg(unix)]
#[test]
fn the_second_scenario_does_not_wait_for_500_runs_of_the_first() {
    let room = with_swarm();
    room.write("slow.toml", SWARM.replace("\"3s\"", "\"60s\""));
    room.write(
        "broken.toml",
        SWARM.replace("[swarm]", "[swarm]\nraft.bugs = [[\"reply-before-fsync\"]]"),
    );
    let words = "fuzz slow.toml broken.toml --max-time 1h --format json";
    let mut child = crate::fuzz::that_has_found(&room, words, std::process::Stdio::piped());
    crate::sandbox::signal(&child, "TERM");
    let out = std::io::read_to_string(child.stdout.take().expect("a pipe")).expect("text");
    child.wait().expect("over");
    let slow: Value = serde_json::from_str(out.lines().next().expect("a line")).expect("JSON");
    assert!(slow["seeds"]["run"].as_u64().expect("a number") < 500, "{}", slow["seeds"]);
}

#[test]
fn a_scenario_without_a_run_fails_a_merge_and_shows_in_junit() {
    let room = with_swarm();
    room.write("other.toml", SWARM);
    room.run("fuzz swarm.toml --json ran.json").ended(0);
    room.run("fuzz other.toml --max-time 0s --json cut.json").ended(3);
    let said = room.run("merge ran.json cut.json --junit report.xml").ended(3);
    assert!(said.err.contains("other.toml: no run finished"), "{}", said.err);
    assert!(room.read("report.xml").contains("not judged: no run was completed</error>"));
}

#[test]
fn a_search_of_nothing_is_refused_and_what_is_left_out_is_named() {
    let room = with_swarm();
    let said = room.run("fuzz swarm.toml --protocol pbft").refused();
    assert!(said.err.contains("swarm.toml does not run pbft"), "{}", said.err);
    room.write("swarm.toml", format!("{SWARM}[expect.all]\nlatency.p99 = \"< 1h\"\n"));
    let said = room.run("fuzz swarm.toml --seeds 2 --regressions typo").refused();
    assert!(said.err.contains("typo does not exist"), "{}", said.err);
    room.run("fuzz swarm.toml --seeds 2 --junit report.xml").ended(0);
    assert!(room.read("report.xml").contains("<skipped>not judged: too few runs<"));
}

#[test]
fn a_search_and_its_shares_judge_what_is_expected_between_variants() {
    let room = Room::new();
    for (claim, code) in [("few > many", 1), ("few < many", 0)] {
        let text = format!(
            "title = 't'\nprotocol = 'raft'\nnodes = 3\nduration = '1s'\nseeds = 2\n\
             expect.between.messages = '{claim}'\n[variants]\nfew.nodes = 3\nmany.nodes = 7"
        );
        room.write("s.toml", text);
        let last = |words: &str| room.run(words).ended(code).json_lines().pop();
        let run = last("run s.toml --format json");
        assert_eq!(last("fuzz s.toml --format json --junit j.xml"), run);
        assert!(room.read("j.xml").contains("expected between"));
        for share in [1, 2] {
            room.run(&format!("fuzz s.toml --shard {share}/2 --json {share}.json")).ended(0);
        }
        assert_eq!(last("merge 1.json 2.json --format json"), run);
    }
}

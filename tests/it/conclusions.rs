//! Measures, counterexamples and warnings that once misled their readers. The inputs are in `conclusions/`.

use crate::compared::{overview, row};
use crate::sandbox::{Room, Said};
use crate::verdicts::flat;

fn run(command: &str) -> Said {
    let room = Room::new();
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/conclusions");
    for file in std::fs::read_dir(folder).expect("a folder").flatten() {
        room.write(
            &file.file_name().to_string_lossy(),
            std::fs::read(file.path()).expect("a file"),
        );
    }
    room.run(command)
}

/// Checks the exit code, and the parts that the output has. `^` marks its start, and `!` a part that it must not have.
#[track_caller]
pub fn says(command: &str, code: i32, parts: &[&str]) {
    has(run(command).ended(code), parts);
}

#[track_caller]
pub fn has(said: Said, parts: &[&str]) {
    // The columns of a diagram stand between the lines of a sentence.
    let text = format!("^{}", flat(&(said.out + &said.err).replace(['│', '★'], "")));
    for part in parts {
        assert_eq!(
            text.contains(part.trim_start_matches('!')),
            !part.starts_with('!'),
            "{part}: {text}"
        );
    }
}

/// The medians of a measure in a comparison.
fn medians(file: &str, measure: &str) -> Vec<u64> {
    let all =
        overview(&run(&format!("compare {file} --format json --show {measure}")).ended(0).json());
    row(&all, measure).iter().map(|cell| cell.values.expect(measure)[0]).collect()
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_an_undone_saga_is_no_success() {
    for file in ["saga-undone.toml", "saga-retry.toml"] {
        let [committed, rates] = ["committed", "throughput"].map(|measure| medians(file, measure));
        assert!(committed[0] != committed[1] && committed.is_sorted() == rates.is_sorted());
    }
    says(
        "run saga-one-order.toml",
        0,
        &[
            "rejected, cannot charge",
            "!operations that succeeded, per run 1",
            "step 1 (create the order) of saga 1.1",
        ],
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_harm_comes_first() {
    assert!(
        medians("two-leaders.toml", "leaders-overlap").iter().any(|time| *time > 7_000_000_000)
    );

    let text = flat(&run("run two-leaders.toml --seeds 1").ended(0).out);
    let (_, metrics) = text.split_once("Metrics p50").expect("a table");
    let overlap = "leaders-overlap time in which two nodes claim to lead, per run 7.";
    let (above, _) = metrics.split_once(overlap).expect(overlap);
    assert!(!above.contains(" ok ") && !above.contains(" latency "), "{text}");
}

#[test]
fn stale_answers_hide_no_outage() {
    says(
        "run stale-outage.toml --seeds 1",
        0,
        &["without a successful write 8.", "writes succeed again, after an outage of 8."],
    );
    says("run bully-dead.toml --seeds 1", 0, &["longest outage of a run: no request completes 5"]);
}

#[test]
fn a_repeated_answer_is_no_recovery_and_a_lone_view_change_is_shown() {
    let parts = ["n4 leaves its view and asks for view 1", "the primary of view 1", "!installs"];
    says("run pbft-lone-replica.toml --seed 2", 0, &parts);
    says(
        "run pbft-lone-replica.toml --seed 2 --show recovery",
        0,
        &["the last fault to a response 428ms"],
    );
}

#[test]
fn a_factor_is_that_of_the_medians() {
    let compared = run("compare raft pbft --seeds 6 --format json").ended(0).json();
    let all = |key: &str| compared[key].as_array().expect("a list").iter();
    let mut factors = 0;
    for ranking in all("rankings") {
        let Some(times) = ranking["apart"]["times"].as_f64() else { continue };
        let one =
            all("differences").find(|one| one["measure"] == ranking["measure"]).expect("medians");
        let [from, to] = ["from", "to"].map(|end| {
            let index = ranking["apart"][end].as_u64().expect("a place");
            one["medians"][index as usize].as_f64().expect("a median")
        });
        assert_eq!(times, to / from, "{ranking}");
        factors += 1;
    }
    assert!(factors > 5);
}

#[test]
fn only_elections_with_a_new_winner_count() {
    assert!(
        medians("one-link-down.toml --show messages-per-election", "messages-per-election")
            .contains(&8_000)
    );
    assert_eq!(medians("eight-nodes.toml", "elections"), [2, 2]);
    assert_eq!(run("run eight-nodes.toml").out.matches("becomes the leader").count(), 4);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_measures_can_be_chosen() {
    says("run votes.toml --seeds 1 --show retries", 0, &["max retries", "!latency"]);
    says("compare no-faults.toml --show latency.max", 0, &["More latency.max"]);
    says("compare no-faults.toml --show committed", 0, &["More committed - -"]);
    says("run votes.toml --show latncy", 2, &["did you mean `latency`"]);
    says("run votes.toml --show ok.p99", 2, &["write `ok`"]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_stories_have_the_facts_and_the_words_of_their_protocol() {
    says("run votes.toml --seed 8", 0, &["with votes from n3 and n5"]);
    let read = "replay raft/minority-leader --seed 0 --bug follower-read-own-commit";
    says(
        read,
        1,
        &["a read from its local state", "!after asking the leader", "!Done(", "!Refused("],
    );
    says(
        "explore paxos --bug own-value-despite-promises",
        1,
        &["for ballot 2.n1", "sends accept", "!election"],
    );
    says("explore 2pc --bug decide-before-force", 1, &["sends decision", "!leader"]);
    let steps = "replay eight-nodes.toml --protocol bully --seed 2 --show 1s..1.1s";
    says(steps, 0, &["cancels timer", "!election election", "!Silence"]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_what_has_no_effect_is_named_by_each_command() {
    for (command, seeds) in [("run", "--seeds 1"), ("fuzz", "--seeds 1"), ("replay", "--seed 0")] {
        // In one of its further seeds, the cut or the bug could have an effect.
        says(&format!("{command} idle-cut.toml {seeds}"), 0, &["it affected no message"]);
        let with_bug = |bug| format!("{command} votes.toml {seeds} --bug {bug}");
        says(&with_bug("raft/quorum-half"), 0, &["it never changed anything"]);
        says(&with_bug("zab/quorum-half"), 2, &["`zab/quorum-half`"]);
        says(&with_bug("vote-ignores-log"), 0, &["raft.pre-vote was changed to false"]);
    }
    says("run votes.toml --bug raft/quorum-half", 3, &["^NOT JUDGED", "it never changed anything"]);
    says("run idle-disk.toml", 3, &["did not use their disks"]);
    says("run idle-cut.toml", 3, &["^NOT JUDGED", "it affected no message"]);
}

#[test]
fn random_faults_without_an_effect_count_each_seed_once() {
    let entries = |seeds: &str| {
        let summary = run(&format!("run idle-random.toml {seeds} --format json")).ended(0).json();
        summary["no-effect"].as_array().expect("a list").clone()
    };
    let together = entries("--seeds 4");
    let alone: Vec<_> = (0..4).flat_map(|seed| entries(&format!("--seed {seed}"))).collect();

    assert!(
        together.iter().any(|entry| entry["fault"].is_null() && entry["times"].as_u64() > Some(4))
    );
    for entry in &together {
        let same = alone
            .iter()
            .filter(|one| ["fault", "kind", "why"].iter().all(|key| one[key] == entry[key]));
        assert_eq!(entry["seeds"], same.count(), "{entry}");
    }
}

#[test]
#[cfg(all(unix, feature = "programs"))]
fn a_key_that_needs_others_is_not_blamed_for_a_wrong_one() {
    says(
        "run participants-as-list.toml",
        2,
        &["expected text in quotes", "!no log pattern matches"],
    );
}

#[test]
fn doubtful_keys_are_noted() {
    says("check key-missing.jsonl", 3, &["give it a key too"]);
    says("check key-with-blank.jsonl", 0, &["only in spaces or quotes"]);
}

#[test]
#[cfg(all(unix, feature = "programs"))]
fn a_missing_interpreter_is_no_violation() {
    let room = Room::new();
    for line in ["#!/no/such-ruby\n", "#!/usr/bin/env such-ruby\n"] {
        room.write("node", line);
        let executable = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        std::fs::set_permissions(room.path("node"), executable).expect("a file");
        assert!(
            flat(&room.run("test -w echo --bin node").refused().err)
                .contains("ruby\", which is not installed")
        );
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_storm_of_retries_is_stopped() {
    says("run storm.toml --seeds 1", 3, &["^UNDECIDED", "`clients.timeout` (1ms)"]);
}

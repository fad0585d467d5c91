//! What every counterexample has, whatever has failed: its faults, one order of properties, and the engine's states.

use crate::sandbox::Room;
use base64::prelude::*;
use serde_json::{Value, json};

/// The data of a run's page.
pub fn page(room: &Room, file: &str) -> Value {
    let (before, after) = include_str!("../../reports/web/run.html").split_once("@@RUN@@").unwrap();
    let page = room.read(file);
    let packed = BASE64_STANDARD.decode(&page[before.len()..page.len() - after.len()]).unwrap();
    serde_json::from_reader(flate2::read::DeflateDecoder::new(&packed[..])).unwrap()
}

fn steps(page: &Value) -> &[Value] {
    page["failure"]["steps"].as_array().expect("a story")
}

fn caption(step: &Value) -> &str {
    step["caption"].as_str().expect("a caption")
}

/// A room with a scenario of `tests/it/stories`, as `run.toml`.
fn room_with(scenario: &str) -> Room {
    let room = Room::new();
    room.write("run.toml", scenario);
    room
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn sized_a_story_has_all_that_its_reduction_has_kept_and_leads_each_output() {
    let searches = [
        "2pc --bug locks-not-rebuilt",
        "bully --bug bully-recover-silently",
        "trip.toml",
        "paxos --bug duplicate-accepted-counted",
        "raft --bug session-auto-recreate",
        "saga --bug idem-key-per-attempt",
        "ring --bug ring-lost-message-not-missed",
    ];

    let mut faults = 0;
    let mut messages = 0;
    for search in support::one_in(2, searches) {
        let room = Room::new();
        room.write("trip.toml", include_str!("../released/d34c86ab/trip.toml"));
        let found = room.run(&format!("fuzz {search} --seeds 20 --format json --report p.html"));
        let found = found.ended(1).json();
        open_first_bug(&room, "p.html");
        let page = page(&room, "p.html");
        let file = page["head"]["scenario"].as_str().unwrap();

        // The file is that of the first violation. Its page, its replay and its run start with one property.
        let property = page["findings"][0]["property"].as_str().unwrap();
        let first =
            found["broken"].as_array().unwrap().iter().find(|found| found["promised"] == true);
        assert!(file.contains(first.unwrap()["property"].as_str().unwrap()), "{file}");
        for command in ["replay last".to_owned(), format!("run {file}")] {
            let text = room.run(&command).ended(1).out;
            let leads = |line: &str| line.starts_with(&format!("{property} failed at"));
            assert!(text.lines().take(6).any(leads), "{text}");
        }

        // The file says what the counterexample must have.
        let scenario: toml::Table = room.read(file).parse().unwrap();
        let list =
            |key| scenario.get(key).and_then(toml::Value::as_array).cloned().unwrap_or_default();
        let is_fault = |step: &&Value| step["lane"].is_null() && step["sign"] != "heal";
        assert_eq!(steps(&page).iter().filter(is_fault).count(), list("faults").len(), "{search}");

        for message in list("messages") {
            let (from, _) = message["link"].as_str().unwrap().split_once('>').unwrap();
            let marks = [" is lost", " late", " duplicated", " is damaged"];
            let shows =
                |text: &str| text.starts_with(from) && marks.iter().any(|mark| text.contains(mark));
            assert!(steps(&page).iter().map(caption).any(shows), "{search}: {message}");
        }

        faults += list("faults").len();
        messages += list("messages").len();
    }
    assert!(faults > 0 && messages > 0, "the reductions must keep something to show");
}

#[test]
fn a_step_that_runs_twice_shows_the_late_reply_and_the_retry() {
    let room = room_with(include_str!("counterexamples/late-reply.toml"));
    insta::assert_snapshot!(room.run("replay run.toml").ended(1).out);
}

#[test]
fn only_an_exercise_keeps_its_tables() {
    let shrunk = include_str!("counterexamples/late-reply.toml");
    let room = room_with(shrunk);
    room.write("exercise.toml", shrunk.replace("steps-once fails: reduced from", "An exercise on"));

    let tables = |words| {
        let text = room.run(words).ended(1).out;
        text.split_once("How it happened").expect("a story").1.contains("Cost by cause")
    };
    assert!(!tables("replay run.toml"));
    assert!(tables("replay run.toml --verbose"));
    assert!(tables("replay exercise.toml"));
}

#[test]
fn the_page_has_the_states_the_logs_and_the_disks_of_the_engine() {
    let room = room_with(include_str!("counterexamples/stale-voter.toml"));
    assert!(!room.run("replay run.toml --report p.html").ended(1).out.contains("HTML report:"));
    let page = page(&room, "p.html");

    // No effect has waited for the sync of term 5, so no step shows its end.
    let campaign = steps(&page)
        .iter()
        .find(|step| caption(step).starts_with("n2 gets n1's pre-vote-reply"))
        .unwrap();
    let disk = &campaign["node"]["disk"]["before"];
    assert!(disk["newest"].as_array().unwrap().contains(&json!("term 5 without a vote")), "{disk}");
    assert_eq!(disk["unsynced"], json!([]));

    // The crash has no length, but its node is down in its step.
    let crash = steps(&page).iter().find(|step| step["sign"] == "crash").unwrap();
    assert_eq!(crash["down"], json!([2]));

    let vote = steps(&page)
        .iter()
        .find(|step| caption(step).starts_with("n1 gets n2's request-vote"))
        .unwrap();
    let change = json!({ "name": "vote", "before": "n3", "after": "n2" });
    assert!(vote["node"]["fields"].as_array().unwrap().contains(&change), "{vote}");

    let length = |row: usize| {
        vote["logs"]["rows"][row]["cells"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|cell| !cell.is_null())
            .count()
    };
    assert_eq!([0, 1, 2].map(length), [8, 5, 8]);
}

#[test]
fn the_mark_is_the_first_step_that_the_run_without_the_bug_does_not_have() {
    let scenario = include_str!("counterexamples/stale-voter.toml");
    let room = room_with(scenario);
    room.write("sound.toml", scenario.replace("\"vote-ignores-log\"", ""));
    room.run("replay run.toml --report p.html --trace wrong.jsonl").ended(1);
    room.run("replay sound.toml --nearby 0 --trace right.jsonl").ended(0);

    let wrong = room.read("wrong.jsonl");
    let right = room.read("right.jsonl");
    let (first, _) =
        wrong.lines().zip(right.lines()).skip(1).find(|(wrong, right)| wrong != right).unwrap();
    let first: Value = serde_json::from_str(first).unwrap();

    let page = page(&room, "p.html");
    let mark = page["failure"]["difference"]["text"].as_str().expect("a mark");
    let at = results::Time(first["at-ns"].as_u64().unwrap()).short();
    let node = first["node"].as_str().unwrap();
    assert!(mark.contains(&at) && mark.contains(&format!(": {node} gets")), "{mark}: {first}");
}

#[test]
fn a_long_story_keeps_the_retry_of_a_late_request() {
    let room = room_with(include_str!("counterexamples/late-request.toml"));
    room.run("replay run.toml --report p.html").ended(1);

    let page = page(&room, "p.html");
    let mut captions = steps(&page).iter().map(caption);
    for part in ["ms late", "n1 gets no reply in time", "n2 gets n1's late command"] {
        assert!(captions.any(|text| text.contains(part)), "{part}");
    }
}

/// The page of the shrunk failure of a planted bug.
fn shrunk(search: &str) -> Value {
    let room = Room::new();
    room.run(&format!("fuzz {search} --seeds 12 --report p.html")).ended(1);
    page(&room, "p.html")
}

#[test]
fn a_node_that_gives_up_says_why_after_the_messages_that_it_has_lost() {
    let room = room_with(include_str!("counterexamples/gives-up.toml"));
    let text = room.run("run run.toml").ended(1).out;
    insta::assert_snapshot!(text.split("\nOperations").next().unwrap());
}

#[test]
fn a_small_run_shows_what_a_node_drops_and_what_a_crashed_one_has_stored() {
    let room = room_with(
        r#"title = "The winner crashes"
           protocol = "ring"
           nodes = 3
           seeds = 1
           duration = "5s"
           ring.algorithm = "chang-roberts"
           network.delay = "5ms"
           faults = [{ at = "1s", timeout = "n3" }, { at = "1.002s", crash = "n3", for = "forever" }]"#,
    );
    let text = room.run("run run.toml").ended(0).out;
    assert!(text.contains("drops the candidate n3, because it has gone around"), "{text}");

    let room = room_with(
        r#"title = "The coordinator crashes"
           protocol = "2pc"
           nodes = 3
           seeds = 1
           duration = "5s"
           operations = [{ at = "100ms", do = "transfer 1 2 50 @ n1" }]
           faults = [{ on = { event = "sends decision", before = true }, crash = "n1", for = "1s" }]"#,
    );
    let run = room.run("run run.toml --format json").ended(0).json();
    let coordinator = run["small-run"]["states"][0]["nodes"][0].as_str().unwrap();
    assert!(coordinator.ends_with("the commit record of 1.1"), "{coordinator}");
}

#[test]
fn a_lost_vote_is_shown_without_the_replication_that_follows_it() {
    let page = shrunk("raft --bug vote-not-persisted");
    let captions = Vec::from_iter(steps(&page).iter().map(caption));
    assert!(
        captions.iter().any(|text| text.contains("votes for") && text.contains("without a vote")),
        "{captions:?}"
    );
    assert!(captions.last().unwrap().ends_with("→ none"), "{captions:?}");

    let arrows = page["failure"]["arrows"].as_array().unwrap();
    assert!(
        arrows.iter().all(|arrow| !arrow["kind"].as_str().unwrap().starts_with("append")),
        "{captions:?}"
    );
}

#[test]
fn a_response_that_leaves_before_its_fsync_is_marked_whatever_the_violation_says() {
    let page = shrunk("2pc --bug reply-before-decision");
    let why = page["findings"][0]["why"].as_str().unwrap();
    assert!(!why.contains("disk") && !why.contains("sync"), "{why}");

    let last = caption(steps(&page).last().unwrap());
    assert!(last.ends_with("before the fsync of the commit record of 1.1"), "{last}");
}

#[test]
fn two_outcomes_of_a_transaction_are_shown_without_the_later_transactions() {
    let room = room_with(
        r#"title = "A participant is cut off"
           protocol = "2pc"
           nodes = 3
           seeds = 1
           duration = "6s"
           clients = { count = 2 }
           faults = [{ at = "1s", cut = "n1 > n2", for = "3s" }]"#,
    );
    let text = room.run("run run.toml --bug timeout-abort-when-prepared").ended(1).out;
    let counterexample = String::from_iter(text.split("\n\n").take(4));
    assert!(counterexample.contains("How it happened"), "{counterexample}");
    assert!(counterexample.contains("n2 aborted transaction 1.43"), "{counterexample}");
    assert!(
        !counterexample.contains("1.44") && !counterexample.contains("1.45"),
        "{counterexample}"
    );
}

#[test]
fn the_early_response_is_shown_in_a_run_with_a_split_vote() {
    let room = room_with(
        r#"title = "The leader is cut off"
           protocol = "raft"
           nodes = 3
           duration = "5s"
           clients = { count = 2, load = "register" }
           faults = [{ at = "1s", cut = "leader | rest", for = "2s" }]"#,
    );
    room.run("replay run.toml --seed 4 --bug ack-client-before-commit --report p.html").ended(1);
    let page = page(&room, "p.html");
    let captions = Vec::from_iter(steps(&page).iter().map(caption));
    let responds = |text: &&str| text.contains("appends") && text.contains("responds to");
    assert!(captions.iter().any(responds), "{captions:?}");
}

/// Replaces a page that has a table of bugs by the counterexample of the first.
fn open_first_bug(room: &Room, file: &str) {
    if let Some(link) = room.read(file).split("data-page=\"").nth(1) {
        let (packed, _) = link.split_once('"').expect("an attribute");
        room.write(file, BASE64_STANDARD.decode(packed).expect("base64"));
    }
}

#[test]
fn the_steps_of_a_ring_election_have_the_state_of_their_node() {
    let page = shrunk("ring --bug ring-list-duplicate");
    let mut fields = steps(&page).iter().map(|step| &step["node"]["fields"][0]);
    assert!(fields.clone().all(|field| field["name"] == "state"), "{page}");
    assert!(fields.any(|field| field["before"] != field["after"]), "{page}");
}

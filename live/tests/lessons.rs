//! Every lesson runs, each of its texts appears, and so does what it proposes to try next.

use serde_json::{Value, json};

fn answer(asked: &Value) -> Value {
    let answer = live::answer(protocols::all(), "splitbrain", asked.to_string().as_bytes(), &());
    let answer = answer.unwrap_or_else(|why| panic!("{asked}: {why}"));
    serde_json::from_slice(&answer).expect("JSON")
}

#[test]
fn all_texts_of_a_lesson_appear_in_their_order() {
    for lesson in live::lessons::all() {
        let name = lesson.name;
        let run = answer(&json!({ "lesson": name }));
        let captions = run["beside"]["captions"].as_array().expect("a list");
        let times: Vec<_> = captions.iter().map(|caption| caption["at"].as_u64()).collect();
        assert!(times.len() >= 3 && times.iter().all(Option::is_some), "{name}: {times:?}");
        // Continue stops once at each time.
        assert!(times.is_sorted_by(|earlier, later| earlier < later), "{name}: {times:?}");
        for caption in captions {
            let text = caption["text"].as_str().expect("a text");
            assert!(text.split(' ').count() <= 30, "{name} has a long text: {text}");
        }
    }
}

#[test]
fn what_a_lesson_proposes_changes_its_run() {
    for lesson in live::lessons::all() {
        let name = lesson.name;
        let [before, after] =
            [false, true].map(|next| answer(&json!({ "lesson": name, "next": next })));
        assert_ne!(before["beside"]["scenario"], after["beside"]["scenario"], "{name}");
        assert_ne!(before["run"]["head"]["digest"], after["run"]["head"]["digest"], "{name}");
    }
}

#[test]
fn the_playground_has_a_lesson_for_each_algorithm_and_all_its_first_examples() {
    for (protocol, _) in live::editor::ALGORITHMS {
        assert!(live::lessons::first_of(protocol).is_some(), "{protocol}");
    }
    for (name, text) in live::editor::FIRST {
        let read = scenarios::format::read(text.as_bytes(), name, &protocols::all());
        read.unwrap_or_else(|problems| panic!("{problems}"));
    }
}

/// The label of each node when a caption of a lesson appears, from 1.
fn labels_at(lesson: &str, caption: usize) -> Vec<String> {
    let run = answer(&json!({ "lesson": lesson }));
    let time = run["beside"]["captions"][caption - 1]["at"].as_u64().expect("a time");

    let mut now = 0;
    let mut steps = 0;
    for later in run["run"]["steps"]["at"].as_array().expect("a list") {
        now += later.as_u64().expect("a time");
        steps += u64::from(now <= time);
    }

    let mut labels = Vec::new();
    for changes in run["labels"].as_array().expect("a list") {
        let changes = changes.as_array().expect("a list");
        let last = changes.iter().rfind(|change| change[0].as_u64() < Some(steps));
        labels.push(last.and_then(|change| change[1].as_str()).unwrap_or_default().to_owned());
    }
    labels
}

#[test]
fn the_labels_show_what_a_caption_says() {
    let in_doubt = "in doubt, holds locks";
    for (lesson, caption, node, label) in [
        ("two-phase-blocks", 4, 2, in_doubt),
        ("two-phase-blocks", 4, 4, in_doubt),
        ("two-phase-blocks", 6, 2, "idle, has aborted 1.6"),
        ("saga-undo", 2, 3, "1.1: step 2 done"),
        ("saga-undo", 3, 4, "1.1: step 3 refused"),
        ("saga-undo", 4, 3, "1.1: step 2 undone"),
        ("rival-proposers", 4, 2, "promised 1.n3"),
        ("rival-proposers", 5, 3, "proposes 5 in 1.n3"),
        ("forgotten-vote", 2, 3, "voted for n5"),
        ("add-server", 1, 4, "has no vote"),
        ("bully", 4, 4, ""),
    ] {
        assert_eq!(labels_at(lesson, caption)[node - 1], label, "{lesson}, caption {caption}");
    }
}

#[test]
fn a_click_makes_a_node_lie() {
    let scenario = live::example(protocols::all().get("pbft").expect("PBFT"));
    let lie = json!({ "id": 1, "at": 1_000_000, "verb": "lie", "nodes": [0] });
    let run = answer(&json!({ "scenario": scenario, "acts": [lie] }));

    let fault = &run["run"]["faults"][0];
    assert!(run["lying"].as_array().expect("a list").contains(&fault["kind"]), "{fault}");
    assert_eq!(fault["hit"], json!([0]));
    assert_eq!(run["run"]["head"]["verdict"], "holds");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_each_free_cluster_keeps_its_promises_without_faults() {
    let catalogue = protocols::all();
    let lessons = serde_json::to_value(live::lessons::listed(catalogue)).expect("JSON");
    let lessons = lessons.as_array().expect("a list");
    let mut names = Vec::from_iter(lessons.iter().filter_map(|lesson| lesson["protocol"].as_str()));
    names.extend(live::editor::ALGORITHMS.map(|(name, _)| name));
    names.sort_unstable();
    names.dedup();

    for name in names {
        let scenario = live::example(catalogue.get(name).expect("a protocol"));
        for seed in 1..=5 {
            let run = answer(&json!({ "scenario": scenario, "seed": seed }));
            assert_eq!(run["run"]["head"]["verdict"], "holds", "{name}, seed {seed}");

            // Some stores are not linearizable by design. But the network must not cost any protocol a promise.
            let why = run["beside"]["not_promised"].as_str();
            let is_by_design = |why: &str| why.ends_with("with these options, even without faults");
            assert!(why.is_none_or(is_by_design), "{name}, seed {seed}: {why:?}");
        }
    }
}

#[test]
fn a_failure_without_a_promise_gets_the_reason_of_the_terminal() {
    let ring = live::example(protocols::all().get("ring").expect("Ring"));
    let run = answer(&json!({ "scenario": ring.replace("4ms..9ms", "8ms..18ms") }));

    let why = run["beside"]["not_promised"].as_str().expect("a reason");
    assert!(why.contains("one-leader") && why.contains("messages take up to 18ms"), "{why}");
}

#[test]
fn a_restarted_service_does_not_seem_to_repeat_its_work() {
    let scenario = r#"
title      = "A restart after the saga"
protocol   = "saga"
nodes      = 5
duration   = "1s"
network    = { delay = "5ms" }
operations = [{ at = "100ms", do = "place 1 by 3 for 1 of 1 to 5" }]
faults     = [{ at = "500ms", crash = "n2", for = "100ms" }]
"#;
    let run = answer(&json!({ "scenario": scenario }));

    let sentences = run["sentences"].as_array().expect("a list");
    assert!(sentences.iter().any(|sentence| sentence["words"] == "n2 restarts"), "{sentences:?}");
}

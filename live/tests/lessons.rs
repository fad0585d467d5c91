//! Every lesson runs, each of its texts appears, and so does what it proposes to try next.

use serde_json::{Value, json};

fn answer(asked: &Value) -> Value {
    let answer =
        live::answer(protocols::all(), "splitbrain", asked.to_string().as_bytes(), &|| true);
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
        assert!(times.is_sorted(), "{name}: {times:?}");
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

//! What the page gets to know of stores and clients, and what it keeps of a scenario.

use runner::run::{Extras, Runner};
use serde_json::{Value, json};

fn answer(asked: &Value) -> Value {
    let answer = live::answer(protocols::all(), "splitbrain", asked.to_string().as_bytes(), &());
    let answer = answer.unwrap_or_else(|why| panic!("{asked}: {why}"));
    serde_json::from_slice(&answer).expect("JSON")
}

fn scenario(protocol: &str, more: &str) -> String {
    format!(
        "title = \"A test\"\nprotocol = {protocol:?}\nnodes = 3\nduration = \"3s\"\nseed = 1\n{more}"
    )
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

#[test]
fn stores_are_keys_and_values_and_holders_know_their_expiry() {
    let workers = "[clients]\ncount = 3\nload = \"lock\"\n";
    for (protocol, groups) in [
        ("etcd", ["keys", "leases"]),
        ("etcd-recipes", ["keys", "leases"]),
        ("zookeeper", ["nodes", "sessions"]),
        ("keeper", ["nodes", "sessions"]),
        ("zookeeper-recipes", ["nodes", "sessions"]),
        ("consul", ["keys", "members"]),
        ("lock-service", ["keys"; 2]),
        ("redis", ["keys"; 2]),
        ("redlock", ["keys"; 2]),
    ] {
        let run = answer(&json!({ "scenario": scenario(protocol, workers) }));
        let (rows, changes) = (list(&run["statuses"]["rows"]), list(&run["statuses"]["changes"]));
        for group in groups {
            assert!(rows.iter().any(|row| row[0] == group), "{protocol} has no {group}");
        }
        for text in rows.iter().chain(changes.iter().map(|one| &one["words"])).map(Value::to_string)
        {
            assert!(!text.contains(" { ") && !text.contains("Span("), "{protocol}: {text}");
        }
        let has_time = |one: &Value| one["expires"].as_u64() > one["at"].as_u64();
        assert!(changes.iter().any(|one| one["role"] == "worker" && has_time(one)), "{protocol}");
        assert!(changes.iter().any(|one| one["role"] == "database"), "{protocol}");
        assert!(!list(&run["statuses"]["writes"]).is_empty(), "{protocol}");
    }
}

/// The digest of a scenario that the page has never seen.
fn digest(text: &str) -> String {
    let catalogue = protocols::all();
    let scenario = scenarios::format::read(text.as_bytes(), "test", &catalogue);
    let scenario = scenario.unwrap_or_else(|problems| panic!("{}", problems.render(false)));
    let (one, subject) = scenario.members().next().expect("a protocol");
    let runner = Runner::new(catalogue, "test", one, subject, &[]).expect("a runner");
    let case = runner.case(1);
    let job = case.job(Extras::default());
    format!("{:016x}", runner.protocol().run(&job, &()).outcome.digest)
}

#[test]
fn products_and_added_options_survive_a_click_and_showing_changes_no_run() {
    let pause = json!([{ "id": 1, "at": 1_000_000_000, "verb": "pause", "nodes": [0] }]);
    let fault = "faults = [{ id = 1, at = \"1s\", pause = \"n1\" }]\n";
    let mut cases = vec![("etcd", "[clients]\nbackoff = \"70ms..90ms\"\n".to_owned(), "backoff")];
    for entry in protocols::all().iter() {
        let like = |name| (entry.name(), format!("like = {name:?}\n"), name);
        cases.extend(entry.format().products().iter().map(|product| like(product.name)));
    }
    for (protocol, keys, word) in cases {
        let clicked = answer(&json!({ "scenario": scenario(protocol, &keys), "acts": pause }));
        let saved = clicked["beside"]["scenario"].as_str().expect("a text");
        assert!(saved.contains(word), "{saved}");
        let shown = clicked["run"]["head"]["digest"].as_str().expect("a digest");
        let direct = digest(&scenario(protocol, &format!("{fault}{keys}")));
        assert!(!shown.is_empty() && direct.starts_with(shown), "{keys}: {direct} {shown}");
    }
}

#[test]
fn a_catalogue_lists_only_the_lessons_of_its_protocols() {
    let listed = json!(live::lessons::listed(protocols::coordination::all()));
    let names: Vec<_> = list(&listed).iter().map(|lesson| &lesson["name"]).collect();
    assert_eq!(names, ["expired-lock"]);
}

#[test]
fn the_false_suspicion_lasts_until_the_last_text_of_its_lesson() {
    let run = answer(&json!({ "lesson": "false-suspicion" }));
    let last = list(&run["beside"]["captions"]).last().expect("a text");
    let end = last["at"].as_u64().expect("a time");
    let rows = list(&run["statuses"]["rows"]);
    let suspects = |time: u64| {
        let changes = list(&run["statuses"]["changes"]).iter().rev();
        let latest = |lane: u64| {
            changes.clone().find(|one| one["lane"] == lane && one["at"].as_u64() <= Some(time))
        };
        let shown = (0..5).filter_map(latest).flat_map(|one| list(&one["rows"]));
        shown.filter(|row| rows[row.as_u64().expect("a place") as usize][2] == "suspect").count()
    };
    assert_eq!((suspects(end - 2_000), suspects(end)), (1, 0));
}

#[test]
fn the_page_judges_the_requirements_of_a_run_as_the_command_does() {
    let crash = "faults = [{ at = \"1s\", crash = \"leader\", for = \"1s\" }]\n";
    let mut seen = Vec::new();
    for limit in ["1ms", "100ms", "5s"] {
        let text = scenario("raft", &format!("{crash}expect.each.failover.max = \"< {limit}\"\n"));
        let read = scenarios::format::read(text.as_bytes(), "a", &protocols::all()).expect("valid");
        let runner =
            Runner::new(protocols::all(), "a", &read, &read.subjects[0], &[]).expect("Raft");
        let summary = runner.run_all(1..2, &Default::default(), &|_, _| ());
        let shown = answer(&json!({ "scenario": text }));
        let met = &list(&shown["beside"]["requirements"])[0]["met"];
        assert_eq!(*met, json!(summary.expectations[0].met), "{limit}");
        seen.push(met.clone());
    }
    assert!(seen.contains(&json!(true)) && seen.contains(&json!(false)));
}

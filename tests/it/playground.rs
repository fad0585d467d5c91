//! Each choice in the short lists of the playground works. The commands are those that its buttons type.

#![cfg(unix)]

use crate::sandbox::Room;
use live::offers::{OFFERS, Offer};
use serde_json::{Value, json};

/// The texts of the short list of an algorithm: its lessons, its free cluster, and its examples.
fn scenarios_of(offer: &Offer) -> Vec<String> {
    let lessons = json!(live::lessons::listed(protocols::all()));
    let own = list(&lessons).iter().filter(|lesson| lesson["protocol"] == offer.algorithm);
    let own = Vec::from_iter(own);

    let mut texts = vec![text(&own[0]["cluster"]).to_owned(), example(offer.search)];
    texts.extend(own.iter().map(|lesson| text(&lesson["scenarios"][0]).to_owned()));
    texts.extend(offer.examples.iter().map(|(name, _)| example(name)));
    texts
}

fn example(name: &str) -> String {
    let first = live::editor::FIRST.iter().find(|(other, _)| *other == name).map(|(_, text)| *text);
    let built_in = || scenarios::library::named(name).map(|built_in| built_in.text);

    first.or_else(built_in).unwrap_or_else(|| panic!("there is no example {name}")).to_owned()
}

/// What the engine of the page offers for a scenario.
fn choices(room: &Room, scenario: &str) -> Value {
    checked(room, scenario)["choices"].clone()
}

fn checked(room: &Room, scenario: &str) -> Value {
    room.write("scenario.toml", scenario);
    let path = room.path("scenario.toml");

    let checked = splitbrain::in_page::check(protocols::all(), &path.to_string_lossy());
    let checked: Value = serde_json::from_str(&checked).expect("JSON");
    assert_eq!(checked["problems"], json!([]), "{scenario}");
    checked
}

fn words<'a>(command: &'a Value, more: &[&'a str]) -> Vec<&'a str> {
    text(&command["line"]).split(' ').chain(more.iter().copied()).collect()
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

#[test]
fn each_algorithm_has_an_offer() {
    let offered = Vec::from_iter(OFFERS.iter().map(|offer| offer.algorithm));
    assert_eq!(offered, live::editor::ALGORITHMS.map(|(name, _)| name));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn sized_each_offered_bug_is_found_and_reduced() {
    let bugs = OFFERS.iter().flat_map(|offer| offer.bugs.map(|(bug, _)| (offer, bug)));

    for (offer, bug) in support::one_in(12, bugs) {
        let room = Room::new();
        let search = &choices(&room, &example(offer.search))["search"];
        let options = ["--seeds", text(&search["seeds"]), "--bug", bug, "--format", "json"];
        let found = room.run_words(&words(search, &options)).ended(1).json();
        assert_eq!(found["verdict"], "broken", "{bug}");

        let files = room.files("failures");
        assert!(
            files.iter().any(|file| file.ends_with(".toml")),
            "{bug} is not reduced: {files:?}"
        );
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn sized_no_offered_scenario_or_rival_is_refused() {
    let all =
        OFFERS.iter().flat_map(|offer| scenarios_of(offer).into_iter().map(move |it| (offer, it)));

    for (offer, scenario) in support::one_in(9, all) {
        let room = Room::new();
        let checked = checked(&room, &scenario);
        let choices = &checked["choices"];
        assert_eq!(choices["algorithm"], offer.algorithm, "{scenario}");

        // A scenario with variants compares these.
        let rivals = list(&choices["rivals"]);
        let names = Vec::from_iter(rivals.iter().map(|rival| text(&rival["name"])));
        assert!(names == [""] || names.starts_with(offer.rivals), "{names:?} for {scenario}");

        let short = rivals.iter().take(offer.rivals.len()).map(|rival| &rival["compare"]);
        // Only some forms of an algorithm have its bugs.
        let (bug, _) = offer.bugs[0];
        let mut options = vec!["--seeds", "1", "--quiet"];
        if list(&checked["bugs"]).iter().any(|known| known[0] == bug) {
            options.extend(["--bug", bug]);
        }

        for command in short.chain([&choices["run"], &choices["search"]]) {
            let said = room.run_words(&words(command, &options));
            assert!(matches!(said.code, Some(0 | 1 | 3)), "{command}\n{scenario}\n{}", said.err);
        }
    }
}

#[test]
fn a_rival_that_cannot_run_the_scenario_gets_a_standard_one() {
    let room = Room::new();
    let rival = |scenario: &str| choices(&room, scenario)["rivals"][0].clone();

    let fitting = rival(&example("first"));
    assert_eq!(fitting["is_standard"], false);
    assert!(text(&fitting["file"]).ends_with("scenario.toml+multi-paxos"), "{fitting}");

    // Only Raft has this message.
    let own = "title = \"Votes\"\nprotocol = \"raft\"\nnodes = 3\nduration = \"2s\"\n\
               faults = [{ on = { event = \"sends vote\" }, crash = \"doer\", for = \"1s\" }]\n";
    let standard = rival(own);
    assert_eq!(standard["is_standard"], true);
    assert_eq!(standard["compare"]["line"], "compare raft multi-paxos");
}

#[test]
fn a_single_seed_becomes_many_unless_it_is_that_of_a_failure() {
    let room = Room::new();
    let seeds = |title: &str| {
        let scenario = format!(
            "title = {title:?}\nprotocol = \"raft\"\nnodes = 3\nduration = \"2s\"\nseed = 7\n"
        );
        choices(&room, &scenario)["run"]["seeds"].clone()
    };

    assert_eq!(seeds("A lesson"), "7..27");
    assert_eq!(seeds("election-safety fails: shrunk from raft/swarm"), "7..8");
    // Older versions wrote this title.
    assert_eq!(seeds("election-safety fails: reduced from raft/swarm"), "7..8");
}

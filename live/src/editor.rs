//! The algorithms and examples that the playground offers.

use crate::offers::algorithm_of;
use harness::Catalogue;
use scenarios::format;
use scenarios::library::{LIBRARY, TOPICS, topic};
use serde::Serialize;

/// The protocols that the playground offers first, with their titles. Each has a lesson.
pub const ALGORITHMS: [(&str, &str); 8] = [
    ("raft", "Raft"),
    ("multi-paxos", "Multi-Paxos"),
    ("paxos", "Paxos"),
    ("pbft", "PBFT"),
    ("bully", "Bully"),
    ("ring", "Ring"),
    ("two-phase-commit", "Two-phase commit"),
    ("saga", "Saga"),
];

/// Examples with comments for a user who has only the page, by name.
pub const FIRST: [(&str, &str); 4] = [
    ("first", include_str!("../examples/first.toml")),
    ("exercise", include_str!("../examples/exercise.toml")),
    ("planted-bug", include_str!("../examples/planted-bug.toml")),
    ("placements", include_str!("../examples/placements.toml")),
];

/// A scenario in the list of the editor.
#[derive(Debug, Serialize)]
pub struct Example {
    /// The heading under which it stands.
    group: &'static str,
    name: &'static str,
    title: String,
    /// The algorithms that it runs.
    algorithms: Vec<&'static str>,
    text: &'static str,
}

/// The first examples, and then all built-in scenarios that the protocols of a catalogue can run.
pub fn examples(catalogue: Catalogue) -> Vec<Example> {
    let mut all = Vec::from_iter(FIRST.map(|(name, text)| ("Start here", name, text)));
    for group in TOPICS.iter().map(|topic| topic.question) {
        let own = LIBRARY
            .iter()
            .filter(|built_in| topic(built_in.name).is_some_and(|topic| topic.question == group));
        all.extend(own.map(|built_in| (group, built_in.name, built_in.text)));
    }

    let read = |(group, name, text): (_, _, &'static str)| {
        let scenario = format::read(text.as_bytes(), name, &catalogue).ok()?;
        let protocols = scenario.members().map(|(_, subject)| subject.protocol.as_str());
        let algorithms = protocols.filter_map(algorithm_of).collect();
        Some(Example { group, name, title: scenario.title, algorithms, text })
    };
    all.into_iter().filter_map(read).collect()
}

/// The value of `protocol` in a scenario, also if no catalogue has this protocol.
pub fn protocol_of(scenario: &str) -> Option<String> {
    let table: toml::Table = scenario.parse().ok()?;
    Some(table.get("protocol")?.as_str()?.to_owned())
}

//! Lessons: scenarios with a question and with texts that appear as events happen.
//!
//! Each lesson is two files in `lessons/`: `NAME.toml`, which is a scenario like any other, and `NAME.lesson.toml`.

use crate::captions::Waiting;
use harness::Catalogue;
use serde::{Deserialize, Serialize};

/// A lesson that ships.
pub struct BuiltIn {
    /// Its name, as in the address of the page.
    pub name: &'static str,
    scenario: &'static str,
    text: &'static str,
}

macro_rules! built_in {
    ($($name:literal)*) => {
        [$(BuiltIn {
            name: $name,
            scenario: include_str!(concat!("../lessons/", $name, ".toml")),
            text: include_str!(concat!("../lessons/", $name, ".lesson.toml")),
        }),*]
    };
}

/// The first lessons. [`all`] also has the others.
pub static BUILT_IN: [BuiltIn; 14] = built_in! {
    "elect" "kill-leader" "minority" "two-then-three" "split-votes" "random-timeouts" "log-repair" "add-server"
    "forgotten-vote" "pbft-liar" "two-phase-blocks" "saga-undo" "bully" "ring"
};

/// The other lessons. They stand apart because the length of `BUILT_IN` is part of its type.
static OTHERS: [BuiltIn; 6] = built_in! {
    "rival-proposers" "chosen-stays" "one-prepare" "expired-lock" "stale-read" "false-suspicion"
};

/// All lessons, in the order in which the page lists them.
pub fn all() -> impl Iterator<Item = &'static BuiltIn> {
    BUILT_IN.iter().chain(&OTHERS)
}

/// The text of a lesson.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Text {
    /// The question that it answers.
    question: String,
    captions: Vec<Waiting>,
    next: Next,
}

/// What to try next: a change of the scenario.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Next {
    text: String,
    replace: String,
    with: String,
}

/// A lesson with its text.
pub struct Lesson {
    built_in: &'static BuiltIn,
    text: Text,
}

/// What the page lists of a lesson.
#[derive(Debug, Serialize)]
pub struct Listed {
    name: &'static str,
    protocol: String,
    title: String,
    question: String,
    next: String,
    /// Its scenario as it is, and with the proposed change.
    scenarios: [String; 2],
    /// A scenario of its protocol without faults.
    cluster: String,
}

/// The lesson with this name.
pub fn named(name: &str) -> Option<Lesson> {
    all().find(|lesson| lesson.name == name).and_then(BuiltIn::read)
}

/// The lessons whose protocols a catalogue has.
pub fn listed(catalogue: Catalogue) -> Vec<Listed> {
    let mut listed = Vec::new();
    for lesson in all().filter_map(BuiltIn::read) {
        let protocol = lesson.top("protocol").unwrap_or_default();
        let Some(entry) = catalogue.get(&protocol) else { continue };

        listed.push(Listed {
            name: lesson.built_in.name,
            protocol,
            title: lesson.top("title").unwrap_or_default(),
            scenarios: [lesson.scenario(false), lesson.scenario(true)],
            cluster: crate::example(entry),
            question: lesson.text.question,
            next: lesson.text.next.text,
        });
    }
    listed
}

/// The first lesson about a protocol.
pub fn first_of(protocol: &str) -> Option<&'static str> {
    let mut lessons = all().filter_map(BuiltIn::read);
    lessons
        .find(|lesson| lesson.top("protocol").as_deref() == Some(protocol))
        .map(|lesson| lesson.built_in.name)
}

impl BuiltIn {
    fn read(&'static self) -> Option<Lesson> {
        // By way of a table, the parser is not compiled again for each type.
        let table: toml::Table = self.text.parse().ok()?;
        let text = table.try_into().ok()?;
        Some(Lesson { built_in: self, text })
    }
}

impl Lesson {
    /// Its scenario, with the proposed change if `next` is set.
    pub fn scenario(&self, next: bool) -> String {
        let Next { replace, with, .. } = &self.text.next;
        match next {
            true => self.built_in.scenario.replacen(replace, with, 1),
            false => self.built_in.scenario.to_owned(),
        }
    }

    pub(crate) fn captions(&self) -> &[Waiting] {
        &self.text.captions
    }

    /// The value of a key at the top of its scenario.
    fn top(&self, key: &str) -> Option<String> {
        let scenario: toml::Table = self.built_in.scenario.parse().ok()?;
        Some(scenario.get(key)?.as_str()?.to_owned())
    }
}

//! The section `[known-failures]`.

use super::expect::Known;
use super::problem::{Diagnostics, Draft};
use super::value::{Value, read};
use harness::catalogue::Section;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use toml::Spanned;
use toml::de::DeValue;

/// By name.
pub(crate) type KnownFailures = BTreeMap<String, Accepted>;

/// Options, by the name of their protocol.
pub type Avoid = BTreeMap<String, Section>;

/// A failure that you have accepted, so that it does not fail the build. A failure must match every key of the entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Accepted {
    /// The name of the property, test or assertion that fails.
    pub property: String,
    /// Why you accept the failure, such as a link to the bug report.
    pub reason: String,
    /// A stored failure of this bug, such as its shrunk scenario. The entry then accepts each run whose earliest
    /// violation is of `property`, but only as long as the witness fails. The path starts at the current folder.
    pub witness: Option<String>,
    /// Options that avoid the bug, such as `avoid.raft.reads = "log"`. The entry accepts a run only if it passes with
    /// them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub avoid: Avoid,
    /// For a test: its command, as written in `[server.test]`. Without this key, the entry matches no test command.
    pub command: Option<String>,
    /// The fingerprint of the failure: the six hexadecimal digits at the end of the name of its failure file.
    pub fingerprint: Option<String>,
    /// Text that the description of the violation must contain. If that includes a server's output, only the lines
    /// from its last error on are searched, and none after which the server kept running.
    pub message: Option<String>,
    /// Text that some node must have logged before the violation.
    pub log: Option<String>,
}

/// Reads the section, and reports entries that would accept too much or nothing.
pub(super) fn section(
    value: Value<'_>,
    known: &Known<'_>,
    found: &mut Diagnostics,
) -> KnownFailures {
    const HELP: &str = "write [known-failures.NAME] for each failure, and its keys below it";

    let mut all = KnownFailures::new();
    let span = value.span();
    let DeValue::Table(table) = value.into_inner() else {
        found.say(Draft::at(span, "each known failure needs a name").help(HELP));
        return all;
    };

    // Each entry is a table under its name.
    for (name, value) in table {
        let Some(keys) = value.get_ref().as_table() else {
            found.say(Draft::at(name.span(), "each known failure needs a name").help(HELP));
            break;
        };
        let place_of = |key| keys.get(key).map_or(name.span(), Spanned::span);
        let Some(entry) = read::<Accepted>(value.clone(), found) else { continue };

        // An error points to the key that it is about, or else to the name of the entry.
        known.has_property(&Spanned::new(place_of("property"), entry.property.clone()), found);
        if let Some((key, message, help)) = entry.mistake() {
            found.say(Draft::at(place_of(key), message).help(help));
        }
        all.insert(name.into_inner().into_owned(), entry);
    }
    all
}

impl Accepted {
    /// Whether further runs decide what it accepts.
    pub fn has_experiment(&self) -> bool {
        self.witness.is_some() || !self.avoid.is_empty()
    }

    /// The key, what is wrong, and what to write.
    fn mistake(&self) -> Option<(&'static str, &'static str, &'static str)> {
        let is_blank = |text: &String| text.trim().is_empty();
        let is_fingerprint =
            |text: &String| text.len() == 6 && text.bytes().all(|byte| byte.is_ascii_hexdigit());

        for (key, text) in [("message", &self.message), ("log", &self.log)] {
            if text.as_ref().is_some_and(is_blank) {
                return Some((key, "this would match any text", "copy some words of the report"));
            }
        }

        let has_description =
            self.fingerprint.is_some() || self.message.is_some() || self.command.is_some();
        if is_blank(&self.reason) {
            Some(("reason", "the reason is empty", "say why you accept this failure"))
        } else if self.property == harness::run::DETERMINISTIC {
            Some((
                "property",
                "nondeterminism cannot be a known failure, because it makes every other check unreliable",
                "remove this entry",
            ))
        } else if !has_description && !self.has_experiment() {
            let message = "this would accept every failure of the property";
            Some(("property", message, "add `witness`, `avoid` or `message`"))
        } else if !self.fingerprint.as_ref().is_none_or(is_fingerprint) {
            let help = "copy the six digits from the report, such as \"c5fcc6\"";
            Some(("fingerprint", "this is not a fingerprint", help))
        } else {
            None
        }
    }
}

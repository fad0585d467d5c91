//! The same run with other planted bugs, or with options that avoid a bug.

use super::{Case, Runner, bugs, foreign};
use harness::catalogue::Section;
use harness::{Catalogue, DynProtocol, Options};
use scenarios::format::known_failures::Avoid;
use scenarios::format::{Scenario, with_section};
use serde_json::Value;

impl Runner<'_> {
    /// The case without these planted bugs, and with the options of `avoid`. None if those are for other protocols.
    pub(crate) fn avoiding<'c>(
        &self,
        case: &Case<'c>,
        planted: &[String],
        avoid: &Avoid,
    ) -> Option<Case<'c>> {
        let mut options = case.options.clone();
        for bug in planted {
            options = bugs::without(self.protocol, &options, bug)?;
        }
        if !avoid.is_empty() {
            options = changed(self.protocol, &options, avoid.get(self.protocol.name())?).ok()?;
        }

        let options = foreign::fitted(options, self.protocol, self.scenario, &self.catalogue);
        Some(Case { options, ..case.clone() })
    }

    /// The run of a failure as a scenario that plants exactly these bugs. None if the protocol lacks one of them.
    #[doc(hidden)]
    pub fn scenario_with_bugs(
        &self,
        case: &Case<'_>,
        property: &str,
        planted: &[String],
    ) -> Option<Scenario> {
        let mut scenario = self.scenario_of(case, property);
        let options = &mut scenario.subjects[0].options;
        if let Some(without_bug) = self.without_bugs(options) {
            *options = without_bug;
        }
        for bug in planted {
            *options = self.protocol.plant(options, bug)?;
        }
        Some(scenario)
    }
}

/// Refuses a known failure whose `avoid` names a protocol or an option that does not exist.
pub(super) fn check(
    scenario: &Scenario,
    entry: &dyn DynProtocol,
    options: &Options,
    catalogue: &Catalogue,
) -> Result<(), String> {
    for (name, known) in &scenario.known_failures {
        for (protocol, keys) in &known.avoid {
            let place = format!("known-failures.{name}.avoid.{protocol}");
            if catalogue.get(protocol).is_none() {
                let example = format!("avoid.{}.OPTION = VALUE", entry.name());
                return Err(format!("{place}: there is no such protocol; write {example}"));
            }
            if protocol == entry.name() {
                changed(entry, options, keys).map_err(|why| format!("{place}: {why}"))?;
            }
        }
    }
    Ok(())
}

fn changed(
    protocol: &dyn DynProtocol,
    options: &Options,
    keys: &Section,
) -> Result<Options, String> {
    let mut section = protocol.format().write_options(options);
    overlay(keys, &mut section);
    with_section(&section, |section| {
        protocol.format().read_options(section).map_err(|e| e.message().to_owned())
    })
}

/// Sets keys in a section. A table keeps its other keys.
fn overlay(keys: &Section, section: &mut Section) {
    for (key, value) in keys {
        match (value, section.get_mut(key)) {
            (Value::Object(inner), Some(Value::Object(old))) => overlay(inner, old),
            _ => drop(section.insert(key.clone(), value.clone())),
        }
    }
}

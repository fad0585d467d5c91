//! The protocols and variants that a command line selects from its scenarios.

use crate::cli::app::App;
use crate::cli::args::Subjects;
use crate::cli::select::protocol_names;
use crate::cli::select::scenario_files::Source;
use scenarios::format::{Scenario, Subject};
use sim_core::words::{either, join};

/// One protocol in one variant of a scenario.
pub struct Member<'a> {
    pub source: &'a Source,
    pub scenario: &'a Scenario,
    pub subject: &'a Subject,
}

impl Member<'_> {
    /// The name of its suite in a JUnit report.
    pub fn name(&self) -> String {
        let variant = self.scenario.variant.as_ref().map(|variant| format!("@{}", variant.name));
        format!("{} {}{}", self.subject.protocol, self.source.name, variant.unwrap_or_default())
    }

    /// What its files add to their names, to differ from those of the others.
    pub fn suffix(&self, scenarios: usize) -> String {
        let mut suffix = String::new();
        if scenarios > 1 {
            suffix += &format!("-{}", self.source.name.replace(['/', '\\'], "-"));
        }
        if let Some(variant) = &self.scenario.variant {
            suffix += &format!("-{}", variant.name);
        }
        if self.source.scenario.subjects.len() > 1 || self.scenario.subjects.len() > 1 {
            suffix += &format!("-{}", self.subject.protocol);
        }
        suffix
    }
}

/// The members that `--protocol` selects, with a warning about each protocol and scenario that is left out.
///
/// # Errors
///
/// If there is none.
pub fn select<'a>(
    app: &App,
    sources: &'a [Source],
    subjects: &Subjects,
) -> Result<Vec<Member<'a>>, String> {
    // Collect the selected members, and all protocols that the scenarios run.
    let mut members = Vec::new();
    let mut known = Vec::new();
    for source in sources {
        for (scenario, subject) in source.scenario.members() {
            if !known.contains(&subject.protocol) {
                known.push(subject.protocol.clone());
            }
            if subjects.has(&subject.protocol) {
                members.push(Member { source, scenario, subject });
            }
        }
    }

    // A protocol that no scenario runs is an error only if nothing else is left.
    let missing =
        Vec::from_iter(subjects.protocol.iter().filter(|name| !known.contains(name)).cloned());
    let problem = match sources {
        [source] => {
            format!("{} does not run {}; it runs {}", source.name, either(&missing), join(&known))
        }
        _ => format!("none of the scenarios runs {}", either(&missing)),
    };
    if members.is_empty() {
        return Err(format!(
            "{problem}. Correct --protocol, or change the scenario with --set protocol=NAME"
        ));
    }
    if !missing.is_empty() {
        app.ignore(&format!("--protocol {}", missing.join(",")), &problem);
    }

    // Warn about each scenario without a selected member.
    for source in sources {
        if !members.iter().any(|member| std::ptr::eq(member.source, source)) {
            let why = format!("it does not run {}", either(&subjects.protocol));
            app.warn(&format!("{} is skipped: {why}", source.name));
            app.junit.skip(&source.name, &why);
        }
    }
    Ok(members)
}

/// Warns about each bug that fits no member.
///
/// # Errors
///
/// If a member has another bug of the same name.
pub fn check_bugs(app: &App, members: &[Member<'_>], bugs: &[String]) -> Result<(), String> {
    let is_used = |bug: &str| {
        members.iter().any(|member| protocol_names::fits(app.catalogue, member.subject, bug))
    };
    for bug in bugs.iter().filter(|bug| !is_used(bug)) {
        let id = protocol_names::id(bug);
        if is_used(&id) {
            return Err(format!(
                "`{bug}` is a bug of another protocol; for the bug of the same name, write `--bug {id}`"
            ));
        }
        app.ignore(
            &format!("--bug {bug}"),
            "none of the selected protocols has this bug; see `list bugs`",
        );
    }
    Ok(())
}

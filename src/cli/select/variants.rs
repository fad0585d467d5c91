//! The protocols and variants that a command line selects from its scenarios.

use crate::cli::app::App;
use crate::cli::args::Subjects;
use crate::cli::select::protocol_names;
use crate::cli::select::scenario_files::Source;
use runner::run::Runner;
use scenarios::format::{Scenario, Subject};
use sim_core::words::{either, join};

/// One protocol in one variant of a scenario.
pub(crate) struct Member<'a> {
    pub source: &'a Source,
    pub scenario: &'a Scenario,
    pub subject: &'a Subject,
}

impl Member<'_> {
    /// The name of its suite in a JUnit report.
    pub(crate) fn name(&self) -> String {
        let variant = self.scenario.variant.as_ref().map(|variant| format!("@{}", variant.name));
        format!("{} {}{}", self.subject.protocol, self.source.name, variant.unwrap_or_default())
    }

    /// What its files add to their names, to differ from those of the others.
    pub(crate) fn suffix(&self, scenarios: usize) -> String {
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

/// The members that `--protocol` selects, with a warning about each scenario that is left out.
///
/// # Errors
///
/// If no scenario runs one of its protocols.
pub(crate) fn select<'a>(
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

    let missing =
        Vec::from_iter(subjects.protocol.iter().filter(|name| !known.contains(name)).cloned());
    let problem = match sources {
        [source] => {
            format!("{} does not run {}; it runs {}", source.name, either(&missing), join(&known))
        }
        _ => format!("none of the scenarios runs {}", either(&missing)),
    };
    if !missing.is_empty() {
        return Err(format!(
            "{problem}. Correct --protocol, or change the scenario with --set protocol=NAME"
        ));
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

/// Checks that each bug fits a member.
///
/// # Errors
///
/// If one does not.
pub(crate) fn check_bugs(app: &App, members: &[Member<'_>], bugs: &[String]) -> Result<(), String> {
    let is_used = |bug: &str| {
        members.iter().any(|member| protocol_names::fits(app.catalogue, member.subject, bug))
    };
    let Some(bug) = bugs.iter().find(|bug| !is_used(bug)) else { return Ok(()) };

    let id = protocol_names::id(bug);
    if is_used(&id) {
        return Err(format!(
            "`{bug}` is a bug of another protocol; for the bug of the same name, write `--bug {id}`"
        ));
    }
    Err(format!("none of the selected protocols has the bug `{bug}`; `list bugs` shows theirs"))
}

/// Checks that each fault and expectation of a scenario can be tested, at least for one of its protocols or variants.
///
/// # Errors
///
/// If one cannot.
pub(crate) fn check_testable(app: &App, members: &[Member<'_>]) -> Result<(), String> {
    for members in members.chunk_by(|member, next| std::ptr::eq(member.source, next.source)) {
        let mut problems = members.iter().map(|Member { source, scenario, subject }| {
            Runner::new(app.catalogue, &source.name, scenario, subject, &[]).ok()?.why_untestable()
        });
        if let Some(Some(why)) = problems.next()
            && problems.all(|problem| problem.is_some())
        {
            return Err(format!("{}: {why}", members[0].source.name));
        }
    }
    Ok(())
}

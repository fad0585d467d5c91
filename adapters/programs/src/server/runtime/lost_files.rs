//! A crash can undo hundreds of changes. The one that matters is often named by a later error.

use sim_core::logs::{self, Weight};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::{Trace, TraceEffect};
use sim_core::{NodeId, Time};

/// The most log lines that are searched, from the violation backwards.
const SEARCHED: usize = 200;

/// What a node lacked when it restarted.
pub struct Loss {
    pub node: NodeId,
    pub at: Time,
    /// Each change in words, with its paths in backticks.
    pub changes: Vec<String>,
}

/// The end of a path that is enough to recognise it. Programs often write relative paths.
fn short(path: &str) -> &str {
    let mut starts = path.rmatch_indices('/').map(|(slash, _)| &path[slash + 1..]);
    starts.find(|end| end.len() >= 6 && !end.chars().all(char::is_alphabetic)).unwrap_or(path)
}

fn names(line: &str, change: &str) -> bool {
    let goes_on = |rest: &str| {
        rest.starts_with(|letter: char| letter.is_alphanumeric() || "/_-".contains(letter))
    };
    let mut paths = sim_core::stored_text::paths_of_change(change).map(short);
    paths.any(|path| line.split(path).skip(1).any(|rest| !goes_on(rest)))
}

/// Adds a sentence to the story of each violation.
pub fn explain(losses: &[Loss], outcome: &Outcome, trace: &mut Trace) {
    for finding in
        outcome.findings.iter().filter(|one| one.verdict == Verdict::Broken && !losses.is_empty())
    {
        let end = finding.at.unwrap_or(Time::NEVER);
        let reason = outcome.reason(finding);
        let output = reason.output.iter().flat_map(|output| &output.0).map(|(_, line)| line);
        let values = reason.values.iter().map(|(_, value)| value);
        let mut errors = Vec::from_iter(values.chain(output).map(|line| (end, line)));
        errors.reverse();
        for step in trace.steps.iter().rev().filter(|step| step.at <= end) {
            for effect in &step.effects {
                if let TraceEffect::Log { text } = effect
                    && errors.len() < SEARCHED
                    && !text.starts_with('(')
                    && logs::weight(text) <= Weight::Event
                {
                    errors.push((step.at, text));
                }
            }
        }
        if let Some(sentence) = errors.iter().find_map(|(at, line)| sentence(losses, *at, line)) {
            trace.details.needs.push((finding.property.clone(), sentence));
        }
    }
}

fn sentence(losses: &[Loss], at: Time, line: &str) -> Option<String> {
    losses.iter().rev().filter(|loss| loss.at <= at).find_map(|loss| {
        let change = loss.changes.iter().find(|change| names(line, change))?;
        let (node, restart) = (loss.node, loss.at.short());
        Some(format!(
            "At its restart at {restart}, {node} had lost {change}. A later error names this file."
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::names;

    #[test]
    fn a_file_is_known_by_the_end_of_its_path() {
        for (line, path, is_named) in [
            ("object file ./objects/ab/0123cdef is empty", "/git/r/objects/ab/0123cdef", true),
            ("bad object ab0123cdef", "/git/r/objects/ab/0123cdef", true),
            ("no key in jwt/private.pem.", "/data/jwt/private.pem", true),
            ("error in the config", "/git/r/config", false),
            ("cannot read /data/part-12", "/data/part-1", false),
            ("cannot read /data/queues/a", "/data/queues", false),
            ("cannot read /folder", "/data/x", false),
        ] {
            let change = format!("`{path}` (1s old; the directory `/folder` was not synced)");
            assert_eq!(names(line, &change), is_named, "{line}");
        }
    }
}

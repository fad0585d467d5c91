//! Reads the text that splitbrain has written. No other module may do that.
//!
//! Failure files, shares and old regressions store only this text. So do the released `Violation` of an invariant, and
//! the errors of `serde` and `FromStr`. Code that has a [`Reason`](crate::reason::Reason) reads that instead.

use crate::logs::{Weight, weight};
use crate::reason::{NO_OUTPUT, OUTPUT, REMARK};
use crate::{NodeId, RequestId};

/// The properties whose reasons start with the name of an anomaly and a colon.
const NAME_ANOMALIES: [&str; 15] = [
    "at-least-once",
    "exactly-once",
    "constant-total",
    "serializable",
    "strong-snapshot-isolation",
    "strong-session-snapshot-isolation",
    "strict-serializable",
    "strong-session-serializable",
    "snapshot-isolation",
    "read-committed",
    "read-uncommitted",
    "eventual",
    "ordered-logs",
    "no-duplicates",
    "same-value",
];

/// The property in the title of a scenario that `shrink` has written.
pub fn reduced_property(title: &str) -> Option<&str> {
    Some(title.split_once(" fails: shrunk from ")?.0)
}

/// The word that may be the property, in the title of a regression that a test has written.
pub fn tested_property(title: &str) -> Option<&str> {
    title.strip_suffix(" fails").filter(|name| !name.contains(' '))
}

/// How the result of a known failure starts if its nearby runs were tried.
pub const OWN_RUN: &str = "its own run passes";

/// Whether it starts like that.
pub fn is_of_nearby_runs(why: &str) -> bool {
    why.starts_with(OWN_RUN)
}

/// Whether `test --save` has written this line.
pub fn is_title_of_saved_test(line: &str) -> bool {
    line.contains("\"A program serves the workload ")
}

/// Whether a counterexample starts with this line.
pub fn starts_counterexample(line: &str) -> bool {
    line.contains(" failed in seed ") || line.ends_with(": no property failed")
}

/// The program and the file of a command that replays a failure file.
pub fn replayed_file(command: &str) -> Option<(&str, &str)> {
    command
        .split_once(" replay ")
        .filter(|_| command.trim_end_matches(['\'', '"']).ends_with(".json"))
}

/// What is wrong with a value, and what to write instead.
pub fn error_and_help(error: &str) -> Option<(&str, &str)> {
    error.split_once("; ")
}

/// The values in a help such as `write "5s" or "5ms"`.
pub fn suggested_values(help: &str) -> Option<Vec<&str>> {
    let values = Vec::from_iter(help.split_once("write ")?.1.split(" or "));
    let is_quoted = |value: &&str| {
        value.starts_with('"') && value.ends_with('"') && value.matches('"').count() == 2
    };
    values.iter().all(is_quoted).then_some(values)
}

/// Whether a crash point lies in the start or the stop of its server.
pub fn is_at_start_or_stop(point: &str) -> bool {
    point.contains(" while it ")
}

/// The fault whose end a step of a trace describes.
pub fn healed_fault(text: &str) -> Option<&str> {
    text.strip_prefix("healed: ")
}

/// What a fault makes its nodes do, from its description in a trace: `send no messages to n2`.
pub fn byzantine_behaviour(text: &str) -> Option<&str> {
    let behaviour = text.strip_prefix("make ")?;
    behaviour.find("send ").map(|start| &behaviour[start..])
}

/// What the field `measured` of an expectation contains.
#[derive(Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)]
pub enum Measured {
    Nothing,
    OpenWait,
    Runs,
    Value,
}

/// Reads that field.
pub fn measured(text: &str) -> Measured {
    if text.is_empty() || text.starts_with("nothing") {
        Measured::Nothing
    } else if text.ends_with("never ended") {
        Measured::OpenWait
    } else if text.ends_with(" runs") {
        Measured::Runs
    } else {
        Measured::Value
    }
}

/// A violation in one line, without the output of a program.
pub fn headline(why: &str) -> &str {
    why.lines().next().unwrap_or_default().trim_end_matches(OUTPUT)
}

/// Its words, in order. A name can have hyphens, and a number dots.
pub(crate) fn words(why: &str) -> impl Iterator<Item = &str> {
    why.split([' ', '\n', '`', ',', ':', ';', '(', ')'])
}

/// Whether it repeats this text of a trace.
pub fn quotes(why: &str, text: &str) -> bool {
    why.contains(text)
}

/// If the reason of a violation quotes a program that has exited: its exit code, the last error before its last line,
/// and that line, which may only be a summary.
pub fn exit_in(why: &str) -> Option<(&str, Vec<&str>)> {
    let why = without_remarks(why);
    let (sentence, output) = why.split_once(OUTPUT).or(why.split_once(NO_OUTPUT))?;
    let (_, code) = sentence.rsplit_once("exited with code ")?;
    let quoted = output.lines().filter_map(|line| line.strip_prefix('`')?.split('`').next());
    let mut lines = Vec::from_iter(quoted.map(|line| line.trim_start_matches(['…', ' '])));
    lines.retain(|line| !line.is_empty() && !line.starts_with("thread \""));
    let last = lines.pop();
    let says_failure =
        |line: &str| line.to_lowercase().contains("fail") || line.starts_with("not ok ");
    // Go ends with a bare `FAIL`, and the name of the package.
    lines.retain(|line| *line != "FAIL");
    let error = lines.iter().rfind(|line| weight(line) == Weight::Error || says_failure(line));
    let is_summary = last.is_some_and(|line| says_failure(line) && line.split(' ').count() <= 4);
    let before = error.or(lines.last().filter(|_| is_summary));
    Some((code, before.copied().into_iter().chain(last).collect()))
}

/// If the reason of a violation quotes a program that a signal has ended: its stack up to the first line of source
/// code, and after an abort also its last line, which names the assertion.
pub fn crash_in(why: &str) -> Option<(&str, Vec<&str>)> {
    let (output, thread) = without_remarks(why).split_once("\n`thread \"")?;
    let (_, stack) = thread.lines().next()?.split_once(" got SIG")?;

    let last_line = output.rsplit_once("\n`").map(|(_, line)| line);
    let assertion = last_line.filter(|_| stack.starts_with("ABRT"));
    Some((stack.split(") <").next()?, Vec::from_iter(assertion)))
}

fn without_remarks(why: &str) -> &str {
    let why = why.split(crate::outcome::LIKELY_CAUSE).next().unwrap_or(why);
    why.split(REMARK).next().unwrap_or(why)
}

/// The nodes and clients that a text names, such as `n1` and `c12`: each once, in the order of the text.
pub fn nodes(text: &str) -> Vec<NodeId> {
    let mut found = Vec::new();
    for word in text.split(|c: char| !c.is_alphanumeric()) {
        let Some(number) = word.strip_prefix(['n', 'c']) else { continue };
        let Ok(number @ ..=1_000_000) = number.parse::<u32>() else { continue };
        let node = match word.starts_with('c') {
            true => number.checked_sub(1).map(NodeId::client),
            false => NodeId::numbered(number),
        };
        found.extend(node.filter(|node| !found.contains(node)));
    }
    found
}

/// The requests that a text names, such as `c1#5`: each once, in the order of the text.
pub(crate) fn requests(text: &str) -> Vec<RequestId> {
    let mut found = Vec::new();
    for word in text.split(|c: char| !c.is_alphanumeric() && c != '#') {
        found.extend(request(word).filter(|request| !found.contains(request)));
    }
    found
}

/// The request that this word names.
pub(crate) fn request(word: &str) -> Option<RequestId> {
    let (client, number) = word.split_once('#')?;
    let client = nodes(client).pop().filter(|node| node.is_client())?;
    Some(RequestId { client, number: number.parse().ok()? })
}

/// Whether a text contains this phrase, and not only as the start of a longer one.
pub fn mentions(text: &str, phrase: &str) -> bool {
    text.match_indices(phrase).any(|(at, _)| {
        let next = text[at + phrase.len()..].chars().next();
        next.is_none_or(|next| !next.is_alphanumeric())
    })
}

/// The numbers that a violation quotes as words of their own, such as a lost element.
pub(crate) fn numbers(why: &str) -> Vec<&str> {
    let words = why
        .split('`')
        .step_by(2)
        .flat_map(str::split_whitespace)
        .map(|word| word.trim_end_matches(['.', ',']));
    words.filter(|word| word.parse::<i64>().is_ok()).take(3).collect()
}

/// The element that a set has lost.
pub(crate) fn lost_element(why: &str) -> Option<&str> {
    numbers(why.strip_prefix("lost-element")?).first().copied()
}

/// How the circumstances at the end of a sentence begin, and what the plainest form of the sentence has in their place.
const CIRCUMSTANCES: [(&str, &str); 4] = [
    (", while fault ", ""),
    (", long after the last ", ""),
    (" after all other faults had healed, although ", " after all faults had healed"),
    ("\nThey fit if ", ""),
];

/// Words that mark all that follows a semicolon as a remark on the run.
const REMARKS: [&str; 2] = [" is overloaded: ", " with its old token, "];

/// The plainest sentence for a violation. Sentences that differ only in their circumstances have the same one.
pub fn statement(property: &str, why: &str) -> String {
    // Replace each circumstance, with all that follows it, by its plain form.
    let mut statement = why.to_owned();
    for (start, plain) in CIRCUMSTANCES {
        if let Some((what, _)) = statement.split_once(start) {
            statement = format!("{what}{plain}");
        }
    }

    // Cut off the first clause that has a remark, and all later ones.
    for remark in REMARKS {
        if let Some(end) = statement.find(remark).and_then(|at| statement[..at].rfind("; ")) {
            statement.truncate(end);
        }
    }

    // Some properties have further sentences that mean the same.
    match property {
        "leaders-agree" if statement != why => {
            // Sort the two beliefs by their second words, because their order follows only from the numbers of the
            // nodes.
            let mut beliefs = Vec::from_iter(statement.split(", but "));
            if let [first, second] = beliefs[..]
                && words(first).nth(1) > words(second).nth(1)
            {
                beliefs.reverse();
            }
            format!("{}, long after the last fault or restart", beliefs.join(", but "))
        }
        "leader-again" => match statement.split_once(" all lead") {
            Some((_, rest)) => format!("n1 and n2 both lead{rest}"),
            None => statement,
        },
        "highest-leads" => statement.replace(" leads too", " has been up for long"),
        // The first three keys have letters instead of numbers.
        "linearizable" => statement.replace(" y ", " x ").replace(" z ", " x "),
        _ => statement,
    }
}

/// The words of a violation that similar ones share, and whether they are only its beginning.
pub fn general_words(property: &str, why: &str) -> (Vec<String>, bool) {
    const BLAMES: &str = ", which no order";
    let why = &*without_circumstances(property, why);
    let reason = match (why.split_once(BLAMES), property) {
        (Some((operation, _)), _) => operation,
        (None, property) if NAME_ANOMALIES.contains(&property) => {
            why.split(':').next().unwrap_or(why)
        }
        _ => why,
    };
    let reason_without_values = without_values(reason);
    let words = reason_without_values.split(|c: char| !c.is_alphanumeric() && c != '.');
    let mut words: Vec<String> = words.filter(|word| !word.is_empty()).map(shape_of).collect();
    words.dedup();
    (words, reason.len() < why.len())
}

/// Likely causes, values, waiting threads and lasting faults differ between runs that show the same failure.
/// Stored fingerprints depend on this function, so further circumstances belong into [`statement`].
fn without_circumstances(property: &str, why: &str) -> String {
    let why = without_remarks(why);
    let why = why.split(crate::outcome::EXPECTED).next().unwrap_or(why);
    let why = why.split("\n`thread \"").next().unwrap_or(why);
    match (why.split_once(", while fault "), property) {
        (Some((what, _)), "leaders-agree") => {
            format!("{what}, long after the last fault or restart")
        }
        (Some((what, _)), "highest-leads") => what.to_owned(),
        // A vote is a promise, too.
        (_, "promise-integrity") => {
            why.replace("already voted in the higher ballot", "already promised")
        }
        // Stored fingerprints have one word for the epochs of all protocols.
        _ if why.contains(" had decided ") => ["term", "ballot", "view", "round"]
            .iter()
            .fold(why.to_owned(), |why, word| why.replace(&format!(" in {word} "), " in epoch ")),
        _ => why.to_owned(),
    }
}

/// The reason with a number in place of each value in backticks.
fn without_values(reason: &str) -> String {
    let parts = reason.split('`').enumerate();
    parts.map(|(index, part)| if index % 2 == 1 { "0" } else { part }).collect()
}

/// A word without its number: `n3` is any node, `6.3s` any time, and `nil` or a hash any value.
fn shape_of(word: &str) -> String {
    let is_hash = word.len() >= 8
        && word.chars().any(|c| c.is_ascii_digit())
        && word.chars().all(|c| c.is_ascii_hexdigit());
    match is_hash || word == "nil" || word.starts_with(|c: char| c.is_ascii_digit()) {
        true => "#".to_owned(),
        false => word.chars().filter(|c| !c.is_ascii_digit()).collect(),
    }
}

/// A reason of `check` with requests in place of the numbers of lines and transactions, and without advice about
/// the options of `check`.
pub fn with_requests(why: &str, has_transactions: bool, requests: &[RequestId]) -> String {
    let why = why.replace("--allow-negative", "clients.allow-negative = true");
    let why = why.replace("`drain → []`", "`final dequeue → nil`");
    let lines = why.lines().filter(|line| !line.starts_with("The history holds"));

    let rename = |text: String, prefix: &str, [before, after]: [&str; 2]| {
        let mut parts = text.split(prefix);
        let start = parts.next().unwrap_or_default().to_owned();
        parts.fold(start, |text, part| {
            let rest = part.trim_start_matches(|c: char| c.is_ascii_digit());
            let number = part[..part.len() - rest.len()].parse::<usize>().ok();
            match number.and_then(|number| requests.get(number.wrapping_sub(1))) {
                Some(request) => format!("{text}{before}{request}{after}{rest}"),
                None => format!("{text}{prefix}{part}"),
            }
        })
    };

    let why = rename(Vec::from_iter(lines).join("\n"), "on line ", ["(", ")"]);
    let why = rename(why, "(line ", ["(", ""]);
    if has_transactions { rename(why, "T", ["", ""]) } else { why }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_found_in_prose() {
        let why = "n2 and n1 both lead term 4: n3 voted for both (c1#5, then c2#11), none of n0";
        let names: Vec<String> = nodes(why).iter().map(NodeId::to_string).collect();
        assert_eq!(names, ["n2", "n1", "n3", "c1", "c2"]);
        assert_eq!(
            Vec::from_iter(requests(why).iter().map(RequestId::to_string)),
            ["c1#5", "c2#11"]
        );
    }
}

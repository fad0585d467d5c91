//! The patterns that turn log lines into facts.
//!
//! An unmodified program cannot report that it has become the leader. So the user's patterns turn its lines into the
//! same events that built-in protocols report.

use super::groups::nodes_named;
use super::options::{Group, Options};
use super::placeholders::Placeholders;
use super::roles::{in_key, pattern};
use crate::workload::facts::Algorithm;
use regex_lite::Regex;
use sim_core::NodeId;

/// What a line can say, in the order in which one line is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Statement {
    Leads,
    Follows,
    Decides,
    Applies,
    Begins,
    Votes,
    Refuses,
    Does,
    Undoes,
    Commits,
    Aborts,
}

/// Each with its key.
const KEYS: [(Statement, &str); 11] = [
    (Statement::Leads, "leads"),
    (Statement::Follows, "follows"),
    (Statement::Decides, "decides"),
    (Statement::Applies, "applies"),
    (Statement::Begins, "begins"),
    (Statement::Votes, "votes"),
    (Statement::Refuses, "refuses"),
    (Statement::Does, "does"),
    (Statement::Undoes, "undoes"),
    (Statement::Commits, "commits"),
    (Statement::Aborts, "aborts"),
];

const NAME: &str = r"[\w.:-]*\w";
const NAME_OR_URL: &str = r"(?:\w+://[\w.:-]*\w/?|[\w.:-]*\w)";
/// The time to compile a pattern grows faster than its number of placeholders.
const MAX_PLACEHOLDERS: usize = 50;
/// The placeholders that capture a part of a line.
const CAPTURES: [(&str, &str); 5] = [
    ("leader", NAME_OR_URL),
    ("slot", NAME),
    ("step", NAME),
    ("transaction", NAME),
    ("value", r"\S*[^\s.,;!]"),
];

pub(crate) struct Pattern {
    pub statement: Statement,
    pub text: String,
    pub regex: Regex,
}

impl Pattern {
    pub(crate) fn captures(&self, name: &str) -> bool {
        self.regex.capture_names().flatten().any(|own| is_capture(own, name))
    }

    /// Says why this line does not match, if the only reason is its case or the text at one placeholder.
    pub(crate) fn explain_mismatch(&self, line: &str) -> Option<String> {
        if self.regex.is_match(line) {
            return None;
        }
        let source = self.regex.as_str();
        if Regex::new(&format!("(?i){source}")).is_ok_and(|regex| regex.is_match(line)) {
            return Some("it differs from the pattern only in upper and lower case".into());
        }

        // Let one placeholder at a time match any text.
        for (name, form) in CAPTURES.into_iter().chain([("epoch", r"\d+")]) {
            let accepted = match name {
                "epoch" => "digits",
                "value" => "one word",
                "leader" => "a URL without a path, or letters, digits and `_.:-`",
                _ => "letters, digits and `_.:-`",
            };
            let groups = self.regex.capture_names().flatten();
            for group in groups.filter(|group| is_capture(group, name)) {
                let loose = source.replace(&format!("<{group}>{form})"), &format!("<{group}>.+)"));
                let Ok(regex) = Regex::new(&loose) else { continue };
                if let Some(found) = regex.captures(line).and_then(|all| all.name(group)) {
                    let text = found.as_str();
                    return Some(format!(
                        "{{{name}}} matches only {accepted}, but this line has `{text}` there"
                    ));
                }
            }
        }
        None
    }
}

/// A pattern with alternatives has a placeholder several times, so its groups have numbers.
pub(crate) fn is_capture(group: &str, name: &str) -> bool {
    group.trim_end_matches(|letter: char| letter.is_ascii_digit()) == name
}

impl Statement {
    pub(crate) const ROLES: [Statement; 2] = [Statement::Leads, Statement::Follows];
    pub(crate) const DECISIONS: [Statement; 2] = [Statement::Decides, Statement::Applies];
    pub(crate) const OUTCOMES: [Statement; 2] = [Statement::Commits, Statement::Aborts];

    pub(crate) fn key(self) -> &'static str {
        KEYS[self as usize].1
    }

    fn text<'a>(self, options: &'a Options, group: &'a Group) -> Option<&'a String> {
        let text = match self {
            Statement::Leads => group.leads.as_ref().or(options.leads.as_ref()),
            Statement::Follows => group.follows.as_ref().or(options.follows.as_ref()),
            Statement::Decides => options.decides.as_ref(),
            Statement::Applies => options.applies.as_ref(),
            Statement::Does => options.does.as_ref(),
            Statement::Undoes => options.undoes.as_ref(),
            Statement::Begins => options.begins.as_ref(),
            Statement::Votes => options.votes.as_ref(),
            Statement::Refuses => options.refuses.as_ref(),
            Statement::Commits => options.commits.as_ref(),
            Statement::Aborts => options.aborts.as_ref(),
        };
        text.filter(|text| !text.is_empty())
    }
}

/// Compiles the patterns of one node.
pub(crate) fn of(group: &Group, names: Placeholders<'_>) -> Result<Vec<Pattern>, String> {
    let mut all = Vec::new();
    for (statement, key) in KEYS {
        let Some(text) = statement.text(names.options, group) else { continue };
        if text.contains("{term}") && !names.options.values.contains_key("term") {
            return Err(format!("`{key}` has the unknown placeholder {{term}}; write {{epoch}}"));
        }

        let names_of_groups = CAPTURES.map(|(name, _)| name).into_iter().chain(["epoch"]);
        let count: usize =
            names_of_groups.map(|name| text.matches(&format!("{{{name}}}")).count()).sum();
        if count > MAX_PLACEHOLDERS {
            return Err(format!(
                "`{key}` has {count} placeholders; write at most {MAX_PLACEHOLDERS}"
            ));
        }

        let (filled, groups) = insert_groups(text, names.options);
        let regex = in_key(key, pattern(&filled, names))?;

        // Reject a placeholder inside a character class, where it is no group. Check this only with terminals, because
        // released scenarios have none, and must still open.
        let is_lost = |group: &String| regex.capture_names().flatten().all(|own| own != group);
        if !names.options.terminals.is_empty() && groups.iter().any(is_lost) {
            return Err(format!(
                r"in `{key}`, a placeholder is inside [ ]; write '\[' and '\]' for plain brackets"
            ));
        }
        all.push(Pattern { statement, text: text.clone(), regex });
    }
    Ok(all)
}

/// Turns each placeholder into a named group, unless `values` defines it. Returns the new text and the names of the
/// groups, which end with a number to keep them apart.
fn insert_groups(text: &str, options: &Options) -> (String, Vec<String>) {
    let mut filled = text.to_owned();
    let mut groups = Vec::new();
    let free = CAPTURES.into_iter().filter(|(name, _)| !options.values.contains_key(*name));
    for (name, form) in free.chain([("epoch", r"\d+")]) {
        let placeholder = format!("{{{name}}}");
        for number in 0..text.matches(&placeholder).count() {
            groups.push(format!("{name}{number}"));
            filled = filled.replacen(&placeholder, &format!("(?P<{name}{number}>{form})"), 1);
        }
    }
    (filled, groups)
}

/// The events for which the faults of a swarm can wait. Other servers with only an election have the target `leader`.
pub(crate) fn events(options: &Options) -> Vec<String> {
    let mut all = Vec::new();
    for (statement, key) in KEYS {
        let is_aim = match statement {
            Statement::Leads | Statement::Follows => !options.terminals.is_empty(),
            Statement::Decides | Statement::Applies => true,
            Statement::Votes | Statement::Commits | Statement::Does | Statement::Undoes => true,
            Statement::Begins => {
                options.algorithm() == Some(Algorithm::Saga) && options.does.is_none()
            }
            Statement::Refuses | Statement::Aborts => false,
        };
        if is_aim && statement.text(options, &Group::default()).is_some() {
            all.push(format!("logs {{{key}}}"));
        }
    }
    all
}

/// The keys of the patterns that any node has.
fn keys_in_use(options: &Options) -> Vec<&'static str> {
    let mut keys = Vec::new();
    for (statement, key) in KEYS {
        let has = |group: &Group| statement.text(options, group).is_some();
        if has(&Group::default()) || options.groups.values().any(has) {
            keys.push(key);
        }
    }
    keys
}

/// Whether any node has a pattern.
pub(crate) fn has_any(options: &Options) -> bool {
    !keys_in_use(options).is_empty()
}

/// Whether the checks need a run without faults from the start. Clients judge an election by its effects.
pub(crate) fn need_baseline(options: &Options) -> bool {
    let Options { decides, applies, commits, aborts, terminals, algorithm, .. } = options;
    let has_results = [decides, applies, commits, aborts].iter().any(|text| text.is_some());
    has_results || if terminals.is_empty() { algorithm.is_some() } else { has_any(options) }
}

/// Checks that the patterns of a scenario capture what their checks need, and fit together.
pub(crate) fn check(options: &Options) -> Result<(), String> {
    let Options { decides, applies, begins, votes, refuses, commits, aborts, does, undoes, .. } =
        options;
    let captures = |text: &String, name| {
        text.contains(&format!("{{{name}}}")) || text.contains(&format!("<{name}>"))
    };
    let lacks_value =
        |text: &Option<String>| text.as_ref().is_some_and(|text| !captures(text, "value"));
    let has_transactions = [begins, votes, refuses, does].iter().any(|text| text.is_some());
    let has_one_step = does
        .iter()
        .zip(undoes)
        .any(|(does, undoes)| captures(does, "step") != captures(undoes, "step"));
    let is_no_ending = |ending: &String| ending.is_empty() || ending.contains(['*', '{']);

    // Report the first mistake: in the patterns of decisions, in those of transactions and sagas, or in `log`.
    let why = if lacks_value(decides) {
        "`decides` lacks {value}; write a pattern such as \"chosen: {slot} {value}\""
    } else if lacks_value(applies) {
        "`applies` lacks {value}; write a pattern such as \"executed {value}\""
    } else if applies.is_some() && decides.is_some() {
        "`decides` and `applies` are two ways to match the same decisions; keep one"
    } else if has_transactions && commits.is_none() && aborts.is_none() {
        "no log pattern matches the end of a transaction; add `commits`, `aborts` or both"
    } else if does.is_some() != undoes.is_some() {
        "the steps of a saga need both `does` and `undoes`"
    } else if has_one_step {
        "only one of `does` and `undoes` has {step}; write it in both, or in neither"
    } else if does.is_some() && options.algorithm() != Some(Algorithm::Saga) {
        "`does` and `undoes` are for sagas; add algorithm = \"saga\""
    } else if options.participants.is_some() && votes.is_none() && does.is_none() {
        "no log pattern matches what the `participants` do; add `votes` or `does`"
    } else if options.log.as_ref().is_some_and(is_no_ending) {
        "`log` must be the suffix of a path, without `*` or placeholders; write one such as \".log\""
    } else if options.proved_patterns.iter().any(|key| !keys_in_use(options).contains(&&**key)) {
        "`proved-patterns` must list only the keys of log patterns that this scenario has, such as [\"leads\"]"
    } else {
        return Ok(());
    };
    Err(why.into())
}

/// The nodes of `order` from the lowest to the highest, in a cluster of this size. Empty without that key.
pub(crate) fn order(options: &Options, count: u32) -> Result<Vec<NodeId>, String> {
    let Some(text) = &options.order else { return Ok(Vec::new()) };
    if !matches!(options.algorithm(), Some(Algorithm::Bully | Algorithm::Ring)) {
        return Err(
            "`order` is for elections by rank; add algorithm = \"bully\" or \"ring\"".into()
        );
    }

    let mut nodes = Vec::new();
    for name in text.split([' ', ',', '<']).filter(|name| !name.is_empty()) {
        match in_key("order", nodes_named(name, options, count))?[..] {
            [node] if !nodes.contains(&node) => nodes.push(node),
            _ => {
                return Err(format!(
                    "in `order`, {name} is not one further node; name each node once"
                ));
            }
        }
    }
    if nodes.len() < 2 {
        return Err(
            "`order` must list the nodes from the lowest to the highest, such as \"n1 n3 n2\""
                .into(),
        );
    }
    Ok(nodes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_near_miss_is_explained() {
        let text = "Set {leader} as the leader";
        let (filled, _) = insert_groups(text, &Options::default());
        let regex = Regex::new(&filled).unwrap();
        let pattern = Pattern { statement: Statement::Follows, text: text.into(), regex };
        let why = |line: &str| pattern.explain_mismatch(line).unwrap_or_default();

        assert!(why("Set <n2> as the leader").ends_with("has `<n2>` there"));
        assert_eq!(why("Set http://localhost:7002/ as the leader"), "");
        assert!(why("set n2 as the leader").ends_with("upper and lower case"));
        assert_eq!(why("Set n2 as the leader"), "");
        assert_eq!(why("starting"), "");
    }
}

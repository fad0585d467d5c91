//! The patterns that turn log lines into facts.

use super::options::{Group, Options};
use super::placeholders::Placeholders;
use super::roles::{in_key, pattern};
use regex_lite::Regex;

/// What a line can say, in the order in which one line is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Statement {
    Leads,
    Follows,
    Decides,
    Begins,
    Votes,
    Refuses,
    Commits,
    Aborts,
}

/// Each with its key.
const KEYS: [(Statement, &str); 8] = [
    (Statement::Leads, "leads"),
    (Statement::Follows, "follows"),
    (Statement::Decides, "decides"),
    (Statement::Begins, "begins"),
    (Statement::Votes, "votes"),
    (Statement::Refuses, "refuses"),
    (Statement::Commits, "commits"),
    (Statement::Aborts, "aborts"),
];

const NAME: &str = r"[\w.:-]*\w";
/// The placeholders that capture a part of a line.
const CAPTURES: [(&str, &str); 4] =
    [("leader", NAME), ("slot", NAME), ("transaction", NAME), ("value", r"\S*[^\s.,;!]")];

pub struct Pattern {
    pub statement: Statement,
    pub text: String,
    pub regex: Regex,
}

impl Pattern {
    pub fn captures(&self, name: &str) -> bool {
        self.regex.capture_names().flatten().any(|own| is_capture(own, name))
    }
}

/// A pattern with alternatives has a placeholder several times, so its groups have numbers.
pub fn is_capture(group: &str, name: &str) -> bool {
    group.trim_end_matches(|letter: char| letter.is_ascii_digit()) == name
}

impl Statement {
    pub fn key(self) -> &'static str {
        KEYS[self as usize].1
    }

    fn text<'a>(self, options: &'a Options, group: &'a Group) -> Option<&'a String> {
        let text = match self {
            Statement::Leads => group.leads.as_ref().or(options.leads.as_ref()),
            Statement::Follows => group.follows.as_ref().or(options.follows.as_ref()),
            Statement::Decides => options.decides.as_ref(),
            Statement::Begins => options.begins.as_ref(),
            Statement::Votes => options.votes.as_ref(),
            Statement::Refuses => options.refuses.as_ref(),
            Statement::Commits => options.commits.as_ref(),
            Statement::Aborts => options.aborts.as_ref(),
        };
        text.filter(|text| !text.is_empty())
    }
}

/// Those of one node.
pub fn of(group: &Group, names: Placeholders<'_>) -> Result<Vec<Pattern>, String> {
    let mut all = Vec::new();
    for (statement, key) in KEYS {
        let Some(text) = statement.text(names.options, group) else { continue };
        if text.contains("{term}") && !names.options.values.contains_key("term") {
            return Err(format!("`{key}` has the unknown placeholder {{term}}; write {{epoch}}"));
        }
        let (mut filled, mut groups) = (text.clone(), Vec::new());
        let free =
            CAPTURES.into_iter().filter(|(name, _)| !names.options.values.contains_key(*name));
        for (name, form) in free.chain([("epoch", r"\d+")]) {
            let placeholder = format!("{{{name}}}");
            for number in 0..text.matches(&placeholder).count() {
                groups.push(format!("{name}{number}"));
                filled = filled.replacen(&placeholder, &format!("(?P<{name}{number}>{form})"), 1);
            }
        }
        let regex = in_key(key, pattern(&filled, names))?;
        // Released scenarios have no terminals, and must still open.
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

/// The events for which the faults of a swarm can wait. Other servers with only an election have the target `leader`.
pub fn events(options: &Options) -> Vec<String> {
    let mut all = Vec::new();
    for (statement, key) in KEYS {
        let is_aim = match statement {
            Statement::Leads | Statement::Follows => !options.terminals.is_empty(),
            Statement::Decides | Statement::Votes | Statement::Commits => true,
            Statement::Begins | Statement::Refuses | Statement::Aborts => false,
        };
        if is_aim && statement.text(options, &Group::default()).is_some() {
            all.push(format!("logs {{{key}}}"));
        }
    }
    all
}

pub fn check(options: &Options) -> Result<(), String> {
    let Options { decides, begins, votes, refuses, commits, aborts, .. } = options;
    let has = |text: &String, name| {
        text.contains(&format!("{{{name}}}")) || text.contains(&format!("<{name}>"))
    };
    let of_transactions =
        Vec::from_iter([begins, votes, refuses, commits, aborts].into_iter().flatten());
    let why = if decides.as_ref().is_some_and(|text| !has(text, "value")) {
        "`decides` lacks {value}; write a pattern such as \"chosen: {slot} {value}\""
    } else if !of_transactions.is_empty() && (commits.is_none() || aborts.is_none()) {
        "the outcomes of transactions need both `commits` and `aborts`"
    } else if !of_transactions.is_empty()
        && !of_transactions.iter().any(|text| has(text, "transaction"))
    {
        "no pattern has {transaction}; add it, or a pattern `begins` with it. If a run has only one transaction, write \
         begins = \"(?P<transaction>)\""
    } else if options
        .log
        .as_ref()
        .is_some_and(|ending| ending.is_empty() || ending.contains(['*', '{']))
    {
        "`log` is the end of a path, without `*` or placeholders; write one such as \".log\""
    } else {
        return Ok(());
    };
    Err(why.into())
}

//! Errors for the unknown keys of a fault. Newcomers write a fault as other tools do, such as `type = "crash"` with
//! `node = "n1"`, so these errors show the line that means the same here: `crash = "n1"`.

use super::check::refusal;
use super::problem::{Diagnostics, Draft, clip};
use super::target::NameScope;
use super::value::{TOP, Value, near_suggestion, plain, suggestion, unknown, usual_names};
use super::verb::{is_bare, verbs};
use crate::near::corrections;
use sim_core::fault::{ArgumentValue, FaultKind, Verb};
use std::ops::Range;
use toml::de::{DeTable, DeValue};

/// What to write in a fault that has no kind.
pub(super) const EXAMPLE: &str =
    "the kind of fault is a key, such as crash = \"n1\"; `splitbrain list faults` shows all kinds";

/// The keys that say when a fault occurs, each with the words that people try instead.
const TIMING: [(&str, &[&str]); 5] = [
    ("at", &["time", "start", "starts", "start-at", "start-time", "begin", "when", "after"]),
    ("for", &["duration", "length", "lasts", "lasting", "downtime", "heal-after", "restart-after"]),
    ("every", &["interval", "period", "repeat-every"]),
    ("on", &["trigger"]),
    ("as", &[]),
];

/// Guessed keys whose value is the kind of fault.
const KIND: [&str; 7] = ["type", "kind", "action", "fault", "what", "do", "event"];

/// Guessed keys whose value says which nodes or links the fault affects.
const WHERE: [&str; 13] = [
    "node", "nodes", "target", "targets", "server", "servers", "host", "who", "link", "links",
    "between", "sides", "groups",
];

/// The most bytes of a value that a help repeats.
const LONGEST: usize = 60;

/// A key of a fault, with its value.
pub(super) struct Written<'t> {
    pub(super) word: String,
    pub(super) at: Range<usize>,
    pub(super) value: Value<'t>,
}

/// The key for the timing of a fault that this word stands for: `for` for `duration`.
fn timing_key(word: &str) -> Option<&'static str> {
    let word = plain(word);
    let fits = |(key, guesses): &&(&str, &[&str])| *key == word || guesses.contains(&word.as_str());
    TIMING.iter().find(fits).map(|(key, _)| *key)
}

/// Reports a guessed key for the timing of a fault, and returns the right key. The caller reads the value under that
/// key, so that no second error calls it missing. `present` are the right keys that the fault has.
pub(super) fn timing(
    written: &Written<'_>,
    present: &DeTable<'_>,
    found: &mut Diagnostics,
) -> Option<&'static str> {
    let Written { word, at, value } = written;

    // `when` may give a time or an event, and `event` may give an event or the kind of fault.
    let name = value.get_ref().as_str().filter(|text| text.starts_with(char::is_alphabetic));
    let is_event = name.is_some_and(|name| Verb::named(name).is_none());
    let key = if is_event && ["when", "event"].contains(&word.as_str()) {
        "on"
    } else {
        timing_key(word)?
    };

    let wrong = Draft::at(at.clone(), format!("a fault has no key `{}`", clip(word, LONGEST)));
    found.say(if word == "after" && present.contains_key("on") {
        wrong.help("move it into `on`, as in on = { event = \"leads\", after = \"1s\" }")
    } else if present.contains_key(key) && TOP.contains(&word.as_str()) {
        wrong.help(format!(
            "this fault has `{key}`; the scenario's `{word}` belongs above the first [section]"
        ))
    } else if present.contains_key(key) {
        wrong.help(format!("remove it, because this fault already has `{key}`"))
    } else {
        wrong.fix(key, "")
    });
    Some(key)
}

/// Reports the other unknown keys of a fault. `verb` is its key for the kind, if it has a valid one. Returns whether
/// an error shows a replacement for that key, which then needs no errors of its own.
pub(super) fn report(
    strangers: &[Written<'_>],
    verb: Option<&Written<'_>>,
    scope: &NameScope<'_>,
    found: &mut Diagnostics,
) -> bool {
    // The keys that together describe one fault share one error.
    let meant = Meant::of(strangers, verb, scope);
    let shared: Vec<&Written<'_>> = strangers.iter().filter(|key| meant.takes(key)).collect();
    if let Some(first) = shared.first() {
        let quoted = |key: &&Written<'_>| format!("`{}`", clip(&key.word, LONGEST));
        let keys: Vec<String> = shared.iter().map(quoted).collect();
        let message = format!("a fault has no key {}", results::words::either(&keys));

        let replaced: Vec<String> = verb.iter().chain(&shared).map(quoted).collect();
        let replaced = results::words::join(&replaced);
        let line = meant.line(&shared, scope);
        let help = if meant.is_named {
            format!("replace {replaced} with {line}")
        } else {
            format!(
                "replace {replaced} with a line such as {line}; `splitbrain list faults` shows all kinds"
            )
        };
        found.say(Draft::at(first.at.clone(), message).help(help));
    }

    let has_kind = verb.is_some() || !shared.is_empty();
    for key in strangers.iter().filter(|key| !meant.takes(key)) {
        found.say(stranger(key, has_kind));
    }
    !shared.is_empty()
}

/// Reports a kind whose value is only an amount, such as `delay = "100ms"`. Returns whether it is one.
pub(super) fn only_amount(
    verb: &Written<'_>,
    scope: &NameScope<'_>,
    found: &mut Diagnostics,
) -> bool {
    let meant = Meant::of(&[], Some(verb), scope);
    let Some(key) = amount_key(meant.verb, &verb.value) else { return false };
    let message = format!("`{}` needs a table with `{}` and `{key}`", verb.word, meant.keys[0]);
    found.say(
        Draft::at(verb.value.span(), message).help(format!("write {}", meant.line(&[], scope))),
    );
    true
}

/// The error for a key that is no part of a guessed fault.
fn stranger(Written { word, at, .. }: &Written<'_>, has_kind: bool) -> Draft {
    if word == "lie" {
        let wrong = Draft::at(at.clone(), "`lie` is a parameter of `forge`");
        return wrong.help("write forge = { nodes = \"n1\", lie = \"…\" }");
    }
    if TOP.contains(&word.as_str()) {
        return unknown(at.clone(), "key", word, []);
    }

    let kinds = verbs().filter(|_| !has_kind);
    let known: Vec<&str> = super::line::HEAD.into_iter().chain(kinds).collect();
    let (what, otherwise) = if has_kind {
        (
            "key",
            "remove it; besides its kind, a fault takes `at`, `on`, `for`, `every`, `until` and `as`",
        )
    } else {
        ("fault", EXAMPLE)
    };
    let help = near_suggestion(word, &known).unwrap_or_else(|| otherwise.to_owned());
    Draft::at(at.clone(), format!("unknown {what} `{}`", clip(word, LONGEST))).help(help)
}

/// The error for an unknown key inside the braces of a fault, whose parameters are `keys`.
pub(super) fn parameter(at: Range<usize>, word: &str, keys: &[&str]) -> Draft {
    let wrong = Draft::at(at, format!("unknown key `{}`", clip(word, LONGEST)));
    match timing_key(word) {
        Some(key) => wrong.help(format!("move it out of these braces, and write it as `{key}`")),
        None if WHERE.contains(&word) => wrong.fix(keys[0], ""),
        None => wrong.help(suggestion(word, keys)),
    }
}

/// The fault that a table with guessed keys describes.
struct Meant<'a, 't> {
    verb: Verb,
    /// Whether the file names this kind. If not, a crash serves as the example.
    is_named: bool,
    /// The key for the kind, if the file has a valid one.
    written: Option<&'a Written<'t>>,
    /// The names of its parameters.
    keys: Vec<&'static str>,
}

impl<'a, 't> Meant<'a, 't> {
    fn of(
        strangers: &[Written<'_>],
        written: Option<&'a Written<'t>>,
        scope: &NameScope<'_>,
    ) -> Self {
        let guesses = strangers.iter().filter(|key| KIND.contains(&key.word.as_str()));
        let mut guesses = guesses.filter_map(|key| key.value.get_ref().as_str());
        let named = match written {
            Some(key) => Verb::named(&key.word),
            None => guesses.find_map(|word| kind_called(word, scope)),
        };

        let verb = named.unwrap_or_else(|| Verb::of(&FaultKind::Crash.fault()));
        let keys = verb.fault().arguments().iter().map(|argument| argument.key).collect();
        Meant { verb, is_named: named.is_some(), written, keys }
    }

    /// Whether this unknown key is a part of the fault's description.
    fn takes(&self, key: &Written<'_>) -> bool {
        let word = key.word.as_str();
        if WHERE.contains(&word) {
            // A number of nodes beside a complete fault is the scenario's key `nodes` in the wrong place.
            let is_count = word == "nodes" && key.value.get_ref().is_integer();
            return !(is_count && self.written.is_some());
        }
        KIND.contains(&word) || self.is_named && self.parameter(word).is_some()
    }

    /// The parameter that this word stands for.
    fn parameter(&self, word: &str) -> Option<&'static str> {
        let fits = |key: &&str| *key == word || usual_names(word).any(|name| name == *key);
        self.keys.iter().copied().find(fits).or(WHERE.contains(&word).then_some(self.keys[0]))
    }

    /// The value that the file gives for a parameter: in the value of the kind, or beside it.
    fn given<'v>(&'v self, key: &str, beside: &[&'v Written<'t>]) -> Option<&'v Value<'t>> {
        let inside = self.written.and_then(|written| match written.value.get_ref() {
            DeValue::Table(table) => table.get(key),
            DeValue::Boolean(_) => None,
            _ => {
                let own = amount_key(self.verb, &written.value).unwrap_or(self.keys[0]);
                (own == key).then_some(&written.value)
            }
        });
        let beside = beside.iter().find(|other| self.parameter(&other.word) == Some(key));
        inside.or(beside.map(|other| &other.value))
    }

    /// The fault as one line, with the values of the file. The example of its kind gives the missing ones.
    fn line(&self, beside: &[&Written<'t>], scope: &NameScope<'_>) -> String {
        let mut fault = self.verb.fault();
        let arguments = fault.arguments();
        let are_sides = beside.iter().any(|key| ["between", "sides"].contains(&key.word.as_str()));
        let mut pairs = Vec::new();
        for (index, argument) in arguments.iter().enumerate() {
            let given = self.given(argument.key, beside).and_then(|value| match index {
                0 => self.targets(value, &argument.value, are_sides, scope),
                _ => scope.text.get(value.span()).map(str::to_owned),
            });
            let given = given.filter(|text| text.len() <= LONGEST && !text.contains('\n'));
            let is_needed = index == 0 || !argument.value.is_optional();
            let value = given.or_else(|| self.example(argument.key).filter(|_| is_needed));
            pairs.extend(value.map(|value| (argument.key, value)));
        }

        let name = self.verb.name();
        if let [(_, only)] = pairs.as_slice()
            && is_bare(&arguments)
        {
            return format!("{name} = {only}");
        }
        let pairs: Vec<String> =
            pairs.iter().map(|(key, value)| format!("{key} = {value}")).collect();
        format!("{name} = {{ {} }}", pairs.join(", "))
    }

    /// The nodes, sides or links that a value names, in quotes and in the notation that the parameter needs.
    fn targets(
        &self,
        value: &Value<'_>,
        parameter: &ArgumentValue<'_>,
        are_sides: bool,
        scope: &NameScope<'_>,
    ) -> Option<String> {
        let mut text = names(value, are_sides, scope)?;
        if let Some((left, right, is_one_way)) = scope.two_sides(&text) {
            let is_of_nodes =
                !matches!(parameter, ArgumentValue::Sides(_) | ArgumentValue::Links(_));
            let sign = if is_of_nodes {
                " "
            } else if is_one_way {
                " > "
            } else {
                " | "
            };
            text = format!("{left}{sign}{right}");
        }
        if matches!(parameter, ArgumentValue::Sides(_)) && !text.contains(['|', '>']) {
            text += if self.verb.kind() == FaultKind::OneWayCut { " > rest" } else { " | rest" };
        }
        Some(format!("{text:?}"))
    }

    /// The value of a parameter in the example of this kind. It names n1, because not every protocol has a leader.
    fn example(&self, key: &str) -> Option<String> {
        let text = self.verb.example();
        let line = DeTable::parse(text).ok()?;
        let value = line.get_ref().values().next()?;
        let value = match value.get_ref() {
            DeValue::Table(table) => table.get(key)?,
            _ if key == self.keys[0] => value,
            _ => return None,
        };
        let roles = ["leader", "primary", "a-follower"];
        Some(
            roles.iter().fold(text[value.span()].to_owned(), |text, role| text.replace(role, "n1")),
        )
    }
}

/// The kind of fault that a word names, among those that the protocols of the scenario can take.
fn kind_called(word: &str, scope: &NameScope<'_>) -> Option<Verb> {
    let word = plain(word);
    let known: Vec<&str> = verbs().collect();
    let near = corrections(&word, &known);
    let names = Verb::named(&word).into_iter().chain(usual_names(&word).filter_map(Verb::named));
    let mut names = names.chain(near.into_iter().filter_map(Verb::named));
    names.find(|verb| refusal(scope.entries, verb.kind()).is_none())
}

/// The nodes in a value, as one text. A number is a node. The items of a list are sides if they are lists themselves,
/// or if `are_sides`.
fn names(value: &Value<'_>, are_sides: bool, scope: &NameScope<'_>) -> Option<String> {
    match value.get_ref() {
        DeValue::String(text) => Some(scope.usual_node(text).unwrap_or_else(|| text.to_string())),
        DeValue::Integer(number) => Some(format!("n{number}")),
        DeValue::Array(items) => {
            let are_sides = are_sides || items.iter().any(|item| item.get_ref().is_array());
            let items = items.iter().map(|item| names(item, false, scope));
            Some(items.collect::<Option<Vec<_>>>()?.join(if are_sides { " | " } else { " " }))
        }
        _ => None,
    }
}

/// The parameter that the value of a kind stands for, if it is an amount in place of nodes: `by` in `delay = "100ms"`.
fn amount_key(verb: Verb, value: &Value<'_>) -> Option<&'static str> {
    let (is_rate, is_time, is_whole) = match value.get_ref() {
        DeValue::String(text) if text.trim_start_matches('-').starts_with(char::is_numeric) => {
            (text.ends_with('%'), text.ends_with(['s', 'm', 'h']), false)
        }
        other => (other.is_float(), false, other.is_integer()),
    };
    let mut fault = verb.fault();
    let arguments = fault.arguments();
    let fitting = arguments.iter().find(|argument| match argument.value {
        ArgumentValue::Rate(..) | ArgumentValue::Share(..) => is_rate,
        ArgumentValue::Time(..) | ArgumentValue::Jump(..) => is_time,
        ArgumentValue::Factor(..) | ArgumentValue::Drift(_) => is_whole,
        _ => false,
    });
    fitting.filter(|_| !is_bare(&arguments)).map(|argument| argument.key)
}

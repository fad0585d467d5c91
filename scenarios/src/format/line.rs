//! Reads a `[[faults]]` table: when the fault occurs, and exactly one verb.

use super::check::has_event;
use super::fault::{FaultLine, LineLasts, Repeat, Wait, What};
use super::guesses::{self, Written};
use super::limits;
use super::problem::{Diagnostics, Draft, clip};
use super::target::{NameScope, Nodes};
use super::value::{Value, event_suggestion, parse, section};
use super::verb::Verb;
use harness::DynProtocol;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, de};
use sim_core::fault::FaultKind;
use sim_core::{Span, SpanRange, Time};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// When a fault starts, how long it lasts, and how often it repeats.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub(super) struct When {
    /// When the fault starts. With a range, the time is chosen at random for each seed. With `on`, this is when the
    /// fault begins to wait for its event. Required without `on`.
    #[schemars(with = "Option<SpanRange>")]
    at: Option<Spanned<SpanRange>>,
    /// The event that triggers the fault, such as `on = "leads"` for the moment at which a node becomes the leader. A
    /// table can add conditions.
    on: Option<Moment>,
    /// How long the fault lasts. With `"forever"`, it never heals. Default: until `duration` ends; forever for
    /// Byzantine nodes and `big-mac`.
    #[serde(rename = "for")]
    #[schemars(with = "Option<Lasting>")]
    lasts: Option<Spanned<Lasting>>,
    /// Repeat the fault, with this much time from one start to the next.
    #[schemars(with = "Option<SpanRange>")]
    every: Option<Spanned<SpanRange>>,
    /// With `every`, the time at which the fault stops repeating. Default: when `duration` ends.
    #[schemars(with = "Option<Time>")]
    until: Option<Spanned<Time>>,
    /// A name for the nodes that this fault hits, so that a later fault can refer to the same nodes. Use lowercase
    /// letters, digits and `-`.
    #[serde(rename = "as")]
    #[schemars(with = "Option<String>")]
    name: Option<Spanned<String>>,
    /// The number from which the fault's random choices are derived. `splitbrain shrink` writes it, so that the fault
    /// stays the same when others are removed. Default: the fault's position in the file.
    #[schemars(with = "Option<u32>", range(min = 1, max = 1_000_000_000))]
    id: Option<Spanned<u32>>,
    /// Which repetition of a repeated fault with this `id` the entry stands for. `splitbrain shrink` writes it.
    /// Default: `1`.
    #[schemars(with = "Option<u32>", range(min = 1, max = 1_000_000_000))]
    nth: Option<Spanned<u32>>,
}

/// The keys of [`When`].
pub(super) const HEAD: [&str; 8] = ["at", "on", "for", "every", "until", "as", "id", "nth"];

/// The event that a fault waits for.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Moment {
    /// The event, such as `leads`, `commits`, `sends vote`, `receives vote` or `syncs`. `splitbrain list events` shows
    /// all events.
    #[schemars(with = "String")]
    event: Spanned<String>,
    /// Count the event only if it occurs at one of these nodes. Default: any node.
    by: Option<Nodes>,
    /// Which occurrence of the event triggers the fault: 2 means the second. Default: `1`.
    #[schemars(with = "Option<u32>", range(min = 1))]
    nth: Option<Spanned<u32>>,
    /// Start the fault this long after the event. Default: `"0s"`.
    #[schemars(with = "Option<SpanRange>")]
    after: Option<Spanned<SpanRange>>,
    /// Start the fault while the node handles the event, before the resulting messages and disk writes leave the node.
    #[serde(default)]
    before: bool,
}

/// `"5s"`, `"1s..2s"` or `"forever"`.
#[derive(Clone, Copy, Debug)]
enum Lasting {
    For(SpanRange),
    Forever,
}

/// A fault whose names are not looked up yet.
pub(super) struct Unresolved<'t> {
    id: u32,
    span: Range<usize>,
    when: Option<When>,
    verb: Option<Verb<'t>>,
    /// The name that it gives with `as`, even if the rest of the fault has errors.
    pub(super) name: Option<String>,
}

/// The limits and names that a fault is checked against.
pub(super) struct Bounds<'a> {
    /// How long faults may occur, and the position of `duration`.
    pub(super) duration: Option<(Span, Range<usize>)>,
    /// The protocols of the scenario.
    pub(super) protocols: &'a [&'a dyn DynProtocol],
    /// How often the faults so far occur, with all repetitions.
    pub(super) faults: u64,
    /// For each id so far: its repetitions, whether it repeats by itself, and its index.
    pub(super) ids: BTreeMap<u32, Vec<(u32, bool, Range<usize>)>>,
}

/// Reads one table of `[[faults]]`.
pub(super) fn read<'t>(
    id: u32,
    value: Value<'t>,
    scope: &NameScope<'_>,
    found: &mut Diagnostics,
) -> Option<Unresolved<'t>> {
    let span = value.span();
    let DeValue::Table(table) = value.into_inner() else {
        let wrong = Draft::at(span, "a fault is a table");
        found.say(wrong.help("write { at = \"5s\", crash = \"leader\" }"));
        return None;
    };

    // Keep the name apart, so that later faults can use it even if this one has errors.
    let name = table.get("as").and_then(|name| name.get_ref().as_str()).map(str::to_string);

    // Sort the keys into those that say when the fault occurs, and its one verb.
    let mut when_keys = DeTable::new();
    let mut verb: Option<Verb<'t>> = None;
    let mut verb_key = None;
    let mut strangers = Vec::new();
    for (key, value) in table {
        if found.full() {
            return None;
        }
        let word = key.get_ref().as_ref();
        if HEAD.contains(&word) {
            let value = if word == "on" { event(value) } else { value };
            when_keys.insert(key, value);
            continue;
        }

        let written = Written { word: word.to_owned(), at: key.span(), value };
        match (Verb::named(word, key.span(), written.value.clone()), &verb) {
            (Some(next), None) => (verb, verb_key) = (Some(next), Some(written)),
            (Some(_), Some(first)) => found.say(two_verbs(first, word, key.span())),
            (None, _) if strangers.len() <= limits::PROBLEMS => strangers.push(written),
            (None, _) => {}
        }
    }

    // Report guessed keys such as `duration`, and read their values under the right key.
    strangers.retain(|written| {
        let Some(key) = guesses::timing(written, &when_keys, found) else { return true };
        let value = written.value.clone();
        let value = if key == "on" { event(value) } else { value };
        when_keys.entry(Spanned::new(written.at.clone(), key.into())).or_insert(value);
        false
    });

    // Report a missing verb, unless an unknown key may be the misspelt verb and has its error already.
    if verb.is_none() && strangers.is_empty() {
        let wrong = Draft::at(span.clone(), "this fault does not say what happens");
        found.say(wrong.help(guesses::EXAMPLE));
    }

    // If an error shows a whole new line for the verb, the old one needs no further errors.
    let is_replaced =
        !strangers.is_empty() && guesses::report(&strangers, verb_key.as_ref(), scope, found);
    if is_replaced || verb_key.is_some_and(|key| guesses::only_amount(&key, scope, found)) {
        verb = None;
    }

    let when_keys = Spanned::new(span.clone(), DeValue::Table(when_keys));
    let when = section("faults", when_keys, &[], parse::<When>, found);
    Some(Unresolved { id, span, when, verb, name })
}

/// Returns the error for a second verb in one fault.
fn two_verbs(first: &Verb<'_>, second: &str, at: Range<usize>) -> Draft {
    let message = format!("one fault cannot have both `{}` and `{second}`", first.name());
    let wrong = Draft::at(at, message).also(Some(first.key.clone()), "the first");
    wrong.help("make them two faults, each below its own [[faults]]")
}

/// `on = "leads"` as `on = { event = "leads" }`.
fn event(value: Value<'_>) -> Value<'_> {
    let span = value.span();
    match value.get_ref() {
        DeValue::String(_) => {
            let key = Spanned::new(span.clone(), "event".into());
            Spanned::new(span, DeValue::Table(DeTable::from_iter([(key, value)])))
        }
        _ => value,
    }
}

impl Unresolved<'_> {
    /// The fault, or nothing if it has an error.
    pub(super) fn resolve(
        self,
        scope: &mut NameScope<'_>,
        bounds: &mut Bounds<'_>,
        found: &mut Diagnostics,
    ) -> Option<FaultLine> {
        let before = found.len();
        let verb = self.verb.as_ref().map(Verb::name);
        scope.waits = self.when.as_ref().is_some_and(|when| when.on.is_some());
        let what = self.verb.and_then(|verb| verb.resolve(scope, found));

        let given = self.when.as_ref().and_then(|when| when.name.clone());
        let line = self
            .when
            .and_then(|when| when.resolve(self.id, self.span, (verb?, what), scope, bounds, found));

        match (&given, self.name) {
            (Some(name), _) => {
                let id = line.as_ref().map_or(self.id, |line| line.id);
                self::name(name, id, scope, found);
            }
            // The fault has errors, but later faults may still use its name.
            (None, Some(name)) => drop(scope.named.entry(name).or_insert(0..0)),
            (None, None) => {}
        }

        line.filter(|_| found.len() == before)
    }
}

/// Gives a name to the nodes that a fault affects. Repetitions of one fault may give the same name.
fn name(name: &Spanned<String>, id: u32, scope: &mut NameScope<'_>, found: &mut Diagnostics) {
    let word = name.get_ref();
    let span = name.span();
    if let Some(why) = scope.reserved(word) {
        let wrong = Draft::at(span, format!("`{}` cannot be used as a name", clip(word, 60)));
        found.say(wrong.help(why));
    } else if let Some(other) = scope.named.insert(word.clone(), span.clone())
        && scope.givers.get(word) != Some(&id)
    {
        let wrong = Draft::at(span, format!("two faults have the name `{word}`"));
        found.say(wrong.also(Some(other), "the first").help("give one of them another name"));
    }
    scope.givers.insert(word.clone(), id);
}

impl When {
    /// Checks the times of a fault, and joins them with what it does. `id` is its index in the file.
    fn resolve(
        self,
        id: u32,
        span: Range<usize>,
        (verb, what): (&str, Option<What>),
        scope: &NameScope<'_>,
        bounds: &mut Bounds<'_>,
        found: &mut Diagnostics,
    ) -> Option<FaultLine> {
        if self.at.is_none() && self.on.is_none() {
            let wrong =
                Draft::at(span.clone(), format!("this `{verb}` does not say when it happens"));
            found.say(wrong.help("add at = \"5s\", or on = \"leads\" to wait for an event"));
        }

        // A fault that waits for an event needs no `at`: it then waits from the start.
        let at = self.at.as_ref().map_or(SpanRange::default(), |at| *at.get_ref());
        if let Some(written) = &self.at
            && let Some((duration, end)) = &bounds.duration
            && at.to > *duration
        {
            let wrong = Draft::at(written.span(), "this fault starts after `duration` has ended");
            let wrong = wrong.also(Some(end.clone()), "all faults end then");
            found.say(wrong.help("use a longer `duration` or an earlier time"));
        }

        // Check all other keys before giving up, so that all errors are reported at once.
        let lasts = self.lasts(verb, found);
        let repeat = self.repeat(at, bounds, found);
        let (id, nth) = self.number(id, span, bounds, found);
        let on = match self.on {
            Some(moment) => Some(moment.resolve(scope, bounds, found)?),
            None => None,
        };
        let name = self.name.map(Spanned::into_inner);
        Some(FaultLine { id, nth, at, on, what: what?, lasts, repeat, name })
    }

    /// Returns the fault's id and the number of its repetition, and reports if another fault has the same.
    fn number(
        &self,
        place_in_file: u32,
        span: Range<usize>,
        bounds: &mut Bounds<'_>,
        found: &mut Diagnostics,
    ) -> (u32, u32) {
        for (key, number) in [("id", &self.id), ("nth", &self.nth)] {
            if let Some(number) = number
                && !limits::IDS.contains(number.get_ref())
            {
                let max = limits::grouped(u64::from(*limits::IDS.end()));
                let wrong =
                    Draft::at(number.span(), format!("`{key}` is a number from 1 to {max}"));
                found.say(wrong.help("remove it; only `splitbrain shrink` needs it"));
                return (place_in_file, 1);
            }
        }

        let id = self.id.as_ref();
        let nth = self.nth.as_ref();
        if let (Some(nth), Some(every)) = (nth, &self.every) {
            let wrong = Draft::at(nth.span(), "a fault with `every` counts its repetitions itself");
            found.say(wrong.also(Some(every.span()), "it repeats").help("remove `nth`"));
        }

        // By default, the id is the index in the file.
        let span = id.map_or(span, Spanned::span);
        let id = id.map_or(place_in_file, |id| *id.get_ref());
        let nth = nth.map_or(1, |n| *n.get_ref());

        self.register_id(id, nth, span, bounds, found);
        (id, nth)
    }

    /// Adds an id to the used ones. Two faults may share it only if their `nth` differs and neither repeats.
    fn register_id(
        &self,
        id: u32,
        nth: u32,
        span: Range<usize>,
        bounds: &mut Bounds<'_>,
        found: &mut Diagnostics,
    ) {
        let repeats = self.every.is_some();
        let others = bounds.ids.entry(id).or_default();
        let clash = others
            .iter()
            .find(|(other_nth, other_repeats, _)| *other_nth == nth || *other_repeats || repeats);
        if let Some((_, _, other_place)) = clash {
            let wrong = Draft::at(span.clone(), format!("two faults have the id {id}"));
            let wrong = wrong.also(Some(other_place.clone()), "the first");
            found.say(wrong.help("give one of them a different `id` or `nth`"));
        }
        others.push((nth, repeats, span));
    }

    /// How long the fault lasts. Without `for`, Byzantine behaviour lasts for ever, and all else until the faults heal.
    fn lasts(&self, verb: &str, found: &mut Diagnostics) -> LineLasts {
        let Some(lasts) = &self.lasts else {
            let is_lie = FaultKind::named(verb).is_some_and(FaultKind::is_lie);
            return if is_lie { LineLasts::Forever } else { LineLasts::UntilHealed };
        };

        if FaultKind::named(verb).is_some_and(|kind| !kind.lasts()) {
            let wrong = Draft::at(
                lasts.span(),
                format!("`{verb}` happens at one moment, so it cannot last for a time"),
            );
            found.say(wrong.help("remove `for`"));
        }

        match *lasts.get_ref() {
            Lasting::Forever => LineLasts::Forever,
            Lasting::For(span) => {
                if span.to == Span::ZERO {
                    let wrong = Draft::at(lasts.span(), "a fault of zero length has no effect");
                    found.say(wrong.help("write for = \"1s\", or remove `for`"));
                }
                LineLasts::For(span)
            }
        }
    }

    /// Returns how the fault repeats; none if it occurs once. Adds its occurrences to the total in `bounds`.
    fn repeat(
        &self,
        at: SpanRange,
        bounds: &mut Bounds<'_>,
        found: &mut Diagnostics,
    ) -> Option<Repeat> {
        let Some(every) = &self.every else {
            bounds.faults += 1;
            if let Some(until) = &self.until {
                let wrong = "`until` ends repetitions, and this fault has no `every`";
                let help = "add every = \"1s\"; to set how long the fault lasts, write `for`";
                found.say(Draft::at(until.span(), wrong).help(help));
            }
            return None;
        };

        // The repetitions must end between the first occurrence and the end of `duration`.
        let (duration, end) = bounds.duration.clone().unzip();
        let last = duration.map_or(Time::NEVER, |duration| Time(duration.0));
        let until = self.until.as_ref().map_or(last, |until| *until.get_ref());
        if let Some(written) = &self.until {
            if until > last {
                let wrong = Draft::at(written.span(), "`until` is after the end of `duration`");
                let wrong = wrong.also(end, "all faults end then");
                found.say(wrong.help("use a longer `duration` or an earlier `until`"));
            } else if until.0 <= at.to.0 {
                let at = self.at.as_ref().map(Spanned::span);
                let wrong = Draft::at(written.span(), "the repetitions end before they start");
                found.say(wrong.also(at, "they start then").help("use a later `until`"));
            }
        }

        let step = every.get_ref().from;
        if step == Span::ZERO {
            let wrong = Draft::at(every.span(), "the time between two repetitions cannot be zero");
            found.say(wrong.help("write every = \"100ms\" or more"));
            return None;
        }

        if until < Time::NEVER {
            let faults = 1 + limits::steps(Span(until.0.saturating_sub(at.from.0)), step);
            count_faults(faults, every.span(), bounds, found);
        }
        Some(Repeat { every: *every.get_ref(), until })
    }
}

/// Adds the occurrences of a repeated fault to the total of all faults, and reports a total above the limit.
fn count_faults(faults: u64, at: Range<usize>, bounds: &mut Bounds<'_>, found: &mut Diagnostics) {
    bounds.faults = bounds.faults.saturating_add(faults);
    if bounds.faults <= limits::STRIKES {
        return;
    }

    let times = limits::grouped(faults);
    let max = limits::grouped(limits::STRIKES);
    let wrong = Draft::at(at, format!("this fault occurs up to {times} times"));
    let help = format!("all faults together may occur {max} times; use a longer `every`");
    found.say(wrong.help(help));

    // Start the count again, so that later faults are not blamed.
    bounds.faults = 0;
}

impl Moment {
    /// Checks the event that a fault waits for, and looks up the nodes at which it counts.
    fn resolve(
        self,
        scope: &NameScope<'_>,
        bounds: &Bounds<'_>,
        found: &mut Diagnostics,
    ) -> Option<Wait> {
        // Every protocol must have the event.
        let event = self.event.get_ref();
        let span = self.event.span();
        let missing = bounds.protocols.iter().find(|entry| !has_event(**entry, event));
        if let Some(entry) = missing {
            let protocol = entry.name();
            let mut events = entry.info().events.clone();
            if entry.info().adapter.runs_servers() {
                events.push(sim_core::foreign::CRASH_POINT.to_owned());
            }
            let wrong = Draft::at(span, format!("{protocol} has no event `{}`", clip(event, 60)));
            found.say(wrong.help(event_suggestion(event, &events)));
        }

        // By default, the fault occurs right at the first such event.
        let nth = self.nth.as_ref().map_or(1, |nth| *nth.get_ref());
        if nth == 0
            && let Some(written) = &self.nth
        {
            found.say(Draft::at(written.span(), "events are counted from 1").fix("1", ""));
        }

        let after = self.after.as_ref().map_or(SpanRange::default(), |after| *after.get_ref());
        if self.before
            && let Some(after) = &self.after
        {
            let wrong =
                Draft::at(after.span(), "a fault cannot start both before and after its event");
            found.say(wrong.help("remove `after` or `before`"));
        }

        // Without `by`, the event counts at any node.
        let by = match &self.by {
            Some(by) => scope.nodes(by, found)?,
            None => Vec::new(),
        };
        Some(Wait { event: event.clone(), by, nth, after, before: self.before })
    }
}

impl<'de> Deserialize<'de> for Lasting {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Lasting, D::Error> {
        struct Text;
        impl de::Visitor<'_> for Text {
            type Value = Lasting;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(
                    "a length of time such as \"5s\", a range such as \"1s..2s\", or \"forever\"",
                )
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Lasting, E> {
                match text {
                    "forever" => Ok(Lasting::Forever),
                    span => span.parse().map(Lasting::For).map_err(E::custom),
                }
            }

            fn visit_i64<E: de::Error>(self, n: i64) -> Result<Lasting, E> {
                Err(E::custom(format!(
                    "a length of time needs a unit; write \"{n}s\" or \"{n}ms\""
                )))
            }
        }

        d.deserialize_any(Text)
    }
}

impl JsonSchema for Lasting {
    fn schema_name() -> Cow<'static, str> {
        "Lasting".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let span = generator.subschema_for::<SpanRange>();
        json_schema!({ "anyOf": [span, { "const": "forever" }] })
    }
}

//! `[expect]`: results that a scenario requires in addition to the promises of its protocols.

use super::bound::Bound;
use super::comparison::{Comparison, Contenders};
use super::problem::{Diagnostics, Draft, clip};
use super::value::{Value, read, suggestion, unknown};
use harness::Catalogue;
use sim_core::measure::{Measure, Unit};
use std::borrow::Cow;
use std::fmt;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The results that a scenario requires.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Expect {
    /// Properties that must hold in every run, promised or not.
    pub holds: Vec<String>,
    /// Properties that at least one run must violate.
    pub breaks: Vec<String>,
    /// Properties that are checked although a bug is planted, without an expectation. No file sets this: a scenario
    /// that is made from one run keeps here what the original expected to break.
    pub checked: Vec<String>,
    /// Bounds for every single run.
    pub each: Vec<MetricBound>,
    /// Bounds for all runs together.
    pub all: Vec<MetricBound>,
    /// Comparisons between the protocols or variants of the scenario, over all runs.
    pub between: Vec<Comparison>,
}

/// A bound on a measure.
#[derive(Clone, Debug, PartialEq)]
pub struct MetricBound {
    /// The measure's name.
    pub measure: String,
    /// The statistic, for a measure with many values in a run; none for a measure with one value.
    pub statistic: Option<Statistic>,
    /// The values that are allowed.
    pub bound: Bound,
}

/// A number that summarises many values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs)] // the names say it
pub enum Statistic {
    Min,
    P50,
    P90,
    P99,
    P999,
    Max,
    Mean,
    /// How many values there are: a plain number, for any unit.
    Count,
}

impl Statistic {
    /// Every statistic.
    pub const ALL: [Statistic; 8] = [
        Statistic::Min,
        Statistic::P50,
        Statistic::P90,
        Statistic::P99,
        Statistic::P999,
        Statistic::Max,
        Statistic::Mean,
        Statistic::Count,
    ];

    /// Its name in files and reports.
    pub fn name(self) -> &'static str {
        match self {
            Statistic::Min => "min",
            Statistic::P50 => "p50",
            Statistic::P90 => "p90",
            Statistic::P99 => "p99",
            Statistic::P999 => "p999",
            Statistic::Max => "max",
            Statistic::Mean => "mean",
            Statistic::Count => "count",
        }
    }
}

impl fmt::Display for MetricBound {
    /// `elections >= 2`, `failover.p99 < 2s`, `blocked.max 10s..11s`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.measure)?;
        if let Some(statistic) = self.statistic {
            write!(f, ".{}", statistic.name())?;
        }
        write!(f, " {}", self.bound)
    }
}

/// The keys of the section.
const KEYS: [&str; 5] = ["holds", "breaks", "each", "all", "between"];

/// The names that the section may use.
pub(super) struct Known<'a> {
    /// The name and the properties of each protocol.
    pub(super) properties: Vec<(&'a str, Vec<&'a str>)>,
    /// The names of the variants, if there are any.
    pub(super) variants: &'a [String],
    /// The name of each protocol, and the measures that it has a formula for.
    pub(super) closed_forms: Vec<(&'a str, Vec<&'a str>)>,
    /// What runs measure.
    pub(super) measures: Vec<&'static Measure>,
    /// All protocols, for the measures that only others have.
    pub(super) catalogue: &'a Catalogue,
    /// Whether a name can be the message of an application's own rule.
    pub(super) is_rule: &'a dyn Fn(&str) -> bool,
}

/// Reads `[expect]`, and reports its errors.
pub(super) fn section(value: Value<'_>, known: &Known<'_>, found: &mut Diagnostics) -> Expect {
    let span = value.span();
    let DeValue::Table(table) = value.into_inner() else {
        let wrong = Draft::at(span, "`expect` is a section");
        found.say(wrong.help("write [expect] on a line of its own and its keys below it"));
        return Expect::default();
    };

    // The two lists of properties keep their places in the file until they are compared.
    let mut expect = Expect::default();
    let mut holds = Vec::new();
    let mut breaks = Vec::new();
    for (key, value) in table {
        if found.full() {
            break;
        }
        match key.get_ref().as_ref() {
            "holds" => holds = known.properties(value, found),
            "breaks" => breaks = known.properties(value, found),
            "each" => expect.each = known.bounds("each", value, found),
            "all" => expect.all = known.bounds("all", value, found),
            "between" => expect.between = known.comparisons(value, found),
            other => found.say(known.unknown(key.span(), other)),
        }
    }

    // A property cannot be expected both to hold and to fail.
    for broken in &breaks {
        if let Some(held) = holds.iter().find(|held| held.get_ref() == broken.get_ref()) {
            let message = format!("`{}` is in both `holds` and `breaks`", broken.get_ref());
            let wrong = Draft::at(broken.span(), message).also(Some(held.span()), "the other");
            found.say(wrong.help("remove it from one of the two lists"));
        }
    }

    expect.holds = holds.into_iter().map(Spanned::into_inner).collect();
    expect.breaks = breaks.into_iter().map(Spanned::into_inner).collect();
    expect
}

impl Known<'_> {
    /// A scenario can name the measure of another protocol. No run then has a value, so the limit is not judged.
    fn measure_named(&self, name: &str) -> Option<&'static Measure> {
        let is_meant = |measure: &&Measure| measure.name == name;
        let own = self.measures.iter().copied().find(is_meant);
        own.or_else(|| self.catalogue.all_measures().into_iter().find(is_meant))
    }

    /// The error for an unknown key. Measures are often written one level too high.
    fn unknown(&self, at: Range<usize>, key: &str) -> Draft {
        if !self.measures.iter().any(|measure| measure.name == key) {
            return unknown(at, "key", key, KEYS);
        }
        let wrong = format!("`{key}` is a metric, so it needs `each` or `all` before it");
        Draft::at(at, wrong)
            .fix(format!("each.{key}"), "for every single run")
            .fix(format!("all.{key}"), "for all runs together")
    }

    fn properties(&self, value: Value<'_>, found: &mut Diagnostics) -> Vec<Spanned<String>> {
        let mut properties: Vec<Spanned<String>> = read(value, found).unwrap_or_default();
        properties.retain(|property| !found.full() && self.has_property(property, found));
        properties
    }

    /// Reports a property that one of the protocols lacks.
    pub(super) fn has_property(&self, property: &Spanned<String>, found: &mut Diagnostics) -> bool {
        let name = property.get_ref().as_str();
        let lacks = self
            .properties
            .iter()
            .find(|(_, known)| !known.contains(&name) && !(self.is_rule)(name));

        if let Some((protocol, known)) = lacks {
            let message = format!("{protocol} has no property `{}`", clip(name, 60));
            found.say(Draft::at(property.span(), message).help(suggestion(name, known)));
        }
        lacks.is_none()
    }

    /// Reads `[expect.each]` or `[expect.all]`; `of` says which.
    fn bounds(&self, of: &str, value: Value<'_>, found: &mut Diagnostics) -> Vec<MetricBound> {
        let span = value.span();
        let DeValue::Table(table) = value.into_inner() else {
            let wrong = Draft::at(span, format!("`{of}` is a section that lists metrics"));
            found
                .say(wrong.help(format!("write [expect.{of}], and below it elections = \">= 2\"")));
            return Vec::new();
        };

        let mut wanted = Vec::new();
        for (key, value) in table {
            if found.full() {
                break;
            }
            let name = key.get_ref().as_ref();
            match self.measure_named(name) {
                Some(measure) => self.measure(*measure, of == "each", value, &mut wanted, found),
                None => {
                    let names = self.measures.iter().map(|measure| measure.name);
                    found.say(unknown(key.span(), "metric", name, names));
                }
            }
        }
        wanted
    }

    /// Reads `[expect.between]`: measures, each with a comparison, or with one for each statistic.
    fn comparisons(&self, value: Value<'_>, found: &mut Diagnostics) -> Vec<Comparison> {
        let span = value.span();
        let DeValue::Table(table) = value.into_inner() else {
            let wrong = Draft::at(span, "`between` is a section that lists metrics");
            let how = "write [expect.between], and below it messages-per-op = \"pbft > 3 x raft\"";
            found.say(wrong.help(how));
            return Vec::new();
        };

        let protocols: Vec<&str> = self.properties.iter().map(|(name, _)| *name).collect();
        let contenders = Contenders { protocols: &protocols, variants: self.variants };
        let mut comparisons = Vec::new();
        for (key, value) in table {
            let name = key.get_ref().as_ref();
            let Some(measure) = self.measure_named(name) else {
                let names = self.measures.iter().map(|measure| measure.name);
                found.say(unknown(key.span(), "metric", name, names));
                continue;
            };
            add_comparisons(*measure, value, &contenders, &mut comparisons, found);

            if found.full() {
                break;
            }
        }
        comparisons
    }

    /// Reads the limits of one measure: a bound, or for a distribution a table of statistics and bounds.
    fn measure(
        &self,
        measure: Measure,
        is_each: bool,
        value: Value<'_>,
        wanted: &mut Vec<MetricBound>,
        found: &mut Diagnostics,
    ) {
        let name = measure.name;
        let example = match measure.unit {
            Unit::Time => "\"< 2s\"",
            Unit::Count => "\">= 2\"",
            Unit::Ratio => "\"< 10%\"",
        };

        // A distribution needs a table of statistics, and any other measure must not have one.
        let span = value.span();
        if measure.is_once_per_run() && is_each && !value.get_ref().is_table() {
            wanted.extend(self.bound(measure, Some(Statistic::Max), value, found));
        } else if measure.distribution {
            let DeValue::Table(table) = value.into_inner() else {
                let wrong = Draft::at(
                    span,
                    format!("`{name}` has many values {}, so it needs a statistic", place(measure)),
                );
                return found
                    .say(wrong.help(format!("write, for example, {name}.p99 = {example}")));
            };
            self.statistics(measure, table, wanted, found);
        } else if value.get_ref().is_table() {
            let message = format!("`{name}` has one value in a run, so it has no statistics");
            found.say(Draft::at(span, message).help(format!("write {name} = {example}")));
        } else {
            wanted.extend(self.bound(measure, None, value, found));
        }
    }

    /// Reads one bound. It must be a time if the measured value is one, and a number otherwise.
    fn bound(
        &self,
        measure: Measure,
        statistic: Option<Statistic>,
        value: Value<'_>,
        found: &mut Diagnostics,
    ) -> Option<MetricBound> {
        let span = value.span();
        let bound: Bound = read(value, found)?;

        let time = measure.unit == Unit::Time && statistic != Some(Statistic::Count);
        let name = measure.name;
        if bound.of_time().is_some_and(|of_time| of_time != time) {
            let (kind, example) = if time { ("a time", "< 2s") } else { ("a number", ">= 2") };
            let dot =
                statistic.map(|statistic| format!(".{}", statistic.name())).unwrap_or_default();
            let wrong = Draft::at(span, format!("`{name}{dot}` is {kind}"));
            found.say(wrong.fix(format!("\"{example}\""), ""));
            return None;
        }

        if let Bound::ClosedForm { .. } = bound {
            self.closed_form(name, span, found);
        }
        Some(MetricBound { measure: name.to_owned(), statistic, bound })
    }

    /// Reports a protocol that has no formula for a measure with the bound `closed-form`.
    fn closed_form(&self, measure: &str, span: Range<usize>, found: &mut Diagnostics) {
        let lacks = self.closed_forms.iter().find(|(_, known)| !known.contains(&measure));
        let Some((protocol, known)) = lacks else { return };
        let wrong = format!("{protocol} has no closed-form formula for `{measure}`");
        let known = known.join(", ");
        found.say(Draft::at(span, wrong).help(match known.as_str() {
            "" => "write an expectation such as \">= 2\"".to_owned(),
            known => format!("write an expectation such as \">= 2\"; it has formulas for {known}"),
        }));
    }

    fn statistics(
        &self,
        measure: Measure,
        table: DeTable<'_>,
        wanted: &mut Vec<MetricBound>,
        found: &mut Diagnostics,
    ) {
        for (key, value) in table {
            if found.full() {
                return;
            }
            if let Some(statistic) = statistic(&key, found) {
                wanted.extend(self.bound(measure, Some(statistic), value, found));
            }
        }
    }
}

/// The statistic that a key names.
fn statistic(key: &Spanned<Cow<'_, str>>, found: &mut Diagnostics) -> Option<Statistic> {
    let name = key.get_ref().as_ref();
    let statistic = Statistic::ALL.into_iter().find(|statistic| statistic.name() == name);
    if statistic.is_none() {
        found.say(unknown(key.span(), "statistic", name, Statistic::ALL.map(Statistic::name)));
    }
    statistic
}

/// Where a distribution has its many values.
fn place(measure: Measure) -> &'static str {
    if measure.is_once_per_run() { "in all runs together" } else { "in a run" }
}

/// Reads the comparisons of one measure: one if it has one value in a run, and otherwise one for each statistic.
fn add_comparisons(
    measure: Measure,
    value: Value<'_>,
    contenders: &Contenders<'_>,
    comparisons: &mut Vec<Comparison>,
    found: &mut Diagnostics,
) {
    let name = measure.name;
    let mut add = |statistic, value: Value<'_>, found: &mut Diagnostics| {
        let span = value.span();
        let Some(text) = read::<String>(value, found) else { return };
        match Comparison::read(name, statistic, &text, contenders) {
            Ok(comparison) => comparisons.push(comparison),
            Err((message, help)) => found.say(Draft::at(span, message).help(help)),
        }
    };
    if !measure.distribution {
        return add(None, value, found);
    }

    // A distribution needs a table with a key for each statistic.
    let span = value.span();
    let DeValue::Table(table) = value.into_inner() else {
        let wrong = Draft::at(
            span,
            format!("`{name}` has many values {}, so it needs a statistic", place(measure)),
        );
        let how = format!("compare one statistic: {name}.p99 = \"raft < pbft\"");
        return found.say(wrong.help(how));
    };
    for (key, value) in table {
        if let Some(statistic) = statistic(&key, found) {
            add(Some(statistic), value, found);
        }
    }
}

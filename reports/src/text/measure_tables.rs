//! The measures of many runs, as tables.

use crate::colour::{DIM, NAME, WARN};
use crate::layout::Layout;
use crate::text::measure_ranking;
use crate::words::{self, brief, count, cut, join, pad, width, wrap};
use results::measure::{OwnMeasure, Stake};
use results::summary::{MeasureSummary, OpenWaits, Summary};
use results::{CompactSort, Span};

/// The measures that are shown in percent.
pub(crate) const SHARES: [&str; 6] =
    ["overlap", "under-fault", "availability", "success-rate", "abort-rate", "refusal-rate"];

/// The width of a number.
const NUMBER: usize = 10;
/// The width of a name, and of a name that has an explanation beside it.
const LABEL: usize = 22;
const SHORT_LABEL: usize = 13;
/// With less room than this, an explanation stands below the name.
const NARROW: usize = 44;

/// How long things took, and the cost of an operation; with `verbose`, every measure. Empty when nothing was measured.
pub(crate) fn table(summary: &Summary, verbose: bool, layout: Layout) -> String {
    let mut text = table_of(summary, wanted(summary, verbose), layout);
    if verbose && !summary.measures.is_empty() {
        text += "  `splitbrain explain NAME` describes a measure.\n";
    }
    text + &requested(summary) + &by_site(summary, layout)
}

/// A line for each statistic that `--show` names.
fn requested(summary: &Summary) -> String {
    let mut text = String::new();
    for chosen in &summary.chosen {
        if let Some((name, statistic)) = chosen.split_once('.')
            && let Some(measure) = summary.measure(name)
            && let Some(value) = measure.statistic(statistic)
        {
            let sign = if is_lower_bound(measure, statistic, value) { "≥" } else { "" };
            let value = quantity(&measure.unit, value);
            let doubt =
                too_few(measure, statistic).map(|why| format!(" ({why})")).unwrap_or_default();
            text += &format!("  {chosen} of all runs: {sign}{value}{doubt}\n");
        }
    }
    text
}

/// Whether a statistic of all runs depends on a wait that never ended.
pub(crate) fn is_lower_bound(measure: &MeasureSummary, statistic: &str, value: u64) -> bool {
    measure.is_open(value) || statistic == "mean" && measure.never_ended.is_some()
}

/// With too few values, a high percentile is just the largest one.
pub(crate) fn too_few(measure: &MeasureSummary, statistic: &str) -> Option<String> {
    let needed = match statistic {
        "p90" => 10,
        "p99" => 100,
        "p999" => 1_000,
        _ => 0,
    };
    let values = words::counted(measure.samples, "value");
    (measure.samples < needed).then(|| format!("the largest of only {values}"))
}

/// Each loss, the protocol's own measures, and the main waits.
pub(crate) fn main_table(summary: &Summary, layout: Layout) -> String {
    let has_failover = summary.measure("failover").is_some_and(|failover| failover.max > 0);
    let main = [
        "unavailable",
        if has_failover { "failover" } else { "election-time" },
        "in-doubt",
        "dirty-reads",
        "latency",
    ];
    let mut shown = wanted(summary, false);
    shown.retain(|(measure, meaning)| {
        main.contains(&measure.name.as_str())
            || meaning.is_some_and(|declared| {
                measure_ranking::stake(declared) == Stake::Loss
                    || summary.own_measures.contains(declared)
            })
    });
    table_of(summary, shown, layout)
        + "  --verbose shows more measures, and the counters that this scenario requires.\n"
        + &by_site(summary, layout)
}

fn by_site(summary: &Summary, layout: Layout) -> String {
    crate::small::tables::text(&crate::text::site_latency::tables(&summary.latencies), layout)
}

/// Returns two tables: one of the measures with many samples in a run, and one of those with one number in each run.
fn table_of(summary: &Summary, wanted: Vec<Shown<'_>>, layout: Layout) -> String {
    // Divide the measures between the tables. A small run has too few values for percentiles.
    let has_no_random_load = summary.listed.is_some() || summary.most_clients() == 0;
    let is_small = summary.small.is_some() && has_no_random_load;
    let (distributions, of_runs): (Vec<_>, Vec<_>) =
        wanted.into_iter().partition(|(_, meaning)| {
            !is_small && meaning.is_none_or(|declared| declared.measure.distribution)
        });

    // Write the first table, and below it the cost of an operation.
    let mut lines = percentiles(distributions, layout);
    let per_operation = per_operation(summary);
    if !per_operation.is_empty() && summary.chosen.is_empty() && summary.small.is_none() {
        let text = format!("Cost of each successful operation: {per_operation}.");
        lines.extend(wrap(&text, layout.width - 2).iter().map(|line| format!("  {line}")));
    }

    // Write the second table. Put it first if it shows any harm.
    let mut numbers = numbers_of_runs(&of_runs, layout);
    let is_harm = |(measure, meaning): &Shown<'_>| {
        measure.max > 0
            && meaning.is_some_and(|declared| measure_ranking::stake(declared) <= Stake::Harm)
    };
    if of_runs.iter().any(is_harm) {
        std::mem::swap(&mut lines, &mut numbers);
    }
    if !lines.is_empty() && !numbers.is_empty() {
        lines.push(String::new());
    }
    lines.extend(numbers);
    lines.iter().map(|line| format!("{}\n", line.trim_end())).collect()
}

/// Returns the lines of a table with the percentiles of all runs together.
fn percentiles(measures: Vec<Shown<'_>>, layout: Layout) -> Vec<String> {
    let mut lines = Vec::new();
    let room = layout.width - 4 * NUMBER;
    if !measures.is_empty() {
        let heads = ["median", "90 % ≤", "99 % ≤", "longest"];
        let heads = heads.map(|head| format!("{head:>NUMBER$}")).concat();
        let title = layout.colour.paint(NAME, &pad(&cut("Measured in all runs", room - 1), room));
        lines.push(format!("{title}{}", layout.colour.paint(DIM, &heads)));
    }

    for (measure, meaning) in measures {
        let MeasureSummary { name, p50, p90, p99, max, .. } = measure;
        let mut values = [p50, p90, p99, max].map(|value| aligned(&bound(measure, *value)));
        // Leave p90 and p99 empty if there are too few samples for them.
        if measure.samples <= 2 {
            values[1..3].fill(aligned(""));
        }
        let about = meaning.and_then(|declared| declared.label).unwrap_or_default();
        lines.extend(labelled(name, about, layout, &values.concat()));
        lines.extend(never_ended(measure, layout));
    }
    lines
}

fn never_ended(measure: &MeasureSummary, layout: Layout) -> Option<String> {
    let OpenWaits { count: waits, max, .. } = measure.never_ended?;
    let longest = quantity(&measure.unit, max);
    let all = words::counted(measure.samples, "wait");
    Some(
        layout.colour.paint(
            WARN,
            &format!("    at least {longest}, never ended ({} of {all})", count(waits)),
        ),
    )
}

/// A name, its explanation, and the numbers at the end of the first line. In a narrow report, the explanation is below.
fn labelled(name: &str, about: &str, layout: Layout, numbers: &str) -> Vec<String> {
    let room = layout.width.saturating_sub(width(numbers));
    let name = format!("  {}", cut(name, LABEL.min(room.saturating_sub(4))));
    let first = |text: &str| format!("{}{numbers}", pad(text, room));
    match (about.is_empty(), room < NARROW) {
        (true, _) => vec![first(&name)],
        (_, true) => vec![first(&name), format!("    {about}")],
        _ => vec![first(&(pad(&name, SHORT_LABEL + 4) + about))],
    }
}

/// A measure, and its declaration if it has one.
type Shown<'a> = (&'a MeasureSummary, Option<&'a OwnMeasure>);

/// Each harm that occurred, and the measures with a label. The most important ones are first.
fn wanted(summary: &Summary, verbose: bool) -> Vec<Shown<'_>> {
    let declared = measure_ranking::all(&summary.own_measures);
    let place = |measure: &MeasureSummary| {
        declared.iter().position(|known| known.measure.name == measure.name)
    };

    let measured = summary.measures.iter().filter(|measure| measure.samples > 0);
    let mut all =
        Vec::from_iter(measured.map(|measure| (measure, place(measure).map(|at| declared[at]))));
    all.retain(|shown| is_wanted(shown, summary, verbose));
    all.compact_sort_by_key(|(measure, _)| place(measure).unwrap_or(usize::MAX));
    all
}

/// Whether a report shows a measure. `verbose` adds those that are otherwise hidden.
fn is_wanted((measure, meaning): &Shown<'_>, summary: &Summary, verbose: bool) -> bool {
    // The user's choice overrides all other rules.
    if !summary.chosen.is_empty() {
        return summary.chosen.iter().any(|name| name.split('.').next() == Some(&measure.name));
    }

    let Some(meaning) = meaning else { return verbose };
    let is_listed = verbose || meaning.label.is_some();
    let is_cost = ["request-", "election-"].iter().any(|start| measure.name.starts_with(start))
        && measure.unit == "count";
    match measure.max {
        _ if measure_ranking::misleads(&measure.name, summary) => verbose,
        1.. if is_cost && summary.small.is_some() => true,
        _ if measure.name == "recovery" && summary.fired.is_empty() => verbose,
        // A common measure that is always 0 is about something that the protocol does not do.
        0 => is_listed && summary.own_measures.contains(meaning),
        _ => {
            is_listed
                || meaning.is_first
                || measure_ranking::stake(meaning) <= Stake::Harm && meaning.follows.is_empty()
        }
    }
}

/// Messages, syncs and bytes for each operation that succeeded.
fn per_operation(summary: &Summary) -> String {
    let named = |name: &str| summary.measures.iter().find(|measure| measure.name == name);
    let ok = named("ok").map_or(0, |measure| measure.total);
    if ok == 0 && named("ok").is_some() {
        return String::new();
    }

    // Divide the total by the successful operations. If that is not possible, take the mean of the measure for each.
    let rate = |total: &str, each: &str| match named(total) {
        Some(measure) if ok > 0 => {
            let thousandths = u128::from(measure.total) * 1_000 / u128::from(ok);
            Some(u64::try_from(thousandths).unwrap_or(u64::MAX))
        }
        _ => named(each).and_then(|measure| measure.total.checked_div(measure.samples)),
    };

    let messages = rate("messages", "messages-per-op").map(words::thousandths);
    let syncs = rate("syncs", "syncs-per-op").filter(|syncs| *syncs > 0).map(words::thousandths);
    let bytes = rate("bytes", "bytes-per-op").filter(|bytes| *bytes > 0).map(words::bytes);
    let parts = [
        messages.map(|n| format!("{n} messages")),
        bytes.map(|n| format!("{n} sent")),
        syncs.map(|n| format!("{n} disk syncs")),
    ];
    join(&parts.into_iter().flatten().collect::<Vec<_>>())
}

/// What has one number in each run: the smallest, the median and the largest of all runs.
fn numbers_of_runs(shown: &[Shown<'_>], layout: Layout) -> Vec<String> {
    let room = layout.width - 3 * NUMBER;
    let mut lines: Vec<String> = Vec::new();
    for (measure, meaning) in shown {
        if lines.is_empty() {
            let head = ["smallest", "median", "largest"].map(|head| format!("{head:>NUMBER$}"));
            let title =
                layout.colour.paint(NAME, &pad(&cut("Measured in each run", room - 1), room));
            lines.push(format!("{title}{}", layout.colour.paint(DIM, &head.concat())));
        }

        let values = [measure.min, measure.p50, measure.max];
        let label = meaning.and_then(|own| own.label).unwrap_or_default();
        let values = values.map(|value| match SHARES.contains(&measure.name.as_str()) {
            true => aligned(&percent(value)),
            false => aligned(&bound(measure, value)),
        });
        lines.extend(labelled(&measure.name, label, layout, &values.concat()));
        lines.extend(never_ended(measure, layout));
    }
    lines
}

/// How hard the runs were on average, for a report that has no table. None if this was not measured.
pub(crate) fn hardness(summary: &Summary) -> Option<String> {
    let mean = |name| {
        let measure = summary.measure(name)?;
        measure.total.checked_div(measure.samples).map(percent)
    };
    Some(format!(
        "{} of the operations overlapped another, and a fault was active for {} of the time.",
        mean("overlap")?,
        mean("under-fault")?
    ))
}

/// How much all runs of real servers have tested. None for other runs.
pub(crate) fn tested(summary: &Summary) -> Option<String> {
    let time = results::Span(summary.measure("fault-time")?.total).short();
    // Without any, the headline says so.
    let faults = summary.measure("faults-struck").filter(|faults| faults.total > 0)?;
    let faults = words::counted(faults.total, "injected fault");
    let mut text = format!("Tested in all: {time} under faults, {faults}.");

    if let Some(MeasureSummary { total, min, samples, .. }) = summary.measure("drivers-passed") {
        text += &format!(
            " {} succeeded between the first fault and the recovery",
            words::counted(*total, "driver")
        );
        if *samples > 1 {
            text += &format!("; the fewest in one run: {}", count(*min));
        }
        text += ".";
    }
    if let Some(repairs) = summary.measure("repairs") {
        text += &format!(" `repair` succeeded {}.", words::counted(repairs.total, "time"));
    }
    Some(text)
}

/// Rounded down, so that only the whole is 100 %.
fn percent(thousandths: u64) -> String {
    match thousandths {
        1..10 => format!("0.{thousandths} %"),
        _ => format!("{} %", thousandths / 10),
    }
}

/// A value in a table. Even a long one has a space before it.
fn aligned(value: &str) -> String {
    format!(" {value:>0$}", NUMBER - 1)
}

/// A quantile of a measure, with `≥` if it lies among waits that never ended.
pub(crate) fn bound(measure: &MeasureSummary, value: u64) -> String {
    format!("{}{}", if measure.is_open(value) { "≥" } else { "" }, quantity(&measure.unit, value))
}

/// A value with its unit.
pub(crate) fn quantity(unit: &str, value: u64) -> String {
    match unit {
        "time" => brief(Span(value)),
        "ratio" if (1..100).contains(&value) => format!("0.{value:03}"),
        "ratio" => words::thousandths(value),
        _ => count(value),
    }
}

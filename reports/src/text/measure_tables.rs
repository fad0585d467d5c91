//! The metrics of many runs, as a table.

use crate::colour::{DIM, NAME, WARN};
use crate::layout::Layout;
use crate::text::{Details, measure_ranking};
use crate::words::{self, brief, count, cut, join, pad, width, wrap};
use results::measure::{OwnMeasure, SHARES, Stake};
use results::summary::{MeasureSummary, OpenWaits, Summary};
use results::{CompactSort, Span};

/// The width of a number.
const NUMBER: usize = 8;
/// The most columns of a name.
const LONGEST_NAME: usize = 22;
/// With less room than this, an explanation stands below the name.
const NARROW: usize = 44;

/// These metrics mostly repeat another one. A short report shows the first of a pair only if it is much larger.
const REPEATS: [(&str, &str); 5] = [
    ("write-outage", "unavailable"),
    ("client-outage", "unavailable"),
    ("recovery", "unavailable"),
    ("start-up", "unavailable"),
    ("election-time", "failover"),
];

/// How long things took, and the cost of an operation; in a verbose report, every metric. Empty if there are none.
pub(crate) fn table(summary: &Summary, details: &Details<'_>, layout: Layout) -> String {
    let mut shown = wanted(summary, details.verbose);
    if !details.verbose && summary.chosen.is_empty() {
        // The timeline of a typical run already counts the requests that succeeded.
        let has_timeline = !details.typical.is_empty() && summary.small.is_none();
        shown.retain(|(measure, _)| {
            !(is_repetition(measure, summary) || has_timeline && measure.name == "ok")
        });
    }

    let mut text = table_of(summary, &shown, layout);
    if details.verbose && !summary.measures.is_empty() {
        text += "  `splitbrain explain NAME` describes a metric.\n";
    }
    text + &requested(summary) + &by_site(summary, layout)
}

/// Whether a metric adds nothing to another one in the table. A wait that never ended always adds something.
fn is_repetition(measure: &MeasureSummary, summary: &Summary) -> bool {
    let Some((_, other)) = REPEATS.iter().find(|(name, _)| *name == measure.name) else {
        return false;
    };
    let Some(other) = summary.measure(other) else { return false };
    let is_shown = other.max > 0 && !measure_ranking::misleads(&other.name, summary);
    is_shown && measure.never_ended.is_none() && measure.max / 2 <= other.max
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
            || measure.name == "client-outage" && !is_repetition(measure, summary)
            || meaning.is_some_and(|declared| {
                measure_ranking::stake(declared) == Stake::Loss
                    || summary.own_measures.contains(declared)
            })
    });
    table_of(summary, &shown, layout)
        + "  --verbose shows more metrics, and the expectations of this scenario.\n"
        + &by_site(summary, layout)
}

fn by_site(summary: &Summary, layout: Layout) -> String {
    crate::small::tables::text(&crate::text::site_latency::tables(&summary.latencies), layout)
}

/// Returns the table of these metrics, and below it the cost of an operation.
fn table_of(summary: &Summary, shown: &[Shown<'_>], layout: Layout) -> String {
    let mut lines = Vec::new();
    if !shown.is_empty() {
        let room = layout.width - 4 * NUMBER;
        let title = match summary.seeds.run {
            1 => "Metrics".to_owned(),
            runs => format!("Metrics of all {} runs", count(runs)),
        };
        let title = layout.colour.paint(NAME, &pad(&cut(&title, room - 1), room));
        let heads = ["p50", "p90", "p99", "max"].map(aligned).concat();
        lines.push(format!("{title}{}", layout.colour.paint(DIM, &heads)));
    }

    let longest = shown.iter().map(|(measure, _)| width(&measure.name)).max().unwrap_or(0);
    for (measure, meaning) in shown {
        let about = explanation(measure, *meaning);
        let names = longest.min(LONGEST_NAME);
        lines.extend(labelled(&measure.name, names, &about, &percentiles(measure), layout));
        lines.extend(never_ended(measure, layout));
    }

    let per_operation = per_operation(summary);
    let is_scripted = summary.small.is_some() || summary.listed.is_some();
    if !per_operation.is_empty() && summary.chosen.is_empty() && !is_scripted {
        let text = format!("Cost of each successful operation: {per_operation}.");
        lines.extend(wrap(&text, layout.width - 2).iter().map(|line| format!("  {line}")));
    }
    lines.iter().map(|line| format!("{}\n", line.trim_end())).collect()
}

/// Returns the words beside the name of a metric.
fn explanation(measure: &MeasureSummary, meaning: Option<&OwnMeasure>) -> String {
    let Some(declared) = meaning else { return String::new() };
    let Some(label) = declared.label else { return declared.measure.about.to_owned() };
    let mut parts = vec![label.to_owned()];

    // The percentiles of most metrics are those of events, such as requests. The others have one value in each run.
    if !declared.measure.distribution {
        parts.push("per run".to_owned());
    }

    // Where more is better, the worst case is the minimum, which the columns do not show.
    if measure_ranking::stake(declared) == Stake::Work && measure.min < measure.p50 {
        return format!("{} (min {})", parts.join(", "), value(measure, measure.min));
    }
    parts.join(", ")
}

/// Returns p50, p90, p99 and max as four cells.
fn percentiles(measure: &MeasureSummary) -> String {
    let MeasureSummary { p50, p90, p99, max, .. } = *measure;
    [p50, p90, p99, max].map(|number| aligned(&value(measure, number))).concat()
}

/// A value of a metric as the table shows it.
fn value(measure: &MeasureSummary, number: u64) -> String {
    if SHARES.contains(&measure.name.as_str()) { percent(number) } else { bound(measure, number) }
}

fn never_ended(measure: &MeasureSummary, layout: Layout) -> Option<String> {
    let OpenWaits { count: waits, max, .. } = measure.never_ended?;
    let longest = quantity(&measure.unit, max);
    let all = words::counted(measure.samples, "wait");
    let text =
        format!("    {} of {all} never ended; the longest lasted at least {longest}", count(waits));
    Some(layout.colour.paint(WARN, &text))
}

/// A name in a column of the width `names`, its explanation, and the numbers at the end of the first line. In a narrow
/// report, the explanation is below.
fn labelled(name: &str, names: usize, about: &str, numbers: &str, layout: Layout) -> Vec<String> {
    let room = layout.width.saturating_sub(width(numbers));
    let below = wrap(about, layout.width - 4).into_iter().map(|line| format!("    {line}"));

    // Very large numbers leave no room for the name, so they get a line of their own.
    if room < NUMBER {
        let lines = [format!("  {}", cut(name, LONGEST_NAME)), numbers.to_owned()];
        return lines.into_iter().chain(below).collect();
    }

    let name = format!("  {}", cut(name, LONGEST_NAME.min(room.saturating_sub(4))));
    let first = |text: &str| format!("{}{numbers}", pad(text, room));
    if about.is_empty() {
        return vec![first(&name)];
    }
    if room < NARROW {
        return std::iter::once(first(&name)).chain(below).collect();
    }

    // A long explanation continues in its column.
    let left = names + 4;
    let mut about = wrap(about, room - left - 1).into_iter();
    let mut lines = vec![first(&(pad(&name, left) + &about.next().unwrap_or_default()))];
    lines.extend(about.map(|line| format!("{:left$}{line}", "")));
    lines
}

/// A measure, and its declaration if it has one.
type Shown<'a> = (&'a MeasureSummary, Option<&'a OwnMeasure>);

/// Each harm that occurred, and the measures with a label. The most important ones are first.
fn wanted(summary: &Summary, verbose: bool) -> Vec<Shown<'_>> {
    let declared = measure_ranking::all(&summary.own_measures);
    let index = |measure: &MeasureSummary| {
        declared.iter().position(|known| known.measure.name == measure.name)
    };

    let measured = summary.measures.iter().filter(|measure| measure.samples > 0);
    let mut all =
        Vec::from_iter(measured.map(|measure| (measure, index(measure).map(|at| declared[at]))));
    all.retain(|shown| is_wanted(shown, summary, verbose));
    all.compact_sort_by_key(|(measure, _)| index(measure).unwrap_or(usize::MAX));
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
        _ if measure.name == "recovery" && summary.fault_counts.is_empty() => verbose,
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

    // Leave out each figure that would be shown as 0.
    let messages = rate("messages", "messages-per-op").filter(|n| *n >= 50).map(words::thousandths);
    let syncs = rate("syncs", "syncs-per-op").filter(|n| *n >= 50).map(words::thousandths);
    let bytes = rate("bytes", "bytes-per-op").filter(|n| *n >= 1_000).map(words::bytes);
    let parts = [
        messages.map(|n| format!("{n} messages")),
        bytes.map(|n| format!("{n} sent")),
        syncs.map(|n| format!("{n} fsyncs")),
    ];
    join(&parts.into_iter().flatten().collect::<Vec<_>>())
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
    let time = Span(summary.measure("fault-time")?.total);
    // Without any, the headline says so.
    let faults = summary.measure("faults-struck").filter(|faults| faults.total > 0)?;
    let faults = words::counted(faults.total, "fault");
    let mut text = format!("In total, the runs injected {faults}.");
    if time > Span::ZERO {
        text += &format!(" At least one was active for {} of virtual time.", words::spelled(time));
    }

    if let Some(MeasureSummary { total, min, samples, .. }) = summary.measure("drivers-passed") {
        text += &format!(
            " As a sign of how much work got done under faults, a load generator succeeded {} between the first \
             fault and the recovery",
            words::counted(*total, "time")
        );
        if *samples > 1 {
            text += &format!(" ({} in the worst run)", words::counted(*min, "time"));
        }
        text += ".";
    }
    if let Some(repairs) = summary.measure("repairs") {
        text += &format!(" `repair` succeeded {}.", words::counted(repairs.total, "time"));
    }
    Some(text)
}

/// Rounded down, so that only the whole is 100%.
fn percent(thousandths: u64) -> String {
    match thousandths {
        1..10 => format!("0.{thousandths}%"),
        _ => format!("{}%", thousandths / 10),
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

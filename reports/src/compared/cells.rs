//! What a row shows of each contender. A cell depends only on its contender, and its ratio on the first column.

use super::rows::Source;
use super::series::{Series, is_significant};
use crate::text::measure_ranking;
use crate::text::measure_tables::{quantity, too_few};
use crate::verdict::listed;
use crate::words::{counted, either};
use results::compared::median::FEWEST;
use results::compared::situation::{CLIENTS_SERVED, Phase};
use results::compared::table::{Cell, Row, Tone};
use results::compared::{Compared, Contender, Survival};
use results::judge::State;
use results::measure::Better;
use results::measure::SHARES;
use results::outage::{Cause, End};
use results::outcome::Verdict;
use results::summary::{SeedViolation, Summary};

pub(super) const DASH: &str = "-";
pub(super) const YES: &str = "yes";
pub(super) const PROMISED: &str = "promised";
pub(super) const NO_PROMISE: &str = "no promise";
pub(super) const ALL_RUNS: &str = "(all runs)";
pub(super) const MORE: &str = "more";
pub(super) const LESS: &str = "less";

/// Returns one row of a table, with a cell for each of the contenders at `indices`.
pub(super) fn row(
    compared: &Compared,
    indices: &[usize],
    (group, label, source): (&str, &str, Source<'_>),
) -> Row {
    let mut row = Row::default();
    (row.group, row.label) = (group.to_owned(), label.to_owned());

    // The source decides the unit. A measure may also declare whether more or less is better.
    let (unit, better) = match source {
        Source::Verdict
        | Source::Guarantee(_)
        | Source::FatalSites
        | Source::Setting(_)
        | Source::Tolerates(_) => ("", None),
        Source::Timeout => ("time", None),
        Source::Capacity => ("ratio", Some(Better::More)),
        Source::Measure(name) | Source::Pooled(name) | Source::Within(name) => {
            row.measure = name.to_owned();
            row.situation = matches!(source, Source::Within(_));
            unit_and_direction(compared, name)
        }
        _ => ("count", None),
    };
    row.unit.push_str(unit);

    for &index in indices {
        let contender = &compared.contenders[index];
        row.cells.push(match source {
            Source::Verdict => verdict(contender),
            Source::Guarantee(all) => all.results.get(index).map_or(plain(DASH), guarantee),

            // These cells show what the protocol declares, and how the contender is set up.
            Source::Crashes => {
                declared(contender.declared.crashes.map(u64::from), "count", "(by design)")
            }
            Source::FatalSites => match &contender.declared.fatal_sites {
                Some(sites) if sites.is_empty() => plain("none"),
                Some(sites) => plain(&either(sites)),
                None => plain(DASH),
            },
            Source::ByzantineNodes => {
                declared(contender.declared.byzantine_nodes.map(u64::from), "count", "(by design)")
            }
            Source::Timeout => declared(contender.declared.timeout.map(|time| time.0), "time", ""),
            Source::Nodes => {
                plain(&either(&Vec::from_iter(contender.summary.nodes.iter().map(u32::to_string))))
            }
            Source::Tolerates(label) => {
                let row = contender.declared.fault_model.iter().find(|(own, _)| *own == label);
                plain(row.map_or(DASH, |(_, cell)| cell))
            }
            Source::Setting(key) => {
                let setting = contender.settings.iter().find(|(own, _)| own == key);
                plain(setting.map_or(DASH, |(_, value)| value))
            }

            Source::Capacity => capacity(contender, &compared.contenders[indices[0]]),
            Source::Measure(name) | Source::Pooled(name) | Source::Within(name) => {
                let series_of = |contender| match source {
                    Source::Pooled(_) => Series::pooled(contender, name),
                    Source::Within(_) => Series::within(contender, group, name),
                    _ => Series::of(contender, name),
                };
                let own = series_of(contender).without_gaps();
                let mut cell = measured(&own, &row.unit);

                // Add the ratio to the first column.
                if index != indices[0] {
                    let first = series_of(&compared.contenders[indices[0]]).without_gaps();
                    if !has_no_service(&own) && !has_no_service(&first) {
                        add_ratio(&mut cell, &own, &first, better);
                    }
                }
                cell
            }
        });
    }
    row
}

/// The unit of a measure, and which of its values are better, if any.
fn unit_and_direction(compared: &Compared, name: &str) -> (&'static str, Option<Better>) {
    if name == CLIENTS_SERVED {
        return ("ratio", Some(Better::More));
    }
    let own = compared.contenders.iter().flat_map(|contender| &contender.summary.own_measures);
    let meaning = measure_ranking::of(own, name).filter(|_| !name.ends_with(".count"));

    // Blocked clients send few requests, so a long outage can improve a percentile.
    let better = meaning.and_then(measure_ranking::better).filter(|_| name != "latency.p99");
    (meaning.map_or("count", |declared| declared.measure.unit.name()), better)
}

fn plain(text: &str) -> Cell {
    let mut cell = Cell::default();
    cell.text = text.to_owned();
    cell
}

fn declared(value: Option<u64>, unit: &str, how: &str) -> Cell {
    let Some(value) = value else { return plain(DASH) };
    let mut cell = plain(&quantity(unit, value));
    (cell.values, cell.spread) = (Some([value; 3]), how.to_owned());
    cell
}

/// The highest throughput of a contender with its limit. Without a limit, it is a lower bound, which has no ratio.
fn capacity<'a>(contender: &'a Contender, first: &'a Contender) -> Cell {
    let Some(own) = &contender.capacity else { return plain(DASH) };
    let series = Series::among(contender, &own.measured, "goodput");
    let mut cell = measured(&series, "ratio");
    let Some(limit) = &own.limit else {
        cell.text.insert(0, '≥');
        return cell;
    };

    cell.notes.push(format!("limit: {limit}"));
    if let Some(base) = first.capacity.as_ref().filter(|base| base.limit.is_some())
        && !std::ptr::eq(contender, first)
    {
        add_ratio(
            &mut cell,
            &series,
            &Series::among(first, &base.measured, "goodput"),
            Some(Better::More),
        );
    }
    cell
}

fn verdict(Contender { summary, .. }: &Contender) -> Cell {
    let judgement = summary.judgement();
    let mut cell = Cell::default();
    (cell.text, cell.tone) = match judgement.verdict {
        Verdict::Holds => ("kept".into(), Tone::Plain),
        Verdict::Broken => ("BROKEN".into(), Tone::Bad),
        Verdict::Unknown => ("undecided".into(), Tone::Plain),
        Verdict::NotJudged => ("not judged".into(), Tone::Plain),
    };

    // Name what has failed. If no promise has, name the other properties that failed, and say why they do not count.
    let failed = Vec::from_iter(judgement.with(State::Failed).map(|check| check.name.clone()));
    if failed.is_empty() {
        let broken = summary.properties.iter().filter(|counts| counts.broken > 0);
        let expected = Vec::from_iter(broken.map(|counts| counts.property.clone()));
        for (names, why) in [
            (unpromised(summary), "which it does not promise here"),
            (expected, "as the scenario expects"),
        ] {
            if !names.is_empty() {
                cell.notes.push(format!("but fails {}, {why}", listed(&names)));
            }
        }
    } else {
        cell.notes.push(format!("fails {}", listed(&failed)));
    }

    cell.replay.extend(first_violation(summary).map(|violation| &*violation.replay));
    cell
}

/// The properties that failed only in runs in which they were not promised.
pub(super) fn unpromised(summary: &Summary) -> Vec<String> {
    let failed =
        summary.properties.iter().filter(|counts| counts.unpromised > 0 && counts.broken == 0);
    failed.map(|counts| counts.property.clone()).collect()
}

/// The violation that the command in the first row replays.
pub(super) fn first_violation(summary: &Summary) -> Option<&SeedViolation> {
    summary.failures().chain(&summary.broken).next()
}

fn guarantee(result: &Survival) -> Cell {
    let (text, tone) = match (result.is_promised, result.unsafe_runs) {
        _ if result.is_unchecked => return plain(DASH),
        (true, 0) if result.runs == 0 => (PROMISED, Tone::Plain),
        (true, 0) => (YES, Tone::Good),
        (true, _) => ("BROKEN", Tone::Bad),
        (false, 0) => (NO_PROMISE, Tone::Bad),
        (false, _) => ("no", Tone::Bad),
    };
    let mut cell = plain(text);
    cell.spread = match (result.runs, result.unsafe_runs) {
        (0, _) => "(not run)".to_owned(),
        (runs, 0) => format!("({})", counted(runs, "run")),
        (runs, failed) => format!("({failed} of {runs} fail)"),
    };
    (cell.tone, cell.replay) = (tone, result.replay.clone());
    cell
}

/// A number without its unit if it is 0.
pub(super) fn number(unit: &str, value: u64) -> String {
    match (unit, value) {
        (_, 0) => "0".to_owned(),
        ("ratio", 100..1_000) => format!("{:.2}", value as f64 / 1e3),
        ("ratio", 100_000..) => quantity("count", (value + 500) / 1_000),
        _ => quantity(unit, value),
    }
}

/// Returns the cell of a measure: the median of its runs, their spread, and a note that explains the value.
fn measured(series: &Series<'_>, unit: &str) -> Cell {
    let Some(values) = series.range() else { return plain(DASH) };
    let [median, _, max] = values;

    // Write the median. It is only a lower bound if the wait had not ended with the run.
    let mut cell = plain(if series.is_open(median) { "≥" } else { "" });
    if has_no_service(series) {
        return plain("no service");
    } else if series.is_outage() && max == 0 {
        cell.text += "none";
    } else {
        cell.text += &format_value(series, unit, median);
    }
    cell.values = Some(values);

    // A value that is taken over all runs together has no spread.
    if series.pooled.is_some()
        && let Some(all) = series.contender.summary.measure(series.name)
    {
        cell.spread = ALL_RUNS.to_owned();
        cell.notes.extend(in_some_runs(series));
        cell.notes.extend(too_few(all, series.statistic()));
        return cell;
    }

    cell.spread = format_spread(series, unit, values);
    cell.notes = explain_median(series);
    cell
}

/// Whether the first response of most runs came only after `duration`.
fn starts_too_late(summary: &Summary) -> bool {
    summary.measure("start-up").is_some_and(|start| start.p50 >= summary.duration.0)
}

/// An outage begins with a response, so a cluster that starts too late can have none.
fn has_no_service(series: &Series<'_>) -> bool {
    let is_zero = series.range().is_some_and(|[median, ..]| median == 0);
    series.is_outage() && is_zero && starts_too_late(&series.contender.summary)
}

fn is_share(series: &Series<'_>) -> bool {
    SHARES.contains(&series.name) || series.name == CLIENTS_SERVED
}

/// Formats one value of a measure: a share as a percentage, and any other in its unit.
fn format_value(series: &Series<'_>, unit: &str, value: u64) -> String {
    if is_share(series) { percent(value) } else { number(unit, value) }
}

/// Formats a narrow spread as `±12%`, and a wide one as `(3ms–90ms)`.
fn format_spread(series: &Series<'_>, unit: &str, [median, min, max]: [u64; 3]) -> String {
    let widest = (median - min).max(max - median);
    if widest == 0 {
        return String::new();
    }

    // A share is a percentage already, so it always gets a range.
    let from = format_value(series, unit, min);
    let to = format_value(series, unit, max);
    if is_share(series) {
        if from == to {
            return String::new();
        }
        return format!("({}–{to})", from.trim_end_matches('%'));
    }

    let percent = (100.0 * widest as f64 / median as f64).ceil();
    if percent <= 50.0 { format!("±{percent}%") } else { format!("({from}–{to})") }
}

/// Returns the notes of a cell: the place or the cause of an outage.
fn explain_median(series: &Series<'_>) -> Vec<String> {
    if series.name == "client-outage" {
        return Vec::from_iter(place(series));
    }
    if series.is_outage() {
        return cause(series);
    }

    let elections = series.contender.summary.measure("elections");
    if series.name == "leaderless" && elections.is_none_or(|elections| elections.p50 == 0) {
        return vec![format!("cause: {}", Cause::NeverHadLeader.words())];
    }
    Vec::from_iter(in_some_runs(series))
}

fn in_some_runs(series: &Series<'_>) -> Option<String> {
    let runs = series.runs.len();
    (series.values.len() < runs).then(|| format!("in {} of {runs} runs", series.values.len()))
}

fn percent(thousandths: u64) -> String {
    format!("{}%", thousandths as f64 / 10.0)
}

/// The sites or clients that lost their service, if most runs with an outage agree on them.
fn place(series: &Series<'_>) -> Option<String> {
    let outages = series.outages.values().flatten().filter(|outage| outage.measure == series.name);
    let places = super::overview::grouped(outages.map(|outage| (outage.place.clone(), ())));

    let all: usize = places.iter().map(|(_, runs)| runs.len()).sum();
    let (place, _) =
        places.iter().find(|(place, runs)| !place.is_empty() && 2 * runs.len() > all)?;
    Some(format!("at {place}"))
}

/// Returns notes on the main cause of the outages, and on how most of its outages ended.
fn cause(series: &Series<'_>) -> Vec<String> {
    let all_outages = series.outages.values().flatten();
    let outages = Vec::from_iter(all_outages.filter(|outage| outage.measure == series.name));

    // Add up the time of each cause.
    let mut times: Vec<(u128, Cause)> = Vec::new();
    for outage in &outages {
        let length = u128::from(outage.length.0);
        match times.iter_mut().find(|(_, cause)| *cause == outage.cause) {
            Some((total, _)) => *total += length,
            None => times.push((length, outage.cause)),
        }
    }

    // The cell shows a median, so a few long outages must not hide the cause of most others.
    let count = |cause| outages.iter().filter(|outage| outage.cause == cause).count();
    let rank = |(time, cause): &&(u128, Cause)| {
        (2 * count(*cause) > series.values.len(), *cause != Cause::Unknown, *time, *cause)
    };
    let Some(&(_, cause)) = times.iter().max_by_key(rank) else { return Vec::new() };

    // Mention an end only if more than half of the runs had it.
    let with_cause = outages.iter().filter(|outage| outage.cause == cause);
    let ends = Vec::from_iter(with_cause.map(|outage| outage.end));
    let mut notes = vec![format!("cause: {}", cause.words())];
    for (end, words) in
        [(End::WithFault, "until the fault ended"), (End::Never, "until the run ended")]
    {
        let count = ends.iter().filter(|ended| **ended == end).count();
        if 2 * count > series.values.len() {
            notes.push(words.to_owned());
        }
    }

    // Name the fault behind it, unless the title of the situation does.
    let is_random = series.contender.situations.iter().any(|situation| {
        situation.phase == Phase::DuringRandom && std::ptr::eq(series.runs, &situation.measured)
    });
    if is_random || std::ptr::eq(series.runs, &series.contender.measured) {
        let kinds =
            outages.iter().filter(|outage| outage.cause == cause).flat_map(|outage| &outage.behind);
        let kinds = super::overview::grouped(kinds.map(|kind| (kind.name().to_owned(), ())));
        let most = kinds
            .iter()
            .max_by_key(|(_, runs)| runs.len())
            .filter(|(_, runs)| 2 * runs.len() > ends.len());
        notes.extend(most.map(|(kind, _)| format!("fault: {kind}")));
    }

    // Say if the cause occurs in fewer than half of the runs.
    let runs = series.values.len();
    if 2 * ends.len() < runs {
        notes.push(format!("in {} of {runs} runs", ends.len()));
    }
    notes
}

/// Adds the ratio to the first column to a cell, and colours a clear difference as good or bad.
fn add_ratio(cell: &mut Cell, own: &Series<'_>, first: &Series<'_>, better: Option<Better>) {
    let Some(gap) = own.beside(first) else { return };

    // With too few pairs of seeds, a difference stays open: it is shown, but with a question mark.
    let is_open = gap.pairs < FEWEST && own.averages() != first.averages();
    let is_about_equal = own.has_median_of(first) && !own.is_far_from(first);
    if !is_open && !is_significant(&gap) || is_about_equal {
        cell.ratio = "~".to_owned();
        return;
    }

    // Decide the direction. Count the seeds in which each side is greater, or use the averages if that is not possible.
    let is_more = if is_open || own.pooled.is_some() {
        own.averages() > first.averages()
    } else {
        gap.greater > gap.less
    };

    // Drop a factor that contradicts the direction. Equal medians can hide a difference in a minority of the seeds.
    let fits_direction = |times: &f64| *times != 1.0 && (*times > 1.0) == is_more;
    cell.times = gap.times.filter(fits_direction).filter(|_| !own.has_median_of(first));
    cell.ratio = match cell.times {
        Some(times @ 9.95..) => format!("{times:.0}×"),
        Some(times @ 1.995..) => format!("{times:.1}×"),
        Some(times @ 0.01..) => format!("{times:.2}×"),
        Some(_) => "<0.01×".to_owned(),
        None => if is_more { MORE } else { LESS }.to_owned(),
    };

    if is_open {
        cell.ratio.push('?');
        return;
    }

    // Colour the cell if the measure has a better direction, and the difference is more than a tenth.
    let Some(better) = better else { return };
    let is_close = cell.times.is_some_and(|times| times.max(1.0 / times) <= 1.1);
    if !is_close && own.is_far_from(first) {
        let is_better = is_more == (better == Better::More);
        cell.tone = if is_better { Tone::Good } else { Tone::Bad };
    }
}

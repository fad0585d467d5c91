//! The measures of each run as files: CSV and JSON for other programs, and a Markdown table for documents.
//!
//! The CSV file has one number in each row, so that any tool can select, group and draw them. The numbers are exact
//! decimals: times in seconds, ratios as parts of 1. JSON has the same numbers in nanoseconds and in thousandths.

use crate::json::line;
use crate::text::measure_tables::quantity;
use crate::words::{cell, count, join};
use results::CompactSort;
use results::compared::Compared;
use results::json::measures as output;
use results::measure::{Unit, with_own};
use results::measured::{Measured, MeasuredRuns};
use results::summary::MeasureSummary;
use std::fmt::Write as _;

/// The columns. A comparison has one more column before them, for the contender.
const COLUMNS: [&str; 7] =
    ["scenario", "protocol", "seed", "measure", "statistic", "unit", "value"];

/// One row for each seed, measure and statistic.
pub fn csv(all: &[MeasuredRuns]) -> String {
    let mut table = csv::Writer::from_writer(Vec::new());
    // Writing into memory cannot fail.
    let _ = table.write_record(COLUMNS);
    for MeasuredRuns { summary, seeds } in all {
        let whose = [text(&summary.scenario), text(&summary.protocol)];
        for (seed, numbers) in seeds {
            for number in numbers {
                let _ = table.write_record(whose.iter().chain(&row(*seed, number)));
            }
        }
    }
    whole(table)
}

/// The measures of a comparison as CSV, with the name of the contender in the first column.
pub fn compared_csv(compared: &Compared) -> String {
    let mut table = csv::Writer::from_writer(Vec::new());
    // Writing into memory cannot fail.
    let _ = table.write_record(["contender"].iter().chain(&COLUMNS));

    for contender in &compared.contenders {
        let whose = [
            text(&contender.name),
            text(&contender.summary.scenario),
            text(&contender.summary.protocol),
        ];
        let own = &contender.summary.own_measures;
        let all = with_own(own);
        for (seed, numbers) in &contender.measured {
            let mut numbers: Vec<Measured> = numbers
                .iter()
                .filter_map(|(name, value)| Measured::find(name, *value, own))
                .collect();
            let index = |measure| all.iter().position(|known| *known == measure);
            numbers.compact_sort_by_key(|number| index(number.measure));
            for number in &numbers {
                let _ = table.write_record(whose.iter().chain(&row(*seed, number)));
            }
        }
    }
    whole(table)
}

/// Returns a Markdown table for each protocol of each scenario, over all runs together.
pub fn markdown(all: &[MeasuredRuns]) -> String {
    let mut out = String::new();
    for MeasuredRuns { summary, .. } in all {
        let _ = writeln!(
            out,
            "{}**{}**, {}: {} of {} runs passed\n",
            if out.is_empty() { "" } else { "\n" },
            cell(&summary.scenario),
            cell(&summary.protocol),
            count(summary.seeds.held),
            count(summary.seeds.run),
        );

        out.push_str("| metric | samples | min | p50 | p90 | p99 | max | total |\n");
        out.push_str("|---|--:|--:|--:|--:|--:|--:|--:|\n");

        // A measure that was always 0 gets no row. One sentence below the table names all of these.
        let (seen, idle): (Vec<&MeasureSummary>, Vec<&MeasureSummary>) =
            summary.measures.iter().partition(|measure| measure.max > 0);
        for measure in seen {
            let MeasureSummary { name, samples, min, p50, p90, p99, max, total, .. } = measure;
            let of =
                [min, p50, p90, p99, max].map(|value| quantity(&measure.unit, *value)).join(" | ");
            // A sum of times or of ratios has no meaning.
            let is_count = measure.unit == Unit::Count.name();
            let total = if is_count { count(*total) } else { String::new() };
            let _ = writeln!(out, "| {} | {} | {of} | {total} |", cell(name), count(*samples));
        }

        let idle: Vec<String> = idle.into_iter().map(|measure| cell(&measure.name)).collect();
        if !idle.is_empty() {
            let _ = writeln!(out, "\nAlways 0: {}.", join(&idle));
        }
    }
    out
}

/// The measures as one line of JSON.
pub fn json(all: &[MeasuredRuns]) -> String {
    line(&output::Measures {
        schema: "splitbrain.measures/1".into(),
        scenarios: all.iter().map(runs).collect(),
    }) + "\n"
}

fn row(seed: u64, number: &Measured) -> [String; 5] {
    let (unit, value) = match number.unit() {
        Unit::Time => ("seconds", decimal(number.value, 9)),
        Unit::Ratio => ("ratio", decimal(number.value, 3)),
        Unit::Count => ("count", number.value.to_string()),
    };
    let [name, statistic, unit] = [number.measure.name, number.statistic, unit].map(String::from);
    [seed.to_string(), name, statistic, unit, value]
}

/// A whole number as a decimal with this many decimal places, without zeros at its end.
fn decimal(value: u64, indices: u32) -> String {
    let one = 10u64.pow(indices);
    let text = format!("{}.{:0wide$}", value / one, value % one, wide = indices as usize);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// A text in a cell. Spreadsheets run a text that starts like a formula, even in quotes, and scenarios may come from
/// anyone. Such a text therefore gets an apostrophe in front, which makes it plain text.
pub(crate) fn text(plain: &str) -> String {
    match plain.starts_with(['=', '+', '-', '@', '\t', '\r', '\n']) {
        true => format!("'{plain}"),
        false => plain.to_owned(),
    }
}

/// Everything that was written. It is valid UTF-8, because all its parts are.
pub(crate) fn whole(table: csv::Writer<Vec<u8>>) -> String {
    let written = table.into_inner().unwrap_or_default();
    String::from_utf8(written).unwrap_or_default()
}

fn runs(runs: &MeasuredRuns) -> output::Runs {
    let number = |number: &Measured| output::Number {
        measure: number.measure.name.into(),
        statistic: Some(number.statistic.to_owned()).filter(|statistic| !statistic.is_empty()),
        unit: number.unit().name().into(),
        value: number.value,
    };
    let seed = |(seed, numbers): (&u64, &Vec<Measured>)| output::Seed {
        seed: *seed,
        measured: numbers.iter().map(number).collect(),
    };
    output::Runs {
        scenario: runs.summary.scenario.clone(),
        protocol: runs.summary.protocol.clone(),
        seeds: runs.seeds.iter().map(seed).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_are_exact() {
        assert_eq!(decimal(0, 9), "0");
        assert_eq!(decimal(1, 9), "0.000000001");
        assert_eq!(decimal(11_500_000, 9), "0.0115");
        assert_eq!(decimal(20_000_000_000, 9), "20");
        assert_eq!(decimal(u64::MAX, 9), "18446744073.709551615");
        assert_eq!(decimal(2_804, 3), "2.804");
        assert_eq!(decimal(10_000, 3), "10");
    }

    #[test]
    fn a_text_is_no_formula() {
        assert_eq!(text("raft/soak"), "raft/soak");
        for formula in ["=1+1", "+1", "-1", "@x", "\t=1", "\r=1", "\n=1"] {
            assert_eq!(text(formula), format!("'{formula}"));
        }
    }
}

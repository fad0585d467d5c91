//! A comparison for a terminal.

use super::{differences, grows, sentence, shown, theory, verdict};
use crate::colour::{BAD, DIM, GOOD, NAME};
use crate::layout::Layout;
use crate::text::{in_runs, of_runs};
use crate::words::{counted, join, pad, width, wrap};
use results::compared::{Compared, Contender, Growth};
use results::outcome::Verdict;

/// The differences from the first contender are shown at once for at most this many contenders, where a setting varies.
const FEW: usize = 3;
const MORE: &str = "\n--verbose shows how each one differs from the first.\n\n";

/// The comparison for people. With `all`, it shows every measure.
pub fn text(compared: &Compared, all: bool, layout: impl Into<Layout>) -> String {
    let mut report = Report { layout: layout.into(), out: String::new() };
    let names: Vec<String> = compared.contenders.iter().map(|one| one.name.clone()).collect();
    let (from, to) = compared.seeds;
    let runs = counted(to.saturating_sub(from), "run");
    let heading = format!("{} compared: {runs} of each, with the same seeds", join(&names));
    report.heading(&heading);
    report.out.push('\n');
    let wide = names.iter().map(|name| width(name)).max().unwrap_or(0).clamp(8, 30);
    for contender in &compared.contenders {
        let style = match contender.summary.verdict() {
            Verdict::Holds => GOOD,
            Verdict::Unknown | Verdict::NotJudged => DIM,
            Verdict::Broken => BAD,
        };
        let word = pad(verdict(contender.summary.verdict()), 11);
        let word = report.layout.colour.paint(style, &word);
        let before = format!("  {}{word}", pad(&contender.name, wide + 2));
        report.hanging(&before, wide.max(width(&contender.name)) + 15, &kept(contender));
    }
    let tables = theory::tables(compared);
    report.theory(&tables);
    if !tables.is_empty() && compared.contenders.len() > FEW && !all {
        return report.out + MORE;
    }
    let shown: Vec<&Growth> = compared
        .growth
        .iter()
        .filter(|one| all || shown(compared).contains(&one.measure))
        .collect();
    if !shown.is_empty() {
        report.out.push('\n');
        report.heading("How the measures grow");
    }
    for growth in shown {
        for line in &growth.lines {
            report.hanging("  ", 4, &grows(growth, line));
        }
    }
    if !compared.growth.is_empty() && compared.contenders.len() > FEW && !all {
        return report.out + MORE;
    }
    for (place, other) in compared.contenders.iter().enumerate().skip(1) {
        let first = &names[0];
        report.out.push('\n');
        report.heading(&format!("{} compared with {first}", other.name));
        let shown = differences(compared, place, all);
        if shown.is_empty() {
            report.out.push_str("  not compared: at least 6 seeds are needed\n");
        }
        for one in shown {
            report.hanging(
                &format!("  {}", pad(&one.measure, 24)),
                26,
                &sentence(one, first, &other.name),
            );
        }
    }
    report.out.push('\n');
    report.out
}

struct Report {
    layout: Layout,
    out: String,
}

impl Report {
    fn heading(&mut self, text: &str) {
        for line in wrap(text, self.layout.width) {
            self.out.push_str(&self.layout.colour.paint(NAME, &line));
            self.out.push('\n');
        }
    }

    /// The formulas beside what was measured.
    fn theory(&mut self, tables: &[theory::Table]) {
        let rows = tables.iter().flat_map(|table| &table.rows);
        let wide = rows.map(|[name, ..]| width(name) + 2).max().unwrap_or(0);
        let heads = theory::HEADS.map(String::from);
        for table in tables {
            self.out.push('\n');
            self.heading(&table.title);
            for [name, predicted, mean, difference] in [&heads].into_iter().chain(&table.rows) {
                let name = pad(name, wide);
                self.out += &format!("  {name}{predicted:>9}{mean:>18}{difference:>12}\n");
            }
        }
        if !tables.is_empty() {
            self.out.push('\n');
            self.hanging("", 0, theory::NOTE);
        }
    }

    /// A text behind what stands before it. Its further lines start in this column.
    fn hanging(&mut self, before: &str, column: usize, text: &str) {
        for (place, line) in wrap(text, self.layout.width - column).iter().enumerate() {
            let blanks = " ".repeat(column);
            let before = if place == 0 { before } else { &blanks };
            self.out.push_str(format!("{before}{line}").trim_end());
            self.out.push('\n');
        }
    }
}

/// How many runs passed, what failed, and how to replay the first failure.
fn kept(contender: &Contender) -> String {
    let seeds = &contender.summary.seeds;
    let mut text = format!("{} passed", in_runs(seeds.held, seeds.run));
    let broken = contender.summary.properties.iter().filter(|one| one.broken > 0);
    let broken: Vec<String> = broken.map(|one| one.property.clone()).collect();
    if !broken.is_empty() {
        text += &format!("; failed: {}", join(&broken));
    }
    let mut breaches = contender.summary.broken.iter();
    if let Some(first) = breaches.find(|one| one.promised && !one.replay.is_empty()) {
        text += &format!("; replay it: {}", first.replay);
    }
    for one in contender.summary.properties.iter().filter(|one| one.unpromised > 0) {
        let failed = of_runs(one.unpromised.min(seeds.run), seeds.run);
        text += &format!("; {} failed in {failed}, but is not promised", one.property);
    }
    text
}

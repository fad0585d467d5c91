//! A comparison for a terminal.

use super::{
    answer, completed, context, differences, grows, ranking, sentence, setting, table, theory,
};
use crate::colour::NAME;
use crate::layout::Layout;
use crate::small::tables;
use crate::text::{Runs, in_runs, warnings};
use crate::verdict::{not_judged, nothing_promised, standing};
use crate::words::{join, pad, width, wrap};
use results::compared::{Compared, Contender};
use results::json::compared::State;

/// The comparison for people. With `all`, it shows how each contender differs from the first, in every measure.
pub fn text(compared: &Compared, all: bool, layout: impl Into<Layout>) -> String {
    let mut report = Report { layout: layout.into(), out: String::new() };
    report.heading(&answer::text(compared));
    report.out += &tables::text(&context::guarantees(compared), report.layout);
    context::replays(compared).iter().for_each(|line| report.out += &format!("  {line}\n"));
    report.out.push('\n');
    report.out += &table::text(compared, all, report.layout);
    report.out += &tables::text(&tables::compared(compared), report.layout);
    report.notes(compared);
    report.theory(&theory::tables(compared));
    report.growth(compared, all);
    if all {
        report.pairs(compared);
    }
    if completed(compared) == 0 {
        return report.out;
    }
    report.out += &tables::text(&context::setup(compared), report.layout);
    let more =
        if all { "" } else { " --verbose compares each one with the first, in all measures." };
    report.out.push('\n');
    report.hanging("", 0, &(setting(compared) + more));
    report.out + "\n"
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

    /// What went wrong, once for all contenders that it concerns.
    fn notes(&mut self, compared: &Compared) {
        let mut all: Vec<(String, Vec<String>)> = Vec::new();
        for contender in &compared.contenders {
            for note in notes(contender) {
                match all.iter_mut().find(|(known, _)| *known == note) {
                    Some((_, names)) => names.push(contender.name.clone()),
                    None => all.push((note, vec![contender.name.clone()])),
                }
            }
        }
        if !all.is_empty() {
            self.out.push('\n');
        }
        for (note, names) in all {
            self.hanging("  ", 4, &format!("{}: {note}", join(&names)));
        }
        for Contender { summary, .. } in
            compared.contenders.iter().filter(|one| one.summary.seeds.broken > 0)
        {
            let first = summary.failures().next().or(summary.broken.first());
            self.out.extend(first.map(|first| format!("  Replay it:  {}\n", first.replay)));
        }
    }

    /// How measures grow with the swept setting: those of the answer, and those with a formula.
    fn growth(&mut self, compared: &Compared, all: bool) {
        let named = answer::measures(compared);
        let lines = compared
            .growth
            .iter()
            .flat_map(|growth| growth.lines.iter().map(move |line| (growth, line)));
        let shown = lines.filter(|(growth, line)| {
            let has_formula = line.closed.is_some() && !super::misleads(compared, &growth.measure);
            all || has_formula || named.contains(&growth.measure)
        });
        for (place, (growth, line)) in shown.enumerate() {
            if place == 0 {
                self.out.push('\n');
                self.heading("How the measures grow");
            }
            self.hanging("  ", 4, &grows(compared, growth, line));
        }
    }

    fn pairs(&mut self, compared: &Compared) {
        for (place, other) in compared.contenders.iter().enumerate().skip(1) {
            let first = &compared.contenders[0].name;
            self.out.push('\n');
            self.heading(&format!("{} compared with {first}", other.name));
            let shown = differences(compared, place);
            if shown.is_empty() {
                self.out.push_str("  not compared: at least 6 seeds are needed\n");
            }
            for one in shown {
                let text = match ranking::is_open(&one.measure, [&compared.contenders[0], other]) {
                    true => "not compared: the shorter wait never ended".to_owned(),
                    false => sentence(one, first, &other.name),
                };
                self.hanging(&format!("  {}", pad(&one.measure, 24)), 26, &text);
            }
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

/// What failed or was not judged, and the settings that were not used as they are written.
fn notes(Contender { summary, .. }: &Contender) -> Vec<String> {
    let (mut all, found) = (Vec::new(), standing(summary));
    let runs = |some| in_runs(some, summary.seeds.run);
    for tally in &summary.properties {
        let (Runs { broken, unpromised, unknown, .. }, name) =
            (Runs::of(summary, tally), &tally.property);
        all.extend((broken > 0).then(|| format!("{name} failed in {}", runs(broken))));
        all.extend(
            (unpromised > 0)
                .then(|| format!("{name} failed in {}, but is not promised", runs(unpromised))),
        );
        all.extend((unknown > 0).then(|| format!("{name} is undecided in {}", runs(unknown))));
    }
    all.extend(not_judged(summary).filter(|_| found.state == State::NotJudged));
    all.extend(nothing_promised(summary).filter(|_| found.state == State::NotJudged));
    let unserved = crate::verdict::unserved(summary);
    all.extend(
        (unserved > 0).then(|| format!("the cluster never served again in {}", runs(unserved))),
    );
    let missed = summary.expectations.iter().filter(|one| one.met == Some(false));
    // A required property that failed has its own note.
    let missed = missed.filter(|one| one.scope != "holds" || !one.measured.is_empty());
    all.extend(missed.map(|one| {
        let colon = if one.measured.is_empty() { "" } else { ": " };
        format!("the requirement {} {} was not met{colon}{}", one.scope, one.text, one.measured)
    }));
    all.extend(warnings(summary, false).iter().map(|text| format!("warning: {text}")));
    let notes = summary.notes.sentences().into_iter().chain(crate::text::unlike_product(summary));
    all.extend(notes.map(|text| format!("note: {text}")));
    all
}

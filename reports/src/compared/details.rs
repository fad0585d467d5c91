//! The tables below the main ones.

use super::cells::{first_violation, number};
use super::overview::grouped;
use super::rows::PROMISES;
use crate::small::tables::{self, Table};
use results::compared::table::{Overview, Plot, Tone};
use results::compared::{Compared, Contender, Theory};
use results::judge::State;

/// Returns the main plot as numbers, and the formulas. With `all`, also the causes of costs and the whole set-up.
pub(super) fn of(compared: &Compared, overview: &Overview, all: bool) -> Vec<Table> {
    let mut tables = Vec::from_iter(overview.plots.first().map(curves));

    // Add a table for each formula. Contenders with the same formula share it.
    let mut rows_by_formula = Vec::new();
    for contender in &compared.contenders {
        for theory in &contender.theory {
            let formula = format!("{} = {}: {}.", theory.measure, theory.formula, theory.about);
            rows_by_formula.push((formula, row(&contender.name, theory).into()));
        }
    }
    for (formula, rows) in grouped(rows_by_formula.into_iter()) {
        let notes = vec![
            formula + " ± is twice the standard error, which is about a 95% confidence interval.",
        ];
        tables.push(Table {
            title: "Theory",
            heads: &["protocol", "predicted", "mean of the seeds", "difference"],
            rows,
            notes,
        });
    }

    if all {
        tables.extend(tables::compared(compared));
        let rows =
            compared.setup.iter().map(|(name, value)| vec![name.clone(), value.clone()]).collect();
        tables.push(Table {
            title: "Set-up",
            heads: &["setting", "value"],
            rows,
            notes: Vec::new(),
        });
    }
    tables
}

fn curves(Plot { key, x, y, curves, .. }: &Plot) -> Table {
    let mut rows = Vec::new();
    for curve in curves {
        let points = curve.points.iter().map(|(text, across, values)| match x.0 == *key {
            true => format!("{text}: {}", number(&y.1, values[0])),
            false => {
                format!("{text}: {} at {}/s", number(&y.1, values[0]), number(&x.1, *across as u64))
            }
        });
        let mut text = Vec::from_iter(points).join(", ");
        text.extend(curve.law.as_ref().map(|law| format!("; {law}")));

        if let Some((formula, values)) = &curve.formula {
            text += &format!(
                "; the formula {formula} predicts {}",
                Vec::from_iter(values.iter().map(|value| number(&y.1, *value))).join(", ")
            );
        }
        rows.push(vec![curve.name.clone(), format!("{} by {key} = {text}", y.0)]);
    }
    Table { title: "Sweep", heads: &["protocol", "median at each value"], rows, notes: Vec::new() }
}

/// Each failure in words, with its command. The first row gives way to a guarantee, unless it is BROKEN.
pub(super) fn commands<'a>(
    compared: &'a Compared,
    overview: &'a Overview,
) -> Vec<(String, &'a str)> {
    let mut all: Vec<(String, &str)> = Vec::new();
    for table in &overview.tables {
        for (column, index) in table.contenders.iter().enumerate() {
            let failed = Vec::from_iter(
                table.rows.iter().filter(|row| !row.cells[column].replay.is_empty()),
            );
            for row in &failed {
                let cell = &row.cells[column];
                if (cell.tone == Tone::Bad || failed.len() == 1)
                    && all.iter().all(|command| command.1 != cell.replay)
                {
                    all.push((failure(&compared.contenders[*index], &row.label), &cell.replay));
                }
            }
        }
    }

    // An extra run can also violate a promise that has no row.
    for Contender { name, summary, .. } in &compared.contenders {
        for claim in summary.untested.iter().filter(|claim| claim.state == State::Failed) {
            if all.iter().all(|command| command.1 != claim.advice) {
                all.push((
                    format!("{name} violated {} in an extra run", claim.name),
                    &claim.advice,
                ));
            }
        }
    }
    all
}

/// Says which failure the command in the row with this label replays.
fn failure(Contender { name, summary, .. }: &Contender, label: &str) -> String {
    match first_violation(summary).filter(|_| label == PROMISES) {
        Some(found) => format!("{name} violated {} in seed {}", found.property, found.seed),
        None => {
            format!("{name} violated \"{label}\" in an extra run that tests only this guarantee")
        }
    }
}

fn row(name: &str, &Theory { predicted, mean, margin, .. }: &Theory) -> [String; 4] {
    let digits = if predicted < 1.0 { 4 } else { 3 };
    let margin = margin.map(|margin| format!(" ± {margin:.digits$}")).unwrap_or_default();
    [
        name.to_owned(),
        format!("{predicted:.digits$}"),
        format!("{mean:.digits$}{margin}"),
        difference(mean - predicted, digits),
    ]
}

/// What is rounded to 0 has no sign.
fn difference(value: f64, digits: usize) -> String {
    let text = format!("{value:+.digits$}");
    if text.contains(|c| matches!(c, '1'..='9')) { text } else { text[1..].to_owned() }
}

#[cfg(test)]
mod tests {
    use super::difference;

    #[test]
    fn zero_has_no_sign() {
        let shown = [-0.000_01, 0.0, 0.000_04, -0.000_1, 10.0].map(|value| difference(value, 4));
        assert_eq!(shown, ["0.0000", "0.0000", "0.0000", "-0.0001", "+10.0000"]);
    }
}

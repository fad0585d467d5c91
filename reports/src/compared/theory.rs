//! Tables of what theory predicts beside what was measured: one for each formula.

use results::compared::{Compared, Theory};

/// The heads of the columns.
pub(super) const HEADS: [&str; 4] = ["", "theory", "measured", "difference"];
/// How to read the tables.
pub(super) const NOTE: &str = "Measured values are means of all seeds. ± is twice the standard \
    error, about a 95 % interval; it needs at least 6 seeds.";

/// The contenders to which one formula applies.
pub(super) struct Table {
    pub title: String,
    pub rows: Vec<[String; 4]>,
}

/// The tables, in the order of the contenders.
pub(super) fn tables(compared: &Compared) -> Vec<Table> {
    let mut tables: Vec<Table> = Vec::new();
    for contender in &compared.contenders {
        for theory in &contender.theory {
            let Theory { measure, formula, about, .. } = theory;
            let title = format!("{measure} = {formula}: {about}");
            let row = row(&contender.name, theory);
            match tables.iter_mut().find(|table| table.title == title) {
                Some(table) => table.rows.push(row),
                None => tables.push(Table { title, rows: vec![row] }),
            }
        }
    }
    tables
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

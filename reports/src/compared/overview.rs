//! Builds what all formats show.

use super::{cells, notes, plots, rows, situations, tables};
use crate::verdict::{listed, untested};
use crate::words::{count, counted, join};
use results::compared::table::{Cell, Overview, Row, Table};
use results::compared::{Compared, Contender};
use results::judge::{Judgement, State};
use results::outcome::Verdict;

/// Which rows the tables have.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Detail {
    Main,
    /// Also those that scripts may rely on: the empty ones, and those of released measures.
    Stable,
    /// Also one for each measure.
    All,
}

/// Builds the title, the tables, the plots and the sentences of a comparison.
pub(super) fn of(compared: &Compared, detail: Detail) -> Overview {
    let mut overview = Overview::default();
    let titles = grouped(compared.scenarios.iter().map(|(_, title)| (title.clone(), ())));
    overview.title = Vec::from_iter(titles.into_iter().map(|title| title.0)).join("; ");

    overview.tables = tables::of(compared, detail);
    overview.plots = plots::of(compared, &overview.tables);
    let mut unchanged = Vec::new();
    if detail != Detail::Stable {
        for table in &mut overview.tables {
            let titles = situations::arrange(table, compared, detail == Detail::Main);
            tables::shorten(table, &compared.contenders[0].summary.chosen);
            if !titles.is_empty() {
                unchanged.push((titles.join("; "), table.title.clone()));
            }
        }
    }

    let sentence;
    (overview.verdict, sentence) = verdict(compared);
    overview.sentences = [sentence].into_iter().chain(guarantee(&overview.tables)).collect();
    for (titles, places) in grouped(unchanged.into_iter()) {
        let is_everywhere = places.len() == overview.tables.len();
        let place = if is_everywhere { String::new() } else { format!(" ({})", places.join("; ")) };
        overview
            .notes
            .push(format!("{titles}{place}: no outage, and about the latencies without faults."));
    }
    overview.notes.append(&mut notes::of(compared));
    overview.legend = legend(&overview.tables);
    overview
}

/// Explains the parts of the cells and the marks that occur in these tables.
pub(super) fn legend(tables: &[Table]) -> String {
    let rows = || tables.iter().flat_map(|table| &table.rows);
    let cells = || rows().flat_map(|row| &row.cells);
    let measured = || rows().filter(|row| !row.measure.is_empty()).flat_map(|row| &row.cells);
    let has_ratio = |mark: &str| cells().any(|cell| cell.ratio.contains(mark));
    let has_range =
        measured().any(|cell| !cell.spread.is_empty() && cell.spread != cells::ALL_RUNS);

    let has_open_wait = measured().any(|cell| cell.text.starts_with('≥'));

    let parts = used(&[
        (measured().next().is_some(), "its median over the seeds"),
        (has_range, "its range"),
        (has_ratio("×"), "its ratio (×) to the first column"),
    ]);
    let marks = used(&[
        (has_ratio("~"), "~ means no clear difference from the first column"),
        (has_ratio(cells::MORE), "\"more\" means higher than in the first column"),
        (has_ratio(cells::LESS), "\"less\" means lower than in the first column"),
        (has_ratio("?"), "? means too few seeds (under 6) to rule out chance"),
        (cells().any(|cell| cell.text == cells::DASH), "- means not measured"),
        (has_open_wait, "≥ means at least, as for a wait that never ended"),
        (
            rows().any(|row| {
                !has_open_wait
                    && row.label == rows::CAPACITY
                    && row.cells.iter().any(|it| it.text.starts_with('≥'))
            }),
            "≥ means at least",
        ),
        (rows().any(|row| row.label.contains(".p")), ".pN means the Nth percentile"),
    ]);

    let mut sentences = Vec::new();
    if !parts.is_empty() {
        sentences.push(format!("Each metric shows {}.", join(&parts)));
    }
    if !marks.is_empty() {
        sentences.push(format!("In the table, {}.", marks.join("; ")));
    }
    sentences.join(" ")
}

/// The texts whose condition is true.
fn used(texts: &[(bool, &str)]) -> Vec<String> {
    texts.iter().filter(|(is_used, _)| *is_used).map(|(_, text)| (*text).to_owned()).collect()
}

/// The items by their keys, in the order of the first of each.
pub(crate) fn grouped<T>(all: impl Iterator<Item = (String, T)>) -> Vec<(String, Vec<T>)> {
    let mut groups: Vec<(String, Vec<T>)> = Vec::new();
    for (key, item) in all {
        match groups.iter_mut().find(|group| group.0 == key) {
            Some(group) => group.1.push(item),
            None => groups.push((key, vec![item])),
        }
    }
    groups
}

/// Returns the verdict of a comparison, and its sentence.
pub fn verdict(compared: &Compared) -> (Verdict, String) {
    let contenders = || compared.contenders.iter();

    // Each contender has a verdict, and so have the requirements that compare contenders.
    let mut all = Vec::from_iter(
        contenders().map(|contender| (contender.summary.verdict(), contender.name.clone())),
    );
    if compared.expected.iter().any(|expectation| expectation.needs.is_none()) {
        all.push((Judgement::between(&compared.expected).verdict, "[expect.between]".to_owned()));
    }

    // The worst verdict counts, and the sentence names all who have it.
    let worst = all.iter().map(|(verdict, _)| *verdict).max().unwrap_or(Verdict::NotJudged);
    let names = all.into_iter().filter(|(verdict, _)| *verdict == worst).map(|(_, name)| name);
    let who = listed(&Vec::from_iter(names));

    let completed = contenders().map(|contender| contender.summary.seeds.run).min().unwrap_or(0);
    let wanted = compared.seeds.1 - compared.seeds.0;
    let seeds = counted(wanted, "seed");
    let sentence = match worst {
        _ if completed < wanted => format!("Interrupted after {} of {seeds}.", count(completed)),
        Verdict::Holds
            if contenders().any(|contender| contender.summary.nothing_promised().is_some()) =>
        {
            format!(
                "In {seeds}, no promise failed, but at least one protocol promises almost nothing under these faults."
            )
        }
        Verdict::Holds => format!("In {seeds}, every promise for this scenario was kept."),
        Verdict::Broken => format!("In a comparison over {seeds}, {who} failed."),
        Verdict::Unknown => format!("In {seeds}, {who} stayed undecided."),
        Verdict::NotJudged => {
            let open = contenders().find(|contender| contender.summary.verdict() == worst);
            let why = open.map(|open| format!(": {}", untested(&open.summary.judgement())));
            format!("In {seeds}, {who} could not be fully checked{}.", why.unwrap_or_default())
        }
    };

    let sentence = match unlike_work(compared) {
        Some(why) if worst == Verdict::Holds => format!("{why} {sentence}"),
        Some(why) => format!("{sentence} {why}"),
        None => sentence,
    };

    // A violation is more surprising than a pass, so it precedes one even if it does not decide the verdict.
    let violation = broken_in_extra_runs(compared)
        .or_else(|| unpromised_violation(compared))
        .or_else(|| unpromised_in_extra_runs(compared));
    let sentence = match violation {
        Some(violation) if worst != Verdict::Holds => format!("{sentence} {violation}"),
        Some(violation) => format!("{violation} {sentence}"),
        None => sentence,
    };
    (worst, sentence)
}

/// Says why a column has no ratios to the first one of its table.
fn unlike_work(compared: &Compared) -> Option<String> {
    let place = |contender: &Contender| {
        contender.place_beside(contender.axes.first().map_or("", |(key, _)| key))
    };
    compared.contenders.iter().filter(|contender| contender.summary.seeds.run > 0).find_map(
        |contender| {
            let first =
                compared.contenders.iter().find(|first| place(first) == place(contender))?;
            Some(format!("Different work has no ratios: {}.", first.unlike(contender)?))
        },
    )
}

/// Says which contenders have violated a property that they do not promise in this scenario.
fn unpromised_violation(compared: &Compared) -> Option<String> {
    let mut violations = Vec::new();
    for contender in &compared.contenders {
        let properties = cells::unpromised(&contender.summary);
        if !properties.is_empty() {
            violations.push((listed(&properties), contender.name.clone()));
        }
    }

    let names = Vec::from_iter(violations.iter().map(|(_, name)| name.clone()));
    let who = listed(&names);
    let they_do = if names.len() == 1 { "it does" } else { "they do" };
    match grouped(violations.into_iter()).as_slice() {
        [] => None,
        [(what, _)] => Some(format!("{who} violated {what}, which {they_do} not promise here.")),
        _ => Some(format!("{who} violated properties that they do not promise here.")),
    }
}

/// Names the first promise that has failed in the extra runs which test the guarantees.
fn broken_in_extra_runs(compared: &Compared) -> Option<String> {
    compared.contenders.iter().find_map(|contender| {
        let mut checks = contender.summary.untested.iter();
        let check = checks.find(|check| check.state == State::Failed)?;
        Some(format!("{} violated {} in an extra run with one fault.", contender.name, check.name))
    })
}

/// Names the first guarantee that has failed in its extra runs without being promised.
fn unpromised_in_extra_runs(compared: &Compared) -> Option<String> {
    compared.guarantees.iter().find_map(|guarantee| {
        let mut names = Vec::new();
        for (result, contender) in guarantee.results.iter().zip(&compared.contenders) {
            if result.unsafe_runs > 0 && !result.is_unchecked && !result.is_promised {
                names.push(contender.name.clone());
            }
        }

        let they_do = match names.len() {
            0 => return None,
            1 => "it does",
            _ => "they do",
        };
        Some(format!(
            "{} violated \"{}\", which {they_do} not promise, in extra runs that test this guarantee.",
            listed(&names),
            guarantee.label
        ))
    })
}

/// Describes the first guarantee for which the contenders have different answers.
fn guarantee(tables: &[Table]) -> Option<String> {
    tables.iter().find_map(|table| {
        let mut guarantees = table.rows[1..].iter().filter(|row| row.group == rows::GUARANTEES);
        guarantees.find_map(|row| describe_different_answers(table, row))
    })
}

/// Describes a row as "Label (table): yes for raft; no for gossip." Returns None if all contenders agree.
fn describe_different_answers(table: &Table, row: &Row) -> Option<String> {
    // Treat "yes" as "promised" if any promise is untested. Whether it was run is no difference between contenders.
    let is_any_untested = row.cells.iter().any(|cell| cell.text == cells::PROMISED);
    let answer = |cell: &Cell| match cell.text.as_str() {
        cells::YES if is_any_untested => cells::PROMISED.to_owned(),
        text => text.to_owned(),
    };

    let cells = row.cells.iter().map(answer).zip(table.heads.clone());
    let answers = grouped(cells.filter(|(text, _)| text != cells::DASH));
    if answers.len() <= 1 {
        return None;
    }

    let each =
        Vec::from_iter(answers.iter().map(|(text, heads)| format!("{text} for {}", join(heads))));
    let place = if table.title.is_empty() { String::new() } else { format!(" ({})", table.title) };
    let (first, rest) = row.label.split_at_checked(1)?;
    Some(format!("{}{rest}{place}: {}.", first.to_uppercase(), each.join("; ")))
}

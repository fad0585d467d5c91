//! Chooses the columns and the rows of each table.

use super::cells::{self, DASH, LESS, MORE};
use super::overview::{Detail, grouped};
use super::rows::{self, OTHERS, RELEASED, SETTINGS, Source};
use super::situations;
use results::compared::table::{Row, Table};
use results::compared::{Compared, Contender};
use results::compared::{IN_FLIGHT, PER_MESSAGE};

/// Returns the main tables. The first axis of the comparison gives the columns, and the other axes give the tables.
pub(super) fn of(compared: &Compared, detail: Detail) -> Vec<Table> {
    let by_site = rows::by_site(compared);
    let successes = rows::successes_by_site(compared, detail == Detail::All);
    let added = rows::added(compared, detail == Detail::All);

    // All tables have the same sources of rows. The latencies by site go before the costs, and added measures go last.
    let mut sources = rows::fixed(compared);
    for (label, measure) in &by_site {
        let end =
            sources.iter().position(|(group, ..)| *group == rows::COST).unwrap_or(sources.len());
        sources.insert(end, (rows::SPEED, label, Source::Measure(measure)));
    }
    for (group, name) in &added {
        let is_pooled = rows::is_pooled(compared, name);
        let source = if is_pooled { Source::Pooled(name) } else { Source::Measure(name) };
        sources.push((group, name, source));
    }

    // The full forms also keep the rows of earlier releases, and the successes by site.
    if detail != Detail::Main {
        for (shown, label, measure) in RELEASED {
            if has_measure(&sources, shown) && !has_measure(&sources, measure) {
                sources.push((OTHERS, label, Source::Measure(measure)));
            }
        }
        for (label, measure) in &successes {
            sources.push((OTHERS, label, Source::Measure(measure)));
        }
    }
    let has_timeout = sources.iter().any(|(.., source)| matches!(source, Source::Timeout));
    if detail == Detail::Stable && has_timeout {
        sources.push((OTHERS, rows::RELEASED_TIMEOUT, Source::Timeout));
    }

    // Contenders that differ only in the first axis share a table.
    let mut titled_indices = Vec::new();
    for (index, contender) in compared.contenders.iter().enumerate() {
        let first_axis = contender.axes.first().map_or("", |(key, _)| key);
        titled_indices.push((contender.place_beside(first_axis), index));
    }
    let groups = grouped(titled_indices.into_iter());
    groups.into_iter().map(|(title, indices)| table(compared, &sources, title, indices)).collect()
}

/// Whether one of the rows shows this measure.
fn has_measure(sources: &[(&str, &str, Source<'_>)], wanted: &str) -> bool {
    sources.iter().any(|(.., source)| matches!(source, Source::Measure(name) if *name == wanted))
}

/// The table of the contenders at these indices. Each source has the group and the label of its row.
fn table(
    compared: &Compared,
    sources: &[(&str, &str, Source<'_>)],
    title: String,
    indices: Vec<usize>,
) -> Table {
    let mut table = Table::default();
    let contenders = Vec::from_iter(indices.iter().map(|index| &compared.contenders[*index]));
    for source in sources {
        table.rows.push(cells::row(compared, &indices, *source));
    }

    // The rows of the settings go before the group of the other measures.
    for key in rows::settings(&contenders) {
        let end = table.rows.iter().take_while(|row| row.group != OTHERS).count();
        let row = cells::row(compared, &indices, (SETTINGS, key, Source::Setting(key)));
        table.rows.insert(end, row);
    }

    table.rows.append(&mut situations::rows(compared, &indices, sources));
    table.heads = contenders.into_iter().map(head).collect();
    table.title = title;
    table.contenders = indices;
    table
}

fn head(contender: &Contender) -> String {
    let Some((key, value)) = contender.axes.first().filter(|(_, value)| !value.is_empty()) else {
        return contender.name.clone();
    };

    let is_name = value.starts_with(char::is_alphabetic) && value.parse::<bool>().is_err();
    if is_name || ["protocol", "variant", "scenario"].contains(&key.as_str()) {
        return value.clone();
    }
    format!("{} = {value}", key.rsplit('.').next().unwrap_or(key))
}

/// Removes the rows and the ratios that say nothing. A measure that `--show` names stays.
pub(super) fn shorten(table: &mut Table, chosen: &[String]) {
    move_textbook_costs(table);

    // These options mean something else in each protocol, so the rows of their effects replace them.
    if table.rows.iter().any(|row| [PER_MESSAGE, IN_FLIGHT].contains(&&*row.label)) {
        table.rows.retain(|row| !["batch", "in-flight"].contains(&&*row.label));
    }

    // "0 less" would read as "no difference", and "more?" says nothing that the values do not.
    for cell in table.rows.iter_mut().flat_map(|row| &mut row.cells) {
        let is_zero = cell.values.is_some_and(|values| values[0] == 0);
        let is_guess = cell.times.is_none() && cell.ratio.ends_with('?');
        if cell.ratio.starts_with(LESS) && is_zero || is_guess {
            cell.ratio.clear();
        }
    }

    // Beside a first column of 0, a value needs no "more".
    for row in &mut table.rows {
        if row.cells.first().and_then(|cell| cell.values).is_some_and(|values| values[0] == 0) {
            for cell in &mut row.cells {
                let shows_more =
                    |[median, _, max]: [u64; 3]| median > 0 || row.situation && max > 0;
                if cell.ratio.starts_with(MORE) && cell.values.is_some_and(shows_more) {
                    cell.ratio.clear();
                }
            }
        }
    }

    let outage =
        table.rows.iter().find(|row| row.measure == "unavailable.p50" && !row.situation).cloned();
    let lacks_election_cost = table.rows.iter().any(|row| {
        row.measure.starts_with("messages-per-election")
            && row.cells.iter().any(|cell| cell.text == DASH)
    });
    table.rows.retain(|row| {
        let name = row.measure.split('.').next().unwrap_or_default();
        if chosen.iter().any(|chosen| chosen.split('.').next() == Some(name)) {
            return true;
        }

        let is_zero = row.cells.iter().all(|cell| cell.values.is_none_or(|values| values[2] == 0));
        match name {
            _ if row.cells.iter().all(|cell| cell.text == DASH) => false,
            _ if row.cells.iter().map(|cell| &cell.text).eq(&table.heads) => false,
            _ if row.label == rows::BYZANTINE => !is_zero,
            "refusal-rate" => !is_zero,
            // The total has the heartbeats and the start-up, so it can rank elections the wrong way round. It is shown
            // only if it is the one count of messages that all columns have.
            "messages" => row.group != rows::COST || lacks_election_cost,
            "write-outage" => outage.as_ref().is_none_or(|outage| exceeds(row, outage)),
            _ => true,
        }
    });
}

/// Moves the costs of one request or election to the other costs, with plain names. Scripts still find them where they
/// were released.
fn move_textbook_costs(table: &mut Table) {
    for (measure, label) in rows::TEXTBOOK_COSTS {
        let Some(index) = table.rows.iter().position(|row| row.measure == measure) else {
            continue;
        };
        let mut row = table.rows.remove(index);
        (row.group, row.label) = (rows::COST.to_owned(), label.to_owned());

        let last_cost = table.rows.iter().rposition(|row| row.group == rows::COST);
        table.rows.insert(last_cost.map_or(index, |last| last + 1), row);
    }
}

/// Whether a median or a maximum is more than a fifth above that of the other row.
fn exceeds(row: &Row, other: &Row) -> bool {
    row.cells.iter().zip(&other.cells).any(|(cell, other)| {
        let own = cell.values.unwrap_or_default();
        let other = other.values.unwrap_or_default();
        own[0] > other[0] + other[0] / 5 || own[2] > other[2] + other[2] / 5
    })
}

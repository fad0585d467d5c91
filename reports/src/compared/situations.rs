//! The rows of each situation: without faults, during each fault, afterwards, and while a site is down.

use super::cells::{self, DASH};
use super::rows::{self, CAPACITY, COST, OTHERS, SPEED, Source};
use results::CompactSort;
use results::compared::situation::{CLIENTS_SERVED, Phase};
use results::compared::table::{Cell, Row, Table};
use results::compared::{Compared, Contender};
use std::collections::BTreeSet;

const OUTAGE: &str = "unavailable.p50";
const COSTS: [&str; 3] = ["messages-per-op", "bytes-per-op", "syncs-per-op"];

/// The phase and the title of each situation of these contenders. There are none if no fault has occurred.
fn titles<'a>(contenders: impl Iterator<Item = &'a Contender>) -> Vec<(Phase, &'a str)> {
    let mut all = Vec::new();
    for situation in contenders.flat_map(|contender| &contender.situations) {
        let title = (situation.phase, situation.title.as_str());
        all.extend((!all.contains(&title)).then_some(title));
    }
    all.compact_sort_by_key(|(phase, _)| *phase);
    if all.iter().all(|(phase, _)| *phase == Phase::Calm) { Vec::new() } else { all }
}

/// Each situation gets those rows of the whole runs that show speed and the costs of an operation.
pub(super) fn rows(
    compared: &Compared,
    indices: &[usize],
    sources: &[(&str, &str, Source<'_>)],
) -> Vec<Row> {
    let mut measures = vec![("clients served", CLIENTS_SERVED), ("longest outage", OUTAGE)];
    for (group, label, source) in sources {
        if let Source::Measure(name) = *source
            && (*group == SPEED && !name.starts_with("election")
                || *group == COST && COSTS.contains(&name))
        {
            measures.push((label, name));
        }
    }

    // An election has no such rows.
    let mut all = Vec::new();
    if sources.iter().any(|(.., source)| matches!(source, Source::Measure(OUTAGE))) {
        for (_, title) in titles(indices.iter().map(|index| &compared.contenders[*index])) {
            for (label, name) in &measures {
                all.push(cells::row(compared, indices, (title, label, Source::Within(name))));
            }
        }
    }
    all
}

/// Puts the situations into the place of the rows that mix them. A situation keeps only the rows in which it differs
/// from the time without faults. Unless `is_short`, the rest go to the other metrics. Returns the titles of the
/// situations that are left without rows.
pub(super) fn arrange(table: &mut Table, compared: &Compared, is_short: bool) -> Vec<String> {
    let columns = || table.contenders.iter().map(|index| &compared.contenders[*index]);
    let titles = titles(columns());
    let calm = titles.first().filter(|(phase, _)| *phase == Phase::Calm).map(|(_, title)| *title);
    let are_limits = Vec::from_iter(
        columns().map(|it| it.capacity.as_ref().is_some_and(|it| it.exceeds_clients)),
    );

    let mut within = Vec::from_iter(table.rows.extract_if(.., |row| row.situation));

    // If all clients are at one site, its latency is the general one.
    let is_of_site =
        |row: &Row| row.measure.starts_with("response-time.") && row.measure.contains(' ');
    let sites = within
        .iter()
        .filter(|row| is_of_site(row) && row.cells.iter().any(|cell| cell.text != DASH));
    let sites = BTreeSet::from_iter(
        sites.filter_map(|row| Some(row.measure.split_once(' ')?.0.to_owned())),
    );
    if sites.len() == 1 {
        within.retain(|row| !is_of_site(row));
        table.rows.retain(|row| !is_short || !is_of_site(row));
    }

    let usual = Vec::from_iter(within.iter().filter(|row| Some(&*row.group) == calm).cloned());
    let usual_of = |row: &Row| usual.iter().find(|usual| usual.measure == row.measure);

    // A fault can leave the medians alone, and still slow down many requests.
    let is_noticed = |row: &&Row| match &*row.measure {
        OUTAGE => row.cells.iter().any(|cell| median(cell) > Some(0)),
        _ => is_news(row, usual_of(row), false),
    };
    let noticed = Vec::from_iter(within.iter().filter(is_noticed).map(|row| row.group.clone()));

    let is_shown = |row: &Row| {
        if Some(&*row.group) == calm {
            return ![OUTAGE, CLIENTS_SERVED].contains(&&*row.measure) || is_news(row, None, false);
        }
        let is_after = titles.contains(&(Phase::After, &row.group));
        let is_hidden = !is_after && !noticed.contains(&row.group);
        is_news(row, usual_of(row), is_after)
            || is_hidden && usual_of(row).is_some_and(|usual| is_much_worse(row, usual))
    };
    let mut others = Vec::from_iter(within.extract_if(.., |row| !is_shown(row)));
    let is_empty = |title: &&(Phase, &str)| within.iter().all(|row| row.group != title.1);
    let same = titles
        .iter()
        .filter(|_| !usual.is_empty())
        .filter(is_empty)
        .map(|(_, title)| (*title).to_owned());
    let same = same.collect();

    // The capacity belongs to the time without faults.
    if let Some(index) =
        within.iter().position(|row| row.measure == "goodput" && Some(&*row.group) == calm)
        && let Some(mut capacity) = table.rows.extract_if(.., |row| row.label == CAPACITY).next()
    {
        capacity.group.clone_from(&within[index].group);
        within.insert(index + 1, capacity);
    }

    // The rows of the whole runs go to the other metrics, unless `--show` names them.
    let place = table
        .rows
        .iter()
        .position(|row| [SPEED, COST].contains(&&*row.group))
        .unwrap_or(table.rows.len());
    let chosen = &compared.contenders[0].summary.chosen;
    let is_mixed = |row: &mut Row| {
        let name = if row.measure == "write-outage.p50" { OUTAGE } else { &row.measure };
        let is_chosen =
            chosen.iter().any(|chosen| chosen.split('.').next() == row.measure.split('.').next());
        !is_chosen
            && row.group != OTHERS
            && within.iter().chain(&usual).any(|own| !name.is_empty() && own.measure == name)
    };
    let before = table.rows[..place].iter().filter(|row| is_mixed(&mut (*row).clone())).count();
    let mut mixed = Vec::from_iter(table.rows.extract_if(.., is_mixed));
    table.rows.splice(place - before..place - before, within);
    if !is_short {
        mixed.iter_mut().for_each(|row| {
            (row.group, row.label) = (OTHERS.into(), format!("{} (whole run)", row.label))
        });
        table.rows.append(&mut mixed);
        for row in &mut others {
            (row.group, row.label) = (OTHERS.into(), format!("{}: {}", row.group, row.label));
        }
        table.rows.append(&mut others);
    }

    if let Some(index) =
        table.rows.iter().position(|row| row.label == CAPACITY).and_then(|it| it.checked_sub(1))
    {
        mark_pace(&mut table.rows[index], &are_limits);
    }
    same
}

/// Says where the throughput is only the pace of the clients.
fn mark_pace(row: &mut Row, are_limits: &[bool]) {
    if row.measure != "goodput" {
        return;
    }
    if are_limits.iter().all(|is_limit| *is_limit) {
        row.label = rows::PACE.to_owned();
        return;
    }
    for (cell, _) in row.cells.iter_mut().zip(are_limits).filter(|(_, is_limit)| **is_limit) {
        cell.notes.push("limit: the clients".to_owned());
    }
}

fn median(cell: &Cell) -> Option<u64> {
    cell.values.map(|[median, ..]| median)
}

/// Whether the p99 has doubled in some column, or the throughput has fallen by a quarter.
fn is_much_worse(row: &Row, usual: &Row) -> bool {
    let mut medians =
        row.cells.iter().zip(&usual.cells).map(|(own, usual)| (median(own), median(usual)));
    medians.any(|pair| match (&*row.measure, pair) {
        ("response-time.p99", (Some(own), Some(usual))) => own > usual * 2,
        ("goodput", (Some(own), Some(usual))) => own * 4 < usual * 3,
        _ => false,
    })
}

/// Whether a row of a situation says more than the same row without faults.
fn is_news(row: &Row, usual: Option<&Row>, is_after: bool) -> bool {
    let mut cells = row.cells.iter();
    match (&*row.measure, usual) {
        (OUTAGE, _) => cells.any(|cell| cell.values.is_some_and(|[.., max]| max > 0)),
        (CLIENTS_SERVED, _) => cells.any(|cell| median(cell).is_some_and(|share| share < 1_000)),
        (_, None) => cells.any(|cell| cell.text != DASH),

        // The tail and the throughput follow from the other rows, and the costs include the transition.
        ("response-time.p99" | "goodput", _) => false,
        (name, _) if COSTS.contains(&name) => false,
        (_, Some(usual)) => {
            cells.zip(&usual.cells).any(|(cell, usual)| match (median(cell), median(usual)) {
                (Some(own), Some(usual)) => own.max(usual) * 3 > own.min(usual) * 4,
                // A column can meet its first fault before it has served a request.
                (own, _) => own.is_some() && is_after,
            })
        }
    }
}

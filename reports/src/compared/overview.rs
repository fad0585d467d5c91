//! Builds what all formats show.

use super::rows::{self, Source};
use super::{cells, plots};
use crate::text::{unlike_product, warnings};
use crate::verdict::{not_judged, open_requirements, unserved, withheld};
use crate::words::{brief, count, counted, join};
use results::compared::service::Service;
use results::compared::table::{Overview, Row, Table};
use results::compared::{Compared, Contender};
use results::judge::Judgement;
use results::outcome::Verdict;

/// With `all`, each measure has a row.
pub(super) fn of(compared: &Compared, all: bool) -> Overview {
    let mut it = Overview::default();
    let titles = grouped(compared.scenarios.iter().map(|(_, title)| (title.clone(), ())));
    it.title = Vec::from_iter(titles.into_iter().map(|one| one.0)).join("; ");
    it.tables = tables(compared, all);
    it.plots = plots::of(compared, &it.tables);
    let sentence;
    (it.verdict, sentence) = verdict(compared);
    it.sentences = [sentence].into_iter().chain(guarantee(&it.tables)).collect();
    it.notes = notes(compared);
    it.legend = "Median, range, ratio to column 1. ~ no clear difference".into();
    let cells = || it.tables.iter().flat_map(|table| &table.rows).flat_map(|row| &row.cells);
    for (is_used, words) in [
        (cells().any(|cell| cell.text == cells::DASH), ", - not measured"),
        (cells().any(|cell| cell.ratio.ends_with('?')), ", ? fewer than 6 seeds"),
        (cells().any(|cell| cell.text.starts_with('≥')), ", ≥ the wait never ended"),
        (
            it.tables.iter().flat_map(|table| &table.rows).any(|row| row.label.contains(".p")),
            ". p50, p99: 50 % or 99 % of a run's values are at most this",
        ),
        (true, "."),
    ] {
        it.legend += if is_used { words } else { "" };
    }
    it
}

/// The items by their keys, in the order of the first of each.
pub(super) fn grouped<T>(all: impl Iterator<Item = (String, T)>) -> Vec<(String, Vec<T>)> {
    let mut groups: Vec<(String, Vec<T>)> = Vec::new();
    for (key, item) in all {
        match groups.iter_mut().find(|group| group.0 == key) {
            Some(group) => group.1.push(item),
            None => groups.push((key, vec![item])),
        }
    }
    groups
}

fn tables(compared: &Compared, all: bool) -> Vec<Table> {
    let (mut sources, added) = (rows::fixed(compared), rows::added(compared, all));
    sources.extend(added.iter().map(|(group, name)| (*group, &**name, Source::Measure(name))));
    let by_site = rows::by_site(compared, all);
    for (group, label, measure) in &by_site {
        let end =
            sources.iter().rposition(|row| row.0 == *group).map_or(sources.len(), |last| last + 1);
        sources.insert(end, (group, label, Source::Measure(measure)));
    }
    let title = |one: &Contender| one.place_beside(one.axes.first().map_or("", |axis| &axis.0));
    let head = |one: &Contender| match one.axes.first().filter(|axis| !axis.1.is_empty()) {
        Some((key, value))
            if ["protocol", "variant", "scenario"].contains(&&**key)
                || value.starts_with(char::is_alphabetic) && value.parse::<bool>().is_err() =>
        {
            value.clone()
        }
        Some((key, value)) => format!("{} = {value}", key.rsplit('.').next().unwrap_or(key)),
        None => one.name.clone(),
    };
    let mut tables = Vec::new();
    for (title, places) in grouped(compared.contenders.iter().map(title).zip(0..)) {
        let mut table = Table::default();
        table.rows = sources.iter().map(|source| cells::row(compared, &places, *source)).collect();
        table.heads = places.iter().map(|place| head(&compared.contenders[*place])).collect();
        (table.title, table.contenders) = (title, places);
        tables.push(table);
    }
    tables
}

fn verdict(compared: &Compared) -> (Verdict, String) {
    let mut all = Vec::from_iter(
        compared.contenders.iter().map(|one| (one.summary.verdict(), one.name.clone())),
    );
    if compared.expected.iter().any(|one| one.needs.is_none()) {
        all.push((Judgement::between(&compared.expected).verdict, "[expect.between]".to_owned()));
    }
    let worst = all.iter().map(|one| one.0).max().unwrap_or(Verdict::NotJudged);
    let who = crate::verdict::listed(&Vec::from_iter(
        all.into_iter().filter(|one| one.0 == worst).map(|one| one.1),
    ));
    let done = compared.contenders.iter().map(|one| one.summary.seeds.run).min().unwrap_or(0);
    let wanted = compared.seeds.1 - compared.seeds.0;
    let seeds = counted(wanted, "seed");
    let sentence = match worst {
        _ if done < wanted => format!("Interrupted after {} of {seeds}.", count(done)),
        Verdict::Holds => {
            format!("In {seeds}, each contender kept what it promises for this scenario.")
        }
        Verdict::Broken => format!("In {seeds}, {who} failed."),
        Verdict::Unknown => format!("In {seeds}, {who} stayed undecided."),
        Verdict::NotJudged => format!("In {seeds}, {who} gave too little evidence."),
    };
    (worst, sentence)
}

/// The first guarantee with different answers.
fn guarantee(tables: &[Table]) -> Option<String> {
    let differs = |table: &Table, row: &Row| {
        let cells = row.cells.iter().map(|cell| cell.text.clone()).zip(table.heads.clone());
        let answers = grouped(cells.filter(|one| one.0 != cells::DASH));
        let each = Vec::from_iter(
            answers.iter().map(|(text, heads)| format!("{text} for {}", join(heads))),
        );
        let place =
            if table.title.is_empty() { String::new() } else { format!(" ({})", table.title) };
        let (first, rest) = row.label.split_at_checked(1)?;
        (each.len() > 1)
            .then(|| format!("{}{rest}{place}: {}.", first.to_uppercase(), each.join("; ")))
    };
    tables.iter().find_map(|table| {
        table.rows[1..]
            .iter()
            .filter(|row| row.group == rows::GUARANTEES)
            .find_map(|row| differs(table, row))
    })
}

fn notes(compared: &Compared) -> Vec<String> {
    let (mut all, contenders) = (Vec::new(), &compared.contenders);
    let services =
        grouped(contenders.iter().map(|one| (Service::of(&one.summary).words().to_owned(), ())));
    if services.len() > 1 {
        let names = join(&Vec::from_iter(services.into_iter().map(|one| one.0)));
        all.push(format!(
            "The services differ ({names}), so the table has only the rows that they share."
        ));
    }
    let each = contenders
        .iter()
        .flat_map(|one| caveats(one).into_iter().map(|note| (note, one.name.clone())));
    for (note, names) in grouped(each) {
        let who = if names.len() == contenders.len() { "all".to_owned() } else { join(&names) };
        all.push(format!("Note for {who}: {}.", note.trim_end_matches('.')));
    }
    let between =
        results::summary::Summary { expectations: compared.expected.clone(), ..Default::default() };
    let summaries = Vec::from_iter(contenders.iter().map(|one| &one.summary).chain([&between]));
    all.extend(open_requirements(&summaries).map(|text| text + "."));
    // A setting that varies has a line for each value.
    let common = |name: &str| {
        compared
            .setup
            .iter()
            .find(|one| one.0 == name && !one.1.contains('\n'))
            .map(|one| one.1.clone())
    };
    let mut parts =
        Vec::from_iter(["duration", "network", "load", "options"].into_iter().filter_map(common));
    parts.extend(common("faults tried").map(|kinds| format!("faults: {kinds}")));
    parts.extend(common("varies").map(|names| format!("what varies: {names}")));
    all.extend((!parts.is_empty()).then(|| format!("Set-up: {}.", parts.join("; "))));
    all
}

/// What limits the worth of a contender's figures.
fn caveats(Contender { summary, declared, .. }: &Contender) -> Vec<String> {
    let mut all = Vec::from_iter(declared.short_timeouts.iter().map(|(key, time)| {
        format!(
            "{key} ({}) is shorter than a round trip (up to {}); raise it",
            brief(*time),
            brief(declared.round_trip)
        )
    }));
    all.extend(summary.nothing_promised().or(not_judged(summary)));
    all.extend(withheld(&summary.judgement()));
    all.dedup();
    all.extend((unserved(summary) > 0).then(|| {
        format!("the cluster never served again in {}", counted(unserved(summary), "run"))
    }));
    if let Some(run) = &summary.small
        && let Some(one) = run.operations.iter().find(|it| it.at.is_some() && it.answer.is_none())
    {
        all.push(format!(
            "in seed {}, {} got no answer, so the costs of this run are not compared",
            run.seed, one.id
        ));
    }
    let start = summary
        .measure("start-up")
        .filter(|it| it.p50 > (summary.duration.0 / 4).max(1_000_000_000));
    all.extend(start.map(|it| {
        format!(
            "clients waited {} for a first answer",
            crate::text::measure_tables::bound(it, it.p50)
        )
    }));
    all.extend(
        warnings(summary, false)
            .into_iter()
            .chain(summary.notes.sentences())
            .chain(unlike_product(summary)),
    );
    all
}

//! What a reader must know besides the tables: the warnings of each column, and the set-up.

use super::overview::grouped;
use crate::text::in_runs;
use crate::text::{unlike_product, warnings};
use crate::verdict::{not_judged, open_requirements, unserved, withheld};
use crate::words::{brief, counted, join};
use results::compared::service::Service;
use results::compared::{Compared, Contender};

pub(super) fn of(compared: &Compared) -> Vec<String> {
    let mut all = Vec::new();
    let contenders = &compared.contenders;
    let services =
        grouped(contenders.iter().map(|one| (Service::of(&one.summary).words().to_owned(), ())));
    let have_all_run = contenders.iter().all(|contender| contender.summary.seeds.run > 0);
    if services.len() > 1 && have_all_run {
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
    all.extend(setup(compared).filter(|_| have_all_run));
    all
}

fn setup(compared: &Compared) -> Option<String> {
    // A setting that varies has a line for each value.
    let common = |name: &str| {
        let (_, value) = compared.setup.iter().find(|(key, _)| key == name)?;
        Some(value.clone()).filter(|value| !value.contains('\n'))
    };
    let mut parts = Vec::from_iter(["duration", "network", "load"].into_iter().filter_map(common));

    let routes = grouped(
        compared
            .contenders
            .iter()
            .map(|contender| (contender.routes.clone(), contender.name.clone())),
    );
    for (route, names) in routes.iter().filter(|(route, _)| !route.is_empty()) {
        let whose = if routes.len() == 1 {
            String::new()
        } else {
            format!(" of {}", crate::verdict::listed(names))
        };
        parts.push(format!("clients{whose} ask {route}"));
    }

    // A timeout that differs has a row.
    let shared = |key: &str| {
        let all = compared.contenders.iter().flat_map(|contender| &contender.settings);
        let mut values = all.filter(|(own, _)| own == key).map(|(_, value)| value);
        values.next().filter(|first| values.all(|value| value == *first))
    };
    match (shared("clients.timeout"), shared("clients.patience")) {
        (Some(timeout), Some(patience)) => {
            parts.push(format!("they retry after {timeout}, and give up after {patience}"))
        }
        (Some(timeout), None) => parts.push(format!("they retry after {timeout}")),
        (None, Some(patience)) => parts.push(format!("they give up after {patience}")),
        (None, None) => {}
    }

    parts.extend(common("faults tried").map(|kinds| format!("faults: {kinds}")));

    // Heads and rows show the other differences.
    let mut varying =
        vec!["duration", "network", "costs", "load", "load options", "written faults"];
    if compared
        .contenders
        .iter()
        .all(|contender| contender.summary.protocol == compared.contenders[0].summary.protocol)
    {
        varying.push("options");
    }
    varying
        .retain(|name| compared.setup.iter().any(|(key, _)| key == name) && common(name).is_none());
    if !varying.is_empty() {
        parts.push(format!("what varies: {}", varying.join(", ")));
    }
    (!parts.is_empty()).then(|| format!("Set-up: {}.", parts.join("; ")))
}

/// What limits the worth of a contender's figures.
fn caveats(Contender { summary, declared, caveats, .. }: &Contender) -> Vec<String> {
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
    all.extend_from_slice(caveats);

    for idle in &summary.no_effect {
        if let Some(number) = idle.fault {
            let runs = in_runs(idle.seeds, summary.seeds.run);
            all.push(format!(
                "fault {number} ({}) had no effect in {runs}: {}",
                idle.kind, idle.why
            ));
        }
    }
    for bug in &summary.idle_bugs {
        all.push(format!("the planted bug {bug} never acted"));
    }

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

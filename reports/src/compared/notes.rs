//! What a reader must know besides the tables: the warnings of each column, and the set-up.

use super::overview::grouped;
use crate::text::in_runs;
use crate::text::{unlike_product, warnings};
use crate::verdict::{not_judged, open_requirements, unserved, withheld};
use crate::words::{brief, counted, join};
use results::compared::service::Service;
use results::compared::{Compared, Contender};

/// The notes below the tables.
pub(super) fn of(compared: &Compared) -> Vec<String> {
    let mut all = Vec::new();
    let contenders = &compared.contenders;

    let services = grouped(
        contenders.iter().map(|contender| (Service::of(&contender.summary).words().to_owned(), ())),
    );
    let have_all_run = contenders.iter().all(|contender| contender.summary.seeds.run > 0);
    if services.len() > 1 && have_all_run {
        let names = join(&Vec::from_iter(services.into_iter().map(|service| service.0)));
        all.push(format!(
            "The services differ ({names}), so the table has only the rows that they share."
        ));
    }

    // Contenders with the same caveat share a note.
    let each = contenders.iter().flat_map(|contender| {
        caveats(contender).into_iter().map(|note| (note, contender.name.clone()))
    });
    for (note, names) in grouped(each) {
        let who = if names.len() == contenders.len() { "all".to_owned() } else { join(&names) };
        all.push(format!("Note for {who}: {}.", note.trim_end_matches('.')));
    }

    // The requirements that compare contenders belong to no summary, so they get one of their own.
    let between =
        results::summary::Summary { expectations: compared.expected.clone(), ..Default::default() };
    let summaries =
        Vec::from_iter(contenders.iter().map(|contender| &contender.summary).chain([&between]));
    all.extend(open_requirements(&summaries).map(|text| text + "."));
    all.extend(setup(compared).filter(|_| have_all_run));
    all
}

/// The common set-up in one sentence: "Set-up: 10s; …; they retry after 1s; faults: crash; what varies: load."
fn setup(compared: &Compared) -> Option<String> {
    // A setting that varies has a line for each value.
    let common = |name: &str| {
        let (_, value) = compared.setup.iter().find(|(key, _)| key == name)?;
        Some(value.clone()).filter(|value| !value.contains('\n'))
    };
    let mut parts = Vec::from_iter(["duration", "network", "load"].into_iter().filter_map(common));

    // Name the contenders only if their clients take different routes.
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

    parts.extend(timeouts(compared));
    parts.extend(common("faults tried").map(|kinds| format!("faults: {kinds}")));

    // Heads and rows show the other differences.
    let mut varying =
        vec!["duration", "network", "costs", "load", "load options", "written faults"];
    let protocol = |place: usize| &compared.contenders[place].summary.protocol;
    if (0..compared.contenders.len()).all(|place| protocol(place) == protocol(0)) {
        varying.push("options");
    }
    varying
        .retain(|name| compared.setup.iter().any(|(key, _)| key == name) && common(name).is_none());
    if !varying.is_empty() {
        parts.push(format!("what varies: {}", varying.join(", ")));
    }

    (!parts.is_empty()).then(|| format!("Set-up: {}.", parts.join("; ")))
}

/// The timeouts of the clients, as far as all contenders share them. A timeout that differs has a row instead.
fn timeouts(compared: &Compared) -> Option<String> {
    let shared = |key: &str| {
        let all = compared.contenders.iter().flat_map(|contender| &contender.settings);
        let mut values = all.filter(|(own, _)| own == key).map(|(_, value)| value);
        values.next().filter(|first| values.all(|value| value == *first))
    };

    match (shared("clients.timeout"), shared("clients.patience")) {
        (Some(timeout), Some(patience)) => {
            Some(format!("they retry after {timeout}, and give up after {patience}"))
        }
        (Some(timeout), None) => Some(format!("they retry after {timeout}")),
        (None, Some(patience)) => Some(format!("they give up after {patience}")),
        (None, None) => None,
    }
}

/// What limits the worth of a contender's figures.
fn caveats(Contender { summary, declared, caveats, .. }: &Contender) -> Vec<String> {
    // These caveats concern the settings and the verdict.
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

    // A fault or a bug without an effect has not been tested.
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

    // Requests without an answer distort latencies and costs.
    if unserved(summary) > 0 {
        let runs = counted(unserved(summary), "run");
        all.push(format!("the cluster never served again in {runs}"));
    }
    if let Some(run) = &summary.small
        && let Some(operation) =
            run.operations.iter().find(|op| op.at.is_some() && op.answer.is_none())
    {
        all.push(format!(
            "in seed {}, {} got no answer, so the costs of this run are not compared",
            run.seed, operation.id
        ));
    }

    // A start-up is slow if it takes more than a quarter of the run, and more than a second.
    if let Some(start_up) = summary.measure("start-up")
        && start_up.p50 > (summary.duration.0 / 4).max(1_000_000_000)
    {
        let waited = crate::text::measure_tables::bound(start_up, start_up.p50);
        all.push(format!("clients waited {waited} for a first answer"));
    }

    all.extend(warnings(summary, false));
    all.extend(summary.notes.sentences());
    all.extend(unlike_product(summary));
    all
}

//! What a reader must know besides the tables: the warnings of each column, and the set-up.

use super::overview::grouped;
use crate::text::in_runs;
use crate::text::{unlike_product, warnings};
use crate::verdict::{not_judged, open_requirements, unserved, withheld};
use crate::words::{brief, counted, join};
use results::compared::service::Service;
use results::compared::{Compared, Contender};
use results::summary::Summary;

/// Returns the notes below the tables.
pub(super) fn of(compared: &Compared) -> Vec<String> {
    let mut all = Vec::new();
    let contenders = &compared.contenders;
    let have_all_run = contenders.iter().all(|contender| contender.summary.seeds.run > 0);

    all.extend(group_caveats(contenders));

    // List the requirements that stayed open. Those that compare contenders belong to no summary, so wrap them in one.
    let between = Summary { expectations: compared.expected.clone(), ..Default::default() };
    let mut summaries = Vec::from_iter(contenders.iter().map(|contender| &contender.summary));
    summaries.push(&between);
    if let Some(text) = open_requirements(&summaries) {
        all.push(text + ".");
    }

    if have_all_run {
        all.extend(setup(compared));
    }
    all
}

/// Returns one note for each caveat, with the names of the contenders that have it.
fn group_caveats(contenders: &[Contender]) -> Vec<String> {
    let mut named_caveats = Vec::new();
    for contender in contenders {
        for caveat in caveats(contender) {
            named_caveats.push((caveat, contender.name.clone()));
        }
    }

    let mut notes = Vec::new();
    for (caveat, names) in grouped(named_caveats.into_iter()) {
        let who =
            if names.len() == contenders.len() { "all columns".to_owned() } else { join(&names) };
        notes.push(format!("Note for {who}: {}.", caveat.trim_end_matches('.')));
    }
    notes
}

/// The common set-up in a few sentences: the duration, the network, the workload, the faults, and what varies.
fn setup(compared: &Compared) -> Option<String> {
    let common = |name| common_setting(compared, name);
    let mut parts = Vec::new();
    parts.extend(common("duration").map(|time| format!("{time} of simulated time per run")));
    parts.extend(common("network").map(|network| format!("The network has {network}")));
    parts.extend(common("load").map(|load| format!("Each run has {load}")));

    let mut clients = describe_routes(&compared.contenders);
    let subject = if clients.is_empty() { "clients" } else { "they" };
    clients.extend(timeouts(compared).map(|retry| format!("{subject} {retry}")));
    if !clients.is_empty() {
        parts.push(format!("The {}", clients.join("; ")));
    }
    parts.extend(common("faults tried").map(|kinds| format!("Injected faults: {kinds}")));
    parts.extend(starters(&compared.contenders).or_else(|| usual_starters(&compared.contenders)));

    let varying = varying_settings(compared);
    if !varying.is_empty() {
        parts.push(format!("The runs differ in their {}", join(&varying)));
    }
    (!parts.is_empty()).then(|| format!("Set-up: {}.", parts.join(". ")))
}

/// Says how many nodes start the first election after the start-up, because its cost depends on that.
fn starters(contenders: &[Contender]) -> Option<String> {
    let mut counts = Vec::new();
    let mut seed = 0;
    for Contender { name, summary, .. } in contenders {
        let run = summary.small.as_ref()?;
        let election = run.elections.iter().find(|election| !election.is_start_up)?;
        counts.push((counted(election.started_by.len() as u64, "node"), name.clone()));
        seed = run.seed;
    }

    let counts = grouped(counts.into_iter());
    let mut parts = Vec::new();
    for (nodes, names) in &counts {
        parts.push(if counts.len() == 1 {
            nodes.clone()
        } else {
            format!("{nodes} in {}", crate::verdict::listed(names))
        });
    }
    Some(format!("In seed {seed}, the first re-election is started by {}", parts.join("; ")))
}

/// The same for runs of an election that are too long to be followed step by step: the campaigns for each election.
fn usual_starters(contenders: &[Contender]) -> Option<String> {
    let mut parts = Vec::new();
    for Contender { name, summary, .. } in contenders {
        let total = |name| summary.measure(name).map(|measure| measure.total);
        let elections = total("elections").filter(|_| Service::of(summary) == Service::Election)?;
        // A program that does not log its campaigns has the count 0.
        let campaigns = total("campaigns").filter(|campaigns| *campaigns > 0)?;
        let starts = (campaigns + elections / 2).checked_div(elections)?;
        parts.push(format!("{} in {name}", counted(starts, "time")));
    }
    Some(format!(
        "Each node that misses the leader starts an election, which happens about {} for each elected leader",
        join(&parts)
    ))
}

/// Returns the value of a setting if all contenders share it. A setting that varies has a line for each value.
fn common_setting(compared: &Compared, name: &str) -> Option<String> {
    let (_, value) = compared.setup.iter().find(|(key, _)| key == name)?;
    (!value.contains('\n')).then(|| value.clone())
}

/// Says which nodes the clients ask. It names the contenders only if their clients take different routes.
fn describe_routes(contenders: &[Contender]) -> Vec<String> {
    let named_routes =
        contenders.iter().map(|contender| (contender.routes.clone(), contender.name.clone()));
    let routes = grouped(named_routes);

    let mut parts = Vec::new();
    for (route, names) in routes.iter().filter(|(route, _)| !route.is_empty()) {
        if routes.len() == 1 {
            parts.push(format!("clients ask {route}"));
        } else {
            parts.push(format!("clients of {} ask {route}", crate::verdict::listed(names)));
        }
    }
    parts
}

/// Returns the settings that differ between the contenders, except those that heads and rows show.
fn varying_settings(compared: &Compared) -> Vec<String> {
    // Each setting has its name in `Compared::setup`, and its words in the sentence.
    let mut names = vec![
        ("duration", "duration"),
        ("network", "network"),
        ("costs", "costs"),
        ("load", "workload"),
        ("load options", "workload options"),
        ("written faults", "scripted faults"),
    ];
    let protocol = |index: usize| &compared.contenders[index].summary.protocol;
    if (0..compared.contenders.len()).all(|index| protocol(index) == protocol(0)) {
        names.push(("options", "protocol options"));
    } else if compared.contenders.iter().all(|it| it.work == compared.contenders[0].work) {
        // Protocols can have other names for the same requests.
        names.retain(|(name, _)| !name.starts_with("load"));
    }

    names.retain(|(name, _)| compared.setup.iter().any(|(key, _)| key == name));
    names.retain(|(name, _)| common_setting(compared, name).is_none());
    names.into_iter().map(|(_, words)| words.to_owned()).collect()
}

/// What the clients do after their timeouts, as far as all contenders share these. One that differs has a row instead.
fn timeouts(compared: &Compared) -> Option<String> {
    let shared = |key: &str| {
        let all = compared.contenders.iter().flat_map(|contender| &contender.settings);
        let mut values = all.filter(|(own, _)| own == key).map(|(_, value)| value);
        values.next().filter(|first| values.all(|value| value == *first))
    };

    match (shared("clients.timeout"), shared("clients.patience")) {
        (Some(timeout), Some(patience)) if timeout != patience => {
            Some(format!("retry after {timeout}, and give up after {patience}"))
        }
        (Some(timeout), None) => Some(format!("retry after {timeout}")),
        (_, Some(patience)) => Some(format!("give up after {patience}")),
        (None, None) => None,
    }
}

/// Returns what limits the worth of a contender's figures.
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

    // A fault without an effect has not been tested.
    for no_effect in &summary.no_effect {
        if let Some(number) = no_effect.fault {
            let runs = in_runs(no_effect.seeds, summary.seeds.run);
            all.push(format!(
                "fault {number} ({}) had no effect in {runs}: {}",
                no_effect.kind, no_effect.why
            ));
        }
    }

    // Requests without an answer distort latencies and costs.
    if unserved(summary) > 0 {
        let runs = counted(unserved(summary), "run");
        all.push(format!("the cluster never resumed serving clients in {runs}"));
    }
    if let Some(run) = &summary.small
        && let Some(operation) =
            run.operations.iter().find(|op| op.at.is_some() && op.answer.is_none())
    {
        all.push(format!(
            "in seed {}, {} got no response, so the costs of this run are not compared",
            run.seed, operation.id
        ));
    }

    // A start-up is slow if it takes more than a quarter of the run, and more than a second.
    if let Some(start_up) = summary.measure("start-up")
        && start_up.p50 > (summary.duration.0 / 4).max(1_000_000_000)
    {
        let waited = crate::text::measure_tables::bound(start_up, start_up.p50);
        all.push(format!("clients waited {waited} for their first response"));
    }

    all.extend(warnings(summary, false));
    all.extend(summary.notes.sentences());
    all.extend(unlike_product(summary));
    all
}

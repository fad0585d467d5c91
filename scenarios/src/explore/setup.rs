//! From a scenario to the cluster that is explored: its requests, its bounds, and what can be checked.

use crate::campaign::corpus::Input;
use crate::format::{Count, Explore, numbered};
use crate::run::{Case, Runner};
use explorer::{MOST, Model};
use results::explored::Bounds;
use sim_core::drive::handlers::Handlers;
use sim_core::fault::{FaultKind, Plan};
use sim_core::settings::Transport;
use sim_core::{NodeId, Time};

/// The properties whose verdict follows from the history and from the set of these facts.
const COMPLETE: &[(&str, &[&str])] = &[
    ("no-panic", &[]),
    ("linearizable", &[]),
    ("serializable", &[]),
    ("single-leader", &["leads"]),
    ("election-safety", &["leads"]),
    ("agreement", &["commits", "installs"]),
    ("state-machine-safety", &["commits", "installs"]),
    ("exactly-once", &["executes"]),
    ("outcomes-agree", &["concludes"]),
    ("outcome-stands", &["concludes"]),
];

/// Requests that conflict, for the shipped services.
const USUAL: [[&str; 2]; 3] =
    [["put x 1", "get x"], ["propose 1 1", "propose 1 2"], ["transfer 1 2 5", "audit 2"]];

/// All that a search needs.
pub struct Setup<'a> {
    /// The run without its order of events.
    pub case: Case<'a>,
    /// The cluster.
    pub model: Model,
    /// Its code.
    pub handlers: Box<dyn Handlers>,
    /// The largest bounds.
    pub bounds: Bounds,
    /// The requests as they were written.
    pub(super) requests: Vec<String>,
    /// The properties whose violation counts, and the other promises with the reason.
    pub(super) wanted: Vec<String>,
    pub(super) unchecked: Vec<(String, String)>,
}

/// The facts from which the verdict on a property follows, if it does.
pub(super) fn facts_of(property: &str) -> Option<&'static [&'static str]> {
    COMPLETE.iter().find(|(name, _)| *name == property).map(|(_, facts)| *facts)
}

impl<'a> Setup<'a> {
    /// Prepares a search. `nodes` replaces the number of the scenario.
    ///
    /// # Errors
    ///
    /// Why the protocol cannot be explored, or which setting is wrong.
    pub fn new(
        runner: &Runner<'a>,
        keys: &Explore,
        nodes: Option<u32>,
    ) -> Result<Setup<'a>, String> {
        let (entry, scenario) = (runner.entry(), runner.scenario);
        let refused = |why: &str| format!("{} cannot be explored: {why}; use `fuzz`", entry.name());
        let Some(explorable) = entry.explorable() else {
            return Err(refused(match entry.is_foreign() {
                true => "the state of foreign code cannot be copied or compared",
                false => {
                    "the search has no true time, and only some shipped protocols are prepared for that"
                }
            }));
        };
        let case = case(runner, nodes)?;
        if entry.drift_bound(&case.options) < 1_000_000
            || entry.delay_bound(&case.options).is_some()
        {
            return Err(refused(
                "with these options, its promises depend on clocks or on a maximum delay",
            ));
        }
        let requests = keys.requests.clone().map_or_else(|| usual_requests(runner), Ok)?;
        let promises = entry.promises(&case.options);
        let tolerates = |kind| promises.iter().any(|promise| promise.under.contains(&kind));
        let bounds = bounds(keys, requests.len(), tolerates(FaultKind::Crash))?;
        let mut model = Model {
            nodes: case.nodes,
            requests: requests
                .iter()
                .map(|text| request(runner, text, case.nodes))
                .collect::<Result<_, _>>()?,
            liars: liars(runner, &case, keys)?,
            lies: entry.lies().iter().map(|(name, _)| *name).collect(),
            has_streams: scenario.network.transport == Transport::Stream,
            tears: entry.survives(&case.options).contains(&FaultKind::TornCrash),
            // Shipped protocols draw in most steps, mainly for their timers.
            draws: if entry.is_shipped() { 32 } else { 256 },
            samples: keys.samples.unwrap_or(if entry.is_shipped() { 500 } else { 10_000 }),
            ..Model::default()
        };
        let (wanted, unchecked) = properties(runner, &case, bounds, &model);
        model.facts = wanted.iter().filter_map(|name| facts_of(name)).flatten().copied().collect();
        // This is slow, and the main promises of a shipped protocol follow from its facts.
        model.judges_combinations = !entry.is_shipped()
            && model.samples > 0
            && wanted.iter().any(|name| facts_of(name).is_none());
        let operations = Vec::from_iter(model.requests.iter().map(|(text, _)| text.clone()));
        let code = (explorable.code)(&case.options, case.nodes, &operations);
        model.matching = code.matching;
        match code.refusal {
            Some(why) => Err(refused(why)),
            None => Ok(Setup {
                case,
                model,
                handlers: code.handlers,
                bounds,
                requests,
                wanted,
                unchecked,
            }),
        }
    }
}

/// The smallest cluster of the scenario, without drawn options and without faults.
fn case<'a>(runner: &Runner<'a>, nodes: Option<u32>) -> Result<Case<'a>, String> {
    let (entry, scenario) = (runner.entry(), runner.scenario);
    let nodes = nodes.unwrap_or_else(|| match &scenario.nodes {
        Count::Any(counts) => counts.iter().copied().min().unwrap_or(1),
        count => crate::plan::nodes(count, entry, runner.options(), 0),
    });
    let (least, most) = (*entry.sizes().start(), *entry.sizes().end().min(&MOST.into()));
    if !(least..=most).contains(&nodes) {
        return Err(format!(
            "{} cannot be explored with {nodes} nodes; choose {least} to {most}",
            entry.name()
        ));
    }
    let plan = Plan { heal: Time(scenario.duration.0), ..Plan::default() };
    Ok(runner.case_of(&Input { seed: 0, nodes, choices: Vec::new(), plan }))
}

fn bounds(keys: &Explore, requests: usize, tolerates_crashes: bool) -> Result<Bounds, String> {
    let operations = keys.operations.map_or(requests, usize::from);
    if operations > requests {
        return Err(format!(
            "{operations} operations need as many requests; list them as `requests` in [explore]"
        ));
    }
    let crashes = keys.crashes.unwrap_or(tolerates_crashes.into());
    let all = [
        operations as u8,
        keys.timeouts.unwrap_or(1),
        crashes,
        keys.duplicates.unwrap_or(0),
        keys.lies.unwrap_or(0),
    ];
    let names = ["requests", "operations", "timeouts", "crashes", "duplicates", "lies"];
    let values = [requests].into_iter().chain(all.map(usize::from));
    match names.iter().zip(values).find(|(_, value)| *value > MOST.into()) {
        Some((name, value)) => Err(format!("{value} {name} are too many; write at most {MOST}")),
        None => Ok(Bounds::of(all)),
    }
}

fn usual_requests(runner: &Runner<'_>) -> Result<Vec<String>, String> {
    let entry = runner.entry();
    let Some(load) = runner.load().filter(|_| runner.scenario.clients.count > 0) else {
        return Ok(Vec::new());
    };
    if let Some(listed) = &runner.scenario.operations {
        return Ok(listed.iter().map(|one| one.op.clone()).collect());
    }
    let drawn = entry.example_ops(load).into_iter().take(2).collect();
    let mut lists = USUAL.iter().map(|pair| pair.map(str::to_owned).to_vec()).chain([drawn]);
    lists.find(|list| list.iter().all(|text| entry.reads_op(text).is_some())).ok_or_else(|| {
        format!(
            "the service of {} cannot read requests; implement `Service::read_op`",
            entry.name()
        )
    })
}

/// An operation, and the nodes that its client may ask first.
fn request(runner: &Runner<'_>, text: &str, nodes: u32) -> Result<(String, Vec<NodeId>), String> {
    let Some(load) = runner.load().filter(|_| runner.scenario.clients.count > 0) else {
        return Err(format!("the request `{text}` needs clients, but the scenario has none"));
    };
    let (operation, to) = match text.rsplit_once('@') {
        Some((operation, to)) => (operation.trim(), vec![node(to.trim(), nodes)?]),
        None => (text, (0..nodes).map(NodeId).collect()),
    };
    let entry = runner.entry();
    entry.reads_op(operation).map(|_| (operation.to_owned(), to)).ok_or_else(|| {
        let examples = entry.example_ops(load).join("; ");
        format!(
            "{} does not know the request `{operation}`; write one such as {examples}",
            entry.name()
        )
    })
}

fn node(name: &str, nodes: u32) -> Result<NodeId, String> {
    let number = numbered(name, 'n').flatten().filter(|number| (1..=nodes).contains(number));
    number
        .map(|number| NodeId(number - 1))
        .ok_or_else(|| format!("there is no node `{name}`; write n1 to n{nodes}"))
}

fn liars(runner: &Runner<'_>, case: &Case<'_>, keys: &Explore) -> Result<Vec<NodeId>, String> {
    let (entry, nodes) = (runner.entry(), case.nodes);
    let names = match &keys.liars {
        Some(_) if keys.lies.is_none() => {
            return Err("`liars` has no effect without `lies`; write lies = 1".into());
        }
        _ if keys.lies.unwrap_or(0) == 0 => return Ok(Vec::new()),
        Some(names) if names.is_empty() => return Err("`lies` needs a node in `liars`".into()),
        Some(names) => names.clone(),
        None => vec!["n1".to_owned()],
    };
    if entry.lies().is_empty() {
        return Err(format!("{} defines no wrong messages; set `lies` to 0", entry.name()));
    }
    let most = entry.liars(&case.options, nodes);
    if names.len() > most as usize && runner.scenario.expect.holds.is_empty() {
        let help = "name fewer, or require properties with `holds` in [expect]";
        return Err(format!(
            "{} tolerates {most} Byzantine nodes among {nodes}; {help}",
            entry.name()
        ));
    }
    names.iter().map(|name| node(name, nodes)).collect()
}

/// The properties whose violation counts, and the other promises with the reason.
fn properties(
    runner: &Runner<'_>,
    case: &Case<'_>,
    bounds: Bounds,
    model: &Model,
) -> (Vec<String>, Vec<(String, String)>) {
    let entry = runner.entry();
    let (promises, required) = (entry.promises(&case.options), &runner.scenario.expect.holds);
    let duplicates = if model.has_streams { 0 } else { bounds.duplicates };
    let faults = [
        (FaultKind::Delay, (case.nodes > 1).into()),
        (FaultKind::Crash, bounds.crashes),
        (FaultKind::Duplicate, duplicates),
        (FaultKind::Forge, bounds.lies),
    ];
    let has_many_liars = model.liars.len() > entry.liars(&case.options, case.nodes) as usize;
    let (mut wanted, mut unchecked) = (vec!["no-panic".to_owned()], Vec::<(String, String)>::new());
    let required = required.iter().map(|name| (name.as_str(), None));
    for (name, under) in required.chain(promises.iter().map(|one| (one.property, Some(&one.under))))
    {
        let lacks = |(kind, bound): &&(FaultKind, u8)| {
            *bound > 0 && under.is_some_and(|under| !under.contains(kind))
        };
        let why = match faults.iter().find(lacks) {
            _ if wanted
                .iter()
                .chain(unchecked.iter().map(|(known, _)| known))
                .any(|known| known == name) =>
            {
                continue;
            }
            _ if entry.endings().contains(&name) => "liveness needs time".to_owned(),
            Some((kind, _)) => format!("not promised under `{kind}`"),
            None if has_many_liars && under.is_some() => {
                "not promised with this many Byzantine nodes".to_owned()
            }
            None => {
                wanted.push(name.to_owned());
                continue;
            }
        };
        unchecked.push((name.to_owned(), why));
    }
    (wanted, unchecked)
}

//! From a scenario to the cluster that is explored: its requests, its bounds and its assumptions.

use super::properties::{self, Properties, facts_of, goals};
use crate::campaign::corpus::Input;
use crate::run::{Case, Runner};
use explorer::{MAX, Model, Scope, Sought};
use results::explored::Bounds;
use scenarios::format::{Count, Expect, Explore, numbered};
use scenarios::near;
use sim_core::drive::handlers::Handlers;
use sim_core::fault::{FaultKind, Plan};
use sim_core::settings::Transport;
use sim_core::{Fact, NodeId, Time};

/// The requests for the built-in services. The two of a list conflict.
const USUAL: [&[&str]; 5] = [
    &["put x 1", "get x"],
    &["propose 1 1", "propose 1 2"],
    &["transfer 1 2 5", "audit 2"],
    &["place 1 by 1 for 1 of 1 to 1"],
    &["leader"],
];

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
    /// Its assumptions and further questions.
    #[doc(hidden)]
    pub scope: Scope,
    /// The requests and the facts of `reach`, as they were written.
    pub(super) requests: Vec<String>,
    pub(super) reach: Vec<String>,
    pub(super) properties: Properties,
    /// The names of the bounds that the user has set.
    pub(super) set_bounds: Vec<&'static str>,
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
        let protocol = runner.protocol();

        // Refuse what the search cannot do: it copies and compares the states of nodes, and has no true time.
        let refused =
            |why: &str| format!("{} cannot be explored: {why}; use `fuzz`", protocol.name());
        let Some(explorable) = protocol.explorable() else {
            let why = if protocol.info().is_foreign {
                "the state of code that runs through an adapter cannot be copied or compared"
            } else {
                "the search does not model elapsed time, and only some built-in protocols are \
                 prepared for that"
            };
            return Err(refused(why));
        };
        let case = case(runner, nodes.or(keys.nodes))?;
        let needs_clocks = protocol.contract(&case.options).max_drift() < 1_000_000;
        if needs_clocks {
            return Err(refused("with these options, its promises depend on clocks"));
        }

        // Describe the cluster. By default, a node crashes only if some promise covers crashes.
        let requests = match &keys.requests {
            Some(requests) => requests.clone(),
            None => usual_requests(runner)?,
        };
        let promises = protocol.contract(&case.options).promises();
        let survives_crash =
            promises.iter().any(|promise| promise.under.contains(&FaultKind::Crash));
        let bounds = bounds(keys, requests.len(), survives_crash)?;
        let mut model = model(runner, &case, keys, &requests)?;

        // Decide what is checked, and which facts the states must track for that.
        let expect = properties::expected(runner, keys)?;
        let mut scope = scope(runner, &case, keys, &expect)?;
        let properties = Properties::of(runner, &case, expect, bounds, &model, &scope);
        model.facts = protocol
            .info()
            .properties
            .clone()
            .into_iter()
            .flat_map(properties::tracked)
            .copied()
            .collect();

        // Use normal runs, which are slow, only for properties that do not follow from the facts of a state.
        let has_samples = model.samples > 0;
        if protocol.info().is_built_in {
            let has_facts = |name| facts_of(name).is_some_and(|facts| !facts.is_empty());
            scope.judges_steps =
                has_samples && !promises.iter().any(|promise| has_facts(promise.property));
            model.judges_combinations = scope.judges_steps;
        } else {
            scope.judges_steps = false;
            model.judges_combinations =
                has_samples && properties.wanted.iter().any(|name| facts_of(name).is_none());
        }

        // Get the protocol's handlers. It may still refuse these options or requests.
        let operations = Vec::from_iter(model.requests.iter().map(|(text, _)| text.clone()));
        let code = (explorable.code)(&case.options, case.nodes, &operations);
        model.matching = code.matching;
        if let Some(why) = code.refusal {
            return Err(refused(why));
        }

        let reach = keys.reach.clone().unwrap_or_default();
        Ok(Setup {
            case,
            model,
            handlers: code.handlers,
            bounds,
            requests,
            scope,
            reach,
            properties,
            set_bounds: set_bounds(keys),
        })
    }
}

fn set_bounds(keys: &scenarios::format::Explore) -> Vec<&'static str> {
    let all = [keys.operations, keys.timeouts, keys.crashes, keys.duplicates, keys.lies];
    Bounds::NAMES.into_iter().zip(all).filter_map(|(name, bound)| bound.and(Some(name))).collect()
}

/// The nodes, the requests and the links of the search, and how often it tries random choices.
fn model(
    runner: &Runner<'_>,
    case: &Case<'_>,
    keys: &Explore,
    requests: &[String],
) -> Result<Model, String> {
    let protocol = runner.protocol();
    let requests = requests.iter().map(|text| request(runner, text, case.nodes));
    Ok(Model {
        nodes: case.nodes,
        requests: requests.collect::<Result<_, _>>()?,
        byzantine_nodes: byzantine_nodes(runner, case, keys)?,
        lies: protocol.info().lies.iter().map(|(name, _)| *name).collect(),
        has_streams: keys.ordered.unwrap_or(runner.scenario.network.transport == Transport::Stream),
        tears: protocol.contract(&case.options).tolerated_faults().contains(&FaultKind::TornCrash),
        // Shipped protocols draw in most steps, mainly for their timers.
        draws: if protocol.info().is_built_in { 32 } else { 256 },
        samples: keys.samples.unwrap_or(if protocol.info().is_built_in { 500 } else { 10_000 }),
        ..Model::default()
    })
}

/// The smallest cluster of the scenario, without drawn options and without faults.
fn case<'a>(runner: &Runner<'a>, nodes: Option<u32>) -> Result<Case<'a>, String> {
    let protocol = runner.protocol();
    let scenario = runner.scenario;
    let nodes = nodes.unwrap_or_else(|| match &scenario.nodes {
        Count::Any(counts) => counts.iter().copied().min().unwrap_or(1),
        count => scenarios::plan::nodes(count, protocol, runner.options(), 0),
    });
    let min = *protocol.info().sizes.start();
    let max = *protocol.info().sizes.end().min(&MAX.into());
    if !(min..=max).contains(&nodes) {
        return Err(format!(
            "{} cannot be explored with {nodes} nodes; choose {min} to {max}",
            protocol.name()
        ));
    }
    let plan = Plan { heal: Time(scenario.duration.0), ..Plan::default() };
    Ok(runner.case_of(&Input { seed: 0, nodes, choices: Vec::new(), plan }))
}

/// The bounds of `[explore]`, with defaults for the missing ones.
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

    let names = ["requests"].into_iter().chain(Bounds::NAMES);
    let values = [requests].into_iter().chain(all.map(usize::from));
    match names.zip(values).find(|(_, value)| *value > MAX.into()) {
        Some((name, value)) => Err(format!("{value} {name} are too many; write at most {MAX}")),
        None => Ok(Bounds::of(all)),
    }
}

/// The requests if `[explore]` names none: those that the scenario lists, or else the first usual ones that the service
/// can read.
fn usual_requests(runner: &Runner<'_>) -> Result<Vec<String>, String> {
    let protocol = runner.protocol();
    let Some(load) = runner.load().filter(|_| runner.scenario.clients.count > 0) else {
        return Ok(Vec::new());
    };
    if let Some(listed) = &runner.scenario.operations {
        return Ok(listed.iter().map(|operation| operation.op.clone()).collect());
    }

    let drawn = protocol.format().example_ops(load).into_iter().take(2).collect();
    let mut lists = USUAL
        .iter()
        .map(|list| Vec::from_iter(list.iter().map(ToString::to_string)))
        .chain([drawn]);
    lists.find(|list| list.iter().all(|text| protocol.format().read_op(text).is_some())).ok_or_else(
        || {
            format!(
                "the service of {} cannot read requests; implement `Service::read_op`",
                protocol.name()
            )
        },
    )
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
    let protocol = runner.protocol();
    protocol.format().read_op(operation).map(|_| (operation.to_owned(), to)).ok_or_else(|| {
        let examples = protocol.format().example_ops(load).join("; ");
        format!(
            "{} does not know the request `{operation}`; write one such as {examples}",
            protocol.name()
        )
    })
}

fn node(name: &str, nodes: u32) -> Result<NodeId, String> {
    let number = numbered(name, 'n').flatten().filter(|number| (1..=nodes).contains(number));
    number
        .map(|number| NodeId(number - 1))
        .ok_or_else(|| format!("there is no node `{name}`; write n1 to n{nodes}"))
}

/// The Byzantine nodes of the search.
fn byzantine_nodes(
    runner: &Runner<'_>,
    case: &Case<'_>,
    keys: &Explore,
) -> Result<Vec<NodeId>, String> {
    let protocol = runner.protocol();
    let nodes = case.nodes;
    let names = match &keys.liars {
        Some(_) if keys.lies.is_none() => {
            return Err("`liars` has no effect without `lies`; write lies = 1".into());
        }
        _ if keys.lies.unwrap_or(0) == 0 => return Ok(Vec::new()),
        Some(names) if names.is_empty() => return Err("`lies` needs a node in `liars`".into()),
        Some(names) => names.clone(),
        None => vec!["n1".to_owned()],
    };

    if protocol.info().lies.is_empty() {
        return Err(format!("{} defines no Byzantine messages; set `lies` to 0", protocol.name()));
    }

    let max = protocol.contract(&case.options).max_byzantine(nodes);
    if names.len() > max as usize && runner.scenario.expect.holds.is_empty() {
        let help = "name fewer, or require properties with `holds` in [expect]";
        return Err(format!(
            "{} tolerates {max} Byzantine nodes among {nodes}; {help}",
            protocol.name()
        ));
    }
    names.iter().map(|name| node(name, nodes)).collect()
}

/// Reads a fact of `reach`: its name, perhaps a detail, and perhaps `@` with a node.
fn sought(text: &str, nodes: u32) -> Result<Sought, String> {
    // Split `name detail @ node` into its parts.
    let mut sought = Sought::default();
    let lower = text.to_lowercase();
    let (fact, node_name) = match lower.split_once('@') {
        Some((fact, node_name)) => (fact.trim(), Some(node_name.trim())),
        None => (lower.trim(), None),
    };
    let (name, detail) = fact.split_once(' ').unwrap_or((fact, ""));
    let name = if name == "decides" { "commits" } else { name };

    if let Some(node_name) = node_name {
        sought.node = Some(node(node_name, nodes)?);
    }
    let Some(known) = Fact::EVENTS.into_iter().find(|known| *known == name) else {
        let help = near::did_you_mean(name, Fact::EVENTS)
            .unwrap_or_else(|| format!("write one of {}", Fact::EVENTS.join(", ")));
        return Err(format!("`reach` has the unknown event `{name}`; {help}"));
    };
    sought.name = known;

    // Read the detail as a number. The kind of fact decides which details it can have.
    let wrong = |help: &str| format!("`reach` cannot take `{text}`; after `{name}`, write {help}");
    sought.detail = match (name, detail.trim()) {
        (_, "") => None,
        ("votes", "yes") | ("concludes", "commit") => Some(1),
        ("votes", "no") | ("concludes", "abort") => Some(0),
        ("votes", _) => return Err(wrong("`yes` or `no`")),
        ("concludes", _) => return Err(wrong("`commit` or `abort`")),
        (_, number) if FACTS_WITH_NUMBER.contains(&name) => {
            Some(number.parse().map_err(|_| wrong("a number, or a node as in `@ n1`"))?)
        }
        _ => return Err(wrong("nothing, or a node as in `@ n1`")),
    };
    Ok(sought)
}

/// The facts whose detail is a number, such as a term or a step.
const FACTS_WITH_NUMBER: [&str; 8] =
    ["campaigns", "leads", "follows", "commits", "truncates", "does", "undoes", "declines"];

/// Decides which orders the search tries, and which facts it looks for.
fn scope(
    runner: &Runner<'_>,
    case: &Case<'_>,
    keys: &Explore,
    expect: &Expect,
) -> Result<Scope, String> {
    let protocol = runner.protocol();
    let mut scope = Scope::default();
    if protocol.contract(&case.options).given_nodes.is_some() {
        return Err(
            "`explore` starts with empty disks; remove `start`, or use `run` or `fuzz`".into()
        );
    }

    // Messages are timely by default if the protocol assumes a limit on their delay.
    scope.is_timely = keys.timely.unwrap_or(protocol.contract(&case.options).max_delay.is_some());
    scope.stays_down = keys.restarts == Some(false);
    if let Some(names) = &keys.crashing {
        let named: Vec<_> =
            names.iter().map(|name| node(name, case.nodes)).collect::<Result<_, _>>()?;
        scope.spared = (0..case.nodes).map(NodeId).filter(|node| !named.contains(node)).collect();
    }

    // By default, a user's protocol is searched for dead ends only if the scenario expects something of a goal.
    let is_asked = expect
        .holds
        .iter()
        .chain(&expect.breaks)
        .any(|name| goals(protocol).contains(&name.as_str()));
    scope.continues = keys.dead_ends.unwrap_or(protocol.info().is_built_in || is_asked);

    for text in keys.reach.iter().flatten() {
        scope.sought.push(sought(text, case.nodes)?);
    }
    let count = scope.sought.len();
    if count > MAX.into() {
        return Err(format!("{count} events in `reach` are too many; write at most {MAX}"));
    }
    Ok(scope)
}

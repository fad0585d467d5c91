//! What a search can check, and what is promised under the faults that it tries.

use crate::run::{Case, Runner};
use explorer::{Model, Scope};
use harness::DynProtocol;
use results::explored::Bounds;
use scenarios::format::{Expect, Explore};
use scenarios::near;
use sim_core::fault::FaultKind;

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

/// The facts from which the verdict on a property follows, if it does.
pub(super) fn facts_of(property: &str) -> Option<&'static [&'static str]> {
    COMPLETE.iter().find(|(name, _)| *name == property).map(|(_, facts)| *facts)
}

/// The facts that keep states apart for the sake of a property.
pub(super) fn tracked(property: &str) -> &'static [&'static str] {
    match property {
        "saga-atomicity" => &["does", "undoes", "declines", "concludes"],
        _ => facts_of(property).unwrap_or_default(),
    }
}

/// The properties that only a run with true time can judge.
pub(super) fn goals(protocol: &dyn DynProtocol) -> Vec<&'static str> {
    [protocol.info().endings.clone(), vec!["leaders-agree", "highest-leads"]].concat()
}

/// `[expect]`, with the `breaks` of `[explore]`.
pub(super) fn expected(runner: &Runner<'_>, keys: &Explore) -> Result<Expect, String> {
    let mut expect = runner.scenario.expect.clone();
    let known = &runner.protocol().info().properties;
    for name in keys.breaks.iter().flatten() {
        if !known.contains(&name.as_str()) {
            let help = near::did_you_mean(name, known.iter().copied());
            let help = help.unwrap_or_else(|| format!("write one of {}", known.join(", ")));
            return Err(format!("`explore.breaks` has the unknown property `{name}`; {help}"));
        }
        expect.holds.retain(|other| other != name);
        expect.breaks.retain(|other| other != name);
        expect.breaks.push(name.clone());
    }
    Ok(expect)
}

pub(super) struct Properties {
    pub expect: Expect,
    /// Those that are promised under the faults of the search.
    pub promised: Vec<&'static str>,
    /// These, and those that the scenario names.
    pub wanted: Vec<String>,
    /// The other promises, with the reason.
    pub unchecked: Vec<(String, String)>,
    pub goals: Vec<&'static str>,
    /// The kinds of fault for which the orders stand.
    pub tried: Vec<FaultKind>,
}

impl Properties {
    /// Decides which properties a search with these bounds checks, and why it leaves out the others.
    pub(crate) fn of(
        runner: &Runner<'_>,
        case: &Case<'_>,
        expect: Expect,
        bounds: Bounds,
        model: &Model,
        scope: &Scope,
    ) -> Properties {
        let protocol = runner.protocol();
        let goals = goals(protocol);
        let is_late = case.nodes > 1 && !scope.is_timely;
        let has_many_byzantine_nodes = model.byzantine_nodes.len()
            > protocol.contract(&case.options).max_byzantine(case.nodes) as usize;

        // Keep the promises that cover each kind of fault for which the orders of the search stand.
        let mut promised = vec!["no-panic"];
        let mut unchecked = Vec::new();
        for promise in protocol.contract(&case.options).promises() {
            let is_goal = goals.contains(&promise.property);
            let faults = [
                (FaultKind::Delay, is_late),
                (FaultKind::Loss, is_late && !model.has_streams && is_goal),
                (FaultKind::Crash, bounds.crashes > 0),
                (FaultKind::Duplicate, bounds.duplicates > 0 && !model.has_streams),
                (FaultKind::Forge, bounds.lies > 0),
            ];
            // A search can delay a message for any time, which a protocol with a bound on delays does not cover.
            let is_covered = |kind: &FaultKind| match kind {
                FaultKind::Delay if protocol.contract(&case.options).max_delay.is_some() => false,
                _ => promise.under.contains(kind),
            };

            let property = promise.property.to_owned();
            if let Some((kind, _)) =
                faults.iter().find(|(kind, occurs)| *occurs && !is_covered(kind))
            {
                unchecked.push((property, format!("not promised under `{kind}`")));
            } else if has_many_byzantine_nodes {
                unchecked.push((property, "not promised with this many Byzantine nodes".into()));
            } else {
                promised.push(promise.property);
            }
        }

        // Check the promises that apply, and all that the scenario expects, each once.
        let expected = expect.holds.iter().chain(&expect.breaks).map(String::as_str);
        let mut wanted: Vec<String> = Vec::new();
        for name in promised.iter().copied().chain(expected) {
            if wanted.iter().all(|known| known != name) {
                wanted.push(name.to_owned());
            }
        }
        unchecked.retain(|(name, _)| !wanted.contains(name));

        let tried = FaultKind::BASIC
            .into_iter()
            .filter(|kind| tries(*kind, bounds, model, scope))
            .collect();
        Properties { expect, promised, wanted, unchecked, goals, tried }
    }
}

fn tries(kind: FaultKind, bounds: Bounds, model: &Model, scope: &Scope) -> bool {
    use FaultKind::*;
    match kind {
        Crash => bounds.crashes > 0,
        Restart => bounds.crashes > 0 && !scope.stays_down,
        TornCrash => bounds.crashes > 0 && model.tears,
        Delay | Pause | SlowNode | SlowDisk | Cut | OneWayCut | Loss => !scope.is_timely,
        Reorder => !scope.is_timely && !model.has_streams,
        Duplicate => bounds.duplicates > 0 && !model.has_streams,
        _ => kind.is_lie() && bounds.lies > 0,
    }
}

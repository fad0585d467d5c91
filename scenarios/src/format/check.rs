//! Checks that types cannot make: whether numbers fit the protocols, and whether a run would end in reasonable time.

use super::file::Chosen;
use super::limits::{self, grouped, steps};
use super::problem::{Diagnostics, Draft, clip};
use super::scenario::{Clients, Count, FaultKinds, Nemesis};
use super::value::event_suggestion;
use harness::DynProtocol;
use sim_core::Span;
use sim_core::fault::{FaultKind, Random, Target};
use sim_core::settings::{Costs, Delay, NetworkSettings};
use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

/// `raft`, or `raft and pbft`; empty when there is none.
pub(super) fn listed(protocols: &[&dyn DynProtocol]) -> String {
    let names: Vec<String> = protocols.iter().map(|entry| entry.name().to_owned()).collect();
    results::words::join(&names)
}

/// The roles that mean the same in every protocol, and the others, each with a protocol that lacks it or uses it
/// differently.
pub(super) fn roles(
    protocols: &[&dyn DynProtocol],
) -> (BTreeMap<String, Target>, BTreeMap<String, String>) {
    let mut shared = BTreeMap::new();
    let mut foreign = BTreeMap::new();
    for protocol in protocols {
        for (role, target) in protocol.info().roles.clone() {
            let lacks = protocols.iter().find(|other| {
                !other.info().roles.iter().any(|(name, means)| *name == role && *means == target)
            });
            match lacks {
                None => drop(shared.insert(role.to_string(), target)),
                Some(other) => drop(foreign.insert(role.to_string(), other.name().to_string())),
            }
        }
    }
    (shared, foreign)
}

/// Checks that the protocols work with this number of nodes. Returns the smallest and the largest number that a seed
/// may draw.
pub(super) fn nodes(
    count: &Count,
    span: &Range<usize>,
    subjects: &[Chosen],
    found: &mut Diagnostics,
) -> Option<(u32, u32)> {
    match node_range(count, subjects) {
        Ok(range) => range,
        Err((message, help)) => {
            found.say(Draft::at(span.clone(), message).help(help));
            None
        }
    }
}

/// Returns the smallest and the largest number of nodes, if there are any. An error has a message and a help.
fn node_range(count: &Count, subjects: &[Chosen]) -> Result<Option<(u32, u32)>, (String, String)> {
    let numbers = match count {
        Count::N(nodes) => vec![*nodes],
        Count::Any(choices) if choices.is_empty() || choices.len() > limits::CHOICES => {
            let message = format!("`any` has {} numbers", choices.len());
            return Err((message, format!("list 1 to {} numbers: [3, 5, 7]", limits::CHOICES)));
        }
        Count::Any(choices) => choices.clone(),
        Count::Tolerate(faults) => sizes_that_tolerate(*faults, subjects)?,
    };

    // Check each number against the limits of the simulator.
    if let Some(bad) = numbers.iter().find(|nodes| !limits::NODES.contains(nodes)) {
        let max = grouped(u64::from(*limits::NODES.end()));
        let message = match bad {
            0 => "a cluster needs at least one node",
            _ => "the simulator cannot run this many nodes",
        };
        return Err((message.into(), format!("write a number from 1 to {max}, such as nodes = 5")));
    }

    // Check each number against the sizes that its protocol supports.
    for (nodes, name, sizes) in possible_counts(count, subjects) {
        if !sizes.contains(&nodes) {
            let message = format!("{name} does not run on {nodes} nodes");
            let min = grouped(u64::from(*sizes.start()));
            let max = grouped(u64::from(*sizes.end()));
            return Err((message, format!("it runs on {min} to {max} nodes")));
        }
    }

    Ok(numbers.iter().copied().min().zip(numbers.iter().copied().max()))
}

/// Returns for each protocol the number of nodes that tolerates this many faults. An error has a message and a help.
fn sizes_that_tolerate(faults: u32, subjects: &[Chosen]) -> Result<Vec<u32>, (String, String)> {
    if faults > *limits::NODES.end() {
        let max = grouped(u64::from(*limits::NODES.end()));
        let help = format!("the maximum is {max} nodes; write nodes = {{ tolerate = 1 }}");
        return Err(("no cluster can tolerate that many faulty nodes".into(), help));
    }

    let mut sizes = Vec::new();
    for (protocol, _) in subjects {
        // A protocol returns the maximum if no number of nodes is enough.
        let size = protocol.info().tolerating(faults);
        if size == u32::MAX {
            let name = protocol.name();
            let message =
                format!("{name} needs all its nodes, so no cluster size tolerates a faulty node");
            return Err((message, "write the number of nodes, such as nodes = 5".into()));
        }
        sizes.push(size);
    }
    Ok(sizes)
}

/// Each number of nodes that a protocol may get, with the name of the protocol and the sizes that it supports.
fn possible_counts(
    count: &Count,
    subjects: &[Chosen],
) -> Vec<(u32, &'static str, RangeInclusive<u32>)> {
    let mut all = Vec::new();
    for (protocol, _) in subjects {
        let counts = match count {
            Count::N(count) => vec![*count],
            Count::Any(counts) => counts.clone(),
            Count::Tolerate(faults) => vec![protocol.info().tolerating(*faults)],
        };
        all.extend(
            counts.into_iter().map(|count| (count, protocol.name(), protocol.info().sizes.clone())),
        );
    }
    all
}

/// Checks the settings of a nemesis. The indices are those of `kinds`, `except`, `every`, `for`, `at-once` and
/// `moments`.
pub(super) fn nemesis(
    nemesis: &Nemesis,
    [kinds, except, every, lasts, at_once, moments]: &[Range<usize>; 6],
    subjects: &[Chosen],
    duration: Option<Span>,
    found: &mut Diagnostics,
) {
    // Stop after a kind that cannot be drawn, because further errors would only follow from it.
    if let FaultKinds::These(named) = &nemesis.kinds {
        let can_draw = check_named_kinds(nemesis, named, kinds, subjects, found);
        if !can_draw {
            return;
        }
    }
    if !nemesis.beyond {
        check_promises(nemesis, [kinds, except], subjects, found);
    }

    // Limit the number of faults, which is largest with the shortest pause.
    let step = nemesis.every.from;
    let faults = duration.map_or(0, |duration| steps(duration, step));
    if step == Span::ZERO {
        let wrong = Draft::at(every.clone(), "the time between two faults cannot be zero");
        found.say(wrong.help("write every = \"100ms\" or more"));
    } else if faults > limits::STRIKES {
        let faults = grouped(faults);
        let max = grouped(limits::STRIKES);
        let wrong = Draft::at(
            every.clone(),
            format!("the nemesis would inject up to {faults} faults in a run"),
        );
        found.say(wrong.help(format!("the maximum is {max}; use a longer `every`")));
    }

    // Report keys that leave the faults without any effect.
    if nemesis.lasts.to == Span::ZERO {
        let wrong = Draft::at(lasts.clone(), "faults of zero length have no effect");
        found.say(wrong.help("write for = \"100ms..2s\""));
    }
    self::moments(nemesis, moments, subjects, found);
    if nemesis.at_once == 0 {
        let wrong = Draft::at(at_once.clone(), "with `at-once = 0`, no fault can occur");
        found.say(wrong.help("write at-once = 1 or more"));
    }
}

/// Whether a nemesis draws a kind that is in its list.
fn is_drawn(nemesis: &Nemesis, kind: &FaultKind) -> bool {
    *kind != FaultKind::Restart && !nemesis.except.contains(kind)
}

/// Checks the kinds of fault that a nemesis names. Returns false if one of them cannot be drawn at all.
fn check_named_kinds(
    nemesis: &Nemesis,
    named: &[FaultKind],
    span: &Range<usize>,
    subjects: &[Chosen],
    found: &mut Diagnostics,
) -> bool {
    if named.contains(&FaultKind::Restart) {
        let wrong = "a nemesis restarts crashed nodes by itself, when `for` has passed";
        found.say(Draft::at(span.clone(), wrong).help("remove `restart` from the list"));
    }

    // Every protocol must be able to take each kind.
    let protocols: Vec<&dyn DynProtocol> = subjects.iter().map(|(entry, _)| *entry).collect();
    if let Some(wrong) = named.iter().find_map(|kind| refusal(&protocols, *kind)) {
        found.say(Draft::at(span.clone(), wrong).help("remove it from the list"));
        return false;
    }

    // Some kinds have arguments that only the user can give. A command can be drawn from the listed actions.
    let has_actions = subjects
        .iter()
        .all(|(entry, options)| !harness::Services::of(*entry, options).actions.is_empty());
    let needs_settings = |kind: &&FaultKind| match kind {
        FaultKind::Restart => false,
        FaultKind::Command => !has_actions,
        _ => kind.random() == Random::Never,
    };
    if let Some(kind) = named.iter().find(needs_settings) {
        let wrong = Draft::at(
            span.clone(),
            format!("`{kind}` needs parameters, so the nemesis cannot inject it at random"),
        );
        found.say(wrong.help("write it in [[faults]], with a range in `at` or `every`"));
        return false;
    }

    if !named.iter().any(|kind| is_drawn(nemesis, kind)) {
        let wrong = Draft::at(span.clone(), "no kind of fault is left for the nemesis");
        found.say(wrong.help("write kinds = \"promised\", or name a kind that is not in `except`"));
    }
    true
}

/// Checks that a nemesis draws only faults that each protocol promises to survive, and that some are left. The indices
/// are those of `kinds` and `except`.
fn check_promises(
    nemesis: &Nemesis,
    [kinds, except]: [&Range<usize>; 2],
    subjects: &[Chosen],
    found: &mut Diagnostics,
) {
    let named: &[FaultKind] = match &nemesis.kinds {
        FaultKinds::These(these) => these,
        FaultKinds::All => &FaultKind::BASIC,
        FaultKinds::Promised => &[],
    };

    for (protocol, options) in subjects {
        // Report uncovered kinds for the first protocol only, because the help is the same for all.
        let survives = protocol.contract(options).tolerated_faults();
        let uncovered =
            named.iter().filter(|kind| is_drawn(nemesis, kind) && !survives.contains(kind));
        let uncovered: Vec<&str> = uncovered.map(|kind| kind.name()).collect();
        if !uncovered.is_empty() {
            let name = protocol.model(options).unwrap_or(*protocol).name();
            let message = format!("{name} does not promise to tolerate {}", uncovered.join(", "));
            let help = "write kinds = \"promised\", or add beyond = true to allow such faults";
            found.say(Draft::at(kinds.clone(), message).help(help));
            break;
        }

        // Report an `except` that removes all that the protocol promises to survive.
        let has_kind_left = survives.iter().any(|kind| is_drawn(nemesis, kind));
        if nemesis.kinds == FaultKinds::Promised && !has_kind_left {
            let name = protocol.name();
            let message =
                format!("`except` removes every kind of fault that {name} promises to tolerate");
            let help = "shorten `except`, or name other kinds and add beyond = true";
            found.say(Draft::at(except.clone(), message).help(help));
        }
    }
}

/// Checks the key `partitions` of a nemesis.
pub(super) fn partitions(
    nemesis: &Nemesis,
    interval: Span,
    span: Range<usize>,
    duration: Option<Span>,
    found: &mut Diagnostics,
) {
    let is_left_out =
        matches!(&nemesis.kinds, FaultKinds::These(kinds) if !kinds.contains(&FaultKind::Cut));
    if is_left_out || nemesis.except.contains(&FaultKind::Cut) {
        let wrong = Draft::at(span, "`partitions` has no effect without the kind `cut`");
        return found.say(wrong.help("add \"cut\" to `kinds`, or remove `partitions`"));
    }
    let min = Span(duration.unwrap_or_default().0 / limits::STRIKES).max(Span::millis(1));
    if interval < min {
        let wrong = Draft::at(span, "this interval would cause too many partitions in a run");
        found.say(wrong.help(format!("write partitions = \"{min}\" or more")));
    }
}

/// Whether faults can wait for this event.
pub(super) fn has_event(protocol: &dyn DynProtocol, event: &str) -> bool {
    let names_a_kind = event.starts_with("sends ") || event.starts_with("receives ");
    (names_a_kind && protocol.info().has_undeclared_kinds())
        || (event.starts_with("point ") && protocol.info().has_marks())
        || ((event.starts_with("logs ")
            || event.split(' ').next() == Some(sim_core::foreign::CRASH_POINT))
            && protocol.info().adapter.runs_servers())
        || protocol.info().events.iter().any(|known| known == event)
}

/// Why one of the protocols cannot take a kind of fault.
pub(super) fn refusal(protocols: &[&dyn DynProtocol], kind: FaultKind) -> Option<String> {
    protocols.iter().find_map(|protocol| {
        Some(format!(
            "{} cannot take the fault `{kind}`: {}",
            protocol.name(),
            protocol.info().refuses(kind)?
        ))
    })
}

/// Checks the events that a nemesis waits for.
fn moments(nemesis: &Nemesis, span: &Range<usize>, subjects: &[Chosen], found: &mut Diagnostics) {
    for (protocol, _) in subjects {
        let events = &protocol.info().events;
        let strange = nemesis.moments.iter().find(|moment| !has_event(*protocol, moment));
        if let Some(event) = strange {
            let message = format!("{} has no event `{}`", protocol.name(), clip(event, 60));
            found.say(Draft::at(span.clone(), message).help(event_suggestion(event, events)));
        }
    }
    if !nemesis.moments.is_empty() && !nemesis.swarm {
        let wrong = Draft::at(span.clone(), "`moments` has no effect without `swarm = true`");
        found.say(wrong.help("add swarm = true, or remove `moments`"));
    }
}

/// The settings that decide how much work a run is.
pub(super) struct Run<'a> {
    pub(super) subjects: &'a [Chosen],
    pub(super) duration: &'a Option<(Span, Range<usize>)>,
    pub(super) recovery_time: &'a Option<(Span, Range<usize>)>,
    pub(super) clients: &'a Clients,
    /// The number of clients that draw their operations.
    pub(super) random_clients: u32,
    pub(super) nodes: u32,
}

impl Run<'_> {
    /// Reports a run that would take too long.
    pub(super) fn check(
        &self,
        network: &NetworkSettings,
        costs: &Costs,
        spans: &BTreeMap<String, Range<usize>>,
        found: &mut Diagnostics,
    ) {
        // Limit the virtual time of a run, which includes its recovery time.
        let Some((duration, at)) = self.duration else { return };
        let recovery_time =
            self.recovery_time.as_ref().map_or(Span::ZERO, |(recovery_time, _)| *recovery_time);
        let length = *duration + recovery_time;
        if length > limits::LENGTH {
            let wrong = Draft::at(at.clone(), "a run can last one year at most");
            let recovery_time = self.recovery_time.as_ref().map(|(_, at)| at.clone());
            found.say(
                wrong
                    .also(recovery_time, "together with this")
                    .help("shorten `duration` or `settle`"),
            );
            return;
        }

        // Limit how often timers expire. Even in an idle cluster, the shortest timer of each node does so all the time.
        for (protocol, options) in self.subjects {
            let name = protocol.name();
            let tick = protocol.contract(options).shortest_timer;
            let expiries = steps(length, tick).saturating_mul(u64::from(self.nodes));
            if expiries > limits::RINGS {
                let times = if tick == Span::ZERO { "endless".into() } else { grouped(expiries) };
                let length = length.short();
                let nodes = self.nodes;
                let message = format!(
                    "in {length}, a timer of {tick} would expire {times} times on {nodes} {name} nodes"
                );
                let wrong = Draft::at(at.clone(), message);
                let wrong = wrong.also(spans.get(name).cloned(), "the timer is set here");
                let max = grouped(limits::RINGS);
                let help = format!("the maximum is {max}; use a shorter run or a longer timer");
                found.say(wrong.help(help));
            }
        }

        self.operations(length, shortest_round(network, costs), at, spans, found);
    }

    /// Reports too many operations. Each takes at least a round trip and a pause.
    fn operations(
        &self,
        length: Span,
        round: Span,
        at: &Range<usize>,
        spans: &BTreeMap<String, Range<usize>>,
        found: &mut Diagnostics,
    ) {
        // Estimate the most operations that the clients can start.
        let Clients { think, interval, operations, .. } = self.clients;
        let step = interval.unwrap_or(think.from + round);
        let per_client = match operations {
            0 => steps(length, step),
            limit => steps(length, step).min(u64::from(*limit)),
        };
        let all = per_client.saturating_mul(u64::from(self.random_clients));
        if all <= limits::OPERATIONS {
            return;
        }

        let message = if step == Span::ZERO {
            "with no think time and no network delay, clients would send requests endlessly"
                .to_string()
        } else {
            format!("in {}, clients would start up to {} operations", length.short(), grouped(all))
        };
        let wrong = Draft::at(at.clone(), message);
        let wrong = wrong.also(spans.get("clients").cloned(), "clients are set here");
        let max = grouped(limits::OPERATIONS);
        found.say(wrong.help(format!("the maximum is {max}; raise `think` or limit `operations`")));
    }
}

/// The shortest time from a request to its answer.
fn shortest_round(network: &NetworkSettings, costs: &Costs) -> Span {
    let delay = match network.delay.of_others() {
        Delay::Uniform(range) if !network.has_sites() => range.from,
        // Other delays may be short, but never zero.
        _ => Span::micros(1),
    };
    delay * 2 + costs.message * 2
}

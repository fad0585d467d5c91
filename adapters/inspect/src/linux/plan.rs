//! Turns the names and times of a request into the moments and processes of a run.

use super::cores::Cores;
use super::history::{History, Incarnation, Incident, Kind, Moment};
use crate::Request;
use sim_core::{NodeId, Span, Time};
use std::cmp::Reverse;

/// These only start the program that the user means.
const WRAPPERS: [&str; 13] = [
    "ash",
    "bash",
    "busybox",
    "dash",
    "dumb-init",
    "gosu",
    "sh",
    "sleep",
    "su",
    "tail",
    "tee",
    "timeout",
    "tini",
];

/// A crash or an exit counts as the place of a violation that follows within this time.
const AFTER_CRASH: Span = Span::secs(1);
const AFTER_EXIT: Span = Span::millis(20);

/// The most processes that an error lists.
const LISTED: usize = 20;

/// Where core files are written and the command runs. That of a survey is empty.
#[derive(Default)]
pub(crate) struct Plan {
    pub request: Request,
    /// The times that are left. The next one is last.
    pub stops: Vec<Time>,
    pub cores: Option<Cores>,
}

/// What gdb follows.
#[derive(Clone)]
pub(crate) struct Route {
    /// A process, and those that replace it.
    pub incarnations: Vec<usize>,
    pub start: Start,
    /// The violation, unless it is an incident of these lives.
    pub failure: Option<(Moment, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Start {
    /// Then, or else before the next instruction of the process.
    At(Moment),
    Incident(usize),
}

impl Plan {
    pub(crate) fn of(request: &Request) -> Plan {
        let mut stops = if request.at.is_empty() { vec![request.end] } else { request.at.clone() };
        stops.sort_by_key(|time| Reverse(*time));
        let cores = request.dump.clone().map(|folder| Cores { folder });
        Plan { request: request.clone(), stops, cores }
    }

    /// Whether an incident of this time gets a core file: a crash, or else what is or has just caused the violation.
    pub(crate) fn may_explain(&self, history: &History, incident: usize, now: Time) -> bool {
        let Incident { incarnation, kind, .. } = &history.incidents[incident];
        let request = &self.request;
        let incarnation = &history.incarnations[*incarnation];
        let shows_violation = request.at.is_empty() && request.property.is_some();
        let is_wanted = match kind {
            Kind::Crash(_) => !self.stops.is_empty(),
            Kind::Rule(name) => shows_violation && request.property.as_ref() == Some(name),
            Kind::Exit(_) => {
                shows_violation
                    && !is_wrapper(incarnation)
                    && (now..=now + AFTER_EXIT).contains(&request.end)
            }
        };
        is_wanted
            && node(history, request)
                .is_ok_and(|node| node.is_none_or(|wanted| wanted == incarnation.node))
    }
}

/// The node of `--on`.
pub(crate) fn node(history: &History, request: &Request) -> Result<Option<NodeId>, String> {
    match request.on.as_ref().map(|name| node_named(history, name)).transpose()? {
        Some(client) if client.is_client() && request.exec.is_some() => {
            Err(format!("--exec cannot run on the client {client}; name a node"))
        }
        node => Ok(node),
    }
}

/// Finds the mistakes in a request, and what gdb follows.
pub(crate) fn check(history: &History, request: &Request) -> Result<Option<Route>, String> {
    let debugged = node(history, request)?.filter(|_| request.gdb.is_some());
    debugged.map(|node| route(history, node, request)).transpose()
}

fn node_named(history: &History, name: &str) -> Result<NodeId, String> {
    if history.nodes.is_empty() {
        return Err(
            "--on needs a Linux program in virtual time; find the failure with --engine native"
                .into(),
        );
    }
    // The names of compose services can have letters that those of nodes cannot.
    let plain = |name: &str| name.to_lowercase().replace(['_', '.'], "-");
    let found = history.nodes.iter().find(|(_, own)| plain(own) == plain(name));
    found.map(|(node, _)| *node).ok_or_else(|| {
        let names = Vec::from_iter(history.nodes.values().cloned()).join(", ");
        format!("--on {name}: this run has no such node; write one of: {names}")
    })
}

fn is_wrapper(incarnation: &Incarnation) -> bool {
    WRAPPERS.contains(&incarnation.executable.rsplit('/').next().unwrap_or_default())
}

/// The incident on a node that is the violation, or that has just caused it.
fn culprit(history: &History, node: NodeId, request: &Request) -> Option<usize> {
    let rule = Kind::Rule(request.property.clone()?);
    let end = history.moment_at(request.end);
    let is_within = |incident: &Incident, span| {
        incident.after < end && history.time_after(incident.after) + span >= request.end
    };
    let last = |fits: &dyn Fn(&Incident) -> bool| {
        history.incidents.iter().rposition(|incident| {
            history.incarnations[incident.incarnation].node == node && fits(incident)
        })
    };
    let is_exit = |incident: &Incident| {
        matches!(incident.kind, Kind::Exit(_))
            && !is_wrapper(&history.incarnations[incident.incarnation])
    };
    last(&|incident| incident.kind == rule)
        .or_else(|| {
            last(&|incident| {
                matches!(incident.kind, Kind::Crash(_)) && is_within(incident, AFTER_CRASH)
            })
        })
        .or_else(|| last(&|incident| is_exit(incident) && is_within(incident, AFTER_EXIT)))
}

/// Decides which processes of a node gdb follows, and where it stops first.
fn route(history: &History, node: NodeId, request: &Request) -> Result<Route, String> {
    let History { incarnations, incidents, .. } = history;
    let fits =
        |incarnation: &Incarnation| incarnation.node == node && is_requested(incarnation, request);

    // Find the incident that has caused the violation. Unless a time is requested, gdb starts there.
    let incident = culprit(history, node, request)
        .filter(|incident| fits(&incarnations[incidents[*incident].incarnation]));
    if let Some(incident) = incident
        && request.at.is_empty()
    {
        let followed = successors(incarnations, incidents[incident].incarnation, &fits);
        return Ok(Route {
            incarnations: followed,
            start: Start::Incident(incident),
            failure: None,
        });
    }

    // Otherwise start at the end, or before the steps of the requested time, so that `0s` is before all instructions.
    let end = history.moment_at(request.end);
    let moment = match request.at.first() {
        Some(time) => history.moments.partition_point(|at| at < time),
        None => end,
    };

    // Choose the main process among those that have not ended by then.
    let blamed = incident.map(|incident| incidents[incident].incarnation);
    let candidates = Vec::from_iter((0..incarnations.len()).filter(|incarnation| {
        fits(&incarnations[*incarnation]) && incarnations[*incarnation].end >= moment
    }));
    let main = choose_main(history, &candidates, blamed);
    let main = main.ok_or_else(|| no_process(history, node, request))?;

    // Follow the first chain of restarts that leads to it. A worker has the command line of its parent, but follows
    // only the earlier workers.
    let alike = candidates
        .iter()
        .filter(|incarnation| incarnations[**incarnation].is_like(&incarnations[main]));
    let mut chains = alike.map(|incarnation| successors(incarnations, *incarnation, &fits));
    let followed = chains.find(|chain| chain.contains(&main)).unwrap_or(vec![main]);

    // Also stop at the violation, unless an incident shows it.
    let failure = match &request.property {
        Some(property) if incident.is_none() => Some((end, property.clone())),
        _ => None,
    };
    Ok(Route { incarnations: followed, start: Start::At(moment), failure })
}

/// Whether a process is the requested one, by its id or by a part of its title. Without a request, any one is.
fn is_requested(incarnation: &Incarnation, request: &Request) -> bool {
    let Some(text) = &request.process else { return true };
    match text.parse::<i32>() {
        Ok(id) => incarnation.process == id,
        Err(_) => incarnation.title.contains(text),
    }
}

/// Prefers the blamed process, then one that is no wrapper, then the one that lives longest, then the earliest.
fn choose_main(history: &History, candidates: &[usize], blamed: Option<usize>) -> Option<usize> {
    candidates.iter().copied().max_by_key(|&number| {
        let incarnation = &history.incarnations[number];
        let lifetime = history.time_after(incarnation.end) - history.time_after(incarnation.start);
        (Some(number) == blamed, !is_wrapper(incarnation), lifetime, Reverse(number))
    })
}

/// A life, and each next one with the same command line that starts after its end.
fn successors(
    incarnations: &[Incarnation],
    first: usize,
    fits: &dyn Fn(&Incarnation) -> bool,
) -> Vec<usize> {
    let mut all = vec![first];
    let mut last = &incarnations[first];
    for (number, incarnation) in incarnations.iter().enumerate().skip(first + 1) {
        if incarnation.is_like(last) && fits(incarnation) && number >= last.next {
            all.push(number);
            last = incarnation;
        }
    }
    all
}

fn no_process(history: &History, node: NodeId, request: &Request) -> String {
    let time = request.at.first().unwrap_or(&request.end).short();
    let which = request
        .process
        .as_ref()
        .map(|text| format!(" that matches --process {text}"))
        .unwrap_or_default();
    let mut text = format!(
        "{node} has no process{which} at {time} or later. Choose one with --process and --at:"
    );
    let mut own =
        Vec::from_iter(history.incarnations.iter().filter(|incarnation| incarnation.node == node));
    own.sort_by_key(|incarnation| Reverse(incarnation.end - incarnation.start));
    for incarnation in own.iter().take(LISTED) {
        let [start, end] =
            [incarnation.start, incarnation.end].map(|moment| history.time_after(moment).short());
        text += &format!("\n  {} runs from {start} to {end}", incarnation.name());
    }
    text
}

//! Turns the names and times of a request into the moments and processes of a run.

use super::cores::Cores;
use super::history::{History, Incident, Kind, Life, Moment};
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
pub struct Plan {
    pub request: Request,
    /// The times that are left. The next one is last.
    pub stops: Vec<Time>,
    pub cores: Option<Cores>,
}

/// What gdb follows.
#[derive(Clone)]
pub struct Route {
    /// A process, and those that replace it.
    pub lives: Vec<usize>,
    pub start: Start,
    /// The violation, unless it is an incident of these lives.
    pub failure: Option<(Moment, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// Then, or else before the next instruction of the process.
    At(Moment),
    Incident(usize),
}

impl Plan {
    pub fn of(request: &Request) -> Plan {
        let mut stops = if request.at.is_empty() { vec![request.end] } else { request.at.clone() };
        stops.sort_by_key(|time| Reverse(*time));
        let cores = request.dump.clone().map(|folder| Cores { folder });
        Plan { request: request.clone(), stops, cores }
    }

    /// Whether an incident of this time gets a core file: a crash, or else what is or has just caused the violation.
    pub fn may_explain(&self, history: &History, incident: usize, now: Time) -> bool {
        let Incident { life, kind, .. } = &history.incidents[incident];
        let request = &self.request;
        let life = &history.lives[*life];
        let shows_violation = request.at.is_empty() && request.property.is_some();
        let is_wanted = match kind {
            Kind::Crash(_) => !self.stops.is_empty(),
            Kind::Rule(name) => shows_violation && request.property.as_ref() == Some(name),
            Kind::Exit(_) => {
                shows_violation
                    && !is_wrapper(life)
                    && (now..=now + AFTER_EXIT).contains(&request.end)
            }
        };
        is_wanted
            && node(history, request)
                .is_ok_and(|node| node.is_none_or(|wanted| wanted == life.node))
    }
}

/// The node of `--on`.
pub fn node(history: &History, request: &Request) -> Result<Option<NodeId>, String> {
    match request.on.as_ref().map(|name| node_named(history, name)).transpose()? {
        Some(client) if client.is_client() && request.exec.is_some() => {
            Err(format!("--exec cannot run on the client {client}; name a node"))
        }
        node => Ok(node),
    }
}

/// Finds the mistakes in a request, and what gdb follows.
pub fn check(history: &History, request: &Request) -> Result<Option<Route>, String> {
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

fn is_wrapper(life: &Life) -> bool {
    WRAPPERS.contains(&life.executable.rsplit('/').next().unwrap_or_default())
}

/// The incident on a node that is the violation, or that has just caused it.
fn culprit(history: &History, node: NodeId, request: &Request) -> Option<usize> {
    let rule = Kind::Rule(request.property.clone()?);
    let end = history.moment_at(request.end);
    let is_within = |incident: &Incident, span| {
        incident.after < end && history.time_after(incident.after) + span >= request.end
    };
    let last = |fits: &dyn Fn(&Incident) -> bool| {
        history
            .incidents
            .iter()
            .rposition(|incident| history.lives[incident.life].node == node && fits(incident))
    };
    let is_exit = |incident: &Incident| {
        matches!(incident.kind, Kind::Exit(_)) && !is_wrapper(&history.lives[incident.life])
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
    let History { lives, incidents, .. } = history;
    let fits = |life: &Life| {
        life.node == node
            && match &request.process {
                Some(text) => {
                    text.parse().map_or(life.title.contains(text), |id: i32| life.process == id)
                }
                None => true,
            }
    };

    // Unless a time is requested, gdb starts at the incident that has caused the violation.
    let end = history.moment_at(request.end);
    let incident =
        culprit(history, node, request).filter(|incident| fits(&lives[incidents[*incident].life]));
    let culprit = incident.map(|incident| incidents[incident].life);
    // Before the steps of that time, so that `0s` is before the first instruction.
    let moment =
        request.at.first().map_or(end, |time| history.moments.partition_point(|at| at < time));
    if let Some((incident, life)) = incident.zip(culprit).filter(|_| request.at.is_empty()) {
        return Ok(Route {
            lives: successors(lives, life, &fits),
            start: Start::Incident(incident),
            failure: None,
        });
    }

    // Otherwise choose among the processes that have not ended by then. Prefer the culprit, then one that is no
    // wrapper, then the one that lives longest.
    let left = Vec::from_iter(
        (0..lives.len()).filter(|life| fits(&lives[*life]) && lives[*life].end >= moment),
    );
    let rank = |life: &usize| {
        let Life { start, end, .. } = &lives[*life];
        (
            Some(*life) == culprit,
            !is_wrapper(&lives[*life]),
            history.time_after(*end) - history.time_after(*start),
            Reverse(*life),
        )
    };
    let main =
        left.iter().copied().max_by_key(rank).ok_or_else(|| no_process(history, node, request))?;

    // A worker has the command line of its parent, but follows only the earlier workers.
    let alike = left.iter().filter(|life| lives[**life].is_like(&lives[main]));
    let followed =
        alike.map(|life| successors(lives, *life, &fits)).find(|all| all.contains(&main));

    let failure =
        request.property.clone().filter(|_| culprit.is_none()).map(|property| (end, property));
    Ok(Route { lives: followed.unwrap_or(vec![main]), start: Start::At(moment), failure })
}

/// A life, and each next one with the same command line that starts after its end.
fn successors(lives: &[Life], first: usize, fits: &dyn Fn(&Life) -> bool) -> Vec<usize> {
    let mut all = vec![first];
    let mut last = &lives[first];
    for (number, life) in lives.iter().enumerate().skip(first + 1) {
        if life.is_like(last) && fits(life) && number >= last.next {
            all.push(number);
            last = life;
        }
    }
    all
}

fn no_process(history: &History, node: NodeId, request: &Request) -> String {
    let time = request.at.first().unwrap_or(&request.end).short();
    let which = request
        .process
        .as_ref()
        .map(|text| format!(" that fits --process {text}"))
        .unwrap_or_default();
    let mut text = format!(
        "{node} has no process{which} at {time} or later. Choose one with --process and --at:"
    );
    let mut own = Vec::from_iter(history.lives.iter().filter(|life| life.node == node));
    own.sort_by_key(|life| Reverse(life.end - life.start));
    for life in own.iter().take(LISTED) {
        let [start, end] = [life.start, life.end].map(|moment| history.time_after(moment).short());
        text += &format!("\n  {} runs from {start} to {end}", life.name());
    }
    text
}

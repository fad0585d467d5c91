//! Decides whether the cluster recovered after the faults. Where a run cannot show this, it says why.

use super::ending::Ended;
use super::findings::Findings;
use super::observers::General;
use super::simulation::{LiveNodes, Simulation};
use super::{ALL_END, CHANGE_OVER, Job, causes, highlights};
use sim_core::fault::{Disturbs, Fault, FaultKind, Lasts, PlannedFault};
use sim_core::judge::Excuse;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::words::join;
use sim_core::{Chance, NodeId, Span, Time};

pub(super) const NO_CLIENTS: &str = "there were no clients";
const AFFECTED: &str = "a fault that never heals affects some nodes";

/// With this share of lost messages, most round trips fail. No recovery time allows for that.
const HEAVY_LOSS: u64 = Chance::ALWAYS.0 as u64 * 3 / 10;

/// Which part of the cluster must recover.
enum Due {
    /// All nodes that are up.
    All,
    /// Only these nodes. Faults that never heal affect the others.
    Some(LiveNodes),
    /// None, for this reason.
    None(String),
}

impl Due {
    fn of(Findings { job, rules, sim, .. }: &Findings<'_>) -> Due {
        let live = sim.live(false);
        if !live.can_make_progress {
            let live = live.all.len();
            let nodes = job.settings.nodes;
            return Due::None(format!("only {live} of {nodes} honest nodes were up at the end"));
        }
        let tolerates_liars =
            sim.environment().became_liars(Time::NEVER).count() <= rules.liars as usize;
        let lasting = |kind: FaultKind| {
            // The world knows which nodes are down, and a wrong clock does not keep a node from recovering.
            let hinders = kind.lasts() && !kind.is_crash() && kind.disturbs() != Disturbs::Clock;
            hinders && !(tolerates_liars && kind.is_lie())
        };
        let Some(planned) = endless(*sim, job).find(|planned| lasting(planned.fault.kind())) else {
            return Due::All;
        };
        let well = sim.live(true);
        let kind = planned.fault.kind();
        if well.can_make_progress && !kind.is_lie() {
            return Due::Some(well);
        }
        Due::None(format!(
            "fault {} ({kind}) never heals, and leaves too few nodes that are well and connected",
            planned.id
        ))
    }
}

/// The faults that never heal, unless they have had no effect or only duplicate messages.
pub(super) fn endless<'a>(
    sim: &'a dyn Simulation,
    job: &'a Job<'_>,
) -> impl Iterator<Item = &'a PlannedFault> {
    job.plan.strikes.iter().filter(move |one| {
        one.lasts == Lasts::Forever
            && one.fault.kind() != FaultKind::Duplicate
            && !sim.environment().has_missed(one.id)
    })
}

/// Why a cluster need not recover as a whole.
pub(super) fn hindrance(sim: &dyn Simulation) -> Excuse {
    if sim.live(false).can_make_progress { Excuse::EndlessFault } else { Excuse::TooFewNodes }
}

/// Whether a fault of these kinds never heals, and keeps a node that is up from the others.
pub(super) fn stays_apart(sim: &dyn Simulation, job: &Job<'_>, kinds: &[FaultKind]) -> bool {
    let mut forever = job.plan.strikes.iter().filter(|one| one.lasts == Lasts::Forever);
    let kind = |fault: &Fault| match fault {
        Fault::Loss { rate: Chance::ALWAYS, .. } | Fault::Hold { .. } => FaultKind::Cut,
        other => other.kind(),
    };
    forever.any(|one| kinds.contains(&kind(&one.fault)))
        && sim.live(true).all != sim.live(false).all
}

/// `catch-up` holds without the nodes that a permanent fault affects. Names those of them that are up and behind.
pub(super) fn note_nodes_left_behind(sim: &dyn Simulation, job: &Job<'_>, outcome: &mut Outcome) {
    let holds =
        outcome.finding("catch-up").is_some_and(|finding| finding.verdict == Verdict::Holds);
    if !holds || endless(sim, job).all(|planned| planned.fault.kind().is_crash()) {
        return;
    }

    let well = sim.live(true).all;
    for node in sim.live(false).members() {
        if !well.contains(&node) && sim.observers().catch_up.lagging_among(&[node]).is_some() {
            let note =
                "did not catch up; `catch-up` leaves out nodes with a fault that never heals";
            outcome.notes.add(note, Some(node.to_string()));
        }
    }
}

/// The result of one check.
enum Recovery {
    Held,
    /// It failed, as this sentence says without the time limit.
    Late(String),
    /// It was not judged, for this reason.
    Open(String),
}

impl Findings<'_> {
    /// The properties about the time after all faults have healed.
    pub(super) fn liveness(&mut self, ended: Ended, settle: Span) {
        let sim = self.sim;
        let due = &Due::of(self);
        let heal = self.job.plan.heal;
        let mut checks = vec![
            ("live-again", served(sim.observers(), self.job.has_clients(), settle, ended.lacking)),
            ("catch-up", caught_up(sim, due, ended.recovered)),
        ];
        let is_idle = sim.observers().measures.wanting(sim.environment().now()) * 2 < settle;
        if matches!(checks[1].1, Recovery::Late(_)) && is_idle && sim.awaits_requests() {
            checks[1].1 = Recovery::Open("a node needs a further request to catch up".to_owned());
            self.excuse("catch-up", Excuse::NoRequests);
        }
        checks.retain(|(property, _)| *property != "live-again" || self.rules.can_have_clients);
        // Programs claim no slots, so their adapter has a deadline of this name.
        if self.rules.liveness.contains(&"catch-up") && !sim.observers().catch_up.has_goal() {
            checks.pop();
        }
        let is_dead = sim.live(false).all.is_empty();
        let ends = |late: Option<String>| late.map_or(Recovery::Held, Recovery::Late);
        if self.rules.promises.iter().any(|promise| promise.property == CHANGE_OVER) {
            checks.push((CHANGE_OVER, ends(ended.open_change)));
        }
        if let Some(end) = &sim.observers().all_end {
            checks.push((ALL_END, ends(end.open())));
        }
        let unfinished = ended.unfinished.unwrap_or_else(|| sim.unfinished(heal));
        // Nodes can seem to agree across a partition: each side may have overwritten what it lacks.
        let is_split = !self.rules.liveness.is_empty()
            && stays_apart(sim, self.job, &[FaultKind::Cut, FaultKind::OneWayCut]);
        for property in &self.rules.liveness {
            checks.push((
                property,
                match unfinished.iter().find(|(broken, _)| broken == property) {
                    None if is_split => Recovery::Open(AFFECTED.to_owned()),
                    found => ends(found.map(|(_, what)| what.clone())),
                },
            ));
        }
        let is_early = ended.owed.is_none() && !ended.at_limit && !matches!(due, Due::None(_));
        let owed = ended.owed.unwrap_or_else(|| sim.unfinished_by_clients(heal));
        for property in self.rules.client_endings {
            checks.push((
                property,
                match owed.iter().find(|(broken, _)| broken == property) {
                    Some(_) if is_early => Recovery::Open("the cluster did not recover".to_owned()),
                    found => ends(found.map(|(_, what)| what.clone())),
                },
            ));
        }
        for (property, found) in checks.into_iter().filter(|(property, _)| sim.applies(property)) {
            let is_of_clients = self.rules.client_endings.contains(&property);
            let settle = if is_of_clients { settle + self.rules.extra_time } else { settle };
            let due =
                if is_of_clients && self.only_clients_stay_paused(due) { &Due::All } else { due };
            let is_late = matches!(found, Recovery::Late(_)) && !ended.panicked;
            let (verdict, mut why) = match (found, due) {
                _ if ended.panicked => (Verdict::NotJudged, "a panic ended the run".to_owned()),
                (Recovery::Held, Due::None(why)) if is_dead => (Verdict::NotJudged, why.clone()),
                (Recovery::Held, _) => (Verdict::Holds, String::new()),
                (Recovery::Open(why), _) => (Verdict::NotJudged, why),
                (Recovery::Late(_), Due::None(why)) => (Verdict::NotJudged, why.clone()),
                (Recovery::Late(_), _) if ended.at_limit => {
                    let steps = sim.environment().steps();
                    let pending = sim.count_pending();
                    let why = format!(
                        "the run was stopped after {steps} steps, with {pending} events pending"
                    );
                    (Verdict::Unknown, why)
                }
                (Recovery::Late(what), Due::All) => {
                    (Verdict::Broken, format!("{what} within {settle} after all faults had healed"))
                }
                (Recovery::Late(what), Due::Some(well))
                    if ["live-again", "catch-up"].contains(&property) =>
                {
                    let names = well.all.iter().map(NodeId::to_string);
                    let names = join(&names.collect::<Vec<_>>());
                    let why = format!(
                        "{what} within {settle} after all other faults had healed, although \
                         {names} were well and connected"
                    );
                    (Verdict::Broken, why)
                }
                (Recovery::Late(_), Due::Some(_)) => (Verdict::NotJudged, AFFECTED.to_owned()),
            };
            let at = (verdict == Verdict::Broken).then(|| heal + settle);
            if at.is_some()
                && let Some(overload) = highlights::overload(sim).filter(|one| one.at > heal)
            {
                why = format!("{why}; {}", overload.text);
            }
            // The timeouts of real servers are unknown.
            let has_timeouts = self.rules.fixed.adapter.services.is_none();
            let causes = match at {
                Some(_) if has_timeouts => causes::of_standstill(sim, self.job),
                _ => Vec::new(),
            };
            if !causes.is_empty() {
                let mut reason = sim_core::reason::Reason::from(why);
                reason.likely_causes = causes;
                why = reason.to_string();
                self.reasons.push((property.to_owned(), reason));
            }
            if is_late && verdict == Verdict::NotJudged {
                self.excuse(property, hindrance(sim));
            }
            self.add(property, verdict, why, at, None);
            if verdict == Verdict::Broken {
                self.allow_for_heavy_loss(property);
            }
        }
    }

    /// For the last finding, which is a failure.
    fn allow_for_heavy_loss(&mut self, property: &str) {
        let network = &self.job.settings.network;
        if u64::from(network.loss.0) + u64::from(network.corrupt.0) >= HEAVY_LOSS
            && let Some(finding) = self.list.last_mut().filter(|one| one.promised)
        {
            finding.promised = false;
            finding.beyond.push(if network.loss.0 > 0 {
                FaultKind::Loss
            } else {
                FaultKind::Corrupt
            });
            self.excuse(property, Excuse::LossyNetwork);
        }
    }

    /// Whether the faults that never heal leave the nodes and the network alone.
    fn only_clients_stay_paused(&self, due: &Due) -> bool {
        let mut forever = self.job.plan.strikes.iter().filter(|one| one.lasts == Lasts::Forever);
        matches!(due, Due::Some(well) if well.all == self.sim.live(false).all)
            && forever
                .all(|one| one.fault.kind() == FaultKind::Pause || one.fault.kind().is_crash())
    }
}

/// Whether clients were served again.
fn served(observers: &General, has_clients: bool, settle: Span, lacking: Option<&str>) -> Recovery {
    if !has_clients {
        return Recovery::Open(NO_CLIENTS.to_owned());
    }
    if let Some(kind) = lacking {
        return Recovery::Late(format!("no new {kind} succeeded"));
    }
    if observers.measures.recovered() {
        return Recovery::Held;
    }
    let waited = observers.measures.wanting(observers.catch_up.healed() + settle);
    match waited {
        Span::ZERO => {
            Recovery::Open("no client asked for anything after the time of the faults".to_owned())
        }
        // In less than half of the recovery time, the missing success proves nothing.
        short if short < Span(settle.0 / 2) => Recovery::Open(format!(
            "clients waited only {} beyond the time of the faults",
            short.short()
        )),
        _ => Recovery::Late("no new operation succeeded".to_owned()),
    }
}

/// Whether all nodes that must recover know what was decided before all faults had healed. If the whole cluster had
/// caught up at any time after that, `recovered` is true.
fn caught_up(sim: &dyn Simulation, due: &Due, recovered: bool) -> Recovery {
    let catch_up = &sim.observers().catch_up;
    if !catch_up.has_goal() {
        return Recovery::Open(
            "no node had decided anything before all faults had healed".to_owned(),
        );
    }
    let nodes = match due {
        Due::Some(well) => well,
        _ => &sim.live(false),
    };
    let lagging = catch_up.lagging_among(&nodes.members()).filter(|_| !recovered);
    lagging.map_or(Recovery::Held, Recovery::Late)
}

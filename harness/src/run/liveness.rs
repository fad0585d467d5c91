//! Decides whether the cluster recovered after the faults. Where a run cannot show this, it says why.

use super::ending::Ended;
use super::findings::Findings;
use super::observers::General;
use super::simulation::{LiveNodes, Simulation};
use super::{ALL_END, CHANGE_OVER, Job, causes, highlights};
use sim_core::fault::{Disturbs, Fault, FaultKind, Lasts, PlannedFault};
use sim_core::judge::{Check, Excuse, Source};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::reason::Reason;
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
    /// Finds the nodes that must recover, given the faults that never heal.
    fn of(Findings { job, rules, sim, .. }: &Findings<'_>) -> Due {
        // Demand nothing if too few nodes are up.
        let live = sim.live(false);
        if !live.can_make_progress {
            let live = live.all.len();
            let nodes = job.settings.nodes;
            if live == nodes as usize {
                return Due::None(
                    "all nodes were up at the end, but `can_make_progress` was false".into(),
                );
            }

            let has_byzantine = sim.environment().became_byzantine(Time::NEVER).count() > 0;
            let state = if has_byzantine { "up and not Byzantine" } else { "up" };
            return Due::None(format!("only {live} of {nodes} nodes were {state} at the end"));
        }

        // Demand that the whole cluster recovers, unless a fault that never heals gets in its way.
        let tolerates_byzantine_nodes = sim.environment().became_byzantine(Time::NEVER).count()
            <= rules.byzantine_nodes as usize;
        let hinders = |kind: FaultKind| {
            // Ignore crashes, which `live` has counted, and wrong clocks, which do not keep a node from recovering.
            let is_harmless = kind.is_crash() || kind.disturbs() == Disturbs::Clock;
            let is_tolerated = tolerates_byzantine_nodes && kind.is_lie();
            kind.lasts() && !is_harmless && !is_tolerated
        };
        let Some(planned) = endless(*sim, job).find(|planned| hinders(planned.fault.kind())) else {
            return Due::All;
        };

        // Otherwise demand it of the nodes that the fault does not affect, if they are enough.
        let only_well = true;
        let well = sim.live(only_well);
        let kind = planned.fault.kind();
        if well.can_make_progress && !kind.is_lie() {
            return Due::Some(well);
        }
        Due::None(format!(
            "fault {} ({kind}) never heals, and leaves too few healthy, connected nodes",
            planned.id
        ))
    }
}

/// The faults that never heal, unless they have had no effect or only duplicate messages.
pub(super) fn endless<'a>(
    sim: &'a dyn Simulation,
    job: &'a Job<'_>,
) -> impl Iterator<Item = &'a PlannedFault> {
    job.plan.faults.iter().filter(move |planned| {
        planned.lasts == Lasts::Forever
            && planned.fault.kind() != FaultKind::Duplicate
            && !sim.environment().has_missed(planned.id)
    })
}

/// Why a cluster need not recover as a whole.
pub(super) fn hindrance(sim: &dyn Simulation) -> Excuse {
    if sim.live(false).can_make_progress { Excuse::EndlessFault } else { Excuse::TooFewNodes }
}

/// Whether a fault of these kinds never heals, and keeps a node that is up from the others.
pub(super) fn stays_apart(sim: &dyn Simulation, job: &Job<'_>, kinds: &[FaultKind]) -> bool {
    let mut forever = job.plan.faults.iter().filter(|planned| planned.lasts == Lasts::Forever);
    let kind = |fault: &Fault| match fault {
        Fault::Loss { rate: Chance::ALWAYS, .. } | Fault::Hold { .. } => FaultKind::Cut,
        fault => fault.kind(),
    };
    forever.any(|planned| kinds.contains(&kind(&planned.fault)))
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
    /// It was not judged, because a node needs a further request to catch up.
    AwaitsRequests,
}

impl Recovery {
    /// The check has held, unless this sentence says what is late.
    fn unless(late: Option<String>) -> Recovery {
        late.map_or(Recovery::Held, Recovery::Late)
    }
}

/// A property, with the result of its check.
type NamedRecovery = (&'static str, Recovery);

impl Findings<'_> {
    /// Adds the verdicts on the properties about the time after all faults have healed.
    pub(super) fn liveness(&mut self, mut ended: Ended, recovery_time: Span) {
        let sim = self.sim;
        let due = &Due::of(self);
        self.withdraw_half_done(&ended);
        let mut checks = self.general_checks(&mut ended, due, recovery_time);
        self.add_own_checks(&mut checks, &mut ended, due);

        for (property, found) in checks.into_iter().filter(|(property, _)| sim.applies(property)) {
            // The clients have more time than the cluster, and a paused client does not excuse the others.
            let is_of_clients = self.rules.client_endings.contains(&property);
            let recovery_time =
                if is_of_clients { recovery_time + self.rules.extra_time } else { recovery_time };
            let due =
                if is_of_clients && self.only_clients_stay_paused(due) { &Due::All } else { due };

            // In some protocols, a node notices that it is behind only at the next request.
            if matches!(found, Recovery::AwaitsRequests) {
                self.excuse(property, Excuse::NoRequests);
            }

            // A late recovery that is not judged needs an excuse.
            let is_late = matches!(found, Recovery::Late(_)) && !ended.panicked;
            let (verdict, why) = self.verdict(property, found, due, &ended, recovery_time);
            if is_late && verdict == Verdict::NotJudged {
                self.excuse(property, hindrance(sim));
            }

            if verdict == Verdict::Broken {
                let why = self.with_causes(why);
                self.add(property, verdict, why, Some(self.job.plan.heal + recovery_time), None);
                self.allow_for_heavy_loss();
            } else {
                self.add(property, verdict, why, None, None);
            }
        }
    }

    /// A safety property such as atomicity is decided only when its work ends. If a protocol lists the property among
    /// its unfinished work, the silence of the invariant is no evidence.
    fn withdraw_half_done(&mut self, ended: &Ended) {
        for (property, why) in ended.unfinished.iter().flatten() {
            let mut findings = self.list.iter_mut();
            if let Some(finding) = findings.find(|finding| finding.property == *property)
                && self.rules.safety.contains(property)
                && finding.verdict < Verdict::Unknown
            {
                finding.verdict = Verdict::NotJudged;
                finding.reason = why.as_str().into();
                let check = Check::open(Source::Evidence, property, why);
                self.untested.push(check.advising("let the faults heal, or raise `settle`"));
            }
        }
    }

    /// Checks that clients were served, nodes caught up, and membership changes and transactions ended.
    fn general_checks(
        &mut self,
        ended: &mut Ended,
        due: &Due,
        recovery_time: Span,
    ) -> Vec<NamedRecovery> {
        let sim = self.sim;
        let mut checks = Vec::new();
        if !self.rules.info.loads.is_empty() {
            let served =
                served(sim.observers(), self.job.has_clients(), recovery_time, ended.lacking);
            checks.push(("live-again", served));
        }

        let mut catch_up = caught_up(sim, due, ended.recovered);
        let is_idle = sim.observers().measures.wanting(sim.environment().now()) * 2 < recovery_time;
        if matches!(catch_up, Recovery::Late(_)) && is_idle && sim.awaits_requests() {
            catch_up = Recovery::AwaitsRequests;
        }

        // Programs check no slots, so their adapter has a deadline of this name.
        if !self.rules.liveness.contains(&"catch-up") || sim.observers().catch_up.has_goal() {
            checks.push(("catch-up", catch_up));
        }

        if self.rules.promises.iter().any(|promise| promise.property == CHANGE_OVER) {
            checks.push((CHANGE_OVER, Recovery::unless(ended.open_change.take())));
        }
        if let Some(end) = &sim.observers().all_end {
            checks.push((ALL_END, Recovery::unless(end.open())));
        }
        checks
    }

    /// Checks the deadlines that the protocol declares, and the work that the service's clients must finish.
    fn add_own_checks(&self, checks: &mut Vec<NamedRecovery>, ended: &mut Ended, due: &Due) {
        let sim = self.sim;
        let heal = self.job.plan.heal;

        // Nodes can seem to agree across a partition: each side may have overwritten what it lacks.
        let unfinished = ended.unfinished.take().unwrap_or_else(|| sim.unfinished(heal));
        let is_split = !self.rules.liveness.is_empty()
            && stays_apart(sim, self.job, &[FaultKind::Cut, FaultKind::OneWayCut]);
        for property in &self.rules.liveness {
            let recovery = match unfinished.iter().find(|(unmet, _)| unmet == property) {
                None if is_split => Recovery::Open(AFFECTED.to_owned()),
                found => Recovery::unless(found.map(|(_, why)| why.clone())),
            };
            checks.push((property, recovery));
        }

        // The clients are not late if they never got their time, because the cluster did not recover.
        let is_early = ended.owed.is_none() && !ended.at_limit && !matches!(due, Due::None(_));
        let owed = ended.owed.take().unwrap_or_else(|| sim.unfinished_by_clients(heal));
        for property in self.rules.client_endings {
            let recovery = match owed.iter().find(|(unmet, _)| unmet == property) {
                Some(_) if is_early => Recovery::Open("the cluster did not recover".to_owned()),
                found => Recovery::unless(found.map(|(_, why)| why.clone())),
            };
            checks.push((property, recovery));
        }
    }

    /// Returns the verdict on one liveness check, with its reason. It depends on which nodes were `due` to recover.
    fn verdict(
        &self,
        property: &str,
        found: Recovery,
        due: &Due,
        ended: &Ended,
        recovery_time: Span,
    ) -> (Verdict, String) {
        let sim = self.sim;
        match (found, due) {
            _ if ended.panicked => (Verdict::NotJudged, "a panic ended the run".to_owned()),

            // A check of no nodes at all always passes, which proves nothing.
            (Recovery::Held, Due::None(why)) if sim.live(false).all.is_empty() => {
                (Verdict::NotJudged, why.clone())
            }
            (Recovery::Held, _) => (Verdict::Holds, String::new()),
            (Recovery::Open(why), _) => (Verdict::NotJudged, why),
            (Recovery::AwaitsRequests, _) => {
                (Verdict::NotJudged, "a node needs a further request to catch up".to_owned())
            }

            // A cluster is not late if it need not recover, or if the run was stopped.
            (Recovery::Late(_), Due::None(why)) => (Verdict::NotJudged, why.clone()),
            (Recovery::Late(_), _) if ended.at_limit => {
                let steps = sim.environment().steps();
                let pending = sim.count_pending();
                let why = format!(
                    "the run was stopped after {steps} steps, with {pending} events pending"
                );
                (Verdict::Unknown, why)
            }
            (Recovery::Late(unmet), Due::All) => (
                Verdict::Broken,
                format!("{unmet} within {recovery_time} after all faults had healed"),
            ),

            // Under a fault that never heals, the unaffected nodes must only serve clients and catch up.
            (Recovery::Late(unmet), Due::Some(well))
                if ["live-again", "catch-up"].contains(&property) =>
            {
                let names = well.all.iter().map(NodeId::to_string);
                let names = join(&names.collect::<Vec<_>>());
                let why = format!(
                    "{unmet} within {recovery_time} after all other faults had healed, although \
                     {names} were well and connected"
                );
                (Verdict::Broken, why)
            }
            (Recovery::Late(_), Due::Some(_)) => (Verdict::NotJudged, AFFECTED.to_owned()),
        }
    }

    /// Adds the likely causes to the reason of a violation: an overload, or something too slow for the timeouts.
    fn with_causes(&self, mut why: String) -> Reason {
        if let Some(overload) = highlights::overload(self.sim)
            && overload.at > self.job.plan.heal
        {
            why = format!("{why}; {}", overload.text);
        }

        // The timeouts of real servers are unknown.
        let mut reason = Reason::from(why);
        if !self.rules.info.adapter.runs_servers() {
            reason.likely_causes = causes::of_standstill(self.sim, self.job);
        }
        reason
    }

    /// Marks the last finding, which is a failure, as not promised if the network always loses too many messages.
    fn allow_for_heavy_loss(&mut self) {
        let network = &self.job.settings.network;
        if u64::from(network.loss.0) + u64::from(network.corrupt.0) >= HEAVY_LOSS
            && let Some(finding) = self.list.last_mut().filter(|finding| finding.promised)
        {
            finding.promised = false;
            finding.uncovered_faults.push(if network.loss.0 > 0 {
                FaultKind::Loss
            } else {
                FaultKind::Corrupt
            });
            finding.excuse(Excuse::LossyNetwork);
        }
    }

    /// Whether the faults that never heal leave the nodes and the network alone.
    fn only_clients_stay_paused(&self, due: &Due) -> bool {
        let mut forever =
            self.job.plan.faults.iter().filter(|planned| planned.lasts == Lasts::Forever);
        matches!(due, Due::Some(well) if well.all == self.sim.live(false).all)
            && forever.all(|planned| {
                planned.fault.kind() == FaultKind::Pause || planned.fault.kind().is_crash()
            })
    }
}

/// Whether clients were served again.
fn served(
    observers: &General,
    has_clients: bool,
    recovery_time: Span,
    lacking: Option<&str>,
) -> Recovery {
    if !has_clients {
        return Recovery::Open(NO_CLIENTS.to_owned());
    }
    if let Some(kind) = lacking {
        return Recovery::Late(format!("no new {kind} succeeded"));
    }
    if observers.measures.recovered() {
        return Recovery::Held;
    }

    let waited = observers.measures.wanting(observers.catch_up.healed() + recovery_time);
    match waited {
        Span::ZERO => Recovery::Open("no client sent a request after the faults".to_owned()),
        // In less than half of the recovery time, the missing success proves nothing.
        short if short < Span(recovery_time.0 / 2) => {
            Recovery::Open(format!("clients waited only {} after the faults", short.short()))
        }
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
    Recovery::unless(lagging)
}

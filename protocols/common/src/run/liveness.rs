//! Decides whether the cluster recovered after the faults. Where a run cannot show this, it says why.

use super::ending::Ended;
use super::findings::Findings;
use super::watch::Watch;
use super::{ALL_END, CHANGE_OVER};
use crate::protocol::Protocol;
use sim_core::fault::{Disturbs, FaultKind, Lasts, Plan};
use sim_core::outcome::Verdict;
use sim_core::words::join;
use sim_core::{Nodes, Process, Span, World};

pub(super) const NO_CLIENTS: &str = "there were no clients";

/// Which part of the cluster must recover.
pub(super) enum Due<P: Process> {
    /// All nodes that are up.
    All,
    /// Only these nodes. Faults that never heal affect the others.
    Some(Nodes<P>),
    /// None, for this reason.
    None(String),
}

impl<P: Protocol> Due<P> {
    pub(super) fn of(config: &P::Config, plan: &Plan, world: &World<P>) -> Due<P> {
        let nodes = world.nodes().len() as u32;
        if !P::can_go_on(world.nodes()) {
            let live = world.nodes().live().count();
            return Due::None(format!("only {live} of {nodes} honest nodes were up at the end"));
        }
        let stands_liars = world.liars(sim_core::Time::NEVER) <= P::liars(config, nodes);
        let lasting = |kind: FaultKind| {
            // The world knows which nodes are down, and a wrong clock does not keep a node from recovering.
            let hinders = kind.lasts() && !kind.is_crash() && kind.disturbs() != Disturbs::Clock;
            hinders && !(stands_liars && kind.is_lie())
        };
        let mut forever = plan.strikes.iter().filter(|one| one.lasts == Lasts::Forever);
        let Some(strike) = forever.find(|strike| lasting(strike.fault.kind())) else {
            return Due::All;
        };
        let well = world.well();
        let kind = strike.fault.kind();
        if P::can_go_on(&well) && !kind.is_lie() {
            return Due::Some(well);
        }
        Due::None(format!(
            "fault {} ({kind}) never heals, and leaves too few nodes that are well and connected",
            strike.id
        ))
    }
}

/// The result of one check.
enum Found {
    Held,
    /// It failed, as this sentence says without the time limit.
    Late(String),
    /// It was not judged, for this reason.
    Open(String),
}

impl<P: Protocol> Findings<'_, P> {
    /// The properties about the time after all faults have healed.
    pub(super) fn liveness(
        &mut self,
        due: &Due<P>,
        ended: Ended,
        has_clients: bool,
        watch: &Watch<P>,
        settle: Span,
    ) {
        let heal = watch.catch_up.healed();
        let nodes = self.world.nodes();
        let live_again = served::<P>(watch, has_clients, settle);
        let mut checks = vec![
            ("live-again", live_again),
            ("catch-up", caught_up(watch, due, nodes, ended.recovered)),
        ];
        let ends = |late: Option<String>| late.map_or(Found::Held, Found::Late);
        let promises = P::promises(self.config);
        if promises.iter().any(|promise| promise.property == CHANGE_OVER) {
            checks.push((CHANGE_OVER, ends(ended.open_change)));
        }
        if let Some(end) = &watch.all_end {
            checks.push((ALL_END, ends(end.open())));
        }
        let unfinished = P::unfinished(&watch.safety.checks, nodes, heal);
        for property in P::ENDINGS {
            let found = unfinished.iter().find(|(broken, _)| broken == property);
            checks.push((property, ends(found.map(|(_, what)| what.clone()))));
        }
        for (property, found) in checks {
            let (verdict, why) = match (found, due) {
                (Found::Held, _) => (Verdict::Holds, String::new()),
                (Found::Open(why), _) => (Verdict::NotJudged, why),
                (Found::Late(_), Due::None(why)) => (Verdict::NotJudged, why.clone()),
                (Found::Late(_), _) if ended.at_limit => {
                    let steps = self.world.steps();
                    let pending = self.world.count_pending();
                    let why = format!(
                        "the run was stopped after {steps} steps, with {pending} events pending"
                    );
                    (Verdict::Unknown, why)
                }
                (Found::Late(what), Due::All) => {
                    (Verdict::Broken, format!("{what} within {settle} after all faults had healed"))
                }
                (Found::Late(what), Due::Some(well))
                    if ["live-again", "catch-up"].contains(&property) =>
                {
                    let names = well.live().map(|(machine, _)| well.identity(machine).to_string());
                    let names = join(&names.collect::<Vec<_>>());
                    let why = format!(
                        "{what} within {settle} after all other faults had healed, although \
                         {names} were well and connected"
                    );
                    (Verdict::Broken, why)
                }
                (Found::Late(_), Due::Some(_)) => {
                    (Verdict::NotJudged, "a fault that never heals affects some nodes".to_owned())
                }
            };
            let at = (verdict == Verdict::Broken).then(|| heal + settle);
            self.add(property, verdict, why, at, None);
        }
    }
}

/// Whether clients were served again.
fn served<P: Protocol>(watch: &Watch<P>, has_clients: bool, settle: Span) -> Found {
    if !has_clients {
        return Found::Open(NO_CLIENTS.to_owned());
    }
    if watch.measures.recovered() {
        return Found::Held;
    }
    let waited = watch.measures.wanting(watch.catch_up.healed() + settle);
    match waited {
        Span::ZERO => {
            Found::Open("no client asked for anything after all faults had healed".to_owned())
        }
        // In less than half of the recovery time, the missing success proves nothing.
        short if short < Span(settle.0 / 2) => {
            Found::Open(format!("clients waited only {} for an answer", short.short()))
        }
        _ => Found::Late("no new operation succeeded".to_owned()),
    }
}

/// Whether all nodes that must recover know what was decided before all faults had healed. If the whole cluster had
/// caught up at any time after that, `recovered` is true.
fn caught_up<P: Protocol>(
    watch: &Watch<P>,
    due: &Due<P>,
    nodes: &Nodes<P>,
    recovered: bool,
) -> Found {
    if !watch.catch_up.has_goal() {
        return Found::Open("no node had decided anything before all faults had healed".to_owned());
    }
    let nodes = match due {
        Due::Some(well) => well,
        _ => nodes,
    };
    let lagging = watch.catch_up.lagging(nodes, P::members(nodes)).filter(|_| !recovered);
    lagging.map_or(Found::Held, Found::Late)
}

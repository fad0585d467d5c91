//! What observes a run.

use super::highlights::Voters;
use crate::description::{Checks, Description};
use crate::protocol::Protocol;
use crate::{DigestDetail, Job};
use checkers::Model;
use checkers::liveness::{AllEnd, CatchUp};
use checkers::model::{ClientAct, ClientCheck, Judged, TimedViolation};
use sim_core::context::Kinds;
use sim_core::drive::replay::{Digest, Recording};
use sim_core::fault::FaultKind;
use sim_core::foreign::describes_later;
use sim_core::history::History;
use sim_core::measure::Measures;
use sim_core::observe::{ClientState, Detail, Lost, Partition};
use sim_core::outcome::Outcome;
use sim_core::premises::Arguments;
use sim_core::reach::Reach;
use sim_core::trace::{Trace, Undescribed};
use sim_core::{
    Cause, Claim, ClientStep, Effect, Fact, FaultStep, NodeId, NodeSet, Nodes, Observer, RequestId,
    Safety, Step, Time, VecMap, Violation,
};

/// All observers of a run.
pub(super) struct Observers<P: Protocol> {
    pub general: Box<General>,
    pub history: History<P::Service>,
    pub safety: P::Safety,
    /// Whether the invariants also see the steps of Byzantine nodes.
    checks_byzantine_nodes: bool,
    pub checks: Checks<P>,
    pub undescribed: Undescribed<P>,
    pub voters: fn(&Nodes<P>) -> Option<NodeSet>,
    /// For services with promises of their own.
    pub client_check: Option<Box<dyn ClientCheck<P::Service>>>,
}

/// The observers whose types do not depend on the protocol.
pub(super) struct General {
    digest: Option<Digest>,
    pub measures: Measures,
    /// The first violation of each invariant.
    pub violations: Vec<TimedViolation>,
    /// The facts behind these violations. Only a run whose trace has details looks them up.
    pub arguments: Option<Arguments>,
    pub catch_up: CatchUp,
    pub order: Order,
    pub voters: Voters,
    /// For protocols with transactions.
    pub all_end: Option<AllEnd>,
    /// What only some runs record.
    pub records: Option<(Option<Trace>, Option<Recording>, Option<Reach>)>,
}

impl General {
    fn new(job: &Job<'_>, in_order: bool, transactions: bool) -> Box<General> {
        let heal = job.plan.heal;
        let extras = job.extras;
        let trace = extras.trace.empty_trace(extras.period);
        let arguments = trace.iter().any(|trace| !trace.is_outline()).then(Arguments::default);
        let recording =
            (extras.digest == DigestDetail::EachStep).then(|| Recording::with(extras.breakpoint));
        let is_recorded = trace.is_some() || recording.is_some() || extras.coverage;
        let records = (trace, recording, extras.coverage.then(Reach::default));

        let mut measures =
            Measures::new(heal).with_sites(sim_core::sites::Sites::of(&job.settings.network));
        if extras.course {
            measures.record_course(&job.settings.network);
        }

        Box::new(General {
            digest: (extras.digest != DigestDetail::Off).then(Digest::default),
            measures,
            violations: Vec::new(),
            arguments,
            catch_up: CatchUp::new(heal, in_order),
            order: Order::default(),
            voters: Voters::default(),
            all_end: transactions.then(|| AllEnd::new(heal)),
            records: is_recorded.then_some(records),
        })
    }

    pub(crate) fn is_tracing(&self) -> bool {
        matches!(self.records, Some((Some(_), ..)))
    }

    #[cold]
    fn report(&mut self, violation: Violation, at: Time, step: u64) {
        if self.violations.iter().all(|known| known.violation.property != violation.property) {
            if let Some(arguments) = &mut self.arguments {
                arguments.conclude(violation.property, step);
            }
            self.violations.push(TimedViolation { violation, at, step });
        }
    }

    /// Prepares for the checks of a step. Returns where to record the step, if a counterexample can show it.
    #[inline(never)]
    fn begin_checks(&mut self, node: NodeId) -> Option<&mut Arguments> {
        let arguments = self.arguments.as_mut()?;
        arguments.begin_step(node);
        matches!(&self.records, Some((Some(trace), ..)) if trace.wants_texts()).then_some(arguments)
    }

    /// Adds the digest and the common measures to the outcome.
    pub(crate) fn finish(&mut self, end: Time, outcome: &mut Outcome) {
        if let Some(digest) = &self.digest {
            (outcome.digest, outcome.waypoints) = (digest.value(), digest.waypoints().to_vec());
        }
        std::mem::replace(&mut self.measures, Measures::new(end)).finish(end, outcome);
    }
}

/// The invariants of a protocol without Byzantine promises expect to see every vote, so hiding a node would make a
/// false violation. Its state is sound, because the world changes only its messages. Only twins have two states.
fn checks_byzantine_nodes(job: &Job<'_>, promises: &[crate::Promise]) -> bool {
    let has_twins = job.plan.faults.iter().any(|planned| planned.fault.kind() == FaultKind::Twins);
    !has_twins
        && promises.iter().flat_map(|promise| &promise.under).all(|kind| !kind.is_byzantine())
}

impl<P: Protocol> Observers<P> {
    pub(crate) fn new(job: &Job<'_>, description: &Description<'_, P>) -> Self {
        let in_order = description.info.decides_in_order;
        Observers {
            general: General::new(
                job,
                in_order,
                matches!(P::Service::judged(), Judged::Transactions(_)),
            ),
            voters: description.voters.or(description.members).unwrap_or(|_| None),
            history: History::default(),
            undescribed: Undescribed::NONE,
            safety: P::Safety::default(),
            checks_byzantine_nodes: checks_byzantine_nodes(job, description.promised()),
            checks: Vec::new(),
            client_check: P::Service::client_check(),
        }
    }
}

impl<P: Protocol> Observers<P> {
    /// Checks the safety properties after a step, and records their violations.
    #[inline]
    fn check_safety(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        let general = &mut *self.general;
        self.safety
            .check(nodes, step, &mut |violation| general.report(violation, step.at, step.number));
        for (property, check) in &mut self.checks {
            if let Some(why) = check.step(nodes, step) {
                general.report(Violation { property, why }, step.at, step.number);
            }
        }
    }

    /// Records what a node has decided and executed in a step, and any change of the voters.
    #[inline]
    fn track_progress(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        let general = &mut *self.general;
        general.catch_up.observe(nodes, step);
        general.all_end.observe(nodes, step);

        for effect in step.effects {
            let Effect::Claim(Claim { group, fact }) = effect else { continue };
            match *fact {
                Fact::Executes { slot, client, number } => {
                    let id = RequestId { client: NodeId::client(client), number };
                    general.order.executes(*group, slot, id);
                }
                Fact::Reconfigures { slot, .. } if slot > general.voters.slot => {
                    general.voters.slot = slot;
                    general.voters.observe(step.at, (self.voters)(nodes));
                }
                _ => {}
            }
        }
        general.order.end_step();
    }
}

/// Each observer gets only the steps that concern it.
impl<P: Protocol> Observer<P> for Observers<P> {
    /// Shows a step of a node to the observers.
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        // The digest, the measures and the history see every step.
        self.general.digest.observe(nodes, step);
        self.general.measures.observe(nodes, step);
        self.history.observe(nodes, step);

        if self.general.arguments.is_some()
            && let Some(arguments) = self.general.begin_checks(step.node)
        {
            arguments.observe(step);
        }

        // Check only honest nodes, because no promise covers what a Byzantine node believes or claims.
        let is_honest = !nodes.is_byzantine(step.machine);
        if is_honest || self.checks_byzantine_nodes {
            self.check_safety(nodes, step);
        }

        // Only a reported fact or a restart changes what a node has decided and executed.
        if is_honest && (step.kinds.any_of(Kinds::CLAIMS) || matches!(step.cause, Cause::Boot)) {
            self.track_progress(nodes, step);
        }

        // The trace also shows the steps of Byzantine nodes.
        self.general.records.observe(nodes, step);
        if const { describes_later::<P>() } && self.general.is_tracing() {
            self.undescribed.keep(step);
        }
    }

    fn client(&mut self, step: &ClientStep<'_, P>) {
        let ClientStep { at, number, client, answered, cause, effects, .. } = *step;
        let general = &mut *self.general;
        general.digest.client(step);
        general.measures.client(step);
        self.history.client(step);
        if let Some(arguments) = &mut general.arguments {
            arguments.begin_step(client);
        }
        self.safety.check_client(step, &mut |violation| general.report(violation, at, number));
        if let Some(check) = &mut self.client_check {
            check.observe(&ClientAct { at, number, client, answered, cause, effects });
        }
        general.records.client(step);
    }

    fn client_state(&mut self, state: &ClientState<'_, P>) {
        self.general.records.client_state(state);
    }

    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        self.general.digest.fault(nodes, step);
        self.general.measures.fault(nodes, step);
        self.safety.fault(nodes, step);
        for (_, check) in &mut self.checks {
            check.fault(step);
        }
        if let Some(check) = &mut self.client_check {
            check.fault(step);
        }
        self.general.records.fault(nodes, step);
    }

    fn sent_late(&mut self, events: std::ops::Range<u64>, step: u64) {
        Observer::<P>::sent_late(&mut self.general.records, events, step);
    }

    fn detail(&mut self, nodes: &Nodes<P>, detail: &Detail<'_>) {
        self.general.records.detail(nodes, detail);
    }

    fn partition(&mut self, cut: &Partition<'_>) {
        Observer::<P>::partition(&mut self.general.measures, cut);
        Observer::<P>::partition(&mut self.general.records, cut);
    }

    fn lost(&mut self, lost: &Lost) {
        self.general.measures.note_loss(lost);
        Observer::<P>::lost(&mut self.general.digest, lost);
        Observer::<P>::lost(&mut self.general.records, lost);
    }

    fn aside(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        self.general.digest.aside(nodes, step);
        self.general.records.aside(nodes, step);
        if const { describes_later::<P>() } && self.general.is_tracing() {
            self.undescribed.keep(step);
        }
    }
}

/// The order in which requests were executed. The first node that executes a slot defines it. A node executes all
/// requests of a slot in one step.
#[derive(Default)]
pub(super) struct Order {
    pub requests: Vec<RequestId>,
    /// By group of processes: the highest slot that was executed in an earlier step.
    slots: VecMap<u16, u64>,
    in_this_step: Option<(u16, u64)>,
}

impl Order {
    fn executes(&mut self, group: u16, slot: u64, id: RequestId) {
        if slot > self.slots.get(&group).copied().unwrap_or(0) {
            self.in_this_step = Some((group, slot));
            self.requests.push(id);
        }
    }

    fn end_step(&mut self) {
        self.slots.extend(self.in_this_step.take());
    }
}

//! Executes the order of the log on the specification, and judges what the history lacks: the answers to watches and to
//! reads at a replica, and the times at which sessions expire.

use super::delivery::Delivery;
use super::expiry::Expiry;
use super::oracle::Oracle;
use super::report::Report;
use crate::properties::{WATCHES_FIRE, is_one_of};
use checkers::model::{ClientAct, ClientCheck, ClientsOf, TimedViolation};
use common::front::FIRST_RENEWAL;
use sim_core::history::Operation;
use sim_core::policy::Watches;
use sim_core::service::CONNECTION;
use sim_core::{
    Answer, ClientCause, ClientEffect, ClientPolicy, CompactSort, Ending, Evidence, FaultStep,
    Highlight, NodeId, Property, Request, RequestId, Service, Settings, Span, Time, VecMap,
};
use std::collections::BTreeMap;

/// Clients take replicas in turn or at random. Chance does not explain this many watches in a row at one of them.
const SAME_REPLICA: u32 = 40;

pub(crate) struct Replay<S: Service> {
    oracle: Option<Box<dyn Oracle<S>>>,
    /// The properties that no other check judges.
    own: &'static [Property],
    watches: Vec<Watch<S>>,
    /// By request: its index in `watches`.
    indices: BTreeMap<RequestId, usize>,
    /// By client: the replica of its newest watch, and how many in a row went there.
    newest: VecMap<NodeId, (NodeId, u32)>,
    nodes: u32,
    /// Whether watches must move from replica to replica.
    moves: bool,
    /// The renewals that bypass the log: by client, the last one, its session and when it was sent.
    renewals: VecMap<NodeId, (RequestId, u64, Time)>,
    /// By session: when its last such renewal was sent that a server confirmed before any fault.
    confirmed: VecMap<u64, Time>,
    first_fault: Time,
    receipts: Vec<Receipt>,
    delivery: Delivery,
    /// The time and the number of the step in which each call started or ended.
    steps: Vec<(Time, u64)>,
    /// Whether the log has executed requests without reporting their order. A user's log need not report it.
    lacks_order: bool,
    report: Report,
}

struct Watch<S: Service> {
    client: NodeId,
    replica: NodeId,
    op: S::Op,
    answers: Vec<S::Reply>,
}

/// The arrival of an answer to a watch.
#[derive(Clone, Copy)]
struct Receipt {
    watch: usize,
    answer: usize,
    revision: Option<u64>,
    at: Time,
    step: u64,
}

/// Splits receipts into those that name a revision and the others. In each list, the one to judge next is last.
fn in_turn(receipts: &[Receipt]) -> (Vec<Receipt>, Vec<Receipt>) {
    let (mut named, others): (Vec<Receipt>, _) =
        receipts.iter().rev().partition(|receipt| receipt.revision.is_some());
    named.compact_sort_by(|a, b| b.revision.cmp(&a.revision));
    (named, others)
}

/// The number of the first of these steps at or after a time.
fn step_at(steps: &[(Time, u64)], at: Time) -> u64 {
    steps.get(steps.partition_point(|step| step.0 < at)).or(steps.last()).map_or(0, |step| step.1)
}

impl<S: Service> Replay<S> {
    pub(crate) fn new(oracle: Option<Box<dyn Oracle<S>>>, own: &'static [Property]) -> Self {
        Replay {
            oracle,
            own,
            watches: Vec::new(),
            indices: BTreeMap::new(),
            newest: VecMap::new(),
            nodes: 0,
            moves: true,
            renewals: VecMap::new(),
            confirmed: VecMap::new(),
            first_fault: Time::NEVER,
            receipts: Vec::new(),
            delivery: Delivery::default(),
            steps: Vec::new(),
            lacks_order: false,
            report: Report::default(),
        }
    }

    fn judge_answer(&mut self, oracle: &dyn Oracle<S>, receipt: Receipt) {
        let Watch { client, replica, op, answers } = &self.watches[receipt.watch];
        let (property, wrong) = oracle.judge_answer(op, &answers[receipt.answer]);
        let why = |wrong| {
            let op = S::show_op(op);
            let answer = S::show_reply(&answers[receipt.answer]);
            format!("{replica} answered \"{op}\" of {client} with \"{answer}\", but {wrong}")
        };
        self.report.advance(receipt.at, receipt.step);
        self.report.judge(property, wrong.map(why));
    }

    fn judge_delivery(&mut self, oracle: &dyn Oracle<S>, watch: RequestId) {
        let Watch { client, replica, op, answers } = &self.watches[self.indices[&watch]];
        let Some(is_served) = oracle.is_served(op, answers) else { return };
        let why = || {
            let op = S::show_op(op);
            let revision = oracle.revision();
            let mistake = if answers.is_empty() {
                "got no answer"
            } else {
                "did not get each change exactly once"
            };
            format!(
                "{replica} reached revision {revision} while \"{op}\" was open there, but {client} {mistake}"
            )
        };
        self.report.judge(WATCHES_FIRE, (!is_served).then(why));
    }

    /// Executes the operations on the specification (`oracle`) in the order of the log, and judges answers and expiries
    /// on the way. Returns false if the order does not explain the replies, which `linearizable` judges.
    fn replay(&mut self, oracle: &mut dyn Oracle<S>, order: &[&Operation<S>]) -> bool {
        // Sort the answers that clients received into those that name a revision, and the others.
        let (mut named, mut others) = in_turn(&self.receipts);
        let mut witnessed = self.delivery.by_witness(self.report.now());
        let mut service = S::default();
        let mut expiry = Expiry::default();

        for operation in order {
            // Judge an answer at the revision that it names, or else before the first operation that was called after
            // it.
            while let Some(receipt) =
                named.pop_if(|receipt| receipt.revision <= Some(oracle.revision()))
            {
                self.judge_answer(oracle, receipt);
            }
            while let Some(receipt) = others.pop_if(|receipt| receipt.at < operation.invoked) {
                self.judge_answer(oracle, receipt);
            }

            // Execute the operation, and give up if the client got another reply.
            let expected = oracle.execute(&operation.op);
            let ended = match &operation.returned {
                Some((_, Ending::Ok(reply))) if *reply != expected => return false,
                Some((at, _)) => *at,
                None => operation.invoked,
            };

            // Execute it on the real service too, to learn which timeouts that has at this point of the log.
            service.apply(&operation.op);
            let timeouts: Vec<Span> = service.timeouts().iter().map(|timeout| timeout.1).collect();
            self.report.advance(operation.invoked, step_at(&self.steps, operation.invoked));

            // Judge an expiry. Count a renewal that bypassed the log only before the first fault, because a fault can
            // keep the leader from learning of it.
            if let Some((session, _)) = oracle.leases().expired
                && let Some(&sent) = self.confirmed.get(&session)
                && self.delivery.delay.is_some()
                && (sent..self.first_fault).contains(&operation.invoked)
            {
                expiry.renew(session, sent);
            }
            expiry.observe(operation.id.client, oracle.leases(), &timeouts, &mut self.report);

            // Judge the watches that this operation is a witness of: its end proves that they had to fire.
            for watch in witnessed.remove(&operation.id).unwrap_or_default() {
                self.report.advance(ended, step_at(&self.steps, ended));
                self.judge_delivery(oracle, watch);
            }
        }

        // Judge the remaining answers in the final state.
        while let Some(receipt) = named.pop().or_else(|| others.pop()) {
            self.judge_answer(oracle, receipt);
        }
        true
    }

    /// Notes a renewal that bypasses the log. A repeated request keeps the time at which it was first sent.
    fn note_renewal(&mut self, client: NodeId, request: &Request<S>, at: Time) {
        let is_new = self.renewals.get(&client).is_none_or(|last| last.0 != request.id);
        let session = S::session(&request.op).filter(|_| is_new);
        self.renewals.extend(session.map(|session| (client, (request.id, session, at))));
    }

    /// Notes a watch that a client opens at the replica `to`. The client must not stay with one replica forever.
    fn note_watch(&mut self, act: &ClientAct<'_, S>, to: NodeId, request: &Request<S>) {
        let client = act.client;
        let (replica, in_a_row) = self.newest.entry(client).or_default();
        *in_a_row = if *replica == to { *in_a_row + 1 } else { 1 };
        *replica = to;
        if self.moves && self.nodes > 1 && *in_a_row == SAME_REPLICA {
            let now = self.report.now();
            self.report.advance(now, act.number);
            let why = format!(
                "{client} opened {SAME_REPLICA} watches in a row at {to}, and none elsewhere"
            );
            self.report.judge(WATCHES_FIRE, Some(why));
        }

        let op = request.op.clone();
        self.indices.insert(request.id, self.watches.len());
        self.watches.push(Watch { client, replica: to, op, answers: Vec::new() });
        self.delivery.watch(request.id, to, act.at);
    }
}

impl<S: Service> ClientCheck<S> for Replay<S> {
    fn configure(&mut self, policy: &ClientPolicy) {
        self.moves = policy.sessions.watches == Watches::Move;
    }
    fn start(&mut self, _: &ClientsOf<S>, settings: &Settings) {
        self.nodes = settings.nodes;
        self.delivery.start(settings);
    }
    /// Records the watches, renewals and calls of a client, for the replay at the end of the run.
    fn observe(&mut self, act: &ClientAct<'_, S>) {
        let Some(oracle) = &self.oracle else { return };
        let at = act.at;
        let step = act.number;
        self.report.set_time(at);

        // Keep the answer to a watch.
        if let Some((_, id)) = act.answered
            && let Some(&watch) = self.indices.get(&id)
        {
            if let ClientCause::Answer(Answer::Done(reply)) = act.cause {
                let answers = &mut self.watches[watch].answers;
                let revision = oracle.revision_of(reply);
                self.receipts.push(Receipt { watch, answer: answers.len(), revision, at, step });
                answers.push(reply.clone());
            } else {
                self.delivery.refuse(id);
            }
        }

        // Keep a renewal that a server confirmed before the first fault. It must delay the expiry of its session.
        if let ClientCause::Answer(Answer::Done(_)) = act.cause
            && let Some((_, id)) = act.answered
            && let Some(&(renewal, session, sent)) = self.renewals.get(&act.client)
            && renewal == id
            && at < self.first_fault
        {
            self.confirmed.insert(session, sent);
        }

        for effect in act.effects {
            match effect {
                ClientEffect::Ask { request, .. } if request.id.number >= FIRST_RENEWAL => {
                    self.note_renewal(act.client, request, at)
                }
                ClientEffect::Ask { to, request }
                    if S::is_watch(&request.op) && request.id.number != CONNECTION =>
                {
                    self.note_watch(act, *to, request)
                }

                // Record the times of calls. A call that ends after a change can prove that a watch had to fire.
                ClientEffect::Invoke { id, op } if !S::is_read(op) => {
                    self.delivery.call(*id, at);
                    self.steps.push((at, step));
                }
                ClientEffect::Return { id, ending } => {
                    let server = match (act.answered, ending) {
                        (Some((server, _)), Ending::Ok(_)) => Some(server),
                        _ => None,
                    };
                    self.lacks_order |= server.is_some();
                    self.delivery.end(*id, server, at);
                    self.steps.push((at, step));
                }
                _ => {}
            }
        }
    }
    fn fault(&mut self, step: &FaultStep<'_>) {
        self.delivery.fault(step);
        self.first_fault = self.first_fault.min(step.at);
    }
    fn on_order(&mut self, order: &[&Operation<S>]) {
        let Some(mut oracle) = self.oracle.take() else { return };
        self.lacks_order &= order.is_empty();
        if self.lacks_order || !self.replay(&mut *oracle, order) {
            self.report = Report::default();
        }
        self.oracle = Some(oracle);
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.report.found()
    }
    fn concerns(&self, property: &str) -> bool {
        let can_judge = self.oracle.is_some() && !self.lacks_order;
        match property {
            _ if property == WATCHES_FIRE.name => can_judge && self.delivery.delay.is_some(),
            _ => can_judge || !is_one_of(property, self.own),
        }
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        self.report.evidence(property)
    }
    fn highlights(&self) -> Vec<Highlight> {
        self.report.highlights()
    }
}

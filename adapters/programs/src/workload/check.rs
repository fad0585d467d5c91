//! Checks what clients see: that enough operations succeed, and that the results fit the workload.

use super::commits::Commits;
use super::{AVAILABLE, COMMITS, EACH_KIND, FINAL_READS, Load, Op, Requests, Workload, history};
use crate::json::Json;
use crate::message::quoted;
use checkers::model::{ClientAct, ClientCheck, ClientsOf, HistoryVerdict, TimedViolation};
use histories::Figure;
use sim_core::history::History;
use sim_core::observe::FaultPhase;
use sim_core::{
    Answer, Chance, ClientCause, ClientEffect, Ending, Evidence, FaultStep, NodeId, Request,
    RequestId, Settings, Span, Time, Violation,
};
use std::cell::RefCell;
use std::collections::BTreeMap;

/// A kind of operation is not served if it never succeeds in this many calls, or in this much waiting.
const CALLS: u64 = 10;
const WAITED: Span = Span::secs(5);

#[derive(Default)]
pub struct Check {
    load: Load,
    healed: Time,
    /// The open operations, with their starts.
    open: BTreeMap<RequestId, (Op, Time)>,
    kinds: BTreeMap<&'static str, Tally>,
    /// The operations that started before all faults had healed.
    all: Tally,
    /// For each node: the operations that it answered count as successes, also if the answer is an error.
    nodes: BTreeMap<NodeId, Tally>,
    /// The node that each client has asked last.
    asked: BTreeMap<NodeId, NodeId>,
    has_faults: bool,
    final_reads: u64,
    commits: Commits,
    wrong_commit: Option<TimedViolation>,
    figures: RefCell<Vec<Figure>>,
}

#[derive(Default)]
struct Tally {
    ended: u64,
    succeeded: u64,
    waited: Span,
    /// The first operation that did not succeed: what happened, and the time and the step of its end.
    first_failure: Option<(String, Time, u64)>,
}

impl Tally {
    fn add(&mut self, failure: Option<&str>, called: Time, act: &ClientAct<'_, Requests>) {
        self.ended += 1;
        self.succeeded += u64::from(failure.is_none());
        self.waited += act.at.since(called);
        if let (None, Some(failure)) = (&self.first_failure, failure) {
            self.first_failure = Some((failure.to_owned(), act.at, act.number));
        }
    }

    fn never_succeeds(&self) -> bool {
        self.succeeded == 0 && (self.ended >= CALLS || self.waited >= WAITED)
    }

    fn violation(&self, property: &'static str, what: &str) -> Option<TimedViolation> {
        let (first, at, step) = self.first_failure.clone()?;
        Some(TimedViolation {
            violation: Violation { property, why: format!("{what}; {first}") },
            at,
            step,
        })
    }
}

/// Operations that fail are then only a consequence, and must not hide the cause.
fn has_broken_node() -> bool {
    crate::run::with(|run| run.last_output.is_some())
}

impl Check {
    fn see_end(&mut self, id: RequestId, ending: &Ending<Json>, act: &ClientAct<'_, Requests>) {
        let Some((op, called)) = self.open.remove(&id) else { return };
        let (failure, is_answered) = match (ending, &act.cause) {
            (Ending::Ok(_), _) => (None, true),
            (_, ClientCause::Answer(Answer::Done(reply))) => {
                (Some(format!("{id} got {}", quoted(&reply.0))), true)
            }
            _ => (Some(format!("{id} got no answer in {}", act.at.since(called))), false),
        };
        let failure = failure.as_deref();
        self.kinds.entry(op.name()).or_default().add(failure, called, act);
        if called <= self.healed {
            self.all.add(failure, called, act);
        }
        if let Some(node) = self.asked.remove(&id.client) {
            self.nodes.entry(node).or_default().add(failure.filter(|_| !is_answered), called, act);
        }
        if let Ending::Ok(result) = ending
            && let Some(why) = self.commits.see_result(&op, result)
        {
            let violation = Violation { property: COMMITS, why: format!("{id} {why}") };
            self.wrong_commit.get_or_insert(TimedViolation {
                violation,
                at: act.at,
                step: act.number,
            });
        }
    }

    fn unserved(&self) -> Option<TimedViolation> {
        if let Some((name, tally)) = self.kinds.iter().find(|(_, tally)| tally.never_succeeds()) {
            return tally
                .violation(EACH_KIND, &format!("no {name} succeeded in {} calls", tally.ended));
        }
        // The followers of a replicated register may ignore clients.
        let must_answer = !self.has_faults && self.load.workload != Workload::LinKv;
        let (node, tally) =
            self.nodes.iter().find(|(_, tally)| must_answer && tally.never_succeeds())?;
        tally.violation(
            EACH_KIND,
            &format!("{node} answered no operation, although no fault occurred"),
        )
    }

    /// The share of the operations that must succeed. Like Maelstrom, `echo` demands all while the nodes are well.
    fn required(&self) -> Option<Chance> {
        let needs_all = self.load.workload == Workload::Echo && !self.has_faults;
        self.load.availability.or(needs_all.then_some(Chance::ALWAYS))
    }

    fn unavailable(&self) -> Option<TimedViolation> {
        let Tally { ended, succeeded, .. } = self.all;
        let is_short =
            |share: &Chance| succeeded * u64::from(Chance::ALWAYS.0) < ended * u64::from(share.0);
        let share = self.required().filter(is_short)?;
        self.all.violation(
            AVAILABLE,
            &format!("{succeeded} of {ended} operations succeeded, and {share} must"),
        )
    }
}

impl ClientCheck<Requests> for Check {
    fn start(&mut self, clients: &ClientsOf<Requests>, settings: &Settings) {
        (self.load, self.healed) = (clients.load.clone(), clients.persists_from);
        self.has_faults = settings.network.loss.0 > 0 || settings.network.corrupt.0 > 0;
    }

    fn fault(&mut self, step: &FaultStep<'_>) {
        self.has_faults |= step.phase == FaultPhase::Strikes;
    }

    fn see(&mut self, act: &ClientAct<'_, Requests>) {
        for effect in act.effects {
            match effect {
                ClientEffect::Invoke { id, op } => {
                    self.open.insert(*id, (op.clone(), act.at));
                    self.final_reads += u64::from(op.is_final());
                }
                ClientEffect::Ask { to, request: Request { op: Op::Wire(body), .. } } => {
                    self.asked.insert(act.client, *to);
                    self.commits.see_request(body);
                }
                ClientEffect::Return { id, ending } => self.see_end(*id, ending, act),
                _ => {}
            }
        }
    }

    fn judge(
        &self,
        history: &History<Requests>,
        budget: u64,
        go_on: &dyn Fn() -> bool,
    ) -> HistoryVerdict {
        let (verdict, figures) = history::judge(&self.load, &history.operations, budget, go_on);
        self.figures.replace(figures);
        verdict
    }

    fn found(&self) -> Vec<TimedViolation> {
        if has_broken_node() {
            return Vec::new();
        }
        [self.unserved(), self.unavailable(), self.wrong_commit.clone()]
            .into_iter()
            .flatten()
            .collect()
    }

    fn concerns(&self, property: &str) -> bool {
        match property {
            _ if has_broken_node() => false,
            AVAILABLE => self.required().is_some(),
            COMMITS => self.load.workload == Workload::Kafka,
            _ => true,
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        match property {
            AVAILABLE => Some(Evidence::new(self.all.ended, "operations")),
            COMMITS => Some(Evidence::new(self.commits.listed, "listed offsets")),
            EACH_KIND => {
                let fewest = self.kinds.values().map(|tally| tally.succeeded).min();
                Some(Evidence::new(fewest.unwrap_or(0), "successes of the rarest kind"))
            }
            FINAL_READS => Some(Evidence::new(self.final_reads, "final reads")),
            _ if property == self.load.demand().0 => Some(Evidence::new(
                self.kinds.values().map(|tally| tally.ended).sum(),
                "operations",
            )),
            _ => None,
        }
    }

    fn counts(&self) -> Vec<(&'static str, u64)> {
        let figures = self.figures.borrow();
        let figure = |name: &str| figures.iter().find(|one| one.name == name).map(|one| one.value);
        let unanswered = self.nodes.values().map(|tally| tally.ended - tally.succeeded).sum();
        let succeeded: u64 = self.kinds.values().map(|tally| tally.succeeded).sum();
        let calls = crate::run::with(|run| run.services.calls);
        let all = [
            ("unanswered", Some(unanswered)),
            ("service-calls", (1_000 * calls).checked_div(succeeded).filter(|_| calls > 0)),
            ("availability", (1_000 * self.all.succeeded).checked_div(self.all.ended)),
            ("stable-median", figure("stable-latency.p50")),
            ("stable-max", figure("stable-latency.max").or(figure("stable-latency"))),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }
}

//! Checks what clients see: that enough operations succeed, and that the results fit the workload.

use super::commits::Commits;
use super::hardness::Hardness;
use super::served::{Blame, End, Served, Tally};
use super::wire::{self, Flaw};
use super::{AVAILABLE, COMMITS, EACH_KIND, FINAL_READS, SAME_STEPS, WELL_FORMED};
use super::{Load, Op, Requests, Workload, history};
use crate::json::{Json, quoted};
use crate::workload::run::{self, Run};
use checkers::model::{ClientAct, ClientCheck, ClientsOf, HistoryVerdict, TimedViolation};
use checkers::safety::locks::{FENCED, Holders, MUTUAL_EXCLUSION};
use histories::Figure;
use serde_json::Value;
use sim_core::fault::FaultKind;
use sim_core::history::History;
use sim_core::observe::FaultPhase;
use sim_core::sorted::VecMap;
use sim_core::{
    Answer, Chance, ClientCause, ClientEffect, Ending, Evidence, Fact, FaultStep, Highlight,
    NodeId, Request, RequestId, Settings, Time, Violation,
};
use std::cell::RefCell;

#[derive(Default)]
pub(crate) struct Check {
    load: Load,
    healed: Time,
    /// The open operation of each client.
    open: VecMap<NodeId, Open>,
    served: Served,
    hardness: Hardness,
    /// The operations that sent a request, and those of them that started before all faults had healed.
    all: Tally,
    in_time: Tally,
    has_faults: bool,
    /// Whether servers have not served since the last fault.
    is_recovering: bool,
    final_reads: u64,
    commits: Commits,
    holders: Holders,
    /// The first violations of `committed-offsets`, `same-steps` and `well-formed`.
    found: Vec<TimedViolation>,
    figures: RefCell<Vec<Figure>>,
}

struct Open {
    id: RequestId,
    op: Op,
    called: Time,
    step: u64,
    /// The request that it waits for: its node, its body, and when it was sent.
    request: Option<(NodeId, Value, Time)>,
}

/// Operations that fail are then only a consequence, and must not hide the cause.
fn has_broken_node() -> bool {
    run::with(|run| run.crash.is_some())
}

fn timed(property: &'static str, why: String, act: &ClientAct<'_, Requests>) -> TimedViolation {
    TimedViolation { violation: Violation { property, why }, at: act.at, step: act.number }
}

impl Check {
    fn report(&mut self, found: TimedViolation) {
        if self.found.iter().all(|known| known.violation.property != found.violation.property) {
            self.found.push(found);
        }
    }

    fn on_request(
        &mut self,
        node: NodeId,
        body: &Value,
        act: &ClientAct<'_, Requests>,
        run: &mut Run,
    ) {
        // An operation sends its second request only if the first one has succeeded.
        self.on_request_end(true, act, run);
        if let Some(open) = self.open.get_mut(&act.client) {
            open.request = Some((node, body.clone(), act.at));
        }
        self.commits.on_request(body);
    }

    fn on_claim(&mut self, fact: &Fact, act: &ClientAct<'_, Requests>) {
        self.holders.advance(act.at, act.number);
        match *fact {
            Fact::Enters { token, .. } => self.holders.enter(
                act.client,
                token,
                self.open.get(&act.client).map(|open| open.step),
            ),
            Fact::Writes { token, .. } => self.holders.write(act.client, token, true),
            Fact::Rejects { token, .. } => self.holders.write(act.client, token, false),
            _ => self.holders.leave(act.client),
        }
    }

    /// Counts the end of the client's request, if it has sent one.
    fn on_request_end(
        &mut self,
        is_ok: bool,
        act: &ClientAct<'_, Requests>,
        run: &mut Run,
    ) -> Option<End> {
        let open = self.open.get_mut(&act.client)?;
        let id = open.id;
        let (node, request, sent) = open.request.take()?;

        // Find the reply to a request that has failed. It may be one without the number of the request.
        let unnumbered = run.clients.unnumbered.remove(&act.client);
        let reply = match &act.cause {
            _ if is_ok => None,
            ClientCause::Answer(Answer::Done(reply)) => Some(reply),
            _ => unnumbered.as_ref(),
        };
        let took = act.at.since(sent);
        let is_answered = is_ok || reply.is_some();

        // A failure counts only in a calm time, after the cluster has recovered. A bad reply may count anyway.
        self.is_recovering &= !is_ok;
        let recovery = &run.recovery;
        let may_fail = recovery.excuses_silence && recovery.calls.contains(&(act.client, sent));
        let blame = if self.hardness.is_calm_since(sent) && !self.is_recovering && !may_fail {
            Blame::Counts
        } else {
            Blame::Excused
        };
        let (failure, blame) = match reply {
            None if is_ok => (None, blame),
            None => (Some(format!("{id} got no answer in {took}")), blame),
            Some(reply) => {
                let (failure, fixed_blame) = self.on_bad_reply(id, node, &request, reply, act, run);
                (Some(failure), fixed_blame.unwrap_or(blame))
            }
        };

        // Count the request for its kind and its node. Leave out a `cas` that the client does not support, and a poll
        // of no log, which asks for nothing.
        let end = End { failure, is_answered, blame, took, at: act.at, step: act.number };
        let is_unsupported = request["type"] == "cas" && run.clients.drawn.lacks_cas;
        let is_empty_poll =
            request["offsets"].as_object().is_some_and(|offsets| offsets.is_empty());
        if !is_unsupported && !is_empty_poll {
            self.served.add(request["type"].as_str().unwrap_or_default(), node, &end);
        }
        Some(end)
    }

    /// Describes an error or a reply of a wrong form. If no fault can excuse it, this also says how it counts.
    fn on_bad_reply(
        &mut self,
        id: RequestId,
        node: NodeId,
        request: &Value,
        reply: &Json,
        act: &ClientAct<'_, Requests>,
        run: &mut Run,
    ) -> (String, Option<Blame>) {
        let body = reply.value();
        let mut failure = format!("{id} got {}", quoted(&reply.0));
        let mut blame = wire::is_permanent(&body).then_some(Blame::Counts);

        // A reply of a wrong form is a mistake of the program, whatever faults have occurred.
        if let Err(flaw) = wire::check_reply(request, &body, run.workload) {
            let asked = quoted(&request.to_string());
            failure = format!("{node} answered {asked} with {}: {flaw}", quoted(&reply.0));
            blame = Some(Blame::Malformed);
            let property = match flaw {
                Flaw::OtherSteps => SAME_STEPS,
                Flaw::Form(_) => WELL_FORMED,
            };
            self.report(timed(property, failure.clone(), act));
        }

        // Keep the last error after the faults, which helps to explain a cluster that does not recover.
        if act.at > self.healed {
            // Quote only the text of an error that comes from a client library.
            let is_of_library = run.cluster().has_libraries() && body["type"] == "error";
            let error = match body["text"].as_str() {
                Some(text) if is_of_library => format!("{id} got {}", quoted(text)),
                _ => failure.clone(),
            };
            if request["type"] != "read" {
                run.clients.last_error_of_write = Some(error.clone());
            }
            run.clients.last_error = Some(error);
        }
        (failure, blame)
    }

    /// Counts the end of an operation and of its last request, and checks the offsets that it shows.
    fn on_end(&mut self, ending: &Ending<Json>, act: &ClientAct<'_, Requests>, run: &mut Run) {
        let is_ok = matches!(ending, Ending::Ok(_));

        // Find out whether the last request was served. A dequeue can succeed although its `ack` has failed.
        let request = self.open.get(&act.client).and_then(|open| open.request.as_ref());
        let ack = request.map(|(_, body, _)| body).filter(|body| body["type"] == "ack");
        let is_served = match (ack, &act.cause) {
            (None, _) => is_ok,
            (Some(ack), ClientCause::Answer(Answer::Done(reply))) => {
                matches!(wire::ending(ack, &reply.value(), run.workload), Ending::Ok(_))
            }
            _ => false,
        };

        // Count the operation. Only those that started before the faults had healed count for the availability.
        let end = self.on_request_end(is_served, act, run);
        let Some(Open { id, op, called, .. }) = self.open.remove(&act.client) else { return };
        self.hardness.end();
        if matches!(ending, Ending::Ok(result) if result.0 == wire::FOUND_OTHER) {
            self.served.mismatches += 1;
        }
        if let Some(end) = &end {
            self.all.add(end, is_ok);
            if called <= self.healed {
                self.in_time.add(end, is_ok);
            }
        }

        // Check the committed offsets that the result shows.
        if let Ending::Ok(result) = ending
            && let Some(why) = self.commits.on_result(&op, result)
        {
            self.report(timed(COMMITS, format!("{id} {why}"), act));
        }
    }

    /// The share of the operations that must succeed. Like Maelstrom, `echo` demands all while the nodes are well.
    fn required(&self) -> Option<Chance> {
        let needs_all = self.load.workload == Workload::Echo && !self.has_faults;
        self.load.availability.or(needs_all.then_some(Chance::ALWAYS))
    }
}

impl ClientCheck<Requests> for Check {
    fn start(&mut self, clients: &ClientsOf<Requests>, settings: &Settings) {
        (self.load, self.healed) = (clients.load.clone(), clients.persists_from);
        self.hardness = Hardness::new(self.healed);
        self.holders.lock = super::lock::LOCK;
        self.has_faults = settings.network.loss.0 > 0 || settings.network.corrupt.0 > 0;
    }

    fn fault(&mut self, step: &FaultStep<'_>) {
        run::with(|run| {
            self.has_faults |= step.phase == FaultPhase::Starts;
            self.is_recovering |=
                step.phase != FaultPhase::NoEffect && run.cluster().must_recover();
            self.hardness.fault(step);
            self.holders.fault(step);
            if step.phase == FaultPhase::Starts && step.kind.is_crash() {
                for client in step.hit.iter().filter(|hit| hit.is_client()) {
                    run.clients.down.insert(*client);
                    run.clients.left.remove(client);
                }
            }
        });
    }

    /// Follows the effects of one step of a client.
    fn observe(&mut self, act: &ClientAct<'_, Requests>) {
        run::with(|run| {
            for effect in act.effects {
                match effect {
                    ClientEffect::Invoke { id, op } => {
                        let open = Open {
                            id: *id,
                            op: op.clone(),
                            called: act.at,
                            step: act.number,
                            request: None,
                        };
                        self.open.insert(act.client, open);
                        self.hardness.invoke(*id, act.at);
                        self.final_reads += u64::from(op.is_final());
                    }
                    ClientEffect::Ask { to, request: Request { op: Op::Wire(body), .. } } => {
                        self.on_request(*to, body, act, run);
                    }
                    ClientEffect::Claim(fact) => self.on_claim(fact, act),
                    ClientEffect::Return { ending, .. } => self.on_end(ending, act, run),
                    _ => {}
                }
            }

            // A request that a client has handed to its program is no effect, but counts like one that it has sent.
            if let Some(node) = run.clients.handed_over.take()
                && let Some(body) = run.clients.asked(act.client).cloned()
            {
                self.on_request(node, &body, act, run);
            }
        });
    }

    fn judge(
        &self,
        history: &History<Requests>,
        budget: u64,
        is_cancelled: &dyn Fn() -> bool,
    ) -> HistoryVerdict {
        let (verdict, figures) = run::with(|run| {
            history::judge(&self.load, &history.operations, budget, is_cancelled, run)
        });
        self.figures.replace(figures);
        verdict
    }

    fn found(&self) -> Vec<TimedViolation> {
        if has_broken_node() {
            return self.holders.found();
        }
        // The followers of a replicated register may ignore clients.
        let unserved = self.served.violation(
            !self.has_faults && self.load.workload != Workload::LinKv,
            self.load.workload.has_final_reads(),
        );
        let unavailable = self.required().and_then(|share| self.in_time.below(share));
        unserved
            .into_iter()
            .chain(unavailable)
            .chain(self.found.iter().cloned())
            .chain(self.holders.found())
            .collect()
    }

    fn concerns(&self, property: &str) -> bool {
        match property {
            _ if has_broken_node() => false,
            _ if [MUTUAL_EXCLUSION.name, FENCED.name].contains(&property) => {
                self.load.workload == Workload::Lock
            }
            AVAILABLE => self.required().is_some(),
            COMMITS => self.load.workload == Workload::Kafka,
            // Replies that only have the right form are no evidence that the program works.
            WELL_FORMED => self.found.iter().any(|found| found.violation.property == WELL_FORMED),
            SAME_STEPS => self.load.workload.has_transactions(),
            _ => true,
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        match property {
            AVAILABLE => {
                Some(Evidence::new(self.in_time.ended, "operations within the time limit"))
            }
            COMMITS => Some(Evidence::new(self.commits.listed, "listed offsets")),
            EACH_KIND => Some(Evidence::new(
                self.served.fewest(),
                "successes of the least successful kind of request",
            )),
            FINAL_READS => Some(Evidence::new(
                self.final_reads + run::with(|run| run.recovery.reads),
                "final reads",
            )),
            _ if self.load.demand().is_some_and(|(own, ..)| own == property)
                || property == SAME_STEPS =>
            {
                Some(Evidence::new(self.all.succeeded, "successful operations"))
            }
            _ => self.holders.evidence(property),
        }
    }

    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        self.holders.excuses(property, kind)
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.holders.highlights()
    }

    fn counts(&self) -> Vec<(&'static str, u64)> {
        let figures = self.figures.borrow();
        let figure = |name: &str| {
            figures.iter().find(|figure| figure.name == name).map(|figure| figure.value)
        };
        let calls = run::with(|run| run.cluster().service_calls());
        let succeeded = self.all.succeeded;
        let all = [
            ("overlap", self.hardness.overlap()),
            ("under-fault", self.hardness.under_fault()),
            ("unanswered", Some(self.served.unanswered())),
            ("service-calls", (1_000 * calls).checked_div(succeeded).filter(|_| calls > 0)),
            ("availability", (1_000 * self.in_time.succeeded).checked_div(self.in_time.ended)),
            (
                "lost-writes",
                figure("lost")
                    .map(|all| all.saturating_sub(figure("lost-unacknowledged").unwrap_or(0)))
                    .or_else(|| run::with(|run| run.recovery.survival.count_lost())),
            ),
            ("stable-median", figure("stable-latency.p50")),
            ("stable-max", figure("stable-latency.max").or(figure("stable-latency"))),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }
}

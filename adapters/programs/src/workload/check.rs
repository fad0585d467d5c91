//! Checks what clients see: that enough operations succeed, and that the results fit the workload.

use super::{AVAILABLE, EACH_KIND, FINAL_READS, Load, Requests, history};
use crate::message::quoted;
use checkers::model::{ClientAct, ClientCheck, ClientsOf, HistoryVerdict, TimedViolation};
use histories::Figure;
use sim_core::history::History;
use sim_core::{
    Answer, Chance, ClientCause, ClientEffect, Ending, Evidence, RequestId, Settings, Span, Time,
    Violation,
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
    /// The name and the start of each open operation.
    open: BTreeMap<RequestId, (&'static str, Time)>,
    kinds: BTreeMap<&'static str, Tally>,
    /// The operations that started before all faults had healed.
    all: Tally,
    final_reads: u64,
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

impl ClientCheck<Requests> for Check {
    fn start(&mut self, clients: &ClientsOf<Requests>, _: &Settings) {
        (self.load, self.healed) = (clients.load.clone(), clients.persists_from);
    }

    fn see(&mut self, act: &ClientAct<'_, Requests>) {
        for effect in act.effects {
            match effect {
                ClientEffect::Invoke { id, op } => {
                    self.open.insert(*id, (op.name(), act.at));
                    self.final_reads += u64::from(op.is_final());
                }
                ClientEffect::Return { id, ending } => {
                    let Some((name, called)) = self.open.remove(id) else { continue };
                    let has_succeeded = matches!(ending, Ending::Ok(_));
                    let failure = || match act.cause {
                        ClientCause::Answer(Answer::Done(reply)) => {
                            format!("{id} got {}", quoted(&reply.0))
                        }
                        _ => format!("{id} got no answer in {}", act.at.since(called)),
                    };
                    let all = (called <= self.healed).then_some(&mut self.all);
                    for tally in all.into_iter().chain([self.kinds.entry(name).or_default()]) {
                        tally.ended += 1;
                        tally.succeeded += u64::from(has_succeeded);
                        tally.waited += act.at.since(called);
                        if !has_succeeded && tally.first_failure.is_none() {
                            tally.first_failure = Some((failure(), act.at, act.number));
                        }
                    }
                }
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
        let is_unserved =
            |one: &Tally| one.succeeded == 0 && (one.ended >= CALLS || one.waited >= WAITED);
        let unserved =
            self.kinds.iter().find(|(_, tally)| is_unserved(tally)).and_then(|(name, tally)| {
                tally.violation(EACH_KIND, &format!("no {name} succeeded in {} calls", tally.ended))
            });
        let Tally { ended, succeeded, .. } = self.all;
        let is_short =
            |share: &Chance| succeeded * u64::from(Chance::ALWAYS.0) < ended * u64::from(share.0);
        let short = self.load.availability.filter(is_short).and_then(|share| {
            self.all.violation(
                AVAILABLE,
                &format!("{succeeded} of {ended} operations succeeded, and {share} must"),
            )
        });
        unserved.into_iter().chain(short).collect()
    }

    fn concerns(&self, property: &str) -> bool {
        !has_broken_node() && (property != AVAILABLE || self.load.availability.is_some())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        match property {
            AVAILABLE => Some(Evidence::new(self.all.ended, "operations")),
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
        let all = [
            ("availability", (1_000 * self.all.succeeded).checked_div(self.all.ended)),
            ("stable-median", figure("stable-latency.p50")),
            ("stable-max", figure("stable-latency.max").or(figure("stable-latency"))),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }
}

//! The checks that see only what clients send and receive, in true time.

mod application;
mod database;
mod duties;
mod progress;
mod recipe;

use super::Places;
use crate::checking::evidence_of;
use crate::consul::Config;
use crate::consul::api::{Call, Direct, Op, Reply};
use crate::consul::catalog::Catalog;
use crate::consul::layout::Dc;
use crate::properties::{APPLICATION_RULES, CALLS_ANSWERED, LOCK_PROGRESS, LOCK_RECIPE};
use checkers::kit::Outages;
use checkers::model::{ClientAct, ClientCheck, ClientsOf, TimedViolation};
use duties::{Duties, Duty};
use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::{
    Answer, ClientCause, ClientEffect, Ending, Evidence, Fact, FaultStep, NodeId, RequestId,
    Settings, Span, Time, VecMap, Violation,
};

/// How often all clients are examined for something that they should have done.
const SWEEP: Span = Span::millis(100);

/// One step of a client that has its options.
struct Act<'a> {
    step: &'a ClientAct<'a, Catalog>,
    config: &'a Config,
    settings: &'a ClientsOf<Catalog>,
    services: u32,
    agent: NodeId,
    dc: Dc,
    database: Option<NodeId>,
    /// The call that ends in this step, with its reply if it succeeded.
    ended: Option<(Open, Option<&'a Reply>)>,
}

/// A call to the servers.
#[derive(Clone, Copy)]
struct Open {
    id: RequestId,
    dc: Dc,
    call: Call,
    at: Time,
}

impl Open {
    /// Whether the worker makes it.
    fn is_for_lock(&self) -> bool {
        matches!(
            self.call,
            Call::Create(_)
                | Call::Renew(_)
                | Call::Destroy(_)
                | Call::Acquire(_)
                | Call::Release(_)
        )
    }
}

impl Act<'_> {
    fn calls(&self) -> impl Iterator<Item = Open> {
        self.step.effects.iter().filter_map(|effect| match *effect {
            ClientEffect::Invoke { id, op: Op::Call(dc, _, call) } => {
                Some(Open { id, dc, call, at: self.step.at })
            }
            _ => None,
        })
    }

    fn sent(&self) -> impl Iterator<Item = (NodeId, Direct)> {
        self.step.effects.iter().filter_map(|effect| match effect {
            ClientEffect::Ask { to, request } => match request.op {
                Op::Direct(direct) => Some((*to, direct)),
                _ => None,
            },
            _ => None,
        })
    }

    fn sends(&self, to: NodeId, direct: Direct) -> bool {
        self.sent().any(|message| message == (to, direct))
    }

    fn replies(&self, id: RequestId, reply: Reply) -> bool {
        self.step.effects.contains(&ClientEffect::Reply { id, reply })
    }

    fn claims(&self, fact: Fact) -> bool {
        self.step.effects.contains(&ClientEffect::Claim(fact))
    }
}

#[derive(Default)]
struct Record {
    has_options: bool,
    has_crashed: bool,
    open: VecMap<RequestId, Open>,
    duties: Duties,
    application: application::Application,
    recipe: recipe::Recipe,
    progress: progress::Progress,
}

impl Record {
    /// Forgets the calls and duties that a crash has ended. The client's old session may still have the lock.
    fn restart(&mut self) {
        let acquires = self.open.values().any(|open| matches!(open.call, Call::Acquire(_)));
        self.progress.restart(acquires);
        self.recipe.restart();
        self.open.clear();
        self.duties.clear();
    }

    /// Removes and returns the call that ends in this step, with its reply if it succeeded.
    fn take_ended<'a>(
        &mut self,
        step: &ClientAct<'a, Catalog>,
    ) -> Option<(Open, Option<&'a Reply>)> {
        step.effects.iter().find_map(|effect| match effect {
            ClientEffect::Return { id, ending: Ending::Ok(reply) } => {
                Some((self.open.remove(id)?, Some(reply)))
            }
            ClientEffect::Return { id, .. } => Some((self.open.remove(id)?, None)),
            _ => None,
        })
    }
}

/// Checks [`CLIENT_PROMISES`].
#[derive(Default)]
pub(crate) struct Clients {
    settings: Option<ClientsOf<Catalog>>,
    config: Option<Config>,
    wait: Span,
    nodes: usize,
    records: Vec<Record>,
    database: database::Database,
    outages: Outages,
    swept: Time,
    /// Only the first violation: after it, the records no longer describe the clients.
    found: Option<TimedViolation>,
}

impl Clients {
    /// Passes a step of a client to the checks of its role: the database, or an application with its worker.
    fn judge(&mut self, step: &ClientAct<'_, Catalog>) -> Result<(), Violation> {
        let client = step.client;
        let count = self.records.len() as u32;
        let Some(settings) = &self.settings else { return Ok(()) };
        let Some(record) = self.records.get_mut(client.index()) else { return Ok(()) };

        // A client starts its work when its agent has sent it the options. Until then, it must keep asking for them.
        let starts = !record.has_options;
        let restarts = std::mem::take(&mut record.has_crashed);
        if starts {
            let ClientCause::Answer(Answer::Done(Reply::Options(config))) = step.cause else {
                if step.effects.iter().any(|effect| matches!(effect, ClientEffect::Ask { .. })) {
                    record.duties.expect(Duty::Greet, step.at + settings.timeout);
                }
                return Ok(());
            };
            self.config.get_or_insert_with(|| (**config).clone());
            record.has_options = true;
            record.duties.clear();
        } else if restarts {
            record.restart();
        }

        // Collect what the checks need to know about this step. The last of several clients is the database.
        let Some(config) = &self.config else { return Ok(()) };
        let ended = record.take_ended(step);
        let places = Places::new(config, self.nodes);
        let database = (count > 1).then(|| NodeId::client(count - 1));
        let act = &Act {
            step,
            config,
            settings,
            services: config.tuning.services,
            agent: places.host(client),
            dc: places.dc(client),
            database,
            ended,
        };
        if database == Some(client) {
            return self.database.check(act);
        }

        // All other clients are applications. Note their new calls, and what they must do after a start.
        let Record { open, duties, application, recipe, progress, .. } = record;
        open.extend(act.calls().map(|call| (call.id, call)));
        progress.observe(act);
        if starts {
            application.read_rules(act);
        }
        if starts || restarts {
            application.start(act, duties);
            recipe.start(act, duties);
        }

        // Report a duty that is overdue, unless the client was stopped. Then judge what it does in this step.
        if !self.outages.was_stopped_since(client, step.at) {
            duties.check_overdue(client, step.at)?;
        }
        application.check(act, duties).and(recipe.check(act, duties))
    }

    fn sweep(&mut self, now: Time) -> Result<(), Violation> {
        if now < self.swept + SWEEP {
            return Ok(());
        }
        self.swept = now;
        self.all()
            .filter(|(client, _)| !self.outages.was_stopped_since(*client, now))
            .try_for_each(|(client, record)| record.duties.check_overdue(client, now))
    }

    fn all(&self) -> impl Iterator<Item = (NodeId, &Record)> {
        (0..).map(NodeId::client).zip(&self.records)
    }
}

impl ClientCheck<Catalog> for Clients {
    fn start(&mut self, clients: &ClientsOf<Catalog>, settings: &Settings) {
        self.settings = Some(clients.alone());
        self.wait = clients.load.longest_wait();
        self.nodes = settings.nodes as usize;
        self.records.resize_with(settings.clients as usize, Record::default);
        self.records.iter_mut().for_each(|record| record.duties.expect(Duty::Greet, Time::ZERO));
    }

    fn observe(&mut self, act: &ClientAct<'_, Catalog>) {
        if let Err(violation) = self.judge(act).and(self.sweep(act.at)) {
            self.found.get_or_insert(TimedViolation { violation, at: act.at, step: act.number });
        }
    }

    fn fault(&mut self, step: &FaultStep<'_>) {
        self.outages.observe(step);
        for client in
            step.hit.iter().filter(|node| node.is_client() && step.phase == FaultPhase::Starts)
        {
            if let Some(record) = self.records.get_mut(client.index()) {
                record.has_crashed |= step.kind.is_crash();
                record.duties.has_own_time |= step.kind == FaultKind::ClockDrift;
            }
        }
    }

    fn found(&self) -> Vec<TimedViolation> {
        Vec::from_iter(self.found.clone())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let sum = |count: fn(&Record) -> u64| self.records.iter().map(count).sum();
        let rows = [
            (APPLICATION_RULES, sum(|record| record.application.steps), "application steps"),
            (LOCK_RECIPE, sum(|record| record.recipe.grants), "grants of the lock"),
            (
                CALLS_ANSWERED,
                sum(|record| record.progress.answers),
                "responses after the faults healed",
            ),
            (
                LOCK_PROGRESS,
                sum(|record| record.progress.uses),
                "uses of the lock after the faults healed",
            ),
        ];
        evidence_of(property, &rows)
    }

    fn unfinished(&self, _: Time) -> Vec<(&'static str, String)> {
        progress::unfinished(self)
    }

    fn extra_time(&self) -> Span {
        self.settings.as_ref().map_or(Span::ZERO, progress::extra_time) + self.wait * 3
    }
}

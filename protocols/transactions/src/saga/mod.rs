//! Sagas: long transactions as sequences of local transactions, each of which can be undone (Garcia-Molina
//! and Salem, "Sagas", SIGMOD 1987; Richardson, "Microservices Patterns", 2018, chapters 3 and 4).
//!
//! A saga consists of the steps T1 to Tn. Each step is a local transaction at a service that has its own
//! data. The saga ends either with all steps done, or with T1 to Tk done and then undone by the compensations
//! Ck to C1. No locks are held between the steps, so no service has to wait for a coordinator that is down.
//! The price is isolation: others see the changes of sagas that have not ended. Two countermeasures reduce
//! this problem. A step reads the data that it depends on again, in its own transaction. And data that a saga
//! has changed can be locked until the saga ends (`locks`).
//!
//! **An example.** An order is created, the card is charged, and the goods are reserved. If the goods are sold out,
//! the charge cannot be rolled back, because it has long been committed. So a refund compensates it, and then the
//! order is cancelled. In between, another client may have seen the charge.
//!
//! **Kinds of steps** (`steps`). Steps before the pivot can be undone. The pivot decides: once it is done,
//! the saga must complete. The steps after it are repeated until they succeed.
//!
//! **Coordination.** Either an orchestrator with a log calls the services (`orchestrator`), and a standby may
//! take over (`fail_over`). Or there is no coordinator, and each service reacts to the events of the others
//! (`choreography`).
//!
//! **Atomicity and idempotence.** A service writes its change, its fence row and its outbox row to disk as
//! one record (`host`). Requests are repeated until they are answered, and events until they are acknowledged
//! (`outbox`). The fence row identifies repeated requests, and steps that arrive after their own
//! compensation.
//!
//! **Cost.** An orchestrated saga of n steps takes 2n messages and n + 2 log entries. If step k is refused,
//! it takes 4k - 2 messages and 2k + 1 log entries. With semantic locks, there is one more log entry for
//! their release, and one request and one answer for each service. A choreographed saga takes n events,
//! or 2k - 1 if step k is refused, and each event is acknowledged.
//!
//! **Promises** are listed in `PROMISES.md`. **Limits.** Sagas are not isolated from each other, as described
//! above. Each service exists only once. While it is down, sagas that need it wait, or are undone when it is
//! back. If a service can never undo a step, or can never run a step after the pivot, its saga never ends.
//!
//! **Roles.** The active orchestrator is the leader. All nodes with services have the same role.
//!
//! **Reading order.** Start with `steps.rs`, and `transfer.rs` as its smallest example. `host.rs` runs and undoes a
//! single step. `orchestrator.rs` joins the steps in one way, and `choreography.rs` with `outbox.rs` in the other.
//! `locks.rs` and `fail_over.rs` are optional parts. The folder `invariants` has the checks that run after each step.

mod bugs;
mod choreography;
mod config;
pub(crate) mod design;
mod fail_over;
mod host;
mod invariants;
mod layout;
mod locks;
mod message;
mod orchestrator;
mod orders;
mod outbox;
pub(crate) mod own;
mod parallel;
mod promises;
mod protocol;
mod questions;
mod record;
mod show;
pub(crate) mod steps;
mod transfer;
mod words;
mod work;

pub use bugs::{Bug, Bugs};
pub use config::{Config, Locks, Style};
pub use steps::{Kind, Sagas, Step, Steps, Why};
#[doc(hidden)]
pub use {
    host::Row,
    layout::Layout,
    message::{Event, Message, Order, SagaId, Verdict},
    record::{Act, Cause, Entry, Lacks, Local, Record, SagaEnding, What},
};

use choreography::Origin;
use design::Design;
use fail_over::Store;
use host::Host;
use orchestrator::Orchestrator;
use outbox::Outbox;
use questions::Question;
use serde::Serialize;
use sim_core::{
    Context, Fact, NodeId, Process, Reporting, Request, RequestId, VecMap, VecSet, Wording,
};
use work::Work;

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[doc(hidden)]
pub enum Timer {
    /// The orchestrator checks for missing answers.
    Resend,
    /// The outbox relay checks for missing acknowledgements.
    Relay,
    /// The watchdog checks for sagas that take too long.
    Watch,
    /// Services have not confirmed that they released semantic locks.
    Free,
    /// The orchestrator's next heartbeat is due.
    Heartbeat,
    /// No heartbeat from the other orchestrator, or no answer from the store.
    Takeover,
    /// A service has finished the work with this number.
    EndOfWork(u32),
}

/// A node: an orchestrator, the store of the log, or a host of services.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Saga<S: Sagas> {
    config: Config,
    bugs: Bugs,
    id: NodeId,
    layout: Layout,
    host: Host<S>,
    outbox: Outbox<S>,
    origin: Origin<S>,
    orchestrator: Option<Orchestrator<S>>,
    store: Option<Store<S>>,
    questions: VecMap<RequestId, Question<S>>,
    /// Completed sagas whose semantic locks are not released yet, with the nodes that still hold them.
    freeing: VecMap<SagaId, VecSet<NodeId>>,
    working: VecMap<u32, Work<S>>,
    #[serde(skip)]
    design: Design,
}

/// A saga's number in facts: the client's number in the upper 32 bits, the request's number in the lower 32
/// bits.
pub(crate) fn number(saga: SagaId) -> u64 {
    (saga.client.index() as u64 + 1) << 32 | u64::from(saga.number)
}

impl<S: Sagas> Process for Saga<S> {
    type Message = Message<S>;
    type Timer = Timer;
    type Record = Record<S>;
    type Service = S;
    type Config = Config;
    const KINDS: &'static [&'static str] = Message::<S>::KINDS;
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .wording(
            Wording::DEFAULT.roles("orchestrator", "service").transaction("saga", S::STEP_NAMES),
        )
        .purpose(Message::purpose)
        .label(Self::label)
        .phrases(words::phrases())
        .steps(|saga| saga.design.0.as_ref().map_or(S::STEP_NAMES, |plan| plan.names()))
        .name(|saga| match &saga.design.0 {
            Some(plan) => {
                saga.layout.name(saga.id, &Vec::from_iter(plan.services.iter().map(String::as_str)))
            }
            None => saga.layout.name(saga.id, S::SERVICE_NAMES),
        });

    fn boot(config: &Config, disk: &[Record<S>], ctx: &mut Context<Self>) -> Self {
        let id = ctx.id();
        let layout = Layout::of::<S>(config, ctx.nodes());
        let orchestrates = layout.orchestrates(id);
        let mut saga = Saga {
            config: config.clone(),
            bugs: Bugs::of(&config.bugs),
            id,
            layout,
            host: Host::default(),
            outbox: Outbox::default(),
            origin: Origin::default(),
            orchestrator: orchestrates.then(|| Orchestrator::new(ctx.now())),
            store: (layout.store() == Some(id)).then(Store::default),
            questions: VecMap::new(),
            freeing: VecMap::new(),
            working: VecMap::new(),
            design: if S::IS_LISTED { Design::of(config) } else { Design::default() },
        };

        disk.iter().for_each(|record| saga.recall(record, ctx));
        saga.start_work(ctx);
        saga
    }

    fn on_message(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        match S::IS_LISTED {
            true => self.begin_work(Work::Message(from, message.clone()), ctx),
            false => self.handle(from, message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Resend => self.check_sagas(ctx),
            Timer::Relay => self.redeliver(ctx),
            Timer::Watch => self.inquire_about_slow_sagas(ctx),
            Timer::Free => self.release_again(ctx),
            Timer::Heartbeat => self.send_heartbeat(ctx),
            Timer::Takeover => self.request_epoch(ctx),
            Timer::EndOfWork(number) => {
                if S::IS_LISTED
                    && let Some(work) = self.working.remove(&number)
                {
                    self.finish_work(work, ctx);
                }
            }
        }
    }

    fn on_request(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        if let Some(reply) = S::unoffered(&request.op) {
            ctx.reply(request.id, reply);
        } else if S::steps(&request.op, self.layout.services).is_empty() {
            self.on_question(request, ctx);
        } else if S::IS_LISTED && self.config.style == Style::Choreographed {
            self.begin_work(Work::Request(request.clone()), ctx);
        } else if self.config.style == Style::Choreographed {
            self.begin_by_first_step(request, ctx);
        } else if self.orchestrator.is_some() {
            self.begin_by_log(request, ctx);
        } else {
            ctx.refuse(request.id, Some(NodeId(0)));
        }
    }

    fn kind(message: &Message<S>) -> usize {
        message.kind()
    }

    fn state_summary(&self) -> String {
        self.show()
    }

    fn size(message: &Message<S>) -> u32 {
        let log = |entries: usize| 64 + 32 * entries as u32;
        match message {
            Message::Acquired { log: sagas, .. } => {
                log(sagas.iter().map(|(_, entries)| entries.len()).sum())
            }
            _ => 64,
        }
    }
}

impl<S: Sagas> Saga<S> {
    /// The options.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The roles of the nodes.
    pub fn layout(&self) -> Layout {
        self.layout
    }

    /// The data of its services.
    pub fn rows(&self) -> &S {
        &self.host.rows
    }

    /// The number of its last local transaction.
    pub fn transactions(&self) -> u64 {
        self.host.last
    }

    /// The sagas that hold semantic locks at this node, once for each lock.
    pub fn marks(&self) -> impl Iterator<Item = SagaId> + '_ {
        self.host.locks.values().copied()
    }

    /// Dispatches a message.
    fn handle(&mut self, from: NodeId, message: &Message<S>, ctx: &mut Context<Self>) {
        match message {
            // A service runs or undoes a step for the orchestrator, which then continues the saga.
            Message::Command(order) => {
                let saga = order.saga;
                let step = order.step;
                let verdict = self.try_step(order, ctx);
                ctx.send(from, Message::Reply { saga, step, verdict });
            }
            Message::Compensate(order) => {
                let saga = order.saga;
                let step = order.step;
                let verdict = self.undo_step(order, Cause { step, why: Why::Late }, ctx);
                ctx.send(from, Message::Compensated { saga, step, verdict });
            }
            Message::Reply { saga, step, verdict } => self.on_reply(*saga, *step, *verdict, ctx),
            Message::Compensated { saga, step, verdict } => {
                self.on_compensated(*saga, *step, *verdict, ctx);
            }

            // Semantic locks.
            Message::Release { saga } => self.on_release(from, *saga, ctx),
            Message::Released { saga } => self.on_released(from, *saga, ctx),

            // Choreography.
            Message::Event(event) => self.on_event(from, event, ctx),
            Message::Ack { number } => self.on_ack(*number, ctx),
            Message::Inquiry(order) => self.on_inquiry(order, ctx),

            // Questions, which each service answers for its part.
            Message::Query { id, op, service } => {
                let id = *id;
                let service = *service;
                let reply = self.look(op, service, ctx);
                ctx.send(from, Message::Part { id, service, reply });
            }
            Message::Part { id, service, reply } => self.on_part(*id, *service, reply, ctx),

            // Fail-over, between the orchestrators and the store.
            Message::Heartbeat { epoch } => {
                let is_sender_active = true;
                self.on_epoch(*epoch, is_sender_active, ctx);
            }
            Message::Acquire { epoch, life } => self.on_acquire(*epoch, from, *life, ctx),
            Message::Acquired { epoch, life, log } => self.on_acquired(*epoch, *life, log, ctx),
            Message::Append { epoch, saga, at, entry } => {
                self.on_append(from, *epoch, *saga, *at, entry, ctx);
            }
            Message::Appended { epoch, saga, at } => self.on_appended(*epoch, *saga, *at, ctx),
            Message::Fenced { epoch, holder } => self.on_fenced(*epoch, *holder, ctx),
        }
    }

    /// Replays one record from disk.
    fn recall(&mut self, record: &Record<S>, ctx: &mut Context<Self>) {
        let now = ctx.now();
        match record {
            // Apply a local transaction again. In a choreography, also restore its event, and the saga that a first
            // step has started.
            Record::Local(local) => {
                self.apply_local(local);
                if self.bugs.on(Bug::MarkForgottenAtBoot) {
                    self.unmark(local.saga);
                }
                if self.config.style == Style::Choreographed {
                    self.restore_event(local, now);
                    if local.step == 1 {
                        self.record_start(local.saga, &local.op, now);
                    }
                }
                self.claim_local(local, ctx);
            }
            Record::Fence { saga, step, key } => {
                self.host.fence.insert((*saga, *step, *key), Row::Tried);
            }
            Record::Confirmed { saga } => self.unmark(*saga),

            // Restore the end of a choreographed saga. If it completed, its locks are held until a later record.
            Record::Over { saga, outcome } => {
                let Some(op) = self.record_outcome(*saga, *outcome) else { return };
                self.claim_outcome(*saga, *outcome, ctx);
                if *outcome == SagaEnding::Completed && self.config.locks != Locks::None {
                    self.freeing.insert(*saga, self.marked_at(&op));
                }
            }

            // Restore what became of the events and of the locks.
            Record::Published { number } => {
                self.forget_event(*number);
            }
            Record::Dead { number } => self.restore_dead_letter(*number, ctx),
            Record::Freed { saga } => {
                self.freeing.remove(saga);
            }

            // Restore the saga log, at the store or at a single orchestrator, and the state of fail-over.
            Record::Logged { saga, entry } => match &mut self.store {
                Some(store) => store.log.entry(*saga).or_default().push(entry.clone()),
                None => self.take(*saga, entry, now),
            },
            Record::Epoch { epoch, holder, life } => {
                if let Some(store) = &mut self.store {
                    store.epoch = *epoch;
                    store.holder = Some((*holder, *life));
                }
            }
            Record::Boot { life } => {
                if let Some(orchestrator) = &mut self.orchestrator {
                    orchestrator.life = *life;
                }
            }
        }
    }

    /// Starts to work after the disk was replayed.
    fn start_work(&mut self, ctx: &mut Context<Self>) {
        // Resume the events, the watchdog and the releases of locks that the disk shows as unfinished.
        self.publish(ctx);
        self.watch(ctx);
        self.release_again(ctx);

        // A single orchestrator continues its sagas at once.
        let Some(orchestrator) = &mut self.orchestrator else { return };
        if self.layout.store().is_none() {
            orchestrator.is_active = true;
            ctx.claim(Fact::Leads { epoch: 1 });
            return self.continue_all(ctx);
        }

        // With fail-over, each start needs its own number, so sync the number before any message is sent.
        orchestrator.life += 1;
        ctx.append(Record::Boot { life: orchestrator.life });
        ctx.sync();

        // The first orchestrator asks the store for an epoch, and the other one stands by.
        if self.id == NodeId(0) {
            return self.request_epoch(ctx);
        }
        ctx.claim(Fact::Follows { epoch: 0 });
        ctx.set_timer(Timer::Takeover, self.config.takeover);
    }
}

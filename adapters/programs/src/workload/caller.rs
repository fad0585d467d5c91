//! A client like those of Maelstrom: it keeps to one node, has one open request, and never sends a request again.

use super::recovery::{Ended, Next, REPEAT, RETRY, Scope, final_read};
use super::wire::{self, Offsets};
use super::{Load, Op, Requests, Workload, lock, pace, queue};
use crate::json::Json;
use crate::workload::operations::Left;
use crate::workload::run::{self, InRun};
use checkers::client::Agenda;
use serde::Serialize;
use serde_json::{Value, json};
use sim_core::{
    Answer, Client, ClientContext, ClientSettings, Ending, NodeId, Request, RequestId,
    Service as _, Span, Time,
};

/// Its only timer: for the next operation, or for the end of the open one.
const TIMER: u32 = 0;

/// How often a client looks whether the servers are ready.
const POLL: Span = Span::millis(10);

type World = ClientContext<Requests>;
pub(super) type Ctx<'a> = InRun<'a, World>;

fn enter(world: &mut World, step: impl FnOnce(&mut Ctx<'_>)) {
    run::with(|run| step(&mut InRun { world, run }));
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Caller {
    settings: ClientSettings<Load>,
    index: u32,
    count: u32,
    /// Its node, before it is reduced to their number. Only the final reads go on to the nodes without a client.
    node: u32,
    agenda: Option<Agenda<Requests>>,
    /// The number of its last request, and of its operations.
    number: u32,
    called: u32,
    last_call: Time,
    /// Whether its next random operation reads, and the next slot for which it has not planned one.
    reads: bool,
    slot: u64,
    /// How many operations in a row did not succeed.
    failures: u32,
    /// When the last update of any client can start.
    last_update: Time,
    open: Option<Open>,
    offsets: Offsets,
    phase: Phase,
    tasks: Tasks,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Open {
    id: RequestId,
    op: Op,
    /// The result of a poll, while its offsets are committed, or a job while it is acknowledged.
    polled: Option<Json>,
}

/// What the client does at its next timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
enum Phase {
    Main,
    Recovery,
    /// It holds the lock with this token, and releases it.
    Holding(u64),
    FinalRead,
    /// It polls all logs from their start, at most until this time if messages are missing.
    FinalPolls(Time),
    Done,
}

/// How far a client is with the tasks of the [recovery](super::recovery).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
enum Tasks {
    Ahead,
    /// With the node of its last one.
    Started(Option<NodeId>),
    Done,
}

/// The number of nodes that clients ask.
fn choices(ctx: &Ctx<'_>) -> u32 {
    ctx.run.cluster().asked(ctx.nodes()).len() as u32
}

impl Caller {
    fn node(&self, ctx: &Ctx<'_>) -> NodeId {
        if let Tasks::Started(Some(node)) = self.tasks {
            return node;
        }
        let asked = ctx.run.cluster().asked(ctx.nodes());
        asked[self.node as usize % asked.len()]
    }

    fn healed(&self) -> Time {
        self.settings.persists_from
    }

    fn set_left(&self, left: Option<Left>, ctx: &mut Ctx<'_>) {
        let node = self.node(ctx);
        match left {
            Some(left) => ctx.run.clients.left.insert(ctx.id(), (node, left)),
            None => ctx.run.clients.left.remove(&ctx.id()),
        };
    }

    /// The start of the next random operation, if they are this far apart on average.
    fn next_start(&mut self, interval: Span, ctx: &mut Ctx<'_>) -> Time {
        let load = &self.settings.load;
        let seed = ctx.run.seed;
        if !(load.bursts && pace::has_bursts(seed) && interval > Span::ZERO) {
            return self.last_call + ctx.rng().within(Span::ZERO, interval * 2);
        }
        let slot = self.slot.max(ctx.now().0 / interval.0);
        self.slot = slot + 1;
        // The stable latency is only as exact as the reads are spread out.
        let is_alone = self.reads && load.workload.is_set();
        pace::start(slot, interval, seed, is_alone, ctx.rng())
    }

    /// Sets the timer for the next operation before the final ones.
    fn plan(&mut self, ctx: &mut Ctx<'_>) {
        // Draw whether the next operation reads: one in two does, or seven in eight if the run mostly reads.
        self.reads = ctx.rng().below(2) == 0;
        if !self.reads && ctx.run.reads_mostly {
            self.reads = ctx.rng().below(4) > 0;
        }
        let pause = self.draw_pause(ctx);

        // The tasks of the recovery may be due first.
        if let Some(pause) = self.until_recovery(pause, ctx) {
            self.phase = Phase::Recovery;
            self.set_left(Some(Left::Work), ctx);
            return ctx.set_timer(TIMER, pause);
        }

        // End the load when the faults heal if final reads follow, because they need a quiet time. Those of sets and
        // counters may be tasks of the recovery instead.
        let workload = self.settings.load.workload;
        let reads_outside_recovery =
            workload.has_final_reads() && !ctx.run.cluster().must_recover();
        let has_final_reads = workload == Workload::Kafka || reads_outside_recovery;
        let ends_at_healing = has_final_reads && self.agenda.is_none();
        let is_late =
            ends_at_healing && pause.is_some_and(|pause| ctx.now() + pause > self.healed());
        let pause = if is_late { self.until_late_read(ctx) } else { pause };

        // Set the timer for the next operation, or else for the final reads.
        self.set_left(has_final_reads.then_some(Left::Work), ctx);
        match pause {
            Some(pause) => ctx.set_timer(TIMER, pause),
            None if has_final_reads => {
                self.phase = Phase::FinalRead;
                let quiet = ctx.run.quiet;
                ctx.world.set_timer(TIMER, (self.last_update + quiet).since(ctx.now()));
            }
            None => ctx.cancel_timer(TIMER),
        }
    }

    /// Draws the pause before the next operation. None means that no operation is left.
    fn draw_pause(&mut self, ctx: &mut Ctx<'_>) -> Option<Span> {
        let ClientSettings { operations, interval, think, .. } = self.settings;
        let pause = match (&self.agenda, interval) {
            (Some(agenda), _) => agenda.wait(ctx.now()),
            _ if operations > 0 && self.called >= operations => None,
            (None, Some(interval)) => Some(self.next_start(interval, ctx).since(ctx.now())),
            (None, None) => Some(think.draw(ctx.rng())),
        };

        // The client repeats no request, so `backoff` delays the next one.
        let backoff = ctx.policy().backoff;
        let min = if self.failures > 0 { backoff.pause(self.failures, ctx.rng()) } else { None };
        pause.map(|pause| pause.max(min.unwrap_or_default()))
    }

    /// The pause before a read after the faults, if this client sends one. Such a read shows how soon the cluster
    /// answers again, so that the quiet time does not count as an outage. The first client sends one, and so does each
    /// client whose last operation has failed.
    fn until_late_read(&self, ctx: &Ctx<'_>) -> Option<Span> {
        let is_first = self.index == 0 && self.last_call <= self.healed();
        let at = (self.healed() + Span::millis(1)).max(self.last_call + RETRY);
        let is_quiet = at.max(ctx.now()) < self.last_update + ctx.run.quiet;
        match (is_first, self.failures) {
            (true, _) => Some((self.healed() + Span::millis(1)).since(ctx.now())),
            (_, 1..) if is_quiet => Some(at.since(ctx.now())),
            _ => None,
        }
    }

    /// The time until its next task, if that comes before the operation after this `pause`.
    fn until_recovery(&self, pause: Option<Span>, ctx: &Ctx<'_>) -> Option<Span> {
        let start = if self.settings.load.workload.has_final_reads() {
            self.last_update
        } else {
            self.healed()
        };
        let is_next = match (self.tasks, &self.agenda) {
            (Tasks::Done, _) => false,
            // A cluster that is down must not get all tasks at once.
            (Tasks::Started(_), _) if self.failures > 1 => return Some(Span(RETRY.0 / 4)),
            (_, Some(agenda)) => agenda.wait(start) != Some(Span::ZERO),
            (_, None) => pause.is_none_or(|pause| ctx.now() + pause > start),
        };
        is_next.then(|| start.since(ctx.now()) + Span::millis(1))
    }

    /// Returns the operation for the next task of the recovery. If none is due, the client waits or leaves it.
    fn next_task(&mut self, ctx: &mut Ctx<'_>) -> Option<Op> {
        let asked = ctx.run.cluster().asked(ctx.nodes());
        self.set_left(None, ctx);

        if self.tasks == Tasks::Ahead {
            self.join_recovery(&asked, ctx);
        }

        let cluster = ctx.run.cluster();
        match ctx.run.recovery.next(ctx.id(), ctx.now(), &asked, cluster) {
            Next::Ask(node, op) => {
                self.tasks = Tasks::Started(Some(node));
                return Some(op);
            }
            Next::Wait(pause) => ctx.set_timer(TIMER, pause),

            // If the tasks have included the final reads, the client is done. Otherwise it goes on with its load.
            Next::Nothing => {
                let workload = self.settings.load.workload;
                let had_final_reads = workload.has_final_reads() && workload != Workload::Kafka;
                if had_final_reads && self.agenda.is_none() {
                    self.phase = Phase::Done;
                } else {
                    self.tasks = Tasks::Done;
                    self.phase = Phase::Main;
                    self.plan(ctx);
                }
            }
        }
        None
    }

    /// Joins the recovery with this client's share of the nodes, and with that of each client that stays down.
    fn join_recovery(&mut self, asked: &[NodeId], ctx: &mut Ctx<'_>) {
        self.tasks = Tasks::Started(None);
        let id = ctx.id();
        let down = ctx.run.clients.down.clone();
        let owners = (0..self.count).map(NodeId::client).cycle().zip(asked);
        let own =
            owners.filter(|(owner, _)| *owner == id || down.contains(owner)).map(|(_, node)| *node);
        ctx.run.recovery.join(id, own, self.last_update + ctx.run.quiet);
        if self.agenda.is_none() {
            ctx.run.recovery.demand_write();
        }
    }

    fn next_op(&mut self, ctx: &mut Ctx<'_>) -> Option<Op> {
        let load = &self.settings.load;
        let is_kafka = load.workload == Workload::Kafka;
        let is_late = load.workload.has_final_reads() && ctx.now() > self.healed();
        Some(match (self.phase, &mut self.agenda) {
            (Phase::Main, Some(agenda)) => agenda.take(ctx)?,
            (Phase::Holding(token), _) => {
                lock::leave(token, ctx);
                self.phase = Phase::Main;
                Op::Release
            }
            (Phase::Recovery, _) => self.next_task(ctx)?,
            (Phase::Main, None) if is_late && is_kafka => Op::Poll,
            (Phase::Main, None) if is_late && load.workload == Workload::Queue => Op::Dequeue,
            (Phase::Main, None) if is_late => Op::Read,
            (Phase::Main, None) => ctx.run.clients.drawn.op(
                load,
                self.reads,
                !self.offsets.is_empty(),
                ctx.world.rng(),
            ),
            (Phase::FinalRead, _) if is_kafka => {
                Op::FinalAssign(ctx.run.clients.sent.keys().copied().collect())
            }
            (Phase::FinalRead, _) => final_read(load.workload),
            (Phase::FinalPolls(_), _) => Op::FinalPoll,
            (Phase::Done, _) => return None,
        })
    }

    /// Starts an operation, and sends its first request.
    fn call(&mut self, op: Op, ctx: &mut Ctx<'_>) {
        if self.phase != Phase::Recovery || ctx.run.cluster().must_recover() {
            self.called += 1;
        }
        self.last_call = ctx.now();
        let id = RequestId { client: ctx.id(), number: self.number + 1 };

        // Record what the run must still wait for.
        if self.tasks != Tasks::Done {
            ctx.run.recovery.on_call(&op);
        }
        if op.is_final() && self.phase != Phase::Recovery {
            self.set_left(Some(Left::FinalRead), ctx);
        } else if ctx.now() <= self.healed() {
            self.set_left(Some(Left::Work), ctx);
        }

        ctx.run.bank.on_call(id, &op);
        ctx.invoke(id, op.clone());
        let node = self.node(ctx);
        ctx.run.cluster().on_call(id, node);
        ctx.run.recovery.survival.on_call(id, node, &op);

        // An operation that needs no request succeeds at once.
        let request = wire::request(&op, self.settings.load.workload, &self.offsets);
        self.open = Some(Open { id, op, polled: None });
        match request {
            Some(body) => self.ask(body, ctx),
            None => {
                self.number += 1;
                self.on_ending(Ending::Ok(Json::default()), ctx);
            }
        }
    }

    fn ask(&mut self, mut body: Value, ctx: &mut Ctx<'_>) {
        self.number += 1;
        body["msg_id"] = self.number.into();
        ctx.run.clients.asked.insert(ctx.id(), body.clone());
        let id = RequestId { client: ctx.id(), number: self.number };
        let node = self.node(ctx);
        let handed_over = ctx.run.cluster().has_libraries().then_some(node);
        ctx.run.clients.handed_over = handed_over;
        ctx.run.clients.exchanges.remove(&ctx.id());
        ctx.ask(node, Request { id, oldest: self.number, op: Op::Wire(body) });
        ctx.set_timer(TIMER, self.settings.timeout);
    }

    /// Handles the end of a request.
    fn on_ending(&mut self, ending: Ending<Json>, ctx: &mut Ctx<'_>) {
        let Some(Open { id, op, polled }) = self.open.take() else { return };
        ctx.run.clients.asked.remove(&ctx.id());

        // Some operations need two requests. `polled` is the result of the first one, while the second is open.
        let ending = match (ending, polled) {
            // The second request of an operation has succeeded. The result is that of the first.
            (Ending::Ok(_), Some(polled)) => Ending::Ok(polled),

            // A job that must be acknowledged needs a second request.
            (Ending::Ok(job), None)
                if op.is_dequeue() && self.settings.load.acks && job.0 != queue::EMPTY =>
            {
                let ack = json!({ "type": "ack", "job": job.value() });
                self.open = Some(Open { id, op, polled: Some(job) });
                return self.ask(ack, ctx);
            }

            // So does a poll that has seen new offsets, because it commits them.
            (Ending::Ok(result), None) => {
                let commits = self.follow_logs(&op, &result, ctx);
                if !commits.is_empty() && op == Op::Poll {
                    self.open = Some(Open { id, op, polled: Some(result) });
                    return self.ask(json!({ "type": "commit_offsets", "offsets": commits }), ctx);
                }
                if op == Op::FinalPoll {
                    self.after_final_poll(commits.is_empty(), ctx);
                }
                Ending::Ok(result)
            }

            // Let the queue judge a failed dequeue. Only a later failure proves that nothing was sent: at the
            // first one, a job can have been on its way over the old connection.
            (ending, job) if op.is_dequeue() => {
                let exchange = ctx.run.clients.exchanges.get(&ctx.id());
                let is_unsent =
                    self.failures > 0 && exchange.is_some_and(|exchange| exchange.is_unsent());
                queue::after_failure(&self.settings.load, ending, job, is_unsent)
            }
            (ending, _) => ending,
        };
        self.end(id, op, ending, ctx);
    }

    /// Handles the end of an operation.
    fn end(&mut self, id: RequestId, op: Op, ending: Ending<Json>, ctx: &mut Ctx<'_>) {
        // The bank and the queue may want a final operation once more, after a pause.
        let again = match &ending {
            _ if ctx.run.workload == Workload::Bank => {
                let is_final = ctx.run.recovery.reads_key(id.client);
                ctx.run.bank.on_end(id, &op, &ending, is_final);
                (is_final && ctx.run.bank.needs_another_read()).then_some(REPEAT)
            }
            Ending::Ok(result) => {
                ctx.run.clients.jobs.on_success(id, &op, result, ctx.now(), ctx.run.last_try)
            }
            _ => None,
        };

        // Report the end to the recovery, and to the choice of later operations. No final read follows the write of a
        // task, or one of a client that has done its tasks.
        let is_owed = self.tasks == Tasks::Ahead;
        ctx.run.recovery.survival.on_end(id, &op, &ending, is_owed);
        if self.tasks != Tasks::Done {
            let node = self.node(ctx);
            let exchange = &ctx.run.clients.exchanges.remove(&ctx.id()).unwrap_or_default();
            let ended =
                Ended { id, node, op: &op, ending: &ending, exchange, at: ctx.now(), again };
            ctx.run.recovery.on_end(&ended);
        }
        self.learn(&op, &ending, ctx);
        self.failures = if matches!(ending, Ending::Ok(_)) { 0 } else { self.failures + 1 };

        self.plan_after(&op, &ending, again, ctx);
        ctx.ret(id, ending);
    }

    /// Decides what follows an operation that has ended. `again` is the pause before it is repeated, if it must be.
    fn plan_after(
        &mut self,
        op: &Op,
        ending: &Ending<Json>,
        again: Option<Span>,
        ctx: &mut Ctx<'_>,
    ) {
        match (op, ending) {
            // The client holds a lock for a while.
            (Op::Acquire, Ending::Ok(token)) => {
                self.phase = Phase::Holding(lock::enter(token, ctx));
                let hold = self.settings.load.hold.draw(ctx.rng());
                ctx.set_timer(TIMER, hold);
            }
            (op, _) if !op.is_final() || self.phase == Phase::Recovery => self.plan(ctx),

            // A final read is the last operation, unless it must be repeated.
            (Op::FinalRead | Op::FinalDequeue, Ending::Ok(_)) => match again {
                Some(pause) => {
                    self.set_left(Some(Left::Work), ctx);
                    ctx.set_timer(TIMER, pause + Span::micros(1));
                }
                None => self.finish(ctx),
            },

            // After the final assignment, the client polls its logs until a deadline.
            (Op::FinalAssign(_), Ending::Ok(_)) => {
                let must_recover = ctx.run.cluster().must_recover();
                let deadline =
                    if must_recover { ctx.run.last_try } else { ctx.now() + ctx.run.quiet };
                self.phase = Phase::FinalPolls(deadline);
                ctx.set_timer(TIMER, Span::micros(1));
            }
            (_, Ending::Ok(_)) => {}

            // A final operation that has failed is tried again.
            _ => ctx.set_timer(TIMER, RETRY),
        }
    }

    /// Lets the end of an operation influence those that are drawn later.
    fn learn(&mut self, op: &Op, ending: &Ending<Json>, ctx: &mut Ctx<'_>) {
        let is_ok = matches!(ending, Ending::Ok(_));
        let ClientSettings { operations, load, .. } = &self.settings;
        let draws_on =
            self.agenda.is_none() && *operations == 0 && !load.workload.has_final_reads();
        if *ending == Ending::Unknown {
            ctx.run.clients.drawn.doubt(op);
        }
        if draws_on {
            *ctx.run.clients.has_succeeded.entry(op.name()).or_default() |= is_ok;
        };
        // Its node may stay down, or may serve only as the leader.
        if draws_on && !is_ok && self.tasks == Tasks::Done && ctx.run.cluster().must_recover() {
            self.node += 1;
        }
        // Without the committed offsets, a client that has no logs yet reads them from their start.
        if !is_ok && matches!(op, Op::Assign(_)) && self.offsets.is_empty() {
            self.follow_logs(op, &Json::default(), ctx);
        }
    }

    /// Updates the offsets after an operation on logs. Returns the highest offsets that a poll has seen.
    fn follow_logs(&mut self, op: &Op, result: &Json, ctx: &mut Ctx<'_>) -> Offsets {
        let mut seen = Offsets::new();
        match op {
            // Remember the highest offset of each log, which the final polls must reach.
            Op::Send { key, .. } => {
                let highest = ctx.run.clients.sent.entry(*key).or_insert(i64::MIN);
                *highest = result.value().as_i64().unwrap_or(0).max(*highest);
            }

            // Only `assign` keeps the client's own offset of a log. Otherwise it starts at the committed one, or at 0.
            Op::Assign(keys) | Op::Resume(keys) | Op::FinalAssign(keys) => {
                let old_offsets = std::mem::take(&mut self.offsets);
                let keeps_own = matches!(op, Op::Assign(_));
                let committed = result.value();
                for key in keys.iter().map(i64::to_string) {
                    let own = if keeps_own { old_offsets.get(&key).copied() } else { None };
                    let offset = own.or(committed[&key].as_i64()).unwrap_or(0);
                    self.offsets.insert(key, offset);
                }
            }

            // The next poll continues after the highest offset of this one.
            Op::Poll | Op::FinalPoll => {
                for (key, log) in result.value().as_object().into_iter().flatten() {
                    let offsets =
                        log.as_array().into_iter().flatten().filter_map(|pair| pair[0].as_i64());
                    let Some(highest) = offsets.max() else { continue };
                    let next = self.offsets.entry(key.clone()).or_default();
                    *next = highest.saturating_add(1).max(*next);
                    seen.insert(key.clone(), highest);
                }
            }
            _ => {}
        }
        seen
    }

    /// The final polls end with an empty one. While messages are missing, they go on for a while.
    fn after_final_poll(&mut self, was_empty: bool, ctx: &mut Ctx<'_>) {
        let lacks =
            |(key, highest): (&i64, &i64)| self.offsets.get(&key.to_string()) <= Some(highest);
        let is_behind = ctx.run.clients.sent.iter().any(lacks);
        let is_over = matches!(self.phase, Phase::FinalPolls(until) if ctx.now() >= until);
        self.set_left(Some(Left::Work), ctx);
        match (was_empty, is_behind) {
            (true, false) => self.finish(ctx),
            (true, true) | (false, false) if is_over => self.finish(ctx),
            (true, true) => ctx.set_timer(TIMER, RETRY),
            (false, _) => ctx.set_timer(TIMER, Span::millis(1)),
        }
    }

    fn finish(&mut self, ctx: &mut Ctx<'_>) {
        if self.node + self.count < choices(ctx) {
            (self.node, self.phase) = (self.node + self.count, Phase::FinalRead);
            self.set_left(Some(Left::Work), ctx);
            return ctx.set_timer(TIMER, Span::micros(1));
        }
        self.phase = Phase::Done;
        self.set_left(None, ctx);
        ctx.cancel_timer(TIMER);
    }
}

impl Client for Caller {
    type Service = Requests;
    type Load = Load;

    const BACKS_OFF: bool = true;

    fn loads() -> Vec<(&'static str, Load)> {
        Workload::every().map(|(name, workload)| (name, Load::of(workload))).collect()
    }
    fn load_complaint(load: &Load) -> Option<String> {
        load.complaint()
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Self {
        let written = settings.written.iter().flatten();
        let updates =
            written.filter(|call| Requests::read_op(&call.op).is_some_and(|op| !op.is_read()));
        Caller {
            settings: settings.alone(),
            index,
            count,
            node: index,
            agenda: Agenda::of(settings, index),
            number: 0,
            called: 0,
            last_call: Time::ZERO,
            reads: false,
            slot: 0,
            failures: 0,
            last_update: updates.map(|update| update.at).fold(settings.persists_from, Time::max),
            open: None,
            offsets: Offsets::new(),
            phase: Phase::Main,
            tasks: if run::with(|run| run.recovery.scope) == Scope::Nothing {
                Tasks::Done
            } else {
                Tasks::Ahead
            },
        }
    }
    fn start(&mut self, world: &mut World) {
        enter(world, |ctx| {
            self.agenda.iter_mut().for_each(|agenda| agenda.start(ctx));
            self.plan(ctx);
        });
    }
    fn can_crash(&self) -> bool {
        run::with(|run| run.cluster().has_libraries())
    }
    /// Only its program has crashed. It keeps its offsets, because the history has no event for their loss.
    fn restart(&mut self, world: &mut World) {
        enter(world, |ctx| {
            ctx.run.clients.down.remove(&ctx.id());
            match self.phase {
                _ if self.open.is_some() => self.on_ending(Ending::Unknown, ctx),
                // The checker has seen the crash of a holder.
                Phase::Main | Phase::Recovery | Phase::Holding(_) => {
                    self.phase = Phase::Main;
                    self.plan(ctx);
                }
                Phase::FinalRead | Phase::FinalPolls(_) => {
                    self.set_left(Some(Left::Work), ctx);
                    let start = self.last_update + ctx.run.quiet;
                    ctx.world.set_timer(TIMER, start.since(ctx.now()));
                }
                Phase::Done => {}
            }
        });
    }
    fn on_answer(&mut self, _: NodeId, id: RequestId, answer: &Answer<Json>, world: &mut World) {
        enter(world, |ctx| {
            let asked =
                ctx.run.clients.asked(ctx.id()).filter(|_| id.number == self.number).cloned();
            if let (Some(request), Answer::Done(reply)) = (asked, answer) {
                self.on_ending(wire::ending(&request, &reply.value(), ctx.run.workload), ctx);
            }
        });
    }
    fn on_timer(&mut self, _: u32, world: &mut World) {
        enter(world, |ctx| {
            if self.open.is_some() {
                return self.on_ending(Ending::Unknown, ctx);
            }
            if !ctx.run.cluster().is_open() {
                return ctx.set_timer(TIMER, POLL);
            }
            if let Some(op) = self.next_op(ctx) {
                self.call(op, ctx);
            }
        });
    }
}

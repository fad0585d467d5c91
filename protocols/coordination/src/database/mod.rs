//! The locks inside one database server: how concurrent transactions stay serializable, and what this costs.
//!
//! **Source.** Gray and Reuter, "Transaction Processing", 1993, chapters 7 and 8.
//!
//! | module | contents |
//! |---|---|
//! | [`rows`], [`workload`] | the data and the transactions of clients |
//! | `transaction` | one transaction, with strict two-phase locking or with optimistic validation |
//! | `table` | the lock table: modes, intention locks, queues |
//! | `deadlock` | prevention and detection |
//! | `invariants`, `protocol`, [`bugs`] | checks, promises and planted bugs |
//!
//! A transaction runs inside the server, like a stored procedure. The server starts an aborted one again after a random
//! pause, until it commits.

pub mod bugs;
pub mod config;
mod deadlock;
mod invariants;
mod protocol;
pub mod rows;
mod table;
mod transaction;
pub mod workload;

use bugs::Bug;
use common::session::{self, Sessions};
use config::{Config, Deadlocks};
use rows::{ReadValues, Rows, Values};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, Process, Request, RequestId, Span, Time, VecMap};
use table::LockTable;
use transaction::{Next, Transaction};

/// The number of a transaction in the order of arrival: a lower one is older. It stays the same in every attempt.
type Age = u64;

/// The server refuses requests while it has this many open transactions.
const CONNECTIONS: usize = 100;

/// The server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Database {
    config: Config,
    values: Values,
    sessions: Sessions<ReadValues>,
    locks: LockTable,
    open: VecMap<Age, Transaction>,
    /// The number of the last attempt. Its upper half counts the starts of the server.
    attempts: u64,
}

/// A record of the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Record {
    /// The server has started.
    Start,
    /// A transaction has committed: its request, its writes, and what it read.
    Commit(Request<Rows>, Values, ReadValues),
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// The next transaction can continue, or has waited too long.
    Continue,
    /// The detector looks for deadlocks.
    Detect,
}

impl Process for Database {
    type Message = ();
    type Timer = Timer;
    type Record = Record;
    type Service = Rows;
    type Config = Config;

    fn boot(config: &Config, disk: &[Record], ctx: &mut Context<Self>) -> Self {
        let values = Default::default();
        let sessions = Default::default();
        let open = Default::default();
        let locks = LockTable::new(config.has(Bug::UpgradeDoesNotWait));
        let mut database =
            Database { config: config.clone(), values, sessions, locks, open, attempts: 0 };
        disk.iter().for_each(|record| database.redo(record));
        ctx.append(Record::Start);
        ctx.sync();
        if config.deadlocks == Deadlocks::Detection {
            ctx.set_timer(Timer::Detect, config.detect_every);
        }
        database
    }

    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}

    fn on_request(&mut self, request: &Request<Rows>, ctx: &mut Context<Self>) {
        if self.is_open(request.id) || session::answer_old(&self.sessions, request.id, ctx) {
            return;
        }
        if self.open.len() >= CONNECTIONS {
            return ctx.refuse(request.id, None);
        }
        self.begin(self.attempts, request.clone(), 0, ctx);
        self.run(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        if timer == Timer::Detect {
            let victims = deadlock::detect(&self.locks.waits_for(), &self.config);
            victims.into_iter().for_each(|victim| self.abort(victim, ctx));
            ctx.set_timer(Timer::Detect, self.config.detect_every);
        }
        self.run(ctx);
    }

    fn state_summary(&self) -> String {
        self.locks.show(|age| self.name(age))
    }
}

impl Database {
    fn is_open(&self, id: RequestId) -> bool {
        self.open.values().any(|open| open.request.id == id)
    }

    fn name(&self, age: Age) -> String {
        self.open
            .get(&age)
            .map_or("an ended transaction".to_owned(), |open| open.request.id.to_string())
    }

    fn redo(&mut self, record: &Record) {
        match record {
            Record::Start => self.attempts += 1 << 32,
            Record::Commit(request, writes, seen) => {
                self.values.extend(writes);
                self.sessions.record(request.id, request.oldest, seen.clone(), 0, u32::MAX);
            }
        }
    }

    /// Lets all transactions continue whose time has come, the oldest first.
    fn run(&mut self, ctx: &mut Context<Self>) {
        loop {
            for age in self.locks.grant() {
                if let Some(open) = self.open.get_mut(&age) {
                    (open.is_waiting, open.due) = (false, ctx.now());
                    ctx.claim(Fact::Acquires { transaction: open.attempt });
                }
            }

            // With a planted bug, an aborted transaction still has locks. Another abort would not free them.
            if let Some(victim) = deadlock::prevent(&self.locks, &self.config)
                && self.open.get(&victim).is_some_and(Transaction::has_started)
            {
                self.abort(victim, ctx);
                continue;
            }

            match self.open.iter().map(|(age, open)| (open.due, *age)).min() {
                Some((due, age)) if due <= ctx.now() => self.step(age, ctx),
                Some((due, _)) if due != Time::NEVER => {
                    return ctx.set_timer(Timer::Continue, due - ctx.now());
                }
                _ => return,
            }
        }
    }

    fn step(&mut self, age: Age, ctx: &mut Context<Self>) {
        let Some(open) = self.open.get_mut(&age) else { return };
        match open.advance(age, &self.values, &mut self.locks, &self.config, ctx.rng()) {
            Next::Busy(time) => open.due = ctx.now() + time,
            Next::Wait => {
                let gives_up = self.config.deadlocks == Deadlocks::Timeout;
                open.is_waiting = true;
                open.due =
                    if gives_up { ctx.now() + self.config.lock_timeout } else { Time::NEVER };
                ctx.claim(Fact::Waits { transaction: open.attempt });
            }
            Next::Abort => self.abort(age, ctx),
            Next::Commit => self.commit(age, ctx),
        }
    }

    /// Starts an attempt. After an abort it pauses first, and the longest pause doubles with each of the first aborts.
    fn begin(&mut self, age: Age, request: Request<Rows>, aborts: u32, ctx: &mut Context<Self>) {
        let longest = self.config.back_off * ((1 << aborts.min(7)) / 2);
        let due = ctx.now() + ctx.rng().within(Span(longest.0 / 4), longest);
        self.attempts += 1;
        self.open.insert(age, Transaction::new(request, self.attempts, aborts, due));
        ctx.claim(Fact::Begins { transaction: self.attempts });
    }

    fn abort(&mut self, age: Age, ctx: &mut Context<Self>) {
        let Some(open) = self.open.remove(&age) else { return };
        self.locks.cancel(age);
        if !self.config.has(Bug::VictimKeepsLocks) {
            self.locks.release(age);
        }
        conclude(open.attempt, false, ctx);
        self.begin(age, open.request, open.aborts + 1, ctx);
    }

    /// The locks can go before the disk has the record, because all later replies wait for it, too.
    fn commit(&mut self, age: Age, ctx: &mut Context<Self>) {
        let Some(Transaction { request, attempt, writes, seen, .. }) = self.open.remove(&age)
        else {
            return;
        };
        let id = request.id;
        let record = Record::Commit(request, writes, seen.clone());
        self.redo(&record);
        self.locks.release(age);
        ctx.append(record);
        ctx.sync();
        conclude(attempt, true, ctx);
        ctx.reply(id, seen);
    }
}

fn conclude(transaction: u64, commits: bool, ctx: &mut Context<Database>) {
    ctx.claim(Fact::Concludes { transaction, commits });
    ctx.claim(Fact::Ends { transaction });
}

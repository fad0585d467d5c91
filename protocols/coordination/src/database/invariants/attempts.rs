//! `retry-rules`: a transaction aborts only for a reason, is repeated until it commits, and gets a complete answer.
//!
//! Clients repeat their requests, which would hide a server that drops transactions or answers.

use super::{Nodes, Step};
use crate::database::config::{Config, Deadlocks};
use crate::database::rows::Statement;
use crate::database::transaction::Transaction;
use crate::database::{Age, Database, Record, Timer};
use crate::locks::checks::require;
use crate::properties::{ALL_END, RETRY_RULES};
use sim_core::{Answer, Cause, Effect, Evidence, Invariant, RequestId, Time, VecMap, Violation};

/// An open transaction after the last step.
#[derive(Clone, Copy)]
struct Open {
    id: RequestId,
    attempt: u64,
    aborts: u32,
    /// The number of commits with writes before the step in which this attempt started.
    writers: u64,
    waits_since: Option<Time>,
}

/// The attempts of all transactions.
#[derive(Default)]
pub struct Attempts {
    /// The oldest first.
    open: Vec<(Age, Open)>,
    /// The committed transactions without an answer, and the number of values that they have read.
    unanswered: VecMap<RequestId, usize>,
    writers: u64,
    wakes: Option<Time>,
    count: u64,
}

impl Attempts {
    fn may_abort(
        &self,
        age: Age,
        before: Open,
        has_detected: bool,
        now: Time,
        config: &Config,
    ) -> bool {
        let has_older = self.open.first().is_some_and(|(oldest, _)| *oldest < age);
        match config.deadlocks {
            _ if config.optimistic => self.writers > before.writers,
            Deadlocks::Ordering | Deadlocks::Ignore => false,
            Deadlocks::WaitDie | Deadlocks::WoundWait => has_older,
            Deadlocks::Detection => has_older && has_detected && before.waits_since.is_some(),
            Deadlocks::Timeout => {
                before.waits_since.is_some_and(|since| now >= since + config.lock_timeout)
            }
        }
    }

    /// Updates what is known of an open transaction, and judges its abort, its wait and its timer.
    fn follow(
        &self,
        (age, open): (Age, &Transaction),
        known: &mut Open,
        (has_detected, now): (bool, Time),
        config: &Config,
    ) -> Result<(), &'static str> {
        let before = *known;
        known.waits_since = open.is_waiting.then(|| before.waits_since.unwrap_or(now));

        // A new attempt means that the last one was aborted. This needs a reason.
        if open.attempt != before.attempt {
            known.attempt = open.attempt;
            known.aborts = before.aborts + 1;
            require(
                self.may_abort(age, before, has_detected, now, config),
                "was aborted without a reason",
            )?;

            // The longest pause doubles with each of the first six aborts.
            let longest = config.back_off * (1 << before.aborts.min(6));
            let pause = open.due - now;
            require(
                (longest.0 / 4..=longest.0).contains(&pause.0),
                "got a wrong pause after its abort",
            )?;
        }

        // With the strategy `timeout`, each wait for a lock must end in time.
        let gives_up = open.is_waiting && config.deadlocks == Deadlocks::Timeout;
        require(
            !gives_up || open.due <= now + config.lock_timeout,
            "waits longer than the lock timeout",
        )?;

        // Only a transaction that waits without a timeout can do without a timer.
        let continues = self.wakes.is_some_and(|at| at <= open.due);
        require(continues || open.is_waiting && !gives_up, "has no timer for its next step")
    }

    /// Follows all open transactions, and compares them with those after the last step. `writers` is the number of
    /// commits with writes before this step. Returns the first mistake, and the transactions that are no longer open.
    fn follow_all(
        &mut self,
        database: &Database,
        writers: u64,
        has_detected: bool,
        now: Time,
    ) -> (Option<(RequestId, &'static str)>, Vec<RequestId>) {
        let mut all = Vec::with_capacity(database.open.len());
        let mut wrong = None;
        let mut gone = Vec::new();

        // Both lists are sorted by age, so one pass finds the earlier state of each transaction.
        let mut earlier = self.open.iter().peekable();
        for (&age, open) in database.open.iter() {
            while let Some((_, older)) = earlier.next_if(|(old_age, _)| *old_age < age) {
                gone.push(older.id);
            }
            let id = open.request.id;
            let before = earlier.next_if(|(old_age, _)| *old_age == age).map(|(_, before)| *before);
            gone.extend(before.map(|before| before.id).filter(|old_id| *old_id != id));

            // Judge the change since the last step.
            let Transaction { attempt, aborts, .. } = *open;
            let mut known =
                before.unwrap_or(Open { id, attempt, aborts, writers, waits_since: None });
            let judged =
                self.follow((age, open), &mut known, (has_detected, now), &database.config);
            wrong = wrong.or(judged.err().map(|mistake| (id, mistake)));

            // Only later writers can justify the abort of a new optimistic attempt.
            if before.is_none_or(|before| before.attempt != attempt) {
                known.writers = writers;
                self.count += 1;
            }
            all.push((age, known));
        }
        gone.extend(earlier.map(|(_, younger)| younger.id));

        self.open = all;
        (wrong, gone)
    }

    /// Returns the transactions that commit in this step.
    fn effects(&mut self, step: &Step<'_>, now: Time) -> Vec<RequestId> {
        let mut committed = Vec::new();
        for effect in step.effects {
            match effect {
                Effect::Append { record: Record::Commit(request, writes, _), .. } => {
                    let rows = |statement: &Statement| {
                        if let Statement::Scan(_) = statement { 32 } else { 1 }
                    };
                    self.unanswered.insert(request.id, request.op.iter().map(rows).sum());
                    self.writers += u64::from(!writes.is_empty());
                    committed.push(request.id);
                }
                Effect::Reply { id, answer: Answer::Done(seen) }
                    if self.unanswered.get(id) == Some(&seen.len()) =>
                {
                    self.unanswered.remove(id);
                }
                Effect::SetTimer { timer: Timer::Continue, after } => {
                    self.wakes = Some(now + *after)
                }
                _ => {}
            }
        }
        committed
    }
}

impl Invariant<Database> for Attempts {
    const PROPERTIES: &'static [&'static str] = &[RETRY_RULES.name];

    /// Checks the aborts, timers and answers of the database after one of its steps.
    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        let Some(database) = nodes.process(step.machine) else { return Ok(()) };

        // A restart ends all transactions, and a timer that has fired is no longer set.
        match step.cause {
            Cause::Boot => *self = Attempts { count: self.count, ..Attempts::default() },
            Cause::Timer(Timer::Continue) => self.wakes = None,
            _ => {}
        }

        let now = nodes.clock(step.machine, step.at);
        let writers = self.writers;
        let committed = self.effects(step, now);
        let has_detected = matches!(step.cause, Cause::Timer(Timer::Detect));
        let (mut wrong, gone) = self.follow_all(database, writers, has_detected, now);

        // The server repeats a transaction until it commits, so only a commit can end it.
        if let Some(id) = gone.into_iter().rfind(|id| !committed.contains(id)) {
            wrong = Some((id, "lost its place without a commit"));
        }

        // Answers may wait for the disk. After that, each commit must have its answer.
        if !nodes.waits_for_disk(step.machine) {
            let unanswered = self.unanswered.keys().next();
            wrong = wrong.or(unanswered.map(|id| (*id, "committed without a complete answer")));
            self.unanswered.clear();
        }

        wrong.map_or(Ok(()), |(id, mistake)| Err(RETRY_RULES.violation(format!("{id} {mistake}"))))
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        [RETRY_RULES.name, ALL_END.name]
            .contains(&property)
            .then(|| Evidence::new(self.count, "attempts of transactions"))
    }
}

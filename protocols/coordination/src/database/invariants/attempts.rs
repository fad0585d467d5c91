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
    fn judge_transaction(
        &self,
        age: Age,
        open: &Transaction,
        known: &mut Open,
        has_detected: bool,
        now: Time,
        config: &Config,
    ) -> Result<(), &'static str> {
        let before = *known;
        known.waits_since =
            if open.is_waiting { Some(before.waits_since.unwrap_or(now)) } else { None };

        // Judge the abort that came before a new attempt. It needs a reason.
        if open.attempt != before.attempt {
            known.attempt = open.attempt;
            known.aborts = before.aborts + 1;
            let has_reason = self.may_abort(age, before, has_detected, now, config);
            require(has_reason, "was aborted without a reason")?;

            // Check the pause before the new attempt. Its maximum doubles with each of the first six aborts.
            let longest = config.back_off * (1 << before.aborts.min(6));
            let shortest = longest.0 / 4;
            let pause = open.due - now;
            let is_in_range = (shortest..=longest.0).contains(&pause.0);
            require(is_in_range, "got a wrong pause after its abort")?;
        }

        // Check that a wait for a lock ends in time, if the strategy is `timeout`.
        let waits_with_timeout = open.is_waiting && config.deadlocks == Deadlocks::Timeout;
        if waits_with_timeout {
            require(open.due <= now + config.lock_timeout, "waits longer than the lock timeout")?;
        }

        // Check that a timer wakes the transaction, unless it waits for a lock without a timeout.
        let has_timer = self.wakes.is_some_and(|at| at <= open.due);
        let waits_for_grant = open.is_waiting && !waits_with_timeout;
        require(has_timer || waits_for_grant, "has no timer for its next step")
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
        let mut still_open = Vec::with_capacity(database.open.len());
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
            if let Some(before) = before
                && before.id != id
            {
                gone.push(before.id);
            }

            // Judge the change since the last step, and keep only the first mistake.
            let Transaction { attempt, aborts, .. } = *open;
            let mut known =
                before.unwrap_or(Open { id, attempt, aborts, writers, waits_since: None });
            let judged =
                self.judge_transaction(age, open, &mut known, has_detected, now, &database.config);
            if let Err(mistake) = judged {
                wrong.get_or_insert((id, mistake));
            }

            // Note the number of writers at the start of an attempt, because only later ones can justify its abort.
            let is_new_attempt = before.is_none_or(|before| before.attempt != attempt);
            if is_new_attempt {
                known.writers = writers;
                self.count += 1;
            }
            still_open.push((age, known));
        }
        gone.extend(earlier.map(|(_, younger)| younger.id));

        self.open = still_open;
        (wrong, gone)
    }

    /// Returns the transactions that commit in this step.
    fn record_effects(&mut self, step: &Step<'_>, now: Time) -> Vec<RequestId> {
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

        // Record the effects of the step, and judge each transaction that is still open.
        let now = nodes.clock(step.machine, step.at);
        let earlier_writers = self.writers;
        let committed = self.record_effects(step, now);
        let has_detected = matches!(step.cause, Cause::Timer(Timer::Detect));
        let (mut wrong, gone) = self.follow_all(database, earlier_writers, has_detected, now);

        // Look for a transaction that is gone without a commit. The server must repeat each one until it commits.
        if let Some(id) = gone.into_iter().rfind(|id| !committed.contains(id)) {
            wrong = Some((id, "lost its place without a commit"));
        }

        // Look for a commit without an answer, unless answers may still wait for the disk.
        if !nodes.waits_for_disk(step.machine) {
            if let Some(id) = self.unanswered.keys().next() {
                wrong.get_or_insert((*id, "committed without a complete answer"));
            }
            self.unanswered.clear();
        }

        match wrong {
            Some((id, mistake)) => Err(RETRY_RULES.violation(format!("{id} {mistake}"))),
            None => Ok(()),
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        [RETRY_RULES.name, ALL_END.name]
            .contains(&property)
            .then(|| Evidence::new(self.count, "transaction attempts"))
    }
}

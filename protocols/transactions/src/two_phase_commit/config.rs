//! The options that a scenario can set.

use super::bugs::Bug;
use crate::saga::design::{Listed, OwnStep};
use harness::Keys;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Span;

common::with_defaults! {
/// The options of two-phase commit.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// What the coordinator presumes about a transaction that is not in its log. `presumed-nothing`: nothing; both
    /// outcomes are logged and acknowledged. `presumed-abort`: aborted; aborts are neither logged nor acknowledged.
    /// `presumed-commit`: committed; commits are not acknowledged, but the participants are logged before the vote.
    pub variant: Variant = Variant::default(),
    /// If true, a participant that only read data skips the second phase and writes nothing to disk.
    pub read_only: bool = true,
    /// If true, a participant that has voted yes and waits for the outcome also asks the other participants
    /// (cooperative termination). If false, it asks only the coordinator.
    pub cooperative: bool = true,
    /// How deadlocks are resolved. `wait-die`: an older transaction waits for a lock, a younger one aborts.
    /// `wound-wait`: an older transaction aborts the younger one that holds the lock, unless that one is in
    /// doubt; a younger one waits. `time-out`: every transaction waits for at most `lock-wait`.
    pub deadlock: Deadlock = Deadlock::default(),
    /// Time that the coordinator waits for a reply before it sends the message again.
    pub retry: Span = Span::millis(100),
    /// How long the coordinator waits for the participants to do their work, and then again for their votes, before
    /// it aborts the transaction.
    pub give_up: Span = Span::secs(1),
    /// Time that a participant waits for PREPARE before it aborts its part of the transaction.
    pub idle: Span = Span::secs(1),
    /// Maximum time that a transaction waits for a lock.
    pub lock_wait: Span = Span::millis(500),
    /// How long a participant waits after its yes vote before it asks for the outcome. It repeats the question at
    /// this interval.
    pub inquire: Span = Span::millis(200),
    /// Number of log records after which a node replaces them by a checkpoint.
    pub checkpoint: u32 = 64,
    /// Maximum number of client sessions that a node keeps to detect retried requests. If there are more, the least
    /// recently used session expires.
    pub sessions: u32 = 1_000,
    /// The steps that each request runs instead of a transaction of the bank, written as for `own-saga` but without
    /// the keys about retries and compensations. `give-up` then limits each step. Default: none.
    pub steps: Vec<OwnStep> = Vec::new(),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

/// The outcome of a transaction that is not in the coordinator's log (Mohan, Lindsay and Obermarck, 1986).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Variant {
    /// None. Both outcomes are logged, sent to all participants and acknowledged.
    PresumedNothing,
    /// Aborted. Aborts are neither logged nor acknowledged.
    #[default]
    PresumedAbort,
    /// Committed. Commits are not acknowledged, but the participants are logged before the vote.
    PresumedCommit,
}

/// How deadlocks are resolved (Rosenkrantz, Stearns and Lewis, "System Level Concurrency Control for
/// Distributed Database Systems", TODS 3(2), 1978).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Deadlock {
    /// An older transaction waits for a lock, a younger one aborts.
    #[default]
    WaitDie,
    /// An older transaction aborts the younger one that holds the lock, unless that one is in doubt. A
    /// younger one waits.
    WoundWait,
    /// Every transaction waits, and aborts after a time limit.
    TimeOut,
}

impl Config {
    /// The first invalid option and how to correct it, if there is one.
    pub fn complaint(&self) -> Option<String> {
        let zero = |span: Span| span == Span::ZERO;
        common::first_complaint(&[
            (zero(self.retry), "retry must be longer than 0s"),
            (zero(self.give_up), "give-up must be longer than 0s"),
            (zero(self.idle), "idle must be longer than 0s"),
            (zero(self.lock_wait), "lock-wait must be longer than 0s"),
            (zero(self.inquire), "inquire must be longer than 0s"),
            (self.checkpoint == 0, "checkpoint must be at least 1"),
            (self.sessions == 0, "sessions must be at least 1"),
        ])
        .or_else(|| {
            let listed = Listed { steps: self.steps.clone(), ..Listed::default() };
            listed.complaint().filter(|_| !self.steps.is_empty())
        })
        .or_else(|| self.steps.iter().find_map(super::orders::complaint))
    }
}

//! The checks of two-phase commit: the conditions AC1 to AC5 of atomic commitment (Bernstein, Hadzilacos and
//! Goodman, 1987, section 7.3), locks, logs, and answers.
//!
//! | property | checker |
//! |---|---|
//! | each transaction has one final outcome (AC1, AC2) | [`AtomicCommitment`] |
//! | it commits if and only if all votes are yes (AC3, AC4) | `votes` |
//! | data of transactions in doubt stays locked | [`doubts`] |
//! | log records are on disk before messages are sent | [`write_ahead`] |
//! | participants and clients get correct answers | [`answers`] |
//! | no money appears or disappears | [`money`](checkers::safety::money) |
//!
//! That every transaction ends (AC5) is a liveness property: `all-end`.

pub mod answers;
pub mod doubts;
pub(super) mod durable;
pub(super) mod duties;
pub mod premises;
mod votes;
pub mod write_ahead;

use super::TwoPhaseCommit;
use super::message::Tx;
use answers::{NeverAlone, Presumption, ToldTheTruth};
use checkers::safety::{AtomicCommitment, AuditsAddUp, ConservesMoney, Teller};
use doubts::InDoubtLocks;
use std::collections::BTreeMap;
use votes::Votes;
use write_ahead::{ForgottenWhenAllKnow, WriteAhead};

type Nodes = sim_core::Nodes<TwoPhaseCommit>;
type Step<'a> = sim_core::Step<'a, TwoPhaseCommit>;

/// All checks of two-phase commit.
pub type Invariants = (
    AtomicCommitment,
    Votes,
    InDoubtLocks,
    WriteAhead,
    ForgottenWhenAllKnow,
    Presumption,
    ToldTheTruth,
    NeverAlone,
    AuditsAddUp,
    ConservesMoney,
);

impl Teller for TwoPhaseCommit {
    fn surplus(&self) -> Option<i64> {
        match self {
            TwoPhaseCommit::Coordinator(node) => node.open().next().is_none().then_some(0),
            TwoPhaseCommit::Participant(node) => node.is_idle().then(|| node.bank().surplus()),
        }
    }
}

/// Maximum number of transactions that a check remembers. Older ones are not checked.
const TRANSACTIONS: usize = 1 << 14;

/// Data about each of the last transactions.
#[derive(Clone, Debug, Default)]
struct Past<T>(BTreeMap<Tx, T>);

impl<T: Default> Past<T> {
    fn of(&mut self, tx: Tx) -> &mut T {
        if self.0.len() >= TRANSACTIONS && !self.0.contains_key(&tx) {
            self.0.pop_first();
        }
        self.0.entry(tx).or_default()
    }

    /// Whether this transaction is older than all that are remembered.
    fn has_forgotten(&self, tx: Tx) -> bool {
        self.0.len() >= TRANSACTIONS
            && self.0.first_key_value().is_some_and(|(first, _)| tx < *first)
    }
}

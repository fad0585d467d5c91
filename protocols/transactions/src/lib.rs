//! Transactions across several nodes: two-phase commit and sagas.

pub mod saga;
pub mod two_phase_commit;

use checkers::model::bank::Bank;
use checkers::model::orders::Orders;
use harness::{Catalogue, family};

/// The protocols of this crate.
#[inline]
pub fn all() -> Catalogue {
    family! {
        "two-phase-commit" => two_phase_commit::TwoPhaseCommit; is explored,
        "saga" => saga::Saga<Orders>; is explored,
        "saga-choreographed" => saga::Saga<Orders> as "sagas without an orchestrator: services react to events"
            with saga::Config::choreographed; is explored,
        "saga-transfer" => saga::Saga<Bank> as "bank transfers as sagas"; is explored,
        "own-saga" => saga::Saga<saga::own::Effects> as "a saga whose steps you list, to test your own design"
            with saga::own::defaults; accepts saga::design::EXTENSION,
    }
}

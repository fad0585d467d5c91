//! The properties that two-phase commit promises. They are the same for all variants.

use checkers::properties;
use sim_core::Property;

pub(super) const OUTCOMES_AGREE: Property = properties::OUTCOMES_AGREE
    .means("all nodes that finish a transaction finish it with the same outcome (AC1)");
pub(super) const OUTCOME_STANDS: Property = properties::OUTCOME_STANDS
    .means("a node never reverses the outcome of a transaction, even after a crash (AC2)");
pub(super) const COMMIT_NEEDS_EVERY_YES: Property = Property::safety(
    "commit-needs-every-yes",
    "a transaction commits only if every site voted yes (AC3)",
);
pub(super) const YES_OF_ALL_COMMITS: Property = Property::safety(
    "yes-of-all-commits",
    "a transaction commits if all votes are yes and arrive in time (AC4)",
);
pub(super) const IN_DOUBT_LOCKS: Property = Property::safety(
    "in-doubt-locks",
    "other transactions cannot read or write data of a transaction that is in doubt",
);
pub(super) const WRITE_AHEAD: Property = Property::safety(
    "write-ahead",
    "a node syncs the log records that a message depends on before it sends the message",
);
pub(super) const FORGOTTEN_WHEN_ALL_KNOW: Property = Property::safety(
    "forgotten-when-all-know",
    "while a participant is in doubt, the coordinator remembers every outcome that differs from the presumed one",
);
pub(super) const PRESUMPTION: Property = Property::safety(
    "presumption",
    "all nodes that ask for the outcome of a transaction get the same answer",
);
pub(super) const TOLD_THE_TRUTH: Property = Property::safety(
    "told-the-truth",
    "a client gets a success answer if and only if the transaction committed",
);
pub(super) const RUNS_ONCE: Property = Property::safety(
    "runs-once",
    "a request is executed at most once, even if it is sent several times",
);
pub(super) const NEVER_ALONE: Property =
    Property::safety("never-alone", "a participant that is in doubt never decides by itself");
pub(super) const AUDITS_ADD_UP: Property =
    properties::AUDITS_ADD_UP.means("every audit finds the full amount of money");
pub(super) const CONSERVES_MONEY: Property = properties::CONSERVES_MONEY
    .means("when no transaction is open, the accounts hold the full amount of money");
pub(super) const SERIALIZABLE: Property = properties::SERIALIZABLE.means(
    "transactions on lists are strictly serializable: each takes effect at one instant between call and return",
);
pub(super) const LIVE_AGAIN: Property = properties::LIVE_AGAIN.means(
    "after all faults have healed and every node is up, new transactions commit within the time limit",
);
pub(super) const ALL_END: Property = properties::ALL_END
    .means("after all nodes are up again, every transaction ends and releases its locks (AC5)");

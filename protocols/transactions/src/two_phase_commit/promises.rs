//! The properties that two-phase commit promises. They are the same for all variants.

use checkers::properties;
use sim_core::Property;

pub(super) const OUTCOMES_AGREE: Property =
    properties::OUTCOMES_AGREE.means("no transaction commits on one node and aborts on another");
pub(super) const OUTCOME_STANDS: Property = properties::OUTCOME_STANDS
    .means("a node never reverses a commit or an abort, even after a crash");
pub(super) const COMMIT_NEEDS_EVERY_YES: Property = Property::safety(
    "commit-needs-every-yes",
    "a transaction commits only if every participant voted yes",
);
pub(super) const YES_OF_ALL_COMMITS: Property = Property::safety(
    "yes-of-all-commits",
    "a transaction commits if all votes are yes and arrive in time",
);
pub(super) const IN_DOUBT_LOCKS: Property = Property::safety(
    "in-doubt-locks",
    "a prepared transaction keeps its locks until its outcome is known",
);
pub(super) const WRITE_AHEAD: Property =
    Property::safety("write-ahead", "a message is sent only after its log records are on disk");
pub(super) const FORGOTTEN_WHEN_ALL_KNOW: Property = Property::safety(
    "forgotten-when-all-know",
    "the coordinator keeps an outcome while a participant still needs it",
);
pub(super) const PRESUMPTION: Property =
    Property::safety("presumption", "all nodes that ask about a transaction get the same outcome");
pub(super) const TOLD_THE_TRUTH: Property = Property::safety(
    "told-the-truth",
    "a client hears of success exactly if its transaction committed",
);
pub(super) const RUNS_ONCE: Property = Property::safety(
    "runs-once",
    "a request is executed at most once, even if it is sent several times",
);
pub(super) const NEVER_ALONE: Property =
    Property::safety("never-alone", "a participant that voted yes never decides on its own");
pub(super) const AUDITS_ADD_UP: Property =
    properties::AUDITS_ADD_UP.means("every read of all accounts finds the correct total");
pub(super) const CONSERVES_MONEY: Property =
    properties::CONSERVES_MONEY.means("the accounts add up whenever no transaction is in progress");
pub(super) const SERIALIZABLE: Property = properties::SERIALIZABLE
    .means("transactions on lists appear to run one at a time, in real-time order");
pub(super) const LIVE_AGAIN: Property = properties::LIVE_AGAIN.means(
    "after all faults have healed and every node is up, new transactions commit within the time limit",
);
pub(super) const ALL_END: Property = properties::ALL_END
    .means("once all nodes are up, every transaction ends and releases its locks");

//! The properties that splitbrain checks itself, for every protocol or with one of its invariants.
//! [`Property::means`] gives one of them the words of a protocol.

use sim_core::Property;

/// Checked for every service whose clients see single operations.
pub const LINEARIZABLE: Property = Property::safety(
    "linearizable",
    "operations appear atomic, in an order that respects real time",
);
/// Checked for every service whose clients see transactions.
pub const SERIALIZABLE: Property =
    Property::safety("serializable", "one order of the transactions explains all that they read");
/// Checked in every run, and always promised.
pub const NO_PANIC: Property =
    Property::safety("no-panic", "the code of the protocol does not panic");
/// Checked in every run with clients.
pub const LIVE_AGAIN: Property =
    Property::liveness("live-again", "after all faults have healed, new requests succeed in time");
/// Checked in every run in which nodes claim [`Fact::Decides`](sim_core::Fact::Decides).
pub const CATCH_UP: Property = Property::liveness(
    "catch-up",
    "after all faults have healed, every live node learns all that was decided",
);
/// Checked for every service with transactions.
pub const ALL_END: Property =
    Property::liveness("all-end", "after all faults have healed, every transaction ends");
/// Checked for every bank, with an audit after the run.
pub const TOLD_THE_TRUTH: Property = Property::safety(
    "told-the-truth",
    "the final balances follow from the acknowledged transfers and some of the unknown ones",
);
/// Checked together with [`TOLD_THE_TRUTH`].
pub const RUNS_ONCE: Property =
    Property::safety("runs-once", "a transfer takes effect at most once");
/// Checked for every election with clients, which ask each node after the run.
pub const LEADER_AGAIN: Property = Property::liveness(
    "leader-again",
    "after the faults, all live nodes name the same live leader",
);
/// Checked for every protocol whose members can change.
pub const CHANGE_OVER: Property = Property::liveness(
    "change-over",
    "after all faults have healed, every membership change is completed or dropped",
);

/// Checked by [`SingleLeader`](crate::safety::SingleLeader).
pub const SINGLE_LEADER: Property =
    Property::safety("single-leader", "an epoch has at most one leader");
/// Checked by [`Agreement`](crate::safety::Agreement).
pub const AGREEMENT: Property =
    Property::safety("agreement", "two nodes never decide different values for one slot");
/// Checked by [`ExactlyOnce`](crate::safety::ExactlyOnce).
pub const EXACTLY_ONCE: Property =
    Property::safety("exactly-once", "a request that a client repeats is executed only once");
/// Checked by [`AtomicCommitment`](crate::safety::AtomicCommitment).
pub const OUTCOMES_AGREE: Property =
    Property::safety("outcomes-agree", "no node commits a transaction that another one aborts");
/// Checked by [`AtomicCommitment`](crate::safety::AtomicCommitment).
pub const OUTCOME_STANDS: Property =
    Property::safety("outcome-stands", "a node never changes the outcome of a transaction");
/// Checked by [`AuditsAddUp`](crate::safety::AuditsAddUp).
pub const AUDITS_ADD_UP: Property =
    Property::safety("audits-add-up", "a read of all accounts sees the total amount of money");
/// Checked by [`ConservesMoney`](crate::safety::ConservesMoney).
pub const CONSERVES_MONEY: Property =
    Property::safety("conserves-money", "transactions neither create nor destroy money");
/// Checked by [`LeadersAgree`](crate::safety::LeadersAgree).
pub const LEADERS_AGREE: Property =
    Property::safety("leaders-agree", "in a calm period, all live nodes name the same leader");
/// Checked by `OneLeader`.
pub const ONE_LEADER: Property = Property::safety(
    "one-leader",
    "two nodes never lead at the same time, unless one of them has just restarted",
);
/// Checked by [`HighestLeads`](crate::safety::HighestLeads).
pub const HIGHEST_LEADS: Property =
    Property::safety("highest-leads", "in a calm period, the highest live node leads");
/// Checked by [`NoLowerLeader`](crate::safety::NoLowerLeader).
pub const NO_LOWER_LEADER: Property =
    Property::safety("no-lower-leader", "no node accepts a leader that is lower than itself");
/// Checked by [`TruthfulAnswers`](crate::safety::TruthfulAnswers).
pub const TRUTHFUL_ANSWERS: Property =
    Property::safety("truthful-answers", "a node gives clients the name of its own leader");
/// Checked for the parts of the state that a protocol declares with `Description::durable`.
pub const DURABLE_STATE: Property = Property::safety(
    "durable-state",
    "a node that restarts from all of its writes has the durable state that it had before",
);

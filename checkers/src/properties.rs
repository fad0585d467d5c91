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
    Property::safety("serializable", "transactions appear to run one after another");
/// Checked in every run, and always promised.
pub const NO_PANIC: Property = Property::safety("no-panic", "the protocol's code does not panic");
/// Checked in every run with clients.
pub const LIVE_AGAIN: Property =
    Property::liveness("live-again", "after the faults heal, new requests succeed in time");
/// Checked in every run in which nodes claim [`Fact::Decides`](sim_core::Fact::Decides).
pub const CATCH_UP: Property = Property::liveness(
    "catch-up",
    "after the faults heal, every live node learns all decided values",
);
/// Checked for every service with transactions.
pub const ALL_END: Property =
    Property::liveness("all-end", "after the faults heal, every transaction commits or aborts");
/// Checked for every bank, with an audit after the run.
pub const TOLD_THE_TRUTH: Property = Property::safety(
    "told-the-truth",
    "the final balances match what clients were told about their transfers",
);
/// Checked together with [`TOLD_THE_TRUTH`].
pub const RUNS_ONCE: Property =
    Property::safety("runs-once", "a transfer takes effect at most once");
/// Checked for every election with clients, which ask each node after the run.
pub const LEADER_AGAIN: Property = Property::liveness(
    "leader-again",
    "after the faults heal, all live nodes name the same live leader",
);
/// Checked for every protocol whose members can change.
pub const CHANGE_OVER: Property = Property::liveness(
    "change-over",
    "after the faults heal, every membership change completes or is dropped",
);

/// Checked by [`SingleLeader`](crate::safety::SingleLeader).
pub const SINGLE_LEADER: Property =
    Property::safety("single-leader", "each epoch (term, ballot or view) has at most one leader");
/// Checked by [`Agreement`](crate::safety::Agreement).
pub const AGREEMENT: Property =
    Property::safety("agreement", "two nodes never decide different values for the same log slot");
/// Checked by [`ExactlyOnce`](crate::safety::ExactlyOnce).
pub const EXACTLY_ONCE: Property = Property::safety(
    "exactly-once",
    "a request is executed only once, even if the client retries it",
);
/// Checked by [`AtomicCommitment`](crate::safety::AtomicCommitment).
pub const OUTCOMES_AGREE: Property =
    Property::safety("outcomes-agree", "no node commits a transaction that another one aborts");
/// Checked by [`AtomicCommitment`](crate::safety::AtomicCommitment).
pub const OUTCOME_STANDS: Property =
    Property::safety("outcome-stands", "a node never reverses its decision to commit or abort");
/// Checked by [`AuditsAddUp`](crate::safety::AuditsAddUp).
pub const AUDITS_ADD_UP: Property =
    Property::safety("audits-add-up", "a read of all accounts always sums to the opening total");
/// Checked by [`ConservesMoney`](crate::safety::ConservesMoney).
pub const CONSERVES_MONEY: Property =
    Property::safety("conserves-money", "transactions neither create nor destroy money");
/// Checked by [`LeadersAgree`](crate::safety::LeadersAgree).
pub const LEADERS_AGREE: Property = Property::safety(
    "leaders-agree",
    "once an election has had time to finish, live nodes agree on the leader",
);
/// Checked by `OneLeader`.
pub const ONE_LEADER: Property =
    Property::safety("one-leader", "two nodes never lead at once, unless one has just restarted");
/// Checked by [`HighestLeads`](crate::safety::HighestLeads).
pub const HIGHEST_LEADS: Property = Property::safety(
    "highest-leads",
    "once an election has had time to finish, the highest live node leads",
);
/// Checked by [`NoLowerLeader`](crate::safety::NoLowerLeader).
pub const NO_LOWER_LEADER: Property = Property::safety(
    "no-lower-leader",
    "no node follows a leader with a lower number than its own",
);
/// Checked by [`TruthfulAnswers`](crate::safety::TruthfulAnswers).
pub const TRUTHFUL_ANSWERS: Property =
    Property::safety("truthful-answers", "a node tells clients the leader that it really follows");
/// Checked for the parts of the state that a protocol declares with `Description::durable`.
pub const DURABLE_STATE: Property = Property::safety(
    "durable-state",
    "a node writes to disk all state that it needs after a restart",
);

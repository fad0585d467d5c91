//! The properties of all systems in this crate.

pub use checkers::properties::{ALL_END, CATCH_UP, LINEARIZABLE, LIVE_AGAIN, SERIALIZABLE};
pub use checkers::safety::locks::{FENCED, MUTUAL_EXCLUSION};
use sim_core::Property;

pub const PROGRESS: Property = Property::liveness(
    "progress",
    "after all faults have healed, the clients complete their work again",
);
pub const SESSIONS_KEPT: Property = Property::safety(
    "sessions-kept",
    "a client renews its session or lease, gives it up when it may have ended, and closes it",
);
pub const TRUE_EVENTS: Property = Property::safety(
    "true-events",
    "a watch reports only a change that happened after the state that its client had seen",
);
pub const TIMELY_EXPIRY: Property = Property::safety(
    "timely-expiry",
    "each session or lease has a timeout, and lasts for its expiry after its last renewal",
);
pub const WATCHES_FIRE: Property = Property::safety(
    "watches-fire",
    "a replica notifies each open watch of a change at once; clients act on it, and leave a silent replica",
);
pub const LOCK_AGAIN: Property = Property::liveness(
    "lock-again",
    "after all faults have healed, a waiting client gets the lock and finishes its work",
);
pub const GAPLESS_WATCHES: Property = Property::safety(
    "gapless-watches",
    "a watch reports all changes in the order of their revisions, also after it was opened again",
);
pub const TRUE_COPIES: Property = Property::safety(
    "true-copies",
    "the copy of a client has exactly the changes that it has received",
);
pub const FIRST_COME: Property = Property::safety(
    "first-come",
    "clients get the lock in the order in which they joined its queue, unless one was paused",
);
pub const NO_HERD: Property = Property::safety(
    "no-herd",
    "when a client leaves the queue of the lock, at most one other client wakes up",
);
pub const NO_ORPHANS: Property = Property::safety(
    "no-orphans",
    "no session has two places in the queue of the lock, so that no place is forgotten",
);
pub const SESSION_ORDER: Property = Property::safety(
    "session-order",
    "a client never reads a state that is older than what it has seen, its own changes included",
);
pub const TRUE_READS: Property = Property::safety(
    "true-reads",
    "a read at a replica returns the state that the tree had at the zxid of the reply",
);
pub const WITHIN_LIMIT: Property = Property::safety(
    "within-limit",
    "clients never use more permits than there are, unless one was paused",
);
pub const EACH_ONCE: Property =
    Property::safety("each-once", "each task, order or item is completed once, and none is lost");
pub const ALL_TOGETHER: Property = Property::safety(
    "all-together",
    "members start a round when all have arrived, and leave when all have finished or failed",
);
pub const WHOLE_CONFIG: Property = Property::safety(
    "whole-config",
    "a client uses the last configuration that it has read, which is complete and valid",
);
pub const NO_DEAD_ENTRIES: Property =
    Property::safety("no-dead-entries", "the registry lists no instance whose session has ended");
pub const SAME_MESSAGES: Property = Property::safety(
    "same-messages",
    "all members deliver the same messages and views, in the same order and once each",
);
pub const NO_NEEDLESS_WAIT: Property = Property::safety(
    "no-needless-wait",
    "a reader does not wait for a reader, and no client waits for a permit that is free",
);
pub const SAFE_ROLLOUT: Property = Property::safety(
    "safe-rollout",
    "the publisher waits for the canary's report, and then promotes the version or rolls it back",
);
pub const HEALTH_CHECKED: Property = Property::safety(
    "health-checked",
    "a registrar removes an instance after three health checks without an answer, and only then",
);
pub const TRUE_VIEWS: Property = Property::safety(
    "true-views",
    "a member publishes its messages in a view that names the members that it has just read",
);
pub const VALID_GRANT: Property = Property::safety(
    "valid-grant",
    "a holder that is not paused uses the lock only while a grant or a renewal covers it",
);
pub const RENEW_AND_RELEASE: Property = Property::safety(
    "renew-and-release",
    "a worker uses the lock that it got, renews it during its work, and releases it afterwards",
);
pub const RETRY_RULES: Property = Property::safety(
    "retry-rules",
    "a transaction waits and aborts as the strategy says, and is repeated until it commits and is answered",
);
pub const FAIR_LOCKS: Property = Property::safety(
    "fair-locks",
    "transactions lock only what they need, and get free locks in the order of the queue, upgrades first",
);
pub const KEY_RULES: Property = Property::safety(
    "key-rules",
    "a server keeps the key for its owner until it is released or expires, and no longer",
);
pub const GRANTOR_RULES: Property = Property::safety(
    "grantor-rules",
    "the grantor renews a running lease, and starts a new epoch when it has ended, with STONITH after a power-off",
);
pub const POWERED_OFF_FIRST: Property = Property::safety(
    "powered-off-first",
    "a new epoch starts only after the last holder has been down, at some time since its last grant",
);
pub const FAILOVER_RULES: Property = Property::safety(
    "failover-rules",
    "the primary replicates each change, and a majority replaces a silent primary by its most complete replica",
);
pub const ONE_PRIMARY: Property = Property::liveness(
    "one-primary",
    "after all faults have healed, all nodes follow the same live primary",
);
pub const WAIT_RULES: Property = Property::safety(
    "wait-rules",
    "a primary confirms a grant or an extension only after `wait-replicas` replicas have copied it",
);
pub const MIN_REPLICAS: Property = Property::safety(
    "min-replicas",
    "a primary executes a command only if it has recently heard from `min-replicas-to-write` replicas",
);
pub const SENTINEL_RULES: Property = Property::safety(
    "sentinel-rules",
    "a failover needs a quorum that misses the primary and a majority of votes, and promotes the most complete replica",
);
pub const WRITES_AGAIN: Property = Property::liveness(
    "writes-again",
    "after all faults have healed, a leader writes to the storage",
);
pub const COMPATIBLE_LOCKS: Property = Property::safety(
    "compatible-locks",
    "no transaction has a lock on a row for which another has an exclusive lock",
);
pub const NEEDED_VICTIMS: Property = Property::safety(
    "needed-victims",
    "the detector aborts only transactions that are still part of a deadlock",
);
pub const NO_DEADLOCK: Property =
    Property::safety("no-deadlock", "transactions never wait for each other in a cycle");

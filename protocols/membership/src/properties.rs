//! The properties of SWIM and Consul.

pub use checkers::properties::{CATCH_UP, LINEARIZABLE, LIVE_AGAIN};
pub use checkers::safety::locks::{FENCED, MUTUAL_EXCLUSION};
use sim_core::Property;

// SWIM.
pub const UPDATE_ORDER: Property = Property::safety(
    "update-order",
    "a member's list keeps the newest update that it has received about each other member",
);
pub const OWN_INCARNATION: Property =
    Property::safety("own-incarnation", "only a member itself raises its incarnation number");
pub const TIME_TO_REFUTE: Property = Property::safety(
    "time-to-refute",
    "a member declares another dead only after it has suspected it for the minimum time",
);
pub const CRASHES_DETECTED: Property = Property::liveness(
    "crashes-detected",
    "after all faults have healed, all members list a node that stays down as dead",
);
pub const MEMBERS_REJOIN: Property = Property::liveness(
    "members-rejoin",
    "after all faults have healed, a running node that was listed as dead returns to all lists",
);
pub const TIMELY_VERDICTS: Property = Property::safety(
    "timely-verdicts",
    "a member accuses, refutes and declares dead exactly when its probes and messages require it",
);
pub const PROBE_PACE: Property = Property::safety(
    "probe-pace",
    "a member probes one peer in each period, and only Lifeguard changes the period",
);
pub const PROBES_ANSWERED: Property = Property::safety(
    "probes-answered",
    "a member answers each ping, and as a relay passes on probes and their results",
);
pub const UPDATES_SPREAD: Property = Property::safety(
    "updates-spread",
    "a member sends each update as often as its options require, on probes and by gossip",
);
pub const LISTS_EXCHANGED: Property = Property::safety(
    "lists-exchanged",
    "a member regularly exchanges its list with a live member, and with the dead ones in turn",
);
pub const PLANNED_CHANGES: Property = Property::safety(
    "planned-changes",
    "a node joins and leaves at the planned times, and is silent while it is outside the group",
);
pub const TRUTHFUL_LEAVES: Property = Property::safety(
    "truthful-leaves",
    "a member lists a node as left only if this node has announced it",
);
pub const JOINS_SPREAD: Property = Property::liveness(
    "joins-spread",
    "after all faults have healed, all members list a node that has joined, and it lists them",
);
pub const LEAVES_SPREAD: Property = Property::liveness(
    "leaves-spread",
    "after all faults have healed, all members learn of a leave, or else list the node as dead",
);
pub const TCP_FALLBACK: Property = Property::safety(
    "tcp-fallback",
    "a member also pings a silent target over TCP, and answers such pings",
);
pub const INDIRECT_PROBES: Property = Property::safety(
    "indirect-probes",
    "a member asks relays when the target of its probe is silent",
);
pub const JUSTIFIED_SUSPICION: Property = Property::safety(
    "justified-suspicion",
    "a member accuses another only if its probe got no answer within the period",
);
pub const BOUNDED_PROBE_GAP: Property = Property::safety(
    "bounded-probe-gap",
    "a member probes each of its m peers at least every 2m - 1 periods",
);

// The agents of Consul.
pub const SWIM_RULES: Property = Property::safety(
    "swim-rules",
    "each agent follows the rules of SWIM, in its data center and among the servers",
);
pub const CHECKS_REPORTED: Property = Property::safety(
    "checks-reported",
    "an agent checks each instance in each interval, and reports changes until the catalog has them",
);
pub const REQUESTS_ROUTED: Property = Property::safety(
    "requests-routed",
    "an agent forwards each request towards a server that can answer it, or refuses it",
);
pub const TIMELY_UPDATES: Property = Property::safety(
    "timely-updates",
    "a leader records dead and returned nodes, expired sessions and ended lock-delays when due",
);
pub const TRUTHFUL_CHECKS: Property = Property::safety(
    "truthful-checks",
    "an agent keeps an instance as passing only if its check succeeded in the last interval",
);
pub const SESSION_HEALTH: Property = Property::safety(
    "session-health",
    "a session ends and loses its lock in the step in which one of its checks fails",
);
pub const SESSION_TTL: Property = Property::safety(
    "session-ttl",
    "a session without checks lasts for at least its time to live after each renewal",
);
pub const LOCK_DELAY: Property = Property::safety(
    "lock-delay",
    "no session acquires a lock during the lock-delay of a session that ended while holding it",
);
pub const GROWING_SEQUENCER: Property =
    Property::safety("growing-sequencer", "each new holder of a lock gets a higher lock index");
pub const SEPARATE_CATALOGS: Property = Property::safety(
    "separate-catalogs",
    "a lookup returns only instances of the data center that it names",
);
pub const CATALOG_CONVERGES: Property = Property::liveness(
    "catalog-converges",
    "after all faults have healed, the catalog has the true nodes and each agent's checks",
);
pub const RULES_REPLICATE: Property = Property::liveness(
    "rules-replicate",
    "after all faults have healed, all data centers have the same access rules",
);
pub const SEPARATE_SERVICES: Property = Property::safety(
    "separate-services",
    "a lookup returns only instances of the service that it names",
);
pub const BLOCKING_QUERIES: Property = Property::safety(
    "blocking-queries",
    "a blocking query returns when its answer has a higher index or its time is over, and no sooner",
);
pub const NO_LOST_UPDATE: Property = Property::safety(
    "no-lost-update",
    "two increments of a counter with compare-and-set never write the same number",
);
pub const HEALTHY_LOOKUPS: Property = Property::safety(
    "healthy-lookups",
    "a lookup returns no instance whose failure the catalog has recorded",
);
pub const ACCESS_RULES: Property = Property::safety(
    "access-rules",
    "a data center refuses exactly the requests that its access rules forbid",
);

// The clients of Consul.
pub const APPLICATION_RULES: Property = Property::safety(
    "application-rules",
    "an application registers, answers, looks up and calls instances as its settings require",
);
pub const LOCK_RECIPE: Property = Property::safety(
    "lock-recipe",
    "a worker uses the lock only after a grant, and renews, writes and releases in time",
);
pub const CALLS_ANSWERED: Property = Property::liveness(
    "calls-answered",
    "after all faults have healed, the servers answer each application whose agent runs",
);
pub const LOCK_PROGRESS: Property = Property::liveness(
    "lock-progress",
    "after all faults have healed, a lock that a worker wants has a running holder again",
);

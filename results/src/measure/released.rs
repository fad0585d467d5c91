//! The measures of single protocols that `MEASURES` had when it was released. Programs and stored scenarios look them
//! up there. Add none: a protocol declares its measures itself, and a test compares the two.

measures! {
    "takeover-time" Time true "time from the crash or pause of a lock's holder until the lock is taken again";
    "read-lag" Time true "staleness of a replica read: how long some client had already known a newer state";
    "completed" Count false "units of work that the clients completed, such as uses of a lock, tasks or queue items";
    "last-completion" Time false "time from the start of the run until the last completed work";
    "done-twice" Count false "tasks, orders or items that were done a second time";
    "most-holders" Count false "the most clients that held a shared lock or a semaphore at the same time";
    "throttled" Count false "requests that a rate limit refused";
    "rollout-time" Time true "time from the request to publish a configuration until a client uses it";
    "versions-together" Count false "the most versions of a configuration that were in use at the same time";
    "harmed-clients" Count false "times that a client started to use a harmful configuration";
    "removal-time" Time true "time from the pause of a service's instance until discovery no longer lists it";
    "call-time" Time true "time that a call to a discovered instance took";
    "failed-calls" Count false "calls to a discovered instance that got no response";
    "view-changes" Count false "changes of a group's membership that its members delivered";
    "deadlock-time" Time true "time from the start of a deadlock in a database until no deadlock is left";
    "locks-per-commit" Ratio false "locks that a database granted per committed transaction";
    "first-suspicion" Time true "time from a crash until the first member suspects the node or declares it dead";
    "first-detection" Time true "time from a crash until the first member declares the node dead";
    "full-detection" Time true "time from a crash until all running members list the node as dead";
    "false-suspicions" Count false "times that a running node was suspected; each incarnation counts once";
    "false-deaths" Count false "times that a running node was declared dead; each incarnation counts once";
    "healthy-deaths" Count false "times that a node was declared dead although it never crashed, paused or was slow";
    "failed-probes" Ratio false
        "share of the probes of running nodes that got no response, directly or through a relay";
    "messages-per-probe" Ratio false "pings, requests to relays and their replies, per probe";
    "probe-gap" Count true "protocol periods between two probes of the same member by the same node";
    "deregistration-time" Time true "time from a fault at an instance or its node until the catalog stops listing it";
    "unserved-calls" Ratio false "share of the calls to instances from the catalog that got no response";
    "remote-lookups" Count false "lookups that another data center served";
    "denied-requests" Count false "requests that the access rules refused";
    "invalidated-sessions" Count false "sessions that ended because a health check failed or their TTL expired";
    "lock-delay-wait" Time true "time from the end of a session that held a lock until the next session acquires it";
    "spread-time" Time true "time from an update to its arrival at the last node that receives it";
    "spread-delay" Time false "mean time from an update to its arrival at another node";
    "spread-rounds" Ratio false "mean number of rounds until an update arrives at the last node that receives it";
    "residue" Ratio false "share of the nodes that an update never reaches";
    "missed-updates" Count false "nodes that an update never reaches, summed over all updates";
    "traffic" Ratio false "messages that carry updates, per node and update";
    "resurrections" Count false "times that a deleted value came back to a node";
    "repeated-updates" Count false "updates that were applied twice because their request arrived twice";
    "stale-gets" Count false "reads that missed a write which was acknowledged before they started";
    "stale-share" Ratio false "share of stale reads among the reads of keys with an acknowledged write";
    "stale-under-10ms" Ratio false "share of stale reads less than 10 ms after the last write of their key";
    "stale-10-to-100ms" Ratio false "share of stale reads 10 to 100 ms after the last write of their key";
    "stale-over-100ms" Ratio false "share of stale reads 100 ms or more after the last write of their key";
    "missed-write-age" Time true "time from the acknowledgement of a write to a read that missed it";
    "lost-writes" Count false "acknowledged writes that were lost, and not replaced by a write that had seen them";
    "siblings" Count true "concurrent versions that a read returned";
    "divergent-keys" Count false "keys for which some replica lacked a version when the last fault healed";
    "repair-time" Time true "time from the end of the last fault until all replicas have all earlier versions";
    "handoffs" Count false "hints that substitute nodes removed after a handoff";
    "unserved" Count false "operations that were refused, or that their client abandoned";
    "overdraft" Count false "money in confirmed withdrawals beyond the balance of the account";
    "oversold-seats" Count false "confirmed tickets beyond the number of seats";
    "lost-likes" Count false "likes missing from the last read, although confirmed at least 2 s before it";
    "ordered-pairs" Count false "compared pairs of events of which one happened before the other";
    "concurrent-pairs" Count false "compared pairs of events of which neither happened before the other";
    "lamport-only-pairs" Count false "pairs of concurrent events with different Lamport times";
    "snapshot-time" Time true "time from the start of a global snapshot until its initiator has all parts";
    "markers-per-snapshot" Ratio false "markers per complete global snapshot, without retransmissions";
    "money-counted" Count true "money at the nodes and in the channels of a global snapshot";
    "money-in-flight" Count true "money in the channels of a global snapshot";
    "deadlocked-nodes" Count false "nodes that a global snapshot showed in a cycle of waiting nodes";
}

//! The measures of stores without a leader, of clocks and of snapshots.

measures! {
    "stale-gets" Count false "reads that missed a write which was acknowledged before they started";
    "stale-share" Ratio false "share of stale reads among the reads of keys with an acknowledged write";
    "stale-under-10ms" Ratio false "share of stale reads less than 10 ms after the last write of their key";
    "stale-10-to-100ms" Ratio false "share of stale reads 10 to 100 ms after the last write of their key";
    "stale-over-100ms" Ratio false "share of stale reads 100 ms or more after the last write of their key";
    "missed-write-age" Time true "time from the acknowledgement of a write to a read that missed it";
    "lost-writes" Count false "acknowledged writes that are gone although no remaining write had seen them";
    "siblings" Count true "concurrent versions that a read returned";
    "divergent-keys" Count false "keys of which a replica lacked a version when the last fault healed";
    "repair-time" Time true "time from the end of the last fault until all replicas have all earlier versions";
    "handoffs" Count false "hints that substitutes removed after a handoff";
    "unserved" Count false "operations that were refused, or that their client gave up";
    "overdraft" Count false "money in confirmed withdrawals beyond the balance of the account";
    "oversold-seats" Count false "confirmed tickets beyond the number of seats";
    "lost-likes" Count false "likes that the last read lacks although they were confirmed at least 2 s earlier";
    "ordered-pairs" Count false "compared pairs of events of which one happened before the other";
    "concurrent-pairs" Count false "compared pairs of events of which neither happened before the other";
    "lamport-only-pairs" Count false "pairs of concurrent events with different Lamport times";
    "snapshot-time" Time true "time from the start of a global snapshot until its initiator has all parts";
    "markers-per-snapshot" Ratio false "markers per complete global snapshot, without retransmissions";
    "money-counted" Count true "money at the nodes and in the channels of a global snapshot";
    "money-in-flight" Count true "money in the channels of a global snapshot";
    "deadlocked-nodes" Count false "nodes that a global snapshot showed in a cycle of waiting nodes";
}

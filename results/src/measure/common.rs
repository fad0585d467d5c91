//! The measures of clients, leaders, logs, transactions and locks.

measures! {
    "latency" Time true
        "time from a client's call to its success, or to the end of the run; requests that are given up do not count";
    "failover" Time true "time from the loss of the leader until a new leader commits";
    "election-time" Time true "time from the loss of the leader until a new leader is elected";
    "rounds" Count true "terms, ballots or views that had a candidate, per election that was won";
    "unavailable" Time true
        "the longest outage of a run: time from the first request without a response to the next response";
    "write-outage" Time true "the longest time in a run from a write without a response to the next successful write";
    "start-up" Time true "time from the first request of a run to the first response";
    "step-down" Time true "time until a leader that lost its majority through a partition steps down";
    "recovery" Time true "time from the end of the last fault to the next response";
    "catch-up" Time true "time from the return of a node until it knows everything that was decided by then";
    "in-doubt" Time true "time from a node's yes vote on a transaction until it knows the outcome";
    "lock-wait" Time true "time that a transaction waited at a node for locks of other transactions";
    "wake-ups" Count true "clients that woke up because another client left the queue of a lock";
    "leaders-overlap" Time false "time during which two live nodes both believed that they led";
    "leaderless" Time false "time during which no live node believed that it led";
    "elections" Count false "elections that were won; each has a higher epoch than any before, or a new winner";
    "campaigns" Count false "times that a node became a candidate";
    "commits" Count false "slots (log positions) that were decided";
    "commits-after-heal" Count false "slots decided after all faults had healed";
    "commits-by-deposed" Count false "slots first decided by a leader while a leader of a higher epoch existed";
    "conflicts" Count false
        "times that a node decided a value that differs from the one decided earlier for the same slot";
    "truncated" Count false "times that a node dropped a part of its log because the leader's log was different";
    "snapshots-installed" Count false "times that a node installed a complete state from another node";
    "compactions" Count false "times that a node replaced the start of its log by a snapshot";
    "transfers" Count false "leadership transfers";
    "reconfigurations" Count false "membership changes";
    "overtakes" Count false "slots known to be chosen while an earlier slot was not";
    "log-reads" Count false "reads through the log";
    "read-index-reads" Count false "reads that the leader served after a majority confirmed it";
    "follower-reads" Count false "reads that a follower served after asking the leader";
    "lease-reads" Count false "reads that the leader served under its lease";
    "local-reads" Count false "reads that a node served from its own state only";
    "deduplicated" Count false "repeated requests that were not executed again";
    "operations" Count false "operations that clients called";
    "ok" Count false "operations that succeeded";
    "reads" Count false "successful operations that change nothing";
    "writes" Count false "successful operations that may change something";
    "failed" Count false "operations that certainly had no effect";
    "unknown" Count false "operations with an unknown result";
    "retries" Count false "times that a client sent a request again";
    "refused" Count false "requests that a node refused, for example because another node leads";
    "longest-idle" Time false "longest time in a run without a successful operation, even if no client waited";
    "messages" Count false "messages between nodes";
    "bytes" Count false "bytes sent between nodes";
    "syncs" Count false "fsyncs";
    "messages-per-election" Ratio false "election messages per epoch that got a leader";
    "messages-per-op" Ratio false "messages between nodes per successful operation";
    "bytes-per-op" Ratio false "bytes between nodes per successful operation";
    "syncs-per-op" Ratio false "fsyncs per successful operation";
    "throughput" Ratio false "successful operations per second of virtual time";
    "faults-struck" Count false "faults that occurred, including repetitions";
    "transactions" Count false "transactions that a coordinator started";
    "committed" Count false "transactions that took effect";
    "aborted" Count false "transactions that were aborted or undone";
    "dirty-reads" Count false "reads that returned data of a transaction that had not ended";
    "dead-letters" Count false "events given up after too many deliveries";
    "double-holders" Count false "times that a client took a lock while another still believed that it held it";
    "late-writes" Count false "accepted writes with an older fencing token than one before";
    "refused-writes" Count false "writes that were refused because of their fencing token";
    "busiest-share" Ratio false "share of all messages between nodes that the busiest node sent or received";
    "paid" Count false "money paid out";
    "paid-out" Count false "money paid out beyond the balances of the accounts";
}

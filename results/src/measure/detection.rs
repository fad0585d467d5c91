//! The measures of failure detectors and health checks.

measures! {
    "first-suspicion" Time true "time from a crash until the first member suspects the node or declares it dead";
    "first-detection" Time true "time from a crash until the first member declares the node dead";
    "full-detection" Time true "time from a crash until all running members list the node as dead";
    "false-suspicions" Count false "times that a running node was suspected; each incarnation counts once";
    "false-deaths" Count false "times that a running node was declared dead; each incarnation counts once";
    "healthy-deaths" Count false "false deaths of nodes that were never crashed, paused or slow";
    "failed-probes" Ratio false "share of the probes of running nodes that got no answer, directly or through a relay";
    "messages-per-probe" Ratio false "pings, requests to relays and their answers, per probe";
    "probe-gap" Count true "protocol periods between two probes of the same member by the same node";
    "deregistration-time" Time true "time from a fault at an instance or its node until the catalog stops listing it";
    "unserved-calls" Ratio false "share of the calls to instances from the catalog that got no answer";
    "remote-lookups" Count false "lookups that another data center answered";
    "denied-requests" Count false "requests that the access rules refused";
    "invalidated-sessions" Count false "sessions that ended because a health check failed or their time ran out";
    "lock-delay-wait" Time true "time from the end of a session that held a lock until the next session acquires it";
}

//! The measures that the protocols of this crate declare.

use sim_core::measure::{Better, OwnMeasure, Stake};
use sim_core::own_measure;

/// The measures of SWIM.
#[rustfmt::skip]
pub(crate) fn swim() -> Vec<OwnMeasure> {
    vec![
        // The accuracy and the speed of failure detection.
        own_measure!("false-deaths", Count,
            "times that a running node was declared dead; each incarnation counts once")
            .means(Stake::Harm)
            .first()
            .labelled("running nodes declared dead")
            .asks("How often is a running node declared dead?", Better::Less),
        own_measure!("first-suspicion", Time samples,
            "time from a crash until the first member suspects the node or declares it dead")
            .means(Stake::Effort),
        own_measure!("first-detection", Time samples,
            "time from a crash until the first member declares the node dead")
            .means(Stake::Cost)
            .first(),
        own_measure!("full-detection", Time samples,
            "time from a crash until all running members list the node as dead")
            .means(Stake::Cost)
            .follows(&["first-detection"])
            .labelled("time until all nodes know of a crash"),
        own_measure!("false-suspicions", Count,
            "times that a running node was suspected; each incarnation counts once")
            .means(Stake::Effort),
        own_measure!("healthy-deaths", Count,
            "times that a node was declared dead although it never crashed, paused or was slow")
            .means(Stake::Harm)
            .follows(&["false-deaths"]),

        // Probes.
        own_measure!("failed-probes", Ratio,
            "share of the probes of running nodes that got no response, directly or through a relay")
            .means(Stake::Effort),
        own_measure!("messages-per-probe", Ratio, "pings, requests to relays and their replies, per probe")
            .means(Stake::Cost),
        own_measure!("probe-gap", Count samples,
            "protocol periods between two probes of the same member by the same node")
            .means(Stake::Neutral),

        // Joins and leaves.
        own_measure!("join-time", Time samples, "time from the start of a join until all members list the node")
            .means(Stake::Cost)
            .labelled("time until all members know of a join"),
        own_measure!("leave-time", Time samples,
            "time from the start of a leave until all members list the node as left")
            .means(Stake::Cost)
            .labelled("time until all members know of a leave"),
        own_measure!("suspected-leaves", Count, "graceful leaves after which a member accused the node")
            .means(Stake::Effort),
        own_measure!("failed-leaves", Count, "graceful leaves after which a member declared the node dead")
            .means(Stake::Harm),
    ]
}

#[rustfmt::skip]
pub(crate) fn consul() -> Vec<OwnMeasure> {
    vec![
        own_measure!("deregistration-time", Time samples,
            "time from a fault at an instance or its node until the catalog stops listing it")
            .means(Stake::Harm)
            .labelled("time to unlist a failed instance"),
        own_measure!("unserved-calls", Ratio, "share of the calls to instances from the catalog that got no response")
            .means(Stake::Harm)
            .first(),
        own_measure!("remote-lookups", Count, "lookups that another data center served")
            .means(Stake::Neutral),
        own_measure!("denied-requests", Count, "requests that the access rules refused")
            .means(Stake::Neutral),
        own_measure!("invalidated-sessions", Count,
            "sessions that ended because a health check failed or their TTL expired")
            .means(Stake::Harm),
        own_measure!("lock-delay-wait", Time samples,
            "time from the end of a session that held a lock until the next session acquires it")
            .means(Stake::Cost),
        own_measure!("lost-updates", Count, "increments of a counter that wrote the same number as an earlier one")
            .means(Stake::Loss),
        own_measure!("watch-wakeups", Count, "responses to blocking queries that had a new index")
            .means(Stake::Effort),
        own_measure!("watch-delay", Time samples, "time from a change until a blocking query returns its index")
            .means(Stake::Cost),
    ]
}

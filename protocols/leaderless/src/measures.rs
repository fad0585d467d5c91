//! The measures that the protocols of this crate declare.

use sim_core::measure::{Better, Headline, OwnMeasure, Stake};
use sim_core::own_measure;

/// The measures of the Dynamo-style store.
#[rustfmt::skip]
pub(crate) fn dynamo() -> Vec<OwnMeasure> {
    vec![
        // Stale reads.
        own_measure!("stale-gets", Count, "reads that missed a write which was acknowledged before they started")
            .means(Stake::Harm)
            .total()
            .labelled("reads that missed a write"),
        own_measure!("stale-share", Ratio, "share of stale reads among the reads of keys with an acknowledged write")
            .means(Stake::Harm)
            .follows(&["stale-gets"]),
        own_measure!("stale-under-10ms", Ratio,
            "share of stale reads less than 10 ms after the last write of their key")
            .means(Stake::Effort),
        own_measure!("stale-10-to-100ms", Ratio, "share of stale reads 10 to 100 ms after the last write of their key")
            .means(Stake::Effort),
        own_measure!("stale-over-100ms", Ratio,
            "share of stale reads 100 ms or more after the last write of their key")
            .means(Stake::Effort),
        own_measure!("missed-write-age", Time samples,
            "time from the acknowledgement of a write to a read that missed it")
            .means(Stake::Harm)
            .follows(&["stale-gets"]),

        // Conflicts between writes.
        own_measure!("lost-writes", Count,
            "acknowledged writes that were lost, and not replaced by a write that had seen them")
            .means(Stake::Loss)
            .labelled("acknowledged writes lost"),
        own_measure!("siblings", Count samples, "concurrent versions that a read returned")
            .means(Stake::Cost)
            .labelled("versions that a read returned"),

        // Repairs and hints.
        own_measure!("divergent-keys", Count, "keys for which some replica lacked a version when the last fault healed")
            .means(Stake::Effort),
        own_measure!("repair-time", Time samples,
            "time from the end of the last fault until all replicas have all earlier versions")
            .means(Stake::Cost)
            .labelled("time to repair replicas after the faults"),
        own_measure!("handoffs", Count, "hints that substitute nodes removed after a handoff")
            .means(Stake::Neutral),
        own_measure!("hints-replayed", Count, "hints that coordinators removed after delivering them")
            .means(Stake::Neutral),

        // Tombstones, and changes of the ring.
        own_measure!("purges", Count, "copies that replicas removed because they had only tombstones")
            .means(Stake::Neutral),
        own_measure!("resurrected-gets", Count, "reads that returned a deleted value after its tombstone was removed")
            .means(Stake::Loss)
            .first()
            .labelled("reads of a deleted value")
            .in_headline(Headline::Harm { noun: "deleted values".into(), property: "no-resurrection".into() }),
        own_measure!("ring-change-time", Time samples,
            "time from the planned start of a join or leave until all nodes use only the new ring")
            .means(Stake::Cost),
    ]
}

#[rustfmt::skip]
pub(crate) fn store() -> Vec<OwnMeasure> {
    vec![
        own_measure!("unserved", Count, "operations that were refused, or that their client abandoned")
            .means(Stake::Harm)
            .total()
            .first()
            .asks("How many requests are not served?", Better::Less)
            .in_headline(Headline::TradeOff),
        own_measure!("overdraft", Count, "money in confirmed withdrawals beyond the balance of the account")
            .means(Stake::Loss)
            .labelled("money paid beyond the balance")
            .first()
            .asks("How much money is paid out beyond the balance?", Better::Less),
        own_measure!("oversold-seats", Count, "confirmed tickets beyond the number of seats")
            .means(Stake::Loss)
            .labelled("tickets beyond the seats")
            .first()
            .asks("How many seats are oversold?", Better::Less),
        own_measure!("lost-likes", Count,
            "likes missing from the last read, although confirmed at least 2 s before it")
            .means(Stake::Loss)
            .labelled("confirmed likes lost")
            .first()
            .asks("How many likes are lost?", Better::Less),
    ]
}

#[rustfmt::skip]
pub(crate) fn clocks() -> Vec<OwnMeasure> {
    vec![
        own_measure!("ordered-pairs", Count, "compared pairs of events of which one happened before the other")
            .means(Stake::Neutral)
            .labelled("pairs of ordered events"),
        own_measure!("concurrent-pairs", Count, "compared pairs of events of which neither happened before the other")
            .means(Stake::Neutral)
            .labelled("pairs of concurrent events"),
        own_measure!("lamport-only-pairs", Count, "pairs of concurrent events with different Lamport times")
            .means(Stake::Neutral),
    ]
}

#[rustfmt::skip]
pub(crate) fn snapshots() -> Vec<OwnMeasure> {
    vec![
        own_measure!("snapshot-time", Time samples,
            "time from the start of a global snapshot until its initiator has all parts")
            .means(Stake::Cost)
            .labelled("time to complete a snapshot"),
        own_measure!("markers-per-snapshot", Ratio, "markers per complete global snapshot, without retransmissions")
            .means(Stake::Cost),
        own_measure!("money-counted", Count samples, "money at the nodes and in the channels of a global snapshot")
            .means(Stake::Neutral),
        own_measure!("money-in-flight", Count samples, "money in the channels of a global snapshot")
            .means(Stake::Neutral),
        own_measure!("deadlocked-nodes", Count, "nodes that a global snapshot showed in a cycle of waiting nodes")
            .means(Stake::Neutral)
            .labelled("nodes in a reported deadlock"),
    ]
}

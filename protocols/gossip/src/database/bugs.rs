//! Planted bugs of the database and of gossip itself, which test the checkers.

use crate::properties::*;

harness::planted_bugs! {
    SamePeer "same-peer" [CONVERGENCE] []
        "A node reseeds its random generator for each call, so it always calls the same peer.",
        "violates the random choice of peers in Demers et al., PODC 1987";
    NoAntiEntropy "no-anti-entropy" [CONVERGENCE] []
        "Nodes rely on rumours alone, without anti-entropy, so some nodes never get an update.",
        "ignores the residue: Demers et al., PODC 1987";
    AckBeforeSync "ack-before-sync" [DURABILITY] [Crash]
        "A node acknowledges an update before it is on disk.",
        "a missing fsync";
    DigestIgnoresVersions "digest-ignores-versions" [CONVERGENCE] []
        "Anti-entropy sends missing keys, but not newer values.",
        "an incomplete comparison";
    LastArrivalWins "last-arrival-wins" [MONOTONICITY] []
        "A value that arrives late replaces a newer one.",
        "a missing comparison of timestamps";
    StampedOnArrival "stamped-on-arrival" [VALIDITY] []
        "A node timestamps a value when it arrives, so an old value looks new.",
        "confuses the time of an update with the time of its arrival";
    DeleteWithoutCertificate "delete-without-certificate" [NO_RESURRECTION] []
        "A delete only removes the key, so gossip brings the value back.",
        "the reason for death certificates: Demers et al., PODC 1987";
    CertificateDroppedEarly "certificate-dropped-early" [NO_RESURRECTION] [Cut]
        "Nodes drop a death certificate (a tombstone) after 20 rounds, although a node can be away for longer.",
        "the reason for dormant certificates: Demers et al., PODC 1987";
    CounterNotReset "counter-not-reset" [CALLS_MADE] []
        "With reset-counter, reaching a peer that needed the rumour does not reset the rumour's counter.",
        "violates the rule for counters in Demers et al., PODC 1987";
    KnownAtOnce "known-at-once" [CALLS_MADE] []
        "With known-at-round-start, a node reports a rumour as known in the round in which it first heard it.",
        "violates the synchronous cycles in Demers et al., PODC 1987";
}

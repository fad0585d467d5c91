//! The properties that a reader knows without knowing our implementation. A short report names these, and only counts
//! the other ones unless they fail.

use results::summary::PropertyCounts;

/// The properties for which the algorithms are known, with the names of their papers.
const OF_ALGORITHMS: &[&[&str]] = &[
    // Raft (Ongaro and Ousterhout, 2014, Fig. 3).
    &[
        "election-safety",
        "leader-append-only",
        "log-matching",
        "leader-completeness",
        "state-machine-safety",
    ],
    // Consensus, and the interactive consistency of the Byzantine generals.
    &["agreement", "validity", "integrity", "ic1", "ic2"],
    // Zab.
    &["total-order", "primary-order"],
    // Elections.
    &["one-leader", "leaders-agree", "highest-leads"],
    // Atomic commitment, and sagas.
    &["outcomes-agree", "commit-needs-every-yes", "outcome-stands", "saga-atomicity", "sagas-end"],
    // Replication without a leader, and logical time.
    &["convergence", "strong-convergence", "clock-condition", "consistent-cut"],
];

/// These properties of every protocol are checked in each run, but they are rarely the reason to run it.
const ROUTINE: [&str; 2] = ["no-panic", "catch-up"];

/// How early a report lists a property.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Prominence {
    /// What clients rely on in each response, such as linearizability.
    Consistency,
    /// What the algorithm is known for, by its index in the paper.
    Algorithm(usize),
    /// Anything else that clients can observe, such as recovery.
    Observable,
    /// An invariant of the implementation, or a routine check.
    Detail,
}

/// The prominence of a property that textbooks know. None for any other.
pub(crate) fn fame(property: &str) -> Option<Prominence> {
    if ["linearizable", "serializable", "mutual-exclusion", "fenced"].contains(&property) {
        return Some(Prominence::Consistency);
    }
    OF_ALGORITHMS.concat().iter().position(|known| *known == property).map(Prominence::Algorithm)
}

/// Whether a property is an invariant of the implementation, which gives way to a well-known one in a headline.
pub(crate) fn is_internal(property: &str, counts: &[PropertyCounts]) -> bool {
    fame(property).is_none()
        && !is_general(property)
        && counts.iter().any(|counts| counts.property == property && counts.is_internal)
}

pub(crate) fn prominence(counts: &PropertyCounts) -> Prominence {
    let name = counts.property.as_str();
    if let Some(prominence) = fame(name) {
        return prominence;
    }

    let is_observable = is_seen(counts) && !ROUTINE.contains(&name);
    if is_observable { Prominence::Observable } else { Prominence::Detail }
}

/// Whether users of a protocol can see a property fail. The others are invariants inside the protocol.
pub(crate) fn is_seen(counts: &PropertyCounts) -> bool {
    is_general(&counts.property)
        || counts.rule.is_some()
        || !counts.is_internal && (!counts.detail.is_empty() || counts.evidence.is_some())
}

/// Whether a property means the same for every protocol.
pub(crate) fn is_general(property: &str) -> bool {
    general(property).is_some()
}

/// The properties that mean the same for every protocol, in a few words.
pub(super) fn general(property: &str) -> Option<&'static str> {
    Some(match property {
        "linearizable" => "operations appear atomic, in an order that respects real time",
        "writes-again" => "a write succeeds again after the faults",
        "nodes-recover" => "each node is ready and responds again after the faults",
        "serializable" => "transactions act as if they ran one after the other",
        "live-again" => "clients are served again after the faults",
        "each-client-served" => "every client gets responses again after the faults",
        "catch-up" => "after the faults, every running node learns all decisions",
        "all-end" => "every transaction ends after the faults",
        "mutual-exclusion" => "a lock never has two holders that exclude each other",
        "fenced" => "no write with an old token follows one with a newer token",
        "started" => "the servers, the commands and the clients work",
        "no-panic" => "the code of the protocol does not panic",
        _ => return None,
    })
}

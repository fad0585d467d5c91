//! The short lists of the playground. `tests/it/playground.rs` takes each choice through the commands.

use crate::editor::ALGORITHMS;
use scenarios::library::is_form;
use serde::Serialize;

/// What the playground offers first for an algorithm, beside its lessons.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Offer {
    /// One of [`ALGORITHMS`].
    pub algorithm: &'static str,
    /// Examples that invite changes, each with a short title.
    pub examples: &'static [(&'static str, &'static str)],
    /// The example with random faults, in which the page searches for bugs.
    pub search: &'static str,
    /// Planted bugs that this search finds within seconds, and whose counterexamples fit a screen. Each has a short
    /// title.
    pub bugs: [(&'static str, &'static str); 3],
    /// The algorithms that do the same job.
    pub rivals: &'static [&'static str],
}

/// The offer for each algorithm.
pub const OFFERS: &[Offer] = &[
    Offer {
        algorithm: "raft",
        examples: &[("first", "A scenario to edit"), ("placements", "Two or three regions")],
        search: "raft/swarm",
        bugs: [
            ("vote-not-persisted", "A vote is not saved to disk"),
            ("ack-client-before-commit", "The leader replies before the commit"),
            ("quorum-half", "Half counts as a majority"),
        ],
        rivals: &["multi-paxos", "pbft"],
    },
    Offer {
        algorithm: "multi-paxos",
        examples: &[],
        search: "multi-paxos/swarm",
        bugs: [
            ("acceptor-forgets-promise", "A promise is not saved to disk"),
            ("read-without-quorum", "The leader reads without a quorum"),
            ("quorum-half", "Half counts as a majority"),
        ],
        rivals: &["raft", "pbft"],
    },
    Offer {
        algorithm: "paxos",
        examples: &[("exercise", "An exercise with scripted requests")],
        search: "paxos/swarm",
        bugs: [
            ("acceptor-forgets-vote", "A vote is not saved to disk"),
            ("own-value-despite-promises", "A proposer ignores earlier votes"),
            ("quorum-half", "Half counts as a majority"),
        ],
        rivals: &["raft", "multi-paxos"],
    },
    Offer {
        algorithm: "pbft",
        examples: &[],
        search: "pbft/swarm",
        bugs: [
            ("client-auth-skipped", "Requests are not authenticated"),
            ("prepare-no-digest-match", "Votes for another batch count"),
            ("commit-quorum-f-plus-one", "Too few votes commit a batch"),
        ],
        rivals: &["raft", "multi-paxos"],
    },
    Offer {
        algorithm: "bully",
        examples: &[],
        search: "bully/swarm",
        bugs: [
            ("bully-recover-silently", "No election after a restart"),
            ("bully-accept-lower", "A node follows a lower one"),
            ("bully-ok-suppressed", "A busy node does not reply"),
        ],
        rivals: &["ring", "raft"],
    },
    Offer {
        algorithm: "ring",
        examples: &[],
        search: "ring/swarm",
        bugs: [
            ("ring-dead-successor-not-skipped", "A dead neighbour is not skipped"),
            ("ring-initiator-dead-loop", "A message circles forever"),
            ("ring-recover-silently", "No election after a restart"),
        ],
        rivals: &["bully", "raft"],
    },
    Offer {
        algorithm: "two-phase-commit",
        examples: &[],
        search: "two-phase-commit/swarm",
        bugs: [
            ("timeout-abort-when-prepared", "A participant aborts alone"),
            ("vote-before-force", "A vote is not saved to disk"),
            ("reply-before-decision", "The coordinator replies too early"),
        ],
        rivals: &["saga"],
    },
    Offer {
        algorithm: "saga",
        examples: &[("own-saga/trip", "Your own saga: a trip")],
        search: "saga/swarm",
        bugs: [
            ("compensation-failure-ignored", "A failed undo counts as done"),
            ("compensate-forward-order", "Steps are undone in the wrong order"),
            ("dual-write", "An event is sent outside its transaction"),
        ],
        rivals: &["two-phase-commit"],
    },
];

/// The algorithm of which a protocol is a form: `saga` for `own-saga`.
pub fn algorithm_of(protocol: &str) -> Option<&'static str> {
    let names = ALGORITHMS.map(|(name, _)| name);

    // `multi-paxos` is an algorithm of its own, although its name is that of a form of `paxos`.
    let matching = names.into_iter().filter(|name| protocol == *name || is_form(protocol, name));
    matching.max_by_key(|name| name.len())
}

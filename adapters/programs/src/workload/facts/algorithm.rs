//! The algorithms that a scenario can name. Their promises, faults and quorums come from the built-in models.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Algorithm {
    Raft,
    Paxos,
    MultiPaxos,
    Pbft,
    Bully,
    Ring,
    TwoPhaseCommit,
    Saga,
}

const NAMES: [(Algorithm, &str); 8] = [
    (Algorithm::Raft, "raft"),
    (Algorithm::Paxos, "paxos"),
    (Algorithm::MultiPaxos, "multi-paxos"),
    (Algorithm::Pbft, "pbft"),
    (Algorithm::Bully, "bully"),
    (Algorithm::Ring, "ring"),
    (Algorithm::TwoPhaseCommit, "two-phase-commit"),
    (Algorithm::Saga, "saga"),
];

impl Algorithm {
    pub(crate) fn named(name: &str) -> Result<Algorithm, String> {
        if name.eq_ignore_ascii_case("2pc") {
            return Ok(Algorithm::TwoPhaseCommit);
        }
        for (algorithm, known) in NAMES {
            if name.eq_ignore_ascii_case(known) {
                return Ok(algorithm);
            }
        }
        let names = NAMES.map(|(_, name)| name).join(", ");
        Err(format!("the algorithm {name:?} is unknown; write one of {names}"))
    }

    /// The name of its model.
    pub(crate) fn name(self) -> &'static str {
        NAMES[self as usize].1
    }

    /// Whether one leader after the other fills a log. Such a log may have no-ops and snapshots.
    pub(crate) fn has_log(self) -> bool {
        matches!(self, Algorithm::Raft | Algorithm::MultiPaxos | Algorithm::Pbft)
    }
}

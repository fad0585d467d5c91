//! Quorum sizes for `n` replicas of which `f` may be Byzantine.

use serde::Serialize;

/// The quorum sizes of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Quorums {
    /// Number of replicas.
    pub replicas: u32,
    /// Maximum number of Byzantine replicas (`f`).
    pub liars: u32,
    /// Any two sets of this size share an honest replica. It is `2f + 1` if `n = 3f + 1`.
    pub quorum: usize,
    /// Any set of this size contains an honest replica: `f + 1`.
    pub weak: usize,
}

impl Quorums {
    /// The quorum sizes for this number of replicas.
    pub(crate) fn of(replicas: u32) -> Quorums {
        let byzantine_nodes = replicas.saturating_sub(1) / 3;
        let quorum = (replicas + byzantine_nodes + 2) as usize / 2;
        Quorums { replicas, liars: byzantine_nodes, quorum, weak: byzantine_nodes as usize + 1 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_quorums_share_an_honest_replica_and_the_honest_are_a_quorum() {
        for n in 1..=200 {
            let Quorums { liars: byzantine_nodes, quorum, weak, .. } = Quorums::of(n);
            let n = n as usize;
            let byzantine_nodes = byzantine_nodes as usize;
            assert!(2 * quorum >= n + weak, "{n}");
            assert!(n - byzantine_nodes >= quorum, "{n}");
            if n == 3 * byzantine_nodes + 1 {
                assert_eq!(quorum, 2 * byzantine_nodes + 1);
            }
        }
    }
}

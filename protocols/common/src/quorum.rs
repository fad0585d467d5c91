//! Quorums: how many nodes are enough.

use smallvec::SmallVec;

/// The smallest majority of `n` voters. Any two majorities share a member.
#[inline]
pub const fn majority(n: usize) -> usize {
    n / 2 + 1
}

/// Number of voters that count as a majority. With the bug `quorum-half`, half of an even number is enough.
#[inline]
pub fn majority_or_half(voters: usize, is_planted: bool) -> usize {
    if is_planted { voters.div_ceil(2) } else { majority(voters) }
}

/// The highest number that at least `quorum` of the `values` have reached; 0 if there are fewer than `quorum`
/// values.
#[inline]
pub fn agreed(values: impl Iterator<Item = u64>, quorum: usize) -> u64 {
    at_rank(values.collect(), quorum)
}

/// The value at this rank, from 1 for the highest.
fn at_rank(mut values: SmallVec<[u64; 16]>, rank: usize) -> u64 {
    values.sort_unstable_by(|a, b| b.cmp(a));
    rank.checked_sub(1).and_then(|index| values.get(index)).copied().unwrap_or(0)
}

/// The highest number above `known` that at least `quorum` of the `values` have reached. Usually there is
/// none, and counting the values is cheaper than sorting them.
#[inline]
pub fn agreed_beyond(
    known: u64,
    values: impl Iterator<Item = u64> + Clone,
    quorum: usize,
) -> Option<u64> {
    let mut count = 0;
    let mut min = u64::MAX;
    for value in values.clone() {
        if value > known {
            (count, min) = (count + 1, min.min(value));
        }
    }
    match count {
        0 => None,
        fewer if fewer < quorum => None,
        just if just == quorum => Some(min),
        _ => Some(agreed(values, quorum)).filter(|agreed| *agreed > known),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_majorities_always_share_a_member() {
        for n in 1..100 {
            assert!(2 * majority(n) > n && 2 * (majority(n) - 1) <= n);
        }
    }

    #[test]
    fn a_quorum_has_reached_the_value_at_its_own_rank() {
        let matched = [5, 1, 9, 7, 3];
        assert_eq!(agreed(matched.into_iter(), 3), 5);
        assert_eq!(agreed(matched.into_iter(), 5), 1);
        assert_eq!(agreed(matched.into_iter(), 6), 0);
        assert_eq!(agreed([4].into_iter(), 1), 4);
        for known in 0..10 {
            for quorum in 0..7 {
                let beyond = agreed_beyond(known, matched.into_iter(), quorum);
                let agreed = agreed(matched.into_iter(), quorum);
                assert_eq!(beyond, (agreed > known).then_some(agreed), "{quorum} beyond {known}");
            }
        }
    }
}

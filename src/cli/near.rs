//! Names that a user may have meant: the same name in another spelling, and the nearest ones to a typing error.

/// The maximum number of suggestions.
const MOST: usize = 3;

/// The length from which a name is no longer compared: no name is that long.
const LONG: usize = 100;

/// Whether two names differ only in the case of their letters, or in `_` instead of `-`.
pub fn is_same(one: &str, other: &str) -> bool {
    one.len() == other.len() && plain(one) == plain(other)
}

fn plain(name: &str) -> String {
    name.trim().to_ascii_lowercase().replace('_', "-")
}

/// The names that are nearest to a misspelt one, the best first. If none is near, those that contain it.
pub fn nearest<'a>(bad: &str, known: impl IntoIterator<Item = &'a str>) -> Vec<&'a str> {
    if bad.len() > LONG {
        return Vec::new();
    }
    let bad = plain(bad);
    let known: Vec<&str> = known.into_iter().collect();
    let mut near: Vec<(usize, &str)> = known
        .iter()
        .map(|name| (strsim::damerau_levenshtein(&bad, &plain(name)), *name))
        .filter(|(distance, name)| *distance <= 1 + name.len().min(bad.len()) / 4)
        .collect();
    near.sort_unstable();
    near.dedup();
    let best = near.first().map_or(0, |(distance, _)| *distance);
    let mut names: Vec<&str> =
        near.into_iter().filter(|(distance, _)| *distance <= best + 1).map(|(_, n)| n).collect();
    if names.is_empty() && bad.len() >= 3 {
        names = known.into_iter().filter(|name| name.contains(&bad)).collect();
        names.sort_unstable_by_key(|name| (name.len(), *name));
        names.dedup();
    }
    names.truncate(MOST);
    names
}

/// The question `did you mean …?` with the nearest names; none if no name is near.
pub fn did_you_mean<'a>(bad: &str, known: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let names: Vec<String> =
        nearest(bad, known).into_iter().map(|name| format!("`{name}`")).collect();
    let (last, others) = names.split_last()?;
    Some(match others {
        [] => format!("did you mean {last}?"),
        others => format!("did you mean {} or {last}?", others.join(", ")),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_names_come_first() {
        let known = ["raft", "raft-election", "pbft", "paxos", "multi-paxos"];
        assert_eq!(nearest("rafd", known), ["raft"]);
        assert_eq!(nearest("Paxso", known), ["paxos"]);
        assert_eq!(nearest("election", known), ["raft-election"]);
        assert!(nearest("zookeeper", known).is_empty());
        assert_eq!(did_you_mean("rafd", known).as_deref(), Some("did you mean `raft`?"));
        let two = "did you mean `pbft` or `raft`?";
        assert_eq!(did_you_mean("pxft", known).as_deref(), Some(two));
        assert!(is_same("Multi_Paxos", "multi-paxos") && !is_same("raft", "rafd"));
    }
}

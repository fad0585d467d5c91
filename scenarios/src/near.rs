//! Names that a user may have meant: the same name in another spelling, and the nearest ones to a typing error.

/// The maximum number of suggestions.
const MAX: usize = 3;

/// The abbreviation of a protocol, and its name.
pub(crate) const ABBREVIATED: (&str, &str) = ("2pc", "two-phase-commit");

/// Whether two names differ only in the case of their letters, in `_` or a space instead of `-`, or in an abbreviation.
pub fn is_same(left: &str, right: &str) -> bool {
    let may_be_short = [left, right].iter().any(|name| name.starts_with('2'));
    (left.len() == right.len() || may_be_short) && plain(left) == plain(right)
}

/// A name as this project writes names: `Two_Phase Commit` and `2pc` are `two-phase-commit`.
pub(crate) fn plain(name: &str) -> String {
    let name = name.trim().to_ascii_lowercase().replace(['_', ' '], "-");
    match name.strip_prefix(ABBREVIATED.0).filter(|rest| rest.is_empty() || rest.starts_with('/')) {
        Some(rest) => format!("{}{rest}", ABBREVIATED.1),
        None => name,
    }
}

/// The known names of which this plain one may be a misspelling, the best first.
pub(crate) fn corrections<'a>(bad: &str, known: &[&'a str]) -> Vec<&'a str> {
    let slips = |name: &str| 1 + name.len() / 4;
    let mut near: Vec<(usize, &str)> = known
        .iter()
        .filter(|name| bad.len().abs_diff(name.len()) <= slips(name))
        .map(|name| (strsim::damerau_levenshtein(bad, &plain(name)), *name))
        .filter(|(distance, name)| *distance <= slips(name))
        .collect();
    near.sort_unstable();
    near.dedup();
    let best = near.first().map_or(0, |(distance, _)| *distance);
    near.into_iter().filter(|(distance, _)| *distance <= best + 1).map(|(_, name)| name).collect()
}

/// The names that are nearest to a misspelt one, the best first. If none is near, those that contain it.
fn nearest<'a>(bad: &str, known: impl IntoIterator<Item = &'a str>) -> Vec<&'a str> {
    let bad = plain(bad);
    let known: Vec<&str> = known.into_iter().collect();
    let mut names = corrections(&bad, &known);
    if names.is_empty() && bad.len() >= 3 {
        names = known.into_iter().filter(|name| plain(name).contains(&bad)).collect();
        names.sort_unstable_by_key(|name| (name.len(), *name));
        names.dedup();
    }
    names.truncate(MAX);
    names
}

/// The question `did you mean …?` with the nearest names; none if no name is near.
pub fn did_you_mean<'a>(bad: &str, known: impl IntoIterator<Item = &'a str>) -> Option<String> {
    question(&nearest(bad, known))
}

/// The question `did you mean …?` with these names.
pub(crate) fn question(names: &[&str]) -> Option<String> {
    let names: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
    (!names.is_empty()).then(|| format!("did you mean {}?", results::words::either(&names)))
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

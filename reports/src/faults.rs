//! Faults in sentences.

use crate::lives::is_crash;
use crate::words::{count, join};
use results::fault::FaultKind;
use results::{CompactSort, NodeId};

/// What happens when a fault occurs. `text` is the description in the trace, such as `cut n1 n2 | n3`.
pub(crate) fn occurs(kind: &str, hit: &[NodeId], text: &str) -> String {
    if is(kind, FaultKind::Pause) && !hit.is_empty() {
        let verb = if hit.len() == 1 { "is" } else { "are" };
        return format!("{} {verb} paused", nodes(hit));
    }
    if is_crash(kind) && !hit.is_empty() {
        return crashes(kind, hit, text);
    }
    let sides = text.strip_prefix("cut ").unwrap_or_default();
    if let Some((from, to)) = sides.split_once(" > ").filter(|_| is(kind, FaultKind::OneWayCut)) {
        return format!("messages from {} no longer reach {}", listed(from), listed(to));
    }
    let groups: Vec<&str> = sides.split(" | ").collect();
    match groups.as_slice() {
        [one, other] if is(kind, FaultKind::Cut) => {
            format!("a network partition separates {} from {}", listed(one), listed(other))
        }
        [_, _, ..] if is(kind, FaultKind::Cut) => {
            let names = Vec::from_iter(sides.split([' ', '|']).filter(|name| !name.is_empty()));
            let overlap = (1..names.len()).any(|place| names[..place].contains(&names[place]));
            let does = if overlap { "leaves only the links within" } else { "separates" };
            format!("a network partition {does} the groups {sides}")
        }
        _ => text.to_owned(),
    }
}

/// That nodes crash, and what their disks keep.
fn crashes(kind: &str, hit: &[NodeId], text: &str) -> String {
    let is_one = hit.len() == 1;
    let how = match text {
        _ if is(kind, FaultKind::TornCrash) => " in the middle of a write",
        _ if is(kind, FaultKind::WipedCrash) && is_one => " and loses its disk",
        _ if is(kind, FaultKind::WipedCrash) => " and lose their disks",
        text if !text.contains("keep") => "",
        _ if is_one => " and keeps all writes",
        _ => " and keep all writes",
    };
    format!("{} {}{how}", nodes(hit), if is_one { "crashes" } else { "crash" })
}

/// What happens when a fault ends. `text` is the description in the trace, such as `healed: pause n1`.
pub(crate) fn ends(kind: &str, hit: &[NodeId], text: &str) -> String {
    let text = text.strip_prefix("healed: ").unwrap_or(text).to_owned();
    let Some(kind) = FaultKind::named(kind) else { return text };
    let who = nodes(hit);
    let (s, has) = if hit.len() == 1 { ("s", "has") } else { ("", "have") };
    match kind {
        FaultKind::Cut | FaultKind::OneWayCut => "the network partition heals".to_owned(),
        // Other faults may still do the same, so these sentences are about this one.
        FaultKind::Loss => "it loses no more messages".to_owned(),
        FaultKind::Delay | FaultKind::Reorder => "it delays no more messages".to_owned(),
        FaultKind::Duplicate => "it duplicates no more messages".to_owned(),
        FaultKind::Corrupt => "it damages no more messages".to_owned(),
        _ if hit.is_empty() => text,
        FaultKind::Pause => format!("{who} continue{s}"),
        FaultKind::SlowNode => format!("{who} run{s} at normal speed again"),
        FaultKind::SlowDisk => format!("{who} {has} a disk with normal speed again"),
        FaultKind::FullDisk => format!("{who} {has} free disk space again"),
        FaultKind::ClockDrift => format!("{who} {has} a clock with normal speed again"),
        kind if kind.makes_liars() => format!("{who} follow{s} the protocol again"),
        _ => text,
    }
}

/// `n1, n2 and n3` in the order of their numbers.
fn nodes(hit: &[NodeId]) -> String {
    let mut hit = hit.to_vec();
    hit.compact_sort_by(Ord::cmp);
    briefly(&hit.iter().map(NodeId::to_string).collect::<Vec<_>>())
}

/// `n1 n2 n3` as `n1, n2 and n3`.
fn listed(side: &str) -> String {
    briefly(&side.split(' ').map(str::to_owned).collect::<Vec<_>>())
}

/// All names, or the first few of a long list.
fn briefly(names: &[String]) -> String {
    match names.len() {
        ..=20 => join(names),
        all => format!("{} and {} others", names[..3].join(", "), count(all as u64 - 3)),
    }
}

fn is(name: &str, kind: FaultKind) -> bool {
    name == kind.name()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_are_described() {
        let told = [
            ("cut", "cut n1 n2 | n3", "a network partition separates n1 and n2 from n3"),
            ("cut", "cut n1 | n2 | n3", "a network partition separates the groups n1 | n2 | n3"),
            ("one-way-cut", "cut n1 > n2 n3", "messages from n1 no longer reach n2 and n3"),
            ("crash", "crash n1", "crash n1"),
            ("cut", "something new", "something new"),
        ];
        for (kind, text, want) in told {
            assert_eq!(occurs(kind, &[], text), want);
        }
        assert_eq!(occurs("pause", &[NodeId(3), NodeId(0)], ""), "n1 and n4 are paused");
        let many: Vec<NodeId> = (0..50).map(NodeId).collect();
        assert_eq!(occurs("pause", &many, ""), "n1, n2, n3 and 47 others are paused");
        let kept = "crash n1, whose disk keeps everything";
        assert_eq!(occurs("crash", &[NodeId(0)], kept), "n1 crashes and keeps all writes");
        assert_eq!(occurs("crash", &[NodeId(0), NodeId(1)], "crash n1 n2"), "n1 and n2 crash");
    }

    #[test]
    fn the_end_of_a_fault_is_described() {
        let (one, two) = ([NodeId(0)], [NodeId(0), NodeId(1)]);
        assert_eq!(ends("pause", &one, "healed: pause n1"), "n1 continues");
        assert_eq!(ends("slow-node", &two, ""), "n1 and n2 run at normal speed again");
        assert_eq!(ends("loss", &[], "healed: lose messages"), "it loses no more messages");
        assert_eq!(ends("silence", &one, ""), "n1 follows the protocol again");
    }
}

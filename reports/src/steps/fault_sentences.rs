//! Faults in sentences.

use crate::collect_btree::tree;
use crate::words::{count, join};
use results::fault::{Disturbs, FaultKind, FaultPhase};
use results::sorted::VecSet;
use results::trace::{Highlight, Trace, TraceCause};
use results::{CompactSort, NodeId, stored_text};

/// A highlight of this kind has the id of a fault, and then says at or after which point it occurred.
const CRASH_POINTS: &str = "crash points";

/// The id of a fault that no line of the scenario has caused.
const UNNUMBERED: &str = "0";

/// The highlights that are events of their own.
pub(crate) fn other_highlights(trace: &Trace) -> impl Iterator<Item = &Highlight> {
    trace.highlights.iter().filter(|event| event.kind != CRASH_POINTS)
}

/// What happens in the step at this index, in which a fault occurs.
pub(crate) fn occurs(trace: &Trace, index: usize) -> String {
    let TraceCause::Fault { id, kind, hit, text, .. } = &trace.steps[index].cause else {
        return String::new();
    };

    // If the fault has a crash point, the sentence starts with it.
    let points = trace.highlights.iter().filter(|event| event.kind == CRASH_POINTS);
    let point =
        points.filter_map(|event| event.text.split_once(' ')).find(|(fault, _)| fault == id);
    let prefix = point.map_or(String::new(), |(_, when)| format!("{when}, "));

    // A partition is described by its sides.
    if let Some(sides) = trace.details.sides.get(&index) {
        return prefix + &separates(sides, *kind == FaultKind::OneWayCut);
    }

    // A fault without a number changes a single message of an exact order, so nothing starts.
    if id == UNNUMBERED && !hit.is_empty() && !kind.takes_down() && *kind != FaultKind::Timeout {
        return prefix + text;
    }

    // Only the plan of the run knows which program is frozen, and whether a disk keeps its writes.
    if let Some(program) = trace.details.frozen_programs.get(id) {
        return format!("{prefix}`{program}` on {} gets SIGSTOP", nodes(hit));
    }
    let mut pattern = kind.sentences().starts.to_owned();
    if trace.details.kills.contains(id) {
        pattern += " ({its|their} unsynced writes survive)";
    }
    prefix + &fill(&pattern, hit, text).unwrap_or_else(|| text.clone())
}

/// What happens in the step at this index, in which a fault ends. A partition is named if another one stays.
pub(crate) fn heals(trace: &Trace, index: usize) -> String {
    let TraceCause::Fault { id, kind, hit, text, .. } = &trace.steps[index].cause else {
        return String::new();
    };

    let mut partitions = Vec::new();
    for (earlier, step) in trace.steps[..index].iter().enumerate() {
        match &step.cause {
            TraceCause::Fault { id, phase: FaultPhase::Heals, .. } => {
                partitions.retain(|(lasting, _)| *lasting != id);
            }
            TraceCause::Fault { id, .. } => {
                partitions.extend(trace.details.sides.get(&earlier).map(|sides| (id, sides)));
            }
            _ => {}
        }
    }

    let own = partitions.iter().find(|(lasting, _)| *lasting == id);
    match own.filter(|_| partitions.len() > 1) {
        Some((_, sides)) if *kind == FaultKind::OneWayCut => {
            format!(
                "the partition from {} to {} heals",
                nodes(&sides[0]),
                nodes(&sides[1..].concat())
            )
        }
        Some((_, sides)) => format!("the partition {} heals", groups(sides)),
        None => ends(*kind, hit, text),
    }
}

/// The usual words for the end of a fault. `text` is the description in the trace, such as `healed: pause n1`.
fn ends(kind: FaultKind, hit: &[NodeId], text: &str) -> String {
    let text = stored_text::healed_fault(text).unwrap_or(text);
    fill(kind.sentences().ends, hit, text).unwrap_or_else(|| format!("no longer {text}"))
}

/// Fills in the pattern of a sentence. `text` describes the fault as an imperative, such as `fill the disk of n1`. None
/// if the pattern needs what this fault lacks.
fn fill(pattern: &str, hit: &[NodeId], text: &str) -> Option<String> {
    let mut sentence = String::new();
    for (index, part) in pattern.split(['{', '}']).enumerate() {
        let is_literal = index % 2 == 0;
        match part {
            _ if is_literal => sentence += part,
            "nodes" if hit.is_empty() => return None,
            "nodes" => sentence += &nodes(hit),
            "text" => sentence += text,
            "behaviour" => sentence += stored_text::byzantine_behaviour(text)?,
            _ => {
                let (singular, plural) = part.split_once('|').expect("it is a choice of two words");
                sentence += if hit.len() == 1 { singular } else { plural };
            }
        }
    }
    Some(sentence)
}

/// Whether a fault stops a process, a link or a disk, and does not only change a speed, a clock or single messages.
pub(crate) fn is_major(kind: FaultKind) -> bool {
    use FaultKind::{ClockDrift, ClockJump, SlowDisk, SlowNode};
    kind.disturbs() != Disturbs::Messages
        && ![ClockDrift, ClockJump, SlowDisk, SlowNode].contains(&kind)
}

fn separates(sides: &[Vec<NodeId>], is_one_way: bool) -> String {
    match sides {
        [from, to @ ..] if is_one_way => {
            format!("messages from {} no longer reach {}", nodes(from), nodes(&to.concat()))
        }
        [left, right] if left.iter().all(|node| !right.contains(node)) => {
            format!("a network partition separates {} from {}", nodes(left), nodes(right))
        }
        _ => {
            let all = sides.concat();
            let overlap = tree::<VecSet<NodeId>, _>(all.iter().copied()).len() < all.len();
            let does = if overlap { "leaves only the links within" } else { "separates" };
            format!("a network partition {does} the groups {}", groups(sides))
        }
    }
}

/// `n1 n2 | n3`, as in a scenario.
fn groups(sides: &[Vec<NodeId>]) -> String {
    let group = |side: &Vec<NodeId>| match side.len() {
        ..=20 => Vec::from_iter(side.iter().map(NodeId::to_string)).join(" "),
        _ => nodes(side),
    };
    Vec::from_iter(sides.iter().map(group)).join(" | ")
}

/// `n1, n2 and n3` in the order of their numbers.
fn nodes(hit: &[NodeId]) -> String {
    let mut hit = hit.to_vec();
    hit.compact_sort_by(Ord::cmp);
    briefly(&hit.iter().map(NodeId::to_string).collect::<Vec<_>>())
}

/// All names, or the first few of a long list.
fn briefly(names: &[String]) -> String {
    match names.len() {
        ..=20 => join(names),
        all => format!("{} and {} others", names[..3].join(", "), count(all as u64 - 3)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_fault_has_whole_sentences() {
        for kind in FaultKind::ALL {
            for pattern in [kind.sentences().starts, kind.sentences().ends] {
                let sentence = fill(pattern, &[NodeId(0)], "make n1 send nothing").unwrap();
                assert!(!sentence.is_empty() && !sentence.contains('|'), "{kind}: {sentence}");
            }
        }
    }

    #[test]
    fn partitions_are_described() {
        let [n1, n2, n3] = [0, 1, 2].map(NodeId);
        assert_eq!(
            separates(&[vec![n1, n2], vec![n3]], false),
            "a network partition separates n1 and n2 from n3"
        );
        assert_eq!(
            separates(&[vec![n1], vec![n2], vec![n3]], false),
            "a network partition separates the groups n1 | n2 | n3"
        );
        assert_eq!(
            separates(&[vec![n1], vec![n3, n2]], true),
            "messages from n1 no longer reach n2 and n3"
        );
        assert_eq!(nodes(&Vec::from_iter((0..50).map(NodeId))), "n1, n2, n3 and 47 others");
    }

    #[test]
    fn a_fault_is_a_statement() {
        let one = [NodeId(0)];
        let statement =
            |kind: FaultKind, hit, text| fill(kind.sentences().starts, hit, text).unwrap();
        assert_eq!(statement(FaultKind::Crash, &[NodeId(0), NodeId(1)][..], ""), "n1 and n2 crash");
        assert_eq!(statement(FaultKind::FullDisk, &one, ""), "n1 runs out of disk space");
        assert_eq!(
            statement(FaultKind::Equivocate, &one, "make n1 send conflicting messages"),
            "n1 turns Byzantine, and starts to send conflicting messages"
        );
        assert_eq!(
            statement(FaultKind::Silence, &one, "make n1 send no messages to n2"),
            "n1 turns Byzantine, and starts to send no messages to n2"
        );
    }

    #[test]
    fn the_end_of_a_fault_is_described() {
        let one = [NodeId(0)];
        let two = [NodeId(0), NodeId(1)];
        assert_eq!(ends(FaultKind::Pause, &one, "healed: pause n1"), "n1 continues");
        assert_eq!(ends(FaultKind::SlowNode, &two, ""), "n1 and n2 run at normal speed again");
        assert_eq!(
            ends(FaultKind::Loss, &[], "healed: lose messages"),
            "the network stops losing these messages"
        );
        assert_eq!(ends(FaultKind::Silence, &one, ""), "this Byzantine behaviour of n1 ends");
    }
}

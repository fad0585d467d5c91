//! Faults in sentences.

use crate::collect_btree::tree;
use crate::steps::node_states::is_crash;
use crate::words::{count, join};
use results::fault::{Disturbs, FaultKind};
use results::sorted::VecSet;
use results::trace::{Highlight, Trace, TraceCause};
use results::{CompactSort, NodeId};

/// A highlight of this kind has the id of a fault, and then says at or after which point it occurred.
const CRASH_POINTS: &str = "crash points";

/// The highlights that are events of their own.
pub(crate) fn other_highlights(trace: &Trace) -> impl Iterator<Item = &Highlight> {
    trace.highlights.iter().filter(|event| event.kind != CRASH_POINTS)
}

/// What happens in the step at this place, in which a fault occurs.
pub(crate) fn occurs(trace: &Trace, place: usize) -> String {
    let TraceCause::Fault { id, kind, hit, text, .. } = &trace.steps[place].cause else {
        return String::new();
    };

    // If the fault has a crash point, the sentence starts with it.
    let points = trace.highlights.iter().filter(|event| event.kind == CRASH_POINTS);
    let point =
        points.filter_map(|event| event.text.split_once(' ')).find(|(fault, _)| fault == id);
    let at = point.map_or(String::new(), |(_, when)| format!("{when}, "));

    // A partition is described by its sides. Other faults are described by their kind and their nodes.
    let is_or_are = if hit.len() == 1 { "is" } else { "are" };
    at + &match trace.details.sides.get(&place) {
        Some(sides) => separates(sides, is(kind, FaultKind::OneWayCut)),
        None if hit.is_empty() => statement(kind, hit, text),
        None if is(kind, FaultKind::Pause) => format!("{} {is_or_are} paused", nodes(hit)),
        None if is(kind, FaultKind::Timeout) => {
            format!("{} {is_or_are} the first to time out", nodes(hit))
        }
        None if is(kind, FaultKind::Kill) => gets(hit, "SIGKILL"),
        None if is(kind, FaultKind::Stop) => gets(hit, "SIGTERM"),
        None if is(kind, FaultKind::Freeze) => match trace.details.frozen_programs.get(id) {
            Some(program) => format!("`{program}` on {} gets SIGSTOP", nodes(hit)),
            None => gets(hit, "SIGSTOP"),
        },
        None if is_crash(kind) => crashes(kind, hit, trace.details.kills.contains(id)),
        // A fault without a number changes a single message of an exact order, so nothing starts.
        None if id == "0" => text.clone(),
        None => statement(kind, hit, text),
    }
}

/// States what a fault does. `text` is its description in the trace, an imperative such as `fill the disk of n1`. Only
/// that text has the fault's rate, factor or kinds of message, so such a fault keeps it, after a subject.
fn statement(kind: &str, hit: &[NodeId], text: &str) -> String {
    use FaultKind::{Corrupt, Delay, Duplicate, Loss, Reorder};
    let Some(kind) = FaultKind::named(kind) else { return text.to_owned() };

    let who = nodes(hit);
    let s = if hit.len() == 1 { "s" } else { "" };
    match kind {
        Loss | Delay | Duplicate | Reorder | Corrupt => format!("the network starts to {text}"),
        _ if hit.is_empty() => text.to_owned(),
        FaultKind::FullDisk => format!("{who} run{s} out of disk space"),
        FaultKind::IoError => format!("fsyncs start to fail on {who}"),
        FaultKind::LyingSync => format!("fsyncs on {who} start to report success without writing"),
        FaultKind::Restart => format!("{who} restart{s}"),
        FaultKind::Twins => format!("two copies of {who} run under one identity"),
        FaultKind::Reset => format!("a connection of {who} will be reset at its next message"),
        FaultKind::HoldConnection => {
            format!("a connection of {who} will stall at its next message")
        }
        FaultKind::FalseReply => format!("{who} start{s} to send wrong responses to clients"),
        _ if kind.makes_liars() => match results::stored_text::byzantine_behaviour(text) {
            Some(does) => format!("{who} turn{s} Byzantine, and start{s} to {does}"),
            None => format!("the simulator starts to {text}"),
        },
        FaultKind::SlowNode | FaultKind::SlowDisk | FaultKind::ClockDrift => {
            format!("the simulator starts to {text}")
        }
        _ => text.to_owned(),
    }
}

/// Whether a fault stops a process, a link or a disk, and does not only change a speed, a clock or single messages.
pub(crate) fn is_major(kind: &str) -> bool {
    use FaultKind::{ClockDrift, ClockJump, SlowDisk, SlowNode};
    !FaultKind::named(kind).is_some_and(|known| {
        known.disturbs() == Disturbs::Messages
            || [ClockDrift, ClockJump, SlowDisk, SlowNode].contains(&known)
    })
}

fn gets(hit: &[NodeId], signal: &str) -> String {
    format!("{} get{} {signal}", nodes(hit), if hit.len() == 1 { "s" } else { "" })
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
            let group =
                |side: &Vec<NodeId>| Vec::from_iter(side.iter().map(NodeId::to_string)).join(" ");
            format!(
                "a network partition {does} the groups {}",
                Vec::from_iter(sides.iter().map(group)).join(" | ")
            )
        }
    }
}

/// That nodes crash, and what their disks keep.
fn crashes(kind: &str, hit: &[NodeId], keeps_all: bool) -> String {
    let is_one = hit.len() == 1;
    let how = match keeps_all {
        _ if is(kind, FaultKind::TornCrash) => ", which can tear unsynced writes",
        _ if is(kind, FaultKind::WipedCrash) && is_one => " and loses its disk",
        _ if is(kind, FaultKind::WipedCrash) => " and lose their disks",
        false => "",
        _ if is_one => " (its unsynced writes survive)",
        _ => " (their unsynced writes survive)",
    };
    format!("{} {}{how}", nodes(hit), if is_one { "crashes" } else { "crash" })
}

/// What happens when a fault ends. `text` is the description in the trace, such as `healed: pause n1`.
pub(crate) fn ends(kind: &str, hit: &[NodeId], text: &str) -> String {
    let text = results::stored_text::healed_fault(text)
        .map_or(text.to_owned(), |text| format!("no longer {text}"));
    let Some(kind) = FaultKind::named(kind) else { return text };

    let who = nodes(hit);
    let (s, has) = if hit.len() == 1 { ("s", "has") } else { ("", "have") };
    match kind {
        FaultKind::Cut | FaultKind::OneWayCut => "the network partition heals".to_owned(),
        // Other faults may still do the same, so these sentences are about this one.
        FaultKind::Loss => "the network stops losing these messages".to_owned(),
        FaultKind::Delay | FaultKind::Reorder => {
            "the network stops delaying these messages".to_owned()
        }
        FaultKind::HoldConnection => "the stalled connection continues".to_owned(),
        FaultKind::Duplicate => "the network stops duplicating these messages".to_owned(),
        FaultKind::Corrupt => "the network stops damaging these messages".to_owned(),
        _ if hit.is_empty() => text,
        FaultKind::Stop => format!("{who} may start again"),
        FaultKind::Pause | FaultKind::Freeze => format!("{who} continue{s}"),
        FaultKind::SlowNode => format!("{who} run{s} at normal speed again"),
        FaultKind::SlowDisk => format!("{who} {has} a disk with normal speed again"),
        FaultKind::FullDisk => format!("{who} {has} free disk space again"),
        FaultKind::IoError => format!("the fsyncs of {who} succeed again"),
        FaultKind::LyingSync => format!("the fsyncs of {who} write to disk again"),
        FaultKind::ClockDrift => format!("{who} {has} a clock with normal speed again"),
        kind if kind.makes_liars() => format!("this Byzantine behaviour of {who} ends"),
        _ => text,
    }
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

fn is(name: &str, kind: FaultKind) -> bool {
    name == kind.name()
}

#[cfg(test)]
mod tests {
    use super::*;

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
        assert_eq!(crashes("crash", &[n1], true), "n1 crashes (its unsynced writes survive)");
        assert_eq!(crashes("crash", &[n1, n2], false), "n1 and n2 crash");
    }

    #[test]
    fn a_fault_is_a_statement() {
        let one = [NodeId(0)];
        assert_eq!(statement("full-disk", &one, ""), "n1 runs out of disk space");
        assert_eq!(
            statement("equivocate", &one, "make n1 send conflicting messages"),
            "n1 turns Byzantine, and starts to send conflicting messages"
        );
        assert_eq!(
            statement("silence", &one, "make n1 send no messages to n2"),
            "n1 turns Byzantine, and starts to send no messages to n2"
        );
    }

    #[test]
    fn the_end_of_a_fault_is_described() {
        let one = [NodeId(0)];
        let two = [NodeId(0), NodeId(1)];
        assert_eq!(ends("pause", &one, "healed: pause n1"), "n1 continues");
        assert_eq!(ends("slow-node", &two, ""), "n1 and n2 run at normal speed again");
        assert_eq!(
            ends("loss", &[], "healed: lose messages"),
            "the network stops losing these messages"
        );
        assert_eq!(ends("silence", &one, ""), "this Byzantine behaviour of n1 ends");
    }
}

//! Describes a fault of a run as text.

use super::{ArgumentValue, DiskLoss, Fault, Links, Sides};
use crate::id::NodeId;
use crate::time::Chance;
use crate::words::join;

/// Describes a fault with the text of its kind. `hit` contains the nodes that it hits, by sides for a cut.
pub fn words(fault: &Fault, hit: &[Vec<NodeId>]) -> String {
    let mut fault = fault.clone();
    let template = super::Verb::of(&fault).0.text;
    let process = if let Fault::Freeze { process, .. } = &fault { process.clone() } else { None };
    let choice = match &fault {
        Fault::RareChoice { name: Some(name), .. } => Some(format!("the rare choice `{name}`")),
        _ => None,
    };
    let mut arguments = fault.arguments();
    let mut text = String::new();
    for (index, part) in template.split(['{', '}']).enumerate() {
        if index % 2 == 0 {
            text.push_str(part);
        } else if part == "disks" {
            text.push_str(if are_several(hit) { "disks" } else { "disk" });
        } else if part == "choice" {
            text.push_str(choice.as_deref().unwrap_or("each rare choice"));
        } else if let ("process", Some(name)) = (part, &process) {
            text.push_str(&format!("`{name}` on "));
        } else if let Some(found) = arguments.iter_mut().find(|argument| argument.key == part) {
            text.push_str(&value(&found.value, hit));
        } else {
            text.push_str(&format!("{{{part}}}"));
        }
    }
    text
}

fn are_several(hit: &[Vec<NodeId>]) -> bool {
    hit.first().is_some_and(|group| group.len() > 1)
}

/// Lists the nodes as in a sentence, with commas and "and".
fn named(nodes: &[NodeId]) -> String {
    join(&nodes.iter().map(NodeId::to_string).collect::<Vec<_>>())
}

/// Lists each group with spaces between its nodes, and `separator` between the groups.
fn groups(hit: &[Vec<NodeId>], separator: &str) -> String {
    let list =
        |nodes: &Vec<NodeId>| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ");
    hit.iter().map(list).collect::<Vec<_>>().join(separator)
}

/// Writes an argument as a part of the text. Some begin with a space or a semicolon, because they can be empty.
fn value(value: &ArgumentValue<'_>, hit: &[Vec<NodeId>]) -> String {
    let nodes = hit.first().map(|group| named(group)).unwrap_or_default();

    match value {
        // Nodes and groups of nodes.
        ArgumentValue::One(_) | ArgumentValue::Some(_) => nodes,
        ArgumentValue::Others(others) if others.is_empty() => String::new(),
        ArgumentValue::Others(others) => {
            let mut fixed = Vec::new();
            for target in others.iter() {
                let super::Target::Node(node) = target else { return " to some nodes".to_owned() };
                fixed.push(*node);
            }
            format!(" to {}", named(&fixed))
        }
        ArgumentValue::Sides(sides) => groups(hit, if sides.one_way { " > " } else { " | " }),

        // Links.
        ArgumentValue::Links(Links::All) => "on all links".to_owned(),
        ArgumentValue::Links(Links::Of(_)) => format!("on the links of {nodes}"),
        ArgumentValue::Links(Links::Between(Sides { one_way: false, .. })) => {
            format!("between {}", groups(hit, " | "))
        }
        ArgumentValue::Links(Links::Between(_)) => {
            format!("from {nodes} to {}", named(&hit[1..].concat()))
        }

        // Which messages the fault affects, and how many of them.
        ArgumentValue::Kinds(kinds) if kinds.iter().all(|kind| kind == "message") => {
            "messages".to_owned()
        }
        ArgumentValue::Kinds(kinds) => format!("{} messages", kinds.join(" and ")),
        ArgumentValue::Rate(rate, _) | ArgumentValue::Share(rate, _) => match **rate {
            Chance::ALWAYS => "all".to_owned(),
            rate => format!("{rate} of the"),
        },

        // How strong the fault is.
        ArgumentValue::Time(by, _) => by.to_string(),
        ArgumentValue::Later(None) => String::new(),
        ArgumentValue::Later(Some(by)) => format!("; the copies arrive {by} later"),
        ArgumentValue::Factor(factor, _) => factor.to_string(),
        ArgumentValue::Disk(disk) => left(**disk, are_several(hit)),
        ArgumentValue::Jump(by, back) => {
            format!("{} by {by}", if **back { "back" } else { "forward" })
        }
        ArgumentValue::Drift(ppm) => {
            let way = if **ppm < 0 { "slow" } else { "fast" };
            format!("{} ppm too {way}", ppm.unsigned_abs())
        }

        // Names and patterns, most of which are optional.
        ArgumentValue::Lie(None) | ArgumentValue::Version(None) | ArgumentValue::Text(None, _) => {
            String::new()
        }
        ArgumentValue::Version(Some(name)) => format!(" with the version {name}"),
        ArgumentValue::Action(name) => (*name).clone(),
        ArgumentValue::Text(Some(pattern), []) => format!(" like `{pattern}`"),
        ArgumentValue::Lie(Some(name)) | ArgumentValue::Text(Some(name), _) => format!(" ({name})"),
    }
}

/// What a crash leaves on one or several disks.
fn left(disk: DiskLoss, are_several: bool) -> String {
    let (whose, s) = if are_several { ("their disks", "") } else { ("its disk", "s") };
    match disk {
        DiskLoss::Synced => String::new(),
        DiskLoss::Kept => format!("; {whose} keep{s} all writes"),
        DiskLoss::Torn => format!("; {whose} keep{s} only a part of the unsynced writes"),
        DiskLoss::Wiped => format!("; {whose} lose{s} everything"),
    }
}

//! Describes a cycle in sentences, as Elle does: each dependency with its reason.

use crate::serializable::anomaly::Stage;
use crate::serializable::cycles::{Cycle, Step};
use crate::serializable::graph::{Basis, Kind};
use crate::serializable::known::{At, Known, past};
use crate::serializable::transaction::{Micro, Status};
use std::collections::BTreeSet;
use std::fmt::Write;

/// Lists the transactions of the cycle, and says why each came before the next.
pub(crate) fn describe(known: &Known<'_>, cycle: &Cycle) -> String {
    let mut text = assumptions(known, cycle);
    let mut met = BTreeSet::new();
    for step in &cycle.steps {
        if met.insert(known.number(step.from)) {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "{}.", transaction(known, step.from));
        }
    }
    for (index, step) in cycle.steps.iter().enumerate() {
        let from = known.number(step.from);
        let to = known.number(step.to);
        let then = if index == 0 { "" } else { "but " };
        let end = if index + 1 == cycle.steps.len() { ": a contradiction." } else { ";\n" };
        let _ =
            write!(text, "{then}T{from} came before T{to}, because {}{end}", reason(known, step));
    }
    text
}

/// The two micro-operations that cause a dependency on data.
fn micros<'h>(known: &Known<'h>, step: &Step) -> [&'h Micro; 2] {
    [(step.from, step.edge.before), (step.to, step.edge.after)]
        .map(|(txn, micro)| known.step(At { txn, micro }))
}

/// Writes the lines that say which order of the writes the cycle assumes, and where real time proves it.
fn assumptions(known: &Known<'_>, cycle: &Cycle) -> String {
    // Describe each assumed dependency as an order of two values.
    let mut facts = BTreeSet::new();
    let mut orders = BTreeSet::new();
    for step in cycle.steps.iter().filter(|step| step.edge.basis == Basis::Assumed) {
        let [before, after] = micros(known, step);
        let seen = if let Micro::Register { seen, .. } = before { *seen } else { None };
        let (Some(first), Some(second)) = (before.written().or(seen), after.written()) else {
            continue;
        };

        // The order is a fact if the only writer of the first value had ended before the second writer started.
        let order = format!("{first} was written to {} before {second}", before.key());
        let writers = Vec::from_iter(known.key_of(before).writers(first));
        if let [At { txn, .. }] = writers[..]
            && cycle.stage == Stage::RealTime
            && known.original(txn).ret < known.original(step.to).call
        {
            let writer = known.number(txn);
            let later = known.number(step.to);
            facts.insert(format!("{order}, because T{writer} had ended when T{later} started.\n"));
        } else {
            orders.insert(order);
        }
    }

    // The facts come first, and then the assumptions in one sentence.
    let mut text = String::from_iter(facts);
    if !orders.is_empty() {
        let every = if text.is_empty() { "every" } else { "Every" };
        text += &format!(
            "{every} order of the writes leads to a cycle. If {}:\n",
            Vec::from_iter(orders).join(", and ")
        );
    }
    text
}

/// One transaction with its process, its times and its steps.
fn transaction(known: &Known<'_>, txn: u32) -> String {
    let one = known.original(txn);
    let is_known = |micro: &&Micro| one.status == Status::Ok || micro.written().is_some();
    let micros: Vec<_> = one.micros.iter().filter(is_known).map(past).collect();
    let times = match (one.status, one.returned) {
        // A recorded history may have no times.
        (Status::Ok, None) => String::new(),
        (Status::Unknown, _) | (_, None) => format!(", {} end unknown", one.invoked),
        (_, Some(at)) => format!(", {} to {at}", one.invoked),
    };
    format!("T{} (process {}{times}) {}", known.number(txn), one.process, micros.join(", "))
}

fn reason(known: &Known<'_>, step: &Step) -> String {
    let from = known.number(step.from);
    let to = known.number(step.to);
    let earlier = known.original(step.from);
    let later = known.original(step.to);
    match (step.edge.kind, earlier.returned) {
        (Kind::Process, _) => format!(
            "T{from} had ended when T{to} started in the same session (process {})",
            earlier.process
        ),
        (Kind::RealTime | Kind::Through, None) => format!("T{from} had ended when T{to} started"),
        (Kind::RealTime | Kind::Through, Some(ended)) => {
            format!("T{from} had ended at {ended} when T{to} started at {}", later.invoked)
        }
        _ => data_reason(known, step),
    }
}

/// Why one transaction came before another, by what they wrote and read.
fn data_reason(known: &Known<'_>, step: &Step) -> String {
    let from = known.number(step.from);
    let to = known.number(step.to);
    let [first, second] = micros(known, step);
    let [before, after] = [first, second].map(|micro| micro.written().unwrap_or_default());
    let key = first.key();
    let lists = matches!(first, Micro::Append { .. } | Micro::List { .. });

    match (step.edge.kind, step.edge.basis) {
        // The order of two writes is either inferred from the reads, or assumed.
        (Kind::WriteWrite, Basis::Unseen) => format!(
            "T{from} appended {before} to {key}, which is the last element in any read, and T{to} \
                appended {after}, which no read shows and so came later"
        ),
        (Kind::WriteWrite, Basis::Assumed) => {
            format!("T{from} {}, and T{to} then {}", past(first), past(second))
        }
        (Kind::WriteWrite, _) if !lists => {
            format!("T{from} wrote {key} = {before}, which T{to} read and replaced with {after}")
        }
        (Kind::WriteWrite, _) => {
            format!("T{from} appended {before} to {key}, and T{to} appended {after} right after it")
        }

        (Kind::WriteRead, _) => {
            let wrote = if lists { "appended" } else { "wrote" };
            format!("T{to} {second}, and T{from} {wrote} {before}")
        }

        // The rest are anti-dependencies: the first transaction read a version that the second replaced.
        _ if lists => format!("T{from} {first}, to which T{to} later appended {after}"),
        _ => format!("T{from} {first}, which T{to} later replaced with {after}"),
    }
}

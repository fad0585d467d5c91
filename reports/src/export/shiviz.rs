//! Every step with its vector clock, in the format of ShiViz (Beschastnikh, Wang, Brun and Ernst, "Debugging
//! Distributed Systems", 2016).

use super::Shown;
use crate::steps;
use crate::steps::senders::Senders;
use results::NodeId;
use results::sorted::VecMap;
use results::trace::{TraceCause, TraceEffect, TraceStep};
use std::io::{self, Write};

/// The regular expression for the log. It is the first line.
const READS: &str = r"(?<host>\S*) (?<clock>{.*})\n(?<event>.*)";

/// How many steps of each process a process knows of.
type Clock = VecMap<NodeId, u64>;

/// Writes each step with the vector clock of its node.
pub(super) fn write(shown: &Shown<'_>, out: &mut dyn Write) -> io::Result<()> {
    let trace = shown.trace;
    let senders = Senders::of(trace, trace.steps.len());
    let mut clocks: VecMap<NodeId, Clock> = VecMap::new();
    // The clock of each step that sent something, for the receivers.
    let mut at_send: VecMap<usize, Clock> = VecMap::new();

    write!(out, "{READS}\n\n")?;
    for (index, step) in trace.steps.iter().enumerate() {
        // A fault is an event of each node that it hits.
        if let TraceCause::Fault { hit, .. } = &step.cause {
            for node in hit {
                let clock = clocks.entry(*node).or_default();
                tick(clock, *node);
                event(out, *node, clock, step)?;
            }
        }

        // A receiver first merges the clock that the sender had when it sent the message.
        let Some(node) = step.node else { continue };
        let clock = clocks.entry(node).or_default();
        if let Some(received) = senders.sender(index).and_then(|(sender, _)| at_send.get(&sender)) {
            for (of, count) in received {
                let known = clock.entry(*of).or_default();
                *known = (*known).max(*count);
            }
        }

        tick(clock, node);
        event(out, node, clock, step)?;
        if has_receivers(step) {
            at_send.insert(index, clock.clone());
        }
    }
    Ok(())
}

fn tick(clock: &mut Clock, node: NodeId) {
    *clock.entry(node).or_default() += 1;
}

fn event(out: &mut dyn Write, node: NodeId, clock: &Clock, step: &TraceStep) -> io::Result<()> {
    let clock: Vec<String> = clock.iter().map(|(of, n)| format!("\"{of}\":{n}")).collect();
    let says = format!("{} {}", step.at.short(), steps::describe(step, &[]).replace('\n', "  "));
    let says: String = says.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
    writeln!(out, "{node} {{{}}}\n{says}", clock.join(","))
}

/// Whether a step sends something.
fn has_receivers(step: &TraceStep) -> bool {
    let mut effects = step.effects.iter();
    effects.any(|effect| {
        matches!(
            effect,
            TraceEffect::Send { .. } | TraceEffect::Ask { .. } | TraceEffect::Reply { .. }
        )
    })
}

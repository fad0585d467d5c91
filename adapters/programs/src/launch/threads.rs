//! Where the threads of a machine wait, for a report on a hang.

use crate::json::printable;
use native::{Machine, ThreadReport};

/// The most lines, and the most characters of one.
const LINES: usize = 16;
const LENGTH: usize = 200;

/// Lines that follow a sentence. Fingerprints leave out what stands in backticks.
pub fn describe(machine: &Machine) -> String {
    let threads = machine.busy_thread().map_or_else(|| machine.threads(), |busy| vec![busy]);
    // The threads of a pool differ only in their numbers.
    let shape = |it: &ThreadReport| {
        let call = it.activity.split("0x").next().unwrap_or_default();
        it.name.replace(|letter: char| letter.is_ascii_digit(), "") + call
    };
    let mut groups = Vec::<(String, &ThreadReport, usize)>::new();
    for thread in &threads {
        let shape = shape(thread);
        match groups.iter_mut().find(|group| group.0 == shape) {
            Some((.., others)) => *others += 1,
            None => groups.push((shape, thread, 0)),
        }
    }
    let mut text = String::new();
    for (_, thread, others) in groups.iter().take(LINES) {
        let others = if *others > 0 { format!(" (and {others} like it)") } else { String::new() };
        text +=
            &format!("\n`{}{others}`", printable(&thread.to_string(), LENGTH).replace('`', "'"));
    }
    if groups.len() > LINES {
        text += "\n`replay with --dump DIR --calls shows the other threads`";
    }
    text
}

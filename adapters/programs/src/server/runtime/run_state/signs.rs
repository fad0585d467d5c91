//! The last errors of the services. They keep two failures of one test apart.

use super::Settings;
use crate::json::printable;
use sim_core::cause::{Awaits, Sign, Silence};
use sim_core::drive::replay::text_hash;
use sim_core::logs::{self, StackReader, Weight};
use sim_core::sorted::VecMap;
use sim_core::{NodeId, Time};

/// The words of an error that identify it, and the characters that a report quotes.
const WORDS: usize = 6;
const QUOTED: usize = 120;

#[derive(Default)]
pub(crate) struct Signs {
    incarnations: VecMap<NodeId, Incarnation>,
}

/// What a service has written since its last start. A restart cures most failures.
#[derive(Default)]
struct Incarnation {
    stacks: StackReader,
    /// Its last line, unless that belongs to a stack trace.
    last_line: String,
}

/// What has failed, without ids. The reason that follows a colon depends on the fault.
fn gist(line: &str) -> String {
    let mut words = Vec::new();
    for word in line.split(' ') {
        let letters = word.trim_matches(|letter: char| !letter.is_alphanumeric());
        if !letters.is_empty() && letters.chars().all(char::is_alphabetic) {
            words.push(letters);
        }
        if words.len() == WORDS
            || words.len() >= 2 && word.ends_with(':') && word.contains(char::is_lowercase)
        {
            break;
        }
    }
    words.join(" ")
}

impl Signs {
    pub(crate) fn on_start(&mut self, node: NodeId) {
        self.incarnations.remove(&node);
    }

    pub(crate) fn on_line(&mut self, node: NodeId, line: &str) {
        let incarnation = self.incarnations.entry(node).or_default();
        incarnation.last_line.clear();
        if !incarnation.stacks.read(line) {
            incarnation.last_line += line;
        }
    }

    /// Lists the signs, which are errors that tell failures apart, of a run that has failed or ended at `end`.
    pub(crate) fn finish(self, settings: &Settings, silences: &[Silence], end: Time) -> Vec<Sign> {
        let mut all = Vec::<Sign>::new();

        // Add each sign once. Its key decides which signs are the same.
        let mut add = |key: String, text: String| {
            let id = (text_hash(&key) >> 32) as u32;
            if all.iter().all(|known| known.id != id) {
                all.push(Sign { id, text });
            }
        };

        // The sign of a service is its last stack trace, or else its last line if that is an error.
        for (node, Incarnation { stacks, last_line }) in &self.incarnations {
            let service = settings.service_of(*node);
            let line = logs::message(last_line);
            let frames = &stacks.last.frames;

            if let Some((inner, outer)) = frames.first().zip(frames.last()) {
                let error = printable(&stacks.last.error, QUOTED);
                let text = format!("{service} fails at {inner} with `{error}`");
                add(format!("{service} at {outer}"), text);
            } else if logs::weight(&line) == Weight::Error {
                let text = format!("the last line of {service} is `{}`", printable(&line, QUOTED));
                add(format!("{service} ends | {}", gist(&line)), text);
            }
        }

        // Another sign is a caller that still waits on a connection that its peer has lost.
        for silence in silences {
            let still_waits = silence.awaits == Awaits::Answer && silence.until >= end;
            let is_lost = silence.lost_in.is_some_and(|(_, at)| at < end);
            if still_waits && is_lost {
                let [node, peer] = [silence.node, silence.peer].map(|id| settings.service_of(id));
                let text = format!("{node} keeps a connection that {peer} has lost");
                add(text.clone(), text);
            }
        }
        all
    }
}

//! The device below `/dev/rules`, to which programs report their own rules, one in each line.
//!
//! A file would not work: some libraries truncate it when they start, and erase the lines of other processes.

use super::descriptor::OpenFile;
use super::{Kernel, Result};
use crate::probe::Event;
use crate::{End, LONGEST_RULE, MAX_OUTPUT};
use sim_core::sorted::VecMap;

pub const DIRECTORY: &str = "/dev/rules";
/// The only name that the directory lists. Any other name works alike.
pub const FILE: &str = "sdk.jsonl";
/// The bytes that a line needs besides its text.
const LINE_OVERHEAD: usize = 64;

#[derive(Clone, Default)]
pub struct Rules {
    /// The unfinished line of each open file.
    unfinished: VecMap<u64, Vec<u8>>,
    /// The memory of these lines, and of those in the current turn.
    bytes: usize,
}

impl Rules {
    pub(super) fn start_turn(&mut self) {
        self.bytes = self.unfinished.values().map(Vec::len).sum();
    }
}

impl Kernel {
    pub fn write_rules(&mut self, open_file: &OpenFile, bytes: &[u8]) -> Result {
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            let whole = part.strip_suffix(b"\n");
            let text = whole.unwrap_or(part);
            let line = self.rules.unfinished.entry(open_file.id).or_default();
            let length = text.len().min(LONGEST_RULE + 1 - line.len());
            line.extend(&text[..length]);
            self.rules.bytes += length;
            if whole.is_some() {
                self.finish_rule(open_file.id);
                self.on_rule_of_test();
                if let Some(line) = self.turn.rules.last() {
                    self.tell_probe(self.pid(), Event::States(line));
                }
            }
            if self.rules.bytes > MAX_OUTPUT {
                return Err(self.end(End::TooMuchOutput));
            }
        }
        Ok(bytes.len() as i64)
    }

    /// Passes on the line that this open file has started, if any.
    pub(super) fn finish_rule(&mut self, open_file: u64) {
        if let Some(line) = self.rules.unfinished.remove(&open_file) {
            self.rules.bytes += LINE_OVERHEAD;
            self.turn.rules.push(line);
        }
    }
}

//! Stores the log of system calls and signals.

use super::clock::SECOND;
use super::signals::signal_name;
use super::{Id, Kernel};
use crate::MAX_CALL_LOG;
use crate::abi::c_int;
use std::collections::VecDeque;

/// The maximum bytes that a line needs besides its text, in the queue and in the allocator.
const LINE_OVERHEAD: usize = 80;

/// The newest lines that fit into [`MAX_CALL_LOG`].
#[derive(Clone, Default)]
pub struct Log {
    pub is_on: bool,
    lines: VecDeque<String>,
    bytes: usize,
    dropped: u64,
}

/// Nanoseconds as seconds, with six decimals.
pub fn seconds(time: u64) -> String {
    format!("{}.{:06}", time / SECOND, time % SECOND / 1_000)
}

impl Log {
    pub fn push(&mut self, mut line: String) {
        line.shrink_to_fit();
        self.bytes += line.len() + LINE_OVERHEAD;
        self.lines.push_back(line);
        while self.bytes > MAX_CALL_LOG
            && let Some(oldest) = self.lines.pop_front()
        {
            self.bytes -= oldest.len() + LINE_OVERHEAD;
            self.dropped += 1;
        }
    }

    pub fn take(&mut self) -> Vec<String> {
        let Log { mut lines, dropped, .. } =
            std::mem::replace(self, Log { is_on: self.is_on, ..Log::default() });
        if dropped > 0 {
            let limit = MAX_CALL_LOG >> 20;
            lines.push_front(format!(
                "{dropped} earlier lines were dropped: the limit is {limit} MiB"
            ));
        }
        lines.into()
    }
}

impl Kernel {
    pub fn log_calls(&mut self, is_on: bool) {
        self.log.is_on = is_on;
        if !is_on {
            self.threads.values_mut().for_each(|thread| thread.logged_arguments = None);
        }
    }

    /// The start of a line: the time, the process, the thread and its name.
    pub fn line_head(&self, id: Id) -> String {
        let thread = &self.threads[&id];
        let time = seconds(self.clock.in_world(self.clock.now).unwrap_or(u64::MAX));
        format!("{time} [{}/{id} {}]", thread.pid, thread.printable_name())
    }

    /// Logs that the current thread gets a signal.
    pub(super) fn log_signal(&mut self, signal: c_int) {
        if self.log.is_on {
            let head = self.line_head(self.current);
            self.log.push(format!("{head} gets the signal {}", signal_name(signal)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_log_keeps_the_newest_lines_and_counts_the_others() {
        let mut log = Log::default();
        (0..10_000).for_each(|number| log.push(format!("{number:1000}")));
        let lines = log.take();
        assert!(lines.concat().len() <= MAX_CALL_LOG);
        assert!(lines[0].starts_with(&format!("{} earlier lines", lines[1].trim())));
        assert_eq!(lines[lines.len() - 1].trim(), "9999");
        assert!(log.take().is_empty());
    }
}

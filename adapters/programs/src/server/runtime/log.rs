//! The output of one program, and the part of it that reports quote.

use super::process::Ctx;
use super::rules::Values;
use crate::json::printable;
use crate::launch::output::{Lines, is_frame_of_go, is_reason};
use crate::launch::test_counts::Counts;
use crate::workload::facts;
use anstream::adapter::strip_str;
use native::End;
use sim_core::logs::{self, Weight};
use sim_core::reason::Output;
use sim_core::sorted::VecMap;
use sim_core::{Span, Time};
use std::collections::VecDeque;

/// The most characters of a log line, and of one in the last output.
const LOGGED: usize = 4_000;
const QUOTED: usize = 300;
/// The number of lines that the last output has of the end, and of the beginning or from the reason of a crash on.
const LAST_LINES: usize = 8;
const FIRST_LINES: usize = 3;
/// The number of other lines that are kept to look for errors, and of the errors that are quoted from each end.
const KEPT: usize = 1_000;
const ERRORS: usize = 2;

/// A program has outlived a line if it still runs this long afterwards. An exit can take a while, because Java waits
/// about 300 ms for its threads. A signal follows its cause at once.
const UNTIL_EXIT: Span = Span::millis(500);
const UNTIL_SIGNAL: Span = Span::millis(50);

/// How pytest, Node.js and Go start the lines about a failed case.
const RESULTS: [&str; 9] = [
    "E  ",
    "FAILED ",
    "not ok ",
    "✖ ",
    "error: ",
    "expected:",
    "actual:",
    "AssertionError",
    "--- FAIL",
];
/// What libraries write if they cannot reach a service, in small letters.
const OUTAGES: &str = "connection refused|econnrefused|connection reset|econnreset|timed out|fetch failed|\
    failed to connect|closed connection|closed the connection|empty reply|broken pipe|service unavailable|\
    deadline exceeded|timeouterror";

#[derive(Default)]
pub(crate) struct Log {
    lines: Lines,
    count: usize,
    /// The kept lines, with their numbers. A wrong option comes before the usage, and a panic before the stacks.
    first: Vec<(usize, String)>,
    last: VecDeque<(usize, String)>,
    /// The times of its recent output, each with the number of the lines before it.
    recent: VecDeque<(Time, usize)>,
    /// Only for a test: what all its lines have said about its cases.
    counts: Option<Box<Counts>>,
}

/// Whether a signal has ended a program. A shell reports that as a code above 128.
fn is_killed(end: &End) -> bool {
    !matches!(end, End::Exited(code) if !(129..160).contains(code))
}

impl Log {
    pub(crate) fn of_test() -> Log {
        Log { counts: Some(Box::default()), ..Log::default() }
    }

    /// Adds the lines that these bytes finish to the trace, and returns them.
    pub(crate) fn add(&mut self, bytes: &[u8], ctx: &mut Ctx<'_>) -> Vec<String> {
        let lines = self.lines.add(bytes).unwrap_or_default();
        lines.iter().for_each(|line| facts::claim(line, ctx.world, ctx.run));

        // A terminal shows the text after a carriage return at the start of its line.
        let parts = lines.iter().flat_map(|line| line.split('\r')).filter(|part| !part.is_empty());
        let lines =
            Vec::from_iter(parts.map(|part| printable(&strip_str(part).to_string(), LOGGED)));

        if !lines.is_empty() {
            self.on_output(ctx.true_now());
        }
        for line in &lines {
            self.count += 1;
            ctx.log(line.clone());
            if let Some(counts) = &mut self.counts {
                counts.read(line);
            }

            // A stack would push its cause out. Go's frames after a fatal error also look like errors.
            let is_fatal =
                self.first.first().is_some_and(|(_, first)| first.starts_with("fatal error: "));
            if line.trim_start().starts_with("at ") || is_fatal && is_frame_of_go(line) {
                continue;
            }

            if is_reason(line) || line.contains("panicked at ") {
                self.first.clear();
            }
            self.first.extend((self.first.len() < FIRST_LINES).then(|| (self.count, line.clone())));
            self.last.push_back((self.count, line.clone()));
            self.last.drain(..self.last.len().saturating_sub(KEPT));
        }
        lines
    }

    /// The line that has no line break yet, such as a prompt.
    pub(crate) fn unfinished(&self) -> String {
        let bytes = self.lines.unfinished();
        strip_str(&String::from_utf8_lossy(&bytes[bytes.len().saturating_sub(LOGGED)..]))
            .to_string()
    }

    fn on_output(&mut self, now: Time) {
        while self.recent.front().is_some_and(|(at, _)| now.since(*at) > UNTIL_EXIT) {
            self.recent.pop_front();
        }
        self.recent.push_back((now, self.count));
    }

    /// The number of lines after which the program kept running. It has ended now in this way.
    pub(crate) fn outlived_lines(&self, end: &End, now: Time) -> usize {
        let longest = if is_killed(end) { UNTIL_SIGNAL } else { UNTIL_EXIT };
        let last_output = self.recent.iter().find(|(at, _)| now.since(*at) <= longest);
        last_output.map_or(self.count, |(_, earlier_lines)| *earlier_lines)
    }

    /// The lines that say the most about its end.
    pub(crate) fn last_output(&self) -> Output {
        self.quote(|line| logs::weight(line) == Weight::Error, ERRORS)
    }

    /// The lines that a report quotes for a test. Those of a known framework say more than other errors.
    pub(crate) fn output_of_test(&self) -> Output {
        let is_result =
            |line: &str| RESULTS.iter().any(|start| line.trim_start().starts_with(start));
        match self.last.iter().any(|(_, line)| is_result(line)) {
            true => self.quote(is_result, 2 * ERRORS),
            false => self.last_output(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.last.is_empty()
    }

    pub(crate) fn has_passed_no_test(&self) -> bool {
        self.counts.as_ref().is_some_and(|counts| counts.is_empty_suite())
    }

    /// The words with which it last said that it could not reach a service.
    pub(crate) fn sign_of_outage(&self) -> Option<&str> {
        self.last.iter().rev().find_map(|(_, line)| {
            let small = line.to_ascii_lowercase();
            OUTAGES.split('|').find_map(|sign| Some(&line[small.find(sign)?..][..sign.len()]))
        })
    }

    /// The ids in its errors and in its last line, each with the word before it.
    pub(crate) fn values(&self) -> Values {
        let errors = self.last.iter().rev().filter(|(_, line)| logs::weight(line) == Weight::Error);
        let mut all = Values::new();
        for (_, line) in errors.take(ERRORS).chain(self.last.back()) {
            let words =
                line.split(|letter: char| !letter.is_alphanumeric() && !"-_.".contains(letter));
            let words = Vec::from_iter(words.filter(|word| !word.is_empty()));
            let pairs = words
                .windows(2)
                .filter(|pair| pair[1].contains(|letter: char| letter.is_ascii_digit()));
            all.extend(
                pairs
                    .take(2)
                    .map(|pair| (pair[0].to_owned(), pair[1].trim_end_matches('.').to_owned())),
            );
        }
        all
    }

    fn quote(&self, is_error: fn(&str) -> bool, max: usize) -> Output {
        if self.last.is_empty() {
            return Output::default();
        }
        let errors = Vec::from_iter(self.last.iter().filter(|(_, line)| is_error(line)));
        // Beside an error, the beginning is only a banner.
        let first = self
            .first
            .iter()
            .filter(|_| errors.is_empty() || self.first[0].0 > 1 || errors[0].0 == 1);
        let last =
            self.last.iter().rev().take(if errors.is_empty() { LAST_LINES } else { FIRST_LINES });
        let errors = errors.iter().take(max).chain(errors.iter().rev().take(max)).copied();
        let lines =
            VecMap::from_iter(first.chain(errors).chain(last).map(|(number, line)| (number, line)));
        Output(
            lines
                .iter()
                .map(|(number, line)| (**number, printable(&logs::message(line), QUOTED)))
                .collect(),
        )
    }
}

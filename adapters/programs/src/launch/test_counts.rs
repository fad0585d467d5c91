//! Reads from the output of a test suite how many cases it has executed.
//!
//! The rule: a suite is empty if it prints counts, and no more tests have passed than there are groups. Go and Node.js
//! count a test as passed even if all its subtests were skipped.

/// Whether these lines have counts of tests, and no case was executed.
pub fn is_empty_suite(lines: &mut dyn Iterator<Item = &str>) -> bool {
    let mut counts = Counts::default();
    lines.for_each(|line| counts.read(line));

    let groups = counts.groups.saturating_sub(counts.uncounted_groups);
    counts.passed.is_some_and(|passed| passed <= groups)
}

/// The number of cases that these lines count as failed.
pub fn failed_cases(lines: &mut dyn Iterator<Item = &str>) -> u64 {
    let mut counts = Counts::default();
    lines.for_each(|line| counts.read(line));
    counts.failed
}

#[derive(Default)]
struct Counts {
    /// None until a line has a count.
    passed: Option<u64>,
    failed: u64,
    /// The tests that have subtests, and those of them that are not in `passed`.
    groups: u64,
    uncounted_groups: u64,
    /// The total of unittest, until its next line says how many were skipped.
    total: Option<u64>,
    /// The indentation of Go's last result, if it was a pass.
    last_pass: Option<usize>,
}

impl Counts {
    fn read(&mut self, line: &str) {
        let words = line.split([' ', ',', ';', '|', '=', '(', ')']);
        let words = Vec::from_iter(words.filter(|word| !word.is_empty()));
        let depth = line.len() - line.trim_start().len();

        self.read_groups(&words, depth);
        self.failed += failed_in(&words).unwrap_or(0);
        if let Some(count) = self.passed_in(&words) {
            *self.passed.get_or_insert(0) += count;
        }
    }

    fn read_groups(&mut self, words: &[&str], depth: usize) {
        match words {
            ["---", result @ ("PASS:" | "SKIP:"), ..] => {
                self.groups += u64::from(self.last_pass.is_some_and(|outer| outer < depth));
                self.last_pass = (*result == "PASS:").then_some(depth);
            }
            // Older versions of Node.js repeat this line with a duration.
            ["▶", .., last] if !is_duration(last) => self.groups += 1,
            [plan] if depth > 0 && plan.starts_with("1..") => self.groups += 1,
            ["#" | "ℹ", "suites", count] => self.uncounted_groups += number(count).unwrap_or(0),
            _ => {}
        }
    }

    /// The number of passed tests that a line with these words reports. None if it is no line of counts.
    fn passed_in(&mut self, words: &[&str]) -> Option<u64> {
        match words {
            // Jest, Vitest and Rust; Node.js; Mocha; Go.
            ["Tests:" | "Tests", list @ ..] | ["test", "result:", _, list @ ..] => {
                passed_in_list(list)
            }
            ["#" | "ℹ", "pass", count] | [count, "passing", _] => number(count),
            ["---", "PASS:", ..] => Some(1),
            ["---", "SKIP:", ..]
            | ["testing:", "warning:", "no", "tests", ..]
            | ["no", "tests", "ran", "in", ..]
            | ["No", "tests" | "test", .., "exiting", "with", "code", "0"] => Some(0),

            // unittest also counts the classes and subtests that it skips, so its marks for passes count too.
            ["Ran", count, "test" | "tests", "in", _] => {
                self.total = number(count);
                Some(0)
            }
            ["OK", "skipped", count, ..] => Some(self.total.take()?.saturating_sub(number(count)?)),
            ["OK", ..] => self.total.take(),
            [name, _, "...", "ok"] if name.starts_with("test") => Some(1),
            [marks] if marks.contains('s') && marks.trim_matches(['s', '.']).is_empty() => {
                marks.contains('.').then_some(1)
            }

            // pytest, which adds minutes and seconds to a long duration.
            [list @ .., "in", time] | [list @ .., "in", time, _] if is_duration(time) => {
                passed_in_list(list)
            }
            _ => None,
        }
    }
}

fn failed_in(words: &[&str]) -> Option<u64> {
    let list = match words {
        ["#" | "ℹ", "fail", count] | [count, "failing"] => return number(count),
        ["---", "FAIL:", ..] => return Some(1),
        ["Tests:" | "Tests" | "FAILED", list @ ..] | ["test", "result:", _, list @ ..] => list,
        [list @ .., "in", time] | [list @ .., "in", time, _] if is_duration(time) => list,
        _ => return None,
    };

    // unittest has the number after the word.
    let mut failed = 0;
    for pair in list.chunks(2) {
        if let [count, "failed" | "error" | "errors"] | ["failures" | "errors", count] = pair {
            failed += number(count)?;
        }
    }
    Some(failed)
}

/// Reads counts in any order, such as "1 skipped, 2 passed, 1 warning".
fn passed_in_list(mut words: &[&str]) -> Option<u64> {
    let mut passed = None;
    while let [count, name, rest @ ..] = words
        && let Some(count) = number(count)
    {
        match *name {
            "passed" | "xpassed" | "xfailed" => *passed.get_or_insert(0) += count,
            "skipped" | "deselected" | "todo" | "total" => passed = passed.or(Some(0)),
            _ => {}
        }
        words = rest;
    }
    passed
}

fn number(word: &str) -> Option<u64> {
    word.parse::<u32>().ok().map(u64::from)
}

fn is_duration(word: &str) -> bool {
    word.starts_with(|first: char| first.is_ascii_digit()) && word.ends_with('s')
}

#[cfg(test)]
mod tests {
    fn is_empty(output: &str) -> bool {
        super::is_empty_suite(&mut output.lines())
    }

    /// Each real output follows a line that says whether the suite has executed `some` cases or `none`.
    #[test]
    fn real_suites_are_empty_only_without_an_executed_case() {
        let outputs = Vec::from_iter(include_str!("test_counts/outputs.txt").split("$ ").skip(1));
        assert!(outputs.len() > 30);
        for output in outputs {
            assert_eq!(is_empty(output), output.starts_with("none"), "{output}");
        }
        assert!(is_empty("1 skipped in 61.00s (0:01:01)"));
    }

    #[test]
    fn each_framework_counts_its_failed_cases() {
        for output in [
            "FAILED a.py::test_a - assert 0\n=== 1 failed, 3 passed, 1 error in 0.1s ===",
            "FAILED (failures=1, errors=1, skipped=4)",
            "Test Suites: 1 failed, 1 total\nTests:       2 failed, 1 passed, 3 total",
            " Test Files  1 failed (1)\n      Tests  2 failed | 1 passed (3)",
            "test result: FAILED. 1 passed; 2 failed; 0 ignored",
            "--- FAIL: TestA (0.00s)\n--- FAIL: TestB (0.00s)\nFAIL",
            "# pass 1\n# fail 2",
            "  1 passing (4ms)\n  2 failing",
        ] {
            assert_eq!(super::failed_cases(&mut output.lines()), 2, "{output}");
        }
    }

    #[test]
    fn other_lines_are_no_counts() {
        for line in [
            "Migration skipped",
            "Migration skipped in 3s",
            "3 rows in 2s",
            "2 skipped",
            "2 passed",
            "OK",
            "...",
        ] {
            assert!(!is_empty(line), "{line}");
            assert!(is_empty(&format!("{line}\n1 skipped in 0.1s")), "{line}");
        }
    }
}

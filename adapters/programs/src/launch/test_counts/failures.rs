//! Counts the failures in the output of a test suite, so that a known one cannot hide another.

use super::{is_duration, number};

/// Parts of the lines with which a runner reports a failure that its count of cases lacks.
const OUTSIDE_CASES: [&str; 6] = [
    // Node.js; Jest; pytest; Cargo.
    "generated asynchronous activity after the test ended",
    "coverage threshold for",
    "! KeyboardInterrupt !",
    "! _pytest.outcomes.Exit",
    "INTERNALERROR> Traceback",
    "error: could not compile",
];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Failures {
    /// The test cases that have failed or were cancelled.
    pub cases: u64,
    /// The failures that belong to no case, such as a failed build, a crash, or a timeout of the whole suite.
    pub outside_cases: u64,
}

#[derive(Default)]
pub(super) struct FailureReader {
    counted: Failures,
    package: GoPackage,
    node: NodeEntries,
    /// Of Jest and Vitest: the files that have failed, and those of them that have failed outside of their cases.
    failed_files: u64,
    broken_files: u64,
    /// Whether Jest now repeats its failures, as it does after many files.
    is_repeating: bool,
}

/// What Go has printed about the package that it is testing.
#[derive(Default)]
struct GoPackage {
    last_failed_test: Option<String>,
    has_crashed: bool,
    /// Whether all its tests have run.
    has_ended: bool,
}

/// The failures that Node.js describes one by one. Its summary leaves out those of suites, such as a failed hook.
#[derive(Default)]
struct NodeEntries {
    all: u64,
    of_suites: u64,
    /// Whether the current entry is about a suite, and whether it is about a test that is allowed to fail.
    is_suite: bool,
    is_to_do: bool,
    /// Whether the list of failed tests has begun, with which the reporter `spec` ends.
    is_in_list: bool,
}

impl NodeEntries {
    fn read(&mut self, line: &str, words: &[&str]) {
        match words {
            ["not", "ok", ..] => (self.is_suite, self.is_to_do) = (false, line.contains(" # ")),
            ["type:", "'suite'"] => self.is_suite = true,
            ["failureType:", kind] if *kind != "'subtestsFailed'" && !self.is_to_do => {
                self.all += u64::from(!self.is_in_list);
                self.of_suites += u64::from(self.is_suite);
            }
            ["✖", "failing", "tests:"] => self.is_in_list = true,
            ["✖", ..] if self.is_in_list && !line.contains(" # ") => self.all += 1,
            _ => {}
        }
    }
}

impl FailureReader {
    pub fn read(&mut self, line: &str, words: &[&str]) {
        self.counted.cases += failed_cases_in(words).unwrap_or(0);
        self.counted.outside_cases += u64::from(is_outside_cases(line));
        self.read_go(line, words);
        self.read_files(words);
        self.node.read(line, words);
    }

    pub fn found(&self) -> Failures {
        // Each file that has failed has a failed case, or else another failure.
        let Failures { cases, outside_cases } = self.counted;
        let files = self.broken_files.max(self.failed_files.saturating_sub(cases));
        let suites = self.node.of_suites.max(self.node.all.saturating_sub(cases));
        Failures { cases, outside_cases: outside_cases + files + suites }
    }

    fn read_go(&mut self, line: &str, words: &[&str]) {
        let FailureReader { counted, package, .. } = self;
        match words {
            // A subtest follows its parent, which has failed because of it.
            ["---", "FAIL:", name, ..] => {
                let previous = package.last_failed_test.replace((*name).to_owned());
                let is_subtest = previous.is_some_and(|test| name.starts_with(&(test + "/")));
                counted.cases += u64::from(!is_subtest);
            }

            // Go recovers the panic of a test to report that test as failed. A timeout is a panic of no test.
            ["panic:", ..] | ["fatal", "error:", ..] if !package.has_crashed => {
                package.has_crashed = true;
                let is_of_case = line.contains("[recovered") && package.last_failed_test.is_some();
                counted.outside_cases += u64::from(!is_of_case);
            }

            ["FAIL"] => package.has_ended = package.last_failed_test.is_some(),
            ["FAIL", _, "[build" | "[setup", "failed]"] => counted.outside_cases += 1,

            // A package also fails if a test ends the process, for example with `log.Fatal`.
            [result @ ("FAIL" | "ok"), _, time] if is_duration(time) => {
                let GoPackage { has_crashed, has_ended, .. } = std::mem::take(package);
                let is_of_go = !line.ends_with(')');
                let is_unexplained = *result == "FAIL" && is_of_go && !has_crashed && !has_ended;
                counted.outside_cases += u64::from(is_unexplained);
            }
            _ => {}
        }
    }

    /// Reads what Jest and Vitest say about whole files.
    fn read_files(&mut self, words: &[&str]) {
        let count_of = |word: &str| number(word).unwrap_or(0);
        match words {
            ["Summary", "of", "all", "failing", "tests"] => self.is_repeating = true,
            [.., "Test", "suite", "failed", "to", "run"] if !self.is_repeating => {
                self.broken_files += 1;
            }
            [_, "Failed", "Suites", count, _] => self.broken_files += count_of(count),
            ["Test", "Suites:" | "Files", count, "failed", ..] => {
                self.failed_files += count_of(count);
                self.is_repeating = false;
            }
            ["Errors", count, "error" | "errors"] => self.counted.outside_cases += count_of(count),
            _ => {}
        }
    }
}

fn is_outside_cases(line: &str) -> bool {
    // A test binary of Rust exits with 101 if a case has failed.
    let has_crashed = line.contains("process didn't exit successfully") && !line.ends_with(" 101)");
    has_crashed || OUTSIDE_CASES.iter().any(|part| line.contains(part))
}

/// The number of failed cases in a line of counts. Node.js counts a case that has timed out as cancelled.
fn failed_cases_in(words: &[&str]) -> Option<u64> {
    let list = match words {
        ["#" | "ℹ", "fail" | "cancelled", count] | [count, "failing"] => return number(count),
        ["FAILED", list @ ..] => return failed_in_unittest(list),
        ["Tests:" | "Tests", list @ ..] | ["test", "result:", _, list @ ..] => list,
        [list @ .., "in", time] | [list @ .., "in", time, _] if is_duration(time) => list,
        _ => return None,
    };

    let mut failed = 0;
    for place in 0..list.len() {
        if let [count, "failed" | "error" | "errors", ..] | [count, "subtests", "failed", ..] =
            &list[place..]
        {
            failed += number(count)?;
        }
    }
    Some(failed)
}

/// Reads a list such as "failures=1, expected failures=2, unexpected successes=1".
fn failed_in_unittest(mut list: &[&str]) -> Option<u64> {
    let mut failed = 0;
    loop {
        list = match list {
            ["failures" | "errors", count, rest @ ..]
            | ["unexpected", "successes", count, rest @ ..] => {
                failed += number(count)?;
                rest
            }
            ["skipped", _, rest @ ..] | ["expected", "failures", _, rest @ ..] => rest,
            _ => return Some(failed),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::read;
    use super::Failures;

    #[test]
    fn each_framework_counts_its_failed_cases() {
        for output in [
            "FAILED a.py::test_a - assert 0\n=== 1 failed, 3 passed, 1 error in 0.1s ===",
            "1 failed, 2 subtests passed, 1 error in 0.1s",
            "FAILED (failures=1, errors=1, skipped=4)",
            "FAILED (failures=1, expected failures=3, unexpected successes=1)",
            "FAIL ./a.test.js (5.1s)\nTest Suites: 1 failed, 1 total\nTests:  2 failed, 1 passed, 3 total",
            " Test Files  1 failed (1)\n      Tests  2 failed | 1 passed (3)",
            "test result: FAILED. 1 passed; 2 failed; 0 ignored",
            "--- FAIL: TestA (0.00s)\n--- FAIL: TestAB (0.00s)\nFAIL\nFAIL\tshop\t0.1s\nFAIL",
            "--- FAIL: T (0s)\n  --- FAIL: T/a (0s)\n  --- FAIL: T/b (0s)\n    --- FAIL: T/b/c (0s)",
            "--- FAIL: A (0s)\n--- FAIL: B (0s)\npanic: x [recovered]\n\tpanic: x\nFAIL\tshop\t0.1s",
            "# pass 1\n# fail 2",
            "ℹ fail 1\nℹ cancelled 1",
            "not ok 1 - s\ntype: 'suite'\nfailureType: 'subtestsFailed'\n# fail 2",
            "  1 passing (4ms)\n  2 failing",
        ] {
            assert_eq!(
                read(output).failures(),
                Failures { cases: 2, outside_cases: 0 },
                "{output}"
            );
        }
    }

    #[test]
    fn a_failure_outside_of_the_cases_is_counted_once() {
        for output in [
            "--- FAIL: A (0s)\npanic: test timed out after 10s\nFAIL\tshop\t10.1s\nFAIL",
            "--- FAIL: A (0s)\nfatal error: concurrent map writes\nFAIL\tshop\t0.1s",
            "--- FAIL: A (0s)\nno database\nexit status 1\nFAIL\tshop\t0.1s",
            "--- FAIL: A (0s)\nFAIL\nFAIL\tshop\t0.1s\nFAIL\tshop/db [build failed]\nFAIL",
            "--- FAIL: A (0s)\nFAIL\nFAIL\tshop\t0.1s\nno database\nFAIL\tshop/db\t0.1s",
            "Test Suites: 2 failed, 2 total\nTests: 1 failed, 1 passed, 2 total",
            "  ● Test suite failed to run\nTest Suites: 2 failed, 2 total\nTests: 1 failed, 1 total",
            "⎯⎯ Failed Suites 1 ⎯⎯\n Test Files  1 failed (1)\n Tests  1 failed (1)",
            " Test Files  1 failed (1)\n Tests  1 failed (1)\n Errors  1 error",
            "not ok 1 - a\nfailureType: 'testCodeFailure'\nnot ok 2 - s\n\
             type: 'suite'\nfailureType: 'hookFailed'\n# fail 1",
            "✖ a (1ms)\n✖ s (1ms)\nℹ fail 1\n✖ failing tests:\n✖ a (1ms)\n✖ s (1ms)",
            "!!!! KeyboardInterrupt !!!!\n1 failed in 0.1s",
            "test result: FAILED. 0 passed; 1 failed\n process didn't exit successfully: `b` (signal: 6)",
        ] {
            assert_eq!(
                read(output).failures(),
                Failures { cases: 1, outside_cases: 1 },
                "{output}"
            );
        }
    }
}

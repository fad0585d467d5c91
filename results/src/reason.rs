//! The facts of a violation. Each part of a run adds those that it knows, and they are put into words last.

use crate::involved::Involved;
use crate::outcome::LIKELY_CAUSE;
use crate::time::Time;
use std::fmt;

pub(crate) const OUTPUT: &str = ". Its output:";
pub(crate) const NO_OUTPUT: &str = ". It wrote nothing";
pub(crate) const REMARK: &str = "\n→ ";

/// Why a property fails. Its text is [`Finding::why`](crate::outcome::Finding::why).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reason {
    /// What has happened, without a full stop.
    pub what: String,
    /// What the program wrote, if it is about one.
    pub output: Option<Output>,
    /// The test command that has failed, as the scenario writes it.
    pub command: Option<String>,
    /// The program kept running after this many of its lines, so they do not say why it has failed.
    pub outlived_lines: usize,
    /// The later failures of the same test stage, each with its time. A report shows one only if the first is known.
    pub later: Vec<(Time, Reason)>,
    /// The signal and the stack of a process that has crashed.
    pub crash: Option<String>,
    /// Each is a part of a sentence.
    pub likely_causes: Vec<String>,
    /// What else was seen, or what the user can write. Each is a sentence, and no part of the fingerprint.
    pub remarks: Vec<String>,
    /// Where threads wait.
    pub threads: Vec<String>,
    /// Whether they were seen only after the violation.
    pub are_threads_later: bool,
    /// The ids that it is about, each with its key. A counterexample follows them through the logs.
    pub values: Vec<(String, String)>,
    /// The nodes, requests and transactions that it is about. They are no part of its text.
    pub involved: Involved,
}

/// Some lines of a program, each with its number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output(pub Vec<(usize, String)>);

impl From<String> for Reason {
    fn from(what: String) -> Reason {
        Reason { what, ..Reason::default() }
    }
}

impl From<&str> for Reason {
    fn from(what: &str) -> Reason {
        what.to_owned().into()
    }
}

impl Reason {
    /// What a program has done, and what it wrote.
    pub fn with_output(what: String, output: Output) -> Reason {
        Reason { output: Some(output), ..what.into() }
    }

    /// This reason with these words before it.
    pub fn after(mut self, words: &str) -> Reason {
        self.what.insert_str(0, words);
        self
    }

    /// Adds the words and the facts of another one.
    pub fn append(&mut self, mut other: Reason) {
        self.what += &other.what;
        if other.output.is_some() {
            self.output = other.output;
            self.outlived_lines = other.outlived_lines;
        }
        self.command = other.command.or(self.command.take());
        self.later.append(&mut other.later);
        self.crash = other.crash.or(self.crash.take());
        self.likely_causes.append(&mut other.likely_causes);
        self.remarks.append(&mut other.remarks);
        self.threads.append(&mut other.threads);
        self.values.append(&mut other.values);
    }
}

/// Fingerprints leave out what stands in backticks.
fn quote(f: &mut fmt::Formatter<'_>, gap: &str, line: &str) -> fmt::Result {
    write!(f, "\n`{gap}{}`", line.replace('`', "'"))
}

/// The end of a sentence about the program.
impl fmt::Display for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.0.is_empty() { NO_OUTPUT } else { OUTPUT })?;

        // An ellipsis marks each place where lines were left out.
        let Output(lines) = self;
        let mut previous_number = 0;
        for (number, line) in lines {
            let has_gap = *number != previous_number + 1;
            quote(f, if has_gap { "… " } else { "" }, line)?;
            previous_number = *number;
        }
        Ok(())
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.what)?;
        if let Some(output) = &self.output {
            output.fmt(f)?;
        }
        if let Some(crash) = &self.crash {
            quote(f, "", crash)?;
        }
        if !self.likely_causes.is_empty() {
            write!(f, "{LIKELY_CAUSE}{}", self.likely_causes.join("; "))?;
        }
        for remark in &self.remarks {
            write!(f, "{REMARK}{remark}")?;
        }
        self.threads.iter().try_for_each(|thread| quote(f, "", thread))?;
        if self.are_threads_later {
            f.write_str("\nThese threads are those of the services at their next crash, or at the end of the run")?;
        }
        Ok(())
    }
}

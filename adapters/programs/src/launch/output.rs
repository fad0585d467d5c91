//! The output of a program: its lines, their limits, and what it wrote last.

use crate::json::{quoted, shown};

/// The maximum length of a line, in bytes.
const LONGEST_LINE: usize = 16 << 20;
/// The most lines of standard error that the trace keeps of one step.
const LOGGED: usize = 40;
/// The number of lines that it keeps from the reason of a crash on.
const STACK_LINES: usize = 8;

/// Splits the bytes of a stream into lines.
#[derive(Default)]
pub(crate) struct Lines {
    unfinished: Vec<u8>,
}

impl Lines {
    /// The lines that these bytes finish, without the empty ones. None if a line is too long.
    pub(crate) fn add(&mut self, bytes: &[u8]) -> Option<Vec<String>> {
        let mut lines = Vec::new();
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.unfinished.extend_from_slice(part);
            if self.unfinished.len() > LONGEST_LINE {
                self.unfinished.clear();
                return None;
            }
            if part.ends_with(b"\n") {
                lines.extend(self.take());
            }
        }
        Some(lines)
    }

    pub(crate) fn unfinished(&self) -> &[u8] {
        &self.unfinished
    }

    /// Takes the line that has no line break yet.
    pub(crate) fn take(&mut self) -> Option<String> {
        let bytes = std::mem::take(&mut self.unfinished);
        let line = String::from_utf8_lossy(bytes.trim_ascii_end());
        (!line.is_empty()).then(|| line.into_owned())
    }

    pub(crate) fn too_long() -> String {
        format!(
            "wrote a line of more than {} MiB. End each message with a line break",
            LONGEST_LINE >> 20
        )
    }
}

/// Standard error.
#[derive(Default)]
pub(crate) struct Log {
    lines: Lines,
    /// The line that is most likely to say why the program has failed.
    telling: Option<String>,
    /// The first panic of Rust, and whether it has its message yet.
    panic: Option<(String, bool)>,
}

impl Log {
    /// Reads more output, and returns the lines that it adds to the trace. `observe` gets each line in full.
    pub(crate) fn add(
        &mut self,
        bytes: &[u8],
        has_ended: bool,
        observe: &mut dyn FnMut(&str),
    ) -> Vec<String> {
        let mut lines = self.lines.add(bytes).unwrap_or_default();
        if has_ended {
            lines.extend(self.lines.take());
        }
        for line in &lines {
            observe(line);
            self.follow_panic(line);
        }

        // Keep the line that best explains a crash. Python prints the reason last. Go, Java and Node.js print it
        // first, and then their stacks.
        let reason = if has_ended { lines.iter().rposition(|line| is_reason(line)) } else { None };
        if let Some(line) = reason.map_or(lines.last(), |index| lines.get(index)) {
            self.telling = Some(quoted(line));
        }

        // Shorten the stacks after the reason, and leave out the middle of a long output.
        if let Some(index) = reason {
            lines.truncate(index + STACK_LINES);
        }
        if lines.len() > LOGGED {
            let left_out = format!("… {} more lines", lines.len() - LOGGED);
            lines.splice(LOGGED / 2..lines.len() - LOGGED / 2, [left_out]);
        }
        lines.iter().map(|line| shown(line)).collect()
    }

    /// Keeps the first panic of Rust, whose message is in the next line. It may end the program only some turns later.
    fn follow_panic(&mut self, line: &str) {
        let Some((text, has_message)) = &mut self.panic else {
            self.panic = line.find("panicked at ").map(|at| (line[at..].to_owned(), false));
            return;
        };
        if !*has_message {
            *text = format!("{text} {line}");
            *has_message = true;
        }
    }

    /// The end of a sentence about a broken program.
    pub(crate) fn last_output(&self) -> String {
        match self.panic.as_ref().map(|(text, _)| quoted(text)).or(self.telling.clone()) {
            Some(line) => format!(". On standard error, it wrote {line}"),
            None => ". It wrote nothing to standard error".into(),
        }
    }
}

/// Whether a line is one of the two that Go prints for a frame of its stack.
pub(crate) fn is_frame_of_go(line: &str) -> bool {
    let is_place = line.starts_with([' ', '\t']) && line.contains(".go:");
    is_place || line.ends_with(')') && line.split(' ').next().is_some_and(|name| name.contains('('))
}

pub(crate) fn is_reason(line: &str) -> bool {
    let name = line.split([':', '[']).next().unwrap_or_default().trim_end();
    ["panic", "fatal error"].contains(&name)
        || line.starts_with("Exception in thread ")
        || name.ends_with("Error") && !name.contains(' ')
}

/// A line with `*` for each word that has a digit, such as a time or an id.
pub(crate) fn without_numbers(line: &str) -> String {
    let mut text = String::new();
    for part in line.split_inclusive(|letter: char| !letter.is_alphanumeric()) {
        if part.contains(|letter: char| letter.is_ascii_digit()) {
            text.push('*');
            text += part.trim_start_matches(char::is_alphanumeric);
        } else {
            text += part;
        }
    }
    text
}

//! Finds the stack traces of Python, Node.js, Java, Go and Rust in a log.

use super::{Weight, weight};

const MAX_FRAMES: usize = 12;
/// Parts of the frames of a language and its libraries.
const LIBRARIES: [&str; 13] = [
    "/usr/lib/",
    "/lib/python",
    "-packages/",
    "<frozen",
    "node_modules/",
    "node:",
    "java.base/",
    "go/src/",
    "/pkg/mod/",
    "runtime/",
    "net/http/",
    "/rustc/",
    "/.cargo/",
];

/// An error with its place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StackTrace {
    /// The line that names the error.
    pub error: String,
    /// The program's own frames as `file:line`, the innermost first.
    pub frames: Vec<String>,
}

#[derive(Clone, Default)]
enum State {
    #[default]
    Outside,
    AfterError(String),
    /// Python writes the innermost frame last, and then the error.
    InPython,
    InOther,
}

/// Reads the lines of one program.
#[derive(Clone, Default)]
pub struct StackReader {
    state: State,
    /// The newest one. Without frames, there was none.
    pub last: StackTrace,
}

fn place(file: &str, rest: &str) -> Option<String> {
    let line = rest.split(|letter: char| !letter.is_ascii_digit()).next()?;
    let name = file.rsplit('/').next()?;
    (!line.is_empty() && name.contains(char::is_alphabetic)).then(|| format!("{name}:{line}"))
}

fn python_frame(line: &str) -> Option<String> {
    let (file, rest) = line.trim_start().strip_prefix("File \"")?.split_once("\", line ")?;
    place(file, rest)
}

fn other_frame(line: &str) -> Option<String> {
    let text = line.trim_start().trim_start_matches("\\t");
    let word = match (text.split_once("panicked at "), text.strip_prefix("at ")) {
        (Some((_, rest)), _) => rest,
        _ if text == line => return None,
        (_, Some(rest)) => rest.trim_end_matches(" {").rsplit([' ', '(']).next()?,
        _ => text.split(' ').next().filter(|word| word.contains(".go:"))?,
    };
    let (file, rest) = word.rsplit('/').next()?.split_once(':')?;
    place(file, rest)
}

fn is_in_library(line: &str) -> bool {
    LIBRARIES.iter().any(|part| line.contains(part))
}

impl StackReader {
    /// Reads the next line of a log. Returns whether the line belongs to the newest trace.
    pub fn read(&mut self, line: &str) -> bool {
        // Python prints a header, then its frames with the innermost last, and then the error.
        if line.starts_with("Traceback (most recent call last)") {
            self.state = State::InPython;
            self.last = StackTrace::default();
            return true;
        }
        let State::InPython = self.state else { return self.read_other(line) };

        if let Some(frame) = python_frame(line)
            && !is_in_library(line)
        {
            self.last.frames.insert(0, frame);
            self.last.frames.truncate(MAX_FRAMES);
        } else if !line.starts_with(' ') {
            self.state = State::Outside;
            self.last.error = line.to_owned();
        }
        true
    }

    /// Reads a line outside of a Python trace. The other languages print the error first, and then the frames.
    fn read_other(&mut self, line: &str) -> bool {
        // Remember any error, because it can start a trace. The calls that Go prints between its frames are no errors.
        let frame = other_frame(line);
        let is_call = line.ends_with(')') && !line.contains(": ");
        let may_be_error = frame.is_none() && !is_call;
        if line.contains("panicked at ") || (may_be_error && weight(line) == Weight::Error) {
            self.state = State::AfterError(line.to_owned());
        }

        // The first frame outside of libraries starts the trace. In Go, it ends where the next goroutine begins.
        let is_own = || !is_in_library(line);
        match (&mut self.state, frame) {
            (State::AfterError(error), Some(frame)) if is_own() => {
                self.last = StackTrace { error: std::mem::take(error), frames: vec![frame] };
                self.state = State::InOther;
            }
            (State::InOther, Some(frame)) if is_own() && self.last.frames.len() < MAX_FRAMES => {
                self.last.frames.push(frame)
            }
            (State::InOther, _) if line.starts_with("goroutine ") => self.state = State::Outside,
            (State::InOther, frame) => return is_call || frame.is_some(),
            _ => return false,
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_innermost_own_frame_is_first() {
        let python = [
            "Traceback (most recent call last):",
            "  File \"/a/app.py\", line 9, in <module>",
            "    main()",
            "  File \"/a/app.py\", line 4, in main",
            "  File \"/usr/lib/python3/json.py\", line 1, in loads",
            "KeyError: 7",
        ];
        let node = [
            "TypeError: no",
            "    at parse (node:internal/url:3:1)",
            "    at pay (file:///a/app.mjs:4:2)",
            "    at /a/app.mjs:9:1 {",
        ];
        let java = [
            "java.io.IOException: no",
            "\tat java.base/java.io.File.open(File.java:1)",
            "\tat App.pay(App.java:4)",
        ];
        let go = [
            "panic: no",
            "goroutine 1 [running]:",
            "panic({0x1})",
            "\t/usr/go/src/runtime/panic.go:1 +0x1",
            "main.pay()",
            "\t/a/app.go:4 +0x1",
            "goroutine 2 [sleep]:",
            "\t/a/app.go:9 +0x1",
        ];
        let rust = ["thread 'main' panicked at src/app.rs:4:2:", "no"];
        for (lines, error, frames) in [
            (&python[..], python[5], "app.py:4 app.py:9"),
            (&node, node[0], "app.mjs:4 app.mjs:9"),
            (&java, java[0], "App.java:4"),
            (&go, go[0], "app.go:4"),
            (&rust, rust[0], "app.rs:4"),
            (&["error: no", "app.go:4: retrying", "  at 10:30"], "", ""),
        ] {
            let mut reader = StackReader::default();
            for line in lines.iter().chain(&["ready"]) {
                reader.read(line);
            }
            assert_eq!((&*reader.last.error, &*reader.last.frames.join(" ")), (error, frames));
        }
    }
}

//! Asks the program `peers`, which has the checkers and parsers of other projects. Only the full tests need it.

use serde_json::Value;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};

/// A tool that judges values. The quick tests have none, and leave these judgements out.
pub struct Peer(Option<Child>);

impl Peer {
    /// Starts a tool that `tests/peers/src/main.rs` lists.
    pub fn named(tool: &str) -> Peer {
        Peer(crate::is_full().then(|| {
            let test = std::env::current_exe().expect("the path of this test");
            let mut command = Command::new(test.with_file_name("../peers"));
            let child = command.arg(tool).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
            child.expect("the full tests need `cargo build -p peers`, with the same profile")
        }))
    }

    /// A validator for this JSON Schema.
    #[track_caller]
    pub fn schema(schema: &Value) -> Peer {
        let mut peer = Peer::named("json-schema");
        peer.accepts(schema);
        peer
    }

    /// Checks that the tool finds nothing wrong.
    #[track_caller]
    pub fn accepts(&mut self, value: &Value) {
        self.agrees(value, true);
    }

    /// Checks that the tool finds something wrong.
    #[track_caller]
    pub fn refuses(&mut self, value: &Value) {
        self.agrees(value, false);
    }

    /// Checks that the tool has this verdict.
    #[track_caller]
    pub fn agrees(&mut self, value: &Value, is_valid: bool) {
        let Some(Child { stdin: Some(input), stdout: Some(output), .. }) = &mut self.0 else {
            return;
        };
        input.write_all(format!("{value}\n").as_bytes()).expect("the tool runs");
        let mut line = String::new();
        BufReader::new(output).read_line(&mut line).expect("the tool runs");
        let problems: Vec<String> = serde_json::from_str(&line).expect("the tool answers");
        assert_eq!(problems.is_empty(), is_valid, "{problems:#?}\n{value}");
    }
}

impl Drop for Peer {
    fn drop(&mut self) {
        // This closes its input first.
        let _ = self.0.as_mut().map(Child::wait);
    }
}

//! Runs the scenario files: the correct store passes, and each planted mistake fails.

use serde_json::Value;
use std::process::Command;

/// Runs seeds of a scenario with further arguments, and returns the result.
fn run(scenario: &str, seeds: u32, arguments: &[&str]) -> Value {
    let output = Command::new(env!("CARGO_BIN_EXE_simulate-openraft"))
        .args(["run", &format!("scenarios/{scenario}"), "--seeds", &seeds.to_string()])
        .args(["--format", "json", "--jobs", "1", "--failures", env!("CARGO_TARGET_TMPDIR")])
        .args(arguments)
        .output()
        .expect("the program starts");
    let first = output.stdout.split(|byte| *byte == b'\n').next().unwrap_or_default();
    serde_json::from_slice(first)
        .unwrap_or_else(|_| panic!("no result: {}", String::from_utf8_lossy(&output.stderr)))
}

//! Runs apps, and reads their results.

use crate::Probe;
use harness::RunOutput;
use runner::run::{Extras, Runner, TraceDetail};
use sim_core::outcome::Verdict;
use sim_core::trace::TraceEffect;
use std::process::{Command, Output};
use std::time::Duration;

pub struct Run(pub RunOutput);

pub fn run_with<A: Probe>(lines: &str, seed: u64, trace: bool) -> Run {
    let (catalogue, scenario) = crate::read::<A>(lines).unwrap_or_else(|wrong| panic!("{wrong}"));
    let runner = Runner::new(catalogue, "test", &scenario, &scenario.subjects[0], &[]).unwrap();
    Run(runner
        .run(seed, Extras::traced(if trace { TraceDetail::States } else { TraceDetail::Off })))
}

pub fn run<A: Probe>(lines: &str, seed: u64) -> Run {
    run_with::<A>(lines, seed, true)
}

/// The log of a run in which nothing fails.
#[track_caller]
pub fn log<A: Probe>(lines: &str, seed: u64) -> Vec<String> {
    let run = run::<A>(lines, seed);
    assert_eq!(run.failures(), [""; 0], "seed {seed}");
    run.log()
}

impl Run {
    pub fn effects(&self) -> impl Iterator<Item = &TraceEffect> {
        self.0.trace.iter().flat_map(|trace| &trace.steps).flat_map(|step| &step.effects)
    }

    /// The log lines without their level and target.
    pub fn log(&self) -> Vec<String> {
        let line = |effect: &TraceEffect| match effect {
            TraceEffect::Log { text } => Some(text.split_once(": ")?.1.to_owned()),
            _ => None,
        };
        self.effects().filter_map(line).collect()
    }

    pub fn failures(&self) -> Vec<String> {
        let broken = self.0.outcome.findings.iter().filter(|one| one.verdict == Verdict::Broken);
        broken.map(|one| format!("{}: {}", one.property, one.why())).collect()
    }
}

pub async fn sleep(millis: u64) {
    tokio::time::sleep(Duration::from_millis(millis)).await;
}

/// Runs a test again in a process with this variable. None in that process.
pub fn in_new_process(test: &str, (variable, value): (&str, &str)) -> Option<Output> {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", test, "--nocapture"]).env(variable, value).env("IS_CHILD", "1");
    std::env::var_os("IS_CHILD").is_none().then(|| command.output().unwrap())
}

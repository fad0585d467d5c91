//! `replay --dump`: the logs and the files of the nodes at one time.

use crate::cli::files::write_whole;

use runner::run::Runner;

use sim_core::trace::{Trace, TraceEffect};
use sim_core::{NodeId, Time};
use std::collections::BTreeMap;
use std::path::Path;

/// Checks before the run that it can be written into this folder.
pub(crate) fn check(folder: &Path, runner: &Runner<'_>) -> Result<(), String> {
    // Only programs with real files refuse some faults.
    if runner.external().is_none_or(|program| !program.refused.is_empty()) {
        return Err(
            "--dump works only for unmodified programs with a simulated disk; for other runs, use \
             --trace"
                .into(),
        );
    }
    match folder.read_dir().is_ok_and(|mut entries| entries.next().is_some()) {
        true => Err(format!(
            "--dump: {} is not empty; name a new directory{}",
            folder.display(),
            if runner.scenario.variant.is_some() { ", and one variant" } else { "" }
        )),
        false => Ok(()),
    }
}

/// Writes the files of the nodes while `run` executes them.
pub(crate) fn write_files(
    folder: &Path,
    has_calls: bool,
    at: Time,
    run: &mut dyn FnMut(),
) -> Result<(), String> {
    let wrong = |why| format!("cannot write into {}: {why}", folder.display());
    std::fs::create_dir_all(folder).map_err(wrong)?;
    let mut run = || programs::dump_files_at(folder, at, &mut *run);
    let written = if has_calls { programs::dump_calls(folder, run) } else { run() };
    written.map_err(wrong)
}

/// Removes what was written. [`check`] has found the folder empty.
pub(crate) fn clear(folder: &Path) {
    for entry in folder.read_dir().into_iter().flatten().flatten() {
        // If something stays, the next write reports it.
        let _ = match entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            true => std::fs::remove_dir_all(entry.path()),
            false => std::fs::remove_file(entry.path()),
        };
    }
}

pub(crate) fn write_logs(folder: &Path, trace: &Trace, at: Time) -> Result<(), String> {
    let steps = &trace.steps[..trace.steps.partition_point(|step| step.at <= at)];
    let mut logs = BTreeMap::<NodeId, String>::new();
    for step in steps {
        for effect in &step.effects {
            if let (TraceEffect::Log { text }, Some(node)) = (effect, step.node) {
                *logs.entry(node).or_default() +=
                    &format!("{:.6} {text}\n", step.at.0 as f64 / 1e9);
            }
        }
    }
    for (node, log) in logs {
        write_whole(&folder.join(format!("{node}.log")), log.as_bytes())?;
    }
    Ok(())
}

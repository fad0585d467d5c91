//! The measurements of each run, collected during the runs and written to a file at the end.

use crate::cli::files::{is_standard, write_whole};
use reports::measures;
use runner::measured::of_run;
use sim_core::measured::{Measured, MeasuredRuns};
use sim_core::outcome::Outcome;
use sim_core::summary::Summary;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Mutex;

/// The file, and the measurements so far.
pub(crate) struct Measures<'a> {
    path: &'a Path,
    form: fn(&[MeasuredRuns]) -> String,
    /// The runs since the last summary.
    seeds: Mutex<BTreeMap<u64, Vec<Measured>>>,
    all: Vec<MeasuredRuns>,
}

impl<'a> Measures<'a> {
    /// Starts without measurements.
    ///
    /// # Errors
    ///
    /// If the file has another ending than .csv, .json or .md.
    pub(crate) fn to(path: &'a Path) -> Result<Measures<'a>, String> {
        let form: fn(&[MeasuredRuns]) -> String =
            match path.extension().and_then(|ending| ending.to_str()) {
                Some("csv") => measures::csv,
                Some("md") => measures::markdown,
                Some("json") => measures::json,
                // Standard output has no ending, and pipes mostly lead to programs.
                _ if is_standard(path) => measures::csv,
                _ => {
                    let path = path.display();
                    return Err(format!(
                        "--measures {path}: the file must end with .csv, .json or .md"
                    ));
                }
            };
        Ok(Measures { path, form, seeds: Mutex::default(), all: Vec::new() })
    }

    /// Adds one run. Runs end in any order.
    pub(crate) fn observe(&self, outcome: &Outcome) {
        if let Ok(mut seeds) = self.seeds.lock() {
            seeds.insert(outcome.seed, of_run(outcome));
        }
    }

    /// Adds the summary of all runs since the last summary.
    pub(crate) fn sum_up(&mut self, summary: &Summary) {
        let seeds = self.seeds.get_mut().map(std::mem::take).unwrap_or_default();
        self.all.push(MeasuredRuns { summary: summary.clone(), seeds });
    }

    /// Writes the file.
    ///
    /// # Errors
    ///
    /// If the file cannot be written.
    pub(crate) fn write(&self) -> Result<(), String> {
        write_whole(self.path, (self.form)(&self.all).as_bytes())
    }
}

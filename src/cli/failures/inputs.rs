//! The inputs of a corpus: those that reached new states in earlier searches, one file for each target. They are a
//! cache: if a file is missing or invalid, the search finds such inputs again.

use crate::cli::files::write_whole;
use runner::campaign::corpus::CorpusEntry;
use runner::failure::hex;
use runner::run::Runner;
use scenarios::format::limits;
use serde::{Deserialize, Serialize};
use sim_core::drive::replay::hash_of;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The name and version of the format.
const SCHEMA: &str = "splitbrain.corpus/2";

/// The maximum number of inputs of a target.
const MAX: usize = 1_000;

/// The content of the file of one target.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct CorpusFile {
    schema: String,
    /// The digest of the scenario: with another scenario, an input means another run.
    scenario: String,
    inputs: Vec<CorpusEntry>,
}

/// The inputs of one target.
#[derive(Default)]
pub(crate) struct Inputs {
    path: PathBuf,
    scenario: String,
    known: Vec<CorpusEntry>,
}

impl Inputs {
    /// Reads the inputs of a target from a directory; none if they belong to another version of the scenario.
    pub(crate) fn read(folder: &Path, runner: &Runner<'_>, text: &str) -> Result<Inputs, String> {
        let plain = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
        let name: String = runner.name.chars().map(plain).collect();
        let path = folder.join(format!("{}-{name}.inputs", runner.protocol().name()));
        let scenario = hex(hash_of(&text));
        if path.is_dir() {
            return Err(format!(
                "cannot write {}: it is a directory; move it away",
                path.display()
            ));
        }

        let bytes = std::fs::read(&path).ok();
        let file = bytes.and_then(|bytes| serde_json::from_slice::<CorpusFile>(&bytes).ok());
        let file = file.filter(|file| file.schema == SCHEMA && file.scenario == scenario);
        let mut known = file.map(|file| file.inputs).unwrap_or_default();

        // Leave out the inputs that this protocol cannot run.
        let sizes = &runner.protocol().info().sizes;
        known.retain(|CorpusEntry { input, .. }| {
            sizes.contains(&input.nodes) && input.plan.faults.len() as u64 <= limits::STRIKES
        });
        known.truncate(MAX);
        Ok(Inputs { path, scenario, known })
    }

    /// The inputs with which a search starts.
    pub(crate) fn known(&self) -> &[CorpusEntry] {
        &self.known
    }

    /// The digest of these inputs, in hexadecimal; empty if there are none.
    pub(crate) fn digest(&self) -> String {
        let text = |found: &CorpusEntry| serde_json::to_string(&found.input).unwrap_or_default();
        match self.known.as_slice() {
            [] => String::new(),
            known => hex(hash_of(&known.iter().map(text).collect::<Vec<_>>())),
        }
    }

    /// Writes the known inputs and the new ones: each input that reached a state which no earlier input had reached.
    pub(crate) fn write(&self, found: &[CorpusEntry]) -> Result<(), String> {
        let mut met = BTreeSet::new();
        let all = self.known.iter().chain(found).cloned();
        let mut brings =
            |found: &CorpusEntry| found.states.iter().filter(|s| met.insert(**s)).count();
        let mut inputs: Vec<(usize, CorpusEntry)> =
            all.map(|found| (brings(&found), found)).filter(|(new, _)| *new > 0).collect();

        while inputs.len() > MAX {
            // Remove the input with the fewest new states. Of several, remove the newest: later ones build on earlier
            // ones.
            let min = (0..inputs.len()).rev().min_by_key(|index| inputs[*index].0);
            inputs.remove(min.unwrap_or(0));
        }

        let inputs = inputs.into_iter().map(|(_, found)| found).collect();
        let file = CorpusFile { schema: SCHEMA.into(), scenario: self.scenario.clone(), inputs };
        let text = serde_json::to_string(&file).unwrap_or_default();
        write_whole(&self.path, text.as_bytes())
    }
}

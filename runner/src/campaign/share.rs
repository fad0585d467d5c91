//! The results of one share of a campaign in a file, so that the shares of several machines can be merged.

mod migration;

use super::{Division, Search};
use crate::failure::{Failure, json_error};
use crate::summarize::SummaryBuilder;
use results::json::known::Known;
use serde::{Deserialize, Serialize};
use sim_core::bug::Bug;
use sim_core::fault::FaultKind;

/// The name and version of the format.
pub const SCHEMA: &str = "splitbrain.campaign/1";

/// The maximum size of such a file in bytes.
pub const LARGEST: usize = 1 << 30;

/// The results of one share of a campaign.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Share {
    /// The format: [`SCHEMA`].
    pub schema: String,
    /// The version of splitbrain that ran it.
    pub engine: String,
    /// The results of each target.
    pub targets: Vec<Hunted>,
    /// Whether a signal ended the share early.
    #[serde(default)]
    pub interrupted: bool,
    /// The results of the known failures, which ran first.
    #[serde(default)]
    pub known: Vec<Known>,
}

/// One protocol in one scenario.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Hunted {
    /// The scenario's name.
    pub name: String,
    /// The text of the scenario file.
    pub scenario: String,
    /// The protocol.
    pub protocol: String,
    /// Bugs that were planted in addition to those of the scenario.
    pub bugs: Vec<String>,
    /// How the inputs of runs were chosen.
    pub search: Search,
    /// The seeds of the whole campaign, without the end of the range.
    pub seeds: (u64, u64),
    /// The shares in this file, from 0.
    pub shards: Vec<u64>,
    /// The number of shares.
    pub of: u64,
    /// How the shares divide the seeds.
    #[serde(default)]
    pub division: Division,
    /// The first seed that did not run completely, if the campaign was stopped.
    pub cut: Option<u64>,
    /// The number of later seeds that did run.
    #[serde(default)]
    pub after_cut: u64,
    /// The digest of the inputs that a guided search started with, in hexadecimal; empty if it had none.
    #[serde(default)]
    pub corpus: String,
    /// The hash of the user's program, if the nodes are such a program.
    #[serde(default)]
    pub program: Option<String>,
    /// The kinds of fault that were possible.
    pub might: Vec<FaultKind>,
    /// The results of the runs.
    pub collected: SummaryBuilder,
    /// The witnesses of the bugs, each with the seed of the campaign that found it.
    pub failures: Vec<(u64, Failure)>,
    /// The violations that have followed an earlier one in their run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub consequences: Vec<(u64, Failure)>,
    /// The checks that have reached their limit.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub undecided: Vec<(u64, Failure)>,
    /// What the corpus says about each bug.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tracked: Vec<Tracked>,
    /// Whether it starts after the seeds of earlier campaigns with its corpus.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_continued: bool,
}

/// A bug with its status in a corpus.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tracked {
    /// The bug, without runs. Its witnesses are files of the corpus.
    pub bug: Bug,
    /// A stored run in which it fails today.
    pub failure: Option<Failure>,
}

impl Share {
    /// The share of a campaign with these targets.
    pub fn new(targets: Vec<Hunted>) -> Share {
        Share::by(env!("CARGO_PKG_VERSION"), targets)
    }

    /// The share of a campaign that this version ran.
    pub fn by(engine: &str, targets: Vec<Hunted>) -> Share {
        Share {
            schema: SCHEMA.into(),
            engine: engine.into(),
            targets,
            interrupted: false,
            known: Vec::new(),
        }
    }

    /// Reads a share.
    ///
    /// # Errors
    ///
    /// What is wrong with the file, and where.
    pub fn read(text: &[u8]) -> Result<Share, String> {
        let text = results::text::decode(text).map_err(|wrong| wrong.to_string())?;
        let text = migration::migrate(&text).map_err(json_error)?;
        let share: Share = serde_json::from_str(&text).map_err(json_error)?;
        if share.schema != SCHEMA {
            return Err(format!(
                "the file has the format `{}`; this version reads `{SCHEMA}`",
                share.schema
            ));
        }
        Ok(share)
    }
}

impl Hunted {
    /// Adds another share of the same campaign.
    ///
    /// # Errors
    ///
    /// If the other share has other seeds or another scenario, or is already included.
    pub fn join(&mut self, mut other: Hunted) -> Result<(), String> {
        // Each share of a continued campaign starts where its own corpus has stopped.
        if self.is_continued && other.is_continued {
            self.seeds.0 = self.seeds.0.min(other.seeds.0);
            other.seeds.0 = self.seeds.0;
        }

        // Only different shares of one campaign with one program can be added.
        if (self.seeds, self.of, self.search) != (other.seeds, other.of, other.search)
            || self.division != other.division
            || self.scenario != other.scenario
            || self.bugs != other.bugs
        {
            return Err(format!(
                "the shards of {} belong to different searches; run all with the same program, \
                 seeds, number of shards, --search, bugs and scenario",
                self.name
            ));
        }
        if self.program != other.program {
            return Err(format!(
                "the program of {} changed between the shards; run all shards again",
                self.name
            ));
        }
        if let Some(file) = self.collected.changed_file(&other.collected) {
            return Err(format!(
                "`{}`, which the programs of {} read, changed between the shards; run all shards again",
                file.escape_debug(),
                self.name
            ));
        }
        if let Some(twice) = other.shards.iter().find(|shard| self.shards.contains(shard)) {
            return Err(format!(
                "shard {} of {} of {} appears twice",
                twice + 1,
                self.of,
                self.name
            ));
        }

        self.shards.extend(other.shards);
        self.shards.sort_unstable();
        self.cut = [self.cut, other.cut].into_iter().flatten().min();
        self.collected = std::mem::take(&mut self.collected).merge(other.collected);
        self.after_cut += other.after_cut;
        let is_whole = self.shards.len() as u64 == self.of;
        if let Some(cut) = self.cut.filter(|_| is_whole && !self.is_continued) {
            // All seeds before the first cut ran, and the other shares went further.
            self.after_cut = self.collected.runs().saturating_sub(cut.saturating_sub(self.seeds.0));
        }

        for (mine, theirs) in [
            (&mut self.failures, other.failures),
            (&mut self.consequences, other.consequences),
            (&mut self.undecided, other.undecided),
        ] {
            mine.extend(theirs);
            mine.sort_by_key(|(seed, _)| *seed);
        }
        self.tracked.extend(other.tracked);
        Ok(())
    }

    /// Whether a share started with other inputs than this one. The merged results of a guided search then differ from
    /// those of a single machine.
    pub fn began_otherwise(&self, other: &Hunted) -> bool {
        self.corpus != other.corpus
    }

    /// Whether both are the same target with the same protocol.
    pub fn is_like(&self, other: &Hunted) -> bool {
        (&self.name, &self.protocol) == (&other.name, &other.protocol)
    }
}

//! Failure files: everything that is needed to replay a failure.

mod migration;

use crate::campaign::corpus::Input;
use crate::run::{Case, Runner};
use harness::{DynProtocol, OtherRuns, Recorded};
use scenarios::format::{Choices, limits};
use scenarios::library;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::bug::BugId;
use sim_core::drive::order::Order;
use sim_core::drive::replay::{Departure, departure, text_hash};
use sim_core::fault::Plan;
use sim_core::outcome::{Finding, Outcome};
use sim_core::{Span, Time};
use std::collections::BTreeMap;
use std::path::Path;

/// The name and version of the format.
pub const SCHEMA: &str = "splitbrain.failure/1";

/// The maximum size of a failure file in bytes.
pub const LARGEST: usize = 64 << 20;

/// How the name of a file starts in `depends-on`.
const FILE: &str = "the file ";

/// Only the engine `native` has this name in `depends-on`.
const PROCESSOR: &str = "the processor";

/// The digest of a run that was stopped after its violation. Only its waypoints identify it.
const CUT_SHORT: u64 = 0;

/// A run that violated a property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Failure {
    /// The format: [`SCHEMA`].
    pub schema: String,
    /// The version of splitbrain that ran it.
    pub engine: String,
    /// The versions of other software on which the run depends, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty", default)]
    pub depends_on: BTreeMap<String, String>,
    /// The program that wrote the file.
    pub written_by: String,
    /// The protocol.
    pub protocol: String,
    /// For a protocol of your own: the path of its Rust type, by which tests and commands recognise it.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub rust_type: Option<String>,
    /// The seed.
    pub seed: u64,
    /// The scenario's name.
    pub name: String,
    /// The text of the scenario file.
    pub scenario: String,
    /// Changes to the scenario.
    pub overrides: Overrides,
    /// All faults with their ids and times.
    pub plan: Plan,
    /// The exact order of events, if `explore` has found the failure. It replaces the plan.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    #[doc(hidden)]
    pub order: Option<Order>,
    /// The violation.
    pub verdict: StoredViolation,
    /// The digest of the run, in hexadecimal: two runs with the same digest are identical.
    pub digest: String,
    /// The number of steps.
    pub steps: u64,
    /// The digest at some steps of the run, which show where a replay first differs.
    pub waypoints: Vec<(u64, String)>,
    /// Digests that show whether the file was edited. Earlier versions did not write them.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub asked: Option<Asked>,
    /// For real servers: the results of rehearsals and control runs.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    #[doc(hidden)]
    pub other_runs: Option<OtherRuns>,
    /// The command that replays it.
    pub replay: String,
}

/// Digests of the parts of a failure file, in hexadecimal, from the time when it was written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Asked {
    /// The scenario.
    pub scenario: String,
    /// The plan.
    pub plan: String,
    /// The protocol, the seed and the changes to the scenario.
    pub run: String,
    /// The result: the digest of the run, and those at single steps.
    pub outcome: String,
}

/// Changes to a scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct Overrides {
    /// Bugs that were planted in addition to those of the scenario.
    pub bugs: Vec<String>,
    /// The values of the keys in `[swarm]`, if a search changed the seed's random choice.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub choices: Option<Choices>,
    /// The number of nodes, if a search changed the seed's random choice.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nodes: Option<u32>,
}

/// The violation, with its time and reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct StoredViolation {
    /// The violated property.
    pub property: String,
    /// The reason, as a sentence for people.
    pub why: String,
    /// The time.
    pub at: Option<Time>,
    /// The step.
    pub step: Option<u64>,
    /// The fingerprint, which similar violations share.
    pub fingerprint: String,
}

/// The result of a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replayed {
    /// The run is identical, step by step.
    Same,
    /// The run is different. This is where the difference begins.
    Departs(Departure),
}

impl Failure {
    /// The failure of a run, without the command that replays it. `text` is the text of the scenario file.
    pub fn of(
        runner: &Runner<'_>,
        case: &Case<'_>,
        text: &str,
        outcome: &Outcome,
        finding: &Finding,
    ) -> Failure {
        // Store the choices and the nodes only if a search has changed the seed's random choice.
        let drawn = runner.sample_case(case.seed);
        let has_other_choices = drawn.choices != case.choices;
        let choices = if has_other_choices { Some(case.choices.clone()) } else { None };
        let nodes =
            if has_other_choices || drawn.nodes != case.nodes { Some(case.nodes) } else { None };

        let files = outcome
            .program
            .files
            .iter()
            .map(|(name, hash)| (format!("{FILE}{name}"), hash.clone()));
        let mut failure = Failure {
            schema: SCHEMA.into(),
            engine: env!("CARGO_PKG_VERSION").into(),
            depends_on: runner.versions().into_iter().chain(files).collect(),
            written_by: "splitbrain".into(),

            // What is needed to run it again.
            protocol: runner.protocol().name().into(),
            rust_type: runner.rust_type(),
            seed: case.seed,
            name: runner.name.clone(),
            scenario: text.into(),
            overrides: Overrides { bugs: runner.planted.clone(), choices, nodes },
            plan: case.plan.clone(),
            order: case.mode.order().cloned(),

            // What the replay must show.
            verdict: StoredViolation {
                property: finding.property.clone(),
                why: finding.why(),
                at: finding.at,
                step: finding.step,
                fingerprint: crate::fingerprint::fingerprint(&finding.property, &finding.why()),
            },
            digest: hex(if outcome.is_cut_short { CUT_SHORT } else { outcome.digest }),
            steps: outcome.steps,
            waypoints: outcome.waypoints.iter().map(|(step, d)| (*step, hex(*d))).collect(),
            asked: None,
            other_runs: None,
            replay: String::new(),
        };

        failure.asked = Some(failure.asks());
        if !outcome.program.fault_free_runs.is_empty() {
            failure
                .other_runs
                .get_or_insert_default()
                .fault_free_runs
                .clone_from(&outcome.program.fault_free_runs);
        }
        failure
    }

    /// The digests of the current content.
    fn asks(&self) -> Asked {
        let Failure { protocol, seed, overrides, digest, waypoints, .. } = self;
        Asked {
            scenario: hex(text_hash(&self.scenario)),
            plan: self.order.as_ref().map_or_else(|| digest_of(&self.plan), digest_of),
            run: digest_of(&(protocol, seed, overrides)),
            outcome: digest_of(&(digest, self.steps, waypoints)),
        }
    }

    /// The input of the run.
    pub fn case<'a>(&self, runner: &Runner<'a>) -> Case<'a> {
        let drawn = runner.sample_case(self.seed);
        let Overrides { choices, nodes, .. } = self.overrides.clone();
        let mut case = runner.case_of(&Input {
            seed: self.seed,
            nodes: nodes.unwrap_or(drawn.nodes),
            choices: choices.unwrap_or(drawn.choices),
            plan: self.plan.clone(),
        });
        if let Some(order) = &self.order {
            case.mode = harness::RunMode::Follow(order.clone());
        }
        case
    }

    /// The bug for which it counts, if its violation is the earliest of its run.
    pub fn bug(&self) -> BugId {
        BugId::of(&self.verdict.property, &self.verdict.fingerprint)
    }

    /// The name of its file, without the extension.
    pub fn file_stem(&self) -> String {
        let StoredViolation { property, fingerprint, .. } = &self.verdict;
        file_stem(&self.protocol, &self.name, property, fingerprint)
    }

    /// Reads a failure file.
    ///
    /// # Errors
    ///
    /// What is wrong with the file, and where.
    pub fn read(text: &[u8]) -> Result<Failure, String> {
        if text.len() > LARGEST {
            return Err(format!("the file is larger than {} MiB, the maximum", LARGEST >> 20));
        }
        let text = results::text::decode(text).map_err(|wrong| wrong.to_string())?;
        let mut failure: Failure = serde_json::from_str(&text).map_err(json_error)?;

        if failure.schema != SCHEMA {
            return Err(format!(
                "the file has the format `{}`; this version reads `{SCHEMA}`",
                failure.schema
            ));
        }

        // The file may have been edited, so check what a replay relies on.
        let faults = failure.plan.faults.len();
        if faults as u64 > limits::STRIKES {
            return Err(format!("it has {faults} faults; the maximum is {}", limits::STRIKES));
        }
        let digests = failure.waypoints.iter().map(|(_, digest)| digest);
        if let Some(digest) = digests.chain([&failure.digest]).find(|d| from_hex(d).is_none()) {
            return Err(format!("`{digest}` is not a digest"));
        }

        migration::migrate(&mut failure);
        Ok(failure)
    }

    /// Compares a run with the one that failed.
    pub fn compare(&self, outcome: &Outcome) -> Replayed {
        if from_hex(&self.digest) == Some(outcome.digest) {
            return Replayed::Same;
        }
        let recorded: Vec<(u64, u64)> = self
            .waypoints
            .iter()
            .filter_map(|(step, digest)| Some((*step, from_hex(digest)?)))
            .collect();
        let last = recorded.last().map_or(0, |(step, _)| *step);
        let end = Departure { after: last, by: self.steps.max(outcome.steps) };
        match departure(&recorded, &outcome.waypoints, outcome.steps) {
            None if from_hex(&self.digest) == Some(CUT_SHORT) => Replayed::Same,
            found => Replayed::Departs(found.unwrap_or(end)),
        }
    }

    /// Whether another version recorded it, in which the same seed can lead to another run.
    pub fn is_from_another_version(&self) -> bool {
        self.engine != env!("CARGO_PKG_VERSION")
    }

    /// Whether the file is as splitbrain wrote it, as far as it shows this.
    pub fn is_as_written(&self) -> bool {
        self.changed().is_empty()
    }

    /// The parts of the file that were changed.
    fn changed(&self) -> Vec<&'static str> {
        let now = self.asks();
        let asked = self.asked.as_ref().unwrap_or(&now);
        let parts = [
            (asked.scenario != now.scenario, "its scenario"),
            (asked.plan != now.plan, "its list of faults"),
            (asked.run != now.run, "its seed, its protocol or the changes to its scenario"),
            (asked.outcome != now.outcome, "its record of the run"),
        ];
        parts.into_iter().filter_map(|(is_changed, part)| is_changed.then_some(part)).collect()
    }

    /// [`why_it_departs`](Failure::why_it_departs), or the versions of other software that have changed since.
    pub fn why_it_departs_in(&self, protocol: &dyn DynProtocol) -> String {
        self.changed_versions(&protocol.info().adapter.versions())
            .unwrap_or_else(|| self.why_it_departs())
    }

    /// Which of these versions differ from the recorded ones, if any does and the file is as it was written.
    pub fn changed_versions(&self, versions: &[(String, String)]) -> Option<String> {
        let changed = |(name, now): &(String, String)| {
            let then = self.depends_on.get(name).filter(|then| *then != now)?;
            Some(format!("{name} was {then} and is now {now}"))
        };
        let changed: Vec<String> = versions.iter().filter_map(changed).collect();
        (!changed.is_empty() && self.is_as_written()).then(|| changed.join(", "))
    }

    /// Why a replay differs, as far as the file shows it. The text ends a sentence.
    pub fn why_it_departs(&self) -> String {
        let changed = self.changed();
        let this = env!("CARGO_PKG_VERSION");
        if !changed.is_empty() {
            return format!("the file was edited: {}", changed.join(", and "));
        }
        if self.is_from_another_version() {
            return format!(
                "it was recorded with version {}, whose runs are different",
                self.engine
            );
        }
        format!(
            "the file is unedited and was written by this version ({this}), so either the code \
             of the protocol has changed, or its runs are not deterministic"
        )
    }

    /// The bound for its plan: no fault starts after all of them have healed.
    pub fn duration(&self) -> Span {
        self.plan.heal - Time::ZERO
    }
}

#[doc(hidden)]
impl Failure {
    /// Its case, which needs only one execution if that has the stored digest. None if it cannot have that digest, or
    /// if executions are cheap.
    pub fn as_recorded<'a>(&self, runner: &Runner<'a>, case: &Case<'a>) -> Option<Case<'a>> {
        let digest = from_hex(&self.digest).filter(|digest| *digest != CUT_SHORT)?;
        let can_repeat = runner.external().is_some_and(|program| !program.is_real_time)
            && self.verdict.property != harness::run::DETERMINISTIC
            && self.is_as_written();
        let other_runs = self.other_runs.clone().unwrap_or_default();
        let mut case = case.clone();
        case.foreign.recorded = Some(Recorded { digest, other_runs });
        can_repeat.then_some(case)
    }

    /// Gives its protocol another name, which does not change the run.
    pub fn rename_protocol(&mut self, name: &str) {
        let is_as_written = self.is_as_written();
        self.scenario =
            scenarios::format::other_name::renamed(&self.scenario, &self.protocol, name);
        name.clone_into(&mut self.protocol);
        if is_as_written {
            self.asked = Some(self.asks());
        }
    }

    /// Says what it was found with, and what its run lacks now: the engine `native`, or a variable of the command line.
    /// A pass then shows nothing.
    pub fn lacking(&self, runner: &Runner<'_>) -> Option<String> {
        let versions = runner.versions();
        for name in
            self.depends_on.keys().filter(|name| versions.iter().all(|(now, _)| now != *name))
        {
            if name == PROCESSOR {
                return Some("it was found with the engine `native`, which cannot run here".into());
            }
            if name.starts_with("--env ") {
                return Some(format!("it was found with `{name}`, so add that option"));
            }
        }
        None
    }

    /// The files of the user that its programs have opened, with their hashes.
    pub fn files(&self) -> impl Iterator<Item = (&str, &str)> {
        self.depends_on.iter().filter_map(|(name, hash)| Some((name.strip_prefix(FILE)?, &**hash)))
    }
}

/// The name for the file of a failure, without the extension: the protocol, the scenario, the violated property and the
/// fingerprint.
///
/// Shipped scenarios have unique names. Other scenario files may have the same name in different folders, so their
/// names get four digits of a digest of the path.
pub fn file_stem(protocol: &str, scenario: &str, property: &str, fingerprint: &str) -> String {
    let of_its_own = |name: &str| match library::named(name).is_some() || !name.ends_with(".toml") {
        true => name.strip_prefix(protocol).unwrap_or(name).to_owned(),
        false => {
            let stem = Path::new(name).file_stem().unwrap_or_default().to_string_lossy();
            format!("{stem}-{:04x}", text_hash(name) >> 48)
        }
    };

    // Split off the variant. Only after a known file can `@` be that separator.
    let plain = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    let (file, variant) = scenario.rsplit_once('@').unwrap_or((scenario, ""));
    let known = library::named(file).is_some() || file.ends_with(".toml");
    let (file, variant) = if known { (file, variant) } else { (scenario, "") };
    let scenario = format!("{} {variant}", of_its_own(file));
    let scenario: String = scenario.trim().chars().map(plain).collect();

    // The message of a rule can be any text.
    let words =
        property.split(|letter: char| !letter.is_ascii_alphanumeric() && !"-_".contains(letter));
    let mut property = Vec::from_iter(words.filter(|word| !word.is_empty())).join("-");
    property.truncate(60);

    let parts = [protocol, scenario.trim_matches('-'), &property, fingerprint];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("-")
}

/// What is wrong with the JSON of a stored file.
pub(crate) fn json_error(error: serde_json::Error) -> String {
    let end = if error.is_eof() { "; the file seems to be incomplete" } else { "" };
    format!("{error}{end}")
}

/// The digest of a value in its only written form.
fn digest_of(value: &impl Serialize) -> String {
    hex(text_hash(&serde_json::to_string(value).unwrap_or_default()))
}

/// A digest as reports show it.
pub fn hex(digest: u64) -> String {
    format!("{digest:016x}")
}

fn from_hex(text: &str) -> Option<u64> {
    (text.len() == 16).then(|| u64::from_str_radix(text, 16).ok()).flatten()
}

/// The schema of a part, without references: it becomes a part of another schema, where they would lead nowhere.
fn part<T: JsonSchema>() -> serde_json::Value {
    let settings = schemars::generate::SchemaSettings::draft07();
    let settings = settings.with(|settings| {
        settings.inline_subschemas = true;
        settings.meta_schema = None;
    });
    settings.into_generator().into_root_schema_for::<T>().to_value()
}

/// The JSON Schema of failure files.
pub fn schema() -> serde_json::Value {
    let text = || serde_json::json!({ "type": "string" });
    let number = || serde_json::json!({ "type": "integer", "minimum": 0 });
    let digest = || serde_json::json!({ "type": "string", "pattern": "^[0-9a-f]{16}$" });
    let overrides = part::<Overrides>();
    let verdict = part::<StoredViolation>();
    let asked = part::<Asked>();

    serde_json::json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": "A run that violated a property",
        "type": "object",
        "additionalProperties": false,
        "required": [
            "schema", "engine", "written-by", "protocol", "seed", "name", "scenario", "overrides",
            "plan", "verdict", "digest", "steps", "waypoints", "replay"
        ],
        // The plan and the other runs are described only roughly.
        "properties": {
            "schema": { "const": SCHEMA },
            "engine": text(), "written-by": text(), "protocol": text(), "rust-type": text(), "seed": number(),
            "depends-on": { "type": "object", "additionalProperties": text() },
            "name": text(), "scenario": text(), "overrides": overrides,
            "plan": {
                "type": "object",
                "required": ["strikes", "heal"],
                "properties": { "strikes": { "type": "array" }, "heal": text() }
            },
            "verdict": verdict, "digest": digest(), "steps": number(),
            "waypoints": {
                "type": "array",
                "items": { "type": "array", "items": [number(), digest()], "minItems": 2, "maxItems": 2 }
            },
            "order": part::<Order>(), "asked": asked, "other-runs": { "type": "object" },
            "replay": text()
        }
    })
}

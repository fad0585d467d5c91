//! The settings that runs changed or ignored.

use crate::run::Runner;
use scenarios::format::{FaultKinds, Nemesis};
use serde::{Deserialize, Serialize};
use sim_core::SettingWarning;
use sim_core::fault::FaultKind;
use sim_core::summary::{ProductSummary, WarningSummary};
use std::collections::{BTreeMap, BTreeSet};

/// After this many runs, a swarm has probably drawn the settings under which a key has an effect.
const ENOUGH_DRAWS: u64 = 100;

/// By key: the number of runs that warned about it, and one of their warnings. A change comes before no effect.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Warnings {
    changed: BTreeMap<String, (u64, SettingWarning)>,
    ignored: BTreeMap<String, (u64, SettingWarning)>,
}

impl Warnings {
    /// Adds the warnings of one run.
    pub(crate) fn add(&mut self, of_run: &[SettingWarning]) {
        let mut seen = BTreeSet::new();
        of_run
            .iter()
            .filter(|warning| seen.insert(&warning.key))
            .for_each(|warning| self.count(1, warning));
    }

    pub(crate) fn merge(&mut self, other: &Warnings) {
        other
            .changed
            .values()
            .chain(other.ignored.values())
            .for_each(|(runs, warning)| self.count(*runs, warning));
    }

    /// Keeps the smallest warning, so that the order of the runs does not matter.
    fn count(&mut self, runs: u64, warning: &SettingWarning) {
        let all = if warning.used.is_some() { &mut self.changed } else { &mut self.ignored };
        let (known_runs, known) =
            all.entry(warning.key.clone()).or_insert_with(|| (0, warning.clone()));
        *known_runs += runs;
        if warning < known {
            known.clone_from(warning);
        }
    }

    /// Returns a warning for every change, and for each key of the scenario that had no effect in any of `runs` runs.
    pub(crate) fn sum_up(&self, runner: &Runner<'_>, runs: u64) -> Vec<WarningSummary> {
        let scenario = runner.scenario;
        let keys = &runner.scenario.keys;
        let has_draws = !scenario.swarm.draws.is_empty();
        let has_enough_runs = !has_draws || runs >= scenario.seeds.min(ENOUGH_DRAWS);
        let is_always = |seeds| seeds == runs && has_enough_runs;

        // `add` keeps the first warning about a key. It is strict if the file sets the key, or draws it and all runs
        // have the warning.
        let mut all: BTreeMap<String, WarningSummary> = BTreeMap::new();
        let mut add = |key: &String, seeds: u64, warning: &SettingWarning| {
            let is_drawn = keys.drawn.contains(key);
            let fixed = if is_drawn { None } else { keys.set.get(key) };
            all.entry(key.clone()).or_insert(WarningSummary {
                warning: SettingWarning { key: key.clone(), ..warning.clone() },
                written: fixed.cloned().flatten(),
                seeds,
                strict: if is_drawn { is_always(seeds) } else { fixed.is_some() },
            });
        };

        // Report all settings that runs have changed, also those that would hide a planted bug.
        for (seeds, warning) in self.changed.values() {
            add(&full_key(&warning.key, runner), *seeds, warning);
        }
        for warning in &for_bugs(runner) {
            if runs > 0 && !keys.drawn.contains(&warning.key) {
                add(&warning.key, runs, warning);
            }
        }

        // Report an ignored setting only if the file has it, and no run has used it.
        for (seeds, warning) in self.ignored.values().filter(|(seeds, _)| is_always(*seeds)) {
            let pattern = full_key(&warning.key, runner);
            for key in keys.set.keys().chain(&keys.drawn).filter(|key| means(&pattern, key)) {
                add(key, *seeds, warning);
            }
        }

        // Report `forever` without a swarm. The runs still do what `false` asks for.
        if let Some(Nemesis { forever: Some(forever), swarm: false, .. }) = &scenario.nemesis
            && !has_draws
        {
            let key = "nemesis.forever".to_owned();
            add(
                &key,
                runs,
                &SettingWarning::ignored(&key, "only a swarm test crashes a node forever"),
            );
            all.entry(key).and_modify(|summary| summary.strict = *forever);
        }

        Self::excuse_intended(&mut all, runner);
        all.into_values().collect()
    }

    /// Removes or weakens the warnings about keys that are meant to have no effect.
    fn excuse_intended(all: &mut BTreeMap<String, WarningSummary>, runner: &Runner<'_>) {
        // `new --terminals` writes the pace for a later `put` and `get`.
        if runner.scenario.clients.count == 0
            && harness::Services::of(runner.protocol(), runner.options()).has_terminals
        {
            all.remove("clients.interval");
        }

        // The clients do ask for these times, and the real product would limit them in the same way.
        for key in ["clients.expiry", "clients.patience"] {
            if let Some(time) = all.get_mut(key) {
                time.strict &= time.warning.used.is_none();
            }
        }

        // That wrong clocks do no harm is a result too. The built-in scenarios are meant to show it.
        if let Some(skew) = all.get_mut("clocks.skew") {
            skew.strict = false;
            if scenarios::library::is_built_in(&runner.name) {
                all.remove("clocks.skew");
            }
        }
    }
}

/// The warning about a planted bug that acted in none of the runs.
pub(super) fn idle_bug(runner: &Runner<'_>, bug: &str, runs: u64) -> WarningSummary {
    about_bug(runner, bug, "it never changed anything: every run is the same without it", runs)
}

/// Why a planted bug has done no harm.
pub(super) fn needs_fault(kinds: &str) -> String {
    format!("it needs a fault that never occurred: {kinds}")
}

pub(super) fn about_bug(runner: &Runner<'_>, bug: &str, why: &str, runs: u64) -> WarningSummary {
    let key = match runner.planted.iter().any(|id| id == bug) {
        true => format!("--bug {bug}"),
        false => format!("the planted bug {bug}"),
    };
    let warning = SettingWarning::ignored(&key, why);
    WarningSummary { warning, written: None, seeds: runs, strict: true }
}

/// None if the protocol is no model of a product.
pub(super) fn product(runner: &Runner<'_>) -> Option<ProductSummary> {
    let known = runner.protocol().format().products();
    let like = runner.options().product;
    (!known.is_empty()).then(|| ProductSummary {
        like: like.map(|product| product.name.to_owned()),
        is_measured: like.is_some_and(|product| product.is_measured),
        known: known.iter().map(|product| product.name.to_owned()).collect(),
    })
}

/// A key without a section, or with the section `*`, is an option of the protocol. One that starts with a dot is at the
/// top of the file.
fn full_key(key: &str, runner: &Runner<'_>) -> String {
    match key.split_once('.') {
        None => format!("{}.{key}", runner.protocol().name()),
        Some(("*", nested)) => format!("{}.{nested}", runner.protocol().name()),
        Some(("", top)) => top.to_owned(),
        Some(_) => key.to_owned(),
    }
}

fn means(pattern: &str, key: &str) -> bool {
    match (pattern, key) {
        ("clients.interval", "clients.rate") => true,
        ("clients.*", _) => {
            key.strip_prefix("clients.").is_some_and(|key| key != "count" && !key.contains('.'))
        }
        _ => pattern == key,
    }
}

/// The options that `--bug` changes, because they would hide the bug.
fn for_bugs(runner: &Runner<'_>) -> Vec<SettingWarning> {
    if runner.planted.is_empty() {
        return Vec::new();
    }
    let protocol = runner.protocol();
    let defaults = runner.protocol().format().defaults();
    let [written, used] = [&runner.subject.options, runner.options()]
        .map(|options| protocol.format().write_options(options));
    let changed = defaults
        .iter()
        .filter(|(key, _)| !key.ends_with("bugs") && written.get(*key) != used.get(*key));
    let why = "it would hide the planted bug";
    changed
        .map(|(key, default)| {
            SettingWarning::changed(&full_key(key, runner), used.get(key).unwrap_or(default), why)
        })
        .collect()
}

/// The kinds of fault that the scenario names, and that occurred in none of these runs.
pub(super) fn missing_faults(
    runner: &Runner<'_>,
    fault_counts: &BTreeMap<FaultKind, (u64, u64)>,
    runs: u64,
) -> Vec<FaultKind> {
    let scenario = runner.scenario;
    let mut kinds = Vec::from_iter(scenario.faults.iter().map(|line| line.what.kind()));
    let is_drawn =
        ["nemesis.kinds", "nemesis.except"].iter().any(|key| scenario.keys.is_drawn(key));
    if let Some(Nemesis { kinds: FaultKinds::These(named), except, .. }) = &scenario.nemesis
        && !is_drawn
    {
        kinds.extend(named.iter().filter(|kind| !except.contains(kind)));
    }
    kinds.retain(|kind| {
        runs > 0 && !scenario.has_occurred(*kind, &|kind| fault_counts.contains_key(&kind))
    });
    kinds.sort_unstable();
    kinds.dedup();
    kinds
}

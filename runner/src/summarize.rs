//! The results of many runs: counts and histograms. They can be merged in any order, also from several machines.

mod bugs;
mod causes;
mod checks;
mod coverage;
mod expected;
mod files;
mod known_failures;
mod no_effect;
pub(crate) mod slow_network;
mod unpromised;
pub(crate) mod values;
mod violations;
mod warnings;

pub(crate) use expected::{TOO_CLOSE, mark_open, show, show_beside_limit, too_few, unit};
pub use violations::violation;

use crate::run::Runner;
use no_effect::Reasons;
use scenarios::format::Expect;
use scenarios::nemesis::crash_points::CrashPoints;
use serde::{Deserialize, Serialize};
use sim_core::Span;
use sim_core::drive::replay::stable_hash;
use sim_core::fault::FaultKind;
use sim_core::judge::{self, Check, Excuse};
use sim_core::latency::SiteLatency;
use sim_core::measure::{Measure, with_own};
use sim_core::moments::Pairs;
use sim_core::outcome::{Evidence, Finding, Notes, Outcome, Rule, Samples, Verdict};
use sim_core::requests::Route;
use sim_core::summary::{
    MeasureSummary, OpenWaits, PropertyCounts, RunCounts, SeedViolation, Summary, WarningSummary,
};
use sim_core::words::count;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use values::{Unended, Values, summary_of};
use violations::{in_order, trim};
use warnings::Warnings;

/// Among the reasons of properties: why a cluster never served again.
const UNSERVED: &str = "(unserved)";

/// The results of some seeds. They can be written to a file and merged with others later.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct SummaryBuilder {
    #[serde(rename = "tally")]
    counts: RunCounts,
    nodes: BTreeSet<u32>,
    clients: BTreeSet<u32>,
    #[serde(rename = "settle")]
    recovery_time: Span,
    properties: BTreeMap<String, PropertyCounts>,
    broken: Vec<SeedViolation>,
    #[serde(default, skip_serializing_if = "bugs::Bugs::is_empty")]
    bugs: bugs::Bugs,
    #[serde(default)]
    undecided: Vec<SeedViolation>,
    #[serde(default)]
    warnings: Warnings,
    #[serde(default, skip_serializing_if = "Notes::is_empty")]
    notes: Notes,
    /// The planted bugs that have acted in no run.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    #[serde(rename = "idle-bugs")]
    bugs_without_effect: BTreeSet<String>,
    /// By measure.
    #[serde(default)]
    never_ended: BTreeMap<String, OpenWaits>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    unended: BTreeMap<String, Unended>,
    /// The limits that single runs have missed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    missed: Vec<SeedViolation>,
    /// By name: the number of runs that left a check open, and that check of the lowest seed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[serde(rename = "open-claims")]
    untested: BTreeMap<String, (u64, Check)>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    excuses: BTreeSet<(String, Excuse)>,
    #[serde(default, skip_serializing_if = "causes::Signs::is_empty")]
    signs: causes::Signs,
    #[serde(default, skip_serializing_if = "known_failures::Occurrences::is_empty")]
    known_failures: known_failures::Occurrences,
    #[serde(default, skip_serializing_if = "files::Files::is_empty")]
    files: files::Files,
    each: Vec<ExpectationCounts>,
    held: BTreeMap<String, ExpectationCounts>,
    measures: BTreeMap<String, Values>,
    /// Only `[expect.between]` needs these sums.
    #[serde(default)]
    within_duration: BTreeMap<String, u64>,
    #[serde(rename = "fired")]
    fault_counts: BTreeMap<FaultKind, (u64, u64)>,
    /// For each fault, the number of seeds in which it had no effect.
    #[serde(rename = "idle")]
    no_effect_ids: BTreeMap<String, u64>,
    /// Why faults had no effect, and how often.
    #[serde(default)]
    no_effect: Reasons,
    #[serde(default, skip_serializing_if = "Pairs::is_empty")]
    pairs: Pairs,
    /// Why properties were not judged, with the first seed in which this happened.
    #[serde(default)]
    reasons: BTreeMap<String, (u64, String)>,
    /// The kinds of fault that lifted a promise.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    #[serde(rename = "beyond")]
    uncovered_faults: BTreeSet<FaultKind>,
    /// Where the clients have sent their writes, and their reads. Seeds can differ in this.
    #[serde(default)]
    routes: [BTreeSet<Route>; 2],
    operations: u64,
    keys: u64,
    virtual_time: Span,
    /// The coarse states that were reached, each with the first seed that reached it.
    states: BTreeMap<u16, u64>,
    /// How many seeds had one event of a node after another. Both events are in one number, the earlier one in the
    /// higher byte.
    transitions: BTreeMap<u16, u64>,
    /// The digests of all runs in one number, for any order: each is mixed with its seed, and the results are added.
    digest: u64,
    /// The digest of the first run that was added.
    #[serde(default)]
    one: u64,
    #[serde(skip)]
    small: crate::small::Candidates,
}

/// The number of seeds that met an expectation, and the measured values.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct ExpectationCounts {
    seeds: u64,
    /// The number of seeds in which the property was not judged, or the measure had no value.
    #[serde(default)]
    not_judged: u64,
    missed_by: Option<u64>,
    #[serde(rename = "least")]
    min: Option<u64>,
    #[serde(rename = "most")]
    max: Option<u64>,
}

impl SummaryBuilder {
    /// Adds one run.
    pub fn add(&mut self, outcome: Outcome, expect: &Expect) {
        self.add_run(outcome, BTreeSet::new(), expect);
    }

    /// Adds a run in which these planted bugs did not act.
    pub(crate) fn add_run(
        &mut self,
        outcome: Outcome,
        bugs_without_effect: BTreeSet<String>,
        expect: &Expect,
    ) {
        let seed = outcome.seed;
        self.keep_bugs_without_effect(bugs_without_effect);
        self.counts.run += 1;

        // Count the size of the run, and add its digest.
        self.nodes.insert(outcome.nodes);
        self.clients.insert(outcome.clients);
        self.recovery_time = self.recovery_time.max(outcome.recovery_time);
        self.operations += outcome.operations;
        self.keys += outcome.details.keys;
        self.virtual_time += outcome.duration;
        for (routes, route) in self.routes.iter_mut().zip(outcome.details.requests.routes) {
            routes.extend(route);
        }
        self.digest = self.digest.wrapping_add(stable_hash(&(seed, outcome.digest)));
        if self.counts.run == 1 {
            // The summary of a single run shows that run's own digest.
            self.one = outcome.digest;
        }

        self.add_coverage(&outcome);

        // Count its verdicts, and whether it has met the expectations.
        self.add_findings(&outcome, expect);
        self.excuses.extend(outcome.excuses().iter().map(|&(name, it)| (name.to_owned(), it)));
        for mut check in outcome.untested.iter().cloned() {
            check.seed = Some(seed);
            self.add_open_check(1, check);
        }
        self.small.add(&outcome, expect);
        self.signs.add(&outcome);
        self.known_failures.add(&outcome);
        self.files.add(outcome.program.files.iter().cloned());
        if let Some(why) = outcome.why_unserved() {
            self.keep_reason(UNSERVED, seed, &why);
        }
        self.add_expected(&outcome, expect);

        // Keep what a report says besides the verdicts.
        self.warnings.add(&outcome.warnings);
        self.notes.merge(&outcome.notes);
        for (name, Samples(waits)) in &outcome.details.open_waits {
            if let Some(waits) = OpenWaits::of(waits) {
                self.add_open_waits(name, waits);
            }
        }
        no_effect::add(&mut self.no_effect, outcome.faults.no_effect);

        // Add its measures.
        self.add_totals(outcome.details.within_duration);
        for (name, count) in &outcome.counts {
            self.measures.entry(name.clone()).or_default().add(*count);
        }
        for (name, Samples(samples)) in &outcome.samples {
            let values = self.measures.entry(name.clone()).or_default();
            for sample in samples {
                values.add(*sample);
            }
        }
    }

    fn latencies(&self, runner: &Runner<'_>) -> Vec<SiteLatency> {
        let sites = sim_core::sites::Sites::of(&runner.scenario.network).unwrap_or_default();
        let mut all = Vec::from_iter(sites.names.iter().flat_map(|site| SiteLatency::all_at(site)));
        all.retain_mut(|latency| {
            use scenarios::format::Statistic::{Count, P50, P99};
            let values = self.measures.get(&latency.name());
            [latency.count, latency.p50, latency.p99] = [Count, P50, P99]
                .map(|statistic| values.and_then(|all| all.statistic(statistic)).unwrap_or(0));
            latency.count > 0
        });
        all
    }

    /// Counts each finding for its property, and the run for the worst finding that counts.
    fn add_findings(&mut self, outcome: &Outcome, expect: &Expect) {
        let mut worst = Verdict::Holds;
        let mut failures = Vec::new();
        for finding in &outcome.findings {
            let counts = counts(finding, expect);
            if counts && finding.verdict != Verdict::NotJudged {
                worst = worst.max(finding.verdict);
            }

            let totals = self.properties.entry(finding.property.clone()).or_default();
            totals.property.clone_from(&finding.property);
            totals.promised |= finding.promised;
            self.uncovered_faults.extend(&finding.uncovered_faults);
            match finding.verdict {
                Verdict::Holds => totals.held += 1,
                Verdict::NotJudged => totals.not_judged += 1,
                Verdict::Unknown => totals.unknown += 1,
                Verdict::Broken if finding.promised => totals.broken += 1,
                Verdict::Broken => totals.unpromised += 1,
            }

            // Keep the details that a report shows.
            if let Some(evidence) = &finding.evidence {
                self.add_evidence(&finding.property, evidence);
            }
            if let Some(rule) = &finding.rule {
                self.add_rule(&finding.property, rule);
            }
            match finding.verdict {
                Verdict::Broken => {
                    let violation = violation(outcome, finding);
                    failures.extend(counts.then(|| violation.clone()));
                    self.keep_violation(violation);
                }
                Verdict::Unknown if counts => {
                    self.keep_undecided(vec![violation(outcome, finding)])
                }
                Verdict::NotJudged => {
                    self.keep_reason(&finding.property, outcome.seed, &finding.why())
                }
                _ => {}
            }
        }

        // A run without a failure may still miss a limit. The result of `explore` has no steps and no measures.
        if worst == Verdict::Holds && outcome.steps > 0 {
            let missed = crate::judge::limits::missed(outcome, expect);
            failures.extend(missed.iter().map(|finding| violation(outcome, finding)));
            self.keep_missed(failures.clone());
        }
        self.bugs.add_run(&failures);

        // A run with a known failure has neither held nor failed.
        match worst {
            Verdict::Holds if outcome.has_known_failure() => {}
            Verdict::Holds | Verdict::NotJudged => self.counts.held += 1,
            Verdict::Unknown => self.counts.unknown += 1,
            Verdict::Broken => self.counts.broken += 1,
        }
    }

    fn keep_missed(&mut self, mut more: Vec<SeedViolation>) {
        if !more.is_empty() {
            self.missed.append(&mut more);
            trim(&mut self.missed);
        }
    }

    fn add_open_check(&mut self, runs: u64, check: Check) {
        let (all, first) = self.untested.entry(check.name.clone()).or_insert((0, check.clone()));
        *all += runs;
        if check.seed < first.seed {
            *first = check;
        }
    }

    /// The number of runs that can be evidence.
    fn judged_runs(&self) -> u64 {
        self.counts.run.saturating_sub(self.known_failures.runs)
    }

    fn add_totals(&mut self, totals: impl IntoIterator<Item = (impl Into<String>, u64)>) {
        for (name, value) in totals {
            let sum = self.within_duration.entry(name.into()).or_default();
            *sum = sum.saturating_add(value);
        }
    }

    /// Call this before the runs are counted in which these bugs did not act.
    fn keep_bugs_without_effect(&mut self, idle: BTreeSet<String>) {
        match self.counts.run {
            0 => self.bugs_without_effect = idle,
            _ => self.bugs_without_effect.retain(|bug| idle.contains(bug)),
        }
    }

    fn add_evidence(&mut self, property: &str, more: &Evidence) {
        let Some(counts) = self.properties.get_mut(property) else { return };
        let known =
            counts.evidence.get_or_insert_with(|| Evidence { count: 0, of: more.of.clone() });
        known.count = known.count.saturating_add(more.count);
        // The loads of a swarm may have different words for it. The order of the runs must not matter.
        if more.of < known.of {
            known.of.clone_from(&more.of);
        }
    }

    /// Two places can state one rule. The order of the runs must not matter.
    fn add_rule(&mut self, property: &str, rule: &Rule) {
        if let Some(counts) = self.properties.get_mut(property) {
            counts.rule = counts.rule.take().into_iter().chain([rule.clone()]).min();
        }
    }

    fn add_open_waits(&mut self, measure: &str, more: OpenWaits) {
        self.never_ended
            .entry(measure.to_owned())
            .and_modify(|known| *known = known.and(more))
            .or_insert(more);
    }

    fn keep_undecided(&mut self, more: Vec<SeedViolation>) {
        self.undecided.extend(more);
        self.undecided.sort_by(in_order);
        self.undecided.truncate(MAX_UNDECIDED);
    }

    /// Keeps why a property was not judged, for the lowest seed.
    fn keep_reason(&mut self, property: &str, seed: u64, why: &str) {
        match self.reasons.get_mut(property) {
            Some((known, _)) if *known <= seed => {}
            Some(known) => *known = (seed, why.to_owned()),
            None => {
                self.reasons.insert(property.to_owned(), (seed, why.to_owned()));
            }
        }
    }

    /// The number of runs.
    pub(crate) fn runs(&self) -> u64 {
        self.counts.run
    }

    /// Keeps the violations of the lowest seeds, in whatever order they are found.
    fn keep_violation(&mut self, violation: SeedViolation) {
        self.broken.push(violation);
        if self.broken.len() >= 2 * Summary::MAX_VIOLATIONS {
            trim(&mut self.broken);
        }
    }

    /// Adds the results of another tally.
    pub fn merge(mut self, mut other: SummaryBuilder) -> SummaryBuilder {
        // Merge the digest of a single run and the idle bugs first, because they depend on the old numbers of runs.
        if self.counts.run == 0 {
            self.one = other.one;
        }
        if other.counts.run > 0 {
            self.keep_bugs_without_effect(std::mem::take(&mut other.bugs_without_effect));
        }

        self.merge_sizes(&other);
        self.merge_coverage(&other);

        // Merge the verdicts.
        for (name, theirs) in other.properties {
            self.merge_property(&name, theirs);
        }
        self.keep_undecided(other.undecided);
        self.uncovered_faults.extend(other.uncovered_faults);
        for (routes, theirs) in self.routes.iter_mut().zip(other.routes) {
            routes.extend(theirs);
        }
        self.excuses.extend(other.excuses);
        self.keep_missed(other.missed);
        for (runs, check) in other.untested.into_values() {
            self.add_open_check(runs, check);
        }
        for (measure, theirs) in other.unended {
            self.unended.entry(measure).or_default().merge(&theirs);
        }

        // Merge what a report says besides the verdicts.
        self.small.merge(other.small);
        self.signs.merge(other.signs);
        self.known_failures.merge(other.known_failures);
        self.files.merge(other.files);
        self.warnings.merge(&other.warnings);
        self.notes.merge(&other.notes);
        for (name, theirs) in other.never_ended {
            self.add_open_waits(&name, theirs);
        }
        for (property, (seed, why)) in other.reasons {
            self.keep_reason(&property, seed, &why);
        }
        no_effect::merge(&mut self.no_effect, other.no_effect);

        // Merge the violations and the expectations.
        self.bugs.merge(other.bugs);
        self.broken.extend(other.broken);
        trim(&mut self.broken);
        self.each.resize(self.each.len().max(other.each.len()), ExpectationCounts::default());
        for (mine, theirs) in self.each.iter_mut().zip(other.each) {
            mine.merge(theirs);
        }
        for (property, theirs) in other.held {
            self.held.entry(property).or_default().merge(theirs);
        }

        // Merge the measures.
        self.add_totals(other.within_duration);
        for (name, theirs) in other.measures {
            self.measures.entry(name).and_modify(|mine| mine.merge(&theirs)).or_insert(theirs);
        }
        self
    }

    /// Adds the runs of another tally, with their sizes and their digest.
    fn merge_sizes(&mut self, other: &SummaryBuilder) {
        self.counts.run += other.counts.run;
        self.counts.held += other.counts.held;
        self.counts.broken += other.counts.broken;
        self.counts.unknown += other.counts.unknown;

        self.nodes.extend(&other.nodes);
        self.clients.extend(&other.clients);
        self.recovery_time = self.recovery_time.max(other.recovery_time);
        self.operations += other.operations;
        self.keys += other.keys;
        self.virtual_time += other.virtual_time;
        self.digest = self.digest.wrapping_add(other.digest);
    }

    /// Adds the results of one property from another tally.
    fn merge_property(&mut self, name: &str, theirs: PropertyCounts) {
        let mine = self.properties.entry(name.to_owned()).or_default();
        mine.property = theirs.property;
        mine.promised |= theirs.promised;
        mine.held += theirs.held;
        mine.broken += theirs.broken;
        mine.unpromised += theirs.unpromised;
        mine.unknown += theirs.unknown;
        mine.not_judged += theirs.not_judged;

        theirs.rule.iter().for_each(|rule| self.add_rule(name, rule));
        theirs.evidence.iter().for_each(|evidence| self.add_evidence(name, evidence));
    }

    /// The summary of all runs.
    pub fn sum_up(&self, runner: &Runner<'_>, first_seed: u64) -> Summary {
        // If seeds draw different numbers of nodes, a formula has no single value.
        let expect = match self.nodes.iter().copied().collect::<Vec<u32>>()[..] {
            [nodes] => runner.expect(nodes),
            _ => Cow::Borrowed(&runner.scenario.expect),
        };
        self.sum_up_of(runner, first_seed, &expect, runner.scenario.seeds)
    }

    /// Makes the summary with other expectations than those of the scenario. They need `needs` runs.
    pub(crate) fn sum_up_of(
        &self,
        runner: &Runner<'_>,
        first_seed: u64,
        expect: &Expect,
        needs: u64,
    ) -> Summary {
        runner.name_nodes();
        let run = self.counts.run;
        let scenario = runner.scenario;
        let written = scenario.faults.iter().map(|line| line.id).collect();
        let own_measures = &runner.protocol().info().measures;
        let measures = with_own(own_measures);
        let tries_all_points = scenario.crash_points() == Some(CrashPoints::All);
        let algorithm = runner.protocol().model(runner.options());
        let why_unserved = self.reasons.get(UNSERVED).map(|(_, why)| why.clone());

        let mut summary = Summary {
            // What has run.
            scenario: runner.name.to_owned(),
            title: scenario.title.clone(),
            protocol: runner.subject.protocol.clone(),
            algorithm: algorithm.map(|entry| entry.name().to_owned()).unwrap_or_default(),
            product: warnings::product(runner),
            planted: runner.planted.clone(),
            own_bugs: runner.own_bugs(),
            is_real_time: runner.is_real_time(),
            nodes: self.nodes.iter().copied().collect(),
            duration: scenario.duration,
            recovery_time: self.recovery_time,
            clients: self.clients.iter().copied().collect(),
            load: runner.load().unwrap_or_default().to_owned(),
            listed: runner.listed(),
            first_seed,

            // The verdicts.
            seeds: self.counts,
            expectations: self.expectations(expect, runner, needs),
            properties: self.sum_up_properties(runner),
            broken: self.sum_up_violations(runner),
            undecided: self.undecided.clone(),
            known_failures: self.known_failures.sum_up(runner),
            excuses: self.excuses.iter().cloned().collect(),
            why_unserved: why_unserved.unwrap_or_default(),

            // What was measured.
            measures: self.sum_up_measures(&measures),
            within_duration: self.totals_within_duration(&measures),
            upper_bounds: self.upper_bounds(),
            lower_bounds: self.lower_bounds(expect),
            latencies: self.latencies(runner),
            operations: self.operations,
            keys: self.keys,
            virtual_time: self.virtual_time,
            digest: if run == 1 { self.one } else { self.digest },
            own_measures: own_measures.clone(),

            // The faults, bugs and settings that had an effect, or none.
            fault_counts: self.sum_up_faults(),
            idle: self
                .no_effect_ids
                .iter()
                .filter(|(_, n)| **n == run)
                .map(|(id, _)| id.clone())
                .collect(),
            no_effect: no_effect::sum_up(&self.no_effect, &written),
            missing_faults: warnings::missing_faults(runner, &self.fault_counts, run),
            untried_crash_points: tries_all_points.then(|| self.notes.untried_crash_points()),
            bugs_without_effect: self.bugs_without_effect.iter().cloned().collect(),
            warnings: self.sum_up_warnings(runner),
            notes: self.notes.clone(),
            aimed: self.pairs.count(),

            // These are filled in below, or by the caller.
            untested: Vec::new(),
            found: Vec::new(),
            causes: Vec::new(),
            small: None,
            shrunk: None,
            chosen: Vec::new(),
            routes: String::new(),
            has_built_in_expectations: false,
            never: Vec::new(),
            hunt: None,
        };

        // These parts follow from the rest of the summary.
        let is_untested = |name: &str| {
            summary
                .expectations
                .iter()
                .any(|it| it.text == name && it.met.is_none() && it.scope == "each")
        };
        summary.broken.retain(|violation| !is_untested(&violation.property));
        let mut found = self.bugs.list();
        found.retain(|bug| !is_untested(&bug.id.property));
        if self.bugs.is_empty() {
            // A shard of version 1.0 has only the list of violations.
            found = bugs::Bugs::of(summary.failures()).list();
        }
        summary.found = found;
        summary.untested = self.unmet_checks(runner, &summary, expect, needs);
        let advice = slow_network::advice(runner, &summary);
        let unused = known_failures::without_witness(runner);
        let unseen = if summary.idle.is_empty() { Vec::new() } else { runner.unseen_events() };
        for note in advice.iter().chain(&unused).chain(&unseen).chain(&scenario.keys.assumptions) {
            summary.notes.add(note, None);
        }
        if !summary.latencies.is_empty() && self.routes.iter().all(|routes| routes.len() <= 1) {
            let routes = self.routes.each_ref().map(|routes| routes.first().copied());
            summary.routes = crate::compare::describe_routes(routes, &summary);
        }
        summary.causes = self.signs.causes(&summary);
        let failed = summary.failures().next().map(|failure| failure.seed);
        summary.small = self.small.choose(runner, failed);
        summary
    }

    /// Returns the results of all properties with their explanations, the promised ones first.
    fn sum_up_properties(&self, runner: &Runner<'_>) -> Vec<PropertyCounts> {
        let run = self.counts.run;
        let promises = runner.protocol().contract(runner.options()).promises();
        let is_promised =
            |property: &str| promises.iter().any(|promise| promise.property == property);

        let mut properties: Vec<PropertyCounts> = self.properties.values().cloned().collect();
        for counts in &mut properties {
            counts.is_never_promised = !counts.promised && !is_promised(&counts.property);
            counts.is_internal = runner.protocol().info().is_internal(&counts.property);

            // Say why runs have not judged it. Some runs may not even have declared a rule.
            if counts.rule.is_some() {
                let judged = counts.held + counts.broken + counts.unpromised + counts.unknown;
                counts.not_judged = run.saturating_sub(judged);
                counts.why_not = "it was not reached".into();
            }
            if let Some((_, why)) = self.reasons.get(&counts.property) {
                counts.why_not.clone_from(why);
            }

            // Say how much the checkers of histories have seen.
            if ["linearizable", "serializable"].contains(&counts.property.as_str()) {
                let operations = count(self.operations);
                counts.detail = match runner.scenario.operations {
                    Some(_) if run > 1 => format!("{operations} operations in all runs"),
                    _ => format!("{operations} operations on {} keys", count(self.keys)),
                };
            }
        }

        unpromised::explain(&mut properties, &self.uncovered_faults, &self.nodes, runner);
        properties.sort_by_key(|counts| !counts.promised);
        properties
    }

    /// The violations that a summary lists, and after them the missed limits.
    fn sum_up_violations(&self, runner: &Runner<'_>) -> Vec<SeedViolation> {
        let mut broken = self.broken.clone();
        trim(&mut broken);

        // A reduced scenario is about one property, so its report starts with that.
        broken.sort_by_key(|found| (found.seed, runner.regression() != Some(&found.property)));
        broken.extend(self.missed.iter().cloned());
        broken
    }

    /// The warnings about settings, and about planted bugs that have not acted or have done no harm.
    fn sum_up_warnings(&self, runner: &Runner<'_>) -> Vec<WarningSummary> {
        let run = self.counts.run;
        let mut warnings = self.warnings.sum_up(runner, run);
        warnings.extend(
            self.bugs_without_effect.iter().map(|bug| warnings::idle_bug(runner, bug, run)),
        );

        for bug in runner.bugs().iter().filter(|bug| !self.bugs_without_effect.contains(*bug)) {
            if let Some(kinds) = self.lacking_faults(runner, bug) {
                warnings.push(warnings::about_bug(
                    runner,
                    bug,
                    &warnings::needs_fault(&kinds),
                    run,
                ));
            }
        }
        warnings
    }

    /// The statistics of those measures that have values.
    fn sum_up_measures(&self, measures: &[&'static Measure]) -> Vec<MeasureSummary> {
        let sum_up = |measure: &&Measure| {
            let values = self.measures.get(measure.name)?;
            Some(summary_of(measure, values, self.never_ended.get(measure.name).copied()))
        };
        measures.iter().filter_map(sum_up).collect()
    }

    fn totals_within_duration(&self, measures: &[&'static Measure]) -> BTreeMap<&'static str, u64> {
        let total = |measure: &&'static Measure| {
            Some((measure.name, *self.within_duration.get(measure.name)?))
        };
        measures.iter().filter_map(total).collect()
    }
}

/// Whether the verdict depends on this finding.
pub(crate) fn counts(finding: &Finding, expect: &Expect) -> bool {
    let Finding { promised, property, .. } = finding;
    judge::counts(*promised, expect.holds.contains(property), expect.breaks.contains(property))
}

/// The maximum number of undecided checks that are listed.
const MAX_UNDECIDED: usize = 100;

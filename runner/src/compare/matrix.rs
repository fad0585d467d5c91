//! The survival matrix. Its rows are the protocols of a scenario, its columns the variants, each with one class of
//! faults. It is a normal scenario, so each cell can be replayed, and other classes of faults can be defined.
//!
//! A seed is *unsafe* if it violated a property that must always hold, promised under these faults or not. These are
//! the properties that the protocol promises under some faults, and linearizability. A seed is *blocked* if it is not
//! unsafe, but something did not finish after all faults had healed, or outages took more than half of the time from
//! the first fault to the last. Otherwise it is *live*.
//!
//! A cell is unsafe if any of its seeds is. It is blocked if a seed did not recover, or if most seeds were blocked.
//! A cell that would be live has no result if its faults had no effect, because the protocol then survived nothing.

use crate::run::Runner;
use crate::summarize;
use scenarios::format::Scenario;
use sim_core::Span;
use sim_core::fault::FaultKind;
use sim_core::judge::{Check, Excuse, Source};
use sim_core::matrix::{Cell, FaultClass, Matrix, Row, State};
use sim_core::outcome::{Finding, Outcome, Samples, TimeSeries, Verdict};
use sim_core::summary::{SeedViolation, Summary};
use sim_core::words::join;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;

/// Several waits add up only if each is this long.
const OUTAGE: Span = Span::secs(1);

/// The result of one seed for its cell.
struct Seed {
    state: State,
    /// Whether the seed did not recover in the end.
    is_stuck: bool,
    unserved: Option<Span>,
    /// Whether the protocol promises, under the faults that occurred, everything that must always hold and everything
    /// that must finish.
    promises: (bool, bool),
    struck: u64,
    /// The reason for the state.
    shown: Option<SeedViolation>,
    /// A property that was not judged, and why.
    not_judged: Option<(String, String)>,
}

/// Runs each protocol of a scenario in each of its variants on all seeds. `seen` is called after each run.
pub fn matrix(
    scenario: &Scenario,
    runners: &[Runner<'_>],
    seeds: Range<u64>,
    stop: &AtomicBool,
    seen: &(impl Fn(&Outcome) + Sync),
) -> Matrix {
    // Each variant is a column.
    let class = |member: &Scenario| FaultClass {
        name: member.variant.as_ref().map_or(String::new(), |variant| variant.name.clone()),
        about: member.title.clone(),
    };
    let faults: Vec<FaultClass> = scenario.each().iter().map(class).collect();

    // Each runner fills one cell. The first runner of a protocol adds its row.
    let mut rows: Vec<Row> = Vec::new();
    let mut doubts = Vec::new();
    let mut idle = Vec::new();
    for runner in runners {
        let protocol = runner.protocol().name();
        let variant = runner.scenario.variant.as_ref().map_or("", |variant| variant.name.as_str());
        let Some(column) = faults.iter().position(|class| class.name == variant) else { continue };
        let (cell, summary, checks) = cell(runner, seeds.clone(), stop, seen);
        let row = match rows.iter().position(|row| row.protocol == protocol) {
            Some(row) => row,
            None => {
                let nodes = summary.nodes.first().copied().unwrap_or_default();
                let clients = runner.scenario.clients.count;
                rows.push(Row {
                    protocol: protocol.to_owned(),
                    about: runner.protocol().info().about.to_owned(),
                    setting: format!("{nodes} nodes, {clients} clients"),
                    cells: vec![Cell::default(); faults.len()],
                });
                rows.len() - 1
            }
        };
        doubts.push(Doubts { row, index: column, has_faults: cell.struck > 0, checks });
        rows[row].cells[column] = cell;
        idle.extend(why_not_applicable(runner.scenario, &summary).map(|why| (row, column, why)));
    }

    // Only a cell that would count as survived loses its result. A failure stays visible, whatever its cause.
    withhold(&mut rows, &doubts);
    for (row, column, why) in idle {
        let cell = &mut rows[row].cells[column];
        if cell.state == State::Live && cell.kept {
            cell.state = State::None;
            cell.promises = (false, false);
            cell.not_judged = Some(("faults".to_owned(), why));
        }
    }
    Matrix { reproduce: String::new(), seeds: (seeds.start, seeds.end), faults, rows }
}

/// Says why the faults of a class have not tested a protocol. None if they have, or if the class has no faults.
///
/// A class can need several sorts of fault, such as lost writes and the crashes that reveal them. Each sort must have
/// an effect, but one kind of it is enough: a node that equivocates is Byzantine even if it has nothing to forge.
fn why_not_applicable(scenario: &Scenario, summary: &Summary) -> Option<String> {
    if scenario.nemesis.is_some() && summary.fault_counts.is_empty() {
        return Some("no fault had an effect".to_owned());
    }

    // A false reply to a client does not test whether the nodes tolerate a Byzantine node among them.
    let sort = |kind: FaultKind| (kind.disturbs(), kind == FaultKind::FalseReply);
    let written = BTreeSet::from_iter(scenario.faults.iter().map(|line| line.what.kind()));
    let (effective, mut idle): (Vec<FaultKind>, Vec<FaultKind>) =
        written.into_iter().partition(|kind| has_had_effect(*kind, summary));
    idle.retain(|kind| {
        let stands_in = |other: &FaultKind| {
            sort(*other) == sort(*kind) || (*kind == FaultKind::FalseReply && other.is_byzantine())
        };
        !effective.iter().any(stands_in)
    });

    let names = Vec::from_iter(idle.iter().map(ToString::to_string));
    (!names.is_empty()).then(|| format!("{} had no effect", join(&names)))
}

/// Whether a kind of fault that the scenario names has had an effect in some run.
fn has_had_effect(kind: FaultKind, summary: &Summary) -> bool {
    // These count as injected when they start, even if their nodes then never use a disk.
    if matches!(kind, FaultKind::FullDisk | FaultKind::LyingSync | FaultKind::SlowDisk) {
        let injected = summary.fault_counts.iter().find(|fault| fault.kind == kind);
        let in_vain = summary.no_effect.iter().filter(|fault| fault.kind == kind);
        return injected.is_some_and(|fault| fault.times > in_vain.map(|fault| fault.times).sum());
    }
    !summary.missing_faults.contains(&kind)
}

/// Runs one cell. Also returns the summary of its runs, and for real servers the checks that the runs have left open.
fn cell(
    runner: &Runner<'_>,
    seeds: Range<u64>,
    stop: &AtomicBool,
    seen: &(impl Fn(&Outcome) + Sync),
) -> (Cell, Summary, Vec<Check>) {
    // Classify each seed as soon as it has run. The map puts the results back into the order of the seeds.
    let rules = Rules::of(runner);
    let by_seed: Mutex<BTreeMap<u64, Seed>> = Mutex::default();
    let summary = runner.run_all(seeds, stop, &|_, outcome| {
        seen(outcome);
        let mut seed = rules.classify(outcome);
        if rules.has_servers {
            seed.complete_for_servers(outcome);
        }
        if let Ok(mut by_seed) = by_seed.lock() {
            by_seed.insert(outcome.seed, seed);
        }
    });

    let results = Vec::from_iter(by_seed.into_inner().unwrap_or_default().into_values());
    let has_kept_promises = summary.seeds.broken == 0;
    let cell = together(&results, has_kept_promises);

    // Collect what the runs of real servers have not tested, so that such a cell does not look live.
    let mut untested = Vec::new();
    if rules.has_servers {
        untested.extend(summary.judgement().checks.into_iter().filter(Check::withholds));

        // The matrix asks what holds beyond the fault model too, so a promise that these faults lift is still a test.
        let mut lifted =
            summary.properties.iter().filter(|it| !it.promised && !it.is_never_promised);
        if lifted.any(|property| property.not_judged != summary.seeds.run) {
            untested.retain(|check| check.name != Check::PROMISES);
        }

        if runner.scenario.nemesis.is_some() && cell.struck == 0 {
            untested.push(Check::open(Source::Runs, "faults", "none occurred"));
        }
    }
    (cell, summary, untested)
}

/// A cell of real servers, with the checks that its runs have left open.
struct Doubts {
    row: usize,
    index: usize,
    has_faults: bool,
    checks: Vec<Check>,
}

/// Programs that nothing has tested have not survived. But any class of faults can give evidence, such as an abort.
fn withhold(rows: &mut [Row], all: &[Doubts]) {
    for own in all {
        let stays_open = |check: &&Check| {
            let mut others = all.iter().filter(|other| other.row == own.row && other.has_faults);
            check.source != Source::Evidence
                || others.all(|other| other.checks.iter().any(|theirs| theirs.name == check.name))
        };

        let cell = &mut rows[own.row].cells[own.index];
        if let Some(check) =
            own.checks.iter().find(stays_open).filter(|_| cell.state == State::Live)
        {
            cell.state = State::Undecided;
            cell.not_judged = Some((check.name.clone(), check.why.clone()));
        }
    }
}

impl Seed {
    /// Without clients, only the promises show that servers are blocked.
    fn complete_for_servers(&mut self, outcome: &Outcome) {
        if self.state == State::Unsafe || self.is_stuck {
            return;
        }
        let excused =
            outcome.excuses().into_iter().find(|(_, excuse)| *excuse == Excuse::TooFewNodes);
        if let Some(finding) =
            outcome.findings.iter().find(|found| found.verdict == Verdict::Unknown)
        {
            self.state = State::Undecided;
            self.shown = Some(summarize::violation(outcome, finding));
        } else if let Some(finding) = excused.and_then(|(property, _)| outcome.finding(property)) {
            self.state = State::Blocked;
            self.is_stuck = true;
            self.promises.1 = false;
            self.shown = Some(summarize::violation(outcome, finding));
        }
    }
}

/// The result of a cell from all its seeds.
fn together(each: &[Seed], kept: bool) -> Cell {
    let count = |state| each.iter().filter(|seed| seed.state == state).count() as u64;
    let seeds = [State::Live, State::Blocked, State::Unsafe, State::Undecided].map(count);
    let [live, blocked, broken, undecided] = seeds;

    let state = match () {
        () if each.is_empty() => State::None,
        () if broken > 0 => State::Unsafe,
        () if undecided > 0 => State::Undecided,
        () if blocked > live || each.iter().any(|seed| seed.is_stuck) => State::Blocked,
        () => State::Live,
    };

    let mut unserved: Vec<Span> = each.iter().filter_map(|seed| seed.unserved).collect();
    unserved.sort_unstable();
    let mut showing = each.iter().filter(|seed| seed.state == state && state != State::Live);
    let all = |is: fn(&Seed) -> bool| !each.is_empty() && each.iter().all(is);
    Cell {
        state,
        promises: (all(|seed| seed.promises.0), all(|seed| seed.promises.1)),
        kept,
        seeds,
        unavailable: unserved.get(unserved.len() / 2).copied(),
        struck: each.iter().map(|seed| seed.struck).sum(),
        shown: showing.find_map(|seed| seed.shown.clone()),
        not_judged: each.iter().find_map(|seed| seed.not_judged.clone()),
    }
}

/// Which findings of a protocol decide the state of a seed.
struct Rules {
    /// The properties that the protocol promises under any faults.
    promised: Vec<&'static str>,
    /// The properties that say that something finishes. All others are about safety.
    liveness: Vec<&'static str>,
    has_servers: bool,
}

impl Rules {
    fn of(runner: &Runner<'_>) -> Rules {
        let protocol = runner.protocol();
        Rules {
            liveness: protocol.info().endings.to_vec(),
            promised: protocol
                .contract(runner.options())
                .promises()
                .iter()
                .map(|promise| promise.property)
                .collect(),
            has_servers: protocol.info().adapter.runs_servers(),
        }
    }

    /// Whether a finding matters for the matrix.
    fn counts(&self, finding: &Finding) -> bool {
        let property = finding.property.as_str();
        let is_promised_by_servers = self.has_servers && finding.promised;
        self.promised.contains(&property) || property == "linearizable" || is_promised_by_servers
    }

    /// Classifies one run as unsafe, undecided, blocked or live.
    fn classify(&self, outcome: &Outcome) -> Seed {
        let counted =
            Vec::from_iter(outcome.findings.iter().filter(|finding| self.counts(finding)));
        let (liveness, safety): (Vec<&Finding>, Vec<&Finding>) =
            counted.iter().partition(|finding| self.liveness.contains(&finding.property.as_str()));

        // Look for each kind of failure. The worst one gives the state.
        let broken = earliest(&safety, Verdict::Broken);
        let stuck = earliest(&liveness, Verdict::Broken);
        let unserved = time_without_service(outcome);
        let standstill =
            unserved.and_then(|longest| standstill(&outcome.details.time_series, longest));
        let state = if broken.is_some() {
            State::Unsafe
        } else if earliest(&safety, Verdict::Unknown).is_some() {
            State::Undecided
        } else if stuck.is_some() || standstill.is_some() {
            State::Blocked
        } else {
            State::Live
        };

        // Show the violation, or else the standstill.
        let shown = match broken.or(stuck) {
            Some(finding) => Some(summarize::violation(outcome, finding)),
            None => standstill.map(|why| SeedViolation {
                seed: outcome.seed,
                property: "unavailable".into(),
                why,
                ..SeedViolation::default()
            }),
        };

        let are_promised = |findings: &[&Finding]| findings.iter().all(|finding| finding.promised);
        let not_judged = counted.iter().find(|finding| finding.verdict == Verdict::NotJudged);
        Seed {
            state,
            promises: (are_promised(&safety), are_promised(&liveness)),
            is_stuck: stuck.is_some(),
            unserved,
            struck: outcome.faults.counts.iter().map(|(_, times)| times).sum(),
            shown,
            not_judged: not_judged.map(|finding| (finding.property.clone(), finding.why())),
        }
    }
}

/// Returns the finding with this verdict that has the earliest step.
fn earliest<'a>(findings: &[&'a Finding], verdict: Verdict) -> Option<&'a Finding> {
    let matching = findings.iter().copied().filter(|finding| finding.verdict == verdict);
    matching.min_by_key(|finding| finding.step)
}

/// Returns the longest time in which the cluster served no client, if the run has measured it.
fn time_without_service(outcome: &Outcome) -> Option<Span> {
    let Samples(samples) = outcome.samples.get("unavailable")?;
    samples.first().copied().map(Span)
}

/// Describes the outages if they took more than half of the time from the first fault to the end of the last.
fn standstill(time_series: &TimeSeries, longest: Span) -> Option<String> {
    let first = time_series.struck.iter().position(|is_struck| *is_struck)?;
    let last = time_series.struck.iter().rposition(|is_struck| *is_struck)?;
    let time = |bins: usize| Span(time_series.bin.0.saturating_mul(bins as u64));
    let half = Some(time(last - first).0 / 2).filter(|half| *half > 0)?;
    if longest.0 > half {
        return Some(format!("clients waited for {} without a response", longest.short()));
    }
    // A rare success ends an outage, but does not make a protocol available.
    let successes =
        Vec::from_iter((first..last).map(|bin| time_series.ok.get(bin).map_or(0, |n| *n)));
    // Clients can also pause by themselves, so no gap counts for more than the longest wait.
    let gaps = successes.split(|n| *n > 0).map(|gap| time(gap.len()).min(longest));
    let outages = Vec::from_iter(gaps.filter(|gap| *gap >= OUTAGE));
    let total = Span(outages.iter().map(|outage| outage.0).sum());
    (total.0 > half).then(|| {
        format!("clients got no response for {}, in {} outages", total.short(), outages.len())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is half a second of faults: `x` with a success, `.` without.
    fn blocked(course: &str, longest: u64) -> Option<String> {
        let ok = course.chars().map(|it| u32::from(it == 'x')).collect();
        let struck = vec![true; course.len() + 1];
        let time_series =
            TimeSeries { bin: Span::millis(500), ok, struck, ..TimeSeries::default() };
        standstill(&time_series, Span::millis(longest))
    }

    #[test]
    fn a_rare_success_does_not_hide_outages() {
        let why = blocked("....x....x....xx", 2_000);
        assert_eq!(why.as_deref(), Some("clients got no response for 6s, in 3 outages"));
        assert_eq!(blocked("....xxxxxxxx....", 2_000), None);
    }

    #[test]
    fn short_waits_and_idle_clients_are_no_outages() {
        assert_eq!(blocked("....x....x....xx", 10), None);
        assert_eq!(blocked(".x.x.x.x.x.x.x.", 900), None);
    }
}

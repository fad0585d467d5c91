//! The survival matrix. Its rows are the protocols of a scenario, its columns the variants, each with one class of
//! faults. It is a normal scenario, so each cell can be replayed, and other classes of faults can be defined.
//!
//! A seed is *unsafe* if it violated a property that must always hold, promised under these faults or not. These are
//! the properties that the protocol promises under some faults, and linearizability. A seed is *blocked* if it is not
//! unsafe, but something did not finish after all faults had healed, or outages took more than half of the time from
//! the first fault to the last. Otherwise it is *live*.
//!
//! A cell is unsafe if any of its seeds is. It is blocked if a seed did not recover, or if most seeds were blocked.

use crate::format::Scenario;
use crate::run::Runner;
use crate::tally;
use sim_core::Span;
use sim_core::judge::{Claim, Excuse, Source};
use sim_core::matrix::{Cell, FaultClass, Matrix, Row, State};
use sim_core::outcome::{Finding, Outcome, Rhythm, Samples, Verdict};
use sim_core::summary::SeedViolation;
use std::collections::BTreeMap;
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
    for runner in runners {
        let protocol = runner.entry().name();
        let variant = runner.scenario.variant.as_ref().map_or("", |variant| variant.name.as_str());
        let Some(place) = faults.iter().position(|class| class.name == variant) else { continue };
        let (cell, nodes, claims) = cell(runner, seeds.clone(), stop, seen);
        let row = match rows.iter().position(|row| row.protocol == protocol) {
            Some(row) => row,
            None => {
                let clients = runner.scenario.clients.count;
                rows.push(Row {
                    protocol: protocol.to_owned(),
                    about: runner.entry().about().to_owned(),
                    setting: format!("{nodes} nodes, {clients} clients"),
                    cells: vec![Cell::default(); faults.len()],
                });
                rows.len() - 1
            }
        };
        doubts.push(Doubts { row, place, has_faults: cell.struck > 0, claims });
        rows[row].cells[place] = cell;
    }

    withhold(&mut rows, &doubts);
    Matrix { reproduce: String::new(), seeds: (seeds.start, seeds.end), faults, rows }
}

/// Runs one cell. Also returns the number of nodes, and the open claims of real servers.
fn cell(
    runner: &Runner<'_>,
    seeds: Range<u64>,
    stop: &AtomicBool,
    seen: &(impl Fn(&Outcome) + Sync),
) -> (Cell, u32, Vec<Claim>) {
    // A property counts if the protocol promises it under any faults.
    let endings = runner.entry().endings();
    let promises = runner.entry().promises(runner.options());
    let is_promised = |property: &str| promises.iter().any(|promise| promise.property == property);
    let has_servers = runner.entry().adapter().services.is_some();
    let counts = |finding: &Finding| {
        let property = finding.property.as_str();
        is_promised(property) || property == "linearizable" || has_servers && finding.promised
    };
    let is_ending = |finding: &Finding| endings.contains(&finding.property.as_str());

    // Classify each seed as soon as it has run.
    let each: Mutex<BTreeMap<u64, Seed>> = Mutex::default();
    let summary = runner.run_all(seeds.clone(), stop, &|_, outcome| {
        seen(outcome);
        let mut seed = seed(outcome, &counts, &is_ending);
        if has_servers {
            seed.complete_for_servers(outcome);
        }
        if let Ok(mut each) = each.lock() {
            each.insert(outcome.seed, seed);
        }
    });

    let each = each.into_inner().unwrap_or_default();
    let each: Vec<Seed> = each.into_values().collect();
    let nodes = summary.nodes.first().copied().unwrap_or_default();
    let cell = together(&each, summary.seeds.broken == 0);

    // For real servers, a cell that nothing has tested must not look live.
    let mut open = Vec::new();
    if has_servers {
        open.extend(summary.judgement().claims.into_iter().filter(Claim::withholds));
        if runner.scenario.nemesis.is_some() && cell.struck == 0 {
            open.push(Claim::open(Source::Runs, "faults", "none occurred"));
        }
    }
    (cell, nodes, open)
}

/// A cell of real servers, with the claims that its runs have left open.
struct Doubts {
    row: usize,
    place: usize,
    has_faults: bool,
    claims: Vec<Claim>,
}

/// Programs that nothing has tested have not survived. But any class of faults can give evidence, such as an abort.
fn withhold(rows: &mut [Row], all: &[Doubts]) {
    for own in all {
        let stays_open = |claim: &&Claim| {
            let mut others = all.iter().filter(|other| other.row == own.row && other.has_faults);
            claim.source != Source::Evidence
                || others.all(|other| other.claims.iter().any(|theirs| theirs.name == claim.name))
        };

        let cell = &mut rows[own.row].cells[own.place];
        if let Some(claim) =
            own.claims.iter().find(stays_open).filter(|_| cell.state == State::Live)
        {
            cell.state = State::Undecided;
            cell.not_judged = Some((claim.name.clone(), claim.why.clone()));
        }
    }
}

impl Seed {
    /// Without clients, only the promises show that servers are blocked.
    fn complete_for_servers(&mut self, outcome: &Outcome) {
        if self.state == State::Unsafe || self.is_stuck {
            return;
        }
        let excused = outcome.excuses.iter().find(|(_, excuse)| *excuse == Excuse::TooFewNodes);
        if let Some(finding) =
            outcome.findings.iter().find(|found| found.verdict == Verdict::Unknown)
        {
            self.state = State::Undecided;
            self.shown = Some(tally::breach(outcome, finding));
        } else if let Some(finding) = excused.and_then(|(property, _)| outcome.finding(property)) {
            self.state = State::Blocked;
            self.is_stuck = true;
            self.promises.1 = false;
            self.shown = Some(tally::breach(outcome, finding));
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

/// Classifies one run. `counts` selects the findings that matter, and `is_ending` those that say that something
/// finishes.
fn seed(
    outcome: &Outcome,
    counts: &dyn Fn(&Finding) -> bool,
    is_ending: &dyn Fn(&Finding) -> bool,
) -> Seed {
    let first = |verdict, ending| {
        let is_wanted = |finding: &&Finding| {
            finding.verdict == verdict && counts(finding) && is_ending(finding) == ending
        };
        outcome.findings.iter().filter(is_wanted).min_by_key(|finding| finding.step)
    };

    // The worst kind of failure gives the state.
    let unserved = outcome.samples.get("unavailable").and_then(|Samples(samples)| samples.first());
    let unserved = unserved.map(|span| Span(*span));
    let stuck = first(Verdict::Broken, true);
    let stood_still = unserved.and_then(|longest| standstill(&outcome.rhythm, longest));
    let broken = first(Verdict::Broken, false);
    let state = match () {
        () if broken.is_some() => State::Unsafe,
        () if first(Verdict::Unknown, false).is_some() => State::Undecided,
        () if stuck.is_some() || stood_still.is_some() => State::Blocked,
        () => State::Live,
    };

    // Show the violation, or else the standstill.
    let why = stood_still.map(|why| SeedViolation {
        seed: outcome.seed,
        property: "unavailable".into(),
        why,
        ..SeedViolation::default()
    });
    let shown = broken.or(stuck).map(|finding| tally::breach(outcome, finding)).or(why);

    let promised = |ending| {
        let mut counted = outcome
            .findings
            .iter()
            .filter(|finding| counts(finding) && is_ending(finding) == ending);
        counted.all(|finding| finding.promised)
    };
    Seed {
        state,
        promises: (promised(false), promised(true)),
        is_stuck: stuck.is_some(),
        unserved,
        struck: outcome.fired.iter().map(|(_, times)| times).sum(),
        shown,
        not_judged: outcome
            .findings
            .iter()
            .find(|finding| finding.verdict == Verdict::NotJudged && counts(finding))
            .map(|finding| (finding.property.clone(), finding.why.clone())),
    }
}

/// Describes the outages if they took more than half of the time from the first fault to the end of the last.
fn standstill(rhythm: &Rhythm, longest: Span) -> Option<String> {
    let first = rhythm.struck.iter().position(|is_struck| *is_struck)?;
    let last = rhythm.struck.iter().rposition(|is_struck| *is_struck)?;
    let time = |bins: usize| Span(rhythm.bin.0.saturating_mul(bins as u64));
    let half = Some(time(last - first).0 / 2).filter(|half| *half > 0)?;
    if longest.0 > half {
        return Some(format!("clients waited for {} without an answer", longest.short()));
    }
    // A rare success ends an outage, but does not make a protocol available.
    let successes = Vec::from_iter((first..last).map(|bin| rhythm.ok.get(bin).map_or(0, |n| *n)));
    // Clients can also pause by themselves, so no gap counts for more than the longest wait.
    let gaps = successes.split(|n| *n > 0).map(|gap| time(gap.len()).min(longest));
    let outages = Vec::from_iter(gaps.filter(|gap| *gap >= OUTAGE));
    let total = Span(outages.iter().map(|outage| outage.0).sum());
    (total.0 > half).then(|| {
        format!("clients got no answer for {}, in {} outages", total.short(), outages.len())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is half a second of faults: `x` with a success, `.` without.
    fn blocked(course: &str, longest: u64) -> Option<String> {
        let ok = course.chars().map(|it| u32::from(it == 'x')).collect();
        let struck = vec![true; course.len() + 1];
        let rhythm = Rhythm { bin: Span::millis(500), ok, struck, ..Rhythm::default() };
        standstill(&rhythm, Span::millis(longest))
    }

    #[test]
    fn a_rare_success_does_not_hide_outages() {
        let why = blocked("....x....x....xx", 2_000);
        assert_eq!(why.as_deref(), Some("clients got no answer for 6s, in 3 outages"));
        assert_eq!(blocked("....xxxxxxxx....", 2_000), None);
    }

    #[test]
    fn short_waits_and_idle_clients_are_no_outages() {
        assert_eq!(blocked("....x....x....xx", 10), None);
        assert_eq!(blocked(".x.x.x.x.x.x.x.", 900), None);
    }
}

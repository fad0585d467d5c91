//! Lists the checks of many runs, of one run, and of a comparison.

use super::{Check, Judgement, Source, State, judge};
use crate::fault::FaultKind;
use crate::outcome::{Outcome, RuleKind, Verdict};
use crate::summary::{Expectation, PropertyCounts, RunCounts, SeedViolation, Summary};

/// The properties that say nothing about what a protocol is for.
const BASIC: [&str; 2] = ["no-panic", "deterministic"];

/// Whether the verdict depends on a property: `holds` requires it, and `breaks` expects its failure.
pub fn counts(is_promised: bool, is_in_holds: bool, is_in_breaks: bool) -> bool {
    (is_promised || is_in_holds) && !is_in_breaks
}

impl Check {
    /// The name of the check that the runs have tested any promise.
    pub const PROMISES: &str = "promises";

    /// The name of the check that a kind of random fault occurs.
    pub fn of_kind(kind: FaultKind) -> String {
        format!("the fault {kind}")
    }
}

impl Expectation {
    pub fn check(&self) -> Check {
        let source = if self.scope == "strict" { Source::Strict } else { Source::Expectation };
        let state = match (self.met, self.needs) {
            (Some(true), _) => State::Met,
            (Some(false), _) => State::Failed,
            (None, Some(_)) => State::Pending,
            (None, None) => State::Open,
        };
        Check { state, seed: self.missed_by, ..Check::open(source, &self.text, &self.measured) }
    }
}

impl Judgement {
    /// The judgement of the expectations that compare protocols or variants.
    pub fn between(expectations: &[Expectation]) -> Judgement {
        judge(expectations.iter().map(Expectation::check).collect())
    }
}

impl Outcome {
    /// The judgement of the promises alone, for a run without a scenario.
    pub fn judgement(&self) -> Judgement {
        let mut checks = self.untested.clone();
        for finding in self.findings.iter().filter(|finding| finding.promised) {
            let mut check = Check::open(Source::Promise, &finding.property, &finding.why());
            check.state = match finding.verdict {
                Verdict::Holds => State::Met,
                Verdict::NotJudged => State::Open,
                Verdict::Unknown => State::Undecided,
                Verdict::Broken => State::Failed,
            };
            checks.push(check);
        }
        judge(checks)
    }
}

impl Summary {
    /// The judgement of all runs: of their properties, expectations and known failures, and of the runs themselves.
    pub fn judgement(&self) -> Judgement {
        // Collect a check for each property. Let a check that the runs have left open replace one of the same name that
        // is met or open, but never a failure.
        let mut checks =
            Vec::from_iter(self.properties.iter().filter_map(|counts| self.check(counts)));
        for open in &self.untested {
            checks.retain(|check| {
                let is_replaceable = matches!(check.state, State::Met | State::Open);
                check.name != open.name || !is_replaceable
            });
            checks.push(open.clone());
        }

        checks.extend(self.expectations.iter().map(Expectation::check));
        for known in &self.known_failures {
            checks.push(known.check(self.seeds.run));
        }

        // A known failure takes back the evidence of its run. The user has accepted that, even if every run has one.
        if self.has_only_known_failures() {
            for check in checks.iter_mut().filter(|check| check.state == State::Open) {
                if matches!(check.source, Source::Test | Source::Evidence | Source::Expectation) {
                    check.state = State::Pending;
                }
            }
        } else {
            checks.extend(self.check_of_runs(&checks));
        }
        judge(checks)
    }

    fn has_only_known_failures(&self) -> bool {
        let RunCounts { held, broken, unknown, .. } = self.seeds;
        held + broken + unknown == 0 && self.known_failures.iter().any(|known| known.runs > 0)
    }

    /// Opens the faults, planted bugs and settings that wait for more seeds.
    pub fn stop_waiting(&mut self) {
        for check in self.untested.iter_mut().filter(|check| check.state == State::Pending) {
            check.state = State::Open;
        }
    }

    /// The check about the runs themselves, if `checks` do not yet show that none ran, some failed or none tested
    /// anything.
    fn check_of_runs(&self, checks: &[Check]) -> Option<Check> {
        if self.seeds.run == 0 {
            return Some(Check::open(Source::Runs, "runs", "no run was completed"));
        }

        // A program may build a summary that has only the numbers of its runs. These then become a check of their own.
        let state = match self.seeds {
            seeds if seeds.broken > 0 => State::Failed,
            seeds if seeds.unknown > 0 => State::Undecided,
            _ => State::Met,
        };
        let properties_hold = state == State::Met && !self.properties.is_empty();
        let is_listed = properties_hold || checks.iter().any(|check| check.state == state);
        if !is_listed {
            return Some(Check { state, ..Check::open(Source::Runs, "runs", "") });
        }

        self.nothing_tested()
    }

    /// The check of a property. None if nothing checks the property, or if only an expectation does.
    pub fn check(&self, counts: &PropertyCounts) -> Option<Check> {
        let name = &counts.property;
        if self.expects("breaks", name) || !self.applies(counts) {
            return None;
        }

        let source = match counts.rule.as_ref().map(|rule| rule.kind) {
            None => Source::Promise,
            Some(RuleKind::Sometimes | RuleKind::Reachable) => Source::Coverage,
            Some(_) => Source::Test,
        };

        // Take the state from the worst result of any run. A failure without a promise counts only if the scenario
        // expects the property to hold.
        let breaks_expectation = counts.unpromised > 0 && self.expects("holds", name);
        let is_required = counts.promised || self.expects("holds", name);
        let has_bad_runs = self.seeds.unknown + self.seeds.broken > 0;
        let mut check = Check::open(source, name, "");
        let is_own = |violation: &&SeedViolation| violation.property == *name;
        let mut witness = None;
        if counts.broken > 0 || breaks_expectation {
            check.state = State::Failed;
            witness = self.failures().find(is_own);
        } else if is_required && counts.unknown > 0 && has_bad_runs {
            check.state = State::Undecided;
            witness = self.undecided.iter().find(is_own);
        } else if counts.unpromised > 0 {
            check.state = State::Excused;
            witness = self.broken.iter().find(is_own);
        } else if !counts.promised {
            return None;
        } else if counts.held > 0 {
            check.state = State::Met;
        } else {
            check.why.clone_from(&counts.why_not);
        }

        // The first run with this result gives the reason and the seed.
        if let Some(witness) = witness {
            check.why.clone_from(&witness.why);
            check.seed = Some(witness.seed);
        }
        for (property, excuse) in &self.excuses {
            if property == name {
                check.excuses.push(*excuse);
            }
        }
        Some(check)
    }

    /// Whether these runs could test a property. Recovery needs a fault, and serving again needs clients that
    /// keep asking.
    pub fn applies(&self, counts: &PropertyCounts) -> bool {
        let is_judged = counts.held + counts.broken + counts.unpromised + counts.unknown > 0;
        if is_judged || self.excuses.iter().any(|excuse| excuse.0 == counts.property) {
            return true;
        }

        let has_faults = !self.fault_counts.is_empty();
        match counts.property.as_str() {
            "live-again" => has_faults && self.max_clients() > 0 && self.listed.is_none(),
            "catch-up" => has_faults,
            _ => true,
        }
    }

    /// Whether an expectation of this scope has this text.
    pub fn expects(&self, scope: &str, text: &str) -> bool {
        self.expectations
            .iter()
            .any(|expectation| expectation.scope == scope && expectation.text == text)
    }

    /// Whether a violation is a missed limit, and not one of a property.
    pub fn is_limit(&self, violation: &SeedViolation) -> bool {
        violation.at.is_none()
            && self
                .expectations
                .iter()
                .any(|expectation| ["each", "all"].contains(&expectation.scope.as_str()))
            && self.properties.iter().all(|counts| counts.property != violation.property)
    }

    /// The violations on which the verdict depends.
    pub fn failures(&self) -> impl Iterator<Item = &SeedViolation> {
        self.broken.iter().filter(|SeedViolation { promised, property, .. }| {
            counts(*promised, self.expects("holds", property), self.expects("breaks", property))
        })
    }

    /// The open check of runs that say nothing about the protocol, although they may not have panicked.
    fn nothing_tested(&self) -> Option<Check> {
        // An expected failure is a result, even if it ends each run before anything else is judged.
        if self.expectations.iter().any(|it| it.scope == "breaks" && it.met == Some(true)) {
            return None;
        }

        let open = |why: &str| Check::open(Source::Runs, Check::PROMISES, why);
        let has_scope = |scopes: [&str; 2]| {
            self.expectations.iter().any(|expectation| scopes.contains(&&*expectation.scope))
        };
        let names_property = has_scope(["holds", "breaks"]);
        let has_limit = has_scope(["each", "all"]);
        let own =
            || self.properties.iter().filter(|totals| !BASIC.contains(&totals.property.as_str()));

        // Without a promise, only an expectation can test something. If faults have lifted the promises, it must name a
        // property, because a limit would hold beside any loss of data.
        let has_promise = own().any(|totals| totals.promised);
        let is_lifted = own().any(|totals| !totals.is_never_promised);
        let is_replaced = names_property || has_limit && !is_lifted;
        if !has_promise
            && !is_replaced
            && let Some(why) = self.nothing_promised()
        {
            return Some(open(&why).advising("name a property in expect.holds or expect.breaks"));
        }

        // Otherwise the runs test something if one of them could judge a property that counts.
        let counts = |totals: &&PropertyCounts| totals.promised || names_property || !has_promise;
        if own().filter(counts).any(|totals| totals.not_judged != self.seeds.run) {
            return None;
        }

        // Give the reason why nothing was judged, if the runs had work to do, or if only a promise could test them.
        let has_work = self.operations > 0
            || own().any(|totals| totals.rule.is_some() || totals.property == "finishes");
        let relies_on_promise = has_promise && !names_property && !has_limit;
        if !has_work && !relies_on_promise {
            return None;
        }
        let first = own().find(|totals| totals.property == "finishes").or(own().next())?;
        Some(open(&first.why_not))
    }

    /// A sentence that says that the protocol promises nothing of its own in these runs, and why. None if it promises
    /// something.
    pub fn nothing_promised(&self) -> Option<String> {
        const NOTHING: &str = "nothing is";
        let mut promised = NOTHING;
        for counts in self.properties.iter().filter(|counts| counts.promised) {
            // That one leader remains in the end says nothing about the time of the faults.
            if counts.property == "leader-again" {
                promised = "only leader-again and no-panic are";
            } else if !BASIC.contains(&counts.property.as_str()) {
                return None;
            } else if promised == NOTHING {
                promised = "only no-panic is";
            }
        }

        // Name the reason of the first property that was judged but is not promised.
        let others = || self.properties.iter().filter(|counts| !counts.promised);
        others().next()?;
        let why = others().find(|counts| counts.not_judged == 0 && !counts.why_not.is_empty());
        let why = why.map_or(String::new(), |counts| format!(", because {}", counts.why_not));
        Some(format!("{promised} promised{why}"))
    }
}

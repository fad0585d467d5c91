//! Lists the claims of many runs, of one run, and of a comparison.

use super::{Claim, Judgement, Source, State, judge};
use crate::fault::FaultKind;
use crate::outcome::{Outcome, RuleKind, Verdict};
use crate::summary::{Expectation, PropertyTally, SeedViolation, Summary, Tally};

/// The properties that say nothing about what a protocol is for.
const BASIC: [&str; 2] = ["no-panic", "deterministic"];

/// Whether the verdict depends on a property: `holds` requires it, and `breaks` expects its failure.
pub fn counts(is_promised: bool, is_in_holds: bool, is_in_breaks: bool) -> bool {
    (is_promised || is_in_holds) && !is_in_breaks
}

impl Claim {
    /// The name of the claim that the runs have tested any promise.
    pub const PROMISES: &str = "promises";

    /// The name of the claim that a kind of random fault occurs.
    pub fn of_kind(kind: FaultKind) -> String {
        format!("the fault {kind}")
    }
}

impl Expectation {
    pub fn claim(&self) -> Claim {
        let source = if self.scope == "strict" { Source::Strict } else { Source::Expectation };
        let state = match (self.met, self.needs) {
            (Some(true), _) => State::Met,
            (Some(false), _) => State::Failed,
            (None, Some(_)) => State::Pending,
            (None, None) => State::Open,
        };
        Claim { state, seed: self.missed_by, ..Claim::open(source, &self.text, &self.measured) }
    }
}

impl Judgement {
    /// The judgement of the expectations that compare protocols or variants.
    pub fn between(expectations: &[Expectation]) -> Judgement {
        judge(expectations.iter().map(Expectation::claim).collect())
    }
}

impl Outcome {
    /// The judgement of the promises alone, for a run without a scenario.
    pub fn judgement(&self) -> Judgement {
        let mut claims = self.untested.clone();
        for finding in self.findings.iter().filter(|finding| finding.promised) {
            let mut claim = Claim::open(Source::Promise, &finding.property, &finding.why());
            claim.state = match finding.verdict {
                Verdict::Holds => State::Met,
                Verdict::NotJudged => State::Open,
                Verdict::Unknown => State::Undecided,
                Verdict::Broken => State::Failed,
            };
            claims.push(claim);
        }
        judge(claims)
    }
}

impl Summary {
    /// The judgement of all runs: of their properties, expectations and known failures, and of the runs themselves.
    pub fn judgement(&self) -> Judgement {
        // Collect a claim for each property. Let a claim that the runs have left open replace one of the same name that
        // is met or open, but never a failure.
        let mut claims =
            Vec::from_iter(self.properties.iter().filter_map(|tally| self.claim(tally)));
        for open in &self.open_claims {
            claims.retain(|claim| {
                let is_replaceable = matches!(claim.state, State::Met | State::Open);
                claim.name != open.name || !is_replaceable
            });
            claims.push(open.clone());
        }

        claims.extend(self.expectations.iter().map(Expectation::claim));
        for known in &self.known_failures {
            claims.push(known.claim(self.seeds.run));
        }

        // A known failure takes back the evidence of its run. The user has accepted that, even if every run has one.
        if self.has_only_known_failures() {
            for claim in claims.iter_mut().filter(|claim| claim.state == State::Open) {
                if matches!(claim.source, Source::Test | Source::Evidence | Source::Expectation) {
                    claim.state = State::Pending;
                }
            }
        } else {
            claims.extend(self.claim_of_runs(&claims));
        }
        judge(claims)
    }

    fn has_only_known_failures(&self) -> bool {
        let Tally { held, broken, unknown, .. } = self.seeds;
        held + broken + unknown == 0 && self.known_failures.iter().any(|known| known.runs > 0)
    }

    /// Opens the faults, planted bugs and settings that wait for more seeds.
    pub fn stop_waiting(&mut self) {
        for claim in self.open_claims.iter_mut().filter(|claim| claim.state == State::Pending) {
            claim.state = State::Open;
        }
    }

    /// The claim about the runs themselves, if `claims` do not yet show that none ran, some failed or none tested
    /// anything.
    fn claim_of_runs(&self, claims: &[Claim]) -> Option<Claim> {
        if self.seeds.run == 0 {
            return Some(Claim::open(Source::Runs, "runs", "no run was completed"));
        }

        // A program may build a summary that has only the numbers of its runs. These then become a claim of their own.
        let state = match self.seeds {
            seeds if seeds.broken > 0 => State::Failed,
            seeds if seeds.unknown > 0 => State::Undecided,
            _ => State::Met,
        };
        let properties_hold = state == State::Met && !self.properties.is_empty();
        let is_listed = properties_hold || claims.iter().any(|claim| claim.state == state);
        if !is_listed {
            return Some(Claim { state, ..Claim::open(Source::Runs, "runs", "") });
        }

        self.nothing_tested()
    }

    /// The claim of a property. None if nothing claims the property, or if only an expectation does.
    pub fn claim(&self, tally: &PropertyTally) -> Option<Claim> {
        let name = &tally.property;
        if self.expects("breaks", name) || !self.applies(tally) {
            return None;
        }

        let source = match tally.rule.as_ref().map(|rule| rule.kind) {
            None => Source::Promise,
            Some(RuleKind::Sometimes | RuleKind::Reachable) => Source::Coverage,
            Some(_) => Source::Test,
        };

        // Take the state from the worst result of any run. A failure without a promise counts only if the scenario
        // expects the property to hold.
        let breaks_expectation = tally.unpromised > 0 && self.expects("holds", name);
        let is_required = tally.promised || self.expects("holds", name);
        let has_bad_runs = self.seeds.unknown + self.seeds.broken > 0;
        let mut claim = Claim::open(source, name, "");
        let is_own = |violation: &&SeedViolation| violation.property == *name;
        let mut witness = None;
        if tally.broken > 0 || breaks_expectation {
            claim.state = State::Failed;
            witness = self.failures().find(is_own);
        } else if is_required && tally.unknown > 0 && has_bad_runs {
            claim.state = State::Undecided;
            witness = self.undecided.iter().find(is_own);
        } else if tally.unpromised > 0 {
            claim.state = State::Excused;
            witness = self.broken.iter().find(is_own);
        } else if !tally.promised {
            return None;
        } else if tally.held > 0 {
            claim.state = State::Met;
        } else {
            claim.why.clone_from(&tally.why_not);
        }

        // The first run with this result gives the reason and the seed.
        if let Some(witness) = witness {
            claim.why.clone_from(&witness.why);
            claim.seed = Some(witness.seed);
        }
        for (property, excuse) in &self.excuses {
            if property == name {
                claim.excuses.push(*excuse);
            }
        }
        Some(claim)
    }

    /// Whether these runs could test a property. Recovery needs a fault, and serving again needs clients that
    /// keep asking.
    pub fn applies(&self, tally: &PropertyTally) -> bool {
        let is_judged = tally.held + tally.broken + tally.unpromised + tally.unknown > 0;
        if is_judged || self.excuses.iter().any(|excuse| excuse.0 == tally.property) {
            return true;
        }

        let has_faults = !self.fired.is_empty();
        match tally.property.as_str() {
            "live-again" => has_faults && self.most_clients() > 0 && self.listed.is_none(),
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
            && self.properties.iter().all(|tally| tally.property != violation.property)
    }

    /// The violations on which the verdict depends.
    pub fn failures(&self) -> impl Iterator<Item = &SeedViolation> {
        self.broken.iter().filter(|SeedViolation { promised, property, .. }| {
            counts(*promised, self.expects("holds", property), self.expects("breaks", property))
        })
    }

    /// The open claim of runs that say nothing about the protocol, although they may not have panicked.
    fn nothing_tested(&self) -> Option<Claim> {
        // An expected failure is a result, even if it ends each run before anything else is judged.
        if self.expectations.iter().any(|it| it.scope == "breaks" && it.met == Some(true)) {
            return None;
        }

        let open = |why: &str| Claim::open(Source::Runs, Claim::PROMISES, why);
        let has_scope = |scopes: [&str; 2]| {
            self.expectations.iter().any(|expectation| scopes.contains(&&*expectation.scope))
        };
        let names_property = has_scope(["holds", "breaks"]);
        let has_limit = has_scope(["each", "all"]);
        let own =
            || self.properties.iter().filter(|tally| !BASIC.contains(&tally.property.as_str()));

        // Without a promise, only an expectation can test something. If faults have lifted the promises, it must name a
        // property, because a limit would hold beside any loss of data.
        let has_promise = own().any(|tally| tally.promised);
        let is_lifted = own().any(|tally| !tally.is_never_promised);
        let is_replaced = names_property || has_limit && !is_lifted;
        if !has_promise
            && !is_replaced
            && let Some(why) = self.nothing_promised()
        {
            return Some(open(&why).advising("name a property in expect.holds or expect.breaks"));
        }

        // Otherwise the runs test something if one of them could judge a property that counts.
        let counts = |tally: &&PropertyTally| tally.promised || names_property || !has_promise;
        if own().filter(counts).any(|tally| tally.not_judged != self.seeds.run) {
            return None;
        }

        // Give the reason why nothing was judged, if the runs had work to do, or if only a promise could test them.
        let has_work = self.operations > 0
            || own().any(|tally| tally.rule.is_some() || tally.property == "finishes");
        let relies_on_promise = has_promise && !names_property && !has_limit;
        if !has_work && !relies_on_promise {
            return None;
        }
        let first = own().find(|tally| tally.property == "finishes").or(own().next())?;
        Some(open(&first.why_not))
    }

    /// A sentence that says that the protocol promises nothing of its own in these runs, and why. None if it promises
    /// something.
    pub fn nothing_promised(&self) -> Option<String> {
        const NOTHING: &str = "nothing is";
        let mut promised = NOTHING;
        for tally in self.properties.iter().filter(|tally| tally.promised) {
            // That one leader remains in the end says nothing about the time of the faults.
            if tally.property == "leader-again" {
                promised = "only leader-again and no-panic are";
            } else if !BASIC.contains(&tally.property.as_str()) {
                return None;
            } else if promised == NOTHING {
                promised = "only no-panic is";
            }
        }

        // Name the reason of the first property that was judged but is not promised.
        let others = || self.properties.iter().filter(|tally| !tally.promised);
        others().next()?;
        let why = others().find(|tally| tally.not_judged == 0 && !tally.why_not.is_empty());
        let why = why.map_or(String::new(), |tally| format!(", because {}", tally.why_not));
        Some(format!("{promised} promised{why}"))
    }
}

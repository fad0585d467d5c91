//! Which properties hold, and which of them are promised under the faults that occurred.

use super::Job;
use super::panics::Panic;
use super::simulation::{Rules, Simulation};
use checkers::model::TimedViolation;
use sim_core::Time;
use sim_core::fault::FaultKind;
use sim_core::judge::Excuse;
use sim_core::outcome::{Evidence, Finding, Verdict};

/// The verdicts of a run.
pub(super) struct Findings<'a> {
    pub job: &'a Job<'a>,
    pub rules: &'a Rules,
    pub sim: &'a dyn Simulation,
    pub list: Vec<Finding>,
    pub evidence: Vec<(String, Evidence)>,
    pub reasons: Vec<(String, sim_core::reason::Reason)>,
    pub excuses: Vec<(String, Excuse)>,
}

impl<'a> Findings<'a> {
    pub fn new(job: &'a Job<'a>, rules: &'a Rules, sim: &'a dyn Simulation) -> Self {
        Findings {
            job,
            rules,
            sim,
            list: Vec::new(),
            evidence: Vec::new(),
            excuses: Vec::new(),
            reasons: Vec::new(),
        }
    }

    /// Records why a promise does not count. A control run will test this.
    pub fn excuse(&mut self, property: &str, excuse: Excuse) {
        let is_promise = property == "no-panic"
            || self.rules.promises.iter().any(|one| one.property == property);
        let new = (property.to_owned(), excuse);
        if is_promise && !self.excuses.contains(&new) {
            self.excuses.push(new);
        }
    }

    pub fn add(
        &mut self,
        property: &str,
        mut verdict: Verdict,
        mut why: String,
        at: Option<Time>,
        step: Option<u64>,
    ) {
        if verdict != Verdict::Broken && !self.sim.applies(property) {
            return;
        }
        if verdict == Verdict::Holds
            && let Some(doubt) = (self.rules.fixed.adapter.doubts)(property)
        {
            (verdict, why) = (Verdict::NotJudged, doubt);
        }
        let mut is_suspect =
            verdict == Verdict::Broken || self.excuses.iter().any(|one| one.0 == property);
        if let Some(doubt) = self.sim.doubt(property).filter(|_| verdict == Verdict::Holds) {
            (verdict, why) = (Verdict::NotJudged, doubt.to_owned());
            is_suspect = true;
        }
        if let Some(evidence) = self.evidence_of(property) {
            if evidence.count == 0 && verdict == Verdict::Holds {
                (verdict, why) = (Verdict::NotJudged, format!("there were no {}", evidence.of));
            }
            self.evidence.push((property.to_owned(), evidence));
        }
        let env = self.sim.environment();
        let rules = self.rules;
        let by = at.unwrap_or(Time::NEVER);
        let promise = rules.promises.iter().find(|promise| promise.property == property);
        let liars = env.became_liars(by).count() > rules.liars as usize;
        // With more Byzantine nodes than the protocol tolerates, their messages may cause a panic.
        let always = property == "no-panic" && !liars;
        let bound = self.sim.drift_bound(property).map(u64::from);
        let drifts = bound.is_some_and(|bound| env.worst_drift_by(by) > bound);
        let network = &self.job.settings.network;
        let minds_delays = promise.is_some_and(|one| !one.under.contains(&FaultKind::Delay));
        let is_slow = match rules.delay_bound {
            Some((bound, _)) => {
                network.longest_delay() + super::handling_time(&self.job.settings.costs) > bound
            }
            None => {
                minds_delays && rules.timely.is_some_and(|bound| network.longest_delay() > bound)
            }
        };
        let under = |kind: &FaultKind| {
            // Only protocols that tolerate it take the fault `timeout`.
            always
                || *kind == FaultKind::Timeout
                || promise.is_some_and(|promise| promise.under.contains(kind))
                    && !(drifts && *kind == FaultKind::ClockDrift)
                    && !(liars && (rules.makes_liars)(*kind))
        };
        let mut beyond: Vec<FaultKind> = env.fired().by(by).filter(|kind| !under(kind)).collect();
        beyond.retain(|kind| env.fired().of(*kind) > self.sim.observers().measures.unfelt(*kind));
        // The checks ignore a node from the moment when it becomes Byzantine, even before it sends a wrong message.
        for kind in env.became_liars(by).filter(|_| liars) {
            if !beyond.contains(&kind) {
                beyond.push(kind);
            }
        }
        if drifts && !beyond.contains(&FaultKind::ClockDrift) {
            // The clocks already had this drift at the start.
            beyond.push(FaultKind::ClockDrift);
        }
        if is_slow && !beyond.contains(&FaultKind::Delay) {
            beyond.push(FaultKind::Delay);
        }
        beyond.retain(|kind| self.sim.excuses(property, *kind));
        // The checks ignore Byzantine nodes, so too many of them can also hide a violation.
        for kind in beyond.iter().filter(|_| is_suspect || liars) {
            let excuse = match kind {
                FaultKind::ClockDrift if drifts => Excuse::TooMuchDrift,
                FaultKind::Delay if is_slow => Excuse::SlowNetwork,
                _ if liars && (rules.makes_liars)(*kind) => Excuse::TooManyByzantine,
                _ => Excuse::UncoveredFault,
            };
            self.excuse(property, excuse);
        }
        self.list.push(Finding {
            property: property.to_owned(),
            verdict,
            promised: (always || promise.is_some()) && beyond.is_empty(),
            why,
            at,
            step,
            beyond,
        });
    }

    fn evidence_of(&self, property: &str) -> Option<Evidence> {
        self.sim.evidence(property).or_else(|| {
            let fact = self.rules.fixed.evidence_of(property)?;
            let of = match fact {
                "campaigns" => "elections",
                "leads" => "leaders",
                "commits" => "decisions",
                "executes" => "executed requests",
                "reconfigures" => "changes of the members",
                "begins" => "transactions",
                "concludes" => "outcomes of transactions",
                "does" => "executed steps",
                other => other,
            };
            Some(Evidence::new(self.sim.observers().measures.claimed(fact)?, of))
        })
    }

    pub fn safety(&mut self) {
        let sim = self.sim;
        let by_clients = self.sim.client_violations();
        let Rules { safety, client_endings, .. } = self.rules;
        for property in safety.iter().copied().filter(|one| !client_endings.contains(one)) {
            let mut found = sim.observers().violations.iter().chain(&by_clients);
            match found.find(|found| found.violation.property == property) {
                None => self.add(property, Verdict::Holds, String::new(), None, None),
                Some(TimedViolation { violation, at, step }) => {
                    let why = violation.why.clone();
                    self.add(property, Verdict::Broken, why, Some(*at), Some(*step));
                }
            }
        }
    }

    /// Violations of properties that their invariant does not list, and promises that no check knows. Without this, a
    /// forgotten name or invariant would go unnoticed.
    pub fn unchecked(&mut self) {
        let is_listed = |list: &[Finding], name: &str| list.iter().any(|one| one.property == name);
        for TimedViolation { violation, at, step } in &self.sim.observers().violations {
            if !is_listed(&self.list, violation.property) {
                let why = violation.why.clone();
                self.add(violation.property, Verdict::Broken, why, Some(*at), Some(*step));
            }
        }
        for property in &self.rules.unchecked {
            if !is_listed(&self.list, property) {
                let why = "no deadline checks it, and no invariant lists it".to_owned();
                self.add(property, Verdict::NotJudged, why, None, None);
            }
        }
    }

    pub fn panic(&mut self, panicked: Option<Panic>) {
        let Some(panic) = panicked else {
            return self.add("no-panic", Verdict::Holds, String::new(), None, None);
        };
        let why = panic.sentence(self.sim.environment());
        let at = self.sim.environment().now();
        let step = self.sim.environment().steps();
        self.add("no-panic", Verdict::Broken, why, Some(at), Some(step));
    }
}

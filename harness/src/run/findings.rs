//! Which properties hold, and which of them are promised under the faults that occurred.

use super::liveness::NO_CLIENTS;
use super::panics::Panic;
use super::simulation::{RunRules, Simulation};
use crate::Job;
use crate::promise::Promise;
use checkers::model::{HistoryVerdict, TimedViolation};
use sim_core::Time;
use sim_core::fault::FaultKind;
use sim_core::judge::{Check, Excuse};
use sim_core::marks::RuleState;
use sim_core::outcome::{Evidence, Finding, Rule, Verdict};
use sim_core::reason::Reason;

/// The verdicts of a run.
pub(super) struct Findings<'a> {
    pub job: &'a Job<'a>,
    pub rules: &'a RunRules,
    pub sim: &'a dyn Simulation,
    pub list: Vec<Finding>,
    /// The excuses for the finding that is added next.
    excuses: Vec<Excuse>,
    pub untested: Vec<Check>,
}

/// The limits of a promise that a run has exceeded.
#[derive(Clone, Copy)]
struct Exceeded {
    /// There were more Byzantine nodes than the protocol tolerates.
    too_many_byzantine: bool,
    /// The clocks drifted more than the property allows.
    drift: bool,
    /// The network was slower than the protocol assumes.
    delay: bool,
}

impl<'a> Findings<'a> {
    pub(crate) fn new(job: &'a Job<'a>, rules: &'a RunRules, sim: &'a dyn Simulation) -> Self {
        Findings { job, rules, sim, list: Vec::new(), excuses: Vec::new(), untested: Vec::new() }
    }

    /// Records why the promise of the next finding does not count. A control run will test this.
    pub(crate) fn excuse(&mut self, property: &str, excuse: Excuse) {
        let is_promise = property == "no-panic"
            || self.rules.promises.iter().any(|promise| promise.property == property);
        if is_promise && !self.excuses.contains(&excuse) {
            self.excuses.push(excuse);
        }
    }

    /// Records the verdict on a property, and whether it is promised under the faults that occurred until `at`.
    pub(crate) fn add(
        &mut self,
        property: &str,
        mut verdict: Verdict,
        reason: impl Into<Reason>,
        at: Option<Time>,
        step: Option<u64>,
    ) {
        let mut reason = reason.into();

        // List a property that does not apply to this run only if it is violated.
        if verdict != Verdict::Broken && !self.sim.applies(property) {
            return self.excuses.clear();
        }

        // Withdraw a pass if the adapter doubts that a violation would have been seen.
        if verdict == Verdict::Holds
            && let Some(doubt) = self.rules.info.adapter.doubts(property)
        {
            (verdict, reason) = (Verdict::NotJudged, doubt.into());
        }

        // Do the same if the property's own check has a doubt. The property is then suspect: it may have failed.
        let mut is_suspect = verdict == Verdict::Broken || !self.excuses.is_empty();
        if let Some(doubt) = self.sim.doubt(property)
            && verdict == Verdict::Holds
        {
            (verdict, reason) = (Verdict::NotJudged, doubt.into());
            is_suspect = true;
        }

        // Withdraw a pass without evidence: the run must contain events that test the property.
        let evidence = self.evidence_of(property);
        if let Some(Evidence { count: 0, of }) = &evidence
            && verdict == Verdict::Holds
        {
            (verdict, reason) = (Verdict::NotJudged, format!("there were no {of}").into());
        }

        let (promised, uncovered_faults) =
            self.apply_promise(property, at.unwrap_or(Time::NEVER), is_suspect);
        self.list.push(Finding {
            at,
            step,
            promised,
            uncovered_faults,
            excuses: std::mem::take(&mut self.excuses),
            evidence,
            ..Finding::new(property, verdict, reason)
        });
    }

    /// Returns whether a property is promised under the faults until `by`, and the faults that its promise does not
    /// cover. If the property may have failed (`is_suspect`), these faults are recorded as its excuses.
    fn apply_promise(
        &mut self,
        property: &str,
        by: Time,
        is_suspect: bool,
    ) -> (bool, Vec<FaultKind>) {
        let rules = self.rules;
        let promise = rules.promises.iter().find(|promise| promise.property == property);
        let exceeded = self.exceeded(property, promise, by);

        // Find the faults that occurred and that the promise does not cover. No fault excuses a panic, unless there
        // are too many Byzantine nodes, whose messages may cause one.
        let is_always_promised = property == "no-panic" && !exceeded.too_many_byzantine;
        let is_covered = |kind: FaultKind| {
            if is_always_promised || kind.is_own_behaviour() {
                return true;
            }
            let is_named = promise.is_some_and(|promise| promise.under.contains(&kind));
            let drifts_too_far = exceeded.drift && kind == FaultKind::ClockDrift;
            let has_too_many_byzantine_nodes =
                exceeded.too_many_byzantine && rules.info.is_byzantine(kind);
            is_named && !drifts_too_far && !has_too_many_byzantine_nodes
        };
        let occurred_kinds = self.sim.environment().fault_counts().by(by);
        let uncovered = occurred_kinds.filter(|kind| !is_covered(*kind)).collect();
        let beyond = self.faults_beyond(property, uncovered, exceeded, by);

        // Record the excuses. Too many Byzantine nodes can also hide a violation, because the checks ignore them.
        if is_suspect || exceeded.too_many_byzantine {
            self.excuse_by_faults(property, &beyond, exceeded);
        }

        let has_promise = is_always_promised || promise.is_some();
        (has_promise && beyond.is_empty(), beyond)
    }

    /// Records an excuse of the property for each kind of fault that is beyond its promise.
    fn excuse_by_faults(&mut self, property: &str, beyond: &[FaultKind], exceeded: Exceeded) {
        for kind in beyond {
            let excuse = match kind {
                FaultKind::ClockDrift if exceeded.drift => Excuse::TooMuchDrift,
                FaultKind::Delay if exceeded.delay => Excuse::SlowNetwork,
                _ if exceeded.too_many_byzantine && self.rules.info.is_byzantine(*kind) => {
                    Excuse::TooManyByzantine
                }
                _ => Excuse::UncoveredFault,
            };
            self.excuse(property, excuse);
        }
    }

    /// The limits of a property's promise that the run has exceeded until `by`.
    fn exceeded(&self, property: &str, promise: Option<&Promise>, by: Time) -> Exceeded {
        let env = self.sim.environment();
        let too_many_byzantine =
            env.became_byzantine(by).count() > self.rules.byzantine_nodes as usize;

        let bound = self.sim.contract().drift_bound(property).map(u64::from);
        let drift = bound.is_some_and(|bound| env.worst_drift_by(by) > bound);

        // A protocol may assume a maximum delay for all promises, or only for those that do not cover delays.
        let network = &self.job.settings.network;
        let minds_delays =
            promise.is_some_and(|promise| !promise.under.contains(&FaultKind::Delay));
        let delay = match self.rules.delay_bound {
            Some((bound, _)) => {
                network.longest_delay() + super::handling_time(&self.job.settings.costs) > bound
            }
            None => {
                minds_delays
                    && self.rules.timely.is_some_and(|bound| network.longest_delay() > bound)
            }
        };

        Exceeded { too_many_byzantine, drift, delay }
    }

    /// Returns the kinds of faults that can excuse a violation: the `uncovered` ones that had an effect, and those that
    /// stand for an exceeded limit.
    fn faults_beyond(
        &self,
        property: &str,
        uncovered: Vec<FaultKind>,
        exceeded: Exceeded,
        by: Time,
    ) -> Vec<FaultKind> {
        // Drop each kind of fault whose occurrences all had no effect.
        let env = self.sim.environment();
        let mut beyond = uncovered;
        beyond.retain(|kind| {
            env.fault_counts().of(*kind) > self.sim.observers().measures.no_effect(*kind)
        });

        // Add the faults that made too many nodes Byzantine. They count even before a node sends a wrong message,
        // because the checks ignore the node from then on.
        if exceeded.too_many_byzantine {
            for kind in env.became_byzantine(by) {
                if !beyond.contains(&kind) {
                    beyond.push(kind);
                }
            }
        }

        // Add drift and delay if they were beyond their limits. They can be so from the start, without any fault.
        if exceeded.drift && !beyond.contains(&FaultKind::ClockDrift) {
            beyond.push(FaultKind::ClockDrift);
        }
        if exceeded.delay && !beyond.contains(&FaultKind::Delay) {
            beyond.push(FaultKind::Delay);
        }

        // Drop the kinds that cannot explain what the check of the property has seen.
        beyond.retain(|kind| self.sim.excuses(property, *kind));
        beyond
    }

    /// How many events have tested a property, as its check counts them or as the nodes have reported them.
    fn evidence_of(&self, property: &str) -> Option<Evidence> {
        self.sim.evidence(property).or_else(|| {
            let fact = self.rules.info.evidence_of(property)?;
            let of = match fact {
                "campaigns" => "elections",
                "leads" => "leaders",
                "commits" => "decisions",
                "executes" => "executed requests",
                "reconfigures" => "changes of the members",
                "begins" => "transactions",
                "concludes" => "outcomes of transactions",
                "does" => "executed steps",
                fact => fact,
            };
            Some(Evidence::new(self.sim.observers().measures.claimed(fact)?, of))
        })
    }

    /// Adds the safety properties, each with its first violation.
    pub(crate) fn safety(&mut self) {
        let sim = self.sim;
        let by_clients = self.sim.client_violations();
        let RunRules { safety, client_endings, .. } = self.rules;
        for property in safety.iter().copied().filter(|name| !client_endings.contains(name)) {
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

    /// Adds the verdict on the clients' history. An empty history passes every check, so it is not judged.
    pub(crate) fn history(&mut self, judged: &mut HistoryVerdict) {
        let Some(property) = judged.property.filter(|_| !self.rules.info.loads.is_empty()) else {
            return;
        };
        let (verdict, why) = match judged.verdict {
            Verdict::Holds if !self.job.has_clients() => {
                (Verdict::NotJudged, NO_CLIENTS.to_owned())
            }
            Verdict::Holds if judged.operations == 0 => {
                (Verdict::NotJudged, "clients sent nothing that this check covers".to_owned())
            }
            Verdict::Holds if !judged.has_replies && property == "serializable" => {
                (Verdict::NotJudged, "no operation succeeded that this check covers".to_owned())
            }
            Verdict::Holds if !judged.has_replies => {
                (Verdict::NotJudged, "no operation succeeded".to_owned())
            }
            verdict => (verdict, std::mem::take(&mut judged.why)),
        };
        let mut reason = Reason::from(why);
        reason.involved.is_of_history = judged.blame.is_some();
        self.add(property, verdict, reason, judged.at, None);
    }

    /// Violations of properties that their invariant does not list, and promises that no check knows. Without this, a
    /// forgotten name or invariant would go unnoticed.
    pub(crate) fn unchecked(&mut self) {
        let is_listed =
            |list: &[Finding], name: &str| list.iter().any(|finding| finding.property == name);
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

    /// Adds the rules that the code of the nodes states. Like `no-panic`, they are promised under all faults.
    pub(crate) fn rules_of_nodes(&mut self) {
        let env = self.sim.environment();
        for (name, RuleState { kind, place, was_true, violation }) in env.rules() {
            // A rule must not take the place of one of the protocol's properties.
            let is_taken =
                self.rules.info.properties.contains(&name) || name == super::DETERMINISTIC;
            let property = if is_taken { format!("the rule '{name}'") } else { name.to_owned() };
            let rule =
                Rule::new(kind, super::panics::path_in_crate(place), Some(place.line().into()));

            let finding = match violation {
                Some((node, at, step)) => {
                    let why =
                        format!("{node} found a violation of this rule at `{}`", rule.place());
                    Finding {
                        at: Some(at),
                        step: Some(step),
                        ..Finding::new(property, Verdict::Broken, why)
                    }
                }
                None if was_true => Finding::new(property, Verdict::Holds, ""),
                None => Finding::new(property, Verdict::NotJudged, "it was never true"),
            };
            self.list.push(Finding { rule: Some(rule), ..finding });
        }
    }

    /// Adds the verdict on `no-panic`. The panic of a false `always` counts only for its rule.
    pub(crate) fn panic(&mut self, panicked: Option<Panic>) {
        let is_of_rule =
            || self.sim.environment().rules().iter().any(|(_, it)| it.violation.is_some());
        let Some(panic) = panicked.filter(|_| !is_of_rule()) else {
            return self.add("no-panic", Verdict::Holds, String::new(), None, None);
        };
        let why = panic.sentence(self.sim.environment());
        let at = self.sim.environment().now();
        let step = self.sim.environment().steps();
        self.add("no-panic", Verdict::Broken, why, Some(at), Some(step));
    }
}

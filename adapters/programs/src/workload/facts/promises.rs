//! Gives the engine the promises about facts: their violations, their deadlines and their evidence.

use super::decisions::{APPLIED_ONCE, VALIDITY, checks_requests};
use super::progress::{COMMITS_AGAIN, DECIDES_AGAIN};
use super::sagas::{REVERSE_ORDER, SAGA_ATOMICITY, SAGAS_END, STEPS_ONCE, UNDO_WHAT_WAS_DONE};
use super::transactions::EVERY_YES;
use super::{Algorithm, Facts, READABLE, Standing, Survivors, Topic};
use crate::workload::run;
use checkers::properties::{
    AGREEMENT, ALL_END, CATCH_UP, EXACTLY_ONCE, HIGHEST_LEADS, LEADER_AGAIN, NO_LOWER_LEADER,
    ONE_LEADER, OUTCOME_STANDS, OUTCOMES_AGREE, SINGLE_LEADER,
};
use harness::{Description, Protocol};
use sim_core::fault::{Disturbs, FaultKind};
use sim_core::observe::{FaultPhase, FaultStep};
use sim_core::{Evidence, Invariant, NodeId, Nodes, Process, Property, Span, Step, Violation};

/// The timeouts of a program are unknown, so it gets the recovery time for this.
const HIGHEST_IN_THE_END: Property =
    Property::liveness(HIGHEST_LEADS.name, "after the faults, the highest live node leads");

const OF_ALL_PROGRAMS: [Property; 8] = [
    SINGLE_LEADER,
    LEADER_AGAIN,
    AGREEMENT,
    READABLE,
    OUTCOMES_AGREE,
    OUTCOME_STANDS,
    EVERY_YES,
    ALL_END,
];
const OF_ALGORITHMS: [Property; 8] = [
    VALIDITY,
    APPLIED_ONCE,
    NO_LOWER_LEADER,
    ONE_LEADER,
    SAGA_ATOMICITY,
    STEPS_ONCE,
    UNDO_WHAT_WAS_DONE,
    REVERSE_ORDER,
];
pub(crate) const OF_PROGRESS: [Property; 5] = [
    DECIDES_AGAIN,
    COMMITS_AGAIN,
    CATCH_UP.means("after all faults have healed, every live node catches up with the others"),
    HIGHEST_IN_THE_END,
    SAGAS_END,
];

/// After this time without faults, a node that was paused has printed its vote.
pub(super) const LATE_LINE: Span = Span::millis(500);

impl Facts {
    /// Lists the promises about facts that are not met yet. An entry that names no property only keeps the run going.
    pub(super) fn unfinished(&self) -> Vec<(&'static str, String)> {
        let Facts { leaders, transactions, terms, incarnations, survivors, .. } = self;
        let mut unmet = Vec::new();

        // Demand one leader. It must also stay, unless lost heartbeats can unseat any leader.
        let must_stay = !terms.is_lossy && !terms.has_endless_fault;
        let electorate = &leaders.electorate(survivors);
        if self.lacks_any_role() {
            let why = "the nodes elect a leader in other seeds, but here no node logged one";
            unmet.push((LEADER_AGAIN.name, why.into()));
        } else if self.has_outdated_roles() {
            unmet.push(("", String::new()));
        } else if let Some(why) = leaders.disagreement(electorate) {
            unmet.push((LEADER_AGAIN.name, why));
        } else if leaders.is_promised() && leaders.electors() > 0 {
            let lower = leaders.lower_leader(electorate, terms);
            unmet.extend(lower.map(|why| (HIGHEST_LEADS.name, why)));
            if must_stay && !leaders.tenure.is_stable(incarnations.now, terms) {
                unmet.push(("", String::new()));
            }
        }
        // If the leader keeps changing, report only that: the state at the end is then a matter of chance.
        if must_stay && leaders.electors() > 0 && leaders.tenure.is_restless() {
            unmet = vec![(LEADER_AGAIN.name, "the leader kept changing, and none stayed".into())];
        }

        // A transaction may wait for a node that is down, so all must end only if the cluster is whole.
        if survivors.is_whole() {
            let doubt =
                transactions.in_doubt().or_else(|| transactions.surely_lost_vote(incarnations));
            unmet.extend(doubt.map(|why| (ALL_END.name, why)));
            unmet.extend(transactions.awaits_commit().then(|| ("", String::new())));
            let unknown = transactions.unknown_commit(terms.usual_participants(), terms);
            unmet.extend(unknown.map(|why| ("", why)));
        }
        unmet
    }

    /// Whether a promise is still not met in the second half of the recovery time.
    pub(crate) fn is_long_overdue(&self) -> bool {
        let is_late = |(_, standing): &(&str, Standing)| matches!(standing, Standing::Late(_));
        self.incarnations.now >= self.terms.recovery_at(50)
            && (self.progress.standings.iter().any(is_late)
                || self.unfinished().iter().any(|(name, _)| !name.is_empty()))
    }

    /// Whether an election that works in other seeds has printed nothing in this run.
    fn lacks_any_role(&self) -> bool {
        self.terms.elects_in_other_seeds && self.leaders.electors() == 0
    }

    /// Whether the nodes disagree on their leader, but some had exited before the cluster changed.
    fn has_outdated_roles(&self) -> bool {
        let leaders = &self.leaders;
        leaders.finished.are_outdated
            && leaders.disagreement(&leaders.electorate(&self.survivors)).is_some()
    }

    /// Why this run cannot show that a promise of progress or of an election has held.
    pub(crate) fn doubt(&self, property: &str) -> Option<&'static str> {
        if [LEADER_AGAIN.name, HIGHEST_LEADS.name].contains(&property) && self.has_outdated_roles()
        {
            return Some("some programs had finished before the election was repeated");
        }
        let lacks_leader = || self.unfinished().iter().any(|(name, _)| *name == LEADER_AGAIN.name);
        if property == HIGHEST_LEADS.name && lacks_leader() {
            return Some("the nodes did not agree on any leader");
        }
        match self.progress.standing(property)? {
            Standing::Met | Standing::Late(_) => None,
            Standing::Untested(why) => Some(why),
            Standing::Unasked => Some("the requests had ended before the faults did"),
            Standing::Unclear(_) | Standing::Suspicious(_) => Some(
                "the nodes did not make this progress, but the scenario may not have allowed it",
            ),
        }
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let Facts { leaders, decisions, transactions, sagas, terms, .. } = self;
        let requests =
            |property| if checks_requests(terms, property) { decisions.count } else { 0 };
        let all = [
            (SINGLE_LEADER, leaders.epochs, "leaders"),
            (LEADER_AGAIN, leaders.electors().max(self.lacks_any_role().into()), "nodes"),
            (HIGHEST_LEADS, leaders.electors().min(terms.ranking.len() as u64), "nodes"),
            (AGREEMENT, decisions.count, "decisions"),
            (VALIDITY, requests(VALIDITY), "decisions"),
            (APPLIED_ONCE, requests(EXACTLY_ONCE) * u64::from(decisions.is_ordered()), "decisions"),
            (OUTCOMES_AGREE, transactions.outcomes, "outcomes of transactions"),
            (EVERY_YES, transactions.votes, "votes"),
            (STEPS_ONCE, sagas.steps, "steps"),
            (UNDO_WHAT_WAS_DONE, sagas.compensations, "compensations"),
        ];
        let (_, count, of) = all.iter().find(|(known, ..)| known.name == property)?;
        Some(Evidence::new(*count, of))
    }

    /// Whether this property has held only because a stop may have hidden a line.
    pub(crate) fn rests_on_hidden_line(&self, property: &str) -> bool {
        let Facts { transactions, terms, .. } = self;
        let without_stops = &Default::default();
        [EVERY_YES.name, SAGA_ATOMICITY.name].contains(&property)
            && transactions.absence(terms.usual_participants(), terms, without_stops).is_some()
    }

    fn on_step(&mut self) {
        let of_roles = self.leaders.on_roles(self.incarnations.now, &self.terms);
        self.report(of_roles);

        let is_saga = self.terms.algorithm == Some(Algorithm::Saga);
        let property = if is_saga { SAGA_ATOMICITY } else { EVERY_YES };
        if let Some((name, why)) = self.transactions.take_late_vote(&self.terms.participants) {
            self.subjects.turn_to(Topic::Transaction(name));
            self.report(Some(property.violation(why)));
        }

        let Facts { transactions, terms, incarnations, .. } = &*self;
        let is_due = incarnations.now >= (terms.healed + LATE_LINE).min(terms.recovery_at(50));
        if is_due && !self.has_checked_participants {
            if let Some((name, why)) =
                transactions.find_absence(&terms.participants, terms, incarnations)
            {
                self.subjects.turn_to(Topic::Transaction(name.into()));
                self.report(Some(property.violation(why)));
            }
            self.has_checked_participants = true;
        }
    }
}

/// Reports the violations among the stated facts.
#[derive(Default)]
pub(crate) struct Stated;

impl<P: Process> Invariant<P> for Stated {
    const PROPERTIES: &'static [&'static str] = &[
        SINGLE_LEADER.name,
        AGREEMENT.name,
        OUTCOMES_AGREE.name,
        OUTCOME_STANDS.name,
        EVERY_YES.name,
        READABLE.name,
    ];

    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        run::with(|run| {
            run.facts.on_time(step.at);
            run.facts.on_step();
            run.facts.found.pop().map_or(Ok(()), Err)
        })
    }

    /// A node cannot learn an outcome between its crash and its restart.
    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        let live = checkers::liveness::live(nodes, None);
        run::with(|run| {
            let facts = &mut run.facts;
            facts.on_time(step.at);

            // Idle nodes take no steps, so their roles must be judged before a crash ends them.
            let of_roles = facts.leaders.on_roles(step.at, &facts.terms);
            facts.report(of_roles);

            facts.leaders.tenure.disturbed = step.at;
            if step.phase != FaultPhase::NoEffect {
                facts.progress.last_fault = step.at;
            }
            if !matches!(step.kind.disturbs(), Disturbs::Links | Disturbs::Messages) {
                facts.incarnations.disturbed.extend(step.hit.iter().copied());
            }
            for node in (0..nodes.len() as u32).map(NodeId).filter(|node| !live.contains(node)) {
                facts.incarnations.on_stop(node);
                facts.leaders.on_crash(node);
                facts.transactions.forget(node);
            }
        });
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        run::with(|run| run.facts.evidence(property))
    }
}

/// Lists the further properties of servers that name their algorithm. [`Stated`] reports their violations.
#[derive(Default)]
pub(crate) struct OfServers;

impl<P: Process> Invariant<P> for OfServers {
    const PROPERTIES: &'static [&'static str] = &[
        VALIDITY.name,
        APPLIED_ONCE.name,
        NO_LOWER_LEADER.name,
        ONE_LEADER.name,
        SAGA_ATOMICITY.name,
        STEPS_ONCE.name,
        UNDO_WHAT_WAS_DONE.name,
        REVERSE_ORDER.name,
    ];

    fn check(&mut self, _: &Nodes<P>, _: &Step<'_, P>) -> Result<(), Violation> {
        Ok(())
    }
}

/// Whether the stated facts decide this property, so that it needs no client.
pub(crate) fn decide(property: &str) -> bool {
    let mut all = OF_ALL_PROGRAMS.iter().chain(&OF_ALGORITHMS).chain(&OF_PROGRESS);
    all.any(|known| known.name == property)
}

#[inline(never)]
fn has(property: Property) -> bool {
    run::with(|run| {
        let evidence = run.facts.evidence(property.name);
        evidence.is_some_and(|evidence| evidence.count > 0)
            || run.facts.progress.standing(property.name).is_some()
    })
}

/// Adds the promises. Reports list each one only if a node has stated a fact for it.
pub(crate) fn promised<'a, P: Protocol>(
    description: Description<'a, P>,
    kinds: &[FaultKind],
) -> Description<'a, P> {
    description
        .promise(kinds, &OF_ALL_PROGRAMS)
        .deadlines(&[LEADER_AGAIN, ALL_END], |_, nodes, _| {
            run::with(|run| {
                run.facts.survivors = Survivors::of(nodes, run.cluster());
                run.is_whole = run.facts.survivors.is_whole();
                run.facts.unfinished()
            })
        })
        .without(&[READABLE])
        .only_when(|_| has(SINGLE_LEADER), &[SINGLE_LEADER])
        .only_when(|_| has(LEADER_AGAIN), &[LEADER_AGAIN])
        .only_when(|_| has(AGREEMENT), &[AGREEMENT])
        .only_when(|_| has(OUTCOMES_AGREE), &[OUTCOMES_AGREE, OUTCOME_STANDS])
        .only_when(|_| has(EVERY_YES), &[EVERY_YES, ALL_END])
}

/// Adds those that need a run without faults, or the name of the algorithm.
pub(crate) fn promised_by_servers<'a, P: Protocol>(
    description: Description<'a, P>,
    kinds: &[FaultKind],
) -> Description<'a, P> {
    description
        .promise(kinds, &OF_ALGORITHMS)
        .promise(kinds, &OF_PROGRESS)
        .only_when(|_| has(VALIDITY), &[VALIDITY])
        .only_when(|_| has(APPLIED_ONCE), &[APPLIED_ONCE])
        .only_when(|_| has(HIGHEST_LEADS), &[HIGHEST_IN_THE_END])
        .only_when(
            |_| has(HIGHEST_LEADS) && run::with(|run| run.facts.leaders.are_named()),
            &[NO_LOWER_LEADER, ONE_LEADER],
        )
        .only_when(|_| has(STEPS_ONCE), &[SAGA_ATOMICITY, STEPS_ONCE])
        .only_when(|_| has(UNDO_WHAT_WAS_DONE), &[UNDO_WHAT_WAS_DONE, REVERSE_ORDER])
        .only_when(|_| has(SAGAS_END), &[SAGAS_END])
        .only_when(|_| has(DECIDES_AGAIN), &[DECIDES_AGAIN])
        .only_when(|_| has(COMMITS_AGAIN), &[COMMITS_AGAIN])
        .only_when(|_| has(CATCH_UP), &[CATCH_UP])
}

//! Runs the [final check](checkers::final_check) of a service, and adds its verdicts to those of the run.

use super::findings::Findings;
use super::simulation::{Rules, Simulation};
use super::{Job, liveness, panics};
use checkers::final_check::{Exam, FinalVerdict};
use checkers::properties::{LEADER_AGAIN, LEADERS_AGREE, LIVE_AGAIN, NO_PANIC};
use sim_core::fault::{Disturbs, FaultKind};
use sim_core::judge::Excuse;
use sim_core::measure::Measures;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::trace::TraceBlame;
use sim_core::{Chance, Time};

/// One client alone has fewer chances than all together, so each question gets this many recovery times.
const RECOVERY_TIMES: u64 = 2;

/// Under load, clients got answers to only one kind of operation after the faults.
pub(super) struct Starved {
    /// The other kind: `read` or `write`.
    pub kind: &'static str,
    /// The measures, in which these answers count as a recovery.
    pub measures: Measures,
}

/// The world goes on, so all else must have been taken from it. Returns the operation that explains a violation.
pub(super) fn add(
    sim: &mut dyn Simulation,
    (job, rules): (&Job<'_>, &Rules),
    (was_stopped, starved): (bool, Option<Starved>),
    outcome: &mut Outcome,
) -> Option<TraceBlame> {
    let properties = rules.final_check?;
    // A watched election that has kept its promise needs no final question.
    let has_leader =
        outcome.finding(LEADERS_AGREE.name).is_some_and(|it| it.verdict == Verdict::Holds);
    if !job.has_clients() {
        let is_promised = rules.promises.iter().any(|one| one.property == LEADER_AGAIN.name);
        if is_promised && !has_leader && !rules.is_foreign && !was_stopped {
            outcome.excuses.push((LEADER_AGAIN.name.to_owned(), Excuse::NoRequests));
        }
        return None;
    }
    let end = sim.environment().now();
    let mut blame = None;
    if let Some(starved) = starved.filter(|_| !was_stopped) {
        probe(sim, job, starved, outcome);
    }
    let mut exam = circumstances(sim, job, was_stopped, outcome);
    let excuse = match exam.obstacle {
        _ if was_stopped => None,
        Some(_) => Some(liveness::hindrance(sim)),
        None => exam.is_lossy.then_some(Excuse::LossyNetwork),
    };
    if let Some(panic) = panics::catch(&mut || sim.final_check(&mut exam)) {
        exam.skip(properties, "a request after the run caused a panic");
        if !exam.is_new_question {
            let why = panic.sentence(sim.environment());
            exam.verdicts.push(FinalVerdict::new(NO_PANIC, Verdict::Broken, &why));
        }
    }
    let mut findings = Findings::new(job, rules, sim);
    for FinalVerdict { property, verdict, why, evidence, suspect, .. } in exam.verdicts {
        if sim.applies(property) {
            let is_suspect =
                property == LEADER_AGAIN.name && verdict == Verdict::NotJudged && !has_leader;
            if let Some(excuse) = excuse.filter(|_| is_suspect) {
                findings.excuse(property, excuse);
            }
            findings.add(property, verdict, why, (verdict == Verdict::Broken).then_some(end), None);
        }
        let Some(new) = findings.list.pop() else { continue };
        if let Some(id) = suspect.filter(|_| outcome.verdict() != Verdict::Broken) {
            blame = Some(TraceBlame {
                key: 0,
                operations: vec![id],
                at: end,
                sentence: new.why.clone(),
            });
        }
        // An invariant with the same name knows the step of a violation.
        match outcome.findings.iter_mut().find(|old| old.property == property) {
            Some(old) if verdict == Verdict::Broken && old.verdict != Verdict::Broken => *old = new,
            Some(_) => {}
            None => {
                outcome.findings.push(new);
                outcome.evidence.extend(evidence.map(|evidence| (property.to_owned(), evidence)));
            }
        }
    }
    outcome.excuses.append(&mut findings.excuses);
    blame
}

/// An operation that succeeds once the load has stopped has lost to other operations. That is no outage.
fn probe(sim: &mut dyn Simulation, job: &Job<'_>, starved: Starved, outcome: &mut Outcome) {
    let mut exam = circumstances(sim, job, false, outcome);
    let is_late =
        |one: &&mut Finding| one.property == LIVE_AGAIN.name && one.verdict == Verdict::Broken;
    // Contention needs at least two clients.
    let Some(finding) = outcome.findings.iter_mut().find(is_late).filter(|_| exam.clients > 1)
    else {
        return;
    };
    exam.obstacle = None;
    exam.time = outcome.settle;
    let end = exam.now;
    let mut succeeds = false;
    panics::catch(&mut || succeeds = sim.succeeds_alone(&mut exam, starved.kind == "read"));
    if !succeeds {
        return;
    }
    (finding.verdict, finding.why, finding.at) = (Verdict::Holds, String::new(), None);
    outcome.excuses.retain(|(property, _)| property != LIVE_AGAIN.name);
    let note = format!(
        "in a run, no {} succeeded under load after `duration`, but one did once the load had stopped. The likely \
         cause is contention, such as lock conflicts",
        starved.kind
    );
    outcome.notes.add(&note, None);
    let mut served = Outcome::default();
    starved.measures.finish(end, &mut served);
    outcome.open_waits.remove("recovery");
    outcome.samples.extend(served.samples.remove_entry("recovery"));
    outcome.waits_ended.extend(served.waits_ended.remove_entry("recovery"));
}

fn circumstances(
    sim: &dyn Simulation,
    job: &Job<'_>,
    was_stopped: bool,
    outcome: &Outcome,
) -> Exam {
    let env = sim.environment();
    let live = sim.live(false);
    let network = &job.settings.network;
    let stays = |is_it: fn(FaultKind) -> bool| {
        liveness::endless(sim, job).any(|one| is_it(one.fault.kind()))
    };
    let mut exam = Exam::default();
    (exam.healed, exam.now, exam.clients) = (job.plan.heal, env.now(), job.settings.clients);
    exam.time = outcome.settle.max(sim.recovery_time()) * RECOVERY_TIMES;
    exam.obstacle = if was_stopped {
        Some("the run ended early")
    } else if stays(|kind| !kind.is_crash() && kind.disturbs() != Disturbs::Clock) {
        Some("a fault never heals")
    } else {
        (!live.can_make_progress).then_some("too few nodes were up at the end")
    };
    exam.is_whole = live.all.len() == job.settings.nodes as usize && !stays(FaultKind::is_crash);
    exam.is_lossy = [network.loss, network.corrupt] != [Chance::NEVER; 2]
        && env.fired().of(FaultKind::Loss) + env.fired().of(FaultKind::Corrupt) > 0;
    // Where messages are always lost, a single request may never get its answer.
    exam.tries_keys = exam.obstacle.is_none()
        && exam.is_whole
        && !exam.is_lossy
        && env.fired().by(Time::NEVER).next().is_some()
        && outcome
            .finding(LIVE_AGAIN.name)
            .is_some_and(|it| it.promised && it.verdict == Verdict::Holds);
    exam.live = live.members();
    exam
}

//! Runs the [final check](checkers::final_check) of a service, and adds its verdicts to those of the run.

use super::findings::Findings;
use super::simulation::{Rules, Simulation};
use super::{Job, panics};
use checkers::final_check::{Exam, FinalVerdict};
use checkers::properties::{LIVE_AGAIN, NO_PANIC};
use sim_core::fault::{Disturbs, FaultKind, Lasts};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::TraceBlame;
use sim_core::{Chance, Time};

/// One client alone has fewer chances than all together, so each question gets this many recovery times.
const RECOVERY_TIMES: u64 = 2;

/// The world goes on, so all else must have been taken from it. Returns the operation that explains a violation.
pub(super) fn add(
    sim: &mut dyn Simulation,
    (job, rules): (&Job<'_>, &Rules),
    was_stopped: bool,
    outcome: &mut Outcome,
) -> Option<TraceBlame> {
    let properties = rules.final_check.filter(|_| job.has_clients())?;
    let mut exam = circumstances(sim, job, was_stopped, outcome);
    let (end, mut blame) = (exam.now, None);
    if let Some(panic) = panics::catch(&mut || sim.final_check(&mut exam)) {
        exam.skip(properties, "a request after the run caused a panic");
        if !exam.is_new_question {
            let why = panic.sentence(sim.environment());
            exam.verdicts.push(FinalVerdict::new(NO_PANIC, Verdict::Broken, &why));
        }
    }
    let mut findings = Findings { job, rules, sim, list: Vec::new(), evidence: Vec::new() };
    for FinalVerdict { property, verdict, why, evidence, suspect, .. } in exam.verdicts {
        if sim.applies(property) {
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
    blame
}

fn circumstances(
    sim: &dyn Simulation,
    job: &Job<'_>,
    was_stopped: bool,
    outcome: &Outcome,
) -> Exam {
    let (env, live, network) = (sim.environment(), sim.live(false), &job.settings.network);
    let stays = |is_it: fn(FaultKind) -> bool| {
        job.plan.strikes.iter().any(|one| one.lasts == Lasts::Forever && is_it(one.fault.kind()))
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
    exam.is_lossy = [network.loss, network.corrupt] != [Chance::NEVER; 2];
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

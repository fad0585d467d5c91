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

/// Runs the final check. The world goes on, so the outcome must have taken everything else from it before. Returns the
/// operation that explains a violation.
pub(super) fn add(
    sim: &mut dyn Simulation,
    (job, rules): (&Job<'_>, &Rules),
    (was_stopped, starved): (bool, Option<Starved>),
    outcome: &mut Outcome,
) -> Option<TraceBlame> {
    let properties = rules.final_check?;

    // Without clients there are no final questions. A watched election that has kept its promise needs none.
    let has_leader = outcome
        .finding(LEADERS_AGREE.name)
        .is_some_and(|finding| finding.verdict == Verdict::Holds);
    if !job.has_clients() {
        let is_promised =
            rules.promises.iter().any(|promise| promise.property == LEADER_AGAIN.name);
        if is_promised && !has_leader && !rules.is_foreign && !was_stopped {
            outcome.excuses.push((LEADER_AGAIN.name.to_owned(), Excuse::NoRequests));
        }
        return None;
    }

    // First find out whether a late recovery was only contention, because the questions depend on that verdict.
    let end = sim.environment().now();
    if let Some(starved) = starved.filter(|_| !was_stopped) {
        probe(sim, job, starved, outcome);
    }

    // If no leader can be found and none was watched, a lasting fault or a lossy network may excuse that.
    let mut exam = circumstances(sim, job, was_stopped, outcome);
    let excuse = match exam.obstacle {
        _ if was_stopped || has_leader => None,
        Some(_) => Some(liveness::hindrance(sim)),
        None => exam.is_lossy.then_some(Excuse::LossyNetwork),
    };

    // Ask the questions. A panic leaves their properties undecided.
    if let Some(panic) = panics::catch(&mut || sim.final_check(&mut exam)) {
        exam.skip(properties, "a request after the run caused a panic");
        if !exam.is_new_question {
            let why = panic.sentence(sim.environment());
            exam.verdicts.push(FinalVerdict::new(NO_PANIC, Verdict::Broken, &why));
        }
    }

    merge(Findings::new(job, rules, sim), exam.verdicts, end, excuse, outcome)
}

/// Adds the verdicts of the final check to the outcome of a run that ended at `end`. `excuse` applies to `leader-again`
/// if that is not judged. Returns the operation that explains a violation.
fn merge(
    mut findings: Findings<'_>,
    verdicts: Vec<FinalVerdict>,
    end: Time,
    excuse: Option<Excuse>,
    outcome: &mut Outcome,
) -> Option<TraceBlame> {
    let mut blame = None;
    for FinalVerdict { property, verdict, why, evidence, suspect, .. } in verdicts {
        // `findings` decides whether the verdict is promised under the faults that occurred.
        if findings.sim.applies(property) {
            let is_suspect = property == LEADER_AGAIN.name && verdict == Verdict::NotJudged;
            if let Some(excuse) = excuse.filter(|_| is_suspect) {
                findings.excuse(property, excuse);
            }
            findings.add(property, verdict, why, (verdict == Verdict::Broken).then_some(end), None);
        }
        let Some(new) = findings.list.pop() else { continue };

        // Blame an operation only if the run has no other failure to explain.
        if let Some(id) = suspect.filter(|_| outcome.verdict() != Verdict::Broken) {
            let sentence = new.why.clone();
            blame = Some(TraceBlame { key: 0, operations: vec![id], at: end, sentence });
        }

        // An invariant with the same name knows the step of a violation, so only a new violation replaces its finding.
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

/// Tries the starved kind of operation without load, and withdraws the violation of `live-again` if it succeeds. The
/// operation has then only lost to other operations, which is no outage.
fn probe(sim: &mut dyn Simulation, job: &Job<'_>, starved: Starved, outcome: &mut Outcome) {
    let mut exam = circumstances(sim, job, false, outcome);

    // Only a violation needs this test, and contention needs at least two clients.
    let is_late = |finding: &&mut Finding| {
        finding.property == LIVE_AGAIN.name && finding.verdict == Verdict::Broken
    };
    let Some(finding) = outcome.findings.iter_mut().find(is_late).filter(|_| exam.clients > 1)
    else {
        return;
    };

    // One client tries alone, for one recovery time.
    exam.obstacle = None;
    exam.time = outcome.settle;
    let end = exam.now;
    let mut succeeds = false;
    panics::catch(&mut || succeeds = sim.succeeds_alone(&mut exam, starved.kind == "read"));
    if !succeeds {
        return;
    }

    // Withdraw the violation, and leave a note instead.
    finding.verdict = Verdict::Holds;
    finding.why = String::new();
    finding.at = None;
    outcome.excuses.retain(|(property, _)| property != LIVE_AGAIN.name);
    let note = format!(
        "in a run, no {} succeeded under load after `duration`, but one did once the load had stopped. The likely \
         cause is contention, such as lock conflicts",
        starved.kind
    );
    outcome.notes.add(&note, None);

    // The measures must count the recovery too.
    let mut served = Outcome::default();
    starved.measures.finish(end, &mut served);
    outcome.open_waits.remove("recovery");
    outcome.samples.extend(served.samples.remove_entry("recovery"));
    outcome.waits_ended.extend(served.waits_ended.remove_entry("recovery"));
}

/// Describes the end of the run for the final check: which questions it may ask, and how long it must wait.
fn circumstances(
    sim: &dyn Simulation,
    job: &Job<'_>,
    was_stopped: bool,
    outcome: &Outcome,
) -> Exam {
    let env = sim.environment();
    let live = sim.live(false);
    let network = &job.settings.network;
    let stays = |is_kind: fn(FaultKind) -> bool| {
        liveness::endless(sim, job).any(|planned| is_kind(planned.fault.kind()))
    };

    let mut exam = Exam::default();
    exam.healed = job.plan.heal;
    exam.now = env.now();
    exam.clients = job.settings.clients;
    exam.time = outcome.settle.max(sim.recovery_time()) * RECOVERY_TIMES;

    // An obstacle means that the cluster need not answer at all.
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

    // Keys are tried only after faults from which the whole cluster has recovered as promised. Where messages are
    // always lost, a single request may never get its answer.
    exam.tries_keys = exam.obstacle.is_none()
        && exam.is_whole
        && !exam.is_lossy
        && env.fired().by(Time::NEVER).next().is_some()
        && outcome
            .finding(LIVE_AGAIN.name)
            .is_some_and(|finding| finding.promised && finding.verdict == Verdict::Holds);
    exam.live = live.members();
    exam
}

//! Runs the [final check](checkers::final_check) of a service, and adds its verdicts to those of the run.

use super::findings::Findings;
use super::simulation::{RunRules, Simulation};
use super::{Job, liveness, panics};
use checkers::final_check::{Exam, FinalVerdict};
use checkers::properties::{LEADER_AGAIN, LEADERS_AGREE, LINEARIZABLE, LIVE_AGAIN, NO_PANIC};
use sim_core::fault::{Disturbs, FaultKind};
use sim_core::judge::Excuse;
use sim_core::measure::Measures;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::reason::Reason;
use sim_core::trace::TraceBlame;
use sim_core::{Chance, Property, Time};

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
    job: &Job<'_>,
    rules: &RunRules,
    was_stopped: bool,
    starved: Option<Starved>,
    outcome: &mut Outcome,
) -> Option<TraceBlame> {
    let properties = rules.final_check?;

    let has_leader = outcome
        .finding(LEADERS_AGREE.name)
        .is_some_and(|finding| finding.verdict == Verdict::Holds);

    // Stop if there is no client to ask the final questions. Say so if `leader-again` would have needed them.
    if !job.has_clients() {
        let is_promised =
            rules.promises.iter().any(|promise| promise.property == LEADER_AGAIN.name);
        outcome.has_unasked_leader =
            is_promised && !has_leader && !rules.info.is_foreign && !was_stopped;
        return None;
    }

    // First find out whether a late recovery was only contention, because the questions depend on that verdict.
    let end = sim.environment().now();
    if !was_stopped && let Some(starved) = starved {
        retry_without_load(sim, job, starved, outcome);
    }

    // Prepare the questions, and an excuse in case they find no leader: a lasting fault, or a lossy network.
    let mut exam = prepare_exam(sim, job, was_stopped, outcome);
    let excuse = if was_stopped || has_leader {
        None
    } else if exam.obstacle.is_some() {
        Some(liveness::hindrance(sim))
    } else if exam.is_lossy {
        Some(Excuse::LossyNetwork)
    } else {
        None
    };

    let calls = sim.calls_of(0);
    ask_questions(sim, &mut exam, properties);
    if sim.calls_of(0) > calls {
        check_answers(sim, job, &mut exam, outcome);
    }
    merge(Findings::new(job, rules, sim), exam.verdicts, end, excuse, outcome)
}

/// Asks the final questions, and adds their verdicts to the exam. A panic leaves the properties undecided.
fn ask_questions(sim: &mut dyn Simulation, exam: &mut Exam, properties: &[Property]) {
    let Some(panic) = panics::catch(&mut || sim.final_check(exam)) else { return };
    exam.skip(properties, "a request after the run caused a panic");
    if !exam.is_new_question {
        let why = panic.sentence(sim.environment());
        exam.verdicts.push(FinalVerdict::new(NO_PANIC, Verdict::Broken, &why));
    }
}

/// Checks the history again with the answers to the final reads, because only these may show that a write was lost.
fn check_answers(sim: &dyn Simulation, job: &Job<'_>, exam: &mut Exam, outcome: &mut Outcome) {
    let has_successes = outcome.counts.get("ok").is_some_and(|count| *count > 0);
    let Some(finding) = outcome.finding_mut(LINEARIZABLE.name) else { return };
    if finding.verdict >= Verdict::Unknown {
        return;
    }

    let judged = sim.judge_history(job.limits.checker_states, &|| false);
    if judged.verdict == Verdict::Broken {
        // These words give it its own fingerprint, so that `shrink` keeps a read that the counterexample can show.
        let why = format!("after the run, {}", judged.why);
        exam.verdicts.push(FinalVerdict::new(LINEARIZABLE, Verdict::Broken, &why));
    } else if judged.verdict == Verdict::Holds && has_successes {
        // If the clients have only written, these reads are the evidence.
        finding.verdict = Verdict::Holds;
        finding.reason = Reason::default();
    }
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
        // Turn the verdict into a finding, which also says whether it is promised under the faults that occurred.
        let is_violated = verdict == Verdict::Broken;
        if findings.sim.applies(property) {
            let lacks_leader = property == LEADER_AGAIN.name && verdict == Verdict::NotJudged;
            if lacks_leader && let Some(excuse) = excuse {
                findings.excuse(property, excuse);
            }
            let violated_at = is_violated.then_some(end);
            findings.add(property, verdict, why, violated_at, None);
        }
        let Some(mut new) = findings.list.pop() else { continue };

        // Blame an operation only if the run has no other failure to explain.
        if let Some(id) = suspect
            && outcome.verdict() != Verdict::Broken
        {
            blame = Some(TraceBlame { key: 0, operations: vec![id], at: end, sentence: new.why() });
            for other in &mut outcome.findings {
                other.reason.involved.is_of_history = false;
            }
            new.reason.involved.is_of_history = true;
        }

        // Add the finding. Replace that of an invariant with the same name only by a new violation, because the
        // invariant knows the exact step.
        let Some(old) = outcome.finding_mut(property) else {
            outcome.findings.push(Finding { evidence, ..new });
            continue;
        };
        for excuse in &new.excuses {
            old.excuse(*excuse);
        }
        if is_violated && old.verdict != Verdict::Broken {
            old.overrule(new);
        }
    }
    blame
}

/// Tries the starved kind of operation without load, and withdraws the violation of `live-again` if it succeeds. The
/// operation has then only lost to other operations, which is no outage.
fn retry_without_load(
    sim: &mut dyn Simulation,
    job: &Job<'_>,
    starved: Starved,
    outcome: &mut Outcome,
) {
    let was_stopped = false;
    let mut exam = prepare_exam(sim, job, was_stopped, outcome);

    // Stop unless the recovery was late, and there were at least two clients to contend.
    let is_late = |finding: &&mut Finding| {
        finding.property == LIVE_AGAIN.name && finding.verdict == Verdict::Broken
    };
    let Some(finding) = outcome.findings.iter_mut().find(is_late) else { return };
    if exam.clients <= 1 {
        return;
    }

    // Let one client try alone, for one recovery time. A panic counts as a failure.
    exam.obstacle = None;
    exam.time = outcome.recovery_time;
    let end = exam.now;
    let mut succeeds = false;
    panics::catch(&mut || succeeds = sim.succeeds_alone(&mut exam, starved.kind == "read"));
    if !succeeds {
        return;
    }

    // Withdraw the violation, and leave a note instead.
    finding.verdict = Verdict::Holds;
    finding.reason = Reason::default();
    finding.at = None;
    finding.excuses.clear();
    let note = format!(
        "in a run, no {} succeeded under load after `duration`, but one did once the load had stopped. The likely \
         cause is contention, such as lock conflicts",
        starved.kind
    );
    outcome.notes.add(&note, None);

    // Count the recovery in the measures too, as they were before it was denied.
    let mut served = Outcome::default();
    starved.measures.finish(end, &mut served);
    outcome.details.open_waits.remove("recovery");
    outcome.samples.extend(served.samples.remove_entry("recovery"));
    outcome.details.waits_ended.extend(served.details.waits_ended.remove_entry("recovery"));
}

/// Describes the end of the run for the final check: which questions it may ask, and how long it must wait.
fn prepare_exam(sim: &dyn Simulation, job: &Job<'_>, was_stopped: bool, outcome: &Outcome) -> Exam {
    let env = sim.environment();
    let live = sim.live(false);
    let network = &job.settings.network;
    let never_heals = |is_kind: fn(FaultKind) -> bool| {
        liveness::endless(sim, job).any(|planned| is_kind(planned.fault.kind()))
    };

    let mut exam = Exam::default();
    exam.healed = job.plan.heal;
    exam.now = env.now();
    exam.clients = job.settings.clients;
    exam.time =
        outcome.recovery_time.max(sim.contract().recovery_time(&job.settings)) * RECOVERY_TIMES;

    // Look for an obstacle: a reason why the cluster need not answer at all.
    exam.obstacle = if was_stopped {
        Some("the run ended early")
    } else if never_heals(|kind| !kind.is_crash() && kind.disturbs() != Disturbs::Clock) {
        Some("a fault never heals")
    } else if !live.can_make_progress {
        Some("too few nodes were up at the end")
    } else {
        None
    };

    // Note whether all nodes are up, and whether the network keeps losing messages.
    let are_all_up = live.all.len() == job.settings.nodes as usize;
    exam.is_whole = are_all_up && !never_heals(FaultKind::is_crash);
    let can_lose = network.loss != Chance::NEVER || network.corrupt != Chance::NEVER;
    let lost = env.fault_counts().of(FaultKind::Loss) + env.fault_counts().of(FaultKind::Corrupt);
    exam.is_lossy = can_lose && lost > 0;

    // Try each key after faults, if the cluster is whole again. One that has not recovered has failed already.
    let is_healthy = exam.obstacle.is_none() && exam.is_whole;
    let had_faults = env.fault_counts().by(Time::NEVER).next().is_some();
    let recovery = outcome.finding(LIVE_AGAIN.name);
    let is_late = recovery.is_some_and(|finding| finding.verdict >= Verdict::Unknown);
    exam.tries_keys = is_healthy && had_faults && !is_late;

    // A missing response is a violation only if the cluster has recovered as promised, and the network loses nothing.
    let has_recovered =
        recovery.is_some_and(|finding| finding.promised && finding.verdict == Verdict::Holds);
    exam.must_answer = has_recovered && !exam.is_lossy;
    exam.live = live.members();
    exam
}

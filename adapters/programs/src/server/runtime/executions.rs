//! The runs behind one result: the run itself, and its rehearsals.

use super::fault_free_run::{self, Answers, Break, FaultFreeRun, Question};
use super::kernel_choices::Machines;
use super::repetition::Proofs;
use super::run_state::{self, RunState};
use crate::launch::program::permission;
use crate::launch::{capture, dump, loops, opened, tape};
use crate::server::spec::options::Options;
use crate::server::spec::patterns;
use crate::session::{SESSION, lock, worker};
use harness::{DigestDetail, Job, Monitor, Recorded, RunMode, RunOutput, Simulate, TraceDetail};
use sim_core::drive::replay::hash_of;
use sim_core::fault::{FaultKind, Lasts};
use sim_core::{Span, Time};
use std::cell::RefCell;

struct Executions<'a> {
    job: &'a Job<'a>,
    monitor: &'a dyn Monitor,
    simulate: Simulate<'a>,
    is_cold: bool,
    known: &'a RefCell<Answers>,
}

/// Runs a job with the rehearsals that it needs, and keeps their answers for the other seeds of the scenario.
pub(crate) fn around(job: &Job<'_>, monitor: &dyn Monitor, simulate: Simulate<'_>) -> RunOutput {
    let options: &Options = job.options.get();
    let proofs = Proofs::of(options);
    let key = format!("{options:?}{:?}", job.settings);
    let key_of_seeds = format!("{key}{}", hash_of(&job.foreign.other_seeds));

    // Start from the answers that the rehearsals of earlier runs have found. A web page ignores them, because it stays
    // open while its user edits the programs.
    let is_page = permission::check_unsealed().is_err();
    let mut known = Answers::default();
    if !is_page {
        known = [load_answers(&key), load_answers(&key_of_seeds)].concat();
    }

    // A cold run executes the programs from their start, and plays nothing from a tape.
    let is_step_by_step = job.extras.digest == DigestDetail::EachStep;
    let is_cold = is_step_by_step || is_page || dump::wants_calls() || proofs.is_unsteady();
    let executions = Executions { job, monitor, simulate, is_cold, known: &known.into() };

    // If this run repeats the last one, it need not find the same busy loops again.
    let is_repetition = is_step_by_step
        && Proofs::is_due()
        && worker().repetition.last_seed.get() == Some(job.seed);
    if is_repetition {
        loops::keep_for_next_run();
    }

    let subject = (job.mode == RunMode::UntilStarted).then_some(Question::Starts);
    let output = executions.run_as_recorded(subject, job.foreign.recorded.as_ref());
    worker().repetition.last_seed.set(Some(job.seed));
    if is_step_by_step && !native::host_limit::is_met() {
        proofs.on_cold_run(&output.outcome);
    }

    // Keep the answers only if neither the user nor the host has interrupted the run, or a rehearsal has shown nothing.
    if !monitor.is_cancelled(Time::ZERO) && !native::host_limit::is_met() {
        // What other seeds have proved holds only for a command with the same seeds and faults.
        let is_of_seeds = |(key, _): &(String, bool)| !Question::patterns_in(key).is_empty();
        let (of_seeds, others) = executions.known.take().into_iter().partition(is_of_seeds);
        store_answers(key, others);
        store_answers(key_of_seeds, of_seeds);
    }
    output
}

/// Returns the answers of rehearsals that the session has for the scenario with this key.
fn load_answers(key: &String) -> Answers {
    lock(&SESSION.servers.answers).get(key).cloned().unwrap_or_default()
}

/// Adds the answers that are new to those that the session has for the scenario with this key.
fn store_answers(key: String, mut found: Answers) {
    if found.is_empty() {
        return;
    }
    let mut answers = lock(&SESSION.servers.answers);
    let known = answers.entry(key).or_default();
    found.retain(|answer| !known.contains(answer));
    known.append(&mut found);
}

/// Changes a plan so that no node comes back after a crash.
fn remove_restarts(job: &mut Job<'_>) {
    job.plan.faults.retain(|planned| planned.fault.kind() != FaultKind::Restart);
    for planned in &mut job.plan.faults {
        if planned.fault.kind().is_crash() {
            planned.lasts = Lasts::Forever;
        }
    }
}

impl Executions<'_> {
    /// Takes the answers of a stored failure on trust. If the run is then another one, it runs again without them.
    fn run_as_recorded(&self, subject: Option<Question>, recorded: Option<&Recorded>) -> RunOutput {
        let own = self.known.borrow().clone();
        let mut stored =
            recorded.map_or(Vec::new(), |recorded| recorded.other_runs.fault_free_runs.clone());
        stored.retain(|(key, _)| own.iter().all(|(known, _)| known != key));
        self.known.borrow_mut().extend(stored.iter().cloned());

        let (output, _) = self.run(subject.clone(), Machines::Drawn);
        if stored.is_empty()
            || recorded.is_none_or(|recorded| recorded.digest == output.outcome.digest)
        {
            return output;
        }

        self.known.replace(own);
        dump::forget_calls();
        self.run(subject, Machines::Drawn).0
    }

    /// Runs until no question is left. The last value is the answer to `subject`.
    fn run(&self, subject: Option<Question>, machines: Machines) -> (RunOutput, Option<Break>) {
        let key = (self.job.options.get::<Options>(), format!("{:?}", self.job.settings.costs));
        // The run would ask for this in its first step.
        let first = Question::baseline(self.job.plan.heal);
        if subject.is_none()
            && patterns::need_baseline(key.0)
            && first.find_baseline(&self.known.borrow()).is_none()
        {
            self.rehearse(first);
        }

        loop {
            let (output, end) = loops::around(|| {
                tape::around(&key, self.is_cold, || self.once(&subject, machines))
            });
            let Some(Break::Asks(question)) = end else {
                return (output, end);
            };
            self.rehearse(question);
        }
    }

    fn rehearse(&self, question: Question) {
        let end = match &question {
            Question::Match(keys) => Some(Break::Answers(self.match_in_other_seeds(keys.clone()))),
            _ => self.run(Some(question.clone()), Machines::Kind).1,
        };
        self.known.borrow_mut().push(match end {
            Some(Break::Shows(baseline)) => question.with_baseline(&baseline),
            _ => (question.key(), matches!(end, Some(Break::Answers(true)))),
        });
        dump::forget_calls();
    }

    /// Runs the other seeds of the command until each log pattern with these keys has matched. Returns whether they do.
    fn match_in_other_seeds(&self, mut keys: Vec<&str>) -> bool {
        let monitor = &|_| self.monitor.is_cancelled(Time::ZERO);
        for job in fault_free_run::other_jobs(self.job) {
            if keys.is_empty() || monitor.is_cancelled(Time::ZERO) {
                break;
            }
            let other = Executions { job: &job, monitor, ..*self };
            let (output, _) = other.run(None, Machines::Drawn);
            keys.retain(|key| !output.outcome.notes.has_matched_pattern(key));
        }
        keys.is_empty()
    }

    /// Executes the job once, or the rehearsal of `subject`. Also returns why it broke off, if it did.
    fn once(&self, subject: &Option<Question>, machines: Machines) -> (RunOutput, Option<Break>) {
        sim_core::id::name_nodes_from(1);
        capture::start_run();
        worker().repetition.last_seed.set(None);

        let mut job = match subject {
            Some(question) => question.job(self.job),
            None => self.job.clone(),
        };
        // Never bring back a node without a disk. This is done here, because control runs and shrinking change plans.
        if job.options.get::<Options>().disk == Some(false) {
            remove_restarts(&mut job);
        }
        let shared = self.prepare_state(&job, subject, machines);

        // Simulate. The tests run on one more node.
        job.settings.nodes += u32::from(shared.settings.tester.is_some());
        let (mut output, mut shared) = run_state::around(shared, &job, &|| match subject {
            None | Some(Question::Starts) => (self.simulate)(&job, self.monitor),
            // Hide the virtual time of a rehearsal, because a limit on it is meant for the run itself.
            Some(_) => {
                let mut untraced = job.clone();
                untraced.extras.trace = TraceDetail::Off;
                (self.simulate)(&untraced, &|_| self.monitor.is_cancelled(Time::ZERO))
            }
        });

        shared.finish_set_up(&output.outcome);
        let end = shared.fault_free_run.end.take();
        shared.conclude(&mut output);
        output.outcome.program.files = opened::take();
        (output, end)
    }

    /// Sets up the state that the machines of one execution share. A rehearsal gets a smaller scenario.
    fn prepare_state(
        &self,
        job: &Job<'_>,
        subject: &Option<Question>,
        machines: Machines,
    ) -> RunState {
        let mut shared = RunState::new(job, machines);
        if let Some(question) = subject {
            if *question == Question::Starts {
                shared.only_start(self.job);
            } else {
                shared.start.warm_up = Span::ZERO;
            }
            if let Some(tests) = &mut shared.settings.roles.test {
                question.reduce(tests);
            }
        }
        if job.extras.trace != TraceDetail::Off {
            shared.evidence.connections.keep_requests();
            shared.evidence.transcript = Some(Default::default());
        }
        shared.fault_free_run = FaultFreeRun::new(subject.clone(), self.known.borrow().clone());
        shared
    }
}

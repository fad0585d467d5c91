//! The runs behind one result: the run itself, its rehearsals, and the runs on kinder machines that explain it.

use super::progress::kinder::{self, Harshness};
use super::progress::{self, Progress};
use super::proof::Proofs;
use super::rehearsal::{self, Answers, Break, Question, Rehearsal};
use crate::launch::program::permission;
use crate::launch::{capture, dump, loops, opened, tape};
use crate::server::spec::options::Options;
use common::catalogue::base_options;
use common::{Job, RunOutput};
use sim_core::Time;
use sim_core::sorted::VecMap;
use sim_core::trace::Trace;
use std::cell::{Cell, RefCell};
use std::sync::{Mutex, PoisonError};

type Simulate = fn(&Job<'_>, Option<Trace>, &dyn Fn(Time) -> bool) -> RunOutput;

/// By the options and the settings of their runs.
static ANSWERS: Mutex<VecMap<String, Answers>> = Mutex::new(VecMap::new());

thread_local! {
    /// The seed of the last result, if the last execution was its own.
    static LAST_SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

struct Executions<'a> {
    job: &'a Job<'a>,
    trace: Option<Trace>,
    go_on: &'a dyn Fn(Time) -> bool,
    simulate: Simulate,
    is_cold: bool,
    known: RefCell<Answers>,
}

pub fn around(
    job: &Job<'_>,
    trace: Option<Trace>,
    go_on: &dyn Fn(Time) -> bool,
    simulate: Simulate,
) -> RunOutput {
    let options: &Options = base_options(job.options);
    let (proofs, key) = (Proofs::of(options), format!("{options:?}{:?}", job.settings));
    let answers = || ANSWERS.lock().unwrap_or_else(PoisonError::into_inner);
    // A page stays open while its user edits the programs.
    let is_page = permission::check_unsealed().is_err();
    let is_cold = job.record || is_page || dump::wants_calls() || proofs.is_unsteady();
    let known = answers().get(&key).filter(|_| !is_page).cloned().unwrap_or_default();
    let all = Executions { job, trace, go_on, simulate, is_cold, known: known.into() };
    let subject = rehearsal::is_only_start(job).then_some(Question::Starts);
    if job.record && Proofs::is_due() && LAST_SEED.get() == Some(job.seed) {
        loops::keep_for_next_run();
    }
    let (mut output, harshness, _) = all.run(subject, &Harshness::default());
    LAST_SEED.set(Some(job.seed));
    if job.record {
        proofs.see_cold_run(&output.outcome);
    } else if !is_cold && let Some(trace) = &mut output.trace {
        let run = |without: &Harshness| all.run(None, without).0.outcome;
        trace.details.needs.extend(kinder::needs(&output.outcome, &harshness, &run));
    }
    // A rehearsal that was interrupted has shown nothing.
    if go_on(Time::ZERO) {
        let (mut answers, mut new) = (answers(), all.known.take());
        let known = answers.entry(key).or_default();
        new.retain(|one| !known.contains(one));
        known.append(&mut new);
    }
    output
}

impl Executions<'_> {
    /// Runs until no question is left. The last value is the answer to `subject`.
    fn run(&self, subject: Option<Question>, without: &Harshness) -> (RunOutput, Harshness, bool) {
        let key =
            (base_options::<Options>(self.job.options), format!("{:?}", self.job.settings.costs));
        loop {
            let (output, harshness, end) =
                loops::around(|| tape::around(&key, self.is_cold, || self.once(&subject, without)));
            let Some(Break::Asks(question)) = end else {
                return (output, harshness, matches!(end, Some(Break::Answers(true))));
            };
            let (.., answer) = self.run(Some(question.clone()), &Harshness::all());
            self.known.borrow_mut().push((question, answer));
            dump::forget_calls();
        }
    }

    fn once(
        &self,
        subject: &Option<Question>,
        without: &Harshness,
    ) -> (RunOutput, Harshness, Option<Break>) {
        sim_core::id::name_nodes_from(1);
        capture::start_run();
        LAST_SEED.set(None);
        let mut job =
            subject.as_ref().map_or_else(|| self.job.clone(), |question| question.job(self.job));
        let mut progress = Progress::new(&job, without);
        if *subject == Some(Question::Starts) {
            progress.only_start(self.job);
        }
        progress.rehearsal =
            Rehearsal { subject: subject.clone(), known: self.known.borrow().clone(), end: None };
        job.settings.nodes += u32::from(progress.tester.is_some());
        let (mut output, mut progress) = progress::around(progress, &job, &|| match subject {
            None | Some(Question::Starts) => (self.simulate)(&job, self.trace.clone(), self.go_on),
            // A limit of virtual time is meant for the run itself.
            Some(_) => (self.simulate)(&job, None, &|_| (self.go_on)(Time::ZERO)),
        });
        let (harshness, end) = (progress.harshness(), progress.rehearsal.end.take());
        progress.conclude(&mut output);
        output.outcome.files = opened::take();
        (output, harshness, end)
    }
}

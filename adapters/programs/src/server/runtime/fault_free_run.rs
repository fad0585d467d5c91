//! Some things show only in a run without faults, such as whether a service is a job. A run that needs to know stops,
//! and starts again after such a *rehearsal*. All seeds of a scenario get the same answer.
//!
//! A rehearsal is a smaller scenario. Its parts run as usual, and report what they see.

use crate::server::spec::steps::{Selection, Steps};
use crate::workload::facts::Baseline;
use harness::{DigestDetail, Job, OtherSeed, RunMode, TraceDetail};
use sim_core::fault::Plan;
use sim_core::{Chance, NodeId, Span, Time};

/// How long a rehearsal waits for one service, and for the whole application.
const FOR_SERVICE: Span = Span::secs(60);
const FOR_ALL: Span = Span::secs(300);
/// The times in questions are multiples of this, so that seeds and shrunk failures share the answers.
const ROUND: Span = Span::secs(30);
/// How often it lets a driver fail.
pub(crate) const ATTEMPTS: u32 = 8;
/// How the key of [`Question::Match`] starts.
const MATCH: &str = "match ";

/// The answer is no, unless a rehearsal shows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Question {
    /// A worker can inherit the ports of its image.
    OpensPort(NodeId),
    /// Whether it exits with the code 0.
    Completes(NodeId),
    /// Whether it is ready within this time.
    BecomesReady(NodeId, Span),
    /// Whether the services and the clients start.
    Starts,
    NeverPasses(String),
    /// Whether this driver runs for longer than this time.
    Outlasts(String, Span),
    /// What the nodes do until this time. The answer is a [`Baseline`], which is a part of its key.
    Baseline(Time),
    /// Whether the nodes still decide or commit after this time. The answer is a [`Baseline`] too.
    GoesOn(Time),
    /// Whether each log pattern with these keys matches in some other seed. These seeds answer it, with their faults.
    Match(Vec<&'static str>),
}

/// By the keys of their questions.
pub(crate) type Answers = Vec<(String, bool)>;

/// Why a run ends here.
pub(crate) enum Break {
    Asks(Question),
    Answers(bool),
    Shows(Box<Baseline>),
}

#[derive(Default)]
pub(crate) struct FaultFreeRun {
    /// If this run is one: what it is for.
    pub subject: Option<Question>,
    known: Answers,
    /// Those that this run has asked for.
    pub used: Answers,
    pub end: Option<Break>,
}

impl FaultFreeRun {
    pub(crate) fn new(subject: Option<Question>, known: Answers) -> FaultFreeRun {
        FaultFreeRun { subject, known, used: Vec::new(), end: None }
    }

    pub(crate) fn on_driver(&mut self, length: Span, has_ended: bool) {
        if let Some(Question::Outlasts(_, span)) = self.subject
            && (has_ended || length > span)
        {
            self.end.get_or_insert(Break::Answers(length > span));
        }
    }

    pub(crate) fn on_ready(&mut self, node: NodeId, at: Time) {
        if let Some(Question::BecomesReady(subject, span)) = self.subject
            && subject == node
        {
            self.end.get_or_insert(Break::Answers(at <= Time::ZERO + span));
        }
    }

    pub(crate) fn ask(&mut self, question: Question) -> bool {
        // Only the question for a port may lead to a rehearsal inside another one.
        let may_ask = match &self.subject {
            None => true,
            Some(Question::OpensPort(_)) => false,
            Some(_) => matches!(question, Question::OpensPort(_)),
        };
        if !may_ask {
            return false;
        }

        let key = question.key();
        let Some(known) = self.known.iter().find(|(known, _)| *known == key) else {
            self.end.get_or_insert(Break::Asks(question));
            return false;
        };
        if !self.used.contains(known) {
            self.used.push(known.clone());
        }
        known.1
    }

    /// The answer to a question, if it is known without a further run.
    pub(crate) fn knows(&self, question: &Question) -> Option<bool> {
        let key = question.key();
        self.known.iter().find(|(known, _)| *known == key).map(|(_, answer)| *answer)
    }

    /// Like [`ask`](Self::ask), for a question whose answer is a baseline. A rehearsal gets none.
    pub(crate) fn baseline(&mut self, question: Question) -> Option<Baseline> {
        if self.subject.is_some() {
            return None;
        }
        let Some((known, baseline)) = question.find_baseline(&self.known) else {
            self.end.get_or_insert(Break::Asks(question));
            return None;
        };
        self.used.push(known.clone());
        Some(baseline)
    }

    /// Ends the run if it is the rehearsal for this question.
    pub(crate) fn answer(&mut self, question: &Question, answer: bool) {
        if self.subject.as_ref() == Some(question) {
            self.end.get_or_insert(Break::Answers(answer));
        }
    }
}

/// The jobs of the other seeds of the command, which can answer [`Question::Match`].
pub(crate) fn other_jobs<'a>(usual: &Job<'a>) -> Vec<Job<'a>> {
    let mut jobs = Vec::new();
    for OtherSeed { seed, nodes, plan } in usual.foreign.other_seeds.iter() {
        let is_same_run = *seed == usual.seed && *plan == usual.plan;
        if is_same_run || *nodes != usual.settings.nodes {
            continue;
        }

        let mut job = Job { seed: *seed, plan: plan.clone(), ..usual.clone() };
        job.foreign.other_seeds = Default::default();
        job.extras.trace = TraceDetail::Off;
        if job.extras.digest == DigestDetail::EachStep {
            job.extras.digest = DigestDetail::Final;
        }
        job.limits.steps = u64::MAX;
        job.mode = RunMode::Full;
        if let Some(clients) = &mut job.clients {
            clients.persists_from = plan.heal;
        }
        jobs.push(job);
    }
    jobs
}

fn rounded(time: Time) -> Time {
    Time(time.0.max(1).next_multiple_of(ROUND.0))
}

impl Question {
    pub(crate) fn baseline(healed: Time) -> Question {
        Question::Baseline(rounded(healed))
    }

    pub(crate) fn goes_on(after: Time) -> Question {
        Question::GoesOn(rounded(after))
    }

    pub(crate) fn with_baseline(&self, baseline: &Baseline) -> (String, bool) {
        (self.key() + &serde_json::to_string(baseline).unwrap_or_default(), true)
    }

    pub(crate) fn find_baseline<'a>(
        &self,
        known: &'a Answers,
    ) -> Option<(&'a (String, bool), Baseline)> {
        let key = self.key();
        let read = |text: &str| serde_json::from_str(text.strip_prefix(&key)?).ok();
        known.iter().find_map(|answer| Some((answer, read(&answer.0)?)))
    }

    /// Its name in failure files.
    pub(crate) fn key(&self) -> String {
        match self {
            Question::OpensPort(node) => format!("opens-port {}", node.0),
            Question::Completes(node) => format!("completes {}", node.0),
            Question::BecomesReady(node, span) => format!("ready {} {}", node.0, span.0),
            Question::Starts => "starts".into(),
            Question::NeverPasses(driver) => format!("never-passes {driver}"),
            Question::Outlasts(driver, span) => format!("outlasts {} {driver}", span.0),
            Question::Baseline(until) => format!("baseline {} ", until.0),
            Question::GoesOn(after) => format!("work-after {} ", after.0),
            Question::Match(keys) => format!("{MATCH}{}", keys.join(" ")),
        }
    }

    /// The keys of the log patterns that the question with this key is about. Empty for any other question.
    pub(crate) fn patterns_in(key: &str) -> Vec<&str> {
        key.strip_prefix(MATCH).map_or(Vec::new(), |keys| keys.split(' ').collect())
    }

    /// Leaves the tests that its rehearsal needs.
    pub(crate) fn reduce(&self, tests: &mut Steps) {
        tests.allows_any_failure = true;
        tests.selection = match self {
            // The services may only seem to be ready.
            Question::OpensPort(_) | Question::BecomesReady(..) => Selection::Nothing,
            Question::Completes(_) => Selection::WithoutDrivers,
            Question::Starts | Question::Baseline(_) | Question::GoesOn(_) | Question::Match(_) => {
                Selection::Drawn
            }
            Question::NeverPasses(driver) => Selection::WithDriver(driver.clone()),
            Question::Outlasts(driver, _) => Selection::OnlyDriver(driver.clone()),
        };
    }

    /// Builds the job that rehearses this question. It uses neither the seed nor the faults of the usual job, because
    /// shrinking a failure may change them.
    pub(crate) fn job<'a>(&self, usual: &Job<'a>) -> Job<'a> {
        let mut job = usual.clone();

        // Each question needs its own length of run.
        let heal = match self {
            Question::OpensPort(_) | Question::Completes(_) => Time::ZERO + FOR_SERVICE,
            Question::BecomesReady(_, span) => Time::ZERO + *span,
            Question::NeverPasses(_) => Time::ZERO + FOR_ALL,
            Question::Outlasts(_, span) => Time::ZERO + FOR_ALL + *span,
            Question::Starts => usual.plan.heal.max(Time::ZERO + FOR_ALL),
            Question::Baseline(until) => *until,
            Question::GoesOn(after) => *after + ROUND,
            Question::Match(_) => unreachable!("other seeds answer this question"),
        };

        // A baseline must not lose messages.
        if matches!(self, Question::Baseline(_) | Question::GoesOn(_)) {
            job.settings.network.loss = Chance::NEVER;
            job.settings.network.corrupt = Chance::NEVER;
        }

        // The rehearsal has no faults, and the same seed and limits for all runs.
        job.plan = Plan { faults: Vec::new(), messages: Vec::new(), heal };
        job.seed = 0;
        job.recovery_time = Some(Span::secs(1));
        job.limits.steps = u64::MAX;
        job.extras.digest = DigestDetail::Final;
        job.mode = RunMode::Full;

        // Remove the clients if the question is about one service.
        let is_about_one_service = matches!(
            self,
            Question::OpensPort(_) | Question::Completes(_) | Question::BecomesReady(..)
        );
        if is_about_one_service {
            job.clients = None;
        }
        match &mut job.clients {
            Some(clients) => clients.persists_from = heal,
            None => job.settings.clients = 0,
        }
        job
    }
}

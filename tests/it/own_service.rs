//! A user's service with its own specification, as `docs/guides/own-checks.md` shows it.

use splitbrain::outcomes::{Outcome, Verdict};
use splitbrain::prelude::*;
use splitbrain::service::{ClientContext, Model, Paced, Request, Service, Specification, Workload};
use splitbrain::testing::{Runner, read};

/// Hands out tickets. It has a bug: after 50, the numbers start again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize)]
struct Tickets(u64);

impl Service for Tickets {
    type Op = ();
    type Reply = u64;
    type Client = Paced<Tickets>;
    fn apply(&mut self, (): &()) -> u64 {
        self.0 = self.0 % 50 + 1;
        self.0
    }
}

struct Increasing(u64);

impl Specification<Tickets> for Increasing {
    fn check(&mut self, _op: &(), reply: &u64) -> Result<(), String> {
        let last = std::mem::replace(&mut self.0, *reply);
        if *reply > last { Ok(()) } else { Err(format!("a number above {last}")) }
    }
}

impl Model for Tickets {
    fn specification() -> Option<Box<dyn Specification<Self>>> {
        Some(Box::new(Increasing(0)))
    }
}

impl Workload for Tickets {
    type Service = Tickets;
    type Load = NoOptions;
    fn loads() -> Vec<(&'static str, NoOptions)> {
        vec![("tickets", NoOptions::default())]
    }
    fn new(_: &NoOptions, _: u32, _: u32) -> Self {
        Tickets(0)
    }
    fn next(&mut self, _: &mut ClientContext<Tickets>) {}
    fn sends(&self, (): &()) -> checkers::client::Sends {
        checkers::client::Sends::Anywhere
    }
}

impl Process for Tickets {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = Tickets;
    type Config = NoOptions;
    fn boot(_: &NoOptions, _: &[()], _: &mut Context<Self>) -> Self {
        Tickets(0)
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
    fn on_request(&mut self, request: &Request<Tickets>, ctx: &mut Context<Self>) {
        assert!(request.id.number < 80, "too many");
        ctx.reply(request.id, self.apply(&()));
    }
}

impl Protocol for Tickets {
    type Safety = ();
    fn about() -> &'static str {
        "one server"
    }
    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::new().promise(&[], &[LINEARIZABLE, LIVE_AGAIN])
    }
}

/// The run of one client with this many operations, and its report.
fn run(operations: u32, budget: u64) -> (Outcome, String) {
    run_with("", operations, budget)
}

/// The same with more lines at the top of the scenario.
fn run_with(more: &str, operations: u32, budget: u64) -> (Outcome, String) {
    let all = splitbrain::catalogue! { "tickets" => Tickets };
    let text = format!(
        "{more}title = 'T'\nprotocol = 'tickets'\nnodes = 1\nduration = '5s'\n\
         [clients]\ncount = 1\noperations = {operations}"
    );
    let scenario = read(text.as_bytes(), "own", &all).unwrap_or_else(|why| panic!("{why}"));
    let runner = Runner::new(all, "own", &scenario, &scenario.subjects[0], &[]).expect("known");
    let case = runner.case(7);
    let mut job = case.job(Default::default());
    job.limits.checker_states = budget;
    let outcome = runner.protocol().run(&job, &()).outcome;
    let mut builder = runner::summarize::SummaryBuilder::default();
    builder.add(outcome.clone(), &scenario.expect);
    (outcome, reports::text::run(&builder.sum_up(&runner, 7), &[], false, reports::Colour::Never))
}

#[test]
fn a_specification_finds_a_mistake_in_the_service_itself() {
    assert_eq!(run(50, 1_000).0.verdict(), Verdict::Holds);
    let (outcome, _) = run(51, 1_000);
    let why = &outcome.finding("linearizable").expect("checked").why();
    assert!(why.ends_with("returned 1, but the specification requires a number above 50"), "{why}");
}

#[test]
fn liveness_is_not_judged_after_a_panic() {
    let (outcome, _) = run(100, 1_000);
    let verdict = |property| outcome.finding(property).expect("checked").verdict;
    assert_eq!((verdict("no-panic"), verdict("live-again")), (Verdict::Broken, Verdict::NotJudged));
}

#[test]
fn an_undecided_seed_is_named() {
    let (_, report) = run(50, 1);
    assert!(
        report.starts_with("UNDECIDED") && report.contains("Undecided in seed 7. linearizable:"),
        "{report}"
    );
}

/// A checker at its limit has found nothing, whether the property is promised or only expected.
#[test]
fn an_undecided_check_never_fails_an_expectation() {
    for faults in ["[]", "[{ at = '4s', pause = 'n1', for = '1ms' }]"] {
        let more = format!("expect.holds = ['linearizable']\nfaults = {faults}\n");
        let (_, report) = run_with(&more, 50, 1);
        assert!(report.starts_with("UNDECIDED") && !report.contains("not met"), "{report}");
    }
}

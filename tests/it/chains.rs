//! The chain of reasons with which a counterexample starts.

use crate::counterexamples::page;
use crate::sandbox::Room;
use reports::counterexample::{counterexample, lead};
use results::summary::SeedViolation;
use runner::run::{Extras, Runner};
use serde_json::Value;
use splitbrain::prelude::*;

const ALGORITHMS: [&str; 8] =
    ["raft", "paxos", "multi-paxos", "pbft", "bully", "ring", "two-phase-commit", "saga"];
/// A bug that these seeds do not show is too rare for this law.
const SEEDS: u64 = 12;

/// The sentences under "Why", as one line.
fn why(report: &str) -> String {
    let Some((_, rest)) = report.split_once("\nWhy\n") else { return String::new() };
    let (chain, _) = rest.split_once("\n\nHow it happened").expect("the diagram follows");
    Vec::from_iter(chain.split_whitespace()).join(" ")
}

/// A sentence is in the chain only together with its row in the diagram, which the next test checks on the page.
#[test]
#[ignore = "`.ci/run` runs it"]
fn sized_each_fact_that_a_check_has_used_is_in_the_counterexample() {
    let listed = Room::new().run("list bugs --format json").ended(0).json();
    let mut bugs = Vec::from_iter(listed.as_array().unwrap());
    bugs.retain(|bug| ALGORITHMS.contains(&bug["protocol"].as_str().unwrap()));

    let (mut failed, mut explained, mut facts) = (0, 0, 0);
    for bug in support::one_in(8, bugs) {
        let name = format!("{}/swarm", bug["protocol"].as_str().unwrap());
        let text = scenarios::library::named(&name).expect("it ships").text;
        let scenario = scenarios::format::read(text.as_bytes(), &name, &protocols::all()).unwrap();
        let planted = [bug["id"].as_str().unwrap().to_owned()];
        let runner =
            Runner::new(protocols::all(), "", &scenario, &scenario.subjects[0], &planted).unwrap();

        // Take the first seed in which a step violates a promise.
        let fails = |seed: &u64| {
            let findings = runner.run(*seed, Extras::default()).outcome.findings;
            findings
                .iter()
                .any(|finding| finding.promised && finding.step.is_some_and(|step| step < 20_000))
        };
        let Some(seed) = (0..SEEDS).find(fails) else { continue };
        let ran = runner.run(seed, Extras::traced(protocols::TraceDetail::Steps));
        let trace = ran.trace.unwrap();
        let violation = SeedViolation::of(&ran.outcome, lead(&ran.outcome, &trace).unwrap());
        let report = counterexample(&violation, "", &trace, reports::Colour::Never);
        failed += 1;

        // Only facts that one act has made need no chain. That act is the violation, which the diagram marks.
        let chain = why(&report);
        let arguments = trace.details.arguments.iter();
        let premises =
            arguments.filter(|it| it.property == violation.property).flat_map(|it| &it.premises);
        let origins = trace.origins();
        let mut acts = Vec::new();
        for premise in premises {
            let index = trace.steps.iter().position(|step| step.number == premise.step);
            let Some(index) = index else { continue };
            let Some(origins) = origins.get(&index) else {
                acts.push(index);
                continue;
            };
            acts.extend(premise.effect.and_then(|effect| origins.get(effect)));
        }
        acts.sort_unstable();
        acts.dedup();
        if acts.len() < 2 && chain.is_empty() {
            continue;
        }

        explained += 1;
        for argument in
            trace.details.arguments.iter().filter(|it| it.property == violation.property)
        {
            for premise in argument.premises.iter().filter(|premise| premise.step > 0) {
                assert!(chain.contains(&premise.words), "{planted:?}: {premise:?}\n{report}");
                facts += 1;
            }
        }
    }
    println!("{failed} bugs failed in a step, {explained} of them with a chain, of {facts} facts");
    assert!(
        explained * 2 > failed && facts >= 2 * explained,
        "{explained} of {failed}, {facts} facts"
    );
}

#[test]
fn the_step_on_which_a_violation_rests_is_in_the_chain_and_in_the_diagram() {
    let cases = [
        (
            include_str!("counterexamples/lost-entry.toml"),
            "acknowledges entry 1",
            "appends entry 1",
        ),
        (include_str!("counterexamples/stale-read.toml"), "leader of term 3", "leader of term 3"),
        (
            include_str!("counterexamples/new-key.toml"),
            "another idempotency key",
            "idempotency key",
        ),
        (
            include_str!("counterexamples/tentative-read.toml"),
            "answers c1#2: done",
            "responds to c1#2",
        ),
    ];

    let mut chains = Vec::new();
    for (scenario, fact, caption) in cases {
        let room = Room::new();
        room.write("run.toml", scenario);
        let report = room.run("replay run.toml --report p.html").ended(1).out;
        chains.push(report.split("\n\n").find(|part| part.starts_with("Why")).unwrap().to_owned());

        // The page has the same sentences, and each leads to the steps of its nodes.
        let failure = &page(&room, "p.html")["failure"];
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let links = failure["chain"].as_array().unwrap();
        assert!(links.iter().all(|link| why(&report).contains(&text(&link["text"]))), "{report}");

        let has_caption = |row: &Value| {
            text(&failure["steps"][row.as_u64().unwrap() as usize]["caption"]).contains(caption)
        };
        let mut about = links.iter().filter(|link| text(&link["text"]).contains(fact));
        assert!(
            about.any(|link| link["rows"].as_array().unwrap().iter().all(has_caption)),
            "{report}"
        );
    }
    insta::assert_snapshot!(chains.join("\n\n"));
}

/// Makes a token at each timeout, although another node may have one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize)]
struct Token<const CHECK: u8> {
    holds: bool,
    made: u32,
}

/// The ways to check it.
const SILENT: u8 = 0;
const CITING: u8 = 1;
const ALWAYS: u8 = 2;

const ONE_TOKEN: Property = Property::safety("one-token", "at most one node has the token");

impl<const CHECK: u8> Process for Token<CHECK> {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = NoService;
    type Config = NoOptions;

    fn boot(_: &NoOptions, _: &[()], ctx: &mut Context<Self>) -> Self {
        ctx.set_timer((), Span::millis(100 + 10 * u64::from(ctx.id().0)));
        Token { holds: false, made: 0 }
    }

    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        (self.holds, self.made) = (true, self.made + 1);
        splitbrain::always(CHECK != ALWAYS || self.made < 3, "makes at most two tokens");
        ctx.set_timer((), Span::millis(100));
    }
}

#[derive(Clone, Default)]
struct OneToken {
    taken: Option<(NodeId, u64)>,
}

impl<const CHECK: u8> Invariant<Token<CHECK>> for OneToken {
    const PROPERTIES: &'static [&'static str] = &[ONE_TOKEN.name];

    fn check(
        &mut self,
        nodes: &Nodes<Token<CHECK>>,
        step: &Step<'_, Token<CHECK>>,
    ) -> Result<(), Violation> {
        if CHECK == ALWAYS || nodes.process(step.machine).is_none_or(|node| !node.holds) {
            return Ok(());
        }
        let (first, number) = *self.taken.get_or_insert((step.node, step.number));
        if first == step.node {
            return Ok(());
        }

        if CHECK == CITING {
            because(move |past| {
                past.step(number, "makes a token");
                past.now("makes a second one");
            });
        }
        Err(Violation {
            property: ONE_TOKEN.name,
            why: format!("{} and {first} have a token", step.node),
        })
    }
}

impl<const CHECK: u8> Protocol for Token<CHECK> {
    type Safety = (OneToken,);

    fn about() -> &'static str {
        "nodes make tokens"
    }

    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::new().promise(CRASH_RECOVERY, &[ONE_TOKEN]).without(&[LIVE_AGAIN, CATCH_UP])
    }
}

fn chain_of<const CHECK: u8>() -> String {
    let found = fuzz::<Token<CHECK>>().nodes(2..=2).seeds(0..1).without_nemesis().find();
    why(&found.expect("a violation"))
}

#[test]
fn the_check_of_a_user_has_a_chain_with_or_without_its_own_words() {
    insta::assert_snapshot!(
        [chain_of::<CITING>(), chain_of::<SILENT>(), chain_of::<ALWAYS>()].join("\n")
    );
}

#[test]
fn a_fact_that_a_node_makes_twice_is_listed_twice() {
    let room = Room::new();
    room.write("run.toml", include_str!("counterexamples/late-reply.toml"));
    let chain = why(&room.run("replay run.toml").ended(1).out);
    assert_eq!(chain.matches("n2 does step 2 of saga 1.1").count(), 2, "{chain}");
    assert!(chain.contains("saga 1.1 again"), "{chain}");
}

#[test]
fn operations_that_take_effect_at_one_time_are_listed_in_their_order() {
    let room = Room::new();
    room.write("run.toml", include_str!("counterexamples/local-reads.toml"));
    let report = room.run("replay run.toml --seed 0").ended(1).out;
    let words = Vec::from_iter(report.split_whitespace()).join(" ");
    assert!(words.contains("c1#7 set x to 19, c1#12 read x = 19"), "{report}");
}

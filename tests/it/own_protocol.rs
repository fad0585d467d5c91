//! A protocol with its own measures, and with the name of a built-in protocol.

use sim_core::outcome::{Outcome, Samples, Verdict};
use splitbrain::checks::own_measure;
use splitbrain::prelude::*;
use splitbrain::testing::{Runner, read};
use std::sync::atomic::AtomicBool;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize)]
struct Idle;

impl Process for Idle {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = Kv;
    type Config = NoOptions;
    fn boot(_: &NoOptions, _: &[()], _: &mut Context<Self>) -> Self {
        Idle
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
}

impl Invariant<Idle> for Idle {
    const PROPERTIES: &[&str] = &[];
    fn check(&mut self, _: &Nodes<Idle>, _: &Step<'_, Idle>) -> Result<(), Violation> {
        Ok(())
    }
    fn add_measures(&self, _: &Nodes<Idle>, _: Time, outcome: &mut Outcome) {
        outcome.samples.insert("nap".into(), Samples(vec![Span::millis(7).0]));
    }
}

impl Protocol for Idle {
    type Safety = (Idle,);
    fn about() -> &'static str {
        "does nothing"
    }
    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::new()
            .measures(vec![own_measure!("nap", Time samples, "time without work").first()])
    }
}

#[test]
fn declared_measures_are_expected_and_compared() {
    let all = splitbrain::all().and(splitbrain::catalogue! { "gossip" => Idle });
    assert_eq!(all.and(splitbrain::gossip::all()).0.len(), splitbrain::all().0.len());
    for (bound, verdict) in [("< 8ms", Verdict::Holds), ("< 7ms", Verdict::Broken)] {
        let text = format!(
            "title = 'a'\nprotocol = 'gossip'\nnodes = 1\nduration = '1s'\nexpect.each.nap.max = '{bound}'"
        );
        let scenario = read(text.as_bytes(), "own", &all).unwrap_or_else(|why| panic!("{why}"));
        let runner =
            || Runner::new(all, "own", &scenario, &scenario.subjects[0], &[]).expect("known");
        let both = ["a", "b"].map(|name| (name.to_owned(), runner()));
        let compared = runner::compare::compare(&both, 0..6, &AtomicBool::new(false), &|_| ());
        assert_eq!(compared.contenders[0].summary.verdict(), verdict);
        let first =
            r#"{"measure":"nap.max","unit":"time","about":"time without work","shown":true"#;
        assert!(reports::compared::json(&compared).contains(first));
    }
}

const UNLISTED: Property = Property::safety("unlisted", "its invariant does not list it");
const UNCHECKED: Property = Property::safety("unchecked", "it has no invariant");
const LATE: Property = Property::liveness("late", "only some options have its deadline");

/// A protocol whose author has made the mistake with this number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize)]
struct Careless(u8);

#[derive(
    Clone,
    Debug,
    Default,
    PartialEq,
    Eq,
    Hash,
    serde::Serialize,
    serde::Deserialize,
    schemars::JsonSchema,
)]
#[serde(default)]
struct Mistake {
    number: u8,
}

impl Process for Careless {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = NoService;
    type Config = Mistake;
    fn boot(mistake: &Mistake, _: &[()], _: &mut Context<Self>) -> Self {
        Careless(mistake.number)
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
}

impl Invariant<Careless> for Careless {
    const PROPERTIES: &[&str] = &[];
    fn check(&mut self, nodes: &Nodes<Self>, _: &Step<'_, Self>) -> Result<(), Violation> {
        UNLISTED.require(nodes.live().all(|(_, node)| node.0 != 1), || "it failed".into())
    }
}

impl Protocol for Careless {
    type Safety = (Careless,);
    fn about() -> &'static str {
        "makes a mistake in its description"
    }
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let description = Description::<Self>::new()
            .promise_if(options.number == 1, CRASH_RECOVERY, &[UNLISTED])
            .promise_if(options.number == 2, CRASH_RECOVERY, &[UNCHECKED])
            .promise_if(options.number == 3, CRASH_RECOVERY, &[LATE]);
        match options.number {
            3 => description.deadline(LATE, |_, _, _| Some("it did not happen".into())),
            _ => description,
        }
    }
}

#[test]
fn a_mistake_in_a_description_does_not_count_as_a_kept_promise() {
    let all = splitbrain::catalogue! { "careless" => Careless };
    for (number, property, verdict) in [
        (1, UNLISTED, Verdict::Broken),
        (2, UNCHECKED, Verdict::NotJudged),
        (3, LATE, Verdict::Broken),
    ] {
        let text =
            "title = 'a'\nprotocol = 'careless'\nnodes = 1\nduration = '1s'\ncareless.number = ";
        let scenario = read(format!("{text}{number}").as_bytes(), "own", &all)
            .unwrap_or_else(|why| panic!("{why}"));
        let runner = Runner::new(all, "own", &scenario, &scenario.subjects[0], &[]).expect("known");
        let findings = runner.run(0, Default::default()).outcome.findings;
        let found = findings.iter().find(|one| one.property == property.name).expect("a finding");
        assert_eq!((found.verdict, found.promised), (verdict, true), "{}", property.name);
    }
}

#[test]
#[should_panic(expected = "nothing checks the promise `unchecked`")]
fn a_search_refuses_a_promise_that_nothing_checks() {
    fuzz::<Careless>().options("number = 2").seeds(0..1).check();
}

/// Its deadline is met at first, then unmet from 1.5 s to 4 s, and then met again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize)]
struct Relapse(u8);

impl Process for Relapse {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = NoService;
    type Config = NoOptions;
    fn boot(_: &NoOptions, _: &[()], ctx: &mut Context<Self>) -> Self {
        ctx.set_timer((), Span::millis(1_500));
        Relapse(0)
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.0 += 1;
        ctx.set_timer((), Span::millis(2_500));
    }
}

impl Protocol for Relapse {
    type Safety = ();
    fn about() -> &'static str {
        "is busy for a while after it has recovered"
    }
    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::<Self>::new().promise(CRASH_RECOVERY, &[LATE]).deadline(LATE, |_, nodes, _| {
            nodes.live().any(|(_, node)| node.0 == 1).then(|| "it was busy".into())
        })
    }
}

#[test]
fn a_deadline_that_is_unmet_again_fails_only_when_its_time_is_over() {
    let fails = |recovery_time: &str| {
        let head = "title = 'a'\nprotocol = 'relapse'\nnodes = 1\nduration = '1s'\nseeds = 1";
        fuzz::<Relapse>().scenario(&format!("{head}\nsettle = '{recovery_time}'")).find().is_some()
    };
    assert_eq!([fails("10s"), fails("2s")], [false, true]);
}

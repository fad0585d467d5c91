//! A protocol with its own measures, and with the name of a shipped protocol.

use splitbrain::checks::{OwnMeasure, own_measure};
use splitbrain::prelude::*;
use splitbrain::sim_core::outcome::{Outcome, Samples, Verdict};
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
    fn promises(_: &NoOptions) -> Vec<Promise> {
        Vec::new()
    }
    fn own_measures() -> Vec<OwnMeasure> {
        vec![own_measure!("nap", Time samples, "time without work").first()]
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
        let compared = scenarios::compare::compare(&both, 0..6, &AtomicBool::new(false), &|_| ());
        assert_eq!(compared.contenders[0].summary.verdict(), verdict);
        let first = r#""differences":[{"measure":"nap.max","unit":"time","about":"time without work","shown":true"#;
        assert!(reports::compared::json(&compared).contains(first));
    }
}

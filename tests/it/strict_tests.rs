//! A search inside `cargo test` passes no wrong consensus: it checks slot 0, and it needs evidence.

use crate::in_tests::panic_of;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use splitbrain::prelude::*;
use splitbrain::protocols::raft::Raft;
use splitbrain::testing::Fuzz;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
struct Options {
    slot: u64,
    /// The number of different values that the nodes decide.
    values: u32,
    /// If set, it promises to tolerate this many nodes that forge messages.
    liars: Option<u32>,
}

/// It decides without asking any other node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Loner;

impl Process for Loner {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = NoService;
    type Config = Options;

    fn boot(options: &Options, _: &[()], ctx: &mut Context<Self>) -> Loner {
        if options.values > 0 {
            let value = u64::from(ctx.id().0 % options.values);
            ctx.claim(Fact::Decides { slot: options.slot, epoch: 1, value, state: 0 });
        }
        Loner
    }

    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
}

impl Protocol for Loner {
    type Safety = (Agreement,);

    fn about() -> &'static str {
        "each node decides alone"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let byzantine_nodes = options.liars;
        let faults = if byzantine_nodes.is_some() { &[FaultKind::Forge] } else { CRASH_RECOVERY };
        Description::<Self>::new()
            .promise(faults, &[AGREEMENT])
            .byzantine_nodes(move |_| byzantine_nodes.unwrap_or(0))
            .without(&[LIVE_AGAIN, CATCH_UP])
    }
}

fn search(slot: u64, values: u32) -> Fuzz<Loner> {
    fuzz::<Loner>().config(Options { slot, values, liars: None }).without_nemesis().seeds(0..3)
}

#[test]
fn different_values_violate_agreement_in_any_slot() {
    for slot in [0, 1, 1 << 40] {
        search(slot, 1).strict().check();

        let counterexample = search(slot, 3).find().expect("a failure");
        assert!(counterexample.contains("agreement"), "{counterexample}");
    }
}

#[test]
fn a_protocol_that_never_decides_fails() {
    let message = panic_of(|| search(0, 0).check());
    assert!(message.contains("NOT JUDGED") && message.contains("agreement"), "{message}");
    assert_eq!(panic_of(|| search(0, 0).find()), message);
}

#[test]
fn a_planted_bug_without_its_fault_fails() {
    let calm = fuzz::<Raft<Kv>>().without_nemesis().duration(Span::secs(1)).seeds(0..2);
    let message = panic_of(|| calm.bugs(&["vote-not-persisted"]).check());
    assert!(message.contains("the planted bug vote-not-persisted"), "{message}");
}

#[test]
fn promised_lies_that_cannot_occur_fail() {
    let promising = |byzantine_nodes| {
        let options = Options { slot: 0, values: 1, liars: Some(byzantine_nodes) };
        fuzz::<Loner>().config(options).seeds(0..3).check()
    };
    assert!(panic_of(|| promising(0)).contains("`byzantine_nodes` and `Byzantine::lies`"));
    assert!(panic_of(|| promising(1)).contains("`Byzantine::lies`"));
}

#[test]
fn the_strict_form_needs_each_kind_of_random_fault() {
    // The nodes send no message that could be lost.
    let with_faults = || search(0, 1).nemesis(Nemesis::default());
    with_faults().check();

    let message = panic_of(|| with_faults().strict().check());
    assert!(message.contains("never occurred") && message.contains("loss"), "{message}");
}

#[test]
fn the_strict_form_needs_a_seed() {
    let message = panic_of(|| search(0, 1).seeds(0..0).strict().check());
    assert!(message.contains("no seed ran"), "{message}");
}

//! The promises that need no code of the user.

use checkers::Model;
use harness::Promise;
use sim_core::fault::FaultKind;

/// A correct history, recovery, and the `properties` of the invariants.
pub fn usual_promises<S: Model>(
    mut properties: Vec<&'static str>,
    under: &[FaultKind],
) -> Vec<Promise> {
    let decides = properties.contains(&"agreement");
    properties.extend(S::judged().property());
    properties.push("live-again");
    properties.extend(decides.then_some("catch-up"));
    Promise::all_under(under, properties.into_iter().map(|name| (name, meaning(name))))
}

fn meaning(property: &str) -> &'static str {
    match property {
        "linearizable" => "operations appear atomic, in an order that respects real time",
        "serializable" => "transactions appear atomic, in an order that respects real time",
        "live-again" => "after all faults have healed, new requests succeed within the time limit",
        "catch-up" => "after all faults have healed, every member learns all decisions in time",
        "single-leader" => "at most one node leads in each epoch",
        "agreement" => "all nodes decide the same value for each slot",
        "exactly-once" => checkers::properties::EXACTLY_ONCE.sentence,
        _ => "the service's own invariant with this name holds at every step",
    }
}

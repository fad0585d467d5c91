//! Paxos in the simulator: the cost of a decision without faults.

use crate::costs::{self, Costs, MustHold};
use crate::setup::client_settings;
use checkers::model::decisions::{DecisionClient, DecisionLoad};
use protocols::paxos::Paxos;
use protocols::paxos::config::{Config, Learning};
use protocols::paxos::invariants::Invariants;
use sim_core::fault::Plan;
use sim_core::{Client, ClientSettings, Settings, Span, SpanRange, World};

/// Runs one client that proposes, without faults. Returns the number of decisions and what they cost.
fn undisturbed(learning: Learning, nodes: u32) -> (u64, Costs) {
    let load = DecisionLoad { reads: 0, ..DecisionLoad::default() };
    let settings =
        ClientSettings { operations: 40, ..client_settings(SpanRange::millis(50, 60), load) };
    let clients = vec![DecisionClient::new(&settings, 0, 1)];
    let config = Config { learning, ..Config::default() };
    let world = Settings { nodes, ..Settings::default() };
    let mut world = World::<Paxos>::new(world, config, clients, Plan::default(), 7);
    let costs = costs::run(&mut world, Span::secs(10), MustHold::<Invariants>::default());
    for (_, node) in world.nodes().live() {
        assert_eq!(node.learner().decisions().len(), 40, "every node learns all decisions");
    }
    (40, costs)
}

#[test]
fn a_decision_costs_two_round_trips_to_every_other_acceptor() {
    for nodes in [1, 2, 3, 5, 7] {
        let others = u64::from(nodes) - 1;
        let (decisions, costs) = undisturbed(Learning::Distinguished, nodes);
        let sent = |kind| costs.sent(kind);
        for kind in ["prepare", "promise", "accept", "accepted"] {
            assert_eq!(sent(kind), decisions * others, "{kind} with {nodes} nodes");
        }
        let learned = decisions * others;
        // A node that asks for a decision which is on its way gets it twice.
        let most = learned + sent("lacks").min(learned / 10);
        assert!((learned..=most).contains(&sent("learn")), "{} of {learned}", sent("learn"));
        assert_eq!(sent("nack"), 0);
        // One sync for the promise and one for the vote of each acceptor.
        assert_eq!(costs.syncs, 2 * decisions * u64::from(nodes));
    }
}

#[test]
fn votes_to_every_learner_cost_a_quadratic_number_of_messages() {
    for nodes in [1, 2, 3, 5, 7] {
        let others = u64::from(nodes) - 1;
        let (decisions, costs) = undisturbed(Learning::All, nodes);
        let sent = |kind| costs.sent(kind);
        let phases = ["prepare", "promise", "accept"].map(sent);
        assert_eq!(phases, [decisions * others; 3]);
        assert_eq!(sent("accepted"), decisions * others * u64::from(nodes));
    }
}

//! Fast Paxos in the simulator: how many message delays and messages a decision takes.

use crate::costs;
use crate::setup::client_settings;
use checkers::model::decisions::{DecisionClient, DecisionLoad};
use protocols::fast_paxos::FastPaxos;
use protocols::fast_paxos::config::{Config, First};
use sim_core::fault::Plan;
use sim_core::settings::{Costs, Delay, NetworkSettings};
use sim_core::{
    Client, ClientEffect, ClientSettings, ClientStep, Nodes, Observer, Settings, Span, SpanRange,
    Step, Time, World,
};

/// Measures each operation in message delays.
#[derive(Default)]
struct Delays {
    invoked: Option<Time>,
    took: Vec<u64>,
}

const DELAY: Span = Span::millis(10);

impl Observer<FastPaxos> for Delays {
    fn observe(&mut self, _: &Nodes<FastPaxos>, _: &Step<'_, FastPaxos>) {}
    fn client(&mut self, step: &ClientStep<'_, FastPaxos>) {
        for effect in step.effects {
            match effect {
                ClientEffect::Invoke { .. } => self.invoked = Some(step.at),
                ClientEffect::Return { .. } => {
                    let took = step.at - self.invoked.expect("it was invoked");
                    self.took.push(took.0 / DELAY.0);
                }
                _ => {}
            }
        }
    }
}

/// Runs one client. Every message takes ten milliseconds, and nothing else takes time.
fn alone(first: First, nodes: u32) -> (Delays, costs::Costs) {
    let load = DecisionLoad { reads: 0, ..DecisionLoad::default() };
    let settings =
        ClientSettings { operations: 50, ..client_settings(SpanRange::millis(100, 100), load) };
    let clients = vec![DecisionClient::new(&settings, 0, 1)];
    let network = NetworkSettings {
        delay: Delay::Uniform(SpanRange { from: DELAY, to: DELAY }),
        ..NetworkSettings::default()
    };
    let nothing = SpanRange { from: Span::ZERO, to: Span::ZERO };
    let costs = Costs { message: Span::ZERO, sync: nothing };
    let world = Settings { nodes, network, costs, ..Settings::default() };
    let config = Config { first, ..Config::default() };
    let mut world = World::<FastPaxos>::new(world, config, clients, Plan::default(), 7);
    let mut delays = Delays::default();
    let costs = costs::run(&mut world, Span::secs(20), &mut delays);
    assert_eq!(delays.took.len(), 50);
    (delays, costs)
}

#[test]
fn a_fast_round_takes_two_delays_and_a_classic_one_three() {
    // The path from the client to its node and back adds two delays. With three nodes, the coordinator and the
    // client's node are a majority, which saves one delay.
    for nodes in [4, 5, 7] {
        let (fast, _) = alone(First::Fast, nodes);
        assert!(fast.took.iter().all(|delays| *delays == 2 + 2), "{:?}", fast.took);
        let (classic, _) = alone(First::Classic, nodes);
        // The coordinator's own node saves one delay.
        assert!(classic.took.iter().all(|delays| [2 + 2, 2 + 3].contains(delays)));
        let three = classic.took.iter().filter(|delays| **delays == 2 + 3).count();
        assert!(three >= 20, "{three} of 50 came through another node");
    }
}

#[test]
fn a_fast_decision_costs_a_message_to_each_acceptor_and_its_votes() {
    for nodes in [3, 4, 5, 7] {
        let (_, costs) = alone(First::Fast, nodes);
        let sent = |kind| costs.sent(kind);
        let others = u64::from(nodes) - 1;
        assert_eq!(sent("propose"), 50 * others);
        assert_eq!(sent("accepted"), 50 * others * u64::from(nodes));
        assert_eq!(["prepare", "promise", "nack", "any", "accept"].map(sent), [0; 5]);
    }
}

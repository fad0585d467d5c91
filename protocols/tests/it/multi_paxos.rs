//! Multi-Paxos in the simulator: its cost without faults, and its promises under faults.

use crate::costs::{Costs, MustHold, run_counter};
use crate::counter::Counter;
use protocols::multi_paxos::MultiPaxos;
use protocols::multi_paxos::config::{Config, Reads};
use protocols::multi_paxos::invariants::Invariants;
use protocols::multi_paxos::message::Message;
use sim_core::{Cause, Nodes, Observer, Step, World};

type Server = MultiPaxos<Counter>;

/// Number of slots that were chosen before an earlier slot.
struct OutOfOrder(u64);

impl Observer<Server> for OutOfOrder {
    fn observe(&mut self, nodes: &Nodes<Server>, step: &Step<'_, Server>) {
        if let Cause::Message { message: Message::Accepted { slot, .. }, .. } = step.cause
            && let Some(server) = nodes.process(step.machine)
            && *slot > server.executed()
            && server.log().chosen(*slot).is_some()
        {
            self.0 += 1;
        }
    }
}

fn undisturbed(config: Config, nodes: u32, reads: u64) -> (Costs, u64, World<Server>) {
    run_counter(config, nodes, reads, MustHold::<Invariants>::default())
}

#[test]
fn a_command_costs_a_round_trip_to_each_acceptor_and_nothing_else() {
    for nodes in [1, 2, 3, 5, 7] {
        let config = Config { reads: Reads::Log, batch: 1, ..Config::default() };
        let (costs, _, world) = undisturbed(config, nodes, 50);
        let slots = world.nodes().live().map(|(_, server)| server.executed()).max().unwrap_or(0);
        assert!(slots > 500, "{slots} slots");
        let others = u64::from(nodes) - 1;
        let ballots = (costs.sent("prepare") / others.max(1)).max(1);
        // Phase 1 once for all slots, phase 2 once for each.
        assert_eq!(costs.sent("accept"), slots * others, "{nodes} nodes");
        assert_eq!(costs.sent("accepted"), slots * others, "{nodes} nodes");
        assert_eq!(costs.sent("prepare"), ballots * others);
        assert!(ballots <= 2, "{ballots} ballots");
        assert_eq!(costs.sent("promise") + costs.sent("nack"), ballots * others);
        // Every heartbeat has an answer, and no server has to ask for chosen values.
        let under_way = costs.sent("heartbeat").abs_diff(costs.sent("alive"));
        assert!(under_way <= others, "{under_way} heartbeats without an answer");
        for kind in ["catch-up", "learn", "install", "next", "query", "voted"] {
            assert_eq!(costs.sent(kind), 0, "{kind} with {nodes} nodes");
        }
        // Each vote and each promise needs one sync.
        let promises = costs.sent("promise") + ballots;
        assert_eq!(costs.syncs, slots * u64::from(nodes) + promises, "{nodes} nodes");
    }
}

#[test]
fn a_quorum_read_costs_a_round_trip_to_each_acceptor() {
    let (costs, operations, world) = undisturbed(Config::default(), 5, 60);
    let slots = world.nodes().live().map(|(_, server)| server.executed()).max().unwrap_or(0);
    let reads = operations - slots;
    assert!(reads > 300, "{reads} reads");
    assert_eq!((costs.sent("query"), costs.sent("voted")), (4 * reads, 4 * reads));
}

#[test]
fn slots_are_chosen_in_any_order_unless_the_window_is_one() {
    let out_of_order = |config| {
        let mut slots = OutOfOrder(0);
        run_counter(config, 5, 0, (MustHold::<Invariants>::default(), &mut slots));
        slots.0
    };
    assert_eq!(out_of_order(Config { window: 1, ..Config::default() }), 0);
    assert!(out_of_order(Config::default()) > 50);
}

#[test]
fn every_server_reaches_the_same_state() {
    let (_, _, world) = undisturbed(Config { snapshot_after: 50, ..Config::default() }, 5, 30);
    let states: Vec<_> = world.nodes().live().map(|(_, server)| server.service().clone()).collect();
    assert!(states.windows(2).all(|pair| pair[0] == pair[1]), "{states:?}");
}

//! Zab in the simulator: its cost without faults, and its observers.

use crate::costs::{Costs, MustHold, run_counter};
use crate::counter::Counter;
use protocols::zab::invariants::Invariants;
use protocols::zab::{Config, Phase, Role, Zab};
use sim_core::World;

type Server = Zab<Counter>;

fn undisturbed(config: Config, nodes: u32, reads: u64) -> (Costs, u64, World<Server>) {
    run_counter(config, nodes, reads, MustHold::<Invariants>::default())
}

#[test]
fn a_write_costs_three_messages_for_each_other_server() {
    for nodes in [1, 2, 3, 5, 7] {
        let (costs, writes, world) = undisturbed(Config::default(), nodes, 0);
        assert!(writes > 500, "{writes} writes");
        assert!(world.nodes().live().all(|(_, zab)| zab.applied() == writes));
        let others = u64::from(nodes) - 1;
        assert_eq!(costs.sent("proposal"), writes * others, "{nodes} nodes");
        assert_eq!(costs.sent("commit"), writes * others, "{nodes} nodes");
        // Each follower also acknowledges NEWLEADER.
        assert_eq!(costs.sent("ack"), (writes + 1) * others, "{nodes} nodes");
        for kind in ["leader-info", "ack-epoch", "diff", "new-leader", "up-to-date"] {
            assert_eq!(costs.sent(kind), others, "{kind} with {nodes} nodes");
        }
        for kind in ["trunc", "snap", "inform", "request", "sync", "synced", "closed"] {
            assert_eq!(costs.sent(kind), 0, "{kind} with {nodes} nodes");
        }
        // One sync for each write, one for the accepted epoch, and one for the current epoch.
        assert_eq!(costs.syncs, (writes + 2) * u64::from(nodes), "{nodes} nodes");
    }
}

#[test]
fn an_observer_costs_one_message_for_each_write() {
    let config = Config { observers: 2, ..Config::default() };
    let (costs, writes, world) = undisturbed(config, 5, 0);
    // The observers connect when the leader already broadcasts. What they lack then arrives as proposals.
    let late = 2 * writes - costs.sent("inform");
    assert!(late < writes / 20, "{late} late transactions");
    assert_eq!(costs.sent("proposal"), 2 * writes + late);
    assert_eq!(costs.sent("ack"), 2 * (writes + 1) + 2, "observers acknowledge only NEWLEADER");
    let observing = world.nodes().live().filter(|(_, zab)| zab.role() == Role::Observing);
    assert_eq!(observing.filter(|(_, zab)| zab.phase() == Phase::Broadcast).count(), 2);
}

#[test]
fn a_write_through_a_follower_costs_one_message_more() {
    let config = Config { forward: true, ..Config::default() };
    let (costs, writes, _) = undisturbed(config, 3, 0);
    let passed_on = costs.sent("request");
    assert!(passed_on > writes / 3, "{passed_on} of {writes} writes");
    assert_eq!(costs.sent("proposal"), 2 * writes);
}

#[test]
fn every_server_reaches_the_same_state() {
    let (_, _, world) = undisturbed(Config { snapshot_after: 50, ..Config::default() }, 5, 30);
    let states: Vec<_> = world.nodes().live().map(|(_, zab)| zab.service().clone()).collect();
    assert!(states.windows(2).all(|pair| pair[0] == pair[1]), "{states:?}");
}

//! The promises that no planted bug or fault is known to violate. Their invariants get a wrong step or state instead.

use checkers::kit::Tampered;
use checkers::model::kv::{Kv, KvOp};
use protocols::Protocol;
use protocols::bully::Bully;
use protocols::multi_paxos::MultiPaxos;
use protocols::multi_paxos::log::{Command, Value};
use protocols::multi_paxos::message::Message;
use protocols::paxos::{self, Paxos};
use protocols::raft::Raft;
use protocols::ring::Ring;
use sim_core::context::Kinds;
use sim_core::drive::timed;
use sim_core::fault::DiskLoss;
use sim_core::{
    Cause, Effect, Fact, NodeId, Observer, Property, Request, RequestId, Settings, Span, Step,
    Time, World,
};

/// It panics unless the property holds for right steps, and fails for a wrong one.
type Test = fn(Property);

/// The model, its promise, and the test.
pub const ALL: [(&str, &str, Test); 6] = [
    ("raft", "leader-append-only", a_leader_loses_its_last_entry),
    ("paxos", "validity", a_proposer_invents_a_value),
    ("multi-paxos", "validity", a_leader_proposes_what_no_client_sent),
    ("multi-paxos", "prefix-execution", the_servers_skip_a_slot),
    ("bully", "truthful-answers", the_answers_name_a_node_that_never_led),
    ("ring", "no-lower-leader", the_highest_node_follows_another),
];

/// The invariants that the model has in a normal run.
type Checks<'a, P> = Tampered<'a, P, <P as Protocol>::Safety>;

#[test]
fn each_wrong_step_violates_its_promise() {
    for (_, property, test) in ALL {
        test(Property::safety(property, ""));
    }
}

fn a_proposer_invents_a_value(property: Property) {
    Checks::<Paxos>::assert_finds(&Default::default(), property, &|effect| {
        if let Effect::Send { message: paxos::message::Message::Accept { value, .. }, .. } = effect
        {
            *value = u64::MAX;
        }
        false
    });
}

fn a_leader_proposes_what_no_client_sent(property: Property) {
    Checks::<MultiPaxos<Kv>>::assert_finds(&Default::default(), property, &|effect| {
        if let Effect::Send { message: Message::Accept { value, .. }, .. } = effect
            && let Command::Request(request) = &value.command
        {
            let op = KvOp::Get { key: u32::MAX };
            *value = Value::new(Command::Request(Request { op, ..*request }));
        }
        false
    });
}

fn the_servers_skip_a_slot(property: Property) {
    Checks::<MultiPaxos<Kv>>::assert_finds(&Default::default(), property, &|effect| {
        let Effect::Claim(claim) = effect else { return false };
        matches!(claim.fact, Fact::Decides { slot: 2, .. })
    });
}

fn the_answers_name_a_node_that_never_led(property: Property) {
    Checks::<Bully>::assert_finds(&Default::default(), property, &|effect| {
        let Effect::Claim(claim) = effect else { return false };
        matches!(claim.fact, Fact::Leads { .. })
    });
}

fn a_leader_loses_its_last_entry(property: Property) {
    let mut checks = Checks::<Raft<Kv>>::new(&|_| false);
    let mut world = three_nodes(&mut checks);
    let earlier = world.healthy_nodes();
    let leader = earlier.leader().expect("a leader");

    let id = RequestId { client: NodeId::client(0), number: 1 };
    let request = Request { id, oldest: 1, op: KvOp::Put { key: 0, value: 1 } };
    world.request_now(leader, request, &mut checks);

    let step = empty_step(&world, leader);
    checks.observe(world.nodes(), &step);
    assert!(!checks.violates(property));

    checks.observe(&earlier, &step);
    assert!(checks.violates(property));
}

fn the_highest_node_follows_another(property: Property) {
    let mut checks = Checks::<Ring>::new(&|_| false);
    let mut world = three_nodes(&mut checks);
    let highest = NodeId(2);
    world.crash_now(highest, DiskLoss::Wiped, &mut checks);
    timed::run(&mut world, Time::ZERO + Span::secs(4), 100_000, &mut checks);

    let step = empty_step(&world, NodeId(0));
    checks.observe(world.nodes(), &step);
    assert!(!checks.violates(property));

    // n1 now follows n2. The same state would be wrong for n3.
    checks.observe(world.nodes(), &Step { node: highest, ..step });
    assert!(checks.violates(property));
}

/// A cluster that has had the time to elect a leader.
fn three_nodes<P: Protocol>(checks: &mut Checks<'_, P>) -> World<P> {
    let settings = Settings { nodes: 3, clients: 0, ..Settings::default() };
    let mut world = World::new(settings, Default::default(), Vec::new(), Default::default(), 1);

    world.start(checks);
    timed::run(&mut world, Time::ZERO + Span::secs(2), 100_000, checks);
    world
}

/// It makes the invariants look at the state of a node.
fn empty_step<P: Protocol>(world: &World<P>, node: NodeId) -> Step<'static, P> {
    Step {
        at: world.now(),
        number: world.steps(),
        event: 0,
        next_event: 0,
        node,
        machine: node.0,
        cause: Cause::Synced,
        effects: &[],
        kinds: Kinds::NONE,
    }
}

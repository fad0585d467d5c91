//! Shows the checks a correct run in which one kind of effect is missing or changed.

use crate::database::{Bug, Entries, GossipOptions};
use crate::node::{Exchange, Gossip};
use crate::properties::{CALLS_MADE, DURABILITY, TRUE_REPLIES};
use checkers::kit::Tampered;
use harness::Protocol;
use sim_core::drive::timed;
use sim_core::{
    Answer, Effect, NodeId, Process, Request, RequestId, Service, Settings, Span, Time, World,
};

/// Tests all invariants of a protocol.
type Checks<'a, P> = Tampered<'a, P, <P as Protocol>::Safety>;

#[test]
fn each_way_to_spread_updates_is_missed() {
    let config =
        GossipOptions { direct_mail: true, rumours: Exchange::PushPull, ..Default::default() };
    for kind in ["mail", "digest", "repair", "any-rumours", "rumour", "known"] {
        Checks::<Gossip<Entries>>::assert_finds_missing(&config, CALLS_MADE, kind);
    }
}

#[test]
fn a_wrong_reply_is_found() {
    Checks::<Gossip<Entries>>::assert_finds(&Default::default(), TRUE_REPLIES, &|effect| {
        if let Effect::Reply { answer, .. } = effect {
            *answer = Answer::Done(None);
        }
        false
    });
}

#[test]
fn a_node_must_restore_what_it_has_stored_for_others() {
    type Node = Gossip<Entries>;
    let forgets = |bugs| {
        let config = GossipOptions {
            direct_mail: true,
            anti_entropy: Exchange::Off,
            bugs,
            ..Default::default()
        };
        let settings = Settings { nodes: 3, ..Settings::default() };
        let mut world = World::<Node>::new(settings, config, Vec::new(), Default::default(), 1);
        let mut checks = Checks::<Node>::new(&|_| false);
        world.start(&mut checks);
        // n3 writes nothing. It stores the write of n1, and then one of n2 with a lower timestamp.
        world.clock_jump_now(NodeId(0), Span::secs(60), false, &mut checks);
        world.crash_now(NodeId(1), Default::default(), &mut checks);
        for writer in 0..2 {
            let id = RequestId { client: NodeId::client(writer), number: 1 };
            let op = <Node as Process>::Service::read_op("put k1 7").unwrap();
            world.request_now(NodeId(writer), Request { id, oldest: 0, op }, &mut checks);
            let until = Time::ZERO + Span::secs(1 + u64::from(writer));
            timed::run(&mut world, until, 1_000, &mut checks);
            let restarted = NodeId(writer + 1);
            world.crash_now(restarted, Default::default(), &mut checks);
            world.boot_now(restarted, &mut checks);
        }
        checks.violates(DURABILITY)
    };
    assert_eq!((forgets(Vec::new()), forgets(vec![Bug::LastArrivalWins])), (false, true));
}

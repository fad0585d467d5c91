//! Shows the checks a correct run in which one kind of effect is missing or changed.

use crate::database::{Bug, Entries, GossipOptions};
use crate::node::{Exchange, Gossip};
use common::Protocol;
use sim_core::drive::timed;
use sim_core::{
    Answer, Cause, Client, ClientSettings, ClientStep, Effect, NodeId, Nodes, Observer, Process,
    Request, RequestId, Safety, Service, Settings, Span, SpanRange, Step, Time, VecSet, World,
};

/// Changes an effect, and returns whether it is hidden.
type Edit<'a, P> = &'a dyn Fn(&mut Effect<P>) -> bool;

struct Tampered<'a, P: Protocol> {
    edit: Edit<'a, P>,
    safety: P::Safety,
    violated: VecSet<&'static str>,
}

impl<P: Protocol> Observer<P> for Tampered<'_, P> {
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        let mut effects = step.effects.to_vec();
        effects.retain_mut(|effect| !(self.edit)(effect));
        let cause = match step.cause {
            Cause::Boot => Cause::Boot,
            Cause::Message { from, message } => Cause::Message { from, message },
            Cause::Request(request) => Cause::Request(request),
            Cause::Timer(timer) => Cause::Timer(timer),
            Cause::Synced => Cause::Synced,
            Cause::Killed => Cause::Killed,
        };
        let step = Step { cause, effects: &effects, ..*step };
        self.safety.check(nodes, &step, &mut |one| _ = self.violated.insert(one.property));
    }

    fn client(&mut self, step: &ClientStep<'_, P>) {
        self.safety.check_client(step, &mut |one| _ = self.violated.insert(one.property));
    }
}

/// The property fails with this edit, and holds without it.
#[track_caller]
fn assert_finds<P: Protocol>(config: &P::Config, property: &str, edit: Edit<'_, P>) {
    let fails = |edit: Edit<'_, P>| {
        let loads = <P::Service as Service>::Client::loads().into_iter().take(1);
        let clients: Vec<_> = loads
            .flat_map(|(_, load)| {
                let settings = ClientSettings {
                    think: SpanRange::millis(1, 20),
                    interval: None,
                    timeout: Span::secs(1),
                    patience: Span::secs(3),
                    persists_from: Time::NEVER,
                    operations: 0,
                    until: Time::NEVER,
                    matching: Default::default(),
                    load,
                    written: None,
                };
                [0, 1, 2].map(|index| Client::new(&settings, index, 3))
            })
            .collect();
        let settings = Settings { nodes: 5, clients: clients.len() as u32, ..Settings::default() };
        let mut world = World::<P>::new(settings, config.clone(), clients, Default::default(), 1);
        let mut checks = Tampered { edit, safety: Default::default(), violated: VecSet::default() };
        world.start(&mut checks);
        timed::run(&mut world, Time::ZERO + Span::secs(4), 1_000_000, &mut checks);
        checks.violated.iter().any(|one| *one == property)
    };
    assert_eq!((fails(&|_| false), fails(edit)), (false, true), "{property}");
}

#[track_caller]
fn assert_misses<P: Protocol>(config: &P::Config, property: &str, kind: &str) {
    assert_finds::<P>(
        config,
        property,
        &|effect| matches!(effect, Effect::Send { message, .. } if P::KINDS[P::kind(message)] == kind),
    );
}

#[test]
fn each_way_to_spread_updates_is_missed() {
    let config =
        GossipOptions { direct_mail: true, rumours: Exchange::PushPull, ..Default::default() };
    for kind in ["mail", "digest", "repair", "any-rumours", "rumour", "known"] {
        assert_misses::<Gossip<Entries>>(&config, "calls-made", kind);
    }
}

#[test]
fn a_wrong_reply_is_found() {
    assert_finds::<Gossip<Entries>>(&Default::default(), "true-replies", &|effect| {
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
        let mut checks =
            Tampered { edit: &|_| false, safety: Default::default(), violated: VecSet::default() };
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
        checks.violated.contains(&"durability")
    };
    assert_eq!((forgets(Vec::new()), forgets(vec![Bug::LastArrivalWins])), (false, true));
}

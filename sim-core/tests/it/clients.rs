//! Clients that ask other clients, faults that wait for what clients claim, and operations that no client called.

use crate::puppet::{NoLoad, ms};
use serde::Serialize;
use sim_core::drive::timed;
use sim_core::fault::{Fault, FaultId, Lasts, Moment, Plan, PlannedFault, Sides, Target};
use sim_core::history::History;
use sim_core::settings::{Costs, Delay, NetworkSettings};
use sim_core::*;

/// A node that announces one operation when it starts.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Announcer;

const OWN: RequestId = RequestId { client: NodeId::leader_of(7), number: 1 };

impl Process for Announcer {
    type Message = u32;
    type Timer = u8;
    type Record = u32;
    type Service = Doubling;
    type Config = NoOptions;
    const KINDS: &'static [&'static str] = &["word"];

    fn boot(_: &NoOptions, _: &[u32], ctx: &mut Context<Self>) -> Self {
        ctx.propose(OWN, 5);
        Announcer
    }
    fn on_message(&mut self, _: NodeId, _: &u32, _: &mut Context<Self>) {}
    fn on_timer(&mut self, _: u8, _: &mut Context<Self>) {}
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Doubling;

impl Service for Doubling {
    type Op = u32;
    type Reply = u32;
    type Client = Neighbour;
    fn apply(&mut self, op: &u32) -> u32 {
        op * 2
    }
}

/// The first client asks the second one at 2 ms, and claims the answer.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Neighbour {
    is_first: bool,
}

impl Client for Neighbour {
    type Service = Doubling;
    type Load = NoLoad;
    fn loads() -> Vec<(&'static str, NoLoad)> {
        vec![("none", NoLoad {})]
    }
    fn new(_: &ClientSettings<NoLoad>, index: u32, _: u32) -> Self {
        Neighbour { is_first: index == 0 }
    }
    fn start(&mut self, ctx: &mut ClientContext<Doubling>) {
        if self.is_first {
            ctx.set_timer(1, Span::millis(2));
        }
    }
    fn on_timer(&mut self, _: u32, ctx: &mut ClientContext<Doubling>) {
        ctx.claim(Fact::Enters { lock: 1, token: 1 });
        let id = RequestId { client: ctx.id(), number: 1 };
        ctx.ask(NodeId::client(1), Request { id, oldest: 1, op: 21 });
    }
    fn on_request(&mut self, request: &Request<Doubling>, ctx: &mut ClientContext<Doubling>) {
        ctx.reply(request.id, Doubling.apply(&request.op));
    }
    fn on_answer(
        &mut self,
        from: NodeId,
        _: RequestId,
        answer: &Answer<u32>,
        ctx: &mut ClientContext<Doubling>,
    ) {
        let Answer::Done(reply) = answer else { return };
        ctx.claim(Fact::Leaves { lock: from.index() as u64, token: u64::from(*reply) });
    }
}

/// The claims of clients with their times.
#[derive(Default)]
struct Claims(Vec<String>);

impl Observer<Announcer> for Claims {
    fn observe(&mut self, _: &Nodes<Announcer>, _: &Step<'_, Announcer>) {}
    fn client(&mut self, step: &ClientStep<'_, Announcer>) {
        for effect in step.effects {
            if let ClientEffect::Claim(fact) = effect {
                self.0.push(format!("{} {} {fact}", Span(step.at.0), step.client));
            }
        }
    }
}

fn play(faults: Vec<PlannedFault>) -> (Vec<String>, History<Doubling>) {
    let delay = Delay::Uniform(SpanRange::exactly(Span::millis(1)));
    let settings = Settings {
        nodes: 1,
        clients: 2,
        network: NetworkSettings { delay, ..NetworkSettings::default() },
        costs: Costs { message: Span::ZERO, sync: SpanRange::exactly(Span::millis(5)) },
        ..Settings::default()
    };
    let clients = vec![Neighbour { is_first: true }, Neighbour { is_first: false }];
    let plan = Plan { faults, ..Plan::default() };
    let mut world = World::<Announcer>::new(settings, NoOptions {}, clients, plan, 1);
    let mut watch = (Claims::default(), History::default());
    world.start(&mut watch);
    timed::run(&mut world, ms(1_000), 100_000, &mut watch);
    (watch.0.0, watch.1)
}

fn planned(on: Option<Moment>, fault: Fault, lasts: u64) -> PlannedFault {
    let id = FaultId { fault: 1, nth: 1 };
    PlannedFault { id, at: ms(0), on, fault, lasts: Lasts::For(Span::millis(lasts)), name: None }
}

#[test]
fn a_client_answers_another_client() {
    let (claims, _) = play(Vec::new());
    assert_eq!(claims, ["2ms c1 enters lock 1 with token 1", "4ms c1 leaves lock 1 with token 42"]);
}

#[test]
fn a_paused_client_answers_later_and_a_cut_off_one_never() {
    let c2 = vec![Target::Node(NodeId::client(1))];
    let (claims, _) = play(vec![planned(None, Fault::Pause { nodes: c2.clone() }, 10)]);
    assert_eq!(claims[1], "11ms c1 leaves lock 1 with token 42");
    let c1 = vec![Target::Node(NodeId::client(0))];
    let (claims, _) = play(vec![planned(
        None,
        Fault::Cut { sides: Sides { groups: vec![c1, c2], one_way: false } },
        10,
    )]);
    assert_eq!(claims.len(), 1, "{claims:?}");
}

#[test]
fn a_fault_waits_for_the_claim_of_a_client_and_hits_it() {
    let upon = |by: Vec<Target>| {
        let on =
            Moment { event: "enters".into(), by, nth: 1, after: Span::millis(1), before: false };
        let fault = Fault::Pause { nodes: vec![Target::Doer] };
        play(vec![planned(Some(on), fault, 20)]).0[1].clone()
    };
    assert_eq!(upon(Vec::new()), "23ms c1 leaves lock 1 with token 42");
    assert_eq!(upon(vec![Target::Clients]), "23ms c1 leaves lock 1 with token 42");
    let other = vec![Target::Node(NodeId::client(1))];
    assert_eq!(
        upon(other),
        "4ms c1 leaves lock 1 with token 42",
        "the other client claims nothing"
    );
}

#[test]
fn the_history_has_operations_that_no_client_called() {
    let (_, history) = play(Vec::new());
    let [own] = &history.operations[..] else { panic!("{:?}", history.operations) };
    assert_eq!((own.id, own.op, own.ret), (OWN, 5, u64::MAX));
    assert_eq!(own.id.to_string(), "leader-7#1");
}

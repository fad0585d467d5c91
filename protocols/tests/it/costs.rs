//! Runs without faults, and what they cost in messages and syncs.

use crate::counter::{Asker, Call, Counter, Load, judge};
use crate::setup::client_settings;
use sim_core::context::Target;
use sim_core::drive::timed;
use sim_core::fault::Plan;
use sim_core::{
    Client, ClientEffect, ClientStep, Effect, Ending, Nodes, Observer, Process, Safety, Settings,
    Span, SpanRange, Step, Time, World,
};
use std::collections::BTreeMap;

/// Counts what nodes send and sync.
#[derive(Default)]
pub struct Costs {
    /// Number of messages of each kind from one node to another.
    pub sent: BTreeMap<&'static str, u64>,
    pub syncs: u64,
    pub replies: u64,
}

impl Costs {
    pub fn sent(&self, kind: &str) -> u64 {
        self.sent.get(kind).copied().unwrap_or(0)
    }
}

impl<P: Process> Observer<P> for Costs {
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        for effect in step.effects {
            match effect {
                Effect::Send { to, message } => {
                    *self.sent.entry(P::KINDS[P::kind(message)]).or_default() += match to {
                        Target::Peers => nodes.len() as u64 - 1,
                        Target::One(to) => u64::from(*to != step.node),
                    };
                }
                Effect::Sync => self.syncs += 1,
                Effect::Reply { .. } => self.replies += 1,
                _ => {}
            }
        }
    }
}

/// Fails the test at the first violation of these invariants.
#[derive(Default)]
pub struct MustHold<I>(I);

impl<P: Process, I: Safety<P>> Observer<P> for MustHold<I> {
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        self.0.check(nodes, step, &mut |violation| panic!("{violation:?}"));
    }
}

/// The operations of the clients of a counter.
#[derive(Default)]
pub struct Calls(pub Vec<Call>);

impl<P: Process<Service = Counter>> Observer<P> for Calls {
    fn observe(&mut self, _: &Nodes<P>, _: &Step<'_, P>) {}
    fn client(&mut self, step: &ClientStep<'_, P>) {
        for effect in step.effects {
            match effect {
                ClientEffect::Invoke { id, op } => {
                    let (id, op, invoked) = (*id, *op, step.at);
                    self.0.push(Call { id, op, invoked, returned: None });
                }
                ClientEffect::Return { id, ending: Ending::Ok(value) } => {
                    let call = self.0.iter_mut().rev().find(|call| call.id == *id);
                    call.expect("it was invoked").returned = Some((step.at, *value));
                }
                _ => {}
            }
        }
    }
}

/// Runs a world until this time.
pub fn run<P: Process>(world: &mut World<P>, until: Span, observer: impl Observer<P>) -> Costs {
    let mut observers = (Costs::default(), observer);
    world.start(&mut observers);
    timed::run(world, Time::ZERO + until, 5_000_000, &mut observers);
    observers.0
}

/// Runs a replicated counter with this percentage of reads. Returns the costs, the number of operations and the world.
pub fn run_counter<P: Process<Service = Counter>>(
    config: P::Config,
    nodes: u32,
    reads: u64,
    observer: impl Observer<P>,
) -> (Costs, u64, World<P>) {
    let mut settings = client_settings(SpanRange::millis(1, 9), Load { reads, wander: true });
    settings.until = Time::ZERO + Span::secs(5);
    let clients = (0..6).map(|index| Asker::new(&settings, index, 6)).collect();
    let world = Settings { nodes, ..Settings::default() };
    let mut world = World::new(world, config, clients, Plan::default(), 7);
    let mut calls = Calls::default();
    let costs = run(&mut world, Span::millis(5_990), (&mut calls, observer));
    assert!(calls.0.iter().all(|call| call.returned.is_some()));
    judge(&calls.0).unwrap();
    (costs, calls.0.len() as u64, world)
}

//! The parts of a description that depend on the options, and not on the protocol's types.

use super::ProtocolInfo;
use crate::promise::Promise;
use crate::protocol::External;
use crate::run::GENERAL;
use checkers::model::ServicePromise;
use checkers::properties::{LEADERS_AGREE, LINEARIZABLE, LIVE_AGAIN, NO_PANIC};
use sim_core::fault::FaultKind;
use sim_core::{Matching, NodeId, Property, Settings, Span};

type Hosts<'a> = Box<dyn Fn(u32) -> Vec<(String, NodeId)> + 'a>;
type Validate<'a> = Box<dyn Fn(&str) -> Option<String> + 'a>;
type Timing<'a> = Box<dyn Fn(&Settings) -> Span + 'a>;
type CatchUpTime<'a> = Box<dyn Fn(&Settings, u64) -> Span + 'a>;
type Prepare<'a> = Box<dyn Fn() -> Option<Result<External, String>> + 'a>;

/// An option, and the range of round trips that it should last.
pub(crate) type TimeoutInTrips = (&'static str, std::ops::RangeInclusive<u64>);

/// How many requests a leader replicates at once. This decides its throughput under a high load.
#[derive(Clone, Copy)]
pub struct Pipeline {
    /// The most requests in one message.
    pub per_message: u64,
    /// The most requests that are sent but not yet committed.
    pub in_flight: u64,
    /// The option that raises `in_flight`.
    pub option: &'static str,
}

/// What a protocol promises and needs with certain options. The methods of [`Description`](super::Description) explain
/// the parts that they set.
pub struct Contract<'a> {
    /// The promises that the protocol itself makes.
    pub own_promises: Vec<Promise>,
    pub(super) service: ServiceContract,
    pub(super) with_deadline: Vec<Property>,
    pub(super) conduct: Vec<Property>,
    /// Whether the options make the protocol unsafe, so that it promises nothing.
    pub(super) is_unsafe: bool,
    /// The properties that do not apply.
    pub(crate) without: Vec<&'static str>,

    /// By property: the largest clock drift under which it is promised, in parts per million.
    pub drift_bounds: Vec<(&'static str, u32)>,
    /// The maximum message delay that the promises tolerate, and the option that sets it. The name may be empty.
    pub max_delay: Option<(Span, &'static str)>,
    /// How many Byzantine nodes the promises tolerate, by the number of nodes.
    pub byzantine_nodes: Box<dyn Fn(u32) -> u32 + 'a>,

    pub(crate) recovery_time: Timing<'a>,
    pub(crate) catch_up_time: CatchUpTime<'a>,
    pub(crate) time_after_recovery: Timing<'a>,
    pub(crate) check_every: Option<Span>,
    /// The shortest timer that the protocol sets regularly.
    pub shortest_timer: Span,
    /// The options that limit the wait for another node.
    pub timeouts: Vec<(&'static str, Span)>,
    /// Values of options that work together on any network, in round trips.
    pub timeouts_in_trips: &'static [TimeoutInTrips],
    /// How many requests its leader replicates at once.
    pub pipeline: Option<Pipeline>,

    /// The number of nodes to which the options give a state to start from.
    pub given_nodes: Option<u32>,
    /// The work of a request, if the options define it.
    pub work: Option<String>,
    pub(super) hosts: Hosts<'a>,
    pub(super) validate_operation: Validate<'a>,
    pub(crate) matching: Box<dyn Fn(u32) -> Matching + 'a>,
    pub(super) program: Prepare<'a>,
}

/// What the service of a protocol promises.
#[derive(Default)]
pub(super) struct ServiceContract {
    pub usual: &'static [ServicePromise],
    /// What the policy of the clients leaves of them.
    pub remaining: Vec<ServicePromise>,
    pub final_properties: &'static [Property],
}

impl Default for Contract<'_> {
    fn default() -> Self {
        Contract {
            own_promises: Vec::new(),
            service: ServiceContract::default(),
            with_deadline: Vec::new(),
            conduct: Vec::new(),
            is_unsafe: false,
            without: Vec::new(),

            drift_bounds: Vec::new(),
            max_delay: None,
            byzantine_nodes: Box::new(|_| 0),

            recovery_time: Box::new(|_| Span::secs(10)),
            catch_up_time: Box::new(|_, _| Span::ZERO),
            time_after_recovery: Box::new(|_| Span::secs(1)),
            check_every: None,
            shortest_timer: Span::millis(1),
            timeouts: Vec::new(),
            timeouts_in_trips: &[],
            pipeline: None,

            given_nodes: None,
            work: None,
            hosts: Box::new(|_| Vec::new()),
            validate_operation: Box::new(|_| None),
            matching: Box::new(|_| Matching::default()),
            program: Box::new(|| None),
        }
    }
}

impl Contract<'_> {
    /// The promises of the protocol and of its service. What a service promises holds under the faults under which the
    /// log is linearizable, except those that the service names.
    pub fn promises(&self) -> Vec<Promise> {
        let ServiceContract { usual, remaining, final_properties } = &self.service;
        let own = weakened(self.own_promises.clone(), usual, remaining);
        let mut all = with_service(own, remaining);

        let mut conduct = self.promises_of_conduct();
        conduct.retain(|promise| all.iter().all(|known| known.property != promise.property));
        all.append(&mut conduct);

        add_final(&mut all, self, final_properties);
        all
    }

    /// The kinds of fault under which all promises hold. A promise of the service that names exceptions does not count.
    pub fn tolerated_faults(&self) -> Vec<FaultKind> {
        let mut promises = self.promises();
        for conditional in self.service.usual.iter().filter(|promise| !promise.except.is_empty()) {
            promises.retain(|promise| promise.property != conditional.property);
        }
        if promises.is_empty() {
            return FaultKind::BASIC.to_vec();
        }

        let mut kinds = FaultKind::ALL.to_vec();
        kinds.retain(|kind| promises.iter().all(|promise| promise.under.contains(kind)));
        kinds
    }

    /// The largest clock drift under which a property is promised, in parts per million. None: any drift.
    pub(crate) fn drift_bound(&self, property: &str) -> Option<u32> {
        match self.service.usual.iter().find(|promise| promise.property == property) {
            Some(of_service) => of_service.drift,
            None => {
                self.drift_bounds.iter().find(|(name, _)| *name == property).map(|(_, ppm)| *ppm)
            }
        }
    }

    /// The largest clock drift that all promises tolerate, in parts per million.
    pub fn max_drift(&self) -> u32 {
        let promises = self.promises();
        let bounds = promises.iter().filter_map(|promise| self.drift_bound(promise.property));
        bounds.min().unwrap_or(1_000_000)
    }

    /// The promises that no invariant, deadline or service checks.
    pub fn unchecked(&self, info: &ProtocolInfo) -> Vec<&'static str> {
        // `info` has the deadlines and the checks of conduct of the default options, which may differ from these.
        let mut checked = info.properties.clone();
        checked.retain(|name| !info.liveness.contains(name) && !info.conduct.contains(name));
        checked
            .extend(self.with_deadline.iter().chain(&self.conduct).map(|property| property.name));
        checked.extend(GENERAL);

        // A log promises `linearizable` for any service, and the service decides how its history is checked.
        checked.push(LINEARIZABLE.name);

        let promised = self.own_promises.iter().map(|promise| promise.property);
        promised.filter(|name| !checked.contains(name)).collect()
    }

    /// How many of these nodes may be Byzantine.
    pub fn max_byzantine(&self, nodes: u32) -> u32 {
        (self.byzantine_nodes)(nodes)
    }

    /// The time that the protocol may need to recover after all faults have healed.
    pub fn recovery_time(&self, settings: &Settings) -> Span {
        (self.recovery_time)(settings)
    }

    /// The services that faults can name, each with its node.
    pub fn hosts(&self, nodes: u32) -> Vec<(String, NodeId)> {
        (self.hosts)(nodes)
    }

    /// What is wrong with a written operation, and what to write.
    pub fn validate_operation(&self, op: &str) -> Option<String> {
        (self.validate_operation)(op)
    }

    /// Prepares the program that the options name, if the protocol runs one. The error says why it cannot run.
    pub fn external(&self) -> Option<Result<External, String>> {
        (self.program)()
    }
}

/// By default, a protocol promises the outcomes of its service under the faults that all its promises cover.
fn add_final(all: &mut Vec<Promise>, contract: &Contract<'_>, properties: &[Property]) {
    for &Property { name, sentence, is_liveness, .. } in properties {
        let has = |name: &str| all.iter().any(|promise| promise.property == name);
        let recovers = [LIVE_AGAIN, LEADERS_AGREE].iter().any(|property| has(property.name));
        if let Some(first) =
            contract.own_promises.iter().find(|promise| promise.property != NO_PANIC.name)
            && (recovers || !is_liveness)
            && !has(name)
            && !contract.without.contains(&name)
        {
            let mut under = first.under.clone();
            under.retain(|kind| {
                contract.own_promises.iter().all(|promise| promise.under.contains(kind))
            });
            all.push(Promise { property: name, under, words: sentence });
        }
    }
}

/// A protocol without a log makes the promises of its service itself. The policy of the clients weakens these, too.
fn weakened(
    mut promises: Vec<Promise>,
    usual: &[ServicePromise],
    remaining: &[ServicePromise],
) -> Vec<Promise> {
    for old in usual.iter().filter(|old| !remaining.contains(old)) {
        let new = remaining.iter().find(|new| new.property == old.property);
        promises.retain(|promise| promise.property != old.property || new.is_some());
        for promise in promises.iter_mut().filter(|promise| promise.property == old.property) {
            promise.under.retain(|kind| new.is_some_and(|new| !new.except.contains(kind)));
        }
    }
    promises
}

fn with_service(mut promises: Vec<Promise>, of_service: &[ServicePromise]) -> Vec<Promise> {
    let log = promises.iter().find(|promise| promise.property == "linearizable");
    let Some(under) = log.map(|promise| promise.under.clone()) else { return promises };
    promises.extend(of_service.iter().map(|promise| {
        let ServicePromise { property, except, words, .. } = *promise;
        let under = under.iter().copied().filter(|kind| !except.contains(kind)).collect();
        Promise { property, under, words }
    }));
    promises
}

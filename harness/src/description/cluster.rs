//! The methods of a description that say how large the cluster is, what it needs, and how long it may take.

use super::contract::{Pipeline, TimeoutInTrips};
use super::{Description, Members};
use crate::protocol::Protocol;
use sim_core::fault::Target;
use sim_core::{Matching, NodeId, NodeSet, Nodes, Settings, Span};
use std::ops::RangeInclusive;

impl<'a, P: Protocol> Description<'a, P> {
    /// The minimum and maximum number of nodes. Default: 1 to 1 000.
    pub fn nodes(mut self, nodes: RangeInclusive<u32>) -> Self {
        self.info.sizes = nodes;
        self
    }

    /// The number of nodes that the protocol needs to tolerate f faulty ones. Default: 2f + 1.
    pub fn nodes_to_tolerate(mut self, nodes: fn(u32) -> u32) -> Self {
        self.info.nodes_to_tolerate = nodes;
        self
    }

    /// The roles that faults can target, by name. Default: `leader`, `a-follower`, `followers` and `candidate`, which
    /// nodes claim with facts. Random faults use the default only with the invariant `SingleLeader`.
    pub fn roles(mut self, roles: &[(&'static str, Target)]) -> Self {
        (self.info.roles, self.info.claims_roles) = (roles.to_vec(), true);
        self
    }

    /// How many Byzantine nodes the promises tolerate in a cluster of n nodes. Default: none.
    pub fn byzantine_nodes(mut self, tolerated: impl Fn(u32) -> u32 + 'a) -> Self {
        self.contract.byzantine_nodes = Box::new(tolerated);
        self
    }

    /// When clients accept an answer, in a cluster of n nodes. Default: the first one.
    pub fn matching(mut self, matching: impl Fn(u32) -> Matching + 'a) -> Self {
        self.contract.matching = Box::new(matching);
        self
    }

    /// Whether the cluster can make progress with the correct nodes that are up. If not, liveness is not judged. A node
    /// that was ever Byzantine does not count. Default: a majority of the [members](Self::members) is up.
    ///
    /// In three of four seeds, random faults leave out a crash after which this would be false even when the crashed
    /// nodes have restarted.
    pub fn can_make_progress(mut self, can: fn(&Nodes<P>) -> bool) -> Self {
        self.can_make_progress = Some(can);
        self
    }

    /// The current members, if they can change: those of the newest configuration that is final. They must catch up
    /// and make progress. Default: all nodes.
    pub fn members(mut self, members: Members<P>) -> Self {
        self.members = Some(members);
        self
    }

    /// The members with a vote. The timeline of a run shows how they change with each fact `Reconfigures`. Default: all
    /// [members](Self::members).
    pub fn voters(mut self, voters: Members<P>) -> Self {
        self.voters = Some(voters);
        self
    }

    /// Describes a membership change that has not ended, for the property `change-over`.
    pub fn open_change(mut self, describe: fn(&Nodes<P>) -> Option<String>) -> Self {
        self.open_change = Some(describe);
        self
    }

    /// A node can decide a slot before it has decided all earlier ones.
    pub fn decides_in_any_order(mut self) -> Self {
        self.info.decides_in_order = false;
        self
    }

    /// The maximum time, after all faults have healed, until clients get answers again, all nodes have caught up, and
    /// all [deadlines](Self::deadline) are met. Default: 10 s.
    pub fn recovery_time(mut self, time: impl Fn(&Settings) -> Span + 'a) -> Self {
        self.contract.recovery_time = Box::new(time);
        self
    }

    /// The additional recovery time if a live node lacks this many decided slots when all faults heal. Default: none.
    pub fn catch_up_time(mut self, time: impl Fn(&Settings, u64) -> Span + 'a) -> Self {
        self.contract.catch_up_time = Box::new(time);
        self
    }

    /// How long a run continues after the cluster has recovered, so that clients and checks can see late effects of
    /// the faults. The run never exceeds the recovery time. Default: 1 s.
    pub fn time_after_recovery(mut self, time: impl Fn(&Settings) -> Span + 'a) -> Self {
        self.contract.time_after_recovery = Box::new(time);
        self
    }

    /// How often a run checks whether the cluster has recovered. A very large cluster takes millions of steps in the
    /// default of 50 ms, which is also the maximum.
    pub fn check_every(mut self, interval: Span) -> Self {
        self.contract.check_every = Some(interval);
        self
    }

    /// The shortest timer that the protocol sets regularly. Scenarios with too many steps are refused by it. Default:
    /// 1 ms.
    pub fn shortest_timer(mut self, timer: Span) -> Self {
        self.contract.shortest_timer = timer;
        self
    }

    pub(crate) fn members_of(&self, nodes: &Nodes<P>) -> Option<NodeSet> {
        self.members.and_then(|members| members(nodes))
    }

    pub(crate) fn makes_progress(&self, nodes: &Nodes<P>) -> bool {
        match self.can_make_progress {
            Some(can) => can(nodes),
            None => has_majority(self.members_of(nodes), nodes),
        }
    }
}

#[doc(hidden)]
impl<'a, P: Protocol> Description<'a, P> {
    /// Whether the nodes are in a state in which only a further request lets all of them catch up.
    pub fn awaits_requests(mut self, awaits: fn(&Nodes<P>) -> bool) -> Self {
        self.awaits_requests = Some(awaits);
        self
    }

    /// Clients may leave a long list for a new key, also beyond `clients.keys`.
    pub fn stores_any_key(mut self) -> Self {
        self.info.stores_any_key = true;
        self
    }

    /// The last kinds of message, which only some options cause. Random faults do not single them out.
    pub fn optional_kinds(mut self, kinds: &'static [&'static str]) -> Self {
        self.info.optional_kinds = kinds;
        self
    }

    /// The options that limit the wait for another node. The one that detects failures is first.
    pub fn timeouts(mut self, all: &[(&'static str, Span)]) -> Self {
        self.contract.timeouts = all.to_vec();
        self
    }

    /// Values of options that work together on any network, in round trips. A report suggests them if the network is
    /// too slow.
    pub fn timeouts_in_trips(mut self, all: &'static [TimeoutInTrips]) -> Self {
        self.contract.timeouts_in_trips = all;
        self
    }

    /// The most requests in one message and in flight, and the option that raises the latter. A comparison shows them.
    pub fn pipeline(mut self, per_message: u64, in_flight: u64, option: &'static str) -> Self {
        self.contract.pipeline = Some(Pipeline { per_message, in_flight, option });
        self
    }

    /// The services that faults can name, each with its node in a cluster of n nodes.
    pub fn hosts(mut self, hosts: impl Fn(u32) -> Vec<(String, NodeId)> + 'a) -> Self {
        self.contract.hosts = Box::new(hosts);
        self
    }

    /// Whether the servers can go on, if [`can_make_progress`](Self::can_make_progress) also needs nodes of clients.
    pub fn quorum(mut self, is_up: fn(&Nodes<P>) -> bool) -> Self {
        self.quorum = Some(is_up);
        self
    }

    /// The options give this number of nodes a state to start from. 0: all start empty.
    pub fn starts_from(mut self, nodes: usize, start: super::Start<P>) -> Self {
        if nodes > 0 {
            (self.contract.given_nodes, self.start) = (Some(nodes as u32), Some(start));
        }
        self
    }

    /// What is wrong with a written operation under these options, and what to write.
    pub fn checks_operations(mut self, validate: impl Fn(&str) -> Option<String> + 'a) -> Self {
        self.contract.validate_operation = Box::new(validate);
        self
    }

    /// The recovery time with these settings, for a protocol that contains this one.
    pub fn recovery_time_with(&self, settings: &Settings) -> Span {
        (self.contract.recovery_time)(settings)
    }
}

/// Whether a majority of the members is up. None: all nodes are members.
pub(crate) fn has_majority<P: Protocol>(members: Option<NodeSet>, nodes: &Nodes<P>) -> bool {
    let Some(members) = members else { return nodes.live().count() > nodes.len() / 2 };
    members.has_majority_in(nodes.live().map(|(machine, _)| nodes.identity(machine)).collect())
}

//! Which nodes are Byzantine, and in which way. Also twins: two machines under one identity.

use super::Cluster;
use super::targets::kinds_named;
use crate::environment::Environment;
use crate::fault::{About, FaultKind, Lie};
use crate::foreign::is_kind;
use crate::observe::Machine;
use crate::process::NodeId;
use crate::random::{Rng, Stream, key};
use crate::time::{Chance, Time};

/// One kind of Byzantine behaviour of one machine.
#[derive(Clone, Debug)]
pub(crate) struct Behaviour {
    number: u64,
    pub machine: Machine,
    kind: FaultKind,
    pub lie: Lie,
    /// The receivers that it concerns; all if the list is empty.
    to: Vec<NodeId>,
    /// The kinds of message that it concerns; all if the list is empty.
    pub kinds: Vec<usize>,
    pub rate: Chance,
    pub rng: Rng,
    /// Names the random streams of messages that several receivers get.
    pub key: u64,
    /// Whether it has changed a message or an answer.
    is_felt: bool,
}

impl Behaviour {
    /// Whether it concerns this kind of message.
    pub(crate) fn concerns(&self, kind: usize) -> bool {
        self.kinds.is_empty() || self.kinds.iter().any(|wanted| is_kind(*wanted, kind))
    }

    /// Lets a node that dawdles delay a message. Returns whether it did.
    pub(crate) fn delay(&mut self, leaves: &mut Time) -> bool {
        let Lie::Dawdle(by) = self.lie else { return false };
        let is_late = self.rng.chance(self.rate);
        if is_late {
            *leaves = *leaves + by.draw(&mut self.rng);
        }
        is_late
    }
}

/// Two machines under one identity, and the nodes and clients that each exchanges messages with.
#[derive(Clone, Debug)]
struct Pair {
    number: u64,
    identity: NodeId,
    copy: Machine,
    /// For each address: whether the original machine exchanges messages with it, and whether the copy does.
    touch: Vec<(bool, bool)>,
}

/// The Byzantine nodes and their behaviour.
#[derive(Clone, Debug, Default)]
pub(crate) struct ByzantineNodes {
    pub behaviours: Vec<Behaviour>,
    pairs: Vec<Pair>,
    /// All nodes that have ever been Byzantine, with the time when this began and the kind of fault that caused it.
    pub since: Vec<(NodeId, Time, FaultKind)>,
}

impl ByzantineNodes {
    /// Whether no node is Byzantine and no node has a copy.
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.behaviours.is_empty() && self.pairs.is_empty()
    }

    /// Whether a fault has made nodes lie, and they have not sent a wrong message so far.
    pub(crate) fn has_no_effect(&self, number: u64) -> bool {
        let mut of_fault =
            self.behaviours.iter().filter(|behaviour| behaviour.number == number).peekable();
        of_fault.peek().is_some() && of_fault.all(|behaviour| !behaviour.is_felt)
    }

    fn pair(&self, identity: NodeId) -> Option<&Pair> {
        self.pairs.iter().find(|pair| pair.identity == identity)
    }
}

impl dyn Cluster + '_ {
    pub(crate) fn becomes_byzantine(&mut self, node: NodeId, kind: FaultKind) {
        self.mark_byzantine(node);
        let env = self.env();
        if env.byzantine_nodes.since.iter().all(|(known, ..)| *known != node) {
            env.byzantine_nodes.since.push((node, env.now, kind));
        }
    }

    /// Makes nodes Byzantine.
    pub(super) fn begin_lie(
        &mut self,
        number: u64,
        nodes: &[NodeId],
        kind: FaultKind,
        lie: &Lie,
        about: &About,
        rng: &mut Rng,
    ) {
        // Find the receivers that the lie concerns. An empty list means all of them. So if no node has the role that
        // the fault names, use an address that does not exist.
        let to = if about.to.is_empty() {
            Vec::new()
        } else {
            self.view().find_group(&about.to, &[], rng).unwrap_or_else(|| vec![NodeId(u32::MAX)])
        };
        let kinds = kinds_named(self.env().kinds, &about.kinds).unwrap_or_default();

        // Each node gets its own copy of the behaviour, with its own random numbers.
        for node in nodes {
            self.becomes_byzantine(*node, kind);
            let behaviour = Behaviour {
                number,
                machine: node.0,
                kind,
                lie: lie.clone(),
                to: to.clone(),
                kinds: kinds.clone(),
                rate: about.rate,
                rng: Rng::named(rng.bits(), u64::from(node.0)),
                key: rng.bits(),
                is_felt: false,
            };
            self.env().byzantine_nodes.behaviours.push(behaviour);
        }
    }

    /// Creates a second copy of a node.
    pub(super) fn begin_twins(&mut self, number: u64, node: NodeId, rng: &mut Rng) {
        self.becomes_byzantine(node, FaultKind::Twins);
        let env = self.env();
        if env.byzantine_nodes.pair(node).is_some() {
            return;
        }

        // The copy is a machine of its own, with its own random numbers.
        let copy = env.node_streams.len() as Machine;
        let seed = rng.bits();
        env.node_streams.push(Rng::named(key(seed, Stream::Node), u64::from(copy)));
        env.disk_streams.push(Rng::named(key(seed, Stream::Disk), u64::from(copy)));

        // Each node and client exchanges messages with the original, with the copy, or with both.
        let touch = (0..env.settings.nodes + env.settings.clients)
            .map(|_| [(true, false), (false, true), (true, true)][rng.index(3)]);
        env.byzantine_nodes.pairs.push(Pair {
            number,
            identity: node,
            copy,
            touch: touch.collect(),
        });
        self.add_twin(node);
    }

    /// Ends the Byzantine behaviour that a fault caused, and stops the copies that it created.
    pub(super) fn end_lies(&mut self, number: u64) {
        let ByzantineNodes { behaviours, pairs, .. } = &mut self.env().byzantine_nodes;
        behaviours.retain(|behaviour| behaviour.number != number);
        for pair in pairs.extract_if(.., |pair| pair.number == number).collect::<Vec<_>>() {
            self.stop(pair.copy);
        }
    }
}

impl Environment {
    /// Passes on each behaviour of a machine that concerns this receiver. `apply` returns whether it had an effect.
    pub(crate) fn misbehave(
        &mut self,
        machine: Machine,
        to: NodeId,
        apply: &mut dyn FnMut(&mut Behaviour) -> bool,
    ) {
        for behaviour in &mut self.byzantine_nodes.behaviours {
            if behaviour.machine == machine
                && (behaviour.to.is_empty() || behaviour.to.contains(&to))
                && apply(behaviour)
            {
                behaviour.is_felt = true;
                self.fault_counts.count(behaviour.kind, self.now);
            }
        }
    }

    /// Whether a machine exchanges messages with this address. Only twins can be out of touch with one.
    pub(crate) fn is_in_touch(&self, machine: Machine, identity: NodeId, peer: NodeId) -> bool {
        self.machines_of(identity, peer).contains(&Some(machine))
    }

    /// The machines that receive a message for `to` from the address `from`.
    pub(crate) fn machines_of(&self, to: NodeId, from: NodeId) -> [Option<Machine>; 2] {
        let Some(pair) = self.byzantine_nodes.pair(to) else { return [Some(to.0), None] };
        let (first, copy) = pair.touch[self.network.address(from)];
        [first.then_some(to.0), copy.then_some(pair.copy)]
    }
}

//! The faults of one connection. They act where its segments arrive, as a proxy or a firewall in front of a machine
//! would. The *caller* is the end that has opened the connection.

use sim_core::fault::{Fault, FaultId, FaultKind, Lasts, Plan};
use sim_core::observe::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::{FaultStep, NodeId, Rng, Span, Time};
use sockets::tcp::SocketId;
use sockets::{Body, Packet, Segment};

/// What a caller sends this soon is the rest of its request, and no new attempt.
const REST_OF_REQUEST: Span = Span::millis(20);

#[derive(Clone, Copy)]
struct Planned {
    id: FaultId,
    kind: FaultKind,
    lasts: Span,
    longer: Span,
}

/// The message of a node for which a fault waits.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Awaited {
    Sent,
    SentOn(SocketId),
    /// Tests and clients have no crash points, so only the receiver can aim at their requests.
    IncomingRequest,
}

/// A fault that has occurred, and waits for a message.
struct Trap {
    fault: Planned,
    node: NodeId,
    awaited: Awaited,
    until: Time,
}

struct Hold {
    fault: Planned,
    from: NodeId,
    to: NodeId,
    connection: SocketId,
    since: Time,
    until: Time,
    /// The number of the caller's first segment that is no repetition.
    next_of_caller: u32,
    packets: Vec<Packet>,
}

/// What happens to a packet.
pub(crate) enum Fate {
    Arrives,
    /// It is the first packet of a hold, or a further one.
    Held(FaultId),
    Waits,
    /// The machine gets this packet instead, and answers the original with a reset.
    Reset(FaultId, Packet),
}

/// A hold that has ended.
pub(crate) struct Released {
    pub id: FaultId,
    pub from: NodeId,
    pub after: Span,
    pub packets: Vec<Packet>,
}

#[derive(Default)]
pub(crate) struct Connections {
    planned: Vec<Planned>,
    healed: Time,
    traps: Vec<Trap>,
    holds: Vec<Hold>,
    /// The faults that have occurred, but have met no message, or no process of their name.
    pub no_effect: Vec<(FaultId, FaultKind)>,
}

fn caller(segment: &Segment) -> SocketId {
    if segment.is_reply { segment.to } else { segment.from }
}

impl Connections {
    pub(crate) fn new(plan: &Plan, seed: u64) -> Connections {
        let mut planned = Vec::new();
        for fault in plan.faults.iter().filter(|fault| fault.fault.kind().is_of_connection()) {
            let rng =
                &mut Rng::named(seed, u64::from(fault.id.fault) << 32 | u64::from(fault.id.nth));
            let longer = match fault.fault {
                Fault::HoldConnection { longer: Some(longer), .. } => longer.draw(rng),
                _ => Span::ZERO,
            };
            let lasts = if let Lasts::For(lasts) = fault.lasts { lasts } else { Span(plan.heal.0) };
            planned.push(Planned { id: fault.id, kind: fault.fault.kind(), lasts, longer });
        }
        Connections { planned, healed: plan.heal, ..Connections::default() }
    }

    pub(crate) fn on_fault(&mut self, step: &FaultStep<'_>, awaited: &dyn Fn(NodeId) -> Awaited) {
        if step.phase != FaultPhase::Starts {
            return;
        }
        if step.kind.is_crash() {
            self.holds.retain(|hold| !step.hit.contains(&hold.to));
        }
        let Some(&fault) = self.planned.iter().find(|planned| planned.id == step.id) else {
            return;
        };
        let until = self.healed.min(step.at + fault.lasts);
        for &node in step.hit {
            let awaited = awaited(node);
            let until = if awaited == Awaited::IncomingRequest { self.healed } else { until };
            self.traps.push(Trap { fault, node, awaited, until });
        }
        self.no_effect.push((fault.id, fault.kind));
    }

    /// Decides what happens to a packet that reaches its machine: it arrives, is held, or turns into a reset.
    pub(crate) fn arrive(&mut self, [from, to]: [NodeId; 2], packet: &Packet, at: Time) -> Fate {
        let Packet::Tcp(segment) = packet else { return Fate::Arrives };
        let connection = caller(segment);

        // Queue the packet behind the held ones of its connection, which it must not overtake.
        if let Some(hold) = self.hold_at(to, segment) {
            hold.watch(segment, at);
            hold.packets.push(packet.clone());
            return Fate::Waits;
        }

        // Find the first trap, which is a fault that waits for a message, that this packet sets off.
        if packet.message().is_none() {
            return Fate::Arrives;
        }
        let is_awaited = |trap: &Trap| match trap.awaited {
            Awaited::Sent => trap.node == from,
            Awaited::SentOn(own) => trap.node == from && own == connection,
            Awaited::IncomingRequest => trap.node == to && !segment.is_reply,
        };
        let index = self.traps.iter().position(|trap| at < trap.until && is_awaited(trap));
        let Some(index) = index else { return Fate::Arrives };

        // Use up the trap, and record that its fault has had an effect.
        let Trap { fault, until, .. } = self.traps.remove(index);
        self.no_effect.retain(|(id, _)| *id != fault.id);
        if fault.kind == FaultKind::Reset {
            return Fate::Reset(fault.id, Packet::Tcp(Segment { body: Body::Reset, ..*segment }));
        }

        // Otherwise the fault is a hold, and this packet is its first one.
        let next_of_caller = if segment.is_reply { segment.ack } else { segment.number + 1 };
        let packets = vec![packet.clone()];
        self.holds.push(Hold {
            fault,
            from,
            to,
            connection,
            since: at,
            until,
            next_of_caller,
            packets,
        });
        Fate::Held(fault.id)
    }

    pub(crate) fn on_sent(&mut self, from: NodeId, packet: &Packet, at: Time) {
        if let Packet::Tcp(segment) = packet
            && let Some(hold) = self.hold_at(from, segment)
        {
            hold.watch(segment, at);
        }
    }

    /// The engine has also counted the faults that have met no message.
    pub(crate) fn count_only_effects(&self, outcome: &mut Outcome) {
        for (_, kind) in &self.no_effect {
            outcome.faults.counts.take_back(*kind);
            if let Some(count) = outcome.counts.get_mut("faults-struck") {
                *count = count.saturating_sub(1);
            }
        }
    }

    fn hold_at(&mut self, machine: NodeId, segment: &Segment) -> Option<&mut Hold> {
        self.holds.iter_mut().find(|hold| hold.to == machine && hold.connection == caller(segment))
    }

    /// When the next hold in front of this machine ends.
    pub(crate) fn next_release(&self, machine: NodeId) -> Option<Time> {
        self.holds.iter().filter(|hold| hold.to == machine).map(|hold| hold.until).min()
    }

    pub(crate) fn release(&mut self, machine: NodeId, at: Time) -> Option<Released> {
        let index = self.holds.iter().position(|hold| hold.to == machine && hold.until <= at)?;
        let Hold { fault, from, since, packets, .. } = self.holds.remove(index);
        Some(Released { id: fault.id, from, after: at.since(since), packets })
    }
}

impl Hold {
    /// Ends it if the caller gives up, or sends again.
    fn watch(&mut self, segment: &Segment, at: Time) {
        let is_new = segment.number >= self.next_of_caller;
        match segment.body {
            _ if segment.is_reply => return,
            Body::Reset => {}
            Body::Data(_) | Body::Close if is_new && at.since(self.since) > REST_OF_REQUEST => {}
            Body::Data(_) | Body::Close if is_new => {
                return self.next_of_caller = segment.number + 1;
            }
            _ => return,
        }
        self.until = self.until.min(at + self.fault.longer);
    }
}

//! Planted bugs that misread packets. They change a packet where it enters the server, so the rules of the protocol
//! need no code for them.

use super::bugs::Bug;
use super::message::Packet;
use super::{Phase, Zab};
use sim_core::{Context, NodeId, Service};

impl<S: Service> Zab<S> {
    /// Handles a packet as a server with planted bugs understands it.
    pub(super) fn misread(&mut self, from: NodeId, packet: &Packet<S>, ctx: &mut Context<Self>) {
        let bugs = self.bugs;
        match packet {
            Packet::Diff | Packet::Trunc { .. } | Packet::Snap(_)
                if bugs.on(Bug::EpochBeforeHistory) =>
            {
                self.enter_epoch(self.accepted_epoch, ctx);
            }
            Packet::Trunc { .. } if bugs.on(Bug::NoTruncUncommitted) => {
                return self.handle(from, &Packet::Diff, ctx);
            }
            Packet::Proposal(txn)
                if bugs.on(Bug::CommittedlogHole) && self.phase == Phase::AwaitingUpToDate =>
            {
                self.left_out.insert(txn.zxid);
            }
            _ => {}
        }
        self.handle(from, packet, ctx);
    }

    /// Handles a packet of a closed connection.
    pub(super) fn misread_late(&mut self, packet: &Packet<S>, ctx: &mut Context<Self>) {
        if let Packet::Proposal(txn) = packet
            && self.bugs.on(Bug::LateProposalLogged)
        {
            self.append(txn.clone(), ctx);
        }
    }
}

//! What a machine keeps when only its programs are killed: its uptime and its closed connections.

use crate::launch::tape::{self, Taped};
use sim_core::sorted::VecMap;
use sim_core::{NodeId, Time};
use sockets::Packet;
use sockets::tcp::Tcp;

#[derive(Default)]
pub(crate) struct Incarnations {
    /// For each machine that has run: when it last started after a power cut, and its uptime then.
    boots: VecMap<NodeId, Option<(Time, u64)>>,
    /// The connections of the machines that were killed, until their restart.
    killed: VecMap<NodeId, Tcp>,
}

impl Incarnations {
    /// Prepares a new machine. `uptime` is asked only after a power cut.
    pub(crate) fn begin(
        &mut self,
        id: NodeId,
        machine: &Taped,
        now: Time,
        uptime: impl FnOnce() -> u64,
    ) {
        match self.killed.remove(&id) {
            Some(connections) => machine.inherit(connections),
            None => {
                _ = self.boots.insert(id, self.boots.contains_key(&id).then(|| (now, uptime())))
            }
        }
        if let Some((at, uptime)) = self.boots[&id] {
            machine.set_uptime(at.0, uptime);
        }
    }

    /// Returns the last packets of the machine.
    pub(crate) fn kill(&mut self, id: NodeId, machine: &Taped) -> Vec<(NodeId, Packet)> {
        let Some((connections, packets)) = machine.remains() else { return Vec::new() };
        self.killed.insert(id, connections);
        packets
    }

    /// The answer to a packet for a killed machine.
    pub(crate) fn answer(&mut self, packet: &Packet) -> Option<Packet> {
        let answer = self.killed.values_mut().find_map(|machine| machine.receive_abandoned(packet));
        answer.inspect(|_| tape::mark(packet)).unwrap_or_else(|| packet.reset())
    }
}

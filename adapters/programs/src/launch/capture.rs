//! Records the packets between the machines of a run as a pcap file.

mod frames;

use crate::session::worker;
use frames::Frames;
use pcap_file::pcap::{PcapHeader, PcapPacket, PcapTsResolution, PcapWriter};
use pcap_file::{DataLink, Endianness};
use sim_core::NodeId;
use sockets::{Body, Packet};
use std::io;
use std::time::Duration;

/// A packet with its time in nanoseconds since 1970, its sender and its receiver.
pub(crate) type Captured = (u64, [NodeId; 2], Packet);

const UNKNOWN: u64 = 0;

/// Calls `run`, and returns the packets of its servers and clients as the bytes of a pcap file.
///
/// # Errors
///
/// If a packet or its time does not fit into the format.
pub fn capture_packets(run: &dyn Fn()) -> io::Result<Vec<u8>> {
    worker().packets.replace(Some(Vec::new()));
    run();
    let packets = worker().packets.take().unwrap_or_default();
    let header = PcapHeader {
        datalink: DataLink::RAW,
        ts_resolution: PcapTsResolution::NanoSecond,
        endianness: Endianness::Little,
        ..PcapHeader::default()
    };
    let mut file = PcapWriter::with_header(Vec::new(), header).map_err(io::Error::other)?;
    let mut frames = Frames::default();
    for (time, machines, packet) in packets {
        let Some(frame) = frames.encode(machines, &packet)? else { continue };
        let record = PcapPacket::new(Duration::from_nanos(time), frame.len() as u32, frame);
        file.write_packet(&record.map_err(io::Error::other)?).map_err(io::Error::other)?;
    }
    Ok(file.into_inner())
}

/// A seed can run twice, to show that it repeats.
pub(crate) fn start_run() {
    worker().packets.borrow_mut().iter_mut().for_each(Vec::clear);
}

/// Packets are recorded when they are sent, so the file also has those that the network loses.
pub(crate) fn on_sent(time: u64, from: NodeId, packets: &[(NodeId, Packet)]) {
    for (to, packet) in packets.iter().filter(|(_, packet)| !is_reset(packet)) {
        record(time, [from, *to], packet);
    }
}

/// The last packets of killed programs get their time from the fault that follows.
pub(crate) fn on_killed(from: NodeId, packets: &[(NodeId, Packet)]) {
    on_sent(UNKNOWN, from, packets);
}

pub(crate) fn on_fault(time: u64) {
    let worker = worker();
    let packets = &mut *worker.packets.borrow_mut();
    let newest = packets.iter_mut().flatten().rev();
    newest.take_while(|record| record.0 == UNKNOWN).for_each(|record| record.0 = time);
}

/// A reset is recorded when it arrives: the world sends those of a killed process, which has no turn.
pub(crate) fn on_arrived(time: u64, machines: [NodeId; 2], packet: &Packet) {
    if is_reset(packet) {
        record(time, machines, packet);
    }
}

fn is_reset(packet: &Packet) -> bool {
    matches!(packet, Packet::Tcp(segment) if segment.body == Body::Reset)
}

fn record(time: u64, machines: [NodeId; 2], packet: &Packet) {
    let worker = worker();
    let packets = &mut *worker.packets.borrow_mut();
    if let Some(packets) = packets {
        packets.push((time, machines, packet.clone()));
    }
}

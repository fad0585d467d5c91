//! Turns simulated packets into IPv4 packets. Each fits into one: sockets split a long write into segments of 16 KiB.

use etherparse::{PacketBuilder, TcpHeader, TcpOptionElement};
use sim_core::sorted::VecMap;
use sim_core::{NodeId, Rng};
use sockets::address::ip_of;
use sockets::tcp::SocketId;
use sockets::{Body, Endpoint, Packet, Segment};
use std::io;

const TIME_TO_LIVE: u8 = 64;
/// The window is constant, and larger than the simulated one, so that it never looks full.
const SYN_OPTIONS: [TcpOptionElement; 3] = [
    TcpOptionElement::MaximumSegmentSize(16 << 10),
    TcpOptionElement::Noop,
    TcpOptionElement::WindowScale(3),
];

type Socket = (NodeId, SocketId);

#[derive(Default)]
pub(crate) struct Frames {
    /// The port of each socket that has connected. Only its first segment has it.
    ports: VecMap<Socket, u16>,
    /// For the two ends of a connection: the last socket that has connected between them.
    newest: VecMap<[Endpoint; 2], Socket>,
    /// The simulation counts segments, and TCP bytes. This is the sequence number of each segment that a socket has
    /// sent, and that of its next one.
    numbers: VecMap<Socket, Vec<u32>>,
}

impl Frames {
    /// The packets of a socket must come in the order in which it sent them.
    pub(crate) fn encode(
        &mut self,
        [from, to]: [NodeId; 2],
        packet: &Packet,
    ) -> io::Result<Option<Vec<u8>>> {
        let ip = PacketBuilder::ipv4(ip_of(from).octets(), ip_of(to).octets(), TIME_TO_LIVE);
        let payload = packet.message().map_or(&[][..], |message| message.bytes);
        let mut frame = Vec::new();
        let written = match packet {
            Packet::Tcp(segment) => {
                let header = self.header((from, segment.from), (to, segment.to), segment);
                let Some(header) = header else { return Ok(None) };
                ip.tcp_header(header).write(&mut frame, payload)
            }
            Packet::Udp(datagram) => {
                ip.udp(datagram.from_port, datagram.to_port).write(&mut frame, payload)
            }
            // The datagrams of servers do not ask for one.
            Packet::Refusal(_) => return Ok(None),
        };
        written.map(|()| Some(frame)).map_err(io::Error::other)
    }

    /// Builds the TCP header of a segment. Returns None for a late segment of a connection whose ports a newer one
    /// has: Wireshark would mix the two.
    fn header(&mut self, from: Socket, to: Socket, segment: &Segment) -> Option<TcpHeader> {
        let port = self.find_client_port(from, to, segment)?;

        // Fill in the ports, the sequence number and the flags.
        let (source, target) =
            if segment.is_reply { (segment.port, port) } else { (port, segment.port) };
        let mut header =
            TcpHeader::new(source, target, self.sequence_number(from, segment), u16::MAX);
        match segment.body {
            Body::Connect { .. } | Body::Accept => {
                header.syn = true;
                header.set_options(&SYN_OPTIONS).expect("three options fit");
            }
            Body::Data(_) => header.psh = true,
            Body::Close => header.fin = true,
            Body::Reset => (header.rst, header.window_size) = (true, 0),
            Body::Ack | Body::Window(_) => {}
        }

        // Acknowledge what the sender has received. The refusal of a connection comes from no socket, and
        // acknowledges only the SYN.
        let is_refusal = segment.from == 0;
        let received = if is_refusal { 1 } else { segment.ack as usize };
        if received > 0
            && let Some(next) = self.numbers.get(&to).and_then(|all| all.get(received))
        {
            header.ack = true;
            header.acknowledgment_number = *next;
        }
        Some(header)
    }

    /// Returns the port of the client of a segment's connection, unless a newer connection has the same ports.
    fn find_client_port(&mut self, from: Socket, to: Socket, segment: &Segment) -> Option<u16> {
        let (client, server) = if segment.is_reply { (to, from) } else { (from, to) };
        let ends = |port| [(client.0, port), (server.0, segment.port)];

        // Remember the port, because only the first segment of a connection has it.
        if let Body::Connect { from_port, .. } = segment.body {
            let is_new = self.ports.insert(client, from_port).is_none();
            if is_new {
                self.newest.insert(ends(from_port), client);
            }
        }

        let port = *self.ports.get(&client)?;
        if self.newest[&ends(port)] == client { Some(port) } else { None }
    }

    fn sequence_number(&mut self, from: Socket, segment: &Segment) -> u32 {
        // Wireshark tells two connections with the same ports apart by their first numbers.
        let first =
            || if segment.from == 0 { 0 } else { Rng::named(segment.from, 0).bits() as u32 };
        let numbers = self.numbers.entry(from).or_insert_with(|| vec![first()]);
        let sent = numbers.len() - 1;
        let index = segment.number as usize;
        let length = match &segment.body {
            Body::Ack | Body::Reset => return numbers[sent],
            Body::Window(_) => 0,
            Body::Connect { .. } | Body::Accept | Body::Close => 1,
            Body::Data(bytes) => bytes.0.len() as u32,
        };
        if index >= sent {
            numbers.push(numbers[sent].wrapping_add(length));
        }
        numbers[if length == 0 { sent } else { index.min(sent) }]
    }
}

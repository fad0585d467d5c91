//! `--export pcap`, with the packets of `loads/traffic.py`.

use crate::sandbox::Room;
use crate::{Test, has, room_with, tests};
use etherparse::{Ipv4Header, TcpHeader, UdpHeader, ip_number};
use pcap_file::pcap::PcapParser;

pub fn all() -> Vec<Test> {
    tests![
        NativePython a_capture_has_handshakes_retransmissions_resets_and_datagrams,
        Nothing only_servers_have_a_capture,
    ]
}

const SCENARIO: &str = r#"
title    = "A test"
protocol = "server"
nodes    = 2
duration = "5s"
seeds    = 1
clients  = { count = 0 }
server   = { bin = "traffic.py" }
faults   = [
    { at = "1s", cut = "n2 > n1", for = "1s" },
    { at = "4s", crash = { nodes = "n1", disk = "kept" }, for = "100ms" },
]
"#;

/// The TCP segments of a file, and the lengths of its datagrams. It checks all checksums and times.
fn read(file: &[u8]) -> (Vec<(TcpHeader, Vec<u8>)>, Vec<usize>) {
    const YEAR_2025: u64 = 1_735_689_600;
    let (mut rest, parser) = PcapParser::new(file).unwrap();
    let (mut segments, mut datagrams, mut times) = (Vec::new(), Vec::new(), Vec::new());
    while !rest.is_empty() {
        let packet;
        (rest, packet) = parser.next_packet(rest).unwrap();
        times.push(packet.timestamp());
        let (ip, inner) = Ipv4Header::from_slice(packet.data()).unwrap();
        assert_eq!(ip.header_checksum, ip.calc_header_checksum());
        if ip.protocol == ip_number::UDP {
            let (udp, payload) = UdpHeader::from_slice(inner).unwrap();
            assert_eq!(Ok(udp.checksum), udp.calc_checksum_ipv4(&ip, payload));
            assert_eq!([ip.source, ip.destination], [[10, 0, 0, 2], [10, 0, 0, 1]]);
            datagrams.push(payload.len());
        } else {
            let (tcp, payload) = TcpHeader::from_slice(inner).unwrap();
            assert_eq!(Ok(tcp.checksum), tcp.calc_checksum_ipv4(&ip, payload));
            segments.push((tcp, payload.to_vec()));
        }
    }
    assert!(times.is_sorted());
    assert_eq!(times.last().unwrap().as_secs(), YEAR_2025 + 4);
    (segments, datagrams)
}

fn a_capture_has_handshakes_retransmissions_resets_and_datagrams() {
    let room = room_with("tests/programs/loads");
    room.write("s.toml", SCENARIO);
    let said = room.run("--allow traffic.py run s.toml --export pcap=run.pcap");
    let (segments, datagrams) = read(&std::fs::read(room.path("run.pcap")).expect(&said.err));
    assert_eq!(datagrams, [65_507]);

    let headers = Vec::from_iter(segments.iter().map(|(header, _)| header));
    let [refused, refusal, syn, syn_ack, ack, .., last_fin, last_ack] = headers[..] else {
        panic!("{headers:?}")
    };
    let fin = *headers.iter().find(|header| header.fin).unwrap();
    for (first, answer) in
        [(refused, refusal), (syn, syn_ack), (syn_ack, ack), (fin, last_fin), (last_fin, last_ack)]
    {
        assert!((first.syn || first.fin) && answer.ack);
        assert_eq!(answer.acknowledgment_number, first.sequence_number.wrapping_add(1));
        assert_eq!(answer.destination_port, first.source_port);
    }
    assert!(refusal.rst && last_fin.fin && !syn.ack);
    assert_eq!(last_fin.sequence_number, ack.acknowledgment_number);

    let index =
        |header: &TcpHeader| header.sequence_number.wrapping_sub(ack.sequence_number) as usize;
    let (mut stream, mut sent) = (vec![0; index(fin)], 0);
    for (header, payload) in segments.iter().filter(|(_, payload)| !payload.is_empty()) {
        stream[index(header)..][..payload.len()].copy_from_slice(payload);
        sent += payload.len();
    }
    assert!(stream == Vec::from_iter(0..250).repeat(1_600));
    assert!(sent > stream.len(), "the cut causes retransmissions");
}

fn only_servers_have_a_capture() {
    let said = Room::new().run("run raft/minority-leader --export pcap=run.pcap").ended(2);
    has(&said.err, &["only for unmodified programs", "`raft`"]);
}

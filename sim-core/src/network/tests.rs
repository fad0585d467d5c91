//! Tests of what the network does to single messages, and of how it identifies them.

use super::*;
use crate::settings::{Delay, NetworkSettings};

fn sent(from: usize, to: usize, now: Time) -> Sent {
    Sent { from, to, now, leaves: now, size: 100, kind: Some(0), is_unique: false }
}

fn network(change: impl FnOnce(&mut NetworkSettings)) -> Network {
    let mut settings = Settings { nodes: 5, clients: 2, ..Settings::default() };
    change(&mut settings.network);
    Network::new(&settings, 7)
}

fn arrivals(network: &mut Network, count: usize) -> Vec<Fate> {
    let mut fired = FaultCounts::default();
    (0..count).map(|_| network.fate(sent(0, 1, Time::ZERO), &mut fired)).collect()
}

#[test]
fn ordered_datagrams_keep_their_order_and_are_lost_in_a_cut() {
    let arrivals = |transport, is_cut| {
        let mut network = network(|n| n.transport = transport);
        if is_cut {
            network.add_fault(1, LinkSet::All.into(), LinkFault::Cut);
        }
        let arrival = |number: u64| {
            let (now, size, kind) = (Time(number * 1_000), 10, None);
            let sent = Sent { from: 0, to: 1, now, leaves: now, size, kind, is_unique: false };
            match network.fate(sent, &mut FaultCounts::default()) {
                Fate::Arrives { at, .. } => Some(at),
                Fate::Lost(_) => None,
            }
        };
        Vec::from_iter((0..100).filter_map(arrival))
    };
    let ordered = arrivals(Transport::Ordered, false);
    assert!(ordered.len() == 100 && ordered.is_sorted());
    assert!(!arrivals(Transport::Datagram, false).is_sorted());
    assert_eq!(arrivals(Transport::Ordered, true), []);
}

#[test]
fn messages_on_one_link_change_nothing_on_another() {
    let (mut quiet, mut busy) = (network(|_| {}), network(|_| {}));
    for _ in 0..100 {
        busy.fate(sent(2, 3, Time::ZERO), &mut FaultCounts::default());
    }
    assert_eq!(arrivals(&mut quiet, 10), arrivals(&mut busy, 10));
}

#[test]
fn a_log_normal_delay_has_the_requested_quantiles() {
    let mut network = network(|n| {
        n.delay = Delay::LogNormal(crate::settings::LogNormal {
            median: Span::millis(2),
            p99: Span::millis(20),
        });
    });
    let mut delays: Vec<u64> = arrivals(&mut network, 20_000)
        .into_iter()
        .map(|fate| match fate {
            Fate::Arrives { at, .. } => at.0,
            Fate::Lost(_) => unreachable!("nothing is lost here"),
        })
        .collect();
    delays.sort_unstable();
    let near = |got: u64, want: u64| got > want * 9 / 10 && got < want * 11 / 10;
    assert!(near(delays[10_000], 2_000_000), "median {}", delays[10_000]);
    assert!(near(delays[19_800], 20_000_000), "p99 {}", delays[19_800]);
}

#[test]
fn a_stream_keeps_its_order_and_loses_nothing() {
    let mut network = network(|n| {
        n.transport = Transport::Stream;
        n.loss = Chance::percent(30);
    });
    let mut last = Time::ZERO;
    for fate in arrivals(&mut network, 500) {
        let Fate::Arrives { at, again: None } = fate else { panic!("{fate:?}") };
        assert!(at > last);
        last = at;
    }
}

/// A second network without probabilities and faults replays the recorded disturbances of the first one.
#[test]
fn recorded_disturbances_can_be_replayed() {
    for transport in [Transport::Datagram, Transport::Stream] {
        let mut wild = network(|n| {
            n.transport = transport;
            (n.loss, n.corrupt) = (Chance::percent(20), Chance::percent(10));
            (n.duplicate, n.reorder) = (Chance::percent(10), Chance::percent(10));
        });
        // The delays of these two faults can be 0. They count as faults and are recorded anyway.
        let by = SpanRange { from: Span::ZERO, to: Span(2) };
        wild.add_fault(1, LinkSet::All.into(), LinkFault::Delay(by));
        wild.add_fault(2, LinkSet::All.into(), LinkFault::Delay(by));
        wild.add_fault(3, LinkSet::All.into(), LinkFault::Reorder(Chance::percent(50), by));
        let late = SpanRange::millis(200, 300);
        wild.add_fault(
            4,
            LinkSet::All.into(),
            LinkFault::Duplicate(Chance::percent(5), Some(late)),
        );
        wild.write_out();
        let mut fired = FaultCounts::default();
        let send = |network: &mut Network, fired: &mut FaultCounts| {
            let links = [(0, 1), (1, 0), (0, 5), (6, 2)];
            // Several messages are sent at each instant.
            let all = (0..400).map(|i| (links[i % 4], Time(i as u64 / 12 * 1_000_000)));
            all.map(|((from, to), at)| network.fate(sent(from, to, at), fired)).collect::<Vec<_>>()
        };
        let fates = send(&mut wild, &mut fired);
        assert!(wild.written().len() > 300);
        let mut tame = network(|n| n.transport = transport);
        tame.disturb(wild.written());
        tame.write_out();
        let mut again = FaultCounts::default();
        assert_eq!(send(&mut tame, &mut again), fates);
        assert_eq!(again, fired);
        assert_eq!(tame.written(), wild.written());
    }
}

/// An entry still finds its message if there are fewer messages on the link. If the message itself is missing, the
/// next one replaces it.
#[test]
fn a_disturbance_finds_its_message_by_time() {
    let at = |ms: u64| Time(ms * 1_000_000);
    let lost = |ms, nth| Disturbance {
        from: NodeId(0),
        to: NodeId(1),
        at: at(ms),
        nth,
        what: Trouble::Lost,
    };
    let losses = |times: &[u64]| {
        let mut network = network(|_| {});
        network.disturb(&[lost(7, 2), lost(3, 1)]);
        let fate = |ms: &u64| network.fate(sent(0, 1, at(*ms)), &mut FaultCounts::default());
        let is_lost = |fate: Fate| matches!(fate, Fate::Lost(LostTo::Chance));
        times.iter().map(fate).map(is_lost).collect::<Vec<bool>>()
    };
    assert_eq!(losses(&[1, 2, 3, 4, 7, 7, 7]), [false, false, true, false, false, true, false]);
    assert_eq!(losses(&[3, 7, 7]), [true, false, true]);
    assert_eq!(losses(&[1, 5, 8, 9, 9]), [false, true, false, true, false]);
}

#[test]
fn disturbances_on_unknown_links_are_ignored() {
    let mut network = network(|_| {});
    let lost = |from, to| Disturbance { from, to, at: Time::ZERO, nth: 1, what: Trouble::Lost };
    network.disturb(&[lost(NodeId(9), NodeId(0)), lost(NodeId(0), NodeId::client(2))]);
    assert!(network.plain);
    network.disturb(&[lost(NodeId(0), NodeId::client(1))]);
    assert_eq!(
        network.fate(sent(0, 6, Time::ZERO), &mut FaultCounts::default()),
        Fate::Lost(LostTo::Chance)
    );
}

#[test]
fn a_bridge_reaches_both_sides_and_a_one_way_cut_blocks_one_direction() {
    let mut network = network(|_| {});
    let side = |nodes: &[usize]| AddressSet::of(nodes.iter().copied());
    let groups = vec![side(&[0, 1, 2]), side(&[2, 3, 4])];
    network.add_fault(1, LinkSet::Between { groups, one_way: false }.into(), LinkFault::Cut);
    assert!(network.is_cut(0, 3) && network.is_cut(4, 1));
    assert!(!network.is_cut(0, 2) && !network.is_cut(2, 4) && !network.is_cut(5, 0));
    network.remove_fault(1);
    let groups = vec![side(&[0]), side(&[1])];
    network.add_fault(2, LinkSet::Between { groups, one_way: true }.into(), LinkFault::Cut);
    assert!(network.is_cut(0, 1) && !network.is_cut(1, 0));
}

#[test]
fn bandwidth_makes_messages_queue() {
    let mut network = network(|n| {
        n.bandwidth = Some(100_000);
        n.delay = Delay::Uniform(SpanRange::exactly(Span::ZERO));
    });
    let at: Vec<Fate> = arrivals(&mut network, 3);
    let arrives = |ms: u64| Fate::Arrives { at: Time(ms * 1_000_000), again: None };
    assert_eq!(at, [arrives(1), arrives(2), arrives(3)]);
}

/// A fault on some kinds of message affects neither other kinds nor messages of clients.
#[test]
fn a_fault_can_affect_only_some_kinds_of_message() {
    let mut network = network(|_| {});
    let votes = Traffic { links: LinkSet::All, kinds: Some(vec![3]) };
    network.add_fault(1, votes, LinkFault::Loss(Chance::ALWAYS));
    let mut is_lost = |kind| {
        let fate =
            network.fate(Sent { kind, ..sent(0, 1, Time::ZERO) }, &mut FaultCounts::default());
        fate == Fate::Lost(LostTo::Chance)
    };
    assert_eq!([Some(2), Some(3), None].map(&mut is_lost), [false, true, false]);
}

/// The copy arrives before all faults have healed. The original arrives as if there were no fault.
#[test]
fn a_copy_can_arrive_much_later() {
    let at = |ms: u64| Time(ms * 1_000_000);
    let again = |sent_at: Time| {
        let mut calm = network(|_| {});
        let Fate::Arrives { at: first, .. } =
            calm.fate(sent(0, 1, sent_at), &mut FaultCounts::default())
        else {
            unreachable!("nothing is lost here")
        };
        let mut network = network(|_| {}).healing_at(Some(at(10_000)));
        let by = Some(SpanRange::millis(3_000, 3_000));
        network.add_fault(1, LinkSet::All.into(), LinkFault::Duplicate(Chance::ALWAYS, by));
        let mut fired = FaultCounts::default();
        let fate = network.fate(sent(0, 1, sent_at), &mut fired);
        let Fate::Arrives { at, again: Some(again) } = fate else { panic!("{fate:?}") };
        assert_eq!(at, first);
        assert_eq!([FaultKind::Duplicate, FaultKind::Delay].map(|kind| fired.of(kind)), [1, 1]);
        again - at
    };
    assert_eq!(again(at(1_000)), Span::secs(3));
    assert_eq!(again(at(9_000)), Span::secs(1));
}

/// A stream sends a lost message again, possibly after all faults have healed. Faults do not delay it any more
/// then.
#[test]
fn faults_do_not_delay_messages_that_are_sent_again_after_they_healed() {
    let heal = Time(12_000_000_000);
    let mut network = network(|n| n.transport = Transport::Stream).healing_at(Some(heal));
    network.add_fault(1, LinkSet::All.into(), LinkFault::Loss(Chance::ALWAYS));
    network.add_fault(2, LinkSet::All.into(), LinkFault::Delay(SpanRange::millis(5_000, 5_000)));
    let fate = network.fate(sent(0, 1, Time(6_700_000_000)), &mut FaultCounts::default());
    let Fate::Arrives { at, .. } = fate else { panic!("{fate:?}") };
    assert!(heal < at && at < heal + Span::millis(500), "{at}");
}

/// Recorded delays end when all faults heal, however many there are for one message.
#[test]
fn recorded_delays_end_when_all_faults_heal() {
    let heal = Time(12_000_000_000);
    let (from, to, at) = (NodeId(0), NodeId(1), Time(1_000_000_000));
    let late = |by| Disturbance { from, to, at, nth: 1, what: Trouble::Late(Span::secs(by)) };
    for transport in [Transport::Datagram, Transport::Stream] {
        let network = network(|n| n.transport = transport).healing_at(Some(heal));
        let mut network = network.disturbed_by(&[late(9), late(8)]);
        let fate = network.fate(sent(0, 1, at), &mut FaultCounts::default());
        let Fate::Arrives { at, .. } = fate else { panic!("{fate:?}") };
        assert!(heal < at && at < heal + Span::millis(500), "{transport:?}: {at}");
    }
}

#[test]
fn the_delay_of_a_kind_replaces_that_of_the_network() {
    let exactly = |millis| Delay::Uniform(SpanRange::exactly(Span::millis(millis)));
    let delay = exactly(5).with_kind("fast", &exactly(1)).expect("one kind");
    let delay = delay.with_kind("slow", &exactly(70)).expect("two kinds");
    for duplicate in [Chance::NEVER, Chance::ALWAYS] {
        let mut network = network(|n| (n.delay, n.duplicate) = (delay, duplicate))
            .with_kinds(&delay, KindNames::named(&["slow", "other", "fast"]));
        assert_eq!(network.arrival(0, 1, Time::ZERO), None, "the short way ignores the kind");
        for (kind, millis) in [(Some(0), 70), (Some(1), 5), (Some(2), 1), (None, 5)] {
            let mut fired = FaultCounts::default();
            let fate = network.fate(Sent { kind, ..sent(0, 1, Time::ZERO) }, &mut fired);
            let at = Time::ZERO + Span::millis(millis);
            let again = (duplicate == Chance::ALWAYS).then(|| at + Span::millis(millis));
            assert_eq!(fate, Fate::Arrives { at, again });
            assert_eq!(fired.of(FaultKind::Delay), 0, "it is no fault");
        }
    }
}

#[test]
fn at_most_eight_kinds_have_their_own_delay() {
    let add = |all: Delay, kind: u8| all.with_kind(&kind.to_string(), &Delay::default());
    let full = (0..8).try_fold(Delay::default(), add).expect("eight kinds");
    assert_eq!(add(full, 7), Ok(full));
    assert!(add(full, 8).is_err_and(|error| error.contains("at most 8 kinds")));
    assert!(full.of_others().with_kind(&"x".repeat(49), &full).is_err());
}

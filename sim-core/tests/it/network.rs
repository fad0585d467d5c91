//! Links: cuts, streams, and drivers that choose which message arrives.

use crate::puppet::Act::{Broadcast, Send, Set};
use crate::puppet::Cue::{Boot, Hear, Timer};
use crate::puppet::{Act, Line, Notes, Stage, about, ms, n};
use sim_core::drive::timed;
use sim_core::fault::{DiskLoss, Fault, Links, Sides, Target};
use sim_core::settings::{Delay, Transport};
use sim_core::world::Event;
use sim_core::{Chance, Span, SpanRange};

fn cut(one_way: bool) -> Fault {
    let groups = vec![vec![n(1)], vec![Target::Rest]];
    Fault::Cut { sides: Sides { groups, one_way } }
}

/// n1 sends 1 at once, and then 2, 3 and 4: the first after 3 ms, the others every 4 ms.
fn talk() -> Vec<Line> {
    let mut lines = vec![Line(1, Boot, vec![Send(2, 1), Set(2, 3), Set(3, 7), Set(4, 11)])];
    lines.extend((2..5).map(|word| Line(1, Timer(word), vec![Send(2, word.into())])));
    lines
}

#[test]
fn a_cut_loses_new_datagrams_and_those_on_their_way() {
    let notes = Stage::new(2, &talk()).fault(2, 8, cut(false)).play();
    assert_eq!(about(&notes, "n2"), ["1ms n2 hears 1", "12ms n2 hears 4"]);
    assert_eq!(notes.iter().filter(|line| line.ends_with("lost n1 -> n2")).count(), 2);
    let mut slow = Stage::new(2, &talk()).fault(2, 3, cut(false));
    slow.settings.network.delay = Delay::Uniform(SpanRange::exactly(Span::millis(3)));
    let heard = about(&slow.play(), "n2");
    assert_eq!(heard, ["10ms n2 hears 3", "14ms n2 hears 4"], "1 was on its way at 3 ms");
}

#[test]
fn a_stream_delivers_in_order_after_a_cut_has_healed() {
    let mut stage = Stage::new(2, &talk()).fault(2, 8, cut(false));
    stage.settings.network.transport = Transport::Stream;
    let notes = stage.play();
    let heard = ["1ms n2 hears 1", "11ms n2 hears 2", "11.000001ms n2 hears 3", "12ms n2 hears 4"];
    assert_eq!(about(&notes, "n2"), heard);
}

#[test]
fn a_hold_keeps_new_messages_and_those_on_their_way_until_the_last_one_heals() {
    let hold = |from| {
        let sides = Sides { groups: vec![vec![n(from)], vec![Target::Rest]], one_way: true };
        Fault::Hold { links: Links::Between(sides) }
    };
    for transport in [Transport::Datagram, Transport::Stream] {
        let mut stage =
            Stage::new(2, &talk()).fault(2, 5, hold(1)).fault(4, 8, hold(1)).fault(1, 50, hold(2));
        stage.settings.network.delay = Delay::Uniform(SpanRange::exactly(Span::millis(3)));
        stage.settings.network.transport = transport;
        let heard = ["12ms n2 hears 1", "12ms n2 hears 2", "12ms n2 hears 3", "14ms n2 hears 4"];
        let notes = about(&stage.play(), "n2");
        assert_eq!(Vec::from_iter(notes.iter().filter(|line| line.contains("hears"))), heard);
    }
}

#[test]
fn messages_on_a_stream_arrive_in_order() {
    let acts: Vec<Act> = (1..=50).map(|word| Send(2, word)).collect();
    let mut stage = Stage::new(2, &[Line(1, Boot, acts)]);
    stage.settings.network.delay = Delay::Uniform(SpanRange::millis(1, 90));
    let order = |stage: &Stage| -> Vec<u32> {
        let words = about(&stage.play(), "n2").into_iter();
        words.map(|line| line.rsplit(' ').next().and_then(|w| w.parse().ok()).unwrap()).collect()
    };
    let sent: Vec<u32> = (1..=50).collect();
    let mut datagrams = order(&stage);
    assert_ne!(datagrams, sent);
    datagrams.sort_unstable();
    assert_eq!(datagrams, sent);
    stage.settings.network.transport = Transport::Stream;
    assert_eq!(order(&stage), sent);
}

#[test]
fn delayed_messages_arrive_when_all_faults_have_healed() {
    let by = SpanRange::exactly(Span::secs(5));
    let slow = Fault::Delay { of: Links::All.into(), by };
    let lossy = Fault::Loss { of: Links::All.into(), rate: Chance::percent(99) };
    let faults = [vec![slow.clone(), slow.clone()], vec![lossy]];
    for (transport, faults) in [Transport::Datagram, Transport::Stream].into_iter().zip(faults) {
        let mut stage = Stage::new(2, &talk());
        for fault in faults {
            stage = stage.fault(1, 0, fault);
        }
        stage.settings.network.transport = transport;
        stage.plan.heal = ms(300);
        let heard = about(&stage.play(), "n2");
        assert_eq!(heard.len(), 4, "{heard:?}");
        // The stream sends again at 200 ms, which is lost too, and then at 600 ms, when all faults have healed.
        let last = if transport == Transport::Datagram { "301ms" } else { "612" };
        assert!(heard[3].starts_with(last), "{heard:?}");
    }
    // If faults never heal, the delay is not limited.
    let stage = Stage::new(2, &talk()).fault(1, 0, slow);
    assert_eq!(about(&stage.play(), "n2"), ["1ms n2 hears 1"]);
}

#[test]
fn a_crash_breaks_streams_but_datagrams_on_their_way_arrive() {
    let lines = [Line(1, Boot, vec![Send(2, 7)])];
    let crash = Fault::Crash { nodes: vec![n(1)], disk: DiskLoss::Synced };
    let mut stage = Stage::new(2, &lines).fault(2, 0, crash);
    stage.settings.network.delay = Delay::Uniform(SpanRange::exactly(Span::millis(3)));
    assert_eq!(about(&stage.play(), "n2"), ["3ms n2 hears 7"]);
    stage.settings.network.transport = Transport::Stream;
    assert_eq!(about(&stage.play(), "n2"), [""; 0]);
}

#[test]
fn the_streams_of_all_crashed_nodes_break() {
    let lines = [
        Line(2, Boot, vec![Send(4, 5)]),
        Line(3, Boot, vec![Send(1, 1), Send(2, 2), Send(4, 4)]),
        Line(4, Boot, vec![Send(1, 3)]),
    ];
    let crash = Fault::Crash { nodes: vec![n(2), n(1)], disk: DiskLoss::Synced };
    let mut stage = Stage::new(4, &lines).fault(2, 0, crash);
    stage.settings.network.delay = Delay::Uniform(SpanRange::exactly(Span::millis(3)));
    stage.settings.network.transport = Transport::Stream;
    let notes = stage.play();
    assert_eq!(about(&notes, "n4"), ["3ms n4 hears 4"]);
    let lost: Vec<&str> =
        notes.iter().filter_map(|line| Some(line.split_once(" lost ")?.1)).collect();
    assert_eq!(lost, ["n3 -> n1", "n4 -> n1", "n2 -> n4", "n3 -> n2"], "node by node");
}

#[test]
fn a_one_way_cut_does_not_affect_the_other_direction() {
    let lines = [
        Line(1, Boot, vec![Set(0, 2)]),
        Line(2, Boot, vec![Set(0, 2)]),
        Line(1, Timer(0), vec![Broadcast(1)]),
        Line(2, Timer(0), vec![Broadcast(2)]),
    ];
    let notes = Stage::new(3, &lines).fault(1, 0, cut(true)).play();
    assert_eq!(about(&notes, "n1"), ["2ms n1 rings 0", "3ms n1 hears 2"]);
    assert_eq!(about(&notes, "n2"), ["2ms n2 rings 0"]);
    assert_eq!(about(&notes, "n3"), ["3ms n3 hears 2"], "the cut affects only n1");
}

#[test]
fn overlapping_cuts_heal_separately() {
    let notes = Stage::new(2, &talk()).fault(2, 3, cut(false)).fault(2, 8, cut(false)).play();
    assert_eq!(about(&notes, "n2"), ["1ms n2 hears 1", "12ms n2 hears 4"]);
}

#[test]
fn a_driver_can_choose_which_messages_arrive() {
    let stage = Stage::new(2, &[Line(1, Boot, vec![Send(2, 1), Send(2, 2), Send(2, 3)])]);
    let (mut world, mut notes) = (stage.build(), Notes::default());
    world.start(&mut notes);
    let pending = |world: &sim_core::World<_>, wanted: u32| {
        let is_it = |event: &Event<_>| matches!(event, Event::Message { message, .. } if *message == wanted);
        let found = world.pending().find(|(_, _, event)| is_it(event)).map(|(_, number, _)| number);
        found.unwrap_or(u64::MAX)
    };
    let (second, third) = (pending(&world, 2), pending(&world, 3));
    assert!(world.fire(third, &mut notes) && !world.fire(third, &mut notes));
    assert!(world.discard(second) && !world.discard(second));
    while world.step(&mut notes) {}
    assert_eq!(about(&notes.0, "n2"), ["1ms n2 hears 3", "1ms n2 hears 1"]);
}

#[test]
fn a_large_cluster_runs_in_the_same_way_step_by_step() {
    // A whole run reads the nodes of the next events ahead. Single steps do not.
    let mut stage = Stage::new(5_000, &[Line(1, Boot, vec![Broadcast(1)])]);
    stage.settings.network.delay = Delay::Uniform(SpanRange::millis(1, 9));
    let (mut world, mut notes) = (stage.build(), Notes::default());
    world.start(&mut notes);
    while world.step(&mut notes) {}
    assert_eq!(notes.0.len(), 5_000 + 4_999);
    assert!(notes.0 == stage.play());
}

#[test]
fn a_run_ends_if_messages_cause_more_and_more_messages() {
    // A node that hears word 2 sends it to the seven others. The number of messages grows seven times with each
    // hop.
    let mut lines = vec![Line(1, Boot, vec![Broadcast(2)])];
    lines.extend((1..=8).map(|node| Line(node, Hear(2), vec![Broadcast(2)])));
    let mut world = Stage::new(8, &lines).build();
    world.start(&mut ());
    assert_eq!(timed::run(&mut world, ms(1_000), u64::MAX, &mut ()), timed::Stopped::AtLimit);
    let pending = world.count_pending();
    assert!(
        (timed::MAX_PENDING..timed::MAX_PENDING + 10).contains(&pending),
        "{pending} are pending"
    );
}

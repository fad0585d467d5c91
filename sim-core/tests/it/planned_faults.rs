//! Faults: the events that they wait for, roles and names as targets, and healing.

use crate::puppet::Act::{Append, Leads, Send, Set, Sync};
use crate::puppet::Cue::{Boot, Hear, Timer};
use crate::puppet::{Line, Stage, about, ms, n};
use sim_core::fault::{
    DiskLoss, Fault, FaultId, FaultKind, Lasts, Moment, PlannedFault, Role, Target,
};
use sim_core::{NodeId, Span};

fn crash(target: Target) -> Fault {
    Fault::Crash { nodes: vec![target], disk: DiskLoss::Synced }
}

fn upon(event: &str, nth: u32, after: u64, before: bool) -> impl FnOnce(&mut PlannedFault) {
    let (event, after) = (event.to_owned(), Span::millis(after));
    move |fault| fault.on = Some(Moment { event, by: Vec::new(), nth, after, before })
}

fn faults(notes: &[String]) -> Vec<&String> {
    notes.iter().filter(|line| line.contains('*')).collect()
}

#[test]
fn a_fault_waits_for_its_event() {
    let lines = [
        Line(1, Boot, vec![Set(1, 2), Set(2, 4), Set(3, 6)]),
        Line(1, Timer(1), vec![Leads(1), Send(2, 1)]),
        Line(1, Timer(2), vec![Leads(2), Send(2, 3)]),
        Line(1, Timer(3), vec![Leads(3), Send(2, 2)]),
    ];
    for (event, nth, after, struck) in [
        ("leads", 1, 0, "2ms * crash n2"),
        ("leads", 2, 0, "4ms * crash n2"),
        ("leads", 2, 3, "7ms * crash n2"),
        ("sends odd", 2, 0, "4ms * crash n2"),
        ("sends even", 1, 0, "6ms * crash n2"),
        ("receives odd", 2, 0, "5ms * crash n2"),
    ] {
        let stage = Stage::new(2, &lines).fault(1, 0, crash(n(2)));
        let notes = stage.with(upon(event, nth, after, false)).play();
        assert_eq!(faults(&notes), [struck], "{event} {nth}");
    }
}

#[test]
fn faults_that_wait_for_one_event_count_from_their_own_start() {
    let lines = [
        Line(1, Boot, vec![Set(1, 2), Set(2, 4), Set(3, 6)]),
        Line(1, Timer(1), vec![Leads(1)]),
        Line(1, Timer(2), vec![Leads(2)]),
        Line(1, Timer(3), vec![Leads(3)]),
    ];
    let mut stage = Stage::new(4, &lines);
    for (start, victim, nth) in [(1, 2, 3), (3, 3, 1), (3, 4, 2)] {
        stage = stage.fault(start, 0, crash(n(victim))).with(upon("leads", nth, 0, false));
    }
    assert_eq!(faults(&stage.play()), ["4ms * crash n3", "6ms * crash n2", "6ms * crash n4"]);
}

#[test]
fn a_fault_can_wait_for_an_event_of_one_node() {
    let lines = [
        Line(1, Boot, vec![Set(0, 2)]),
        Line(2, Boot, vec![Set(0, 5)]),
        Line(1, Timer(0), vec![Leads(1)]),
        Line(2, Timer(0), vec![Leads(2)]),
    ];
    for (by, struck) in [(n(2), "5ms * crash n1"), (Target::The(Role::Leader), "2ms * crash n1")] {
        let stage = Stage::new(2, &lines).fault(0, 0, crash(n(1)));
        let stage = stage.with(upon("leads", 1, 0, false));
        let notes = stage.with(|fault| fault.on.as_mut().expect("an event").by = vec![by]).play();
        assert_eq!(faults(&notes), [struck]);
    }
}

#[test]
fn a_fault_can_occur_just_before_its_event() {
    let lines = [
        Line(1, Boot, vec![Set(0, 2)]),
        Line(1, Timer(0), vec![Append(1), Sync, Send(2, 1)]),
        Line(2, Hear(1), vec![Send(1, 2)]),
    ];
    let before = |event, victim| {
        let stage = Stage::new(2, &lines).fault(1, 0, crash(n(victim)));
        stage.with(upon(event, 1, 0, true)).end()
    };
    let (world, notes) = before("sends odd", 1);
    assert_eq!(faults(&notes), ["7ms * crash n1"]);
    assert_eq!(about(&notes, "n2"), [""; 0], "it synced but never sent the message");
    assert_eq!(world.nodes().durable(0).collect::<Vec<_>>(), [&1]);
    let (_, notes) = before("receives odd", 2);
    assert_eq!(faults(&notes), ["8ms * crash n2"]);
    assert_eq!(about(&notes, "n2"), [""; 0]);
    let (world, notes) = before("syncs", 1);
    assert_eq!(faults(&notes), ["2ms * crash n1"]);
    assert_eq!(world.nodes().durable(0).count(), 0);
}

#[test]
fn a_fault_hits_the_leader_of_the_highest_epoch_or_waits_for_a_leader() {
    let lines = [
        Line(1, Boot, vec![Set(0, 10)]),
        Line(3, Boot, vec![Set(0, 20)]),
        Line(1, Timer(0), vec![Leads(2)]),
        Line(3, Timer(0), vec![Leads(1)]),
    ];
    let leader = || crash(Target::The(Role::Leader));
    let struck = |at| faults(&Stage::new(3, &lines).fault(at, 0, leader()).play())[0].clone();
    assert_eq!(struck(15), "15ms * crash n1");
    assert_eq!(struck(25), "25ms * crash n1", "n3 leads an older epoch");
    assert_eq!(struck(1), "10ms * crash n1", "there was no leader yet");
    let twice = Stage::new(3, &lines).fault(15, 0, leader()).fault(16, 0, leader());
    assert_eq!(faults(&twice.play()), ["15ms * crash n1", "20ms * crash n3"]);
}

#[test]
fn a_fault_ignores_nodes_that_do_not_exist() {
    let nobody = || Target::Node(NodeId::client(0));
    for fault in [
        Fault::Pause { nodes: vec![nobody()] },
        Fault::BigMac { clients: vec![nobody()], at: Vec::new() },
        crash(n(3)),
    ] {
        let notes = Stage::new(2, &[]).fault(5, 0, fault).fault(6, 0, crash(n(1))).play();
        assert_eq!(faults(&notes), ["6ms * crash n1"]);
    }
}

#[test]
fn a_later_fault_can_target_the_nodes_of_an_earlier_one_by_name() {
    for seed in 0..20 {
        let mut stage = Stage::new(5, &[]).fault(5, 0, crash(Target::Random));
        stage = stage.with(|fault| fault.name = Some("victim".into()));
        stage = stage.fault(9, 0, Fault::Restart { nodes: vec![Target::Named("victim".into())] });
        stage.seed = seed;
        let notes = stage.play();
        let hit = faults(&notes)[0].rsplit(' ').next().expect("a node").to_owned();
        assert_eq!(about(&notes, &hit), [format!("9ms {hit} boots")]);
    }
}

#[test]
fn all_faults_heal_except_permanent_ones_and_waiting_ones_are_idle() {
    let mut stage = Stage::new(4, &[])
        .fault(1, 0, crash(n(1)))
        .fault(1, 0, crash(n(2)))
        .with(|planned| planned.lasts = Lasts::Forever)
        .fault(2, 0, crash(Target::The(Role::Leader)))
        .fault(3, 0, crash(n(3)))
        .with(upon("leads", 1, 0, false))
        .fault(50, 0, crash(n(4)));
    stage.plan.heal = ms(40);
    let (world, notes) = stage.end();
    let live: Vec<u32> = world.nodes().live().map(|(machine, _)| machine).collect();
    assert_eq!(live, [0, 2, 3]);
    assert_eq!(about(&notes, "n1"), ["40ms n1 boots"]);
    let idle: Vec<FaultId> = [4, 3, 5].map(|fault| FaultId { fault, nth: 1 }).to_vec();
    let mut found = world.faults_without_effect().to_vec();
    found.sort_by_key(|id| (id.fault > 4, std::cmp::Reverse(id.fault)));
    assert_eq!(found, idle);
    assert_eq!(notes.iter().filter(|line| line.ends_with("idle")).count(), 3);
    assert_eq!(world.fault_counts().of(FaultKind::Crash), 2);
}

#[test]
fn a_fault_does_not_restart_a_node_that_has_already_restarted() {
    let restart = Fault::Restart { nodes: vec![n(1)] };
    let stage = Stage::new(1, &[]).fault(2, 20, crash(n(1))).fault(5, 0, restart);
    assert_eq!(about(&stage.play(), "n1"), ["5ms n1 boots"], "and not again at 22 ms");
}

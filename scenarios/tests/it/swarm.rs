//! `[swarm]`: the settings that seeds draw, and the style of a nemesis with `swarm = true`.

use crate::errors::bad;
use crate::reads::{SOAK, good};
use crate::words::CATALOGUE;
use scenarios::format::{self, Nemesis, Scenario};
use scenarios::nemesis::{self, ClusterInfo};
use sim_core::fault::{About, Fault, FaultKind, Lasts, Lie, PlannedFault, Target, Targets};
use sim_core::topology::TOPOLOGIES;
use sim_core::{Chance, Span, Time};
use std::collections::{BTreeMap, BTreeSet};

const DRAWS: &str = r#"
title    = "Drawn"
protocol = "raft"
nodes    = 5
duration = "10s"

[network]
delay = "1ms..5ms"

[swarm]
nodes         = [3, 5, 7]
network.loss  = [0, "5%"]
costs         = [{}, { sync = "5ms..20ms" }]
"#;

fn drawn(scenario: &Scenario, seed: u64) -> Scenario {
    let choices = scenario.swarm.draw(seed);
    format::drawn(&scenario.swarm, choices, &CATALOGUE).expect("each value fits").0
}

#[test]
fn seeds_draw_every_value_and_leave_the_rest_alone() {
    let scenario = good(DRAWS);
    let drawn: Vec<Scenario> = (0..60).map(|seed| drawn(&scenario, seed)).collect();
    let losses: BTreeSet<Chance> = drawn.iter().map(|one| one.network.loss).collect();
    assert_eq!(losses, BTreeSet::from([Chance::NEVER, Chance::percent(5)]));
    let syncs: BTreeSet<Span> = drawn.iter().map(|one| one.costs.sync.to).collect();
    assert_eq!(syncs, BTreeSet::from([Span::millis(2), Span::millis(20)]));
    let counts: BTreeSet<String> = drawn.iter().map(|one| format!("{:?}", one.nodes)).collect();
    assert_eq!(counts.len(), 3);
    for one in &drawn {
        assert_eq!(one.network.delay, scenario.network.delay);
        assert_eq!(one.costs.message, scenario.costs.message);
    }
}

#[test]
fn another_key_changes_no_other_draw() {
    let more = good(&DRAWS.replace("[swarm]", "[swarm]\nsettle = [\"5s\", \"9s\"]"));
    let fewer = good(DRAWS);
    for seed in 0..40 {
        assert_eq!(drawn(&more, seed).network.loss, drawn(&fewer, seed).network.loss);
    }
}

#[test]
fn a_value_that_does_not_fit_the_others_is_left_out() {
    // A topology and `delay` both set how long messages take.
    let both = DRAWS.replace("delay = \"1ms..5ms\"", "").replace(
        "network.loss  = [0, \"5%\"]",
        "network.delay = [\"1ms..2ms\"]\nnetwork.topology = [\"one-region\"]",
    );
    let names = TOPOLOGIES[0].name;
    let scenario = good(&both.replace("one-region", names));
    let (one, choices) =
        format::drawn(&scenario.swarm, scenario.swarm.draw(1), &CATALOGUE).expect("it fits");
    assert_eq!(choices.iter().filter(|choice| choice.is_none()).count(), 1);
    assert!(one.network.topology.is_none(), "the first of the two stays");
}

fn faults(nemesis: &Nemesis, seed: u64) -> Vec<PlannedFault> {
    starts_at(&good(SOAK), 5, nemesis, seed)
}

fn starts_at(scenario: &Scenario, nodes: u32, nemesis: &Nemesis, seed: u64) -> Vec<PlannedFault> {
    let subject = &scenario.subjects[0];
    let catalogue = CATALOGUE;
    let words = catalogue.get(&subject.protocol).expect("a protocol");
    let field = ClusterInfo {
        words,
        options: &subject.options,
        nodes,
        duration: Span::secs(20),
        clients: scenario.clients.count,
        drift_ppm: 0,
    };
    nemesis::draw(nemesis, &field, seed, 1)
}

#[test]
fn partitions_replace_the_random_cuts_and_are_written_back() {
    let file = |keys: &str| {
        format!("title = 't'\nprotocol = 'raft'\nnodes = 5\nduration = '20s'\n[nemesis]\n{keys}")
    };
    let scenario = good(&file("kinds = ['cut', 'crash']\npartitions = '10s'"));
    let again = good(&format::write(&scenario, &CATALOGUE, &[]).expect("a text"));
    let plan = |scenario: &Scenario| {
        let entry = CATALOGUE.get("raft").expect("a protocol");
        scenarios::plan::draw(scenario, entry, &scenario.subjects[0].options, 3, 5).faults
    };
    assert_eq!(plan(&scenario), plan(&again));
    let (cuts, crashes): (Vec<_>, Vec<_>) =
        plan(&scenario).into_iter().partition(|one| one.fault.kind() == FaultKind::Cut);
    assert!(cuts.len() == 1 && crashes.iter().all(|crash| crash.id != cuts[0].id));
    assert!(!crashes.is_empty());
    for (keys, why) in [
        ("kinds = ['crash']\npartitions = '1s'", "has no effect without the kind `cut`"),
        ("partitions = '0s'", "too many partitions"),
    ] {
        assert!(bad(file(keys).as_bytes()).render(false).contains(why), "{keys}");
    }
}

#[test]
fn swarms_use_every_style_and_end_in_time() {
    let swarm = Nemesis { swarm: true, ..Nemesis::default() };
    let (mut aimed, mut at_doer, mut flapping, mut swizzled) = (0, 0, 0, 0);
    let mut counts = BTreeSet::new();
    for seed in 0..400 {
        let faults = faults(&swarm, seed);
        assert_eq!(faults, self::faults(&swarm, seed));
        let ids: BTreeSet<_> = faults.iter().map(|planned| planned.id).collect();
        assert_eq!(ids.len(), faults.len(), "seed {seed}: each repetition has its own id");
        counts.insert(faults.len());
        for planned in &faults {
            assert!(planned.id.nth == 1 || planned.on.is_none());
            assert!(!matches!(planned.lasts, Lasts::For(Span::ZERO)));
            let mut fault = planned.fault.clone();
            fault.each_targets(&mut |targets| {
                let at = targets.iter().filter(|target| **target == Target::Doer).count();
                at_doer += at;
                assert!(at == 0 || planned.on.is_some());
            });
            aimed += u32::from(planned.on.is_some());
            let again = planned.id.nth > 1;
            flapping += u32::from(again && planned.fault.kind() != FaultKind::Cut);
            swizzled += u32::from(again && planned.fault.kind() == FaultKind::Cut);
        }
    }
    assert!(aimed > 500 && at_doer > 200, "{aimed} aimed, {at_doer} at whose event it was");
    assert!(flapping > 200 && swizzled > 50, "{flapping} flapping, {swizzled} cut");
    assert!(counts.first() < Some(&8) && counts.last() > Some(&60), "{counts:?}");
}

#[test]
fn only_swarms_make_partial_cuts() {
    for is_swarm in [true, false] {
        let nemesis = Nemesis { swarm: is_swarm, ..Nemesis::default() };
        let (mut partial, mut company, mut aimed) = (0, 0, 0);
        for fault in (0..400).flat_map(|seed| faults(&nemesis, seed)) {
            let Fault::Cut { sides } = &fault.fault else { continue };
            let [one, other] = &sides.groups[..] else { continue };
            let doers =
                [one, other].into_iter().filter(|side| side.contains(&Target::Doer)).count();
            assert!(doers < 2, "no node is cut off from itself: {sides:?}");
            let side = |targets: &Targets| targets[1..].contains(&Target::Random);
            let is_lone = |side: &Targets| *side == [Target::Random];
            let is_partial = [one, other].into_iter().all(|side| !side.contains(&Target::Rest));
            partial += u32::from(is_partial && (is_lone(one) || is_lone(other)));
            company += u32::from(side(one) || side(other));
            aimed += u32::from(doers == 1 && (side(one) || side(other)));
        }
        if is_swarm {
            let counts = format!("{partial} partial, {company} with company, {aimed} aimed");
            assert!(partial > 200 && company > 200 && aimed > 50, "{counts}");
        } else {
            assert_eq!((partial, company, aimed), (0, 0, 0));
        }
    }
}

#[test]
fn only_disks_of_byzantine_nodes_are_damaged() {
    let nemesis = Nemesis { swarm: true, ..Nemesis::default() };
    let scenario =
        good("title = \"Byzantine nodes\"\nprotocol = \"pbft\"\nnodes = 7\nduration = \"9s\"");
    let (mut kinds, mut both) = (BTreeSet::new(), 0);
    for seed in 0..300 {
        let (mut byzantine_nodes, mut hurt) = (BTreeSet::new(), BTreeSet::new());
        for PlannedFault { mut fault, .. } in starts_at(&scenario, 7, &nemesis, seed) {
            let kind = fault.kind();
            kinds.insert(kind);
            let who = if kind.loses_synced_data() { &mut hurt } else { &mut byzantine_nodes };
            if kind.is_byzantine() || kind.loses_synced_data() {
                let mut first = true;
                fault.each_targets(&mut |targets| {
                    // The receivers of false messages come second.
                    if std::mem::take(&mut first) {
                        who.extend(targets.iter().map(|target| format!("{target:?}")));
                    }
                });
            }
        }
        assert!(
            byzantine_nodes.union(&hurt).count() <= 2,
            "seed {seed}: {byzantine_nodes:?} {hurt:?}"
        );
        both += usize::from(!byzantine_nodes.is_empty() && !hurt.is_empty());
    }
    for kind in [FaultKind::WipedCrash, FaultKind::LyingSync, FaultKind::BitRot, FaultKind::Twins] {
        assert!(kinds.contains(&kind), "{kind:?}");
    }
    assert!(both > 100, "{both} of 300 have both");
    for planned in starts_at(&scenario, 3, &nemesis, 1) {
        assert!(!planned.fault.kind().loses_synced_data(), "of three none may forget");
    }
}

#[test]
fn byzantine_nodes_cooperate_in_some_seeds() {
    let scenario =
        good("title = \"Byzantine nodes\"\nprotocol = \"pbft\"\nnodes = 7\nduration = \"9s\"");
    let conspiracies = |nemesis: &Nemesis| {
        let conspire = |seed: &u64| {
            let mut told = BTreeMap::<String, BTreeSet<String>>::new();
            for fault in starts_at(&scenario, 7, nemesis, *seed) {
                let Fault::Lie { nodes, lie: Lie::Forge(Some(lie)), about } = &fault.fault else {
                    continue;
                };
                if (fault.at, fault.lasts) == (Time::ZERO, Lasts::Forever) && *about == always() {
                    told.entry(format!("{nodes:?}")).or_default().insert(lie.clone());
                }
            }
            told.len() == 2 && told.values().collect::<BTreeSet<_>>().len() == 2
        };
        (0..200).filter(conspire).count()
    };
    let swarm = Nemesis { swarm: true, ..Nemesis::default() };
    let count = conspiracies(&swarm);
    // Two Byzantine nodes choose the same of two kinds of false message in three of eight cases.
    assert!(
        (40..90).contains(&count),
        "{count} of 200 have two Byzantine nodes with different false messages"
    );
    assert_eq!(conspiracies(&Nemesis::default()), 0);
    assert_eq!(conspiracies(&Nemesis { except: vec![FaultKind::Forge], ..swarm }), 0);
}

/// All false messages of a Byzantine node, for any receiver.
fn always() -> About {
    About { to: Vec::new(), kinds: Vec::new(), rate: Chance::ALWAYS }
}

#[test]
fn only_swarms_wait_for_events() {
    for seed in 0..50 {
        let faults = faults(&Nemesis::default(), seed);
        assert!(faults.iter().all(|fault| fault.on.is_none() && fault.id.nth == 1));
        assert!(faults.iter().all(|fault| fault.at < Time(20_000_000_000)));
    }
}

#[test]
fn swarms_let_clocks_drift_apart_up_to_the_bound() {
    let drifts_apart = |nemesis: &Nemesis, seed: u64| {
        let drifts = faults(nemesis, seed).into_iter().filter_map(|fault| match fault.fault {
            Fault::ClockDrift { ppm, .. } => Some(ppm),
            _ => None,
        });
        let drifts: BTreeSet<i32> = drifts.collect();
        // The bound of this catalogue.
        assert!(drifts.iter().all(|ppm| ppm.abs() <= 500), "{drifts:?}");
        drifts == BTreeSet::from([-500, 500])
    };
    let count = |nemesis: &Nemesis| (0..200).filter(|seed| drifts_apart(nemesis, *seed)).count();
    let swarm = Nemesis { swarm: true, ..Nemesis::default() };
    assert!((110..170).contains(&count(&swarm)), "{} of 200", count(&swarm));
    assert_eq!(count(&Nemesis::default()), 0);
}

#[test]
fn rare_settings_are_drawn_together_and_written_back() {
    let scenario = good(&format!(
        "{DRAWS}[swarm.rare]\nnodes = [9]\nnetwork.loss = ['9%']\n[explore]\ncrashes = 2"
    ));
    let again = good(&format::write(&scenario, &CATALOGUE, &[]).expect("a text"));
    assert_eq!((&again.swarm.draws, again.explore.crashes), (&scenario.swarm.draws, Some(2)));
    let is_rare = |seed: &u64| {
        let one = drawn(&scenario, *seed);
        let is_large = matches!(one.nodes, format::Count::N(9));
        assert_eq!(is_large, one.network.loss == Chance::percent(9));
        is_large
    };
    assert!((10..35).contains(&(0..320).filter(is_rare).count()));
    assert!(
        bad(format!("{DRAWS}rare = [9]").as_bytes()).render(false).contains("write [swarm.rare]")
    );
}

#[test]
fn swarms_keep_messages_until_their_receiver_has_restarted() {
    let outlives = |pair: &[PlannedFault]| match (
        &pair[0].fault,
        &pair[1].fault,
        pair[0].lasts,
        pair[1].lasts,
    ) {
        (Fault::Delay { by, .. }, Fault::Crash { .. }, Lasts::For(kept), Lasts::For(down)) => {
            pair[0].at + kept == pair[1].at && pair[0].at + by.from >= pair[1].at + down
        }
        _ => false,
    };
    let swarm = Nemesis { swarm: true, ..Nemesis::default() };
    let count = (0..200).filter(|seed| faults(&swarm, *seed).windows(2).any(outlives)).count();
    assert!((20..50).contains(&count), "{count} of 200");
}

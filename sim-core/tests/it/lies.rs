//! Byzantine nodes and twins.

use crate::puppet::Act::{Append, Broadcast, Send, Set, Sync};
use crate::puppet::Cue::{Boot, Hear, Timer};
use crate::puppet::{Line, Stage, about, n};
use sim_core::fault::{About, DiskLoss, Fault, FaultKind, Lie};
use sim_core::{Chance, Span, SpanRange};

/// n1 sends each of `words` to all nodes, the first after 10 ms and then one every 10 ms.
fn says(words: &[u32]) -> Vec<Line> {
    let timers = words.iter().zip(1u8..);
    let sets = timers.clone().map(|(_, timer)| Set(timer, 10 * u64::from(timer))).collect();
    let mut lines = vec![Line(1, Boot, sets)];
    lines.extend(timers.map(|(word, timer)| Line(1, Timer(timer), vec![Broadcast(*word)])));
    lines
}

fn lie(lie: Lie) -> Fault {
    let about = About { to: Vec::new(), kinds: Vec::new(), rate: Chance::ALWAYS };
    Fault::Lie { nodes: vec![n(1)], lie, about }
}

fn heard(notes: &[String], who: &str) -> Vec<String> {
    let words = |line: String| line.split(' ').next_back().unwrap_or_default().to_owned();
    about(notes, who).into_iter().filter(|line| line.contains(" hears ")).map(words).collect()
}

#[test]
fn silence_can_be_limited_to_some_nodes_and_kinds_of_message() {
    let mut fault = lie(Lie::Silence);
    if let Fault::Lie { about, .. } = &mut fault {
        (about.to, about.kinds) = (vec![n(2)], vec!["odd".into()]);
    }
    let (world, notes) = Stage::new(3, &says(&[1, 2, 3, 4])).fault(15, 20, fault).end();
    assert_eq!(heard(&notes, "n2"), ["1", "2", "4"], "3 is odd, and 1 was sent before the fault");
    assert_eq!(heard(&notes, "n3"), ["1", "2", "3", "4"]);
    assert_eq!(world.fault_counts().of(FaultKind::Silence), 1);
    assert!(world.nodes().is_byzantine(0) && !world.nodes().is_byzantine(1));
}

#[test]
fn an_equivocating_node_sends_one_of_two_messages_to_each_node() {
    let words: Vec<u32> = (1..=9).collect();
    let notes = Stage::new(6, &says(&words)).fault(1, 0, lie(Lie::Equivocate)).play();
    let all: Vec<Vec<String>> = (2..=6).map(|i| heard(&notes, &format!("n{i}"))).collect();
    for (index, word) in words.iter().enumerate() {
        let said: Vec<u32> = all.iter().map(|heard| heard[index].parse().unwrap()).collect();
        assert!(said.iter().all(|said| *said == *word || *said == word + 100), "{said:?}");
    }
    let split = |index: usize| all.iter().any(|heard| heard[index] != all[0][index]);
    assert!((0..words.len()).filter(|index| split(*index)).count() > 4);
}

#[test]
fn a_named_behaviour_changes_only_the_messages_that_it_applies_to() {
    let named = lie(Lie::Forge(Some("big-words-only".into())));
    let notes = Stage::new(2, &says(&[1, 11])).fault(1, 0, named).play();
    assert_eq!(heard(&notes, "n2"), ["1", "1011"]);
    let any = lie(Lie::Forge(None));
    let notes = Stage::new(2, &says(&[1])).fault(1, 0, any).play();
    assert_eq!(heard(&notes, "n2"), ["101"], "the other behaviour does not apply to small words");
}

#[test]
fn a_dawdling_node_sends_late_and_a_replaying_node_sends_old_messages_again() {
    let by = SpanRange::exactly(Span::millis(7));
    let notes = Stage::new(2, &says(&[1])).fault(1, 0, lie(Lie::Dawdle(by))).play();
    assert_eq!(about(&notes, "n2"), ["18ms n2 hears 1"]);
    let notes = Stage::new(2, &says(&[1, 2, 3])).fault(1, 0, lie(Lie::Replay)).play();
    let heard = heard(&notes, "n2");
    assert_eq!(heard.len(), 5, "there is no old message before the first word: {heard:?}");
    assert_eq!(heard[..2], ["1", "2"]);
}

#[test]
fn a_node_counts_as_byzantine_even_after_the_fault_has_healed() {
    let notes = Stage::new(2, &says(&[1, 2, 3])).fault(15, 10, lie(Lie::Silence)).end();
    assert_eq!(heard(&notes.1, "n2"), ["1", "3"]);
    assert!(notes.0.nodes().is_byzantine(0));
    assert_eq!(notes.0.nodes().live().count(), 1, "only correct nodes count");
}

#[test]
fn a_node_whose_disk_loses_synced_data_counts_as_byzantine() {
    let writes = [Line(1, Boot, vec![Append(1), Sync])];
    let crash = |disk| Fault::Crash { nodes: vec![n(1)], disk };
    let is_byzantine =
        |fault| Stage::new(2, &writes).fault(15, 5, fault).end().0.nodes().is_byzantine(0);
    for harmless in [DiskLoss::Kept, DiskLoss::Synced, DiskLoss::Torn] {
        assert!(!is_byzantine(crash(harmless)), "{harmless:?}");
    }
    assert!(is_byzantine(crash(DiskLoss::Wiped)));
    assert!(is_byzantine(Fault::LyingSync { nodes: vec![n(1)] }));
    assert!(is_byzantine(Fault::BitRot { nodes: vec![n(1)] }));
}

/// n1 counts with its own timer, and repeats each word that it hears.
fn counts() -> Vec<Line> {
    vec![
        Line(1, Boot, vec![Append(1), Sync, Set(1, 20)]),
        Line(1, Timer(1), vec![Broadcast(1), Send(1, 9), Set(1, 20)]),
        Line(1, Hear(5), vec![Append(2), Sync, Broadcast(6)]),
        Line(2, Boot, vec![Set(1, 50)]),
        Line(2, Timer(1), vec![Send(1, 5)]),
    ]
}

#[test]
fn twins_are_two_machines_with_the_same_state_and_identity() {
    let twins = Fault::Twins { nodes: vec![n(1)] };
    let (mut both, mut one) = (false, false);
    for seed in 0..20 {
        let mut stage = Stage::new(4, &counts()).fault(10, 0, twins.clone());
        stage.seed = seed;
        let (world, notes) = stage.end();
        assert_eq!((world.nodes().len(), world.byzantine_nodes(world.now())), (4, 1));
        // The timers of both copies expire at 20 ms, and each copy hears its own message to itself.
        let rings = notes.iter().filter(|line| *line == "20ms n1 rings 1").count();
        let own = notes.iter().filter(|line| *line == "20ms n1 hears 9").count();
        assert_eq!((rings, own), (2, 2), "{notes:?}");
        // n2 exchanges messages with one copy or with both, in both directions.
        let hear = notes.iter().filter(|line| *line == "51ms n1 hears 5").count();
        let first = |word: &str| notes.iter().filter(|line| *line == word).count();
        assert_eq!(first("21ms n2 hears 1"), hear, "{notes:?}");
        both |= hear == 2;
        one |= hear == 1;
    }
    assert!(both && one);
}

#[test]
fn a_copy_stops_when_its_fault_heals() {
    let twins = Fault::Twins { nodes: vec![n(1)] };
    let notes = Stage::new(2, &counts()).fault(10, 15, twins).play();
    assert_eq!(notes.iter().filter(|line| *line == "20ms n1 rings 1").count(), 2);
    assert_eq!(notes.iter().filter(|line| *line == "40ms n1 rings 1").count(), 1);
}

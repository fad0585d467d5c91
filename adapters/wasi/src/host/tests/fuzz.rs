//! Calls all functions with random arguments. No call may panic, and the same seed must give the same run.

use super::super::functions::FUNCTIONS;
use super::*;
use std::collections::BTreeSet;

const PATHS: &[u8] = b"a/b/../tmp/a//.";
const EXTREMES: [u64; 8] =
    [MEMORY - 1, MEMORY, 1 << 31, u32::MAX as u64, 1 << 40, i64::MAX as u64, 1 << 63, u64::MAX];

fn argument(rng: &mut Rng, kind: u8) -> u64 {
    let number = match rng.below(16) {
        0..=3 => ROOT,
        4..=9 => rng.below(8),
        10 | 11 => rng.below(128),
        12 => LIST,
        13 => rng.below(MEMORY),
        14 => EXTREMES[rng.index(EXTREMES.len())],
        _ => rng.bits(),
    };
    if kind == b'i' { number & u64::from(u32::MAX) } else { number }
}

/// Returns what the process has seen, and adds the functions that have succeeded.
fn run(seed: u64, succeeded: &mut BTreeSet<&str>) -> (Vec<i32>, Vec<Turn>, Vec<u8>) {
    let (mut guest, mut rng) = (Guest::with(seed, FileSystem::default()), Rng::named(seed, 1));
    let (mut errors, mut turns) = (Vec::new(), Vec::new());
    guest.on_path("path_create_directory", "a").unwrap();
    guest.open("b", CREATE).unwrap();
    guest.open("tmp/a", CREATE).unwrap();
    for _ in 0..2000 {
        guest.put(0, PATHS);
        for index in 0..24 {
            guest.put(LIST + 4 * index, &argument(&mut rng, b'i').to_le_bytes()[..4]);
        }
        let function = &FUNCTIONS[rng.index(FUNCTIONS.len())];
        let arguments: Vec<_> =
            function.parameters.bytes().map(|it| argument(&mut rng, it)).collect();
        // Closed descriptors would make most other calls fail early.
        if matches!(function.name, "fd_close" | "fd_renumber") && rng.below(16) > 0 {
            continue;
        }
        let mut outcome = guest.try_call(function.name, &arguments);
        for earlier in 0..2 {
            let Err(Stop::Wait) = outcome else { break };
            turns.push(guest.finish());
            let clocks = Clocks { now: argument(&mut rng, b'I'), wall: argument(&mut rng, b'I') };
            let sync = Input::Synced(guest.last_sync().saturating_sub(earlier));
            guest.begin(clocks, if guest.host.waits_for_disk { sync } else { Input::Line("line") });
            outcome = guest.try_call(function.name, &arguments);
        }
        if let Ok(errno) = outcome {
            errors.push(errno);
            succeeded.extend((errno == 0).then_some(function.name));
        }
    }
    (errors, turns, guest.memory)
}

#[test]
fn random_calls_never_panic_and_repeat() {
    let mut succeeded = BTreeSet::new();
    for seed in 0..100 {
        assert!(run(seed, &mut succeeded) == run(seed, &mut succeeded), "seed {seed}");
    }
    let names = FUNCTIONS.iter().map(|function| function.name);
    let others = names.filter(|name| !succeeded.contains(name));
    let never = ["sock_", "proc_", "path_link", "path_readlink", "path_symlink"];
    let can_succeed = |name: &&str| !never.iter().any(|start| name.starts_with(start));
    assert_eq!(others.filter(can_succeed).collect::<Vec<_>>(), [""; 0], "these never succeeded");
}

//! The seed decides everything that ordinary code can see.

use crate::Probe;
use crate::runs::{in_new_process, log, run, run_with, sleep};
use std::collections::{BTreeSet, HashSet};
use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant, SystemTime};
use tokio_adapter::fs;
use tracing::info;

#[track_caller]
fn repeats_and_varies<A: Probe>() {
    let [first, other, again] = [1, 2, 1].map(|seed| log::<A>("nodes = 2", seed));
    assert_eq!(first, again);
    assert_ne!(first, other);
}

app!(Selects, |_| {
    for _ in 0..40 {
        let branch = tokio::select! { a = ready(0) => a, b = ready(1) => b };
        info!(branch);
    }
});

#[test]
fn the_seed_decides_select() {
    repeats_and_varies::<Selects>();
}

app!(Hashes, |_| {
    static LAZY: std::sync::OnceLock<HashSet<u8>> = std::sync::OnceLock::new();
    LAZY.get_or_init(HashSet::new);
    info!("{:?}", (0..20).collect::<HashSet<_>>());
}
const ABOUT: &str = "an app of its own, so that its first run is the one that warms up";);

app!(Draws, |_| {
    info!("{:?}", getrandom::u64());
});

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs the shims")]
fn the_seed_decides_hash_maps_and_random_bytes_also_in_another_process() {
    repeats_and_varies::<Hashes>();
    repeats_and_varies::<Draws>();
    let seen = format!("{:?}", [log::<Hashes>("nodes = 1", 7), log::<Draws>("nodes = 1", 7)]);
    let test = "determinism::the_seed_decides_hash_maps_and_random_bytes_also_in_another_process";
    match in_new_process(test, ("RUST_LOG", "info")) {
        Some(child) => assert!(String::from_utf8_lossy(&child.stdout).contains(&seen)),
        None => println!("{seen}"),
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs the shims")]
fn the_standard_clocks_are_those_of_the_node() {
    app!(Clocks, |_| {
        let (monotonic, wall) = (Instant::now(), SystemTime::now());
        sleep(2_000).await;
        info!("{} {}", monotonic.elapsed().as_secs(), wall.elapsed()?.as_secs());
    });
    let jump = "faults = [{ at = '1s', clock-jump = { nodes = 'n1', by = '60s' } }]";
    assert_eq!(log::<Clocks>(&format!("nodes = 1\n{jump}"), 0), ["2 62"]);
}

#[test]
fn timers_are_exact_with_and_without_the_shims() {
    app!(Timers, |_| {
        for millis in [1, 63, 64, 4_100] {
            let start = tokio::time::Instant::now();
            sleep(millis).await;
            let late = start.elapsed() - Duration::from_millis(millis);
            info!("{}", late < Duration::from_micros(1_100));
        }
    });
    assert_eq!(log::<Timers>("nodes = 1", 0), ["true"; 4]);
    repeats_and_varies::<Selects>();
    let test = "determinism::timers_are_exact_with_and_without_the_shims";
    if let Some(child) = in_new_process(test, ("SPLITBRAIN_SHIMS", "off")) {
        let said = String::from_utf8_lossy(&child.stderr);
        assert!(child.status.success() && said.contains("are not simulated"), "{said}");
    }
}

#[test]
fn some_seeds_switch_tasks_between_two_locks() {
    app!(LostUpdate, |_| {
        let counter = Arc::new(tokio::sync::Mutex::new(0));
        for counter in [counter.clone(), counter.clone()] {
            tokio::spawn(async move {
                let old = *counter.lock().await;
                *counter.lock().await = old + 1;
            });
        }
        sleep(5).await;
        let sum = *counter.lock().await;
        info!("{sum}");
    });
    let sums: BTreeSet<_> =
        (0..300).flat_map(|seed| log::<LostUpdate>("nodes = 1", seed)).collect();
    assert_eq!(Vec::from_iter(sums), ["1", "2"]);
}

#[test]
fn log_lines_are_not_in_the_digest() {
    let digest = |trace| run_with::<Selects>("nodes = 1", 1, trace).0.outcome.digest;
    assert_eq!(digest(true), digest(false));
}

#[test]
fn a_failure_that_does_not_repeat_is_reported_with_its_first_step() {
    app!(Leaks, |_| {
        static RUNS: AtomicU64 = AtomicU64::new(0);
        sleep(1).await;
        fs::write("count", RUNS.fetch_add(1, Relaxed).to_string()).await?;
        panic!("wrong");
    });
    let failures = run::<Leaks>("nodes = 1", 0).failures();
    let start =
        "deterministic: two runs of this seed differ, first in step 2, a step of n1. The usual";
    assert!(failures[0].starts_with(start), "{failures:?}");
    assert!(failures[1].starts_with("no-panic"), "{failures:?}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs the shims")]
fn hash_maps_in_show_and_kind_do_not_change_the_run() {
    app!(Decodes, |_| {
        let socket = tokio_adapter::net::UdpSocket::bind("0.0.0.0:1").await?;
        for _ in 0..5 {
            socket.send_to(&Vec::from_iter(HashSet::<u8>::from_iter(0..20)), "n2:1").await?;
            sleep(10).await;
        }
    }
    fn show(_: tokio_adapter::Message<'_>) -> String {
        format!("shown {:?}", HashSet::<u8>::new())
    }
    fn kind(message: tokio_adapter::Message<'_>) -> Option<std::borrow::Cow<'static, str>> {
        Some(Self::show(message)[..4].to_owned().into())
    });
    let [plain, traced] = [false, true].map(|trace| run_with::<Decodes>("nodes = 2", 0, trace));
    assert_eq!(plain.0.outcome.digest, traced.0.outcome.digest);
    let sent = format!("{:?}", traced.effects().next());
    assert!(sent.contains(r#"kind: "show", text: "shown {}""#), "{sent}");
}

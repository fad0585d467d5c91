//! What ordinary dependencies do: `spawn_blocking`, signals and standard output.

use crate::runs::{log, run, sleep};
use std::collections::{BTreeSet, HashSet};
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt;
use tokio::task::spawn_blocking;
use tracing::info;

#[test]
fn blocking_code_sleeps_in_virtual_time_and_follows_the_seed() {
    app!(Sleeps, |_| {
        let start = Instant::now();
        let mut slow = spawn_blocking(|| std::thread::sleep(Duration::from_secs(3)));
        let set = spawn_blocking(|| HashSet::<u8>::from_iter(0..20)).await?;
        assert!(tokio::time::timeout(Duration::from_secs(1), &mut slow).await.is_err());
        slow.await?;
        info!("{} {set:?}", start.elapsed().as_secs());
    });
    let logs = [1, 1, 2, 1].map(|seed| log::<Sleeps>("nodes = 1", seed).concat());
    assert!(logs.iter().all(|line| line.starts_with("3 {")), "{logs:?}");
    assert_eq!(BTreeSet::from(logs).len(), 2);
}

#[test]
fn blocking_code_waits_for_tasks_and_ends_with_a_crash() {
    app!(Worker, |_| {
        let (ask, asked) = std::sync::mpsc::channel::<u8>();
        let (answer, mut answers) = tokio::sync::mpsc::channel(1);
        spawn_blocking(move || {
            asked.iter().try_for_each(|number| answer.blocking_send(number * 2))
        });
        spawn_blocking(|| (0..u64::MAX).for_each(|_| std::thread::sleep(Duration::from_secs(1))));
        (1..4).try_for_each(|number| ask.send(number))?;
        while let Some(number) = answers.recv().await {
            info!("{number}");
            sleep(400).await;
        }
    });
    let crash = "nodes = 1\nfaults = [{ at = '600ms', crash = 'n1', for = '1s' }]";
    assert_eq!(log::<Worker>(crash, 0), ["2", "4", "2", "4", "6"]);
}

#[test]
fn a_signal_never_arrives_and_output_goes_to_the_log() {
    app!(Polite, |_| {
        tokio::select! {
            result = tokio::signal::ctrl_c() => panic!("{result:?}"),
            () = sleep(100) => std::io::Write::write_all(&mut std::io::stdout(), b"std: one\n")?,
        }
        tokio::io::stdout().write_all(b"tokio: two\n").await?;
    }
    const ABOUT: &str = "an app of its own, so that its first run lacks the driver";);
    let run = run::<Polite>("nodes = 1", 0);
    assert_eq!(run.failures(), [""; 0]);
    // The harness can have left a part of a line in the buffer of standard output.
    assert!(matches!(&run.log()[..], [one, two] if one.ends_with("one") && two.ends_with("two")));
}

#[test]
fn blocking_code_may_log_but_cannot_report_to_the_checkers() {
    app!(Logs, |_| {
        spawn_blocking(|| info!("a line")).await?;
    });
    app!(Publishes, |_| {
        spawn_blocking(|| tokio_adapter::publish(1)).await?;
    });
    assert_eq!(run::<Logs>("nodes = 1", 0).failures(), [""; 0]);
    assert!(
        run::<Publishes>("nodes = 1", 0).failures().concat().contains("Move the call to a task")
    );
}

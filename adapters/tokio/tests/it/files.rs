//! Files across crashes, and the same results as the real file system.

use crate::Probe;
use crate::runs::{log, run, sleep};
use sim_core::trace::TraceEffect;
use std::io::SeekFrom;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};
use tokio::time::Instant;
use tokio_adapter::fs::{self, File};
use tracing::info;

/// Writes when it is dropped.
struct LastWords(File);

impl Drop for LastWords {
    fn drop(&mut self) {
        let write = std::pin::pin!(self.0.write_all(b" dropped"));
        let _ = write.poll(&mut std::task::Context::from_waker(std::task::Waker::noop()));
    }
}

app!(Appends, |_| {
    if let Ok(text) = fs::read_to_string("a").await {
        info!("{text}");
        return Ok(());
    }
    let mut file = LastWords(File::create("a").await?);
    File::open(".").await?.sync_all().await?;
    file.0.write_all(b"synced").await?;
    file.0.sync_all().await?;
    file.0.write_all(b" written").await?;
    File::create("b").await?.sync_all().await?;
    sleep(60_000).await;
});

fn crashes(disks: &[&str]) -> String {
    let crash = |(at, disk)| {
        format!("{{ at = '{at}s', for = '1ms', crash = {{ nodes = 'n1', disk = '{disk}' }} }}")
    };
    format!("nodes = 1\nfaults = [{}]", (1..).zip(disks).map(crash).collect::<Vec<_>>().join(", "))
}

#[test]
fn a_kill_keeps_unsynced_writes_until_the_power_fails_and_destructors_write_nothing() {
    let lines = crashes(&["kept", "synced"]);
    assert_eq!(log::<Appends>(&lines, 0), ["synced written", "synced"]);
    let parts = [
        "has lost `b` (",
        "old; the directory `.` was not synced) and unsynced writes to `a` (8 bytes",
    ];
    assert!(run::<Appends>(&lines, 0).effects().any(|effect| match effect {
        TraceEffect::File { text, lost: true } => parts.iter().all(|part| text.contains(part)),
        _ => false,
    }));
}

#[test]
fn a_torn_crash_can_cut_a_write() {
    let left: Vec<_> = (0..20).flat_map(|seed| log::<Appends>(&crashes(&["torn"]), seed)).collect();
    assert!(left.iter().all(|text| text.starts_with("synced")));
    assert!(left.iter().any(|text| (7..14).contains(&text.len())), "{left:?}");
}

#[test]
fn a_sync_holds_back_only_its_task_and_ends_when_a_slow_disk_heals() {
    app!(Syncs, |_| {
        sleep(10).await;
        let (file, start) = (File::create("a").await?, Instant::now());
        let other = async {
            sleep(100).await;
            info!("other");
        };
        tokio::join!(file.sync_all(), other).0?;
        info!("{}", start.elapsed().as_millis() / 100);
    });
    let slow = "nodes = 1\ncosts.sync = '20ms'\n\
                faults = [{ at = '0s', for = '500ms', slow-disk = { nodes = 'n1', factor = 100 } }]";
    assert_eq!(log::<Syncs>(slow, 0), ["other", "5"]);
}

#[test]
fn a_full_disk_is_an_error_until_it_heals() {
    app!(Fills, |_| {
        let mut file = File::create("a").await?;
        for _ in 0..2 {
            sleep(1_500).await;
            file.write_all(b"1").await?;
            info!("{:?}", file.flush().await.map_err(|error| error.kind()));
        }
    });
    let full = "nodes = 1\nfaults = [{ at = '1s', for = '1s', full-disk = 'n1' }]";
    assert_eq!(log::<Fills>(full, 0), ["Err(StorageFull)", "Ok(())"]);
}

/// The first app fails with this text in one of a few seeds, and the second holds in all.
fn only_the_first_fails<Wrong: Probe, Right: Probe>(lines: &str, text: &str) {
    let mut failures = (0..12).flat_map(|seed| run::<Wrong>(lines, seed).failures());
    assert!(failures.any(|failure| failure.contains(text)));
    (0..30).for_each(|seed| assert_eq!(log::<Right>(lines, seed), ["checked"]));
}

async fn save(path: &str, flushes: bool) -> std::io::Result<File> {
    let mut file = File::create(path).await?;
    file.write_all(b"value").await?;
    if flushes {
        file.flush().await?;
    }
    Ok(file)
}

async fn check(path: &str) -> std::io::Result<()> {
    assert!(fs::read(path).await? == b"value", "the value is lost");
    info!("checked");
    Ok(())
}

#[test]
fn a_read_can_miss_a_write_without_flush() {
    async fn store(flushes: bool) -> std::io::Result<()> {
        save("a", flushes).await?;
        check("a").await
    }
    app!(Wrong, |_| { store(false).await? });
    app!(Right, |_| { store(true).await? });
    only_the_first_fails::<Wrong, Right>("nodes = 1", "the value is lost");
}

#[test]
fn a_sync_and_a_rename_can_overtake_a_write_without_flush() {
    async fn store(flushes: bool) -> std::io::Result<()> {
        if fs::try_exists("a").await? {
            return check("a").await;
        }
        save("new", flushes).await?;
        File::open("new").await?.sync_all().await?;
        fs::rename("new", "a").await?;
        File::open(".").await?.sync_all().await
    }
    app!(Wrong, |_| { store(false).await? });
    app!(Right, |_| { store(true).await? });
    only_the_first_fails::<Wrong, Right>(&crashes(&["synced"]), "the value is lost");
}

#[test]
fn a_kill_can_lose_a_write_without_flush() {
    async fn store(flushes: bool) -> std::io::Result<()> {
        if fs::try_exists("a").await? {
            return check("a").await;
        }
        sleep(995).await;
        save("a", flushes).await.map(drop)
    }
    app!(Wrong, |_| { store(false).await? });
    app!(Right, |_| { store(true).await? });
    only_the_first_fails::<Wrong, Right>(&crashes(&["kept"]), "the value is lost");
}

#[test]
fn a_sync_after_a_failed_one_stores_only_what_was_written_again() {
    async fn store(writes_again: bool) -> std::io::Result<()> {
        if fs::try_exists("a").await? {
            return check("a").await;
        }
        let mut file = save("a", true).await?;
        while file.sync_all().await.is_err() {
            sleep(300).await;
            if writes_again {
                file = save("a", true).await?;
            }
        }
        File::open(".").await?.sync_all().await
    }
    app!(Wrong, |_| { store(false).await? });
    app!(Right, |_| { store(true).await? });
    let faults = "nodes = 1\n\
        faults = [{ at = '0s', for = '100ms', io-error = 'n1' }, { at = '1s', for = '1ms', crash = 'n1' }]";
    only_the_first_fails::<Wrong, Right>(faults, "the value is lost");
}

#[test]
fn a_sync_does_not_report_the_error_of_a_write() {
    async fn store(flushes: bool) -> std::io::Result<()> {
        let mut file = File::create("a").await?;
        sleep(1_500).await;
        while file.rewind().await.is_err()
            || file.write_all(b"value").await.is_err()
            || flushes && file.flush().await.is_err()
            || file.sync_all().await.is_err()
        {
            sleep(100).await;
        }
        check("a").await
    }
    app!(Wrong, |_| { store(false).await? });
    app!(Right, |_| { store(true).await? });
    let full = "nodes = 1\nfaults = [{ at = '1s', for = '1s', full-disk = 'n1' }]";
    only_the_first_fails::<Wrong, Right>(full, "the value is lost");
}

#[test]
#[cfg(unix)]
fn a_flushed_write_is_safe_with_the_flag_for_syncs() {
    async fn store(flags: i32) -> std::io::Result<()> {
        if fs::try_exists("a").await? {
            return check("a").await;
        }
        let mut file =
            File::options().write(true).create(true).custom_flags(flags).open("a").await?;
        File::open(".").await?.sync_all().await?;
        file.write_all(b"value").await?;
        file.flush().await
    }
    app!(Wrong, |_| { store(0).await? });
    app!(Right, |_| { store(libc::O_DSYNC).await? });
    only_the_first_fails::<Wrong, Right>(&crashes(&["synced"]), "the value is lost");
}

/// The same calls for the simulated and for the real file system. `wait` completes a call.
macro_rules! calls {
    ($fs:ident, $root:expr $(, $wait:tt)?) => {{
        let (at, mut seen) = (|name: &str| $root.join(name), Vec::new());
        macro_rules! observe {
            ($call:expr) => { seen.push(format!("{:?}", $call$(.$wait)?.map_err(|error| error.kind()))) };
        }
        observe!($fs::create_dir(at("d/e")));
        observe!($fs::create_dir_all(at("d/e")));
        observe!($fs::write(at("d/a"), "12345"));
        observe!($fs::create_dir_all(at("d/a")));
        observe!($fs::copy(at("d/a"), at("d/e/b")));
        observe!($fs::read(at("d")));
        observe!($fs::read(at("d/a/b")));
        observe!($fs::remove_dir(at("d")));
        observe!($fs::remove_dir(at("d/a")));
        observe!($fs::remove_file(at("d")));
        observe!($fs::rename(at("d/a"), at("d/e")));
        observe!($fs::rename(at("d/e"), at("d/a")));
        observe!($fs::rename(at("d/e"), at("f")));
        for bits in 0..128 {
            let path = at(if bits & 64 == 0 { "d/a" } else { "d/new" });
            let _ = $fs::write(at("d/a"), "12345")$(.$wait)?;
            let _ = $fs::remove_file(at("d/new"))$(.$wait)?;
            let mut options = $fs::OpenOptions::new();
            options.read(bits & 1 != 0).write(bits & 2 != 0).append(bits & 4 != 0);
            options.truncate(bits & 8 != 0).create(bits & 16 != 0).create_new(bits & 32 != 0);
            let mut file = match options.open(&path)$(.$wait)? {
                Ok(file) => file,
                Err(error) => {
                    seen.push(format!("{bits} {:?}", error.kind()));
                    continue;
                }
            };
            observe!(file.seek(SeekFrom::Start(7)));
            let wrote = file.write_all(b"ab")$(.$wait)?.and(file.flush()$(.$wait)?).is_ok();
            observe!(file.seek(SeekFrom::Current(-2)));
            seen.push(format!("{wrote} {:?}", file.read(&mut [0; 9])$(.$wait)?.ok()));
            observe!(file.seek(SeekFrom::End(-99)));
            observe!($fs::read(&path));
        }
        observe!($fs::read(at("f/b")));
        observe!($fs::remove_dir_all(at("f")));
        observe!($fs::read(at("f/b")));
        seen
    }};
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "the model is that of Linux")]
fn calls_have_the_same_results_as_on_the_real_file_system() {
    app!(Calls, |_| {
        calls!(fs, std::path::Path::new("/"), await).iter().for_each(|line| info!("{line}"));
    });
    let real = {
        use std::fs as real;
        use std::io::{Read, Seek, Write};
        let folder = tempfile::tempdir().unwrap();
        calls!(real, folder.path())
    };
    assert_eq!(log::<Calls>("nodes = 1", 0), real);
}

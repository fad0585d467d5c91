//! Code that cannot be simulated ends the run with a clear sentence.

use crate::Probe;
use crate::runs::{in_new_process, run, sleep};
use runner::failure::Failure;
use runner::run::Runner;

#[track_caller]
fn ends_with<A: Probe>(parts: &[&str]) {
    let failures = run::<A>("nodes = 1", 0).failures();
    let [failure] = &failures[..] else { panic!("{failures:?}") };
    assert!(parts.iter().all(|part| failure.contains(part)), "{failure}");
}

#[test]
fn a_panic_in_any_task_fails_the_run_and_keeps_the_last_log_lines() {
    app!(Panics, |_| {
        tokio::spawn(async {
            sleep(5).await;
            tracing::warn!("last words");
            panic!("boom");
        });
    });
    ends_with::<Panics>(&["no-panic: n1 panicked at ", "traps.rs:", ": boom"]);
    assert_eq!(run::<Panics>("nodes = 1", 0).log(), ["last words"]);
}

#[test]
fn an_error_of_main_fails_the_run() {
    app!(Fails, |_| { tokio_adapter::fs::read("wal").await? });
    ends_with::<Fails>(&["n1 ended with an error: `wal`: entity not found"]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_task_that_only_yields_fails_the_run() {
    app!(Spins, |_| {
        loop {
            tokio::task::yield_now().await;
        }
    });
    ends_with::<Spins>(&["n1 has a task that always yields"]);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs the shims")]
fn threads_and_real_input_and_output_fail_the_run() {
    app!(Blocks, |_| { std::thread::spawn(|| ()) });
    ends_with::<Blocks>(&["n1 starts a thread"]);
    app!(Binds, |_| { std::net::TcpListener::bind("127.0.0.1:0").ok() });
    ends_with::<Binds>(&["n1 uses a real socket", "the protocol `server`"]);
    app!(Resolves, |_| { tokio::net::lookup_host("localhost:1").await?.count() });
    ends_with::<Resolves>(&["n1 uses a real socket"]);
    app!(Starts, |_| { std::process::Command::new("true").status()? });
    ends_with::<Starts>(&["n1 starts a child process"]);
    app!(Helper, |_| { tokio::fs::write("/dev/null", "a").await.ok() });
    ends_with::<Helper>(&["n1 writes to a real file"]);
    app!(Panics, |_| { tokio::task::spawn_blocking(|| panic!("boom")) });
    ends_with::<Panics>(&["n1 panicked at ", "boom"]);
    app!(Writes, |_| { std::fs::write("/dev/null", "a")? });
    ends_with::<Writes>(&["n1 writes to a real file"]);
}

#[test]
fn the_watchdog_names_the_node_and_the_seed_and_ends_the_process() {
    app!(Hangs, |node| { while std::hint::black_box(node.id.0) == 1 {} });
    let test = "traps::the_watchdog_names_the_node_and_the_seed_and_ends_the_process";
    let Some(child) = in_new_process(test, ("SPLITBRAIN_WATCHDOG", "1")) else {
        return drop(run::<Hangs>("nodes = 2", 7));
    };
    let said = String::from_utf8_lossy(&child.stderr);
    assert!(said.contains("in seed 7, a task of n2 has not reached an `await` for 1 s"), "{said}");
    assert_eq!(child.status.code(), Some(1));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs the shims")]
fn a_node_cannot_end_the_process_with_success() {
    app!(Exits, |_| { std::process::exit(0) });
    let test = "traps::a_node_cannot_end_the_process_with_success";
    let Some(child) = in_new_process(test, ("RUST_LOG", "info")) else {
        return drop(run::<Exits>("nodes = 1", 0));
    };
    assert!(String::from_utf8_lossy(&child.stderr).contains("a simulated node called `exit`"));
    assert_eq!(child.status.code(), Some(1));
}

#[test]
fn a_failure_file_records_versions_and_names_those_that_have_changed() {
    app!(Panics, |_| { panic!() });
    let (catalogue, scenario) = crate::read::<Panics>("nodes = 1").unwrap();
    let runner = Runner::new(catalogue, "test", &scenario, &scenario.subjects[0], &[]).unwrap();
    let (case, outcome) = (runner.case(0), runner.run(0, Default::default()).outcome);
    let failure = Failure::of(&runner, &case, "", &outcome, outcome.finding("no-panic").unwrap());
    let mut stored = Failure::read(&serde_json::to_vec(&failure).unwrap()).unwrap();
    assert!(stored.depends_on["rustc"].starts_with("1."));
    let now = stored.depends_on.insert("tokio".into(), "1.0.0".into()).unwrap();
    assert_eq!(
        stored.why_it_departs_in(runner.protocol()),
        format!("tokio was 1.0.0 and is now {now}")
    );
}

#[test]
fn twins_are_refused_with_the_reason() {
    app!(Idle, |_| {});
    for lines in
        ["faults = [{ at = '1s', twins = 'n1' }]", "nemesis = { kinds = ['twins'], beyond = true }"]
    {
        let wrong = crate::read::<Idle>(&format!("nodes = 4\n{lines}")).err().unwrap();
        assert!(wrong.contains("cannot take the fault `twins`: a running program"), "{wrong}");
    }
}

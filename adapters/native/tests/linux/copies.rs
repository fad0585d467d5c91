//! Snapshots of machines, new seeds, and the edits of a turn.

use crate::probe::*;
use crate::world::{self, SECOND, clocks};
use native::{Edits, End, Host, Machine, Signal, Snapshot, Turn, Unwritten};
use sim_core::NodeId;
use sim_core::files::FileSystem;
use std::cell::RefCell;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

pub const ALL: &[(&str, fn())] = &[
    ("copies::advised", advised),
    ("copies::spinning", spinning),
    ("copies::sharing", sharing),
    ("copies::large", large),
    ("copies::random", random),
    ("copies::supervisor", supervisor),
];

pub const TESTS: &[(&str, fn())] = &[
    ("copies::keep_advice_on_fork", || _ = compare("copies::advised")),
    ("copies::keep_a_spinning_thread", || _ = compare("copies::spinning")),
    ("copies::share_nothing", share_nothing),
    ("copies::keep_a_stopped_job", keep_a_stopped_job),
    ("copies::follow_a_new_seed", follow_a_new_seed),
    ("copies::leave_nothing_behind", leave_nothing_behind),
];

const _: fn() -> Box<dyn Send + Sync> = || Box::<(Turn, Edits, Unwritten)>::default();

/// How far the clock of a machine runs ahead. If the world lags by almost as much, a turn has only a few calls.
const LEAD: u64 = 200_000;

fn empty_machine() -> Machine {
    let host = Host { id: NodeId(0), nodes: 2, clients: 0, processors: None };
    Machine::on_network(host, 1).expect("a machine")
}

fn copy_of(machine: &mut Machine) -> Machine {
    machine.snapshot().expect("a snapshot").restore().expect("a copy")
}

/// Runs a sequence in short turns, and checks that their edits give the same disk. Returns the turns and the calls.
fn in_short_turns(name: &str, mut between: impl FnMut(&mut Machine)) -> (Vec<Turn>, Vec<String>) {
    let mut machine = empty_machine();
    let mut files = FileSystem::default();
    machine.turn(clocks(LEAD), &mut FileSystem::default());
    machine.log_calls(true);
    machine.choose(native::Choice::ALL);
    machine.spawn(&world::command(name), true).expect("it starts");
    let (mut turns, mut now, mut replayed) = (Vec::<Turn>::new(), 0, FileSystem::default());
    while turns.last().is_none_or(|turn| turn.end.is_none()) {
        assert!(now < 60 * SECOND, "it does not end");
        between(&mut machine);
        let (turn, edits) = machine.turn_with_edits(clocks(now), &mut files);
        edits.apply(&mut replayed);
        let syncs = files.finish_syncs();
        assert_eq!(syncs, replayed.finish_syncs());
        syncs.iter().for_each(|sync| machine.synced(*sync));
        let wake = if syncs.is_empty() { turn.wake.unwrap_or(61 * SECOND) } else { now };
        // Long sequences get longer turns.
        now = now.max(wake.saturating_sub(LEAD)) + 3_000 * (1 + turns.len() as u64 / 50);
        turns.push(turn);
    }
    assert!(format!("{files:?}") == format!("{replayed:?}"), "the edits give another disk");
    (turns, machine.take_call_log())
}

/// Checks that snapshots and copies change no turn and no call of a sequence. Returns what it prints.
pub fn compare(name: &str) -> String {
    let (turns, calls) = in_short_turns(name, |_| {});
    let mut snapshots = 0;
    let (copied_turns, copied_calls) = in_short_turns(name, |machine| {
        let Some(snapshot) = machine.snapshot() else { return };
        snapshots += 1;
        // The original must be able to continue, too.
        if snapshots % 3 != 0 {
            *machine = snapshot.restore().expect("a copy");
        }
    });
    calls.iter().zip(&copied_calls).for_each(|(call, copied)| assert_eq!(call, copied));
    assert_eq!(turns, copied_turns);
    assert_eq!(turns.last().and_then(|turn| turn.end.clone()), Some(End::Exited(0)));
    assert!(snapshots >= 10, "only {snapshots} snapshots in {} turns", turns.len());
    String::from_utf8_lossy(&Vec::from_iter(turns.into_iter().flat_map(|it| it.stdout))).into()
}

fn nap() {
    (0..3).for_each(|_| std::thread::sleep(Duration::from_secs(1)));
}

fn advised() {
    for advice in [MADV_WIPEONFORK, MADV_DONTFORK] {
        let start = map(1, READ_WRITE, MAP_PRIVATE, -1);
        store(start, "X");
        show!(SYS_madvise, start, PAGE, advice);
        nap();
        observe!(load(start, 1));
        in_child(|| show!(SYS_write, 1, start, 1));
    }
}

fn spinning() {
    static IS_SET: AtomicBool = AtomicBool::new(false);
    std::thread::spawn(|| {
        nap();
        IS_SET.store(true, SeqCst);
    });
    while !IS_SET.load(SeqCst) {
        std::hint::spin_loop();
    }
}

fn sharing() {
    let fd = file(c"f", "abc");
    let kinds = [(MAP_SHARED, -1), (MAP_PRIVATE, -1), (MAP_SHARED, fd), (MAP_PRIVATE, fd)];
    let starts = kinds.map(|(kind, fd)| map(1, READ_WRITE, kind, fd));
    let (reader, writer) = pipe(0);
    starts.iter().zip(["1", "2", "3", "4"]).for_each(|(start, text)| store(*start, text));
    put(writer, "once");
    in_child(|| {
        std::thread::spawn(nap).join().expect("it ends");
        observe!(starts.map(|start| load(start, 3)));
        starts.map(|start| store(start, "new"))
    });
    observe!(starts.map(|start| load(start, 3)));
    get(reader, 9);
}

/// A machine whose guest has reached its first nap.
fn napping(name: &str) -> (Machine, FileSystem) {
    let (mut machine, mut files, mut now) = (world::start(name, 0), FileSystem::default(), 0);
    while now < SECOND {
        now = machine.turn(clocks(now), &mut files).wake.expect("it sleeps");
    }
    (machine, files)
}

fn share_nothing() {
    let (mut machine, files) = napping("copies::sharing");
    let snapshot = machine.snapshot().expect("a snapshot");
    assert!((100_000..100_000_000).contains(&snapshot.bytes()));
    let early = snapshot.restore();
    let original = world::finish(&mut machine, &mut files.clone());
    assert_eq!(original.end, Some(End::Exited(0)));
    drop(machine);
    let copies = [early, snapshot.restore(), snapshot.restore()];
    drop(snapshot);
    for copy in copies {
        assert_eq!(world::finish(&mut copy.expect("a copy"), &mut files.clone()), original);
    }
}

fn keep_a_stopped_job() {
    let (mut machine, mut files) = (copy_of(&mut empty_machine()), FileSystem::default());
    let job = machine.spawn(&world::command("copies::random"), true).expect("it starts");
    for (signal, end) in [(Signal::Stop, None), (Signal::Continue, Some(End::Exited(0)))] {
        machine.signal(job, signal);
        machine = copy_of(&mut machine);
        assert_eq!(world::finish(&mut machine, &mut files).end, end);
    }
}

fn random() {
    let processors = std::thread::available_parallelism().ok();
    nap();
    assert_eq!(std::thread::available_parallelism().ok(), processors);
    println!("{}", RandomState::new().hash_one(0));
}

fn follow_a_new_seed() {
    let (mut machine, files) = napping("copies::random");
    let runs = [1, 1, 2, 3, 4, 5, 6].map(|seed| {
        let mut copy = copy_of(&mut machine);
        copy.reseed(seed);
        world::finish(&mut copy, &mut files.clone())
    });
    assert!(runs.iter().all(|run| run.end == Some(End::Exited(0))));
    assert!(runs[0] == runs[1] && runs[1] != runs[2]);
}

/// The memory of our children that counts towards the limit of a machine, in KiB.
fn memory_of_children() -> u64 {
    let parent = format!("\nPPid:\t{}\n", std::process::id());
    let processes = std::fs::read_dir("/proc").expect("a list").flatten();
    let texts = processes.filter_map(|it| std::fs::read_to_string(it.path().join("status")).ok());
    let text = String::from_iter(texts.filter(|text| text.contains(&parent)));
    let lines = text.lines().filter(|it| it.starts_with("RssAnon") || it.starts_with("RssShmem"));
    lines.filter_map(|line| line.split_whitespace().nth(1)?.parse::<u64>().ok()).sum()
}

/// Uses 16 MiB of private and of shared memory, and maps twice as much.
fn large() {
    for kind in [MAP_PRIVATE, MAP_SHARED] {
        let start = map(8_192, READ_WRITE, kind, -1);
        (0..4_096).for_each(|page| store(start + page * PAGE, "X"));
    }
    nap();
}

/// Runs on Linux, in a process without the descriptors and children of other tests.
fn supervisor() {
    thread_local!(static KEPT: RefCell<Option<Snapshot>> = const { RefCell::new(None) });
    let descriptors = || std::fs::read_dir("/proc/self/fd").expect("a list").count();
    let cores = || std::thread::available_parallelism().ok();
    let before = descriptors();
    assert_eq!(raw!(SYS_prctl, PR_SET_CHILD_SUBREAPER, 1), 0);
    let worker = std::thread::spawn(move || {
        let all_cores = cores();
        let mut machine = napping("copies::large").0;
        let memory = memory_of_children();
        machine = copy_of(&mut machine);
        // Linux counts pages in batches.
        assert!(memory > 24_000 && memory.abs_diff(memory_of_children()) < 4_000);
        drop(machine);
        let mut machine = napping("copies::sharing").0;
        (0..30).for_each(|_| machine = copy_of(&mut machine));
        KEPT.set(Some(machine.snapshot().expect("a snapshot")));
        drop(machine);
        assert_eq!(cores(), all_cores);
    });
    worker.join().expect("it ends");
    assert_eq!(descriptors(), before);
    assert!(raw!(SYS_wait4, -1, NULL, WNOHANG | __WALL, NULL) < 0, "a child is left");
}

fn leave_nothing_behind() {
    let command = world::command("copies::supervisor");
    let output = std::process::Command::new(command.path).args(command.args).output();
    assert!(output.as_ref().is_ok_and(|it| it.status.success()), "{output:?}");
}

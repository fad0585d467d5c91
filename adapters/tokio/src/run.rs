//! What surrounds one run: a thread of its own, and a watchdog.
//!
//! `HashMap` and `rand` seed themselves once in each thread. On a new thread, they therefore start from the seed.

#![allow(clippy::disallowed_methods)] // the environment configures what surrounds a run

use crate::log;
use crate::served::Served;
use common::run::Simulate;
use common::{Job, RunOutput};
use sim_core::trace::Trace;
use sim_core::{NodeId, RequestId, Rng, Span, Time};
use std::any::TypeId;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::Write;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};
use std::time::Duration;

/// What the nodes and clients of a run share.
#[derive(Default)]
pub(crate) struct Run {
    /// The writes that may have had an effect.
    pub attempted: BTreeSet<RequestId>,
    pub served: Served,
    /// Whether a trace keeps log lines.
    pub logs: bool,
    /// One in this many polls of a task is cut short; 0 for none.
    #[cfg_attr(not(tokio_unstable), allow(dead_code))]
    pub preempts: u64,
    /// Whether a read from a stream can return only a part of what has arrived.
    pub splits_reads: bool,
    /// None on a thread that [`isolated`] has not started.
    pub progress: Option<Arc<Progress>>,
}

/// What the thread of a run shares with the thread that waits for it.
#[derive(Default)]
pub(crate) struct Progress {
    /// The number of the current step and its node. 0 while no node's code runs.
    step: AtomicU64,
    now: AtomicU64,
    is_stopped: AtomicBool,
}

impl Progress {
    #[inline]
    pub fn enter(&self, node: NodeId, step: u32) {
        self.step.store(u64::from(step.max(1)) << 32 | u64::from(node.0), Relaxed);
    }
    #[inline]
    pub fn leave(&self) {
        self.step.store(0, Relaxed);
    }
}

thread_local! {
    static RUN: RefCell<Run> = RefCell::default();
}

pub(crate) fn with<R>(code: impl FnOnce(&mut Run) -> R) -> R {
    RUN.with_borrow_mut(code)
}

/// How often the waiting thread looks at the run.
const POLL: Duration = Duration::from_millis(10);
/// Futures are large in debug builds.
const STACK: usize = 32 << 20;
/// The maximum number of steps of the run that warms up.
const WARM_UP: u64 = 20_000;

/// Whether the standard clocks and random numbers are simulated. Warns once if not.
#[inline]
pub(crate) fn has_shims() -> bool {
    static HAS_SHIMS: LazyLock<bool> = LazyLock::new(|| {
        let why = match std::env::var("SPLITBRAIN_SHIMS") {
            Ok(value) if value == "off" => "SPLITBRAIN_SHIMS is off",
            _ if shims::are_linked() => return true,
            _ => "the shims need Linux with glibc",
        };
        let _ = writeln!(
            std::io::stderr(),
            "warning: `HashMap`, `rand` and `std::time` are not simulated, because {why}. Code that uses \
             them may not repeat its runs."
        );
        false
    });
    *HAS_SHIMS
}

/// Runs a job of an app on a new thread.
///
/// Before the first job of each app, a short run is thrown away. Libraries fill their statics in it. This can create
/// hash maps, which changes the order of all later ones on the thread.
pub(crate) fn isolated(
    (app, recovery): (TypeId, Span),
    (job, trace): (&Job<'_>, Option<Trace>),
    go_on: &dyn Fn(Time) -> bool,
    simulate: Simulate,
) -> RunOutput {
    static WARM: Mutex<BTreeSet<TypeId>> = Mutex::new(BTreeSet::new());
    let mut warm = WARM.lock().unwrap_or_else(PoisonError::into_inner);
    if warm.insert(app) {
        let short = Job { limit: job.limit.min(WARM_UP), budget: 0, ..job.clone() };
        on_new_thread((&short, None), recovery, go_on, simulate);
    }
    drop(warm);
    on_new_thread((job, trace), recovery, go_on, simulate)
}

fn on_new_thread(
    (job, trace): (&Job<'_>, Option<Trace>),
    recovery: Span,
    go_on: &dyn Fn(Time) -> bool,
    simulate: Simulate,
) -> RunOutput {
    let progress = &Arc::new(Progress::default());
    progress.is_stopped.store(!go_on(Time::ZERO), Relaxed);
    let (running, ended) = mpsc::channel::<()>();
    let run = move || {
        let _running = running;
        prepare(job.seed, trace.as_ref().is_some_and(|trace| !trace.is_outline()), progress);
        with(|run| run.served.patience = Span(job.settle.unwrap_or(recovery).0 / 2));
        let go_on = |now: Time| {
            progress.now.store(now.0, Relaxed);
            !progress.is_stopped.load(Relaxed)
        };
        tracing::dispatcher::with_default(&log::SUBSCRIBER, || simulate(job, trace, &go_on))
    };
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, run);
        let thread = thread.expect("a thread for the run");
        let mut watchdog = Watchdog { seed: job.seed, step: 0, waited: Duration::ZERO };
        while ended.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
            progress.is_stopped.fetch_or(!go_on(Time(progress.now.load(Relaxed))), Relaxed);
            watchdog.look(progress.step.load(Relaxed));
        }
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

fn prepare(seed: u64, logs: bool, progress: &Arc<Progress>) {
    let mut rng = Rng::named(seed, 0);
    // Seeds differ in how much they disturb: some bugs need long calm stretches.
    let (preempts, splits_reads) = ([0, 0, 32, 4][rng.index(4)], rng.below(4) == 0);
    let progress = Some(progress.clone());
    with(|run| *run = Run { logs, preempts, splits_reads, progress, ..Run::default() });
    if has_shims() {
        let answers = shims::Virtual { seed: rng.bits(), ..shims::Virtual::default() };
        std::hint::black_box(shims::inside(answers, std::hash::RandomState::new));
    }
}

/// Ends the process if a step does not end. Nothing can interrupt code that never awaits.
struct Watchdog {
    seed: u64,
    step: u64,
    /// Counted in polls, so that a suspended process does not seem to hang.
    waited: Duration,
}

impl Watchdog {
    fn look(&mut self, step: u64) {
        static SECONDS: LazyLock<u64> = LazyLock::new(|| {
            std::env::var("SPLITBRAIN_WATCHDOG")
                .ok()
                .and_then(|text| text.parse().ok())
                .unwrap_or(20)
        });
        let is_same = std::mem::replace(&mut self.step, step) == step && step != 0;
        self.waited = if is_same { self.waited + POLL } else { Duration::ZERO };
        if *SECONDS > 0 && self.waited.as_secs() >= *SECONDS {
            // Not `eprintln!`: a test would capture the text, and never print it.
            let _ = writeln!(
                std::io::stderr(),
                "error: in seed {}, a task of {} has not reached an `await` for {} s of real time. Look for an \
                 endless loop, a blocking call, or a `std` lock that is held across an `await`. To allow more time, \
                 set SPLITBRAIN_WATCHDOG to the seconds, or to 0 for no limit.",
                self.seed,
                NodeId(step as u32),
                *SECONDS,
            );
            std::process::exit(1);
        }
    }
}

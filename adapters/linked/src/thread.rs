//! What surrounds one run: a thread of its own, and a watchdog.
//!
//! `HashMap` and `rand` seed themselves once in each thread. On a new thread, they therefore start from the seed.

#![allow(clippy::disallowed_methods)] // the environment configures what surrounds a run

use crate::inside::{has_shims, print};
use harness::{DigestDetail, Extras, Job, Monitor, RunLimits, RunOutput, Simulate, TraceDetail};
use sim_core::{NodeId, Rng, Time};
use std::any::TypeId;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::io::Write;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};
use std::time::Duration;

/// How often the waiting thread looks at the run.
const POLL: Duration = Duration::from_millis(10);
/// Futures are large in debug builds.
const STACK: usize = 32 << 20;
/// The maximum number of steps of the run that warms up.
const WARM_UP: u64 = 20_000;

thread_local! {
    /// The number of the current step and its node, for the watchdog. 0 while no node's code runs.
    static STEP: Arc<AtomicU64> = Arc::default();
    static STEPS: Cell<u32> = const { Cell::new(0) };
    static IS_TRACING: Cell<bool> = const { Cell::new(false) };
}

/// Whether the run on this thread has a trace that keeps texts.
#[inline]
pub fn is_tracing() -> bool {
    IS_TRACING.get()
}

/// Exists while the code of a node runs.
pub(crate) struct Step;

impl Step {
    #[inline]
    pub(crate) fn of(node: NodeId) -> Step {
        STEPS.set(STEPS.get().wrapping_add(1).max(1));
        STEP.with(|step| step.store(u64::from(STEPS.get()) << 32 | u64::from(node.0), Relaxed));
        Step
    }
}

impl Drop for Step {
    #[inline]
    fn drop(&mut self) {
        STEP.with(|step| step.store(0, Relaxed));
    }
}

/// Runs a job on a new thread. `hang` describes a node that has not ended its step for some seconds.
///
/// Before the first job of each protocol, a short run is thrown away. Libraries fill their statics in it. This can
/// create hash maps, which changes the order of all later ones on the thread.
pub fn isolated(
    protocol: TypeId,
    hang: fn(NodeId, u64) -> String,
    job: &Job<'_>,
    monitor: &dyn Monitor,
    simulate: Simulate<'_>,
) -> RunOutput {
    static WARM: Mutex<BTreeSet<TypeId>> = Mutex::new(BTreeSet::new());
    let watchdog = Watchdog { seed: job.seed, hang, step: 0, waited: Duration::ZERO };
    let mut warm = WARM.lock().unwrap_or_else(PoisonError::into_inner);
    if warm.insert(protocol) {
        let limits = RunLimits { steps: job.limits.steps.min(WARM_UP), checker_states: 0 };
        let extras = Extras { trace: TraceDetail::Off, digest: DigestDetail::Final, ..job.extras };
        on_new_thread(&Job { limits, extras, ..job.clone() }, watchdog, monitor, simulate);
    }
    drop(warm);
    on_new_thread(job, watchdog, monitor, simulate)
}

/// Runs a job on a new thread, while this thread asks the monitor and watches for a step that hangs.
fn on_new_thread(
    job: &Job<'_>,
    mut watchdog: Watchdog,
    monitor: &dyn Monitor,
    simulate: Simulate<'_>,
) -> RunOutput {
    // The run publishes its virtual time, and learns whether it must stop.
    let now = &AtomicU64::new(0);
    let is_cancelled = &AtomicBool::new(monitor.is_cancelled(Time::ZERO));
    let (running, ended) = mpsc::channel();

    let run = move || {
        let _ = running.send(STEP.with(Arc::clone));
        IS_TRACING.set(job.extras.trace >= TraceDetail::Steps);

        // Seed the hash maps of this thread from the job. The first `RandomState` draws their keys through the shims.
        if has_shims() {
            shims::print_with(print);
            let answers =
                shims::Virtual { seed: Rng::named(job.seed, 1).bits(), ..Default::default() };
            std::hint::black_box(shims::inside(answers, std::hash::RandomState::new));
        }

        simulate(job, &|at: Time| {
            now.store(at.0, Relaxed);
            is_cancelled.load(Relaxed)
        })
    };

    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, run);
        let thread = thread.expect("a thread for the run");

        // Watch the run until it ends and so closes the channel. Its only message shares its current step.
        let step = ended.recv().unwrap_or_default();
        while let Err(RecvTimeoutError::Timeout) = ended.recv_timeout(POLL) {
            let must_stop = monitor.is_cancelled(Time(now.load(Relaxed)));
            is_cancelled.fetch_or(must_stop, Relaxed);
            watchdog.look(step.load(Relaxed));
        }
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Ends the process if a step does not end. Nothing can interrupt it.
#[derive(Clone, Copy)]
struct Watchdog {
    seed: u64,
    hang: fn(NodeId, u64) -> String,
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
                "error: in seed {}, {} To allow more time, set SPLITBRAIN_WATCHDOG to a number of seconds, or to 0 \
                 for no limit.",
                self.seed,
                (self.hang)(NodeId(step as u32), *SECONDS),
            );
            std::process::exit(1);
        }
    }
}

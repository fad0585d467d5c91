//! What the nodes and clients of one run share.

use crate::finishes::Finishes;
use crate::log;
use crate::served::Served;
use harness::{Job, Monitor, RunOutput, Simulate};
use sim_core::{NodeId, RequestId, Rng, Span};
use std::any::{Any, TypeId};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::{Mutex, PoisonError};

#[derive(Default)]
#[cfg_attr(not(tokio_unstable), allow(dead_code))]
pub(crate) struct Run {
    /// The writes that may have had an effect.
    pub attempted: BTreeSet<RequestId>,
    pub served: Served,
    pub finishes: Finishes,
    /// The last value of each type that a node has published since its start.
    pub published: BTreeMap<(NodeId, TypeId), Rc<dyn Any>>,
    /// One in this many polls of a task is cut short; 0 for none.
    pub preempts: u64,
    /// Whether a read from a stream can return only a part of what has arrived.
    pub splits_reads: bool,
    /// Whether the runtimes have tokio's driver for signals, and whether a node has missed it.
    pub has_driver: bool,
    pub lacks_driver: bool,
    /// Whether [`isolated`] has started this thread.
    pub is_isolated: bool,
}

thread_local! {
    static RUN: RefCell<Run> = RefCell::default();
}

pub(crate) fn with<R>(code: impl FnOnce(&mut Run) -> R) -> R {
    RUN.with_borrow_mut(code)
}

/// Runs a job of an app on a new thread.
///
/// The driver for signals costs a system call in each step. So an app gets it only after a run has missed it, and
/// that run is repeated.
pub(crate) fn isolated<A: crate::App>(
    job: &Job<'_>,
    monitor: &dyn Monitor,
    simulate: Simulate<'_>,
) -> RunOutput {
    static WITH_DRIVER: Mutex<BTreeSet<TypeId>> = Mutex::new(BTreeSet::new());
    let with_driver = || WITH_DRIVER.lock().unwrap_or_else(PoisonError::into_inner);
    let app = TypeId::of::<A>();

    loop {
        let has_driver = with_driver().contains(&app);
        // `linked` warms up each type once. With the driver, the app gets further, so it counts as another type.
        let form = if has_driver { TypeId::of::<[A; 1]>() } else { app };
        let output = linked::isolated(form, hang, job, monitor, &|job, monitor| {
            prepare(job.seed, job.recovery_time.unwrap_or(A::RECOVERY), has_driver);
            let output =
                tracing::dispatcher::with_default(&log::SUBSCRIBER, || simulate(job, monitor));

            // Give the app the driver if it has missed it. Without the shims, that would let real sockets work.
            let lacks_driver = RUN.take().lacks_driver;
            if lacks_driver && linked::has_shims() {
                with_driver().insert(app);
            }
            output
        });

        // Repeat the run if the app has got the driver in the meantime.
        if has_driver == with_driver().contains(&app) {
            return output;
        }
    }
}

fn prepare(seed: u64, recovery: Span, has_driver: bool) {
    let mut rng = Rng::named(seed, 0);
    // Seeds differ in how much they disturb: some bugs need long calm stretches.
    let preempts = [0, 0, 32, 4][rng.index(4)];
    let splits_reads = rng.below(4) == 0;
    RUN.set(Run { preempts, splits_reads, has_driver, is_isolated: true, ..Run::default() });
    with(|run| run.served.patience = Span(recovery.0 / 2));
}

fn hang(node: NodeId, seconds: u64) -> String {
    format!(
        "a task of {node} has not reached an `await` for {seconds} s of real time. Look for an endless loop, a \
         blocking call, or a `std` lock that is held across an `await`."
    )
}

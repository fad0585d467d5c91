//! One start of a node or client: its runtime and its kernel. It runs the tasks, and contains what goes wrong in them.

use crate::kernel::{self, Kernel, Output};
use crate::runtime::Runtime;
use crate::{blocking, run};
use harness::run::{location_of_panic, text_of_panic};
use shims::{Escape, Virtual};
use sim_core::{NodeId, Rng, Span, Time};
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::sync::Once;
use std::time::Duration;

pub(crate) struct Machine {
    runtime: Option<Runtime>,
    /// None only while the tasks run, which reach it through [`kernel::with`].
    kernel: Option<Box<Kernel>>,
    /// The clocks when the tasks ran last.
    clocks: (Time, Time),
    /// When tokio's next timer expires.
    due: Time,
    /// Each turn gets a seed of its own. If a library draws once in each process, this changes only one turn.
    seeds: Rng,
}

impl Machine {
    pub(crate) fn new(id: NodeId, nodes: u32, rng: &mut Rng) -> Machine {
        record_panics();
        assert!(
            run::with(|run| run.is_isolated),
            "tokio nodes run in `fuzz` and in scenarios, not step by step"
        );
        Machine {
            runtime: None,
            kernel: Some(Box::new(Kernel::new(id, nodes, Rng::at(rng.bits())))),
            clocks: Default::default(),
            due: Time::ZERO,
            seeds: Rng::at(rng.bits()),
        }
    }

    #[inline]
    pub(crate) fn kernel(&mut self) -> &mut Kernel {
        self.kernel.as_mut().expect("the tasks do not run")
    }

    /// When the tasks or the kernel have something to do next.
    #[inline]
    pub(crate) fn next_due(&mut self) -> Time {
        self.due.min(self.kernel().next_due())
    }

    /// Whether a task can continue.
    #[inline]
    pub(crate) fn has_work(&mut self) -> bool {
        let due = self.due;
        due <= self.kernel().now || !self.kernel().woken.is_empty()
    }

    /// Calls `event` inside the runtime, and runs the tasks until all wait. Returns what went wrong.
    pub(crate) fn run(&mut self, wall: Time, event: impl FnOnce()) -> Option<String> {
        let now = self.kernel().now;
        let (before, _) = std::mem::replace(&mut self.clocks, (now, wall));
        let passed = if self.runtime.is_some() { now.since(before) } else { Span::ZERO };

        let seed = self.seeds.bits();
        let mut sleep = None;
        self.kernel().woken.reverse();
        let failure = self.enter(|runtime, clocks| {
            let runtime = runtime.get_or_insert_with(|| Runtime::new(seed));
            sleep = runtime.run(Duration::from_nanos(passed.0), clocks, || {
                while let Ok(Some(task)) = kernel::with(|kernel| kernel.woken.pop()) {
                    task.wake();
                }
                event();
            });
        });

        let sleep = sleep.and_then(|sleep| u64::try_from(sleep.as_nanos()).ok());
        self.due = sleep.map_or(Time::NEVER, |sleep| Time(now.0.saturating_add(sleep)));
        failure
    }

    /// Records whether the node still has something to do.
    pub(crate) fn note_progress(&mut self) {
        let id = self.kernel().id;
        let has_tasks = self.runtime.as_ref().is_some_and(Runtime::has_tasks);
        let is_idle = self.next_due() == Time::NEVER && self.kernel().syncs.is_empty();
        let has_real_threads = self.runtime.as_ref().is_some_and(Runtime::has_real_threads);
        run::with(|run| {
            let progress = run.finishes.of(id);
            (progress.has_tasks, progress.is_idle) = (has_tasks, is_idle);
            progress.had_real_threads |= has_real_threads;
        });
    }

    fn enter(&mut self, code: impl FnOnce(&mut Option<Runtime>, Virtual)) -> Option<String> {
        let id = self.kernel().id;
        let clocks = linked::clocks(self.clocks, self.seeds.bits());
        let runtime = &mut self.runtime;
        let code = || {
            if catch_unwind(AssertUnwindSafe(|| code(runtime, clocks))).is_err() {
                // Usually the hook has already recorded a better description.
                kernel::fail("panicked".into());
            }
        };
        let (((), escape), failure) =
            kernel::lend(&mut self.kernel, || linked::inside(id, clocks, code));

        if linked::is_tracing() {
            self.kernel().output.extend(linked::printed().into_iter().map(Output::Log));
        }

        // After an escape, a panic or an error is only its result.
        escape.map(|escape| advice(escape).to_owned()).or(failure).map(|why| format!("{id} {why}"))
    }
}

/// A crash. Destructors run, but the files are gone, and nothing that they send leaves the machine.
impl Drop for Machine {
    fn drop(&mut self) {
        self.enter(|runtime, clocks| {
            runtime.take().into_iter().for_each(|runtime| runtime.stop(clocks))
        });
        let id = self.kernel().id;
        run::with(|run| {
            run.finishes.nodes.remove(&id);
            run.published.retain(|(node, _), _| *node != id);
        });
    }
}

pub(crate) fn advice(escape: Escape) -> &'static str {
    match escape {
        Escape::Thread => {
            "starts a thread. Replace `thread::spawn` by `spawn_blocking`, or run the unchanged program with the \
             protocol `server`: see docs/guides/servers.md"
        }
        Escape::Socket => {
            "uses a real socket. Replace `tokio::net` and `std::net` by `splitbrain::tokio::net`. If a library opens \
             its own sockets, run the unchanged program with the protocol `server`: see docs/guides/servers.md"
        }
        Escape::File => {
            "writes to a real file. Replace `tokio::fs` and `std::fs` by `splitbrain::tokio::fs`, or run the \
             unchanged program with the protocol `server`: see docs/guides/servers.md"
        }
        Escape::Process => {
            "starts a child process. Run the unchanged program with the protocol `server`: see docs/guides/servers.md"
        }
    }
}

/// tokio catches the panic of a task, and the service may never notice it. So a hook records it first.
fn record_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let earlier = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| match kernel::is_lent() {
            true => kernel::fail(describe(panic)),
            false if blocking::is_helper() => blocking::fail(describe(panic)),
            false => earlier(panic),
        }));
    });
}

fn describe(panic: &PanicHookInfo<'_>) -> String {
    let text = text_of_panic(panic.payload());
    if text.contains("IO is disabled") {
        run::with(|run| run.lacks_driver = true);
        return advice(Escape::Socket).to_owned();
    }
    if text.contains("SetGlobalDefaultError") {
        return "installs a `tracing` subscriber. Leave this out: the simulation has its own"
            .into();
    }
    format!("panicked{}: {text}", location_of_panic(panic.location()))
}

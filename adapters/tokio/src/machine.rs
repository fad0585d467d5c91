//! One start of a node or client: its runtime and its kernel. It runs the tasks, and contains what goes wrong in them.

use crate::kernel::{self, Kernel};
use crate::run::{self, Progress};
use crate::runtime::Runtime;
use shims::{Escape, Virtual};
use sim_core::{NodeId, Rng, Span, Time};
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::sync::{Arc, Once};
use std::time::Duration;

/// The monotonic clock at the start of a run. Code may subtract from an `Instant`.
const UPTIME: Duration = Duration::from_secs(1_000_000);
/// The wall clock at the start of a run: the beginning of 2025.
const EPOCH: Duration = Duration::from_secs(1_735_689_600);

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
    turns: u32,
    progress: Arc<Progress>,
}

impl Machine {
    pub fn new(id: NodeId, nodes: u32, rng: &mut Rng) -> Machine {
        record_panics();
        let progress = run::with(|run| run.progress.clone());
        Machine {
            runtime: None,
            kernel: Some(Box::new(Kernel::new(id, nodes, Rng::at(rng.bits())))),
            clocks: Default::default(),
            due: Time::ZERO,
            seeds: Rng::at(rng.bits()),
            turns: 0,
            progress: progress
                .expect("tokio nodes run in `fuzz` and in scenarios, not step by step"),
        }
    }

    #[inline]
    pub fn kernel(&mut self) -> &mut Kernel {
        self.kernel.as_mut().expect("the tasks do not run")
    }

    /// When the tasks or the kernel have something to do next.
    #[inline]
    pub fn next_due(&mut self) -> Time {
        self.due.min(self.kernel().next_due())
    }

    /// Whether a task can continue.
    #[inline]
    pub fn has_work(&mut self) -> bool {
        let due = self.due;
        due <= self.kernel().now || !self.kernel().woken.is_empty()
    }

    /// Calls `event` inside the runtime, and runs the tasks until all wait. Returns what went wrong.
    pub fn run(&mut self, wall: Time, event: impl FnOnce()) -> Option<String> {
        let now = self.kernel().now;
        let (before, _) = std::mem::replace(&mut self.clocks, (now, wall));
        let passed = if self.runtime.is_some() { now.since(before) } else { Span::ZERO };
        let (seed, mut sleep) = (self.seeds.bits(), None);
        self.kernel().woken.reverse();
        let failure = self.enter(|runtime| {
            let runtime = runtime.get_or_insert_with(|| Runtime::new(seed));
            sleep = runtime.run(Duration::from_nanos(passed.0), || {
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

    fn enter(&mut self, code: impl FnOnce(&mut Option<Runtime>)) -> Option<String> {
        let (id, seed) = (self.kernel().id, self.seeds.bits());
        let monotonic = UPTIME + Duration::from_nanos(self.clocks.0.0);
        let wall = EPOCH + Duration::from_nanos(self.clocks.1.0);
        self.turns = self.turns.wrapping_add(1);
        self.progress.enter(id, self.turns);
        let runtime = &mut self.runtime;
        let (escape, failure) = kernel::lend(&mut self.kernel, || {
            let code = || {
                if catch_unwind(AssertUnwindSafe(|| code(runtime))).is_err() {
                    // Usually the hook has already recorded a better description.
                    kernel::fail("panicked".into());
                }
            };
            if run::has_shims() {
                return shims::inside(Virtual { monotonic, wall, seed }, code).1;
            }
            code();
            None
        });
        self.progress.leave();
        // After an escape, a panic or an error is only its result.
        escape
            .map(|escape| advice(escape).to_owned())
            .or(failure)
            .map(|what| format!("{id} {what}"))
    }
}

/// A crash. Destructors run, but the files are gone, and nothing that they send leaves the machine.
impl Drop for Machine {
    fn drop(&mut self) {
        self.enter(|runtime| *runtime = None);
    }
}

fn advice(escape: Escape) -> &'static str {
    match escape {
        Escape::Thread => {
            "starts a thread, which cannot be simulated. Replace `tokio::fs` and `tokio::net` by the modules of \
             `splitbrain::tokio`, and `spawn_blocking` or `thread::spawn` by `tokio::spawn`"
        }
        Escape::Socket => {
            "uses a real socket, a signal or a child process. Replace `tokio::net` and `std::net` by \
             `splitbrain::tokio::net`, and leave out `tokio::signal` and `tokio::process`"
        }
        Escape::File => "writes to a real file. Replace `std::fs` by `splitbrain::tokio::fs`",
    }
}

/// tokio catches the panic of a task, and the service may never notice it. So a hook records it first.
fn record_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let earlier = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| match kernel::is_lent() {
            true => kernel::fail(describe(panic)),
            false => earlier(panic),
        }));
    });
}

fn describe(panic: &PanicHookInfo<'_>) -> String {
    let payload = panic.payload();
    let text = payload.downcast_ref::<String>().map(String::as_str);
    let text = text.or(payload.downcast_ref::<&str>().copied()).unwrap_or("without a message");
    if text.contains("IO is disabled") {
        return advice(Escape::Socket).to_owned();
    }
    if text.contains("SetGlobalDefaultError") {
        return "installs a `tracing` subscriber. Leave this out: the simulation has its own"
            .into();
    }
    let place = panic.location().map(|at| format!(" at {}:{}", short(at.file()), at.line()));
    format!("panicked{}: {}", place.unwrap_or_default(), text.replace('\n', " "))
}

/// A path from the folder of its crate on. The rest differs between computers.
fn short(path: &str) -> &str {
    let folder = path.rfind("/src/").and_then(|src| path[..src].rfind('/'));
    folder.filter(|_| path.starts_with('/')).map_or(path, |slash| &path[slash + 1..])
}

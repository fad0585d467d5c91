//! A [`Library`] as a process of the world.

use crate::io::{Alarm, Timers};
use crate::opaque::by_identity;
use crate::protocol::NO_COPY;
use crate::{Io, Library, Sent, Stored};
use shims::Escape;
use sim_core::foreign::{Aborted, Foreign, Hooks};
use sim_core::{Context, NodeId, Process, Reporting, Request, Span};
use std::borrow::Cow;
use std::cell::{Ref, RefCell};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::rc::Rc;

/// The protocol that runs a [`Library`]: `fuzz::<SansIo<Node>>()`, or `catalogue! { "mine" => SansIo<Node> }`.
pub struct SansIo<L: Library>(Rc<RefCell<(L, Timers<L::Timer>)>>);

impl<L: Library> SansIo<L> {
    /// The node, for invariants and deadlines.
    pub fn get(&self) -> Ref<'_, L> {
        Ref::map(self.0.borrow(), |(node, _)| node)
    }

    fn step(&self, ctx: &mut Context<Self>, event: impl FnOnce(&mut L, &mut Io<'_, L>)) {
        let (node, timers) = &mut *self.0.borrow_mut();
        inside(Io { ctx, timers }, |io| {
            event(node, io);
            node.drive(io);
        });
    }
}

/// Runs code of the library with the clocks of its node.
fn inside<L: Library, R>(mut io: Io<'_, L>, code: impl FnOnce(&mut Io<'_, L>) -> R) -> R {
    let id = io.id();
    let clocks = linked::clocks((io.now(), io.wall()), io.rng().bits());
    let (result, escape) =
        linked::inside(id, clocks, || catch_unwind(AssertUnwindSafe(|| code(&mut io))));
    // After an escape, a panic is only its result.
    if let Some(escape) = escape {
        resume_unwind(Box::new(Aborted(advice(id, escape))));
    }
    if linked::is_tracing() {
        linked::printed().into_iter().for_each(|line| io.log(line));
    }
    result.unwrap_or_else(|panic| resume_unwind(panic))
}

fn advice(node: NodeId, escape: Escape) -> String {
    let does = match escape {
        Escape::Thread => "starts a thread",
        Escape::Socket => "uses a real socket",
        Escape::File => "writes to a real file",
        Escape::Process => "starts a child process",
    };
    format!(
        "{node} {does}. Run such a library in a program, with the protocol `server`: see docs/guides/servers.md"
    )
}

impl<L: Library> Process for SansIo<L> {
    type Message = Sent<L::Message>;
    type Timer = Alarm;
    type Record = Stored<L::Record>;
    type Service = L::Service;
    type Config = L::Config;

    const KINDS: &'static [&'static str] = L::KINDS;
    const REPORTING: Reporting<Self> = Reporting::<Self>::DEFAULT
        .election_messages(|sent| sent.get().is_some_and(|message| L::elects(&message)));
    const FOREIGN: Option<Hooks<Self>> = Hooks::ALL;

    fn boot(config: &L::Config, disk: &[Self::Record], ctx: &mut Context<Self>) -> Self {
        let disk: Vec<&L::Record> = disk.iter().map(|record| &**record).collect();
        let mut timers = Timers { tick: Span::ZERO, set: Vec::new() };
        let node = inside(Io { ctx, timers: &mut timers }, |io| L::boot(config, &disk, io));
        let process = SansIo(Rc::new(RefCell::new((node, timers))));
        process.step(ctx, |_, _| ());
        process
    }

    fn on_message(&mut self, from: NodeId, sent: &Self::Message, ctx: &mut Context<Self>) {
        self.step(ctx, |node, io| match sent.deliver(L::COPY) {
            Some(message) => node.on_message(from, message, io),
            None => io.abort(format!("the scenario duplicates a message, but {NO_COPY}")),
        });
    }

    fn on_timer(&mut self, alarm: Alarm, ctx: &mut Context<Self>) {
        self.step(ctx, |node, io| match alarm {
            Alarm::Tick => {
                io.ctx.set_timer(Alarm::Tick, io.timers.tick);
                node.on_tick(io);
            }
            Alarm::Timer(index) => {
                let timer = io.timers.set[index as usize].take().expect("the timer is set");
                if linked::is_tracing() {
                    io.log(format!("timer: {timer:?}"));
                }
                node.on_timer(timer, io);
            }
        });
    }

    fn on_request(&mut self, request: &Request<L::Service>, ctx: &mut Context<Self>) {
        self.step(ctx, |node, io| node.on_request(request, io));
    }

    fn kind(sent: &Self::Message) -> usize {
        sent.kind()
    }

    fn size(sent: &Self::Message) -> u32 {
        sent.size()
    }

    fn state_summary(&self) -> String {
        self.get().state_summary()
    }
}

impl<L: Library> Foreign for SansIo<L> {
    const DESCRIBES_LATER: bool = true;
    const SHOWS_STATE: bool = true;

    fn kind_name(_: &Self::Message) -> Option<Cow<'static, str>> {
        None
    }

    fn show(sent: &Self::Message) -> String {
        L::COPY.and(sent.get()).map_or_else(|| format!("{sent:?}"), |message| L::show(&message))
    }

    fn on_synced(&mut self, _: u64, _: &mut Context<Self>) {}
}

by_identity!(SansIo<Library>);

impl<L: Library> Hash for SansIo<L> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<L: Library> fmt::Debug for SansIo<L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.state_summary())
    }
}

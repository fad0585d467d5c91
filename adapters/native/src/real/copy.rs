//! Copies the processes of a machine. `fork` makes a *template* of each, which never runs, and later each copy from it.
//!
//! This file adds what `fork` leaves out: the other threads, the tick, and memory that is marked as not for children.

use super::launch::start_ticks;
use super::memory::{Memory, words};
use super::regions::{Contents, Layout, MemoryFiles};
use super::shared::{SCRATCH, Shared};
use super::tracee::{Registers, Stop, Tracee};
use super::{core, sys};
use crate::abi::Address;
use libc::*;

/// A thread that makes real calls for us. It loses its real registers, and the stop at which it was.
#[derive(Clone, Copy)]
pub struct Caller(pub Tracee, pub Registers);

impl Caller {
    /// None if the call fails.
    pub(super) fn call(&self, call: c_long, given: &[u64]) -> Option<u64> {
        let args = std::array::from_fn(|index| given.get(index).copied().unwrap_or(0));
        u64::try_from(self.0.execute(&self.1, call, args)?).ok()
    }

    fn fork(&self) -> Option<OwnedProcess> {
        // As our own child, it leaves no zombie to another process.
        let id = self.call(SYS_clone, &[(CLONE_PARENT | SIGCHLD) as u64])?;
        let process = OwnedProcess(vec![Tracee(id as pid_t)]);
        (process.first().wait() == Stop::Signal(SIGSTOP)).then_some(process)
    }
}

/// The threads of a real process, which ends when this is dropped.
struct OwnedProcess(Vec<Tracee>);

impl OwnedProcess {
    fn first(&self) -> Tracee {
        self.0[0]
    }
}

impl Drop for OwnedProcess {
    fn drop(&mut self) {
        if let [first, others @ ..] = &self.0[..] {
            first.kill(others);
        }
    }
}

/// What only the real kernel knows of a thread.
struct ThreadImage {
    vector_registers: Vec<u8>,
    /// A `stack_t`.
    signal_stack: [u64; 3],
}

impl ThreadImage {
    fn of(thread: &Caller) -> Option<ThreadImage> {
        let vector_registers = sys::vector_registers(thread.0.0).ok()?;
        thread.call(SYS_sigaltstack, &[0, SCRATCH])?;
        let [start, flags, size] = Memory(thread.0).words(Address(SCRATCH)).ok()?;
        let signal_stack = [start, flags & !(SS_ONSTACK as u64), size];
        Some(ThreadImage { vector_registers, signal_stack })
    }

    fn add_to(&self, process: &mut OwnedProcess, base: Registers) -> Option<()> {
        let flags = CLONE_VM | CLONE_THREAD | CLONE_FILES | CLONE_FS | CLONE_SIGHAND;
        let new = Tracee(Caller(process.first(), base).call(SYS_clone, &[flags as u64])? as pid_t);
        process.0.push(new);
        (new.wait() == Stop::Signal(SIGSTOP)).then_some(())?;
        let [_, _, size] = self.signal_stack;
        if size > 0 {
            Memory(new).write(Address(SCRATCH), &words(&self.signal_stack)).ok()?;
            Caller(new, base).call(SYS_sigaltstack, &[SCRATCH])?;
        }
        sys::set_vector_registers(new.0, &self.vector_registers).ok()
    }
}

struct Template {
    process: OwnedProcess,
    base: Registers,
    layout: Layout,
    other_threads: Vec<ThreadImage>,
}

impl Template {
    fn of(threads: &[Caller]) -> Option<Template> {
        let (first, others) = threads.split_first()?;
        let other_threads = Option::from_iter(others.iter().map(ThreadImage::of))?;
        let layout = Layout::of(first.0)?;
        let process = layout.lift_advice(first).and_then(|()| first.fork());
        layout.give_advice(first)?;
        Some(Template { process: process?, base: first.1, layout, other_threads })
    }

    fn caller(&self) -> Caller {
        Caller(self.process.first(), self.base)
    }

    fn copy(&self, files: &MemoryFiles<'_>) -> Option<OwnedProcess> {
        core::share_with(self.process.first().pid());
        let mut process = self.caller().fork()?;
        let first = Caller(process.first(), self.base);
        self.layout.map(&first, files)?;
        self.layout.fill(first.0)?;
        self.layout.give_advice(&first)?;
        self.other_threads.iter().try_for_each(|thread| thread.add_to(&mut process, self.base))?;
        start_ticks(first.0, &self.base).map(|()| process)
    }
}

/// The real processes of a machine at one moment, with the memory that they share.
pub struct Image {
    templates: Vec<Template>,
    contents: Contents,
    /// An estimate of its real memory.
    pub bytes: u64,
}

impl Image {
    /// Each process is a list of threads that starts with its first one. The templates map `empty` instead of `shared`,
    /// so that the memory of the machine is freed with the machine.
    pub fn of(processes: &[Vec<Caller>], shared: &Shared, empty: &Shared) -> Option<Image> {
        let templates =
            Option::<Vec<_>>::from_iter(processes.iter().map(|threads| Template::of(threads)))?;
        let mut contents = Contents::of(shared);
        templates
            .iter()
            .try_for_each(|template| contents.add(&template.caller(), &template.layout))?;
        let files = contents.empty_files(empty)?;
        templates
            .iter()
            .try_for_each(|template| template.layout.map(&template.caller(), &files))?;
        let own = templates
            .iter()
            .map(|template| Memory(template.process.first()).used() + template.layout.bytes());
        let bytes = contents.bytes() + own.sum::<u64>();
        Some(Image { templates, contents, bytes })
    }

    /// Makes new processes that map `shared`. Returns their threads in the original order. The caller must end them.
    pub fn copy(&self, shared: &Shared) -> Option<Vec<Tracee>> {
        let files = self.contents.files(shared)?;
        let copies = Option::<Vec<_>>::from_iter(
            self.templates.iter().map(|template| template.copy(&files)),
        )?;
        Some(copies.into_iter().flat_map(|mut process| std::mem::take(&mut process.0)).collect())
    }
}

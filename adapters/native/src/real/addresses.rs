//! Gives a new program fixed addresses, even where Linux must choose random ones, as in a plain container.
//!
//! The program, its loader and its stack move before the first instruction. Linux takes each later mapping from the
//! top of the free space, so an empty mapping fills all space in which that top can lie. Hosts that allow fixed
//! addresses do the same, so that a failure replays on both.

use super::copy::Caller;
use super::memory::{Mapping, Memory, words};
use super::shared::{END, SCRATCH, VDSO};
use super::sys;
use super::tracee::{Registers, Tracee};
use crate::abi::Address;
use libc::*;
use rustix::process::{Resource, getrlimit};
use std::ops::Range;
use std::sync::LazyLock;

const PAGE: u64 = 4_096;
/// Some versions of Linux and some file systems align a mapping of this size, and others do not.
pub const HUGE_PAGE: u64 = 2 << 20;
/// Linux loads a position-independent program above this address, and below [`VDSO`].
const MOVABLE: u64 = 0x5555_0000_0000;
/// Its new place. This is so far below that the two never overlap.
const PROGRAM: u64 = 0x5550_0000_0000;
const STACK_END: u64 = 0x7fff_ffff_f000;
/// Linux chooses no address this near to [`STACK_END`].
const STACK_ROOM: u64 = 128 << 20;
/// The part of a new stack that is mapped, but unused.
const SPARE_STACK: u64 = 128 << 10;
/// The bytes for the auxiliary vector, whose length depends on the version of Linux.
const VECTOR: u64 = 512;
/// Where `MAP_32BIT` puts a mapping.
const LOW_MEMORY: Range<u64> = 1 << 30..2 << 30;

/// The empty mapping counts towards `ulimit -v`, and only a kernel with checkpoints lets a process move its heap.
pub fn can_be_placed() -> bool {
    static ANSWER: LazyLock<bool> =
        LazyLock::new(|| getrlimit(Resource::As).current.is_none() && sys::can_move_heap());
    *ANSWER
}

/// The mappings of a program or a loader, and how far they move down.
struct Object {
    parts: Vec<Range<u64>>,
    distance: u64,
}

impl Object {
    fn within(mappings: &[Mapping], space: Range<u64>) -> Object {
        let own = mappings.iter().filter(|mapping| !mapping.is_stack && !mapping.is_of_kernel);
        let parts =
            own.map(|mapping| mapping.addresses.clone()).filter(|part| space.contains(&part.start));
        Object { parts: parts.collect(), distance: 0 }
    }

    fn span(&self) -> Option<Range<u64>> {
        Some(self.parts.first()?.start..self.parts.last()?.end)
    }

    fn move_to(&mut self, start: u64, process: &Caller) -> Option<()> {
        self.distance = self.span()?.start - start;
        for part in &self.parts {
            let length = part.end - part.start;
            let flags = (MREMAP_MAYMOVE | MREMAP_FIXED) as u64;
            let target = part.start - self.distance;
            process.call(SYS_mremap, &[part.start, length, length, flags, target])?;
        }
        Some(())
    }

    /// The new value of an address, if it lies in this object.
    fn moved(&self, address: u64) -> Option<u64> {
        self.span()?.contains(&address).then(|| address - self.distance)
    }
}

/// Moves a program that has not run yet, and returns its new registers.
pub fn place(tracee: Tracee, first: Registers) -> Option<Registers> {
    let process = Caller(tracee, first);
    let memory = Memory(tracee);
    let mappings = memory.mappings();

    // Move the program and its loader to their fixed places.
    let mut program = Object::within(&mappings, 0..VDSO);
    if program.span().is_some_and(|span| span.start >= MOVABLE) {
        program.move_to(PROGRAM, &process)?;
    }
    let mut loader = Object::within(&mappings, END..STACK_END);
    if let Some(span) = loader.span() {
        let size = span.end - span.start;
        let aligned_below_vdso = (VDSO - size) / HUGE_PAGE * HUGE_PAGE;
        loader.move_to(aligned_below_vdso, &process)?;
    }

    // Build the new stack. Its pointers into the program and the loader follow their moves.
    let moved = |address| program.moved(address).or(loader.moved(address)).unwrap_or(address);
    let old_stack = mappings.iter().find(|mapping| mapping.is_stack)?;
    let stack = stack_image(memory, first.rsp..old_stack.addresses.end, &moved)?;
    let rsp = STACK_END - stack.len() as u64;

    // Fill the space in which Linux could place later mappings at random, and map the new stack above it.
    let map = |range: Range<u64>, access: c_int, flags: c_int| {
        let flags = (flags | MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED) as u64;
        let length = range.end - range.start;
        process.call(SYS_mmap, &[range.start, length, access as u64, flags, u64::MAX])
    };
    process.call(SYS_munmap, &[STACK_END - STACK_ROOM, STACK_ROOM])?;
    map(END..STACK_END - STACK_ROOM, PROT_NONE, MAP_NORESERVE)?;
    let execute = if old_stack.is_executable { PROT_EXEC } else { 0 };
    let stack_start = rsp / PAGE * PAGE - SPARE_STACK;
    map(stack_start..STACK_END, PROT_READ | PROT_WRITE | execute, MAP_GROWSDOWN)?;
    memory.write(Address(rsp), &stack).ok()?;

    // Let Linux know the new layout.
    let code =
        program.span().map(|span| span.start - program.distance..span.end - program.distance);
    set_layout(&process, code.unwrap_or(PROGRAM..PROGRAM + PAGE), rsp)?;
    Some(Registers { rip: moved(first.rip), rsp, ..first })
}

/// Builds the bytes of a first stack that ends at [`STACK_END`]. It holds the texts of the arguments and the
/// environment, and below them the tables that point to them. Linux has left a random gap there.
fn stack_image(memory: Memory, old: Range<u64>, moved: &dyn Fn(u64) -> u64) -> Option<Vec<u8>> {
    let stack = memory.first_stack(old.start).ok()?;
    let texts_at = stack.texts.into_iter().find(|at| *at != 0)?;
    let texts = memory.read(Address(texts_at), (old.end - texts_at) as usize).ok()?;

    // The name of the platform and the random bytes lie directly below the texts.
    let distance = STACK_END - old.end;
    let platform = (texts_at + distance) / 16 * 16 - 16;
    let random = platform - 16;

    // The pointers to the arguments and the environment move with the texts.
    let pointer_words = (stack.vector_at - old.start) as usize / 8;
    let mut table = memory.word_list(Address(old.start), pointer_words).ok()?;
    // The first word is the number of arguments.
    for pointer in table.iter_mut().skip(1).filter(|pointer| **pointer != 0) {
        *pointer += distance;
    }

    // The auxiliary vector follows them, with the new addresses.
    for (key, value) in stack.entries() {
        let value = match key {
            AT_PHDR | AT_BASE | AT_ENTRY => moved(value),
            AT_EXECFN => value + distance,
            AT_PLATFORM => platform,
            AT_RANDOM => random,
            _ => value,
        };
        table.extend([key, value]);
    }
    table.extend([AT_NULL, 0]);

    // Put the parts together from the lowest address up, with zeros between them.
    let rsp = (random - (8 * pointer_words as u64 + VECTOR).max(8 * table.len() as u64)) / 16 * 16;
    let mut image = words(&table);
    image.resize((platform - rsp) as usize, 0);
    image.extend(b"x86_64");
    image.resize((texts_at + distance - rsp) as usize, 0);
    image.extend(texts);
    Some(image)
}

/// Starts the heap behind the program, and tells Linux where the stack is now. See PR_SET_MM_MAP(2const).
fn set_layout(process: &Caller, code: Range<u64>, rsp: u64) -> Option<()> {
    const SAME_EXECUTABLE: u64 = 0xffff_ffff << 32;
    let memory = Memory(process.0);
    let heap = code.end + PAGE;
    let [arguments, env, end] = memory.first_stack(rsp).ok()?.texts;
    let arguments = if arguments == 0 { env } else { arguments };
    let parts: [&[u64]; 3] = [
        &[code.start, code.end, code.start, code.end, heap, heap, rsp],
        &[arguments, env, env, end],
        &[0, SAME_EXECUTABLE],
    ];
    let layout = words(&parts.concat());
    memory.write(Address(SCRATCH), &layout).ok()?;
    let args = [PR_SET_MM as u64, PR_SET_MM_MAP as u64, SCRATCH, layout.len() as u64];
    process.call(SYS_prctl, &args).map(drop)
}

impl Memory {
    /// The address for a new mapping without a hint. None if each host would choose the same one.
    pub fn place_for(self, length: u64, flags: c_int) -> Option<u64> {
        if flags & MAP_32BIT != 0 {
            self.low_place(length)
        } else if length >= HUGE_PAGE && can_be_placed() {
            self.high_place(length)
        } else {
            None
        }
    }

    /// Linux would start this search at a random address.
    fn low_place(self, length: u64) -> Option<u64> {
        let mut start = LOW_MEMORY.start;
        for Mapping { addresses, .. } in self.mappings() {
            if addresses.start < start.checked_add(length)? {
                start = start.max(addresses.end);
            }
        }
        (start + length <= LOW_MEMORY.end).then_some(start)
    }

    /// The highest free one that is aligned.
    fn high_place(self, length: u64) -> Option<u64> {
        let below = |end: u64| Some(end.checked_sub(length)? / HUGE_PAGE * HUGE_PAGE);
        let mut start = below(VDSO)?;
        for Mapping { addresses, .. } in self.mappings().into_iter().rev() {
            if addresses.start < start + length && addresses.end > start {
                start = below(addresses.start)?;
            }
        }
        Some(start).filter(|start| *start > 0)
    }
}

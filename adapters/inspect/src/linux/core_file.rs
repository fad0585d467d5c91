//! Writes a process as an ELF core file; see core(5). Runtimes reserve gigabytes, so it has only the pages in use.

use super::process::{Mapping, Process, Source, bytes};
use native::ThreadReport;
use native::probe::{Address, Inside, Registers};
use object::elf::{self, NT_AUXV, NT_FILE, NT_FPREGSET, NT_PRPSINFO, NT_PRSTATUS};
use std::fs::File;
use std::io::{self, Write as _};
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

const PAGE: u64 = 4_096;
/// The sizes of the header of the file, and of that of a segment.
const HEADER: u64 = 64;
const SEGMENT_HEADER: u64 = 56;
/// A shorter hole does not start a new segment. A file can have only 65 535 of them.
const SHORTEST_HOLE: u64 = 4 * PAGE;
/// Shared memory up to this size is stored whole. To read a page makes it count towards the limit of its machine.
const WHOLE: u64 = 4 << 20;
/// The number of pages that are read together.
const BATCH: u64 = 4_096;

/// Bits in the last byte of an entry of proc_pid_pagemap(5).
const PRESENT_OR_SWAPPED: u8 = 0xc0;
const OF_FILE: u8 = 0x20;

pub(crate) struct Core<'a> {
    pub machine: Inside<'a>,
    pub process: &'a Process,
    pub threads: &'a [ThreadReport],
    pub signal: i32,
    /// Where a debugger finds a file of the host.
    pub path_of: &'a dyn Fn(&str) -> PathBuf,
}

struct Segment {
    addresses: Range<u64>,
    /// This many bytes from its start are in the file. The others are zero, or those of a mapped file.
    stored: u64,
    flags: u32,
}

impl Core<'_> {
    /// Writes the core file: the headers, the notes, and then the memory of each segment.
    pub(crate) fn write(&self, path: &Path) -> io::Result<()> {
        let notes = self.notes();
        let mut segments = Vec::new();
        let pid = self.process.memory.0.0;
        let pages = File::open(format!("/proc/{pid}/pagemap"))?;
        for mapping in &self.process.mappings {
            segments.extend(segments_of(mapping, &pages)?);
        }
        let head = headers_and_notes(&segments, notes)?;

        // Copy the memory in batches.
        let mut file = File::create_new(path)?;
        file.write_all(&head)?;
        for Segment { addresses, stored, .. } in &segments {
            for copied in (0..*stored).step_by((BATCH * PAGE) as usize) {
                let mut part = vec![0; (stored - copied).min(BATCH * PAGE) as usize];
                self.process.memory.read_some(Address(addresses.start + copied), &mut part);
                file.write_all(&part)?;
            }
        }
        Ok(())
    }

    /// Builds the notes of the core file, which describe the threads, the process and its mapped files.
    fn notes(&self) -> Vec<u8> {
        let mut all = Vec::new();

        // Add the registers of each thread, and the details of the signal if there is one.
        for thread in self.threads {
            let (_, tracee, registers) = self.machine.thread(thread.id);
            add_note(&mut all, NT_PRSTATUS, &status(thread.id, self.signal, &registers));
            if let Some(info) = tracee.fault()
                && self.signal != 0
            {
                add_note(&mut all, elf::NT_SIGINFO, &info);
            }
            if let Some(numbers) = tracee.vector_registers() {
                add_note(&mut all, NT_FPREGSET, &numbers[..size_of::<libc::user_fpregs_struct>()]);
            }
        }

        add_note(&mut all, NT_PRPSINFO, &self.summary());
        add_note(&mut all, NT_AUXV, &bytes(self.process.vector.as_flattened()));
        add_note(&mut all, NT_FILE, &self.mapped_files());
        all
    }

    /// Lists where each file is mapped, because the debugger reads the code from the files.
    fn mapped_files(&self) -> Vec<u8> {
        let mut indices = Vec::new();
        let mut names = Vec::new();
        for mapping in &self.process.mappings {
            let Some(real) = mapping.file() else { continue };
            indices.push([mapping.addresses.start, mapping.addresses.end, mapping.offset / PAGE]);
            let path = std::path::absolute((self.path_of)(real)).unwrap_or_default();
            names.extend(path.as_os_str().as_encoded_bytes().iter().chain(&[0]));
        }
        [bytes(&[indices.len() as u64, PAGE]), bytes(indices.as_flattened()), names].concat()
    }

    /// A `struct elf_prpsinfo`, with the id, the name and the command.
    fn summary(&self) -> [u8; 136] {
        let Process { id, executable, .. } = self.process;
        let mut summary = [0; 136];
        let name = executable.rsplit('/').next().unwrap_or_default().as_bytes();
        for (index, value) in
            [(24..28, &id.to_le_bytes()[..]), (40..55, name), (56..135, executable.as_bytes())]
        {
            summary[index].iter_mut().zip(value).for_each(|(to, byte)| *to = *byte);
        }
        summary
    }
}

fn header(segments: u16) -> Vec<u8> {
    let mut head =
        [elf::ELFMAG, [elf::ELFCLASS64, elf::ELFDATA2LSB, elf::EV_CURRENT, 0], [0; 4], [0; 4]]
            .concat();
    head.extend(
        [elf::ET_CORE, elf::EM_X86_64, elf::EV_CURRENT.into(), 0]
            .map(u16::to_le_bytes)
            .as_flattened(),
    );
    head.extend(bytes(&[0, HEADER, 0]));
    head.extend(
        [0, 0, HEADER as u16, SEGMENT_HEADER as u16, segments, 0, 0, 0]
            .map(u16::to_le_bytes)
            .as_flattened(),
    );
    head
}

/// A `struct elf_prstatus`.
fn status(thread: i32, signal: i32, registers: &Registers) -> Vec<u8> {
    let Registers { r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, .. } = *registers;
    let Registers { rax, rcx, rdx, rsi, rdi, orig_rax, rip, cs, eflags, .. } = *registers;
    let Registers { rsp, ss, fs_base, gs_base, ds, es, fs, gs, .. } = *registers;
    let parts: [&[u64]; 4] = [
        &[signal as u64, (signal as u64) << 32, 0, 0, thread as u64],
        &[0; 9],
        &[r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi],
        &[orig_rax, rip, cs, eflags, rsp, ss, fs_base, gs_base, ds, es, fs, gs, 1],
    ];
    bytes(&parts.concat())
}

/// Builds the part of the file before the memory: its header, a header for each segment, and the notes.
fn headers_and_notes(segments: &[Segment], notes: Vec<u8>) -> io::Result<Vec<u8>> {
    // The notes are one more segment, and the memory starts at the next page after them.
    let count = u16::try_from(segments.len() + 1)
        .map_err(|_| io::Error::other("it has too many mappings"))?;
    let notes_at = HEADER + SEGMENT_HEADER * u64::from(count);
    let memory_at = (notes_at + notes.len() as u64).next_multiple_of(PAGE);

    // After its type and flags, a segment's header has: the offset in the file, the virtual and the physical address,
    // the sizes in the file and in memory, and the alignment.
    let mut head = header(count);
    head.extend(bytes(&[elf::PT_NOTE.into(), notes_at, 0, 0, notes.len() as u64, 0, 4]));
    let mut offset = memory_at;
    for Segment { addresses, stored, flags } in segments {
        let size = addresses.end - addresses.start;
        head.extend([elf::PT_LOAD, *flags].map(u32::to_le_bytes).as_flattened());
        head.extend(bytes(&[offset, addresses.start, 0, *stored, size, PAGE]));
        offset += stored;
    }

    head.extend(notes);
    head.resize(memory_at as usize, 0);
    Ok(head)
}

/// Appends a note: the sizes of its name and content, its kind, and then both of these, each padded to four bytes.
fn add_note(notes: &mut Vec<u8>, kind: u32, content: &[u8]) {
    let name_size = b"CORE\0".len() as u32;
    notes.extend([name_size, content.len() as u32, kind].map(u32::to_le_bytes).as_flattened());
    notes.extend(b"CORE\0\0\0\0".iter().chain(content));
    notes.resize(notes.len().next_multiple_of(4), 0);
}

/// Translates the rights of a mapping into the flags of a segment.
fn flags_of(mapping: &Mapping) -> u32 {
    let mut flags = 0;
    for (letter, flag) in [('r', elf::PF_R), ('w', elf::PF_W), ('x', elf::PF_X)] {
        if mapping.access.contains(letter) {
            flags |= flag;
        }
    }
    flags
}

/// Splits a mapping into segments. Of each one, the file stores only the first `stored` bytes.
fn segments_of(mapping: &Mapping, pages: &File) -> io::Result<Vec<Segment>> {
    let Range { start, end } = mapping.addresses;
    let flags = flags_of(mapping);
    let segment = |addresses, stored| Segment { addresses, stored, flags };

    // Store nothing of memory that cannot be read.
    if flags & elf::PF_R == 0 {
        return Ok(vec![segment(start..end, 0)]);
    }

    let used = used_parts(mapping, pages)?;
    let is_code = flags & elf::PF_X != 0;
    let is_unchanged = used.is_empty() && flags & elf::PF_W == 0;
    Ok(match mapping.source {
        // Let the debugger read these from their file, where code has no breakpoints. Store only the file's first page,
        // which identifies it.
        Source::File(_) if is_code || is_unchanged => {
            let stored = if mapping.offset == 0 { PAGE } else { 0 };
            vec![segment(start..end, stored)]
        }

        // Store other files and small shared memory whole.
        Source::File(_) => vec![segment(start..end, end - start)],
        Source::Shared if end - start <= WHOLE => vec![segment(start..end, end - start)],

        // Of other memory that may be shared, list only the parts in use, because its other pages need not be zero.
        Source::Shared | Source::Memory => {
            used.iter().map(|part| segment(part.clone(), part.end - part.start)).collect()
        }

        // Unused private pages are zero, so let each segment store one used part, and cover the hole after it.
        Source::Anonymous => {
            let mut all = vec![segment(start..end, 0)];
            for part in used {
                all.last_mut().expect("it has one").addresses.end = part.start;
                all.push(segment(part.start..end, part.end - part.start));
            }
            all.retain(|segment| !segment.addresses.is_empty());
            all
        }
    })
}

/// Of a file of the host, only the changed pages count.
fn used_parts(mapping: &Mapping, pages: &File) -> io::Result<Vec<Range<u64>>> {
    let mut all = Vec::<Range<u64>>::new();
    let unused = [0; 8 * BATCH as usize];
    let excluded = if mapping.file().is_some() { OF_FILE } else { 0 };
    for start in mapping.addresses.clone().step_by((BATCH * PAGE) as usize) {
        let mut entries = vec![0; 8 * BATCH.min((mapping.addresses.end - start) / PAGE) as usize];
        pages.read_exact_at(&mut entries, start / PAGE * 8)?;
        if entries == unused {
            continue;
        }
        for (page, entry) in (start..).step_by(PAGE as usize).zip(entries.chunks(8)) {
            match all.last_mut() {
                _ if entry[7] & PRESENT_OR_SWAPPED == 0 || entry[7] & excluded != 0 => {}
                Some(last) if page < last.end + SHORTEST_HOLE => last.end = page + PAGE,
                _ => all.push(page..page + PAGE),
            }
        }
    }
    Ok(all)
}

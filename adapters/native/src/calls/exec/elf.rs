//! Reads the head of a program, and maps it beside its loader, as Linux does. See elf(5).

use crate::abi::*;
use crate::kernel::paths::{Entry, host_error};
use crate::kernel::{Kernel, Result, require};
use crate::real::text_of;
use rustix::fs::{MemfdFlags, memfd_create};
use std::fs::File;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::FileExt as _;

const PAGE: u64 = 4_096;
/// Linux reads this many bytes to find the kind of a program.
const HEAD: usize = 256;
/// No part of a program lies above this address.
const END: u64 = 1 << 46;
/// The stack has 8 MiB, and Linux keeps a gap below it.
const BELOW_STACK: u64 = 12 << 20;

/// A file that may be executed.
pub struct Program {
    /// As guests see it, and as Linux can open it while this value exists.
    pub path: String,
    pub real: String,
    pub mode: mode_t,
    pub owner: [u32; 2],
    pub is_on_disk: bool,
    file: File,
    head: [u8; HEAD],
}

pub struct Segment {
    kind: u32,
    flags: u32,
    offset: u64,
    address: u64,
    in_file: u64,
    in_memory: u64,
}

/// For the start of a script: its interpreter, and the argument for that.
pub fn interpreter_in(head: &[u8]) -> Option<Vec<String>> {
    let line = text_of(head.strip_prefix(b"#!")?.split(|byte| b"\n\0".contains(byte)).next()?);
    let blank = [' ', '\t'];
    let words = Vec::from_iter(
        line.trim_matches(blank).splitn(2, blank).map(|word| word.trim_matches(blank).to_owned()),
    );
    Some(words).filter(|words| !words[0].is_empty())
}

impl Program {
    pub fn interpreter(&self) -> Option<Vec<String>> {
        interpreter_in(&self.head)
    }

    fn read(&self, offset: u64, length: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, offset).map(|()| bytes).or(Err(ENOEXEC))
    }

    pub fn segments(&self) -> Result<Vec<Segment>> {
        let head = self.head;
        let size = size_of::<Elf64_Phdr>();
        require(
            head.starts_with(b"\x7fELF\x02") && field!(head, Elf64_Ehdr.e_machine) == EM_X86_64,
            ENOEXEC,
        )?;

        let bytes = self.read(
            field!(head, Elf64_Ehdr.e_phoff),
            size * usize::from(field!(head, Elf64_Ehdr.e_phnum)),
        )?;
        let all = Vec::from_iter(bytes.chunks(size).map(|header| Segment {
            kind: field!(header, Elf64_Phdr.p_type),
            flags: field!(header, Elf64_Phdr.p_flags),
            offset: field!(header, Elf64_Phdr.p_offset),
            address: field!(header, Elf64_Phdr.p_vaddr),
            in_file: field!(header, Elf64_Phdr.p_filesz),
            in_memory: field!(header, Elf64_Phdr.p_memsz),
        }));

        let is_valid = |segment: &Segment| {
            segment.address | segment.in_memory | segment.offset < END
                && segment.in_file <= segment.in_memory
                && segment.offset % PAGE == segment.address % PAGE
        };
        require(all.iter().all(|segment| segment.kind != PT_LOAD || is_valid(segment)), ENOEXEC)
            .map(|()| all)
    }

    /// The path of its dynamic loader.
    pub fn loader(&self) -> Result<Option<String>> {
        let Some(segment) = self.segments()?.into_iter().find(|segment| segment.kind == PT_INTERP)
        else {
            return Ok(None);
        };
        Ok(Some(
            text_of(&self.read(segment.offset, segment.in_file.min(PAGE) as usize)?)
                .trim_end_matches('\0')
                .into(),
        ))
    }
}

/// A real file with these bytes, and its path.
fn in_memory(bytes: &[u8]) -> Result<(File, String)> {
    let file = File::from(memfd_create("program", MemfdFlags::CLOEXEC).or(Err(ENOMEM))?);
    file.write_all_at(bytes, 0).map_err(host_error)?;
    let real = format!("/proc/{}/fd/{}", std::process::id(), file.as_raw_fd());
    Ok((file, real))
}

impl Kernel {
    /// Opens the file at the path `text`, if it may be executed.
    pub(super) fn program(&mut self, text: &str) -> Result<Program> {
        let found = self.find_text(Fd::CWD, text, true)?;
        let entry = found.entry.ok_or(ENOENT)?;
        let status = self.status_of_entry(&found.path, &entry);
        require(status.is(S_IFREG) && status.mode & 0o111 != 0, EACCES)?;

        // Linux needs a real file, so a program of the simulated disk is copied into memory.
        let (file, real) = match &entry {
            Entry::Lower(lower) => {
                self.note_use(lower);
                (File::open(&lower.data.target).map_err(host_error)?, lower.data.target.clone())
            }
            Entry::Disk(id) => {
                self.write_back_range(*id, 0, status.size);
                in_memory(self.files.read(*id).unwrap_or_default())?
            }
            Entry::Text(text) => in_memory(text)?,
            _ => return Err(EACCES),
        };

        // The head shows whether it is a script or an ELF file.
        let mut head = [0; HEAD];
        let is_on_disk = matches!(entry, Entry::Disk(_));
        file.read_at(&mut head, 0).map_err(host_error)?;
        Ok(Program {
            path: found.path,
            real,
            mode: status.mode,
            owner: status.owner,
            is_on_disk,
            file,
            head,
        })
    }

    /// Maps a program into a process in which Linux has loaded only the loader, and lets the loader find it.
    pub(super) fn map_program(&mut self, program: &Program, loader: &Program) -> Result<()> {
        let head = program.head;
        let memory = self.memory();
        let stack_top = self.thread().registers.rsp;

        // Reserve one range for all segments. Only a program of the type `ET_EXEC` needs the addresses that it names.
        let mut loads = program.segments()?;
        loads.retain(|segment| segment.kind == PT_LOAD);
        let low = loads.iter().map(|segment| segment.address / PAGE * PAGE).min().ok_or(ENOEXEC)?;
        let high =
            loads.iter().map(|segment| segment.address + segment.in_memory).fold(low, u64::max);
        let is_fixed = field!(head, Elf64_Ehdr.e_type) == ET_EXEC;
        let fixed_address = if is_fixed { Some(low) } else { None };
        let base = self.map_zeros(fixed_address, high - low)?.wrapping_sub(low);

        // Map the segments, and note where the table of segments ends up.
        let table = field!(head, Elf64_Ehdr.e_phoff);
        let mut table_at = 0;
        for segment in loads.iter().filter(|segment| segment.in_file > 0) {
            let start = base.wrapping_add(segment.address);
            self.map_segment(program, segment, start)?;
            if (segment.offset..segment.offset + segment.in_file).contains(&table) {
                table_at = start + table - segment.offset;
            }
        }

        // Map a page as a barrier below the stack. The heap can start behind the loader, and must not grow that far.
        let _ = self.map_zeros(Some(stack_top / PAGE * PAGE - BELOW_STACK), PAGE);

        // The auxiliary vector describes the loader as the program. Make it describe the real program.
        let stack = memory.first_stack(stack_top)?;
        stack.set(&[
            (AT_PHDR, table_at),
            (AT_PHNUM, field!(head, Elf64_Ehdr.e_phnum).into()),
            (AT_BASE, stack.get(AT_ENTRY).wrapping_sub(field!(loader.head, Elf64_Ehdr.e_entry))),
            (AT_ENTRY, base.wrapping_add(field!(head, Elf64_Ehdr.e_entry))),
        ])
    }

    /// Maps the part of a segment that is in the file, so that it starts at the address `start`.
    fn map_segment(&mut self, program: &Program, segment: &Segment, start: u64) -> Result<()> {
        let rights = [(PF_R, PROT_READ), (PF_W, PROT_WRITE), (PF_X, PROT_EXEC)];
        let granted = rights.iter().filter(|(flag, _)| segment.flags & flag != 0);
        let access = granted.map(|(_, right)| *right as u64).sum();

        // A mapping starts at the border of a page.
        let skipped = segment.address % PAGE;
        let flags = (MAP_PRIVATE | MAP_FIXED) as u64;
        let args = [
            start - skipped,
            segment.in_file + skipped,
            access,
            flags,
            0,
            segment.offset - skipped,
        ];
        self.map_read_only(&program.real, args)?;

        // Variables without a value in the file must be zero, also in the rest of its last page.
        if segment.in_memory > segment.in_file {
            let end = start + segment.in_file;
            let zeros = vec![0; (end.next_multiple_of(PAGE) - end) as usize];
            self.memory().write_some(Address(end), &zeros);
        }
        Ok(())
    }
}

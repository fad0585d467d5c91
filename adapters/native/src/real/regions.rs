//! The memory that `fork` does not copy: mappings of the [shared file](Shared), and anonymous shared memory.
//!
//! A copy of a machine maps new files in their place. Each piece of anonymous memory gets a file that only its mappings
//! keep open, so Linux frees it as it frees the original.

use super::copy::Caller;
use super::memory::{Mapping, Memory};
use super::shared::{SCRATCH, SHARED_FD, Shared};
use super::tracee::Tracee;
use crate::abi::Address;
use libc::*;
use rustix::fs::{MemfdFlags, memfd_create};
use sim_core::sorted::{VecMap, VecSet};
use std::fs::File;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::FileExt as _;

const PAGE: u64 = 4_096;
/// The number of pages whose state is read together.
const BATCH: u64 = 4_096;
/// The name of a file that replaces anonymous memory.
const ANONYMOUS: &str = "splitbrain-anonymous";
/// Advice that keeps memory from a child: its name in `VmFlags`, the advice, and its opposite.
const ADVICE: [(&str, c_int, c_int); 2] =
    [("dc", MADV_DONTFORK, MADV_DOFORK), ("wf", MADV_WIPEONFORK, MADV_KEEPONFORK)];

/// Bytes with their offsets or addresses.
type Parts = Vec<(u64, Vec<u8>)>;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Backing {
    SharedFile,
    /// With its inode.
    Anonymous(u64),
}

/// An entry of proc_pid_smaps(5).
struct Region {
    start: u64,
    length: u64,
    offset: u64,
    is_shared: bool,
    /// None if `fork` copies it.
    backing: Option<Backing>,
    flags: String,
    resident_pages: u64,
    is_swapped: bool,
}

impl Region {
    fn all_of(process: Tracee) -> Option<Vec<Region>> {
        let text = std::fs::read(format!("/proc/{}/smaps", process.0)).ok()?;
        let pages = |size: &str| Some(size.strip_suffix("kB")?.trim().parse::<u64>().ok()? / 4);
        let mut all = Vec::<Region>::new();
        for line in String::from_utf8_lossy(&text).lines() {
            match line.split_once(':')? {
                ("Rss", size) => all.last_mut()?.resident_pages = pages(size)?,
                ("Swap", size) => all.last_mut()?.is_swapped = pages(size)? > 0,
                ("VmFlags", flags) => all.last_mut()?.flags = flags.into(),
                _ if line.starts_with(char::is_uppercase) => {}
                _ => all.push(Region::parse(line)?),
            }
        }
        Some(all)
    }

    fn parse(line: &str) -> Option<Region> {
        let mapping = Mapping::parse(line)?;
        let mut fields = line.split_whitespace();
        let offset = u64::from_str_radix(fields.nth(2)?, 16).ok()?;
        let inode = fields.nth(1)?.parse().ok()?;
        let name = fields.next().unwrap_or_default();
        let is_anonymous = name == "/dev/zero" || name.strip_prefix("/memfd:") == Some(ANONYMOUS);
        let anonymous = is_anonymous.then_some(Backing::Anonymous(inode));
        Some(Region {
            start: mapping.addresses.start,
            length: mapping.addresses.end - mapping.addresses.start,
            offset,
            is_shared: mapping.is_shared,
            backing: mapping.offset.map(|_| Backing::SharedFile).or(anonymous),
            flags: String::new(),
            resident_pages: 0,
            is_swapped: false,
        })
    }

    fn has(&self, flag: &str) -> bool {
        self.flags.contains(flag)
    }

    /// Its parts, each as an address and a number of pages.
    fn batches(&self) -> impl Iterator<Item = (u64, usize)> {
        let end = self.start + self.length;
        let starts = (self.start..end).step_by((BATCH * PAGE) as usize);
        starts.map(move |start| (start, BATCH.min((end - start) / PAGE) as usize))
    }

    fn map(&self, process: &Caller, fd: u64) -> Option<u64> {
        let when = |flag, bits| if self.has(flag) { bits } else { 0 };
        let access = when("rd", PROT_READ) | when("wr", PROT_WRITE) | when("ex", PROT_EXEC);
        let kind = if self.is_shared { MAP_SHARED } else { MAP_PRIVATE };
        let flags = kind | MAP_FIXED | when("nr", MAP_NORESERVE);
        let args = [self.start, self.length, access as u64, flags as u64, fd, self.offset];
        process.call(SYS_mmap, &args)
    }
}

/// The memory of a process as a file. It also reaches pages that the process may not read or write.
fn memory_of(process: Tracee) -> Option<File> {
    File::options().read(true).write(true).open(format!("/proc/{}/mem", process.0)).ok()
}

fn read_pages(memory: &File, address: u64, count: usize) -> Option<Vec<u8>> {
    let mut bytes = vec![0; count * PAGE as usize];
    memory.read_exact_at(&mut bytes, address).ok().map(|()| bytes)
}

fn write_parts(file: &File, parts: &Parts) -> Option<()> {
    parts.iter().try_for_each(|(offset, bytes)| file.write_all_at(bytes, *offset)).ok()
}

fn size_of_parts(parts: &Parts) -> u64 {
    parts.iter().map(|(_, bytes)| bytes.len() as u64).sum()
}

/// The regions of a process that need more than `fork`.
#[derive(Default)]
pub struct Layout {
    regions: Vec<Region>,
    /// The addresses of the shared pages that it has used. They count towards its limit of memory.
    resident: Vec<u64>,
    /// The pages that it has changed in private mappings of simulated files.
    changed: Parts,
}

impl Layout {
    pub fn of(process: Tracee) -> Option<Layout> {
        let mut regions = Region::all_of(process)?;
        regions.retain(|region| {
            region.backing.is_some() || ADVICE.iter().any(|(name, ..)| region.has(name))
        });
        let mut layout = Layout::default();
        let entries = File::open(format!("/proc/{}/pagemap", process.0)).ok()?;
        for region in regions.iter().filter(|region| region.backing.is_some()) {
            layout.note_pages(process, region, &entries)?;
        }
        Some(Layout { regions, ..layout })
    }

    /// See proc_pid_pagemap(5).
    fn note_pages(&mut self, process: Tracee, region: &Region, entries: &File) -> Option<()> {
        const PRESENT_OR_SWAPPED: u8 = 0xc0;
        const OF_FILE: u8 = 0x20;

        let mut found = 0;
        for (start, count) in region.batches() {
            // Databases map gigabytes, and use only their beginning.
            if region.is_shared && found >= region.resident_pages {
                break;
            }

            let mut batch = vec![0; 8 * count];
            entries.read_exact_at(&mut batch, start / PAGE * 8).ok()?;
            let pages = (start..).step_by(PAGE as usize).zip(batch.chunks(8));
            for (address, entry) in pages.filter(|(_, entry)| entry[7] & PRESENT_OR_SWAPPED != 0) {
                found += 1;
                if !region.is_shared && entry[7] & OF_FILE == 0 {
                    self.changed.push((address, read_pages(&memory_of(process)?, address, 1)?));
                } else if region.has("rd") {
                    self.resident.push(address);
                }
            }
        }
        Some(())
    }

    pub fn bytes(&self) -> u64 {
        size_of_parts(&self.changed)
    }

    /// Lets the next `fork` copy all memory.
    pub fn lift_advice(&self, process: &Caller) -> Option<()> {
        self.advise(process, ADVICE.map(|(name, _, opposite)| (name, opposite)))
    }

    pub fn give_advice(&self, process: &Caller) -> Option<()> {
        self.advise(process, ADVICE.map(|(name, advice, _)| (name, advice)))
    }

    fn advise(&self, process: &Caller, advice: [(&str, c_int); 2]) -> Option<()> {
        for (name, advice) in advice {
            for region in self.regions.iter().filter(|region| region.has(name)) {
                process.call(SYS_madvise, &[region.start, region.length, advice as u64])?;
            }
        }
        Some(())
    }

    /// Replaces the files that a new process has inherited.
    pub fn map(&self, process: &Caller, files: &MemoryFiles<'_>) -> Option<()> {
        let open = |backing: Backing, mode: c_int| {
            let fd = files.get(backing).as_raw_fd();
            let path = format!("/proc/{}/fd/{fd}\0", std::process::id());
            Memory(process.0).write(Address(SCRATCH), path.as_bytes()).ok()?;
            process.call(SYS_open, &[SCRATCH, mode as u64])
        };

        process.call(SYS_close, &[SHARED_FD])?;
        open(Backing::SharedFile, O_RDWR).filter(|fd| *fd == SHARED_FD)?;

        for region in &self.regions {
            match (region.backing, region.has("mw")) {
                (None, _) => {}
                (Some(Backing::SharedFile), true) => _ = region.map(process, SHARED_FD)?,
                (Some(backing), may_write) => {
                    let fd = open(backing, if may_write { O_RDWR } else { O_RDONLY })?;
                    region.map(process, fd)?;
                    process.call(SYS_close, &[fd])?;
                }
            }
        }
        Some(())
    }

    /// Gives the new mappings the pages that the original ones had.
    pub fn fill(&self, process: Tracee) -> Option<()> {
        Memory(process).touch(&self.resident);
        if self.changed.is_empty() {
            return Some(());
        }
        write_parts(&memory_of(process)?, &self.changed)
    }
}

/// The files that the processes of one copy map.
pub struct MemoryFiles<'a> {
    shared: &'a Shared,
    anonymous: VecMap<u64, File>,
}

impl MemoryFiles<'_> {
    fn get(&self, backing: Backing) -> &File {
        match backing {
            Backing::SharedFile => &self.shared.file,
            Backing::Anonymous(inode) => &self.anonymous[&inode],
        }
    }
}

/// The bytes of all shared memory of a machine.
pub struct Contents {
    parts: VecMap<Backing, Parts>,
    /// The ranges of anonymous memory that were read, by its inode. Many processes map the same one.
    ranges: VecMap<u64, VecSet<(u64, u64)>>,
}

impl Contents {
    pub fn of(shared: &Shared) -> Contents {
        let parts = VecMap::from([(Backing::SharedFile, shared.used(0..u64::MAX))]);
        Contents { parts, ranges: VecMap::new() }
    }

    /// Adds the anonymous shared memory of a process. It skips unused pages, because a read would allocate them.
    pub fn add(&mut self, process: &Caller, layout: &Layout) -> Option<()> {
        for region in &layout.regions {
            // Copy each range once, even if several processes map it.
            let Some(backing @ Backing::Anonymous(inode)) = region.backing else { continue };
            let range = (region.offset, region.offset + region.length);
            let is_new = self.ranges.entry(inode).or_default().insert(range);
            if !is_new {
                continue;
            }
            self.add_used_pages(process, region, backing)?;

            // Give up if a page is in the swap space, because it has looked unused.
            let now = Region::all_of(process.0)?;
            if now.iter().any(|later| later.backing == region.backing && later.is_swapped) {
                return None;
            }
        }
        Some(())
    }

    /// Adds the pages of a region that `mincore` shows as in use. It reads each run of such pages at once.
    fn add_used_pages(
        &mut self,
        process: &Caller,
        region: &Region,
        backing: Backing,
    ) -> Option<()> {
        let memory = memory_of(process.0)?;
        for (mut address, count) in region.batches() {
            process.call(SYS_mincore, &[address, count as u64 * PAGE, SCRATCH])?;
            let states = Memory(process.0).read(Address(SCRATCH), count).ok()?;
            for run in states.chunk_by(|a, b| a == b) {
                let is_in_use = run[0] & 1 != 0;
                if is_in_use {
                    let bytes = read_pages(&memory, address, run.len())?;
                    let offset = region.offset + (address - region.start);
                    self.parts.entry(backing).or_default().push((offset, bytes));
                }
                address += run.len() as u64 * PAGE;
            }
        }
        Some(())
    }

    pub fn bytes(&self) -> u64 {
        self.parts.values().map(size_of_parts).sum()
    }

    pub fn empty_files<'a>(&self, shared: &'a Shared) -> Option<MemoryFiles<'a>> {
        let mut anonymous = VecMap::new();
        for (inode, ranges) in &self.ranges {
            let file = File::from(memfd_create(ANONYMOUS, MemfdFlags::CLOEXEC).ok()?);
            file.set_len(ranges.iter().map(|(_, end)| *end).max()?).ok()?;
            anonymous.insert(*inode, file);
        }
        Some(MemoryFiles { shared, anonymous })
    }

    pub fn files<'a>(&self, shared: &'a Shared) -> Option<MemoryFiles<'a>> {
        let files = self.empty_files(shared)?;
        self.parts
            .iter()
            .try_for_each(|(backing, parts)| write_parts(files.get(*backing), parts))?;
        Some(files)
    }
}

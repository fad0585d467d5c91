//! The memory that the guests of a machine share with us. It is one sparse file in memory, and their only real
//! descriptor. It starts with the vDSO, the clock page and room for one path. Mapped files follow.

use super::sys::Words;
use super::vdso;
use rustix::fs::{FallocateFlags, MemfdFlags, SeekFrom};
use rustix::process::{Resource, getrlimit};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::AsFd as _;
use std::os::unix::fs::FileExt as _;
use std::sync::atomic::Ordering::Relaxed;

/// The number of the file in a guest.
pub const SHARED_FD: u64 = 0;

/// The addresses of the first pages in a guest. Linux puts a loader above them, even with 32 random bits.
pub const VDSO: u64 = 0x6ff0_0000_0000;
pub const CLOCK: u64 = VDSO + 4096;
pub const SCRATCH: u64 = CLOCK + 4096;
pub const END: u64 = SCRATCH + 4096;

const LENGTH: u64 = 1 << 55;

pub struct Shared {
    pub(super) file: File,
    clock: Words,
}

impl Shared {
    pub fn new() -> io::Result<Shared> {
        let file = File::from(rustix::fs::memfd_create("splitbrain", MemfdFlags::CLOEXEC)?);
        // Linux would end this process with SIGXFSZ.
        if getrlimit(Resource::Fsize).current.is_some_and(|limit| limit < LENGTH) {
            return Err(io::Error::other(
                "the size of files is limited; run `ulimit -f unlimited`",
            ));
        }
        file.set_len(LENGTH)?;
        file.write_all_at(&vdso::image(), 0)?;
        let clock = Words::map(file.as_fd(), CLOCK - VDSO)?;
        Ok(Shared { file, clock })
    }

    /// Lets the vDSO advance the clock through this range. After that, it makes system calls.
    pub fn set_clock(&self, times: Range<u64>, wall_offset: i64, look: u64) {
        let values = [times.start, times.end, wall_offset as u64, look];
        self.clock.get().iter().zip(values).for_each(|(word, value)| word.store(value, Relaxed));
    }

    pub fn clock(&self) -> u64 {
        self.clock.get()[0].load(Relaxed)
    }

    pub fn write(&self, offset: u64, bytes: &[u8]) {
        // It fails only if the host has no memory left. The guest then fails too.
        let _ = self.file.write_all_at(bytes, offset);
    }

    pub fn clear(&self, range: Range<u64>) {
        let mode = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
        let _ = rustix::fs::fallocate(&self.file, mode, range.start, range.end - range.start);
    }

    /// The parts of a range that were ever used, each with its offset. All other bytes are zero.
    pub fn used(&self, mut range: Range<u64>) -> Vec<(u64, Vec<u8>)> {
        let mut parts = Vec::new();
        while let Ok(start) = rustix::fs::seek(&self.file, SeekFrom::Data(range.start))
            && start < range.end
            && let Ok(hole) = rustix::fs::seek(&self.file, SeekFrom::Hole(start))
        {
            let mut bytes = vec![0; (hole.min(range.end) - start) as usize];
            let _ = self.file.read_exact_at(&mut bytes, start);
            parts.push((start, bytes));
            range.start = hole;
        }
        parts
    }
}

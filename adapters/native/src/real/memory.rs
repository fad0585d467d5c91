//! The memory of a guest. A bad address gives `EFAULT`, as in Linux.

use super::shared::{END, VDSO};
use super::tracee::Tracee;
use crate::abi::*;
use nix::sys::ptrace;
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
pub use sim_core::files::path::{bytes_of, text_of};
use std::io::{IoSlice, IoSliceMut};

type Result<T> = std::result::Result<T, Error>;

/// The bytes of a list of 64-bit numbers.
pub fn words(values: &[u64]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_le_bytes()).collect()
}

/// A line of `/proc/PID/maps`.
pub struct Mapping {
    pub addresses: std::ops::Range<u64>,
    pub is_writable: bool,
    pub is_executable: bool,
    pub is_shared: bool,
    /// Its offset in the [shared file](super::Shared), if it is a part of that.
    pub offset: Option<u64>,
    pub is_stack: bool,
    /// Such as the vDSO of Linux.
    pub is_of_kernel: bool,
    /// The path and the offset, if it is read-only code from a file of the host.
    pub code: Option<(String, u64)>,
}

impl Mapping {
    /// Whether the guest can use it to work with other processes.
    pub fn is_shared_data(&self) -> bool {
        self.is_shared && self.is_writable && !(VDSO..END).contains(&self.addresses.start)
    }

    pub(super) fn parse(line: &str) -> Option<Mapping> {
        let number = |digits: &str| u64::from_str_radix(digits, 16).ok();
        let mut fields = line.split_ascii_whitespace();
        let (start, end) = fields.next()?.split_once('-')?;
        let access = fields.next()?;
        let offset = number(fields.next()?);
        let name = fields.nth(2);
        let path = line.find('/').filter(|_| access == "r-xp" && !line.ends_with("(deleted)"));
        Some(Mapping {
            code: path.map(|at| line[at..].to_owned()).zip(offset),
            addresses: number(start)?..number(end)?,
            is_writable: access.contains('w'),
            is_executable: access.contains('x'),
            is_shared: access.contains('s'),
            offset: offset.filter(|_| name == Some("/memfd:splitbrain")),
            is_stack: name == Some("[stack]"),
            is_of_kernel: name.is_some_and(|name| name.starts_with("[v")),
        })
    }
}

#[derive(Clone, Copy)]
pub struct Memory(pub Tracee);

impl Memory {
    /// Reads up to the first bad address, and returns the number of bytes.
    pub fn read_some(self, at: Address, into: &mut [u8]) -> usize {
        let remote = [RemoteIoVec { base: at.0 as usize, len: into.len() }];
        process_vm_readv(self.0.pid(), &mut [IoSliceMut::new(into)], &remote).unwrap_or(0)
    }

    /// Writes up to the first bad address, and returns the number of bytes.
    pub fn write_some(self, at: Address, bytes: &[u8]) -> usize {
        let remote = [RemoteIoVec { base: at.0 as usize, len: bytes.len() }];
        process_vm_writev(self.0.pid(), &[IoSlice::new(bytes)], &remote).unwrap_or(0)
    }

    /// The caller limits the length.
    #[inline(never)]
    pub fn read(self, at: Address, length: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        (length == 0 || self.read_some(at, &mut bytes) == length).then_some(bytes).ok_or(EFAULT)
    }

    /// The bytes of a struct, for `field!`.
    pub fn read_struct<T>(self, at: Address) -> Result<Vec<u8>> {
        self.read(at, size_of::<T>())
    }

    #[inline(never)]
    pub fn write(self, at: Address, bytes: &[u8]) -> Result<()> {
        (bytes.is_empty() || self.write_some(at, bytes) == bytes.len()).then_some(()).ok_or(EFAULT)
    }

    /// Makes the pages at these addresses resident.
    pub(super) fn touch(self, addresses: &[u64]) {
        let mut bytes = [0; libc::UIO_MAXIOV as usize];
        for batch in addresses.chunks(bytes.len()) {
            let remote =
                Vec::from_iter(batch.iter().map(|at| RemoteIoVec { base: *at as usize, len: 1 }));
            let _ = process_vm_readv(self.0.pid(), &mut [IoSliceMut::new(&mut bytes)], &remote);
        }
    }

    /// Changes a byte of code, which is read-only.
    pub fn patch(self, at: Address, byte: u8) {
        let pid = self.0.pid();
        let at = at.0 as ptrace::AddressType;
        let _ = ptrace::read(pid, at)
            .and_then(|word| ptrace::write(pid, at, word & !0xff | i64::from(byte)));
    }

    /// Writes, unless the pointer is null.
    pub fn write_if_asked(self, at: Address, bytes: &[u8]) -> Result<()> {
        if at.is_null() { Ok(()) } else { self.write(at, bytes) }
    }

    /// The caller limits the count.
    #[inline(never)]
    pub fn word_list(self, at: Address, count: usize) -> Result<Vec<u64>> {
        let bytes = self.read(at, 8 * count)?;
        Ok(bytes.as_chunks().0.iter().map(|word| u64::from_le_bytes(*word)).collect())
    }

    pub fn words<const N: usize>(self, at: Address) -> Result<[u64; N]> {
        self.word_list(at, N)?.try_into().map_err(|_| EFAULT)
    }

    #[inline(never)]
    pub fn int(self, at: Address) -> Result<u32> {
        let mut bytes = [0; 4];
        (self.read_some(at, &mut bytes) == 4).then(|| u32::from_le_bytes(bytes)).ok_or(EFAULT)
    }

    /// A path, which ends with a zero byte.
    pub fn path(self, at: Address) -> Result<String> {
        // Most paths are short, and a longer read makes the host pin a second page.
        let mut start = [0; 256];
        let count = self.read_some(at, &mut start);
        if let Some(length) = memchr::memchr(0, &start[..count]) {
            return Ok(text_of(&start[..length]));
        }

        let mut bytes = [0; PATH_MAX as usize];
        let count = self.read_some(at, &mut bytes);
        match bytes[..count].iter().position(|byte| *byte == 0) {
            Some(length) => Ok(text_of(&bytes[..length])),
            None => Err(if count == bytes.len() { ENAMETOOLONG } else { EFAULT }),
        }
    }

    pub fn mappings(self) -> Vec<Mapping> {
        let text = std::fs::read(format!("/proc/{}/maps", self.0.0)).unwrap_or_default();
        String::from_utf8_lossy(&text).lines().filter_map(Mapping::parse).collect()
    }

    /// Whether a shared mapping could be made writable. See `VmFlags` in proc_pid_smaps(5).
    pub fn may_write(self, mapping: &Mapping) -> bool {
        let text = std::fs::read(format!("/proc/{}/smaps", self.0.0)).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let start = format!("{:08x}-", mapping.addresses.start);
        let mut lines = text.lines().skip_while(|line| !line.starts_with(&start));
        lines.find(|line| line.starts_with("VmFlags:")).is_some_and(|flags| flags.contains(" mw "))
    }

    /// The bytes that it really uses, apart from the files of the host.
    pub fn used(self) -> u64 {
        let text = std::fs::read(format!("/proc/{}/status", self.0.0)).unwrap_or_default();
        let kibibytes = |line: &str| {
            let value = line.strip_prefix("RssAnon:").or(line.strip_prefix("RssShmem:"))?;
            value.split_whitespace().next()?.parse::<u64>().ok()
        };
        String::from_utf8_lossy(&text).lines().filter_map(kibibytes).sum::<u64>() << 10
    }

    /// The path of the executable that it runs.
    pub fn executable(self) -> Option<String> {
        std::fs::read_link(format!("/proc/{}/exe", self.0.0)).ok()?.to_str().map(str::to_owned)
    }
}

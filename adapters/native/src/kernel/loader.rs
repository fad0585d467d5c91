//! glibc's loader looks for each library in folders that depend on the processor. If such a lookup finds nothing, it
//! takes no time and draws no number, so that all processors give the same run.

use super::Kernel;
use crate::abi::*;
use crate::real::Registers;

/// The last parts of their paths; see "Hardware capabilities" in ld.so(8).
const FOLDERS: [&str; 8] =
    ["x86-64-v2", "x86-64-v3", "x86-64-v4", "tls", "haswell", "xeon_phi", "avx512_1", "x86_64"];

impl Kernel {
    /// The loader tries to open a library. If that `has_failed`, it asks whether the folder exists.
    pub(super) fn is_vain_lookup(&self, call: &Registers, has_failed: bool) -> bool {
        let (path, names_library) = match call.orig_rax as c_long {
            libc::SYS_openat if call.rdx as c_int == O_RDONLY | O_CLOEXEC => (call.rsi, true),
            libc::SYS_newfstatat if has_failed => (call.rsi, false),
            libc::SYS_stat if has_failed => (call.rdi, false),
            _ => return false,
        };
        let Ok(path) = self.memory().path(Address(path)) else { return false };
        let mut parts = path.trim_end_matches('/').rsplit('/');
        if names_library && !parts.next().is_some_and(|name| name.contains(".so")) {
            return false;
        }
        (path.starts_with('/') || Fd(call.rdi as c_int) == Fd::CWD)
            && parts.next().is_some_and(|folder| FOLDERS.contains(&folder))
            && matches!(
                self.find_text(Fd::CWD, &path, true).map(|found| found.entry),
                Ok(None) | Err(ENOENT)
            )
    }
}

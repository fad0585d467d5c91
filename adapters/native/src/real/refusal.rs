//! Explains why this system did not start a guest.

use super::sys::Step;
use nix::errno::Errno;
use std::fs;
use std::path::Path;

/// What stands between this process and the kernel.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Barrier {
    Emulator,
    /// A seccomp filter, as in most containers.
    Filter,
}

impl Barrier {
    pub fn here() -> Option<Barrier> {
        let has = |file, text| fs::read_to_string(file).is_ok_and(|all| all.contains(text));
        // QEMU shows the emulated program under the first name, and itself under the second one.
        let names = ["/proc/self/exe", "/proc/thread-self/exe"].map(fs::canonicalize);
        let is_qemu = matches!(names, [Ok(shown), Ok(real)] if shown != real);
        let is_rosetta = has("/proc/cpuinfo", "VirtualApple");
        if is_qemu || is_rosetta {
            return Some(Barrier::Emulator);
        }
        has("/proc/self/status", "Seccomp:\t2").then_some(Barrier::Filter)
    }
}

/// Returns the error for a program that did not start. `failed` is none if it started, but did not obey its tracer.
pub fn explain(failed: Option<(Step, Errno)>, path: &Path, barrier: Option<Barrier>) -> String {
    let path = path.display();
    let cause = failed.map(|(_, why)| why.desc().to_lowercase()).unwrap_or_default();

    if barrier == Some(Barrier::Emulator) {
        return "splitbrain runs under emulation here, such as QEMU or Rosetta, where it cannot trace a program. Use \
                an x86-64 CPU, or a virtual machine with its own Linux for x86-64"
            .into();
    }

    // Name the step that has failed, and what would allow it. Some errors need no further advice.
    let text = match failed {
        Some((Step::Process, _)) => return format!("cannot start a process: {cause}"),
        Some((Step::Execute, Errno::ENOENT)) => {
            return format!(
                "the interpreter in the first line of {path}, or its loader, does not exist"
            );
        }
        Some((Step::Execute, _)) => return format!("cannot execute {path}: {cause}"),

        Some((Step::FixAddresses, _)) => format!(
            "this system forbids fixed addresses ({cause}). Run `ulimit -v unlimited`, or allow the call \
             `personality` with ADDR_NO_RANDOMIZE"
        ),
        Some((Step::Trace, _)) => format!(
            "this system forbids tracing ({cause}). Allow the call `ptrace`, set kernel.yama.ptrace_scope to 0 or 1, \
             and use no debugger that follows children"
        ),
        Some((Step::TrapCounter | Step::Filter, _)) => format!(
            "this system forbids seccomp filters or PR_SET_TSC ({cause}). Allow the calls `seccomp` and `prctl`"
        ),
        None => format!(
            "cannot take control of {path}. It must be a program for x86-64, /proc must be mounted, and `ptrace` and \
             `process_vm_readv` must be allowed"
        ),
    };

    if barrier.is_none() {
        return text;
    }

    // A seccomp filter is active, so it is the likely cause.
    match failed {
        // Of all these calls, Docker's default profile refuses only `personality`.
        Some((Step::FixAddresses, _)) => {
            text + ". In Docker, add `--security-opt seccomp=unconfined`"
        }
        None => {
            text + ". A seccomp filter is active here. In Docker 20.10, add `--cap-add SYS_PTRACE`"
        }
        _ => text + ". A seccomp filter is active here, so check its profile",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_blames_only_a_barrier_that_exists() {
        let [fixing, tracing] =
            [Step::FixAddresses, Step::Trace].map(|it| Some((it, Errno::EPERM)));
        for failed in [fixing, tracing, None] {
            let text = |barrier| explain(failed, Path::new("node"), barrier);
            assert!(!text(None).contains("seccomp") && !text(None).contains("emulation"));
            let emulated = text(Some(Barrier::Emulator));
            assert!(emulated.contains("emulation") && !emulated.contains("seccomp"));
            let filtered = text(Some(Barrier::Filter));
            assert!(filtered.contains("seccomp"));
            assert_eq!(filtered.contains("SYS_PTRACE"), failed.is_none());
            assert_eq!(
                filtered.contains("unconfined"),
                failed.is_some_and(|it| matches!(it.0, Step::FixAddresses))
            );
        }
    }
}

//! Starts a program, and replaces all that the real kernel has told it.

use super::memory::{Memory, words};
use super::refusal::{Barrier, explain};
use super::shared::{CLOCK, END, SCRATCH, SHARED_FD, Shared, VDSO};
use super::sys::Step;
use super::tracee::{Registers, Stop, Tracee, with_call};
use super::{addresses, filter, sys};
use crate::abi::{Address, Error, encode};
use crate::{Command, host_limit};
use libc::*;
use nix::errno::Errno;
use nix::sys::ptrace::{self, Options};
use std::ffi::{CString, OsStr};
use std::os::fd::AsFd as _;
use std::os::unix::ffi::OsStrExt as _;

/// The id of the user and of the group with which a guest starts outside of a container.
pub const USER: u32 = 1000;

/// A guest stops with `SIGSTOP` each time that it has really worked for this many nanoseconds.
pub const TICK: u64 = 10_000_000;

/// Starts a program, and returns it before its first instruction. `random` is for its `AT_RANDOM`. Linux loads
/// the file `real`, if there is one.
pub fn launch(
    command: &Command,
    real: Option<&str>,
    shared: &Shared,
    random: [u64; 2],
) -> Result<(Tracee, Registers), String> {
    // Convert the arguments and the environment. The first argument is the path that the user has named.
    let c_string = |text: &OsStr| {
        CString::new(text.as_bytes()).map_err(|_| "an argument contains a zero byte".to_owned())
    };
    let mut path = c_string(command.path.as_os_str())?;
    let mut args = vec![path.clone()];
    for arg in &command.args {
        args.push(c_string(arg.as_ref())?);
    }
    let mut env = Vec::new();
    for variable in &command.env {
        env.push(c_string(variable)?);
    }
    if let Some(real) = real {
        path = c_string(real.as_ref())?;
    }

    // Start the process. It stops before its first instruction.
    let refusal = |failed| explain(failed, &command.path, Barrier::here());
    let tracee = sys::spawn((&path, &args, &env), shared.file.as_fd(), &filter::program())
        .map(Tracee)
        .map_err(|failed| {
            match failed {
                (Step::Process, Errno::EAGAIN) => host_limit::meet(host_limit::NO_PROCESS),
                (_, Errno::ENOMEM) => host_limit::meet(host_limit::NO_MEMORY),
                _ => {}
            }
            refusal(Some(failed))
        })?;

    // Take control of it. The process must not outlive us, and its children are traced, too.
    let options = Options::PTRACE_O_EXITKILL
        | Options::PTRACE_O_TRACESECCOMP
        | Options::PTRACE_O_TRACESYSGOOD
        | Options::PTRACE_O_TRACECLONE
        | Options::PTRACE_O_TRACEFORK
        | Options::PTRACE_O_TRACEEXIT;
    let is_traced =
        tracee.wait() == Stop::Signal(SIGTRAP) && ptrace::setoptions(tracee.pid(), options).is_ok();
    if is_traced && let Some(registers) = prepare(tracee, random) {
        return Ok((tracee, registers));
    }
    tracee.kill(&[]);
    Err(refusal(None))
}

/// Prepares a program that the kernel has just loaded, and returns its first registers.
pub fn prepare(tracee: Tracee, random: [u64; 2]) -> Option<Registers> {
    const CODE_OF_64_BITS: u64 = 0x33;
    let mut first = tracee.registers().filter(|registers| registers.cs == CODE_OF_64_BITS)?;
    tracee.unblock_signals();
    Memory(tracee).executable()?;
    map_vdso(tracee, &first)?;
    let writable = [CLOCK, END - CLOCK, (PROT_READ | PROT_WRITE) as u64, 0, 0, 0];
    (tracee.execute(&first, SYS_mprotect, writable)? == 0).then_some(())?;
    if addresses::can_be_placed() {
        first = addresses::place(tracee, first)?;
    }
    replace_auxiliary_vector(Memory(tracee), first.rsp, random).ok()?;
    start_ticks(tracee, &first)?;
    Some(first)
}

fn replace_auxiliary_vector(memory: Memory, stack: u64, random: [u64; 2]) -> Result<(), Error> {
    let stack = memory.first_stack(stack)?;
    memory.write(Address(stack.get(AT_RANDOM)), &words(&random))?;
    stack.set(&[AT_UID, AT_EUID, AT_GID, AT_EGID].map(|key| (key, USER.into())))?;
    stack.set(&[(AT_SYSINFO_EHDR, VDSO)])
}

/// The gate does not exist yet, so two `syscall` instructions replace the first ones of the program for a moment.
fn map_vdso(tracee: Tracee, first: &Registers) -> Option<()> {
    let entry = first.rip as ptrace::AddressType;
    let code = ptrace::read(tracee.pid(), entry).ok()?;
    ptrace::write(tracee.pid(), entry, 0x050f_050f).ok()?;
    let access = PROT_READ | PROT_EXEC;
    let flags = MAP_SHARED | MAP_FIXED;
    let args = [VDSO, END - VDSO, access as u64, flags as u64, SHARED_FD, 0];
    tracee.set_registers(&with_call(*first, SYS_mmap, args));
    let mut calls = 0;
    while calls < 2 {
        match tracee.run() {
            Stop::Call => calls += 1,
            Stop::Signal(signal) if !tracee.has_faulted(signal) => {}
            _ => return None,
        }
    }
    ptrace::write(tracee.pid(), entry, code).ok()
}

/// Gives a process its [`TICK`]. The timer counts processor time, so the load of the host does not matter.
pub fn start_ticks(tracee: Tracee, base: &Registers) -> Option<()> {
    let event = SCRATCH;
    let times = SCRATCH + 64;
    let id = SCRATCH + 96;
    let memory = Memory(tracee);
    let signal = encode!(sigevent { sigev_signo: SIGSTOP, sigev_notify: SIGEV_SIGNAL });
    memory
        .write(Address(event), &signal[..std::mem::offset_of!(sigevent, sigev_notify_thread_id)])
        .ok()?;
    let setting = encode!(itimerspec { it_interval.tv_nsec: TICK, it_value.tv_nsec: TICK });
    memory.write(Address(times), &setting).ok()?;
    let clock = CLOCK_PROCESS_CPUTIME_ID as u64;
    (tracee.execute(base, SYS_timer_create, [clock, event, id, 0, 0, 0])? == 0).then_some(())?;
    let id = memory.int(Address(id)).ok()?.into();
    (tracee.execute(base, SYS_timer_settime, [id, 0, times, 0, 0, 0])? == 0).then_some(())
}

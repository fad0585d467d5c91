//! All unsafe code: the start of a guest, the requests of `ptrace` that `nix` lacks, and the clock page.

use libc::*;
use nix::errno::Errno;
use nix::sys::signal::{self, SaFlags, SigAction, SigHandler, SigSet};
use std::cell::Cell;
use std::ffi::{CStr, CString};
use std::os::fd::{AsRawFd as _, BorrowedFd};
use std::ptr::{NonNull, null, null_mut};
use std::sync::atomic::AtomicU64;

/// The filter lets `execve` and `exit` pass with this value as their unused sixth argument. A start needs them before
/// it can be traced.
pub const STARTING: u32 = 0x5b11_7b2a;

/// The steps of a start that can fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Process,
    FixAddresses,
    Trace,
    TrapCounter,
    Filter,
    Execute,
}

/// The calls of a new process, each with its step if it must succeed.
struct Script<'a> {
    calls: &'a [(Option<Step>, c_long, [usize; 4])],
    failure: Cell<Option<(Step, Errno)>>,
}

extern "C" fn follow_script(script: *mut c_void) -> c_int {
    // SAFETY: `spawn` passes its own `Script`, and is suspended until this function has ended.
    let script = unsafe { &*script.cast::<Script<'_>>() };
    for &(step, call, [a, b, c, d]) in script.calls {
        // SAFETY: `spawn` has listed each call with valid arguments. None of them writes to memory.
        let result = unsafe { syscall(call, a, b, c, d, 0_usize, STARTING as usize) };
        if let Some(step) = step.filter(|_| result < 0) {
            script.failure.set(Some((step, Errno::last())));
            break;
        }
    }
    // SAFETY: This ends only the new process.
    unsafe {
        syscall(SYS_exit, 127_usize, 0_usize, 0_usize, 0_usize, 0_usize, STARTING as usize) as c_int
    }
}

/// Starts a traced program with `shared` as its only descriptor. It stops with `SIGTRAP` before its first instruction.
pub fn spawn(
    (path, args, env): (&CStr, &[CString], &[CString]),
    shared: BorrowedFd<'_>,
    filter: &[sock_filter],
) -> Result<pid_t, (Step, Errno)> {
    // Prepare all arguments here: the child shares our memory, and must not allocate.
    let list =
        |texts: &[CString]| Vec::from_iter(texts.iter().map(|text| text.as_ptr()).chain([null()]));
    let args = list(args);
    let env = list(env);
    let filter = sock_fprog { len: filter.len() as u16, filter: filter.as_ptr().cast_mut() };
    let zeros = [0_u64; 4];
    let stack_limit = [8_u64 << 20; 2];
    let [zeros, stack_limit] = [zeros.as_ptr() as usize, stack_limit.as_ptr() as usize];

    // The child makes these calls in order. It gives up if one with a step fails. First it drops what it has inherited.
    let needed = |step| Some(step);
    let number = |constant: c_int| constant as usize;
    let mut calls = vec![
        (needed(Step::Process), SYS_prctl, [number(PR_SET_PDEATHSIG), number(SIGKILL), 0, 0]),
        // Ctrl-C in a terminal must not look like a crash.
        (needed(Step::Process), SYS_setsid, [0; 4]),
        (needed(Step::Process), SYS_dup2, [number(shared.as_raw_fd()), 0, 0, 0]),
        (needed(Step::Process), SYS_fcntl, [0, number(F_SETFD), 0, 0]),
        (None, SYS_close, [1, 0, 0, 0]),
        (None, SYS_close, [2, 0, 0, 0]),
        (None, SYS_close_range, [3, u32::MAX as usize, 0, 0]),
        (None, SYS_chdir, [c"/".as_ptr() as usize, 0, 0, 0]),
        (None, SYS_setrlimit, [RLIMIT_STACK as usize, stack_limit, 0, 0]),
        (None, SYS_setrlimit, [RLIMIT_CORE as usize, zeros, 0, 0]),
    ];
    calls.extend((1..=64).map(|signal| (None, SYS_rt_sigaction, [signal, zeros, 0, 8])));

    // Then it lets us trace it, installs the filter, and executes the program.
    let fixing = if super::addresses::can_be_placed() { None } else { needed(Step::FixAddresses) };
    calls.extend([
        (fixing, SYS_personality, [number(ADDR_NO_RANDOMIZE), 0, 0, 0]),
        (needed(Step::Trace), SYS_ptrace, [PTRACE_TRACEME as usize, 0, 0, 0]),
        (needed(Step::TrapCounter), SYS_prctl, [number(PR_SET_TSC), number(PR_TSC_SIGSEGV), 0, 0]),
        (needed(Step::Filter), SYS_prctl, [number(PR_SET_NO_NEW_PRIVS), 1, 0, 0]),
        (needed(Step::Filter), SYS_seccomp, [1, 0, &raw const filter as usize, 0]),
        (
            needed(Step::Execute),
            SYS_execve,
            [path.as_ptr() as usize, args.as_ptr() as usize, env.as_ptr() as usize, 0],
        ),
    ]);

    // Start the child on a stack of its own. It inherits a mask that blocks all signals but `SIGTRAP`.
    let script = Script { calls: &calls, failure: Cell::new(None) };
    let mut stack = vec![0_u128; 4096];
    let all_but_trap = !(1_u64 << (SIGTRAP - 1));
    let mut before = 0_u64;
    // SAFETY: The child shares our memory, which saves a copy of it. It has its own stack and runs none of our signal
    // handlers, and `CLONE_VFORK` suspends this thread until the child has executed the program or has ended.
    let started = unsafe {
        syscall(SYS_rt_sigprocmask, SIG_SETMASK, &all_but_trap, &mut before, 8_usize);
        let top = stack.as_mut_ptr_range().end;
        let script = (&raw const script).cast_mut();
        let flags = CLONE_VM | CLONE_VFORK | SIGCHLD;
        let started = Errno::result(clone(follow_script, top.cast(), flags, script.cast()));
        syscall(SYS_rt_sigprocmask, SIG_SETMASK, &before, 0_usize, 8_usize);
        started
    };

    // A child that has given up has ended, and must be reaped.
    let pid = started.map_err(|why| (Step::Process, why))?;
    if let Some(failure) = script.failure.get() {
        let _ = wait(pid, 0);
        return Err(failure);
    }
    Ok(pid)
}

/// Whether this kernel has `PR_SET_MM_MAP`, and lets us use it.
pub fn can_move_heap() -> bool {
    let mut size: c_uint = 0;
    // SAFETY: The call writes only to `size`.
    unsafe { prctl(PR_SET_MM, PR_SET_MM_MAP_SIZE as c_ulong, &raw mut size, 0_usize, 0_usize) == 0 }
}

/// The next status of a traced thread. With `WNOHANG`, there may be none.
pub fn wait(thread: pid_t, options: c_int) -> Result<Option<c_int>, Errno> {
    let mut status = 0;
    loop {
        // SAFETY: The call writes only to `status`.
        match Errno::result(unsafe { waitpid(thread, &mut status, options | __WALL) }) {
            Err(Errno::EINTR) => {}
            result => return result.map(|found| (found != 0).then_some(status)),
        }
    }
}

pub fn signal(process: pid_t, thread: pid_t, signal: c_int) {
    // SAFETY: The call has no pointers.
    unsafe { syscall(SYS_tgkill, process, thread, signal) };
}

/// While it exists, this process ignores Ctrl-C, which is meant for a debugger in the same terminal.
pub struct WithoutInterrupts(SigAction);

impl WithoutInterrupts {
    pub fn begin() -> Option<WithoutInterrupts> {
        let ignore = SigAction::new(SigHandler::SigIgn, SaFlags::empty(), SigSet::empty());
        // SAFETY: This installs no handler, and the old one is only put back.
        unsafe { signal::sigaction(signal::SIGINT, &ignore) }.ok().map(WithoutInterrupts)
    }
}

impl Drop for WithoutInterrupts {
    fn drop(&mut self) {
        // SAFETY: It was the handler of this signal before.
        let _ = unsafe { signal::sigaction(signal::SIGINT, &self.0) };
    }
}

/// The requests of `ptrace` that let a thread run, or set a value.
pub enum Request<'a> {
    Continue,
    /// Runs until the current system call returns.
    FinishCall,
    /// Runs one instruction, or up to the handler of this signal.
    Step(c_int),
    SetSignalInfo(&'a [u8; 128]),
    UnblockSignals,
}

pub fn request(thread: pid_t, request: Request<'_>) -> Result<(), Errno> {
    static NO_SIGNALS: u64 = 0;
    let (request, address, data) = match request {
        Request::Continue => (PTRACE_CONT, 0, 0),
        Request::FinishCall => (PTRACE_SYSCALL, 0, 0),
        Request::Step(signal) => (PTRACE_SINGLESTEP, 0, signal as usize),
        Request::SetSignalInfo(info) => (PTRACE_SETSIGINFO, 0, info.as_ptr() as usize),
        Request::UnblockSignals => (PTRACE_SETSIGMASK, 8_usize, &raw const NO_SIGNALS as usize),
    };
    // SAFETY: These requests write nothing to our memory, and read only the value that `data` points to.
    Errno::result(unsafe { ptrace(request, thread, address, data) }).map(drop)
}

/// The set of all registers for numbers and vectors.
const NT_X86_XSTATE: usize = 0x202;

pub fn vector_registers(thread: pid_t) -> Result<Vec<u8>, Errno> {
    let mut bytes = [0_u8; 16 << 10];
    let mut buffer = iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() };
    // SAFETY: The request writes only to `buffer`, and to the bytes that it describes.
    Errno::result(unsafe { ptrace(PTRACE_GETREGSET, thread, NT_X86_XSTATE, &raw mut buffer) })?;
    Ok(bytes[..buffer.iov_len].to_vec())
}

pub fn set_vector_registers(thread: pid_t, bytes: &[u8]) -> Result<(), Errno> {
    let mut buffer = iovec { iov_base: bytes.as_ptr().cast_mut().cast(), iov_len: bytes.len() };
    // SAFETY: The request only reads `bytes`, and writes only to `buffer`.
    let result = unsafe { ptrace(PTRACE_SETREGSET, thread, NT_X86_XSTATE, &raw mut buffer) };
    Errno::result(result).map(drop)
}

/// The first words of a page of a file, which other processes map too.
pub struct Words(NonNull<[AtomicU64; 4]>);

impl Words {
    /// The file must keep its length.
    pub fn map(file: BorrowedFd<'_>, offset: u64) -> Result<Words, Errno> {
        let access = PROT_READ | PROT_WRITE;
        let file = file.as_raw_fd();
        // SAFETY: Without an address, a new mapping replaces nothing.
        let page = unsafe { mmap(null_mut(), 4096, access, MAP_SHARED, file, offset as off_t) };
        NonNull::new(page.cast()).filter(|_| page != MAP_FAILED).map(Words).ok_or_else(Errno::last)
    }

    pub fn get(&self) -> &[AtomicU64; 4] {
        // SAFETY: The page is aligned and stays mapped, and atomics allow that other processes change it.
        unsafe { self.0.as_ref() }
    }
}

impl Drop for Words {
    fn drop(&mut self) {
        // SAFETY: This is our own mapping, and no reference to it is left.
        unsafe { munmap(self.0.as_ptr().cast(), 4096) };
    }
}

std::arch::global_asm!(include_str!("vdso.s"), clock = const super::shared::CLOCK);

unsafe extern "C" {
    /// Five offsets of 32 bits, and then the code of `vdso.s`. It is never executed in this process.
    pub safe static splitbrain_guest_code: [u8; 512];
}

pub fn bytes_of_signal(info: libc::siginfo_t) -> [u8; 128] {
    // SAFETY: it consists of integers, and has no padding.
    unsafe { std::mem::transmute(info) }
}

//! The replaced functions. Each has the contract of the function in glibc with the same name.
//!
//! `syscall` and `open64` are variadic in C, which stable Rust cannot define. On x86-64 and AArch64 Linux, a caller
//! passes variadic integers exactly like fixed ones. A parameter that the caller omitted has an arbitrary value, which
//! is only passed on, and which glibc then ignores.

use crate::{CURRENT, ESCAPE, Escape, MAY_START_THREAD, PRINT, Virtual};
use libc::{c_char, c_int, c_long, c_uint, c_void, mode_t, timespec};
use std::ffi::CStr;
use std::sync::atomic::{AtomicPtr, Ordering};

/// Calls the function of glibc that has this name and these parameters.
macro_rules! real {
    ($name:literal as $signature:ty, $($argument:expr),*) => {{
        static ADDRESS: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
        let address = find(&ADDRESS, $name);
        // SAFETY: The address is that of a function of glibc, and the signature is the one in its manual. The arguments
        // are those of our caller, who keeps the same contract.
        unsafe { std::mem::transmute::<*mut c_void, $signature>(address)($($argument),*) }
    }};
}

mod waits;

/// The address of the next function with this name. It takes no lock, because locks call `syscall`.
fn find(known: &AtomicPtr<c_void>, name: &CStr) -> *mut c_void {
    let mut address = known.load(Ordering::Relaxed);
    if address.is_null() {
        // SAFETY: The name ends with a zero byte, and `RTLD_NEXT` is a valid handle.
        address = unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) };
        if address.is_null() {
            std::process::abort();
        }
        known.store(address, Ordering::Relaxed);
    }
    address
}

/// Whether this thread is inside a simulation. If so, it records the attempt and sets `errno`.
fn refuses(attempt: Escape) -> bool {
    let is_inside = CURRENT.get().is_some();
    if is_inside {
        ESCAPE.set(ESCAPE.get().or(Some(attempt)));
        set_errno(libc::EPERM);
    }
    is_inside
}

fn set_errno(error: c_int) {
    // SAFETY: glibc returns the address of this thread's `errno`, which is valid as long as the thread.
    unsafe { *libc::__errno_location() = error };
}

/// Fills a buffer from SplitMix64. An empty buffer draws nothing: libraries probe with one, once in each process.
///
/// # Safety
///
/// `out` must be valid for writing `length` bytes.
unsafe fn draw(mut answers: Virtual, out: *mut u8, length: usize) {
    for offset in 0..length {
        answers.seed = answers.seed.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let z = (answers.seed ^ answers.seed >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let z = (z ^ z >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
        // SAFETY: The offset is below `length`. A write needs no initialised memory.
        unsafe { out.add(offset).write((z >> 56) as u8) };
    }
    CURRENT.set(Some(answers));
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: c_int, out: *mut timespec) -> c_int {
    let Some(answers) = CURRENT.get() else {
        return real!(
            c"clock_gettime" as unsafe extern "C" fn(c_int, *mut timespec) -> c_int,
            clock,
            out
        );
    };
    let is_wall = matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE);
    let time = if is_wall { answers.wall } else { answers.monotonic };
    let time = timespec { tv_sec: time.as_secs() as i64, tv_nsec: time.subsec_nanos().into() };
    // SAFETY: The caller passes a place for one `timespec`.
    unsafe { out.write(time) };
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(out: *mut u8, length: usize, flags: c_uint) -> isize {
    let Some(answers) = CURRENT.get() else {
        return real!(
            c"getrandom" as unsafe extern "C" fn(*mut u8, usize, c_uint) -> isize,
            out,
            length,
            flags
        );
    };
    // SAFETY: The caller passes a buffer of this length.
    unsafe { draw(answers, out, length) };
    length as isize
}

/// Answers the system calls `futex` and `getrandom`, which some code makes itself, such as version 0.2 of the crate
/// `getrandom`.
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: c_long,
    a: c_long,
    b: c_long,
    c: c_long,
    d: c_long,
    e: c_long,
    f: c_long,
) -> c_long {
    if number == libc::SYS_futex
        // SAFETY: These are the arguments of this system call.
        && let Some(result) = unsafe { waits::futex(a as _, b as _, c as _, d as _) }
    {
        return result;
    }

    // Inside a simulation, fill the buffer of `getrandom` from the seed.
    if number == libc::SYS_getrandom
        && let Some(answers) = CURRENT.get()
    {
        // SAFETY: The first two arguments of this system call are a buffer and its length.
        unsafe { draw(answers, a as *mut u8, b as usize) };
        return b;
    }

    // Pass all other calls on to glibc.
    real!(c"syscall" as unsafe extern "C" fn(c_long, ...) -> c_long, number, a, b, c, d, e, f)
}

type Pointer = *mut c_void;

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(a: Pointer, b: Pointer, c: Pointer, d: Pointer) -> c_int {
    if !MAY_START_THREAD.take() && refuses(Escape::Thread) {
        return libc::EPERM;
    }
    real!(
        c"pthread_create" as unsafe extern "C" fn(Pointer, Pointer, Pointer, Pointer) -> c_int,
        a,
        b,
        c,
        d
    )
}

/// A real file would survive every simulated crash, and hide a missing sync.
#[unsafe(no_mangle)]
unsafe extern "C" fn open64(path: *const c_char, flags: c_int, mode: mode_t) -> c_int {
    if flags & libc::O_ACCMODE != libc::O_RDONLY && refuses(Escape::File) {
        return -1;
    }
    real!(c"open64" as unsafe extern "C" fn(*const c_char, c_int, ...) -> c_int, path, flags, mode)
}

/// Code inside a simulation would end all runs, and with the status 0 they would seem to have passed.
#[unsafe(no_mangle)]
unsafe extern "C" fn exit(mut status: c_int) -> ! {
    if CURRENT.take().is_some() {
        const WHY: &str = "error: a simulated node called `exit`; let it return an error instead\n";
        // SAFETY: The pointer and the length are those of one constant text.
        unsafe { libc::write(libc::STDERR_FILENO, WHY.as_ptr().cast(), WHY.len()) };
        status = 1;
    }
    real!(c"exit" as unsafe extern "C" fn(c_int) -> !, status)
}

/// Declares functions that only fail inside a simulation, each with its result in that case.
macro_rules! refused {
    ($($escape:ident: $name:ident $symbol:literal ($($argument:ident: $type:ty),*) = $failure:expr;)+) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> c_int {
            if refuses(Escape::$escape) {
                return $failure;
            }
            real!($symbol as unsafe extern "C" fn($($type),*) -> c_int, $($argument),*)
        }
    )+};
}

refused! {
    Socket: socket c"socket" (domain: c_int, kind: c_int, protocol: c_int) = -1;
    Socket: getaddrinfo c"getaddrinfo" (a: Pointer, b: Pointer, c: Pointer, d: Pointer) = libc::EAI_SYSTEM;
    File: mkdir c"mkdir" (path: Pointer, mode: mode_t) = -1;
    File: rmdir c"rmdir" (path: Pointer) = -1;
    File: rename c"rename" (from: Pointer, to: Pointer) = -1;
    File: unlink c"unlink" (path: Pointer) = -1;
    File: unlinkat c"unlinkat" (folder: c_int, path: Pointer, flags: c_int) = -1;
    Process: fork c"fork" () = -1;
    Process: posix_spawnp c"posix_spawnp" (a: Pointer, b: Pointer, c: Pointer, d: Pointer, e: Pointer, f: Pointer)
        = libc::EPERM;
}

/// A handler of a node is not installed. So its signal never arrives, and Ctrl-C still ends the program.
#[unsafe(no_mangle)]
unsafe extern "C" fn sigaction(signal: c_int, new: Pointer, old: Pointer) -> c_int {
    // After an invalid access, the standard library removes its own handler in order to crash.
    let is_ignored = CURRENT.get().is_some() && !matches!(signal, libc::SIGSEGV | libc::SIGBUS);
    let new = if is_ignored { std::ptr::null_mut() } else { new };
    real!(c"sigaction" as unsafe extern "C" fn(c_int, Pointer, Pointer) -> c_int, signal, new, old)
}

/// The real standard output is for reports.
#[unsafe(no_mangle)]
unsafe extern "C" fn write(file: c_int, bytes: *const u8, length: usize) -> isize {
    if file != libc::STDOUT_FILENO || length == 0 || CURRENT.get().is_none() {
        return real!(
            c"write" as unsafe extern "C" fn(c_int, *const u8, usize) -> isize,
            file,
            bytes,
            length
        );
    }
    // SAFETY: The caller passes this many bytes.
    PRINT.get()(unsafe { std::slice::from_raw_parts(bytes, length) });
    length as isize
}

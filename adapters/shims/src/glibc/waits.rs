//! The waits of an [adopted](crate::adopt) thread. They take virtual time, and let the rest of the simulation run.

use super::{find, set_errno};
use crate::{CURRENT, PAUSE, Wait};
use libc::{c_int, c_long, c_void, timespec};
use std::sync::atomic::{AtomicPtr, AtomicU32, Ordering};
use std::time::Duration;

/// The word of a `Mutex` of the standard library for which a thread waits.
const CONTENDED: u32 = 2;

/// The monotonic clock, if this thread is adopted and inside its simulation.
fn now() -> Option<Duration> {
    PAUSE.get().and(CURRENT.get()).map(|answers| answers.monotonic)
}

fn duration(time: &timespec) -> Duration {
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

/// Waits until a time, or until `is_over`. Returns false after a timeout.
fn wait(until: Option<Duration>, is_over: Option<&dyn Fn() -> bool>) -> bool {
    let mut wait = Wait { until, is_for_others: is_over.is_some(), is_repeated: false };
    while !is_over.is_some_and(|is_over| is_over()) {
        let Some(pause) = PAUSE.get().filter(|_| until.is_none() || now() < until) else {
            return false;
        };
        CURRENT.set(None);
        CURRENT.set(Some(pause(wait)));
        wait.is_repeated = true;
    }
    true
}

/// Answers the system call `futex`, unless the kernel should.
///
/// # Safety
///
/// The arguments must be valid for this call.
pub(super) unsafe fn futex(
    word: *mut u32,
    op: c_int,
    expected: u32,
    time: *const timespec,
) -> Option<c_long> {
    // The timeout of `FUTEX_WAIT` is relative, and that of `FUTEX_WAIT_BITSET` is absolute.
    let from = match (now()?, op & !libc::FUTEX_PRIVATE_FLAG) {
        (now, libc::FUTEX_WAIT) => now,
        (_, libc::FUTEX_WAIT_BITSET) => Duration::ZERO,
        _ => return None,
    };

    // Other runs can hold a global lock, such as that of standard output. This must not change the run, so a wait for a
    // lock first takes up to 100 ms of real time.
    if expected == CONTENDED && time.is_null() {
        let op = libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG;
        let brief = timespec { tv_sec: 0, tv_nsec: 100_000_000 };
        let result = real!(
            c"syscall" as unsafe extern "C" fn(c_long, ...) -> c_long,
            libc::SYS_futex,
            word,
            op,
            expected,
            &raw const brief
        );
        if result == 0 || std::io::Error::last_os_error().raw_os_error() != Some(libc::ETIMEDOUT) {
            return Some(0);
        }
    }

    // SAFETY: The word of a futex is aligned, is accessed only atomically, and outlives the wait. The time can be null.
    let (word, time) = unsafe { (AtomicU32::from_ptr(word), time.as_ref()) };

    // Wait in virtual time until the word changes. Locks and channels change it before they wake a thread.
    let deadline = time.map(|time| from.saturating_add(duration(time)));
    let has_changed = || word.load(Ordering::Relaxed) != expected;
    let was_woken = wait(deadline, Some(&has_changed));
    if was_woken {
        return Some(0);
    }
    set_errno(libc::ETIMEDOUT);
    Some(-1)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn nanosleep(time: *const timespec, left: *mut timespec) -> c_int {
    if now().is_none() {
        return real!(
            c"nanosleep" as unsafe extern "C" fn(*const timespec, *mut timespec) -> c_int,
            time,
            left
        );
    }
    // SAFETY: Both functions have the same contract for these arguments.
    unsafe { clock_nanosleep(libc::CLOCK_MONOTONIC, 0, time, left) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_nanosleep(
    clock: c_int,
    flags: c_int,
    time: *const timespec,
    left: *mut timespec,
) -> c_int {
    type Real = unsafe extern "C" fn(c_int, c_int, *const timespec, *mut timespec) -> c_int;
    let Some(now) = now().filter(|_| clock == libc::CLOCK_MONOTONIC) else {
        return real!(c"clock_nanosleep" as Real, clock, flags, time, left);
    };
    let from = if flags & libc::TIMER_ABSTIME == 0 { now } else { Duration::ZERO };
    // SAFETY: The caller passes a valid time.
    wait(Some(from.saturating_add(duration(unsafe { &*time }))), None);
    0
}

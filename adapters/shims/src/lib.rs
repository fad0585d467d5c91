//! Gives code inside a simulation virtual clocks and seeded random numbers, and keeps it from leaving the simulation.
//!
//! `Instant`, `SystemTime`, `HashMap` and `rand` ask the C library. This crate defines functions with the same names,
//! which the linker prefers. Only a thread that is [`inside`] a simulation gets other answers. Every other call goes
//! to the C library unchanged.
//!
//! This needs Linux with glibc, on x86-64 or AArch64. Elsewhere, nothing is replaced; see [`are_linked`].

#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    target_pointer_width = "64",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(target_feature = "crt-static"),
))]
mod glibc;

use std::cell::Cell;
use std::time::Duration;

/// What the C library answers inside a simulation.
#[derive(Clone, Copy, Debug, Default)]
pub struct Virtual {
    /// The monotonic clock.
    pub monotonic: Duration,
    /// The wall clock, since 1970.
    pub wall: Duration,
    /// The seed of all random bytes.
    pub seed: u64,
}

/// An attempt to leave the simulation. The call fails with `EPERM`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Escape {
    /// Starting a thread.
    Thread,
    /// Creating a socket, or resolving a name.
    Socket,
    /// Opening a file for writing, or changing a directory.
    File,
    /// Starting a child process.
    Process,
}

/// Why a [helper thread](adopt) cannot continue.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Wait {
    /// When the wait ends, by the monotonic clock.
    pub until: Option<Duration>,
    /// Whether another thread can end it earlier.
    pub is_for_others: bool,
    /// Whether the thread has only found that its last wait has not ended.
    pub is_repeated: bool,
}

/// Lets the rest of the simulation run. It returns the new clocks, at any time.
pub type Pause = fn(Wait) -> Virtual;

// Constant and without destructors, so that they work at any time in the life of a thread, and never allocate.
thread_local! {
    static CURRENT: Cell<Option<Virtual>> = const { Cell::new(None) };
    static ESCAPE: Cell<Option<Escape>> = const { Cell::new(None) };
    static MAY_START_THREAD: Cell<bool> = const { Cell::new(false) };
    static PAUSE: Cell<Option<Pause>> = const { Cell::new(None) };
    static PRINT: Cell<fn(&[u8])> = const { Cell::new(|_| ()) };
}

/// Passes what this thread writes to standard output inside a simulation to a function.
pub fn print_with(print: fn(&[u8])) {
    PRINT.set(print);
}

/// Lets this thread start one more thread, which must call [`adopt`].
pub fn allow_thread() {
    MAY_START_THREAD.set(true);
}

/// Moves this thread into a simulation. It calls `pause` when it would sleep or wait for another thread.
pub fn adopt(answers: Virtual, pause: Pause) {
    CURRENT.set(Some(answers));
    PAUSE.set(Some(pause));
}

/// Takes an adopted thread out of the simulation. Returns its first attempt to leave.
pub fn release() -> Option<Escape> {
    CURRENT.set(None);
    ESCAPE.take()
}

/// Runs code inside a simulation. Also returns its first attempt to leave.
pub fn inside<R>(answers: Virtual, code: impl FnOnce() -> R) -> (R, Option<Escape>) {
    struct Restore(Option<Virtual>);
    impl Drop for Restore {
        fn drop(&mut self) {
            CURRENT.set(self.0);
        }
    }
    let _restore = Restore(CURRENT.replace(Some(answers)));
    ESCAPE.set(None);
    (code(), ESCAPE.take())
}

/// Whether the standard library really calls the replacements in this program.
#[allow(clippy::disallowed_methods, clippy::disallowed_types)] // the clock is the test
pub fn are_linked() -> bool {
    inside(Virtual::default(), std::time::SystemTime::now).0 == std::time::UNIX_EPOCH
}

#[cfg(all(test, target_os = "linux", target_env = "gnu"))]
#[allow(clippy::disallowed_methods, clippy::disallowed_types)] // they are what is tested
mod tests {
    use super::*;
    use std::hash::{BuildHasher, RandomState};
    use std::time::{Instant, SystemTime, UNIX_EPOCH};

    #[test]
    fn clocks_are_virtual_only_inside() {
        let at = |seconds| {
            let time = Duration::from_secs(seconds);
            let clocks = || (Instant::now(), SystemTime::now());
            inside(Virtual { monotonic: time, wall: time * 2, seed: 0 }, clocks).0
        };
        assert_eq!(at(5).0 - at(2).0, Duration::from_secs(3));
        assert_eq!(at(5).1, UNIX_EPOCH + Duration::from_secs(10));
        assert!(are_linked());
        assert!(std::panic::catch_unwind(|| inside(Virtual::default(), || panic!())).is_err());
        assert!(SystemTime::now() > UNIX_EPOCH + Duration::from_secs(1_700_000_000));
    }

    #[test]
    fn the_seed_decides_hashes_only_inside() {
        let hash = || RandomState::new().hash_one(1);
        let on_new_thread = |seed: Option<u64>| {
            let seeded = move |seed| inside(Virtual { seed, ..Virtual::default() }, hash).0;
            std::thread::spawn(move || seed.map_or_else(hash, seeded)).join().unwrap()
        };
        assert_eq!(on_new_thread(Some(1)), on_new_thread(Some(1)));
        assert_ne!(on_new_thread(Some(1)), on_new_thread(Some(2)));
        assert_ne!(on_new_thread(None), on_new_thread(None));
    }

    #[test]
    fn threads_sockets_and_writing_are_refused_only_inside() {
        let write = || std::fs::File::options().write(true).open("/dev/null").is_ok();
        let attempts: [(fn() -> bool, Escape); 3] = [
            (|| std::thread::Builder::new().spawn(|| ()).is_ok(), Escape::Thread),
            (|| std::net::UdpSocket::bind("127.0.0.1:0").is_ok(), Escape::Socket),
            (write, Escape::File),
        ];
        for (succeeds, escape) in attempts {
            assert_eq!(inside(Virtual::default(), succeeds), (false, Some(escape)));
            assert!(succeeds());
        }
        let read = || std::fs::File::open("/dev/null").is_ok();
        assert_eq!(inside(Virtual::default(), read), (true, None));
    }
}

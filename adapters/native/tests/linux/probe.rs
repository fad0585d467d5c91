//! Makes raw system calls for the sequences and prints their results.
//!
//! These helpers take any address, because the sequences pass bad ones on purpose. Each sequence has
//! its own process. Most structures of the kernel appear as arrays of integers with the same layout.

pub use libc::*;
pub use std::ffi::{CStr, CString};
pub use std::sync::atomic::{AtomicI64, AtomicU32, Ordering::SeqCst};

/// The null pointer.
pub const NULL: i64 = 0;
/// An address below every mapping.
pub const UNMAPPED: i64 = 0x1000;
/// A descriptor that no sequence opens.
pub const CLOSED: i64 = 900;
/// A bit that is not a flag of the calls that receive it.
pub const BAD_FLAG: i32 = 0x1000_0000;
/// The size of a page in bytes.
pub const PAGE: i64 = 4096;
/// One millisecond in nanoseconds.
pub const MS: i64 = 1_000_000;
/// The protection of ordinary memory.
pub const READ_WRITE: i32 = PROT_READ | PROT_WRITE;

/// A value that fits into a register of a system call.
pub trait Argument {
    /// Returns the number, or the address of a reference.
    fn register(self) -> i64;
}

macro_rules! integer_arguments {
    ($($integer:ty),*) => {$(
        impl Argument for $integer {
            fn register(self) -> i64 {
                self as i64
            }
        }
    )*};
}
integer_arguments!(i32, u32, i64, u64, usize);

impl<T: ?Sized> Argument for &T {
    fn register(self) -> i64 {
        std::ptr::from_ref(self).expose_provenance() as i64
    }
}

impl<T: ?Sized> Argument for &mut T {
    fn register(self) -> i64 {
        std::ptr::from_mut(self).expose_provenance() as i64
    }
}

/// Makes a system call. Returns its result, or the negative error number.
pub fn call(number: i64, arguments: &[i64]) -> i64 {
    let [a, b, c, d, e, f] = std::array::from_fn(|i| arguments.get(i).copied().unwrap_or(0));
    // SAFETY: a sequence passes buffers of its own, or addresses that the kernel rejects.
    match unsafe { syscall(number, a, b, c, d, e, f) } {
        -1 => -i64::from(std::io::Error::last_os_error().raw_os_error().unwrap()),
        result => result,
    }
}

/// Makes a system call and prints nothing.
macro_rules! raw {
    ($call:ident $(, $argument:expr)* $(,)?) => {
        call($call, &[$(Argument::register($argument)),*])
    };
}

/// Makes a system call and prints it with its result.
macro_rules! show {
    ($($call:tt)*) => { report(stringify!($($call)*), raw!($($call)*), outcome) };
}

/// Like `show!`, but prints `ok` for any success, because ids and addresses differ between runs.
macro_rules! check {
    ($($call:tt)*) => { report(stringify!($($call)*), raw!($($call)*), success) };
}

/// Makes a system call that prepares a later one, and prints it only if it fails.
macro_rules! must {
    ($($call:tt)*) => { report_failure(stringify!($($call)*), raw!($($call)*)) };
}

/// Prints expressions with their values.
macro_rules! observe {
    ($($value:expr),+ $(,)?) => {{
        $(say(&format!("{} = {:?}", stringify!($value), $value));)+
    }};
}

/// Defines functions and lists them in `ALL` with their paths.
macro_rules! sequences {
    ($(fn $name:ident() $body:block)*) => {
        $(fn $name() $body)*
        pub const ALL: &[(&str, fn())] =
            &[$((concat!(module_path!(), "::", stringify!($name)), $name)),*];
    };
}
pub(crate) use {check, must, observe, raw, sequences, show};

/// Prints a line without a buffer or a lock, so that children and signal handlers can print too.
pub fn say(line: &str) {
    let line = format!("{line}\n");
    while raw!(SYS_write, 1, line.as_str(), line.len()) == -i64::from(EINTR) {}
}

/// Returns the result as a number, or the name of the error.
pub fn outcome(result: i64) -> String {
    macro_rules! names {
        ($($name:ident)*) => { [$(($name, stringify!($name))),*] };
    }
    let names = names! {
        EPERM ENOENT ESRCH EINTR EIO ENXIO E2BIG ENOEXEC EBADF ECHILD EAGAIN ENOMEM EACCES EFAULT
        EBUSY EEXIST ENODEV ENOTDIR EISDIR EINVAL EMFILE ENOTTY EFBIG ENOSPC ESPIPE EPIPE ERANGE
        EDEADLK ENAMETOOLONG ENOSYS ENOTEMPTY ELOOP EOVERFLOW ENOTSOCK EMSGSIZE EOPNOTSUPP
        ECONNRESET ETIMEDOUT EPROTONOSUPPORT EADDRINUSE EAFNOSUPPORT ECONNABORTED ECONNREFUSED
        EDESTADDRREQ EDOM EINPROGRESS EISCONN ENOPROTOOPT ENOTCONN EPROTOTYPE
    };
    let name = names.iter().find(|(number, _)| -i64::from(*number) == result);
    name.map_or_else(|| result.to_string(), |(_, name)| name.to_string())
}

/// Returns `ok`, or the name of the error.
pub fn success(result: i64) -> String {
    if result < 0 { outcome(result) } else { "ok".into() }
}

/// Prints a call on one line and returns its result.
pub fn report(call: &str, result: i64, describe: fn(i64) -> String) -> i64 {
    let words: Vec<_> = call.trim_start_matches("SYS_").split_whitespace().collect();
    say(&format!("{} -> {}", words.join(" "), describe(result)));
    result
}

/// Prints a call if it failed, and returns its result.
pub fn report_failure(call: &str, result: i64) -> i64 {
    if result < 0 { report(call, result, outcome) } else { result }
}

/// Returns the bytes before the first zero as text.
pub fn text(bytes: &[u8]) -> String {
    bytes.split(|byte| *byte == 0).next().unwrap().escape_ascii().to_string()
}

/// Writes text and prints the result.
pub fn put(fd: i64, text: &str) {
    report(&format!("write {text:?}"), raw!(SYS_write, fd, text, text.len()), outcome);
}

/// Writes one byte and prints only a failure.
pub fn poke(fd: i64) {
    must!(SYS_write, fd, b"x", 1);
}

/// Waits for one byte or the end of the file, and prints only a failure.
pub fn await_byte(fd: i64) {
    must!(SYS_read, fd, &mut [0u8], 1);
}

/// Reads at most `length` bytes and prints them.
pub fn get(fd: i64, length: usize) {
    let mut bytes = vec![0u8; length];
    let result = raw!(SYS_read, fd, &mut bytes[..], length);
    bytes.truncate(result.max(0) as usize);
    say(&format!("read {length} -> {} \"{}\"", outcome(result), bytes.escape_ascii()));
}

/// Opens a path. A new file has the mode 644.
pub fn open(path: &CStr, flags: i32) -> i64 {
    must!(SYS_openat, AT_FDCWD, path, flags, 0o644)
}

/// Closes a descriptor.
pub fn close(fd: i64) {
    must!(SYS_close, fd);
}

/// Creates a file with this content, open for reading and writing at offset 0.
pub fn file(path: &CStr, content: &str) -> i64 {
    let fd = open(path, O_RDWR | O_CREAT | O_TRUNC);
    must!(SYS_pwrite64, fd, content, content.len(), 0);
    fd
}

/// Creates a directory and opens it.
pub fn directory(path: &CStr) -> i64 {
    must!(SYS_mkdir, path, 0o755);
    open(path, O_RDONLY | O_DIRECTORY)
}

/// Prints the start of a file.
pub fn content(path: &CStr) {
    let fd = open(path, O_RDONLY);
    get(fd, 100);
    close(fd);
}

/// Returns the status of an open file.
pub fn status(fd: i64) -> stat {
    let mut status = blank_status();
    must!(SYS_fstat, fd, &mut status);
    status
}

/// Returns a buffer for the `stat` calls.
pub fn blank_status() -> stat {
    // SAFETY: the structure contains only integers.
    unsafe { std::mem::zeroed() }
}

/// Returns the reading and the writing end of a new pipe.
pub fn pipe(flags: i32) -> (i64, i64) {
    let mut ends = [-1i32; 2];
    must!(SYS_pipe2, &mut ends, flags);
    (ends[0].into(), ends[1].into())
}

/// Returns two connected Unix sockets.
pub fn pair(kind: i32) -> (i64, i64) {
    let mut ends = [-1i32; 2];
    must!(SYS_socketpair, AF_UNIX, kind, 0, &mut ends);
    (ends[0].into(), ends[1].into())
}

/// Returns an entry for `poll`.
pub fn watch(fd: i64, events: i16) -> pollfd {
    pollfd { fd: fd as i32, events, revents: 0 }
}

/// Prints the events that `poll` reports now.
pub fn ready(fd: i64) {
    let mut entry = watch(fd, POLLIN | POLLOUT | POLLRDHUP);
    must!(SYS_poll, &mut entry, 1, 0);
    say(&format!("ready: {:#x}", entry.revents));
}

/// Returns an `iovec`.
pub fn part(start: impl Argument, length: i64) -> [i64; 2] {
    [start.register(), length]
}

/// Maps pages of a file, or anonymous pages if `fd` is -1.
pub fn map(pages: i64, protection: i32, flags: i32, fd: i64) -> i64 {
    let flags = if fd == -1 { flags | MAP_ANONYMOUS } else { flags };
    must!(SYS_mmap, NULL, pages * PAGE, protection, flags, fd, 0)
}

/// Returns the address of a read-only page of zeros.
pub fn read_only() -> i64 {
    map(1, PROT_READ, MAP_PRIVATE, -1)
}

/// Returns the address of `length` writable bytes that an inaccessible page follows.
pub fn edge(length: i64) -> i64 {
    let start = map(2, READ_WRITE, MAP_PRIVATE, -1);
    must!(SYS_mprotect, start + PAGE, PAGE, PROT_NONE);
    start + PAGE - length
}

/// Reads mapped memory as text.
pub fn load(address: i64, length: i64) -> String {
    // SAFETY: the sequence has mapped these bytes.
    let byte = |at| unsafe { (at as *const u8).read_volatile() };
    (address..address + length).map(byte).collect::<Vec<_>>().escape_ascii().to_string()
}

/// Writes text to mapped memory.
pub fn store(address: i64, text: &str) {
    for (at, byte) in (address..).zip(text.bytes()) {
        // SAFETY: the sequence has mapped these bytes, and no reference points to them.
        unsafe { (at as *mut u8).write_volatile(byte) };
    }
}

/// Returns a `timespec` of this many nanoseconds.
pub fn span(nanoseconds: i64) -> [i64; 2] {
    [nanoseconds / (1000 * MS), nanoseconds % (1000 * MS)]
}

/// Returns an `itimerspec` that expires once.
pub fn once(nanoseconds: i64) -> [i64; 4] {
    let [seconds, rest] = span(nanoseconds);
    [0, 0, seconds, rest]
}

/// Reads a clock in nanoseconds with a system call.
pub fn now(clock: i32) -> i64 {
    let mut time = [0i64; 2];
    must!(SYS_clock_gettime, clock, &mut time);
    time[0] * 1000 * MS + time[1]
}

/// Reads a clock in nanoseconds through the C library, which may avoid the system call.
pub fn library_now(clock: i32) -> i64 {
    let mut time = timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is valid.
    unsafe { clock_gettime(clock, &mut time) };
    time.tv_sec * 1000 * MS + time.tv_nsec
}

/// Sleeps for some milliseconds.
pub fn nap(milliseconds: i64) {
    must!(SYS_nanosleep, &span(milliseconds * MS), NULL);
}

/// Prints whether the action takes at least this many milliseconds.
pub fn takes<T>(milliseconds: i64, action: impl FnOnce() -> T) {
    let start = now(CLOCK_MONOTONIC);
    action();
    let passed = now(CLOCK_MONOTONIC) - start >= milliseconds * MS;
    say(&format!("at least {milliseconds} ms passed: {passed}"));
}

/// Starts a thread.
pub fn thread<T: Send + 'static>(
    action: impl FnOnce() -> T + Send + 'static,
) -> std::thread::JoinHandle<T> {
    std::thread::Builder::new().spawn(action).unwrap()
}

/// Runs the action in a thread after 10 ms, when the caller most likely waits for it.
/// The output must be the same if the action comes first.
pub fn later<T>(action: impl FnOnce() -> T + Send + 'static) {
    thread(|| {
        nap(10);
        action();
    });
}

/// Returns the id of this process.
pub fn pid() -> i64 {
    raw!(SYS_getpid)
}

/// Ends this process.
pub fn quit(code: i32) {
    raw!(SYS_exit_group, code);
}

/// Runs the action in a child process, which then exits with 0. Returns the id of the child.
pub fn fork<T>(action: impl FnOnce() -> T) -> i64 {
    // SAFETY: the sequences fork only while they have one thread.
    let child = unsafe { libc::fork() };
    // The id -1 would make a later `kill` signal every process.
    assert!(child >= 0, "fork failed");
    if child == 0 {
        let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(action));
        quit(if result.is_ok() { 0 } else { 101 });
    }
    child.into()
}

/// Waits for a child and prints how it ended.
pub fn reap(child: i64) {
    let mut status = -1i32;
    let found = must!(SYS_wait4, child, &mut status, 0, NULL) == child;
    let (code, signal) = (WEXITSTATUS(status), WTERMSIG(status));
    say(&format!("child found: {found}, exit code {code}, signal {signal}"));
}

/// Runs the action in a child process and prints how the child ended.
pub fn in_child<T>(action: impl FnOnce() -> T) {
    reap(fork(action));
}

/// Returns the path of the test's executable.
pub fn executable() -> CString {
    CString::new(std::env::current_exe().unwrap().into_os_string().into_encoded_bytes()).unwrap()
}

/// Returns the signal set with these signals.
pub fn set(signals: &[i32]) -> u64 {
    signals.iter().map(|signal| 1 << (signal - 1)).sum()
}

/// Blocks signals in this thread.
pub fn block(signals: &[i32]) {
    must!(SYS_rt_sigprocmask, SIG_BLOCK, &set(signals), NULL, 8);
}

/// Unblocks signals in this thread.
pub fn unblock(signals: &[i32]) {
    must!(SYS_rt_sigprocmask, SIG_UNBLOCK, &set(signals), NULL, 8);
}

/// Returns whether this thread blocks the signal.
pub fn blocked(signal: i32) -> bool {
    let mut mask = 0u64;
    must!(SYS_rt_sigprocmask, SIG_BLOCK, NULL, &mut mask, 8);
    mask & set(&[signal]) != 0
}

/// Returns the set of pending signals.
pub fn pending() -> u64 {
    let mut signals = 0u64;
    must!(SYS_rt_sigpending, &mut signals, 8);
    signals
}

/// Sends a signal to this process.
pub fn raise(signal: i32) {
    must!(SYS_kill, pid(), signal);
}

/// A `siginfo_t`: the number is at index 0, the code at 2, the sender at 4, the value or status at 6.
pub type Info = [i32; 32];

/// Sets the action of a signal: `SIG_DFL`, `SIG_IGN` or the address of a handler.
fn install(signal: i32, handler: usize, flags: i32, mask: &[i32]) {
    // SAFETY: zeros are a valid action, and `handler` is valid for these flags.
    let result = unsafe {
        let mut action: sigaction = std::mem::zeroed();
        action.sa_sigaction = handler;
        action.sa_flags = flags;
        for signal in mask {
            sigaddset(&mut action.sa_mask, *signal);
        }
        sigaction(signal, &action, std::ptr::null_mut())
    };
    assert_eq!(result, 0, "sigaction failed");
}

/// Ignores a signal.
pub fn ignore(signal: i32) {
    install(signal, SIG_IGN, 0, &[]);
}

/// Gives a signal its default action.
pub fn reset(signal: i32) {
    install(signal, SIG_DFL, 0, &[]);
}

/// Installs a handler, which runs with the signals in `mask` blocked.
pub fn handle(signal: i32, flags: i32, mask: &[i32], handler: extern "C" fn(i32, &Info)) {
    install(signal, handler as usize, flags | SA_SIGINFO, mask);
}

/// Returns the action of a signal as `default`, `ignored` or `handled`.
pub fn disposition(signal: i32) -> &'static str {
    let mut action = [0usize; 4];
    must!(SYS_rt_sigaction, signal, NULL, &mut action, 8);
    ["default", "ignored", "handled"][action[0].min(2)]
}

static CAUGHT: AtomicU32 = AtomicU32::new(0);

/// Installs a handler that counts its runs for `caught`.
pub fn catch(signal: i32, flags: i32) {
    extern "C" fn count(_: i32) {
        CAUGHT.fetch_add(1, SeqCst);
    }
    install(signal, count as extern "C" fn(i32) as usize, flags, &[]);
}

/// Returns how often a handler from `catch` has run.
pub fn caught() -> u32 {
    CAUGHT.load(SeqCst)
}

/// Runs the action while SIGALRM arrives every 5 ms. A single signal could arrive too early.
pub fn interrupted<T>(flags: i32, action: impl FnOnce() -> T) {
    catch(SIGALRM, flags);
    must!(SYS_setitimer, ITIMER_REAL, &[0i64, 5000, 0, 5000], NULL);
    action();
    must!(SYS_setitimer, ITIMER_REAL, &[0i64; 4], NULL);
}

/// Returns the time stamp counter of the processor.
pub fn counter() -> u64 {
    // SAFETY: Each processor for x86-64 has this instruction.
    unsafe { std::arch::x86_64::_rdtsc() }
}

/// Returns the random bytes that the kernel gives a program at its start.
pub fn first_random_bytes() -> [u8; 16] {
    // SAFETY: This entry of the auxiliary vector is the address of 16 bytes.
    unsafe { *(getauxval(AT_RANDOM) as *const [u8; 16]) }
}

/// Counts up to a limit. No register changes, apart from the flags of a comparison.
pub fn count_in_memory(count: &AtomicI64, limit: i64) {
    // SAFETY: The loop touches only `count`, which no other thread uses.
    unsafe {
        std::arch::asm!("2: inc qword ptr [{0}]", "cmp [{0}], {1}", "jl 2b", in(reg) count.as_ptr(), in(reg) limit);
    }
}

/// Returns the IPv4 interfaces from the C library, which asks netlink(7).
pub fn library_interfaces() -> Vec<(String, [u8; 4])> {
    let (mut next, mut all) = (std::ptr::null_mut(), Vec::new());
    // SAFETY: The library returns a valid list, which is never freed. Each address has at least 16 bytes.
    unsafe {
        assert_eq!(getifaddrs(&mut next), 0);
        while let Some(entry) = next.as_ref() {
            let address = entry.ifa_addr.cast::<sockaddr_in>().as_ref();
            if let Some(address) = address.filter(|it| i32::from(it.sin_family) == AF_INET) {
                all.push((
                    text(CStr::from_ptr(entry.ifa_name).to_bytes()),
                    address.sin_addr.s_addr.to_ne_bytes(),
                ));
            }
            next = entry.ifa_next;
        }
    }
    all
}

/// Returns the address of a robust mutex in shared memory.
pub fn new_robust_mutex() -> i64 {
    let page = map(1, READ_WRITE, MAP_SHARED, -1);
    let attributes = (page + 128) as *mut pthread_mutexattr_t;
    // SAFETY: both lie in the new page.
    unsafe {
        pthread_mutexattr_init(attributes);
        pthread_mutexattr_setpshared(attributes, PTHREAD_PROCESS_SHARED);
        pthread_mutexattr_setrobust(attributes, PTHREAD_MUTEX_ROBUST);
        pthread_mutex_init(page as _, attributes);
    }
    page
}

/// Returns 0 or the number of the error.
pub fn lock_mutex(mutex: i64) -> i32 {
    // SAFETY: the address comes from `new_robust_mutex`.
    unsafe { pthread_mutex_lock(mutex as _) }
}

//! The system calls, with one file for each group. A call that is not listed here is refused, and never executed.
//!
//! Each call follows its manual page. `tests/linux` compares them with the real kernel.

mod descriptors;
mod epoll;
mod events;
mod exec;
mod futex;
mod locks;
mod memory;
mod names;
mod open;
mod poll;
mod processes;
mod segments;
mod signals;
mod sockets;
mod status;
mod storage;
mod system;
mod time;
mod timers;
mod transfer;

use crate::kernel::{Kernel, Result};
use crate::real::{Registers, USER};
use libc::*;
use syscalls::Sysno as Call;
use time::Unit;
use transfer::Buffers;

/// The descriptor that stands for the current directory.
const HERE: u64 = AT_FDCWD as u64;

/// Whether an argument has one of these flags.
fn has(argument: u64, flags: c_int) -> bool {
    argument as c_int & flags != 0
}

impl Kernel {
    /// Tries the call at which the current thread rests.
    pub fn call(&mut self) -> Result {
        let Registers { orig_rax, rdi: a, rsi: b, rdx: c, r10: d, r8: e, r9: f, .. } =
            self.thread().registers;
        let Some(call) = Call::new(orig_rax as usize) else {
            return Err(self.not_simulated(&format!("number {orig_rax}")));
        };
        let (one, list) = (Buffers::One(b, c), Buffers::List(b, c));
        let flag = |flags: c_int| flags as u64;
        match call {
            // Reading and writing
            Call::read => self.read(a, one, None),
            Call::readv => self.read(a, list, None),
            Call::pread64 => self.read(a, one, Some(d)),
            Call::preadv => self.read(a, list, Some(d)),
            Call::write => self.write(a, one, None, 0),
            Call::writev => self.write(a, list, None, 0),
            Call::pwrite64 => self.write(a, one, Some(d), 0),
            Call::pwritev => self.write(a, list, Some(d), 0),
            Call::preadv2 if f as c_int & !RWF_HIPRI != 0 => Err(EOPNOTSUPP),
            Call::preadv2 => self.read(a, list, (d as i64 != -1).then_some(d)),
            Call::pwritev2 => self.write(a, list, (d as i64 != -1).then_some(d), f as c_int),
            Call::sendfile => self.sendfile(a, b, c, d),
            Call::lseek => self.lseek(a, b as i64, c as c_int),

            // Descriptors
            Call::close => self.close(a),
            Call::close_range => self.close_range(a as u32, b as u32, c as u32),
            Call::dup => self.dup(a, 0, false),
            Call::dup2 if a as c_int == b as c_int => self.any_description(a).map(|_| b as i64),
            Call::dup2 => self.dup3(a, b, 0),
            Call::dup3 => self.dup3(a, b, c),
            Call::fcntl => self.fcntl(a, b as c_int, c),
            Call::ioctl => self.ioctl(a, u64::from(b as u32), c),
            Call::flock => self.flock(a, b as c_int),
            Call::pipe => self.pipe(a, 0),
            Call::pipe2 => self.pipe(a, b as c_int),
            Call::eventfd => self.eventfd(a as u32, 0),
            Call::eventfd2 => self.eventfd(a as u32, b as c_int),
            Call::signalfd => self.signalfd(a, b, c, 0),
            Call::signalfd4 => self.signalfd(a, b, c, d as c_int),

            // Sockets
            Call::socket => self.socket([a, b, c].map(|it| it as c_int)),
            Call::socketpair => self.socketpair([a, b, c].map(|it| it as c_int), d),
            Call::bind => self.bind(a, [b, c]),
            Call::listen => self.listen(a),
            Call::accept => self.accept(a, [b, c], 0),
            Call::accept4 => self.accept(a, [b, c], d as c_int),
            Call::connect => self.connect(a, [b, c]),
            Call::shutdown => self.shutdown(a, b as c_int),
            Call::getsockname => self.getsockname(a, [b, c]),
            Call::getpeername => self.getpeername(a, [b, c]),
            Call::getsockopt => self.getsockopt(a, (b as c_int, c as c_int), d, e),
            Call::setsockopt => self.setsockopt(a, (b as c_int, c as c_int), d, e as c_int),
            Call::sendto => self.sendto(a, one, d as c_int, [e, f]),
            Call::sendmsg => self.sendmsg(a, b, c as c_int),
            Call::sendmmsg => self.each_message([a, b, c, d], Kernel::sendmsg),
            Call::recvfrom => self.recvfrom(a, one, d as c_int, [e, f]),
            Call::recvmsg => self.recvmsg(a, b, c as c_int),
            Call::recvmmsg => self.each_message([a, b, c, d], Kernel::recvmsg),

            // Waiting for descriptors
            Call::poll => self.poll(a, b as u32, time::milliseconds(c)),
            Call::ppoll => self.ppoll(a, b as u32, c, [d, e]),
            Call::select => self.select(a as c_int, [b, c, d], (e, Unit::Micro), 0),
            Call::pselect6 => self.select(a as c_int, [b, c, d], (e, Unit::Nano), f),
            Call::epoll_create if a as c_int <= 0 => Err(EINVAL),
            Call::epoll_create => self.epoll_create(0),
            Call::epoll_create1 => self.epoll_create(a as c_int),
            Call::epoll_ctl => self.epoll_ctl(a, b as c_int, c, d),
            Call::epoll_wait => self.epoll_wait(a, (b, c as c_int), time::milliseconds(d), [0; 2]),
            Call::epoll_pwait => self.epoll_wait(a, (b, c as c_int), time::milliseconds(d), [e, f]),
            Call::epoll_pwait2 => {
                self.epoll_wait(a, (b, c as c_int), self.timeout(d, Unit::Nano)?, [e, f])
            }

            // Files
            Call::open => self.openat(HERE, a, b as c_int, c),
            Call::openat => self.openat(a, b, c as c_int, d),
            Call::creat => self.openat(HERE, a, O_CREAT | O_WRONLY | O_TRUNC, b),
            Call::stat => self.fstatat(HERE, a, b, 0),
            Call::lstat => self.fstatat(HERE, a, b, flag(AT_SYMLINK_NOFOLLOW)),
            Call::fstat => self.fstat(a, b),
            Call::newfstatat => self.fstatat(a, b, c, d),
            Call::statx if (d as i32) < 0 => Err(EINVAL),
            Call::statx => self.statx(a, b, c, e),
            Call::statfs => {
                self.find(HERE, a, true)?.entry.ok_or(ENOENT).and_then(|_| self.statfs(b))
            }
            Call::fstatfs => self.any_description(a).and_then(|_| self.statfs(b)),
            Call::access => self.access(HERE, a, b, 0),
            Call::faccessat => self.access(a, b, c, 0),
            Call::faccessat2 => self.access(a, b, c, d),
            Call::chmod => self.chmod(HERE, Some(a), b),
            Call::fchmod => self.chmod(a, None, b),
            Call::fchmodat => self.chmod(a, Some(b), c),
            Call::chown => self.chown([HERE, a, 0], [b, c]),
            Call::lchown => self.chown([HERE, a, flag(AT_SYMLINK_NOFOLLOW)], [b, c]),
            Call::fchown => self.chown([a, 0, flag(AT_EMPTY_PATH)], [b, c]),
            Call::fchownat => self.chown([a, b, e], [c, d]),
            // As on a file system without extended attributes.
            Call::getxattr
            | Call::lgetxattr
            | Call::fgetxattr
            | Call::listxattr
            | Call::llistxattr
            | Call::flistxattr
            | Call::setxattr
            | Call::lsetxattr
            | Call::fsetxattr => Err(EOPNOTSUPP),
            Call::readahead => self.description(a).map(|_| 0),
            Call::utimensat => self.utimensat(a, b, c, d),
            Call::umask => {
                Ok(std::mem::replace(&mut self.process().umask, a as u32 & 0o777).into())
            }
            Call::truncate => self.truncate(a, b as i64),
            Call::ftruncate => self.ftruncate(a, b as i64),
            Call::fallocate => self.fallocate(a, b as c_int, c as i64, d as i64),
            Call::fsync | Call::fdatasync => self.fsync(a),
            Call::sync => self.sync(),
            Call::syncfs => self.description(a).and_then(|_| self.sync()),
            Call::sync_file_range => self.sync_file_range(a, b as i64, c as i64, d as u32),
            Call::fadvise64 => self.fadvise(a, c as i64, d as u32),

            // Names
            Call::mkdir => self.mkdirat(HERE, a, b),
            Call::mkdirat => self.mkdirat(a, b, c),
            Call::unlink => self.unlinkat(HERE, a, 0),
            Call::rmdir => self.unlinkat(HERE, a, AT_REMOVEDIR),
            Call::unlinkat => self.unlinkat(a, b, c as c_int),
            Call::rename => self.renameat([HERE, a], [HERE, b], 0),
            Call::renameat => self.renameat([a, b], [c, d], 0),
            Call::renameat2 => self.renameat([a, b], [c, d], e as u32),
            Call::link => self.linkat([HERE, a], [HERE, b], 0),
            Call::linkat => self.linkat([a, b], [c, d], e as c_int),
            Call::symlink => self.symlinkat(a, [HERE, b]),
            Call::symlinkat => self.symlinkat(a, [b, c]),
            Call::readlink => self.readlinkat(HERE, a, b, c as c_int),
            Call::readlinkat => self.readlinkat(a, b, c, d as c_int),
            Call::getdents64 => self.getdents(a, b, c as u32),
            Call::getcwd => self.getcwd(a, b),
            Call::chdir => self.find(HERE, a, true).and_then(|found| self.chdir(found)),
            Call::fchdir => self.find_text(a, ".", true).and_then(|found| self.chdir(found)),

            // Memory
            Call::mmap => self.mmap([a, b, c, d, e, f]),
            Call::msync => self.msync(a, b, c as c_int),
            Call::madvise => self.madvise(a, b, c as c_int),
            Call::memfd_create => self.memfd_create(a, b as u32),
            Call::shmget => self.shmget(a as key_t, b, c),
            Call::shmat => self.shmat(a as u32 as usize, b, c),
            Call::shmdt => self.shmdt(a),
            Call::shmctl => self.shmctl(a as u32 as usize, b as c_int, c),
            Call::mlock | Call::munlock | Call::mlockall | Call::munlockall => Ok(0),

            // Time
            Call::clock_gettime => self.clock_gettime(a as c_int, b),
            Call::clock_getres => self.clock_getres(a as c_int, b),
            Call::gettimeofday => self.gettimeofday(a, b),
            Call::time => self.time(a),
            Call::nanosleep => self.sleep(CLOCK_MONOTONIC, 0, a, b),
            Call::clock_nanosleep => self.sleep(a as c_int, b, c, d),
            Call::alarm => self.alarm(a as u32),
            Call::setitimer => self.setitimer(a as c_int, Some(b), c),
            Call::getitimer => self.setitimer(a as c_int, None, b),
            Call::timer_create => self.timer_create(a as c_int, b, c),
            Call::timer_settime => self.timer_settime(a as i32, b, c, d),
            Call::timer_gettime => self.timer_gettime(a as i32, b),
            Call::timer_getoverrun => self.posix_timer(a as i32).map(|_| 0),
            Call::timer_delete => self.timer_delete(a as i32),
            Call::timerfd_create => self.timerfd_create(a as c_int, b as c_int),
            Call::timerfd_settime => self.timerfd_settime(a, b, c, d),
            Call::timerfd_gettime => self.timerfd_gettime(a, b),

            // Threads and processes
            Call::futex => self.futex([a, b, c, d, e, f]),
            Call::sched_yield => Ok(0),
            Call::clone => self.clone(a, b, [c, d], e),
            Call::fork => self.clone(flag(SIGCHLD), 0, [0; 2], 0),
            Call::vfork => self.clone(flag(SIGCHLD | CLONE_VM | CLONE_VFORK), 0, [0; 2], 0),
            Call::execve => self.execve(a, b, c),
            Call::exit => self.exit(a as u8),
            Call::exit_group => self.exit_group(a as u8),
            Call::wait4 => self.wait4(a as i32, b, c as c_int, d),
            Call::waitid => self.waitid((a as u32, b as i32), c, d as c_int),
            Call::set_tid_address => self.set_tid_address(a),
            Call::gettid => Ok(self.current.into()),
            Call::getpid => Ok(self.pid().into()),
            Call::getppid => Ok(self.process().parent.unwrap_or(1).into()),
            Call::getpgrp => Ok(self.process().group.into()),
            Call::getpgid | Call::getsid => self.process_named(a as i32).map(|it| it.group.into()),
            Call::setpgid => self.setpgid(a as i32, b as i32),
            Call::setsid => self.setpgid(0, 0).map(|_| self.pid().into()),

            // Signals
            Call::rt_sigaction => self.sigaction(a as c_int, b, d),
            Call::rt_sigprocmask => self.sigprocmask(a as c_int, b, c, d),
            Call::rt_sigpending => self.sigpending(a, b),
            Call::rt_sigsuspend => self.sigsuspend(a, b),
            Call::rt_sigtimedwait => self.sigtimedwait([a, d], b, c),
            Call::rt_sigreturn => self.sigreturn(),
            Call::pause => self.pause(),
            Call::kill => self.signal_processes(a as i32, b as c_int),
            Call::tkill => self.signal_thread(None, a as i32, b as c_int),
            Call::tgkill => self.signal_thread(Some(a as i32), b as i32, c as c_int),
            Call::rt_sigqueueinfo => self.sigqueue(a as i32, b as c_int, c),

            // The machine
            Call::getrandom => self.getrandom(a, b, c as u32),
            Call::uname => self.uname(a),
            Call::sysinfo => self.sysinfo(a),
            Call::getrusage => self.getrusage(a as c_int, b),
            Call::times => self.times(a),
            Call::getrlimit => self.prlimit(0, a as u32, None, Some(b)),
            Call::setrlimit => self.prlimit(0, a as u32, Some(b), None),
            Call::prlimit64 => {
                self.prlimit(a as i32, b as u32, (c != 0).then_some(c), (d != 0).then_some(d))
            }
            Call::prctl => self.prctl(a as c_int, b),
            Call::sched_getaffinity => self.sched_getaffinity(a as i32, b as u32, c),
            Call::getcpu => self.fill(&[a, b], 0),
            Call::getresuid | Call::getresgid => self.fill(&[a, b, c], USER),
            Call::getuid | Call::geteuid | Call::getgid | Call::getegid => Ok(USER.into()),
            Call::setuid | Call::setgid => system::keep_user(&[a]),
            Call::setreuid | Call::setregid => system::keep_user(&[a, b]),
            Call::setresuid | Call::setresgid => system::keep_user(&[a, b, c]),
            Call::sched_getparam => self.fill(&[b], 0),
            // The call returns 20 less the nice value.
            Call::getpriority => Ok(20),

            // Only one thread runs at a time, and there is only one user, so these have nothing to do.
            Call::getgroups
            | Call::membarrier
            | Call::sched_get_priority_max
            | Call::sched_get_priority_min
            | Call::sched_getscheduler
            | Call::sched_setaffinity
            | Call::sched_setscheduler
            | Call::set_robust_list
            | Call::setpriority => Ok(0),

            // Runtimes try these first, and then use another call. A report about them would only distract.
            Call::clone3 | Call::copy_file_range | Call::pidfd_open | Call::rseq | Call::splice => {
                Err(ENOSYS)
            }

            _ => Err(self.not_simulated(call.name())),
        }
    }
}

//! The table of system calls. It drives the dispatch, the log of calls, and `docs/catalogue/system-calls.md`.
//!
//! A row has the name of a call, its [arguments](super::arguments), its [support](super::Support) and its handler.

use super::Support::*;
use super::arguments::*;
use super::time::{Unit, milliseconds};
use super::transfer::Buffers::{List, One};
use super::{Call, Group};
use crate::abi::*;
use crate::kernel::user::{GROUPS, USERS};
use crate::kernel::{Kernel, Result, require};
use syscalls::Sysno;

// The notes that several calls share.
const FALLBACK: &str = "Programs then use an older call.";
const SEND: &str = "No `MSG_OOB`, `MSG_FASTOPEN` or broadcast. The only control data is \
    `SCM_RIGHTS`, on Unix connections.";
const RECEIVE: &str = "No `MSG_OOB` or error queue. The only control data is `SCM_RIGHTS`, and \
    `SCM_CREDENTIALS` with the real ids of the sender.";
const OPEN: &str = "`O_TMPFILE` gives `EOPNOTSUPP`, and `O_DIRECT` only checks the alignment. `O_PATH` cannot \
    open a symbolic link itself.";
const STAT: &str = "`ctime` and the birth time equal `mtime`. Holes count as blocks.";
const STATFS: &str =
    "Reports an ext4 of 64 GiB. At first half of it is free, and nothing during `full-disk`.";
const MODE: &str =
    "Write permission is checked only in a container image, and read permission is never checked.";
const IDS: &str = "Changes the ids of all threads.";
const NODE: &str = "Devices give `EPERM`.";
const CAPABILITIES: &str = "A process has Docker's default capabilities, or none.";
const FILE_IDS: &str = "New files belong to the effective ids.";
const ATTRIBUTES: &str = "The file system has no extended attributes.";
const CACHE: &str = "Reads from the simulated disk never wait.";
const SEGMENT: &str = "No huge pages. `SHM_EXEC` and `SHM_REMAP` have no effect.";
const SWAP: &str = "Swapping is not simulated.";
const OPTIONAL: &str = "Programs test for the feature, and run without it.";
const SLEEP: &str = "A relative sleep takes 1 ms longer, or up to 5 ms for repeated sleeps of at \
    most 0.1 ms. No clocks of CPU time.";
const CPU_TIMER: &str = "Only system calls and reads of the clock count as CPU time.";
const WAIT: &str = "Does not report a child's use of resources.";
const SESSION: &str = "A session is treated as a process group. Any change of group is allowed.";
const STOP: &str = "Only `SIGSTOP` stops a process. `SIGTSTP` without a handler is refused.";
const USAGE: &str = "Reports only the caller's own user time, which is virtual.";
const LIMIT: &str = "Only `RLIMIT_NOFILE` has an effect.";
const PRIORITY: &str = "The seed chooses which thread runs. Policies and priorities read as 0.";

pub const TABLE: &[Group] = table! {
    // The name of the kernel in the handlers.
    k;

    "Reading and writing" {
        read(fd: Fd, at: Filled, length: Size) Full => k.read(fd, One(at, length), None);
        readv(fd: Fd, at: FilledList, count: Size) Full => k.read(fd, List(at, count), None);
        pread64(fd: Fd, at: Filled, length: Size, offset: Size) Full
            => k.read(fd, One(at, length), Some(offset));
        preadv(fd: Fd, at: FilledList, count: Size, offset: Size) Full
            => k.read(fd, List(at, count), Some(offset));
        preadv2(fd: Fd, at: FilledList, count: Size, offset: Long, _high: Word, flags: Flags)
            Partial("Flags other than `RWF_HIPRI` give `EOPNOTSUPP`.")
            => {
                require(flags & !RWF_HIPRI == 0, EOPNOTSUPP)?;
                k.read(fd, List(at, count), (offset != -1).then_some(offset as u64))
            };
        write(fd: Fd, at: Data, length: Size) Full => k.write(fd, One(at, length), None, 0);
        writev(fd: Fd, at: DataList, count: Size) Full => k.write(fd, List(at, count), None, 0);
        pwrite64(fd: Fd, at: Data, length: Size, offset: Size) Full
            => k.write(fd, One(at, length), Some(offset), 0);
        pwritev(fd: Fd, at: DataList, count: Size, offset: Size) Full
            => k.write(fd, List(at, count), Some(offset), 0);
        pwritev2(fd: Fd, at: DataList, count: Size, offset: Long, _high: Word, flags: Flags)
            Partial("`RWF_NOWAIT` and flags newer than `RWF_APPEND` give `EOPNOTSUPP`.")
            => k.write(fd, List(at, count), (offset != -1).then_some(offset as u64), flags);
        sendfile(to: Fd, from: Fd, offset: Address, count: Size)
            Partial("Moves at most 4096 bytes. A target with `O_DSYNC` gives `EINVAL`.")
            => k.sendfile(to, from, offset, count);
        lseek(fd: Fd, offset: Long, whence: Int) Full => k.lseek(fd, offset, whence);
        io_setup(capacity: Uint, at: Address) Partial("Events are not in a ring that the process can read.")
            => k.io_setup(capacity, at);
        io_destroy(context: Word) Partial("Does not wait for fsyncs in progress.") => k.io_destroy(context);
        io_submit(context: Word, count: Long, list: Address)
            Partial("Reads and writes happen at once, and only syncs take time. No `IOCB_CMD_POLL`.")
            => k.io_submit(context, count, list);
        io_getevents(context: Word, min: Long, max: Long, at: Address, timeout: Time) Full
            => k.io_getevents(context, min..=max, at, timeout);
        io_cancel() Refused(EINVAL, "Linux cannot cancel a request for a file either.");
        io_pgetevents() Refused(ENOSYS, FALLBACK);
        copy_file_range() Refused(ENOSYS, FALLBACK);
        splice() Refused(ENOSYS, FALLBACK);
    }

    "Descriptors" {
        close(fd: Fd) Full => k.close(fd);
        close_range(first: Uint, last: Uint, flags: Bits)
            Partial("`CLOSE_RANGE_UNSHARE` has no effect.")
            => k.close_range(first, last, flags);
        dup(fd: Fd) Full => k.dup(fd, 0, false);
        dup2(old: Fd, new: Long) Full => k.dup2(old, new);
        dup3(old: Fd, new: Fd, flags: Flags) Full => k.dup3(old, new, flags);
        fcntl(fd: Fd, command: FileCommand, argument: Word)
            Partial("Only duplicates, flags, pipe sizes, and locks without deadlock detection. \
                `F_SETOWN` has no effect.")
            => k.fcntl(fd, command, argument);
        ioctl(fd: Fd, request: Bits, at: Address)
            Partial("Only flags, `FIONREAD` and queries about network interfaces. `TIOCOUTQ` \
                reports 0. `SIGIO` never arrives.")
            => k.ioctl(fd, request.into(), at);
        flock(fd: Fd, operation: Flags) Full => k.flock(fd, operation);
        pipe(at: Address) Full => k.pipe(at, 0);
        pipe2(at: Address, flags: Flags) Partial("`O_DIRECT` gives `EINVAL`.") => k.pipe(at, flags);
        eventfd(value: Uint) Full => k.eventfd(value, 0);
        eventfd2(value: Uint, flags: Flags) Full => k.eventfd(value, flags);
        inotify_init() Full => k.inotify_init(0);
        inotify_init1(flags: Flags) Full => k.inotify_init(flags);
        inotify_add_watch(fd: Fd, path: Path, mask: Uint)
            Partial("Executing a file, and using a named pipe, cause no event.")
            => k.inotify_add_watch(fd, path, mask);
        inotify_rm_watch(fd: Fd, number: Int) Full => k.inotify_rm_watch(fd, number);
        signalfd(fd: Fd, at: Address, length: Size) Full
            => k.signalfd(fd, Buffer { at, length }, 0);
        signalfd4(fd: Fd, at: Address, length: Size, flags: Flags) Full
            => k.signalfd(fd, Buffer { at, length }, flags);
    }

    "Sockets" {
        socket(family: Int, kind: Flags, protocol: Int)
            Partial("All programs get Unix sockets. With the protocol `server`, nodes and clients also get TCP and \
                     UDP over IPv4, IPv6 for `::` and `::1`, and netlink to list interfaces.")
            => k.socket(family, kind, protocol);
        socketpair(family: Int, kind: Flags, protocol: Int, at: Address) Full
            => k.socketpair(family, kind, protocol, at);
        bind(fd: Fd, at: SocketName, length: Size) Full => k.bind(fd, Buffer { at, length });
        listen(fd: Fd, backlog: Int) Full
            => k.listen(fd, backlog);
        accept(fd: Fd, at: Address, length_at: Address) Full
            => k.accept(fd, ResultBuffer { at, length_at }, 0);
        accept4(fd: Fd, at: Address, length_at: Address, flags: Flags) Full
            => k.accept(fd, ResultBuffer { at, length_at }, flags);
        connect(fd: Fd, at: SocketName, length: Size)
            Partial("Reaches only simulated machines. `AF_UNSPEC` disconnects only datagram \
                sockets.")
            => k.connect(fd, Buffer { at, length });
        shutdown(fd: Fd, how: Int) Full => k.shutdown(fd, how);
        getsockname(fd: Fd, at: Address, length_at: Address) Full
            => k.getsockname(fd, ResultBuffer { at, length_at });
        getpeername(fd: Fd, at: Address, length_at: Address) Full
            => k.getpeername(fd, ResultBuffer { at, length_at });
        getsockopt(fd: Fd, level: Int, name: Int, at: Address, length_at: Address)
            Partial("Most options read as 0 until they are set. `TCP_INFO` has only the state.")
            => k.getsockopt(fd, (level, name), at, length_at);
        setsockopt(fd: Fd, level: Int, name: Int, at: Data, length: Int)
            Partial("Only timeouts, keepalive, a linger time of 0, the reuse of ports, `SO_PASSCRED`, and for TCP \
                `SO_SNDBUF`, `TCP_NODELAY` and `TCP_QUICKACK` have their effect. Multicast is refused.")
            => k.setsockopt(fd, (level, name), at, length);
        sendto(fd: Fd, data: Data, size: Size, flags: Flags, at: SocketName, length: Size)
            Partial(SEND)
            => k.sendto(fd, One(data, size), flags, Buffer { at, length });
        sendmsg(fd: Fd, at: Message, flags: Flags) Partial(SEND) => k.sendmsg(fd, at, flags);
        sendmmsg(fd: Fd, at: Address, count: Uint, flags: Flags)
            Partial("Like `sendmsg`. Waits only for the first message.")
            => k.each_message(fd, at, count, flags, Kernel::sendmsg);
        recvfrom(fd: Fd, data: Filled, size: Size, flags: Flags, at: Address, length_at: Address)
            Partial(RECEIVE)
            => k.recvfrom(fd, One(data, size), flags, ResultBuffer { at, length_at });
        recvmsg(fd: Fd, at: FilledMessage, flags: Flags) Partial(RECEIVE)
            => k.recvmsg(fd, at, flags);
        recvmmsg(fd: Fd, at: Address, count: Uint, flags: Flags, _timeout: Time)
            Partial("Like `recvmsg`. Waits only for the first message, and ignores the timeout.")
            => k.each_message(fd, at, count, flags, Kernel::recvmsg);
    }

    "Waiting for descriptors" {
        poll(list: PollList, count: Uint, timeout: Int) Full
            => k.poll(list, count, milliseconds(timeout));
        ppoll(list: PollList, count: Uint, timeout: Time, at: Address, length: Size) Full
            => k.ppoll(list, count, timeout, Buffer { at, length });
        select(count: Int, reads: Address, writes: Address, urgent: Address, timeout: MicroTime)
            Full
            => k.select(count, [reads, writes, urgent], (timeout, Unit::Micro), Address::NULL);
        pselect6(count: Int, read: Address, write: Address, urgent: Address, time: Time, mask: Address)
            Full
            => k.select(count, [read, write, urgent], (time, Unit::Nano), mask);
        epoll_create(size: Int) Full => require(size > 0, EINVAL).and_then(|()| k.epoll_create(0));
        epoll_create1(flags: Flags) Full => k.epoll_create(flags);
        epoll_ctl(fd: Fd, operation: Int, target: Fd, event: Address)
            Partial("`EPOLLEXCLUSIVE` has no effect.")
            => k.epoll_ctl(fd, operation, target, event);
        epoll_wait(fd: Fd, events: Address, max: Int, timeout: Int) Full
            => k.epoll_wait(fd, events, max, milliseconds(timeout), Buffer::NULL);
        epoll_pwait(fd: Fd, events: Address, max: Int, timeout: Int, at: Address, length: Size)
            Full
            => k.epoll_wait(fd, events, max, milliseconds(timeout), Buffer { at, length });
        epoll_pwait2(fd: Fd, events: Address, max: Int, timeout: Time, at: Address, length: Size)
            Full
            => k.epoll_wait(fd, events, max, k.timeout(timeout, Unit::Nano)?, Buffer { at, length });
    }

    "Files" {
        open(path: Path, flags: OpenFlags, mode: Mode) Partial(OPEN)
            => k.openat(Fd::CWD, path, flags, mode);
        openat(base: Fd, path: Path, flags: OpenFlags, mode: Mode) Partial(OPEN)
            => k.openat(base, path, flags, mode);
        openat2() Refused(ENOSYS, FALLBACK);
        creat(path: Path, mode: Mode) Full
            => k.openat(Fd::CWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode);
        stat(path: Path, at: Address) Partial(STAT) => k.fstatat(Fd::CWD, path, at, 0);
        lstat(path: Path, at: Address) Partial(STAT)
            => k.fstatat(Fd::CWD, path, at, AT_SYMLINK_NOFOLLOW);
        fstat(fd: Fd, at: Address) Partial(STAT) => k.fstat(fd, at);
        newfstatat(base: Fd, path: Path, at: Address, flags: Flags) Partial(STAT)
            => k.fstatat(base, path, at, flags);
        statx(base: Fd, path: Path, flags: Flags, mask: Flags, at: Address) Partial(STAT)
            => require(mask >= 0, EINVAL).and_then(|()| k.statx(base, path, flags, at));
        statfs(path: Path, at: Address) Partial(STATFS)
            => k.find(Fd::CWD, path, true)?.entry.ok_or(ENOENT).and_then(|_| k.statfs(at));
        fstatfs(fd: Fd, at: Address) Partial(STATFS)
            => k.any_open_file(fd).and_then(|_| k.statfs(at));
        access(path: Path, mode: Int) Partial(MODE) => k.access(Fd::CWD, path, mode, 0);
        faccessat(base: Fd, path: Path, mode: Int) Partial(MODE) => k.access(base, path, mode, 0);
        faccessat2(base: Fd, path: Path, mode: Int, flags: Flags) Partial(MODE)
            => k.access(base, path, mode, flags);
        chmod(path: Path, mode: Mode) Partial(MODE) => k.chmod(Fd::CWD, Some(path), mode);
        fchmod(fd: Fd, mode: Mode) Partial(MODE) => k.chmod(fd, None, mode);
        fchmodat(base: Fd, path: Path, mode: Mode) Partial(MODE) => k.chmod(base, Some(path), mode);
        fchmodat2() Refused(ENOSYS, FALLBACK);
        chown(path: Path, user: Uint, group: Uint) Partial(MODE)
            => k.chown(Fd::CWD, path, user, group, 0);
        lchown(path: Path, user: Uint, group: Uint) Partial(MODE)
            => k.chown(Fd::CWD, path, user, group, AT_SYMLINK_NOFOLLOW);
        fchown(fd: Fd, user: Uint, group: Uint) Partial(MODE)
            => k.chown(fd, Address::NULL, user, group, AT_EMPTY_PATH);
        fchownat(base: Fd, path: Path, user: Uint, group: Uint, flags: Flags) Partial(MODE)
            => k.chown(base, path, user, group, flags);
        getxattr(_path: Path) Refused(EOPNOTSUPP, ATTRIBUTES);
        lgetxattr(_path: Path) Refused(EOPNOTSUPP, ATTRIBUTES);
        fgetxattr(_fd: Fd) Refused(EOPNOTSUPP, ATTRIBUTES);
        listxattr(_path: Path) Refused(EOPNOTSUPP, ATTRIBUTES);
        llistxattr(_path: Path) Refused(EOPNOTSUPP, ATTRIBUTES);
        flistxattr(_fd: Fd) Refused(EOPNOTSUPP, ATTRIBUTES);
        setxattr(_path: Path) Refused(EOPNOTSUPP, ATTRIBUTES);
        lsetxattr(_path: Path) Refused(EOPNOTSUPP, ATTRIBUTES);
        fsetxattr(_fd: Fd) Refused(EOPNOTSUPP, ATTRIBUTES);
        removexattr(_path: Path) Refused(EOPNOTSUPP, ATTRIBUTES);
        lremovexattr(_path: Path) Refused(EOPNOTSUPP, ATTRIBUTES);
        fremovexattr(_fd: Fd) Refused(EOPNOTSUPP, ATTRIBUTES);
        utimensat(base: Fd, path: Path, times: Address, flags: Flags) Full
            => k.utimensat(base, path, times, flags);
        umask(mask: Mode) Full => Ok(std::mem::replace(&mut k.process().umask, mask & 0o777));
        truncate(path: Path, length: Long) Full => k.truncate(path, length);
        ftruncate(fd: Fd, length: Long) Full => k.ftruncate(fd, length);
        fallocate(fd: Fd, mode: Flags, offset: Long, length: Long)
            Partial("The modes that collapse or insert a range give `EOPNOTSUPP`.")
            => k.fallocate(fd, mode, offset, length);
        fsync(fd: Fd) Full => k.fsync(fd);
        fdatasync(fd: Fd) Full => k.fdatasync(fd);
        sync() Full => k.sync();
        syncfs(fd: Fd) Full => k.open_file(fd).and_then(|_| k.sync());
        sync_file_range(fd: Fd, offset: Long, length: Long, flags: Bits)
            Ignored("Makes no data safe from a power loss. Linux does not guarantee that either.")
            => k.sync_file_range(fd, offset, length, flags);
        readahead(fd: Fd, _offset: Long, _count: Size) Ignored(CACHE)
            => k.open_file(fd).map(|_| 0);
        fadvise64(fd: Fd, _offset: Long, length: Long, advice: Uint) Ignored(CACHE)
            => k.fadvise(fd, length, advice);
    }

    "Directories and names" {
        mkdir(path: Path, mode: Mode) Full => k.mkdirat(Fd::CWD, path, mode);
        mkdirat(base: Fd, path: Path, mode: Mode) Full => k.mkdirat(base, path, mode);
        mknod(path: Path, mode: Mode) Partial(NODE) => k.mknodat(PathAt(Fd::CWD, path), mode);
        mknodat(base: Fd, path: Path, mode: Mode) Partial(NODE) => k.mknodat(PathAt(base, path), mode);
        chroot(path: Path) Partial("Only for `/`.") => k.chroot(path);
        unlink(path: Path) Full => k.unlinkat(Fd::CWD, path, 0);
        rmdir(path: Path) Full => k.unlinkat(Fd::CWD, path, AT_REMOVEDIR);
        unlinkat(base: Fd, path: Path, flags: Flags) Full => k.unlinkat(base, path, flags);
        rename(from: Path, to: Path) Full
            => k.renameat(PathAt(Fd::CWD, from), PathAt(Fd::CWD, to), 0);
        renameat(base: Fd, from: Path, to_base: Fd, to: Path) Full
            => k.renameat(PathAt(base, from), PathAt(to_base, to), 0);
        renameat2(base: Fd, from: Path, to_base: Fd, to: Path, flags: Bits)
            Partial("The only flag is `RENAME_NOREPLACE`.")
            => k.renameat(PathAt(base, from), PathAt(to_base, to), flags);
        link(from: Path, to: Path) Full => k.linkat(PathAt(Fd::CWD, from), PathAt(Fd::CWD, to), 0);
        linkat(base: Fd, from: Path, to_base: Fd, to: Path, flags: Flags)
            Partial("`AT_EMPTY_PATH` gives `EINVAL`.")
            => k.linkat(PathAt(base, from), PathAt(to_base, to), flags);
        symlink(target: Path, path: Path) Full => k.symlinkat(target, PathAt(Fd::CWD, path));
        symlinkat(target: Path, base: Fd, path: Path) Full
            => k.symlinkat(target, PathAt(base, path));
        readlink(path: Path, at: Filled, size: Int) Full => k.readlinkat(Fd::CWD, path, at, size);
        readlinkat(base: Fd, path: Path, at: Filled, size: Int) Full
            => k.readlinkat(base, path, at, size);
        getdents64(fd: Fd, at: Address, size: Uint)
            Partial("Files that are not on the simulated disk have inode 1.")
            => k.getdents(fd, at, size);
        getcwd(at: Filled, size: Size) Full => k.getcwd(at, size);
        chdir(path: Path) Full => k.find(Fd::CWD, path, true).and_then(|found| k.chdir(found));
        fchdir(fd: Fd) Full => k.find_text(fd, ".", true).and_then(|found| k.chdir(found));
    }

    "Memory" {
        brk() Linux;
        munmap() Linux;
        mprotect() Linux;
        mremap() Linux;
        mmap(at: Address, length: Size, access: Word, flags: Word, fd: Fd, offset: Size)
            Partial("Plain anonymous mappings pass to Linux. `MAP_HUGETLB` gives `ENOMEM`. \
                `MAP_POPULATE` and `MAP_LOCKED` have no effect. A read beyond the end of a \
                simulated file raises no `SIGBUS`, and a write there ends the machine a little later.")
            => k.mmap(at, length, access, flags, fd, offset);
        msync(at: Address, length: Size, flags: Flags) Full => k.msync(at, length, flags);
        madvise(at: Address, length: Size, advice: Int)
            Partial("`MADV_DONTNEED` passes to Linux, and `MADV_FREE` acts like it. Performance hints have no \
                     effect. `MADV_REMOVE` gives `EINVAL`.")
            => k.madvise(at, length, advice);
        memfd_create(name: Path, flags: Bits)
            Partial("The file takes space on the simulated disk, and cannot be sealed.")
            => k.memfd_create(name, flags);
        shmget(key: Int, size: Size, flags: Flags) Partial(SEGMENT) => k.shmget(key, size, flags);
        shmat(id: Uint, at: Address, flags: Flags) Partial(SEGMENT)
            => k.shmat(id as usize, at, flags);
        shmdt(at: Address) Full => k.shmdt(at);
        shmctl(id: Uint, command: Int, at: Address)
            Partial("Only `IPC_RMID`, and `IPC_STAT` without times.")
            => k.shmctl(id as usize, command, at);
        mlock(_at: Address, _length: Size) Ignored(SWAP) => Ok(0);
        munlock(_at: Address, _length: Size) Ignored(SWAP) => Ok(0);
        mlockall(_flags: Flags) Ignored(SWAP) => Ok(0);
        munlockall() Ignored(SWAP) => Ok(0);
        membarrier(_command: Int)
            Ignored("Only one thread runs at a time. A query reports no commands.")
            => Ok(0);
        pkey_alloc() Refused(ENOSYS, OPTIONAL);
        get_mempolicy() Refused(ENOSYS, OPTIONAL);
    }

    "Time" {
        clock_gettime(clock: Int, at: Address) Full => k.clock_gettime(clock, at);
        clock_getres(clock: Int, at: Address) Full => k.clock_getres(clock, at);
        gettimeofday(at: Address, zone: Address) Full => k.gettimeofday(at, zone);
        time(at: Address) Full => k.time(at);
        nanosleep(time: Time, left: Address) Partial(SLEEP)
            => k.sleep(CLOCK_MONOTONIC, 0, time, left);
        clock_nanosleep(clock: Int, flags: Flags, time: Time, left: Address) Partial(SLEEP)
            => k.sleep(clock, flags, time, left);
        alarm(seconds: Uint) Full => k.alarm(seconds);
        setitimer(which: Int, new: Address, old: Address) Partial(CPU_TIMER)
            => k.setitimer(which, Some(new), old);
        getitimer(which: Int, at: Address) Full => k.setitimer(which, None, at);
        timer_create(clock: Int, event: Address, id_at: Address) Partial(CPU_TIMER)
            => k.timer_create(clock, event, id_at);
        timer_settime(id: Int, flags: Flags, new: Address, old: Address) Full
            => k.timer_settime(id, flags, new, old);
        timer_gettime(id: Int, at: Address) Full => k.timer_gettime(id, at);
        timer_getoverrun(id: Int) Ignored("Always reports 0.") => k.posix_timer(id).map(|_| 0);
        timer_delete(id: Int) Full => k.timer_delete(id);
        timerfd_create(clock: Int, flags: Flags) Full => k.timerfd_create(clock, flags);
        timerfd_settime(fd: Fd, flags: Flags, new: Address, old: Address)
            Partial("`TFD_TIMER_CANCEL_ON_SET` has no effect.")
            => k.timerfd_settime(fd, flags, new, old);
        timerfd_gettime(fd: Fd, at: Address) Full => k.timerfd_gettime(fd, at);
    }

    "Threads and processes" {
        futex(at: Address, command: FutexCommand, value: Uint, fourth: Word, to: Address, last: Bits)
            Partial("Threads have no priorities to inherit. Processes share a futex only at the same address.")
            => k.futex(at, command, value, fourth, to, last);
        set_robust_list(at: Address, length: Size)
            Partial("The caller of `execve` keeps its locks.")
            => k.set_robust_list(at, length);
        get_robust_list(id: Int, head: Address, length: Address) Full => k.get_robust_list(id, head, length);
        sched_yield() Full => Ok(0);
        clone(flags: Flags, stack: Address, in_parent: Address, in_child: Address, tls: Address)
            Partial("Only threads, and processes as from `fork` or `vfork`. The exit signal is \
                always `SIGCHLD`.")
            => k.clone(flags, stack, in_parent, in_child, tls);
        clone3() Refused(ENOSYS, FALLBACK);
        pidfd_open() Refused(ENOSYS, FALLBACK);
        rseq() Refused(ENOSYS, OPTIONAL);
        fork() Full => k.fork(0);
        vfork() Full => k.fork(CLONE_VM | CLONE_VFORK);
        execve(path: Path, args: Address, env: Address)
            Partial("Runs only programs for x86-64. If loading fails in a process with \
                several threads, the machine crashes.")
            => k.execve(path, args, env);
        exit(code: Int) Full => k.exit(code as u8);
        exit_group(code: Int) Full => k.exit_group(code as u8);
        wait4(pid: Int, status: Address, options: Flags, usage: Address) Partial(WAIT)
            => k.wait4(pid, status, options, usage);
        waitid(kind: Uint, id: Int, info: Address, options: Flags) Partial(WAIT)
            => k.waitid(kind, id, info, options);
        arch_prctl() Linux;
        set_tid_address(at: Address) Full => k.set_tid_address(at);
        gettid() Full => Ok(k.current);
        getpid() Full => Ok(k.pid());
        getppid() Full => Ok(k.parent_of(k.pid()));
        getpgrp() Full => Ok(k.process().group);
        getpgid(pid: Int) Full => k.process_named(pid).map(|process| process.group);
        getsid(pid: Int) Partial(SESSION) => k.process_named(pid).map(|process| process.group);
        setpgid(pid: Int, group: Int) Partial(SESSION) => k.setpgid(pid, group);
        setsid() Partial(SESSION) => k.setpgid(0, 0).map(|_| k.pid());
    }

    "Signals" {
        sigaltstack() Linux;
        rt_sigaction(signal: Signal, new: Address, _old: Address, size: Size) Full
            => k.sigaction(signal, new, size);
        rt_sigprocmask(how: Int, new: Address, old: Address, size: Size) Full
            => k.sigprocmask(how, new, old, size);
        rt_sigpending(at: Address, size: Size) Full => k.sigpending(at, size);
        rt_sigsuspend(at: Address, length: Size) Full => k.sigsuspend(Buffer { at, length });
        rt_sigtimedwait(at: Address, info: Address, timeout: Time, length: Size) Full
            => k.sigtimedwait(Buffer { at, length }, info, timeout);
        rt_sigreturn() Full => k.sigreturn();
        pause() Full => k.pause();
        kill(pid: Int, signal: Signal) Partial(STOP) => k.signal_processes(pid, signal);
        tkill(id: Int, signal: Signal) Partial(STOP) => k.signal_thread(None, id, signal);
        tgkill(pid: Int, id: Int, signal: Signal) Partial(STOP)
            => k.signal_thread(Some(pid), id, signal);
        rt_sigqueueinfo(pid: Int, signal: Signal, info: Address) Partial(STOP)
            => k.sigqueue(pid, signal, info);
    }

    "The machine and its user" {
        getrandom(at: Filled, length: Size, flags: Bits) Full => k.getrandom(at, length, flags);
        uname(at: Address) Full => k.uname(at);
        sysinfo(at: Address) Partial("All memory shows as free, and the load is 0.")
            => k.sysinfo(at);
        getrusage(who: Int, at: Address) Partial(USAGE) => k.getrusage(who, at);
        times(at: Address) Partial(USAGE) => k.times(at);
        getrlimit(resource: Uint, at: Address) Full => k.prlimit(0, resource, None, Some(at));
        setrlimit(resource: Uint, at: Address) Partial(LIMIT)
            => k.prlimit(0, resource, Some(at), None);
        prlimit64(pid: Int, resource: Uint, new: Address, old: Address) Partial(LIMIT)
            => k.prlimit(pid, resource, new.non_null(), old.non_null());
        prctl(option: Int, argument: Word)
            Partial("Only thread names, `PDEATHSIG`, `CHILD_SUBREAPER`, `KEEPCAPS` and `NO_NEW_PRIVS` \
                have an effect. Most other options give `EINVAL`.")
            => k.prctl(option, argument);
        getcpu(cpu: Address, node: Address) Partial("Always reports CPU 0.")
            => k.fill(&[cpu, node], 0);
        getuid() Full => Ok(k.process().user.ids[USERS][0]);
        geteuid() Full => Ok(k.process().user.effective()[USERS]);
        getgid() Full => Ok(k.process().user.ids[GROUPS][0]);
        getegid() Full => Ok(k.process().user.effective()[GROUPS]);
        getgroups(size: Int, at: Address) Full => k.getgroups(size, at);
        setgroups(size: Uint, at: Address) Partial(IDS) => k.setgroups(size, at);
        getresuid(real: Address, effective: Address, saved: Address) Full
            => k.get_ids(USERS, [real, effective, saved]);
        getresgid(real: Address, effective: Address, saved: Address) Full
            => k.get_ids(GROUPS, [real, effective, saved]);
        setuid(user: Uint) Partial(IDS) => k.process().user.set(USERS, user);
        setgid(group: Uint) Partial(IDS) => k.process().user.set(GROUPS, group);
        setreuid(real: Uint, effective: Uint) Partial(IDS)
            => k.process().user.set_two(USERS, real, effective);
        setregid(real: Uint, effective: Uint) Partial(IDS)
            => k.process().user.set_two(GROUPS, real, effective);
        setresuid(real: Uint, effective: Uint, saved: Uint) Partial(IDS)
            => k.process().user.set_all(USERS, [real, effective, saved]);
        setresgid(real: Uint, effective: Uint, saved: Uint) Partial(IDS)
            => k.process().user.set_all(GROUPS, [real, effective, saved]);
        setfsuid(_user: Uint) Ignored(FILE_IDS) => Ok(k.process().user.effective()[USERS]);
        setfsgid(_group: Uint) Ignored(FILE_IDS) => Ok(k.process().user.effective()[GROUPS]);
        capget(header: Address, at: Address) Partial(CAPABILITIES) => k.capget(header, at);
        capset(_header: Address, _at: Address) Ignored(CAPABILITIES) => Ok(0);
        keyctl() Refused(ENOSYS, OPTIONAL);
        landlock_create_ruleset() Refused(ENOSYS, OPTIONAL);
        sched_getaffinity(id: Int, size: Uint, at: Address) Full
            => k.sched_getaffinity(id, size, at);
        sched_setaffinity(_id: Int, _size: Uint, _at: Address) Ignored(PRIORITY) => Ok(0);
        sched_getparam(_id: Int, at: Address) Ignored(PRIORITY) => k.fill(&[at], 0);
        sched_getscheduler(_id: Int) Ignored(PRIORITY) => Ok(0);
        sched_setscheduler(_id: Int, _policy: Int, _at: Address) Ignored(PRIORITY) => Ok(0);
        sched_get_priority_max(_policy: Int) Ignored(PRIORITY) => Ok(0);
        sched_get_priority_min(_policy: Int) Ignored(PRIORITY) => Ok(0);
        // The call returns 20 less the nice value.
        getpriority(_which: Int, _id: Int) Ignored(PRIORITY) => Ok(20);
        setpriority(_which: Int, _id: Int, _nice: Int) Ignored(PRIORITY) => Ok(0);
    }
};

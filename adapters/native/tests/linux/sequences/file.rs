//! Sequences that open, read, write and resize files and devices.

use crate::probe::*;

sequences!(
    fn create() {
        check!(SYS_open, c"f", O_RDONLY);
        check!(SYS_open, c"f", O_WRONLY | O_CREAT | O_EXCL, 0o644);
        check!(SYS_open, c"f", O_WRONLY | O_CREAT | O_EXCL, 0o644);
        check!(SYS_open, c"f", O_RDONLY | O_CREAT, 0o644);
        check!(SYS_open, c"missing/f", O_WRONLY | O_CREAT, 0o644);
    }

    fn creat_truncates() {
        file(c"f", "old content");
        let fd = check!(SYS_creat, c"f", 0o644);
        put(fd, "new");
        get(fd, 1);
        content(c"f");
    }

    fn truncate_on_open() {
        let fd = file(c"f", "abcdef");
        get(fd, 3);
        open(c"f", O_WRONLY | O_TRUNC);
        get(fd, 3);
        put(fd, "x");
        content(c"f");
    }

    fn append() {
        let other = file(c"f", "abc");
        let fd = open(c"f", O_RDWR | O_APPEND);
        show!(SYS_lseek, fd, 0, SEEK_CUR);
        put(fd, "d");
        put(other, "123456");
        put(fd, "e");
        show!(SYS_lseek, fd, 0, SEEK_CUR);
        show!(SYS_pwrite64, fd, b"f", 1, 0);
        show!(SYS_lseek, fd, 0, SEEK_CUR);
        content(c"f");
    }

    fn access_modes() {
        file(c"f", "abc");
        for mode in [O_RDONLY, O_WRONLY, O_RDWR] {
            let fd = open(c"f", mode);
            get(fd, 1);
            get(fd, 0);
            put(fd, "x");
            put(fd, "");
        }
    }

    fn open_directory() {
        let fd = directory(c"d");
        file(c"f", "");
        get(fd, 1);
        put(fd, "x");
        check!(SYS_open, c"d", O_WRONLY);
        check!(SYS_open, c"d", O_RDONLY | O_CREAT, 0o644);
        check!(SYS_open, c"d", O_RDONLY | O_CREAT | O_EXCL, 0o644);
        check!(SYS_open, c"f", O_DIRECTORY);
        check!(SYS_open, c"f", O_NOFOLLOW);
    }

    fn open_path_only() {
        file(c"f", "abc");
        let fd = open(c"f", O_PATH | O_RDWR | O_TRUNC);
        get(fd, 1);
        put(fd, "x");
        observe!(status(fd).st_size);
        show!(SYS_lseek, fd, 0, SEEK_SET);
        show!(SYS_fsync, fd);
        show!(SYS_fchmod, fd, 0o600);
        show!(SYS_fcntl, fd, F_GETFL);
        check!(SYS_open, c"new", O_PATH | O_CREAT, 0o644);
    }

    fn open_relative() {
        let dir = directory(c"d");
        let fd = file(c"f", "top");
        put(check!(SYS_openat, dir, c"f", O_WRONLY | O_CREAT, 0o644), "inner");
        content(c"d/f");
        get(check!(SYS_openat, dir, c"../f", O_RDONLY), 9);
        check!(SYS_openat, fd, c"f", O_RDONLY);
        check!(SYS_openat, CLOSED, c"f", O_RDONLY);
        check!(SYS_openat, CLOSED, c"/dev/null", O_RDONLY);
        check!(SYS_openat, open(c"d", O_PATH), c"f", O_RDONLY);
    }

    fn slashes_and_dots() {
        directory(c"d");
        file(c"f", "");
        for path in [c"f/", c"f/.", c"f/..", c"f/x", c"d/", c"d//.//", c"d/../f", c"none/../f", c""]
        {
            observe!(path);
            check!(SYS_open, path, O_RDONLY);
        }
        check!(SYS_open, c"new/", O_WRONLY | O_CREAT, 0o644);
    }

    fn long_names() {
        for length in [255, 256] {
            let name = CString::new("n".repeat(length)).unwrap();
            check!(SYS_open, &*name, O_WRONLY | O_CREAT, 0o644);
        }
        for length in [4095, 4096] {
            let path = CString::new(format!(".{}", "/".repeat(length - 1))).unwrap();
            check!(SYS_open, &*path, O_RDONLY);
        }
    }

    fn transfers_with_flags() {
        let (fd, mut bytes) = (file(c"f", "abc"), [0_u8; 8]);
        show!(SYS_pwritev2, fd, &part(c"x", 1), 1, -1, 0, RWF_DSYNC);
        show!(SYS_pwritev2, fd, &part(c"y", 1), 1, 0, 0, RWF_APPEND);
        show!(SYS_pwritev2, fd, &part(c"z", 1), 1, 0, 0, BAD_FLAG);
        show!(SYS_preadv2, fd, &part(&mut bytes, 8), 1, -1, 0, 0);
        observe!(text(&bytes));
        content(c"f");
    }

    fn unusual_names() {
        for name in [c"\xff\xfe", c"a b\n", c"...", c"A", c"a"] {
            check!(SYS_open, name, O_WRONLY | O_CREAT | O_EXCL, 0o644);
        }
        check!(SYS_access, c"\xff\xfd", F_OK);
    }

    fn bad_path_pointers() {
        check!(SYS_open, NULL, O_RDONLY);
        check!(SYS_open, UNMAPPED, O_RDONLY);
        let path = edge(2);
        store(path, "f\0");
        check!(SYS_open, path, O_WRONLY | O_CREAT, 0o644);
        store(path, "ff");
        check!(SYS_open, path, O_RDONLY);
    }

    fn read_to_end() {
        let fd = file(c"f", "abcde");
        for length in [0, 2, 9, 9] {
            get(fd, length);
        }
        get(CLOSED, 1);
        get(-1, 1);
        put(CLOSED, "x");
    }

    fn bad_buffers() {
        let fd = file(c"f", "abc");
        for address in [NULL, UNMAPPED, read_only()] {
            show!(SYS_read, fd, address, 3);
        }
        show!(SYS_read, fd, NULL, 0);
        show!(SYS_write, fd, NULL, 0);
        show!(SYS_write, fd, UNMAPPED, 3);
        show!(SYS_lseek, fd, 0, SEEK_CUR);
        content(c"f");
    }

    fn huge_lengths() {
        let fd = file(c"f", "abc");
        show!(SYS_read, fd, edge(8), -1);
        show!(SYS_write, fd, edge(8), -1);
        show!(SYS_read, fd, edge(8), 1 << 16);
        show!(SYS_read, fd, UNMAPPED, 1i64 << 40);
    }

    fn partial_read() {
        let fd = file(c"f", &"a".repeat(8192));
        show!(SYS_read, fd, edge(PAGE), 8192);
        show!(SYS_lseek, fd, 0, SEEK_CUR);
    }

    fn positioned() {
        let fd = file(c"f", "abcdef");
        let mut bytes = [0u8; 8];
        show!(SYS_pwrite64, fd, b"XY", 2, 2);
        show!(SYS_pread64, fd, &mut bytes, 8, 1);
        observe!(text(&bytes));
        show!(SYS_pread64, fd, &mut bytes, 8, 100);
        show!(SYS_pread64, fd, &mut bytes, 8, -1);
        show!(SYS_pwrite64, fd, b"x", 1, -1);
        show!(SYS_pread64, fd, &mut bytes, 8, i64::MAX);
        show!(SYS_pwrite64, fd, b"", 0, 100);
        get(fd, 20);
    }

    fn vectors() {
        let fd = file(c"f", "");
        let (mut a, mut b) = ([0u8; 2], [0u8; 8]);
        show!(SYS_writev, fd, &[part(b"abc", 3), part(NULL, 0), part(b"de", 2)], 3);
        show!(SYS_pwritev, fd, &[part(b"X", 1), part(b"Y", 1)], 2, 1, 0);
        let parts = [part(&mut a, 2), part(&mut b, 8)];
        show!(SYS_readv, fd, &parts, 2);
        show!(SYS_preadv, fd, &parts, 2, 1, 0);
        observe!(a, b);
        show!(SYS_lseek, fd, 0, SEEK_SET);
        show!(SYS_readv, fd, &parts, 2);
        observe!(a, b);
    }

    fn bad_vectors() {
        let fd = file(c"f", "abc");
        show!(SYS_readv, fd, NULL, 0);
        show!(SYS_readv, fd, UNMAPPED, 1);
        show!(SYS_readv, fd, &[part(UNMAPPED, 1)], 1);
        show!(SYS_writev, fd, &[part(b"a", -1)], 1);
        let parts = [part(b"a", 1); 1025];
        show!(SYS_writev, fd, &parts, -1);
        show!(SYS_writev, fd, &parts, 1025);
        show!(SYS_writev, fd, &parts, 1024);
        show!(SYS_pwritev, fd, &parts, 1, -1, 0);
        show!(SYS_writev, CLOSED, &parts, 1);
    }

    fn seek() {
        let fd = file(c"f", "abcdef");
        show!(SYS_lseek, fd, -2, SEEK_END);
        show!(SYS_lseek, fd, -1, SEEK_CUR);
        show!(SYS_lseek, fd, -9, SEEK_CUR);
        show!(SYS_lseek, fd, -1, SEEK_SET);
        show!(SYS_lseek, fd, 0, 99);
        get(fd, 1);
        show!(SYS_lseek, fd, 100, SEEK_END);
        observe!(status(fd).st_size);
        show!(SYS_lseek, fd, 0, SEEK_DATA);
        show!(SYS_lseek, fd, 0, SEEK_HOLE);
        show!(SYS_lseek, fd, 6, SEEK_DATA);
        show!(SYS_lseek, CLOSED, 0, SEEK_SET);
    }

    fn shrink_and_grow() {
        let fd = file(c"f", "abcdef");
        get(fd, 4);
        show!(SYS_ftruncate, fd, 2);
        show!(SYS_truncate, c"f", 5);
        show!(SYS_lseek, fd, 0, SEEK_CUR);
        content(c"f");
    }

    fn truncate_errors() {
        let fd = file(c"f", "abc");
        show!(SYS_ftruncate, fd, -1);
        show!(SYS_ftruncate, open(c"f", O_RDONLY), 0);
        show!(SYS_ftruncate, pipe(0).1, 0);
        show!(SYS_ftruncate, CLOSED, 0);
        show!(SYS_truncate, c".", 0);
        show!(SYS_truncate, c"none", 0);
        show!(SYS_truncate, c"f", -1);
        show!(SYS_truncate, UNMAPPED, 0);
    }

    fn allocate() {
        let fd = file(c"f", "abc");
        show!(SYS_fallocate, fd, FALLOC_FL_KEEP_SIZE, 0, 8192);
        observe!(status(fd).st_size);
        show!(SYS_fallocate, fd, 0, 4, 4);
        show!(SYS_fallocate, fd, 0, 0, 1);
        content(c"f");
    }

    fn holes_and_reserved_blocks() {
        let fd = file(c"f", "abcdef");
        show!(SYS_fallocate, fd, FALLOC_FL_PUNCH_HOLE, 1, 2);
        show!(SYS_fallocate, fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 1, 2);
        content(c"f");
        show!(SYS_ftruncate, fd, 1 << 20);
        observe!(status(fd).st_blocks < 100);
        show!(SYS_fallocate, fd, 0, 0, 1 << 20);
        observe!(status(fd).st_blocks >= 2_048);
        show!(SYS_fallocate, fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, 2 << 20);
        observe!((status(fd).st_blocks < 100, status(fd).st_size));
    }

    fn a_directory_has_the_time_of_its_last_entry() {
        let folder = directory(c"d");
        let changes = |action: &dyn Fn() -> i64| {
            let before = status(folder);
            nap(20);
            action();
            observe!(
                (status(folder).st_mtime, status(folder).st_mtime_nsec)
                    > (before.st_mtime, before.st_mtime_nsec)
            );
        };
        changes(&|| file(c"d/a", ""));
        changes(&|| open(c"d/a", O_WRONLY | O_TRUNC));
        changes(&|| show!(SYS_link, c"d/a", c"d/b"));
        changes(&|| show!(SYS_rename, c"d/a", c"a"));
        changes(&|| show!(SYS_unlink, c"d/b"));
    }

    fn shared_memory_is_another_device() {
        file(c"f", "");
        show!(SYS_rename, c"f", c"/dev/shm/never-created");
    }

    fn allocate_errors() {
        let fd = file(c"f", "");
        show!(SYS_fallocate, fd, 0, 0, 0);
        show!(SYS_fallocate, fd, 0, -1, 1);
        show!(SYS_fallocate, fd, BAD_FLAG, 0, 1);
        show!(SYS_fallocate, fd, 0, i64::MAX, i64::MAX);
        show!(SYS_fallocate, open(c"f", O_RDONLY), 0, 0, 1);
        show!(SYS_fallocate, pipe(0).1, 0, 0, 1);
        show!(SYS_fallocate, CLOSED, 0, 0, 1);
    }

    fn sparse() {
        let fd = file(c"f", "start");
        show!(SYS_pwrite64, fd, b"end", 3, (200 << 20) - 3);
        observe!(status(fd).st_size);
        for offset in [3, 100 << 20, (200 << 20) - 5] {
            show!(SYS_lseek, fd, offset, SEEK_SET);
            get(fd, 8);
        }
    }

    fn large_round_trip() {
        let bytes: Vec<u8> = (0..1_000_003).map(|i| (i % 251) as u8).collect();
        show!(SYS_write, file(c"f", ""), &bytes[..], bytes.len());
        observe!(std::fs::read("f").unwrap() == bytes);
    }

    fn synchronize() {
        for fd in [file(c"f", "abc"), open(c"f", O_RDONLY), open(c".", O_RDONLY), pipe(0).1, CLOSED]
        {
            show!(SYS_fsync, fd);
            show!(SYS_fdatasync, fd);
        }
    }

    fn synchronous_writes() {
        for flag in [O_SYNC, O_DSYNC] {
            let fd = open(c"f", O_WRONLY | O_CREAT | O_APPEND | flag);
            put(fd, "ab");
            show!(SYS_fcntl, fd, F_GETFL);
        }
        content(c"f");
    }

    fn synchronize_range() {
        let fd = file(c"f", "abc");
        show!(SYS_sync_file_range, fd, 0, 0, SYNC_FILE_RANGE_WRITE);
        show!(SYS_sync_file_range, fd, 0, 0, BAD_FLAG);
        show!(SYS_sync_file_range, fd, -1, 1, 0);
        show!(SYS_sync_file_range, pipe(0).1, 0, 0, 0);
        show!(SYS_sync_file_range, CLOSED, 0, 0, 0);
    }

    fn advise() {
        let fd = file(c"f", "abc");
        show!(SYS_fadvise64, fd, 0, 0, POSIX_FADV_DONTNEED);
        show!(SYS_fadvise64, fd, 0, 0, 99);
        show!(SYS_fadvise64, fd, 0, -1, POSIX_FADV_NORMAL);
        show!(SYS_fadvise64, pipe(0).0, 0, 0, POSIX_FADV_NORMAL);
        show!(SYS_fadvise64, CLOSED, 0, 0, POSIX_FADV_NORMAL);
        get(fd, 9);
    }

    fn unlinked_but_open() {
        let fd = file(c"f", "old");
        show!(SYS_unlink, c"f");
        observe!(status(fd).st_nlink);
        file(c"f", "new");
        get(fd, 9);
        put(fd, "more");
        show!(SYS_fsync, fd);
        observe!(status(fd).st_size);
        content(c"f");
    }

    fn devices() {
        for path in [c"/dev/null", c"/dev/zero", c"/dev/full"] {
            let fd = open(path, O_RDWR);
            get(fd, 3);
            put(fd, "abc");
            show!(SYS_lseek, fd, 5, SEEK_SET);
            show!(SYS_fsync, fd);
            ready(fd);
            observe!(status(fd).st_mode & S_IFMT == S_IFCHR);
        }
    }

    fn random_device() {
        let fd = open(c"/dev/urandom", O_RDONLY);
        let (mut a, mut b) = ([0u8; 32], [0u8; 32]);
        show!(SYS_read, fd, &mut a, 32);
        show!(SYS_read, fd, &mut b, 32);
        observe!(a != b);
        show!(SYS_read, fd, UNMAPPED, 8);
        put(fd, "x");
    }

    fn host_file() {
        let fd = open(&executable(), O_RDONLY);
        get(fd, 4);
        get(must!(SYS_dup, fd), 2);
        show!(SYS_lseek, fd, 0, SEEK_CUR);
        observe!(raw!(SYS_lseek, fd, 0, SEEK_END) == status(fd).st_size);
        get(fd, 4);
        put(fd, "x");
        observe!(load(map(1, PROT_READ, MAP_PRIVATE, fd), 4));
    }
);

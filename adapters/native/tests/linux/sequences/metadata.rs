//! Sequences that read and change the type, mode and times of files.

use crate::probe::*;

fn print(status: &stat) {
    say(&format!("mode {:o}, size {}, links {}", status.st_mode, status.st_size, status.st_nlink));
}

sequences!(
    fn status_calls() {
        must!(SYS_umask, 0o022);
        let fd = file(c"f", "abc");
        print(&status(fd));
        for number in [SYS_stat, SYS_lstat] {
            let mut found = blank_status();
            observe!(raw!(number, c"f", &mut found));
            print(&found);
        }
    }

    fn status_relative() {
        must!(SYS_umask, 0o022);
        let dir = directory(c"d");
        let fd = file(c"d/f", "abc");
        let mut found = blank_status();
        show!(SYS_newfstatat, dir, c"f", &mut found, AT_SYMLINK_NOFOLLOW);
        print(&found);
        show!(SYS_newfstatat, fd, c"", &mut found, AT_EMPTY_PATH);
        print(&found);
        show!(SYS_newfstatat, fd, c"", &mut found, 0);
        show!(SYS_newfstatat, dir, c"f", &mut found, BAD_FLAG);
        show!(SYS_newfstatat, CLOSED, c"f", &mut found, 0);
    }

    fn status_errors() {
        let fd = file(c"f", "");
        show!(SYS_stat, c"none", &mut blank_status());
        show!(SYS_stat, c"f/", &mut blank_status());
        show!(SYS_stat, UNMAPPED, &mut blank_status());
        show!(SYS_stat, c"f", NULL);
        show!(SYS_fstat, fd, read_only());
        show!(SYS_fstat, CLOSED, &mut blank_status());
    }

    fn extended_status() {
        must!(SYS_umask, 0o022);
        file(c"f", "abcde");
        let mut found = [0u32; 64];
        show!(SYS_statx, AT_FDCWD, c"f", 0, STATX_BASIC_STATS, &mut found);
        let (links, mode, size) = (found[4], found[7] & 0xffff, found[10]);
        observe!(links, mode, size, found[0] & STATX_SIZE);
        show!(SYS_statx, AT_FDCWD, c"none", 0, 0, &mut found);
        show!(SYS_statx, AT_FDCWD, c"f", BAD_FLAG, 0, &mut found);
        show!(SYS_statx, AT_FDCWD, c"f", 0, 1u32 << 31, &mut found);
        show!(SYS_statx, AT_FDCWD, c"f", 0, 0, UNMAPPED);
    }

    fn types() {
        for fd in [file(c"f", ""), directory(c"d"), pipe(0).0, pair(SOCK_STREAM).0] {
            observe!(status(fd).st_mode >> 12);
        }
    }

    fn identity() {
        let (a, b) = (file(c"a", ""), file(c"b", ""));
        observe!(status(a).st_ino == status(b).st_ino, status(a).st_dev == status(b).st_dev);
        show!(SYS_rename, c"a", c"c");
        observe!(status(a).st_ino == status(open(c"c", O_RDONLY)).st_ino);
    }

    fn accessibility() {
        file(c"f", "");
        show!(SYS_access, c"f", R_OK | W_OK);
        show!(SYS_access, c"none", F_OK);
        show!(SYS_access, c"f/x", F_OK);
        show!(SYS_access, c"f", 8);
        show!(SYS_access, NULL, F_OK);
        show!(SYS_faccessat, directory(c"d"), c".", X_OK);
        show!(SYS_faccessat, CLOSED, c"f", F_OK);
    }

    fn change_mode() {
        let fd = file(c"f", "");
        show!(SYS_chmod, c"f", 0o600);
        print(&status(fd));
        show!(SYS_fchmod, fd, S_IFDIR | 0o751);
        print(&status(fd));
        show!(SYS_chmod, c"none", 0o600);
        show!(SYS_chmod, UNMAPPED, 0o600);
        show!(SYS_fchmod, CLOSED, 0o600);
    }

    fn creation_mask() {
        must!(SYS_umask, 0o027);
        print(&status(must!(SYS_creat, c"f", 0o777)));
        observe!(status(directory(c"d")).st_mode & 0o777);
        in_child(|| show!(SYS_umask, 0));
        show!(SYS_umask, -1);
        show!(SYS_umask, 0);
        print(&status(must!(SYS_creat, c"f", 0o600)));
    }

    fn set_times() {
        let fd = file(c"f", "");
        show!(SYS_utimensat, AT_FDCWD, c"f", &[1000i64, 1, 2000, 2], 0);
        observe!(status(fd).st_mtime == 2000, status(fd).st_mtime_nsec == 2);
        show!(SYS_utimensat, fd, NULL, &[3000, 0, 0, UTIME_OMIT], 0);
        observe!(status(fd).st_atime == 3000, status(fd).st_mtime == 2000);
        poke(fd);
        observe!(status(fd).st_mtime > 2000);
    }

    fn set_times_errors() {
        file(c"f", "");
        show!(SYS_utimensat, AT_FDCWD, c"f", NULL, 0);
        show!(SYS_utimensat, AT_FDCWD, c"none", NULL, 0);
        show!(SYS_utimensat, AT_FDCWD, c"f", &[0, 1000 * MS, 0, 0], 0);
        show!(SYS_utimensat, AT_FDCWD, c"f", UNMAPPED, 0);
        show!(SYS_utimensat, AT_FDCWD, c"f", NULL, BAD_FLAG);
        show!(SYS_utimensat, CLOSED, NULL, NULL, 0);
    }

    fn file_system() {
        show!(SYS_statfs, c".", &mut [0i64; 15]);
        show!(SYS_fstatfs, file(c"f", ""), &mut [0i64; 15]);
    }

    fn read_link() {
        file(c"f", "");
        let mut bytes = [0u8; 4096];
        show!(SYS_readlink, c"f", &mut bytes, 9);
        show!(SYS_readlink, c"none", &mut bytes, 9);
        show!(SYS_readlink, c"/proc/self/exe", &mut bytes, 0);
        show!(SYS_readlink, c"/proc/self/exe", UNMAPPED, 9);
        show!(SYS_readlink, c"/proc/self/exe", &mut bytes, 1);
        observe!(text(&bytes));
        check!(SYS_readlinkat, AT_FDCWD, c"/proc/self/exe", &mut bytes, 4095);
        get(must!(SYS_open, &bytes, O_RDONLY), 4);
    }
);

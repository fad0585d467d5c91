//! Sequences that create, list, rename and remove the entries of directories.

use crate::probe::*;

/// Prints the sorted names and types of the remaining entries, read with a buffer of `size` bytes.
fn list(fd: i64, size: usize) {
    let mut entries = Vec::new();
    let mut bytes = vec![0u8; size];
    while let length @ 1.. = must!(SYS_getdents64, fd, &mut bytes[..], size) {
        let mut rest = &bytes[..length as usize];
        while !rest.is_empty() {
            entries.push((text(&rest[19..]), rest[18]));
            rest = &rest[usize::from(u16::from_ne_bytes([rest[16], rest[17]]))..];
        }
    }
    entries.sort();
    observe!(entries);
}

sequences!(
    fn make() {
        file(c"f", "");
        for path in [c"d", c"d", c"d/e/", c"f", c"f/d", c"none/d", c".", c""] {
            observe!(path);
            show!(SYS_mkdir, path, 0o755);
        }
        show!(SYS_mkdir, UNMAPPED, 0o755);
    }

    fn remove() {
        directory(c"d");
        directory(c"d/e");
        file(c"f", "");
        for path in [c"d", c"d/e/.", c"d/e/..", c"f", c"d/e/", c"d", c"d"] {
            observe!(path);
            show!(SYS_rmdir, path);
        }
        show!(SYS_rmdir, NULL);
    }

    fn unlink_errors() {
        directory(c"d");
        file(c"f", "");
        for path in [c"d", c".", c"f/", c"f", c"f", c""] {
            observe!(path);
            show!(SYS_unlink, path);
        }
        show!(SYS_unlink, UNMAPPED);
    }

    fn relative_calls() {
        let dir = directory(c"d");
        file(c"d/f", "");
        show!(SYS_mkdirat, dir, c"e", 0o755);
        show!(SYS_mkdirat, CLOSED, c"e", 0o755);
        show!(SYS_renameat, dir, c"f", dir, c"g");
        show!(SYS_unlinkat, dir, c"g", AT_REMOVEDIR);
        show!(SYS_unlinkat, dir, c"g", BAD_FLAG);
        show!(SYS_unlinkat, dir, c"g", 0);
        show!(SYS_unlinkat, dir, c"e", 0);
        show!(SYS_unlinkat, dir, c"e", AT_REMOVEDIR);
        list(dir, 4096);
    }

    fn rename_replaces() {
        file(c"a", "new");
        let old = file(c"b", "old");
        show!(SYS_rename, c"a", c"b");
        show!(SYS_rename, c"b", c"./b");
        show!(SYS_access, c"a", F_OK);
        content(c"b");
        get(old, 9);
        observe!(status(old).st_nlink);
    }

    fn rename_errors() {
        directory(c"d");
        directory(c"d/e");
        file(c"f", "");
        show!(SYS_rename, c"none", c"x");
        show!(SYS_rename, c"f", c"none/x");
        show!(SYS_rename, c"f", c"d");
        show!(SYS_rename, c"d", c"f");
        show!(SYS_rename, c"d", c"d/e/x");
        show!(SYS_rename, c"d/.", c"x");
        show!(SYS_rename, c"f", c"x/");
        show!(SYS_rename, c"f/", c"x");
        show!(SYS_rename, c"f", UNMAPPED);
    }

    fn rename_directory() {
        let dir = directory(c"a");
        file(c"a/f", "abc");
        directory(c"b");
        let result = raw!(SYS_rename, c"b", c"a");
        // The manual allows both errors, and file systems differ.
        observe!([ENOTEMPTY, EEXIST].contains(&(-result as i32)));
        show!(SYS_rename, c"a", c"b");
        content(c"b/f");
        get(check!(SYS_openat, dir, c"f", O_RDONLY), 9);
    }

    fn rename_without_replacing() {
        file(c"a", "a");
        file(c"b", "b");
        for target in [c"b", c"a", c"c"] {
            show!(SYS_renameat2, AT_FDCWD, c"a", AT_FDCWD, target, RENAME_NOREPLACE);
        }
        show!(SYS_renameat2, AT_FDCWD, c"b", AT_FDCWD, c"c", BAD_FLAG);
        content(c"c");
    }

    fn list_and_rewind() {
        let dir = directory(c"d");
        file(c"d/f", "");
        directory(c"d/e");
        show!(SYS_lseek, dir, 0, SEEK_SET);
        list(dir, 4096);
        list(dir, 4096);
        show!(SYS_unlink, c"d/f");
        show!(SYS_lseek, dir, 0, SEEK_SET);
        list(dir, 4096);
    }

    fn list_in_pieces() {
        for i in 0..30 {
            std::fs::write(format!("file-{i}"), "").unwrap();
        }
        list(open(c".", O_RDONLY), 64);
    }

    fn list_errors() {
        let dir = directory(c"d");
        let mut bytes = [0u8; 256];
        show!(SYS_getdents64, dir, &mut bytes, 1);
        show!(SYS_getdents64, dir, UNMAPPED, 256);
        show!(SYS_getdents64, file(c"f", ""), &mut bytes, 256);
        show!(SYS_getdents64, open(c"d", O_PATH), &mut bytes, 256);
        show!(SYS_getdents64, CLOSED, &mut bytes, 256);
    }

    fn remove_tree() {
        std::fs::create_dir_all("a/b/c").unwrap();
        for i in 0..200 {
            std::fs::write(format!("a/b/{i}"), "x").unwrap();
        }
        observe!(std::fs::remove_dir_all("a").is_ok());
        list(open(c".", O_RDONLY), 4096);
    }

    fn change() {
        let top = open(c".", O_RDONLY);
        directory(c"d");
        let fd = file(c"d/f", "abc");
        show!(SYS_chdir, c"d");
        content(c"f");
        show!(SYS_chdir, c"f");
        show!(SYS_chdir, c"none");
        show!(SYS_chdir, NULL);
        show!(SYS_fchdir, fd);
        show!(SYS_fchdir, CLOSED);
        show!(SYS_fchdir, top);
        in_child(|| show!(SYS_chdir, c"d"));
        content(c"d/f");
    }

    fn current() {
        let top = std::env::current_dir().unwrap();
        directory(c"d");
        show!(SYS_chdir, c"d");
        show!(SYS_rename, c"../d", c"../e");
        let mut bytes = [0u8; 4096];
        let length = check!(SYS_getcwd, &mut bytes, 4096);
        observe!(length as usize - top.as_os_str().len(), text(&bytes).ends_with("/e"));
        check!(SYS_getcwd, &mut bytes, length);
        check!(SYS_getcwd, &mut bytes, length - 1);
        check!(SYS_getcwd, UNMAPPED, 4096);
    }

    fn removed_current() {
        let dir = directory(c"d");
        show!(SYS_chdir, c"d");
        show!(SYS_rmdir, c"../d");
        check!(SYS_getcwd, &mut [0u8; 4096], 4096);
        check!(SYS_creat, c"f", 0o644);
        show!(SYS_mkdirat, dir, c"e", 0o755);
    }
);

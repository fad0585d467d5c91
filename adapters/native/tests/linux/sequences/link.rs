//! Sequences for hard links, symbolic links and owners.

use crate::probe::*;

sequences!(
    fn hard_link() {
        let fd = file(c"f", "old");
        show!(SYS_link, c"f", c"g");
        observe!(status(fd).st_nlink, status(open(c"g", O_RDONLY)).st_ino == status(fd).st_ino);
        show!(SYS_rename, c"f", c"g");
        show!(SYS_unlink, c"f");
        put(fd, "new");
        content(c"g");
        observe!(status(fd).st_nlink);
        show!(SYS_unlink, c"g");
        observe!(status(fd).st_nlink);
    }

    fn errors() {
        file(c"f", "");
        directory(c"d");
        for name in [c"f", c"", c"missing/x", c"f/x", c"new/"] {
            show!(SYS_link, c"f", name);
            show!(SYS_symlink, c"f", name);
        }
        show!(SYS_link, c"d", c"g");
        show!(SYS_link, c"missing", c"g");
        show!(SYS_linkat, AT_FDCWD, c"f", AT_FDCWD, c"g", BAD_FLAG);
        show!(SYS_symlink, c"", c"g");
        show!(SYS_symlink, UNMAPPED, c"g");
    }

    fn symbolic_link() {
        let (folder, mut data, mut target) = (directory(c"d"), blank_status(), [0u8; 9]);
        file(c"f", "text");
        show!(SYS_symlinkat, c"../f", folder, c"l");
        content(c"d/l");
        show!(SYS_readlink, c"d/l", &mut target, 3);
        must!(SYS_lstat, c"d/l", &mut data);
        observe!(text(&target), data.st_mode, data.st_size);
        check!(SYS_open, c"d/l", O_NOFOLLOW);
        for (name, flags) in [(c"a", 0), (c"b", AT_SYMLINK_FOLLOW)] {
            show!(SYS_linkat, folder, c"l", folder, name, flags);
            show!(SYS_readlinkat, folder, name, &mut target, 9);
        }
        show!(SYS_unlink, c"d/l");
        content(c"f");
    }

    fn dangling_and_circular() {
        must!(SYS_symlink, c"f", c"l");
        check!(SYS_open, c"l", O_RDONLY);
        check!(SYS_open, c"l", O_CREAT | O_EXCL, 0o644);
        show!(SYS_mkdir, c"l", 0o755);
        file(c"l", "text");
        content(c"f");
        must!(SYS_symlink, c"loop", c"loop");
        check!(SYS_open, c"loop", O_RDONLY);
    }

    fn link_to_a_directory() {
        directory(c"d");
        directory(c"d/e");
        must!(SYS_symlink, c"d/e", c"l");
        file(c"l/../f", "text");
        content(c"d/f");
        show!(SYS_rmdir, c"l");
        show!(SYS_unlink, c"l/");
        show!(SYS_rmdir, c"l/");
        show!(SYS_rename, c"l/", c"m");
        show!(SYS_rename, c"l", c"m");
        show!(SYS_chdir, c"m");
    }

    fn owner() {
        let fd = file(c"f", "");
        must!(SYS_symlink, c"missing", c"l");
        show!(SYS_chown, c"f", raw!(SYS_geteuid), raw!(SYS_getegid));
        show!(SYS_fchown, fd, -1, -1);
        show!(SYS_chown, c"l", -1, -1);
        show!(SYS_lchown, c"l", -1, -1);
        show!(SYS_fchown, CLOSED, -1, -1);
        show!(SYS_chown, UNMAPPED, -1, -1);
        show!(SYS_fchownat, AT_FDCWD, c"f", -1, -1, AT_SYMLINK_NOFOLLOW);
        show!(SYS_fchownat, AT_FDCWD, c"f", -1, -1, BAD_FLAG);
    }
);

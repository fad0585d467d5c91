//! Sequences for inotify(7).

use crate::probe::*;
use std::ffi::CStr;

fn watching(paths: &[&CStr], mask: u32) -> i64 {
    let fd = must!(SYS_inotify_init1, IN_NONBLOCK);
    paths.iter().for_each(|path| _ = show!(SYS_inotify_add_watch, fd, *path, i64::from(mask)));
    fd
}

/// A cookie shows only whether it is that of the event before.
fn events(fd: i64) {
    let (mut bytes, mut at, mut last) = ([0u8; 4_096], 0, 0);
    let length = show!(SYS_read, fd, &mut bytes, 4_096).max(0) as usize;
    while at < length {
        let [watch, mask, cookie, size] = [0, 4, 8, 12]
            .map(|field| u32::from_le_bytes(bytes[at + field..][..4].try_into().unwrap()));
        let name = text(&bytes[at + 16..][..size as usize]);
        say(&format!("{watch} {mask:#x} {name} {} {}", cookie != 0, cookie == last));
        (at, last) = (at + 16 + size as usize, cookie);
    }
}

sequences!(
    fn a_file_is_written_read_and_removed() {
        let fd = watching(&[c"."], IN_ALL_EVENTS);
        ready(fd);
        let own = file(c"a name of 16 b..", "x");
        put(own, "y");
        must!(SYS_fchmod, own, 0o600);
        must!(SYS_ftruncate, own, 1);
        close(must!(SYS_dup, own));
        close(own);
        content(c"a name of 16 b..");
        must!(SYS_unlink, c"a name of 16 b..");
        ready(fd);
        let mut waiting = 0i32;
        must!(SYS_ioctl, fd, FIONREAD, &mut waiting);
        observe!(waiting);
        events(fd);
        events(fd);
    }

    fn a_watch_follows_its_file() {
        [c"a", c"b"].into_iter().for_each(|name| close(file(name, "x")));
        close(directory(c"d"));
        let fd = watching(&[c".", c"a", c"b", c"d"], IN_ALL_EVENTS);
        must!(SYS_rename, c"a", c"b");
        must!(SYS_link, c"b", c"d/c");
        must!(SYS_rename, c"d", c"e");
        must!(SYS_truncate, c"e/c", 0);
        must!(SYS_utimensat, AT_FDCWD, c"e", NULL, 0);
        must!(SYS_symlink, c"b", c"l");
        must!(SYS_unlink, c"e/c");
        must!(SYS_rmdir, c"e");
        events(fd);
    }

    fn an_open_file_outlives_its_name() {
        let own = file(c"a", "x");
        let all = [IN_ALL_EVENTS, IN_ALL_EVENTS | IN_EXCL_UNLINK]
            .map(|mask| watching(&[c".", c"a"], mask));
        must!(SYS_unlink, c"a");
        put(own, "y");
        close(own);
        all.into_iter().for_each(events);
    }

    fn flags_and_errors() {
        close(file(c"a", "x"));
        show!(SYS_inotify_init1, BAD_FLAG);
        let fd = watching(&[c".", c"./", c"none", c"a"], IN_CREATE | IN_ONLYDIR);
        for mask in
            [0, IN_MASK_CREATE | IN_OPEN, IN_MASK_ADD | IN_MASK_CREATE, IN_MASK_ADD | IN_DELETE]
        {
            show!(SYS_inotify_add_watch, fd, c".", i64::from(mask));
        }
        show!(SYS_inotify_add_watch, fd, c"a", i64::from(IN_MODIFY | IN_ONESHOT));
        show!(SYS_inotify_add_watch, pipe(0).0, c"a", 1);
        close(file(c"a", "y"));
        directory(c"d");
        must!(SYS_unlink, c"a");
        [1, 1, 2].into_iter().for_each(|number| _ = show!(SYS_inotify_rm_watch, fd, number));
        get(fd, 15);
        put(fd, "x");
        events(fd);
    }

    fn a_read_waits_for_an_event() {
        let fd = must!(SYS_inotify_init);
        must!(SYS_inotify_add_watch, fd, c".", i64::from(IN_CLOSE_WRITE));
        interrupted(0, || events(fd));
        later(|| std::fs::write("late", "x"));
        events(fd);
    }
);

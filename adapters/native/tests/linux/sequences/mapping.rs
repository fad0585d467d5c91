//! Sequences that map files and shared memory.

use crate::probe::*;

sequences!(
    fn shared_is_coherent() {
        let fd = file(c"f", "abcdef");
        let start = map(1, READ_WRITE, MAP_SHARED, fd);
        store(start, "XY");
        get(fd, 4);
        put(fd, "12");
        observe!(load(start, 8));
    }

    fn private_is_a_copy() {
        let fd = file(c"f", "abc");
        let start = map(1, READ_WRITE, MAP_PRIVATE, open(c"f", O_RDONLY));
        store(start, "X");
        get(fd, 9);
        observe!(load(start, 3));
        show!(SYS_madvise, start, PAGE, MADV_DONTNEED);
        observe!(load(start, 3));
    }

    fn two_views() {
        let fd = file(c"f", &"a".repeat(8192));
        let whole = map(2, READ_WRITE, MAP_SHARED, fd);
        let second = check!(SYS_mmap, NULL, PAGE, PROT_READ, MAP_SHARED, fd, PAGE);
        store(whole + PAGE, "X");
        observe!(load(second, 2));
    }

    fn follows_the_size() {
        let fd = file(c"f", "abcdef");
        let start = map(2, READ_WRITE, MAP_SHARED, fd);
        show!(SYS_ftruncate, fd, 2);
        observe!(load(start, 6));
        show!(SYS_ftruncate, fd, 2 * PAGE);
        store(start + PAGE, "X");
        show!(SYS_lseek, fd, PAGE - 1, SEEK_SET);
        get(fd, 3);
    }

    fn outlives_descriptor_and_name() {
        let fd = file(c"f", "abc");
        let start = map(1, READ_WRITE, MAP_SHARED, fd);
        close(fd);
        store(start, "X");
        content(c"f");
        show!(SYS_unlink, c"f");
        file(c"g", "other");
        observe!(load(start, 3));
    }

    fn kept_after_unmapping() {
        let start = map(1, READ_WRITE, MAP_SHARED, file(c"f", "abc"));
        store(start, "X");
        show!(SYS_munmap, start + 1, PAGE);
        show!(SYS_munmap, start, PAGE);
        content(c"f");
    }

    fn fixed_address() {
        let start = map(2, READ_WRITE, MAP_PRIVATE, -1);
        let fd = file(c"f", "abc");
        observe!(
            raw!(SYS_mmap, start + PAGE, PAGE, PROT_READ, MAP_SHARED | MAP_FIXED, fd, 0) - start
        );
        observe!(load(start + PAGE - 1, 4));
    }

    fn bad_arguments() {
        let fd = file(c"f", "abc");
        check!(SYS_mmap, NULL, 0, PROT_READ, MAP_SHARED, fd, 0);
        check!(SYS_mmap, NULL, PAGE, PROT_READ, MAP_SHARED, fd, 1);
        check!(SYS_mmap, NULL, PAGE, PROT_READ, 0, fd, 0);
        check!(SYS_mmap, NULL, 1i64 << 60, PROT_READ, MAP_SHARED, fd, 0);
    }

    fn bad_descriptors() {
        file(c"f", "abc");
        for fd in [open(c"f", O_RDONLY), open(c"f", O_WRONLY), directory(c"d"), pipe(0).0, CLOSED] {
            check!(SYS_mmap, NULL, PAGE, PROT_READ, MAP_PRIVATE, fd, 0);
            check!(SYS_mmap, NULL, PAGE, READ_WRITE, MAP_SHARED, fd, 0);
        }
        show!(SYS_mprotect, map(1, PROT_READ, MAP_SHARED, open(c"f", O_RDONLY)), PAGE, READ_WRITE);
    }

    fn synchronize() {
        let start = map(1, READ_WRITE, MAP_SHARED, file(c"f", "abc"));
        store(start, "X");
        for flags in [MS_SYNC, MS_ASYNC, MS_SYNC | MS_ASYNC, BAD_FLAG] {
            show!(SYS_msync, start, PAGE, flags);
        }
        show!(SYS_msync, start + 1, 1, MS_SYNC);
        show!(SYS_msync, UNMAPPED, PAGE, MS_SYNC);
        content(c"f");
    }

    fn advise() {
        for fd in [-1, file(c"f", "abc")] {
            let start = map(1, READ_WRITE, if fd == -1 { MAP_PRIVATE } else { MAP_SHARED }, fd);
            store(start, "X");
            show!(SYS_madvise, start, PAGE, MADV_DONTNEED);
            observe!(load(start, 2));
            show!(SYS_madvise, start, PAGE, 999);
            show!(SYS_madvise, start + 1, 1, MADV_NORMAL);
        }
        show!(SYS_madvise, UNMAPPED, PAGE, MADV_NORMAL);
    }

    fn across_fork() {
        let starts = [
            map(1, READ_WRITE, MAP_SHARED, -1),
            map(1, READ_WRITE, MAP_PRIVATE, -1),
            map(1, READ_WRITE, MAP_SHARED, file(c"f", "abc")),
        ];
        in_child(|| starts.map(|start| store(start, "X")));
        observe!(starts.map(|start| load(start, 2)));
        content(c"f");
    }

    fn as_buffer() {
        let start = map(1, READ_WRITE, MAP_SHARED, file(c"a", "abc"));
        show!(SYS_read, file(c"b", "XY"), start, 2);
        show!(SYS_write, file(c"c", ""), start, 3);
        content(c"a");
        content(c"c");
    }
);

//! Sequences for shared memory: the segments of System V, and `memfd_create`.

use crate::probe::*;

/// Returns a segment and its address. It is already removed, so it ends with the process.
fn attached(size: i64) -> (i64, i64) {
    let id = must!(SYS_shmget, IPC_PRIVATE, size, 0o640);
    let address = must!(SYS_shmat, id, NULL, 0);
    must!(SYS_shmctl, id, IPC_RMID, NULL);
    (id, address)
}

fn describe(id: i64) {
    let mut data = [0i32; 28];
    show!(SYS_shmctl, id, IPC_STAT, &mut data);
    let (mode, size, is_creator, attachments) =
        (data[5], data[12], data[20] == pid() as i32, data[22]);
    observe!(mode, size, is_creator, attachments);
}

sequences!(
    fn shared_with_a_child() {
        let (id, address) = attached(100);
        in_child(|| {
            store(address, "child");
            describe(id);
        });
        observe!(load(address, 6));
        describe(id);
        show!(SYS_shmdt, address);
        describe(id);
    }

    fn attachments() {
        let (id, address) = attached(2 * PAGE);
        let second = check!(SYS_shmat, id, NULL, SHM_RDONLY);
        store(address + PAGE, "both");
        observe!(load(second + PAGE, 4));
        show!(SYS_getcwd, second, PAGE);
        check!(SYS_shmat, id, second, 0);
        show!(SYS_shmdt, second + PAGE);
        show!(SYS_shmdt, second);
        show!(SYS_shmdt, second);
        check!(SYS_shmat, id, second + 1, 0);
        observe!(raw!(SYS_shmat, id, second + 1, SHM_RND) == second);
        show!(SYS_shmctl, id, IPC_STAT, UNMAPPED);
        check!(SYS_shmat, -1, NULL, 0);
    }

    fn keys() {
        let (mut key, new) = (0i32, IPC_CREAT | IPC_EXCL | 0o600);
        must!(SYS_getrandom, &mut key, 4, 0);
        let id = check!(SYS_shmget, key, 100, new);
        assert!(id >= 0);
        observe!(raw!(SYS_shmget, key, 0, 0) == id);
        check!(SYS_shmget, key, 100, new);
        check!(SYS_shmget, key, 101, 0);
        show!(SYS_shmctl, id, IPC_RMID, NULL);
        check!(SYS_shmget, key, 100, 0);
        check!(SYS_shmget, IPC_PRIVATE, 0, new);
    }

    fn memory_file() {
        let fd = check!(SYS_memfd_create, c"name", MFD_CLOEXEC);
        show!(SYS_fcntl, fd, F_GETFD);
        show!(SYS_ftruncate, fd, PAGE);
        in_child(|| store(map(1, READ_WRITE, MAP_SHARED, fd), "child"));
        get(fd, 6);
        observe!(status(fd).st_nlink, status(fd).st_size);

        // Its link in `/proc` opens it anew, with a position of its own.
        let link = std::ffi::CString::new(format!("/proc/self/fd/{fd}")).unwrap();
        get(must!(SYS_open, link.as_c_str(), O_RDONLY), 6);

        check!(SYS_memfd_create, c"name", 0x100);
        check!(SYS_memfd_create, UNMAPPED, 0);
    }
);

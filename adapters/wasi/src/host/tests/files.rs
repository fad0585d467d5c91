//! Files, directories and their limits.

use super::super::descriptors::APPENDS;
use super::*;
use sim_core::files::LARGEST_FILE;

impl Guest {
    fn rename(&mut self, from: &str, to: &str) -> Called {
        self.put(DATA, format!("{from}{to}").as_bytes());
        let (first, second) = (from.len() as u64, to.len() as u64);
        self.call("path_rename", &[ROOT, DATA, first, ROOT, DATA + first, second])
    }

    /// The first entry from a cookie on, and the cookie after it.
    fn entry(&mut self, directory: u64, cookie: u64) -> Option<(String, u64)> {
        self.call("fd_readdir", &[directory, DATA, 40, cookie, RESULT]).unwrap();
        let (length, next) = (self.number(DATA + 16, 4), self.number(DATA, 8));
        (self.number(RESULT, 4) > 0).then(|| (self.text(DATA + 24, length), next))
    }

    fn inode(&mut self, number: u64) -> u64 {
        self.call("fd_filestat_get", &[number, RESULT]).unwrap();
        self.number(RESULT + 8, 8)
    }
}

#[test]
fn a_file_is_written_and_read_at_positions_and_offsets() {
    let mut guest = Guest::new();
    let file = guest.open("log", CREATE).unwrap();
    guest.write(file, "hello world").unwrap();
    guest.transfer(file, 2);
    guest.call("fd_pwrite", &[file, LIST, 1, 9, RESULT]).unwrap();
    guest.call("fd_seek", &[file, -5_i64 as u64, 1, RESULT]).unwrap();
    assert_eq!(guest.read(file).unwrap(), "worhe");
    assert_eq!(guest.read(file).unwrap(), "");
    assert_eq!(guest.call("fd_seek", &[file, -12_i64 as u64, 2, RESULT]), error(Errno::Invalid));
    guest.call("fd_pread", &[file, LIST, 1, 4, RESULT]).unwrap();
    assert_eq!((guest.number(RESULT, 4), guest.text(DATA, 7)), (7, "o worhe".into()));

    let appender = guest.open_in(ROOT, "./log", 0, MAY_WRITE, APPENDS).unwrap();
    guest.call("fd_filestat_set_size", &[file, 2]).unwrap();
    guest.write(appender, "!").unwrap();
    assert_eq!(guest.read(appender), error(Errno::BadDescriptor));
    guest.finish();
    assert_eq!(guest.files.read(guest.files.find("log").unwrap()).unwrap(), b"he!");

    let mut next = Guest::with(0, guest.files);
    let reader = next.open_in(ROOT, "../log", 0, MAY_READ, 0).unwrap();
    assert_eq!(next.write(reader, "?"), error(Errno::BadDescriptor));
    let file = next.open("log", TRUNCATE).unwrap();
    assert_eq!(next.read(reader).unwrap(), "");
    assert_eq!([next.inode(file), next.inode(ROOT), next.inode(reader)], [1, 2, 1]);
}

#[test]
fn wrong_paths_give_the_errors_of_linux() {
    let mut guest = Guest::new();
    guest.on_path("path_create_directory", "data").unwrap();
    guest.open("data/file", CREATE).unwrap();
    let long = "x".repeat(256);
    for (path, how, errno) in [
        ("", 0, Errno::NotFound),
        ("missing/file", CREATE, Errno::NotFound),
        ("data/file", CREATE | EXCLUSIVE, Errno::Exists),
        ("data/file", DIRECTORY, Errno::NotDirectory),
        ("data/file/", 0, Errno::NotDirectory),
        ("data/file/below", CREATE, Errno::NotDirectory),
        ("data", 0, Errno::IsDirectory),
        ("a\0b", CREATE, Errno::Invalid),
        (&long, CREATE, Errno::NameTooLong),
        (&"a/".repeat(3000), CREATE, Errno::NameTooLong),
    ] {
        assert_eq!(guest.open(path, how), error(errno), "{path}");
    }
    assert_eq!(guest.on_path("path_unlink_file", "data"), error(Errno::IsDirectory));
    assert_eq!(guest.on_path("path_remove_directory", "data"), error(Errno::NotEmpty));
    assert_eq!(guest.on_path("path_remove_directory", "data/file"), error(Errno::NotDirectory));
    assert_eq!(guest.rename("data", "data/below"), error(Errno::Invalid));
    assert_eq!(Errno::from(std::io::ErrorKind::StorageFull), Errno::NoSpace);
}

#[test]
fn descriptors_survive_renames_and_removals() {
    let mut guest = Guest::new();
    guest.on_path("path_create_directory", "old").unwrap();
    let directory = guest.open("old", DIRECTORY).unwrap();
    guest.rename("old", "new").unwrap();
    let file = guest.open_in(directory, "file", CREATE, MAY_WRITE, 0).unwrap();
    let reader = guest.open("new/file", 0).unwrap();
    guest.on_path("path_unlink_file", "new/file").unwrap();
    guest.write(file, "kept").unwrap();
    guest.call("fd_renumber", &[reader, file]).unwrap();
    assert_eq!(guest.read(file).unwrap(), "kept");
    assert_eq!(guest.read(reader), error(Errno::BadDescriptor));

    guest.on_path("path_remove_directory", "new").unwrap();
    guest.on_path("path_create_directory", "new").unwrap();
    assert_eq!(guest.open_in(directory, "file", CREATE, 0, 0), error(Errno::NotFound));
}

#[test]
fn a_listing_shows_each_entry_while_the_process_removes_them() {
    let mut guest = Guest::new();
    for name in ["c", "a", "b"] {
        guest.open(&format!("tmp/{name}"), CREATE).unwrap();
    }
    let directory = guest.open("tmp", DIRECTORY).unwrap();
    let (mut names, mut cookie) = (String::new(), 0);
    while let Some((name, next)) = guest.entry(directory, cookie) {
        guest.on_path("path_unlink_file", &format!("tmp/{name}")).unwrap();
        (names, cookie) = (names + &name, next);
    }
    assert_eq!(names, "abc");
}

#[test]
fn tmp_exists_whenever_a_process_looks() {
    let mut guest = Guest::new();
    assert_eq!(guest.entry(ROOT, 0), Some(("tmp".into(), 1)));
    guest.on_path("path_remove_directory", "tmp").unwrap();
    guest.open("/tmp/file", CREATE).unwrap();
    // The first sync of `/tmp` also syncs the root.
    let sync = [guest.open("tmp", DIRECTORY).unwrap()];
    guest.wait_in("fd_sync", &sync);
    let last = guest.last_sync();
    guest.begin(at(1), Input::Synced(last - 1));
    guest.wait_in("fd_sync", &sync);
    guest.begin(at(2), Input::Synced(last));
    guest.call("fd_sync", &sync).unwrap();
}

#[test]
fn open_files_are_limited() {
    let mut guest = Guest::new();
    (4..1024).for_each(|number| assert_eq!(guest.open("file", CREATE), Ok(number)));
    assert_eq!(guest.open("file", 0), error(Errno::TooManyOpenFiles));
    guest.call("fd_close", &[77]).unwrap();
    assert_eq!(guest.open("file", 0), Ok(77));
}

#[test]
fn the_number_of_files_is_limited_across_restarts() {
    let mut files = FileSystem::default();
    (1..9999).for_each(|number| _ = files.create(&format!("{number:04}")).unwrap());
    let mut guest = Guest::with(0, files);
    guest.on_path("path_create_directory", "last").unwrap();
    assert_eq!(guest.open("more", CREATE), error(Errno::NoSpace));
    guest.on_path("path_unlink_file", "0001").unwrap();
    guest.open("more", CREATE).unwrap();
}

#[test]
fn the_bytes_of_files_are_limited() {
    let mut guest = Guest::new();
    let [first, second, third] = ["a", "b", "c"].map(|name| guest.open(name, CREATE).unwrap());
    assert_eq!(guest.call("fd_allocate", &[first, u64::MAX, 1]), error(Errno::FileTooLarge));
    guest.call("fd_allocate", &[first, 0, LARGEST_FILE]).unwrap();
    guest.call("fd_filestat_set_size", &[second, LARGEST_FILE]).unwrap();
    guest.on_path("path_unlink_file", "a").unwrap();
    assert_eq!(guest.write(third, "x"), error(Errno::NoSpace));
    guest.call("fd_close", &[first]).unwrap();
    guest.write(third, "x").unwrap();
}

#[test]
fn the_host_syncs_when_too_many_changes_are_in_memory() {
    let mut guest = Guest::new();
    guest.open("a", CREATE).unwrap();
    guest.put(DATA, b"aba");
    let waits = (0..20_000).position(|round| {
        let from = DATA + round % 2;
        guest.try_call("path_rename", &[ROOT, from, 1, ROOT, from + 1, 1]).is_err()
    });
    assert!(waits.is_some_and(|round| round > 10_000), "{waits:?}");
    guest.finish();
    guest.begin(at(1), Input::Synced(guest.last_sync()));
    assert!(guest.host.work.done > 0, "this wait must not hide an endless loop");
    guest.call("path_rename", &[0; 6]).unwrap();
}

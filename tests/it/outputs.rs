//! Where results are written to: links, pipes, full disks and closed streams.

#![cfg(unix)]
#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // tests may look at real files

use crate::sandbox::{Room, SMALL, SPLITBRAIN};
use std::fs::{self, File};
use std::io::Read;
use std::os::unix::fs::{FileTypeExt, symlink};
use std::process::{Command, Stdio};

#[test]
fn links_and_pipes_are_written_through() {
    let room = Room::new();
    room.write("s.toml", SMALL);
    room.write("kept.json", "old");
    symlink("kept.json", room.path("link.json")).expect("a link");
    room.run("run s.toml --seeds 1 --measures link.json").ended(0);
    assert!(room.path("link.json").symlink_metadata().expect("there").is_symlink());
    assert_ne!(room.read("kept.json"), "old");

    let pipe = room.path("pipe.json");
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("it starts").success());
    let reader = std::thread::spawn({
        let pipe = pipe.clone();
        move || fs::read_to_string(pipe).expect("text")
    });
    room.run("run s.toml --seeds 1 --measures pipe.json").ended(0);
    assert!(pipe.symlink_metadata().expect("there").file_type().is_fifo());
    assert_eq!(reader.join().expect("read"), room.read("kept.json"));
}

#[test]
fn output_that_does_not_fit_is_an_error() {
    // Only Linux has this device, which is always full.
    let Ok(full) = File::options().write(true).open("/dev/full") else { return };
    let room = Room::new();
    room.write("s.toml", SMALL);
    let run = ["run", "s.toml", "--seeds", "1", "--color", "never"];
    let mut command = Command::new(SPLITBRAIN);
    command.args(run).current_dir(room.path("")).stdin(Stdio::null()).stdout(full);
    assert_eq!(command.output().expect("it starts").status.code(), Some(2));
}

#[test]
fn reports_are_written_although_standard_error_is_closed() {
    let room = Room::new();
    room.write("s.toml", SMALL);
    let mut command = Command::new(SPLITBRAIN);
    command.args(["run", "s.toml", "--report", "r.html"]).current_dir(room.path(""));
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("it starts");
    drop(child.stderr.take());
    let mut out = String::new();
    child.stdout.take().expect("a pipe").read_to_string(&mut out).expect("text");
    assert_eq!(child.wait().expect("it ends").code(), Some(0), "{out}");
    assert!(room.read("r.html").contains("</html>"));
}

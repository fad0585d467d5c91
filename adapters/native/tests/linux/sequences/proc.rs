//! Sequences for proc(5), and for what supervisors do with their children.

use crate::net::*;
use crate::probe::*;
use std::fs::{self, read_link, read_to_string};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

sequences!(
    fn each_control_group_has_a_path() {
        let groups = std::fs::read_to_string("/proc/self/cgroup").unwrap();
        observe!(groups.lines().all(|line| line.splitn(3, ':').nth(2).unwrap().starts_with('/')));
    }

    fn a_child_has_a_directory() {
        let mut child =
            Command::new("/bin/sleep").arg("99").env_clear().env("A", "b").spawn().unwrap();
        let id = child.id().to_string();
        let read = |name| read_to_string(format!("/proc/{id}/{name}")).map_err(|it| it.kind());
        let reach = |state| {
            while !read("stat").unwrap().starts_with(&format!("{id} (sleep) {state} {} ", pid())) {
                nap(1);
            }
        };
        reach('S');
        observe!(read("cmdline"), read("environ"), read("comm"));
        observe!(fs::read_dir("/proc").unwrap().flatten().any(|it| it.file_name() == *id));
        child.kill().unwrap();
        reach('Z');
        observe!(read("cmdline"), child.wait(), read("stat"));
    }

    fn a_listener_is_in_the_table() {
        let (fd, address) = listening(0);
        let inode = status(fd).st_ino;
        observe!(
            read_link(format!("/proc/self/fd/{fd}")).unwrap().to_str()
                == Some(&format!("socket:[{inode}]"))
        );
        let table = read_to_string("/proc/net/tcp").unwrap();
        let mut rows = table.lines().map(|line| Vec::from_iter(line.split_whitespace()));
        let row = rows.find(|row| row[9] == inode.to_string()).unwrap();
        observe!(
            row[1] == format!("0100007F:{:02X}{:02X}", address[2], address[3]),
            row[2],
            row[3]
        );
    }

    fn a_subreaper_gets_orphans() {
        show!(SYS_prctl, PR_SET_CHILD_SUBREAPER, 1);
        in_child(|| fork(|| quit(7)));
        let mut status = 0;
        must!(SYS_wait4, -1, &mut status, 0, NULL);
        observe!(status);
    }

    fn new_files_can_be_executed() {
        fs::copy("/bin/echo", "echo").unwrap();
        for (name, script) in [
            ("./a", "#! ./echo  x  y \n"),
            ("./b", "#!./a"),
            ("./c", "#!./c"),
            ("./d", "#!./echo\r\n"),
        ] {
            fs::write(name, script).unwrap();
            for mode in [0o644, 0o755] {
                fs::set_permissions(name, fs::Permissions::from_mode(mode)).unwrap();
                observe!(Command::new(name).arg("z").output());
            }
        }
    }
);

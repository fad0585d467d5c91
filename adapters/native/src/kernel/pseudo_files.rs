//! The files that would describe the host. A guest sees pseudo-files, and nothing else of these directories.

mod figures;

use super::Kernel;
use super::paths::Entry;
use crate::abi::{Fd, FromWord as _};
use crate::real::USER;
use crate::{HOME, Host, MOST_MEMORY};
use sim_core::NodeId;
use sockets::address::ip_of;

/// Below these paths, only pseudo-files exist.
const HIDDEN: [&str; 7] =
    ["/dev", "/proc", "/run", "/sys", "/etc/localtime", "/etc/machine-id", "/etc/resolv.conf"];

const DIRECTORIES: [&str; 9] = [
    "/dev",
    "/proc",
    "/proc/self",
    "/proc/self/fd",
    "/run",
    "/sys",
    "/sys/devices",
    "/sys/devices/system",
    "/sys/devices/system/cpu",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Device {
    Null,
    Zero,
    Full,
    Random,
}

pub fn is_hidden(path: &str) -> bool {
    let is_inside = |rest: &str| rest.is_empty() || rest.starts_with('/');
    HIDDEN.iter().any(|hidden| path.strip_prefix(hidden).is_some_and(is_inside))
}

impl Kernel {
    fn hosts(&self) -> String {
        let Some(Host { nodes, clients, .. }) = self.network.host else {
            return format!("127.0.0.1 localhost {}\n", self.name);
        };
        let all = (0..nodes).map(NodeId).chain((0..clients).map(NodeId::client));
        all.fold("127.0.0.1 localhost\n".into(), |text, id| text + &format!("{} {id}\n", ip_of(id)))
    }

    pub(super) fn pseudo_file(&self, path: &str) -> Option<Entry> {
        let name = &self.name;
        let process = &self.processes[&self.pid()];
        let text = |it: String| Entry::Text(it.into());
        let link = |it: &str| Entry::Link(it.into());
        if let Some(entry) = self.network.host.and_then(|_| self.figures(path)) {
            return Some(entry);
        }
        Some(match path {
            "/dev/null" => Entry::Device(Device::Null),
            "/dev/zero" => Entry::Device(Device::Zero),
            "/dev/full" => Entry::Device(Device::Full),
            "/dev/random" | "/dev/urandom" => Entry::Device(Device::Random),
            "/dev/fd" => link("/proc/self/fd"),
            "/dev/shm" => link(super::paths::SHARED_MEMORY),
            "/dev/stdin" => link("/proc/self/fd/0"),
            "/dev/stdout" => link("/proc/self/fd/1"),
            "/dev/stderr" => link("/proc/self/fd/2"),
            "/etc/group" => text(format!("user:x:{USER}:\n")),
            "/etc/hostname" => text(format!("{name}\n")),
            "/etc/hosts" => text(self.hosts()),
            "/etc/nsswitch.conf" => text("passwd: files\ngroup: files\nhosts: files\n".into()),
            "/etc/passwd" => text(format!("user:x:{USER}:{USER}::{HOME}:/bin/sh\n")),
            "/proc/meminfo" => {
                let line = |key| format!("{key}: {} kB\n", MOST_MEMORY >> 10);
                text(["MemTotal", "MemFree", "MemAvailable"].map(line).concat())
            }
            "/proc/self/cwd" => link(&process.directory),
            "/proc/self/exe" => link(&process.executable),
            // The C library finds the stack of the first thread here.
            "/proc/self/maps" => {
                let stack = self.memory().mappings().into_iter().find(|it| it.is_stack)?.addresses;
                text(format!("{:x}-{:x} rw-p 00000000 00:00 0 [stack]\n", stack.start, stack.end))
            }
            "/sys/devices/system/cpu/online" | "/sys/devices/system/cpu/possible" => {
                text(format!("0-{}\n", self.processors() - 1))
            }
            _ if DIRECTORIES.contains(&path) => Entry::Directory,
            _ if path.strip_prefix("/proc/").is_some_and(|id| id.parse() == Ok(self.pid())) => {
                link("self")
            }
            _ => {
                let fd = Fd::from_word(path.strip_prefix("/proc/self/fd/")?.parse().ok()?);
                let open_file = self.any_open_file(fd).ok()?;
                open_file.file().map_or(Entry::Descriptor(fd), |file| link(&file.path))
            }
        })
    }
}

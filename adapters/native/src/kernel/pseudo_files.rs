//! The files that would describe the host. A guest sees pseudo-files, and nothing else of these directories.

mod figures;
mod processes;
mod socket_tables;

use super::lower::{empty_directory, name_below};
use super::paths::{Entry, is_within};
use super::{Kernel, rules};
use crate::real::USER;
use crate::{HOME, MAX_MEMORY, PROVIDED, Project};

/// Below these paths, only pseudo-files exist.
const HIDDEN: [&str; 4] = ["/dev", "/proc", "/sys", VOIDSTAR];

/// If the Antithesis SDKs found this library, they would report to it, and not to the device for rules.
pub const VOIDSTAR: &str = "/usr/lib/libvoidstar.so";

/// The directories with fixed paths, and the files that their listings show.
const DIRECTORIES: [(&str, &str); 12] = [
    ("/dev", "fd full null random shm stderr stdin stdout urandom zero"),
    (rules::DIRECTORY, rules::FILE),
    (PROVIDED, ""),
    (
        "/proc",
        "cpuinfo filesystems loadavg meminfo mounts self stat thread-self uptime version vmstat",
    ),
    ("/proc/net", "dev if_inet6 route tcp tcp6 udp udp6 unix"),
    ("/proc/sys/fs", "aio-max-nr file-max nr_open"),
    ("/proc/sys/fs/inotify", "max_queued_events max_user_instances max_user_watches"),
    ("/proc/sys/kernel", "cap_last_cap hostname osrelease pid_max"),
    ("/proc/sys/kernel/random", "uuid"),
    ("/proc/sys/net/core", "somaxconn"),
    ("/proc/sys/vm", "max_map_count overcommit_memory"),
    ("/sys/devices/system/cpu", "online possible"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Device {
    Null,
    Zero,
    Full,
    Random,
    Rules,
}

pub fn is_hidden(path: &str) -> bool {
    HIDDEN.iter().any(|hidden| is_within(path, hidden))
}

impl Kernel {
    /// The pseudo-files that may exist in a directory.
    pub(super) fn pseudo_names(&self, directory: &str) -> Vec<String> {
        let own = DIRECTORIES
            .iter()
            .filter(|listed| listed.0 == directory)
            .flat_map(|listed| listed.1.split_whitespace());
        let mut names = Vec::from_iter(own.map(String::from));
        names.extend(DIRECTORIES.iter().filter_map(|listed| name_below(directory, listed.0)));
        names.extend(
            self.provided.keys().filter(|_| directory == PROVIDED).map(|name| (*name).into()),
        );
        names.extend(self.names_of_processes(directory));
        names
    }

    /// Returns the pseudo-file at this path, if there is one.
    pub(super) fn pseudo_file(&self, path: &str) -> Option<Entry> {
        // The links of the project have a directory of their own.
        if is_within(path, Project::LINKS) {
            let Some(name) = name_below(Project::LINKS, path) else {
                return Some(Entry::Directory);
            };
            return self.project.links.get(&name).cloned().map(Entry::Link);
        }

        // Most paths lie outside of the directories that have pseudo-files.
        if !is_hidden(path) && !path.starts_with("/etc/") && !is_within(path, PROVIDED) {
            return None;
        }

        let text = |content: String| Entry::Text(content.into());
        let link = |target: &str| Entry::Link(target.into());
        if let Some(entry) = self.figures(path) {
            return Some(text(entry + "\n"));
        }

        Some(match path {
            "/dev/null" => Entry::Device(Device::Null),
            "/dev/zero" => Entry::Device(Device::Zero),
            "/dev/full" => Entry::Device(Device::Full),
            "/dev/random" | "/dev/urandom" => Entry::Device(Device::Random),
            "/dev/fd" => link("/proc/self/fd"),
            "/dev/shm" if self.is_in_docker() => empty_directory(path, 0o1777),
            "/dev/shm" => link(super::paths::SHARED_MEMORY),
            "/dev/stdin" => link("/proc/self/fd/0"),
            "/dev/stdout" => link("/proc/self/fd/1"),
            "/dev/stderr" => link("/proc/self/fd/2"),

            "/etc/mtab" if self.is_in_docker() => link("/proc/mounts"),

            // Describe the simulated machine, and not the host.
            "/proc/meminfo" => {
                let all_memory = ["MemTotal", "MemFree", "MemAvailable"]
                    .map(|key| format!("{key}: {} kB\n", MAX_MEMORY >> 10));
                let unused = "Buffers: Cached: Active: Inactive: SwapTotal: SwapFree: Shmem: Slab: SReclaimable: ";
                text(all_memory.concat() + &unused.replace(' ', " 0 kB\n"))
            }
            "/proc/self" => link(&self.pid().to_string()),
            "/proc/thread-self" => link(&format!("{}/task/{}", self.pid(), self.current)),
            "/sys/devices/system/cpu/online" | "/sys/devices/system/cpu/possible" => {
                text(format!("0-{}\n", self.processors() - 1))
            }

            // The remaining files are found by the directory that contains them.
            PROVIDED => Entry::Directory,
            _ if is_within(path, PROVIDED) => {
                let name = &path[PROVIDED.len() + 1..];
                text((*self.provided.get(name)?).into())
            }
            _ if DIRECTORIES.iter().any(|(listed, _)| is_within(listed, path)) => Entry::Directory,
            _ if is_within(path, rules::DIRECTORY) => Entry::Device(Device::Rules),
            _ if path.starts_with("/etc/") => text(self.file_in_etc(path)?),
            _ => self.file_of_process(path).or_else(|| self.file_of_init(path))?,
        })
    }

    /// The text of a simulated file of `/etc`.
    fn file_in_etc(&self, path: &str) -> Option<String> {
        let is_container = self.overlay.root.is_some();
        Some(match path {
            // The names of hosts are always simulated.
            "/etc/hostname" => format!("{}\n", self.name),
            "/etc/hosts" => self.hosts(),
            "/etc/resolv.conf" if self.is_in_docker() => {
                "nameserver 127.0.0.11\noptions ndots:0\n".into()
            }
            "/etc/resolv.conf" => "nameserver 127.0.0.1\n".into(),

            // Without this file, the C library returns only the first address of a name.
            "/etc/host.conf" if !self.network.aliases.is_empty() => "multi on\n".into(),

            // A container has the users and groups of its image.
            _ if is_container => return None,
            "/etc/group" => format!("user:x:{USER}:\nroot:x:0:\nnogroup:x:65534:\n"),
            "/etc/nsswitch.conf" => "passwd: files\ngroup: files\nhosts: files\n".into(),
            "/etc/passwd" => format!(
                "user:x:{USER}:{USER}::{HOME}:/bin/sh\nroot:x:0:0::{HOME}:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n"
            ),
            _ => return None,
        })
    }
}

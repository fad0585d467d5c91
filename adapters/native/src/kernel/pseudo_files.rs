//! The files that would describe the host. A guest sees pseudo-files, and nothing else of these directories.

mod figures;

use super::network::host_name;
use super::paths::{Entry, is_within};
use super::{Kernel, rules};
use crate::abi::{Fd, FromWord as _};
use crate::real::USER;
use crate::{HOME, Host, MOST_MEMORY, PROVIDED};
use sim_core::NodeId;
use sockets::address::ip_of;

/// Below these paths, only pseudo-files exist.
const HIDDEN: [&str; 8] = [
    "/dev",
    "/proc",
    "/run",
    "/sys",
    "/etc/localtime",
    "/etc/machine-id",
    "/etc/resolv.conf",
    // The Antithesis SDKs would report to this library, and not to the device for rules.
    "/usr/lib/libvoidstar.so",
];

const DIRECTORIES: [&str; 10] = [
    "/dev",
    rules::DIRECTORY,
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
    Rules,
}

pub fn is_hidden(path: &str) -> bool {
    HIDDEN.iter().any(|hidden| is_within(path, hidden))
}

impl Kernel {
    fn hosts(&self) -> String {
        let Some(Host { nodes, clients, .. }) = self.network.host else {
            return format!("127.0.0.1 localhost {}\n", self.name);
        };
        let all = (0..nodes).map(NodeId).chain((0..clients).map(NodeId::client));
        // Like a name server, it changes the order. Otherwise clients would ask only the first node of a service.
        let mut aliases = self.network.aliases.clone();
        aliases.sort_by_cached_key(|(_, id)| {
            (
                !self.network.preferred.contains(id),
                sim_core::Rng::named(self.clock.now, id.0.into()).bits(),
            )
        });
        let names = all.map(|id| (host_name(id), id)).chain(aliases);
        names.fold("127.0.0.1 localhost\n".into(), |text, (name, id)| {
            text + &format!("{} {name}\n", ip_of(id))
        })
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
            // Without it, the C library returns only the first address of a name.
            "/etc/host.conf" if !self.network.aliases.is_empty() => text("multi on\n".into()),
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
            PROVIDED => Entry::Directory,
            _ if is_within(path, PROVIDED) => {
                text((*self.provided.get(&path[PROVIDED.len() + 1..])?).into())
            }
            _ if DIRECTORIES.contains(&path) => Entry::Directory,
            _ if is_within(path, rules::DIRECTORY) => Entry::Device(Device::Rules),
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

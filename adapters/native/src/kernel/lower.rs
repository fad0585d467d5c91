//! The files below the simulated disk: those of the host, or the mounts of a container. Nothing writes to them.
//!
//! A container needs no Linux namespace, because the simulated kernel resolves each path itself. Linux executes only
//! the image's dynamic loader. No address and no result of a call may depend on where the host has cached the image.

use super::Result;
use super::checkout::in_checkout;
use super::disk::errno;
use super::paths::{Entry, host_error, is_within};
use crate::abi::*;
use crate::{Container, Content, HostFiles, ImageFile, Mount, Runtime};
use sim_core::NodeId;
use sim_core::drive::replay::stable_hash;
use sim_core::files::path::{self, Tree};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;

/// The devices of files that have none on the host.
const IMAGE: u64 = u64::MAX;
const INVENTED: u64 = u64::MAX - 1;

/// A regular file, a directory, or a named pipe of an image.
#[derive(Clone)]
pub struct LowerFile {
    /// As guests see it.
    pub path: String,
    pub device: u64,
    pub data: ImageFile,
    /// Whether it belongs to the project or to a mount.
    pub is_of_user: bool,
}

impl LowerFile {
    pub fn is(&self, kind: mode_t) -> bool {
        self.data.mode & S_IFMT == kind
    }
}

pub fn empty_directory(path: &str, mode: mode_t) -> Entry {
    let data =
        ImageFile { mode: S_IFDIR | mode, inode: stable_hash(&path), ..ImageFile::default() };
    Entry::Lower(LowerFile { path: path.into(), device: INVENTED, data, is_of_user: false })
}

/// What the host has at a path.
#[derive(Clone)]
enum OnHost {
    /// Its target, if that is text.
    Link(Option<String>),
    Other(std::fs::Metadata),
}

/// A thread remembers at most this many paths. A program that makes up names would otherwise fill the memory.
const MAX_KNOWN_PATHS: usize = 20_000;

/// What a thread has found on the host.
#[derive(Default)]
struct Known {
    is_on: bool,
    /// By the hash of each path, because paths have long common prefixes. Each entry also has its path.
    paths: BTreeMap<u64, (String, Result<OnHost>)>,
}

thread_local!(static KNOWN: RefCell<Known> = RefCell::default());

/// See [`crate::remember_host_files`].
pub fn remember(memory: HostFiles) {
    KNOWN.with_borrow_mut(|known| {
        known.is_on = memory != HostFiles::Ask;
        if memory == HostFiles::RememberAnew {
            known.paths.clear();
        }
    });
}

fn status_on_host(real: &str) -> Result<OnHost> {
    KNOWN.with_borrow_mut(|known| {
        let hash = stable_hash(&real);
        if let Some((path, status)) = known.paths.get(&hash).filter(|_| known.is_on)
            && path == real
        {
            return status.clone();
        }

        let status = match std::fs::symlink_metadata(real) {
            Ok(metadata) if metadata.is_symlink() => std::fs::read_link(real)
                .map(|target| OnHost::Link(target.to_str().map(str::to_owned))),
            other => other.map(OnHost::Other),
        };
        let status = status.map_err(host_error);
        if known.is_on && known.paths.len() < MAX_KNOWN_PATHS {
            known.paths.insert(hash, (real.to_owned(), status.clone()));
        }
        status
    })
}

/// Returns the entry at `real`, which guests see at `path`. `owner` translates its ids, which differ between hosts.
pub fn on_host(
    real: &str,
    path: &str,
    owner: &dyn Fn([u32; 2]) -> [u32; 2],
) -> Result<Option<Entry>> {
    let metadata = match status_on_host(real) {
        Ok(OnHost::Link(target)) => return Ok(target.map(Entry::Link)),
        Ok(OnHost::Other(metadata)) => metadata,
        Err(ENOENT | ENOTDIR) => return Ok(None),
        Err(error) => return Err(error),
    };

    // Hide a socket, a pipe or a device, because it would lead out of the simulation.
    if !metadata.is_file() && !metadata.is_dir() {
        return Ok(None);
    }

    // Leave out the time of a directory, because it depends on what the host has done in it.
    let data = ImageFile {
        mode: metadata.mode(),
        owner: owner([metadata.uid(), metadata.gid()]),
        size: metadata.len(),
        modified: if metadata.is_dir() { 0 } else { metadata.mtime().max(0) as u64 },
        inode: metadata.ino(),
        target: real.into(),
    };
    let file = LowerFile { path: path.into(), device: metadata.dev(), data, is_of_user: false };
    Ok(Some(Entry::Lower(file)))
}

/// Returns the entry for a file of an image, which guests see at `path`.
fn in_image(data: ImageFile, path: &str) -> Entry {
    if data.mode & S_IFMT == S_IFLNK {
        return Entry::Link(data.target);
    }
    Entry::Lower(LowerFile { path: path.into(), device: IMAGE, data, is_of_user: false })
}

pub fn names_on_host(directory: &str) -> Vec<String> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}

/// The mounts of a container.
pub struct Root {
    /// Their targets have no links and no final slash, so that of the first one is empty.
    pub mounts: Vec<Mount>,
    files: Vec<(String, String)>,
    /// The ids that stand for root in a root folder: a user without privileges may have unpacked it.
    owner: [u32; 2],
    /// Further lines of `/etc/hosts`.
    pub hosts: String,
    pub runtime: Runtime,
    pub domain: Option<String>,
    pub full_names: Vec<(String, NodeId)>,
}

impl Root {
    pub fn new(container: &Container) -> Root {
        let Container { mounts, files, hosts, runtime, domain, full_names, .. } = container.clone();
        let first = Mount { target: String::new(), ..mounts.first().cloned().unwrap_or_default() };
        let owner = match &first.content {
            Content::Host(folder) => std::fs::metadata(folder)
                .map_or([0; 2], |metadata| [metadata.uid(), metadata.gid()]),
            _ => [0; 2],
        };
        let mut root =
            Root { mounts: vec![first], files, owner, hosts, runtime, domain, full_names };
        for mount in mounts.iter().skip(1) {
            // Such as `/var/run/app`, where `/var/run` is a link.
            let target = path::resolve(&root, &mount.target, true)
                .map_or(mount.target.clone(), |found| found.path);
            root.mounts.push(Mount { target, ..mount.clone() });
        }
        root
    }

    pub fn mount_of(&self, path: &str) -> &Mount {
        let around = self.mounts.iter().filter(|mount| is_within(path, &mount.target));
        around.max_by_key(|mount| mount.target.len()).unwrap_or(&self.mounts[0])
    }

    /// The mount that has the content for a path.
    fn source_of(&self, path: &str) -> &Mount {
        Some(self.mount_of(path))
            .filter(|mount| !matches!(mount.content, Content::Volume))
            .unwrap_or(&self.mounts[0])
    }

    /// Whether the owners at a path are the true ones. Those in a folder of the host differ between hosts.
    pub fn knows_owners(&self, path: &str) -> bool {
        matches!(self.source_of(path).content, Content::Image(_))
    }

    /// The paths that exist even if the image lacks them. Some pseudo-files lie in the last two.
    fn fixed_paths(&self) -> impl Iterator<Item = &str> {
        self.mounts
            .iter()
            .map(|mount| &*mount.target)
            .chain(self.files.iter().map(|file| &*file.0))
            .chain(["/etc", "/run"])
    }

    /// Returns what the container has at this path, apart from the disk.
    pub fn entry(&self, path: &str) -> Result<Option<Entry>> {
        // The files that the container was given come before all mounts.
        if let Some((_, text)) = self.files.iter().find(|(given, _)| given == path) {
            return Ok(Some(Entry::Text(text.clone().into())));
        }

        // Look in the mount that contains the path.
        let Mount { target, content, .. } = self.source_of(path);
        let rest = &path[target.len()..];
        let found = match content {
            Content::Image(image) => {
                let path_in_image = if rest.is_empty() { "/" } else { rest };
                image.file(path_in_image).map(|data| in_image(data, path))
            }
            Content::Host(folder) => self.entry_on_host(folder, path, rest)?,
            Content::Text(text) if rest.is_empty() => Some(Entry::Text(text.clone().into())),
            Content::Memory if rest.is_empty() => Some(empty_directory(path, 0o1777)),
            _ => None,
        };

        if found.is_some() {
            return Ok(found);
        }

        // The directories above a mount or a given file exist even if the image lacks them.
        let is_needed =
            self.fixed_paths().any(|fixed| is_within(fixed, path.trim_end_matches('/')));
        Ok(if is_needed { Some(empty_directory(path, 0o755)) } else { None })
    }

    /// Returns the entry at `path` in a mount of the host's `folder`. `rest` is the part of the path below the mount.
    fn entry_on_host(&self, folder: &str, path: &str, rest: &str) -> Result<Option<Entry>> {
        let real = format!("{}{rest}", folder.trim_end_matches('/'));
        let real = if real.is_empty() { "/" } else { &real };

        // Linux must not follow a link that an image or a mount has covered with a directory.
        if self.has_link_above(real, rest) || ["/dev", "/proc", "/sys"].contains(&real) {
            return Ok(None);
        }
        let is_root_mount = rest.len() == path.len();
        if !is_root_mount {
            return in_checkout(real, path, rest);
        }

        // The owner of the root folder appears as root.
        let owner =
            |ids: [u32; 2]| [0, 1].map(|at| if ids[at] == self.owner[at] { 0 } else { ids[at] });
        on_host(real, path, &owner)
    }

    /// A volume shows the root, although the way to it may have led through another mount.
    fn has_link_above(&self, real: &str, rest: &str) -> bool {
        let mount = self.mount_of(rest);
        let start = real.len().saturating_sub(rest.len());
        let ends = mount.target.match_indices('/').skip(1).map(|(end, _)| start + end);
        matches!(mount.content, Content::Volume)
            && ends.into_iter().any(|end| std::path::Path::new(&real[..end]).is_symlink())
    }

    /// The names that may exist in a directory.
    pub fn names(&self, directory: &str) -> Vec<String> {
        let Mount { target, content, .. } = self.source_of(directory);
        let mut names = match content {
            Content::Image(image) => image.names(&directory[target.len()..]),
            Content::Host(folder) => {
                names_on_host(&format!("{folder}{}", &directory[target.len()..]))
            }
            _ => Vec::new(),
        };
        names.extend(self.fixed_paths().filter_map(|path| name_below(directory, path)));
        names
    }
}

/// The entry of a directory that leads to a path.
pub fn name_below(directory: &str, path: &str) -> Option<String> {
    Some(
        path.strip_prefix(directory.trim_end_matches('/'))?
            .strip_prefix('/')?
            .split('/')
            .next()?
            .into(),
    )
}

/// Only for the targets of mounts: what is missing counts as a directory. An entry is where a link leads.
impl Tree for Root {
    type Entry = Option<String>;
    type Error = Error;

    fn error(kind: std::io::ErrorKind) -> Error {
        errno(kind)
    }
    fn root(&self) -> Result<Self::Entry> {
        Ok(None)
    }
    fn child(&self, _: &Self::Entry, path: &str) -> Result<Option<Self::Entry>> {
        Ok(Some(if let Some(Entry::Link(target)) = self.entry(path)? {
            Some(target)
        } else {
            None
        }))
    }
    fn can_enter(&self, _: &Self::Entry) -> bool {
        true
    }
    fn is_on_disk(_: &Self::Entry) -> bool {
        false
    }
    fn leads_to(&self, entry: &Self::Entry) -> Option<String> {
        entry.clone()
    }
}

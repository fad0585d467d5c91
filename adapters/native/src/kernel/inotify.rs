//! The instances of inotify(7), and the events that calls on files cause.

use super::Kernel;
use super::descriptor::{NamedFile, OpenFile, Source};
use super::identity::Identity;
use super::volumes::News;
use crate::abi::*;
use crate::real::{Memory, bytes_of};
use sim_core::files::FileId;
use sim_core::sorted::VecMap;
use std::collections::VecDeque;

/// The default of `max_queued_events`.
const MAX_QUEUED: usize = 16_384;
const HEADER: usize = size_of::<inotify_event>();

#[derive(Clone, Default)]
pub struct Watchers {
    /// By the ids of their open files.
    pub instances: VecMap<u64, Instance>,
    /// The kinds of event that a watch has ever asked for, and the same for shared files.
    pub events: u32,
    pub shared_events: u32,
    /// The open files that were mapped. A mapping keeps its file open, and delays the events of its close.
    pub mapped: sim_core::sorted::VecSet<u64>,
    delayed: Vec<(FileId, [Event; 2])>,
}

#[derive(Clone, Default)]
pub struct Instance {
    pub watches: VecMap<Identity, Watch>,
    pub last_number: c_int,
    /// The events as a guest reads them, and the stamp of the last one.
    pub queue: VecDeque<Vec<u8>>,
    pub stamp: u64,
}

#[derive(Clone, Copy)]
pub struct Watch {
    pub number: c_int,
    pub mask: u32,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Event {
    /// What must be watched: the file itself, or its directory.
    subject: Identity,
    /// With `IN_EXCL_UNLINK` if the file has no name any more.
    pub mask: u32,
    cookie: u32,
    name: String,
}

impl Instance {
    fn push(&mut self, number: c_int, mask: u32, cookie: u32, name: &str) {
        if self.queue.len() >= MAX_QUEUED && mask != IN_Q_OVERFLOW {
            return self.push(-1, IN_Q_OVERFLOW, 0, "");
        }
        let name = bytes_of(name);
        let length = if name.is_empty() { 0 } else { (name.len() + 1).next_multiple_of(HEADER) };
        let mut bytes =
            encode!(inotify_event { wd: number, mask: mask, cookie: cookie, len: length }).to_vec();
        bytes.extend(name);
        bytes.resize(HEADER + length, 0);
        if self.queue.back() != Some(&bytes) {
            self.queue.push_back(bytes);
        }
    }

    pub fn remove(&mut self, subject: Identity) {
        if let Some(watch) = self.watches.remove(&subject) {
            self.push(watch.number, IN_IGNORED, 0, "");
        }
    }
}

fn with_kind(mask: u32, is_directory: bool) -> u32 {
    if is_directory { mask | IN_ISDIR } else { mask }
}

fn of_itself(subject: Identity, mask: u32) -> Event {
    Event { subject, mask, cookie: 0, name: String::new() }
}

impl Kernel {
    pub fn is_watched(&self, events: u32) -> bool {
        self.watchers.events & events != 0 || self.is_watched_elsewhere(events)
    }

    pub(super) fn deliver_event(&mut self, Event { subject, mask, cookie, name }: &Event) {
        let stamp = self.stamp();
        for instance in self.watchers.instances.values_mut() {
            let Some(watch) = instance.watches.get(subject).copied() else { continue };
            let common = watch.mask & mask;
            let fits = common & IN_ALL_EVENTS != 0 && common & IN_EXCL_UNLINK == 0;
            if fits {
                instance.push(watch.number, mask & !IN_EXCL_UNLINK, *cookie, name);
            }
            if *mask == IN_DELETE_SELF || fits && watch.mask & IN_ONESHOT != 0 {
                instance.remove(*subject);
            } else if !fits {
                continue;
            }
            (instance.stamp, self.has_changed) = (stamp, true);
        }
    }

    fn emit(&mut self, event: Event) {
        self.deliver_event(&event);
        if event.subject.is_shared() {
            self.announce(News::Event(event));
        }
    }

    fn in_directory(&self, path: &str, mask: u32) -> Event {
        let (parent, name) = path.rsplit_once('/').unwrap_or_default();
        let subject = self.identity_at(if parent.is_empty() { "/" } else { parent });
        Event { subject, mask, cookie: 0, name: name.into() }
    }

    pub(super) fn events_of(&self, file: &NamedFile, mask: u32) -> [Event; 2] {
        let is_directory = match &file.source {
            Source::Disk(id) => self.files.is_directory(*id),
            Source::Lower(lower) => lower.file.is(S_IFDIR),
            other => matches!(other, Source::Directory),
        };
        let path = self.path_of(file);
        let mask = with_kind(mask, is_directory) | if path.is_none() { IN_EXCL_UNLINK } else { 0 };
        [
            self.in_directory(path.as_ref().unwrap_or(&file.path), mask),
            of_itself(self.identity_of(file), mask),
        ]
    }

    /// After a call with a descriptor.
    pub fn notify_open_file(&mut self, open_file: &OpenFile, mask: u32) {
        if self.is_watched(mask)
            && !open_file.has(O_PATH)
            && let Some(file) = open_file.file()
        {
            self.events_of(file, mask).into_iter().for_each(|event| self.emit(event));
        }
    }

    /// After a call with this resolved path.
    pub fn notify_path(&mut self, path: &str, is_directory: bool, mask: u32) {
        self.emit(self.in_directory(path, with_kind(mask, is_directory)));
        self.emit(of_itself(self.identity_at(path), with_kind(mask, is_directory)));
    }

    /// A file or a directory has got its first name, or a further one.
    pub fn notify_creation(&mut self, path: &str, id: FileId) {
        if self.is_watched(IN_CREATE | IN_ATTRIB) {
            self.emit(of_itself(self.identity(id), IN_ATTRIB));
            self.emit(self.in_directory(path, with_kind(IN_CREATE, self.files.is_directory(id))));
        }
    }

    pub fn notify_removal(&mut self, path: &str, id: FileId) {
        if self.is_watched(IN_ALL_EVENTS) {
            let is_directory = self.files.is_directory(id);
            if !is_directory {
                self.emit(of_itself(self.identity(id), IN_ATTRIB));
            }
            self.notify_if_gone(id);
            self.emit(self.in_directory(path, with_kind(IN_DELETE, is_directory)));
        }
    }

    pub fn notify_rename(&mut self, [from, to]: [&str; 2], id: FileId, replaced: Option<FileId>) {
        if !self.is_watched(IN_ALL_EVENTS) || replaced == Some(id) {
            return;
        }
        let is_directory = self.files.is_directory(id);
        let cookie = (self.stamp() as u32) << 8 | (self.node().0 + 1) & 0xff;
        for (path, mask) in [(from, IN_MOVED_FROM), (to, IN_MOVED_TO)] {
            self.emit(Event { cookie, ..self.in_directory(path, with_kind(mask, is_directory)) });
        }
        if let Some(old) = replaced {
            self.emit(of_itself(self.identity(old), with_kind(IN_ATTRIB, is_directory)));
        }
        self.emit(of_itself(self.identity(id), IN_MOVE_SELF));
        replaced.into_iter().for_each(|old| self.notify_if_gone(old));
    }

    pub(super) fn notify_close(&mut self, open_file: &OpenFile) {
        let was_mapped = self.watchers.mapped.remove(&open_file.id);
        if !self.is_watched(IN_ALL_EVENTS) {
            return;
        }

        let mask = if open_file.can_write() { IN_CLOSE_WRITE } else { IN_CLOSE_NOWRITE };
        match open_file.on_disk().zip(open_file.file()) {
            Some((id, file))
                if was_mapped && self.is_watched(mask) && self.mapped_files().contains(&id) =>
            {
                let close = (id, self.events_of(file, mask));
                if !self.watchers.delayed.contains(&close) {
                    self.watchers.delayed.push(close);
                }
            }
            _ => {
                self.notify_open_file(open_file, mask);
                open_file.on_disk().into_iter().for_each(|id| self.notify_if_gone(id));
            }
        }
    }

    /// We do not see `munmap`, so this looks for it when all threads wait. Returns whether it has found one.
    pub(super) fn notify_unmapped(&mut self) -> bool {
        if self.watchers.delayed.is_empty() {
            return false;
        }
        let mapped = self.mapped_files();
        let before = self.watchers.delayed.len();
        for (id, events) in std::mem::take(&mut self.watchers.delayed) {
            if mapped.contains(&id) {
                self.watchers.delayed.push((id, events));
            } else {
                events.into_iter().for_each(|event| self.emit(event));
                self.notify_if_gone(id);
            }
        }
        self.watchers.delayed.len() < before
    }

    fn mapped_files(&self) -> Vec<FileId> {
        let threads = self.threads.iter().filter(|(id, thread)| **id == thread.pid);
        let mappings = threads.flat_map(|(_, thread)| Memory(thread.real).mappings());
        mappings.filter_map(|mapping| self.mapped_at(mapping.offset?)).collect()
    }

    /// A file lives while it has a name or is open.
    fn notify_if_gone(&mut self, id: FileId) {
        let mut open = self.processes.values().flat_map(|process| process.descriptors.values());
        if self.files.links(id) == 0
            && !open.any(|descriptor| descriptor.open_file.on_disk() == Some(id))
        {
            self.emit(of_itself(self.identity(id), IN_DELETE_SELF));
        }
    }
}

//! The disk with all volumes and folders that containers share, and what each of them holds there.
//!
//! Only one machine runs at a time, and it borrows this disk for its turn. So all see the same files. The others
//! learn of events, of changes to their mapped files and of free locks at the start of their next turns.

use super::descriptor::Object;
use super::identity::Identity;
use super::inotify::Event;
use super::locks::{Lock, Owner};
use super::network::UnixName;
use super::{Kernel, Result};
use crate::abi::*;
use sim_core::NodeId;
use sim_core::files::{FileId, FileSystem};
use sim_core::sorted::VecMap;
use std::ops::Range;

/// The shared volumes of a run.
#[derive(Clone)]
pub struct Volumes {
    pub(super) system: FileSystem,
    /// The copies of lower files, each with the identity of its original.
    pub(super) copies: VecMap<FileId, Identity>,
    members: VecMap<NodeId, Member>,
    /// The machines that have got their first news.
    woken: Vec<NodeId>,
}

#[derive(Clone, Default)]
struct Member {
    holds: Holdings,
    news: Vec<News>,
}

/// What a machine has on the volumes between two turns.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Holdings {
    locks: Vec<Lock>,
    awaits_lock: bool,
    /// The kinds of event that it watches.
    events: u32,
    mapped: Vec<FileId>,
    /// Its sockets and open named pipes.
    channels: Vec<FileId>,
    /// The events with which Linux would close its files.
    closings: Vec<Event>,
}

#[derive(Clone, Debug)]
pub(super) enum News {
    Event(Event),
    Changed(FileId, Range<u64>),
    Unlocked,
}

#[derive(Clone, Debug)]
pub(super) enum Update {
    Holds(Holdings),
    Announces(News),
    HasRead,
    Copies(FileId, Identity),
}

impl Holdings {
    fn wants(&self, news: &News) -> bool {
        match news {
            News::Event(event) => event.mask & self.events != 0,
            News::Changed(id, _) => self.mapped.contains(id),
            News::Unlocked => self.awaits_lock,
        }
    }
}

impl Default for Volumes {
    fn default() -> Volumes {
        Volumes {
            system: FileSystem::shared(),
            copies: VecMap::new(),
            members: VecMap::new(),
            woken: Vec::new(),
        }
    }
}

impl Volumes {
    /// Their files, with one directory for each volume.
    pub fn files(&self) -> &FileSystem {
        &self.system
    }

    /// A machine that needs a turn now.
    pub fn take_woken(&mut self) -> Option<NodeId> {
        self.woken.pop()
    }

    /// After a crash or a kill: closes the files of a machine, and frees its locks.
    pub fn leave(&mut self, node: NodeId) {
        let Some(member) = self.members.remove(&node) else { return };
        for event in member.holds.closings {
            self.announce(node, &News::Event(event));
        }
        self.announce(node, &News::Unlocked);
    }

    pub(super) fn apply(&mut self, node: NodeId, update: &Update) {
        let member = self.members.entry(node).or_default();
        match update {
            Update::Holds(new) => {
                if std::mem::replace(&mut member.holds, new.clone()).locks != new.locks {
                    self.announce(node, &News::Unlocked);
                }
            }
            Update::Announces(news) => self.announce(node, news),
            Update::HasRead => member.news.clear(),
            Update::Copies(id, original) => _ = self.copies.insert(*id, *original),
        }
    }

    fn announce(&mut self, from: NodeId, news: &News) {
        for (node, member) in &mut self.members {
            if *node != from && member.holds.wants(news) {
                if member.news.is_empty() {
                    self.woken.push(*node);
                }
                member.news.push(news.clone());
            }
        }
    }
}

impl Kernel {
    pub(super) fn node(&self) -> NodeId {
        self.network.host.map_or(NodeId(0), |host| host.id)
    }

    fn others(&self) -> impl Iterator<Item = &Holdings> {
        let members = self.files.volumes().members.iter();
        members.filter(|(node, _)| **node != self.node()).map(|(_, member)| &member.holds)
    }

    /// The paths at which it has shared mounts.
    pub fn shared_mounts(&self) -> Vec<String> {
        let mounts = self.files.mounts.iter().flat_map(|root| &root.mounts);
        mounts.filter(|mount| mount.shared.is_some()).map(|mount| mount.target.clone()).collect()
    }

    /// Notes whether a call uses a shared file. With a mapped one, each call can lie between two uses.
    pub fn on_call(&mut self, descriptor: Option<Fd>) {
        if let Some(fd) = descriptor {
            self.on_use_by_test(fd);
        }
        if self.files.mounts.is_some() {
            let open_file = descriptor.and_then(|fd| self.any_open_file(fd).ok());
            self.files.has_shared |= open_file
                .is_some_and(|file| self.identity_of_any(&file).is_shared())
                || self
                    .files
                    .volumes()
                    .members
                    .get(&self.node())
                    .is_some_and(|own| !own.holds.mapped.is_empty());
        }
    }

    /// A call reads at a resolved path. Another machine may change a shared file before the next call.
    pub fn look_at(&mut self, path: &str) {
        let Some(mount) = self.overlay.root.as_ref().map(|root| root.mount_of(path)) else {
            return;
        };
        let is_shared = mount.shared.is_some();
        self.files.has_shared |= is_shared;
        if mount.is_substitute {
            let target = mount.target.clone();
            self.report(format!(
                "looked into {target:?}, but has its own volume there, without the service's files"
            ));
        }
        if is_shared {
            self.on_system_reached();
        }
    }

    pub(super) fn announce(&mut self, news: News) {
        if self.others().any(|other| other.wants(&news)) {
            self.files.update(self.node(), Update::Announces(news));
        }
    }

    pub(super) fn is_watched_elsewhere(&self, events: u32) -> bool {
        self.others().any(|other| other.events & events != 0)
    }

    pub(super) fn rival_elsewhere(&self, lock: &Lock) -> Option<Lock> {
        self.others().find_map(|other| other.locks.iter().copied().find(|held| held.excludes(lock)))
    }

    /// Fails for a socket or a named pipe whose other end is on another machine.
    pub fn check_channel(&mut self, id: FileId) -> Result<()> {
        if !self.others().any(|other| other.channels.contains(&id)) {
            return Ok(());
        }
        let kind = if self.kind_of(id) == S_IFSOCK { "Unix socket" } else { "named pipe" };
        Err(self.cannot_reach(kind, &self.search(id).unwrap_or_default()))
    }

    /// The error for a Unix socket that does not exist here.
    pub fn missing_socket(&mut self, path: &str) -> Error {
        match &self.overlay.root {
            Some(root) if root.mount_of(path).is_substitute => {
                self.cannot_reach("Unix socket", path)
            }
            _ => ENOENT,
        }
    }

    fn cannot_reach(&mut self, kind: &str, path: &str) -> Error {
        self.turn.obstacle = Some(format!(
            "tried to reach another service through the {kind} {path:?}, which is not simulated. Let them use TCP"
        ));
        ECONNREFUSED
    }

    /// At the start of a turn.
    pub(super) fn read_news(&mut self) {
        let member = self.files.volumes().members.get(&self.node());
        let Some(member) = member.filter(|member| !member.news.is_empty()) else { return };
        for news in member.news.clone() {
            match news {
                News::Event(event) => self.deliver_event(&event),
                News::Changed(id, bytes) => self.refresh_mapped(id, bytes),
                News::Unlocked => self.awaits_shared_lock = false,
            }
        }
        self.wake_waiters();
        self.files.update(self.node(), Update::HasRead);
    }

    /// At the end of a turn: records what this machine holds on the shared volumes, for the other machines.
    pub(super) fn publish(&mut self) {
        if self.files.mounts.is_none() {
            return;
        }

        let mut holds = Holdings {
            awaits_lock: self.awaits_shared_lock,
            events: self.watchers.shared_events,
            mapped: self.write_back_shared(),
            ..Holdings::default()
        };

        // Add its locks on shared files.
        for lock in self.locks.iter().filter(|lock| lock.file.is_shared()) {
            // Give the owner the id 0, which no process or open file of another machine has.
            let owner = match lock.owner {
                Owner::Process(_) => Owner::Process(0),
                Owner::OpenFile(_) => Owner::OpenFile(0),
                Owner::Whole(_) => Owner::Whole(0),
            };
            holds.locks.push(Lock { owner, ..*lock });
        }

        // Add its sockets and named pipes, and the events that closing its files would cause.
        for (name, socket) in &self.network.names {
            let is_open = socket.strong_count() > 0;
            if is_open && let UnixName::File(id) = name {
                holds.channels.push(*id);
            }
        }
        for descriptor in self.processes.values().flat_map(|process| process.descriptors.values()) {
            let open_file = &descriptor.open_file;
            match &open_file.object {
                Object::Stream(stream) => {
                    let name = stream.pipe().and_then(|pipe| pipe.borrow().name);
                    holds.channels.extend(name.map(|name| name.file));
                }
                Object::File(file)
                    if open_file.can_write() && self.identity_of(file).is_shared() =>
                {
                    holds.closings.extend(self.events_of(file, IN_CLOSE_WRITE));
                }
                _ => {}
            }
        }
        holds.channels.retain(|id| id.is_shared());

        // Record the holdings only if they have changed.
        if self.files.volumes().members.get(&self.node()).is_none_or(|own| own.holds != holds) {
            self.files.update(self.node(), Update::Holds(holds));
        }
    }
}

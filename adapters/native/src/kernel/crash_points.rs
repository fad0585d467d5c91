//! The moments at which a crash is worth trying: before and after each call that changes a file or uses a connection.
//! A point has the name of what the call does, such as `after rename log-*.tmp`.

use super::descriptor::OpenFile;
use super::paths::{SHARED_MEMORY, is_within};
use super::socket::{Role, SocketAddress};
use super::{Id, Kernel, Result};
use crate::abi::*;
use crate::{Call, HOME, Point, Side};
use sim_core::foreign::WRITES;
use sim_core::sorted::VecMap;
use syscalls::Sysno;

/// A call with its object.
type Action = (Call, String);

#[derive(Clone, Default)]
pub struct CrashPoints {
    pub is_on: bool,
    /// What each thread does that has passed the point before its call.
    running: VecMap<Id, Action>,
}

/// A path with `*` for its numbers and random parts.
fn pattern(path: &str) -> String {
    let path = path.strip_prefix(HOME).map_or(path, |rest| rest.strip_prefix('/').unwrap_or("."));
    let mut pattern = String::new();
    for part in path.split_inclusive(['/', '.', '-']) {
        let word = part.trim_end_matches(['/', '.', '-']);
        let has = |class: fn(&u8) -> bool| word.bytes().skip(1).any(|byte| class(&byte));
        let stem = word.trim_end_matches(|it: char| it.is_ascii_digit() || it == '_');
        let is_random = has(u8::is_ascii_uppercase) && has(u8::is_ascii_lowercase)
            || stem.contains(|it: char| it.is_ascii_digit())
            || word.len() >= 4 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
        let kept = if word.starts_with("tmp") {
            "tmp"
        } else if is_random {
            ""
        } else {
            stem
        };
        pattern.extend([kept, if kept == word { "" } else { "*" }, &part[word.len()..]]);
    }
    pattern.replace(|it: char| it.is_control() || it == '`', "?")
}

impl Kernel {
    /// Handles a call, and ends the turn at its points.
    pub fn pass_crash_points(
        &mut self,
        number: u64,
        arguments: &[u64; 6],
        call: fn(&mut Kernel) -> Result,
    ) -> Result {
        // A health check is not under test.
        if self.service.is_some_and(|(job, _)| job != self.processes[&self.pid()].job) {
            return call(self);
        }
        let (id, number) = (self.current, Sysno::new(number as usize));
        if !self.crash_points.running.contains_key(&id)
            && let Some(action) = number.and_then(|it| self.action(it, arguments))
        {
            self.reach(Side::Before, action.clone());
            self.crash_points.running.insert(id, action);
            return Err(Error::Blocked);
        }
        let result = call(self);
        let action = match (number, result) {
            (_, Err(Error::Blocked)) => None,
            (Some(Sysno::read | Sysno::readv | Sysno::recvfrom | Sysno::recvmsg), Ok(1..)) => {
                let connection = self
                    .open_file(Fd(arguments[0] as c_int))
                    .ok()
                    .and_then(|it| self.service_port(&it));
                connection.map(|(port, is_own)| match is_own {
                    true => (Call::Transfer, format!("request at port {port}")),
                    false => (Call::Transfer, format!("answer from port {port}")),
                })
            }
            _ => self.crash_points.running.remove(&id).filter(|_| matches!(result, Ok(0..))),
        };
        if let Some(action) = action {
            self.reach(Side::After, action);
        }
        result
    }

    fn reach(&mut self, side: Side, (call, object): Action) {
        // Each point has its own time, so that a scenario can name it.
        self.clock.now += 10;
        let point = Point { side, call, object };
        (self.turn.crash_point, self.turn.point) = (Some(point.to_string()), Some(point));
    }

    /// What a call is about to change.
    fn action(&self, call: Sysno, arguments: &[u64; 6]) -> Option<Action> {
        use Sysno::*;
        let descriptor = |place: usize| Fd(arguments[place] as c_int);
        let named = |verb: Call, path: &str| {
            (!is_within(path, SHARED_MEMORY)).then(|| (verb, pattern(path)))
        };
        let by_path = |verb, base, place: usize, exists: bool| {
            let found = self.find(base, Address(arguments[place]), false).ok()?;
            let can_change = found.is_on_disk || self.is_covered(&found.path);
            named(verb, &found.path).filter(|_| can_change && found.entry.is_some() == exists)
        };
        let by_descriptor = |verb| {
            let open_file = self.open_file(descriptor(0)).ok()?;
            let path = self.path_of(open_file.file()?)?;
            named(verb, &path).filter(|_| self.files.find(&path).is_ok())
        };
        let opens = |base, place: usize| {
            let with = |flag, verb, exists| {
                (arguments[place + 1] as c_int & flag != 0)
                    .then(|| by_path(verb, base, place, exists))
                    .flatten()
            };
            with(O_CREAT, Call::Create, false).or_else(|| with(O_TRUNC, Call::Truncate, true))
        };
        match call {
            write | sendto => by_descriptor(Call::Write)
                .or_else(|| self.sending(descriptor(0), arguments[1], arguments[2])),
            writev | pwrite64 | pwritev | pwritev2 | sendmsg | sendfile => {
                by_descriptor(Call::Write).or_else(|| self.sending(descriptor(0), 0, 0))
            }
            fsync | fdatasync => by_descriptor(Call::Sync),
            io_submit => Some((Call::Transfer, "asynchronous transfer".into())),
            msync => Some((Call::Sync, "of a mapped file".into())),
            sync | syncfs => Some((Call::Sync, "of all files".into())),
            ftruncate => by_descriptor(Call::Truncate),
            fallocate => by_descriptor(Call::Allocate),
            truncate => by_path(Call::Truncate, Fd::CWD, 0, true),
            open => opens(Fd::CWD, 0),
            openat => opens(descriptor(0), 1),
            creat => by_path(Call::Create, Fd::CWD, 0, false)
                .or_else(|| by_path(Call::Truncate, Fd::CWD, 0, true)),
            mkdir => by_path(Call::Create, Fd::CWD, 0, false),
            mkdirat => by_path(Call::Create, descriptor(0), 1, false),
            link | symlink => by_path(Call::Link, Fd::CWD, 1, false),
            symlinkat => by_path(Call::Link, descriptor(1), 2, false),
            linkat => by_path(Call::Link, descriptor(2), 3, false),
            rename => by_path(Call::Rename, Fd::CWD, 0, true),
            renameat | renameat2 => by_path(Call::Rename, descriptor(0), 1, true),
            unlink | rmdir => by_path(Call::Remove, Fd::CWD, 0, true),
            unlinkat => by_path(Call::Remove, descriptor(0), 1, true),
            _ => None,
        }
    }

    fn sending(&self, fd: Fd, at: u64, length: u64) -> Option<Action> {
        let (port, is_own) = self.service_port(&*self.open_file(fd).ok()?)?;
        if is_own {
            return Some((Call::Transfer, format!("answer at port {port}")));
        }
        let start = self.memory().read(Address(at), length.min(24) as usize).unwrap_or_default();
        let is_there = |verb: &&str| {
            // A byte of a length can stand before it, but `postgres` is no `POST`.
            start
                .split(|byte| !byte.is_ascii_alphabetic())
                .any(|word| word.to_ascii_uppercase().ends_with(verb.as_bytes()))
        };
        let verb = ["COMMIT"].iter().chain(WRITES).copied().find(is_there);
        Some((Call::Transfer, format!("{} to port {port}", verb.unwrap_or("request"))))
    }

    /// For a TCP connection to another machine: the port that has accepted it, and whether that is one of ours.
    fn service_port(&self, open_file: &OpenFile) -> Option<(u16, bool)> {
        let socket = open_file.socket().ok().filter(|it| matches!(it.role(), Role::Tcp(_)))?;
        let (own, Some(SocketAddress::Inet(peer))) = (socket.inet(), socket.peer.borrow().clone())
        else {
            return None;
        };
        let mut bound = self.network.bound.iter().filter_map(|it| it.upgrade());
        // A server may have closed its port already. Linux chooses the ports of clients from 32 768 on.
        let is_own = own.port() < 32_768
            || bound.any(|it| {
                it.socket().is_ok_and(|it| it.listens() && it.inet().port() == own.port())
            });
        (own.ip() != peer.ip()).then_some((if is_own { own.port() } else { peer.port() }, is_own))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn numbers_and_random_parts_of_a_path_do_not_make_new_points() {
        for (path, pattern) in [
            ("/data", "."),
            ("/data/db.sqlite-wal", "db.sqlite-wal"),
            ("/data/pg_wal/0000000100000000000000A1", "pg_wal/*"),
            ("/data/MANIFEST-000012", "MANIFEST-*"),
            ("/data/segment_7.log", "segment*.log"),
            ("/data/state.xKqTwe", "state.*"),
            ("/tmp/tmpab_cdxyz", "/tmp/tmp*"),
        ] {
            assert_eq!(super::pattern(path), pattern);
        }
    }
}

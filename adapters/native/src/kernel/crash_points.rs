//! The moments at which a crash is worth trying: before and after each call that changes a file or uses a connection.
//! A point has the name of what the call does, such as `after rename log-*.tmp`.

use super::paths::{SHARED_MEMORY, is_within};
use super::socket::Role;
use super::{Id, Kernel, Result};
use crate::abi::*;
use crate::calls::{Buffers, Header};
use crate::{Call, HOME, Point, Side, Transfer};
use sim_core::foreign::WRITES;
use sim_core::foreign::requests::Stage;
use sim_core::sorted::VecMap;
use syscalls::Sysno;

/// The bytes of a request that can name it. The table of a query comes after all its columns.
const NAMING_BYTES: usize = 4_096;
/// The bytes that can have the verb of its short name.
const VERB_BYTES: usize = 24;

#[derive(Clone, Default)]
pub struct CrashPoints {
    pub is_on: bool,
    /// What each thread does that has passed the point before its call.
    running: VecMap<Id, Point>,
}

/// A path with `*` for its numbers and random parts.
fn pattern(path: &str) -> String {
    let path = path.strip_prefix(HOME).map_or(path, |rest| rest.strip_prefix('/').unwrap_or("."));
    let mut pattern = String::new();
    for part in path.split_inclusive(['/', '.', '-']) {
        let word = part.trim_end_matches(['/', '.', '-']);
        let has = |class: fn(&u8) -> bool| word.bytes().skip(1).any(|byte| class(&byte));
        let stem = word.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '_');
        let is_random = has(u8::is_ascii_uppercase) && has(u8::is_ascii_lowercase)
            || stem.contains(|letter: char| letter.is_ascii_digit())
            || word.len() >= 4 && word.bytes().all(|byte| byte.is_ascii_hexdigit());

        let shown = if word.starts_with("tmp") {
            "tmp"
        } else if is_random {
            ""
        } else {
            stem
        };
        pattern.extend([shown, if shown == word { "" } else { "*" }, &part[word.len()..]]);
    }
    pattern.replace(|letter: char| letter.is_control() || letter == '`', "?")
}

fn before(call: Call, object: String) -> Point {
    Point { side: Side::Before, call, object, transfer: None }
}

fn after(mut point: Point) -> Point {
    if let Some(transfer) = &mut point.transfer {
        transfer.stage =
            if transfer.stage.is_at_sender() { Stage::RequestSent } else { Stage::AnswerSent };
        transfer.start = Vec::new();
    }
    Point { side: Side::After, ..point }
}

fn verb(request: &[u8]) -> Option<&'static str> {
    let start = request[..request.len().min(VERB_BYTES)].to_ascii_uppercase();
    // A byte of a length can stand before it, but `postgres` is no `POST`.
    let is_there = |verb: &&str| {
        start.split(|byte| !byte.is_ascii_alphabetic()).any(|word| word.ends_with(verb.as_bytes()))
    };
    ["COMMIT"].iter().chain(WRITES).copied().find(is_there)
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

        // At the point before a call, end the turn. The next attempt of the call then executes it.
        let id = self.current;
        let number = Sysno::new(number as usize);
        if !self.crash_points.running.contains_key(&id)
            && let Some(point) = number.and_then(|call| self.point_before(call, arguments))
        {
            self.reach(point.clone());
            self.crash_points.running.insert(id, after(point));
            return Err(Error::Blocked);
        }

        // Only a call that has succeeded has a point behind it.
        let result = call(self);
        let point = match (number, result) {
            (_, Err(Error::Blocked)) => None,
            (Some(Sysno::read | Sysno::readv | Sysno::recvfrom | Sysno::recvmsg), Ok(1..)) => {
                self.has_read(Fd(arguments[0] as c_int))
            }
            _ => self.crash_points.running.remove(&id).filter(|_| matches!(result, Ok(0..))),
        };
        if let Some(point) = point {
            self.reach(point);
        }
        result
    }

    fn reach(&mut self, point: Point) {
        // Each point has its own time, so that a scenario can name it.
        self.clock.now += 10;
        (self.turn.crash_point, self.turn.point) = (Some(point.to_string()), Some(point));
    }

    /// The point before a call, if the call is about to change a file or to send something.
    fn point_before(&self, call: Sysno, arguments: &[u64; 6]) -> Option<Point> {
        use Sysno::*;
        let descriptor = |place: usize| Fd(arguments[place] as c_int);

        // A point has the pattern of its path. Files in memory get none, because no crash keeps them.
        let named = |verb: Call, path: &str| {
            (!is_within(path, SHARED_MEMORY)).then(|| before(verb, pattern(path)))
        };

        // A call with a path changes the disk only if the file exists, or does not, as the call needs it.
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

        // `open` changes the disk only if it creates or empties the file. Its flags follow its path.
        let opens = |base, place: usize| {
            let with = |flag, verb, exists| {
                (arguments[place + 1] as c_int & flag != 0)
                    .then(|| by_path(verb, base, place, exists))
                    .flatten()
            };
            with(O_CREAT, Call::Create, false).or_else(|| with(O_TRUNC, Call::Truncate, true))
        };

        match call {
            // These calls change or store the content of a file.
            write | sendto | writev | pwrite64 | pwritev | pwritev2 | sendmsg | sendfile => {
                by_descriptor(Call::Write).or_else(|| self.sending(call, arguments))
            }
            fsync | fdatasync => by_descriptor(Call::Sync),
            io_submit => Some(before(Call::Transfer, "asynchronous transfer".into())),
            msync => Some(before(Call::Sync, "of a mapped file".into())),
            sync | syncfs => Some(before(Call::Sync, "of all files".into())),
            ftruncate => by_descriptor(Call::Truncate),
            fallocate => by_descriptor(Call::Allocate),
            truncate => by_path(Call::Truncate, Fd::CWD, 0, true),

            // These calls create, move or remove a name.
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

    fn sending(&self, call: Sysno, arguments: &[u64; 6]) -> Option<Point> {
        let mut transfer =
            self.transfer(Fd(arguments[0] as c_int), Stage::BeforeRequest, Stage::BeforeAnswer)?;
        let object = if transfer.stage.is_at_sender() {
            transfer.start = self.first_bytes(call, arguments).unwrap_or_default();
            // Stored scenarios call it a `request` if it has several buffers.
            let verb =
                verb(&transfer.start).filter(|_| matches!(call, Sysno::write | Sysno::sendto));
            format!("{} to port {}", verb.unwrap_or("request"), transfer.port)
        } else {
            format!("answer at port {}", transfer.port)
        };
        Some(Point { transfer: Some(transfer), ..before(Call::Transfer, object) })
    }

    fn first_bytes(&self, call: Sysno, arguments: &[u64; 6]) -> Result<Vec<u8>> {
        let at = Address(arguments[1]);
        let buffers = match call {
            Sysno::write | Sysno::sendto => Buffers::One(at, arguments[2]),
            Sysno::writev | Sysno::pwritev2 => Buffers::List(at, arguments[2]),
            Sysno::sendmsg => Header::read(self.memory(), at)?.buffers,
            _ => return Ok(Vec::new()),
        };
        buffers.parts(self.memory())?.gather(0, NAMING_BYTES)
    }

    fn has_read(&self, fd: Fd) -> Option<Point> {
        let transfer = self.transfer(fd, Stage::AnswerRead, Stage::RequestRead)?;
        let what = if transfer.stage.is_at_sender() { "answer from" } else { "request at" };
        let object = format!("{what} port {}", transfer.port);
        Some(Point { side: Side::After, call: Call::Transfer, object, transfer: Some(transfer) })
    }

    /// None unless it is a TCP connection to another machine. The stage depends on which end this is.
    fn transfer(&self, fd: Fd, at_sender: Stage, at_peer: Stage) -> Option<Transfer> {
        let Role::Tcp(id) = self.open_file(fd).ok()?.socket().ok()?.role() else { return None };
        let ends = self.network.tcp.connection(id)?.ends;
        let (stage, connection, port) = match ends.is_server {
            true => (at_peer, ends.peer_id, ends.port),
            false => (at_sender, ends.id, ends.peer_port),
        };
        let transfer = Transfer { stage, connection, other: ends.peer, port, start: Vec::new() };
        (!self.network.is_own(ends.peer)).then_some(transfer)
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

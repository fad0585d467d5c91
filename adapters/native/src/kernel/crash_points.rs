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
    /// Handles a call, and ends the machine's turn at the crash points before and after it.
    pub fn pass_crash_points(
        &mut self,
        number: u64,
        arguments: &[u64; 6],
        call: fn(&mut Kernel) -> Result,
    ) -> Result {
        // Give no points to another job than the service, such as a health check: it is not under test.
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

        // Execute the call. It has a point behind it only if it has succeeded. That of a read depends on its data.
        let result = call(self);
        let point = match (number, result) {
            (_, Err(Error::Blocked)) => None,
            (Some(Sysno::read | Sysno::readv | Sysno::recvfrom | Sysno::recvmsg), Ok(1..)) => {
                self.has_read(Fd(arguments[0] as c_int))
            }
            _ => {
                let point_after = self.crash_points.running.remove(&id);
                if matches!(result, Ok(0..)) { point_after } else { None }
            }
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

    /// Returns the point before a call, if the call is about to change a file or to send something.
    fn point_before(&self, call: Sysno, arguments: &[u64; 6]) -> Option<Point> {
        use Sysno::*;

        // Each number below is the position of an argument. A path starts at a descriptor, or the working directory.
        let fd = |index: usize| Fd(arguments[index] as c_int);
        let path = |index: usize| (Fd::CWD, Address(arguments[index]));
        let path_at = |index: usize| (fd(index), Address(arguments[index + 1]));

        match call {
            // These calls change or store the content of a file.
            write | sendto | writev | pwrite64 | pwritev | pwritev2 | sendmsg | sendfile => {
                self.point_on_file(Call::Write, fd(0)).or_else(|| self.sending(call, arguments))
            }
            fsync | fdatasync => self.point_on_file(Call::Sync, fd(0)),
            io_submit => Some(before(Call::Transfer, "asynchronous transfer".into())),
            msync => Some(before(Call::Sync, "of a mapped file".into())),
            sync | syncfs => Some(before(Call::Sync, "of all files".into())),
            ftruncate => self.point_on_file(Call::Truncate, fd(0)),
            fallocate => self.point_on_file(Call::Allocate, fd(0)),
            truncate => self.point_on_path(Call::Truncate, path(0)),

            // These calls create, move or remove a name.
            open => self.point_of_open(path(0), arguments[1] as c_int),
            openat => self.point_of_open(path_at(0), arguments[2] as c_int),
            creat => self.point_of_open(path(0), O_CREAT | O_TRUNC),
            mkdir => self.point_on_path(Call::Create, path(0)),
            mkdirat => self.point_on_path(Call::Create, path_at(0)),
            link | symlink => self.point_on_path(Call::Link, path(1)),
            symlinkat => self.point_on_path(Call::Link, path_at(1)),
            linkat => self.point_on_path(Call::Link, path_at(2)),
            rename => self.point_on_path(Call::Rename, path(0)),
            renameat | renameat2 => self.point_on_path(Call::Rename, path_at(0)),
            unlink | rmdir => self.point_on_path(Call::Remove, path(0)),
            unlinkat => self.point_on_path(Call::Remove, path_at(0)),
            _ => None,
        }
    }

    /// Returns the point before an `open` that creates or empties its file.
    fn point_of_open(&self, path: (Fd, Address), flags: c_int) -> Option<Point> {
        if flags & O_CREAT != 0
            && let Some(point) = self.point_on_path(Call::Create, path)
        {
            return Some(point);
        }
        if flags & O_TRUNC != 0 { self.point_on_path(Call::Truncate, path) } else { None }
    }

    /// Returns the point before a call on a path, if the call can change the disk.
    fn point_on_path(&self, verb: Call, (base, path_at): (Fd, Address)) -> Option<Point> {
        let found = self.find(base, path_at, false).ok()?;
        let can_change = found.is_on_disk || self.is_covered(&found.path);

        // A call that makes a name needs a free one. All others need a file that exists.
        let must_exist = !matches!(verb, Call::Create | Call::Link);
        let can_succeed = found.entry.is_some() == must_exist;
        if can_change && can_succeed { Self::point_named(verb, &found.path) } else { None }
    }

    /// Returns the point before a call on a descriptor, if that is a file of the disk.
    fn point_on_file(&self, verb: Call, fd: Fd) -> Option<Point> {
        let open_file = self.open_file(fd).ok()?;
        let path = self.path_of(open_file.file()?)?;
        if self.files.find(&path).is_ok() { Self::point_named(verb, &path) } else { None }
    }

    /// Names a point by the pattern of its path. Files in memory get none, because no crash keeps them.
    fn point_named(verb: Call, path: &str) -> Option<Point> {
        let is_in_memory = is_within(path, SHARED_MEMORY) || is_within(path, "/dev");
        if is_in_memory { None } else { Some(before(verb, pattern(path))) }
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

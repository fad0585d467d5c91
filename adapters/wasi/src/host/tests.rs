//! Calls the host directly, as a module would.

mod files;
mod fuzz;
mod waiting;

use super::descriptors::{MAY_READ, MAY_WRITE};
use super::*;
use crate::MAX_WORK;

const ROOT: u64 = 3;
/// The flags of `path_open`.
const CREATE: u64 = 1;
const DIRECTORY: u64 = 2;
const EXCLUSIVE: u64 = 4;
const TRUNCATE: u64 = 8;

/// Addresses for results, for a list of buffers, and for data.
const RESULT: u64 = 0;
const LIST: u64 = 256;
const DATA: u64 = 1024;
const MEMORY: u64 = 1 << 18;

type Called<T = ()> = Result<T, i32>;

fn error<T>(errno: Errno) -> Called<T> {
    Err(errno as i32)
}

fn at(now: u64) -> Clocks {
    Clocks { now, wall: 1_000_000_000 + now }
}

/// A process in the middle of a turn.
struct Guest {
    host: Host,
    memory: Vec<u8>,
    files: FileSystem,
}

impl Guest {
    fn new() -> Guest {
        Guest::with(0, FileSystem::default())
    }

    fn with(seed: u64, files: FileSystem) -> Guest {
        let host = Host::new(&["node".into(), "-v".into()], seed, MAX_WORK);
        let mut guest = Guest { host, memory: vec![0; MEMORY as usize], files };
        guest.begin(at(0), Input::Time);
        guest
    }

    fn begin(&mut self, clocks: Clocks, input: Input<'_>) {
        self.host.begin(clocks, input, &mut self.files);
    }

    fn finish(&mut self) -> Turn {
        self.host.finish(Stop::Wait, &mut self.files)
    }

    fn try_call(&mut self, name: &str, given: &[u64]) -> Result<i32, Stop> {
        let function = Function::named(name).unwrap();
        let mut arguments = Arguments::default();
        arguments[..function.parameters.len()].copy_from_slice(given);
        self.host.call(function, arguments, &mut self.memory)
    }

    fn call(&mut self, name: &str, arguments: &[u64]) -> Called {
        match self.try_call(name, arguments).unwrap() {
            0 => Ok(()),
            errno => Err(errno),
        }
    }

    /// Makes a call that must wait, and ends the turn.
    fn wait_in(&mut self, name: &str, arguments: &[u64]) -> Turn {
        let outcome = self.try_call(name, arguments);
        assert!(matches!(outcome, Err(Stop::Wait)), "{name}: {outcome:?}");
        self.finish()
    }

    /// The number of the sync that ended the last turn.
    fn last_sync(&self) -> u64 {
        self.files.clone().sync(self.files.find("/").unwrap()) - 1
    }

    fn put(&mut self, at: u64, bytes: &[u8]) {
        Memory(&mut self.memory).put(at, bytes).unwrap();
    }

    fn put_u64s(&mut self, at: u64, numbers: &[u64]) {
        Memory(&mut self.memory).put_u64s(at, numbers).unwrap();
    }

    fn number(&mut self, at: u64, width: usize) -> u64 {
        Memory(&mut self.memory).number(at, width).unwrap()
    }

    fn text(&self, at: u64, length: u64) -> String {
        String::from_utf8_lossy(&self.memory[at as usize..][..length as usize]).into()
    }

    fn open_in(&mut self, base: u64, path: &str, how: u64, rights: u64, flags: u64) -> Called<u64> {
        self.put(DATA, path.as_bytes());
        self.call("path_open", &[base, 0, DATA, path.len() as u64, how, rights, 0, flags, RESULT])?;
        Ok(self.number(RESULT, 4))
    }

    fn open(&mut self, path: &str, how: u64) -> Called<u64> {
        self.open_in(ROOT, path, how, MAY_READ | MAY_WRITE, 0)
    }

    fn on_path(&mut self, name: &str, path: &str) -> Called {
        self.put(DATA, path.as_bytes());
        self.call(name, &[ROOT, DATA, path.len() as u64])
    }

    /// Prepares one buffer, and returns the arguments to read or write it.
    fn transfer(&mut self, number: u64, length: u64) -> [u64; 4] {
        self.put_u64s(LIST, &[length << 32 | DATA]);
        [number, LIST, 1, RESULT]
    }

    fn write(&mut self, number: u64, text: &str) -> Called {
        self.put(DATA, text.as_bytes());
        let arguments = self.transfer(number, text.len() as u64);
        self.call("fd_write", &arguments)
    }

    fn read(&mut self, number: u64) -> Called<String> {
        let arguments = self.transfer(number, 100);
        self.call("fd_read", &arguments)?;
        let length = self.number(RESULT, 4);
        Ok(self.text(DATA, length))
    }
}

#[test]
fn a_process_gets_its_arguments() {
    let mut guest = Guest::new();
    guest.call("args_sizes_get", &[RESULT, RESULT + 4]).unwrap();
    assert_eq!([guest.number(RESULT, 4), guest.number(RESULT + 4, 4)], [2, 8]);
    guest.call("args_get", &[LIST, DATA]).unwrap();
    assert_eq!((guest.text(DATA, 8), guest.number(LIST + 4, 4)), ("node\0-v\0".into(), DATA + 5));
}

#[test]
fn random_numbers_depend_only_on_the_seed() {
    let draw = |seed| {
        let mut guest = Guest::with(seed, FileSystem::default());
        guest.call("random_get", &[DATA, 13]).unwrap();
        assert_eq!(guest.call("random_get", &[DATA, u32::MAX.into()]), error(Errno::BadAddress));
        guest.memory
    };
    assert!(draw(1) == draw(1) && draw(1) != draw(2));
}

#[test]
fn a_turn_keeps_the_start_and_the_end_of_standard_error() {
    let mut guest = Guest::new();
    guest.write(2, "start").unwrap();
    for length in [200_000, 1, 70_000, 1000] {
        guest.write(2, &"x".repeat(length)).unwrap();
    }
    guest.write(2, "end").unwrap();
    let text = String::from_utf8(guest.finish().stderr).unwrap();
    assert_eq!(text.replace('x', ""), "start\n[139937 bytes omitted]\nend");
    assert_eq!(text.matches('x').count(), (128 << 10) - 8);
}

#[test]
fn a_write_checks_all_buffers_first() {
    let mut guest = Guest::new();
    guest.put_u64s(LIST, &[1 << 32 | DATA, 2 << 32 | (MEMORY - 1)]);
    assert_eq!(guest.call("fd_write", &[1, LIST, 2, RESULT]), error(Errno::BadAddress));
    assert_eq!(guest.call("fd_write", &[1, LIST, 1, MEMORY]), error(Errno::BadAddress));
    assert_eq!(guest.call("fd_write", &[1, LIST, 1025, RESULT]), error(Errno::Invalid));
    assert_eq!(guest.finish().stdout, b"");
}

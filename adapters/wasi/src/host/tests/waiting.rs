//! Clocks, and the calls that wait for time, input or the disk.

use super::super::descriptors::SYNCS;
use super::*;

const WALL: u64 = 0;
const MONOTONIC: u64 = 1;
const STDIN: [u64; 6] = [7, 1, 0, 0, 0, 0];

fn timeout(clock: u64, time: u64, is_absolute: bool) -> [u64; 6] {
    [8, 0, clock, time, 0, is_absolute.into()]
}

impl Guest {
    fn clock(&mut self, clock: u64) -> u64 {
        self.call("clock_time_get", &[clock, 0, RESULT]).unwrap();
        self.number(RESULT, 8)
    }

    fn subscribe(&mut self, subscriptions: &[[u64; 6]]) -> [u64; 4] {
        self.put_u64s(LIST, subscriptions.as_flattened());
        [LIST, DATA, subscriptions.len() as u64, RESULT]
    }

    /// The user data of each event.
    fn events(&mut self, poll: &[u64]) -> Vec<u64> {
        self.call("poll_oneoff", poll).unwrap();
        (0..self.number(RESULT, 4)).map(|index| self.number(DATA + 32 * index, 8)).collect()
    }
}

#[test]
fn clocks_advance_and_only_the_wall_clock_jumps() {
    let mut guest = Guest::new();
    assert_eq!([guest.clock(MONOTONIC), guest.clock(WALL)], [100, 1_000_000_200]);
    guest.finish();
    guest.begin(Clocks { now: 50, wall: 0 }, Input::Time);
    assert_eq!([guest.clock(MONOTONIC), guest.clock(WALL)], [300, 350]);
    guest.finish();
    guest.begin(Clocks { now: 9000, wall: u64::MAX }, Input::Time);
    assert_eq!([guest.clock(MONOTONIC), guest.clock(WALL)], [9100, u64::MAX]);
    assert_eq!(guest.call("clock_time_get", &[4, 0, RESULT]), error(Errno::Invalid));
}

#[test]
fn a_poll_waits_for_its_timeout_or_for_input() {
    let mut guest = Guest::new();
    let poll = guest.subscribe(&[STDIN, timeout(MONOTONIC, 5000, false)]);
    assert_eq!(guest.wait_in("poll_oneoff", &poll).wake, Some(5000));
    guest.begin(at(4999), Input::Time);
    assert_eq!(guest.wait_in("poll_oneoff", &poll).wake, Some(5000));
    guest.begin(at(5000), Input::Time);
    assert_eq!(guest.events(&poll), [8]);
    assert_eq!(guest.wait_in("poll_oneoff", &poll).wake, Some(10_000));
    guest.begin(at(6000), Input::Line("hi"));
    assert_eq!((guest.events(&poll), guest.number(DATA + 16, 8)), (vec![7], 3));

    let poll = guest.subscribe(&[[9, 1, 99, 0, 0, 0]]);
    assert_eq!(guest.events(&poll), [9]);
    assert_eq!(guest.number(DATA + 8, 2), Errno::BadDescriptor as u64);
    let poll = guest.subscribe(&[timeout(MONOTONIC, u64::MAX, false)]);
    assert_eq!(guest.wait_in("poll_oneoff", &poll).wake, None);
}

#[test]
fn a_deadline_on_the_wall_clock_follows_its_jumps() {
    let mut guest = Guest::new();
    let poll = guest.subscribe(&[timeout(WALL, at(700).wall, true)]);
    assert_eq!(guest.wait_in("poll_oneoff", &poll).wake, Some(700));
    guest.begin(Clocks { now: 700, wall: 0 }, Input::Time);
    assert_eq!(guest.wait_in("poll_oneoff", &poll).wake, Some(700 + at(700).wall));
    guest.begin(Clocks { now: 800, wall: u64::MAX }, Input::Time);
    assert_eq!(guest.events(&poll), [8]);
}

#[test]
fn standard_input_blocks_unless_the_process_changes_that() {
    let mut guest = Guest::new();
    let read = guest.transfer(0, 100);
    assert_eq!(guest.wait_in("fd_read", &read).wake, None);
    guest.begin(at(1), Input::Line("one"));
    assert_eq!(guest.read(0).unwrap(), "one\n");
    guest.call("fd_fdstat_set_flags", &[0, 4]).unwrap();
    guest.call("fd_fdstat_get", &[0, RESULT]).unwrap();
    assert_eq!((guest.number(RESULT + 2, 2), guest.read(0)), (4, error(Errno::Again)));
}

#[test]
fn a_sync_blocks_until_its_own_end() {
    for (name, is_file) in [("fd_sync", true), ("fd_datasync", true), ("fd_sync", false)] {
        let mut guest = Guest::new();
        let sync = [if is_file { guest.open("file", CREATE).unwrap() } else { ROOT }];
        assert_eq!(guest.wait_in(name, &sync).wake, None);
        let number = guest.last_sync();
        for input in [Input::Line("a"), Input::Time, Input::Synced(number + 1), Input::Line("b")] {
            guest.begin(at(1), input);
            assert_eq!(guest.wait_in(name, &sync).wake, None);
        }
        assert_eq!(guest.last_sync(), number);
        guest.begin(at(2), Input::Synced(number));
        guest.call(name, &sync).unwrap();
        assert_eq!(guest.read(0).unwrap(), "a\nb\n");
    }
}

#[test]
fn a_synchronous_write_blocks_and_happens_once() {
    let mut guest = Guest::new();
    let file = guest.open_in(ROOT, "file", CREATE, MAY_WRITE, SYNCS).unwrap();
    let write = guest.transfer(file, 4);
    guest.wait_in("fd_write", &write);
    guest.begin(at(1), Input::Synced(guest.last_sync()));
    guest.call("fd_write", &write).unwrap();
    guest.finish();
    assert_eq!(guest.files.read(guest.files.find("file").unwrap()).unwrap(), b"file");
}

#[test]
fn a_loop_of_yields_sleeps_until_time_passes_or_a_line_arrives() {
    let mut guest = Guest::new();
    for (wake, now, input) in [(1_000_000, 1_000_000, Input::Time), (2_000_000, 0, Input::Line(""))]
    {
        assert!((0..100).any(|_| guest.try_call("sched_yield", &[]).is_err()));
        assert_eq!(guest.finish().wake, Some(wake));
        guest.begin(at(now), input);
        guest.call("sched_yield", &[]).unwrap();
    }
}

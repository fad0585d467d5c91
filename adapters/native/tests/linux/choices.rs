//! The choices on connections between two machines, and what stays after a kill.

use crate::guests::listed;
use crate::net::*;
use crate::probe::*;
use crate::world::{self, SECOND};
use native::{Choice, Host, Machine};
use sim_core::NodeId;
use sim_core::files::FileSystem;

fn address() -> Inet {
    inet([10, 0, 0, 2], 80)
}

fn accepted() -> i64 {
    let listener = fresh(SOCK_STREAM);
    must!(SYS_bind, listener, &address(), 16);
    must!(SYS_listen, listener, 1);
    must!(SYS_accept, listener, NULL, NULL)
}

fn connected() -> i64 {
    nap(10);
    dial(&address())
}

fn pattern() -> Vec<u8> {
    Vec::from_iter(0..250).repeat(4_000)
}

/// A client and a server. Each gets one packet in a millisecond.
struct Pair {
    machines: [Machine; 2],
    files: [FileSystem; 2],
    inboxes: [std::collections::VecDeque<sockets::Packet>; 2],
    now: u64,
    taken: Vec<Choice>,
    is_copied: bool,
}

impl Pair {
    fn new(guests: [&str; 2], choices: &[Choice]) -> Pair {
        let host = |id| Host { id: NodeId(id), nodes: 2, clients: 0, processors: None };
        let mut machines = [0, 1].map(|id| Machine::on_network(host(id), 0).unwrap());
        for (machine, guest) in machines.iter_mut().zip(guests) {
            machine.spawn(&world::command(guest), false).unwrap();
            machine.choose(choices);
        }
        let (files, inboxes, taken) = Default::default();
        Pair { machines, files, inboxes, now: 0, taken, is_copied: false }
    }

    /// What the two print in the next second.
    fn run(&mut self) -> [String; 2] {
        let mut outputs = [String::new(), String::new()];
        for step in 0..1_000 {
            for (id, machine) in self.machines.iter_mut().enumerate() {
                if self.is_copied && step < 100 && step % 8 == 0 {
                    *machine = machine.snapshot().unwrap().restore().unwrap();
                }
                if let Some(packet) = self.inboxes[id].pop_front() {
                    machine.receive(NodeId(1 - id as u32), packet);
                }
                let turn = machine.turn(world::clocks(self.now), &mut self.files[id]);
                outputs[id].extend(turn.logs.values().map(|it| String::from_utf8_lossy(it)));
                self.inboxes[1 - id].extend(turn.packets.into_iter().map(|it| it.1));
                self.taken.extend(turn.choices);
            }
            self.now += SECOND / 1_000;
        }
        outputs
    }
}

/// Kills a server with a connection, and starts one that binds the same port.
fn after_kill(client: &str, choices: &[Choice]) -> [String; 2] {
    let mut pair = Pair::new([client, "deaf_server"], choices);
    pair.run();
    let (connections, packets) = pair.machines[1].remains();
    pair.inboxes[0].extend(packets.into_iter().map(|it| it.1));
    [_, pair.machines[1]] = Pair::new([client, "binding_server"], choices).machines;
    pair.machines[1].inherit(connections);
    pair.run()
}

fn read_byte(fd: i64) {
    say(&outcome(raw!(SYS_read, fd, &mut [0_u8], 1)));
}

listed!(ALL:
    fn large_sender() {
        let (fd, bytes) = (connected(), pattern());
        let first = raw!(SYS_sendto, fd, &bytes[..], 200_000, MSG_DONTWAIT, NULL, 0) as usize;
        say(&first.to_string());
        must!(SYS_write, fd, &bytes[first..], bytes.len() - first);
    }

    fn small_sender() {
        let fd = connected();
        set_option(fd, SOL_TCP, TCP_NODELAY, 1);
        observe!(pattern()[..1_000].chunks(1).all(|it| raw!(SYS_sendto, fd, it, 1, MSG_DONTWAIT, NULL, 0) == 1));
    }

    fn asking_sender() {
        let fd = connected();
        for part in pattern()[..1_000].chunks(10) {
            must!(SYS_write, fd, part, 10);
            nap(3);
        }
    }

    fn edge_reader() {
        // Like tokio, it waits for the next edge after a short read.
        let (fd, mut all, mut counts, mut bytes) = (accepted(), Vec::new(), Vec::new(), [0_u8; 65_536]);
        let epoll = edges(fd, EPOLLIN);
        while next_edge(epoll, -1) != 0 && let count @ 1.. = raw!(SYS_read, fd, &mut bytes, bytes.len()) {
            all.extend_from_slice(&bytes[..count as usize]);
            counts.push(count);
        }
        assert!(pattern().starts_with(&all));
        say(&format!("{} in {counts:?}, at most {}", all.len(), counts.iter().max().unwrap()));
    }

    fn deaf_server() {
        accepted();
        nap(9_000);
    }

    fn binding_server() {
        nap(100);
        say(&outcome(raw!(SYS_bind, fresh(SOCK_STREAM), &address(), 16)));
    }

    fn reading_client() {
        read_byte(connected());
    }

    fn unheard_client() {
        let fd = connected();
        poke(fd);
        read_byte(fd);
    }

    fn late_client() {
        let fd = connected();
        nap(1_070);
        poke(fd);
        read_byte(fd);
    }

    fn uptime() {
        nap(2_000);
        say(&(library_now(CLOCK_MONOTONIC) / (1_000 * MS)).to_string());
    }
);

listed!(TESTS:
    fn choices_cut_a_stream_and_lose_no_byte() {
        let run = |choices| Pair::new(["large_sender", "edge_reader"], choices).run();
        let [sent, read] = run(&[]);
        assert!(sent == "200000\n" && read.starts_with("1000000 in [16384,"), "{sent} {read}");
        assert!(run(&[Choice::SmallSegments])[1].starts_with("1000000 in [1448,"));
        let [sent, read] = run(&[Choice::SmallBuffers]);
        assert!(["16384\n", "46080\n"].contains(&&*sent) && read.starts_with("1000000 "), "{sent} {read}");
    }

    fn copies_take_the_same_choices() {
        let pair = || Pair::new(["large_sender", "edge_reader"], Choice::ALL);
        let (mut cold, mut copied) = (pair(), Pair { is_copied: true, ..pair() });
        assert_eq!((cold.run(), &cold.taken), (copied.run(), &copied.taken));
        assert_eq!(cold.taken.len(), 3);
    }

    fn the_rest_of_a_short_read_is_a_new_edge() {
        let mut pair = Pair::new(["asking_sender", "edge_reader"], Choice::ALL);
        let [_, read] = pair.run();
        assert!(read.starts_with("1000 ") && read.ends_with("at most 10\n"), "{read}");
        assert!(read.split(',').count() > 105 && pair.taken == [Choice::ShortReads], "{read}");
    }

    fn many_small_sends_fit_into_the_buffer() {
        let [sent, read] = Pair::new(["small_sender", "edge_reader"], Choice::ALL).run();
        assert!(sent.ends_with("true\n") && read.starts_with("1000 "), "{sent} {read}");
    }

    fn a_kill_closes_connections_as_linux_does() {
        assert_eq!(after_kill("reading_client", &[]), ["0\n", "0\n"]);
        assert_eq!(after_kill("reading_client", &[Choice::TimeWait]), ["0\n", "EADDRINUSE\n"]);
        assert_eq!(after_kill("unheard_client", &[Choice::TimeWait]), ["ECONNRESET\n", "0\n"]);
        assert_eq!(after_kill("late_client", &[Choice::TimeWait]), ["0\n", "0\n"]);
    }

    fn the_monotonic_clock_counts_from_the_boot() {
        let mut machine = world::start("uptime", 0);
        machine.set_uptime(40 * SECOND, 5 * SECOND);
        assert_eq!(world::finish(&mut machine, &mut FileSystem::default()).stdout, "7\n");
    }
);

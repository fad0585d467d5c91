//! What only the simulated network does. These guests never run on Linux itself.

use crate::guests::{assert_no_real_descriptor, listed};
use crate::net::*;
use crate::probe::*;
use crate::world::{self, SECOND, run};
use native::End;
use sim_core::NodeId;
use sim_core::files::FileSystem;

const SECOND_MACHINE: [u8; 4] = [10, 0, 0, 2];

/// Connects, waits until the network is silent, and prints how and when a read ends.
fn wait_for_peer(prepare: fn(i64)) {
    let fd = dial(&inet(SECOND_MACHINE, 80));
    let start = now(CLOCK_MONOTONIC);
    nap(2_000);
    prepare(fd);
    let result = outcome(raw!(SYS_read, fd, &mut [0_u8], 1));
    say(&format!("{result} after {} s", (now(CLOCK_MONOTONIC) - start) / (1_000 * MS)));
}

/// Runs a guest beside `late_server`. All packets from second 1 to second 65 are lost.
fn with_silent_peer(guest: &str) -> String {
    let mut machines = [(0, guest), (1, "late_server")]
        .map(|(id, name)| (world::start_node(id, name, 0), FileSystem::default()));
    let (mut now, mut output) = (0, String::new());
    while output.is_empty() && now < 100 * SECOND {
        for id in [1, 0] {
            let (machine, files) = &mut machines[id];
            let turn = machine.turn(world::clocks(now), files);
            output += &String::from_utf8_lossy(&turn.stdout);
            for (to, packet) in
                turn.packets.into_iter().filter(|_| !(1..65).contains(&(now / SECOND)))
            {
                machines[to.index()].0.receive(NodeId(id as u32), packet);
            }
        }
        now += SECOND / 200;
    }
    output
}

listed!(ALL:
    fn open_sockets() {
        let _sockets = (connection(), bound(SOCK_DGRAM), named(SOCK_STREAM, "s"));
        say("open");
        await_byte(0);
    }

    fn wild_sockets() {
        let more = [SYS_accept4, SYS_sendmmsg, SYS_recvmmsg, SYS_read, SYS_write, SYS_ioctl, SYS_poll];
        let calls = Vec::from_iter((SYS_sendfile..=SYS_getsockopt).chain(more));
        let (mut random, buffer) = ([0_u64; 7], map(4, READ_WRITE, MAP_PRIVATE, -1));
        let ((a, b), (c, d), (listener, address)) = (connection(), pair(SOCK_STREAM), listening(0));
        let (netlink, mailbox) = (must!(SYS_socket, AF_NETLINK, SOCK_RAW, 0), named(SOCK_DGRAM, "s"));
        let fds = [a, b, c, d, listener, netlink, mailbox, fresh(SOCK_STREAM), fresh(SOCK_DGRAM)];
        let numbers = [0, 0, 1, 1, 2, 6, 16, 16, 20, -1, i64::MAX, i64::MIN, UNMAPPED, SIOCGIFCONF as i64, edge(4)];
        catch(SIGALRM, 0);
        // This ends each call that waits.
        must!(SYS_setitimer, ITIMER_REAL, &[0_i64, 1_000, 0, 1_000], NULL);
        // Calls can overwrite these structures, so they lie apart from the stack and the heap.
        let (indices, scratch) = ([0, 1, 2, 3, 4, 5].map(|it| buffer + 128 * it), file(c"f", ""));
        let values = [&numbers[..], &indices, &indices].concat();
        for _ in 0..1_000 {
            raw!(SYS_getrandom, &mut random, 56, 0);
            let mut arguments = random.map(|it| values[it as usize % values.len()]);
            let [fd, passed] = [0, 1].map(|it| fds[(random[it] >> 32) as usize % fds.len()]);
            let mut header = [indices[0], 16, indices[3], 1, indices[4], 20, 0];
            header[(random[2] >> 32) as usize % 7] = arguments[0];
            let words = |words: &[i64]| Vec::from_iter(words.iter().flat_map(|it| it.to_le_bytes()));
            let (parts, rights) = (words(&[indices[5], 20]), words(&[20, 1 << 32 | 1, passed]));
            let mut all = [address.into(), path("s").into(), words(&header), parts, rights, words(&arguments)];
            all.iter_mut().for_each(|bytes| bytes.resize(128, 0));
            raw!(SYS_pwrite64, scratch, &all.concat()[..], 768, 0);
            raw!(SYS_pread64, scratch, buffer, 768, 0);
            arguments[0] = fd;
            call(calls[random[6] as usize % calls.len()], &arguments[..6]);
        }
    }

    fn late_server() {
        let listener = fresh(SOCK_STREAM);
        must!(SYS_bind, listener, &inet(SECOND_MACHINE, 80), 16);
        must!(SYS_listen, listener, 1);
        let fd = must!(SYS_accept, listener, NULL, NULL);
        nap(70_000);
        poke(fd);
        await_byte(0);
    }

    fn with_keepalive() {
        wait_for_peer(|fd| {
            for (name, value) in [(TCP_KEEPIDLE, 5), (TCP_KEEPINTVL, 1), (TCP_KEEPCNT, 3)] {
                set_option(fd, SOL_TCP, name, value);
            }
            set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
        });
    }

    fn with_user_timeout() {
        wait_for_peer(|fd| {
            set_option(fd, SOL_TCP, TCP_USER_TIMEOUT, 5_000);
            poke(fd);
        });
    }

    fn idle_client() {
        wait_for_peer(|_| ());
    }

    fn writing_client() {
        wait_for_peer(poke);
    }

    fn interface_lists() {
        let mut entries = [[0_u8; 40]; 4];
        let mut request = [160, (&mut entries).register()];
        must!(SYS_ioctl, fresh(SOCK_DGRAM), SIOCGIFCONF, &mut request);
        entries[..request[0] as usize / 40].iter().for_each(|it| say(&format!("{} {:?}", text(it), &it[20..24])));
        library_interfaces().iter().for_each(|(name, ip)| say(&format!("{name} {ip:?}")));
    }

    fn daemon() {
        fork(|| {
            must!(SYS_setsid);
            fork(|| {
                nap(3_000);
                say("done");
            })
        });
    }
);

listed!(TESTS:
    fn a_guest_on_the_network_holds_no_real_socket() {
        let mut machine = world::start("open_sockets", 0);
        assert_eq!(world::finish(&mut machine, &mut FileSystem::default()).stdout, "open\n");
        assert_no_real_descriptor();
    }

    fn sized_wild_arguments_on_sockets_cause_no_panic() {
        for seed in 0..support::sized(1, 10) {
            let run = run("wild_sockets", seed);
            assert_eq!(run.end, Some(End::Exited(0)), "seed {seed}: {}", run.stderr);
        }
    }

    fn timeouts_end_a_connection_to_a_silent_machine() {
        assert_eq!(with_silent_peer("with_keepalive"), "ETIMEDOUT after 8 s\n");
        assert_eq!(with_silent_peer("with_user_timeout"), "ETIMEDOUT after 7 s\n");
    }

    fn a_connection_without_timeouts_survives_a_minute_of_silence() {
        assert_eq!(with_silent_peer("idle_client"), "1 after 70 s\n");
        assert_eq!(with_silent_peer("writing_client"), "1 after 70 s\n");
    }

    fn ioctl_and_netlink_list_both_interfaces() {
        assert_eq!(run("interface_lists", 0).stdout, "lo [127, 0, 0, 1]\neth0 [10, 0, 0, 1]\n".repeat(2));
    }

    fn a_job_that_daemonizes_ends_with_its_last_process() {
        let (mut machine, mut files) = (world::start("long_sleep", 0), FileSystem::default());
        let job = machine.spawn(&world::command("daemon"), false).unwrap();
        let (mut now, mut log) = (0, Vec::new());
        let exits = loop {
            let turn = machine.turn(world::clocks(now), &mut files);
            log.extend(turn.logs.into_values().flatten());
            if !turn.exits.is_empty() {
                break turn.exits;
            }
            now = turn.wake.expect("the job ends before the machine");
        };
        assert_eq!((exits, now / SECOND, text(&log)), (vec![(job, End::Exited(0))], 3, "done\\n".into()));
    }
);

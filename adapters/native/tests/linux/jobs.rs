//! Signals for jobs, tests in a folder of the host, host names, and the device for rules.

use crate::guests::listed;
use crate::probe::*;
use crate::world::{self, SECOND};
use native::{Command, End, Host, Job, LONGEST_RULE, Machine, Signal, Turn};
use sim_core::NodeId;
use sim_core::files::FileSystem;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream, ToSocketAddrs as _};

/// A machine without a main program.
struct Bench {
    machine: Machine,
    files: FileSystem,
    now: u64,
}

impl Bench {
    fn new() -> Bench {
        let host = Host { id: NodeId(0), nodes: 3, clients: 1, processors: None };
        Bench {
            machine: Machine::on_network(host, 0).unwrap(),
            files: FileSystem::default(),
            now: 0,
        }
    }

    fn spawn(&mut self, command: &Command) -> Job {
        self.machine.spawn(command, false).unwrap()
    }

    /// Runs for ten seconds. Returns the output of all jobs, and the sum of the turns.
    fn run(&mut self) -> (String, Turn) {
        let (until, mut log, mut sum) = (self.now + 10 * SECOND, Vec::new(), Turn::default());
        while self.now < until {
            let turn = self.machine.turn(world::clocks(self.now), &mut self.files);
            log.extend(turn.logs.into_values().flatten());
            sum.exits.extend(turn.exits);
            sum.rules.extend(turn.rules);
            (sum.wake, sum.end) = (turn.wake, turn.end);
            self.now = turn.wake.unwrap_or(until).min(until);
        }
        (String::from_utf8(log).unwrap(), sum)
    }

    fn signal(&mut self, job: Job, signal: Signal) -> (String, Turn) {
        self.machine.signal(job, signal);
        self.run()
    }
}

fn shell(script: &str) -> Command {
    let env = vec!["PATH=/usr/bin:/bin".into()];
    Command { path: "/bin/sh".into(), args: vec!["-c".into(), script.into()], env }
}

fn run_alone(command: &Command) -> (String, Turn) {
    let mut bench = Bench::new();
    bench.spawn(command);
    bench.run()
}

fn killed_by(signal: &str) -> End {
    End::Crashed(format!("it got the signal {signal}"))
}

listed!(ALL:
    fn two_writers_of_rules() {
        let path = c"/dev/rules/sdk.jsonl";
        let first = open(path, O_WRONLY | O_CREAT | O_APPEND);
        must!(SYS_write, first, c"one\ntw", 6);
        let second = open(path, O_RDWR | O_CREAT | O_TRUNC);
        must!(SYS_ftruncate, second, 0);
        must!(SYS_fchmod, second, 0o644);
        must!(SYS_flock, second, LOCK_EX);
        must!(SYS_lseek, second, 0, SEEK_END);
        must!(SYS_ioctl, second, TCGETS, &mut [0_u8; 36]);
        must!(SYS_write, second, c"other\nclosed", 12);
        must!(SYS_fsync, second);
        must!(SYS_write, first, c"o\nlast", 6);
        close(second);
    }

    fn ticking_listener() {
        let listener = TcpListener::bind("0.0.0.0:80").unwrap();
        catch(SIGALRM, SA_RESTART);
        must!(SYS_setitimer, ITIMER_REAL, &[1_i64, 0, 1, 0], NULL);
        let mut text = String::new();
        listener.accept().unwrap().0.read_to_string(&mut text).unwrap();
        say(&text);
    }

    fn greeter() {
        TcpStream::connect("n1:80").unwrap().write_all(b"hello").unwrap();
    }

    fn resolver() {
        for name in ["db:1", "c1:1"] {
            let mut addresses = Vec::from_iter(name.to_socket_addrs().unwrap());
            addresses.sort();
            say(&format!("{addresses:?}"));
        }
    }
);

listed!(TESTS:
    fn each_open_file_for_rules_has_its_own_line() {
        let (log, turn) = run_alone(&world::command("two_writers_of_rules"));
        assert_eq!(log, "");
        assert_eq!(turn.rules, ["one", "other", "two", "closed", "last"].map(str::as_bytes));
    }

    fn a_long_rule_is_cut_and_a_flood_ends_the_machine() {
        let script = "set -e; mkdir -p /dev/rules; cd /dev/rules; ls; touch sdk.jsonl
            (head -c 3000000 /dev/zero; echo; test -t 1 || echo plain) >> sdk.jsonl";
        let (log, turn) = run_alone(&shell(script));
        assert_eq!(log, "sdk.jsonl\n");
        assert!(turn.rules == [vec![0; LONGEST_RULE + 1], b"plain".into()]);
        let flood = "yes '' | dd bs=2M count=1 iflag=fullblock of=/dev/rules/flood";
        assert_eq!(run_alone(&shell(flood)).1.end, Some(End::TooMuchOutput));
    }

    fn a_name_resolves_to_all_its_nodes() {
        let mut bench = Bench::new();
        bench.machine.name_hosts(&[1, 2].map(|node| ("db".into(), NodeId(node))));
        bench.spawn(&world::command("resolver"));
        assert_eq!(bench.run().0, "[10.0.0.2:1, 10.0.0.3:1]\n[10.128.0.1:1]\n");
    }

    fn a_stopped_job_needs_no_turn_and_its_kernel_accepts_data() {
        let mut bench = Bench::new();
        let server = bench.spawn(&world::command("ticking_listener"));
        bench.run();
        assert_eq!(bench.signal(server, Signal::Stop).1.wake, None);
        let client = bench.spawn(&world::command("greeter"));
        let (log, turn) = bench.run();
        assert_eq!((log.as_str(), turn.exits), ("", vec![(client, End::Exited(0))]));
        assert_eq!(bench.signal(server, Signal::Continue).0, "hello\n");
    }

    fn terminate_reaches_only_the_first_process_and_waits_during_a_stop() {
        let mut bench = Bench::new();
        let job = bench.spawn(&shell("trap 'wait $!; echo child $?; exit 3' TERM; sleep 35 & wait"));
        bench.run();
        bench.signal(job, Signal::Stop);
        assert_eq!(bench.signal(job, Signal::Terminate), Default::default());
        let (log, turn) = bench.signal(job, Signal::Continue);
        assert_eq!((log.as_str(), turn.exits), ("child 0\n", vec![(job, End::Exited(3))]));
    }

    fn terminate_reaches_a_daemon_and_kill_ends_a_stopped_job() {
        let mut bench = Bench::new();
        let [daemon, other] = ["sleep 99 &", "sleep 99 | sleep 99"].map(|it| bench.spawn(&shell(it)));
        bench.run();
        bench.signal(other, Signal::Stop);
        assert_eq!(bench.signal(daemon, Signal::Terminate).1.exits, [(daemon, killed_by("SIGTERM"))]);
        assert_eq!(bench.signal(other, Signal::Kill).1.exits, [(other, killed_by("SIGKILL"))]);
        assert_eq!(bench.machine.threads(), []);
        assert_eq!(bench.signal(other, Signal::Kill), Default::default());
    }

    fn a_test_ends_with_its_first_process() {
        for code in [0, 4] {
            let mut bench = Bench::new();
            let script = format!("(sleep 15; echo late; exit 1) & ( (sleep 1; exit 2) & ); sleep 2; exit {code}");
            let job = bench.machine.spawn_test(&shell(&script), "/").unwrap();
            assert_eq!(bench.run().1.exits, [(job, End::Exited(code))]);
            assert_eq!(bench.run(), ("late\n".into(), Turn::default()));
        }
    }

    fn a_test_changes_its_folder_as_on_linux_and_the_host_keeps_its_files() {
        const FILES: [&str; 7] = ["../beside", "a", "b", "c", "d/e/f", "g/h", "i/j"];
        let script = "exec 2>&1; test -w . -a -w a && echo writable; echo new > d/e/new; echo more >> link
            cat ../beside; echo over > b; rm b; test -e b || echo gone; mv c d/e/f; rmdir g; rm -r g; mkdir -p g/k
            mv i moved; mv link d/link; ln a hard; chmod 600 a; stat -c %a hard; touch d
            find . | sort; cat a d/e/* moved/j";
        for parent in ["/tmp", env!("CARGO_TARGET_TMPDIR")] {
            let outer = tempfile::tempdir_in(parent).unwrap();
            let folder = outer.path().join("project");
            let mut bench = Bench::new();
            bench.machine.hide(folder.join("failures").to_str().unwrap());
            ["d/e", "g", "i", "failures"].iter().for_each(|it| fs::create_dir_all(folder.join(it)).unwrap());
            FILES.iter().for_each(|name| fs::write(folder.join(name), name).unwrap());
            std::os::unix::fs::symlink("a", folder.join("link")).unwrap();
            let command = shell(&format!("{script}; ls failures"));
            bench.machine.spawn_test(&command, folder.to_str().unwrap()).unwrap();
            let (log, _) = bench.run();

            FILES.iter().for_each(|name| assert_eq!(fs::read_to_string(folder.join(name)).unwrap(), *name));
            assert!(!folder.join("d/e/new").exists());
            fs::remove_dir(folder.join("failures")).unwrap();
            let mut real = std::process::Command::new(&command.path);
            let real = real.args(&command.args).env("LC_ALL", "C").current_dir(&folder).output().unwrap();
            assert_eq!(log, String::from_utf8_lossy(&real.stdout));
        }
    }
);

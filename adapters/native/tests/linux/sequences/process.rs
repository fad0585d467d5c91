//! Sequences that start, replace, end and wait for processes.

use crate::probe::*;

use std::io::Write;
use std::process::{Command, Stdio};

/// Runs in the new program, after a sequence has started the test's executable with `--child`.
/// The arguments may start with `--child` or with the word after it.
pub fn as_child(arguments: &[String]) {
    let words: Vec<_> =
        arguments.iter().map(String::as_str).skip_while(|word| *word == "--child").collect();
    match words[0] {
        "echo" => observe!(words, std::env::var_os("GREETING")),
        "descriptors" => {
            get(50, 9);
            get(51, 9);
        }
        "signals" => observe!([SIGUSR1, SIGUSR2].map(disposition), blocked(SIGTERM), pending()),
        "identity" => observe!(pid().to_string() == words[1], raw!(SYS_gettid) == pid()),
        "input" => get(0, 9),
        "file" => content(c"f"),
        other => panic!("unknown role of a child: {other}"),
    }
    quit(7);
}

/// Replaces the program with the test's executable, which then runs `as_child`.
fn replace(words: &[&CStr]) {
    let path = executable();
    let all = [&*path, c"--child"].into_iter().chain(words.iter().copied());
    let arguments: Vec<_> = all.map(Argument::register).chain([NULL]).collect();
    show!(SYS_execve, &*path, &arguments[..], &[c"GREETING=hello".register(), NULL]);
}

fn command(role: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--child", role]);
    command
}

sequences!(
    fn signal_at_the_end_of_the_parent() {
        show!(SYS_prctl, PR_SET_PDEATHSIG, 65);
        let (has_ended, writer) = pipe(0);
        let parent = fork(|| {
            let (is_ready, writer) = pipe(0);
            fork(|| {
                block(&[SIGUSR1]);
                show!(SYS_prctl, PR_SET_PDEATHSIG, SIGUSR1);
                poke(writer);
                show!(SYS_rt_sigtimedwait, &set(&[SIGUSR1]), NULL, &span(20_000 * MS), 8);
            });
            await_byte(is_ready);
        });
        close(writer);
        await_byte(has_ended);
        reap(parent);
    }

    fn stop_and_continue() {
        let ((input, to_child), (from_child, output)) = (pipe(0), pipe(0));
        let child = fork(|| {
            raise(SIGSTOP);
            poke(output);
            await_byte(input);
        });
        let (mut status, mut info) = ([0_i32], Info::default());
        show!(SYS_waitid, P_PID, child, &mut info, WSTOPPED | WNOWAIT, NULL);
        observe!(info[2], info[6]);
        observe!(raw!(SYS_wait4, child, &mut status, WUNTRACED, NULL) == child, status);
        show!(SYS_wait4, child, NULL, WUNTRACED | WCONTINUED | WNOHANG, NULL);
        nap(20);
        ready(from_child);
        must!(SYS_kill, child, SIGCONT);
        observe!(raw!(SYS_wait4, child, &mut status, WCONTINUED, NULL) == child, status);
        await_byte(from_child);
        poke(to_child);
        reap(child);
    }

    fn signals_for_a_stopped_process() {
        for last in [SIGCONT, SIGKILL] {
            let child = fork(|| raw!(SYS_pause));
            must!(SYS_kill, child, SIGSTOP);
            must!(SYS_wait4, child, NULL, WUNTRACED, NULL);
            must!(SYS_kill, child, SIGTERM);
            nap(20);
            show!(SYS_wait4, child, NULL, WNOHANG, NULL);
            must!(SYS_kill, child, last);
            reap(child);
        }
    }

    fn a_stop_interrupts_epoll() {
        let epoll = must!(SYS_epoll_create1, 0);
        let child = fork(|| show!(SYS_epoll_wait, epoll, &mut [0_u8; 12], 1, 20_000));
        while raw!(SYS_wait4, child, NULL, WNOHANG, NULL) == 0 {
            for signal in [SIGSTOP, SIGCONT] {
                nap(10);
                must!(SYS_kill, child, signal);
            }
        }
    }

    fn exit_codes() {
        for code in [0, 1, 255, 256 + 3] {
            in_child(|| quit(code));
        }
        in_child(|| raw!(SYS_exit, 4));
    }

    fn identifiers() {
        let parent = pid();
        in_child(|| {
            observe!(pid() == parent, raw!(SYS_getppid) == parent, raw!(SYS_gettid) == pid())
        });
    }

    fn exit_ends_all_threads() {
        in_child(|| {
            later(|| quit(5));
            raw!(SYS_pause)
        });
    }

    fn outlives_its_first_thread() {
        in_child(|| {
            later(|| quit(6));
            raw!(SYS_exit, 0)
        });
    }

    fn wait_without_blocking() {
        let (reader, writer) = pipe(0);
        let child = fork(|| await_byte(reader));
        show!(SYS_wait4, child, NULL, WNOHANG, NULL);
        interrupted(0, || show!(SYS_wait4, child, NULL, 0, NULL));
        poke(writer);
        observe!(raw!(SYS_wait4, -1, NULL, 0, NULL) == child);
    }

    fn wait_errors() {
        show!(SYS_wait4, -1, NULL, 0, NULL);
        show!(SYS_wait4, pid(), NULL, WNOHANG, NULL);
        show!(SYS_wait4, -1, NULL, BAD_FLAG, NULL);
        show!(SYS_waitid, P_ALL, 0, NULL, 0, NULL);
        show!(SYS_waitid, 99, 0, NULL, WEXITED, NULL);
        show!(SYS_waitid, P_ALL, 0, NULL, WEXITED, NULL);
        check!(SYS_wait4, fork(|| ()), UNMAPPED, 0, NULL);
    }

    fn wait_and_keep() {
        let (child, mut info) = (fork(|| quit(3)), Info::default());
        show!(SYS_waitid, P_PID, child, &mut info, WEXITED | WNOWAIT, NULL);
        observe!(info[0], info[2], i64::from(info[4]) == child, info[6]);
        show!(SYS_kill, child, 0);
        reap(child);
    }

    fn wait_for_one_of_several() {
        let children = [1, 2, 3].map(|code| fork(|| quit(code)));
        children.into_iter().rev().for_each(reap);
    }

    fn child_signal() {
        block(&[SIGCHLD]);
        let (child, mut info) = (fork(|| quit(3)), Info::default());
        show!(SYS_rt_sigtimedwait, &set(&[SIGCHLD]), &mut info, NULL, 8);
        observe!(info[2], i64::from(info[4]) == child, info[6]);
        reap(child);
    }

    fn ignored_children_leave_no_status() {
        ignore(SIGCHLD);
        fork(|| nap(5));
        check!(SYS_wait4, -1, NULL, 0, NULL);
    }

    fn killed_while_waiting() {
        for signal in [SIGKILL, SIGTERM, SIGUSR1, 40] {
            let child = fork(|| raw!(SYS_pause));
            nap(2);
            show!(SYS_kill, child, signal);
            reap(child);
        }
    }

    fn killed_by_a_fault() {
        must!(SYS_setrlimit, RLIMIT_CORE, &[0u64; 2]);
        reset(SIGSEGV);
        in_child(|| store(read_only(), "x"));
        in_child::<()>(|| std::process::abort());
    }

    fn orphan_keeps_running() {
        let (reader, writer) = pipe(0);
        let (gate, opener) = pipe(0);
        in_child(|| {
            let parent = pid();
            fork(|| {
                await_byte(gate);
                observe!(raw!(SYS_getppid) == parent);
            })
        });
        close(writer);
        poke(opener);
        get(reader, 1);
    }

    fn exec_passes_arguments() {
        in_child(|| replace(&[c"echo", c"", c"two words"]));
    }

    fn exec_closes_marked_descriptors() {
        let fd = file(c"f", "abc");
        get(fd, 1);
        must!(SYS_dup3, fd, 50, 0);
        must!(SYS_dup3, fd, 51, O_CLOEXEC);
        in_child(|| replace(&[c"descriptors"]));
        get(fd, 9);
    }

    fn exec_keeps_masks_and_ignored_signals() {
        in_child(|| {
            catch(SIGUSR1, 0);
            ignore(SIGUSR2);
            block(&[SIGTERM]);
            raise(SIGTERM);
            replace(&[c"signals"]);
        });
    }

    fn exec_with_threads() {
        let exec = || replace(&[c"identity", &CString::new(pid().to_string()).unwrap()]);
        in_child(|| {
            thread(|| raw!(SYS_pause));
            exec();
        });
        in_child(|| thread(exec).join());
    }

    fn exec_errors() {
        close(file(c"f", "text"));
        let (arguments, empty) = ([c"name".register(), NULL], [NULL]);
        for path in [c"none", c"", c".", c"f", c"f/x"] {
            show!(SYS_execve, path, &arguments, &empty);
        }
        show!(SYS_execve, UNMAPPED, &arguments, &empty);
        in_child(|| show!(SYS_execve, &*executable(), UNMAPPED, &empty));
        in_child(|| replace(&[c"file", &CString::new("x".repeat(200_000)).unwrap()]));
    }

    fn command_output() {
        let output = command("echo").env("GREETING", "hi").output().unwrap();
        observe!(output.status.code(), text(&output.stdout), output.stderr);
    }

    fn command_input() {
        let mut child = command("input").stdin(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(b"abc").unwrap();
        observe!(child.wait().unwrap().code());
    }

    fn command_directory() {
        directory(c"d");
        file(c"d/f", "inner");
        observe!(command("file").current_dir("d").status().unwrap().code());
    }

    fn command_is_missing() {
        observe!(Command::new("./none").status().map_err(|error| error.kind()));
        check!(SYS_wait4, -1, NULL, WNOHANG, NULL);
    }

    fn descriptor_limit() {
        let mut limit = [0u64; 2];
        show!(SYS_setrlimit, RLIMIT_NOFILE, &[40u64, 50]);
        show!(SYS_prlimit64, 0, RLIMIT_NOFILE, &[20u64, 50], &mut limit);
        observe!(limit);
        in_child(|| {
            show!(SYS_getrlimit, RLIMIT_NOFILE, &mut limit);
            observe!(limit);
        });
        show!(SYS_dup2, 0, 20);
        observe!((0..30).map(|_| raw!(SYS_dup, 0)).max());
        check!(SYS_creat, c"f", 0o644);
        show!(SYS_access, c"f", F_OK);
        show!(SYS_pipe, &mut [0i32; 2]);
    }

    fn limit_errors() {
        show!(SYS_getrlimit, 99, &mut [0u64; 2]);
        show!(SYS_getrlimit, RLIMIT_NOFILE, NULL);
        show!(SYS_setrlimit, RLIMIT_NOFILE, &[2u64, 1]);
        show!(SYS_prlimit64, 0, RLIMIT_NOFILE, UNMAPPED, NULL);
        show!(SYS_prlimit64, 0, RLIMIT_NOFILE, NULL, NULL);
    }

    fn random_bytes() {
        let (mut a, mut b) = ([0u8; 256], [0u8; 256]);
        show!(SYS_getrandom, &mut a, 256, 0);
        show!(SYS_getrandom, &mut b, 256, GRND_NONBLOCK);
        observe!(a != b);
        show!(SYS_getrandom, NULL, 0, 0);
        show!(SYS_getrandom, read_only(), 8, 0);
        show!(SYS_getrandom, &mut a, 8, BAD_FLAG);
    }

    fn system_name() {
        let mut names = [0u8; 390];
        show!(SYS_uname, &mut names);
        observe!(text(&names));
        show!(SYS_uname, NULL);
    }

    fn affinity_errors() {
        check!(SYS_sched_getaffinity, 0, 0, &mut [0u64; 128]);
        check!(SYS_sched_getaffinity, 0, 1023, &mut [0u64; 128]);
        check!(SYS_sched_getaffinity, 0, 1024, UNMAPPED);
    }
);

//! What a container has as in Docker. The expected answers are those of Docker 20.10.

use crate::compose::{room, run};
use crate::sandbox::{Room, SPLITBRAIN, Said};
use crate::{Test, has, tests};
use std::process::{Command, Stdio};

pub fn all() -> Vec<Test> {
    tests![
        Collection long_the_name_of_a_service_that_is_down_does_not_resolve,
        Collection long_the_swarm_swaps_two_addresses,
        Collection long_a_waiting_connection_reaches_the_next_holder_of_its_address,
        Collection long_no_port_lingers_after_a_restart,
        Native long_each_start_has_a_new_hosts_file_and_a_new_dev,
        Collection long_programs_find_what_docker_gives_them,
        Native long_a_broken_first_start_is_a_violation,
        Native long_notes_say_what_docker_would_do,
        Musl long_threads_switch_at_the_mutexes_of_musl,
        Musl long_a_stack_leads_through_musl,
        Musl long_robust_mutexes_and_priority_inheritance_work,
        Native long_a_process_that_the_host_kills_is_no_failure,
    ]
}

/// The keys of a service that has the host's Python, and runs a part of `services.py`.
fn python(part: &str) -> String {
    format!(
        "image: app, volumes: ['./own:/own:ro', '/usr:/usr:ro'], \
         entrypoint: /usr/bin/python3 -S /own/services.py {part}"
    )
}

fn room_with_services() -> Room {
    let room = room();
    room.write("own/services.py", include_str!("docker/services.py"));
    room
}

fn run_services(room: &Room, services: &[String], keys: &[&str]) -> Said {
    run(room, &Vec::from_iter(services.iter().map(String::as_str)), "", keys)
}

fn rerun(room: &Room, words: &str) -> Said {
    room.run(&format!("--allow compose.yaml run s.toml {words}"))
}

fn long_the_name_of_a_service_that_is_down_does_not_resolve() {
    let room = room_with_services();
    let services = |worker: &str| {
        [
            format!("api: {{ {}, restart: always }}", python("serve 80")),
            format!("worker: {{ {}, depends_on: [api] }}", python(worker)),
        ]
    };
    // The tests always find a name.
    let tests = "server.test = { from = 'worker', drivers = '. /own/checked; getent hosts api' }";

    for fault in ["kill", "stop", "crash"] {
        let fault = format!("faults = [{{ at = '6s', {fault} = 'api', for = '2s' }}]");
        run_services(&room, &services("poll wrong"), &[&fault, tests, "server.never = ['all']"])
            .ended(0);
        has(
            &rerun(&room, "--seeds 4 --set server.never=[]").ended(1).out,
            &["gaierror", "its name does not resolve", "never = [\"vanishing-names\"]"],
        );

        run_services(&room, &services("poll right"), &[&fault, tests]).ended(0);
        rerun(&room, "--seeds 4").ended(0);
    }
}

fn behind_a_proxy(form: &str) -> [String; 3] {
    let check = "healthcheck: { test: /usr/bin/python3 -S /own/services.py check }";
    [
        format!("api: {{ {}, restart: always }}", python("serve 80")),
        format!("other: {{ {}, restart: always }}", python("serve 90")),
        format!("proxy: {{ {}, restart: always, depends_on: [api], {check} }}", python(form)),
    ]
}

fn long_the_swarm_swaps_two_addresses() {
    let room = room_with_services();
    let swarm = ["nemesis.swarm = true"];
    run_services(&room, &behind_a_proxy("proxy once"), &swarm);
    has(
        &rerun(&room, "--seeds 16").ended(1).out,
        &["proxy did not pass its health check", "api moved from 10.0.0.1 to", "Kubernetes"],
    );
    room.run("--allow compose.yaml shrink last --runs 30 --nearby 1 -o small.toml").ended(0);
    assert!(!room.read("small.toml").contains("moving-addresses"));
    room.run("--allow compose.yaml run small.toml --set server.never=[\"moving-addresses\"]")
        .ended(0);

    run_services(&room, &behind_a_proxy("proxy each-time"), &swarm).ended(0);
    rerun(&room, "--seeds 16").ended(0);
}

/// The proxy has no timeout, and connects while nothing has the address. The tests still reach `api` by its old one.
fn long_a_waiting_connection_reaches_the_next_holder_of_its_address() {
    let room = room_with_services();
    let faults = "faults = [{ at = '6s', kill = 'api', for = '3s' }, { at = '6s', kill = 'other', for = '2s' }]";
    let tests = "server.test = { from = 'proxy', finally = '/usr/bin/python3 -S /own/services.py check 10.0.0.1' }";
    run_services(&room, &behind_a_proxy("proxy after-errors"), &[faults, tests]).ended(0);
    rerun(&room, "--seeds 4").ended(0);

    // Services on other networks have other addresses.
    let mut apart = behind_a_proxy("proxy once");
    run_services(&room, &apart, &[faults]).ended(1);
    apart[1] = apart[1].replace("restart", "networks: [back], restart");
    apart[2] += "\nnetworks: { back: }";
    run_services(&room, &apart, &[faults]).ended(0);
}

fn long_no_port_lingers_after_a_restart() {
    let room = room_with_services();
    let services = [
        format!("api: {{ {} }}", python("serve 80")),
        format!("worker: {{ {}, depends_on: [api] }}", python("poll right")),
    ];
    let faults = "faults = [{ at = '5s', kill = 'api', for = '1s' }, { at = '9s', stop = 'api', for = '1s' }]";
    run_services(&room, &services, &[faults]).ended(0);
    rerun(&room, "--seeds 4").ended(0);
}

fn long_each_start_has_a_new_hosts_file_and_a_new_dev() {
    let room = room();
    let script = r#"
        case "$(cat /etc/hosts)" in *site*) exit 1;; *web*) ;; *) exit 2;; esac
        test ! -e /dev/log -a ! -e /dev/shm/file -a "$(stat -c '%a %u' /dev/shm)" = "1777 0"
        echo 127.0.0.1 site >> /etc/hosts; ln -s /app/a /dev/log; : > /dev/shm/file; sync
        case "$(cat /etc/hosts /dev/log)" in *web*site*old) ;; *) exit 3;; esac"#;
    let faults = "faults = [{ at = '3s', kill = 'web', for = '1s' }, { at = '6s', crash = 'web', for = '1s' }, \
                  { at = '9s', stop = 'web', for = '1s' }]";
    has(
        &run(&room, &["web: { APP, init: true }"], script, &[faults]).ended(0).out,
        &["web lost its changes to `/etc/hosts`"],
    );
    run(
        &room,
        &["web: { APP, init: true }"],
        script,
        &["nemesis.kinds = ['kill', 'crash', 'stop']"],
    );
    rerun(&room, "--seeds 8").ended(0);
}

fn long_programs_find_what_docker_gives_them() {
    let room = room_with_services();
    let named = "init: true, tty: true, user: '4242', hostname: own, domainname: example.test";
    let services = [
        format!("plain: {{ {} }}", python("plain")),
        format!("named: {{ {}, {named} }}\nname: docker", python("named")),
    ];
    run_services(&room, &services, &[]).ended(0);
    room.run("--allow compose.yaml replay s.toml --seed 0 --dump d").ended(0);
    has(&room.read("d/plain.log"), &["all is as in Docker"]);
    has(&room.read("d/named.log"), &["through init", "all is as in Docker"]);
}

fn long_a_broken_first_start_is_a_violation() {
    let room = room();
    let services = [
        "db: { APP, restart: always, healthcheck: { test: test -e ready } }",
        "web: { APP, depends_on: { db: { condition: service_healthy } } }",
    ];
    let kill = ["faults = [{ at = '1s', kill = 'db', for = '1s' }]"];
    let wrong = "test -e begun || { : > begun; sleep 3; : > ready; }";
    has(
        &run(&room, &services, wrong, &kill).ended(1).out,
        &["a fault interrupted the first start of db, and it did not pass its health check"],
    );
    run(&room, &services, "sleep 3; : > ready", &kill).ended(0);

    // Without the fault, these do not start in time either.
    run(&room, &services, "", &kill).ended(3);
    run(&room, &services, "sleep 30; : > ready", &kill).ended(3);
}

fn long_notes_say_what_docker_would_do() {
    let room = room_with_services();
    let faults = [
        "faults = [{ at = '3s', stop = 'web', for = '1s' }, { at = '9s', kill = 'web', for = '1s' }]",
    ];
    let notes = ["ignored the signal to stop", "had no `restart` policy"];
    has(&run(&room, &["web: { APP, stop_grace_period: 1s }"], "", &faults).ended(0).out, &notes);
    let quiet =
        run(&room, &["web: { APP, init: true, restart: always }"], "", &faults).ended(0).out;
    assert!(notes.iter().all(|note| !quiet.contains(note)), "{quiet}");

    let service = "web: { APP, restart: on-failure, healthcheck: { test: 'true' } }";
    has(&run(&room, &[service], "sleep 9; exit 0", &[]).ended(1).out, &["Write `restart: always`"]);

    let services = [
        format!("api: {{ {}, restart: always }}", python("serve 80")),
        format!("worker: {{ {}, depends_on: [api] }}", python("poll fragile")),
    ];
    for (fault, needs_hosts) in [("crash", true), ("kill", false)] {
        let fault = format!("faults = [{{ at = '6s', {fault} = 'api', for = '2s' }}]");
        let out = run_services(&room, &services, &[&fault]).ended(1).out;
        assert_eq!(out.contains("lost its power"), needs_hosts, "{out}");
    }
}

/// Runs a part of `threads.c`, which is compiled with these words.
fn run_threads(compiler: &str, part: &str, seeds: u32) -> Said {
    let room = Room::new();
    room.write("threads.c", include_str!("docker/threads.c"));
    let line = format!("{compiler} -Wall -Wextra -Werror -pthread threads.c -o threads");
    room.run_with("sh".as_ref(), &["-c", &line], &[]).ended(0);
    let head = "title = 'A'\nprotocol = 'server'\nnodes = 1\nduration = '3s'\nclients.count = 0";
    let server = format!("bin = './threads'\nargs = ['{part}']\nready = 'at-once'");
    room.write("s.toml", format!("{head}\nsettle = '1s'\n[server]\n{server}"));
    room.run(&format!("--allow ./threads run s.toml --seeds {seeds}"))
}

fn long_threads_switch_at_the_mutexes_of_musl() {
    for compiler in ["musl-gcc -O2", "musl-gcc -O2 -static -s"] {
        has(&run_threads(compiler, "race", 4).ended(1).out, &["overdrawn", "thread-switches"]);
        run_threads(compiler, "no-race", 4).ended(0);
    }

    // Without its section headers, the code of a program cannot be found.
    let packed = "sh -c 'musl-gcc -static \"$@\" && truncate -s -64 threads' -";
    has(
        &run_threads(packed, "no-race", 4).ended(0).out,
        &["locks in code that splitbrain cannot read"],
    );
}

fn long_a_stack_leads_through_musl() {
    for level in ["-O0", "-O2 -fno-inline -fno-optimize-sibling-calls"] {
        for part in ["abort", "segfault"] {
            let out = run_threads(&format!("musl-gcc -g {level}"), part, 1).ended(1).out;
            has(&out, &["< book (threads.c:", "< serve (threads.c:"]);
        }
    }
}

fn long_robust_mutexes_and_priority_inheritance_work() {
    for compiler in ["musl-gcc", "cc"] {
        run_threads(compiler, "special", 4).ended(0);
    }
}

/// The processes whose parent is a thread of this process.
fn children(process: u32) -> Vec<String> {
    let threads =
        std::fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    let lists = threads.filter_map(|it| std::fs::read_to_string(it.path().join("children")).ok());
    lists.flat_map(|list| Vec::from_iter(list.split_whitespace().map(String::from))).collect()
}

fn long_a_process_that_the_host_kills_is_no_failure() {
    let room = Room::new();
    let head = "title = 'A'\nprotocol = 'server'\nnodes = 1\nduration = '3000s'\nclients.count = 0";
    let server =
        "bin = 'sh'\nargs = ['-c', 'while sleep 0.1; do :; done', 'victim']\nready = 'at-once'";
    room.write("s.toml", format!("{head}\n[server]\n{server}"));
    let mut command = Command::new(SPLITBRAIN);
    command.args([
        "--allow=sh",
        "run",
        "s.toml",
        "--seed=0",
        "--format=json",
        "--failures=failures",
    ]);
    command.current_dir(room.path("")).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().unwrap();

    // Kill its simulated shell, as the host does when it has no memory.
    while child.try_wait().unwrap().is_none() {
        std::thread::sleep(std::time::Duration::from_millis(300));
        for guest in children(child.id()) {
            let line = std::fs::read(format!("/proc/{guest}/cmdline")).unwrap_or_default();
            if line.ends_with(b"victim\0") {
                room.run_with("sh".as_ref(), &["-c", "kill -9 $0", &guest], &[]);
            }
        }
    }

    let result = Said::of(child.wait_with_output().unwrap()).ended(3).json();
    assert_eq!(result["broken"], serde_json::json!([]));
    has(&result.to_string(), &["the host has killed a simulated process", "`--memory`"]);
}

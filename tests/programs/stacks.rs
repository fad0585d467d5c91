//! What ordinary stacks need: shared volumes, networks, a date, and the layout of Antithesis.

use crate::compose::{room, run};
use crate::sandbox::{Room, Said};
use crate::{Test, has, tests};

pub fn all() -> Vec<Test> {
    tests![
        Native long_a_shared_volume_starts_with_the_files_of_an_image_and_survives_a_crash,
        Native a_volume_in_an_empty_folder_is_filled_and_one_with_nocopy_is_not,
        Collection long_a_worker_that_reads_half_written_files_is_caught,
        Collection long_locks_mappings_and_events_reach_other_services,
        Collection long_what_is_not_simulated_is_undecided,
        Native long_only_what_services_exchange_is_shared,
        Native long_names_dates_and_additions,
        Collection long_a_project_for_antithesis_runs,
    ]
}

const SHARES: &str = "APP, volumes: ['./own:/own:ro', './box:/box']";

/// Both services run this code. They have the host's Python, and share `/box`.
fn python(room: &Room, code: &str, keys: &[&str]) -> Said {
    let head = "import ctypes, fcntl, mmap, os, socket, time\nfrom splitbrain import always\n\
                is_web = socket.gethostname() == 'web'\nos.chdir('/box')";
    room.write("own/main.py", format!("{head}\n{code}\ntime.sleep(999)"));
    room.write("box/old", "0");
    let both = ["web", "worker"]
        .map(|name| format!("{name}: {{ {} }}", SHARES.replace('[', "['/usr:/usr:ro', ")));
    run(room, &[&both[0], &both[1]], "exec /usr/bin/python3 /own/main.py", keys)
}

fn long_a_shared_volume_starts_with_the_files_of_an_image_and_survives_a_crash() {
    let room = room();
    let services = [
        "proxy: { APP, volumes: ['./own:/own:ro', 'files:/www:ro'] }",
        "web: { APP, volumes: ['./own:/own:ro', 'files:/app', /app/modules] }",
        "backup: { APP, volumes_from: ['proxy'] }\nvolumes: { files: }",
    ];
    let script = r#"if [ $HOSTNAME != web ]; then
            exec 3< /www/a; sleep 9
            test "$(echo $(ls /www /www/modules; cat <&3))" = "/www: a d modules /www/modules: m old new"
            if true > /www/x; then exit 1; fi
        elif [ -e b ]; then sleep 5; echo new >> a; rm b; mv c d; : > modules/own; fi"#;
    let keys = [
        "faults = [{ at = '6s', crash = 'web', for = '1s' }]",
        "server.test = { from = 'web', finally = 'test -e d' }",
    ];
    has(
        &run(&room, &services, script, &keys).ended(0).out,
        &["`files` is shared (proxy, backup, web)"],
    );
    let words =
        "--allow compose.yaml replay s.toml --seed 0 --dump d --at 6500ms --on web --exec ls";
    has(&room.run(words).ended(0).out, &["a d modules"]);
    assert_eq!(room.read("d/shared.volumes/files/a"), "old\nnew\n");
}

fn long_a_worker_that_reads_half_written_files_is_caught() {
    let room = room();
    let code = "for n in range(200 if is_web else 1000):
    time.sleep(0.05 if is_web else 0.01)
    if is_web:
        with open(FIRST, 'w') as file: file.write('whole')
        if os.path.exists('new'): os.rename('new', f'{n}.job')
    for name in [] if is_web else os.listdir():
        if name.endswith('.job'): always(open(name).read() == 'whole', 'a job is whole'); os.remove(name)";
    has(
        &python(&room, &code.replace("FIRST", "f'{n}.job'"), &[]).ended(1).out,
        &["a job is whole"],
    );
    let faults = [
        "nemesis.kinds = ['kill', 'crash']",
        "faults = [{ at = '7s', crash = 'web', for = '100ms' }]",
    ];
    python(&room, &code.replace("FIRST", "'new'"), &faults).ended(0);
    let copied = room.run("--allow compose.yaml run s.toml --seeds 4 --jobs 1 --twice -v").ended(0);
    has(&copied.err, &["both runs of every seed were identical", "from a copy"]);
    assert!(!copied.err.contains(" 0 from a copy"), "{}", copied.err);
}

fn long_locks_mappings_and_events_reach_other_services() {
    let room = room();
    let code = "file = open('old', 'r+b'); memory = mmap.mmap(file.fileno(), 1)
for _ in range(20):
    LOCK(file, fcntl.LOCK_EX); seen = memory[0]; time.sleep(0.05); memory[0] = seen + 1; LOCK(file, fcntl.LOCK_UN)
    time.sleep(0.01)
time.sleep(3); always(file.read() == b'X', 'no count is lost')";
    for (lock, exit) in [("fcntl.flock", 0), ("fcntl.lockf", 0), ("print", 1)] {
        has(
            &python(&room, &code.replace("LOCK(", &format!("{lock}(")), &[]).ended(exit).out,
            &["no count is lost"],
        );
    }
    // Only a pause after a read shows this race. Both map the file before its first change.
    let code = "with open('old') as file: memory = mmap.mmap(file.fileno(), 1, prot=mmap.PROT_READ)
time.sleep(1 + is_web / 200); fd = os.open('old', os.O_RDWR)
for _ in range(50): os.pwrite(fd, bytes([os.pread(fd, 1, 0)[0] + 1]), 0); time.sleep(0.03)
time.sleep(1); exit(f'some are lost: {90 < memory[0] < 148}')";
    has(&python(&room, code, &[]).ended(1).out, &["some are lost: True"]);
    let code = "fd = os.open('old', os.O_RDWR); time.sleep(3 + is_web / 200)
for _ in range(50): os.lseek(fd, 0, os.SEEK_END); os.write(fd, b'x'); time.sleep(0.03)
time.sleep(1); always(os.fstat(fd).st_size == 101, 'no byte is lost')";
    has(&python(&room, code, &[]).ended(1).out, &["\"no byte is lost\" did not hold"]);
    // A kill frees the lock, and closes the file.
    let code = "file = open('old', 'a' if is_web else 'r')
if not is_web:
    c = ctypes.CDLL(None); fd = c.inotify_init(); c.inotify_add_watch(fd, b'.', 8); time.sleep(2)
else: time.sleep(1)
fcntl.flock(file, fcntl.LOCK_EX)
if not is_web: exit(f'{os.read(fd, 99)[16:19]} at {time.time() % 60:.1f}')";
    has(
        &python(&room, code, &["faults = [{ at = '5s', kill = 'web' }]"]).ended(1).out,
        &["b'old' at 5.0"],
    );
}

fn long_what_is_not_simulated_is_undecided() {
    let room = room();
    let code = "own = socket.socket(socket.AF_UNIX)\nif is_web: own.bind('s'); own.listen()\n\
                else: time.sleep(6); own.connect('s')";
    let fault = "faults = [{ at = '3s', freeze = 'web', for = '1s' }]";
    has(
        &python(&room, code, &[fault]).ended(3).out,
        &["worker tried to reach", "Unix socket \"/box/s\""],
    );
    let code = "if is_web: ctypes.CDLL(None).syscall(321, 0, 0, 0); time.sleep(6); exit(1)";
    has(
        &python(&room, code, &[]).ended(3).out,
        &["before any fault", "undecided, because web called `bpf`"],
    );
    python(&room, code, &[fault]).ended(1);
    // Unlike the sequences that also run on Linux, this can listen on all addresses.
    let code =
        "own = [socket.create_server((ip, 80), reuse_port=True) for ip in ['0.0.0.0', '127.0.0.1']]
for server, host in zip(own, [socket.gethostname(), '127.0.0.1']):
    server.settimeout(1); socket.create_connection((host, 80)); server.accept()";
    python(&room, code, &[]).ended(0);
}

fn long_only_what_services_exchange_is_shared() {
    let room = room();
    room.write("src/up/conf", "");
    room.run_with("ln".as_ref(), &["-s", "src", "link"], &[]).ended(0);
    for (mount, is_shared) in
        [("./link:/b", true), ("./src/up:/b:ro", true), ("./src/up/conf:/b:ro", false)]
    {
        let services = [
            "a: { APP, volumes: ['./own:/own:ro', './src:/a', './src/up:/up', 'private:/v'] }",
            &format!(
                "b: {{ APP, volumes: ['./own:/own:ro', '{mount}'] }}\nvolumes: {{ private: }}"
            ),
        ];
        let out = run(
            &room,
            &services,
            "",
            &["server.test = { from = 'a', finally = '. /own/checked; ls /v' }"],
        )
        .ended(0)
        .out;
        assert_eq!(out.contains("`src` is shared"), is_shared, "{out}");
        has(&out, &["test looked into \"/v\", but has its own volume"]);
    }
}

fn long_names_dates_and_additions() {
    let room = room();
    let services = [
        "a: { APP, networks: { one: { aliases: [db] } } }",
        "b: { APP, networks: { two: { aliases: [db] } }, entrypoint: [sh, -ec, 'test $$# = 1; sleep 99', sh, ''] }",
        "web: { APP, networks: [two], depends_on: { a: { condition: service_healthy } } }",
        // The end of `services`.
        "\nnetworks: { one: {}, two: {} }",
    ];
    let keys = [
        "server.date = '2031-02-03'\nserver.groups.a.mounts = { '/x' = 'own' }\nserver.test.from = 'web'",
        "server.test.finally = '. /own/checked; true > t; test $(stat -c %.10y t) = 2031-02-03; \
         test \"$(echo $(getent hosts db))\" = \"10.0.0.2 db\"'",
    ];
    has(
        &run(&room, &services, "", &keys).ended(0).out,
        &["uses `own` of the host as /x in a", "Docker would not start `web`"],
    );
    has(&run(&room, &services, "", &["server.date = '2031-02-30'"]).ended(2).err, &["write a day"]);
    let pinned = format!("web: {{ image: 'db:1@sha256:{}' }}", "a".repeat(64));
    has(
        &run(&room, &[&pinned], "", &[]).ended(2).err,
        &["docker tag db:1@sha256:", "save -o images.tar db:1"],
    );
}

fn long_a_project_for_antithesis_runs() {
    let room = room();
    let web = ["web: { APP, volumes: ['./own:/own', './t:/opt/t', './lib:/usr/lib'] }"];
    room.write("lib/v.c", "int flush(void) { return 0; }");
    room.write("own/a.c", "int flush(void); int main(void) { return flush(); }");
    for (driver, last, exit, text) in [
        ("sleep 999", "eventually_a", 0, "so it was stopped after the faults"),
        ("sleep 999", "finally_a", 3, "no `eventually_` command checked"),
        ("test ! -e ran || sleep 999; : > ran", "eventually_a", 1, "did not end"),
    ] {
        let script = format!(
            "cc -shared lib/v.c -o lib/libvoidstar.so; cc own/a.c -Llib -lvoidstar -o own/a; rm -rf t; mkdir t
             echo '. /own/checked; {driver}' > t/parallel_driver_a; echo . /own/checked > t/{last}; chmod +x t/*"
        );
        room.run_with("sh".as_ref(), &["-ec", &script], &[]).ended(0);
        let test = "server.test = { from = 'web', template = '/opt/t' }";
        has(
            &run(&room, &web, "/own/a; test ! -e /usr/lib/libvoidstar.so", &[test]).ended(exit).out,
            &[text],
        );
    }
}

fn a_volume_in_an_empty_folder_is_filled_and_one_with_nocopy_is_not() {
    let room = room();
    std::fs::create_dir(room.path("empty")).unwrap();
    let bound =
        format!("{{ driver_opts: {{ type: none, o: bind, device: {:?} }} }}", room.path("empty"));
    for (option, volume, script) in [("rw", &*bound, "test -e a"), ("nocopy", "", "test ! -e a")] {
        for scale in [1, 2] {
            let web = format!(
                "web: {{ APP, scale: {scale}, volumes: ['./own:/own:ro', 'files:/app:{option}'] }}"
            );
            run(&room, &[&format!("{web}\nvolumes: {{ files: {volume} }}")], script, &[]).ended(0);
        }
    }
}

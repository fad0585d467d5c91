//! The protocol `server`, with the small server of `nodes/server.rs`. `.ci/servers` runs real ones.

use crate::native::{compile, node, room_for};
use crate::sandbox::{Room, SPLITBRAIN, Said};
use crate::{Test, has, tests};
use std::path::PathBuf;
use std::sync::OnceLock;

pub fn all() -> Vec<Test> {
    tests![
        Native each_ready_scenario_is_valid_outside_of_the_checkout,
        Collection long_a_ready_scenario_runs_with_the_command_that_new_prints,
        Native long_a_right_server_holds_under_random_faults_with_any_number_of_jobs,
        Native long_a_lost_write_is_explained_dumped_and_shrunk,
        Native long_the_loss_of_a_key_that_is_no_longer_in_use_is_found,
        Native long_a_run_that_tests_too_little_does_not_hold,
        Native a_lock_needs_one_holder_and_rising_tokens,
        Native long_setups_groups_daemons_and_commands_run_in_their_order,
        Native long_a_scenario_that_cannot_run_has_no_verdict,
        Native long_no_expectation_is_judged_by_a_run_that_did_not_start,
        Native long_a_later_exit_is_a_violation_unless_it_is_expected,
        Native random_faults_wait_for_no_leader_that_no_log_line_reports,
        Native mistakes_in_the_section_are_named_once,
        Native servers_start_only_if_allowed_and_never_in_real_time,
        NativePython long_the_module_for_python_tells_a_failure_from_an_unknown_result,
    ]
}

const SCENARIO: &str = r#"
title    = "A test"
protocol = "server"
nodes    = 2
duration = "3s"
seeds    = 2
clients  = { count = 2, interval = "50ms" }

[server]
bin         = "node"
args        = ["{name}", "{mistake}"]
files       = { "conf/listen.txt" = "{ip}:7000" }
values      = { mistake = "" }
client      = "node"
client-args = ["client"]

[variants.v]
"#;
pub const ALLOW: &str = "--allow node --allow sh --allow client.py";
pub const POWER_CUT: &str = "faults = [{ at = '2s', crash = 'n1', for = '200ms' }]";

pub fn room() -> Room {
    static SERVER: OnceLock<PathBuf> = OnceLock::new();
    room_for(SERVER.get_or_init(|| compile("server")))
}

/// Runs the scenario with these changes.
pub fn run(room: &Room, mistake: &str, changes: &[&str]) -> Said {
    room.write(
        "s.toml",
        format!("{SCENARIO}server.values.mistake = '{mistake}'\n{}", changes.join("\n")),
    );
    room.run(&format!("{ALLOW} run s.toml"))
}

fn long_a_right_server_holds_under_random_faults_with_any_number_of_jobs() {
    let room = room();
    run(&room, "", &["nemesis = { swarm = true, every = '200ms..1s' }"]).ended(0);
    let json = |more| {
        room.run(&format!("{ALLOW} run s.toml --seeds 12 --format json {more}")).ended(0).out
    };
    assert_eq!(json("-j 1"), json("-j 3 --twice"));
}

fn long_a_lost_write_is_explained_dumped_and_shrunk() {
    let (room, fault) = (room(), POWER_CUT.replace("n1", "leader"));
    let changes = ["clients.load = 'g-set'", "server.leads = '^leads in term {epoch}'", &fault];
    run(&room, "", &changes).ended(0);
    run(
        &room,
        "no-sync",
        &[changes[0], &POWER_CUT.replace("'n1'", "{ nodes = 'n1', disk = 'kept' }")],
    )
    .ended(0);
    let strict =
        run(&room, "no-directory-sync", &[changes[0], "server.journal = false", POWER_CUT]);
    has(&strict.ended(1).out, &["the directory `data` was not synced"]);
    let counterexample = [
        "lost-element",
        "n1 crashes",
        "n1 restarts",
        "n1 has lost unsynced",
        "n1 | leads in term 7",
        "n1 becomes the leader",
    ];
    has(&run(&room, "no-sync", &changes).ended(1).out, &counterexample);
    room.run(&format!("{ALLOW} replay last --dump d --report page.html")).ended(1);
    has(&room.read("d/n1.log"), &["leads in term 7"]);
    assert_eq!(room.read("d/n2/data/conf/listen.txt"), "10.0.0.2:7000");
    assert!(
        room.read("d/n1/data/log").contains("add")
            && !room.read("d/n1/data/log").contains("\"msg_id\":1,")
    );
    has(&room.run(&format!("{ALLOW} replay last --dump d")).ended(2).err, &["not empty"]);
    let hurried = room.run(&format!("{ALLOW} shrink last --max-time 0s")).ended(0);
    has(&hurried.out, &["lost-element", "reached its time limit"]);
    room.run(&format!("{ALLOW} shrink last --runs 20 --nearby 1 -o small.toml")).ended(0);
    has(&room.run(&format!("{ALLOW} run small.toml")).ended(1).out, &["lost-element"]);
}

fn long_the_loss_of_a_key_that_is_no_longer_in_use_is_found() {
    let changes = ["clients = { key-count = 1, max-writes-per-key = 8 }", POWER_CUT];
    has(&run(&room(), "forgets-first-key", &changes).ended(1).out, &["linearizable failed"]);
}

fn long_a_run_that_tests_too_little_does_not_hold() {
    let room = room();
    has(
        &run(&room, "never-swaps", &["duration = '15s'"]).ended(1).out,
        &["no cas changed a value"],
    );
    has(&run(&room, "never-swaps", &[]).ended(0).out, &["not judged: each-kind-served"]);
    let early = ["server.groups.late = { nodes = 'n1', at = '2500ms' }", POWER_CUT];
    has(
        &run(&room, "no-sync", &early).ended(3).out,
        &["NOT JUDGED", "all faults had ended before"],
    );
}

fn a_lock_needs_one_holder_and_rising_tokens() {
    let (room, lock) = (room(), "nodes = 1\nclients.load = 'lock'");
    let paused = [lock, "faults = [{ on = 'enters', pause = 'doer', for = '2s' }]"];
    has(&run(&room, "", &[lock]).ended(0).out, &["kept every promise", "mutual-exclusion"]);
    has(&run(&room, "two-holders", &[lock]).ended(1).out, &["mutual-exclusion failed"]);
    has(
        &run(&room, "", &paused).ended(0).out,
        &["mutual-exclusion failed in 2 of 2 runs, but it is not promised", "was refused"],
    );
    has(&run(&room, "same-token", &paused).ended(1).out, &["fenced failed"]);
}

fn long_setups_groups_daemons_and_commands_run_in_their_order() {
    let changes = [
        "server.setup = 'mkdir once; [ $(stat -Lc %d /dev/shm) != $(stat -c %d .) ]; \
         sync; sleep 0.2; echo setup >> order'",
        "server.groups.late = { nodes = 'n2', after = 'n1', bin = 'sh', args = ['-c', 'node n2 &'] }",
        "server.commands = [{ at = '1s', run = 'echo timed >> order; sync' }, { run = 'echo first >> order' }]",
        "faults = [{ at = '100ms', crash = 'n1', for = '100ms' }, { at = '2s', crash = 'n1', for = '100ms' }]",
    ];
    let room = room();
    run(&room, "", &changes).ended(0);
    room.run(&format!("{ALLOW} replay s.toml --seed 0 --dump d")).ended(0);
    assert_eq!(room.read("d/n1/data/order"), "setup\nfirst\ntimed\n");
    has(&room.read("d/n1.log"), &["greeted by 10.0.0.2"]);
}

fn long_a_scenario_that_cannot_run_has_no_verdict() {
    let room = room();
    let wrong_node = run(&room, "", &["server.groups.g = { nodes = 'n3' }"]);
    has(&wrong_node.refused().err, &["there is no node n3"]);
    for (change, why) in [
        ("server.files.'conf/listen.txt' = 'nonsense'", "at its start. Its output: `Error:"),
        ("server.files.'conf/listen.txt' = '127.0.0.1:7000'", "n2 opened no port"),
        ("server.ready = 'never'", "no line that matches `ready`"),
        ("server.setup = 'echo oh; exit 4'", "exited with code 4. Its output: `oh`"),
        (
            "server.commands = [{ at = '1s', run = 'false' }]\nsettle = '2s'",
            "the command `false` of n1 exited",
        ),
        ("server.groups.g = { nodes = 'n2', after = 'g' }", "n2 waited for n2"),
        ("server.client-args = []", "the client c"),
    ] {
        has(&run(&room, "", &[change]).ended(3).out, &["UNDECIDED", "in the only run", why]);
    }
    room.run(&format!("{ALLOW} run s.toml --strict --junit report.xml")).ended(3);
    has(
        &room.read("report.xml"),
        &["errors=\"1\"", "<error message=\"undecided in", "the client c"],
    );
}

/// Tries each kind of expectation with a server and with a client that does not start. An empty run would miss most of
/// these expectations, and meet one.
fn long_no_expectation_is_judged_by_a_run_that_did_not_start() {
    let room = room();
    let scenario = |expected: &str, mistake: &str| {
        let top = SCENARIO.replace("seeds    = 2", &format!("seeds = 1\nexpect.{expected}"));
        room.write("s.toml", format!("{top}{mistake}\n[variants.w]\nnodes = 1\n{mistake}"));
        room.run(&format!("{ALLOW} run s.toml --format json"))
    };
    for expected in [
        "holds = ['linearizable']",
        "breaks = ['linearizable']",
        "each.ok = '> 100000'",
        "each.ok = '< 100000'",
        "each.latency.max = '< 1ns'",
        "all.ok = '> 100000'",
        "all.latency.p50 = '< 1ns'",
        "between.ok = 'v > 100 x w'",
    ] {
        for mistake in ["server.setup = 'exit 4'", "server.client-args = []"] {
            let out = scenario(expected, mistake).ended(3).out;
            assert!(out.contains("\"met\":null"), "{expected}, {mistake}: {out}");
            assert!(!out.contains("\"met\":true"), "{expected}, {mistake}: {out}");
        }
    }
    scenario("each.ok = '> 100000'", "").ended(1);
    scenario("between.ok = 'v > 100 x w'", "").ended(1);
}

fn long_a_later_exit_is_a_violation_unless_it_is_expected() {
    let room = room();
    let down = run(&room, "panics", &["server.on-exit = 'stay-down'\nsettle = '2s'", POWER_CUT]);
    has(&down.ended(1).out, &["and stayed down", "live-again"]);
    has(&run(&room, "panics", &[]).ended(1).out, &["no-panic failed", "the ninth request"]);
    has(
        &run(&room, "panics", &["server.on-exit = 'restart'"]).ended(0).out,
        &["code 101, and started again"],
    );
    has(
        &run(
            &room,
            "",
            &[&POWER_CUT.replace("crash", "full-disk"), "server.file-system = 'posix'"],
        )
        .ended(0)
        .out,
        &["after a fault of the disk"],
    );
}

fn random_faults_wait_for_no_leader_that_no_log_line_reports() {
    let room = room();
    for leads in ["", "server.leads = 'leads'"] {
        room.write(
            "s.toml",
            format!(
                "{SCENARIO}nemesis = {{ kinds = ['pause'], every = '100ms', for = '9ms' }}\n{leads}"
            ),
        );
        let plan = room.run(&format!("{ALLOW} run s.toml --dry-run")).ended(0).out;
        assert_eq!(plan.contains("leader"), !leads.is_empty());
    }
}

fn mistakes_in_the_section_are_named_once() {
    let room = room();
    for (change, why) in [
        ("server.setup = '{nme}'", "in `setup`, there is no placeholder {nme}"),
        ("server.leads = '('", "not a valid regular expression"),
        ("server.files.'../x' = ''", "not a file below /data"),
        ("server.groups.g.node = 'n1'", "did you mean `nodes`"),
        ("server.bin = 'no-such-server'", "cannot find the program"),
    ] {
        let error = run(&room, "", &[change]).ended(2).err;
        has(&error, &[why]);
        assert_eq!(error.matches("error:").count(), 1, "{error}");
    }
}

fn servers_start_only_if_allowed_and_never_in_real_time() {
    let room = room();
    room.write("s.toml", format!("{SCENARIO}server.setup = 'true'\nserver.env.LD_PRELOAD = 'x'"));
    has(
        &room.run("--allow node run s.toml").ended(2).err,
        &["LD_PRELOAD", "{ip}:7000", "add: --allow /bin/sh"],
    );
    let words = ["in-container", SPLITBRAIN, "--allow=node", "--allow=sh", "run", "s.toml"];
    has(&room.run_with(node(), &words, &[]).ended(2).err, &["only inside the simulation"]);
}

const CLIENT: &str = r#"
import json, socket, time, splitbrain

class Client:
    def __init__(self, node):
        self.node = node

    def ask(self, **request):
        with socket.create_connection((self.node, 7000)) as link:
            link.sendall(json.dumps(request, separators=",:").encode())
            link.shutdown(socket.SHUT_WR)
            return json.loads("{" + link.makefile().read() + "}")

    def add(self, element):
        print("adding")
        self.ask(type="add", element=element)
        if element == 3:
            AFTERWARDS

    async def read(self):
        return {str(one).encode() for one in self.ask(type="read")["value"]}

splitbrain.run(Client, definite=PermissionError)
"#;

fn long_the_module_for_python_tells_a_failure_from_an_unknown_result() {
    let room = room();
    for (afterwards, code, shown) in [
        ("raise TimeoutError", 0, "HOLDS"),
        ("time.sleep(100)", 0, "HOLDS"),
        ("raise splitbrain.Failed", 1, "eventual failed"),
        ("raise PermissionError", 1, "eventual failed"),
        ("misspelt", 3, "NameError"),
    ] {
        room.write("client.py", CLIENT.replace("AFTERWARDS", afterwards));
        let expects = if code == 0 { "expect.each.unknown = 1" } else { "" };
        let changes =
            ["server.client = 'client.py'", "clients = { load = 'g-set', count = 1 }", expects];
        has(&run(&room, "", &changes).ended(code).out, &[shown]);
    }
}

fn each_ready_scenario_is_valid_outside_of_the_checkout() {
    let room = Room::new();
    for name in "consul etcd mongodb nats postgres redis sqlite valkey zookeeper".split(' ') {
        has(&room.run(&format!("new --server {name}")).ended(0).out, &["--allow client.py"]);
        has(
            &room.run(&format!("run {name}/swarm.toml")).ended(2).err,
            &["cannot find the program"],
        );
    }
    has(&room.run("new --server NATS").ended(2).err, &["cannot create the folder nats"]);
}

fn long_a_ready_scenario_runs_with_the_command_that_new_prints() {
    let room = Room::new();
    let said = room.run("new --server sqlite").ended(0).out;
    for name in ["swarm.toml", "client.py", "store.py"] {
        room.write(name, room.read(&format!("sqlite/{name}")));
    }
    room.run(&format!("{} --seed 6", said[said.find("--allow").expect("a command")..].trim()))
        .ended(0);
}

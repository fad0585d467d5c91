//! The faults of daily operation.

use crate::applications::write;
use crate::sandbox::Room;
use crate::{Test, has, servers, tests};

pub fn all() -> Vec<Test> {
    tests![
        Native long_a_stop_gives_time_to_exit_and_a_kill_does_not,
        Native long_an_upgrade_goes_from_node_to_node,
        Native long_an_action_runs_on_the_leader_and_must_succeed_once,
        Native a_fault_at_a_log_line_comes_before_the_next_call,
        Native long_a_frozen_server_still_accepts_connections,
        Native long_a_freeze_can_hit_one_process,
        Collection long_root_is_told_what_the_network_lacks,
        Native long_a_holder_of_a_lock_can_die,
        Native long_the_swarm_draws_new_kinds_and_spares_a_service,
    ]
}

/// The texts after `say` in the logs of a run that holds, in their order.
fn said(room: &Room, service: &str, changes: &[&str]) -> String {
    write(room, service, changes);
    room.run("--allow sh run s.toml --seed 0 --trace t.jsonl").ended(0);
    let trace = room.read("t.jsonl");
    Vec::from_iter(trace.split("\"say ").skip(1).filter_map(|rest| rest.split('"').next()))
        .join(", ")
}

fn long_a_stop_gives_time_to_exit_and_a_kill_does_not() {
    let service = "trap 'echo say term; sleep 1; echo say saved; exit 3' TERM
        if [ -e unsynced ]; then echo say back at $(date +%S); fi; : > unsynced; sleep 1000 & wait";
    for (fault, lines) in [
        ("stop = 'db', for = '2s'", "term, saved, back at 03"),
        ("stop = 'db', for = '1ms'", "term, saved, back at 02"),
        ("stop = { nodes = 'db', grace = '500ms' }, for = '1ms'", "term, back at 01"),
        ("kill = 'db', for = '1s'", "back at 02"),
        ("crash = 'db', for = '1s'", ""),
    ] {
        assert_eq!(
            said(&Room::new(), service, &[&format!("faults = [{{ at = '1s', {fault} }}]")]),
            lines
        );
    }
}

fn long_an_upgrade_goes_from_node_to_node() {
    let (room, version) = (Room::new(), "server.versions.new.env.V = 'new'");
    let service = "if [ -e seen ]; then echo say $1 ${V:-old} $(date +%S); fi; : > seen";
    let faults = "faults = [{ at = '1s', upgrade = { nodes = 'web', to = 'new' } }, { at = '2500ms', kill = 'web-1', \
        for = '1s' }, { at = '4s', upgrade = { nodes = 'web-2', to = 'original' } }]";
    assert_eq!(
        said(&room, service, &[version, faults]),
        "web-1 new 01, web-2 new 02, web-1 new 03, web-2 old 04"
    );
    write(&room, "", &["server.versions.new.args = ['-c', 'sleep 1000']", faults]);
    has(&room.run("--allow sh run s.toml").ended(1).out, &["web-1 did not become ready again"]);
}

fn long_an_action_runs_on_the_leader_and_must_succeed_once() {
    let (room, leads) = (Room::new(), "server.leads = 'I am web-2'");
    let faults =
        "faults = [{ at = '1s', every = '2s', command = { nodes = 'leader', run = 'a' } }]";
    assert_eq!(
        said(&room, "echo I am $1", &[leads, faults, "server.actions.a = 'echo say {name}'"]),
        "web-2, web-2"
    );
    room.run("--allow sh run s.toml --strict").ended(0);
    write(&room, "echo I am $1", &[leads, faults, "server.actions.a = 'false'"]);
    has(&room.run("--allow sh run s.toml").ended(3).out, &["the action a succeeds"]);
}

fn a_fault_at_a_log_line_comes_before_the_next_call() {
    let service = "if [ -e 1 ]; then echo say $1 *; else sleep 1; for n in 1 2 3; do : > $n; echo did $n; done; fi";
    let fault = "faults = [{ on = { event = 'logs ^did \\d', by = 'db', nth = 2 }, kill = 'doer', for = '1s' }]";
    assert_eq!(said(&Room::new(), service, &[fault]), "db 1 2");
}

fn long_a_frozen_server_still_accepts_connections() {
    let room = servers::room();
    let ask = "sleep 2; exec 3<> /dev/tcp/n1/7000; connected=$(date +%S); cat <&3; echo $connected $(date +%S)";
    room.write("ask.sh", ask);
    for (kind, times) in [("freeze", "`02 04`"), ("pause", "`04 04`")] {
        let fault = format!("faults = [{{ at = '1s', {kind} = 'n1', for = '3s' }}]");
        let changes = [
            "duration = '5s'",
            "clients.count = 0",
            "server.test.drivers = 'bash ask.sh; false'",
            &fault,
        ];
        has(&servers::run(&room, "", &changes).ended(3).out, &[times]);
    }
}

fn long_a_freeze_can_hit_one_process() {
    let room = Room::new();
    for name in ["agent", "database"] {
        room.write(&format!("{name}.sh"), format!("sleep 2; echo say {name} at $(date +%S)"));
    }
    let service = "test $1 = db && for name in agent database; do sh ${0%/*}/$name.sh & done";
    let freeze = |process: &str| {
        format!(
            "faults = [{{ at = '1s', freeze = {{ nodes = 'db', process = '{process}' }}, for = '2s' }}]"
        )
    };
    assert_eq!(said(&room, service, &[&freeze("agent.sh")]), "database at 02, agent at 03");

    // The report does not call the whole node paused.
    let failing = format!("{service}\nsleep 2; test $1 = db && rule always false wrong");
    write(&room, &failing, &[&freeze("agent.sh")]);
    let report = room.run("--allow sh run s.toml --seed 0").ended(1).out;
    has(&report, &["`agent.sh` on db gets SIGSTOP"]);
    assert!(!report.contains("still paused"), "{report}");

    // A wrong name must not pass for a fault that the server has survived.
    write(&room, service, &[&freeze("agnet.sh")]);
    has(&room.run("--allow sh run s.toml --seed 0").ended(3).out, &["no process ran a program"]);
}

fn long_root_is_told_what_the_network_lacks() {
    let room = Room::new();
    room.write(
        "root.py",
        "import os, socket, struct
os.setuid(0)
try: socket.socket(socket.AF_INET, socket.SOCK_RAW, 112)
except PermissionError: pass
link = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW)
link.send(struct.pack('IHHIIQ', 24, 20, 5, 1, 0, 2))
print('say', struct.unpack_from('i', link.recv(99), 16)[0], flush=True)",
    );
    assert_eq!(said(&room, "test $1 = db && /usr/bin/python3 -S ${0%/*}/root.py", &[]), "-1");
    has(&room.run("--allow sh run s.toml --seed 0").out, &["a raw socket", "to change an address"]);
}

fn long_a_holder_of_a_lock_can_die() {
    let room = servers::room();
    for kind in ["kill", "crash"] {
        let fault =
            format!("faults = [{{ at = '500ms', on = 'enters', {kind} = 'doer', for = '2s' }}]");
        servers::run(&room, "", &["clients.load = 'lock'", &fault]).ended(0);
        room.run(&format!("{} run s.toml --strict", servers::ALLOW)).ended(0);
        servers::run(&room, "two-holders", &["clients.load = 'lock'", &fault]).ended(1);
    }
}

fn long_the_swarm_draws_new_kinds_and_spares_a_service() {
    let room = Room::new();
    let service =
        "if [ $1 = db ] && [ $(date +%S) != 00 ]; then rule always false 'db stays up'; fi";
    let json = |nemesis, code| {
        write(
            &room,
            service,
            &["nemesis.swarm = true", "server.test.finally = '. ./checked'", nemesis],
        );
        room.run("--allow sh run s.toml --seeds 25 --format json").ended(code).json()["fired"]
            .to_string()
    };
    json("", 1);
    has(&json("nemesis.spare = 'db'", 0), &["\"kill\"", "\"stop\"", "\"freeze\""]);
    assert!(!json("nemesis.except = ['crash', 'torn-crash']", 0).contains("\"kill\""));
}

//! Sites and followers as targets of faults.

use crate::sandbox::Room;
use sim_core::fault::{Role, Target};

const TWO_SITES: &str = "title = 't'\nprotocol = 'raft'\nnodes = 5\nduration = '3s'\nseeds = 2\n\
                         network.topology = 'two-sites'\n";

/// What a command prints for this file, with single spaces.
fn said(room: &Room, command: &str, file: &str, code: i32) -> String {
    room.write("s.toml", file);
    let said = room.run(&format!("{command} s.toml")).ended(code);
    format!("{} {}", said.out, said.err).split_whitespace().collect::<Vec<_>>().join(" ")
}

fn with_fault(fault: &str) -> String {
    format!("{TWO_SITES}faults = [{{ at = '1s', {fault}, for = '1s' }}]\n")
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_site_means_its_nodes_and_in_the_network_also_its_clients() {
    let room = Room::new();
    let digest = |fault: &str| {
        room.write("s.toml", with_fault(fault));
        room.run("run s.toml --strict --format json").ended(0).json()["digest"].clone()
    };
    for (site, listed) in [
        ("crash = 'north'", "crash = 'n1 n3 n5'"),
        ("pause = 'n2 South'", "pause = 'n2 n4'"),
        (
            "slow-disk = { nodes = 'south', factor = 9 }",
            "slow-disk = { nodes = 'n2 n4', factor = 9 }",
        ),
        ("cut = 'north | rest'", "cut = 'n1 n3 n5 c1 c3 | n2 n4 c2 c4'"),
        ("cut = 'south > north'", "cut = 'n2 n4 c2 c4 > n1 n3 n5 c1 c3'"),
        (
            "loss = { links = 'south', rate = '50%' }",
            "loss = { links = 'n2 n4 c2 c4', rate = '50%' }",
        ),
        (
            "on = { event = 'commits', by = 'south' }, crash = 'doer'",
            "on = { event = 'commits', by = 'n2 n4' }, crash = 'doer'",
        ),
    ] {
        assert_eq!(digest(site), digest(listed), "{site}");
    }
    assert_ne!(digest("cut = 'north | rest'"), digest("cut = 'n1 n3 n5 | rest'"));
}

#[test]
fn a_wrong_site_gets_a_suggestion() {
    let (room, north) = (Room::new(), with_fault("crash = 'north'"));
    for (file, help) in [
        (with_fault("crash = 'nroth'"), "`north`"),
        (with_fault("crash = 'europe'"), "has no site `europe`"),
        (north.replace("network.topology = 'two-sites'", ""), "write topology = \"two-sites\""),
        (north.replace("two-sites", "star").replace("= 5", "= 3"), "use at least 4 nodes"),
        (with_fault("crash = 'north', as = 'north'"), "choose another name"),
    ] {
        let out = said(&room, "run", &file, 2);
        assert!(out.contains(help), "{file}\n{out}");
    }
}

#[test]
fn the_name_of_an_earlier_fault_hides_a_site() {
    let faults =
        "faults = [{ at = '1s', crash = 'n2', as = 'north' }, { at = '2s', restart = 'north' }]";
    said(&Room::new(), "run --strict", &format!("{TWO_SITES}{faults}"), 0);
}

#[test]
fn reports_and_explain_list_the_sites() {
    let room = Room::new();
    for command in ["run", "explain"] {
        let out = said(&room, command, &TWO_SITES.replace("= 5", "= 3"), 0);
        assert!(out.contains("north n1 n3 c1 c3") && out.contains("south n2 c2 c4"), "{out}");
    }
    for (name, line) in [
        ("two-sites", "north  n1 n3 n5  c1 c3"),
        ("zone-b", "zone-b  n2 n5  c2"),
        ("consensus/latency-continents", "#   europe   n2"),
    ] {
        let out = room.run(&format!("explain {name}")).ended(0).out;
        assert!(out.contains(line), "{out}");
    }
    let drawn = format!("{TWO_SITES}swarm.network.topology = ['star', 'one-room']");
    assert!(!said(&room, "run", &drawn, 0).contains("Sites of"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_failure_with_a_site_is_replayed_and_shrunk() {
    let room = Room::new();
    let file = with_fault("cut = 'south | rest'") + "raft.reads = 'local'\nclients.count = 2\n";
    let file = file + "clients.timeout = '50ms'\nexpect.holds = ['linearizable']\n";
    said(&room, "run", &file, 1);
    let failure = room.files("failures").into_iter().find(|name| name.ends_with(".json")).unwrap();
    let failure = format!("failures/{failure}");
    assert!(room.read(&failure).contains("\"site\": \"south\""));
    room.run(&format!("replay {failure}")).ended(1);
    room.run(&format!("shrink {failure} --output small.toml")).ended(0);
    room.run("run small.toml").ended(1);
    assert!(said(&room, "run --dry-run", &file, 0).contains("cut south | rest"));
}

#[test]
fn every_protocol_with_a_leader_has_followers() {
    for protocol in protocols::all().iter() {
        let roles = &protocol.info().roles;
        let is_named = |wanted: &str| roles.iter().any(|(name, _)| *name == wanted);
        if roles.iter().any(|(_, target)| *target == Target::The(Role::Leader)) {
            assert!(is_named("a-follower"), "{}", protocol.name());
        }
        assert_eq!(is_named("a-follower"), is_named("followers"), "{}", protocol.name());
    }
}

#[test]
fn only_nodes_that_can_lead_are_followers() {
    let room = Room::new();
    for (cluster, electable) in [
        ("protocol = 'consul'\nnodes = 10\nconsul = { datacenters = 2, servers = 3 }", "n5 n7 n9"),
        (
            "protocol = 'lease-leader'\nnodes = 4\nlease-leader = { fencing = 'stonith', power-switch = true }",
            "n3 n4",
        ),
    ] {
        let measures = |nodes: &str| {
            let fault = format!("faults = [{{ at = '2s', crash = '{nodes}', for = '1s' }}]");
            room.write(
                "s.toml",
                format!("title = 't'\nduration = '4s'\nseeds = 1\n{cluster}\n{fault}"),
            );
            room.run("run s.toml --format json").ended(0).json()["measures"].clone()
        };
        assert_eq!(measures("leader followers"), measures(electable), "{cluster}");
        assert_ne!(measures("leader a-follower"), measures("leader"), "{cluster}");
    }
}

#[test]
fn a_stored_name_hides_a_role_that_its_protocol_gained_later() {
    let file = "title = 't'\nprotocol = 'two-phase-commit'\nnodes = 3\nduration = '2s'\nseeds = 1\n\
                faults = [{ at = '500ms', crash = 'n2', as = 'followers' }, \
                { at = '1s', restart = 'followers' }]";
    let text = said(&Room::new(), "run --strict", file, 0);
    assert!(text.contains("n2 restarts"), "{text}");
}

//! What clients do after a failure: backoff, lost connections and lost sessions.

use crate::sandbox::{Room, Said};

fn run(room: &Room, lines: &str, flags: &str) -> Said {
    room.write("s.toml", format!("title = 't'\n{lines}"));
    room.run(&format!("run s.toml {flags}"))
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_clients_of_every_protocol_back_off() {
    let room = Room::new();
    for protocol in support::one_in(
        5,
        protocols::all().iter().filter(|protocol| !protocol.info().loads.is_empty()),
    ) {
        let (name, nodes) = (
            protocol.name(),
            4.clamp(*protocol.info().sizes.start(), *protocol.info().sizes.end()),
        );
        let summary = |clients: &str, code| {
            let lines = format!(
                "protocol = '{name}'\nnodes = {nodes}\nduration = '4s'\nseeds = 1\n\
                 faults = [{{ at = '1s', cut = 'clients | rest' }}]\n\
                 [clients]\ntimeout = '200ms'\n{clients}"
            );
            run(&room, &lines, "--format json").ended(code).json()
        };
        let [plain, patient] = ["", "backoff = '100ms..2s'"].map(|clients| summary(clients, 0));
        assert_ne!(plain["digest"], patient["digest"], "{name}");
        let warnings = summary("jitter = true", 3)["warnings"].to_string();
        assert!(warnings.contains("`backoff` is not set"), "{name}: {warnings}");
    }
}

#[test]
fn a_long_backoff_is_no_failure_to_recover() {
    let lines = "protocols = ['raft', 'zab', 'pbft']\nnodes = 4\nduration = '3s'\nseeds = 2\n\
                 faults = [{ at = '1s', crash = 'all' }]\nclients.backoff = '1m..2m'\n\
                 clients.patience = '10m'";
    run(&Room::new(), lines, "").ended(0);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_killed_leader_shows_a_blind_retry() {
    let room = Room::new();
    for (protocol, like) in [
        ("zookeeper", "zookeeper-3.8"),
        ("zookeeper-recipes", "zookeeper-3.8"),
        ("etcd-recipes", "etcd-3.4"),
    ] {
        let lines = format!(
            "protocol = '{protocol}'\nlike = '{like}'\nnodes = 3\nduration = '8s'\nseeds = 30\n\
             clients = {{ work = '5ms..20ms', expiry = '20s', patience = '20s' }}\n\
             faults = [{{ at = '3s..4s', crash = {{ nodes = 'leader', disk = 'kept' }} }}]"
        );
        run(&room, &lines, "").ended(0);
        let out = run(&room, &lines, "--bug create-retried-blindly").ended(1).out;
        assert!(out.contains("no-orphans failed"), "{protocol}: {out}");
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_holder_that_continues_overlaps_with_the_next_and_is_fenced() {
    let room = Room::new();
    let kubernetes = "lease-duration = '3s'\nrenew-deadline = '2s'\nretry-period = '500ms'";
    for (protocol, load, times) in [
        ("etcd-recipes", "election", "expiry = '2s'"),
        ("zookeeper-recipes", "election", "expiry = '2s'"),
        ("etcd-recipes", "lock", "expiry = '2s'\nwork = '5s'"),
        ("etcd", "kubernetes", kubernetes),
    ] {
        let lines = |on_lost: &str, holds: &str| {
            format!(
                "protocol = '{protocol}'\nnodes = 3\nduration = '12s'\nseeds = 3\nexpect.holds = ['{holds}']\n\
                 faults = [{{ on = {{ event = 'enters', after = '50ms' }}, cut = 'doer | rest' }}]\n\
                 [clients]\nload = '{load}'\n{times}\non-lost = '{on_lost}'"
            )
        };
        run(&room, &lines("stop", "mutual-exclusion"), "").ended(0);
        run(&room, &lines("continue", "mutual-exclusion"), "").ended(1);
        let out = run(&room, &lines("continue", "fenced"), "--verbose").ended(0).out;
        assert!(!out.contains("on-lost"), "no warning: {out}");
    }
    let barrier = "protocol = 'etcd-recipes'\nnodes = 3\nduration = '2s'\nseeds = 1\n\
                   clients = { load = 'barrier', on-lost = 'continue' }";
    run(&room, barrier, "").ended(3);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_no_lock_is_promised_to_a_holder_that_continues_without_renewals() {
    let room = Room::new();
    for protocol in ["etcd", "zookeeper", "keeper", "lock-service", "redis", "redlock"] {
        for (on_lost, holds, state) in
            [("stop", "'mutual-exclusion'", "met"), ("continue", "", "excused")]
        {
            let lines = format!(
                "protocol = '{protocol}'\nnodes = 3\nduration = '8s'\nseeds = 3\nexpect.holds = [{holds}]\n\
                 faults = [{{ on = {{ event = 'enters', after = '50ms' }}, cut = 'doer | rest' }}]\n\
                 [clients]\nload = 'lock'\nexpiry = '2s'\nwork = '5s'\non-lost = '{on_lost}'"
            );
            let json = run(&room, &lines, "--format json").ended(0).json();
            let mut claims = json["claims"].as_array().unwrap().iter();
            let claim = claims.find(|it| it["name"] == "mutual-exclusion");
            assert_eq!(claim.expect(protocol)["state"], state, "{protocol}");
        }
    }
    room.run("run locks/soak --protocol redis --seed 12").ended(0);
}

/// The server restarts from a snapshot whose access rules forbid the query, so it does not hold the query back.
#[test]
fn a_blocking_query_that_newer_rules_allow_is_asked_again() {
    let lines = "protocol = 'consul'\nnodes = 2\nduration = '18s'\nseeds = 6\n\
        faults = [{ at = '15.5s', every = '1s', crash = 'n2', for = '300ms' }]\n\
        [consul]\nservers = 1\nrpc-hold-timeout = '300ms'\nrules = [\n\
            { at = '500ms', client = 1, resource = 'service', access = 'deny' },\n\
            { at = '15s', client = 1, resource = 'service', access = 'write' },\n]\n\
        [clients]\ncount = 5\ntimeout = '200ms'\nthink = '20ms..50ms'\nedits = 'random'\n\
        wait = '2s'\nwatch = 'service'";
    run(&Room::new(), lines, "").ended(0);
}

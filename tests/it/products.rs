//! The key `like`, added options, and clients that are machines.

use crate::sandbox::Room;
use serde_json::Value;

const HEAD: &str = "title = \"t\"\nnodes = 3\nduration = \"12s\"\nseeds = 3\n";

/// The JSON summary of a scenario with these further lines.
fn summary(room: &Room, lines: &str) -> Value {
    room.write("s.toml", format!("{HEAD}{lines}"));
    serde_json::from_str(&room.run("run s.toml --format json").ended(0).out).unwrap()
}

fn text(room: &Room, lines: &str, code: i32) -> String {
    room.write("s.toml", format!("{HEAD}{lines}"));
    let said = room.run("run s.toml").ended(code);
    format!("{} {}", said.out, said.err).split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Whether a report shows a session that expires. The meaning of the promise `timely-expiry` has that word, too.
fn shows_expiry(report: &str) -> bool {
    report.replace("a session or lease expires, but", "").contains("expires")
}

#[test]
fn a_run_without_like_says_so_and_strict_accepts_it() {
    let room = Room::new();
    let plain = "protocol = \"lock-service\"\n";
    assert!(!text(&room, plain, 0).contains("other defaults"));
    let out = text(&room, "protocol = \"etcd\"\nlike = \"etcd-3.4\"\n", 0);
    assert!(out.contains("etcd like etcd-3.4") && !out.contains("other defaults"), "{out}");
    let out = text(&room, "protocol = \"etcd\"\n", 0);
    assert!(out.contains("other defaults") && out.contains("like = \"etcd-3.4\""), "{out}");
    room.run("run s.toml --strict").ended(0);
}

#[test]
fn like_is_the_same_in_each_place_and_its_values_can_be_changed() {
    let room = Room::new();
    let digest =
        |lines: &str| summary(&room, &format!("protocol = \"etcd\"\n{lines}"))["digest"].clone();
    let like = digest("like = \"etcd-3.4\"");
    for same in [
        "like = [\"ETCD-3.4\"]",
        "etcd.like = \"etcd-3.4\"",
        "like = \"etcd-3.4\"\netcd.heartbeat = \"100ms\"",
    ] {
        assert_eq!(digest(same), like, "{same}");
    }
    for other in [
        "",
        "like = \"etcd-3.4\"\netcd.heartbeat = \"50ms\"",
        "like = \"etcd-3.4\"\netcd.mutex = \"race\"",
    ] {
        assert_ne!(digest(other), like, "{other}");
    }
}

#[test]
fn wrong_products_and_added_keys_get_suggestions() {
    let room = Room::new();
    for (lines, help) in [
        ("protocol = \"etcd\"\nlike = \"etcd\"", "etcd-3.4"),
        ("protocol = \"etcd\"\netcd.like = \"zookeeper-3.8\"", "etcd-3.4"),
        ("protocol = \"raft\"\nlike = \"etcd-3.4\"", "list products"),
        ("protocol = \"etcd\"\netcd.lease-chek = \"1s\"", "lease-check"),
        ("protocol = \"redis\"\nclients.reneww = false", "`renew`"),
        (
            "protocol = \"etcd\"\nclients = { load = \"kubernetes\", renew-deadline = \"20s\" }",
            "lease-duration must be longer",
        ),
    ] {
        let out = text(&room, lines, 2);
        assert!(out.contains(help), "{lines}\n{out}");
    }
}

#[test]
fn servers_limit_the_expiry_by_their_own_times() {
    let room = Room::new();
    for (protocol, option, asked, granted) in [
        ("etcd", "", "100ms", "2s"),
        ("etcd", "", "2500ms", "3s"),
        ("etcd", "election-timeout = \"2s..4s\"", "1s", "3s"),
        ("zookeeper", "", "3s", "4s"),
        ("zookeeper", "", "60s", "40s"),
        ("zookeeper", "tick = \"1s\"", "60s", "20s"),
    ] {
        let like = if protocol == "etcd" { "etcd-3.4" } else { "zookeeper-3.8" };
        let lines = format!(
            "protocol = \"{protocol}\"\nlike = \"{like}\"\nclients.expiry = \"{asked}\"\n[{protocol}]\n{option}"
        );
        let out = text(&room, &lines, 0);
        assert!(out.contains(&format!("was changed to {granted},")), "{lines}\n{out}");
    }
}

/// The measure must be in this range in each run.
fn require(room: &Room, lines: &str, measure: &str, range: &str) {
    text(room, &format!("{lines}\n[expect.each]\n{measure} = \"{range}\"\n"), 0);
}

#[test]
fn renewals_of_the_products_keep_a_lock_without_entries_of_the_log() {
    let room = Room::new();
    for (protocol, like) in [("etcd", "etcd-3.4"), ("zookeeper", "zookeeper-3.8")] {
        let clients = "clients = { count = 2, expiry = \"4s\", work = \"10s\", operations = 1 }";
        let lines = format!("protocol = \"{protocol}\"\n{clients}\nlike = \"{like}\"");
        require(&room, &lines, "ok", "3..8");
        let out = text(&room, &lines, 0);
        assert!(
            out.contains("no longer holds the lock, after 10s") && !shows_expiry(&out),
            "{out}"
        );
        require(&room, &format!("protocol = \"{protocol}\"\n{clients}"), "ok", "> 8");
    }
}

#[test]
fn only_a_killed_leader_of_zookeeper_is_noticed_at_once() {
    let room = Room::new();
    for (crash, range) in
        [("{ nodes = \"leader\", disk = \"kept\" }", "200ms..2s"), ("\"leader\"", "9s..13s")]
    {
        let lines = format!(
            "protocol = \"zab\"\nlike = \"zookeeper-3.8\"\n\
             faults = [{{ at = \"1s\", crash = {crash}, for = \"forever\" }}]"
        );
        require(&room, &lines, "election-time.max", range);
    }
}

#[test]
fn a_crashed_holder_forgets_its_lock_and_a_slow_one_keeps_it_too_long() {
    let room = Room::new();
    let lines = |faults: &str| {
        let clients = "clients = { count = 3, expiry = \"3s\", work = \"8s\" }";
        format!("protocol = \"lock-service\"\n{clients}\nfaults = [{faults}]")
    };
    let hit = |fault: &str| format!("{{ on = {{ event = \"enters\" }}, {fault} }}");
    let crash = lines(&hit("crash = \"doer\", for = \"1s\""));
    require(&room, &crash, "double-holders", "0");
    require(&room, &crash, "takeover-time.max", "2900ms..3500ms");
    let cut = hit("cut = \"doer | rest\"");
    require(&room, &lines(&cut), "double-holders", "0");
    let slow = hit("clock-drift = { nodes = \"doer\", ppm = -300_000 }");
    require(&room, &lines(&format!("{cut}, {slow}")), "overlap-time", "> 500ms");
}

#[test]
fn clients_that_cannot_crash_say_so() {
    let lines = "protocol = \"etcd\"\nclients.load = \"copies\"\nfaults = [{ at = \"1s\", crash = \"c1\" }]";
    let out = text(&Room::new(), lines, 3);
    assert!(out.contains("cannot crash"), "{out}");
}

#[test]
fn a_database_that_forgets_its_token_is_caught() {
    let room = Room::new();
    room.run("run locks/database-crashes --seeds 5").ended(0);
    let out = room.run("run locks/database-crashes --seeds 5 --bug token-in-memory").ended(1).out;
    assert!(out.contains("fenced failed"), "{out}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_shrunk_failure_keeps_its_product_and_its_added_options() {
    let room = Room::new();
    let lines = "protocol = \"etcd\"\nlike = \"etcd-3.4\"\nexpect.holds = [\"mutual-exclusion\"]\n\
                 clients = { count = 3, expiry = \"1s\", work = \"4s\", renew = false }";
    text(&room, lines, 1);
    room.run("shrink last -o small.toml").ended(0);
    let small = room.read("small.toml");
    assert!(small.contains("renew") && !small.contains("lease-check"), "{small}");
    room.run("run small.toml").ended(1);
}

#[test]
fn reports_of_users_are_short_and_show_their_problem_and_its_fix() {
    let reports =
        scenarios::library::LIBRARY.iter().filter(|one| one.name.starts_with("bug-reports/"));
    let mut count = 0;
    for report in reports {
        let text = report.text;
        assert!(text.lines().count() <= 20 && text.contains("https://"), "{}", report.name);
        assert!(text.matches("variants.").count() >= 2 && text.contains("like"), "{}", report.name);
        count += 1;
    }
    assert!(count >= 10, "{count}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_new_writes_the_product_into_the_file() {
    let room = Room::new();
    for protocol in
        ["etcd", "zookeeper", "zab", "etcd-recipes", "consul", "redis", "redlock", "swim", "dynamo"]
    {
        room.run(&format!("new {protocol}")).ended(0);
        assert!(room.read(&format!("{protocol}.toml")).contains("\nlike "), "{protocol}");
        room.run(&format!("run {protocol}.toml --seeds 2 --quiet")).ended(0);
    }
}

#[test]
fn locks_that_are_only_named_are_compared_with_the_settings_of_their_products() {
    let room = Room::new();
    let out = room.run("compare etcd redlock --seeds 2").ended(0).out;
    assert!(out.contains("Set-up: 30s") && !out.contains("other defaults"), "{out}");
    let out = room.run("compare keeper lock-service --seeds 2").ended(0).out;
    assert!(out.contains("Set-up: 30s"), "{out}");
}

#[test]
fn times_that_etcd_refuses_are_errors() {
    let room = Room::new();
    for (option, help) in [
        ("election-timeout = \"1s\"", "\"1s..2s\""),
        ("heartbeat = \"201ms\"", "5 heartbeats"),
        ("election-timeout = \"51s..102s\"", "at most 50s"),
    ] {
        let out =
            text(&room, &format!("protocol = \"etcd\"\nlike = \"etcd-3.4\"\netcd.{option}"), 2);
        assert!(out.contains(help), "{option}\n{out}");
    }
    text(&room, "protocol = \"etcd\"\nlike = \"etcd-3.4\"\netcd.heartbeat = \"200ms\"", 0);
}

#[test]
fn settings_and_faults_that_a_run_cannot_follow_are_reported() {
    let room = Room::new();
    let changes = "[{ at = \"1s\", leave = \"n1\" }, { at = \"1h\", leave = \"n2\" }]";
    let wipe = "faults = [{ at = \"1s\", crash = { nodes = \"c1\", disk = \"wiped\" } }]";
    let wait = "like = \"redis-8\"\nredis = { wait-replicas = 1, wait-timeout = \"5s\" }";
    for (protocol, lines, words) in [
        ("dynamo", format!("dynamo.ring-changes = {changes}"), "1 of 2"),
        ("swim", format!("settle = \"30s\"\nswim.changes = {changes}"), "1 of 2"),
        ("lock-service", wipe.to_owned(), "no disk that can be wiped"),
        ("redis", wait.to_owned(), "write a shorter wait-timeout"),
    ] {
        let out = text(&room, &format!("protocol = \"{protocol}\"\n{lines}"), 3);
        assert!(out.contains(words), "{lines}\n{out}");
    }
}

#[test]
fn wait_with_its_default_timeout_does_not_hide_a_primary_that_restarts_empty() {
    let lines = "protocol = \"redis\"\nlike = \"redis-8\"\nredis.wait-replicas = 1\n\
                 clients = { count = 3, expiry = \"30s\", work = \"20s\" }\n\
                 faults = [{ at = \"1s\", crash = { nodes = \"primary\", disk = \"kept\" }, for = \"1s\" }]\n\
                 expect.breaks = [\"mutual-exclusion\"]";
    text(&Room::new(), lines, 0);
}

#[test]
fn a_worker_that_gives_up_before_its_lease_arrives_revokes_it() {
    let lines = "protocol = \"etcd\"\nlike = \"etcd-3.4\"\n\
                 clients = { count = 2, expiry = \"2s\", acquire-timeout = \"1ms\" }";
    let out = text(&Room::new(), lines, 0);
    assert!(out.contains("no grants of the lock") && !shows_expiry(&out), "{out}");
}

#[test]
fn a_slow_network_lifts_mutual_exclusion_only_for_the_clients_of_a_product() {
    let room = Room::new();
    let lines = "protocol = \"zookeeper\"\nclients.expiry = \"4s\"\nnetwork.delay = \"1ms..500ms\"\n\
                 zookeeper.tick = \"2s\"";
    let heading = "Also checked, but not promised under these faults mutual-exclusion";
    assert!(!text(&room, lines, 0).contains(heading));
    let out = text(&room, &format!("{lines}\nlike = \"zookeeper-3.8\""), 0);
    assert!(out.contains(heading), "{out}");
}

//! Small scenarios that were once answered wrongly. Each stands for others of its kind.

use crate::sandbox::Room;
use serde_json::Value;

/// Runs a scenario of some lines, and returns its summary.
#[track_caller]
fn summary(code: i32, text: &str) -> Value {
    let room = Room::new();
    room.write("s.toml", format!("title = \"A finding\"\n{text}"));
    let said = room.run("run s.toml --format json").ended(code);
    said.json_lines().swap_remove(0)
}

/// The line of one property.
#[track_caller]
fn property<'a>(summary: &'a Value, name: &str) -> &'a Value {
    let lines = summary["properties"].as_array().expect("a list");
    lines
        .iter()
        .find(|line| line["property"] == name)
        .unwrap_or_else(|| panic!("{name} is not listed"))
}

/// The start of each scenario with Raft.
const RAFT: &str = "protocol = \"raft\"\nnodes = 3\nduration = \"10s\"\nseeds = 5\n";

#[test]
fn what_could_not_be_judged_does_not_count_as_kept() {
    let faults = "[[faults]]\nat = \"5s\"\ncut = \"n1 | n2 | n3\"\nfor = \"forever\"\n";
    let summary = summary(0, &format!("{RAFT}{faults}"));
    let live = property(&summary, "live-again");
    assert_eq!((&live["held"], &live["not-judged"]), (&0.into(), &5.into()));
    assert!(
        live["why-not"].as_str().is_some_and(|why| why.contains("fault 1 (cut) never heals")),
        "{live}"
    );
}

#[test]
fn a_majority_that_serves_no_client_is_judged_although_a_fault_lasts() {
    let faults = "[[faults]]\nat = \"3s\"\nfull-disk = \"leader\"\nfor = \"forever\"\n";
    assert_eq!(property(&summary(0, &format!("{RAFT}{faults}")), "live-again")["held"], 5);
    // The leader keeps its followers from electing another one, but writes nothing.
    let stuck = summary(1, &format!("{RAFT}[raft]\nheartbeats-wait-for-disk = false\n{faults}"));
    assert_eq!(property(&stuck, "live-again")["broken"], 5);
}

#[test]
fn each_reason_names_operations_that_conflict() {
    let summary = summary(
        1,
        "protocol = \"raft\"\nnodes = 3\nduration = \"10s\"\nseeds = 12\n\
         [network]\ndelay = \"1ms..10ms\"\nloss = \"3%\"\n\
         [clients]\ncount = 6\nload = \"kv\"\nkeys = 2\nthink = \"1ms..10ms\"\ntimeout = \"100ms\"\n\
         retry-as-new = true\n",
    );
    let broken = summary["broken"].as_array().expect("a list");
    assert!(broken.len() >= 10, "{broken:?}");
    let mut is_named = Vec::new();
    for violation in broken {
        let why = violation["why"].as_str().expect("a reason");
        let named = why.matches("'s get").count() + why.matches("'s put").count();
        let named = named + why.matches("'s append").count() + why.matches("'s cas").count();
        is_named.push(named >= 2);
        assert!(named >= 2 || why.contains("other operations can explain"), "{why}");
    }

    // The search for the fewest operations has a limit, which a rare history reaches.
    assert!(is_named.iter().filter(|is_named| !**is_named).count() <= 1, "{broken:?}");
}

#[test]
fn a_client_that_was_told_of_a_success_that_did_not_happen_was_not_told_the_truth() {
    let summary = summary(
        3,
        "protocol = \"two-phase-commit\"\nnodes = 2\nduration = \"3s\"\nseeds = 5\n\
         [clients]\ncount = 1\noperations = 1\nload = \"transfers\"\n\
         [[faults]]\nat = \"0s\"\nloss = { links = \"n1 > n2\", kinds = [\"decision\"], rate = \"100%\" }\n\
         for = \"1s\"\n\
         [[faults]]\non = { event = \"sends decision\", after = \"20ms\" }\n\
         crash = { nodes = \"n1\", disk = \"wiped\" }\nfor = \"300ms\"\n",
    );
    // A lost disk may do that, so it is not promised. It is found all the same.
    assert_eq!(property(&summary, "told-the-truth")["unpromised"], 5);
}

#[test]
fn an_outage_lasts_until_an_answer_even_if_clients_give_up() {
    let summary = summary(
        0,
        "protocol = \"raft\"\nnodes = 3\nduration = \"20s\"\nseeds = 5\n[clients]\ncount = 1\n\
         [[faults]]\nat = \"2s\"\ncrash = \"n2 n3\"\nfor = \"12s\"\n",
    );
    let longest = summary["measures"]["unavailable"]["min"].as_u64().expect("nanoseconds");
    assert!((12_000_000_000..13_000_000_000).contains(&longest), "{longest}");
}

#[test]
fn faults_without_effect_are_listed_with_the_reason() {
    let faults = "[[faults]]\nat = \"1s\"\ncut = \"n1 n2 n3 | rest\"\nfor = \"1s\"\n\
                  [[faults]]\nat = \"2s\"\ndelay = { links = \"all\", by = \"0ms\" }\nfor = \"1s\"\n\
                  [[faults]]\nat = \"3s\"\nslow-disk = { nodes = \"n1\", factor = 1 }\nfor = \"1s\"\n\
                  [[faults]]\nat = \"4s\"\nclock-jump = { nodes = \"n1\", by = \"0s\" }\n\
                  [[faults]]\nat = \"5s\"\nloss = { links = \"all\", rate = \"0%\" }\nfor = \"1s\"\n\
                  [[faults]]\nat = \"6s\"\ncrash = \"n1\"\nfor = \"2s\"\n\
                  [[faults]]\nid = 40\nat = \"7s\"\ncrash = \"n1\"\nfor = \"500ms\"\n";
    let room = Room::new();
    let scenario = format!("title = \"Faults\"\n{RAFT}{faults}");
    room.write("s.toml", &scenario);
    assert!(room.run("run s.toml").refused().err.contains("fault 2 (delay) changes nothing"));

    // A stored failure can still have such faults.
    room.write(
        "s.toml",
        format!(
            "seed = 0\n{}[regression]\nproperty = 'linearizable'\nnearby = 0",
            scenario.replace("seeds = 5", "")
        ),
    );
    let summary = room.run("run s.toml --format json").ended(0).json_lines().swap_remove(0);
    let expected = [
        (1, "its sides have no link between them"),
        (2, "it adds no delay"),
        (3, "a factor of 1 changes nothing"),
        (4, "it does not change the clock"),
        (5, "its rate is 0 %"),
        (40, "the node was already down"),
    ];
    let listed = summary["no-effect"].as_array().expect("a list");
    let listed: Vec<_> = listed
        .iter()
        .map(|void| (void["fault"].as_u64(), void["why"].as_str(), void["seeds"].as_u64()))
        .collect();
    assert_eq!(listed, expected.map(|(fault, why)| (Some(fault), Some(why), Some(1))));
}

#[test]
fn a_follower_that_lost_its_disk_catches_up_under_the_same_leader() {
    let summary = summary(
        0,
        &format!(
            "{RAFT}[clients]\ncount = 2\noperations = 100\nload = \"kv\"\nthink = \"1ms..5ms\"\n\
             [[faults]]\nat = \"5s\"\ncrash = {{ nodes = \"a-follower\", disk = \"wiped\" }}\nfor = \"50ms\"\n\
             [expect]\nholds = [\"catch-up\"]\n"
        ),
    );
    assert_eq!(summary["measures"]["elections"]["total"], 5);
}

#[test]
fn heartbeats_wait_for_a_hanging_disk_or_not() {
    let run = |option: &str| {
        let disk = "[[faults]]\nat = \"3s\"\nfull-disk = \"leader\"\nfor = \"5s\"\n";
        let summary = summary(0, &format!("{RAFT}{option}[clients]\ncount = 4\n{disk}"));
        let measure =
            |name: &str, of: &str| summary["measures"][name][of].as_u64().expect("a number");
        (measure("elections", "total"), measure("unavailable", "min") > 4_500_000_000)
    };
    assert_eq!(run(""), (10, false), "another server leads in each run");
    let option = "[raft]\nheartbeats-wait-for-disk = false\n";
    assert_eq!(run(option), (5, true), "the leader stays, and no client is served");
}

#[test]
fn a_node_that_is_named_by_its_role_can_be_a_bridge() {
    let faults =
        "[[faults]]\nat = \"3s\"\ncut = \"leader a-follower | a-follower rest\"\nfor = \"5s\"\n";
    let room = Room::new();
    room.write(
        "s.toml",
        format!("title = \"A bridge\"\n{RAFT}{faults}").replace("nodes = 3", "nodes = 5"),
    );
    let told = room.run("run s.toml --seeds 1").ended(0).out;
    let told = told.split_whitespace().collect::<Vec<_>>().join(" ");
    let cut = told.split("within the groups").nth(1).expect("a partition").split(';').next();
    let nodes: Vec<&str> =
        cut.iter().flat_map(|cut| cut.split_whitespace()).filter(|w| w.starts_with('n')).collect();
    let count =
        |node: &str| nodes.iter().filter(|other| other.trim_end_matches(',') == node).count();
    let sides: Vec<usize> = ["n1", "n2", "n3", "n4", "n5"].map(count).into();
    assert_eq!((sides.iter().sum::<usize>(), sides.iter().max()), (6, Some(&2)), "{told}");
}

#[test]
fn written_operations_stand_alone_unless_the_others_go_on() {
    let clients = "[clients]\ncount = 4\nload = \"kv\"\n";
    let operation = "[[operations]]\nclient = \"c1\"\nat = \"5s\"\ndo = \"put x 1\"\n";
    let room = Room::new();
    room.write("s.toml", format!("title = \"One\"\n{RAFT}{clients}{operation}"));
    let alone = room.run("run s.toml").ended(0).out;
    assert!(
        alone.replace("\n       ", " ").contains("clients send only the 1 scripted request"),
        "{alone}"
    );
    let others = clients.replace("[clients]", "[clients]\nothers-random = true");
    let summary = summary(0, &format!("{RAFT}{others}{operation}"));
    assert!(summary["operations"].as_u64() > Some(1000), "{}", summary["operations"]);
}

#[test]
fn a_replica_that_a_byzantine_primary_leaves_out_catches_up_without_a_checkpoint() {
    let scenario = r#"
        protocol   = "pbft"
        nodes      = 4
        duration   = "200ms"
        seeds      = 20
        clients    = { count = 2 }
        faults     = [{ at = "100ms", twins = "n1" }]
        operations = [
            { at = "100ms", client = "c2", do = "get x" },
            { at = "100ms", client = "c1", do = "append x 1" },
        ]
    "#;
    assert_eq!(property(&summary(0, scenario), "catch-up")["held"], 20);
}

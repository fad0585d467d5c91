//! Sites that a scenario describes.

use crate::sandbox::Room;
use serde_json::Value;

const SITES: [&str; 3] = ["west", "east", "europe"];
const TRIPS: [[u64; 3]; 3] = [[2, 64, 140], [64, 2, 80], [140, 80, 2]];
const MATRIX: &str = "from,West,East,Europe\nWest,2,64,140\nEast,64,2,80\nEurope,140,80,2\n";

/// Each site has a client that writes, and n1 leads.
fn placed(nodes: &[usize]) -> Room {
    let mut text = format!(
        "title = 'a'\nprotocol = 'raft'\nnodes = {}\nduration = '8s'\nseeds = 2\ncosts.sync = '10us'\n\
         clients = {{ count = 3, load = 'register', gets = 0, timeout = '2s' }}\n\
         raft.election-timeout = '1s..2s'\nfaults = [{{ at = '10ms', timeout = 'n1' }}]\n\
         network.round-trips = 'm.csv'\n",
        nodes.len()
    );
    for (site, name) in SITES.iter().enumerate() {
        let own = (1..).zip(nodes).filter(|one| *one.1 == site).map(|one| format!("n{} ", one.0));
        text += &format!("network.sites.{name} = '{}c{}'\n", String::from_iter(own), site + 1);
    }
    let room = Room::new();
    room.write("s.toml", text);
    room.write("m.csv", MATRIX);
    room
}

fn latencies(room: &Room) -> Vec<Value> {
    room.run("run s.toml --format json").ended(0).json_lines()[0]["latencies"]
        .as_array()
        .unwrap()
        .clone()
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_write_takes_the_round_trips_to_the_leader_and_to_its_nearest_majority() {
    for nodes in [&[0, 1, 2][..], &[0, 0, 1], &[2, 2, 1, 0, 0]] {
        let (all, trips) = (latencies(&placed(nodes)), TRIPS[nodes[0]]);
        let mut followers = Vec::from_iter(nodes[1..].iter().map(|site| trips[*site]));
        followers.sort_unstable();
        for (site, trip) in SITES.into_iter().zip(trips) {
            let own = all.iter().find(|one| one["site"] == site && one["kind"] == "").expect(site);
            let (found, wanted) =
                (own["p50"].as_u64().unwrap(), (trip + followers[nodes.len() / 2 - 1]) * 1_000_000);
            assert!(
                found.abs_diff(wanted) * 20 <= wanted,
                "{nodes:?} at {site}: {found}, not {wanted}"
            );
        }
    }
}

#[test]
fn a_commit_needs_a_farther_site_only_while_the_near_one_is_down() {
    let room = placed(&[0, 1, 2]);
    room.write(
        "s.toml",
        room.read("s.toml").replace("}]", "}, { at = '3s', crash = 'east', for = '2s' }]"),
    );
    let mut all = latencies(&room);
    all.retain(|one| one["site"] == "west" && one["kind"] == "writes");
    let found = all
        .iter()
        .map(|one| (one["phase"].as_str().unwrap(), one["p50"].as_u64().unwrap() / 10_000_000));
    assert_eq!(Vec::from_iter(found), [("before", 6), ("during", 14), ("after", 6)]);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_matrix_is_read_as_spreadsheets_save_it() {
    let room = placed(&[0, 1, 2]);
    let plain = latencies(&room);
    let wide = format!("\u{feff}{}", MATRIX.replace(',', "\t"))
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    let texts = [
        format!(
            "\u{feff}sep=;\r\n{}",
            MATRIX.replace(',', ";").replace("64", "64,0").replace('\n', "\r\n")
        ),
        format!("Round trips,,,\n\n{}", MATRIX.to_uppercase().replace("80", "\"80 ms\"")),
        ",Europe,East,West\nWest,140,64,2\nEast,80,2\nEurope,2,-,\n".to_owned(),
    ];
    for bytes in texts.map(String::into_bytes).into_iter().chain([wide]) {
        room.write("m.csv", bytes);
        assert_eq!(latencies(&room), plain);
    }
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_failure_needs_no_matrix() {
    let room = placed(&[0, 1, 2]);
    room.write("s.toml", room.read("s.toml") + "expect.each.latency.max = '< 100ms'");
    room.run("run s.toml").ended(1);
    std::fs::remove_file(room.path("m.csv")).unwrap();
    room.run("run s.toml").refused();
    room.run("replay last").ended(1);
    room.run("shrink last --runs 30 -o small.toml").ended(0);
    room.run("replay small.toml").ended(1);
}

#[test]
fn mistakes_name_their_place_and_the_cure() {
    let mut all = String::new();
    for (file, from, to) in [
        ("s.toml", "sites.east", "sites.eest"),
        ("s.toml", "timeout = 'n1'", "crash = 'wesst'"),
        ("s.toml", "n2 c2", "n1 n2 c2"),
        ("s.toml", "n2 c2", "c2"),
        ("s.toml", "n2 c2", "n2 n4 c2"),
        ("m.csv", "80", ""),
        ("m.csv", "80", "\"1,080\""),
        ("m.csv", "80", "80,5"),
        ("m.csv", "Europe,140", "East,140"),
    ] {
        let room = placed(&[0, 1, 2]);
        room.write(file, room.read(file).replace(from, to));
        all += &room.run("run s.toml").refused().err;
    }
    insta::assert_snapshot!(all);
}

fn summary_with(room: &Room, table: &str) -> Value {
    room.write("m.csv", table);
    room.run("run s.toml --seeds 1 --format json").ended(0).json_lines().remove(0)
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_tables_are_read_as_they_are_published() {
    let room = placed(&[0, 1, 2]);
    let plain = summary_with(&room, ",east,europe\nwest,64,140\neast,,80");
    for table in [
        "from,to,ms\nwest,east,64\nwest,europe,140\neurope,east,80",
        "west,east,64\nwest,europe,140\neurope,east,80",
        "dst,src,min_us,avg_us\neast,west,1,64000\neurope,west,1,140000\neast,europe,1,80000",
        "# Latency\n\n| Source | East | Europe |\n|---|:-:|--:|\n| **West** | 64 | 140 |\n| East | <1 | 80 ms |",
        "Source | East\n---|---\nWest | 64\n\nSource | Europe\n---|---\nWest | 140\nEast | 80",
        "RTT (s),east,europe\nwest,0.064,0.14\neast,NaN,80ms",
        "Round trips in seconds\n,east,europe\nwest,0.064,0.14\neast,,0.08",
        ",east (s),europe [ms]\nwest,0.064,140\neast,,80",
        "Measured every 5 seconds in US\nRegion(s),Ea St,europe\nwest,64,0.14 sec\nEa St,,80",
        "from,country,east,europe\nwest,USA,64,140\neast,USA,,80",
    ] {
        let summary = summary_with(&room, table);
        assert_eq!(summary["latencies"], plain["latencies"], "{table}");
        assert_eq!(summary["notes"], plain["notes"], "{table}");
    }
}

#[test]
fn a_matrix_can_have_hundreds_of_cities() {
    let cities = Vec::from_iter((3..217).map(|city| format!("City {city}")));
    let mut table = MATRIX.replacen('\n', &format!(",{}\n", cities.join(",")), 1);
    for city in &cities {
        table += &format!("{city}{}\n", ",123.456".repeat(217));
    }

    let room = placed(&[0, 1, 2]);
    assert_eq!(summary_with(&room, &table)["latencies"], summary_with(&room, MATRIX)["latencies"]);
}

#[test]
fn a_doubtful_table_is_never_read_silently() {
    let room = placed(&[0, 1, 2]);
    let notes = |table: &str| summary_with(&room, table)["notes"].to_string();
    let seconds = ",east,europe\nwest,0.064,0.14\neast,,0.08";
    assert!(notes(seconds).contains("read as milliseconds"));
    assert!(!notes(&format!("RTT (ms){seconds}")).contains("read as milliseconds"));

    let british = MATRIX.replace("West", "UK West");
    assert!(notes(&format!("{british}West US,1,2,3")).contains("`UK West`"));

    for (table, why) in [
        (british + "US West,1,2,3", "may mean `UK West` or `US West`"),
        (format!("{MATRIX}East,65,2,80"), "two round trips"),
        (format!("Times in seconds\nRTT (ms){seconds}"), "different units"),
        ("from,to,min,max\nwest,east,1,2".to_owned(), "which column"),
    ] {
        room.write("m.csv", table);
        let error = room.run("run s.toml").refused().err;
        assert!(error.contains(why), "{error}");
    }
}

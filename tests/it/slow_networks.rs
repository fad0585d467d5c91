//! Networks that are too slow for the timeouts of a protocol.

use crate::sandbox::Room;
use serde_json::Value;

fn room(protocol: &str, rest: &str) -> Room {
    let room = Room::new();
    let head =
        format!("title = 'a'\nprotocol = '{protocol}'\nnodes = 5\nduration = '10s'\nseeds = 1");
    room.write("s.toml", format!("{head}\n{rest}"));
    room
}

fn run(room: &Room, options: &str) -> Value {
    room.run(&format!("run s.toml --format json {options}")).json_lines().remove(0)
}

/// The options that a user would copy from the notes.
fn suggested(summary: &Value) -> Option<&str> {
    let mut notes = summary["notes"].as_array()?.iter().filter_map(Value::as_str);
    notes.find_map(|note| note.split('`').find(|part| part.starts_with("--set")))
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_suggested_timeouts_work() {
    for protocol in ["raft", "multi-paxos", "bully", "ring"] {
        for delay in ["2s", "200ms..400ms"] {
            let room = room(protocol, &format!("network.delay = '{delay}'"));
            let slow = run(&room, "");
            assert_ne!(slow["verdict"], "holds", "{protocol} at {delay}");

            let options = suggested(&slow).expect(protocol);
            let cured = run(&room, &format!("{options} --seeds 10 --strict"));
            assert_eq!(cured["verdict"], "holds", "{options}");
            assert_eq!(suggested(&cured), None);
        }
    }
}

#[test]
fn a_timeout_that_only_slows_the_elections_down_is_named_too() {
    let faults = "faults = [{ at = '5s', crash = 'leader', for = 'forever' }]";
    let far = room("raft", &format!("network.topology = 'five-continents'\n{faults}"));
    let slow = run(&far, "--seeds 5");
    assert_eq!(slow["verdict"], "holds");

    let options = suggested(&slow).expect("a suggestion");
    assert_eq!(suggested(&run(&far, &format!("{options} --seeds 5"))), None);

    // Some late messages, or faults that make elections fail, are no reason for a note.
    let near = "network.delay = { median = '2ms', p99 = '200ms' }\nnemesis.kinds = ['cut']";
    assert_eq!(suggested(&run(&room("raft", near), "--seeds 5")), None);
}

#[test]
fn a_flood_after_a_fault_that_delays_messages_is_stopped() {
    let room =
        room("ring", "faults = [{ at = '1s', delay = { links = 'all', by = '2s' }, for = '8s' }]");
    let flooded = run(&room, "--set nodes=8");
    assert_eq!(flooded["verdict"], "unknown");

    let options = suggested(&flooded).expect("timeouts");
    let options = format!("--set nodes=8 --set expect.holds=['no-panic'] {options}");
    assert_eq!(run(&room, &options)["verdict"], "holds");
}

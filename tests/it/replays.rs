//! A replay records only a part of its run in detail, and prints the same as with the whole trace.

use crate::sandbox::Room;

const CUT: &str = "title = 'T'\nprotocol = 'raft'\nnodes = 3\nduration = '5s'
clients = { count = 2, load = 'register' }
faults = [{ at = '1s', cut = 'leader | rest', for = '1s' }]\n";

#[test]
fn a_replay_prints_the_same_as_with_the_whole_trace() {
    let room = Room::new();
    room.write("s.toml", CUT);
    let lists = [
        "",
        "--show 1s..1.02s",
        "--show 1s..1.02s -v",
        "--until 200",
        "--until 300ms",
        "--format json",
    ];
    for (bug, code) in [("", 0), ("--bug ack-client-before-commit", 1)] {
        for list in lists {
            let command = format!("replay s.toml --seed 2 {bug} {list}");
            let command = Vec::from_iter(command.split_whitespace()).join(" ");

            // A file of the trace needs all its details.
            let whole = room.run(&format!("{command} --trace whole.jsonl")).ended(code).out;
            assert_eq!(room.run(&command).ended(code).out, whole, "{command}");
        }
    }
}

#[test]
fn a_late_step_shows_the_state_of_a_node_that_has_long_been_idle() {
    let room = Room::new();
    room.write(
        "s.toml",
        CUT.replace("cut = 'leader | rest', for = '1s'", "pause = 'n2', for = '4s'"),
    );
    let out = room.run("replay s.toml --seed 0 --step 1800").ended(0).out;
    let states = out.lines().filter(|line| line.starts_with("  n") && line.contains(" term "));
    assert_eq!(states.count(), 3, "{out}");
}

#[test]
fn a_step_has_the_verdict_of_its_run_also_if_that_depends_on_costs() {
    let room = Room::new();
    let small = "title = 'T'\nprotocol = 'paxos'\nnodes = 5\nduration = '2s'
operations = [{ at = '1s', do = 'propose 1 7' }]\n";
    for (limit, code) in [("< 3", 1), ("< 100", 0)] {
        room.write("s.toml", format!("{small}expect.each.request-messages.max = '{limit}'\n"));
        for command in
            ["replay s.toml --seed 0 --step 1", "run s.toml --seeds 2 -q", "fuzz s.toml --seeds 2"]
        {
            room.run(command).ended(code);
        }
    }
}

#[test]
fn scripted_requests_have_no_average_cost() {
    let room = Room::new();
    room.write("s.toml", format!("{CUT}operations = [{{ at = '3s', do = 'put x 1' }}]\n"));
    let out = room.run("fuzz s.toml --seeds 2").ended(0).out;
    assert!(out.contains("HOLDS") && !out.contains("Cost of each successful operation"), "{out}");
}

#[test]
fn a_list_has_the_texts_of_a_moment_with_thousands_of_steps() {
    let room = Room::new();
    room.write("s.toml", "title = 'T'\nprotocol = 'epidemic'\nnodes = 2100\nduration = '1ms'\n");
    let command = "replay s.toml --seed 0 --until 1";
    let whole = room.run(&format!("{command} --trace whole.jsonl")).out;
    assert!(whole.contains("n2100"), "the first moment has the start of each node");
    assert!(room.run(command).out == whole);
}

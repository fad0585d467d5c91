//! The tree of ZooKeeper: what the scenarios show.

use crate::sandbox::Room;

#[test]
fn only_the_naive_lock_wakes_the_herd() {
    let room = Room::new();
    let out = room.run("run locks/herd@herd --seeds 2").ended(0).out;
    assert!(out.contains("no-herd") && out.contains("all of them watched it"), "{out}");
    let out = room.run("run locks/herd@queue --seeds 2").ended(0).out;
    assert!(!out.contains("all of them watched it"), "{out}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_create_that_is_retried_blindly_blocks_the_queue() {
    let room = Room::new();
    let words = "run keeper/swarm --seeds 30 --bug create-retried-blindly --quiet";
    let said = room.run(words).ended(1);
    assert!(said.out.contains("no-orphans"), "{}", said.out);
}

//! `fuzz` tells a failure from its reduced run, and counterexamples rest on what that run shows.

use crate::sandbox::Room;
use crate::verdicts::flat;

const SEARCH: &str = "fuzz raft/swarm --bug vote-not-persisted --seeds 6";

fn scenarios(room: &Room) -> Vec<String> {
    room.files("failures").into_iter().filter(|name| name.ends_with(".toml")).collect()
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_reduced_scenario_lies_beside_the_failure_and_does_not_depend_on_the_jobs() {
    let [one, three] = [1, 3].map(|jobs| {
        let room = Room::new();
        let text = room.run(&format!("{SEARCH} --jobs {jobs}")).ended(1).out;
        let file = format!("failures/{}", scenarios(&room)[0]);
        room.run(&format!("replay {file}")).ended(1);
        room.run(&format!("replay {}", file.replace(".toml", ".json"))).ended(1);
        (text, room.read(&file))
    });
    assert_eq!(one, three);
}

#[test]
fn without_shrinking_the_report_names_the_command() {
    let room = Room::new();
    let text = room.run(&format!("{SEARCH} --no-shrink")).ended(1).out;
    assert_eq!(scenarios(&room), [""; 0]);
    assert!(
        text.contains("failed in seed") && text.contains(" shrink failures/raft-swarm-"),
        "{text}"
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_stall_shows_what_each_node_waits_for_and_guesses_no_cause() {
    let text = flat(
        &Room::new().run("run pbft/swarm --seed 2 --bug backup-does-not-forward").ended(1).out,
    );
    assert!(text.contains("What each node waits for") && text.contains("timers: status"), "{text}");
    assert!(!text.contains("likely cause"), "{text}");
}

#[test]
fn a_search_fails_on_the_file_that_it_has_reduced() {
    let room = Room::new();
    room.run("fuzz raft/swarm --bug vote-not-persisted --seeds 1..2").ended(1);
    let file = room.files("failures").into_iter().find(|name| name.ends_with(".toml"));
    let file = file.expect("a reduced scenario");
    let again = room.run(&format!("fuzz failures/{file} --no-shrink --format json")).ended(1);
    let seed = again.json()["broken"][0]["seed"].clone();
    assert!(
        seed != 0
            && room.read(&format!("failures/{file}")).contains(&format!("seed     = {seed}\n"))
    );
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_text_the_page_and_the_last_failure_show_one_run() {
    let room = Room::new();
    let text = room.run(&format!("{SEARCH} --report page.html")).ended(1).out;
    let replay = |what: &str| room.run(&format!("replay {what} --format json")).ended(1).json();
    let file = format!("failures/{}", scenarios(&room)[0]);
    let digest = replay("last")["digest"].clone();
    assert_eq!(digest, replay(&file)["digest"]);
    assert_ne!(digest, replay(&file.replace(".toml", ".json"))["digest"]);
    assert!(text.contains(&file), "{text}");
    let page = crate::counterexamples::page(&room, "page.html");
    assert_eq!(page["head"]["digest"], digest.as_str().unwrap()[..12]);
}

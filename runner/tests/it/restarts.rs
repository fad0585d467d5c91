//! A node restarts from its own snapshot in an idle cluster, where no later decision shows its state.

use runner::run::{Extras, Runner};
use scenarios::format;
use sim_core::outcome::Verdict;

fn verdict(protocol: &str, bugs: &[&str], property: &str) -> Verdict {
    let interval = if protocol == "pbft" { "checkpoint-every" } else { "snapshot-after" };
    let text = format!(
        "title = 't'
         protocol = '{protocol}'
         nodes = 4
         duration = '6s'
         clients = {{ count = 1, operations = 10 }}
         faults = [{{ at = '4s', crash = {{ nodes = 'a-follower', disk = 'kept' }}, for = '100ms' }}]
         {protocol} = {{ {interval} = 1, bugs = {bugs:?} }}"
    );
    let catalogue = protocols::all();
    let scenario = format::read(text.as_bytes(), protocol, &catalogue).unwrap();
    let runner = Runner::new(catalogue, protocol, &scenario, &scenario.subjects[0], &[]).unwrap();
    runner.run(0, Extras::default()).outcome.finding(property).unwrap().verdict
}

#[test]
fn the_own_snapshot_counts_for_catching_up() {
    for protocol in ["raft", "multi-paxos", "zab", "pbft"] {
        assert_eq!(verdict(protocol, &[], "catch-up"), Verdict::Holds, "{protocol}");
    }
}

#[test]
fn the_own_snapshot_must_have_the_state_of_its_slot() {
    assert_eq!(verdict("raft", &[], "state-machine-safety"), Verdict::Holds);
    assert_eq!(
        verdict("raft", &["snapshot-omits-sessions"], "state-machine-safety"),
        Verdict::Broken
    );
}

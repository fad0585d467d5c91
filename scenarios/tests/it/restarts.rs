//! A node that restarts in an idle cluster has nothing to learn, and must still pass `catch-up`.

use scenarios::format;
use scenarios::run::{Extras, Runner};
use sim_core::outcome::Verdict;

#[test]
fn the_own_snapshot_counts_for_catching_up() {
    for protocol in ["raft", "multi-paxos", "zab", "pbft"] {
        let interval = if protocol == "pbft" { "checkpoint-every" } else { "snapshot-after" };
        let text = format!(
            "title = 't'
             protocol = '{protocol}'
             nodes = 4
             duration = '6s'
             clients = {{ count = 1, operations = 10 }}
             faults = [{{ at = '4s', crash = {{ nodes = 'a-follower', disk = 'kept' }}, for = '100ms' }}]
             {protocol}.{interval} = 1"
        );
        let catalogue = protocols::all();
        let scenario = format::read(text.as_bytes(), protocol, &catalogue).unwrap();
        let runner =
            Runner::new(catalogue, protocol, &scenario, &scenario.subjects[0], &[]).unwrap();
        let outcome = runner.run(0, Extras::default()).outcome;
        assert_eq!(outcome.finding("catch-up").unwrap().verdict, Verdict::Holds, "{protocol}");
    }
}

//! Rules, points and rare choices in the tasks of a service.

use crate::runs::run;
use sim_core::marks::{always, point, rarely};
use sim_core::outcome::Verdict;
use std::time::Duration;

#[test]
fn a_task_states_a_rule_and_takes_a_rare_choice() {
    app!(Marked, |_| {
        let task = tokio::spawn(async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            point("awake");
            tokio::time::sleep(Duration::from_secs(1)).await;
            always(!rarely("wrong"), "stays right");
        });

        // The rule has failed even if the service ignores the panic.
        let _ = task.await;
        std::future::pending::<()>().await
    });
    let verdict = |faults: &str| {
        let outcome = run::<Marked>(&format!("nodes = 1\nfaults = [{faults}]"), 0).0.outcome;
        outcome.finding("stays right").map(|finding| finding.verdict)
    };
    assert_eq!(verdict(""), Some(Verdict::Holds));
    assert_eq!(verdict("{ on = 'point awake', rare-choice = 'doer' }"), Some(Verdict::Broken));
}

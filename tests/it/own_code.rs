//! The checks of a service apply to a user's own protocol, even if it does not name them.

mod assumptions;
mod bully;
mod tpc;

use crate::sandbox::Room;
use sim_core::fault::{Fault, Lasts, PlannedFault};
use sim_core::outcome::{Outcome, Verdict};
use splitbrain::testing::{Runner, read};

fn runs(protocol: &str, rest: &str, bug: &str) -> Vec<Outcome> {
    let all = splitbrain::catalogue! { "election" => bully::Node, "commit" => tpc::Node };
    let text = format!("title = 'a'\nprotocol = '{protocol}'\nnodes = 4\nduration = '3s'\n{rest}");
    let scenario = read(text.as_bytes(), "own", &all).unwrap_or_else(|why| panic!("{why}"));
    let bugs = Vec::from_iter(bug.split_whitespace().map(String::from));
    let runner = Runner::new(all, "own", &scenario, &scenario.subjects[0], &bugs).expect("known");
    (0..10).map(|seed| runner.run(seed, Default::default()).outcome).collect()
}

fn count(runs: &[Outcome], property: &str, verdict: Verdict) -> usize {
    runs.iter()
        .filter(|run| run.finding(property).is_some_and(|one| one.verdict == verdict))
        .count()
}

const LOSS: &str =
    "clients.load = 'transfers'\nfaults = [{ at = '1s', loss = { links = 'all', rate = '15%' } }]";

#[test]
fn a_wrong_answer_to_a_transfer_shows_in_the_final_balances() {
    assert_eq!(count(&runs("commit", LOSS, ""), "told-the-truth", Verdict::Holds), 10);
    for bug in ["says-done", "says-aborted", "retry-runs-again"] {
        let mut all = runs("commit", LOSS, bug);
        all.retain(|run| run.verdict() == Verdict::Broken);
        assert!(count(&all, "told-the-truth", Verdict::Broken) > 0, "{bug}");
    }
}

#[test]
fn an_account_that_stays_locked_is_found_although_others_work() {
    let all = runs("commit", LOSS, "never-asks");
    let mut reasons = all.iter().filter_map(|run| run.finding("live-again"));
    assert!(reasons.any(|one| one.why().contains("one client tried `transfer")));
}

#[test]
fn one_leader_must_remain_after_a_partition() {
    let cut = "faults = [{ at = '1s', cut = 'n4 | rest', for = '1s' }]";
    assert_eq!(count(&runs("election", cut, ""), "leader-again", Verdict::Holds), 10);
    assert_eq!(count(&runs("election", cut, "stays-leader"), "leader-again", Verdict::Broken), 10);
}

#[test]
fn two_leaders_during_a_partition_fail_one_leader() {
    let under = |fault| runs("election", &format!("faults = [{{ at = '1s', {fault} }}]"), "");
    assert_eq!(count(&under("crash = 'n4', for = '1s'"), "one-leader", Verdict::Holds), 10);
    assert_eq!(count(&under("cut = 'n4 | rest', for = '1s'"), "one-leader", Verdict::Broken), 10);
}

#[test]
fn a_failure_under_undeclared_delays_points_to_their_declaration() {
    let all = runs("election", "election.undeclared = true\nnetwork.delay = '1ms..300ms'", "");
    assert!(format!("{:?}", all[0].notes).contains("max_delay"));
}

#[test]
fn a_shipped_scenario_for_another_protocol_names_the_command_that_fits() {
    let said =
        Room::new().run("run two-phase-commit/blocks --set protocol=saga-transfer").refused();
    assert!(said.err.contains("compare saga-transfer two-phase-commit"), "{}", said.err);
}

/// All faults of 100 seeds.
fn faults(keys: &str) -> Vec<PlannedFault> {
    let (all, text) = (
        splitbrain::all(),
        format!(
            "title = 'a'\nprotocol = 'raft'\nnodes = 3\nduration = '9s'\nnemesis.swarm = true\n{keys}"
        ),
    );
    let scenario = read(text.as_bytes(), "own", &all).unwrap_or_else(|why| panic!("{why}"));
    let runner = Runner::new(all, "own", &scenario, &scenario.subjects[0], &[]).expect("known");
    (0..100).flat_map(|seed| runner.case(seed).plan.faults).collect()
}

#[test]
fn a_swarm_can_keep_all_nodes() {
    let loses_one = |keys: &str| {
        faults(&format!("nemesis.kinds = ['crash']\n{keys}"))
            .iter()
            .any(|one| one.lasts == Lasts::Forever)
    };
    assert!(loses_one("") && !loses_one("nemesis.forever = false"));
}

#[test]
fn many_reads_come_with_short_holds() {
    let holds =
        |keys| faults(keys).iter().filter(|one| matches!(one.fault, Fault::Hold { .. })).count();
    let (many, usual) = (holds("clients.gets = 30"), holds(""));
    assert!(many >= usual + 1_000, "{many} and {usual}");
}

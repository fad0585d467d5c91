//! Exit code 0 means tested and held. A command exits with 3 if no run has tested something that the user wrote, and
//! with 2 if no run could.

use super::for_all;
use super::generate::word;
use crate::sandbox::{Room, Said};
use serde_json::Value;

const BUG: &str = "ack-client-before-commit";

/// Raft on three nodes, with further keys.
pub(super) fn raft(keys: &str) -> String {
    format!("title = 't'\nprotocol = 'raft'\nnodes = 3\nduration = '4s'\nseeds = 3\n{keys}\n")
}

/// A scenario that holds, and in which the bug `ack-client-before-commit` fails.
pub(super) fn split() -> String {
    raft(
        "clients = { count = 2, load = 'register' }\n\
         faults = [{ at = '1s', cut = 'leader | rest', for = '2s' }]",
    )
}

fn run(scenario: &str, words: &str) -> Said {
    let room = Room::new();
    room.write("s.toml", scenario);
    let said = room.run(&format!("{words} --format json --junit j.xml"));
    let is_red = ["<failure ", "<error "].iter().any(|tag| room.read("j.xml").contains(tag));
    assert_eq!(is_red, said.code != Some(0), "{}", room.read("j.xml"));
    said
}

/// The names of the claims in a state, without the promises that the user did not name.
fn claims(report: &Value, state: &str) -> Vec<String> {
    let all = report["claims"].as_array().expect("a list").iter();
    let own = all.filter(|claim| claim["state"] == state && claim["source"] != "promise");
    own.map(|claim| claim["name"].as_str().expect("a name").to_owned()).collect()
}

#[track_caller]
fn assert_untested(scenario: &str, options: &str, name: &str) {
    for command in ["run", "fuzz"] {
        let report = run(scenario, &format!("{command} s.toml {options}")).ended(3).json();
        assert_eq!(report["verdict"], "not-judged");
        assert_eq!(claims(&report, "open"), [name]);
    }
}

#[test]
fn a_fault_needs_an_effect_even_if_another_one_has_it() {
    let crash = "{ at = '1s', crash = 'n1', for = '1s' }";
    let idle = "{ on = 'installs', crash = 'doer', for = '1s' }";
    assert_untested(&raft(&format!("faults = [{crash}, {idle}]")), "", "fault 2 (crash)");

    // Each second crash finds the node down. One repetition with an effect is enough.
    let repeated = "faults = [{ at = '1s', crash = 'n1', every = '400ms', for = '600ms' }]";
    run(&raft(repeated), "run s.toml").ended(0);
}

#[test]
fn a_fault_must_last_as_long_as_it_says() {
    let crash = |times: &str| raft(&format!("faults = [{{ crash = 'n1', {times} }}]"));
    assert_untested(&crash("at = '3s', for = '10s'"), "", "fault 1 (crash)");
    run(&crash("at = '3s', for = '1s'"), "run s.toml").ended(0);

    // One whole repetition is enough.
    run(&crash("at = '1s', every = '2500ms', for = '1s'"), "run s.toml").ended(0);

    // The time that a fault waits for its event or its target counts too.
    let late = "on = { event = 'leads', after = '3s' }";
    assert_untested(&crash(&format!("{late}, for = '2s'")), "", "fault 1 (crash)");
    run(&crash(&format!("{late}, for = '500ms'")), "run s.toml").ended(0);
    let first_leader = raft("faults = [{ at = '0s', crash = 'leader', for = '4s' }]");
    assert_untested(&first_leader, "", "fault 1 (crash)");
}

#[test]
fn a_share_is_reported_as_its_limit_is_written() {
    for (limit, measured) in [("> 99%", "100%"), ("> 0.99", "1")] {
        let scenario = raft(&format!("expect.all.success-rate = '{limit}'"));
        let report = run(&scenario, "run s.toml").ended(0).json();
        assert_eq!(report["expectations"][0]["measured"], measured);
    }
}

#[test]
fn fewer_seeds_leave_a_fault_pending_unless_the_time_was_too_short() {
    let scenario = raft("faults = [{ on = 'installs', crash = 'doer', for = '1s' }]");
    let report = run(&scenario, "run s.toml --seeds 2").ended(0).json();
    assert_eq!(claims(&report, "pending"), ["fault 1 (crash)"]);

    run(&scenario, "run s.toml --seeds 2 --strict").ended(3);
    run(&scenario, "fuzz s.toml --set seeds=1000000 --max-time 300ms").ended(3);
    run(&split(), "fuzz s.toml --max-time 1ms --set duration=10m").ended(3);
}

#[test]
fn a_planted_bug_must_act_and_meet_the_fault_that_it_needs() {
    let idle = "snapshot-chunk-mix";
    assert_untested(&split(), &format!("--bug {idle}"), &format!("the planted bug {idle}"));
    assert_untested(&raft(""), "--bug vote-not-persisted", "the planted bug vote-not-persisted");
}

#[test]
fn a_setting_must_be_used_as_it_is_written() {
    assert_untested(&split(), "--set raft.voters=9", "raft.voters = 9");
    assert_untested(&raft("clients.jitter = true"), "", "clients.jitter = true");
}

#[test]
fn a_request_and_an_expectation_need_a_run() {
    let unsent = "faults = [{ at = '500ms', crash = 'c1', for = 'forever' }]\n\
        operations = [{ at = '1s', client = 'c1', do = 'put x 1' }]";
    let report = run(&raft(unsent), "run s.toml").ended(3).json();
    assert!(claims(&report, "open").contains(&"put x 1 at 1.000s".to_owned()));

    assert_untested(&raft("expect.each.in-doubt.max = '< 1s'"), "", "in-doubt.max < 1s");
    let without_clients = "clients.count = 0\nexpect.holds = ['linearizable']";
    assert_untested(&raft(without_clients), "", "linearizable");
}

#[test]
fn faults_that_lift_all_promises_need_an_expected_property() {
    let wiped =
        "faults = [{ at = '2s', crash = { nodes = 'all', disk = 'wiped' }, for = '500ms' }]";
    assert_untested(&raft(wiped), "", "promises");
    assert_untested(&raft(&format!("{wiped}\nexpect.each.ok = '> 0'")), "", "promises");
    run(&raft(&format!("{wiped}\nexpect.holds = ['linearizable']")), "run s.toml").ended(1);
    run(&raft(&format!("{wiped}\nexpect.breaks = ['linearizable']")), "run s.toml").ended(0);

    // Bully still promises one leader after a partition.
    let cut = raft("faults = [{ at = '1s', cut = 'n3 | rest', for = '1s' }]");
    run(&cut.replace("raft", "bully"), "run s.toml").ended(0);
}

#[test]
fn what_no_run_could_test_is_refused() {
    let forge = raft("faults = [{ at = '1s', forge = 'n2', for = '1s' }]");
    let byzantine = raft("nemesis.kinds = ['equivocate', 'crash']").replace("raft", "pbft");
    let harmless = raft("faults = [{ at = '1s', loss = { links = 'all', rate = '0%' } }]");
    for (scenario, options, advice) in [
        (&forge, "", "Byzantine::lies"),
        (&byzantine, "", "write nodes = 4"),
        (&harmless, "", "its rate is 0"),
        (&raft("expect.all.abort-rate = '< 5'"), "", "write 5%"),
        (&raft("expect.each.busiest-share = '0..90'"), "", "write 90%"),
        (&split(), "--bug noop-over-accepted", "noop-over-accepted"),
        (&split(), "--protocol raft,pbft", "does not run pbft"),
        (&split(), "--regressions regresions", "does not exist"),
    ] {
        for command in ["run", "fuzz"] {
            let said = run(scenario, &format!("{command} s.toml {options}")).refused();
            assert!(said.err.contains(advice), "{}", said.err);
        }
    }
}

#[test]
fn one_protocol_of_a_scenario_can_test_a_shared_fault() {
    let slow =
        raft("faults = [{ at = '1s', slow-disk = { nodes = 'all', factor = 9 }, for = '1s' }]");
    run(&slow.replace("'raft'", "'ring'"), "run s.toml").ended(3);
    let both = slow.replace("protocol = 'raft'", "protocols = ['raft', 'ring']");
    run(&both, "run s.toml").ended(0);
}

#[test]
fn a_variant_may_ignore_a_setting_that_another_one_uses() {
    let keys = "raft.lease-drift = 10000\nvariants.log.raft.reads = 'log'";
    run(&raft(&format!("{keys}\nvariants.lease.raft.reads = 'lease'")), "run s.toml").ended(0);
    run(&raft(&format!("{keys}\nvariants.other.nodes = 5")), "run s.toml").ended(3);
}

#[test]
fn damage_of_a_disk_needs_a_later_restart() {
    for damage in ["bit-rot = 'n1'", "lying-sync = 'n1', for = '1s'"] {
        let with_crash = |at| {
            let crash = format!("{{ at = '{at}', crash = 'n1', for = '100ms' }}");
            raft(&format!(
                "expect.holds = ['no-panic']\nfaults = [{{ at = '1s', {damage} }}, {crash}]"
            ))
        };
        let report = run(&with_crash("500ms"), "run s.toml").ended(3).json();
        assert!(claims(&report, "open")[0].starts_with("fault 1"), "{report}");
        run(&with_crash("1500ms"), "run s.toml").ended(0);
    }
}

#[test]
fn writes_alone_do_not_test_linearizability() {
    let put = "expect.holds = ['linearizable']\noperations = [{ at = '1s', do = 'put x 1' }]";
    run(&raft(put), "run s.toml").ended(3);

    // After a fault, the final reads test it.
    let cut =
        raft(&format!("{put}\nfaults = [{{ at = '990ms', cut = 'leader | rest', for = '1s' }}]"));
    run(&cut, "run s.toml").ended(0);
    let report = run(&cut, &format!("run s.toml --bug {BUG}")).ended(1).json();
    assert_eq!(report["broken"][0]["property"], "linearizable");
}

#[test]
fn a_byzantine_node_hides_no_vote_from_a_protocol_that_tolerates_none() {
    let keys = "faults = [{ at = '500ms', silence = 'n2', for = '1s' }]\n\
        expect.holds = ['learner-consistency']";
    run(&raft(keys).replace("raft", "multi-paxos"), "run s.toml").ended(0);
}

#[test]
fn a_violation_in_an_extra_run_fails_a_comparison() {
    let calm = raft("clients = { count = 3, load = 'register' }");
    let calm = calm.replace("protocol = 'raft'", "protocols = ['raft', 'multi-paxos']");
    run(&calm, "compare s.toml").ended(0);
    let said = run(&calm, &format!("compare s.toml --bug {BUG}")).ended(1);
    assert_eq!(said.json()["overview"]["verdict"], "broken");
}

#[test]
fn a_half_done_saga_has_not_kept_atomicity() {
    let scenario = "title = 't'\nprotocol = 'own-saga'\nnodes = 4\nduration = '3s'\nseeds = 2\n\
        operations = [{ at = '100ms', do = 'refuse ship' }]\nnetwork.delay = '5ms'\n\
        faults = [{ at = '200ms', crash = 'payments', for = 'forever' }]\n\
        own-saga.steps = [{ name = 'reserve' }, { name = 'charge', service = 'payments' }, \
        { name = 'ship', duration = '200ms', kind = 'pivot' }]";
    assert_untested(scenario, "", "saga-atomicity");
    let report = run(scenario, "run s.toml").json();
    assert!(report["caveats"].to_string().contains("step 2 (charge)"));

    run(&scenario.replace("'forever'", "'1s'"), "run s.toml").ended(0);
}

#[test]
fn the_report_shows_the_outage_of_a_client_that_the_others_hide() {
    let room = Room::new();
    for (cut, is_shown) in [("c1 | n1 n2 n3", true), ("c1 c2 | n1 n2 n3", false)] {
        let keys =
            format!("clients.count = 2\nfaults = [{{ at = '1s', cut = '{cut}', for = '2s' }}]");
        room.write("s.toml", raft(&keys));
        assert_eq!(room.run("run s.toml").ended(0).out.contains("client-outage"), is_shown);
    }
}

#[test]
fn an_accepted_failure_keeps_the_build_green_even_in_every_run() {
    let known = "[known-failures.lost]\nproperty = 'linearizable'\nmessage = 'c'\nreason = 'known'";
    let scenario = format!("{}raft.bugs = ['{BUG}']\n{known}", split());
    let words = "run s.toml --seed 2";
    let report = run(&scenario, words).ended(0).json();
    assert_eq!(claims(&report, "excused"), ["known failure lost"]);
    run(&scenario, &format!("{words} --strict")).ended(3);
}

#[test]
fn the_first_line_says_what_was_not_tested_and_what_to_write() {
    let room = Room::new();
    let mut lines = String::new();
    for keys in [
        "faults = [{ on = 'installs', crash = 'doer', for = '1s' }]",
        "faults = [{ at = '2s', crash = { nodes = 'all', disk = 'wiped' }, for = '500ms' }]",
        "nemesis = { kinds = ['crash', 'pause'], every = '1m' }",
        "raft.voters = 9",
        "raft.bugs = ['vote-not-persisted']",
    ] {
        room.write("s.toml", raft(keys));
        let report = room.run("run s.toml --format json").ended(3).json();
        lines += &format!("{}\n", report["headline"].as_str().expect("a text"));
    }
    insta::assert_snapshot!(lines);
}

/// The built-in protocols that run without further keys.
fn protocols() -> Vec<&'static str> {
    let all = splitbrain::all();
    let has_swarm = |name: &&str| scenarios::library::swarms(name).next().is_some();
    all.iter().map(|entry| entry.name()).filter(has_swarm).collect()
}

#[test]
fn sized_what_cannot_take_effect_never_exits_with_0() {
    for_all(9, 12, |rng| {
        let all = protocols();
        let protocol = splitbrain::all().get(all[rng.index(all.len())]).expect("a protocol");
        let (name, nodes) = (protocol.name(), protocol.info().tolerating(1));
        let head = format!(
            "title = 't'\nprotocol = '{name}'\nnodes = {nodes}\nduration = '3s'\nseeds = 2\n"
        );
        if run(&head, "run s.toml").code != Some(0) {
            return Ok(false);
        }

        // Without a crash, nobody reads a disk again, so a bug that needs one can do no harm.
        let bugs = protocol.bugs();
        let bug = bugs.iter().find(|bug| !bug.needs.is_empty()).map_or("none", |bug| bug.id);
        let additions = [
            "faults = [{ at = '1s', on = { event = 'boots', nth = 99 }, crash = 'doer' }]"
                .to_owned(),
            "faults = [{ at = '1s', slow-node = { nodes = 'all', factor = 1 } }]".to_owned(),
            "nemesis = { kinds = ['crash'], every = '1m' }".to_owned(),
            "clients.jitter = true".to_owned(),
            "network = { transport = 'stream', duplicate = '5%' }".to_owned(),
            "expect.each.catch-up.max = '< 1s'".to_owned(),
            format!("{name}.bugs = ['{bug}']"),
        ];
        for addition in additions {
            let command = word(rng, "run fuzz");
            if run(&format!("{head}{addition}"), &format!("{command} s.toml")).code == Some(0) {
                return Err(format!("`{command}` exits with 0:\n{head}{addition}"));
            }
        }
        Ok(true)
    });
}

#[test]
fn sized_a_right_protocol_passes_its_swarm_with_any_number_of_seeds() {
    for_all(10, 8, |rng| {
        let all = protocols();
        let name = all[rng.index(all.len())];
        let seeds = format!("{}..+{}", word(rng, "0 0 1 2 7 100"), word(rng, "1 1 2 3"));
        let said = Room::new().run(&format!("fuzz --protocol {name} --seeds {seeds} --quiet"));
        match said.code {
            Some(0) => Ok(true),
            _ => Err(format!("{name} with the seeds {seeds}:\n{}{}", said.out, said.err)),
        }
    });
}

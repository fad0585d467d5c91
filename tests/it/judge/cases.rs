//! Each excuse where it applies and where it must not, and each way in which a claim stays open.

use super::{run_all, runners};
use crate::sandbox::Room;
use runner::run::Runner;
use scenarios::format;
use sim_core::judge::Excuse;
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;

/// A scenario from its protocol, its nodes and its seconds, and further keys. `; ` separates them.
fn text(short: &str) -> String {
    let (head, keys) = short.split_once("; ").unwrap_or((short, ""));
    let [protocol, nodes, seconds] = Vec::from_iter(head.split(' '))[..] else { panic!("{head}") };
    let seeds = if keys.contains("seed") { "" } else { "seeds = 2" };
    let keys = keys.replace("; ", "\n");
    format!(
        "title = 't'\nprotocol = '{protocol}'\nnodes = {nodes}\nduration = '{seconds}s'\n{seeds}\n{keys}"
    )
}

fn with_runner<T>(short: &str, act: impl Fn(&Runner<'_>) -> T) -> T {
    match format::read(text(short).as_bytes(), "s.toml", &splitbrain::all()) {
        Ok(scenario) => act(&runners(&scenario)[0]),
        Err(problems) => panic!("{problems}"),
    }
}

fn run(short: &str) -> Summary {
    with_runner(short, run_all)
}

fn has_failed(summary: &Summary, property: &str) -> bool {
    summary.failures().any(|one| one.property == property)
}

/// A scenario in which the excuse applies, and a bug that it must not hide there.
fn case_of(excuse: Excuse) -> (&'static str, &'static str) {
    const SKIPS: &str = "ring.bugs = ['ring-dead-successor-not-skipped']";
    const MISSES: &str = "saga.bugs = ['choreo-missed-event-no-timeout']";
    match excuse {
        Excuse::UncoveredFault => (
            "ring 3 6; faults = [{ at = '500ms', cut = 'n3 | rest', for = '1s' }, \
             { at = '2s', crash = 'n3', for = '3s' }]",
            SKIPS,
        ),
        Excuse::TooMuchDrift => (
            "raft 5 4; raft.reads = 'lease'; faults = [{ at = '1s', cut = 'leader | rest', for = '2s' }, \
             { at = '1s', clock-jump = { nodes = 'leader', by = '-3s' } }, \
             { at = '900ms', clock-drift = { nodes = 'leader', ppm = -500000 }, for = '2s' }]",
            "raft.bugs = ['lease-wall-clock']",
        ),
        Excuse::TooManyByzantine => (
            "pbft 4 1; faults = [{ at = '0s', false-reply = 'n3' }, { at = '0s', false-reply = 'n4' }]",
            "pbft.bugs = ['prepare-one-short']",
        ),
        Excuse::SlowNetwork => (
            "ring 3 4; network.delay = '1ms..80ms'; faults = [{ at = '500ms', crash = 'n3', for = '3s' }]",
            SKIPS,
        ),
        Excuse::LossyNetwork => (
            "bully 3 3; network.loss = '80%'; faults = [{ at = '1s', cut = 'n3 | rest', for = '1s' }]",
            "bully.bugs = ['bully-skip-dead-highest-forever']",
        ),
        Excuse::EndlessFault => (
            "saga 5 3; saga.style = 'choreographed'; saga.deliveries = 2; \
             faults = [{ at = '1s', crash = 'n3', for = '1s' }, { at = '2900ms', pause = 'n2', for = 'forever' }]",
            MISSES,
        ),
        Excuse::TooFewNodes => (
            "saga 5 3; saga.style = 'choreographed'; saga.deliveries = 2; \
             faults = [{ at = '1s', crash = 'n3', for = '1s' }, { at = '2900ms', crash = 'n2', for = 'forever' }]",
            MISSES,
        ),
        Excuse::NoRequests => (
            "bully 3 3; clients.count = 0; faults = [{ at = '1s', cut = 'n3 | rest', for = '1s' }]",
            "bully.bugs = ['bully-skip-dead-highest-forever']",
        ),
        other => panic!("{other:?} needs a case"),
    }
}

#[test]
fn each_excuse_applies_to_right_code_and_hides_no_bug() {
    let mut wrong = Vec::new();
    for excuse in Excuse::ALL {
        let (scenario, bug) = case_of(*excuse);
        let right = run(scenario);
        if right.verdict() > Verdict::NotJudged || right.excuses.iter().all(|one| one.1 != *excuse)
        {
            wrong.push(format!(
                "{excuse:?} does not apply: {:?}, {:?}",
                right.verdict(),
                right.excuses
            ));
        }
        // Only a control run can show these bugs.
        let is_refuted = with_runner(&format!("{scenario}; {bug}"), |runner| {
            (0..2).map(|seed| runner.case(seed)).any(|case| {
                let alone = runner.protocol().run(&case.job(Default::default()), &());
                alone.outcome.verdict() == Verdict::Holds
                    && runner.run_case(&case, Default::default(), &()).outcome.verdict()
                        == Verdict::Broken
            })
        });
        wrong.extend((!is_refuted).then(|| format!("{excuse:?} is not refuted")));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_fault_without_an_earlier_effect_excuses_nothing() {
    for scenario in [
        "raft 3 1; raft.bugs = ['reply-before-fsync']; faults = [{ at = '1ms', lying-sync = 'n1', for = '1ns' }]",
        "raft 5 4; raft = { reads = 'lease', bugs = ['lease-wall-clock'] }; \
         faults = [{ at = '1s', cut = 'leader | rest', for = '2s' }, \
         { at = '1s', clock-jump = { nodes = 'leader', by = '-3s' } }, \
         { at = '3900ms', clock-drift = { nodes = 'n1', ppm = 20000 }, for = '10ms' }]",
        "bully 3 3; bully.bugs = ['bully-skip-dead-highest-forever']; network.loss = '0.0001%'; \
         faults = [{ at = '1s', cut = 'n3 | rest', for = '1s' }]",
    ] {
        let alone = |runner: &Runner<'_>| {
            runner.protocol().run(&runner.case(0).job(Default::default()), &())
        };
        assert_eq!(with_runner(scenario, alone).outcome.verdict(), Verdict::Broken, "{scenario}");
    }
}

#[test]
fn a_bad_state_is_timed_across_other_faults() {
    let ring = |fault: &str| {
        run(&format!(
            "ring 5 10; ring.bugs = ['ring-dead-successor-not-skipped']; \
             faults = [{{ at = '1s', crash = 'n5', for = '8s' }}, {{ at = '500ms', every = '2s', {fault} }}]"
        ))
    };
    assert!(has_failed(&ring("clock-jump = { nodes = 'n1', by = '1ms' }"), "leaders-agree"));
    let restarts = ring("crash = 'n1', for = '1ms'");
    assert!(restarts.properties.iter().any(|one| one.property == "leaders-agree" && one.held == 0));
    let rivals = run(
        "bully 5 6; expect.holds = ['leaders-agree', 'highest-leads']; faults = [{ at = '1s', cut = 'n5 | rest', \
         for = '4s' }, { at = '1100ms', every = '240ms', until = '5s', crash = 'n4', for = '160ms' }]",
    );
    assert!(has_failed(&rivals, "leaders-agree") && has_failed(&rivals, "highest-leads"));
}

#[test]
fn contention_and_idle_clients_are_no_outage() {
    let busy = run("2pc 4 3; seeds = 1; clients = { count = 32, load = 'bank', accounts = 20 }");
    assert_eq!(busy.verdict(), Verdict::Holds);
    assert!(busy.measure("recovery").is_none_or(|it| it.never_ended.is_none()));
    let lossy = run("2pc 3 2; network.loss = '60%'");
    assert!(
        lossy.verdict() == Verdict::Holds
            && lossy.excuses.contains(&("live-again".into(), Excuse::LossyNetwork))
    );
    let idle = run("pbft 4 2; seed = 15; network.duplicate = '5%'; \
         clients = { think = '40ms..200ms', patience = '300ms', operations = 5, count = 2 }; \
         nemesis = { every = '100ms..500ms', for = '20ms..600ms', swarm = true }");
    assert_eq!(idle.verdict(), Verdict::Holds);
    assert!(idle.excuses.contains(&("catch-up".into(), Excuse::NoRequests)));
}

#[test]
fn one_step_can_violate_two_properties() {
    let reversed = run("2pc 5 2; seed = 0; network.reorder = '5%'; clients.count = 2; \
         two-phase-commit = { checkpoint = 9, sessions = 1, bugs = ['ack-before-force'] }; \
         faults = [{ at = '1289ms', crash = { nodes = 'n2', disk = 'torn' }, for = '150ms' }]");
    assert!(has_failed(&reversed, "outcome-stands") && has_failed(&reversed, "outcomes-agree"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_what_is_unknown_is_not_met() {
    let outage =
        "raft 3 4; clients.patience = '800ms'; faults = [{ at = '1s', crash = 'all', for = '2s' }]";
    let blocked = "2pc 3 2; faults = [{ at = '500ms', on = { event = 'sends prepare', after = '1ms' }, \
                   crash = 'coordinator', for = 'forever' }]";
    let few = "raft 3 1; seeds = 100";
    let two =
        "raft 3 2; variants.calm = {}; variants.crash.faults = [{ at = '1s', crash = 'leader' }]";
    let written = "raft 3 2; clients.count = 1";
    for (scenario, keys, verdict) in [
        (outage, "expect.each.latency.max = '< 1s'", "not-judged"),
        (outage, "expect.all.latency.max = '< 799ms'", "broken"),
        (
            outage,
            "variants = { a.clients.patience = '300ms', b = {} }; expect.between.latency.max = 'a < b'",
            "not-judged",
        ),
        (outage, "expect.all.latency.mean = '< 1s'", "not-judged"),
        (outage, "expect.each.latency.p50 = '< 1s'", "holds"),
        (outage, "expect.each.latency.max = '> 1ms'", "holds"),
        (blocked, "expect.each.in-doubt.max = '< 1m'", "not-judged"),
        (blocked, "expect.each.in-doubt.max = '< 1s'", "broken"),
        (few, "expect.each.latency.max = '< 1s'", "holds"),
        (few, "expect.all.latency.p50 = '< 1ms'", "not-judged"),
        (few, "expect.all.latency.p50 = '< 1s'", "holds"),
        (few, "expect.all.ok = '> 200000'", "holds"),
        (few, "expect.breaks = ['linearizable']", "holds"),
        (two, "expect.between.failover.max = 'calm < crash'", "not-judged"),
        (two, "seeds = 9; expect.between.ok = 'calm < crash'", "not-judged"),
        (two, "seeds = 9; expect.between.ok = 'calm > crash'", "holds"),
        (
            written,
            "operations = [{ at = '2100ms', do = 'put x 1' }, { at = '5s', do = 'get x' }]",
            "holds",
        ),
        (
            written,
            "operations = [{ at = '1s', do = 'put x 1' }, { at = '1900ms', do = 'get x' }]; \
             faults = [{ at = '1500ms', crash = 'c1', for = 'forever' }]",
            "not-judged",
        ),
        (
            written,
            "operations = [{ at = '1s', do = 'put x 1' }, { at = '1500ms', do = 'get x' }]",
            "holds",
        ),
    ] {
        let room = Room::new();
        room.write("s.toml", text(&format!("{scenario}; {keys}")));
        let code = match verdict {
            "holds" => 0,
            "broken" => 1,
            _ => 3,
        };
        let said = room.run("run s.toml --seeds 2 --format json").ended(code);
        assert_eq!(said.json_lines().pop().expect("a line")["verdict"], verdict, "{keys}");
        room.run("fuzz s.toml --seeds 2 --strict --no-shrink").ended(code);
        if verdict == "not-judged" && !keys.contains("between") {
            assert!(room.run("compare s.toml s.toml --seeds 2").out.contains("judged:"), "{keys}");
        }
    }
}

#[test]
fn a_node_that_leaves_while_it_catches_up_meets_no_limit() {
    for protocol in ["raft", "multi-paxos"] {
        for away in ["cut = 'n1 | rest'", "crash = 'n1'", "pause = 'n1'"] {
            for (lasts, verdict) in [("forever", Verdict::NotJudged), ("300ms", Verdict::Holds)] {
                let scenario = format!(
                    "{protocol} 5 4; expect.each.catch-up.max = '< 3s'; faults = [{{ at = '1s', crash = 'n1 n2', \
                     for = '1s' }}, {{ at = '2001ms', {away}, for = '{lasts}' }}]"
                );
                assert_eq!(run(&scenario).verdict(), verdict, "{scenario}");
            }
        }
    }
}

#[test]
fn a_missed_limit_is_saved_replayed_and_shrunk() {
    for scope in ["each", "all"] {
        let room = Room::new();
        let faults = "faults = [{ at = '1s', crash = 'leader', for = '500ms' }, \
                      { at = '1900ms', pause = 'a-follower', for = '1ms' }]";
        room.write(
            "s.toml",
            text(&format!("raft 3 2; {faults}; expect.{scope}.failover.max = '< 270ms'")),
        );
        room.run("fuzz s.toml").ended(1);
        room.run("replay last").ended(1);
        room.run("replay s.toml --seed 1").ended(0);
        room.run("shrink s.toml --seed 0 --nearby 2 -o small.toml").ended(0);
        assert!(!room.read("small.toml").contains("pause"));
        room.run("fuzz small.toml").ended(1);
    }
}

#[test]
fn a_reduced_scenario_names_no_client_if_there_is_none() {
    let room = Room::new();
    let keys = "nemesis = { every = '300ms', kinds = ['big-mac'] }; expect.each.ok = '> 0'";
    room.write("s.toml", text(&format!("pbft 4 2; clients.count = 0; {keys}")));
    room.run("shrink s.toml --seed 0 --nearby 0 -o small.toml").ended(0);
    room.run("run small.toml").ended(1);
}

#[test]
fn a_title_changes_no_verdict() {
    let room = Room::new();
    let scenario = text(
        "raft 3 2; seed = 0; raft.reads = 'local'; clients = { count = 2, think = '100ms..300ms' }; \
         faults = [{ at = '1s', cut = 'leader | rest', for = '800ms' }]; expect.holds = ['linearizable']",
    );
    room.write("s.toml", scenario.replace("'t'", "'Leader fails'"));
    room.run("run s.toml").ended(0);
}

#[test]
fn a_search_that_is_stopped_after_a_violation_keeps_it() {
    use runner::campaign::{self, Portion, Run, Search, Target, Watch};
    use runner::failure::{Failure, Replayed};
    use std::sync::atomic::AtomicU32;
    use std::sync::atomic::Ordering::Relaxed;

    struct StopsSoon<'a>(AtomicU32, &'a Runner<'a>);
    impl Watch for StopsSoon<'_> {
        fn seen(&self, run: &Run<'_>) {
            let failure = Failure::of(self.1, run.case, "", run.outcome, &run.outcome.findings[0]);
            let whole = self.1.run_case(run.case, Default::default(), &()).outcome;
            assert!(whole.steps > failure.steps && failure.compare(&whole) == Replayed::Same);
        }
        fn is_stopped(&self) -> bool {
            self.0.fetch_add(1, Relaxed) > 40
        }
    }
    with_runner("raft 3 9; raft.bugs = ['reply-before-fsync']", |runner| {
        let course = runners(runner.scenario).remove(0);
        let targets = [Target { course, portion: Portion::whole(0..1), known: Vec::new() }];
        let found =
            campaign::run(&targets, Search::Uniform, &StopsSoon(0.into(), runner), &mut |_, _| ());
        assert_eq!(found[0].collected.sum_up(runner, 0).verdict(), Verdict::Broken);
        assert_eq!(
            (found[0].cut, found[0].after_cut),
            (Some(0), 1),
            "the seed did not run completely"
        );
    });
}

#[test]
fn a_learner_with_many_new_gaps_still_learns_an_old_decision() {
    Room::new().run("run paxos/swarm --seed 7100896").ended(0);
}

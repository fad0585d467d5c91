//! The verdicts on Redis, Redlock, the lock service, the lease and the locks of a database.

use crate::setup::{calm, clients_of, crash, entry, isolate, planned, section};
use checkers::serializable::{Level, Micro, Status, Transaction, judge};
use protocols::{Extras, Job, TraceDetail};
use sim_core::fault::{Fault, Lasts, Moment, Plan, PlannedFault, Target};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::settings::Delay;
use sim_core::{ClientSettings, NodeId, Settings, Span, SpanRange, Time};

const N1: Target = Target::Node(NodeId(0));

/// A run whose faults heal after 5 s, and its highlights.
fn run(name: &str, options: &str, load: &str, change: impl Fn(&mut Job<'_>)) -> (Outcome, String) {
    let (protocol, heal) = (entry(name), Time::ZERO + Span::secs(5));
    let options = protocol.format().read_options(section(options)).unwrap();
    let clients = protocol.info().loads.first().map(|name| {
        let load = protocol.format().read_load(name, section(load)).unwrap();
        ClientSettings { persists_from: heal, ..clients_of(SpanRange::millis(5, 15), load) }
    });
    let nodes = (*protocol.info().sizes.end()).min(3);
    let settings =
        Settings { nodes, clients: if clients.is_some() { 4 } else { 0 }, ..Settings::default() };
    let plan = Plan { heal, ..Plan::default() };
    let mut job = Job {
        clients,
        plan,
        extras: Extras::traced(TraceDetail::Steps),
        ..calm(&options, settings, 1)
    };
    change(&mut job);
    let output = protocol.run(&job, &());
    (output.outcome, output.trace.unwrap().highlights.into_iter().map(|one| one.text).collect())
}

fn verdict(outcome: &Outcome, property: &str) -> Verdict {
    outcome.finding(property).expect("it is listed").verdict
}

fn add(job: &mut Job<'_>, fault: Fault, lasts: Lasts) {
    let number = job.plan.faults.len() as u32 + 1;
    job.plan.faults.push(planned(number, Time::ZERO + Span::millis(1_500), fault, lasts));
}

#[test]
fn a_lock_that_was_never_held_is_not_judged() {
    let slow = Delay::Uniform(SpanRange::millis(60, 60));
    let (outcome, _) =
        run("redlock", "", "expiry = '100ms'", |job| job.settings.network.delay = slow);
    assert_eq!(outcome.verdict(), Verdict::Holds);
    for property in ["mutual-exclusion", "fenced", "lock-again"] {
        assert_eq!(verdict(&outcome, property), Verdict::NotJudged, "{property}");
    }
}

#[test]
fn a_long_job_depends_on_renewals() {
    let (outcome, story) = run("redis", "", "expiry = '5s'\nwork = '8s'", |_| {});
    assert_eq!(verdict(&outcome, "lock-again"), Verdict::Holds);
    assert!(story.contains("beyond its expiry of 5s only because it renews it"), "{story}");
}

#[test]
fn a_grant_that_was_stored_but_never_sent_counts_after_a_restart() {
    let options = "lease = '400ms'\nfencing = 'stonith'\npower-switch = true\nreboot-time = '20ms'";
    let (outcome, _) = run("lease-leader", options, "", |job| {
        job.settings.nodes = 4;
        add(job, isolate(Target::The(sim_core::fault::Role::Leader)), Lasts::UntilHealed);
        let kill = Fault::Crash { nodes: vec![N1], disk: sim_core::fault::DiskLoss::Kept };
        add(job, kill, Lasts::For(Span::millis(100)));
        // The first sync after the old leader's last write is that of the next grant.
        let (event, after) = ("syncs".to_owned(), Span::micros(100));
        job.plan.faults[1].on = Some(Moment { event, by: vec![N1], nth: 1, after, before: false });
    });
    assert!(outcome.faults.no_effect.is_empty(), "{:?}", outcome.faults.no_effect);
    assert_eq!(verdict(&outcome, "grantor-rules"), Verdict::Holds);
}

#[test]
fn the_rules_find_planted_bugs_and_a_paused_server_excuses_none() {
    for (name, bug, property) in [
        ("redlock", "unlocks-for-others", "mutual-exclusion"),
        ("redlock", "unlocks-for-others", "renew-and-release"),
        ("redlock", "half-is-enough", "valid-grant"),
        ("redlock", "forgets-on-restart", "key-rules"),
        ("lease-leader", "expiry-from-ack", "valid-grant"),
        ("lease-leader", "grantor-forgets", "grantor-rules"),
        ("lease-leader", "grantor-forgets", "mutual-exclusion"),
    ] {
        let (outcome, _) = run(name, &format!("bugs = ['{bug}']"), "", |job| {
            let pause = Fault::Pause { nodes: vec![N1] };
            job.plan.faults.push(planned(1, Time(1), pause, Lasts::For(Span::millis(20))));
            add(job, crash(N1), Lasts::For(Span::millis(5)));
        });
        let finding = outcome.finding(property).unwrap();
        assert_eq!(
            (finding.verdict, finding.promised),
            (Verdict::Broken, true),
            "{bug}: {property}"
        );
    }
}

#[test]
fn redis_needs_time_to_agree_on_a_new_primary() {
    for (settle, expected) in [(None, Verdict::Holds), (Some(Span::secs(1)), Verdict::Broken)] {
        let (outcome, _) = run("redis", "down-after = '6s'", "", |job| {
            add(job, crash(N1), Lasts::Forever);
            job.recovery_time = settle;
        });
        assert_eq!(verdict(&outcome, "one-primary"), expected);
    }
}

#[test]
fn redlock_recovers_from_keys_that_were_left_behind() {
    for seed in 0..10 {
        let (outcome, _) = run("redlock", "", "", |job| {
            job.seed = seed;
            match seed % 2 {
                0 => add(job, crash(N1), Lasts::Forever),
                _ => add(job, isolate(N1), Lasts::For(Span::secs(2))),
            }
        });
        assert_eq!(
            [outcome.verdict(), verdict(&outcome, "lock-again")],
            [Verdict::Holds; 2],
            "{seed}"
        );
    }
}

#[test]
fn a_clock_may_jump_between_a_command_and_its_sync() {
    let (outcome, _) = run("redlock", "", "work = '3s'\nexpiry = '1s'", |job| {
        let on = Moment {
            event: "syncs".into(),
            by: Vec::new(),
            nth: 1,
            after: Span::ZERO,
            before: true,
        };
        let jump = Fault::ClockJump { nodes: vec![Target::Doer], by: Span::secs(9), back: false };
        let jump = planned(1, Time::ZERO + Span::secs(1), jump, Lasts::UntilHealed);
        job.plan.faults.push(PlannedFault { on: Some(on), ..jump });
    });
    assert_eq!(verdict(&outcome, "key-rules"), Verdict::Holds);
}

#[test]
fn a_deadlock_that_never_ends_is_an_open_wait() {
    let (outcome, story) = run("db-locks", "deadlocks = 'ignore'", "rows = 4", |_| {});
    assert_eq!(outcome.details.open_waits["deadlock-time"].0.len(), 1);
    assert!(story.ends_with("wait for each other's locks"), "{story}");
    assert!(outcome.finding("needed-victims").is_none());
    let ignored: Vec<&str> = outcome.warnings.iter().map(|one| one.key.as_str()).collect();
    assert!(ignored.starts_with(&["detect-every", "lock-timeout", "back-off"]), "{ignored:?}");
}

#[test]
fn the_oldest_transaction_must_not_abort() {
    let (outcome, _) = run("db-locks", "bugs = ['whole-cycle-aborted']", "rows = 4", |_| {});
    assert_eq!(verdict(&outcome, "retry-rules"), Verdict::Broken);
}

#[test]
fn unanswered_transactions_can_commit_in_any_order() {
    let judged = |reads: &[i64]| {
        let writes =
            (1..=3).map(|value| (Micro::Write { key: "x".into(), value }, Status::Unknown));
        let reads = reads
            .iter()
            .map(|seen| (Micro::Register { key: "x".into(), seen: Some(*seen) }, Status::Ok));
        let history = writes.chain(reads).zip(0u32..).map(|((micro, status), process)| {
            let call = u64::from(process) * 2;
            let ret = if status == Status::Ok { call + 1 } else { u64::MAX };
            Transaction {
                process,
                micros: vec![micro],
                status,
                invoked: Time(call),
                returned: None,
                call,
                ret,
            }
        });
        judge(&history.collect::<Vec<_>>(), Level::StrictSerializable).verdict
    };
    assert_eq!([judged(&[3, 2, 1]), judged(&[2, 3, 3, 1])], [Verdict::Holds; 2]);
    assert_eq!(judged(&[1, 2, 1]), Verdict::Broken);
}

#[test]
fn a_run_ends_although_a_wounded_transaction_keeps_its_locks() {
    let options = "deadlocks = 'wound-wait'\nbugs = ['victim-keeps-locks']";
    assert_eq!(run("db-locks", options, "rows = 4", |_| {}).0.verdict(), Verdict::Broken);
}

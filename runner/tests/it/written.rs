//! Scenarios that are written as files, and runs that are written as scenarios. Reading them gives the same again.

use protocols::{RunOutput, all};
use runner::explicit::explicit;
use runner::run::{Case, Extras, Runner};
use scenarios::format::{Scenario, read, schema, write};
use scenarios::library::{BuiltIn, LIBRARY};
use sim_core::Chance;
use sim_core::outcome::{Finding, Outcome};
use sim_core::settings::NetworkSettings;
use support::Peer;

fn reads(text: &str, name: &str) -> Scenario {
    let read = read(text.as_bytes(), name, &all());
    read.unwrap_or_else(|problems| panic!("{}\n{text}", problems.render(false)))
}

fn writes(scenario: &Scenario, comment: &[String]) -> String {
    write(scenario, &all(), comment).unwrap_or_else(|why| panic!("{}: {why}", scenario.title))
}

/// The options of a scenario's protocols and of their loads, as text.
fn options(scenario: &Scenario) -> String {
    let words = all();
    let of = |subject: &scenarios::format::Subject| {
        let words = words.get(&subject.protocol).expect("it was read");
        let load = scenario.clients.load.as_deref().unwrap_or_default();
        let load = subject.load.as_ref().map(|options| words.format().write_load(load, options));
        format!(
            "{} {:?} {load:?}\n",
            subject.protocol,
            words.format().write_options(&subject.options)
        )
    };
    scenario.subjects.iter().map(of).collect()
}

#[test]
fn sized_every_shipped_scenario_is_read_again_as_the_same() {
    let alone = |built_in: &'static BuiltIn| {
        let scenario = reads(built_in.text, built_in.name);
        let each: Vec<Scenario> = scenario.each().to_vec();
        each.into_iter().map(move |mut one| {
            // A written file includes the changes of its variant, but not the names of the other variants.
            if one.variant.take().is_some() {
                one.expect.between.clear();
            }

            // Nor does it repeat the default bounds of `explore`.
            one.explore.timeouts.take_if(|max| *max == 1);
            one.explore.duplicates.take_if(|max| *max == 0);
            one.explore.lies.take_if(|max| *max == 0);
            (built_in, one)
        })
    };
    for (built_in, first) in support::one_in(10, LIBRARY).flat_map(alone) {
        let text = writes(&first, &["Written by a test".to_owned(), String::new()]);
        let again = reads(&text, built_in.name);
        assert_eq!(format!("{first:?}"), format!("{again:?}"), "{text}");
        assert_eq!(options(&first), options(&again), "{text}");
        assert_eq!(writes(&again, &[]), writes(&first, &[]));
        assert!(text.starts_with("# Written by a test\n#\ntitle "), "{text}");
        for (mine, other) in first.subjects.iter().zip(&again.subjects) {
            let runner =
                |scenario, subject| Runner::new(all(), built_in.name, scenario, subject, &[]);
            let (mine, other) = (runner(&first, mine).unwrap(), runner(&again, other).unwrap());
            for seed in 0..3 {
                let (mine, other) = (mine.case(seed), other.case(seed));
                assert_eq!(mine.plan, other.plan, "{}", built_in.name);
                let settings = |case: &Case<'_>| case.job(Extras::default()).settings;
                assert_eq!(settings(&mine), settings(&other), "{}", built_in.name);
            }
        }
    }
}

/// The digest of a scenario's own seed, and of the scenario that its run was written as.
fn digest(scenario: &Scenario) -> u64 {
    let subject = &scenario.subjects[0];
    let runner = Runner::new(all(), "", scenario, subject, &[]).unwrap();
    runner.run(scenario.own_seeds().start, Extras::default()).outcome.digest
}

#[test]
fn sized_a_run_that_is_written_out_is_the_same_run() {
    written_runs_are_the_same(support::sized(49, 7));
}

#[test]
#[ignore = "takes long"]
fn slow_a_run_that_is_written_out_is_the_same_run_in_each_scenario() {
    written_runs_are_the_same(1);
}

/// Tries one in `every` built-in scenarios.
fn written_runs_are_the_same(every: usize) {
    for (index, built_in) in LIBRARY.iter().enumerate().step_by(every) {
        let scenario = reads(built_in.text, built_in.name);
        let subject = &scenario.subjects[index % scenario.subjects.len()];
        let runner = Runner::new(all(), built_in.name, &scenario, subject, &[]).unwrap();
        let seed = 3 + index as u64 % 4;
        let case = runner.case(seed);
        let alone = explicit(&runner, &case);
        let text = writes(&alone, &[]);
        let again = reads(&text, built_in.name);
        assert_eq!(again.own_seeds(), seed..seed + 1);
        let course_again = Runner::new(all(), "", &again, &again.subjects[0], &[]).unwrap();
        assert_eq!(course_again.case(seed).plan, case.plan, "{}\n{text}", built_in.name);
        let ran = runner.run(seed, Extras { random_events: true, ..Extras::default() });
        assert_eq!(digest(&again), ran.outcome.digest, "{}\n{text}", built_in.name);
        plays_back(again, &ran, built_in.name);
    }
}

/// Everything that is measured, judged and counted in a run.
fn came_to(outcome: &Outcome) -> impl PartialEq + std::fmt::Debug {
    let Outcome { findings, faults, counts, mut samples, duration, operations, .. } =
        outcome.clone();

    // A swarm does not measure this.
    samples.remove("client-outage");
    (findings, faults.counts, counts, samples, duration, operations)
}

/// With lists of its requests and its disturbed messages, a run is the same without drawing either.
fn plays_back(mut told: Scenario, ran: &RunOutput, name: &str) {
    let written = ran.random_events.clone().expect("it was asked for");
    if told.clients.count > 0 {
        told.operations = Some(written.operations);
    }
    // Link faults draw their own random numbers, and stay.
    if told.faults.iter().all(|line| !line.what.kind().is_about_messages()) {
        let NetworkSettings { loss, duplicate, reorder, corrupt, .. } = &mut told.network;
        [loss, duplicate, reorder, corrupt].into_iter().for_each(|chance| *chance = Chance::NEVER);
        told.messages = written.messages;
    }
    let runner = Runner::new(all(), "", &told, &told.subjects[0], &[]).unwrap();
    let again = runner.run(told.own_seeds().start, Extras::default());
    let (again, first) = (&again.outcome, &ran.outcome);
    let open = |it: &Outcome| {
        it.counts["operations"] - it.counts["ok"] - it.counts["failed"] - it.counts["unknown"]
    };
    // A run waits for its last written operation, but not for a random one.
    if again.duration > first.duration && open(again) < open(first) {
        // The longer run has more evidence for the same verdicts.
        let verdicts = |outcome: &Outcome| {
            let findings = outcome.findings.iter().cloned();
            let plain = |finding: Finding| match finding.reason.involved.is_of_history {
                // A longer history can first fail at another operation.
                true => Finding {
                    reason: Default::default(),
                    at: None,
                    step: None,
                    evidence: None,
                    ..finding
                },
                false => Finding { evidence: None, ..finding },
            };
            Vec::from_iter(findings.map(plain))
        };
        assert_eq!(verdicts(again), verdicts(first), "{name}");
        assert_eq!(again.faults.counts, first.faults.counts, "{name}");

        // The waits that never ended are the last samples.
        let samples = &first.samples["latency"].0;
        let never_ended = first.details.open_waits.get("latency").map_or(0, |waits| waits.0.len());
        let ended = &samples[..samples.len() - never_ended];
        assert!(again.samples["latency"].0.starts_with(ended), "{name}");
    } else {
        assert_eq!(came_to(again), came_to(first), "{name}");
    }
}

/// The schema accepts the files that splitbrain writes, and those that people write.
#[test]
fn sized_what_is_written_fits_the_schema() {
    let schema = schema(&all());
    let mut schema = Peer::schema(&schema);
    let mut fits = |text: &str, name: &str| schema.accepts(&toml::from_str(text).expect(name));
    let happens = [
        "lose = true",
        "damage = true",
        "late = \"0s\"",
        "held-back = \"1ms\"",
        "again = \"1s\"",
        "stale = \"1s\", nth = 2",
    ];
    for what in happens {
        let message = format!("{{ link = \"n1 > c1\", at = \"1s\", {what} }}");
        let text = format!(
            "title = \"A message\"\nprotocol = \"raft\"\nnodes = 3\nduration = \"2s\"\n\
             messages = [{message}]\nclients = {{ count = 1 }}\n"
        );
        fits(&text, what);
        let scenario = reads(&text, what);
        let again = reads(&writes(&scenario, &[]), what);
        assert_eq!((scenario.messages.len(), &scenario.messages), (1, &again.messages), "{what}");
    }
    for (index, built_in) in support::one_in(50, LIBRARY).enumerate() {
        fits(built_in.text, built_in.name);
        let scenario = reads(built_in.text, built_in.name);
        let subject = &scenario.subjects[index % scenario.subjects.len()];
        let runner = Runner::new(all(), built_in.name, &scenario, subject, &[]).unwrap();
        let case = runner.case(3);
        let ran = runner.run(3, Extras { random_events: true, ..Extras::default() });
        let written = ran.random_events.expect("it was asked for");
        let mut told = explicit(&runner, &case);
        if told.clients.count > 0 {
            told.operations = Some(written.operations.into_iter().take(50).collect());
        }
        told.messages = written.messages.into_iter().take(50).collect();
        fits(&writes(&told, &[]), built_in.name);
    }
}

#[test]
fn chances_are_played_back_on_streams_and_without_a_pause() {
    for transport in ["datagram", "stream"] {
        let text = format!(
            "title = \"Chances\"\nprotocol = \"raft\"\nnodes = 5\nduration = \"3s\"\nseed = 7\n\
             [network]\ntransport = \"{transport}\"\nloss = \"3%\"\ncorrupt = \"1%\"\n{}\
             [clients]\ncount = 3\nthink = \"0s..1ms\"\noperations = 60\n",
            if transport == "stream" { "" } else { "duplicate = \"2%\"\nreorder = \"5%\"\n" },
        );
        let scenario = reads(&text, transport);
        let runner = Runner::new(all(), "", &scenario, &scenario.subjects[0], &[]);
        let runner = runner.unwrap();
        let ran = runner.run(7, Extras { random_events: true, ..Extras::default() });
        let written = ran.random_events.as_ref().expect("it was asked for");
        let (messages, operations) = (written.messages.len(), written.operations.len());
        assert!(messages > 20 && operations > 20, "{transport}: {messages}, {operations}");
        plays_back(explicit(&runner, &runner.case(7)), &ran, transport);
    }
}

//! A small library in whole scenarios. None of its types can be copied, compared or hashed.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // ordinary code uses them

use checkers::model::parley::NoService;
use harness::{Description, RunOutput, catalogue};
use runner::run::{Extras, Runner, TraceDetail};
use sans_io::{Io, Library, SansIo};
use sim_core::outcome::Verdict;
use sim_core::trace::{TraceCause, TraceEffect};
use sim_core::{NoOptions, NodeId, Property, Span};
use std::collections::HashSet;
use std::time::{Duration, Instant};

const HEARS: Property = Property::liveness("hears", "each node hears another one");

#[derive(Debug)]
struct Text(String);

/// Sends a ping each second. It panics if one arrives after a silence of five seconds.
struct Pinger {
    heard: Option<Instant>,
}

impl Library for Pinger {
    type Message = Text;
    type Timer = Text;
    type Record = Text;
    type Service = NoService;
    type Config = NoOptions;
    type Safety = ();
    const COPY: Option<fn(&Text) -> Text> = None;
    const KINDS: &[&str] = &["ping"];

    fn boot(_: &NoOptions, disk: &[&Text], io: &mut Io<'_, Self>) -> Self {
        io.log(format!("{disk:?}"));
        io.append(Text("synced".into()));
        io.sync();
        io.tick_every(Span::secs(1));
        for (name, millis) in [("cancelled", 100), ("same", 300), ("same", 200)] {
            io.set_timer(Text(name.into()), Duration::from_millis(millis).into());
        }
        io.cancel_timers(|timer| timer.0 == "cancelled");
        io.set_timer(Text("last".into()), Span::millis(400));
        Pinger { heard: None }
    }
    fn on_timer(&mut self, timer: Text, io: &mut Io<'_, Self>) {
        io.append(timer);
    }
    fn on_tick(&mut self, io: &mut Io<'_, Self>) {
        for peer in HashSet::<NodeId>::from_iter(io.peers()) {
            io.send(peer, Text("hello".into()));
        }
    }
    fn on_message(&mut self, _: NodeId, _: Text, _: &mut Io<'_, Self>) {
        let last = self.heard.replace(Instant::now());
        if last.is_none() {
            sim_core::marks::point("first ping");
        }
        assert!(last.is_none_or(|last| last.elapsed().as_secs() < 5), "too late");
    }
    fn describe<'a>(
        _: &'a NoOptions,
        usual: Description<'a, SansIo<Self>>,
    ) -> Description<'a, SansIo<Self>> {
        usual.deadline(HEARS, |_, nodes, _| {
            nodes
                .live()
                .any(|(_, node)| node.get().heard.is_none())
                .then(|| "a node heard nothing".into())
        })
    }
}

fn run(lines: &str, seed: u64, trace: bool) -> Result<RunOutput, String> {
    let catalogue = catalogue! { "pinger" => SansIo<Pinger> };
    let text = format!("title = 't'\nprotocol = 'pinger'\nduration = '12s'\n{lines}");
    let scenario =
        scenarios::format::read(text.as_bytes(), "test", &catalogue).map_err(|e| e.to_string())?;
    let runner = Runner::new(catalogue, "test", &scenario, &scenario.subjects[0], &[])?;
    Ok(runner.run(seed, Extras::traced(if trace { TraceDetail::States } else { TraceDetail::Off })))
}

#[test]
fn timers_do_not_replace_each_other_and_a_crash_keeps_only_synced_records() {
    let output =
        run("nodes = 1\nfaults = [{ at = '1s', crash = 'n1', for = '1s' }]", 0, true).unwrap();
    let effects = output.trace.unwrap().steps.into_iter().flat_map(|step| step.effects);
    let log =
        effects.filter_map(|it| if let TraceEffect::Log { text } = it { Some(text) } else { None });
    let log = Vec::from_iter(log.take(5)).join(" ").replace('"', "");
    assert_eq!(log, "[] timer: Text(same) timer: Text(same) timer: Text(last) [Text(synced)]");
}

#[test]
fn a_fault_waits_for_a_point_of_a_library() {
    let missed = |point: &str| {
        let lines = format!(
            "nodes = 2\nfaults = [{{ on = 'point {point}', crash = 'doer', for = '1ms' }}]"
        );
        run(&lines, 0, false).unwrap().outcome.faults.no_effect.len()
    };
    assert_eq!(["first ping", "other"].map(missed), [0, 1]);
}

#[test]
fn a_moment_that_no_run_has_is_not_judged() {
    let catalogue = catalogue! { "pinger" => SansIo<Pinger> };
    let verdict = |point: &str| {
        let text = format!(
            "title = 't'\nprotocol = 'pinger'\nnodes = 2\nduration = '2s'\nseeds = 20\n\
             nemesis = {{ swarm = true, kinds = ['crash'], moments = ['point {point}'] }}"
        );
        let scenario = scenarios::format::read(text.as_bytes(), "test", &catalogue).unwrap();
        let runner = Runner::new(catalogue, "test", &scenario, &scenario.subjects[0], &[]).unwrap();
        runner.run_seeds(0..20, &(), &|_, _| {}).verdict()
    };
    assert_eq!(["first ping", "first pong"].map(verdict), [Verdict::Holds, Verdict::NotJudged]);
}

#[test]
fn a_deadline_is_promised() {
    let verdict = |lines| run(lines, 0, false).unwrap().outcome.verdict();
    assert_eq!([verdict("nodes = 1"), verdict("nodes = 2")], [Verdict::Broken, Verdict::Holds]);
}

#[test]
fn faults_that_need_a_copy_are_refused() {
    for (line, why) in [
        ("faults = [{ at = '1s', twins = 'n1' }]", "cannot be copied"),
        ("faults = [{ at = '1s', duplicate = { links = 'all', rate = '1%' } }]", "`Library::COPY`"),
        ("network.duplicate = '1%'", "`Library::COPY`"),
    ] {
        let wrong = run(&format!("nodes = 4\n{line}"), 0, false).unwrap_err();
        assert!(wrong.contains(why), "{wrong}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs the shims")]
fn a_panic_has_its_node_its_place_and_its_step() {
    let output =
        run("nodes = 2\nfaults = [{ at = '2s', hold = 'n1 > n2', for = '6s' }]", 0, true).unwrap();
    let finding = output.outcome.finding("no-panic").unwrap();
    assert!(
        finding.why().starts_with("n2 panicked at adapters/sans-io/tests/it.rs:"),
        "{finding:?}"
    );
    assert!(finding.why().ends_with("while it handled `ping` from n1: too late"), "{finding:?}");
    let last = output.trace.unwrap().steps.pop().unwrap();
    assert_eq!(Some(last.number), finding.step);
    assert!(matches!(last.cause, TraceCause::Message { text, .. } if text.contains("hello")));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs the shims")]
fn default_faults_outlast_a_timeout_and_aim_at_no_roles() {
    let failures = |times: &str| {
        let lines = format!("nodes = 2\n[nemesis]\nkinds = ['pause']\nevery = '4s'\n{times}");
        let runs = Vec::from_iter((0..30).map(|seed| run(&lines, seed, false).unwrap().outcome));
        assert!(
            runs.iter()
                .flat_map(|run| &run.faults.no_effect)
                .all(|idle| !idle.why.contains("role"))
        );
        runs.iter().filter(|run| run.verdict() == Verdict::Broken).count()
    };
    assert!(failures("") > 3);
    assert_eq!(failures("for = '1s..2s'"), 0);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs the shims")]
fn the_seed_decides_hash_maps() {
    for seed in 0..5 {
        let digest =
            |trace| run("nodes = 5\nnemesis.swarm = true", seed, trace).unwrap().outcome.digest;
        assert_eq!(digest(false), digest(true));
    }
}

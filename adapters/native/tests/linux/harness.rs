//! Runs each sequence on Linux and in the simulation, and compares what they print.

use crate::{choices, copies, guests, jobs, network, sequences, switches, trace, world};
use libtest_mimic::{Arguments, Trial};
use native::{Choice, End};
use std::process::{Command, ExitCode, Stdio};

fn on_linux(name: &str) -> String {
    let directory = tempfile::tempdir().expect("a directory");
    let mut command = Command::new(std::env::current_exe().expect("a path"));
    command.args(["--sequence", name]).current_dir(&directory);
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it starts");
    let _open_input = child.stdin.take();
    let output = child.wait_with_output().expect("it ends");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn compare(name: &str) {
    let real = on_linux(name);
    assert!(!real.is_empty());
    for seed in 0..3 {
        let mut machine = world::start(name, seed);
        // With its usual settings, Linux always takes `TimeWait`.
        machine.choose(if seed == 0 { &[Choice::TimeWait] } else { Choice::ALL });
        let run = world::finish(&mut machine, &mut Default::default());
        let differences = real.lines().zip(run.stdout.lines()).filter(|(real, ours)| real != ours);
        let differences = differences.map(|(real, ours)| format!("\nLinux: {real}\n ours: {ours}"));
        assert!(
            run.stdout == real && run.end == Some(End::Exited(0)),
            "seed {seed}: {}\n{:?} {:?} {}",
            String::from_iter(differences),
            run.end,
            run.refusals,
            run.stderr
        );
    }
}

pub fn main() -> ExitCode {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    match Vec::from_iter(arguments.iter().map(String::as_str))[..] {
        ["--child", ..] => sequences::as_child(&arguments),
        ["--sequence", name] => {
            let mut all = sequences::all().into_iter().chain(
                [
                    choices::ALL,
                    copies::ALL,
                    guests::ALL,
                    jobs::ALL,
                    network::ALL,
                    switches::ALL,
                    trace::ALL,
                ]
                .concat(),
            );
            all.find(|(known, _)| *known == name).expect("a sequence").1();
        }
        _ => {
            let trial = |name: &str, test: Box<dyn FnOnce() + Send>| {
                Trial::test(name, move || {
                    test();
                    Ok(())
                })
            };
            let same = sequences::all()
                .into_iter()
                .map(|(name, _)| trial(name, Box::new(move || compare(name))));
            let copied = sequences::all().into_iter().enumerate().map(|(index, (name, _))| {
                let test = move || assert_eq!(copies::compare(name), on_linux(name));
                let mark = if index % 8 == 0 { "" } else { "long_" };
                trial(&format!("{mark}copied::{name}"), Box::new(test))
            });
            let own = guests::TESTS
                .iter()
                .chain(choices::TESTS)
                .chain(copies::TESTS)
                .chain(jobs::TESTS)
                .chain(network::TESTS)
                .chain(switches::TESTS)
                .chain(trace::TESTS)
                .map(|(name, test)| trial(name, Box::new(test)));
            // Some containers forbid tracing. CI must not.
            let is_ignored =
                native::check().is_err() && std::env::var_os("SPLITBRAIN_ALL_PROGRAMS").is_none();
            let trials = same.chain(copied).chain(own).map(|trial| {
                let is_skipped = trial.name().starts_with("long_") && !support::is_full()
                    || trial.name().contains("ipv6::")
                        && std::net::TcpListener::bind("[::1]:0").is_err();
                trial.with_ignored_flag(is_ignored || is_skipped)
            });
            return libtest_mimic::run(&Arguments::from_args(), trials.collect()).exit_code();
        }
    }
    ExitCode::SUCCESS
}

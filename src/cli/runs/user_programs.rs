//! What the commands need for the protocols `program` and `server`, which run programs of the user. Without the feature
//! `programs`, there are no such protocols.

use crate::cli::args::{Cli, Command, Kind};
use protocols::Catalogue;
use runner::failure::Failure;
use scenarios::format::Scenario;

/// The protocols of a command. These two need a path, so a command that takes all protocols does not get them.
pub(crate) fn catalogue(own: Catalogue, command: &Command) -> Catalogue {
    // A user's own protocol keeps its name.
    let all = protocols().into_iter().fold(own, Catalogue::and);

    let has_them = match command {
        Command::List(args) => {
            let names_protocol = args.protocol.is_some() || args.of.is_some();
            names_protocol || matches!(args.what, Some(Kind::Protocols | Kind::Measures))
        }
        Command::Mutants(args) => !args.scenarios.is_empty(),
        _ => true,
    };
    if has_them { all } else { own }
}

#[cfg(feature = "programs")]
fn protocols() -> Vec<Catalogue> {
    vec![programs::catalogue(), programs::servers()]
}

/// Passes on the permissions and the variables of the command line, and repeats them in the commands that are printed.
#[cfg(feature = "programs")]
pub(crate) fn allow(cli: &Cli) {
    use crate::cli::args::{Engine, Variable};
    use crate::cli::output::invocation::{quoted, repeat_options};

    let mut allowed = cli.allow.clone();
    let mut allows_real_files = cli.allows_real_files;
    allowed.iter().for_each(|path| programs::allow(path.as_ref(), None));
    if let Command::Test(args) = &cli.command {
        programs::allow(args.bin.as_ref(), Some(&args.arguments()));
        allowed.extend(programs::needs_permission(&args.bin).then(|| args.bin.clone()));
        allows_real_files |= args.real_time || matches!(args.engine, Some(Engine::LockStep));
    }

    let mut options = String::new();
    for path in &allowed {
        options += &format!(" --allow {}", quoted(path));
    }
    if allows_real_files {
        programs::allow_real_files();
        options += " --allow-real-files";
    }
    for Variable { name, value } in &cli.env {
        programs::name_variable(name, value.as_deref());
        let typed = value.as_ref().map_or(name.clone(), |value| format!("{name}={value}"));
        options += &format!(" --env {}", quoted(&typed));
    }
    repeat_options(&options);
}

/// Shows how far an image is unpacked, the first exit of a service that fails at its start, and a program that spins.
#[cfg(feature = "programs")]
pub(crate) fn show_progress(quiet: bool) {
    use crate::cli::output::terminal;
    if !quiet {
        // The line may have a progress bar.
        let clear = if terminal::redraws() { "\r\x1b[2K" } else { "" };
        let show = move |text: &str| terminal::note(&format!("{clear}{text}"));
        programs::watch_first_exits(Box::new(show));
        programs::watch_spins(Box::new(show));
    }
    let counter = std::sync::OnceLock::new();
    programs::watch_unpacking(Box::new(move |what, done, all| {
        let counter = counter.get_or_init(|| crate::cli::output::progress::Counter::new(quiet));
        match done < all {
            true => counter.show(|| format!("{what}: {} of {} MiB", done >> 20, all >> 20)),
            false => counter.clear(),
        }
    }));
}

/// Shows the lines that the nodes of unfinished runs have printed, because no report will.
pub(crate) fn show_seen_lines() {
    for line in take_seen_lines() {
        crate::cli::output::terminal::note(&line);
    }
}

/// Whether a protocol cannot run with its default options.
pub(crate) fn needs_path(protocol: &dyn protocols::DynProtocol) -> bool {
    !protocol.info().adapter.first_files().is_empty()
}

/// Whether a scenario runs a program that the command line does not allow.
#[cfg(feature = "programs")]
pub(crate) fn is_other_program(options: &protocols::Options) -> bool {
    programs::allows_servers(options) == Some(false)
        || programs::own_options(options).is_some_and(|options| {
            programs::needs_permission(&options.bin) && !programs::is_allowed(options)
        })
}

/// Lets the program of a stored failure run in the way in which the failure was recorded.
#[cfg(feature = "programs")]
pub(crate) fn as_recorded(failure: &Failure, scenario: &mut Scenario) {
    for subject in &mut scenario.subjects {
        if programs::own_options(&subject.options).is_some() {
            subject.options = programs::as_recorded(&subject.options, &failure.depends_on);
        }
    }
    scenario.variants.iter_mut().for_each(|variant| as_recorded(failure, variant));
}

/// Whether these are the options of real servers.
#[cfg(feature = "programs")]
pub(crate) fn has_packets(options: &protocols::Options) -> bool {
    programs::allows_servers(options).is_some()
}

#[cfg(feature = "programs")]
pub(crate) use programs::{
    capture_packets, free_copies, is_building, is_stuck, scenario_for, scenario_for_algorithm,
    seal, set_replays_violation, take_costs, take_seen_lines,
};

#[cfg(not(feature = "programs"))]
mod without_programs {
    pub fn allow(_: &super::Cli) {}
    pub fn seal() {}
    pub fn set_replays_violation(_: bool) {}
    pub fn show_progress(_: bool) {}
    pub fn scenario_for(_: &str) -> (String, Result<String, String>) {
        (String::new(), Err("this program was built without the feature `programs`".into()))
    }
    pub fn scenario_for_algorithm(
        _: &[String],
        _: Option<&str>,
    ) -> Result<(String, Vec<String>), String> {
        Err("this program was built without the feature `programs`".into())
    }
    pub fn free_copies() {}
    pub fn take_seen_lines() -> Vec<String> {
        Vec::new()
    }
    pub fn take_costs() -> Option<String> {
        None
    }
    pub fn has_packets(_: &protocols::Options) -> bool {
        false
    }
    pub fn capture_packets(_: &dyn Fn()) -> std::io::Result<Vec<u8>> {
        Err(std::io::ErrorKind::Unsupported.into())
    }
    pub fn as_recorded(_: &super::Failure, _: &mut super::Scenario) {}
    pub fn protocols() -> Vec<super::Catalogue> {
        Vec::new()
    }
    pub fn is_stuck() -> bool {
        false
    }
    pub fn is_building() -> bool {
        false
    }
    pub fn is_other_program(_: &protocols::Options) -> bool {
        false
    }
}
#[cfg(not(feature = "programs"))]
pub use without_programs::*;

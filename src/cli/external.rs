//! What the commands need for the protocol `program`, which runs a program of the user. Without the feature
//! `programs`, there is no such protocol.

use crate::cli::args::{Cli, Command};
use protocols::Catalogue;
use scenarios::failure::Failure;
use scenarios::format::Scenario;

/// The protocols of a command. `program` needs a path, so only the commands that read scenarios get it.
pub fn catalogue(own: Catalogue, command: &Command) -> Catalogue {
    let names_scenarios = match command {
        Command::Explain(args) => args.what.starts_with("program"),
        Command::List(args) => args.protocol.as_deref() == Some("program"),
        Command::Mutants(args) => !args.scenarios.is_empty(),
        Command::New(_) => false,
        _ => true,
    };
    match names_scenarios {
        #[cfg(feature = "programs")]
        true => own.and(programs::catalogue()),
        _ => own,
    }
}

/// Lets the programs start that the command line names, and repeats this in the commands that are printed.
#[cfg(feature = "programs")]
pub fn allow(cli: &Cli) {
    let mut allowed = cli.allow.clone();
    allowed.iter().for_each(|path| programs::allow(path.as_ref(), None));
    if let Command::Test(args) = &cli.command {
        programs::allow(args.bin.as_ref(), Some(&args.arguments()));
        allowed.extend(programs::needs_permission(&args.bin).then(|| args.bin.clone()));
    }
    crate::cli::program::repeat_allowed(&allowed);
}

/// Whether this is `program`, which cannot run with its default options.
#[cfg(feature = "programs")]
pub fn needs_path(entry: &dyn protocols::Entry) -> bool {
    entry.default_options().is::<programs::Options>()
}

/// Whether a scenario runs a program that the command line does not allow.
#[cfg(feature = "programs")]
pub fn is_other_program(options: &protocols::Options) -> bool {
    let options = programs::own_options(options);
    options.is_some_and(|options| {
        programs::needs_permission(&options.bin) && !programs::is_allowed(options)
    })
}

/// Lets the program of a stored failure run in the way in which the failure was recorded.
#[cfg(feature = "programs")]
pub fn as_recorded(failure: &Failure, scenario: &mut Scenario) {
    for subject in &mut scenario.subjects {
        if programs::own_options(&subject.options).is_some() {
            subject.options = programs::as_recorded(&subject.options, &failure.depends_on);
        }
    }
    scenario.variants.iter_mut().for_each(|variant| as_recorded(failure, variant));
}

/// Whether this is the property that the replies of a program have the right form.
#[cfg(feature = "programs")]
pub fn is_form_of_replies(property: &str) -> bool {
    property == programs::WELL_FORMED
}

#[cfg(feature = "programs")]
pub use programs::{is_building, is_stuck, seal};

#[cfg(not(feature = "programs"))]
mod without_programs {
    pub fn allow(_: &super::Cli) {}
    pub fn seal() {}
    pub fn as_recorded(_: &super::Failure, _: &mut super::Scenario) {}
    pub fn needs_path(_: &dyn protocols::Entry) -> bool {
        false
    }
    pub fn is_form_of_replies(_: &str) -> bool {
        false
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

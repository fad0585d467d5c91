//! Names of protocols and bugs on the command line, in the spelling that the catalogue has.
//!
//! `RAFT` means `raft`, and `raft/vote-not-persisted` means the bug `vote-not-persisted`, because `list bugs` prints it
//! so. An unknown name is an error that suggests the nearest names.

use crate::cli::args::{Command, Subjects};
use crate::cli::host;
use crate::cli::output::invocation;
use protocols::{Catalogue, DynProtocol};
use scenarios::format::{Statistic, Subject};
use scenarios::near;
use sim_core::measure::with_own;

/// Corrects the names in the arguments of a command.
///
/// # Errors
///
/// If there is no such protocol or bug.
pub(crate) fn correct(catalogue: Catalogue, command: &mut Command) -> Result<(), String> {
    match command {
        Command::Run(args) => {
            correct_measures(catalogue, &mut args.runs.show.measures)?;
            correct_subjects(catalogue, &mut args.subjects)?;
            or_protocols(&mut args.scenarios, &mut args.subjects);
            Ok(())
        }
        #[cfg(feature = "programs")]
        Command::Test(args) => correct_measures(catalogue, &mut args.runs.show.measures),
        Command::Explore(args) => correct_subjects(catalogue, &mut args.subjects),
        Command::Shrink(args) => correct_subjects(catalogue, &mut args.subjects),
        Command::Replay(args) => correct_subjects(catalogue, &mut args.subjects),
        Command::Mutants(args) => correct_subjects(catalogue, &mut args.subjects),
        Command::Play(args) => correct_subjects(catalogue, &mut args.subjects),

        Command::Compare(args) => {
            correct_measures(catalogue, &mut args.show.measures)?;
            correct_subjects(catalogue, &mut args.subjects)?;
            if !args.matrix {
                or_protocols(&mut args.scenarios, &mut args.subjects);
            }
            Ok(())
        }

        Command::Fuzz(args) => {
            correct_subjects(catalogue, &mut args.subjects)?;
            let Subjects { protocol, bug } = &mut args.subjects;
            // `fuzz --bug NAME` alone searches the protocols that have this bug.
            if args.scenarios.is_empty() && protocol.is_empty() && !bug.is_empty() {
                *protocol = with_bugs(catalogue, &correct_bugs(catalogue, bug)?);
            }
            Ok(())
        }

        Command::New(args) => correct_protocols(catalogue, args.protocol.iter_mut()),
        Command::List(args) => {
            // `list bugs raft` is short for `list bugs --protocol raft`.
            args.protocol = args.protocol.take().or(args.of.clone());
            correct_protocols(catalogue, args.protocol.iter_mut())
        }
        _ => Ok(()),
    }
}

fn correct_protocols<'a>(
    catalogue: Catalogue,
    names: impl Iterator<Item = &'a mut String>,
) -> Result<(), String> {
    for name in names {
        *name = protocol(catalogue, name)?.name().to_owned();
    }
    Ok(())
}

/// The protocol with this name, in any spelling.
///
/// # Errors
///
/// If there is none; the message suggests others.
pub(crate) fn protocol(
    catalogue: Catalogue,
    name: &str,
) -> Result<&'static dyn DynProtocol, String> {
    let found = catalogue.get(name);
    let found = found.or_else(|| catalogue.iter().find(|entry| near::is_same(entry.name(), name)));
    found.ok_or_else(|| {
        let known: Vec<&str> = catalogue.iter().map(|entry| entry.name()).collect();
        let help = scenarios::library::left_out(name).filter(|_| host::page().is_some());
        let help = help.or_else(|| near::did_you_mean(name, known.iter().copied()));
        let help = help.unwrap_or_else(|| format!("the protocols are {}", known.join(", ")));
        format!("there is no protocol `{name}`; {help}")
    })
}

/// A bug that a command line names.
struct Bug {
    /// Its protocol, if the command line says it.
    protocol: Option<&'static str>,
    id: &'static str,
}

impl Bug {
    fn full(&self) -> String {
        match self.protocol {
            Some(protocol) => format!("{protocol}/{}", self.id),
            None => self.id.to_owned(),
        }
    }

    fn is_of(&self, entry: &dyn DynProtocol) -> bool {
        let known = if self.protocol.is_some() { entry.plantable_bugs() } else { entry.bugs() };
        self.protocol.is_none_or(|protocol| protocol == entry.name())
            && known.iter().any(|bug| bug.id == self.id)
    }
}

fn correct_subjects(catalogue: Catalogue, subjects: &mut Subjects) -> Result<(), String> {
    correct_protocols(catalogue, subjects.protocol.iter_mut())?;
    subjects.bug = correct_bugs(catalogue, &subjects.bug)?.iter().map(Bug::full).collect();
    Ok(())
}

/// Without a scenario, `--protocol raft` means the same as `raft`.
fn or_protocols(scenarios: &mut Vec<String>, subjects: &mut Subjects) {
    if scenarios.is_empty() {
        *scenarios = std::mem::take(&mut subjects.protocol);
    }
}

/// Corrects the spelling of each `MEASURE` or `MEASURE.STATISTIC`, and checks that it exists.
fn correct_measures(catalogue: Catalogue, measures: &mut [String]) -> Result<(), String> {
    for text in measures {
        *text = text.trim().to_lowercase();
        let all = with_own(&Vec::from_iter(
            catalogue.iter().flat_map(|protocol| protocol.info().measures.clone()),
        ));
        let (name, statistic) = match text.split_once('.') {
            Some((name, statistic)) => (name, Some(statistic)),
            None => (text.as_str(), None),
        };
        let Some(measure) = all.iter().find(|measure| measure.name == name) else {
            let help = near::did_you_mean(name, all.iter().map(|measure| measure.name));
            let help = help
                .unwrap_or_else(|| format!("`{} list measures` shows all", invocation::typed()));
            return Err(format!("there is no metric `{name}`; {help}"));
        };

        // Check the statistic. Only a measure with many values in a run has one.
        let Some(statistic) = statistic else { continue };
        if !measure.distribution {
            return Err(format!(
                "the metric `{name}` is a single number in each run, so it has no statistics; \
                 write `{name}`"
            ));
        }
        let known = Statistic::ALL.map(Statistic::name);
        if !known.contains(&statistic) {
            let known = known.join(", ");
            return Err(format!("there is no statistic `{statistic}`; use one of {known}"));
        }
    }
    Ok(())
}

fn correct_bugs(catalogue: Catalogue, bugs: &[String]) -> Result<Vec<Bug>, String> {
    bugs.iter().map(|bug| correct_bug(catalogue, bug.trim())).collect()
}

fn correct_bug(catalogue: Catalogue, text: &str) -> Result<Bug, String> {
    let (protocol, name) = match text.split_once('/') {
        Some((name, bug)) => (Some(protocol(catalogue, name)?), bug),
        None => (None, text),
    };
    let known: Vec<&'static str> = match protocol {
        Some(entry) => entry.plantable_bugs().iter().map(|bug| bug.id).collect(),
        None => catalogue.iter().flat_map(|entry| entry.bugs()).map(|bug| bug.id).collect(),
    };

    let exact = known.iter().find(|id| **id == name);
    let found = exact.or_else(|| known.iter().find(|id| near::is_same(id, name)));
    let protocol = protocol.map(|entry| entry.name());
    found.map(|id| Bug { protocol, id }).ok_or_else(|| {
        let missing = match protocol {
            Some(protocol) => format!("{protocol} has no bug `{name}`"),
            None => format!("there is no bug `{name}`"),
        };
        let all = || format!("`{} list bugs` shows all", invocation::typed());
        format!("{missing}; {}", near::did_you_mean(name, known).unwrap_or_else(all))
    })
}

/// The id of a bug, without its protocol.
pub(crate) fn id(bug: &str) -> String {
    bug.rsplit('/').next().unwrap_or(bug).to_owned()
}

/// Whether a bug can be planted in a protocol, or in the log below its service.
pub(crate) fn fits(catalogue: Catalogue, subject: &Subject, bug: &str) -> bool {
    let Some(entry) = catalogue.get(&subject.protocol) else { return false };
    let takes = |id: &str| entry.plant(&subject.options, id).is_some();
    let owner = bug.split_once('/').and_then(|(name, _)| catalogue.get(name));

    // Protocols can have a bug of the same name. One that runs the code of another takes most of its bugs.
    let shares_code = |owner: &dyn DynProtocol| {
        let all = owner.plantable_bugs();
        owner.name() == entry.name()
            || 4 * all.iter().filter(|bug| takes(bug.id)).count() >= 3 * all.len()
    };
    takes(&id(bug)) && owner.is_none_or(shares_code)
}

/// The ids of those bugs that fit.
pub(crate) fn bugs_of(catalogue: Catalogue, subject: &Subject, bugs: &[String]) -> Vec<String> {
    bugs.iter().filter(|bug| fits(catalogue, subject, bug)).map(|bug| id(bug)).collect()
}

/// The ids of the bugs.
///
/// # Errors
///
/// If one of them does not fit.
pub(crate) fn all_bugs_of(
    catalogue: Catalogue,
    subject: &Subject,
    bugs: &[String],
) -> Result<Vec<String>, String> {
    match bugs.iter().find(|bug| !fits(catalogue, subject, bug)) {
        Some(bug) => Err(format!("{} has no bug `{bug}`", subject.protocol)),
        None => Ok(bugs.iter().map(|bug| id(bug)).collect()),
    }
}

/// The protocols in which all of these bugs can be planted; each of them under one name, if possible.
fn with_bugs(catalogue: Catalogue, bugs: &[Bug]) -> Vec<String> {
    let has_all = |entry: &&'static dyn DynProtocol| bugs.iter().all(|bug| bug.is_of(*entry));
    let all: Vec<&str> = catalogue.iter().filter(has_all).map(|entry| entry.name()).collect();
    let first = all.iter().copied().filter(|name| !is_form(catalogue, name));
    let first: Vec<&str> = first.collect();
    let names = if first.is_empty() { all } else { first };
    names.into_iter().map(str::to_owned).collect()
}

/// Whether the catalogue has the protocol under a shorter name, too.
pub(crate) fn is_form(catalogue: Catalogue, name: &str) -> bool {
    let longer = |entry: &str| name.strip_prefix(entry).is_some_and(|rest| rest.starts_with('-'));
    catalogue.iter().any(|entry| longer(entry.name()))
}

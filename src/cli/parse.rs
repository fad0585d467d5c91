//! Reads the command line: help and errors use the name, the colours and the width that the user has.

#![allow(clippy::disallowed_methods)] // the command may look at its arguments

use crate::cli::args::{Cli, EXIT_CODES};
use crate::cli::{program, sources, terminal};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ColorChoice, CommandFactory as _, FromArgMatches as _};
use protocols::Catalogue;

/// The arguments of this program. The error is help, the version, or what is wrong, ready to be printed.
pub fn parse(catalogue: Catalogue) -> Result<Cli, clap::Error> {
    let words: Vec<String> =
        std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    program::start(early(&words, "--format").is_some_and(|format| format == "json"));
    let colour = match early(&words, "--color").or_else(|| early(&words, "--colour")) {
        Some("always") => ColorChoice::Always,
        Some("never") => ColorChoice::Never,
        _ => ColorChoice::Auto,
    };
    let mut command = command(catalogue).color(colour);
    let matches = command.try_get_matches_from_mut(std::env::args_os());
    let matches = matches.map_err(|error| with_run(error, &mut command))?;
    Cli::from_arg_matches(&matches).map_err(|error| error.format(&mut command))
}

/// The value of an option that must be known before the command line is read.
fn early<'a>(words: &'a [String], option: &str) -> Option<&'a str> {
    let words = words.iter().map(String::as_str).take_while(|word| *word != "--");
    let words: Vec<&str> = words.collect();
    let value = |at: usize| match words[at].strip_prefix(option)? {
        "" => words.get(at + 1).copied(),
        rest => rest.strip_prefix('='),
    };
    (0..words.len()).find_map(value)
}

/// Suggests `run` where the name of a scenario stands in the place of a command.
fn with_run(error: clap::Error, command: &mut clap::Command) -> clap::Error {
    match error.get(ContextKind::InvalidSubcommand) {
        Some(ContextValue::String(word)) if sources::is_known(word) => {
            let (program, word) = (program::typed(), program::quoted(word));
            let text = format!("`{word}` is a scenario; to run it: {program} run {word}");
            command.error(ErrorKind::InvalidSubcommand, text)
        }
        _ => error,
    }
}

/// All commands and options, with help for this program and its protocols.
pub fn command(catalogue: Catalogue) -> clap::Command {
    let first = match catalogue.get("raft") {
        Some(_) => "run raft/minority-leader",
        None => "new first.toml",
    };
    let files = "The file name `-` means standard input or standard output.";
    let start = format!("Start here:\n  {} {first}", program::typed());
    let after = format!("{EXIT_CODES}\n\n{files}\n\n{start}");
    with_hints(Cli::command()).after_help(after).term_width(terminal::width())
}

/// Lets the hints in help texts start with what the user types, and leaves out the values of the environment.
fn with_hints(mut command: clap::Command) -> clap::Command {
    if let Some(about) = command.get_about().map(ToString::to_string) {
        command = command.about(program::in_hints(&about));
    }
    let command = command.mut_args(|arg| {
        let arg = arg.hide_env_values(true);
        match arg.get_help().map(ToString::to_string) {
            Some(help) => arg.help(program::in_hints(&help)),
            None => arg,
        }
    });
    command.mut_subcommands(with_hints)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_are_known_before_help_is_printed() {
        let words = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
        assert_eq!(early(&words("run --color never x"), "--color"), Some("never"));
        assert_eq!(early(&words("--color=always"), "--color"), Some("always"));
        assert_eq!(early(&words("run x -- --color never"), "--color"), None);
        assert_eq!(early(&words("run --color"), "--color"), None);
    }
}

//! The files that a command reads.

use crate::cli::args::{Cli, Command};
use crate::cli::failures::failure_file::failure_file;
use crate::cli::{commands, files};
use runner::failure::{Failure, LARGEST};
use scenarios::format::text_of;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The files of a command, by their canonical paths.
#[derive(Default)]
pub(crate) struct Inputs {
    /// Those that the command line names.
    named: BTreeSet<PathBuf>,
    /// Those of them that can name further files: scenarios, failures and compose files.
    texts: Vec<PathBuf>,
    /// The values of `--set`, and the arguments of a program.
    words: Vec<String>,
}

impl Inputs {
    /// Collects the files that a command line names, and the texts that may mention further files.
    pub(crate) fn of(cli: &Cli) -> Inputs {
        let mut inputs = Inputs::default();
        inputs.add("/dev/stdin");
        for path in &cli.allow {
            inputs.add(path);
        }
        if let Some(settings) = cli.command.settings() {
            inputs.words.extend(settings.set.iter().map(|setting| setting.text.clone()));
        }

        // An operand can mean a failure file, a path, or a scenario without its variant or ending. Take the first that
        // exists.
        for what in cli.command.operands() {
            let failure = match &cli.command {
                Command::Replay(args) => failure_file(&what, &args.failures.folder),
                Command::Shrink(args) => failure_file(&what, &args.failures.folder),
                _ => Ok(None),
            };
            let file = what.rsplit_once('@').map_or(&*what, |(file, _)| file);
            let names = [what.clone(), file.to_owned(), format!("{file}.toml")].map(PathBuf::from);
            let mut meanings = failure.unwrap_or_default().into_iter().chain(names);
            if let Some(path) = meanings.find(|path| path.is_file()) {
                inputs.add(&path);
                inputs.texts.push(path);
            }
        }

        // The operands of these commands are not scenarios, so their text names no other files.
        match &cli.command {
            Command::Check(args) => {
                inputs.texts.clear();
                for path in &commands::histories_in(&args.files) {
                    inputs.add(path);
                }
            }
            Command::Merge(_) => inputs.texts.clear(),
            #[cfg(feature = "programs")]
            Command::Test(args) => {
                inputs.texts.clear();
                inputs.words.extend(args.arguments().into_iter().chain([args.bin.clone()]));
            }
            _ => {}
        }
        inputs
    }

    fn add(&mut self, path: impl AsRef<Path>) {
        self.named.extend(path.as_ref().canonicalize());
    }

    /// Whether the command line names this file.
    pub(crate) fn has(&self, file: &Path) -> bool {
        self.named.contains(file)
    }

    /// Whether it names a file whose path differs from this one only in its numbers.
    pub(crate) fn has_sibling(&self, file: &Path) -> bool {
        let pattern = |path: &Path| {
            let mut letters =
                Vec::from_iter(path.to_string_lossy().replace(char::is_numeric, "*").chars());
            letters.dedup_by(|letter, previous| (*letter, *previous) == ('*', '*'));
            letters
        };
        self.named.iter().any(|other| pattern(other) == pattern(file))
    }

    /// Whether a scenario or its compose file names this file, or a folder around it. Any word counts, because a path
    /// can stand in a command for the shell.
    pub(crate) fn mention(&self, file: &Path) -> bool {
        let mut paths = paths_in(&self.words.join("\n"), Path::new(""));
        for text in &self.texts {
            paths.extend(paths_in(&read(text), Path::new("")));
        }
        let is_compose =
            |path: &&PathBuf| path.is_file() && super::Content::of(path) == super::Content::Compose;
        for compose in paths.clone().iter().filter(is_compose) {
            paths
                .extend(paths_in(&(read(compose) + "\n.env"), compose.parent().unwrap_or(compose)));
        }
        // The whole project is no input, and `/tmp` in a scenario is a folder of the simulated machine.
        let here = Path::new(".").canonicalize().unwrap_or_default();
        paths.iter().any(|path| {
            path == file || file.starts_with(path) && path.starts_with(&here) && *path != here
        })
    }
}

/// The text of a file, or the scenario of a failure.
fn read(path: &Path) -> String {
    let bytes = files::read_whole(path, LARGEST).unwrap_or_default();
    Failure::read(&bytes).map_or_else(|_| text_of(&bytes).into_owned(), |failure| failure.scenario)
}

/// The existing files and folders that the words and the quoted parts of a text name.
fn paths_in(text: &str, folder: &Path) -> BTreeSet<PathBuf> {
    let mut words = BTreeSet::new();
    let is_prose = |line: &&str| {
        ["#", "title", "claim"].iter().any(|start| line.trim_start().starts_with(start))
    };
    for line in text.lines().filter(|line| !is_prose(line)) {
        words.extend(line.split(['"', '\'']));
        words.extend(line.split(|c: char| c.is_whitespace() || "\"'=:,;<>[]{}()".contains(c)));
    }
    words
        .into_iter()
        .filter(|word| !word.is_empty())
        .flat_map(|word| folder.join(word).canonicalize())
        .collect()
}

//! Decides, for all commands and before any run, whether an output can be written, and may replace a file.

mod content;
mod inputs;

use crate::cli::args::{Cli, Command, Export};
use crate::cli::files::is_standard;
use crate::failures::file::check_folder;
use clap::ArgMatches;
use clap::parser::ValueSource;
pub(crate) use content::Content;
use inputs::Inputs;
use std::path::{Path, PathBuf};

/// A file or a folder that an option names, and that the command writes.
#[derive(Clone)]
pub(crate) struct Output {
    /// The option, without its dashes.
    pub option: &'static str,
    pub path: PathBuf,
    /// What is written. None for a folder.
    content: Option<Content>,
}

/// What a command writes, and what it reads.
pub(crate) struct Outputs {
    all: Vec<Output>,
    inputs: Inputs,
    /// Whether the command saves its failures to a folder that the user has named.
    needs_failures: bool,
}

impl Outputs {
    /// Collects the paths that a command writes. `typed` has its options, which are found by name, so that a command
    /// that gains one is covered.
    pub(crate) fn of(cli: &Cli, typed: &ArgMatches) -> Outputs {
        let result = match cli.command {
            Command::Shrink(_) => Content::ShrunkFile,
            Command::Merge(_) => Content::Share,
            _ => Content::Report,
        };

        // Each of these options takes one path. Those without a content name a folder.
        let options = [
            ("junit", Some(Content::Junit)),
            ("report", Some(Content::Report)),
            ("trace", Some(Content::Report)),
            ("measures", Some(Content::Report)),
            ("output", Some(result)),
            ("json", Some(Content::Share)),
            ("save", Some(Content::SavedTest)),
            ("failures", None),
            ("corpus", None),
            ("dump", None),
        ];
        let mut all = Vec::new();
        for (option, content) in options {
            if let Ok(Some(path)) = typed.try_get_one::<PathBuf>(option) {
                all.push(Output { option, path: path.clone(), content });
            }
        }

        // Add each `--export`, which can be repeated.
        if let Ok(Some(exports)) = typed.try_get_many("export") {
            for Export { form, path } in exports {
                let content = if form.starts_with("jepsen") {
                    Content::ExportedHistory
                } else {
                    Content::Report
                };
                all.push(Output { option: "export", path: path.clone(), content: Some(content) });
            }
        }

        // Look for the inputs only if an output could replace one.
        let writes_files =
            all.iter().any(|output| output.content.is_some() || output.path.is_file());
        let inputs = if writes_files { Inputs::of(cli) } else { Inputs::default() };

        // A run that passes needs no folder of failures, so the default one may be read-only.
        let reads_failures =
            matches!(cli.command, Command::Replay(_) | Command::Shrink(_) | Command::Play(_));
        let is_named = all.iter().any(|output| output.option == "failures")
            && typed.value_source("failures") != Some(ValueSource::DefaultValue);
        Outputs { all, inputs, needs_failures: is_named && !reads_failures }
    }

    /// The output of an option.
    pub(crate) fn get(&self, option: &str) -> Option<&Output> {
        self.all.iter().find(|output| output.option == option)
    }

    fn files(&self) -> impl Iterator<Item = &Output> {
        self.all.iter().filter(|output| output.content.is_some())
    }

    /// How many files go to standard output.
    pub(crate) fn standard(&self) -> usize {
        self.files().filter(|output| is_standard(&output.path)).count()
    }

    /// Checks that no output destroys an input, or another output.
    pub(crate) fn check(&self) -> Result<(), String> {
        if self.standard() > 1 {
            return Err("only one output can go to standard output (`-`)".into());
        }
        self.all.iter().try_for_each(|output| self.check_one(output))?;

        let files = Vec::from_iter(self.files().filter(|output| !is_stream(&output.path)));
        for (index, output) in files.iter().enumerate() {
            if let Some(earlier) = files[..index]
                .iter()
                .find(|earlier| resolved(&earlier.path) == resolved(&output.path))
            {
                let first = earlier.option;
                let second = output.option;
                let path = output.path.display();
                return Err(format!(
                    "--{first} and --{second} both write {path}; name a file for each"
                ));
            }
        }
        Ok(())
    }

    /// Checks the files of these options under the names that a command makes from them.
    pub(crate) fn check_renamed(
        &self,
        options: &[&str],
        name: &dyn Fn(&Path) -> PathBuf,
    ) -> Result<(), String> {
        let mut renamed = self.all.iter().filter(|output| options.contains(&output.option));
        renamed.try_for_each(|output| {
            self.check_one(&Output { path: name(&output.path), ..output.clone() })
        })
    }

    /// Checks that an output destroys no input, and can be written.
    pub(crate) fn check_one(&self, output: &Output) -> Result<(), String> {
        self.check_overwriting(output)?;

        let Output { option, path, content } = output;
        if is_stream(path) || *option == "failures" && !self.needs_failures {
            return Ok(());
        }
        let result = match content {
            None => check_folder(path),
            // `shrink` also takes a directory.
            Some(Content::ShrunkFile) if path.is_dir() => check_folder(path),
            _ if path.is_dir() => Err("it is a directory".to_owned()),
            _ if path.is_symlink() => check_folder(resolved(path).parent().unwrap_or(path)),
            _ => check_folder(path.parent().unwrap_or(path)),
        };
        result.map_err(|why| {
            format!("cannot write {}: {why}; give --{option} another path", path.display())
        })
    }

    fn check_overwriting(&self, Output { option, path, content }: &Output) -> Result<(), String> {
        let file = &resolved(path);
        if is_stream(path) || !file.is_file() {
            return Ok(());
        }

        // Look for a reason to keep the file. An earlier output of the same kind may be replaced.
        let old = Content::of(file);
        let reason = match old.to_keep() {
            _ if self.inputs.has(file) => "which this command reads".to_owned(),
            Some(name) if Some(old) != *content => format!("which is {name}"),
            // With `merge -o part-*.json`, the shell makes the first shard the output.
            Some(_) if old == Content::Share && self.inputs.has_sibling(file) => {
                "which is named like the other shards".to_owned()
            }
            None if old == Content::Unknown && self.inputs.mention(file) => {
                "which the scenario or its program uses".to_owned()
            }
            _ => return Ok(()),
        };

        let path = path.display();
        Err(match content {
            Some(_) => format!(
                "--{option} would overwrite {path}, {reason}; give --{option} another file name"
            ),
            None => format!(
                "--{option} needs a directory, but got {path}, {reason}; give --{option} the name of a directory"
            ),
        })
    }
}

/// Whether a path is standard output, a pipe or a device. What is written there cannot be replaced.
pub(crate) fn is_stream(path: &Path) -> bool {
    is_standard(path)
        || ["/dev/stderr", "/dev/fd", "/proc/self/fd"].iter().any(|start| path.starts_with(start))
        || path.exists() && !path.is_file() && !path.is_dir()
}

/// One name for all paths that lead to the same file. The file and its folders need not exist yet.
fn resolved(path: &Path) -> PathBuf {
    let mut whole = PathBuf::new();
    for part in std::path::absolute(path).unwrap_or_default().components() {
        if part == std::path::Component::ParentDir {
            whole.pop();
        } else {
            whole.push(part);
            whole = whole.canonicalize().unwrap_or(whole);
        }
    }
    whole
}

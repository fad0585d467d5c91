//! The state of reading one project: its files, its errors and notes, and its limits.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

use super::node::{Location, Node, Value};
use super::{Project, Service, scalars};

/// The deepest nesting of values, variables, `extends` and `include`.
pub(super) const DEPTH: usize = 32;
const FILE_BYTES: u64 = 1 << 20;
const SHOWN_ERRORS: usize = 50;

/// Counts all copies, because a few aliases or variables can expand to gigabytes.
#[derive(Default)]
pub(super) struct Budget(usize);

impl Budget {
    pub(super) fn charge(&mut self, bytes: usize) -> Result<(), String> {
        self.0 += bytes;
        if self.0 <= 32 << 20 {
            return Ok(());
        }
        Err("the project expands beyond the limit of 32 MiB. Use fewer aliases, variables and files".into())
    }
}

#[derive(Default)]
pub(super) struct Reader {
    /// The folder of the first file. Messages show paths relative to it.
    pub(super) folder: PathBuf,
    pub(super) budget: Budget,
    pub(super) ignored: Vec<String>,
    /// For each text with a variable, by its place and its value: how the file has it.
    pub(super) written: BTreeMap<(Location, String), String>,
    /// Where a file of variables has last set `COMPOSE_FILE`.
    pub(super) list_location: Option<Location>,
    pub(super) files: Vec<PathBuf>,
    /// The names and values of the files of variables and of the secrets that were read.
    pub(super) secrets: Vec<(String, String)>,
    /// Whether it is expanding a value of such a file.
    pub(super) is_in_variables: bool,
    errors: Vec<(Location, String)>,
    notes: Vec<(Location, String)>,
}

impl Reader {
    pub(super) fn error(&mut self, node: &Node, message: &str) {
        self.errors.push((node.location.clone(), message.to_owned()));
    }

    /// Reports what a simulation cannot do, with the ways around it.
    pub(super) fn refuse(&mut self, node: &Node, service: &str, cause: &str, fix: &str) {
        let message = format!(
            "service `{service}`: {cause}. {fix} in an override file (`server.compose = [\"{}\", \"test.yaml\"]`), \
             or leave the service out (`server.without = \"{service}\"`)",
            self.shown(&self.files[0])
        );
        self.error(node, &message);
    }

    pub(super) fn note(&mut self, location: &Location, message: String) {
        if self.notes.len() < 1000 && !self.notes.iter().any(|(_, known)| *known == message) {
            self.notes.push((location.clone(), message));
        }
    }

    pub(super) fn shown(&self, path: &Path) -> Rc<str> {
        path.strip_prefix(&self.folder).unwrap_or(path).to_string_lossy().into()
    }

    /// The text of a file, with `\n` as its line end.
    pub(super) fn file(&mut self, path: &Path) -> Result<String, String> {
        let failed = |cause: &str| format!("cannot read {}: {cause}", path.display());
        if path == Path::new("/dev/null") {
            return Ok(String::new());
        }
        if path.exists() && !path.is_file() {
            return Err(failed("it is not a regular file. Write the path of a file"));
        }

        let mut bytes = Vec::new();
        std::fs::File::open(path)
            .and_then(|file| file.take(FILE_BYTES + 1).read_to_end(&mut bytes))
            .map_err(|error| failed(&format!("{error}. Create the file, or correct the path")))?;
        if bytes.len() as u64 > FILE_BYTES {
            return Err(failed("it exceeds the limit of 1 MiB. Split it into several files"));
        }

        self.budget.charge(bytes.len().max(4096)).map_err(|error| failed(&error))?;
        if !self.files.iter().any(|known| known == path) {
            self.files.push(path.to_owned());
        }

        let text = results::text::decode(&bytes).map_err(|wrong| failed(&wrong.to_string()))?;
        if text.contains('\0') {
            return Err(failed("it contains zero bytes. Write the path of a text file"));
        }
        Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
    }

    /// Reports the errors that are stored in a tree.
    pub(super) fn report_invalid(&mut self, node: &Node) {
        match &node.value {
            Value::Invalid(error) => self.error(node, error),
            Value::List(items) => items.iter().for_each(|item| self.report_invalid(item)),
            _ => node.entries().iter().for_each(|(_, value)| self.report_invalid(value)),
        }
    }

    /// Reports that a value has the wrong form, or the error that it stores.
    pub(super) fn expected(&mut self, node: &Node, key: &str, form: &str) {
        let found = match &node.value {
            Value::Invalid(error) => return self.error(node, error),
            Value::Text(text) if !text.is_empty() => {
                // The value of a variable may be a secret.
                let text = self.written.get(&(node.location.clone(), text.clone())).unwrap_or(text);
                &format!("`{}`", text.replace('\n', "\\n"))
            }
            Value::Text(_) | Value::Null => "empty",
            Value::List(_) => "a list",
            Value::Map(_) => "a mapping",
        };
        self.error(node, &format!("`{key}` cannot be {found}. Write {form}"));
    }

    /// The scalar at a path. `form` describes what `parse` accepts.
    pub(super) fn parse<T>(
        &mut self,
        map: &Node,
        path: &str,
        form: &str,
        parse: fn(&str) -> Option<T>,
    ) -> Option<T> {
        let node = map.get(path)?;
        let value = node.text().and_then(parse);
        if value.is_none() {
            self.expected(node, path, form);
        }
        value
    }

    /// The text at a path, unless it is empty.
    pub(super) fn text(&mut self, map: &Node, path: &str) -> Option<String> {
        self.parse(map, path, "a single value", |text| Some(text.to_owned()))
            .filter(|text| !text.is_empty())
    }

    pub(super) fn flag(&mut self, map: &Node, path: &str) -> Option<bool> {
        self.parse(map, path, "`true` or `false`", scalars::flag)
    }

    pub(super) fn texts(&mut self, map: &Node, path: &str) -> Vec<String> {
        let mut texts = Vec::new();
        for item in map.items_at(path) {
            match item.text() {
                Some(text) => texts.push(text.to_owned()),
                None => self.expected(item, path, "a list of values in quotes"),
            }
        }
        texts
    }

    /// Returns the project, or the errors that were found. Errors and notes are sorted by their places.
    pub(super) fn finish(
        mut self,
        name: String,
        services: Vec<Service>,
    ) -> Result<Project, String> {
        let lines = |mut list: Vec<(Location, String)>| {
            list.sort();
            list.dedup();
            Vec::from_iter(
                list.iter().map(|(location, message)| one_line(&format!("{location}: {message}"))),
            )
        };

        // Any error fails the project. Only the first ones are shown.
        let mut errors = lines(self.errors);
        if errors.len() > SHOWN_ERRORS {
            let more = errors.split_off(SHOWN_ERRORS).len();
            errors.push(format!("and {more} more"));
        }
        if !errors.is_empty() {
            return Err(errors.join("\n"));
        }

        // Reports must name services and images, so a value such as `postgres` or the tag of an image is no secret.
        self.secrets.retain(|(_, value)| {
            !services.iter().any(|it| it.name.contains(value) || it.image.contains(value))
        });

        self.ignored.sort();
        self.ignored.dedup();
        Ok(Project {
            name,
            files: self.files,
            services,
            ignored: self.ignored,
            notes: lines(self.notes),
            secrets: self.secrets,
        })
    }
}

/// Messages quote keys and values, which can contain line ends.
pub(super) fn one_line(message: &str) -> String {
    message.replace('\n', "\\n").replace('\r', "\\r")
}

/// A path of the host without `.` and `..`. It does not have to exist.
pub(super) fn tidy(path: &Path) -> PathBuf {
    let mut tidy = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            tidy.pop();
        } else {
            tidy.push(part);
        }
    }
    tidy
}

//! Decides which compose files form a project: the named ones, the override file, and those of `COMPOSE_FILE`.

use std::path::{Path, PathBuf};

use super::node::Location;
use super::reader::{Reader, tidy};
use super::variables::Variables;

pub(super) const LIST: &str = "COMPOSE_FILE";
/// This many files exceed the budget of the reader, so the rest of a longer list does not matter.
const MAX: usize = 10_000;

/// Returns the files of a project. A single file with a default name stands for Docker Compose without `-f`, so it can
/// bring more files.
pub(super) fn select(
    reader: &mut Reader,
    mut named: Vec<PathBuf>,
    variables: &Variables,
) -> Result<Vec<PathBuf>, String> {
    // Docker Compose adds the override file if there is one.
    let first = named[0].clone();
    let is_default = named.len() == 1 && default_names(&first, ".").contains(&first);
    if is_default {
        named.extend(default_names(&first, ".override.").into_iter().find(|path| path.is_file()));
    }

    // Read the list in `COMPOSE_FILE`. It changes nothing if the user has named these files anyway.
    let value = |name| variables.get(name).map(String::as_str).filter(|value| !value.is_empty());
    let Some(list) = value(LIST) else { return Ok(named) };
    let listed = list.split(value("COMPOSE_PATH_SEPARATOR").unwrap_or(":"));
    let listed = Vec::from_iter(listed.take(MAX).map(|file| tidy(&reader.folder.join(file))));
    if named.starts_with(&listed) && !is_default {
        return Ok(named);
    }

    // Use the list only without `-f`, and only if it starts with the named file.
    let location =
        reader.list_location.clone().unwrap_or(Location { file: reader.shown(&first), line: 1 });
    if !is_default || listed[0] != first {
        let note = format!(
            "`{LIST}` is ignored, as with `docker compose -f`. To use its files, list them in `server.compose`"
        );
        reader.note(&location, note);
        return Ok(named);
    }

    if let Some(path) = listed[1..].iter().find(|path| !path.is_file()) {
        return Err(format!(
            "{location}: `{LIST}` names `{}`, which is not a file. Create the file, or correct the list",
            reader.shown(path)
        ));
    }
    Ok(listed)
}

fn default_names(beside: &Path, infix: &str) -> [PathBuf; 4] {
    ["compose.yml", "compose.yaml", "docker-compose.yml", "docker-compose.yaml"]
        .map(|name| beside.with_file_name(name.replace('.', infix)))
}

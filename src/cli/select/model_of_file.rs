//! `mine.toml+bully`: a shipped protocol in the scenario of a file.

use super::scenario_files::{Source, read};
use crate::cli::error::Error;
use protocols::{Catalogue, Entry};

pub fn source(catalogue: Catalogue, file: &Source, entry: &dyn Entry) -> Result<Source, Error> {
    let name = format!("{}+{}", file.name, entry.name());
    let Some(text) = scenarios::format::with_model(&file.text, &file.scenario, entry) else {
        return Err(format!(
            "{name} needs a file of servers or of a model, without variants; write a second file"
        )
        .into());
    };
    read(catalogue, &name, text.as_bytes()).map_err(|why| {
        let (file, model) = (&file.name, entry.name());
        format!("{file} does not fit {model}; remove these parts, or write a second file\n\n{why}")
            .into()
    })
}

//! `schema`: prints the JSON Schema of a file format or of JSON output.

use crate::cli::app::{App, Exit};
use crate::cli::args::{Schema, Schemas};

/// Prints a JSON Schema.
pub(crate) fn run(app: &App, args: &Schema) -> Exit {
    let schema = match args.what {
        Schemas::Scenario => Some(scenarios::format::schema(&app.catalogue)),
        Schemas::Failure => Some(runner::failure::schema()),
        Schemas::Run => reports::json::schema("run"),
        Schemas::Outcome => reports::json::schema("outcome"),
        Schemas::Known => reports::json::schema("known"),
        Schemas::Between => reports::json::schema("between"),
        Schemas::Compared => reports::json::schema("compared"),
        Schemas::Matrix => reports::json::schema("matrix"),
        Schemas::Measures => reports::json::schema("measures"),
        Schemas::Mutants => reports::json::schema("mutants"),
        Schemas::Trace => reports::json::schema("trace"),
        Schemas::History => serde_json::from_str(histories::read::SCHEMA).ok(),
        Schemas::Explore => Some(schemars::schema_for!(runner::explore::Exploration).to_value()),
        Schemas::Check => reports::json::schema("check"),
    };

    match schema.map(|schema| serde_json::to_string_pretty(&schema)) {
        Some(Ok(text)) => {
            app.say(&text);
            Exit::Held
        }
        _ => app.complain("this format has no schema"),
    }
}

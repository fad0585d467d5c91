//! `mine.toml+bully`: a built-in protocol in the scenario of a file.

use super::scenario_files::{self, Source, read};
use crate::cli::error::Error;
use crate::cli::output::terminal;
use protocols::{Catalogue, DynProtocol};

pub(crate) fn source(
    catalogue: Catalogue,
    file: &Source,
    protocol: &dyn DynProtocol,
) -> Result<Source, Error> {
    let name = format!("{}+{}", file.name, protocol.name());
    let Some(text) = scenarios::format::with_model(&file.text, &file.scenario, protocol, catalogue)
    else {
        return Err(format!(
            "{name} works only if the file has no variants and runs no Maelstrom nodes; copy one \
             variant into a file of its own, or add a variant with `protocol = \"{}\"`",
            protocol.name()
        )
        .into());
    };
    read(catalogue, &name, text.as_bytes()).map_err(|why| {
        let file = &file.name;
        let model = protocol.name();
        format!(
            "{model} cannot run {file}; remove the parts below, or write a second scenario \
             file\n\n\
             {why}"
        )
        .into()
    })
}

/// The name of the file's scenario, and then of the file with each model. Each runs in the form that fits the others.
pub(crate) fn fitting(
    catalogue: Catalogue,
    file: &str,
    models: &[&'static dyn DynProtocol],
) -> Vec<String> {
    let with = |model: &&dyn DynProtocol| format!("{file}+{}", model.name());
    let Some((typed, forms)) = forms(catalogue, file, models) else {
        return [file.to_owned()].into_iter().chain(models.iter().map(with)).collect();
    };

    for (entry, form) in typed.iter().zip(&forms) {
        if entry.name() != form.name() {
            terminal::note(&format!(
                "{} runs as its variant {}, which is comparable with the others",
                entry.name(),
                form.name()
            ));
        }
    }

    let mut names = Vec::from_iter(forms.iter().map(with));
    if forms[0].name() == typed[0].name() {
        names[0] = file.to_owned();
    }
    names
}

type Protocols = Vec<&'static dyn DynProtocol>;

/// The protocol of the file with the models, and their fitting forms. None if the file does not allow these.
fn forms(
    catalogue: Catalogue,
    file: &str,
    models: &[&'static dyn DynProtocol],
) -> Option<(Protocols, Protocols)> {
    models.first()?;
    let file = scenario_files::find(catalogue, file).ok()?;
    let own = catalogue.get(&file.scenario.subjects.first()?.protocol)?;
    let typed = [&[own], models].concat();
    let forms = scenario_files::forms(catalogue, &typed);

    for (entry, form) in typed.iter().zip(&forms) {
        let is_typed = typed.iter().any(|other| other.name() == form.name());
        if entry.name() != form.name() && (is_typed || source(catalogue, &file, *form).is_err()) {
            return None;
        }
    }

    // In another form, a file would lose its further protocols and its planted bugs.
    let is_plain =
        matches!(&file.scenario.subjects[..], [only] if !own.has_planted_bug(&only.options));
    (forms[0].name() == own.name() || is_plain).then_some((typed, forms))
}

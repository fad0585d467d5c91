//! Finds scenarios: files, built-in ones, and standard input.

use crate::cli::error::Error;
use crate::cli::output::{invocation, terminal};
use crate::cli::runs::user_programs;
use crate::cli::select::{overrides, protocol_names};
use crate::cli::{files, host};
use crate::storage;
use protocols::{Catalogue, DynProtocol};
use scenarios::format::{self, Scenario, limits, other_name};
use scenarios::library::{self, BuiltIn, LIBRARY};
use scenarios::near;
use sim_core::text::decode;
use std::path::Path;

/// A scenario and the text that it was read from.
pub(crate) struct Source {
    /// The name of a built-in scenario, or the path; without the variant.
    pub name: String,
    /// The complete file.
    pub text: String,
    /// The scenario; only one variant of it, if only that was asked for.
    pub scenario: Scenario,
}

/// Reads the scenario with this path, or the built-in one with this name. `-` is standard input. `raft,pbft` is the
/// scenario of their family with these protocols.
///
/// # Errors
///
/// All problems of the scenario.
pub(crate) fn find(catalogue: Catalogue, what: &str) -> Result<Source, Error> {
    // A file comes before a built-in scenario of the same name, and that comes before a directory.
    let path = Path::new(what);
    let is_file = || storage::exists(path) && !storage::is_dir(path);
    if files::is_standard(path) || is_file() {
        return read_file(catalogue, what);
    }
    if let Some(built_in) = built_in(what) {
        return read(catalogue, built_in.name, built_in.text.as_bytes());
    }
    if storage::is_dir(path) {
        let files = invocation::quoted(what.trim_end_matches('/'));
        let program = invocation::typed();
        return Err(format!(
            "{what} is a directory; name its scenarios: {program} run {files}/*.toml"
        )
        .into());
    }

    // A file of servers with this suffix has one variant for each class of faults.
    if let Some(file) = what.strip_suffix(super::classes_of_faults::SUFFIX)
        && storage::is_file(file)
    {
        return super::classes_of_faults::source(catalogue, &read_file(catalogue, file)?)
            .ok_or_else(|| {
                format!(
                    "{what} works only if the file runs unmodified programs and has no variants"
                )
            })?;
    }

    // `FILE+PROTOCOL` runs a built-in protocol in the scenario of a file.
    if let Some((file, model)) = what.rsplit_once('+')
        && storage::is_file(file)
        && !model.contains('@')
    {
        return super::model_of_file::source(
            catalogue,
            &read_file(catalogue, file)?,
            protocol_names::protocol(catalogue, model)?,
        );
    }

    // `NAME@VARIANT` is one variant, and `NAME` can lack its ending.
    if let Some((file, variant)) = what.rsplit_once('@') {
        return variant_of(catalogue, file, variant);
    }
    let with_ending = format!("{what}.toml");
    if storage::is_file(&with_ending) {
        return read_file(catalogue, &with_ending);
    }

    // A list of protocols means their comparison. After `survival/`, it means their matrix of faults.
    if let Some(protocols) = protocols(catalogue, what).filter(|all| all.len() > 1) {
        return family(catalogue, &protocols);
    }
    if let Some(list) = what.strip_prefix("survival/")
        && let Some(protocols) = protocols(catalogue, list)
        && !protocols.is_empty()
    {
        return survival(catalogue, &protocols);
    }

    Err(unknown(catalogue, what).into())
}

/// The scenario that an argument names, with the changes of `--set`.
pub(crate) fn named(catalogue: Catalogue, what: &str) -> Result<Source, Error> {
    overrides::apply(catalogue, find(catalogue, what)?)
}

/// The protocol with this name, unless a file has it. A built-in scenario's short name hides only a built-in protocol,
/// because users cannot know all these names when they name their own.
pub(crate) fn only_protocol(catalogue: Catalogue, what: &str) -> Option<&'static dyn DynProtocol> {
    let is_file = [what, &format!("{what}.toml")].iter().any(storage::is_file);
    let protocol = protocol_names::protocol(catalogue, what).ok()?;
    let is_scenario = protocol.info().is_built_in && built_in(what).is_some();
    (!is_file && !is_scenario && !user_programs::needs_path(protocol)).then_some(protocol)
}

/// Like [`named`]. A protocol stands for a scenario with random faults of the kinds that it tolerates.
pub(crate) fn or_protocol(catalogue: Catalogue, what: &str) -> Result<Source, Error> {
    let Some(protocol) = only_protocol(catalogue, what) else { return named(catalogue, what) };
    let name = format!("{}/soak", protocol.name());
    let soak =
        library::named(&name).or(LIBRARY.iter().find(|built_in| built_in.name.starts_with(&name)));
    let source = match soak
        .or(library::swarms(protocol.name()).next())
        .filter(|_| protocol.info().is_built_in)
    {
        Some(built_in) => read(catalogue, built_in.name, built_in.text.as_bytes())?,
        None => {
            read(catalogue, protocol.name(), scenarios::default_swarm::text(protocol).as_bytes())?
        }
    };
    say_choice(
        protocol,
        if source.name == protocol.name() {
            "a swarm test, with random faults and settings"
        } else {
            &source.name
        },
    );
    overrides::apply(catalogue, source)
}

/// Says which scenarios stand for a protocol.
pub(crate) fn say_choice(protocol: &dyn DynProtocol, chosen: &str) {
    let program = invocation::typed();
    let name = protocol.name();
    terminal::note(&format!(
        "Using {chosen}, the default scenario of {name}. To see the others: {program} \
         list scenarios --protocol {name}"
    ));
}

/// The scenario that compares these protocols, or the forms of them that have one service.
fn family(catalogue: Catalogue, typed: &[&'static dyn DynProtocol]) -> Result<Source, Error> {
    let protocols = comparable(catalogue, typed)?;
    let names: Vec<&str> = protocols.iter().map(|entry| entry.name()).collect();

    let chosen = library::choose_scenario(catalogue, &protocols);
    if let Some(note) = &chosen.note {
        terminal::note(note);
    }
    let mut source = read(catalogue, &names.join(","), chosen.text.as_bytes())?;

    for (entry, form) in typed
        .iter()
        .zip(forms(catalogue, typed))
        .filter(|(entry, _)| !names.contains(&entry.name()))
    {
        let change = format!("{} runs as its variant {}", entry.name(), form.name());
        terminal::note(&format!("{change}, which is comparable with the others"));
        // Files and pages show the title.
        source.scenario.title += &format!("; {change}");
    }
    Ok(source)
}

/// The survival matrix of these protocols. Its name is like `survival/raft,pbft`.
pub(crate) fn survival(
    catalogue: Catalogue,
    protocols: &[&dyn DynProtocol],
) -> Result<Source, Error> {
    let names = Vec::from_iter(protocols.iter().map(|entry| entry.name()));
    read(
        catalogue,
        &format!("survival/{}", names.join(",")),
        library::survival_scenario(&names).as_bytes(),
    )
}

/// The protocols of a list such as `raft,pbft`, each once. None if it has another name.
pub(crate) fn protocols(catalogue: Catalogue, list: &str) -> Option<Vec<&'static dyn DynProtocol>> {
    let mut all: Vec<&dyn DynProtocol> = Vec::new();
    for name in list.split(',').filter(|name| !name.is_empty()) {
        let entry = protocol_names::protocol(catalogue, name).ok()?;
        if all.iter().all(|known| known.name() != entry.name()) {
            all.push(entry);
        }
    }
    Some(all)
}

/// Each protocol in the form that fits all others, or else in the one that fits an election among them.
pub(crate) fn forms(
    catalogue: Catalogue,
    protocols: &[&'static dyn DynProtocol],
) -> Vec<&'static dyn DynProtocol> {
    let election = protocols.iter().find(|protocol| protocol.info().loads == ["who-leads"]);
    let form = |protocol| Some(library::fitting_forms(catalogue, &[*election?, protocol])?[1]);
    library::fitting_forms(catalogue, protocols).unwrap_or_else(|| {
        protocols.iter().map(|protocol| form(*protocol).unwrap_or(*protocol)).collect()
    })
}

/// These protocols in the forms that fit each other.
///
/// # Errors
///
/// If there is only one: with which others it can be compared.
pub(crate) fn comparable(
    catalogue: Catalogue,
    protocols: &[&'static dyn DynProtocol],
) -> Result<Vec<&'static dyn DynProtocol>, String> {
    // Take each form once. If only one is left, keep the protocols as they were named.
    let mut all: Vec<&dyn DynProtocol> = Vec::new();
    for form in forms(catalogue, protocols) {
        if all.iter().all(|known| known.name() != form.name()) {
            all.push(form);
        }
    }
    if protocols.len() > 1 {
        return Ok(if all.len() > 1 { all } else { protocols.to_vec() });
    }

    // One protocol is not enough. The error names the protocols that it can be compared with.
    let mut problem = "a comparison needs at least two protocols".to_owned();
    for entry in protocols {
        problem += &advice_on_peers(catalogue, *entry);
    }
    Err(problem)
}

/// A line that names the protocols with which this one can be compared.
fn advice_on_peers(catalogue: Catalogue, protocol: &'static dyn DynProtocol) -> String {
    let name = protocol.name();
    let peers = catalogue.iter().filter(|peer| {
        library::fitting_forms(catalogue, &[protocol, *peer]).is_some_and(|forms| {
            forms[0].name() != forms[1].name() && forms[1].name() == peer.name()
        }) && peer.name() != name
    });
    let peers: Vec<String> = peers.map(|peer| peer.name().to_owned()).collect();

    if peers.is_empty() {
        let list = format!("{} list scenarios --protocol", invocation::typed());
        format!(
            "\n  no other protocol offers the service of {name}; compare its variants: {list} \
             {name}"
        )
    } else {
        format!("\n  {name} can be compared with {}", reports::words::join(&peers))
    }
}

/// Whether a file or a built-in scenario has this name.
pub(crate) fn is_known(what: &str) -> bool {
    let file = what.rsplit_once('@').map_or(what, |(file, _)| file);
    what.ends_with(".toml") && storage::is_file(what) || built_in(file).is_some()
}

/// The built-in scenario with this name: in any spelling, and without its directory if no other one is called so.
pub(crate) fn built_in(what: &str) -> Option<&'static BuiltIn> {
    let name = what.strip_suffix(".toml").unwrap_or(what);
    let same = || LIBRARY.iter().find(|built_in| near::is_same(built_in.name, name));
    let last = |built_in: &&BuiltIn| {
        let last = built_in.name.rsplit_once('/').map(|(_, last)| last);
        last.is_some_and(|last| near::is_same(last, name))
    };
    let only = || {
        let mut found = LIBRARY.iter().filter(last);
        found.next().filter(|_| found.next().is_none())
    };
    library::named(name).or_else(same).or_else(only)
}

/// Finds one variant of a scenario.
fn variant_of(catalogue: Catalogue, file: &str, variant: &str) -> Result<Source, Error> {
    let Source { name, text, scenario } = find(catalogue, file)?;
    let variants = scenario.each().iter().filter_map(|scenario| scenario.variant.as_ref());
    let names: Vec<String> = variants.map(|variant| variant.name.clone()).collect();
    let same = names.iter().find(|name| near::is_same(name, variant));
    let called = format!("{name}@{}", same.map_or(variant, String::as_str));
    match scenario.called(&called) {
        (_, scenario) if scenario.variant.is_some() => Ok(Source { name, text, scenario }),
        _ if names.is_empty() => Err(format!("{file} has no variants").into()),
        _ => {
            let help = near::did_you_mean(variant, names.iter().map(String::as_str));
            let help = help.unwrap_or_else(|| format!("it has {}", names.join(", ")));
            Err(format!("{file} has no variant `{variant}`; {help}").into())
        }
    }
}

/// Reads a scenario from its text. If the name ends with a variant, the result is only that variant.
///
/// # Errors
///
/// All problems of the scenario.
pub(crate) fn read(catalogue: Catalogue, name: &str, bytes: &[u8]) -> Result<Source, Error> {
    let shown = if name == files::STANDARD { "standard input" } else { name };
    let text = format::text_of(bytes).into_owned();

    // A test may have stored this scenario, with its own name for the protocol.
    let renamed = decode(bytes).ok().and_then(|text| other_name::shrunk_for(&text, &catalogue));
    let bytes = renamed.as_ref().map_or(bytes, String::as_bytes);
    let text = renamed.clone().unwrap_or(text);

    let scenario = format::read(bytes, shown, &catalogue).map_err(|problems| {
        match live::editor::protocol_of(&text).as_deref() {
            Some("program" | "server") if !cfg!(feature = "programs") => Error::Message(format!(
                "{shown} runs unmodified programs; they need the installed splitbrain, with the feature `programs`"
            )),
            _ => Error::Scenario(problems),
        }
    })?;
    let (name, scenario) = scenario.called(name);
    Ok(Source { name: name.to_owned(), text, scenario })
}

fn read_file(catalogue: Catalogue, what: &str) -> Result<Source, Error> {
    let bytes = files::read_whole(Path::new(what), limits::FILE)
        .map_err(|why| format!("cannot read {what} as a scenario: {why}"))?;

    // The reader shows the place of an invalid byte.
    let Ok(text) = decode(&bytes) else { return read(catalogue, what, &bytes) };
    if text.trim_ascii_start().starts_with('{') {
        let program = invocation::typed();
        let file = invocation::quoted(what);
        return Err(format!(
            "{what} is JSON, and a scenario is TOML; to replay a failure: {program} replay {file}"
        )
        .into());
    }

    let whole = with_matrices(&text, what)?;
    read(catalogue, what, if whole == text { &bytes } else { whole.as_bytes() })
}

/// The text of a scenario with the matrices that it names. Their paths start at its own folder.
pub(crate) fn with_matrices(text: &str, name: &str) -> Result<String, String> {
    let folder =
        Path::new(name).parent().filter(|_| storage::is_file(name)).unwrap_or(Path::new(""));
    format::matrix::include(text, &|path| {
        let path = folder.join(path);
        files::read_whole(&path, format::matrix::MAX_BYTES).map_err(|why| {
            format!("{name}: cannot read {} for `round-trips`: {why}", path.display())
        })
    })
}

/// Returns the error for a name that is no scenario, with advice on what the user may have meant.
fn unknown(catalogue: Catalogue, what: &str) -> String {
    let program = invocation::typed();
    if what == "last" {
        return format!("`last` is a failure, not a scenario; to replay it: {program} replay last");
    }

    // The name of a protocol leads to one of its scenarios.
    if let Some(entry) = catalogue.iter().find(|entry| near::is_same(entry.name(), what)) {
        let name = entry.name();
        let is_own = |built_in: &&BuiltIn| built_in.name.starts_with(&format!("{name}/"));
        let own = library::named(&format!("{name}/soak"));
        let own = own.or_else(|| LIBRARY.iter().find(is_own));
        return match own {
            Some(own) => format!(
                "`{what}` is a protocol, not a scenario. To run one of its scenarios:\n  \
                 {program} run {}\nTo see all of them:\n  \
                 {program} list scenarios --protocol {name}",
                own.name
            ),
            None => format!(
                "`{what}` is a protocol, not a scenario; to write one: {program} new {name}"
            ),
        };
    }

    // A web page lacks some built-in scenarios, and has advice for those.
    if host::page().is_some()
        && let Some(advice) = library::left_out(what)
    {
        return advice;
    }

    // Suggest the nearest built-in scenario or file.
    let files = neighbours(what);
    let names = LIBRARY.iter().map(|built_in| built_in.name);
    let help = near::did_you_mean(what, names.chain(files.iter().map(String::as_str)));
    let help =
        help.unwrap_or_else(|| format!("`{program} list scenarios` shows the built-in ones"));
    format!("there is no file and no built-in scenario `{what}`; {help}")
}

/// The scenario files in the directory in which a file was expected.
fn neighbours(what: &str) -> Vec<String> {
    let folder = Path::new(what).parent().unwrap_or(Path::new(""));
    let listed = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
    let entries = storage::list(listed).unwrap_or_default();
    let files = entries.iter().filter_map(|entry| Some(folder.join(entry.file_name()?)));
    let files = files.filter(|path| path.extension().is_some_and(|ending| ending == "toml"));
    files.map(|path| path.to_string_lossy().into_owned()).collect()
}

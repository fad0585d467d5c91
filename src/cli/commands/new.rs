//! `new`: writes a commented scenario to start from.

use crate::cli::app::{App, Exit};
use crate::cli::args::New;
use crate::cli::files::{is_standard, write_whole};
use crate::cli::output::invocation;
use crate::cli::runs::user_programs;
use crate::cli::select::protocol_names;
use crate::cli::templates::{servers, starter_projects};
use crate::storage;
use checkers::model::kv::Kv;
use protocols::DynProtocol;
use scenarios::near;
use sim_core::fault::FaultKind;
use std::any::TypeId;
use std::path::{Path, PathBuf};

/// Writes a scenario to a new file, or prints it.
pub(crate) fn run(app: &App, args: &New) -> Exit {
    let written = match (&args.from, args.server.as_deref().and_then(servers::named)) {
        (_, Some(example)) => example.write(app, args.file.as_deref()),
        (Some(compose), _) => {
            write_for(app, compose, args.file.as_deref().unwrap_or("compose.toml".as_ref()))
        }
        _ if !args.terminals.is_empty() => {
            write_for_terminals(app, args, args.file.as_deref().unwrap_or("cluster.toml".as_ref()))
        }
        _ => match args.start {
            Some(start) => starter_projects::write(
                app,
                start,
                args.language.unwrap_or_default(),
                args.file.as_deref(),
            ),
            None => write(app, args),
        },
    };
    written.unwrap_or_else(|why| app.complain(why))
}

/// Whether the arguments ask for the scenario of a protocol, and not for files that test real programs.
pub(crate) fn is_for_protocol(args: &New) -> bool {
    args.from.is_none()
        && args.server.is_none()
        && args.terminals.is_empty()
        && args.start.is_none()
}

fn write_for(app: &App, compose: &str, file: &Path) -> Result<Exit, String> {
    let (text, save) = user_programs::scenario_for(compose);
    let program = invocation::typed();
    if text.is_empty() || !Path::new(compose).is_file() {
        return save.map(|_| Exit::Held);
    }

    let [compose, path, free] = [compose.as_ref(), file, &free_name(file)]
        .map(|path| invocation::quoted(&path.to_string_lossy()));
    if is_standard(file) {
        app.say(&text);
        return save.map(|_| Exit::Held);
    } else if file.exists() || file.is_symlink() {
        return Err(format!(
            "{path} already exists; to write another file: {program} new {free} --from {compose}"
        ));
    }

    write_whole(file, text.as_bytes())?;
    let save = save.map_err(|why| format!("wrote {path}, but it cannot run yet:\n{why}"))?;
    app.say(&format!(
        "Wrote {path}, a scenario for the services of {compose}\nSave their images:  {save}\n\
         Run it:  {program} --allow {compose} run {path}"
    ));
    Ok(Exit::Held)
}

fn write_for_terminals(app: &App, args: &New, file: &Path) -> Result<Exit, String> {
    let (text, programs) =
        user_programs::scenario_for_algorithm(&args.terminals, args.algorithm.as_deref())?;

    let program = invocation::typed();
    let [path, free] =
        [file, &free_name(file)].map(|path| invocation::quoted(&path.to_string_lossy()));
    if is_standard(file) {
        app.say(&text);
        return Ok(Exit::Held);
    } else if file.exists() || file.is_symlink() {
        return Err(format!(
            "{path} already exists; to write another file: {program} new {free} --terminals …"
        ));
    }

    write_whole(file, text.as_bytes())?;
    let allowed = String::from_iter(
        programs.iter().map(|name| format!(" --allow {}", invocation::quoted(name))),
    );
    app.say(&format!(
        "Wrote {path}\nSee what its nodes print:  {program}{allowed} run {path} --seeds 1"
    ));
    Ok(Exit::Held)
}

/// Writes the scenario of a protocol.
pub(crate) fn write(app: &App, args: &New) -> Result<Exit, String> {
    // Choose the protocol and the file.
    let first = app.catalogue.iter().next().ok_or("this program has no protocols")?;
    let named = args.file.as_deref().and_then(|file| protocol_named(app, file));
    let (file, entry) = match (&args.file, &args.protocol, named) {
        (file, Some(name), _) => (file.clone(), protocol_names::protocol(app.catalogue, name)?),
        // `new raft` asks for a scenario of the protocol raft, and not for a file that is called `raft`.
        (Some(file), None, Some(entry)) if file.extension().is_none() => {
            (Some(PathBuf::from(format!("{}.toml", entry.name()))), entry)
        }
        (file, None, _) => (file.clone(), first),
    };
    let program = invocation::typed();
    let name = entry.name();
    let (text, programs) = first_files(entry);

    // Without a file, print the scenario.
    let Some(file) = file.filter(|file| !is_standard(file)) else {
        app.say(&text);
        if !programs.is_empty() {
            app.warn(&format!(
                "this scenario needs program files that are not printed; `{program} new {name}` \
                 writes them too"
            ));
        }
        return Ok(Exit::Held);
    };

    // Never replace a file. Suggest a free name instead.
    if storage::exists(&file) || file.is_symlink() {
        let free = invocation::quoted(&free_name(&file).to_string_lossy());
        let name = match named {
            Some(named) if args.protocol.is_none() => named.name(),
            _ => name,
        };
        return Err(format!(
            "{} already exists; to write another file: {program} new {free} --protocol {name}",
            file.display()
        ));
    }

    // Write the files, and show how to run them.
    write_whole(&file, text.as_bytes())?;
    let allowed = write_programs(app, programs)?;
    let path = invocation::quoted(&file.to_string_lossy());
    app.say(&format!(
        "Wrote {}, a scenario for {name}\nRun it:  {program}{allowed} run {path}",
        file.display()
    ));
    warn_of_file_name(app, args, &file, name, named);
    Ok(Exit::Held)
}

/// Returns the text of a first scenario for a protocol, and the names and texts of the programs that it runs.
fn first_files(protocol: &dyn DynProtocol) -> (String, &[(&'static str, &'static str)]) {
    // An adapter brings its own first scenario.
    if let [(_, text), programs @ ..] = protocol.info().adapter.first_files() {
        return ((*text).to_owned(), programs);
    }
    if protocol.name() == "own-saga" && protocol.info().is_built_in {
        let trip = scenarios::library::named("own-saga/trip").map_or("", |built_in| built_in.text);
        return (trip.replace("../../", "./"), &[]);
    }
    (scenario(protocol), &[])
}

/// Warns if the name of the file suggests that the user has meant something else than a scenario for the protocol
/// `name`. `named` is the protocol that the file is named after.
fn warn_of_file_name(
    app: &App,
    args: &New,
    file: &Path,
    name: &str,
    named: Option<&dyn DynProtocol>,
) {
    let program = invocation::typed();

    // The file is named after another protocol.
    if let Some(meant) = named
        && meant.name() != name
        && args.protocol.is_none()
    {
        let meant = meant.name();
        let free = free_name(file);
        app.warn(&format!(
            "this scenario is for {name}, because --protocol is missing; for {meant}: {program} \
             new {} --protocol {meant}",
            invocation::quoted(&free.to_string_lossy())
        ));
    }

    // The file is named after a real server for which there is an example.
    if let Some(example) = servers::named(&file.to_string_lossy()) {
        app.warn(&format!(
            "to test the real server instead: {program} new FOLDER --server {}",
            example.name
        ));
    }

    // The name may be a misspelt protocol.
    let names = app.catalogue.iter().map(|entry| entry.name());
    if args.protocol.is_none()
        && file.extension().is_none()
        && let Some(help) = near::did_you_mean(&file.to_string_lossy(), names)
    {
        app.warn(&format!(
            "there is no protocol `{}`, so it was used as the file name; {help}",
            file.display()
        ));
    }
}

/// Writes programs into the current directory, where a scenario looks for them. Returns the options that allow them.
fn write_programs(app: &App, programs: &[(&str, &str)]) -> Result<String, String> {
    for (name, text) in programs {
        let path = Path::new(name);
        if path.exists() || path.is_symlink() {
            app.warn(&format!(
                "{name} already exists and was not changed; the scenario will start that file"
            ));
        } else {
            write_whole(path, text.as_bytes())?;
            app.say(&format!("Wrote {name}"));
        }
    }
    Ok(programs.iter().map(|(name, _)| format!(" --allow {name}")).collect())
}

/// The protocol that a file is called after: `raft.toml`, or just `raft`.
fn protocol_named(app: &App, file: &Path) -> Option<&'static dyn DynProtocol> {
    let is_plain = file.parent().is_none_or(|folder| folder.as_os_str().is_empty());
    let name = file.file_stem()?.to_str().filter(|_| is_plain)?;
    app.catalogue.iter().find(|entry| near::is_same(entry.name(), name))
}

/// The first name of the form `raft-2.toml` that no file has.
fn free_name(file: &Path) -> PathBuf {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let names = (2..).map(|number| file.with_file_name(format!("{stem}-{number}.toml")));
    names.into_iter().find(|path| !storage::exists(path)).unwrap_or_default()
}

/// Writes a scenario that makes sense for any protocol. It has a key for bugs if there are known bugs, clients if the
/// protocol serves any, and only faults that its promises cover.
fn scenario(protocol: &dyn DynProtocol) -> String {
    // Find the faults that the protocol tolerates. A protocol without promises gets all of them.
    let has_clients = !protocol.info().loads.is_empty();
    let options = protocol.format().default_options();
    let kinds = protocol.contract(&options).tolerated_faults();
    let has_delay_bound = protocol.contract(&options).max_delay.is_some();
    let tolerates =
        |kind| protocol.contract(&options).promises().is_empty() || kinds.contains(&kind);
    let needs_quick_network = has_delay_bound || !tolerates(FaultKind::Delay);
    let title = match (tolerates(FaultKind::Crash), tolerates(FaultKind::Cut)) {
        (true, true) => "A node crashes, and the network splits",
        (true, false) => "A node crashes",
        (false, true) => "The network splits",
        (false, false) => "A cluster runs without faults",
    };

    // Join the parts of the template that fit the protocol.
    let explore = explore(protocol).unwrap_or_default();
    let parts = [
        (HEAD, true),
        (LIKE, !protocol.format().products().is_empty()),
        (BUGS, !protocol.bugs().is_empty()),
        (if needs_quick_network { QUICK_NETWORK } else { NETWORK }, true),
        (LOSS, tolerates(FaultKind::Loss)),
        (CLIENTS, has_clients),
        (READS, protocol.info().service == Some(TypeId::of::<Kv>())),
        (CRASH, tolerates(FaultKind::Crash)),
        (CUT, tolerates(FaultKind::Cut)),
        (NEMESIS, true),
        (&explore, true),
        (EXPECT, has_clients),
    ];
    let text: String = parts.iter().filter(|(_, wanted)| *wanted).map(|(part, _)| *part).collect();
    fill_placeholders(&text, protocol, title)
}

/// Replaces the placeholders of the template with the values for a protocol.
fn fill_placeholders(text: &str, protocol: &dyn DynProtocol, title: &str) -> String {
    let has_clients = !protocol.info().loads.is_empty();
    let min = *protocol.info().sizes.start();
    let max = *protocol.info().sizes.end();
    let load = protocol.info().loads.first().copied().unwrap_or_default();
    let product = protocol.format().products().first().map_or("", |product| product.name);
    let sides = if max == 1 {
        "\"all | clients\"  "
    } else if has_clients && protocol.info().kinds.len() <= 1 {
        // The nodes of this protocol may talk only to clients.
        "\"n1 c1 | rest\"   "
    } else {
        "\"minority | rest\""
    };

    // The values are padded, so that the comments behind them stay in one column.
    text.replace("SIDES", sides)
        .replace("TITLE", title)
        .replace("NAME", &format!("{:<24}", format!("{:?}", protocol.name())))
        .replace("PRODUCT", &format!("{:<24}", format!("{product:?}")))
        .replace("LOAD", &format!("{:<27}", format!("{load:?}")))
        .replace("SIZE", &format!("{:<24}", 5.clamp(min, max)))
        .replace("SECTION", &format!("{:<35}", format!("[{}]", protocol.name())))
        .replace("PROTOCOL", protocol.name())
        .replace("`splitbrain ", &format!("`{} ", invocation::name()))
}

/// Bounds within which `explore` ends soon, for the protocols that ship with such a search.
fn explore(protocol: &dyn DynProtocol) -> Option<String> {
    let (nodes, request, timeouts, crashes) =
        match Some(protocol.name()).filter(|_| protocol.info().is_built_in)? {
            "raft" | "multi-paxos" => (3, "put x 1", 1, 1),
            "pbft" => (4, "put x 1", 0, 0),
            "paxos" | "fast-paxos" => (3, "propose 1 1", 0, 1),
            "two-phase-commit" => (3, "transfer 1 2 5", 1, 1),
            "saga" => (3, "place 1 by 1 for 1 of 1 to 1", 1, 1),
            "bully" | "ring" | "raft-election" => (2, "leader", 2, 1),
            _ => return None,
        };
    Some(format!(
        "\n[explore]                           # the bounds of `splitbrain explore`\n\
         nodes    = {nodes}\n\
         ordered  = true\n\
         requests = [\"{request} @ n1\"]\n\
         timeouts = {timeouts}\n\
         crashes  = {crashes}\n"
    ))
}

const HEAD: &str = r#"# A scenario: what runs, which faults occur, and what is expected.
# `splitbrain schema > scenario.schema.json` lets your editor complete and check this file.
#:schema ./scenario.schema.json

title    = "TITLE"
protocol = NAME # see `splitbrain list protocols`
nodes    = SIZE # or { tolerate = 1 }, or { any = [3, 5, 7] }
duration = "20s"                    # virtual time with faults; then all of them heal
seeds    = 100                      # 100 runs, each with different random choices
"#;

const LIKE: &str =
    "like     = PRODUCT # copy a real system's settings: `splitbrain list products`\n";

const BUGS: &str = r#"
SECTION # `splitbrain explain PROTOCOL` shows all options
bugs = []                           # planted bugs to switch on: `splitbrain list bugs`
"#;

const NETWORK: &str = r#"
[network]
delay = { median = "2ms", p99 = "20ms" }   # or "5ms", or "1ms..10ms"
"#;

const QUICK_NETWORK: &str = r#"
[network]
delay = "1ms..5ms"                  # PROTOCOL assumes that messages arrive in time
"#;

const LOSS: &str = "loss  = \"1%\"\n";

const CLIENTS: &str = r#"
[clients]
count = 4
load  = LOAD # the workload: `splitbrain list workloads`
think = "5ms..15ms"                 # wait between a response and the next request
"#;

const READS: &str =
    "reads = \"nearest\"                   # read at the nearest site; or \"leader\", or \"any\"\n";

const CRASH: &str = r#"
[[faults]]                          # a scripted fault: `splitbrain list faults`
at    = "4s..6s"                    # chosen at random from this range for each seed
crash = "random"                    # or n1, leader, a-follower: `splitbrain list targets`
for   = "3s"                        # then the node restarts from its disk
"#;

const CUT: &str = r#"
[[faults]]
at  = "10s"
cut = SIDES             # a network partition between the two sides
for = "2s"
"#;

const NEMESIS: &str = r#"
# [nemesis]                         # adds random faults
# kinds = "promised"                # every kind that the protocol promises to tolerate
"#;

const EXPECT: &str = r#"
[expect.all]                        # metrics over all runs: `splitbrain list measures`
latency.p50 = "< 1s"

# [expect.each]                     # metrics that each single run must meet
# elections = ">= 2"
"#;

//! Finds the programs of a scenario on the host, once for all runs. They start only inside the simulation.

use super::compose;
use super::containers::{self, Containers};
use super::options::{Options, Test, Texts};
use super::roles::{Roles, Start};
use super::secrets::Secrets;
use super::steps::{self, TestCommand};
use crate::launch::guest::native::files_at_start;
use crate::launch::program::{self, Launch, permission, surroundings};
use crate::launch::secrets;
use crate::session::{SESSION, lock};
use crate::workload::MAX_NODES;
use harness::External;
use native::{Command, Exec, HOME, Host, Machine, PROVIDED, Project};
use sim_core::NodeId;
use sim_core::files::FileSystem;
use sim_core::sorted::VecMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(crate) const SYSTEM_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const RULES: &str = "/dev/rules/sdk.jsonl";
/// The line that says there that `repair` has succeeded.
pub(crate) const REPAIRED: &str = "repaired";
/// The name of the program with which a test asks for a time without faults, and the start of its line.
pub(crate) const STOP_FAULTS: &str = "stop-faults";
pub(crate) const STOP_FAULTS_SCRIPT: &str =
    "#!/bin/sh\necho stop-faults \"$1\" >> /dev/rules/sdk.jsonl\n";
/// The variables that containers get, too.
const EVERYWHERE: [(&str, &str); 2] =
    [("ANTITHESIS_OUTPUT_DIR", "/dev/rules"), ("ANTITHESIS_SDK_LOCAL_OUTPUT", RULES)];

#[derive(Default)]
pub(crate) struct Installed {
    /// By their names in the scenario.
    programs: VecMap<String, Launch>,
    /// The variables of all machines. Those of the host would make runs differ, and could name a proxy.
    env: Texts,
    versions: Vec<(String, String)>,
    pub containers: Containers,
    pub secrets: Arc<Secrets>,
    /// The commands of the template, and a note on its other files.
    pub template: Vec<TestCommand>,
    pub unused: Option<String>,
    /// Whether its path starts in the current directory.
    pub has_template_here: bool,
    /// The current directory, in which tests start.
    pub here: String,
    pub project: Arc<Project>,
    /// The folders of failures. They change between a run and its replay.
    pub hidden: Vec<String>,
    /// For each of the `terminals`.
    pub shapes: Vec<super::twins::Shape>,
}

/// Whether the command line allows all programs of these options.
pub(crate) fn is_allowed(options: &Options) -> bool {
    compose::expand(options).is_ok_and(|options| not_allowed(&options).is_empty())
}

fn not_allowed(options: &Options) -> Vec<&str> {
    let mut all = Vec::new();
    // A missing file gets a better message later.
    let sources = containers::sources(options).filter(|path| Path::new(path).exists());
    for name in options.programs().into_iter().chain(sources) {
        all.extend(
            (!permission::allows_any_arguments(name) && !all.contains(&name)).then_some(name),
        );
    }
    all
}

pub(crate) fn load(options: &Options) -> Result<Arc<Installed>, String> {
    let mut loaded = lock(&SESSION.servers.installed);
    if let Some((_, installed)) = loaded.iter().find(|(known, _)| known == options) {
        return Ok(installed.clone());
    }
    permission::check_unsealed()?;
    let mut installed = Installed::new(options)?;
    let project = compose::project(options)?;
    match &project {
        Some(project) => secrets::add(&project.secrets),
        None => secrets::add_dotenv(),
    }
    installed.secrets = Secrets::of(options, project.as_deref()).into();
    let installed = Arc::new(installed);
    loaded.push((options.clone(), installed.clone()));
    Ok(installed)
}

/// The user decides with this text, so it leaves out nothing that the programs get.
fn refusal(options: &Options, missing: &[&str]) -> String {
    fn list(key: &str, value: &serde_json::Value) -> String {
        match value {
            serde_json::Value::Object(table) => {
                table.iter().map(|(name, value)| list(&format!("{key}.{name}"), value)).collect()
            }
            _ if value.is_null() || value.as_array().is_some_and(Vec::is_empty) => String::new(),
            _ => format!("\n  {}", crate::json::printable(&format!("{key} = {value}"), usize::MAX)),
        }
    }
    format!(
        "this file would start programs, which can read every file that you can:{}{}\nIf you trust it, add:{}",
        list("server", &serde_json::to_value(options).unwrap_or_default()),
        containers::describe(options),
        String::from_iter(
            missing.iter().map(|name| format!(" --allow {}", permission::as_word(name)))
        )
    )
}

/// Fails unless this host can simulate programs, and each program exists and is allowed.
fn check_programs(options: &Options, written: &Options) -> Result<(), String> {
    native::check().map_err(|why| format!("servers run only inside the simulation, and {why}"))?;
    if let Some(name) =
        options.programs().into_iter().find(|name| !permission::locate(name.as_ref()).exists())
    {
        return Err(format!(
            "cannot find the program {name:?} of [server]; install it, or write its path from the current directory"
        ));
    }
    if let missing @ [_, ..] = &*not_allowed(options) {
        return Err(refusal(written, missing));
    }
    Ok(())
}

impl Installed {
    /// Checks that the programs exist and are allowed, and prepares all that their machines need.
    fn new(written: &Options) -> Result<Installed, String> {
        let options = &*compose::expand(written)?;
        check_programs(options, written)?;
        crate::launch::guest::allow_many_pipes();

        let mut installed = Installed::default();
        installed.containers = Containers::new(options)?;
        installed.versions = std::mem::take(&mut installed.containers.versions);
        installed.find_folders()?;
        for command in &options.terminals {
            installed.shapes.push(super::twins::Shape::of(command, Path::new(&installed.here)));
        }

        // Read the template of the tests, which lies on the host or in the image of a service.
        if let Some(Test { template: Some(folder), from, .. }) = &options.test {
            let from = from
                .as_deref()
                .and_then(|name| installed.containers.groups.get(&super::groups::name_for(name)));
            installed.has_template_here = !folder.starts_with('/');
            (installed.template, installed.unused) = steps::read_template(folder, from)?;
        }

        let path = installed.find_search_path(options);
        let path = installed.add_programs(options, path)?;
        installed.env = environment(&path);

        // Record the versions of the libraries that the programs load, because a run also depends on them.
        let mut env = Vec::new();
        if !installed.programs.is_empty() {
            env.extend(installed.env.values().map(Into::into));
        }
        installed.versions.extend(surroundings::options_for(&Texts::new()));
        installed.versions.extend(surroundings::versions(&installed.libraries(options)?, &env));
        Ok(installed)
    }

    /// Returns the start of `PATH`, with which tests and terminals find the same programs as in the user's shell.
    fn find_search_path(&mut self, options: &Options) -> String {
        let test_on_host = options.test.as_ref().filter(|test| test.from.is_none());
        if test_on_host.is_none() && options.terminals.is_empty() {
            return String::new();
        }

        let tests =
            test_on_host.into_iter().flat_map(Test::commands).map(|(_, command)| &command[..]);
        let commands = Vec::from_iter(tests.chain(options.terminals.iter().map(String::as_str)));
        let path = super::search_path::of(Arc::make_mut(&mut self.project), &self.here, &commands);
        self.versions.push(("the PATH of its tests".into(), path.trim_end_matches(':').into()));
        path
    }

    /// Prepares each program of the scenario. Returns the whole `PATH`, which starts with `path`.
    fn add_programs(&mut self, options: &Options, mut path: String) -> Result<String, String> {
        let mut later = String::new();
        for name in options.programs() {
            let launch = program::launch(
                &behind_shim(permission::locate(name.as_ref())),
                Arc::make_mut(&mut self.project),
            )?;

            // Commands find the tools that lie beside a server.
            // A folder of the system comes last, so that it does not hide the Python of the client.
            let own = launch
                .path
                .parent()
                .filter(|folder| SYSTEM_PATH.split(':').all(|system| Path::new(system) != *folder));
            let (path, folder) =
                if own.is_some() { (&mut path, own) } else { (&mut later, launch.path.parent()) };
            path.extend(folder.map(|directory| format!("{}:", directory.display())));

            self.versions.push((format!("the hash of {name}"), launch.hash.clone()));
            self.programs.insert(name.to_owned(), launch);
        }
        Ok(path + &later + SYSTEM_PATH)
    }

    fn find_folders(&mut self) -> Result<(), String> {
        let here = std::env::current_dir()
            .map_err(|why| format!("cannot find the current directory: {why}"))?;
        let failures =
            std::env::var_os("SPLITBRAIN_FAILURES").into_iter().chain(["failures".into()]);
        self.hidden = failures
            .map(|folder| here.join(folder))
            .filter(|folder| !here.starts_with(folder))
            .map(|folder| text(&folder))
            .collect();
        (self.here, self.project) = (text(&here), Project::here().into());
        Ok(())
    }

    /// Lists the files of the host that the programs load at their start.
    fn libraries(&self, options: &Options) -> Result<Vec<PathBuf>, String> {
        // Resolve the largest cluster with one client, so that each program has a command line.
        let bin = Some(options.bin.clone().unwrap_or_default());
        let roles = Roles::new(&Options { bin, ..options.clone() }, MAX_NODES, 1)?;
        let starts = roles.nodes.iter().map(|role| &role.server).chain(&roles.clients);
        let on_host = starts.filter(|start| start.container.is_none());

        // Start each program once on a machine of its own, and see which files it loads.
        let host = Host { id: NodeId(0), nodes: MAX_NODES, clients: 0, processors: None };
        let mut all = Vec::new();
        for name in self.programs.keys() {
            let Some(start) = on_host.clone().find(|start| start.bin == *name) else { continue };
            let mut machine = Machine::on_network(host, 0)?;
            let mut disk = FileSystem::default();
            machine.show(self.project.clone());
            start.provide(&mut disk)?;
            machine.spawn(&self.command(start), true)?;
            all.extend(files_at_start(machine, disk));
        }

        // Leave out the programs themselves, which have their own hashes.
        let own = Vec::from_iter(
            self.programs.keys().flat_map(|name| permission::locate(name.as_ref()).canonicalize()),
        );
        all.retain(|path| !own.contains(path));
        Ok(all)
    }

    pub(crate) fn command(&self, start: &Start) -> Command {
        let Launch { path, args, .. } = &self.programs[&start.bin];
        Command {
            path: path.clone(),
            args: [&args[..], &start.args].concat(),
            env: self.variables(start),
        }
    }

    /// The environment variables of a program outside of a container.
    pub(crate) fn variables(&self, start: &Start) -> Vec<std::ffi::OsString> {
        let mut env = self.env.clone();
        env.extend(start.env.clone());
        env.extend(surroundings::named());
        // A scenario can turn the rules of a program off in this way.
        if env.get("ANTITHESIS_SDK_LOCAL_OUTPUT").is_none_or(|path| path != "/dev/null") {
            set_paths_of_rules(&mut env);
        }
        // The last folder has the module `splitbrain`.
        env.entry("PYTHONPATH".into())
            .and_modify(|path| *path = format!("{HOME}:{path}:{PROVIDED}"))
            .or_insert(format!("{HOME}:{PROVIDED}"));
        env.iter().map(|(name, value)| format!("{name}={value}").into()).collect()
    }

    /// None if it runs on the files of the host.
    pub(crate) fn exec(&self, start: &Start, host_name: &str, is_service: bool) -> Option<Exec> {
        let contained = self.containers.groups.get(start.container.as_ref()?)?;
        let own =
            [("HOSTNAME", host_name), ("PATH", SYSTEM_PATH), ("PYTHONDONTWRITEBYTECODE", "1")];
        let mut env = Texts::new();
        env.extend(EVERYWHERE.iter().chain(&own).map(|&(name, value)| (name.into(), value.into())));
        Some(contained.exec(start, env, is_service))
    }

    /// A shell that runs a command, and then becomes the server.
    pub(crate) fn after(&self, command: &str, server: &Start) -> Start {
        let mut shell = server
            .shell(&format!(r#"if sh -c "$0"; then echo {REPAIRED} >> {RULES}; fi; exec "$@""#));
        shell.args.push(command.into());
        if let Some(group) = &server.container {
            shell.args.extend(self.containers.groups[group].arguments(server));
        } else {
            let Command { path, args, .. } = self.command(server);
            shell.args.extend([text(&path)].into_iter().chain(args));
        }
        shell
    }

    pub(crate) fn external(&self) -> External {
        External { versions: self.versions.clone(), is_real_time: false, refused: Vec::new() }
    }
}

/// With the paths of a compose file or an image, rules would go to an ordinary file, and be lost.
pub(crate) fn set_paths_of_rules(env: &mut Texts) {
    for (name, value) in EVERYWHERE {
        env.insert(name.into(), value.into());
    }
}

/// The program that a manager of versions would start.
fn behind_shim(path: PathBuf) -> PathBuf {
    let Some((shims, name)) =
        path.parent().filter(|folder| folder.ends_with("shims")).zip(path.file_name())
    else {
        return path;
    };
    let real = program::interpreters_behind(shims)
        .into_iter()
        .map(|folder| folder.join(name))
        .find(|real| real.exists());
    real.unwrap_or(path)
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

fn environment(path: &str) -> Texts {
    let mut env = surroundings::fixed(path);
    env.extend(EVERYWHERE.map(|(name, value)| (name.into(), value.into())));
    // In a dumb terminal, programs add no colours, and do not redraw their lines.
    env.insert("TERM".into(), "dumb".into());
    env
}

//! What each machine of a run starts: the options, with their groups and placeholders resolved.

use super::actions::Action;
use super::containers::{Containers, HealthCheck};
use super::groups::{name_of, nodes_named};
use super::options::{Group, OnExit, Options, SHELL, Texts};
use super::patterns::{self, Pattern, Statement};
use super::placeholders::Placeholders;
use super::policy::{Kind, Policy, Readiness};
use super::steps::Steps;
use super::terminals::{self, Typed};
use native::HOME;
use regex_lite::Regex;
use sim_core::files::FileSystem;
use sim_core::sorted::VecMap;
use sim_core::{NodeId, Span, Time};
use std::rc::Rc;

/// The value of `ready` for a server that opens no port and writes no line.
const AT_ONCE: &str = "at-once";

#[derive(Default)]
pub(crate) struct Roles {
    pub nodes: Vec<Rc<Role>>,
    pub clients: Vec<Start>,
    /// The nodes that clients ask.
    pub asked: Vec<NodeId>,
    pub test: Option<Steps>,
}

/// A program as the scenario names it, with what it finds.
#[derive(Clone, Default)]
pub(crate) struct Start {
    /// The group whose image or root it runs in.
    pub container: Option<String>,
    /// Empty for the entry point of an image.
    pub bin: String,
    pub args: Vec<String>,
    pub env: Texts,
    /// By their paths below `/data`.
    pub files: Texts,
}

pub(crate) struct Role {
    pub server: Start,
    pub versions: VecMap<String, Start>,
    pub actions: VecMap<String, Action>,
    pub policy: Policy,
    pub setup: Option<String>,
    pub repair: Option<String>,
    pub health: Option<HealthCheck>,
    pub at: Time,
    /// The nodes that must be ready before its first start, and those that must have started.
    pub after: Vec<NodeId>,
    pub after_start: Vec<NodeId>,
    pub ready: Option<Regex>,
    pub patterns: Vec<Pattern>,
    pub typed: Vec<Typed>,
    pub shard: String,
    pub highlight: Option<Regex>,
    /// Its commands in their order, each with its earliest time.
    pub commands: Vec<(Option<Span>, String)>,
}

impl Start {
    /// A command of the shell in the same surroundings.
    pub(crate) fn shell(&self, command: &str) -> Start {
        Start { bin: SHELL.into(), args: vec!["-ec".into(), command.into()], ..self.clone() }
    }

    /// Gives an empty disk its first files. A container has them below the disk.
    pub(crate) fn provide(&self, disk: &mut FileSystem) -> Result<(), String> {
        if self.container.is_some() {
            return Ok(());
        }
        disk.provide_directory(&HOME[1..]);
        for (name, text) in &self.files {
            let path = format!("{HOME}/{name}");
            for (end, _) in path.match_indices('/').skip(2) {
                let _ = disk.create_directory(&path[..end]);
            }
            let written = disk.create(&path).and_then(|id| disk.write(id, 0, text.as_bytes()));
            written.map_err(|why| format!("cannot create the file {name:?}: {why}"))?;
        }
        disk.store_all();
        Ok(())
    }
}

pub(crate) fn in_key<T>(key: &str, result: Result<T, String>) -> Result<T, String> {
    result.map_err(|why| format!("in `{key}`, {why}"))
}

pub(crate) fn pattern(text: &str, names: Placeholders<'_>) -> Result<Regex, String> {
    let filled = names.fill(&text.replace("{epoch}", r"(?P<epoch>\d+)"))?;
    Regex::new(&filled).map_err(|why| format!("{text:?} is not a valid regular expression: {why}"))
}

fn arguments(texts: &[String], names: Placeholders<'_>) -> Result<Vec<String>, String> {
    let mut all = Vec::new();
    for text in texts {
        match text.starts_with("{words") {
            true => all.extend(names.fill(text)?.split_whitespace().map(String::from)),
            false => all.push(names.fill(text)?),
        }
    }
    Ok(all)
}

/// Later tables replace the entries of earlier ones.
pub(crate) fn table(tables: &[&Texts], names: Placeholders<'_>) -> Result<Texts, String> {
    let mut all = Texts::new();
    for (name, text) in tables.iter().copied().flatten() {
        all.insert(name.strip_prefix("/data/").unwrap_or(name).to_owned(), names.fill(text)?);
    }
    Ok(all)
}

/// Clients and tests write to a pipe, because tools such as `jq` would change their output for a terminal.
pub(crate) fn unbuffered() -> Texts {
    Texts::from([("PYTHONUNBUFFERED".into(), "1".into())])
}

/// The value of a key in a group, or else its value in `[server]`.
fn either(own: &Option<String>, common: &Option<String>) -> Option<String> {
    own.clone().or(common.clone())
}

impl Role {
    pub(crate) fn pattern(&self, statement: Statement) -> Option<&Pattern> {
        self.patterns.iter().find(|pattern| pattern.statement == statement)
    }

    /// Resolves what one node runs. A key of its group wins over the same key of `[server]`.
    fn new(name: &str, group: &Group, names: Placeholders<'_>) -> Result<Role, String> {
        let Placeholders { options, own, count, .. } = names;

        // These two read a key as a regular expression or as a command, and fill in its placeholders.
        let pattern = |key, of_group, of_server| {
            let text = either(of_group, of_server).filter(|text| !text.is_empty());
            in_key(key, text.map(|text| pattern(&text, names)).transpose())
        };
        let command = |key, of_group, of_server| {
            in_key(key, either(of_group, of_server).map(|text| names.fill(&text)).transpose())
        };

        let server = Role::server_of(name, group, names)?;
        let commands = Role::commands_of(names)?;
        let versions = Role::versions_of(&server, names)?;

        // A health check decides when the server is ready, else a log line, else its first port.
        let health = command("health", &group.health, &options.health)?;
        let health = health
            .filter(|text| !text.is_empty())
            .map(|text| HealthCheck::new(server.shell(&text)));
        let ready = pattern("ready", &group.ready, &options.ready)?;
        let readiness = match &ready {
            _ if health.is_some() => Readiness::HealthCheck,
            Some(pattern) if pattern.as_str() == AT_ONCE => Readiness::AtOnce,
            Some(_) => Readiness::LogLine,
            None => Readiness::Port,
        };

        // The program of a terminal may be a job.
        let mut policy = Policy::new(readiness, group.on_exit.unwrap_or(options.on_exit), None);
        let mut previous = Vec::new();
        if own.index() < options.terminals.len() {
            policy.is_terminal = true;
            policy.kind = if policy.is_job() { Kind::Job } else { Kind::ServerOrJob };
            // Start it after the previous terminal, as a user would. With a line of `ready`, that one may need it.
            if group.at.is_none() && readiness == Readiness::Port {
                previous.extend(own.0.checked_sub(1).map(NodeId));
            }
        }

        Ok(Role {
            health,
            after_start: Vec::new(),
            server,
            versions,
            actions: actions(names, count)?,
            policy,
            setup: command("setup", &group.setup, &options.setup)?,
            repair: command("repair", &group.repair, &options.repair)?,
            at: Time::ZERO + group.at.unwrap_or_default(),
            after: in_key(
                "after",
                group.after.as_ref().map_or(Ok(previous), |text| nodes_named(text, options, count)),
            )?,
            ready,
            patterns: patterns::of(group, names)?,
            typed: terminals::typed(names)?,
            shard: command("shard", &group.shard, &options.shard)?
                .or(group.leads.as_ref().map(|_| name.into()))
                .unwrap_or_default(),
            highlight: pattern("highlight", &None, &options.highlight)?,
            commands,
        })
    }

    /// Resolves how the server of a node starts: its program, arguments, variables and files.
    fn server_of(name: &str, group: &Group, names: Placeholders<'_>) -> Result<Start, String> {
        let Placeholders { options, own, .. } = names;

        // Find the default for the program and its arguments. An image or a compose file brings its own.
        let is_root_of_service = options.compose.is_some() && group.root.is_some();
        let terminal = options.terminals.get(own.index()).map(|command| terminals::split(command));
        let (bin, args) = match &terminal {
            Some((program, args)) => {
                (&Some(program.to_string()), &args.iter().map(ToString::to_string).collect())
            }
            None if group.image.is_some() || is_root_of_service => {
                (&Some(String::new()), &Vec::new())
            }
            None => (&options.bin, &options.args),
        };

        let server = Start {
            container: options.is_contained(group).then(|| name.into()),
            bin: either(&group.bin, bin).ok_or_else(|| {
                format!("{} is in no group, and `bin` is missing", name_of(own, options))
            })?,
            args: in_key("args", arguments(group.args.as_ref().unwrap_or(args), names))?,
            env: in_key("env", table(&[&options.env, &group.env], names))?,
            files: in_key("files", table(&[&options.files, &group.files], names))?,
        };

        // Reject a file that would lie outside of the home directory.
        let is_outside = |path: &&String| path.split('/').any(|part| ["", ".."].contains(&part));
        if let Some(path) = server.files.keys().find(is_outside) {
            return Err(format!(
                "in `files`, {path:?} is not a file below {HOME}; write a path such as \"server.conf\""
            ));
        }
        Ok(server)
    }

    /// The entries of `commands` that run on this node, in the order of their times.
    fn commands_of(names: Placeholders<'_>) -> Result<Vec<(Option<Span>, String)>, String> {
        let Placeholders { options, own, count, .. } = names;
        let mut commands = Vec::<(Option<Span>, String)>::new();
        for command in &options.commands {
            if command.run.trim().is_empty() {
                return Err(
                    "in `commands`, `run` is missing; write the command for the shell".into()
                );
            }
            if in_key("on", nodes_named(command.on.as_deref().unwrap_or("n1"), options, count))?
                .contains(&own)
            {
                let index = commands.partition_point(|(at, _)| *at <= command.at);
                commands.insert(index, (command.at, in_key("run", names.fill(&command.run))?));
            }
        }
        Ok(commands)
    }

    /// How each version of `server` starts after an upgrade.
    fn versions_of(
        server: &Start,
        names: Placeholders<'_>,
    ) -> Result<VecMap<String, Start>, String> {
        let options = names.options;
        let mut versions = VecMap::new();
        for (name, version) in &options.versions {
            let key = format!("versions.{name}");
            let mut start = server.clone();
            start.bin = version.bin.clone().unwrap_or(start.bin);
            start.args = in_key(
                &key,
                version.args.as_ref().map_or(Ok(start.args), |args| arguments(args, names)),
            )?;
            start.env.extend(in_key(&key, table(&[&version.env], names))?);
            versions.insert(name.clone(), start);
        }
        Ok(versions)
    }
}

fn actions(names: Placeholders<'_>, count: u32) -> Result<VecMap<String, Action>, String> {
    let mut all = VecMap::new();
    for (name, written) in &names.options.actions {
        let mut action = written.action();
        action.run = in_key("actions", names.fill(&action.run))?;
        if let Some(nodes) = &action.random {
            in_key("random", nodes_named(nodes, names.options, count))?;
        }
        all.insert(name.clone(), action);
    }
    Ok(all)
}

impl Roles {
    /// Adds what images and the compose file say. `written` are the options without the groups of that file.
    pub(crate) fn complete(
        &mut self,
        containers: &Containers,
        options: &Options,
        written: &Options,
    ) {
        let count = self.nodes.len() as u32;
        for role in self.nodes.iter_mut().filter_map(Rc::get_mut) {
            let Some(name) = &role.server.container else { continue };
            let Some(contained) = containers.groups.get(name) else { continue };
            if !contained.is_like_docker {
                continue;
            }

            // Take Docker's health check, unless the scenario has its own. A job needs none.
            let group = written.groups.get(name).cloned().unwrap_or_default();
            if group.health.is_none() && options.health.is_none() {
                let is_job = role.policy.is_job();
                role.health = if is_job { None } else { contained.health_check(&role.server) };
            }

            // Wait for the services that it depends on.
            for (other, needs_more) in contained.dependencies() {
                let list = if needs_more { &mut role.after } else { &mut role.after_start };
                list.extend(nodes_named(&other, options, count).unwrap_or_default());
            }

            // Take Docker's restart policy, unless the scenario says what follows an exit.
            let restart = if group.on_exit.is_none() { contained.restart() } else { None };
            let readiness =
                if role.health.is_some() { Readiness::HealthCheck } else { role.policy.readiness };
            let on_exit = options.groups[name].on_exit.unwrap_or(options.on_exit);
            let mut policy = Policy::new(readiness, on_exit, restart);
            policy.is_container = true;
            policy.has_ports = contained.has_ports();
            policy.grace = contained.grace();
            if let Some(service) = &contained.service {
                policy.publishes = !service.published.is_empty();
                if restart.is_some() {
                    // Here, it can be a job only because another service waits for it.
                    let is_awaited = options.groups[name].on_exit == Some(OnExit::Done);
                    policy.attempts = service.attempts;
                    policy.is_optional = is_awaited && !service.must_complete;
                }
            }
            role.policy = policy;
        }
        self.share_variables_with_tests();
    }

    /// Gives tests that run in the image of a service the variables of that service. Their own ones win.
    fn share_variables_with_tests(&mut self) {
        let Some(steps) = &mut self.test else { return };
        let Start { container, env, .. } = &mut steps.surroundings;
        if container.is_some()
            && let Some(role) = self.nodes.iter().find(|role| role.server.container == *container)
        {
            let own = std::mem::replace(env, role.server.env.clone());
            env.extend(own);
        }
    }

    /// Resolves what each node, each client and the machine of the tests start.
    pub(crate) fn new(options: &Options, count: u32, clients: u32) -> Result<Roles, String> {
        let groups = Roles::assign_groups(options, count)?;
        let asked = nodes_named(options.client_nodes.as_deref().unwrap_or("all"), options, count);
        let mut roles = Roles { asked: in_key("client-nodes", asked)?, ..Roles::default() };

        // Resolve the nodes. In their texts, a list such as `{each:…}` has the nodes of their group.
        let all = (0..count).map(NodeId);
        let no_group = Group::default();
        for (own, group) in all.clone().zip(&groups) {
            let listed = &Vec::from_iter(all.clone().filter(|node| groups[node.index()] == *group));
            let (name, group) = group.map_or(("", &no_group), |name| (name, &options.groups[name]));
            let role = Role::new(name, group, Placeholders { options, count, own, listed })?;
            roles.nodes.push(role.into());
        }

        // Resolve the clients and the tests. In their texts, such a list has the nodes that clients ask.
        for own in (0..clients).map(NodeId::client) {
            let Some(bin) = options.client.clone() else { break };
            let names = Placeholders { options, count, own, listed: &roles.asked };
            let nodes = Texts::from([("SPLITBRAIN_NODES".into(), "{each:{name}}".into())]);
            roles.clients.push(Start {
                container: None,
                bin,
                args: in_key("client-args", arguments(&options.client_args, names))?,
                env: in_key(
                    "client-env",
                    table(&[&unbuffered(), &nodes, &options.client_env], names),
                )?,
                files: Texts::new(),
            });
        }
        let names = Placeholders { options, count, own: NodeId(count), listed: &roles.asked };
        roles.test = options.test.as_ref().map(|test| Steps::new(test, names)).transpose()?;
        Ok(roles)
    }

    /// Returns the name of the group of each node. A node can be in at most one.
    fn assign_groups(options: &Options, count: u32) -> Result<Vec<Option<&String>>, String> {
        let mut groups = vec![None; count as usize];
        for name in options.groups.keys() {
            let nodes = in_key(&format!("groups.{name}.nodes"), nodes_named(name, options, count))?;
            for node in nodes {
                if let Some(other) = groups[node.index()].replace(name) {
                    let node = name_of(node, options);
                    return Err(format!(
                        "{node} is in the groups {other:?} and {name:?}; keep one"
                    ));
                }
            }
        }
        Ok(groups)
    }
}

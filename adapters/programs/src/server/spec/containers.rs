//! The groups that have their own files. What they run comes from the scenario, else from the compose file, else from
//! the image.

use super::mounts::{self, on_host};
use super::options::{Group, Options, Texts, paths};
use super::roles::Start;
use super::{compose, groups, images};
use crate::json::printable;
use crate::launch::program::{hash, surroundings};
use containers::compose::{Condition, Project, Restart, Service, Source, Written};
use containers::image::Config;
use native::{Container, Content, Exec, HOME, Mount, Runtime};
use sim_core::Span;
use sim_core::sorted::VecMap;
use std::path::Path;

/// Where tests in an image find the current directory.
pub(crate) const HERE: &str = "/here";
/// Docker's default for both times of a health check.
const HEALTH_TIME: Span = Span::secs(30);

#[derive(Default)]
pub(crate) struct Containers {
    /// By their groups. The nodes without a group have the empty name.
    pub groups: VecMap<String, Contained>,
    pub notes: Vec<String>,
    /// What a failure records, by name.
    pub versions: Vec<(String, String)>,
}

pub(crate) struct Contained {
    mounts: Vec<Mount>,
    config: Config,
    pub service: Option<Service>,
    /// Whether Docker's rules for its start apply. A mere root folder has those of the host.
    pub is_like_docker: bool,
}

/// How a supervisor learns that a server works.
#[derive(Clone)]
pub(crate) struct HealthCheck {
    pub command: Start,
    pub interval: Span,
    pub timeout: Span,
    /// The time after a start in which the command may still be missing.
    pub start_period: Span,
    /// How messages quote it.
    pub shown: String,
}

impl HealthCheck {
    pub(crate) fn new(command: Start) -> HealthCheck {
        let shown = match &command.args[..] {
            [flag, text] if command.bin.ends_with("sh") && flag.ends_with('c') => text.clone(),
            args => format!("{} {}", command.bin, args.join(" ")),
        };
        HealthCheck {
            command,
            interval: HEALTH_TIME,
            timeout: HEALTH_TIME,
            start_period: Span::ZERO,
            shown,
        }
    }
}

fn span(time: std::time::Duration) -> Span {
    Span(time.as_nanos().min(1 << 60) as u64)
}

/// Checks the keys of a scenario that are about containers.
pub(crate) fn check(options: &Options) -> Result<(), String> {
    for (name, group) in &options.groups {
        if let Some(why) = find_mistake(group, options) {
            return Err(format!("the group {name:?} {why}"));
        }
    }

    // The tests can only take the files of a group that has its own.
    let with_files = options.groups.iter().filter(|(_, group)| options.is_contained(group));
    let contained = Vec::from_iter(with_files.map(|(name, _)| name));
    if let Some(name) = options.test.as_ref().and_then(|test| test.from.as_deref())
        && !contained.contains(&&groups::name_for(name))
    {
        return Err(format!(
            "in `test.from`, {name:?} is not one of the services with an image or a root: {contained:?}"
        ));
    }

    let selects_services = options.without.is_some() || options.profiles.is_some();
    if selects_services && options.compose.is_none() {
        let why = "`without` and `profiles` are only for `compose`; add that key, or remove them";
        return Err(why.into());
    }
    Ok(())
}

/// Says what is wrong with the keys of a group that are about its container.
fn find_mistake(group: &Group, options: &Options) -> Option<&'static str> {
    if group.image.is_some() && group.root.is_some() {
        return Some("has both `image` and `root`; keep one");
    }
    let needs_container = group.user.is_some() || !group.mounts.is_empty();
    if needs_container && !options.is_contained(group) {
        return Some("needs `image` or `root` for its `user` and its `mounts`");
    }
    if group.mounts.keys().any(|path| !path.starts_with('/') || path == "/") {
        return Some(
            "has a wrong path in `mounts`; write the path in the container first, such as { \"/app\" = \"src\" }",
        );
    }
    None
}

/// The files and folders that stand for their programs after `--allow`.
pub(crate) fn sources(options: &Options) -> impl Iterator<Item = &str> {
    let files = paths(if options.compose.is_some() { &options.compose } else { &options.images });
    files
        .iter()
        .chain(&options.root)
        .chain(options.groups.values().flat_map(|group| &group.root))
        .map(String::as_str)
}

/// What a compose file asks for, in lines that each start with a line end.
pub(crate) fn describe(options: &Options) -> String {
    let Ok(Some(project)) = compose::project(options) else { return String::new() };
    let mut lines = Vec::new();
    for (name, service) in compose::services(&project) {
        lines.push(format!("{name} ({}) runs the image {}", service.location, service.image));
        let Written { entrypoint, command, health, .. } = &service.written;
        for (part, text) in
            [("entry point", entrypoint), ("command", command), ("health check", health)]
        {
            if let Some(text) = text {
                lines.push(format!("  its {part} is {text:?}"));
            }
        }

        for mount in &service.mounts {
            if let Source::Host(path) = &mount.source {
                let path = path.canonicalize().unwrap_or(path.clone());
                lines.push(format!(
                    "  it reads {} of the host as {}",
                    path.display(),
                    mount.target
                ));
            }
        }
    }

    lines.extend(project.files.iter().map(|path| format!("settings come from {}", path.display())));
    lines.iter().map(|line| format!("\n  {}", printable(line, usize::MAX))).collect()
}

impl Containers {
    /// Prepares the files and the settings of each group that has an image or a root.
    pub(crate) fn new(options: &Options) -> Result<Containers, String> {
        let mut all = Containers::default();
        let project = compose::project(options)?;
        if let Some(project) = &project {
            all.describe_project(project);
        }

        let services =
            VecMap::from_iter(project.iter().flat_map(|project| compose::services(project)));
        let mut mounts = mounts::of_services(&services, options, &mut all.notes)?;
        all.notes.extend(mounts::additions(&services, options));

        // Prepare each group. The nodes without a group count as one with an empty name.
        let ungrouped = (&String::new(), &Group::default());
        for (name, group) in options.groups.iter().chain([ungrouped]) {
            if !options.is_contained(group) {
                continue;
            }
            let mut contained = all.prepare(group, services.get(name).copied(), options)?;

            // Add the mounts of the scenario last, because of two mounts at one path the later one counts.
            contained.mounts.extend(mounts.remove(name).unwrap_or_default());
            for (target, path) in &group.mounts {
                contained.mounts.push(Mount::new(target, on_host(path.as_ref())?, false));
            }
            all.groups.insert(name.clone(), contained);
        }

        all.check_dependencies(options);
        all.hash_mounts();
        Ok(all)
    }

    /// Records a hash of the mounted files of the host, because a run also depends on them.
    fn hash_mounts(&mut self) {
        let mounts = self.groups.values().flat_map(|contained| &contained.mounts);
        let hashes = String::from_iter(mounts.map(|mount| match &mount.content {
            Content::Host(path) if mount.target != "/" => hash::of_mount(path.as_ref()),
            _ => String::new(),
        }));
        if !hashes.is_empty() {
            let hash = hash::of_bytes(hashes.as_bytes());
            self.versions.push(("the hash of the mounts".into(), hash));
        }
    }

    /// Takes the notes of a compose file, and its hash.
    fn describe_project(&mut self, project: &Project) {
        let ignored = Vec::from_iter(project.ignored.iter().map(|key| match key.as_str() {
            "networks" => "networks (apart from names and aliases)",
            key => key,
        }));
        let ignored = ignored.join(", ");
        if !ignored.is_empty() {
            self.notes.push(format!("these keys of the compose file have no effect: {ignored}"));
        }
        self.notes.extend(project.notes.clone());

        let hashes = String::from_iter(project.files.iter().map(|path| hash::of_file(path)));
        self.versions
            .push(("the hash of the compose file".into(), hash::of_bytes(hashes.as_bytes())));
    }

    /// Docker refuses to wait for the health of a service that has no check. Stored scenarios must still run.
    fn check_dependencies(&mut self, options: &Options) {
        for service in self.groups.values().flat_map(|contained| &contained.service) {
            for (name, _) in
                service.depends_on.iter().filter(|(_, condition)| *condition == Condition::Healthy)
            {
                let group = groups::name_for(name);
                if self
                    .groups
                    .get(&group)
                    .is_some_and(|contained| contained.health_check(&Start::default()).is_none())
                    && options.groups[&group].health.is_none()
                {
                    self.notes.push(format!(
                        "{}: Docker would not start `{}`, because `{name}` has no health check. Add one, or write \
                         `service_started`",
                        service.location, service.name
                    ));
                }
            }
        }
    }

    /// Finds the root of a group, and merges the settings of its image, its service and the scenario.
    fn prepare(
        &mut self,
        group: &Group,
        service: Option<&Service>,
        options: &Options,
    ) -> Result<Contained, String> {
        // The root is an image with its own settings, or a folder of the host.
        let mut config = Config::default();
        let root = if let Some(tag) = &group.image {
            let image = images::find(tag, options)?;
            self.note_image(tag, &image.0.digest, options);
            config = image.0.config.clone();
            Content::Image(image)
        } else {
            config.directory = Some(HOME.into());
            config.volumes.push(HOME.into());
            let folder =
                Path::new(group.root.as_ref().or(options.root.as_ref()).map_or("", |root| root));
            if !folder.is_dir() {
                return Err(format!(
                    "in `root`, {} is not a folder; list an archive in `images` instead",
                    folder.display()
                ));
            }
            on_host(folder)?
        };

        // Mount the root, and an empty volume at each path that needs one.
        let is_read_only = service.is_some_and(|service| service.is_read_only);
        let mut mounts = vec![Mount::new("/", root, is_read_only)];
        mounts.extend(config.volumes.iter().map(|path| Mount::new(path, Content::Volume, false)));

        // The compose file overrides the image, and the scenario overrides both.
        if let Some(service) = service {
            config.apply(service.clone());
            let is_replaced = group.bin.is_some() || options.bin.is_some() || group.args.is_some();
            if config.entrypoint.is_empty() && config.command.is_empty() && !is_replaced {
                let Service { location: place, name, .. } = service;
                return Err(format!("{place}: no command specified for `{name}`. Add `command`"));
            }
        }
        config.user = group.user.clone().or(config.user);

        let is_like_docker = group.image.is_some() || service.is_some();
        Ok(Contained { mounts, config, service: service.cloned(), is_like_docker })
    }

    /// Records the digest of the image that runs for a tag. If the tag names a digest that no archive has, adds a note.
    fn note_image(&mut self, tag: &str, real_digest: &str, options: &Options) {
        if let Some((name, digest)) = tag.split_once('@')
            && let Some((name, _)) = name.rsplit_once(':').filter(|(_, after)| !after.contains('/'))
            && images::find(&format!("{name}@{digest}"), options).is_err()
        {
            self.notes.push(format!(
                "no archive has the digest of {tag}, so the image was chosen by its tag alone"
            ));
        }

        let version = (format!("the digest of {tag}"), real_digest.to_owned());
        if !self.versions.contains(&version) {
            self.versions.push(version);
        }
    }
}

impl Contained {
    /// The files and names of a node, or of the tests, which also get the folder `here`.
    pub(crate) fn container(&self, node: &str, start: &Start, here: Option<&str>) -> Container {
        let mut container = Container::default();
        let own = self
            .service
            .as_ref()
            .and_then(|service| service.host_name.clone())
            .filter(|_| here.is_none());
        container.name = own.unwrap_or(node.into());
        container.hosts = self
            .service
            .iter()
            .flat_map(|service| &service.extra_hosts)
            .map(|(name, ip)| format!("{ip} {name}\n"))
            .collect();

        container.mounts = self.mounts.clone();
        container.mounts.iter_mut().for_each(|mount| mount.is_substitute &= here.is_some());
        container
            .mounts
            .extend(here.map(|path| Mount::new(HERE, Content::Host(path.into()), false)));
        container.files = start
            .files
            .iter()
            .map(|(name, text)| (format!("{HOME}/{name}"), text.clone()))
            .collect();

        // The tests are no service, so they keep the names and the addresses of the first start.
        if self.is_like_docker {
            container.files.push(("/.dockerenv".into(), String::new()));
            container.runtime = Runtime::Docker;
        }
        if let Some(service) = self.service.as_ref().filter(|_| here.is_none()) {
            container.runtime = Runtime::Compose;
            container.domain.clone_from(&service.domain_name);
        }
        container
    }

    pub(crate) fn arguments(&self, start: &Start) -> Vec<String> {
        let Config { entrypoint, command, .. } = &self.config;
        match start.bin.is_empty() {
            true => [&entrypoint[..], if start.args.is_empty() { command } else { &start.args }]
                .concat(),
            false => [std::slice::from_ref(&start.bin), &start.args].concat(),
        }
    }

    /// `env` has the defaults.
    pub(crate) fn exec(&self, start: &Start, mut env: Texts, is_service: bool) -> Exec {
        let has_terminal =
            is_service && self.service.as_ref().is_some_and(|service| service.has_terminal);
        if has_terminal {
            env.insert("TERM".into(), "xterm".into());
        }
        env.extend(self.config.env.iter().cloned().chain(start.env.clone()));
        env.extend(surroundings::named());
        super::installed::set_paths_of_rules(&mut env);
        // The last folder has the module `splitbrain`.
        let path = env.entry("PYTHONPATH".into()).or_default();
        path.extend([if path.is_empty() { "" } else { ":" }, native::PROVIDED]);

        let mut exec = Exec::default();
        let config = &self.config;
        (exec.args, exec.is_service) = (self.arguments(start), is_service);
        exec.env = env.iter().map(|(name, value)| format!("{name}={value}")).collect();
        [exec.user, exec.directory, exec.stop_signal] =
            [&config.user, &config.directory, &config.stop_signal]
                .map(|text| text.clone().unwrap_or_default());
        exec.has_init =
            self.service.as_ref().map_or(!self.is_like_docker, |service| service.has_init);
        exec.has_terminal = has_terminal;
        exec.keeps_input_open =
            is_service && self.service.as_ref().is_some_and(|service| service.keeps_input_open);
        exec
    }

    pub(crate) fn health_check(&self, server: &Start) -> Option<HealthCheck> {
        let both =
            || self.service.iter().flat_map(|service| &service.health).chain(&self.config.health);
        let (bin, args) = both().find_map(|health| health.command.as_ref())?.split_first()?;
        let [interval, timeout] =
            [both().find_map(|health| health.interval), both().find_map(|health| health.timeout)]
                .map(|time| time.filter(|time| !time.is_zero()).map_or(HEALTH_TIME, span));
        let start_period = both().find_map(|health| health.start_period).map_or(Span::ZERO, span);
        let check =
            HealthCheck::new(Start { bin: bin.clone(), args: args.into(), ..server.clone() });
        Some(HealthCheck { interval, timeout, start_period, ..check })
    }

    /// The names in a folder of its image or of a mount.
    pub(crate) fn list(&self, folder: &str) -> Vec<String> {
        native::names_in(&self.container("", &Start::default(), None), folder)
    }

    pub(crate) fn has_ports(&self) -> bool {
        !self.config.ports.is_empty()
    }

    pub(crate) fn grace(&self) -> Option<Span> {
        self.service.as_ref()?.stop_grace.map(span)
    }

    pub(crate) fn restart(&self) -> Option<Restart> {
        self.service.as_ref().map(|service| service.restart)
    }

    /// The groups for which it waits, and whether it needs more than their start.
    pub(crate) fn dependencies(&self) -> impl Iterator<Item = (String, bool)> {
        let all = self.service.iter().flat_map(|service| &service.depends_on);
        all.map(|(name, condition)| (groups::name_for(name), *condition != Condition::Started))
    }
}

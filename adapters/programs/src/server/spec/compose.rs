//! Turns the services of a compose file into groups.

use super::groups;
use super::options::{OnExit, Options, paths};
use crate::launch::program::permission;
use crate::session::{SESSION, lock};
use crate::workload::MAX_NODES;
use containers::compose::{self, Condition, Project, Restart, Service};
use std::borrow::Cow;
use std::path::PathBuf;
use std::sync::Arc;

pub(crate) fn project(options: &Options) -> Result<Option<Arc<Project>>, String> {
    let Options { compose: files @ Some(_), values, profiles, without, .. } = options else {
        return Ok(None);
    };
    let key = format!("{files:?} {values:?} {profiles:?} {without:?}");
    let mut read = lock(&SESSION.servers.projects);
    if let Some((_, project)) = read.iter().find(|(known, _)| *known == key) {
        return Ok(Some(project.clone()));
    }

    permission::check_unsealed()?;
    let [profiles, without] = [profiles, without].map(|names| {
        Vec::from_iter(groups::words(names.as_deref().unwrap_or("")).map(String::from))
    });
    let files = Vec::from_iter(paths(files).iter().map(PathBuf::from));
    let project =
        Arc::new(compose::read(&files, &Vec::from_iter(values.clone()), &profiles, &without)?);
    read.push((key, project.clone()));
    Ok(Some(project))
}

/// The services that run, each with the name of its group.
pub(crate) fn services(project: &Project) -> impl Iterator<Item = (String, &Service)> {
    project
        .services
        .iter()
        .filter(|service| service.replicas > 0)
        .map(|service| (groups::name_for(&service.name), service))
}

/// Returns the options with a group for each service, and a client for `put`. What the scenario says stays.
pub(crate) fn expand(options: &Options) -> Result<Cow<'_, Options>, String> {
    if options.put.is_some() || options.get.is_some() {
        let with_client = super::http_store::with_client(options)?;
        return Ok(Cow::Owned(expand(&with_client)?.into_owned()));
    }
    let Some(project) = project(options)? else { return Ok(Cow::Borrowed(options)) };

    let mut expanded = options.clone();
    let machines = services(&project).count();
    if machines > MAX_NODES as usize {
        return Err(format!(
            "the compose file has {machines} services, and at most {MAX_NODES} can run. List others in `without`"
        ));
    }

    // Give each service a group. A key that the scenario has written for this group wins.
    let mut names = Vec::new();
    for (name, service) in services(&project) {
        if names.contains(&name) {
            return Err(format!(
                "{}: two services would have the name {name:?}; rename one",
                service.location
            ));
        }
        names.push(name.clone());

        let group = expanded.groups.entry(name).or_default();
        if group.root.is_none() {
            group.image.get_or_insert_with(|| service.image.clone());
        }
        if group.nodes.is_none() {
            group.count.get_or_insert(service.replicas);
        }

        // A service is a job if another one waits for its completion.
        if group.on_exit.is_none() {
            if is_awaited(service, &project) {
                group.on_exit = Some(OnExit::Done);
            } else if service.restart != Restart::No {
                group.on_exit = Some(OnExit::Restart);
            }
        }
    }

    // Reject a group without a program, which is probably a mistyped name of a service.
    let names = names.join(", ");
    for (name, group) in &expanded.groups {
        if group.image.is_none() && group.root.is_none() && group.bin.is_none() {
            return Err(format!(
                "the group {name:?} has no `bin`, and is not one of the services {names}"
            ));
        }
    }
    Ok(Cow::Owned(expanded))
}

/// Whether another service waits until this one has completed.
pub(crate) fn is_awaited(service: &Service, project: &Project) -> bool {
    let mut needs = project.services.iter().flat_map(|dependent| &dependent.depends_on);
    needs.any(|(name, condition)| *name == service.name && *condition == Condition::Completed)
}

/// Returns the shell commands that write the archive of all images.
pub(crate) fn save_command(options: &Options) -> String {
    let flags = |flag: &str, all: &mut dyn Iterator<Item = &str>| {
        String::from_iter(all.map(|value| format!(" {flag} {}", permission::as_word(value))))
    };

    let save = write_docker_save(options);

    // With a compose file, Docker must pull and build the images before it can save them.
    let files = match paths(&options.compose) {
        [] => return save,
        // With `-f`, Docker would leave out the override file.
        [file] if ["compose.yaml", "compose.yml"].contains(&file.trim_start_matches("docker-")) => {
            String::new()
        }
        all => flags("-f", &mut all.iter().map(String::as_str)),
    };
    let profiles =
        flags("--profile", &mut groups::words(options.profiles.as_deref().unwrap_or("")));
    format!(
        "docker compose{files}{profiles} pull --ignore-buildable && docker compose{files}{profiles} build && {save}"
    )
}

/// Writes the command `docker save` for all images, after a `docker tag` for each that needs another tag.
fn write_docker_save(options: &Options) -> String {
    let mut tags = Vec::new();
    let mut tagging = String::new();
    for image in options.groups.values().flat_map(|group| &group.image) {
        let new_tag = containers::image::tag_for(image);
        let tag = permission::as_word(new_tag.as_ref().unwrap_or(image));
        if tags.contains(&tag) {
            continue;
        }
        if new_tag.is_some() {
            tagging += &format!("docker tag {} {tag} && ", permission::as_word(image));
        }
        tags.push(tag);
    }

    let named = paths(&options.images).iter().find(|path| path.ends_with(".tar"));
    let archive = permission::as_word(named.map_or("images.tar", |path| path));
    format!("{tagging}docker save -o {archive} {}", tags.join(" "))
}

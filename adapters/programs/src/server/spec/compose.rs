//! Turns the services of a compose file into groups.

use super::groups;
use super::options::{OnExit, Options, paths};
use crate::launch::program::permission;
use crate::session::{SESSION, lock};
use crate::workload::MOST_NODES;
use containers::compose::{self, Condition, Project, Restart, Service};
use std::borrow::Cow;
use std::path::PathBuf;
use std::sync::Arc;

pub fn project(options: &Options) -> Result<Option<Arc<Project>>, String> {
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
pub fn services(project: &Project) -> impl Iterator<Item = (String, &Service)> {
    project
        .services
        .iter()
        .filter(|service| service.replicas > 0)
        .map(|service| (groups::name_for(&service.name), service))
}

/// Returns the options with a group for each service, and a client for `put`. What the scenario says stays.
pub fn expand(options: &Options) -> Result<Cow<'_, Options>, String> {
    if options.put.is_some() || options.get.is_some() {
        return Ok(Cow::Owned(expand(&super::http_store::with_client(options)?)?.into_owned()));
    }
    let Some(project) = project(options)? else { return Ok(Cow::Borrowed(options)) };

    let mut all = options.clone();
    let machines = services(&project).count();
    if machines > MOST_NODES as usize {
        return Err(format!(
            "the compose file has {machines} services, and at most {MOST_NODES} can run. List others in `without`"
        ));
    }

    // Give each service a group. A key that the scenario has written for this group wins.
    let mut names = Vec::new();
    for (name, service) in services(&project) {
        if names.contains(&name) {
            return Err(format!(
                "{}: two services would have the name {name:?}; rename one",
                service.place
            ));
        }
        names.push(name.clone());

        let group = all.groups.entry(name).or_default();
        if group.root.is_none() {
            group.image.get_or_insert_with(|| service.image.clone());
        }
        if group.nodes.is_none() {
            group.count.get_or_insert(service.replicas);
        }

        // A service is a job if another one waits for its completion.
        let is_job =
            project.services.iter().flat_map(|dependent| &dependent.depends_on).any(
                |(other, condition)| *other == service.name && *condition == Condition::Completed,
            );
        let restarts = (service.restart != Restart::No).then_some(OnExit::Restart);
        group.on_exit = group.on_exit.or(is_job.then_some(OnExit::Done)).or(restarts);
    }

    // A group without a program is probably a mistyped name of a service.
    let names = names.join(", ");
    match all
        .groups
        .iter()
        .find(|(_, group)| group.image.is_none() && group.root.is_none() && group.bin.is_none())
    {
        Some((name, _)) => {
            Err(format!("the group {name:?} has no `bin`, and is none of the services {names}"))
        }
        None => Ok(Cow::Owned(all)),
    }
}

/// The commands that write the archive of all images.
pub fn save_command(options: &Options) -> String {
    let flags = |flag: &str, all: &mut dyn Iterator<Item = &str>| {
        String::from_iter(all.map(|value| format!(" {flag} {}", permission::as_word(value))))
    };

    // Collect the tag of each image. An image that needs another tag for the archive gets it first.
    let mut tags = Vec::new();
    let mut tagging = String::new();
    for image in options.groups.values().flat_map(|group| &group.image) {
        let tag = containers::image::tag_for(image);
        let [image, name] =
            [image, tag.as_ref().unwrap_or(image)].map(|word| permission::as_word(word));
        if !tags.contains(&name) {
            tagging.extend(tag.map(|_| format!("docker tag {image} {name} && ")));
            tags.push(name);
        }
    }

    let archive = permission::as_word(
        paths(&options.images)
            .iter()
            .find(|path| path.ends_with(".tar"))
            .map_or("images.tar", |path| path),
    );
    let save = format!("{tagging}docker save -o {archive} {}", tags.join(" "));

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

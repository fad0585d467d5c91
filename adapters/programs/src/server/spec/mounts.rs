//! The mounts of the services of a compose file, and what a scenario adds to them.

use super::groups::nodes_named;
use super::images::{self, Directory};
use super::options::{Options, paths};
use crate::json::printable;
use crate::workload::MAX_NODES;
use containers::compose::{Service, Source};
use containers::volumes::{self, Placed};
use native::{Content, Mount};
use sim_core::sorted::VecMap;
use std::path::Path;
use std::sync::Arc;

/// By the names of their groups.
type Services<'a> = VecMap<String, &'a Service>;

pub(crate) fn on_host(path: &Path) -> Result<Content, String> {
    let real =
        path.canonicalize().map_err(|why| format!("cannot find {}: {why}", path.display()))?;
    match ["/dev", "/proc", "/sys"].iter().any(|folder| real.starts_with(folder))
        || !real.is_dir() && !real.is_file()
    {
        true => Err(format!(
            "{} is not a regular file or folder, so it cannot be simulated",
            path.display()
        )),
        false => Ok(Content::Host(real.to_string_lossy().into())),
    }
}

/// Returns the mounts of each service. For the tests, a private volume is marked as only a substitute.
pub(crate) fn of_services(
    services: &Services<'_>,
    options: &Options,
    notes: &mut Vec<String>,
) -> Result<VecMap<String, Vec<Mount>>, String> {
    // Collect the image and the number of replicas of each service. They decide which volumes are shared, and what
    // these start with.
    let names = Vec::from_iter(services.keys());
    let mut images = Vec::new();
    for name in &names {
        let tag = options.groups[*name].image.as_ref();
        images.push(tag.map(|tag| images::find(tag, options)).transpose()?);
    }
    let mut users = Vec::new();
    for ((name, service), image) in services.iter().zip(&images) {
        let replicas = nodes_named(name, options, MAX_NODES)?.len();
        users.push((*service, replicas, image.as_ref().map(|unpacked| &unpacked.0)));
    }
    let placed = volumes::place(&users, &Path::new(".").canonicalize().unwrap_or_default());
    notes.extend(volumes::notes(&users, &placed));

    let mut all = VecMap::<String, Vec<Mount>>::new();
    for Placed { user, mount, shared, content, .. } in placed {
        // Choose what the mount starts with. A directory of an image may fill it.
        let directory =
            content.and_then(|(owner, path)| Some(Directory(images[owner].clone()?, path)));
        let is_filled = volumes::is_filled(&mount);
        let content = match (mount.source, directory) {
            (Source::Host(path), _) if !path.exists() => {
                let target = &mount.target;
                notes.push(format!(
                    "the source of the mount {target} does not exist on the host, so an empty folder was mounted"
                ));
                Content::Empty
            }
            (Source::Host(path), None) if !is_filled => on_host(&path)?,
            (Source::Memory, _) => Content::Memory,
            (Source::Text(text), _) => Content::Text(text),
            (_, Some(directory)) => Content::Image(Arc::new(directory)),
            _ if is_filled => Content::Volume,
            _ => Content::Empty,
        };

        // Add it to the mounts of its service.
        let is_placeholder = mount.volume.is_some() || matches!(content, Content::Empty);
        let mut own = Mount::new(&mount.target, content, mount.is_read_only);
        own.is_substitute = shared.is_none() && is_placeholder;
        own.shared = shared;
        all.entry(names[user].clone()).or_default().push(own);
    }
    Ok(all)
}

/// `--allow` names only the compose file, but a scenario or a stored failure can reach more of the host.
pub(crate) fn additions(services: &Services<'_>, options: &Options) -> Option<String> {
    options.compose.as_ref()?;
    let mut all = Vec::new();
    for path in paths(&options.images).iter().filter(|path| *path != "images.tar") {
        all.push(format!("the archive `{path}`"));
    }
    for (name, group) in &options.groups {
        if let Some(image) = group
            .image
            .as_ref()
            .filter(|image| services.get(name).is_none_or(|own| own.image != **image))
        {
            all.push(format!("the image `{image}` for {name}"));
        }
        for (target, path) in &group.mounts {
            all.push(format!("`{path}` of the host as {target} in {name}"));
        }
    }
    let list = printable(&sim_core::words::join(&all), usize::MAX);
    (!all.is_empty()).then(|| format!("besides the compose file, the scenario uses {list}"))
}

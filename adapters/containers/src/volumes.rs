//! Finds all mounts of each service, those that services share, and what a shared volume has at first.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::compose::{Mount, Service, Source};
use crate::image::Image;
use crate::paths::clean;

const MAX_LINKS: usize = 40;

/// A service that runs, with its number of replicas and its image.
pub type User<'a> = (&'a Service, usize, Option<&'a Image>);

/// A mount of one service.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Placed {
    /// The place of the service in the list of users.
    pub user: usize,
    /// The mount itself.
    pub mount: Mount,
    /// If it is shared: its path on the shared disk. It does not depend on where the project lies.
    pub shared: Option<String>,
    /// For a shared volume: the user whose image has its first content, and the path of that content.
    pub content: Option<(usize, String)>,
}

impl Placed {
    /// An absolute path of the host, or the name of a volume with the path in it.
    fn origin(&self) -> Option<&Path> {
        match &self.mount.source {
            Source::Host(path) => Some(path),
            _ => self.mount.volume.as_deref().map(Path::new),
        }
    }
}

/// The mounts of all users, with those that their images declare. Each user's are sorted by target.
pub fn place(users: &[User<'_>], project: &Path) -> Vec<Placed> {
    let mut all = Vec::new();
    for user in order_of_start(users) {
        all.extend(mounts_of(user, users, &all));
    }

    // The mounts of a shared family get one name, and the same first content.
    let mut names = Vec::new();
    for (top, family) in families(&all, users) {
        if !is_shared(&Vec::from_iter(family.iter().map(|at| &all[*at])), users) {
            continue;
        }
        let name = free_name(&all[family[0]], project, &names);
        let whole =
            family.iter().map(|at| &all[*at]).filter(|placed| placed.origin() == Some(&top));
        let content = first_content(whole.filter(|placed| is_filled(&placed.mount)), users);

        // A mount of an inner folder gets the rest of its path as well.
        for at in family {
            let parts = all[at].origin().into_iter().flatten().skip(top.iter().count());
            let rest = String::from_iter(parts.map(|part| format!("/{}", part.to_string_lossy())));
            all[at].shared = Some(format!("{name}{rest}"));
            all[at].content = content.clone().map(|(user, path)| (user, path + &rest));
        }
        names.push(name);
    }
    all
}

/// Groups the mounts whose origins lie in the same folder.
/// Returns each such folder with the positions of its mounts.
fn families(all: &[Placed], users: &[User<'_>]) -> Vec<(PathBuf, Vec<usize>)> {
    let mut by_origin = BTreeMap::<PathBuf, Vec<usize>>::new();
    for (at, placed) in all.iter().enumerate() {
        if let Some(origin) = placed.origin() {
            by_origin.entry(origin.into()).or_default().push(at);
        }
    }

    // A database or a setting with a single mount does not join the folder around it.
    let stays_apart = |members: &[usize]| match *members {
        [only] => is_database(&all[only], users) || is_setting(&all[only].mount),
        _ => false,
    };

    // Paths are sorted by their parts, so a folder is followed by all that lies in it.
    let mut families: Vec<(PathBuf, Vec<usize>)> = Vec::new();
    for (origin, members) in by_origin {
        match families.last_mut().filter(|(top, _)| origin.starts_with(top)) {
            Some(_) if stays_apart(&members) => {}
            Some((_, family)) => family.extend(members),
            None => families.push((origin, members)),
        }
    }
    families.sort_by_key(|(_, family)| family[0]);
    families
}

/// One sentence for each shared volume, folder or file.
pub fn notes(users: &[User<'_>], all: &[Placed]) -> Vec<String> {
    let mut sharers = BTreeMap::<&str, Vec<&str>>::new();
    for placed in all {
        if let Some(name) = placed.shared.as_deref().and_then(|path| path.split('/').next()) {
            sharers.entry(name).or_default().push(&users[placed.user].0.name);
        }
    }
    let note = |(name, mut services): (&str, Vec<&str>)| {
        services.dedup();
        format!(
            "`{name}` is shared ({}), so power losses and disk faults did not affect it",
            services.join(", ")
        )
    };
    sharers.into_iter().map(note).collect()
}

/// Docker creates a service after those that it depends on.
fn order_of_start(users: &[User<'_>]) -> Vec<usize> {
    let mut left = Vec::from_iter(0..users.len());
    let mut order = Vec::new();
    while !left.is_empty() {
        let is_left = |name: &str| left.iter().any(|at| users[*at].0.name == name);
        let free = left
            .iter()
            .position(|at| !users[*at].0.depends_on.iter().any(|(name, _)| is_left(name)));
        order.push(left.remove(free.unwrap_or(0)));
    }
    order
}

/// Returns the mounts of one user (a service that runs), sorted by target. `earlier` has those of the users that start
/// before it.
fn mounts_of(user: usize, users: &[User<'_>], earlier: &[Placed]) -> Vec<Placed> {
    let (service, _, image) = users[user];

    // Each volume of the image is an anonymous volume.
    let mut mounts = Vec::new();
    for path in image.iter().flat_map(|image| &image.config.volumes) {
        mounts.push(Mount {
            has_nocopy: false,
            is_secret: false,
            target: clean(path),
            source: Source::Volume,
            is_read_only: false,
            volume: None,
        });
    }

    // Copy the host folders and named volumes of each service in `volumes_from`.
    for (name, is_read_only) in &service.volumes_from {
        for placed in earlier {
            let (owner, ..) = users[placed.user];
            if owner.name == *name && placed.origin().is_some() {
                let is_read_only = placed.mount.is_read_only || *is_read_only;
                mounts.push(Mount { is_read_only, ..placed.mount.clone() });
            }
        }
    }

    // Find out whether another service takes this one's volumes. The anonymous ones then need names.
    let mut lenders = users.iter().flat_map(|(other, ..)| &other.volumes_from);
    let is_lent = lenders.any(|(name, _)| *name == service.name);

    // Add the service's own mounts. Of two mounts at one path, keep the later one.
    let mut by_target = BTreeMap::new();
    for mut mount in mounts.into_iter().chain(service.mounts.clone()) {
        if is_lent && mount.source == Source::Volume && mount.volume.is_none() {
            mount.volume = Some(format!("{}{}", service.name, mount.target.replace('/', "+")));
        }
        if let Source::Host(path) = &mut mount.source {
            *path = real_path(path);
        }
        by_target.insert(mount.target.clone(), Placed { user, mount, shared: None, content: None });
    }
    by_target.into_values().collect()
}

/// Without links. Its last parts need not exist.
fn real_path(path: &Path) -> PathBuf {
    let resolved = path
        .ancestors()
        .find_map(|start| Some(start.canonicalize().ok()?.join(path.strip_prefix(start).ok()?)));
    resolved.as_deref().unwrap_or(path).iter().collect()
}

/// For mounts that lie inside the first one. Nested folders of a single machine stay on its disk, which gets faults.
fn is_shared(family: &[&Placed], users: &[User<'_>]) -> bool {
    let first = family[0];
    let meets = |other: &&Placed| {
        other.user != first.user || other.origin() == first.origin() || other.mount.volume.is_some()
    };
    (users[first.user].1 > 1 || family[1..].iter().any(meets))
        && family.iter().any(|placed| !placed.mount.is_read_only)
}

/// No service writes such a file for another one, so it must not take the faults from the folder around it.
fn is_setting(mount: &Mount) -> bool {
    let Source::Host(path) = &mount.source else { return false };
    mount.target.starts_with("/docker-entrypoint")
        || path.is_file() && (mount.is_read_only || mount.target.starts_with("/etc/"))
}

/// An application often mounts the whole project, in which a database has its folder. That one must still get faults.
fn is_database(placed: &Placed, users: &[User<'_>]) -> bool {
    let (_, replicas, image) = users[placed.user];
    let mut declared = image.iter().flat_map(|image| &image.config.volumes);
    replicas == 1
        && !placed.mount.is_read_only
        && placed.mount.volume.is_none()
        && declared.any(|path| Path::new(path).starts_with(&placed.mount.target))
}

/// The project itself, and the folders around it, have other names in each checkout.
fn free_name(Placed { mount, .. }: &Placed, project: &Path, taken: &[String]) -> String {
    let name = match (&mount.volume, &mount.source) {
        (Some(volume), _) => volume.split('/').next(),
        (_, Source::Host(path)) if !project.starts_with(path) => {
            path.file_name().and_then(|name| name.to_str())
        }
        _ => mount.target.rsplit('/').next(),
    };
    let name = name.filter(|name| !name.trim_matches('.').is_empty()).unwrap_or("volume");
    let mut free = name.to_owned();
    for number in 2.. {
        if !taken.contains(&free) {
            break;
        }
        free = format!("{name}-{number}");
    }
    free
}

/// Whether it starts with what an image has. A named volume can lie in a folder of the host.
pub fn is_filled(mount: &Mount) -> bool {
    match &mount.source {
        _ if mount.has_nocopy => false,
        Source::Host(path) => {
            mount.volume.is_some()
                && path.read_dir().is_ok_and(|mut entries| entries.next().is_none())
        }
        source => *source == Source::Volume,
    }
}

/// The users that Docker must create before this one.
fn dependencies(user: usize, users: &[User<'_>]) -> Vec<usize> {
    let mut all = Vec::new();
    let mut open = vec![user];
    while let Some(next) = open.pop() {
        for (name, _) in &users[next].0.depends_on {
            let new = users
                .iter()
                .position(|(service, ..)| service.name == *name)
                .filter(|at| !all.contains(at));
            all.extend(new);
            open.extend(new);
        }
    }
    all
}

/// Docker fills an empty volume from each new container, and then gives it the owner of that directory.
fn first_content<'a>(
    mounts: impl Iterator<Item = &'a Placed>,
    users: &[User<'_>],
) -> Option<(usize, String)> {
    let ranked = mounts.filter_map(|Placed { user, mount, .. }| {
        let image = users[*user].2?;
        let path = without_links(image, &mount.target);
        let rank = match image.entry(&path) {
            Some(_) if !image.names(&path).is_empty() => 0,
            Some(entry) if entry.owner[0] != 0 || entry.mode & 0o022 != 0 => 1,
            Some(_) => 2,
            None => 3,
        };
        Some((rank, (*user, path)))
    });
    let mut ranked = Vec::from_iter(ranked);
    // Where the order is open, the owner that works is possible too.
    let with_directory = ranked.iter().filter(|(rank, _)| *rank < 3);
    let earlier =
        Vec::from_iter(with_directory.flat_map(|(_, (user, _))| dependencies(*user, users)));
    ranked.retain(|(rank, (user, _))| *rank == 0 || !earlier.contains(user));
    ranked.into_iter().min_by_key(|(rank, _)| *rank).map(|(_, content)| content)
}

/// Where an absolute path of an image leads.
fn without_links(image: &Image, path: &str) -> String {
    let mut path = clean(path);
    for _ in 0..MAX_LINKS {
        let mut ends = path.match_indices('/').skip(1).map(|(end, _)| end).chain([path.len()]);
        let link = ends.find_map(|end| {
            Some((end, image.entry(&path[..end]).filter(|entry| entry.mode >> 12 == 0o12)?))
        });
        let Some((end, link)) = link else { break };
        let start = if link.target.starts_with('/') { "" } else { &path[..end] };
        path = clean(&format!("{start}/../{}{}", link.target, &path[end..]));
    }
    path
}

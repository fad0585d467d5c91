//! The names of images, which have several spellings.

use std::path::Path;

/// The short form `NAME:TAG` of a reference. A reference with only a digest has none.
pub(super) fn tag(reference: &str) -> Option<String> {
    let mut name = reference.split('@').next()?;
    if let Some((host, rest)) = name.split_once('/')
        && is_implied(host)
    {
        name = rest;
    }
    let name = name.strip_prefix("library/").filter(|short| !short.contains('/')).unwrap_or(name);
    // A colon before the last slash belongs to a port.
    if crate::paths::split(name).1.contains(':') {
        return Some(name.to_owned());
    }
    (!reference.contains('@')).then(|| format!("{name}:latest"))
}

/// The tag to save a reference with a digest under, because `docker save` can lose its name. `None` for other ones.
///
/// It is `NAME:TAG` for `NAME:TAG@sha256:…`, and `NAME:sha256-` with the first 12 digits for `NAME@sha256:…`.
pub fn tag_for(reference: &str) -> Option<String> {
    let (name, digest) = reference.split_once('@')?;
    if crate::paths::split(name).1.contains(':') {
        return Some(name.to_owned());
    }
    Some(format!("{name}:sha256-{}", digest.strip_prefix("sha256:")?.get(..12)?))
}

/// Whether tools add this host to a short name. Docker adds its own registry, and Podman adds `localhost`.
fn is_implied(host: &str) -> bool {
    matches!(Vec::from_iter(host.split('.'))[..], ["localhost"] | [.., "docker", "io" | "com"])
}

/// The name of an archive without its extensions.
pub(super) fn stem(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let extensions = [".gz", ".zst", ".zstd", ".tgz", ".tzst", ".tar", ".oci"];
    extensions
        .iter()
        .fold(&*name, |name, extension| name.strip_suffix(extension).unwrap_or(name))
        .to_owned()
}

//! Follows the JSON files of an archive from the name of an image to its configuration and its layers.

use std::io::Read;

use serde_json::Value;

use super::config::texts;
use super::digest::Digest;
use super::store::Store;
use super::{SAVE, damaged, limits, reference};

/// An item of `index.json` or of Docker's `manifest.json`.
#[derive(Debug)]
pub(super) struct Listed {
    /// The name that is shown, followed by other names that match.
    pub(super) tags: Vec<String>,
    /// The digest in its name.
    pin: Option<String>,
    item: Value,
}

impl Listed {
    /// Its digest in the registry, if the archive proves that this is not `wanted`.
    fn other_digest(&self, store: &Store, wanted: &str) -> Option<String> {
        let (json, digest) = Blob::described(&self.item).ok()?.json(store).ok()?;
        let platforms = items(&json["manifests"]);
        if platforms.iter().any(|platform| platform["digest"] == wanted) {
            return None;
        }
        // A single manifest proves nothing: `docker save` may have written it, or taken it from the wanted list.
        let is_pulled = !platforms.is_empty()
            && texts(&self.item["annotations"])
                .iter()
                .any(|key| key.contains("/distribution.source."));
        self.pin.clone().or(is_pulled.then(|| digest.to_string())).filter(|known| known != wanted)
    }
}

/// A member of the archive, with its digest if the archive states one.
pub(super) struct Blob {
    pub(super) name: String,
    pub(super) digest: Option<Digest>,
}

pub(super) struct Layer {
    pub(super) blob: Blob,
    /// The digest after decompression.
    pub(super) content: Digest,
}

pub(super) struct Manifest {
    pub(super) digest: Digest,
    pub(super) config: Value,
    pub(super) layers: Vec<Layer>,
}

impl Blob {
    fn described(descriptor: &Value) -> Result<Blob, String> {
        let digest = Digest::parse(descriptor["digest"].as_str().unwrap_or_default())?;
        Ok(Blob { name: format!("blobs/sha256/{}", digest.hex()), digest: Some(digest) })
    }

    fn named(name: &str) -> Blob {
        let last = name.rsplit(['/', ':']).next().unwrap_or(name);
        Blob { name: name.to_owned(), digest: Digest::from_hex(last.trim_end_matches(".json")) }
    }

    fn json(&self, store: &Store) -> Result<(Value, Digest), String> {
        let mut member = store.member(&self.name)?;
        limits::JSON.check(member.limit())?;
        let mut bytes = Vec::new();
        member.read_to_end(&mut bytes).map_err(|error| damaged(&error))?;
        let found = Digest::of(&bytes);
        if let Some(digest) = &self.digest {
            digest.check(&found, "a manifest or a configuration")?;
        }
        match String::from_utf8_lossy(&bytes).parse() {
            Ok(value) => Ok((value, found)),
            Err(error) => Err(damaged(&format!("`{}` is not JSON: {error}", self.name))),
        }
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Lists all images of an archive. `stem` names those that have only a tag.
pub(super) fn list(store: &Store, stem: &str) -> Result<Vec<Listed>, String> {
    // Read the two lists that an archive can have: that of the OCI layout, and Docker's own.
    let read = |name| -> Result<Value, String> {
        if !store.has(name) {
            return Ok(Value::Null);
        }
        let (json, _) = Blob::named(name).json(store)?;
        Ok(json)
    };
    let index = read("index.json")?;
    let docker = read("manifest.json")?;
    if !index.is_object() && !docker.is_array() {
        let cause = if store.is_file_system() {
            "it has only the files of a container, as `docker export` writes them"
        } else {
            "it has no list of images in `manifest.json` or `index.json`. It may be truncated, or from `docker \
             export`"
        };
        return Err(format!("this is not an archive of images: {cause}. {SAVE}"));
    }

    let mut listed = Vec::new();
    for item in items(&index["manifests"]) {
        listed.push(oci_image(item, stem));
    }

    // Add an image for each tag in Docker's own list. Each gets a copy of its item, so limit the size of the copies.
    let mut copied = 0;
    for item in items(&docker) {
        let tags = texts(&item["RepoTags"]);
        copied += tags.len() as u64 * item.to_string().len() as u64;
        limits::JSON.check(copied)?;
        for tag in tags {
            listed.push(Listed {
                tags: Vec::from_iter(reference::tag(&tag)),
                pin: None,
                item: item.clone(),
            });
        }
    }
    Ok(listed)
}

/// Reads an item of `index.json`. The OCI layout names its images in annotations, and a name may be only a tag.
fn oci_image(item: &Value, stem: &str) -> Listed {
    let full_name = item["annotations"]["io.containerd.image.name"].as_str();
    let ref_name = item["annotations"]["org.opencontainers.image.ref.name"].as_str();
    let names = match (full_name, ref_name) {
        (None, Some(tag)) if !tag.contains([':', '/']) => {
            vec![format!("{stem}:{tag}"), tag.to_owned()]
        }
        (Some(name), _) | (_, Some(name)) => vec![name.to_owned()],
        (None, None) => Vec::new(),
    };

    let tags = names.iter().filter_map(|name| reference::tag(name)).collect();
    let pin = names.iter().find_map(|name| name.split_once('@')).map(|(_, pin)| pin.to_owned());
    Listed { tags, pin, item: item.clone() }
}

/// The items that a name matches. The error is the other digest that the tag of a pinned name has.
pub(super) fn select<'a>(
    store: &Store,
    listed: &'a [Listed],
    name: &str,
) -> Result<Vec<&'a Listed>, String> {
    let tag = reference::tag(reference::tag_for(name).as_deref().unwrap_or(name));
    let tagged =
        listed.iter().filter(|image| tag.as_ref().is_some_and(|tag| image.tags.contains(tag)));
    let Some((_, digest)) = name.split_once('@') else { return Ok(tagged.collect()) };
    let is_exact =
        |image: &&Listed| image.item["digest"] == digest || image.pin.as_deref() == Some(digest);
    let exact = Vec::from_iter(listed.iter().filter(is_exact));
    if !exact.is_empty() {
        return Ok(exact);
    }
    // `docker save` often writes a new manifest, which loses the digest from the registry.
    let tagged = Vec::from_iter(tagged);
    tagged.first().and_then(|image| image.other_digest(store, digest)).map_or(Ok(tagged), Err)
}

/// Finds the manifest of an image for `linux/amd64`. Prefers the variant with the lowest level, which needs the fewest
/// features of the processor.
pub(super) fn find(
    store: &Store,
    listed: &[Listed],
    name: &str,
) -> Result<Option<Manifest>, String> {
    let selected = select(store, listed, name).unwrap_or_default();
    let open = Vec::from_iter(selected.iter().rev().map(|image| image.item.clone()));
    if open.is_empty() {
        return Ok(None);
    }

    let mut search = Search { open, other_platforms: Vec::new(), missing: None };
    let mut visited = 0;
    let mut best = None::<(u32, Manifest)>;
    while let Some(item) = search.open.pop() {
        // Stop if no variant can be lower, or at an item of Docker's `manifest.json`. Those come last, and only repeat
        // the images of `index.json` without their variants.
        if let Some((best_level, _)) = &best {
            let is_docker_item = item["Config"].is_string();
            if *best_level <= 1 || is_docker_item {
                break;
            }
        }
        visited += 1;
        limits::MANIFESTS.check(visited + search.open.len() as u64)?;

        // Keep the first image. Replace it by a lower variant only if the archive has all layers of that one.
        let Some((level, found)) = search.visit(store, &item)? else { continue };
        let is_better = match &best {
            Some((best_level, _)) => {
                level < *best_level && found.layers.iter().all(|layer| store.has(&layer.blob.name))
            }
            None => true,
        };
        if is_better {
            best = Some((level, found));
        }
    }

    match best {
        Some((_, found)) => Ok(Some(found)),
        None => Err(search.failure(name)),
    }
}

/// The state of the search for an image's manifest.
struct Search {
    /// The items that are still to be visited, the next one last.
    open: Vec<Value>,
    /// The other platforms for which the archive has the image.
    other_platforms: Vec<String>,
    /// The error for the last blob that the archive lacks.
    missing: Option<String>,
}

impl Search {
    /// The manifest of an item with the level of its variant, if the item is an image for `linux/amd64`.
    fn visit(&mut self, store: &Store, item: &Value) -> Result<Option<(u32, Manifest)>, String> {
        let Some((config, layers)) = self.blobs(store, item)? else { return Ok(None) };
        if let Err(error) = store.member(&config.name) {
            self.missing = Some(error);
            return Ok(None);
        }

        let (config, digest) = config.json(store)?;
        if let Some(platform) = other_platform(&config) {
            self.other_platforms.push(platform);
            return Ok(None);
        }

        // Signatures and other artifacts have no files.
        if config["rootfs"].is_null() {
            return Ok(None);
        }

        let level = variant(&item["platform"]).or(variant(&config)).unwrap_or(1);
        Ok(Some((level, assemble(store, config, digest, layers)?)))
    }

    /// The configuration and the layers that an item leads to, if it is the manifest of a single image.
    fn blobs(&mut self, store: &Store, item: &Value) -> Result<Option<(Blob, Vec<Blob>)>, String> {
        // An item of Docker's `manifest.json` names them itself.
        if let Some(config) = item["Config"].as_str() {
            let layers = texts(&item["Layers"]).iter().map(|name| Blob::named(name)).collect();
            return Ok(Some((Blob::named(config), layers)));
        }

        // Any other item points to a blob, which may be for another platform, or may not have been saved.
        let blob = Blob::described(item)?;
        if let Some(platform) = other_platform(&item["platform"]) {
            self.other_platforms.extend(store.has(&blob.name).then_some(platform));
            return Ok(None);
        }
        if let Err(error) = store.member(&blob.name) {
            self.missing = Some(error);
            return Ok(None);
        }

        // The blob is a manifest, or a list of further items.
        let (json, _) = blob.json(store)?;
        if json["config"].is_null() {
            self.open.extend(items(&json["manifests"]).iter().rev().cloned());
            return Ok(None);
        }
        let layers: Result<Vec<_>, _> =
            items(&json["layers"]).iter().map(Blob::described).collect();
        Ok(Some((Blob::described(&json["config"])?, layers?)))
    }

    /// Explains why the search has found no manifest.
    fn failure(self, name: &str) -> String {
        // Attestations have this platform.
        let mut platforms = self.other_platforms;
        platforms.retain(|platform| platform != "unknown/unknown");
        platforms.sort();
        platforms.dedup();

        if platforms.is_empty() {
            return self
                .missing
                .unwrap_or_else(|| damaged(&"the image has no manifest for linux/amd64"));
        }
        format!(
            "the image is for {}, but the simulated machines are linux/amd64. Run `docker pull --platform linux/amd64 \
             {name}` or `docker build --platform linux/amd64`, and save the image again",
            platforms.join(" and ")
        )
    }
}

/// The number of a variant such as `v3`.
fn variant(platform: &Value) -> Option<u32> {
    platform["variant"].as_str()?.strip_prefix('v')?.parse().ok()
}

fn other_platform(value: &Value) -> Option<String> {
    let text =
        |key: &str, default| value[key].as_str().filter(|text| !text.is_empty()).unwrap_or(default);
    match (text("os", "linux"), text("architecture", "amd64")) {
        ("linux", "amd64" | "x86_64") => None,
        (system, processor) => Some(format!("{system}/{processor}")),
    }
}

fn assemble(
    store: &Store,
    config: Value,
    digest: Digest,
    mut blobs: Vec<Blob>,
) -> Result<Manifest, String> {
    let contents = texts(&config["rootfs"]["diff_ids"]);
    limits::LAYERS.check(blobs.len().max(contents.len()) as u64)?;

    // Docker 25.0.0 lists the layers in a wrong order. They are not compressed, so the configuration names them.
    let plain =
        contents.iter().map(|content| Blob::named(&format!("blobs/{}", content.replace(':', "/"))));
    if !contents.is_empty() && plain.clone().all(|blob| store.has(&blob.name)) {
        blobs = plain.collect();
    }

    if contents.len() != blobs.len() {
        return Err(damaged(
            &"the manifest and the configuration list different numbers of layers",
        ));
    }
    let mut layers = Vec::new();
    for (blob, content) in blobs.into_iter().zip(contents) {
        layers.push(Layer { blob, content: Digest::parse(&content)? });
    }
    Ok(Manifest { digest, config, layers })
}

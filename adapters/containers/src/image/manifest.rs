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
    item: Value,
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
        member.read_to_end(&mut bytes).map_err(|it| damaged(&it))?;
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

/// All images of an archive. `stem` names those that have only a tag.
pub(super) fn list(store: &Store, stem: &str) -> Result<Vec<Listed>, String> {
    let read = |name| {
        if store.has(name) { Blob::named(name).json(store).map(|it| it.0) } else { Ok(Value::Null) }
    };
    let (index, docker) = (read("index.json")?, read("manifest.json")?);
    if !index.is_object() && !docker.is_array() {
        let cause = if store.is_file_system() {
            "it has only the files of a container, as `docker export` writes them"
        } else {
            "it has no list of images in `manifest.json` or `index.json`. It may be cut off, or from `docker export`"
        };
        return Err(format!("this is not an archive of images: {cause}. {SAVE}"));
    }
    let mut listed = Vec::new();
    for item in items(&index["manifests"]) {
        let name = |key: &str| item["annotations"][key].as_str();
        let names =
            match (name("io.containerd.image.name"), name("org.opencontainers.image.ref.name")) {
                (None, Some(tag)) if !tag.contains([':', '/']) => {
                    vec![format!("{stem}:{tag}"), tag.to_owned()]
                }
                (Some(name), _) | (_, Some(name)) => vec![name.to_owned()],
                (None, None) => Vec::new(),
            };
        let tags = names.iter().filter_map(|it| reference::tag(it)).collect();
        listed.push(Listed { tags, item: item.clone() });
    }
    let mut copied = 0;
    for item in items(&docker) {
        let tags = texts(&item["RepoTags"]);
        copied += tags.len() as u64 * item.to_string().len() as u64;
        limits::JSON.check(copied)?;
        for tag in tags {
            listed.push(Listed { tags: Vec::from_iter(reference::tag(&tag)), item: item.clone() });
        }
    }
    Ok(listed)
}

/// The manifest of an image for `linux/amd64`.
pub(super) fn find(
    store: &Store,
    listed: &[Listed],
    name: &str,
) -> Result<Option<Manifest>, String> {
    let select = |test: &dyn Fn(&Listed) -> bool| {
        Vec::from_iter(listed.iter().rev().filter(|it| test(it)).map(|it| it.item.clone()))
    };
    let mut open =
        select(&|it| name.split_once('@').is_some_and(|(_, digest)| it.item["digest"] == digest));
    // `docker save` often writes a new manifest, which loses the digest from the registry.
    if let (true, Some(tag)) = (open.is_empty(), reference::tag(name)) {
        open = select(&|it| it.tags.contains(&tag));
    }
    if open.is_empty() {
        return Ok(None);
    }
    let (mut others, mut missing, mut visited) = (Vec::new(), None, 0);
    while let Some(item) = open.pop() {
        visited += 1;
        limits::MANIFESTS.check(visited + open.len() as u64)?;
        let (config, layers) = if let Some(config) = item["Config"].as_str() {
            (Blob::named(config), texts(&item["Layers"]).iter().map(|it| Blob::named(it)).collect())
        } else {
            let blob = Blob::described(&item)?;
            if let Some(platform) = other_platform(&item["platform"]) {
                others.extend(store.has(&blob.name).then_some(platform));
                continue;
            }
            if let Err(error) = store.member(&blob.name) {
                missing = Some(error);
                continue;
            }
            let (json, _) = blob.json(store)?;
            if json["config"].is_null() {
                open.extend(items(&json["manifests"]).iter().rev().cloned());
                continue;
            }
            let layers: Result<Vec<_>, _> =
                items(&json["layers"]).iter().map(Blob::described).collect();
            (Blob::described(&json["config"])?, layers?)
        };
        if let Err(error) = store.member(&config.name) {
            missing = Some(error);
            continue;
        }
        let (config, digest) = config.json(store)?;
        match other_platform(&config) {
            Some(platform) => others.push(platform),
            // Signatures and other artifacts have no files.
            None if config["rootfs"].is_null() => {}
            None => return assemble(config, digest, layers).map(Some),
        }
    }
    // Attestations have this platform.
    others.retain(|it| it != "unknown/unknown");
    others.sort();
    others.dedup();
    if others.is_empty() {
        return Err(
            missing.unwrap_or_else(|| damaged(&"the image has no manifest for linux/amd64"))
        );
    }
    Err(format!(
        "the image is for {}, but the simulated machines are linux/amd64. Run `docker pull --platform linux/amd64 \
         {name}` or `docker build --platform linux/amd64`, and save the image again",
        others.join(" and ")
    ))
}

fn other_platform(value: &Value) -> Option<String> {
    let text =
        |key: &str, default| value[key].as_str().filter(|it| !it.is_empty()).unwrap_or(default);
    match (text("os", "linux"), text("architecture", "amd64")) {
        ("linux", "amd64" | "x86_64") => None,
        (system, processor) => Some(format!("{system}/{processor}")),
    }
}

fn assemble(config: Value, digest: Digest, blobs: Vec<Blob>) -> Result<Manifest, String> {
    limits::LAYERS.check(blobs.len() as u64)?;
    let contents = texts(&config["rootfs"]["diff_ids"]);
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

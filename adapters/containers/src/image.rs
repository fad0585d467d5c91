//! Finds an image in an archive, and unpacks it into a cache.
//!
//! Names, links, owners and modes are only stored in an index. The contents of files are stored under numbers.
//! So no name from an archive becomes a path in the cache.

mod cache;
mod config;
mod digest;
mod index;
mod inflate;
mod layer;
mod lease;
mod limits;
mod manifest;
mod merge;
mod reference;
mod store;
mod trim;

use std::path::{Path, PathBuf};

pub use self::config::Config;
use self::index::Index;
use self::lease::Lease;
use self::manifest::{Listed, Manifest};
pub use self::reference::tag_for;
use self::store::Store;
pub use crate::health::Health;

/// Receives what is being done, the bytes that are done, and the total.
type Progress<'a> = &'a dyn Fn(&str, u64, u64);

const KIND: u32 = 0o170_000;
const PIPE: u32 = 0o010_000;
const DEVICE: u32 = 0o020_000;
const DIRECTORY: u32 = 0o040_000;
const FILE: u32 = 0o100_000;
const LINK: u32 = 0o120_000;

const SAVE: &str = "Write a new archive with `docker save -o FILE IMAGE`";

/// The error for an archive that cannot be repaired.
fn damaged(cause: &dyn std::fmt::Display) -> String {
    // Libraries quote the bytes that they could not read.
    let cause = cause.to_string().replace(char::is_control, "?");
    format!("the archive is truncated or damaged: {cause}. {SAVE}")
}

/// An archive of `docker save`, an OCI archive, or an OCI folder.
#[derive(Debug)]
#[non_exhaustive]
pub struct Archive {
    path: PathBuf,
    cache: PathBuf,
    limit: u64,
    /// The entry of the cache for its plain copy, and the lease for that.
    copy: PathBuf,
    lease: Lease,
    store: Store,
    images: Vec<Listed>,
}

impl Archive {
    /// Reads the list of images. An archive that is compressed as a whole is decompressed into `cache` once.
    ///
    /// The variable `SPLITBRAIN_CACHE_LIMIT` limits the size of the cache.
    pub fn open(
        path: &Path,
        cache: &Path,
        progress: &dyn Fn(&str, u64, u64),
    ) -> Result<Archive, String> {
        let placed = |error: String| format!("{}: {error}", path.display());
        let limit = trim::limit()?;
        let cache = cache::root(cache)?;
        let copy = store::copy_folder(path, &cache).map_err(placed)?;
        let lease = Lease::take(&cache, std::slice::from_ref(&copy))?;
        let refused = |error| {
            lease.discard(vec![copy.clone()]);
            placed(error)
        };
        let store = Store::open(path, &copy, progress).map_err(refused)?;
        let images = manifest::list(&store, &reference::stem(path)).map_err(refused)?;
        trim::touch(&copy);
        Ok(Archive { path: path.to_owned(), cache, limit, copy, lease, store, images })
    }

    /// If a reference with a digest is not found because its tag has another digest here, that digest.
    pub fn other_digest(&self, reference: &str) -> Option<String> {
        manifest::select(&self.store, &self.images, reference).err()
    }

    /// The sorted names of the images, in the short form that `docker images` shows.
    pub fn tags(&self) -> Vec<String> {
        let mut tags =
            Vec::from_iter(self.images.iter().filter_map(|image| image.tags.first().cloned()));
        tags.sort();
        tags.dedup();
        tags
    }

    /// The image with this name, or `None` if the archive does not have it. Unpacks the layers that the cache lacks.
    ///
    /// `progress` receives what is being done, the bytes that are done, and the total.
    pub fn image(
        &self,
        reference: &str,
        progress: &dyn Fn(&str, u64, u64),
    ) -> Result<Option<Image>, String> {
        manifest::find(&self.store, &self.images, reference)
            .and_then(|found| {
                found.map(|manifest| self.unpack(&manifest, reference, progress)).transpose()
            })
            .inspect(|_| trim::check(&self.cache, self.limit))
            .inspect_err(|_| self.lease.discard(vec![self.copy.clone()]))
            .map_err(|error| format!("{}: image `{reference}`: {error}", self.path.display()))
    }

    /// Loads an image from the cache, or unpacks it first.
    fn unpack(
        &self,
        manifest: &Manifest,
        name: &str,
        progress: Progress<'_>,
    ) -> Result<Image, String> {
        let config = Config::read(&manifest.config["config"])?;

        // Take a lease on the image's own folder and on those of its layers, so that other commands do not remove them.
        let layers = self.cache.join("layers");
        let layer_folders =
            Vec::from_iter(manifest.layers.iter().map(|layer| layers.join(layer.content.hex())));
        let own_folder = self.cache.join("images").join(manifest.digest.hex());
        let folders = Vec::from_iter(layer_folders.iter().chain([&own_folder]).cloned());
        let lease = Lease::take(&self.cache, &folders)?;

        // Load the index if the cache has it and all layers. Otherwise build it from the layers.
        let load = |folder: &Path| {
            if !layer_folders.iter().all(|layer| cache::has_index(layer)) {
                return None;
            }
            Index::new(cache::read_index(folder)?, &layer_folders)
        };
        let build = |folder: &Path| {
            let activity = format!("Unpacking {name}");
            let tree = self.merge(manifest, &layer_folders, &activity, progress)?;
            cache::write_index(folder, index::encode(&tree)?)
        };

        // If that fails, discard the folders that it has added.
        let new =
            Vec::from_iter(folders.iter().filter(|folder| !cache::has_index(folder)).cloned());
        let index = cache::get(&own_folder, &load, &build).inspect_err(|_| lease.discard(new))?;

        // Mark the folders as recently used.
        for folder in &folders {
            trim::touch(folder);
        }
        Ok(Image { digest: manifest.digest.to_string(), config, index, _lease: lease })
    }

    /// Applies the layers in their order, and unpacks those that the cache lacks.
    fn merge(
        &self,
        manifest: &Manifest,
        folders: &[PathBuf],
        activity: &str,
        progress: Progress<'_>,
    ) -> Result<merge::Tree, String> {
        let mut sizes = Vec::new();
        for layer in &manifest.layers {
            sizes.push(self.store.member(&layer.blob.name)?.limit());
        }

        let mut done = 0;
        let total = sizes.iter().sum();
        let mut tree = merge::Tree::new();
        progress(activity, 0, total);
        for (at, layer) in manifest.layers.iter().enumerate() {
            let report = |bytes| progress(activity, done + bytes, total);
            let unpack = |folder: &Path| layer::unpack(&self.store, layer, folder, &report);
            cache::get(&folders[at], &layer::load, &unpack)
                .and_then(|changes| tree.apply(at, &changes))
                .map_err(|error| format!("layer {}: {error}", at + 1))?;
            done += sizes[at];
            progress(activity, done, total);
        }
        Ok(tree)
    }
}

/// An unpacked image. Its files stay in the cache while it exists.
#[derive(Debug)]
#[non_exhaustive]
pub struct Image {
    /// The digest of the configuration, as `sha256:…`. It also identifies all files.
    pub digest: String,
    /// How the image starts.
    pub config: Config,
    index: Index,
    _lease: Lease,
}

impl Image {
    /// The entry at an absolute, normalised path that has no links in its parents.
    pub fn entry(&self, path: &str) -> Option<Entry> {
        self.index.entry(path)
    }

    /// The sorted names in a directory. The list is empty for any other path.
    pub fn names(&self, directory: &str) -> Vec<String> {
        self.index.names(directory)
    }
}

/// A file, a directory, a symbolic link or a named pipe.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The kind and the permissions, as in `st_mode` of Linux.
    pub mode: u32,
    /// The user and the group.
    pub owner: [u32; 2],
    /// The length of a file or of the text of a link. Otherwise 0.
    pub size: u64,
    /// Seconds since 1970.
    pub modified: u64,
    /// A number from 1 up, which only hard links share within an image.
    pub inode: u64,
    /// For a file, the absolute path of its content in the cache. For a link, its text.
    pub target: String,
}

//! The limits that keep a damaged or hostile archive from filling the memory or the disk.

/// A maximum, and its description.
pub(super) struct Limit(pub(super) u64, &'static str);

pub(super) const BYTES: Limit = Limit(32 << 30, "32 GiB of unpacked data");
pub(super) const ENTRIES: Limit = Limit(2_000_000, "2,000,000 entries");
pub(super) const HEADER: Limit = Limit(1 << 20, "1 MiB for the headers of an entry");
pub(super) const JSON: Limit = Limit(16 << 20, "16 MiB for a manifest or a configuration");
pub(super) const LAYERS: Limit = Limit(256, "256 layers");
pub(super) const MANIFESTS: Limit = Limit(1000, "1,000 manifests for an image");
pub(super) const NAMES: Limit = Limit(256 << 20, "256 MiB for all paths together");
pub(super) const PATH: Limit = Limit(4096, "4,096 bytes for a path");

/// Linux follows this many symbolic links in a path.
pub(super) const LINKS: usize = 40;

impl Limit {
    pub(super) fn check(&self, amount: u64) -> Result<(), String> {
        if amount <= self.0 {
            return Ok(());
        }
        Err(format!("it exceeds the limit of {}. Use an image within this limit", self.1))
    }
}

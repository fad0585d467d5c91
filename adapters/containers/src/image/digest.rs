//! SHA-256 digests, which name and protect the parts of an image.

use std::fmt;

use sha2::{Digest as _, Sha256};

use super::damaged;

/// Exactly 64 hexadecimal digits, so it is safe as the name of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Digest(String);

impl Digest {
    pub(super) fn parse(text: &str) -> Result<Digest, String> {
        let digest = text.strip_prefix("sha256:").and_then(Digest::from_hex);
        digest.ok_or_else(|| damaged(&format!("`{text}` is not a SHA-256 digest")))
    }

    pub(super) fn from_hex(hex: &str) -> Option<Digest> {
        let is_hex = hex.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'));
        (is_hex && hex.len() == 64).then(|| Digest(hex.to_owned()))
    }

    pub(super) fn of(bytes: &[u8]) -> Digest {
        Digest::finish(Sha256::new_with_prefix(bytes))
    }

    pub(super) fn finish(hasher: Sha256) -> Digest {
        Digest(format!("{:x}", hasher.finalize()))
    }

    pub(super) fn hex(&self) -> &str {
        &self.0
    }

    /// Fails unless `found` is this digest.
    pub(super) fn check(&self, found: &Digest, what: &str) -> Result<(), String> {
        if self == found {
            return Ok(());
        }
        Err(damaged(&format!("{what} has the wrong digest, {found} instead of {self}")))
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "sha256:{}", self.0)
    }
}

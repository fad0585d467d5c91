//! Fingerprints: how one kind of failure is distinguished from another.

/// The fingerprint of a violation. It depends on the property and on the words of the reason, but not on numbers,
/// names of nodes and circumstances.
pub fn fingerprint(property: &str, why: &str) -> String {
    harness::fingerprint::fingerprint(property, why)
}

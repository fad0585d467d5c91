//! The versions on which the runs of this program depend.

use memchr::memmem;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// The compiler, the shims, and the libraries in this program.
pub static VERSIONS: LazyLock<Vec<(String, String)>> = LazyLock::new(|| {
    let program = std::env::current_exe().and_then(std::fs::read).unwrap_or_default();
    let shims = if crate::has_shims() { "on" } else { "off" };
    let own = [("rustc", env!("RUSTC_VERSION")), ("shims", shims)];
    let join = |all: BTreeSet<&str>| Vec::from_iter(all).join(" and ");
    let libraries = libraries(&program).into_iter().map(|(name, all)| (name.into(), join(all)));
    own.into_iter().map(|(name, version)| (name.into(), version.into())).chain(libraries).collect()
});

/// A library cannot ask Cargo for the versions in a user's program. But the program has the source paths of its
/// panics, such as `registry/src/REGISTRY/tokio-1.55.0/src/lib.rs`.
fn libraries(program: &[u8]) -> BTreeMap<&str, BTreeSet<&str>> {
    let mut found: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    // The paths are those of the machine that has built the program, which can have another platform.
    let markers = ["registry/src/", r"registry\src\"];
    let ends =
        |marker: &'static str| memmem::find_iter(program, marker).map(|at| at + marker.len());
    for end in markers.into_iter().flat_map(ends) {
        let rest = &program[end..];
        let mut parts = rest[..rest.len().min(200)].split(|byte| b"/\\".contains(byte));
        if let Some((name, version)) = parts.nth(1).and_then(name_and_version) {
            found.entry(name).or_default().insert(version);
        }
    }
    found
}

fn name_and_version(folder: &[u8]) -> Option<(&str, &str)> {
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_.+".contains(byte);
    let folder = str::from_utf8(folder).ok().filter(|_| folder.iter().all(is_plain))?;
    let dash = folder[..folder.find('.')?].rfind('-')?;
    let name = &folder[..dash];
    let version = &folder[dash + 1..];
    version.starts_with(|first: char| first.is_ascii_digit()).then_some((name, version))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_has_a_name_and_a_version() {
        assert_eq!(name_and_version(b"sha-1-0.10.0-rc.1"), Some(("sha-1", "0.10.0-rc.1")));
        assert_eq!(name_and_version(b"lib.rs"), None);
    }

    #[test]
    fn paths_can_have_either_separator() {
        // Whole paths would make this program seem to have these libraries.
        let program =
            "registry|src|r|a-1.0|x registry#src#r#b-2.0#x".replace('|', "/").replace('#', "\\");
        assert_eq!(Vec::from_iter(libraries(program.as_bytes()).into_keys()), ["a", "b"]);
    }

    #[test]
    fn this_program_knows_its_libraries() {
        assert!(
            VERSIONS.iter().any(|(name, version)| name == "memchr" && version.starts_with("2."))
        );
    }
}

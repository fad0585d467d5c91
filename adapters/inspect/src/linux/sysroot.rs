//! A folder with links to the program and the libraries of a process, under the paths that the process has for them.

use super::process::Process;
use std::path::{Path, PathBuf};

/// Whether a debugger would find other libraries on the host, or none.
pub fn is_needed(process: &Process) -> bool {
    let is_same = |name: &str, real: &str| {
        std::fs::canonicalize(name).is_ok_and(|path| path == Path::new(real))
    };
    process.libraries().iter().any(|(name, real)| !is_same(name, real))
}

/// Returns each real path with its link. That of the program is first.
pub fn fill<'a>(folder: &Path, process: &'a Process) -> Vec<(&'a str, PathBuf)> {
    let program = process.program().map(|real| (process.executable.clone(), real));
    let all = program.into_iter().chain(process.libraries());
    all.filter_map(|(name, real)| Some((real, link(folder, &name, real)?))).collect()
}

fn link(folder: &Path, name: &str, real: &str) -> Option<PathBuf> {
    // The name comes from the program, and must not lead out of the folder.
    let mut depth = 0_usize;
    for part in name.split('/').filter(|part| !["", "."].contains(part)) {
        depth = if part == ".." { depth.checked_sub(1)? } else { depth + 1 };
    }
    let path = folder.join(name.trim_start_matches('/'));
    if !path.is_symlink() {
        std::fs::create_dir_all(path.parent()?).ok()?;
        std::os::unix::fs::symlink(real, &path).ok()?;
    }
    Some(path)
}

#[cfg(test)]
#[test]
fn no_name_leads_out_of_the_folder() {
    let outer = tempfile::tempdir().unwrap();
    let folder = outer.path().join("root");
    assert!(link(&folder, "/opt/bin/../lib/a.so", "/bin/sh").is_some_and(|path| path.is_file()));
    for name in ["/../b.so", "opt/../../b.so", "/opt/lib/a.so/../b.so"] {
        assert_eq!(link(&folder, name, "/bin/sh"), None);
    }
    assert_eq!(outer.path().read_dir().unwrap().count(), 1);
}

//! What the runs of an executable depend on, besides the program itself.

use super::hash;
use crate::launch::guest::native::HOME;
use native::Project;
use sim_core::CompactSort;
use std::ffi::OsString;
use std::path::PathBuf;

/// The name under which a failure records the processor. Only executables in virtual time have it.
pub const PROCESSOR: &str = "the processor";

/// These variables describe a terminal, a login or a job of CI. A program that merely copies them can run in another
/// way, so a failure would not replay in the next terminal. A name that ends with `_` is a prefix.
const PASSING: &[&str] = &[
    "_",
    "ACTIONS_",
    "BASH_FUNC_",
    "CI",
    "CI_",
    "COLORTERM",
    "COLUMNS",
    "DBUS_",
    "DISPLAY",
    "GITHUB_",
    "GITLAB_",
    "GNOME_",
    "GPG_TTY",
    "HOSTNAME",
    "INVOCATION_ID",
    "JOURNAL_STREAM",
    "KITTY_",
    "KONSOLE_",
    "LINES",
    "LS_COLORS",
    "OLDPWD",
    "RUNNER_",
    "SHLVL",
    "SLURM_",
    "SPLITBRAIN_",
    "SSH_",
    "STY",
    "SYSTEMD_EXEC_PID",
    "TERM",
    "TERM_",
    "TMPDIR",
    "TMUX",
    "TMUX_PANE",
    "VSCODE_",
    "WAYLAND_DISPLAY",
    "WINDOW",
    "WINDOWID",
    "WSL_",
    "WT_",
    "XAUTHORITY",
    "XDG_",
];

/// Python could not store its caches.
pub const FIXED: [(&str, &str); 3] =
    [("PWD", HOME), ("PYTHONDONTWRITEBYTECODE", "1"), ("TZ", "UTC")];

fn is_passed_on(name: &str) -> bool {
    let is_prefix =
        |passing: &str| passing.len() > 1 && passing.ends_with('_') && name.starts_with(passing);
    // The last one would hide a missing flush on some machines.
    !PASSING.iter().any(|passing| *passing == name || is_prefix(passing))
        && FIXED.iter().all(|(fixed, _)| *fixed != name)
        && name != "PYTHONUNBUFFERED"
}

/// The environment of the nodes, in the order of its names.
pub fn environment(project: &Project) -> Vec<OsString> {
    let own = std::env::vars_os().filter(|(name, _)| is_passed_on(&name.to_string_lossy()));
    let all = own.chain(FIXED.map(|(name, value)| (name.into(), value.into())));
    let fixed = |paths: &str| {
        Vec::from_iter(paths.split(':').map(|path| project.fixed(path))).join(":").into()
    };
    let mut all = Vec::from_iter(all.map(|(name, value): (OsString, OsString)| {
        let value = value.to_str().filter(|_| name != "PWD").map_or(value.clone(), fixed);
        OsString::from_iter([name, "=".into(), value])
    }));
    all.compact_sort_by(Ord::cmp);
    all
}

/// What a failure records, by name. The environment may contain secrets, so it records only a hash of it.
pub fn versions(libraries: &[PathBuf], environment: &[OsString]) -> Vec<(String, String)> {
    // The order of their paths depends on the place of the project.
    let mut hashes = Vec::from_iter(libraries.iter().map(|path| hash::of_file(path)));
    hashes.compact_sort_by(Ord::cmp);
    let libraries = hashes.concat();

    let read = |path| std::fs::read_to_string(path).unwrap_or_default();
    let processors = read("/proc/cpuinfo");
    let field = |name: &str| {
        let mut fields = processors.lines().filter_map(|line| line.split_once(':'));
        fields.find(|(key, _)| key.trim() == name).map_or("unknown", |(_, value)| value.trim())
    };
    let model = format!(
        "{} (family {}, model {})",
        field("model name"),
        field("cpu family"),
        field("model")
    );

    let all = [
        ("the hash of its libraries", hash::of_bytes(libraries.as_bytes())),
        ("the hash of its environment", hash::of_bytes(format!("{environment:?}").as_bytes())),
        (PROCESSOR, model),
        ("the kernel", read("/proc/sys/kernel/osrelease").trim().to_owned()),
    ];
    all.map(|(name, value)| (name.to_owned(), value)).into()
}

//! Builds a Go package as a WASI module.

use crate::guest::output_of;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

/// The most lines of the compiler that an error shows.
const SHOWN_LINES: usize = 20;

static IS_BUILDING: AtomicBool = AtomicBool::new(false);

/// Whether the Go compiler runs. It does not get the Ctrl-C of a terminal, and ends with this process.
pub fn is_building() -> bool {
    IS_BUILDING.load(Ordering::Relaxed)
}

/// The module of a package, or of a single file.
pub fn build(path: &Path) -> Result<Vec<u8>, String> {
    IS_BUILDING.store(true, Ordering::Relaxed);
    let built = compile(path);
    IS_BUILDING.store(false, Ordering::Relaxed);
    built
}

fn compile(path: &Path) -> Result<Vec<u8>, String> {
    let directory =
        tempfile::tempdir().map_err(|why| format!("cannot create a temporary directory: {why}"))?;
    let module = directory.path().join("node.wasm");
    let package = if path.is_dir() { path } else { path.parent().unwrap_or(path) };
    let overlay = overlay_without_signals(package, directory.path());
    let build = |tags: &[&str]| {
        let mut build = go(package);
        build
            .args(["build", "-trimpath", "-buildvcs=false", "-o"])
            .arg(&module)
            .args(&overlay)
            .args(tags);
        run(build.arg(if path.is_dir() { Path::new(".") } else { path }), directory.path())
    };
    // logrus 1.9.0 and earlier know no terminal on WASI, and leave it out only with this tag.
    build(&[]).or_else(|why| {
        if why.contains("logrus") { build(&["-tags", "appengine"]) } else { Err(why) }
    })?;
    let bytes = std::fs::read(&module).map_err(|why| why.to_string())?;
    match bytes.starts_with(b"\0asm") {
        true => Ok(bytes),
        false => Err("it is a library; name the directory of a package `main`".into()),
    }
}

/// Whether the Go compiler made this executable.
pub fn is_binary(path: &Path) -> bool {
    const MARK: &[u8] = b"\xff Go buildinf:";
    let is_small = path.metadata().is_ok_and(|data| data.len() < 100 << 20);
    is_small
        && std::fs::read(path)
            .is_ok_and(|bytes| bytes.chunks(16).any(|aligned| aligned.starts_with(MARK)))
}

fn go(package: &Path) -> Command {
    let mut go = Command::new("go");
    go.current_dir(package).env("PWD", package).stdin(Stdio::null());
    go.env("GOOS", "wasip1").env("GOARCH", "wasm").env("CGO_ENABLED", "0");
    go
}

fn run(go: &mut Command, directory: &Path) -> Result<String, String> {
    let output = output_of(go, directory)
        .map_err(|why| format!("cannot start `go`: {why}. Install Go 1.21 or later"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let errors = String::from_utf8_lossy(&output.stderr);
    let lines = Vec::from_iter(errors.lines().take(SHOWN_LINES)).join("\n");
    let help = match () {
        () if errors.contains("unsupported GOOS") => "\nInstall Go 1.21 or later",
        () if errors.contains("build constraints") || errors.contains("undefined: syscall.") => {
            "\nA package may not support WASI. To test it in real time, run `go build` and name the binary in `--bin`"
        }
        () => "",
    };
    Err(format!("`go build` with GOOS=wasip1 failed:\n{lines}{help}"))
}

/// The option that builds `signal.Notify` without its goroutine. WASI has no signals, and that goroutine never waits.
fn overlay_without_signals(package: &Path, directory: &Path) -> Option<String> {
    let places = run(go(package).args(["env", "GOROOT", "GOMODCACHE"]), directory).ok()?;
    let (root, cache) = places.split_once('\n')?;
    // Go refuses to replace the files of a toolchain that it has downloaded.
    if !cache.trim().is_empty() && root.starts_with(cache.trim()) {
        return None;
    }
    let original = Path::new(root.trim()).join("src/os/signal/signal_unix.go");
    let text = std::fs::read_to_string(&original).ok()?;
    let (changed, overlay) = (directory.join("signal.go"), directory.join("overlay.json"));
    std::fs::write(&changed, text.replace("watchSignalLoop = loop", "watchSignalLoop = func() {}"))
        .ok()?;
    std::fs::write(
        &overlay,
        serde_json::json!({ "Replace": { original.to_str()?: changed } }).to_string(),
    )
    .ok()?;
    Some(format!("-overlay={}", overlay.display()))
}

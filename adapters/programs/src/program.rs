//! Prepares the program that a scenario names, once for all runs.
//!
//! | module | its job |
//! |---|---|
//! | `kind` | finds out what a path contains |
//! | `permission` | decides whether it may start |
//! | `go` | builds a Go package |
//! | `hash` | identifies a version of the program |

mod go;
mod hash;
mod kind;
pub mod permission;

pub use go::is_building;

use crate::guest::{Interpreter, Language, Tapes};
use crate::options::Options;
use common::External;
use kind::Kind;
use sim_core::fault::{Disturbs, FaultKind};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use wasi_host::Module;

/// The maximum size of a WASI module, in bytes.
const LARGEST_MODULE: u64 = 256 << 20;

static LOADED: Mutex<BTreeMap<Options, Arc<Program>>> = Mutex::new(BTreeMap::new());

/// A program that is ready to start.
pub struct Program {
    pub options: Options,
    /// Absolute, because each node runs in its own directory.
    pub path: PathBuf,
    pub form: Form,
    hash: String,
    has_run_twice: AtomicBool,
}

/// How a program runs.
pub enum Form {
    Wasi(Module),
    LockStep(Interpreter),
    RealTime { interpreter: Option<PathBuf>, tapes: Tapes },
}

/// The program with these options. Nothing else starts a program or a build.
pub fn load(options: &Options) -> Result<Arc<Program>, String> {
    let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(program) = loaded.get(options) {
        return Ok(program.clone());
    }
    permission::check_unsealed()?;
    let program = Arc::new(Program::new(options)?);
    loaded.insert(options.clone(), program.clone());
    Ok(program)
}

/// Whether the program at this path starts only after [`allow`](permission::allow).
pub fn needs_permission(bin: &str) -> bool {
    !matches!(Kind::of(Path::new(bin)), Ok(Kind::Wasi))
}

/// What the user should know before the program at this path is prepared.
pub fn note(bin: &str) -> Option<&'static str> {
    match Kind::of(Path::new(bin)).ok()? {
        Kind::Go => Some("Building the package for WASI. The first build can take a minute."),
        Kind::Executable if go::is_binary(Path::new(bin)) => Some(
            "This Go binary runs in real time. For virtual time, replay and a simulated disk, name the directory of \
             its package in `--bin`.",
        ),
        _ => None,
    }
}

impl Program {
    fn new(options: &Options) -> Result<Program, String> {
        let bin = &options.bin;
        let kind = Kind::of(Path::new(bin))?;
        if kind != Kind::Wasi {
            permission::check(options)?;
        }
        let path = std::path::absolute(bin).map_err(|why| format!("cannot find {bin}: {why}"))?;
        let wasi = |bytes: Vec<u8>| {
            let module = Module::load(&bytes).map_err(|why| format!("{bin} {why}"))?;
            Ok::<_, String>((Form::Wasi(module), hash::of_bytes(&bytes)))
        };
        let real_time = |interpreter| Form::RealTime { interpreter, tapes: Tapes::default() };
        let (form, hash) = match kind {
            Kind::Wasi | Kind::Go if options.real_time => {
                return Err(format!(
                    "{bin} runs only in virtual time; for real time, name an executable"
                ));
            }
            Kind::Wasi => {
                wasi(read_module(&path).map_err(|why| format!("cannot read {bin}: {why}"))?)?
            }
            Kind::Go => {
                wasi(go::build(&path).map_err(|why| format!("cannot build {bin}: {why}"))?)?
            }
            Kind::Script(language, interpreter) => {
                let form = match options.real_time {
                    true => real_time(Some(interpreter)),
                    false => Form::LockStep(Interpreter::check(language, &interpreter)?),
                };
                (form, hash::of_sources(&path, language))
            }
            Kind::Executable => (real_time(None), hash::of_file(&path)),
        };
        Ok(Program {
            options: options.clone(),
            path,
            form,
            hash,
            has_run_twice: AtomicBool::new(false),
        })
    }

    /// True for the first run in lock step. A launcher cannot replace everything, so two runs must show that it works.
    pub fn needs_proof(&self) -> bool {
        matches!(self.form, Form::LockStep(_)) && !self.has_run_twice.swap(true, Ordering::Relaxed)
    }

    pub fn external(&self) -> External {
        let mut versions = vec![("the hash of the program".to_owned(), self.hash.clone())];
        if let Form::LockStep(interpreter) = &self.form {
            let name = if interpreter.language == Language::Python { "Python" } else { "Node.js" };
            versions.push((name.to_owned(), interpreter.version.clone()));
        }
        let refused =
            FaultKind::ALL.into_iter().filter_map(|kind| Some((kind, self.refuses(kind)?)));
        let is_real_time = matches!(self.form, Form::RealTime { .. });
        External { versions, is_real_time, refused: refused.collect() }
    }

    fn refuses(&self, kind: FaultKind) -> Option<&'static str> {
        let needs_disk = matches!(kind.disturbs(), Disturbs::Disk | Disturbs::SyncedData)
            || kind.is_crash() && kind != FaultKind::Crash;
        match self.form {
            Form::Wasi(_) => None,
            _ if needs_disk => Some("only Go packages and WASI modules have a simulated disk"),
            Form::RealTime { .. } if kind.disturbs() == Disturbs::Clock => {
                Some("it reads the real clock")
            }
            _ => None,
        }
    }
}

fn read_module(path: &Path) -> std::io::Result<Vec<u8>> {
    if path.metadata()?.len() > LARGEST_MODULE {
        return Err(std::io::Error::other(format!(
            "it is larger than {} MiB",
            LARGEST_MODULE >> 20
        )));
    }
    std::fs::read(path)
}

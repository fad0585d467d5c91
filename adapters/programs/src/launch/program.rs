//! Prepares the program that a scenario names, once for all runs.
//!
//! | module | its job |
//! |---|---|
//! | `kind` | finds out what a path contains |
//! | `permission` | decides whether it may start |
//! | `compiler` `cargo` `go` | build a package |
//! | `hash` `surroundings` | identify a version of the program, and of all else on which its runs depend |
//!
//! A scenario file is only data: opening one must not execute anything. So only this module and
//! `server/spec/installed.rs` prepare a program, and only if the command line allows it. Likewise, only the command
//! line can give a program real files or a variable of the shell.

mod cargo;
mod compiler;
mod go;
pub(crate) mod hash;
mod kind;
pub(crate) mod permission;
pub(crate) mod surroundings;

pub use compiler::is_building;

use crate::launch::guest::native::{self, Executable};
use crate::launch::guest::{Interpreter, Language, Tapes};
use crate::launch::options::{Engine, Options};
use crate::session::{SESSION, lock};
use ::native::Project;
use harness::External;
use kind::Kind;
use sim_core::fault::{Disturbs, FaultKind};
use sim_core::sorted::VecMap;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use surroundings::Variables;
use wasi_host::Module;

/// The maximum size of a WASI module, in bytes.
const LARGEST_MODULE: u64 = 256 << 20;

const NEEDS_LINUX: &str = "the engine `native` needs Linux on x86-64";

#[derive(Default)]
pub(crate) struct Programs {
    loaded: Mutex<VecMap<Options, Arc<Program>>>,
    /// The variables that the command line names.
    named: Mutex<Variables>,
    is_building: AtomicBool,
}

/// A program that is ready to start.
pub(crate) struct Program {
    pub options: Options,
    /// Absolute, because each node runs in its own directory. For a package, the result of its build.
    pub path: PathBuf,
    pub form: Form,
    /// The variables that its scenario sets.
    env: Variables,
    /// Why it does not run natively, as a sentence.
    pub fallback: Option<String>,
    /// What a failure records, by name. The first one is the hash of the program.
    versions: Vec<(String, String)>,
    has_run_twice: AtomicBool,
}

/// How a program runs.
pub(crate) enum Form {
    Native(Executable),
    Wasi(Module),
    LockStep(Interpreter),
    RealTime { interpreter: Option<PathBuf>, tapes: Tapes },
}

/// The program with these options. Nothing else starts a program or a build.
pub(crate) fn load(options: &Options) -> Result<Arc<Program>, String> {
    let mut loaded = lock(&SESSION.programs.loaded);
    if let Some(program) = loaded.get(options) {
        return Ok(program.clone());
    }
    permission::check_unsealed()?;
    let program = Arc::new(Program::new(options)?);
    super::secrets::add_dotenv();
    loaded.insert(options.clone(), program.clone());
    Ok(program)
}

/// Whether the program at this path starts only after [`allow`](permission::allow).
pub fn needs_permission(bin: &str) -> bool {
    !matches!(Kind::of(Path::new(bin)), Ok(Kind::Wasi))
}

/// What the user should know before the program at this path is prepared.
pub fn note(bin: &str) -> Option<&'static str> {
    let is_package = matches!(Kind::of(Path::new(bin)), Ok(Kind::Go | Kind::Cargo));
    is_package.then_some("Building the package. The first build can take a minute.")
}

/// Whether this system can run executables in virtual time.
pub fn runs_natively() -> bool {
    native::availability().is_ok()
}

/// Why this system has no native engine.
pub(crate) fn why_not_native() -> Option<&'static str> {
    native::availability().err().map(|why| why.unwrap_or(NEEDS_LINUX))
}

/// The options with which a stored failure runs in the way in which it was recorded, unless that needs real files which
/// the user has not allowed. `versions` are those in its file.
pub fn as_recorded(
    options: &harness::Options,
    versions: &BTreeMap<String, String>,
) -> harness::Options {
    let mut base = options.get::<Options>().clone();
    match Kind::of(Path::new(&base.bin)) {
        _ if versions.contains_key(surroundings::PROCESSOR) || base.real_time => {}
        Ok(Kind::Go) => base.engine = Engine::Wasi,
        _ if !permission::allows_real_files() => {}
        Ok(Kind::Script(..)) => base.engine = Engine::LockStep,
        Ok(Kind::Executable | Kind::Cargo) => (base.real_time, base.engine) = (true, Engine::Auto),
        _ => {}
    }
    harness::Options::new(base)
}

/// Chooses the engine for a program, or none for real time. The second result says why it is not the native one.
fn choose(
    kind: &Kind,
    options: &Options,
    wanted: Engine,
) -> Result<(Option<Engine>, Option<String>), String> {
    let bin = &options.bin;
    if options.real_time {
        if *kind == Kind::Wasi {
            return Err(format!(
                "{bin} runs only in virtual time; for real time, name an executable"
            ));
        }
        if wanted != Engine::Auto {
            return Err(
                "`engine` applies only in virtual time; remove `engine` or `real-time`".into()
            );
        }
        return Ok((None, None));
    }

    // Look up the engine that this kind of program can use without the native one.
    let other = match kind {
        Kind::Wasi | Kind::Go => Some(Engine::Wasi),
        Kind::Script(..) => Some(Engine::LockStep),
        Kind::Executable | Kind::Cargo | Kind::Foreign => None,
    };

    // Check that the program can run as the user wants.
    let can_be_native = !matches!(kind, Kind::Wasi | Kind::Foreign);
    let engine = match wanted {
        Engine::Auto | Engine::Native if can_be_native => Some(Engine::Native),
        _ if wanted == Engine::Auto || other == Some(wanted) => other,
        _ => {
            return Err(format!(
                "{bin} cannot run with this engine: `wasi` is for Go packages and modules, `lock-step` for Python and \
                 Node.js, and `native` for all programs for x86-64 except modules"
            ));
        }
    };

    // If this host has no native engine, fall back to the other one.
    if engine == Some(Engine::Native)
        && let Err(why) = native::availability()
    {
        return Ok((other, explain_fallback(other, wanted, why)));
    }
    Ok((engine, None))
}

/// Says why a program ran with the `used` engine, and not the native one. Without a reason that the user can change,
/// this is said only if the user has asked for the native engine.
fn explain_fallback(used: Option<Engine>, wanted: Engine, why: Option<&str>) -> Option<String> {
    let why = match why {
        Some(why) => why,
        None if wanted == Engine::Native => NEEDS_LINUX,
        None => return None,
    };
    let instead = match used {
        None => "in real time",
        Some(Engine::Wasi) => "as WebAssembly",
        Some(_) => "with the engine `lock-step` (virtual time, but real files)",
    };
    Some(format!("the program ran {instead}, because {why}"))
}

/// Why a program with these options has no simulated disk.
fn why_real_files(options: &Options) -> &'static str {
    if options.real_time || options.engine == Engine::LockStep {
        return "its scenario asks for `lock-step` or `real-time`";
    }
    why_not_native().unwrap_or("it is no program for x86-64")
}

impl Program {
    /// Checks that the program may run, builds it if necessary, and prepares it for its engine.
    fn new(options: &Options) -> Result<Program, String> {
        let bin = &options.bin;
        let kind = Kind::of(Path::new(bin))?;

        // Choose the engine, but report a missing permission before a wrong choice.
        let chosen = choose(&kind, options, options.engine);
        if cfg!(not(unix)) && chosen.as_ref().is_ok_and(|(it, _)| *it != Some(Engine::Wasi)) {
            // No permission would help, so the user is not asked for one.
            return Err(format!(
                "cannot run {bin}: on this operating system, only Go packages and WASI modules can run. Use Linux on \
                 x86-64 for other programs"
            ));
        }
        if kind != Kind::Wasi {
            permission::check(options, &options.env)?;
        }
        for (name, value) in &options.env {
            if *value == format!("${{{name}}}") && !surroundings::named().contains_key(name) {
                return Err(format!(
                    "{bin} needs the variable {name} of your shell; add: --env {name}"
                ));
            }
        }
        let (engine, fallback) = chosen?;
        if !matches!(engine, Some(Engine::Native | Engine::Wasi)) {
            permission::check_real_files(bin, why_real_files(options))?;
        }

        // Build a package into an executable.
        let path = std::path::absolute(bin).map_err(|why| format!("cannot find {bin}: {why}"))?;
        let unbuilt = |why| format!("cannot build {bin}: {why}");
        let path = match kind {
            Kind::Cargo => cargo::build(&path).map_err(unbuilt)?,
            Kind::Go if engine != Some(Engine::Wasi) => go::executable(&path).map_err(unbuilt)?,
            _ => path,
        };

        // Hash the program to identify its version. A module gets its hash below, when its bytes are known.
        let script = match &kind {
            Kind::Script(language, interpreter) => Some((*language, interpreter)),
            _ => None,
        };
        let mut hash = match script {
            Some((language, _)) => hash::of_sources(&path, language),
            None if engine == Some(Engine::Wasi) => String::new(),
            None => hash::of_file(&path),
        };

        // Prepare the form in which the engine runs it.
        let mut versions = Vec::new();
        let form = match (engine, script) {
            (None, _) => Form::RealTime {
                interpreter: script.map(|(_, name)| name.clone()),
                tapes: Tapes::default(),
            },
            (Some(Engine::Wasi), _) => {
                let bytes = match kind {
                    Kind::Go => go::module(&path).map_err(unbuilt)?,
                    _ => read_module(&path).map_err(|why| format!("cannot read {bin}: {why}"))?,
                };
                hash = hash::of_bytes(&bytes);
                Form::Wasi(Module::load(&bytes).map_err(|why| format!("{bin} {why}"))?)
            }
            (Some(Engine::LockStep), Some((language, name))) => {
                let interpreter = Interpreter::check(language, name)?;
                let title = if language == Language::Python { "Python" } else { "Node.js" };
                versions.push((title.to_owned(), interpreter.version.clone()));
                Form::LockStep(interpreter)
            }
            _ => {
                Form::Native(executable(&path, &kind, &options.args, &options.env, &mut versions)?)
            }
        };

        versions.extend(surroundings::options_for(&options.env));
        versions.insert(0, ("the hash of the program".to_owned(), hash));
        Ok(Program {
            options: options.clone(),
            path,
            form,
            env: options.env.clone(),
            fallback,
            versions,
            has_run_twice: AtomicBool::new(false),
        })
    }

    /// Gives a process of the host the arguments, the variables and the directory of a node.
    pub(crate) fn place(&self, command: &mut std::process::Command, home: &Path) {
        for (name, value) in surroundings::of_node(&self.env) {
            command.env(name, if value == native::HOME { home } else { value.as_ref() });
        }
        command.args(&self.options.args).current_dir(home);
    }

    /// True for the first run, unless it is one of WebAssembly. We cannot replace every source of randomness in a real
    /// process, so two runs must show that the program has no other one.
    pub(crate) fn needs_proof(&self) -> bool {
        matches!(self.form, Form::LockStep(_) | Form::Native(_))
            && !self.has_run_twice.swap(true, Ordering::Relaxed)
    }

    pub(crate) fn external(&self) -> External {
        let refused =
            FaultKind::BASIC.into_iter().filter_map(|kind| Some((kind, self.refuses(kind)?)));
        let is_real_time = matches!(self.form, Form::RealTime { .. });
        External { versions: self.versions.clone(), is_real_time, refused: refused.collect() }
    }

    fn refuses(&self, kind: FaultKind) -> Option<&'static str> {
        let needs_disk = matches!(kind.disturbs(), Disturbs::Disk | Disturbs::SyncedData)
            || kind.is_crash() && kind != FaultKind::Crash;
        match self.form {
            Form::Native(_) | Form::Wasi(_) => None,
            _ if needs_disk => Some("only the engines `native` and `wasi` have a simulated disk"),
            Form::RealTime { .. } if kind.disturbs() == Disturbs::Clock => {
                Some("it reads the real clock")
            }
            _ => None,
        }
    }
}

/// Prepares a program for the native engine, and adds what its runs depend on to `versions`.
fn executable(
    path: &Path,
    kind: &Kind,
    args: &[String],
    env: &Variables,
    versions: &mut Vec<(String, String)>,
) -> Result<Executable, String> {
    let mut project = Project::here();
    let (start, first) = fixed_start(path, kind, &mut project);
    let environment = surroundings::on_machine(env, &project);
    let args = first.into_iter().chain(args.iter().map(|arg| project.fixed(arg))).collect();
    let executable = Executable::new(start, args, environment.clone(), project);
    let own = path.canonicalize().ok();
    let mut libraries = executable.files_at_start()?;
    libraries.retain(|library| Some(library) != own.as_ref());
    versions.extend(surroundings::versions(&libraries, &environment));
    Ok(executable)
}

/// The executable that runs a program, and its first arguments, with the paths that machines have for them.
fn fixed_start(path: &Path, kind: &Kind, project: &mut Project) -> (PathBuf, Vec<String>) {
    if matches!(kind, Kind::Go | Kind::Cargo) {
        project.add_built(&path.to_string_lossy());
    }
    let fixed = |path: &Path| project.fixed(&path.to_string_lossy());
    let Kind::Script(language, name) = kind else { return (fixed(path).into(), Vec::new()) };
    // The name may be that of a slow script which only finds the interpreter.
    let interpreter = Interpreter::check(*language, name)
        .map_or_else(|_| permission::locate(name), |checked| checked.path);
    (fixed(&interpreter).into(), vec![fixed(path)])
}

/// The folders of the interpreters that the scripts in this folder start.
pub(crate) fn interpreters_behind(shims: &Path) -> Vec<PathBuf> {
    let found =
        [(Language::Python, "python3"), (Language::JavaScript, "node")].map(|(language, name)| {
            Some(Interpreter::check(language, &shims.join(name)).ok()?.path.parent()?.to_owned())
        });
    found.into_iter().flatten().chain([shims.to_owned()]).collect()
}

/// How a server or its client starts.
pub(crate) struct Launch {
    pub path: PathBuf,
    /// The arguments before those of the scenario.
    pub args: Vec<String>,
    pub hash: String,
}

/// Prepares a server or a client that the command line allows.
pub(crate) fn launch(path: &Path, project: &mut Project) -> Result<Launch, String> {
    let unbuilt = |why| format!("cannot build {}: {why}", path.display());
    let kind = Kind::of(path)?;
    let real = match kind {
        Kind::Wasi | Kind::Foreign => {
            return Err(format!("{} is not an x86-64 executable", path.display()));
        }
        Kind::Cargo => cargo::build(path).map_err(unbuilt)?,
        Kind::Go => go::executable(path).map_err(unbuilt)?,
        Kind::Executable | Kind::Script(..) => path.to_owned(),
    };
    let (path, args) = fixed_start(&real, &kind, project);
    Ok(Launch { hash: hash::of_file(&real), path, args })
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

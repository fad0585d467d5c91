//! `new --start`: a small, correct implementation from `examples/starts`, as a folder to work in.

use crate::cli::app::{App, Exit};
use crate::cli::files::write_whole;
use crate::cli::output::invocation::{self, Shell};
use clap::ValueEnum;
use std::path::Path;

/// A kind of algorithm.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Start {
    Election,
    #[value(alias = "2pc")]
    TwoPhaseCommit,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub(crate) enum Language {
    #[default]
    Rust,
    Python,
}

struct Files {
    folder: &'static str,
    /// The built-in protocol of this kind, and the feature that has it.
    ours: &'static str,
    family: &'static str,
    rust: &'static str,
    python: [(&'static str, &'static str); 5],
}

macro_rules! text {
    ($($part:literal)*) => { include_str!(concat!("../../../examples/starts/", $($part),*)) };
}

macro_rules! files {
    ($folder:literal, $source:literal, $ours:literal, $family:literal) => {
        Files {
            folder: $folder,
            ours: $ours,
            family: $family,
            rust: text!($source ".rs"),
            python: [
                ("node.py", text!($source ".py")),
                ("wire.py", text!("wire.py")),
                ("swarm.toml", text!($folder "/swarm.toml")),
                ("mine.toml", text!($folder "/mine.toml")),
                ("ours.toml", text!($folder "/ours.toml")),
            ],
        }
    };
}

/// Writes a new folder, which by default has the name of the algorithm.
pub(crate) fn write(
    app: &App,
    start: Start,
    language: Language,
    folder: Option<&Path>,
) -> Result<Exit, String> {
    let files = match start {
        Start::Election => files!("election", "election", "bully", "elections"),
        Start::TwoPhaseCommit => {
            files!("two-phase-commit", "two_phase_commit", "two-phase-commit", "transactions")
        }
    };

    // The folder must be new, so that no file of the user is replaced.
    let folder = folder.unwrap_or(files.folder.as_ref());
    let program = invocation::typed();
    let shown = invocation::quoted(&folder.to_string_lossy());
    let create = |path: &Path| {
        std::fs::create_dir(path).map_err(|why| {
            format!("cannot create the folder {shown}: {why}; name another one after `new`")
        })
    };
    create(folder)?;

    // Write the files of the language, and choose the commands that test and compare the result.
    let [test, compare] = match language {
        Language::Python => {
            for (name, text) in files.python {
                write_whole(&folder.join(name), text.as_bytes())?;
            }
            ["run swarm.toml", "compare mine.toml ours.toml"]
                .map(|rest| format!("{program} --allow node.py {rest}"))
        }
        Language::Rust => {
            create(&folder.join("src"))?;
            write_whole(&folder.join("src/main.rs"), files.rust.as_bytes())?;
            write_whole(&folder.join("Cargo.toml"), manifest(app, files.family).as_bytes())?;
            [
                "cargo run -- fuzz --protocol mine --seeds 200 --strict".into(),
                format!("cargo run -- compare mine {}", files.ours),
            ]
        }
    };

    let test = Shell::here().in_folder("Test it:  ", folder, &test);
    app.say(&format!(
        "Wrote the folder {shown}\n{test}\nCompare it with {}:  {compare}",
        files.ours
    ));
    if cfg!(not(unix)) && matches!(language, Language::Python) {
        app.warn(
            "splitbrain cannot simulate Python programs on this operating system; use Linux, or \
             `--language rust`",
        );
    }
    Ok(Exit::Held)
}

/// It depends on the sources from which this program was built, if they are still there.
fn manifest(app: &App, family: &str) -> String {
    let mut checkout = env!("CARGO_MANIFEST_DIR");
    if !Path::new(checkout).join("Cargo.toml").is_file() {
        checkout = "../splitbrain";
        app.warn(&format!(
            "Cargo.toml expects the source code of splitbrain in {checkout}; put it there, or \
             change `path`"
        ));
    }
    let path = serde_json::Value::from(checkout).to_string();
    text!("manifest.toml").replace("FAMILY", family).replace("\"CHECKOUT\"", &path)
}

//! The Rust project of the recipes. In the full tests, the real Cargo resolves its manifest at each `cargo build`,
//! against a Git repository with the files of this checkout. That needs the registry.

use crate::page::Page;
use crate::root;
use crate::shell::{SPLITBRAIN, Shell};
use std::fs;
use std::sync::LazyLock;

/// Holds the repository and a separate `CARGO_HOME`, so that Cargo leaves no clones in the user's home.
const FOLDER: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/recipes");

static COMMIT: LazyLock<String> = LazyLock::new(|| {
    let script = format!(
        r#"set -e
        rm -rf '{FOLDER}' && mkdir -p '{FOLDER}/home'
        ln -s "${{CARGO_HOME:-$HOME/.cargo}}"/{{registry,config.toml}} '{FOLDER}/home'
        git init --quiet --bare --initial-branch main '{FOLDER}/splitbrain'
        export GIT_DIR='{FOLDER}/splitbrain' GIT_WORK_TREE='{}'
        git add --all > /dev/null 2>&1
        git -c user.name=test -c user.email= commit --quiet --no-gpg-sign --message test
        git rev-parse HEAD"#,
        root().display()
    );
    Shell::new().expect(0, &script).trim().to_owned()
});

/// Writes the project of the guide, and defines the command `cargo`.
pub fn add_project(shell: &mut Shell) {
    let mut name = "my-protocol".to_owned();
    if support::is_full() {
        let guide = Page::read("docs/guides/ci.md");
        let manifest = guide.file("Cargo.toml").replace("COMMIT", &COMMIT);
        shell.write("Cargo.toml", manifest.replace("URL", &format!("file://{FOLDER}/splitbrain")));
        for (to, from) in [("src/main.rs", "examples/election.rs"), ("Cargo.lock", "Cargo.lock")] {
            shell.write(to, fs::read(root().join(from)).expect("a file"));
        }
        name = format!("$(CARGO_HOME='{FOLDER}/home' '{}' tree --quiet --depth 0)", env!("CARGO"));
    }
    shell.write("built", format!("#!/bin/sh\nexec '{SPLITBRAIN}' \"$@\"\n"));
    let cargo = format!(
        r#"() {{ name={name} && mkdir -p target/release && install built "target/release/${{name%% *}}"; }}"#
    );
    shell.env.push(("BASH_FUNC_cargo%%".into(), cargo));
}

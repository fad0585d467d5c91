//! The Rust project of the recipes. In the full tests, the real Cargo resolves its manifest at a `cargo build`,
//! against a Git repository with the files of this checkout. That needs the registry.

use crate::page::Page;
use crate::root;
use crate::shell::{SPLITBRAIN, Shell};
use std::fs;

/// Makes the repository and a separate `CARGO_HOME`, so that Cargo leaves no clones in the user's home. Returns the
/// commit.
fn publish(folder: &str) -> String {
    let script = format!(
        r#"set -e
        mkdir -p '{folder}/home'
        ln -s "${{CARGO_HOME:-$HOME/.cargo}}"/{{registry,config.toml}} '{folder}/home'
        git init --quiet --bare --initial-branch main '{folder}/splitbrain'
        export GIT_DIR='{folder}/splitbrain' GIT_WORK_TREE='{}'
        git add --all > /dev/null 2>&1
        git -c user.name=test -c user.email= commit --quiet --no-gpg-sign --message test
        git rev-parse HEAD"#,
        root().display()
    );
    Shell::new().expect(0, &script).trim().to_owned()
}

/// Writes the project of the guide, and defines the command `cargo`.
pub fn add_project(shell: &mut Shell, has_cargo: bool) {
    let mut name = "my-protocol".to_owned();
    if has_cargo {
        let guide = Page::read("docs/guides/ci.md");
        let folder = shell.path(".published").display().to_string();
        let manifest = guide.file("Cargo.toml").replace("COMMIT", &publish(&folder));
        shell.write("Cargo.toml", manifest.replace("URL", &format!("file://{folder}/splitbrain")));
        for (to, from) in [("src/main.rs", "examples/election.rs"), ("Cargo.lock", "Cargo.lock")] {
            shell.write(to, fs::read(root().join(from)).expect("a file"));
        }
        name = format!("$(CARGO_HOME='{folder}/home' '{}' tree --quiet --depth 0)", env!("CARGO"));
    }
    shell.write("built", format!("#!/bin/sh\nexec '{SPLITBRAIN}' \"$@\"\n"));
    let cargo = format!(
        r#"() {{ name={name} && mkdir -p target/release && install built "target/release/${{name%% *}}"; }}"#
    );
    shell.env.push(("BASH_FUNC_cargo%%".into(), cargo));
}

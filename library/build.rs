//! Cargo ignores the build dependencies of a package without a build script; see `Cargo.toml`.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
}

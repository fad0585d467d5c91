//! The files of the repository that configure or follow the code.

use std::fs;
use std::path::Path;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_default()
}

#[test]
fn the_schema_beside_the_library_is_the_one_that_the_command_prints() {
    let path = root().join("scenarios/scenario.schema.json");
    let printed = crate::sandbox::Room::new().run("schema scenario").ended(0).out;
    if read(&path) != printed && std::env::var_os("SPLITBRAIN_UPDATE").is_some() {
        fs::write(&path, &printed).expect("the schema can be written");
    }
    assert!(read(&path) == printed, "`.ci/update` writes {}", path.display());
}

#[test]
fn each_unit_test_runs_once() {
    let units = read(&root().join("tests/units/Cargo.toml"));
    for file in crate::tidy::files() {
        let name = file.strip_prefix(root()).expect("inside").to_string_lossy().replace('\\', "/");
        let Some((folder, _)) = name.split_once("/src/") else { continue };
        if read(&file).contains("#[test]") {
            let manifest = read(&root().join(folder).join("Cargo.toml"));
            let is_off = manifest.contains("\ntest = false");
            assert_eq!(is_off, units.contains(&format!("../{folder}/src/lib.rs")), "{name}");
        }
    }
}

#[test]
fn the_manual_lists_each_excuse() {
    let mut table = "| Excuse | It applies if | The control runs |\n|---|---|---|\n".to_owned();
    for excuse in results::judge::Excuse::ALL {
        let name = serde_json::json!(excuse).to_string().replace('"', "`");
        table += &format!("| {name} | {} | {} |\n", excuse.condition(), excuse.control());
    }
    let path = root().join("docs/reference/verdicts.md");
    let old = read(&path);
    let (before, rest) = old.split_once("| Excuse |").expect("the table");
    let new = format!("{before}{table}\n{}", rest.split_once("\n\n").expect("its end").1);
    if new != old && std::env::var_os("SPLITBRAIN_UPDATE").is_some() {
        fs::write(&path, &new).expect("the page can be written");
    }
    assert!(read(&path) == new, "`.ci/update` writes {}", path.display());
}

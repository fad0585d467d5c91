//! Rare forms of compose files. The expected values are those of `docker compose config`.

use containers::compose::{self, Project, Source};

use crate::compose::{env, service};
use crate::fixtures::*;

fn names(project: &Project) -> String {
    String::from_iter(project.services.iter().map(|it| &*it.name))
}

#[test]
fn the_empty_profile_is_active_unless_another_one_is() {
    let folder = Folder::new();
    let text = "services: {a: {image: x}, b: {image: x, profiles: ['${NO:-}']}, c: {image: x, profiles: [p]}}";
    for (line, expected) in
        [("", "ab"), ("COMPOSE_PROFILES=p", "ac"), ("COMPOSE_PROFILES=p,", "abc")]
    {
        folder.write(".env", line);
        assert_eq!(names(&folder.project(text).unwrap()), expected);
    }
}

#[test]
fn compose_file_adds_files_to_a_default_file() {
    let (folder, text) = (Folder::new(), "services: {a: {image: x}}");
    folder.write("compose.override.yaml", "not read");
    folder.write("b.yaml", "services: {b: {image: x}}");
    for (list, expected) in [
        ("compose.yaml", "a"),
        ("./compose.yaml:b.yaml", "ab"),
        ("compose.yaml,b.yaml\nCOMPOSE_PATH_SEPARATOR=,", "ab"),
    ] {
        folder.write(".env", format!("COMPOSE_FILE={list}"));
        let project = folder.project(text).unwrap();
        assert_eq!(
            (&*names(&project), &project.files[0]),
            (expected, &folder.path("compose.yaml"))
        );
    }
    folder.write(".env", "\nCOMPOSE_FILE=compose.yaml:no.yaml");
    fails(folder.project(text), ".env:2: `COMPOSE_FILE` names `no.yaml`");
}

#[test]
fn named_files_win_over_compose_file_with_a_note() {
    let folder = Folder::new();
    for (name, list, notes) in
        [("a.yaml", "a.yaml:b.yaml", 1), ("compose.yaml", "b.yaml", 1), ("a.yaml", "a.yaml", 0)]
    {
        folder.write(".env", format!("\nCOMPOSE_FILE={list}"));
        let files = [folder.write(name, "services: {a: {image: x}}")];
        let project = compose::read(&files, &[], &[], &[]).unwrap();
        assert_eq!((&*names(&project), project.notes.len()), ("a", notes));
        assert!(project.notes.iter().all(|it| it.starts_with(".env:2: `COMPOSE_FILE` is ignored")));
    }
}

#[test]
fn a_service_extends_an_included_one() {
    let folder = Folder::new();
    folder.write("sub/.env", "T=2");
    folder.write(
        "sub/c.yaml",
        "services: {c: {image: 'c:$T', volumes: ['./d:/d'], environment: [T]}}",
    );
    folder.write("sub/b.yaml", "services: {b: {extends: {file: c.yaml, service: c}}}");
    let text = "include: [sub/b.yaml]\nservices: {a: {extends: b}, b: {user: u}}";
    let a = folder.project(text).unwrap().services.remove(1);
    assert_eq!([&a.name, &a.image, &env(&a), a.user.as_ref().unwrap()], ["a", "c:2", "T=2", "u"]);
    assert_eq!(a.mounts[0].source, Source::Host(folder.path("sub/d")));
}

#[test]
fn a_raw_name_ends_at_the_equals_sign() {
    let folder = Folder::new();
    folder.write("raw", "Logging:Level=Debug\n  A=\"b\" #c\nB:c\n#x\nSET\nX/y=$1");
    let found = service(&folder, "env_file: [{path: raw, format: raw}]");
    assert_eq!(env(&found), "A=\"b\" #c|Logging:Level=Debug|SET=v|X/y=$1");
}

#[test]
fn a_repeated_env_file_keeps_its_first_position() {
    let folder = Folder::new();
    folder.write("one", "A=1");
    folder.write("two", "A=2");
    for (again, expected) in [("one", "A=2"), ("./one", "A=1")] {
        let text =
            format!("services: {{a: {{env_file: [{again}, {{path: no, required: false}}]}}}}");
        folder.write("compose.override.yaml", text);
        assert_eq!(env(&service(&folder, "env_file: [one, two, no]")), expected);
    }
}

#[test]
fn a_network_has_the_name_of_its_project_unless_it_has_its_own() {
    let text = "name: shop\nservices: {a: {image: x}, b: {image: x, networks: [back, edge, own]}}\n\
                networks: {back: , edge: {external: true}, own: {name: public}}";
    let services = Folder::new().project(text).unwrap().services;
    assert_eq!(services[0].network_names, ["shop_default"]);
    assert_eq!(services[1].network_names, ["edge", "public", "shop_back"]);
}

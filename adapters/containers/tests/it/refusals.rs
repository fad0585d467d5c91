//! Compose files that are refused.

use crate::fixtures::*;

#[test]
fn each_problem_gets_one_error_with_its_line() {
    for (keys, cause) in [
        ("enviroment: []", "Did you mean `environment`?"),
        ("image: y", "already in line 3"),
        ("user: ${NO:?say who}", "(say who). Set it in `server.values`"),
        ("user: ${a b}", "is not valid"),
        ("user: [a]", "cannot be a list"),
        ("environment: [A: b]", "is not text"),
        ("command: a 'b", "close all quotes"),
        ("healthcheck: {interval: 5}", "`10s`"),
        ("healthcheck: {test: [curl]}", "CMD-SHELL"),
        ("ports: [70000]", "8080:80"),
        ("env_file: missing", "cannot read"),
        ("depends_on: [c]", "`c` is not defined"),
        ("depends_on: [b]", "a -> b -> a"),
        ("extends: a", "cycle"),
        ("network_mode: service:b", "server.without = \"a\""),
        ("networks: {default: {ipv4_address: 10.0.0.2}}", "`ipv4_address: !reset null`"),
        ("platform: linux/arm64", "linux/amd64"),
        ("volumes_from: ['container:b']", "a service of this project"),
        ("volumes: ['date:/d']", "Did you mean `data`?"),
        ("volumes: ['data:/d:r0']", "unknown mount option `r0`"),
        ("tmpfs: ['/t:size=1m,readonly']", "unknown mount option `readonly`"),
        ("networks: [bakend]", "`bakend` is not defined"),
        ("pid: hots", "cannot be `hots`"),
        ("volumes: ['~/d:/d']", "`HOME`"),
        ("volumes: ['./docker.sock:/d']", "Docker's socket"),
        #[cfg(unix)]
        ("volumes: ['/proc:/d']", "processes"),
    ] {
        let rest =
            " b: {image: y, depends_on: [a], volumes: ['data:/d:ro']}\nvolumes: {data: , own: }";
        let error = Folder::new()
            .project(format!("services:\n a:\n  image: x\n  {keys}\n{rest}"))
            .expect_err(keys);
        assert!(
            error.starts_with("compose.yaml:4: ") && error.contains(cause) && !error.contains('\n'),
            "{error}"
        );
    }
}

#[test]
fn misspelt_definitions_and_profiles_are_refused() {
    let folder = Folder::new();
    let service = "services: {a: {image: x, networks: [n], volumes: ['v:/v']}}";
    for (network, volume, cause) in [
        ("{nmae: m}", "", "Did you mean `name`?"),
        ("{external: ture}", "", "cannot be `ture`"),
        ("", "{external: flase}", "cannot be `flase`"),
    ] {
        let text = format!("{service}\nnetworks:\n n: {network}\nvolumes:\n v: {volume}");
        fails(folder.project(text), cause);
    }
    let files = [folder.write("compose.yaml", "services: {a: {image: x}}")];
    fails(containers::compose::read(&files, &[], &["debgu".into()], &[]), "profile `debgu`");
}

#[test]
fn all_errors_are_reported_at_once() {
    let error =
        Folder::new().project("services:\n a: {}\n b: {image: x, init: 3}\nvolume:").unwrap_err();
    assert_eq!(error.lines().count(), 3, "{error}");
}

#[test]
fn broken_and_endless_files_are_refused() {
    let folder = Folder::new();
    let bomb = String::from_iter((1..28).map(|it| format!("x-{it}: &{it} [*{0}, *{0}]\n", it - 1)));
    for (text, cause) in [
        ("", "no services"),
        ("hello", "not a compose file"),
        ("a:\n b: 'c\n d: e", "compose.yaml:2: this is not valid YAML"),
        ("name:\u{A0}a\nservices:", ":1: this line has a no-break space"),
        ("a: &a [*a]", "own anchor"),
        ("include: [compose.yaml, compose.yaml]", "cycle"),
        (&format!("x-0: &0 {}\n{bomb}", "a".repeat(1000)), "32 MiB"),
        (&"- ".repeat(10_000), "32 levels"),
        (&format!("name: {}{}", "${A-".repeat(99), "}".repeat(99)), "32 levels"),
        (&"#".repeat(2 << 20), "1 MiB"),
    ] {
        fails(folder.project(text), cause);
    }
    folder.write(".env", "A=a$A$A\n".repeat(60));
    fails(folder.project(""), "32 MiB");
}

//! Compose files that are accepted.

use containers::compose::{self, Condition, Restart, Service, Source};

use crate::fixtures::*;

pub const SHOP: &str = r#"x-base: &base
  restart: unless-stopped
  user: base
services:
  web:
    user: 70
    <<: [*base]
    build: .
    command: sh -c 'echo "é" $$A' #b
    environment: [A=1, SET, "B=${NO:-${SET}}$NO"]
    depends_on: {db: {condition: service_healthy}, tool: {required: false}}
    links: ["db:sql"]
    ports: ["[::1]:1-2:80-81", 53/udp, {target: 443}]
    deploy: {replicas: 2, resources: {}}
    volumes: [".:/app/", /app/cache]
    extra_hosts: ["old:[::1]"]
  db:
    image: postgres
    hostname: main
    networks: {default: {aliases: [store]}}
    healthcheck: {test: pg_isready, interval: 1m0.5s}
    volumes: ["data:/data", {type: bind, source: x/../init, target: /init, read_only: true}]
    tmpfs: /run:size=1m
    secrets: [key]
    configs: [{source: text, target: /etc/text}]
  tool: {image: "${NO:?}", profiles: [debug], pid: host}
volumes: {data: }
secrets: {key: {environment: SET}}
configs: {text: {content: "a $SET"}}
"#;

pub fn env(service: &Service) -> String {
    Vec::from_iter(service.env.iter().map(|(name, value)| format!("{name}={value}"))).join("|")
}

pub fn service(folder: &Folder, keys: &str) -> Service {
    folder.project(format!("services:\n a:\n  image: x\n  {keys}\n")).unwrap().services.remove(0)
}

#[test]
fn short_and_long_forms_are_read() {
    let folder = Folder::new();
    let project = folder.project(SHOP).unwrap();
    let [web, db] = &project.services[..] else { panic!() };
    assert_eq!(
        [&web.location, &web.image, &env(web)],
        ["compose.yaml:5", "myshop-web", "A=1|B=v|SET=v"]
    );
    assert_eq!((web.user.as_deref(), web.restart, web.replicas), (Some("70"), Restart::Always, 2));
    assert_eq!(web.command.as_deref().unwrap(), ["sh", "-c", "echo \"é\" $A"]);
    assert_eq!(web.depends_on, [("db".into(), Condition::Healthy)]);
    assert_eq!(web.extra_hosts, [("old".into(), "::1".into())]);
    assert_eq!(web.ports, [80, 81, 443]);
    assert_eq!(db.aliases, ["main", "sql", "store"]);
    assert_eq!(db.health.as_ref().unwrap().interval.unwrap().as_millis(), 60_500);
    assert_eq!(
        Vec::from_iter(db.mounts.iter().map(|it| (
            &*it.target,
            it.source.clone(),
            it.is_read_only
        ))),
        [
            ("/data", Source::Volume, false),
            ("/etc/text", Source::Text("a v".into()), true),
            ("/init", Source::Host(folder.path("init")), true),
            ("/run", Source::Memory, false),
            ("/run/secrets/key", Source::Text("v".into()), true),
        ]
    );
    assert_eq!(project.ignored, ["deploy.resources", "networks", "ports"]);
    assert!(project.notes[0].starts_with("compose.yaml:10: the variable `NO`"));
}

#[test]
fn encodings_and_line_ends_change_nothing() {
    let folder = Folder::new();
    let project = |encode: &dyn Fn(&str) -> Vec<u8>| {
        folder.write(".env", encode("NO=café\nOTHER=1\n"));
        folder.project(encode(SHOP))
    };
    let plain = project(&|text| text.into());
    assert!(format!("{plain:?}").contains("cafécafé"), "{plain:?}");

    for end in ["\r\n", "\r"] {
        let marked = |text: &str| format!("\u{FEFF}{}", text.replace('\n', end));
        assert_eq!(project(&|text| text.replace('\n', end).into()), plain);
        assert_eq!(project(&|text| marked(text).into()), plain);
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            let wide = |text: &str| marked(text).encode_utf16().flat_map(unit).collect();
            assert_eq!(project(&wide), plain);
        }
    }
}

#[test]
fn times_have_the_units_of_docker() {
    let folder = Folder::new();
    let project = |time: &str| folder.project(SHOP.replace("1m0.5s", time));
    for same in [".5s", "500.ms", "500000μs", "500000000.1ns"] {
        assert_eq!(project(same), project("500ms"), "{same}");
    }
    for wrong in ["1M", "1min", "1m 30s"] {
        fails(project(wrong), "`interval` cannot be");
    }
}

#[test]
fn other_encodings_are_refused_with_their_place() {
    let folder = Folder::new();
    fails(folder.project(b"services:\n  caf\xE9: {}\n"), "not UTF-8 at line 2, column 6");
    fails(folder.project(b"s\0e\0"), "not UTF-8 at line 1, column 1");

    folder.write(".env", b"A=caf\xE9\n");
    fails(folder.project(SHOP), ".env");
    fails(folder.project(SHOP), "not UTF-8 at line 1, column 6");
}

#[test]
fn values_mean_what_they_mean_to_docker_compose() {
    for (text, expected) in [
        ("[\n  a, -,\n\"é\"\n  ]", "a|-|é"),
        ("\"é \\\"a\n  b\\\"\n\"#c", "é|a b"),
        ("'a ''b\n  c'''", "a|b c"),
        ("\ta", "a"),
        ("[010, 1.10, True, yes, '010']", "8|1.1|true|yes|010"),
        (r#"a#b "c\n\x" '' && d"#, "a#b|c\nx|"),
        ("${EMPTY:-a}${EMPTY-b}${EMPTY:+c}${EMPTY+d}${NO+e}${SET:?}${EMPTY?}", "adv"),
        ("${NO:-{a}}${SET:-{b}} $1 $${SET} ${PATH-none}", "{a}v|$1|${SET}|none"),
    ] {
        let keys = format!("command: {text}").replace(" \t", "\t");
        assert_eq!(service(&Folder::new(), &keys).command.unwrap().join("|"), expected);
    }
}

#[test]
fn files_of_variables_are_read() {
    let folder = Folder::new();
    let text = "# é\nexport A = 1 # c\nB=\"$A\\n\\$A\" # c\nC='$A\nz'\nD: ${DOT}#d\nSET\nE=old";
    folder.write(".env", "SET=lost\r\nDOT=$SET");
    folder.write("one", text);
    folder.write("two", "R='$A'");
    let keys = "env_file: [one, {path: two, format: raw}, {path: no, required: false}]\n  environment: {E: new}";
    assert_eq!(env(&service(&folder, keys)), "A=1|B=1\n$A|C=$A\nz|D=v#d|E=new|R='$A'|SET=v");
    let mut random = Random(5);
    for _ in 0..500 {
        folder.write(".env", random.mutate(text.as_bytes()));
        _ = folder.project("");
    }
}

#[test]
fn an_override_file_merges_replaces_and_resets() {
    let folder = Folder::new();
    let keys = "command: [x], user: !reset null, environment: {A: 2, B: !reset null}, ports: !override [1], \
                volumes: [/app], extra_hosts: {new: 10.0.0.1}";
    folder.write("compose.override.yml", format!("services: {{web: {{{keys}}}}}"));
    let project = folder.project(SHOP).unwrap();
    let web = &project.services[0];
    assert_eq!((&*env(web), &web.user, &web.ports[..]), ("A=2|SET=v", &None, &[1][..]));
    assert_eq!(web.command.as_deref().unwrap(), ["x"]);
    assert_eq!([web.mounts.len(), web.extra_hosts.len(), project.files.len()], [2; 3]);
    assert_eq!(web.mounts[0].source, Source::Volume);
}

#[test]
fn paths_of_extends_and_include_are_relative_to_their_file() {
    let folder = Folder::new();
    folder.write("sub/.env", "TAG=2");
    folder.write("sub/b.yaml", "services: {b: {image: 'b:${TAG-1}', volumes: ['./d:/d']}}");
    let text = "include: [sub/b.yaml]\nservices: {a: {extends: c}, c: {extends: {file: sub/b.yaml, service: b}}}";
    let services = folder.project(text).unwrap().services;
    assert_eq!(Vec::from_iter(services.iter().map(|it| &it.image)), ["b:2", "b:1", "b:1"]);
    assert!(services.iter().all(|it| it.mounts[0].source == Source::Host(folder.path("sub/d"))));
}

#[test]
fn only_selected_services_are_checked() {
    let folder = Folder::new();
    let files = [folder.write("compose.yaml", SHOP)];
    let read = |without: &[String]| compose::read(&files, &[], &["debug".into()], without);
    fails(read(&[]), "`pid: host`");
    fails(read(&["tol".into()]), "Did you mean `tool`?");
    assert_eq!(read(&["tool".into(), "db".into()]).unwrap().services[0].depends_on, []);
}

#[test]
fn a_mutated_file_is_read_or_named_in_the_error() {
    let (folder, mut random) = (Folder::new(), Random(6));
    for _ in 0..500 {
        if let Err(error) = folder.project(random.mutate(SHOP.as_bytes())) {
            assert!(error.contains("compose.yaml:"), "{error}");
        }
    }
}

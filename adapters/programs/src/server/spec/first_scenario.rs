//! The scenario that `new --from` writes for a compose file.

use super::compose::{expand, project, save_command, services};
use super::options::{Options, Paths};
use containers::compose::Service;

/// Images whose servers refuse to start after a power cut has emptied a lock file, with these files.
const LOCK_FILES: [(&[&str], &str); 2] = [
    (
        &["postgres", "postgis", "pgvector", "pgautoupgrade", "timescaledb", "timescaledb-ha"],
        "$PGDATA/postmaster.pid /var/run/postgresql/.s.*.lock",
    ),
    (&["mysql", "mysql-server", "percona-server"], "/var/run/mysqld/*.lock /var/lib/mysql/*.lock"),
];

const HTTP: [u16; 6] = [80, 3000, 5601, 8000, 8080, 9200];
/// The usual ports of SSH, mail, DNS, databases and brokers.
const NOT_HTTP: [u16; 16] =
    [22, 25, 53, 1025, 1433, 1883, 2181, 2222, 3306, 4222, 5432, 5672, 6379, 9092, 11211, 27017];
/// Images of tools beside an application. They publish a port, too.
const TOOLS: [&str; 8] = [
    "adminer",
    "grafana",
    "mailhog",
    "mailpit",
    "mongo-express",
    "pgadmin4",
    "phpmyadmin",
    "prometheus",
];

/// Without its registry, its owner and its tag.
fn image_name(service: &Service) -> &str {
    let name = service.image.rsplit('/').next().unwrap_or_default();
    name.split([':', '@']).next().unwrap_or_default()
}

fn http_port(ports: &[u16]) -> Option<u16> {
    ports
        .iter()
        .copied()
        .filter(|port| !NOT_HTTP.contains(port))
        .min_by_key(|port| port % 1_000 == 443)
}

/// The service that users talk to has the highest rank.
fn rank(service: &Service) -> impl Ord + use<> {
    let is_tool = TOOLS.contains(&image_name(service));
    let [publishes, exposes] =
        [&service.published, &service.ports].map(|ports| http_port(ports).is_some());
    let is_usual = http_port(&service.published).is_some_and(|port| HTTP.contains(&port));
    (
        lock_files(service).is_none(),
        !is_tool,
        publishes,
        exposes,
        is_usual,
        service.is_built,
        service.depends_on.len(),
    )
}

fn lock_files(service: &Service) -> Option<&'static str> {
    LOCK_FILES
        .iter()
        .find(|(images, _)| images.contains(&image_name(service)))
        .map(|(_, files)| *files)
}

/// A certificate from today is not valid yet at 0:00.
#[allow(clippy::disallowed_methods, clippy::disallowed_types)] // the date is written into the scenario
fn tomorrow() -> String {
    let time = std::time::SystemTime::now() + std::time::Duration::from_secs(86_400);
    format!("{:.10}", humantime::format_rfc3339(time).to_string())
}

/// A scenario for a compose file, and the command that saves its images. If the file cannot run as it is, the scenario
/// comes with the reason, because its keys can often help.
pub fn scenario_for(file: &str) -> (String, Result<String, String>) {
    let options = Options { compose: Some(Paths::One(file.into())), ..Options::default() };
    let project = project(&options).unwrap_or_default();
    let all = Vec::from_iter(project.iter().flat_map(|project| services(project)));
    let main = all.iter().rev().max_by_key(|(_, service)| rank(service));
    let port =
        main.and_then(|(_, service)| http_port(&service.published).or(http_port(&service.ports)));

    let mut repairs = String::new();
    for (name, service) in &all {
        if let Some(files) = lock_files(service) {
            // It succeeds only if it has removed a file, so that reports count its real uses.
            repairs += &format!(
                "# A power loss can leave an empty lock file. `repair` removes it, as an operator would.\n\
                 [server.groups.{name}]\n\
                 repair = \"rm $(grep -sL '[0-9]' {files}) 2>/dev/null\"\n\n"
            );
        }
    }

    let text = include_str!("../../../templates/compose.toml")
        .replace("DATE", &tomorrow())
        .replace("PORT", &port.unwrap_or(80).to_string())
        .replace("SERVICE", main.map_or("web", |(name, _)| name))
        .replace("# REPAIRS\n", &repairs)
        .replace("\"FILE\"", &serde_json::Value::from(file).to_string());
    (text, expand(&options).map(|expanded| save_command(&expanded)))
}

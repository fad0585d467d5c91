//! Reads compose files, by the Compose specification.
//!
//! `load` parses each file, fills in the variables, writes the keys in their long forms, and merges the files.
//! `project` then selects the services, and only those are checked.

mod dotenv;
mod files;
mod forms;
mod keys;
mod load;
mod mounts;
mod node;
mod project;
mod reader;
mod scalars;
mod service;
mod syntax;
mod variables;
mod yaml;

use std::path::{Path, PathBuf};
use std::time::Duration;

pub use crate::health::Health;

/// Reads a project. Later files override earlier ones, and `without` names services to leave out.
///
/// `variables` override those of `.env`. The error has one line for each problem.
pub fn read(
    files: &[PathBuf],
    variables: &[(String, String)],
    profiles: &[String],
    without: &[String],
) -> Result<Project, String> {
    let mut reader = reader::Reader::default();
    let model =
        load::project(&mut reader, files, variables).map_err(|error| reader::one_line(&error))?;
    let services = project::services(&mut reader, &model, profiles, without);
    reader.finish(model.name, services)
}

/// The names and values in a file such as `.env`, up to its first mistake.
pub fn variables_in(path: &Path) -> Vec<(String, String)> {
    let mut reader = reader::Reader::default();
    let _ = dotenv::read(&mut reader, path, false, &[], &mut variables::Variables::new());
    reader.secrets
}

/// The services of one or more compose files.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Project {
    /// The key `name`, or the name of the folder.
    pub name: String,
    /// The absolute paths of all files that were read.
    pub files: Vec<PathBuf>,
    /// The selected services, in the order of the files.
    pub services: Vec<Service>,
    /// The sorted keys that have no effect on a simulation.
    pub ignored: Vec<String>,
    /// What may surprise the user, each with its file and line.
    pub notes: Vec<String>,
    /// The names and values of `.env`, `env_file` and `secrets`, which no report may show.
    pub secrets: Vec<(String, String)>,
}

/// A service. `None` keeps the value of the image, or the default.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Service {
    /// Its key under `services`.
    pub name: String,
    /// Where it is defined, such as `compose.yaml:12`.
    pub location: String,
    /// The name of the image. It is `PROJECT-SERVICE` if the service only has `build`.
    pub image: String,
    /// Whether it has `build`.
    pub is_built: bool,
    /// Unless this is empty, the command of the image does not apply either.
    pub entrypoint: Option<Vec<String>>,
    /// The arguments after the entrypoint.
    pub command: Option<Vec<String>>,
    /// `environment` and `env_file`, sorted by name.
    pub env: Vec<(String, String)>,
    /// The variables that it names without a value. It does not get them from its image either.
    pub unset: Vec<String>,
    /// A name or a number, optionally with `:GROUP`.
    pub user: Option<String>,
    /// `working_dir`.
    pub directory: Option<String>,
    /// `hostname`.
    pub host_name: Option<String>,
    /// `domainname`.
    pub domain_name: Option<String>,
    /// `container_name`.
    pub container_name: Option<String>,
    /// What Docker calls its networks, such as `shop_default`.
    pub network_names: Vec<String>,
    /// Its other names in the network, sorted. Several services can share one.
    pub aliases: Vec<String>,
    /// Its networks, each with the aliases that it has only there.
    pub networks: Vec<(String, Vec<String>)>,
    /// Host names, each with an IP address.
    pub extra_hosts: Vec<(String, String)>,
    /// The number of copies, which can be 0.
    pub replicas: u32,
    /// The services that it waits for. Each is in the project and has at least one replica.
    pub depends_on: Vec<(String, Condition)>,
    /// `healthcheck`.
    pub health: Option<Health>,
    /// When it restarts after an exit.
    pub restart: Restart,
    /// The most restarts after a failure.
    pub attempts: Option<u32>,
    /// Whether another service waits for its completion, and cannot do without it.
    pub must_complete: bool,
    /// Its commands as the file has them, for the user who decides whether it may run.
    pub written: Written,
    /// Those of its ports that it publishes, in the order of the file.
    pub published: Vec<u16>,
    /// The signal as it is written, such as `SIGINT`.
    pub stop_signal: Option<String>,
    /// `stop_grace_period`.
    pub stop_grace: Option<Duration>,
    /// `init`.
    pub has_init: bool,
    /// `read_only`.
    pub is_read_only: bool,
    /// `stdin_open` or `tty`.
    pub keeps_input_open: bool,
    /// `tty`.
    pub has_terminal: bool,
    /// The sorted TCP ports of `ports` and `expose`, on the side of the container.
    pub ports: Vec<u16>,
    /// Sorted by target, so a folder comes before the mounts inside it.
    pub mounts: Vec<Mount>,
    /// The services whose mounts it has too, each with whether it can only read them.
    pub volumes_from: Vec<(String, bool)>,
}

/// Commands before their variables are filled in.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Written {
    /// `entrypoint`.
    pub entrypoint: Option<String>,
    /// `command`.
    pub command: Option<String>,
    /// `healthcheck.test`, without `CMD` or `CMD-SHELL`.
    pub health: Option<String>,
}

/// The state of another service that a service waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Condition {
    /// It has started.
    Started,
    /// Its health check has passed.
    Healthy,
    /// It has exited with status 0.
    Completed,
}

/// When a service restarts after an exit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Restart {
    /// Never.
    No,
    /// After every exit.
    Always,
    /// Unless the status is 0.
    OnFailure,
}

/// A file or a folder that is placed over the image.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mount {
    /// Whether an empty volume gets nothing from the image.
    pub has_nocopy: bool,
    /// Whether it is one of `secrets`.
    pub is_secret: bool,
    /// An absolute, normalised path other than `/`.
    pub target: String,
    /// What the service finds there.
    pub source: Source,
    /// Whether writes fail.
    pub is_read_only: bool,
    /// The name of its volume, followed by the path in it.
    pub volume: Option<String>,
}

/// The content of a mount.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Source {
    /// A folder that starts with what the image has there.
    Volume,
    /// A tmpfs.
    Memory,
    /// The absolute path of a file or a folder of the host. It may not exist.
    Host(PathBuf),
    /// A file with this content.
    Text(String),
}

//! The section `[server]` of a scenario.

use super::roles::{Roles, in_key};
use crate::workload::facts::Algorithm;
use native::Choice;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::files::DiskRules;
use sim_core::{Span, SpanRange};
use std::collections::BTreeMap;

pub(crate) type Texts = BTreeMap<String, String>;

/// The unmodified programs under test, and their client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
// With `default` for the whole struct, the code of its schema would grow with the square of its fields.
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Options {
    /// The server program: a path from the current directory, or a name on the `PATH`. It can be an executable, a
    /// script, or a Go or Cargo package. Required without `compose` or `terminals`.
    pub bin: Option<String>,
    /// One command for each node, as you would type it into a terminal. The nodes share localhost. See
    /// docs/guides/terminals.md.
    #[serde(default)]
    pub terminals: Vec<String>,
    /// The algorithm that the programs implement: `raft`, `paxos`, `multi-paxos`, `pbft`, `bully`, `ring`,
    /// `two-phase-commit` or `saga`. They must then keep the promises of that built-in protocol. See
    /// docs/guides/terminals.md#the-algorithm.
    pub algorithm: Option<String>,
    #[serde(skip)]
    pub model: AlgorithmModel,
    /// Whether the programs persist their state. With `false`, a crashed node stays down. Default: `true`.
    pub disk: Option<bool>,
    /// Lines to write to the standard input of the commands in `terminals`. See docs/guides/terminals.md#typing.
    #[serde(default)]
    pub typing: Vec<Typing>,
    /// A compose file, or a list of them. Each of its services becomes a group. See docs/guides/compose.md.
    pub compose: Option<Paths>,
    /// The archives from `docker save`, or OCI folders, that contain the images.
    pub images: Option<Paths>,
    /// The services of the compose file that do not run, such as `"proxy mail"`.
    pub without: Option<String>,
    /// The profiles of the compose file to enable, such as `"workers debug"`.
    pub profiles: Option<String>,
    /// A folder that the server sees as `/`, in place of the files of the host. `bin` is then a program in it.
    pub root: Option<String>,
    /// A shell command that succeeds if the server is healthy. It replaces `ready`, and must succeed again after the
    /// faults. Default: the health check of its service or image.
    pub health: Option<String>,
    /// The server's arguments. They do not pass through a shell.
    #[serde(default)]
    pub args: Vec<String>,
    /// The server's environment variables, by name.
    #[serde(default)]
    pub env: Texts,
    /// Files to put on the server's disk before its first start: each path below `/data` with its text.
    #[serde(default)]
    pub files: Texts,
    /// A shell command that prepares a new disk, such as `initdb`.
    pub setup: Option<String>,
    /// A shell command that runs before each restart, for example to remove a lock file. It may fail.
    pub repair: Option<String>,
    /// A regular expression for the log line after which the server is ready, or `"at-once"`. Default: when
    /// it opens a port.
    pub ready: Option<String>,
    /// A regular expression for the line that a node logs when it becomes the leader. If it captures the term number
    /// with `{epoch}`, splitbrain checks that each term has only one leader.
    pub leads: Option<String>,
    /// A regular expression for the line that a node logs when it steps down, or starts to follow `{leader}`. Default:
    /// a node counts as the leader until another one leads.
    pub follows: Option<String>,
    /// The name of each node as `{leader}` captures it from the logs, starting with n1. See
    /// docs/guides/terminals.md#patterns. Default: inferred from the logs, ports and arguments.
    #[serde(default)]
    pub ids: Vec<String>,
    /// For Bully and Ring: the nodes from the lowest to the highest, such as `"n1 n3 n2"`. See
    /// docs/guides/terminals.md#the-order-of-the-nodes. Default: from `ids`, or from the numbers in the commands.
    pub order: Option<String>,
    /// The log patterns that are known to be right even if no line matches them, such as `["leads"]`. A missing line is
    /// then a violation. See docs/guides/terminals.md#patterns-that-never-match.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub proved_patterns: Vec<String>,
    /// A log pattern for the line that a node prints when it learns the chosen `{value}` of a `{slot}`. See
    /// docs/guides/terminals.md#patterns.
    pub decides: Option<String>,
    /// A log pattern for the line that a node prints when it executes its next `{value}`. Use it instead of `decides`
    /// if the lines have no slot numbers.
    pub applies: Option<String>,
    /// A log pattern for a yes vote on a `{transaction}`.
    pub votes: Option<String>,
    /// A log pattern for a no vote on a `{transaction}`.
    pub refuses: Option<String>,
    /// A log pattern for the commit of a `{transaction}`.
    pub commits: Option<String>,
    /// A log pattern for the abort of a `{transaction}`.
    pub aborts: Option<String>,
    /// A log pattern for a line that names a `{transaction}`. The node's later lines belong to that transaction, unless
    /// they name another.
    pub begins: Option<String>,
    /// A log pattern for a completed `{step}` of a saga.
    pub does: Option<String>,
    /// A log pattern for the compensation that undoes a `{step}` of a saga.
    pub undoes: Option<String>,
    /// The nodes or groups that must vote yes, or do a step, before each commit, such as `"n2 n3"`.
    pub participants: Option<String>,
    /// The suffix of the programs' log files, such as `".log"`. Lines written to these files are treated like printed
    /// lines.
    pub log: Option<String>,
    /// The shard that a node belongs to. Leaders are checked separately for each shard; with `"{name}"`, each node is
    /// its own shard. See docs/guides/terminals.md#shards.
    pub shard: Option<String>,
    /// A regular expression for further log lines to show in each counterexample, such as `"[Rr]ollback"`.
    pub highlight: Option<String>,
    /// Whether random faults also occur before the cluster has served its first request.
    #[serde(default)]
    pub faults_at_start: bool,
    /// What happens if a server exits: `fail` (the run violates `no-panic`), `restart` (after 1 s), `stay-down`,
    /// or `done` (for a job: it must exit with 0, and is ready then).
    #[serde(default)]
    pub on_exit: OnExit,
    /// Which unsynced data survives a power loss: as on `ext4`, as little as `posix` allows, or `both` (ext4 in even
    /// seeds). See docs/reference/machine.md#disk. Default: `"both"` with `nemesis.swarm`, otherwise `"ext4"`.
    pub file_system: Option<FileSystem>,
    /// Whether a power loss can destroy unsynced files that were written before the first request was served: `safe`
    /// (never), `exposed` (in all seeds), or `mostly-safe` (in one seed of ten). Does not apply to images. Default:
    /// `"mostly-safe"` with `nemesis.swarm` and without `faults-at-start`, otherwise `"exposed"`.
    pub first_start: Option<FirstStart>,
    /// An alternative to `file-system`. With `true`, any fsync makes all earlier creations, renames and removals of
    /// files durable, and nothing is durable without an fsync. `false` means `"posix"`.
    pub journal: Option<bool>,
    /// Gives all seeds the disk semantics and the optional behaviours of Linux (such as short reads) that this seed
    /// has. See docs/reference/machine.md#choices. Default: they vary with the seed.
    pub choices_of_seed: Option<u64>,
    /// Optional behaviours of Linux that are never simulated, such as `["thread-switches"]`, or `["all"]`. See
    /// docs/reference/machine.md#choices.
    #[serde(default)]
    pub never: Vec<String>,
    /// The day on which the wall clocks start. Your certificates must be valid then. Default: `"2025-01-01"`.
    pub date: Option<String>,
    /// The time of day at which the wall clocks start, in UTC. See docs/guides/applications.md#periodic-jobs. Default:
    /// `"23:59:00"` for an application with `nemesis.swarm`, so that periodic jobs are due after a minute; otherwise
    /// `"00:00:00"`.
    pub time: Option<String>,
    /// The services idle until this time, so load generators and clients begin later. The wait ends early at the first
    /// fault, or when the time for faults is over. At most 4 minutes. Default: `"0s"`.
    pub warm_up: Option<Span>,
    /// The number of CPUs that a node sees, from 1 to 32. With 1, runs are faster and have fewer races. Default: 2 or
    /// 4, chosen at random for each seed.
    pub processors: Option<u32>,
    /// The real CPU time that a thread may use between two system calls, from 1 s to 1 h. The replay of a violation
    /// allows ten times as much. Default: `"5s"`.
    pub cpu_limit: Option<Span>,
    /// To save time, up to this many seeds continue from one snapshot that is taken after startup. With 1, each seed
    /// starts all programs anew. Default: `32`, but 1 in `compare` and if `[expect]` names a metric.
    pub seeds_per_start: Option<u32>,
    /// The client program, given in the same way as `bin`. It is required if there are clients.
    pub client: Option<String>,
    /// The HTTP request that stores a `{value}` at a `{key}`. Together with `get`, it replaces `client`. See
    /// docs/guides/terminals.md#a-store-over-http.
    pub put: Option<String>,
    /// The HTTP request that reads a `{key}`.
    pub get: Option<String>,
    /// The arguments of the client.
    #[serde(default)]
    pub client_args: Vec<String>,
    /// The client's environment variables, by name.
    #[serde(default)]
    pub client_env: Texts,
    /// The nodes or groups to which clients send requests. Default: all nodes.
    pub client_nodes: Option<String>,
    /// Whether each node that has served clients must serve a read again after the faults. Otherwise it may refuse.
    #[serde(default)]
    pub all_serve: bool,
    /// Your own placeholders, by name. A variant can override one to change a part of a command or file. They are also
    /// the variables of a compose file.
    #[serde(default)]
    pub values: Texts,
    /// Named groups of nodes, each with its own program or settings. Use one group for each service.
    #[serde(default)]
    pub groups: BTreeMap<String, Group>,
    /// Shell commands that run on a node's machine, beside its server.
    #[serde(default)]
    pub commands: Vec<Command>,
    /// Your own tests: shell commands that pass if they exit with 0.
    pub test: Option<Test>,
    /// The messages of assertions to ignore, such as one that forbids any disk error. See
    /// docs/guides/applications.md#assertions.
    #[serde(default)]
    pub ignore_rules: Vec<String>,
    /// The versions of the server to which the fault `upgrade` can switch a node, by name.
    #[serde(default)]
    pub versions: BTreeMap<String, Version>,
    /// The commands that the fault `command` can run, by name: each is a shell command or a table. See
    /// docs/guides/servers.md#members.
    #[serde(default)]
    pub actions: BTreeMap<String, super::actions::Written>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FirstStart {
    Safe,
    MostlySafe,
    Exposed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FileSystem {
    Ext4,
    Posix,
    Both,
}

/// Your own tests. Each stage takes one shell command, or a list of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Test {
    /// The service in whose image the tests run, with its variables and mounts. They see the files that it changes only
    /// on shared volumes. The current directory is mounted at `/here`. Default: the tests use the files of the host.
    pub from: Option<String>,
    /// A command that runs once, when all services are ready. Random faults wait for it.
    pub first: Option<Commands>,
    /// Load generators: commands that run repeatedly during the faults.
    pub drivers: Option<Commands>,
    /// A command that is repeated after the faults until it succeeds.
    pub eventually: Option<Commands>,
    /// A command that runs once at the end, for example to check the final state.
    pub finally: Option<Commands>,
    /// A folder of test commands, laid out as an Antithesis test template. With `from`, an absolute path refers to the
    /// files of that service.
    pub template: Option<String>,
    /// How many load generators (`drivers`) run at once, from 1 to 32. Default: 1, or 2 with `template`.
    pub count: Option<u32>,
    /// The think time between the end of one load generator and the start of the next. Default: `"100ms..1s"`.
    pub pause: Option<SpanRange>,
    /// The environment variables of the tests, by name.
    #[serde(default)]
    pub env: Texts,
    /// Exit codes which mean that a load generator could not reach a service. Faults may cause such a failure, so it is
    /// tolerated.
    #[serde(default)]
    pub allowed_codes: Vec<u8>,
    /// Like `allowed-codes`, but a regular expression for a line of the load generator's output.
    pub allowed_output: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a command for the shell as text, or a list of commands")]
#[schemars(inline)]
pub(crate) enum Commands {
    One(String),
    Several(Vec<String>),
}

/// The built-in protocol that `algorithm` names, once a catalogue has resolved the name. It follows from that key, so
/// it takes no part in comparisons.
#[derive(Clone, Copy, Default)]
pub(crate) struct AlgorithmModel(pub Option<&'static dyn harness::DynProtocol>);

impl PartialEq for AlgorithmModel {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for AlgorithmModel {}

impl std::hash::Hash for AlgorithmModel {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

impl std::fmt::Debug for AlgorithmModel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("_")
    }
}

impl Commands {
    pub(crate) fn list(&self) -> &[String] {
        match self {
            Commands::One(one) => std::slice::from_ref(one),
            Commands::Several(all) => all,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a path as text, or a list of paths")]
#[schemars(inline)]
pub(crate) enum Paths {
    One(String),
    Several(Vec<String>),
}

pub(crate) fn paths(key: &Option<Paths>) -> &[String] {
    match key {
        None => &[],
        Some(Paths::One(one)) => std::slice::from_ref(one),
        Some(Paths::Several(all)) => all,
    }
}

/// Another version of a server. A key that is left out keeps the node's own value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub(crate) struct Version {
    /// The server program.
    pub bin: Option<String>,
    /// The server's arguments.
    pub args: Option<Vec<String>>,
    /// Further environment variables.
    pub env: Texts,
}

/// A group of nodes with its own program or settings. A key that is left out has the value of `[server]`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Group {
    /// The number of nodes in the group. Default: `1`.
    pub count: Option<u32>,
    /// The group's nodes by name, such as `"n4 n5"`, instead of `count`. Reports then use these names.
    pub nodes: Option<String>,
    /// What happens if the server of one of these nodes exits.
    pub on_exit: Option<OnExit>,
    /// The earliest time at which these nodes first start.
    pub at: Option<Span>,
    /// The nodes or groups that must be ready before these nodes first start.
    pub after: Option<String>,
    /// The container image to run, by its tag in `images`. `bin` and `args` replace the image's entry point and
    /// command.
    pub image: Option<String>,
    /// The folder that the server sees as `/`.
    pub root: Option<String>,
    /// With `image` or `root`: files and folders of the host to mount, such as `{ "/app" = "src" }`.
    #[serde(default)]
    pub mounts: Texts,
    /// With `image` or `root`: the user that runs the server, such as `"postgres"` or `"999:999"`. Default: that of the
    /// image, or root.
    pub user: Option<String>,
    /// A shell command that succeeds if the server is healthy.
    pub health: Option<String>,
    /// The server program.
    pub bin: Option<String>,
    /// The server's arguments.
    pub args: Option<Vec<String>>,
    /// Further environment variables.
    #[serde(default)]
    pub env: Texts,
    /// Further files to put on the disk before the first start.
    #[serde(default)]
    pub files: Texts,
    /// The command that prepares a new disk.
    pub setup: Option<String>,
    /// The command that runs before each restart.
    pub repair: Option<String>,
    /// A regular expression for the log line after which the server is ready.
    pub ready: Option<String>,
    /// A regular expression for the log line of a new leader.
    pub leads: Option<String>,
    /// A regular expression for the log line of a leader that steps down.
    pub follows: Option<String>,
    /// The shard that these nodes belong to. Default: that of `[server]`, or else a separate shard if the group has
    /// `leads`.
    pub shard: Option<String>,
}

/// A command that runs beside a server. It is repeated each second until it succeeds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub(crate) struct Command {
    /// The shell command. Required.
    pub run: String,
    /// The nodes or groups that run it, as soon as their server is ready. Default: `n1`.
    pub on: Option<String>,
    /// The earliest time at which the command runs. Default: before the clients start.
    pub at: Option<Span>,
}

/// A line that is written to a node's standard input. Without `at`, `every` and `after`, it is typed each time the node
/// starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub(crate) struct Typing {
    /// The text of the line. `{n}` becomes a new number each time.
    pub line: String,
    /// The nodes that get the line. Default: `n1`.
    pub on: Option<String>,
    /// When the line is typed. With `every`, when it is first typed.
    pub at: Option<Span>,
    /// The interval at which the line is repeated. Repetitions begin when all nodes are ready.
    pub every: Option<Span>,
    /// A regular expression. The line is typed each time its node logs a match.
    pub after: Option<String>,
}

/// What happens if a server exits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum OnExit {
    #[default]
    Fail,
    Restart,
    StayDown,
    Done,
}

pub(crate) const SHELL: &str = "/bin/sh";

impl Options {
    /// Finds the mistakes that do not depend on the number of nodes.
    pub(crate) fn check(&self) -> Result<(), String> {
        super::compose::expand(self)?.check_expanded()
    }

    /// Checks options that already have the groups of their compose file.
    fn check_expanded(&self) -> Result<(), String> {
        super::containers::check(self)?;
        super::terminals::check(self)?;
        if let Some(name) = &self.algorithm {
            Algorithm::named(name)?;
        }
        super::patterns::check(self)?;

        // Check the keys that no module of their own checks.
        if self.cpu_limit.is_some_and(|limit| !(Span::secs(1)..=Span::secs(3_600)).contains(&limit))
        {
            return Err("`cpu-limit` must be from 1s to 1h".into());
        }
        let has_program = |group: &Group| group.bin.is_some() || group.image.is_some();
        let groups_have_programs = !self.groups.is_empty() && self.groups.values().all(has_program);
        if self.bin.is_none() && self.terminals.is_empty() && !groups_have_programs {
            return Err("`bin` is missing; name the server, such as bin = \"etcd\"".into());
        }
        if self.processors.is_some_and(|count| !(1..=32).contains(&count)) {
            return Err("`processors` must be from 1 to 32".into());
        }
        if self.warm_up > Some(Span::secs(240)) {
            return Err("`warm-up` must be at most 4m".into());
        }
        if self.seeds_per_start == Some(0) {
            return Err("`seeds-per-start` must be at least 1".into());
        }
        if self.journal.is_some() && self.file_system.is_some() {
            return Err(
                "`journal` and `file-system` both set the disk semantics; remove `journal`".into(),
            );
        }
        self.epoch()?;
        check_never(self)?;
        super::groups::check(self)?;

        // The remaining mistakes show when the roles are resolved, so try that for the largest cluster.
        self.check_names(crate::workload::MAX_NODES)
    }

    /// Finds the mistakes that depend on the number of nodes, such as the name of a node that does not exist.
    pub(crate) fn check_with_nodes(&self, count: u32) -> Result<(), String> {
        if !self.ids.is_empty() && self.ids.len() != count as usize {
            return Err(format!("in `ids`, each of the {count} nodes needs one name"));
        }
        super::compose::expand(self)?.check_names(count)
    }

    /// Resolves all names of nodes, as a run with this many does.
    fn check_names(&self, count: u32) -> Result<(), String> {
        if let Some(names) = &self.participants {
            in_key("participants", super::groups::nodes_named(names, self, count))?;
        }
        super::patterns::order(self, count)?;
        let bin = Some(self.bin.clone().unwrap_or_default());
        Roles::new(&Options { bin, ..self.clone() }, count, 1).map(drop)
    }

    /// The wall clock at the time 0, in nanoseconds. By default it is a full minute, so that logs show the seconds of
    /// the run.
    pub(crate) fn epoch(&self) -> Result<u64, String> {
        let since_1970 = |date: &str, time: &str| {
            let start = humantime::parse_rfc3339(&format!("{date}T{time}Z")).ok()?;
            Some(start.duration_since(std::time::UNIX_EPOCH).ok()?.as_nanos() as u64)
        };
        let date = self.date.as_deref().unwrap_or("2025-01-01");
        if !date.starts_with("20") || since_1970(date, "00:00:00").is_none() {
            return Err(format!(
                "`date` is {date:?}; write a day from 2000 to 2099, such as \"2027-03-31\""
            ));
        }
        let time = self.time.as_deref().unwrap_or("00:00:00");
        since_1970(date, time).or_else(|| since_1970(date, &format!("{time}:00"))).ok_or_else(
            || format!("`time` is {time:?}; write a time of day in UTC, such as \"23:59:00\""),
        )
    }

    pub(crate) fn algorithm(&self) -> Option<Algorithm> {
        Algorithm::named(self.algorithm.as_ref()?).ok()
    }

    pub(crate) fn under_swarm(&self) -> Options {
        let file_system = self.file_system.or(self.journal.is_none().then_some(FileSystem::Both));
        let services = super::groups::services(self);
        let has_jobs = services.is_application() && !services.has_terminals;
        let time = self.time.clone().or(has_jobs.then(|| "23:59:00".into()));
        let first_start =
            self.first_start.or((!self.faults_at_start).then_some(FirstStart::MostlySafe));
        Options { file_system, first_start, time, ..self.clone() }
    }

    pub(crate) fn has_safe_start(&self, seed: u64) -> bool {
        let digit = self.choices_of_seed.unwrap_or(seed) % 10;
        match self.first_start {
            Some(FirstStart::Safe) => true,
            Some(FirstStart::MostlySafe) => !harness::Services::FIRST_START_SEEDS.contains(&digit),
            Some(FirstStart::Exposed) | None => false,
        }
    }

    pub(crate) fn disk_rules(&self, seed: u64) -> DiskRules {
        match (self.journal, self.file_system) {
            (Some(true), _) => DiskRules::Journal,
            (Some(false), _) | (_, Some(FileSystem::Posix)) => DiskRules::Posix,
            (_, Some(FileSystem::Both)) if self.choices_of_seed.unwrap_or(seed) % 2 == 1 => {
                DiskRules::Posix
            }
            _ => DiskRules::Ext4,
        }
    }

    /// Without a pattern for the log line of a leader, faults would wait for one in vain.
    pub(crate) fn has_leaders(&self) -> bool {
        self.leads.is_some() || self.groups.values().any(|group| group.leads.is_some())
    }

    pub(crate) fn is_contained(&self, group: &Group) -> bool {
        group.image.is_some() || group.root.is_some() || self.root.is_some()
    }

    /// Lists the programs of the host that the scenario starts, each once.
    pub(crate) fn programs(&self) -> Vec<&str> {
        // Leave out the groups with an image or a root, which bring their own programs.
        let host_groups = || self.groups.values().filter(|group| !self.is_contained(group));
        let has_host_bin = self.root.is_none() && self.bin.is_some();
        let has_host_servers =
            !self.terminals.is_empty() || has_host_bin || host_groups().next().is_some();

        // Collect the terminals, the servers with their other versions, and the client.
        let mut named =
            Vec::from_iter(self.terminals.iter().map(|command| super::terminals::split(command).0));
        if has_host_servers {
            let of_groups = host_groups().flat_map(|group| &group.bin);
            let of_versions = self.versions.values().flat_map(|version| &version.bin);
            named.extend(self.bin.iter().chain(of_groups).chain(of_versions).map(String::as_str));
        }
        named.extend(self.client.as_deref());

        // Add the shell if commands or tests run on the host.
        let mut commands = host_groups()
            .flat_map(|group| [&group.setup, &group.repair, &group.health])
            .chain([&self.setup, &self.repair, &self.health]);
        let has_commands =
            !self.commands.is_empty() || !self.actions.is_empty() || commands.any(Option::is_some);
        let has_host_commands = has_host_servers && has_commands;
        let has_host_tests = self.test.as_ref().is_some_and(|test| test.from.is_none());
        if has_host_commands || has_host_tests {
            named.push(SHELL);
        }

        let mut unique = Vec::new();
        for program in named {
            if !unique.contains(&program) {
                unique.push(program);
            }
        }
        unique
    }
}

/// Checks the key `never`.
pub(crate) fn check_never(options: &Options) -> Result<(), String> {
    let names = Vec::from_iter(Choice::ALL.iter().map(|choice| choice.name()));
    match options.never.iter().find(|name| *name != "all" && !names.contains(&name.as_str())) {
        Some(name) => Err(format!(
            "`never` has the unknown choice {name:?}; write \"{}\" or \"all\"",
            names.join("\", \"")
        )),
        None => Ok(()),
    }
}

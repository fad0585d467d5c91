//! Starts and ends the commands of a container, as Docker does.

use super::descriptor::Output;
use super::lower::Root;
use super::paths::{Entry, SHARED_MEMORY};
use super::user::User;
use super::{Id, Kernel, Result};
use crate::abi::*;
use crate::{Command, Container, Content, Exec, Runtime};
use std::io::Read as _;

/// The ids up to this one belong to the runtime of the container.
const RESERVED_IDS: Id = 6;

const HOSTS: &str = "/etc/hosts";
const NEW_HOSTS: &str = "lost its changes to `/etc/hosts` at a restart, as it would in Docker";

/// The bytes that are read of `/etc/passwd` and `/etc/group`.
const LONGEST_TABLE: usize = 1 << 20;

/// The exit code of a command that cannot start, and the cause.
type Failure = (c_int, String);

fn signal_named(name: &str) -> Option<c_int> {
    let name = name.to_uppercase();
    match name.trim_start_matches("SIG") {
        "" => Some(SIGTERM),
        name => match name.strip_prefix("RTMIN+") {
            Some(offset) => {
                offset.parse::<u8>().ok().map(|offset| SIGRTMIN() + c_int::from(offset))
            }
            None => format!("SIG{name}")
                .parse::<nix::sys::signal::Signal>()
                .ok()
                .map(|signal| signal as c_int),
        }
        .or(name.parse().ok())
        .filter(|number| (1..=64).contains(number)),
    }
}

fn cause(error: Error) -> String {
    nix::errno::Errno::from_raw(error.number().unwrap_or(0)).desc().to_lowercase()
}

impl Kernel {
    pub fn contain(&mut self, container: &Container) {
        self.overlay.root = Some(Root::new(container).into());
        let shares = container.mounts.iter().any(|mount| mount.shared.is_some());
        self.files.mounts = self.overlay.root.clone().filter(|_| shares);
        self.name.clone_from(&container.name);
    }

    pub fn is_in_docker(&self) -> bool {
        self.overlay.root.as_ref().is_some_and(|root| root.runtime >= Runtime::Docker)
    }

    /// The program may lie on the disk, which only a turn has. Until then, the process has one that never runs.
    pub fn spawn_in_container(&mut self, command: &Exec) -> std::result::Result<Id, String> {
        let signal = signal_named(&command.stop_signal).ok_or_else(|| {
            format!("there is no signal {:?}; write a name such as SIGINT", command.stop_signal)
        })?;

        // A restarted container has the same ids again, which matters to programs that store theirs.
        self.last_id = match (command.is_service, command.has_init) {
            (true, false) => 0,
            (true, true) => RESERVED_IDS,
            (false, _) => self.last_id.max(RESERVED_IDS),
        };

        let job = self.spawn(
            &Command { path: "/proc/self/exe".into(), args: Vec::new(), env: Vec::new() },
            false,
        )?;
        self.last_id = self.last_id.max(RESERVED_IDS);
        self.jobs.remove(&job);
        self.tests.insert(job);
        if command.is_service {
            self.service = Some((job, signal));
            self.open_terminal(STDOUT_FILENO, job);
            self.has_terminal_input = command.has_terminal;
            if command.has_terminal {
                self.open_terminal(STDERR_FILENO, job);
            }
        }
        self.unloaded.push((job, command.clone()));
        Ok(job)
    }

    pub(super) fn end_container(&mut self) {
        while let Some((pid, _)) =
            self.processes.iter().find(|(_, process)| process.status.is_none())
        {
            self.end_process(*pid, SIGKILL);
        }
        self.segments.iter_mut().for_each(|segment| segment.key = None);
    }

    pub(super) fn load_commands(&mut self) {
        for (job, command) in std::mem::take(&mut self.unloaded) {
            self.current = job;
            if self.threads.contains_key(&job)
                && let Err((code, why)) = self.load_command(&command)
            {
                let _ = self.write_output(Output::Log(job), format!("error: {why}\n").as_bytes());
                self.end_process(job, code << 8);
            }
        }
    }

    /// Sets up the current process for a command of the container, and executes its program.
    fn load_command(&mut self, command: &Exec) -> std::result::Result<(), Failure> {
        let Exec { args, directory, .. } = command;

        if command.is_service {
            self.forget_last_start();
        }

        // Create the directories of the shared mounts.
        for path in self.shared_mounts() {
            if self.find_text(Fd::CWD, &format!("{path}/"), true).is_ok() {
                let _ = self.mirror(&path);
            }
        }

        // Give the process its input, its user and its directory. As in a shell, 126 means that it cannot start.
        if command.keeps_input_open {
            self.keep_input_open();
        }
        let (user, home) = self.user_named(&command.user).map_err(|why| (126, why))?;
        self.process().user = user;
        self.process().start = self.clock.now;
        self.enter(directory)
            .map_err(|why| (126, format!("cannot start in {directory}: {}", cause(why))))?;

        // Unless the command sets `HOME`, it is the home directory of the user.
        let variable = |name| command.env.iter().find_map(|setting| setting.strip_prefix(name));
        let mut env = command.env.clone();
        if variable("HOME=").is_none() {
            env.push(format!("HOME={home}"));
        }
        self.execute_in_path(args, &env, variable("PATH=").unwrap_or_default())?;
        if self.processes.contains_key(&self.current) {
            self.on_shell();
        }
        Ok(())
    }

    /// Removes what does not outlive a start of the container.
    fn forget_last_start(&mut self) {
        let Some(root) = self.overlay.root.clone() else { return };
        for mount in &root.mounts {
            if matches!(mount.content, Content::Memory) && mount.shared.is_none() {
                self.empty(&mount.target);
            }
        }
        self.empty(SHARED_MEMORY);

        // Docker gives each start a new network namespace, a new `/dev` and a new `/etc/hosts`.
        if root.runtime >= Runtime::Docker {
            self.network.tcp.end_time_wait();
            self.empty("/dev");
            if self.files.shadows(HOSTS) && root.mount_of(HOSTS).target != HOSTS {
                self.restore_hosts();
                self.turn.notes.push(NEW_HOSTS.into());
            }
        }
    }

    /// Writes `/etc/hosts` anew, after a program has changed or removed it.
    fn restore_hosts(&mut self) {
        let text = self.hosts();
        match self.files.find(HOSTS) {
            Ok(id) => {
                let _ = self.files.resize(id, 0);
                self.files.write_anyway(id, 0, text.as_bytes());
                self.files.store(id);
            }
            Err(_) => _ = self.files.provide_file(HOSTS, text.as_bytes()),
        }
    }

    /// Executes the program that the first argument names. A name without a slash is searched in `folders`.
    fn execute_in_path(
        &mut self,
        args: &[String],
        env: &[String],
        folders: &str,
    ) -> std::result::Result<(), Failure> {
        let name = args.first().map_or("", |name| name);
        let candidates = if name.contains('/') {
            vec![name.to_owned()]
        } else {
            folders.split(':').map(|folder| format!("{folder}/{name}")).collect()
        };

        // Take the first candidate that can be executed. As in a shell, 127 means that there is none.
        let mut failure =
            (127, format!("the image has no program {name:?}; its PATH is {folders}"));
        for path in candidates {
            let exists =
                self.find_text(Fd::CWD, &path, true).is_ok_and(|found| found.entry.is_some());
            if !exists {
                continue;
            }
            let why = match self.execute_texts(&path, args, env) {
                Ok(_) | Err(Error::NoReturn) => return Ok(()),
                Err(ENOENT) => "the image lacks its loader or its interpreter, or \
                                its first line ends with CR LF"
                    .into(),
                Err(ENOEXEC) => {
                    "it is no program for x86-64, and no script that starts with #!".into()
                }
                Err(error) => cause(error),
            };
            failure = (126, format!("cannot execute {path}: {why}"));
        }
        Err(failure)
    }

    /// Removes all that the disk has in a directory. Mirrors stay, because they hold the attributes of directories.
    fn empty(&mut self, directory: &str) {
        let entries =
            self.files.find(directory).and_then(|id| self.files.list(id)).into_iter().flatten();
        let own = entries.filter(|(_, id)| self.files.attributes(*id).is_in_memory);
        for path in Vec::from_iter(own.map(|(name, _)| format!("{directory}/{name}"))) {
            self.empty(&path);
            if self.on_disk(&path).is_some() {
                let _ = self.files.remove(&path);
            }
        }
    }

    /// Changes the directory, and creates what is missing of it.
    fn enter(&mut self, directory: &str) -> Result<()> {
        self.process().directory = "/".into();
        for name in directory.split('/').filter(|name| !name.is_empty()) {
            let found = self.find_text(Fd::CWD, &format!("{name}/"), true)?;
            if found.entry.is_none() {
                self.mirror_parents(&found.path)?;
                self.create(&found.path, true, 0o755)?;
            }
            self.process().directory = found.path;
        }
        Ok(())
    }

    /// The lines of a file like `/etc/passwd`, split into their fields. Each has at least four.
    fn table(&self, path: &str) -> Vec<Vec<String>> {
        let mut bytes = Vec::new();
        match self.find_text(Fd::CWD, path, true).ok().and_then(|found| found.entry) {
            Some(Entry::Disk(id)) => {
                bytes.extend(self.files.read(id).unwrap_or_default().iter().take(LONGEST_TABLE))
            }
            Some(Entry::Lower(file)) => {
                let file = std::fs::File::open(file.data.target);
                _ = file.and_then(|file| file.take(LONGEST_TABLE as u64).read_to_end(&mut bytes));
            }
            _ => {}
        }
        let fields = |line: &str| Vec::from_iter(line.split(':').map(String::from));
        String::from_utf8_lossy(&bytes).lines().map(fields).filter(|row| row.len() >= 4).collect()
    }

    /// The ids for `USER` or `USER:GROUP`, and the home directory.
    fn user_named(&self, text: &str) -> std::result::Result<(User, String), String> {
        let (name, group) = text.split_once(':').unwrap_or((text, ""));
        let name = if name.is_empty() { "0" } else { name };
        let users = self.table("/etc/passwd");
        let groups = self.table("/etc/group");

        let id_in = |table: &[Vec<String>], kind: &str, name: &str| {
            let number = table.iter().find(|row| row[0] == name).map_or(name, |row| &row[2]);
            let number = if number == "root" { "0" } else { number };
            number.parse::<u32>().map_err(|_| format!("the image has no {kind} {name:?}"))
        };

        let line = users.iter().find(|row| row[0] == name || row[2] == name);
        let own = if group.is_empty() { line.map_or("0", |row| &row[3]) } else { group };
        let ids = [id_in(&users, "user", name)?, id_in(&groups, "group", own)?];

        let is_member = |row: &&Vec<String>| {
            line.is_some_and(|user| row[3].split(',').any(|name| name == user[0]))
        };
        let further = groups
            .iter()
            .filter(|row| group.is_empty() && is_member(row))
            .flat_map(|row| row[2].parse::<u32>());
        let home = line.and_then(|row| row.get(5)).map_or("/", |row| row);
        Ok((User::new(ids, [ids[1]].into_iter().chain(further).collect(), false), home.into()))
    }
}

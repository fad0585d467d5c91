//! The directory of each process in `/proc`; see proc_pid(5).

use crate::abi::*;
use crate::kernel::clock::SECOND;
use crate::kernel::descriptor::{NamedFile, Object, OpenFile, Output, Source};
use crate::kernel::paths::Entry;
use crate::kernel::process::Process;
use crate::kernel::thread::State;
use crate::kernel::user::BOUNDING_SET;
use crate::kernel::{Id, Kernel};
use crate::real::Memory;

/// The memory that each process seems to use, in pages. The real figure would differ between runs.
const PAGES: u64 = 16_384;
const TICK: u64 = SECOND / 100;

const FILES: &str = "cgroup cmdline comm cwd environ exe fd fdinfo io limits maps \
                     mountinfo mounts net root stat statm status";

impl OpenFile {
    /// Where its link in `/proc` leads, if it is no file with a name.
    pub fn name_in_proc(&self) -> String {
        match self.object {
            Object::File(ref file) => format!("{} (deleted)", file.path),
            Object::Socket(_) => format!("socket:[{}]", self.inode()),
            Object::Epoll(_) => "anon_inode:[eventpoll]".into(),
            Object::Counter(_) => "anon_inode:[eventfd]".into(),
            Object::Timer => "anon_inode:[timerfd]".into(),
            Object::Inotify => "anon_inode:inotify".into(),
            Object::Signals(_) => "anon_inode:[signalfd]".into(),
            _ => format!("pipe:[{}]", self.inode()),
        }
    }
}

/// The number at the start of a path, and the rest.
fn numbered(path: &str) -> Option<(Id, &str)> {
    let (number, rest) = path.split_once('/').unwrap_or((path, ""));
    Some((number.parse().ok()?, rest))
}

impl Process {
    /// Reads its memory between two addresses. A process that has ended has none.
    fn bytes_between(&self, from: u64, to: u64) -> Vec<u8> {
        if self.status.is_some() {
            return Vec::new();
        }
        Memory(self.real).read(Address(from), to.saturating_sub(from) as usize).unwrap_or_default()
    }

    /// Reads its arguments, or the title that it has written over them.
    pub fn command_line(&self) -> Vec<u8> {
        let [start, env_start, env_end] = self.texts;
        let arguments = self.bytes_between(start, env_start);
        if arguments.last().is_none_or(|byte| *byte == 0) {
            return arguments;
        }

        // A new title can continue in the place of the environment.
        self.bytes_between(start, env_end).into_iter().take_while(|byte| *byte != 0).collect()
    }

    /// Whether it runs the program or script with this file name. An interpreter has its script as the first argument
    /// that is no option.
    pub fn runs(&self, name: &str) -> bool {
        let line = self.command_line();
        let arguments = line.split(|byte| *byte == 0).filter(|word| !word.starts_with(b"-"));
        let mut paths = arguments.take(2).chain([self.executable.as_bytes()]);
        paths.any(|path| path.rsplit(|byte| *byte == b'/').next() == Some(name.as_bytes()))
    }

    /// A name for which [`runs`](Self::runs) is true. None for a shell that only starts others.
    pub fn name_of_program(&self) -> Option<String> {
        const SCRIPTS: [&str; 6] = [".py", ".js", ".rb", ".pl", ".sh", ".jar"];
        const SHELLS: [&str; 4] = ["sh", "dash", "bash", "busybox"];
        let file_name = |path: &str| path.rsplit('/').next().unwrap_or_default().to_owned();

        let line = String::from_utf8_lossy(&self.command_line()).into_owned();
        let argument = line.split('\0').filter(|word| !word.starts_with('-')).nth(1);
        let is_script =
            |word: &&str| !word.contains(' ') && SCRIPTS.iter().any(|end| word.ends_with(end));
        let name = file_name(argument.filter(is_script).unwrap_or(&self.executable));
        (!SHELLS.contains(&&*name)).then_some(name)
    }

    /// Returns the entry for a name such as `fd/3` or `fdinfo/3`, if this descriptor is open.
    fn entry_of_descriptor(
        &self,
        name: &str,
        has_lost_name: &dyn Fn(&NamedFile) -> bool,
    ) -> Option<Entry> {
        let (directory, number) = name.split_once('/')?;
        let open_file = &self.descriptors.get(&Fd(number.parse().ok()?))?.open_file;
        match (directory, open_file.file()) {
            ("fd", Some(file)) if !has_lost_name(file) => Some(Entry::Link(file.path.clone())),
            ("fd", _) => Some(Entry::Descriptor(open_file.clone())),
            ("fdinfo", file) => {
                let position = file.map_or(0, |file| file.position.get());
                let text = format!("pos:\t{position}\nflags:\t0{:o}\n", open_file.flags.get());
                Some(Entry::Text(text.into()))
            }
            _ => None,
        }
    }
}

impl Kernel {
    /// Whether an open file was removed or renamed, or never had a name. `/proc/PID/fd` still leads to it.
    fn has_lost_name(&self, file: &NamedFile) -> bool {
        matches!(file.source, Source::Disk(id) if self.files.find(&file.path).ok() != Some(id))
    }

    /// The process and the thread that a path describes, and the rest of the path.
    pub fn process_at<'a>(&self, path: &'a str) -> Option<(Id, Id, &'a str)> {
        let (pid, rest) = numbered(path.strip_prefix("/proc/")?)
            .filter(|found| self.processes.contains_key(&found.0))?;
        let (id, rest) = rest.strip_prefix("task/").map_or(Some((pid, rest)), numbered)?;
        (id == pid || self.threads.get(&id)?.pid == pid).then_some((pid, id, rest))
    }

    pub(super) fn names_of_processes(&self, directory: &str) -> Vec<String> {
        let numbers: Vec<Id> = match self.process_at(directory) {
            None if directory == "/proc" => self.processes.keys().copied().collect(),
            Some((pid, _, "task")) if !directory.contains("/task/") => {
                self.threads_of(pid).collect()
            }
            Some((pid, _, "fd" | "fdinfo")) => {
                self.processes[&pid].descriptors.keys().map(|fd| fd.0).collect()
            }
            Some((.., "")) => return FILES.split(' ').chain(["task"]).map(String::from).collect(),
            _ => Vec::new(),
        };
        numbers.iter().map(Id::to_string).collect()
    }

    /// Returns the entry at a path below `/proc/PID`, if there is one.
    pub(super) fn file_of_process(&self, path: &str) -> Option<Entry> {
        let (pid, id, name) = self.process_at(path)?;
        let process = &self.processes[&pid];
        let has_ended = process.status.is_some();
        let [_, env_start, env_end] = process.texts;

        Some(match name {
            "" | "fd" | "fdinfo" | "task" => Entry::Directory,
            "cwd" => Entry::Link(process.directory.clone()),
            "root" => Entry::Link("/".into()),
            "net" | "mounts" => Entry::Link(format!("/proc/{name}")),
            "exe" | "maps" if has_ended => return None,
            "exe" => Entry::Link(process.executable.clone()),

            // Read the arguments and the environment from the memory, where the program may have changed them.
            "environ" => Entry::Text(process.bytes_between(env_start, env_end)),
            "cmdline" => Entry::Text(process.command_line()),

            // List only the stack of the first thread, which the C library looks for here.
            "maps" => {
                let mappings = Memory(process.real).mappings();
                let stack = mappings.into_iter().find(|mapping| mapping.is_stack)?.addresses;
                let line =
                    format!("{:x}-{:x} rw-p 00000000 00:00 0 [stack]\n", stack.start, stack.end);
                Entry::Text(line.into())
            }

            // The rest are the entries of a descriptor, and the files with figures.
            _ => match process.entry_of_descriptor(name, &|file| self.has_lost_name(file)) {
                Some(entry) => entry,
                None => Entry::Text((self.figures_of_process(pid, id, name)? + "\n").into()),
            },
        })
    }

    /// Returns the entry at a path below `/proc/1` if that is Docker's init, which is no process here. Jobs of cron
    /// write to its output, and read its variables.
    pub(super) fn file_of_init(&self, path: &str) -> Option<Entry> {
        let (job, _) = self.service.filter(|(job, _)| *job != 1 && self.is_in_docker())?;
        Some(match path.strip_prefix("/proc/1")? {
            "" | "/fd" => Entry::Directory,
            "/comm" => Entry::Text(b"docker-init\n".into()),
            "/cmdline" => Entry::Text(b"/sbin/docker-init\0--\0".into()),
            "/fd/1" | "/fd/2" => {
                let object = Object::Output(Output::Log(job));
                Entry::Descriptor(OpenFile { id: 0, object, flags: O_WRONLY.into() }.into())
            }
            rest @ ("/cgroup" | "/environ" | "/mountinfo" | "/mounts" | "/root") => {
                Entry::Link(format!("/proc/{job}{rest}"))
            }
            _ => return None,
        })
    }

    /// Returns the text of a file with figures on the thread `id` of a process, without the last line end.
    fn figures_of_process(&self, pid: Id, id: Id, file: &str) -> Option<String> {
        // Collect what several files show.
        let process = &self.processes[&pid];
        let thread = self.threads.get(&id);
        let parent = self.parent_of(pid);
        let group = process.group;
        let threads = self.threads_of(pid).count().max(1);
        let program = process.executable.rsplit('/').next().map(String::from);
        let name = thread.map(|thread| thread.printable_name()).or(program)?;
        let state = match thread.map(|thread| &thread.state) {
            None | Some(State::Ended) => "Z (zombie)",
            _ if process.is_stopped => "T (stopped)",
            Some(State::Waits(_)) => "S (sleeping)",
            Some(_) => "R (running)",
        };

        Some(match file {
            // Of these short files, only the name and the limit of descriptors depend on the process.
            "cgroup" => "0::/".into(),
            "comm" => name,
            "io" => "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: \
             0\nwrite_bytes: 0\ncancelled_write_bytes: 0"
                .into(),
            "limits" => {
                let [soft, hard] = process.limits[RLIMIT_NOFILE as usize];
                format!(
                    "{:26}{:21}{:21}Units\n{:26}{soft:<21}{hard:<21}files",
                    "Limit", "Soft Limit", "Hard Limit", "Max open files"
                )
            }
            "mountinfo" => "1 0 0:2 / / rw - ext4 /dev/vda rw".into(),

            // `stat` and `statm` are for programs: their fields have fixed places. What is not simulated is 0.
            "stat" => {
                let work = process.work / TICK;
                let start = process.start / TICK;
                let bytes = PAGES << 12;
                let rest = " 0".repeat(28);
                format!(
                    "{id} ({name:.15}) {state:.1} {parent} {group} {group} 0 -1 0 0 0 0 0 {work} 0 0 0 20 0 {threads} \
                     0 {start} {bytes} {PAGES}{rest}"
                )
            }
            "statm" => format!("{PAGES} {PAGES} 0 0 0 {PAGES} 0"),

            // `status` has a named line for each figure.
            "status" => {
                let user = &process.user;
                let [users, groups] =
                    user.ids.map(|[real, used, saved]| format!("{real}\t{used}\t{saved}\t{used}"));
                let further = String::from_iter(user.groups.iter().map(|id| format!("{id} ")));
                let size = 4 * PAGES;
                let set = user.capabilities();
                format!(
                    "Name:\t{name:.15}\nState:\t{state}\nTgid:\t{pid}\nPid:\t{id}\nPPid:\t{parent}\nTracerPid:\t0\n\
                     Uid:\t{users}\nGid:\t{groups}\nGroups:\t{further}\nVmSize:\t{size} kB\nVmRSS:\t{size} kB\n\
                     Threads:\t{threads}\nCapPrm:\t{set:016x}\nCapEff:\t{set:016x}\nCapBnd:\t{BOUNDING_SET:016x}\n\
                     CapAmb:\t0000000000000000\nvoluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0"
                )
            }
            _ => return None,
        })
    }
}

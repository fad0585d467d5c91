//! A *job* is a program that was started from outside, with all processes that descend from it.

use super::descriptor::{NamedFile, Object, OpenFile, Output, Source};
use super::pipe::Stream;
use super::process::Process;
use super::pseudo_files::Device;
use super::signals::{self, signal_name};
use super::thread::Thread;
use super::{Id, Kernel, paths};
use crate::abi::*;
use crate::{Command, End, Signal, real};
use std::os::unix::fs::FileExt as _;
use std::rc::Rc;

impl Kernel {
    /// Loads a program. The main one has the standard streams of the machine, which ends with it.
    pub fn spawn(&mut self, command: &Command, is_main: bool) -> Result<Id, String> {
        // Start the real process.
        let name = &*command.path.to_string_lossy();
        let command = &self.with_interpreter(command);
        let path = &*command.path.to_string_lossy();
        let on_host = self.project.real(path);
        let padded = on_host.as_deref().and_then(real::padded);
        let random = [self.entropy.bits(), self.entropy.bits()];
        let (real, registers) = real::launch(command, padded.as_deref(), &self.shared, random)?;

        // Add its process and its first thread.
        if self.last_id == 0 && self.overlay.root.is_none() {
            // Start at a random id, because programs put theirs into names that must be unique among the nodes.
            self.last_id = 999 + self.entropy.below(4_000_000) as Id;
        }
        let id = self.new_id();
        self.threads.insert(id, Thread::new(real, id, registers));
        self.processes.insert(id, Process::first(real, id, self.clock.now));
        self.current = id;

        // Note where the program lies. If Linux has loaded it under another path, give it back its own name.
        let own_folder = paths::own_folder(on_host.as_deref().unwrap_or(name).as_ref());
        self.own_folder = self.own_folder.take().or(own_folder);
        let mut resolved = None;
        if padded.is_some() {
            let renamed =
                self.memory().first_stack(registers.rsp).and_then(|stack| stack.rename(name));
            if renamed.is_ok() {
                resolved = self.find_text(Fd::CWD, path, true).ok().map(|found| found.path);
            }
        }
        self.note_executable(name, resolved);

        if is_main {
            self.main = Some(id);
        } else {
            self.jobs.insert(id, None);
        }
        self.open_standard_streams(id, is_main);
        Ok(id)
    }

    /// Opens the descriptors 0, 1 and 2 of a new job. Any job but the main one has no input, and writes to its log.
    fn open_standard_streams(&mut self, job: Id, is_main: bool) {
        let (input, outputs) = if is_main {
            let input = Stream { reads: Some(self.stdin.clone()), writes: None };
            (Object::Stream(input), [Output::Standard, Output::Errors])
        } else {
            let input = NamedFile::new(Source::Device(Device::Null), "/dev/null".into());
            (Object::File(input), [Output::Log(job); 2])
        };

        let outputs = outputs.map(|output| (Object::Output(output), O_WRONLY));
        for (object, flags) in [(input, O_RDONLY)].into_iter().chain(outputs) {
            self.open(object, flags).expect("there is room for three descriptors");
        }
    }

    /// For a script of the project, Linux would give the real path to its interpreter.
    fn with_interpreter(&self, command: &Command) -> Command {
        let mut command = command.clone();
        let mut head = [0; 256];
        let script = command.path.to_string_lossy().into_owned();
        if let Some(real) = self.project.real(&script)
            && std::fs::File::open(real).and_then(|file| file.read_at(&mut head, 0)).is_ok()
            && let Some(mut words) = crate::calls::interpreter_in(&head)
            && std::path::Path::new(&words[0]).is_file()
        {
            command.path = self.project.fixed(&words.remove(0)).into();
            command.args = [words, vec![script], command.args].concat();
        }
        command
    }

    pub fn spawn_test(&mut self, command: &Command, directory: &str) -> Result<Id, String> {
        let directory = self.project.fixed(&self.overlay.add(directory)?);
        let job = self.spawn(command, false)?;
        self.process().directory = directory;
        self.jobs.remove(&job);
        self.tests.insert(job);
        self.on_shell();
        Ok(job)
    }

    pub fn spawn_in_terminal(&mut self, command: &Command, directory: &str) -> Result<Id, String> {
        let directory = self.project.fixed(&self.overlay.add(directory)?);
        let job = self.spawn(command, false)?;
        self.process().directory = directory;
        self.open_terminal(STDOUT_FILENO, job);
        self.open_terminal(STDERR_FILENO, job);
        self.has_terminal_input = true;
        self.stdin.borrow_mut().bytes.clear();
        self.keep_input_open();
        Ok(job)
    }

    /// Only the standard output of a server is a terminal. No library holds back the lines of standard error, and many
    /// loggers would change their format for a terminal there.
    pub fn spawn_server(&mut self, command: &Command) -> Result<Id, String> {
        let job = self.spawn(command, false)?;
        self.open_terminal(STDOUT_FILENO, job);
        Ok(job)
    }

    /// Turns an output of the current process into a terminal. Each language then writes a line as soon as it is
    /// whole, instead of collecting several kilobytes.
    pub(super) fn open_terminal(&mut self, fd: c_int, job: Id) {
        self.process().descriptors.remove(&Fd(fd));
        self.open(Object::Output(Output::Terminal(job)), O_WRONLY).expect("the descriptor is free");
    }

    pub fn is_terminal(&self, open_file: &OpenFile) -> bool {
        match &open_file.object {
            Object::Output(output) => matches!(output, Output::Terminal(_)),
            Object::Stream(Stream { reads: Some(pipe), .. }) => {
                self.has_terminal_input && Rc::ptr_eq(pipe, &self.stdin)
            }
            _ => false,
        }
    }

    /// Gives the current process the input of the machine.
    pub(super) fn keep_input_open(&mut self) {
        self.process().descriptors.remove(&Fd(0));
        self.stdin.borrow_mut().is_closed = false;
        let _ = self.open(
            Object::Stream(Stream { reads: Some(self.stdin.clone()), writes: None }),
            O_RDONLY,
        );
    }

    /// The processes of a job that have not ended. Parents come before their children.
    fn processes_of(&self, job: Id) -> Vec<Id> {
        let own = self
            .processes
            .iter()
            .filter(|(_, process)| process.job == job && process.status.is_none());
        own.map(|(pid, _)| *pid).collect()
    }

    pub(super) fn signal_job(&mut self, job: Id, signal: Signal, name: Option<String>) {
        let mut targets = self.processes_of(job);
        if let Some(name) = name {
            targets.retain(|pid| self.processes[pid].runs(&name));
            if targets.is_empty() {
                self.turn.missing_processes.push(name);
            }
        }

        let number = match signal {
            Signal::Terminate if targets.contains(&job) => {
                targets = vec![job];
                self.service.filter(|service| service.0 == job).map_or(SIGTERM, |service| service.1)
            }
            Signal::Terminate => {
                targets.retain(|pid| self.processes[pid].parent.is_none());
                SIGTERM
            }
            Signal::Kill => SIGKILL,
            Signal::Stop => SIGSTOP,
            Signal::Continue => SIGCONT,
        };
        // As in a container, a sender outside has the id 0.
        let signal = signals::Signal { number, code: SI_USER, source: 0, value: 0 };
        targets.into_iter().for_each(|pid| self.send_signal(pid, None, signal));
    }

    /// Called at the end of a process without a parent. If the first process of a job succeeds, it may have left a
    /// daemon, so the job goes on until its last process has ended.
    pub(super) fn consider_end(&mut self, job: Id, pid: Id, status: c_int) {
        if self.main == Some(pid) {
            self.end(end_of(status));
            return;
        }

        if self.tests.remove(&pid) {
            self.report_exit(job, status);
            if self.service.take_if(|service| service.0 == pid).is_some() {
                self.end_container();
            }
            return;
        }

        let Some(failure) = self.jobs.get_mut(&job) else { return };
        if status != 0 {
            failure.get_or_insert(status);
        }
        let rest = self.processes_of(job);
        if rest.is_empty() || pid == job && status != 0 {
            let status = self.jobs.remove(&job).flatten().unwrap_or(0);
            self.report_exit(job, status);
            rest.into_iter().for_each(|pid| self.end_process(pid, SIGKILL));
        }
    }

    fn report_exit(&mut self, job: Id, status: c_int) {
        self.turn.exits.push((job, end_of(status)));
        if libc::WTERMSIG(status) == SIGSEGV {
            self.turn.segfaults.push(job);
        }
    }
}

pub(super) fn end_of(status: c_int) -> End {
    match WIFEXITED(status) {
        true => End::Exited(WEXITSTATUS(status)),
        false => End::Crashed(format!("it got the signal {}", signal_name(status))),
    }
}

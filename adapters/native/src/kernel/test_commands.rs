//! Observes what the exit code of a test command does not show: whether the command has reached the system under test,
//! and how each part of its pipes has ended. It changes no result of a call.

use super::descriptor::{Object, OpenFile};
use super::jobs::end_of;
use super::socket::Role;
use super::{Id, Kernel};
use crate::abi::*;
use crate::{PipePart, TestEvent};
use sim_core::files::FileId;
use sim_core::sorted::VecSet;
use std::sync::Arc;

/// Only the machine of the tests has this state.
#[derive(Clone, Default)]
pub struct TestCommands {
    /// The jobs that have reached the system.
    reached: VecSet<Id>,
    /// The files that such a job has written afterwards.
    records: VecSet<FileId>,
}

/// The place of a process in the command line of its test.
#[derive(Clone, Default)]
pub struct Piping {
    /// Whether it is the shell of the command, a shell that runs a part of its text, or a fork of such a shell that has
    /// executed no other program.
    is_shell: bool,
    /// The text of the command. Other processes have none.
    command: Option<Arc<str>>,
    /// Its arguments, starting with the name of its program.
    words: Vec<String>,
    /// The pipes that the shell has made its standard input and its standard output.
    ends: [Option<u64>; 2],
}

impl Piping {
    /// A child inherits the descriptors of a pipe, but is no part of it.
    pub fn of_child(&self) -> Piping {
        Piping { ends: [None; 2], ..self.clone() }
    }
}

/// Interpreters and test runners store compiled code under such paths, and read it in each later command.
fn is_cache(open_file: &OpenFile) -> bool {
    open_file.file().is_some_and(|file| file.path.contains("cache"))
}

impl Kernel {
    /// The current process has just loaded the first program of its job, which for a test is the shell.
    pub(super) fn on_shell(&mut self) {
        if self.test_commands.is_some() {
            let text = String::from_utf8_lossy(&self.process().command_line()).into();
            self.process().piping =
                Piping { is_shell: true, command: Some(text), ..Piping::default() };
        }
    }

    /// The current process has just loaded a program. The pipes of `bash -c "…"` belong to the command, but not those
    /// of a script.
    pub(super) fn on_program(&mut self) {
        let process = self.process();
        let Some(command) = &process.piping.command else { return };
        let line = process.command_line();
        let words =
            Vec::from_iter(String::from_utf8_lossy(&line).split_terminator('\0').map(String::from));

        // The outer shell has removed quotes and replaced variables, so look only for the `|` and the word after it.
        let is_in_command = |script: &String| {
            let mut readers =
                script.split('|').skip(1).filter_map(|rest| rest.split_whitespace().next());
            readers.any(|reader| {
                command.split('|').skip(1).any(|rest| rest.trim_start().starts_with(reader))
            })
        };
        let is_shell = words.first().is_some_and(|name| name.ends_with("sh"));
        process.piping.is_shell = is_shell && words.iter().any(is_in_command);
        process.piping.words = words;
    }

    /// The current process copies an open file to this descriptor, which is how a shell builds a pipe.
    pub fn on_redirection(&mut self, open_file: &OpenFile, to: Fd) {
        let piping = &mut self.process().piping;
        if piping.is_shell
            && let Object::Stream(stream) = &open_file.object
            && let Some(pipe) = stream.pipe()
            && let Some(end) = piping.ends.get_mut(to.0 as usize)
        {
            end.get_or_insert(pipe.borrow().id);
        }
    }

    /// Reports the end of a process, if it is a part of a pipe.
    pub(super) fn on_end_in_pipe(&mut self, pid: Id, status: c_int) {
        let Some(process) = self.processes.get(&pid) else { return };
        let [reads, writes] = process.piping.ends;
        let Some(shell) = process.parent.filter(|_| reads.or(writes).is_some()) else { return };

        // A subshell reports the signal of its last program as an exit code.
        let has_lost_reader = status == SIGPIPE || WEXITSTATUS(status) == 128 + SIGPIPE;
        let part = PipePart {
            shell,
            reads,
            writes,
            words: process.piping.words.clone(),
            end: end_of(status),
            has_lost_reader,
            is_captured: self.processes[&shell].piping.ends[1].is_some(),
        };
        self.turn.test_events.push((process.job, TestEvent::PartEnded(part)));
    }

    /// The current process calls the kernel with this descriptor.
    pub(super) fn on_use_by_test(&mut self, fd: Fd) {
        if self.test_commands.is_none() {
            return;
        }
        let Ok(open_file) = self.any_open_file(fd) else { return };
        if self.leads_to_other_machine(&open_file) || self.passes_on_record(&open_file) {
            self.on_system_reached();
        }
    }

    fn leads_to_other_machine(&self, open_file: &OpenFile) -> bool {
        let Ok(Role::Tcp(id)) = open_file.socket().map(|socket| socket.role()) else {
            return false;
        };
        self.network.tcp.connection(id).is_some_and(|connection| {
            connection.ends.peer_id != 0 && !self.network.is_own(connection.ends.peer)
        })
    }

    /// A final test may only check the history that a load generator has written. This remembers such files, and
    /// returns whether the current job reads one.
    fn passes_on_record(&mut self, open_file: &OpenFile) -> bool {
        let job = self.process().job;
        let Some(tests) = &mut self.test_commands else { return false };
        let Some(file) = open_file.on_disk().filter(|_| !is_cache(open_file)) else { return false };

        if open_file.can_write() && tests.reached.contains(&job) {
            tests.records.insert(file);
        }
        open_file.can_read() && tests.records.contains(&file)
    }

    /// The current process has reached the system under test.
    pub fn on_system_reached(&mut self) {
        let job = self.process().job;
        if self.test_commands.as_mut().is_some_and(|tests| tests.reached.insert(job)) {
            self.turn.test_events.push((job, TestEvent::Reached));
        }
    }

    /// The current process has written the last line of rules of this turn.
    pub(super) fn on_rule_of_test(&mut self) {
        let job = self.process().job;
        if self.test_commands.as_ref().is_some_and(|tests| !tests.reached.contains(&job)) {
            self.turn.test_events.push((job, TestEvent::Rule(self.turn.rules.len() - 1)));
        }
    }
}

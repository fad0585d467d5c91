//! execve(2). The real kernel loads the program, so it must be a file of the host.

use crate::End;
use crate::abi::*;
use crate::kernel::paths::Entry;
use crate::kernel::signals::Action;
use crate::kernel::thread::Thread;
use crate::kernel::timers::TimerKey;
use crate::kernel::{Kernel, Result, require};
use crate::real::{SCRATCH, prepare};
use std::os::unix::fs::MetadataExt as _;

impl Kernel {
    pub(super) fn execve(&mut self, path_at: Address, args: Address, env: Address) -> Result {
        let text = self.memory().path(path_at)?;
        let found = self.find_text(Fd::CWD, &text, true)?;
        match found.entry.ok_or(ENOENT)? {
            Entry::Host(data) => require(data.is_file() && data.mode() & 0o111 != 0, EACCES)?,
            Entry::Disk(id)
                if self.files.attributes(id).mode.is_some_and(|mode| mode & 0o111 != 0)
                    && !self.files.is_directory(id) =>
            {
                return Err(
                    self.refuse(format!("tried to execute {text:?} on the simulated disk"), EACCES)
                );
            }
            _ => return Err(EACCES),
        }
        // A script sees the name with which it was called.
        let means_the_same =
            text.starts_with('/') && std::fs::canonicalize(&text).is_ok_and(|it| it == *found.path);
        let path = if means_the_same && !text.starts_with("/proc/") { &text } else { &found.path };
        self.memory()
            .write(Address(SCRATCH), format!("{path}\0").as_bytes())
            .or(Err(ENAMETOOLONG))?;

        let pid = self.pid();
        let mask = self.thread().mask;
        let has_threads = self.threads_of(self.pid()).any(|id| id != self.pid());
        // The real kernel would wait until we have reaped the other threads. So they end before, and the first one
        // makes the call.
        for id in Vec::from_iter(self.threads_of(pid).filter(|id| *id != pid)) {
            self.end_thread(id);
        }
        self.current = pid;
        match self.execute(SYS_execve, [SCRATCH, args.0, env.0, 0, 0, 0]) {
            Ok(_) => self.host_files.insert(found.path),
            Err(error) if error == Error::NoReturn || !has_threads => return Err(error),
            Err(_) => return Err(self.end(End::Crashed(format!("it could not execute {text:?}")))),
        };
        let real = self.thread().real;
        let random = [self.entropy.bits(), self.entropy.bits()];
        let Some(registers) = prepare(real, random) else {
            return Err(self.end(End::Crashed(format!(
                "it executed {text:?}, which is no program for x86-64"
            ))));
        };
        *self.thread() = Thread { mask, ..Thread::new(real, pid, registers) };
        self.forget_old_program();
        Err(Error::NoReturn)
    }

    fn forget_old_program(&mut self) {
        let pid = self.pid();
        let process = self.process();
        process.borrows_memory = false;
        process.breakpoints = Default::default();
        for action in &mut process.actions {
            let handler = if action.has_handler() { SIG_DFL as u64 } else { action.handler };
            *action = Action { handler, ..Action::default() };
        }
        let closed = process.descriptors.iter().filter(|(_, descriptor)| descriptor.closes_on_exec);
        for fd in Vec::from_iter(closed.map(|(fd, _)| *fd)) {
            let _ = self.close(fd);
        }
        self.timers.retain(|key, _| !matches!(key, TimerKey::Posix(owner, _) if *owner == pid));
        self.note_executable();
        self.end_vfork(pid);
    }
}

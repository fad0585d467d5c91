//! execve(2). Linux would look for interpreters and loaders on the host. So in a container, and for a file of the
//! simulated disk or the project, we find them ourselves.

mod elf;

use crate::abi::*;
use crate::kernel::signals::Action;
use crate::kernel::thread::Thread;
use crate::kernel::timers::TimerKey;
use crate::kernel::{Kernel, Result, require};
use crate::real::{SCRATCH, bytes_of, padded, prepare, words};
use crate::{End, host_limit};
use elf::Program;
pub use elf::interpreter_in;
use rustix::fs::StatVfsMountFlags;

/// Linux follows this many first lines of scripts.
const MAX_INTERPRETERS: usize = 5;
/// The rest of the scratch page.
const LIST: (u64, usize) = (SCRATCH + 1_024, 3_072);

/// A list of pointers for this address, followed by the texts to which the first ones lead.
fn list_at(at: u64, texts: &[String], rest: &[u64]) -> Vec<u8> {
    let mut pointers = Vec::new();
    let mut bytes = Vec::new();
    for text in texts {
        pointers.push(at + (8 * (texts.len() + rest.len() + 1) + bytes.len()) as u64);
        bytes.extend(bytes_of(text));
        bytes.push(0);
    }
    [words(&pointers), words(rest), words(&[0]), bytes].concat()
}

fn is_on_noexec_mount(path: &str) -> bool {
    rustix::fs::statvfs(path).is_ok_and(|mount| mount.f_flag.contains(StatVfsMountFlags::NOEXEC))
}

impl Kernel {
    pub(super) fn execve(&mut self, path_at: Address, args: Address, env: Address) -> Result {
        self.execute_path(&self.memory().path(path_at)?, args, env)
    }

    pub fn execute_texts(&mut self, path: &str, args: &[String], env: &[String]) -> Result {
        let args = self.write_list(args, &[], false)?;
        let env = self.write_list(env, &[], false)?;
        self.execute_path(path, args, env)
    }

    /// New memory would stay with the parent after a `vfork`, so one short list `may_borrow` the scratch page.
    fn write_list(&mut self, texts: &[String], rest: &[u64], may_borrow: bool) -> Result<Address> {
        let length = list_at(0, texts, rest).len();
        let at = if may_borrow && length <= LIST.1 {
            LIST.0
        } else {
            self.map_zeros(None, length as u64)?
        };
        self.memory().write(Address(at), &list_at(at, texts, rest)).map(|()| Address(at))
    }

    /// Replaces the program of the current process with that at the path `text`. It never returns a result.
    fn execute_path(&mut self, text: &str, mut args: Address, env: Address) -> Result {
        let mut program = self.program(text)?;

        // Let Linux load a file of the host by itself, together with its interpreter or loader.
        let is_in_container = self.overlay.root.is_some();
        if !is_in_container && program.path == program.real {
            // Keep the caller's path if it means the same file on the host, because a script sees that name.
            let means_the_same = text.starts_with('/')
                && !text.starts_with("/proc/")
                && std::fs::canonicalize(text).is_ok_and(|real| real.as_os_str() == &*program.path);
            let path = if means_the_same { text } else { &program.path };
            self.replace_program(text, path, args, env)?;
            self.process().user.execute(0, program.owner);
            self.note_executable(text, None);
            return Err(Error::NoReturn);
        }

        // Follow the `#!` lines to a real program. Each interpreter comes before the arguments so far.
        let mut prefix = vec![text.to_owned()];
        let mut depth = 0;
        while let Some(mut interpreter) = program.interpreter() {
            interpreter[0] = self.project.fixed(&interpreter[0]);
            depth += 1;
            require(depth <= MAX_INTERPRETERS, ELOOP)?;
            program = self.program(&interpreter[0])?;
            prefix = [interpreter, prefix].concat();
        }

        // For a script, put the interpreters and its path in the place of the first argument.
        if depth > 0 {
            let old_args = match args.non_null() {
                Some(at) => self.memory().pointers(at)?,
                None => Vec::new(),
            };
            let may_borrow_scratch = true;
            args = self.write_list(
                &prefix,
                old_args.get(1..).unwrap_or_default(),
                may_borrow_scratch,
            )?;
        }

        // Find the dynamic loader ourselves, because Linux would take it from the host. It must not need a loader.
        let mut loader = None;
        if (is_in_container || program.is_on_disk)
            && let Some(path) = program.loader()?
        {
            let found = self.program(&path)?;
            require(found.loader()?.is_none(), ENOEXEC)?;
            loader = Some(found);
        }

        // Let Linux execute the loader, if there is one, and then map the program beside it.
        let executed = loader.as_ref().unwrap_or(&program);
        let real = padded(&executed.real).ok_or(ENAMETOOLONG)?;
        self.replace_program(text, &real, args, env)?;
        if self.complete(text, &program, loader.as_ref()).is_err() {
            // It is too late for an error, because the old program is gone. Linux kills the process, too.
            self.end_process(self.pid(), SIGSEGV);
        }
        Err(Error::NoReturn)
    }

    /// Does for a program what Linux could not.
    fn complete(&mut self, text: &str, program: &Program, loader: Option<&Program>) -> Result<()> {
        loader.map_or(Ok(()), |loader| self.map_program(program, loader))?;
        self.note_executable(text, Some(program.path.clone()));
        self.process().user.execute(program.mode, program.owner);
        let [users, groups] = self.process().user.ids.map(|ids| ids.map(u64::from));
        let stack = self.memory().first_stack(self.thread().registers.rsp)?;
        stack.set(&[
            (AT_UID, users[0]),
            (AT_EUID, users[1]),
            (AT_GID, groups[0]),
            (AT_EGID, groups[1]),
        ])?;
        stack.rename(text)
    }

    /// Lets Linux load the file at a path of the host.
    fn replace_program(
        &mut self,
        text: &str,
        path: &str,
        args: Address,
        env: Address,
    ) -> Result<()> {
        // Put the path into the guest's scratch page, where the real call can read it.
        self.memory()
            .write(Address(SCRATCH), format!("{path}\0").as_bytes())
            .or(Err(ENAMETOOLONG))?;

        let pid = self.pid();
        let mask = self.thread().mask;
        let has_threads = self.threads_of(self.pid()).any(|id| id != self.pid());

        // End the other threads, and let the first one make the call. The real kernel would wait until we have reaped
        // them.
        for id in Vec::from_iter(self.threads_of(pid).filter(|id| *id != pid)) {
            self.end_thread(id);
        }
        self.current = pid;

        // Make the real call. After a failure, the process can only go on if it has lost no threads.
        match self.execute(SYS_execve, [SCRATCH, args.0, env.0, 0, 0, 0]) {
            Ok(_) => {}
            Err(EACCES) if self.overlay.root.is_some() && is_on_noexec_mount(path) => {
                let why = format!(
                    "the host cannot execute {text:?}, because its file is on a mount with `noexec`. If it is in an \
                     image, set SPLITBRAIN_CACHE to a folder on another mount"
                );
                host_limit::meet(&why);
                return Err(self.end(End::Crashed(why)));
            }
            Err(error) if error == Error::NoReturn || !has_threads => return Err(error),
            Err(_) => return Err(self.end(End::Crashed(format!("it could not execute {text:?}")))),
        };

        // The thread starts anew. Of its state, it keeps only its signal mask.
        let real = self.thread().real;
        let random = [self.entropy.bits(), self.entropy.bits()];
        let Some(registers) = prepare(real, random) else {
            return Err(self.end(End::Crashed(format!(
                "it executed {text:?}, which is no program for x86-64"
            ))));
        };
        *self.thread() = Thread { mask, ..Thread::new(real, pid, registers) };
        self.forget_old_program();
        Ok(())
    }

    fn forget_old_program(&mut self) {
        let pid = self.pid();
        let process = self.process();
        process.borrows_memory = false;
        process.contexts.clear();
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
        self.end_vfork(pid);
    }
}

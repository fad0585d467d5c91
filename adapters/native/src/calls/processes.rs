//! The start and the end of threads and processes.

use super::futex::ALL_BITS;
use super::has;
use crate::abi::*;
use crate::kernel::clock::Deadline;
use crate::kernel::process::Process;
use crate::kernel::signals::Signal;
use crate::kernel::thread::{State, Thread, Wait};
use crate::kernel::{Id, Kernel, Result, require};
use crate::real::{Memory, Registers, Stop, Tracee, start_ticks};
use crate::{End, host_limit};
use std::mem::offset_of;

/// The most threads of a machine, including processes that have ended and were not waited for.
const MAX_THREADS: usize = 1_000;

/// What a thread shares with its process.
const OF_THREADS: c_int = CLONE_THREAD | CLONE_FILES | CLONE_FS | CLONE_SIGHAND;
/// We do this ourselves: the real kernel would write real ids, and would hold the parent.
const SIMULATED: c_int = CLONE_PARENT_SETTID
    | CLONE_CHILD_SETTID
    | CLONE_CHILD_CLEARTID
    | CLONE_VFORK
    | CLONE_DETACHED
    | CSIGNAL;

impl Process {
    /// Returns the status of its last change, if these options of `wait4` ask for this kind of change.
    fn status_for_wait(&self, options: c_int) -> Option<c_int> {
        let (option, status) = match self.status {
            Some(_) => (WEXITED, self.status),
            None if self.is_stopped => (WSTOPPED, self.stop_status),
            None => (WCONTINUED, self.stop_status),
        };
        if has(options, option) { status } else { None }
    }
}

impl Kernel {
    /// Starts a thread or a process; see clone(2).
    pub(super) fn clone(
        &mut self,
        flags: c_int,
        stack: Address,
        in_parent: Address,
        in_child: Address,
        tls: Address,
    ) -> Result {
        // A thread must share all that threads usually share. A process can share only its memory.
        let is_thread = has(flags, CLONE_THREAD);
        let shared = flags & !(SIMULATED | CLONE_VM | CLONE_SETTLS | CLONE_SYSVSEM);
        let expected = if is_thread { OF_THREADS } else { 0 };
        if shared != expected {
            return Err(self.not_simulated(&format!("clone({flags:#x})")));
        }

        // Count the processes that have ended too, until their parents have waited for them.
        let ended = self.processes.values().filter(|process| process.status.is_some());
        if self.threads.len() + ended.count() >= MAX_THREADS {
            return Err(self.refuse(format!("needed more than {MAX_THREADS} threads"), EAGAIN));
        }

        // Start the real child, and read its registers at its first stop.
        let real = self.clone_real(flags, stack, tls)?;
        let id = self.new_id();
        let parent = self.pid();
        let has_stopped = real.wait() == Stop::Signal(SIGSTOP);
        let child_registers = if has_stopped { real.registers() } else { None };

        // Add its thread. It continues behind the same call, with the result 0 and its own stack.
        let caller = self.thread();
        let pid = if is_thread { parent } else { id };
        let Registers { rsp, fs_base, .. } = child_registers.unwrap_or(caller.registers);
        let registers = Registers { rax: 0, rsp, fs_base, ..caller.registers };
        let clear_tid = if has(flags, CLONE_CHILD_CLEARTID) { in_child } else { Address::NULL };
        let thread = Thread {
            mask: caller.mask,
            name: caller.name,
            clear_tid,
            ..Thread::new(real, pid, registers)
        };
        self.threads.insert(id, thread);

        // Renew the breakpoints, which switch between threads, when the process gets its second thread.
        if self.threads_of(parent).count() <= 2 {
            self.breakpoints().is_current = false;
        }
        if !is_thread {
            self.add_child_process(id, real, has(flags, CLONE_VM));
        }

        // Give up the machine if the child does not obey. A new process needs its own ticks, which interrupt loops.
        if child_registers.is_none() {
            return Err(self.lose());
        }
        if !is_thread {
            start_ticks(real, &registers).ok_or_else(|| self.lose())?;
        }

        // Write the simulated id where the caller has asked for it.
        if has(flags, CLONE_PARENT_SETTID) {
            self.memory().write_some(in_parent, &id.to_le_bytes());
        }
        if has(flags, CLONE_CHILD_SETTID) {
            Memory(real).write_some(in_child, &id.to_le_bytes());
        }
        if has(flags, CLONE_VFORK) { self.block(Wait::Vfork(id)) } else { Ok(id.into()) }
    }

    /// Lets Linux start the real thread or process for `clone`.
    fn clone_real(&mut self, flags: c_int, stack: Address, tls: Address) -> Result<Tracee> {
        // No guest is the real parent of another one, or it would get real signals.
        let is_thread = has(flags, CLONE_THREAD);
        let real_flags = flags & !SIMULATED | if is_thread { 0 } else { CLONE_PARENT | SIGCHLD };

        match self.execute(SYS_clone, [real_flags as u64, stack.0, 0, 0, tls.0, 0]) {
            Err(error @ (EAGAIN | ENOMEM)) => {
                let why =
                    if error == EAGAIN { host_limit::NO_PROCESS } else { host_limit::NO_MEMORY };
                host_limit::meet(why);
                Err(self.end(End::Crashed(why.into())))
            }
            result => Ok(Tracee(result? as pid_t)),
        }
    }

    /// Adds a child of the current process. It inherits all but these fields.
    fn add_child_process(&mut self, id: Id, real: Tracee, borrows_memory: bool) {
        let copy = self.process().clone();
        let process = Process {
            real,
            parent: Some(self.pid()),
            pending: Vec::new(),
            orphan_signal: 0,
            is_reaper: false,
            start: self.clock.now,
            contexts: Default::default(),
            stop_status: None,
            memory: 0,
            borrows_memory,
            work: 0,
            piping: copy.piping.of_child(),
            ..copy
        };
        self.processes.insert(id, process);
    }

    pub(super) fn fork(&mut self, flags: c_int) -> Result {
        self.clone(flags | SIGCHLD, Address::NULL, Address::NULL, Address::NULL, Address::NULL)
    }

    pub(super) fn set_tid_address(&mut self, at: Address) -> Result {
        self.thread().clear_tid = at;
        Ok(self.current.into())
    }

    pub(super) fn exit(&mut self, code: u8) -> Result {
        if self.threads_of(self.pid()).count() == 1 {
            return self.exit_group(code);
        }
        let at = self.thread().clear_tid;
        if self.memory().write(at, &[0; 4]).is_ok() {
            self.wake(at, true, ALL_BITS, 1);
        }
        self.end_thread(self.current);
        Err(Error::NoReturn)
    }

    /// Ends a thread whose process goes on.
    pub(super) fn end_thread(&mut self, id: Id) {
        self.release_robust_futexes(id);
        let Some(thread) = self.threads.get_mut(&id) else { return };
        let pid = thread.pid;
        if id == pid {
            thread.state = State::Ended;
        } else {
            thread.real.exit(&thread.registers);
            self.threads.remove(&id);
        }
        self.processes
            .entry(pid)
            .and_modify(|process| process.pending.retain(|pending| pending.thread != Some(id)));
    }

    pub(super) fn exit_group(&mut self, code: u8) -> Result {
        self.end_process(self.pid(), c_int::from(code) << 8);
        Err(Error::NoReturn)
    }

    /// Returns a child that has ended, stopped or continued, with its status, or waits for one. `which` is the first
    /// argument of `wait4`.
    fn changed_child(&mut self, which: Id, options: c_int) -> Result<Option<(Id, c_int)>> {
        // Select the children. `which` is -1 for any child, 0 for those of the same group, the id of one child, or the
        // negated id of a group.
        let pid = self.pid();
        let group = if which == 0 { self.process().group } else { which.wrapping_neg() };
        let mut children = self
            .processes
            .iter()
            .filter(|(id, child)| {
                let is_selected = which == -1 || which == **id || child.group == group;
                child.parent == Some(pid) && is_selected
            })
            .peekable();
        require(children.peek().is_some(), ECHILD)?;

        // Take the first child with a change that the options ask for, or else wait for one.
        let changed = children.find_map(|(id, child)| Some((*id, child.status_for_wait(options)?)));
        let Some((id, status)) = changed else {
            if has(options, WNOHANG) {
                return Ok(None);
            }
            return self.wait(Wait::Change, Deadline::Never, Ok(None), Error::Restart);
        };

        // Forget the change, so that it is reported once. An ended child is gone after that.
        if !has(options, WNOWAIT) {
            let child = self.process_named(id)?;
            child.stop_status = None;
            if child.status.is_some() {
                self.processes.remove(&id);
            }
        }
        Ok(Some((id, status)))
    }

    pub(super) fn wait4(
        &mut self,
        which: Id,
        status_at: Address,
        options: c_int,
        usage: Address,
    ) -> Result {
        require(
            options & !(WNOHANG | WUNTRACED | WCONTINUED | __WALL | __WCLONE | __WNOTHREAD) == 0,
            EINVAL,
        )?;
        let Some((id, status)) = self.changed_child(which, options | WEXITED)? else {
            return Ok(0);
        };
        self.memory().write_if_asked(status_at, &status.to_le_bytes())?;
        self.memory().write_if_asked(usage, &[0; size_of::<rusage>()]).map(|()| id.into())
    }

    pub(super) fn waitid(
        &mut self,
        kind: idtype_t,
        id: Id,
        info: Address,
        options: c_int,
    ) -> Result {
        let events = WEXITED | WSTOPPED | WCONTINUED;
        require(
            options & events != 0 && options & !(events | WNOHANG | WNOWAIT | __WALL) == 0,
            EINVAL,
        )?;

        let which = match kind {
            P_ALL => -1,
            P_PID if id > 0 => id,
            P_PGID if id >= 0 => -id,
            _ => return Err(EINVAL),
        };

        let child = self.changed_child(which, options)?;
        let bytes = child.map_or([0; 128], |(id, status)| Signal::of_child(id, status).info());
        let end_of_status = offset_of!(SignalHead, value) + size_of::<c_int>();
        self.memory().write_if_asked(info, &bytes[..end_of_status]).map(|()| 0)
    }

    /// 0 is the current process.
    pub(super) fn process_named(&mut self, pid: Id) -> Result<&mut Process> {
        let pid = if pid == 0 { self.pid() } else { pid };
        self.processes.get_mut(&pid).ok_or(ESRCH)
    }

    pub(super) fn setpgid(&mut self, pid: Id, group: Id) -> Result {
        require(group >= 0, EINVAL)?;
        let group = [group, pid].into_iter().find(|id| *id != 0).unwrap_or(self.pid());
        self.process_named(pid)?.group = group;
        Ok(0)
    }
}

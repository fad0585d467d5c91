//! A child process whose pipes never block, and which cannot outlive splitbrain.

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{self, Pid, Resource, Rlimit, Signal};
use std::collections::VecDeque;
use std::io::{ErrorKind, Read, Write};
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::path::Path;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, Output, Stdio};
use std::sync::Once;
use std::time::Duration;
use wasi_host::{End, MAX_MEMORY, MAX_OUTPUT, Turn};

/// Its input ends with splitbrain, even if that is killed. It then removes a temporary directory, and kills its group.
const WATCHDOG: &str = r#"trap '' HUP; read -r line; rm -rf -- "$1"; kill -s KILL 0"#;
/// A turn keeps about this many bytes of standard error: the last ones.
const MAX_ERRORS: usize = 1 << 20;

pub(crate) struct Child {
    process: std::process::Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
    /// None after the process has closed it.
    stderr: Option<ChildStderr>,
    unsent: VecDeque<u8>,
    group: Group,
}

/// A process group with a watchdog as its leader. It also contains the children of the program. The Ctrl-C of a
/// terminal does not reach it, so that an interrupt does not look like a crash.
struct Group(std::process::Child);

impl Group {
    fn start(temporary: &Path) -> std::io::Result<Group> {
        let mut watchdog = Command::new("/bin/sh");
        watchdog.args(["-c", WATCHDOG, "watchdog"]).arg(temporary).process_group(0);
        watchdog
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map(Group)
    }

    fn signal(&self, signal: Signal) {
        let _ = process::kill_process_group(Pid::from_child(&self.0), signal);
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
        let _ = self.0.wait();
    }
}

/// Runs a command to its end, or to the end of splitbrain.
pub(crate) fn output_of(command: &mut Command, temporary: &Path) -> std::io::Result<Output> {
    let group = Group::start(temporary)?;
    command.process_group(group.0.id() as i32).output()
}

impl Child {
    /// `temporary` is a directory that nothing needs after the end of splitbrain.
    pub(crate) fn start(mut command: Command, temporary: &Path) -> Result<Child, String> {
        allow_many_pipes();
        let name = command.get_program().to_string_lossy().into_owned();
        let wrong = |why: std::io::Error| match why.kind() {
            ErrorKind::NotFound => {
                format!("the interpreter in the first line of {name} does not exist")
            }
            _ => format!("cannot execute {name}: {why}"),
        };

        let group =
            Group::start(temporary).map_err(|why| format!("cannot start /bin/sh: {why}"))?;
        command.process_group(group.0.id() as i32);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = command.spawn().map_err(wrong)?;

        let pipes = process.stdin.take().zip(process.stdout.take()).zip(process.stderr.take());
        let ((stdin, stdout), stderr) = pipes.expect("all three are pipes");
        rustix::io::ioctl_fionbio(&stdin, true)
            .and(rustix::io::ioctl_fionbio(&stdout, true))
            .and(rustix::io::ioctl_fionbio(&stderr, true))
            .map_err(|why| wrong(why.into()))?;
        Ok(Child { process, stdin, stdout, stderr: Some(stderr), unsent: VecDeque::new(), group })
    }

    /// Queues text for its standard input.
    pub(crate) fn write(&mut self, text: &str) {
        self.unsent.extend(text.as_bytes());
    }

    /// Sends what it can, waits at most this long for output, and adds that to the turn. Returns false if nothing
    /// happened.
    pub(crate) fn exchange(&mut self, longest: Duration, turn: &mut Turn) -> bool {
        while !self.unsent.is_empty() {
            match self.stdin.write(self.unsent.as_slices().0) {
                Ok(sent) => drop(self.unsent.drain(..sent)),
                Err(why) if why.kind() == ErrorKind::BrokenPipe => self.unsent.clear(),
                Err(_) => break,
            }
        }

        let mut pipes = vec![PollFd::new(&self.stdout, PollFlags::IN)];
        pipes.extend(self.stderr.as_ref().map(|stderr| PollFd::new(stderr, PollFlags::IN)));
        pipes.extend((!self.unsent.is_empty()).then(|| PollFd::new(&self.stdin, PollFlags::OUT)));
        if poll(&mut pipes, Timespec::try_from(longest).ok().as_ref()).unwrap_or(0) == 0 {
            return false;
        }

        let is_open = read(&mut self.stdout, &mut turn.stdout);
        self.read_errors(turn);
        if turn.stdout.len() > MAX_OUTPUT {
            turn.end = Some(End::TooMuchOutput);
        } else if !is_open {
            self.wait_for_exit(turn);
        }
        true
    }

    /// Adds what is in the pipe of standard error.
    fn read_errors(&mut self, turn: &mut Turn) {
        self.stderr.take_if(|stderr| !read(stderr, &mut turn.stderr));
        if turn.stderr.len() > 2 * MAX_ERRORS {
            turn.stderr.drain(..turn.stderr.len() - MAX_ERRORS);
        }
    }

    fn wait_for_exit(&mut self, turn: &mut Turn) {
        for _ in 0..1_000 {
            self.check(turn);
            if turn.end.is_some() {
                return;
            }
            self.read_errors(turn);
            std::thread::sleep(Duration::from_millis(2));
        }
        turn.end = Some(End::Crashed("it closed its standard output".into()));
    }

    /// Ends the turn if the process has exited or needs too much memory. Returns the processor time that it has used.
    /// Memory and time are known only on Linux.
    pub(crate) fn check(&mut self, turn: &mut Turn) -> Option<Duration> {
        if let Ok(Some(status)) = self.process.try_wait() {
            self.read_errors(turn);
            if status.signal() == Some(Signal::KILL.as_raw()) {
                native::host_limit::meet(native::host_limit::KILLED);
            }
            let killed =
                || End::Crashed(format!("it got the signal {}", status.signal().unwrap_or(0)));
            turn.end = Some(status.code().map_or_else(killed, End::Exited));
            return None;
        }
        // See proc_pid_stat(5). The name in brackets may contain spaces.
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.process.id())).ok()?;
        let fields = Vec::from_iter(stat.rsplit_once(") ")?.1.split(' '));
        let field = |number: usize| fields.get(number - 3)?.parse::<u64>().ok();
        if field(24)? * rustix::param::page_size() as u64 > MAX_MEMORY {
            turn.end = Some(End::OutOfMemory);
        }
        let ticks = field(14)? + field(15)?;
        Some(Duration::from_millis(ticks * 1_000 / rustix::param::clock_ticks_per_second()))
    }

    pub(crate) fn set_paused(&mut self, is_paused: bool) {
        self.group.signal(if is_paused { Signal::STOP } else { Signal::CONT });
        let _ = process::kill_process(Pid::from_child(&self.group.0), Signal::CONT);
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        // It may have left the group.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Appends what is in a pipe. Returns false at its end.
fn read(pipe: &mut impl Read, bytes: &mut Vec<u8>) -> bool {
    // More than a pipe holds, but a limit: the writer may be faster than this loop.
    const MAX: u64 = 2 << 20;
    match pipe.take(MAX).read_to_end(bytes) {
        Ok(count) => count as u64 == MAX,
        Err(why) => why.kind() == ErrorKind::WouldBlock,
    }
}

/// Each node of each parallel run needs four pipes, which can be more than the usual limit of 1 024 open files.
pub(crate) fn allow_many_pipes() {
    static RAISED: Once = Once::new();
    RAISED.call_once(|| {
        let Rlimit { current, maximum } = process::getrlimit(Resource::Nofile);
        let wanted = maximum.unwrap_or(u64::MAX).min(65_536);
        let current = current.map(|current| current.max(wanted));
        let _ = process::setrlimit(Resource::Nofile, Rlimit { current, maximum });
    });
}

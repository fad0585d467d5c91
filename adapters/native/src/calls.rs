//! The system calls. `table` lists them, and each group has a file with its handlers. A call that is not in the table
//! is refused, and never executed. `tests/linux` compares the handlers with the real kernel.
//!
//! | module | its job |
//! |---|---|
//! | `table` `arguments` | all calls; the types of their arguments, and the syntax of the table |
//! | `trace` `describe` | the lines of the log, and where threads wait; arguments as text |
//! | `reference` | the test that generates the page of the manual |

mod aio;
mod arguments;
mod describe;
mod descriptors;
mod epoll;
mod events;
mod exec;
mod futex;
mod inotify;
mod locks;
mod memory;
mod named_pipes;
mod names;
mod open;
mod poll;
mod processes;
#[cfg(test)]
mod reference;
mod segments;
mod signals;
mod sockets;
mod status;
mod storage;
mod system;
mod table;
mod time;
mod timers;
mod trace;
mod transfer;
mod users;

pub use exec::interpreter_in;
pub use sockets::Header;
pub use transfer::Buffers;

use crate::abi::{EIO, Error, Fd, c_int};
use crate::kernel::thread::State;
use crate::kernel::{Kernel, Result};
use crate::real::Registers;
use arguments::Kind;
use syscalls::Sysno;
use table::TABLE;

/// How closely a call follows Linux. The texts are notes for users.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Support {
    /// It has no known difference.
    Full,
    Partial(&'static str),
    /// It succeeds without an effect.
    Ignored(&'static str),
    /// It fails with this error. Programs expect that, so the user gets no report.
    Refused(Error, &'static str),
    /// The seccomp filter lets it pass.
    Linux,
}

type Handler = fn(&mut Kernel, &[u64; 6]) -> Result;

/// A row of the table.
struct Call {
    number: Sysno,
    arguments: &'static [Kind],
    support: Support,
    handler: Option<Handler>,
}

/// A title, and its rows.
type Group = (&'static str, &'static [Call]);

static BY_NUMBER: [Option<&Call>; 512] = {
    let mut index = [None; 512];
    let mut groups = TABLE;
    while let [group, rest @ ..] = groups {
        let mut calls = group.1;
        while let [call, rest @ ..] = calls {
            let needs_handler = !matches!(call.support, Support::Refused(..) | Support::Linux);
            assert!(call.handler.is_some() == needs_handler, "a handler does not fit its support");
            assert!(index[call.number as usize].is_none(), "a call has two rows");
            index[call.number as usize] = Some(call);
            calls = rest;
        }
        groups = rest;
    }
    index
};

/// The call at which a thread is stopped.
struct Request {
    number: u64,
    arguments: [u64; 6],
}

impl Request {
    fn of(registers: &Registers) -> Request {
        let Registers { orig_rax, rdi, rsi, rdx, r10, r8, r9, .. } = *registers;
        Request { number: orig_rax, arguments: [rdi, rsi, rdx, r10, r8, r9] }
    }

    fn row(&self) -> Option<&'static Call> {
        *BY_NUMBER.get(self.number as usize)?
    }

    fn name(&self) -> String {
        Sysno::new(self.number as usize)
            .map_or_else(|| format!("number {}", self.number), |call| call.name().into())
    }
}

/// Whether an argument has one of these flags.
fn has(argument: c_int, flags: c_int) -> bool {
    argument & flags != 0
}

impl Kernel {
    /// Handles the system call at which the current thread is stopped.
    pub fn call(&mut self) -> Result {
        let handle = if self.log.is_on { Kernel::dispatch_and_log } else { Kernel::dispatch };
        if !self.crash_points.is_on {
            return handle(self);
        }
        let Request { number, arguments } = Request::of(&self.thread().registers);
        self.pass_crash_points(number, &arguments, handle)
    }

    fn dispatch(&mut self) -> Result {
        let thread = self.thread();
        if let State::Returns(value) = thread.state {
            return if value == -i64::from(libc::EIO) { Err(EIO) } else { Ok(value) };
        }
        let request = Request::of(&thread.registers);
        match request.row() {
            Some(Call { handler: Some(handler), arguments, .. }) => {
                let has_descriptor = matches!(arguments, [Kind::Fd, ..]);
                self.on_call(has_descriptor.then_some(Fd(request.arguments[0] as c_int)));
                handler(self, &request.arguments)
            }
            Some(Call { support: Support::Refused(error, _), .. }) => Err(*error),
            _ => Err(self.not_simulated(&request.name())),
        }
    }
}

//! What guests exchange with the kernel: the constants and structs of `libc`, and types for arguments and errors.
//!
//! Import it in place of `libc`. It replaces the error numbers, such as `EINVAL`, with values of [`Error`].

mod structs;
mod values;

pub use libc::*;
pub(crate) use structs::*;
pub use values::{Address, Buffer, Fd, FromWord, PathAt, ResultBuffer};

/// Why a call returns no value now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Error {
    /// The guest gets this error number.
    Number(c_int),
    /// The thread waits. Its state says for what.
    Blocked,
    /// The thread or the machine has ended, or the thread continues at another address.
    NoReturn,
    /// A signal has interrupted the call. It starts again if the handler has `SA_RESTART`.
    Restart,
    /// The real kernel makes the call.
    PassToLinux,
}

impl Error {
    /// The error number, if the guest gets one.
    pub fn number(self) -> Option<c_int> {
        if let Error::Number(number) = self { Some(number) } else { None }
    }
}

impl std::fmt::Display for Error {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Error::Number(number) => write!(to, "{:?}", nix::errno::Errno::from_raw(*number)),
            Error::Blocked => to.write_str("waits"),
            Error::NoReturn => to.write_str("does not return"),
            Error::Restart => to.write_str("is interrupted by a signal"),
            Error::PassToLinux => to.write_str("passes to Linux"),
        }
    }
}

macro_rules! errors {
    ($($name:ident)*) => { $(pub const $name: Error = Error::Number(libc::$name);)* };
}

errors! {
    E2BIG EACCES EADDRINUSE EADDRNOTAVAIL EAFNOSUPPORT EAGAIN EALREADY EBADF EBUSY ECHILD ECONNABORTED
    ECONNREFUSED ECONNRESET EDEADLK EDESTADDRREQ EDOM EEXIST EFAULT EFBIG EINPROGRESS EINTR EINVAL EIO
    EISCONN EISDIR ELOOP EMFILE EMSGSIZE ENAMETOOLONG ENETUNREACH ENOBUFS ENODEV ENOENT ENOEXEC ENOMEM
    ENOPROTOOPT ENOSPC ENOSYS ENOTCONN ENOTDIR ENOTEMPTY ENOTSOCK ENOTTY ENXIO EOPNOTSUPP EOVERFLOW
    EPERM EPIPE EPROTONOSUPPORT EPROTOTYPE ERANGE EROFS ESPIPE ESRCH ETIMEDOUT EXDEV
}

//! The types of arguments in the table of calls, and the macro that builds the table.

use crate::abi::Address;

/// Defines each name as the type that a handler gets, and as a [`Kind`].
macro_rules! kinds {
    ($($(#[$comment:meta])* $name:ident $(= $type:ty)?,)*) => {
        /// How the log shows an argument.
        #[derive(Clone, Copy, PartialEq, Eq)]
        pub enum Kind { $($(#[$comment])* $name),* }

        $($(pub type $name = $type;)?)*
    };
}

kinds! {
    Fd,
    Address,

    // Decimal numbers
    Int = i32,
    Uint = u32,
    Long = i64,
    Size = u64,

    // Hexadecimal numbers
    Flags = i32,
    Bits = u32,
    Word = u64,

    /// Permissions, in octal.
    Mode = u32,

    // Numbers with names
    OpenFlags = i32,
    FileCommand = i32,
    FutexCommand = i32,
    Signal = i32,

    /// A text that ends with a zero byte.
    Path = Address,
    /// A `timespec`.
    Time = Address,
    /// A `timeval`.
    MicroTime = Address,
    /// A `sockaddr`. The next argument is its length.
    SocketName = Address,
    /// A list of `pollfd`. The next argument is its length.
    PollList = Address,

    /// Bytes that the call takes. The next argument is their number.
    Data = Address,
    /// The same in a list of `iovec`. The next argument is the length of the list.
    DataList = Address,
    /// The same in a `msghdr`.
    Message = Address,

    // The same three for bytes that the call returns. Its result is their number.
    Filled = Address,
    FilledList = Address,
    FilledMessage = Address,
}

impl Kind {
    pub fn is_filled(self) -> bool {
        matches!(self, Kind::Filled | Kind::FilledList | Kind::FilledMessage)
    }
}

macro_rules! table {
    ($kernel:ident; $($title:literal {
        $($name:ident $arguments:tt $support:expr $(=> $body:expr)?;)*
    })*) => {
        &[$(($title, &[$(Call {
            number: Sysno::$name,
            arguments: table!(@kinds $arguments),
            support: $support,
            handler: table!(@handler $kernel $arguments $($body)?),
        }),*])),*]
    };
    (@kinds ($($argument:ident: $kind:ident),*)) => { &[$(Kind::$kind),*] };
    (@handler $kernel:ident $arguments:tt) => { None };
    (@handler $kernel:ident ($($argument:ident: $kind:ident),*) $body:expr) => {
        Some(|#[allow(unused_variables)] $kernel, &[$($argument,)* ..]| {
            $(let $argument = <$kind>::from_word($argument);)*
            let result: Result<_> = $body;
            result.map(i64::from)
        })
    };
}

pub(super) use table;

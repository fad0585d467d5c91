//! The error numbers of WASI.

use std::io::ErrorKind;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Errno {
    Again = 6,
    BadDescriptor = 8,
    Exists = 20,
    BadAddress = 21,
    FileTooLarge = 22,
    NotUtf8 = 25,
    Invalid = 28,
    InputOutput = 29,
    IsDirectory = 31,
    TooManyOpenFiles = 33,
    NameTooLong = 37,
    NotFound = 44,
    NoSpace = 51,
    NotImplemented = 52,
    NotDirectory = 54,
    NotEmpty = 55,
    NotSocket = 57,
    NotSupported = 58,
    NotSeekable = 70,
}

impl From<ErrorKind> for Errno {
    fn from(kind: ErrorKind) -> Errno {
        match kind {
            ErrorKind::AlreadyExists => Errno::Exists,
            ErrorKind::DirectoryNotEmpty => Errno::NotEmpty,
            ErrorKind::FileTooLarge => Errno::FileTooLarge,
            ErrorKind::InvalidInput => Errno::Invalid,
            ErrorKind::IsADirectory => Errno::IsDirectory,
            ErrorKind::NotADirectory => Errno::NotDirectory,
            ErrorKind::NotFound => Errno::NotFound,
            ErrorKind::StorageFull => Errno::NoSpace,
            _ => Errno::InputOutput,
        }
    }
}

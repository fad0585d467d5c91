//! The types of arguments and results.

use libc::{AT_FDCWD, c_int};

/// A file descriptor of a guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(transparent)]
pub struct Fd(pub c_int);

impl Fd {
    /// Stands for the current directory.
    pub const CWD: Fd = Fd(AT_FDCWD);
}

impl From<Fd> for i64 {
    fn from(fd: Fd) -> i64 {
        fd.0.into()
    }
}

/// An address in the memory of a guest. It can be invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(transparent)]
pub struct Address(pub u64);

impl Address {
    pub const NULL: Address = Address(0);

    pub fn is_null(self) -> bool {
        self.0 == 0
    }

    pub fn non_null(self) -> Option<Address> {
        (!self.is_null()).then_some(self)
    }
}

impl std::ops::Add<u64> for Address {
    type Output = Address;

    fn add(self, bytes: u64) -> Address {
        Address(self.0.wrapping_add(bytes))
    }
}

/// A range of bytes in a guest.
#[derive(Clone, Copy)]
pub struct Buffer {
    pub at: Address,
    pub length: u64,
}

impl Buffer {
    pub const NULL: Buffer = Buffer { at: Address::NULL, length: 0 };
}

/// A buffer whose length is in the guest's memory. The call replaces that length with the length of its result.
#[derive(Clone, Copy)]
pub struct ResultBuffer {
    pub at: Address,
    pub length_at: Address,
}

impl ResultBuffer {
    pub const NULL: ResultBuffer = ResultBuffer { at: Address::NULL, length_at: Address::NULL };
}

/// The address of a path, and the directory in which it starts if it is relative.
#[derive(Clone, Copy)]
pub struct PathAt(pub Fd, pub Address);

/// The type of an argument or of a field. As in Linux, the bits that do not fit are dropped.
pub trait FromWord {
    type Value;

    fn from_word(word: u64) -> Self::Value;
}

macro_rules! from_word {
    ($($name:ident $(($inner:ty))?),*) => {$(
        impl FromWord for $name {
            type Value = $name;

            fn from_word(word: u64) -> $name {
                $(let word = $name(word as $inner);)?
                word as $name
            }
        }
    )*};
}

from_word!(i16, i32, i64, u16, u32, u64, usize, Fd(c_int), Address(u64));

impl<T> FromWord for *mut T {
    type Value = Address;

    fn from_word(word: u64) -> Address {
        Address(word)
    }
}

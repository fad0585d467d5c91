//! Reads and writes the bytes of C structs by the names of their fields, and defines the structs that `libc` lacks.

use super::{Address, Fd, FromWord};

/// The bytes of a struct, as in `encode!(timespec { tv_sec: 1 })`. Each value is cut to the size of its field. All
/// other bytes are 0.
macro_rules! encode {
    ($struct:ty { $($($field:ident).+: $value:expr),* $(,)? }) => {{
        let mut bytes = [0_u8; size_of::<$struct>()];
        $(
            let size = $crate::abi::size_of_field(|whole: &$struct| whole.$($field).+);
            let offset = std::mem::offset_of!($struct, $($field).+);
            $crate::abi::put_word(&mut bytes, offset, size, $value as u64);
        )*
        bytes
    }};
}

/// A field from the bytes of a struct, as in `field!(bytes, timespec.tv_sec)`. A pointer becomes an [`Address`].
macro_rules! field {
    ($bytes:expr, $struct:ident.$($field:ident).+) => {{
        let offset = std::mem::offset_of!($struct, $($field).+);
        $crate::abi::get_field(&$bytes[..], offset, |whole: &$struct| whole.$($field).+)
    }};
}

pub(crate) use {encode, field};

pub fn size_of_field<S, F>(_: fn(&S) -> F) -> usize {
    size_of::<F>()
}

#[inline]
pub fn put_word(bytes: &mut [u8], offset: usize, size: usize, word: u64) {
    bytes[offset..][..size].copy_from_slice(&word.to_le_bytes()[..size]);
}

#[inline]
pub fn get_field<S, F: FromWord>(bytes: &[u8], offset: usize, _: fn(&S) -> F) -> F::Value {
    let mut word = [0; 8];
    word[..size_of::<F>()].copy_from_slice(&bytes[offset..][..size_of::<F>()]);
    F::from_word(u64::from_le_bytes(word))
}

/// The argument of `rt_sigaction`. The struct of the C library has another layout.
#[repr(C)]
pub struct KernelSigaction {
    pub handler: u64,
    pub flags: u64,
    pub restorer: u64,
    pub mask: u64,
}

/// The start of a `siginfo_t`. `libc` hides most of these fields.
#[repr(C)]
pub struct SignalHead {
    pub number: i32,
    pub error: i32,
    pub code: i32,
    pub padding: i32,
    pub source: i32,
    pub user: u32,
    pub value: u64,
}

/// The last argument of `pselect6`.
#[repr(C)]
pub struct SelectMask {
    pub set: Address,
    pub size: u64,
}

/// An `ifinfomsg` of rtnetlink(7).
#[repr(C)]
pub struct LinkMessage {
    pub family: u8,
    pub hardware: u16,
    pub index: u32,
    pub flags: u32,
    pub change: u32,
}

/// An `ifaddrmsg` of rtnetlink(7).
#[repr(C)]
pub struct AddressMessage {
    pub family: u8,
    pub prefix: u8,
    pub flags: u8,
    pub scope: u8,
    pub index: u32,
}

/// An `ifconf` of netdevice(7), without its union.
#[repr(C)]
pub struct InterfaceList {
    pub length: u32,
    pub entries: Address,
}

/// An `iocb` of io_submit(2).
#[repr(C)]
pub struct ControlBlock {
    pub data: u64,
    pub key: u32,
    pub transfer_flags: i32,
    pub command: u16,
    pub priority: i16,
    pub fd: Fd,
    pub buffer: Address,
    pub length: u64,
    pub offset: u64,
    pub reserved: u64,
    pub flags: u32,
    pub counter: Fd,
}

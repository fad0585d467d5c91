//! The forms of `sockaddr`.

use crate::kernel::socket::{Address, Socket};
use crate::kernel::{Kernel, Result, require};
use libc::*;
use std::net::SocketAddrV4;

impl Address {
    pub(super) fn bytes(&self) -> Vec<u8> {
        match self {
            Address::Inet(it) => {
                [&[AF_INET as u8, 0][..], &it.port().to_be_bytes(), &it.ip().octets(), &[0; 8]]
                    .concat()
            }
            Address::Unix(name) => {
                let is_path = name.first().is_some_and(|byte| *byte != 0);
                [&[AF_UNIX as u8, 0][..], name, &[0][..is_path.into()]].concat()
            }
            Address::Netlink(port) => [AF_NETLINK as u32, *port, 0].map(u32::to_le_bytes).concat(),
        }
    }
}

impl Kernel {
    pub(super) fn read_address(&self, socket: &Socket, [at, length]: [u64; 2]) -> Result<Address> {
        let length = length as u32 as usize;
        require(length <= size_of::<sockaddr_storage>(), EINVAL)?;
        let bytes = self.memory().read(at, length)?;
        let (family, rest) = bytes.split_first_chunk().ok_or(EINVAL)?;
        let fits = c_int::from(u16::from_le_bytes(*family)) == socket.family;
        match (socket.family, rest) {
            (AF_INET, &[high, low, a, b, c, d, ..]) if length >= size_of::<sockaddr_in>() => {
                require(fits, EAFNOSUPPORT)?;
                Ok(Address::Inet(SocketAddrV4::new(
                    [a, b, c, d].into(),
                    u16::from_be_bytes([high, low]),
                )))
            }
            (AF_UNIX, _) if fits && length <= size_of::<sockaddr_un>() => {
                let end = rest.iter().position(|byte| *byte == 0).filter(|end| *end > 0);
                Ok(Address::Unix(rest[..end.unwrap_or(rest.len())].to_vec()))
            }
            (AF_NETLINK, _) if fits => Ok(Address::Netlink(0)),
            _ => Err(EINVAL),
        }
    }

    /// Writes as much of it as fits, and its whole length.
    pub(super) fn write_address(
        &self,
        [at, length_at]: [u64; 2],
        address: Option<&Address>,
    ) -> Result {
        let (bytes, room) =
            (address.map(Address::bytes).unwrap_or_default(), self.room_at(length_at)?);
        self.memory().write(at, &bytes[..room.min(bytes.len())])?;
        self.memory().write(length_at, &(bytes.len() as u32).to_le_bytes()).map(|()| 0)
    }

    pub(super) fn room_at(&self, length_at: u64) -> Result<usize> {
        usize::try_from(self.memory().int(length_at)? as i32).or(Err(EINVAL))
    }
}

//! The forms of `sockaddr`.

use crate::abi::*;
use crate::kernel::socket::{Socket, SocketAddress, as_v6};
use crate::kernel::{Kernel, Result, require};
use crate::real::Memory;
use std::mem::offset_of;
use std::net::{IpAddr, SocketAddr};

impl SocketAddress {
    /// Reads the `sockaddr` for a socket of this family.
    pub fn read(memory: Memory, family: c_int, Buffer { at, length }: Buffer) -> Result<Self> {
        let length = length as u32 as usize;
        require(length <= size_of::<sockaddr_storage>(), EINVAL)?;
        let bytes = memory.read(at, length)?;
        let rest = bytes.get(size_of::<sa_family_t>()..).ok_or(EINVAL)?;
        let has_family = c_int::from(field!(bytes, sockaddr.sa_family)) == family;

        match family {
            // Ports and addresses are in network byte order.
            AF_INET if length >= size_of::<sockaddr_in>() => {
                require(has_family, EAFNOSUPPORT)?;
                let ip = u32::from_be(field!(bytes, sockaddr_in.sin_addr.s_addr));
                let port = u16::from_be(field!(bytes, sockaddr_in.sin_port));
                Ok(SocketAddress::Inet((ip.to_be_bytes(), port).into()))
            }

            // An IPv6 address that only maps an IPv4 address becomes that address.
            AF_INET6 if length >= offset_of!(sockaddr_in6, sin6_scope_id) => {
                require(has_family, EAFNOSUPPORT)?;
                let ip = *bytes[offset_of!(sockaddr_in6, sin6_addr)..]
                    .first_chunk::<16>()
                    .ok_or(EINVAL)?;
                let port = u16::from_be(field!(bytes, sockaddr_in6.sin6_port));
                Ok(SocketAddress::Inet((IpAddr::from(ip).to_canonical(), port).into()))
            }

            // A path ends at its first zero byte. An abstract name starts with one, and takes all bytes.
            AF_UNIX if has_family && length <= size_of::<sockaddr_un>() => {
                let name = match rest.iter().position(|byte| *byte == 0) {
                    Some(end) if end > 0 => &rest[..end],
                    _ => rest,
                };
                Ok(SocketAddress::Unix(name.to_vec()))
            }

            AF_NETLINK if has_family => Ok(SocketAddress::Netlink(0)),
            _ => Err(EINVAL),
        }
    }

    pub(super) fn bytes(&self, is_v6: bool) -> Vec<u8> {
        match self {
            SocketAddress::Inet(SocketAddr::V4(inet)) if !is_v6 => {
                let address = encode!(sockaddr_in {
                    sin_family: AF_INET,
                    sin_port: inet.port().to_be(),
                    sin_addr: inet.ip().to_bits().to_be()
                });
                address.to_vec()
            }
            SocketAddress::Inet(inet) => {
                let mut address =
                    encode!(sockaddr_in6 { sin6_family: AF_INET6, sin6_port: inet.port().to_be() });
                address[offset_of!(sockaddr_in6, sin6_addr)..][..16]
                    .copy_from_slice(&as_v6(inet.ip()).octets());
                address.to_vec()
            }
            SocketAddress::Unix(name) => {
                let is_path = name.first().is_some_and(|byte| *byte != 0);
                [&[AF_UNIX as u8, 0][..], name, &[0][..is_path.into()]].concat()
            }
            SocketAddress::Netlink(port) => {
                encode!(sockaddr_nl { nl_family: AF_NETLINK, nl_pid: *port }).to_vec()
            }
        }
    }
}

impl Kernel {
    pub(super) fn read_address(&self, socket: &Socket, from: Buffer) -> Result<SocketAddress> {
        // The C library sorts addresses with one IPv6 socket for both families.
        let takes_v4 = socket.is_v6
            && socket.kind == SOCK_DGRAM
            && self.memory().read(from.at, 2)? == [AF_INET as u8, 0];
        SocketAddress::read(self.memory(), if takes_v4 { AF_INET } else { socket.domain() }, from)
    }

    /// Writes as much of it as fits, and its whole length.
    pub(super) fn write_address(
        &self,
        socket: &Socket,
        ResultBuffer { at, length_at }: ResultBuffer,
        address: Option<&SocketAddress>,
    ) -> Result {
        let bytes = address.map(|address| address.bytes(socket.is_v6)).unwrap_or_default();
        let room = self.room_at(length_at)?;
        self.memory().write(at, &bytes[..room.min(bytes.len())])?;
        self.memory().write(length_at, &(bytes.len() as u32).to_le_bytes()).map(|()| 0)
    }

    pub(super) fn room_at(&self, length_at: Address) -> Result<usize> {
        usize::try_from(self.memory().int(length_at)? as i32).or(Err(EINVAL))
    }
}

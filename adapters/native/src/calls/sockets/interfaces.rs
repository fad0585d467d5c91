//! The interfaces `lo` and `eth0`. Servers list them to find their own address: see rtnetlink(7) and netdevice(7).

use crate::abi::*;
use crate::kernel::socket::{Role, Socket, SocketAddress};
use crate::kernel::{Kernel, Result};
use std::net::Ipv4Addr;

/// Both networks have 8 fixed bits.
const PREFIX: u8 = 8;
const MASK: Ipv4Addr = Ipv4Addr::new(255, 0, 0, 0);
const MTU: u32 = 1_500;

struct Interface {
    index: u32,
    /// With its zero byte.
    name: &'static [u8],
    ip: Ipv4Addr,
    flags: c_int,
    hardware: u16,
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let head = encode!(nlattr { nla_len: size_of::<nlattr>() + value.len(), nla_type: kind });
    let mut bytes = [&head, value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

fn address(ip: Ipv4Addr) -> Vec<u8> {
    SocketAddress::Inet((ip, 0).into()).bytes(false)
}

impl Interface {
    fn mac(&self) -> [u8; 6] {
        let [a, b, c, d] = self.ip.octets();
        if self.ip.is_loopback() { [0; 6] } else { [2, 0, a, b, c, d] }
    }

    /// An `ifinfomsg` with its attributes.
    fn link(&self) -> Vec<u8> {
        let head =
            encode!(LinkMessage { hardware: self.hardware, index: self.index, flags: self.flags });
        let name = attribute(IFLA_IFNAME, self.name);
        let mac = attribute(IFLA_ADDRESS, &self.mac());
        [
            head.to_vec(),
            name,
            mac,
            attribute(IFLA_TXQLEN, &[0; 4]),
            attribute(IFLA_MTU, &MTU.to_le_bytes()),
        ]
        .concat()
    }

    /// An `ifaddrmsg` with its attributes.
    fn address(&self) -> Vec<u8> {
        let head = encode!(AddressMessage { family: AF_INET, prefix: PREFIX, index: self.index });
        let ips = [IFA_ADDRESS, IFA_LOCAL].map(|kind| attribute(kind, &self.ip.octets())).concat();
        [head.to_vec(), ips, attribute(IFA_LABEL, self.name)].concat()
    }

    /// An `ifreq` with its address.
    fn entry(&self) -> Vec<u8> {
        [self.name, &[0; IFNAMSIZ][self.name.len()..], &address(self.ip), &[0; 8]].concat()
    }
}

impl Kernel {
    fn interfaces(&self) -> [Interface; 2] {
        let flags = IFF_UP | IFF_RUNNING;
        let ip = Ipv4Addr::LOCALHOST;
        [
            Interface {
                index: 1,
                name: b"lo\0",
                ip,
                flags: flags | IFF_LOOPBACK,
                hardware: ARPHRD_LOOPBACK,
            },
            Interface {
                index: 2,
                name: b"eth0\0",
                ip: self.network.ip(),
                flags,
                hardware: ARPHRD_ETHER,
            },
        ]
    }

    /// Answers a netlink request for the interfaces or their addresses. Any other list is empty.
    pub(super) fn answer_netlink(&mut self, socket: &Socket, request: &[u8]) {
        // A request starts with a header, and one byte for the family of addresses.
        const HEADER: usize = size_of::<nlmsghdr>();
        let Role::Mailbox(queue) = socket.role() else { return };
        let Some(request) = request.first_chunk::<{ HEADER + 1 }>() else { return };

        // Each message of the answer repeats the sequence number of the request.
        let port = self.pid() as u32;
        let message = |kind: u16, body: &[u8]| {
            let head = encode!(nlmsghdr {
                nlmsg_len: HEADER + body.len(),
                nlmsg_type: kind,
                nlmsg_flags: NLM_F_MULTI,
                nlmsg_seq: field!(request, nlmsghdr.nlmsg_seq),
                nlmsg_pid: port
            });
            [&head, body].concat()
        };

        // Describe each interface in the way that the request asks for.
        let kind = field!(request, nlmsghdr.nlmsg_type) & 0xff;
        let family = c_int::from(request[HEADER]);
        let list = self.interfaces().map(|interface| match (kind, family) {
            (RTM_GETLINK, _) => message(RTM_NEWLINK, &interface.link()),
            (RTM_GETADDR, AF_UNSPEC | AF_INET) => message(RTM_NEWADDR, &interface.address()),
            _ => Vec::new(),
        });

        // Refuse any other protocol, as Linux does without the modules of sock_diag(7). `ss` then reads `/proc/net`.
        let [protocol, _] = socket.option(SOL_SOCKET, SO_PROTOCOL);
        let error = |code: c_int| {
            message(NLMSG_ERROR as u16, &[&(-code).to_le_bytes(), &request[..HEADER]].concat())
        };
        let answer = if protocol as c_int != NETLINK_ROUTE {
            error(libc::ENOENT)
        } else if kind % 4 == RTM_GETLINK % 4 {
            [list.concat(), message(NLMSG_DONE as u16, &[0; 4])].concat()
        } else {
            // Each object has four kinds of request, and the other three change it.
            self.refuse_root("tried to change an address, an interface or a route");
            error(libc::EPERM)
        };

        // Put the answer into the socket's own queue, as a datagram from the kernel.
        let mut queue = queue.borrow_mut();
        queue.entries.push_back((SocketAddress::Netlink(0), (answer, Default::default())));
        queue.stamp = self.wake_waiters();
    }

    /// Answers a request of netdevice(7). Most have a `struct ifreq`: an interface's name, and room for the answer.
    pub(super) fn interface_ioctl(&mut self, request: Ioctl, at: Address) -> Result {
        let memory = self.memory();
        let all = self.interfaces();
        let named_interface = || {
            let name = memory.read(at, IFNAMSIZ)?;
            all.iter().find(|interface| name.starts_with(interface.name)).ok_or(ENODEV)
        };

        let value = match request {
            // Without a buffer, this request asks only for the size of the list.
            SIOCGIFCONF => {
                let head = memory.read_struct::<InterfaceList>(at)?;
                let room = field!(head, InterfaceList.length);
                let list = field!(head, InterfaceList.entries);
                let count =
                    if list.is_null() { all.len() } else { room as usize / size_of::<ifreq>() };
                let bytes = Vec::from_iter(all.iter().take(count).flat_map(Interface::entry));
                memory.write_if_asked(list, &bytes)?;
                return memory.write(at, &(bytes.len() as u32).to_le_bytes()).map(|()| 0);
            }

            // This request has the index, and asks for the name.
            SIOCGIFNAME => {
                let index = memory.int(at + IFNAMSIZ as u64)?;
                let interface =
                    all.iter().find(|interface| interface.index == index).ok_or(ENODEV)?;
                return memory.write(at, interface.name).map(|()| 0);
            }

            // These requests ask for one value of the named interface.
            SIOCGIFINDEX => named_interface()?.index.to_le_bytes().to_vec(),
            SIOCGIFFLAGS => (named_interface()?.flags as u16).to_le_bytes().to_vec(),
            SIOCGIFMTU => named_interface().map(|_| MTU.to_le_bytes().to_vec())?,
            SIOCGIFADDR => address(named_interface()?.ip),
            SIOCGIFNETMASK => named_interface().map(|_| address(MASK))?,
            SIOCGIFHWADDR => {
                [&named_interface()?.hardware.to_le_bytes()[..], &named_interface()?.mac()].concat()
            }

            // Report any other request of the range for sockets, because a program may depend on it.
            0x8900..0x8a00 => {
                return Err(self.refuse(
                    format!("called `ioctl({request:#x})`, which is not simulated"),
                    ENOTTY,
                ));
            }
            _ => return Err(ENOTTY),
        };
        memory.write(at + IFNAMSIZ as u64, &value).map(|()| 0)
    }
}

//! Sequences for ipv6(7), on the loopback interface.

use crate::probe::*;
use std::net::{TcpListener, TcpStream, UdpSocket};

sequences!(
    fn each_family_has_its_own_ports() {
        for (own, other) in [("::1", "127.0.0.1"), ("::ffff:127.0.0.1", "::1")] {
            let listener = TcpListener::bind((own, 0)).unwrap();
            let address = listener.local_addr().unwrap();
            let client = TcpStream::connect(address).unwrap();
            observe!(client.local_addr().unwrap().ip(), listener.accept().unwrap().1.ip());
            observe!(
                TcpListener::bind(address).is_ok(),
                TcpListener::bind((other, address.port())).is_ok()
            );
        }
    }

    fn datagrams_name_their_sender() {
        let [a, b] = [(); 2].map(|()| UdpSocket::bind("[::1]:0").unwrap());
        b.connect(a.local_addr().unwrap()).unwrap();
        observe!(a.send_to(b"x", b.local_addr().unwrap()));
        observe!(b.recv_from(&mut [0]).unwrap() == (1, a.local_addr().unwrap()));
    }
);

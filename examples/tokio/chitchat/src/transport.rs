//! The crate's codec is private. So a message stays in memory, and a simulated datagram carries its number.

use anyhow::Result;
use chitchat::ChitchatEnvelope as Envelope;
use chitchat::transport::{RecvOutcome, SendOutcome, Socket, Transport};
use splitbrain::tokio::net::UdpSocket;
use std::{cell::RefCell, collections::BTreeMap, net::SocketAddr};

// Each run has its own thread.
thread_local!(static SENT: RefCell<BTreeMap<[u8; 16], Envelope>> = RefCell::default());

pub struct Simulated;
struct Udp(UdpSocket);

#[async_trait::async_trait]
impl Transport for Simulated {
    async fn open(&self, address: SocketAddr) -> Result<Box<dyn Socket>> {
        Ok(Box::new(Udp(UdpSocket::bind(address).await?)))
    }
}

#[async_trait::async_trait]
impl Socket for Udp {
    fn local_addr(&self) -> Result<SocketAddr> {
        Ok(self.0.local_addr()?)
    }
    async fn send(&mut self, to: SocketAddr, envelope: Envelope) -> Result<SendOutcome> {
        let number = rand::random();
        SENT.with_borrow_mut(|sent| sent.insert(number, envelope));
        Ok(SendOutcome { num_bytes_sent: self.0.send_to(&number, to).await? })
    }
    async fn recv(&mut self) -> Result<RecvOutcome> {
        let mut number = [0; 16];
        let (num_bytes_received, from_addr) = self.0.recv_from(&mut number).await?;
        let envelope = SENT.with_borrow_mut(|sent| sent.remove(&number)).expect("no duplicates");
        Ok(RecvOutcome { from_addr, envelope, num_bytes_received })
    }
}

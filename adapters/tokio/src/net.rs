//! TCP and UDP on the simulated network, with the signatures of `tokio::net`.
//!
//! The nodes have the host names `n1`, `n2`, … and the addresses `10.0.0.1`, `10.0.0.2`, …. The clients have `c1` and
//! `10.128.0.1`, and so on. `localhost` is the own machine. [`App::host_names`](crate::App::host_names) adds names.
//!
//! `docs/guides/tokio.md` lists the differences from tokio on Linux.

#![allow(clippy::missing_errors_doc)] // the errors are those of tokio

mod address;
mod listener;
mod options;
mod readiness;
mod socket;
mod stream;
pub mod tcp;
mod udp;

pub use address::{ToSocketAddrs, lookup_host};
pub use listener::TcpListener;
pub use socket::TcpSocket;
pub use stream::TcpStream;
pub use udp::UdpSocket;

//! A moment at which a crash is worth trying.

use sim_core::NodeId;
use sim_core::foreign::requests::Stage;
use sockets::tcp::SocketId;
use std::fmt;

/// What a call does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)] // their names are those of the calls
pub enum Call {
    Create,
    Write,
    Truncate,
    Allocate,
    Link,
    Rename,
    Remove,
    Sync,
    /// It sends or receives on a connection, or starts an asynchronous transfer.
    Transfer,
}

/// Whether a call has had its effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)]
pub enum Side {
    Before,
    After,
}

/// Its text is its name, such as `after rename log-*.tmp`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Point {
    /// Where the thread stands.
    pub side: Side,
    /// What it calls.
    pub call: Call,
    /// The file or the message.
    pub object: String,
    /// If the call uses a connection.
    pub transfer: Option<Transfer>,
}

/// A request or an answer on a TCP connection to another machine.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Transfer {
    /// How far the request has come.
    pub stage: Stage,
    /// The socket that has opened the connection.
    pub connection: SocketId,
    /// The other machine.
    pub other: NodeId,
    /// The port that has accepted the connection.
    pub port: u16,
    /// Before a request: its first bytes.
    pub start: Vec<u8>,
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let side = if self.side == Side::Before { "before" } else { "after" };
        let verb = match self.call {
            Call::Create => "create ",
            Call::Write => "write ",
            Call::Truncate => "truncate ",
            Call::Allocate => "allocate ",
            Call::Link => "link ",
            Call::Rename => "rename ",
            Call::Remove => "remove ",
            Call::Sync => "sync ",
            Call::Transfer => "",
        };
        write!(f, "{side} {verb}{}", self.object)
    }
}

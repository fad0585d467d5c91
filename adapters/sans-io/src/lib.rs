//! Runs a library without input and output as the nodes of a simulation. `docs/guides/libraries.md` is the guide.
//!
//! Implement [`Library`], and use [`SansIo<YourNode>`](SansIo) wherever splitbrain takes a protocol. The state needs
//! no traits at all. Messages, timers and records need only `Debug`.

mod io;
mod library;
mod opaque;
mod process;
mod protocol;

pub use io::Io;
pub use library::Library;
pub use opaque::{Sent, Stored};
pub use process::SansIo;

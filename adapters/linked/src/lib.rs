//! What the adapters share whose nodes are ordinary Rust code, linked into the simulator: those for tokio and for
//! libraries without I/O.

mod inside;
mod promises;
mod thread;
mod versions;

pub use inside::{clocks, has_shims, inside, printed};
pub use promises::usual_promises;
pub use thread::{is_tracing, isolated};
pub use versions::VERSIONS;

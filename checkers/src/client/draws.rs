//! The random numbers of a client's workload.

use serde::Serialize;
use sim_core::{ClientContext, Rng, Service, Span, SpanRange};

/// Names the random numbers of each operation by its number. A client also draws for its routes and retries, and these
/// depend on the protocol. With one sequence for both, the columns of a comparison would get different requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Draws {
    key: u64,
}

impl Draws {
    /// For a client that has drawn nothing yet.
    pub(crate) fn new<S: Service>(ctx: &mut ClientContext<S>) -> Draws {
        Draws { key: ctx.rng().position() }
    }

    /// The generator for an operation, and then for its routes and retries.
    pub(crate) fn of_operation(self, number: u32) -> Rng {
        Rng::named(self.key, number.into())
    }

    /// The think time before an operation.
    pub(crate) fn pause_before(self, number: u32, think: SpanRange) -> Span {
        think.draw(&mut Rng::named(!self.key, number.into()))
    }
}

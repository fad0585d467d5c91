//! How the clients of a workload behave when a response is late.

use harness::DynProtocol;
use scenarios::format::Clients;
use sim_core::Span;

/// `[clients]` alone does not say this, because the clients of programs read its keys in their own way.
#[derive(Clone, Copy)]
pub(crate) struct Habits {
    /// Whether a stalled request keeps its client from sending others that are due.
    pub blocks: bool,
    /// Whether a client stops its workload when the faults heal, to send the requests of the last checks.
    pub ends_with_checks: bool,
    /// Whether a client sends a request again if it gets no response.
    pub retries: bool,
    /// The time after which a client gives up a request.
    pub patience: Span,
}

impl Habits {
    pub(crate) fn of(protocol: &dyn DynProtocol, clients: &Clients) -> Habits {
        let are_of_programs = protocol.info().adapter.has_blocking_clients();
        let waits_for_each = are_of_programs || clients.interval.is_none();
        Habits {
            // A client with a fixed number of operations sends them all, only later.
            blocks: waits_for_each && clients.operations == 0,
            ends_with_checks: are_of_programs,
            retries: !are_of_programs && clients.patience > clients.timeout,
            patience: if are_of_programs { clients.timeout } else { clients.patience },
        }
    }
}

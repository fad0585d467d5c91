//! Clients that use the own operations of the store or the tree.

pub mod copies;
pub mod editor;
pub mod keeper_clients;
pub mod lock;
pub mod queue_lock;
pub mod watcher;

use sim_core::{ClientSettings, Rng, Span, Time};

/// The time until the next turn of a client that has had this many. None if it has had its last one.
pub(crate) fn pause<L>(
    settings: &ClientSettings<L>,
    turns: u32,
    now: Time,
    rng: &mut Rng,
) -> Option<Span> {
    let pause = settings.think.draw(rng).max(Span::micros(1));
    let ClientSettings { operations, until, .. } = *settings;
    (now + pause <= until && (operations == 0 || turns < operations)).then_some(pause)
}

/// An error if a lease or a session is too short to be renewed.
pub(crate) fn short_expiry(expiry: Span) -> Option<String> {
    (expiry < Span::millis(10))
        .then(|| format!("an expiry of {expiry} is too short; write \"10ms\" or more"))
}

/// How long a client relies on a lease or a session, from the start of the request that renewed it. The clock of the
/// server may run faster than its own.
pub(crate) fn reliable(expiry: Span) -> Span {
    Span(expiry.0 - expiry.0 / 1_000_000 * u64::from(lock::DRIFT))
}

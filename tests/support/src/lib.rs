//! How much the tests do. By default they are quick. With `SPLITBRAIN_FULL`, which `.ci/run` sets, they run all their
//! seeds and scenarios, and ask [other tools](Peer) too.

mod peer;

pub use peer::Peer;

/// Whether these are the full tests.
pub fn is_full() -> bool {
    std::env::var_os("SPLITBRAIN_FULL").is_some()
}

/// One value for the quick tests, and one for the full tests.
pub fn sized<T>(quick: T, full: T) -> T {
    if is_full() { full } else { quick }
}

/// All items in the full tests, and otherwise the first of every `n`.
pub fn one_in<I: IntoIterator>(n: usize, items: I) -> impl Iterator<Item = I::Item> {
    items.into_iter().step_by(sized(n, 1))
}

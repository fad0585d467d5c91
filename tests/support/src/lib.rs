//! How much the tests do. By default they are quick. With `SPLITBRAIN_FULL`, which `.ci/run` sets, they run all their
//! seeds and scenarios, and ask [other tools](Peer) too.

mod peer;

pub use peer::Peer;

/// Whether these are the full tests.
///
/// # Panics
///
/// If the name of the test does not say that it has a full form. `.ci/run` would never run that form.
pub fn is_full() -> bool {
    if let Some(test) = std::thread::current().name().filter(|name| *name != "main") {
        let marks = ["sized_", "oracle::", "long_", "slow_", "public_"];
        let is_marked = marks.iter().any(|mark| format!("::{test}").contains(&format!("::{mark}")));
        assert!(is_marked, "`{test}` has a full form, so its name must start with `sized_`");
    }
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

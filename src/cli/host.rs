//! What runs a command: an operating system, or a web page. A page gives the time, and gets the output as events.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // the command may look at the real clock

use serde::Serialize;
use sim_core::outcome::Verdict;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

/// A web page that runs a command.
#[derive(Clone, Copy)]
pub struct Page {
    /// The time since any fixed moment.
    pub now: fn() -> Duration,
    /// Takes an event as JSON, and the bytes that belong to it.
    pub send: fn(&str, &[u8]),
}

/// What a command reports to its page. `reports/web/src/playground/format.ts` describes each event.
#[derive(Serialize)]
#[serde(tag = "event", rename_all = "kebab-case")]
pub enum Event<'a> {
    Output,
    Note,
    Progress { what: &'a str, done: u64, all: Option<u64>, words: &'a str },
    File { path: &'a str },
    Removed { path: &'a str },
    Watch { scenario: &'a str, lesson: Option<&'a str> },
    Verdict { name: &'a str, verdict: Verdict, words: &'a str, is_expected: bool },
    Shown { path: &'a str, seed: &'a str, has_violation: bool, failure: Option<ShownFailure> },
}

/// The failure in a report, as scenarios with one seed.
#[derive(Serialize)]
pub struct ShownFailure {
    pub scenario: String,
    /// The same faults without the planted bugs. None if there are none.
    #[serde(rename = "sound")]
    pub without_bug: Option<String>,
}

static PAGE: OnceLock<Page> = OnceLock::new();

impl Page {
    /// From now on, this page runs the command.
    pub fn take_over(self) {
        let _ = PAGE.set(self);
    }

    /// Reports an event with its bytes.
    pub fn report(&self, event: &Event<'_>, bytes: &[u8]) {
        (self.send)(&serde_json::to_string(event).unwrap_or_default(), bytes);
    }
}

/// The page, if one runs the command. A page has no threads.
pub(crate) fn page() -> Option<&'static Page> {
    PAGE.get()
}

/// The real time since a fixed moment.
pub(crate) fn now() -> Duration {
    static START: OnceLock<Instant> = OnceLock::new();
    page().map_or_else(|| START.get_or_init(Instant::now).elapsed(), |page| (page.now)())
}

/// Calls `handler` after Ctrl-C or another request to end. A page gets no signals.
#[cfg_attr(target_family = "wasm", allow(unused_variables))]
pub(crate) fn on_signal(handler: impl FnMut() + Send + 'static) {
    #[cfg(not(target_family = "wasm"))]
    let _ = ctrlc::set_handler(handler);
}

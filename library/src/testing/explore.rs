//! Tries every order of events of a small cluster inside `cargo test`.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // the environment and the limit of time are real

use super::fuzz::{Fuzz, Load, fuzz};
use super::places::Places;
use crate::failures::{counterexample, violation_of, write_alone};
use protocols::Protocol;
use reports::Colour;
use runner::explore::{Setup, Stage};
use runner::run::Runner;
use sim_core::Span;
use sim_core::outcome::Verdict;
use sim_core::settings::Transport;
use std::path::Path;
use std::time::Instant;

/// Tests share the memory of their process, so the limit counts states.
const MAX_STATES: u64 = 50_000_000;

/// A bounded search through all orders of events (model checking). [`explore`] creates it.
#[must_use = "call `check` to start the search"]
pub struct Explore<P: Protocol> {
    base: Fuzz<P>,
    keys: scenarios::format::Explore,
    time: Span,
}

/// Prepares a search of all orders of events. By default, it has three nodes, two requests that conflict, one timeout
/// and one crash. See the guide `docs/guides/explore.md`.
///
/// ```no_run
/// # use splitbrain_lib::{prelude::*, protocols::paxos::Paxos};
/// explore::<Paxos>().requests(&["propose 1 1 @ n1", "propose 1 2 @ n2"]).timeouts(0).crashes(1).check();
/// ```
pub fn explore<P: Protocol>() -> Explore<P>
where
    P::Config: Send + Sync,
    Load<P>: Send + Sync,
{
    let mut base = fuzz().without_nemesis();
    base.scenario.title = "All orders of events in a small cluster".into();
    Explore { base, keys: Default::default(), time: Span::secs(60) }
}

impl<P: Protocol> Explore<P>
where
    P::Config: Send + Sync,
{
    /// Sets the number of nodes.
    pub fn nodes(self, nodes: u32) -> Self {
        Explore { base: self.base.nodes(nodes..=nodes), ..self }
    }
    /// Sets the options of the protocol.
    pub fn config(self, config: P::Config) -> Self {
        Explore { base: self.base.config(config), ..self }
    }
    /// Sets the options of the protocol as [`Fuzz::options`] does.
    #[track_caller]
    pub fn options(self, toml: &str) -> Self {
        Explore { base: self.base.options(toml), ..self }
    }
    /// Plants these bugs of the protocol.
    pub fn bugs(self, bugs: &[&str]) -> Self {
        Explore { base: self.base.bugs(bugs), ..self }
    }
    /// Sets the operation of each client. `put x 1` can go to any node, and `put x 1 @ n2` first goes to n2.
    pub fn requests(mut self, requests: &[&str]) -> Self {
        self.keys.requests = Some(requests.iter().map(ToString::to_string).collect());
        self
    }
    /// Sets how many of the requests clients may send, at most.
    pub fn operations(mut self, max: u8) -> Self {
        self.keys.operations = Some(max);
        self
    }
    /// Sets the maximum number of timers that expire.
    pub fn timeouts(mut self, max: u8) -> Self {
        self.keys.timeouts = Some(max);
        self
    }
    /// Sets the maximum number of crashes.
    pub fn crashes(mut self, max: u8) -> Self {
        self.keys.crashes = Some(max);
        self
    }
    /// Sets the maximum number of messages or requests that are duplicated.
    pub fn duplicates(mut self, max: u8) -> Self {
        self.keys.duplicates = Some(max);
        self
    }
    /// Sets the maximum number of false messages that the Byzantine nodes send.
    pub fn lies(mut self, max: u8) -> Self {
        self.keys.lies = Some(max);
        self
    }
    /// Sets the Byzantine nodes. Default: `n1`.
    pub fn liars(mut self, nodes: &[&str]) -> Self {
        self.keys.liars = Some(nodes.iter().map(ToString::to_string).collect());
        self
    }
    /// Sets how many states your own invariants are checked on: the first `states` that the search reaches within each
    /// set of bounds.
    pub fn samples(mut self, states: u64) -> Self {
        self.keys.samples = Some(states);
        self
    }
    /// Makes each link deliver messages in order, as TCP does. The search then has far fewer states.
    pub fn ordered_links(mut self) -> Self {
        self.base.scenario.network.transport = Transport::Stream;
        self
    }
    /// Sets whether every message arrives before the next timeout. By default, it does if the protocol declares a
    /// maximum delay.
    pub fn timely(mut self, is_timely: bool) -> Self {
        self.keys.timely = Some(is_timely);
        self
    }
    /// Sets the nodes that can crash. Default: all.
    pub fn crashing(mut self, nodes: &[&str]) -> Self {
        self.keys.crashing = Some(nodes.iter().map(ToString::to_string).collect());
        self
    }
    /// Sets whether a node restarts after its crash. Default: yes.
    pub fn restarts(mut self, restarts: bool) -> Self {
        self.keys.restarts = Some(restarts);
        self
    }
    /// Sets whether the search also finds states from which a liveness promise cannot be kept. Default: no.
    pub fn dead_ends(mut self, finds: bool) -> Self {
        self.keys.dead_ends = Some(finds);
        self
    }
    /// Requires that some order of events makes a node report each of these events, such as `commits` or `leads @ n2`.
    pub fn reach(mut self, facts: &[&str]) -> Self {
        self.keys.reach = Some(facts.iter().map(ToString::to_string).collect());
        self
    }
    /// Sets the real time after which the search gives up. Default: a minute.
    pub fn max_time(self, time: Span) -> Self {
        Explore { time, ..self }
    }

    /// Runs the search, and prints what it has checked.
    ///
    /// # Panics
    ///
    /// If a promise was violated, and in the cases of [`find`](Self::find).
    #[track_caller]
    pub fn check(self) {
        if let Some(counterexample) = self.find() {
            panic!("\n{counterexample}");
        }
    }

    /// Runs the search, and returns the counterexample if a promise was violated.
    ///
    /// # Panics
    ///
    /// If the protocol cannot be explored with these settings, if the search reaches a limit, or if no promise could
    /// be checked.
    #[track_caller]
    pub fn find(self) -> Option<String> {
        match self.search() {
            Ok(counterexample) => counterexample,
            Err(why) => panic!("\n{why}"),
        }
    }

    /// Runs the search. Returns the report of a violation, or none if all holds. Any other verdict is an error.
    fn search(&self) -> Result<Option<String>, String> {
        let places = Places::new();
        let Explore { base, keys, time } = self;
        if let Ok(path) = std::env::var("SPLITBRAIN_REPLAY") {
            return Ok(base.known(&places).replay(Path::new(&path)).err());
        }

        let (text, scenario) = base.written()?;
        let subject = &scenario.subjects[0];
        let runner =
            Runner::new(base.catalogue, &subject.protocol, &scenario, subject, &base.bugs)?;

        // The search stops at the limit of time or of states.
        let begun = Instant::now();
        let mut stops = |stage: &Stage| {
            if Span::from(begun.elapsed()) > *time {
                Some(format!("the search reached its `max_time` of {time}"))
            } else if stage.states > MAX_STATES {
                Some("the search reached 50 million states, the maximum in a test".into())
            } else {
                None
            }
        };
        let (result, failure) =
            runner::explore::explore(&runner, Setup::new(&runner, keys, None)?, &text, &mut stops);

        let report =
            |counterexample: &str| reports::explored::text(&result, counterexample, Colour::Never);
        let Some(mut failure) = failure else {
            if result.verdict != Verdict::Holds {
                return Err(report(""));
            }
            println!("{}", report(""));
            return Ok(None);
        };

        // The next steps need the failure file.
        let file = write_alone(&mut failure, &places.failures, "splitbrain");
        let reporter = base.known(&places).reporter;
        let next_steps = file.map(|file| reporter.next_steps(&runner, &failure, &file));
        let counterexample = counterexample::for_file(
            &runner,
            &violation_of(&failure, 0),
            &counterexample::trace(&runner, &failure),
        );
        Ok(Some(report(&counterexample) + &next_steps.unwrap_or_default()))
    }
}

//! What a user implements.

use crate::{Io, SansIo};
use checkers::Model;
use harness::Description;
use harness::promise::CRASH_RECOVERY;
use sim_core::fault::FaultKind;
use sim_core::{Config, NodeId, Request, Safety, Span};
use std::fmt::Debug;

/// A node that contains a library: it passes events to the library, and does what the library asks for.
pub trait Library: Sized + 'static {
    /// What nodes send to each other.
    type Message: Debug;
    /// What [`Io::set_timer`] gives back later; `()` for none.
    type Timer: Debug;
    /// What a node writes to its disk; `()` for nothing.
    type Record: Debug;
    /// What clients ask: `Kv`, or `NoService` without clients.
    type Service: Model;
    /// The options of a scenario, or `NoOptions`.
    type Config: Config;
    /// The invariants that are checked at every step, as a tuple; `()` for none.
    type Safety: Safety<SansIo<Self>>;

    /// Copies a message: usually `Some(Clone::clone)`. With `None`, the network cannot duplicate messages.
    #[allow(clippy::type_complexity)] // an alias would hide it from users
    const COPY: Option<fn(&Self::Message) -> Self::Message>;
    /// What the library is, in one sentence.
    const ABOUT: &'static str = "a library without I/O";
    /// The kinds of fault that it must tolerate.
    const FAULTS: &'static [FaultKind] = CRASH_RECOVERY;
    /// The names of the kinds of message. Reports show them, and faults aim at them.
    const KINDS: &'static [&'static str] = &["message"];

    /// Starts the node, also after a crash, with the records that its disk has kept.
    fn boot(config: &Self::Config, disk: &[&Self::Record], io: &mut Io<'_, Self>) -> Self;

    /// Handles a message.
    fn on_message(&mut self, from: NodeId, message: Self::Message, io: &mut Io<'_, Self>);

    /// Handles a tick; see [`Io::tick_every`].
    fn on_tick(&mut self, _io: &mut Io<'_, Self>) {}

    /// Handles a timer that has expired.
    fn on_timer(&mut self, _timer: Self::Timer, _io: &mut Io<'_, Self>) {}

    /// Handles a request of a client. The same request can arrive again, also at other nodes.
    fn on_request(&mut self, _request: &Request<Self::Service>, _io: &mut Io<'_, Self>) {}

    /// Runs after the start and after each event: the place to store and send the output of the library.
    fn drive(&mut self, _io: &mut Io<'_, Self>) {}

    /// The index of a message's kind in [`KINDS`](Library::KINDS).
    fn kind(_message: &Self::Message) -> usize {
        0
    }

    /// The size of a message in bytes.
    fn size(_message: &Self::Message) -> u32 {
        64
    }

    /// Whether a message belongs to an election. Reports count these messages.
    fn elects(_message: &Self::Message) -> bool {
        false
    }

    /// A message for people. It is used only with [`COPY`](Library::COPY); other messages are shown with `Debug`.
    fn show(message: &Self::Message) -> String {
        format!("{message:?}")
    }

    /// The important part of the state, on one line, for traces. It must not create a `HashMap` or `HashSet`.
    fn state_summary(&self) -> String {
        String::new()
    }

    /// Adds to the usual description: deadlines, the recovery time, planted bugs. The usual one promises a correct
    /// history, recovery within 10 s, the invariants and each deadline, all under [`FAULTS`](Library::FAULTS).
    fn describe<'a>(
        _config: &'a Self::Config,
        usual: Description<'a, SansIo<Self>>,
    ) -> Description<'a, SansIo<Self>> {
        usual
    }
}

/// No library ticks faster, and a tick without a pause would stop the time.
pub(crate) const SHORTEST_TICK: Span = Span::micros(1);

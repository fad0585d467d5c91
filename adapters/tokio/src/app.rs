//! What a user implements.

use crate::{Client, Message, Node, Tokio, served};
use checkers::Model;
use harness::{BugAbout, Description, Promise};
use sim_core::fault::FaultKind;
use sim_core::files::DiskRules;
use sim_core::{Config, NodeId, Safety, Span};
use std::any::TypeId;
use std::borrow::Cow;
use std::ops::RangeInclusive;
use std::pin::Pin;
use std::task::{Context, Poll};

/// A result with any error, so that `?` works on everything.
pub type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// [`CRASH_RECOVERY`](harness::promise::CRASH_RECOVERY) without a full disk, on which many services stop on purpose.
pub const DEFAULT_FAULTS: &[FaultKind] = &[
    FaultKind::Crash,
    FaultKind::TornCrash,
    FaultKind::Restart,
    FaultKind::Pause,
    FaultKind::SlowNode,
    FaultKind::Cut,
    FaultKind::OneWayCut,
    FaultKind::Loss,
    FaultKind::Delay,
    FaultKind::Duplicate,
    FaultKind::Reorder,
    FaultKind::Corrupt,
    FaultKind::SlowDisk,
    FaultKind::ClockJump,
    FaultKind::ClockDrift,
];

/// A service that is written for tokio. The three types and [`node`](App::node) are required.
pub trait App: Sized + 'static {
    /// What clients ask, and what correct replies are. Usually `Kv`.
    type Service: Model;
    /// The options of a scenario, or `NoOptions`.
    type Config: Config;
    /// The invariants that are checked at every step, as a tuple; `()` for none.
    type Safety: Safety<Tokio<Self>>;

    /// What the service is, in one sentence.
    const ABOUT: &'static str = "a service on tokio";
    /// The minimum and maximum number of nodes.
    const NODES: RangeInclusive<u32> = 1..=1_000;
    /// The kinds of fault that it must tolerate.
    const FAULTS: &'static [FaultKind] = DEFAULT_FAULTS;
    /// What the file system of a node guarantees.
    const DISK: DiskRules = DiskRules::Posix;
    /// The maximum time, after all faults have healed, until it answers again. Random faults last up to this time.
    const RECOVERY: Span = Span::secs(10);
    /// Whether it recognises a repeated request by its id. Clients then repeat a write until it is answered.
    /// Otherwise each write is attempted at most once, and its result is unknown after a timeout.
    const DEDUPLICATES: bool = false;
    /// Whether it executes changes of membership. Its nodes then call [`claim_members`](crate::claim_members) and
    /// [`claim_quorums`](crate::claim_quorums).
    const CHANGES_MEMBERS: bool = false;

    /// The `main` function of a node. It starts again after each crash.
    ///
    /// An error fails the run. After `Ok`, the tasks that it has spawned continue.
    fn node(node: Node<Self>) -> impl Future<Output = Result> + 'static;

    /// The `main` function of a client: it sets up the service's client library, and calls [`Client::run`].
    ///
    /// Without it, requests arrive at [`Node::request`].
    fn client(_client: Client<Self>) -> impl Future<Output = Result> + 'static {
        BuiltIn
    }

    /// Further host names of a node, such as `db`. If several nodes have one name, it resolves to all of them.
    fn host_names(_node: NodeId) -> Vec<String> {
        Vec::new()
    }

    /// The kind of a message, such as `vote`. Reports show it, and faults can select it. By default, HTTP/1 messages
    /// have their method or their status.
    fn kind(message: Message<'_>) -> Option<Cow<'static, str>> {
        message.http_kind()
    }

    /// The content of a message, for people.
    fn show(message: Message<'_>) -> String {
        message.to_string()
    }

    /// By default: a correct history, recovery, and the properties of [`Safety`](App::Safety), all under
    /// [`FAULTS`](App::FAULTS).
    fn promises(_config: &Self::Config) -> Vec<Promise> {
        let mut all =
            linked::usual_promises::<Self::Service>(Self::Safety::properties(), Self::FAULTS);
        let served = has_client::<Self>().then_some((served::SERVED.name, served::SERVED.sentence));
        all.extend(Promise::all_under(Self::FAULTS, served));
        all
    }

    /// Adds to the description that follows from the other items, for example a
    /// [`deadline`](Description::deadline) on values that nodes [`publish`](crate::publish). Each deadline is promised
    /// under [`FAULTS`](App::FAULTS).
    fn describe<'a>(
        _config: &'a Self::Config,
        usual: Description<'a, Tokio<Self>>,
    ) -> Description<'a, Tokio<Self>> {
        usual
    }

    /// The bugs that can be planted.
    fn bugs() -> Vec<BugAbout> {
        Vec::new()
    }

    /// Plants a bug. Returns false if there is no such bug.
    fn plant(_config: &mut Self::Config, _bug: &str) -> bool {
        false
    }
}

/// What the default of [`App::client`] returns.
struct BuiltIn;

impl Future for BuiltIn {
    type Output = Result;
    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Result> {
        Poll::Ready(Ok(()))
    }
}

/// Whether an app has its own [`App::client`]. A separate switch could be forgotten.
pub(crate) fn has_client<A: App>() -> bool {
    fn result_of<T, R: 'static>(_: fn(T) -> R) -> TypeId {
        TypeId::of::<R>()
    }
    result_of(A::client) != TypeId::of::<BuiltIn>()
}

//! Foreign code: programs that were not written for the simulator. An adapter runs them inside a [`Process`].
//!
//! Such code needs more of an operating system than a state machine does: [files](crate::files), connections that
//! are reset when it is killed, and a log. The adapter implements [`Foreign`], and sets [`Process::FOREIGN`]. For all
//! other protocols, nothing of this is compiled.
//!
//! In foreign code, an fsync covers one file, and holds back no messages. Guard all support for it with `if const {
//! is_foreign::<P>() }`.

#[doc(hidden)]
pub mod guest;
#[doc(hidden)]
pub mod requests;

use crate::context::Context;
use crate::drive::replay::text_hash;
use crate::files::Change;
pub use crate::network::delay::Delays;
use crate::process::{NodeId, Process};
use crate::service::Request;
use crate::time::Time;
use crate::trace::variant_name::VariantName;
use serde::{Serialize, Serializer};
use std::borrow::Cow;
use std::cell::{RefCell, RefMut};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

/// A process that runs foreign code.
pub trait Foreign: Process {
    /// Whether clients run on the machines of the nodes: their messages bypass the network, and no fault affects them.
    const LOCAL_CLIENTS: bool = false;

    /// Whether a trace gets the kinds and texts of messages only after the run. Code of users writes them, and each
    /// hash map that it creates changes the order of the later ones in the nodes.
    const DESCRIBES_LATER: bool = false;

    /// Whether [`Process::state_summary`] and the timers mean something to people.
    const SHOWS_STATE: bool = false;

    /// With local clients: when a message arrives that bypasses the network. `own` is the message if a node sends it to
    /// itself; otherwise it is from or to a client.
    fn local_arrival(_from: NodeId, _own: Option<&Self::Message>, leaves: Time) -> Time {
        leaves
    }

    /// Whether a planned fault is left out, because the cluster is still starting.
    fn is_too_early(_fault: &crate::fault::PlannedFault) -> bool {
        false
    }

    /// Sees each start and end of a fault. The timer then expires at once at the nodes that it hits.
    fn on_fault(_step: &crate::FaultStep<'_>) -> Option<Self::Timer> {
        None
    }

    /// Whether a log line is the event `logs PATTERN` of the fault with this index in the plan.
    fn is_awaited(_fault: u32, _line: &str) -> bool {
        false
    }

    /// Whether the last step has ended at a crash point for the fault with this index in the plan.
    fn is_at_crash_point(_fault: u32) -> bool {
        false
    }

    /// After a step: until when a test has asked for a time without faults.
    fn take_quiet_period() -> Option<Time> {
        None
    }

    /// Before each event, with its time. It may only read the nodes.
    fn before_time(_nodes: &crate::Nodes<Self>, _next: Time) {}

    /// The last node, if it only runs tests. A fault hits it only by its name.
    fn tester() -> Option<NodeId> {
        None
    }

    /// Another seed for links and disks from now on, if it has just changed. Runs can then share their start.
    fn take_seed() -> Option<u64> {
        None
    }

    /// A node that must look at files which it shares with another one, and the timer that lets it do so.
    fn take_woken() -> Option<(NodeId, Self::Timer)> {
        None
    }

    /// Whether the libraries of clients can be killed and started again.
    const LIBRARIES_CRASH: bool = false;

    /// The kind of a message, if it is known only at run time. None: [`Process::kind`] decides.
    fn kind_name(message: &Self::Message) -> Option<Cow<'static, str>>;

    /// A message as text for people.
    fn show(message: &Self::Message) -> String;

    /// Handles the end of a [sync](crate::files::FileSystem::sync).
    fn on_synced(&mut self, sync: u64, ctx: &mut Context<Self>);

    /// The messages that the operating system sends when it kills the process, such as resets. A crash that keeps
    /// all writes is a kill. After any other crash, the machine is silent.
    fn on_kill(&mut self) -> Vec<(NodeId, Self::Message)> {
        Vec::new()
    }

    /// Called when a pause starts. The process gets no event until the pause has ended.
    fn on_pause(&mut self) {}

    /// The operating system's answer to a message for a process that it has killed.
    fn reject(_message: &Self::Message) -> Option<Self::Message> {
        None
    }

    /// Starts the client library on a client's machine. It exchanges messages with the nodes and has timers, but no
    /// disk. None: clients send their requests directly to the nodes.
    fn boot_library(_config: &Self::Config, _ctx: &mut Context<Self>) -> Option<Self> {
        None
    }

    /// Handles a request that the library's client wants the node `to` to execute. The library answers it like a
    /// node.
    fn on_call(&mut self, _to: NodeId, _request: &Request<Self::Service>, _: &mut Context<Self>) {}
}

/// The methods of [`Foreign`], in a form that the world can call for any [`Process`].
#[allow(clippy::type_complexity)] // the signatures of the trait
pub struct Hooks<P: Process> {
    pub(crate) kind_name: fn(&P::Message) -> Option<Cow<'static, str>>,
    pub(crate) show: fn(&P::Message) -> String,
    pub(crate) on_synced: fn(&mut P, u64, &mut Context<P>),
    pub(crate) on_kill: fn(&mut P) -> Vec<(NodeId, P::Message)>,
    pub(crate) on_pause: fn(&mut P),
    pub(crate) local_clients: bool,
    pub(crate) is_too_early: fn(&crate::fault::PlannedFault) -> bool,
    pub(crate) on_fault: fn(&crate::FaultStep<'_>) -> Option<P::Timer>,
    pub(crate) is_awaited: fn(u32, &str) -> bool,
    pub(crate) is_at_crash_point: fn(u32) -> bool,
    pub(crate) before_time: fn(&crate::Nodes<P>, Time),
    pub(crate) tester: fn() -> Option<NodeId>,
    pub(crate) take_quiet_period: fn() -> Option<Time>,
    pub(crate) take_seed: fn() -> Option<u64>,
    pub(crate) take_woken: fn() -> Option<(NodeId, P::Timer)>,
    pub(crate) libraries_crash: bool,
    describes_later: bool,
    shows_state: bool,
    pub(crate) local_arrival: fn(NodeId, Option<&P::Message>, Time) -> Time,
    pub(crate) reject: fn(&P::Message) -> Option<P::Message>,
    pub(crate) boot_library: fn(&P::Config, &mut Context<P>) -> Option<P>,
    pub(crate) on_call: fn(&mut P, NodeId, &Request<P::Service>, &mut Context<P>),
}

impl<P: Foreign> Hooks<P> {
    /// The value for [`Process::FOREIGN`].
    pub const ALL: Option<Hooks<P>> = Some(Hooks {
        kind_name: P::kind_name,
        show: P::show,
        on_synced: P::on_synced,
        on_kill: P::on_kill,
        on_pause: P::on_pause,
        is_too_early: P::is_too_early,
        on_fault: P::on_fault,
        is_awaited: P::is_awaited,
        is_at_crash_point: P::is_at_crash_point,
        before_time: P::before_time,
        tester: P::tester,
        take_seed: P::take_seed,
        take_quiet_period: P::take_quiet_period,
        take_woken: P::take_woken,
        libraries_crash: P::LIBRARIES_CRASH,
        local_clients: P::LOCAL_CLIENTS,
        describes_later: P::DESCRIBES_LATER,
        shows_state: P::SHOWS_STATE,
        local_arrival: P::local_arrival,
        reject: P::reject,
        boot_library: P::boot_library,
        on_call: P::on_call,
    });
}

/// Why the fault `twins` is refused.
pub const NO_TWINS: &str = "a running program cannot be copied";

/// Whether a process runs foreign code. Write `if const { is_foreign::<P>() }`, so that other protocols get no code.
pub const fn is_foreign<P: Process>() -> bool {
    P::FOREIGN.is_some()
}

/// See [`Foreign::DESCRIBES_LATER`].
pub const fn describes_later<P: Process>() -> bool {
    matches!(P::FOREIGN, Some(Hooks { describes_later: true, .. }))
}

/// See [`Foreign::SHOWS_STATE`].
pub(crate) const fn hides_state<P: Process>() -> bool {
    matches!(P::FOREIGN, Some(Hooks { shows_state: false, .. }))
}

/// Whether a message between these two bypasses the network; see [`Foreign::LOCAL_CLIENTS`].
#[inline(always)]
pub(crate) fn is_local<P: Process>(from: NodeId, to: NodeId) -> bool {
    let has_local_clients = const { matches!(P::FOREIGN, Some(Hooks { local_clients: true, .. })) };
    has_local_clients && (from.is_client() || to.is_client() || from == to)
}

pub(crate) fn hooks<P: Process>() -> Hooks<P> {
    P::FOREIGN.expect("only called for foreign code")
}

/// The number of a message's kind, by which faults select messages.
#[inline(always)]
pub(crate) fn kind_of<P: Process>(message: &P::Message) -> usize {
    if const { is_foreign::<P>() }
        && let Some(name) = (hooks::<P>().kind_name)(message)
    {
        return KindNames::of::<P>().number(&name).unwrap_or_default();
    }
    if const { has_variant_kinds::<P>() }
        && let Some(name) = VariantName::of(message)
    {
        return undeclared_number(name.as_str());
    }
    P::kind(message)
}

/// Whether the kinds of message are the variants of their type, because the protocol declares none.
pub(crate) const fn has_variant_kinds<P: Process>() -> bool {
    !is_foreign::<P>() && matches!(P::KINDS, [only] if matches!(only.as_bytes(), b"message"))
}

/// The number of the kind `message` among variants, which stands for all of them.
pub(crate) const ANY_KIND: usize = usize::MAX;

/// Whether a message of this kind is of the kind that a fault names.
#[inline(always)]
pub(crate) fn is_kind(wanted: usize, kind: usize) -> bool {
    wanted == kind || wanted == ANY_KIND
}

/// A kind that is not declared has its hash as its number, so that no table must grow during a run.
fn undeclared_number(name: &str) -> usize {
    (text_hash(name) as u32 | 1 << 31) as usize
}

/// The kinds of message of a protocol.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KindNames {
    declared: &'static [&'static str],
    /// For foreign code, any other name can be a kind, too.
    is_foreign: bool,
    are_variants: bool,
}

impl KindNames {
    pub(crate) const fn of<P: Process>() -> KindNames {
        KindNames {
            declared: P::KINDS,
            is_foreign: is_foreign::<P>(),
            are_variants: has_variant_kinds::<P>(),
        }
    }

    #[cfg(test)]
    pub fn named(declared: &'static [&'static str]) -> KindNames {
        KindNames { declared, is_foreign: false, are_variants: false }
    }

    pub(crate) fn is_foreign(self) -> bool {
        self.is_foreign
    }

    pub(crate) fn number(self, name: &str) -> Option<usize> {
        if self.are_variants {
            return Some(if name == "message" { ANY_KIND } else { undeclared_number(name) });
        }
        let declared = self.declared.iter().position(|kind| *kind == name);
        declared.or_else(|| self.is_foreign.then(|| undeclared_number(name)))
    }
}

/// An effect that only foreign code has.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ForeignEffect {
    /// It changed its files. The world adds these effects before all others of the step.
    File(Change),
    /// It wrote a line to its log. This is not part of the digest.
    Log(String),
    /// It cannot continue, for this reason. The run ends after this step.
    Abort(String),
}

/// The payload of the unwinding with which [`ForeignEffect::Abort`] ends a run: the reason, as a sentence.
#[derive(Debug)]
pub struct Aborted(pub String);

/// Makes state that cannot be copied, compared or hashed [`Data`](crate::Data). A clone is the same process, not a
/// copy. Therefore the fault `twins` is refused, and clones of a world are not independent.
pub struct Shared<T>(Rc<RefCell<T>>);

impl<T> Shared<T> {
    /// Wraps the state.
    pub fn new(state: T) -> Shared<T> {
        Shared(Rc::new(RefCell::new(state)))
    }

    /// The state, for one step.
    pub fn get(&self) -> RefMut<'_, T> {
        self.0.borrow_mut()
    }
}

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Shared(self.0.clone())
    }
}
impl<T> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}
impl<T> Eq for Shared<T> {}
impl<T> Hash for Shared<T> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
impl<T> fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("foreign code")
    }
}
impl<T> Serialize for Shared<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_unit()
    }
}

/// Why a fault has no effect that [`Foreign::is_too_early`] leaves out.
pub const TOO_EARLY: &str = "the cluster had not served yet";

/// The name of the one random fault that may hit the start of servers.
pub const DURING_START: &str = "first-start";

/// The event of [`Foreign::is_at_crash_point`]. A part of the name of a point can follow it.
pub const CRASH_POINT: &str = "crash-point";

/// The event that a real server sends anything.
pub const SENDS_DATA: &str = "sends data";

/// The words for writes in requests. The short name of a crash point has the first one that its request contains.
pub const WRITES: &[&str] = &["INSERT", "UPDATE", "DELETE", "EXEC", "POST", "PUT", "PATCH"];

//! The parts of a [`Process`] that most protocols do not need. They are constants, so they cost nothing at run time.

use super::{NodeId, Op, Process};
use crate::seal::ByzantineNode;
use crate::time::Span;
use crate::trace::{Label, LogEntry, Variable};
use crate::{NodeSet, Purpose, Service, Status, Wording};

/// The messages that a Byzantine node sends to a node instead of a message: none, the message itself, or others in the
/// node's own name. The first argument is the name of the lie. None if this lie does not apply to the message.
type Lie<M> = fn(&str, &M, NodeId, &mut ByzantineNode<'_>) -> Option<Vec<M>>;
/// Like [`Lie`], but it also gets an earlier message of the same kind that a Byzantine node sent.
type MixedLie<M> = fn(&str, &M, &M, NodeId, &mut ByzantineNode<'_>) -> Option<Vec<M>>;
type Rival<P> = fn(&P, &<P as Process>::Message) -> Option<<P as Process>::Message>;
type ElectionTimer<P> = fn(&P) -> Option<(<P as Process>::Timer, Span)>;
type Resets<P> = fn(&P) -> Vec<(NodeId, <P as Process>::Message)>;

/// What Byzantine nodes of a protocol can do, for [`Process::BYZANTINE`]. Without it, they can still be silent, late or
/// repeat old messages.
pub struct Byzantine<P: Process> {
    pub(crate) lies: &'static [(&'static str, &'static str)],
    pub(crate) lie: Lie<P::Message>,
    pub(crate) mixed_lies: usize,
    pub(crate) mixed_lie: MixedLie<P::Message>,
    pub(crate) rival: Option<Rival<P>>,
    pub(crate) signed_requests: bool,
    pub(crate) disk_loss_is_byzantine: bool,
}

impl<P: Process> Byzantine<P> {
    /// Byzantine nodes make up no messages.
    pub const DEFAULT: Self = Byzantine {
        lies: &[],
        lie: |_, _, _, _| None,
        mixed_lies: 0,
        mixed_lie: |_, _, _, _, _| None,
        rival: None,
        signed_requests: false,
        disk_loss_is_byzantine: false,
    };

    /// The false messages that a Byzantine node can send, each with a name and a description.
    ///
    /// `lie` gets such a name, the normal message and its receiver. It returns what the node sends instead: nothing,
    /// the message itself, or other messages in the node's own name. None: this lie does not apply to the message.
    pub const fn lies(
        self,
        lies: &'static [(&'static str, &'static str)],
        lie: Lie<P::Message>,
    ) -> Self {
        Byzantine { lies, lie, ..self }
    }

    /// The last `count` [lies](Self::lies) combine a message with an earlier one of the same kind that a Byzantine node
    /// sent. `lie` gets both. The fault `forge` uses these lies only if it names them.
    pub const fn mixed_lies(self, count: usize, lie: MixedLie<P::Message>) -> Self {
        Byzantine { mixed_lies: count, mixed_lie: lie, ..self }
    }

    /// A valid message that contradicts the one that a node sends. The fault `equivocate` gives each of the two to a
    /// part of the other nodes. For a message without a rival, it uses one of the [lies](Self::lies).
    #[doc(hidden)]
    pub const fn rival(self, rival: Rival<P>) -> Self {
        Byzantine { rival: Some(rival), ..self }
    }

    /// Clients sign their requests, so that a node can show them to others; see
    /// [`Context::request_seal`](crate::Context::request_seal).
    pub const fn signed_requests(self) -> Self {
        Byzantine { signed_requests: true, ..self }
    }

    /// A node whose disk loses synced data counts as Byzantine from then on, because it sends messages that it would
    /// not send if it remembered everything. The protocol tolerates both kinds of node up to one total number.
    pub const fn disk_loss_is_byzantine(self) -> Self {
        Byzantine { disk_loss_is_byzantine: true, ..self }
    }

    /// Whether the protocol can build a rival of a message.
    pub const fn has_rivals(&self) -> bool {
        self.rival.is_some()
    }

    /// The name and the description of each lie.
    pub const fn declared_lies(&self) -> &'static [(&'static str, &'static str)] {
        self.lies
    }
}

type Reason<P> =
    fn(&P, NodeId, &<P as Process>::Message, &Sent<'_, <P as Process>::Message>) -> Option<String>;
/// Whether a step sends such a message.
type Sent<'a, M> = dyn Fn(&dyn Fn(&M) -> bool) -> bool + 'a;

/// The end of a node's log.
type LogEnd<P> = fn(&P) -> Vec<LogEntry>;

/// The words in which counterexamples describe a protocol. What its nodes do, it says with
/// [`narrate`](crate::narrate).
pub struct Phrases<P: Process> {
    /// What a message says beside its kind, in a few words: `yes`.
    pub message: fn(&P::Message) -> String,
    /// What it means that a timer expires: `hears from no leader`. Empty if the node's actions say enough.
    pub timer: fn(P::Timer) -> &'static str,
    /// The name of a record: `the vote for n2 in term 3`.
    pub record: fn(&P::Record) -> String,
    /// The part of the state that a textbook would show.
    pub variables: fn(&P) -> Vec<Variable>,
}

/// What reports and the live page show of a process, for [`Process::REPORTING`].
pub struct Reporting<P: Process> {
    pub(crate) status: fn(&P) -> Option<Status>,
    pub(crate) revision: fn(&P) -> Option<u64>,
    pub(crate) elects: fn(&P::Message) -> bool,
    #[doc(hidden)]
    pub wording: Wording,
    pub(crate) voters: fn(&P, u64) -> Option<NodeSet>,
    pub(crate) purpose: fn(&P::Message) -> Purpose,
    pub(crate) reason: Reason<P>,
    pub(crate) name: fn(&P) -> Option<String>,
    pub(crate) steps: Option<fn(&P) -> &'static [&'static str]>,
    pub(crate) answers: Option<fn(&P::Record) -> bool>,
    pub(crate) successor: fn(&P) -> Option<NodeId>,
    pub(crate) log: Option<(&'static str, LogEnd<P>)>,
    pub(crate) label: Option<fn(&P) -> Label>,
    pub(crate) phrases: Option<Phrases<P>>,
}

impl<P: Process> Reporting<P> {
    /// They show only [`Process::state_summary`].
    pub const DEFAULT: Self = Reporting {
        status: |_| None,
        revision: |_| None,
        elects: |_| false,
        wording: Wording::DEFAULT,
        voters: |_, _| None,
        purpose: |_| Purpose::Inherited,
        reason: |_, _, _, _| None,
        name: |_| None,
        successor: |_| None,
        steps: None,
        answers: None,
        log: None,
        label: None,
        phrases: None,
    };

    /// The protocol's words for its roles and rounds.
    pub const fn wording(self, wording: Wording) -> Self {
        Reporting { wording, ..self }
    }

    /// The nodes whose votes made this one the leader of an epoch. Without this, counterexamples name no voters.
    pub const fn voters(self, voters: fn(&P, u64) -> Option<NodeSet>) -> Self {
        Reporting { voters, ..self }
    }

    /// The state as keys and values, for the live page. With None, it shows the summary of the state.
    pub const fn status(self, status: fn(&P) -> Option<Status>) -> Self {
        Reporting { status, ..self }
    }

    /// A number that changes whenever the summary or the status does. A trace then writes them only after such steps,
    /// and need not compare their texts.
    pub const fn revision(self, revision: fn(&P) -> Option<u64>) -> Self {
        Reporting { revision, ..self }
    }

    /// Whether a message helps to find or announce a leader. Reports count these messages as the cost of elections.
    pub const fn election_messages(self, elects: fn(&P::Message) -> bool) -> Self {
        Reporting { elects, ..self }
    }

    /// What a message is for. Without this, it belongs to whatever made its node send it. Declare it for messages that
    /// carry several requests, or that wait for other events.
    pub const fn purpose(self, purpose: fn(&P::Message) -> Purpose) -> Self {
        Reporting { purpose, ..self }
    }

    /// What a node is called after its job, such as `payment`. Diagrams show it.
    pub const fn name(self, name: fn(&P) -> Option<String>) -> Self {
        Reporting { name, ..self }
    }

    /// The next node on a ring. Pages then draw the ring.
    pub const fn successor(self, successor: fn(&P) -> Option<NodeId>) -> Self {
        Reporting { successor, ..self }
    }

    /// Whether this is one of the [election messages](Self::election_messages). A protocol that contains another one
    /// asks it so.
    pub fn is_election(&self, message: &P::Message) -> bool {
        (self.elects)(message)
    }
}

#[doc(hidden)]
impl<P: Process> Reporting<P> {
    /// Why a node has reacted to a message as it did, for diagrams: `refuses its vote: it has voted for n2`. It gets
    /// the node after the step, the sender, the message, and a test for the messages that the node sends.
    pub const fn reason(self, reason: Reason<P>) -> Self {
        Reporting { reason, ..self }
    }

    /// The names of a transaction's steps, if they depend on the options.
    pub const fn steps(self, steps: fn(&P) -> &'static [&'static str]) -> Self {
        Reporting { steps: Some(steps), ..self }
    }

    /// Whether a record only keeps the answer to a client. The costs of a small run list its sync apart.
    pub const fn answers(self, is_answer: fn(&P::Record) -> bool) -> Self {
        Reporting { answers: Some(is_answer), ..self }
    }

    /// The last [`LogEntry::KEPT`] entries of a node's log, and what their labels are. Without this, the page of a
    /// failure shows the values that each node has decided.
    pub const fn log(self, label: &'static str, entries: LogEnd<P>) -> Self {
        Reporting { log: Some((label, entries)), ..self }
    }

    /// The few words beside a node on the live page, such as `in doubt`. Without this, it shows the node's role.
    pub const fn label(self, label: fn(&P) -> Label) -> Self {
        Reporting { label: Some(label), ..self }
    }

    /// The words for its messages, timers, records and state. Without them, counterexamples quote their `Debug` text.
    pub const fn phrases(self, phrases: Phrases<P>) -> Self {
        Reporting { phrases: Some(phrases), ..self }
    }
}

/// What only some processes can do, for [`Process::ABILITIES`].
pub struct Abilities<P: Process> {
    pub(crate) changes_members: bool,
    pub(crate) hands_over: bool,
    pub(crate) has_resets: Option<fn(&P::Config) -> bool>,
    pub(crate) resets: Resets<P>,
    pub(crate) can_lead: fn(&P) -> bool,
    pub(crate) goes_ahead_of_disk: fn(&P, &P::Message) -> bool,
    pub(crate) syncs_in_background: fn(&P, &P::Message) -> Option<Span>,
    pub(crate) cuts_power: fn(&P::Message) -> Option<Span>,
    #[doc(hidden)]
    pub election_timer: Option<ElectionTimer<P>>,
}

impl<P: Process> Abilities<P> {
    /// None of them.
    pub const DEFAULT: Self = Abilities {
        changes_members: false,
        hands_over: false,
        has_resets: None,
        resets: |_| Vec::new(),
        can_lead: |_| true,
        goes_ahead_of_disk: |_, _| false,
        syncs_in_background: |_, _| None,
        cuts_power: |_| None,
        election_timer: None,
    };

    /// The members of the cluster change as [`Service::members`](crate::Service::members) of an operation requests.
    /// Other protocols never receive such an operation.
    pub const fn changes_members(self) -> Self {
        Abilities { changes_members: true, ..self }
    }

    /// A leader hands over its leadership as [`Service::successor`](crate::Service::successor) of an operation
    /// requests. Other protocols never receive such an operation.
    pub const fn hands_over(self) -> Self {
        Abilities { hands_over: true, ..self }
    }

    /// For the fault `timeout`: the timer with which a node starts an election, and how long it must wait if another
    /// node shall start first. None if it cannot start one now. No promise may depend on when this timer expires.
    pub const fn election_timer(self, timer: ElectionTimer<P>) -> Self {
        Abilities { election_timer: Some(timer), ..self }
    }

    /// Clients reach the process over connections. The function says whether the machine of a killed process resets
    /// them.
    pub const fn has_connections(self, has_resets: fn(&P::Config) -> bool) -> Self {
        Abilities { has_resets: Some(has_resets), ..self }
    }

    /// The messages by which other nodes notice that the process is killed and its connections are reset.
    pub const fn resets(self, resets: Resets<P>) -> Self {
        Abilities { resets, ..self }
    }

    /// Whether a node can become the leader. If not, it is no follower for faults either.
    pub const fn can_lead(self, can_lead: fn(&P) -> bool) -> Self {
        Abilities { can_lead, ..self }
    }

    /// Whether a message may leave the node before earlier writes are on disk. All others wait for the last sync that
    /// the process requested before it sent them. Only messages that do not depend on these writes may go ahead.
    pub const fn goes_ahead_of_disk(self, goes_ahead: fn(&P, &P::Message) -> bool) -> Self {
        Abilities { goes_ahead_of_disk: goes_ahead, ..self }
    }

    /// If a node sends itself this message directly after a sync, only the message waits for that sync. If the sync
    /// takes longer than the returned time, all else waits too, so that a node with a hanging disk falls silent.
    pub const fn syncs_in_background(self, at_most: fn(&P, &P::Message) -> Option<Span>) -> Self {
        Abilities { syncs_in_background: at_most, ..self }
    }

    /// For a power switch: how long a message cuts the power of its one receiver. The receiver crashes when the message
    /// is sent, even if it is paused or cut off, and restarts after this time or when all faults heal.
    pub const fn cuts_power(self, cuts_power: fn(&P::Message) -> Option<Span>) -> Self {
        Abilities { cuts_power, ..self }
    }

    /// Whether the process can execute an operation, which may ask for other members or another leader.
    pub fn accepts(&self, op: &Op<P>) -> bool {
        (self.changes_members || P::Service::members(op).is_none())
            && (self.hands_over || P::Service::successor(op).is_none())
    }

    /// Whether it has declared [`changes_members`](Self::changes_members).
    pub const fn can_change_members(&self) -> bool {
        self.changes_members
    }
}

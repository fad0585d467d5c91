//! Messages and disk records.

use checkers::model::bank::{Bank, BankReply, Found, Step};
use common::session::Sessions;
use serde::Serialize;
use sim_core::{NodeId, Purpose, RequestId};

/// The identifier of a transaction: the number of the coordinator's start, and a count since then. A smaller
/// identifier means an older transaction.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize)]
pub struct Tx(pub u64);

impl Tx {
    /// The identifier for this start and this count.
    pub fn new(life: u32, number: u32) -> Tx {
        Tx(u64::from(life) << 32 | u64::from(number))
    }
}

/// A message between the coordinator and a participant, or between participants.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Message {
    /// To a participant: do this work and keep the locks.
    Work {
        /// The transaction.
        tx: Tx,
        /// All transactions before this one have ended at the coordinator.
        floor: Tx,
        /// The client's request. Only reports and checks use it.
        request: RequestId,
        /// The steps to run.
        steps: Vec<Step>,
    },
    /// To the coordinator: the work is done.
    Done {
        /// The transaction.
        tx: Tx,
        /// The number of the participant's start since which the work is valid.
        life: u32,
        /// What the steps found.
        found: Vec<Found>,
    },
    /// To the coordinator: the work has failed and will not be repeated.
    Failed {
        /// The transaction.
        tx: Tx,
    },
    /// To a participant: the transaction was aborted before PREPARE was sent.
    Rollback {
        /// The transaction.
        tx: Tx,
    },
    /// PREPARE: can you commit?
    Prepare {
        /// The transaction.
        tx: Tx,
        /// All transactions before this one have ended at the coordinator.
        floor: Tx,
        /// The number of the participant's start from its `Done` message.
        life: u32,
        /// The participants that have something to commit, including the receiver.
        peers: Vec<NodeId>,
    },
    /// VOTE.
    Vote {
        /// The transaction.
        tx: Tx,
        /// The vote.
        vote: Vote,
    },
    /// COMMIT or ABORT. Also the answer to an inquiry.
    Decision {
        /// The transaction.
        tx: Tx,
        /// Whether the transaction commits.
        commits: bool,
    },
    /// ACK: the outcome is on my disk.
    Ack {
        /// The transaction.
        tx: Tx,
    },
    /// To the coordinator: what is the outcome?
    Inquiry {
        /// The transaction.
        tx: Tx,
    },
    /// To another participant: do you know the outcome?
    PeerInquiry {
        /// The transaction.
        tx: Tx,
    },
    /// The answer to `PeerInquiry`.
    PeerAnswer {
        /// The transaction.
        tx: Tx,
        /// Whether the transaction commits; `None` if the sender is also in doubt or has forgotten the
        /// outcome.
        commits: Option<bool>,
    },
}

/// A participant's vote.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Vote {
    /// It will commit if the coordinator decides so, even after a crash.
    Yes,
    /// It has aborted.
    No {
        /// Whether the reason is an account with too little money.
        declined: bool,
    },
    /// It has only read data, so the outcome does not matter to it.
    ReadOnly,
}

impl Message {
    /// What it is for, in the costs of a small run.
    pub(super) fn purpose(&self) -> Purpose {
        let (Message::Work { tx, .. }
        | Message::Done { tx, .. }
        | Message::Failed { tx }
        | Message::Rollback { tx }
        | Message::Prepare { tx, .. }
        | Message::Vote { tx, .. }
        | Message::Decision { tx, .. }
        | Message::Ack { tx }
        | Message::Inquiry { tx }
        | Message::PeerInquiry { tx }
        | Message::PeerAnswer { tx, .. }) = self;
        Purpose::Transaction(tx.0)
    }

    common::message_kinds! {
        Message::Work { .. } => "work",
        Message::Done { .. } => "done",
        Message::Failed { .. } => "failed",
        Message::Rollback { .. } => "rollback",
        Message::Prepare { .. } => "prepare",
        Message::Vote { .. } => "vote",
        Message::Decision { .. } => "decision",
        Message::Ack { .. } => "ack",
        Message::Inquiry { .. } => "inquiry",
        Message::PeerInquiry { .. } => "peer-inquiry",
        Message::PeerAnswer { .. } => "peer-answer",
    }

    /// Approximate size in bytes: a header and the content.
    pub fn size(&self) -> u32 {
        let found = |found: &Found| match found {
            Found::Balance(_) | Found::Task { .. } => 8,
            Found::List(list) => 8 * list.len() as u32,
        };
        32 + match self {
            Message::Work { steps, .. } => 16 * steps.len() as u32,
            Message::Done { found: all, .. } => all.iter().map(found).sum(),
            Message::Prepare { peers, .. } => 4 * peers.len() as u32,
            _ => 0,
        }
    }
}

/// A change of a transaction, as the new value of an item.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Write {
    /// The new balance of an account.
    Balance {
        /// The account.
        account: u32,
        /// The balance.
        balance: u64,
    },
    /// New values at the end of a list.
    Append {
        /// The list.
        key: u32,
        /// The new values.
        values: Vec<u64>,
    },
    /// The row of an order at a service.
    Row {
        /// The service.
        service: u32,
        /// The order.
        order: u64,
    },
}

/// The answer to a client's request. The request is not executed again.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Answered {
    /// The request.
    pub id: RequestId,
    /// The client has received the answers to all its requests below this number.
    pub oldest: u32,
    /// The answer.
    pub reply: BankReply,
}

/// A log record of the coordinator or a participant.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Record {
    /// The node has started.
    Boot {
        /// The number of this start, from 1.
        life: u32,
    },
    /// INITIATION, also called COLLECTING: the participants that will be asked to prepare (presumed commit).
    Initiation {
        /// The transaction.
        tx: Tx,
        /// The participants.
        sites: Vec<NodeId>,
    },
    /// COMMIT or ABORT, by the coordinator.
    Decision {
        /// The transaction.
        tx: Tx,
        /// Whether the transaction commits.
        commits: bool,
        /// The participants that receive the decision.
        sites: Vec<NodeId>,
        /// The answer to the client.
        answer: Answered,
    },
    /// END: no participant will ask for the outcome again.
    End {
        /// The transaction.
        tx: Tx,
    },
    /// The answer to a client, if no other record contains it.
    Answered(Answered),
    /// PREPARED: the changes to make if the transaction commits. Their items stay locked.
    Prepared {
        /// The transaction.
        tx: Tx,
        /// The participants that have something to commit, including this one. They may know the outcome.
        peers: Vec<NodeId>,
        /// The changes.
        writes: Vec<Write>,
    },
    /// COMMITTED or ABORTED, by a participant.
    Outcome {
        /// The transaction.
        tx: Tx,
        /// Whether the transaction has committed.
        commits: bool,
    },
    /// A coordinator's checkpoint, which replaces all earlier records.
    Coordinator(Box<CoordinatorCheckpoint>),
    /// A participant's checkpoint, which replaces all earlier records.
    Participant(Box<ParticipantCheckpoint>),
}

/// The content of a coordinator's log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct CoordinatorCheckpoint {
    /// The number of its last start.
    pub life: u32,
    /// Transactions without END: the decision, if there is one, and the participants that must receive it.
    pub open: Vec<(Tx, Option<bool>, Vec<NodeId>)>,
    /// The answers to clients.
    pub sessions: Sessions<BankReply>,
}

/// The content of a participant's log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct ParticipantCheckpoint {
    /// The number of its last start.
    pub life: u32,
    /// All transactions before this one have ended at the coordinator.
    pub floor: Tx,
    /// The committed data.
    pub bank: Bank,
    /// The transactions that are in doubt.
    pub in_doubt: Vec<(Tx, Vec<NodeId>, Vec<Write>)>,
    /// Outcomes that another participant may still ask for.
    pub outcomes: Vec<(Tx, bool)>,
}

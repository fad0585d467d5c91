//! Facts: events that processes report to observers. All protocols use the same ones, so that they can be compared.

use crate::id::NodeId;
use crate::id::RequestId;
use crate::time::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A fact, and the group of processes that it is about. Two processes on one node belong to two groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Claim {
    /// The group of processes; 0 unless several processes share their nodes.
    pub group: u16,
    /// The fact.
    pub fact: Fact,
}

/// An event that a process reports about itself when it happens.
///
/// `epoch` is the common word for a term, view or ballot, and `slot` for a position in a log. Values and states are
/// reported as hashes. They can be compared within one run only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Fact {
    /// It becomes a candidate for this epoch.
    Campaigns {
        /// The epoch.
        epoch: u64,
    },
    /// It becomes the leader of this epoch.
    Leads {
        /// The epoch.
        epoch: u64,
    },
    /// It is neither leader nor candidate any more.
    Follows {
        /// Its current epoch.
        epoch: u64,
    },
    /// It knows that the value of this slot is final, and has applied it.
    Decides {
        /// The slot.
        slot: u64,
        /// The epoch in which the value was proposed.
        epoch: u64,
        /// The hash of the value.
        value: u64,
        /// The hash of the state after the value was applied; 0 if it is not reported.
        state: u64,
    },
    /// It installed a complete state from another node, instead of deciding each slot up to this one.
    Installs {
        /// The last slot that the state includes.
        slot: u64,
        /// The hash of the state; 0 if it is not reported.
        state: u64,
    },
    /// It dropped its log from this slot on, because the leader's log was different.
    Truncates {
        /// The first slot that it dropped.
        slot: u64,
    },
    /// It replaced the slots up to this one by a snapshot.
    Compacts {
        /// The last slot that the snapshot includes.
        slot: u64,
    },
    /// It answered a read that has no slot of its own.
    Reads {
        /// How the read was served.
        by: ReadPath,
    },
    /// It may serve reads on its own, without asking other nodes, until this time of its clock.
    Leases {
        /// The end of the lease on the node's own monotonic clock, in nanoseconds.
        until: u64,
    },
    /// It received a request that it had executed before, and repeated the old answer.
    Deduplicates {
        /// The client's index.
        client: u32,
        /// The number of the client's request.
        number: u32,
    },
    /// It executed a client's request from the replicated log.
    Executes {
        /// The slot of the request.
        slot: u64,
        /// The client's index.
        client: u32,
        /// The number of the client's request.
        number: u32,
    },
    /// It transfers its leadership.
    Transfers {
        /// The epoch that it leads.
        epoch: u64,
        /// The index of the new leader.
        to: u32,
    },
    /// It knows that the cluster has other members from this slot on.
    Reconfigures {
        /// The slot.
        slot: u64,
        /// The number of members.
        members: u32,
    },
    /// It knows that the value of this slot is chosen, while the value of an earlier slot is not.
    Overtakes {
        /// The slot.
        slot: u64,
    },
    /// It becomes the coordinator of a transaction, or finds after a restart that it is.
    Begins {
        /// The transaction.
        transaction: u64,
    },
    /// It has nothing left to do for a transaction that it coordinated or took part in.
    Ends {
        /// The transaction.
        transaction: u64,
    },
    /// It votes on a transaction. A yes vote promises to do its part, even after a crash, if the others do theirs.
    /// A no vote means that it will not do its part any more.
    Votes {
        /// The transaction.
        transaction: u64,
        /// Whether it votes yes. It is then in doubt until it knows the outcome.
        yes: bool,
    },
    /// It knows the outcome of a transaction and has done its part.
    Concludes {
        /// The transaction.
        transaction: u64,
        /// Whether the transaction takes effect.
        commits: bool,
    },
    /// A transaction waits at this node for locks of other transactions.
    Waits {
        /// The transaction.
        transaction: u64,
    },
    /// A transaction has all the locks that it requested at this node, or has them again after a restart.
    Acquires {
        /// The transaction.
        transaction: u64,
    },
    /// It returned data that a transaction wrote, and does not know whether this transaction has ended.
    Shows {
        /// The transaction.
        transaction: u64,
    },
    /// It executed a step of a saga: a transaction that consists of local transactions.
    Does {
        /// The saga.
        transaction: u64,
        /// The number of the step, from 1.
        step: u32,
        /// The local transaction that executed it.
        local: u64,
    },
    /// It undid a step of a saga.
    Undoes {
        /// The saga.
        transaction: u64,
        /// The number of the step, from 1.
        step: u32,
        /// The local transaction that undid it.
        local: u64,
    },
    /// It has not executed a step of a saga, and never will.
    Declines {
        /// The saga.
        transaction: u64,
        /// The number of the step, from 1.
        step: u32,
        /// The local transaction that recorded this.
        local: u64,
    },
    /// It gave up reporting the result of a local transaction, until another node asks for it.
    DeadLetters {
        /// The saga.
        transaction: u64,
        /// The local transaction.
        local: u64,
    },
    /// A client was paid money from an account.
    Pays {
        /// The account.
        account: u64,
        /// The amount.
        amount: u64,
        /// The balance of the account at the start of the run.
        opening: u64,
    },
    /// A client believes that it holds a lock from now on.
    Enters {
        /// The lock.
        lock: u64,
        /// The fencing token that came with it.
        token: u64,
    },
    /// A client no longer believes that it holds a lock.
    Leaves {
        /// The lock.
        lock: u64,
        /// The fencing token that it had.
        token: u64,
    },
    /// A system outside the cluster accepted a write with this fencing token.
    Writes {
        /// The lock that protects the system.
        lock: u64,
        /// The fencing token.
        token: u64,
    },
    /// A system outside the cluster refused a write, because it had seen a newer fencing token.
    Rejects {
        /// The lock that protects the system.
        lock: u64,
        /// The fencing token.
        token: u64,
    },
    /// It has restarted from its own snapshot. For faults that wait for an event, this counts as `decides`.
    Recovers {
        /// The last slot that the snapshot includes.
        slot: u64,
        /// The hash of the state; 0 if it is not reported.
        state: u64,
    },
}

/// How a read was served. The cheapest way is last.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum ReadPath {
    /// Through the log, like a write.
    Log,
    /// By the leader, after a majority confirmed that it still leads.
    ReadIndex,
    /// By a follower, after it asked the leader for its read index.
    FollowerReadIndex,
    /// By the leader under its lease, without asking other nodes.
    Lease,
    /// By any node, from its own state only.
    Local,
}

impl Fact {
    /// The transaction that it is about, if any.
    #[doc(hidden)]
    pub fn transaction(&self) -> Option<u64> {
        match *self {
            Fact::Begins { transaction }
            | Fact::Ends { transaction }
            | Fact::Votes { transaction, .. }
            | Fact::Concludes { transaction, .. }
            | Fact::Does { transaction, .. }
            | Fact::Undoes { transaction, .. }
            | Fact::Declines { transaction, .. }
            | Fact::DeadLetters { transaction, .. } => Some(transaction),
            _ => None,
        }
    }

    /// The names of the facts that a fault can wait for.
    pub const EVENTS: [&'static str; 30] = [
        "campaigns",
        "leads",
        "follows",
        "commits",
        "installs",
        "truncates",
        "compacts",
        "reads",
        "leases",
        "deduplicates",
        "executes",
        "transfers",
        "pays",
        "reconfigures",
        "overtakes",
        "begins",
        "ends",
        "votes",
        "concludes",
        "waits",
        "acquires",
        "shows",
        "does",
        "undoes",
        "declines",
        "dead-letters",
        "enters",
        "leaves",
        "writes",
        "rejects",
    ];

    /// Its name in traces.
    #[doc(hidden)]
    pub fn name(&self) -> &'static str {
        match self {
            // Stored results number the events, so `EVENTS` cannot grow.
            Fact::Recovers { .. } => "recovers",
            _ => Fact::EVENTS[self.event()],
        }
    }

    /// The index of this fact in [`EVENTS`](Fact::EVENTS).
    #[inline]
    pub fn event(&self) -> usize {
        match self {
            // Roles.
            Fact::Campaigns { .. } => 0,
            Fact::Leads { .. } => 1,
            Fact::Follows { .. } => 2,

            // The log, and the requests of clients.
            Fact::Decides { .. } | Fact::Recovers { .. } => 3,
            Fact::Installs { .. } => 4,
            Fact::Truncates { .. } => 5,
            Fact::Compacts { .. } => 6,
            Fact::Reads { .. } => 7,
            Fact::Leases { .. } => 8,
            Fact::Deduplicates { .. } => 9,
            Fact::Executes { .. } => 10,
            Fact::Transfers { .. } => 11,
            Fact::Pays { .. } => 12,
            Fact::Reconfigures { .. } => 13,
            Fact::Overtakes { .. } => 14,

            // Transactions.
            Fact::Begins { .. } => 15,
            Fact::Ends { .. } => 16,
            Fact::Votes { .. } => 17,
            Fact::Concludes { .. } => 18,
            Fact::Waits { .. } => 19,
            Fact::Acquires { .. } => 20,
            Fact::Shows { .. } => 21,
            Fact::Does { .. } => 22,
            Fact::Undoes { .. } => 23,
            Fact::Declines { .. } => 24,
            Fact::DeadLetters { .. } => 25,

            // Locks.
            Fact::Enters { .. } => 26,
            Fact::Leaves { .. } => 27,
            Fact::Writes { .. } => 28,
            Fact::Rejects { .. } => 29,
        }
    }
}

/// Text for people. It omits the hashes, because they have no meaning outside one run.
impl fmt::Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let request = |client: u32, number| RequestId { client: NodeId::client(client), number };
        // The text is the name of the fact, followed by its details.
        f.write_str(self.name())?;
        match *self {
            // Roles and the log.
            Fact::Campaigns { epoch } | Fact::Leads { epoch } | Fact::Follows { epoch } => {
                write!(f, " in epoch {epoch}")
            }
            Fact::Decides { slot, epoch, .. } => write!(f, " slot {slot} of epoch {epoch}"),
            Fact::Installs { slot, .. } | Fact::Compacts { slot } | Fact::Recovers { slot, .. } => {
                write!(f, " up to slot {slot}")
            }
            Fact::Truncates { slot } => write!(f, " from slot {slot}"),
            Fact::Overtakes { slot } => write!(f, " the slots before {slot}"),

            // Reads and other requests of clients.
            Fact::Reads { by } => write!(f, " by {by:?}"),
            Fact::Leases { until } => write!(f, " until {}", Time(until)),
            Fact::Deduplicates { client, number } => write!(f, " {}", request(client, number)),
            Fact::Executes { slot, client, number } => {
                write!(f, " {} at slot {slot}", request(client, number))
            }

            Fact::Transfers { epoch, to } => write!(f, " epoch {epoch} to {}", NodeId(to)),
            Fact::Pays { account, amount, .. } => write!(f, " {amount} from {account}"),

            // Locks.
            Fact::Enters { lock, token } | Fact::Leaves { lock, token } => {
                write!(f, " lock {lock} with token {token}")
            }
            Fact::Writes { lock, token } | Fact::Rejects { lock, token } => {
                write!(f, " a write with token {token} of lock {lock}")
            }

            Fact::Reconfigures { slot, members } => {
                write!(f, " at slot {slot} to {members} members")
            }

            // Transactions.
            Fact::Begins { transaction }
            | Fact::Ends { transaction }
            | Fact::Waits { transaction }
            | Fact::Acquires { transaction }
            | Fact::Shows { transaction } => write!(f, " {}", Number(transaction)),
            Fact::Does { transaction, step, .. }
            | Fact::Undoes { transaction, step, .. }
            | Fact::Declines { transaction, step, .. } => {
                write!(f, " step {step} of {}", Number(transaction))
            }
            Fact::DeadLetters { transaction, local } => {
                write!(f, " {local} of {}", Number(transaction))
            }
            Fact::Votes { transaction, yes } => {
                write!(f, " {} on {}", if yes { "yes" } else { "no" }, Number(transaction))
            }
            Fact::Concludes { transaction, commits } => {
                write!(f, " {}: {}", Number(transaction), if commits { "commit" } else { "abort" })
            }
        }
    }
}

/// The number of a transaction as text for people. If a node restarts its numbers each time it starts, the upper
/// half contains the number of the start: `2.7` is transaction 7 after the second start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Number(pub u64);

impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.0 >> 32, self.0 & u64::from(u32::MAX)) {
            (0, number) => write!(f, "{number}"),
            (incarnation, number) => write!(f, "{incarnation}.{number}"),
        }
    }
}

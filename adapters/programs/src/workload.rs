//! Runs the workloads of Maelstrom: clients send requests, and checks judge the answers.
//!
//! | module | its job |
//! |---|---|
//! | `operations` `demands` | the workloads as plain data; what they demand |
//! | `run` `cluster` | what the clients of a run share; what they know of its nodes |
//! | `caller` `pace` | one client; when its operations start |
//! | `lock` `queue` | what the holder of a lock does; which jobs of a queue are missing |
//! | `recovery` `acknowledged` `refusal` | what clients do after the faults |
//! | `bank` `facts` | the final balances; what nodes state about leaders, decisions and transactions |
//! | `wire` `recorded` | operations as requests and replies; as events of a history |
//! | `check` `history` | what clients see; the verdict of the checkers of `splitbrain check` on it |
//! | `replicas` `survival` | whether an element of a set is lost; whether a write of a transaction is |
//! | `store_answers` | what the clients of `put` and `get` have learnt, and what they could not read |
//! | `served` `commits` `hardness` | availability; committed offsets; how hard the run was |

mod acknowledged;
mod bank;
mod caller;
mod check;
mod cluster;
mod commits;
mod demands;
pub(crate) mod facts;
mod hardness;
mod history;
mod lock;
pub(crate) mod operations;
mod pace;
mod queue;
mod recorded;
mod recovery;
mod refusal;
mod replicas;
pub(crate) mod run;
mod served;
mod store_answers;
mod survival;
mod wire;

pub(crate) use cluster::Cluster;
pub(crate) use demands::{
    Debt, MAX_NODES, NODES_RECOVER, READS_AT_THE_END, WRITES_AGAIN, doubts, refuses, with_workloads,
};
pub(crate) use operations::{FINAL_READS, Load, Op, Workload};
pub(crate) use wire::{check_reply, is_unnumbered};

use crate::json::Json;
use checkers::final_check::FinalCheck;
use checkers::model::{ClientCheck, ClientsOf, Judged, Model, ServicePromise};
use checkers::safety::locks::{FENCED, MUTUAL_EXCLUSION};
use serde::Serialize;
use sim_core::fault::FaultKind;
use sim_core::measure::{Better, OwnMeasure, Stake};
use sim_core::{Service, SettingWarning, Settings, own_measure};

const AVAILABLE: &str = "available";
const COMMITS: &str = "committed-offsets";
const EACH_KIND: &str = "each-kind-served";
const SAME_STEPS: &str = "same-steps";
const WELL_FORMED: &str = "well-formed";

/// The properties of histories, with the names that `splitbrain check` has for them.
const JUDGED: [(&str, &str); 16] = [
    ("same-value", "an echo returns what it was sent"),
    ("no-duplicates", "no two requests get the same id"),
    (
        "eventual",
        "reads show only updates that were made, and the final reads show all that succeeded",
    ),
    ("linearizable", "operations appear atomic, in an order that respects real time"),
    ("ordered-logs", "each offset has one message, and polls return all messages in order"),
    ("strict-serializable", "transactions appear atomic, in an order that respects real time"),
    (
        "strong-session-serializable",
        "some serial order of the transactions explains all reads, and keeps each client's order",
    ),
    ("serializable", "some serial order of the transactions explains all reads"),
    (
        "snapshot-isolation",
        "each transaction reads one snapshot, and concurrent ones do not write the same key",
    ),
    ("read-committed", "transactions read only committed data"),
    ("read-uncommitted", "the writes of different transactions are not interleaved"),
    (
        "strong-snapshot-isolation",
        "snapshot isolation in which each snapshot has all transactions that had ended before",
    ),
    (
        "strong-session-snapshot-isolation",
        "snapshot isolation in which each snapshot has the earlier transactions of its client",
    ),
    ("at-least-once", "each enqueued job is delivered, and no other job is"),
    ("exactly-once", "each enqueued job is delivered once, and no other job is"),
    (
        "constant-total",
        "each read of all balances has the right total, and no forbidden negative balance",
    ),
];

/// The promises about histories.
pub(crate) fn promises() -> impl Iterator<Item = (&'static str, &'static str)> {
    JUDGED.into_iter()
}

/// The operations of all workloads. Only a program executes them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Requests;

impl Service for Requests {
    type Op = Op;
    /// The body of a reply, and in the history the result in it.
    type Reply = Json;
    type Client = caller::Caller;

    fn apply(&mut self, _: &Op) -> Json {
        Json::default()
    }
    fn is_read(op: &Op) -> bool {
        op.is_read()
    }
    fn show_op(op: &Op) -> String {
        op.to_string()
    }
    fn show_reply(reply: &Json) -> String {
        if reply.0.is_empty() { "ok".into() } else { format!("{reply:?}") }
    }
    fn read_op(text: &str) -> Option<Op> {
        Op::read(text)
    }
}

impl Model for Requests {
    const FINAL_CHECK: Option<FinalCheck<Self>> =
        FinalCheck::new(checkers::balances::PROPERTIES, bank::judge);
    const JUDGED: Judged<Self> = Judged::ByLoad(&{
        let mut names = [""; JUDGED.len()];
        let mut index = 0;
        while index < names.len() {
            names[index] = JUDGED[index].0;
            index += 1;
        }
        names
    });

    fn promises() -> &'static [ServicePromise] {
        const fn always(property: &'static str, words: &'static str) -> ServicePromise {
            ServicePromise { property, except: &[], drift: None, words }
        }
        const {
            &[
                always(EACH_KIND, "each kind of request succeeds at least once"),
                always(WELL_FORMED, "each reply has the form that its request demands"),
                always(SAME_STEPS, "the reply to a transaction has the steps of its request"),
                always(COMMITS, "a consumer that resumes skips no message that was not committed"),
                always(AVAILABLE, "the required share of the operations succeeds"),
                ServicePromise {
                    except: &[FaultKind::Pause],
                    ..always(MUTUAL_EXCLUSION.name, MUTUAL_EXCLUSION.sentence)
                },
                always(
                    FENCED.name,
                    "no write of a lock holder is accepted after a write of a later holder",
                ),
            ]
        }
    }
    fn client_check() -> Option<Box<dyn ClientCheck<Self>>> {
        Some(Box::<check::Check>::default())
    }
    fn warnings(clients: &ClientsOf<Self>, _: &Settings) -> Vec<SettingWarning> {
        let workload = clients.load.workload;
        let unused = "this workload does not use it";
        Vec::from_iter(SettingWarning::all_ignored(&[
            (true, "clients.patience", "these clients give up after `timeout`"),
            (clients.interval.is_none(), "clients.bursts", "it needs `interval`"),
            (workload != Workload::Broadcast, "clients.topology", unused),
            (workload != Workload::Lock, "clients.hold", unused),
            (workload != Workload::Queue, "clients.delivery clients.acks", unused),
            (
                workload != Workload::Bank,
                "clients.accounts clients.balance clients.allow-negative",
                unused,
            ),
            (
                run::with(|run| run.cluster()).has_libraries(),
                "clients.delay",
                "these clients use the network",
            ),
            (!workload.has_keys(), "clients.key-count clients.max-writes-per-key", unused),
            (!workload.has_transactions(), "clients.consistency clients.max-txn-length", unused),
        ]))
    }
    fn own_measures() -> Vec<OwnMeasure> {
        vec![
            // These two show how hard the run was.
            own_measure!(
                "overlap",
                Ratio,
                "share of the operations that overlapped another one, until all faults healed"
            )
            .means(Stake::Neutral)
            .labelled("share of the operations that overlapped another"),
            own_measure!(
                "under-fault",
                Ratio,
                "share of the time in which a fault was active, until all faults healed"
            )
            .means(Stake::Neutral)
            .labelled("share of the time with an active fault"),

            // These show what the clients have got.
            own_measure!(
                "availability",
                Ratio,
                "share of the operations that succeeded, until all faults healed"
            )
            .means(Stake::Work)
            .follows(&["ok"])
            .labelled("share of the operations that succeeded")
            .asks("Which share of the operations succeeds?", Better::More),

            own_measure!(
                "lost-writes",
                Count,
                "acknowledged writes that were lost; for your own programs, those missing from the final reads of a \
                 set, a log or transactions"
            )
            .means(Stake::Loss)
            .worded("lose acknowledged writes")
            .forbidden_by("no-lost-write")
            .first()
            .labelled("acknowledged writes that were lost")
            .asks("How many acknowledged writes are lost?", Better::Less),

            own_measure!("unanswered", Count, "operations that timed out without a response")
                .means(Stake::Effort),

            // These show what the work has cost.
            own_measure!(
                "service-calls",
                Ratio,
                "requests to services such as lin-kv, per successful operation"
            )
            .means(Stake::Cost)
            .labelled("requests to services, per operation"),

            own_measure!(
                "stable-median",
                Time,
                "median time until all later reads contain a new value"
            )
            .means(Stake::Cost)
            .labelled("median time until all reads see a write")
            .asks("How soon do all reads contain a new value?", Better::Less),

            own_measure!(
                "stable-max",
                Time,
                "longest time until all later reads contain a new value"
            )
            .means(Stake::Cost)
            .follows(&["stable-median"])
            .labelled("max time until all reads see a write"),
        ]
    }
}

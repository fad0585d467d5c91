//! Serializability and other isolation levels: whether transactions saw what their level promises, and if not, which
//! anomaly occurred.
//!
//! Adya ("Weak Consistency", MIT, 1999) defines isolation levels by the cycles that they forbid in a graph of
//! dependencies between transactions. Kingsbury and Alvaro ("Elle: Inferring Isolation Anomalies from Experimental
//! Observations", VLDB 2020) infer this graph from what clients saw. If transactions only append to a list, each read
//! of it shows all earlier appends in their order. All dependencies are then known, except those between appends that
//! no transaction read, and these cannot contradict anything.
//!
//! * *Lists*: the verdict is exact for serializability and stronger levels. A transaction with an unknown end has
//!   committed if a read saw one of its writes. Otherwise it counts as not committed, which is always possible.
//! * *Registers* with unique values: every anomaly that is found is real, but some may be missed (`registers`). If
//!   there is none, the checker tries one serial order, and other places for the transactions with an unknown end. If
//!   none of these orders explains the reads, the verdict is unknown.
//!
//! In both cases, a history that holds comes with a serial order that was executed and gave the same reads.
//!
//! | module | what it contains |
//! |---|---|
//! | [`transaction`] | transactions as clients saw them |
//! | [`anomaly`] | the names of the anomalies, and the levels that each of them rules out |
//! | `known`, `lists`, `registers` | what the reads show about the order of transactions |
//! | `graph` | the dependencies between transactions, including sessions and real time |
//! | `cycles`, `prose` | small cycles, and sentences that explain them |
//! | `witness` | a serial order, checked |
//!
//! The time is almost linear in the length of the history, including the lists that reads returned.

pub mod anomaly;
mod cycles;
mod graph;
mod known;
mod lists;
mod prose;
mod registers;
pub mod transaction;
mod witness;

pub use anomaly::{Anomaly, Level, Name, Shape, Stage};
pub use transaction::{Micro, Status, Transaction, from_history};

use graph::Graph;
use known::{Findings, Known};
use sim_core::CompactSort;
use sim_core::outcome::Verdict;

/// The result for a history of transactions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The isolation level that was checked.
    pub level: Level,
    /// Whether the history has this level. Unknown is only possible with registers whose order of writes is not
    /// known, and with values that are not unique.
    pub verdict: Verdict,
    /// How many transactions are known to have committed.
    pub committed: u64,
    /// The anomalies: the worst first, and of those with the same name the smallest first. Only the first few of each
    /// name are listed. The list may contain anomalies that the level allows. Sessions and real time only count if
    /// the level demands them.
    pub anomalies: Vec<Anomaly>,
    /// A serial order of the committed transactions, as indices, which explains all reads and meets the other demands
    /// of the level. None if there is none, if none was found, or if the level is a weaker one.
    pub order: Option<Vec<usize>>,
}

impl Judgement {
    /// The anomalies that the level forbids, the worst first.
    pub fn forbidden(&self) -> impl Iterator<Item = &Anomaly> {
        self.anomalies.iter().filter(|one| one.name.rules_out(self.level))
    }

    /// The forbidden cycle with the fewest transactions.
    pub fn smallest_cycle(&self) -> Option<&Anomaly> {
        let cycles = self.forbidden().filter(|one| matches!(one.name, Name::Cycle(..)));
        cycles.min_by_key(|one| one.transactions.len())
    }

    /// The strongest level, up to the one that was checked, that none of the anomalies rules out. None if they rule
    /// out every level.
    pub fn strongest(&self) -> Option<Level> {
        let holds = |level: &Level| !self.anomalies.iter().any(|one| one.name.rules_out(*level));
        Level::ALL.into_iter().filter(|level| *level <= self.level).rev().find(holds)
    }

    /// Why the history does not have this level, or why the verdict is unknown. Empty if it has it.
    pub fn why(&self) -> String {
        match (self.verdict, self.forbidden().next()) {
            (Verdict::Holds, _) => String::new(),
            (_, Some(worst)) => format!("{}: {}", worst.name, worst.prose),
            (_, None) => "the reads do not show enough of the order of the writes".into(),
        }
    }
}

/// Checks a history of transactions, sorted by call. At its start, all lists are empty and no register has a value.
pub fn judge(history: &[Transaction], level: Level) -> Judgement {
    let mut findings = Findings::default();
    let mut known = Known::of(history, &mut findings);
    let (graph, whole) = dependencies(&mut known, level, &mut findings);
    let cycles = cycles::search(&graph, level.stage());
    for cycle in &cycles {
        let members: Vec<u32> = cycle.steps.iter().map(|step| step.from).collect();
        let name = Name::Cycle(cycle.stage, cycle.shape);
        findings.add(name, &members, || prose::describe(&known, cycle));
    }
    let mut anomalies = findings.reported;
    anomalies.compact_sort_by_key(|one| (one.name, one.transactions.len()));
    let broken = anomalies.iter().any(|one| one.name.rules_out(level));
    let serial = level >= Level::Serializable;
    let order = match !broken && cycles.is_empty() && (serial || !whole) {
        true => witness::serial_order(&known, &graph),
        false => None,
    };
    let verdict = match broken {
        true => Verdict::Broken,
        false if order.is_some() || (whole && !serial) => Verdict::Holds,
        false => Verdict::Unknown,
    };
    let committed = known.committed.iter().filter(|committed| **committed).count() as u64;
    Judgement { level, verdict, committed, anomalies, order: order.filter(|_| serial) }
}

/// The graph with all dependencies that the level demands, and whether the order of the writes to each key is known.
fn dependencies(known: &mut Known<'_>, level: Level, findings: &mut Findings) -> (Graph, bool) {
    let keys = 0..known.keys.len() as u32;
    let mut orders = Vec::new();
    for key in keys.clone() {
        orders.push(lists::order(known, key, findings));
        registers::observe(known, key, findings);
    }
    let mut graph = Graph::new(known.transactions.len());
    let mut whole = true;
    for key in keys {
        let at = &known.keys[key as usize];
        whole &= match (orders[key as usize], at.ambiguous) {
            (_, true) => false,
            _ if at.registers => registers::infer(known, key, &mut graph, findings),
            (Some(order), _) => {
                lists::infer(known, key, order, &mut graph, findings);
                true
            }
            (None, _) => false,
        };
    }
    if level.stage() >= Stage::Process {
        graph.sessions(known);
    }
    if level.stage() >= Stage::RealTime {
        graph.real_time(known);
    }
    (graph, whole)
}

//! Serializability and other isolation levels: whether transactions saw what their level promises, and if not, which
//! anomaly occurred.
//!
//! Adya ("Weak Consistency", MIT, 1999) defines isolation levels by the cycles that they forbid in a graph of
//! dependencies between transactions. Kingsbury and Alvaro ("Elle: Inferring Isolation Anomalies from Experimental
//! Observations", VLDB 2020) infer this graph from what clients saw. Reads of a list show the order of its appends.
//! Reads of a register show only a part of the order of its writes, and a search finds the rest. The verdict is exact
//! at every level, unless this search reaches its limit.
//!
//! A transaction with an unknown end has committed if a read saw one of its writes. Otherwise it counts as not
//! committed, which is always possible. From snapshot isolation on, a history holds only if executing the order that
//! was found gives the same reads.
//!
//! The table lists the modules in a good order for reading.
//!
//! | module | what it contains |
//! |---|---|
//! | [`transaction`] | transactions as clients saw them |
//! | [`anomaly`] | the names of the anomalies, and the levels that each of them rules out |
//! | `attempt` | the steps of a check |
//! | `known`, `lists`, `registers`, `versions` | what the reads show about the order of transactions |
//! | `guesses`, `uncommitted` | repeated values; lists at read uncommitted |
//! | `graph` | the dependencies between transactions, including sessions and real time |
//! | `write_order`, `solver`, `witness` | the search for an order of the remaining writes, and its execution |
//! | `cycles`, `prose` | small cycles, and sentences that explain them |
//! | `conflict`, `excerpt` | the fewest transactions that are still broken |

pub mod anomaly;
mod attempt;
mod conflict;
mod cycles;
mod excerpt;
mod graph;
mod guesses;
mod known;
mod lists;
mod meter;
mod prose;
mod registers;
mod solver;
pub mod transaction;
mod uncommitted;
mod versions;
mod witness;
mod write_order;

pub use anomaly::{Anomaly, Level, Name, Shape, Stage};
pub use transaction::{Micro, Status, Transaction, from_history};

use attempt::Check;
use known::{Findings, Known};
use meter::Meter;
use sim_core::outcome::Verdict;
use std::cell::Cell;
use uncommitted::{Retried, committed_part};

/// The result for a history of transactions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The isolation level that was checked.
    pub level: Level,
    /// Whether the history has this level. It is unknown if the search reached its limit, or if a key is both a list
    /// and a register.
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
    /// The transactions that prove a violation, as sorted indices: those of the worst anomaly, and all others that it
    /// needs.
    pub conflict: Vec<usize>,
}

impl Judgement {
    fn undecided(history: &[Transaction], level: Level) -> Judgement {
        let committed =
            history.iter().filter(|transaction| transaction.status == Status::Ok).count() as u64;
        let (anomalies, order, conflict) = Default::default();
        Judgement { level, verdict: Verdict::Unknown, committed, anomalies, order, conflict }
    }

    /// The anomalies that the level forbids, the worst first.
    pub fn forbidden(&self) -> impl Iterator<Item = &Anomaly> {
        self.anomalies.iter().filter(|anomaly| anomaly.name.rules_out(self.level))
    }

    /// The forbidden cycle with the fewest transactions.
    pub fn smallest_cycle(&self) -> Option<&Anomaly> {
        let cycles = self.forbidden().filter(|anomaly| matches!(anomaly.name, Name::Cycle(..)));
        cycles.min_by_key(|anomaly| anomaly.transactions.len())
    }

    /// The strongest level, up to the one that was checked, that none of the anomalies rules out. None if they rule
    /// out every level.
    pub fn strongest(&self) -> Option<Level> {
        let holds =
            |level: &Level| !self.anomalies.iter().any(|anomaly| anomaly.name.rules_out(*level));
        let snapshots = Level::SNAPSHOTS.into_iter().filter(|_| self.level.has_snapshots());
        Level::ALL
            .into_iter()
            .chain(snapshots)
            .filter(|level| *level <= self.level)
            .rev()
            .find(holds)
    }

    /// Why the history does not have this level, or why the verdict is unknown. Empty if it has it.
    pub fn why(&self) -> String {
        match (self.verdict, self.forbidden().next()) {
            (Verdict::Holds, _) => String::new(),
            (_, Some(worst)) => format!("{}: {}", worst.name, worst.prose),
            (Verdict::Broken, None) => "every order of the writes leads to an anomaly".into(),
            (_, None) => {
                match self.anomalies.iter().find(|anomaly| anomaly.name == Name::Ambiguous) {
                    Some(ambiguous) => ambiguous.prose.clone(),
                    None => "the search for an order of the writes reached its limit".into(),
                }
            }
        }
    }
}

/// What [`judge_with`] checks, and for how long.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Demand<'a> {
    /// The isolation level.
    pub level: Level,
    /// The first value of every register.
    pub initial: Option<i64>,
    /// Whether to complete and shrink the conflict.
    pub explains: bool,
    /// Whether to look for cycles that the level allows.
    pub lists_allowed: bool,
    /// The maximum number of attempts to match reads with writes that have the same value.
    pub guesses: usize,
    /// Is called often. If it returns false, the check ends.
    pub is_cancelled: &'a dyn Fn() -> bool,
}

impl Demand<'_> {
    /// A level, without limits.
    pub fn new(level: Level) -> Self {
        Demand {
            level,
            initial: None,
            explains: true,
            lists_allowed: true,
            guesses: usize::MAX,
            is_cancelled: &|| false,
        }
    }
}

/// Checks a history of transactions, sorted by call. At its start, all lists are empty and no register has a value. The
/// limit of the search counts steps, so the verdict depends on the history alone.
pub fn judge(history: &[Transaction], level: Level) -> Judgement {
    let turns = Cell::new(0);
    let is_cancelled = || turns.replace(turns.get() + 1) >= 20_000 + history.len();
    judge_with(history, &Demand { is_cancelled: &is_cancelled, ..Demand::new(level) })
}

/// Like [`judge`], with an initial value and the caller's limits.
pub fn judge_with(history: &[Transaction], demand: &Demand<'_>) -> Judgement {
    let check = Check { demand, meter: &Meter::new(demand.is_cancelled) };
    let part = |retried| {
        let known = Known::of(history, None, &mut Findings::default(), check.meter)?;
        committed_part(&known, retried)
    };

    // Read uncommitted is judged on the history without uncommitted appends, if it has any.
    let is_dirty = demand.level == Level::ReadUncommitted;
    let Some(committed) = is_dirty.then(|| part(Retried::Kept)).flatten() else {
        return explained(check, history);
    };
    let judgement = explained(check, &committed);
    if judgement.verdict != Verdict::Broken {
        return judgement;
    }

    // An element with a committed and an uncommitted append may come from either. The history is broken only if it is
    // also broken without such elements.
    match part(Retried::Dropped).map(|dropped| explained(check, &dropped)) {
        Some(broken) if broken.verdict == Verdict::Broken => broken,
        _ => {
            let prose = "a committed and an uncommitted append have the same value".into();
            let anomalies =
                vec![Anomaly { name: Name::Ambiguous, transactions: Vec::new(), prose }];
            Judgement { anomalies, ..Judgement::undecided(history, demand.level) }
        }
    }
}

fn explained(check: Check<'_>, history: &[Transaction]) -> Judgement {
    let (mut judgement, is_proof) = check.decide(history);
    if judgement.verdict == Verdict::Broken && check.demand.explains {
        conflict::explain(check, history, &mut judgement, is_proof);
    }
    judgement
}

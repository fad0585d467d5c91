//! Executes the transactions in the order that the solver found. If each read gets its recorded result, this proves
//! the level, whatever the graph and the solver have missed.

use crate::serializable::transaction::{Micro, Status, Transaction};
use rustc_hash::FxHashMap;

/// A transaction takes its snapshot, commits, or does both at once.
#[derive(Clone, Copy)]
pub struct Event {
    pub txn: usize,
    pub starts: bool,
    pub commits: bool,
}

/// The committed values of a key, and whether a running transaction writes it.
#[derive(Default)]
struct Row {
    values: Vec<i64>,
    writer: Option<usize>,
}

/// Whether each transaction reads its snapshot and its own writes, and no two writers of a key overlap.
pub fn explains(history: &[Transaction], initial: Option<i64>, order: &[Event]) -> bool {
    let mut rows = FxHashMap::<&str, Row>::default();
    for &Event { txn, starts, commits } in order {
        let Transaction { micros, status, .. } = &history[txn];

        // At its start, a transaction reads the committed rows and its own writes, and claims the rows that it writes.
        let mut own = FxHashMap::<&str, Vec<i64>>::default();
        for micro in micros.iter().filter(|_| starts) {
            let row = rows.entry(micro.key()).or_default();
            let own = own.entry(micro.key()).or_default();
            own.extend(micro.written());
            let fits = match micro {
                Micro::Append { .. } | Micro::Write { .. } => *row.writer.get_or_insert(txn) == txn,
                _ if *status != Status::Ok => true,
                Micro::List { seen, .. } => seen.strip_suffix(own.as_slice()) == Some(&row.values),
                Micro::Register { seen, .. } => {
                    *seen == own.last().or(row.values.last()).copied().or(initial)
                }
            };
            if !fits {
                return false;
            }
        }

        // At its commit, its writes become visible, and its rows are free again.
        for micro in micros.iter().filter(|micro| commits && micro.written().is_some()) {
            let row = rows.entry(micro.key()).or_default();
            row.values.extend(micro.written());
            row.writer = None;
        }
    }
    true
}

//! A generator of ids: no two calls of `generate` return the same value.

use super::{Finding, Task};
use rustc_hash::{FxHashMap, FxHashSet};

pub(crate) fn judge(task: &Task<'_>) -> Finding {
    let mut firsts = FxHashMap::default();
    let mut conflict = None;
    let mut duplicates = 0;

    for (index, operation) in
        task.history.operations.iter().enumerate().filter(|(_, operation)| operation.is_ok())
    {
        if !task.spend(1) {
            return Finding::undecided("");
        }
        let first = *firsts.entry((operation.key, &operation.value)).or_insert(index);
        if first != index {
            conflict.get_or_insert([first, index]);
            duplicates += 1;
        }
    }

    task.count(&[("ids", firsts.len() as u64), ("duplicated", duplicates)]);
    let keys: FxHashSet<u32> = firsts.keys().map(|(key, _)| *key).collect();
    if conflict.is_none() && keys.len() == firsts.len() {
        return Finding::not_judged("a single id cannot be a duplicate; record at least two");
    }
    conflict.map_or_else(Finding::default, |pair| {
        let [first, second] = pair.map(|at| task.history.cite(at));
        Finding::anomaly(
            "duplicate-id",
            pair.into(),
            format!("{first} and {second} returned the same id"),
        )
    })
}

//! The isolation levels, each as a demand on an order in which the transactions commit.

use super::{Case, When, compare_conflicts, status};
use histories::{Checked, Level, Model};
use sim_core::Rng;

/// A register is the list of all its values so far.
type State = [Vec<i64>; 3];

#[derive(Clone)]
enum Step {
    Write(usize, i64),
    Read(usize, Vec<i64>),
}

#[derive(Clone)]
struct Txn {
    client: usize,
    steps: Vec<Step>,
    status: &'static str,
    when: When,
}

impl Txn {
    /// What its first steps write to a key.
    fn writes(&self, key: usize, steps: usize) -> Vec<i64> {
        let value = |step: &Step| {
            if let Step::Write(to, value) = *step { (to == key).then_some(value) } else { None }
        };
        self.steps.iter().take(steps).filter_map(value).collect()
    }

    fn all_writes(&self, key: usize) -> Vec<i64> {
        self.writes(key, usize::MAX)
    }

    /// Whether each known read passes a test of its key, its result, and the own writes before it.
    fn all_reads(&self, test: impl Fn(usize, &[i64], &[i64]) -> bool) -> bool {
        self.steps.iter().enumerate().all(|(at, step)| match step {
            Step::Read(key, seen) if self.status == "ok" => {
                test(*key, seen, &self.writes(*key, at))
            }
            _ => true,
        })
    }
}

#[derive(Clone)]
struct Oracle {
    has_lists: bool,
    level: Level,
    initial: Option<i64>,
    all: Vec<Txn>,
}

impl Oracle {
    fn holds(&self) -> bool {
        let commits = |one: &&Txn| {
            one.status == "ok" || (one.status == "unknown" && self.level != Level::ReadUncommitted)
        };
        let start = [(); 3].map(|()| Vec::from_iter(self.initial));
        self.has_order(&[], &[start], &Vec::from_iter(self.all.iter().filter(commits)))
    }

    /// `states` has the state before and after each transaction of the order so far.
    fn has_order(&self, order: &[&Txn], states: &[State], left: &[&Txn]) -> bool {
        let now = &states[order.len()];
        if left.iter().all(|one| one.status != "ok") {
            return self.level != Level::ReadUncommitted
                || (0..order.len()).all(|at| self.reads_dirty(order, at, states));
        }
        left.iter().enumerate().any(|(at, one)| {
            let next = [0, 1, 2].map(|key| [now[key].clone(), one.all_writes(key)].concat());
            !left.iter().any(|other| self.precedes(other, one))
                && self.can_commit(one, order, states)
                && self.has_order(
                    &[order, &[one]].concat(),
                    &[states, &[next]].concat(),
                    &[&left[..at], &left[at + 1..]].concat(),
                )
        })
    }

    fn precedes(&self, one: &Txn, other: &Txn) -> bool {
        one.status == "ok"
            && match self.level {
                Level::StrictSerializable | Level::StrongSnapshotIsolation => {
                    one.when.end < other.when.start
                }
                Level::Sequential | Level::StrongSessionSnapshotIsolation => {
                    one.client == other.client && one.when.start < other.when.start
                }
                _ => false,
            }
    }

    fn shows(&self, values: &[i64], own: &[i64], seen: &[i64]) -> bool {
        let all = [values, own].concat();
        if self.has_lists { all == seen } else { all.last() == seen.last() }
    }

    fn can_commit(&self, one: &Txn, order: &[&Txn], states: &[State]) -> bool {
        let now = &states[states.len() - 1];
        let reads_from =
            |state: &State| one.all_reads(|key, seen, own| self.shows(&state[key], own, seen));
        // The snapshot has all transactions that must come first.
        let oldest =
            order.iter().rposition(|other| self.precedes(other, one)).map_or(0, |at| at + 1);
        match self.level {
            // The first committer wins: no other transaction has written one of its keys since its snapshot.
            Level::SnapshotIsolation
            | Level::StrongSessionSnapshotIsolation
            | Level::StrongSnapshotIsolation => states[oldest..].iter().any(|snapshot| {
                reads_from(snapshot)
                    && (0..3).all(|key| one.all_writes(key).is_empty() || snapshot[key] == now[key])
            }),
            Level::ReadCommitted => one.all_reads(|key, seen, own| {
                self.shows(&now[key], own, seen)
                    || (own.is_empty() && states.iter().any(|old| self.shows(&old[key], own, seen)))
            }),
            Level::ReadUncommitted => true,
            _ => reads_from(now),
        }
    }

    /// A read may show any write of another transaction, but an own write replaces what was read before.
    fn reads_dirty(&self, order: &[&Txn], at: usize, states: &[State]) -> bool {
        order[at].all_reads(|key, seen, own| {
            let dirty: Vec<i64> = self
                .all
                .iter()
                .filter(|one| one.status != "ok")
                .flat_map(|one| one.all_writes(key))
                .collect();
            let is_writer = !order[at].all_writes(key).is_empty();
            let committed = &states[if is_writer { at } else { order.len() }][key];
            match (self.has_lists, own.is_empty()) {
                (true, true) => {
                    (0..=committed.len()).any(|length| is_mixed(seen, &committed[..length], &dirty))
                }
                (true, false) => is_mixed(seen, &[committed, own].concat(), &dirty),
                (false, false) => seen.last() == own.last(),
                (false, true) => match seen.last() {
                    None => self.initial.is_none(),
                    Some(value) => dirty.contains(value) || committed.contains(value),
                },
            }
        })
    }
}

/// Whether a list consists of these committed elements in their order, and of some of the dirty ones.
fn is_mixed(seen: &[i64], committed: &[i64], dirty: &[i64]) -> bool {
    let Some((first, rest)) = seen.split_first() else { return committed.is_empty() };
    (committed.first() == Some(first) && is_mixed(rest, &committed[1..], dirty))
        || (0..dirty.len()).any(|at| {
            dirty[at] == *first
                && is_mixed(rest, committed, &[&dirty[..at], &dirty[at + 1..]].concat())
        })
}

/// A database that sometimes reads old, mixed, uncommitted or future data.
fn draw(rng: &mut Rng, initial: Option<i64>, repeats: bool) -> Vec<Txn> {
    let (keys, stale, odd) =
        (1 + rng.index(3), [0, 50, 90][rng.index(3)], [0, 0, 15][rng.index(3)]);
    let (mut states, mut all, mut unique) =
        (vec![[(); 3].map(|()| Vec::from_iter(initial))], Vec::new(), 0);
    for turn in 0..2 + rng.below(5) {
        let mut now: State = states[states.len() - 1].clone();
        let mut snapshot = if rng.below(100) < stale {
            states[rng.index(states.len())].clone()
        } else {
            now.clone()
        };
        let (is_torn, when) = (rng.below(6) == 0, When::around(rng, turn));
        let mut one = Txn { client: rng.index(3), steps: Vec::new(), status: status(rng), when };
        for _ in 0..=rng.below(4) {
            let key = rng.index(keys);
            if rng.below(2) == 0 {
                unique += 1;
                let value = if repeats { rng.below(3) as i64 } else { unique };
                one.steps.push(Step::Write(key, value));
                now[key].push(value);
                continue;
            }
            if is_torn {
                snapshot = states[rng.index(states.len())].clone();
            }
            let mut seen = [snapshot[key].clone(), one.all_writes(key)].concat();
            match (rng.below(100) < odd).then(|| rng.below(3)) {
                Some(0) => _ = seen.pop(),
                Some(1) => seen.push(1 + rng.below(unique as u64 + 2) as i64),
                Some(_) => seen.reverse(),
                None => {}
            }
            one.steps.push(Step::Read(key, seen));
        }
        if one.status == "ok" || rng.below(if one.status == "fail" { 8 } else { 2 }) == 0 {
            states.push(now);
        }
        all.push(one);
    }
    all
}

fn line(one: &Txn, has_lists: bool) -> String {
    let step = |step: &Step| match step {
        Step::Write(key, value) => {
            format!(r#"["{}",{key},{value}]"#, if has_lists { "append" } else { "w" })
        }
        Step::Read(key, seen) if has_lists => format!(r#"["r",{key},{seen:?}]"#),
        Step::Read(key, seen) => {
            format!(r#"["r",{key},{}]"#, seen.last().map_or("null".into(), i64::to_string))
        }
    };
    let steps: Vec<String> = one.steps.iter().map(step).collect();
    one.when.line(one.client, "txn", &format!("[{}]", steps.join(",")), one.status)
}

/// Whether the history is still broken if the other transactions read nothing, and could commit at any time.
fn proves(oracle: &Oracle, checked: &Checked) -> bool {
    let mut rest = oracle.clone();
    for (one, line) in rest.all.iter_mut().zip(1..) {
        if checked.conflict.iter().all(|cited| cited.line != line) {
            one.steps.retain(|step| matches!(step, Step::Write(..)));
            (one.client, one.when) = (100 + line as usize, When { start: 0, end: u64::MAX });
        }
    }
    !rest.holds()
}

fn compare_levels(model: Model, initial: Option<i64>, repeats: bool) {
    let has_lists = model == Model::ListAppend;
    for &level in model.levels() {
        let set = |set: &mut histories::Options| {
            (set.model, set.level, set.initial) =
                (Some(model), Some(level), initial.map(Into::into).unwrap_or_default());
        };
        compare_conflicts(&set, &mut |rng| {
            let oracle = Oracle { has_lists, level, initial, all: draw(rng, initial, repeats) };
            let text = oracle.all.iter().map(|one| line(one, has_lists)).collect();
            let may_be_undecided = has_lists && repeats && level == Level::ReadUncommitted;
            (
                Case { text, holds: oracle.holds(), may_be_undecided },
                Box::new(move |checked| proves(&oracle, checked)),
            )
        });
    }
}

#[test]
fn lists() {
    compare_levels(Model::ListAppend, None, false);
}

#[test]
fn lists_with_repeated_values() {
    compare_levels(Model::ListAppend, None, true);
}

#[test]
fn registers() {
    compare_levels(Model::RwRegister, None, false);
}

#[test]
fn registers_with_repeated_values() {
    compare_levels(Model::RwRegister, None, true);
}

#[test]
fn registers_that_start_with_a_value_which_is_also_written() {
    compare_levels(Model::RwRegister, Some(1), true);
}

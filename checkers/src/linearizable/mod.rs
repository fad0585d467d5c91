//! Linearizability (Herlihy and Wing, 1990): whether a single copy of the service, executing one operation at a time,
//! could have given all the replies. It may execute overlapping operations in any order, but an operation that ended
//! before another one started must come first.
//!
//! This question is NP-complete (Gibbons and Korach), so several techniques work together. A history is linearizable
//! exactly when the operations on each key are (the locality theorem of Herlihy and Wing). Each key goes to the
//! cheapest technique that can decide it:
//!
//! 1. A witness, in `n log n`: the order in which the system claims to have executed the operations. It is checked,
//!    not trusted.
//! 2. Zones, in `n log n`: they decide registers whose written values are unique. Workloads write unique values where
//!    they can.
//! 3. Necessary conditions, in linear time: they can only find violations.
//! 4. Depth-first search.
//! 5. A just-in-time sweep. It takes turns with the depth-first search. One is fast when an order exists, the other
//!    when none does, so together they take at most twice as long as the faster one.
//!
//! Both searches share three ideas:
//!
//! * *Crashed operations are optional.* Their end is unknown, so they may take effect at any later time or never.
//!   Equal crashed operations are only counted, not distinguished. A configuration is dropped if another one can do
//!   everything that it can, and has used no more operations of each kind.
//! * *States that no operation can distinguish are merged* ([`Model::quotient`]).
//! * *Operations that change nothing are done as early as possible* ([`Model::inert`]).
//!
//! A search stops when its budget is used up. The budget counts configurations, not seconds, so the verdict depends
//! on the history alone. Violations are [explained](explain::Explanation).
//!
//! The entry points differ in what they know, and in whether they explain a violation, which takes time:
//!
//! | the caller has | with an explanation | without one |
//! |---|---|---|
//! | only the history | [`check`] | |
//! | an initial state | [`check_from`] | [`judge_from`] |
//! | the order that the system claims | [`check_told_cancellable`] | [`judge_told`] |
//! | this order, and a callback that can cancel the search | [`check_told_cancellable`] | |
//!
//! Read the files in this order:
//!
//! | module | what it contains |
//! |---|---|
//! | this file | the entry points, and `decide`, which chooses the technique for a key |
//! | `key_op` | the operations on one key, which are the input of all techniques |
//! | `witness`, `zones`, `necessary` | the techniques without a search |
//! | `space`, `timeline` | states and operations as numbers, for both searches |
//! | `dfs`, `sweep` | the two searches |
//! | [`explain`], [`lists`] | the fewest operations that show a violation, and a sentence about them |
//! | `specified` | the comparison of a service with its specification |
//! | [`watched`] | the check of a history of any length, with reports of its progress |

mod dfs;
pub mod explain;
mod key_op;
pub mod lists;
mod necessary;
mod space;
mod specified;
mod sweep;
mod timeline;
pub mod watched;
mod witness;
mod zones;

use crate::model::Model;
use dfs::Dfs;
use explain::Explanation;
use key_op::KeyOp;
use sim_core::history::Operation;
use sim_core::outcome::Verdict;
use sim_core::{RequestId, Time};
use space::Space;
use sweep::Sweep;
use timeline::Timeline;
use witness::Witness;
use zones::Zones;

/// The result for a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// Whether it is linearizable.
    pub verdict: Verdict,
    /// How many keys the operations used.
    pub keys: u64,
    /// How many operations were checked. Failed operations and reads without a known end are not checked.
    pub operations: u64,
    /// How many configurations were visited.
    pub spent: u64,
    /// How many keys could not be decided within the budget.
    pub undecided: u64,
    /// The budget of each key, in configurations.
    pub budget: u64,
    /// Why it is not linearizable. If several keys are not, this is about the one where it shows first.
    pub explanation: Option<Explanation>,
}

impl Judgement {
    /// A sentence that says why it is not linearizable, or why the verdict is unknown. Empty if it is linearizable.
    pub fn why(&self) -> String {
        match (&self.explanation, self.verdict) {
            (Some(explanation), _) => explanation.sentence.clone(),
            (None, Verdict::Holds | Verdict::NotJudged) => String::new(),
            (None, Verdict::Broken) => "no order of the operations explains the replies".into(),
            (None, Verdict::Unknown) => format!(
                "the search reached its limit on {} of {} keys ({} search states per key)",
                self.undecided, self.keys, self.budget
            ),
        }
    }
}

/// When the search for an order gives up.
#[derive(Clone, Copy)]
struct Budget<'a> {
    /// The number of configurations.
    max: u64,
    is_cancelled: &'a dyn Fn() -> bool,
}

impl From<u64> for Budget<'_> {
    fn from(max: u64) -> Self {
        Budget { max, is_cancelled: &|| false }
    }
}

/// Checks a history that started with the default state of the service, and explains a violation.
///
/// The searches visit at most `budget` configurations for each key. One million take about a second.
pub fn check<S: Model>(history: &[Operation<S>], budget: u64) -> Judgement {
    check_from(&S::default(), history, budget)
}

/// Like [`check`], for a system that exposes the order in which it executed the operations that change its state. The
/// order is checked, not trusted. If it explains all replies, no search is needed. The service itself is checked
/// against its [specification](Model::specification).
///
/// Searches end undecided as soon as `is_cancelled` returns true.
pub fn check_told_cancellable<S: Model>(
    history: &[Operation<S>],
    order: &[RequestId],
    budget: u64,
    is_cancelled: &dyn Fn() -> bool,
) -> Judgement {
    let (mut judgement, wrong) =
        judge_specified(history, order, Budget { max: budget, is_cancelled });
    if judgement.verdict == Verdict::Broken && !is_cancelled() {
        judgement.explanation = wrong.or_else(|| check(history, budget).explanation);
    }
    judgement
}

/// Like [`check_told_cancellable`], but without an explanation, which is faster.
pub fn judge_told<S: Model>(
    history: &[Operation<S>],
    order: &[RequestId],
    budget: u64,
) -> Judgement {
    judge_specified(history, order, budget.into()).0
}

/// Checks a history with the help of a witness. Also returns the first reply of the service that its specification
/// forbids.
fn judge_specified<S: Model>(
    history: &[Operation<S>],
    order: &[RequestId],
    budget: Budget<'_>,
) -> (Judgement, Option<Explanation>) {
    let initial = S::default();
    let witness = Witness::of(order);

    // For each key, try the witness, and keep the earliest reply that the specification forbids.
    let mut wrong: Option<Explanation> = None;
    let mut explained = |ops: &[KeyOp<'_, S>]| {
        let order = witness.linearization(&initial, history, ops);
        if let Some(found) = specified::violation(history, ops, order.as_deref(), &witness)
            && wrong.as_ref().is_none_or(|known| found.at < known.at)
        {
            wrong = Some(found);
        }
        order.is_some()
    };

    let mut judgement = judge_keys(&initial, &key_op::by_key(history), budget, &mut explained).0;
    if wrong.is_some() {
        judgement.verdict = Verdict::Broken;
    }
    (judgement, wrong)
}

/// Checks a history that started in the state `initial`, and explains a violation.
pub fn check_from<S: Model>(initial: &S, history: &[Operation<S>], budget: u64) -> Judgement {
    let keys = key_op::by_key(history);
    let (mut judgement, broken) = judge_keys(initial, &keys, budget.into(), &mut |_| false);
    judgement.explanation = explain::first(initial, history, &broken);
    judgement
}

/// Checks a history that started in the state `initial`, without an explanation, which is faster.
pub fn judge_from<S: Model>(initial: &S, history: &[Operation<S>], budget: u64) -> Judgement {
    judge_keys(initial, &key_op::by_key(history), budget.into(), &mut |_| false).0
}

/// The position of each operation in an order of its key that explains all replies, and the earliest time at which
/// it can have taken effect: at its call or together with the operation before it, whichever is later. None for
/// operations without an effect and for operations that have no place in the order. If no order exists, those are all
/// operations after the first one that cannot be explained.
#[doc(hidden)]
pub fn places<S: Model>(history: &[Operation<S>]) -> Vec<Option<(usize, Time)>> {
    let mut points = vec![None; history.len()];
    for ops in &key_op::by_key(history) {
        let mut now = Time::ZERO;
        for (position, index) in explain::order(&S::default(), ops).into_iter().enumerate() {
            now = now.max(history[index].invoked);
            points[index] = Some((position, now));
        }
    }
    points
}

/// Decides each key, and returns the judgement with the keys that are not linearizable. `explained` says whether a
/// witness has already shown that a key is.
fn judge_keys<'k, 'a: 'k, S: Model>(
    initial: &S,
    keys: &'k [Vec<KeyOp<'a, S>>],
    budget: Budget<'_>,
    explained: &mut dyn FnMut(&[KeyOp<'a, S>]) -> bool,
) -> (Judgement, Vec<&'k [KeyOp<'a, S>]>) {
    let mut judgement = Judgement {
        verdict: Verdict::Holds,
        keys: keys.len() as u64,
        operations: 0,
        spent: 0,
        undecided: 0,
        budget: budget.max,
        explanation: None,
    };

    // The worst verdict of any key is that of the history. Each key has the whole budget.
    let mut broken = Vec::new();
    for ops in keys {
        let (verdict, spent) =
            if explained(ops) { (Verdict::Holds, 0) } else { decide(initial, ops, budget) };
        judgement.verdict = judgement.verdict.max(verdict);
        judgement.operations += ops.len() as u64;
        judgement.spent += spent;
        match verdict {
            Verdict::Holds | Verdict::NotJudged => {}
            Verdict::Unknown => judgement.undecided += 1,
            Verdict::Broken => broken.push(ops.as_slice()),
        }
    }
    (judgement, broken)
}

/// Decides one key with the cheapest technique that can. Returns the verdict and the number of configurations
/// visited.
fn decide<S: Model>(initial: &S, ops: &[KeyOp<'_, S>], budget: Budget<'_>) -> (Verdict, u64) {
    match without_search(initial, ops) {
        Some(verdict) => (verdict, 0),
        None => search(Space::new(initial, ops), budget),
    }
}

/// The verdict of the techniques that need no search, if they have one.
fn without_search<S: Model>(initial: &S, ops: &[KeyOp<'_, S>]) -> Option<Verdict> {
    match zones::judge(initial, ops) {
        Zones::Linearizable => Some(Verdict::Holds),
        Zones::Broken(_) => Some(Verdict::Broken),
        Zones::DoNotApply => necessary::violation(initial, ops).map(|_| Verdict::Broken),
    }
}

/// Runs both searches in turns. The first turns double in length.
fn search((mut space, timeline): (Space<'_>, Timeline), budget: Budget<'_>) -> (Verdict, u64) {
    const FIRST_TURN: u64 = 64;
    const LONGEST_TURN: u64 = 1 << 14;

    let Budget { max: budget, is_cancelled } = budget;
    let mut dfs = Dfs::new(&timeline, &mut space);
    let mut sweep = Sweep::new(&timeline);

    // `turn` is the total that each search may have visited after its turn. Both share the budget.
    let mut turn = FIRST_TURN;
    loop {
        let limit = turn.min(budget.saturating_sub(sweep.spent));
        if let Some(found) = dfs.run(&mut space, limit) {
            return (verdict(found), dfs.spent + sweep.spent);
        }
        let limit = turn.min(budget.saturating_sub(dfs.spent));
        if let Some(found) = sweep.run(&mut space, limit) {
            return (verdict(found), dfs.spent + sweep.spent);
        }

        if dfs.spent + sweep.spent >= budget || is_cancelled() {
            return (Verdict::Unknown, dfs.spent + sweep.spent);
        }
        turn = turn.saturating_add(turn.min(LONGEST_TURN));
    }
}

fn verdict(linearizable: bool) -> Verdict {
    if linearizable { Verdict::Holds } else { Verdict::Broken }
}

/// A single technique, to compare one with another. [`check`] chooses between them on its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Technique {
    /// Conditions that every linearizable history meets. They never prove that a history is linearizable.
    Necessary,
    /// Zones of unique values. They apply to registers only.
    Zones,
    /// Depth-first search with dominance.
    Dfs,
    /// Just-in-time sweep with dominance.
    Sweep,
}

impl Technique {
    /// Checks a history with this technique alone. The verdict is unknown if the technique does not apply or the
    /// budget was used up.
    pub fn judge<S: Model>(self, initial: &S, history: &[Operation<S>], budget: u64) -> Verdict {
        let keys = key_op::by_key(history);
        let verdicts = keys.iter().map(|ops| self.judge_key(initial, ops, budget));
        verdicts.max().unwrap_or_default()
    }

    fn judge_key<S: Model>(self, initial: &S, ops: &[KeyOp<'_, S>], budget: u64) -> Verdict {
        let found = match self {
            Technique::Necessary => necessary::violation(initial, ops).map(|_| false),
            Technique::Zones => match zones::judge(initial, ops) {
                Zones::Linearizable => Some(true),
                Zones::Broken(_) => Some(false),
                Zones::DoNotApply => None,
            },
            Technique::Dfs | Technique::Sweep => {
                let (mut space, timeline) = Space::new(initial, ops);
                match self {
                    Technique::Dfs => Dfs::new(&timeline, &mut space).run(&mut space, budget),
                    _ => Sweep::new(&timeline).run(&mut space, budget),
                }
            }
        };
        found.map_or(Verdict::Unknown, verdict)
    }
}

//! Compares every model and level with an oracle that tries all possibilities of its definition, on small random
//! histories. The oracles share no code with the checkers.

mod etcd;
mod eventual;
mod invariants;
mod isolation;
mod jepsen;
mod logs;
mod orders;

use crate::judged_with;
use histories::{Checked, Options};
use results::outcome::Verdict;
use sim_core::Rng;

/// The number of histories for each model and level.
#[allow(clippy::disallowed_methods)] // tests may look at their environment
fn seeds() -> u64 {
    if std::env::var("SPLITBRAIN_THOROUGH").is_ok() { 100_000 } else { support::sized(500, 4_000) }
}

/// A history, and whether the oracle accepts it.
struct Case {
    text: String,
    holds: bool,
    /// Whether the definition leaves the verdict open.
    may_be_undecided: bool,
}

/// Judges the histories that `draw` gives. Both verdicts must be common, or the test would show little.
fn compare(set: &dyn Fn(&mut Options), draw: &mut dyn FnMut(&mut Rng) -> Case) {
    compare_conflicts(set, &mut |rng| (draw(rng), Box::new(|_| true)));
}

/// Whether the conflict of a result is broken by itself.
type Proves = Box<dyn Fn(&Checked) -> bool>;

fn compare_conflicts(set: &dyn Fn(&mut Options), draw: &mut dyn FnMut(&mut Rng) -> (Case, Proves)) {
    let mut broken = 0;
    for seed in 0..seeds() {
        let (Case { text, holds, may_be_undecided }, proves) = draw(&mut Rng::named(1, seed));
        let checked = judged_with(&text, set).expect(&text);
        let agrees = match checked.verdict {
            Verdict::Holds | Verdict::NotJudged => holds,
            Verdict::Broken => !holds && !checked.conflict.is_empty() && proves(&checked),
            Verdict::Unknown => may_be_undecided,
        };
        assert!(
            agrees,
            "seed {seed}, the oracle says {holds}:\n{text}{:?} {} {:?}",
            checked.verdict,
            checked.why,
            crate::lines(&checked)
        );
        broken += u64::from(checked.verdict == Verdict::Broken);
    }
    assert!((seeds() / 50..seeds() * 9 / 10).contains(&broken), "{broken} are broken");
}

/// The start and the end of an operation.
#[derive(Clone, Copy)]
struct When {
    start: u64,
    end: u64,
}

impl When {
    /// Around the instant of the operation with this number, and now and then far from it.
    fn around(rng: &mut Rng, turn: u64) -> When {
        let instant = 20 + 10 * if rng.below(10) == 0 { rng.below(8) } else { turn };
        When {
            start: (instant - rng.below(20)) * 32 + turn,
            end: (instant + 1 + rng.below(20)) * 32 + 16 + turn,
        }
    }

    fn line(self, client: usize, op: &str, value: &str, status: &str) -> String {
        let When { start, end } = self;
        format!(
            r#"{{"client":{client},"op":"{op}","value":{value},"start":{start},"end":{end},"status":"{status}"}}"#
        ) + "\n"
    }
}

fn status(rng: &mut Rng) -> &'static str {
    ["fail", "unknown", "ok", "ok", "ok", "ok"][rng.index(6)]
}

/// An operation for [`linearizes`]. One that is not required may be left out, and may take effect after its end.
struct Timed<'a, S> {
    when: When,
    is_required: bool,
    /// The next state, if the recorded result is possible.
    apply: Box<dyn Fn(S) -> Option<S> + 'a>,
}

fn linearizes<S: Clone>(state: &S, left: &[&Timed<'_, S>]) -> bool {
    let can_be_next = |(at, one): (usize, &&Timed<'_, S>)| {
        !left.iter().any(|other| other.is_required && other.when.end < one.when.start)
            && (one.apply)(state.clone())
                .is_some_and(|next| linearizes(&next, &[&left[..at], &left[at + 1..]].concat()))
    };
    !left.iter().any(|one| one.is_required) || left.iter().enumerate().any(can_be_next)
}

//! A limit on the work of shrinking. It counts steps and no time, so the result is the same on every machine.

use super::Size;

/// Preparing a candidate takes about as long as this many steps, and some more for each of its elements.
const OF_A_RUN: u64 = 1_500;
const OF_AN_ELEMENT: u64 = 4;
/// A neighbour needs less, because it is not compared with earlier candidates.
const OF_A_NEIGHBOUR: u64 = 300;
const OF_A_NODE: u64 = 10;

/// The work for one run of the search.
pub(super) fn of_neighbour(steps: u64, size: Size) -> u64 {
    steps + OF_A_NEIGHBOUR + OF_A_NODE * u64::from(size.nodes) + size.elements() as u64
}

/// The work that is left. Each run costs as much as a run of the best scenario at its time.
pub(super) struct Work {
    left: u64,
    /// The runs that are paid for, and the price of each further one.
    paid: u64,
    price: u64,
}

impl Work {
    pub(crate) fn of(steps: u64) -> Work {
        Work { left: steps, paid: 0, price: 0 }
    }

    pub(crate) fn left(&self) -> u64 {
        self.left
    }

    /// Pays for runs whose work is known.
    pub(crate) fn pay(&mut self, runs: u64, work: u64) {
        self.paid += runs;
        self.left = self.left.saturating_sub(work);
    }

    /// After these runs, the best scenario has this size. Returns the number of runs at which the work is used up.
    pub(crate) fn budget(&mut self, runs: u64, steps: u64, elements: usize) -> u64 {
        self.left = self.left.saturating_sub((runs - self.paid).saturating_mul(self.price));
        (self.paid, self.price) = (runs, steps + OF_A_RUN + OF_AN_ELEMENT * elements as u64);
        runs + self.left / self.price
    }
}

#[cfg(test)]
#[test]
fn a_shorter_run_leaves_more_runs() {
    let mut work = Work::of(100_000);
    assert_eq!(work.budget(0, 8_500, 0), 10);
    assert_eq!(work.budget(4, 100, 100), 34);
    assert_eq!(work.budget(40, 100, 100), 40);
}

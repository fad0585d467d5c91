//! Searches for the transfers that make up a difference between two lists of balances. This is a subset sum with one
//! dimension for each account.

/// Money that goes from one account to another. The amount is not negative.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Payment {
    pub from: usize,
    pub to: usize,
    pub amount: i128,
}

impl Payment {
    pub(crate) fn reversed(self) -> Payment {
        Payment { from: self.to, to: self.from, ..self }
    }

    pub(crate) fn apply(self, balances: &mut [i128]) {
        balances[self.from] -= self.amount;
        balances[self.to] += self.amount;
    }
}

/// The end of a search.
pub(crate) enum Found {
    /// The positions of the payments that make up the difference.
    Payments(Vec<usize>),
    /// No choice of the payments does.
    Nothing,
    /// The search has left out some choices.
    Unknown,
}

/// A depth-first search. Some chosen payment must bring each wrong account nearer to its balance, so the search takes
/// one such account and tries each of these payments.
struct Search<'s> {
    /// How much each account has too much.
    surplus: Vec<i128>,
    payments: &'s [Payment],
    /// The payments that are chosen, or that an earlier branch has ruled out.
    is_decided: Vec<bool>,
    chosen: Vec<usize>,
    effort_left: usize,
    is_complete: bool,
    spend: &'s dyn Fn(usize) -> bool,
}

/// The most payments in one choice. Each needs a frame on the stack.
const DEEPEST: usize = 1_000;

/// Chooses payments that leave no account with a surplus. `effort` limits the looks at payments and accounts.
/// `spend` counts them too, and can end the search.
pub(crate) fn search(
    surplus: &[i128],
    payments: &[Payment],
    effort: usize,
    spend: &dyn Fn(usize) -> bool,
) -> Found {
    let mut search = Search {
        surplus: surplus.into(),
        payments,
        is_decided: vec![false; payments.len()],
        chosen: Vec::new(),
        effort_left: 0,
        is_complete: false,
        spend,
    };

    // Most reads need few payments, and a wrong first choice would waste all effort in a deep search.
    for (depth, share) in [(2, 32), (4, 32), (8, 8), (16, 2), (DEEPEST, 2)] {
        (search.effort_left, search.is_complete) = (effort / share, true);
        if search.settle(depth) {
            return Found::Payments(search.chosen);
        }
        if search.is_complete {
            return Found::Nothing;
        }
    }
    Found::Unknown
}

impl Search<'_> {
    /// Whether at most `depth` further payments remove every surplus.
    fn settle(&mut self, depth: usize) -> bool {
        let wrong = self.surplus.iter().filter(|surplus| **surplus != 0).count();
        if wrong == 0 {
            return true;
        }

        // A payment corrects at most two accounts.
        let work = self.payments.len() + self.surplus.len();
        if wrong > 2 * depth || self.effort_left == 0 || !(self.spend)(work / 16) {
            self.is_complete = false;
            return false;
        }
        self.effort_left = self.effort_left.saturating_sub(work);

        let candidates = self.candidates();
        let mut failed = None;
        for &at in &candidates {
            // A payment that equals the previous one would fail in the same way.
            let payment = self.payments[at];
            self.is_decided[at] = true;
            if failed.replace(payment) == Some(payment) {
                continue;
            }

            payment.apply(&mut self.surplus);
            self.chosen.push(at);
            if self.settle(depth - 1) {
                return true;
            }
            self.chosen.pop();
            payment.reversed().apply(&mut self.surplus);
        }

        for at in candidates {
            self.is_decided[at] = false;
        }
        false
    }

    /// The payments that help the wrong account with the fewest of them, the most promising first. There are none if
    /// some account stays wrong even with all payments that help it.
    fn candidates(&self) -> Vec<usize> {
        let surplus = &self.surplus;
        let open = || (0..self.payments.len()).filter(|at| !self.is_decided[*at]);
        let helped = |Payment { from, to, .. }| {
            [(surplus[from] > 0).then_some(from), (surplus[to] < 0).then_some(to)]
        };

        let mut counts = vec![0; surplus.len()];
        let mut sums = vec![0; surplus.len()];
        for payment in open().map(|at| self.payments[at]) {
            for account in helped(payment).into_iter().flatten() {
                counts[account] += 1;
                sums[account] += payment.amount;
            }
        }

        let wrong = (0..surplus.len()).filter(|account| surplus[*account] != 0);
        if wrong.clone().any(|account| sums[account] < surplus[account].abs()) {
            return Vec::new();
        }
        let account = wrong.min_by_key(|account| counts[*account]);
        let mut candidates =
            Vec::from_iter(open().filter(|at| helped(self.payments[*at]).contains(&account)));

        // Prefer a payment that makes accounts exactly right, and then one that leaves the smallest difference.
        candidates.sort_by_cached_key(|at| {
            let payment @ Payment { from, to, amount } = self.payments[*at];
            let before = [surplus[from], surplus[to]];
            let after = [surplus[from] - amount, surplus[to] + amount];
            let change = |size: fn(i128) -> i128| {
                size(after[0]) + size(after[1]) - size(before[0]) - size(before[1])
            };
            (change(|surplus| (surplus != 0).into()), change(i128::abs), payment)
        });
        candidates
    }
}

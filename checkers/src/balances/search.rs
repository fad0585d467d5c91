//! Finds the transfers that close the gap between two lists of balances. This is a subset sum with one dimension for
//! each account. Few transfers are usually enough, so the search deepens step by step.

use sim_core::outcome::Verdict;

/// Money that goes from one place in a list of balances to another.
#[derive(Clone, Copy)]
pub(super) struct Move {
    pub from: usize,
    pub to: usize,
    pub amount: i64,
}

impl Move {
    pub(crate) fn apply(self, balances: &mut [i64]) {
        balances[self.from] -= self.amount;
        balances[self.to] += self.amount;
    }

    pub(crate) fn reversed(self) -> Move {
        Move { from: self.to, to: self.from, ..self }
    }
}

#[derive(Default)]
pub(super) struct Search {
    /// How much each account has more than was read.
    excess: Vec<i64>,
    /// The moves that it may make, each with the name of its transfer.
    offers: Vec<(usize, Move)>,
    /// The names of those that close the gap.
    pub flipped: Vec<usize>,
    pub work: u64,
    limit: u64,
    /// Whether it has left out a possibility.
    is_cut: bool,
}

impl Search {
    pub(crate) fn new(mut excess: Vec<i64>, read: &[i64]) -> Search {
        // A wrong balance can be any number, and no sum may overflow.
        excess
            .iter_mut()
            .zip(read)
            .for_each(|(has, read)| *has -= (*read).clamp(-1 << 48, 1 << 48));
        Search { excess, ..Search::default() }
    }

    /// A transfer that may have taken effect. If it `is_guessed` to, the search can take it back.
    pub(crate) fn offer(&mut self, name: usize, mut money: Move, is_guessed: bool) {
        if is_guessed {
            money.apply(&mut self.excess);
        }
        if is_guessed != (money.amount < 0) {
            money = money.reversed();
        }
        self.offers.push((name, Move { amount: money.amount.abs(), ..money }));
    }

    pub(crate) fn run(&mut self, limit: u64) -> Verdict {
        (self.work, self.limit) = (0, limit);
        let mut depth = 1;
        let is_total_right =
            self.excess.iter().fold(0, |sum: i64, excess| sum.wrapping_add(*excess)) == 0;
        while self.work < limit {
            self.is_cut = false;
            if is_total_right && self.close(0, depth) {
                return Verdict::Holds;
            }
            if !self.is_cut {
                return Verdict::Broken;
            }
            depth += 1 + depth / 4;
        }
        Verdict::Unknown
    }

    /// Whether the gap can be closed after one more move.
    pub(crate) fn fits_after(&mut self, money: Move, limit: u64) -> bool {
        money.apply(&mut self.excess);
        let verdict = self.run(limit);
        money.reversed().apply(&mut self.excess);
        verdict == Verdict::Holds
    }

    /// The indices of the offers from `first` on that bring an account nearer to its balance.
    fn helpers(&self, first: usize, account: usize) -> impl Iterator<Item = usize> {
        let gives = self.excess[account] > 0;
        (first..self.offers.len()).filter(move |index| {
            let (_, Move { from, to, .. }) = self.offers[*index];
            account == if gives { from } else { to }
        })
    }

    /// Whether at most `depth` of the offers (possible transfers) from `first` on make all balances right. It may
    /// reorder these offers.
    fn close(&mut self, mut first: usize, depth: usize) -> bool {
        // Give up if the work is used up, or if the depth cannot suffice: a transfer corrects at most two accounts.
        let wrong = self.excess.iter().filter(|excess| **excess != 0).count();
        self.work += self.excess.len() as u64 + 1;
        if wrong > 2 * depth || self.work > self.limit {
            self.is_cut = true;
            return false;
        }
        self.work += (2 * wrong * (self.offers.len() - first)) as u64;

        // Choose the wrong account with the fewest helpers (offers that bring it nearer to its balance), because it has
        // the fewest branches. Fail if the helpers of an account cannot correct it even together.
        let mut narrowest = None;
        for account in (0..self.excess.len()).filter(|account| self.excess[*account] != 0) {
            let mut count = 0;
            let mut sum = 0;
            for index in self.helpers(first, account) {
                let (_, money) = &self.offers[index];
                count += 1;
                sum += money.amount;
            }
            if sum < self.excess[account].abs() {
                return false;
            }
            if narrowest.is_none_or(|(fewest, _)| count < fewest) {
                narrowest = Some((count, account));
            }
        }
        let Some((_, account)) = narrowest else { return true };

        // Try each helper of this account. A tried offer moves before `first`, so that later branches leave it out.
        loop {
            let Some(index) = self.helpers(first, account).next() else { return false };
            self.work += (index - first) as u64;
            self.offers.swap(first, index);
            let (name, money) = self.offers[first];
            first += 1;

            money.apply(&mut self.excess);
            let is_closed = self.close(first, depth - 1);
            money.reversed().apply(&mut self.excess);
            if is_closed {
                self.flipped.push(name);
                return true;
            }
        }
    }
}

//! Whether the final balances of a bank follow from the acknowledged transfers and some of the unknown ones, each at
//! most once. The total alone does not show a transfer that is lost, repeated or refused in vain.

mod search;

use crate::final_check::FinalVerdict;
use crate::properties::{RUNS_ONCE, TOLD_THE_TRUTH};
use search::{Move, Search};
use sim_core::outcome::{EXPECTED, Verdict};
use sim_core::{Evidence, Property, RequestId, Time};

/// What [`Books::judge`] judges.
pub const PROPERTIES: &[Property] = &[TOLD_THE_TRUTH, RUNS_ONCE];

/// The most work for a verdict, and for a guess. One unit is one look at a transfer or an account.
const WORK: u64 = 20_000_000;
const GUESS: u64 = 200_000;

/// What the client of a transfer has learnt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fate {
    /// It took effect.
    Done,
    /// It had no effect, and will never have one.
    Refused,
    /// Nothing.
    Unknown,
}

struct Transfer {
    id: RequestId,
    money: Move,
    called: Time,
    ended: Time,
    fate: Fate,
}

struct Audit {
    called: Time,
    ended: Time,
    balances: Vec<i64>,
}

/// The transfers and the reads of all balances. Only the last read is judged.
#[derive(Default)]
pub struct Books {
    first_account: i64,
    opening: i64,
    /// The number of accounts that a read must have.
    accounts: usize,
    transfers: Vec<Transfer>,
    audits: Vec<Audit>,
}

impl Books {
    /// Accounts are numbered from `first_account`, and each opens with the same balance.
    pub fn new(first_account: i64, opening: i64) -> Books {
        Books { first_account, opening, ..Books::default() }
    }

    /// A transfer starts.
    pub fn call(&mut self, id: RequestId, called: Time, [from, to, amount]: [i64; 3]) {
        let from = (from - self.first_account) as usize;
        let to = (to - self.first_account) as usize;
        self.accounts = self.accounts.max(from.max(to).saturating_add(1));
        let money = Move { from, to, amount };
        self.transfers.push(Transfer {
            id,
            money,
            called,
            ended: Time::NEVER,
            fate: Fate::Unknown,
        });
    }

    /// A transfer ends.
    pub fn end(&mut self, id: RequestId, at: Time, fate: Fate) {
        if let Some(transfer) = self.transfers.iter_mut().rfind(|transfer| transfer.id == id) {
            (transfer.ended, transfer.fate) = (at, fate);
        }
    }

    /// A read has returned these balances.
    pub fn read(&mut self, called: Time, ended: Time, balances: Vec<i64>) {
        self.audits.push(Audit { called, ended, balances });
    }

    /// The balances of this many accounts after the transfers that were acknowledged before this time.
    fn acknowledged(&self, accounts: usize, before: Time) -> Vec<i64> {
        let mut all = vec![self.opening; accounts];
        for transfer in self
            .transfers
            .iter()
            .filter(|transfer| transfer.fate == Fate::Done && transfer.ended < before)
        {
            transfer.money.apply(&mut all);
        }
        all
    }

    /// The search for a read. It starts with the transfers that are `guessed` to have taken effect.
    fn search(&self, audit: &Audit, guessed: &[bool]) -> Search {
        let mut search =
            Search::new(self.acknowledged(audit.balances.len(), audit.called), &audit.balances);
        for (index, one) in self.transfers.iter().enumerate() {
            let is_open =
                one.fate == Fate::Unknown || one.fate == Fate::Done && one.ended >= audit.called;
            if is_open && one.called <= audit.ended {
                search.offer(index, one.money, guessed[index]);
            }
        }
        search
    }

    /// Which transfers have taken effect, by the first read after each unknown one. A wrong guess costs only time.
    fn guess(&self) -> Vec<bool> {
        let mut guessed = vec![false; self.transfers.len()];
        let mut work = WORK;
        let mut audits = self.audits.iter();
        let mut last = Time::ZERO;
        for transfer in self
            .transfers
            .iter()
            .filter(|transfer| transfer.fate == Fate::Unknown && transfer.ended != Time::NEVER)
        {
            if transfer.ended >= last
                && work > 0
                && let Some(audit) = audits.find(|audit| {
                    audit.called > transfer.ended && audit.balances.len() >= self.accounts
                })
            {
                let mut search = self.search(audit, &guessed);
                search.run(GUESS);
                search.flipped.iter().for_each(|index| guessed[*index] ^= true);
                (last, work) =
                    (audit.called, work.saturating_sub(search.work + self.transfers.len() as u64));
            }
        }
        guessed
    }

    /// Whether the last read fits.
    pub fn verdict(&self) -> Verdict {
        match self.audits.last().filter(|last| last.balances.len() >= self.accounts) {
            Some(last) => self.search(last, &self.guess()).run(WORK),
            None => Verdict::NotJudged,
        }
    }

    /// The verdicts on the last read, with their reasons.
    pub fn judge(&self) -> [FinalVerdict; 2] {
        let verdict = self.verdict();
        let unknown =
            self.transfers.iter().filter(|transfer| transfer.fate == Fate::Unknown).count();
        let why = match (verdict, self.audits.last()) {
            (Verdict::Broken, Some(last)) => return self.explain(last, unknown),
            (Verdict::Holds, _) => String::new(),
            (Verdict::Unknown, _) => format!(
                "the search reached its limit, because {unknown} transfers have an unknown result"
            ),
            _ => "no final read covered all accounts".to_owned(),
        };
        let mut truth = FinalVerdict::new(TOLD_THE_TRUTH, verdict, &why);
        truth.evidence = Some(Evidence::new(
            (self.transfers.len() - unknown) as u64,
            "transfers with a known result",
        ));
        [truth, FinalVerdict::new(RUNS_ONCE, verdict, &why)]
    }

    /// Returns the verdicts of `told-the-truth` and `runs-once` for a last read of the balances that no choice of the
    /// unknown transfers explains.
    fn explain(&self, last: &Audit, unknown: usize) -> [FinalVerdict; 2] {
        // Show the balances that the acknowledged transfers lead to.
        let expected = self.acknowledged(last.balances.len(), last.called);
        let more = if unknown == 0 {
            String::new()
        } else {
            format!(", changed by any of the unknown transfers ({unknown})")
        };
        let mut why = format!(
            "the final balances do not follow from the answers to the transfers\
             {EXPECTED}{expected:?}{more}\nActual: {:?}",
            last.balances
        );

        // If a single transfer explains the difference, name it. `runs-once` fails only if that transfer took effect
        // twice.
        let mut runs_once =
            FinalVerdict::new(RUNS_ONCE, Verdict::NotJudged, "the final balances were wrong");
        let suspect = self.only_suspect(last);
        if let Some((Transfer { id, money, fate, .. }, is_extra)) = suspect {
            let from = money.from as i64 + self.first_account;
            let to = money.to as i64 + self.first_account;
            let mistake = match fate {
                Fate::Refused => "took effect, although it was refused",
                _ if is_extra => "took effect twice",
                _ => "had no effect, although it was acknowledged",
            };
            why +=
                &format!("\nThey fit if `transfer {from} {to} {}` ({id}) {mistake}.", money.amount);
            if is_extra && *fate != Fate::Refused {
                runs_once = FinalVerdict::new(RUNS_ONCE, Verdict::Broken, &why);
            }
        }

        let mut truth = FinalVerdict::new(TOLD_THE_TRUTH, Verdict::Broken, &why);
        truth.suspect = suspect.map(|(transfer, _)| transfer.id);
        [truth, runs_once]
    }

    /// The transfer that explains a wrong read, if it took effect once more (true) or once less. None if several do.
    fn only_suspect(&self, last: &Audit) -> Option<(&Transfer, bool)> {
        let mut search = self.search(last, &self.guess());
        let mut found = None;
        let work = GUESS.min(WORK / (1 + self.transfers.len() as u64));
        for transfer in self.transfers.iter().filter(|transfer| transfer.called <= last.ended) {
            for (money, is_again) in [(transfer.money, true), (transfer.money.reversed(), false)] {
                if (is_again || transfer.fate == Fate::Done)
                    && search.fits_after(money, work)
                    && found.replace((transfer, is_again)).is_some()
                {
                    return None;
                }
            }
        }
        found
    }

    /// Whether reads often have the right balances in another order. A transfer exchanges two balances only rarely.
    pub fn has_unordered_reads(&self) -> bool {
        let mut ordered = 0;
        let mut unordered = 0;
        for audit in
            self.audits.iter().filter(|audit| audit.balances.len() >= self.accounts).take(200)
        {
            let expected = self.acknowledged(audit.balances.len(), audit.called);
            let count =
                |all: &[i64], value: &i64| all.iter().filter(|balance| *balance == value).count();
            if expected == audit.balances {
                ordered += usize::from(count(&expected, &self.opening) < expected.len());
            } else {
                unordered +=
                    usize::from(expected.iter().all(|balance| {
                        count(&expected, balance) == count(&audit.balances, balance)
                    }));
            }
        }
        unordered > ordered
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::{NodeId, Rng};

    fn add(books: &mut Books, transfer: [i64; 3], fate: Fate) {
        let number = books.transfers.len() as u32 + 1;
        let id = RequestId { client: NodeId::client(0), number };
        let at = Time(u64::from(number) * 10);
        books.call(id, at, transfer);
        books.end(id, at, fate);
    }

    fn read(books: &mut Books, balances: &[i64]) {
        let at = Time(books.transfers.len() as u64 * 10 + 5);
        books.read(at, at, balances.to_vec());
    }

    fn apply(balances: &mut [i64], [from, to, amount]: [i64; 3]) {
        balances[from as usize] -= amount;
        balances[to as usize] += amount;
    }

    #[test]
    fn the_search_agrees_with_trying_each_subset() {
        let mut rng = Rng::at(1);
        let mut fitting = 0;
        for _ in 0..2_000 {
            let mut books = Books::new(0, 10);
            let mut real = [10; 4];
            let mut possible = vec![[10; 4]];
            for _ in 0..10 {
                let transfer = [4, 4, 6].map(|limit| rng.below(limit) as i64);
                let fate = [Fate::Done, Fate::Refused, Fate::Unknown, Fate::Unknown][rng.index(4)];
                let mut after = possible.clone();
                after.iter_mut().for_each(|one| apply(one, transfer));
                match fate {
                    Fate::Done => possible = after,
                    Fate::Unknown => possible.extend(after),
                    Fate::Refused => {}
                }
                if (fate == Fate::Refused) == (rng.below(4) == 0) {
                    apply(&mut real, transfer);
                }
                add(&mut books, transfer, fate);
                read(&mut books, &real);
            }
            let fits = possible.contains(&real);
            assert_eq!(books.verdict(), if fits { Verdict::Holds } else { Verdict::Broken });
            fitting += u32::from(fits);
        }
        assert!((400..1_600).contains(&fitting), "{fitting}");
    }

    #[test]
    fn a_single_wrong_transfer_is_named() {
        for (balances, words, once) in [
            ([10, 10, 10], "`transfer 1 2 3` (c1#1) had no effect", Verdict::NotJudged),
            ([4, 16, 10], "(c1#1) took effect twice", Verdict::Broken),
            ([7, 8, 15], "(c1#2) took effect, although it was refused", Verdict::NotJudged),
        ] {
            let mut books = Books::new(1, 10);
            add(&mut books, [1, 2, 3], Fate::Done);
            add(&mut books, [2, 3, 5], Fate::Refused);
            read(&mut books, &balances);
            let [truth, runs_once] = books.judge();
            assert!(truth.why.contains(words) && !books.has_unordered_reads(), "{}", truth.why);
            assert_eq!((truth.verdict, runs_once.verdict), (Verdict::Broken, once));
        }
    }

    #[test]
    fn hundreds_of_unknown_transfers_need_earlier_reads() {
        for (has_reads, verdict) in [(true, Verdict::Holds), (false, Verdict::Unknown)] {
            let mut rng = Rng::at(2);
            let mut books = Books::new(0, 100);
            let mut real = [100; 12];
            for number in 1..=400 {
                let transfer = [12, 12, 1_000].map(|limit| rng.below(limit) as i64);
                add(&mut books, transfer, Fate::Unknown);
                if rng.below(4) == 0 {
                    apply(&mut real, transfer);
                }
                if has_reads && number % 2 == 0 || number == 400 {
                    read(&mut books, &real);
                }
            }
            assert_eq!(books.verdict(), verdict);
        }
    }

    #[test]
    fn balances_in_another_order_are_recognised() {
        let mut books = Books::new(0, 10);
        add(&mut books, [0, 1, 3], Fate::Done);
        read(&mut books, &[10, 7, 13]);
        assert!(books.has_unordered_reads());
    }
}

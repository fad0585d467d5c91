//! The rumours that a node must still pass on, by the messages that it has sent and received.

use super::{Marks, includes};
use crate::node::{LosesInterest, Rules};

struct Hot {
    marks: Marks,
    contacts_left: u64,
    /// Whether it has arrived since the start of the round.
    is_fresh: bool,
    /// With `reset-counter`: the peers that needed it in this round, and those that knew it.
    useful: u64,
    useless: u64,
}

#[derive(Default)]
pub(crate) struct Interest(Vec<Hot>);

/// The coins that all nodes have tossed, and those that ended a rumour.
#[derive(Default)]
pub(crate) struct Coins {
    tosses: u64,
    stops: u64,
}

impl Coins {
    /// By Hoeffding's inequality, correct coins fail this test with a probability below 1e-13.
    pub(crate) fn are_fair(&self, k: u8) -> bool {
        let deviation = self.stops.abs_diff(self.tosses / u64::from(k)).saturating_sub(1);
        deviation * deviation <= 16 * self.tosses
    }
}

/// What decides whether a contact ends a rumour.
pub(crate) struct Contacts<'a> {
    pub rules: &'a Rules,
    pub coins: &'a mut Coins,
    /// Whether the node still has a rumour. Only this shows how its coins fell.
    pub keeps: &'a dyn Fn(&Marks) -> bool,
}

impl Contacts<'_> {
    /// Offers a rumour this many contacts. Returns how many it uses, at least and at most.
    fn spend(&mut self, hot: &mut Hot, offered: u64) -> (u64, u64) {
        if self.rules.stop == LosesInterest::Counter || self.rules.k == 1 {
            let used = offered.min(hot.contacts_left);
            hot.contacts_left -= used;
            return (used, used);
        }
        let stays = (self.keeps)(&hot.marks);
        hot.contacts_left = stays.into();
        if offered == 1 {
            self.coins.tosses += 1;
            self.coins.stops += u64::from(!stays);
        }
        (if stays { offered } else { 1 }, offered)
    }
}

impl Interest {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn hear(&mut self, marks: Marks, k: u8) {
        self.0.retain(|old| !includes(&marks, &old.marks));
        self.0.push(Hot { marks, contacts_left: k.into(), is_fresh: true, useful: 0, useless: 0 });
    }

    pub(crate) fn start_round(&mut self, k: u8) {
        for hot in &mut self.0 {
            let left = hot.contacts_left - hot.useless.min(1);
            hot.contacts_left = if hot.useful > 0 { k.into() } else { left };
            (hot.is_fresh, hot.useful, hot.useless) = (false, 0, 0);
        }
        self.0.retain(|hot| hot.contacts_left > 0);
    }

    /// Whether this rumour has arrived since the start of the round.
    pub(crate) fn is_fresh(&self, marks: &Marks) -> bool {
        self.0.iter().any(|hot| hot.is_fresh && hot.marks == *marks)
    }

    pub(crate) fn on_needed(&mut self, needed: &Marks) {
        self.0.iter_mut().filter(|hot| hot.marks == *needed).for_each(|hot| hot.useful += 1);
    }

    /// The number of rumours for this many peers, at least and at most.
    pub(crate) fn pass_on(&mut self, peers: u64, contacts: &mut Contacts<'_>) -> (u64, u64) {
        let rules = contacts.rules;
        let mut sum = (0, 0);
        for hot in self.0.iter_mut().filter(|hot| !(rules.lockstep && hot.is_fresh)) {
            let (min, max) =
                if rules.feedback { (peers, peers) } else { contacts.spend(hot, peers) };
            sum = (sum.0 + min, sum.1 + max);
        }
        self.0.retain(|hot| hot.contacts_left > 0);
        sum
    }

    pub(crate) fn on_feedback(&mut self, known: &Marks, contacts: &mut Contacts<'_>) {
        if let Some(hot) = self.0.iter_mut().find(|hot| hot.marks == *known) {
            match contacts.rules.reset_counter {
                true => hot.useless += 1,
                false => _ = contacts.spend(hot, 1),
            }
        }
        self.0.retain(|hot| hot.contacts_left > 0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_coin_that_never_ends_a_rumour_is_unfair() {
        assert!(Coins { tosses: 100, stops: 30 }.are_fair(2));
        assert!(!Coins { tosses: 100, stops: 0 }.are_fair(2));
    }
}

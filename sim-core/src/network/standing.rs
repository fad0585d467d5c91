//! The faults on links that have not healed.

use super::{LinkFault, LinkSet, Network, Traffic};
use crate::settings::Transport;
use std::cell::Cell;

/// A fault on links that has not healed.
#[derive(Clone, Debug)]
pub(super) struct Standing {
    number: u64,
    pub about: Traffic,
    pub fault: LinkFault,
    /// Whether it has affected a message.
    pub is_felt: Cell<bool>,
}

impl Network {
    pub(crate) fn add_fault(&mut self, number: u64, about: Traffic, fault: LinkFault) {
        self.faults.push(Standing { number, about, fault, is_felt: Cell::new(false) });
        self.recount();
    }

    pub(crate) fn remove_fault(&mut self, number: u64) {
        self.faults.retain(|fault| fault.number != number);
        self.recount();
    }

    /// Whether a fault on links has not affected any message.
    pub(crate) fn has_no_effect(&self, number: u64) -> bool {
        self.faults.iter().any(|fault| fault.number == number && !fault.is_felt.get())
    }

    /// Whether no fault on links is active.
    pub(crate) fn is_healed(&self) -> bool {
        self.faults.is_empty()
    }

    /// Whether no fault affects messages between two addresses, in either direction.
    pub(crate) fn is_well(&self, a: usize, b: usize) -> bool {
        let affects = |links: &LinkSet| a != b && (links.has(a, b) || links.has(b, a));
        !self.faults.iter().any(|fault| affects(&fault.about.links))
    }

    /// Removes all faults for which `kind` returns true.
    pub(crate) fn remove_faults(&mut self, kind: impl Fn(&LinkFault) -> bool) {
        self.faults.retain(|standing| !kind(&standing.fault));
        self.recount();
    }

    fn recount(&mut self) {
        self.cuts = self.faults.iter().filter(|f| matches!(f.fault, LinkFault::Cut)).count();
        self.stops_in_flight = self.cuts > 0 && self.transport != Transport::Stream
            || self.faults.iter().any(|f| matches!(f.fault, LinkFault::Hold));
        self.update_plain();
    }

    /// Whether a cut or a hold may stop messages that are already on their way.
    #[inline]
    pub(crate) fn stops_in_flight(&self) -> bool {
        self.stops_in_flight
    }

    /// Whether a cut stops a message from one address to another.
    #[inline]
    pub(crate) fn is_cut(&self, from: usize, to: usize) -> bool {
        self.cuts > 0 && from != to && self.cut_between(from, to)
    }

    #[cold]
    fn cut_between(&self, from: usize, to: usize) -> bool {
        let cuts = self.faults.iter().filter(|f| matches!(f.fault, LinkFault::Cut));
        let here = cuts.filter(|cut| cut.about.links.has(from, to));
        here.inspect(|cut| cut.is_felt.set(true)).count() > 0
    }

    /// Whether a cut loses a message that was already on its way.
    pub(crate) fn drops(&self, from: usize, to: usize) -> bool {
        self.transport != Transport::Stream && self.is_cut(from, to)
    }

    /// Whether a message must wait for a hold to heal.
    pub(crate) fn holds(&self, from: usize, to: usize) -> bool {
        let holds = self.faults.iter().filter(|f| matches!(f.fault, LinkFault::Hold));
        let here = holds.filter(|hold| from != to && hold.about.links.has(from, to));
        here.inspect(|hold| hold.is_felt.set(true)).count() > 0
    }
}

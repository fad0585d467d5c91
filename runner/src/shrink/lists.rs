//! Fewer faults, operations and affected messages: each list alone, and all three together if they depend on each
//! other.

use super::Size;
use super::ddmin::ddmin_in;
use super::shrinker::Shrinker;
use sim_core::{NodeId, ScriptedOperation};
use std::collections::BTreeSet;

/// The maximum number of periods into which a run is divided, to remove everything in one of them.
const STRETCHES: usize = 16;
/// Up to this number of elements, every pair is tried.
const FEW: usize = 12;

impl Shrinker<'_> {
    /// Removes large parts of all three lists, where a few runs show that they are not needed.
    pub(super) fn remove_large_parts(&mut self) {
        self.fewer_stretches();
        self.fewer_links_and_askers();
        self.fewer_in_parts(STRETCHES);
    }

    /// Reduces faults, operations and affected messages, and repeats this as long as one list makes another shorter.
    pub(super) fn reduce_lists(&mut self) {
        loop {
            let before = Size::of(&self.best);
            self.fewer_stretches();
            self.fewer_links_and_askers();
            self.fewer_in_parts(usize::MAX);
            self.ask_less();
            if Size::of(&self.best) == before || self.is_spent() {
                return;
            }
        }
    }

    /// Reduces each list alone, with a maximum number of parts.
    fn fewer_in_parts(&mut self, max: usize) {
        // Messages come first, because their faults depend on operations and on other faults.
        let messages = self.best.messages.clone();
        ddmin_in(max, messages, |some| self.keep_with(|s| s.messages = some.to_vec()));

        let faults = self.best.faults.clone();
        ddmin_in(max, faults, |some| self.keep_with(|s| s.faults = some.to_vec()));

        let operations = self.best.operations.clone().unwrap_or_default();
        if !operations.is_empty() {
            let keep =
                |some: &[ScriptedOperation]| self.keep_with(|s| s.operations = Some(some.to_vec()));
            ddmin_in(max, operations, keep);
        }
    }

    /// Removes everything that happens in a period of time.
    fn fewer_stretches(&mut self) {
        let elements = self.best.elements();
        ddmin_in(STRETCHES, elements, |some| self.keep_with(|s| s.set_elements(some)));
    }

    /// Removes everything that happens to the messages of one link, and all requests of one client with its messages.
    fn fewer_links_and_askers(&mut self) {
        let links: BTreeSet<_> =
            self.best.messages.iter().map(|message| (message.from, message.to)).collect();
        if links.len() > 1 {
            for link in links {
                self.keep_with(|s| s.messages.retain(|message| (message.from, message.to) != link));
            }
        }

        let clients = self.best.operations.iter().flatten().map(|written| written.client);
        let clients: BTreeSet<u32> = clients.collect();
        if clients.len() > 1 {
            for client in clients {
                self.keep_with(|s| {
                    let own = NodeId::client(client);
                    s.operations
                        .iter_mut()
                        .for_each(|all| all.retain(|operation| operation.client != client));
                    s.messages.retain(|message| message.from != own && message.to != own);
                });
            }
        }
    }

    /// Clients that draw their requests may at least send fewer.
    pub(super) fn ask_less(&mut self) {
        while self.best.operations.is_none() && self.best.clients.count > 0 {
            let count = self.best.clients.count;
            let limit = self.best.clients.operations;
            let fewer = if limit == 0 { 64 } else { limit / 2 };
            let less = fewer > 0 && self.keep_with(|s| s.clients.operations = fewer);
            if !less && !self.keep_with(|s| s.set_clients(count - 1)) {
                break;
            }
        }
    }

    /// Tries every pair if few elements are left and each alone is needed. Returns whether any pair was removed.
    pub(super) fn remove_pairs(&mut self) -> bool {
        let elements = self.best.elements();
        if elements.len() > FEW {
            return false;
        }

        (0..elements.len()).any(|later| {
            (0..later).any(|earlier| {
                let mut fewer = elements.clone();
                fewer.remove(later);
                fewer.remove(earlier);
                self.keep_with(|s| s.set_elements(&fewer))
            })
        })
    }
}

//! Which sockets may have the same port.

use crate::Binding;
use sim_core::Rng;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;

/// The number of released ports that are avoided: half of those that are chosen automatically.
const RECENT: usize = 8_192;

/// How a socket uses its port.
#[derive(Clone, Copy, Debug)]
pub struct Usage {
    pub binding: Binding,
    pub reuses_address: bool,
    pub reuses_port: bool,
    pub listens: bool,
}

impl Usage {
    /// Whether it keeps a new socket from the port; see `SO_REUSEADDR` and `SO_REUSEPORT` in socket(7).
    pub fn excludes(&self, new: &Usage, may_share: bool) -> bool {
        let shares = self.reuses_port && new.reuses_port
            || self.reuses_address && new.reuses_address && !self.listens;
        self.binding.overlaps(new.binding) && !(may_share && shares)
    }
}

/// A port, and a number for one of its sockets.
pub type Lease = (u16, u64);

/// The TCP ports that are in use, for a kernel that has no other table of its sockets.
#[derive(Default)]
pub struct Ports {
    used: BTreeMap<Lease, Usage>,
    leases: u64,
    /// The ports that were released last. A peer may not have noticed yet that their connections have ended.
    recent: BTreeSet<u16>,
    oldest_first: VecDeque<u16>,
}

impl Ports {
    /// The port that this socket can get: the one that it wants, or a free one for 0.
    pub fn choose(&self, wanted: Usage, rng: &mut Rng) -> io::Result<u16> {
        let is_used = |binding: Binding| {
            let new = Usage { binding, ..wanted };
            self.on(binding.port).any(|old| old.excludes(&new, wanted.binding.port != 0))
        };
        let best = wanted
            .binding
            .or_free(rng, &|binding| self.recent.contains(&binding.port) || is_used(binding));
        Ok(best.or_else(|_| wanted.binding.or_free(rng, &is_used))?.port)
    }

    pub fn hold(&mut self, usage: Usage) -> Lease {
        self.leases += 1;
        let lease = (usage.binding.port, self.leases);
        self.used.insert(lease, usage);
        lease
    }

    pub fn release(&mut self, lease: Lease) {
        if self.used.remove(&lease).is_some() && self.recent.insert(lease.0) {
            self.oldest_first.push_back(lease.0);
        }
        if self.recent.len() > RECENT
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            self.recent.remove(&oldest);
        }
    }

    pub fn has_listener(&self, binding: Binding) -> bool {
        self.on(binding.port).any(|usage| usage.listens && usage.binding == binding)
    }

    fn on(&self, port: u16) -> impl Iterator<Item = &Usage> {
        self.used.range((port, 0)..=(port, u64::MAX)).map(|(_, usage)| usage)
    }
}

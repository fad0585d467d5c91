//! `grantor-rules`: the grantor, judged by its messages, its disk and its own clock. No pause or drift excuses it.

use crate::locks::checks::{Shown, require};
use crate::locks::lease::grantor::Stored;
use crate::locks::lease::{Config, Fencing, Message, Node};
use crate::properties::GRANTOR_RULES;
use sim_core::context::Target;
use sim_core::{
    Cause, Effect, Evidence, Highlight, Invariant, NodeId, Nodes, Step, Time, VecMap, Violation,
};
use std::collections::BTreeMap;

/// The last grant.
#[derive(Clone, Copy)]
struct Lease {
    holder: NodeId,
    epoch: u64,
    /// It started between the request and the answer, so it ends between these times.
    ends: (Time, Time),
    /// The earliest time at which the grantor can have ordered the power-off.
    ordered: Option<Time>,
}

/// The grants so far.
#[derive(Default)]
pub struct Grants {
    lease: Option<Lease>,
    /// The arrival of the requests whose answers may still wait for the disk.
    arrived: BTreeMap<(NodeId, Time), Time>,
    /// By epoch: when the grantor wrote it to its disk, while the grant may still wait for the disk.
    written: VecMap<u64, Time>,
    count: u64,
    orders: Shown<NodeId>,
    has_switch: bool,
    /// The order to the switch since the last grant and restart, and whether its confirmation has arrived.
    order: Option<u64>,
    is_confirmed: bool,
}

impl Grants {
    fn grant(&mut self, new: Lease, now: Time, config: &Config) -> Result<(), &'static str> {
        self.count += 1;
        let is_confirmed = std::mem::take(&mut self.is_confirmed);
        self.order = None;

        // The same holder and epoch make a renewal.
        let Some(old) = self.lease.replace(new) else { return Ok(()) };
        if (old.holder, old.epoch) == (new.holder, new.epoch) {
            return require(
                new.ends.0 < old.ends.1 + config.lease,
                "renewed a lease that had ended",
            );
        }

        // Any other grant is a takeover.
        require(new.epoch > old.epoch, "granted a new lease without a higher epoch")?;
        require(now >= old.ends.0, "granted a new lease before the last one had ended")?;

        if self.has_switch {
            return require(is_confirmed, "did not wait for the confirmation of the power switch");
        }
        let is_off = old.ordered.is_some_and(|at| now >= at + config.power_off);
        require(
            is_off || config.fencing != Fencing::Stonith,
            "did not wait for the power-off of the last holder",
        )
    }

    /// After a restart, the disk says who holds the lease. The crash may have kept this grant from being sent.
    fn restart(
        &mut self,
        disk: Option<&Stored>,
        now: Time,
        config: &Config,
    ) -> Result<(), &'static str> {
        let old = self.lease;
        let written = std::mem::take(&mut self.written);
        (self.order, self.is_confirmed) = (None, false);
        self.lease.iter_mut().for_each(|lease| lease.ends.1 = now + config.lease);
        let Some(&Stored { holder: Some(holder), epoch, .. }) = disk else { return Ok(()) };
        let is_unsent = old.is_none_or(|old| old.epoch < epoch);
        let Some(&at) = written.get(&epoch).filter(|_| is_unsent) else { return Ok(()) };
        let ends = (at + config.lease, now + config.lease);
        self.lease = Some(Lease { holder, epoch, ends, ordered: None });
        require(
            old.is_none_or(|old| at >= old.ends.0),
            "stored a new lease before the last one had ended",
        )
    }

    /// Judges a message that the grantor sends to `to`. It is a grant, or else belongs to a power-off.
    fn judge_sent(
        &mut self,
        to: NodeId,
        message: &Message,
        at: Time,
        now: Time,
        config: &Config,
    ) -> Result<(), &'static str> {
        // Judge a grant. The lease starts between the arrival of its request and this step, so its end is a range.
        if let Message::Granted { epoch, asked, .. } = *message {
            let arrived = self.arrived.get(&(to, asked)).copied();
            let earliest_end = arrived.unwrap_or(now) + config.lease;
            let latest_end = now + config.lease;
            let ends = (earliest_end, latest_end);

            // If the lease may be over already, an order to power off may have waited for the disk with this grant.
            let ordered = if now >= earliest_end { Some(earliest_end) } else { None };
            let granted = self.grant(Lease { holder: to, epoch, ends, ordered }, now, config);
            return require(arrived.is_some(), "answered a request that it never got").and(granted);
        }

        // An order to the switch names the node to power off. Any other message goes to this node itself.
        let mut victim = to;
        let mut judged = Ok(());
        if let Message::Order { order, target } = *message {
            self.order = Some(order);
            victim = target;
            let is_holder = self.lease.is_some_and(|lease| lease.holder == target);
            judged = require(is_holder, "ordered to power off the wrong node");
        }

        judged = judged.and(self.order(victim, now, config));
        self.orders.push(at, victim);
        judged
    }

    fn ignore(&self, from: NodeId, now: Time, config: &Config) -> Result<(), &'static str> {
        let Some(Lease { holder, ends, .. }) = self.lease else { return Ok(()) };
        require(from != holder || now >= ends.0, "did not renew a running lease")?;
        require(
            now < ends.1 || config.fencing == Fencing::Stonith && !self.is_confirmed,
            "did not grant a lease that was free",
        )
    }

    fn order(&mut self, to: NodeId, now: Time, config: &Config) -> Result<(), &'static str> {
        if let Some(lease) = self.lease.as_mut().filter(|lease| lease.holder == to) {
            lease.ordered.get_or_insert(now);
            require(now >= lease.ends.0, "ordered to power off the holder of a running lease")?;
        }
        require(config.fencing == Fencing::Stonith, "ordered a power-off without STONITH")
    }
}

impl Invariant<Node> for Grants {
    const PROPERTIES: &'static [&'static str] = &[GRANTOR_RULES.name];

    /// Judges a step of the grantor: its restart, its messages, and a request that it leaves unanswered.
    fn check(&mut self, nodes: &Nodes<Node>, step: &Step<'_, Node>) -> Result<(), Violation> {
        let Some(Node::Grantor(grantor)) = nodes.process(step.machine) else { return Ok(()) };
        let config = &grantor.config;
        let now = nodes.clock(step.machine, step.at);
        self.has_switch = grantor.has_switch;

        // Note what the grantor learns in this step.
        let mut judged = Ok(());
        let mut unanswered = None;
        match step.cause {
            Cause::Boot => {
                judged = self.restart(nodes.durable(step.machine).next_back(), now, config)
            }
            Cause::Message { message: &Message::Confirmed { order }, .. } => {
                self.is_confirmed |= self.order == Some(order);
            }
            Cause::Message { from, message: &Message::Acquire(asked) } => {
                self.arrived.entry((from, asked)).or_insert(now);
                unanswered = Some(from);
            }
            _ => {}
        }

        // Judge what it sends. After a crash, `restart` also needs to know what it wrote.
        for effect in step.effects {
            if let Effect::Append { record, .. } = effect {
                self.written.entry(record.epoch).or_insert(now);
            }
            let Effect::Send { to: Target::One(to), ref message } = *effect else { continue };
            judged = judged.and(self.judge_sent(to, message, step.at, now, config));
            if matches!(message, Message::Granted { .. }) {
                unanswered = None;
            }
        }

        // Judge a request that got no answer, unless the answer may still wait for the disk.
        if !nodes.waits_for_disk(step.machine) {
            self.arrived.clear();
            self.written.clear();
            if let Some(from) = unanswered {
                judged = judged.and(self.ignore(from, now, config));
            }
        } else if let Some(lease) = &mut self.lease {
            // Once the lease may be over, assume that an order to power off waits behind an earlier sync.
            let (earliest_end, _) = lease.ends;
            let starts_sync = step.effects.iter().any(|effect| matches!(effect, Effect::Sync));
            if now >= earliest_end && !starts_sync {
                lease.ordered.get_or_insert(now);
            }
        }

        judged.map_err(|mistake| GRANTOR_RULES.violation(format!("{} {mistake}", step.node)))
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == GRANTOR_RULES.name)
            .then(|| Evidence::new(self.count, "grants and renewals of the lease"))
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.orders
            .show(|node| ("power-off orders", format!("the grantor orders to power off {node}")))
    }
}

//! Leader leases: their length, and the check that two nodes never hold one at the same time.

use sim_core::context::Kinds;
use sim_core::{
    Fact, Invariant, Machine, NodeId, Nodes, Process, ReadPath, Span, Step, Time, Violation,
    because,
};

/// How long a leader may use its lease, measured by its own clock from the start of the heartbeat round that
/// granted it.
///
/// The voters wait for at least `min`, measured by their clocks. The lease is shorter, so that it ends
/// first even if the leader's clock is slow and the voters' clocks are fast. Clocks drift by at most `drift`
/// parts per million.
pub fn length(min: Span, drift: u32) -> Span {
    let drift = u128::from(drift.min(1_000_000));
    Span((u128::from(min.0) * (1_000_000 - drift) / (1_000_000 + drift)) as u64)
}

/// A process that may hold a lease.
pub trait Lessee {
    /// The time on the node's own clock until which it may serve reads alone; `None` without a lease.
    fn lease_until(&self) -> Option<Time>;

    /// Whether this node has granted the lease: it has answered the round of heartbeats that the lease rests on.
    fn relies_on(&self, node: NodeId) -> bool;

    /// Whether the node leads and can decide new values.
    fn can_decide(&self) -> bool;
}

/// Cites the last extension of a lease, and what the node of the violating step `does` before its end.
#[cold]
fn cite_lease(holder: NodeId, until: Time, does: String) {
    because(move |past| {
        let leases = past.claimed(|fact| matches!(fact, Fact::Leases { .. }));
        leases.by(holder).last(format!("has a lease until {} on its own clock", until.short()));
        past.now(does);
    });
}

/// Explains that a node supports a new leader in this step, although it has granted a lease that is still valid.
pub fn let_down<P: Process + Lessee>(
    nodes: &Nodes<P>,
    step: &Step<'_, P>,
    supported: NodeId,
) -> Option<String> {
    let others = nodes.live().filter(|(machine, _)| *machine != step.machine);
    others.into_iter().find_map(|(machine, leader)| {
        let until = leader.lease_until().filter(|until| nodes.clock(machine, step.at) < *until)?;
        let name = nodes.identity(machine);
        (name != supported && leader.relies_on(step.node)).then(|| {
            cite_lease(name, until, format!("supports {supported}, while that lease is valid"));
            format!(
                "{} supported {supported}, although it had granted {name} a lease until {} on {name}'s clock",
                step.node,
                until.short()
            )
        })
    })
}

/// Two nodes never hold a lease at the same time, while clocks drift by at most the configured bound. No node is even
/// elected while another one holds a lease, because the next leader may accept writes before it has a lease.
///
/// It is enough to check whenever a leader is elected or decides a value, and whenever a lease is granted, extended or
/// used: if two leases overlap, they already do when the later one is granted.
#[derive(Clone, Debug, Default)]
pub struct LeaseDisjointness;

/// Returns when the lease of a machine ends, if it holds one that is still valid by its own clock.
#[inline]
fn valid_until<P: Process + Lessee>(nodes: &Nodes<P>, machine: Machine, at: Time) -> Option<Time> {
    let until = nodes.process(machine)?.lease_until()?;
    (nodes.clock(machine, at) < until).then_some(until)
}

/// Returns whether a node reports with this fact that it leads or decides.
#[inline]
fn shows_leadership(fact: &Fact) -> bool {
    matches!(fact, Fact::Leads { .. } | Fact::Decides { .. })
}

/// Returns whether a node reports with this fact that it has got or used a lease.
#[inline]
fn shows_lease(fact: &Fact) -> bool {
    matches!(fact, Fact::Leases { .. } | Fact::Reads { by: ReadPath::Lease })
}

impl<P: Process + Lessee> Invariant<P> for LeaseDisjointness {
    const PROPERTIES: &'static [&'static str] = &["lease-disjointness"];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    /// After a node has led or used a lease, checks that no other node holds one.
    #[inline]
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        // Skip steps in which the node neither leads nor holds a lease, because they cannot violate the property.
        let leads = step.facts().any(shows_leadership)
            && nodes.process(step.machine).is_some_and(Lessee::can_decide);
        let holds_lease =
            step.facts().any(shows_lease) && valid_until(nodes, step.machine, step.at).is_some();
        if !leads && !holds_lease {
            return Ok(());
        }

        // Look for another node with a valid lease.
        let epoch = |machine| nodes.role(machine).map(|(_, epoch)| epoch);
        for (other, _) in nodes.live().filter(|(machine, _)| *machine != step.machine) {
            let Some(until) = valid_until(nodes, other, step.at) else { continue };

            let (does, other_does) = if holds_lease {
                ("holds a lease", "also holds one")
            } else if epoch(step.machine) > epoch(other) {
                ("leads", "holds a lease")
            } else {
                // Allow an earlier leader to decide, because it may still learn that its last values were chosen.
                continue;
            };
            let why = format!(
                "{} {does}, but {} {other_does} until {} on its own clock",
                step.node,
                nodes.identity(other),
                until.short()
            );
            cite_lease(nodes.identity(other), until, format!("{does}, while that lease is valid"));
            return Err(Violation { property: "lease-disjointness", why });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lease_of_a_slow_leader_ends_before_fast_voters_stop_waiting() {
        for drift in [0, 1, 200, 10_000, 500_000, 999_999] {
            let min = Span::millis(150);
            let held = length(min, drift);
            // True time runs at these rates, in nanoseconds times a million.
            let slow = 1_000_000 - u128::from(drift);
            let fast = 1_000_000 + u128::from(drift);
            assert!(u128::from(held.0) * fast <= u128::from(min.0) * slow, "{drift}");
        }
        assert_eq!(length(Span::millis(150), 0), Span::millis(150));
        assert_eq!(length(Span::millis(150), u32::MAX), Span::ZERO);
    }
}

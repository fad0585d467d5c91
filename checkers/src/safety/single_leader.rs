//! An epoch has at most one leader.

use crate::properties::SINGLE_LEADER;
use sim_core::context::Kinds;
use sim_core::{
    Evidence, Fact, Invariant, NodeId, Nodes, Process, Step, VecMap, Violation, because,
};

/// How many epochs are remembered. A second leader of an older epoch is not detected.
const EPOCHS: usize = 4_096;

/// The leader of each epoch.
#[derive(Clone, Debug, Default)]
pub struct SingleLeader {
    leaders: VecMap<u64, NodeId>,
    checked: u64,
}

impl SingleLeader {
    /// A node leads an epoch. Returns an error if another node has led it.
    pub fn lead(&mut self, node: NodeId, epoch: u64) -> Result<(), String> {
        self.lead_named(node, epoch, &epoch)
    }

    /// Like [`lead`](Self::lead), for an epoch that has a name.
    #[doc(hidden)]
    pub fn lead_named(
        &mut self,
        node: NodeId,
        epoch: u64,
        name: &dyn std::fmt::Display,
    ) -> Result<(), String> {
        self.checked += 1;
        match self.leaders.get(&epoch) {
            Some(first) if *first != node => {
                let first = *first;
                because(move |past| {
                    past.claimed(|fact| *fact == Fact::Leads { epoch })
                        .by(first)
                        .first("becomes the leader");
                    past.now(format!("becomes the leader of the same epoch as {first}"));
                });
                return Err(format!("{node} leads epoch {name}, but {first} has already led it"));
            }
            Some(_) => {}
            None => {
                self.leaders.insert(epoch, node);
                if self.leaders.len() > EPOCHS {
                    self.leaders.pop_first();
                }
            }
        }
        Ok(())
    }

    /// Checks the facts of a step.
    #[inline]
    pub fn observe<P: Process>(&mut self, step: &Step<'_, P>) -> Result<(), String> {
        for fact in step.facts() {
            if let Fact::Leads { epoch } = fact {
                self.lead(step.node, *epoch)?;
            }
        }
        Ok(())
    }
}

impl<P: Process> Invariant<P> for SingleLeader {
    const PROPERTIES: &'static [&'static str] = &[SINGLE_LEADER.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    #[inline]
    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        self.observe(step).map_err(|why| SINGLE_LEADER.violation(why))
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == SINGLE_LEADER.name).then(|| Evidence::new(self.checked, "leaders"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_second_leader_of_an_epoch_is_named_with_the_first() {
        let mut checker = SingleLeader::default();
        assert_eq!(checker.lead(NodeId(0), 3), Ok(()));
        assert_eq!(checker.lead(NodeId(1), 4), Ok(()));
        assert_eq!(checker.lead(NodeId(0), 3), Ok(()), "it may claim so again");
        let why = checker.lead(NodeId(2), 3).unwrap_err();
        assert_eq!(why, "n3 leads epoch 3, but n1 has already led it");
    }

    #[test]
    fn old_epochs_are_forgotten_in_order() {
        let mut checker = SingleLeader::default();
        for epoch in 1..=EPOCHS as u64 + 1 {
            checker.lead(NodeId(0), epoch).unwrap();
        }
        assert!(checker.lead(NodeId(1), 2).is_err());
        assert_eq!(checker.lead(NodeId(1), 1), Ok(()));
    }
}

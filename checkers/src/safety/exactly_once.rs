//! Each request changes the state at one slot only, even if the client sent it several times.

use super::Ring;
use crate::properties::EXACTLY_ONCE;
use sim_core::context::Kinds;
use sim_core::{
    Evidence, Fact, Invariant, NodeId, Nodes, Process, RequestId, Step, VecMap, Violation, because,
};

/// How many requests of each client are remembered. A second execution of an older request is not detected.
const REQUESTS: usize = 4_096;

/// The slot at which each request was executed.
#[derive(Clone, Debug, Default)]
pub struct ExactlyOnce {
    /// By client: the slots at which its requests were executed.
    clients: VecMap<NodeId, Ring<Option<u64>, REQUESTS>>,
    checked: u64,
}

#[cold]
fn cite_executions(id: RequestId, earlier: u64, slot: u64) {
    because(move |past| {
        let executes = |fact: &Fact| match *fact {
            Fact::Executes { slot, client, number } => {
                (slot, NodeId::client(client), number) == (earlier, id.client, id.number)
            }
            _ => false,
        };
        past.claimed(executes).first(format!("executes {id} at slot {earlier}"));
        past.now(format!("executes {id} at slot {slot}"));
    });
}

impl ExactlyOnce {
    /// A request of a client is executed at a slot. Returns an error if it was executed at a different slot before.
    #[inline]
    pub fn execute(&mut self, client: u32, number: u32, slot: u64) -> Result<(), String> {
        self.checked += 1;
        let client = NodeId::client(client);

        // The ring counts from 1, and a program may count from 0.
        match self.clients.entry(client).or_default().at(u64::from(number) + 1) {
            Some(earlier @ None) => *earlier = Some(slot),
            Some(Some(earlier)) if *earlier != slot => {
                cite_executions(RequestId { client, number }, *earlier, slot);
                return Err(format!(
                    "request {number} of {client} was executed at slot {slot} and at slot {earlier}"
                ));
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks the facts of a step. An operation that no client called may be executed again, because the service
    /// ignores it if it is outdated.
    #[inline]
    pub fn observe<P: Process>(&mut self, step: &Step<'_, P>) -> Result<(), String> {
        for fact in step.facts() {
            if let Fact::Executes { slot, client, number } = *fact
                && !NodeId::client(client).names_a_leader()
            {
                self.execute(client, number, slot)?;
            }
        }
        Ok(())
    }
}

impl<P: Process> Invariant<P> for ExactlyOnce {
    const PROPERTIES: &'static [&'static str] = &[EXACTLY_ONCE.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    #[inline]
    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        self.observe(step).map_err(|why| EXACTLY_ONCE.violation(why))
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == EXACTLY_ONCE.name).then(|| Evidence::new(self.checked, "executed requests"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_that_is_executed_at_two_slots_is_reported() {
        let mut checker = ExactlyOnce::default();
        assert_eq!(checker.execute(0, 2, 5), Ok(()));
        assert_eq!(checker.execute(0, 1, 6), Ok(()), "requests may overtake each other");
        assert_eq!(checker.execute(0, 2, 5), Ok(()), "another node executes the same");
        let why = checker.execute(0, 2, 9).unwrap_err();
        assert_eq!(why, "request 2 of c1 was executed at slot 9 and at slot 5");
    }

    #[test]
    fn slots_and_requests_may_count_from_zero() {
        let mut checker = ExactlyOnce::default();
        assert_eq!(checker.execute(0, 0, 0), Ok(()));
        assert!(checker.execute(0, 0, 1).is_err());
    }

    #[test]
    fn old_requests_are_forgotten_without_false_alarms() {
        let mut checker = ExactlyOnce::default();
        for number in 1..=3 * REQUESTS as u32 {
            checker.execute(4, number, u64::from(number)).unwrap();
        }
        assert_eq!(checker.execute(4, 1, 77), Ok(()), "forgotten");
        assert!(checker.execute(4, 3 * REQUESTS as u32, 77).is_err());
    }
}

//! The properties of Fig. 3 of the paper, and some of the thesis, checked at every step.
//!
//! Checks that need only facts are in [`checkers::safety`]. The checks here read the state of the servers and keep
//! their own history. They need it because servers could lose a committed entry together and then agree on another
//! one; the remaining states would not show this.

mod commits;
pub(super) mod duties;
mod elections;
mod leases;
mod logs;
mod members;
mod premises;
mod reads;
mod stickiness;
mod succession;
mod terms;

pub use commits::Commits;
pub use elections::ElectionSafety;
pub use leases::Leases;
pub use logs::{LeaderAppendOnly, LogMatching};
pub use members::ConfigurationSafety;
pub use reads::ReadConfirmation;
pub use stickiness::LeaderStickiness;
pub use succession::Succession;
pub use terms::{Monotonicity, PreVoteFree};

use super::log::Entry;
use super::message::Record;
use super::{Raft, words};
use crate::raft::promises::STATE_MACHINE_SAFETY;
use checkers::safety::{Agreement, ExactlyOnce, named};
use common::per_machine::PerMachine;
use sim_core::context::Kinds;
use sim_core::{Invariant, Machine, Nodes, Service, Step, Violation};

/// Every safety property of Raft except linearizability, which is checked against the history of the clients.
pub type Invariants = (
    ElectionSafety,
    LeaderAppendOnly,
    LogMatching,
    Commits,
    StateMachineSafety,
    Monotonicity,
    ExactlyOnce,
    LeaderStickiness,
    ConfigurationSafety,
    Succession,
    ReadConfirmation,
    Leases,
);

/// All servers that apply an index apply the same entry there (Fig. 3). Where servers report a hash of their state,
/// the states must be equal too.
#[derive(Clone, Debug, Default)]
pub struct StateMachineSafety(Agreement);

impl<S: Service> Invariant<Raft<S>> for StateMachineSafety {
    const PROPERTIES: &'static [&'static str] = &[STATE_MACHINE_SAFETY.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    #[inline]
    fn check(&mut self, nodes: &Nodes<Raft<S>>, step: &Step<'_, Raft<S>>) -> Result<(), Violation> {
        self.0.observe(step).map_err(|why| {
            let why = named(&why, |checksum| {
                let entry = entries(nodes).find(|entry| entry.checksum == checksum)?;
                Some(format!("{} from term {}", words::payload(&entry.payload), entry.term))
            });
            STATE_MACHINE_SAFETY.violation(why)
        })
    }
}

/// The entries in the logs of the running servers, and on all disks.
#[cold]
fn entries<S: Service>(nodes: &Nodes<Raft<S>>) -> impl Iterator<Item = &Entry<S>> {
    let live = nodes.live().flat_map(|(_, raft)| raft.log().after(0)).map(|(_, entry)| entry);
    let records = (0..nodes.len()).flat_map(|machine| nodes.durable(machine as Machine));
    live.chain(records.filter_map(|record| match record {
        Record::Entry { entry, .. } => Some(entry),
        _ => None,
    }))
}

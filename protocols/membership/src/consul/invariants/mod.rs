//! The checks and measures of Consul. The member lists have the [checks of SWIM](crate::swim::invariants).

mod answers;
mod convergence;
mod health;
mod sessions;

pub use answers::Answers;
pub(super) use convergence::diverged;
pub use health::Health;
pub use sessions::{Holders, Sessions};

use super::Agent;
use super::catalog::Catalog;
use super::layout::Dc;
use sim_core::{Nodes, Step, VecMap};

/// For each data center: the newest state that any of its servers has reached, with its log index.
#[derive(Default)]
struct Newest(VecMap<Dc, (u64, Catalog)>);

impl Newest {
    /// The states before and after a step, if its server was the first to apply some entries.
    fn advance<'a>(
        &mut self,
        nodes: &'a Nodes<Agent>,
        step: &Step<'_, Agent>,
    ) -> Option<(Dc, Catalog, &'a Catalog)> {
        let agent = nodes.process(step.machine)?;
        let (raft, known) = (agent.raft()?, self.0.entry(agent.dc).or_default());
        (raft.last_applied() > known.0).then(|| {
            let (_, old) = std::mem::replace(known, (raft.last_applied(), raft.service().clone()));
            (agent.dc, old, raft.service())
        })
    }
}

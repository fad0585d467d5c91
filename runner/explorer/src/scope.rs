//! Assumptions about time and crashes, and the questions of a search beside its invariants.

use sim_core::{Fact, NodeId};

/// What a search has in addition to its [`Model`](crate::Model), whose fields are fixed.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Scope {
    /// Whether all messages arrive before time passes, and all clocks agree.
    pub is_timely: bool,
    /// Whether a crash is for ever.
    pub stays_down: bool,
    /// The nodes that never crash.
    pub spared: Vec<NodeId>,
    /// Whether states are continued in a normal run, to find dead ends.
    ///
    /// Each successor of a dead end is one too. So it is enough to continue the states in which all messages have
    /// arrived or are lost, and all nodes that will restart have done so.
    pub continues: bool,
    /// Whether each call of a handler is judged again with each new history.
    pub judges_steps: bool,
    /// The facts for which a shortest order is wanted.
    pub sought: Vec<Sought>,
}

impl Scope {
    /// Without true time, a node that restarts at once and then hears nothing stands for one that restarts later.
    pub(crate) fn restarts_at_once(&self) -> bool {
        !self.is_timely && !self.stays_down
    }
}

/// A fact that a node may claim.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Sought {
    /// Its [name](Fact::name).
    pub name: &'static str,
    /// Its step, slot or epoch; or 1 for yes and commit, and 0 for no and abort.
    pub detail: Option<u64>,
    /// The node.
    pub node: Option<NodeId>,
}

impl Sought {
    pub(crate) fn is(&self, node: NodeId, fact: &Fact) -> bool {
        let detail = match *fact {
            Fact::Campaigns { epoch } | Fact::Leads { epoch } | Fact::Follows { epoch } => {
                Some(epoch)
            }
            Fact::Decides { slot, .. } | Fact::Truncates { slot } => Some(slot),
            Fact::Does { step, .. } | Fact::Undoes { step, .. } | Fact::Declines { step, .. } => {
                Some(step.into())
            }
            Fact::Votes { yes, .. } | Fact::Concludes { commits: yes, .. } => Some(yes.into()),
            _ => None,
        };
        fact.name() == self.name
            && self.node.is_none_or(|sought| sought == node)
            && (self.detail.is_none() || self.detail == detail)
    }
}

//! Election: clients ask who leads, and nodes answer what they believe.
//!
//! No sequential specification can check these answers. While a leader is replaced, one node may name the old leader
//! and another the new one, and both are right to do so. The checks are about which node took which one for the
//! leader, and for how long: see [`elected`](crate::safety::elected).

use crate::client::{Paced, Sends, Workload};
use crate::final_check::{self, FinalCheck};
use crate::model::{Judged, Model};
use serde::Serialize;
use sim_core::process::NoOptions;
use sim_core::{ClientContext, NodeId, Service};

/// The service, which has no state of its own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Election;

/// The only question: who leads?
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct WhoLeads;

/// The node that another node takes for the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Belief {
    /// This node leads, in this epoch.
    Leads {
        /// The leader.
        node: NodeId,
        /// The epoch in which it leads. Later epochs have higher numbers.
        epoch: u64,
    },
    /// No node leads.
    Nobody,
}

impl Service for Election {
    type Op = WhoLeads;
    type Reply = Belief;
    type Client = Elector;

    fn apply(&mut self, WhoLeads: &WhoLeads) -> Belief {
        Belief::Nobody
    }

    fn belief(_: &WhoLeads, leader: Option<(NodeId, u64)>) -> Option<Belief> {
        Some(leader.map_or(Belief::Nobody, |(node, epoch)| Belief::Leads { node, epoch }))
    }

    /// An answer without a leader counts as a failure. Otherwise a cluster that never elects a leader would seem to
    /// serve its clients.
    fn is_failure(reply: &Belief) -> bool {
        *reply == Belief::Nobody
    }

    fn named_leader(reply: &Belief) -> Option<NodeId> {
        if let Belief::Leads { node, .. } = reply { Some(*node) } else { None }
    }

    fn is_read(_: &WhoLeads) -> bool {
        true
    }

    fn show_op(_: &WhoLeads) -> String {
        "leader".into()
    }

    fn describe_op(_: &WhoLeads) -> Option<String> {
        Some("name the leader".into())
    }

    fn describe_reply(reply: &Belief) -> Option<String> {
        Some(match reply {
            Belief::Leads { node, .. } => format!("{node} leads"),
            Belief::Nobody => "no leader".into(),
        })
    }

    fn show_reply(reply: &Belief) -> String {
        match reply {
            Belief::Leads { node, epoch } => format!("{node} in {epoch}"),
            Belief::Nobody => "nobody".into(),
        }
    }

    fn read_op(text: &str) -> Option<WhoLeads> {
        (text.trim() == "leader").then_some(WhoLeads)
    }
}

impl Model for Election {
    const FINAL_CHECK: Option<FinalCheck<Self>> =
        FinalCheck::new(&[crate::properties::LEADER_AGAIN], final_check::leader::check);
    const JUDGED: Judged<Election> = Judged::Beliefs;
}

/// A client that asks a random node each time.
pub type Elector = Paced<AsksWhoLeads>;

/// The operations of an [`Elector`]: always the same question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct AsksWhoLeads;

impl Workload for AsksWhoLeads {
    type Service = Election;
    type Load = NoOptions;

    fn loads() -> Vec<(&'static str, NoOptions)> {
        vec![("who-leads", NoOptions {})]
    }

    fn new(_: &NoOptions, _: u32, _: u32) -> AsksWhoLeads {
        AsksWhoLeads
    }

    fn next(&mut self, _: &mut ClientContext<Election>) -> WhoLeads {
        WhoLeads
    }

    fn sends(&self, WhoLeads: &WhoLeads) -> Sends {
        Sends::Anywhere
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_question_reads_as_it_shows() {
        assert_eq!(Election::read_op(&Election::show_op(&WhoLeads)), Some(WhoLeads));
        assert_eq!(Election::read_op("leader n1"), None);
        let reply = Belief::Leads { node: NodeId(2), epoch: 7 };
        assert_eq!(Election::show_reply(&reply), "n3 in 7");
    }

    #[test]
    fn answers_are_what_nodes_believe() {
        let leader = Some((NodeId(2), 7));
        let told = Election::belief(&WhoLeads, leader);
        assert_eq!(told, Some(Belief::Leads { node: NodeId(2), epoch: 7 }));
        assert_eq!(Election::belief(&WhoLeads, None), Some(Belief::Nobody));
        assert!(Election::is_failure(&Belief::Nobody), "an answer without a leader is a failure");
        assert_eq!(Election::judged().property(), None, "no order of answers is wrong");
    }
}

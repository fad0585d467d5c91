//! The promises and votes from which an exercise starts. Their ballots belong to a proposer that is gone.

use super::message::{Record, Vote};
use super::{Config, Key, Paxos, Value};
use crate::given::{HIGHEST, in_order, refusal};
use crate::single_decree::promises::{PROMISE_INTEGRITY, PROPOSAL_RULE};
use crate::single_decree::rules::{Given, Rules};
use checkers::model::decisions::{DecisionOp, Decisions};
use common::ballot::Ballot;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::history::History;
use sim_core::{Ending, NodeId, RequestId, Time, World};

pub(crate) const KEY: Key = 1;

/// What an acceptor has on its disk at the start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct GivenAcceptor {
    /// The highest ballot that it has promised. Default: the highest that any acceptor has accepted.
    promised: Option<u64>,
    /// The last ballot in which it has accepted a value, from 1.
    accepted: u64,
    /// The value that it accepted in that ballot.
    value: Option<Value>,
}

impl Config {
    /// Returns the promise and the last vote of each given acceptor, or why no run leads to them.
    pub(super) fn given_acceptors(&self) -> Result<Given<Ballot>, String> {
        let given = in_order(&self.start)?;

        // The ballots belong to a proposer outside the cluster. Round 0 means no ballot.
        let proposer = NodeId(given.len() as u32);
        let ballot_of =
            |round| if round == 0 { Ballot::default() } else { Ballot { round, proposer } };

        // By default, an acceptor has promised the highest ballot that any has accepted.
        let highest = given.iter().map(|acceptor| acceptor.accepted).max().unwrap_or(0);
        let promise_of = |acceptor: &GivenAcceptor| acceptor.promised.unwrap_or(highest);

        let mut all = Vec::new();
        for (node, acceptor) in (0..).map(NodeId).zip(&given) {
            let accepted = acceptor.accepted;
            let promised = promise_of(acceptor);
            let has_voted = accepted > 0;
            if acceptor.value.is_some() != has_voted || promised > HIGHEST {
                return Err(format!(
                    "`start` is incomplete for {node}; write `accepted` and `value` together, and ballots \
                        from 1 to {HIGHEST}"
                ));
            }

            // Refuse a vote above the promise, because a vote is a promise as well.
            if promised < accepted {
                let why = format!(
                    "{node} has accepted ballot {accepted}, which is also a promise; raise its `promised`"
                );
                return Err(refusal(PROMISE_INTEGRITY.name, &why));
            }

            // Refuse a vote in a ballot that no majority has promised, because it cannot have had a proposal.
            let promisers = given.iter().filter(|other| promise_of(other) >= accepted).count();
            if promisers < self.quorums().election().size(given.len()) {
                let why = format!(
                    "{node} has accepted ballot {accepted}, but no majority has promised it; raise `promised` of others"
                );
                return Err(refusal(PROPOSAL_RULE.name, &why));
            }

            let vote = acceptor.value.map(|value| Vote { ballot: ballot_of(accepted), value });
            all.push((ballot_of(promised), vote));
        }
        Ok(all)
    }

    /// Why no run can lead to `start`, if none can.
    pub(super) fn start_complaint(&self) -> Option<String> {
        self.given_acceptors().map_or_else(Some, |all| {
            let found = Rules::default().start_from(KEY, &all).err()?;
            Some(refusal(found.property, &format!("{}; give both the same value", found.why)))
        })
    }
}

/// Each accepted value comes from a client that is gone, and that never learnt the result.
pub(super) fn fill_disks(world: &mut World<Paxos>, history: &mut History<Decisions>) {
    let given = world.nodes().config().given_acceptors().unwrap_or_default();
    let mut values = Vec::new();
    for (node, (promised, vote)) in (0..).map(NodeId).zip(given) {
        let records = vote.map(|vote| Record::Voted(KEY, vote)).into_iter();
        world.fill_disk(node, records.chain([Record::Promised(KEY, promised)]).collect());
        if let Some(Vote { value, .. }) = vote.filter(|vote| !values.contains(&vote.value)) {
            values.push(value);
            let id = RequestId {
                client: NodeId::client(world.settings().clients),
                number: values.len() as u32,
            };
            history.invoke(id, DecisionOp::Propose { key: KEY, value }, Time::ZERO);
            history.ret(id, Ending::Unknown, Time::ZERO);
        }
    }
}

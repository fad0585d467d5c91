//! What the workloads demand of any cluster.

use super::{EACH_KIND, FINAL_READS, run};
use checkers::properties::{ALL_END, LIVE_AGAIN, SINGLE_LEADER};
use harness::{Description, Promise, Protocol, Setup};
use sim_core::fault::FaultKind;
use sim_core::{NodeId, Property};

pub(crate) const MAX_NODES: u32 = 100;

pub(crate) const READS_AT_THE_END: Property = Property::liveness(
    FINAL_READS,
    "after all faults have healed, the data can be read again, and each node responds to the final reads",
);

pub(crate) const WRITES_AGAIN: Property = Property::liveness(
    "writes-again",
    "after all faults have healed, the cluster accepts a write again",
);
pub(crate) const NODES_RECOVER: Property = Property::liveness(
    "nodes-recover",
    "after the faults, each running node becomes ready again, and responds if it did before",
);

/// What keeps a run going after the faults. If it has a property, it violates that at the end of the recovery time.
#[derive(Default)]
pub(crate) struct Debt {
    pub property: &'static str,
    pub why: String,
    /// The node that owes it.
    pub node: Option<NodeId>,
}

impl Debt {
    pub(crate) fn new(property: &'static str, why: String) -> Debt {
        Debt { property, why, node: None }
    }

    pub(crate) fn of(node: NodeId, property: &'static str, what: &str) -> Debt {
        Debt { property, why: format!("{node} {what}"), node: Some(node) }
    }

    pub(crate) fn for_engine(all: Vec<Debt>) -> Vec<(&'static str, String)> {
        all.into_iter().map(|debt| (debt.property, debt.why)).collect()
    }
}

/// What the workloads demand under these kinds of fault.
pub(crate) fn with_workloads<'a, P: Protocol>(kinds: &[FaultKind]) -> Description<'a, P> {
    let live_again = LIVE_AGAIN.means("clients get responses again after all faults have healed");
    let description = Description::<P>::new()
        .promises(Promise::all_under(kinds, super::promises()))
        .promise(kinds, &[READS_AT_THE_END, live_again])
        .only_when(
            |setup| ends_with_reads(setup) || run::with(|run| run.recovery.reads > 0),
            &[READS_AT_THE_END],
        )
        .only_when(|setup| !ends_with_reads(setup), &[LIVE_AGAIN])
        .nodes(1..=MAX_NODES)
        .recovery_time(|_| run::RECOVERY)
        .measures(harness::lock_measures());
    super::facts::promised(description, kinds)
}

/// Why a kind of fault cannot be injected into any program.
pub(crate) fn refuses(kind: FaultKind) -> Option<&'static str> {
    kind.is_lie().then_some("splitbrain cannot make a program Byzantine")
}

/// Why a property that has not failed is not judged.
pub(crate) fn doubts(property: &str) -> Option<String> {
    let why = run::with(|run| {
        if run.recovery.is_untried(property) {
            Some("the recovery time (`settle`) ended before this check was complete")
        } else if property == EACH_KIND && !run.facts.terms.has_clients {
            Some("there were no clients")
        } else if property == SINGLE_LEADER.name && run.facts.leaders.has_unnamed_shards {
            Some(
                "several nodes led the first term, which is normal if they lead different shards; name the shard or \
                 shards with `shard` in [server]",
            )
        } else if let Some(doubt) = run.facts.doubt(property) {
            Some(doubt)
        } else if run.facts.rests_on_hidden_line(property) {
            Some(
                "a participant logged nothing for a committed transaction, but a crash may have hidden its line",
            )
        } else if property != ALL_END.name {
            None
        } else if !run.is_whole {
            Some("a node stayed down")
        } else {
            let why = "a node voted yes, restarted, and never logged the commit";
            run.facts.transactions.has_unstated_commit().then_some(why)
        }
    });
    why.map(str::to_owned)
}

fn ends_with_reads<P: Protocol>(setup: &Setup<'_, P>) -> bool {
    setup.clients.is_some() && run::with(|run| run.workload.has_final_reads())
}

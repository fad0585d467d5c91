//! What a [`Library`] promises, and which faults it cannot take.

use crate::{Library, SansIo};
use checkers::properties::{AGREEMENT, CATCH_UP};
use common::{Configured, Description, Protocol};
use sim_core::fault::FaultKind;
use sim_core::{NodeId, Safety};
use std::any::TypeId;

pub(crate) const NO_COPY: &str = "its messages cannot be copied; set `Library::COPY`";

const USUAL_CAUSES: &str = "The usual causes are a `static` that keeps state between runs, addresses in memory, maps \
    with `ahash` or `foldhash`, and a `HashMap` that `state_summary` creates. Without the shims, also each other \
    `HashMap`, `rand` and `std::time`";

impl<L: Library> Protocol for SansIo<L> {
    type Safety = L::Safety;

    fn about() -> &'static str {
        L::ABOUT
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let properties = L::Safety::properties();
        let usual = Description::new()
            .only_if(properties.contains(&AGREEMENT.name), &[CATCH_UP])
            .promises(linked::usual_promises::<L::Service>(properties, L::FAULTS));
        L::describe(options.config, usual).promise_deadlines(L::FAULTS).adapter(|adapter| {
            adapter.usual_causes = USUAL_CAUSES;
            adapter.versions = || linked::VERSIONS.clone();
            adapter.refuses = refuses::<L>;
            adapter.around_run = |job, trace, go_on, simulate| {
                linked::isolated((TypeId::of::<Self>(), hang), (job, trace), go_on, &simulate)
            };
        })
    }
}

fn refuses<L: Library>(kind: FaultKind) -> Option<&'static str> {
    match kind {
        FaultKind::Twins => Some("the state of a library cannot be copied"),
        FaultKind::Forge | FaultKind::Equivocate => {
            Some("the messages of a library cannot be changed")
        }
        FaultKind::Duplicate | FaultKind::Replay => L::COPY.is_none().then_some(NO_COPY),
        _ => None,
    }
}

fn hang(node: NodeId, seconds: u64) -> String {
    format!(
        "{node} has handled one event for {seconds} s of real time. Look for an endless loop or a blocking call."
    )
}

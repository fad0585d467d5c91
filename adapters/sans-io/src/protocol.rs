//! What a [`Library`] promises, and which faults it cannot take.

use crate::{Library, SansIo};
use checkers::properties::{AGREEMENT, CATCH_UP};
use harness::{Adapter, Configured, Description, Job, Monitor, Protocol, RunOutput, Simulate};
use sim_core::fault::FaultKind;
use sim_core::{NodeId, Safety};
use std::any::TypeId;
use std::marker::PhantomData;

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
        L::describe(options.config, usual)
            .promise_deadlines(L::FAULTS)
            .adapter(&LibraryAdapter::<L>(PhantomData))
    }
}

struct LibraryAdapter<L>(PhantomData<fn() -> L>);

impl<L: Library> Adapter for LibraryAdapter<L> {
    fn run(&self, job: &Job<'_>, monitor: &dyn Monitor, simulate: Simulate<'_>) -> RunOutput {
        linked::isolated(TypeId::of::<SansIo<L>>(), hang, job, monitor, simulate)
    }

    fn usual_causes(&self) -> &'static str {
        USUAL_CAUSES
    }

    fn versions(&self) -> Vec<(String, String)> {
        linked::VERSIONS.clone()
    }

    fn refuses(&self, kind: FaultKind) -> Option<&'static str> {
        refuses::<L>(kind)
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

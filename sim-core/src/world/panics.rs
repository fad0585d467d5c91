//! The step in which the code of a node panics.

use super::World;
use crate::environment::Environment;
use crate::observe::{Cause, Machine, Observer};
use crate::process::{NodeId, Process};
use std::any::Any;
use std::panic::resume_unwind;

impl<P: Process> World<P> {
    /// Ends the process, shows its last step without effects, and lets the panic continue.
    #[cold]
    #[inline(never)]
    pub(super) fn panicked(
        &mut self,
        (machine, event): (Machine, u64),
        cause: Cause<'_, P>,
        panic: Box<dyn Any + Send>,
        observer: &mut dyn Observer<P>,
    ) -> ! {
        let node = self.nodes.identity(machine);
        let doing = match &cause {
            Cause::Message { from, message } => {
                format!("handled `{}` from {from}", P::KINDS[P::kind(message)])
            }
            Cause::Request(request) => format!("handled a request of {}", request.id.client),
            Cause::Timer(_) => "handled a timer".to_owned(),
            Cause::Boot => "started".to_owned(),
            Cause::Synced | Cause::Killed => "handled the end of a sync".to_owned(),
        };
        self.env.panicked = Some((node, doing));

        // Its state may be half changed, so nothing may read it.
        self.nodes.list[machine as usize].process = None;
        self.show_aside(node, event, cause, &[], observer);
        resume_unwind(panic)
    }
}

impl Environment {
    /// The node whose code has panicked, and what it did at that time, such as "handled a timer".
    #[doc(hidden)]
    pub fn panicked(&self) -> Option<&(NodeId, String)> {
        self.panicked.as_ref()
    }
}

//! The step in which the code of a node panics.

use super::World;
use crate::environment::Environment;
use crate::foreign::is_foreign;
use crate::observe::{Cause, Machine, Observer};
use crate::process::{NodeId, Process};
use std::any::Any;
use std::panic::resume_unwind;

/// The cause of a step, without the protocol's types.
enum Doing {
    Message(&'static str, NodeId),
    Request(NodeId),
    Timer,
    Boot,
    Sync,
}

/// The kind of a message. Foreign code is not asked, because it has just panicked.
fn kind<P: Process>(message: &P::Message) -> &'static str {
    if const { is_foreign::<P>() } {
        P::KINDS[P::kind(message)]
    } else {
        crate::trace::kind::<P>(message)
    }
}

impl<P: Process> World<P> {
    /// Ends the process, shows its last step without effects, and lets the panic continue.
    #[cold]
    #[inline(never)]
    pub(super) fn panicked(
        &mut self,
        machine: Machine,
        event: u64,
        cause: Cause<'_, P>,
        panic: Box<dyn Any + Send>,
        observer: &mut dyn Observer<P>,
    ) -> ! {
        let node = self.nodes.identity(machine);
        let doing = match &cause {
            Cause::Message { from, message } => Doing::Message(kind::<P>(message), *from),
            Cause::Request(request) => Doing::Request(request.id.client),
            Cause::Timer(_) => Doing::Timer,
            Cause::Boot => Doing::Boot,
            Cause::Synced | Cause::Killed => Doing::Sync,
        };
        self.env.note_panic(node, doing);
        if crate::marks::close() {
            self.env.collect_marks(node, &mut None);
        }

        // Its state may be half changed, so nothing may read it.
        self.nodes.list[machine as usize].process = None;
        self.show_aside(node, event, cause, &[], observer);
        resume_unwind(panic)
    }
}

impl Environment {
    fn note_panic(&mut self, node: NodeId, doing: Doing) {
        let words = match doing {
            Doing::Message(kind, from) => format!("handled `{kind}` from {from}"),
            Doing::Request(client) => format!("handled a request of {client}"),
            Doing::Timer => "handled a timer".to_owned(),
            Doing::Boot => "started".to_owned(),
            Doing::Sync => "handled the end of a sync".to_owned(),
        };
        self.panicked = Some((node, words));
    }

    /// The node whose code has panicked, and what it did at that time, such as "handled a timer".
    pub fn panicked(&self) -> Option<&(NodeId, String)> {
        self.panicked.as_ref()
    }
}

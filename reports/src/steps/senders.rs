//! The step that caused another one: through a message, a timer or a sync.

use results::sorted::VecMap;
use results::trace::{Trace, TraceCause, TraceEffect};
use results::{Fact, NodeId};
use std::collections::BTreeMap;

/// The steps of each node, in a trace or in the beginning of one.
pub(crate) struct Senders<'a> {
    trace: &'a Trace,
    of_node: VecMap<NodeId, Vec<usize>>,
    /// See [`Trace::origins`].
    origins: BTreeMap<usize, Vec<usize>>,
}

impl<'a> Senders<'a> {
    /// The senders in the first `count` steps.
    pub(crate) fn of(trace: &'a Trace, count: usize) -> Senders<'a> {
        let mut of_node: VecMap<NodeId, Vec<usize>> = VecMap::new();
        for (index, step) in trace.steps[..count].iter().enumerate() {
            if let Some(node) = step.node {
                of_node.entry(node).or_default().push(index);
            }
        }
        Senders { trace, of_node, origins: trace.origins() }
    }

    /// The trace.
    pub(crate) fn trace(&self) -> &'a Trace {
        self.trace
    }

    /// Whether a node has taken a step.
    pub(crate) fn has_acted(&self, node: NodeId) -> bool {
        self.of_node.contains_key(&node)
    }

    /// The steps of a node before an index, the last first.
    pub(crate) fn before(&self, node: NodeId, index: usize) -> impl Iterator<Item = usize> + '_ {
        let steps = self.of_node.get(&node).map(Vec::as_slice).unwrap_or_default();
        steps[..steps.partition_point(|step| *step < index)].iter().rev().copied()
    }

    /// Returns the index of the step whose work a step continues. A finished disk sync continues what an earlier step
    /// began. So does a client that gets a result from its library. Any other step begins its own work.
    pub(crate) fn origin(&self, index: usize) -> usize {
        let step = &self.trace.steps[index];
        match (&step.cause, step.node) {
            (TraceCause::Client, _) => {
                let is_library = |maker: &usize| {
                    matches!(self.trace.steps[*maker].cause, TraceCause::Message { .. })
                };
                self.maker(index).filter(is_library).unwrap_or(index)
            }
            (TraceCause::Synced, Some(node)) => self.origin_of_sync(node, index),
            _ => index,
        }
    }

    /// Returns the index of the step that has asked for the sync that ends at `index`.
    fn origin_of_sync(&self, node: NodeId, index: usize) -> usize {
        // Use the recorded origin of an effect. A claim matters more than the messages and repeated responses that have
        // waited with it.
        if let Some(origins) = self.origins.get(&index) {
            let effects = &self.trace.steps[index].effects;
            let is_news = |effect: &TraceEffect| match effect {
                TraceEffect::Claim { fact } => !matches!(fact, Fact::Deduplicates { .. }),
                _ => false,
            };
            let claim = effects.iter().rposition(is_news);
            if let Some(origin) = claim.and_then(|claim| origins.get(claim)).or(origins.first()) {
                return *origin;
            }
        }

        let asked = self.sync_of_file(index);
        if asked != index {
            return asked;
        }

        // Otherwise, the origin is the last step of the node that asked for a sync.
        let waits = |earlier: &usize| {
            let step = &self.trace.steps[*earlier];
            step.cause != TraceCause::Synced
                && step.effects.iter().any(|effect| matches!(effect, TraceEffect::Sync))
        };
        self.before(node, index).find(waits).unwrap_or(index)
    }

    /// For the end of a sync: the step that requested each of its effects. Empty for other steps, and for foreign code.
    pub(crate) fn origins(&self, index: usize) -> &[usize] {
        self.origins.get(&index).map_or(&[], Vec::as_slice)
    }

    /// The nodes that have taken a step, without the clients.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.of_node.keys().copied().filter(|node| !node.is_client())
    }

    /// The step that started the sync of a file which ends at this index, or the first of a series of such syncs.
    fn sync_of_file(&self, mut index: usize) -> usize {
        let uses_files = |maker: &usize| {
            self.trace.steps[*maker]
                .effects
                .iter()
                .any(|effect| matches!(effect, TraceEffect::File { .. }))
        };
        while self.trace.steps[index].cause == TraceCause::Synced
            && let Some(maker) = self.maker(index).filter(uses_files)
        {
            index = maker;
        }
        index
    }

    /// The index of the step that caused another one: the sender of its message, an earlier step of its own node, or
    /// the fault that ended. None when it is not known.
    pub(crate) fn maker(&self, index: usize) -> Option<usize> {
        let step = &self.trace.steps[index];
        let is_own = |maker: &usize| {
            let by = self.trace.steps[*maker].node;
            *maker < index && (by.is_none() || by == step.node)
        };
        match &step.cause {
            TraceCause::Message { .. } | TraceCause::Request { .. } | TraceCause::Answer { .. } => {
                self.sender(index).map(|(sender, _)| sender)
            }
            _ => self.trace.maker(step.event).filter(is_own),
        }
    }

    /// The index of the step that sent what a step received, and the kind of message. None when it received nothing.
    pub(crate) fn sender(&self, index: usize) -> Option<(usize, &'static str)> {
        let kind = match self.trace.steps[index].cause {
            TraceCause::Message { kind, .. } => kind,
            TraceCause::Request { .. } => "request",
            _ => "answer",
        };
        Some((self.trace.sender(index)?, kind))
    }
}

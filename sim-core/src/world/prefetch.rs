//! Loads nodes into the processor's cache before their events are due. This only makes large clusters faster.

use super::{Event, World};
use crate::process::Process;

/// With more nodes than this, most of them are not in the processor's cache.
const MANY_NODES: usize = 4096;
/// The number of events whose nodes are read together.
const READ_TOGETHER: usize = 128;

impl<P: Process> World<P> {
    /// In a large cluster, reads the nodes of the next events. Each read is a cache miss. Together they take hardly
    /// longer than one, because none of them waits for another. This does not change what happens.
    #[inline]
    pub(crate) fn look_ahead(&mut self) {
        if self.nodes.list.len() > MANY_NODES {
            self.read_next_nodes();
        }
    }

    /// Loads the nodes of the next batch of events into the processor's cache.
    fn read_next_nodes(&mut self) {
        // Wait until the previous batch is used up.
        if self.nodes_read > 0 {
            self.nodes_read -= 1;
            return;
        }

        // Collect the receivers of the next events.
        self.queue.trim();
        let mut next = [0; READ_TOGETHER];
        for (machine, event) in next.iter_mut().zip(self.queue.soon(READ_TOGETHER)) {
            self.nodes_read += 1;
            if let Event::Message { to, .. } | Event::Timer { node: to, .. } = event {
                *machine = *to as usize;
            }
        }

        // Read a little of each node. The shorter a loop is, the more of its reads the processor starts at once.
        let next = &next[..self.nodes_read];
        let mut sum = 0;
        for machine in next {
            let node = &self.nodes.list[*machine];
            sum ^= u64::from(node.process.is_some() ^ node.timers.spilled() ^ node.lies);
        }
        for machine in next {
            sum ^=
                self.env.node_streams[*machine].position() ^ self.env.network.count_from(*machine);
        }

        // The first event of the batch is handled next. `black_box` keeps the compiler from removing the reads.
        self.nodes_read = self.nodes_read.saturating_sub(1);
        std::hint::black_box(sum);
    }
}

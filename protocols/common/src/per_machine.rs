//! What an invariant remembers of each machine.

use sim_core::{Machine, Nodes, Process};

/// One value for each machine. It grows with the cluster.
#[derive(Clone, Debug)]
pub struct PerMachine<T>(Vec<T>);

impl<T> Default for PerMachine<T> {
    fn default() -> Self {
        PerMachine(Vec::new())
    }
}

impl<T: Default + Clone> PerMachine<T> {
    /// The value of a machine, if it ever had one.
    pub fn get(&self, machine: Machine) -> Option<&T> {
        self.0.get(machine as usize)
    }

    /// The value of a machine, to change it.
    #[inline]
    pub fn of<P: Process>(&mut self, nodes: &Nodes<P>, machine: Machine) -> &mut T {
        let index = machine as usize;
        if index < self.0.len() { &mut self.0[index] } else { self.grow(nodes.len(), index) }
    }

    #[cold]
    #[inline(never)]
    fn grow(&mut self, nodes: usize, index: usize) -> &mut T {
        while self.0.len() < nodes.max(index + 1) {
            self.0.push(T::default());
        }
        &mut self.0[index]
    }
}

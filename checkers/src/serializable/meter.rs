//! Counts the work of a check, and asks the caller from time to time whether to continue.

use std::cell::Cell;

/// The work between two questions. A unit is about one edge or one micro-operation.
const TURN: usize = 4_096;

pub(crate) struct Meter<'a> {
    is_cancelled: &'a dyn Fn() -> bool,
    spent: Cell<usize>,
    is_stopped: Cell<bool>,
}

impl<'a> Meter<'a> {
    pub(crate) fn new(is_cancelled: &'a dyn Fn() -> bool) -> Self {
        Meter { is_cancelled, spent: Cell::new(0), is_stopped: Cell::new(false) }
    }

    /// None if the check must end.
    pub(crate) fn spend(&self, work: usize) -> Option<()> {
        let before = self.spent.replace(self.spent.get() + work + 1);
        if before / TURN < self.spent.get() / TURN && (self.is_cancelled)() {
            self.is_stopped.set(true);
        }
        (!self.is_stopped.get()).then_some(())
    }

    pub(crate) fn spent(&self) -> usize {
        self.spent.get()
    }
}

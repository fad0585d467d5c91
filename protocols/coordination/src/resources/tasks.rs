//! A system that executes numbered tasks for a leader, and refuses those of earlier leaders.

use serde::Serialize;

/// The progress of the tasks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Tasks {
    next: u64,
    newest: u64,
}

/// A request of a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Task {
    /// The task to execute. None: the leader only asks where to continue.
    pub number: Option<u64>,
    /// The fencing token. None: the system does not check it.
    pub token: Option<u64>,
}

impl Tasks {
    /// Returns the number of the next task, or none if the system has seen a newer token.
    pub fn apply(&mut self, task: Task) -> Option<u64> {
        if task.token.is_some_and(|token| token < self.newest) {
            return None;
        }
        self.newest = task.token.unwrap_or(self.newest);
        self.next = self.next.max(task.number.map_or(0, |number| number + 1));
        Some(self.next)
    }
}

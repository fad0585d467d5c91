//! What a node or a client stores and does, in a form that pages can draw.

use crate::id::NodeId;
use crate::time::Time;
use std::fmt::{Display, Formatter, Result};

/// Maximum number of rows of a status. Further ones are only counted.
const ROWS: usize = 32;

/// The state of a node, a service or a client for people: a few words, and rows of keys and values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Status {
    /// What a client is, such as `worker` or `database`. Empty for nodes.
    pub role: &'static str,
    /// What it does, such as `waits for the lock`.
    pub words: String,
    /// What it stores.
    pub rows: Vec<Row>,
    /// The number of rows that were left out.
    pub more: usize,
    /// When its lock expires: by the clock of a client, or by the wall clock of a node. In a trace, it is true time.
    pub expires: Option<Time>,
}

/// A key with its value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Row {
    /// The title of all rows of this kind, such as `keys` or `leases`.
    pub group: &'static str,
    /// The key.
    pub key: String,
    /// The value; may be empty.
    pub value: String,
    /// Details, such as the lease of a key; may be empty.
    pub note: String,
    /// Whether it shows a problem, such as a member that is suspected.
    pub is_warning: bool,
}

/// The status of a node or client from a moment on.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StatusChange {
    /// When, in true time.
    pub at: Time,
    /// The node or client.
    pub node: NodeId,
    /// Its new status.
    pub status: Status,
}

impl Status {
    /// The status of a client with this role.
    pub fn of(role: &'static str) -> Status {
        Status { role, ..Status::default() }
    }

    /// This status with these words.
    pub fn with_words(self, words: &dyn Display) -> Status {
        Status { words: words.to_string(), ..self }
    }

    /// Adds a row. Returns it, unless there are too many.
    pub fn add(
        &mut self,
        group: &'static str,
        key: &dyn Display,
        value: &dyn Display,
        note: &dyn Display,
    ) -> Option<&mut Row> {
        if self.rows.len() == ROWS {
            self.more += 1;
            return None;
        }
        let key = key.to_string();
        let value = value.to_string();
        let note = note.to_string();
        self.rows.push(Row { group, key, value, note, is_warning: false });
        self.rows.last_mut()
    }

    /// Adds a row without a note, which may show a problem.
    pub fn add_state(
        &mut self,
        group: &'static str,
        key: &dyn Display,
        state: &dyn Display,
        is_warning: bool,
    ) {
        if let Some(row) = self.add(group, key, state, &"") {
            row.is_warning = is_warning;
        }
    }

    /// Converts `expires` to true time, given the time of its clock at a true time.
    pub(super) fn in_true_time(self, clock: Time, at: Time) -> Status {
        let convert = |end: Time| Time(end.0.saturating_add(at.0).saturating_sub(clock.0));
        Status { expires: self.expires.map(convert), ..self }
    }
}

/// On one line: `revision 2, keys [lock: c1 (lease 1)], leases [1: 30s]`.
impl Display for Status {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let mut parts = Vec::from_iter(Some(self.words.clone()).filter(|words| !words.is_empty()));
        for rows in self.rows.chunk_by(|a, b| a.group == b.group) {
            let list: Vec<String> = rows.iter().map(Row::to_string).collect();
            parts.push(format!("{} [{}]", rows[0].group, list.join(", ")));
        }
        parts.extend((self.more > 0).then(|| format!("{} more", self.more)));
        f.write_str(&parts.join(", "))
    }
}

impl Display for Row {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        f.write_str(&self.key)?;
        if !self.value.is_empty() {
            write!(f, ": {}", self.value)?;
        }
        // Lists are cut at their commas.
        if self.note.is_empty() { Ok(()) } else { write!(f, " ({})", self.note.replace(',', ";")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_grouped_and_limited() {
        let mut status = Status::default().with_words(&"revision 2");
        status.add("keys", &"lock", &"c1", &"lease 1");
        status.add("leases", &1, &"30s", &"");
        assert_eq!(status.to_string(), "revision 2, keys [lock: c1 (lease 1)], leases [1: 30s]");
        (0..ROWS).for_each(|key| status.add_state("members", &key, &"", false));
        assert_eq!((status.rows.len(), status.more), (ROWS, 2));
    }

    #[test]
    fn an_expiry_does_not_depend_on_the_offset_of_the_clock() {
        let status = Status { expires: Some(Time(1030)), ..Status::default() };
        assert_eq!(status.clone().in_true_time(Time(1000), Time(5)).expires, Some(Time(35)));
        assert_eq!(status.in_true_time(Time(1040), Time(45)).expires, Some(Time(35)));
    }
}

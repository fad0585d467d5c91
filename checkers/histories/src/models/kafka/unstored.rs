//! Polls whose results are in another file. In `history.edn`, the `ok` of a final poll of Maelstrom is only
//! `[[:poll]]`. `history.txt` and `jepsen.log` have its messages, but lack the times and the marks of the final polls.

use super::steps::{Step, steps};
use crate::history::{History, NEVER, Operation};
use crate::value::Numbering;

impl History {
    /// Whether a poll succeeded whose result is not in the file.
    #[doc(hidden)]
    pub fn lacks_results(&self) -> bool {
        self.unstored > 0
    }

    /// Takes these results from another file of the same test, which has this name. Nothing is taken from a file whose
    /// operations differ.
    #[doc(hidden)]
    pub fn take_results(&mut self, other: &History, name: &str) {
        for (index, source) in results(self, other).unwrap_or_default() {
            let operation = &mut self.operations[index];
            (operation.value, operation.packed) = (other.value(source).into_owned(), None);
            self.notes.add(&format!("took the result of a poll from {name}"), operation.end_line);
            self.unstored = self.unstored.saturating_sub(1);
            self.pack(index);
        }
    }
}

/// Pairs each operation that lacks a result with its counterpart in the other file. Returns `None` if the files differ.
/// They agree on the order of each client's operations, but a log can interleave clients differently, and end early.
fn results<'o>(history: &History, other: &'o History) -> Option<Vec<(usize, &'o Operation)>> {
    let mut clients = history.clients.clone();
    let mut names = Numbering::default();

    // Stack the other file's operations by client, with the first one on top.
    let mut sources = vec![Vec::new(); clients.values.len()];
    for source in other.operations.iter().rev() {
        let client = clients.number(other.clients.value(source.client));
        sources.get_mut(client as usize)?.push(source);
    }

    let mut found = Vec::new();
    for (index, operation) in history.operations.iter().enumerate() {
        // Take the next operation of the same client. Skip it if the other file ends before it does.
        let Some(source) = sources[operation.client as usize].pop() else { continue };
        if source.end == NEVER {
            continue;
        }

        // Give up unless both files show the same operation.
        let ours = steps(history, operation, &mut names).ok()?;
        let theirs = steps(other, source, &mut names).ok()?;
        let is_same_kind = operation.verb == source.verb && operation.status == source.status;
        if !is_same_kind || !steps_agree(&ours, &theirs) {
            return None;
        }

        if ours.contains(&Step::Unstored) && !theirs.contains(&Step::Unstored) {
            found.push((index, source));
        }
    }
    Some(found)
}

/// Whether two lists have the same steps, apart from the results of polls that one of them lacks.
fn steps_agree(ours: &[Step], theirs: &[Step]) -> bool {
    let agree = |pair: (&Step, &Step)| match pair {
        (Step::Unstored, poll) | (poll, Step::Unstored) => poll.is_poll(),
        (Step::Poll(ours), Step::Poll(theirs)) => ours.len() == theirs.len(),
        (ours, theirs) => ours == theirs,
    };
    ours.len() == theirs.len() && ours.iter().zip(theirs).all(agree)
}

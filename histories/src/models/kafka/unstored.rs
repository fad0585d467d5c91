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

/// The operations that lack a result, each with its counterpart that has it. The files agree on the order of each
/// client's operations, but a log can interleave the clients differently, and can end early.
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
        let source = sources[operation.client as usize].pop().filter(|source| source.end != NEVER);
        let Some(source) = source else { continue };

        // Both files must show the same operation, apart from the results that one of them lacks.
        let ours = steps(history, operation, &mut names).ok()?;
        let theirs = steps(other, source, &mut names).ok()?;
        let agree = |(ours, theirs): (&Step, &Step)| match (ours, theirs) {
            (Step::Unstored, poll) | (poll, Step::Unstored) => poll.is_poll(),
            (Step::Poll(ours), Step::Poll(theirs)) => ours.len() == theirs.len(),
            _ => ours == theirs,
        };
        let is_alike = (operation.verb, operation.status, ours.len())
            == (source.verb, source.status, theirs.len());
        if !is_alike || !ours.iter().zip(&theirs).all(agree) {
            return None;
        }

        if ours.contains(&Step::Unstored) && !theirs.contains(&Step::Unstored) {
            found.push((index, source));
        }
    }
    Some(found)
}
